//! Draws the settings of a run in a search. `Test` and the command share this, so a seed has the same run
//! in both.

use std::time::Duration;

use glomer_checkers_core::checker::Availability;
use glomer_checkers_core::internal::counted;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::{Duplicate, Fault, Loss};
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::{FaultCourse, SearchSettings, up_to};
use glomer_runtime::Rng;

use super::ignored::targets_nodes;
use super::{
    Case, Concurrency, DeliveryOrder, LatencyDist, NemesisTargets, NemesisTiming, duration, millis,
    seconds,
};

impl Case {
    /// Completes the case: the seed draws each setting that the user did not give.
    pub(super) fn draw(&self, workload: &AnyWorkload, seed: u64) -> Case {
        let mut plan = self.unchecked_plan(workload, seed);
        let settings = SearchSettings::from_seed(seed, plan.time_limit);
        let mut drawn = if self.swarm {
            self.draw_below_limits(&mut plan)
        } else {
            Case::default()
        };
        // In turn, long latencies would make messages wait without end. In real time, each run has a verdict of
        // its own, and a long latency could fail correct nodes.
        if self.latency.is_none()
            && self.delivery != Some(DeliveryOrder::InTurn)
            && self.is_virtual()
        {
            plan.setting.latency = Duration::from_millis(settings.latency.into());
            drawn.latency = Some(plan.setting.latency);
            drawn.latency_dist = self.latency_dist.or(Some(LatencyDist::Exponential));
            drawn.delivery = Some(DeliveryOrder::OnTime);
        }
        if self.rate.is_none() {
            drawn.rate = Some(settings.rate);
        }
        if self.concurrency.is_none() {
            let fewest = Concurrency::fewest(&plan, settings.clients);
            let count = fewest.map_or(plan.setting.concurrency, |clients| {
                clients.total(plan.setting.client_nodes().len())
            });
            drawn.concurrency = Some(Concurrency::Total(count));
        }
        if self.client_timeout.is_none() {
            drawn.client_timeout = settings.long_timeout(&plan);
        }
        let may_lose_services = self.may_lose_services(&plan);
        if plan.faults.iter().next().is_some() {
            drawn = self.draw_faults(plan, &settings).or(drawn);
        }
        if may_lose_services && settings.partitions_services(drawn.faults()) {
            drawn.partition_services = Some(true);
        }
        if self.max_writes_per_key.is_none() {
            let has_rounds = drawn.nemesis_timing == Some(NemesisTiming::Rounds);
            drawn.max_writes_per_key = settings.few_writes(workload, has_rounds);
        }
        // Without its fault, a probability would apply during the whole run.
        let keeps = |fault: &str| drawn.has_fault(fault) || !self.has_fault(fault);
        let given = Case {
            p_loss: if keeps(Loss.name()) {
                self.p_loss
            } else {
                None
            },
            p_duplicate: if keeps(Duplicate.name()) {
                self.p_duplicate
            } else {
                None
            },
            node_count: if self.swarm { None } else { self.node_count },
            swarm: false,
            draws_choices: true,
            drawn: drawn.in_few_words(),
            ..self.clone()
        };
        let mut case = given.overridden_by(drawn);

        // The command that repeats the run would refuse to spare what the seed has left out.
        if let Some(mut spare) = case.spare.take() {
            let plan = case.unchecked_plan(workload, seed);
            let count = spare.len();
            spare.retain(|spared| plan.check_spared(spared).is_ok());
            if spare.len() < count {
                // Shrinking must still keep these nodes.
                case.min_nodes = Some(self.fewest_nodes(&plan.setting.nodes, 1));
            }
            case.spare = (!spare.is_empty()).then_some(spare);
        }
        case
    }

    /// Returns whether the seed may cut nodes off from the services. Under `loss`, they must already survive lost messages
    /// to services. But no node can then stay available.
    fn may_lose_services(&self, plan: &Plan) -> bool {
        let needs_availability = self.availability.or(plan.workload.availability()).is_some();
        self.partition_services.is_none()
            && self.is_virtual()
            && self.has_fault(Loss.name())
            && !needs_availability
            && !plan.setting.requires_failover
    }

    fn draw_faults(&self, mut plan: Plan, settings: &SearchSettings) -> Case {
        let has_set = plan.faults.iter().any(|fault| fault.is_of_set());
        // A user who lists the faults and sets their interval has planned them.
        let is_planned = self.nemesis_interval.is_some() && !has_set;
        let course = self.draw_course(&plan, settings);
        if !is_planned || self.swarm {
            plan.faults = match &course {
                Some((_, course)) => course.faults.clone(),
                None => settings.faults(&plan.faults),
            };
        }
        let timing = match &course {
            Some((timing, _)) => Some(*timing),
            None if settings.faults_share_time => (!is_planned).then_some(NemesisTiming::Shared),
            None => has_set.then_some(NemesisTiming::Separate),
        };
        let course = course.map(|(_, course)| course);
        let interval = course
            .as_ref()
            .map_or(settings.nemesis_interval, |course| course.nemesis_interval);
        let targets =
            (settings.keeps_majority && targets_nodes(&plan)).then_some(NemesisTargets::Minority);
        let clients = course.as_ref().and_then(|course| course.clients);
        Case {
            concurrency: if self.concurrency.is_none() {
                clients.map(Concurrency::Total)
            } else {
                None
            },
            nemesis: Some(plan.faults),
            nemesis_interval: self.nemesis_interval.is_none().then(|| duration(interval)),
            nemesis_targets: self.nemesis_targets.or(targets),
            nemesis_timing: self.nemesis_timing.or(timing),
            rate: course.and_then(|course| self.rate.is_none().then_some(course.rate)),
            ..Case::default()
        }
    }

    /// Returns the rounds or the long outage of a run, with its timing. Returns `None` for a run with short timers.
    fn draw_course(
        &self,
        plan: &Plan,
        settings: &SearchSettings,
    ) -> Option<(NemesisTiming, FaultCourse)> {
        let rounds = || Some((NemesisTiming::Rounds, settings.rounds(plan)));
        if self.nemesis_timing == Some(NemesisTiming::Rounds) {
            return rounds();
        }
        // A fraction that must succeed rests on the time that timers leave fault-free.
        let availability = self.availability.or(plan.workload.availability());
        let needs_breaks = matches!(availability, Some(Availability::Fraction(_)));
        if self.nemesis_interval.is_some() || needs_breaks || !self.is_virtual() {
            return None;
        }
        if self.nemesis_timing.is_none() && settings.has_rounds(plan) {
            return rounds();
        }
        Some((NemesisTiming::Shared, settings.long_outage(plan)?))
    }

    /// Returns how many of these nodes a smaller cluster must have. It consists of the first names, so it needs all
    /// up to the last spared one. Otherwise, a node that faults target would inherit the role of a trusted one.
    pub(crate) fn fewest_nodes(&self, nodes: &[String], default: usize) -> usize {
        let is_spared = |node: &String| {
            self.spare
                .iter()
                .flatten()
                .any(|spared| spared.node == *node)
        };
        let with_spared = nodes.iter().rposition(is_spared).map_or(0, |last| last + 1);
        self.min_nodes
            .unwrap_or(default)
            .clamp(with_spared, nodes.len())
    }

    /// Draws the nodes of a swarm, and its given rate, latency and interval. Removes the other nodes from the plan.
    fn draw_below_limits(&self, plan: &mut Plan) -> Case {
        let rng = |name: &str| Rng::named(plan.seed, &["swarm", name]);
        let mut setting = plan.setting.clone();
        let max = setting.nodes.len();
        // A majority of fewer than three nodes cannot spare one.
        let usual_min = if setting.requires_failover { 3 } else { 1 };
        let min = self.fewest_nodes(&setting.nodes, usual_min);
        let count = min + rng("nodes").below((max + 1 - min) as u64) as usize;
        setting.nodes.truncate(count);
        setting.concurrency = (setting.concurrency * setting.client_nodes().len())
            .div_ceil(plan.setting.client_nodes().len().max(1));
        // A workload may need a certain number of nodes.
        if plan.workload.can_run(&setting).is_ok() {
            plan.setting = setting;
        }
        let latency = self.latency.map(|limit| {
            let rng = rng("latency");
            let mean = Duration::from_millis(rng.below(limit.as_millis() as u64 + 1));
            let all = [
                LatencyDist::Constant,
                LatencyDist::Uniform,
                LatencyDist::Exponential,
            ];
            (mean, all[rng.below(3) as usize])
        });
        let (latency, latency_dist) = latency.unzip();
        let between_operations = self
            .rate
            .and(plan.interval)
            .filter(|interval| !interval.is_zero());
        let between_faults = self.nemesis_interval.filter(|interval| !interval.is_zero());
        Case {
            nodes: Some(plan.setting.nodes.clone()),
            concurrency: self
                .concurrency
                .map(|_| Concurrency::Total(plan.setting.concurrency)),
            rate: between_operations.map(|interval| up_to(&rng("rate"), 1.0 / seconds(interval))),
            latency,
            latency_dist,
            nemesis_interval: between_faults
                .map(|interval| duration(up_to(&rng("interval"), seconds(interval)))),
            ..Case::default()
        }
    }

    /// Describes the drawn settings that people look for: `latency 17 ms`, `5 clients`.
    fn in_few_words(&self) -> Vec<String> {
        let faults: Vec<&str> = self.faults().map(|fault| fault.name()).collect();
        let timing = match (self.nemesis_timing, self.nemesis_interval) {
            (Some(NemesisTiming::Rounds), _) => " in rounds".to_owned(),
            (_, Some(interval)) => format!(" every {} s", seconds(interval)),
            (_, None) => String::new(),
        };
        let parts = [
            self.nodes
                .as_ref()
                .map(|nodes| counted(nodes.len(), "node")),
            self.latency
                .map(|latency| format!("latency {} ms", millis(latency))),
            self.rate.map(|rate| format!("rate {rate}")),
            self.concurrency
                .map(|clients| counted(clients.total(1), "client")),
            self.client_timeout
                .map(|timeout| format!("clients wait {} s", seconds(timeout))),
            self.max_writes_per_key
                .map(|max| format!("{} per key", counted(max as usize, "write"))),
            (!faults.is_empty()).then(|| format!("faults{timing}: {}", faults.join(", "))),
        ];
        parts.into_iter().flatten().collect()
    }
}
