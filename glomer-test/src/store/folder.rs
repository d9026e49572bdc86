//! The store: `store/<workload>/<time>/` has a run, and `latest` points to the last one.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use jiff::{ToSpan, Zoned};

/// Time format for the names of directories, as in Jepsen.
pub(crate) const NAME: &str = "%Y%m%dT%H%M%S%.3f%z";

/// Name of the directory with the logs of the nodes, in that of a run.
pub(crate) const NODE_LOGS: &str = "node-logs";
/// Folder of the smallest run, in that of the original run.
pub(crate) const SMALLEST: &str = "smallest";
/// Name of the file with the schedule of a run.
pub(crate) const SCHEDULE: &str = "schedule.json";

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
    pub fn create(root: &Path, workload: &str, time: &Zoned) -> io::Result<RunDir> {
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
                        .map_err(named(&path))?;
                }
            }
        };
        for (link, target) in [
            (parent.join("latest"), Path::new(&name)),
            (root.join("latest"), &Path::new(workload).join(&name)),
            (root.join("current"), &Path::new(workload).join(&name)),
        ] {
            replace_link(&link, target).map_err(named(&link))?;
        }
        Ok(RunDir { path })
    }

    /// Returns an empty directory within this one, for a related run.
    ///
    /// # Errors
    /// If the file system refuses. The error names the file.
    pub fn within(path: PathBuf) -> io::Result<RunDir> {
        match fs::remove_dir_all(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(named(&path)(error)),
            _ => {}
        }
        fs::create_dir(&path).map_err(named(&path))?;
        Ok(RunDir { path })
    }

    /// Returns an existing directory.
    pub(crate) fn at(path: &Path) -> RunDir {
        RunDir {
            path: path.to_owned(),
        }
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
    #[cfg(feature = "command")]
    pub(crate) fn write_with(
        &self,
        name: &str,
        fill: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
    ) -> io::Result<()> {
        write_with(&self.path.join(name), fill)
    }
}

/// Writes a whole file, or no file. Replaces a symbolic link instead of following it.
///
/// # Errors
/// If the file system refuses, for example because it is full. The error names the file.
pub(crate) fn write(path: &Path, contents: &str) -> io::Result<()> {
    write_with(path, |file| file.write_all(contents.as_bytes()))
}

/// Writes a file like [`write`], piece by piece.
pub(crate) fn write_with(
    path: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
) -> io::Result<()> {
    // If this fails although the file exists, so does the next step.
    let _ = fs::remove_file(path);
    let written = File::create_new(path).and_then(|file| {
        let mut file = BufWriter::new(file);
        fill(&mut file)?;
        file.flush()
    });
    written.map_err(|error| {
        // Remove an incomplete file.
        let _ = fs::remove_file(path);
        named(path)(error)
    })
}

/// Creates a directory if it does not exist.
///
/// # Errors
/// If the file system refuses. The error names the directory.
pub(crate) fn make_dir(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path).map_err(named(path))
}

/// Returns whether the run in `dir` has a file with this relative path.
///
/// # Errors
/// If the file is a pipe or a device, or a link leads out of `dir`: the folder of another person must
/// neither block a reader nor bring the user's own files into a page.
pub(crate) fn has_file(dir: &Path, name: impl AsRef<Path>) -> io::Result<bool> {
    let path = dir.join(name);
    let file = match path.canonicalize() {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        file => file.map_err(named(&path))?,
    };
    let problem = if !file.starts_with(dir.join(".").canonicalize().map_err(named(dir))?) {
        "a link leads out of the folder of the run; replace the link with a copy"
    } else if !file.is_file() {
        "not a regular file"
    } else {
        return Ok(true);
    };
    Err(named(&path)(io::Error::other(problem)))
}

/// Reads a file of the run in `dir`. Returns `None` if it does not exist.
///
/// # Errors
/// If it cannot be read, and as [`has_file`]. The error names the file.
pub(crate) fn read(dir: &Path, name: impl AsRef<Path>) -> io::Result<Option<String>> {
    let path = dir.join(&name);
    let read = || fs::read_to_string(&path).map_err(named(&path));
    has_file(dir, name)?.then(read).transpose()
}

/// Returns the error for a file that the run in `dir` needs and lacks.
pub(crate) fn missing(dir: &Path, name: &str) -> io::Error {
    let text = "the file is missing; copy the whole folder of the run";
    named(&dir.join(name))(io::Error::new(ErrorKind::NotFound, text))
}

/// Adds the name of the file to an error.
pub(crate) fn named(path: &Path) -> impl Fn(io::Error) -> io::Error + use<> {
    let path = path.display().to_string();
    move |error| io::Error::new(error.kind(), format!("{path}: {error}"))
}

/// Creates a symbolic link, or replaces an existing one.
fn replace_link(link: &Path, target: &Path) -> io::Result<()> {
    // Renaming replaces the old link at once, so that a link always exists.
    let new = link.with_extension(format!("{}", std::process::id()));
    match fs::remove_file(&new) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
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
        let time: Zoned = "2025-11-22T07:37:00.5+01:00[+01:00]".parse().unwrap();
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
