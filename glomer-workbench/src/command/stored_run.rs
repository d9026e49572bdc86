//! Reads a stored run with its messages, and checks it again.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers::input::history_in;
use hdrhistogram::Histogram;

use super::attempt::Attempt;
use super::options::TestOptions;
use super::recorded_messages::{self, RecordedMessages};
use super::test;
use crate::drivers::logs::LOG;
use crate::drivers::node_errors::NodeErrors;
use crate::drivers::node_names;
use crate::drivers::run::{Run, Timing};
use crate::edn::Edn;
use crate::engine::problem::Problem;
use crate::faults;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::history::History;
use crate::outcome::results::{self, Results};
use crate::outcome::what_if;
use crate::report::store::NODE_LOGS;
use crate::report::store::SCHEDULE;
use crate::report::stored;
use crate::report::summary::RunSummary;
use crate::verdict::Validity;
use crate::workloads::Workloads;

/// A stored run, and what its page says of its options.
pub(super) struct StoredRun {
    pub(super) attempt: Attempt,
    pub(super) options: Vec<(String, String)>,
    /// The command that repeats the run; empty if it is not known.
    pub(super) replay: String,
}

/// Figures of the original run that do not follow from its files. Logs may lack errors of nodes.
const MEASURED: [&str; 4] = ["net", "lateness", "clock", "node-errors"];

/// Reads the run in `dir`, which any version of Glomer wrote, and checks it with today's checkers.
///
/// # Errors
/// If a file is missing or damaged, or the command lacks the workload. The error names the file.
pub(super) fn read(dir: &Path, workloads: &Workloads) -> io::Result<StoredRun> {
    let file = dir.join(SCHEDULE);
    let schedule = Schedule::open(&file)?;
    let mut options = options_of(&schedule, &file, workloads)?;
    options.use_recorded_delay(&schedule);
    let is_of_test = options.program.is_empty();
    // A test may have faults that the command lacks. The history shows them, too.
    let mut known = schedule.clone();
    known.faults.retain(|it| faults::named(&it.fault).is_ok());
    let plan = options.replay(workloads, &Arc::new(known));
    let plan = plan.map_err(io::Error::other)?;
    let recorded = recorded_results(dir)?;
    let summary = RunSummary::read(dir);
    let mut run = Run {
        node_errors: node_errors(dir, &plan)?,
        problem: recorded.get("problem").map(Problem::of_results),
        lacks_final_phase: summary
            .lacks_final_phase
            .unwrap_or(recorded.get("problem").is_some()),
        timing: timing(&recorded),
        schedule,
        ..Run::recorded(History::open(history_in(dir)?)?, stored::journal(dir)?)
    };
    for reply in summary.missing_replies {
        run.journal.add_missing_reply(reply);
    }
    if let Some(findings) = summary.findings {
        options.rules = findings.restore(&mut run);
    }
    let mut attempt = Attempt::of(plan, run, options);
    // The checks of a test cannot be repeated without its code.
    for text in summary.objections {
        attempt.object(Validity::of(&recorded).unwrap_or(Validity::False), text);
    }
    if let Some(remedy) = summary.remedy {
        let mut changes = what_if::changes(&attempt.run).into_iter();
        if let Some(found) = changes.find(|it| it.change.to_string() == remedy) {
            let found = if is_of_test {
                found
            } else {
                found.with_option()
            };
            found.explain(&mut attempt.results);
        }
    }
    add_recorded(&mut attempt.results, &recorded);
    Ok(StoredRun {
        options: attempt.described(),
        replay: match is_of_test {
            true => summary.test_command.unwrap_or_default(),
            false => attempt.command(Some(&file)),
        },
        attempt,
    })
}

/// Returns the options with which the schedule in `file` was recorded.
///
/// # Errors
/// If the schedule has no command, or a wrong one.
pub(super) fn options_of(
    schedule: &Schedule,
    file: &Path,
    workloads: &Workloads,
) -> io::Result<TestOptions> {
    if !schedule.has_command() {
        let text = format!(
            "{}: \"arguments\" is missing, the command that created the run",
            file.display()
        );
        return Err(io::Error::other(text));
    }
    test::options(&schedule.arguments, workloads)
}

/// Reads the run in `dir` that another tool recorded: a history, and the messages beside it.
///
/// # Errors
/// As [`read`].
pub(super) fn read_recorded(
    dir: &Path,
    workload: &str,
    workloads: &Workloads,
) -> io::Result<StoredRun> {
    let RecordedMessages { journal, nodes } = recorded_messages::read(dir)?;
    let words = ["test", "-w", workload];
    let options = test::options(&words.map(str::to_owned), workloads)?;
    let workload = workloads.get(workload).map_err(io::Error::other)?;
    let mut plan = Plan::of(workload.clone(), 0);
    plan.setting.nodes = nodes;
    // A history does not say which process sent its requests to which node.
    plan.setting.concurrency = 0;
    let described = [
        ("workload", workload.name().to_owned()),
        ("nodes", plan.setting.nodes.len().to_string()),
    ];
    let run = Run::recorded(History::open(history_in(dir)?)?, journal);
    Ok(StoredRun {
        attempt: Attempt::of(plan, run, options),
        options: described
            .map(|(name, value)| (name.to_owned(), value))
            .to_vec(),
        replay: String::new(),
    })
}

/// Reads the results that the run had when it was stored.
fn recorded_results(dir: &Path) -> io::Result<Edn> {
    let file = dir.join(results::FILE);
    match fs::read_to_string(&file) {
        Ok(text) => results::validity(&text)
            .and_then(|_| Edn::from_json(&text))
            .map_err(|error| io::Error::other(format!("{}: {error}", file.display()))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Edn::Map(Vec::new())),
        Err(error) => Err(error),
    }
}

fn node_errors(dir: &Path, plan: &Plan) -> io::Result<NodeErrors> {
    let mut errors = NodeErrors::default();
    for node in node_names(plan)? {
        errors.read(node.as_str(), &node.file(&dir.join(NODE_LOGS), LOG))?;
    }
    Ok(errors)
}

fn timing(recorded: &Edn) -> Timing {
    let clock = recorded.get("clock");
    let text = |key: &str| clock?.get(key)?.name();
    if text("time") != Some("virtual") {
        let lateness = Histogram::new(1).expect("one digit is enough");
        return Timing::Real { lateness };
    }
    let most = clock.and_then(|clock| clock.get("turn-latency-ms")?.as_seq()?.last());
    let most: f64 = most.map_or(0.0, |most| most.to_string().parse().unwrap_or(0.0));
    let turns = clock.and_then(|clock| clock.get("turns")?.as_int());
    Timing::Virtual {
        turn_latency: Duration::try_from_secs_f64(most / 1_000.0).unwrap_or_default(),
        turns: turns.unwrap_or_default().unsigned_abs(),
        unrepeatable: text("unrepeatable").map(str::to_owned),
    }
}

/// Adds the measured figures and the warnings of the original run.
fn add_recorded(results: &mut Results, recorded: &Edn) {
    for key in MEASURED {
        if let Some(figures) = recorded.get(key) {
            results.map.insert(key, figures.clone());
        }
    }
    let warnings = recorded.get("warnings").and_then(Edn::as_seq);
    let warnings = warnings.unwrap_or_default().iter().filter_map(Edn::name);
    let mut warnings: Vec<String> = warnings.map(str::to_owned).collect();
    for warning in std::mem::take(&mut results.warnings) {
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    if !warnings.is_empty() {
        let shown = Edn::vector(warnings.iter().map(String::as_str));
        results.map.insert("warnings", shown);
    }
    results.warnings = warnings;
}
