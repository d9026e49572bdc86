//! Writes the arrows of the diagram, part by part. A part is in memory only until all messages that
//! were sent in it have ended.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::rc::Rc;
use std::sync::Arc;

use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, involves_client};
use glomer_runtime::sim::Dropped;
use serde::Serialize;

use super::bodies::{Bodies, Resembling};
use super::survey::Survey;
use super::{Step, steps};

/// Kind of a message that had not ended when the journal did.
const IN_FLIGHT: &str = "in flight";

/// A message from its sending to one of its ends.
///
/// The fields are: its number; the indices of sender and receiver among the names; the step and
/// time at which it was sent; the step, the time and the kind of its end; the part of
/// its body that [resembles](Resembling) an earlier one, if any; and its number on the link between
/// two nodes, or 0 for other messages.
#[derive(Serialize)]
struct Arrow(
    u64,
    (usize, usize),
    (usize, i64),
    (usize, i64),
    &'static str,
    Option<Resembling>,
    u64,
);

/// A message that was sent.
struct Sent {
    id: u64,
    step: usize,
    time: i64,
    /// The indices of sender and receiver among the names.
    way: (usize, usize),
    src: Arc<str>,
    body: Arc<str>,
    /// Its number on the link, as schedules name messages.
    number: u64,
}

/// A message with one of its ends. One in flight ends after the last step.
struct Way {
    message: Rc<Sent>,
    end: (usize, i64),
    fate: &'static str,
}

#[derive(Default)]
struct Part {
    ways: Vec<Way>,
    /// Number of messages that were sent in this part and have not ended.
    open: usize,
}

impl Part {
    /// Returns the arrows as JSON, and the bodies as lines. A search reads only the arrows whose
    /// bodies match.
    fn texts(mut self) -> [String; 2] {
        self.ways.sort_by_key(|way| (way.message.step, way.end));
        let mut bodies = Bodies::default();
        let arrows = self.ways.iter().map(|Way { message, end, fate }| {
            Arrow(
                message.id,
                message.way,
                (message.step, message.time),
                *end,
                fate,
                bodies.add(&message.src, &message.body),
                message.number,
            )
        });
        let arrows: Vec<Arrow> = arrows.collect();
        let arrows = serde_json::to_string(&arrows).expect("numbers and words are JSON");
        [arrows, bodies.lines]
    }
}

/// A message whose ends are still to come.
struct Open {
    message: Rc<Sent>,
    part: usize,
    /// Number of ends to come.
    left: usize,
}

/// Writes the parts in `wanted`, in any order.
///
/// # Errors
/// If `write` fails.
pub(super) fn write(
    journal: &Journal,
    survey: &Survey<'_>,
    wanted: &BTreeSet<usize>,
    mut write: impl FnMut(usize, [String; 2]) -> io::Result<()>,
) -> io::Result<()> {
    let name_indices = survey.names.iter().enumerate();
    let name_indices: HashMap<&str, usize> =
        name_indices.map(|(index, name)| (&**name, index)).collect();
    let last = survey.parts.len() - 1;
    let mut numbers: HashMap<(usize, usize), u64> = HashMap::new();
    let mut parts: BTreeMap<usize, Part> = wanted
        .iter()
        .map(|index| (*index, Part::default()))
        .collect();
    let mut open: HashMap<u64, Open> = HashMap::new();
    let mut part = 0;
    let of_nodes = survey.of_nodes.iter().map(|(_, event)| *event);
    for (step, event) in steps(journal, of_nodes, survey.with_init) {
        if survey
            .parts
            .get(part + 1)
            .is_some_and(|next| next.first == step)
        {
            write_complete(&mut parts, part, &mut write)?;
            part += 1;
        }
        let Step::Network(event) = event else {
            continue;
        };
        if event.kind != EventKind::Send {
            let Some(sent) = open.get_mut(&event.id) else {
                continue;
            };
            for part in BTreeSet::from([sent.part, part]) {
                add(
                    &mut parts,
                    part,
                    &sent.message,
                    (step, event.time),
                    fate(event.kind),
                );
            }
            sent.left -= 1;
            if sent.left == 0 {
                let from = sent.part;
                open.remove(&event.id);
                if let Some(begun) = parts.get_mut(&from) {
                    begun.open -= 1;
                }
                if from < part {
                    write_complete(&mut parts, from, &mut write)?;
                }
            }
            continue;
        }
        let message = Rc::new(sent(step, &event, &name_indices, &mut numbers));
        let left = survey.ends.get(&event.id).copied().unwrap_or(1);
        if left > 0 {
            if let Some(part) = parts.get_mut(&part) {
                part.open += 1;
            }
            open.insert(
                event.id,
                Open {
                    message,
                    part,
                    left,
                },
            );
        } else {
            let end = (survey.steps, survey.last);
            for part in BTreeSet::from([part, last]) {
                add(&mut parts, part, &message, end, IN_FLIGHT);
            }
        }
    }
    parts
        .into_iter()
        .try_for_each(|(number, part)| write(number, part.texts()))
}

/// Adds a message to a part, if the part is wanted.
fn add(
    parts: &mut BTreeMap<usize, Part>,
    part: usize,
    message: &Rc<Sent>,
    end: (usize, i64),
    fate: &'static str,
) {
    if let Some(part) = parts.get_mut(&part) {
        let message = message.clone();
        part.ways.push(Way { message, end, fate });
    }
}

/// Writes a part that has passed, if all messages that were sent in it have ended.
fn write_complete(
    parts: &mut BTreeMap<usize, Part>,
    number: usize,
    write: &mut impl FnMut(usize, [String; 2]) -> io::Result<()>,
) -> io::Result<()> {
    if parts.get(&number).is_none_or(|part| part.open > 0) {
        return Ok(());
    }
    let part = parts.remove(&number).unwrap_or_default();
    write(number, part.texts())
}

fn sent(
    step: usize,
    event: &NetEvent,
    name_indices: &HashMap<&str, usize>,
    numbers: &mut HashMap<(usize, usize), u64>,
) -> Sent {
    let way = (name_indices[&*event.src], name_indices[&*event.dest]);
    let number = if involves_client(&event.src, &event.dest) {
        0
    } else {
        let last = numbers.entry(way).or_default();
        *last += 1;
        *last
    };
    Sent {
        id: event.id,
        step,
        time: event.time,
        way,
        src: event.src.clone(),
        body: event.body.clone(),
        number,
    }
}

/// Returns the kind of a message's end. `parts.js` has words for each kind.
fn fate(kind: EventKind) -> &'static str {
    match kind {
        EventKind::Send | EventKind::Recv => "received",
        EventKind::Drop(Dropped::Partition) => "partition",
        EventKind::Drop(Dropped::Down) => "down",
        EventKind::Drop(_) => "lost",
    }
}
