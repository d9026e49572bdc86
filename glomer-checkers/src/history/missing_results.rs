//! Handles the `:ok` entries that lack their results, in the notation of Jepsen.
//!
//! In Maelstrom's `history.edn`, the final polls only repeat their requests. Its `history.txt` has their
//! results, but cannot replace that file, because it has neither times nor keys such as `:final?`.

use std::io;
use std::path::{Path, PathBuf};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::entries::step;
use rustc_hash::FxHashMap;

use super::collect::Collected;
use super::custom::Named;
use super::entry::{NO_RESULT, Op, OpType, Process, lacks_result};
use super::jepsen_log;
use crate::input;

const TEXT_HISTORY: &str = "history.txt";

fn needs_result(op: &Op) -> bool {
    let functions = [
        "read", "get", "txn", "send", "poll", "dequeue", "drain", "generate", "echo",
    ];
    op.kind == OpType::Ok && op.process != Process::Nemesis && functions.contains(&op.f.as_str())
}

/// Marks an entry without a `:value`, which would otherwise look like a result of null.
pub(super) fn mark(op: &mut Op) {
    if needs_result(op) {
        op.error = Some(Edn::kw(NO_RESULT));
    }
}

/// Takes missing results from the `history.txt` beside `file`. Marked entries that still lack theirs get
/// an unknown outcome. Returns the question about these, if there are any.
pub(super) fn resolve(
    collected: &mut Collected,
    file: Option<&Path>,
    named: &Named,
) -> Option<String> {
    let ops = &mut collected.ops;
    let text_history = file.and_then(text_history_beside);
    if text_history.is_none() && !ops.iter().any(lacks_result) {
        return None;
    }

    let bare = bare_completions(ops);
    if let Some(path) = text_history
        && !bare.is_empty()
    {
        collected.warnings.extend(match take_results(ops, &bare, &path, named) {
            Ok(0) => None,
            Ok(count) => Some(format!(
                "the history lacks the results of {count} of its operations, so they were taken from {TEXT_HISTORY}"
            )),
            Err(error) => Some(format!("no results were taken from {TEXT_HISTORY}: {error}")),
        });
    }

    let mut unknown = Vec::new();
    for (end, start) in bare {
        if lacks_result(&ops[end]) {
            ops[end].value = ops[start].value.clone();
            if only_writes(&ops[start]) {
                ops[end].error = None;
            } else {
                ops[end].kind = OpType::Info;
                unknown.push(end);
            }
        }
    }
    let first = collected.origins.location_of(*unknown.iter().min()?);
    Some(format!(
        "the :value is missing in {} of the :ok entries (first in {first}), so their results are unknown. \
         Write nil or null for no value, and :info for an unknown result. If another key has the result, add \
         `--field value=value --field result=value --field result=KEY`",
        unknown.len()
    ))
}

/// Returns whether an invocation is a transaction whose result would only repeat it.
fn only_writes(op: &Op) -> bool {
    let is_write = |mop: &Edn| matches!(step(mop), Some(("w" | "append", ..)));
    op.f == "txn"
        && op
            .value
            .as_seq()
            .is_some_and(|mops| mops.iter().all(is_write))
}

fn text_history_beside(file: &Path) -> Option<PathBuf> {
    let path = file.with_file_name(TEXT_HISTORY);
    // The user did not name this file, so a link must not lead the reader out of the folder.
    let is_file = path.symlink_metadata().ok()?.is_file();
    (is_file && file.file_prefix()? == "history").then_some(path)
}

/// Maps the position of each completion that says no more than its invocation to that invocation's.
fn bare_completions(ops: &[Op]) -> FxHashMap<usize, usize> {
    let mut in_flight = FxHashMap::default();
    let mut bare = FxHashMap::default();
    for (position, op) in ops.iter().enumerate() {
        if op.kind == OpType::Invoke {
            in_flight.insert(op.process, position);
        } else if let Some(start) = in_flight.remove(&op.process)
            && needs_result(op)
            && (op.value.is_nil() || op.value == ops[start].value)
        {
            bare.insert(position, start);
        }
    }
    bare
}

/// Returns the number of results that only the file at `path` has. Takes none from the file of another run.
fn take_results(
    ops: &mut [Op],
    bare: &FxHashMap<usize, usize>,
    path: &Path,
    named: &Named,
) -> io::Result<usize> {
    let others = jepsen_log::read(&input::read(path)?, named).map_err(io::Error::other)?;
    let mut others = others
        .ops
        .into_iter()
        .filter(|op| op.process != Process::Nemesis);
    let mut results = Vec::new();
    for (position, op) in ops
        .iter()
        .enumerate()
        .filter(|(_, op)| op.process != Process::Nemesis)
    {
        let is_bare = bare.contains_key(&position);
        let is_same = |other: &Op| {
            (other.process, other.kind, &other.f) == (op.process, op.kind, &op.f)
                && (is_bare || !needs_result(op) || other.value == op.value)
        };
        let other = others.next().filter(is_same).ok_or_else(|| {
            io::Error::other(format!("it differs from the history at index {}", op.index))
        })?;
        if is_bare && !lacks_result(&other) && (lacks_result(op) || other.value != op.value) {
            results.push((position, other));
        }
    }

    let count = results.len();
    for (position, other) in results {
        ops[position].value = other.value;
        ops[position].error = other.error;
    }
    Ok(count)
}
