//! The workload: clients ask their nodes for random edits, and to save and load.

use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::workloads::{Notation, NotedOp};
use serde::de::DeserializeOwned;

use super::Rng;
use super::node::{ReplicaEdit, ReplicaRead, ReplicaSave};
use super::replicas::read_edit;
use crate::internal::REPLICA_WORKLOAD;
use crate::prelude::*;

/// The share of the operations that save and load a replica.
const SAVES: f64 = 0.1;

/// Draws a named edit, as JSON.
pub(super) type Draw = Arc<dyn Fn(&Rng) -> String + Send + Sync>;

#[derive(Clone, Default)]
pub(super) struct Edits {
    /// Whether the library can save. `None` until the test has its replicas.
    pub(super) saves: Option<bool>,
    /// `None` if an edit is only a seed.
    pub(super) draw: Option<Draw>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Op {
    /// The seed belongs to the operation, so that an edit stays similar when shrinking removes others.
    Edit {
        seed: u32,
    },
    NamedEdit {
        /// As a JSON string, an edit keeps all its numbers and keys in each format of a run.
        edit: String,
        /// Decides only how the update travels to the peers.
        seed: u32,
    },
    Save,
    /// The probe. It makes no edit, because the replay of a schedule must not depend on the drawing of edits.
    Read,
}

impl Edits {
    fn edit(&self, seed: u32) -> Op {
        let edit = self
            .draw
            .as_ref()
            .map(|draw| draw(&Rng::seeded(seed.into())));
        edit.map_or(Op::Edit { seed }, |edit| Op::NamedEdit { edit, seed })
    }

    /// Checks that the edits of a schedule have the type `E`. With other edits, its failure might pass.
    pub(super) fn can_replay<E: DeserializeOwned>(
        &self,
        schedule: &Schedule,
    ) -> Result<(), String> {
        for planned in &schedule.operations {
            let op = Op::read(&Notation::new(&*planned.f, planned.value.clone()));
            match (op, &self.draw) {
                (Ok(Op::NamedEdit { edit, .. }), Some(_)) => drop(read_edit::<E>(&edit)?),
                (Ok(Op::NamedEdit { .. }), None) => {
                    Err("its edits have names; use `run_replicas_with`")?
                }
                (Ok(Op::Edit { .. }), Some(_)) => {
                    Err("its edits are seeds; use `run_replicas`, or search again")?
                }
                // The run's plan rejects all other invalid operations.
                _ => {}
            }
        }
        Ok(())
    }
}

impl Workload for Edits {
    const NAME: &'static str = REPLICA_WORKLOAD;
    const ABOUT: &'static str = "Clients edit replicated data; all replicas must converge";
    type Op = Op;
    /// Whether the operation changed the value.
    type Output = bool;
    type Session = ();

    fn can_run(setting: &Setting) -> Result<(), String> {
        match setting.nodes.len() {
            0 | 1 => Err("the checks compare replicas; use at least 2 nodes".to_owned()),
            _ => Ok(()),
        }
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        let seed = cx.rng.next_u64() as u32;
        Some(if self.saves == Some(true) && cx.rng.chance(SAVES) {
            Op::Save
        } else {
            self.edit(seed)
        })
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<bool, Error> {
        let (edit, seed) = match op.clone() {
            Op::NamedEdit { edit, seed } => (edit, seed),
            // An `Rng` reads its seed from JSON.
            Op::Edit { seed } => (seed.to_string(), seed),
            Op::Read => return client.call(ReplicaRead {}).await.map(|()| false),
            Op::Save => return client.call(ReplicaSave {}).await.map(|()| false),
        };
        client.call(ReplicaEdit { seed, edit }).await
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
        (done == 0).then_some(Op::Read)
    }

    /// A node replies without asking its peers.
    fn timeout(&self) -> Duration {
        Duration::from_secs(1)
    }

    /// The invariants compare the values, so a run in which no value changes is inconclusive.
    fn check(&self, history: &TypedHistory<Op, bool>) -> Verdict {
        if self.saves.is_none() {
            return Verdict::unknown(
                "a test of `Test::replicas` needs `run_replicas_with` instead of `run`",
            );
        }
        if history.iter().any(|op| op.output() == Some(&true)) {
            Verdict::new(true)
        } else if history.iter().all(|op| op.output().is_none()) {
            Verdict::inconclusive("no edit succeeded")
        } else {
            Verdict::inconclusive(
                "no edit changed the value of its replica; check that `Replica::value` returns what \
                 `Replica::edit` changes",
            )
        }
    }
}
