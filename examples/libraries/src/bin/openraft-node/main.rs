//! `lin-kv` on the crate openraft, as an ordinary tokio process. It reads the system's clock and random
//! numbers, and writes a file. With `--save-committed`, it implements that optional method of the storage.

mod log;
mod machine;
mod network;
mod types;

use std::collections::BTreeSet;
use std::io;
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::sync::Arc;
use std::{env, panic, process};

use libraries::node_number;
use libraries::registers::{Command, Op};
use openraft::{Config, Raft, SnapshotPolicy};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::unix::pipe;

use log::Log;
use machine::Machine;
use network::{Network, random_id};
use types::Types;

type Fallible<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Deserialize)]
struct Envelope {
    src: String,
    body: Value,
}

#[derive(Deserialize)]
struct Init {
    node_id: String,
    node_ids: Vec<String>,
}

#[derive(Clone)]
struct Node {
    raft: Raft<Types>,
    machine: Machine,
    network: Network,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Fallible {
    // tokio would end only the task that panics.
    panic::set_hook(Box::new(|panic| {
        eprintln!("{panic}");
        process::exit(1);
    }));
    let stdin = pipe::Receiver::from_owned_fd(io::stdin().as_fd().try_clone_to_owned()?)?;
    let mut lines = BufReader::new(stdin).lines();
    let mut started: Option<Node> = None;
    while let Some(line) = lines.next_line().await? {
        let message: Envelope = serde_json::from_str(&line)?;
        let Some(node) = &started else {
            // A peer's message may come before `init`, and then counts as lost.
            if message.body["type"] == "init" {
                started = Some(Node::start(message).await?);
            }
            continue;
        };
        match message.body["in_reply_to"].as_u64() {
            Some(id) => node.network.complete(id, message.body),
            None => _ = tokio::spawn(node.clone().serve(message)),
        }
    }
    Ok(())
}

impl Node {
    async fn start(message: Envelope) -> Fallible<Node> {
        let init = Init::deserialize(&message.body)?;
        let config = Config {
            heartbeat_interval: 250,
            election_timeout_min: 500,
            election_timeout_max: 1000,
            snapshot_policy: SnapshotPolicy::Never,
            ..Config::default()
        };
        let folder = env::var_os("GLOMER_DISK").ok_or("set GLOMER_DISK to a folder")?;
        let saves_committed = env::args().any(|arg| arg == "--save-committed");
        let log = Log::open(&PathBuf::from(folder), saves_committed)?;
        let network = Network::new(&init.node_id);
        let machine = Machine::default();
        let id = node_number(&init.node_id);
        let config = Arc::new(config.validate()?);
        let raft = Raft::new(id, config, network.clone(), log, machine.clone()).await?;
        if !raft.is_initialized().await? {
            let members: BTreeSet<u64> = init.node_ids.iter().map(|id| node_number(id)).collect();
            raft.initialize(members).await?;
        }
        network.reply(&message.src, &message.body, json!({"type": "init_ok"}));
        Ok(Node {
            raft,
            machine,
            network,
        })
    }

    async fn serve(self, message: Envelope) {
        let reply = self.handle(&message.body).await.unwrap_or_else(|error| {
            // Error 13 leaves open whether the operation took effect.
            json!({"type": "error", "code": 13, "text": error.to_string()})
        });
        self.network.reply(&message.src, &message.body, reply);
    }

    async fn handle(&self, body: &Value) -> Fallible<Value> {
        let request = &body["request"];
        Ok(match body["type"].as_str().ok_or("the body has no type")? {
            "append_entries" => {
                let request = Deserialize::deserialize(request)?;
                json!({"type": "append_entries_ok", "result": self.raft.append_entries(request).await})
            }
            "vote" => {
                let request = Deserialize::deserialize(request)?;
                json!({"type": "vote_ok", "result": self.raft.vote(request).await})
            }
            "forward" => self.execute(Command::deserialize(request)?).await?,
            _ => {
                let id = random_id();
                let op = Op::deserialize(body)?;
                self.route(Command { id, op }).await?
            }
        })
    }

    /// Lets the leader execute a client's command.
    async fn route(&self, command: Command) -> Fallible<Value> {
        let metrics = self.raft.metrics().borrow().clone();
        match metrics
            .current_leader
            .filter(|leader| *leader != metrics.id)
        {
            Some(leader) => Ok(self.network.call(leader, "forward", command).await?),
            None => self.execute(command).await,
        }
    }

    /// Executes a command as the leader, and returns the reply for the client.
    async fn execute(&self, command: Command) -> Fallible<Value> {
        let answer = match command.op {
            Op::Read { key } => {
                self.raft.ensure_linearizable().await?;
                self.machine.read(key)
            }
            _ => {
                let written = self.raft.client_write(command).await?;
                written.data.ok_or("the command is a copy")?
            }
        };
        Ok(match (command.op, answer) {
            (Op::Read { .. }, Ok(value)) => json!({"type": "read_ok", "value": value}),
            (Op::Write { .. }, Ok(_)) => json!({"type": "write_ok"}),
            (Op::Cas { .. }, Ok(_)) => json!({"type": "cas_ok"}),
            (_, Err(code)) => json!({"type": "error", "code": code}),
        })
    }
}
