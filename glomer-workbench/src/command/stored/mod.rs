//! Stored runs: loads them, and builds their pages. `glomer_test` has their formats, and saves them.

pub(crate) mod consent;
pub(super) mod history;
pub(crate) mod home;
pub(super) mod live;
mod load;
mod logs;
pub(super) mod page;
pub(super) mod page_cache;
mod results;
pub(crate) mod scratch;
pub(crate) mod settings;
pub mod upgrade;

use std::path::Path;
use std::{fs, io};

use glomer_test::internal::stored::folder::{self, SCHEDULE};
use glomer_test::internal::stored::summary::RunSummary;

pub(super) use self::load::{StoredRun, load, recheck};
pub(super) use crate::report::store::{has_related, is_run};

/// Checks that the argument of this subcommand is a folder.
pub(super) fn require_folder(dir: &Path, command: &str) -> io::Result<()> {
    if fs::metadata(dir).map_err(folder::with_path(dir))?.is_dir() {
        return Ok(());
    }
    let file = dir.display();
    let advice = match dir.parent().filter(|parent| is_run(parent)) {
        Some(run) if run != Path::new("") => {
            format!("For its run, use `glomer {command} {}`", run.display())
        }
        _ => format!("For a single file, use `glomer check {file}`"),
    };
    Err(io::Error::other(format!("{file}: not a folder. {advice}")))
}

/// Returns whether `glomer test` or a `Test` stored the run in `dir`.
pub(super) fn is_scheduled(dir: &Path) -> bool {
    dir.join(SCHEDULE).exists() || RunSummary::read(dir).case.is_some()
}
