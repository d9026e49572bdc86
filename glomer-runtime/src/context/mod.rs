//! The API of handlers.

pub(crate) mod awaiting;
mod quorum;
mod rpc;
mod shared;
mod timer;

use std::cell::OnceCell;
use std::fmt;
use std::future::{Future, poll_fn};
use std::marker::PhantomData;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use serde::Serialize;

pub use self::part::HasPart;
pub use self::quorum::quorum;
pub use self::retry::Backoff;
pub use self::rpc::Rpc;
pub use self::shared::{Shared, Until};
pub use self::timer::{Sleep, Timer};
use crate::core::{Actor, Core, RequestHeader, WHOLE};
use crate::message::{Error, Message};
use crate::rng::Rng;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1);

/// A handler's access to its node: names, messages, time, random numbers, disk and services.
///
/// The runtime passes it to every handler with a `&Context` parameter. [`Context::mock`] creates
/// one for a unit test.
///
/// Neither the context nor its futures are `Send`: they stay on the thread of the node.
pub struct Context {
    /// The compiler names this type if a thread captures the context.
    thread: PhantomData<*const UseCxSpawnInsteadOfAThread>,
    pub(crate) core: Rc<Core>,
    /// The header of the current message.
    pub(crate) request: Rc<RequestHeader>,
    /// The whole state or the part for which the context sends and writes.
    pub(crate) actor: Actor,
    /// The context of another scope for the same message, which [`of`](Self::of) lends.
    other: OnceCell<Box<Context>>,
}

struct UseCxSpawnInsteadOfAThread;

impl Clone for Context {
    fn clone(&self) -> Self {
        self.with_actor(self.actor)
    }
}

impl fmt::Debug for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("node_id", &self.node_id())
            .field("sender", &self.sender())
            .field("msg_id", &self.msg_id())
            .finish_non_exhaustive()
    }
}

impl Context {
    pub(crate) fn new(core: Rc<Core>) -> Self {
        Self {
            thread: PhantomData,
            core,
            request: Rc::default(),
            actor: Actor::at(WHOLE),
            other: OnceCell::new(),
        }
    }

    fn with_actor(&self, actor: Actor) -> Self {
        Self {
            thread: PhantomData,
            core: self.core.clone(),
            request: self.request.clone(),
            actor,
            other: OnceCell::new(),
        }
    }

    /// Sets the scope of the function that handles the current message.
    #[inline]
    pub(crate) fn enter(&mut self, scope: usize) {
        self.actor = Actor::at(scope);
        self.request.scope.set(scope);
    }

    /// Sets the current message. Reuses the memory of the previous one unless a task still needs
    /// it.
    pub(crate) fn set_request(&mut self, src: &str, msg_id: Option<&str>, size: usize) {
        self.other.take();
        if Rc::get_mut(&mut self.request).is_none() {
            self.request = Rc::default();
        }
        if let Some(request) = Rc::get_mut(&mut self.request) {
            request.set(src, msg_id, size);
        }
    }
}

/// # Nodes, and the current message
impl Context {
    /// Returns the id of this node, such as `n1`.
    pub fn node_id(&self) -> &str {
        self.core.life.node_id()
    }

    /// Returns the ids of all nodes of the cluster, including this one.
    pub fn node_ids(&self) -> &[String] {
        self.core
            .life
            .identity()
            .map_or(&[], |identity| &identity.node_ids)
    }

    /// Returns the ids of all other nodes.
    pub fn peers(&self) -> impl DoubleEndedIterator<Item = &str> + Clone {
        let me = self.node_id();
        self.node_ids()
            .iter()
            .map(String::as_str)
            .filter(move |id| *id != me)
    }

    /// Returns the sender of the current message. In periodic functions, this is the node itself.
    pub fn sender(&self) -> &str {
        &self.request.src
    }

    /// Returns the `msg_id` of the current message, which is unique to its sender.
    ///
    /// Returns `None` in periodic functions, if the sender expects no reply, and if the `msg_id` is
    /// not an unsigned 64-bit integer.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("generate", reply = "id")]
    /// fn generate(cx: &Context) -> Result<String, Error> {
    ///     let msg_id = cx.msg_id().ok_or_else(|| Error::abort("nobody asks"))?;
    ///     Ok(format!("{}-{msg_id}", cx.sender()))
    /// }
    /// # assert!(generate(&Context::mock("n1", ["n1"])).is_err());
    /// # let cx = Context::mock("n1", ["n1"]).with_msg_id(7);
    /// # assert_eq!(generate(&cx).unwrap(), "c1-7");
    /// ```
    pub fn msg_id(&self) -> Option<u64> {
        self.request.msg_id()?.parse().ok()
    }
}

/// # Sending
impl Context {
    /// Sends a message that expects no reply.
    ///
    /// To send one message to several nodes, pass a reference, which avoids clones:
    ///
    /// ```
    /// # use glomer_runtime::prelude::*;
    /// #[handler("gossip")]
    /// fn gossip(seen: &mut Vec<String>, cx: &Context, values: Vec<String>) {
    ///     seen.extend(values.iter().cloned());
    ///     let message = Gossip { values };
    ///     for peer in cx.peers() {
    ///         cx.send(peer, &message);
    ///     }
    /// }
    /// # let cx = Context::mock("n1", ["n1", "n2", "n3"]);
    /// # gossip(&mut Vec::new(), &cx, vec!["a".into()]);
    /// # assert_eq!(cx.sent().len(), 2);
    /// ```
    ///
    /// # Panics
    ///
    /// If the message does not serialize as a struct or a map, has a float that is not finite, or has a
    /// [field of the header](crate::Body).
    #[track_caller]
    pub fn send<M: Message + Serialize>(&self, dest: impl AsRef<str>, message: M) {
        let dest = dest.as_ref();
        let kind = self.core.wire_type(self.actor.scope, dest, M::TYPE);
        if let Err(error) = self.core.send(&self.request, dest, &kind, &message, None) {
            panic!("the message `{}` cannot be sent: {error}", M::TYPE);
        }
    }

    /// Sends a request at once, and returns a future of the reply.
    ///
    /// The future returns the reply of `M`'s handler or the [`Error`] that the
    /// receiver sent. Without a reply, it returns error 0 after a timeout. Default: 1 s; see
    /// [`Rpc::timeout`].
    ///
    /// A request to the node itself crosses the network like any other, so it can be delayed or lost.
    /// To avoid that, call the handler as a function.
    ///
    /// If the network duplicates the request, the receiver handles both copies, and the first reply
    /// to arrive counts. So a definite error may be the refusal of one copy, although the other took
    /// effect. Let the receiver answer a duplicate as it answered the original.
    ///
    /// A malformed reply is error 13. So is a reply whose type is not `<type>_ok`, `error` or one of
    /// [`Message::REPLY_TYPES`].
    ///
    /// Dropping the future makes the runtime ignore the reply. The request is already sent, so it may
    /// still take effect.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("read", reply = "value")]
    /// fn read(state: &u64) -> u64 {
    ///     *state
    /// }
    ///
    /// #[handler("sum", reply = "value")]
    /// async fn sum(state: &Shared<u64>, cx: &Context) -> Result<u64, Error> {
    ///     let mut sum = state.with(|own| *own);
    ///     let calls: Vec<_> = cx.peers().map(|peer| cx.rpc(peer, Read {})).collect();
    ///     for call in calls {
    ///         sum += call.await?;
    ///     }
    ///     Ok(sum)
    /// }
    /// ```
    ///
    /// # Panics
    ///
    /// If the message does not serialize as a struct or a map, has a float that is not finite, or has a
    /// [field of the header](crate::Body).
    #[track_caller]
    pub fn rpc<M: Message + Serialize>(&self, dest: impl AsRef<str>, message: M) -> Rpc<M> {
        let dest = dest.as_ref();
        let kind = self.core.wire_type(self.actor.scope, dest, M::TYPE);
        match self
            .core
            .call(&self.request, dest, &kind, &message, DEFAULT_TIMEOUT)
        {
            Ok(msg_id) => Rpc::new(self.core.clone(), msg_id, kind),
            Err(error) => panic!("the message `{}` cannot be sent: {error}", M::TYPE),
        }
    }
}

/// # Time and random numbers
impl Context {
    /// Returns the time since an arbitrary moment before the start of this node. It never goes
    /// back while the node runs. In the simulator, it is virtual time.
    ///
    /// **After a restart, the clock starts over**, even in the simulator. So do not store it on the disk, or
    /// send it to another node. Store a duration, and start the wait again in `init`.
    pub fn now(&self) -> Duration {
        self.core.now()
    }

    /// Delivers `message` to this node itself after `delay`: a timer for handlers that do not wait.
    /// The message does not pass the network. Its [`sender`](Self::sender) is the node itself.
    /// With `from = self`, its handler refuses all other senders.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("remind", from = self)]
    /// fn remind(cx: &Context, times: u32) {
    ///     if times > 1 {
    ///         cx.after(Duration::from_secs(60), Remind { times: times - 1 });
    ///     }
    /// }
    /// ```
    ///
    /// # Panics
    ///
    /// If the message does not serialize as a struct or a map, has a float that is not finite, or has a
    /// [field of the header](crate::Body).
    #[track_caller]
    pub fn after<M: Message + Serialize>(&self, delay: Duration, message: M) {
        self.timer(delay, message).keep();
    }

    /// Like [`after`](Self::after), but returns a handle that cancels the message when dropped.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::{Timer, prelude::*};
    ///
    /// #[derive(Default)]
    /// struct Follower {
    ///     leader: String,
    ///     election: Option<Timer>,
    /// }
    ///
    /// #[handler("heartbeat")]
    /// fn heartbeat(state: &mut Follower, cx: &Context) {
    ///     state.leader = cx.sender().to_owned();
    ///     // Replaces and cancels the previous timer.
    ///     state.election = Some(cx.timer(Duration::from_secs(1), Elect {}));
    /// }
    ///
    /// #[handler("elect", from = self)]
    /// fn elect(state: &mut Follower) {
    ///     state.leader.clear();
    /// }
    /// # let cx = Context::mock("n1", ["n1", "n2"]);
    /// # let mut state = Follower::default();
    /// # heartbeat(&mut state, &cx);
    /// # cx.run_for(Duration::from_millis(700));
    /// # heartbeat(&mut state, &cx);
    /// # cx.run_for(Duration::from_millis(700));
    /// # assert!(cx.sent().is_empty());
    /// # cx.run_for(Duration::from_millis(700));
    /// # assert_eq!(cx.sent().len(), 1);
    /// ```
    ///
    /// # Panics
    ///
    /// If the message does not serialize as a struct or a map, has a float that is not finite, or has a
    /// [field of the header](crate::Body).
    #[track_caller]
    pub fn timer<M: Message + Serialize>(&self, delay: Duration, message: M) -> Timer {
        let kind = self
            .core
            .wire_type(self.actor.scope, self.node_id(), M::TYPE);
        match self.core.send_later(&self.request, delay, &kind, &message) {
            Ok(key) => Timer::new(self.core.timers.released(), key),
            Err(error) => panic!("the message `{}` cannot be sent: {error}", M::TYPE),
        }
    }

    /// Returns a future that completes after `duration`, or never for [`Duration::MAX`].
    ///
    /// `cx.sleep(Duration::ZERO).await` lets everything else run first that is ready, including
    /// input. Use it in long loops to keep the node responsive. In virtual time, 10,000 turns at
    /// one moment end the run, so a longer loop must sleep for more than zero now and then.
    ///
    /// Dropping the future cancels its timer.
    pub fn sleep(&self, duration: Duration) -> Sleep {
        let deadline = self.now().saturating_add(duration);
        Sleep::new(self.core.clone(), deadline)
    }

    /// Waits for a future, but at most for `duration` from this call.
    ///
    /// Dropping the returned future drops `future`, and cancels the timer.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("take", reply = "job")]
    /// async fn take(jobs: &Shared<Vec<String>>, cx: &Context) -> Result<String, Error> {
    ///     cx.timeout(Duration::from_secs(2), jobs.until(Vec::pop)).await
    /// }
    ///
    /// let cx = Context::mock("n1", ["n1"]);
    /// let error = cx.run(take(&Shared::new(Vec::new()), &cx)).unwrap_err();
    /// assert_eq!((error.code(), cx.now().as_secs()), (Error::TIMEOUT, 2));
    /// ```
    ///
    /// # Errors
    ///
    /// Returns error 0 timeout when the time is over. Drops the future, which cancels its RPCs.
    pub fn timeout<F: Future>(
        &self,
        duration: Duration,
        future: F,
    ) -> impl Future<Output = Result<F::Output, Error>> + use<F> {
        let mut sleep = self.sleep(duration);
        async move {
            let mut future = pin!(future);
            poll_fn(|cx| {
                if let Poll::Ready(output) = future.as_mut().poll(cx) {
                    return Poll::Ready(Ok(output));
                }
                let over = Pin::new(&mut sleep).poll(cx);
                over.map(|()| Err(Error::timeout(format!("no result within {duration:?}"))))
            })
            .await
        }
    }

    /// Returns the node's random number generator. In the simulator, it is seeded.
    ///
    /// ```
    /// # let cx = glomer_runtime::Context::mock("n1", ["n1"]);
    /// let delay = cx.rng().below(100);
    /// assert!(delay < 100);
    /// ```
    pub fn rng(&self) -> &Rng {
        self.core.rng()
    }
}

/// # Logs and panics
impl Context {
    /// Logs text to the node's standard error. In a [simulated cluster](crate::sim), the text
    /// also appears in the log and the trace, with its time.
    ///
    /// `GLOMER_LOG=off` turns this off.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::Cluster;
    ///
    /// #[derive(Default)]
    /// struct Candidate;
    ///
    /// #[handler("elect")]
    /// fn elect(_: &Candidate, cx: &Context, term: u64) {
    ///     cx.log(format_args!("{} stands in term {term}", cx.node_id()));
    /// }
    ///
    /// let mut cluster = Cluster::<Candidate>::new(1).start();
    /// cluster.call("n0", Elect { term: 7 }).unwrap();
    /// let (_, node, record) = cluster.log().next().unwrap();
    /// assert_eq!((node, &*record.text), ("n0", "n0 stands in term 7"));
    /// ```
    pub fn log(&self, text: impl fmt::Display) {
        self.core.log.say(&text);
    }

    /// Makes the node end when a handler panics, from now on. A node that has used its [disk](Self::disk)
    /// does so without this call.
    ///
    /// When a handler panics, the runtime undoes what it did since it last waited: its writes to the
    /// disk, its messages and its [tasks](Self::spawn). Then it replies with error 13. It cannot undo
    /// changes in memory, so the state may be inconsistent. A [`Timer`] in the state stays set.
    /// If your node must not continue with such a state, call this in the `init` handler.
    /// No handler, task or periodic function runs after the panic.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// struct Strict;
    ///
    /// #[handler("init")]
    /// fn init(_: &Strict, cx: &Context) {
    ///     cx.end_on_panic();
    /// }
    /// ```
    pub fn end_on_panic(&self) {
        self.core.life.end_on_panic();
    }

    /// Like [`end_on_panic`](Self::end_on_panic), but only for the rest of the current step: this call
    /// of a handler, or the code of an `async` handler up to its next wait.
    ///
    /// A [part](macro@crate::Parts) calls it before a change of its memory that a panic must not leave
    /// half done.
    #[track_caller]
    pub fn end_if_step_panics(&self) {
        let call = std::panic::Location::caller();
        self.core.life.end_if_step_panics(call);
    }
}

// These come last, because rustdoc lists the methods of `Context` in the order of the source.
mod part;
mod retry;
pub(crate) mod task;
