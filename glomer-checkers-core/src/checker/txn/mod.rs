//! Checks the isolation of transactions over lists and registers.
//!
//! [`witness`] first searches for an execution that explains the history. If it finds one, the
//! history is valid. Lists that [`clean`] accepts need no search: any topological order of their
//! dependencies is such an execution.
//!
//! Otherwise, the crate `adya` infers the dependencies and names the anomalies, by the same
//! rules as Elle, which Maelstrom uses. This module converts the history for `adya`, and its
//! findings to the format of Elle. It finds two anomalies itself, because `adya` defines them
//! differently: `:internal`, and the `:G1b` of a result that does not repeat the request.
//!
//! Some results violate a safety property under every model, although Elle accepts them or stops
//! with an assertion:
//!
//! - `:unwritten-read`: a value that no transaction wrote. Registers may begin with a value, so the
//!   first such value of a register leads to a warning only.
//! - `:internal` and `:future-read`: a read that contradicts the transaction's own writes. The models
//!   of sessions allow this.
//! - `:unrequested-result`: the result of another transaction.
//! - `:altered-result`, only in a run of Glomer: a result that omits, repeats or reorders operations.
//! - `:G0` and `:G1c` of registers, if only later reads of a key show them. Elle uses the first operation
//!   of a transaction on each key.
//! - `:stale-read`, only under models with real-time order: an old value of a register.
//!
//! If no write succeeded, the history is inconclusive.
//!
//! A timeout does not end its client's session: the transactions that the client completed earlier precede both
//! the one that timed out and all later ones. If two appends of one element may both have taken effect, as after a
//! timeout, the checker skips that list, and the verdict is unknown at best.
//!
//! Under `read-uncommitted`, a transaction may read another's write after its own, but never the initial state.
//!
//! Two things differ from Elle's results. The steps of a cycle contain their type and reason
//! (`:why`) in words, where Elle prints indices of transactions. And if the [short form](short_cycles)
//! of a cycle shows an anomaly that Elle does not name, the results have the short cycles.

mod adya_conversion;
mod append_order;
mod clean;
mod crossed;
mod findings;
mod initial;
mod internal;
mod meaning;
mod recency;
mod registers;
mod sessions;
mod short_cycles;
mod timeouts;
mod transactions;
mod txn_history;
mod why;
mod witness;

use crate::edn::Edn;
use crate::history::typed::{Outcome, TypedHistory};
use crate::history::{History, OpType, Process, step};
use crate::words::counted;

use super::{ConsistencyModel, Validity, Verdict};
use clean::{Lists, MopRef, Order};
use findings::{Findings, isolation_of};
use sessions::Guarantee;
use transactions::{Mop, transactions, without_repeated_appends};
use txn_history::TxnHistory;
use witness::CompactHistory;

pub use findings::any_forbids;
pub(crate) use initial::Initial;
pub use meaning::meaning;
pub(crate) use registers::RegisterSearch;
pub use transactions::{ListOp, RegisterOp};

/// Checks that transactions over append-only lists satisfy all of these models, like Elle's
/// `list-append`.
///
/// The request and the result have the same form: a result repeats the transaction, with the
/// values of its reads. The lists that clients read show the order of the appends, and so the
/// dependencies between transactions. Errors are, for example, a cycle of dependencies, or a read
/// of an element that a failed transaction appended. The verdict is valid if the checker found an
/// execution that explains the history, or with a warning if the check of a model is never exact.
///
/// | figure | content |
/// | --- | --- |
/// | `anomaly-types`, `anomalies` | the anomalies by type, each with its transactions |
/// | `not`, `also-not` | the models that the anomalies rule out |
///
/// The verdict is unknown if the only anomalies are ones that the models allow (for example, no
/// transaction depends on another), if the results cannot be analyzed, or if the search gives up.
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
    if are_clean(history, models) {
        Verdict::new(true)
    } else {
        describe_lists(history, models)
    }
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
            "none of {} that read succeeded, so the history is inconclusive: let clients read \
             again once the system has recovered",
            counted(count, "transaction")
        )),
        (_, count) => {
            let inconclusive = Verdict::inconclusive(format!(
                "the results of {} lack their reads, so the history is inconclusive",
                counted(count, "transaction")
            ));
            verdict.warnings().iter().fold(inconclusive, Verdict::warn)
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
    let whole = TxnHistory::new(&transactions, "append");
    let reduced = without_repeated_appends(&transactions);
    let reduced = reduced.as_ref().map(|rest| TxnHistory::new(rest, "append"));
    let txns = reduced.as_ref().unwrap_or(&whole);
    let compact = CompactHistory::from_lists(txns.transactions());
    let (models, undecided) = &known_models(&compact, models);
    let searched = witness::prove(&compact, models);
    drop(compact);
    let mut findings = Findings::new(txns, adya::Workload::ListAppend, models, &searched);
    findings.add_unwritten_reads(&whole);
    let is_accepted = findings.valid != Validity::False;
    if is_accepted {
        findings.add_impossible_reads(txns, models);
        findings.add_early_timeouts(txns, models, &searched);
    }
    findings.add_unrequested_results(&whole, is_accepted);
    if !history.is_foreign() {
        findings.add_altered_results(&whole, is_accepted);
    }
    // Elle stops with an exception here, so the verdict is unknown.
    let confusion = whole.repeated_append().or_else(|| txns.confused_lists());
    let unknown = confusion.map(Verdict::unknown);
    let unknown = unknown.or_else(|| txns.without_writes().map(Verdict::inconclusive));
    if findings.valid != Validity::False {
        findings.add_witness(searched, unknown.is_some());
    }
    let verdict = match unknown {
        Some(unknown) if findings.valid != Validity::False => unknown,
        _ if findings.anomalies.is_empty() => Verdict::new(findings.valid),
        _ => findings.verdict(findings.valid),
    };
    let who = |process| history.node_or_client(process);
    let verdict = findings.because(verdict, txns, &|case| why::reason(case, &whole, &who));
    let warnings = findings
        .warnings()
        .chain(findings.warning_of_results(&whole));
    let verdict = without_starts(warnings.fold(verdict, Verdict::warn), *undecided);
    let is_read = |op: &ListOp<Key, Element>| matches!(op, ListOp::Read(..));
    with_reads(verdict, history, |txn| txn.as_ref().iter().any(is_read))
}

/// Checks that transactions over registers satisfy all of these models, like Elle's `rw-register`.
///
/// It works like [`list_append`]. A read shows only the latest value of a register, so the checker also
/// searches for an order of the writes that explains all reads. If it can neither find nor rule out
/// such an order, the verdict is unknown. It follows Maelstrom in three points:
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
    let mut compact = CompactHistory::new(false);
    let mops = |txn: &Txn| txn.as_ref().iter().map(Mop::from).collect();
    each_transaction(
        history,
        mops,
        &mut |process, start, end, request, result| {
            compact.add(process, start, end, request, result);
            Some(())
        },
    );
    let search = RegisterSearch::new(compact, Initial::Unstated, models);
    search.verdict().unwrap_or_else(|| search.describe(history))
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

/// Searches for a witness of a recorded history of registers. Does not copy the transactions. Returns
/// `None` if an operation is not such a transaction.
pub(crate) fn search_registers(
    record: &History,
    initial: Initial<'_>,
    models: &[ConsistencyModel],
) -> Option<RegisterSearch> {
    let mut compact = CompactHistory::new(false);
    each_recorded(record, "w", &mut |process, start, end, request, result| {
        compact.add(process, start, end, request, result);
        Some(())
    })?;
    Some(RegisterSearch::new(compact, initial, models))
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
        let (f, key, value) = step(mop)?;
        let is_write = f == write;
        (is_write || f == "r").then_some(MopRef {
            is_write,
            key,
            value,
        })
    });
    mops.collect()
}

/// Returns whether a read must see each write that ended before its transaction began.
pub(crate) fn forbids_stale_reads(models: &[ConsistencyModel]) -> bool {
    any_forbids(models, "G-single-item-realtime")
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
    history: &CompactHistory,
    models: &[ConsistencyModel],
) -> (Vec<ConsistencyModel>, Option<ConsistencyModel>) {
    if !history.lacks_starts {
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
