//! Recovers the findings that versions without probes stored only as sentences, or only as a verdict.

use std::io;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::Validity;
use glomer_test::internal::checks::FailedCheck;
use glomer_test::internal::checks::finding::Kind;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::summary::RunSummary;

use crate::command::stored::load::Record;
use crate::command::stored::results;

/// Fragments of the warnings that were caveats on a valid run in versions without probes.
const FORMER_CAVEATS: [&str; 7] = [
    " replied to no request; ",
    " gave no result for any of its ",
    " completed nothing after ",
    ", while other nodes did; ",
    " holds in the end",
    " had a result after ",
    " timed out without a fault; ",
];

/// The start of the warning about different values in unwritten registers, which today's checker rejects.
const FORMER_GARBAGE: &str = "reads returned values that were never written";

/// Returns whether only the rules for inconclusive runs tell the `stored` verdict from today's. Earlier versions had
/// one such rule for a single run, one for a search, and one for a replay.
pub(in crate::command::stored) fn had_other_rules(stored: &Edn, today: &Trial) -> bool {
    let Some(then) = Validity::of(stored) else {
        return false;
    };
    let checker = stored.get("workload").and_then(Validity::of);
    then != today.validity()
        && [then, today.validity()].contains(&Validity::Unknown)
        && checker == Some(today.checked.workload.validity())
}

/// Completes the record of the run in `dir`. A trial with today's checks shows what else the stored verdict
/// rests on.
pub(in crate::command::stored) fn findings(dir: &Path, mut record: Record) -> io::Result<Record> {
    let summary = &record.summary;
    let stored = &mut record.stored;
    let seen = summary.findings.as_ref();
    let has_garbage = stored
        .warnings
        .iter()
        .any(|warning| warning.starts_with(FORMER_GARBAGE));
    if has_garbage && record.case.rules.is_lenient && stored.verdict.is_none() {
        stored.verdict = Some(results::verdict(&stored.map, summary));
    }
    // Before the shortcuts, a run recorded only its delayed loops.
    let epilogue = &mut record.run.epilogue;
    epilogue.shortcuts.delayed_loop |= epilogue.loops.iter().any(|found| found.is_delayed);
    if seen.is_some_and(|seen| seen.epilogue.is_some()) {
        return Ok(record);
    }
    let mut caveats = results::warnings(&stored.map);
    caveats.retain(|warning| FORMER_CAVEATS.iter().any(|part| warning.contains(part)));
    // Their remedies follow a semicolon, and remain in the stored warnings.
    let headlines = caveats
        .iter()
        .filter_map(|caveat| caveat.split("; ").next());
    record.run.doubts.extend(headlines.map(str::to_owned));

    let (failed_checks, notes) = &mut record.of_test;
    let trial = Trial::new(record.case.clone(), record.plan.clone(), record.run);
    let then = Validity::of(&stored.map);
    let today = trial.validity();
    // Only the first versions had no such file. It has a test's failed checks.
    if then > Some(today) && !folder::has_file(dir, RunSummary::FILE)? {
        return Err(folder::missing(dir, RunSummary::FILE));
    }
    if seen.is_none_or(|seen| seen.of_test.is_none()) {
        // One list had the failed checks and the notes, and repeated the problem and the errors of nodes.
        let sentences = summary.objections.iter().cloned();
        if then == Some(Validity::False) && today != Validity::False {
            let check = |text: String| FailedCheck {
                text,
                place: None,
                slowest: None,
            };
            *failed_checks = sentences.map(check).collect();
        } else {
            let repeated = usize::from(trial.run.problem.is_some())
                + usize::from(
                    trial
                        .failures()
                        .any(|finding| finding.kind() == Kind::NodeError),
                );
            *notes = sentences.skip(repeated).collect();
        }
    }
    // If the checker still agrees, another verdict came from the rules of progress of that version.
    let checker = stored.map.get("workload").and_then(Validity::of);
    if summary.verdict.is_some()
        && then != Some(today)
        && failed_checks.is_empty()
        && checker == Some(trial.checked.workload.validity())
    {
        stored.verdict = Some(results::verdict(&stored.map, summary));
    }
    record.run = trial.run;
    Ok(record)
}
