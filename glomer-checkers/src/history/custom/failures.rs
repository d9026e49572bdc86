//! Asks about failures that may be timeouts, in any notation.
//!
//! `fail` says that an operation had no effect. But many clients log each error that way, and a write that timed out
//! may still take effect.

use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::FxHashSet;

use super::guess::{Effect, Guess, Reading};
use super::names::Named;
use super::outcomes::{FAIL, INFO, pattern, whole_text};
use super::words::{Meaning, among};
use crate::history::collect::Collected;
use crate::history::entry::{OpType, REFUSED};

/// The errors with which Maelstrom's protocol guarantees that an operation had no effect.
const DEFINITE: &str = "node-not-found not-supported temporarily-unavailable malformed-request abort \
    key-does-not-exist key-already-exists precondition-failed txn-conflict";

/// Returns a guess for each kind of error beside `fail` that the user has not explained.
pub(super) fn guesses(collected: &Collected, named: &Named) -> Vec<Guess> {
    if named.given_meaning(OpType::Fail.name()).is_some() {
        return Vec::new();
    }
    let mut seen = FxHashSet::default();
    let mut firsts = BTreeMap::new();
    for (position, op) in collected.ops.iter().enumerate() {
        let may_write = !matches!(op.f.as_str(), "read" | "get");
        if let (OpType::Fail, Some(error), true) = (op.kind, &op.error, may_write)
            && seen.insert(error)
            && let Some(word) = unexplained(error, op.key(), named)
        {
            let location = collected.origins.location_of(position);
            firsts.entry(word).or_insert(location);
        }
    }

    let guesses = firsts.iter().map(|(word, first)| {
        let readings = [(Effect::None, FAIL), (Effect::Relaxes, INFO)]
            .map(|(effect, (name, case))| Reading::new(effect, case).word(name, word));
        let error = Excerpt(&word.as_str().into());
        let description =
            format!("`fail` with the error {error} (first in {first}) counts as no effect");
        Guess::new(description, readings.into())
    });
    guesses.collect()
}

/// Returns an error that may be a timeout as `--word` names it, with `*` for its details.
fn unexplained(error: &Edn, key: Option<&Edn>, named: &Named) -> Option<String> {
    let word = whole_text(error);
    // Jepsen's clients write `[:name details]`.
    let name = error.as_seq().and_then(|parts| parts.first()?.name());
    let is_definite = |name: &str| name == REFUSED || among(name, DEFINITE);
    if is_definite(name.unwrap_or(&word))
        || named.patterned_meaning(&word).is_some()
        || !matches!(named.error(&word), Meaning::Info | Meaning::UnclearError)
    {
        return None;
    }
    let pattern = name.map_or_else(|| pattern(&word, key), |name| format!("*{name}*"));
    if pattern.contains(char::is_alphabetic) {
        Some(pattern)
    } else {
        Some(word)
    }
}
