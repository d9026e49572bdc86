//! `latency.svg`: the latency of each operation over time.

use std::collections::BTreeSet;

use glomer_engine::internal::period::FaultPeriod;
use maud::{Html, html};

use super::operations::{Ended, Pair, functions, quantile};
use super::plot::{Frame, Scale, line, line_symbol, points, seconds};

const QUANTILES: [(f64, &str); 2] = [(0.5, "median"), (0.99, "p99")];
/// Number of consecutive operations that a point of a quantile's line summarizes. It is larger if
/// there would be too many points.
const PER_POINT: usize = 15;
const MAX_POINTS: usize = 60;
/// A pause longer than this share of the time axis interrupts the line.
const PAUSE: f64 = 0.06;
/// Grid on which points are merged. A plot of a million operations therefore stays small and still
/// shows every outlier.
const GRID: (f64, f64) = (430.0, 75.0);

/// Returns the plot of `operations` up to `until` seconds.
pub(super) fn svg(operations: &[Pair<'_>], faults: &[FaultPeriod], until: f64) -> String {
    let latencies: Vec<f64> = operations.iter().filter_map(latency_ms).collect();
    let (low, high) = scale(&latencies);
    let mut functions = functions(operations);
    functions.retain(|function| {
        let mut matching = operations.iter().filter(|o| o.invocation.f == *function);
        matching.any(|operation| latency_ms(operation).is_some())
    });
    let marks = Ended::ALL.map(|outcome| (outcome.name(), points(outcome, [(0.0, 0.0)])));
    let lines = QUANTILES.map(|(_, name)| (name, line_symbol(name)));
    let legend: Vec<(&str, Html)> = marks.into_iter().chain(lines).collect();
    let frame = Frame {
        title: "latency (ms)",
        until,
        scale: Scale {
            low,
            high,
            is_logarithmic: true,
        },
        functions: &functions,
        faults,
        legend: &legend,
    };
    frame.draw(|function, at| {
        let matching = || operations.iter().filter(|o| o.invocation.f == function);
        let cells = |outcome| -> BTreeSet<(i64, i64)> {
            let matching = matching().filter(|operation| operation.outcome() == outcome);
            let cells = matching.filter_map(|operation| {
                let x = seconds(operation.invocation.time) / until * GRID.0;
                let y = (latency_ms(operation)? / low).log(high / low) * GRID.1;
                Some((x.round() as i64, y.round() as i64))
            });
            cells.collect()
        };
        let position = |(x, y): (i64, i64)| {
            let value = low * (high / low).powf(y as f64 / GRID.1);
            at(x as f64 / GRID.0 * until, value)
        };
        let summed = summed(matching(), until);
        html! {
            @for outcome in Ended::ALL { (points(outcome, cells(outcome).into_iter().map(position))) }
            @for busy in &summed {
                @for (q, name) in QUANTILES {
                    (line(name, busy.iter().filter_map(|(time, latencies)| {
                        Some(at(*time, ms(quantile(latencies, q)?).max(low)))
                    })))
                }
            }
        }
    })
}

/// Returns the latencies of consecutive operations, each with the middle of their times, for each time
/// without a long pause.
fn summed<'a>(
    operations: impl Iterator<Item = &'a Pair<'a>>,
    until: f64,
) -> Vec<Vec<(f64, Vec<i64>)>> {
    let completed = operations.filter_map(|o| Some((seconds(o.invocation.time), o.latency()?)));
    let completed: Vec<(f64, i64)> = completed.collect();
    let per_point = PER_POINT.max(completed.len() / MAX_POINTS);
    let pauses = |a: &(f64, i64), b: &(f64, i64)| b.0 - a.0 > PAUSE * until;
    let busy = completed.chunk_by(|a, b| !pauses(a, b));
    // A burst between two pauses, such as the final reads, is not a line.
    let busy = busy.filter(|busy| pauses(&busy[0], &busy[busy.len() - 1]));
    busy.map(|busy| busy.chunks(per_point).filter_map(sum_up).collect())
        .collect()
}

/// Returns the ends of the scale for these latencies: 1, 2 or 5 times a power of ten, far enough
/// apart for some powers of ten between them.
fn scale(latencies: &[f64]) -> (f64, f64) {
    let min = latencies.iter().copied().reduce(f64::min).unwrap_or(1.0) * 0.9;
    let max = latencies.iter().copied().reduce(f64::max).unwrap_or(10.0) * 1.1;
    let round = |figure: f64| {
        let power = 10f64.powf(figure.log10().floor());
        [power, 2.0 * power, 5.0 * power, 10.0 * power]
    };
    let low = round(min)
        .into_iter()
        .rfind(|step| *step <= min)
        .unwrap_or(min);
    let high = round(max)
        .into_iter()
        .find(|step| *step >= max)
        .unwrap_or(max);
    if high / low >= 100.0 {
        return (low, high);
    }
    // Rounding must not cut off the outer powers of ten.
    let [power, ..] = round(low);
    let [.., next] = round(high * 0.99);
    (power * 0.99, next * 1.01)
}

/// Returns the middle of some operations and their latencies in order. Returns `None` for too few
/// operations for a quantile.
fn sum_up(operations: &[(f64, i64)]) -> Option<(f64, Vec<i64>)> {
    let first = operations.first()?;
    let last = operations.last()?;
    let mut latencies: Vec<i64> = operations.iter().map(|(_, latency)| *latency).collect();
    latencies.sort_unstable();
    (latencies.len() >= PER_POINT / 2).then_some(((first.0 + last.0) / 2.0, latencies))
}

fn ms(ns: i64) -> f64 {
    ns as f64 / 1e6
}

/// Returns the latency of an operation in ms, or `None` if it took no time, like the crashes of
/// kafka's clients. A logarithmic scale has no zero.
fn latency_ms(operation: &Pair<'_>) -> Option<f64> {
    operation.latency().filter(|latency| *latency > 0).map(ms)
}
