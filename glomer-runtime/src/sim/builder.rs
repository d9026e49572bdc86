//! The settings of a cluster.

use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use super::cluster::Cluster;
use super::invariant::{Invariant, Turn};
use super::network::Delivery;
use super::simulation::{Options, Simulation};
use crate::latency::Latency;
use crate::log::Level;
use crate::message::Init;
use crate::node::program::Program;
use crate::services::simulated::{self, Service};

/// The default timeout of clients, as in Maelstrom.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// The settings of a cluster that has not started; see [`Cluster::new`].
#[must_use = "call `start` to start the cluster"]
pub struct Builder<S: 'static> {
    options: Options,
    state: PhantomData<fn() -> S>,
}

impl<S> fmt::Debug for Builder<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder")
            .field("programs", &self.options.programs)
            .field("seed", &self.options.seed)
            .field("latency", &self.options.latency)
            .finish_non_exhaustive()
    }
}

impl<S> Builder<S> {
    /// Sets the seed of all randomness in the cluster: latencies, losses, the choices of services
    /// and the random numbers of nodes. Default: 0.
    pub fn seed(mut self, seed: u64) -> Self {
        self.options.seed = seed;
        self
    }

    /// Sets the latency of messages between nodes, and between nodes and services. Default: none.
    /// Messages from and to clients have no latency.
    pub fn latency(mut self, latency: Latency) -> Self {
        self.options.latency = latency;
        self
    }

    /// Sets how long a sync of the nodes' disks takes. Default: no time.
    pub fn disk_latency(mut self, latency: Latency) -> Self {
        self.options.disk_latency = latency;
        self
    }

    /// Sets in which order messages arrive. Default: [`Delivery::OnTime`].
    pub fn delivery(mut self, delivery: Delivery) -> Self {
        self.options.delivery = delivery;
        self
    }

    /// Sets the timeout of clients. Default: 5 s.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.options.timeout = timeout;
        self
    }

    /// Sets the log level of the nodes in [`Cluster::log`]. Default: [`Level::Warn`].
    pub fn log_level(mut self, level: Level) -> Self {
        self.options.log_level = level;
        self
    }

    /// Lets the test continue when a node reports an error: when a handler, a periodic function or
    /// a spawned task panics, or the node cannot write a reply. By default, the test fails. In both
    /// cases the node continues and replies with error 13, as under Maelstrom.
    pub fn tolerate_panics(mut self) -> Self {
        self.options.tolerate_panics = true;
        self
    }

    /// Runs another program on one of the nodes. Its state may have another type; read it with
    /// [`Cluster::state_of`].
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::{Cluster, Program};
    ///
    /// /// Ignores all values.
    /// #[derive(Default)]
    /// struct Forgetful;
    ///
    /// #[derive(Default)]
    /// struct Register(u64);
    ///
    /// #[handler("put")]
    /// fn put(state: &mut Register, value: u64) {
    ///     state.0 = value;
    /// }
    ///
    /// #[handler("put", message = PutAway)]
    /// fn put_away(_: &Forgetful, value: u64) {
    ///     drop(value);
    /// }
    ///
    /// let mut cluster = Cluster::<Register>::new(3)
    ///     .program("n2", Program::of::<Forgetful>())
    ///     .start();
    /// cluster.call("n0", Put { value: 7 }).unwrap();
    /// cluster.call("n2", Put { value: 7 }).unwrap();
    /// assert_eq!(cluster.state("n0", |register| register.0), 7);
    /// ```
    ///
    /// # Panics
    /// If the node does not exist.
    #[track_caller]
    pub fn program(mut self, node: &str, program: Program) -> Self {
        let count = self.options.programs.len();
        let number = (0..count).find(|number| node == format!("n{number}"));
        let Some(number) = number else {
            panic!("no node is called {node:?}; the cluster has {count} nodes, from n0 on");
        };
        self.options.programs[number] = program;
        self
    }

    /// Adds an invariant, which must hold after every message and every timer of a node. `check`
    /// panics if it does not, and then the test fails at that moment.
    ///
    /// `check` gets a memory for the whole run, which starts with its default value, and the node
    /// after its turn. Nodes with another state type than that of the [`Turn`] are not checked. If no
    /// node has that type, [`start`](Builder::start) panics.
    pub fn always<M: Default + 'static, T: super::CheckedState + ?Sized>(
        mut self,
        check: impl Fn(&mut M, &Turn<'_, T>) + 'static,
    ) -> Self {
        self.options.invariants.push(Invariant::new(check));
        self
    }

    /// Keeps all events in the [`Journal`](super::Journal). Default: only the last ones.
    pub fn record_all(mut self) -> Self {
        self.options.record_all = true;
        self
    }

    /// Attaches a custom service. It replaces one of Maelstrom's four services if it has the
    /// same name.
    pub fn service(mut self, name: &str, service: impl Service + 'static) -> Self {
        self.options
            .services
            .insert(name.to_owned(), Box::new(service));
        self
    }

    /// Starts the nodes `n0`, `n1` and so on, and waits until each has replied to `init`.
    ///
    /// # Panics
    /// If two handlers of a node handle the same type, or if a node replies to `init` with an error
    /// or not within 10 seconds.
    #[track_caller]
    pub fn start(self) -> Cluster<S> {
        Cluster {
            simulation: Simulation::start(self.options),
            state: self.state,
        }
    }
}

/// # Creating a cluster
impl<S> Cluster<S> {
    /// Returns the settings of a cluster with this number of nodes: `n0`, `n1` and so on. Call
    /// [`start`](Builder::start) to start it.
    #[expect(clippy::new_ret_no_self, reason = "the cluster exists after `start`")]
    pub fn new(nodes: usize) -> Builder<S>
    where
        S: Default,
    {
        Cluster::with(nodes, |_| S::default())
    }

    /// Like [`new`](Cluster::new), but creates the state of each node from its `init` message.
    pub fn with(nodes: usize, make: impl Fn(&Init) -> S + 'static) -> Builder<S> {
        let services = simulated::defaults().into_iter();
        let services = services.map(|(name, service)| (name.to_owned(), service));
        Builder {
            options: Options {
                programs: vec![Program::with(make); nodes],
                seed: 0,
                latency: Latency::default(),
                disk_latency: Latency::default(),
                delivery: Delivery::default(),
                timeout: CALL_TIMEOUT,
                log_level: Level::default(),
                tolerate_panics: false,
                record_all: false,
                invariants: Vec::new(),
                services: services.collect(),
            },
            state: PhantomData,
        }
    }
}
