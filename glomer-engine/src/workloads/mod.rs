//! Workloads: the requests that clients send to nodes, and the check of the replies.
//!
//! A workload is a type that implements [`Workload`]. The one below tests a ticket counter. Its
//! nodes may reply late, but they must never return the same number twice:
//!
//! ```
//! use glomer_test::prelude::*;
//!
//! /// The messages that a node's handlers take. `#[handler]` makes such types.
//! #[derive(Serialize)]
//! struct Increment {}
//!
//! impl Message for Increment {
//!     const TYPE: &'static str = "increment";
//!     const REPLY_FIELD: Option<&'static str> = Some("count");
//!     type Reply = u64;
//! }
//!
//! #[derive(Clone)]
//! struct Tickets;
//!
//! #[derive(Clone, Debug, Serialize, Deserialize)]
//! enum Op {
//!     Increment,
//! }
//!
//! impl Workload for Tickets {
//!     const NAME: &'static str = "tickets";
//!     const ABOUT: &'static str = "Clients draw tickets; no two get the same number";
//!     type Op = Op;
//!     type Output = u64;
//!     type Session = ();
//!
//!     fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
//!         Some(Op::Increment)
//!     }
//!
//!     async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<u64, Error> {
//!         match op {
//!             Op::Increment => client.call(Increment {}).await,
//!         }
//!     }
//!
//!     fn check(&self, history: &TypedHistory<Op, u64>) -> Verdict {
//!         unique(history)
//!     }
//! }
//! ```
//!
//! A `main` that returns `glomer_workbench::Cli::new().workload(Tickets).run()` is the whole `glomer`
//! command with one more workload: `-w tickets` runs it against any program, in any language.
//!
//! # How a run performs operations
//!
//! A run has a fixed number of threads, and each thread belongs to one of the
//! [nodes that serve clients](Setting::client_nodes). When an operation is due:
//!
//! 1. [`Workload::thread`] chooses a free thread.
//! 2. [`Workload::next`] chooses its operation.
//! 3. A client performs the operation with [`Workload::perform`].
//! 4. [`Workload::completed`] receives the result.
//!
//! The random numbers that these functions get follow from the seed of the run.
//!
//! In the history, a thread appears as a process. When nobody knows whether an operation took
//! effect, its process ends. The thread then continues as a new process, with a new client and a
//! new session.
//!
//! # How a run is checked
//!
//! [`Workload::check`] reads the [`TypedHistory`] of a run, which holds operations and results in the
//! workload's own types, and returns a [`Verdict`]. The checkers of Maelstrom's workloads are in
//! [`checker`](glomer_checkers_core::checker), for use in other workloads.
//!
//! # What errors mean
//!
//! An operation succeeds (`:ok`), fails (`:fail`), or has an unknown outcome (`:info`):
//!
//! - It fails when [`Workload::perform`] returns a definite error, such as 22
//!   (precondition-failed), and no earlier request of the operation may have taken effect.
//! - After any other error, and after a timeout, its outcome is unknown.
//!
//! [`Workload::errors`] changes these rules for an operation.
//!
//! # How the history shows an operation
//!
//! `history.edn` has the function and the value of each operation. Both follow from its serde form:
//! `Op::Acquire { lock: 3 }` becomes `:f :acquire, :value {:lock 3}`. `glomer check` reads them
//! back. To keep an existing notation, implement [`NotedOp`] and [`NotedOutput`] by hand.

mod add_or_read;
pub(crate) mod answer;
mod broadcast;
pub(crate) mod cast;
mod checking;
mod client;
pub(crate) mod client_task;
mod counter;
mod echo;
pub(crate) mod erased;
pub(crate) mod experiment;
mod extended;
mod g_set;
mod kafka;
pub(crate) mod known;
mod lin_kv;
pub(crate) mod link_kind;
mod markers;
mod probe_keys;
mod readback;
pub(crate) mod received;
pub(crate) mod recheck;
mod reply_form;
pub(crate) mod request_error;
pub(crate) mod run;
pub(crate) mod text;
pub(crate) mod threads;
mod topology;
mod txn;
mod unique_ids;
mod unique_numbers;

use std::any::Any;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::future::Future;
use std::time::Duration;

use glomer_checkers_core::checker::{Availability, ConsistencyModel, Onlooker};
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, TypedHistory};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::sim::catch_failure;
use glomer_runtime::{Error, Rng};

use self::link_kind::LinkKind;

pub use self::threads::Threads;
pub use broadcast::Broadcast;
pub use client::{Call, Client};
pub use counter::{GCounter, PnCounter};
pub use echo::{Echo, EchoOp};
pub use erased::AnyWorkload;
pub use extended::{Either, Extended};
pub use g_set::GSet;
pub use glomer_checkers_core::history::notation::{Notation, NotedOp, NotedOutput};
pub use kafka::{Kafka, KafkaConsumer};
pub use lin_kv::LinKv;
#[doc(hidden)]
pub use markers::{KeyAccess, Markers};
#[doc(hidden)]
pub use readback::{Asks, Readback, Stage, Unseen};
pub use reply_form::{ReplyForm, Shape};
pub use request_error::{Errors, RequestError};
pub use topology::{Neighbours, Topology};
pub use txn::{TxnListAppend, TxnRwRegister};
pub use unique_ids::UniqueIds;

/// The requests of clients and the check of their results. See the [module](self).
///
/// Each run starts with a clone of the same value.
pub trait Workload: Clone + Send + Sync + Sized + 'static {
    /// Name of the workload, as `--workload` takes it, in kebab-case.
    const NAME: &'static str;

    /// Description for `--help`, in one line.
    const ABOUT: &'static str;

    /// An operation that a client can perform: a type with
    /// `#[derive(Clone, Debug, Serialize, Deserialize)]`.
    type Op: NotedOp + Clone + Debug + 'static;

    /// The result of a successful operation: a type with the same derives.
    type Output: NotedOutput + Clone + Debug + 'static;

    /// State that a client keeps between operations; `()` for none. It starts with its default
    /// value and ends with the client.
    type Session: Default + 'static;

    /// Checks whether the workload can run with this setting.
    ///
    /// # Errors
    /// If the workload cannot: the reason, and what to change.
    fn can_run(_: &Setting) -> Result<(), String> {
        Ok(())
    }

    /// Receives the setting of the run, or of the recorded run to check.
    fn begin(&mut self, _: &Setting) {}

    /// Sets up the client's node, after the node has replied to `init`. An error ends the run. Only the
    /// [nodes that serve clients](Setting::client_nodes) get a set-up.
    ///
    /// # Errors
    /// If the node replies with an error.
    fn set_up(&self, _: &Client) -> impl Future<Output = Result<(), Error>> {
        async { Ok(()) }
    }

    /// Returns the free thread that performs the next operation, or `None` while no free thread
    /// can. Default: all threads in turn.
    fn thread(&mut self, threads: &Threads, _: &Rng) -> Option<usize> {
        threads.next_free()
    }

    /// Returns the next operation of a thread, or `None` to skip this turn.
    ///
    /// A replay does not call this function, but repeats the recorded operations. So keep a value from
    /// an earlier reply, such as a token, in the [session](Workload::Session), and not in the operation.
    /// Otherwise, the operation is wrong once shrinking has removed an earlier one.
    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Self::Op>;

    /// Performs an operation, with one request or several, to one node or several.
    ///
    /// The run drops the future when a request exceeds the [`timeout`](Workload::timeout). It also drops an
    /// operation that does not end, such as one that retries for ever. That happens 60 s or twelve timeouts,
    /// whichever is longer, after the time limit, or after the operation's start if that is later.
    /// An operation that has had 100,000 replies, timeouts and sleeps only waits for that moment.
    ///
    /// By default, the operation first gets one more such period on a healed network. If it still does not end, its
    /// outcome is unknown, and the run is invalid. So an operation that may rightly wait for ever must give up by itself.
    /// The run only gets a caveat if it does not require progress, or if a fault has destroyed durable data.
    ///
    /// # Errors
    /// If the operation did not succeed: the error that a node replied with, or one of the
    /// workload.
    fn perform(
        session: &mut Self::Session,
        client: &Client,
        op: &Self::Op,
    ) -> impl Future<Output = Result<Self::Output, Error>>;

    /// Receives every operation that ended.
    fn completed(&mut self, _: &Operation<Self::Op, Self::Output>) {}

    /// Returns whether the run has a final phase. Default: whether the workload implements
    /// [`final_step`](Workload::final_step).
    fn has_final_phase(&self) -> bool {
        let is_default = Cell::new(false);
        let cx = FinalContext {
            thread: 0,
            done: 0,
            elapsed: Duration::ZERO,
            rng: &Rng::seeded(0),
            session: &Self::Session::default(),
            is_default: &is_default,
        };
        // An implementation may rely on an earlier operation, and panic without it.
        let _ = catch_failure(|| drop(self.clone().final_step(cx)));
        !is_default.get()
    }

    /// Returns the next step of a free thread in the *final phase*. Default: the run has no such phase.
    ///
    /// The phase starts after the faults have ended and the nodes had time to recover. If a run stops before its
    /// end, an invalid verdict becomes unknown, because missing data may still have been in flight. A run with
    /// [probes](Workload::probe) has the phase once more after them.
    ///
    /// The phase ends when each thread is [`Done`](FinalStep::Done). All threads together may take 100,000 steps,
    /// and more after a long main phase. Beyond that, or if the results fill 128 MiB, the run ends without a verdict.
    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Self::Op> {
        cx.is_default.set(true);
        FinalStep::Done
    }

    /// Returns the next *probe* of a node, or `None` if the node has passed all. `done` is the number of those
    /// that have passed. Default: none, so runs do not examine progress.
    ///
    /// Probes check liveness at the end of a run, on a healed network. After a failure, the run
    /// calls this function again. A node is *stuck* if no probe passes for 30 s. So probe each kind
    /// of operation, in a way that can succeed after any history and with an empty session. A replay does not call
    /// [`next`](Workload::next). A run ends without a verdict after about 10,000 probes in one round.
    ///
    /// [`check`](Workload::check) first gets the history without the probes. A second call also gets the probes,
    /// marked as final. If the workload has a final phase, that phase follows them again, and has this mark in their
    /// place. The history then needs to be valid only with or only without the first final phase.
    ///
    /// A run may repeat the probes, with `done` starting at 0 again: for each failover,
    /// and before and after the [kill of all nodes](crate::faults::Kill). To expose lost data, begin with a read, and
    /// end with a write.
    fn probe(&mut self, _node: usize, _done: usize) -> Option<Self::Op> {
        None
    }

    /// Prepares another round of probes.
    #[doc(hidden)]
    fn repeat_probes(&mut self, _: &Rng) {}

    /// Returns what retries the final reads, and reads what the probes wrote.
    #[doc(hidden)]
    fn readback(_: &Setting) -> Option<Box<dyn Readback<Self::Op, Self::Output>>> {
        None
    }

    /// Returns whether [`check`](Workload::check) examines this error of an operation: 20 (key-does-not-exist)
    /// or 22 (precondition-failed). The error then counts as a result, and passes a probe. Default: `false`.
    fn examines_error(_op: &Self::Op, _code: u32) -> bool {
        false
    }

    /// Returns whether a thread keeps its client and its session when its process ends. Default:
    /// `false`.
    fn keeps_clients(&self) -> bool {
        false
    }

    /// Returns whether clients retry their requests, so that the nodes must cope with copies. Default: `false`;
    /// the messages of clients then arrive at once, and never twice. Only [loss](crate::faults::Loss) drops replies.
    ///
    /// If clients retry, their requests and replies have the latency of the nodes' messages, and network
    /// faults lose, copy and delay them. In a partition, a client is on the side of one node: for half of
    /// the clients their own, otherwise a random one. The faults end at the time limit, so that the last
    /// operations can finish. Probes have fault-free links.
    ///
    /// If the network has copied a request, an error leaves its outcome unknown, because the copy may still take
    /// effect. Ordered links, changes to single messages and exhaustive tests still affect only messages between nodes.
    ///
    /// To retry, [`perform`](Workload::perform) uses [`Call::timeout`], [`Client::sleep`] and [`Client::id`].
    fn clients_retry(&self) -> bool {
        false
    }

    /// Returns the timeout of each request, unless its call has [its own](Call::timeout). A request that exceeds
    /// it ends the operation. An operation with several requests may take longer. Default: 5 s.
    fn timeout(&self) -> Duration {
        Duration::from_secs(5)
    }

    /// Returns what errors mean for an operation. Default: [`Errors::Definite`].
    fn errors(_: &Self::Op) -> Errors {
        Errors::Definite
    }

    /// Returns whether an operation may change data, so that its acknowledgement ends a round of faults.
    #[doc(hidden)]
    fn is_write(op: &Self::Op) -> bool {
        Self::errors(op) != Errors::Harmless
    }

    /// Returns the read that the other nodes get right after this write was acknowledged, if any.
    #[doc(hidden)]
    fn read_after(&self, _write: &Self::Op) -> Option<Self::Op> {
        None
    }

    /// Returns the fraction of operations that must succeed, unless the user sets one. Default:
    /// none. See [`availability`](glomer_checkers_core::checker::availability).
    fn availability(&self) -> Option<Availability> {
        None
    }

    /// Checks the history of a run and returns the verdict.
    fn check(&self, history: &TypedHistory<Self::Op, Self::Output>) -> Verdict;

    /// Returns a checker that reads results during the run, for workloads whose results grow with
    /// the run. Default: none; the run keeps all results for [`check`](Workload::check).
    fn onlooker(&self) -> Option<Box<dyn Onlooker<Self::Op, Self::Output>>> {
        None
    }

    /// Explains a figure of the verdict, or a name in it, in a phrase without a capital or a full
    /// stop.
    fn meaning(_: &str) -> Option<&'static str> {
        None
    }

    /// Returns the parts of the setting that the workload depends on, by the names of their
    /// options. The report shows them.
    fn depends_on(_: &Setting) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Returns whether an operation makes sense only after an earlier one of the same thread, such
    /// as the release of a lock after its acquisition. When a failing run is shrunk, an operation
    /// leaves together with the last such operation before it. Default: `false`.
    fn goes_with(_earlier: &Self::Op, _later: &Self::Op) -> bool {
        false
    }

    /// Returns the keys of the objects that an operation uses. Shrinking first tries a run with only the
    /// keys of the operations that the reason cites.
    #[doc(hidden)]
    fn keys_of(_: &Self::Op) -> Vec<Edn> {
        Vec::new()
    }

    /// Returns the values that an operation writes and reads, from which a trail chooses its write.
    #[doc(hidden)]
    fn key_accesses(_: &Self::Op, _: Option<&Self::Output>) -> Vec<KeyAccess> {
        Vec::new()
    }

    /// Puts markers in place of those values in the body of a request.
    #[doc(hidden)]
    fn mark_request(_: &mut serde_json::Value, _: &Markers) {}

    /// Returns the fields of messages that hold the values of clients. The report follows a value
    /// through these fields, and the explanation of a failure says what became of the messages
    /// that carried it.
    ///
    /// | entry | meaning |
    /// | --- | --- |
    /// | `"gossip.values"` | messages of the type `gossip` hold values in the field `values`, at any depth |
    /// | `"poll_ok.msgs.*.*.1"` | `*` stands for any key or element, a number for an array index |
    /// | `"ping"` | messages of the type `ping` hold no values |
    ///
    /// In messages of types without an entry, Glomer infers the fields: each one in which nodes
    /// pass on only what clients had sent before. Default: no entries.
    fn value_fields() -> &'static [&'static str] {
        &[]
    }

    /// Whether the verdict depends on how current reads are. It does not where nodes have time to
    /// agree.
    const STALE_READS_MATTER: bool = false;

    /// Whether the history marks the operations of the final phase.
    const MARKS_FINAL: bool = true;
}

/// The largest number of writes to a key that counts as [few](Setting::has_few_writes).
pub(crate) const FEW_WRITES: u64 = 4;

/// The nodes, clients and sizes of a run, and the other settings that a workload may depend on.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Setting {
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// The [`client_nodes`](Setting::client_nodes), if the user named them.
    #[doc(hidden)]
    pub named_client_nodes: Option<Vec<String>>,
    /// Number of threads that perform operations; 0 if unknown, as for a history from elsewhere.
    pub concurrency: usize,
    /// Mean latency between nodes.
    pub latency: Duration,
    /// The shape in which `broadcast` arranges the nodes.
    pub topology: Topology,
    /// Number of keys that a transaction chooses from; `None` for the workload's default.
    pub key_count: Option<usize>,
    /// Maximum number of operations in a transaction.
    pub max_txn_length: usize,
    /// Maximum number of writes to a key.
    pub max_writes_per_key: u64,
    /// Consistency models that transactions must satisfy, all of them.
    pub consistency_models: Vec<ConsistencyModel>,
    /// What the links between nodes guarantee.
    pub links: LinkKind,
    /// Whether a node that a partition cuts off from a majority also loses the services.
    pub partitions_services: bool,
    /// Whether the loss of messages also drops replies to clients that do not [retry](Workload::clients_retry).
    pub loses_replies: bool,
    /// The timeout of requests in the main phase, in place of the [workload's](Workload::timeout).
    pub client_timeout: Option<Duration>,
    /// Whether the run ends all faults and lets the nodes recover on a healed network, even if the
    /// workload has no final phase.
    pub calms_down: bool,
    /// Whether a node that fails its [probes](Workload::probe), or an operation that never ends, makes the run invalid.
    pub requires_progress: bool,
    /// Whether that also holds for a node that refuses its probes while another one serves.
    pub requires_every_node: bool,
    /// Whether the other nodes must also pass their probes while each node in turn is cut off.
    pub requires_failover: bool,
    /// Whether each write must reach all nodes, even where the workload does not guarantee that.
    #[doc(hidden)]
    pub requires_replication: bool,
    /// Whether the run accepts any history, because only what the nodes report matters.
    #[doc(hidden)]
    pub skips_checker: bool,
    /// Timeout for the reply to `init`.
    pub init_timeout: Duration,
    /// Values of the nodes' [options](glomer_runtime::Context::choose), as `Debug` prints them.
    pub choices: BTreeMap<String, String>,
    /// Whether the seed draws the other options of the nodes. Otherwise they have their first values.
    pub draws_choices: bool,
    /// Whether the run begins without faults, and each of `n` faults is then active for `1 / (2 n)` of the
    /// time. Otherwise each fault begins at once, and is active half of the time.
    pub faults_share_time: bool,
    /// Whether partitions and kills follow the acknowledged writes instead of timers.
    pub faults_in_rounds: bool,
}

impl Setting {
    /// Returns a setting with `nodes` nodes from `n0`, one thread for each node, and Maelstrom's
    /// defaults.
    pub fn new(nodes: usize) -> Setting {
        Setting {
            nodes: (0..nodes).map(|number| format!("n{number}")).collect(),
            named_client_nodes: None,
            concurrency: nodes,
            latency: Duration::ZERO,
            topology: Topology::Grid,
            key_count: None,
            max_txn_length: 4,
            max_writes_per_key: 16,
            consistency_models: vec![ConsistencyModel::STRICT_SERIALIZABLE],
            links: LinkKind::Unordered,
            partitions_services: false,
            loses_replies: false,
            client_timeout: None,
            calms_down: false,
            requires_progress: false,
            requires_every_node: false,
            requires_failover: false,
            requires_replication: false,
            skips_checker: false,
            init_timeout: Duration::from_secs(10),
            choices: BTreeMap::new(),
            draws_choices: false,
            faults_share_time: false,
            faults_in_rounds: false,
        }
    }

    /// Returns the names of the nodes that serve clients: all nodes, unless the user named some. Thread `t` belongs
    /// to the one at index `t` modulo their number.
    pub fn client_nodes(&self) -> &[String] {
        self.named_client_nodes.as_ref().unwrap_or(&self.nodes)
    }

    /// Checks that the nodes named for clients exist.
    pub(crate) fn check_client_nodes(&self) -> Result<(), String> {
        let Some(named) = &self.named_client_nodes else {
            return Ok(());
        };
        let nodes = self.nodes.join(", ");
        if named.is_empty() {
            return Err(format!(
                "the list of client nodes is empty; name some of {nodes}"
            ));
        }
        for (index, name) in named.iter().enumerate() {
            if !self.nodes.contains(name) {
                return Err(format!(
                    "the client node `{name}` does not exist; name some of {nodes}"
                ));
            }
            if named[..index].contains(name) {
                return Err(format!(
                    "the client node `{name}` is named twice; name it once"
                ));
            }
        }
        Ok(())
    }

    /// Returns whether keys get so few writes that `lin-kv` can give each a distinct value below 5. Clients
    /// then read each acknowledged write at the other nodes.
    #[doc(hidden)]
    pub fn has_few_writes(&self) -> bool {
        self.max_writes_per_key <= FEW_WRITES
    }
}

/// The context in which a workload chooses the next operation of a free thread.
#[non_exhaustive]
pub struct OpContext<'a, W: Workload> {
    /// The thread.
    pub thread: usize,
    /// The current process of the thread.
    pub process: u64,
    /// All threads.
    pub threads: &'a Threads,
    /// Time since the start of the run.
    pub at: Duration,
    /// Session of the thread's client.
    pub session: &'a W::Session,
    /// Random numbers for this choice alone. They follow from the seed and the number of the
    /// choice, and do not depend on what happened before.
    pub rng: &'a Rng,
}

impl<W: Workload> fmt::Debug for OpContext<'_, W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OpContext")
            .field("thread", &self.thread)
            .field("process", &self.process)
            .field("at", &self.at)
            .finish_non_exhaustive()
    }
}

/// The next step of a thread in the final phase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FinalStep<Op> {
    /// Performs this operation.
    Invoke(Op),
    /// Waits until this time, measured from the start of the phase.
    Wait(Duration),
    /// Ends the phase for this thread.
    Done,
}

impl<Op> FinalStep<Op> {
    /// Returns the step of a workload whose threads each perform one operation in the final phase.
    pub fn once(cx: &FinalContext<'_>, op: Op) -> FinalStep<Op> {
        match cx.done {
            0 => FinalStep::Invoke(op),
            _ => FinalStep::Done,
        }
    }
}

/// The context in which a workload chooses the next step of a free thread in the final phase.
#[derive(Debug)]
#[non_exhaustive]
pub struct FinalContext<'a> {
    /// The thread.
    pub thread: usize,
    /// Number of operations that the thread has completed in this phase.
    pub done: usize,
    /// Time since the start of the phase.
    pub elapsed: Duration,
    /// Random numbers for this choice alone.
    pub rng: &'a Rng,
    /// A type parameter would break each existing signature of `final_step`.
    session: &'a dyn Any,
    /// Whether the default of `final_step` got this context.
    is_default: &'a Cell<bool>,
}

impl<'a> FinalContext<'a> {
    /// Returns the session of the thread's client. Call it as `cx.session::<Self>()`.
    ///
    /// # Panics
    /// If the running workload has another type of session than `W`.
    #[track_caller]
    pub fn session<W: Workload>(&self) -> &'a W::Session {
        let Some(session) = self.session.downcast_ref() else {
            panic!(
                "the running workload does not have the session of {}; call `cx.session::<Self>()` \
                 in the outermost workload",
                W::NAME
            );
        };
        session
    }
}

/// Removes a field from a reply whose form is already checked, and returns the field.
fn take(reply: &mut Edn, field: &str) -> Edn {
    reply.remove(field).unwrap_or_default()
}
