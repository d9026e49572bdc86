//! `rate.svg`: the number of operations per second with each outcome, over time.

use glomer_engine::internal::period::FaultPeriod;
use maud::html;

use super::operations::{Ended, Pair, functions};
use super::plot::{Frame, Scale, line, line_symbol, seconds, trim};

/// Possible windows of a rate in seconds. The plot uses the first one that divides the time axis
/// into at most [`WINDOWS`] parts.
const STEPS: [f64; 13] = [
    0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0, 600.0, 1800.0, 3600.0,
];
const WINDOWS: f64 = 45.0;

/// Returns the plot of `operations` up to `until` seconds.
pub(super) fn svg(operations: &[Pair<'_>], faults: &[FaultPeriod], until: f64) -> String {
    let step = (STEPS.into_iter().find(|step| until / step <= WINDOWS)).unwrap_or(until / WINDOWS);
    let functions = functions(operations);
    let rates_of = |function: &str| rates(operations, function, step, until);
    let all = functions.iter().flat_map(|function| rates_of(function));
    let high = all.flat_map(|(_, rates)| rates).fold(1.0, f64::max);
    let frame = Frame {
        title: &format!("completed operations a second, over {} s", trim(step)),
        until,
        scale: Scale {
            low: 0.0,
            high: high * 1.05,
            is_logarithmic: false,
        },
        functions: &functions,
        faults,
        legend: &Ended::ALL.map(|outcome| (outcome.name(), line_symbol(outcome.name()))),
    };
    frame.draw(|function, at| {
        html! {
            @for (outcome, rates) in rates_of(function) {
                (line(outcome.name(), rates.iter().enumerate().map(|(window, rate)| {
                    at(((window as f64 + 0.5) * step).min(until), *rate)
                })))
            }
        }
    })
}

/// Returns the rates of a function's outcomes, by the window of the completion. An outcome that
/// never occurred has no line.
fn rates(operations: &[Pair<'_>], function: &str, step: f64, until: f64) -> Vec<(Ended, Vec<f64>)> {
    let windows = (until / step).ceil().max(1.0) as usize;
    Ended::ALL
        .into_iter()
        .filter_map(|outcome| {
            let mut rates = vec![0.0; windows];
            for operation in operations {
                if operation.invocation.f == function
                    && operation.outcome() == outcome
                    && let Some(completion) = operation.completion
                {
                    let window = (seconds(completion.time) / step) as usize;
                    rates[window.min(windows - 1)] += 1.0 / step;
                }
            }
            rates
                .iter()
                .any(|rate| *rate > 0.0)
                .then_some((outcome, rates))
        })
        .collect()
}
