//! The first pane of the page: problems, warnings, and why the run is not valid.

use std::collections::BTreeMap;

use glomer_checkers_core::checker::Validity;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Part, Phrase, ReasonExt, Subject, counted};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::MessageChange;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::node_errors::Cause;
use glomer_test::internal::explanation::trail::Trail;
use glomer_test::internal::explanation::turns::Turns;
use glomer_test::internal::stored::page_input::ReportInput;
use maud::{Html, html};

use super::clients::ClientNames;
use super::operations::Ended;
use super::page::{self, PageParts};
use super::text::{count, printable};
use super::{edn_view, lamport, playback};

/// Maximum number of parts of the results that are shown as not valid.
const MAX_FAILED_PARTS: usize = 5;
/// Maximum number of functions, and of kinds of faults, in the evidence.
const MAX_KINDS: usize = 20;

/// Returns the reasons for the verdict, and the warnings.
pub(super) fn view(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    let results = run.results;
    let why = &results.why;
    let mut failed_parts = Vec::new();
    if results.validity != Validity::True {
        find_failed_parts(
            run.workload,
            shown.clients,
            &results.map,
            &mut Vec::new(),
            &mut failed_parts,
        );
    }
    let mut reasons: Vec<Html> = Vec::new();
    for reason in why.reasons() {
        // The change that saves the run is about the decisive reason. Its button copies the command.
        let has_remedy = reasons.len() == why.decisive && !run.replay.is_empty();
        let remedy = if has_remedy {
            why.remedy.as_ref()
        } else {
            None
        };
        let replay = html! {
            @if reasons.len() == why.decisive {
                @for trail in &why.trails { (trail_view(trail, shown)) }
                @if !why.turns.is_empty() { (turns_view(&why.turns)) }
            }
        };
        let opening = shown.opening.event.filter(|_| reasons.is_empty());
        let moment = opening.map(|(step, _)| format!("#moment-{step}"));
        reasons.push(reason_view(
            reason,
            moment.as_deref(),
            shown,
            remedy,
            &replay,
        ));
    }
    html! {
        @if let Some(problem) = &run.problem {
            div.problem { h2 { "Problem" } pre { (printable(problem)) } }
        }
        @if results.validity != Validity::True && !(failed_parts.is_empty() && why.is_empty()) {
            div.problem {
                h2 { "Why the run is not valid" }
                (limited(reasons))
                @if why.is_empty() { (limited(failed_parts)) }
                @else if !failed_parts.is_empty() {
                    details.figures { summary { "Figures" } (limited(failed_parts)) }
                }
            }
        }
        @if results.validity == Validity::True && run.problem.is_none() {
            div.verdict.caveat[results.caveat.is_some()] {
                @if results.caveat.is_some() {
                    h2 { "Caveat" }
                    p.headline { b { (printable(&run.closing())) } }
                } @else {
                    h2 { "The run is valid" }
                }
                (evidence(run, shown))
                p { "See its " a href="#overview" { "figures" } " and the " a href="#results" { "results" } " of its checkers." }
            }
        }
        @if !results.warnings.is_empty() {
            div.problem.warning {
                h2 { "Warnings" }
                @for warning in &results.warnings { (warning_view(warning, &results.commands)) }
            }
        }
        @if !run.node_errors.causes.is_empty() {
            div.problem.warning {
                h2 { "Errors of nodes" }
                (node_errors(&run.node_errors.causes))
            }
        }
    }
}

/// Returns a warning. If it ends with one of these commands, the user can copy that.
fn warning_view(warning: &str, commands: &[String]) -> Html {
    let split = commands
        .iter()
        .find_map(|command| Some((warning.strip_suffix(command)?, command)));
    html! {
        @match split {
            Some((text, command)) => { p { (printable(text)) } pre.replay { (printable(command)) } }
            None => p { (printable(warning)) },
        }
    }
}

/// Returns what a valid run examined: the operations of each function, the faults and the messages.
fn evidence(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    let probes = &shown.operations[shown.main_phase_len..];
    let mut functions: BTreeMap<String, (usize, usize)> = BTreeMap::new();
    for operation in page::counted(shown) {
        let (ok, all) = functions
            .entry(operation.invocation.f.to_string())
            .or_default();
        *ok += usize::from(operation.outcome() == Ended::Ok);
        *all += 1;
    }
    let mut faults: BTreeMap<&str, usize> = BTreeMap::new();
    for fault in shown.faults {
        *faults.entry(&fault.kind).or_default() += 1;
    }
    let sent = run.journal.clients().sent + run.journal.servers().sent;
    html! {
        ul.examined {
            @for (f, (ok, all)) in functions.iter().take(MAX_KINDS) { li { (printable(f)) ": " (count(*ok)) " of " (count(*all)) " succeeded" } }
            @for (kind, times) in faults.iter().take(MAX_KINDS) { li { (printable(kind)) ": " (counted(*times, "fault")) } }
            @if faults.is_empty() { li { "no faults" } }
            @if sent > 0 { li { (counted(sent as usize, "message")) ", " (count(run.journal.dropped() as usize)) " dropped" } }
            @if !probes.is_empty() {
                li { (counted(probes.len(), "probe")) " and " (counted(page::later_messages(run), "message")) " after the main phase" }
            }
        }
    }
}

/// Returns the first of these parts.
fn limited(parts: Vec<Html>) -> Html {
    html! {
        @for part in parts.iter().take(MAX_FAILED_PARTS) { (part) }
        @if parts.len() > MAX_FAILED_PARTS {
            p { "And " (count(parts.len() - MAX_FAILED_PARTS)) " more, in the " a href="#results" { "results" } "." }
        }
    }
}

/// Returns a reason, with links to its operations and messages, and to the subjects of its sentences.
/// Its headline leads to `moment`. `remedy` is the change to a message that the last sentence names. `replay` has its trails and turns.
fn reason_view(
    reason: &Reason,
    moment: Option<&str>,
    shown: &PageParts<'_>,
    remedy: Option<&MessageChange>,
    replay: &Html,
) -> Html {
    let first = (reason.messages().iter()).find_map(|message| shown.diagram.marked.get(message));
    let address = |subject: &Subject| match subject {
        Subject::Operation(index) => Some(format!("#op-{index}")),
        _ => (shown.diagram.step_of(*subject)).map(|(step, _)| format!("#moment-{step}")),
    };
    html! {
        div.reason {
            p.headline { b { (linked(&format!("{}.", reason.headline()).into(), moment)) } }
            @for (line, subjects) in reason.lines_with_subjects() {
                p.because { (linked(&line, subjects.iter().find_map(address).as_deref())) }
            }
            @if let Some(change) = remedy { div.remedy data-change=(change) {} }
            @if let Some(step) = first {
                p.note {
                    a href={ "#" (lamport::anchor(*step)) } { "Its messages" }
                    " are marked in the diagram."
                }
            }
            (replay)
        }
    }
}

/// Returns a trail. A row leads to its turn, if the diagram has that.
fn trail_view(trail: &Trail, shown: &PageParts<'_>) -> Html {
    html! {
        div.trail {
            p { b { (linked(&trail.heading(), None)) } }
            @for row in &trail.rows {
                @let [time, _, cause, location] = row.cells();
                @let moment = shown.diagram.step_of_row(row).map(|(step, _)| format!("#moment-{step}"));
                p.because {
                    (linked(&Phrase([vec![Part::Text(time + ": ")], row.phrase().0].concat()), moment.as_deref()))
                    " " span.note { (printable(&cause)) " " (printable(&location)) }
                }
            }
            @if let Some(limits) = trail.limits() { p.note { (limits) } }
        }
    }
}

/// Returns the turns. Each row leads to its step.
fn turns_view(turns: &Turns) -> Html {
    html! {
        div.trail {
            p { b { (turns.heading()) } }
            @for turn in &turns.rows {
                @let [time, node, call, location, effect] = turn.cells();
                p.because {
                    (linked(&format!("{time}: {node}").into(), Some(&playback::step_anchor(turn))))
                    " " (printable(&call)) ": " (printable(&effect)) " " span.note { (printable(&location)) }
                }
            }
            @if let Some(limits) = turns.limits() { p.note { (printable(&limits)) } }
        }
    }
}

/// Returns a sentence whose operations are links, and whose words before the first one lead to `moment`.
fn linked(phrase: &Phrase, moment: Option<&str>) -> Html {
    let is_operation = |part: &Part| matches!(part, Part::Operation(..));
    let pieces = phrase
        .0
        .chunk_by(|one, next| !is_operation(one) && !is_operation(next));
    html! {
        @for (position, piece) in pieces.enumerate() {
            @let text = Phrase(piece.to_vec()).to_string();
            @match (&piece[0], moment) {
                (Part::Operation(index, _), _) => a href={ "#op-" (index) } { (text) },
                (_, Some(moment)) if position == 0 => a.moment href=(moment) title="Show this moment" { (printable(&text)) },
                _ => { (printable(&text)) }
            }
        }
    }
}

/// Returns the errors that nodes reported, by their causes.
fn node_errors(causes: &[Cause]) -> Html {
    html! {
        @for cause in causes {
            div.cause {
                p {
                    b { (cause.node) } ", "
                    (count(usize::try_from(cause.count).unwrap_or(usize::MAX))) "×: "
                    (printable(&cause.cause))
                }
                pre title="The first error" { (printable(&cause.sample)) }
            }
        }
    }
}

/// Returns the parts of the results that are not valid by themselves, and not only because of a
/// part within them. Each has its path and its figures that are not empty.
fn find_failed_parts(
    workload: &AnyWorkload,
    clients: &ClientNames,
    value: &Edn,
    path: &mut Vec<String>,
    failed_parts: &mut Vec<Html>,
) {
    let Edn::Map(entries) = value else {
        return;
    };
    let verdict = Validity::of(value);
    if verdict == Some(Validity::True) {
        return;
    }
    let before = failed_parts.len();
    for (key, value) in entries {
        path.push(key.to_string());
        find_failed_parts(workload, clients, value, path, failed_parts);
        path.pop();
    }
    if failed_parts.len() > before || path.is_empty() || verdict.is_none() {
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
    failed_parts.push(html! {
        p { code { (path.join(" ")) } " is not valid:" }
        dl.facts {
            @for (key, value) in facts() {
                dt { (key) }
                dd { (edn_view::evidence(value, clients)) }
            }
        }
        @if !meanings.is_empty() {
            ul.meanings { @for (name, meaning) in meanings { li { b { (name) } ": " (printable(meaning)) "." } } }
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
