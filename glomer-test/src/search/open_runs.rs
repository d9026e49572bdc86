//! Lets a run wait for the earlier ones, so that the result of a search does not depend on its threads.

use std::collections::BTreeSet;
use std::sync::{Condvar, Mutex};

use crate::inquiry::locked;

/// The indices of the runs that have begun and not ended.
#[derive(Default)]
pub(super) struct OpenRuns {
    indices: Mutex<BTreeSet<u64>>,
    ended: Condvar,
}

impl OpenRuns {
    pub(super) fn begin(&self, index: u64) {
        locked(&self.indices).insert(index);
    }

    /// Returns a guard that ends the run with this index when dropped, even during a panic.
    pub(super) fn guard(&self, index: u64) -> OpenRun<'_> {
        OpenRun { all: self, index }
    }
}

pub(super) struct OpenRun<'a> {
    all: &'a OpenRuns,
    index: u64,
}

impl OpenRun<'_> {
    pub(super) fn wait_for_earlier_runs(&self) {
        let has_earlier = |indices: &mut BTreeSet<u64>| indices.first() != Some(&self.index);
        drop(
            self.all
                .ended
                .wait_while(locked(&self.all.indices), has_earlier),
        );
    }
}

impl Drop for OpenRun<'_> {
    fn drop(&mut self) {
        locked(&self.all.indices).remove(&self.index);
        self.all.ended.notify_all();
    }
}
