//! The first section of the page: problems, warnings, and why the run is not valid.

use maud::{Markup, html};

use super::edn_view;
use super::lamport;
use super::operations::Pair;
use super::page::PageParts;
use super::text::{count, printable};
use super::{ReportInput, playback};
use crate::checker::Validity;
use crate::drivers::node_errors::Cause;
use crate::edn::Edn;
use crate::faults::MessageChange;
use crate::verdict::Reason;
use crate::workloads::AnyWorkload;

/// Maximum number of parts of the results that are shown as not valid.
const MAX_DOUBTS: usize = 5;

/// Returns what went wrong, if anything did.
pub(super) fn view(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Option<Markup> {
    let results = run.results;
    let why = &results.why;
    let mut doubts = Vec::new();
    if results.validity != Validity::True {
        find_doubts(run.workload, &results.map, &mut Vec::new(), &mut doubts);
    }
    let mut reasons: Vec<Markup> = Vec::new();
    for reason in why.reasons() {
        // The playback and the change that saves the run are about the first reason.
        let (decisive, remedy) = match reasons.is_empty() {
            true => (playback::opening(run, shown.diagram), why.remedy.as_ref()),
            false => (None, None),
        };
        // Its button copies the command of the run.
        let remedy = remedy.filter(|_| !run.replay.is_empty());
        reasons.push(reason_view(reason, shown, decisive, remedy));
    }
    let problems = html! {
        @if let Some(problem) = run.problem {
            div.problem { h2 { "Problem" } pre { (printable(problem)) } }
        }
        @if !results.warnings.is_empty() {
            div.problem {
                h2 { "Warnings" }
                @for warning in &results.warnings { p { (printable(warning)) } }
            }
        }
        @if !run.node_errors.causes.is_empty() {
            div.problem {
                h2 { "Errors of nodes" }
                (node_errors(&run.node_errors.causes))
            }
        }
        @if results.validity != Validity::True && !(doubts.is_empty() && why.is_empty()) {
            div.problem {
                h2 { "Why the run is not valid" }
                (limited(reasons))
                @if why.is_empty() { (limited(doubts)) }
                @else if !doubts.is_empty() {
                    details.figures { summary { "Figures" } (limited(doubts)) }
                }
            }
        }
    };
    (!problems.0.is_empty()).then_some(problems)
}

/// Returns the first of these parts.
fn limited(parts: Vec<Markup>) -> Markup {
    html! {
        @for part in parts.iter().take(MAX_DOUBTS) { (part) }
        @if parts.len() > MAX_DOUBTS {
            p { "And " (count(parts.len() - MAX_DOUBTS)) " more, in the " a href="#results" { "results" } "." }
        }
    }
}

/// Returns a reason, with links to its operations and messages, and to the moments of its sentences in
/// the playback. `decisive` is the event of the sentence on messages, and `remedy` the change to a
/// message that the last sentence names.
fn reason_view(
    reason: &Reason,
    shown: &PageParts<'_>,
    decisive: Option<usize>,
    remedy: Option<&MessageChange>,
) -> Markup {
    let first = (reason.messages().iter()).find_map(|message| shown.diagram.marked.get(message));
    let on_messages = reason.missing().and_then(|(_, line)| line);
    let moment = |place: usize, line: &str| match decisive {
        Some(step) if on_messages == Some(place) => Some(format!("#moment-{step}")),
        _ => time_of(line, shown.operations).map(|time| format!("#time-{time}")),
    };
    html! {
        div.reason {
            p { b { (printable(reason.headline())) "." } }
            @for (place, line) in reason.lines().iter().enumerate() {
                p.because { (linked(line, moment(place, line).as_deref())) }
            }
            @if let Some(change) = remedy { div.remedy data-change=(change) {} }
            @if let Some(step) = first {
                p.because {
                    a href={ "#" (lamport::anchor(*step)) } { "Its messages" }
                    " are marked in the diagram."
                }
            }
        }
    }
}

/// Stands before the index of an operation in a sentence.
const OPERATION: &str = "operation ";

/// Returns the time of the first operation that a sentence names.
fn time_of(sentence: &str, operations: &[Pair<'_>]) -> Option<i64> {
    let (_, number) = sentence.split_once(OPERATION)?;
    let digits = number.find(|c: char| !c.is_ascii_digit());
    let index: usize = number[..digits.unwrap_or(number.len())].parse().ok()?;
    let place = operations.binary_search_by_key(&index, |pair| pair.invocation.index);
    Some(operations[place.ok()?].invocation.time)
}

/// Returns a sentence in which `operation 75` is a link to that operation, and the text before it one
/// to `moment`.
fn linked(text: &str, moment: Option<&str>) -> Markup {
    let mut rest = text;
    let mut parts: Vec<(&str, Option<&str>)> = Vec::new();
    while let Some(at) = rest.find(OPERATION) {
        let number = &rest[at + OPERATION.len()..];
        let digits = number.find(|c: char| !c.is_ascii_digit());
        let (number, after) = number.split_at(digits.unwrap_or(number.len()));
        let link = (!number.is_empty()).then_some(number);
        let before = if link.is_some() {
            at
        } else {
            at + OPERATION.len()
        };
        parts.push((&rest[..before], link));
        rest = after;
    }
    parts.push((rest, None));
    html! {
        @for (place, (text, link)) in parts.into_iter().enumerate() {
            @match moment.filter(|_| place == 0) {
                Some(moment) => a.moment href=(moment) title="Show this moment" { (printable(text)) },
                None => { (printable(text)) }
            }
            @if let Some(number) = link { a href={ "#op-" (number) } { "operation " (number) } }
        }
    }
}

/// Returns the table of errors that nodes reported, by their causes.
fn node_errors(causes: &[Cause]) -> Markup {
    html! {
        div.scroll {
            table {
                thead { tr { th { "node" } th.figure { "count" } th { "cause" } th { "first error" } } }
                tbody {
                    @for cause in causes {
                        tr {
                            td { (cause.node) }
                            td.figure { (count(usize::try_from(cause.count).unwrap_or(usize::MAX))) }
                            td { (printable(&cause.cause)) }
                            td { (printable(&cause.sample)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the parts of the results that are not valid by themselves, and not only because of a
/// part within them. Each has its path and its figures that are not empty.
fn find_doubts(
    workload: &AnyWorkload,
    value: &Edn,
    path: &mut Vec<String>,
    doubts: &mut Vec<Markup>,
) {
    let Edn::Map(entries) = value else {
        return;
    };
    let verdict = Validity::of(value);
    if verdict == Some(Validity::True) {
        return;
    }
    let before = doubts.len();
    for (key, value) in entries {
        path.push(key.to_string());
        find_doubts(workload, value, path, doubts);
        path.pop();
    }
    if doubts.len() > before || path.is_empty() || verdict.is_none() {
        return;
    }
    let is_relevant = |value: &Edn| match value {
        Edn::Int(0) | Edn::Nil | Edn::Bool(_) => false,
        Edn::List(v) | Edn::Vector(v) | Edn::Set(v) => !v.is_empty(),
        Edn::Map(entries) => !entries.is_empty(),
        _ => true,
    };
    let facts = || entries.iter().filter(|(_, value)| is_relevant(value));
    let meanings: Vec<(&str, &str)> = names(facts())
        .into_iter()
        .filter_map(|name| Some((name, workload.meaning(name)?)))
        .collect();
    doubts.push(html! {
        p { code { (path.join(" ")) } " is not valid:" }
        dl.facts {
            @for (key, value) in facts() {
                dt { (key) }
                dd { (edn_view::evidence(value)) }
            }
        }
        @if !meanings.is_empty() {
            ul.meanings { @for (name, meaning) in meanings { li { b { (name) } ": " (meaning) "." } } }
        }
    });
}

/// Returns the names in a part of the results: its keys, and its anomalies.
fn names<'a>(facts: impl Iterator<Item = &'a (Edn, Edn)>) -> Vec<&'a str> {
    let mut names: Vec<&str> = Vec::new();
    for (key, value) in facts {
        let listed = value
            .as_seq()
            .unwrap_or_default()
            .iter()
            .filter_map(|item| match item {
                Edn::Keyword(name) => Some(name.as_str()),
                _ => None,
            });
        for name in key.name().into_iter().chain(listed) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }
    names
}
