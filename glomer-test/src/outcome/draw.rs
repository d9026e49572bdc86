//! Draws the settings of a run in a search. `Test` and the command share this, so a seed has the same run
//! in both.

use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Delivery, Latency};

use super::case::seconds;
use super::ignored_options::strikes_nodes;
use crate::drivers::{SearchSettings, up_to};
use crate::faults::plan::Plan;
use crate::faults::{Duplicate, Fault, Loss};
use crate::internal::limits::LONGEST;
use crate::internal::{AnyWorkload, counted};
use crate::workloads::Setting;

/// Maximum number of clients for each node, if the user does not give a number.
const MOST_PER_NODE: usize = 10;

/// The settings that a seed drew, as options of the command without their dashes, and their values.
#[derive(Clone, Debug, Default)]
pub struct Drawn(pub Vec<(&'static str, String)>);

impl Drawn {
    /// Describes the settings that people look for: `latency 17 ms`, `5 clients`.
    pub fn described(&self) -> Vec<String> {
        let value = |option: &str| Some(&self.0.iter().find(|(name, _)| *name == option)?.1);
        let interval = value("nemesis-interval").map(|interval| format!(" every {interval} s"));
        let parts = [
            value("nodes").map(|names| counted(names.split(',').count(), "node")),
            value("latency").map(|latency| format!("latency {latency} ms")),
            value("rate").map(|rate| format!("rate {rate}")),
            value("concurrency").and_then(|count| Some(counted(count.parse().ok()?, "client"))),
            value("nemesis").map(|it| it.replace(',', " or ") + &interval.unwrap_or_default()),
        ];
        parts.into_iter().flatten().collect()
    }
}

/// Returns the plan of a seed: it draws each setting that the user did not give. `is_given` takes the name
/// of an option of the command without its dashes.
pub fn draw(case: &Plan, is_given: impl Fn(&str) -> bool, seed: u64) -> (Plan, Drawn) {
    let settings = SearchSettings::of(seed, case.time_limit);
    // Who lists the faults and sets their interval has planned them.
    let is_planned = is_given("nemesis-interval") && !case.faults.iter().any(|it| it.is_of_set());
    let mut plan = Plan {
        seed,
        faults: match is_planned && !is_given("swarm") {
            true => case.faults.clone(),
            false => settings.faults(&case.faults),
        },
        ..case.clone()
    };
    // Without its fault, a probability would apply during the whole run.
    let is_left_out =
        |name: &str| case.faults.named(name).is_some() && plan.faults.named(name).is_none();
    plan.p_loss = case.p_loss.filter(|_| !is_left_out(Loss.name()));
    plan.p_duplicate = case.p_duplicate.filter(|_| !is_left_out(Duplicate.name()));
    let mut drawn = Vec::new();
    if is_given("swarm") {
        drawn = lower_limits(&mut plan, &is_given);
    }
    // In turn, long latencies would make messages wait without end.
    let is_in_turn = is_given("delivery") && case.delivery == Delivery::InTurn;
    if !is_in_turn && !is_given("latency") {
        let mean = settings.latency().mean();
        plan.setting.latency = mean;
        plan.latency = match case.latency.shape() {
            "constant" if is_given("latency-dist") => Latency::constant(mean),
            "uniform" if is_given("latency-dist") => Latency::uniform(mean),
            _ => settings.latency(),
        };
        plan.delivery = Delivery::OnTime;
        drawn.push(("latency", settings.latency.to_string()));
        let others = [("latency-dist", "exponential"), ("delivery", "on-time")];
        let others = others.into_iter().filter(|(name, _)| !is_given(name));
        drawn.extend(others.map(|(name, value)| (name, value.to_owned())));
    }
    if !is_given("rate") {
        plan.interval = Some(Duration::from_secs_f64(1.0 / settings.rate));
        drawn.push(("rate", settings.rate.to_string()));
    }
    if !is_given("concurrency") {
        let least = settings.clients_per_node(&plan.workload);
        fit_clients(&plan.workload, &mut plan.setting, least);
        drawn.push(("concurrency", plan.setting.concurrency.to_string()));
    }
    let faults: Vec<&str> = plan.faults.iter().map(|fault| fault.name()).collect();
    if !is_given("nemesis-interval") {
        plan.nemesis_interval = Duration::from_secs_f64(settings.nemesis_interval);
        if !faults.is_empty() {
            drawn.push(("nemesis-interval", settings.nemesis_interval.to_string()));
        }
    }
    if !is_given("nemesis-targets") {
        plan.keeps_majority = settings.keeps_majority;
        if plan.keeps_majority && strikes_nodes(&plan) {
            drawn.push(("nemesis-targets", "minority".to_owned()));
        }
    }
    if !is_given("nemesis-timing") && !is_planned {
        plan.setting.faults_share_time = settings.faults_share_time;
        if settings.faults_share_time && !faults.is_empty() {
            drawn.push(("nemesis-timing", "shared".to_owned()));
        }
    }
    if !faults.is_empty() {
        drawn.push(("nemesis", faults.join(",")));
    }
    (plan, Drawn(drawn))
}

/// Draws the nodes of a swarm, and its given rate, latency and interval, with the plan as the limit.
/// Returns what it drew.
fn lower_limits(plan: &mut Plan, is_given: impl Fn(&str) -> bool) -> Vec<(&'static str, String)> {
    let seed = plan.seed;
    let rng = |name: &str| Rng::named(seed, &["swarm", name]);
    let mut setting = plan.setting.clone();
    let most = setting.nodes.len();
    let count = 1 + rng("nodes").below(most as u64) as usize;
    setting.nodes.truncate(count);
    setting.concurrency = (setting.concurrency * count).div_ceil(most);
    // A workload may need a certain number of nodes.
    if plan.workload.can_run(&setting).is_ok() {
        plan.setting = setting;
    }
    let mut drawn = vec![("nodes", plan.setting.nodes.join(","))];
    if is_given("concurrency") {
        drawn.push(("concurrency", plan.setting.concurrency.to_string()));
    }
    if let Some(interval) = plan.interval.filter(|it| is_given("rate") && !it.is_zero()) {
        let rate = up_to(&rng("rate"), 1.0 / seconds(interval));
        plan.interval = Some(duration(1.0 / rate));
        drawn.push(("rate", rate.to_string()));
    }
    if is_given("latency") {
        let rng = rng("latency");
        let millis = rng.below(plan.latency.mean().as_millis() as u64 + 1);
        let mean = Duration::from_millis(millis);
        let shapes = [Latency::constant, Latency::uniform, Latency::exponential];
        (plan.latency, plan.setting.latency) = (shapes[rng.below(3) as usize](mean), mean);
        drawn.push(("latency", millis.to_string()));
        drawn.push(("latency-dist", plan.latency.shape().to_owned()));
    }
    if is_given("nemesis-interval") && !plan.nemesis_interval.is_zero() {
        let interval = up_to(&rng("interval"), seconds(plan.nemesis_interval));
        plan.nemesis_interval = duration(interval);
        drawn.push(("nemesis-interval", interval.to_string()));
    }
    drawn
}

/// Converts seconds to a duration of at most [`LONGEST`].
pub fn duration(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds.min(LONGEST.as_secs_f64()))
}

/// Sets the smallest number of clients with which the workload can run, at least `least` for each node.
/// Leaves the setting unchanged if no number fits.
pub fn fit_clients(workload: &AnyWorkload, setting: &mut Setting, least: usize) {
    let before = setting.concurrency;
    for count in least..=MOST_PER_NODE {
        setting.concurrency = count * setting.nodes.len();
        if workload.can_run(setting).is_ok() {
            return;
        }
    }
    setting.concurrency = before;
}
