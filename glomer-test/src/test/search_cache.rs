//! Caches the result of shrinking for the next runs of a test, since a failing test usually runs
//! many times before it passes.

use std::env;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::process;
use std::thread;

use serde::{Deserialize, Serialize};

use crate::faults::schedule::Schedule;

/// Folder of these files, beside the programs that Cargo built.
const FOLDER: &str = "glomer-smallest";

/// Returns the path for files of the test on this thread, in a folder beside the programs that Cargo
/// built. Returns `None` for a program that `cargo test` did not build.
pub(super) fn place_of_test(folder: &str) -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    let programs = program.parent().filter(|folder| folder.ends_with("deps"))?;
    // Cargo ends the name with a hash.
    let name = program.file_stem()?.to_str()?;
    let name = name.rsplit_once('-').map_or(name, |(name, _)| name);
    let test = thread::current().name()?.replace("::", ".");
    Some(
        programs
            .parent()?
            .join(folder)
            .join(format!("{name}.{test}")),
    )
}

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
}

impl SearchCache {
    /// Returns the cache of the test on this thread, for a run of the schedule `whole` with this
    /// failure, and a search of so many `turns`. Returns `None` for a program that `cargo test` did not build.
    pub(crate) fn of_test(
        workload: &str,
        whole: &Schedule,
        failure: &str,
        turns: u64,
    ) -> Option<SearchCache> {
        let mut file = place_of_test(FOLDER)?.into_os_string();
        file.push(format!(".{workload}.json"));
        let mut hasher = DefaultHasher::new();
        (whole.to_json().ok()?, failure, turns).hash(&mut hasher);
        Some(SearchCache {
            file: file.into(),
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
    pub(crate) fn store(&self, schedule: Option<&Schedule>, is_smallest: bool) {
        let found = CachedSearch {
            failure: self.failure,
            is_smallest,
            schedule: schedule.cloned(),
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
