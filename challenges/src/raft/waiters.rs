//! The requests that wait at the leader. Each is woken once, by its own result, so the cost of a request
//! does not grow with the number of requests in flight.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

/// Requests by the number that they wait for: an index of the log, or a read round. Dropping the waiters
/// wakes them all.
#[derive(Default)]
pub(super) struct Waiters(BTreeMap<u64, Signal>);

/// The signal of one request.
#[derive(Clone, Default)]
pub(super) struct Signal(Arc<Mutex<Progress>>);

#[derive(Default)]
struct Progress {
    is_over: bool,
    waker: Option<Waker>,
}

impl Waiters {
    /// Adds a request. Each request has a number of its own.
    pub(super) fn add(&mut self, number: u64) -> Signal {
        self.0.entry(number).or_default().clone()
    }

    /// Wakes the requests up to this number.
    pub(super) fn wake(&mut self, reached: u64) {
        while let Some(first) = self.0.first_entry().filter(|entry| *entry.key() <= reached) {
            let signal = first.remove();
            let mut progress = signal.lock();
            progress.is_over = true;
            progress.waker.take().inspect(Waker::wake_by_ref);
        }
    }
}

impl Drop for Waiters {
    fn drop(&mut self) {
        self.wake(u64::MAX);
    }
}

impl Signal {
    /// Waits until the number is reached, or the node no longer leads.
    pub(super) async fn wait(self) {
        let poll = poll_fn(|task| {
            let mut progress = self.lock();
            if progress.is_over {
                return Poll::Ready(());
            }
            progress.waker = Some(task.waker().clone());
            Poll::Pending
        });
        poll.await;
    }

    fn lock(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
