//! The record of the experiment that ends a run.

use glomer_checkers_core::history::History;
use glomer_checkers_core::verdict::Verdict;
use serde::{Deserialize, Serialize};

/// What happened after the *cut*, at which a run's history and figures end. On a calm network, clients
/// repeat the final reads that lack something, and then probe each node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Epilogue {
    /// Time of the cut in ns, on the scale of the history. `None` if the run ended there, or earlier.
    pub cut: Option<i64>,
    /// The entries after the cut. Their indices continue those of the run's history.
    #[serde(skip)]
    pub history: History,
    /// Whether the run got as far as its probes.
    pub has_probed: bool,
    /// The nodes that missed the deadline.
    pub stuck: Vec<Stuck>,
    /// The node whose final read lacked something for the longest time, and then returned it.
    pub late: Option<Late>,
    /// The checker's warnings, if it accepts the history only with the repeated final reads.
    #[doc(hidden)]
    pub accepted: Option<Vec<String>>,
    /// The checker's verdict, if operations after the cut show a broken promise.
    #[serde(skip)]
    #[doc(hidden)]
    pub refuted: Option<Verdict>,
    /// Number of nodes that never showed a write of another node, which the workload does not promise.
    #[doc(hidden)]
    pub isolated: usize,
    /// The doubts about progress, if a version without this experiment stored the run.
    #[serde(skip)]
    #[doc(hidden)]
    pub former_doubts: Option<Vec<String>>,
}

/// A node that did not serve an operation on a calm network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Stuck {
    /// Name of the node.
    pub node: String,
    /// The indices of the invocations of all tries.
    pub tries: Vec<usize>,
    /// What the last reply lacks, such as `value 5`. `None` if the last try failed.
    pub lacks: Option<String>,
}

/// A final read that was complete only when it was repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Late {
    /// Name of the node.
    pub node: String,
    /// What the read lacked, such as `value 5`.
    pub lacked: String,
    /// Time of the complete read in ns, on the scale of the history.
    pub time: i64,
}
