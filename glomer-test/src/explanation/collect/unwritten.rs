//! Explains a handler that is still `todo!()`: its source location, its request, and the expected reply.

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::{Broadcast, GSet, Workload};
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::StepEnd;

use crate::explanation::index::content::data;
use crate::explanation::index::journal_body::JournalBody;

/// The message of `todo!()`, which is all that tells its panic from others.
const TODO: &str = ": not yet implemented";

/// Returns the reason, if the first error of the run is such a panic in the handler of a client's request.
pub(in crate::explanation) fn reason(run: &Run, plan: &Plan) -> Option<Reason> {
    let mut steps = run.journal.steps.iter();
    let step = steps.find(|step| step.end >= StepEnd::Panicked)?;
    let mut causes = run.node_errors.causes.iter();
    let first = causes.find(|cause| cause.node == step.node)?;
    let (start, note) = first.sample.split_once(TODO)?;
    let (_, location) = start.rsplit_once("panicked at ")?;
    if note.starts_with(' ') {
        return None;
    }

    let handler = step.function.as_ref()?.name.as_ref()?;
    let id = step.input.message()?;
    let request = run
        .journal
        .all()
        .find(|event| event.id == id && is_client(&event.src))?;
    let body = JournalBody::parse(&request.body);
    let kind = &body.kind;
    let reply = match fields_of_reply(kind, plan) {
        Some("") => format!("It must reply `{kind}_ok`, without further fields."),
        Some(fields) => format!("It must reply like this: {kind}_ok {fields}"),
        None => format!("It must reply `{kind}_ok`."),
    };
    let reason = Reason::new(format!(
        "the handler `{handler}` reached the `todo!()` at {location}"
    ))
    .conclude(&format!("It got this request: {kind}{}", data(&body)))
    .with_subjects([Subject::FailedTurn]);
    Some(reason.conclude(&reply))
}

/// Returns an example of the fields that a built-in workload expects in the reply to a type of request.
fn fields_of_reply(kind: &str, Plan { workload, .. }: &Plan) -> Option<&'static str> {
    if workload.is_custom() {
        return None;
    }
    Some(match (kind, workload.name()) {
        ("echo", _) => "echo=<the same value>",
        ("generate", _) => "id=<a value that no other reply has>",
        ("read", Broadcast::NAME) => "messages=[1,8,72]",
        ("read", GSet::NAME) => "value=[1,8,72]",
        ("read", _) => "value=5",
        ("send", _) => "offset=0",
        ("poll", _) => r#"msgs={"key":[[<offset>,<message>],…]}"#,
        ("list_committed_offsets", _) => r#"offsets={"key":<offset>}"#,
        ("txn", _) => "txn=<the same operations, with the value of each read>",
        _ => "",
    })
}
