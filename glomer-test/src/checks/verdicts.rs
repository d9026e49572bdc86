//! All verdicts on a history: that of the workload's checker, and those of the checkers for every
//! history.

use glomer_checkers_core::checker::{Availability, availability};
use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::{VerdictExt, exceptions, stats};
use glomer_checkers_core::verdict::{Validity, Verdict, merge_validity};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::Setting;

/// All verdicts on a history.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Verdicts {
    /// Verdict of [`exceptions`].
    pub exceptions: Verdict,
    /// Verdict of [`stats`].
    pub stats: Verdict,
    /// Verdict of [`availability`].
    pub availability: Verdict,
    /// Verdict of the workload's checker.
    pub workload: Verdict,
}

impl Verdicts {
    /// Returns the verdicts of a history that only the checker of its workload has judged.
    #[doc(hidden)]
    pub fn of_workload(workload: Verdict) -> Verdicts {
        Verdicts {
            exceptions: Verdict::new(true),
            stats: Verdict::new(true),
            availability: Verdict::new(true),
            workload,
        }
    }

    /// Returns the verdicts with their names in the results.
    pub fn parts(&self) -> [(&'static str, &Verdict); 4] {
        [
            ("exceptions", &self.exceptions),
            ("stats", &self.stats),
            ("availability", &self.availability),
            ("workload", &self.workload),
        ]
    }

    /// Returns the verdicts, the most important first. The workload's checker explains more than a
    /// count of failures.
    pub fn by_importance(&self) -> [(&'static str, &Verdict); 4] {
        let mut parts = self.parts();
        parts.reverse();
        parts
    }

    /// Returns the combined verdict.
    pub fn validity(&self) -> Validity {
        merge_validity(self.parts().map(|(_, verdict)| verdict.validity()))
    }

    /// Returns the warnings, which do not affect the verdict.
    pub fn warnings(&self) -> impl Iterator<Item = &str> {
        let parts = self.parts().into_iter();
        parts.flat_map(|(_, verdict)| verdict.warnings().iter().map(String::as_str))
    }
}

/// Checks the history of a workload with this setting. `expected` is the fraction of operations
/// that must succeed; without it, the workload's own applies.
pub fn check_history(
    workload: &AnyWorkload,
    setting: &Setting,
    record: &History,
    expected: Option<Availability>,
) -> Verdicts {
    let expected = expected.or_else(|| workload.availability());
    with_verdict(workload.check(setting, record), record, expected)
}

/// Returns the verdicts of the checkers on a run.
pub fn check_run(run: &Run, plan: &Plan, expected: Option<Availability>) -> Verdicts {
    let workload = &plan.workload;
    let mut checked = match run.epilogue.refuted.as_ref().or(run.verdict.as_ref()) {
        Some(verdict) => {
            let expected = expected.or_else(|| workload.availability());
            with_verdict(verdict.clone(), &run.history, expected)
        }
        None => check_history(workload, &plan.setting, &run.history, expected),
    };
    if run.lacks_final_phase {
        checked.workload = checked.workload.without_final_phase();
    }
    checked
}

/// Checks a history of which the workload's checker has already given its verdict.
pub fn with_verdict(
    workload: Verdict,
    record: &History,
    expected: Option<Availability>,
) -> Verdicts {
    Verdicts {
        exceptions: exceptions(record),
        stats: stats(record),
        availability: availability(record, expected),
        workload,
    }
}

/// The key of the explanation in the results.
pub const WHY: &str = "why";

/// The key of the warnings in the results.
pub const WARNINGS: &str = "warnings";
