//! The nodes that faults leave alone, because the design trusts them.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::driver::NodeName;

use super::plan::Plan;
use super::{Effect, Fault, Kill, NemesisOp, PowerLoss};

/// The name under which the check of failover cuts off nodes.
pub(crate) const FAILOVER: &str = "failover";

/// A node that a fault never targets. As text: `wipe=n0`, or `n0` for all faults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spared {
    /// Name of the fault; `None` for all faults of nodes, and for failover.
    pub fault: Option<String>,
    /// Name of the node.
    pub node: String,
}

impl Spared {
    fn covers(&self, fault: &str) -> bool {
        // A power loss is a kill, and the set `all` adds it by itself under the tracer.
        let is_named = |own: &str| own == fault || own == Kill.name() && fault == PowerLoss.name();
        self.fault.as_deref().is_none_or(is_named)
    }
}

impl FromStr for Spared {
    type Err = String;

    fn from_str(text: &str) -> Result<Spared, String> {
        let (fault, node) = text.split_once('=').unzip();
        let node = node.unwrap_or(text).trim();
        node.parse::<NodeName>().map_err(|error| {
            format!("{error}; write n0, or a fault with its node, as in wipe=n0")
        })?;
        Ok(Spared {
            fault: fault.map(|fault| fault.trim().to_owned()),
            node: node.to_owned(),
        })
    }
}

impl fmt::Display for Spared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.fault {
            Some(fault) => write!(f, "{fault}={}", self.node),
            None => f.write_str(&self.node),
        }
    }
}

impl Plan {
    /// Returns whether the fault with this name must leave the node with this index alone.
    #[doc(hidden)]
    pub fn spares(&self, fault: &str, node: usize) -> bool {
        let name = &self.setting.nodes[node];
        self.spared
            .iter()
            .any(|spared| spared.node == *name && spared.covers(fault))
    }

    pub(crate) fn spares_any(&self, fault: &str) -> bool {
        (0..self.setting.nodes.len()).any(|node| self.spares(fault, node))
    }

    /// Checks that the plan has this node, and a fault that could target it.
    ///
    /// # Errors
    /// If sparing the node would have no effect. The error names the way out.
    #[doc(hidden)]
    pub fn check_spared(&self, spared: &Spared) -> Result<(), String> {
        let nodes = &self.setting.nodes;
        if !nodes.contains(&spared.node) {
            return Err(format!(
                "the node `{}` does not exist; name one of {}",
                spared.node,
                nodes.join(", ")
            ));
        }

        // A custom fault may have any effect.
        let of_nodes = self
            .faults
            .iter()
            .filter(|fault| !fault.is_offered() || !self.restored_by(&***fault).is_empty());
        let mut names: Vec<&str> = of_nodes.map(|fault| fault.name()).collect();
        names.extend(self.setting.requires_failover.then_some(FAILOVER));
        if names.iter().any(|name| spared.covers(name)) {
            Ok(())
        } else if names.is_empty() {
            Err("no fault of the run targets nodes; add one, such as kill".to_owned())
        } else {
            Err(format!(
                "the run has no such fault of nodes; name one of {}",
                names.join(", ")
            ))
        }
    }

    /// Returns the nodes on which the end of a fault has an effect.
    fn restored_by(&self, fault: &dyn Fault) -> Vec<usize> {
        let end = fault.end(self);
        let mut nodes: Vec<usize> = end.effects.iter().filter_map(Effect::node).collect();
        nodes.dedup();
        nodes
    }
}

impl NemesisOp {
    /// Takes the effects of a beginning fault off the spared nodes. Other nodes take their place, so that the run is as
    /// harsh as before, but only those that the end of the fault restores.
    /// An aimed fault chose its node for that node's state, so it skips this turn instead.
    pub(super) fn spare(&mut self, plan: &Plan, at: Duration) {
        let name = self.fault.name();
        if !self.begins || !plan.spares_any(name) {
            return;
        }

        let effects = &mut self.strike.effects;
        let mut others = plan.restored_by(&*self.fault);
        others.retain(|other| {
            let is_target = effects.iter().any(|effect| effect.node() == Some(*other));
            !is_target && !plan.spares(name, *other) && !self.fault.is_aimed()
        });
        Rng::named(plan.seed ^ at.as_nanos() as u64, &["spare"]).shuffle(&mut others);

        let moved = effects.iter().filter_map(|effect| match effect.node() {
            Some(node) if plan.spares(name, node) => {
                let other = others.pop();
                effect.renumber(&|_| other)
            }
            _ => Some(effect.clone()),
        });
        *effects = moved.collect();
        if effects.iter().all(Effect::is_crash_point) {
            effects.clear();
        }
    }
}
