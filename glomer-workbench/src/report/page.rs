//! The tables and texts in the tabs of a page.

use std::path::Path;
use std::{io, iter};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, Process};
use glomer_checkers_core::internal::set_full;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::internal::period::FaultPeriod;
use glomer_test::internal::report::diagram::words;
use glomer_test::internal::stored::page_input::ReportInput;
use maud::{Html, html};

use super::clients::ClientNames;
use super::edn_view;
use super::lamport::{self, Diagram};
use super::operations::{Ended, Pair, functions, quantile};
use super::playback::Opening;
use super::text::{address, count, duration, excerpt, moment, printable, shorten};
use crate::drivers::stderr::last_lines;

/// An option with a longer value gets a line of its own.
const NARROW: usize = 24;
/// Maximum number of rows in the table of the history. The operations that the results name are
/// added, and then those after the main phase, up to the same number.
const MAX_ROWS: usize = 2_000;
const LONGEST_CELL: usize = 160;
const LONGEST_EFFECT: usize = 1_000;
/// Number of lines that are shown of a log, and number of logs whose lines are shown.
const TAIL_LINES: usize = 40;
const MAX_TAILS: usize = 50;

/// The parts of the page that are computed from the run.
pub(super) struct PageParts<'a> {
    pub(super) operations: &'a [Pair<'a>],
    /// Number of operations in the main phase. The rest are probes.
    pub(super) main_phase_len: usize,
    pub(super) clients: &'a ClientNames,
    pub(super) faults: &'a [FaultPeriod],
    pub(super) diagram: &'a Diagram,
    pub(super) latency: &'a str,
    pub(super) rate: &'a str,
    /// The elements with the data for the scripts.
    pub(super) data: &'a Html,
    pub(super) opening: &'a Opening<'a>,
    pub(super) logs: &'a [LogTail],
    /// Names of the files beside the page.
    pub(super) files: &'a [String],
}

/// The log of a node.
pub(super) struct LogTail {
    node: String,
    path: String,
    bytes: u64,
    /// The last lines, if they are shown.
    tail: Option<String>,
}

impl LogTail {
    /// Returns whether this log has the last words of the node that exited.
    pub(super) fn is_traceback_of(&self, exited: Option<&str>) -> bool {
        exited == Some(self.node.as_str())
            && self.tail.as_ref().is_some_and(|tail| !tail.is_empty())
    }
}

/// Returns the logs at `paths` within `dir`. A node that never started has none.
pub(super) fn tails(dir: &Path, paths: &[(String, String)]) -> io::Result<Vec<LogTail>> {
    let mut logs = Vec::new();
    for (node, path) in paths {
        let file = dir.join(path);
        let bytes = match file.metadata() {
            Ok(metadata) => metadata.len(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(error),
        };
        let tail = (logs.len() < MAX_TAILS)
            .then(|| strip_ansi_escapes::strip_str(last_lines(&file, TAIL_LINES).join("\n")));
        logs.push(LogTail {
            node: node.clone(),
            path: path.clone(),
            bytes,
            tail,
        });
    }
    Ok(logs)
}

/// Returns a plot with a link to its file.
pub(super) fn plot(title: &str, file: &str, svg: &str) -> Html {
    html! {
        (heading(title, file))
        div.scroll { div.plot { (Html::from_already_escaped(svg.to_owned())) } }
    }
}

/// Returns the tree of the results.
pub(super) fn results(run: &ReportInput<'_>, clients: &ClientNames) -> Html {
    html! {
        (heading("Results", "results.edn"))
        (edn_view::view(&run.results.map, clients))
    }
}

/// Returns a heading with a link to the file that has all of its data.
fn heading(title: &str, file: &str) -> Html {
    html! { div.title { h2 { (title) } a href=(file) { (file) } } }
}

/// Returns the figures, the command, the options and the files of a run.
pub(super) fn overview(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    html! {
        (tiles(run, shown))
        @if !counted(shown).is_empty() { (by_function(&counted(shown))) }
        @match run.unrepeatable {
            _ if run.replay.is_empty() => {}
            None => { h2 { "Reproduce this run" } }
            Some(why) => {
                h2 { "This run cannot be reproduced" }
                p { (printable(why)) }
                p { "This command gives its clients and faults the same seed:" }
            }
        }
        @if !run.replay.is_empty() { pre.replay { code { (run.challenge.unwrap_or(run.replay)) } } }
        h2 { "Options" }
        dl.options {
            @for (name, value) in run.options {
                div.wide[value.len() > NARROW] { dt { (name) } dd { (printable(value)) } }
            }
            @if !run.replay.is_empty() { div { dt { "seed" } dd { (run.seed) } } }
        }
        @if !shown.files.is_empty() {
            h2 { "Files" }
            p.files { @for file in shown.files { a href=(file) { (file) } " " } }
        }
    }
}

/// Returns the time of the last operation or event.
pub(super) fn end(run: &ReportInput<'_>, diagram: &Diagram) -> i64 {
    let last = run.probes.0.last().or(run.history.0.last());
    let last = last.map_or(0, |op| op.time);
    last.max(run.journal.last()).max(diagram.end)
}

/// Returns the number of messages after the main phase, which the figures of the journal leave out.
pub(super) fn later_messages(run: &ReportInput<'_>) -> usize {
    run.main_phase_end.map_or(0, |end| {
        let events = run.journal.since(end.saturating_add(1));
        events.filter(|event| event.kind == EventKind::Send).count()
    })
}

/// Returns the operations that the results count: those of the main phase that ended.
pub(super) fn counted<'a>(shown: &PageParts<'a>) -> Vec<Pair<'a>> {
    let main_phase = shown.operations[..shown.main_phase_len].iter();
    main_phase
        .filter(|pair| pair.completion.is_some())
        .copied()
        .collect()
}

/// A tile with the name of a figure of the results has that figure.
fn tiles(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    let operations = counted(shown);
    let ok = operations
        .iter()
        .filter(|o| o.outcome() == Ended::Ok)
        .count();
    let latencies = latencies(operations.iter());
    let mut tiles: Vec<(&str, String)> = vec![("operations", count(operations.len()))];
    let further = [
        (
            "of them final",
            operations.iter().filter(|o| o.invocation.is_final).count(),
        ),
        ("never ended", shown.main_phase_len - operations.len()),
        ("probes", shown.operations.len() - shown.main_phase_len),
    ];
    let further = further.into_iter().filter(|(_, number)| *number > 0);
    tiles.extend(further.map(|(name, number)| (name, count(number))));
    if !operations.is_empty() {
        let share = 100.0 * ok as f64 / operations.len() as f64;
        // Round down, so that "100 %" means all operations.
        tiles.push(("ok", format!("{:.1} %", (share * 10.0).floor() / 10.0)));
    }
    for (name, q) in [("median response time", 0.5), ("p99 response time", 0.99)] {
        tiles.extend(quantile(&latencies, q).map(|latency| (name, duration(latency))));
    }
    let stable = |quantile| set_full::latency(&run.results.checked.workload, quantile);
    for (name, q) in [("median stable latency", 0.5), ("max stable latency", 1.0)] {
        tiles.extend(stable(q).map(|ms| (name, duration((ms * 1e6) as i64))));
    }
    let messages = run.journal.clients().sent + run.journal.servers().sent;
    let messages = usize::try_from(messages).unwrap_or(usize::MAX);
    let later = later_messages(run);
    // A history without messages does not show how many the run had.
    if messages > 0 || operations.is_empty() {
        tiles.push(("messages", count(messages)));
    }
    if later > 0 {
        tiles.push(("later messages", count(later)));
    }
    if let Some(per_operation) = run.results.messages_per_operation {
        tiles.push(("server messages per op", format!("{per_operation:.2}")));
    }
    tiles.push(("run time", duration(end(run, shown.diagram))));
    html! {
        dl.tiles {
            @for (name, figure) in tiles { div { dt { (name) } dd { (figure) } } }
        }
    }
}

fn latencies<'a>(operations: impl Iterator<Item = &'a Pair<'a>>) -> Vec<i64> {
    let mut latencies: Vec<i64> = operations.filter_map(Pair::latency).collect();
    latencies.sort_unstable();
    latencies
}

fn by_function(operations: &[Pair<'_>]) -> Html {
    html! {
        div.scroll {
            table.figures {
                thead { tr {
                    th { "kind" }
                    @for name in ["count", "ok", "info", "fail", "median", "p95", "p99", "max"] {
                        th.figure { (name) }
                    }
                } }
                tbody {
                    @for function in functions(operations) {
                        @let matching = || operations.iter().filter(|o| o.invocation.f == function);
                        @let sorted = latencies(matching());
                        tr {
                            th { (function) }
                            td.figure { (count(matching().count())) }
                            @for outcome in Ended::ALL {
                                @let n = matching().filter(|o| o.outcome() == outcome).count();
                                td.figure { span class=[(n > 0).then_some(outcome.name())] { (count(n)) } }
                            }
                            @for q in [0.5, 0.95, 0.99, 1.0] {
                                td.figure { (quantile(&sorted, q).map_or("–".to_string(), duration)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the table of faults. Each links to the first event during the fault, or else after it.
pub(super) fn faults(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    html! {
        div.scroll {
            table {
                thead { tr { th { "fault" } th.figure { "from" } th.figure { "to" } th { "what" } } }
                tbody {
                    @for (fault, step) in shown.faults.iter().zip(&shown.diagram.faults) {
                        tr {
                            th { (fault.kind) }
                            @let anchor = step.map_or_else(|| format!("time-{}", fault.start), lamport::anchor);
                            td.figure { a href={ "#" (anchor) } { (moment(fault.start)) } }
                            td.figure { (fault.stop.map_or("the end".to_string(), moment)) }
                            td.effect { (effect(run, fault)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns what a fault did, and what its victims lost.
fn effect(run: &ReportInput<'_>, fault: &FaultPeriod) -> Html {
    let crashes = run.journal.crashes();
    let crashes = crashes[crashes.partition_point(|event| event.time < fault.start)..].iter();
    let crashes = crashes.take_while(|event| event.time == fault.start);
    html! {
        @if let Some(text) = words::effect(fault) { (printable(&shorten(&text, LONGEST_EFFECT))) }
        @for event in crashes.filter(|event| fault.killed(&event.node)) {
            @if event.crash.after.is_some() || event.crash.undid_something() {
                div { (printable(&format!("{} {}", event.node, event.crash))) }
            }
        }
    }
}

/// A row of the history: an operation of a client from invocation to completion, or an operation of
/// the nemesis.
enum Row<'a> {
    Client(&'a Pair<'a>),
    Nemesis(&'a Op),
}

impl Row<'_> {
    fn op(&self) -> &Op {
        match self {
            Self::Client(operation) => operation.invocation,
            Self::Nemesis(op) => op,
        }
    }

    /// Returns the indices of the invocation and the completion in the history.
    fn indices(&self) -> impl Iterator<Item = usize> {
        let completion = match self {
            Self::Client(operation) => operation.completion,
            Self::Nemesis(_) => None,
        };
        iter::once(self.op()).chain(completion).map(|op| op.index)
    }
}

pub(super) fn history(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    let operations = shown.operations;
    let has_keys = operations.iter().any(|pair| pair.key.is_some());
    let entries = run.history.0.iter().chain(&run.probes.0);
    let nemesis = entries.filter(|op| op.process == Process::Nemesis);
    let first_probe = run.probes.0.first().map(|op| op.index);
    let is_late = |row: &Row<'_>| first_probe.is_some_and(|first| first <= row.op().index);
    let mut rows: Vec<Row<'_>> = operations.iter().map(Row::Client).collect();
    rows.extend(nemesis.map(Row::Nemesis));
    rows.sort_by_key(|row| row.op().index);
    let total = rows.len();
    if total > MAX_ROWS {
        let mut named = edn_view::operations(&run.results.map);
        named.extend(
            run.results
                .why
                .reasons()
                .iter()
                .flat_map(Reason::operations),
        );
        let rest = rows.split_off(MAX_ROWS);
        let is_named = |row: &Row<'_>| row.indices().any(|index| named.contains(&index));
        let (cited, others): (Vec<_>, Vec<_>) = rest.into_iter().partition(is_named);
        let late = others.into_iter().filter(is_late);
        rows.extend(cited.into_iter().chain(late).take(MAX_ROWS));
        rows.sort_by_key(|row| row.op().index);
    }
    let mut names: Vec<&str> = rows.iter().map(|row| row.op().f.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    html! {
        @if total > rows.len() {
            p.note {
                "The first " (count(MAX_ROWS)) " of " (count(total)) " rows"
                @if rows.len() > MAX_ROWS {
                    ", and " (count(rows.len() - MAX_ROWS)) " that the results name"
                    @if first_probe.is_some() { " or that follow the main phase" }
                }
                ". All are in "
                a href="history.edn" { "history.edn" }
                @if first_probe.is_some() { " and " a href="probes.edn" { "probes.edn" } }
                "."
            }
        }
        form.filter.toolbar {
            input type="search" name="text" placeholder="Filter, such as 42" aria-label="Filter by value";
            select name="f" aria-label="Kind of operation" {
                option value="" { "every kind" }
                @for name in names { option value=(name) { (name) } }
            }
            select name="outcome" aria-label="Outcome" {
                option value="" { "every outcome" }
                @for outcome in Ended::ALL { option value=(outcome.name()) { (outcome.name()) } }
                option value="nemesis" { "nemesis" }
            }
            output { (count(rows.len())) " of " (count(rows.len())) " rows" }
            @let file = if run.history.0.is_empty() { "probes.edn" } else { "history.edn" };
            a href=(file) { (file) }
        }
        div.scroll.table-view tabindex="0" {
            table {
                thead { tr {
                    th.figure { "operation" } th.figure { "time" } th { "client" } th { "kind" }
                    @if has_keys { th { "key" } }
                    th { "value" } th { "outcome" } th.figure { "latency" }
                } }
                tbody { @for row in &rows { (history_row(row, shown, has_keys, is_late(row))) } }
            }
        }
    }
}

fn history_row(row: &Row<'_>, shown: &PageParts<'_>, has_keys: bool, is_late: bool) -> Html {
    let op = row.op();
    let (client, outcome, completion, latency) = match row {
        Row::Client(operation) => (
            shown.clients.get(op.process),
            operation.outcome().name(),
            operation.completion,
            operation.latency(),
        ),
        Row::Nemesis(_) => ("nemesis".to_string(), "nemesis", None, None),
    };
    let (key, value, result) = match row {
        Row::Client(pair) => (
            pair.key,
            pair.value(op),
            completion.map(|op| pair.value(op)),
        ),
        Row::Nemesis(_) => (None, &op.value, None),
    };
    let is_nemesis = matches!(row, Row::Nemesis(_));
    let file = if is_late { "probes.edn" } else { "history.edn" };
    html! {
        tr id={ "op-" (op.index) } data-f=(op.f) data-outcome=(outcome) {
            td.figure { (op.index) }
            td.figure { (moment(op.time)) }
            td title={ ":process " (op.process) " in " (file) } { (printable(&client)) }
            td { (op.f) @if is_late && !is_nemesis { span.size { " (probe)" } } }
            @if has_keys { td.key { (cell(key)) } }
            td.value {
                @if !value.is_nil() {
                    @if is_nemesis { (nemesis_cell(op, shown.faults)) } @else { (cell(Some(value))) }
                }
                @if result.is_some_and(|result| result != value) { span.arrow { " → " } (cell(result)) }
                @if let Some(error) = completion.and_then(|op| op.error.as_ref()) { " " span.fail { (cell(Some(error))) } }
            }
            td id=[completion.map(|op| format!("op-{}", op.index))] { span class=(outcome) { (outcome) } }
            td.figure { (latency.map_or(String::new(), duration)) }
        }
    }
}

/// Returns the value of the nemesis in words. The entry that began a fault reads like that fault.
fn nemesis_cell(op: &Op, faults: &[FaultPeriod]) -> Html {
    let mut active = faults.iter().filter(|fault| fault.covers(op.time));
    let begun = active.find(|fault| fault.detail.as_ref() == Some(&op.value));
    let text = begun.and_then(words::effect);
    let text = text.unwrap_or_else(|| words::nemesis_value(&op.value));
    html! { (printable(&shorten(&text, LONGEST_CELL))) }
}

fn cell(value: Option<&Edn>) -> Html {
    html! {
        @if let Some(value) = value { (printable(&excerpt(value, LONGEST_CELL))) }
    }
}

pub(super) fn logs(logs: &[LogTail], exited: Option<&str>) -> Html {
    html! {
        p.note { "The standard error of each node." }
        @for log in logs {
            @match &log.tail {
                Some(tail) if !tail.is_empty() => {
                    details open[log.is_traceback_of(exited)] {
                        summary { (log.node) " " a href=(address(&log.path)) { (log.path) } " " span.size { (count(log.bytes as usize)) " bytes" } }
                        pre { (printable(tail)) }
                    }
                }
                _ => p.log {
                    (log.node) " " a href=(address(&log.path)) { (log.path) } " "
                    span.size { @if log.bytes == 0 { "empty" } @else { (count(log.bytes as usize)) " bytes" } }
                }
            }
        }
        @if logs.is_empty() { p.note { "This run has no logs." } }
    }
}
