//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

// For tests and benches that depend only on this crate. Source files import from the defining crate.
pub use glomer_checkers_core::internal::*;
pub use glomer_engine::internal::*;
pub use glomer_test::internal::*;

#[cfg(feature = "command")]
pub mod command {
    pub use crate::command::*;
}

#[cfg(feature = "command")]
pub mod drivers {
    pub use glomer_engine::internal::drivers::*;

    pub use crate::drivers::*;
}

#[cfg(feature = "command")]
pub mod report {
    pub use crate::report::*;
}
