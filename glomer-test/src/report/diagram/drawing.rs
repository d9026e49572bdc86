//! Draws messages, faults, timers and failures, with a lane for each participant.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::Write;

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::internal::period::{Change, FaultPeriod};
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{Lanes, Mark};

use super::{Diagram, seconds, selection, words};
use crate::explanation::collect::incident::{first_error, violation};
use crate::explanation::index::slice;
use crate::explanation::text::{columns, wrap};
use crate::trace::infer::step_of;
use crate::trace::{End, Message};

/// Maximum number of characters of a body, unless the whole run is shown.
const BODY: usize = 110;
/// Maximum number of characters of the further receivers of a multicast.
const RECEIVERS: usize = 30;
/// Width of the times, with the space behind them.
const TIMES: usize = 13;
/// Width of the text beside the lanes: from what most messages need to the minimum.
const TEXT: [usize; 4] = [60, 50, 40, 32];

const TIMER: char = '○';
pub(super) const FAILURE: char = '!';
const DROPPED: char = '×';

/// A line of the diagram.
pub(super) struct Row {
    pub(super) time: i64,
    /// The order among the rows of the same time. Faults come first, and failures last.
    pub(super) order: usize,
    pub(super) what: What,
}

pub(super) enum What {
    /// The sending of a message, with its first end if that has no row of its own.
    Sent(usize, Option<End>),
    /// An end of a message, and the number of its earlier ends.
    Ended(usize, End, usize),
    /// A note about all nodes.
    Note(String),
    /// A sign in the lane of a node, with its text.
    Sign(String, char, String),
}

impl Diagram<'_> {
    /// Draws these messages and faults. Returns no text if there is nothing to draw.
    pub(super) fn drawing(&self, shown: &BTreeSet<usize>, faults: &[&FaultPeriod]) -> String {
        let mut rows = self.other_rows(shown);
        for index in shown {
            let message = &self.trace.messages[*index];
            let row = |time, order: usize, what| Row {
                time,
                order: order + 2,
                what,
            };
            rows.push(row(
                message.sent.time,
                message.order,
                What::Sent(*index, None),
            ));
            let ends = message.ends.iter().enumerate();
            rows.extend(
                ends.map(|(before, end)| {
                    row(end.time, end.order, What::Ended(*index, *end, before))
                }),
            );
        }
        rows.extend(self.node_lines(shown));
        let Some(last) = rows.iter().map(|row| row.time).max() else {
            return String::new();
        };
        // In a small run, a fault after the last message may be the cause, too.
        let of_faults = self.fault_rows(faults, shown);
        rows.extend(
            of_faults
                .into_iter()
                .filter(|row| row.time <= last || self.is_small()),
        );
        rows.sort_by_key(|row| (row.time, row.order));
        self.join_ends(&mut rows);

        let names = self.participants(shown);
        let of_text = |text: usize| Lanes::within(self.width.saturating_sub(TIMES + text), &names);
        let lanes = TEXT
            .map(of_text)
            .into_iter()
            .find(|lanes| lanes.width() > 0);
        let (heading, lanes) = match lanes {
            Some(lanes) => (lanes.names(), lanes),
            None => (names.join(" "), Lanes::within(0, &names)),
        };
        let room = self.width.saturating_sub(TIMES + lanes.width());
        let heading = wrap(heading.trim_end(), self.width.saturating_sub(TIMES), &[' ']);
        let mut out = format!(
            "{:>12} {}",
            "seconds",
            heading.join(&format!("\n{:TIMES$}", ""))
        );
        let repetitions = self.repetitions(shown);
        for row in &rows {
            let (cells, text) = self.row(&row.what, &lanes, room, shown, &repetitions);
            let mut start = match row.time {
                ..0 => format!("{:>12} {cells}", "start-up"),
                time => format!("{:>12.6} {cells}", time as f64 / 1e9),
            };
            for line in wrap(&text, room, &[' ', ',']) {
                let _ = write!(out, "\n{start}{line}");
                start = format!("{:TIMES$}{}", "", lanes.row(Mark::Nothing));
            }
        }
        out
    }

    /// Returns the names of the lanes: the nodes, and then the others. Of many nodes, only those that take
    /// part or that the first reason names have a lane.
    fn participants(&self, shown: &BTreeSet<usize>) -> Vec<&str> {
        const FEW_NODES: usize = 5;
        let sent = shown.iter().map(|index| &self.trace.messages[*index].sent);
        let named = self.why().map(Reason::nodes).unwrap_or_default().iter();
        let named = named.chain(
            self.report
                .results
                .why
                .trail_rows()
                .map(|row| &row.turn.node),
        );
        let taking_part = sent.flat_map(|sent| [&*sent.src, &*sent.dest]);
        let taking_part: Vec<&str> = taking_part.chain(named.map(String::as_str)).collect();
        let nodes = &self.report.plan.setting.nodes;
        let mut names: Vec<&str> = nodes.iter().map(String::as_str).collect();
        names.retain(|name| nodes.len() <= FEW_NODES || taking_part.contains(name));
        for name in taking_part {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// Puts the sending and the first end of a message into one row, unless it was late, or something else
    /// happened to its receiver in between. So each lane keeps the order of its node.
    fn join_ends(&self, rows: &mut Vec<Row>) {
        let messages = &self.trace.messages;
        let mut joined: Vec<Row> = Vec::new();
        for row in rows.drain(..) {
            if let What::Ended(index, end, 0) = row.what
                && !messages[index].is_late
                && (!self.is_whole || end.time == messages[index].sent.time)
            {
                let own = &messages[index].sent;
                let dest = &*own.dest;
                let last = joined.iter_mut().rev().find(|row| match &row.what {
                    What::Sent(other, _) if *other == index => true,
                    What::Note(_) => true,
                    // The receiver does not notice a dropped message.
                    _ if end.kind != EventKind::Recv => false,
                    What::Sent(other, end) => {
                        let sent = &messages[*other].sent;
                        let is_same_turn = (sent.time, &sent.src) == (own.time, &own.src);
                        *sent.src == *dest && !is_same_turn || end.is_some() && *sent.dest == *dest
                    }
                    What::Ended(other, ..) => *messages[*other].sent.dest == *dest,
                    What::Sign(node, ..) => node == dest,
                });
                let last = match last {
                    Some(Row {
                        what: What::Sent(other, first @ None),
                        ..
                    }) if *other == index => Some(first),
                    _ => None,
                };
                if let Some(first) = last {
                    *first = Some(end);
                    continue;
                }
            }
            joined.push(row);
        }
        *rows = joined;
    }

    /// Returns for shown messages how many later ones have the same link, content and fate, and are left out,
    /// and when the last of them was sent.
    fn repetitions(&self, shown: &BTreeSet<usize>) -> HashMap<usize, (usize, i64)> {
        let messages = &self.trace.messages;
        let kinds: HashSet<&str> = shown.iter().map(|index| &*messages[*index].kind).collect();
        let timeouts = self.named_timeouts();
        let mut last = HashMap::new();
        let mut counts = HashMap::new();
        for (index, message) in messages.iter().enumerate() {
            if message.involves_client() || !kinds.contains(&*message.kind) {
                continue;
            }
            let sent = &message.sent;
            let key = (
                &sent.src,
                &sent.dest,
                words::likeness(&self.trace, message),
                selection::fate(message),
                timeouts
                    .iter()
                    .filter(|timeout| **timeout <= sent.time)
                    .count(),
            );
            if shown.contains(&index) {
                last.insert(key, index);
            } else if let Some(earlier) = last.get(&key) {
                let (count, until) = counts.entry(*earlier).or_insert((0, 0));
                *count += 1;
                *until = sent.time;
            }
        }
        counts
    }

    /// Names the messages that led to a reply, unless all have a row: ` (after accept_ok from n0, n2)`.
    fn hidden_inputs(&self, index: usize, shown: &BTreeSet<usize>) -> String {
        let messages = &self.trace.messages;
        let inputs = slice::inputs(&self.trace, index);
        if inputs.iter().all(|input| shown.contains(input)) {
            return String::new();
        }
        let mut groups: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for Message {
            kind,
            sent,
            timeout,
            ..
        } in inputs.iter().map(|input| &messages[*input])
        {
            let (what, peer) = if timeout.is_some() && sent.src == messages[index].sent.src {
                (format!("a timeout of {kind} to"), &sent.dest)
            } else {
                (format!("{kind} from"), &sent.src)
            };
            groups.entry(what).or_default().push(peer);
        }
        let groups = groups
            .iter()
            .map(|(what, peers)| format!("{what} {}", peers.join(", ")));
        format!(
            " (after {})",
            self.truncate(&Vec::from_iter(groups).join("; "), BODY)
        )
    }

    /// Names the receivers of a multicast that have no row.
    fn hidden_twins(&self, index: usize, shown: &BTreeSet<usize>) -> String {
        let messages = &self.trace.messages;
        if self.is_whole {
            return String::new();
        }
        let own = selection::multicast(&messages[index]);
        let time = messages[index].sent.time;
        let twins = self
            .trace
            .select(|message| message.sent.time == time && selection::multicast(message) == own);
        let (drawn, hidden): (Vec<usize>, Vec<usize>) =
            twins.into_iter().partition(|twin| shown.contains(twin));
        let is_dropped = messages[index].is_dropped();
        let but = if is_dropped {
            "but not for"
        } else {
            "but dropped for"
        };
        // The others need not share the fate of a message that is still in flight.
        let also = if messages[index].ends.is_empty() {
            "also sent to"
        } else {
            "also to"
        };
        let mut text = String::new();
        for (words, has_drop) in [(also, is_dropped), (but, !is_dropped)] {
            let has_fate = |twin: &&usize| messages[**twin].is_dropped() == has_drop;
            let alike = hidden.iter().filter(has_fate);
            let receivers: Vec<&str> = alike.map(|twin| &*messages[*twin].sent.dest).collect();
            // The first row with their fate names them, or else the very first.
            if !receivers.is_empty()
                && drawn.iter().find(has_fate).or(drawn.first()) == Some(&index)
            {
                let _ = write!(
                    text,
                    " ({words} {})",
                    self.truncate(&receivers.join(", "), RECEIVERS)
                );
            }
        }
        text
    }

    /// Returns whether the first reason gives the time of this end of a message, and that time is not
    /// the one of its sending.
    fn cites_time(&self, message: &Message, end: &End) -> bool {
        let subject = Subject::Ended(message.sent.id, end.time);
        let cites = |why: &Reason| {
            why.lines_with_subjects()
                .iter()
                .any(|line| line.1.contains(&subject))
        };
        seconds(end.time) != seconds(message.sent.time) && self.why().is_some_and(cites)
    }

    /// Returns the cells and the text of a row.
    fn row(
        &self,
        what: &What,
        lanes: &Lanes<'_>,
        room: usize,
        shown: &BTreeSet<usize>,
        repetitions: &HashMap<usize, (usize, i64)>,
    ) -> (String, String) {
        let messages = &self.trace.messages;
        match what {
            What::Note(text) => (lanes.row(Mark::Nothing), text.clone()),
            What::Sign(node, sign, text) => (lanes.row(Mark::Sign(node, *sign)), text.clone()),
            What::Sent(index, end) => {
                let message = &messages[*index];
                let src = &*message.sent.src;
                let dest = &*message.sent.dest;
                let mut cells = lanes.row(Mark::Sent(src, dest, end.is_some()));
                let operation = if is_client(src) {
                    message.operation
                } else {
                    None
                };
                let operation = operation.map(|index| format!("operation {index}: "));
                let content = self.truncate(&words::content(message), BODY);
                let text = format!(
                    "{} {}{content}",
                    name(message),
                    operation.unwrap_or_default()
                );
                let mut fate = String::new();
                if let Some(EventKind::Drop(why)) = end.map(|end| end.kind) {
                    cells = cells.replace(['►', '◄'], &DROPPED.to_string());
                    let _ = write!(fate, ": {}", words::dropped(why));
                }
                if let Some(end) =
                    end.filter(|end| message.is_dropped() && self.cites_time(message, end))
                {
                    let _ = write!(fate, " at {}", seconds(end.time));
                }
                if message.is_ignored {
                    fate.push_str(": not awaited");
                }
                if message.ends.is_empty() {
                    fate.push_str(": still in flight at the end");
                }
                if is_client(dest) {
                    fate += &self.hidden_inputs(*index, shown);
                }
                fate += &self.hidden_twins(*index, shown);
                if let Some((count, until)) = repetitions.get(index) {
                    let _ = write!(fate, " (and {count} like it until {})", seconds(*until));
                }
                let with_ids = format!("{text}{}{fate}", words::ids(message));
                let has_useful_ids =
                    !message.involves_client() || !is_client(dest) && self.shows_client_ids;
                let shows_ids = self.is_whole || has_useful_ids && columns(&with_ids) <= room;
                (cells, if shows_ids { with_ids } else { text + &fate })
            }
            What::Ended(index, end, before) => {
                let message = &messages[*index];
                let src = &*message.sent.src;
                let dest = &*message.sent.dest;
                let (mark, fate) = match end.kind {
                    EventKind::Drop(why) => (Mark::Sign(dest, DROPPED), words::dropped(why)),
                    _ => (Mark::Delivered(src, dest), "delivered"),
                };
                let delay = (end.time - message.sent.time) as f64 / 1e9;
                let how = match (before, message.is_late) {
                    (0, false) => String::new(),
                    (0, true) => format!(" after {delay:.3} s"),
                    _ => format!(": a copy, after {delay:.3} s"),
                };
                let text = format!("{} {} {fate}{how}", name(message), message.kind);
                (lanes.row(mark), text)
            }
        }
    }

    /// Returns the rows of failures, of the timers that sent one of these messages or failed, and of the
    /// operations without a message.
    fn other_rows(&self, shown: &BTreeSet<usize>) -> Vec<Row> {
        let run = &self.report.run;
        let failures = [
            (first_error(run), "reports an error"),
            (violation(run), "breaks an invariant"),
        ];
        let failures = failures
            .into_iter()
            .filter_map(|(incident, what)| Some((incident?, what)));
        let failures: Vec<_> = failures.collect();
        let shown = || shown.iter().map(|index| &self.trace.messages[*index]);

        let timers = run.journal.timers();
        let mut ran: BTreeSet<usize> = shown().flat_map(|message| message.timers.clone()).collect();
        let failed = failures
            .iter()
            .filter_map(|(incident, _)| step_of(&run.journal, incident));
        ran.extend(failed.flat_map(|step| step.timers));
        let mut rows: Vec<Row> = Vec::new();
        let mut timeouts: BTreeSet<(i64, &str)> = BTreeSet::new();
        for (time, Message { sent, kind, .. }) in
            shown().filter_map(|message| Some((message.timeout?, message)))
        {
            timeouts.insert((time, &sent.src));
            let text = format!(
                "{}: the timeout of its request #{} {kind}",
                sent.src, sent.id
            );
            rows.push(Row {
                time,
                order: 1,
                what: What::Sign(sent.src.to_string(), TIMER, text),
            });
        }
        for timer in ran.into_iter().filter_map(|index| timers.get(index)) {
            if timer.timed_out.is_some() && timeouts.contains(&(timer.time, &timer.node)) {
                continue;
            }
            let text = format!(
                "{}: {}",
                timer.node,
                self.truncate(without_location(&timer.what), BODY)
            );
            let what = What::Sign(timer.node.clone(), TIMER, text);
            rows.push(Row {
                time: timer.time,
                order: 1,
                what,
            });
        }
        for (incident, what) in &failures {
            let text = format!("{} {what}", incident.node);
            let what = What::Sign(incident.node.clone(), FAILURE, text);
            rows.push(Row {
                time: incident.time,
                order: usize::MAX,
                what,
            });
        }
        let drawn: HashSet<usize> = shown().filter_map(|message| message.operation).collect();
        for (begun, ended) in self.drawn_operations() {
            if !drawn.contains(&begun.index) {
                let what = What::Note(self.operation(begun, ended));
                rows.push(Row {
                    time: begun.time,
                    order: 1,
                    what,
                });
            }
        }
        rows
    }

    /// Returns the rows at which faults begin and end.
    fn fault_rows(&self, faults: &[&FaultPeriod], shown: &BTreeSet<usize>) -> Vec<Row> {
        let row = |time, text: String| Row {
            time,
            order: 0,
            what: What::Note(format!("== {text} ==")),
        };
        let mut rows = Vec::new();
        for fault in faults {
            let note = |verb: &str, effect: Option<String>| match effect {
                Some(effect) => format!("{} {verb}: {}", fault.kind, self.truncate(&effect, BODY)),
                None => format!("{} {verb}", fault.kind),
            };
            // The listing has the changes to the network. Failovers follow each other too closely to look them up.
            let is_outage = self
                .report
                .run
                .epilogue
                .cut
                .is_some_and(|cut| cut < fault.start);
            let effect =
                if is_outage || !self.lists_faults() || fault.changes.iter().any(is_of_node) {
                    words::effect(fault)
                } else {
                    None
                };
            rows.push(row(fault.start, note("begins", effect)));
            // A period lasts until its nodes have started again, and they send messages before that.
            let (time, effect) = match (&fault.repair, fault.stop) {
                (Some((time, changes)), _) => (*time, words::changes(changes)),
                (None, Some(stop)) => (stop, None),
                (None, None) => continue,
            };
            let end = row(time, note("ends", effect));
            // The fault may have dropped a message in its last moment.
            let ends = shown
                .iter()
                .flat_map(|index| &self.trace.messages[*index].ends);
            let drops = ends.filter(|end| end.time == time && end.kind != EventKind::Recv);
            let order = if fault.start < time {
                drops.map(|end| end.order + 2).max()
            } else {
                None
            };
            rows.push(Row {
                order: order.unwrap_or(0),
                ..end
            });
        }
        rows
    }
}

fn is_of_node(change: &Change) -> bool {
    matches!(change, Change::Node(..) | Change::Speed(_))
}

/// Names a message: `n0 → n1 #12`.
fn name(message: &Message) -> String {
    let sent = &message.sent;
    format!("{} → {} #{}", sent.src, sent.dest, sent.id)
}

/// Removes the source location from a timer's description, so that it fits on one line.
fn without_location(timer: &str) -> &str {
    let end = timer
        .rfind(" (handler `")
        .or_else(|| Some(timer.rfind("` at ")? + 1));
    &timer[..end.unwrap_or(timer.len())]
}
