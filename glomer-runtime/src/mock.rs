//! Unit tests of handlers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::ops::Deref;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{self, Poll, Wake, Waker};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::context::Context;
use crate::core::{Core, Identity, TimerAction};
use crate::dispatch::ok_header;
use crate::message::decode::{decode, decode_error};
use crate::message::read::{self, Envelope, RawBody};
use crate::message::write::{self, Src};
use crate::message::{Error, Message};
use crate::rng::Rng;
use crate::services::simulated::{self, Service};

/// The maximum number of steps before [`Mock::run`] assumes an endless loop.
const MAX_STEPS: usize = 1_000_000;

/// # Unit tests
impl Context {
    /// Creates a context for a unit test: that of the node `node_id` in a cluster of `node_ids`.
    ///
    /// It keeps the messages of the handler for [`sent`](Mock::sent) and does not deliver them. Run
    /// an `async` handler with [`run`](Mock::run); [`answer`](Mock::answer) gives the replies to
    /// its RPCs.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("forward")]
    /// fn forward(cx: &Context, message: u64) {
    ///     for peer in cx.peers() {
    ///         cx.send(peer, Forward { message });
    ///     }
    /// }
    ///
    /// let cx = Context::mock("n1", ["n1", "n2", "n3"]);
    /// forward(&cx, 7);
    /// let dests: Vec<_> = cx.sent().into_iter().map(|sent| sent.dest).collect();
    /// assert_eq!(dests, ["n2", "n3"]);
    /// assert_eq!(cx.sent()[0].decode::<Forward>().unwrap().message, 7);
    /// ```
    pub fn mock<I>(node_id: &str, node_ids: I) -> Mock
    where
        I: IntoIterator<Item: Into<String>>,
    {
        let core = Core::new(0, Rc::default());
        let node_ids = node_ids.into_iter().map(Into::into).collect();
        let identity = Identity::new(node_id.into(), node_ids);
        core.life.start(identity, 0);
        core.storage.use_memory();
        let services = simulated::defaults().into_iter();
        let mock = Mock {
            context: Context::new(core),
            peers: RefCell::default(),
            services: RefCell::new(
                services
                    .map(|(name, service)| (name.to_owned(), service))
                    .collect(),
            ),
            seen: Cell::new(0),
        };
        mock.with_sender("c1")
    }
}

/// The [`Context`] of a unit test; see [`Context::mock`].
///
/// Its [disk](Context::disk) is memory that lasts as long as the mock. To test a restart, call the
/// `init` handler again with a new state.
///
/// Its time is virtual and starts at 0. It advances only while something waits, and then jumps to
/// the next deadline.
///
/// ```
/// use glomer_runtime::prelude::*;
///
/// struct Share {
///     value: u64,
/// }
///
/// #[handler("read", reply = "value")]
/// fn read(state: &Share) -> u64 {
///     state.value
/// }
///
/// #[handler("sum", reply = "value")]
/// async fn sum(state: &Shared<Share>, cx: &Context) -> Result<u64, Error> {
///     let mut sum = state.with(|state| state.value);
///     for peer in cx.peers() {
///         sum += cx.rpc(peer, Read {}).await?;
///     }
///     Ok(sum)
/// }
///
/// let state = Shared::new(Share { value: 1 });
/// let cx = Context::mock("n1", ["n1", "n2", "n3"]);
/// cx.answer("n2", |_: Read| Ok(2));
/// cx.answer("n3", |_: Read| Ok(3));
/// assert_eq!(cx.run(sum(&state, &cx)), Ok(6));
///
/// cx.answer("n3", |_: Read| Err(Error::abort("not today")));
/// assert_eq!(cx.run(sum(&state, &cx)), Err(Error::abort("not today")));
///
/// // Nobody replies to this node: its RPCs time out after a second.
/// let alone = Context::mock("n1", ["n1", "n4"]);
/// assert_eq!(alone.run(sum(&state, &alone)).unwrap_err().code(), 0);
/// assert_eq!(alone.now().as_secs(), 1);
/// ```
///
/// Like its context, it is not `Send`.
pub struct Mock {
    context: Context,
    /// The replies of each receiver, by the type of the request.
    peers: RefCell<BTreeMap<(String, &'static str), Answer>>,
    services: RefCell<BTreeMap<String, Box<dyn Service>>>,
    /// The number of messages that the mock has processed.
    seen: Cell<usize>,
}

/// Returns the line of a reply.
type Answer = Box<dyn FnMut(&RawBody<'_>) -> Result<String, Error>>;

impl Drop for Mock {
    fn drop(&mut self) {
        self.core.tasks.close();
    }
}

impl fmt::Debug for Mock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mock")
            .field("context", &self.context)
            .finish_non_exhaustive()
    }
}

impl Deref for Mock {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}

impl Mock {
    /// Sets the sender of the current message. Default: `c1`.
    #[must_use]
    pub fn with_sender(mut self, sender: &str) -> Self {
        let msg_id = self.context.msg_id().map(|msg_id| msg_id.to_string());
        self.context.set_request(sender, msg_id.as_deref(), 0);
        self
    }

    /// Sets the `msg_id` of the current message. Default: none.
    #[must_use]
    pub fn with_msg_id(mut self, msg_id: u64) -> Self {
        let sender = self.context.sender().to_owned();
        self.context
            .set_request(&sender, Some(&msg_id.to_string()), 0);
        self
    }

    /// Returns all messages that the handler sent, in order. Messages of the node [to
    /// itself](Context::after) appear when they are due.
    pub fn sent(&self) -> Vec<Sent> {
        let output = self.core.outbox.output();
        let messages = output.messages().map(|message| {
            let line = serde_json::from_slice::<serde_json::Value>(message.line);
            Sent {
                dest: message.dest.into(),
                body: line.expect("the runtime writes JSON")["body"].take(),
            }
        });
        messages.collect()
    }

    /// Makes `dest` reply to each request of type `M` with the result of `answer`, from now on.
    /// Other requests time out.
    pub fn answer<M>(
        &self,
        dest: &str,
        mut answer: impl FnMut(M) -> Result<M::Reply, Error> + 'static,
    ) where
        M: Message<Reply: Serialize> + DeserializeOwned,
    {
        let answer = move |request: &RawBody<'_>| {
            let reply = answer(decode(request)?)?;
            let header = ok_header(M::TYPE, request.msg_id.unwrap_or("null"));
            let mut line = Vec::new();
            write::reply(
                &mut line,
                &Src::new(""),
                "",
                &header,
                M::REPLY_FIELD,
                &reply,
            )?;
            Ok(String::from_utf8(line)?)
        };
        let mut peers = self.peers.borrow_mut();
        peers.insert((dest.to_owned(), M::TYPE), Box::new(answer));
    }

    /// Attaches a service under a name. Maelstrom's services are already there and empty; see
    /// [`sim::service`](crate::sim::service).
    pub fn service(&self, name: &str, service: impl Service + 'static) {
        let mut services = self.services.borrow_mut();
        services.insert(name.to_owned(), Box::new(service));
    }

    /// Runs a future, such as that of an `async` handler, until it completes, and returns its
    /// output. Runs [spawned](Context::spawn) tasks as well.
    ///
    /// # Panics
    ///
    /// If a spawned task panics, or if the future waits for something else than replies and time,
    /// such as another thread.
    #[track_caller]
    pub fn run<F: Future>(&self, future: F) -> F::Output {
        let mut future = pin!(future);
        let woken = Arc::new(Woken(AtomicBool::new(true)));
        let waker = Waker::from(woken.clone());
        let mut cx = task::Context::from_waker(&waker);
        for _ in 0..MAX_STEPS {
            let is_woken = woken.0.swap(false, Ordering::AcqRel);
            if is_woken && let Poll::Ready(output) = future.as_mut().poll(&mut cx) {
                return output;
            }
            let progressed = self.step() || woken.0.load(Ordering::Acquire);
            assert!(
                progressed || self.pass(Duration::MAX),
                "the future waits for something other than replies and time"
            );
        }
        panic!("the future does not complete, at {:?}", self.now());
    }

    /// Lets `duration` pass. [Spawned](Context::spawn) tasks continue, and messages of the node [to
    /// itself](Context::after) that are due appear in [`sent`](Self::sent).
    ///
    /// # Panics
    ///
    /// If a spawned task panics, or runs forever without waiting.
    #[track_caller]
    pub fn run_for(&self, duration: Duration) {
        let end = self.now().saturating_add(duration);
        for _ in 0..MAX_STEPS {
            if !self.step() && !self.pass(end) {
                return self.core.advance(end);
            }
        }
        panic!("a task runs without end, at {:?}", self.now());
    }

    /// Does everything that is possible now. Returns false if there was nothing to do.
    fn step(&self) -> bool {
        let mut did = self.answer_requests();
        for key in self.core.timers.due(self.now()) {
            did = true;
            match self.core.timers.take(key) {
                Some(TimerAction::Handle(line)) => self.keep(&line),
                Some(timer) => self.core.fire(timer),
                None => {}
            }
        }
        if self.core.tasks.begin_round() {
            while let Some(mut task) = self.core.tasks.next_ready() {
                did = true;
                if task.poll().is_pending() {
                    self.core.tasks.park(task);
                }
            }
        }
        did
    }

    /// Advances the time to the next deadline, at most to `end`. Returns false if there is no
    /// deadline until then.
    fn pass(&self, end: Duration) -> bool {
        let next = self.core.deadline();
        // A sleep of `Duration::MAX` never ends.
        let next = next.filter(|due| *due <= end && *due < Duration::MAX);
        next.inspect(|due| self.core.advance(*due)).is_some()
    }

    /// Adds a message of the node to itself to the sent messages.
    fn keep(&self, line: &[u8]) {
        let envelope = read::read(line).expect("the runtime writes messages");
        let kind = envelope.body.kind.as_deref().unwrap_or_default();
        self.core
            .outbox
            .add_line(self.node_id(), kind, line.trim_ascii_end());
    }

    /// Replies to all new requests. Returns false if there were none.
    fn answer_requests(&self) -> bool {
        let output = self.core.outbox.output();
        let new = output.messages().skip(self.seen.get());
        let new: Vec<_> = new
            .map(|message| (message.dest.to_owned(), message.line.to_owned()))
            .collect();
        drop(output);
        self.seen.set(self.seen.get() + new.len());
        let mut did = false;
        for (dest, line) in new {
            let envelope = read::read(&line).expect("the runtime writes messages");
            let Some(Ok(msg_id)) = envelope.body.msg_id.map(str::parse) else {
                continue;
            };
            if let Some(answer) = self.ask(&dest, &envelope) {
                let answer = || {
                    let line = answer?;
                    let reply = read::read(line.as_bytes()).expect("the mock writes messages");
                    Ok(read::KeptReply::new(&reply.body))
                };
                let core = &self.core;
                did |= core
                    .rpcs
                    .complete(msg_id, Some(&dest), answer, &core.timers);
            }
        }
        did
    }

    /// Returns the line of the reply of `dest`, if it has one.
    fn ask(&self, dest: &str, request: &Envelope<'_>) -> Option<Result<String, Error>> {
        let kind = request.body.kind.as_deref().unwrap_or_default();
        let mut peers = self.peers.borrow_mut();
        let known = peers
            .iter_mut()
            .find(|((name, handled), _)| name == dest && *handled == kind);
        if let Some((_, answer)) = known {
            return Some(answer(&request.body));
        }
        let mut services = self.services.borrow_mut();
        let service = services.get_mut(dest)?;
        let body = read::body_text(request.line).expect("the line is JSON");
        // The same random choices for each request.
        let mut rng = Rng::seeded(0);
        let body = service.answer(self.now(), self.node_id(), body, &mut rng)?;
        let line = format!(r#"{{"src":"","dest":"","body":{body}}}"#);
        let answer = read::read(line.as_bytes()).expect("services reply with bodies");
        match answer.body.kind.as_deref() {
            Some("error") => Some(Err(decode_error(&answer.body))),
            _ => Some(Ok(line)),
        }
    }
}

struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Release);
    }
}

/// A message that a handler sent in a unit test.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sent {
    /// The receiver.
    pub dest: String,
    /// The whole body, including its `type`.
    pub body: serde_json::Value,
}

impl Sent {
    /// Returns the message as an `M`, or `None` if it has another type.
    pub fn decode<M: Message + DeserializeOwned>(&self) -> Option<M> {
        let text = self.body.to_string();
        let body = RawBody::new(&text).ok()?;
        let known = body.kind.as_deref() == Some(M::TYPE);
        known.then(|| decode(&body).ok())?
    }
}
