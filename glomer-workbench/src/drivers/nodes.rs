//! The kinds of nodes that a command can run, and whether they fit a plan.

use std::sync::atomic::AtomicBool;
use std::{fmt, io};

use glomer_engine::faults::Needs;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::case::Case;

use super::process::Launch;
use super::progress::Progress;

/// Nodes in real time that another crate runs.
pub trait RemoteNodes: Sync {
    /// Runs the plan of a case with these nodes until it is over or interrupted.
    ///
    /// # Errors
    /// If the nodes do not fit the plan, or cannot be reached.
    fn run(
        &self,
        case: &Case,
        plan: Plan,
        interrupt: &AtomicBool,
        progress: &mut Progress,
    ) -> io::Result<Run>;
}

/// The nodes of a command.
#[derive(Clone, Copy)]
pub enum NodeKind<'a> {
    /// Processes that the workbench starts with this command.
    Processes(&'a Launch),
    /// Nodes that another crate runs.
    Remote(&'a dyn RemoteNodes),
}

impl fmt::Debug for NodeKind<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeKind::Processes(launch) => f.debug_tuple("Processes").field(launch).finish(),
            NodeKind::Remote(_) => f.write_str("Remote"),
        }
    }
}

/// Returns the checked names of the nodes, for the paths of their files.
///
/// # Errors
/// If a name is invalid.
pub fn node_names(plan: &Plan) -> io::Result<Vec<NodeName>> {
    NodeName::of_test(&plan.setting.nodes).map_err(|(_, error)| io::Error::other(error))
}

/// Checks whether nodes can run a plan. `provided` is the need of faults that these nodes meet.
///
/// # Errors
/// If a fault needs more.
pub fn fits(plan: &Plan, provided: Needs) -> io::Result<()> {
    let faults = plan.faults.iter();
    let faults = faults.map(|fault| {
        let text = format!("--nemesis {}: {}", fault.name(), fault.about());
        (fault.needs(), text)
    });
    let scheduled = plan
        .schedule
        .iter()
        .flat_map(|schedule| &schedule.faults)
        .flat_map(|fault| {
            fault.effects.iter().map(|effect| {
                let text = format!(
                    "fault {} of the schedule has the effect {effect:?}",
                    fault.fault
                );
                (effect.needs(), text)
            })
        });
    let unfit = faults.chain(scheduled).find(|(needs, _)| *needs > provided);
    unfit.map_or(Ok(()), |(needs, fault)| {
        let why = match needs {
            Needs::NodesInProcess => {
                "faults of disks need nodes in the process of a `Test`, and these nodes are processes \
                 of their own"
            }
            _ => {
                "faults of clocks, held or late messages and power losses need virtual time, and these nodes run in real time; add --clock virtual"
            }
        };
        Err(io::Error::other(format!("{fault}; {why}")))
    })
}
