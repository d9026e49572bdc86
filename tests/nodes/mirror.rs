//! A node that mirrors each write to its peers, and can lose it in several ways. It serves `lin-kv`,
//! `txn-list-append`, `kafka` and `g-set`, if clients write at only one node.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde_json::{Value, json};

/// The state of the node.
#[derive(Debug, Default)]
pub struct Mirror {
    habits: Vec<String>,
    /// Comes before the log in the text of the state.
    padding: String,
    /// Keys with their values.
    log: Vec<(u64, u64)>,
    cache: Vec<u64>,
}

impl Mirror {
    /// Creates a node with the habits that its functions name, separated by commas.
    pub fn with(habits: &str) -> Mirror {
        Mirror {
            habits: habits.split(',').map(str::to_owned).collect(),
            ..Mirror::default()
        }
    }

    fn has(&self, habit: &str) -> bool {
        self.habits.iter().any(|own| own == habit)
    }

    fn values(&self, key: u64) -> Vec<u64> {
        let entries = self.log.iter().filter(|entry| entry.0 == key);
        entries.map(|entry| entry.1).collect()
    }

    fn check_lock(&self, key: u64) -> Result<(), Error> {
        if self.has("locks") && key == 1 && !self.values(key).is_empty() {
            return Err(Error::temporarily_unavailable("the key is locked"));
        }
        Ok(())
    }

    fn put(&mut self, cx: &Context, key: u64, value: u64) {
        self.log.push((key, value));
        cx.disk().put("log", &self.log);
        for peer in cx.peers() {
            cx.send(peer, Replicate { key, value });
        }
        if self.has("retracts") && key == 0 {
            cx.send("n1", Trim {});
        }
    }
}

#[handler("init")]
fn init(node: &mut Mirror, cx: &Context) -> Result<(), Error> {
    node.log = cx.disk().load("log")?.unwrap_or_default();
    if node.has("expires") {
        let starts = cx.disk().load::<u32>("starts")?.unwrap_or_default() + 1;
        cx.disk().put("starts", &starts);
        if starts == 15 {
            node.log.clear();
        }
    }
    Ok(())
}

#[handler("replicate")]
fn replicate(node: &mut Mirror, cx: &Context, key: u64, value: u64) {
    if node.has("ignores") {
        return;
    }
    node.log.push((key, value));
    if !node.has("skips-disk") {
        cx.disk().put("log", &node.log);
    }
}

#[handler("trim")]
fn trim(node: &mut Mirror) {
    if node.has("huge") {
        node.padding = "x".repeat(2 << 20);
    }
    node.log.pop();
}

#[every("2s")]
fn maintain(node: &Mirror, cx: &Context) -> Result<(), Error> {
    if node.has("trims") && cx.node_id() == "n0" && cx.now() < Duration::from_secs(3) {
        cx.send("n1", Trim {});
    }
    if node.has("complains") {
        return Err(Error::precondition_failed("the lease is taken"));
    }
    Ok(())
}

#[every("5ms")]
fn tick(node: &mut Mirror, cx: &Context) {
    if node.has("caches") {
        node.cache = node.values(0);
    }
    if node.has("large") && cx.node_id() == "n1" && node.padding.is_empty() {
        node.padding = "x".repeat(200_000);
    }
}

#[handler("write")]
async fn write(node: &Shared<Mirror>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    if node.read(|node| node.has("bytes")) && value > 255 {
        return Err(Error::malformed_request("the value is no byte"));
    }
    node.read(|node| node.check_lock(key))?;
    node.with(|node| node.put(cx, key, value));
    cx.sleep(Duration::from_millis(200)).await;
    Ok(())
}

#[handler("cas")]
fn cas(node: &mut Mirror, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    node.check_lock(key)?;
    if node.has("logs-cas") {
        node.cache.push(from);
    }
    if node.values(key).pop() != Some(from) {
        return Err(Error::precondition_failed("another value"));
    }
    node.put(cx, key, to);
    Ok(())
}

#[handler("read", reply = "value")]
fn read(node: &Mirror, key: Option<u64>) -> Result<Value, Error> {
    let Some(key) = key else {
        return Ok(node.values(0).into());
    };
    let value = node.values(key).pop().map(Value::from);
    value.ok_or(Error::key_does_not_exist("no such key"))
}

#[handler("add")]
fn add(node: &mut Mirror, cx: &Context, element: u64) {
    node.put(cx, 0, element);
}

#[handler("txn", reply = "txn")]
fn txn(node: &mut Mirror, cx: &Context, txn: Vec<(String, u64, Option<u64>)>) -> Vec<Value> {
    let results = txn.into_iter().map(|(f, key, value)| match value {
        Some(value) => {
            node.put(cx, key, value);
            json!([f, key, value])
        }
        None if node.has("reads-nothing") => json!([f, key, []]),
        None => json!([f, key, node.values(key)]),
    });
    results.collect()
}

#[handler("send", reply = "offset", message = Produce)]
fn send(node: &mut Mirror, cx: &Context, key: String, msg: u64) -> usize {
    let key = key.parse().unwrap();
    node.put(cx, key, msg);
    node.values(key).len() - 1
}

#[handler("poll", reply = "msgs")]
fn poll(node: &Mirror, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<(usize, u64)>> {
    let logs = offsets.into_iter().map(|(key, from)| {
        let messages = node.values(key.parse().unwrap()).into_iter().enumerate();
        (key, messages.skip(from).collect())
    });
    logs.collect()
}

#[handler("commit_offsets")]
fn commit_offsets(_: &Mirror) {}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(_: &Mirror) -> BTreeMap<String, usize> {
    BTreeMap::new()
}
