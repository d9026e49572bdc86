//! The client that `Workload::perform` sends requests with.

use std::cell::RefCell;
use std::fmt;
use std::future::{Future, pending, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::{Error, Message, client};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::client_task::{Abort, Mailbox, Unsendable};
use super::received::{MalformedReply, ReceivedReply};
use super::reply_form::ReplyForm;
use super::text::json_text;

/// A client on the network. It sends requests to nodes and waits for their replies.
///
/// Every client belongs to a node and sends its requests there, unless [`node`](Client::node)
/// chooses another. If a request has no reply within the workload's [`timeout`](super::Workload::timeout),
/// the run drops the waiting future. To continue instead, give the call a [`timeout`](Call::timeout).
///
/// Several requests may be in flight at once: join their futures. A client can wait only for replies and
/// for its own [`sleep`](Client::sleep), not for other timers or futures.
///
/// `Client` is not `Send`, and futures that use it need not be either, because a run has a single
/// thread.
#[derive(Clone)]
pub struct Client {
    pub(super) mailbox: Rc<RefCell<Mailbox>>,
    id: Arc<str>,
    nodes: Rc<[String]>,
    /// The node that gets the requests, or the name that no node has.
    node: Result<usize, Rc<str>>,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("id", &self.id)
            .field("nodes", &self.nodes)
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}

impl Client {
    pub(super) fn new(id: Arc<str>, nodes: Rc<[String]>, node: usize) -> Client {
        Client {
            mailbox: Rc::default(),
            id,
            nodes,
            node: Ok(node),
        }
    }

    /// Returns the name of the client, such as `c7`, which nodes see as the sender. No other client of the
    /// run has this name. It lasts as long as the [session](super::Workload::Session), so the name and a counter in
    /// the session identify a request.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns the names of all nodes.
    pub fn nodes(&self) -> &[String] {
        &self.nodes
    }

    /// Returns a client that sends its requests to another node. If no node has this name, requests
    /// fail with error 1 (node-not-found).
    #[must_use]
    pub fn node(&self, name: &str) -> Client {
        let index = self.nodes.iter().position(|node| node == name);
        Client {
            node: index.ok_or_else(|| name.into()),
            ..self.clone()
        }
    }

    /// Sends a typed request and returns the reply.
    ///
    /// A malformed reply ends the operation with an unknown outcome, and a warning shows the reply. So does one
    /// whose type does not [mean success](Message::REPLY_TYPES).
    ///
    /// Dropping the future ignores the reply. Once polled, the request may still take effect.
    ///
    /// # Errors
    /// The error that the node replies with.
    pub fn call<M>(&self, message: M) -> Call<'static, M::Reply>
    where
        M: Message<Reply: DeserializeOwned> + Serialize,
    {
        self.send(client::request(&message), typed(client::reply::<M>))
    }

    /// Sends a JSON body and returns the body of the reply, which may have any form. The request
    /// needs a `type` and no `msg_id`. Dropping the future works as in [`Client::call`].
    ///
    /// # Errors
    /// The error that the node replies with.
    pub fn json(&self, body: Value) -> Call<'static, Value> {
        self.send(Ok(body), typed(|text| Ok(serde_json::from_str(text)?)))
    }

    /// Sends a JSON body and returns the reply, which must have exactly the given form, as for
    /// Maelstrom's clients. A malformed reply ends the operation as in [`Client::call`].
    /// Dropping the future also works as there.
    ///
    /// # Errors
    /// The error that the node replies with.
    pub fn ask<'a>(&self, body: Value, form: &'a ReplyForm) -> Call<'a, Edn> {
        let read = |reply: &mut ReceivedReply| {
            form.check(&reply.body)?;
            Ok(std::mem::take(&mut reply.body))
        };
        self.send(Ok(body), Box::new(read))
    }

    /// Waits for this time on the run's clock, such as before a retry.
    pub async fn sleep(&self, duration: Duration) {
        let until = self.mailbox.borrow().now.saturating_add(duration);
        let mut has_waited = false;
        poll_fn(|_| {
            let mut mailbox = self.mailbox.borrow_mut();
            // Even a sleep of no time returns to the run once, so that the run can end a loop around it.
            if std::mem::replace(&mut has_waited, true) && mailbox.now >= until {
                return Poll::Ready(());
            }
            mailbox.wake_at(until);
            Poll::Pending
        })
        .await;
    }

    /// Crashes the client. Its operation ends with an unknown outcome, and a new client with a new
    /// session replaces it. Once polled, dropping the future does not take the crash back.
    pub async fn crash<T>(&self) -> T {
        self.mailbox.borrow_mut().abort = Some(Abort::Crash);
        pending().await
    }

    fn send<'a, T>(&self, body: Result<Value, Error>, read: ReadReply<'a, T>) -> Call<'a, T> {
        let node = self.node.clone().map_err(Unsendable::UnknownNode);
        let body = body.map_err(Unsendable::Body);
        Call {
            mailbox: self.mailbox.clone(),
            unsent: Some(body.and_then(|body| Ok((node?, body)))),
            timeout: None,
            number: 0,
            read,
        }
    }
}

/// Returns the result in a reply, or says why the reply is malformed.
type ReadReply<'a, T> = Box<dyn Fn(&mut ReceivedReply) -> Result<T, String> + 'a>;

fn typed<T: 'static>(read: fn(&str) -> Result<T, Error>) -> ReadReply<'static, T> {
    Box::new(move |reply| read(&reply.text).map_err(|error| error.text().to_owned()))
}

/// The future of a [`Client`]'s request. The request leaves when the future is first polled.
#[must_use = "a call sends nothing unless awaited"]
pub struct Call<'a, T> {
    mailbox: Rc<RefCell<Mailbox>>,
    unsent: Option<Result<(usize, Value), Unsendable>>,
    timeout: Option<Duration>,
    number: u64,
    read: ReadReply<'a, T>,
}

impl<T> Call<'_, T> {
    /// Lets the call fail with error 0 (timeout) if it has no reply within this time. The operation then
    /// continues, so it can retry. The request may still take effect.
    ///
    /// This replaces the workload's [`timeout`](super::Workload::timeout) for the request. A timeout of zero has
    /// expired already, so the request is not sent.
    ///
    /// # Panics
    /// If the call has already been polled.
    #[track_caller]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        assert!(
            self.unsent.is_some(),
            "the request has already left; call `timeout` before the first poll"
        );
        self.timeout = Some(timeout);
        if timeout.is_zero() {
            self.unsent = Some(Err(Unsendable::NoTime));
        }
        self
    }
}

impl<T> fmt::Debug for Call<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Call")
            .field("timeout", &self.timeout)
            .finish_non_exhaustive()
    }
}

impl<T> Future for Call<'_, T> {
    type Output = Result<T, Error>;

    fn poll(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;
        let mut mailbox = this.mailbox.borrow_mut();
        match this.unsent.take() {
            Some(Ok((node, body))) => this.number = mailbox.send(node, body, this.timeout),
            Some(Err(why)) if mailbox.pauses_before_failure() => {
                this.unsent = Some(Err(why));
                return Poll::Pending;
            }
            Some(Err(why)) => return Poll::Ready(Err(mailbox.fail_unsent(why))),
            None => {}
        }
        let Some(reply) = mailbox.take_reply(this.number) else {
            return Poll::Pending;
        };
        let mut reply = reply?;
        match (this.read)(&mut reply) {
            Ok(result) => Poll::Ready(Ok(result)),
            Err(problem) => {
                mailbox.abort = Some(Abort::Malformed(MalformedReply {
                    body: json_text(&reply.body),
                    from: reply.from,
                    problem,
                }));
                Poll::Pending
            }
        }
    }
}

impl<T> Drop for Call<'_, T> {
    fn drop(&mut self) {
        self.mailbox.borrow_mut().forget(self.number);
    }
}
