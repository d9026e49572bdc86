//! Processes in virtual time.
//!
//! Programs that speak the clock protocol get their turns through it.
//! `glomer_runtime::guide::clock` documents the protocol. All other programs run under
//! `glomer-clock`.

mod crashes;
mod detect;
mod durable;
mod eventually;
mod node;
mod nodes;
mod outside_files;
mod search_notes;
mod state_checks;
mod state_lines;
mod traced;
mod trial;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use std::{fmt, io};

use glomer_engine::faults::Needs;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::drivers::states::StateRecorder;
use glomer_engine::internal::drivers::virtual_time::{VirtualNodes, drive};
use glomer_engine::internal::engine::{Engine, Warn};
use glomer_runtime::internal::DiskModel;
use glomer_runtime::sim::DiskUse;
use memchr::memmem::Finder;

use self::crashes::Crashes;
use self::detect::ClockSupport;
use self::eventually::Eventually;
use self::node::{CLOCK, NodeSlot};
use self::nodes::{ProcessNodes, no_disk_latency};
use self::outside_files::OutsideFiles;
use self::search_notes::SearchNotes;
use self::state_checks::{StateChecker, start_of};
use self::state_lines::StateLines;
use super::disks::Disks;
use super::logs::NodeLogs;
use super::node_names;
use super::open_files::{OpenFiles, PER_NODE, PER_TRACED_NODE};
use super::process::{Launch, OneCore};
use super::progress::Progress;
use super::spool::Spool;

pub use self::detect::{DetectedClock, run_any, run_traced};
pub(crate) use self::detect::{check_tracer, only_start};
pub use self::state_checks::StateUse;

/// The progress line and the interruption of a run.
pub struct RunControl<'a> {
    /// Set when the user interrupts the run.
    pub interrupt: &'a AtomicBool,
    /// Progress line, if any.
    pub progress: Option<&'a mut Progress>,
    /// Whether to print the standard error of nodes, too.
    pub log_stderr: bool,
}

impl fmt::Debug for RunControl<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RunControl")
            .field("interrupt", &self.interrupt)
            .field("log_stderr", &self.log_stderr)
            .finish_non_exhaustive()
    }
}

fn run_as(
    support: ClockSupport,
    plan: Plan,
    turn_latency: Duration,
    launch: &Launch,
    folder: &Path,
    control: RunControl<'_>,
    states: StateUse<'_>,
) -> io::Result<Run> {
    super::fits(&plan, Needs::VirtualTime)?;
    let disk_latency = plan.disk_latency;
    let has_slow_disks = !disk_latency.mean().is_zero();
    if has_slow_disks && matches!(support, ClockSupport::None | ClockSupport::TracedProtocol) {
        return Err(no_disk_latency(
            "is no Glomer node, or runs under the tracer for --traced or `power-loss`",
        ));
    }
    let _core = OneCore::bind();
    let names = node_names(&plan)?;
    let per_node = match support {
        ClockSupport::ClockProtocol | ClockSupport::Unknown => PER_NODE,
        ClockSupport::None | ClockSupport::TracedProtocol => PER_TRACED_NODE,
    };
    let _files = OpenFiles::reserve(names.len(), per_node, |text| {
        if let Some(progress) = &control.progress {
            progress.print_always(text);
        }
    });
    let disks = Disks::new(folder, &names)?;
    let spool = Spool::new(folder, &plan);
    let logs = NodeLogs::new(folder, &names)?;
    // The engine uses the seed itself.
    let seed = !plan.seed;
    let always = states
        .always
        .map(|program| StateChecker::start("--always", program));
    let eventually =
        (states.eventually).map(|program| Eventually::start(program, &plan.setting.nodes));
    let model = |name: &str| DiskModel::new(seed, name, disk_latency, plan.draws_by_time());
    let mut nodes = ProcessNodes {
        seed,
        modes: plan.modes(),
        support,
        launch,
        notes: SearchNotes::default(),
        chooser: plan.chooser(),
        is_load_over: false,
        logs,
        disks,
        crashes: Crashes::new(&plan),
        outside: OutsideFiles::default(),
        slots: names
            .iter()
            .map(|name| NodeSlot::new(name.as_str(), has_slow_disks.then(|| model(name.as_str()))))
            .collect(),
        due: BTreeSet::new(),
        buffer: Vec::new(),
        for_clock: Finder::new(CLOCK),
        control,
        rounds: 0,
        shown: None,
        stray: None,
        spool,
        lines: (states.is_any() || plan.experiment.follow.is_some())
            .then(|| StateLines::new(names.len(), states.are_checked())),
        checker: always.transpose()?,
        eventually: eventually.transpose()?,
        states: states.recorded.then(|| StateRecorder::new(names)),
        report: None,
        violation: None,
        failed_crash: None,
        failure: None,
    };
    let mut engine = Engine::new(plan);
    // Nodes that speak the clock protocol know that all nodes are running.
    engine.warn_of_unread_output(Warn::Late);
    engine.wait_after_recovery();
    engine.record_steps(states.steps);
    let turns = drive(&mut engine, turn_latency, &mut nodes);
    let unfinished = nodes.unfinished();
    nodes.end(&mut engine);
    if let Some(error) = nodes.failure {
        return Err(error);
    }
    let broken = nodes.lines.as_ref().and_then(StateLines::broken);
    let skipped = match broken {
        Some((node, line)) if nodes.checker.is_some() => {
            let node = &nodes.slots[node].name;
            Some(format!(
                "--always skipped a state of {node} that is not JSON: {line}"
            ))
        }
        _ => None,
    };
    let origin = engine.origin().unwrap_or_default();
    let truncation = nodes.logs.finish(origin)?;
    if nodes.control.log_stderr
        && let Some(progress) = &nodes.control.progress
    {
        nodes.logs.show_rest(|line| progress.print_always(line))?;
    }
    if let Some(warning) = truncation {
        nodes.warn(&warning);
        engine.warn(warning);
    }
    if let Some(states) = &nodes.states {
        states.write(folder, origin)?;
    }
    nodes.spool.finish(&mut engine)?;
    let errors = nodes.logs.errors()?;
    let timing = Timing::Virtual {
        turn_latency,
        turns,
        unrepeatable: nodes.stray,
    };
    let mut run = Run::of(engine, errors, timing);
    nodes.logs.add_unhandled(&mut run)?;
    run.doubts.extend(skipped);
    if let Some(node) = nodes.lines.as_ref().and_then(StateLines::truncated_node)
        && states.are_checked()
    {
        let node = &nodes.slots[node].name;
        run.doubts.push(format!(
            "states of {node} may be unchecked, because it logged more in one turn than its log holds"
        ));
    }
    nodes.notes.finish(&nodes.chooser, &mut run);
    nodes.crashes.finish(&mut run);
    nodes.outside.finish(&mut run);
    if has_slow_disks {
        let used: Vec<DiskUse> = nodes
            .slots
            .iter()
            .filter_map(|slot| Some(slot.disk.as_ref()?.used))
            .collect();
        run.impact.count_disks(&used, disk_latency.mean());
    }
    if let Some(states) = nodes.states.as_ref()
        && run.fails_in_the_end()
    {
        let last = states.last(&run.stuck_nodes()).into_iter();
        run.last_states = last.map(|(node, state)| (node, start_of(&state))).collect();
    }
    run.violation = nodes.violation.map(|(now, mut incident)| {
        incident.time = now.as_nanos() as i64 - origin.as_nanos() as i64;
        incident
    });
    let closest = nodes.lines.as_ref().and_then(StateLines::closest);
    if let Some(checker) = &nodes.checker {
        run.checked_states.push(checker.evidence(closest));
    }
    if let Some(eventually) = nodes.eventually {
        eventually.finish(&mut run, closest);
    }
    if let Some(problem) = &mut run.problem {
        problem.add_unfinished(unfinished);
        nodes.logs.explain(problem);
    }
    Ok(run)
}
