//! Checks transactions over registers in two steps: one search for a witness, and only if that finds
//! none, a description of the anomalies.

use super::findings::{EMPTY, Findings, any_forbids, local_evidence};
use super::initial::{DELETED, Initial, InitialValues};
use super::transactions::{RegisterOp, transactions, without_ambiguous_reads};
use super::txn_history::TxnHistory;
use super::witness::{self, CompactHistory, Searched};
use super::{forbids_stale_reads, internal, known_models, why, with_reads, without_starts};
use crate::checker::ConsistencyModel;
use crate::edn::Edn;
use crate::history::Excerpt;
use crate::history::typed::TypedHistory;
use crate::verdict::{Validity, Verdict};
use crate::words::counted;

/// The result of the first step.
pub(crate) struct RegisterSearch {
    searched: Searched,
    initial_values: InitialValues,
    /// Whether reads returned initial values that the user did not announce.
    has_defaults: bool,
    models: Vec<ConsistencyModel>,
    /// A model that needs the starts of transactions, which the history lacks.
    undecided: Option<ConsistencyModel>,
}

impl RegisterSearch {
    pub(super) fn new(
        mut history: CompactHistory,
        initial: Initial<'_>,
        models: &[ConsistencyModel],
    ) -> Self {
        let initial_values = InitialValues::extract(&mut history, initial);
        let (models, undecided) = known_models(&history, models);
        Self {
            searched: witness::prove(&history, &models),
            has_defaults: initial == Initial::Unstated && initial_values.are_seen,
            initial_values,
            models,
            undecided,
        }
    }

    /// Returns the verdict, if it needs no words about any transaction.
    pub(crate) fn verdict(&self) -> Option<Verdict> {
        (matches!(self.searched, Searched::Proved) && !self.has_defaults).then(|| {
            let valid = Findings::default().verdict(Validity::True);
            without_starts(valid, self.undecided)
        })
    }

    /// Returns the verdict with its anomalies and warnings.
    pub(crate) fn describe<Txn, Key, Value>(self, history: &TypedHistory<Txn, Txn>) -> Verdict
    where
        Txn: AsRef<[RegisterOp<Key, Value>]>,
        Key: Clone + Into<Edn>,
        Value: Clone + Into<Edn>,
    {
        let transactions = transactions::<Txn, RegisterOp<Key, Value>>(history);
        let whole = TxnHistory::new(&transactions, "w");
        let from_null = self.initial_values.replace_in(&transactions);
        let from_null = from_null.as_ref().map(|all| TxnHistory::new(all, "w"));
        let txns = from_null.as_ref().unwrap_or(&whole);
        let is_proved = matches!(self.searched, Searched::Proved);
        let confusion = if is_proved {
            None
        } else {
            txns.confused_registers()
        };
        let reduced = without_ambiguous_reads(txns.transactions());
        let reduced = reduced.as_ref().map(|rest| TxnHistory::new(rest, "w"));
        let txns = reduced.as_ref().unwrap_or(txns);

        let mut findings = anomalies(txns, &self.models, &self.searched);
        // Elle knows no defaults, so it may miss what they reveal.
        if self.has_defaults && findings.valid == Validity::False && !history.is_foreign() {
            let as_read = anomalies(&whole, &self.models, &self.searched);
            if as_read.is_accepted_by_elle() {
                findings.accepted_by_elle = findings.anomalies.keys().cloned().collect();
            } else {
                findings.accepted_by_elle.clear();
            }
        }
        // A log may begin with data. Nodes begin empty, and have at most one default for all keys.
        let has_garbage = self.has_defaults && self.initial_values.differ && !history.is_foreign();
        if has_garbage && findings.register_validity() != Validity::False {
            findings.add_unwritten_reads(&whole);
        }
        if !history.is_foreign() {
            let is_accepted =
                findings.register_validity() != Validity::False || findings.is_accepted_by_elle();
            findings.add_altered_results(&whole, is_accepted);
        }
        if findings.register_validity() != Validity::False {
            findings.add_witness(self.searched, confusion.is_some());
        }
        let verdict = match (confusion, txns.without_writes()) {
            (Some(confusion), _) if findings.valid != Validity::False => {
                Verdict::unknown(confusion)
            }
            (None, Some(reason)) if findings.anomalies.keys().all(|kind| kind == EMPTY) => {
                Verdict::inconclusive(reason)
            }
            _ => findings.verdict(findings.register_validity()),
        };
        let who = |process| history.node_or_client(process);
        let verdict = findings.because(verdict, txns, &|case| why::reason(case, &whole, &who));

        let mut warnings: Vec<String> = findings.warnings().collect();
        if self.has_defaults && !has_garbage {
            warnings.extend(default_warning(&whole, history.is_foreign()));
        }
        if verdict.validity() == Validity::False && self.initial_values.are_seen && !has_garbage {
            warnings.push("in the reasons, nil stands for the initial value of a key".to_owned());
        }
        if verdict.validity() == Validity::False && self.initial_values.has_deletes {
            warnings.push(format!(
                "in the reasons, :{DELETED} stands for a written nil"
            ));
        }
        warnings.extend(findings.warning_of_results(txns));
        let verdict = warnings.into_iter().fold(verdict, Verdict::warn);
        let is_read = |op: &RegisterOp<Key, Value>| matches!(op, RegisterOp::Read(..));
        let verdict = without_starts(verdict, self.undecided);
        with_reads(verdict, history, |txn| txn.as_ref().iter().any(is_read))
    }
}

/// Finds Elle's anomalies, and if there are none, those that Elle misses.
fn anomalies(txns: &TxnHistory<'_>, models: &[ConsistencyModel], searched: &Searched) -> Findings {
    let mut findings = Findings::new(txns, adya::Workload::RwRegister, models, searched);
    findings.anomalies.remove("cycle-search-timeout");
    let mut after_null = internal::after_null(txns);
    let is_new = any_forbids(models, "internal") && !findings.anomalies.contains_key("internal");
    after_null.retain(|_| is_new);
    if let Some(first) = after_null.first() {
        let first = local_evidence(txns, first);
        findings.rule_out("read-atomic", "internal", after_null.into_iter(), first);
        findings.accepted_by_elle.push("internal".to_owned());
    }
    let is_accepted = findings.register_validity() != Validity::False;
    if is_accepted {
        if forbids_stale_reads(models) {
            findings.add_stale_reads(txns);
        }
        findings.add_unwritten_reads(txns);
        findings.add_impossible_reads(txns, models);
        findings.add_crossed_reads(txns, models);
        findings.add_early_timeouts(txns, models, searched);
    }
    findings.add_unrequested_results(txns, is_accepted);
    findings
}

/// Returns the warning that reads returned values that no transaction wrote.
fn default_warning(txns: &TxnHistory<'_>, is_foreign: bool) -> Option<String> {
    let unwritten = txns.unwritten_reads();
    let (first, mop, value) = *unwritten.first()?;
    let reads = counted(unwritten.len(), "read");
    let at = first.at.index;
    let is_default =
        unwritten.iter().all(|(_, _, other)| *other == value) && !txns.follows_a_write(first, mop);
    let value = Excerpt(value);
    let what = if is_default {
        format!(
            "{value} for registers that were never written ({reads}, the first in operation {at})"
        )
    } else {
        let key = Excerpt(&mop.key);
        format!(
            "values that were never written ({reads}, the first is {value} for key {key} in operation {at})"
        )
    };
    let remedy = match (is_foreign, is_default) {
        (true, _) => {
            "if the store began with such values, add `--initial-value VALUE` or \
             `--unknown-initial-values`"
        }
        (false, true) => "return null instead (Maelstrom accepts this)",
        (false, false) => "return null for a register without a write (Maelstrom accepts this)",
    };
    Some(format!("reads returned {what}: {remedy}"))
}
