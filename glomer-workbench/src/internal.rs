//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use glomer_engine::internal::*;

#[cfg(feature = "command")]
pub mod command {
    pub use crate::command::*;
}

#[cfg(feature = "command")]
pub mod drivers {
    pub use crate::drivers::*;
}

pub mod outcome {
    pub use crate::outcome::*;
}

#[cfg(feature = "command")]
pub mod report {
    pub use crate::report::*;
}
