//! The loop of every search: of `Test`, of `glomer test` and of `glomer challenge`.

use std::borrow::Borrow;
use std::sync::{Mutex, PoisonError};

use glomer_runtime::internal::find_first_on;

use super::summary::Summary;
use super::tested::Tested;

/// The threads on which a search runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Threads {
    /// The thread of the caller, one run after the other.
    This,
    /// This number of new threads.
    New(usize),
}

/// A run, with what it means for its search.
#[derive(Debug)]
pub enum Step<R> {
    /// The search goes on.
    Next(R),
    /// The search ends, unless a run with a smaller number ends it.
    Last(R),
    /// The run does not count.
    Skip,
}

/// Calls `run` with its thread and each of the ascending `numbers`, and adds the runs to the summary.
/// Returns the run that ended the search, with its thread.
///
/// # Errors
/// The error of `run` that ended the search.
pub fn search<R: Borrow<Tested> + Send, E: Send>(
    summary: &Mutex<impl AsMut<Summary> + Send>,
    threads: Threads,
    mut numbers: impl Iterator<Item = u64> + Send,
    run: impl Fn(usize, u64) -> Result<Step<R>, E> + Sync,
) -> Result<Option<(usize, R)>, E> {
    let add = |run: &R| {
        let mut summary = summary.lock().unwrap_or_else(PoisonError::into_inner);
        summary.as_mut().add(run.borrow());
    };
    let look = |thread: usize, number: u64| match run(thread, number) {
        Ok(Step::Next(run)) => {
            add(&run);
            None
        }
        Ok(Step::Skip) => None,
        Ok(Step::Last(run)) => Some(Ok((thread, run))),
        Err(error) => Some(Err(error)),
    };
    let last = match threads {
        Threads::This => numbers.find_map(|number| look(0, number)),
        Threads::New(count) => find_first_on(count, numbers, look).map(|(_, last)| last),
    };
    let last: Option<(usize, R)> = last.transpose()?;
    last.iter().for_each(|(_, run)| add(run));
    Ok(last)
}
