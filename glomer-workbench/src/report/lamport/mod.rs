//! The data for the page's message diagram, a Lamport diagram of the network's journal.
//!
//! The scripts beside this file draw the diagram. They show a window of the run, with the lanes
//! that the reader selects. This module provides every message as an arrow between two steps, where
//! each event is a step. The arrows are divided into parts. The first part is in the page. The
//! others are scripts of their own, since a page that was opened from a disk can load nothing else.
//! An arrow that crosses parts is in each of them. Timers, crashes and the failure of a node are steps, too, but
//! the page itself has all of them.

mod arrows;
mod bodies;
mod node_events;
mod survey;

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::{io, iter};

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::journal::{Journal, NetEvent};
use glomer_runtime::driver::{is_client, is_service};
use glomer_test::internal::explanation::index::journal_body::JournalBody;
use glomer_test::internal::explanation::trail::{Event, Row};
use glomer_test::internal::stored::page_input::{FailedTurn, ReportInput, TurnFailure};
use maud::{Html, html};
use serde::Serialize;

use self::node_events::NodeEvent;
use self::survey::Survey;
use super::legend::{self, Swatch};
use super::text::{count, moment};

pub(super) use self::bodies::BETWEEN;

/// The script that the page runs for the diagram.
pub(super) const SCRIPT: &str = include_str!("view.js");
/// The scripts that read and draw messages.
pub(super) const READER: &str = concat!(include_str!("parts.js"), include_str!("picture.js"));
const STYLE: &str = include_str!("picture.css");

/// Version of the files beside the page. `parts.js` has the same number.
///
/// Version 2 keeps the bodies apart from the arrows, and version 3 has each message's fate as a kind. Glomer reads
/// these files back only for a run without a file of events.
pub(super) const VERSION: u64 = 3;

/// Maximum size of the files beside the page together, about, in bytes.
pub(super) const MAX_BYTES: u64 = 256 << 20;

/// The messages of a run.
pub(super) struct Diagram {
    /// The data that the scripts need before they load a part, as JSON.
    head: String,
    /// The arrows and bodies of the first part.
    first: [String; 2],
    /// Number of network events, without those of the start-up.
    events: usize,
    /// Number of these events that the journal has.
    kept: usize,
    /// Number of these events that the page has.
    shown: usize,
    /// Number of steps, and the time of the last one.
    steps: usize,
    pub(super) end: i64,
    has_timers: bool,
    /// The time after which the journal lacks timers, if it does.
    timers_end: Option<i64>,
    /// The step at which a node failed, with its time.
    pub(super) failure: Option<(usize, i64)>,
    /// Whether that failure is an exit. A sentence on a failed turn then means the first error, perhaps of another node.
    is_exit: bool,
    /// The steps at which the marked messages were sent, by their numbers.
    pub(super) marked: BTreeMap<u64, usize>,
    /// These steps with their times, in order.
    pub(super) marks: Vec<(usize, i64)>,
    /// The steps at which the marked messages ended, by their numbers and the times of the ends.
    marked_ends: HashMap<(u64, i64), usize>,
    /// The steps of the timers and of the crashes, by their nodes and times.
    timers: BTreeMap<(String, i64), usize>,
    crashes: BTreeMap<(String, i64), usize>,
    /// The first steps of the faults during which an event took place.
    pub(super) faults: Vec<Option<usize>>,
}

/// The kind of a participant, in the order of the lanes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Client,
    Node,
    Service,
}

impl Kind {
    /// Returns the kind of the participant with this name. A node cannot have the name of a client
    /// or a service.
    fn from_name(name: &str) -> Kind {
        if is_client(name) {
            Kind::Client
        } else if is_service(name) {
            Kind::Service
        } else {
            Kind::Node
        }
    }
}

/// The data that the scripts need before they load a part.
#[derive(Serialize)]
struct Head<'a> {
    /// Names of all senders and receivers, in the order of the lanes.
    names: Vec<&'a str>,
    /// The kinds of these participants.
    kinds: Vec<Kind>,
    /// Number of steps, and the first step of each part with its time.
    steps: usize,
    starts: Vec<usize>,
    times: Vec<i64>,
    /// The numbers of the parts that the page does not have.
    missing: Vec<usize>,
    /// The numbers of marked messages, each with the step at which it was sent.
    marked: Vec<(u64, usize)>,
    /// Number of messages whose bodies are truncated.
    cut: usize,
    /// The step, the index among the names, the time and the index of the description of each timer.
    timers: Vec<(usize, usize, i64, usize)>,
    descriptions: Vec<&'a str>,
    /// The step, the index among the names, the time and the description of each end of a node.
    crashes: Vec<(usize, usize, i64, String)>,
    failure: Option<Failure<'a>>,
}

/// The step at which a node failed.
#[derive(Serialize)]
struct Failure<'a> {
    step: usize,
    /// The index of the node among the names.
    node: usize,
    time: i64,
    what: &'static str,
    /// The message or the timer that the node had just handled, in words.
    handled: Option<&'a str>,
    /// The step of that timer.
    timer: Option<usize>,
    /// The start of the node's state.
    state: Option<&'a str>,
}

impl<'a> Head<'a> {
    fn add_node_events(&mut self, events: &[(usize, NodeEvent<'a>)], failed: Option<&FailedTurn>) {
        let name_indices: HashMap<&str, usize> = self.names.iter().copied().zip(0..).collect();
        let mut described: HashMap<&str, usize> = HashMap::new();
        let mut failed_timer = None;
        for &(step, event) in events {
            let node = name_indices[event.node()];
            let time = event.time();
            match event {
                NodeEvent::Timer(index, timer) => {
                    if failed.is_some_and(|turn| turn.timer == Some(index)) {
                        failed_timer = Some(step);
                    }
                    let description = described.entry(&timer.what).or_insert_with(|| {
                        self.descriptions.push(&timer.what);
                        self.descriptions.len() - 1
                    });
                    self.timers.push((step, node, time, *description));
                }
                NodeEvent::Crash(event) => {
                    self.crashes
                        .push((step, node, time, event.crash.to_string()))
                }
                NodeEvent::Failure(incident) => {
                    let state = incident
                        .states
                        .iter()
                        .find(|entry| entry.0 == incident.node);
                    self.failure = Some(Failure {
                        step,
                        node,
                        time,
                        what: match failed.map(|turn| turn.failure) {
                            Some(TurnFailure::BrokenInvariant) => "breaks an invariant",
                            Some(TurnFailure::Exit) => "panics and exits",
                            _ => "reports an error",
                        },
                        handled: incident.step.as_deref(),
                        timer: failed_timer,
                        state: state.map(|(_, state)| state.as_str()),
                    });
                }
            }
        }
    }
}

/// Returns the diagram of a run, and marks the messages of its reasons. `write` writes the
/// files beside the page, which have a name and a content. If they would exceed `max_bytes` bytes,
/// the files with the failed turn and with the messages of the reasons come first.
///
/// # Errors
/// If `write` fails.
pub(super) fn diagram(
    run: &ReportInput<'_>,
    max_bytes: u64,
    mut write: impl FnMut(&str, &str) -> io::Result<()>,
) -> io::Result<Diagram> {
    let journal = run.journal;
    let reasons = run.results.why.reasons();
    let failed = run.failed.as_ref();
    let lines = reasons.iter().flat_map(Reason::lines_with_subjects);
    let named =
        lines.flat_map(|(_, subjects)| subjects.iter().filter_map(|subject| subject.message()));
    let cited = reasons.iter().flat_map(Reason::messages).chain(&run.sliced);
    let handled = failed.and_then(|turn| turn.message);
    let slowest = run.slowest().and_then(|last| last.message);
    let marked: Vec<u64> = named
        .chain(cited.copied())
        .chain(handled)
        .chain(slowest)
        .collect();
    let of_nodes = node_events::from_journal(journal, failed);
    let survey = Survey::new(journal, &of_nodes, journal.faults(), &marked);
    let wanted = survey.fitting(&marked, max_bytes);
    let mut first = Default::default();
    arrows::write(journal, &survey, &wanted, |number, texts| {
        if number == 0 {
            first = texts;
            return Ok(());
        }
        let [arrows, bodies] = texts.map(|text| quoted(&text));
        let content = format!("part({number},[{arrows},{bodies}],{VERSION})");
        write(&format!("{number}.js"), &content)
    })?;
    let total = usize::try_from(journal.total()).unwrap_or(usize::MAX);
    let parts = survey.parts.iter();
    let missing = (0..survey.parts.len()).filter(|part| !wanted.contains(part));
    let missing: Vec<usize> = missing.collect();
    let past = |part: usize| {
        survey
            .parts
            .get(part + 1)
            .map_or(survey.steps, |next| next.first)
    };
    let left_out = missing
        .iter()
        .map(|part| past(*part) - survey.parts[*part].first);
    let kept = survey.steps - survey.of_nodes.len();
    let of_nodes = survey.of_nodes.iter();
    let not_network = of_nodes.filter(|(step, _)| !wanted.contains(&survey.part(*step)));
    let shown = kept + not_network.count() - left_out.sum::<usize>();
    let mut head = Head {
        names: survey.names.iter().map(|name| &**name).collect(),
        kinds: survey
            .names
            .iter()
            .map(|name| Kind::from_name(name))
            .collect(),
        steps: survey.steps,
        starts: parts.clone().map(|part| part.first).collect(),
        times: parts.map(|part| part.time).collect(),
        missing,
        marked: survey
            .marked
            .iter()
            .map(|(id, step)| (*id, *step))
            .collect(),
        cut: survey.cut,
        timers: Vec::new(),
        descriptions: Vec::new(),
        crashes: Vec::new(),
        failure: None,
    };
    head.add_node_events(&survey.of_nodes, failed);
    let last_timer = journal.timers().get(Journal::MOST_TIMERS - 1);
    let at = |node: usize, time: i64| (head.names[node].to_owned(), time);
    Ok(Diagram {
        timers: (head.timers.iter())
            .map(|&(step, node, time, _)| (at(node, time), step))
            .collect(),
        crashes: (head.crashes.iter())
            .map(|&(step, node, time, _)| (at(node, time), step))
            .collect(),
        head: json(&head),
        first,
        events: total - (journal.count() - kept),
        kept,
        shown,
        steps: survey.steps,
        end: survey.last,
        has_timers: !head.timers.is_empty(),
        timers_end: last_timer.map(|timer| timer.time),
        failure: head.failure.map(|failure| (failure.step, failure.time)),
        is_exit: failed.is_some_and(|turn| turn.failure == TurnFailure::Exit),
        faults: survey.faults,
        marks: survey.marks,
        marked: survey.marked,
        marked_ends: survey.marked_ends,
    })
}

impl Diagram {
    /// Returns whether the diagram has no events.
    pub(super) fn is_empty(&self) -> bool {
        self.steps == 0
    }

    /// Returns the last step, if the diagram has one.
    pub(super) fn last(&self) -> Option<usize> {
        self.steps.checked_sub(1)
    }

    /// Returns the step of a subject with its time, if the diagram has it. An operation is not a step.
    pub(super) fn step_of(&self, subject: Subject) -> Option<(usize, i64)> {
        match subject {
            Subject::Operation(_) => None,
            Subject::Sent(message) => {
                let step = self.marked.get(&message)?;
                self.marks
                    .iter()
                    .copied()
                    .find(|(marked, _)| marked == step)
            }
            Subject::Ended(message, time) => Some((*self.marked_ends.get(&(message, time))?, time)),
            Subject::FailedTurn if self.is_exit => None,
            Subject::FailedTurn => self.failure,
        }
    }

    /// Returns the step that caused a row of a trail, with its time: a message, a timer, or the crash before a
    /// restart. A paused node handles a message after its delivery.
    pub(super) fn step_of_row(&self, row: &Row) -> Option<(usize, i64)> {
        let at = |time: i64| (row.turn.node.clone(), time);
        let time = row.turn.time;
        let step = match (row.message(), &row.event) {
            (Some(id), _) => self.marked_ends.get(&(id, time)).or(self.marked.get(&id)),
            (None, Event::Restarted { .. }) => {
                let ((_, time), step) = self.crashes.range(at(i64::MIN)..=at(time)).next_back()?;
                return Some((*step, *time));
            }
            (None, _) => self.timers.get(&at(time)),
        };
        Some((*step?, time))
    }

    /// Returns the HTML, which the scripts fill.
    pub(super) fn view(&self) -> Html {
        let mut colours = vec![
            (Swatch::Line, "server", "node"),
            (Swatch::Line, "client", "client"),
            (Swatch::Line, "fail", "error"),
            (Swatch::Cross, "server", "dropped"),
            (Swatch::Line, "cited", "in Why"),
            (Swatch::Line, "found", "found"),
        ];
        if self.has_timers {
            colours.push((Swatch::Diamond, "server", "timer"));
        }
        html! {
            div.toolbar {
                form.search {
                    input type="search" placeholder="Search: 42, or msg_id 7" aria-label="Search messages";
                    button type="button" value="-1" title="Previous marked message (N)" { "‹" }
                    button type="button" value="1" title="Next marked message (n)" { "›" }
                    output {}
                }
                details.menu { summary { "Lanes" } div.lanes {} }
                a.save href="#messages" download="messages.svg" title="Save these events as a picture" { "SVG" }
            }
            div.scroll.lamport-view tabindex="0" aria-label="Sequence diagram" {
                div.names aria-hidden="true" {}
                svg.lamport xmlns="http://www.w3.org/2000/svg" { style { (Html::from_already_escaped_const(STYLE)) } g {} }
            }
            div.status {
                (legend::view(&colours))
                div.window {
                    button type="button" value="-1" title="Earlier events" { "‹" }
                    output {}
                    button type="button" value="1" title="Later events" { "›" }
                }
            }
            @if self.kept < self.events || self.shown < self.kept { (self.limits()) }
            @if let Some(end) = self.timers_end { p.note { "Timers after " (moment(end)) " are not kept." } }
        }
    }

    /// Returns the note on the events that the page leaves out.
    fn limits(&self) -> Html {
        html! {
            p.note {
                @if self.kept < self.events {
                    "The first " (count(self.kept)) " of " (count(self.events))
                    " network events are kept. "
                }
                @if self.shown < self.kept {
                    "This page has " (count(self.shown)) " of " (count(self.kept))
                    " network events, to limit its size: "
                    @if !self.marked.is_empty() {
                        "those around the messages that explain the verdict, and "
                    }
                    "the first ones."
                }
            }
        }
    }

    /// Returns the data for the scripts, in elements whose ids have this prefix.
    pub(super) fn data(&self, prefix: &str) -> Html {
        html! {
            script id={ (prefix) "messages-head" } type="application/json" { (Html::from_already_escaped(self.head.clone())) }
            script id={ (prefix) "messages-part" } type="application/json" { (Html::from_already_escaped(json(&self.first))) }
        }
    }
}

/// Returns the anchor of a step.
pub(super) fn anchor(step: usize) -> String {
    format!("event-{step}")
}

/// Returns JSON without markup. Outside of strings, JSON never contains this character.
pub(super) fn json(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).expect("numbers and strings are JSON");
    text.replace('<', "\\u003c")
}

/// Quotes `text` as a JavaScript string. JSON needs fewer escapes in single quotes.
fn quoted(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('\'');
    for c in text.chars() {
        match c {
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\'' | '\\' => quoted.extend(['\\', c]),
            _ => quoted.push(c),
        }
    }
    quoted.push('\'');
    quoted
}

/// A step of the diagram.
enum Step<'a> {
    Network(Cow<'a, NetEvent>),
    Node(NodeEvent<'a>),
}

/// Returns the steps of the diagram: the events of the journal, with or without `init` and its
/// reply, and the events of nodes between them.
fn steps<'a>(
    journal: &'a Journal,
    of_nodes: impl Iterator<Item = NodeEvent<'a>>,
    with_init: bool,
) -> impl Iterator<Item = (usize, Step<'a>)> {
    let events = journal
        .all()
        .filter(move |event| with_init || !is_init(event));
    let mut events = events.peekable();
    let mut of_nodes = of_nodes.peekable();
    let steps = iter::from_fn(move || {
        let next = events.peek().map(|event| event.time);
        match of_nodes.next_if(|event| next.is_none_or(|time| event.is_before(time))) {
            Some(event) => Some(Step::Node(event)),
            None => events.next().map(Step::Network),
        }
    });
    steps.enumerate()
}

fn is_init(event: &NetEvent) -> bool {
    // Parsing takes long, so search for the word first.
    event.body.contains("init")
        && ["init", "init_ok"].contains(&JournalBody::parse(&event.body).kind.as_str())
}

/// Returns the network events in the diagram of a run with their steps, and the number of all steps.
pub(super) fn network_steps<'a>(
    run: &'a ReportInput<'_>,
) -> (impl Iterator<Item = (usize, Cow<'a, NetEvent>)>, usize) {
    let of_nodes = node_events::from_journal(run.journal, run.failed.as_ref());
    let survey = Survey::new(run.journal, &of_nodes, &[], &[]);
    let steps = steps(run.journal, of_nodes.into_iter(), survey.with_init);
    let events = steps.filter_map(|(step, event)| match event {
        Step::Network(event) => Some((step, event)),
        Step::Node(_) => None,
    });
    (events, survey.steps)
}
