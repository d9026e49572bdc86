//! The input of a run. The command, `Test`, a challenge and a stored run each fill a [`Case`].
//!
//! A seed [draws](Case::of_seed) what the user left open, and a [replay](Case::replaying) takes it from its
//! schedule. The complete case gives the [plan](Case::plan) of the engine.

mod draw;
pub mod forms;
mod ignored;
mod neighbours;
mod plan;
mod print;
pub mod rules;
mod stored;
mod table;
mod values;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_checkers_core::internal::Name;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{Faults, LinkKind, MessageChange};
use glomer_engine::internal::Spared;
use glomer_engine::workloads::{Asks, Topology};
use glomer_runtime::sim::Latency;
use serde::{Deserialize, Serialize};

use self::rules::{Denied, ErrorRule, Rules};
use self::table::{Entry, InReplay, table};

pub use self::forms::{duration, millis, seconds};
pub use self::neighbours::NEIGHBOURS;
pub use self::print::{Style, option};
pub use self::stored::Replay;
pub use self::values::*;

table! {
    /// The input of a run, apart from its workload and its seed.
    #[derive(Clone, Debug, Default, Serialize, Deserialize)]
    #[serde(try_from = "stored::CaseFile", into = "stored::CaseFile")]
    pub struct Case {
        /// The program of the nodes. Empty for a test.
        pub program: NodeProgram,
        /// Arguments of that program.
        pub args: Vec<String>,
        /// The program of `--always`.
        pub always: Option<String>,
        /// The program of `--eventually`.
        pub eventually: Option<String>,
        /// Whether a test checks the states after the recovery time.
        pub calms_down: bool,
        /// The challenge whose targets the whole run must meet.
        pub targets_of: Option<String>,
        /// Changes to single messages.
        pub what_if: Vec<MessageChange>,
        /// Values of the node options.
        pub choices: BTreeMap<String, String>,
        /// Whether the seed draws the settings that have no value. Otherwise, they have Maelstrom's defaults.
        pub draws: bool,
        /// Whether the seed draws the other node options.
        pub draws_choices: bool,
        /// Whether nodes, rate, latency and the fault interval are only limits for the seed.
        pub swarm: bool,
        /// The operations and faults to replay.
        pub schedule: Option<Arc<Schedule>>,
        /// The rules by which the run is judged.
        pub rules: Rules,
        /// What the seed drew, for people: `latency 17 ms`.
        pub drawn: Vec<String>,
    }

    // Each row is a field of the type `Option`, in which `None` means that the user did not say. The option of
    // the command and the method of `Test` have its name, and describe it. The columns are its type, its form as
    // text, what a replay does with it, and how it changes the plan. A row sees the changes of those above it.
    nodes: Vec<String>, NAMES, Size, |plan, value| plan.setting.nodes = value;
    node_count: usize, NODE_COUNT, Size, |plan, value| plan.setting.nodes = numbered_nodes(0..value);
    min_nodes: usize, NODE_COUNT, Applies;
    client_nodes: Vec<String>, NAMES, Applies, |plan, value| plan.setting.named_client_nodes = Some(value);
    concurrency: Concurrency, parsed(), Size, |plan, value| plan.setting.concurrency = value.total(plan.setting.client_nodes().len());
    time_limit: Duration, SECONDS, Size, |plan, value| plan.time_limit = value;

    latency: Duration, LATENCY, Applies, |plan, value| (plan.latency, plan.setting.latency) = (Latency::constant(value), value);
    latency_dist: LatencyDist, listed(), Applies, |plan, value| plan.latency = value.around(plan.latency.mean());
    delivery: DeliveryOrder, listed(), Applies, |plan, value| plan.delivery = value.into();
    links: LinkKind, parsed(), Applies, |plan, value| plan.setting.links = value;
    clock: ClockKind, listed(), Applies;
    traced: bool, BOOL, Applies;
    turn_latency: Duration, MILLIS, Applies;

    nemesis: Faults, FAULTS, FaultKinds, |plan, value| plan.faults = value;
    nemesis_interval: Duration, INTERVAL, Faults, |plan, value| plan.nemesis_interval = value;
    nemesis_targets: NemesisTargets, listed(), Faults, |plan, value| plan.keeps_majority = value == NemesisTargets::Minority;
    nemesis_timing: NemesisTiming, listed(), Faults, |plan, value| { plan.setting.faults_share_time = value != NemesisTiming::Separate; plan.setting.faults_in_rounds = value == NemesisTiming::Rounds };
    spare: Vec<Spared>, SPARED, Applies, |plan, value| plan.spared = value;
    partition_services: bool, BOOL, Applies, |plan, value| plan.setting.partitions_services = value;
    lose_replies: bool, BOOL, Applies, |plan, value| plan.setting.loses_replies = value;
    p_loss: f64, PROBABILITY, Applies, |plan, value| plan.p_loss = Some(value);
    p_duplicate: f64, PROBABILITY, Applies, |plan, value| plan.p_duplicate = Some(value);

    rate: f64, RATE, Operations, |plan, value| plan.interval = (value > 0.0).then(|| duration(1.0 / value));
    key_count: usize, KEY_COUNT, Operations, |plan, value| plan.setting.key_count = Some(value);
    max_txn_length: usize, TXN_LENGTH, Operations, |plan, value| plan.setting.max_txn_length = value;
    max_writes_per_key: u64, POSITIVE, Operations, |plan, value| plan.setting.max_writes_per_key = value;
    topology: Topology, listed(), Applies, |plan, value| plan.setting.topology = value;

    probes: bool, BOOL, Applies, |plan, value| plan.asks = if value { Asks::Probes } else { Asks::Nothing };
    client_timeout: Duration, INTERVAL, Applies, |plan, value| plan.setting.client_timeout = Some(value);
    init_timeout: Duration, SECONDS, Applies, |plan, value| plan.setting.init_timeout = value;
    recovery_time: Duration, SECONDS, Applies, |plan, value| (plan.recovery_time, plan.limits_recovery) = (value, true);
    require_progress: bool, BOOL, Applies, |plan, value| (plan.setting.requires_progress, plan.setting.requires_every_node) = (value, value);
    require_failover: bool, BOOL, Applies, |plan, value| { plan.setting.requires_failover = value; plan.setting.requires_every_node |= value };
    tolerate_panics: bool, BOOL, Applies;
    deny: Denied, DENIED, Applies, |plan, value| plan.setting.requires_replication = value.contains(&Name::NotReplicated);
    consistency_models: Vec<ConsistencyModel>, MODELS, Applies, |plan, value| plan.setting.consistency_models = value;
    availability: Availability, parsed(), Applies;

    disk_latency: Latency, SHAPED_LATENCY, Applies, |plan, value| plan.disk_latency = value;
}

impl Case {
    /// Returns whether nodes run in virtual time.
    pub fn is_virtual(&self) -> bool {
        self.clock == Some(ClockKind::Virtual)
    }

    /// Returns the programs that check the states of nodes, with the names of their options.
    pub fn state_checks(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let all = [("always", &self.always), ("eventually", &self.eventually)];
        all.into_iter()
            .filter_map(|(name, program)| Some((name, program.as_ref()?)))
    }

    /// Returns the name of the only node, if the user probably meant it as a number of nodes.
    fn count_as_name(&self) -> Option<&str> {
        let ([name], None) = (self.nodes.as_deref()?, self.node_count) else {
            return None;
        };
        let is_count = name.parse::<usize>().is_ok_and(|count| count > 1);
        is_count.then_some(name)
    }

    /// Returns the rules by which the run is judged, with those that a setting changes.
    pub(crate) fn whole_rules(&self) -> Rules {
        let mut rules = self.rules;
        if self.tolerate_panics == Some(true) {
            rules.errors = ErrorRule::Tolerate;
        }
        rules
    }

    /// Returns whether the user requires the progress of every node, or failover, which implies it.
    pub(crate) fn requires_every_node(&self) -> bool {
        self.require_progress == Some(true) || self.require_failover == Some(true)
    }

    fn has_fault(&self, name: &str) -> bool {
        self.nemesis
            .as_ref()
            .is_some_and(|faults| faults.named(name).is_some())
    }
}
