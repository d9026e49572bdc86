//! Caches the result of shrinking for the next runs of a test, since a failing test usually runs
//! many times before it passes.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::{fs, process};

use glomer_engine::faults::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::result::Smallest;
use super::short_runs::Origin;
use crate::checks::finding::Identity;
use crate::inquiry::budget::EarlyStop;

/// The version of the shrinker: its source, since nobody would remember to raise a number.
const SHRINKER: &[&str] = &[
    include_str!("../budget.rs"),
    include_str!("../limits.rs"),
    include_str!("frequency.rs"),
    include_str!("mod.rs"),
    include_str!("passes.rs"),
    include_str!("replays.rs"),
    include_str!("result.rs"),
    include_str!("runner.rs"),
    include_str!("short_runs.rs"),
    include_str!("suspects.rs"),
];

/// The file with the smallest run of a test, and the failure that the run must have.
pub(super) struct SearchCache {
    file: PathBuf,
    /// Hash of the failure, the whole schedule, the limit of the search and the version of the shrinker.
    failure: u64,
}

/// The result of a search.
#[derive(Serialize, Deserialize)]
pub(super) struct CachedSearch {
    failure: u64,
    pub(super) stop: Option<EarlyStop>,
    /// The smallest run; `None` if no part of the run could be left out.
    pub(super) schedule: Option<Schedule>,
    pub(super) origin: Option<Origin>,
}

impl SearchCache {
    /// Returns the cache in a file, for a run of the schedule `whole` with this failure, and a search with this much `work`.
    pub(super) fn new(
        file: PathBuf,
        whole: &Schedule,
        failure: &Identity,
        work: u64,
    ) -> Option<SearchCache> {
        let search = (whole.to_json().ok()?, failure, work);
        Some(SearchCache::with_key(file, search, SHRINKER))
    }

    fn with_key(file: PathBuf, search: impl Hash, shrinker: &[&str]) -> SearchCache {
        let mut hasher = DefaultHasher::new();
        (search, shrinker).hash(&mut hasher);
        SearchCache {
            file,
            failure: hasher.finish(),
        }
    }

    /// Returns the result of an earlier search for the same failure.
    pub(super) fn get(&self) -> Option<CachedSearch> {
        let text = fs::read(&self.file).ok()?;
        let found: CachedSearch = serde_json::from_slice(&text).ok()?;
        (found.failure == self.failure).then_some(found)
    }

    /// Stores the result of a search. If the folder is not writable, the next run searches again.
    pub(super) fn store<T>(&self, smallest: &Smallest<T>) {
        let shrunk = smallest.as_ref().ok();
        let found = CachedSearch {
            failure: self.failure,
            stop: smallest
                .as_ref()
                .map_or_else(|whole| whole.stop, |shrunk| shrunk.stop),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_shrinker_does_not_get_the_result() {
        let dir = tempfile::tempdir().unwrap();
        let cache = |shrinker| SearchCache::with_key(dir.path().join("run.json"), 7, shrinker);
        let found = CachedSearch {
            failure: cache(SHRINKER).failure,
            stop: None,
            schedule: None,
            origin: None,
        };
        fs::write(cache(SHRINKER).file, serde_json::to_vec(&found).unwrap()).unwrap();

        assert!(cache(SHRINKER).get().is_some());
        assert!(cache(&SHRINKER[1..]).get().is_none());
    }

    #[test]
    fn the_version_has_each_file_of_the_shrinker() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/src/inquiry/shrink");
        for file in fs::read_dir(folder).unwrap() {
            let file = file.unwrap().path();
            let source = fs::read_to_string(&file).unwrap();
            assert!(
                SHRINKER.contains(&source.as_str())
                    || file.ends_with("tests.rs")
                    || file.ends_with("cache.rs"),
                "add {} to SHRINKER",
                file.display()
            );
        }
    }
}
