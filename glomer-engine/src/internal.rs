//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use crate::faults::nemesis::separates;
pub use crate::faults::nemesis::{Nemesis, NemesisOp};
pub use crate::faults::replay::replayed;
pub use crate::faults::rounds::{CutKind, RoundCounts};
pub use crate::faults::schedule::check::ScheduleError;
pub use crate::faults::schedule::migration::options_in;
pub use crate::faults::step_kind::StepKind;
pub use crate::workloads::answer::Answer;
pub use crate::workloads::cast::SettingExt;
pub use crate::workloads::erased::AnyWorkload;
pub use crate::workloads::experiment::{Experiment, Follow, MessageOnLink};
pub use crate::workloads::known::Workloads;
pub use crate::workloads::recheck::Recheck;

/// Whether Cargo optimised this crate, in which searches spend most of their time.
pub const IS_OPTIMISED: bool = !cfg!(unoptimised);

pub mod limits {
    pub use crate::faults::limits::*;
}

pub mod pace {
    pub use crate::faults::pace::*;
}

pub mod period {
    pub use crate::faults::period::*;
}

pub mod request_error {
    pub use crate::workloads::request_error::*;
}

pub mod text {
    pub use crate::workloads::text::*;
}

pub mod threads {
    pub use crate::workloads::threads::*;
}

pub mod drivers {
    pub use crate::drivers::*;
}

pub mod engine {
    pub use crate::engine::*;
}

pub mod version {
    pub use crate::version::*;
}
pub use crate::faults::spared::Spared;
