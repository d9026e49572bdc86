//! Waiting for a reply.

use std::borrow::Cow;
use std::fmt;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{self, Poll};
use std::time::Duration;

use crate::core::Core;
use crate::message::decode::{check_reply_type, decode_reply};
use crate::message::read::KeptReply;
use crate::message::{Error, Message, ReadReply};

/// The future of a reply; see [`Context::rpc`](crate::Context::rpc).
#[must_use = "an RPC whose future is dropped is cancelled; use `send` if you need no reply"]
pub struct Rpc<M> {
    core: Rc<Core>,
    /// `None` once the future has returned the reply.
    msg_id: Option<u64>,
    /// The type of the request.
    kind: Cow<'static, str>,
    reply_types: &'static [&'static str],
    started: Duration,
    message: PhantomData<fn() -> M>,
}

impl<M> fmt::Debug for Rpc<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rpc")
            .field("msg_id", &self.msg_id)
            .finish_non_exhaustive()
    }
}

impl<M> Rpc<M> {
    /// Waits for the reply to the request that was sent now with this `msg_id`.
    pub(super) fn new(core: Rc<Core>, msg_id: u64, kind: Cow<'static, str>) -> Self
    where
        M: Message,
    {
        Self {
            kind,
            reply_types: M::REPLY_TYPES,
            started: core.now(),
            core,
            msg_id: Some(msg_id),
            message: PhantomData,
        }
    }

    /// Sets the timeout, measured from the call. Default: 1 s. [`Duration::MAX`] waits without
    /// limit.
    pub fn timeout(self, timeout: Duration) -> Self {
        if let Some(msg_id) = self.msg_id {
            let deadline = self.started.saturating_add(timeout);
            let core = &self.core;
            core.rpcs.set_deadline(msg_id, deadline, &core.timers);
        }
        self
    }

    /// Returns this RPC as that of another message with the same reply type.
    pub(crate) fn with_reply_of<N: Message<Reply = M::Reply>>(mut self) -> Rpc<N>
    where
        M: Message,
    {
        Rpc {
            core: self.core.clone(),
            msg_id: self.msg_id.take(),
            kind: std::mem::take(&mut self.kind),
            reply_types: self.reply_types,
            started: self.started,
            message: PhantomData,
        }
    }
}

impl<M: Message<Reply: ReadReply>> Rpc<M> {
    /// Reads a reply that is not an `error`, by the rules of [`Message::REPLY_TYPES`].
    fn decode(&self, reply: &KeptReply) -> Result<M::Reply, Error> {
        check_reply_type(&self.kind, self.reply_types, &reply.kind)?;
        decode_reply::<M>(&reply.body())
    }
}

impl<M: Message<Reply: ReadReply>> Future for Rpc<M> {
    type Output = Result<M::Reply, Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let msg_id = self
            .msg_id
            .expect("an RPC is not polled after it completed");
        let reply = task::ready!(self.core.rpcs.poll(msg_id, cx.waker()));
        self.core.hooks.note_result(msg_id);
        self.msg_id = None;
        Poll::Ready(reply.and_then(|reply| self.decode(&reply)))
    }
}

impl<M> Drop for Rpc<M> {
    fn drop(&mut self) {
        if let Some(msg_id) = self.msg_id {
            self.core.rpcs.cancel(msg_id, &self.core.timers);
            self.core.hooks.note_cancel(msg_id);
        }
    }
}
