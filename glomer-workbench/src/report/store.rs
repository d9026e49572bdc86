//! The store: `store/<workload>/<time>/` has a run, and `latest` points to the last one.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use glomer_test::internal::report::results;
use glomer_test::internal::stored::folder::{
    NODE_LOGS, SCHEDULE, has_file, is_unfinished, make_dir, make_empty_dir, read, with_path, write,
    write_with,
};
use glomer_test::internal::stored::summary::RunSummary;
use jiff::{ToSpan, ZonedDateTime};

/// Time format for the names of directories, as in Jepsen.
pub(crate) const NAME: &str = "%Y%m%dT%H%M%S%.3f%z";

/// Name of the file with the number of runs of a search that failed as this one did, and that the store lacks.
const UNSTORED: &str = "unstored";

/// The directory of a run.
#[derive(Clone, Debug)]
pub struct RunDir {
    path: PathBuf,
}

impl RunDir {
    /// Creates the directory of a run that starts at this time. Makes `<root>/latest`,
    /// `<root>/<workload>/latest` and, as Maelstrom does, `<root>/current` point to it.
    ///
    /// # Errors
    /// If the file system refuses. The error names the file.
    pub fn create(root: &Path, workload: &str, time: &ZonedDateTime) -> io::Result<RunDir> {
        let parent = root.join(workload);
        make_dir(&parent)?;
        let mut time = time.clone();
        let (name, path) = loop {
            let name = time.strftime(NAME).to_string();
            let path = parent.join(&name);
            match fs::create_dir(&path) {
                // Another run started in the same millisecond.
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                    time = time
                        .checked_add(1.millisecond())
                        .map_err(io::Error::other)?;
                }
                created => {
                    break created
                        .map(|()| (name, path.clone()))
                        .map_err(with_path(&path))?;
                }
            }
        };
        for (link, target) in [
            (parent.join("latest"), Path::new(&name)),
            (root.join("latest"), &Path::new(workload).join(&name)),
            (root.join("current"), &Path::new(workload).join(&name)),
        ] {
            replace_link(&link, target).map_err(with_path(&link))?;
        }
        Ok(RunDir { path })
    }

    /// Returns an empty directory within this one, for a related run.
    ///
    /// # Errors
    /// If the file system refuses. The error names the file.
    pub fn within(path: PathBuf) -> io::Result<RunDir> {
        make_empty_dir(&path)?;
        Ok(RunDir { path })
    }

    /// Returns the path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of the nodes' logs.
    pub fn logs(&self) -> PathBuf {
        self.path.join(NODE_LOGS)
    }

    /// Writes a file.
    ///
    /// # Errors
    /// See [`write`].
    pub fn write(&self, name: &str, contents: &str) -> io::Result<()> {
        write(&self.path.join(name), contents)
    }

    /// Writes a file piece by piece, for contents that are too large for memory.
    ///
    /// # Errors
    /// See [`write`].
    pub(crate) fn write_with(
        &self,
        name: &str,
        fill: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
    ) -> io::Result<()> {
        write_with(&self.path.join(name), fill)
    }
}

/// Returns whether `dir` has the files of a run, including a Maelstrom run or a damaged one.
pub(crate) fn is_run(dir: &Path) -> bool {
    let files = [
        RunSummary::FILE,
        SCHEDULE,
        results::FILE,
        "history.edn",
        "history.jsonl",
    ];
    files.iter().any(|file| dir.join(file).is_file()) || is_unfinished(dir)
}

/// Returns whether the run in `dir` has another run in the folder with this name.
pub(crate) fn has_related(dir: &Path, name: &str) -> bool {
    // The replay of a smallest run has only its schedule there.
    let files = [RunSummary::FILE, "history.edn"].map(|file| Path::new(name).join(file));
    files
        .iter()
        .any(|file| has_file(dir, file).unwrap_or(false))
}

/// Notes how many runs failed as that in `dir` did, and were not stored.
pub(crate) fn write_unstored(dir: &Path, runs: u64) -> io::Result<()> {
    write(&dir.join(UNSTORED), &runs.to_string())
}

/// Reads that number.
pub(crate) fn read_unstored(dir: &Path) -> Option<u32> {
    read(dir, UNSTORED).ok()??.parse().ok()
}

/// Returns whether a folder has the same run as `dir`.
pub(crate) fn is_copy(folder: &Path, dir: &Path) -> bool {
    let results = |dir: &Path| read(dir, "results.edn").ok();
    let schedule = |dir: &Path| read(dir, SCHEDULE).ok();
    results(folder) == results(dir) && schedule(folder) == schedule(dir)
}

/// Returns whether a folder has the name of a link, or was moved away from that name.
pub(crate) fn has_name_of_link(folder: &Path) -> bool {
    folder
        .file_stem()
        .is_some_and(|name| name == "latest" || name == "current")
}

/// Creates a symbolic link, or replaces an existing one.
fn replace_link(link: &Path, target: &Path) -> io::Result<()> {
    // Renaming replaces the old link at once, so that a link always exists.
    let new = link.with_extension(format!("{}", std::process::id()));
    match fs::remove_file(&new) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    // A copy that follows links, such as an artifact of GitHub, has a folder here. It may be the only copy of its run.
    if link
        .symlink_metadata()
        .is_ok_and(|metadata| metadata.is_dir())
    {
        let mut names = (1_u64..).map(|number| link.with_extension(format!("copy-{number}")));
        let free = names.find(|name| name.symlink_metadata().is_err());
        fs::rename(link, free.expect("the numbers have no end"))?;
    }
    symlink(target, &new)?;
    fs::rename(&new, link)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_get_directories_of_their_own_and_latest_points_at_the_last() {
        let root = tempfile::tempdir().unwrap();
        let time: ZonedDateTime = "2025-11-22T07:37:00.5+01:00[+01:00]".parse().unwrap();
        let first = RunDir::create(root.path(), "echo", &time).unwrap();
        let second = RunDir::create(root.path(), "echo", &time).unwrap();
        let name = |dir: &RunDir| dir.path().file_name().unwrap().to_owned();
        assert_eq!(name(&first), "20251122T073700.500+0100");
        assert_eq!(name(&second), "20251122T073700.501+0100");
        second.write("results.edn", "{}").unwrap();
        for latest in ["latest", "echo/latest", "current"] {
            let file = root.path().join(latest).join("results.edn");
            assert_eq!(fs::read_to_string(file).unwrap(), "{}");
        }
    }
}
