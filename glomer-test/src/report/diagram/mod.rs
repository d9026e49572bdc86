//! A failed run as text: its operations and faults, and a diagram of the messages that explain the failure.

mod drawing;
mod faults;
mod listing;
mod node_lines;
mod selection;
pub mod words;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::counted;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::period::FaultPeriod;

use self::selection::Selection;
use crate::explanation::index::slice::Slice;
use crate::explanation::index::{MAX_EVENTS, is_small};
use crate::explanation::text::seconds;
use crate::explanation::trail::Row;
use crate::report::Report;
use crate::report::blocks::Blocks;
use crate::trace::Trace;
use crate::trace::topics::Relevance;

/// Maximum number of faults in a drawing, unless the whole run is shown.
const MAX_FAULTS: usize = 8;
/// Maximum number of types by which the messages that are left out are counted.
const MAX_TYPES: usize = 4;
/// Number of lines by which the causes of the subjects may exceed the room of a diagram.
const OVERFLOW: usize = 20;

/// The operations, faults and messages of a run.
#[derive(Debug)]
pub struct Diagram<'a> {
    report: &'a Report,
    trace: Arc<Trace>,
    /// The faults that changed something.
    faults: Vec<&'a FaultPeriod>,
    /// The keys of the cited operations.
    keys: Vec<Edn>,
    /// What each uncited operation has to do with the topics of the reason.
    relevance: BTreeMap<usize, Relevance>,
    /// Number of columns of the terminal.
    width: usize,
    is_whole: bool,
    /// Whether the requests of clients show their ids, as the messages between nodes do.
    pub(super) shows_client_ids: bool,
}

impl<'a> Diagram<'a> {
    /// Returns the text of a whole run: all operations, faults, messages and known states.
    pub fn whole(report: &'a Report, width: usize) -> String {
        let diagram = Diagram::new(report, width, true);
        let mut text = diagram.text(&(0..diagram.trace.messages.len()).collect());
        let run = &report.run;
        let incident = run.violation.as_ref().or(run.first_error.as_ref());
        let states = incident.map(|incident| &incident.states);
        let states = states.or(run.unsettled.as_ref().map(|unsettled| &unsettled.states));
        for (node, state) in states.unwrap_or(&run.last_states) {
            let _ = write!(text, "\nState of {node}: {state}");
        }
        text
    }

    /// Reads a run for a terminal of this width.
    pub fn of(report: &'a Report, width: usize) -> Diagram<'a> {
        Diagram::new(report, width, false)
    }

    fn new(report: &'a Report, width: usize, is_whole: bool) -> Diagram<'a> {
        let run = &report.run;
        let why = report.reasons().next();
        let cited = why.map(Reason::operations).unwrap_or_default();
        let mut named = why.map(Reason::named_messages).unwrap_or_default();
        named.extend(report.results.why.trail_rows().filter_map(Row::message));
        let trace = if is_whole {
            report.trace()
        } else {
            report.trace_around(cited, |event| named.contains(&event.id))
        };
        let mut relevance = BTreeMap::new();
        for message in &trace.messages {
            if let Some(operation) = message.operation.filter(|index| !cited.contains(index)) {
                let known = relevance.entry(operation).or_default();
                *known = message.relevance.max(*known);
            }
        }
        let faults = run.journal.faults().iter();
        let faults = faults.filter(|fault| !fault.changes.is_empty()).collect();
        let invoked = run.entries().filter(|op| cited.contains(&op.index));
        Diagram {
            keys: invoked
                .flat_map(|op| report.plan.workload.keys_of(op))
                .collect(),
            report,
            trace,
            relevance,
            faults,
            width,
            is_whole,
            shows_client_ids: false,
        }
    }

    /// Returns the text with the subjects of the first reason, the messages that faults affected,
    /// and the slices of its operations. Further messages fill it up to this number of lines.
    /// `way_to_all` is the sentence that follows the messages that are left out.
    pub fn in_lines(&self, lines: usize, way_to_all: &Blocks) -> Blocks {
        let Selection {
            mut shown,
            mut spare,
            further,
        } = Selection::new(self);
        let with_note = |shown: &BTreeSet<usize>| self.text_with_note(shown, way_to_all);
        let rows = |text: &Blocks| crate::explanation::text::rows(&text.to_string(), self.width);
        let all = self.trace.select(|message| !message.sets_up());
        if all.len() <= lines {
            let text = with_note(&shown.iter().copied().chain(all).collect());
            if rows(&text) <= lines {
                return text;
            }
        }
        // A trail takes room from the diagram, and adds rows to it. That must not displace the causes.
        let overflow = OVERFLOW + 2 * self.report.results.why.trail_rows().count();
        let mut text = with_note(&shown);
        while rows(&text) > lines + overflow
            && let Some(index) = spare.pop()
        {
            shown.remove(&index);
            text = with_note(&shown);
        }
        for index in further {
            shown.insert(index);
            let longer = with_note(&shown);
            if rows(&longer) > lines {
                break;
            }
            text = longer;
        }
        text
    }

    /// Returns whether the text would show more than the requests and replies that the reason describes.
    pub(crate) fn adds_to_reason(&self) -> bool {
        let run = &self.report.run;
        let cited = self.why().map(Reason::operations).unwrap_or_default();
        let operations = self.operations();
        let has_other_operation = run.schedule.operations.len() > 1
            && operations
                .iter()
                .any(|(begun, _)| !cited.contains(&begun.index));
        let is_between_nodes = |index: &usize| !self.trace.messages[*index].involves_client();
        // The reason of a custom checker or of an invariant may describe no request at all.
        let is_described = !self.report.plan.workload.is_custom() && run.violation.is_none();
        has_other_operation
            || !is_described
            || !self.report.results.why.quoted.is_empty()
            || !self.faults.is_empty()
            || !run.journal.crashes().is_empty()
            || Selection::new(self).shown.iter().any(is_between_nodes)
    }

    /// Returns the numbers of the messages in the slices of the cited operations and in the trails, which the page marks.
    pub(crate) fn sliced(report: &Report) -> Vec<u64> {
        let Some(why) = report.reasons().next() else {
            return Vec::new();
        };
        let trace = report.trace_around(why.operations(), |_| false);
        let slices = Slice::all(&trace, why.operations()).into_iter();
        let indices = slices.flat_map(|slice| [slice.decisive, slice.others].concat());
        indices
            .map(|index| trace.messages[index].sent.id)
            .chain(report.results.why.trail_rows().filter_map(Row::message))
            .collect()
    }

    /// Returns the time of the last message of the cited operations. What follows it cannot explain them.
    fn end_of_cited(&self) -> Option<i64> {
        let cited = self.why().map(Reason::operations).unwrap_or_default();
        let indices = self.trace.for_operations(cited).into_iter();
        indices
            .map(|index| self.trace.messages[index].last_time())
            .max()
    }

    fn text_with_note(&self, shown: &BTreeSet<usize>, way_to_all: &Blocks) -> Blocks {
        match self.left_out(shown) {
            Some(note) => way_to_all
                .clone()
                .after(&format!("{}\n{note} ", self.text(shown))),
            None => self.text(shown).into(),
        }
    }

    fn text(&self, shown: &BTreeSet<usize>) -> String {
        let faults = self.faults_near(shown);
        let parts = [
            self.fault_listing(),
            self.listing(),
            self.drawing(shown, &faults),
        ];
        let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        parts.join("\n\n")
    }

    /// Counts the messages that are not shown, apart from those that set up nodes.
    fn left_out(&self, shown: &BTreeSet<usize>) -> Option<String> {
        let journal = &self.report.run.journal;
        if journal.count() > MAX_EVENTS {
            let all = (journal.clients().sent + journal.servers().sent) as usize;
            let count = counted(all.saturating_sub(shown.len()), "message");
            return Some(format!("Left out: {count}."));
        }
        let messages = self.trace.messages.iter().enumerate();
        let hidden =
            messages.filter(|(index, message)| !shown.contains(index) && !message.sets_up());
        let mut types = BTreeMap::<&str, usize>::new();
        let mut all = 0;
        let mut affected = 0;
        for (_, message) in hidden {
            *types.entry(&message.kind).or_default() += 1;
            all += 1;
            affected += usize::from(message.is_affected());
        }
        let mut types: Vec<(&str, usize)> = types.into_iter().collect();
        types.sort_by_key(|(_, count)| Reverse(*count));
        let counts = types.iter().map(|(kind, count)| format!("{count} {kind}"));
        let mut counts: Vec<String> = counts.take(MAX_TYPES).collect();
        counts.extend((types.len() > MAX_TYPES).then(|| "…".to_owned()));
        let affected = match affected {
            0 => String::new(),
            _ => format!(", {affected} of them dropped, copied or late"),
        };
        let count = counted(all, "message");
        (all > 0).then(|| format!("Left out: {count} ({}){affected}.", counts.join(", ")))
    }

    /// Returns the faults, or those nearest to these messages if the run has many.
    fn faults_near(&self, shown: &BTreeSet<usize>) -> Vec<&FaultPeriod> {
        let mut faults = self.faults.clone();
        if !self.is_whole {
            faults.sort_by_cached_key(|fault| {
                let times = shown
                    .iter()
                    .map(|index| self.trace.messages[*index].last_time());
                let stop = fault.stop.unwrap_or(i64::MAX).max(fault.start);
                times
                    .map(|time| time.abs_diff(time.clamp(fault.start, stop)))
                    .min()
            });
            faults.truncate(MAX_FAULTS);
            faults.sort_by_key(|fault| fault.start);
        }
        faults
    }

    fn why(&self) -> Option<&'a Reason> {
        self.report.reasons().next()
    }

    fn is_small(&self) -> bool {
        is_small(&self.report.run)
    }

    /// Returns the times of the timeouts that the first reason names. No message is folded across them.
    fn named_timeouts(&self) -> Vec<i64> {
        let named = self.why().map(Reason::named_messages).unwrap_or_default();
        let indices = self.trace.indices(&named).into_iter();
        indices
            .filter_map(|index| self.trace.messages[index].timeout)
            .collect()
    }

    /// Returns the other final operations with the same result as this one. They share its line.
    fn agreeing(&self, begun: &Op, ended: Option<&Op>) -> Vec<&'a Op> {
        let Some(ended) =
            ended.filter(|op| begun.is_final && op.kind == OpType::Ok && !self.is_whole)
        else {
            return Vec::new();
        };
        let cited = self.why().map(Reason::operations).unwrap_or_default();
        let agrees = |op: &Op| (op.kind, &op.f, &op.value) == (ended.kind, &ended.f, &ended.value);
        let pairs = self.report.run.history.pairs().into_iter();
        let same = pairs.filter(|(other, end)| {
            other.is_final && !cited.contains(&other.index) && end.is_some_and(agrees)
        });
        same.map(|(other, _)| other).collect()
    }

    /// Returns the listed operations that the drawing needs: all but those on other keys than the cited ones.
    fn drawn_operations(&self) -> Vec<(&'a Op, Option<&'a Op>)> {
        let mut operations = self.operations();
        operations.retain(|(begun, _)| self.is_whole || self.shares_key(begun) != Some(false));
        operations
    }

    /// Returns whether an operation uses a key of the cited ones, or `None` if either has no keys. Topics count as keys.
    fn shares_key(&self, op: &Op) -> Option<bool> {
        if self.relevance.get(&op.index) == Some(&Relevance::OffTopic) {
            return Some(false);
        }
        let own = self.report.plan.workload.keys_of(op);
        (!own.is_empty() && !self.keys.is_empty())
            .then(|| own.iter().any(|key| self.keys.contains(key)))
    }

    /// Returns the operations that the text has: those of the first reason, and all that a small run has
    /// before its final phase.
    fn operations(&self) -> Vec<(&'a Op, Option<&'a Op>)> {
        let cited = self.why().map(Reason::operations).unwrap_or_default();
        let first = match (self.is_whole, self.is_small()) {
            (true, _) => usize::MAX,
            (false, true) => self.report.run.schedule.operations.len(),
            (false, false) => 0,
        };
        let all = self.report.run.pairs().into_iter().enumerate();
        all.filter(|(number, (begun, _))| *number < first || cited.contains(&begun.index))
            .map(|(_, pair)| pair)
            .collect()
    }
}
