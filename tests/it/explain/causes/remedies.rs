//! "If this message arrives, the run passes" is true of the stored run, and does not merely hide the failure.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::{Test, workloads};
use serde_json::json;

use super::replay;

/// What changes if the `ping` to the peer arrives.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Effect {
    /// The node keeps the value.
    Cures,
    /// The wrong read gets error 11.
    SilencesRead,
    /// The write ends only after the wrong read.
    DelaysWrite,
    /// The write ends earlier, and so its client can read before the value expires.
    HastensRead,
}

/// A register that forgets its value, but only in a cluster.
#[derive(Debug)]
struct Register {
    effect: Effect,
    value: Option<u64>,
    is_alone: bool,
    has_other_key: bool,
}

#[handler("ping")]
fn ping(_: &Register) {}

#[handler("write")]
async fn write(node: &Shared<Register>, cx: &Context, key: u64, value: u64) {
    if key != 0 {
        return node.with(|node| node.has_other_key = true);
    }
    node.with(|node| node.value = Some(value));
    let Some(peer) = cx.peers().next() else {
        return;
    };
    let is_alone = cx.rpc(peer, Ping {}).timeout(ms(100)).await.is_err();
    let is_slow = node.with(|node| {
        node.is_alone = is_alone;
        match node.effect {
            Effect::DelaysWrite => !is_alone,
            Effect::HastensRead => is_alone && !node.has_other_key,
            Effect::Cures | Effect::SilencesRead => false,
        }
    });
    if is_slow {
        cx.sleep(ms(800)).await;
    }
}

#[handler("read", reply = "value")]
fn read(node: &Register, cx: &Context) -> Result<u64, Error> {
    let forgets = match node.effect {
        Effect::SilencesRead if !node.is_alone => {
            return Err(Error::temporarily_unavailable("busy"));
        }
        Effect::Cures | Effect::SilencesRead => node.is_alone,
        Effect::DelaysWrite => true,
        Effect::HastensRead => node.has_other_key || cx.now() > ms(1_700),
    };
    match node.value {
        Some(value) if !forgets || cx.node_ids().len() == 1 => Ok(value),
        _ => Err(Error::key_does_not_exist("no such key")),
    }
}

fn has_remedy(effect: Effect) -> bool {
    let reader = if effect == Effect::DelaysWrite { 3 } else { 0 };
    let operations = json!([
        {"thread": 0, "at": 0.5, "f": "write", "value": "[1 1]"},
        {"thread": 0, "at": 1.0, "f": "write", "value": "[0 1]"},
        {"thread": reader, "at": 1.5, "f": "read", "value": "[0 nil]"},
    ]);
    let test = Test::new(workloads::LinKv::default()).latency(Latency::constant(ms(10)));
    let deaf = json!([{"fault": "partition", "value": "nil", "begin": 0.9, "end": 1.4, "effects": [{"partition": {"n1": ["n0"]}}]}]);
    let test = replay(test.probes(false), "lin-kv", operations, deaf).shrink(secs(5));
    let tests = test.run_programs(|_| {
        Program::with(move |_| Register {
            effect,
            value: None,
            is_alone: false,
            has_other_key: false,
        })
    });
    let smallest = tests.smallest().unwrap();
    assert_eq!(smallest.schedule.operations.len(), 2);
    smallest.outcome.results.why.remedy.is_some()
}

#[test]
fn a_change_that_corrects_the_reply_is_named() {
    assert!(has_remedy(Effect::Cures));
}

#[test]
fn a_change_that_takes_the_result_from_the_wrong_read_is_not() {
    assert!(!has_remedy(Effect::SilencesRead));
}

#[test]
fn a_change_that_only_makes_the_wrong_read_concurrent_is_not() {
    assert!(!has_remedy(Effect::DelaysWrite));
}

#[test]
fn a_change_that_does_not_help_the_stored_run_is_not() {
    assert!(!has_remedy(Effect::HastensRead));
}
