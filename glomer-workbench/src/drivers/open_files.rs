//! Shares the limit of open files between the runs of this process.
//!
//! The usual limit is 1,024 on Linux and 256 on macOS, and a search has a run on each core.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, PoisonError};

use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// Files of a node: two pipes, and its log for writing and for reading.
pub(super) const PER_NODE: u64 = 4;
/// Files of a node under `glomer-clock`, which also holds the files that the node writes or waits
/// for.
pub(super) const PER_TRACED_NODE: u64 = 24;
/// Files of a run apart from those of its nodes.
const PER_RUN: u64 = 16;
/// Files of the process outside of runs.
const SPARE: u64 = 128;

/// The advice when the files [are exhausted](are_exhausted).
pub(super) const ADVICE: &str = "raise the limit of open files with ulimit -n";

/// The number of files that all current runs have reserved.
static RESERVED: Mutex<u64> = Mutex::new(0);
static RELEASED: Condvar = Condvar::new();

/// The share of a run in the limit of open files. Dropping it releases the share.
pub(super) struct OpenFiles(u64);

impl OpenFiles {
    /// Reserves files for a run, and raises the limit if necessary. If the system refuses that,
    /// waits for other runs to end, and calls `warn` unless an earlier run has done so.
    ///
    /// A run that is alone never waits. If its nodes do not fit, they report that at their start.
    pub(super) fn reserve(nodes: usize, per_node: u64, warn: impl Fn(&str)) -> OpenFiles {
        static HAS_WARNED: AtomicBool = AtomicBool::new(false);

        let files = PER_RUN + per_node * nodes as u64;
        let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            let wanted = SPARE + *reserved + files;
            let limit = raise_limit(wanted);
            if limit >= wanted || *reserved == 0 {
                *reserved += files;
                return OpenFiles(files);
            }
            if !HAS_WARNED.swap(true, Ordering::Relaxed) {
                warn(&format!(
                    "fewer runs than jobs run at a time, because the system permits only {limit} \
                     open files; raise the hard limit (ulimit -Hn) to use all jobs"
                ));
            }
            reserved = RELEASED
                .wait(reserved)
                .unwrap_or_else(PoisonError::into_inner);
        }
    }
}

impl Drop for OpenFiles {
    fn drop(&mut self) {
        *RESERVED.lock().unwrap_or_else(PoisonError::into_inner) -= self.0;
        RELEASED.notify_all();
    }
}

/// Returns whether an error means that this process may open no more files.
pub(super) fn are_exhausted(error: &io::Error) -> bool {
    let number = error.raw_os_error().map(Errno::from_raw);
    matches!(number, Some(Errno::EMFILE | Errno::ENFILE))
}

/// Raises the limit of open files towards `wanted`, and returns the new limit. Nodes inherit the
/// limit, so it does not go to the maximum at once.
fn raise_limit(wanted: u64) -> u64 {
    let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) else {
        return wanted;
    };
    let raised = wanted.min(hard);
    // macOS reports no hard limit, but refuses more than `kern.maxfilesperproc`.
    if raised > soft && setrlimit(Resource::RLIMIT_NOFILE, raised, hard).is_ok() {
        return raised;
    }
    soft
}
