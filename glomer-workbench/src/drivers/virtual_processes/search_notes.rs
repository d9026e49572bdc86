//! What nodes say to a search through the clock protocol.

use std::collections::BTreeMap;

use glomer_runtime::sim::{Chooser, Chosen};
use serde::Deserialize;

use crate::drivers::run::Run;

/// The fields of `clock_ok` for a search: of one turn, or of all turns so far.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct SearchNotes {
    /// The cases that a search must reach, each with whether it was reached.
    sometimes: BTreeMap<String, bool>,
    /// The options that nodes asked for.
    chosen: BTreeMap<String, Chosen>,
}

impl SearchNotes {
    /// Adds the notes of a turn.
    pub(super) fn add(&mut self, turn: SearchNotes) {
        for (case, is_reached) in turn.sometimes {
            *self.sometimes.entry(case).or_default() |= is_reached;
        }
        self.chosen.extend(turn.chosen);
    }

    /// Hands the notes to the record of the run.
    pub(super) fn finish(self, chooser: &Chooser, run: &mut Run) {
        run.cases = self.sometimes;
        run.note_choices(chooser, self.chosen);
    }
}
