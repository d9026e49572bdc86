//! Runs replicas in a `Test`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::{Fault, LyingDisk, Wipe};
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::Run;
use glomer_engine::internal::drivers::run::Unsettled;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_engine::workloads::Workload;
use glomer_runtime::internal::ProgramExt;
use glomer_runtime::sim::{Program, Turn};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::edits::{Draw, Edits};
use super::failure::Kind;
use super::replicas::Replicas;
use super::{Replica, ReplicaNode, Rng};
use crate::case::Concurrency;
use crate::test::Programs;
use crate::{Test, Tests};

/// # Replicated data
impl Test {
    /// Creates a test in which clients edit [replicated data](crate::replica), on 3 nodes for 10 s. Start it
    /// with [`run_replicas_with`](Test::run_replicas_with).
    pub fn replicas() -> Test {
        let new = || Test::new(Edits::default());
        let mut test = new();
        test.defaults = new().nodes(3).time_limit(Duration::from_secs(10)).case;
        // A client stands for the one user of a replica, who is no part of the network.
        test.defaults.concurrency = Some(Concurrency::PerNode(1));
        test.defaults.lose_replies = Some(false);
        test
    }

    /// Runs a test of [`Test::replicas`] with a replica of the type `R` on each node, and with the edits that
    /// `draw` returns. A schedule stores them as JSON, so it stays the same when `draw` changes.
    ///
    /// # Panics
    /// If the test has another workload, a single node, a fault that loses data on disks, or a schedule with
    /// edits of another type, or if JSON would change an edit.
    #[track_caller]
    pub fn run_replicas_with<
        R: Replica<E>,
        E: PartialEq + Serialize + DeserializeOwned + 'static,
    >(
        self,
        draw: impl Fn(&Rng) -> E + Send + Sync + 'static,
    ) -> Tests {
        self.run_edits::<R, E>(Some(Arc::new(move |rng| to_json(&draw(rng)))))
    }

    /// Runs a test like [`run_replicas_with`](Test::run_replicas_with), for a replica that draws inside
    /// [`edit`](Replica::edit). An edit is then only a seed, so a stored failure may pass after `edit` changes.
    #[track_caller]
    pub fn run_replicas<R: Replica>(self) -> Tests {
        self.run_edits::<R, Rng>(None)
    }

    #[track_caller]
    fn run_edits<R: Replica<E>, E: DeserializeOwned + 'static>(
        mut self,
        draw: Option<Draw>,
    ) -> Tests {
        assert!(
            self.workload.name() == Edits::NAME,
            "replicas cannot run the workload {}; create the test with `Test::replicas()`",
            self.workload.name()
        );
        for fault in [Wipe.name(), LyingDisk.name()] {
            let mut planned = self
                .case
                .schedule
                .iter()
                .flat_map(|schedule| &schedule.faults);
            assert!(
                self.case.faults().all(|other| other.name() != fault)
                    && planned.all(|planned| planned.fault != fault),
                "replicas cannot run with the fault `{fault}`, because their nodes keep ids and updates on \
                 their disks; remove it from `nemesis` or from the schedule"
            );
        }
        let saves = Some(R::new(0).save().is_some());
        let edits = Edits { saves, draw };
        if let Some(Err(error)) = self
            .case
            .schedule
            .as_ref()
            .map(|schedule| edits.can_replay::<E>(schedule))
        {
            panic!("invalid schedule: {error}");
        }
        self.workload = AnyWorkload::new(edits);
        // The user's invariants come last, so that they never see a replica that has panicked.
        let of_user = std::mem::take(&mut self.invariants);
        // A schedule may bring the recovery time. `run_each` reports an invalid schedule.
        let is_deadline = self
            .whole_case()
            .is_ok_and(|(case, _)| case.recovery_time.is_some());
        let user_checks = self.user_checks.clone();
        let mut test = self
            .always(no_failure::<R, E>)
            .eventually(move |nodes| all_agree::<R, E>(nodes, is_deadline));
        test.invariants.extend(of_user);
        test.user_checks = user_checks;
        test.run_each(&|| Box::new(Nodes(Rc::new(RefCell::new(Replicas::<R, E>::new())))))
    }
}

/// Returns the JSON of an edit. Panics if the replica would get another edit, apart from the rounding of floats.
fn to_json<E: PartialEq + Serialize + DeserializeOwned>(edit: &E) -> String {
    let write = |edit: &E| {
        serde_json::to_string(edit).unwrap_or_else(|error| {
            panic!("an edit cannot be written as JSON: {error}; change its type")
        })
    };
    let json = write(edit);
    assert!(
        serde_json::from_str(&json).is_ok_and(|read: E| read == *edit || write(&read) != json),
        "the edit {json} does not survive JSON, which loses NaN, infinity, `Some(None)` and skipped fields; change its type"
    );
    json
}

/// Ends the run. [`Nodes::explain`] adds the words.
fn no_failure<R: Replica<E>, E>(_: &mut (), turn: &Turn<'_, ReplicaNode<R, E>>) {
    let failure = &turn.state.replicas.borrow().failure;
    assert!(
        failure
            .as_ref()
            .is_none_or(|failure| failure.kind == Kind::Apart)
    );
}

fn all_agree<R: Replica<E>, E: DeserializeOwned>(
    nodes: &BTreeMap<&str, &ReplicaNode<R, E>>,
    is_deadline: bool,
) {
    let any = nodes.values().next().expect("a node runs");
    let mut replicas = any.replicas.borrow_mut();
    replicas.check_end(is_deadline);
    assert!(replicas.failure.is_none());
}

/// The nodes of one run.
struct Nodes<R: Replica<E>, E>(Rc<RefCell<Replicas<R, E>>>);

impl<R: Replica<E>, E: DeserializeOwned + 'static> Programs for Nodes<R, E> {
    fn for_node(&self, _: usize) -> Program {
        let replicas = Rc::clone(&self.0);
        Program::of_part(move |init| ReplicaNode::new(init, Rc::clone(&replicas)))
    }

    fn explain(&self, run: &mut Run, shrinks: bool) {
        let replicas = self.0.borrow();
        let Some(failure) = &replicas.failure else {
            if let count @ 1.. = replicas.unsure_checks {
                run.warnings.push(format!("`check_value` could not judge some values ({count}), because only the library knows which of their \
                     edits `saw` each other; correct libraries have such values, too, and a lower rate makes them rarer"));
            }
            if replicas.is_late {
                run.doubts.push("the replicas agreed only after further syncs, because each sync brings so little".to_owned());
            }
            return;
        };
        let message = replicas.explain(failure, shrinks);
        if let (Some(problem), Some(turn), false) = (
            &mut run.problem,
            &mut run.violation,
            failure.kind == Kind::Apart,
        ) {
            let place = failure.kind.location().to_owned();
            problem.kind = ProblemKind::Invariant { message, place };
            turn.explains_itself = true;
            turn.states = Vec::new();
            run.unsettled = None;
        } else {
            // Invariants do not see a failure in the last check, or during the probes.
            run.unsettled.insert(Unsettled::default()).message = message;
        }
    }
}
