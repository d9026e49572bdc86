//! Reads and writes the files in the folder of a run. Errors name the file.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::process;

use glomer_checkers_core::internal::LineLimit;

/// Name of the directory with the logs of the nodes, in that of a run.
pub const NODE_LOGS: &str = "node-logs";
/// Folder of the smallest run, in that of the original run.
pub const SMALLEST: &str = "smallest";
/// Name of the file with the schedule of a run.
pub const SCHEDULE: &str = "schedule.json";

/// Name of the file that a run has until all of its data is written. It has the id of the process that writes.
pub const UNFINISHED: &str = "unfinished";
/// Why a run may have that file.
pub const WHY_UNFINISHED: &str =
    "the command that stores it was killed, ended with an error such as a full disk, or still runs";

/// Notes that the run in `dir` is half-written, until its `run.json` is written.
///
/// # Errors
/// As [`write`].
pub fn mark_unfinished(dir: &Path) -> io::Result<()> {
    write(&dir.join(UNFINISHED), &process::id().to_string())
}

/// Removes that note, if the run has it.
pub(super) fn mark_finished(dir: &Path) -> io::Result<()> {
    let file = dir.join(UNFINISHED);
    if is_unfinished(dir) {
        fs::remove_file(&file).map_err(with_path(&file))
    } else {
        Ok(())
    }
}

/// Returns whether the run in `dir` is half-written.
pub fn is_unfinished(dir: &Path) -> bool {
    dir.join(UNFINISHED).is_file()
}

/// Checks that the run in `dir` is not half-written.
///
/// # Errors
/// If it is. The error names the folder.
pub fn require_finished(dir: &Path) -> io::Result<()> {
    if !is_unfinished(dir) {
        return Ok(());
    }
    let text = format!("this run is half-written: {WHY_UNFINISHED}. Repeat the run");
    Err(with_path(dir)(io::Error::other(text)))
}

/// Writes a whole file, or no file. Replaces a symbolic link instead of following it.
///
/// # Errors
/// If the file system refuses, for example because it is full. The error names the file.
pub fn write(path: &Path, contents: &str) -> io::Result<()> {
    write_with(path, |file| file.write_all(contents.as_bytes()))
}

/// Writes a file like [`write`], piece by piece.
pub fn write_with(
    path: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
) -> io::Result<()> {
    write_with_mode(path, 0o666, fill)
}

/// Writes a file like [`write`], which only its owner may read.
pub fn write_private(path: &Path, contents: &str) -> io::Result<()> {
    write_with_mode(path, 0o600, |file| file.write_all(contents.as_bytes()))
}

fn write_with_mode(
    path: &Path,
    mode: u32,
    fill: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
) -> io::Result<()> {
    // If this fails although the file exists, so does the next step.
    let _ = fs::remove_file(path);
    let created = File::options()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path);
    let written = created.and_then(|file| {
        let mut file = BufWriter::new(file);
        fill(&mut file)?;
        file.flush()
    });
    written.map_err(|error| {
        // Remove an incomplete file.
        let _ = fs::remove_file(path);
        with_path(path)(error)
    })
}

/// Creates a directory if it does not exist.
///
/// # Errors
/// If the file system refuses. The error names the directory.
pub fn make_dir(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path).map_err(with_path(path))
}

/// Creates an empty directory, in place of an existing one.
///
/// # Errors
/// If the file system refuses. The error names the directory.
pub fn make_empty_dir(path: &Path) -> io::Result<()> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(with_path(path)(error)),
        _ => fs::create_dir(path).map_err(with_path(path)),
    }
}

/// Returns whether the run in `dir` has a file with this relative path.
///
/// # Errors
/// If the file is a pipe or a device, or a link leads out of `dir`: the folder of another person must
/// neither block a reader nor bring the user's own files into a page.
pub fn has_file(dir: &Path, name: impl AsRef<Path>) -> io::Result<bool> {
    let path = dir.join(name);
    let file = match path.canonicalize() {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        file => file.map_err(with_path(&path))?,
    };
    let problem = if !file.starts_with(dir.join(".").canonicalize().map_err(with_path(dir))?) {
        "a link leads out of the folder of the run; replace the link with a copy"
    } else if !file.is_file() {
        "not a regular file"
    } else {
        return Ok(true);
    };
    Err(with_path(&path)(io::Error::other(problem)))
}

/// Reads a file of the run in `dir`. Returns `None` if it does not exist.
///
/// # Errors
/// If it cannot be read, and as [`has_file`]. The error names the file.
pub fn read(dir: &Path, name: impl AsRef<Path>) -> io::Result<Option<String>> {
    let path = dir.join(&name);
    if !has_file(dir, name)? {
        return Ok(None);
    }
    let text = File::open(&path).and_then(|file| io::read_to_string(LineLimit::new(file)));
    text.map(Some).map_err(with_path(&path))
}

/// Returns the error for a file that the run in `dir` needs and lacks.
pub fn missing(dir: &Path, name: &str) -> io::Error {
    let text = "the file is missing; copy the whole folder of the run";
    with_path(&dir.join(name))(io::Error::new(ErrorKind::NotFound, text))
}

/// Adds the name of the file to an error.
pub fn with_path(path: &Path) -> impl Fn(io::Error) -> io::Error + use<> {
    let path = path.display().to_string();
    move |error| io::Error::new(error.kind(), format!("{path}: {error}"))
}
