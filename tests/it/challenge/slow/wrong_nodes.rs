//! A bug that a challenge once found stays found. Each of its extra runs and probes has a node that needs it.

use glomer_test_support::Sandbox;
use serde_json::Value;

use crate::GLOMER;

const CHALLENGER: &str = include_str!("../../../nodes/challenger.py");
const CONTRACT: &str = include_str!("../../../nodes/contract.py");

const SEEDS: [u64; 3] = [1, 2, 3];

/// The outcome that a node must keep.
#[derive(Clone, Copy, Debug)]
enum Keeps {
    Done,
    /// Done, with a caveat of this name.
    Caveat(&'static str),
    /// Not done, for a finding of this name.
    NotDone(&'static str),
    /// Not done, and the stored run lasts one second.
    NotDoneAtOnce,
}
use Keeps::{Caveat, Done, NotDone, NotDoneAtOnce};

/// What the row is for, the challenge, the node, its variant, and its outcome.
type Row = (
    &'static str,
    &'static str,
    &'static str,
    &'static str,
    Keeps,
);

#[rustfmt::skip]
const EXTRA_RUNS: &[Row] = &[
    ("the short run reports a bug sooner", "3a", CHALLENGER, "forgets", NotDoneAtOnce),
    ("a slow start is no reason to reject", "3a", CHALLENGER, "rejects-at-first", NotDoneAtOnce),
    ("partitions follow the targets", "3e", CONTRACT, "star", Caveat("lost-value")),
    ("many clients race within a node", "4", CHALLENGER, "counter", NotDone("low-sum")),
    ("many clients lose many races", "4", CHALLENGER, "in-store gives-up", NotDone("low-sum")),
    ("a late reply is overtaken", "4", CHALLENGER, "counter in-order", Caveat("low-sum")),
    ("neither run blames a slow node", "4", CHALLENGER, "in-store", Done),
];

#[rustfmt::skip]
const PROBES: &[Row] = &[
    ("a poll has several keys", "5a", CONTRACT, "stops-at-empty-key", NotDone("missing-write")),
    ("a poll has an unused key", "5a", CONTRACT, "poll-stops-at-unused-key", NotDone("missing-write")),
    ("a listing has an unused key", "5a", CONTRACT, "backwards list-stops-at-unused-key", NotDone("missing-write")),
    ("an unused key is no error", "5a", CONTRACT, "refuses-unused-keys", Caveat("probe-miss")),
    ("a commit has two keys", "5a", CONTRACT, "commits-one-key", NotDone("missing-write")),
    ("a key has two commits", "5a", CONTRACT, "first-commit-stays", NotDone("missing-write")),
    ("a commit leaves other keys alone", "5a", CONTRACT, "commit-replaces", NotDone("missing-write")),
    ("the offset 0 is committed", "5a", CONTRACT, "omits-0", Caveat("probe-miss")),
    ("another node lists a commit", "5b", CONTRACT, "commits-per-node", Caveat("not-replicated")),
    ("a transaction writes two keys", "6a", CONTRACT, "stores-one-key", NotDone("missing-write")),
    ("a key has two writes", "6a", CONTRACT, "first-write-stays", NotDone("missing-write")),
    ("old keys are read again", "6a", CONTRACT, "evicts", NotDone("missing-write")),
    ("a write reaches the other node", "6b", CONTRACT, "keeps-to-itself", NotDone("not-replicated")),
    ("both keys reach it", "6b", CONTRACT, "replicates-one-key", NotDone("not-replicated")),
    ("the second write reaches it", "6b", CONTRACT, "replica-keeps-first", NotDone("not-replicated")),
    ("the other node overwrites", "6c", CONTRACT, "name-decides", Caveat("probe-miss")),
];

/// Returns the result of the challenge, unless it is the expected one.
fn wrong_result((_, challenge, node, variant, keeps): Row, seed: u64) -> Option<Value> {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(node);
    let command = format!(
        "challenge {challenge} --bin node.py --clock virtual --no-shrink --json --seed {seed} -- {variant}"
    );
    let (code, text) = sandbox.glomer(&command);
    let result = serde_json::from_str::<Value>(&text).expect(&text)[0].take();
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();

    let is_kept = match keeps {
        Done => code == Some(0) && result["caveat"].is_null(),
        Caveat(name) => code == Some(0) && result["findings"][0] == name,
        NotDone(name) => code == Some(1) && result["findings"][0] == name,
        NotDoneAtOnce => code == Some(1) && schedule["time-limit"] == 1.0,
    };
    (!is_kept).then_some(result)
}

fn assert_kept(rows: &[Row]) {
    let mut wrong = Vec::new();
    for &row @ (purpose, .., keeps) in rows {
        for seed in SEEDS {
            if let Some(result) = wrong_result(row, seed) {
                wrong.push(format!("{purpose}, seed {seed}: not {keeps:?}: {result}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "slow"]
fn each_extra_run_keeps_its_outcome() {
    assert_kept(EXTRA_RUNS);
}

#[test]
#[ignore = "slow"]
fn each_probe_keeps_its_outcome() {
    assert_kept(PROBES);
}
