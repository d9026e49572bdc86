//! The faults that the challenges must survive.

use glomer_workbench::faults::{
    Duplicate, Faults, Kill, Loss, OneWayPartition, Partition, Pause, Slow,
};
use glomer_workbench::verdict::Validity;
use glomer_workbench::workloads::Workload;
use glomer_workbench::{Test, Tested, Tests};

use glomer_runtime::sim::{Latency, ms, secs};

/// Returns the faults of the network alone.
pub(crate) fn network() -> Faults {
    (Partition, OneWayPartition, Loss, Duplicate, Slow).into()
}

/// Returns all faults: those of the network, and pauses, kills and lost disks. They may affect all
/// nodes at once, for the whole run.
pub(crate) fn all() -> Faults {
    let all = (
        Partition,
        OneWayPartition,
        Loss,
        Duplicate,
        Slow,
        Pause,
        Kill,
    );
    all.into()
}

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

/// Asserts that a node without a disk loses acknowledged data.
#[track_caller]
pub(crate) fn forgets(tests: Tests) {
    let refused = tests.refused().map(Tested::validity);
    assert_eq!(refused, Some(Validity::False), "{tests}");
}
