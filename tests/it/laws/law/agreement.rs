//! The run, its replay, `explain` and `check FOLDER` agree, except for the rules of docs/reference/verdicts.md.

use std::fs;

use serde_json::Value;

use super::Trial;
use super::printed::NO_SHRINKING;
use crate::laws::case::Way;
use crate::laws::child;
use crate::laws::folder::quoted;
use crate::laws::stored::{Operation, Stored};
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal::closing_line;

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Some(run) = trial.outcome.runs.first() else {
        return;
    };
    let explained = trial.sandbox.run_on("explain", &run.folder, "--json");
    let checked = trial.sandbox.run_on("check", &run.folder, "");
    let shown = || {
        [trial.outcome, &explained, &checked]
            .map(|outcome| outcome.shown())
            .join("\n")
    };
    if trial.outcome.code == 255 {
        let has_none = [explained.code, checked.code].iter().all(|code| *code > 1);
        return tally.check(Check::InterruptedRunHasNoVerdict, has_none, shown);
    }
    let results: Value = serde_json::from_str(&explained.stdout).unwrap_or_default();
    let is_same = results["valid?"] == run.results["valid?"]
        && results["why"][0]["what"] == run.why()["what"];
    tally.check(Check::ExplainAgrees, is_same, shown);
    // Searches and challenges close with a line about all their runs.
    if let (Way::Run, Some(closing)) = (trial.case.way, closing_line(&trial.outcome.text)) {
        let in_words = trial.sandbox.run_on("explain", &run.folder, "");
        tally.check(
            Check::ExplainClosesAlike,
            closing_line(&in_words.text) == Some(closing),
            || [trial.outcome.shown(), in_words.shown()].join("\n"),
        );
    }

    let code = match run.results["valid?"].as_bool() {
        Some(true) => 0,
        Some(false) => 1,
        None => 2,
    };
    let agrees = checked.code == code && explained.code == code;
    tally.check(Check::FolderCheckAgrees, agrees, shown);
    check_replay(trial, run, tally);
}

fn check_replay(trial: &Trial<'_>, run: &Stored, tally: &mut Tally) {
    let schedule = run.folder.join("schedule.json");
    let schedule = schedule.to_string_lossy();
    let replay = match trial.case.way {
        Way::Test => {
            let variables = format!("{NO_SHRINKING} {}={}", child::SCHEDULE, quoted(&schedule));
            trial.sandbox.run_test(&variables)
        }
        // The schedule has all but the programs. A challenge has rules of its own.
        Way::Run | Way::Search => {
            let mut case = trial.case.clone();
            case.options
                .retain(|name, _| ["bin", "always", "eventually"].contains(name));
            case.set("no-shrink", "");
            case.set("schedule", schedule);
            trial.sandbox.run_case(&case)
        }
        _ => return,
    };
    // A replay may be valid where its run is inconclusive, and a valid `Test` stores no run.
    let has_verdict = run.results["valid?"] != "unknown" && !run.lacks_a_function();
    let agrees = match replay.runs.first() {
        Some(again) => {
            let is_same = again.results["valid?"] == run.results["valid?"];
            content(again) == content(run) && (is_same || !has_verdict)
        }
        None => replay.code != 255 && !has_verdict,
    };
    tally.check(Check::ReplayAgrees, agrees, || {
        let again = replay
            .runs
            .first()
            .into_iter()
            .flat_map(|run| &run.operations);
        let difference = again
            .zip(&run.operations)
            .find(|(again, first)| again.content() != first.content());
        let first = trial.outcome.shown();
        let again = replay.shown();
        format!("{first}\n{again}\nFirst different operation: {difference:?}")
    });
}

pub(super) fn content(run: &Stored) -> Vec<impl PartialEq> {
    run.operations
        .iter()
        .chain(&run.probes)
        .map(Operation::content)
        .collect()
}

/// Truncates the history of a stored run at a line, as a full disk or a copy may.
pub(super) fn check_truncated_run(trial: &Trial<'_>, tally: &mut Tally) {
    let rng = trial.rng("cut");
    let run = trial.outcome.runs.first();
    let Some(run) = run.filter(|run| run.operations.len() > 1 && rng.chance(0.2)) else {
        return;
    };
    let kept = 1 + rng.below(run.operations.len() as u64 - 1) as usize;
    for file in ["history.edn", "history.jsonl"] {
        let history = run.read(file);
        let history: String = history.split_inclusive('\n').take(kept).collect();
        fs::write(run.folder.join(file), history).unwrap();
    }
    for command in ["explain", "check"] {
        let outcome = trial.sandbox.run_on(command, &run.folder, "");
        tally.check(Check::TruncatedRunIsRefused, outcome.code == 255, || {
            format!("The history keeps {kept} lines.\n{}", outcome.shown())
        });
    }
}
