//! Former names of modules and functions, so that programs written for them still build.

/// Former name of [`workloads`](crate::workloads).
#[doc(hidden)]
#[deprecated(note = "renamed to `workloads`")]
pub mod workload {
    pub use crate::internal::{AnyWorkload, Workloads};
    pub use crate::workloads::*;
}

/// Former module of faults, plans and schedules.
#[doc(hidden)]
#[deprecated(note = "use `faults`, `faults::plan` and `faults::schedule`")]
pub mod run {
    /// Former name of [`faults`](crate::faults).
    pub mod nemesis {
        pub use crate::faults::*;
    }
    pub use crate::faults::{plan, schedule};

    #[doc(hidden)]
    pub mod clients {
        pub use crate::engine::clients::*;
        pub use crate::internal::request_error::RequestError as Failure;
    }
    #[doc(hidden)]
    pub mod problem {
        pub use crate::engine::problem::*;
        pub use crate::internal::text::excerpt;
    }
    #[doc(hidden)]
    #[cfg(feature = "command")]
    pub use crate::drivers::{process, progress, stderr};
    #[doc(hidden)]
    pub use crate::internal::drivers::{self as drive, Run, Timing, node_errors};
    #[doc(hidden)]
    pub use crate::internal::engine::{self, journal, wire};
    #[doc(hidden)]
    pub use crate::internal::pace;
    #[doc(hidden)]
    pub use crate::internal::threads;
    #[doc(hidden)]
    pub use crate::outcome::explanation::diagram;
    #[doc(hidden)]
    #[cfg(feature = "command")]
    pub use crate::outcome::search::difference;
}

#[doc(hidden)]
#[cfg(feature = "command")]
pub use crate::command::cli;
#[doc(hidden)]
pub use crate::outcome::{
    checks::verdicts as checked, explanation as why, results, results::failures, search::shrink,
};
#[doc(hidden)]
#[cfg(feature = "command")]
pub use crate::report::store;
