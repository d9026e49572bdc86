//! Tests with many seeds.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Health, Latency, check, ms};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Output;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

#[handler("double", reply = "twice")]
fn double(n: u64) -> u64 {
    n * 2
}

/// A test that fails for the seeds 24, 31, 38 and so on.
fn fails_now_and_then(seed: u64) {
    let mut cluster = Cluster::<()>::new(2).seed(seed).start();
    let twice = cluster.call("n1", Double { n: seed }).unwrap();
    assert!(
        seed < 20 || seed % 7 != 3,
        "twice {seed} is {twice}, which is bad"
    );
}

#[test]
fn every_seed_runs_once() {
    let seen = Mutex::new(BTreeSet::new());
    check(0..100, |seed| {
        let mut cluster = Cluster::<()>::new(2).seed(seed).start();
        assert_eq!(cluster.call("n0", Double { n: seed }), Ok(2 * seed));
        assert!(seen.lock().unwrap().insert(seed), "{seed} ran twice");
    });
    assert_eq!(seen.into_inner().unwrap(), (0..100).collect());
}

#[test]
fn the_smallest_failing_seed_is_reported() {
    for _ in 0..5 {
        let payload = catch_unwind(|| check(0..200, fails_now_and_then)).unwrap_err();
        let text = payload.downcast::<String>().unwrap();
        assert_eq!(*text, "twice 24 is 48, which is bad");
    }
}

#[test]
fn a_test_that_is_not_deterministic_is_reported() {
    let failed = AtomicBool::new(false);
    let fickle = |seed| assert!(seed != 7 || failed.swap(true, Ordering::Relaxed));
    let payload = catch_unwind(AssertUnwindSafe(|| check(0..10, fickle))).unwrap_err();
    let text = payload.downcast::<String>().unwrap();
    assert!(text.starts_with("seed 7 failed the first time"), "{text}");
    assert!(text.contains("not deterministic"), "{text}");
}

/// Runs the failing child with this seed, if any.
fn run_failing_test(seed: Option<&str>) -> (Output, String) {
    let mut command = glomer_test_support::child("fails_on_purpose");
    command.env_remove("GLOMER_SEED").env("RUST_BACKTRACE", "0");
    if let Some(seed) = seed {
        command.env("GLOMER_SEED", seed);
    }
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    (output, text)
}

#[test]
fn a_failure_prints_its_seed_its_trace_and_its_command() {
    let (output, text) = run_failing_test(None);
    assert!(!output.status.success());
    let expected = "seed 24 fails, and none before it; to run it alone:\n    \
                GLOMER_SEED=24 cargo test -p glomer-runtime sim::check::child::fails_on_purpose \
                -- --include-ignored\n";
    assert!(text.contains(expected), "{text}");
    assert!(text.contains("twice 24 is 48, which is bad"), "{text}");
    assert_eq!(text.matches("which is bad").count(), 1, "{text}");
    assert_eq!(text.matches("simulation with seed").count(), 1, "{text}");
    assert!(text.contains("simulation with seed 24 at 0ns"), "{text}");
    assert!(
        text.contains(r#"c1 → n1 #4 {"type":"double","msg_id":1,"n":24}"#),
        "{text}"
    );
}

#[test]
fn an_environment_variable_selects_one_seed() {
    let (output, text) = run_failing_test(Some("23"));
    assert!(output.status.success(), "{text}");
    let (output, text) = run_failing_test(Some("31"));
    assert!(!output.status.success());
    assert!(text.contains("twice 31 is 62, which is bad"), "{text}");
    assert!(text.contains("simulation with seed 31"), "{text}");
    let (output, text) = run_failing_test(Some("the last one"));
    assert!(!output.status.success());
    let expected = "GLOMER_SEED=the last one: not a seed; give a number such as 42";
    assert!(text.contains(expected), "{text}");
}

#[test]
#[should_panic(expected = "`check` got no seeds")]
fn a_check_without_seeds_fails() {
    check([], |_| {});
}

const SLOW: Latency = Latency::constant(ms(5));

/// A node that stores each request and passes it on to `n1`.
#[derive(Default)]
struct Relay;

#[handler("relay", message = RelayOn)]
fn relay(_: &Relay, cx: &Context) {
    cx.disk().put("relayed", &true);
    if cx.node_id() == "n0" {
        cx.send("n1", RelayOn {});
    }
}

/// Runs a child, which must pass, and returns its warnings.
fn warnings_of(test: &str) -> String {
    let output = glomer_test_support::child(test).output().unwrap();
    let warnings = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{warnings}");
    warnings
}

#[test]
fn a_check_names_only_the_faults_that_did_nothing_in_all_seeds() {
    let warnings = warnings_of("faults_in_many_seeds");
    let methods: Vec<&str> = warnings.split('`').skip(1).step_by(2).collect();
    assert_eq!(methods, ["set_duplicate", "slow"], "{warnings}");
}

#[test]
fn faults_that_did_nothing_are_named_although_the_test_passes() {
    let warnings = warnings_of("idle_faults");
    for warning in [
        "`partition` affected no message",
        "`partition_one_way` affected no message",
        "`set_loss` affected no message",
        "`set_duplicate` affected no message",
        "`slow` affected no message",
        "`set_latency` affected no message",
        "`set_link_latency` affected no message",
        "`disk_latency` affected no write",
        "`set_disk_latency` affected no write: n0 did not write",
        "`set_disk_health` affected no write: n0 did not write",
        "`set_disk_health` affected no write: n1 did not crash with a write",
        "`pause` has no effect: n1 is down",
    ] {
        assert!(warnings.contains(warning), "{warning} is not in {warnings}");
    }
    assert!(!warnings.contains("double_ok"), "{warnings}");
}

fn panic_of(test: impl FnOnce()) -> Option<String> {
    Some(glomer_runtime::sim::catch_failure(test).err()?.0)
}

#[test]
fn a_handling_that_matches_no_message_fails_the_test() {
    type Arrange = fn(&mut Cluster<Relay>, &str);
    let handlings: [(&str, Arrange); 3] = [
        ("drop_next", |cluster, kind| {
            cluster.drop_next("n0", "n1", kind)
        }),
        ("delay_next", |cluster, kind| {
            cluster.delay_next("n0", "n1", kind, ms(1))
        }),
        ("hold_next", |cluster, kind| {
            _ = cluster.hold_next("n0", "n1", kind)
        }),
    ];
    for (method, arrange) in handlings {
        let relay = |kind: &str, is_called: bool| {
            let mut cluster = Cluster::<Relay>::new(2).start();
            arrange(&mut cluster, kind);
            if is_called {
                cluster.call("n0", RelayOn {}).unwrap();
            }
        };
        let complaint = format!(
            r#"`{method}` matched no message: after the call, n0 sent no message of the type "Relay" to n1"#
        );
        relay("relay", true);
        let alone = panic_of(|| relay("Relay", true)).unwrap();
        assert!(alone.starts_with(&complaint), "{alone}");

        check(0..4, |seed| relay("relay", seed == 2));
        let in_all = panic_of(|| check(0..4, |_| relay("Relay", true))).unwrap();
        assert!(
            in_all.starts_with(&format!("in all seeds, {complaint}")),
            "{in_all}"
        );
    }
}

#[test]
fn a_release_does_not_hide_that_a_hold_matched_no_message() {
    let complaint = panic_of(|| {
        let mut cluster = Cluster::<Relay>::new(2).start();
        let held = cluster.hold_next("n0", "n1", "relay");
        cluster.release(held);
        cluster.call("n0", RelayOn {}).unwrap();
    });
    assert!(complaint.unwrap().starts_with("`hold_next` matched no"));
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn fails_on_purpose() {
        check(0..200, fails_now_and_then);
    }

    #[test]
    #[ignore = "child"]
    fn idle_faults() {
        let mut cluster = Cluster::<()>::new(2).disk_latency(SLOW).start();
        cluster.partition(["n0"], ["n1"]);
        cluster.partition_one_way(["n0"], ["n1"]);
        cluster.set_loss(0.5);
        cluster.set_duplicate(0.5);
        cluster.slow(2.0);
        cluster.set_latency(SLOW);
        cluster.set_link_latency("n0", "n1", SLOW);
        cluster.set_disk_latency("n0", SLOW);
        cluster.set_disk_health("n0", Health::Failing);
        cluster.set_disk_health("n1", Health::Lying);
        cluster.call("n0", Double { n: 1 }).unwrap();
        cluster.drop_next("n0", "c1", "double_ok");
        cluster.call("n0", Double { n: 1 }).unwrap_err();
        cluster.crash("n1");
        cluster.pause("n1");
    }

    #[test]
    #[ignore = "child"]
    fn faults_in_many_seeds() {
        check(0..4, |seed| {
            let mut cluster = Cluster::<Relay>::new(2)
                .seed(seed)
                .disk_latency(SLOW)
                .start();
            // These end before they meet anything.
            cluster.set_duplicate(0.5);
            cluster.set_duplicate(0.0);
            cluster.run_for(ms(1));
            // The network has no latency to multiply.
            cluster.slow(2.0);
            cluster.call("n0", RelayOn {}).unwrap();
            cluster.slow(1.0);
            cluster.run_for(ms(100));

            cluster.set_latency(SLOW);
            cluster.set_link_latency("n0", "n1", SLOW);
            cluster.set_disk_latency("n0", SLOW);
            cluster.set_disk_health("n1", Health::Lying);
            cluster.call("n0", RelayOn {}).unwrap();
            cluster.run_for(ms(100));
            cluster.crash("n1");
            // This one has an effect with a single seed.
            cluster.set_loss(1.0);
            if seed == 2 {
                cluster.call("n0", RelayOn {}).unwrap();
                cluster.run_for(ms(100));
            }
        });
    }
}
