//! Collects the anomalies that `adya` and the sibling modules find, and turns them into a verdict.

use std::collections::{BTreeMap, BTreeSet};

use super::adya_conversion::{self, to_elle, to_evidence};
use super::sessions::{self, Guarantee};
use super::transactions::Entry;
use super::txn_history::TxnHistory;
use super::why::{self, Case, Dependency, Evidence, Sentence};
use super::witness::{Refutation, Searched, Unproved};
use super::{crossed, internal, recency, short_cycles, timeouts};
use crate::checker::ConsistencyModel;
use crate::edn::Edn;
use crate::history::Excerpt;
use crate::verdict::internal::VerdictExt;
use crate::verdict::{Lack, Reason, Validity, Verdict};
use crate::words::{entry, entry_index};

/// The anomaly of a history in which no transaction depends on another.
pub(super) const EMPTY: &str = "empty-transaction-graph";
const UNREQUESTED: &str = "unrequested-result";
const ALTERED: &str = "altered-result";

/// Returns the isolation level to check for a model.
///
/// Reads of lists and registers cannot distinguish view-serializable or one-copy serializable
/// histories from conflict-serializable ones. Session serializability adds the order of each
/// client's transactions.
pub(super) fn isolation_of(model: &'static str) -> &'static str {
    match model {
        "1SR" | "view-serializable" => "serializable",
        "session-serializable" => "strong-session-serializable",
        other => other,
    }
}

/// Returns whether any of the models forbids an anomaly.
pub fn any_forbids(models: &[ConsistencyModel], anomaly: &str) -> bool {
    let names = models.iter().map(|model| isolation_of(model.name()));
    let names: Vec<&str> = names.collect();
    adya::model::prohibited_by(&names).contains(anomaly)
}

/// The anomalies of a history, and the models that they violate.
pub(super) struct Findings {
    pub(super) valid: Validity,
    /// The anomalies by type.
    pub(super) anomalies: BTreeMap<String, Edn>,
    not: BTreeSet<String>,
    also_not: BTreeSet<String>,
    /// The first case of each anomaly, the most important first.
    cases: Vec<Case>,
    /// The models that could not be checked.
    unchecked: Vec<&'static str>,
    unproved: Unproved,
    /// Whether any anomaly violates an isolation level.
    found_by_isolation: bool,
    /// The anomalies that Elle accepts.
    pub(super) accepted_by_elle: Vec<String>,
}

impl Default for Findings {
    fn default() -> Self {
        Self {
            valid: Validity::True,
            anomalies: BTreeMap::new(),
            not: BTreeSet::new(),
            also_not: BTreeSet::new(),
            cases: Vec::new(),
            unchecked: Vec::new(),
            unproved: Unproved::default(),
            found_by_isolation: false,
            accepted_by_elle: Vec::new(),
        }
    }
}

impl Findings {
    /// Checks each model, except those that another one implies.
    pub(super) fn new(
        txns: &TxnHistory<'_>,
        workload: adya::Workload,
        models: &[ConsistencyModel],
        searched: &Searched,
    ) -> Self {
        let is_implied = |model: &&ConsistencyModel| {
            let mut others = models.iter().filter(|other| other != model);
            others.any(|other| adya::model::implied_models(&[other.name()]).contains(model.name()))
        };
        let names = models.iter().filter(|model| !is_implied(model));
        let names = BTreeSet::from_iter(names.map(|model| model.name()));
        let mut findings = Self::default();
        for name in names {
            match Guarantee::named(name) {
                Some(guarantee) => findings.add_sessions(txns, name, guarantee),
                None => findings.add(Self::isolation(
                    txns,
                    workload,
                    isolation_of(name),
                    searched,
                )),
            }
        }
        findings
    }

    /// Checks an isolation level.
    fn isolation(
        txns: &TxnHistory<'_>,
        workload: adya::Workload,
        model: &'static str,
        searched: &Searched,
    ) -> Self {
        let (report, short) = adya_conversion::check(txns, workload, model, searched);
        let shown = short
            .iter()
            .map(|(kind, found)| (kind.clone(), found.iter().map(to_elle).collect()));
        let mut found: BTreeMap<String, Vec<Edn>> = shown.collect();
        let before: BTreeSet<String> = found.keys().cloned().collect();

        let prohibited = adya::model::prohibited_by(&[model]);
        found.remove("internal");
        for (kind, cases) in [
            ("internal", internal::cases(txns)),
            ("G1b", txns.intermediate_reads()),
        ] {
            if prohibited.contains(kind) && !cases.is_empty() {
                found.entry(kind.to_owned()).or_default().extend(cases);
            }
        }
        let cases = cases(txns, &short, &found, &prohibited);
        let kinds: BTreeSet<String> = found.keys().cloned().collect();
        let (not, also_not) = if kinds == before {
            (
                report.not.into_iter().collect(),
                report.also_not.into_iter().collect(),
            )
        } else {
            let kinds: Vec<&str> = kinds.iter().map(String::as_str).collect();
            adya::model::boundary(&kinds)
        };
        let mut valid = match (kinds.is_empty(), kinds.is_disjoint(&prohibited)) {
            (true, _) => Validity::True,
            (false, true) => Validity::Unknown,
            (false, false) => Validity::False,
        };

        // Reasons always have short cycles. The results keep Elle's, unless those miss an anomaly.
        if short.keys().all(|kind| report.anomalies.contains_key(kind)) {
            for (kind, cycles) in &report.anomalies {
                if short_cycles::order(kind).is_some() {
                    found.insert(kind.clone(), cycles.iter().map(to_elle).collect());
                }
            }
        }

        let unchecked = prohibited.is_empty().then_some(model);
        if unchecked.is_some() {
            valid = valid.max(Validity::Unknown);
        }
        Self {
            valid,
            anomalies: found
                .into_iter()
                .map(|(kind, cases)| (kind, Edn::List(cases)))
                .collect(),
            not,
            also_not,
            cases,
            unchecked: unchecked.into_iter().collect(),
            found_by_isolation: !kinds.is_empty(),
            ..Self::default()
        }
    }

    /// Adds the findings for another model.
    fn add(&mut self, other: Self) {
        self.valid = self.valid.max(other.valid);
        for case in other.cases {
            if !self.anomalies.contains_key(&case.kind) {
                self.cases.push(case);
            }
        }
        self.cases.sort_by_key(|case| why::rank(&case.kind));
        self.anomalies.extend(other.anomalies);
        self.not.extend(other.not);
        self.also_not.extend(other.also_not);
        let also_not = &self.also_not;
        self.not.retain(|model| !also_not.contains(model));
        self.unchecked.extend(other.unchecked);
        self.found_by_isolation |= other.found_by_isolation;
    }

    /// Checks a model of sessions or of single operations, and adds the findings.
    fn add_sessions(&mut self, txns: &TxnHistory<'_>, name: &'static str, guarantee: Guarantee) {
        let mut found = Self::default();
        // No order explains a read of a value that never existed.
        for (kind, cases) in [
            ("G1a", txns.aborted_reads()),
            ("duplicate-elements", txns.duplicates()),
        ] {
            if let Some((first, _)) = cases.first() {
                let first = Evidence::Text(first.clone());
                let cases = cases.iter().map(|(_, case)| case.clone());
                found.rule_out(name, kind, cases, first);
            }
        }
        match sessions::search(txns, guarantee) {
            sessions::Found::Nothing => {}
            sessions::Found::TooMuch => {
                found.valid = found.valid.max(Validity::Unknown);
                found.unchecked.push(name);
            }
            sessions::Found::Cycle(ends, steps) => {
                let kind = format!("{name}-violation");
                let shown = shown_cycle(&kind, &ends, &steps);
                let what = match (steps.is_empty(), ends.first()) {
                    (true, Some(end)) => {
                        let text = format!("T{end} does not see its own writes");
                        Evidence::Text(Sentence::new(text, ends, None))
                    }
                    _ => Evidence::Cycle(steps),
                };
                found.rule_out(name, &kind, std::iter::once(shown), what);
            }
        }
        if found.valid == Validity::True && txns.oks().flat_map(Entry::reads).next().is_none() {
            found.valid = Validity::Unknown;
            let kind = EMPTY;
            let text = "no transaction read a value, so the history is inconclusive";
            found.anomalies.insert(kind.to_owned(), Edn::list([text]));
            found.cases.push(Case {
                kind: kind.to_owned(),
                count: 1,
                what: Evidence::Text(Sentence::new(text.to_owned(), Vec::new(), None)),
            });
        }
        self.add(found);
    }

    /// Adds an anomaly that this model forbids.
    pub(super) fn rule_out(
        &mut self,
        model: &str,
        kind: &str,
        cases: impl Iterator<Item = Edn>,
        first: Evidence,
    ) {
        let cases: Vec<Edn> = cases.collect();
        self.valid = Validity::False;
        self.also_not.extend(adya::model::stronger_models(&[model]));
        self.also_not.remove(model);
        self.not.insert(model.to_owned());
        self.cases.push(Case {
            kind: kind.to_owned(),
            count: cases.len(),
            what: first,
        });
        self.anomalies.insert(kind.to_owned(), Edn::List(cases));
    }

    /// Adds reads of values that no transaction wrote.
    pub(super) fn add_unwritten_reads(&mut self, txns: &TxnHistory<'_>) {
        let unwritten = txns.unwritten_reads();
        let Some((ok, mop, value)) = unwritten.first() else {
            return;
        };
        let end = ok.at.index;
        let (wrote, value_key) = match txns.write {
            "append" => ("appended", "element"),
            _ => {
                self.accepted_by_elle.push("unwritten-read".to_owned());
                ("wrote", "value")
            }
        };
        let text = format!(
            "T{end} read key {} as {}, but no transaction {wrote} {} to that key",
            Excerpt(&mop.key),
            Excerpt(&mop.value),
            Excerpt(value)
        );
        let cases = unwritten.iter().map(|(ok, mop, value)| {
            Edn::map([
                ("op", entry(ok.at.index)),
                ("mop", mop.to_edn(txns.write)),
                (value_key, (*value).clone()),
            ])
        });
        self.forbid(
            "unwritten-read",
            cases,
            Evidence::Text(Sentence::new(text, vec![end], Some(&mop.key))),
        );
    }

    /// Adds reads that return old values of registers.
    pub(super) fn add_stale_reads(&mut self, txns: &TxnHistory<'_>) {
        let stale = recency::stale_reads(txns);
        if let Some(first) = stale.first() {
            let model = "strong-snapshot-isolation";
            let kind = "stale-read";
            let first = Evidence::Text(first.sentence.clone());
            let cases = stale.iter().map(|read| read.case.clone());
            self.rule_out(model, kind, cases, first);
            self.accepted_by_elle.push(kind.to_owned());
        }
    }

    /// Adds reads that contradict the own writes of their transaction.
    pub(super) fn add_impossible_reads(
        &mut self,
        txns: &TxnHistory<'_>,
        models: &[ConsistencyModel],
    ) {
        // The models of sessions allow them: they say nothing about a single transaction.
        let is_isolation = |model: &ConsistencyModel| Guarantee::named(model.name()).is_none();
        let impossible = if models.iter().any(is_isolation) {
            internal::impossible(txns)
        } else {
            Vec::new()
        };
        for kind in ["internal", "future-read"] {
            let cases = impossible.iter().filter(|read| read.kind == kind);
            if let Some(first) = cases.clone().next() {
                let first = Evidence::Text(first.sentence.clone());
                self.forbid(kind, cases.map(|read| read.case.clone()), first);
                self.accepted_by_elle.push(kind.to_owned());
            }
        }
    }

    /// Adds a cycle of transactions that read each other's writes.
    pub(super) fn add_crossed_reads(&mut self, txns: &TxnHistory<'_>, models: &[ConsistencyModel]) {
        for (kind, model, with_reads) in [
            ("G0", "read-uncommitted", false),
            ("G1c", "read-committed", true),
        ] {
            // The models of sessions say nothing about the order within a transaction.
            if self.valid != Validity::False
                && any_forbids(models, kind)
                && let Some(steps) = crossed::cycle(txns, with_reads)
            {
                self.add_cycle(model, kind, steps);
            }
        }
    }

    /// Adds a cycle of writes that needs the start of a transaction of unknown outcome.
    pub(super) fn add_early_timeouts(
        &mut self,
        txns: &TxnHistory<'_>,
        models: &[ConsistencyModel],
        searched: &Searched,
    ) {
        for (kind, model, is_real_time) in [
            ("G0-process", "strong-session-read-uncommitted", false),
            ("G0-realtime", "strong-read-uncommitted", true),
        ] {
            if self.valid != Validity::False
                && matches!(searched, Searched::Open(_))
                && any_forbids(models, kind)
                && let Some(steps) = timeouts::cycle(txns, is_real_time)
            {
                self.add_cycle(model, kind, steps);
            }
        }
    }

    /// Adds a cycle that Elle misses.
    fn add_cycle(&mut self, model: &str, kind: &str, steps: Vec<Dependency>) {
        let ends = steps.iter().chain(steps.first()).map(|step| step.from);
        let shown = shown_cycle(kind, &ends.collect::<Vec<usize>>(), &steps);
        self.rule_out(model, kind, std::iter::once(shown), Evidence::Cycle(steps));
        self.accepted_by_elle.push(kind.to_owned());
    }

    /// Adds results of other transactions. `is_accepted` says whether Elle accepts the history.
    pub(super) fn add_unrequested_results(&mut self, txns: &TxnHistory<'_>, is_accepted: bool) {
        let unrequested = txns.unrequested();
        let Some((ok, mop)) = unrequested.first() else {
            return;
        };
        let kind = UNREQUESTED;
        let end = ok.at.index;
        let text = format!(
            "the result of T{end} has `{}`, which is not in the request",
            mop.in_words(txns.write)
        );
        let cases = unrequested.iter().map(|(ok, mop)| {
            Edn::map([("op", entry(ok.at.index)), ("mop", mop.to_edn(txns.write))])
        });
        self.forbid(
            kind,
            cases,
            Evidence::Text(Sentence::new(text, vec![end], Some(&mop.key))),
        );
        if is_accepted {
            self.accepted_by_elle.push(kind.to_owned());
        }
    }

    /// Adds results that omit, repeat or reorder operations. Other tools may log transactions that way on purpose, so
    /// this is only for runs of Glomer. `is_accepted` says whether Elle accepts the history.
    pub(super) fn add_altered_results(&mut self, txns: &TxnHistory<'_>, is_accepted: bool) {
        if self.anomalies.contains_key(UNREQUESTED) {
            return;
        }
        let altered = txns.altered();
        let Some((requested, ok)) = altered.first() else {
            return;
        };
        let end = ok.at.index;
        let text = format!(
            "the request of T{end} was `{}`. Its result must have all these operations, in this order",
            txns.in_words(requested)
        );
        let cases = altered
            .iter()
            .map(|(_, ok)| Edn::map([("op", entry(ok.at.index))]));

        // The other anomalies rest on these results, and would mislead.
        self.cases.clear();
        let first = Evidence::Text(Sentence::new(text, vec![end], None));
        self.forbid(ALTERED, cases, first);
        if is_accepted {
            self.accepted_by_elle.push(ALTERED.to_owned());
        }
    }

    /// Returns a warning if results differ from their requests, unless a reason says so.
    pub(super) fn warning_of_results(&self, txns: &TxnHistory<'_>) -> Option<String> {
        if self.anomalies.contains_key(ALTERED) {
            return None;
        }
        txns.warning()
    }

    /// Adds the result of the search for an execution that explains the history. An unknown verdict needs
    /// no warning about what remains unproved.
    pub(super) fn add_witness(&mut self, searched: Searched, is_unknown: bool) {
        match searched {
            Searched::Open(unproved) if !is_unknown => self.unproved = unproved,
            Searched::Open(_) | Searched::Proved => {}
            Searched::Refuted(Refutation { model, evidence }) => {
                let kind = format!("{model}-violation");
                let shown = shown_proof(&kind, &evidence);
                self.rule_out(model, &kind, std::iter::once(shown), evidence);
                self.accepted_by_elle.push(kind);
            }
        }
    }

    /// Adds an anomaly that no model allows.
    fn forbid(&mut self, kind: &str, cases: impl Iterator<Item = Edn>, first: Evidence) {
        let weakest = "read-uncommitted";
        self.valid = Validity::False;
        self.also_not = adya::model::stronger_models(&[weakest]);
        self.also_not.remove(weakest);
        self.not = BTreeSet::from([weakest.to_owned()]);
        let cases: Vec<Edn> = cases.collect();
        let first = Case {
            kind: kind.to_owned(),
            count: cases.len(),
            what: first,
        };
        self.cases.insert(0, first);
        self.anomalies.insert(kind.to_owned(), Edn::List(cases));
    }

    /// Adds the reasons to the verdict. A valid one becomes unknown if the search gave up.
    pub(super) fn because(
        &self,
        verdict: Verdict,
        txns: &TxnHistory<'_>,
        describe: &dyn Fn(&Case) -> Reason,
    ) -> Verdict {
        if verdict.validity() == Validity::True || verdict.error().is_some() {
            let given_up = self.unproved.given_up.iter().cloned();
            return given_up.fold(verdict, Verdict::given_up);
        }
        let future_read = if self.found_by_isolation {
            future_read(txns, &self.cases)
        } else {
            None
        };
        // The order of versions assumes that a transaction writes after its reads of a key.
        let is_reliable = |case: &&Case| {
            let is_inferred =
                matches!(case.what, Evidence::Cycle(_)) || case.kind == "cyclic-versions";
            future_read.is_none() || !is_inferred
        };
        let found = self.cases.iter();
        let found = found.filter(|case| self.anomalies.contains_key(&case.kind));
        // A history with an anomaly does show something.
        let found = found.filter(|case| case.kind != EMPTY || self.lacks_dependencies());
        let shown = future_read.iter().chain(found.filter(is_reliable));
        let is_accepted = self.is_accepted_by_elle();
        let reasons = shown.map(|case| {
            let reason = describe(case);
            if is_accepted {
                reason.accepted_by_maelstrom()
            } else {
                reason
            }
        });
        reasons.fold(verdict, Verdict::because)
    }

    /// Returns whether Elle, and so Maelstrom, finds none of the anomalies.
    pub(super) fn is_accepted_by_elle(&self) -> bool {
        let mut kinds = self.anomalies.keys();
        kinds.all(|kind| self.accepted_by_elle.contains(kind))
    }

    /// Returns whether the only anomaly is that no transaction depends on another.
    fn lacks_dependencies(&self) -> bool {
        self.anomalies.keys().eq([EMPTY])
    }

    /// Returns the validity for registers. As in Maelstrom, every anomaly of an isolation level
    /// makes the history invalid, even if the models allow it.
    pub(super) fn register_validity(&self) -> Validity {
        match (self.anomalies.is_empty(), self.found_by_isolation) {
            (true, _) if self.unchecked.is_empty() => Validity::True,
            (true, _) => Validity::Unknown,
            (false, true) if !self.lacks_dependencies() => Validity::False,
            (false, _) => self.valid,
        }
    }

    /// Returns warnings for models that were not checked.
    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        let unchecked = self.unchecked.iter().map(|model| {
            format!(
                "the checker could not decide whether the history is {model}, so the verdict is \
                 unknown at best"
            )
        });
        let unproved = if self.anomalies.is_empty() {
            self.unproved.inexact.as_slice()
        } else {
            &[]
        };
        unchecked.chain(unproved.iter().cloned())
    }

    pub(super) fn verdict(&self, valid: Validity) -> Verdict {
        let types = self.anomalies.keys().map(Edn::kw);
        let mut verdict = Verdict::new(valid).figure("anomaly-types", Edn::list(types));
        if self.lacks_dependencies() {
            verdict = verdict.lacking(Lack::Dependencies);
        }
        if self.anomalies.is_empty() {
            return verdict.figure("anomalies", Edn::Nil);
        }
        verdict
            .figure("anomalies", Edn::map(self.anomalies.clone()))
            .figure("not", names(&self.not))
            .figure("also-not", names(&self.also_not))
    }
}

/// Returns a cycle that was found without `adya`, in the form of Elle.
fn shown_cycle(kind: &str, ends: &[usize], steps: &[Dependency]) -> Edn {
    let steps = steps.iter().map(|step| {
        Edn::map([
            ("type", Edn::kw(&step.relation)),
            ("why", step.why.as_str().into()),
        ])
    });
    Edn::map([
        ("cycle", Edn::vector(ends.iter().map(|end| entry(*end)))),
        ("steps", Edn::list(steps)),
        ("type", Edn::kw(kind)),
    ])
}

fn shown_proof(kind: &str, evidence: &Evidence) -> Edn {
    match evidence {
        Evidence::Proof(orders, steps) => {
            let ends: Vec<usize> = steps
                .iter()
                .chain(steps.first())
                .map(|step| step.from)
                .collect();
            let mut shown = shown_cycle(kind, &ends, steps);
            shown.insert(
                "write-orders",
                Edn::list(orders.iter().map(|order| order.argument.text.as_str())),
            );
            shown
        }
        Evidence::Text(sentence) => Edn::map([("explanation", Edn::from(sentence.text.as_str()))]),
        Evidence::Cycle(_) | Evidence::Reads(..) => Edn::Nil,
    }
}

/// Returns the first read of a transaction's own later write, unless `known` has it. Elle reports
/// such a read as a cycle.
fn future_read(txns: &TxnHistory<'_>, known: &[Case]) -> Option<Case> {
    let kind = "future-read";
    if txns.write == "append" || known.iter().any(|case| case.kind == kind) {
        return None;
    }
    let mut reads = internal::impossible(txns);
    reads.retain(|read| read.kind == kind);
    let first = reads.first()?;
    Some(Case {
        kind: kind.to_owned(),
        count: reads.len(),
        what: Evidence::Text(first.sentence.clone()),
    })
}

/// Returns the first case of each anomaly. If the models prohibit any of them, returns only those.
fn cases(
    txns: &TxnHistory<'_>,
    anomalies: &BTreeMap<String, Vec<adya::Anomaly>>,
    found: &BTreeMap<String, Vec<Edn>>,
    prohibited: &BTreeSet<String>,
) -> Vec<Case> {
    let mut cases: Vec<Case> = found
        .iter()
        .map(|(kind, cases)| {
            let theirs = if kind == "internal" { None } else { anomalies.get(kind) };
            Case {
                kind: kind.clone(),
                count: cases.len(),
                what: match theirs.and_then(|theirs| theirs.first()) {
                    Some(_) if kind == EMPTY => {
                        let text = "No dependencies could be inferred between transactions, so the \
                                    history says nothing about isolation. Let clients read the keys \
                                    that other transactions wrote";
                        Evidence::Text(Sentence::new(text.to_owned(), Vec::new(), None))
                    }
                    Some(anomaly) => to_evidence(anomaly),
                    None => local_evidence(txns, &cases[0]),
                },
            }
        })
        .collect();
    if cases.iter().any(|case| prohibited.contains(&case.kind)) {
        cases.retain(|case| prohibited.contains(&case.kind));
    }
    cases.sort_by_key(|case| why::rank(&case.kind));
    cases
}

/// Converts a case that was found without `adya`.
pub(super) fn local_evidence(txns: &TxnHistory<'_>, case: &Edn) -> Evidence {
    let end = |key| case.get(key).and_then(entry_index);
    let Some(reader) = end("op") else {
        let op = Excerpt(case.get("op").unwrap_or(&Edn::Nil));
        return Evidence::Text(Sentence::new(op.to_string(), Vec::new(), None));
    };
    let part = |index| case.get("mop").and_then(|mop| mop.as_seq()?.get(index));
    let key = part(1);
    let value = part(2).unwrap_or(&Edn::Nil);
    let expected = case.get("expected").unwrap_or(&Edn::Nil);
    let read = format!(
        "T{reader} read key {} as {}",
        Excerpt(key.unwrap_or(&Edn::Nil)),
        why::beside(value, expected)
    );
    match end("writer") {
        Some(writer) => {
            // `writer` is the start of the transaction.
            let mut all = txns.transactions().iter();
            let transaction = all.find(|transaction| transaction.invocation.at.index == writer);
            let end = transaction
                .and_then(|transaction| transaction.completion.as_ref())
                .map(|end| end.at.index);
            let writer = end.unwrap_or(writer);
            let text = format!(
                "{read}, which T{writer} was asked to overwrite, but its result does not show that"
            );
            Evidence::Text(Sentence::new(text, vec![reader, writer], key))
        }
        None => {
            let text = format!(
                "{read}, but its own earlier reads and writes imply {}",
                why::beside(expected, value)
            );
            Evidence::Text(Sentence {
                written: case.get("expected").cloned(),
                ..Sentence::new(text, vec![reader], key)
            })
        }
    }
}

/// Returns models by the names that Elle prints.
fn names(models: &BTreeSet<String>) -> Edn {
    let names = BTreeSet::from_iter(
        models
            .iter()
            .map(|name| match name.as_str() {
                name if name == ConsistencyModel::STRICT_SERIALIZABLE.name() => {
                    "strong-serializable"
                }
                name => name,
            })
            .map(Edn::kw),
    );
    Edn::Set(names.into_iter().collect())
}
