//! `lin-kv` on the crate omnipaxos. Reads go through the log.

mod describe;
mod storage;

use std::cell::Cell;
use std::fmt;

use glomer_runtime::Foreign;
use glomer_runtime::prelude::*;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message as Wire;
use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use serde::{Deserialize, Serialize};

use crate::front::{Front, Request};
use crate::registers::Command;
use crate::{node_name, node_number};
use describe::{describe, has_snapshot};
use storage::DiskStorage;

thread_local! {
    /// The option `snapshots`. omnipaxos asks for it without a receiver, and all nodes of a run share a thread.
    static USES_SNAPSHOTS: Cell<bool> = const { Cell::new(false) };
}

/// A snapshot of consecutive entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Commands(Vec<Command>);

impl Entry for Command {
    type Snapshot = Commands;
}

impl Snapshot<Command> for Commands {
    fn create(entries: &[Command]) -> Commands {
        Commands(entries.to_vec())
    }

    fn merge(&mut self, delta: Commands) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        USES_SNAPSHOTS.get()
    }
}

/// The state of a node.
#[derive(Default, Parts)]
pub struct Node {
    /// The clients' side.
    #[part(on_change = drive)]
    pub front: Front,
    /// `None` before `init`.
    paxos: Option<OmniPaxos<Command, DiskStorage>>,
    /// The index up to which the front has the log.
    applied: usize,
}

impl Node {
    /// Returns the number of entries that omnipaxos has reported as decided.
    pub fn decided(&self) -> usize {
        self.applied
    }

    /// Returns whether the node has promised a ballot of its own.
    pub fn leads(&self) -> bool {
        let leads = |paxos: &OmniPaxos<_, _>| paxos.get_promise().pid == paxos.get_pid();
        self.paxos.as_ref().is_some_and(leads)
    }

    /// Returns the highest ballot that the node has promised.
    pub fn promise(&self) -> Option<Ballot> {
        self.paxos.as_ref().map(OmniPaxos::get_promise)
    }

    fn paxos(&mut self) -> &mut OmniPaxos<Command, DiskStorage> {
        self.paxos.as_mut().expect("`init` runs first")
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node")
            .field(
                "promise",
                &self.promise().map(|ballot| (ballot.n, ballot.pid)),
            )
            .field("decided", &self.applied)
            .field("last", &self.front.log().last().map(|command| command.op))
            .finish()
    }
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) {
    USES_SNAPSHOTS.set(cx.choose("snapshots", [false, true]));
    let cluster = ClusterConfig {
        configuration_id: 1,
        nodes: cx.node_ids().iter().map(|id| node_number(id)).collect(),
        flexible_quorum: None,
    };
    let server = ServerConfig {
        pid: node_number(cx.node_id()),
        election_tick_timeout: 5,
        resend_message_tick_timeout: 10,
        flush_batch_tick_timeout: 1,
        batch_size: cx.choose("batch_size", [1, 3]),
        buffer_size: 16,
        ..ServerConfig::default()
    };
    let paxos = cluster.build_for_server(server, DiskStorage(cx.clone()));
    node.paxos = Some(paxos.expect("the configuration is valid"));
    // Works around the finding "stuck node": the others may never have seen the ballot of this node.
    if cx.choose("campaigns_after_restart", [false, true]) && node.leads() {
        node.paxos().try_become_leader();
    }
}

#[handler("paxos", from = nodes)]
fn paxos(node: &mut Node, message: Foreign<Wire<Command>>) {
    node.paxos().handle_incoming(message.value);
}

#[handler("reconnected")]
fn reconnected(node: &mut Node, cx: &Context) {
    node.paxos().reconnected(node_number(cx.sender()));
}

#[every("100ms")]
fn tick(node: &mut Node) {
    node.paxos().tick();
}

/// Runs after each handler call.
fn drive(node: &mut Node, cx: &Context) {
    for request in node.front.take_requests() {
        submit(node.paxos(), request);
    }
    send_messages(node.paxos(), cx);
    apply_decided(node);
}

fn submit(paxos: &mut OmniPaxos<Command, DiskStorage>, request: Request) {
    match request {
        Request::Command(command) => paxos.append(command).expect("the members never change"),
        Request::Compact if Commands::use_snapshots() => {
            paxos.snapshot(None, true).expect("the entries are decided");
        }
        // Without snapshots, a restarted node needs the whole log.
        Request::Compact => {}
        Request::Lead => paxos.try_become_leader(),
    }
}

fn send_messages(paxos: &mut OmniPaxos<Command, DiskStorage>, cx: &Context) {
    let mut outgoing = Vec::new();
    paxos.take_outgoing_messages(&mut outgoing);
    // Before the first election, omnipaxos may address its leader as node 0.
    outgoing.retain(|wire| wire.get_receiver() != 0);
    for wire in outgoing {
        if Commands::use_snapshots() {
            cx.sometimes("a snapshot was sent", has_snapshot(&wire));
        }
        let to = node_name(wire.get_receiver());
        let (kind, description) = describe(&wire);
        let message = Foreign::new(kind, description, wire);
        cx.send(to, Paxos { message });
    }
}

fn apply_decided(node: &mut Node) {
    let from = node.applied;
    for entry in node.paxos().read_decided_suffix(from).unwrap_or_default() {
        match entry {
            LogEntry::Decided(command) => {
                node.front.apply(command);
                node.applied += 1;
            }
            LogEntry::Snapshotted(entry) => {
                node.front.restore(entry.snapshot.0);
                node.applied = entry.trimmed_idx;
            }
            other => panic!("the decided suffix has the entry {other:?}"),
        }
    }
}
