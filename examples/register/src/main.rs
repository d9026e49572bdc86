//! Linearizable registers with CASPaxos. `docs/how-to/quorums.md` explains the code.

use std::{collections::BTreeMap, rc::Rc, time::Duration};

use glomer_runtime::{Backoff, prelude::*, quorum};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

/// A round and its proposer.
type Ballot = (u64, String);
type Value = Option<u64>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Slot {
    promised: Ballot,
    accepted: (Ballot, Value),
}

#[derive(Serialize, Deserialize)]
struct Outbid {
    round: u64,
}

#[derive(Debug, Default)]
struct Node {
    slots: BTreeMap<u64, Slot>,
    /// The highest round that this node has used or seen.
    round: u64,
    proposing: BTreeMap<u64, Rc<Mutex<()>>>,
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) -> Result<(), Error> {
    node.round = cx.disk().load("round")?.unwrap_or_default();
    for (key, slot) in cx.disk().load_prefix("slot/")? {
        node.slots.insert(key.parse()?, slot);
    }
    Ok(())
}

fn promise(node: &mut Node, key: u64, ballot: Ballot) -> Result<&mut Slot, Error> {
    let slot = node.slots.entry(key).or_default();
    if ballot < slot.promised {
        let round = slot.promised.0;
        return Err(Error::precondition_failed("outbid").with_fields(Outbid { round }));
    }
    node.round = node.round.max(ballot.0);
    slot.promised = ballot;
    Ok(slot)
}

#[handler("prepare", from = nodes)]
fn prepare(node: &mut Node, cx: &Context, key: u64, ballot: Ballot) -> Result<Slot, Error> {
    let slot = promise(node, key, ballot)?;
    cx.disk().put(&format!("slot/{key}"), slot);
    Ok(slot.clone())
}

#[handler("accept", from = nodes)]
fn accept(node: &mut Node, cx: &Context, key: u64, proposal: (Ballot, Value)) -> Result<(), Error> {
    let slot = promise(node, key, proposal.0.clone())?;
    slot.accepted = proposal;
    cx.disk().put(&format!("slot/{key}"), slot);
    Ok(())
}

/// Gets a majority to promise a new ballot. Returns the ballot, and the current value.
async fn bid(node: &Shared<Node>, cx: &Context, key: u64) -> Result<(Ballot, Value), Error> {
    node.with(|node| node.round += 1);
    let ballot = (node.read(|node| node.round), cx.node_id().to_owned());
    // A ballot must never get two values, even across a restart.
    cx.disk().put("round", &ballot.0);
    let request = Prepare { key, ballot };
    let calls = cx.node_ids().iter().map(|id| cx.rpc(id, &request));
    let promises = quorum(cx.node_ids().len() / 2 + 1, calls).await;
    let promises = promises.inspect_err(|error| {
        for Outbid { round } in error.causes().iter().flat_map(Error::fields) {
            node.with(|node| node.round = node.round.max(round));
        }
    })?;
    let latest = promises.into_iter().map(|slot| slot.accepted).max();
    Ok((request.ballot, latest.and_then(|(_, value)| value)))
}

/// Applies `change` to a register, and returns the previous value.
async fn propose(
    node: &Shared<Node>,
    cx: &Context,
    key: u64,
    change: impl FnOnce(Value) -> Value,
) -> Result<Value, Error> {
    let mutex = node.with(|node| node.proposing.entry(key).or_default().clone());
    let locked = cx.timeout(Duration::from_secs(1), mutex.lock());
    let _guard = locked.await.or_abort()?;

    let backoff = Backoff::default().attempts(4);
    let bids = cx.retry_if(backoff, |_| true, || bid(node, cx, key));
    let (ballot, previous) = bids.await.or_abort()?;

    let proposal = (ballot, change(previous));
    let request = Accept { key, proposal };
    let calls = cx.node_ids().iter().map(|id| cx.rpc(id, &request));
    match quorum(cx.node_ids().len() / 2 + 1, calls).await {
        Ok(_) => Ok(previous),
        Err(error) => Err(Error::timeout(error.text().to_owned())),
    }
}

#[handler("read", reply = "value")]
async fn read(node: &Shared<Node>, cx: &Context, key: u64) -> Result<u64, Error> {
    let value = propose(node, cx, key, |value| value).await?;
    value.ok_or(Error::key_does_not_exist("never written"))
}

#[handler("write")]
async fn write(node: &Shared<Node>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    propose(node, cx, key, |_| Some(value)).await.map(drop)
}

#[handler("cas")]
async fn cas(node: &Shared<Node>, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    let swap = |value| if value == Some(from) { Some(to) } else { value };
    match propose(node, cx, key, swap).await? {
        Some(value) if value == from => Ok(()),
        Some(value) => Err(Error::precondition_failed(format!("the value is {value}"))),
        None => Err(Error::key_does_not_exist("never written")),
    }
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<Node>()
}

#[cfg(test)]
mod tests;
