//! The data that the scripts of a page need besides the messages.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::period::{Change, FaultPeriod};
use glomer_runtime::internal::StepEnd;
use glomer_test::internal::explanation::index::fields::ValueFields;
use glomer_test::internal::report::diagram::words;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::page_input::ReportInput;
use serde::Serialize;

use super::changed_fields;
use super::labels::label;
use super::logs::{self, TimedLog};
use super::opening::{NodeAt, Opening};
use super::states;
use crate::report::clients::ClientNames;
use crate::report::lamport::{Diagram, json};
use crate::report::operations::Pair;
use crate::report::text::excerpt;
use crate::report::{PARTS, edn_view, page};

/// Maximum number of operations in the page, without those that the verdict refers to. As many probes may follow.
const MAX_OPERATIONS: usize = 10_000;
/// Maximum number of further operations, which the page loads from a file once it has opened.
const MAX_LATER: usize = 100_000;
const LATER_FILE: &str = "operations.js";
/// Number of operations before and after each operation of the conflict that the page has, too, and
/// the maximum number of such windows.
const AROUND: usize = 200;
const MAX_CONFLICTING: usize = 20;
/// Maximum length of a value on the page, and of one in an operation that the explanation cites.
const LONGEST_VALUE: usize = 60;
const LONGEST_CITED: usize = 1_000;
/// Maximum length of the effect of a fault, which gets one line of the diagram.
const LONGEST_EFFECT: usize = 160;
/// With more operations, the timeline has columns with their numbers instead of bars.
const MAX_BARS: usize = 1_000;
const COLUMNS: usize = 300;

/// The data that the scripts need besides the messages. Times are in ns.
#[derive(Serialize)]
struct Scene<'a> {
    /// The time of the last event or operation.
    end: i64,
    /// The time at which the main phase ended, if the run continued after it.
    main_phase_end: Option<i64>,
    faults: Vec<Fault<'a>>,
    operations: Vec<Operation<'a>>,
    /// Numbers of ok, unknown and failed operations over time, if there are many.
    activity: Vec<[usize; 3]>,
    /// The time up to which the page has all operations.
    whole_until: i64,
    /// Whether a file has further ones.
    has_later: bool,
    /// The steps of the messages that the explanation cites, with their times.
    marks: &'a [(usize, i64)],
    /// The step at which the page opens, unless it has a conflict.
    opening: Option<usize>,
    conflict: &'a [usize],
    /// The turn at which it opens without both.
    opening_at: Option<NodeAt<'a>>,
    /// The times between which the timeline opens. Default: the whole run.
    zoom: Option<(i64, i64)>,
    /// The value that a node lacks, which the page follows, and that node.
    follow: Option<String>,
    /// The values that operations wrote to several keys, with these keys.
    keys: BTreeMap<String, BTreeSet<String>>,
    /// The key of the followed value, if a trail knows it.
    key: Option<&'a str>,
    /// The messages that carried that value, if a trail tells it apart from equal numbers.
    carriers: Option<&'a [u64]>,
    lacking: Option<&'a str>,
    fields: ValueFields,
    /// The command that reproduces the run, if messages have stable names, as in virtual time.
    replay: Option<&'a str>,
    logs: Vec<TimedLog<'a>>,
    /// The files with the states of nodes, by the names of the nodes.
    states: BTreeMap<&'a str, String>,
    exits: Vec<NodeExit<'a>>,
    /// The file with the changes of the steps.
    changed_fields: Option<String>,
}

#[derive(Serialize)]
struct Fault<'a> {
    kind: &'a str,
    start: i64,
    stop: Option<i64>,
    /// What the fault did, in the words of the terminal.
    effect: Option<String>,
    /// The nodes whose messages each node drops.
    cuts: Vec<(&'a str, &'a [String])>,
    /// The nodes whose messages each node waits for.
    holds: Vec<(&'a str, &'a [String])>,
    /// The effect of the fault on nodes: `killed`, `paused`, …
    struck: Vec<(&'a str, &'a str)>,
}

/// An operation. The fields are: index, client, function, value, start, end, outcome, result,
/// whether the explanation cites it, the index of its completion, its error, its key, and its label.
#[derive(Serialize)]
struct Operation<'a>(
    usize,
    String,
    &'a str,
    String,
    i64,
    Option<i64>,
    &'static str,
    String,
    bool,
    Option<usize>,
    String,
    Option<String>,
    String,
);

/// A time in which a node was down because it had ended by itself.
#[derive(Serialize)]
struct NodeExit<'a> {
    node: &'a str,
    start: i64,
    stop: Option<i64>,
}

fn exits<'a>(run: &ReportInput<'a>, diagram: &Diagram) -> Vec<NodeExit<'a>> {
    let mut exits = Vec::new();
    let mut next_steps: BTreeMap<&str, i64> = BTreeMap::new();
    for step in run.journal.steps.iter().rev() {
        let stop = next_steps.insert(&step.node, step.time);
        if step.end == StepEnd::Fatal {
            exits.push(NodeExit {
                node: &step.node,
                start: step.time,
                stop,
            });
        }
    }

    // An exit without a recorded step has ended the run.
    exits.extend(run.exited.map(|node| NodeExit {
        node,
        start: diagram.end,
        stop: None,
    }));
    exits
}

/// Returns the data as JSON. `dir` has the logs.
///
/// # Errors
/// If a log cannot be read.
pub(in crate::report) fn scene(
    dir: &Path,
    run: &ReportInput<'_>,
    operations: &[Pair<'_>],
    clients: &ClientNames,
    diagram: &Diagram,
    opening: &Opening<'_>,
) -> io::Result<String> {
    let paths = run.logs()?;
    let first = run.results.why.reasons().first();
    let missing = first.and_then(|reason| Some(reason.missing()?.0));
    let trail = run.results.why.trails.first().filter(|_| missing.is_none());
    let follow = missing
        .and_then(|missing| followed(&missing.value))
        .or(trail.map(|trail| trail.value.clone()))
        .or(run.slowest().map(|last| last.value.clone()));
    let mut trails = run.results.why.trails.iter();
    let of_value = trails.find(|trail| follow.as_ref() == Some(&trail.value));
    let end = page::end(run, diagram);
    let (chosen, later) = chosen(run, operations, clients, opening.conflict);
    let until = |count| {
        operations
            .get(count)
            .map_or(end, |pair: &Pair<'_>| pair.invocation.time)
    };
    let has_later = later.len() > 0;
    if has_later {
        write_later(dir, later, until(MAX_OPERATIONS + MAX_LATER))?;
    }
    let scene = Scene {
        end,
        main_phase_end: run.main_phase_end,
        faults: run.journal.faults().iter().map(fault).collect(),
        operations: chosen,
        activity: activity(operations, end),
        whole_until: until(MAX_OPERATIONS),
        has_later,
        marks: &diagram.marks,
        opening: opening.event.map(|(step, _)| step),
        conflict: opening.conflict,
        opening_at: opening.turn,
        zoom: opening.zoom(run, diagram, operations, end),
        follow,
        keys: keys_of_values(run, operations),
        key: of_value.and_then(|trail| trail.key.as_deref()),
        carriers: trail.map(|trail| &trail.messages[..]),
        lacking: missing.map(|missing| missing.node.as_str()),
        fields: ValueFields::new(run.workload.value_fields(), run.journal),
        replay: run.is_virtual.then_some(run.replay),
        logs: logs::timed(dir, &paths, opening.time(operations))?,
        states: states::copy(dir, &paths)?,
        exits: exits(run, diagram),
        changed_fields: changed_fields::write(dir, run.steps)?,
    };
    Ok(json(&scene))
}

/// Writes the file with further operations piece by piece, because all of them at once would take 130 MB.
fn write_later<'a>(
    dir: &Path,
    later: impl Iterator<Item = Operation<'a>>,
    until: i64,
) -> io::Result<()> {
    folder::make_dir(&dir.join(PARTS))?;
    folder::write_with(&dir.join(PARTS).join(LATER_FILE), |file| {
        write!(file, "operations([")?;
        for (index, operation) in later.enumerate() {
            let separator = if index == 0 { "" } else { "," };
            write!(file, "{separator}{}", json(&operation))?;
        }
        write!(file, "],{until})")
    })
}

/// Returns the numbers of operations by outcome in equal parts of the time up to `end`. Returns nothing if
/// the timeline has room for a bar for each operation.
fn activity(operations: &[Pair<'_>], end: i64) -> Vec<[usize; 3]> {
    if operations.len() <= MAX_BARS {
        return Vec::new();
    }
    let mut columns = vec![[0; 3]; COLUMNS];
    for pair in operations {
        let share = pair.invocation.time as f64 / end.max(1) as f64;
        let column = ((share * COLUMNS as f64) as usize).min(COLUMNS - 1);
        columns[column][pair.outcome() as usize] += 1;
    }
    columns
}

/// Returns the text to follow a value. Messages have parts of a value that is not a number or text in
/// any form.
fn followed(value: &Edn) -> Option<String> {
    match value {
        Edn::Int(number) => Some(number.to_string()),
        Edn::String(text) => Some(text.clone()),
        _ => None,
    }
}

/// Returns the values that the first operations wrote to several keys, with these keys.
fn keys_of_values(
    run: &ReportInput<'_>,
    operations: &[Pair<'_>],
) -> BTreeMap<String, BTreeSet<String>> {
    let mut keys: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for pair in operations.iter().take(MAX_OPERATIONS) {
        for access in run.workload.accesses(pair.invocation, None) {
            if let Some(value) = access.written.as_ref().and_then(followed) {
                keys.entry(value).or_default().extend(followed(&access.key));
            }
        }
    }
    keys.retain(|_, keys| keys.len() > 1);
    keys
}

fn fault(period: &FaultPeriod) -> Fault<'_> {
    let mut fault = Fault {
        kind: &period.kind,
        start: period.start,
        stop: period.stop,
        effect: words::effect(period).map(|effect| excerpt(&effect, LONGEST_EFFECT)),
        cuts: Vec::new(),
        holds: Vec::new(),
        struck: Vec::new(),
    };
    for change in &period.changes {
        match change {
            Change::Cut(node, from) => fault.cuts.push((node, from)),
            Change::Hold(node, from) => fault.holds.push((node, from)),
            Change::Node(node, condition) => fault.struck.push((node, condition.name())),
            Change::Speed(node) => fault.struck.push((node, fault.kind)),
            Change::Loss | Change::Network => {}
        }
    }
    fault
}

/// Returns the operations for the page: the first ones, the first probes, all that the verdict refers to, and
/// those around the conflict. Also returns the next ones.
fn chosen<'a>(
    run: &ReportInput<'_>,
    operations: &[Pair<'a>],
    clients: &ClientNames,
    conflict: &[usize],
) -> (
    Vec<Operation<'a>>,
    impl ExactSizeIterator<Item = Operation<'a>>,
) {
    let reasons = run.results.why.reasons().iter();
    let cited: BTreeSet<usize> = reasons.flat_map(Reason::operations).copied().collect();
    let in_results = edn_view::operations(&run.results.map);
    let is_among = |entries: &BTreeSet<usize>, pair: &Pair<'_>| {
        let mut ops = [Some(pair.invocation), pair.completion]
            .into_iter()
            .flatten();
        ops.any(|op| entries.contains(&op.index))
    };
    let position_of =
        |index: &usize| operations.partition_point(|pair| pair.invocation.index < *index);
    let conflict: Vec<usize> = conflict
        .iter()
        .take(MAX_CONFLICTING)
        .map(position_of)
        .collect();
    let conflicting: Vec<&Pair<'_>> = conflict
        .iter()
        .filter_map(|position| operations.get(*position))
        .collect();
    let first_probe = (run.probes.0.first()).map_or(operations.len(), |op| position_of(&op.index));
    let (shown, later): (Vec<_>, Vec<_>) =
        operations.iter().enumerate().partition(|(position, pair)| {
            *position < MAX_OPERATIONS
                || (first_probe..first_probe + MAX_OPERATIONS).contains(position)
                || is_among(&cited, pair)
                || is_among(&in_results, pair)
                || conflict
                    .iter()
                    .any(|other| other.abs_diff(*position) <= AROUND)
        });
    let describe = move |(_, pair)| operation(pair, clients, is_among(&cited, pair), &conflicting);
    let later = later.into_iter().take(MAX_LATER);
    (
        shown.into_iter().map(&describe).collect(),
        later.map(describe),
    )
}

fn operation<'a>(
    pair: &Pair<'a>,
    clients: &ClientNames,
    is_cited: bool,
    conflict: &[&Pair<'_>],
) -> Operation<'a> {
    let max_chars = if is_cited {
        LONGEST_CITED
    } else {
        LONGEST_VALUE
    };
    let text = |value: Option<&Edn>| {
        let value = value.filter(|value| !value.is_nil());
        value.map_or_else(String::new, |value| excerpt(value, max_chars))
    };
    let Pair {
        invocation,
        completion,
        key,
    } = *pair;
    Operation(
        invocation.index,
        clients.get(invocation.process),
        &invocation.f,
        text(Some(pair.value(invocation))),
        invocation.time,
        completion.map(|op| op.time),
        pair.outcome().name(),
        text(completion.map(|op| pair.value(op))),
        is_cited,
        completion.map(|op| op.index),
        text(completion.and_then(|op| op.error.as_ref())),
        key.map(|key| excerpt(key, LONGEST_CITED)),
        label(pair, conflict),
    )
}
