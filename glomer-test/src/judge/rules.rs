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
    /// Whether errors of nodes fail the run.
    pub errors: ErrorRule,
    /// Whether the run was shrunk from one that Maelstrom may reject.
    pub is_shrunk: bool,
    /// Whether the user accepts runs in which a function never succeeds.
    pub tolerates_unknown: bool,
}

/// The purpose of a run, which decides what it means if the run shows nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The run has Maelstrom's settings, and keeps Maelstrom's verdict.
    #[default]
    Alone,
    /// The run is one of a search. If it shows nothing, it is inconclusive.
    Search,
    /// The run repeats a schedule. It is judged as in a search, but it passes with a doubt if it shows
    /// nothing, as a smallest run does once its failure is gone.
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
