//! Former names of modules and functions, so that programs written for them still build.

/// Former name of [`workloads`](crate::workloads).
#[doc(hidden)]
#[deprecated(note = "renamed to `workloads`")]
pub mod workload {
    pub use glomer_engine::internal::{AnyWorkload, Workloads};
    pub use glomer_engine::workloads::*;
}

/// Former module of faults, plans and schedules.
#[doc(hidden)]
#[deprecated(note = "use `faults`, `faults::plan` and `faults::schedule`")]
pub mod run {
    /// Former name of [`faults`](crate::faults).
    pub mod nemesis {
        pub use glomer_engine::faults::*;
    }
    pub use glomer_engine::faults::{plan, schedule};

    #[doc(hidden)]
    pub mod clients {
        pub use glomer_engine::internal::engine::clients::*;
        pub use glomer_engine::internal::request_error::RequestError as Failure;
    }
    #[doc(hidden)]
    pub mod problem {
        pub use glomer_engine::internal::engine::problem::*;
        pub use glomer_engine::internal::text::excerpt;
    }
    #[doc(hidden)]
    #[cfg(feature = "command")]
    pub use crate::drivers::{process, progress, stderr};
    #[doc(hidden)]
    pub use crate::internal::drivers as drive;
    #[doc(hidden)]
    pub use glomer_engine::internal::drivers::{Run, Timing, node_errors};
    #[doc(hidden)]
    pub use glomer_engine::internal::engine::{self, journal, wire};
    #[doc(hidden)]
    pub use glomer_engine::internal::pace;
    #[doc(hidden)]
    pub use glomer_engine::internal::threads;
    #[doc(hidden)]
    pub use glomer_test::internal::diagram;
    #[doc(hidden)]
    #[cfg(feature = "command")]
    pub use glomer_test::internal::search::difference;
}

#[doc(hidden)]
#[cfg(feature = "command")]
pub use crate::command::cli;
#[doc(hidden)]
#[cfg(feature = "command")]
pub use crate::report::store;
#[doc(hidden)]
pub use glomer_test::internal::checks::verdicts as checked;
#[doc(hidden)]
pub use glomer_test::internal::explanation as why;
#[doc(hidden)]
pub use glomer_test::internal::results::{self, failures};
#[doc(hidden)]
pub use glomer_test::internal::search::shrink;
