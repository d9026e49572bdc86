//! The few rules in which runs differ, by their purpose and by what the user accepts.
//!
//! `docs/reference/verdicts.md` lists the main ones.

use serde::{Deserialize, Serialize};

/// The rules by which a run is judged. The default is that of a single run of `glomer test`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rules {
    /// The purpose of the run.
    pub role: Role,
    /// Whether node errors fail the run.
    pub errors: ErrorRule,
    /// Whether the run is the result of shrinking.
    pub is_shrunk: bool,
    /// Whether the user accepts runs in which a function never succeeds.
    pub tolerates_unknown: bool,
    /// Whether the seed chose the latency, so that the user expects no reply in time.
    pub drew_latency: bool,
    /// Whether the run is one of a regression test, whose other seeds also vary the schedule.
    pub tries_neighbours: bool,
    /// Whether each write must reach all nodes, as the target of a challenge.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requires_replication: bool,
    /// Whether a node that has served must answer each request before the first fault, as in a challenge.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requires_replies: bool,
    /// Whether misconduct is only a caveat, and progress is required only on request, as under Maelstrom.
    #[serde(default = "is_lenient_unless_stored")]
    pub is_lenient: bool,
}

impl Rules {
    /// Returns the role by which all runs of this search are judged together. A regression test has runs of two roles.
    pub(crate) fn role_of_search(self) -> Role {
        if self.tries_neighbours {
            Role::Replay
        } else {
            self.role
        }
    }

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

/// The purpose of a run, which decides its verdict if the checks had too little to examine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The run has Maelstrom's settings, and keeps Maelstrom's verdict.
    #[default]
    Alone,
    /// The run is part of a search. With too little to examine, it is inconclusive.
    Search,
    /// The run replays a schedule. It is judged as in a search, but passes with a caveat instead of
    /// being inconclusive, because a smallest run has little to examine once its bug is fixed.
    Replay,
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
