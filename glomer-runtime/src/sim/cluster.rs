//! A cluster in virtual time: requests, time, and what a test can observe.

use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::history::{Operation, Pending, reply_to};
use super::journal::Journal;
use super::packet::Packet;
use super::recorder::RecordedEvent;
use super::simulation::Simulation;
use super::traffic::Traffic;
use super::world::World;
use crate::core::Contents;
use crate::log::Record;
use crate::message::{Error, Message};

/// A running cluster of nodes with the state type `S` in virtual time, with a network, services and
/// clients. See the [module](super) for an introduction.
///
/// Time passes only in [`call`](Cluster::call), [`wait`](Cluster::wait),
/// [`run_for`](Cluster::run_for) and [`run_until_quiet`](Cluster::run_until_quiet). Nodes take no
/// time to handle a message.
///
/// Methods that take a name panic if no node, service or client has that name. When a test panics,
/// its cluster prints the seed and the last events.
///
/// A cluster is not `Send`: it stays on the thread that created it. [`check`](super::check) runs
/// many clusters on all cores.
pub struct Cluster<S: 'static> {
    pub(super) simulation: Simulation,
    pub(super) state: PhantomData<fn() -> S>,
}

impl<S> fmt::Debug for Cluster<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster")
            .field("seed", &self.simulation.seed)
            .field("now", &self.simulation.now)
            .field("host", &self.simulation.host)
            .field("network", &self.simulation.network)
            .finish_non_exhaustive()
    }
}

/// # Time
impl<S> Cluster<S> {
    /// Returns the virtual time since the start.
    pub fn now(&self) -> Duration {
        self.simulation.now
    }

    /// Lets time pass.
    pub fn run_for(&mut self, duration: Duration) {
        let until = self.simulation.now.saturating_add(duration);
        while self.simulation.step(until) {}
        self.simulation.advance(until);
    }

    /// Lets time pass until the cluster is quiet, or until `limit` has passed. Returns whether it
    /// is quiet.
    ///
    /// A quiet cluster has no messages in flight and no waiting handlers, and no node has sent
    /// anything for the longest period of an [`#[every]`](crate::every). Nothing more would happen
    /// by itself, unless a paused node resumes.
    #[must_use = "the result says whether the cluster is quiet"]
    pub fn run_until_quiet(&mut self, limit: Duration) -> bool {
        let limit = self.simulation.now.saturating_add(limit);
        let period = self.simulation.host.longest_period();
        loop {
            let busy = self.simulation.network.in_flight() > 0 || !self.simulation.host.is_idle();
            let quiet_at = if busy {
                limit
            } else {
                let silent = self.simulation.last_sent.saturating_add(period);
                self.simulation.now.max(silent).min(limit)
            };
            if !self.simulation.step(quiet_at) {
                self.simulation.advance(quiet_at);
                return !busy && quiet_at >= self.simulation.last_sent.saturating_add(period);
            }
        }
    }
}

/// # Client requests
impl<S> Cluster<S> {
    /// Sends a request to a node or a service, and lets time pass until the reply comes or the
    /// timeout ends.
    ///
    /// # Errors
    /// The error that the node replied with. After a timeout, this is error 0, and the request may
    /// have taken effect.
    #[track_caller]
    pub fn call<M>(&mut self, node: &str, message: M) -> Result<M::Reply, Error>
    where
        M: Message<Reply: DeserializeOwned> + Serialize,
    {
        let pending = self.invoke(node, message);
        self.wait(pending)
    }

    /// Sends a request to a node or a service without waiting, so that several clients can have
    /// requests in flight.
    ///
    /// Each request comes from a client without another pending request. As in Maelstrom, a client
    /// whose request timed out sends no more requests.
    ///
    /// After [`run_for`](Cluster::run_for), get the result from [`result`](Cluster::result) or
    /// [`history`](Cluster::history). Or use [`wait`](Cluster::wait).
    #[track_caller]
    pub fn invoke<M: Message + Serialize>(&mut self, node: &str, message: M) -> Pending<M> {
        let client = self.simulation.idle.pop_first().unwrap_or_else(|| {
            let name = loop {
                self.simulation.named += 1;
                let name = format!("c{}", self.simulation.named);
                // The test may use this name for a client of its own.
                if self.simulation.network.lookup(&name).is_none() {
                    break name;
                }
            };
            self.simulation.add_client(&name)
        });
        self.simulation.invoke_as(client, node, message)
    }

    /// Returns the result of a request like [`call`](Cluster::call), or `None` if it is still
    /// pending. Time does not pass.
    pub fn result<M>(&self, pending: Pending<M>) -> Option<Result<M::Reply, Error>>
    where
        M: Message<Reply: DeserializeOwned>,
    {
        let result = self.simulation.operations[pending.index].result.as_ref();
        result.map(reply_to::<M>)
    }

    /// Lets time pass until the result of a request is there.
    ///
    /// # Errors
    /// As [`call`](Cluster::call).
    pub fn wait<M>(&mut self, pending: Pending<M>) -> Result<M::Reply, Error>
    where
        M: Message<Reply: DeserializeOwned>,
    {
        loop {
            if let Some(result) = self.result(pending) {
                return result;
            }
            // Each request has a timeout, so there is always a next event.
            self.simulation.step(Duration::MAX);
        }
    }

    /// Passes a line to a node without the network, such as a malformed message of a broken peer. A
    /// crashed node does not receive it.
    #[track_caller]
    pub fn inject(&mut self, node: &str, line: impl AsRef<[u8]>) {
        let index = self.simulation.member(node);
        let packet = Packet::new(line.as_ref());
        let dest = self.simulation.members[index];
        self.simulation.record(RecordedEvent::Injected {
            dest,
            packet: packet.clone(),
        });
        self.simulation.allow_more();
        self.simulation.receive(index, packet);
    }
}

/// # Inspecting a cluster
impl<S> Cluster<S> {
    /// Returns the names of the nodes.
    pub fn nodes(&self) -> impl ExactSizeIterator<Item = &str> + Clone {
        self.simulation.host.names().iter().map(String::as_str)
    }

    /// Passes the state of a node to `look`.
    ///
    /// # Panics
    /// If the node has crashed, has not received `init`, or runs a [program](super::Builder::program) with
    /// another state type.
    #[track_caller]
    pub fn state<R>(&self, node: &str, look: impl FnOnce(&S) -> R) -> R {
        self.state_of(node, look)
    }

    /// Like [`state`](Cluster::state), for a node with another state type. The parameter of the
    /// closure determines the type.
    ///
    /// # Panics
    /// As [`state`](Cluster::state).
    #[track_caller]
    pub fn state_of<T: 'static, R>(&self, node: &str, look: impl FnOnce(&T) -> R) -> R {
        match self
            .simulation
            .host
            .state(self.simulation.member(node), look)
        {
            Some(seen) => seen,
            None => panic!("{node} has no state: it has crashed, or has not received `init`"),
        }
    }

    /// Returns the state of a node as text, for printing while you write a test. See
    /// [`Node::state_text`](crate::Node::state_text).
    ///
    /// Returns `None` if the node has crashed or has not received `init`, and if its state type is
    /// neither `Debug` nor `Serialize`.
    ///
    /// A test that fails prints the states of its nodes by itself.
    ///
    /// ```
    /// use glomer_runtime::{prelude::*, sim::Cluster};
    ///
    /// #[derive(Debug, Default)]
    /// struct Inbox {
    ///     letters: Vec<String>,
    /// }
    ///
    /// #[handler("letter")]
    /// fn letter(inbox: &mut Inbox, text: String) {
    ///     inbox.letters.push(text);
    /// }
    ///
    /// let mut cluster = Cluster::<Inbox>::new(2).start();
    /// cluster.call("n1", Letter { text: "hello".into() }).unwrap();
    /// let inbox = cluster.state_text("n1").unwrap();
    /// assert_eq!(inbox, r#"Inbox { letters: ["hello"] }"#);
    /// ```
    #[track_caller]
    pub fn state_text(&self, node: &str) -> Option<String> {
        let index = self.simulation.member(node);
        self.simulation.host.state_text(index)
    }

    /// Returns the durable contents of a node's disk.
    #[track_caller]
    pub fn disk(&self, node: &str) -> &Contents {
        self.simulation.host.disk(self.simulation.member(node))
    }

    /// Returns all operations of clients, in the order of their requests.
    pub fn history(&self) -> &[Operation] {
        &self.simulation.operations
    }

    /// Returns the numbers of messages and bytes so far.
    pub fn traffic(&self) -> Traffic {
        self.simulation.counters.report(&self.simulation.network)
    }

    /// Returns the events so far.
    pub fn journal(&self) -> Journal<'_> {
        self.simulation.journal()
    }

    /// Returns the last 10,000 log records of all nodes, each with its time and its node. Panics of
    /// handlers are among them.
    pub fn log(&self) -> impl ExactSizeIterator<Item = (Duration, &str, &Record)> {
        let log = self.simulation.log.iter();
        log.map(|(at, node, record)| (*at, self.simulation.network.name(*node), record))
    }

    /// Returns the last events as a diagram, as a failing test prints them.
    pub fn trace(&self, last: usize) -> String {
        self.simulation.trace(last)
    }

    /// Returns the seed of all randomness in this cluster.
    pub fn seed(&self) -> u64 {
        self.simulation.seed
    }
}
