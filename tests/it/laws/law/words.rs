//! Words decide nothing: other names of messages, keys, errors and folders, or data in the text of an
//! assertion, give the same verdict and a smallest run of the same size.

use super::Trial;
use crate::laws::case::Way;
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::folder::Outcome;
use crate::laws::tally::{Check, Tally};

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial { case, outcome, .. } = trial;
    let has_words = match case.way {
        Way::Test | Way::Exhaustive => case.has_invariants,
        // Without the clock protocol, shrinking may be limited by real time.
        Way::Run | Way::Search => !case.is_plain,
        _ => false,
    };
    let is_wrong = case.node.behaviour == Behaviour::Wrong;
    if case.node.source != Source::Witness
        || !has_words
        || !is_wrong && trial.rng("words").chance(0.6)
    {
        return;
    }
    let mut other = (*case).clone();
    other.has_other_words = true;
    other.set("store", "other/smallest/is inconclusive/shows nothing");
    let other = trial.sandbox.run_case(&other);
    let shown = || format!("{}\n{}", outcome.shown(), other.shown());
    let first = |outcome: &Outcome| {
        let run = outcome
            .runs
            .iter()
            .min_by_key(|run| run.schedule["seed"].as_u64())?;
        let verdict = (run.schedule["seed"].clone(), run.results["valid?"].clone());
        Some((
            verdict,
            run.smallest.as_ref().map(|smallest| smallest.size()),
        ))
    };
    let (verdict, size) = first(outcome).unzip();
    let (other_verdict, other_size) = first(&other).unzip();
    let is_same = outcome.code == other.code && verdict == other_verdict;
    tally.check(Check::WordsKeepVerdict, is_same, shown);
    if size.flatten().or(other_size.flatten()).is_some() {
        tally.check(Check::WordsKeepSmallestRun, size == other_size, || {
            format!(
                "{}\nOperations and faults: {size:?} and {other_size:?}",
                shown()
            )
        });
    }
}
