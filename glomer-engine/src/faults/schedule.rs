//! Schedules: the settings, operations and faults of a run, which can be replayed, edited and shrunk.
//!
//! Each run has its schedule beside its results, as `schedule.json`. The manual's page "Formats of stored data"
//! describes that file.
//!
//! Times count from the moment at which the first operation was due. Latencies and the random numbers of nodes follow
//! from the seed, and the final phase from the workload.

pub(crate) mod check;
mod edits;
mod effects;
mod file;
mod forms;
pub(crate) mod migration;
mod record;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Cast, counted};
use glomer_runtime::sim::MessageChange;
use serde::{Deserialize, Serialize};

use self::forms::{edn, integer, named_edn, seconds};
use super::Effect;
use crate::workloads::Notation;

/// The settings, operations and faults of a run, with its seed. See the [module](self).
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Schedule {
    /// Name of the workload.
    pub workload: String,
    /// Random seed, from which everything else follows.
    pub seed: u64,
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// Names of the nodes that serve clients; `None` for all nodes.
    pub client_nodes: Option<Vec<String>>,
    /// Number of threads that perform operations. Thread `t` belongs to client node `t` modulo their number.
    pub concurrency: usize,
    /// Duration of the load phase.
    pub time_limit: Duration,
    /// The other settings, with the names and values of the options of `glomer test`: `"latency"` and `"10"`.
    pub settings: BTreeMap<String, String>,
    /// Whether shrinking found the schedule.
    pub is_shrunk: bool,
    /// The size of the run from which shrinking began.
    #[doc(hidden)]
    pub shrunk_from: Option<RunSize>,
    /// The rules of the engine under which the run was recorded.
    #[doc(hidden)]
    pub modes: Modes,
    /// Operations, ordered by their times.
    pub operations: Vec<Planned>,
    /// Faults, ordered by the times at which they begin.
    pub faults: Vec<PlannedFault>,
    /// The writes that faults follow, each from its invocation to its acknowledgement, in order.
    pub triggers: Vec<Range<Duration>>,
    /// The values of the nodes' options, unless these are their first ones.
    pub choices: BTreeMap<String, String>,
    /// Changes to the fate of single messages.
    pub message_changes: Vec<MessageChange>,
    /// The crash that follows the probes.
    pub final_crash: Option<FinalCrash>,
    /// The check of a `Test` that the run failed. A schedule cannot hold its code, so a replay must bring such a check.
    pub failed_check: Option<TestCheck>,
    /// The command line in a file before version 13. It may have a secret, so no new file gets it.
    #[doc(hidden)]
    pub typed_command: Vec<String>,
}

/// The settings of a run that shrinking reduces. They mean the same as in a [`Schedule`].
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct RunSize {
    pub nodes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_nodes: Option<Vec<String>>,
    #[serde(deserialize_with = "integer::deserialize")]
    pub concurrency: usize,
    #[serde(with = "seconds")]
    pub time_limit: Duration,
}

/// The rules that differ between runs, because a replay keeps those of its recording.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub struct Modes {
    /// Whether the turn latency keeps the order of all messages to a node, under `--delivery in-turn`.
    pub keeps_order: bool,
    /// Whether a node reads its links in any order after a pause, and not in the order of arrival.
    pub shuffles_links: bool,
    /// Whether a random draw depends on the number of earlier draws instead of its time, as in real time.
    pub draws_by_count: bool,
    /// Whether a node runs all that is due before its messages, after a pause or a change of its clock.
    pub wakes_first: bool,
    /// Whether calls on files count as the steps for which kills wait. `None` counts those that the driver sees.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts_file_calls: Option<bool>,
    /// Whether `seq-kv` answers from the oldest state that it may, instead of a random one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_stalest_reads: bool,
}

impl Default for Modes {
    fn default() -> Modes {
        Modes {
            keeps_order: true,
            shuffles_links: true,
            draws_by_count: false,
            wakes_first: false,
            counts_file_calls: None,
            has_stalest_reads: false,
        }
    }
}

/// An operation of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Planned {
    /// The thread that performs the operation.
    #[serde(deserialize_with = "integer::deserialize")]
    pub thread: usize,
    /// Time at which the operation starts, unless the thread is busy.
    #[serde(with = "seconds")]
    pub at: Duration,
    /// Function of the operation.
    pub f: String,
    /// Value of the operation.
    #[serde(with = "edn")]
    pub value: Edn,
    /// Further keys of the operation in the history.
    #[serde(default, with = "named_edn", skip_serializing_if = "Vec::is_empty")]
    pub extra: Vec<(String, Edn)>,
}

impl Planned {
    /// Returns the operation as the history notes it.
    #[doc(hidden)]
    pub fn notation(&self) -> Notation {
        Notation {
            f: self.f.clone(),
            value: self.value.clone(),
            extra: self.extra.clone(),
        }
    }
}

/// A fault of a [`Schedule`], from its beginning to its end.
#[derive(Clone, Debug, PartialEq)]
pub struct PlannedFault {
    /// Name of the fault, as `--nemesis` takes it.
    pub fault: String,
    /// Target of the fault, as in the history.
    pub value: Edn,
    /// Time at which the fault begins.
    pub begin: Duration,
    /// Time at which the fault ends; `None` for the end of the run.
    pub end: Option<Duration>,
    /// Effects that apply when the fault begins. Its end undoes them.
    pub effects: Vec<Effect>,
}

/// The crash of all nodes that ends a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FinalCrash {
    /// A kill after the turn that acknowledged the last write.
    AfterTurn,
    /// A kill at the acknowledgement.
    Kill,
    /// A power loss at the acknowledgement.
    PowerLoss,
}

/// A kind of check that the user writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum TestCheck {
    /// An invariant of each turn.
    Always,
    /// A check of the states after the recovery time.
    Eventually,
    /// A check of the whole run.
    Judge,
}

impl TestCheck {
    /// Returns the name of its method of `Test`.
    #[doc(hidden)]
    pub fn name(self) -> &'static str {
        match self {
            TestCheck::Always => "always",
            TestCheck::Eventually => "eventually",
            TestCheck::Judge => "judge",
        }
    }
}

impl Schedule {
    /// Changes the fate of one message, in place of an earlier change to it. A delay keeps an earlier delivery.
    #[must_use]
    pub fn with_message(mut self, change: &MessageChange) -> Schedule {
        self.message_changes
            .retain(|earlier| !earlier.conflicts_with(change));
        self.message_changes.push(change.clone());
        self
    }

    /// Describes the size: `412 operations, 14 faults`.
    pub fn size(&self) -> String {
        let operations = counted(self.operations.len(), "operation");
        let mut size = format!("{operations}, {}", counted(self.faults.len(), "fault"));
        if !self.message_changes.is_empty() {
            size += &format!(
                ", {}",
                counted(self.message_changes.len(), "changed message")
            );
        }
        size += match self.final_crash {
            Some(FinalCrash::PowerLoss) => ", a power loss of all nodes",
            Some(_) => ", a kill of all nodes",
            None => "",
        };
        for (name, value) in &self.choices {
            size += &format!(", {name} = {value}");
        }
        size
    }

    /// Returns the settings that shrinking reduces.
    #[doc(hidden)]
    pub fn run_size(&self) -> RunSize {
        RunSize {
            nodes: self.nodes.clone(),
            client_nodes: self.client_nodes.clone(),
            concurrency: self.concurrency,
            time_limit: self.time_limit,
        }
    }

    /// Returns the nodes, and the threads that use them.
    #[doc(hidden)]
    pub fn cast(&self) -> Cast {
        Cast::new(self.nodes.clone(), self.concurrency).serving(self.client_nodes.as_deref())
    }

    /// Returns the effects of all faults.
    #[doc(hidden)]
    pub fn effects(&self) -> impl Iterator<Item = &Effect> {
        self.faults.iter().flat_map(|fault| &fault.effects)
    }

    /// Returns whether a node may end inside a turn, or lose power.
    #[doc(hidden)]
    pub fn has_crashes(&self) -> bool {
        self.final_crash == Some(FinalCrash::Kill)
            || self.drops_unsynced()
            || self.effects().any(Effect::is_crash_point)
    }

    /// Returns whether a node loses its unsynced writes.
    pub(super) fn drops_unsynced(&self) -> bool {
        self.final_crash == Some(FinalCrash::PowerLoss)
            || self
                .effects()
                .any(|effect| matches!(effect, Effect::PowerLoss(_)))
    }
}
