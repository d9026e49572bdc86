//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use glomer_test::internal::*;

#[cfg(feature = "command")]
pub mod command {
    pub use crate::command::*;
}

#[cfg(feature = "command")]
pub mod drivers {
    pub use crate::drivers::*;
}

#[cfg(feature = "command")]
pub mod report {
    pub use crate::report::*;
}
