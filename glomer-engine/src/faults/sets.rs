//! Sets of faults with a short name.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use glomer_runtime::Rng;

use super::plan::Plan;
use super::{
    Duplicate, Fault, Faults, Hold, Kill, LateCopy, Loss, Needs, OneWayPartition, Partition, Pause,
    Slow, Strike,
};

/// Returns all faults of the network, as `--nemesis network` does: [`Partition`], [`OneWayPartition`],
/// [`Loss`], [`Duplicate`], [`Slow`], [`Hold`] and [`LateCopy`].
///
/// A set fits any cluster, so a test does not warn if some of its faults find nothing to strike. A tuple
/// adds further faults: `(faults::network(), Pause)`.
pub fn network() -> Faults {
    let faults = (
        Partition,
        OneWayPartition,
        Loss,
        Duplicate,
        Slow,
        Hold,
        LateCopy,
    );
    set_of(faults.into())
}

/// Returns the faults of the [`network`] with [`Pause`] and [`Kill`], as `--nemesis all` does. Disks and
/// clocks stay intact.
pub fn all() -> Faults {
    (network(), set_of((Pause, Kill).into())).into()
}

/// Returns the sets that `--nemesis` offers, with their names.
pub(super) fn by_name() -> [(&'static str, Faults); 2] {
    [("network", network()), ("all", all())]
}

fn set_of(faults: Faults) -> Faults {
    let member = |fault: &Arc<dyn Fault>| Arc::new(Member(fault.clone())) as Arc<dyn Fault>;
    faults.iter().map(member).collect()
}

/// A fault of a set, which the user has not named. It is not aimed.
struct Member(Arc<dyn Fault>);

impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Fault for Member {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn about(&self) -> &str {
        self.0.about()
    }

    fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
        self.0.functions()
    }

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        self.0.begin(plan, rng)
    }

    fn end(&self, plan: &Plan) -> Strike {
        self.0.end(plan)
    }

    fn is_of_set(&self) -> bool {
        true
    }
}
