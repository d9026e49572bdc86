pub mod invariants;

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Maximum number of messages per log in the reply to a poll.
const BATCH: usize = 20;
/// Timeout of requests to `lin-kv`, for runs with high latencies.
const TIMEOUT: Duration = Duration::from_secs(4);

/// A log node that stores each offset of a log under its own key in `lin-kv`.
pub struct Logs {
    /// Whether the node assigns an offset with compare-and-set.
    compares: bool,
    /// For each log, the number of offsets that are known to be taken.
    taken: BTreeMap<String, usize>,
    /// The known messages of each log. If a client does not wait for the reply to a poll, its next
    /// poll finds them here.
    known: BTreeMap<String, Vec<Value>>,
    committed: BTreeMap<String, u64>,
}

impl Logs {
    pub fn new(compares: bool) -> Logs {
        Logs {
            compares,
            taken: BTreeMap::new(),
            known: BTreeMap::new(),
            committed: BTreeMap::new(),
        }
    }
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Slot {
    msg: Value,
    /// Distinguishes equal messages.
    id: u64,
}

#[handler("send", reply = "offset")]
async fn send(logs: &Shared<Logs>, cx: &Context, key: String, msg: Value) -> Result<usize, Error> {
    let kv = cx.lin_kv().timeout(TIMEOUT);
    let id = cx.rng().next_u64();
    let slot = Slot { msg, id };
    let mut offset = logs.with(|logs| logs.taken.get(&key).copied().unwrap_or(0));
    loop {
        let name = format!("{key}/{offset}");
        let is_taken = if logs.with(|logs| logs.compares) {
            match kv.cas_or_create(&name, &slot, &slot).await {
                Ok(()) => false,
                Err(error) if error.code() == 22 => true,
                Err(error) => return Err(error),
            }
        } else {
            let found: Option<Slot> = kv.read_or(&name, None).await?;
            if found.is_none() {
                kv.write(&name, &slot).await?;
            }
            found.is_some()
        };
        logs.with(|logs| logs.taken.insert(key.clone(), offset + 1));
        if !is_taken {
            return Ok(offset);
        }
        offset += 1;
    }
}

#[handler("poll", reply = "msgs")]
async fn poll(
    logs: &Shared<Logs>,
    cx: &Context,
    offsets: BTreeMap<String, usize>,
) -> Result<BTreeMap<String, Vec<(usize, Value)>>, Error> {
    let kv = cx.lin_kv().timeout(TIMEOUT);
    let mut msgs = BTreeMap::new();
    for (key, from) in offsets {
        let length = || logs.with(|logs| logs.known.get(&key).map_or(0, Vec::len));
        while length() < from + BATCH {
            let offset = length();
            let slot: Option<Slot> = kv.read_or(format!("{key}/{offset}"), None).await?;
            let Some(slot) = slot else { break };
            if offset == length() {
                logs.with(|logs| logs.known.entry(key.clone()).or_default().push(slot.msg));
            }
        }
        let found = logs.with(|logs| {
            let known = logs.known.get(&key).into_iter().flatten().cloned();
            known.enumerate().skip(from).take(BATCH).collect()
        });
        msgs.insert(key, found);
    }
    Ok(msgs)
}

#[handler("commit_offsets")]
fn commit_offsets(logs: &mut Logs, offsets: BTreeMap<String, u64>) {
    logs.committed.extend(offsets);
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(logs: &Logs, keys: Vec<String>) -> BTreeMap<String, u64> {
    let known = keys.into_iter().filter_map(|key| {
        let offset = *logs.committed.get(&key)?;
        Some((key, offset))
    });
    known.collect()
}
