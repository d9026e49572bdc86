//! Draws where a kill lands.
//!
//! Bugs live in rare steps, such as those of a snapshot, and a kill at a random step hits the common ones. So a kill
//! first draws a *kind* among the steps that the run has shown, and then waits for the next step of that kind.
//! The kill lands there or a few steps later. If no such step comes, it lands when the next fault begins or ends.

use std::collections::BTreeMap;

use glomer_runtime::Rng;

use super::file_names::FileNames;
use crate::faults::Effect;
use crate::faults::step_kind::{StepKind, Verb};

/// How the kills of a run wait.
struct Aim {
    /// The share of the kills that wait.
    share: f64,
    /// Half of them land at the step of their kind. The others count fewer steps than this from there.
    max_steps: f64,
}

/// Consensus protocols also need kills right at the end of a round.
const AT_MESSAGES: Aim = Aim {
    share: 1.0 / 3.0,
    max_steps: 8.0,
};

const AT_FILES: Aim = Aim {
    share: 0.9,
    max_steps: MAX_STEPS,
};

/// The share of the runs without files whose kills draw a kind. The kills of the others only count sent messages. With
/// kinds in all runs, `raft-truncates-log` and `raft-votes-twice` failed a quarter less often.
const DRAWS_MESSAGE_KINDS: f64 = 0.25;

/// A kill counts fewer steps than this. A transaction of SQLite has about a dozen.
const MAX_STEPS: f64 = 32.0;

/// The share of the kills that end their node again during its restart, if nodes use files.
const IN_RESTART: f64 = 0.5;

/// A restart after a crash may make this many more calls than the last start, because it repairs something.
const REPAIR_STEPS: u64 = 2;

/// The probability that a new kind of call on a file replaces the kind for which a kill waits. For a log with a
/// snapshot after every 60 writes, that raised the failing runs from 37 to 48 of 240.
const TAKES_NEW_KIND: f64 = 0.2;

/// Further kinds are not drawn. A node may have a file for each key.
const MAX_KINDS: usize = 256;

/// What the nodes of a run have shown so far.
pub(super) struct CrashPoints {
    /// A stream of its own, so that the other draws of a seed are the same in real and virtual time.
    rng: Rng,
    /// The number of steps of each kind, outside of starts.
    counts: BTreeMap<StepKind, u64>,
    names: FileNames,
    has_files: bool,
    draws_message_kinds: bool,
    /// For each node, the number of calls on files in its last start.
    start_steps: Vec<u64>,
}

impl CrashPoints {
    pub(super) fn new(seed: u64, nodes: usize) -> CrashPoints {
        CrashPoints {
            rng: Rng::named(seed, &["crashes"]),
            counts: BTreeMap::new(),
            names: FileNames::default(),
            has_files: false,
            draws_message_kinds: Rng::named(seed, &["crashes", "kinds"])
                .chance(DRAWS_MESSAGE_KINDS),
            start_steps: vec![0; nodes],
        }
    }

    pub(super) fn draws_kinds(&self) -> bool {
        self.has_files || self.draws_message_kinds
    }

    pub(super) fn note_start(&mut self, node: usize) {
        self.start_steps[node] = 0;
    }

    pub(super) fn note_start_step(&mut self, node: usize) {
        self.start_steps[node] += 1;
    }

    /// Notes that a file or a folder has got this path.
    pub(super) fn note_name(&mut self, path: &str, is_first_start: bool) {
        let former = self.names.pattern(path);
        self.names.note(path, is_first_start);
        // This may have been the only name with the former pattern. Other names bring its kinds back.
        if self.names.pattern(path) != former {
            self.counts.retain(|kind, _| kind.object != former);
        }
    }

    /// Returns the kind of a step with this message type or path.
    pub(super) fn kind(&self, verb: Verb, object: &str) -> StepKind {
        let object = if verb.is_on_file() {
            self.names.pattern(object)
        } else {
            object.to_owned()
        };
        StepKind { verb, object }
    }

    /// Counts a step. Returns whether a waiting kill should take it instead of the kind that it drew, because the
    /// step is the first of its kind. A short run may not have a second one.
    pub(super) fn note_step(&mut self, kind: &StepKind) -> bool {
        if let Some(count) = self.counts.get_mut(kind) {
            *count += 1;
            return false;
        }
        if self.counts.len() == MAX_KINDS {
            return false;
        }
        self.counts.insert(kind.clone(), 1);
        self.has_files |= kind.is_on_file();
        kind.is_on_file() && self.rng.chance(TAKES_NEW_KIND)
    }

    /// Forgets a kind that never came while a kill waited for it. If a node shows it again, it counts as new.
    pub(super) fn forget(&mut self, kind: &StepKind) {
        self.counts.remove(kind);
    }

    /// Returns the effects that say where the kill of this node lands.
    pub(super) fn draw(&self, victim: usize) -> Vec<Effect> {
        let mut effects = Vec::new();
        let aim = if self.has_files {
            AT_FILES
        } else {
            AT_MESSAGES
        };
        let waits = self.rng.chance(aim.share);
        if waits && !self.draws_kinds() {
            effects.push(Effect::AfterSteps(MAX_STEPS.powf(self.rng.unit()) as u64));
        } else if waits && let Some(kind) = self.draw_kind() {
            let steps = if self.rng.chance(0.5) {
                1
            } else {
                aim.max_steps.powf(self.rng.unit()) as u64
            };
            effects.extend([Effect::FromStep(kind.clone()), Effect::AfterSteps(steps)]);
        }

        let start_steps = self.start_steps[victim];
        if (self.has_files || start_steps > 0) && self.rng.chance(IN_RESTART) {
            effects.push(Effect::InRestart(
                1 + self.rng.below(start_steps + REPAIR_STEPS),
            ));
        }
        effects
    }

    /// Draws a kind. Of the kinds on files, it first draws the call, with the weight of the call's rarest kind. Otherwise,
    /// the many files of one call would crowd out the other calls.
    fn draw_kind(&self) -> Option<&StepKind> {
        let kinds = self.counts.iter().map(|(kind, count)| (kind, *count));
        let kinds: Vec<(&StepKind, u64)> = kinds.collect();
        let groups =
            kinds.chunk_by(|(one, _), (next, _)| one.is_on_file() && one.verb == next.verb);
        let groups =
            groups.filter_map(|group| Some((group, group.iter().map(|(_, count)| *count).min()?)));
        match self.draw_rare(&Vec::from_iter(groups))? {
            [(kind, _)] => Some(kind),
            group => self.draw_rare(group),
        }
    }

    /// Draws one of some counted things. One that is a hundred times as rare is drawn ten times as often.
    fn draw_rare<T: Copy>(&self, counted: &[(T, u64)]) -> Option<T> {
        let weight = |count: u64| 1.0 / (count as f64).sqrt();
        let total: f64 = counted.iter().map(|(_, count)| weight(*count)).sum();
        let mut rest = self.rng.unit() * total;
        counted.iter().find_map(|(thing, count)| {
            rest -= weight(*count);
            (rest < 0.0).then_some(*thing)
        })
    }
}
