//! Finds the moment that decided a run, and the time around it. The page opens there.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use glomer_checkers_core::internal::{Phrase, ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_test::internal::stored::page_input::ReportInput;
use serde::Serialize;

use super::logs;
use crate::report::lamport::Diagram;
use crate::report::operations::Pair;

/// The timeline opens zoomed if all that matters lies within this part of the run: a fifth.
const SMALL_PART: i64 = 5;

/// The moment at which the page opens. Default: the start of the run.
#[derive(Default)]
pub(in crate::report) struct Opening<'a> {
    /// The decisive event, with its time.
    pub(in crate::report) event: Option<(usize, i64)>,
    /// The operations that contradict one another, if they explain more than a message does. The page
    /// opens at the first one.
    pub(in crate::report) conflict: &'a [usize],
    /// The decisive turn, if no event is known for it.
    pub(super) turn: Option<NodeAt<'a>>,
    /// The first tab, unless the moment is what matters.
    pub(in crate::report) tab: Option<&'static str>,
}

/// A node at a time in ns.
#[derive(Clone, Copy, Serialize)]
pub(super) struct NodeAt<'a> {
    node: &'a str,
    time: i64,
}

impl<'a> Opening<'a> {
    /// `dir` has the logs.
    pub(in crate::report) fn new(
        dir: &Path,
        run: &ReportInput<'a>,
        diagram: &Diagram,
    ) -> io::Result<Opening<'a>> {
        let in_turn_or = |turn: Option<NodeAt<'a>>, tab| Opening {
            turn,
            tab: turn.is_none().then_some(tab),
            ..Opening::default()
        };
        if run.missed_target.is_some() {
            let slowest = run.slowest();
            let event =
                slowest.and_then(|last| diagram.step_of(Subject::Ended(last.message?, last.time)));
            if event.is_some() {
                return Ok(Opening {
                    event,
                    ..Opening::default()
                });
            }
            let turn = slowest.map(|last| NodeAt {
                node: &last.node,
                time: last.time,
            });
            return Ok(in_turn_or(turn, "overview"));
        }
        if let Some(node) = run.erring
            && diagram.failure.is_none()
        {
            let time = logs::first_error(dir, &run.logs()?, node)?;
            return Ok(in_turn_or(time.map(|time| NodeAt { node, time }), "logs"));
        }
        Ok(Opening::of_reason(run, diagram))
    }

    fn of_reason(run: &ReportInput<'a>, diagram: &Diagram) -> Opening<'a> {
        let at = |event: Option<(usize, i64)>| Opening {
            event,
            ..Opening::default()
        };
        if diagram.failure.is_some() {
            return at(diagram.failure);
        }
        let last = diagram.last().map(|step| (step, diagram.end));
        let Some(reason) = run.results.why.reasons().first() else {
            // A problem ends the run.
            return at(run.problem.as_ref().and(last));
        };
        let lines = reason.lines_with_subjects();
        let event_of = |(_, subjects): &(Phrase, &[Subject])| diagram.step_of(*subjects.first()?);
        let on_value = (reason.missing()).and_then(|(_, line)| event_of(lines.get(line?)?));
        let race = run
            .results
            .why
            .race
            .and_then(|subject| diagram.step_of(subject));
        let trail = run.results.why.trails.first();
        let loss = trail.and_then(|trail| diagram.step_of_row(trail.loss()?));
        match reason.operations() {
            _ if loss.is_some() => at(loss),
            _ if race.is_some() => at(race),
            _ if on_value.is_some() => at(on_value),
            // Of the last messages to a node that ended, the last one matters.
            [] if run.problem.is_some() => at(lines.iter().filter_map(event_of).max().or(last)),
            [] => at(lines.iter().find_map(event_of).or(last)),
            conflict => Opening {
                conflict,
                tab: Some("operations"),
                ..Opening::default()
            },
        }
    }

    /// Returns the time of this moment, unless it is the start of the run.
    pub(super) fn time(&self, operations: &[Pair<'_>]) -> Option<i64> {
        let Some(index) = self.conflict.first() else {
            return self
                .event
                .map(|(_, time)| time)
                .or(self.turn.map(|turn| turn.time));
        };
        let pair = operations
            .iter()
            .find(|pair| pair.invocation.index == *index)?;
        Some(pair.completion.unwrap_or(pair.invocation).time)
    }

    /// Returns the times between which the timeline opens, if they are only a small part of a run that
    /// lasts until `end`. In a smallest run, all but the final operations often take a few milliseconds.
    /// The part always has this moment, and the probes that the reasons cite.
    pub(super) fn zoom(
        &self,
        run: &ReportInput<'_>,
        diagram: &Diagram,
        operations: &[Pair<'_>],
        end: i64,
    ) -> Option<(i64, i64)> {
        let opening = self.time(operations)?;
        let main = || operations.iter().filter(|pair| !pair.invocation.is_final);
        // Without operations, the cause may lie anywhere before the event.
        main().next()?;
        let needed = main().map(|pair| pair.invocation.time);
        let reasons = run.results.why.reasons().iter();
        let cited: BTreeSet<usize> = reasons.flat_map(Reason::operations).copied().collect();
        let probes = run.probes.0.iter().filter(|op| cited.contains(&op.index));
        let needed = needed.chain(probes.map(|op| op.time)).chain([opening]);
        let from = needed.clone().min()?;
        let to = needed.max()?;
        let latest = from + end / SMALL_PART;
        // Timeouts and the messages of final operations are too late to be in the picture.
        let ends = main().filter_map(|pair| Some(pair.completion?.time));
        let wanted = ends.chain(diagram.marks.iter().map(|(_, time)| *time));
        let to = wanted.filter(|time| *time <= latest).fold(to, i64::max);
        (to <= latest).then_some((from, to))
    }
}
