//! Reads what a node logged in the turn in which it got a request that then failed.

use std::io;

use glomer_engine::internal::engine::problem::without_middle;

use crate::checks::finding::{Finding, Kind};
use crate::explanation::Explanation;
use crate::explanation::collect::stuck::telling_request;
use crate::explanation::experiments::TurnLog;
use crate::explanation::index::Index;
use crate::explanation::text::without_middle_lines;
use crate::judge::Trial;
use crate::log_files::timed_lines;

/// Returns `None` if the failure is not about a failed request, or that turn logged nothing.
pub(super) fn logged(trial: &Trial, why: &Explanation) -> io::Result<Option<TurnLog>> {
    let nodes = &trial.run.schedule.nodes;
    let Some(mut turn) = failing_turn(trial, why) else {
        return Ok(None);
    };
    let Some(node) = nodes.iter().position(|name| *name == turn.node) else {
        return Ok(None);
    };

    let (log, times) = trial.logs.read(&trial.run, node)?;
    let lines = timed_lines(&log, &times)
        .filter(|(time, _)| *time == Some(turn.time))
        .map(|(_, line)| without_middle(String::from_utf8_lossy(line).trim()));
    turn.lines = without_middle_lines(lines.collect());
    Ok((!turn.lines.is_empty()).then_some(turn))
}

/// Returns that turn without its lines.
fn failing_turn(trial: &Trial, why: &Explanation) -> Option<TurnLog> {
    let (reasons, decisive) = trial.ordered_reasons();
    let finding = reasons.get(decisive)?;
    let symptom = finding.first_symptom();
    let is_of_request = match finding {
        Finding::Unanswered { .. } | Finding::Unusable(_) => true,
        _ => {
            finding.kind() == Kind::TooFewSucceeded
                || symptom.is_some_and(|stuck| stuck.lacks.is_none())
        }
    };
    if !is_of_request {
        return None;
    }

    let first = *why.decisive_reason()?.operations().first()?;
    let operation = trial.run.entries().find(|op| op.index == first)?;
    let index = Index::of_trial(trial, symptom);
    let trace = index.trace();
    let request = &trace.messages[telling_request(operation, symptom, trace)?];
    Some(TurnLog {
        node: request.sent.dest.to_string(),
        time: request.arrivals().next()?,
        operation: first,
        lines: Vec::new(),
    })
}
