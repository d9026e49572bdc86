//! Real and virtual time give the same verdict, and similar latencies.
//!
//! A busy machine makes real time slower by any amount. So this law only demands that virtual time is not slower.

use super::Trial;
use crate::laws::case::Way;
use crate::laws::stored::Stored;
use crate::laws::tally::{Check, Tally};

/// The factor and the ms by which a median in virtual time may exceed that in real time.
const TOLERANCE: (f64, f64) = (1.25, 50.0);

/// The least number of samples for a median.
const SAMPLES: usize = 50;

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    if trial.case.way != Way::BothClocks {
        return;
    }
    let mut case = trial.case.clone();
    case.set("clock", "real");
    case.options.remove("turn-latency");
    let real = trial.sandbox.run_case(&case);
    let shown = || format!("{}\n{}", trial.outcome.shown(), real.shown());
    let runs = [&trial.outcome.runs[0], &real.runs[0]];
    // Whether a `cas` ever succeeds is a matter of chance.
    if runs[0].lacks_a_function() == runs[1].lacks_a_function() {
        let is_same = trial.outcome.code == real.code;
        tally.check(Check::ClocksAgreeOnVerdict, is_same, shown);
    }
    for figure in [median_of_operations, median_of_values] {
        if let [Some((in_virtual, _)), Some((_, in_real))] = runs.map(figure) {
            let holds = in_virtual <= in_real * TOLERANCE.0 + TOLERANCE.1;
            tally.check(Check::VirtualTimeIsNotSlower, holds, || {
                let shown: String = shown();
                format!("{shown}\nMedians: at least {in_virtual} ms, and at most {in_real} ms")
            });
        }
    }
}

/// Returns the bounds of the median time of a successful operation, in ms.
///
/// If about half of the operations need a retry, chance decides whether the median is a time with or
/// without one. So the bounds are three standard deviations of its rank away from the middle.
fn median_of_operations(run: &Stored) -> Option<(f64, f64)> {
    let succeeded = run.operations.iter().filter(|op| op.is_ok());
    let mut times: Vec<i64> = succeeded
        .flat_map(|op| Some(op.ended? - op.began))
        .collect();
    times.sort_unstable();
    let middle = times.len() / 2;
    let margin = times.len().isqrt() * 3 / 2;
    let millis = |rank: usize| times[rank] as f64 / 1e6;
    (times.len() >= SAMPLES).then(|| (millis(middle - margin), millis(middle + margin)))
}

/// Returns the median time until all reads have a value, in ms, as both bounds.
fn median_of_values(run: &Stored) -> Option<(f64, f64)> {
    let figures = &run.results["workload"];
    let is_enough = figures["stable-count"].as_u64()? >= SAMPLES as u64;
    let median: f64 = figures["stable-latencies"]["0.5"].as_f64()?;
    is_enough.then_some((median, median))
}
