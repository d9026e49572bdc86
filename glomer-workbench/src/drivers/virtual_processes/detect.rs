//! Finds out whether the programs of a command speak the clock protocol.

use std::fs;
use std::io;
use std::path::{Path, absolute};
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::Duration;

use glomer_clock::Error;
use serde_json::Value;

use super::trial::{Response, Trial};
use super::{RunControl, StateUse, run_as};
use crate::drivers::logs::STDERR_LINES;
use crate::drivers::process::{Launch, describe};
use crate::drivers::run::Run;
use crate::drivers::stderr::last_lines;
use crate::engine::problem::{FirstTurnFailure, Problem, ProblemKind};
use crate::engine::wire;
use crate::faults::plan::Plan;
use crate::internal::text::excerpt;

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
}

/// Runs a plan with processes in virtual time, whether or not they speak the clock protocol. The
/// first run finds out. With `states`, the nodes show their states.
///
/// # Errors
/// See [`run`](super::run).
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
    let mut run = run_as(
        ClockSupport::Unknown,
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
    // Nodes have another current directory.
    let folder = absolute(logs.with_extension("trial"))?;
    fs::create_dir_all(&folder)?;
    let trial = Trial {
        launch,
        folder: &folder,
        interrupt: control.interrupt,
    };
    let support = detect(&trial);
    let last_output = last_lines(&trial.log(), STDERR_LINES);
    fs::remove_dir_all(&folder)?;
    if control.interrupt.load(Ordering::Relaxed) {
        run.problem = Some(Problem::interrupted());
        return Ok(run);
    }
    let support = match support? {
        Ok(support) => support,
        Err(failure) => {
            let has_ended = matches!(failure, Some(FirstTurnFailure::Ended { .. }));
            if let Some(failure) = failure.filter(|_| has_ended || is_silent(instead)) {
                *instead = failure;
            }
            if stderr.is_empty() || has_ended && !last_output.is_empty() {
                *stderr = last_output;
            }
            return Ok(run);
        }
    };
    fs::remove_dir_all(logs)?;
    let support = *clock.0.get_or_init(|| support);
    run_as(support, plan, turn_latency, launch, logs, control, states)
}

/// Runs a plan like [`run_any`], under `glomer-clock` also if the programs speak the clock protocol.
///
/// # Errors
/// See [`run`](super::run).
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
        let first = RunControl {
            progress: None,
            ..control
        };
        // Starting the nodes shows their kind.
        let start = Plan {
            time_limit: Duration::ZERO,
            recovery_time: Duration::ZERO,
            ..plan.clone()
        };
        let run = run_any(
            clock,
            start,
            turn_latency,
            launch,
            logs,
            first,
            StateUse::default(),
        )?;
        if clock.0.get().is_none() {
            return Ok(run);
        }
        fs::remove_dir_all(logs)?;
    }
    let support = match clock.0.get() {
        Some(ClockSupport::ClockProtocol) => ClockSupport::TracedProtocol,
        _ => ClockSupport::None,
    };
    run_as(support, plan, turn_latency, launch, logs, control, states)
}

fn is_silent(instead: &FirstTurnFailure) -> bool {
    matches!(instead, FirstTurnFailure::Nothing { .. })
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

/// Returns whether a program that wrote this line after its `init` is a node, or makes a mistake
/// that the run explains: it wrote to the client that sent `init`, or no message.
fn is_of_node(line: &[u8]) -> bool {
    wire::read(line, |message| message.dest == "c0").unwrap_or(true)
}

const CLOCK_TURN: &str = concat!(
    r#"{"src":"clock","dest":"n0","body":{"type":"clock","msg_id":1,"now":0,"messages":0,"seed":0}}"#,
    "\n"
);
const INIT: &str = concat!(
    r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#,
    "\n"
);

/// The kind of a program. If it is not a node, what it did instead: it ended, or wrote something in
/// its first turn.
type Detected = Result<ClockSupport, Option<FirstTurnFailure>>;

/// Starts a program that did not end its first turn in time, and finds out whether it is slow, or a
/// node that does not speak the clock protocol.
///
/// # Errors
/// If the program is such a node, and this machine cannot run it in virtual time.
fn detect(trial: &Trial<'_>) -> io::Result<Detected> {
    let no_tracer = match trial.traced(CLOCK_TURN)? {
        Ok(clock) => return classify(&clock, || Ok(trial.traced(INIT)??)),
        Err(error @ (Error::Unsupported | Error::Forbidden { .. })) => error,
        Err(error) => return Err(error.into()),
    };
    // A node that ignores the turn replies to `init`, so the trial need not wait for its timeout.
    let is_reply = |line: &[u8]| is_clock_reply(line) || is_of_node(line);
    let clock = trial.in_real_time(&[CLOCK_TURN, INIT].concat(), is_reply)?;
    match classify(&clock, || trial.in_real_time(INIT, is_of_node))? {
        Ok(ClockSupport::None) => Err(no_tracer.into()),
        detected => Ok(detected),
    }
}

/// Returns the kind of a program from its responses to a first turn and to `init`.
fn classify(clock: &Response, init: impl FnOnce() -> io::Result<Response>) -> io::Result<Detected> {
    let mut lines = clock.output.split(|byte| *byte == b'\n');
    if lines.any(is_clock_reply) {
        return Ok(Ok(ClockSupport::ClockProtocol));
    }
    let init = init()?;
    if let Some(status) = init.exit {
        let status = describe(status);
        return Ok(Err(Some(FirstTurnFailure::Ended { status })));
    }
    let mut lines = init.output.trim_ascii_end().split(|byte| *byte == b'\n');
    if lines.any(is_of_node) {
        return Ok(Ok(ClockSupport::None));
    }
    let line = clock.output.split(|byte| *byte == b'\n').next();
    let line = line.filter(|line| !line.is_empty()).map(excerpt);
    Ok(Err(line.map(|line| FirstTurnFailure::Wrote { line })))
}
