//! The state of a client's operation: its future, its requests and their replies.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use glomer_checkers_core::internal::counted;
use glomer_runtime::Error;
use glomer_runtime::internal::with_fields_of_body;
use rustc_hash::FxHashMap;
use serde_json::Value;

use super::client::Client;
use super::received::{MalformedReply, ReceivedReply, is_error};
use super::request_error::RequestError;

/// Maximum number of times that an operation continues. A loop that takes no time would otherwise never
/// reach the operation's deadline.
const MAX_STEPS: u32 = 100_000;

/// What the futures of one operation share with the run.
#[derive(Default)]
pub(super) struct Mailbox {
    pub(super) now: Duration,
    /// The reason why the client ended the operation, if it did.
    pub(super) abort: Option<Abort>,
    outgoing: Vec<ClientRequest>,
    /// The end of the earliest sleep that the current poll has met.
    wake: Option<Duration>,
    /// Requests whose replies the operation waits for.
    waiting: FxHashMap<u64, Awaited>,
    /// The results of requests, each with its node. `None` stands for a timeout.
    replies: FxHashMap<u64, (usize, Option<ReceivedReply>)>,
    /// Number of requests sent.
    sent: u64,
    /// Number of copies that the network made of them.
    copies: u64,
    /// The last reply, if it was an error: the error that `perform` gets, and its cause.
    last_error: Option<(Error, RequestError)>,
    /// The node of the last request that left or ended.
    last_node: Option<usize>,
    /// The last request that failed: its node, and the error.
    last_failure: Option<(usize, RequestError)>,
    /// Whether that node has answered a later request.
    has_recovered: bool,
    /// The last request that got an error as its reply.
    last_refusal: Option<(usize, RequestError)>,
    /// Why the last call sent nothing, if it did not.
    unsendable: Option<Unsendable>,
    /// Whether a call sent nothing since the operation last returned to the run.
    has_failed_in_step: bool,
}

/// The reason why a call fails without a request.
pub(super) enum Unsendable {
    UnknownNode(Rc<str>),
    /// Its timeout is zero.
    NoTime,
    /// Its message cannot be written.
    Body(Error),
}

impl fmt::Display for Unsendable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unsendable::UnknownNode(name) => {
                write!(f, "the client asks `{name}`, which is not a node")
            }
            Unsendable::NoTime => f.write_str("the client gives its call a timeout of zero"),
            Unsendable::Body(error) => {
                write!(f, "the client cannot write its request: {}", error.text())
            }
        }
    }
}

struct Awaited {
    node: usize,
    has_timeout: bool,
}

pub(super) enum Abort {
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
    /// The timeout of the call, if it has its own.
    pub timeout: Option<Duration>,
}

/// What a client waits for.
#[derive(Default)]
pub(crate) struct Wait {
    /// The requests that have to be sent.
    pub(crate) requests: Vec<ClientRequest>,
    /// When its next sleep ends.
    pub(crate) wake: Option<Duration>,
}

/// What lets a client continue.
pub(crate) enum ClientEvent {
    /// The reply to the request with this number has arrived.
    Reply(u64, ReceivedReply),
    /// The request with this number has timed out.
    Timeout(u64),
    /// The client begins, or its sleep has ended.
    Wake,
}

impl Mailbox {
    /// Queues a request, and returns its number.
    pub(super) fn send(&mut self, node: usize, body: Value, timeout: Option<Duration>) -> u64 {
        self.sent += 1;
        let number = self.sent;
        let has_timeout = timeout.is_some();
        self.waiting.insert(number, Awaited { node, has_timeout });
        self.outgoing.push(ClientRequest {
            number,
            node,
            body,
            timeout,
        });
        self.last_node = Some(node);
        self.unsendable = None;
        number
    }

    /// Returns whether a call that cannot send must first return to the run, so that the run can end a
    /// loop around it.
    pub(super) fn pauses_before_failure(&mut self) -> bool {
        let pauses = self.has_failed_in_step;
        if pauses {
            self.wake_at(self.now);
        }
        pauses
    }

    /// Returns the error of a call that sends nothing.
    pub(super) fn fail_unsent(&mut self, why: Unsendable) -> Error {
        self.has_failed_in_step = true;
        match self.unsendable.insert(why) {
            Unsendable::UnknownNode(_) => Error::node_not_found("no node has this name"),
            Unsendable::NoTime => RequestError::Timeout.to_error(),
            Unsendable::Body(error) => error.clone(),
        }
    }

    pub(super) fn take_reply(&mut self, number: u64) -> Option<Result<ReceivedReply, Error>> {
        let (node, reply) = self.replies.remove(&number)?;
        self.last_node = Some(node);
        let (error, cause) = match reply {
            Some(reply) if !is_error(&reply.body) => {
                self.has_recovered |= self
                    .last_failure
                    .as_ref()
                    .is_some_and(|(failed, _)| *failed == node);
                return Some(Ok(reply));
            }
            Some(reply) => {
                let cause = RequestError::of(&reply.body);
                self.last_refusal = Some((node, cause.clone()));
                (with_fields_of_body(cause.to_error(), &reply.text), cause)
            }
            None => (RequestError::Timeout.to_error(), RequestError::Timeout),
        };
        self.last_failure = Some((node, cause.clone()));
        self.has_recovered = false;
        self.last_error = Some((error.clone(), cause));
        Some(Err(error))
    }

    pub(super) fn forget(&mut self, number: u64) {
        self.waiting.remove(&number);
        self.replies.remove(&number);
    }

    pub(super) fn wake_at(&mut self, time: Duration) {
        self.wake = Some(self.wake.map_or(time, |earlier| earlier.min(time)));
    }

    /// Stores the result of a request, unless its call was dropped.
    fn store(&mut self, number: u64, reply: Option<ReceivedReply>) {
        if let Some(Awaited { node, .. }) = self.waiting.remove(&number) {
            self.last_error = None;
            self.replies.insert(number, (node, reply));
        }
    }

    /// Returns the state of an operation whose future returned this error.
    fn failed<T>(&mut self, error: Error) -> TaskState<T> {
        // A copy may take effect although the node refused the original.
        let sent = self.sent + self.copies;
        match self.last_error.take() {
            Some((last, cause)) if last == error => TaskState::Failed(cause, sent - 1),
            last => {
                // After an indefinite error, the request may have taken effect, even if
                // `perform` returns a definite one.
                let refused = last.is_some_and(|(_, cause)| cause.is_definite());
                TaskState::Failed(RequestError::from(error), sent - u64::from(refused))
            }
        }
    }
}

/// An operation of a client, or its set-up of a node.
pub(super) struct ClientTask<T> {
    future: Pin<Box<dyn Future<Output = Result<T, Error>>>>,
    client: Client,
    steps: u32,
}

/// The state of a client's operation.
pub(super) enum TaskState<T> {
    /// The operation waits for replies, or sleeps.
    Waiting(Wait),
    /// The operation succeeded.
    Done(T),
    /// The operation failed, after this number of earlier requests that may have taken effect.
    Failed(RequestError, u64),
    /// A request without a timeout of its own got no reply in time.
    TimedOut,
    /// The client crashed.
    Crashed,
    /// The client got a malformed reply.
    Malformed(MalformedReply),
    /// The operation waits for something other than the client, so it can never continue.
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
            steps: 0,
        }
    }

    /// Continues the operation as far as possible.
    pub(super) fn resume(&mut self, now: Duration, event: ClientEvent) -> TaskState<T> {
        self.steps += 1;
        if self.steps > MAX_STEPS {
            return TaskState::Waiting(Wait::default());
        }
        let mut mailbox = self.client.mailbox.borrow_mut();
        mailbox.now = now;
        mailbox.has_failed_in_step = false;
        match event {
            ClientEvent::Reply(number, reply) => mailbox.store(number, Some(reply)),
            ClientEvent::Timeout(number) => match mailbox.waiting.get(&number) {
                Some(awaited) if !awaited.has_timeout => {
                    mailbox.last_failure = Some((awaited.node, RequestError::Timeout));
                    return TaskState::TimedOut;
                }
                _ => mailbox.store(number, None),
            },
            ClientEvent::Wake => {}
        }
        drop(mailbox);
        let polled = self
            .future
            .as_mut()
            .poll(&mut Context::from_waker(Waker::noop()));
        let mut mailbox = self.client.mailbox.borrow_mut();
        match polled {
            Poll::Ready(Ok(output)) => TaskState::Done(output),
            Poll::Ready(Err(error)) => mailbox.failed(error),
            Poll::Pending => match mailbox.abort.take() {
                Some(Abort::Crash) => TaskState::Crashed,
                Some(Abort::Malformed(reply)) => TaskState::Malformed(reply),
                None if mailbox.waiting.is_empty() && mailbox.wake.is_none() => TaskState::Stuck,
                None => TaskState::Waiting(Wait {
                    requests: std::mem::take(&mut mailbox.outgoing),
                    wake: mailbox.wake.take(),
                }),
            },
        }
    }

    /// Notes that the network copied a request.
    pub(super) fn note_copy(&self) {
        self.client.mailbox.borrow_mut().copies += 1;
    }

    /// Returns the node of the last request that left or ended.
    pub(super) fn last_node(&self) -> Option<usize> {
        self.client.mailbox.borrow().last_node
    }

    /// Returns the node of the last request that failed, or else the [`last_node`](Self::last_node).
    pub(super) fn failed_node(&self) -> Option<usize> {
        let mailbox = self.client.mailbox.borrow();
        let failure = mailbox.last_failure.as_ref();
        failure.map(|(node, _)| *node).or(mailbox.last_node)
    }

    /// Returns why the operation has sent no request at all, if its calls could not.
    pub(super) fn never_sent(&self) -> Option<String> {
        let mailbox = self.client.mailbox.borrow();
        let why = mailbox.unsendable.as_ref()?;
        (mailbox.sent == 0).then(|| why.to_string())
    }

    /// Describes how far an operation came that never ended.
    pub(super) fn describe(&self) -> String {
        let mailbox = self.client.mailbox.borrow();
        let result = format!(
            "no result after {}",
            counted(mailbox.sent as usize, "request")
        );
        if let Some(why) = &mailbox.unsendable {
            return format!("{why}; {result}");
        }
        let (Some((index, error)), false) = (&mailbox.last_failure, mailbox.has_recovered) else {
            return result;
        };
        let node = &self.client.nodes()[*index];
        match (error, &mailbox.last_refusal) {
            (RequestError::Timeout, Some((refuser, refusal))) if refuser == index => {
                format!("{node} replied {refusal}, and later did not reply in time; {result}")
            }
            (RequestError::Timeout, _) => format!("{node} did not reply in time; {result}"),
            (error, _) => format!("{node} replied {error}; {result}"),
        }
    }
}
