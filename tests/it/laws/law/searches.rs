//! `Test` and the command agree for a seed, with any number of jobs, and two bugs give two kinds of failures.

use std::collections::BTreeSet;

use glomer_test::faults::{self, Faults};

use super::Trial;
use super::agreement::content;
use super::printed::NO_SHRINKING;
use crate::bin;
use crate::laws::case::{Case, Way, pick};
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::folder::Outcome;
use crate::laws::stored::Stored;
use crate::laws::tally::{Check, Tally};
use crate::laws::{child, terminal};

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let case: &Case = trial.case;
    match (case.way, case.node.behaviour) {
        // Under `glomer-clock`, real time may limit shrinking.
        _ if case.is_plain || case.has("traced") => {}
        // Some faults need that tracer, too. It also crashes a node at system calls that a `Test` does not have.
        (_, Behaviour::Wrong) if has_traced_fault(case) => {}
        (Way::Test, Behaviour::Wrong) if case.node.source == Source::Planted => {
            check_test(trial, tally)
        }
        (Way::Search, Behaviour::Wrong) if trial.rng("jobs").chance(0.3) => {
            check_jobs(trial, tally)
        }
        (Way::Search, Behaviour::Correct) => check_kinds(trial, tally),
        _ => {}
    }
}

/// Returns whether a fault needs the tracer, or is unknown to the command.
fn has_traced_fault(case: &Case) -> bool {
    let is_untraced = |set: Faults| !set.iter().any(|fault| fault.needs_tracer());
    let mut names = case
        .get("nemesis")
        .into_iter()
        .flat_map(|names| names.split(','));
    !names.all(|name| faults::set_or_fault(name).is_ok_and(is_untraced))
}

/// Returns the seeds, the identities and the operations of the stored runs and of their smallest runs.
fn failures(outcome: &Outcome) -> Vec<impl PartialEq> {
    let runs = outcome.runs.iter().flat_map(Stored::with_smallest);
    runs.map(|run| (&run.summary["seed"], &run.summary["failure"], content(run)))
        .collect()
}

fn check_jobs(trial: &Trial<'_>, tally: &mut Tally) {
    let mut case: Case = trial.case.clone();
    case.set("jobs", 3);
    let first = trial.outcome;
    let other = trial.sandbox.run_case(&case);
    let is_same = first.code == other.code && failures(first) == failures(&other);
    tally.check(Check::JobsChangeNothing, is_same, || {
        format!("{}\n{}", first.shown(), other.shown())
    });
}

fn check_test(trial: &Trial<'_>, tally: &mut Tally) {
    let mut case: Case = trial.case.clone();
    case.way = Way::Search;
    case.set("bin", case.node.program());
    case.set("clock", "virtual");
    case.set("delivery", trial.case.get("delivery").unwrap_or("on-time"));
    case.set("jobs", pick(&trial.rng("jobs"), "1 2 3"));
    // A test that keeps going stores only the first failure of each kind.
    case.options.remove("keep-going");
    case.set("until-failure", "");
    case.set("no-shrink", "");
    case.options.remove("shrink-limit");
    let test = trial
        .sandbox
        .run_test(&format!("{NO_SHRINKING} {}=1", child::AS_PROCESSES));
    let command = trial.sandbox.run_case(&case);
    // The rules differ for inconclusive searches.
    if test
        .runs
        .iter()
        .chain(&command.runs)
        .any(Stored::is_invalid)
    {
        tally.check(
            Check::TestAgreesWithCommand,
            failures(&test) == failures(&command),
            || format!("{}\n{}", test.shown(), command.shown()),
        );
    }
}

/// Lets a correct node panic at one of two places, with other data in each message.
fn check_kinds(trial: &Trial<'_>, tally: &mut Tally) {
    let mut case: Case = trial.case.clone();
    case.options.remove("until-failure");
    case.wrapper = vec![
        case.nodes[0].clone(),
        "panic".to_owned(),
        case.node.program().to_owned(),
    ];
    case.set("bin", bin("wrapper"));
    let outcome = trial.sandbox.run_case(&case);
    let mistake = |run: &Stored| {
        let log: String = run.read(&format!("node-logs/{}.log", case.nodes[0]));
        ["first mistake", "second mistake"]
            .into_iter()
            .find(|text| log.contains(text))
    };
    let met: Option<BTreeSet<&str>> = outcome.runs.iter().map(mistake).collect();
    if met.is_some_and(|met| met.len() == 2) {
        let kinds: BTreeSet<String> = outcome
            .runs
            .iter()
            .map(|run| run.summary["failure"].to_string())
            .collect();
        let holds = kinds.len() == 2 && terminal::kinds_of_failures(&outcome.text) == 2;
        tally.check(Check::TwoBugsAreTwoKinds, holds, || outcome.shown());
    }
}
