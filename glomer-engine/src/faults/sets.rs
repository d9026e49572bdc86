//! Sets of faults with a short name.

use std::borrow::Cow;
use std::fmt;
use std::sync::{Arc, LazyLock};

use glomer_runtime::Rng;

use super::plan::Plan;
use super::rounds::CutKind;
use super::{
    Duplicate, Fault, Faults, Hold, Kill, LateCopy, Loss, Needs, OneWayPartition, Partition, Pause,
    PowerLoss, Slow, Strike,
};

const ALL: &str = "all";

/// Returns all faults of the network, as `--nemesis network` does: [`Partition`], [`OneWayPartition`],
/// [`Loss`], [`Duplicate`], [`Slow`], [`Hold`] and [`LateCopy`].
///
/// A set fits any cluster, so a test warns of its idle faults only if the nodes send each other no message. A tuple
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
    [("network", network()), (ALL, all())]
}

impl Faults {
    /// Returns these faults for programs under the tracer, where the set [`all`] also has [`PowerLoss`].
    #[doc(hidden)]
    pub fn under_tracer(&self) -> Option<Faults> {
        let has_all = self.words().contains(&ALL) && self.named(PowerLoss.name()).is_none();
        has_all.then(|| (self.clone(), set_of(PowerLoss.into())).into())
    }

    /// Returns the words of `--nemesis` for those of the faults that it offers. A whole set keeps its name.
    #[doc(hidden)]
    pub fn words(&self) -> Vec<&str> {
        let is_whole = |set: &Faults| {
            let mut members = self.iter().filter(|fault| fault.is_of_set());
            members.all(|fault| set.named(fault.name()).is_some() || fault.needs_tracer())
                && set.iter().all(|fault| self.named(fault.name()).is_some())
        };
        static SETS: LazyLock<[(&str, Faults); 2]> = LazyLock::new(by_name);
        let set = SETS.iter().find(|(_, set)| is_whole(set));
        let mut words: Vec<&str> = Vec::new();
        for fault in self.iter().filter(|fault| fault.is_offered()) {
            if let Some((name, _)) = set
                && fault.is_of_set()
            {
                if !words.contains(name) {
                    words.push(name);
                }
            } else {
                words.push(fault.name());
            }
        }
        words
    }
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

    fn ignores_targets(&self) -> bool {
        self.0.ignores_targets()
    }

    fn may_kill_all(&self, plan: &Plan) -> bool {
        self.0.may_kill_all(plan)
    }

    fn cut_kind(&self) -> Option<CutKind> {
        self.0.cut_kind()
    }

    fn needs_tracer(&self) -> bool {
        self.0.needs_tracer()
    }

    fn drops_unsynced(&self) -> bool {
        self.0.drops_unsynced()
    }

    fn is_offered(&self) -> bool {
        self.0.is_offered()
    }

    fn is_of_set(&self) -> bool {
        true
    }
}
