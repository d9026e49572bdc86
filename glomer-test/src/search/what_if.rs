//! Finds a message whose loss or delivery would make a failing run valid.

use std::cmp::Reverse;

use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::index::traffic::{Message, Traffic};
use crate::results::Ending;
pub use crate::results::saving_change::SavingChange;
use crate::results::saving_change::changes;
use crate::results::tested::Tested;

/// Maximum number of messages whose other fate is tried.
const MAX_TRIED: usize = 50;

/// Returns the changes that may make a failing run valid, the most likely first.
///
/// The loss of almost any message shifts what follows, and so hides a rare failure. So a message
/// must concern the failure: it carried the missing value, it led to a subject of the reason, or a
/// fault affected it after the first cited operation began, at a node that the reason names.
pub(crate) fn candidates(tested: &Tested) -> Vec<SavingChange> {
    let run = &tested.run;
    let why = tested.reasons().nth(tested.results.why.decisive);
    // Each message takes about 1 kB here.
    const MAX_EVENTS: usize = 200_000;
    if run.journal.count() > MAX_EVENTS {
        return Vec::new();
    }
    let traffic = Traffic::new(run, &tested.plan, |_| true);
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

    let mut subjects = traffic.indices(&why.map(Reason::named_messages).unwrap_or_default());
    subjects.extend(traffic.for_operations(cited));
    let mut leading = traffic.causes(&subjects);
    leading.extend(subjects);
    let mut related = traffic.with_consequences(&traffic.select(|message| {
        message
            .operation
            .is_some_and(|index| cited.is_empty() || cited.contains(&index))
    }));
    related.extend(traffic.indices(why.map(Reason::messages).unwrap_or_default()));
    related.extend(&leading);

    let is_near = |message: &Message<'_>| {
        let is_named = |node: &String| *node == *message.sent.src || *node == *message.sent.dest;
        Some(message.last_time()) >= begin && (nodes.is_empty() || nodes.iter().any(is_named))
    };
    let ranked = traffic
        .messages
        .iter()
        .enumerate()
        .filter_map(|(index, message)| {
            let rank = match (message.is_affected(), related.contains(&index)) {
                // Nothing shows which of the operations of such a run the failure is about.
                _ if cited.is_empty() && !message.is_dropped() && !leading.contains(&index) => {
                    return None;
                }
                (true, true) => 0,
                (true, false) if is_near(message) => 1,
                (false, true) if leading.contains(&index) => 2,
                _ => return None,
            };
            Some((rank, !message.is_dropped(), Reverse(index)))
        });
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_unstable();
    let mut changes = changes(run, &traffic, ranked.into_iter().map(|(.., index)| index.0));
    changes.truncate(MAX_TRIED);
    changes
}

/// Returns whether a change has made a run valid, and has not merely hidden its failure.
pub(super) fn is_cured(before: &Tested, after: &Tested) -> bool {
    after.ending() == Ending::Valid
        && keeps_results(before, after)
        && !repeats_cited_results(before, after)
        && !silences_operations(&before.run, &after.run)
}

/// Returns whether as many scheduled operations have a result after a change, including the cited ones. Otherwise,
/// the change may only hide the wrong reply.
pub(super) fn keeps_results(before: &Tested, after: &Tested) -> bool {
    let runs = [before, after].map(with_results);
    let mut cited = runs[0]
        .iter()
        .filter(|(_, op)| cited_operations(before).contains(&op.index));
    runs[1].len() >= runs[0].len()
        && cited.all(|(thread, op)| {
            let is_alike = |other: &&(usize, &Op)| {
                (other.0, &other.1.f, &other.1.value) == (*thread, &op.f, &op.value)
            };
            runs[1].iter().filter(is_alike).count() >= runs[0].iter().filter(is_alike).count()
        })
}

/// Returns the threads and invocations of the scheduled operations that have a result. An error that the checker
/// examines, such as a missing key, is one.
fn with_results(Tested { run, plan, .. }: &Tested) -> Vec<(usize, &Op)> {
    let scheduled = run.schedule.operations.iter().zip(run.history.pairs());
    scheduled
        .filter(|(_, (begun, ended))| plan.workload.answer(begun, *ended).is_result())
        .map(|(planned, (begun, _))| (planned.thread, begun))
        .collect()
}

pub(super) fn cited_operations(tested: &Tested) -> &[usize] {
    tested.decisive_reason().map_or(&[], Reason::operations)
}

/// Returns whether clients get all the cited results again after a change. Such a change only makes the wrong reply
/// legal, as when it delays the acknowledgement of a write until after its stale read.
fn repeats_cited_results(before: &Tested, after: &Tested) -> bool {
    fn result<'a>((begun, ended): &(&'a Op, Option<&'a Op>)) -> impl PartialEq + use<'a> {
        (&begun.f, &begun.value, ended.map(|op| (op.kind, &op.value)))
    }
    let cited = cited_operations(before);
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
