//! lin-kv: a linearizable key-value store, replicated with Raft.
//!
//! `challenges/README.md` has the commands that run it.
//!
//! | file | content |
//! | --- | --- |
//! | `mod.rs` | handles the requests of clients, and makes sure that each takes effect once |
//! | `raft.rs` | agrees on a log with the other nodes |
//! | `log.rs`, `machine.rs` | the log, and the state machine that applies it |
//! | `roster.rs` | the voting members |
//!
//! # Guarantees
//!
//! - Answers are linearizable, whatever the network does, and whichever nodes are killed at any
//!   time.
//! - The cluster is available while a majority of the voting members run and reach each other.
//!
//! A node stores its term, its vote, the log and the key-value store on its disk. So a killed node
//! is a voting member again as soon as it runs. A node that has lost its disk, or has none, has
//! lost its votes. The other members must admit it again before it can vote. So the cluster
//! survives any number of such losses, one after the other.
//!
//! # Limits
//!
//! If a majority has no data, because its disks are lost or it never ran, data may be lost:
//!
//! - While another node answers, the cluster stops, and all nodes must start again with empty disks.
//! - If no other node answers for five seconds, the majority begins a new cluster. It cannot know that
//!   there was another one.

mod log;
mod machine;
mod raft;
mod roster;

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use machine::{Answer, Change, Command, Id, Order};
use raft::Raft;

/// The time limit of a request.
const PATIENCE: Duration = Duration::from_secs(3);

/// A request from a node to the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    Read { key: Value },
    Order(Order),
}

#[handler("read", reply = "value")]
async fn read(raft: &Shared<Raft>, cx: &Context, key: Value) -> Result<Value, Error> {
    match ask_leader(raft, cx, Request::Read { key }).await? {
        Answer::Read(value) => Ok(value),
        other => Err(refusal(other)),
    }
}

#[handler("write")]
async fn write(raft: &Shared<Raft>, cx: &Context, key: Value, value: Value) -> Result<(), Error> {
    change(raft, cx, Change::Write { key, value }).await
}

#[handler("cas")]
async fn cas(
    raft: &Shared<Raft>,
    cx: &Context,
    key: Value,
    from: Value,
    to: Value,
) -> Result<(), Error> {
    change(raft, cx, Change::Cas { key, from, to }).await
}

async fn change(raft: &Shared<Raft>, cx: &Context, change: Change) -> Result<(), Error> {
    let order = raft.with(|raft| {
        let session = raft.session();
        let (number, oldest) = raft.requests.begin();
        let id = Id { session, number };
        Order { id, oldest, change }
    });
    let number = order.id.number;
    let answer = ask_leader(raft, cx, Request::Order(order)).await;
    raft.with(|raft| raft.requests.end(number));
    match answer? {
        Answer::Changed => Ok(()),
        other => Err(refusal(other)),
    }
}

fn refusal(answer: Answer) -> Error {
    match answer {
        Answer::NoSuchKey => Error::key_does_not_exist("there is no such key"),
        Answer::Different(value) => Error::precondition_failed(format!("the value is {value}")),
        other => Error::crash(format!("the leader answered {other:?}")),
    }
}

/// The changes that this node has requested, and that have no answer yet.
#[derive(Default)]
struct Requests {
    last: u64,
    open: BTreeSet<u64>,
}

impl Requests {
    /// Returns a new number, and the lowest one whose answer is still needed.
    fn begin(&mut self) -> (u64, u64) {
        self.last += 1;
        self.open.insert(self.last);
        (self.last, self.open.first().copied().unwrap_or(self.last))
    }

    fn end(&mut self, number: u64) {
        self.open.remove(&number);
    }
}

/// Sends a request to the leader, and repeats it if the leader is unknown or changes. The leader
/// executes a change only once.
async fn ask_leader(raft: &Shared<Raft>, cx: &Context, request: Request) -> Result<Answer, Error> {
    let deadline = cx.now() + PATIENCE;
    let mut error = Error::temporarily_unavailable("there is no leader");
    loop {
        if let Some(leader) = raft.with(|raft| raft.leader()) {
            let request = request.clone();
            let answer = if leader == cx.node_id() {
                execute(raft, cx, request).await
            } else {
                cx.rpc(leader, Execute { request }).await
            };
            match answer {
                Ok(answer) => return Ok(answer),
                // The leader may have received the request, so it may take effect now or later.
                Err(cause) => error = Error::timeout(format!("the leader: {cause}")),
            }
        }
        if cx.now() >= deadline {
            return Err(error);
        }
        let pause = Duration::from_millis(cx.rng().range(20..60));
        cx.sleep(pause).await;
    }
}

/// Executes a request as the leader.
#[handler("execute", reply = "answer")]
async fn execute(raft: &Shared<Raft>, cx: &Context, request: Request) -> Result<Answer, Error> {
    let no_leader = || Error::temporarily_unavailable("this node does not lead");
    match request {
        Request::Read { key } => {
            let ticket = raft
                .with(|raft| raft.begin_read(cx))
                .ok_or_else(no_leader)?;
            let confirmed = |raft: &mut Raft| match raft.is_confirmed(ticket) {
                Some(true) => Some(Ok(raft.machine.read(&key))),
                Some(false) => None,
                None => Some(Err(no_leader())),
            };
            raft.until(confirmed).await
        }
        Request::Order(order) => {
            let id = order.id;
            let command = Command::Order(order);
            let term = raft
                .with(|raft| raft.propose(cx, command))
                .ok_or_else(no_leader)?;
            let applied = |raft: &mut Raft| match raft.machine.answer(id) {
                Some(answer) => Some(Ok(answer)),
                None if raft.leads(term) => None,
                None => Some(Err(no_leader())),
            };
            raft.until(applied).await
        }
    }
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::Stdio::new().disk_or_memory().run::<Raft>()
}

#[cfg(test)]
mod tests;
