//! What the user expects of a history, beyond its object.

use crate::checker::{Bank, ConsistencyModel};
use crate::edn::Edn;

/// Requirements that differ between histories of the same object.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Expected {
    /// The consistency models for transactions and registers. All of them must hold. Default: strict
    /// serializability, which for registers is linearizability. A `queue` must keep its order only if the
    /// models include `linearizable`.
    pub consistency_models: Vec<ConsistencyModel>,
    /// The checker for banks. Default: the total of the first read, and no negative balances.
    pub bank: Bank,
    /// The value of each register at the start. Default: null.
    pub initial_value: Edn,
    /// Whether the user gave the initial value, even if it is null. Otherwise, transactions may read a default such
    /// as 0 from a register without a write, as under Maelstrom. Default: `false`.
    pub is_initial_value_given: bool,
    /// Whether each register may begin with any value, as in a store that was not empty. Default:
    /// `false`.
    pub unknown_initial_values: bool,
    /// What a read of null from a register means. By default, the register had no value. But Jepsen's notation
    /// leaves that open for a single register and `multi-register`, so a verdict that depends on it is unknown.
    pub nil_reads: Option<NilRead>,
}

/// The meaning of a read of null from a register.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NilRead {
    /// The register had no value.
    Empty,
    /// The result was not recorded, as in Knossos.
    Unknown,
}

impl Default for Expected {
    fn default() -> Expected {
        Expected {
            consistency_models: vec![ConsistencyModel::STRICT_SERIALIZABLE],
            bank: Bank::new(),
            initial_value: Edn::Nil,
            is_initial_value_given: false,
            unknown_initial_values: false,
            nil_reads: None,
        }
    }
}

impl Expected {
    /// Returns whether the models need each single operation to take effect between its start and end.
    pub(super) fn needs_linearizability(&self) -> bool {
        let mut names = self.consistency_models.iter().map(|model| model.name());
        self.consistency_models.is_empty()
            || names.any(|name| ["linearizable", "strict-serializable"].contains(&name))
    }

    /// Returns whether a queue must keep its order. The default model does not ask for that, because
    /// many correct queues reorder elements.
    pub(super) fn needs_queue_order(&self) -> bool {
        self.consistency_models
            .iter()
            .any(|model| model.name() == "linearizable")
    }

    /// Returns the models of the object `long-fork`. Long forks are possible under weaker ones.
    pub(super) fn long_fork_models(&self) -> Vec<ConsistencyModel> {
        match self.consistency_models.as_slice() {
            [ConsistencyModel::STRICT_SERIALIZABLE] => vec![ConsistencyModel::SNAPSHOT_ISOLATION],
            models => models.to_vec(),
        }
    }
}
