//! The failures that the epilogue injects: the loss of one node, and a crash of all nodes.
//!
//! They appear in the journal and in the epilogue's history like any other fault, but not in the
//! run's figures.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;

use super::Engine;
use super::clients::Owner;
use super::epilogue::{Epilogue, Failover};
use crate::faults::grudge::isolation;
use crate::faults::schedule::FinalCrash;
use crate::faults::spared::FAILOVER;
use crate::faults::{Effect, Fault, PowerLoss, Strike};

const KILL_OF_ALL: &str = "kill-of-all-nodes";

impl Engine {
    /// Returns whether the run is testing failover, and a node is cut off.
    pub fn has_cut_off_node(&self) -> bool {
        let failover = self.epilogue.failover.as_ref();
        failover.is_some_and(|failover| failover.healed.is_none())
    }

    /// Returns whether a client asks the node that is cut off. Clients are on the side of the other nodes.
    pub(super) fn leads_client_to_lost_node(&self, src: Address, dest: Address) -> bool {
        let failover = self.epilogue.failover.as_ref();
        failover.is_some_and(|failover| {
            failover.healed.is_none()
                && *failover.node == *self.names[dest.index()]
                && matches!(self.clients.owner(src), Some(Owner::Thread(_)))
        })
    }

    /// Returns the node that the next failover cuts off, if one remains. Each node has two turns.
    pub(super) fn next_failover(&self) -> Option<usize> {
        if !self.plan.setting.requires_failover {
            return None;
        }
        let mut turns = self.dispensable_nodes().chain(self.dispensable_nodes());
        turns.nth(self.epilogue.failovers)
    }

    /// Returns all nodes, except the spared ones, and one that alone serves clients. Without it, no probe could run.
    fn dispensable_nodes(&self) -> impl Iterator<Item = usize> {
        (0..self.nodes.len()).filter(|node| {
            self.cast.client_nodes() != [*node] && !self.plan.spares(FAILOVER, *node)
        })
    }

    /// Returns the number of the other nodes that serve clients.
    pub(super) fn serving_without(&self, lost: usize) -> usize {
        self.cast.client_nodes().len() - usize::from(self.cast.client_nodes().contains(&lost))
    }

    /// Cuts a node off from its peers, but not from the services. A cut of only its incoming messages exposes a leader
    /// whose heartbeats prevent an election although it can commit nothing.
    pub(super) fn cut_off(&mut self, now: Duration, node: usize) {
        // The one-way cuts come first. After a full cut, leadership could move to a node that has had
        // its turn, and a leader that never notices its deafness would pass.
        let is_one_way = self.epilogue.failovers < self.dispensable_nodes().count();
        let mut grudge = isolation(node, self.nodes.len());
        grudge.retain(|receiver, _| !is_one_way || *receiver == node);
        self.epilogue.failover = Some(Failover {
            node: self.names[node].to_string(),
            is_one_way,
            start: self.history_time(now),
            healed: None,
            is_to_blame: false,
        });
        let strike = Strike {
            value: Edn::kw(if is_one_way { "deaf" } else { "one" }),
            effects: vec![Effect::Partition(grudge)],
            done: None,
        };
        self.begin_outage(now, FAILOVER, strike);
    }

    pub(super) fn end_cut_off(&mut self, now: Duration) {
        let time = self.history_time(now);
        if let Some(failover) = &mut self.epilogue.failover {
            failover.healed = Some(time);
        }
        self.end_outage(now, FAILOVER, Strike::network_healed([Effect::Heal]));
    }

    /// Blames the lost node for those stuck nodes that serve again on the healed network. A node that
    /// stays stuck may have stopped for another reason.
    pub(super) fn blame_lost_node(&mut self) {
        let mut recovered = std::mem::take(&mut self.stuck_in_failover);
        let Epilogue {
            stuck, failover, ..
        } = &mut self.epilogue;
        recovered.retain(|earlier| stuck.iter().all(|still| still.node != earlier.node));
        if let Some(failover) = failover.as_mut()
            && !recovered.is_empty()
        {
            failover.is_to_blame = true;
            *stuck = recovered;
        }
    }

    /// Returns how the run ends, if its faults may kill all nodes at once. In a replay, only the schedule
    /// counts, so that shrinking can remove the crash.
    pub(super) fn final_crash(&self) -> Option<FinalCrash> {
        if self.load.is_replay() {
            let implied = self.schedule.kills_all().then_some(FinalCrash::AfterTurn);
            return self.scheduled_crash.or(implied);
        }
        let plan = &self.plan;
        let mut faults = plan.faults.iter();
        let may_kill_all =
            faults.any(|fault| fault.may_kill_all(plan) && !plan.spares_any(fault.name()));
        if !may_kill_all && !self.schedule.kills_all() {
            return None;
        }
        Some(
            if plan.drops_unsynced() && !plan.spares_any(PowerLoss.name()) {
                FinalCrash::PowerLoss
            } else if self.is_virtual {
                FinalCrash::Kill
            } else {
                FinalCrash::AfterTurn
            },
        )
    }

    pub(super) fn kill_all(&mut self, now: Duration) {
        let drops_unsynced = self.schedule.final_crash == Some(FinalCrash::PowerLoss);
        self.epilogue.power_loss = Some(self.history_time(now));
        self.epilogue.drops_unsynced = drops_unsynced;
        let strike = Strike::of_all_nodes(&self.plan, |node| Effect::crash(node, drops_unsynced));
        self.begin_outage(now, self.name_of_final_crash(), strike);
    }

    pub(super) fn restart_all(&mut self, now: Duration) {
        let strike = Strike::of_all_nodes(&self.plan, Effect::Start);
        self.end_outage(now, self.name_of_final_crash(), strike);
    }

    fn name_of_final_crash(&self) -> &'static str {
        if self.epilogue.drops_unsynced {
            PowerLoss.name()
        } else {
            KILL_OF_ALL
        }
    }

    fn begin_outage(&mut self, now: Duration, name: &str, strike: Strike) {
        self.apply_strike(
            now,
            name.to_owned(),
            format!("start-{name}"),
            true,
            strike,
            None,
        );
    }

    fn end_outage(&mut self, now: Duration, name: &str, strike: Strike) {
        self.apply_strike(
            now,
            name.to_owned(),
            format!("stop-{name}"),
            false,
            strike,
            None,
        );
    }
}
