//! What a run draws from its seed, unless the user sets it.
//!
//! With the same settings each time, some bugs could never appear.

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;

use crate::faults::plan::Plan;
use crate::faults::rounds::CutKind;
use crate::faults::{Fault, Faults};
use crate::workloads::{AnyWorkload, FEW_WRITES, LinKv, TxnListAppend, TxnRwRegister, Workload};

/// Returns the maximum delay before a node handles a message: 2 ms for half of the seeds, otherwise
/// 5 or 10 ms. Only long delays show reads from copies that lag behind.
pub fn turn_latency(seed: u64) -> Duration {
    let millis = match Rng::named(seed, &["turn latency"]).below(4) {
        0 => 5,
        1 => 10,
        _ => 2,
    };
    Duration::from_millis(millis)
}

/// Returns the number of clients for each node: one or two. Only a node with two clients can confuse
/// them.
pub fn clients_per_node(seed: u64) -> usize {
    1 + usize::from(Rng::named(seed, &["clients per node"]).chance(0.5))
}

/// Range of the mean latency in ms. The timeouts of most protocols are in it.
const LATENCY: (f64, f64) = (5.0, 400.0);

/// Range of the mean time between two operations of the nemesis, in seconds.
const NEMESIS_INTERVAL: (f64, f64) = (0.5, 5.0);

/// Range of the average number of operations per second.
const RATE: (f64, f64) = (2.5, 30.0);

/// Minimum number of operations in a run with few operations.
const FEW: f64 = 40.0;

/// Range of the mean time for which a round waits for a write, in seconds.
const ROUND_INTERVAL: (f64, f64) = (1.0, 3.0);

/// Range of the number of operations per second in rounds, which writes drive.
const ROUND_RATE: (f64, f64) = (10.0, 30.0);

/// The share of the seeds with rounds, and that share in a [storage test](tests_storage).
const ROUND_SHARE: f64 = 0.5;
const STORAGE_ROUND_SHARE: f64 = 0.75;

/// The share of the seeds that may have rounds of pauses. They would have timers otherwise, so that the other rounds
/// stay as frequent.
const PAUSE_ROUND_SHARE: f64 = 0.125;

/// The rounds of a storage test have this number of operations, as far as their maximum rate allows, so that even a
/// short run reaches a few snapshots.
const STORAGE_LOAD: f64 = 400.0;
const MAX_STORAGE_RATE: f64 = 80.0;

/// The number of clients in these rounds. A crash leaves the node's clients waiting for their timeouts, so with four
/// clients, a few crashes would end all writes.
const STORAGE_CLIENTS: usize = 32;

/// Mean duration of a long outage, and the shortest run that has one, in seconds.
const LONG_OUTAGE: f64 = 15.0;
const LONG_RUN: f64 = 10.0;

/// A run with a long outage has this number of operations, as far as the range of its rate allows.
const OUTAGE_LOAD: f64 = 1_000.0;
const OUTAGE_RATE: (f64, f64) = (30.0, 50.0);

/// The settings that each seed of a search draws.
///
/// With frequent faults, and latencies near the timeouts of a protocol, most bugs show within fewer
/// runs. Some show only with one kind of fault and few operations, so a quarter of the seeds has
/// those.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SearchSettings {
    /// Mean of the latency in ms, which is exponentially distributed. An eighth of the seeds has none.
    pub latency: u32,
    /// Mean time between two operations of the nemesis, in seconds.
    pub nemesis_interval: f64,
    /// Average number of operations per second.
    pub rate: f64,
    /// Clients of each node.
    pub clients: usize,
    /// Whether node faults target at most a minority, as they do for 7 of 10 seeds.
    pub keeps_majority: bool,
    /// Whether the run begins fault-free, and its faults share their time.
    pub faults_share_time: bool,
    /// Maximum number of kinds of faults.
    kinds: usize,
    seed: u64,
}

/// The faults of a run with rounds or a long outage, and the load that suits them.
#[derive(Clone, Debug)]
pub struct FaultCourse {
    /// The subset of the faults that the run injects.
    pub faults: Faults,
    /// The fault interval in seconds.
    pub nemesis_interval: f64,
    /// Average number of operations per second.
    pub rate: f64,
    /// The number of clients, if the run needs more than usual.
    pub clients: Option<usize>,
}

impl SearchSettings {
    /// Draws the settings of a run of this length.
    pub fn from_seed(seed: u64, time_limit: Duration) -> SearchSettings {
        let rng = |name: &str| Rng::named(seed, &["search", name]);
        let few = rng("few").chance(0.25);
        let rate = between(&rng("rate"), RATE);
        let min = FEW / time_limit.as_secs_f64().max(1.0);
        let clients = [1, 2, 4, 4];
        let latency = rng("latency");
        SearchSettings {
            // Messages that cause each other without end show only without latency.
            latency: if latency.chance(0.125) {
                0
            } else {
                between(&latency, LATENCY).round() as u32
            },
            nemesis_interval: between(&rng("interval"), NEMESIS_INTERVAL),
            rate: if few {
                rounded((rate / 10.0).max(min)).min(rate)
            } else {
                rate
            },
            clients: clients[rng("clients").below(4) as usize],
            keeps_majority: rng("targets").chance(0.7),
            faults_share_time: rng("timing").chance(0.875),
            kinds: if few {
                1
            } else {
                rng("kinds").range(2..5) as usize
            },
            seed,
        }
    }

    /// Returns whether the run has rounds, if the user has left that open.
    pub fn has_rounds(&self, plan: &Plan) -> bool {
        let share = if tests_storage(plan) {
            STORAGE_ROUND_SHARE
        } else {
            ROUND_SHARE
        };
        let has_usual_rounds = self.course() < share && !plan.faults_of_rounds().is_empty();
        has_usual_rounds || self.rounds_of_pauses(plan).is_some()
    }

    /// Returns the faults of a run whose rounds pause a minority, if the seed has such a run. It has only one more
    /// fault: with kills and the usual others, a lease that counts ticks failed about half as often.
    fn rounds_of_pauses(&self, plan: &Plan) -> Option<Faults> {
        let is_pause = |fault: &&Arc<dyn Fault>| fault.cut_kind() == Some(CutKind::Pause);
        let pause = plan.faults.iter().find(is_pause)?;
        let first = self.first(&plan.faults)?;
        // Rounds would prefer these two to a pause.
        let displaces_pause = matches!(first.cut_kind(), Some(CutKind::Partition | CutKind::Hold));
        let is_drawn = (ROUND_SHARE..ROUND_SHARE + PAUSE_ROUND_SHARE).contains(&self.course());
        let has_minority = plan.setting.nodes.len() > 2;
        (is_drawn && has_minority && !displaces_pause)
            .then(|| [pause, first].into_iter().cloned().collect())
    }

    /// Draws the faults of a run with rounds. It has all that the rounds use, and a quarter of the others,
    /// unless it has rounds of pauses.
    pub fn rounds(&self, plan: &Plan) -> FaultCourse {
        let rng = Rng::named(self.seed, &["search", "rounds"]);
        let needed = plan.faults_of_rounds();
        let needed: Vec<&str> = needed
            .iter()
            .chain(self.first(&plan.faults))
            .map(|fault| fault.name())
            .collect();
        let faults = plan.faults.iter();
        let faults = faults.filter(|fault| needed.contains(&fault.name()) || rng.chance(0.25));
        let mut course = FaultCourse {
            faults: self
                .rounds_of_pauses(plan)
                .unwrap_or_else(|| faults.cloned().collect()),
            nemesis_interval: between(&rng, ROUND_INTERVAL),
            rate: between(&rng, ROUND_RATE),
            clients: None,
        };
        if tests_storage(plan) {
            let rate = STORAGE_LOAD / plan.time_limit.as_secs_f64();
            course.rate = rounded(rate.clamp(course.rate, MAX_STORAGE_RATE));
            course.clients = Some(STORAGE_CLIENTS);
        }
        course
    }

    /// Returns the single fault of a run with a long outage under load, which about an eighth of the seeds
    /// have. A buffer that overflows needs such a run, and so does a lock that expires.
    pub fn long_outage(&self, plan: &Plan) -> Option<FaultCourse> {
        // Held messages would exceed the limits of a run.
        let can_last =
            |fault: &&Arc<dyn Fault>| fault.cut_kind().is_some_and(|kind| kind != CutKind::Hold);
        let fault = self.first(&plan.faults).filter(can_last)?;
        let share =
            plan.faults.iter().filter(can_last).count() as f64 / plan.faults.iter().count() as f64;
        let seconds = plan.time_limit.as_secs_f64();
        let is_drawn = self.course() > 1.0 - (0.125 / share).min(0.25);
        (is_drawn && seconds >= LONG_RUN).then(|| FaultCourse {
            faults: [fault.clone()].into_iter().collect(),
            nemesis_interval: LONG_OUTAGE,
            rate: rounded((OUTAGE_LOAD / seconds).clamp(OUTAGE_RATE.0, OUTAGE_RATE.1)),
            clients: None,
        })
    }

    /// Returns a number from 0 to 1 that decides between rounds, timers and a long outage.
    fn course(&self) -> f64 {
        Rng::named(self.seed, &["search", "course"]).unit()
    }

    /// Returns the fault that the run has in any case. It goes round, so that `n` seeds in a row cover `n` faults.
    fn first<'a>(&self, faults: &'a Faults) -> Option<&'a Arc<dyn Fault>> {
        let index = self.seed.checked_rem(faults.iter().count() as u64)?;
        faults.iter().nth(index as usize)
    }

    /// Returns the maximum number of writes to a key, if the run has few. They multiply the yield of rounds, so
    /// 7 of 8 runs with rounds have few writes, and only a quarter of the others.
    pub fn few_writes(&self, workload: &AnyWorkload, has_rounds: bool) -> Option<u64> {
        let rng = Rng::named(self.seed, &["search", "writes"]);
        let keyed = [LinKv::NAME, TxnListAppend::NAME, TxnRwRegister::NAME];
        let has_keys = keyed.contains(&workload.name()) && !workload.is_custom();
        let has_few = rng.chance(if has_rounds { 0.875 } else { 0.25 });
        (has_keys && has_few).then(|| 1 + rng.below(FEW_WRITES))
    }

    /// Returns whether the partitions among these faults reach the services, as they do for half of the seeds.
    pub fn partitions_services<'a>(
        &self,
        mut faults: impl Iterator<Item = &'a Arc<dyn Fault>>,
    ) -> bool {
        let has_partition = faults
            .any(|fault| matches!(fault.cut_kind(), Some(CutKind::Partition | CutKind::OneWay)));
        has_partition && Rng::named(self.seed, &["search", "services"]).chance(0.5)
    }

    /// Returns the timeout of the clients of `lin-kv` for every fifth seed. Their usual one is that of an RPC, so they
    /// would never see what a node answers after its own timeout.
    ///
    /// Clients that wait longer perform fewer operations under faults. So such seeds are spread evenly, and a short
    /// search cannot consist of them.
    pub fn long_timeout(&self, plan: &Plan) -> Option<Duration> {
        let is_lin_kv = plan.workload.is_built_in(LinKv::NAME);
        let is_drawn = self.seed % 5 == 4;
        (is_lin_kv && is_drawn).then(|| LinKv::usual_timeout(&plan.setting) * 5 / 2)
    }

    /// Returns the subset of the faults that a run with timers injects. With many at once, hardly an
    /// operation would succeed, and one fault would undo the work of another (Groce et al., Swarm
    /// Testing, 2012).
    pub fn faults(&self, faults: &Faults) -> Faults {
        let mut indices: Vec<usize> = (0..faults.iter().count()).collect();
        if let Some(first) = self.seed.checked_rem(indices.len() as u64) {
            indices.swap(0, first as usize);
            Rng::named(self.seed, &["search", "faults"]).shuffle(&mut indices[1..]);
        }
        indices.truncate(self.kinds);
        let all = faults.iter().enumerate();
        all.filter(|(index, _)| indices.contains(index))
            .map(|(_, fault)| fault.clone())
            .collect()
    }
}

/// Returns whether the user has asked for crashes of a single node. A custom workload may not cope with the load of such a run.
fn tests_storage(plan: &Plan) -> bool {
    let is_named_kill =
        |fault: &Arc<dyn Fault>| fault.cut_kind() == Some(CutKind::Kill) && !fault.is_of_set();
    plan.setting.nodes.len() == 1
        && plan.workload.is_maelstroms()
        && plan.faults.iter().any(is_named_kill)
}

/// Draws a number from a tenth of the limit to the limit.
pub fn up_to(rng: &Rng, limit: f64) -> f64 {
    between(rng, (limit / 10.0, limit)).min(limit)
}

/// Draws a number with two digits, evenly on a logarithmic scale.
fn between(rng: &Rng, (min, max): (f64, f64)) -> f64 {
    rounded((min.ln() + (max / min).ln() * rng.unit()).exp())
}

/// Rounds a number to two digits, so that people can copy it.
fn rounded(number: f64) -> f64 {
    format!("{number:.1e}").parse().unwrap_or(number)
}
