//! The targets of challenges: their figures, and the words for a miss.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::{capital, counted, set_full, shortened};
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::engine::journal::{EventKind, involves_client};
use glomer_test::internal::checks::finding::Finding;
use glomer_test::internal::checks::unserved::unserved;
use glomer_test::internal::checks::{Arrival, FailedCheck};
use glomer_test::internal::explanation::index::{hops, kind_of};
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::results::messages_per_operation;
use serde::{Deserialize, Serialize};

/// Maximum number of characters of the list of message types.
const MAX_LIST: usize = 200;

/// A figure that must stay below a limit.
pub(super) struct Target {
    /// The name in the results, which programs rely on.
    what: &'static str,
    /// The name in a terminal.
    label: &'static str,
    figure: fn(&Trial) -> Option<f64>,
    /// Says what the figure of a run means.
    explain: fn(&Trial, &TargetResult) -> (String, Option<Arrival>),
    below: f64,
    unit: &'static str,
    /// Whether the judge checks it, so that a miss is shrunk and explained like any failure.
    pub(super) is_replication: bool,
}

/// A target, and the figure of the run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct TargetResult {
    what: String,
    #[serde(skip)]
    label: &'static str,
    /// The figure; `None` if the run has none, for example without operations.
    figure: Option<f64>,
    below: f64,
    unit: String,
    pub(super) met: bool,
}

pub(super) const fn messages(below: f64) -> Target {
    Target {
        what: "messages between nodes for an operation",
        label: "messages per operation",
        figure: scaled_messages,
        explain: |trial, _| (explain_messages(trial), None),
        below,
        unit: "",
        is_replication: false,
    }
}

pub(super) const fn median(below: f64) -> Target {
    Target {
        what: "median latency",
        label: "median latency",
        figure: |trial| latency(trial, 0.5),
        explain: explain_latency,
        below,
        unit: " ms",
        is_replication: false,
    }
}

pub(super) const fn maximum(below: f64) -> Target {
    Target {
        what: "maximum latency",
        label: "maximum latency",
        figure: |trial| latency(trial, 1.0),
        explain: explain_latency,
        below,
        unit: " ms",
        is_replication: false,
    }
}

pub(super) const REPLICATION: Target = Target {
    what: "nodes that a probe's write never reaches",
    label: "nodes without the test write",
    figure: |trial| {
        let epilogue = &trial.run.epilogue;
        (epilogue.has_probed && epilogue.stuck.is_empty()).then_some(epilogue.isolated as f64)
    },
    explain: |_, _| {
        let text = "A node must send each write to all other nodes, and these must apply it.";
        (text.to_owned(), None)
    },
    below: 1.0,
    unit: "",
    is_replication: true,
};

/// Returns the numbers of acknowledged writes and of all writes.
fn writes(trial: &Trial) -> (usize, usize) {
    let mut writes = trial.run.history.pairs();
    writes.retain(|(invoked, _)| trial.plan.workload.is_write(invoked));
    let ends = writes.iter().filter_map(|(_, completed)| *completed);
    let acknowledged = ends.filter(|end| end.kind == OpType::Ok).count();
    (acknowledged, writes.len())
}

/// Returns the messages per operation as if all writes had succeeded. A refused write needs no message.
fn scaled_messages(trial: &Trial) -> Option<f64> {
    let (acknowledged, all) = writes(trial);
    let each = messages_per_operation(&trial.run)?;
    (acknowledged > 0).then(|| each * (all as f64 / acknowledged as f64))
}

fn explain_messages(trial: &Trial) -> String {
    let sent = counted(trial.run.journal.servers().sent as usize, "message");
    let mut text = format!("The nodes sent each other {sent}{}.", by_type(&trial.run));
    let (acknowledged, all) = writes(trial);
    if acknowledged < all {
        text += &format!(
            "\nThey acknowledged only {acknowledged} of {all} broadcasts, so the figure is scaled up to all."
        );
    }
    text
}

/// Counts the messages between nodes in the main phase by their type, if the run has recorded all.
fn by_type(run: &Run) -> String {
    let sent = run
        .journal
        .all()
        .filter(|event| event.kind == EventKind::Send && !involves_client(&event.src, &event.dest));
    let total = run.journal.servers().sent as usize;
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for event in sent.take(total) {
        *counts.entry(kind_of(&event)).or_default() += 1;
    }
    if total == 0 || counts.values().sum::<usize>() < total {
        return String::new();
    }

    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let counts = counts
        .iter()
        .map(|(kind, count)| format!("{count} `{kind}`"));
    format!(
        ": {}",
        shortened(&Vec::from_iter(counts).join(", "), MAX_LIST)
    )
}

/// Describes the path of the value with the highest latency, if messages show it.
fn slowest_value(trial: &Trial) -> Option<(String, Arrival)> {
    let value = trial
        .checked
        .workload
        .get("worst-stale")?
        .as_seq()?
        .first()?
        .get("element")?;
    let path = hops(&trial.run, &trial.plan, value)?;
    let (first, later) = path.split_first()?;
    let later = later.iter().map(|hop| {
        format!(
            " → {} ({} ms)",
            hop.node,
            (hop.time - first.time) / 1_000_000
        )
    });
    let text = format!(
        "The slowest value, {value}, took {} to its last node: {}{}.",
        counted(path.len() - 1, "hop"),
        first.node,
        String::from_iter(later)
    );
    Some((text, path.last()?.clone()))
}

fn failed_reads(trial: &Trial) -> usize {
    let unserved = unserved(&trial.run, &trial.plan).into_iter();
    unserved
        .filter(|op| !trial.plan.workload.is_write(op))
        .count()
}

fn latency(trial: &Trial, quantile: f64) -> Option<f64> {
    if failed_reads(trial) > 0 {
        return None;
    }
    set_full::latency(&trial.checked.workload, quantile)
}

fn explain_latency(trial: &Trial, result: &TargetResult) -> (String, Option<Arrival>) {
    let mut text = "The latency of a value is the time until every read has it.".to_owned();
    let (path, slowest) = slowest_value(trial).unzip();
    text.extend(path.map(|path| format!("\n{path}")));
    if let count @ 1.. = failed_reads(trial) {
        let reads = counted(count, "read");
        text += &format!("\n{reads} failed without a fault, and may hide late values.");
    }
    let link_ms = trial.plan.latency.mean().as_secs_f64() * 1_000.0;
    if let Some(late) = excusing_lateness(&trial.run.timing, link_ms, result) {
        text += &format!(
            "\nGlomer itself delivered messages up to {late:.0} ms late, which may explain the miss. \
             Repeat the run on an idle machine, or use --clock virtual."
        );
    }
    (text, slowest)
}

/// Returns the maximum lateness in ms, if the nodes might have met a latency target without lateness. A value may
/// meet the longest stall once, and common ones at each hop that fits into the target.
fn excusing_lateness(timing: &Timing, link_ms: f64, result: &TargetResult) -> Option<f64> {
    let Timing::Real { lateness } = timing else {
        return None;
    };
    let late_ms = |quantile| lateness.value_at_quantile(quantile) as f64 / 1_000.0;
    let hops = result.below / link_ms;
    let delay = late_ms(1.0) + hops * late_ms(0.99);
    (result.figure? - delay < result.below).then(|| late_ms(1.0))
}

impl Target {
    pub(super) fn result(&self, trial: &Trial) -> TargetResult {
        self.with_figure((self.figure)(trial))
    }

    pub(super) fn with_figure(&self, figure: Option<f64>) -> TargetResult {
        TargetResult {
            what: self.what.to_owned(),
            label: self.label,
            figure,
            below: self.below,
            unit: self.unit.to_owned(),
            met: figure.is_some_and(|figure| figure < self.below),
        }
    }
}

/// Returns a finding for each target that a run misses. Evidence that two of them share appears once.
pub(super) fn misses(targets: &[Target], trial: &Trial) -> Vec<Finding> {
    let mut said = BTreeSet::new();
    let mut misses = Vec::new();
    for target in targets {
        let result = target.result(trial);
        if result.met {
            continue;
        }

        let found = match result.shown_figure() {
            Some(figure) => format!("not {figure}"),
            None => "and was not measured".to_owned(),
        };
        let mut text = format!(
            "a target is missed: {} must be {}, {found}",
            target.label,
            result.goal()
        );
        let (lines, slowest) = (target.explain)(trial, &result);
        for line in lines.lines() {
            if said.insert(line.to_owned()) {
                text += &format!("\n{line}");
            }
        }
        misses.push(Finding::MissedTarget(FailedCheck {
            text,
            place: None,
            slowest,
        }));
    }
    misses
}

impl TargetResult {
    /// Returns `None` if the run has no figure: what was not measured was not missed.
    pub(super) fn in_words(&self) -> Option<String> {
        let figure = self.shown_figure()?;
        if self.met && self.is_count() {
            return Some("Every node received the test write".to_owned());
        }
        let word = if self.met { "met:" } else { "missed: must be" };
        Some(format!(
            "{}: {figure} ({word} {})",
            capital(self.label),
            self.goal()
        ))
    }

    /// Only the number of nodes without a write has the limit 1.
    fn is_count(&self) -> bool {
        self.below == 1.0
    }

    fn goal(&self) -> String {
        if self.is_count() {
            return "0".to_owned();
        }
        format!("below {}{}", self.below, self.unit)
    }

    fn shown_figure(&self) -> Option<String> {
        Some(format!(
            "{}{}",
            (self.figure? * 100.0).round() / 100.0,
            self.unit
        ))
    }
}

#[cfg(test)]
mod tests {
    use hdrhistogram::Histogram;

    use super::*;

    #[test]
    fn lateness_excuses_only_a_miss_that_it_can_explain() {
        for (late_messages, figure, expected) in [
            (1, 690.0, Some(100.0)),
            (1, 900.0, None),
            (50, 900.0, Some(100.0)),
        ] {
            let mut lateness = Histogram::new(3).unwrap();
            lateness.record_n(400, 1_000).unwrap();
            lateness.record_n(100_000, late_messages).unwrap();
            let result = TargetResult {
                what: String::new(),
                label: "",
                figure: Some(figure),
                below: 600.0,
                unit: String::new(),
                met: false,
            };
            let late = excusing_lateness(&Timing::Real { lateness }, 100.0, &result);
            assert_eq!(late.map(f64::round), expected, "{figure}");
        }
    }
}
