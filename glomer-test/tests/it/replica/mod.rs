//! `Test::replicas`: correct CRDTs pass, and each check finds its planted bugs.

// The tests of the command include these two files, too.
#[allow(dead_code, unreachable_pub)]
mod crdts;
mod named;
#[allow(dead_code, unreachable_pub)]
mod or_set;
mod syncs;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use crate::replica::crdts::*;
use crate::replica::or_set::calls_in;
use glomer_runtime::sim::{Latency, ms};
use glomer_test::faults::{self, Kill, SlowDisk, Wipe};
use glomer_test::replica::{Replica, replay};
use glomer_test::{Test, workloads};

/// Enough to shrink the list of calls, but hardly the run.
const BRIEFLY: Duration = Duration::from_millis(1);

fn with_all_faults() -> Test {
    Test::replicas().nemesis(faults::all())
}

fn panic_of(work: impl FnOnce()) -> String {
    let payload = catch_unwind(AssertUnwindSafe(work)).expect_err("the test passed");
    let literal = payload
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned());
    literal.unwrap_or_else(|| *payload.downcast::<String>().unwrap())
}

/// Returns the message of a test that fails.
fn failure<R: Replica>(test: Test) -> String {
    panic_of(|| test.shrink(BRIEFLY).run_replicas::<R>().assert_valid())
}

/// Returns the number of operations in the smallest run, and the message of the test.
fn smallest<R: Replica>(test: Test) -> (usize, String) {
    let tests = test.shrink(ms(300)).run_replicas::<R>();
    let smallest = tests.smallest().expect("the failure shrinks");
    let operations = smallest.schedule.operations.len();
    (operations, panic_of(|| tests.assert_valid()))
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

fn pass_all(test: &Test) {
    let runs = [
        Test::run_replicas::<Map<CORRECT, ANY>>,
        Test::run_replicas::<Map<CORRECT, BY_SENDER>>,
        Test::run_replicas::<Map<CORRECT, CAUSAL>>,
        Test::run_replicas::<Map<SYNCS_ONE_KEY>>,
        Test::run_replicas::<Lazy>,
        Test::run_replicas::<Counter<BY_SENDER>>,
        Test::run_replicas::<Counter<CAUSAL>>,
        Test::run_replicas::<Statuses<BY_SENDER>>,
        Test::run_replicas::<Set<CAUSAL>>,
    ];
    for run in runs {
        run(test.clone()).assert_valid();
    }
}

/// Kills then lose edits that a replica has made and the checks have seen.
fn with_lost_writes() -> Test {
    let test = Test::replicas().nemesis((Kill, SlowDisk));
    let test = test.disk_latency(Latency::exponential(ms(100)));
    test.nemesis_interval(ms(500))
}

#[test]
fn correct_crdts_pass_with_all_faults() {
    pass_all(&with_all_faults().seeds(0..12));
}

#[test]
fn correct_crdts_pass_if_kills_lose_edits() {
    pass_all(&with_lost_writes().seeds(0..6));
}

#[test]
fn the_evidence_names_what_the_checks_examined() {
    for (syncs, case) in [
        (false, "a loaded replica was compared"),
        (false, "edits were concurrent"),
        (true, "a sync changed a value"),
    ] {
        let test = Test::replicas()
            .rate(20.0)
            .latency(Latency::constant(ms(50)));
        let tests = test
            .seeds(0..2)
            .choose("sync", syncs)
            .run_replicas::<Map<CORRECT>>();
        assert_has(&tests.evidence(), &[&format!("{case:?} in 2 runs")]);
    }
}

#[test]
fn a_failure_lists_two_edits_their_orders_and_the_values() {
    let (operations, text) = smallest::<Map<TIES>>(with_all_faults().choose("sync", false));
    assert_eq!(operations, 2, "{text}");
    let why = text.split_once("Why: ").unwrap().1;
    let lines: Vec<&str> = why.lines().map(str::trim).collect();
    assert_has(lines[0], &["have the same edits, but different values"]);
    let has_circumstances = why.contains("The last messages to") || why.contains("State of n");
    assert!(!has_circumstances, "{text}");
    assert!(
        !text.contains("src/replica") && !text.contains('│'),
        "{text}"
    );
    assert_has(lines[1], &["replay::<Map<1"]);
    // Each of the two replicas has the calls new, edit, apply and value.
    let calls: Vec<&str> = calls_in(&text).lines().collect();
    assert_eq!(calls.len(), 8, "{text}");
    let values = [lines[11], lines[12]].map(|line| line.strip_prefix("Value of ").unwrap());
    let values = values.map(|line| line.split_once(": ").unwrap());
    assert_ne!(values[0].1, values[1].1);
    for (node, value) in values {
        // It keeps the value of its own edit.
        let edit = calls
            .iter()
            .find(|call| call.contains(&format!("{node}.edit(")));
        assert!(edit.unwrap().ends_with(value), "{text}");
        assert_has(why, &[&format!("{node}.apply(u")]);
    }
    assert_has(lines[13], &["no `ORDER` avoids this"]);
}

#[test]
fn with_any_order_updates_arrive_twice() {
    let text = failure::<Counter<ANY>>(with_all_faults());
    assert_has(
        &text,
        &[
            "different values",
            "Without copies, the calls pass",
            "`Replica::ORDER`",
        ],
    );
}

#[test]
fn with_any_order_updates_of_a_sender_overtake_each_other() {
    let text = failure::<Statuses<ANY>>(with_all_faults());
    assert_has(&text, &["In the order of each sender, the calls pass"]);
    assert_has(&text, &["have the same edits, but different values"]);
}

#[test]
fn with_the_order_by_sender_an_update_overtakes_its_cause() {
    let text = failure::<Set<BY_SENDER>>(with_all_faults());
    assert_has(&text, &["In causal order, the calls pass"]);
    assert_has(&text, &["have the same edits, but different values"]);
}

#[test]
fn with_the_causal_order_concurrent_updates_arrive_in_both_orders() {
    let text = failure::<Map<TIES, CAUSAL>>(with_all_faults().choose("sync", false));
    assert_has(&text, &["have the same edits, but different values"]);
}

#[test]
fn a_load_must_keep_the_value() {
    let (operations, text) = smallest::<Map<SAVE_LOSES_A_KEY>>(Test::replicas());
    assert_eq!(operations, 2, "{text}");
    assert_has(
        &text,
        &[
            "saving and loading changed the value of n",
            "Value of the saved one: {2: ",
            "Value of the loaded one: {}",
            " = load(",
        ],
    );
}

#[test]
fn a_node_continues_with_the_loaded_replica() {
    let test = Test::replicas().choose("sync", false);
    let (_, text) = smallest::<Map<SAVE_LOSES_TOMBSTONES>>(test);
    assert_has(&text, &["different values", " = load("]);
}

#[test]
fn syncs_must_make_the_replicas_converge() {
    let test = Test::replicas().seeds(0..20).choose("sync", true);
    let (operations, text) = smallest::<Map<SYNC_OMITS_TOMBSTONES>>(test);
    assert_eq!(operations, 2, "{text}");
    assert_has(
        &text,
        &[
            "the replicas did not converge",
            ".edit(",
            "converge()",
            "Value of n",
        ],
    );
    let again = panic_of(|| replay::<Map<SYNC_OMITS_TOMBSTONES>, _>(calls_in(&text)));
    assert_has(&again, &["the replicas did not converge"]);
    replay::<Map<SYNCS_ONE_KEY>, _>(calls_in(&text));
}

#[test]
fn replicas_that_only_lack_time_get_no_list() {
    for syncs in [false, true] {
        let test = Test::replicas().choose("sync", syncs).recovery_time(ms(1));
        let text = failure::<Map<CORRECT>>(test.rate(10.0).time_limit(ms(2500)));
        assert!(
            text.contains("raise `recovery_time`") && !text.contains("replay::"),
            "{text}"
        );
    }
}

#[test]
fn a_panic_of_the_library_has_its_location_and_the_edits() {
    let text = failure::<Map<PANICS>>(with_all_faults());
    let parts = ["panicked at ", "crdts.rs:", "an old write", ".apply(u"];
    assert_has(&text, &parts);
}

#[test]
fn a_value_that_never_changes_is_not_valid() {
    for seeds in [0..1, 0..4] {
        let text = failure::<Map<HIDES_ITS_VALUE>>(Test::replicas().seeds(seeds));
        assert_has(&text, &["no edit changed the value of its replica"]);
    }
}

#[test]
fn a_test_without_concurrent_edits_is_not_valid() {
    // The only client edits the first node.
    let test = Test::replicas().concurrency(1).seeds(0..2);
    let text = failure::<Counter<CAUSAL>>(test);
    assert_has(&text, &["no run reached \"edits were concurrent\""]);
}

#[test]
fn an_incomplete_replica_is_told_what_it_lacks() {
    let text = failure::<Incomplete<NO_LOAD>>(Test::replicas());
    assert_has(&text, &["has `save`, but no `load`"]);
    let text = failure::<Incomplete<NO_SYNC_REPLY>>(Test::replicas());
    assert_has(&text, &["has `sync_request`, but no `sync_reply`"]);
    let text = failure::<Incomplete<NO_JSON>>(Test::replicas());
    assert_has(&text, &["an update cannot be written as JSON"]);
    let text = failure::<Incomplete<NO_EMPTY_SAVE>>(Test::replicas());
    assert_has(&text, &["`Replica::save` returned `None`"]);
    let text = failure::<Incomplete<NO_EMPTY_SYNC>>(Test::replicas());
    assert_has(&text, &["`Replica::sync_request` returned `None`"]);
}

#[test]
fn floats_that_cannot_be_compared_or_sent_are_named() {
    let text = failure::<Float<false>>(Test::replicas());
    assert_has(&text, &["Some(NaN) is not equal to itself"]);
    let (_, text) = smallest::<Float<true>>(Test::replicas());
    assert_has(&text, &["travelled as the JSON null"]);
}

#[test]
fn the_defaults_of_the_test_cause_no_warning() {
    let tests = Test::replicas().exhaustive(0).run_replicas::<Lazy>();
    let warnings: String = tests.warnings().join("\n");
    assert!(!warnings.contains("time_limit"), "{warnings}");
}

#[test]
fn tests_that_cannot_judge_replicas_are_refused() {
    for (test, reason) in [
        (Test::replicas().nodes(1), "use at least 2 nodes"),
        (Test::replicas().nemesis(Wipe), "the fault `wipe`"),
        (Test::new(workloads::Echo), "with `Test::replicas()`"),
    ] {
        assert_has(&failure::<Map<CORRECT>>(test), &[reason]);
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn correct_crdts_pass_with_many_seeds() {
        pass_all(&with_all_faults().seeds(0..300));
        pass_all(&with_all_faults().nodes(5).concurrency(10).seeds(0..30));
        pass_all(&with_lost_writes().seeds(0..50));
    }
}
