//! Finds the first event in which two runs differ.

use std::io;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_runtime::sim::Dropped;
use glomer_test::internal::explanation::index::journal_body::JournalBody;

use super::ComparedRun;
use crate::report::{lamport, text};

/// The first event in which two runs differ.
pub(super) struct Difference {
    /// Its step in each run. The steps differ if only one run has timers.
    pub(super) steps: [usize; 2],
    /// Its step in the longer run, whose steps name the moments of the page.
    pub(super) step: usize,
    /// What happened in each run.
    pub(super) text: String,
}

/// Compares the messages of two runs and, if these are equal, their times. Returns `None` if both are equal.
///
/// # Errors
/// If the messages of a run cannot be read.
pub(super) fn first(runs: &[ComparedRun<'_>; 2]) -> io::Result<Option<Difference>> {
    let mut diagrams = runs.map(|run| lamport::network_steps(run.input));
    let lengths = diagrams.each_ref().map(|(_, length)| *length);
    let mut first_delayed = None;
    let mut next = loop {
        let next = diagrams.each_mut().map(|(events, _)| events.next());
        let [one, other] = next.each_ref().map(|side| Some(what(&side.as_ref()?.1)));
        if one != other || one.is_none() {
            break next;
        }
        let [one, other] = next.each_ref().map(|side| Some(side.as_ref()?.1.time));
        if one != other {
            first_delayed.get_or_insert(next);
        }
    };
    let differs_in_time = next.iter().all(Option::is_none);
    if differs_in_time {
        next = first_delayed.unwrap_or_default();
    }
    for run in runs {
        run.input.journal.readable()?;
    }

    let [one, other] = next.each_ref().map(|side| Some(&*side.as_ref()?.1));
    let Some(event) = one.or(other) else {
        return Ok(None);
    };
    let steps = [0, 1].map(|side| next[side].as_ref().map_or(lengths[side], |(step, _)| *step));
    let step = steps[usize::from(lengths[1] > lengths[0])];
    let time = text::moment(other.map_or(event.time, |other| other.time.min(event.time)));
    let described = [one, other].map(|event| match event {
        Some(event) if differs_in_time => {
            format!("{} at {}", describe(event), text::moment(event.time))
        }
        Some(event) => describe(event),
        None => "ended".to_owned(),
    });
    let [one, other] = [0, 1].map(|side| format!("{}: {}", runs[side].name, described[side]));
    let text = format!("The runs differ from {time} on. {one}. {other}.");
    Ok(Some(Difference { steps, step, text }))
}

/// Returns what is the same in equal events of two runs.
fn what(event: &NetEvent) -> (EventKind, &str, &str, &str) {
    (event.kind, &event.src, &event.dest, &event.body)
}

fn describe(event: &NetEvent) -> String {
    let NetEvent { src, dest, .. } = event;
    let fate = match event.kind {
        EventKind::Send => "sent",
        EventKind::Recv => "received",
        EventKind::Drop(Dropped::Partition) => "dropped by a partition",
        EventKind::Drop(Dropped::Down) => "lost, since the receiver was down",
        EventKind::Drop(_) => "lost",
    };
    format!(
        "{} from {src} to {dest} {fate}",
        JournalBody::parse(&event.body).kind
    )
}
