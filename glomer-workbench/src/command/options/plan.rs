//! The plan that the options describe.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers::input::read_within;
use glomer_runtime::driver::NodeName;
use glomer_runtime::sim::{self, Latency};

use super::{
    ClockKind, Concurrency, DeliveryOrder, LatencyDist, NemesisTargets, NemesisTiming, TestOptions,
};
use crate::drivers;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::faults::{Fault, Faults, LinkKind, Needs};
use crate::internal::limits::{MOST_CLIENTS, MOST_FILE_BYTES, MOST_NODES};
use crate::internal::{AnyWorkload, ScheduleExt, Workloads};
use crate::outcome::draw::{duration, fit_clients};
use crate::report::store::SCHEDULE;
use crate::workloads::{Asks, Setting};

/// The option for the maximum delay before a node handles a message.
pub(in crate::command) const TURN_LATENCY: &str = "--turn-latency";

/// The delay in ms of schedules that do not name it: the default when they were recorded.
const FORMER_DELAY: f64 = 2.0;

/// Bytes that a value takes in the two files of a history.
const VALUE_BYTES: f64 = 14.0;

/// Minimum size of an operation in memory, in bytes.
const OPERATION_BYTES: f64 = 750.0;

/// Size of all operations in memory above which the command warns, in bytes.
const LARGE_MEMORY: f64 = 4e9;

impl TestOptions {
    /// Returns the names of the nodes. As for Jepsen, the options for names add up; as for
    /// Maelstrom, `--node-count` overrides them.
    ///
    /// # Errors
    /// If a file of names cannot be read, or a name is invalid or occurs twice.
    pub fn nodes(&self) -> Result<Vec<String>, String> {
        if let Some(count) = self.node_count {
            return Ok((0..count).map(|number| format!("n{number}")).collect());
        }
        let mut names = Vec::new();
        if let Some(file) = &self.nodes_file {
            names = names_in(file)
                .map_err(|error| format!("--nodes-file {}: {error}", file.display()))?;
        }
        names.extend(self.nodes.iter().chain(&self.node).cloned());
        if names.is_empty() {
            names.extend((1..=5).map(|number| format!("n{number}")));
        }
        NodeName::of_test(&names).map_err(|(_, error)| error.to_string())?;
        Ok(names)
    }

    /// Returns the maximum delay before a node handles a message in a run with this seed, or `None`
    /// in real time.
    pub fn turn_latency(&self, seed: u64) -> Option<Duration> {
        let given = self.turn_latency.map(|millis| duration(millis / 1_000.0));
        self.is_virtual()
            .then(|| given.unwrap_or_else(|| drivers::turn_latency(&self.workload, seed)))
    }

    /// Uses the delay of nodes with which a schedule was recorded, unless the user set one.
    pub(in crate::command) fn use_recorded_delay(&mut self, schedule: &Schedule) {
        if !self.is_virtual() || self.turn_latency.is_some() || !schedule.has_command() {
            return;
        }
        let recorded = schedule.recorded(TURN_LATENCY);
        let recorded = recorded.and_then(|value| value.parse().ok());
        self.turn_latency = Some(recorded.unwrap_or(FORMER_DELAY));
    }

    /// Returns whether nodes run in virtual time.
    pub fn is_virtual(&self) -> bool {
        self.clock == ClockKind::Virtual
    }

    /// Returns the programs that check the states of nodes, with their options.
    pub(in crate::command) fn state_checks(&self) -> impl Iterator<Item = (&str, &PathBuf)> {
        let all = [
            ("--always", &self.always),
            ("--eventually", &self.eventually),
        ];
        all.into_iter()
            .filter_map(|(option, program)| Some((option, program.last()?)))
    }

    /// Returns the faults of `--nemesis`. In real time, a set lacks those that need virtual time.
    pub(in crate::command) fn faults(&self) -> Faults {
        let all = self.nemesis.iter().flat_map(Faults::iter);
        all.filter(|it| !self.leaves_out(it)).cloned().collect()
    }

    /// Returns a note on the faults that a set lacks in this run.
    pub(in crate::command) fn note_on_set(&self) -> Option<String> {
        let all = self.nemesis.iter().flat_map(Faults::iter);
        let left_out: Faults = all.filter(|it| self.leaves_out(it)).cloned().collect();
        let names: Vec<&str> = left_out.iter().map(|fault| fault.name()).collect();
        (!names.is_empty()).then(|| {
            let names: String = names.join(" and ");
            format!("In real time, the set of faults lacks {names}, which need virtual time.")
        })
    }

    fn leaves_out(&self, fault: &Arc<dyn Fault>) -> bool {
        fault.is_of_set() && fault.needs() > Needs::Nothing && !self.is_virtual()
    }

    /// Checks that the options fit together for every seed.
    ///
    /// # Errors
    /// If they do not fit together.
    pub fn fit(
        &self,
        workloads: &Workloads,
        schedule: Option<&Arc<Schedule>>,
    ) -> Result<(), String> {
        let plan = match schedule {
            Some(schedule) => self.replay(workloads, schedule)?,
            None => self.plan(workloads, 0)?,
        };
        plan.check_progress()?;
        if self.eventually.len() > 1 {
            return Err(
                "--eventually takes one program; let that program run all checks".to_owned(),
            );
        }
        if self.clock == ClockKind::Virtual {
            return drivers::fits(&plan, Needs::VirtualTime).map_err(|error| error.to_string());
        }
        let virtual_only = [
            (TURN_LATENCY, self.turn_latency.is_some()),
            ("--jobs", self.jobs.is_some()),
            ("--traced", self.traced),
            ("--links", self.links != LinkKind::Unordered),
            ("--choose", !self.choose.is_empty()),
            ("--always", !self.always.is_empty()),
            ("--eventually", !self.eventually.is_empty()),
            ("--what-if", !self.what_if.is_empty()),
        ];
        if let Some((name, _)) = virtual_only.iter().find(|(_, given)| *given) {
            return Err(format!("{name} needs virtual time; add --clock virtual"));
        }
        drivers::fits(&plan, Needs::Nothing).map_err(|error| error.to_string())
    }

    /// Returns a warning if the history of the run may grow too large for its files or for memory.
    ///
    /// # Errors
    /// If the options do not fit together.
    pub(in crate::command) fn size_warning(
        &self,
        workloads: &Workloads,
    ) -> Result<Option<String>, String> {
        let plan = self.plan(workloads, 0)?;
        let seconds = plan.time_limit.as_secs_f64();
        let operations = plan
            .interval
            .map_or(0.0, |mean| seconds / mean.as_secs_f64());
        // Half of the operations read the values that the other half added before them.
        let bytes = operations / 2.0 * (operations / 4.0) * VALUE_BYTES;
        let most = plan.history_limits.files as f64;
        if plan.workload.outputs_grow() && bytes > most {
            return Ok(Some(format!(
                "Each read of {} returns all values, so {operations:.0} operations would make a \
                 history of {:.0} GB. The run ends at {:.0} GB: lower --rate or --time-limit.",
                self.workload,
                bytes / 1e9,
                most / 1e9
            )));
        }
        let memory = operations * OPERATION_BYTES;
        Ok((memory > LARGE_MEMORY).then(|| {
            format!(
                "{operations:.0} operations take at least {:.0} GB of memory: lower --rate or \
                 --time-limit if this machine has less.",
                memory / 1e9
            )
        }))
    }

    /// Returns whether the user gave an option.
    pub(in crate::command) fn is_given(&self, option: &str) -> bool {
        self.arguments.names().any(|name| name == option)
    }

    /// Returns the setting of the workload.
    ///
    /// # Errors
    /// If there are too many clients, or the names of the nodes are invalid.
    fn setting(&self) -> Result<Setting, String> {
        let nodes = self.nodes()?;
        let concurrency = match self.concurrency {
            Concurrency::Total(count) => count,
            Concurrency::PerNode(count) => count.saturating_mul(nodes.len()),
        };
        if concurrency > MOST_CLIENTS {
            return Err(format!(
                "--concurrency {} makes {concurrency} clients; the maximum is {MOST_CLIENTS}",
                self.concurrency
            ));
        }
        Ok(self.setting_of(nodes, concurrency))
    }

    fn setting_of(&self, nodes: Vec<String>, concurrency: usize) -> Setting {
        let mut setting = Setting::new(0);
        setting.nodes = nodes;
        setting.concurrency = concurrency;
        setting.latency = self.mean_latency();
        setting.topology = self.topology;
        setting.key_count = self.key_count;
        setting.max_txn_length = self.max_txn_length;
        setting.max_writes_per_key = self.max_writes_per_key;
        setting.consistency_models = self.consistency_models.clone();
        setting.links = self.links;
        setting.calms_down = !self.eventually.is_empty();
        setting.requires_progress = self.require_progress;
        setting.asks = if self.probes {
            Asks::Probes
        } else {
            Asks::Nothing
        };
        setting.limits_recovery = self.is_given("--recovery-time");
        setting.examines_replication = self.examines_replication;
        setting.init_timeout = duration(self.init_timeout);
        setting.choices = self.choose.iter().cloned().collect();
        setting.draws_choices = self.is_search || self.swarm;
        setting.faults_share_time = match self.nemesis_timing {
            Some(timing) => timing == NemesisTiming::Shared,
            None => self.faults().iter().any(|fault| fault.is_of_set()),
        };
        setting
    }

    fn mean_latency(&self) -> Duration {
        Duration::from_nanos((self.latency * 1e6).round() as u64)
    }

    /// Returns the plan of a run.
    ///
    /// # Errors
    /// If the options do not fit together.
    pub fn plan(&self, workloads: &Workloads, seed: u64) -> Result<Plan, String> {
        let mut setting = self.setting()?;
        let workload = workloads.get(&self.workload)?.clone();
        let is_default = matches!(self.concurrency, Concurrency::PerNode(1));
        if is_default && !self.is_given("--concurrency") {
            let least = drivers::clients_per_node(&workload, seed);
            fit_clients(&workload, &mut setting, least);
        }
        if let Err(error) = workload.can_run(&setting) {
            fit_clients(&workload, &mut setting, 1);
            let per_node = setting.concurrency / setting.nodes.len();
            return Err(match workload.can_run(&setting) {
                Ok(()) => format!("{error}; use --concurrency {per_node}n"),
                Err(_) => error,
            });
        }
        Ok(self.plan_of(workload, setting, seed))
    }

    /// Returns the plan that replays a schedule. The options for nodes and clients do not count: a smaller
    /// run has fewer of them, and a file of names may exist only on another machine.
    ///
    /// # Errors
    /// If the schedule does not fit the workload. The error names the file.
    pub(in crate::command) fn replay(
        &self,
        workloads: &Workloads,
        schedule: &Arc<Schedule>,
    ) -> Result<Plan, String> {
        let workload = workloads.get(&self.workload)?.clone();
        let setting = self.setting_of(schedule.nodes.clone(), schedule.concurrency);
        let plan = schedule.plan(&self.plan_of(workload, setting, schedule.seed));
        let file = self.schedule.as_deref().unwrap_or(Path::new(SCHEDULE));
        plan.map_err(|error| format!("{}: {error}", file.display()))
    }

    /// Returns the plan as the options describe it, whether or not the workload can run it. A replay needs
    /// no file of names, so this has the nodes of its schedule if that file is missing.
    ///
    /// # Errors
    /// If the workload is unknown.
    pub(in crate::command) fn asked_for(
        &self,
        workloads: &Workloads,
        schedule: &Schedule,
    ) -> Result<Plan, String> {
        let workload = workloads.get(&self.workload)?.clone();
        let of_schedule = |_| self.setting_of(schedule.nodes.clone(), schedule.concurrency);
        let setting = self.setting().unwrap_or_else(of_schedule);
        Ok(self.plan_of(workload, setting, schedule.seed))
    }

    fn plan_of(&self, workload: AnyWorkload, setting: Setting, seed: u64) -> Plan {
        let mean = self.mean_latency();
        let plan = Plan::of(workload, setting.nodes.len());
        Plan {
            setting,
            seed,
            interval: (self.rate > 0.0).then(|| duration(1.0 / self.rate)),
            time_limit: duration(self.time_limit as f64),
            latency: match self.latency_dist {
                LatencyDist::Constant => Latency::constant(mean),
                LatencyDist::Uniform => Latency::uniform(mean),
                LatencyDist::Exponential => Latency::exponential(mean),
            },
            delivery: match self.delivery {
                DeliveryOrder::InTurn => sim::Delivery::InTurn,
                DeliveryOrder::OnTime => sim::Delivery::OnTime,
            },
            faults: self.faults(),
            nemesis_interval: duration(self.nemesis_interval),
            keeps_majority: self.nemesis_targets == NemesisTargets::Minority,
            p_loss: self.p_loss,
            p_duplicate: self.p_duplicate,
            recovery_time: duration(self.recovery_time),
            schedule: None,
            log_net_send: self.log_net_send,
            log_net_recv: self.log_net_recv,
            ..plan
        }
    }
}

/// Reads names of nodes, one per line.
fn names_in(file: &Path) -> Result<Vec<String>, String> {
    let text = read_within(MOST_FILE_BYTES, file).map_err(|error| error.to_string())?;
    let lines = text.lines().map(str::trim).enumerate();
    let names = lines.filter(|(_, name)| !name.is_empty());
    let names: Vec<String> = names
        .map(|(index, name)| match name.parse::<NodeName>() {
            Ok(_) => Ok(name.to_owned()),
            Err(error) => Err(format!("line {}: {error}", index + 1)),
        })
        .collect::<Result<_, String>>()?;
    if names.len() > MOST_NODES {
        return Err(format!(
            "{} names; the maximum is {MOST_NODES} nodes",
            names.len()
        ));
    }
    Ok(names)
}
