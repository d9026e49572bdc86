//! The operator's choice whether a node may found a cluster.

use std::process::ExitCode;

use glomer_runtime::Stdio;

use super::{Raft, StateMachine};

const VARIABLE: &str = "GLOMER_RAFT_FOUNDING";

/// Whether a node with an empty disk may help to found a cluster; see [`Raft::new`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Founding {
    /// The node founds a cluster together with all other nodes, if none of them knows one.
    #[default]
    Allowed,
    /// After five seconds without word of a cluster, a majority of such nodes is enough. After a lost
    /// disk, they may found a second cluster.
    Majority,
    /// The node only joins a cluster that exists.
    Forbidden,
}

impl Founding {
    /// Reads the variable `GLOMER_RAFT_FOUNDING`: `allowed`, `majority` or `forbidden`. Default: `allowed`.
    ///
    /// # Errors
    ///
    /// If the variable has another value.
    pub fn from_env() -> Result<Self, String> {
        match std::env::var_os(VARIABLE) {
            None => Ok(Self::Allowed),
            Some(value) if value == "allowed" => Ok(Self::Allowed),
            Some(value) if value == "majority" => Ok(Self::Majority),
            Some(value) if value == "forbidden" => Ok(Self::Forbidden),
            Some(value) => Err(format!(
                "{VARIABLE} is {value:?}; use `allowed`, `majority` or `forbidden`"
            )),
        }
    }
}

/// Runs a node on standard input and output, with the operator's choice.
pub(crate) fn run<M: StateMachine, S: 'static>(state: fn(Raft<M>) -> S) -> ExitCode {
    match Founding::from_env() {
        Ok(founding) => Stdio::new()
            .disk_or_memory()
            .run_with(move |_| state(Raft::new(founding))),
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
