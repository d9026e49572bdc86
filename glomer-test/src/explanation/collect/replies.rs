//! Explains why operations of a function never succeeded, or too few of all operations: nodes wrote
//! replies that clients could not use.

use std::collections::BTreeSet;

use glomer_checkers_core::history::{History, Op, OpType};
use glomer_checkers_core::internal::{Name, capital, error_in_words};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Answer, SettingExt};

use super::stuck::telling_request;
use crate::checks::name_of_rejection;
use crate::explanation::index::Index;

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

/// Returns a reason for the first rejected request or malformed reply of each function.
pub(super) fn rejected(index: &Index<'_>, is_unavailable: bool) -> Vec<Reason> {
    let history = &index.run.history;
    let mut functions = BTreeSet::new();
    let mut reasons = Vec::new();
    for (invoked, completed) in history.pairs() {
        if let Some(completed) = completed
            && name_of_rejection(invoked, completed, index.plan).is_some()
            && functions.insert(&invoked.f)
            && (is_unavailable || !any_succeeded(history, &invoked.f))
        {
            reasons.extend(rejection(invoked, completed, index));
        }
    }
    reasons
}

/// Returns the reason for an operation whose request the node rejected, or whose reply was malformed.
pub(super) fn rejection(invoked: &Op, completed: &Op, index: &Index<'_>) -> Option<Reason> {
    let name = name_of_rejection(invoked, completed, index.plan)?;
    let cast = index.plan.setting.cast();
    let node = cast.node_of(invoked, Some(completed)).unwrap_or("a node");
    let trace = index.trace();
    let request = telling_request(invoked, None, trace);
    let kind = request.map_or(&invoked.f, |request| &trace.messages[request].kind);

    let (headline, text) = match Answer::fault_of_reply(completed) {
        Some(problem) => (
            format!("a client of {node} got a malformed reply to `{kind}`"),
            capital(problem),
        ),
        None => (
            format!("{node} rejected `{kind}` as malformed or not supported"),
            format!(
                "It ended with {}",
                error_in_words(completed.error.as_ref()?)
            ),
        ),
    };
    let operation = invoked.index;
    let reason = name.reason(headline).of_kind(name.as_str());
    Some(reason.because(format!("{text} (operation {operation})."), [operation]))
}

fn any_succeeded(history: &History, f: &str) -> bool {
    let mut ops = history.client_ops();
    ops.any(|op| op.kind == OpType::Ok && op.f == f)
}
