//! The inputs of the rows: files, and runs in this process.

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_test::{Test, faults, workloads};
use glomer_tests::planted;
use serde_json::json;

use crate::Result;

// That crate has no library, so that `cargo expand -p broadcast` shows its handlers. Its `main` and tests are unused here.
#[allow(dead_code, unused_imports)]
#[path = "../../../broadcast/src/main.rs"]
mod broadcast;

pub(crate) fn run(name: &str, size: u64) -> Result<()> {
    let out = &mut BufWriter::new(io::stdout().lock());
    match name {
        "echoes" => write_echoes(out, size)?,
        "many-keys" => write_history(out, size, 100)?,
        "one-key" => write_history(out, size, size)?,
        "cluster" => run_cluster(size),
        "waiters" => run_waiters(size),
        "lww-keys" => {
            let test = Test::new(workloads::UniqueIds).nodes(3).rate(1_000.0);
            let test = test.latency(Latency::constant(ms(0))).time_limit(ms(size));
            test.seeds([7]).run::<NewKeys>().assert_valid();
        }
        "seeds" => {
            let test = Test::new(workloads::GSet::default())
                .nodes(3)
                .nemesis(faults::all());
            let test = test.time_limit(secs(20)).tolerate_unknown().seeds(0..size);
            let correct = |_| planted::program("raft-votes-twice", true);
            test.run_programs(correct).assert_valid();
        }
        "seconds" => {
            let test = Test::new(workloads::Broadcast::default())
                .nodes(25)
                .rate(100.0);
            let test = test
                .latency(Latency::constant(ms(100)))
                .time_limit(secs(size));
            test.seeds([7]).run::<broadcast::State>().assert_valid();
        }
        _ => return Err(format!("no input has the name {name}").into()),
    }
    Ok(out.flush()?)
}

/// Sends each new value to all other nodes.
#[derive(Default)]
struct Flooding(BTreeSet<u64>);

#[handler("flood")]
fn flood(state: &mut Flooding, cx: &Context, value: u64) {
    if state.0.insert(value) {
        cx.peers().for_each(|peer| cx.send(peer, Flood { value }));
    }
}

fn run_cluster(values: u64) {
    let latency = Latency::constant(ms(100));
    let mut cluster = Cluster::<Flooding>::new(25).latency(latency).start();
    for value in 0..values {
        cluster.invoke(&format!("n{}", value % 25), Flood { value });
        cluster.run_for(ms(10));
    }
    cluster.run_for(secs(1));
    assert_eq!(cluster.traffic().servers.messages, 600 * values);
}

/// Stores each id under a new key.
#[derive(Default)]
struct NewKeys(u64);

#[handler("generate", reply = "id")]
async fn generate(state: &Shared<NewKeys>, cx: &Context) -> std::result::Result<String, Error> {
    let number = state.with(|state| {
        state.0 += 1;
        state.0
    });
    let id = format!("{}-{number}", cx.node_id());
    cx.lww_kv().write(&id, number).await?;
    Ok(id)
}

#[derive(Default)]
struct Jobs(Vec<u64>);

#[handler("put_job")]
fn put_job(jobs: &mut Jobs, job: u64) {
    jobs.0.push(job);
}

#[handler("take_job", reply = "job")]
async fn take_job(jobs: &Shared<Jobs>) -> u64 {
    jobs.until(|jobs| jobs.0.pop()).await
}

fn run_waiters(count: u64) {
    let mut cluster = Cluster::<Jobs>::new(1).start();
    for _ in 0..count {
        cluster.invoke("n0", TakeJob {});
    }
    for job in 0..count {
        cluster.run_for(Duration::from_micros(10));
        cluster.invoke("n0", PutJob { job });
    }
    cluster.run_for(secs(1));
    assert!(cluster.state("n0", |jobs| jobs.0.is_empty()));
}

fn write_echoes(out: &mut impl Write, count: u64) -> io::Result<()> {
    let init = json!({"type": "init", "msg_id": 0, "node_id": "n0", "node_ids": ["n0"]});
    let echoes = (1..=count)
        .map(|id| json!({"type": "echo", "msg_id": id, "echo": format!("Please echo {id}")}));
    for (id, body) in [init].into_iter().chain(echoes).enumerate() {
        writeln!(out, r#"{{"id":{id},"src":"c1","dest":"n0","body":{body}}}"#)?;
    }
    Ok(())
}

/// Writes the history of registers with ten clients, in which the last read is stale.
fn write_history(out: &mut impl Write, operations: u64, per_key: u64) -> io::Result<()> {
    const CLIENTS: u64 = 10;
    let rng = Rng::seeded(7);
    let mut index = 0;
    let mut entry = |client: u64, kind: &str, f: &str, key: u64, value: &str| {
        index += 1;
        writeln!(
            out,
            "{{:index {index}, :time {index}000, :process {client}, :type :{kind}, :f :{f}, :value [{key} {value}]}}"
        )
    };

    // In each round, all clients begin an operation, and these take effect in a random order. A key's first round
    // only writes. The value of a write is the number of its operation.
    let mut current = 0;
    for first in (0..operations).step_by(CLIENTS as usize) {
        let key = first / per_key;
        let mut round: Vec<(u64, bool)> = (0..CLIENTS)
            .map(|client| (client, first % per_key == 0 || rng.chance(0.5)))
            .collect();
        for (client, writes) in round.iter().copied() {
            if writes {
                entry(
                    client,
                    "invoke",
                    "write",
                    key,
                    &(first + client).to_string(),
                )?;
            } else {
                entry(client, "invoke", "read", key, "nil")?;
            }
        }
        rng.shuffle(&mut round);
        for (client, writes) in round {
            if writes {
                current = first + client;
            }
            let f = if writes { "write" } else { "read" };
            entry(client, "ok", f, key, &current.to_string())?;
        }
    }

    let key = (operations - 1) / per_key;
    entry(0, "invoke", "read", key, "nil")?;
    entry(0, "ok", "read", key, &(key * per_key).to_string())
}
