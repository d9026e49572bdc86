//! Converts a history to the input of `adya`, and the anomalies that `adya` reports to Elle's format
//! and to [`Evidence`].

use adya::history::{Interner, ReadValue, Scalar};
use rustc_hash::FxHashSet;

use super::transactions::{Entry, Mop};
use super::txn_history::TxnHistory;
use super::why::{Dependency, Evidence};
use crate::edn::Edn;
use crate::history::OpType;
use crate::words::entry;

/// Converts a history for `adya`, with numbers in place of keys and values.
///
/// If results claim that several transactions left the same value in a register, a read does not
/// show which of them it saw, and `adya` would stop. So each of these writes gets a number of its
/// own. If a client read such a value, the checker reports it before.
pub(super) fn to_history(txns: &TxnHistory<'_>, workload: adya::Workload) -> adya::History {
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

/// Converts a case of `adya`.
pub(super) fn to_evidence(anomaly: &adya::Anomaly) -> Evidence {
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
        return Evidence::Reads(
            to_value(&detail["key"]),
            values.iter().map(to_value).collect(),
        );
    }
    let ends = anomaly.ops.iter().map(|index| *index as usize);
    Evidence::Text(unquoted(&anomaly.explanation), ends.collect())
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

/// Removes the quotes that `adya` puts, in its explanations, around values that are not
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
fn to_value(value: &serde_json::Value) -> Edn {
    match value {
        serde_json::Value::String(text) => {
            Edn::parse(text).unwrap_or_else(|_| text.as_str().into())
        }
        serde_json::Value::Array(items) => Edn::vector(items.iter().map(to_value)),
        other => other.clone().into(),
    }
}
