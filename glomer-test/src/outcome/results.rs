//! The results of a run, in Maelstrom's terms.

use std::collections::BTreeSet;
use std::process::ExitCode;

use hdrhistogram::Histogram;

pub use super::expectations::Expectations;
use super::explanation::Explanation;
use super::failures::Failures;
use super::verdicts::{Verdicts, WARNINGS, WHY, check_history, with_verdict};
use super::{inconclusive, silent_nodes};
use crate::drivers::run::{Run, Timing};
use crate::edn::Edn;
use crate::engine::journal::{Counts, Journal};
use crate::engine::problem::Problem;
use crate::history::OpType;
use crate::internal::Subject;
use crate::internal::{VerdictExt, without_numbers};
use crate::verdict::{Reason, Validity, Verdict, merge_validity};
use glomer_engine::internal::version::{self, Versioned};

/// Exit code for wrong usage, and for runs that could not be completed.
pub const FAILURE: u8 = 255;

/// Name of the file with the results as JSON.
pub const FILE: &str = "results.json";

/// Version of that file's format.
const VERSION: u64 = 1;

/// Explains why a run shows nothing.
const ASKED_NOTHING: &str = "Each time, faults had stopped the node or had left it without a majority \
    of the nodes, or it replied that it was not available yet. So the run shows nothing.";

/// A note for a valid run that may have hidden stale reads.
const STALE_READS_MAY_HIDE: &str = "in turn, as under Maelstrom: requests of clients waited \
    behind the latency between nodes, which can hide stale reads; --delivery on-time shows them";

/// The results of a run.
#[derive(Clone, Debug)]
pub struct Results {
    /// Verdicts of the checkers.
    pub checked: Verdicts,
    /// Verdict of the run.
    pub validity: Validity,
    /// Explanation of the verdict.
    pub why: Explanation,
    /// Warnings, which do not affect the verdict: first those of the run, then those of the
    /// checkers.
    pub warnings: Vec<String>,
    /// Whether faults kept clients from asking anything, so that the run shows nothing.
    pub asked_nothing: bool,
    /// How messages were delivered, if that may have hidden stale reads.
    pub delivery: Option<&'static str>,
    /// Messages between nodes per operation.
    pub messages_per_operation: Option<f64>,
    /// The map that the command prints: Maelstrom's keys in Maelstrom's order, then further keys,
    /// then the verdict.
    pub map: Edn,
}

impl Results {
    /// Adds a sentence to the most important reason.
    pub(crate) fn explain(&mut self, sentence: &str, subject: Subject) {
        self.why.explain(sentence, Some(subject));
        if let Some(why) = self.why.to_edn() {
            self.map.insert(WHY, why);
        }
    }

    /// Writes the warnings, the explanation and the verdict to the end of the map.
    #[doc(hidden)]
    pub fn update_map(&mut self) {
        let warnings = Edn::vector(self.warnings.iter().map(String::as_str));
        let last = [
            (WARNINGS, (!self.warnings.is_empty()).then_some(warnings)),
            (WHY, self.why.to_edn()),
            (
                "delivery",
                self.delivery
                    .filter(|_| self.validity == Validity::True)
                    .map(Edn::from),
            ),
            ("valid?", Some(self.validity.into())),
        ];
        for (key, value) in last {
            if let Edn::Map(entries) = &mut self.map {
                entries.retain(|(known, _)| known.name() != Some(key));
            }
            if let Some(value) = value {
                self.map.insert(key, value);
            }
        }
    }

    /// Writes the figures of the run's clock to the map again.
    #[doc(hidden)]
    pub fn set_timing(&mut self, of_run: &Timing) {
        let (key, figures) = timing(of_run);
        self.map.insert(key, figures);
    }

    /// Returns the operations that the reasons refer to, as indices in the schedule of the run.
    pub(crate) fn operations_of_reasons(&self, run: &Run) -> BTreeSet<usize> {
        let reasons = self.why.reasons().iter();
        let of_reasons: BTreeSet<usize> = reasons.flat_map(Reason::operations).copied().collect();
        let invoked = run.history.client_ops();
        let invoked = invoked.filter(|op| op.kind == OpType::Invoke);
        // Later operations belong to the final phase.
        let scheduled = invoked.take(run.schedule.operations.len()).enumerate();
        let found = scheduled.filter(|(_, op)| of_reasons.contains(&op.index));
        found.map(|(place, _)| place).collect()
    }
}

/// Returns the content of the file with the results.
///
/// # Errors
/// If a number has no form in JSON.
pub(crate) fn json(map: &Edn) -> serde_json::Result<String> {
    serde_json::to_string_pretty(&Versioned {
        version: VERSION,
        object: map,
    })
}

/// Reads the verdict from the content of that file.
///
/// # Errors
/// If the content is not JSON, or a newer version of Glomer wrote it in a newer format.
pub fn validity(json: &str) -> serde_json::Result<Option<Validity>> {
    version::check(json, VERSION)?;
    Ok(Validity::of(&Edn::from_json(json)?))
}

/// Returns the results of the checkers for a run, before the rules of the judge apply.
pub fn check_run(run: &Run, expected: &Expectations) -> Results {
    let (workload, availability) = (&expected.workload, expected.availability);
    let mut checked = match run.journal.verdict() {
        Some(verdict) => with_verdict(
            verdict.clone(),
            &run.history,
            availability.or_else(|| workload.availability()),
        ),
        None => check_history(workload, &expected.setting, &run.history, availability),
    };
    if run.lacks_final_phase {
        checked.workload = checked.workload.without_final_phase();
    }
    let mut verdicts = vec![checked.validity()];
    let shown = |verdict: &Verdict| verdict.to_edn(&run.history);
    let mut map = Edn::map([
        ("exceptions", shown(&checked.exceptions)),
        ("stats", shown(&checked.stats)),
        ("availability", shown(&checked.availability)),
        ("net", net(&run.journal, invocations(run))),
        ("workload", shown(&checked.workload)),
        timing(&run.timing),
        ("seed", expected.seed.into()),
    ]);
    if lacks_messages(run) {
        map.remove("net");
    }
    if let Some(failures) = Failures::of(&run.history).to_edn() {
        map.insert("failures", failures);
    }
    if let Some(errors) = run.node_errors.to_edn() {
        map.insert("node-errors", errors);
    }
    let of_run = run.warnings.iter().cloned();
    let of_checkers = checked.warnings().map(str::to_owned);
    let of_nodes = silent_nodes::unread(&run.history, expected);
    let warnings: Vec<String> = of_run.chain(of_checkers).chain(of_nodes).collect();
    if let Some(problem) = &run.problem {
        map.insert("problem", problem.to_edn());
        verdicts.push(if problem.is_violation() {
            Validity::False
        } else {
            Validity::Unknown
        });
    }
    let asked_nothing = inconclusive::asked_nothing(run, &checked, expected);
    let validity = if asked_nothing {
        Validity::Unknown
    } else {
        merge_validity(verdicts)
    };
    let mut why = Explanation::of_run(
        checked.by_importance(),
        run,
        workload,
        &expected.setting,
        &expected.faults,
    );
    if asked_nothing {
        why.explain(ASKED_NOTHING, None);
    }
    let hides = expected.stale_reads_may_hide && validity == Validity::True;
    let mut results = Results {
        checked,
        validity,
        why,
        warnings,
        asked_nothing,
        delivery: hides.then_some(STALE_READS_MAY_HIDE),
        messages_per_operation: per_operation(run.journal.servers(), invocations(run))
            .filter(|_| !lacks_messages(run)),
        map,
    };
    results.update_map();
    results
}

/// Returns the failures in the verdicts with this validity: a text, and the reason if the verdict
/// has one. Runs that fail in the same way have the same texts.
pub(crate) fn failures<'a>(
    verdicts: impl IntoIterator<Item = (&'static str, &'a Verdict)>,
    validity: Validity,
) -> Vec<(String, Option<&'a Reason>)> {
    let mut failures = Vec::new();
    if validity == Validity::True {
        return failures;
    }
    for (part, verdict) in verdicts {
        if verdict.validity() != validity {
            continue;
        }
        let reasons = verdict.reasons().iter();
        let mut texts: Vec<(String, Option<&Reason>)> = reasons
            .map(|reason| (reason.kind(), Some(reason)))
            .collect();
        if texts.is_empty() {
            texts.push((failed_figures(verdict).join(", "), None));
        }
        let unknown = match validity {
            Validity::Unknown => "unknown: ",
            _ => "",
        };
        failures.extend(texts.into_iter().map(|(text, reason)| {
            let colon = if text.is_empty() { "" } else { ": " };
            (format!("{unknown}{part}{colon}{text}"), reason)
        }));
    }
    failures
}

/// The figures of checkers that name a failure, unless they are empty or 0.
const FAILURE_FIGURES: [&str; 5] = [
    "anomaly-types",
    "bad-error-types",
    "lost-count",
    "duplicated-count",
    "stale-count",
];

/// Returns the failures that the figures of a verdict name.
fn failed_figures(verdict: &Verdict) -> Vec<String> {
    let mut names = Vec::new();
    let figures = verdict.figures().iter();
    for (name, value) in figures.filter(|(name, _)| FAILURE_FIGURES.contains(&&**name)) {
        match value {
            Edn::Int(count) if *count > 0 => {
                names.push(name.trim_end_matches("-count").to_owned());
            }
            Edn::Vector(items) | Edn::List(items) | Edn::Set(items) => {
                names.extend(items.iter().map(|item| without_numbers(&item.to_string())));
            }
            _ => {}
        }
    }
    names
}

/// The ending of a run or a check, from best to worst, with its exit code.
///
/// | code | ending |
/// | --- | --- |
/// | 0 | valid |
/// | 1 | invalid: an anomaly, or a node that broke the protocol |
/// | 2 | unknown: no anomaly, but not everything could be checked |
/// | 255 | wrong usage, or a run that was cut short: a node crashed, did not start or did not answer its `init`, or the user interrupted |
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// No anomaly was found.
    Valid,
    /// No anomaly was found, but not everything could be checked.
    Unknown,
    /// An anomaly was found, or a node broke the protocol.
    Invalid,
    /// The run could not be completed, for any other reason.
    Broken,
}

impl Ending {
    /// The exit codes, for the help text.
    pub const EXIT_CODES: &str = "Exit codes: 0 valid, 1 invalid (an anomaly, or a node that \
        broke the protocol), 2 unknown, 255 wrong usage or a run that was cut short";

    /// Returns the ending for the problem that ended the run early, if any, and the verdict.
    pub fn of(problem: Option<&Problem>, validity: Validity) -> Ending {
        match (problem, validity) {
            (Some(problem), _) if !problem.is_violation() => Ending::Broken,
            (_, Validity::True) => Ending::Valid,
            (_, Validity::Unknown) => Ending::Unknown,
            (_, Validity::False) => Ending::Invalid,
        }
    }

    /// Returns the last line of the output: the words of Maelstrom, if it has any, without its faces,
    /// whose characters many fonts lack.
    pub fn closing_line(self) -> &'static str {
        match self {
            Ending::Valid => "Everything looks good!",
            Ending::Unknown => "Errors occurred during analysis, but no anomalies found.",
            Ending::Invalid => "Analysis invalid!",
            Ending::Broken => "The run could not be completed.",
        }
    }

    /// Returns the exit code.
    pub fn exit_code(self) -> ExitCode {
        match self {
            Ending::Valid => ExitCode::SUCCESS,
            Ending::Invalid => ExitCode::from(1),
            Ending::Unknown => ExitCode::from(2),
            Ending::Broken => ExitCode::from(FAILURE),
        }
    }
}

fn invocations(run: &Run) -> usize {
    let ops = run.history.client_ops();
    ops.filter(|op| op.kind == OpType::Invoke).count()
}

/// Returns whether a run has a history but not its messages, as a folder of Maelstrom does.
fn lacks_messages(run: &Run) -> bool {
    run.journal.total() == 0 && invocations(run) > 0
}

fn per_operation(these: Counts, invocations: usize) -> Option<f64> {
    (invocations > 0).then(|| these.sent as f64 / invocations as f64)
}

/// Returns the figures of the network, as Maelstrom's `net.checker` counts them.
fn net(journal: &Journal, invocations: usize) -> Edn {
    let (clients, servers) = (journal.clients(), journal.servers());
    let all = Counts {
        sent: clients.sent + servers.sent,
        received: clients.received + servers.received,
    };
    let counts = |counts: Counts| {
        Edn::map([
            ("send-count", counts.sent.into()),
            ("recv-count", counts.received.into()),
            ("msg-count", counts.sent.into()),
        ])
    };
    let with_rate = |these: Counts| {
        let mut map = counts(these);
        if let Some(rate) = per_operation(these, invocations) {
            map.insert("msgs-per-op", Edn::float32(rate as f32));
        }
        map
    };
    Edn::map([
        ("all", with_rate(all)),
        ("clients", counts(clients)),
        ("servers", with_rate(servers)),
        ("valid?", true.into()),
    ])
}

/// Returns the figures for real or virtual time.
fn timing(timing: &Timing) -> (&'static str, Edn) {
    match timing {
        Timing::Real { lateness: how_late } => ("lateness", lateness(how_late)),
        Timing::Elsewhere => ("clock", Edn::map([("time", Edn::kw("real"))])),
        Timing::Virtual {
            turn_latency,
            turns,
            unrepeatable,
        } => {
            let most = Edn::from(turn_latency.as_secs_f64() * 1_000.0);
            let mut clock = Edn::map([
                ("time", Edn::kw("virtual")),
                ("turn-latency-ms", Edn::vector([0.0.into(), most])),
                ("turns", (*turns).into()),
            ]);
            if let Some(why) = unrepeatable {
                clock.insert("unrepeatable", why.as_str().into());
            }
            ("clock", clock)
        }
    }
}

/// Returns the delays with which messages reached nodes, in milliseconds.
fn lateness(histogram: &Histogram<u64>) -> Edn {
    let ms = |micros: u64| Edn::from(micros as f64 / 1_000.0);
    Edn::map([
        ("count", histogram.len().into()),
        ("p50-ms", ms(histogram.value_at_quantile(0.5))),
        ("p99-ms", ms(histogram.value_at_quantile(0.99))),
        ("max-ms", ms(histogram.max())),
    ])
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::engine::problem::ProblemKind;
    use crate::engine::wire::LineError;

    #[test]
    fn every_problem_and_verdict_has_its_exit_code() {
        let text = String::new;
        let broke_the_protocol = [
            ProblemKind::Line {
                line: text(),
                error: LineError::NotJson(text()),
            },
            ProblemKind::Stranger {
                line: text(),
                field: "dest",
                name: text(),
            },
            ProblemKind::LineTooLong { limit: 1 },
        ];
        let cut_short = [
            ProblemKind::Crashed {
                status: text(),
                ready: true,
            },
            ProblemKind::ClosedOutput,
            ProblemKind::NotStarted { error: text() },
            ProblemKind::NoInit {
                after: Duration::ZERO,
                instead: None,
            },
            ProblemKind::InitFailed { answer: text() },
            ProblemKind::SetupFailed {
                request: text(),
                problem: text(),
            },
            ProblemKind::NotReading { waiting: 1 },
            ProblemKind::Flood { bytes: 1 },
            ProblemKind::LargeHistory { limit: 1 },
            ProblemKind::Interrupted,
        ];
        let code = |kind: Option<&ProblemKind>, verdict: Validity| {
            let problem = kind.map(|kind| Problem::of("n1", kind.clone()));
            Ending::of(problem.as_ref(), verdict).exit_code()
        };
        let verdicts = [
            (Validity::True, 0),
            (Validity::False, 1),
            (Validity::Unknown, 2),
        ];
        for (verdict, expected) in verdicts {
            assert_eq!(code(None, verdict), ExitCode::from(expected));
            for kind in &cut_short {
                assert_eq!(code(Some(kind), verdict), ExitCode::from(255), "{kind:?}");
            }
        }
        for kind in &broke_the_protocol {
            assert_eq!(
                code(Some(kind), Validity::False),
                ExitCode::from(1),
                "{kind:?}"
            );
        }
    }
}
