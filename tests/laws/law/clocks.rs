//! Real and virtual time give the same verdict, and similar latencies.
//!
//! A busy machine makes real time slower by any amount. So this law only demands that virtual time is not slower.

use super::Trial;
use crate::case::Way;
use crate::stored::Stored;
use crate::tally::{Check, Tally};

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
    let real = trial.place.run_case(&case);
    let shown = || format!("{}\n{}", trial.outcome.shown(), real.shown());
    let runs = [&trial.outcome.runs[0], &real.runs[0]];
    // Whether a `cas` ever succeeds is a matter of chance.
    if runs[0].lacks_a_function() == runs[1].lacks_a_function() {
        let is_same = trial.outcome.code == real.code;
        tally.check(Check::ClocksAgreeOnVerdict, is_same, shown);
    }
    for figure in [median_of_operations, median_of_values] {
        if let [Some(in_virtual), Some(in_real)] = runs.map(figure) {
            let holds = in_virtual <= in_real * TOLERANCE.0 + TOLERANCE.1;
            tally.check(Check::VirtualTimeIsNotSlower, holds, || {
                format!("{}\nMedians: {in_virtual} ms and {in_real} ms", shown())
            });
        }
    }
}

/// Returns the median time of a successful operation, in ms.
fn median_of_operations(run: &Stored) -> Option<f64> {
    let succeeded = run.operations.iter().filter(|op| op.is_ok());
    let mut times: Vec<i64> = succeeded
        .flat_map(|op| Some(op.ended? - op.began))
        .collect();
    times.sort_unstable();
    (times.len() >= SAMPLES).then(|| times[times.len() / 2] as f64 / 1e6)
}

/// Returns the median time until all reads have a value, in ms.
fn median_of_values(run: &Stored) -> Option<f64> {
    let figures = &run.results["workload"];
    let is_enough = figures["stable-count"].as_u64()? >= SAMPLES as u64;
    figures["stable-latencies"]["0.5"]
        .as_f64()
        .filter(|_| is_enough)
}
