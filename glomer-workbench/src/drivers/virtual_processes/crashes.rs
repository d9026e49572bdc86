//! The crashes of processes that say more than their faults: kills inside a turn, and power losses.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::time::Duration;

use glomer_clock::{Step, SyncScope};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::virtual_time::Outlet;
use glomer_engine::internal::engine::CrashDetails;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Crash, CrashCause};

use super::durable::{self, DurableDisk, Loss};
use super::node::NodeSlot;

/// Maximum number of undone changes in the record of a crash.
const MAX_UNSYNCED: usize = 100;

pub(super) struct Crashes {
    seed: u64,
    /// Whether traced nodes must stop after each step.
    pub(super) are_possible: bool,
    pub(super) drops_unsynced: bool,
    /// The disks of the nodes that have started, if `drops_unsynced`.
    disks: BTreeMap<usize, DurableDisk>,
    has_seen_write: bool,
    /// The crashes, with times since the start of the run.
    all: Vec<(Duration, String, Crash)>,
    /// What the simulated disks of killed nodes have lost, until the next round says when.
    simulated: Vec<(String, Crash)>,
    /// The things that kept a power loss from dropping data.
    unknown: BTreeSet<&'static str>,
}

impl Crashes {
    pub(super) fn new(plan: &Plan) -> Crashes {
        Crashes {
            seed: plan.seed,
            are_possible: plan.has_crashes(),
            drops_unsynced: plan.drops_unsynced() && !plan.simulates_power_loss(),
            disks: BTreeMap::new(),
            has_seen_write: false,
            all: Vec::new(),
            simulated: Vec::new(),
            unknown: BTreeSet::new(),
        }
    }

    /// Notes that a node starts with this disk folder.
    pub(super) fn start(&mut self, node: usize, folder: &Path) -> io::Result<()> {
        if self.drops_unsynced && !self.disks.contains_key(&node) {
            self.disks.insert(node, DurableDisk::new(folder)?);
        }
        Ok(())
    }

    pub(super) fn wipe(&mut self, node: usize) {
        self.disks.remove(&node);
    }

    /// Follows a call on a node's files, and tells the engine. A sync takes effect only if the engine does not halt the
    /// node before it.
    pub(super) fn follow(
        &mut self,
        node: usize,
        step: &Step,
        scope: &SyncScope,
        outlet: &mut Outlet<'_>,
    ) -> io::Result<()> {
        self.has_seen_write |= matches!(step, Step::Map(_));
        self.update(node, |disk| disk.follow_change(step))?;
        if let Some(sync) = durable::sync(step) {
            outlet.note_change(node, sync);
            if outlet.is_halted(node) {
                return Ok(());
            }
            self.update(node, |disk| disk.follow_sync(step, scope))?;
        }
        if let Some(change) = durable::change(step) {
            self.has_seen_write = true;
            outlet.note_change(node, change);
        }
        Ok(())
    }

    fn update(
        &mut self,
        node: usize,
        update: impl FnOnce(&mut DurableDisk) -> io::Result<()>,
    ) -> io::Result<()> {
        let Some(disk) = self.disks.get_mut(&node) else {
            return Ok(());
        };
        update(disk).map_err(|error| explained("note what a node has synced", error))
    }

    /// Records the crash of a node that no longer runs, and drops its unsynced writes if it lost power.
    pub(super) fn add(
        &mut self,
        now: Duration,
        slot: &NodeSlot,
        details: CrashDetails,
    ) -> io::Result<()> {
        let simulated = self
            .simulated
            .extract_if(.., |(name, _)| *name == slot.name)
            .next();
        let mut crash = simulated.map_or(Crash::new(CrashCause::Kill), |(_, crash)| crash);
        crash.after = details.after;
        crash.unsent.splice(0..0, details.unsent);
        crash.in_restart = details.in_restart;
        if details.drops_unsynced
            && let Some(disk) = self.disks.get_mut(&details.node)
        {
            crash.cause = CrashCause::PowerLoss;
            let rng = Rng::named(
                self.seed,
                &["power loss", &slot.name, &slot.incarnation.to_string()],
            );
            let loss = disk.lose_power(&rng, details.is_aimed);
            match loss.map_err(|error| explained("drop the unsynced writes of a node", error))? {
                Loss::Dropped(steps) => crash.unsynced.extend(steps.into_iter().take(MAX_UNSYNCED)),
                Loss::Unknown(what) => drop(self.unknown.insert(what)),
            }
        }
        self.all.push((now, slot.name.clone(), crash));
        Ok(())
    }

    pub(super) fn add_simulated(&mut self, node: &str, crash: Crash) {
        self.simulated.push((node.to_owned(), crash));
    }

    pub(super) fn record_simulated(&mut self, now: Duration) {
        let crashes = self.simulated.drain(..);
        self.all
            .extend(crashes.map(|(node, crash)| (now, node, crash)));
    }

    /// Adds the crashes to a run, and a caveat where a power loss had to keep everything.
    pub(super) fn finish(self, run: &mut Run) {
        run.impact.wrote_to_disk |= self.has_seen_write;
        run.doubts.extend(self.unknown.iter().map(|what| {
            format!(
                "a power loss kept all unsynced writes in a disk folder, because its node used {what}, and Glomer \
                 does not know what that makes durable"
            )
        }));
        for (now, node, crash) in self.all {
            if crash.after.is_some() || crash.undid_something() {
                run.journal.add_crash(run.time_of(now), node, crash);
            }
        }
    }
}

fn explained(task: &str, error: io::Error) -> io::Error {
    let text = format!(
        "cannot {task}: {error}; `power-loss` must read the nodes' files, and needs room for copies of them in TMPDIR"
    );
    io::Error::new(error.kind(), text)
}
