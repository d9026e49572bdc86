//! Lets a run wait for the earlier ones, so that the result of a search does not depend on its threads.

use std::collections::BTreeSet;
use std::sync::{Condvar, Mutex};

use super::locked;

/// The indices of the runs that have begun and not ended.
#[derive(Default)]
pub(super) struct OpenRuns {
    places: Mutex<BTreeSet<u64>>,
    ended: Condvar,
}

impl OpenRuns {
    pub(super) fn begin(&self, place: u64) {
        locked(&self.places).insert(place);
    }

    /// Returns a guard that ends the run with this index when dropped, even during a panic.
    pub(super) fn guard(&self, place: u64) -> OpenRun<'_> {
        OpenRun { all: self, place }
    }
}

pub(super) struct OpenRun<'a> {
    all: &'a OpenRuns,
    place: u64,
}

impl OpenRun<'_> {
    pub(super) fn wait_for_earlier_runs(&self) {
        let has_earlier = |places: &mut BTreeSet<u64>| places.first() != Some(&self.place);
        drop(
            self.all
                .ended
                .wait_while(locked(&self.all.places), has_earlier),
        );
    }
}

impl Drop for OpenRun<'_> {
    fn drop(&mut self) {
        locked(&self.all.places).remove(&self.place);
        self.all.ended.notify_all();
    }
}
