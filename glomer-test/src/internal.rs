//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use glomer_engine::internal::*;

pub use crate::test::stored_run::is_installed;

/// The workload of `Test::replicas`, which no command can run.
pub const REPLICA_WORKLOAD: &str = "replica";

pub mod outcome {
    pub use crate::outcome::*;
}

pub mod stored {
    pub use crate::stored::*;
}
