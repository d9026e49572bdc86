//! The findings in libraries that run in this process. Each has a search that must find it, and a control that must pass.

use std::ops::Range;
use std::time::Duration;

use glomer_runtime::sim::{ms, secs};
use glomer_test::faults::LinkKind;
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tests};
use libraries::{on_chitchat, on_omnipaxos, on_raft};

use crate::searches;

/// Maximum number of runs of a search.
pub(crate) const MAX_RUNS: u64 = 1_000;

/// Minimum number of runs of a control.
pub(crate) const CONTROL_RUNS: u64 = 20;

/// Ordered links make no copies, so `assert_valid` would reject a control for its idle `LateCopy`.
#[track_caller]
pub(crate) fn assert_no_run_fails(tests: Tests) {
    if tests.refused().is_some() || tests.count(Validity::True) == 0 {
        tests.assert_valid();
    }
}

pub(crate) struct Finding {
    search: Test,
    run: fn(Test) -> Tests,
    /// Words of the explanation that tell this failure from all others.
    symptom: &'static str,
    /// Runs the search with the one change with which it passes.
    control: fn(Test) -> Tests,
}

impl Finding {
    pub(crate) fn lost_entries() -> Finding {
        Finding {
            search: searches::omnipaxos_with_partitions(),
            run: Test::run::<on_omnipaxos::Node>,
            symptom: "decided entries",
            control: |search| {
                search
                    .choose("snapshots", false)
                    .run::<on_omnipaxos::Node>()
            },
        }
    }

    pub(crate) fn two_values() -> Finding {
        Finding {
            // With snapshots, the search would end at the lost entries. With probes, it would end at a stuck cluster.
            search: searches::omnipaxos_with_old_messages()
                .choose("snapshots", false)
                .probes(false),
            run: Test::run::<on_omnipaxos::Node>,
            symptom: "two commands are decided at index",
            control: |search| search.links(LinkKind::Tcp).run::<on_omnipaxos::Node>(),
        }
    }

    pub(crate) fn stuck_node() -> Finding {
        // The failure needs a new ballot just before a kill, so nodes ask for the lead more often.
        let search = searches::omnipaxos_with_restarts(0.5).choose("snapshots", false);
        Finding {
            // The next election frees the node, so only the last faults of a run count.
            search: search.time_limit(secs(5)).nemesis_interval(ms(500)),
            run: Test::run::<on_omnipaxos::Node>,
            symptom: "is alone with the highest ballot",
            control: |search| {
                search
                    .choose("campaigns_after_restart", true)
                    .run::<on_omnipaxos::Node>()
            },
        }
    }

    pub(crate) fn pre_vote_panic() -> Finding {
        Finding {
            search: searches::raft_with_restarts().links(LinkKind::Ordered),
            run: Test::run::<on_raft::Node>,
            symptom: "term should be set when sending MsgRequestPreVoteResponse",
            control: |search| search.choose("priorities", false).run::<on_raft::Node>(),
        }
    }

    pub(crate) fn stale_read() -> Finding {
        Finding {
            // With priorities, the search would end at the panic.
            search: searches::raft_with_old_messages().choose("priorities", false),
            run: Test::run::<on_raft::Node>,
            symptom: "It was possible until ",
            control: |search| search.links(LinkKind::Ordered).run::<on_raft::Node>(),
        }
    }

    pub(crate) fn deleted_key() -> Finding {
        Finding {
            search: searches::chitchat().choose("grace_period", 1),
            run: Test::run::<on_chitchat::Node>,
            symptom: "the nodes see different keys",
            control: |search| {
                search
                    .choose("grace_period", 3600)
                    .run::<on_chitchat::Node>()
            },
        }
    }

    /// Sets an option that the seeds would draw.
    fn choose(self, option: &str, value: bool) -> Finding {
        let search = self.search.choose(option, value);
        Finding { search, ..self }
    }

    /// Returns the first seed that fails, and whether it has this finding's symptom.
    fn first_failure(&self, seeds: Range<u64>) -> Option<(u64, bool)> {
        let tests = (self.run)(self.search.clone().seeds(seeds).shrink(Duration::ZERO));
        let failed = tests.refused()?;
        let reason = failed.reasons().next().map(ToString::to_string);
        let has_symptom = reason.is_some_and(|reason| reason.contains(self.symptom));
        if !has_symptom {
            println!("seed {} has another failure: {failed}", failed.seed);
        }
        Some((failed.seed, has_symptom))
    }

    /// Returns the first seed with this failure. One cause may have other symptoms, so a seed may fail differently
    /// if its control passes.
    pub(crate) fn first_seed(&self, mut seeds: Range<u64>) -> Option<u64> {
        while !seeds.is_empty() {
            let (seed, has_symptom) = self.first_failure(seeds.clone())?;
            if has_symptom {
                return Some(seed);
            }
            (self.control)(self.search.clone().seeds([seed])).assert_valid();
            seeds.start = seed + 1;
        }
        None
    }

    /// Checks that the search finds the failure, and that the control passes with the same seeds.
    fn confirm(self) {
        let (seed, has_symptom) = self.first_failure(0..MAX_RUNS).expect("no run failed");
        assert!(has_symptom, "seed {seed} lacks {:?}", self.symptom);
        println!("seed {seed} fails");
        assert_no_run_fails((self.control)(
            self.search.seeds(0..CONTROL_RUNS.max(seed + 1)),
        ));
    }

    /// Fails as the test of a user would, with the smallest run.
    fn fail(self) {
        let search: Test = self.search.seeds(0..MAX_RUNS).shrink(secs(6));
        (self.run)(search).assert_valid();
    }
}

/// These two options save three quarters of the runs.
fn likely_stale_read() -> Finding {
    let finding = Finding::stale_read().choose("read_index", true);
    finding.choose("check_quorum", false)
}

#[test]
fn lost_entries() {
    Finding::lost_entries().confirm();
}

#[test]
fn two_values() {
    Finding::two_values().confirm();
}

#[test]
fn stuck_node() {
    Finding::stuck_node().confirm();
}

#[test]
fn pre_vote_panic() {
    Finding::pre_vote_panic().confirm();
}

#[test]
fn stale_read() {
    likely_stale_read().confirm();
}

#[test]
fn deleted_key() {
    Finding::deleted_key().confirm();
}

/// Each test fails with the smallest run of a finding. `how_to` has the smallest run of the lost entries.
mod tool {
    use super::{Finding, likely_stale_read};

    #[test]
    #[ignore = "tool"]
    fn two_values() {
        Finding::two_values().fail();
    }

    #[test]
    #[ignore = "tool"]
    fn stuck_node() {
        Finding::stuck_node().fail();
    }

    #[test]
    #[ignore = "tool"]
    fn pre_vote_panic() {
        Finding::pre_vote_panic().fail();
    }

    #[test]
    #[ignore = "tool"]
    fn stale_read() {
        likely_stale_read().fail();
    }

    #[test]
    #[ignore = "tool"]
    fn deleted_key() {
        Finding::deleted_key().fail();
    }
}
