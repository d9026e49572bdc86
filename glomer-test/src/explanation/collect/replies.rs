//! Explains why operations of a function never succeeded, or too few of all operations: nodes wrote
//! replies that clients could not use.

use std::collections::BTreeSet;

use glomer_checkers_core::history::{History, OpType};
use glomer_checkers_core::internal::{Cast, Name, capital};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::Answer;
use glomer_engine::internal::drivers::run::Run;

/// Returns the reasons for requests to which nodes wrote something other than a reply.
pub(super) fn missing(run: &Run, is_unavailable: bool) -> Vec<Reason> {
    let replies = run.journal.missing_replies().iter();
    let of_failures = replies.filter(|reply| {
        let invoked = run.history.0.get(reply.operation);
        is_unavailable || invoked.is_none_or(|op| !any_succeeded(&run.history, &op.f))
    });
    let reasons = of_failures.map(|reply| {
        let headline = format!("clients got no reply to `{}`", reply.request);
        let text = format!("{} (operation {}).", reply.text, reply.operation);
        Name::MissingReply
            .reason(headline)
            .because(text, [reply.operation])
    });
    reasons.collect()
}

/// Returns a reason for the first malformed reply of each function.
pub(super) fn malformed(history: &History, cast: &Cast, is_unavailable: bool) -> Vec<Reason> {
    let mut functions = BTreeSet::new();
    let mut reasons = Vec::new();
    for (invoked, completed) in history.pairs() {
        if let Some(problem) = completed.and_then(Answer::fault_of_reply)
            && functions.insert(&invoked.f)
            && (is_unavailable || !any_succeeded(history, &invoked.f))
        {
            let node = cast.node_of(invoked, completed);
            let node = node.unwrap_or("a node");
            let index = invoked.index;
            let headline = format!(
                "a client of {node} got a malformed reply to `{}`",
                invoked.f
            );
            let text = format!("{} (operation {index}).", capital(problem));
            let reason = Name::MalformedReply
                .reason(headline)
                .of_kind("a client got a malformed reply");
            reasons.push(reason.because(text, [index]));
        }
    }
    reasons
}

fn any_succeeded(history: &History, f: &str) -> bool {
    let mut ops = history.client_ops();
    ops.any(|op| op.kind == OpType::Ok && op.f == f)
}
