//! What Maelstrom's `workloads.md` and the pages of the challenges require. Each requirement has a node that
//! violates it, and one that meets it in an unusual way. Both are variants of `tests/nodes/contract.py`.

use std::process::Command;

use glomer_test_support::{Sandbox, stdout};
use serde_json::Value;

use crate::GLOMER;

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/nodes/contract.py");

const ECHO: &str = "-w echo --node-count 1";
const IDS: &str = "-w unique-ids --node-count 2";
const AVAILABLE_IDS: &str =
    "-w unique-ids --node-count 2 --availability total --nemesis partition --nemesis-interval 0.5";
const BROADCAST: &str = "-w broadcast --node-count 2";
const PARTITIONS: &str = "-w broadcast --node-count 2 --nemesis partition --nemesis-interval 0.5";
const LOG: &str = "-w kafka --node-count 1 --concurrency 2n";
const LOGS: &str = "-w kafka --node-count 2";
const LIN_KV: &str = "-w lin-kv --node-count 2 --concurrency 2n";
const STORE: &str = "-w txn-rw-register --node-count 1 --consistency-models read-committed";
const UNCOMMITTED_STORE: &str =
    "-w txn-rw-register --node-count 1 --consistency-models read-uncommitted";
const STORES: &str = "-w txn-rw-register --node-count 2 --consistency-models read-committed";
const PARTITIONED_STORES: &str = "-w txn-rw-register --node-count 2 --consistency-models read-committed --nemesis partition --nemesis-interval 0.5 --max-writes-per-key 2";
const SINGLE_STEPS: &str =
    "-w txn-rw-register --node-count 2 --consistency-models read-committed --max-txn-length 1";
const LISTS: &str = "-w txn-list-append --node-count 1 --consistency-models read-committed";

const ALTERED: &str = "Why: altered-result: a result does not repeat its request.";

/// What a wrong node gets, with a part of the output.
#[derive(Clone, Copy)]
enum Gets {
    Invalid(&'static str),
    Caveat(&'static str),
}
use Gets::{Caveat, Invalid};

/// The requirement, the options, the wrong node, what it gets, and the legal node.
type Row = (&'static str, &'static str, &'static str, Gets, &'static str);

#[rustfmt::skip]
const CONTRACT: &[Row] = &[
    ("the reply has the same payload", ECHO, "cuts-echo", Invalid("echo"), "numbers-replies"),
    ("ids are unique, and of any type", IDS, "ids-per-node", Invalid("more than once"), "compound-ids"),
    ("ids are totally available", AVAILABLE_IDS, "through-n0", Invalid("too few operations succeeded"), "compound-ids"),

    ("each value reaches each node, by any route", BROADCAST, "keeps-to-itself", Invalid(" is lost."), "star"),
    ("a read has all values, in any order", BROADCAST, "last-five", Invalid(" is lost."), "descending"),
    ("values survive a partition", PARTITIONS, "sends-once", Invalid(" is lost."), "descending"),
    ("a set has all elements", "-w g-set --node-count 2", "g-set last-five", Invalid(" is lost."), "g-set through-n0"),
    ("a read is the sum of all additions", "-w g-counter --node-count 2", "counter own-sum", Invalid("sum"), "counter through-n0"),
    ("an addition may be negative", "-w pn-counter --node-count 2", "counter ignores-decrements", Invalid("sum"), "counter"),

    ("`cas` compares", LIN_KV, "cas-always", Invalid("no order of operations"), "numbers-replies"),
    ("a missing key gives error 20", LIN_KV, "missing-is-0", Invalid("no order of operations"), "waits-for-leader"),

    ("offsets are unique, and may be sparse", LOG, "offsets-twice", Invalid("inconsistent-offsets"), "sparse"),
    ("a poll begins at its offset, and may end early", LOG, "skips-first", Invalid("lost-write"), "one-message"),
    ("a poll repeats nothing, and may omit keys", LOG, "polls-from-0", Invalid("nonmonotonic-poll"), "one-key"),
    ("an empty key hides no other", LOG, "stops-at-empty-key", Invalid("lacks offset 2 of key "), "one-key"),
    ("in either order", LOG, "backwards stops-at-empty-key", Invalid("lacks offset 1 of key "), "backwards one-key sparse"),
    ("an unused key hides no other", LOG, "poll-stops-at-unused-key", Invalid("beside an unused key"), "one-message"),
    ("in either order, and in a listing", LOG, "backwards list-stops-at-unused-key", Invalid("beside an unused key"), "lists-0"),
    ("an unused key should be no error", LOG, "refuses-unused-keys", Caveat("failed a request for"), "lists-all"),
    ("a refused poll excuses no listing", LOG, "refuses-unused-keys list-stops-at-unused-key", Invalid("lacks the committed offset 1 "), "lists-0"),
    ("the offset 0 should count as committed", LOG, "omits-0", Caveat("the committed offset 0 "), "sparse omits-0"),
    ("all nodes have the same logs", LOGS, "keeps-to-itself", Invalid("inconsistent-offsets"), "sparse one-message one-key"),
    ("each key has a committed offset", LOG, "commit-replaces", Invalid("after the commit of another key"), "lists-0"),
    ("a commit may have several keys", LOG, "commits-one-key", Invalid("lacks the committed offset 1 "), "lists-all"),
    ("in either order", LOG, "backwards commits-one-key", Invalid("lacks the committed offset 1 "), "backwards"),
    ("a listing may have several keys", LOG, "lists-one-key", Invalid("lacks the committed offset 1 "), "one-key lists-0"),
    ("a commit advances the offset", LOG, "first-commit-stays", Invalid("lacks the committed offset 2 "), "lists-next"),
    ("only a commit advances it", LOG, "lists-log-ends", Invalid("uncommitted-offset"), "commits-rise"),
    ("a commit should reach other nodes", LOGS, "commits-per-node", Caveat("'s committed offset 2 of key "), "commits-rise"),

    ("a write replaces the value", STORE, "first-write-stays", Invalid("lacks the second write to key "), "larger-wins"),
    ("the last write of a transaction stays", UNCOMMITTED_STORE, "first-step-stays", Invalid("lacks the second write to key "), "larger-wins"),
    ("each write of a transaction counts", STORE, "stores-one-key", Invalid("lacks the write to key "), "larger-wins"),
    ("in either order", STORE, "backwards stores-one-key", Invalid("lacks the write to key "), "backwards"),
    ("a write leaves other keys alone", STORE, "store-replaced", Invalid("lacks the write to key "), "conflicts"),
    ("old keys keep their values", STORE, "evicts", Invalid("lacks the write to key "), "waits-for-leader"),
    ("even if nodes do not replicate", STORES, "keeps-to-itself evicts", Invalid("lacks the write to key "), "larger-wins"),
    ("or replicate only first writes", STORES, "replica-keeps-first evicts", Invalid("lacks the write to key "), "through-n0"),
    ("the same with one step at a time", SINGLE_STEPS, "single-steps first-write-stays", Invalid("the second write"), "single-steps"),
    ("an append extends the list", LISTS, "first-write-stays", Invalid("Why: "), "empty-lists"),
    ("steps take effect in order", STORE, "reads-before-writes", Invalid("Why: internal"), "through-n0"),
    ("a result has its null reads", STORE, "omits-null-reads", Invalid(ALTERED), "conflicts"),
    ("a result has its writes", STORE, "omits-writes", Invalid(ALTERED), "numbers-replies"),
    ("a result keeps the order", LISTS, "sorts-steps", Invalid(ALTERED), "numbers-replies"),
    ("writes should survive a partition", PARTITIONED_STORES, "sends-once", Caveat(" never returned n"), "larger-wins"),
    ("nodes should agree in the end", STORES, "sends-once skewed-clocks", Caveat(", which n"), "larger-wins"),
    ("each node should be able to overwrite", STORES, "name-decides", Caveat("n0's write over another node's value"), "through-n0"),
    // In 6b and 6c, these caveats miss the target.
    ("each write reaches other nodes", STORES, "replicates-one-key", Caveat("'s write to key "), "through-n0"),
    ("even if its transaction ends with a read", STORES, "last-step-decides", Caveat("'s write to key "), "conflicts"),
    ("an overwrite reaches other nodes", STORES, "replica-keeps-first", Caveat("'s second write to key "), "larger-wins"),
    ("a node without replication is still valid", STORES, "keeps-to-itself", Caveat("'s write to key "), "backwards"),
    ("a loss that a fault excuses hides no miss", PARTITIONED_STORES, "replica-keeps-first evicts", Caveat("'s second write to key "), "backwards"),
];

/// Runs `glomer` with a variant of the node. Returns the exit code and the output.
fn glomer(sandbox: &Sandbox, command: &str, variant: &str) -> (Option<i32>, String) {
    let command = format!("{command} --clock virtual --seed 1 --no-shrink --bin");
    let words = command.split_whitespace().chain([NODE, "--"]);
    sandbox.glomer(&Vec::from_iter(words.chain(variant.split(' '))))
}

#[test]
fn each_requirement_fails_a_wrong_node_and_passes_an_unusual_one() {
    let mut wrong_verdicts = Vec::new();
    for &(requirement, options, wrong, gets, legal) in CONTRACT {
        let sandbox = Sandbox::new(GLOMER);
        let test = format!("test {options} --time-limit 3 --rate 40 --require-progress");
        let mut expect = |(found, text): (Option<i32>, String), code, closing, part| {
            if found != Some(code) || !text.contains(closing) || !text.contains(part) {
                wrong_verdicts.push(format!(
                    "{requirement}: no `{closing}` with `{part}`:\n{text}"
                ));
            }
        };

        let (code, closing, part) = match gets {
            Invalid(part) => (1, "Analysis invalid!", part),
            Caveat(part) => (0, "Valid, but ", part),
        };
        expect(glomer(&sandbox, &test, wrong), code, closing, part);
        expect(sandbox.glomer(&["explain"]), code, closing, part);
        expect(
            glomer(&sandbox, &test, legal),
            0,
            "Everything looks good!",
            "",
        );
    }
    assert!(wrong_verdicts.is_empty(), "{}", wrong_verdicts.join("\n"));
}

#[test]
fn a_history_alone_is_unknown_if_results_differ_from_requests() {
    let sandbox = Sandbox::new(GLOMER);
    let (_, text) = glomer(
        &sandbox,
        &format!("test {STORE} --time-limit 3"),
        "omits-null-reads",
    );
    let accepted = "Maelstrom would accept this";
    assert!(text.contains(ALTERED) && !text.contains(accepted), "{text}");
    let (_, text) = sandbox.glomer(&["explain"]);
    assert!(text.contains(accepted), "{text}");

    sandbox.write("log.edn", sandbox.kept("history.edn"));
    let check = "check -w txn-rw-register --consistency-models read-committed log.edn";
    let (code, text) = sandbox.glomer(check);
    assert!(
        code == Some(2) && text.contains("differ from the requests"),
        "{text}"
    );
}

/// Runs a challenge that is not done, and then the command that it prints, which must fail in the same way.
/// Returns the result.
fn failed_challenge(name: &str, variant: &str) -> Value {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = glomer(&sandbox, &format!("challenge {name}"), variant);
    assert_eq!(code, Some(1), "{text}");
    let stored = sandbox.read("store/challenges.json");
    let result = serde_json::from_str::<Value>(&stored).unwrap()[name].take();

    let command = result["command"].as_str().unwrap();
    assert!(
        text.contains(&format!("To repeat this run:\n  {command}\n")),
        "{text}"
    );
    let mut shell = Command::new("sh");
    let again = shell
        .args(["-c", command])
        .current_dir(sandbox.dir())
        .output()
        .unwrap();
    assert_eq!(again.status.code(), Some(1));
    assert!(
        stdout(&again).contains(result["why"][0].as_str().unwrap()),
        "{again:?}"
    );
    result
}

#[test]
fn refused_requests_are_counted_and_no_caveat() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = glomer(&sandbox, "challenge 3a", "refuses-writes");
    assert_eq!(code, Some(0), "{text}");
    let results = sandbox.results();
    assert!(results["findings"].is_null(), "{text}");
    assert!(results["stats"]["fail-count"].as_u64() > Some(0), "{text}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn only_3d_must_survive_partitions() {
        let result = failed_challenge("3d", "star");
        assert_eq!(result["verdict"], "invalid", "{result}");
        let targets = result["targets"].as_array().unwrap();
        assert!(
            targets.len() == 3 && targets.iter().all(|target| target["met"] == true),
            "{result}"
        );
        let evidence = result["under_partitions"].as_str().unwrap();
        assert!(evidence.contains("(partition)"), "{result}");

        let (code, text) = glomer(&Sandbox::new(GLOMER), "challenge 3e", "star");
        assert_eq!(code, Some(0), "{text}");
        assert!(text.contains("3e is done, but under partitions"), "{text}");
    }

    #[test]
    #[ignore = "slow"]
    fn refusals_meet_no_target() {
        let met = |result: &Value| [0, 1, 2].map(|target| result["targets"][target]["met"] == true);
        // With all broadcasts, this node would need 24 messages for an operation.
        let result = failed_challenge("3e", "sends-twice refuses-writes");
        assert!(
            result["messages_per_operation"].as_f64() < Some(20.0),
            "{result}"
        );
        assert_eq!(met(&result), [false, true, true], "{result}");
        let types = result["why"][1].as_str().unwrap();
        assert!(
            types.contains(" messages: ") && types.contains(" `"),
            "{types}"
        );

        let result = failed_challenge("3e", "star refuses-reads");
        assert_eq!(met(&result), [true, false, false], "{result}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_replica_must_apply_each_write_but_need_not_resend() {
        let result = failed_challenge("6b", "replica-keeps-first");
        let why = result["why"].to_string();
        assert!(why.contains("'s second write to key "), "{why}");

        for variant in ["sends-once", "name-decides"] {
            let (code, text) = glomer(&Sandbox::new(GLOMER), "challenge 6b", variant);
            assert!(
                code == Some(0) && text.contains("Challenge 6b is done, but n"),
                "{text}"
            );
        }
    }
}

#[test]
fn in_real_time_a_probe_that_can_only_give_a_caveat_is_not_retried_for_long() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.script(OWN_COMMITS);
    let test = format!(
        "test {LOGS} --time-limit 1 --rate 200 --recovery-time 0 --seed 1 --bin {}",
        node.display()
    );
    let (code, text) = sandbox.glomer(&test);
    assert!(code == Some(0) && text.contains("Valid, but "), "{text}");
    // On an idle machine, the probes have 65 operations, and would have over 110 with the usual 30 s.
    let tries = sandbox.kept("probes.edn").matches(":type :invoke").count();
    assert!(tries < 90, "{tries} tries");
}

/// n0 owns all logs, and each node keeps the commits of its own clients.
const OWN_COMMITS: &str = r#"#!/usr/bin/env python3
import json, sys

logs, commits, clients = {}, {}, []
for line in sys.stdin:
    request = json.loads(line)
    me, to, body = request["dest"], request["src"], request["body"]
    kind = body["type"]
    if "in_reply_to" in body:
        to, body["in_reply_to"] = clients[body["in_reply_to"]]
    elif kind in ("send", "poll") and me != "n0":
        clients.append((to, body["msg_id"]))
        to, body["msg_id"] = "n0", len(clients) - 1
    else:
        fields = {}
        if kind == "send":
            logs.setdefault(body["key"], []).append(body["msg"])
            fields["offset"] = len(logs[body["key"]]) - 1
        elif kind == "poll":
            fields["msgs"] = {key: list(enumerate(logs.get(key, [])))[first:] for key, first in body["offsets"].items()}
        elif kind == "commit_offsets":
            commits.update({key: max(offset, commits.get(key, 0)) for key, offset in body["offsets"].items()})
        elif kind == "list_committed_offsets":
            fields["offsets"] = {key: commits[key] for key in body["keys"] if key in commits}
        body = {"type": kind + "_ok", "in_reply_to": body["msg_id"], **fields}
    print(json.dumps({"src": me, "dest": to, "body": body}), flush=True)
"#;
