//! The planted bugs of protocols, each with the test that searches for it.

use std::env;

use glomer_runtime::Rng;
use glomer_test::Test;
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{Effect, Fault, Kill, LateCopy, Needs, Partition, Strike};
use glomer_test::workloads::{Broadcast, GCounter, GSet, Kafka, LinKv, TxnListAppend};

use locks::Locks;

use super::nodes;

/// A planted bug, and how to search for it.
pub(crate) struct Planted {
    pub(crate) name: &'static str,
    /// Workload and faults. All other options have their defaults.
    pub(crate) test: fn() -> Test,
    /// Adds the invariants of the protocol.
    pub(crate) add_invariants: fn(Test) -> Test,
}

const fn planted(
    name: &'static str,
    test: fn() -> Test,
    add_invariants: fn(Test) -> Test,
) -> Planted {
    Planted {
        name,
        test,
        add_invariants,
    }
}

#[rustfmt::skip]
pub(crate) const PLANTED: &[Planted] = &[
    planted("raft-truncates-log", raft, nodes::raft::invariants::add),
    planted("raft-counts-old-votes", raft, nodes::raft::invariants::add),
    planted("raft-elects-with-half", raft_of_four, nodes::raft::invariants::add),
    planted("raft-votes-twice", raft, nodes::raft::invariants::add),
    planted("raft-counts-older-terms", raft, nodes::raft::invariants::add),
    planted("raft-acknowledges-early", raft, nodes::raft::invariants::add),
    planted("raft-confirms-old-rounds", raft_with_late_copies, nodes::raft::invariants::add),
    planted("primary-acknowledges-early", primary, nodes::primary::invariants::add),
    planted("primary-old-primary-answers", primary, nodes::primary::invariants::add),
    planted("primary-lagging-backup-takes-over", primary, nodes::primary::invariants::add),
    planted("primary-obeys-old-primary", primary, nodes::primary::invariants::add),
    planted("primary-adds-lagging-backup", primary, nodes::primary::invariants::add),
    planted("primary-restarts-empty", primary, nodes::primary::invariants::add),
    planted("two-phase-forgets-promise", two_phase, nodes::two_phase::invariants::add),
    planted("two-phase-decides-anew", two_phase, nodes::two_phase::invariants::add),
    planted("two-phase-gives-up-alone", two_phase, nodes::two_phase::invariants::add),
    planted("two-phase-takes-silence-for-consent", two_phase, nodes::two_phase::invariants::add),
    planted("two-phase-reads-without-locks", two_phase, nodes::two_phase::invariants::add),
    planted("lease-ignores-clock-error", lease, nodes::lease::invariants::add),
    planted("lease-counts-from-reply", lease, nodes::lease::invariants::add),
    planted("lease-revives-lease", lease, nodes::lease::invariants::add),
    planted("lease-releases-for-others", lease, nodes::lease::invariants::add),
    planted("lease-forgets-leases", lease, nodes::lease::invariants::add),
    planted("tally-counts-twice", tally, nodes::tally::invariants::add),
    planted("tally-takes-old-parts", tally, nodes::tally::invariants::add),
    planted("tally-forgets-parts", tally, nodes::tally::invariants::add),
    planted("broadcast-does-not-retry", broadcast_without_kills, nodes::broadcast::invariants::add),
    planted("broadcast-forgets", broadcast, nodes::broadcast::invariants::add),
    planted("kafka-gives-an-offset-twice", kafka, nodes::kafka::invariants::add),
];

fn raft() -> Test {
    Test::new(GSet::default()).nemesis((Partition, Kill))
}

fn raft_with_late_copies() -> Test {
    Test::new(GSet::default()).nemesis((LateCopy, Kill))
}

fn raft_of_four() -> Test {
    raft().nodes(4)
}

fn primary() -> Test {
    Test::new(LinKv::default()).nemesis((Partition, Kill))
}

fn two_phase() -> Test {
    Test::new(TxnListAppend::default()).nemesis((Partition, Kill))
}

fn lease() -> Test {
    Test::new(Locks).nemesis((Partition, Kill, Drift))
}

fn tally() -> Test {
    Test::new(GCounter).nemesis((Partition, Kill))
}

fn broadcast() -> Test {
    Test::new(Broadcast::default()).nemesis((Partition, Kill))
}

/// The node that does not retry also has no disk, so a kill would find that other bug.
fn broadcast_without_kills() -> Test {
    Test::new(Broadcast::default()).nemesis(Partition)
}

fn kafka() -> Test {
    Test::new(Kafka::default()).nemesis((Partition, Kill))
}

/// Clocks of nodes run fast or slow, within the limit that the leases allow for.
#[derive(Debug)]
pub(crate) struct Drift;

impl Fault for Drift {
    fn name(&self) -> &str {
        "drift"
    }

    fn about(&self) -> &str {
        "clocks of nodes run a little fast or slow"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let rates = [
            1.0 / nodes::lease::CLOCK_ERROR,
            1.0,
            nodes::lease::CLOCK_ERROR,
        ];
        let nodes = 0..plan.setting.nodes.len();
        Strike {
            value: Edn::Nil,
            effects: nodes
                .map(|node| Effect::Rate(node, rates[rng.below(3) as usize]))
                .collect(),
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        let nodes = 0..plan.setting.nodes.len();
        Strike {
            value: Edn::Nil,
            effects: nodes.map(|node| Effect::Rate(node, 1.0)).collect(),
            done: None,
        }
    }
}

/// Returns the mistakes whose name contains the environment variable `PLANTED`.
pub(crate) fn chosen() -> impl Iterator<Item = &'static Planted> {
    let part = env::var("PLANTED").unwrap_or_default();
    PLANTED
        .iter()
        .filter(move |planted| planted.name.contains(&part))
}

/// Returns the maximum number of runs of a search: the environment variable `RUNS`, or 1000.
pub(crate) fn limit() -> u64 {
    env::var("RUNS").map_or(1_000, |runs| runs.parse().expect("RUNS is a number"))
}
