//! Reads the results that a run had when it was stored.

use std::io;
use std::path::Path;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Name, ReasonExt};
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_engine::internal::drivers::run::Timing;
use glomer_test::Results;
use glomer_test::internal::checks::verdicts::{WARNINGS, WHY};
use glomer_test::internal::explanation::Explanation;
use glomer_test::internal::report::results;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::summary::{RunSummary, parse_file};
use hdrhistogram::Histogram;

use super::upgrade::reworded;
use crate::command::check::is_of_check;

/// Figures of the original run that do not follow from its files. Logs may lack node errors.
const MEASURED: [&str; 4] = ["net", "lateness", "clock", "node-errors"];

/// The parts of a run's results that come from its folder, and not from today's checks.
#[derive(Default)]
pub(super) struct StoredResults {
    pub(super) map: Edn,
    /// The verdict, if today's checks cannot replace it. The run then keeps its whole map.
    pub(super) verdict: Option<Verdict>,
    /// The reasons in the terms of a custom log.
    pub(super) why: Option<Explanation>,
    pub(super) warnings: Vec<String>,
    /// The name of the verdict and its reason, for a warning if today's verdict differs.
    pub(super) earlier: Option<(String, Option<String>)>,
}

impl StoredResults {
    /// Returns today's results with the stored words and figures.
    pub(super) fn complete(self, mut results: Results) -> Results {
        let mut new = std::mem::take(&mut results.warnings);
        let mut why = self.why;
        if let Some(verdict) = &self.verdict {
            why = Some(Explanation::of_history([("workload", verdict)]));
            results.map = self.map.clone();
            results.map.remove("version");
            new.clear();
        }
        if let Some(why) = why {
            results.why = results.why.replaced_by(why);
        }
        for key in MEASURED {
            if let Some(figures) = self.map.get(key) {
                results.map.insert(key, figures.clone());
            }
        }

        let today = results.validity.to_string();
        if let Some((then, reason)) = self.earlier.filter(|(then, _)| *then != today) {
            let reason = reason.map_or(String::new(), |reason| format!(" ({reason})"));
            new.push(format!(
                "This run was {then} when it was stored{reason}, and is {today} by today's checkers."
            ));
        }
        // Equal headlines are one warning. The details behind them depend on whether the messages were read, and
        // earlier versions added no name.
        let headline =
            |warning: &str| Some(warning.split("; ").next()?.split(" [").next()?.to_owned());
        new.retain(|warning| {
            self.warnings
                .iter()
                .all(|stored| headline(stored) != headline(warning))
        });
        results.warnings = [self.warnings, new].concat();

        if self.verdict.is_none() {
            results.close_map();
        } else if !results.warnings.is_empty() {
            results
                .map
                .insert(WARNINGS, results.warnings.clone().into());
        }
        results
    }
}

pub(super) fn read(dir: &Path) -> io::Result<Edn> {
    let parse = |text: &str| results::validity(text).and_then(|_| Edn::from_json(text));
    let results = parse_file(dir, results::FILE, parse)?;
    results.ok_or_else(|| folder::missing(dir, results::FILE))
}

pub(super) fn warnings(recorded: &Edn) -> Vec<String> {
    let warnings = items(recorded, WARNINGS).filter_map(Edn::name);
    warnings.map(reworded).collect()
}

pub(super) fn names(recorded: &Edn) -> Vec<Name> {
    let names = items(recorded, "findings").filter_map(Edn::name);
    names.filter_map(Name::parse).collect()
}

pub(super) fn timing(recorded: &Edn, summary: &RunSummary) -> Timing {
    let clock = recorded.get("clock");
    let text = |key: &str| clock?.get(key)?.name();
    if text("time").or(summary.clock.as_deref()) != Some("virtual") {
        let lateness = Histogram::new(1).expect("one digit is enough");
        return Timing::Real { lateness };
    }
    let max_ms = clock.and_then(|clock| clock.get("turn-latency-ms")?.as_seq()?.last());
    let max_ms: f64 = max_ms.map_or(0.0, |max_ms| max_ms.to_string().parse().unwrap_or(0.0));
    let turns = clock.and_then(|clock| clock.get("turns")?.as_int());
    Timing::Virtual {
        turn_latency: Duration::try_from_secs_f64(max_ms / 1_000.0).unwrap_or_default(),
        turns: turns.unwrap_or_default().unsigned_abs(),
        unrepeatable: text("unrepeatable").map(str::to_owned),
    }
}

/// Returns the items of the list under a key.
fn items<'a>(map: &'a Edn, key: &str) -> impl Iterator<Item = &'a Edn> + use<'a> {
    map.get(key)
        .and_then(Edn::as_seq)
        .unwrap_or_default()
        .iter()
}

/// Returns the verdict and the reasons in stored results.
pub(super) fn verdict(recorded: &Edn, summary: &RunSummary) -> Verdict {
    let mut verdict = Verdict::new(Validity::of(recorded).unwrap_or(Validity::Unknown));
    for (index, stored) in items(recorded, WHY).enumerate() {
        let name = stored.get("name").and_then(Edn::name).and_then(Name::parse);
        let name = name.unwrap_or(Name::StoredVerdict);
        let mut reason = name.reason(stored.get("what").and_then(Edn::name).unwrap_or_default());
        let operations = items(stored, "operations");
        reason =
            reason.citing(operations.filter_map(|index| usize::try_from(index.as_int()?).ok()));
        let mut subjects = summary.subjects.get(index).into_iter().flatten();
        for line in items(stored, "because").filter_map(Edn::name) {
            let line_subjects = subjects.next().into_iter().flatten();
            reason = reason
                .because(line, [])
                .with_subjects(line_subjects.copied());
        }
        reason.name_nodes(items(stored, "nodes").filter_map(Edn::name));
        reason.mark(summary.marked.get(index).into_iter().flatten().copied());
        // The results do not say which reasons are one argument.
        if is_of_check(summary) {
            reason = reason.whole();
        }
        verdict = verdict.because(reason);
    }
    verdict
}
