//! The exit code under default options: invalid for a bug, unknown for what did not happen, and refused for a command
//! that would test less than it says.

use glomer_test_support::{Sandbox, has_tracer, in_one_line};

use super::{NODE, assert_ends, node};
use crate::GLOMER;

/// Performs a transaction on registers. `MISSING` is the value of a key without a write.
const REGISTERS: &str = r#"reply["txn"] = [[f, key, store.get(key, MISSING) if f == "r" else store.update({key: value}) or value] for f, key, value in body["txn"]]"#;
const WEAK: &str = "-w txn-rw-register --node-count 1 --time-limit 3 --rate 20 --consistency-models read-committed";

fn sandbox(mistake: &str) -> Sandbox {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", &node(mistake));
    sandbox
}

fn test(options: &str) -> String {
    format!("test --bin ./node.py --clock virtual --seed 1 --no-shrink {options}")
}

#[test]
fn a_silent_node_is_invalid_unless_the_user_wants_maelstroms_verdict() {
    let mute = r#"if me == "n2": continue"#;
    let options = "-w echo --node-count 3 --concurrency 1n --time-limit 10";
    assert_ends(mute, options, 1, "Why: n2 is stuck.");
    assert_ends(
        mute,
        &format!("{options} --require-progress false"),
        0,
        "Valid, but n2 is stuck [stuck].",
    );
    assert_ends(
        mute,
        &format!("{options} --probes false"),
        0,
        "[unanswered-at-start].",
    );
}

#[test]
fn a_cluster_in_which_no_node_serves_is_invalid() {
    let mistake = r#"total += 1; reply.update({"id": [me, total]} if total < 4 else {"type": "error", "code": 11})"#;
    assert_ends(
        mistake,
        "-w unique-ids --node-count 2 --time-limit 5",
        1,
        "Why: n0 and n1 are stuck.",
    );

    // A correct cluster may have to stop once it has lost disks.
    let mistake = r#"reply.update({"id": [message["src"], body["msg_id"]]} if body["msg_id"] < 4 else {"type": "error", "code": 11})"#;
    let wipes =
        "-w unique-ids --node-count 2 --time-limit 30 --nemesis wipe --nemesis-interval 1000";
    assert_ends(mistake, wipes, 0, "Valid, but n0 and n1 are stuck [stuck].");
}

#[test]
fn a_node_that_forgets_its_own_writes_is_invalid() {
    let forgets = format!("store = {{}}; {}", REGISTERS.replace("MISSING", "None"));
    assert_ends(&forgets, WEAK, 1, "Why: n0 is still missing a write.");
}

#[test]
fn an_error_of_a_node_is_invalid_unless_the_user_tolerates_it() {
    let mistake =
        r#"if not total: total = 1; print("glomer error: oops", file=sys.stderr, flush=True)"#;
    let options = "-w echo --node-count 1 --time-limit 2";
    assert_ends(mistake, options, 1, "oops");
    assert_ends(
        mistake,
        &format!("{options} --tolerate-panics"),
        0,
        "Everything looks good!",
    );

    // A replay has the recorded option.
    let sandbox = sandbox(mistake);
    sandbox.expect(&test(options), 1, "add --tolerate-panics");
    sandbox.expect(&test(&format!("{options} --tolerate-panics")), 0, "oops");
    sandbox.expect(
        "test --bin ./node.py --schedule store/latest/schedule.json",
        0,
        "oops",
    );
}

#[test]
fn a_dropped_request_is_invalid_in_echo_and_in_challenges() {
    let echo = "-w echo --node-count 1 --concurrency 1 --time-limit 10";
    let drops = |number: u32| format!("total += 1\n        if total == {number}: continue");
    assert_ends(&drops(3), echo, 1, "Why: 1 request never got a reply");
    // The node may not be ready yet.
    assert_ends(&drops(1), echo, 0, "Valid, but 1 request never got a reply");

    let mistake = r#"store.setdefault("all", []); total += 1
        if kind == "broadcast": store["all"].append(body["message"])
        if kind == "read": reply["messages"] = store["all"]
        if total == 20: continue"#;
    let sandbox = sandbox(mistake);
    sandbox.edit("node.py", r#"reply["value"] = total"#, "pass");
    let options = "-w broadcast --node-count 1 --time-limit 10 --require-progress";
    sandbox.expect(&test(options), 0, "Valid, but 1 request never got a reply");
    sandbox.expect(
        "challenge 3a --bin ./node.py --clock virtual --seed 1",
        1,
        "never got a reply",
    );
    sandbox.expect("explain store/latest", 1, "never got a reply");
}

#[test]
fn partitions_do_not_hide_dropped_requests_from_a_challenge() {
    let sandbox = Sandbox::new(GLOMER);
    let drops = r#"    elif kind == "broadcast" and body["message"] % 7 == 6:
        return
    elif kind == "broadcast":"#;
    let node = sandbox.node(&[(r#"    elif kind == "broadcast":"#, drops)]);
    let node = node.display();
    let challenge = format!("challenge 3c --bin {node} --clock virtual --seed 1 --no-shrink");
    sandbox.expect(&challenge, 1, "a run without partitions failed");
}

#[test]
fn unwritten_registers_may_have_one_default_and_no_more() {
    assert_ends(
        &REGISTERS.replace("MISSING", "0"),
        WEAK,
        0,
        "return null instead",
    );
    for garbage in ["1000 + key", "1000 if key % 2 else None"] {
        assert_ends(
            &REGISTERS.replace("MISSING", garbage),
            WEAK,
            1,
            "Why: unwritten-read",
        );
    }
}

#[test]
fn the_rejection_of_a_legal_request_is_invalid() {
    for code in [10, 12] {
        let mistake =
            format!(r#"if body.get("delta", 0) < 0: reply.update(type="error", code={code})"#);
        let options = "-w pn-counter --node-count 1 --time-limit 3 --rate 20";
        assert_ends(
            &mistake,
            options,
            1,
            "failed as malformed or not supported.",
        );
    }
}

#[test]
fn a_command_that_would_test_less_is_refused_before_the_run() {
    let sandbox = sandbox("pass");
    for (options, advice) in [
        (
            "--nemesis duplicate partition",
            "Type --nemesis duplicate,partition",
        ),
        ("--nodes 3", "type --node-count 3"),
        (
            "--node-count 3 --concurrency 2",
            "raise --concurrency from 2 to 3",
        ),
        ("--consistency-models serializable", "has no transactions"),
        ("--nemesis-interval 2", "without --nemesis"),
        ("--latency-dist uniform", "without --latency"),
        (
            "--require-failover --require-progress false",
            "remove one of them",
        ),
        ("--always one --always two", "--always takes one program"),
    ] {
        let (code, text) = sandbox.glomer(&test(&format!("-w echo {options}")));
        assert_eq!(code, Some(255), "{options}: {text}");
        assert!(in_one_line(&text).contains(advice), "{options}: {text}");
    }
    assert!(!sandbox.path("store").exists());
}

#[test]
fn a_search_is_unknown_if_a_named_fault_never_took_effect() {
    let sandbox = sandbox("pass");
    let search = |more: &str| test(&format!("-w echo --node-count 1 --time-limit 10 {more}"));
    sandbox.expect(
        &search("--runs 3 --nemesis wipe"),
        2,
        "the fault `wipe` had no effect",
    );
    sandbox.expect(
        &search("--runs 3 --choose typo=1"),
        2,
        "no node offered the option `typo`",
    );
    // Nodes without messages are immune to the network's faults, and a set may have faults that do not fit.
    sandbox.expect(
        &search("--runs 3 --nemesis partition,loss"),
        0,
        "Everything looks good!",
    );
    sandbox.expect(
        &search("--runs 3 --nemesis all"),
        0,
        "Everything looks good!",
    );
    sandbox.expect(&search("--nemesis wipe"), 0, "Valid, but");
}

#[test]
fn messages_arrive_on_time_except_where_people_compare_latencies() {
    let sandbox = sandbox(r#"reply["messages"] = []"#);
    for (command, delivery) in [
        (test("-w echo --time-limit 1"), "on time"),
        (test("-w broadcast --time-limit 1"), "in turn"),
        (test("-w broadcast --time-limit 1 --runs 2"), "on time"),
        (test("-w echo --time-limit 1 --delivery in-turn"), "in turn"),
    ] {
        let (_, text) = sandbox.glomer(&format!("{command} --latency 10"));
        assert!(
            sandbox.kept("index.html").contains(&format!(">{delivery}")),
            "{command}: {text}"
        );
    }
}

#[test]
fn all_faults_include_a_power_loss_for_a_traced_program() {
    if !has_tracer() {
        return;
    }
    // It stores its sum, and never syncs.
    let unsynced = r#"import os; file = os.environ["GLOMER_DISK"] + "/sum"
        total = sum(map(int, open(file))) if os.path.exists(file) else 0
        if kind == "add":
            with open(file, "a") as log: log.write(f"{body['delta']}\n")"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable(
        "node.py",
        &format!(
            "#!/usr/bin/env python3{}",
            NODE.replace("MISTAKE", unsynced)
        ),
    );
    let single = |faults: &str| {
        test(&format!(
            "-w g-counter --node-count 1 --time-limit 2 --nemesis {faults}"
        ))
    };
    sandbox.expect(
        &single("network,pause,kill"),
        0,
        "A kill keeps unsynced writes",
    );
    sandbox.expect(&single("all"), 1, "--nemesis all ");
}
