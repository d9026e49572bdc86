//! Judges a stored run, together with the facts that no check can find again.

use std::panic::AssertUnwindSafe;

use super::answers::Answers;
use super::checks::{self, FailedCheck};
use super::evidence::Evidence;
use super::explanation::Explanation;
use super::finding::{Finding, Kind};
use super::judged::Judged;
use super::results::{self, Expectations, Results};
use super::rules::Rules;
use super::tested::Tested;
use super::verdicts::WARNINGS;
use super::what_if::SavingChange;
use crate::checker::Availability;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::faults::plan::Plan;
use crate::verdict::{Reason, Validity, Verdict};

/// Figures of the original run that do not follow from its files. Logs may lack errors of nodes.
const MEASURED: [&str; 4] = ["net", "lateness", "clock", "node-errors"];

/// What a stored run knows beside its [`Run`].
#[derive(Debug, Default)]
pub struct Recalled {
    /// The checks of its test that failed.
    pub failed_checks: Vec<FailedCheck>,
    /// The objections of its test that do not decide the verdict.
    pub notes: Vec<String>,
    /// The stored results.
    pub results: Edn,
    /// The stored verdict, if today's checks cannot replace it. The run then keeps its stored results.
    pub verdict: Option<Verdict>,
    /// The name of the stored verdict and its reason, for a warning if today's verdict differs.
    pub earlier: Option<(String, Option<String>)>,
    /// The stored warnings, and those about the folder.
    pub warnings: Vec<String>,
    /// The reasons in the terms of somebody's own log.
    pub why: Option<Explanation>,
    /// The change to a message with which the run was valid.
    pub remedy: Option<String>,
    /// Whether the command made the run, so that an option can try the remedy.
    pub is_of_command: bool,
}

impl Tested {
    /// Checks and judges a stored run.
    #[doc(hidden)]
    pub fn of_stored(
        plan: Plan,
        run: Run,
        availability: Option<Availability>,
        rules: Rules,
        recalled: Recalled,
    ) -> Tested {
        let expected = Expectations::of(&plan, availability);
        let checked = results::verdicts(&run, &expected);
        let answers = Answers::of(&run, &plan, &checked.workload);
        let found = checks::findings(&run, &plan, &expected, &checked, &answers);
        let judged = Judged::new(recalled.findings(found), answers, rules);
        let results = Results::of(&run, &expected, checked, &judged);
        let failed = recalled.failed_checks.iter().map(|check| &check.text);
        Tested {
            seed: plan.seed,
            results: recalled.results(results, &run, &plan),
            evidence: Evidence::of(&run),
            run,
            objections: failed.chain(&recalled.notes).cloned().collect(),
            notes: recalled.notes,
            judged,
            failed_checks: recalled.failed_checks,
            records: None,
            plan: AssertUnwindSafe(plan),
            expected: AssertUnwindSafe(expected),
        }
    }
}

impl Recalled {
    /// Returns the findings for the judge, given those of today's checks.
    fn findings(&self, mut found: Vec<Finding>) -> Vec<Finding> {
        let Some(verdict) = &self.verdict else {
            found.extend(self.failed_checks.iter().map(FailedCheck::finding));
            return found;
        };
        let kind = match verdict.validity() {
            Validity::True => None,
            Validity::Unknown => Some(Kind::Unreadable),
            Validity::False => Some(Kind::FailedCheck),
        };
        found.retain(|finding| finding.kind.ends_the_run());
        found.extend(kind.map(|kind| Finding::new(kind, Reason::new("the stored verdict"))));
        found
    }

    /// Returns today's results with the stored words and figures. The verdict stays.
    fn results(&self, mut results: Results, run: &Run, plan: &Plan) -> Results {
        let mut new: Vec<String> = std::mem::replace(&mut results.warnings, self.warnings.clone());
        if let Some(verdict) = &self.verdict {
            results.why = Explanation::of_history([("workload", verdict)]);
            results.map = self.results.clone();
            results.map.remove("version");
            new.clear();
        } else if let Some(why) = &self.why {
            results.why = why.clone();
        } else if let Some(text) = &self.remedy
            && let Some(change) = SavingChange::named(run, plan, text)
        {
            match self.is_of_command {
                true => change.with_option().explain(&mut results),
                false => change.explain(&mut results),
            }
        }
        for key in MEASURED {
            if let Some(figures) = self.results.get(key) {
                results.map.insert(key, figures.clone());
            }
        }
        let today: String = results.validity.to_string();
        if let Some((then, reason)) = self.earlier.as_ref().filter(|(then, _)| *then != today) {
            let reason = reason
                .as_ref()
                .map(|it| format!(" ({it})"))
                .unwrap_or_default();
            new.push(format!(
                "This run was {then} when it was stored{reason}, and is {today} by today's checkers."
            ));
        }
        new.retain(|warning| !self.warnings.contains(warning));
        results.warnings.extend(new);
        if !results.warnings.is_empty() {
            results
                .map
                .insert(WARNINGS, results.warnings.clone().into());
        }
        results
    }
}
