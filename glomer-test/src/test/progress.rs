//! Liveness: what must hold after the faults have ended.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::checker::Availability;
use glomer_engine::faults::schedule::TestCheck;
use glomer_runtime::sim::{CheckedState, Invariant};

use super::Test;

/// # Liveness checks
impl Test {
    /// Fails the test unless every node serves its [probes](Test::probes). Default: a node that passes none for 30 s
    /// fails the test, unless it refuses them with an error while another node serves, as a follower may.
    ///
    /// The checks of [`judge`](Test::judge) then also see the probes. If the workload has no probes, the test fails.
    pub fn require_progress(mut self) -> Test {
        self.case.require_progress = Some(true);
        self
    }

    /// Fails the test unless the cluster keeps serving without any one of its nodes. This implies
    /// [`require_progress`](Test::require_progress). Default: off, because a single owner is a legitimate design.
    ///
    /// After the probes, each node in turn stops receiving from its peers. Then each in turn is cut off in both
    /// directions. Each time, the other nodes must serve the probes, and then the network heals.
    ///
    /// With a single node, the test fails. A protocol that needs a majority needs at least three.
    pub fn require_failover(mut self) -> Test {
        self.case.require_failover = Some(true);
        self
    }

    /// Sets whether each run ends with a liveness check on a healed network: clients retry the
    /// final reads that lack something, and then perform the
    /// [probes](crate::workloads::Workload::probe) at each node. Default: `true`, except with
    /// [`exhaustive`](Test::exhaustive). Without them, a stuck node passes, as under Maelstrom.
    pub fn probes(mut self, are_on: bool) -> Test {
        self.case.probes = Some(are_on);
        self
    }

    /// Adds a liveness check, which must hold after the faults have ended and the nodes have had
    /// their [recovery time](Test::recovery_time) on a healed network. It runs before the final
    /// operations.
    ///
    /// `check` gets the states of the running nodes by their names, and panics if something is wrong. If no
    /// node has the state type `S`, the test fails. With [`dyn Any`](CheckedState), it gets the states of all roles.
    ///
    /// Shrinking keeps all nodes for this check, but may shorten the run. So the check must not depend on the
    /// time limit.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// # use glomer_runtime::prelude::*;
    /// use glomer_test::{Test, workloads};
    /// # #[derive(Default)]
    /// # struct Raft { leads: bool }
    /// # #[handler("init")]
    /// # fn init(raft: &mut Raft, cx: &Context) { raft.leads = cx.node_id() == "n0" }
    /// # #[handler("echo", reply = "echo")]
    /// # fn echo(_: &Raft, echo: String) -> String { echo }
    ///
    /// Test::new(workloads::Echo)
    ///     .eventually(|states: &BTreeMap<&str, &Raft>| {
    ///         let leaders = states.values().filter(|raft| raft.leads);
    ///         assert_eq!(leaders.count(), 1, "the cluster needs one leader");
    ///     })
    /// #   .seeds(0..2)
    ///     .run::<Raft>()
    ///     .assert_valid();
    /// ```
    pub fn eventually<S: CheckedState + ?Sized>(
        mut self,
        check: impl Fn(&BTreeMap<&str, &S>) + Send + Sync + 'static,
    ) -> Test {
        let check = Arc::new(check);
        self.user_checks.push(TestCheck::Eventually);
        self.case.calms_down = true;
        self.invariants.push(Arc::new(move || {
            let check = Arc::clone(&check);
            Invariant::eventually(move |states: &BTreeMap<&str, &S>| check(states))
        }));
        self
    }

    /// Sets the time that nodes have to recover from faults before the final operations. A value that
    /// arrives later fails the test. Default: 10 s, and a late value only gets a warning.
    pub fn recovery_time(mut self, time: Duration) -> Test {
        self.case.recovery_time = Some(time);
        self
    }

    /// Sets the fraction of operations that must succeed.
    pub fn availability(mut self, availability: Availability) -> Test {
        self.case.availability = Some(availability);
        self
    }
}
