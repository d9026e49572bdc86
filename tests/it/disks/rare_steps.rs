//! Crashes land at rare steps, before syncs and during restarts.

use std::collections::BTreeSet;

use glomer_test_support::has_tracer;
use serde_json::{Value, json};

use crate::disks::crashes::{STORES, count_invalid, crash, glomer, replay, sandbox};

const WAL: &str = include_str!("../../nodes/wal.py");
const SEARCH: &str =
    "-w g-set --node-count 1 --time-limit 5 --clock virtual --seed 0 --nemesis kill,power-loss";

/// Checks that a search finds a bug, and that its run replays, and passes without the bug.
fn assert_found(bug: &str) {
    let sandbox = sandbox(WAL);
    let options = format!("{SEARCH} --runs 200 --until-failure --jobs 1 --no-shrink");
    let (failure, text) = glomer(&sandbox, &options, bug);
    assert!(failure != Some(0) && text.contains("Why:"), "{bug}: {text}");
    let schedule = sandbox.kept("schedule.json");
    assert!(serde_json::from_str::<Value>(&schedule).unwrap()["version"].as_u64() >= Some(8));
    let history = sandbox.kept("history.edn");

    sandbox.write("run.json", schedule);
    let (code, text) = glomer(&sandbox, "--schedule run.json --no-shrink", bug);
    assert_eq!(code, failure, "{bug}: {text}");
    assert_eq!(sandbox.kept("history.edn"), history, "{bug}");
    let (code, text) = glomer(&sandbox, "--schedule run.json --no-shrink", "right");
    assert_eq!(code, Some(0), "{bug}: {text}");
}

#[test]
fn a_kill_counts_from_the_kind_of_step_that_its_schedule_names() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(&STORES.replace(r#"".new""#, r#"f".{len(elements)}f.new""#));
    for (details, expected) in [
        (
            r#":from-step [:create "set.*.new"]"#,
            "after its creation of `set.2f.new`",
        ),
        (
            r#":from-step [:sync "set.7.new"]"#,
            "before its sync of `set.2f.new`",
        ),
        (
            r#":from-step [:rename "set"] :after-steps 2"#,
            "before its sync of `.`",
        ),
        (r#":from-step [:send "add_ok"]"#, "after its add_ok"),
        // Without a kind, a sync does not count.
        (":after-steps 3", "after its rename"),
    ] {
        let fault = crash("kill", &format!("#glomer/crash {{{details}}}"));
        let (code, text) = replay(&sandbox, 0, fault, "renames");
        assert_eq!(code, Some(0), "{text}");
        assert!(sandbox.kept("index.html").contains(expected), "{details}");
    }
}

#[test]
fn a_crash_that_cannot_do_what_it_says_is_refused_or_warned_of() {
    let sandbox = sandbox(STORES);
    for (step, advice) in [
        (r#"[:fsync "set"]"#, "is not valid"),
        (r#"[:write "./set"]"#, "within the disk folder"),
    ] {
        let fault = crash("kill", &format!("#glomer/crash {{:from-step {step}}}"));
        let (code, text) = replay(&sandbox, 0, fault, "appends");
        assert!(
            code == Some(255) && text.contains("faults[0]") && text.contains(advice),
            "{text}"
        );
    }
    if has_tracer() {
        let (_, text) = replay(&sandbox, 0, crash("power-loss", ":one"), "never-syncs");
        assert!(
            text.contains("faults[0] of the schedule keeps unsynced writes"),
            "{text}"
        );
    }
}

/// Returns what a power loss at the second append leaves of it, in each of some seeds.
fn tails(node: &str, details: &str, seeds: u64) -> Vec<String> {
    let logs_tail = r#"print(repr(file.read()[2:]), file=sys.stderr); file.seek(0); whole ="#;
    let sandbox = sandbox(&node.replace("whole =", logs_tail));
    let value = format!("#glomer/crash {{{details} :drops-unsynced? true}}");
    let tail = |seed| {
        let (code, text) = replay(&sandbox, seed, crash("power-loss", &value), "appends");
        assert_eq!(code, Some(0), "seed {seed}: {text}");
        let log = sandbox.kept("node-logs/n0.log");
        log.lines().nth(1).unwrap().trim_matches('\'').to_owned()
    };
    (0..seeds).map(tail).collect()
}

#[test]
fn a_power_loss_inside_a_synced_write_may_leave_a_prefix_or_zeros() {
    if !has_tracer() {
        return;
    }
    let node = STORES.replace("os.O_APPEND", "os.O_APPEND | os.O_DSYNC");
    let tails = tails(&node, r#":from-step [:sync "set"]"#, 16);
    assert_eq!(
        BTreeSet::from_iter(tails.iter().map(String::as_str)),
        ["", "2", r"2\n", r"\x00\x00"].into()
    );
}

/// The expected tails come from commit `330496a6`.
#[test]
fn a_power_loss_of_version_7_leaves_what_it_left() {
    if has_tracer() {
        assert_eq!(
            tails(STORES, ":after-steps 1", 16).join("|"),
            r"2|2|||||||2\n|||||||"
        );
    }
}

#[test]
fn a_restart_crashes_at_the_call_that_its_schedule_names() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(WAL);
    // The recovery truncates the log, and then writes it. It has fewer than 99 calls.
    for (steps, expected) in [(99, 0), (2, 0), (1, 1)] {
        let fault = crash("kill", &format!("#glomer/crash {{:in-restart {steps}}}"));
        let (code, text) = replay(&sandbox, 0, fault, "recovery-rewrites");
        assert_eq!(code, Some(expected), "{text}");
    }
    let (_, text) = sandbox.glomer(&["explain", "store/latest"]);
    assert!(
        text.contains("again while it restarted, right after its truncation of `log`"),
        "{text}"
    );
}

#[test]
fn the_explanation_names_both_crashes_of_an_outage() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(WAL);
    let op = |at: f64, f: &str, value: &str| json!({"thread": 0, "at": at, "f": f, "value": value});
    let kill = |begin: f64, details: &str| {
        let value = format!("#glomer/crash {{{details}}}");
        json!({"fault": "kill", "value": value, "begin": begin, "end": begin + 0.5, "effects": [{"kill": "n0"}]})
    };
    let schedule = json!({
        "version": 8, "workload": "g-set", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 3.0,
        "operations": [op(0.1, "add", "1"), op(1.1, "read", "nil")],
        "faults": [kill(1.0, ":after-steps 1 :in-restart 1")],
    });
    sandbox.write("run.json", schedule.to_string());
    let options = "--schedule run.json --clock virtual --no-shrink --turn-latency 0";
    let (_, text) = glomer(&sandbox, options, "recovery-rewrites");
    for named in [
        "At 1.100 s, n0 was killed right after",
        "At 1.500 s, n0 was killed again",
    ] {
        assert!(text.contains(named), "{text}");
    }
}

#[test]
fn the_explanation_lists_crashes_only_if_the_run_needs_each() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(WAL);
    let add = |thread: u32, at: f64| json!({"thread": thread, "at": at, "f": "add", "value": thread.to_string()});
    let fault = |name: &str, begin: f64, details: &str| {
        let value = format!("#glomer/crash {{{details}}}");
        json!({"fault": name, "value": value, "begin": begin, "end": begin + 0.4, "effects": [{"kill": "n0"}]})
    };
    // The power loss tears the log, which hides the next record after a restart. The last kill is harmless.
    let faults = [
        fault(
            "power-loss",
            1.5,
            r#":from-step [:sync "log"] :drops-unsynced? true"#,
        ),
        fault("kill", 3.0, ":target :one"),
        fault("kill", 4.0, ":target :one"),
    ];
    let why = |faults: &[serde_json::Value]| {
        let mut runs = (0..20).map(|seed| {
            let schedule = json!({
                "version": 8, "workload": "g-set", "seed": seed, "nodes": ["n0"], "concurrency": 4, "time-limit": 5,
                "operations": [add(0, 0.6), add(1, 1.6), add(2, 2.5)], "faults": faults,
            });
            sandbox.write("run.json", schedule.to_string());
            let options = "--schedule run.json --clock virtual --no-shrink --turn-latency 0 --probes false";
            glomer(&sandbox, options, "keeps-torn-tail")
        });
        let (_, text) = runs.find(|(code, _)| *code == Some(1)).unwrap();
        text.split_once("Why: ").expect(&text).1.to_owned()
    };
    let with_harmless_kill = why(&faults);
    assert!(
        !with_harmless_kill.contains("right before its sync"),
        "{with_harmless_kill}"
    );
    let minimal = why(&faults[..2]);
    let named = "At 1.600 s, n0 lost power right before its sync of `log`, and had not synced its write to `log`";
    assert_eq!(minimal.matches(named).count(), 1, "{minimal}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_search_finds_bugs_in_a_snapshot_and_in_a_recovery() {
        if has_tracer() {
            assert_found("removes-first");
            assert_found("recovery-rewrites");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_search_finds_the_other_bugs_of_a_log_and_passes_the_right_one() {
        if !has_tracer() {
            return;
        }
        let bugs = "no-checksum repair-rewrites keeps-torn-tail promotes-new-snapshot truncates-first snapshot-in-place \
                syncs-after-rename no-folder-sync";
        bugs.split(' ').for_each(assert_found);
        let (code, text) = glomer(&sandbox(WAL), &format!("{SEARCH} --runs 100"), "right");
        assert_eq!(code, Some(0), "{text}");
    }

    #[test]
    #[ignore = "slow"]
    fn shrinking_drops_a_needless_crash_of_a_restart_and_names_the_crash_in_a_snapshot() {
        if !has_tracer() {
            return;
        }
        let sandbox = sandbox(&WAL.replace("SNAPSHOT_EVERY = 10", "SNAPSHOT_EVERY = 6"));
        let add = |index| json!({"thread": 0, "at": 0.1 * f64::from(index), "f": "add", "value": format!("{index}")});
        let schedule = json!({
            "version": 8, "workload": "g-set", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 3.0,
            "operations": Vec::from_iter((0..12).map(add)),
            "faults": crash("kill", r#"#glomer/crash {:from-step [:remove "snapshot"] :in-restart 1}"#),
        });
        sandbox.write("run.json", schedule.to_string());
        let options = "--schedule run.json --clock virtual --probes false --shrink-limit 600";
        let (code, text) = glomer(&sandbox, options, "removes-first");
        assert!(
            code == Some(1) && text.contains("right after its removal of `snapshot`."),
            "{text}"
        );
        let smallest = sandbox.kept("smallest/schedule.json");
        assert!(!smallest.contains("in-restart"), "{smallest}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_search_finds_a_read_of_a_record_that_is_not_durable() {
        if !has_tracer() {
            return;
        }
        let search = format!("{SEARCH} --runs 100 --no-shrink");
        let (code, failures) = count_invalid(&sandbox(WAL), &search, "shows-unsynced");
        assert!(code == Some(1) && failures >= 4, "{code:?}, {failures}");
    }
}
