//! Guesses the object of a history, to help users who selected another one.

use std::collections::BTreeSet;

use super::independent;
use crate::edn::Edn;
use crate::history::{History, Op, OpType, is_transaction};
use crate::verdict::Verdict;
use crate::verdict::internal::VerdictExt;
use crate::words::listed;

/// Adds the likely object to a verdict that is unknown because the history is of another object.
pub fn advice(name: &str, history: &History, verdict: Verdict) -> Verdict {
    let Some(error) = verdict.error() else {
        return verdict;
    };
    let likely = likely(history);
    if likely.is_empty() || likely.contains(&name) {
        return verdict;
    }
    Verdict::unknown(format!(
        "{error}. The history contains the operations {}: check it with `--workload {}`",
        listed(&functions(history)),
        likely.join("` or `--workload ")
    ))
}

/// Returns the name of the object that fits the operations of a history best, if any does.
///
/// ```
/// use glomer_checkers::history::History;
/// use glomer_checkers::objects::guess;
///
/// let history: History = "{:process 0, :type :invoke, :f :enqueue, :value 1}".parse()?;
/// assert_eq!(guess(&history), Some("queue"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub fn guess(history: &History) -> Option<&'static str> {
    let split = independent::split(history);
    let history = split.as_ref().unwrap_or(history);
    let likely = likely(history);
    let first = likely.first().copied()?;
    let returns_token = |op: &Op| {
        let token = op.value.get("fence").or_else(|| op.value.get("token"));
        op.kind == OpType::Ok && op.f == "acquire" && token.unwrap_or(&op.value).as_int().is_some()
    };
    let has_tokens = || {
        let mut names = history.client_ops().map(|op| &op.value);
        let first = names.next();
        let ends = history.client_ops().filter(|op| returns_token(op));
        // Locks may have numbers as names.
        let invoked = |value: &Edn| {
            let mut starts = history.client_ops().filter(|op| op.kind == OpType::Invoke);
            starts.any(|op| op.value == *value)
        };
        names.any(|name| Some(name) != first) && { ends }.any(|op| !invoked(&op.value))
    };
    Some(match first {
        "mutex" if has_tokens() => "fenced-lock",
        first => first,
    })
}

/// Returns the different functions of the operations of clients, sorted.
fn functions(history: &History) -> Vec<&str> {
    let functions: BTreeSet<&str> = history.client_ops().map(|op| op.f.as_str()).collect();
    functions.into_iter().collect()
}

/// Returns the names of the objects that fit the operations of a history.
pub fn likely(history: &History) -> Vec<&'static str> {
    let split = independent::split(history);
    let history = split.as_ref().unwrap_or(history);
    let functions = functions(history);
    let has_only = |known: &[&str]| functions.iter().all(|f| known.contains(f));
    let has = |f| functions.contains(&f);
    if functions.is_empty() {
        Vec::new()
    } else if are_transactions(history) {
        transactions(history)
    } else if has_only(&["generate"]) {
        vec!["unique-ids"]
    } else if has_only(&["echo"]) {
        vec!["echo"]
    } else if has("broadcast") && has_only(&["broadcast", "read"]) {
        vec!["broadcast"]
    } else if has("add") && has_only(&["add", "read"]) {
        match history.client_ops().find(|op| returned(op)) {
            Some(read) if read.value.as_seq().is_some() => vec!["g-set"],
            Some(_) if history.client_ops().any(subtracts) => vec!["pn-counter", "g-counter"],
            Some(_) => vec!["g-counter", "pn-counter"],
            None => vec!["g-set", "g-counter", "pn-counter"],
        }
    } else if has("transfer") && has_only(&["transfer", "read"]) {
        vec!["bank"]
    } else if has_only(&REGISTERS) && functions.iter().any(|f| REGISTERS[2..].contains(f)) {
        vec!["lin-kv"]
    } else if has_only(&["enqueue", "dequeue", "drain"]) {
        vec!["queue"]
    } else if has_only(&["acquire", "release"]) {
        vec!["mutex", "fenced-lock"]
    } else if has("send") || has("poll") {
        vec!["kafka"]
    } else {
        Vec::new()
    }
}

/// Returns whether an object has a function with this name.
pub fn is_known_function(f: &str) -> bool {
    let others = "generate broadcast add transfer enqueue dequeue drain acquire release send poll assign txn";
    REGISTERS.contains(&f) || others.split(' ').any(|other| other == f)
}

/// The operations on registers, first those that only read.
const REGISTERS: [&str; 14] = [
    "read",
    "get",
    "write",
    "put",
    "set",
    "cas",
    "append",
    "delete",
    "del",
    "remove",
    "incr",
    "increment",
    "decr",
    "decrement",
];

fn subtracts(op: &Op) -> bool {
    op.f == "add" && matches!(op.value, Edn::Int(..0))
}

fn returned(op: &Op) -> bool {
    op.f == "read" && op.kind == OpType::Ok && !op.value.is_nil()
}

/// Returns whether all operations are transactions over lists or registers, whatever their function.
fn are_transactions(history: &History) -> bool {
    let is_empty = |op: &Op| op.value.is_nil() || op.f == "txn" && op.value.as_seq() == Some(&[]);
    let mut others = history.client_ops().filter(|op| !is_empty(op)).peekable();
    others.peek().is_some() && others.all(|op| is_known_transaction(&op.value))
}

/// Returns whether a value is a transaction over lists or registers.
pub(super) fn is_known_transaction(value: &Edn) -> bool {
    let is_known = |mop: &Edn| {
        let f = mop.as_seq().and_then(|mop| mop.first()?.name());
        matches!(f, Some("r" | "w" | "append" | "read" | "write"))
    };
    let mops = value.as_seq().unwrap_or_default();
    !mops.is_empty() && is_transaction(value) && mops.iter().all(is_known)
}

fn transactions(history: &History) -> Vec<&'static str> {
    let mops = history.client_ops().filter_map(|op| op.value.as_seq());
    let functions = mops
        .flatten()
        .filter_map(|mop| mop.as_seq()?.first()?.name());
    for f in functions {
        match f {
            "append" => return vec!["txn-list-append"],
            "w" | "write" => return vec!["txn-rw-register"],
            "send" | "poll" => return vec!["kafka"],
            _ => {}
        }
    }
    vec!["txn-list-append", "txn-rw-register"]
}
