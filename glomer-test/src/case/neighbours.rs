//! The neighbours of a schedule: runs in which its failure may show again after an edit of the nodes.
//!
//! Any edit shifts the random numbers and the timers of nodes, and so the run of a schedule. Other seeds try other
//! orders of events. Stretched times let faults outlast a longer timeout.

use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{ScheduleExt, Script};
use glomer_runtime::Rng;

use super::{Case, duration};

/// The usual number of runs of a regression test, including the recorded one.
pub const NEIGHBOURS: u64 = 200;

/// The share of the neighbours that keep the recorded times.
const UNSTRETCHED: f64 = 0.3;
const MAX_FACTOR: f64 = 3.0;

impl Case {
    /// Returns the replay of a seed. If the case tries neighbours, each seed but the recorded one draws a factor
    /// for all times.
    pub(super) fn neighbour(&self, seed: u64) -> Result<Case, String> {
        let mut case = self.clone();
        let Some(schedule) = &self.schedule else {
            return Ok(case);
        };
        let factor = draw_factor(seed);
        if self.rules.tries_neighbours && seed != schedule.seed && factor != 1.0 {
            case.schedule = Some(Arc::new(stretched(schedule, factor)?));
            case.drawn = vec![format!("times stretched by {factor}")];
        }
        Ok(case)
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

fn stretched(schedule: &Schedule, factor: f64) -> Result<Schedule, String> {
    let mut script = Script::decode(schedule).map_err(|error| error.to_string())?;
    let later = |time: Duration| duration(time.as_secs_f64() * factor);
    for op in &mut script.operations {
        op.at = later(op.at);
    }
    for fault in &mut script.faults {
        fault.begin = later(fault.begin);
        fault.end = fault.end.map(later);
    }
    for write in &mut script.triggers {
        *write = later(write.start)..later(write.end);
    }
    script.time_limit = later(script.time_limit);

    let mut stretched = Schedule::from(script);
    stretched.set_command(schedule.command().to_vec());
    Ok(stretched)
}
