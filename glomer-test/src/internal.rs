//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use crate::printable::printable;
pub use crate::test::stored_run::is_installed;

/// The workload of `Test::replicas`, which no command can run.
pub const REPLICA_WORKLOAD: &str = "replica";

pub mod case {
    pub use crate::case::*;
}

pub mod checks {
    pub use crate::checks::*;
}

pub mod diagram {
    pub use crate::diagram::*;
}

pub mod explanation {
    pub use crate::explanation::*;

    // Former paths, which programs reach through `glomer_workbench::why`.
    pub use crate::explanation::index::{fields, journal_body};
    pub use crate::explanation::{
        experiments as stall, experiments as suspects, experiments as unhandled, text as wrap,
    };

    pub mod incident {
        pub use crate::explanation::without_backtraces;
    }
}

pub mod judge {
    pub use crate::judge::*;
}

pub mod layout {
    pub use crate::layout::*;
}

pub mod results {
    pub use crate::results::*;
}

pub mod search {
    pub use crate::search::*;
}

/// Former parent of these modules.
pub mod outcome {
    pub use super::{case, checks, explanation, judge, results, search};
}

pub mod stored {
    pub use crate::stored::*;
}
