//! The input of a run. The command, `Test`, a challenge and a stored run each fill a [`Case`].
//!
//! A seed [draws](Case::of_seed) what the user left open, and a [replay](Case::replaying) takes it from its
//! schedule. The complete case gives the [plan](Case::plan) of the engine.

mod draw;
pub mod forms;
mod ignored;
mod plan;
mod print;
mod stored;
mod table;
mod values;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{Faults, LinkKind, MessageChange};
use glomer_engine::workloads::{Asks, Topology};
use glomer_runtime::sim::Latency;
use serde::{Deserialize, Serialize};

use self::table::{Entry, InReplay, table};
use crate::judge::rules::Rules;

pub use self::forms::{duration, millis, seconds};
pub use self::print::{Style, option};
pub use self::stored::options_in;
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
        /// Whether each node reads what the probes wrote at the others, for the target of a challenge.
        pub examines_replication: bool,
        /// Changes to single messages.
        pub what_if: Vec<MessageChange>,
        /// Values of the node options.
        pub choices: BTreeMap<String, String>,
        /// Whether the seed draws the other node options.
        pub draws_choices: bool,
        /// Whether nodes, rate, latency and the fault interval are only limits for the seed.
        pub swarm: bool,
        /// The operations and faults to replay.
        pub schedule: Option<Arc<Schedule>>,
        /// The options with checks that the recorded run had, and that this replay lacks.
        pub omitted_checks: Vec<&'static str>,
        /// The rules by which the run is judged.
        pub rules: Rules,
        /// What the seed drew, for people: `latency 17 ms`.
        pub drawn: Vec<String>,
    }

    // Each row is a field of the type `Option`, in which `None` means that the user did not say. The option of
    // the command and the method of `Test` have its name, and describe it. The columns are its type, its form as
    // text, what a replay does with it, and how it changes the plan. A row sees the changes of those above it.
    nodes: Vec<String>, NAMES, Size, |plan, it| plan.setting.nodes = it;
    node_count: usize, NODE_COUNT, Size, |plan, it| plan.setting.nodes = numbered_nodes(0..it);
    concurrency: Concurrency, parsed(), Size, |plan, it| plan.setting.concurrency = it.of(plan.setting.nodes.len());
    time_limit: Duration, SECONDS, Size, |plan, it| plan.time_limit = it;

    latency: Duration, LATENCY, Applies, |plan, it| (plan.latency, plan.setting.latency) = (Latency::constant(it), it);
    latency_dist: LatencyDist, listed(), Applies, |plan, it| plan.latency = it.around(plan.latency.mean());
    delivery: DeliveryOrder, DELIVERY, Applies, |plan, it| plan.delivery = it.into();
    links: LinkKind, parsed(), Applies, |plan, it| plan.setting.links = it;
    clock: ClockKind, listed(), Applies;
    traced: bool, COMMAND_FLAG, Applies;
    turn_latency: Duration, MILLIS, Applies;

    nemesis: Faults, FAULTS, FaultKinds, |plan, it| plan.faults = it;
    nemesis_interval: Duration, INTERVAL, Faults, |plan, it| plan.nemesis_interval = it;
    nemesis_targets: NemesisTargets, listed(), Faults, |plan, it| plan.keeps_majority = it == NemesisTargets::Minority;
    nemesis_timing: NemesisTiming, listed(), Faults, |plan, it| plan.setting.faults_share_time = it == NemesisTiming::Shared;
    p_loss: f64, PROBABILITY, Applies, |plan, it| plan.p_loss = Some(it);
    p_duplicate: f64, PROBABILITY, Applies, |plan, it| plan.p_duplicate = Some(it);

    rate: f64, RATE, Operations, |plan, it| plan.interval = (it > 0.0).then(|| duration(1.0 / it));
    key_count: usize, KEY_COUNT, Operations, |plan, it| plan.setting.key_count = Some(it);
    max_txn_length: usize, TXN_LENGTH, Operations, |plan, it| plan.setting.max_txn_length = it;
    max_writes_per_key: u64, POSITIVE, Operations, |plan, it| plan.setting.max_writes_per_key = it;
    topology: Topology, TOPOLOGY, Applies, |plan, it| plan.setting.topology = it;

    probes: bool, BOOL, Applies, |plan, it| plan.setting.asks = if it { Asks::Probes } else { Asks::Nothing };
    init_timeout: Duration, SECONDS, Applies, |plan, it| plan.setting.init_timeout = it;
    recovery_time: Duration, SECONDS, Applies, |plan, it| (plan.recovery_time, plan.setting.limits_recovery) = (it, true);
    require_progress: bool, FLAG, Applies, |plan, it| plan.setting.requires_progress = it;
    consistency_models: Vec<ConsistencyModel>, MODELS, Applies, |plan, it| plan.setting.consistency_models = it;
    availability: Availability, parsed(), Applies;

    disk_latency: Latency, SHAPED_LATENCY, Applies, |plan, it| plan.disk_latency = it;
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

    fn has_fault(&self, name: &str) -> bool {
        self.nemesis
            .as_ref()
            .is_some_and(|it| it.named(name).is_some())
    }
}
