//! Removes a stretch of time from a script.

use std::ops::Range;
use std::time::Duration;

use glomer_engine::internal::{AnyWorkload, Script};
use glomer_runtime::Rng;

/// Draws a stretch of a run of this length, in whole milliseconds.
///
/// A third of the stretches begin with the run, since a failure often needs only the last seconds. The
/// others are mostly short, since they then change less of the run.
pub(super) fn draw_stretch(length: Duration, rng: &Rng) -> Range<Duration> {
    let (share, position) = match rng.below(3) {
        0 => (0.9 * rng.unit(), 0.0),
        _ => (0.5 * rng.unit() * rng.unit(), rng.unit()),
    };
    let part = |share: f64| Duration::from_millis(length.mul_f64(share).as_millis() as u64);
    let start = part((1.0 - share) * position);
    start..start + part(share)
}

/// Returns a script without a stretch of time, and without the operations and faults within it. Later ones
/// take place earlier, and faults that overlap the stretch become shorter.
pub(super) fn without_stretch(
    script: &Script,
    stretch: Range<Duration>,
    workload: &AnyWorkload,
) -> Script {
    let Range { start, end } = stretch;
    let moved = |time: Duration| time - (time.clamp(start, end) - start);
    let before = |time| script.operations.partition_point(|op| op.at < time);
    let mut shorter = script.without_operations(before(start)..before(end), workload);
    for op in &mut shorter.operations {
        op.at = moved(op.at);
    }
    shorter
        .faults
        .retain(|fault| fault.begin < start || fault.end.is_none_or(|time| time > end));
    for fault in &mut shorter.faults {
        fault.begin = moved(fault.begin);
        fault.end = fault.end.map(moved);
    }
    shorter
        .triggers
        .retain(|write| write.start < start || write.end > end);
    for write in &mut shorter.triggers {
        *write = moved(write.start)..moved(write.end);
    }
    shorter.time_limit = moved(shorter.time_limit);
    shorter
}
