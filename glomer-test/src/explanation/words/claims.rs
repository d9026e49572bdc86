//! The claim of a finding: its headline, and the lines that need no selection.

use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::{Name, counted, error_in_words, listed};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::epilogue::{FailedRequests, Late, SentRequest, Stuck};
use glomer_engine::internal::engine::impact::OutsideFile;
use glomer_runtime::Error;

use crate::checks::dirty_writes::FinalWrite;
use crate::checks::finding::{Finding, Requests};
use crate::checks::{FailedCheck, Scope, Symptom};
use crate::explanation::text::seconds;

/// Maximum number of stuck nodes that a headline names.
const NAMED: usize = 5;

const KEEP_DATA_INSIDE: &str = "Keep data in the folder in which the node starts, and a cache in TMPDIR. Do not `cd` in a wrapper.";

/// Returns the claim of a finding that has all its data. Any other one gets only its label.
pub(crate) fn claim(finding: &Finding, plan: &Plan) -> Reason {
    match finding {
        Finding::Rejected { reason, .. } => Reason::clone(reason),
        Finding::FailedCheck(check) | Finding::MissedTarget(check) => failed_check(check),
        Finding::IdleInvariant(why) | Finding::UnreadableState(why) => {
            Reason::new("an invariant checked no state")
                .because(format!("{}.", why.trim_end_matches('.')), [])
        }
        Finding::NoOperation => {
            Reason::new("clients performed no operation, so the run is inconclusive")
        }
        Finding::DelayedLoop(kind) => delayed_loop(kind.as_deref()),
        Finding::OutsideData(file) => outside_data(file),
        Finding::InheritedData(file) => inherited_data(file),
        Finding::Late(value) => late(value),
        Finding::DirtyWrites(writes) => dirty_writes(writes),
        Finding::Unfinished(requests) => failed(requests, "never finished"),
        Finding::Endless { requests, .. } => {
            failed(requests, "never finished, even on a healed network")
        }
        Finding::CrashReplies(requests) => failed(requests, "got error 13 (crash)"),
        Finding::Unsupported(requests) => failed(requests, "failed as malformed or not supported"),
        Finding::Unasked(unasked) => {
            let nodes = plan.setting.client_nodes().len();
            let reason = Reason::new(match unasked.len() {
                ..=3 => format!(
                    "no client asked {}",
                    listed(&Vec::from_iter(unasked.iter().map(String::as_str)))
                ),
                count => format!("no client asked {count} of the {nodes} nodes"),
            });
            reason.because(
                format!(
                    "Raise the concurrency from {} to {nodes}.",
                    plan.setting.concurrency
                ),
                [],
            )
        }
        Finding::UnusedOption(name) => Reason::new(format!("no node offered the option `{name}`")),
        Finding::MessageLoop(kind) => {
            Reason::new(format!("`{kind}` still loops when the run ends"))
        }
        Finding::DeferredReply(kind) => Reason::new(format!(
            "the handler for `{kind}` replies too late for the real Maelstrom"
        )),
        _ => Reason::new(finding.label()),
    }
}

fn outside_data(OutsideFile { node, path }: &OutsideFile) -> Reason {
    Reason::new(format!("faults cannot reach the data of {node} in {path}"))
        .because(
            "The node wrote that file while it served, and read it after a power loss or a wipe.",
            [],
        )
        .because(KEEP_DATA_INSIDE, [])
}

fn inherited_data(OutsideFile { node, path }: &OutsideFile) -> Reason {
    Reason::new(format!(
        "{node} began with data of another run or node, in {path}"
    ))
    .because(KEEP_DATA_INSIDE, [])
}

pub(crate) fn refused_message(ErrorEvent { node, error, .. }: &ErrorEvent) -> Reason {
    let sender = error.sender.as_deref().unwrap_or_default();
    let how = match error.code {
        Error::NOT_SUPPORTED => "not supported",
        _ => "malformed",
    };
    Reason::new(format!("{node} refused a message from {sender} as {how}"))
        .because(format!("It had {error}."), [])
}

/// A caveat keeps the word *stuck*, by which stored warnings and the manual know it.
pub(crate) fn stuck(first: &Symptom, symptoms: &[Symptom], is_caveat: bool) -> Reason {
    let headline = match refusal(first, symptoms) {
        Some(refusal) if !is_caveat => refusal,
        _ => headline(first, symptoms),
    };
    Reason::new(headline).of_kind(Symptom::name_of_all(symptoms).as_str())
}

pub(crate) fn not_replicated(Symptom { node, lacks, .. }: &Symptom) -> Reason {
    let lacks = lacks.as_deref().unwrap_or("another node's write");
    Reason::new(format!(
        "each write must reach all nodes, but {node} never returned {lacks}"
    ))
}

pub(crate) fn no_failover(node: &str, first: &Symptom, symptoms: &[Symptom]) -> Reason {
    let stuck = headline(first, symptoms);
    Reason::new(format!("the cluster cannot do without {node}: {stuck}"))
        .of_kind(Name::NoFailover.as_str())
}

/// Says which nodes are stuck like the first one, and on what.
fn headline(first: &Symptom, symptoms: &[Symptom]) -> String {
    let alike = symptoms.iter().filter(|other| other.scope == first.scope);
    let who = who(alike, ["is", "are"]);
    match first.scope {
        Scope::Write => format!("{who} still missing a write"),
        _ => format!("{who} stuck{}", on(&first.scope)),
    }
}

/// Says which error the nodes reply with, if they do not wait. Their author would not call them stuck.
fn refusal(first: &Symptom, symptoms: &[Symptom]) -> Option<String> {
    let error = match first.refusal?.code {
        Some(code) => format!("error {code}"),
        None => "an error whose code is not a number".to_owned(),
    };
    let f = &first.last.f;
    let alike = symptoms.iter().filter(|other| {
        (other.refusal, &other.last.f, &other.scope) == (first.refusal, f, &first.scope)
    });
    let key = match first.scope {
        Scope::Key(_) => on(&first.scope),
        _ => String::new(),
    };
    let who = who(alike, ["keeps", "keep"]);
    Some(format!("{who} answering `{f}`{key} with {error}"))
}

/// Names nodes, with the singular or the plural of a verb.
fn who<'a>(symptoms: impl Iterator<Item = &'a Symptom>, verb: [&str; 2]) -> String {
    let names = Vec::from_iter(symptoms.map(|symptom| &*symptom.node));
    match names.len() {
        1 => format!("{} {}", names[0], verb[0]),
        ..=NAMED => format!("{} {}", listed(&names), verb[1]),
        count => format!("{count} nodes {}", verb[1]),
    }
}

/// Returns the end of a headline.
pub(super) fn on(scope: &Scope) -> String {
    match scope {
        Scope::Node => String::new(),
        Scope::Function(f) => format!(" on `{f}`"),
        Scope::Key(key) => format!(" on key {key}"),
        Scope::Write => " on a missing write".to_owned(),
    }
}

fn failed_check(check: &FailedCheck) -> Reason {
    let mut lines = check.text.lines().filter(|line| !line.is_empty());
    let first = lines.next().unwrap_or_default().trim_end_matches('.');
    let reason = Reason::new(match &check.place {
        Some(location) => format!("{first} (a check of the test at {location})"),
        None => first.to_owned(),
    });
    lines.fold(reason, |reason, line| reason.because(line, []))
}

fn delayed_loop(kind: Option<&str>) -> Reason {
    let message = kind.map_or("a message".to_owned(), |kind| format!("`{kind}`"));
    let consequence = "Glomer delayed the loop to finish the run, so a bug that needs more of its messages stays hidden.";
    let remedy = "End the loop. To run it at full speed, use `glomer test`.";
    Reason::new(format!("{message} loops without end"))
        .because(consequence, [])
        .because(remedy, [])
}

fn late(late: &Late) -> Reason {
    let text = format!(
        "The final read lacked it, which Maelstrom may reject, and a read on a healed network had it at {:.3} s.",
        late.time as f64 / 1e9
    );
    let remedy = "To fail such a run and see the cause, add --deny late, or call `Test::deny`.";
    Reason::new(format!("{} was late at {}", late.lacked, late.node))
        .because(text, [])
        .because(remedy, [])
}

fn dirty_writes([first, second]: &[FinalWrite; 2]) -> Reason {
    let headline = format!(
        "two transactions both wrote the keys {} and {}, and each won one of them (G0, a dirty write)",
        first.key, second.key
    );
    let won = |who: &str, write: &FinalWrite| {
        format!(
            "{who} wrote the final value {} of key {}.",
            write.value, write.key
        )
    };
    Reason::new(headline)
        .because(won("One", first), [first.operation])
        .because(won("The other", second), [second.operation])
}

fn failed(requests: &Requests, how: &str) -> Reason {
    let Requests {
        count,
        first,
        node,
        error,
    } = requests;
    let f = &first.f;
    let time = first.time as f64 / 1e9;
    let text = format!("The first was the `{f}` of {time:.3} s at {node}.");
    let reason =
        Reason::new(format!("{} {how}", counted(*count, "operation"))).because(text, [first.index]);
    error.iter().fold(reason, |reason, error| {
        reason.because(format!("It ended with {}.", error_in_words(error)), [])
    })
}

pub(crate) fn allowed_miss(
    Stuck {
        node, tries, lacks, ..
    }: &Stuck,
    probes: &History,
) -> Reason {
    let lacks = lacks.as_deref().unwrap_or("another node's write");
    let mut pairs = probes.pairs().into_iter();
    let last = pairs.find(|(begun, _)| tries.last() == Some(&begun.index));
    if let Some(error) = last.and_then(|(_, ended)| ended?.error.as_ref()) {
        let text = format!("It ended with {}.", error_in_words(error));
        return Reason::new(format!("{node} failed a request for {lacks}"))
            .because(text, tries.last().copied());
    }

    let text = format!(
        "On a healed network, {} lacked it.",
        counted(tries.len(), "read")
    );
    Reason::new(format!("{node} never returned {lacks}"))
        .because(text, tries.last().copied())
        .because("The workload allows that.", [])
}

pub(crate) fn unanswered(count: usize, first: &SentRequest, history: &History) -> Reason {
    let headline = format!(
        "{} never got a reply, starting with {}",
        counted(count, "request"),
        request(first, history)
    );
    let text = format!(
        "It timed out without a fault (operation {}), and was still unanswered at the end of the run.",
        first.operation
    );
    Reason::new(headline).because(text, [first.operation])
}

pub(crate) fn unusable(
    FailedRequests { count, first, .. }: &FailedRequests,
    history: &History,
) -> Reason {
    let text = format!(
        "{} failed as malformed or not supported, starting with {} (operation {}).",
        counted(*count, "request"),
        request(first, history),
        first.operation
    );
    let reason =
        Reason::new(format!("no `{}` request worked", first.kind)).because(text, [first.operation]);
    let mut pairs = history.pairs().into_iter();
    let operation = pairs.find(|(invoked, _)| invoked.index == first.operation);
    match operation.and_then(|(_, completed)| completed?.error.as_ref()) {
        Some(error) => reason.because(format!("It ended with {}.", error_in_words(error)), []),
        None => reason,
    }
}

/// Describes a request: ``the `add` of 1.204 s at n0``.
fn request(request: &SentRequest, history: &History) -> String {
    let time = history.0.get(request.operation).map_or(0, |op| op.time);
    format!(
        "the `{}` of {} at {}",
        request.kind,
        seconds(time),
        request.node
    )
}
