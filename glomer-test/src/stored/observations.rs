//! What the judge needs to know of a stored run, apart from its history and its messages.

use std::collections::BTreeMap;

use glomer_checkers_core::internal::Name;
use glomer_engine::internal::drivers::node_errors::Cause;
use glomer_engine::internal::drivers::run::{Incident, Run, Unsettled};
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::epilogue::Epilogue;
use glomer_engine::internal::engine::stderr::Stderr;
use serde::{Deserialize, Serialize};

use crate::case::Case;
use crate::case::rules::Rules;
use crate::checks::FailedCheck;
use crate::checks::finding::Finding;
use crate::report::Report;

/// The rules of a run, and what its driver saw.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Observations {
    /// The rules by which the run was judged.
    #[serde(default = "StoredRules::lenient")]
    pub rules: StoredRules,
    /// What the liveness check found. An older file may lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epilogue: Option<StoredEpilogue>,
    checked_states: Vec<Result<u64, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unsettled: Option<Unsettled>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    last_states: Vec<(String, String)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    doubts: Vec<String>,
    /// The options that the user set and no node offered, with their values. The schedule has the others.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unused_options: BTreeMap<String, String>,
    /// The caveat of the closing line. A command that lacks the workload cannot find it again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caveat: Option<String>,
    violation: Option<Incident>,
    first_error: Option<Incident>,
    /// The node errors, which logs may have only in part.
    errors: Vec<Cause>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    ended: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unhandled: Vec<ErrorEvent>,
    #[serde(skip_serializing_if = "Stderr::is_empty")]
    stderr: Stderr,
    /// The failed checks of a test, and its notes. A file without this key has both under
    /// `objections`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub of_test: Option<(Vec<FailedCheck>, Vec<String>)>,
    /// The targets of its challenge that the run missed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missed_targets: Vec<FailedCheck>,
    /// For a smallest run, whether Maelstrom would accept the run that it was shrunk from.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub original_passes_maelstrom: bool,
}

/// The rules of a run, with the keys that earlier versions had in place of `is_replay` and the setting `deny`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StoredRules {
    #[serde(flatten)]
    rules: Rules,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    role: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    requires_replies: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    requires_replication: bool,
}

impl StoredRules {
    fn new(rules: Rules) -> StoredRules {
        StoredRules {
            rules,
            ..StoredRules::default()
        }
    }

    /// Returns the rules of a run that has stored none.
    pub fn lenient() -> StoredRules {
        StoredRules::new(Rules::lenient())
    }

    /// Gives a case these rules.
    pub fn apply_to(&self, case: &mut Case) {
        case.rules = self.rules;
        case.rules.is_replay |= self.role.as_deref() == Some("replay");
        case.add_denied(self.requires_replies.then_some(Name::Unanswered));
        case.add_denied(self.requires_replication.then_some(Name::NotReplicated));
    }
}

/// What happened after the main phase, apart from the entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredEpilogue {
    #[serde(flatten)]
    found: Epilogue,
    /// Number of entries, which shows whether their file is whole.
    pub entries: usize,
    /// Whether they show a safety violation. Only the results have its reasons.
    pub is_refuted: bool,
}

impl Observations {
    pub(crate) fn new(report: &Report) -> Observations {
        let run = &report.run;
        let mut unused_options = report.plan.setting.choices.clone();
        unused_options.retain(|name, _| !run.choices.contains_key(name));
        let missed_targets = report.findings.iter().filter_map(|finding| match finding {
            Finding::MissedTarget(target) => Some(target.clone()),
            _ => None,
        });
        Observations {
            unused_options,
            caveat: report.results.caveat.clone(),
            rules: StoredRules::new(report.rules),
            epilogue: Some(StoredEpilogue {
                found: run.epilogue.clone(),
                entries: run.epilogue.history.0.len(),
                is_refuted: run.epilogue.refuted.is_some(),
            }),
            checked_states: run.checked_states.clone(),
            unsettled: run.unsettled.clone(),
            last_states: run.last_states.clone(),
            doubts: run.doubts.clone(),
            violation: run.violation.clone(),
            first_error: run.first_error.clone(),
            errors: run.node_errors.causes.clone(),
            ended: run.node_errors.ended.clone(),
            unhandled: run.unhandled.clone(),
            stderr: run.stderr.clone(),
            missed_targets: missed_targets.collect(),
            of_test: Some((report.failed_checks(), report.inquiry.notes.clone())),
            original_passes_maelstrom: report.inquiry.original_passes_maelstrom,
        }
    }

    /// Returns the observations of a run that has no judge: a failed turn, or a caveat.
    pub(crate) fn unjudged(violation: Option<Incident>, caveat: Option<String>) -> Observations {
        Observations {
            violation,
            caveat,
            ..Observations::default()
        }
    }

    /// Puts the observations back into a run that was read.
    pub fn restore(self, run: &mut Run) {
        run.epilogue = self
            .epilogue
            .map(|epilogue| epilogue.found)
            .unwrap_or_default();
        if let Some(time) = run.epilogue.cut {
            run.journal.cut_at(time);
        }
        run.checked_states = self.checked_states;
        run.unsettled = self.unsettled;
        run.last_states = self.last_states;
        run.doubts = self.doubts;
        run.violation = self.violation;
        run.first_error = self.first_error;
        if !self.errors.is_empty() {
            run.node_errors.causes = self.errors;
        }
        run.node_errors.ended = self.ended;
        run.unhandled = self.unhandled;
        run.stderr = self.stderr;
    }
}
