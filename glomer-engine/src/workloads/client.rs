//! The client that `Workload::perform` sends requests with, and the state of its operation.

use std::cell::RefCell;
use std::fmt;
use std::future::{Future, pending};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use glomer_checkers_core::edn::Edn;
use glomer_runtime::internal::with_fields_of_body;
use glomer_runtime::{Error, Message, client};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::received::{MalformedReply, ReceivedReply, is_error};
use super::reply_form::ReplyForm;
use super::request_error::RequestError;
use super::text::json_text;

/// A client on the network. It sends requests to nodes and waits for their replies.
///
/// Every client belongs to a node and sends its requests there, unless [`node`](Client::node)
/// chooses another. When the workload's [`timeout`](super::Workload::timeout) expires, the run
/// drops the waiting future. Several requests may be in flight at once: join their futures. A
/// client can wait for replies alone, not for timers or other futures.
///
/// `Client` is not `Send`, and futures that use it need not be either, because a run has a single
/// thread.
#[derive(Clone)]
pub struct Client {
    mailbox: Rc<RefCell<Mailbox>>,
    nodes: Rc<[String]>,
    /// The node that gets the requests; `None` if no node has the given name.
    node: Option<usize>,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("nodes", &self.nodes)
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}

/// Requests and replies of one operation.
#[derive(Default)]
struct Mailbox {
    outgoing: Vec<ClientRequest>,
    /// Requests whose replies the operation waits for.
    waiting: FxHashSet<u64>,
    replies: FxHashMap<u64, ReceivedReply>,
    /// Number of requests sent.
    sent: u64,
    /// The last reply, if it was an error: the error that `perform` gets, and its cause.
    last_error: Option<(Error, RequestError)>,
    /// The reason why the client ended the operation, if it did.
    abort: Option<Abort>,
}

enum Abort {
    Crash,
    Malformed(MalformedReply),
}

/// A request to a node.
#[derive(Clone, Debug)]
pub(crate) struct ClientRequest {
    /// Number among the requests of the operation.
    pub number: u64,
    /// Number of the node.
    pub node: usize,
    /// Body without its `msg_id`.
    pub body: Value,
}

impl Client {
    pub(super) fn new(nodes: Rc<[String]>, node: usize) -> Client {
        Client {
            mailbox: Rc::default(),
            nodes,
            node: Some(node),
        }
    }

    /// Returns the names of all nodes.
    pub fn nodes(&self) -> &[String] {
        &self.nodes
    }

    /// Returns a client that sends its requests to another node. If no node has this name, requests
    /// fail with error 1 (node-not-found).
    #[must_use]
    pub fn node(&self, name: &str) -> Client {
        Client {
            node: self.nodes.iter().position(|node| node == name),
            ..self.clone()
        }
    }

    /// Sends a typed request and returns the reply.
    ///
    /// A malformed reply ends the operation with an unknown outcome, and a warning shows the reply.
    ///
    /// Dropping the future ignores the reply. Once polled, the request may still take effect.
    ///
    /// # Errors
    /// The error that the node replies with.
    pub async fn call<M>(&self, message: M) -> Result<M::Reply, Error>
    where
        M: Message<Reply: DeserializeOwned> + Serialize,
    {
        let received = self.send(client::request(&message)?)?.await?;
        match client::reply::<M>(&received.text) {
            Ok(reply) => Ok(reply),
            Err(error) => self.malformed(error.text(), &received).await,
        }
    }

    /// Sends a JSON body and returns the body of the reply, which may have any form. The request
    /// needs a `type` and no `msg_id`. Dropping the future works as in [`Client::call`].
    ///
    /// # Errors
    /// The error that the node replies with.
    pub async fn json(&self, body: Value) -> Result<Value, Error> {
        let reply = self.send(body)?.await?;
        Ok(serde_json::from_str(&reply.text)?)
    }

    /// Sends a JSON body and returns the reply, which must have exactly the given form, as for
    /// Maelstrom's clients. A malformed reply ends the operation as in [`Client::call`].
    /// Dropping the future also works as there.
    ///
    /// # Errors
    /// The error that the node replies with.
    pub async fn ask(&self, body: Value, form: &ReplyForm) -> Result<Edn, Error> {
        let reply = self.send(body)?.await?;
        match form.check(&reply.body) {
            Ok(()) => Ok(reply.body),
            Err(problem) => self.malformed(&problem, &reply).await,
        }
    }

    /// Crashes the client. Its operation ends with an unknown outcome, and a new client with a new
    /// session replaces it. Once polled, dropping the future does not take the crash back.
    pub async fn crash<T>(&self) -> T {
        self.mailbox.borrow_mut().abort = Some(Abort::Crash);
        pending().await
    }

    async fn malformed<T>(&self, problem: &str, reply: &ReceivedReply) -> T {
        let malformed = MalformedReply {
            from: reply.from.clone(),
            problem: problem.to_owned(),
            body: json_text(&reply.body),
        };
        self.mailbox.borrow_mut().abort = Some(Abort::Malformed(malformed));
        pending().await
    }

    fn send(&self, body: Value) -> Result<PendingReply, Error> {
        let node = self
            .node
            .ok_or_else(|| Error::node_not_found("no node has this name"))?;
        Ok(PendingReply {
            mailbox: self.mailbox.clone(),
            unsent: Some((node, body)),
            number: 0,
        })
    }
}

/// The reply to a request. The request leaves when the future is first polled.
struct PendingReply {
    mailbox: Rc<RefCell<Mailbox>>,
    unsent: Option<(usize, Value)>,
    number: u64,
}

impl Future for PendingReply {
    type Output = Result<ReceivedReply, Error>;

    fn poll(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;
        let mut mailbox = this.mailbox.borrow_mut();
        if let Some((node, body)) = this.unsent.take() {
            mailbox.sent += 1;
            this.number = mailbox.sent;
            mailbox.waiting.insert(this.number);
            mailbox.outgoing.push(ClientRequest {
                number: this.number,
                node,
                body,
            });
        }
        match mailbox.replies.remove(&this.number) {
            None => Poll::Pending,
            Some(reply) if !is_error(&reply.body) => Poll::Ready(Ok(reply)),
            Some(reply) => {
                let cause = RequestError::of(&reply.body);
                let error = with_fields_of_body(cause.to_error(), &reply.text);
                mailbox.last_error = Some((error.clone(), cause));
                Poll::Ready(Err(error))
            }
        }
    }
}

impl Drop for PendingReply {
    fn drop(&mut self) {
        let mut mailbox = self.mailbox.borrow_mut();
        mailbox.waiting.remove(&self.number);
        mailbox.replies.remove(&self.number);
    }
}

/// An operation of a client, or its set-up of a node.
pub(super) struct ClientTask<T> {
    future: Pin<Box<dyn Future<Output = Result<T, Error>>>>,
    client: Client,
}

/// The state of a client's operation.
pub(super) enum TaskState<T> {
    /// The operation waits for replies. These requests have to be sent.
    Waiting(Vec<ClientRequest>),
    /// The operation succeeded.
    Done(T),
    /// The operation failed, after this number of earlier requests that may have taken effect.
    Failed(RequestError, u64),
    /// The client crashed.
    Crashed,
    /// The client got a malformed reply.
    Malformed(MalformedReply),
    /// The operation waits for something other than a reply, so it can never continue.
    Stuck,
}

impl<T> ClientTask<T> {
    pub(super) fn new(
        client: Client,
        future: impl Future<Output = Result<T, Error>> + 'static,
    ) -> ClientTask<T> {
        ClientTask {
            future: Box::pin(future),
            client,
        }
    }

    /// Stores the reply to a request for [`resume`](ClientTask::resume).
    pub(super) fn receive(&mut self, number: u64, reply: ReceivedReply) {
        let mut mailbox = self.client.mailbox.borrow_mut();
        if mailbox.waiting.remove(&number) {
            mailbox.last_error = None;
            mailbox.replies.insert(number, reply);
        }
    }

    /// Continues the operation as far as possible.
    pub(super) fn resume(&mut self) -> TaskState<T> {
        let polled = self
            .future
            .as_mut()
            .poll(&mut Context::from_waker(Waker::noop()));
        let mut mailbox = self.client.mailbox.borrow_mut();
        match polled {
            Poll::Ready(Ok(output)) => TaskState::Done(output),
            Poll::Ready(Err(error)) => match mailbox.last_error.take() {
                Some((last, cause)) if last == error => TaskState::Failed(cause, mailbox.sent - 1),
                last => {
                    // After an indefinite error, the request may have taken effect, even if
                    // `perform` returns a definite one.
                    let refused = last.is_some_and(|(_, cause)| cause.is_definite());
                    TaskState::Failed(RequestError::from(error), mailbox.sent - u64::from(refused))
                }
            },
            Poll::Pending => match mailbox.abort.take() {
                Some(Abort::Crash) => TaskState::Crashed,
                Some(Abort::Malformed(reply)) => TaskState::Malformed(reply),
                None if mailbox.waiting.is_empty() => TaskState::Stuck,
                None => TaskState::Waiting(std::mem::take(&mut mailbox.outgoing)),
            },
        }
    }
}
