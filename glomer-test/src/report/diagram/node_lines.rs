//! The rows with node output: errors that no client saw, crashes, log lines, and the changes of a trail.

use std::collections::{BTreeSet, HashMap};

use glomer_engine::internal::engine::journal::{CrashEvent, EventKind};
use glomer_runtime::sim::{CrashCause, NodeStep};

use super::drawing::{FAILURE, Row, What};
use super::{Diagram, MAX_FAULTS};
use crate::explanation::experiments::ErrorKind;
use crate::explanation::trail;
use crate::trace::infer::is_error_of;

const LOG: char = '»';
const CRASH: char = '†';
const CHANGE: char = '±';

impl Diagram<'_> {
    /// Returns the errors that the first reason quotes, and those of these messages. The whole run has all errors,
    /// and the log lines of a `Test`.
    pub(super) fn node_lines(&self, shown: &BTreeSet<usize>) -> Vec<Row> {
        let run = &self.report.run;
        let quoted = &self.report.results.why.quoted;
        let orders = self.orders_in_turns(shown);
        let row = |time: i64, node: &str, sign: char, text: String| Row {
            time,
            order: orders.get(&(time, node)).copied().unwrap_or(1),
            what: What::Sign(node.to_owned(), sign, text.replace(char::is_control, " ")),
        };
        let mut rows: Vec<Row> = Vec::new();
        if self.is_whole
            && let Some(records) = &self.report.logs.records
        {
            for (now, node, line) in &records.lines {
                let node: &str = &self.report.plan.setting.nodes[*node];
                rows.push(row(run.time_of(*now), node, LOG, format!("{node}: {line}")));
            }
        }
        let mut last = None;
        for event in &run.unhandled {
            let mut messages = shown.iter().map(|index| &self.trace.messages[*index]);
            let is_routine = !quoted.contains(event)
                && self
                    .report
                    .inquiry
                    .experiments
                    .routine_errors
                    .contains(&ErrorKind::new(event));
            let is_shown = self.is_whole
                || quoted.contains(event)
                || !is_routine
                    && messages.any(|message| {
                        message
                            .ends
                            .iter()
                            .any(|end| is_error_of(&run.journal, event, &message.sent, end.time))
                    });
            let Some(time) = event.time else {
                continue;
            };
            if !is_shown {
                continue;
            }
            let node = &event.node;
            let error = &event.error;
            let words = Some((error.code, &error.function, &error.text));
            let text = if std::mem::replace(&mut last, words) == words {
                format!("{node}: the same error")
            } else {
                format!("{node}: {error}")
            };
            rows.push(row(
                time,
                node,
                if is_routine { LOG } else { FAILURE },
                text,
            ));
        }
        for CrashEvent {
            time, node, crash, ..
        } in self.crashes()
        {
            rows.push(row(*time, node, CRASH, format!("{node} {crash}")));
        }
        for trail in &self.report.results.why.trails {
            let mut previous = (i64::MIN, 0);
            let changes = trail.rows.iter().filter(|row| row.event.is_change());
            let mut turns =
                Vec::from_iter(changes.flat_map(|row| row.turns().map(move |turn| (row, turn))));
            turns.sort_by_key(|(_, turn)| turn.time);
            for (change, turn) in turns {
                let text = change.words([turn].into_iter(), &trail.value).to_string();
                let mut row = row(turn.time, &turn.node, CHANGE, text);
                // A turn may handle several messages. The changes still keep their order.
                let order = self.order_of_cause(turn, shown).unwrap_or(row.order);
                previous = previous.max((row.time, order));
                row.order = previous.1;
                rows.push(row);
            }
        }
        rows
    }

    /// Returns the order of the row that delivers the message of a change.
    fn order_of_cause(&self, turn: &trail::Turn, shown: &BTreeSet<usize>) -> Option<usize> {
        let mut messages = shown.iter().map(|index| &self.trace.messages[*index]);
        let id = turn.message.as_ref()?.id;
        let message = messages.find(|message| message.sent.id == id)?;
        let mut ends = message.ends.iter();
        let end = ends.find(|end| end.kind == EventKind::Recv && end.time == turn.time)?;
        Some(end.order + 2)
    }

    /// Returns the crash that the first reason names, and in a small run the last ones that say more than their faults.
    fn crashes(&self) -> Vec<&CrashEvent> {
        let run = &self.report.run;
        let max: usize = match (self.is_whole, self.is_small()) {
            (true, _) => usize::MAX,
            (false, true) => MAX_FAULTS,
            (false, false) => 0,
        };
        // The probes may repeat the error after a restart that the diagram leaves out.
        let is_about_error = !self.is_whole
            && self
                .why()
                .is_some_and(|reason| reason.operations().is_empty());
        let error = if is_about_error {
            run.violation.as_ref().or(run.first_error.as_ref())
        } else {
            None
        };
        let all = run
            .journal
            .crashes()
            .iter()
            .filter(|event| error.is_none_or(|error| event.time <= error.time));
        let mut shown: Vec<&CrashEvent> = all
            .filter(|CrashEvent { crash, .. }| {
                crash.undid_something()
                    || crash.cause != CrashCause::Kill
                    || !matches!(crash.after, None | Some(NodeStep::Sent(..)))
            })
            .collect();
        shown.drain(..shown.len().saturating_sub(max));
        let mut named: Vec<&CrashEvent> = self.report.results.why.crashes.iter().collect();
        named.retain(|event| !shown.contains(event));
        shown.extend(named);
        shown
    }

    /// Returns the order of the row of the last delivery, for each time and node. The words of the node follow it.
    fn orders_in_turns(&self, shown: &BTreeSet<usize>) -> HashMap<(i64, &str), usize> {
        let mut orders: HashMap<(i64, &str), usize> = HashMap::new();
        for message in shown.iter().map(|index| &self.trace.messages[*index]) {
            for end in message
                .ends
                .iter()
                .filter(|end| end.kind == EventKind::Recv)
            {
                let order = orders.entry((end.time, &message.sent.dest)).or_default();
                *order = (end.order + 2).max(*order);
            }
        }
        orders
    }
}
