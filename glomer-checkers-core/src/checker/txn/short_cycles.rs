//! Shortens and renames the cycles that `adya` finds through real-time or process order.
//!
//! Both orders are transitive, but `adya` links only neighbours. If two neighbours also have a
//! dependency, its search sees only that. So a harmless read and write between a write and its stale
//! read turn the cycle into a long fork, or into a `…-cycle-exists` without any steps.

use std::collections::BTreeMap;

use adya::check::Analysis;
use adya::graph::{PROCESS, REALTIME, RW, Step, WR, WW, classify, rel_name};
use adya::history::{Op, OpType};
use adya::{Anomaly, History, Report};
use rustc_hash::FxHashMap;
use serde_json::{Value, json};

pub(super) type Anomalies = BTreeMap<String, Vec<Anomaly>>;

/// The index of each transaction that [`with_spacers`] adds.
const SPACER: u64 = u64::MAX;
const TIMEOUT: &str = "cycle-search-timeout";
const UNNAMED: &str = "-cycle-exists";

/// Returns the anomalies with short cycles. `check` runs `adya` again.
pub(super) fn shorten(
    history: &History,
    found: &Anomalies,
    check: impl Fn(&History) -> Report,
) -> Anomalies {
    let short = shorten_each(history, found);
    let may_hide_a_cycle = |kind: &String| {
        let has_several_reads = kind.starts_with("G2") || kind.starts_with("G-nonadjacent");
        kind.ends_with(UNNAMED) || has_several_reads && order(kind).is_some()
    };
    if short.keys().any(may_hide_a_cycle) && !found.contains_key(TIMEOUT) {
        let again = check(&with_spacers(history)).anomalies;
        if !again.contains_key(TIMEOUT) {
            return shorten_each(history, &again);
        }
    }
    short
}

/// Returns the order that an anomaly needs besides dependencies.
pub(super) fn order(kind: &str) -> Option<u8> {
    [PROCESS, REALTIME]
        .into_iter()
        .find(|&order| kind.ends_with(rel_name(order)))
}

/// Adds an empty transaction after each successful one. Both orders stay the same, but no two
/// neighbours have a dependency.
fn with_spacers(history: &History) -> History {
    let mut ops = Vec::new();
    for op in &history.ops {
        ops.push(op.clone());
        if op.kind == OpType::Ok {
            ops.extend([OpType::Invoke, OpType::Ok].map(|kind| Op {
                index: SPACER,
                kind,
                value: Vec::new(),
                ..*op
            }));
        }
    }
    History::from_ops(ops, history.interner.clone())
}

fn shorten_each(history: &History, found: &Anomalies) -> Anomalies {
    if found.is_empty() {
        return Anomalies::new();
    }
    let positions = history.ops.iter().map(|op| op.index).zip(0..).collect();
    let mut short = Anomalies::new();
    for mut anomaly in found.values().flatten().cloned() {
        if anomaly.kind.ends_with(UNNAMED) {
            // `adya` lists a component of a derived graph, which may lack a part of the cycle.
            anomaly.ops.clear();
            anomaly.explanation =
                "a cycle exists, but the search did not find its transactions".to_owned();
        }
        let anomaly = short_cycle(history, &positions, &anomaly).unwrap_or(anomaly);
        short.entry(anomaly.kind.clone()).or_default().push(anomaly);
    }
    short
}

/// Returns the short form of a cycle through one of the orders, or `None` for any other anomaly.
fn short_cycle(
    history: &History,
    positions: &FxHashMap<u64, u32>,
    anomaly: &Anomaly,
) -> Option<Anomaly> {
    let order = order(&anomaly.kind)?;
    let details = anomaly.detail["steps"].as_array()?.iter();
    let mut steps = Vec::new();
    for detail in details.filter(|detail| detail["from"] != SPACER) {
        let from = *positions.get(&detail["from"].as_u64()?)?;
        let rel = [WW, WR, RW, order]
            .into_iter()
            .find(|&rel| detail["rel"] == rel_name(rel))?;
        steps.push((Step { from, rel }, detail));
    }

    while let Some((start, length)) = shortcut(history, &steps, order) {
        steps.rotate_left(start);
        steps.truncate(length + 1);
        steps[length].0.rel = order;
    }

    let (steps, details): (Vec<Step>, Vec<&Value>) = steps.into_iter().unzip();
    let details = steps
        .iter()
        .zip(details)
        .enumerate()
        .map(|(index, (step, detail))| {
            let mut detail = detail.clone();
            if step.rel == order {
                let to = steps[(index + 1) % steps.len()].from as usize;
                let why = Analysis::new(history).explain_order(step.from as usize, to, order);
                detail["to"] = history.ops[to].index.into();
                detail["rel"] = rel_name(order).into();
                detail["why"] = why.into();
            }
            detail
        });
    let detail = json!({"steps": Value::from_iter(details)});
    Some(Anomaly::new(
        &classify(&steps),
        Vec::new(),
        String::new(),
        detail,
    ))
}

/// Returns the start and length of the shortest path that one step of `order` closes to a smaller
/// cycle. A cycle through a read of an overwritten value keeps such a read, because `adya` reports
/// cycles without one separately.
fn shortcut(history: &History, steps: &[(Step, &Value)], order: u8) -> Option<(usize, usize)> {
    let step = |index: usize| steps[index % steps.len()].0;
    let has_read = |start, length| (start..start + length).any(|index| step(index).rel == RW);
    let needs_read = has_read(0, steps.len());
    let mut paths =
        (1..steps.len() - 1).flat_map(|length| (0..steps.len()).map(move |start| (start, length)));
    paths.find(|&(start, length)| {
        let last = step(start + length).from as usize;
        precedes(history, last, step(start).from as usize, order)
            && has_read(start, length) == needs_read
    })
}

/// Returns whether `order` puts one transaction before another, given the positions of their ends.
fn precedes(history: &History, first: usize, second: usize, order: u8) -> bool {
    let ops = &history.ops;
    let is_earlier = if order == REALTIME {
        history.pair[second].is_some_and(|start| first < start)
    } else {
        first < second
            && ops[first].process == ops[second].process
            && ops[second].kind == OpType::Ok
    };
    is_earlier && ops[first].kind == OpType::Ok
}
