use std::borrow::Cow;

use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Strike, Target};

/// Kills a minority of the nodes, erases their disks, and restarts the nodes later.
///
/// The fault never erases the disks of a majority at once, since no protocol can recover data that
/// every disk has lost. But the fault recurs, so a wiped node must recover its data from the others
/// before the next wipe.
#[derive(Clone, Copy, Debug)]
pub struct Wipe;

impl Fault for Wipe {
    fn name(&self) -> &str {
        "wipe"
    }

    fn about(&self) -> &str {
        "a minority of nodes is killed and loses its disks"
    }

    fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
        ("wipe".into(), "start-wiped".into())
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        Strike::of_nodes(Target::Minority, plan, rng, Effect::Wipe)
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, Effect::Start)
    }
}
