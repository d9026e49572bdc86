//! Checks the isolation of transactions over lists and registers.
//!
//! The crate `adya` infers the dependencies between transactions and finds anomalies, by the same
//! rules as Elle, which Maelstrom uses. This module converts the history for `adya`, and its
//! findings to the format of Elle. It finds two anomalies itself, because `adya` defines them
//! differently: `:internal`, and the `:G1b` of a result that does not repeat the request.
//!
//! Some results break a promise to a client under every model, although Elle accepts them or stops
//! with an assertion:
//!
//! - `:unwritten-read`: a value that no transaction wrote. Registers may begin with a value, so the
//!   first such value of a register leads to a warning only.
//! - `:internal` and `:future-read`: a read that contradicts the transaction's own writes. The models
//!   of sessions allow this.
//! - `:unrequested-result`: the result of another transaction.
//! - `:G0` and `:G1c` of registers, if only later reads of a key show them. Elle uses the first operation
//!   of a transaction on each key.
//! - `:stale-read`, only under models with real-time order: an old value of a register.
//!
//! If no write succeeded, the verdict is unknown.
//!
//! One thing differs from Elle's results: the steps of a cycle contain their type and reason
//! (`:why`) in words, where Elle prints indices of transactions.

mod clean;
mod clean_registers;
mod crossed;
mod graph;
mod internal;
mod meaning;
mod recency;
mod sessions;
mod transactions;
mod txn_history;
mod why;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use adya::history::{Interner, ReadValue, Scalar};
use rustc_hash::FxHashSet;

use crate::edn::Edn;
use crate::history::typed::{Outcome, TypedHistory};
use crate::history::{Excerpt, History, OpType, Process};
use crate::words::{counted, entry, entry_index};

use super::{ConsistencyModel, Validity, Verdict};
use crate::verdict::Lack;
use crate::verdict::internal::VerdictExt;
use crate::verdict::phrase::Phrase;
use clean::{Lists, MopRef, Order};
use clean_registers::Registers;
use sessions::Guarantee;
use transactions::{Entry, Mop, Transaction, transactions};
use txn_history::TxnHistory;
use why::{Case, Dependency, Evidence};

pub use meaning::meaning;
pub use transactions::{ListOp, RegisterOp};

/// The time limit of the search for the most informative cycle among transactions that all depend
/// on each other. The verdict does not depend on it.
const CYCLE_SEARCH: Duration = Duration::from_secs(10);

/// Checks that transactions over append-only lists satisfy all of these models, like Elle's
/// `list-append`.
///
/// The request and the result have the same form: a result repeats the transaction, with the
/// values of its reads. The lists that clients read show the order of the appends, and so the
/// dependencies between transactions. Errors are, for example, a cycle of dependencies, or a read
/// of an element that a failed transaction appended.
///
/// | figure | content |
/// | --- | --- |
/// | `anomaly-types`, `anomalies` | the anomalies by type, each with its transactions |
/// | `not`, `also-not` | the models that the anomalies rule out |
///
/// The verdict is unknown if the only anomalies are ones that the models allow (for example, no
/// transaction depends on another), or if the results cannot be analyzed.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{ConsistencyModel, ListOp, list_append};
/// use glomer_checkers::edn::Edn;
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// type Txn = Vec<ListOp<&'static str, u64>>;
///
/// let ms = Duration::from_millis;
/// let append: Txn = vec![ListOp::Append("a", 1)];
/// let read = |list: &[u64]| vec![ListOp::Read("a", Some(list.to_vec()))];
/// let asked = vec![ListOp::Read("a", None)];
/// let history: TypedHistory<Txn, Txn> = [
///     Operation::new(0, append.clone(), ms(0)).ended(ms(10), Outcome::Ok(append)),
///     Operation::new(1, asked.clone(), ms(20)).ended(ms(30), Outcome::Ok(read(&[]))),
///     Operation::new(1, asked, ms(40)).ended(ms(50), Outcome::Ok(read(&[1]))),
/// ]
/// .into_iter()
/// .collect();
///
/// // The first read does not see what was there when it began.
/// let strict = list_append(&history, &[ConsistencyModel::STRICT_SERIALIZABLE]);
/// assert_eq!(strict.validity(), Validity::False);
/// let found = Edn::list([Edn::kw("G-single-item-realtime")]);
/// assert_eq!(strict.get("anomaly-types"), Some(&found));
///
/// let plain = list_append(&history, &["serializable".parse().unwrap()]);
/// assert_eq!(plain.validity(), Validity::True);
/// ```
pub fn list_append<Txn, Key, Element>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> Verdict
where
    Txn: AsRef<[ListOp<Key, Element>]>,
    Key: Clone + Into<Edn>,
    Element: Clone + Into<Edn>,
{
    let verdict = if are_clean(history, models) {
        Verdict::new(true)
    } else {
        describe_lists(history, models)
    };
    let is_read = |op: &ListOp<Key, Element>| matches!(op, ListOp::Read(..));
    with_reads(verdict, history, |txn| txn.as_ref().iter().any(is_read))
}

/// Makes a valid verdict inconclusive if clients tried to read, and never could.
fn with_reads<Txn>(
    verdict: Verdict,
    history: &TypedHistory<Txn, Txn>,
    reads: impl Fn(&Txn) -> bool,
) -> Verdict {
    let has_read = history
        .iter()
        .any(|operation| operation.output().is_some_and(&reads));
    if verdict.validity() != Validity::True || has_read {
        return verdict;
    }
    let reading = || history.iter().filter(|operation| reads(&operation.op));
    let succeeded = reading()
        .filter(|operation| operation.output().is_some())
        .count();
    match (reading().count(), succeeded) {
        (0, _) => verdict,
        (count, 0) => Verdict::inconclusive(format!(
            "none of {} that read succeeded, so the history shows nothing",
            counted(count, "transaction")
        )),
        (_, count) => {
            let unknown = Verdict::unknown(format!(
                "the results of {} lack their reads, so the history shows nothing",
                counted(count, "transaction")
            ));
            verdict.warnings().iter().fold(unknown, Verdict::warn)
        }
    }
}

/// Looks for the anomalies of a history of lists.
pub fn describe_lists<Txn, Key, Element>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> Verdict
where
    Txn: AsRef<[ListOp<Key, Element>]>,
    Key: Clone + Into<Edn>,
    Element: Clone + Into<Edn>,
{
    let transactions = transactions::<Txn, ListOp<Key, Element>>(history);
    let txns = TxnHistory::new(&transactions, "append");
    let (models, undecided) = &known_models(&transactions, models);
    let mut findings = Findings::new(&txns, adya::Workload::ListAppend, models);
    findings.add_unwritten_reads(&txns, &txns.unwritten_reads());
    let is_accepted = findings.valid != Validity::False;
    if is_accepted {
        findings.add_impossible_reads(&txns, models);
    }
    findings.add_unrequested_results(&txns, is_accepted);
    // Elle stops with an exception here, so the verdict is unknown.
    let unknown = txns.confused_lists().map(Verdict::unknown);
    let unknown = unknown.or_else(|| txns.without_writes().map(Verdict::inconclusive));
    let verdict = match unknown {
        Some(unknown) if findings.valid != Validity::False => unknown,
        _ if findings.anomalies.is_empty() => Verdict::new(findings.valid),
        _ => findings.verdict(findings.valid),
    };
    let verdict = findings.because(verdict, &txns, &|process| history.node_phrase(process));
    let warnings = findings.warnings().chain(txns.warning());
    without_starts(warnings.fold(verdict, Verdict::warn), *undecided)
}

/// Checks that transactions over registers satisfy all of these models, like Elle's `rw-register`.
///
/// It works like [`list_append`], but finds less, because a read shows only the latest value of a
/// register. It follows Maelstrom in three points:
///
/// - The writes of a transaction follow its reads of the same key.
/// - A search for a cycle that reaches its time limit does not count.
/// - Any other anomaly makes the history invalid, even if the models allow it. A history in which no
///   transaction depends on another is unknown, although Maelstrom calls it invalid.
///
/// It goes further where Maelstrom accepts what cannot be: a value that nobody wrote, a result
/// that contradicts the transaction's own operations, or transactions that read each other's writes.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{ConsistencyModel, RegisterOp, rw_register};
/// use glomer_checkers::edn::Edn;
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// type Txn = Vec<RegisterOp<u64, u64>>;
///
/// let ms = Duration::from_millis;
/// let write: Txn = vec![RegisterOp::Write(1, 7)];
/// let asked = vec![RegisterOp::Read(1, None)];
/// let returned = vec![RegisterOp::Read(1, Some(7))];
/// let history: TypedHistory<Txn, Txn> = [
///     Operation::new(0, write, ms(0)).ended(ms(10), Outcome::Fail),
///     Operation::new(1, asked, ms(20)).ended(ms(30), Outcome::Ok(returned)),
/// ]
/// .into_iter()
/// .collect();
///
/// // The transaction that wrote 7 failed.
/// let verdict = rw_register(&history, &[ConsistencyModel::STRICT_SERIALIZABLE]);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert!(verdict.get("anomalies").unwrap().get("G1a").is_some());
/// ```
pub fn rw_register<Txn, Key, Value>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> Verdict
where
    Txn: AsRef<[RegisterOp<Key, Value>]>,
    Key: Clone + Into<Edn>,
    Value: Clone + Into<Edn>,
{
    let verdict = if are_clean_registers(history, models) {
        Findings::default().verdict(Validity::True)
    } else {
        describe_registers(history, models)
    };
    let is_read = |op: &RegisterOp<Key, Value>| matches!(op, RegisterOp::Read(..));
    with_reads(verdict, history, |txn| txn.as_ref().iter().any(is_read))
}

/// Looks for the anomalies of a history of registers.
pub fn describe_registers<Txn, Key, Value>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> Verdict
where
    Txn: AsRef<[RegisterOp<Key, Value>]>,
    Key: Clone + Into<Edn>,
    Value: Clone + Into<Edn>,
{
    let transactions = transactions::<Txn, RegisterOp<Key, Value>>(history);
    let txns = TxnHistory::new(&transactions, "w");
    let (models, undecided) = &known_models(&transactions, models);
    let mut findings = Findings::new(&txns, adya::Workload::RwRegister, models);
    findings.anomalies.remove("cycle-search-timeout");
    let mut after_null = internal::after_null(&txns);
    let is_new = forbid(models, "internal") && !findings.anomalies.contains_key("internal");
    after_null.retain(|_| is_new);
    if let Some(first) = after_null.first() {
        let first = own(&txns, first);
        findings.rule_out("read-atomic", "internal", after_null.into_iter(), first);
        findings.accepted_by_elle.push("internal");
    }
    let is_accepted = findings.register_validity() != Validity::False;
    if is_accepted {
        if forbid(models, "G-single-item-realtime") {
            findings.add_stale_reads(&txns);
        }
        findings.add_unwritten_reads(&txns, &txns.made_up_reads());
        findings.add_impossible_reads(&txns, models);
        findings.add_crossed_reads(&txns, models);
    }
    findings.add_unrequested_results(&txns, is_accepted);
    let verdict = match (txns.confused_registers(), txns.without_writes()) {
        (Some(confusion), _) if findings.valid != Validity::False => Verdict::unknown(confusion),
        (None, Some(reason)) if findings.anomalies.keys().all(|kind| kind == EMPTY) => {
            Verdict::inconclusive(reason)
        }
        _ => findings.verdict(findings.register_validity()),
    };
    let verdict = findings.because(verdict, &txns, &|process| history.node_phrase(process));
    let warnings = findings.warnings().chain(unwritten_warning(&txns));
    let warnings = warnings.chain(txns.warning());
    without_starts(warnings.fold(verdict, Verdict::warn), *undecided)
}

/// Returns whether a history of lists certainly has no anomaly that these models forbid.
pub fn are_clean<Txn, Key, Element>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> bool
where
    Txn: AsRef<[ListOp<Key, Element>]>,
    Key: Clone + Into<Edn>,
    Element: Clone + Into<Edn>,
{
    let Some(order) = needed_order(models) else {
        return false;
    };
    let mut lists = Lists::default();
    let mops = |txn: &Txn| txn.as_ref().iter().map(Mop::from).collect();
    let added = each_transaction(
        history,
        mops,
        &mut |process, start, end, request, result| lists.add(process, start, end, request, result),
    );
    added.is_some() && lists.are_clean(order)
}

/// Returns whether a history of registers certainly has no anomaly that these models forbid.
pub fn are_clean_registers<Txn, Key, Value>(
    history: &TypedHistory<Txn, Txn>,
    models: &[ConsistencyModel],
) -> bool
where
    Txn: AsRef<[RegisterOp<Key, Value>]>,
    Key: Clone + Into<Edn>,
    Value: Clone + Into<Edn>,
{
    // The models of sessions find more in registers than dependencies show.
    let is_session = |model: &ConsistencyModel| Guarantee::named(model.name()).is_some();
    let Some(order) = needed_order(models).filter(|_| !models.iter().any(is_session)) else {
        return false;
    };
    let mut registers = Registers::default();
    let mops = |txn: &Txn| txn.as_ref().iter().map(Mop::from).collect();
    let added = each_transaction(
        history,
        mops,
        &mut |process, start, end, request, result| {
            registers.add(process, start, end, request, result)
        },
    );
    added.is_some() && registers.are_clean(order)
}

/// A function that takes a transaction: its process, start, end and outcome, request and result.
type AddTransaction<'a> =
    dyn FnMut(u64, usize, Option<(usize, OpType)>, &[MopRef<'_>], &[MopRef<'_>]) -> Option<()> + 'a;

/// Calls `add` for each transaction, until it returns `None`.
fn each_transaction<Txn>(
    history: &TypedHistory<Txn, Txn>,
    mops: impl Fn(&Txn) -> Vec<Mop>,
    add: &mut AddTransaction<'_>,
) -> Option<()> {
    history.iter().try_for_each(|operation| {
        let request = mops(&operation.op);
        let result = operation.output().map(&mops).unwrap_or_default();
        let kind = match &operation.outcome {
            Outcome::Ok(_) => OpType::Ok,
            Outcome::Fail => OpType::Fail,
            Outcome::Info => OpType::Info,
        };
        let end = operation.completed.map(|end| (end.index, kind));
        let request: Vec<MopRef<'_>> = request.iter().map(MopRef::from).collect();
        let result: Vec<MopRef<'_>> = result.iter().map(MopRef::from).collect();
        add(
            operation.process,
            operation.invoked.index,
            end,
            &request,
            &result,
        )
    })
}

/// Returns whether a recorded history of lists certainly has no anomaly that these models forbid. Does
/// not copy the transactions.
pub(crate) fn are_clean_lists(record: &History, models: &[ConsistencyModel]) -> bool {
    let Some(order) = needed_order(models) else {
        return false;
    };
    let mut lists = Lists::default();
    let added = each_recorded(
        record,
        "append",
        &mut |process, start, end, request, result| lists.add(process, start, end, request, result),
    );
    added.is_some() && lists.are_clean(order)
}

/// Returns the verdict on a recorded history of registers if it certainly has no anomaly that these
/// models forbid. Does not copy the transactions.
pub(crate) fn clean_registers(record: &History, models: &[ConsistencyModel]) -> Option<Verdict> {
    let is_session = |model: &ConsistencyModel| Guarantee::named(model.name()).is_some();
    let order = needed_order(models).filter(|_| !models.iter().any(is_session))?;
    let mut registers = Registers::default();
    each_recorded(record, "w", &mut |process, start, end, request, result| {
        registers.add(process, start, end, request, result)
    })?;
    let is_clean = registers.are_clean(order);
    is_clean.then(|| Findings::default().verdict(Validity::True))
}

/// Calls `add` for each transaction of a recorded history, until it returns `None`.
fn each_recorded(record: &History, write: &str, add: &mut AddTransaction<'_>) -> Option<()> {
    record.pairs().into_iter().try_for_each(|(request, end)| {
        let Process::Client(process) = request.process else {
            return None;
        };
        let asked = mops(&request.value, write)?;
        let returned = match end {
            Some(end) if end.kind == OpType::Ok => mops(&end.value, write)?,
            _ => Vec::new(),
        };
        let end = end.map(|end| (end.index, end.kind));
        add(process, request.index, end, &asked, &returned)
    })
}

/// Returns the operations of a recorded transaction, or `None` if one has another form.
fn mops<'a>(value: &'a Edn, write: &str) -> Option<Vec<MopRef<'a>>> {
    let mops = value.as_seq()?.iter().map(|mop| {
        let [f, key, value] = mop.as_seq()? else {
            return None;
        };
        let f = f.name()?;
        let is_write = f == write;
        (is_write || f == "r").then_some(MopRef {
            is_write,
            key,
            value,
        })
    });
    mops.collect()
}

/// Returns the order that models need besides dependencies, or `None` if one of them needs another
/// check.
fn needed_order(models: &[ConsistencyModel]) -> Option<Order> {
    let orders = models.iter().map(|model| {
        match Guarantee::named(model.name()) {
            Some(Guarantee::Linearizable) => return Some(Order::RealTime),
            Some(_) => return Some(Order::Process),
            None => {}
        }
        let prohibited = adya::model::prohibited_by(&[isolation_of(model.name())]);
        let any = |end| prohibited.iter().any(|kind| kind.ends_with(end));
        match (prohibited.is_empty(), any("-realtime"), any("-process")) {
            (true, ..) => None,
            (false, true, _) => Some(Order::RealTime),
            (false, false, true) => Some(Order::Process),
            (false, false, false) => Some(Order::Any),
        }
    });
    orders.collect::<Option<Vec<Order>>>()?.into_iter().max()
}

/// Returns the models that can be checked. Without the starts of transactions, real time is unknown:
/// then the first model that depends on it is returned, too.
fn known_models(
    transactions: &[Transaction],
    models: &[ConsistencyModel],
) -> (Vec<ConsistencyModel>, Option<ConsistencyModel>) {
    if transactions.iter().all(Transaction::has_start) {
        return (models.to_vec(), None);
    }
    let known = |model: &ConsistencyModel| model.without_real_time().unwrap_or(*model);
    let mut timed = models.iter().filter(|model| known(model) != **model);
    (models.iter().map(known).collect(), timed.next().copied())
}

/// Returns the verdict for a history that may lack the starts of transactions, which this model needs.
fn without_starts(verdict: Verdict, undecided: Option<ConsistencyModel>) -> Verdict {
    match undecided {
        Some(model) if verdict.validity() == Validity::True => Verdict::unknown(format!(
            "the history does not say when transactions started, so it cannot show that it is {model}. \
             Choose a model without real time, such as `--consistency-models serializable`"
        )),
        _ => verdict,
    }
}

/// Returns a warning if reads of registers returned values that no transaction wrote.
fn unwritten_warning(txns: &TxnHistory<'_>) -> Option<String> {
    let unwritten = txns.unwritten_reads();
    let (first, mop, value) = *unwritten.first()?;
    let at = first.at.index;
    if unwritten.iter().all(|(_, _, other)| *other == value) {
        return Some(format!(
            "reads returned {} for registers that were never written ({}, the first in operation \
             {at}): return null instead (Maelstrom accepts this)",
            Excerpt(value),
            counted(unwritten.len(), "read")
        ));
    }
    Some(format!(
        "reads returned values that were never written ({}, the first is {} in operation {at}): \
         return null for a register without a write (Maelstrom accepts this)",
        counted(unwritten.len(), "read"),
        Excerpt(&mop.to_edn(txns.write))
    ))
}

/// The anomaly of a history in which no transaction depends on another.
const EMPTY: &str = "empty-transaction-graph";

/// Returns the isolation level to check for a model.
///
/// Reads of lists and registers cannot distinguish view-serializable or one-copy serializable
/// histories from conflict-serializable ones. Session serializability adds the order of each
/// client's transactions.
fn isolation_of(model: &'static str) -> &'static str {
    match model {
        "1SR" | "view-serializable" => "serializable",
        "session-serializable" => "strong-session-serializable",
        other => other,
    }
}

/// Returns whether any of the models forbids an anomaly.
fn forbid(models: &[ConsistencyModel], anomaly: &str) -> bool {
    let names = models.iter().map(|model| isolation_of(model.name()));
    let names: Vec<&str> = names.collect();
    adya::model::prohibited_by(&names).contains(anomaly)
}

/// The anomalies of a history, and the models that they violate.
struct Findings {
    valid: Validity,
    /// The anomalies by type.
    anomalies: BTreeMap<String, Edn>,
    not: BTreeSet<String>,
    also_not: BTreeSet<String>,
    /// The first case of each anomaly, the most important first.
    cases: Vec<Case>,
    /// The models that this module cannot check.
    unchecked: Vec<&'static str>,
    /// Whether any anomaly violates an isolation level.
    found_by_isolation: bool,
    /// The anomalies that Elle accepts.
    accepted_by_elle: Vec<&'static str>,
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
            found_by_isolation: false,
            accepted_by_elle: Vec::new(),
        }
    }
}

impl Findings {
    /// Checks each model, except those that another one implies.
    fn new(txns: &TxnHistory<'_>, workload: adya::Workload, models: &[ConsistencyModel]) -> Self {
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
                None => findings.add(Self::isolation(txns, workload, isolation_of(name))),
            }
        }
        findings
    }

    /// Checks an isolation level.
    fn isolation(txns: &TxnHistory<'_>, workload: adya::Workload, model: &'static str) -> Self {
        let report = adya::check(
            &read(txns, workload),
            workload,
            &adya::Opts {
                models: vec![model.to_owned()],
                timeout: CYCLE_SEARCH,
                wfr_keys: matches!(workload, adya::Workload::RwRegister),
                ..adya::Opts::default()
            },
        );
        let shown = report
            .anomalies
            .iter()
            .map(|(kind, found)| (kind.clone(), found.iter().map(witness).collect()));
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
        let cases = cases(txns, &report.anomalies, &found, &prohibited);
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
                let first = Evidence::Text(first.text.clone(), first.ends.clone());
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
                        Evidence::Text(text, ends)
                    }
                    _ => Evidence::Cycle(steps),
                };
                found.rule_out(name, &kind, std::iter::once(shown), what);
            }
        }
        if found.valid == Validity::True && txns.oks().flat_map(Entry::reads).next().is_none() {
            found.valid = Validity::Unknown;
            let kind = EMPTY;
            let text = "no transaction read a value, so the history shows nothing";
            found.anomalies.insert(kind.to_owned(), Edn::list([text]));
            found.cases.push(Case {
                kind: kind.to_owned(),
                count: 1,
                what: Evidence::Text(text.to_owned(), Vec::new()),
            });
        }
        self.add(found);
    }

    /// Adds an anomaly that this model forbids.
    fn rule_out(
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
    fn add_unwritten_reads(&mut self, txns: &TxnHistory<'_>, unwritten: &[(&Entry, &Mop, &Edn)]) {
        let Some((ok, mop, value)) = unwritten.first() else {
            return;
        };
        let end = ok.at.index;
        let (wrote, value_key) = match txns.write {
            "append" => ("appended", "element"),
            _ => {
                self.accepted_by_elle.push("unwritten-read");
                ("wrote", "value")
            }
        };
        let text = format!(
            "T{end} read {}, but no transaction {wrote} {} to that key",
            Excerpt(&mop.to_edn(txns.write)),
            Excerpt(value)
        );
        let cases = unwritten.iter().map(|(ok, mop, value)| {
            Edn::map([
                ("op", entry(ok.at.index)),
                ("mop", mop.to_edn(txns.write)),
                (value_key, (*value).clone()),
            ])
        });
        self.forbid("unwritten-read", cases, Evidence::Text(text, vec![end]));
    }

    /// Adds reads that return old values of registers.
    fn add_stale_reads(&mut self, txns: &TxnHistory<'_>) {
        let stale = recency::stale_reads(txns);
        if let Some(first) = stale.first() {
            let (model, kind) = ("strong-snapshot-isolation", "stale-read");
            let first = Evidence::Text(first.text.clone(), first.ends.clone());
            let cases = stale.iter().map(|read| read.case.clone());
            self.rule_out(model, kind, cases, first);
            self.accepted_by_elle.push(kind);
        }
    }

    /// Adds reads that contradict the own writes of their transaction.
    fn add_impossible_reads(&mut self, txns: &TxnHistory<'_>, models: &[ConsistencyModel]) {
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
                let first = Evidence::Text(first.text.clone(), vec![first.end]);
                self.forbid(kind, cases.map(|read| read.case.clone()), first);
                self.accepted_by_elle.push(kind);
            }
        }
    }

    /// Adds a cycle of transactions that read each other's writes.
    fn add_crossed_reads(&mut self, txns: &TxnHistory<'_>, models: &[ConsistencyModel]) {
        for (kind, model, with_reads) in [
            ("G0", "read-uncommitted", false),
            ("G1c", "read-committed", true),
        ] {
            // The models of sessions say nothing about the order within a transaction.
            if self.valid != Validity::False
                && forbid(models, kind)
                && let Some(steps) = crossed::cycle(txns, with_reads)
            {
                let ends = steps.iter().chain(steps.first()).map(|step| step.from);
                let shown = shown_cycle(kind, &ends.collect::<Vec<usize>>(), &steps);
                self.rule_out(model, kind, std::iter::once(shown), Evidence::Cycle(steps));
                self.accepted_by_elle.push(kind);
            }
        }
    }

    /// Adds results of other transactions. `is_accepted` says whether Elle accepts the history.
    fn add_unrequested_results(&mut self, txns: &TxnHistory<'_>, is_accepted: bool) {
        let unrequested = txns.unrequested();
        let Some((ok, mop)) = unrequested.first() else {
            return;
        };
        let (kind, end) = ("unrequested-result", ok.at.index);
        let text = format!(
            "the result of T{end} has {}, which is not in the request",
            Excerpt(&mop.to_edn(txns.write))
        );
        let cases = unrequested.iter().map(|(ok, mop)| {
            Edn::map([("op", entry(ok.at.index)), ("mop", mop.to_edn(txns.write))])
        });
        self.forbid(kind, cases, Evidence::Text(text, vec![end]));
        if is_accepted {
            self.accepted_by_elle.push(kind);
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

    /// Adds the reasons to the verdict, unless it is valid.
    fn because(
        &self,
        verdict: Verdict,
        txns: &TxnHistory<'_>,
        who: &dyn Fn(u64) -> Phrase,
    ) -> Verdict {
        if verdict.validity() == Validity::True || verdict.error().is_some() {
            return verdict;
        }
        let future_read = future_read(txns, &self.cases).filter(|_| self.found_by_isolation);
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
        // Maelstrom accepts the history only if Elle finds none of its anomalies.
        let mut kinds = self.anomalies.keys();
        let is_accepted = kinds.all(|kind| self.accepted_by_elle.contains(&kind.as_str()));
        let reasons = shown.map(|case| {
            let reason = why::reason(case, txns, who);
            if is_accepted {
                reason.accepted_by_maelstrom()
            } else {
                reason
            }
        });
        reasons.fold(verdict, Verdict::because)
    }

    /// Returns whether the only anomaly is that no transaction depends on another.
    fn lacks_dependencies(&self) -> bool {
        self.anomalies.keys().eq([EMPTY])
    }

    /// Returns the validity for registers. As in Maelstrom, every anomaly of an isolation level
    /// makes the history invalid, even if the models allow it.
    fn register_validity(&self) -> Validity {
        match (self.anomalies.is_empty(), self.found_by_isolation) {
            (true, _) if self.unchecked.is_empty() => Validity::True,
            (true, _) => Validity::Unknown,
            (false, true) if !self.lacks_dependencies() => Validity::False,
            (false, _) => self.valid,
        }
    }

    /// Returns warnings for models that were not checked.
    fn warnings(&self) -> impl Iterator<Item = String> {
        self.unchecked.iter().map(|model| {
            format!(
                "the checker could not decide whether the history is {model}, so the verdict is \
                 unknown at best"
            )
        })
    }

    fn verdict(&self, valid: Validity) -> Verdict {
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

/// Returns a cycle that this module found, in the form of Elle.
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
        what: Evidence::Text(first.text.clone(), vec![first.end]),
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
            let theirs = anomalies.get(kind).filter(|_| kind != "internal");
            Case {
                kind: kind.clone(),
                count: cases.len(),
                what: match theirs.and_then(|theirs| theirs.first()) {
                    Some(anomaly) => what(anomaly),
                    None => own(txns, &cases[0]),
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

/// Converts a case of `adya`.
fn what(anomaly: &adya::Anomaly) -> Evidence {
    let index = |value: &serde_json::Value| value.as_u64().unwrap_or_default() as usize;
    let text = |value: &serde_json::Value| unquoted(value.as_str().unwrap_or_default());
    let detail = &anomaly.detail;
    if let Some(steps) = detail["steps"].as_array() {
        let steps = steps.iter().map(|step| Dependency {
            from: index(&step["from"]),
            to: index(&step["to"]),
            relation: text(&step["rel"]),
            why: text(&step["why"]),
        });
        return Evidence::Cycle(steps.collect());
    }
    if let ("incompatible-order", Some(values)) =
        (anomaly.kind.as_str(), detail["values"].as_array())
    {
        return Evidence::Reads(given(&detail["key"]), values.iter().map(given).collect());
    }
    let ends = anomaly.ops.iter().map(|index| *index as usize);
    Evidence::Text(unquoted(&anomaly.explanation), ends.collect())
}

/// Converts a case that this module found.
fn own(txns: &TxnHistory<'_>, case: &Edn) -> Evidence {
    let end = |key| case.get(key).and_then(entry_index);
    let shown = |key| Excerpt(case.get(key).unwrap_or(&Edn::Nil)).to_string();
    let Some(reader) = end("op") else {
        return Evidence::Text(shown("op"), Vec::new());
    };
    match end("writer") {
        Some(writer) => {
            // `writer` is the start of the transaction.
            let mut own = txns.transactions().iter();
            let own = own.find(|transaction| transaction.invocation.at.index == writer);
            let end = own
                .and_then(|transaction| transaction.completion.as_ref())
                .map(|end| end.at.index);
            let writer = end.unwrap_or(writer);
            let text = format!(
                "T{reader} read {}, which T{writer} was asked to overwrite, but its result does not \
                 show that",
                shown("mop")
            );
            Evidence::Text(text, vec![reader, writer])
        }
        None => {
            let text = format!(
                "T{reader} read {}, but its own earlier reads and writes imply {}",
                shown("mop"),
                shown("expected")
            );
            Evidence::Text(text, vec![reader])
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

/// Returns an anomaly in the form of Elle.
fn witness(anomaly: &adya::Anomaly) -> Edn {
    let op = |index: &serde_json::Value| {
        let index = index.as_u64();
        index.map_or(Edn::Nil, |index| entry(index as usize))
    };
    if let Some(steps) = anomaly.detail["steps"].as_array() {
        let cycle = steps
            .iter()
            .chain(steps.first())
            .map(|step| op(&step["from"]));
        let steps = steps.iter().map(|step| {
            Edn::map([
                ("type", Edn::kw(step["rel"].as_str().unwrap_or_default())),
                (
                    "why",
                    unquoted(step["why"].as_str().unwrap_or_default()).into(),
                ),
            ])
        });
        return Edn::map([
            ("cycle", Edn::vector(cycle)),
            ("steps", Edn::list(steps)),
            ("type", Edn::kw(&anomaly.kind)),
        ]);
    }
    let Some(detail) = anomaly.detail.as_object() else {
        return Edn::map([("explanation", unquoted(&anomaly.explanation).into())]);
    };
    let shown = |key: &str, value: &serde_json::Value| match (key, value) {
        ("op" | "writer", value) => op(&value["index"]),
        ("txns", serde_json::Value::Array(txns)) => {
            Edn::vector(txns.iter().map(|txn| match txn.as_str() {
                Some(gap) => Edn::Symbol(gap.to_owned()),
                None => op(&txn["index"]),
            }))
        }
        ("mop", serde_json::Value::Array(mop)) => {
            let function = mop.first().and_then(serde_json::Value::as_str);
            let rest = mop.iter().skip(1).map(given);
            Edn::vector(function.map(Edn::kw).into_iter().chain(rest))
        }
        ("not" | "anomaly_spec_type" | "source", serde_json::Value::String(name)) => Edn::kw(name),
        (_, value) => given(value),
    };
    let mut entries: Vec<(&String, &serde_json::Value)> = detail.iter().collect();
    entries.sort_by_key(|(key, _)| DETAILS.iter().position(|detail| detail == key));
    Edn::map(
        entries
            .into_iter()
            .map(|(key, value)| (key.replace('_', "-"), shown(key, value))),
    )
}

/// The details of anomalies, in the order of Elle.
const DETAILS: [&str; 9] = [
    "key", "value", "values", "txns", "op", "mop", "writer", "element", "expected",
];

/// Converts a history for `adya`, with numbers in place of keys and values.
///
/// If results claim that several transactions left the same value in a register, a read does not
/// show which of them it saw, and `adya` would stop. So each of these writes gets a number of its
/// own. If a client read such a value, the checker reports it before.
fn read(txns: &TxnHistory<'_>, workload: adya::Workload) -> adya::History {
    let ambiguous = match workload {
        adya::Workload::ListAppend => FxHashSet::default(),
        adya::Workload::RwRegister => txns.written_twice(),
    };
    let mut interner = Interner::default();
    let entries = txns.entries.iter();
    let ops = entries.map(|entry| adya::history::Op {
        index: entry.at.index as u64,
        kind: match entry.kind {
            OpType::Invoke => adya::history::OpType::Invoke,
            OpType::Ok => adya::history::OpType::Ok,
            OpType::Fail => adya::history::OpType::Fail,
            OpType::Info => adya::history::OpType::Info,
        },
        process: Some(entry.process as i64),
        value: entry
            .mops
            .iter()
            .map(|mop| micro_operation(mop, workload, entry, &ambiguous, &mut interner))
            .collect(),
        time: Some(entry.at.time.as_nanos() as i64),
    });
    let ops: Vec<adya::history::Op> = ops.collect();
    adya::History::from_ops(ops, interner)
}

fn micro_operation(
    mop: &Mop,
    workload: adya::Workload,
    entry: &Entry,
    ambiguous: &FxHashSet<(&Edn, &Edn)>,
    interner: &mut Interner,
) -> adya::history::Mop {
    let mut id = |value: &Edn| {
        interner.intern(match value {
            Edn::Int(number) => Scalar::Int(*number),
            // `adya` compares the notation, which is unique for each value.
            other => Scalar::Str(other.to_string()),
        })
    };
    let key = id(&mop.key);
    if mop.is_write {
        return match workload {
            adya::Workload::ListAppend => adya::history::Mop::Append {
                key,
                value: id(&mop.value),
            },
            adya::Workload::RwRegister => adya::history::Mop::Write {
                key,
                value: if ambiguous.contains(&(&mop.key, &mop.value)) {
                    id(&format!("{} of operation {}", mop.value, entry.at.index).into())
                } else {
                    id(&mop.value)
                },
            },
        };
    }
    let value = match (workload, &mop.value) {
        (_, Edn::Nil) => ReadValue::Nil,
        (adya::Workload::ListAppend, list) => {
            ReadValue::List(list.as_seq().unwrap_or(&[]).iter().map(&mut id).collect())
        }
        (adya::Workload::RwRegister, value) => ReadValue::Scalar(id(value)),
    };
    adya::history::Mop::Read { key, value }
}

/// Returns a text of `adya` with the notation of each value. `adya` quotes those that are not
/// integers.
fn unquoted(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, quoted)) = rest.split_once('"') {
        let mut is_escaped = false;
        let end = quoted.find(|c| {
            let is_end = c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            is_end
        });
        let Some(end) = end else { break };
        let value = serde_json::from_str::<String>(&rest[before.len()..before.len() + end + 2]);
        plain += before;
        match value {
            Ok(value) => plain += &value,
            Err(_) => plain += &quoted[..end],
        }
        rest = &quoted[end + 1..];
    }
    plain + rest
}

/// Converts a value of `adya` back: an integer, or another value in its notation.
fn given(value: &serde_json::Value) -> Edn {
    match value {
        serde_json::Value::String(text) => {
            Edn::parse(text).unwrap_or_else(|_| text.as_str().into())
        }
        serde_json::Value::Array(items) => Edn::vector(items.iter().map(given)),
        other => other.clone().into(),
    }
}
