//! The steps of the epilogue.

use crate::faults::schedule::FinalCrash;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Clients retry the final reads that failed or lack something.
    Reread,
    /// One client of each node performs the probes.
    Probe,
    /// These clients read until they see what the probes wrote.
    ReadBack,
    /// These clients write again, for example to one of their new keys. Another `ReadBack` follows, and may lead
    /// to further writes.
    SecondWrite,
    /// The run waits for late replies.
    AwaitReplies,
    /// The nodes get their recovery time. A cluster may serve before it can spare a node, for example
    /// while it admits a member that lost its disk.
    Settle,
    /// One node is cut off, and the others perform the probes. They need not see each other's writes,
    /// because the lost node may be their hub.
    Failover { lost: usize, round: usize },
    /// The node stays cut off for the recovery time, so that a lease which it has granted runs out. That round follows.
    Outlast { lost: usize, round: usize },
    /// The network heals after a failed failover, and all nodes try the same again.
    Control,
    /// All nodes perform the probes after a failover or the crash of all nodes.
    ProbeAgain,
    /// One node performs the probes alone, so that no later write stores what its last one did not.
    LastWrite { writer: usize, crash: FinalCrash },
    /// All nodes are dead.
    PowerOff,
    /// The nodes restart.
    PowerOn,
}

impl Step {
    /// Returns whether clients read until they have seen all writes.
    pub(crate) fn reads(self) -> bool {
        matches!(self, Step::Reread | Step::ReadBack)
    }

    /// Returns whether the step only waits for its deadline.
    pub(crate) fn waits(self) -> bool {
        matches!(
            self,
            Step::AwaitReplies | Step::Settle | Step::Outlast { .. } | Step::PowerOff
        )
    }

    /// Describes the step for the progress line.
    pub(crate) fn activity(self) -> &'static str {
        match self {
            Step::Reread => "repeating final reads",
            Step::AwaitReplies => "waiting for late replies",
            Step::Settle => "recovering",
            _ => "probing",
        }
    }
}
