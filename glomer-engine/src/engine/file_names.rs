//! Tells the fixed names of files from those that may be random.
//!
//! A kill must not wait for a random name: no later step has it, and neither has a run of an edited node. The spelling
//! of a name does not tell, so a name counts as *fixed* once a second file has got it.

use std::collections::BTreeSet;

/// The names that have occurred once are forgotten at this number, and no more names become fixed.
const MAX_NAMES: usize = 1_000;

/// The names that nodes have given to files and folders.
#[derive(Default)]
pub(super) struct FileNames {
    fixed: BTreeSet<String>,
    once: BTreeSet<String>,
}

impl FileNames {
    /// Notes that a file has got this path. Returns whether that makes its name fixed.
    ///
    /// The files of a node's first start are its lasting ones, such as a database beside its journal, so their names are
    /// fixed at once.
    pub(super) fn note(&mut self, path: &str, is_first_start: bool) -> bool {
        if self.once.len() == MAX_NAMES {
            self.once.clear();
        }
        let name = series_name(path);
        let is_fixed = is_first_start || !self.once.insert(name.clone());
        is_fixed && self.fixed.len() < MAX_NAMES && self.fixed.insert(name)
    }

    pub(super) fn is_fixed(&self, path: &str) -> bool {
        path == "." || self.fixed.contains(&series_name(path))
    }
}

/// Replaces each run of digits by one zero, so that the numbered files of a series have one name. Random names keep
/// their letters, and still differ.
fn series_name(path: &str) -> String {
    let zeroed = path
        .chars()
        .map(|letter| if letter.is_ascii_digit() { '0' } else { letter });
    let mut letters: Vec<char> = zeroed.collect();
    letters.dedup_by(|next, last| *next == '0' && *last == '0');
    String::from_iter(letters)
}
