//! The operations of clients: their requests and results.

use crate::message::decode::{decode, decode_reply};
use crate::message::read::RawBody;
use crate::message::{Error, Message};
use serde::de::DeserializeOwned;
use std::fmt;
use std::marker::PhantomData;
use std::rc::Rc;
use std::time::Duration;

/// An operation of a client: its request and its result.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Operation {
    /// The client, such as `c1`. A client has one operation at a time.
    pub client: Rc<str>,
    /// The receiver of the request.
    pub node: Rc<str>,
    /// When the client sent the request.
    pub invoked: Duration,
    /// When the reply came or the timeout ended; `None` while the request is pending.
    pub completed: Option<Duration>,
    /// The body of the request, as JSON.
    pub request: Box<str>,
    /// The body of the reply, as JSON. An [`Error`] if the reply was an error, or, with code 0, if
    /// none came before the timeout. `None` while the request is pending.
    pub result: Option<Result<Box<str>, Error>>,
}

impl Operation {
    /// Returns the request as an `M`, or `None` if it has another type.
    pub fn request<M: Message + DeserializeOwned>(&self) -> Option<M> {
        let body = self.request_as::<M>()?;
        decode(&body).ok()
    }

    /// Returns the reply to an `M`. Returns `None` if the request is pending or has another type.
    pub fn reply<M>(&self) -> Option<Result<M::Reply, Error>>
    where
        M: Message<Reply: DeserializeOwned>,
    {
        self.request_as::<M>()?;
        self.result.as_ref().map(reply_to::<M>)
    }

    /// Returns the body of the request if it is an `M`.
    fn request_as<M: Message>(&self) -> Option<RawBody<'_>> {
        let body = RawBody::new(&self.request).ok()?;
        (body.kind.as_deref() == Some(M::TYPE)).then_some(body)
    }
}

/// Converts the result of an operation to the reply to an `M`.
pub(super) fn reply_to<M>(result: &Result<Box<str>, Error>) -> Result<M::Reply, Error>
where
    M: Message<Reply: DeserializeOwned>,
{
    let body = result.as_ref().map_err(Error::clone)?;
    let body = RawBody::new(body).expect("the client has parsed this reply before");
    decode_reply::<M>(&body)
}

/// A request of [`Cluster::invoke`](super::Cluster::invoke), which may still be pending.
pub struct Pending<M> {
    /// Its index in the history.
    pub(super) index: usize,
    pub(super) message: PhantomData<fn() -> M>,
}

impl<M> Clone for Pending<M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M> Copy for Pending<M> {}

impl<M: Message> fmt::Debug for Pending<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pending({} #{})", M::TYPE, self.index)
    }
}
