//! Finds the first event in which two runs differ.

use std::io;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_runtime::sim::Dropped;
use glomer_test::internal::explanation::index::journal_body::JournalBody;

use super::ComparedRun;
use crate::report::{stored, text};

/// The first event in which two runs differ.
pub(super) struct Difference {
    /// Its step in each run. The steps differ if only one run has timers.
    pub(super) steps: [usize; 2],
    /// Its step in the longer run, whose steps name the moments of the page.
    pub(super) step: usize,
    /// What happened in each run.
    pub(super) text: String,
}

/// Compares the messages of two stored runs. Returns `None` if they are equal.
///
/// # Errors
/// If the messages of a run cannot be read.
pub(super) fn first(runs: &[ComparedRun<'_>; 2]) -> io::Result<Option<Difference>> {
    let stored = [stored::events(runs[0].dir)?, stored::events(runs[1].dir)?];
    let mut network =
        (stored.each_ref()).map(|run| (0..run.steps).filter(|step| !run.of_nodes.contains(step)));
    loop {
        let next = network.each_mut().map(Iterator::next);
        if next == [None, None] {
            return Ok(None);
        }
        let [one, other] = [0, 1].map(|side| stored[side].events.get(&next[side]?));
        // A page may leave out messages of a large run.
        let is_known = [one, other].map(|side| side.is_some()) == next.map(|side| side.is_some());
        if !is_known || one.map(what) == other.map(what) {
            continue;
        }
        let steps = [0, 1].map(|side| next[side].unwrap_or(stored[side].steps));
        let step = steps[usize::from(stored[1].steps > stored[0].steps)];
        let time = text::moment(one.or(other).map_or(0, |event| event.time));
        let described = [one, other].map(|event| event.map_or("ended".to_owned(), describe));
        let [one, other] = [0, 1].map(|side| format!("{}: {}", runs[side].name, described[side]));
        let text = format!("The runs differ from {time} on. {one}. {other}.");
        return Ok(Some(Difference { steps, step, text }));
    }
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
