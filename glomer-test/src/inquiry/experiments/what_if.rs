//! Finds a message whose loss or delivery would make a failing run valid.

use std::cmp::Reverse;
use std::io;

use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::index::is_small;
use crate::explanation::saving_change::{SavingChange, changes};
use crate::inquiry::Inquiry;
use crate::inquiry::base::Base;
use crate::inquiry::budget::Budget;
use crate::inquiry::sameness::keeps_results;
use crate::judge::Ending;
use crate::judge::Trial;
use crate::trace::Message;
use crate::trace::topics::Relevance;

/// Maximum number of messages whose other fate is tried.
const MAX_TRIED: usize = 50;

/// Looks for a change to a single message that makes a smallest run valid.
pub(in crate::inquiry) fn saving_change(
    inquiry: &Inquiry,
    base: Base,
    budget: &mut Budget<'_>,
) -> io::Result<Option<SavingChange>> {
    let smallest = &inquiry.trial;
    // In a long run, almost any change hides the failure.
    if smallest.run.explains_itself() || !is_small(&smallest.run) {
        return Ok(None);
    }
    // The user replays the recorded schedule. It has the times at which operations really began.
    let Some(recorded) = smallest.schedule() else {
        return Ok(None);
    };

    for saving in candidates(smallest, inquiry.explanation().decisive_reason()) {
        if budget.is_over() {
            break;
        }
        let mut changed = recorded.clone();
        changed.message_changes.push(saving.change.clone());
        if let Some((case, plan)) = base.input(changed)
            && let Some(tried) = budget.experiment(case, plan)?
            && is_cured(smallest, &tried)
        {
            return Ok(Some(saving));
        }
    }
    Ok(None)
}

/// Returns the changes that may make a failing run valid, the most likely first.
///
/// Each delivers a dropped message, and so undoes a fault. In a smallest run, the loss of almost any message would
/// hide the failure. The message must concern the failure: it carried the missing value, it led to a subject of the
/// reason, or it was dropped after the first cited operation began, at a node that the reason names.
fn candidates(trial: &Trial, why: Option<&Reason>) -> Vec<SavingChange> {
    let run = &trial.run;
    // Each message takes about 1 kB here.
    const MAX_EVENTS: usize = 200_000;
    if run.journal.count() > MAX_EVENTS {
        return Vec::new();
    }
    let trace = trial.trace();
    let cited = why.map(Reason::operations).unwrap_or_default();
    let nodes = why.map(Reason::nodes).unwrap_or_default();
    let invoked = run
        .history
        .client_ops()
        .filter(|op| op.kind == OpType::Invoke);
    let begin = invoked
        .filter(|op| cited.is_empty() || cited.contains(&op.index))
        .map(|op| op.time)
        .min();

    let mut subjects = trace.indices(&why.map(Reason::named_messages).unwrap_or_default());
    subjects.extend(trace.for_operations(cited));
    let mut related = trace.with_consequences(&trace.select(|message| {
        message
            .operation
            .is_some_and(|index| cited.is_empty() || cited.contains(&index))
    }));
    related.extend(trace.indices(why.map(Reason::messages).unwrap_or_default()));
    related.extend(trace.causes(&subjects));
    related.extend(subjects);

    let is_near = |message: &Message| {
        let is_named = |node: &String| *node == *message.sent.src || *node == *message.sent.dest;
        Some(message.last_time()) >= begin && (nodes.is_empty() || nodes.iter().any(is_named))
    };
    let mut dropped =
        trace.select(|message| message.is_dropped() && message.relevance != Relevance::OffTopic);
    dropped.retain(|index| related.contains(index) || is_near(&trace.messages[*index]));
    dropped.sort_by_key(|index| (!related.contains(index), Reverse(*index)));
    let mut changes = changes(run, &trace, dropped.into_iter());
    changes.truncate(MAX_TRIED);
    changes
}

/// Returns whether a change has made a run valid, and has not merely hidden its failure.
fn is_cured(before: &Trial, after: &Trial) -> bool {
    after.ending() == Ending::Valid
        && keeps_results(before, after)
        && !repeats_cited_results(before, after)
        && !silences_operations(&before.run, &after.run)
}

/// Returns whether clients get all the cited results again after a change. Such a change only makes the wrong reply
/// legal, as when it delays the acknowledgement of a write until after its stale read.
fn repeats_cited_results(before: &Trial, after: &Trial) -> bool {
    fn result<'a>((begun, ended): &(&'a Op, Option<&'a Op>)) -> impl PartialEq + use<'a> {
        (&begun.f, &begun.value, ended.map(|op| (op.kind, &op.value)))
    }
    let cited = before.cited_operations();
    let runs = [before.run.pairs(), after.run.pairs()];
    let mut operations = runs[0]
        .iter()
        .filter(|(begun, _)| cited.contains(&begun.index));
    !cited.is_empty()
        && operations.all(|operation| {
            let [old, new] = runs.each_ref().map(|pairs| {
                pairs
                    .iter()
                    .filter(|other| result(other) == result(operation))
                    .count()
            });
            new >= old
        })
}

/// Returns whether fewer operations succeed or end after a change. Then the change hides the failure
/// from clients and says nothing of its cause, as when it drops a forwarded request.
fn silences_operations(before: &Run, after: &Run) -> bool {
    let count = |run: &Run, kind| {
        run.history
            .client_ops()
            .filter(|op| op.kind == kind)
            .count()
    };
    count(after, OpType::Ok) < count(before, OpType::Ok)
        || count(after, OpType::Info) > count(before, OpType::Info)
}
