//! Chooses the messages of a diagram.
//!
//! The operations and messages that the reason names are the failure, and the [slices](Slice) of these operations show
//! how it arose, as do the turns of the trails. In a small run, each other operation on their keys may be a cause. Dropped, copied and late messages
//! come next, and then examples of what timers sent.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};

use glomer_checkers_core::verdict::Reason;

use super::{Diagram, words};
use crate::explanation::index::slice::Slice;
use crate::explanation::trail::Event;
use crate::trace::{Message, Trace};

/// Maximum number of messages that faults affected, and that the chains between the subjects have.
const MAX_LINKS: usize = 30;
/// Maximum number of messages of each rank that one operation has in the outline.
const SHARE: usize = 8;
/// Maximum number of messages that faults affected, and that belong to no chain.
const MAX_AFFECTED: usize = 2;
/// Number of further messages that a small run always shows. Timers send them, so no chain leads to them.
const LEAST_OTHERS: usize = 8;
/// Number of different last messages to each node whose state the reason shows.
const LAST_HEARD: usize = 2;
/// Number of first tries that an operation shows of each request and reply. It also shows the last one.
const FIRST_TRIES: usize = 2;
/// Number of messages that lead to the first loss in a trail, such as the votes for the leader that caused it.
const BEFORE_LOSS: usize = 5;
/// A type is periodic if it occurs in this many eighths of the run.
const PERIODIC: u32 = 6;

/// The messages of a diagram, as indices into the trace.
pub(super) struct Selection {
    /// The messages that explain the failure.
    pub(super) shown: BTreeSet<usize>,
    /// Those of them that are not subjects, the most important first. A long diagram does without the last ones.
    pub(super) spare: Vec<usize>,
    /// The other messages that are worth a line, the most important first.
    pub(super) further: Vec<usize>,
}

impl Selection {
    pub(super) fn new(diagram: &Diagram<'_>) -> Selection {
        let trace = &diagram.trace;
        let why = diagram.why();
        let messages = &trace.messages;
        let news = News::new(diagram);
        let operations = diagram.drawn_operations().into_iter();
        let operations: Vec<usize> = operations.map(|(begun, _)| begun.index).collect();
        let mut requests = trace.for_operations(&operations);
        let retries = retries(trace, &requests);
        requests.retain(|index| !retries.contains(index));
        let named = named(diagram);
        let subjects = [&named[..], &requests].concat();
        let mut shown: BTreeSet<usize> = subjects.iter().copied().collect();
        let trail = TrailMessages::new(diagram);
        shown.extend(&trail.decisive);

        let marked = trace.indices(why.map(Reason::messages).unwrap_or_default());
        let mut related = trace.with_consequences(&requests);
        related.extend(&marked);
        let is_small = diagram.is_small();
        // The work for other keys and for equal final reads is noise, unless a slice leads to it.
        let agreeing = diagram
            .operations()
            .into_iter()
            .flat_map(|(begun, ended)| diagram.agreeing(begun, ended));
        let all = diagram
            .report
            .run
            .pairs()
            .into_iter()
            .map(|(begun, _)| begun);
        let others = all
            .filter(|op| diagram.shares_key(op) == Some(false))
            .chain(agreeing);
        let others: HashSet<usize> = others.map(|op| op.index).collect();
        let others = trace.select(|message| {
            message
                .operation
                .is_some_and(|index| others.contains(&index))
        });
        let mut unrelated = trace.with_consequences(&others);
        unrelated.retain(|index| !related.contains(index));
        let is_timed_out = |message: &Message| message.timeout.is_some();
        let mut affected = trace.select(|message| {
            (message.is_affected() || is_timed_out(message)) && !message.sets_up()
        });
        affected.retain(|index| news.is_first[*index] && !unrelated.contains(index));
        sort_by_distance(diagram, &shown, &mut affected);
        let (affected, stray): (Vec<usize>, Vec<usize>) = affected
            .into_iter()
            .partition(|index| related.contains(index) || is_small && news.is_notable[*index]);
        let end = diagram.end_of_cited();
        let recovery = recovery(diagram, &subjects, end);
        // The recovery says more about a named loss than other losses do.
        let max_stray = MAX_AFFECTED.saturating_sub(recovery.len());
        let with_effects = trace.with_consequences(&[&subjects[..], &affected].concat());
        let first = |indices: Vec<usize>| indices.into_iter().filter(|index| news.is_first[*index]);
        let slices = Slice::all(trace, &ranked_operations(diagram));
        let outline = outline(trace, &slices);
        // One row is enough for the messages of a multicast that were dropped, or whose replies show their arrival.
        let answered: HashSet<usize> = messages
            .iter()
            .filter_map(|message| message.request)
            .collect();
        let mut first_twins = HashMap::new();
        let mut is_needed = |index: &usize| {
            let message = &messages[*index];
            let first = *first_twins
                .entry((multicast(message), fate(message)))
                .or_insert(*index);
            let has_own_story =
                !message.is_dropped() && (message.is_affected() || !answered.contains(index));
            !message.sets_up() && !retries.contains(index) && (first == *index || has_own_story)
        };
        let rest = slices
            .iter()
            .flat_map(|slice| [&slice.decisive, &slice.others]);
        let links = (trail.others.iter().chain(&outline).copied())
            .chain(trace.causes(&named))
            .chain(affected.iter().copied().take(MAX_LINKS / 3))
            .chain(stray.into_iter().take(if is_small { max_stray } else { 0 }))
            .chain(first(rest.flatten().copied().collect()))
            .chain(trace.causes(&affected))
            .chain(first(with_effects.into_iter().collect()));
        let links = links.filter(&mut is_needed);
        let mut spare = add(&mut shown, links, if is_small { MAX_LINKS } else { SHARE });

        let mut further = Vec::from_iter(0..messages.len());
        further.retain(|index| {
            !shown.contains(index)
                && is_needed(index)
                && !unrelated.contains(index)
                && end.is_none_or(|end| messages[*index].sent.time <= end)
        });
        sort_by_distance(diagram, &shown, &mut further);
        // The diagram has an example of each type, since the lack of a reply may be the cause.
        let mut types: HashSet<&str> = shown.iter().map(|index| &*messages[*index].kind).collect();
        further.sort_by_key(|index| !news.is_first[*index]);
        further.retain(|index| {
            let message = &messages[*index];
            let is_notable = news.is_notable[*index] && news.is_first[*index];
            !message.involves_client() && (types.insert(&message.kind) || is_notable)
        });
        let telling = [last_heard(diagram), recovery].concat();
        if is_small {
            let before = shown.len();
            spare.extend(add(&mut shown, telling.iter().copied(), LEAST_OTHERS));
            let room = LEAST_OTHERS - (shown.len() - before) / 2;
            spare.extend(add(&mut shown, further.iter().copied(), room));
        } else {
            further.retain(|index| related.contains(index));
        }
        // A reason without subjects gets a diagram, too, even if the list of faults fills the screen.
        if shown.is_empty() {
            let last = trace.select(|message| !message.sets_up()).into_iter().rev();
            add(&mut shown, telling.iter().copied().chain(last), LAST_HEARD);
        }
        spare.sort_by_key(|index| {
            ![&outline, &trail.others, &marked, &telling]
                .iter()
                .any(|main| main.contains(index))
        });
        further.splice(0..0, telling);
        further.retain(|index| !shown.contains(index));
        let also = diagram.report.reasons().skip(1).take(1);
        let also = also.flat_map(|reason| {
            [
                trace.for_operations(reason.operations()),
                trace.indices(&reason.named_messages()),
            ]
        });
        further.splice(0..0, also.flatten());
        Selection {
            shown,
            spare,
            further,
        }
    }
}

/// Returns the messages that the first reason names, and those whose fate the schedule changes.
fn named(diagram: &Diagram<'_>) -> Vec<usize> {
    let trace = &diagram.trace;
    let mut named = trace.indices(
        &diagram
            .why()
            .map(Reason::named_messages)
            .unwrap_or_default(),
    );
    named.extend(
        trace
            .changed(&diagram.report.run)
            .iter()
            .map(|change| change.2),
    );
    named
}

/// The messages that caused the turns of the trails.
struct TrailMessages {
    /// Those at which a node lost or did not keep the value, and those that led to the first loss.
    decisive: Vec<usize>,
    others: Vec<usize>,
}

impl TrailMessages {
    fn new(diagram: &Diagram<'_>) -> TrailMessages {
        let trace = &diagram.trace;
        let of_rows = |is_wanted: fn(&Event) -> bool| {
            let rows = diagram
                .report
                .results
                .why
                .trail_rows()
                .filter(|row| is_wanted(&row.event));
            Vec::from_iter(rows.filter_map(|row| trace.index(row.message()?)))
        };
        let mut decisive = of_rows(Event::is_loss);
        let before_loss = trace.causes(&decisive[..decisive.len().min(1)]);
        decisive.extend(
            before_loss
                .into_iter()
                .filter(|index| !trace.messages[*index].sets_up())
                .take(BEFORE_LOSS),
        );
        decisive.extend(of_rows(|event| {
            *event == Event::Received { is_unkept: true }
        }));
        TrailMessages {
            decisive,
            others: of_rows(|_| true),
        }
    }
}

/// Returns those of these client messages that only repeat others of their operation.
fn retries(trace: &Trace, indices: &[usize]) -> HashSet<usize> {
    let mut alike: HashMap<_, Vec<usize>> = HashMap::new();
    for index in indices {
        let message = &trace.messages[*index];
        let link = (&message.sent.src, &message.sent.dest);
        let tries = alike.entry((message.operation, link, &message.kind));
        tries.or_default().push(*index);
    }
    let between = alike
        .values()
        .filter_map(|tries| tries.get(FIRST_TRIES..tries.len() - 1));
    between.flatten().copied().collect()
}

/// Returns the drawn operations, the most telling first: the failing one, which a reason cites first, and then the
/// cited and concurrent ones, the latest first.
fn ranked_operations(diagram: &Diagram<'_>) -> Vec<usize> {
    let cited = diagram.why().map(Reason::operations).unwrap_or_default();
    let spans = diagram.drawn_operations().into_iter();
    let mut spans: Vec<_> = spans
        .map(|(begun, ended)| {
            (
                begun.index,
                begun.time,
                ended.map_or(i64::MAX, |op| op.time),
            )
        })
        .collect();
    let failing = spans
        .iter()
        .copied()
        .find(|(index, ..)| Some(index) == cited.first());
    spans.sort_by_key(|(index, start, end)| {
        let is_concurrent = failing.is_some_and(|(_, from, until)| *start <= until && from <= *end);
        Reverse((
            Some(index) == cited.first(),
            is_concurrent || cited.contains(index),
            *end,
        ))
    });
    spans.into_iter().map(|(index, ..)| index).collect()
}

/// Returns the decisive messages, the most telling first: those of the first slice, the requests of the others, and
/// their replies. One message stands for a multicast, and bare acknowledgements come last.
fn outline(trace: &Trace, slices: &[Slice]) -> Vec<usize> {
    let mut ranked = Vec::new();
    let mut seen = HashSet::new();
    for (number, slice) in slices.iter().enumerate() {
        // The other receivers of a multicast matter if a fault kept it from them.
        let dropped = slice
            .others
            .iter()
            .filter(|index| trace.messages[**index].is_dropped() && !slice.decisive.is_empty());
        let mut counts = [0; 4];
        for index in slice.decisive.iter().chain(dropped.take(MAX_AFFECTED)) {
            let message = &trace.messages[*index];
            let rank = match message.request {
                Some(_) if words::content(message) == message.kind && !message.is_affected() => 3,
                _ if number == 0 => 0,
                None => 1,
                Some(_) => 2,
            };
            if counts[rank] < SHARE && seen.insert((multicast(message), fate(message))) {
                counts[rank] += 1;
                ranked.push((rank, *index));
            }
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, index)| index).collect()
}

/// Returns a value that is equal for the messages that a node sends to several receivers at once.
pub(super) fn multicast(message: &Message) -> (&str, i64, Option<usize>, String) {
    (
        &message.sent.src,
        message.sent.time,
        message.request,
        words::content(message),
    )
}

/// Returns the last different messages that each node of the reason got, each with its request. If the reason
/// cites no operation, it is about the states that these messages left.
fn last_heard(diagram: &Diagram<'_>) -> Vec<usize> {
    let trace = &diagram.trace;
    let why = diagram
        .why()
        .filter(|reason| reason.operations().is_empty());
    let mut ranked: Vec<(usize, usize)> = Vec::new();
    for node in why.map(Reason::nodes).unwrap_or_default() {
        let mut heard = trace.select(|message| {
            *message.sent.dest == **node && has_arrived(message) && !message.involves_client()
        });
        heard.sort_by_key(|index| Reverse(trace.messages[*index].last_time()));
        let mut seen = HashSet::new();
        let different = heard.into_iter().filter(|index| {
            let message = &trace.messages[*index];
            seen.insert((&message.sent.src, words::likeness(trace, message)))
        });
        ranked.extend(different.take(LAST_HEARD).enumerate());
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    let indices = ranked.into_iter().map(|(_, index)| index);
    let requests = indices
        .clone()
        .filter_map(|index| trace.messages[index].request);
    indices.chain(requests).collect()
}

/// Returns the first message that arrived in each direction of a link, after the fault that dropped the last
/// subject on it had ended. These messages could have repaired the loss until the time `end`.
fn recovery(diagram: &Diagram<'_>, subjects: &[usize], end: Option<i64>) -> Vec<usize> {
    let messages = &diagram.trace.messages;
    let lost = subjects.iter().map(|index| &messages[*index]);
    let lost = lost.filter(|message| message.is_dropped() && !message.involves_client());
    let Some(lost) = lost.max_by_key(|message| message.last_time()) else {
        return Vec::new();
    };
    let faults = diagram.faults.iter();
    let faults = faults.filter(|fault| fault.covers(lost.last_time()));
    let healed = faults.filter_map(|fault| fault.stop).min();
    let times = healed.unwrap_or(lost.last_time())..=end.unwrap_or(i64::MAX);
    let src = &lost.sent.src;
    let dest = &lost.sent.dest;
    let first = |link| {
        messages.iter().position(|message| {
            (&message.sent.src, &message.sent.dest) == link
                && times.contains(&message.sent.time)
                && has_arrived(message)
        })
    };
    [(dest, src), (src, dest)]
        .into_iter()
        .filter_map(first)
        .collect()
}

fn has_arrived(message: &Message) -> bool {
    !message.ends.is_empty() && !message.is_dropped()
}

/// Adds up to this number of messages, and returns them.
fn add(
    shown: &mut BTreeSet<usize>,
    indices: impl Iterator<Item = usize>,
    max: usize,
) -> Vec<usize> {
    indices
        .filter(|index| shown.insert(*index))
        .take(max)
        .collect()
}

/// Sorts messages by their distance in time from those that are shown, or from the end of a fault.
fn sort_by_distance(diagram: &Diagram<'_>, shown: &BTreeSet<usize>, indices: &mut [usize]) {
    let messages = &diagram.trace.messages;
    let of_messages = shown.iter().map(|index| messages[*index].last_time());
    let mut times: Vec<i64> = of_messages.collect();
    if diagram.is_small() {
        times.extend(diagram.faults.iter().filter_map(|fault| fault.stop));
    }
    indices.sort_by_cached_key(|index| {
        let time = messages[*index].last_time();
        times.iter().map(|other| other.abs_diff(time)).min()
    });
}

/// For each message, whether it shows something that earlier ones did not.
struct News {
    /// Whether no earlier message has the same link, content and fate, since a fault last began or ended,
    /// or a named request timed out.
    is_first: Vec<bool>,
    /// Whether the message is no heartbeat: its type is not periodic, or its content has changed for once.
    is_notable: Vec<bool>,
}

impl News {
    fn new(diagram: &Diagram<'_>) -> News {
        let messages = &diagram.trace.messages;
        let end = messages
            .last()
            .map_or(0, |message| message.sent.time)
            .max(0)
            + 1;
        let mut eighths: HashMap<&str, u8> = HashMap::new();
        // For each type on each link: its number of messages, and its different contents in order.
        let mut streams: HashMap<_, (usize, HashMap<String, usize>)> = HashMap::new();
        let mut seen = HashSet::new();
        let timeouts = diagram.named_timeouts();
        let mut is_first = Vec::new();
        let mut versions = Vec::new();
        for message in messages {
            let sent = &message.sent;
            *eighths.entry(&message.kind).or_default() |= 1 << (sent.time.max(0) / (end / 8 + 1));
            let stream = (&*sent.src, &*sent.dest, &*message.kind);
            let (count, contents) = streams.entry(stream).or_default();
            let next = contents.len();
            let version = *contents
                .entry(words::likeness(&diagram.trace, message))
                .or_insert(next);
            *count += 1;
            let ends = diagram
                .faults
                .iter()
                .flat_map(|fault| [Some(fault.start), fault.stop]);
            let period = ends
                .flatten()
                .chain(timeouts.iter().copied())
                .filter(|time| *time <= sent.time)
                .count();
            is_first.push(seen.insert((stream, version, fate(message), period)));
            versions.push(version);
        }
        let is_notable = messages.iter().zip(versions).map(|(message, version)| {
            let (count, contents) =
                &streams[&(&*message.sent.src, &*message.sent.dest, &*message.kind)];
            eighths[&*message.kind].count_ones() < PERIODIC
                || version > 0 && 2 * contents.len() <= *count
        });
        News {
            is_first,
            is_notable: is_notable.collect(),
        }
    }
}

/// Returns a value that is equal for messages with the same fate.
pub(super) fn fate(message: &Message) -> (bool, usize, bool, bool) {
    (
        message.is_dropped(),
        message.ends.len(),
        message.is_late,
        message.timeout.is_some(),
    )
}
