//! `lin-kv` on the crate raft. Reads go through the log, or use `read_index`.

mod storage;

use std::collections::BTreeMap;
use std::fmt;

use glomer_runtime::Foreign;
use glomer_runtime::prelude::*;
use protobuf::Message as _;
use raft::eraftpb::{Entry, Message as Wire, MessageType, Snapshot};
use raft::{Config, RawNode, SnapshotStatus, StateRole, Storage};

use crate::front::{Front, Request};
use crate::registers::{Command, Op};
use crate::{node_name, node_number};
use storage::DiskStorage;

/// The shortest election timeout, in ticks. The longest is twice that.
const ELECTION_TICKS: usize = 10;

/// The state of a node.
#[derive(Default, Parts)]
pub struct Node {
    /// The clients' side.
    #[part(on_change = drive)]
    pub front: Front,
    /// `None` before `init`.
    raw: Option<RawNode<DiskStorage>>,
    /// The index of the last applied entry.
    applied: u64,
    uses_read_index: bool,
    /// The reads that use `read_index`, by the ids of their commands. The id is also raft's context.
    reads: BTreeMap<u64, Read>,
    election_timeout: usize,
}

struct Read {
    key: u64,
    /// The index that the node must apply before it answers, once the leader has confirmed it.
    index: Option<u64>,
}

impl Node {
    /// Returns the term of the node, if it regards itself as the leader.
    pub fn leading_term(&self) -> Option<u64> {
        let raft = &self.raw.as_ref()?.raft;
        (raft.state == StateRole::Leader).then_some(raft.term)
    }

    fn raw(&mut self) -> &mut RawNode<DiskStorage> {
        self.raw.as_mut().expect("`init` runs first")
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let role = self.raw.as_ref().map(|raw| (raw.raft.state, raw.raft.term));
        f.debug_struct("Node")
            .field("role_and_term", &role)
            .field("applied", &self.applied)
            .finish()
    }
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) -> Result<(), Error> {
    let storage = DiskStorage::open(cx)?;
    let id = node_number(cx.node_id());
    restore(node, &storage.snapshot(0, id).expect("it is in memory"));
    node.uses_read_index = cx.choose("read_index", [false, true]);
    let has_priority = cx.choose("priorities", [false, true]);
    let config = Config {
        id,
        applied: node.applied,
        election_tick: ELECTION_TICKS,
        heartbeat_tick: 2,
        pre_vote: cx.choose("pre_vote", [false, true]),
        check_quorum: cx.choose("check_quorum", [false, true]),
        priority: if has_priority { id as i64 } else { 0 },
        max_size_per_msg: cx.choose("max_size_per_msg", [1 << 20, 256]),
        ..Config::default()
    };
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    node.raw = Some(RawNode::new(&config, storage, &logger).expect("the configuration is valid"));
    Ok(())
}

#[handler("raft", from = nodes)]
fn raft(node: &mut Node, message: Foreign<Vec<u8>>) {
    let wire = Wire::parse_from_bytes(&message.value).expect("peers send protobuf");
    match node.raw().step(wire) {
        // The client of a forwarded proposal runs into its timeout.
        Ok(()) | Err(raft::Error::ProposalDropped) => {}
        Err(error) => panic!("raft refuses a message of its peer: {error}"),
    }
}

#[every("50ms")]
fn tick(node: &mut Node, cx: &Context) {
    // raft draws its timeout from `thread_rng`, so runs would not repeat without this replacement.
    if node.raw().raft.election_elapsed == 0 {
        node.election_timeout = ELECTION_TICKS + cx.rng().below(ELECTION_TICKS as u64) as usize;
    }
    let timeout = node.election_timeout;
    node.raw().raft.set_randomized_election_timeout(timeout);
    node.raw().tick();
}

/// Runs after each handler call.
fn drive(node: &mut Node, cx: &Context) {
    for request in node.front.take_requests() {
        match request {
            Request::Command(command) => submit(node, command),
            Request::Compact => compact(node),
            Request::Lead => node.raw().transfer_leader(node_number(cx.node_id())),
        }
    }
    while node.raw().has_ready() {
        handle_ready(node, cx);
    }
    answer_reads(node);
}

fn submit(node: &mut Node, command: Command) {
    match command.op {
        Op::Read { key } if node.uses_read_index => {
            node.reads.insert(command.id, Read { key, index: None });
            node.raw().read_index(command.id.to_be_bytes().to_vec());
        }
        _ => {
            let data = serde_json::to_vec(&command).expect("commands are JSON");
            if let Err(error) = node.raw().propose(Vec::new(), data) {
                let error = Error::temporarily_unavailable(error.to_string());
                node.front.answer(command.id, Err(error));
            }
        }
    }
}

fn compact(node: &mut Node) {
    let data = serde_json::to_vec(node.front.log()).expect("commands are JSON");
    let index = node.applied;
    let storage = node.raw().mut_store();
    let term = storage.term(index).expect("the entry was applied");
    storage.compact(index, term, &data);
}

/// The order of writes and messages does not matter here, because messages wait for the writes of their turn.
fn handle_ready(node: &mut Node, cx: &Context) {
    let mut ready = node.raw().ready();
    if !ready.snapshot().is_empty() {
        node.raw().mut_store().install(ready.snapshot());
        restore(node, ready.snapshot());
    }
    node.raw().mut_store().append(ready.entries());
    for state in ready.take_read_states() {
        let id = state.request_ctx.try_into().map(u64::from_be_bytes);
        if let Some(read) = node.reads.get_mut(&id.expect("contexts are ids")) {
            read.index.get_or_insert(state.index);
        }
    }
    let mut outgoing = ready.take_messages();
    outgoing.append(&mut ready.take_persisted_messages());
    apply(node, ready.take_committed_entries());

    let mut rest = node.raw().advance(ready);
    outgoing.append(&mut rest.take_messages());
    apply(node, rest.take_committed_entries());
    let raw = node.raw();
    raw.advance_apply();
    let hard_state = raw.raft.hard_state();
    raw.mut_store().set_hard_state(hard_state);
    for wire in outgoing {
        send(raw, cx, &wire);
    }
}

fn send(raw: &mut RawNode<DiskStorage>, cx: &Context, wire: &Wire) {
    let kind = wire.get_msg_type();
    cx.sometimes("a snapshot was sent", kind == MessageType::MsgSnapshot);
    if kind == MessageType::MsgSnapshot {
        // If the snapshot gets lost, the follower rejects the next append, and raft sends it again.
        raw.report_snapshot(wire.to, SnapshotStatus::Finish);
    }
    let bytes = wire.write_to_bytes().expect("the message is complete");
    let message = Foreign::new(format_args!("{kind:?}"), describe(wire), bytes);
    cx.send(node_name(wire.to), Raft { message });
}

fn describe(wire: &Wire) -> String {
    // The last byte of a context tells the reads of a diagram apart.
    let read = |context: &[u8]| context.last().map(|byte| format!("read {byte:02x}"));
    let detail = match wire.get_msg_type() {
        MessageType::MsgAppend => Some(format!("add {}", wire.entries.len())),
        MessageType::MsgHeartbeat | MessageType::MsgHeartbeatResponse => read(&wire.context),
        MessageType::MsgReadIndex | MessageType::MsgReadIndexResp => read(&wire.entries[0].data),
        _ => None,
    };
    let term = (wire.term > 0).then(|| format!("term {}", wire.term));
    let rejection = wire.reject.then(|| "rejected".to_owned());
    let words: Vec<String> = [term, detail, rejection].into_iter().flatten().collect();
    words.join(", ")
}

fn restore(node: &mut Node, snapshot: &Snapshot) {
    if !snapshot.is_empty() {
        let log = serde_json::from_slice(&snapshot.data).expect("snapshots are JSON");
        node.front.restore(log);
        node.applied = snapshot.get_metadata().index;
    }
}

fn apply(node: &mut Node, entries: Vec<Entry>) {
    for entry in entries {
        node.applied = entry.index;
        // A new leader appends an empty entry.
        if !entry.data.is_empty() {
            let command = serde_json::from_slice(&entry.data).expect("commands are JSON");
            node.front.apply(command);
        }
    }
}

fn answer_reads(node: &mut Node) {
    node.reads.retain(|id, read| {
        let is_due = read.index.is_some_and(|index| index <= node.applied);
        if is_due {
            let answer = node.front.registers().read(read.key);
            node.front.answer(*id, answer);
        }
        !is_due && node.front.is_waiting(*id)
    });
}
