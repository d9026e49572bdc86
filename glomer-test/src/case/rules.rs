//! The few differences between the verdicts of `Test` and of the commands.
//!
//! `docs/reference/verdicts.md` lists them.

use serde::{Deserialize, Serialize};

/// The rules by which a run is judged. The default is that of a single run of `glomer test`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rules {
    /// The purpose of the run.
    pub role: Role,
    /// Whether node errors fail the run.
    pub errors: ErrorRule,
    /// Whether the run was shrunk from one that Maelstrom may reject.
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
    /// The verdict stays, as under Maelstrom, and names the error.
    #[default]
    Warn,
    /// The run is invalid.
    Fail,
    /// The user expects errors.
    Tolerate,
}
