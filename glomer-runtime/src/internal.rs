//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use crate::disk::simulated::{DiskModel, DiskReport};
pub use crate::hooks::{
    Holdings, Look, MessageRef, Recorded, SourceFunction, StateBudget, StepEnd, StepInput,
    StepRecord, StepReport, WHOLE_STATE, describe_message, log_to_running_node, occurrences,
};
pub use crate::line_limit::room_for_fields;
pub use crate::log::line::LogLine;
pub use crate::message::error_fields::with_fields_of_body;
pub use crate::message::read::UsualLine;
pub use crate::node::program::ProgramExt;
pub use crate::rng::RandomStream;
pub use crate::sim::changes::{LONGEST, up_to_a_year};
pub use crate::sim::check::chosen_seed;
pub use crate::sim::check::state_budget;
pub use crate::sim::failure::{FailedCluster, FailureReport};
pub use crate::sim::host::{HostExt, incarnation_at};
pub use crate::sim::invariant::{HostInvariants, InvariantExt};
pub use crate::sim::lanes::{Lanes, Mark};
pub use crate::sim::outages::{Outage, OutageKind};
pub use crate::sim::search::{find_first, find_first_on};
pub use crate::sim::warning::warn;
pub use crate::sim::world::World;
