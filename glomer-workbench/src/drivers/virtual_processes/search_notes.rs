//! What nodes say to a search through the clock protocol.

use std::collections::BTreeMap;

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::{Limit, ProblemKind};
use glomer_runtime::sim::{Chooser, Chosen};
use serde::Deserialize;

/// Maximum size of the notes of a run, and of a `clock_ok` without its state, in bytes.
pub(super) const NOTES_LIMIT: usize = 4 << 20;
/// Approximate memory of a case or an option without its text, in bytes.
const OVERHEAD: usize = 64;

/// Returns the problem of a node that exceeds that limit.
pub(super) fn too_many_notes(node: &str) -> ProblemKind {
    let headline = format!(
        "the cases, options and timers in `clock_ok` of {node} exceed their limit of {} MiB; give them \
         short names that do not depend on data",
        NOTES_LIMIT >> 20
    );
    Limit::Notes.exceeded(headline)
}

/// The fields of `clock_ok` for a search: of one turn, or of all turns so far.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct SearchNotes {
    /// The cases that a search must reach, each with whether it was reached.
    sometimes: BTreeMap<String, bool>,
    /// The options that nodes asked for.
    chosen: BTreeMap<String, Chosen>,
    /// The size of the notes that were added.
    #[serde(skip)]
    bytes: usize,
}

impl SearchNotes {
    /// Adds the notes of a turn of this node. Returns the problem if all notes exceed their limit.
    pub(super) fn add(&mut self, node: &str, turn: SearchNotes) -> Result<(), ProblemKind> {
        for (case, is_reached) in turn.sometimes {
            if !self.sometimes.contains_key(&case) {
                self.bytes += case.len() + OVERHEAD;
            }
            *self.sometimes.entry(case).or_default() |= is_reached;
        }
        for (name, chosen) in turn.chosen {
            let size = |chosen: &Chosen| name.len() + chosen.value.len() + OVERHEAD;
            self.bytes = self.bytes + size(&chosen) - self.chosen.get(&name).map_or(0, size);
            self.chosen.insert(name, chosen);
        }
        if self.bytes > NOTES_LIMIT {
            // The output and the commands of the run would list all of them.
            *self = SearchNotes::default();
            return Err(too_many_notes(node));
        }
        Ok(())
    }

    /// Hands the notes to the record of the run.
    pub(super) fn finish(self, chooser: &Chooser, run: &mut Run) {
        run.cases = self.sometimes;
        run.note_choices(chooser, self.chosen);
    }
}
