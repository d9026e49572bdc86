//! The record of the liveness check that ends a run.

use glomer_checkers_core::history::History;
use glomer_checkers_core::verdict::Verdict;
use serde::{Deserialize, Serialize};

/// What happened after the main phase and its final reads, where a run's history and figures end.
/// On a healed network, clients retry the incomplete final reads, and then probe each node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Epilogue {
    /// When the main phase and its final reads ended, in ns on the history's clock. `None` if the
    /// run ended there or earlier.
    pub cut: Option<i64>,
    /// The epilogue's entries. Their indices continue those of the run's history.
    #[serde(skip)]
    pub history: History,
    /// Whether the run got as far as its probes.
    pub has_probed: bool,
    /// The nodes that missed the deadline.
    pub stuck: Vec<Stuck>,
    /// The node whose final read lacked something for the longest time, and then returned it.
    pub late: Option<Late>,
    /// The checker's warnings, if it accepts the history only with the retried final reads.
    #[doc(hidden)]
    pub accepted: Option<Vec<String>>,
    /// The checker's verdict, if the epilogue's operations show a safety violation.
    #[serde(skip)]
    #[doc(hidden)]
    pub refuted: Option<Verdict>,
    /// Number of nodes that never returned another node's write, where the workload does not
    /// guarantee that they do.
    #[doc(hidden)]
    pub isolated: usize,
    /// The liveness caveats, if the run was stored by a version without an epilogue.
    #[serde(skip)]
    #[doc(hidden)]
    pub former_doubts: Option<Vec<String>>,
}

/// A node that did not serve an operation on a healed network.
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

/// A final read that was complete only when it was retried.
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
