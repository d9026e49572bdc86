//! The summary of a run in `run.json`. Lists of runs read it instead of the results and the
//! schedule, which can be long.

use std::fmt::Display;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::engine::journal::MissingReply;
use crate::outcome::findings::Findings;
use crate::outcome::results;
use crate::outcome::tested::Tested;
use crate::report::store::RunDir;
use crate::verdict::Validity;
use glomer_engine::version::{self, Versioned};

/// Options that a list shows elsewhere, or that do not affect the run.
const SHOWN_ELSEWHERE: [&str; 5] = ["workload", "program", "nodes", "clock", "nemesis"];

/// The summary of a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RunSummary {
    /// Verdict of the run.
    pub(crate) verdict: Option<String>,
    /// The main reason why the run is not valid, in a sentence.
    pub(crate) reason: Option<String>,
    /// Number of nodes.
    pub(crate) nodes: Option<usize>,
    /// The given options, with their values.
    pub(crate) options: Vec<(String, String)>,
    /// Names of the faults.
    pub(crate) faults: Vec<String>,
    /// `real` or `virtual`.
    pub(crate) clock: Option<String>,
    /// Random seed of the run.
    pub(crate) seed: Option<u64>,
    /// Duration of the run in seconds, by its own clock.
    pub(crate) seconds: Option<f64>,
    /// Whether the run ended before its final operations. Earlier versions did not store it.
    #[serde(default)]
    pub(crate) lacks_final_phase: Option<bool>,
    /// A change to a message with which the run would have been valid, as for `--what-if`. Earlier
    /// versions did not store it.
    #[serde(default)]
    pub(crate) remedy: Option<String>,
    /// Requests to which nodes wrote something other than a reply.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) missing_replies: Vec<MissingReply>,
    /// Problems that a test found beside its checkers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) objections: Vec<String>,
    /// What the judge needs beside the history. Earlier versions did not store it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) findings: Option<Findings>,
    /// The command that repeats the run of a test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) test_command: Option<String>,
}

impl RunSummary {
    const FILE: &str = "run.json";
    const VERSION: u64 = 1;

    /// Returns the summary of a run. `given` has the options that a list may show.
    pub(crate) fn of(tested: &Tested, mut given: Vec<(String, String)>) -> RunSummary {
        let (run, results, case) = (&tested.run, &tested.results, tested.case());
        given.retain(|(name, _)| !SHOWN_ELSEWHERE.contains(&name.as_str()));
        let end = run.history.0.last().map_or(0, |op| op.time);
        RunSummary {
            verdict: Some(results.validity.to_string()),
            reason: reason(tested),
            nodes: Some(case.plan.setting.nodes.len()),
            options: given,
            faults: case.faults().into_iter().map(str::to_owned).collect(),
            clock: Some(case.turn_latency.map_or("real", |_| "virtual").to_owned()),
            seed: Some(tested.seed),
            seconds: Some(end as f64 / 1e9),
            lacks_final_phase: Some(run.lacks_final_phase),
            remedy: results.why.remedy.as_ref().map(ToString::to_string),
            missing_replies: run.journal.missing_replies().to_vec(),
            objections: tested.objections.clone(),
            findings: Some(Findings::of(tested)),
            test_command: None,
        }
    }

    /// Returns the summary of a run that has not ended.
    pub(crate) fn running() -> RunSummary {
        RunSummary {
            verdict: Some("running".to_owned()),
            ..RunSummary::default()
        }
    }

    /// Writes the summary to the directory of the run.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn write(&self, dir: &RunDir) -> io::Result<()> {
        let versioned = Versioned {
            version: Self::VERSION,
            object: self,
        };
        let json = serde_json::to_string_pretty(&versioned).map_err(io::Error::other)?;
        dir.write(Self::FILE, &json)
    }

    /// Reads the summary of the run in `dir`. If `run.json` cannot be read, the verdict comes from
    /// the results, and the reason has the error.
    pub(crate) fn read(dir: &Path) -> RunSummary {
        let summary = read(dir, Self::FILE, |json| {
            version::check(json, Self::VERSION)?;
            serde_json::from_str(json)
        });
        let error = match summary {
            Ok(Some(summary)) => return summary,
            Ok(None) => None,
            Err(error) => Some(error),
        };
        let verdict = read(dir, results::FILE, results::validity);
        RunSummary {
            reason: error.or_else(|| verdict.as_ref().err().cloned()),
            verdict: verdict
                .ok()
                .flatten()
                .flatten()
                .map(|verdict| verdict.to_string()),
            ..RunSummary::default()
        }
    }
}

/// Reads a file of a run; `None` if it does not exist. An error names the file.
fn read<T>(
    dir: &Path,
    file: &str,
    parse: impl Fn(&str) -> serde_json::Result<T>,
) -> Result<Option<T>, String> {
    let named = |error: &dyn Display| format!("{file}: {error}");
    match fs::read_to_string(dir.join(file)) {
        Ok(text) => parse(&text).map(Some).map_err(|error| named(&error)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(named(&error)),
    }
}

/// Returns the main reason why a run is not valid, in a sentence.
fn reason(tested: &Tested) -> Option<String> {
    if let Some(problem) = tested.problems() {
        return problem.lines().next().map(str::to_owned);
    }
    if tested.validity() == Validity::True {
        return None;
    }
    let reason = tested.reasons().next();
    Some(reason.map_or_else(
        || tested.main_failure(),
        |reason| reason.headline().to_owned(),
    ))
}
