//! A server holds shards, and hands each over to the owner that the controller names.
//!
//! A shard is a token: a server stops serving it before it sends it, so at most one server holds it.

use std::collections::BTreeMap;

use glomer_runtime::Backoff;
use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

use crate::{SHARDS, shard_of};

/// A bug that the tests plant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A server applies each copy of an append.
    NoDedup,
    /// A shard moves without its table of applied appends.
    DedupNotMoved,
    /// A server accepts the late copy of a shard that has since moved on.
    StaleInstall,
    /// A server acknowledges a shard that is not on its disk.
    InstallNotSaved,
    /// A server that restarts does not continue its handovers.
    NoResume,
}

/// The data that moves from server to server.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Shard {
    lists: BTreeMap<usize, Vec<u64>>,
    /// The number of each client's last append.
    applied: BTreeMap<String, u64>,
}

/// What a server knows of one shard.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Slot {
    /// The number of the shard's last move from or to this server.
    epoch: u64,
    held: Option<Shard>,
    /// The next owner and its data, until it has acknowledged them.
    leaving: Option<(String, Shard)>,
}

/// The state of a server.
#[derive(Debug, Default)]
pub struct Server {
    slots: BTreeMap<usize, Slot>,
    bug: Option<Bug>,
}

#[handlers]
impl Server {
    /// Returns a server with a bug.
    pub fn with_bug(bug: Bug) -> Server {
        Server {
            bug: Some(bug),
            ..Server::default()
        }
    }

    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        for shard in 0..SHARDS {
            // All shards begin at the first server.
            let new = || Slot {
                held: (cx.node_id() == cx.node_ids()[1]).then(Shard::default),
                ..Slot::default()
            };
            let stored = cx.disk().load(&format!("shard-{shard}"))?;
            self.slots.insert(shard, stored.unwrap_or_else(new));
            if self.bug != Some(Bug::NoResume) {
                self.hand_over(cx, shard);
            }
        }
        Ok(())
    }

    /// Returns the list of a key.
    #[handler("get", reply = "list")]
    pub fn get(&mut self, key: usize) -> Result<Vec<u64>, Error> {
        let list = self.held(shard_of(key))?.lists.get(&key);
        Ok(list.cloned().unwrap_or_default())
    }

    /// Appends a value, unless this is a copy of an earlier request. Each client numbers its appends.
    #[handler("append")]
    pub fn append(
        &mut self,
        cx: &Context,
        client: String,
        number: u64,
        key: usize,
        value: u64,
    ) -> Result<(), Error> {
        let applies_copies = self.bug == Some(Bug::NoDedup);
        let shard = self.held(shard_of(key))?;
        let last = shard.applied.entry(client).or_default();
        if number > *last || applies_copies {
            *last = number;
            shard.lists.entry(key).or_default().push(value);
            self.save(cx, shard_of(key));
        }
        Ok(())
    }

    /// Sends away the shards that should be elsewhere.
    #[handler("assign", from = nodes)]
    pub fn assign(&mut self, cx: &Context, owners: Vec<String>) {
        for (shard, owner) in owners.into_iter().enumerate() {
            let slot = self.slots.entry(shard).or_default();
            if let Some(mut data) = slot.held.take_if(|_| owner != cx.node_id()) {
                if self.bug == Some(Bug::DedupNotMoved) {
                    data.applied.clear();
                }
                slot.epoch += 1;
                slot.leaving = Some((owner, data));
                self.save(cx, shard);
                self.hand_over(cx, shard);
            }
        }
    }

    #[handler("install", from = nodes)]
    fn install(&mut self, cx: &Context, shard: usize, epoch: u64, data: Shard) {
        let slot = self.slots.entry(shard).or_default();
        let accepts_any = self.bug == Some(Bug::StaleInstall) && slot.held.is_none();
        if epoch > slot.epoch || accepts_any {
            // If the shard comes back, its last handover has arrived.
            slot.epoch = epoch;
            slot.held = Some(data);
            slot.leaving = None;
            if self.bug != Some(Bug::InstallNotSaved) {
                self.save(cx, shard);
            }
        }
    }

    /// Sends a shard that is leaving until its next owner acknowledges it.
    fn hand_over(&self, cx: &Context, shard: usize) {
        let Slot { epoch, leaving, .. } = self.slots[&shard].clone();
        let Some((owner, data)) = leaving else {
            return;
        };
        cx.spawn_with(self, async move |this, cx| {
            let install = Install { shard, epoch, data };
            let sent = cx.retry(Backoff::default(), || cx.rpc(&owner, &install));
            if sent.await.is_ok() {
                this.with(|server| server.forget(cx, shard, epoch));
            }
        });
    }

    /// Drops the data of a handover that has arrived.
    fn forget(&mut self, cx: &Context, shard: usize, epoch: u64) {
        if let Some(slot) = self.slots.get_mut(&shard)
            && slot.epoch == epoch
        {
            slot.leaving = None;
            self.save(cx, shard);
        }
    }

    fn held(&mut self, shard: usize) -> Result<&mut Shard, Error> {
        let held = self.slots.entry(shard).or_default().held.as_mut();
        held.ok_or_else(|| Error::temporarily_unavailable(format!("shard {shard} is not here")))
    }

    fn save(&self, cx: &Context, shard: usize) {
        cx.disk()
            .put(&format!("shard-{shard}"), &self.slots[&shard]);
    }
}
