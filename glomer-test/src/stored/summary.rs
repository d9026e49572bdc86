//! `run.json`: the settings and the verdict of a run. Lists of runs read it instead of the results and
//! the schedule, which can be long.
//!
//! The keys of the file are the fields of [`RunSummary`]. These have further structure:
//!
//! | key | content |
//! | --- | --- |
//! | `failure` | The `kind` of the main failure, and `what`: its source location, or else its name. Runs that fail in the same way have the same value. |
//! | `case.settings` | Exact values by the names of their options, such as `"latency": "0.3"`. Missing options have their defaults, and `schedule.json` has the rest. An unknown name or a wrong value is an error. |
//! | `case.program`, `case.args`, `case.always`, `case.eventually` | The programs of the run. If the nodes have arguments, only the owner may read the file. |
//! | `subjects` | For each line of each reason, the operations, messages or failed turn that a click on it selects. |
//! | `causes` | Each is `{"message": 17}` for the fate of the message with that number, `"lost-memory"`, `"stale-reads"`, or `"each-fault"` if the run needs all its faults. |
//! | `trails` | Each has its `operation`, `key`, `value` and `rows`. A row has a `turn` (`time`, `node`, `message`), the equal turns of `others`, an `event` with a `type`, a `function` (`name`, `location`), and may have the index of a `lookalike` operation. |
//! | `turns` | `rows` with `time`, `node`, `function`, `input`, `timer`, `changes` and `sent`, and the `idle` functions. |
//! | `logged` | The `lines` that a `node` logged at the `time` at which it got the `operation` that failed. |
//! | `stall` | The `handlers` of the messages that the reason names, by message number, and the `fields` that the stuck node's last `restart` and the `peer_restarts` changed. |
//! | `impact` | For each fault, how often it began and whether it took effect; how many `rounds` began, and had a write. Without this key, `glomer explain` cannot warn about a fault without effect. |
//! | `findings` | The fields of [`Observations`]. `unhandled` has the errors that no client saw. `stderr` has the uncaught `panics` in the logs, and the `stray_lines` of standard output. |
//! | `findings.epilogue` | The fields of the engine's `Epilogue`, and `entries`: the length of `probes.edn`. |
//!
//! An older file may lack any key whose field has `#[serde(default)]`. For `is_incomplete` and `own_workload`, `false`
//! therefore also means that the file does not say. Give each new field a default, so that such files still open.
//!
//! Printed commands come from `case`. For a run without that key, they come from the settings in `schedule.json`. The
//! run of a `Cluster` has `"case": null` and no schedule, and keeps its stored verdict. A command that lacks a run's
//! custom workload shows the stored results, even if it has a workload of the same name.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::Workloads;
use glomer_engine::internal::engine::impact::Impact;
use glomer_engine::internal::engine::journal::MissingReply;
use glomer_engine::internal::version::{self, Versioned};
use serde::{Deserialize, Serialize};

use super::folder;
use crate::case::Case;
use crate::checks::finding::{Finding, Identity};
use crate::explanation::experiments::{Cause, ErrorKind, Experiments, Stall, TurnLog};
use crate::explanation::trail::Trail;
use crate::explanation::turns::Turns;
use crate::judge::Ending;
use crate::report::Report;
use crate::report::results::{self, Results};
use crate::stored::observations::Observations;

/// Options that a list shows elsewhere, or that do not affect the run.
const SHOWN_ELSEWHERE: [&str; 5] = ["workload", "program", "nodes", "clock", "nemesis"];

/// The summary of a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RunSummary {
    /// Verdict of the run.
    pub verdict: Option<String>,
    /// Whether a problem such as a crash cut the run short.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_incomplete: bool,
    /// The main reason why the run is not valid, in a sentence.
    pub reason: Option<String>,
    /// The identity of that failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Identity>,
    /// Number of nodes.
    pub nodes: Option<usize>,
    /// The given options, with their values.
    pub options: Vec<(String, String)>,
    /// Names of the faults.
    pub faults: Vec<String>,
    /// `real` or `virtual`.
    pub clock: Option<String>,
    /// Random seed of the run.
    pub seed: Option<u64>,
    /// Duration of the run in seconds, by its own clock.
    pub seconds: Option<f64>,
    /// Whether the run ended before its final operations.
    #[serde(default)]
    pub lacks_final_phase: Option<bool>,
    /// A change to a message with which the run would have been valid, as for `--what-if`.
    #[serde(default)]
    pub remedy: Option<String>,
    /// The events without which the run passed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<Cause>,
    /// The kinds of its errors that a passing run had, too.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub routine_errors: BTreeSet<ErrorKind>,
    /// The trails of the cited writes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trails: Vec<Trail>,
    /// What a replay showed of a stuck node.
    #[serde(default, skip_serializing_if = "Stall::is_empty")]
    pub stall: Stall,
    /// The turns that led to the failure.
    #[serde(default, skip_serializing_if = "Turns::is_default")]
    pub turns: Turns,
    /// What a node logged when it got the request that failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logged: Option<TurnLog>,
    /// Requests to which nodes wrote something other than a reply.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_replies: Vec<MissingReply>,
    /// Problems that a test found beside its checkers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<String>,
    /// What the judge needs beside the history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub findings: Option<Observations>,
    /// Which faults took effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impact: Option<Impact>,
    /// The command that reproduces the run of a test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test_command: Option<String>,
    /// The challenge that the run, or the one that it was shrunk from, belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub challenge: Option<ChallengeSeed>,
    /// For a run of a search, the options of that search, without what the seed drew.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub search: Option<Vec<String>>,
    /// Version of the Glomer that stored the run. A run without this key also lacks the keys below, and a file
    /// of [events](super::events).
    #[serde(default)]
    pub glomer: Option<String>,
    /// Name of the workload.
    #[serde(default)]
    pub workload: Option<String>,
    /// Whether the workload is a custom one, whatever its name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_workload: bool,
    /// What a replay needs besides the schedule. `None` for a run that has no schedule and cannot be
    /// checked again, such as that of a `Cluster`.
    #[serde(default)]
    pub case: Option<Case>,
    /// The working directory of the command, in which it found its programs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<String>,
    /// Whether the run has not ended yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_running: bool,
    /// Names of the nodes.
    #[serde(default)]
    pub node_names: Vec<String>,
    /// Number of entries in the history, which shows whether its file is whole.
    #[serde(default)]
    pub entries: Option<usize>,
    /// Warnings of the run.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// The commands with which warnings end.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
    /// For each reason of the results, the numbers of the messages that it refers to.
    #[serde(default)]
    pub marked: Vec<Vec<u64>>,
    /// For each of these reasons, the subjects of its lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<Vec<Vec<Subject>>>,
    /// Why the original of a run with changed messages differs from the run that was stored earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comparison_warning: Option<String>,
}

/// A challenge, and the seed of one of its runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ChallengeSeed {
    /// Name of the challenge, such as `3c`.
    pub name: String,
    /// The seed.
    pub seed: u64,
    /// Whether no short run with this seed came first. One might fail, and so hide this run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_short_run: bool,
    /// Whether the run is an extra one. It has no targets, so `glomer test` repeats it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_extra: bool,
}

impl RunSummary {
    /// Name of the file.
    pub const FILE: &str = "run.json";
    const VERSION: u64 = 1;

    /// Returns the summary of a run. `given` has the options that a list may show.
    pub fn from_run(report: &Report, mut given: Vec<(String, String)>) -> RunSummary {
        let run = &report.run;
        let results = &report.results;
        let plan = &report.plan;
        let case = report.case.to_record(plan);
        let nodes = &plan.setting.nodes;
        let experiments = report.inquiry.experiments.clone();
        let clock = case.turn_latency.map_or("real", |_| "virtual");
        given.retain(|(name, _)| !SHOWN_ELSEWHERE.contains(&name.as_str()));
        RunSummary {
            is_incomplete: report.ending() == Ending::Broken,
            reason: reason(report),
            failure: report.identity(),
            options: given,
            faults: plan
                .faults
                .iter()
                .map(|fault| fault.name().to_owned())
                .collect(),
            clock: Some(clock.to_owned()),
            seed: Some(report.seed),
            own_workload: plan.workload.is_custom(),
            seconds: Some(run.end() as f64 / 1e9),
            lacks_final_phase: Some(run.lacks_final_phase),
            remedy: results.why.remedy.as_ref().map(ToString::to_string),
            causes: experiments.causes,
            routine_errors: experiments.routine_errors,
            trails: experiments.trails,
            stall: experiments.stall,
            turns: experiments.turns,
            logged: experiments.logged,
            missing_replies: run.journal.missing_replies().to_vec(),
            objections: report.objections(),
            findings: Some(Observations::new(report)),
            impact: Some(run.impact.clone()),
            case: Some(case),
            ..RunSummary::from_results(plan.workload.name(), nodes, &run.history, results)
        }
    }

    /// Returns the summary of a run without a schedule.
    pub fn from_results(
        workload: &str,
        nodes: &[String],
        history: &History,
        results: &Results,
    ) -> RunSummary {
        let reasons = results.why.reasons();
        let subjects = reasons.iter().map(|reason| {
            let lines = reason.lines_with_subjects().into_iter();
            lines.map(|(_, subjects)| subjects.to_vec()).collect()
        });
        RunSummary {
            reason: reasons.first().map(|reason| reason.headline().to_owned()),
            nodes: Some(nodes.len()).filter(|count| *count > 0),
            node_names: nodes.to_vec(),
            warnings: results.warnings.clone(),
            commands: results.commands.clone(),
            marked: reasons
                .iter()
                .map(|reason| reason.messages().to_vec())
                .collect(),
            subjects: subjects.collect(),
            findings: (results.caveat.clone())
                .map(|caveat| Observations::unjudged(None, Some(caveat))),
            verdict: Some(results.validity.to_string()),
            seconds: Some(history.0.last().map_or(0, |op| op.time) as f64 / 1e9),
            glomer: Some(env!("CARGO_PKG_VERSION").to_owned()),
            workload: Some(workload.to_owned()),
            entries: Some(history.0.len()),
            ..RunSummary::default()
        }
    }

    /// Returns what the verdict hides, if it is valid.
    pub fn caveat(&self) -> Option<&str> {
        let is_valid = self.verdict == Some(Validity::True.to_string());
        self.findings
            .as_ref()?
            .caveat
            .as_deref()
            .filter(|_| is_valid)
    }

    /// Returns what repetitions of the run showed.
    pub fn experiments(&self) -> Experiments {
        Experiments {
            causes: self.causes.clone(),
            routine_errors: self.routine_errors.clone(),
            trails: self.trails.clone(),
            stall: self.stall.clone(),
            turns: self.turns.clone(),
            logged: self.logged.clone(),
            ..Experiments::default()
        }
    }

    /// Returns the summary of a run that has not ended.
    pub fn running() -> RunSummary {
        RunSummary {
            verdict: Some("running".to_owned()),
            ..RunSummary::default()
        }
    }

    /// Returns the options for the page of a run without a schedule.
    pub fn described(&self) -> Vec<(String, String)> {
        let nodes = self
            .nodes
            .map(|count| ("nodes".to_owned(), count.to_string()));
        let clock = self.clock.clone().map(|clock| ("clock".to_owned(), clock));
        nodes
            .into_iter()
            .chain(clock)
            .chain(self.options.clone())
            .collect()
    }

    /// Returns whether a command with these workloads has the one of the run, whose name this is.
    pub fn has_workload(&self, name: &str, workloads: &Workloads) -> bool {
        let found = workloads.get(name);
        found.is_ok_and(|workload| !self.own_workload || workload.is_custom())
    }

    /// Writes the summary to the directory of the run.
    pub(super) fn write(&self, dir: &Path) -> io::Result<()> {
        let versioned = Versioned {
            version: Self::VERSION,
            object: self,
        };
        let json = serde_json::to_string_pretty(&versioned).map_err(io::Error::other)?;
        // The arguments of the nodes may have a secret.
        if self.case.as_ref().is_some_and(|case| !case.args.is_empty()) {
            return folder::write_private(&dir.join(Self::FILE), &json);
        }
        folder::write(&dir.join(Self::FILE), &json)
    }

    /// Reads `run.json` in `dir`. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// If the file is damaged or of a newer version, or the run is half-written. The error names the file.
    pub fn open(dir: &Path) -> io::Result<Option<RunSummary>> {
        folder::require_finished(dir)?;
        parse_file(dir, Self::FILE, |json| {
            version::check(json, Self::VERSION)?;
            serde_json::from_str(json)
        })
    }

    /// Reads the summary of the run in `dir` for a list. If `run.json` cannot be read, the verdict
    /// comes from the results, and the reason has the error.
    pub fn read(dir: &Path) -> RunSummary {
        if folder::is_unfinished(dir) {
            return RunSummary {
                verdict: Some("half-written".to_owned()),
                reason: Some(folder::WHY_UNFINISHED.to_owned()),
                ..RunSummary::default()
            };
        }
        let error = match RunSummary::open(dir) {
            Ok(Some(summary)) => return summary,
            Ok(None) => None,
            Err(error) => Some(error),
        };
        let (verdict, error) = match stored_verdict(dir) {
            Ok(verdict) => (verdict, error),
            Err(other) => (None, error.or(Some(other))),
        };
        let folder = dir.join("").display().to_string();
        RunSummary {
            reason: error.map(|error| error.to_string().replacen(&folder, "", 1)),
            verdict: verdict.map(|verdict| verdict.to_string()),
            ..RunSummary::default()
        }
    }
}

/// Returns the verdict in the results in `dir`, even if Maelstrom wrote them.
///
/// # Errors
/// If the file is damaged or of a newer version. The error names the file.
pub fn stored_verdict(dir: &Path) -> io::Result<Option<Validity>> {
    if let Some(verdict) = parse_file(dir, results::FILE, results::validity)? {
        return Ok(verdict);
    }
    let results = parse_file(dir, "results.edn", Edn::parse)?;
    Ok(results.as_ref().and_then(Validity::of))
}

/// Reads a file of a run. Returns `None` if it does not exist.
///
/// # Errors
/// If it cannot be read or parsed. The error names the file.
pub fn parse_file<T, E: std::fmt::Display>(
    dir: &Path,
    file: &str,
    parse: impl Fn(&str) -> Result<T, E>,
) -> io::Result<Option<T>> {
    let named = |error: E| folder::with_path(&dir.join(file))(io::Error::other(error.to_string()));
    let text = folder::read(dir, file)?;
    text.map(|text| parse(&text).map_err(named)).transpose()
}

/// Returns the main reason why a run is not valid, in a sentence.
fn reason(report: &Report) -> Option<String> {
    if let Some(problem) = report.problems() {
        let headline = problem.lines().next()?;
        let Some(Finding::EarlyEnd { problem, panic, .. }) = report.failures().next() else {
            return Some(headline.to_owned());
        };
        let mut errors = report.run.node_errors.causes.iter();
        let error = errors.find(|error| problem.node.as_ref() == Some(&error.node));
        return Some(match (panic, error) {
            (Some(panic), _) => format!("{headline}, after {}", panic.message),
            (None, Some(error)) => format!("{headline}. Its first error: {}", error.cause),
            (None, None) => headline.to_owned(),
        });
    }
    if report.validity() == Validity::True {
        return None;
    }
    let reason = report.reasons().next();
    Some(reason.map_or_else(
        || report.main_failure(),
        |reason| reason.headline().to_owned(),
    ))
}
