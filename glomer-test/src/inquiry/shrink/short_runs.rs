//! Draws short runs, in which a failure may show again with far fewer operations and faults.

use std::fmt;
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use serde::{Deserialize, Serialize};

use crate::case::{Case, Concurrency};
use crate::judge::Trial;

/// Long enough for a few elections, even with Maelstrom's timeouts.
const LENGTH: Duration = Duration::from_secs(8);
/// Number of runs with that length. Later ones are twice as long, which `primary-adds-lagging-backup` needs.
const SHORTEST: usize = 40;
/// The smallest cluster with a majority that can spare a node.
pub(super) const FEW_NODES: usize = 3;

/// The short run from which a smallest run was shrunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Origin {
    seed: u64,
}

impl Origin {
    pub(super) fn new(plan: &Plan) -> Origin {
        Origin { seed: plan.seed }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Shown: a smaller, similar failure, with seed {}.",
            self.seed
        )
    }
}

/// The short runs for a failed one.
pub(super) struct ShortRuns<'a> {
    /// The case of the user, without a schedule.
    pub(super) given: Case,
    pub(super) whole: &'a Trial,
    pub(super) keeps_nodes: bool,
    pub(super) max_length: Duration,
}

impl ShortRuns<'_> {
    /// Maximum number of short runs, however few turns they take.
    pub(super) const MAX: usize = 2_000;

    /// Returns the run with this index, unless the workload cannot run with its settings.
    ///
    /// Every second run keeps the settings that the failed seed drew, and the others draw their own. Of five bugs
    /// in Zab, each half found one that the other missed.
    pub(super) fn draw(&self, index: usize) -> Option<(Case, Plan)> {
        let workload = &self.whole.plan.workload;
        let seed = self.whole.seed.wrapping_add(1 + index as u64);
        let length = if index < SHORTEST { LENGTH } else { 2 * LENGTH };
        if index.is_multiple_of(2) {
            let case = self.shortened(self.given.clone(), length);
            case.of_seed(workload, seed).ok()
        } else {
            let case = self.shortened(self.whole.case.clone(), length);
            let plan = case.plan(workload, seed).ok()?;
            Some((case, plan))
        }
    }

    fn shortened(&self, case: Case, length: Duration) -> Case {
        let plan = &self.whole.plan;
        let all = &plan.setting.nodes;
        let few = &all[..all.len().min(FEW_NODES)];
        let mut client_nodes = case.client_nodes.iter().flatten();
        let needs_all = self.keeps_nodes || client_nodes.any(|node| !few.contains(node));
        let nodes = if needs_all { all } else { few };

        let concurrency = match case.concurrency {
            Some(Concurrency::Total(clients)) if case.client_nodes.is_none() => Some(
                Concurrency::Total((clients * nodes.len()).div_ceil(all.len())),
            ),
            concurrency => concurrency,
        };
        // The command takes only whole seconds.
        let max_length = Duration::from_secs(self.max_length.as_secs() + 1).min(plan.time_limit);
        Case {
            nodes: Some(nodes.to_vec()),
            node_count: None,
            concurrency,
            time_limit: Some(length.min(max_length)),
            schedule: None,
            ..case
        }
    }
}
