//! Checks that the command can run a case, before any node starts.

use std::io;
use std::path::Path;

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{LinkKind, Needs};
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::limits::MAX_CLIENTS;
use glomer_test::internal::case::{Case, Concurrency};

use crate::command::challenge;
use crate::drivers;

/// Bytes that a value takes in the two files of a history.
const VALUE_BYTES: f64 = 14.0;

/// Minimum size of an operation in memory, in bytes.
const OPERATION_BYTES: f64 = 750.0;

/// Size of all operations in memory above which the command warns, in bytes.
const LARGE_MEMORY: f64 = 4e9;

/// Returns a plan of the case, if its settings fit together for every seed. `schedule` is the file of its schedule.
pub(in crate::command) fn checked_plan(
    case: &Case,
    workload: &AnyWorkload,
    schedule: Option<&Path>,
) -> io::Result<Plan> {
    if case.args.iter().any(|word| word == Case::OMITTED_ARGUMENTS) {
        return Err(io::Error::other(format!(
            "replace {} by the arguments of the nodes. Pages and schedules omit them, because they may have a \
             secret; the run's run.json has them under \"args\"",
            Case::OMITTED_ARGUMENTS
        )));
    }
    let asked = case.unchecked_plan(workload, 0);
    let clients = asked.setting.concurrency;
    if let Some(given) = case.concurrency
        && clients > MAX_CLIENTS
    {
        return Err(io::Error::other(format!(
            "--concurrency {given} makes {clients} clients; the maximum is {MAX_CLIENTS}"
        )));
    }
    let plan =
        case.plan(workload, 0)
            .map_err(|error| match (schedule, Concurrency::fewest(&asked, 1)) {
                (Some(file), _) => format!("{}: {error}", file.display()),
                (None, Some(clients)) => format!("{error}; use --concurrency {clients}"),
                (None, None) => error,
            });
    let plan = plan.map_err(io::Error::other)?;
    plan.check_progress().map_err(io::Error::other)?;
    match needing_virtual_time(case) {
        _ if case.is_virtual() => drivers::fits(&plan, Needs::VirtualTime)?,
        Some(option) => return Err(needs_virtual_time(option)),
        None => drivers::fits(&plan, Needs::Nothing)?,
    }
    if let Some(name) = &case.targets_of
        && challenge::workload_of(name) != Some(workload.name())
    {
        return Err(io::Error::other(format!(
            "the setting \"targets-of\" of the schedule: {name:?} is not a challenge of {workload}; remove the setting"
        )));
    }
    let mut changed = Schedule::default();
    changed.nodes.clone_from(&plan.setting.nodes);
    changed.message_changes.clone_from(&case.what_if);
    changed
        .check_message_changes()
        .map_err(|(_, problem)| io::Error::other(problem))?;
    Ok(plan)
}

/// Returns an option of the case that only virtual time offers.
pub fn needing_virtual_time(case: &Case) -> Option<&'static str> {
    let all = [
        ("--turn-latency", case.turn_latency.is_some()),
        ("--disk-latency", case.disk_latency.is_some()),
        ("--traced", case.traced == Some(true)),
        (
            "--links",
            case.links.is_some_and(|links| links != LinkKind::Unordered),
        ),
        (
            "--partition-services",
            case.partition_services == Some(true),
        ),
        ("--choose", !case.choices.is_empty()),
        ("--always", case.always.is_some()),
        ("--eventually", case.eventually.is_some()),
        ("--what-if", !case.what_if.is_empty()),
    ];
    all.into_iter()
        .find_map(|(option, is_given)| is_given.then_some(option))
}

pub(in crate::command) fn needs_virtual_time(option: &str) -> io::Error {
    io::Error::other(format!("{option} needs virtual time; add --clock virtual"))
}

/// Returns a warning if the history of the run may grow too large for its files or for memory.
pub(super) fn size_warning(plan: &Plan) -> Option<String> {
    let seconds = plan.time_limit.as_secs_f64();
    let operations = plan
        .interval
        .map_or(0.0, |mean| seconds / mean.as_secs_f64());
    // Half of the operations read the values that the other half added before them.
    let bytes = operations / 2.0 * (operations / 4.0) * VALUE_BYTES;
    let max_bytes = plan.history_limits.files as f64;
    if plan.workload.outputs_grow() && bytes > max_bytes {
        return Some(format!(
            "Each read of {} returns all values, so {operations:.0} operations would make a \
             history of {:.0} GB. The run ends at {:.0} GB: lower --rate or --time-limit.",
            plan.workload,
            bytes / 1e9,
            max_bytes / 1e9
        ));
    }
    let memory = operations * OPERATION_BYTES;
    (memory > LARGE_MEMORY).then(|| {
        format!(
            "{operations:.0} operations take at least {:.0} GB of memory: lower --rate or \
             --time-limit if this machine has less.",
            memory / 1e9
        )
    })
}
