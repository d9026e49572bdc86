//! Puts findings into words, after the judge has decided.

use glomer_checkers_core::internal::{Prominence, counted, error_in_words, listed};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::{FailedRequests, Late, SentRequest, Stuck};
use glomer_runtime::Error;

use super::facts::{Fact, tell};
use super::index::{Experiments, Index};
use super::states::with_states;
use super::{incident, outages, seconds, stderr, stuck};
use crate::checks::finding::{Finding, NO_FAILOVER, Requests};
use crate::checks::{FailedCheck, Symptom};

impl Finding {
    /// Returns the sentences for a caveat or a warning, and their subjects.
    pub fn reason(&self, run: &Run, plan: &Plan) -> Reason {
        let experiments = Experiments::default();
        self.told(
            &Index::new(run, plan, &experiments, self.first_symptom()),
            false,
        )
    }

    /// Returns the sentences for *Why*.
    pub(crate) fn explained(&self, index: &Index<'_>) -> Reason {
        self.told(index, true)
    }

    /// Returns the symptom of the node that stopped first. The others may only wait for it.
    pub(crate) fn first_symptom(&self) -> Option<&Symptom> {
        let (Finding::Stuck { symptoms, .. } | Finding::NoFailover { symptoms, .. }) = self else {
            return None;
        };
        symptoms.iter().min_by_key(|symptom| symptom.start())
    }

    /// A caveat keeps the word *stuck*, by which stored warnings and the manual know it.
    fn told(&self, index: &Index<'_>, leads_with_error: bool) -> Reason {
        let Index {
            run,
            plan,
            experiments,
            ..
        } = *index;
        let nodes = plan.setting.nodes.len();
        match self {
            Finding::EarlyEnd {
                problem,
                panic: Some(panic),
                ..
            } => stderr::fatal_reason(panic, problem, run),
            Finding::EarlyEnd { problem, .. } => incident::problem_reason(run, problem),
            Finding::NodeErrors { .. } => incident::errors_reason(run),
            Finding::Panicked(first) => stderr::panics_reason(first, run),
            Finding::Rejected { reason, .. } => Reason::clone(reason),
            Finding::Stuck {
                symptoms,
                requires_progress,
            } => {
                let first = self.first_symptom().expect("a node is stuck");
                let mut facts = stuck::facts(first, symptoms, index);
                facts.extend(requires_progress.then(|| stuck::states(first, index)));
                let refusal = if leads_with_error {
                    stuck::refusal(first, symptoms)
                } else {
                    None
                };
                let reason =
                    Reason::new(refusal.unwrap_or_else(|| stuck::headline(first, symptoms)));
                tell(
                    reason.of_kind(Symptom::name_of_all(symptoms)),
                    facts,
                    run,
                    experiments,
                )
            }
            Finding::NoFailover { failover, symptoms } => {
                let first = self.first_symptom().expect("a node is stuck");
                let mut facts = vec![Fact::CutOff(failover)];
                facts.extend(stuck::facts(first, symptoms, index));
                facts.extend(outages::facts(failover, first, index));
                facts.push(stuck::states(first, index));
                let stuck = stuck::headline(first, symptoms);
                let reason = Reason::new(format!(
                    "the cluster cannot do without {}: {stuck}",
                    failover.node
                ));
                tell(reason.of_kind(NO_FAILOVER), facts, run, experiments)
            }
            Finding::NotReplicated(node) => not_replicated(node),
            Finding::Unanswered { count, first } => unanswered(*count, first, run),
            Finding::Unusable(requests) => unusable(requests, run),
            Finding::Unsettled(check) if run.explains_itself() => {
                incident::assertion_reason(&check.message, "")
            }
            Finding::Unsettled(check) => {
                let origin = format!(" (`eventually` at {}, after the faults ended)", check.place);
                with_states(
                    incident::assertion_reason(&check.message, &origin),
                    &check.states,
                    nodes,
                    Prominence::Main,
                )
            }
            Finding::FailedCheck(check) | Finding::MissedTarget(check) => failed_check(check),
            Finding::IdleInvariant(why) | Finding::UnreadableState(why) => {
                Reason::new(self.name()).because(format!("{}.", why.trim_end_matches('.')), [])
            }
            Finding::NoOperation => {
                Reason::new("clients performed no operation, so the run is inconclusive")
            }
            Finding::Late(value) => late(value),
            Finding::TimedOut { requests, .. } => {
                with_latency(failed(requests, "timed out without a fault"), plan)
            }
            Finding::Refused { requests, .. } => with_latency(
                failed_with_error(requests, "got an error without a fault"),
                plan,
            ),
            Finding::Unfinished(requests) => failed_with_error(requests, "never finished"),
            Finding::Endless(requests) => {
                failed_with_error(requests, "never finished, even on a healed network")
            }
            Finding::CrashReplies(requests) => failed_with_error(requests, "got error 13 (crash)"),
            Finding::Unsupported(requests) => {
                failed(requests, "failed as malformed or not supported")
            }
            Finding::RefusedMessage(index) => {
                let node = &run.unhandled[*index].node;
                let error = &run.unhandled[*index].error;
                let sender = error.sender.as_deref().unwrap_or_default();
                let how = match error.code {
                    Error::NOT_SUPPORTED => "not supported",
                    _ => "malformed",
                };
                Reason::new(format!("{node} refused a message from {sender} as {how}"))
                    .because(format!("It had {error}."), [])
            }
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
            Finding::UnusedOption(name) => {
                Reason::new(format!("no node offered the option `{name}`"))
            }
            Finding::Reported { what, remedy } => {
                remedy.iter().fold(Reason::new(what), |reason, remedy| {
                    reason.because(remedy, [])
                })
            }
            Finding::Stored(_) => Reason::new(self.name()),
        }
    }

    /// Returns the finding as a warning, in one line.
    pub(crate) fn warning(&self, run: &Run, plan: &Plan) -> String {
        let reason = self.reason(run, plan);
        let mut warning = reason.headline().to_owned();
        for line in reason.lines() {
            let mut letters = line.trim_end_matches('.').chars();
            warning.push_str("; ");
            warning.extend(letters.next().map(|first| first.to_ascii_lowercase()));
            warning.extend(letters);
        }
        warning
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

fn late(late: &Late) -> Reason {
    let text = format!(
        "The final read lacked it, which Maelstrom may reject, and a read on a healed network had it at {:.3} s.",
        late.time as f64 / 1e9
    );
    let remedy =
        "To fail such a run and see the cause, set --recovery-time or `Test::recovery_time`.";
    Reason::new(format!("{} was late at {}", late.lacked, late.node))
        .because(text, [])
        .because(remedy, [])
}

fn failed(requests: &Requests, how: &str) -> Reason {
    let Requests {
        count, first, node, ..
    } = requests;
    let f = &first.f;
    let time = first.time as f64 / 1e9;
    let text = format!("The first was the `{f}` of {time:.3} s at {node}.");
    Reason::new(format!("{} {how}", counted(*count, "operation"))).because(text, [first.index])
}

fn failed_with_error(requests: &Requests, how: &str) -> Reason {
    let errors = requests.error.iter();
    errors.fold(failed(requests, how), |reason, error| {
        reason.because(format!("It ended with {}.", error_in_words(error)), [])
    })
}

fn with_latency(reason: Reason, plan: &Plan) -> Reason {
    match plan.latency.mean().as_millis() {
        0 => reason,
        mean => reason.because(
            format!("To rule out the mean latency of {mean} ms, set a lower one."),
            [],
        ),
    }
}

fn not_replicated(
    Stuck {
        node, tries, lacks, ..
    }: &Stuck,
) -> Reason {
    let lacks = lacks.as_deref().unwrap_or("another node's write");
    let text = format!(
        "On a healed network, {} lacked it.",
        counted(tries.len(), "read")
    );
    Reason::new(format!("{node} never returned {lacks}"))
        .because(text, tries.last().copied())
        .because(
            "The workload allows that, but replication seems to be incomplete.",
            [],
        )
}

fn unanswered(count: usize, first: &SentRequest, run: &Run) -> Reason {
    let headline = format!(
        "{} never got a reply, starting with {}",
        counted(count, "request"),
        request(first, run)
    );
    let text = format!(
        "It timed out without a fault (operation {}), and was still unanswered at the end of the run.",
        first.operation
    );
    Reason::new(headline).because(text, [first.operation])
}

fn unusable(FailedRequests { count, first, .. }: &FailedRequests, run: &Run) -> Reason {
    let text = format!(
        "{} failed as malformed or not supported, starting with {} (operation {}).",
        counted(*count, "request"),
        request(first, run),
        first.operation
    );
    let reason =
        Reason::new(format!("no `{}` request worked", first.kind)).because(text, [first.operation]);
    let mut pairs = run.history.pairs().into_iter();
    let operation = pairs.find(|(invoked, _)| invoked.index == first.operation);
    match operation.and_then(|(_, completed)| completed?.error.as_ref()) {
        Some(error) => reason.because(format!("It ended with {}.", error_in_words(error)), []),
        None => reason,
    }
}

/// Describes a request: ``the `add` of 1.204 s at n0``.
fn request(request: &SentRequest, run: &Run) -> String {
    let time = run.history.0.get(request.operation).map_or(0, |op| op.time);
    format!(
        "the `{}` of {} at {}",
        request.kind,
        seconds(time),
        request.node
    )
}
