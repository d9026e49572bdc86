//! The workload: clients ask their nodes for random edits, and to save and load.

use std::time::Duration;

use super::node::{ReplicaEdit, ReplicaSave};
use crate::prelude::*;

/// The share of the operations that save and load a replica.
const SAVES: f64 = 0.1;

#[derive(Clone)]
pub(super) struct Edits {
    /// Whether the library can save. `None` until the test has its replicas.
    pub(super) saves: Option<bool>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Op {
    /// The seed belongs to the operation, so that an edit stays similar when shrinking removes others.
    Edit {
        seed: u32,
    },
    Save,
}

impl Workload for Edits {
    const NAME: &'static str = "replica";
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
        Some(match self.saves == Some(true) && cx.rng.chance(SAVES) {
            true => Op::Save,
            false => Op::Edit { seed },
        })
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<bool, Error> {
        match *op {
            Op::Edit { seed } => client.call(ReplicaEdit { seed }).await,
            Op::Save => client.call(ReplicaSave {}).await.map(|()| false),
        }
    }

    fn probe(&mut self, node: usize, done: usize) -> Option<Op> {
        (done == 0).then_some(Op::Edit { seed: node as u32 })
    }

    /// A node replies without asking its peers.
    fn timeout(&self) -> Duration {
        Duration::from_secs(1)
    }

    /// The invariants compare the values, which shows nothing if these never change.
    fn check(&self, history: &TypedHistory<Op, bool>) -> Verdict {
        if self.saves.is_none() {
            return Verdict::unknown(
                "a test of `Test::replicas` needs `run_replicas` instead of `run`",
            );
        }
        match history.iter().any(|it| it.output() == Some(&true)) {
            true => Verdict::new(true),
            false if history.iter().all(|it| it.output().is_none()) => {
                Verdict::inconclusive("no edit succeeded")
            }
            false => Verdict::inconclusive(
                "no edit changed the value of its replica; check that `Replica::value` returns what \
                 `Replica::edit` changes",
            ),
        }
    }
}
