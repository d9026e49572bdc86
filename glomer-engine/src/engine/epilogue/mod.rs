//! The record of the liveness check that ends a run.

pub(super) mod probing;
pub(super) mod step;

use std::collections::BTreeSet;

use glomer_checkers_core::history::History;
use glomer_checkers_core::verdict::Verdict;
use serde::{Deserialize, Serialize};

use crate::engine::record::shortcuts::Shortcuts;
use crate::engine::watch::loops::Loop;

/// What happened after the main phase, where a run's history and figures end.
/// On a healed network, clients retry the incomplete final reads, and then probe each node. The run
/// may then test failover, and a crash of all nodes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Epilogue {
    /// When the main phase ended, in ns on the history's clock. `None` if the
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
    /// Number of times that a node was cut off, and the others served their probes.
    pub failovers: usize,
    /// The last node that was cut off.
    pub failover: Option<Failover>,
    /// When the run killed all nodes after an acknowledged write, in ns on the history's clock.
    pub power_loss: Option<i64>,
    /// Whether the fault `power-loss` dropped their unsynced writes then.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub drops_unsynced: bool,
    /// The requests that timed out before a fault affected a message or a process, and still lacked a reply
    /// at the deadline although their node kept running. The earliest comes first.
    pub unanswered: Vec<SentRequest>,
    /// Whether something other than a fault or a node may have lost requests or replies, such as an outage of NATS.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[doc(hidden)]
    pub has_outside_loss: bool,
    /// For each request type that never succeeded: the main-phase requests that nodes did not
    /// understand, or answered with a malformed reply.
    pub unusable: Vec<FailedRequests>,
    /// The indices of the main-phase operations that never ended on a healed network, if the run requires progress.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[doc(hidden)]
    pub endless: BTreeSet<usize>,
    /// The type of the first request whose reply came so late that Maelstrom would stop reading the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub late_reply: Option<String>,
    /// Whether a reply came during the epilogue, after its client had given up. Its node is slow, and not deadlocked.
    #[serde(skip)]
    #[doc(hidden)]
    pub has_late_replies: bool,
    /// The most frequent message type of a loop that still ran when the run ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub unfinished_loop: Option<String>,
    /// The loops of stuck nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub loops: Vec<Loop>,
    /// The shortcuts of the whole run, which may be why a node is late or stuck.
    #[serde(skip_serializing_if = "Shortcuts::is_default")]
    #[doc(hidden)]
    pub shortcuts: Shortcuts,
    /// Whether `--eventually` did not run, because the last state of a node is not JSON.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[doc(hidden)]
    pub has_unreadable_state: bool,
    /// The checker's warnings, if it accepts the history only with the retried final reads.
    #[doc(hidden)]
    pub accepted: Option<Vec<String>>,
    /// The checker's verdict, if the epilogue's operations show a safety violation.
    #[serde(skip)]
    #[doc(hidden)]
    pub refuted: Option<Verdict>,
    /// Number of nodes that never returned the write of another node's probe, where the workload does not
    /// guarantee that they do.
    #[doc(hidden)]
    pub isolated: usize,
    /// The first node that lacked such a write or one of the main phase, or that missed an edge case.
    #[doc(hidden)]
    pub first_isolated: Option<Stuck>,
}

impl Epilogue {
    /// Returns whether the first probes passed, and the run then cut off a node or killed all nodes.
    #[doc(hidden)]
    pub fn had_outage(&self) -> bool {
        self.failover.is_some() || self.power_loss.is_some()
    }

    /// Returns since when the nodes had the conditions under which they got stuck or the run ended, in ns.
    #[doc(hidden)]
    pub fn last_change(&self) -> Option<i64> {
        let failover = self.failover.as_ref();
        let failover = failover.map(|failover| match failover.healed {
            Some(healed) if !failover.is_to_blame => healed,
            _ => failover.start,
        });
        self.power_loss.or(failover).or(self.cut)
    }

    /// Returns the failover during which the stuck nodes served nothing, if they recovered after it.
    #[doc(hidden)]
    pub fn failed_failover(&self) -> Option<&Failover> {
        self.failover
            .as_ref()
            .filter(|failover| failover.is_to_blame)
    }
}

/// A period in which one node was cut off from its peers. Times are in ns on the history's clock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Failover {
    /// Name of the node.
    pub node: String,
    /// Whether the node could still send.
    pub is_one_way: bool,
    /// When the period began.
    pub start: i64,
    /// When the network healed. `None` if the run ended first.
    pub healed: Option<i64>,
    /// Whether other nodes were stuck during the period, and served again after it.
    pub is_to_blame: bool,
}

/// Client requests that failed in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FailedRequests {
    /// Their number.
    pub count: usize,
    /// The earliest one.
    pub first: SentRequest,
}

/// A client request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SentRequest {
    /// The index of its operation's invocation.
    pub operation: usize,
    /// The node that it went to.
    pub node: String,
    /// Its message type.
    pub kind: String,
}

/// A node that did not serve an operation of the epilogue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Stuck {
    /// Name of the node.
    pub node: String,
    /// The indices of the invocations of all tries.
    pub tries: Vec<usize>,
    /// What the last reply lacks, such as `value 5`. `None` if the last try failed, unless it tested an edge case.
    pub lacks: Option<String>,
    /// The index of the operation that wrote it, or of each that may have.
    #[serde(default)]
    pub writes: Vec<usize>,
    /// Whether the value of that operation shows which messages carried the write.
    #[serde(default)]
    #[doc(hidden)]
    pub has_unique_value: bool,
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
