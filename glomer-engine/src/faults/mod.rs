//! The faults of a run: what breaks, when, and on which nodes.
//!
//! [`network`] and [`all`] return the usual sets of faults.
//!
//! Each [`Fault`] of `--nemesis` has a file here and a line in `groups` or `later`. A custom fault
//! needs only the trait. A fault draws its targets and returns [`Effect`]s, which the engine
//! applies.

mod aimed;
mod duplicate;
pub(crate) mod effect;
mod failing_disk;
pub mod grudge;
mod hold;
mod kill;
mod late_copy;
pub(crate) mod limits;
mod loss;
mod lying_disk;
pub(crate) mod nemesis;
mod one_message;
mod one_way_partition;
pub(crate) mod pace;
mod partition;
pub(crate) mod path_pattern;
mod pause;
pub(crate) mod period;
pub mod plan;
mod power_loss;
pub(crate) mod replay;
pub(crate) mod rounds;
pub mod schedule;
mod sets;
mod skew;
mod slow;
mod slow_disk;
pub(crate) mod spared;
pub(crate) mod step_kind;
mod tail_latency;
mod target;
mod time_jump;
mod wipe;

use std::sync::Arc;

#[doc(inline)]
pub use glomer_runtime::sim::{ChangedFate, MessageChange};

pub use crate::workloads::link_kind::LinkKind;
pub use aimed::Aimed;
pub use duplicate::Duplicate;
pub use effect::{Effect, Needs};
pub use failing_disk::FailingDisk;
pub use hold::Hold;
pub use kill::Kill;
pub use late_copy::LateCopy;
pub use loss::Loss;
pub use lying_disk::LyingDisk;
pub(crate) use nemesis::{Nemesis, NemesisOp};
pub use one_message::OneMessage;
pub use one_way_partition::OneWayPartition;
pub use partition::Partition;
pub use pause::Pause;
pub use plan::{Fault, Faults, Strike};
pub use power_loss::PowerLoss;
pub use sets::{all, network};
pub use skew::Skew;
pub use slow::Slow;
pub use slow_disk::SlowDisk;
pub use tail_latency::TailLatency;
pub use target::Target;
pub use time_jump::TimeJump;
pub use wipe::Wipe;

/// Returns the first faults that `--nemesis` offers, in groups that share a timer. The timers of all other
/// faults follow from the number of groups, so add new faults to [`later`]. Faults that need nodes in this
/// process are for `Test` alone.
fn groups() -> [Faults; 8] {
    [
        Partition.into(),
        (Kill, Pause).into(),
        Loss.into(),
        Duplicate.into(),
        Slow.into(),
        OneWayPartition.into(),
        Skew.into(),
        Wipe.into(),
    ]
}

/// Returns the other faults that `--nemesis` offers. Like a custom fault, each has a separate
/// timer.
fn later() -> Faults {
    (Hold, LateCopy, TimeJump, PowerLoss, TailLatency).into()
}

/// Returns the fault that `--nemesis` offers under this name. As for Maelstrom, blanks around the
/// name are ignored.
///
/// # Errors
/// If no fault has this name. The error lists the names.
pub fn named(name: &str) -> Result<Arc<dyn Fault>, String> {
    let known = Faults::built_in();
    known.named(name.trim()).cloned().ok_or_else(|| {
        let names: Vec<&str> = known.iter().map(|fault| fault.name()).collect();
        format!("must be one of {}", names.join(", "))
    })
}

/// Returns the faults that a word of `--nemesis` stands for: a set, or one fault.
///
/// # Errors
/// If neither has this name. The error lists the names.
#[doc(hidden)]
pub fn set_or_fault(word: &str) -> Result<Faults, String> {
    let sets = sets::by_name();
    if let Some((_, set)) = sets.iter().find(|(name, _)| *name == word.trim()) {
        return Ok(set.clone());
    }
    match named(word) {
        Ok(fault) => Ok([fault].into_iter().collect()),
        Err(error) => {
            let names = sets.map(|(name, _)| name).join(", ");
            Err(format!("{error}, or a set: {names}"))
        }
    }
}

impl Faults {
    /// Returns all faults that `--nemesis` offers.
    pub fn built_in() -> Faults {
        groups()
            .iter()
            .chain([&later()])
            .flat_map(|group| group.iter().cloned())
            .collect()
    }
}
