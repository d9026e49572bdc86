//! The disk of a simulated node: memory that survives a crash of the node.

use super::crash::{Crash, CrashCause};
use crate::core::{Action, Contents, Output};
use crate::latency::Latency;
use crate::rng::{RandomStream, Rng};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// The number of outputs that a disk keeps for reuse.
const MAX_SPARE: usize = 8;

/// Whether a simulated disk works.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Health {
    /// The disk works.
    #[default]
    Well,
    /// The disk is full or broken. Writes no longer become durable, so the node stops. Reads still
    /// work.
    Failing,
    /// The disk reports writes as durable although they are not. A crash may lose all writes since
    /// it began to lie. No node can tolerate this; use it to see the consequences.
    Lying,
}

/// The writes that a simulated disk has met. They show whether a fault of the disk had an effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiskUse {
    /// Number of syncs that began.
    pub syncs: u64,
    /// The highest mean latency that the disk had when a sync began.
    pub highest_latency: Duration,
    /// Number of syncs that failed.
    pub failures: u64,
    /// Number of crashes at which the disk had reported writes as durable that were not.
    pub crashes_after_lies: u64,
}

/// What a simulated disk keeps through a crash, apart from its data. The workbench passes it from one process of a node
/// to the next.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DiskModel {
    pub(crate) latency: Latency,
    pub(crate) random: RandomStream,
    /// The writes so far.
    pub used: DiskUse,
}

impl DiskModel {
    /// Creates the model of a node's disk, whose random numbers follow from the seed of the host and from its name.
    pub fn new(seed: u64, node: &str, latency: Latency, draws_by_time: bool) -> DiskModel {
        let rng = Rng::seeded(Rng::named(!seed, &[node]).next_u64());
        DiskModel {
            latency,
            random: RandomStream::keyed(rng, draws_by_time),
            used: DiskUse::default(),
        }
    }
}

/// What a process says about its simulated disk at the end of a turn.
#[derive(Debug, Serialize, Deserialize)]
pub struct DiskReport {
    /// The time of the run at which the current sync ends.
    pub next: Option<Duration>,
    /// The model after the turn.
    pub model: DiskModel,
    /// What the node lost, if the turn was its crash.
    pub crash: Option<Crash>,
}

/// A simulated disk. Each sync takes time, and makes the writes durable that came before it began.
/// One sync runs at a time.
pub(crate) struct SimulatedDisk {
    durable: Contents,
    /// The writes that a lying disk has reported as durable, in order.
    cached: VecDeque<Output>,
    /// The writes that are not durable yet, one entry for each step, with the messages that depend
    /// on them.
    held: VecDeque<Output>,
    /// The output of the turn in which an earlier sync failed.
    refused: Output,
    /// Empty outputs, whose memory the next steps reuse. That saves 4 % of the instructions of a search with Raft.
    spare: Vec<Output>,
    /// The number of held steps that invariants have seen.
    seen: usize,
    sync: Option<PendingSync>,
    pub(crate) health: Health,
    pub(crate) model: DiskModel,
    /// The writes that became durable, for a driver that copies them to a real disk.
    pub(crate) landed: Option<Output>,
}

/// A sync in progress.
struct PendingSync {
    due: Duration,
    /// The number of held steps that it makes durable.
    steps: usize,
    /// Whether `due` no longer needs to return its end.
    is_noted: bool,
}

/// A write did not become durable. The node must end and never retry, because the contents of the
/// disk are unknown.
pub(crate) struct Failed;

impl SimulatedDisk {
    pub(crate) fn new(model: DiskModel, durable: Contents) -> SimulatedDisk {
        SimulatedDisk {
            durable,
            cached: VecDeque::new(),
            held: VecDeque::new(),
            refused: Output::default(),
            spare: Vec::new(),
            seen: 0,
            sync: None,
            health: Health::default(),
            model,
            landed: None,
        }
    }

    /// Returns the durable contents, with which a node starts.
    pub(crate) fn contents(&self) -> &Contents {
        &self.durable
    }

    /// Takes the output of a node, and replaces it with the output that the driver may process now.
    pub(crate) fn pass(&mut self, now: Duration, output: &mut Output) -> Result<(), Failed> {
        if self.held.is_empty() && !output.has_writes() {
            return Ok(());
        }

        let wanted = std::mem::replace(output, self.spare.pop().unwrap_or_default());
        // After a failure, the crash must know the new writes and messages, too.
        if let Err(failed) = self.end_sync(now, output) {
            self.refused = wanted;
            return Err(failed);
        }

        // A message waits behind the last write before it.
        for action in wanted.actions() {
            match action {
                Action::Send(batch) => self.held.back_mut().unwrap_or(output).push_messages(batch),
                Action::Write(writes) => {
                    let mut step = self.spare.pop().unwrap_or_default();
                    step.push_writes(writes);
                    self.held.push_back(step);
                }
            }
        }

        self.recycle(wanted);

        // One sync covers all waiting writes.
        while self.sync.is_none() && !self.held.is_empty() {
            self.model.used.syncs += 1;
            self.model.used.highest_latency = self
                .model
                .used
                .highest_latency
                .max(self.model.latency.mean());
            // A crash draws what it keeps from the same instant.
            let rng = self.model.random.at_mut(now);
            let lasts = match self.health {
                Health::Lying => Duration::ZERO,
                Health::Well | Health::Failing => self.model.latency.sample(rng),
            };
            self.sync = Some(PendingSync {
                due: now.saturating_add(lasts),
                steps: self.held.len(),
                is_noted: false,
            });
            self.end_sync(now, output)?;
        }
        Ok(())
    }

    /// Ends the current sync if its time has come, and adds the messages that depended on it to
    /// `output`.
    fn end_sync(&mut self, now: Duration, output: &mut Output) -> Result<(), Failed> {
        let Some(sync) = self.sync.take_if(|sync| sync.due <= now) else {
            return Ok(());
        };
        if self.health == Health::Failing {
            self.model.used.failures += 1;
            return Err(Failed);
        }
        self.seen = self.seen.saturating_sub(sync.steps);
        for step in self.held.drain(..sync.steps) {
            for action in step.actions() {
                if let Action::Send(batch) = action {
                    output.push_messages(batch);
                }
            }
            self.cached.push_back(step);
        }
        if self.health == Health::Well {
            while let Some(step) = self.cached.pop_front() {
                self.keep(&step);
                self.recycle(step);
            }
        }
        Ok(())
    }

    fn recycle(&mut self, mut output: Output) {
        if self.spare.len() < MAX_SPARE {
            output.clear();
            self.spare.push(output);
        }
    }

    /// Returns when the current sync ends, unless [`note_end`](Self::note_end) has noted its end.
    pub(crate) fn due(&self) -> Option<Duration> {
        let sync = self.sync.as_ref().filter(|sync| !sync.is_noted);
        sync.map(|sync| sync.due)
    }

    /// Notes that a sync has ended, if it has. The caller then calls [`pass`](Self::pass).
    pub(crate) fn note_end(&mut self, now: Duration) {
        if let Some(sync) = self.sync.as_mut().filter(|sync| sync.due <= now) {
            sync.is_noted = true;
        }
    }

    /// Returns whether a write is not durable yet.
    pub(crate) fn is_busy(&self) -> bool {
        self.sync.is_some()
    }

    /// Notes that invariants have seen the node. `has_more` says whether it has writes that it has not passed yet.
    pub(crate) fn note_seen(&mut self, has_more: bool) {
        self.seen = self.held.len() + usize::from(has_more);
    }

    /// Crashes the node. Of the writes that are not durable, a random number survives, always the
    /// first ones.
    pub(crate) fn crash(&mut self, cause: CrashCause) -> Crash {
        let mut crash = Crash::new(cause);
        let refused = std::mem::take(&mut self.refused);
        for step in self.held.iter().chain([&refused]) {
            crash.lose_messages(step);
        }
        let reported = self.cached.len();
        self.sync = None;
        self.model.used.crashes_after_lies += u64::from(!self.cached.is_empty());
        let mut written = std::mem::take(&mut self.cached);
        written.append(&mut self.held);
        let kept = match written.len() {
            0 => 0,
            steps => self.model.random.current().below(steps as u64 + 1) as usize,
        };
        for step in written.drain(..kept) {
            self.keep(&step);
        }
        for step in written.iter().chain([&refused]) {
            crash.lose_writes(step);
        }
        crash.disk_lied = kept < reported;
        crash.was_seen = std::mem::take(&mut self.seen) > kept.saturating_sub(reported);
        crash
    }

    /// Erases all data after a crash, and returns it.
    pub(crate) fn wipe(&mut self) -> Contents {
        std::mem::take(&mut self.durable)
    }

    pub(crate) fn report(&self, crash: Option<Crash>) -> DiskReport {
        DiskReport {
            next: self.due(),
            model: self.model.clone(),
            crash,
        }
    }

    fn keep(&mut self, step: &Output) {
        for action in step.actions() {
            if let Action::Write(writes) = action {
                for write in writes.iter() {
                    self.durable.apply(&write);
                }
                if let Some(landed) = &mut self.landed {
                    landed.push_writes(writes);
                }
            }
        }
    }
}
