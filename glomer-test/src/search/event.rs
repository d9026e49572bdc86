//! What a search tells its caller, who prints and stores.

use std::io;

use super::Investigation;
use crate::inquiry::Headway;
use crate::judge::Trial;
use crate::report::Report;

/// A step of a search, in the order in which a run has them. The failed runs come in index order, one at a time.
#[derive(Debug)]
pub enum Event<'a> {
    /// A run is about to be repeated at full speed.
    Confirming(&'a Trial),
    /// This run counts. The first one had these warnings.
    Confirmed(&'a Trial, &'a [String]),
    /// A run has a new kind of failure.
    NewKind {
        /// The run.
        report: &'a Report,
        /// Whether the search will shrink it.
        shrinks: bool,
    },
    /// A run has its results. It comes before shrinking, so that neither a kill nor a full disk loses a failure.
    Judged(&'a mut Investigation),
    /// Shrinking begins another run.
    Shrinking(Headway),
    /// An error has stopped the shrinking of this run, and ends the search.
    Stopped(&'a Report),
    /// Shrinking has found nothing smaller, and the run has new experiments instead.
    Explained(&'a Report),
    /// The search is done with a run.
    Investigated(&'a mut Investigation),
}

/// Gets the events of a search, one at a time. An error ends the search.
pub type Listener<'a> = dyn FnMut(Event<'_>) -> io::Result<()> + Send + 'a;

/// Gets events from any thread.
pub type Emit<'a> = dyn Fn(Event<'_>) -> io::Result<()> + Sync + 'a;
