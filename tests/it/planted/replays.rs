//! Replays a stored failure of each planted bug, which takes a fraction of the time of a search.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::verdict::Validity;

use super::catalog::PLANTED;
use super::{counter_cluster, lock_cluster, node};

/// Number of variants of a stored run that the correct node must pass.
const VARIANTS: u64 = 5;

/// Returns words of the invariant that a bug breaks in its schedule, or else of the checker's headline.
fn reason(name: &str) -> &'static str {
    match name {
        "raft-truncates-log" | "raft-counts-older-terms" | "raft-acknowledges-early" => {
            "lacks the committed entry"
        }
        "raft-counts-old-votes" | "raft-elects-with-half" => "leads in term",
        "raft-votes-twice" => "changed its vote",
        "raft-confirms-old-rounds" => "confirmed a round",
        "primary-acknowledges-early"
        | "primary-old-primary-answers"
        | "primary-lagging-backup-takes-over"
        | "primary-obeys-old-primary"
        | "primary-adds-lagging-backup"
        | "primary-restarts-empty" => "lacks an acknowledged operation",
        "two-phase-forgets-promise" => "forgot a promise",
        "two-phase-decides-anew" | "two-phase-gives-up-alone" => "that others aborted",
        "two-phase-takes-silence-for-consent" => "never promised",
        "two-phase-reads-without-locks" => "changed after a transaction read it",
        "lease-ignores-clock-error"
        | "lease-counts-from-reply"
        | "lease-revives-lease"
        | "lease-releases-for-others"
        | "lease-forgets-leases" => "also holds lock",
        "tally-counts-twice" => " counts ",
        "tally-takes-old-parts" | "tally-forgets-parts" => "lost a part",
        "broadcast-does-not-retry" => "lost",
        "broadcast-forgets" => "forgot a message",
        "kafka-gives-an-offset-twice" => "disagree about an offset",
        "counter-loses-adds" => "too low",
        "lock-has-two-holders" => "after one of a later holder",
        _ => panic!("add the reason for which {name} fails"),
    }
}

/// Returns the name of each planted bug, and a test that finds it.
fn bugs() -> impl Iterator<Item = (&'static str, Test)> {
    let of_protocols = PLANTED.iter().map(|planted| {
        let test = (planted.add_invariants)((planted.test)());
        (planted.name, test.time_limit(secs(20)))
    });
    let others = [
        ("counter-loses-adds", counter_cluster()),
        ("lock-has-two-holders", lock_cluster()),
    ];
    (of_protocols.chain(others)).map(|(name, test)| (name, test.tolerate_unknown()))
}

fn schedule_of(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("it/planted/schedules");
    folder.join(format!("{name}.json"))
}

fn recorded_seed(name: &str) -> u64 {
    let json = fs::read_to_string(schedule_of(name)).unwrap();
    Schedule::from_json(&json).unwrap().seed
}

/// A regression test also tries variants of its run, so it survives a change that shifts the timing of nodes.
fn regression(name: &str, test: Test) -> Test {
    test.regression(schedule_of(name)).shrink(Duration::ZERO)
}

#[test]
fn each_planted_bug_fails_its_schedule_for_its_own_reason() {
    let mut others = Vec::new();
    for (name, test) in bugs() {
        let test = regression(name, test);
        // With its variants, a failing test would continue for up to 10 s, to count those that fail.
        let exact = test.clone().seeds([recorded_seed(name)]);
        let mut tests = exact.run_programs(node(name, false));
        if tests.count(Validity::False) == 0 {
            tests = test.run_programs(node(name, false));
        }
        assert!(tests.count(Validity::False) > 0, "{name}: {tests}");

        let failed = tests.refused().unwrap();
        let found = match failed.run.problem.as_ref().map(|problem| &problem.kind) {
            Some(ProblemKind::Invariant { message, .. }) => message.clone(),
            _ => tests
                .with_failure(|_, failed, _| failed.main_failure())
                .unwrap(),
        };
        if !found.contains(reason(name)) {
            others.push(format!("{name}: {found}"));
        }
    }
    assert!(others.is_empty(), "{others:#?}");
}

#[test]
fn the_correct_nodes_pass_these_schedules() {
    for (name, test) in bugs() {
        // Some schedules were recorded without probes. Such a small replay is inconclusive unless it has them.
        let test = regression(name, test).probes(true);
        let seeds = (0..VARIANTS).chain([recorded_seed(name)]);
        let tests = test.seeds(seeds).run_programs(node(name, true));
        assert_eq!(tests.count(Validity::False), 0, "{name}: {tests}");
        // Raft's followers refuse their final reads, which ends a run before its probes.
        let lacks_probes = tests.findings().contains(&"stuck");
        assert!(
            lacks_probes || tests.count(Validity::True) > 0,
            "{name}: {tests}"
        );
    }
}

mod tool {
    use super::*;

    #[test]
    #[ignore = "tool"]
    fn write_missing_schedules() {
        for (name, test) in bugs().filter(|(name, _)| !schedule_of(name).exists()) {
            let search = test.shrink(secs(3)).seeds(0..1_000);
            let tests = search.run_programs(node(name, false));
            let smallest = tests
                .smallest()
                .unwrap_or_else(|| panic!("{name}: {tests}"));
            fs::write(schedule_of(name), smallest.schedule.to_json().unwrap()).unwrap();
        }
    }
}
