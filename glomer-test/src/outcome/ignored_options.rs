//! Finds options that have no effect on a run. Programs may already use them, so they only get a warning.

use std::time::Duration;

use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::faults::{Duplicate, Fault, Loss, OneWayPartition, Partition, Slow, Wipe, set_or_fault};
use crate::internal::{ScheduleExt, counted};

/// Options that a failure may depend on, and that a replay does not take from its schedule.
const CONDITIONS: [&str; 11] = [
    "latency",
    "links",
    "p-loss",
    "p-duplicate",
    "recovery-time",
    "require-progress",
    "topology",
    "consistency-models",
    "availability",
    "always",
    "eventually",
];

/// Returns a warning for each given option that the plan ignores. With a `schedule`, the plan is still
/// that of the options alone. `is_given` takes the name of an option of the command without its dashes,
/// and `shown` writes such a name as the user did.
pub fn ignored_options(
    plan: &Plan,
    schedule: Option<&Schedule>,
    is_given: impl Fn(&str) -> bool,
    shown: impl Fn(&str) -> String,
) -> Vec<String> {
    let workload = plan.workload.name();
    let mut warnings = Vec::new();
    let mut ignore = |options: &[&str], is_ignored: bool, why: String| {
        let given = options.iter().filter(|it| is_ignored && is_given(it));
        warnings.extend(given.map(|option| format!("{} has no effect {why}", shown(option))));
    };
    let has_faults = plan.faults.iter().next().is_some();
    ignore(
        &["nemesis-interval", "nemesis-targets", "nemesis-timing"],
        !has_faults && schedule.is_none(),
        format!("without {}", shown("nemesis")),
    );
    ignore(
        &["nemesis-targets"],
        has_faults && schedule.is_none() && plan.keeps_majority && !strikes_nodes(plan),
        "without three nodes and a fault such as kill or pause".to_owned(),
    );
    // A workload of another crate may read any setting.
    let is_other_than = |users: &[&str]| !plan.workload.is_own() && !users.contains(&workload);
    let [lists, registers] = ["txn-list-append", "txn-rw-register"];
    for (options, users) in [
        (&["topology"][..], &["broadcast"][..]),
        (
            &["consistency-models", "max-txn-length"],
            &[lists, registers],
        ),
        (
            &["key-count", "max-writes-per-key"],
            &[lists, registers, "kafka"],
        ),
    ] {
        ignore(
            options,
            is_other_than(users),
            format!("on the workload {workload}"),
        );
    }
    ignore(
        &["recovery-time"],
        !has_recovery(plan),
        format!("on the workload {workload}"),
    );
    let Some(schedule) = schedule else {
        return warnings;
    };
    for (options, is_overridden, own) in overridden(plan, schedule) {
        let why = format!("with {}, which has {own}", shown("schedule"));
        ignore(options, is_overridden, why);
    }
    for option in CONDITIONS.into_iter().filter(|it| !is_given(it)) {
        if let Some(value) = condition(schedule, option) {
            warnings.push(format!(
                "the schedule was recorded with --{option} {value}; without {}, the replay may pass \
                 although its failure is not fixed",
                shown(option)
            ));
        }
    }
    warnings
}

/// Returns whether the plan has a fault that may strike either a minority of the nodes or more.
pub(super) fn strikes_nodes(plan: &Plan) -> bool {
    let others: [&dyn Fault; 6] = [
        &Partition,
        &OneWayPartition,
        &Loss,
        &Duplicate,
        &Slow,
        &Wipe,
    ];
    let mut faults = plan.faults.iter();
    plan.setting.nodes.len() > 2 && faults.any(|it| others.iter().all(|o| o.name() != it.name()))
}

/// Returns the options that a schedule replaces, whether it replaces their values with other ones, and what
/// it has instead.
fn overridden(plan: &Plan, schedule: &Schedule) -> Vec<(&'static [&'static str], bool, String)> {
    let setting = &plan.setting;
    let recorded = |option: &str| schedule.recorded(option)?.parse::<f64>().ok();
    let duration = |seconds: f64| Duration::try_from_secs_f64(seconds).ok();
    let is_other = |option: &str, value: Option<f64>| recorded(option) != value;
    let has = |fault: &str| schedule.faults.iter().any(|it| it.fault == fault);
    let (operations, faults) = ("its own operations", "its own faults");
    // The nemesis also ends faults that never begin, and confines the probabilities of loss and duplicates.
    let adds_a_fault = plan.faults.iter().any(|fault| {
        let confines = fault.name() == Loss.name() && plan.p_loss.is_some()
            || fault.name() == Duplicate.name() && plan.p_duplicate.is_some();
        !has(fault.name()) && !had_fault(schedule, fault.name()) && !confines
    });
    let targets = schedule.recorded("--nemesis-targets");
    let timing = schedule.recorded("--nemesis-timing");
    vec![
        (
            &["node-count", "nodes", "node", "nodes-file"],
            setting.nodes != schedule.nodes,
            format!("the nodes {}", schedule.nodes.join(", ")),
        ),
        (
            &["concurrency"],
            setting.concurrency != schedule.concurrency,
            counted(schedule.concurrency, "client"),
        ),
        (
            &["time-limit"],
            plan.time_limit != schedule.time_limit,
            format!("a time limit of {} s", schedule.time_limit.as_secs_f64()),
        ),
        (
            &["rate"],
            recorded("--rate").map(|rate| duration(1.0 / rate)) != Some(plan.interval),
            operations.to_owned(),
        ),
        (
            &["key-count"],
            is_other("--key-count", setting.key_count.map(|count| count as f64)),
            operations.to_owned(),
        ),
        (
            &["max-txn-length"],
            is_other("--max-txn-length", Some(setting.max_txn_length as f64)),
            operations.to_owned(),
        ),
        (
            &["max-writes-per-key"],
            is_other(
                "--max-writes-per-key",
                Some(setting.max_writes_per_key as f64),
            ),
            operations.to_owned(),
        ),
        (&["swarm"], true, "its own nodes and operations".to_owned()),
        (
            &["nemesis-timing"],
            plan.setting.faults_share_time != (timing == Some("shared")),
            faults.to_owned(),
        ),
        (&["nemesis"], adds_a_fault, faults.to_owned()),
        (
            &["nemesis-interval"],
            recorded("--nemesis-interval").and_then(duration) != Some(plan.nemesis_interval),
            faults.to_owned(),
        ),
        (
            &["nemesis-targets"],
            plan.keeps_majority != (targets == Some("minority")),
            faults.to_owned(),
        ),
        (
            &["p-loss"],
            has(Loss.name()) && is_other("--p-loss", plan.p_loss),
            faults.to_owned(),
        ),
        (
            &["p-duplicate"],
            has(Duplicate.name()) && is_other("--p-duplicate", plan.p_duplicate),
            faults.to_owned(),
        ),
    ]
}

/// Returns whether the run that a schedule records had a fault among its options.
fn had_fault(schedule: &Schedule, fault: &str) -> bool {
    let faults = schedule.recorded("--nemesis").unwrap_or_default();
    let mut faults = faults.split(',').flat_map(set_or_fault);
    faults.any(|faults| faults.named(fault).is_some())
}

/// Returns the recorded value of one of the [`CONDITIONS`], unless a replay does not need it.
fn condition<'s>(schedule: &'s Schedule, option: &str) -> Option<&'s str> {
    let name = format!("--{option}");
    let value = schedule.recorded(&name);
    if option == "require-progress" {
        // The option needs no value, so the next word may be another option, or missing.
        let is_given = value.is_some() || schedule.command().contains(&name);
        return (is_given && value != Some("false")).then_some("true");
    }
    let value = value?;
    let is_needless = match option {
        "latency" => value == "0",
        "links" => value == "unordered",
        // The faults of the schedule have their probabilities.
        "p-loss" => had_fault(schedule, Loss.name()),
        "p-duplicate" => had_fault(schedule, Duplicate.name()),
        _ => false,
    };
    (!is_needless).then_some(value)
}

/// Returns whether the nodes get time to recover, because something examines them afterwards.
fn has_recovery(plan: &Plan) -> bool {
    let setting = &plan.setting;
    plan.workload.has_final_phase(setting) || setting.calms_down || plan.has_probes()
}
