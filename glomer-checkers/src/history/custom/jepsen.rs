//! Asks the questions of custom logs about a history in Jepsen's notation, and applies the answers.
//!
//! An answer must not send the file to the guesser, which reads other details differently, such as a missing result.

use std::collections::BTreeSet;
use std::mem;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::objects::has_pairs;
use rustc_hash::{FxHashMap, FxHashSet};

use super::failures;
use super::guess::{Effect, Guess, Reading, option};
use super::names::{Field, Named};
use super::outcomes::whole_text;
use super::survey::{MAX_KEYS, MAX_WORDS};
use super::unread::{IS_IGNORED, IS_OBJECT, varies};
use super::words::{EMPTY, FAULT, Meaning, among, is_outcome_name, matches, meaning_of_name};
use crate::history::collect::Collected;
use crate::history::entry::{KEY, Op, OpType, Process};

/// Returns whether a key has a meaning in Jepsen's notation, beside the fields of an operation.
pub(super) fn is_known_key(key: &str) -> bool {
    let of_logs = "poll-ms seek-to-beginning? sub-via sent unseen";
    among(key, "index key client node") || among(key, of_logs)
}

/// Returns whether the options only rename operations, or answer the questions of this module.
pub(in crate::history) fn takes(named: &Named) -> bool {
    let is_answer = |name| matches!(meaning_of_name(name), Some(Meaning::Fail | Meaning::Info));
    let mut fields = named.fields.iter();
    let mut words = named.words.iter();
    fields.all(|named| matches!(named.field, Field::Key | Field::Ignore))
        && words
            .all(|(word, name)| is_answer(name) || !is_outcome_name(name) && !among(word, EMPTY))
}

/// Returns whether each key that the options name occurs in an entry.
pub(in crate::history) fn has_named_keys(ops: &[Op], named: &Named) -> bool {
    let mut fields = named.fields.iter();
    fields.all(|named| {
        named.field == Field::Ignore && named.key == "index"
            || ops.iter().any(|op| op.extra(&named.key).is_some())
    })
}

/// Gives an entry the function that the user's words name.
pub(in crate::history) fn rename(op: &mut Op, named: &Named) {
    if !named.words.is_empty()
        && let Some(f) = named.function(&op.f)
    {
        op.f = f;
        if op.f == FAULT {
            op.process = Process::Nemesis;
        }
    }
}

/// Applies the user's outcomes and keys. Returns a warning for each word without an effect.
pub(in crate::history) fn apply(history: &mut History, named: &Named) -> Vec<String> {
    let has_word = |op: &Op, word: &str, name: &str| {
        if !is_outcome_name(name) {
            return named.function(word).is_some_and(|f| f == op.f);
        }
        let error = op.error.as_ref().map(whole_text);
        word == op.kind.name() || error.is_some_and(|error| matches(word, &error))
    };
    let unused = (named.words.iter())
        .filter(|(word, name)| !history.0.iter().any(|op| has_word(op, word, name)))
        .map(|(word, name)| option("word", &format!("{name}={word}")))
        .map(|option| format!("`{option}` has no effect, because no entry has that word"));
    let warnings = unused.collect();

    for end in history.0.iter_mut().filter(|op| op.kind != OpType::Invoke) {
        let of_error = || named.patterned_meaning(&whole_text(end.error.as_ref()?));
        match named.given_meaning(end.kind.name()).or_else(of_error) {
            Some(Meaning::Fail) => end.kind = OpType::Fail,
            Some(Meaning::Info) => end.kind = OpType::Info,
            _ => {}
        }
    }
    let fields = named.fields.iter();
    let keys = fields.filter(|named| named.field == Field::Key);
    let keys: Vec<&str> = keys.map(|named| named.key.as_str()).collect();
    if !keys.is_empty() {
        add_keys(history, &keys);
    }
    warnings
}

/// Turns each value into a pair `[key value]`, the only form of keys that every workload reads. A key
/// that an operation already has stays a part of its new key.
fn add_keys(history: &mut History, names: &[&str]) {
    let has_pairs = has_pairs(history);
    let mut in_flight: FxHashMap<Process, Edn> = FxHashMap::default();
    let ops = history.0.iter_mut();
    for op in ops.filter(|op| op.process != Process::Nemesis) {
        let named = names.iter().map(|name| op.extra(name).cloned());
        let mut parts: Vec<Edn> = named.map(Option::unwrap_or_default).collect();
        if !names.contains(&KEY) {
            parts.extend(op.key().cloned());
        }
        op.extra
            .retain(|(name, _)| name != KEY && !names.contains(&name.as_str()));
        let mut value = mem::take(&mut op.value);
        if has_pairs && let Some([key, inner]) = value.as_seq() {
            parts.push(key.clone());
            value = inner.clone();
        }

        let own = <[Edn; 1]>::try_from(parts).map_or_else(Edn::Vector, |[only]| only);
        let key = in_flight.remove(&op.process).unwrap_or(own);
        if op.kind == OpType::Invoke {
            in_flight.insert(op.process, key.clone());
        }
        op.value = Edn::vector([key, value]);
    }
}

/// Returns the guesses about a history to which the options have been applied.
pub(in crate::history) fn guesses(collected: &Collected, named: &Named) -> Vec<Guess> {
    let keys = object_names(&collected.ops).into_iter();
    let keys = keys.filter(|key| named.fields.iter().all(|named| named.key != *key));
    let keys = keys.map(|key| {
        let readings = [
            Reading::new(Effect::Changes, IS_OBJECT).field("key", key),
            Reading::new(Effect::None, IS_IGNORED).field("ignore", key),
        ];
        Guess::new(format!("the key `{key}` is not read"), readings.into())
    });
    keys.chain(failures::guesses(collected, named)).collect()
}

/// Returns the unread keys whose values differ between requests. What only a completion has is a result.
fn object_names(ops: &[Op]) -> Vec<&str> {
    let is_request = |op: &&Op| op.kind == OpType::Invoke && op.process != Process::Nemesis;
    let requests = || ops.iter().filter(is_request);
    let mut keys = BTreeSet::new();
    for op in requests() {
        let ignores_key = among(&op.f, "txn transfer generate broadcast send poll");
        let names = op.extra.iter().map(|(key, _)| key.as_str());
        keys.extend(names.filter(|key| !is_known_key(key) || *key == KEY && ignores_key));
    }

    let names = keys.into_iter().take(MAX_KEYS).filter(|key| {
        let values: FxHashSet<Option<&Edn>> = requests().map(|op| op.extra(key)).collect();
        // Among few operations, each may have its own object.
        let is_request_id =
            values.len() == requests().count() && (*key == "id" || values.len() > MAX_WORDS);
        // If only some operations have the key, compare those of one function.
        let is_of_all = !values.contains(&None);
        let groups = requests().map(|op| (if is_of_all { "" } else { &op.f }, op.extra(key)));
        !is_request_id && varies(groups)
    });
    names.collect()
}
