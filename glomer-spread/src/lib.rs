//! A grow-only set that every node of a cluster eventually holds.
//!
//! A value that one node [inserts](Spread::insert) reaches all others. This works even if messages
//! are lost, duplicated or delayed, if the network is partitioned, and if nodes pause, crash and
//! restart.
//!
//! ```
//! use glomer_runtime::prelude::*;
//! use glomer_runtime::sim::{Cluster, secs};
//! use glomer_spread::Spread;
//!
//! #[derive(Default, Parts)]
//! struct State {
//!     #[part]
//!     values: Spread<u64>,
//! }
//!
//! #[handler("add")]
//! fn add(state: &mut State, cx: &Context, element: u64) {
//!     state.values.insert(cx, element);
//! }
//!
//! #[handler("read", reply = "value")]
//! fn read(state: &State) -> Vec<u64> {
//!     state.values.iter().copied().collect()
//! }
//!
//! let mut cluster = Cluster::<State>::new(5).start();
//! cluster.partition(["n0", "n1"], ["n2", "n3", "n4"]);
//! cluster.call("n0", Add { element: 7 }).unwrap();
//! cluster.run_for(secs(10));
//! cluster.heal();
//! cluster.run_for(secs(2));
//! assert_eq!(cluster.call("n4", Read {}).unwrap(), [7]);
//! ```
//!
//! As a [part](macro@glomer_runtime::Parts), the set starts with the node and handles the messages
//! of the type `spread`. To store it, call [`start_on_disk`](Spread::start_on_disk) in the node's
//! `init` handler. Without a disk, a restarted node gets its values from the other nodes again.
//!
//! The set needs no configuration. It measures the round trip times of the network, and adapts to
//! them and to the load. The constant [`STRETCH`] limits how long it may delay a value to save
//! messages.
//!
//! # Guarantees
//!
//! - **Agreement.** After all faults end, all nodes hold the same set. It contains every value,
//!   except those of nodes that crashed before they could pass them on. With
//!   [`start_on_disk`](Spread::start_on_disk), it contains every acknowledged value, even if all
//!   nodes crash at once.
//! - **Silence.** When all nodes hold the same set and no new values arrive, they stop sending
//!   messages.
//! - **Bounded messages.** A message has at most 32 KiB, unless a single value is longer. A node
//!   never gets values that it is known to have. After a partition with 10,000 new values on each
//!   side, each node needs about seven messages.
//! - **No single point of failure.** If the node that distributes values is unreachable, the others
//!   notice, send their values directly to all nodes, and continue with the next node in the order.
//!   They hold no election.
//!
//! # Limits
//!
//! - Without a disk, a value is lost if its node crashes before passing it on, even if a client has
//!   the acknowledgement.
//! - No node may be Byzantine, and `init` must name all of them. To change the node list, restart
//!   all nodes. They then agree on the values that their disks hold.
//! - The set holds each value after a round trip through JSON; see [`insert`](Spread::insert).
//! - A value nests at most 122 arrays and objects.
//! - The JSON of a value must fit into one line between any two nodes. `GLOMER_MAX_LINE` limits a line,
//!   by default to 16 MiB, and must be the same on all nodes. A message needs 181 of these bytes, the
//!   prefix of its part, and twice the longest node name. [`try_insert`](Spread::try_insert) refuses a
//!   longer value. If a disk already has one, its node keeps the value, sends it to nobody, and logs that.
//!   - By default, with the nodes `n0` to `n9`, a value may have 16,777,031 bytes. Its length is that of the JSON
//!     that the nodes write: without white space, and with `1000000000000000.0` for `1e15`. A single node sends
//!     nothing, and so has no such limit.
//!   - Over NATS, the server's `max_payload` less 64 bytes replaces `GLOMER_MAX_LINE` if it is smaller. By default,
//!     that leaves 1,048,327 bytes for a value. A node learns this limit when it starts.
//!   - A request that is itself longer than `GLOMER_MAX_LINE` gets no reply, because the node does not read it.
//! - The memory grows with the set.
//!
//! `glomer-spread/DESIGN.md` in the repository explains the algorithm, and shows its cost for
//! clusters of 5 to 5,000 nodes.

mod canonical;
mod duties;
mod engine;
mod holdings;
mod intake;
mod json;
mod news;
mod order;
mod peer;
mod storage;
mod timing;
mod value;

use std::collections::BTreeSet;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::engine::Engine;
pub use self::json::Json;
pub use self::news::News;
pub use self::timing::STRETCH;
use glomer_runtime::{Body, Context, Disk, Error, Timer, handlers};

/// A grow-only set that every node of the cluster eventually holds.
///
/// The [crate documentation](crate) shows how to use it, and lists its guarantees.
///
/// # Starting
///
/// Make the set a `#[part]`, and it starts with the node. To make it durable, also call
/// [`start_on_disk`](Self::start_on_disk) in `init`.
///
/// # Several sets in one node
///
/// Each set needs its own type of message, and its own log on the disk. So give each part a prefix, or
/// each but one.
///
/// ```
/// use glomer_runtime::prelude::*;
/// use glomer_runtime::sim::{Cluster, secs};
/// use glomer_spread::Spread;
///
/// #[derive(Default, Parts)]
/// struct State {
///     #[part(prefix = "users")]
///     users: Spread<String>,
///     #[part(prefix = "likes")]
///     likes: Spread<(String, u64)>,
/// }
///
/// #[handler("init")]
/// fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
///     state.users.start_on_disk(cx)?;
///     state.likes.start_on_disk(cx)
/// }
///
/// #[handler("like")]
/// fn like(state: &mut State, cx: &Context, user: String, post: u64) {
///     state.users.insert(cx, user.clone());
///     state.likes.insert(cx, (user, post));
/// }
///
/// let mut cluster = Cluster::<State>::new(3).start();
/// cluster.call("n0", Like { user: "ada".into(), post: 7 }).unwrap();
/// cluster.run_for(secs(5));
/// assert!(cluster.state("n2", |state| state.users.contains(&"ada".into())));
/// assert!(cluster.state("n2", |state| state.likes.contains(&("ada".into(), 7))));
/// ```
pub struct Spread<T> {
    engine: Option<Engine<T>>,
    /// The message that starts a part, unless something else starts it first.
    starter: Option<Timer>,
    /// Whether `insert` has replaced a value by the one that its JSON loads.
    has_altered: bool,
}

#[handlers(sealed)]
impl<T> Spread<T>
where
    T: Ord + Clone + Serialize + DeserializeOwned,
{
    /// Starts the set after the owner's `init`, which may still choose a disk.
    #[handler("init")]
    fn init(&mut self, cx: &Context) {
        let mut alarm = News::<T>::new(0);
        alarm.alarm = true;
        self.starter = Some(cx.timer(Duration::ZERO, alarm));
    }

    #[handler("spread", from = nodes)]
    fn hear(&mut self, cx: &Context, Body(news): Body<News<T>>) {
        self.receive(cx, news);
    }

    /// Starts a set that cannot be a `#[part]`, such as one in an `Option`. Call this or
    /// `start_on_disk` in `init`, and [`receive`](Self::receive) in a handler of `spread`.
    ///
    /// A restarted node without a disk has lost its values. It announces itself, and the other
    /// nodes send the values again.
    #[doc(hidden)]
    pub fn start(&mut self, cx: &Context) {
        self.started(cx);
    }

    /// Starts the set, and stores it on the node's [disk](Context::disk). Call this in `init`.
    ///
    /// A restarted node has its values again. Once a client has the answer to its
    /// [`insert`](Self::insert), the value is durable on the disk of the node that got it first, and
    /// about a second later on the others. So it survives any crash that leaves the disks intact.
    ///
    /// A panic then ends the node, like any node with a disk.
    ///
    /// The set uses the disk's log `spread` and its key `spread version`, after the prefix of its part.
    ///
    /// # Errors
    ///
    /// Returns an error if the log contains values of another type.
    pub fn start_on_disk(&mut self, cx: &Context) -> Result<(), Error> {
        if self.engine.as_ref().is_some_and(Engine::is_stored) {
            return Ok(());
        }
        let mut engine = Engine::start_stored(cx)?;
        // Also store the values that were inserted before.
        for value in self.iter() {
            engine.insert(cx, value.clone());
        }
        self.engine = Some(engine);
        self.starter = None;
        Ok(())
    }

    /// Inserts a value and sends it to the other nodes. Returns whether the value is new on this
    /// node.
    ///
    /// Some values load changed from their JSON, such as `Some(None)` or one with a skipped field. Then all
    /// nodes hold the loaded value, including this one, which logs the first such case.
    ///
    /// # Panics
    ///
    /// If [`try_insert`](Self::try_insert) refuses the value. The set stays unchanged, the node logs the
    /// cause, and the client gets error 13.
    pub fn insert(&mut self, cx: &Context, value: T) -> bool {
        self.try_insert(cx, value)
            .unwrap_or_else(|error| panic!("{}", error.text()))
    }

    /// Like [`insert`](Self::insert), but returns an error for a value that cannot spread. Use it for
    /// values that clients choose.
    ///
    /// # Errors
    ///
    /// After an error, the set is unchanged.
    ///
    /// - Error 12 if the value is too long or too deep; see the [limits](crate#limits).
    /// - Error 14 if [`Disk::reload`] fails, or changes the value each time.
    pub fn try_insert(&mut self, cx: &Context, value: T) -> Result<bool, Error> {
        let altered = value::altered(&value, self.started(cx).limits.value)?;
        if altered.is_some() && !std::mem::replace(&mut self.has_altered, true) {
            cx.log(format_args!(
                "the JSON of a `{}` loads as another value, which the set holds instead; if the \
                 difference matters, avoid `Some(None)`, skipped fields, and untagged variants with the \
                 same JSON",
                std::any::type_name::<T>()
            ));
        }
        let value = altered.unwrap_or(value);
        Ok(self.change(cx, |engine| engine.insert(cx, value)))
    }

    /// Handles news from another node. Unless the set is a `#[part]`, call this function in the
    /// handler of `spread`.
    #[doc(hidden)]
    pub fn receive(&mut self, cx: &Context, news: News<T>) {
        self.change(cx, |engine| engine.receive(cx, news));
    }

    /// Ends the node if code of `T` panics within the change. The set could otherwise hold a value that
    /// it never stores or sends.
    fn change<R>(&mut self, cx: &Context, change: impl FnOnce(&mut Engine<T>) -> R) -> R {
        catch_unwind(AssertUnwindSafe(|| change(self.started(cx)))).unwrap_or_else(|panic| {
            cx.end_if_step_panics();
            resume_unwind(panic)
        })
    }

    fn started(&mut self, cx: &Context) -> &mut Engine<T> {
        self.starter = None;
        self.engine.get_or_insert_with(|| Engine::start(cx))
    }

    /// Returns the values on this node. A handler can reply with them without a clone.
    pub fn as_set(&self) -> &BTreeSet<T> {
        match &self.engine {
            Some(engine) => engine.holdings.set(),
            None => const { &BTreeSet::new() },
        }
    }

    /// Iterates over the values on this node, in order.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.as_set().iter()
    }

    /// Returns whether this node holds a value. If [`insert`](Self::insert) has altered a value since the
    /// start of the node, it also looks for the value that the JSON loads.
    pub fn contains(&self, value: &T) -> bool {
        let set = self.as_set();
        set.contains(value)
            || (self.has_altered && Disk::reload(value).is_ok_and(|loaded| set.contains(&loaded)))
    }

    /// Returns the number of values on this node.
    pub fn len(&self) -> usize {
        self.as_set().len()
    }

    /// Returns whether this node holds no values.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<T> Default for Spread<T> {
    fn default() -> Self {
        Self {
            engine: None,
            starter: None,
            has_altered: false,
        }
    }
}

impl<T: fmt::Debug> fmt::Debug for Spread<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let engine = self.engine.iter();
        f.debug_set()
            .entries(engine.flat_map(|engine| engine.holdings.set().iter()))
            .finish()
    }
}
