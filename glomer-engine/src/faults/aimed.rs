use std::fmt;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::Host;

use super::grudge::isolation;
use super::plan::Plan;
use super::{Effect, Fault, Hold, Kill, Needs, Partition, Pause, Strike};

/// A fault that targets a node because of its state, such as the leader. It needs a `Test`.
///
/// Each time, the fault draws one of the running nodes that meet its condition. If no node does, it
/// has no effect that time. A schedule names the node, so a replay targets that node whatever its
/// state.
///
/// ```
/// use glomer_test::faults::{Aimed, Fault};
///
/// struct Raft {
///     leads: bool,
/// }
///
/// let fault = Aimed::isolate("leader", |raft: &Raft| raft.leads);
/// assert_eq!(fault.name(), "isolate-leader");
/// ```
#[derive(Clone)]
pub struct Aimed {
    name: String,
    harm: Harm,
    targets: Arc<Targets>,
}

/// Returns the nodes that meet a condition.
type Targets = dyn Fn(&Host) -> Vec<usize> + Send + Sync;

#[derive(Clone, Copy)]
enum Harm {
    Kill,
    Pause,
    Isolate,
    Hold,
}

impl Aimed {
    /// The value of [`hold`](Aimed::hold) in the history, on which schedules rely.
    pub(super) const HOLD_TARGET: &str = "hold-one";

    /// Returns the fault `kill-ROLE`, which kills a node that has the role, and restarts it later.
    pub fn kill<S: 'static>(
        role: &str,
        has_role: impl Fn(&S) -> bool + Send + Sync + 'static,
    ) -> Aimed {
        Aimed::new(format!("kill-{role}"), Harm::Kill, has_role)
    }

    /// Returns the fault `pause-ROLE`, which pauses a node that has the role, and resumes it later.
    pub fn pause<S: 'static>(
        role: &str,
        has_role: impl Fn(&S) -> bool + Send + Sync + 'static,
    ) -> Aimed {
        Aimed::new(format!("pause-{role}"), Harm::Pause, has_role)
    }

    /// Returns the fault `isolate-ROLE`, which partitions a node that has the role from all other
    /// nodes.
    pub fn isolate<S: 'static>(
        role: &str,
        has_role: impl Fn(&S) -> bool + Send + Sync + 'static,
    ) -> Aimed {
        Aimed::new(format!("isolate-{role}"), Harm::Isolate, has_role)
    }

    /// Returns the fault `hold-ROLE`, which holds all messages from and to a node that has the role, and
    /// delivers them when the fault ends.
    pub fn hold<S: 'static>(
        role: &str,
        has_role: impl Fn(&S) -> bool + Send + Sync + 'static,
    ) -> Aimed {
        Aimed::new(format!("hold-{role}"), Harm::Hold, has_role)
    }

    fn new<S: 'static>(
        name: String,
        harm: Harm,
        has_role: impl Fn(&S) -> bool + Send + Sync + 'static,
    ) -> Aimed {
        Aimed {
            name,
            harm,
            targets: Arc::new(move |host| host.nodes_where(&has_role)),
        }
    }
}

impl fmt::Debug for Aimed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Aimed").field(&self.name).finish()
    }
}

impl Fault for Aimed {
    fn name(&self) -> &str {
        &self.name
    }

    fn about(&self) -> &str {
        "a node is killed, paused or isolated because of its state"
    }

    fn needs(&self) -> Needs {
        Needs::NodesInProcess
    }

    /// Without a target, the fault has no effect.
    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: Vec::new(),
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        match self.harm {
            Harm::Kill => Kill.end(plan),
            Harm::Pause => Pause.end(plan),
            Harm::Isolate => Partition.end(plan),
            Harm::Hold => Hold.end(plan),
        }
    }

    fn is_aimed(&self) -> bool {
        true
    }

    fn targets(&self, host: &Host) -> Vec<usize> {
        (self.targets)(host)
    }

    fn begin_at(&self, node: usize, plan: &Plan, _: &Rng) -> Strike {
        let effect = match self.harm {
            Harm::Kill => Effect::Kill(node),
            Harm::Pause => Effect::Pause(node),
            Harm::Isolate => Effect::Partition(isolation(node, plan.setting.nodes.len())),
            Harm::Hold => Effect::Hold(isolation(node, plan.setting.nodes.len())),
        };
        let target = match self.harm {
            Harm::Hold => Aimed::HOLD_TARGET,
            _ => "one",
        };
        Strike {
            value: Edn::kw(target),
            effects: vec![effect],
            done: None,
        }
    }
}
