//! Two mistakes that only a long search finds. The files `raft-*.json` store their smallest runs.

use super::*;

type Rare = (&'static str, Test, &'static str);

fn raft_cluster() -> Test {
    Test::new(GSet::default())
        .nodes(5)
        .nemesis_interval(secs(1))
        .rate(10.0)
        .time_limit(secs(8))
        .tolerate_unknown()
}

fn votes_twice() -> Rare {
    let test = raft_cluster()
        .latency(Latency::exponential(ms(300)))
        .nemesis((Partition, Kill))
        .recovery_time(secs(3));
    let stored = include_str!("raft-votes-twice.json");
    ("raft-votes-twice", test, stored)
}

fn counts_older_terms() -> Rare {
    let test = raft_cluster()
        .latency(Latency::exponential(ms(150)))
        .nemesis(Partition)
        .recovery_time(secs(2));
    let stored = include_str!("raft-counts-older-terms.json");
    ("raft-counts-older-terms", test, stored)
}

/// `options` are the latency and the recovery time of the test, for the command.
fn search_finds_again((name, test, _): Rare, options: &str) {
    // The command replays the run with processes, whose disks take no virtual time.
    let test = test.disk_latency(Latency::default());
    let schedule = search_finds(name, test.clone(), 50_000, 10, 8);
    let options = format!("{options} --latency-dist exponential --delivery on-time");
    printed::assert_replays_of_command_pass(name, &test, &printed::lengthened(&schedule), &options);
    println!("{}", schedule.to_json().unwrap());
}

fn stored_run_fails((name, test, stored): Rare) {
    let schedule = Schedule::from_json(stored).unwrap();
    assert!(schedule.operations.len() <= 10 && schedule.faults.len() <= 8);
    let tests = test
        .clone()
        .schedule(schedule.clone())
        .shrink(Duration::ZERO);
    let tests = tests.run_programs(node(name, false));
    let outdated = "the stored run no longer fails; the ignored tests print a new one";
    assert_eq!(tests.count(Validity::False), 1, "{outdated}: {tests}");
    assert_fixed_node_passes(name, &test, &schedule);
}

#[test]
fn a_raft_that_votes_twice_after_a_restart() {
    stored_run_fails(votes_twice());
}

#[test]
fn a_raft_that_commits_older_terms_by_counting() {
    stored_run_fails(counts_older_terms());
}

mod slow {
    mod soaks {
        use super::super::*;

        #[test]
        #[ignore = "slow"]
        fn search_for_a_raft_that_votes_twice_after_a_restart() {
            search_finds_again(votes_twice(), "--latency 300 --recovery-time 3");
        }

        #[test]
        #[ignore = "slow"]
        fn search_for_a_raft_that_commits_older_terms_by_counting() {
            search_finds_again(counts_older_terms(), "--latency 150 --recovery-time 2");
        }
    }
}
