//! The neighbours of a schedule: runs in which its failure may show again after an edit of the nodes.
//!
//! Any edit shifts the random numbers and the timers of nodes, and so the run of a schedule. Other seeds try other
//! orders of events. Stretched times let faults outlast a longer timeout. A moved crash finds its step again after an
//! edit that adds or removes steps.

use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::Effect;
use glomer_engine::faults::schedule::Schedule;
use glomer_runtime::Rng;

use super::{Case, duration};

/// The usual number of runs of a regression test, including the recorded one.
pub const NEIGHBOURS: u64 = 200;

/// The share of the neighbours that keep the recorded times.
const UNSTRETCHED: f64 = 0.3;
const MAX_FACTOR: f64 = 3.0;

/// The share of the neighbours that move a crash, if the schedule counts the steps to one.
const MOVES_CRASH: f64 = 0.4;
/// Maximum number of steps by which a crash moves.
const MAX_MOVE: u64 = 4;

impl Case {
    /// Returns the replay of a seed. If the case tries neighbours, each seed but the recorded one draws a factor
    /// for all times, and may move a crash.
    pub(super) fn neighbour(&self, seed: u64) -> Case {
        let mut case = self.clone();
        let Some(schedule) = &self.schedule else {
            return case;
        };
        if !self.rules.tries_neighbours || seed == schedule.seed {
            return case;
        }

        let mut variant = Schedule::clone(schedule);
        let mut drawn = Vec::new();
        let factor = draw_factor(seed);
        if factor != 1.0 {
            stretch(&mut variant, factor);
            drawn.push(format!("times stretched by {factor}"));
        }
        if let Some((from, to)) = move_crash(&mut variant, seed) {
            drawn.push(format!("a crash moved from step {from} to {to}"));
        }
        if !drawn.is_empty() {
            case.schedule = Some(Arc::new(variant));
            case.drawn = drawn;
        }
        case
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

fn stretch(schedule: &mut Schedule, factor: f64) {
    let later = |time: Duration| duration(time.as_secs_f64() * factor);
    for op in &mut schedule.operations {
        op.at = later(op.at);
    }
    for fault in &mut schedule.faults {
        fault.begin = later(fault.begin);
        fault.end = fault.end.map(later);
    }
    for write in &mut schedule.triggers {
        *write = later(write.start)..later(write.end);
    }
    schedule.time_limit = later(schedule.time_limit);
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
