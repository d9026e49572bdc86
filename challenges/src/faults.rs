//! The faults that the challenges must survive.

use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{
    Duplicate, Effect, FailingDisk, Fault, Faults, Hold, Kill, LateCopy, Loss, OneWayPartition,
    Partition, Pause, Skew, Slow, SlowDisk, Strike, Wipe,
};
use glomer_test::verdict::Validity;
use glomer_test::workloads::Workload;
use glomer_test::{Test, Tested, Tests};

use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, ms, secs};

/// Returns the common faults of the network.
pub(crate) fn network() -> Faults {
    (Partition, OneWayPartition, Loss, Duplicate, Slow).into()
}

/// Returns the common faults of the network, pauses and kills. They may affect all nodes at once, for the
/// whole run.
pub(crate) fn all() -> Faults {
    and(network(), (Pause, Kill))
}

/// Returns every fault that spares the memory of nodes.
pub(crate) fn sparing_memory() -> Faults {
    and(network(), (Hold, LateCopy, Pause, Skew))
}

/// Returns every fault that spares the durable data of nodes.
pub(crate) fn sparing_disks() -> Faults {
    and(sparing_memory(), (Kill, SlowDisk, FailingDisk))
}

/// Returns every fault that spares the durable data of a majority.
pub(crate) fn sparing_a_majority() -> Faults {
    and(sparing_disks(), WipeFirst)
}

/// Returns every fault that affects nodes without durable data.
pub(crate) fn without_disks() -> Faults {
    and(sparing_memory(), (Kill, Wipe))
}

/// Erases the disk of the first node. `Wipe` may hit a second node before the first has recovered,
/// and then a majority has no data.
#[derive(Debug)]
struct WipeFirst;

impl Fault for WipeFirst {
    fn name(&self) -> &str {
        "wipe-first"
    }

    fn about(&self) -> &str {
        "the first node is killed and loses its disk"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        let effects = vec![Effect::Wipe(0)];
        Strike {
            value: Edn::Nil,
            effects,
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        Wipe.end(plan)
    }
}

/// Returns each pair of these faults. With all of them at once, a majority is seldom available.
pub(crate) fn pairs(faults: &Faults) -> impl Iterator<Item = Faults> {
    faults.iter().enumerate().flat_map(|(index, first)| {
        let seconds = faults.iter().skip(index + 1);
        seconds.map(move |second| [first, second].into_iter().cloned().collect())
    })
}

fn and(faults: Faults, more: impl Into<Faults>) -> Faults {
    faults.iter().chain(more.into().iter()).cloned().collect()
}

/// Defines a short and a long search of the `State` in scope, for a test with every fault that the
/// solution is made for.
macro_rules! searches {
    ($test:expr) => {
        fn search_with_every_fault(seeds: std::ops::Range<u64>) {
            let test = $test.tolerate_unknown().seeds(seeds);
            test.run::<State>().assert_valid();
        }

        #[test]
        fn survives_every_fault_that_it_is_made_for() {
            search_with_every_fault(0..3);
        }

        mod every_fault {
            mod slow {
                #[test]
                #[ignore = "slow"]
                fn survives_a_long_search() {
                    super::super::search_with_every_fault(3..100);
                }
            }
        }
    };
}

pub(crate) use searches;

/// Creates a test with three nodes for 20 seconds, during which faults start and end.
pub(crate) fn storm(workload: impl Workload, faults: Faults) -> Test {
    Test::new(workload)
        .nodes(3)
        .rate(30.0)
        .latency(Latency::exponential(ms(20)))
        .nemesis(faults)
        .nemesis_interval(secs(3))
        .p_loss(0.2)
        .p_duplicate(0.3)
        .time_limit(secs(20))
        .seeds(0..20)
}

/// Asserts that at most a tenth of 200 runs of 10 s are inconclusive, with these faults.
#[track_caller]
pub(crate) fn few_runs_are_inconclusive<S: Default + 'static>(
    workload: impl Workload,
    faults: Faults,
) {
    let test = Test::new(workload).nodes(3).nemesis(faults);
    // Under faults, Raft founds its cluster only once all nodes have met.
    let tests = test.time_limit(secs(15)).seeds(0..200).run::<S>();
    println!("{}", tests.evidence());
    assert!(tests.count(Validity::True) >= 180, "{tests}");
    tests.assert_valid();
}

/// Asserts that a node without a disk loses acknowledged data.
#[track_caller]
pub(crate) fn forgets(tests: Tests) {
    let refused = tests.refused().map(Tested::validity);
    assert_eq!(refused, Some(Validity::False), "{tests}");
}
