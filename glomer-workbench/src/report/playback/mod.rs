//! The playback of a run: the cluster at each moment, the way of a value, and the operations of
//! clients over time.
//!
//! The scripts beside this file draw the playback from the messages of the
//! [diagram](super::lamport) and from the [`Scene`] of this module.

mod logs;
mod states;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use maud::{Markup, PreEscaped, html};
use serde::Serialize;

use self::logs::TimedLog;
use super::ReportInput;
use super::edn_view;
use super::lamport::{Diagram, json};
use super::operations::Pair;
use super::text::shorten;
use crate::edn::Edn;
use crate::engine::journal::EventKind;
use crate::faults::period::FaultPeriod;
use crate::outcome::explanation::fields::ValueFields;
use crate::verdict::Reason;

/// The scripts of the player.
pub(super) const SCRIPT: &str = concat!(
    include_str!("stage.js"),
    include_str!("journey.js"),
    include_str!("timeline.js"),
    include_str!("state.js"),
    include_str!("repeat.js"),
    include_str!("film.js"),
    include_str!("player.js"),
);
pub(super) const STYLE: &str = include_str!("playback.css");

/// Maximum number of operations in the page, without those that the verdict refers to.
const MOST_OPERATIONS: usize = 10_000;
/// Maximum length of a value on the page.
const LONGEST_VALUE: usize = 60;

/// The data that the scripts need besides the messages. Times are in ns.
#[derive(Serialize)]
struct Scene<'a> {
    workload: &'a str,
    verdict: String,
    faults: Vec<Fault<'a>>,
    operations: Vec<Operation<'a>>,
    /// The first reason why the run is not valid.
    reason: Option<&'a str>,
    /// The event at which the playback of an invalid run starts.
    opening: Option<usize>,
    /// The value that a node lacks, which the playback follows.
    follow: Option<String>,
    fields: ValueFields,
    /// The command that repeats the run, if messages have stable names, as in virtual time.
    replay: Option<&'a str>,
    logs: Vec<TimedLog<'a>>,
    /// The files with the states of nodes, by the names of the nodes.
    states: BTreeMap<&'a str, String>,
}

#[derive(Serialize)]
struct Fault<'a> {
    kind: &'a str,
    start: i64,
    stop: Option<i64>,
    /// The nodes whose messages each node drops.
    cuts: Vec<(&'a str, Vec<&'a str>)>,
    /// The effect of the fault on nodes: `killed`, `paused`, …
    struck: Vec<(&'a str, &'a str)>,
}

/// An operation. The fields are: index, process, function, value, start, end, outcome, result, and
/// whether the verdict refers to it.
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
);

/// Returns the section of the page. `dir` has the logs.
///
/// # Errors
/// If a log cannot be read.
pub(super) fn view(
    dir: &Path,
    run: &ReportInput<'_>,
    operations: &[Pair<'_>],
    faults: &[FaultPeriod<'_>],
    diagram: &Diagram,
) -> io::Result<Markup> {
    let clock = run.options.iter().find(|(name, _)| name == "clock");
    let is_virtual = clock.is_some_and(|(_, clock)| clock == "virtual");
    let first = run.results.why.reasons().first();
    let scene = Scene {
        workload: run.workload.name(),
        verdict: run.results.validity.to_string(),
        faults: faults.iter().map(fault).collect(),
        operations: chosen(run, operations),
        reason: first.map(Reason::headline),
        opening: opening(run, diagram),
        follow: first.and_then(|reason| followed(reason.missing()?.0)),
        fields: ValueFields::new(run.workload.value_fields(), run.journal),
        replay: is_virtual.then_some(run.replay),
        logs: logs::timed(dir, run.logs)?,
        states: states::files(dir, run.logs),
    };
    Ok(html! {
        noscript { p.note { "The film is drawn by the page's script, which this browser does not run." } }
        script #scene type="application/json" { (PreEscaped(json(&scene))) }
        div.playback hidden {
            (player(&[html! {}]))
            div.scroll.timeline tabindex="0" aria-label="Operations over time" { svg.operations xmlns="http://www.w3.org/2000/svg" {} }
        }
    })
}

/// Returns the player for runs with these headings.
pub(super) fn player(headings: &[Markup]) -> Markup {
    html! {
        div.films.picture tabindex="0" role="group" aria-label="Playback. Space plays, the arrow keys step" {
            @for heading in headings { div.film { (heading) svg.stage xmlns="http://www.w3.org/2000/svg" {} } }
        }
        div.controls {
            button type="button" name="back" title="Previous event (Left arrow)" { "‹" }
            button type="button" name="play" title="Play or pause (Space)" { "Play" }
            button type="button" name="on" title="Next event (Right arrow)" { "›" }
            label { "Speed " select name="speed" {
                option value="0.25" { "¼" } option value="1" selected { "1" } option value="4" { "4" } option value="16" { "16" } option value="64" { "64" }
            } }
            output.now {}
            div.scrubber {
                svg.strip viewBox="0 0 1000 1" preserveAspectRatio="none" aria-hidden="true" {}
                input type="range" min="0" value="0" aria-label="Event";
            }
        }
        form.follow {
            input type="search" name="value" placeholder="Follow a value, such as 42" aria-label="Follow a value";
            button { "Follow" }
        }
        div.details {
            @for _ in headings {
                div {
                    output {}
                    figure.journey hidden tabindex="0" aria-label="The path of the value" {}
                    div.message-now aria-live="polite" {}
                    div.node-now aria-live="polite" {}
                    div.state-now {}
                }
            }
        }
    }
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

fn fault<'a>(period: &FaultPeriod<'a>) -> Fault<'a> {
    Fault {
        kind: period.kind,
        start: period.start,
        stop: period.stop,
        cuts: period
            .cut_links()
            .map(|(node, others)| (node, others.collect()))
            .collect(),
        struck: period.struck().collect(),
    }
}

/// Returns the operations for the page: the first ones, and all that the verdict refers to.
fn chosen<'a>(run: &ReportInput<'_>, operations: &[Pair<'a>]) -> Vec<Operation<'a>> {
    let mut named: BTreeSet<usize> = run
        .results
        .why
        .reasons()
        .iter()
        .flat_map(Reason::operations)
        .copied()
        .collect();
    named.extend(edn_view::operations(&run.results.map));
    let is_named = |pair: &Pair<'_>| {
        let completion = pair.completion.map(|op| op.index);
        named.contains(&pair.invocation.index) || completion.is_some_and(|it| named.contains(&it))
    };
    let shown = operations.iter().enumerate();
    let shown = shown.filter(|(place, pair)| *place < MOST_OPERATIONS || is_named(pair));
    let value = |value: &Edn| match value.is_nil() {
        true => String::new(),
        false => shorten(&value.to_string(), LONGEST_VALUE).into_owned(),
    };
    shown
        .map(|(_, pair)| {
            Operation(
                pair.invocation.index,
                pair.invocation.process.to_string(),
                &pair.invocation.f,
                value(&pair.invocation.value),
                pair.invocation.time,
                pair.completion.map(|op| op.time),
                pair.outcome().name(),
                pair.completion
                    .map(|op| value(&op.value))
                    .unwrap_or_default(),
                is_named(pair),
            )
        })
        .collect()
}

/// Returns the event that decided the run: the sending of a message that the first reason refers
/// to. That is the last dropped message or, without one, the last message.
pub(super) fn opening(run: &ReportInput<'_>, diagram: &Diagram) -> Option<usize> {
    let messages: BTreeSet<u64> = run
        .results
        .why
        .reasons()
        .first()?
        .messages()
        .iter()
        .copied()
        .collect();
    let dropped = run
        .journal
        .all()
        .filter(|event| matches!(event.kind, EventKind::Drop(_)) && messages.contains(&event.id));
    let decisive = dropped.last().map(|event| event.id);
    let decisive = decisive.or_else(|| messages.last().copied())?;
    diagram.marked.get(&decisive).copied()
}
