//! The end of a run that demands progress: a calm network, and probes at each node.

use std::time::Duration;

use glomer_runtime::sim::Latency;

use super::{Engine, Phase};
use crate::faults::plan::Plan;
use crate::history::{History, OpType, Process};
use crate::workloads::FinalContext;
use crate::workloads::run::{FinalChoice, WorkloadRun};

/// Maximum latency of a calm network.
const CALM_LATENCY: Duration = Duration::from_millis(5);

/// Number of failed probes after which a node has made no progress.
const TRIES: u32 = 10;

/// Time between two tries.
const PAUSE: Duration = Duration::from_secs(1);

impl Engine {
    /// Returns whether the nodes recover on a calm network.
    pub(super) fn calms_down(&self) -> bool {
        self.plan.setting.calms_down || self.plan.setting.requires_progress
    }

    /// Ends the loss, the copies and the long latencies that last the whole run, if the plan asks for it.
    /// Returns when the recovery time begins: the network is calm only after its last slow message.
    pub(super) fn calm_down(&mut self, now: Duration) -> Duration {
        if !self.calms_down() {
            return now;
        }
        let latency = self.plan.latency.mean().min(CALM_LATENCY);
        self.network.set_latency(Latency::constant(latency));
        self.network.set_loss(0.0);
        self.network.set_duplicate(0.0);
        let last = self.network.last_due();
        last.filter(|due| *due > now + CALM_LATENCY).unwrap_or(now)
    }

    /// Makes a run that calms down wait at the end of the recovery time, until the driver has looked at the nodes.
    pub fn wait_after_recovery(&mut self) {
        self.waits_after_recovery = self.plan.setting.calms_down;
    }

    /// Returns whether the run waits at the end of the recovery time, and lets it continue.
    pub fn continue_after_recovery(&mut self, now: Duration) -> bool {
        matches!(self.phase, Phase::Recovering(until) if until <= now)
            && std::mem::take(&mut self.waits_after_recovery)
    }
}

/// Returns the next step of a thread in a final phase of probes. The first thread of each node probes it.
pub(super) fn probe(
    workload: &mut dyn WorkloadRun,
    plan: &Plan,
    history: &History,
    cx: &FinalContext<'_>,
) -> Result<FinalChoice, String> {
    let (nodes, threads) = (plan.setting.nodes.len(), plan.setting.concurrency);
    if cx.thread >= nodes {
        return Ok(FinalChoice::Done);
    }
    let probes = history.0.iter().rev().take_while(|op| op.is_final);
    let succeeded = probes.filter(|op| {
        let is_own =
            matches!(op.process, Process::Client(it) if it as usize % threads == cx.thread);
        is_own && op.kind == OpType::Ok
    });
    let succeeded = succeeded.count();
    let failed = (cx.done - succeeded) as u32;
    // Nodes take turns, so that their transactions do not conflict each time.
    let due = PAUSE * failed + PAUSE * cx.thread as u32 / nodes as u32;
    if failed >= TRIES {
        Ok(FinalChoice::Done)
    } else if cx.elapsed < due {
        Ok(FinalChoice::Wait(due))
    } else {
        workload.probe(cx.thread, succeeded)
    }
}
