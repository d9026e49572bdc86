//! The neighbours of a schedule: runs in which its failure may show again after an edit of the nodes.
//!
//! Any edit shifts the random numbers and the timers of nodes, and so the run of a schedule. Other seeds try other
//! orders of events. Stretched times let faults outlast a longer timeout. A moved crash finds its step again after an
//! edit that adds or removes steps.
//!
//! A smallest run is often too exact for that, because it has lost all that made its bug likely. So some of its
//! neighbours are whole runs, which keep only its settings, and draw new operations and faults.

use std::sync::Arc;

use glomer_engine::faults::Effect;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::{RunSize, Schedule};
use glomer_runtime::Rng;

use super::rules::Rules;
use super::{Case, Concurrency, InReplay, duration};

/// The usual number of runs of a regression test, including the recorded one.
///
/// Half of them are whole runs, so a passing test costs about as much as a search of 100 seeds.
pub const NEIGHBOURS: u64 = 200;

/// One in this many neighbours of a smallest run is a whole run.
const WHOLE_RUNS: u64 = 2;
/// A whole run ends after about this many operations, as many as the busiest seed of a search draws. A challenge has
/// up to ten times as many, which would make a passing test wait for minutes.
const MAX_OPERATIONS: f64 = 3_000.0;

/// The share of the neighbours that keep the recorded times.
const UNSTRETCHED: f64 = 0.3;
const MAX_FACTOR: f64 = 3.0;

/// The share of the neighbours that move a crash, if the schedule counts the steps to one.
const MOVES_CRASH: f64 = 0.4;
/// Maximum number of steps by which a crash moves.
const MAX_MOVE: u64 = 4;

impl Case {
    /// Returns the replay of a seed. If the case tries neighbours, each seed but the recorded one gives a whole
    /// run, or draws a factor for all times and may move a crash.
    pub(super) fn neighbour(&self, seed: u64) -> Result<Case, String> {
        let mut case = self.clone();
        let Some(schedule) = &self.schedule else {
            return Ok(case);
        };
        if !self.rules.tries_neighbours || seed == schedule.seed {
            return Ok(case);
        }
        // A changed message has no counterpart in a run with other operations.
        let changes_messages = !schedule.message_changes.is_empty() || !self.what_if.is_empty();
        let is_whole = seed.wrapping_sub(schedule.seed).is_multiple_of(WHOLE_RUNS);
        if schedule.is_shrunk && is_whole && !changes_messages {
            return case.into_whole_run(schedule);
        }

        let mut variant = Schedule::clone(schedule);
        let mut drawn = Vec::new();
        let factor = draw_factor(seed);
        if factor != 1.0 {
            variant.stretch(factor);
            drawn.push(format!("times stretched by {factor}"));
        }
        if let Some((from, to)) = move_crash(&mut variant, seed) {
            drawn.push(format!("a crash moved from step {from} to {to}"));
        }
        if !drawn.is_empty() {
            case.schedule = Some(Arc::new(variant));
            case.drawn = drawn;
        }
        Ok(case)
    }

    /// Turns the replay of a smallest run into a run with its settings, at the size that it had before shrinking.
    fn into_whole_run(mut self, schedule: &Schedule) -> Result<Case, String> {
        // A schedule names only the faults that the command knows, so the others come from the test.
        let recorded = Case::recorded_in(schedule)?;
        let faults = self
            .faults()
            .filter(|fault| recorded.has_fault(fault.name()) || !fault.is_offered());
        self.nemesis = Some(faults.cloned().collect());
        for entry in recorded.entries() {
            if matches!(entry.in_replay, InReplay::Operations | InReplay::Faults) {
                self.set(entry.name, &entry.text).transpose()?;
            }
        }

        // A schedule before version 15 lacks its size before shrinking. Its whole runs have its own nodes and
        // clients, and the default length.
        let size = schedule.shrunk_from.clone().unwrap_or_else(|| RunSize {
            time_limit: Plan::TIME_LIMIT,
            ..schedule.run_size()
        });
        let max_seconds = self.rate.map_or(f64::MAX, |rate| MAX_OPERATIONS / rate);
        // The command that repeats the run takes only whole seconds.
        let seconds = size.time_limit.as_secs_f64().min(max_seconds).ceil();
        Ok(Case {
            schedule: None,
            nodes: Some(size.nodes),
            client_nodes: size.client_nodes,
            concurrency: Some(Concurrency::Total(size.concurrency)),
            time_limit: Some(duration(seconds)),
            // A schedule omits `false`, while a new run may default to `true`.
            lose_replies: self.lose_replies.or(Some(false)),
            choices: schedule
                .choices
                .clone()
                .into_iter()
                .chain(self.choices)
                .collect(),
            draws_choices: false,
            swarm: false,
            targets_of: None,
            rules: Rules {
                is_replay: false,
                is_shrunk: false,
                ..self.rules
            },
            drawn: vec!["a whole run with the settings of the schedule".to_owned()],
            ..self
        })
    }
}

/// Draws a factor with one decimal, evenly on a logarithmic scale.
fn draw_factor(seed: u64) -> f64 {
    let rng = Rng::named(seed, &["neighbour"]);
    if rng.chance(UNSTRETCHED) {
        return 1.0;
    }
    (MAX_FACTOR.powf(rng.unit()) * 10.0).round() / 10.0
}

/// May change one count of steps, and then returns its old and new value. The others stay, as the bug may need them.
fn move_crash(schedule: &mut Schedule, seed: u64) -> Option<(u64, u64)> {
    let effects = schedule
        .faults
        .iter_mut()
        .flat_map(|fault| &mut fault.effects);
    let mut counts: Vec<&mut u64> = effects
        .filter_map(|effect| match effect {
            Effect::AfterSteps { 0: steps, .. } | Effect::InRestart { 0: steps, .. } => Some(steps),
            _ => None,
        })
        .collect();
    let rng = Rng::named(seed, &["neighbour", "crash"]);
    if counts.is_empty() || !rng.chance(MOVES_CRASH) {
        return None;
    }

    let steps = counts.swap_remove(rng.below(counts.len() as u64) as usize);
    let from = *steps;
    let near = from.saturating_sub(MAX_MOVE).max(1)..=from + MAX_MOVE;
    let others: Vec<u64> = near.filter(|to| *to != from).collect();
    *steps = *rng.choose(&others)?;
    Some((from, *steps))
}
