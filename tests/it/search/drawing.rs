//! Sets of faults, and what the seeds of a search draw, in a `Test` and in the command.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, Faults, Kill, LinkKind, Loss, Partition, Pause, Skew, Slow};
use glomer_test::workloads::{Broadcast, Echo};
use glomer_test::{Test, Tested, Tests};
use glomer_test_support::{Sandbox, in_one_line};

use glomer_tests::flood::Flood;
use glomer_tests::scenarios::Scenario;

use crate::{GLOMER, bin};

/// Runs `glomer test` with a node that floods. Returns the exit code, and the output in one line.
fn flood(sandbox: &Sandbox, options: &str) -> (Option<i32>, String) {
    let words = "test -w broadcast --no-shrink --bin".split(' ');
    let words = words.chain([bin("flood")]);
    let (code, text) = sandbox.glomer(&words.chain(options.split_whitespace()).collect::<Vec<_>>());
    (code, in_one_line(&text))
}

fn with_any_verdict(test: Test) -> Tests {
    let tests = test.run::<Flood>();
    tests.refused();
    tests
}

/// Runs a test, and returns a value for each seed.
fn per_seed<T: Send + 'static>(test: Test, value: fn(&Tested) -> T) -> (BTreeMap<u64, T>, Tests) {
    let values = Arc::new(Mutex::new(BTreeMap::new()));
    let seen = Arc::clone(&values);
    let note = move |tested: &Tested| drop(seen.lock().unwrap().insert(tested.seed, value(tested)));
    let test = test.judge(note).shrink(Duration::ZERO);
    let tests = with_any_verdict(test);
    let values = std::mem::take(&mut *values.lock().unwrap());
    (values, tests)
}

fn names(faults: &Faults) -> BTreeSet<String> {
    faults.iter().map(|fault| fault.name().to_owned()).collect()
}

/// Returns a test that no fault can fail, because it has only the final reads.
fn without_values() -> Test {
    let test = Test::new(Broadcast::default()).nodes(3).rate(0.0);
    test.time_limit(secs(20))
}

#[test]
fn the_sets_have_their_faults_and_take_further_ones() {
    let mut expected = "partition one-way-partition loss duplicate slow hold late-copy".to_owned();
    let words = |text: &str| -> BTreeSet<String> { text.split(' ').map(str::to_owned).collect() };
    assert_eq!(names(&faults::network()), words(&expected));
    expected += " pause kill";
    assert_eq!(names(&faults::all()), words(&expected));
    let more: Faults = (faults::all(), Skew, Kill).into();
    assert_eq!(names(&more), words(&(expected + " skew")));
}

#[test]
fn each_seed_takes_a_few_faults_and_most_seeds_begin_fault_free() {
    // The node has no disk, so the probes would lose their write in the kill of all nodes.
    let test = without_values()
        .probes(false)
        .nemesis(faults::all())
        .seeds(0..90);
    let (runs, _) = per_seed(test, |tested| {
        let faults = tested.run.schedule.faults.iter();
        let first: Duration = faults.map(|fault| fault.begin).min().unwrap();
        (names(&tested.plan.faults), first)
    });
    let runs: Vec<(BTreeSet<String>, Duration)> = runs.into_values().collect();
    assert_eq!(runs.len(), 90);
    let sizes: BTreeSet<usize> = runs.iter().map(|(faults, _)| faults.len()).collect();
    // Rounds have partition, hold and kill, and about a quarter of the others.
    assert_eq!(sizes, (1..=7).collect());
    for in_a_row in runs.windows(9) {
        let drawn = in_a_row.iter().flat_map(|(faults, _)| faults.clone());
        assert_eq!(drawn.collect::<BTreeSet<_>>(), names(&faults::all()));
    }
    let fault_free = runs.iter().filter(|(_, first)| *first >= secs(1)).count();
    assert!((80..90).contains(&fault_free), "{fault_free} of 90");
}

#[test]
fn listed_faults_with_a_given_interval_all_begin_at_once() {
    let test = without_values().nemesis((Pause, Skew, Loss, Slow, Partition));
    let test = test.nemesis_interval(secs(2)).seeds(0..10);
    let (runs, _) = per_seed(test, |tested| {
        let faults = tested.run.schedule.faults.iter();
        faults.filter(|fault| fault.begin.is_zero()).count()
    });
    assert_eq!(Vec::from_iter(runs.into_values()), [5; 10]);
}

#[test]
fn the_evidence_names_the_faults_of_a_set_that_had_no_effect() {
    let test = Test::new(Broadcast::default()).nodes(3).rate(5.0);
    let test = test.links(LinkKind::Ordered).nemesis(faults::network());
    let test = test.time_limit(secs(5)).tolerate_unknown().seeds(3..4);
    let evidence = with_any_verdict(test.shrink(Duration::ZERO)).evidence();
    let (_, idle) = evidence.split_once("`duplicate`").expect(&evidence);
    assert!(idle.contains(" affected nothing"), "{evidence}");
}

#[test]
fn a_failure_says_that_all_nodes_were_dead() {
    let options = "--clock virtual --node-count 2 --time-limit 10 --rate 10 --latency 0 --seed 1 --until-failure \
                   --nemesis kill --nemesis-interval 0.5 --nemesis-targets any";
    let (code, text) = flood(&Sandbox::new(GLOMER), options);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("killed all nodes at once"), "{text}");
}

#[test]
fn the_evidence_names_the_faults_that_no_seed_drew() {
    let test = without_values().nemesis(faults::all());
    let (runs, tests) = per_seed(test.clone().seeds(0..1), |tested| {
        names(&tested.plan.faults)
    });
    let evidence = tests.evidence();
    let (_, left_out) = evidence.split_once("no seed drew").expect(&evidence);
    for name in names(&faults::all()) {
        let is_named = left_out.contains(&format!("`{name}`"));
        assert_eq!(is_named, !runs[&0].contains(&name), "{evidence}");
    }
    let evidence = with_any_verdict(test.seeds(0..9)).evidence();
    assert!(!evidence.contains("no seed drew"), "{evidence}");
}

#[test]
fn a_set_fits_each_cluster() {
    for nodes in [1, 2, 3, 5] {
        for set in [faults::network(), faults::all()] {
            let test = Test::new(Echo).nodes(nodes).time_limit(secs(10));
            let tests = test.nemesis(set).seeds(0..18).run::<Scenario>();
            let mut warnings = tests.warnings();
            warnings.retain(|text| !text.starts_with("the nodes sent each other no message"));
            assert!(warnings.is_empty(), "{warnings:?}");
            tests.assert_valid();
        }
    }
}

#[test]
fn only_a_named_fault_must_take_effect() {
    // Ordered links copy no message.
    let warnings = |faults: &str, code: i32| {
        let sandbox = Sandbox::new(GLOMER);
        let options = "--links ordered --time-limit 10 --rate 5 --latency 10 --seed 0 --runs 9";
        let node = Path::new(env!("CARGO_BIN_EXE_broadcast-node"));
        let output = sandbox.test(node, &format!("{options} --nemesis {faults}"));
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let idle = "the fault `duplicate`";
    assert!(warnings("network,duplicate", 2).contains(idle));
    let text = warnings("network", 0);
    assert!(!text.contains("the fault `"), "{text}");
}

#[test]
fn in_real_time_a_set_lacks_the_faults_of_virtual_time_and_says_so() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--node-count 1 --time-limit 1 --recovery-time 0 --seed 0 --nemesis";
    let note = "In real time, the set of faults lacks hold and late-copy";
    let (code, text) = flood(&sandbox, &format!("{options} network"));
    assert!(code == Some(0) && text.contains(note), "{text}");
    let began = |sandbox: &Sandbox| {
        let schedule = Schedule::from_json(&sandbox.kept("schedule.json")).unwrap();
        BTreeSet::from_iter(schedule.faults.into_iter().map(|entry| entry.fault))
    };
    assert_eq!(began(&sandbox).len(), 5);

    let (code, text) = flood(&sandbox, &format!("{options} network --clock virtual"));
    assert!(code == Some(0) && !text.contains(note), "{text}");
    assert_eq!(began(&sandbox), names(&faults::network()));

    let (code, text) = flood(&sandbox, &format!("{options} network,hold"));
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("--nemesis hold: "), "{text}");
    let (_, text) = flood(&sandbox, &format!("{options} networks"));
    assert!(text.contains("or a set: network, all"), "{text}");
}

/// Checks that seeds have the same run in a test, in the command, and in its replay.
fn assert_same_runs(test: Test, options: &str) {
    let test = test.disk_latency(Latency::constant(ms(0)));
    let sandbox = Sandbox::new(GLOMER);
    let mut sizes = BTreeSet::new();
    for seed in 0..6 {
        let (runs, _) = per_seed(test.clone().seeds([seed]), |tested| {
            tested.run.schedule.clone()
        });
        let common = "--clock virtual --node-count 3 --time-limit 4 --nemesis all";
        let (_, text) = flood(&sandbox, &format!("{common} {options} --seed {seed}"));
        let stored = Schedule::from_json(&sandbox.kept("schedule.json")).expect(&text);
        let parts = |schedule: &Schedule| {
            let operations = schedule.operations.clone();
            let faults = schedule.faults.clone();
            (
                schedule.nodes.clone(),
                schedule.concurrency,
                operations,
                faults,
            )
        };
        assert_eq!(parts(&stored), parts(&runs[&seed]), "seed {seed}");
        sizes.insert(stored.nodes.len());

        let history = sandbox.kept("history.edn");
        sandbox.write("kept.json", stored.to_json().unwrap());
        let (_, text) = flood(&sandbox, "--schedule kept.json");
        assert_eq!(sandbox.kept("history.edn"), history, "{text}");
    }
    assert_eq!(sizes.len() > 1, options.contains("--swarm"));
}

fn broadcast() -> Test {
    let test = Test::new(Broadcast::default()).nodes(3);
    test.time_limit(secs(4)).nemesis(faults::all())
}

#[test]
fn a_test_draws_the_same_runs_as_a_search() {
    assert_same_runs(broadcast(), "--runs 1");
}

#[test]
fn the_replay_of_a_swarm_has_the_latency_of_its_run_and_not_the_limit() {
    let test = without_values().swarm().latency(Latency::constant(ms(50)));
    for (options, mean) in [(("latency", "7"), 7), (("rate", "5"), 0)] {
        let (mut schedules, _) = per_seed(test.clone().seeds([1]), |tested| {
            tested.run.schedule.clone()
        });
        let mut schedule: Schedule = schedules.remove(&1).unwrap();
        schedule.settings = [(options.0.to_owned(), options.1.to_owned())].into();
        let (latencies, _) = per_seed(test.clone().schedule(schedule), |tested| {
            tested.plan.latency.mean()
        });
        assert_eq!(
            Vec::from_iter(latencies.into_values()),
            [ms(mean)],
            "{options:?}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_test_draws_the_same_runs_as_a_swarm() {
        assert_same_runs(broadcast().swarm(), "--swarm");
        let test = broadcast().swarm().rate(30.0).concurrency(6);
        let test = test.latency(Latency::constant(ms(40)));
        let limits =
            "--rate 30 --concurrency 2n --latency 40 --delivery on-time --nemesis-interval 2";
        assert_same_runs(test.nemesis_interval(secs(2)), &format!("--swarm {limits}"));
    }
}
