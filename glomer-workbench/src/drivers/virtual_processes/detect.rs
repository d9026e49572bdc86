//! Finds out whether the programs of a command speak the clock protocol.

use std::io;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::Duration;

use glomer_clock::{Error, Program};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::{FirstTurnFailure, Problem, ProblemKind};
use glomer_engine::internal::engine::wire;
use glomer_engine::workloads::Asks;
use serde_json::Value;

use super::node::CLOCK;
use super::trial::{self, Response, Trial};
use super::{RunControl, StateUse, run_as};
use crate::drivers::disks::Disks;
use crate::drivers::folders;
use crate::drivers::folders::TempFolder;
use crate::drivers::logs::STDERR_LINES;
use crate::drivers::process::{Launch, describe};
use crate::drivers::stderr::last_lines;

/// How the programs of a command get their time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClockSupport {
    /// Not known yet; the driver tries the clock protocol first.
    Unknown,
    /// Through the clock protocol.
    ClockProtocol,
    /// Through the clock protocol, under `glomer-clock`, which also seeds the random numbers of the system.
    TracedProtocol,
    /// From `glomer-clock`, since they do not speak the clock protocol.
    None,
}

/// How the programs of a command get their time. The first run finds out.
#[derive(Debug, Default)]
pub struct DetectedClock(OnceLock<ClockSupport>);

impl DetectedClock {
    /// Returns whether starting the programs takes longer than their turns.
    pub fn takes_long(&self) -> bool {
        self.0.get() == Some(&ClockSupport::None)
    }

    /// Returns whether the programs are known to speak the clock protocol.
    pub(crate) fn speaks_protocol(&self) -> bool {
        self.0
            .get()
            .is_some_and(|support| *support != ClockSupport::None)
    }
}

/// Runs a plan with processes in virtual time, whether or not they speak the clock protocol. The
/// first run finds out. Their standard error goes to files in `logs`, one for each node. Before a node handles a
/// message, it waits for a random time of up to `turn_latency`. With `states`, the nodes show their states.
///
/// # Errors
/// If the plan does not [fit](crate::drivers::fits) processes in virtual time, or a log cannot be written or read. A
/// failure of a node is a [`Problem`] of the run instead.
pub fn run_any(
    clock: &DetectedClock,
    plan: Plan,
    turn_latency: Duration,
    launch: &Launch,
    logs: &Path,
    mut control: RunControl<'_>,
    states: StateUse<'_>,
) -> io::Result<Run> {
    if let Some(support) = clock.0.get() {
        return run_as(*support, plan, turn_latency, launch, logs, control, states);
    }
    let first = RunControl {
        progress: control.progress.as_deref_mut(),
        ..control
    };
    let unknown = ClockSupport::Unknown;
    let mut run = run_as(
        unknown,
        plan.clone(),
        turn_latency,
        launch,
        logs,
        first,
        states,
    )?;
    let Some(Problem {
        kind: ProblemKind::NoVirtualTime { instead },
        stderr,
        ..
    }) = &mut run.problem
    else {
        let _ = clock.0.set(ClockSupport::ClockProtocol);
        return Ok(run);
    };
    let folder = TempFolder::new()?;
    let mut disks = Disks::new(folder.path(), &[trial::name()])?;
    let trial = Trial {
        launch,
        folder: folder.path(),
        node_folders: disks.prepare(0)?,
        interrupt: control.interrupt,
    };
    let detected = detect(&trial);
    if control.interrupt.load(Ordering::Relaxed) {
        run.problem = Some(Problem::interrupted());
        return Ok(run);
    }
    let support = match detected? {
        Ok(support) => support,
        Err(status) => {
            let status = describe(status);
            *instead = FirstTurnFailure::Ended { status };
            *stderr = last_lines(&trial.log(), STDERR_LINES);
            return Ok(run);
        }
    };
    folders::remove(logs)?;
    // Only a run shows whether the program is a node: its `init` may need services, peers or time.
    let nodes = plan.setting.nodes.clone();
    let mut second = run_as(support, plan, turn_latency, launch, logs, control, states)?;
    let mut events = second.journal.events().iter();
    let has_sent = events.any(|event| nodes.iter().any(|node| **node == *event.src));
    if support == ClockSupport::None
        && !has_sent
        && let Some(problem) = &mut second.problem
    {
        if let Some(instead) = refusal(&problem.kind, instead) {
            problem.kind = ProblemKind::NoVirtualTime { instead };
        }
    } else {
        let _ = clock.0.set(support);
    }
    Ok(second)
}

/// Returns why a program is not a node, from the end of a run in which it sent no message, and from its
/// response to the first turn. Returns `None` if the problem of the run says enough.
fn refusal(end: &ProblemKind, first_turn: &FirstTurnFailure) -> Option<FirstTurnFailure> {
    let wrote = matches!(first_turn, FirstTurnFailure::Wrote { .. });
    match end {
        ProblemKind::Crashed { status, .. } => Some(FirstTurnFailure::Ended {
            status: status.clone(),
        }),
        ProblemKind::NoInit { .. } | ProblemKind::StandsStill { .. } if wrote => {
            Some(first_turn.clone())
        }
        ProblemKind::Stranger { name, .. } if wrote && name == CLOCK => Some(first_turn.clone()),
        _ => None,
    }
}

/// Runs a plan like [`run_any`], under `glomer-clock` even if the programs speak the clock protocol.
///
/// # Errors
/// See [`run_any`].
pub fn run_traced(
    clock: &DetectedClock,
    plan: Plan,
    turn_latency: Duration,
    launch: &Launch,
    logs: &Path,
    control: RunControl<'_>,
    states: StateUse<'_>,
) -> io::Result<Run> {
    if clock.0.get().is_none() {
        if let Some(fault) = plan.fault_for_tracer() {
            check_tracer(&format!("the fault `{fault}`"))?;
        }
        let first = RunControl {
            progress: None,
            ..control
        };
        let run = run_any(
            clock,
            only_start(plan.clone()),
            turn_latency,
            launch,
            logs,
            first,
            StateUse::default(),
        )?;
        if clock.0.get().is_none() {
            return Ok(run);
        }
        folders::remove(logs)?;
    }
    let support = match clock.0.get() {
        Some(ClockSupport::ClockProtocol) => ClockSupport::TracedProtocol,
        _ => ClockSupport::None,
    };
    run_as(support, plan, turn_latency, launch, logs, control, states)
}

/// Returns a plan that only starts the nodes, which shows how they get their time.
pub(crate) fn only_start(mut plan: Plan) -> Plan {
    plan.time_limit = Duration::ZERO;
    plan.recovery_time = Duration::ZERO;
    plan.asks = Asks::Nothing;
    plan.setting.requires_every_node = false;
    plan
}

/// Refuses what needs the tracer if this machine cannot run that, even for a shell.
pub(crate) fn check_tracer(what: &str) -> io::Result<()> {
    let reason = match Program::spawn(Command::new("/bin/sh"), 0) {
        Err(Error::Unsupported) => {
            "it runs only on Linux 5.6 or later, on x86-64 or 64-bit Arm".to_owned()
        }
        Err(Error::Forbidden { error }) => format!(
            "this system does not permit ptrace and pidfd_getfd ({error}); start the container with \
             --security-opt seccomp=unconfined, or set kernel.yama.ptrace_scope to 1 or less"
        ),
        _ => return Ok(()),
    };
    Err(io::Error::other(format!(
        "{what} needs the tracer, and {reason}"
    )))
}

/// Returns whether a line ends the first turn. Many programs reply to `clock` with `clock_ok`, as
/// they reply to every message, but without the time of their next turn.
pub(super) fn is_clock_reply(line: &[u8]) -> bool {
    let ends_turn = wire::read(line, |message| {
        let body: Value = serde_json::from_str(message.body).unwrap_or_default();
        body["type"] == "clock_ok" && body["in_reply_to"] == 1 && body.get("next").is_some()
    });
    ends_turn == Some(true)
}

const CLOCK_TURN: &str = concat!(
    r#"{"src":"clock","dest":"n0","body":{"type":"clock","msg_id":1,"now":0,"messages":0,"seed":0}}"#,
    "\n"
);
const INIT: &str = concat!(
    r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#,
    "\n"
);

/// Starts a program that did not end its first turn in time, and finds out whether it is slow, or does not
/// speak the clock protocol. The inner error is the status of a program that ends at its start, on a machine
/// that cannot run it under `glomer-clock`.
///
/// # Errors
/// If the program needs `glomer-clock`, and this machine cannot run that.
fn detect(trial: &Trial<'_>) -> io::Result<Result<ClockSupport, ExitStatus>> {
    let ends_turn = |response: &Response| {
        response
            .output
            .split(|byte| *byte == b'\n')
            .any(is_clock_reply)
    };
    let no_tracer = match trial.traced(CLOCK_TURN)? {
        Ok(response) if ends_turn(&response) => return Ok(Ok(ClockSupport::ClockProtocol)),
        Ok(_) => return Ok(Ok(ClockSupport::None)),
        Err(error @ (Error::Unsupported | Error::Forbidden { .. })) => error,
        Err(error) => return Err(error.into()),
    };
    // A node that ignores the turn replies to `init`, so the trial need not wait for its timeout.
    if ends_turn(&trial.in_real_time(&[CLOCK_TURN, INIT].concat())?) {
        return Ok(Ok(ClockSupport::ClockProtocol));
    }
    let exit = trial.in_real_time(INIT)?.exit;
    exit.map(Err).ok_or_else(|| no_tracer.into())
}
