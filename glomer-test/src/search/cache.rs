//! Caches the result of shrinking for the next runs of a test, since a failing test usually runs
//! many times before it passes.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::{fs, process};

use glomer_engine::faults::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::shrink::{Origin, Smallest, is_complete};
use crate::checks::finding::Identity;

/// The file with the smallest run of a test, and the failure that the run must have.
pub(crate) struct SearchCache {
    file: PathBuf,
    /// Hash of the failure, the whole schedule and the limit of the search.
    failure: u64,
}

/// The result of a search.
#[derive(Serialize, Deserialize)]
pub(crate) struct CachedSearch {
    failure: u64,
    /// Whether no further part of the run can be left out.
    pub(crate) is_smallest: bool,
    /// The smallest run; `None` if no part of the run could be left out.
    pub(crate) schedule: Option<Schedule>,
    pub(crate) origin: Option<Origin>,
}

impl SearchCache {
    /// Returns the cache in a file, for a run of the schedule `whole` with this failure, and a search of so many `turns`.
    pub(crate) fn new(
        file: PathBuf,
        whole: &Schedule,
        failure: &Identity,
        turns: u64,
    ) -> Option<SearchCache> {
        let mut hasher = DefaultHasher::new();
        (whole.to_json().ok()?, failure, turns).hash(&mut hasher);
        Some(SearchCache {
            file,
            failure: hasher.finish(),
        })
    }

    /// Returns the result of an earlier search for the same failure.
    pub(crate) fn get(&self) -> Option<CachedSearch> {
        let text = fs::read(&self.file).ok()?;
        let found: CachedSearch = serde_json::from_slice(&text).ok()?;
        (found.failure == self.failure).then_some(found)
    }

    /// Stores the result of a search. If the folder is not writable, the next run searches again.
    pub(crate) fn store(&self, smallest: &Smallest) {
        let shrunk = smallest.as_ref().ok();
        let found = CachedSearch {
            failure: self.failure,
            is_smallest: is_complete(smallest),
            schedule: shrunk.map(|shrunk| shrunk.schedule.clone()),
            origin: shrunk.and_then(|shrunk| shrunk.origin),
        };
        let Ok(text) = serde_json::to_vec(&found) else {
            return;
        };
        // Another run of the same test may read the file at this moment.
        let unfinished = self.file.with_extension(process::id().to_string());
        let folder = self.file.parent().map(fs::create_dir_all);
        if matches!(folder, Some(Ok(()))) && fs::write(&unfinished, text).is_ok() {
            let _ = fs::rename(unfinished, &self.file);
        }
    }
}
