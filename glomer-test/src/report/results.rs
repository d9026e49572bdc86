//! The results of a run, in Maelstrom's terms.

use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, OpType};
use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::engine::journal::{Counts, Journal};
use glomer_engine::internal::version::{self, Versioned};
use glomer_runtime::sim::Delivery;
use hdrhistogram::Histogram;

use super::failed_operations::Failures;
use crate::checks::finding::Finding;
use crate::checks::verdicts::{Verdicts, WARNINGS, WHY};
use crate::explanation::Explanation;
use crate::explanation::warnings::warnings;
use crate::inquiry::Inquiry;
use crate::judge::{Inconclusive, Trial};

/// Name of the file with the results as JSON.
pub const FILE: &str = "results.json";

/// Version of that file's format.
const VERSION: u64 = 1;

/// A note for a valid run that may have hidden stale reads.
const STALE_READS_MAY_HIDE: &str = "in turn, as under Maelstrom: requests of clients waited \
    behind the latency between nodes, which can hide stale reads; --delivery on-time shows them";

/// The results of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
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
    /// The commands with which warnings end.
    #[doc(hidden)]
    pub commands: Vec<String>,
    /// What a valid verdict would hide. The closing line names it.
    pub caveat: Option<String>,
    /// The stable names of the findings, such as `lost-value`: first of the reasons, then of the caveats.
    pub findings: Vec<&'static str>,
    /// Whether faults kept clients from asking anything, which makes the run inconclusive.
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
    /// Returns the results of a history that no run of Glomer recorded.
    #[doc(hidden)]
    pub fn of_history(
        history: &History,
        checked: &Verdicts,
        why: Explanation,
        warnings: Vec<String>,
    ) -> Results {
        Results {
            validity: checked.validity(),
            map: checked.to_edn(history),
            checked: checked.clone(),
            findings: names(&why, []),
            why,
            warnings,
            commands: Vec::new(),
            caveat: None,
            asked_nothing: false,
            delivery: None,
            messages_per_operation: None,
        }
    }

    /// Writes the warnings, the explanation, the caveat and the verdict to the end of the map.
    #[doc(hidden)]
    pub fn close_map(&mut self) {
        let warnings = Edn::vector(self.warnings.iter().map(String::as_str));
        let last = [
            (WARNINGS, (!self.warnings.is_empty()).then_some(warnings)),
            (WHY, self.why.to_edn()),
            ("delivery", self.delivery.map(Edn::from)),
            (
                "findings",
                (!self.findings.is_empty()).then(|| Edn::vector(self.findings.iter().copied())),
            ),
            ("caveat", self.caveat.as_deref().map(Edn::from)),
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

impl Results {
    /// Writes a trial in Maelstrom's terms. The map still lacks [its end](Results::close_map).
    pub(super) fn new(inquiry: &Inquiry, why: Explanation) -> Results {
        let trial = &inquiry.trial;
        let Trial {
            run, plan, checked, ..
        } = trial;
        // If a guarantee was violated after the main phase, the figures refer to later entries.
        let whole = run
            .epilogue
            .refuted
            .as_ref()
            .map(|_| History(run.entries().cloned().collect()));
        let shown = |verdict: &Verdict| verdict.to_edn(whole.as_ref().unwrap_or(&run.history));
        let mut map = Edn::map([
            ("exceptions", shown(&checked.exceptions)),
            ("stats", shown(&checked.stats)),
            ("availability", shown(&checked.availability)),
            ("net", net(&run.journal, invocations(run))),
            ("workload", shown(&checked.workload)),
            timing(&run.timing, inquiry.unrepeatable.as_deref()),
            ("seed", trial.seed.into()),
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
        if let Some(problem) = &run.problem {
            map.insert("problem", problem.to_edn());
        }

        let of_checkers: Vec<String> = match &run.epilogue.accepted {
            Some(warnings) => warnings.clone(),
            None => checked.warnings().map(str::to_owned).collect(),
        };
        let further = inquiry.further.clone().unwrap_or_default();
        let all = [
            inquiry.warnings.clone(),
            run.warnings.clone(),
            of_checkers,
            warnings(trial),
            further.warnings,
        ];
        let hides = trial.validity() == Validity::True
            && !plan.latency.mean().is_zero()
            && plan.delivery == Delivery::InTurn
            && plan.workload.stale_reads_matter();
        Results {
            warnings: all.concat(),
            checked: checked.clone(),
            validity: trial.validity(),
            findings: names(&why, trial.at(&trial.judgement.caveats)),
            why,
            commands: further.commands,
            caveat: None,
            asked_nothing: trial.judgement.inconclusive == Some(Inconclusive::Outage)
                && !trial.answers.failed.is_empty(),
            delivery: hides.then_some(STALE_READS_MAY_HIDE),
            messages_per_operation: messages_per_operation(run),
            map,
        }
    }
}

/// Returns the names of reasons and caveats, each once.
fn names<'a>(
    why: &Explanation,
    caveats: impl IntoIterator<Item = &'a Finding>,
) -> Vec<&'static str> {
    let caveats = caveats.into_iter().map(|caveat| caveat.name().as_str());
    let mut seen = BTreeSet::new();
    let all = why.reasons().iter().map(Reason::name).chain(caveats);
    all.filter(|name| seen.insert(*name)).collect()
}

impl Verdicts {
    /// Returns the map for the results.
    pub fn to_edn(&self, record: &History) -> Edn {
        let parts = self.parts().into_iter();
        let mut map = Edn::map(parts.map(|(name, verdict)| (name, verdict.to_edn(record))));
        let warnings = Edn::vector(self.warnings());
        if warnings != Edn::Vector(Vec::new()) {
            map.insert(WARNINGS, warnings);
        }
        if let Some(why) = Explanation::of_history(self.by_importance()).to_edn() {
            map.insert(WHY, why);
        }
        map.insert("valid?", self.validity().into());
        map
    }
}

/// Returns the messages between nodes per operation, if the run has both.
pub fn messages_per_operation(run: &Run) -> Option<f64> {
    if lacks_messages(run) {
        return None;
    }
    per_operation(run.journal.servers(), invocations(run))
}

/// Returns the bytes of their bodies per operation.
pub fn bytes_per_operation(run: &Run) -> f64 {
    run.journal.server_bytes() as f64 / invocations(run).max(1) as f64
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
    let clients = journal.clients();
    let servers = journal.servers();
    let mut all = clients;
    all.sent += servers.sent;
    all.received += servers.received;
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
fn timing(timing: &Timing, unrepeatable: Option<&str>) -> (&'static str, Edn) {
    match timing {
        Timing::Real { lateness: how_late } => ("lateness", lateness(how_late)),
        Timing::Virtual {
            turn_latency,
            turns,
            ..
        } => {
            let max = Edn::from(turn_latency.as_secs_f64() * 1_000.0);
            let mut clock = Edn::map([
                ("time", Edn::kw("virtual")),
                ("turn-latency-ms", Edn::vector([0.0.into(), max])),
                ("turns", (*turns).into()),
            ]);
            if let Some(why) = unrepeatable {
                clock.insert("unrepeatable", why.into());
            }
            ("clock", clock)
        }
        _ => ("clock", Edn::map([("time", Edn::kw("real"))])),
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
