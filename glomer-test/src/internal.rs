//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use crate::printable::printable;
pub use crate::test::stored_run::is_installed;
pub use crate::trace::infer::busy_timers;

/// The workload of `Test::replicas`, which no command can run.
pub const REPLICA_WORKLOAD: &str = "replica";

pub mod case {
    pub use crate::case::*;
}

pub mod checks {
    pub use crate::checks::*;
}

pub mod explanation {
    pub use crate::explanation::*;
}

pub mod inquiry {
    pub use crate::inquiry::*;
}

pub mod judge {
    pub use crate::judge::*;
}

pub mod log_files {
    pub use crate::log_files::*;
}

pub mod report {
    pub use crate::report::*;
}

pub mod search {
    pub use crate::search::*;
}

pub mod stored {
    pub use crate::stored::*;
}
