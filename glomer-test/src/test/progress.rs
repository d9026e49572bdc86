//! What must hold after the faults have ended.

use std::collections::BTreeMap;
use std::sync::Arc;

use glomer_runtime::sim::Invariant;

use super::Test;

impl Test {
    /// Requires that every node completes operations again after the faults have ended.
    ///
    /// The nodes get the [recovery time](Test::recovery_time) on a calm network: without loss or copies,
    /// and with a latency of at most 5 ms. Then each node must complete the
    /// [probes](crate::workloads::Workload::probe) of the workload before 10 of them have failed.
    /// `lin-kv` and the workloads of transactions have probes. With other workloads, the test fails.
    pub fn require_progress(mut self) -> Test {
        self.given.push("require-progress");
        self.plan.setting.requires_progress = true;
        self
    }

    /// Adds a check that must hold after the faults have ended and the nodes had their
    /// [recovery time](Test::recovery_time) on a calm network. It runs before the final operations.
    ///
    /// `check` gets the states of the running nodes by their names, and panics if something is wrong. If no
    /// node has the state type `S`, the test fails.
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
    pub fn eventually<S: 'static>(
        mut self,
        check: impl Fn(&BTreeMap<&str, &S>) + Send + Sync + 'static,
    ) -> Test {
        let check = Arc::new(check);
        self.given.push("eventually");
        self.plan.setting.calms_down = true;
        self.invariants.push(Arc::new(move || {
            let check = Arc::clone(&check);
            Invariant::eventually(move |states: &BTreeMap<&str, &S>| check(states))
        }));
        self
    }
}
