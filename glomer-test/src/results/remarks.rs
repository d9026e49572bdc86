//! The facts about a run that its record lacks, and that no check can find.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::{Validity, Verdict};

use super::Results;
use super::saving_change::SavingChange;
use crate::checks::FailedCheck;
use crate::checks::finding::Finding;
use crate::checks::verdicts::WARNINGS;
use crate::explanation::Explanation;
use crate::explanation::experiments::Experiments;

/// Figures of the original run that do not follow from its files. Logs may lack node errors.
const MEASURED: [&str; 4] = ["net", "lateness", "clock", "node-errors"];

/// What a test, a search or a folder knows of a run. The judge gets it together with the record.
#[derive(Debug, Default)]
pub struct Remarks {
    /// The checks of its test that failed.
    pub failed_checks: Vec<FailedCheck>,
    /// The targets of its challenge that it missed.
    pub missed_targets: Vec<FailedCheck>,
    /// The warnings from its test that do not decide the verdict.
    pub notes: Vec<String>,
    /// The stored results.
    pub results: Edn,
    /// The stored verdict, if today's checks cannot replace it. The run then keeps its stored results.
    pub verdict: Option<Verdict>,
    /// The caveat of that verdict.
    pub caveat: Option<String>,
    /// The name of the stored verdict and its reason, for a warning if today's verdict differs.
    pub earlier: Option<(String, Option<String>)>,
    /// Further warnings, such as the stored ones.
    pub warnings: Vec<String>,
    /// The reasons in the terms of a custom log.
    pub why: Option<Explanation>,
    /// The change to a message with which the run was valid.
    pub remedy: Option<SavingChange>,
    /// What repetitions of the run showed.
    pub experiments: Experiments,
    /// Whether the run takes too much real time for shrinking.
    pub is_too_slow: bool,
}

impl Remarks {
    /// Returns the findings for the judge, given those of today's checks.
    pub(crate) fn findings(&self, mut found: Vec<Finding>) -> Vec<Finding> {
        let Some(verdict) = &self.verdict else {
            found.extend(self.failed_checks.iter().cloned().map(Finding::FailedCheck));
            found.extend(
                self.missed_targets
                    .iter()
                    .cloned()
                    .map(Finding::MissedTarget),
            );
            return found;
        };
        found.retain(|finding| finding.kind().ends_the_run());
        let stored = Some(verdict.validity()).filter(|validity| *validity != Validity::True);
        found.extend(stored.map(Finding::Stored));
        let caveat = self.caveat.clone();
        found.extend(caveat.map(|what| Finding::Reported { what, remedy: None }));
        found
    }

    /// Returns today's results with the stored words and figures. The verdict stays.
    pub(crate) fn results(&self, mut results: Results) -> Results {
        let mut new = std::mem::replace(&mut results.warnings, self.warnings.clone());
        if let Some(verdict) = &self.verdict {
            results.why = Explanation::of_history([("workload", verdict)]);
            results.map = self.results.clone();
            results.map.remove("version");
            new.clear();
        } else if let Some(why) = &self.why {
            results.why = why.clone();
        } else if let Some(change) = &self.remedy {
            change.explain(&mut results.why);
        }
        if results.validity == Validity::False {
            results.why.trails.clone_from(&self.experiments.trails);
            results.why.turns.clone_from(&self.experiments.turns);
        }
        for key in MEASURED {
            if let Some(figures) = self.results.get(key) {
                results.map.insert(key, figures.clone());
            }
        }
        let today = results.validity.to_string();
        if let Some((then, reason)) = self.earlier.as_ref().filter(|(then, _)| *then != today) {
            let reason = reason
                .as_ref()
                .map(|reason| format!(" ({reason})"))
                .unwrap_or_default();
            new.push(format!(
                "This run was {then} when it was stored{reason}, and is {today} by today's checkers."
            ));
        }
        // Equal headlines are one warning. The details behind them depend on whether the messages were read.
        new.retain(|warning| {
            self.warnings
                .iter()
                .all(|stored| stored.split("; ").next() != warning.split("; ").next())
        });
        results.warnings.extend(new);
        match self.verdict {
            None => results.with_closed_map(),
            Some(_) => {
                if !results.warnings.is_empty() {
                    results
                        .map
                        .insert(WARNINGS, results.warnings.clone().into());
                }
                results
            }
        }
    }
}
