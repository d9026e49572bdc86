//! The tables of `docs/findings.md`.

use std::ops::Range;

use glomer_test::faults::LinkKind;
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tests};
use libraries::{on_omnipaxos, on_raft};

use crate::findings::{Finding, MAX_RUNS};
use crate::{openraft, searches};

/// Number of searches for each finding. No two of them share a seed.
const SEARCHES: u64 = 15;

const CORRECT_SEEDS: Range<u64> = 0..1_000;

/// Each test prints a row of the table.
mod tool {
    use super::{Finding, openraft, print_row};

    #[test]
    #[ignore = "tool"]
    fn lost_entries() {
        print_row("omnipaxos: lost entries", |seeds| {
            Finding::lost_entries().first_seed(seeds)
        });
    }

    #[test]
    #[ignore = "tool"]
    fn two_values() {
        print_row("omnipaxos: two values", |seeds| {
            Finding::two_values().first_seed(seeds)
        });
    }

    #[test]
    #[ignore = "tool"]
    fn stuck_node() {
        print_row("omnipaxos: stuck node", |seeds| {
            Finding::stuck_node().first_seed(seeds)
        });
    }

    #[test]
    #[ignore = "tool"]
    fn pre_vote_panic() {
        print_row("raft: panic", |seeds| {
            Finding::pre_vote_panic().first_seed(seeds)
        });
    }

    #[test]
    #[ignore = "tool"]
    fn stale_read() {
        print_row("raft: stale read", |seeds| {
            Finding::stale_read().first_seed(seeds)
        });
    }

    #[test]
    #[ignore = "tool"]
    fn stale_read_after_restart() {
        print_row("openraft: stale read", openraft::first_seed);
    }
}

fn print_row(name: &str, first_seed: impl Fn(Range<u64>) -> Option<u64>) {
    let runs_from = |start| match first_seed(start..start + MAX_RUNS) {
        Some(seed) => seed - start + 1,
        None => u64::MAX,
    };
    let mut runs: Vec<u64> = (0..SEARCHES)
        .map(|search| runs_from(search * MAX_RUNS))
        .collect();
    runs.sort_unstable();
    let [median, fewest, most] = [runs.len() / 2, 0, runs.len() - 1].map(|at| match runs[at] {
        u64::MAX => format!("over {MAX_RUNS}"),
        count => count.to_string(),
    });
    println!("{name:<24} median {median}, fewest {fewest}, most {most}");
}

/// Checks that all runs pass with progress, and that few of them are inconclusive.
fn assert_correct(search: Test, run: fn(Test) -> Tests) {
    // At the lowest rates that seeds draw, many runs have no `cas` that finds its expected value.
    let tests = run(search.rate(10.0).seeds(CORRECT_SEEDS));
    let unknown = tests.count(Validity::Unknown);
    crate::findings::assert_no_run_fails(tests);
    assert_at_most_a_tenth(unknown);
}

fn assert_at_most_a_tenth(unknown: usize) {
    let runs = CORRECT_SEEDS.count();
    println!("{unknown} of {runs} runs are inconclusive");
    assert!(unknown <= runs / 10);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn correct_omnipaxos() {
        let search = searches::omnipaxos_with_restarts(searches::CHORES)
            .choose("snapshots", false)
            .choose("campaigns_after_restart", true);
        assert_correct(search, Test::run::<on_omnipaxos::Node>);
    }

    #[test]
    #[ignore = "slow"]
    fn correct_raft_with_reads_in_the_log() {
        let search = searches::raft_with_restarts()
            .choose("priorities", false)
            .choose("read_index", false);
        assert_correct(search, Test::run::<on_raft::Node>);
    }

    #[test]
    #[ignore = "slow"]
    fn correct_raft_on_ordered_links() {
        let search = searches::raft_with_restarts()
            .choose("priorities", false)
            .choose("read_index", true)
            .links(LinkKind::Ordered);
        assert_correct(search, Test::run::<on_raft::Node>);
    }

    #[test]
    #[ignore = "slow"]
    fn correct_openraft() {
        let options = "--nemesis partition,kill --nemesis-targets minority --nemesis-interval 3 \
        --latency 40 --rate 10 --time-limit 15 --recovery-time 2";
        assert_at_most_a_tenth(openraft::assert_valid(CORRECT_SEEDS, options));
    }
}
