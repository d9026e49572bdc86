//! The findings that fail a run although they could be caveats, and what else a case says about its verdict.

use std::collections::BTreeSet;

use glomer_checkers_core::internal::Name;
use glomer_engine::faults::plan::Plan;
use serde::{Deserialize, Serialize};

use super::Case;

/// The names of the findings that make a run invalid, even where a correct node can have them.
pub type Denied = BTreeSet<Name>;

/// What a case says about its verdict beside its settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rules {
    /// Whether the operations are those of a schedule, so that the run may have very few.
    pub is_replay: bool,
    /// Whether node errors fail the run.
    pub errors: ErrorRule,
    /// Whether the run is the result of shrinking.
    pub is_shrunk: bool,
    /// Whether the user accepts unknown runs, and runs in which a function never succeeds.
    pub tolerates_unknown: bool,
    /// Whether the run is one of a regression test, whose other seeds also vary the schedule.
    pub tries_neighbours: bool,
    /// Whether misconduct is only a caveat, and progress is required only on request, as under Maelstrom.
    #[serde(default = "is_lenient_unless_stored")]
    pub is_lenient: bool,
}

impl Rules {
    /// Returns the rules of a run that does not name its own: one of Maelstrom, or of an early version.
    pub fn lenient() -> Rules {
        Rules {
            errors: ErrorRule::Warn,
            is_lenient: true,
            ..Rules::default()
        }
    }
}

fn is_lenient_unless_stored() -> bool {
    true
}

/// The meaning of an error that a node reports, such as a panic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ErrorRule {
    /// The verdict stays, as under Maelstrom, and names the error. Only stored runs have this rule.
    Warn,
    /// The run is invalid.
    #[default]
    Fail,
    /// The user expects errors.
    Tolerate,
}

impl Case {
    /// Adds to the caveats that fail the run.
    pub fn add_denied(&mut self, names: impl IntoIterator<Item = Name>) {
        for name in names {
            self.deny.get_or_insert_default().insert(name);
        }
    }

    /// Returns whether `deny` has a name.
    pub(crate) fn denies(&self, name: Name) -> bool {
        self.deny.as_ref().is_some_and(|deny| deny.contains(&name))
    }

    /// Returns what `deny` has, and what the defaults and the other settings add to it.
    pub(crate) fn denied(&self, plan: &Plan) -> Denied {
        let rules = self.rules;
        let mut denied = self.deny.clone().unwrap_or_default();
        if rules.errors == ErrorRule::Fail {
            denied.insert(Name::NodeError);
        }
        if !rules.is_lenient {
            denied.extend([Name::DirtyWrite, Name::Unsupported, Name::MalformedReply]);
        }
        if !rules.tolerates_unknown {
            denied.insert(Name::NeverSucceeded);
        }
        if plan.setting.requires_every_node {
            denied.extend([Name::Stuck, Name::MissingWrite, Name::EndlessOperation]);
        }
        if plan.given_recovery_time().is_some() {
            denied.insert(Name::Late);
        }
        denied
    }
}
