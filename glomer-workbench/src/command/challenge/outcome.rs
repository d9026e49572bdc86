//! The result of a challenge, for the store, for `--json` and for a terminal.

use glomer_checkers_core::internal::{Name, capital};
use glomer_checkers_core::verdict::Validity;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::{Blocks, Tone};
use glomer_test::internal::report::summary::Summary;
use serde::{Deserialize, Serialize};

use super::table::{Challenge, Cost};
use super::targets::TargetResult;

/// The verdict of a run that was aborted.
pub(super) const BROKEN: &str = "broken";

/// A challenge that was run.
pub(super) struct ChallengeRun {
    pub(super) outcome: ChallengeResult,
    /// The text of the last run, unless it is valid.
    pub(super) failure: Option<Blocks>,
    /// The warnings for the terminal.
    pub(super) warnings: Vec<Blocks>,
    /// The name of the outcome's caveat.
    pub(super) caveat: Option<Name>,
    /// What a challenge that is done says before its report.
    pub(super) notes: Blocks,
    pub(super) ending: Ending,
    /// Whether a node ended the last run before its first operation.
    pub(super) has_failed_start: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct ChallengeResult {
    pub(super) challenge: String,
    pub(super) done: bool,
    /// One of valid, invalid, unknown and broken. A missed target does not change it.
    pub(super) verdict: String,
    pub(super) targets: Vec<TargetResult>,
    /// Messages between nodes, and between nodes and services, per operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) messages_per_operation: Option<f64>,
    /// The size of their bodies per operation.
    #[serde(default)]
    pub(super) bytes_per_operation: f64,
    /// Number of runs. These results are those of the last one if it failed, and else those of the first.
    #[serde(default = "one")]
    pub(super) runs: u64,
    /// The reasons why the run is not valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) why: Vec<String>,
    /// The names of these reasons, and of the caveats.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) findings: Vec<String>,
    /// The settings that the failure needs beyond those on the page of the challenge.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) needed_load: Vec<String>,
    /// The errors that nodes reported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) errors: Vec<String>,
    /// What looks wrong and does not decide the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<String>,
    /// What looks most wrong, such as a message loop. The page of the challenge allows it, so the challenge is still done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) caveat: Option<String>,
    /// What the runs examined.
    #[serde(default)]
    pub(super) evidence: String,
    /// What the further runs under partitions examined, if the challenge had some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) under_partitions: Option<String>,
    /// The command that reproduces the run.
    pub(super) command: String,
    /// Path to the report of the run.
    pub(super) results: String,
}

fn one() -> u64 {
    1
}

impl ChallengeRun {
    /// Adds the runs under partitions, which have passed. The figures stay those of the official run.
    pub(super) fn add_partitions(&mut self, summary: &Summary, first: &Report) {
        let marked = |text: String| format!("under partitions, {text}");
        let outcome = &mut self.outcome;
        let mut new = warnings_of(summary, first);
        new.retain(|warning| !outcome.warnings.contains(warning));
        let new: Vec<String> = new.into_iter().map(marked).collect();

        self.warnings.extend(new.iter().map(Blocks::from));
        outcome.warnings.extend(new);
        if outcome.caveat.is_none()
            && let Some((name, text)) = summary.caveat_of_challenge()
        {
            self.caveat = Some(name);
            outcome.caveat = Some(marked(text));
        }
        outcome.under_partitions = Some(summary.evidence());
    }

    /// Notes that the user has ended the challenge after its official runs.
    pub(super) fn interrupt(&mut self) {
        self.ending = Ending::Broken;
        self.outcome.done = false;
        self.outcome.verdict = BROKEN.to_owned();
        let warning = "the official runs passed, but the challenge was interrupted before its last stage had ended";
        self.outcome.warnings.push(warning.to_owned());
        self.warnings.push(warning.into());
    }
}

/// Returns the warnings of some runs, of which this is one.
pub(super) fn warnings_of(summary: &Summary, report: &Report) -> Vec<String> {
    match summary.total() {
        1 => report.results.warnings.clone(),
        _ => summary.warnings_of_runs(),
    }
}

impl ChallengeRun {
    /// Describes the result for a terminal. `next` says what to do after a challenge that is done.
    pub(super) fn in_full(self, challenge: &Challenge, next: Blocks) -> Blocks {
        let outcome = &self.outcome;
        let mut lines = Blocks::default();
        lines.extend(
            self.warnings
                .into_iter()
                .map(|warning| warning.after("Warning: ")),
        );
        if outcome.done {
            lines.push(format!("{} is valid.", challenge.name));
        } else if outcome.under_partitions.is_some() && outcome.verdict != BROKEN {
            lines.push(format!(
                "{} meets its targets, but is {} under partitions.",
                challenge.name, outcome.verdict
            ));
        }
        lines.extend(
            outcome
                .figures(challenge)
                .iter()
                .map(|line| format!("  {line}")),
        );

        lines.push(self.notes);
        lines.push(self.failure.unwrap_or_else(|| {
            let text = format!("Report: {}\nTo repeat this run:", outcome.results);
            Blocks::command(text, outcome.command.clone())
        }));
        lines.push(next);
        let (tone, state) = match &outcome.caveat {
            _ if !outcome.done => (Tone::Failure, "not done yet".to_owned()),
            Some(caveat) => (Tone::Caveat, format!("done, but {caveat}")),
            None => (Tone::Success, "done".to_owned()),
        };
        lines.push(Blocks::from(format!("Challenge {} is {state}.", challenge.name)).in_tone(tone));
        lines
    }
}

impl ChallengeResult {
    /// Returns what the runs have shown. A failure has only the targets that it meets beside a missed one.
    fn figures(&self, challenge: &Challenge) -> Vec<String> {
        let targets = self.targets.iter();
        if !self.done {
            let met = targets.filter(|target| target.met && self.only_misses_targets());
            return met.filter_map(TargetResult::in_words).collect();
        }
        let mut lines = Vec::from_iter(self.passed().map(|passed| capital(&passed)));
        lines.push(self.evidence.clone());
        lines.extend(targets.filter_map(TargetResult::in_words));
        lines.extend(
            self.under_partitions
                .iter()
                .map(|evidence| format!("Under partitions, {evidence}")),
        );
        lines.extend(self.cost(challenge));
        lines
    }

    fn only_misses_targets(&self) -> bool {
        self.verdict == Validity::True.to_string() && !self.done
    }

    /// Compares the messages between nodes and services with those of Glomer's solution.
    fn cost(&self, challenge: &Challenge) -> Option<String> {
        let messages = self.messages_per_operation?;
        let bytes = self.bytes_per_operation;
        let Cost {
            messages: usual,
            bytes: usual_bytes,
        } = challenge.cost;
        (messages > 0.0 || usual > 0.0).then(|| {
            format!("Per operation: {messages:.2} messages, {bytes:.0} bytes (our solution: {usual:.2} messages, {usual_bytes:.0} bytes)")
        })
    }

    /// Says how many runs passed, if there were several.
    fn passed(&self) -> Option<String> {
        let runs = self.runs;
        (runs > 1).then(|| {
            if self.done {
                format!("all {runs} runs passed, each with another seed")
            } else if self.verdict == BROKEN {
                format!("{} runs passed before it", runs - 1)
            } else {
                format!("{} of {runs} runs passed; the last one failed", runs - 1)
            }
        })
    }

    pub(super) fn in_a_line(&self, challenge: &Challenge) -> String {
        let state = if self.done { "done" } else { "not yet" };
        let mut parts = vec![self.verdict.clone()];
        parts.extend(self.passed());
        parts.extend(self.targets.iter().filter_map(TargetResult::in_words));
        parts.extend(self.caveat.clone());
        if !self.done && !self.only_misses_targets() {
            parts.extend(self.why.first().cloned());
        }
        let Challenge { name, about, .. } = challenge;
        format!("{name:<3} {state:<8} {about}: {}", parts.join("; "))
    }
}
