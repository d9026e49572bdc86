//! The requests that a node sent and that have no reply yet.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::task::{Poll, Waker};
use std::time::Duration;

use super::timers::{TimerAction, TimerKey, Timers};
use crate::message::Error;
use crate::message::read::KeptReply;

/// The pending RPCs of a node, by their `msg_id`. Each RPC that still waits has one timer, for its timeout.
#[derive(Default)]
pub(crate) struct Rpcs {
    pending: RefCell<BTreeMap<u64, PendingRpc>>,
    next_msg_id: Cell<u64>,
}

struct PendingRpc {
    dest: String,
    timer: TimerKey,
    state: RpcState,
}

enum RpcState {
    Waiting(Option<Waker>),
    Done(Result<KeptReply, Error>),
}

impl Rpcs {
    pub(super) fn next_msg_id(&self) -> u64 {
        self.next_msg_id.get()
    }

    pub(super) fn set_next_msg_id(&self, msg_id: u64) {
        self.next_msg_id.set(msg_id);
    }

    /// Adds the request that was sent with the next `msg_id`.
    pub(super) fn add(&self, dest: &str, deadline: Duration, timers: &Timers) {
        let msg_id = self.next_msg_id.get();
        self.next_msg_id.set(msg_id + 1);
        let rpc = PendingRpc {
            dest: dest.into(),
            timer: timers.set(deadline, TimerAction::FailRpc(msg_id)),
            state: RpcState::Waiting(None),
        };
        self.pending.borrow_mut().insert(msg_id, rpc);
    }

    pub(crate) fn set_deadline(&self, msg_id: u64, deadline: Duration, timers: &Timers) {
        if let Some(rpc) = self.pending.borrow_mut().get_mut(&msg_id)
            && let RpcState::Waiting(_) = rpc.state
        {
            timers.cancel(rpc.timer);
            rpc.timer = timers.set(deadline, TimerAction::FailRpc(msg_id));
        }
    }

    /// Returns the reply once it is there, and forgets the RPC.
    pub(crate) fn poll(&self, msg_id: u64, waker: &Waker) -> Poll<Result<KeptReply, Error>> {
        let mut pending = self.pending.borrow_mut();
        match pending.get_mut(&msg_id) {
            Some(PendingRpc {
                state: RpcState::Waiting(waiting),
                ..
            }) => {
                *waiting = Some(waker.clone());
                Poll::Pending
            }
            Some(_) => match pending.remove(&msg_id).map(|rpc| rpc.state) {
                Some(RpcState::Done(reply)) => Poll::Ready(reply),
                _ => Poll::Pending,
            },
            None => panic!("an RPC was polled after it had completed"),
        }
    }

    /// Forgets an RPC whose future was dropped.
    pub(crate) fn cancel(&self, msg_id: u64, timers: &Timers) {
        let rpc = self.pending.borrow_mut().remove(&msg_id);
        if let Some(PendingRpc {
            state: RpcState::Waiting(_),
            timer,
            ..
        }) = rpc
        {
            timers.cancel(timer);
        }
    }

    /// Completes an RPC. Returns false if none with this `msg_id` waits for a reply of this node.
    pub(crate) fn complete(
        &self,
        msg_id: u64,
        from: Option<&str>,
        reply: impl FnOnce() -> Result<KeptReply, Error>,
        timers: &Timers,
    ) -> bool {
        let waker = {
            let mut pending = self.pending.borrow_mut();
            let Some(rpc) = pending.get_mut(&msg_id) else {
                return false;
            };
            let RpcState::Waiting(waker) = &mut rpc.state else {
                return false;
            };
            if from.is_some_and(|from| from != rpc.dest) {
                return false;
            }
            let waker = waker.take();
            timers.cancel(rpc.timer);
            rpc.state = RpcState::Done(reply());
            waker
        };
        waker.inspect(Waker::wake_by_ref);
        true
    }

    /// Fails an RPC whose timeout has passed.
    pub(super) fn time_out(&self, msg_id: u64, timers: &Timers) {
        let pending = self.pending.borrow();
        let Some(dest) = pending.get(&msg_id).map(|rpc| rpc.dest.clone()) else {
            return;
        };
        drop(pending);
        let error = Error::timeout(format!("no reply from {dest}"));
        self.complete(msg_id, None, || Err(error), timers);
    }

    /// Fails all RPCs, because the input has ended.
    pub(crate) fn end(&self, timers: &Timers) {
        let pending: Vec<u64> = self.pending.borrow().keys().copied().collect();
        for msg_id in pending {
            let error = Error::timeout("the input ended before the reply came");
            self.complete(msg_id, None, || Err(error), timers);
        }
    }
}
