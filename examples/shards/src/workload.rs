//! Clients read and append until they get a reply, and now and then move a shard.

use std::collections::btree_map::{BTreeMap, Entry};
use std::time::Duration;

use glomer_workbench::prelude::*;

use crate::controller::{Locate, Relocate};
use crate::server::{Append, Get};
use crate::{SHARDS, shard_of};

const KEYS: u64 = 2 * SHARDS as u64;
const TIMEOUT: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_millis(200);

/// The workload, and the model of its lists.
#[derive(Clone, Debug, Default)]
pub struct Shards {
    servers: Vec<String>,
    last_value: u64,
}

/// The operations of clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[allow(missing_docs, reason = "they are those of the handlers")]
pub enum Op {
    Get { key: usize },
    Append { key: usize, value: u64 },
    Relocate { shard: usize, to: String },
}

/// What a client remembers between operations.
#[derive(Debug, Default)]
pub struct Session {
    operations: u64,
    owners: BTreeMap<usize, String>,
}

impl Workload for Shards {
    const NAME: &'static str = "shards";
    const ABOUT: &'static str = "Appends to lists take effect exactly once while shards move";
    type Op = Op;
    /// The list of a `Get`.
    type Output = Option<Vec<u64>>;
    type Session = Session;

    fn can_run(setting: &Setting) -> Result<(), String> {
        let problem = "shards needs a controller and a server; use at least 2 nodes";
        if setting.nodes.len() < 2 {
            Err(problem.to_owned())
        } else {
            Ok(())
        }
    }

    fn begin(&mut self, setting: &Setting) {
        self.servers = setting.nodes[1..].to_vec();
    }

    fn clients_retry(&self) -> bool {
        true
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        let key = cx.rng.below(KEYS) as usize;
        Some(match cx.rng.below(5) {
            0 => Op::Relocate {
                shard: shard_of(key),
                to: cx.rng.choose(&self.servers)?.clone(),
            },
            1 | 2 => Op::Get { key },
            _ => {
                self.last_value += 1;
                let value = self.last_value;
                Op::Append { key, value }
            }
        })
    }

    async fn perform(
        session: &mut Session,
        client: &Client,
        op: &Op,
    ) -> Result<Self::Output, Error> {
        // All tries have the same number, by which a server knows a copy.
        session.operations += 1;
        loop {
            match session.try_once(client, op).await {
                Ok(output) => return Ok(output),
                Err(_) => session.owners.clear(),
            }
            client.sleep(PAUSE).await;
        }
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
        (done < KEYS as usize).then_some(Op::Get { key: done })
    }

    fn check(&self, history: &TypedHistory<Op, Self::Output>) -> Verdict {
        linearizable(history, self)
    }
}

impl Session {
    async fn try_once(&mut self, client: &Client, op: &Op) -> Result<Option<Vec<u64>>, Error> {
        match op.clone() {
            Op::Get { key } => {
                let owner = self.owner(client, shard_of(key)).await?;
                owner.call(Get { key }).timeout(TIMEOUT).await.map(Some)
            }
            Op::Append { key, value } => {
                let append = Append {
                    client: client.id().to_owned(),
                    number: self.operations,
                    key,
                    value,
                };
                let owner = self.owner(client, shard_of(key)).await?;
                owner.call(append).timeout(TIMEOUT).await.map(|()| None)
            }
            Op::Relocate { shard, to } => {
                let call = controller(client).call(Relocate { shard, to });
                call.timeout(TIMEOUT).await.map(|()| None)
            }
        }
    }

    /// Returns a client that sends to the owner of a shard.
    async fn owner(&mut self, client: &Client, shard: usize) -> Result<Client, Error> {
        if let Entry::Vacant(unknown) = self.owners.entry(shard) {
            let locate = controller(client).call(Locate { shard });
            unknown.insert(locate.timeout(TIMEOUT).await?);
        }
        Ok(client.node(&self.owners[&shard]))
    }
}

fn controller(client: &Client) -> Client {
    client.node(&client.nodes()[0])
}

impl Model for Shards {
    type Op = Op;
    type Output = Option<Vec<u64>>;
    type State = Vec<u64>;
    type Key = Option<usize>;

    fn key(&self, op: &Op) -> Option<usize> {
        match op {
            Op::Get { key } | Op::Append { key, .. } => Some(*key),
            Op::Relocate { .. } => None,
        }
    }

    fn initial(&self, _: &Option<usize>) -> Vec<u64> {
        Vec::new()
    }

    fn step(
        &self,
        list: &Vec<u64>,
        op: &Op,
        output: Option<&Option<Vec<u64>>>,
    ) -> Option<Vec<u64>> {
        match (op, output) {
            (Op::Append { value, .. }, _) => Some([list, &[*value][..]].concat()),
            (_, Some(Some(read))) if read != list => None,
            _ => Some(list.clone()),
        }
    }
}
