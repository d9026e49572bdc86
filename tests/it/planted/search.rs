//! Compares how fast clients and invariants find each planted bug.

use std::fs;
use std::io::{self, Write};
use std::time::Duration;

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::{self, Fault, Kill, Partition};
use glomer_test::verdict::{Reason, Validity};
use glomer_test::workloads::{GSet, LinKv};
use glomer_test::{Test, Tested, Tests};
use glomer_test_support::Sandbox;

use locks::Locks;

use super::catalog::{Drift, PLANTED, Planted, chosen, limit};
use super::{node, nodes, printed};
use crate::{GLOMER, bin};

/// Checks that the smallest run has the failure of the whole one, and that the correct node passes its
/// replay, in a test and with the command.
fn assert_shrinking_keeps_the_failure(planted: &Planted, tests: &Tests) {
    let name = planted.name;
    let whole = tests.refused().unwrap();
    let smallest = tests
        .smallest()
        .unwrap_or_else(|| panic!("{name}: {whole}"));
    let why = |tested: &Tested| tested.reasons().next().map(Reason::kind);
    assert_eq!(why(&smallest.outcome), why(whole), "{name}");
    let schedule = &smallest.schedule;
    let mut names = schedule.nodes.iter().enumerate();
    assert!(
        names.all(|(number, node)| *node == format!("n{number}")),
        "{name}"
    );

    let sandbox = Sandbox::new(GLOMER);
    let file = sandbox.path("schedule.json");
    fs::write(&file, schedule.to_json().unwrap()).unwrap();
    let replay = (planted.add_invariants)((planted.test)()).schedule_file(&file);
    let replay = replay.shrink(Duration::ZERO);
    let wrong = replay.clone().run_programs(node(name, false));
    assert_eq!(wrong.refused().and_then(why), why(whole), "{name}");
    // With a long latency, a correct Raft may lack a leader at the final reads, and the run is inconclusive.
    let is_valid = |seed: &u64| {
        let tests = replay.clone().seeds([*seed]);
        let tests = tests.run_programs(node(name, true));
        assert_eq!(tests.count(Validity::False), 0, "{name}: {tests}");
        tests.refused().is_none()
    };
    let seed = [schedule.seed].into_iter().chain(0..8).find(is_valid);
    let seed = seed.unwrap_or_else(|| panic!("{name}: no replay of the correct node is valid"));

    // The command does not know the fault of this file.
    if schedule
        .faults
        .iter()
        .all(|entry| entry.fault != Drift.name())
    {
        // Nor does it have the invariants, and it refuses a schedule that names them.
        let mut unchecked = schedule.clone();
        unchecked.failed_check = None;
        fs::write(&file, unchecked.to_json().unwrap()).unwrap();
        let output = sandbox
            .command(&["test", "-w", &schedule.workload, "--clock", "virtual"])
            .args(["--schedule", "schedule.json", "--bin", bin("planted")])
            .args(["--seed", &seed.to_string(), "--", name, "mended"])
            .output()
            .unwrap();
        assert!(output.status.success(), "{name}: {output:?}");
    }
}

/// Searches for a failure that clients see, since the command has no invariants, and checks the replays
/// that the command prints for it. Returns `false` if clients see no failure.
fn replays_of_command_pass(planted: &Planted, seeds: u64) -> bool {
    // The command does not know the fault `Drift`.
    let test = if planted.name.starts_with("lease-") {
        Test::new(Locks).nemesis((Partition, Kill))
    } else {
        (planted.test)()
    };
    // The command replays the run with processes, whose disks take no virtual time.
    let test = test.disk_latency(Latency::default());
    let test = test.time_limit(secs(20)).tolerate_unknown();
    let search = test.clone().seeds(0..seeds);
    let tests = search.run_programs(node(planted.name, false));
    let Some(smallest) = tests.smallest() else {
        return false;
    };
    let longer = printed::lengthened(&smallest.schedule);
    let replay = test.clone().schedule(longer.clone()).shrink(Duration::ZERO);
    // A failure that depends on the time of the final reads needs the whole run.
    let schedule = match replay
        .run_programs(node(planted.name, false))
        .count(Validity::False)
    {
        0 => &tests.refused().unwrap().run.schedule,
        _ => &longer,
    };
    printed::assert_replays_of_command_pass(planted.name, &test, schedule, "");
    true
}

/// Checks that a short search with invariants finds each mistake of a protocol, and that the correct
/// node passes the runs in which the search ended, and the smallest one.
fn invariants_find(protocol: &str) {
    let of_protocol = |planted: &&Planted| planted.name.starts_with(protocol);
    for planted in PLANTED.iter().filter(of_protocol) {
        let test = (planted.add_invariants)((planted.test)());
        let test = test.time_limit(secs(20)).tolerate_unknown();
        let search = test.clone().shrink(ms(500)).seeds(0..200);
        // The printed command of a failure runs this test again, with one correct node.
        if let Some(fixed) = nodes::fixed() {
            if fixed == planted.name {
                search.run_programs(node(planted.name, true)).assert_valid();
            }
            continue;
        }
        let tests = search.run_programs(node(planted.name, false));
        let found = tests.refused().map(|tested| tested.seed);
        let found = found.unwrap_or_else(|| panic!("{}: {tests}", planted.name));
        println!("{}: seed {found}", planted.name);
        assert_shrinking_keeps_the_failure(planted, &tests);
        printed::assert_command_of_test_passes(planted.name, tests);
        let tests = test.seeds(found.saturating_sub(3)..=found);
        let tests = tests.run_programs(node(planted.name, true));
        if let Some(refused) = tests.refused() {
            panic!("the correct node of {} fails: {refused}", planted.name);
        }
    }
}

/// Number of searches for each mistake.
const SEARCHES: usize = 15;

/// Returns the median number of runs until the first failure, or `None` if more than half of the
/// searches reach the limit.
fn median_runs(name: &'static str, test: &Test, searches: usize, limit: u64) -> Option<u64> {
    let mut found: Vec<Option<u64>> = vec![None; searches];
    let mut tried = 0;
    // All searches advance together, and end as soon as the median is known.
    while tried < limit {
        let next = (2 * tried).max(4).min(limit);
        for (search, found) in (0..).zip(&mut found).filter(|(_, found)| found.is_none()) {
            let first = 1_000_000 * search;
            let tests = test.clone().seeds(first + tried..first + next);
            let tests = tests.run_programs(node(name, false));
            *found = tests.refused().map(|tested| tested.seed - first + 1);
        }
        let mut runs: Vec<u64> = found.iter().flatten().copied().collect();
        runs.sort_unstable();
        if let Some(median) = runs.get(searches / 2) {
            return Some(*median);
        }
        tried = next;
    }
    None
}

/// Tries all runs with one deviation, with invariants. Returns how many there were until the first failure.
fn exhaustive(planted: &Planted) -> String {
    let test = (planted.add_invariants)((planted.test)().exhaustive(1));
    let tests = test.shrink(Duration::ZERO);
    let tests = tests.run_programs(node(planted.name, false));
    let verdicts = [Validity::True, Validity::Unknown, Validity::False];
    let runs: usize = verdicts.iter().map(|verdict| tests.count(*verdict)).sum();
    match tests.refused() {
        Some(_) if tests.count(Validity::False) > 0 => runs.to_string(),
        Some(_) => format!("none of {runs}, without results"),
        None => format!("none of {runs}"),
    }
}

mod tool {
    use super::*;

    #[test]
    #[ignore = "tool"]
    fn table() {
        println!("| mistake | with invariants | clients alone | all single deviations |");
        println!("| --- | ---: | ---: | ---: |");
        for planted in chosen() {
            print!("| `{}` |", planted.name);
            let clients = (planted.test)().tolerate_unknown().shrink(Duration::ZERO);
            for test in [(planted.add_invariants)(clients.clone()), clients] {
                match median_runs(planted.name, &test, SEARCHES, limit()) {
                    Some(runs) => print!(" {runs} |"),
                    None => print!(" >{} |", limit()),
                }
                io::stdout().flush().unwrap();
            }
            println!(" {} |", exhaustive(planted));
        }
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_raft() {
        invariants_find("raft-");
    }

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_a_primary_with_backups() {
        invariants_find("primary-");
    }

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_two_phase_commit() {
        invariants_find("two-phase-");
    }

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_leases() {
        invariants_find("lease-");
    }

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_a_counter() {
        invariants_find("tally-");
    }

    #[test]
    #[ignore = "slow"]
    fn invariants_find_mistakes_of_broadcast_and_of_logs() {
        invariants_find("broadcast-");
        invariants_find("kafka-");
    }

    #[test]
    #[ignore = "slow"]
    fn all_faults_blame_the_raft_with_stale_reads_and_not_the_correct_one() {
        let name = "raft-confirms-old-rounds";
        let test = Test::new(GSet::default()).nemesis(faults::all());
        let test = nodes::raft::invariants::add(test).shrink(Duration::ZERO);
        let tests = test.clone().run_programs(node(name, false));
        let refused = tests.refused().unwrap_or_else(|| panic!("{tests}"));
        let correct = test.seeds([refused.seed]).run_programs(node(name, true));
        correct.assert_valid();
    }

    /// A single node notes an acknowledgement at once, while its reply still waits for the disk.
    #[test]
    #[ignore = "slow"]
    fn the_invariants_of_a_correct_primary_forget_a_turn_that_a_crash_undid() {
        let test = Test::new(LinKv::default())
            .nodes(1)
            .rate(20.0)
            .time_limit(secs(30))
            .seeds(0..10);
        let test = nodes::primary::invariants::add(test)
            .nemesis_interval(secs(3))
            .disk_latency(Latency::constant(ms(50)));
        for test in [
            test.clone().nemesis(faults::FailingDisk),
            test.nemesis(Kill),
        ] {
            test.run_programs(node("primary-restarts-empty", true))
                .assert_valid();
        }
    }

    #[test]
    #[ignore = "slow"]
    fn all_faults_find_the_stale_read_of_raft() {
        let test = Test::new(GSet::default()).nemesis(faults::all());
        let test = nodes::raft::invariants::add(test).shrink(Duration::ZERO);
        let runs = median_runs("raft-confirms-old-rounds", &test, 5, 20);
        println!("{} runs", runs.expect("most searches find it in 20 runs"));
    }

    mod soaks {
        use super::*;

        #[test]
        #[ignore = "slow"]
        fn correct_nodes_pass_the_replays_of_the_command() {
            for planted in chosen() {
                if replays_of_command_pass(planted, limit()) {
                    println!("{}: the replays pass", planted.name)
                } else {
                    println!("{}: no client saw it in {} runs", planted.name, limit())
                }
            }
        }

        /// The bugs of a protocol have one correct node, so they share its seeds.
        #[test]
        #[ignore = "slow"]
        fn correct_nodes_pass() {
            let bugs: Vec<&Planted> = chosen().collect();
            let protocol = |planted: &Planted| planted.name.split('-').next();
            for bugs in bugs.chunk_by(|one, other| protocol(one) == protocol(other)) {
                for (first, planted) in (0..limit()).zip(bugs) {
                    let test = (planted.add_invariants)((planted.test)());
                    let seeds = (first..limit()).step_by(bugs.len());
                    let test = test.tolerate_unknown().seeds(seeds);
                    test.run_programs(node(planted.name, true)).assert_valid();
                }
            }
        }
    }
}
