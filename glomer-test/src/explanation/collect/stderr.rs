//! What nodes said: their last words, and their log beside a write that went nowhere.

use glomer_checkers_core::history::Op;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::stderr::LogLine;

use crate::checks::Symptom;
use crate::explanation::draft::Focus;
use crate::explanation::facts::Fact;
use crate::explanation::index::Index;

/// Maximum number of quoted log lines.
const SHOWN: usize = 3;

/// Returns the last log line and the last message of a process that ended or fell silent.
pub(super) fn last_words<'a>(problem: &'a Problem, run: &'a Run) -> Vec<Fact<'a>> {
    let Some(node) = &problem.node else {
        return Vec::new();
    };
    let mut strays = &run.journal.stderr.stray_lines[..];
    // The problem quotes the first line itself, unless it was stored.
    if let [first, later @ ..] = strays
        && (first.trim().is_empty() || matches!(problem.kind, ProblemKind::Line { .. }))
    {
        strays = later;
    }
    if !strays.is_empty() {
        return vec![Fact::StrayLines(strays)];
    }
    if problem.is_violation() || problem.is_refused_start() {
        return Vec::new();
    }
    let line = problem.stderr.iter().rfind(|line| !line.trim().is_empty());
    let line = line.map(|line| Fact::LastLine(node, line));
    line.into_iter().chain(last_message(node, run)).collect()
}

pub(super) fn last_message<'a>(node: &str, run: &'a Run) -> Option<Fact<'a>> {
    let journal = &run.journal;
    if journal.is_truncated() {
        return None;
    }
    let delivered = journal
        .all()
        .filter(|event| event.kind == EventKind::Recv && *event.dest == *node);
    delivered.last().map(Fact::LastMessage)
}

/// Returns the last lines of a stuck node. A line is routine if the node wrote others like it and went on to
/// serve a request, or has written them ever since its start.
pub(super) fn last_lines<'a>(stuck: &'a Symptom, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let node = stuck.node.as_str();
    let stderr = &index.run.journal.stderr;
    // A panic has a reason of its own.
    if stderr.panics.iter().any(|panic| panic.node == node) {
        return Vec::new();
    }
    let Some(lines) = stderr.last_lines.get(node) else {
        return Vec::new();
    };
    let served = stuck.last_success(index.run, index.plan);
    let is_routine = |line: &LogLine| match served {
        Some(begun) => line.since < begun.time,
        None => recurs_since_start(line),
    };
    let mut unusual = Vec::from_iter(lines.iter().filter(|line| !is_routine(line)));
    unusual.drain(..unusual.len().saturating_sub(SHOWN));
    let unusual = (!unusual.is_empty()).then_some(Fact::UnusualLines(node, unusual));
    // The last line shows where a node waits. A node that only lacks a write keeps answering.
    let last = lines
        .last()
        .filter(|line| stuck.lacks.is_none() || !is_routine(line));
    let last = last.map(|line| Fact::LastLine(node, &line.text));
    unusual.into_iter().chain(last).collect()
}

fn recurs_since_start(line: &LogLine) -> bool {
    line.since <= 0 && line.recurs
}

/// Returns the kinds of lines that a node logged while it handled a write. The run has the first and the last time of
/// each kind, and its last text.
pub(super) fn after_write<'a>(
    begun: &Op,
    ended: Option<&Op>,
    index: &'a Index<'_>,
) -> Option<Fact<'a>> {
    let cast = index.plan.setting.cast();
    let node = cast.node_of(begun, ended)?;
    let lines = index.run.journal.stderr.last_lines.get(node)?.iter();
    let during = begun.time..=ended?.time;
    let of_write = lines.filter(|line| {
        let mut times = line.until.into_iter().chain([line.since]);
        times.any(|time| during.contains(&time)) && !recurs_since_start(line)
    });
    let lines = Vec::from_iter(of_write.take(SHOWN));
    (!lines.is_empty()).then(|| Fact::LogAfterWrite(node.to_owned(), lines))
}

/// Returns the log beside the cited write, if a node lacks it and no message reached a peer or a service.
pub(super) fn of_unsent_write<'a>(focus: &Focus, index: &'a Index<'_>) -> Option<Fact<'a>> {
    if index.plan.setting.nodes.len() == 1 || !index.has_silent_nodes() {
        return None;
    }
    let mut writes = index.run.pairs();
    writes.retain(|(begun, _)| index.plan.workload.is_write(begun));
    let (begun, ended) = writes
        .into_iter()
        .min_by_key(|(begun, _)| !focus.operations.contains(&begun.index))?;
    after_write(begun, ended, index)
}
