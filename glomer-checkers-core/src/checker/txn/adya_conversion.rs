//! Runs `adya`: converts a history to its input, and the anomalies that it reports to Elle's format
//! and to [`Evidence`].

use std::collections::BTreeMap;
use std::time::Duration;

use adya::history::{Interner, ReadValue, Scalar};
use rustc_hash::{FxHashMap, FxHashSet};

use super::short_cycles::{self, Anomalies};
use super::transactions::{Entry, Mop};
use super::txn_history::TxnHistory;
use super::why::{Dependency, Evidence, Sentence};
use super::witness::Searched;
use crate::edn::Edn;
use crate::history::OpType;
use crate::words::entry;

/// The time limit of the search for the most informative cycle among transactions that all depend
/// on each other. The verdict does not depend on it.
const CYCLE_SEARCH: Duration = Duration::from_secs(10);
/// The limit on the edges from the [`StaleReads`] of one key.
const MAX_EDGES: usize = 10_000;
/// The prefix of each key that `adya` gets. Its reports name keys only within sentences, where the prefix
/// tells them from values. No value's notation begins like this.
const KEY: &str = "key ";

/// Returns the anomalies that an isolation level forbids: as `adya` reports them, and with short cycles.
/// A witness rules out all of them.
pub(super) fn check(
    txns: &TxnHistory<'_>,
    workload: adya::Workload,
    model: &str,
    searched: &Searched,
) -> (adya::Report, Anomalies) {
    let stale_reads = match searched {
        Searched::Proved => {
            let report = adya::Report {
                valid: adya::Valid::True,
                anomaly_types: Vec::new(),
                anomalies: BTreeMap::new(),
                not: Vec::new(),
                also_not: Vec::new(),
            };
            return (report, Anomalies::new());
        }
        Searched::Refuted(refutation) => StaleReads::limited(txns, refutation.evidence.ends()),
        Searched::Open(_) => StaleReads::default(),
    };

    let options = adya::Opts {
        models: vec![model.to_owned()],
        timeout: CYCLE_SEARCH,
        wfr_keys: matches!(workload, adya::Workload::RwRegister),
        ..adya::Opts::default()
    };
    let check = |history: &adya::History| adya::check(history, workload, &options);

    let history = to_history(txns, workload, stale_reads);
    let report = check(&history);
    let short = short_cycles::shorten(&history, &report.anomalies, check);
    (report, short)
}

/// The reads of a key's last known state: null, or the longest list.
///
/// `adya` links each such read to each later write, which is quadratic. Once the search has refuted the
/// model, `adya` only names the anomalies. It then gets the reads that the refutation cites, and the first others.
#[derive(Default)]
struct StaleReads<'a> {
    keys: FxHashMap<&'a Edn, KeyCounts>,
    cited: FxHashSet<usize>,
}

#[derive(Default)]
struct KeyCounts {
    writes: usize,
    /// The number of writes that the last known state has.
    known: usize,
    edges: usize,
}

impl<'a> StaleReads<'a> {
    fn limited(txns: &TxnHistory<'a>, cited: Vec<usize>) -> Self {
        let mut keys: FxHashMap<&Edn, KeyCounts> = FxHashMap::default();
        for mop in txns
            .transactions()
            .iter()
            .flat_map(|txn| &txn.last_entry().mops)
        {
            let counts = keys.entry(&mop.key).or_default();
            if mop.is_write {
                counts.writes += 1;
            } else if txns.write == "append" {
                counts.known = counts.known.max(txns.seen(mop).len());
            }
        }
        let cited = cited.into_iter().collect();
        Self { keys, cited }
    }

    /// Returns whether `adya` gets this operation.
    fn admit(&mut self, txns: &TxnHistory<'a>, entry: &Entry, mop: &'a Mop) -> bool {
        let is_result = entry.kind == OpType::Ok && !mop.is_write;
        match self.keys.get_mut(&mop.key) {
            Some(counts) if is_result && txns.seen(mop).len() == counts.known => {
                let has_room = counts.edges < MAX_EDGES;
                counts.edges += counts.writes.saturating_sub(counts.known);
                has_room || self.cited.contains(&entry.at.index)
            }
            _ => true,
        }
    }
}

/// Converts a history for `adya`, with numbers in place of keys and values.
///
/// If results claim that several transactions left the same value in a register, a read does not
/// show which of them it saw, and `adya` would stop. So each of these writes gets a number of its
/// own. If a client read such a value, the checker reports it before.
fn to_history<'a>(
    txns: &TxnHistory<'a>,
    workload: adya::Workload,
    mut stale_reads: StaleReads<'a>,
) -> adya::History {
    let ambiguous = match workload {
        adya::Workload::ListAppend => FxHashSet::default(),
        adya::Workload::RwRegister => txns.written_twice(),
    };
    let mut interner = Interner::default();
    let entries = txns.entries.iter();
    let ops = entries.map(|&entry| adya::history::Op {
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
            .filter(|mop| stale_reads.admit(txns, entry, mop))
            .map(|mop| micro_operation(mop, workload, entry, &ambiguous, &mut interner))
            .collect(),
        // `adya` would print durations in seconds, but a log may have any unit.
        time: None,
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
    let key = interner.intern(Scalar::Str(format!("{KEY}{}", mop.key)));
    let mut id = |value: &Edn| {
        interner.intern(match value {
            Edn::Int(number) => Scalar::Int(*number),
            // `adya` compares the notation, which is unique for each value.
            other => Scalar::Str(other.to_string()),
        })
    };
    // `adya` breaks ties between lists by these numbers, so the prefix must not change their order.
    id(&mop.key);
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

/// Converts a case of `adya`.
pub(super) fn to_evidence(anomaly: &adya::Anomaly) -> Evidence {
    let index = |value: &serde_json::Value| value.as_u64().unwrap_or_default() as usize;
    let detail = &anomaly.detail;
    if let Some(steps) = detail["steps"].as_array() {
        let steps = steps.iter().map(|step| {
            let mut why = to_sentence(step["why"].as_str().unwrap_or_default());
            Dependency {
                from: index(&step["from"]),
                to: index(&step["to"]),
                relation: step["rel"].as_str().unwrap_or_default().to_owned(),
                key: why.keys.pop(),
                why: why.text,
            }
        });
        return Evidence::Cycle(steps.collect());
    }
    if let ("incompatible-order", Some(values)) =
        (anomaly.kind.as_str(), detail["values"].as_array())
    {
        return Evidence::Reads(
            to_value(&detail["key"]),
            values.iter().map(to_value).collect(),
        );
    }
    let ends = anomaly.ops.iter().map(|index| *index as usize);
    Evidence::Text(Sentence {
        ends: ends.collect(),
        ..to_sentence(&anomaly.explanation)
    })
}

/// Returns an anomaly in the form of Elle.
pub(super) fn to_elle(anomaly: &adya::Anomaly) -> Edn {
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
                    to_sentence(step["why"].as_str().unwrap_or_default())
                        .text
                        .into(),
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
        return Edn::map([("explanation", to_sentence(&anomaly.explanation).text.into())]);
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
            let rest = mop.iter().skip(1).map(to_value);
            Edn::vector(function.map(Edn::kw).into_iter().chain(rest))
        }
        ("not" | "anomaly_spec_type" | "source", serde_json::Value::String(name)) => Edn::kw(name),
        (_, value) => to_value(value),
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

/// Converts an explanation of `adya`, which puts quotes around keys, and around values that are not
/// integers.
fn to_sentence(text: &str) -> Sentence {
    let mut plain = String::with_capacity(text.len());
    let mut keys = Vec::new();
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
        let value = value.as_deref().unwrap_or(&quoted[..end]);
        let key = value.strip_prefix(KEY);
        keys.extend(key.and_then(|key| Edn::parse(key).ok()));
        plain += before;
        plain += key.unwrap_or(value);
        rest = &quoted[end + 1..];
    }
    Sentence {
        text: plain + rest,
        ends: Vec::new(),
        keys,
        written: None,
    }
}

/// Converts a value of `adya` back: an integer, or another value in its notation.
fn to_value(value: &serde_json::Value) -> Edn {
    match value {
        serde_json::Value::String(text) => {
            let text = text.trim_prefix(KEY);
            Edn::parse(text).unwrap_or_else(|_| text.into())
        }
        serde_json::Value::Array(items) => Edn::vector(items.iter().map(to_value)),
        other => other.clone().into(),
    }
}
