//! The timers of a node, in the order in which they are due.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Waker;
use std::time::Duration;

/// A deadline, and a number that orders timers with the same deadline as they were set.
pub(crate) type TimerKey = (Duration, u64);

/// What a node does when a timer is due.
pub(crate) enum TimerAction {
    /// Fails the RPC with this `msg_id`.
    FailRpc(u64),
    /// Wakes a task that sleeps.
    Wake(Waker),
    /// Runs the periodic function with this index.
    RunEvery(usize),
    /// Handles a message of the node to itself: its line.
    Handle(Vec<u8>),
    /// Sends the requests that wait for services.
    ReleaseServices,
}

/// The timers of a node. Each runs at most once, in the order of its key, and never after it was cancelled.
#[derive(Default)]
pub(crate) struct Timers {
    pending: RefCell<BTreeMap<TimerKey, TimerAction>>,
    /// Messages to the node itself that were due before the node was ready.
    postponed: RefCell<BTreeMap<TimerKey, TimerAction>>,
    next_number: Cell<u64>,
    /// The number of the first timer of the current step.
    step_start: Cell<u64>,
    released: Arc<ReleasedTimers>,
}

impl Timers {
    /// Returns where the handle of a timer says that it was dropped.
    pub(crate) fn released(&self) -> Arc<ReleasedTimers> {
        Arc::clone(&self.released)
    }

    pub(crate) fn set(&self, deadline: Duration, action: TimerAction) -> TimerKey {
        let key = (deadline, self.next_number.get());
        self.next_number.set(key.1 + 1);
        self.pending.borrow_mut().insert(key, action);
        key
    }

    pub(crate) fn cancel(&self, key: TimerKey) {
        if self.pending.borrow_mut().remove(&key).is_none() {
            self.postponed.borrow_mut().remove(&key);
        }
    }

    /// Keeps a due timer until [`resume`](Self::resume). Its handle can still cancel it.
    pub(crate) fn postpone(&self, key: TimerKey, action: TimerAction) {
        self.postponed.borrow_mut().insert(key, action);
    }

    /// Makes the postponed timers due again.
    pub(super) fn resume(&self) {
        self.pending.borrow_mut().extend(self.postponed.take());
    }

    pub(super) fn begin_step(&self) {
        self.step_start.set(self.next_number.get());
        self.released.kept.take();
    }

    /// Cancels the messages of the current step to the node itself. Those with a handle stay: the
    /// handle is in the state, which a panic does not undo.
    pub(super) fn abort_step(&self) {
        for key in self.released.kept.take() {
            if key.1 >= self.step_start.get() {
                self.cancel(key);
            }
        }
    }

    /// Replaces the waker of a sleep. Returns false if the sleep is over.
    pub(crate) fn renew_sleep(&self, key: TimerKey, waker: &Waker) -> bool {
        match self.pending.borrow_mut().get_mut(&key) {
            Some(TimerAction::Wake(old)) => {
                old.clone_from(waker);
                true
            }
            _ => false,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.drop_cancelled();
        self.pending.borrow().len()
    }

    /// Returns the timers that are due, in order. Timers that their actions set are not among them,
    /// so timers without a delay cannot keep the node from its input.
    pub(crate) fn due(&self, now: Duration) -> Vec<TimerKey> {
        self.drop_cancelled();
        let pending = self.pending.borrow();
        let due = pending.range(..=(now, u64::MAX));
        due.map(|(key, _)| *key).collect()
    }

    /// Returns the timers that were due before `now`, in order, except for sleeps.
    pub(crate) fn overdue(&self, now: Duration) -> Vec<TimerKey> {
        self.drop_cancelled();
        let pending = self.pending.borrow();
        let overdue = pending.range(..(now, 0));
        let overdue = overdue.filter(|(_, action)| !matches!(action, TimerAction::Wake(_)));
        overdue.map(|(key, _)| *key).collect()
    }

    /// Removes a timer and returns its action, or `None` if the timer was cancelled.
    pub(crate) fn take(&self, key: TimerKey) -> Option<TimerAction> {
        self.drop_cancelled();
        self.pending.borrow_mut().remove(&key)
    }

    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.drop_cancelled();
        let pending = self.pending.borrow();
        pending.first_key_value().map(|((due, _), _)| *due)
    }

    fn drop_cancelled(&self) {
        for key in self.released.cancelled.take() {
            self.cancel(key);
        }
    }
}

/// The timers whose handles are gone. A handle that moves to another thread with the state of a
/// node, or outlives the node, can still cancel its timer.
#[derive(Default)]
pub(crate) struct ReleasedTimers {
    /// The timers that were cancelled since the node last looked.
    pub(crate) cancelled: TimerKeys,
    /// The timers that stay without a handle, since the current step.
    pub(crate) kept: TimerKeys,
}

#[derive(Default)]
pub(crate) struct TimerKeys {
    any: AtomicBool,
    keys: Mutex<Vec<TimerKey>>,
}

impl TimerKeys {
    pub(crate) fn add(&self, key: TimerKey) {
        let mut keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        keys.push(key);
        self.any.store(true, Ordering::Release);
    }

    fn take(&self) -> Vec<TimerKey> {
        if !self.any.load(Ordering::Acquire) {
            return Vec::new();
        }
        let mut keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        self.any.store(false, Ordering::Release);
        std::mem::take(&mut *keys)
    }
}
