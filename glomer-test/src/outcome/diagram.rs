//! The messages of a small run as a text diagram, with a line for each event, like the output of
//! the simulator.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt::Write;
use std::sync::Arc;

use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{Lanes, Mark};
use glomer_runtime::sim::Dropped;

use super::incident::first_error;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::engine::journal::{EventKind, NetEvent, involves_client};
use crate::history::{Op, OpType, Process};
use crate::internal::listed;
use crate::outcome::wrap::{WIDTH, wrap};

/// Maximum number of events in a diagram.
const MOST_EVENTS: usize = 40;
/// Maximum number of characters of a body.
const BODY: usize = 90;
/// Width of the times, with the space behind them.
const TIMES: usize = 13;
/// Minimum width of the text beside the columns.
const LEAST_TEXT: usize = 32;

/// If a node sends a message within this time after it received one, in ns, the diagram takes the
/// second for a consequence of the first. The node may have waited for its disk.
const SOON: i64 = 20_000_000;

/// Returns the diagram of a run from its first operation on. If the run has too many messages, the
/// diagram shows the messages in `explaining`, which explain the failure, and their consequences
/// between nodes. Dropped messages take precedence. Returns `None` if no message is left.
pub fn diagram(run: &Run, explaining: &BTreeSet<u64>) -> Option<String> {
    diagram_within(WIDTH, run, explaining)
}

/// Returns the [`diagram`] for a terminal of this width.
pub fn diagram_within(width: usize, run: &Run, explaining: &BTreeSet<u64>) -> Option<String> {
    diagram_of_events(width, MOST_EVENTS, run, explaining)
}

/// Returns the [`diagram`] with the most events that fits into this number of lines.
pub(crate) fn diagram_in_lines(
    width: usize,
    lines: usize,
    run: &Run,
    explaining: &BTreeSet<u64>,
) -> Option<String> {
    let sizes = (0..=MOST_EVENTS.min(lines)).rev().step_by(2);
    let mut diagrams = sizes.map_while(|most| diagram_of_events(width, most, run, explaining));
    diagrams.find(|diagram| diagram.lines().count() <= lines)
}

fn diagram_of_events(
    width: usize,
    most: usize,
    run: &Run,
    explaining: &BTreeSet<u64>,
) -> Option<String> {
    // Earlier replies belong to `init` and `topology`, which end at the same moment.
    let mut requests = run.journal.since(0).filter(|event| is_client(&event.src));
    let first: u64 = requests
        .find(|it| it.kind == EventKind::Send)
        .map_or(0, |it| it.id);
    let all = || {
        let events = run.journal.since(0);
        events.filter(move |event| event.id >= first || !involves_client(&event.src, &event.dest))
    };
    let mut left_out = 0;
    let events: Vec<Cow<'_, NetEvent>> = if all().nth(most).is_none() {
        all().collect()
    } else {
        let related = related(all(), explaining);
        let related_events = || all().filter(|event| related.contains(&event.id));
        let chosen = chosen(related_events(), explaining, &related, most);
        left_out = related_events()
            .filter(|event| !chosen.contains(&event.id))
            .count();
        all().filter(|event| chosen.contains(&event.id)).collect()
    };
    if events.is_empty() && run.violation.is_none() {
        return None;
    }
    let mut text = draw(width, run, &events);
    if left_out > 0 {
        let _ = write!(text, "\n{:>12} and {left_out} more events", "");
    }
    Some(text)
}

/// The results of a fault for nodes that it left as they were.
const UNCHANGED: [&str; 3] = ["already-running", "already-dead", "not-paused"];

/// Returns the completed operations of the nemesis that changed something. At its end, a run ends
/// all faults, also those that are over.
fn effective_faults(run: &Run) -> impl Iterator<Item = &Op> {
    let ops = run.history.0.iter();
    let ops = ops.filter(|op| op.process == Process::Nemesis && op.kind == OpType::Info);
    let mut active: HashSet<&str> = HashSet::new();
    // The history has two entries for each: its invocation and its completion.
    ops.skip(1).step_by(2).filter(move |op| {
        if let Some(fault) = op.f.strip_prefix("stop-") {
            return active.remove(fault);
        }
        let has_effect = !described(&op.value).is_empty();
        active.extend(op.f.strip_prefix("start-").filter(|_| has_effect));
        has_effect
    })
}

/// Describes a fault: `n0 drops messages from n1`, `n2 killed`.
fn described(value: &Edn) -> String {
    let entries = match value {
        Edn::Map(entries) => entries,
        _ => match value.as_seq() {
            Some([_, Edn::Map(entries)]) => entries,
            _ => return plain(value),
        },
    };
    let is_held = value.as_seq().and_then(|it| it.first()?.name()) == Some("held");
    let verb = if is_held { "waits for" } else { "drops" };
    let is_unchanged = |state: &Edn| match state.as_seq() {
        Some(others) => others.is_empty(),
        None => state.name().is_some_and(|name| UNCHANGED.contains(&name)),
    };
    let changed = entries.iter().filter(|(_, state)| !is_unchanged(state));
    let parts = changed.map(|(node, state)| {
        let node = node.name().unwrap_or_default();
        match state.as_seq() {
            Some(others) => {
                let others: Vec<&str> = others.iter().filter_map(Edn::name).collect();
                format!("{node} {verb} messages from {}", listed(&others))
            }
            None => format!("{node} {}", plain(state)),
        }
    });
    parts.collect::<Vec<_>>().join("; ")
}

/// Returns a name without its colon or quotes, and any other value as EDN.
fn plain(value: &Edn) -> String {
    value.name().map_or(value.to_string(), str::to_owned)
}

/// Returns these messages and all their consequences between nodes.
fn related<'a>(
    events: impl Iterator<Item = Cow<'a, NetEvent>>,
    explaining: &BTreeSet<u64>,
) -> BTreeSet<u64> {
    let mut related = explaining.clone();
    // The last messages that each node received, and when.
    let mut received: HashMap<Arc<str>, (i64, Vec<u64>)> = HashMap::new();
    for event in events {
        match event.kind {
            EventKind::Recv => {
                let last = received.entry(event.dest.clone()).or_default();
                if last.0 != event.time {
                    *last = (event.time, Vec::new());
                }
                last.1.push(event.id);
            }
            // The next request of a client belongs to another operation.
            EventKind::Send if !involves_client(&event.src, &event.dest) => {
                let is_caused = received.get(&event.src).is_some_and(|(time, causes)| {
                    event.time - time <= SOON && causes.iter().any(|id| related.contains(id))
                });
                if is_caused {
                    related.insert(event.id);
                }
            }
            EventKind::Send | EventKind::Drop(_) => {}
        }
    }
    related
}

/// Returns the related messages that fit into the diagram. Up to half of it is for messages that
/// were dropped between nodes. The messages that explain the failure come next, and then the
/// others.
fn chosen<'a>(
    events: impl Iterator<Item = Cow<'a, NetEvent>>,
    explaining: &BTreeSet<u64>,
    related: &BTreeSet<u64>,
    most: usize,
) -> BTreeSet<u64> {
    let mut sizes: HashMap<u64, usize> = HashMap::new();
    let mut dropped = Vec::new();
    for event in events {
        *sizes.entry(event.id).or_default() += 1;
        let is_drop = matches!(event.kind, EventKind::Drop(_));
        if is_drop && !involves_client(&event.src, &event.dest) {
            dropped.push(event.id);
        }
    }
    let (mut chosen, mut room) = (BTreeSet::new(), most);
    let mut take = |ids: &mut dyn Iterator<Item = u64>, least: usize| {
        for id in ids.filter(|id| related.contains(id)) {
            let size = sizes.get(&id).copied().unwrap_or(0);
            if room >= least + size && chosen.insert(id) {
                room -= size;
            }
        }
    };
    take(&mut dropped.into_iter(), most / 2);
    take(&mut explaining.iter().copied(), 0);
    take(&mut related.iter().copied(), 0);
    chosen
}

/// A line of the diagram that is not a message: a fault, a timer, or the failure of a node.
struct Note {
    time: i64,
    /// The node, and the sign in its lane.
    sign: Option<(String, char)>,
    text: String,
}

const TIMER: char = '○';
const FAILURE: char = '!';

impl Note {
    fn mark(&self) -> Mark<'_> {
        let sign = self.sign.as_ref();
        sign.map_or(Mark::Nothing, |(node, sign)| Mark::Sign(node, *sign))
    }

    fn is_before(&self, event: &NetEvent) -> bool {
        match self.sign {
            Some((_, FAILURE)) => self.time < event.time,
            _ => self.time <= event.time,
        }
    }
}

/// Returns the notes for these events, in order. A timer has one if its node then sent one of the
/// messages, or failed.
fn notes(run: &Run, events: &[Cow<'_, NetEvent>]) -> Vec<Note> {
    let error = first_error(run);
    let failures = [
        (&error, "reports an error"),
        (&run.violation, "breaks an invariant"),
    ];
    let failures = failures
        .into_iter()
        .filter_map(|(incident, what)| Some((incident.as_ref()?, what)));
    let failed = failures.clone().map(|(it, _)| (it.time, &*it.node));
    let sent = events.iter().filter(|event| event.kind == EventKind::Send);
    let turns: HashSet<(i64, &str)> = sent
        .map(|it| (it.time, &*it.src))
        .chain(failed.clone())
        .collect();
    let end = (events.iter().map(|event| event.time))
        .chain(failed.map(|(time, _)| time))
        .max();

    let faults = effective_faults(run).filter(|op| Some(op.time) <= end);
    let faults = faults.map(|fault| Note {
        time: fault.time,
        sign: None,
        text: format!("== {}: {} ==", fault.f, shortened(&described(&fault.value))),
    });
    let timers = run.journal.timers().iter();
    let timers = timers.filter(|timer| turns.contains(&(timer.time, &timer.node)));
    let timers = timers.map(|timer| Note {
        time: timer.time,
        sign: Some((timer.node.clone(), TIMER)),
        text: format!("{}: {}", timer.node, shortened(without_place(&timer.what))),
    });
    let failures = failures.map(|(incident, what)| Note {
        time: incident.time,
        sign: Some((incident.node.clone(), FAILURE)),
        text: format!("{} {what}", incident.node),
    });
    let mut notes: Vec<Note> = faults.chain(timers).chain(failures).collect();
    notes.sort_by_key(|note| note.time);
    notes
}

/// Removes the place in the source from the description of a timer, which then fits into a line.
fn without_place(timer: &str) -> &str {
    let end = timer
        .rfind(" (handler `")
        .or_else(|| Some(timer.rfind("` at ")? + 1));
    &timer[..end.unwrap_or(timer.len())]
}

fn draw(width: usize, run: &Run, events: &[Cow<'_, NetEvent>]) -> String {
    let notes = notes(run, events);
    let taking_part: HashSet<&str> = events
        .iter()
        .flat_map(|event| [&*event.src, &*event.dest])
        .chain(
            notes
                .iter()
                .filter_map(|note| Some(&*note.sign.as_ref()?.0)),
        )
        .collect();
    let nodes = &run.schedule.nodes;
    let mut names: Vec<&str> = nodes.iter().map(String::as_str).collect();
    names.retain(|name| taking_part.contains(name));
    for event in events {
        for name in [&*event.src, &*event.dest] {
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }
    let lanes = Lanes::within(width.saturating_sub(TIMES + LEAST_TEXT), &names);
    let room = width.saturating_sub(TIMES + lanes.width());
    let mut out = format!("{:>12} {}", "seconds", lanes.names());
    let mut line = |time: i64, mark: Mark<'_>, text: &str| {
        let time = format!("{:.6}", time as f64 / 1e9);
        let texts = wrap(text, room, &[' ', ',']).into_iter();
        for (number, text) in texts.enumerate() {
            let (time, mark) = match number {
                0 => (&*time, mark),
                _ => ("", Mark::Nothing),
            };
            let cells = lanes.row(mark);
            let _ = write!(out, "\n{time:>12} {cells}{text}");
        }
    };

    let mut notes = notes.iter().peekable();
    let mut arrived: HashSet<usize> = HashSet::new();
    for (place, event) in events.iter().enumerate() {
        while let Some(note) = notes.next_if(|note| note.is_before(event)) {
            line(note.time, note.mark(), &note.text);
        }
        if arrived.contains(&place) {
            continue;
        }
        // A message that arrives in the moment in which it is sent takes a single line.
        let at_once = event.kind == EventKind::Send
            && events.get(place + 1).is_some_and(|next| {
                next.id == event.id && next.time == event.time && next.kind == EventKind::Recv
            });
        if at_once {
            arrived.insert(place + 1);
        }
        let (src, dest) = (&*event.src, &*event.dest);
        let mark = match event.kind {
            EventKind::Send => Mark::Sent(src, dest, at_once),
            EventKind::Recv => Mark::Delivered(src, dest),
            EventKind::Drop(_) => Mark::Sign(dest, '×'),
        };
        let what = match event.kind {
            EventKind::Send => &shortened(&crate::engine::readable(&event.body)),
            EventKind::Recv => "delivered",
            EventKind::Drop(Dropped::Loss) => "lost",
            EventKind::Drop(Dropped::Partition) => "dropped by a partition",
            EventKind::Drop(Dropped::Down) => "node down",
        };
        let text = format!("{src} → {dest} #{} {what}", event.id);
        line(event.time, mark, &text);
    }
    for note in notes {
        line(note.time, note.mark(), &note.text);
    }
    out
}

fn shortened(text: &str) -> String {
    let mut short: String = text.chars().take(BODY).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_is_described_with_its_number() {
        assert_eq!(described(&Edn::map([("factor", 10.into())])), "factor 10");
    }
}
