//! Decodes input files into text.
//!
//! [`read`] accepts UTF-8, and UTF-16 with a byte-order mark, even if compressed with gzip.
//! [`History::open`](crate::history::History) also accepts the folder of a test run.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use glomer_checkers_core::internal::{read_bytes, unpack};

/// The files of a folder that may hold its history, the preferred first.
const HISTORIES: [&str; 8] = [
    "history.edn",
    "history.jsonl",
    "history.json",
    "history.edn.gz",
    "history.jsonl.gz",
    "history.csv",
    "history.txt",
    "jepsen.log",
];

/// Reads a file as text. `-` stands for standard input. For a folder of etcd's robustness tests,
/// returns the operations of all its clients.
///
/// # Errors
/// Returns an error if the file cannot be read, is not text, or has a line of more than 256 MiB. The
/// message says what to do.
pub fn read(path: &Path) -> io::Result<String> {
    if !path.is_dir() {
        return read_within(u64::MAX, path);
    }
    let files = operations(path).into_iter();
    files.map(|file| Ok(read(&file)? + "\n")).collect()
}

/// Reads a file like [`read`], but not more than this number of bytes, before or after decompression.
///
/// # Errors
/// Returns an error if the file is larger, and in the cases of [`read`].
pub fn read_within(max_bytes: u64, path: &Path) -> io::Result<String> {
    let bytes = read_bytes(max_bytes, path)?;
    text(&bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Decodes the content of a file, as [`read`] does.
///
/// ```
/// let text = glomer_checkers::input::decode(b"\xff\xfe7\0\n\0".to_vec());
/// assert_eq!(text.as_deref(), Ok("7\n"));
/// ```
///
/// # Errors
/// Returns an error for any other format, and for a compressed line of more than 256 MiB. The
/// message says what to do.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    text(&unpack(u64::MAX, bytes).map_err(|error| error.to_string())?)
}

fn text(bytes: &[u8]) -> Result<String, String> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    // Zero bytes are valid UTF-8, but no text begins with a line that has one.
    if !is_malformed && !text.lines().take(1).any(|line| line.contains('\0')) {
        return Ok(text.into_owned());
    }
    let lines = text.lines();
    let line = 1 + lines
        .take_while(|line| !line.contains(['\0', '\u{fffd}']))
        .count();
    Err(format!(
        "line {line} is not text in UTF-8: save the file with that encoding, or unpack it if it is an archive"
    ))
}

/// Splits text at the line ends of any system. A concatenated file may have a byte-order mark in any line.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().flat_map(|line| line.split('\r'));
    lines.map(|line| line.trim_prefix('\u{feff}'))
}

/// Returns the file that contains the history: `path` itself, or a file in the folder `path`. In a
/// store of several runs, returns the history of the last run.
///
/// # Errors
/// Returns an error if the folder has no history.
pub fn history_in(path: &Path) -> io::Result<PathBuf> {
    if !path.is_dir() {
        return Ok(path.to_owned());
    }
    if !operations(path).is_empty() {
        return Ok(path.to_owned());
    }
    let folders = [path.to_owned(), path.join("latest")];
    let files = folders
        .iter()
        .flat_map(|folder| HISTORIES.map(|name| folder.join(name)));
    files.into_iter().find(|file| file.is_file()).ok_or_else(|| {
        let message = format!(
            "{}: the folder has no {}, and neither has its folder `latest`: give the path of the \
             history file",
            path.display(),
            HISTORIES[0]
        );
        io::Error::new(ErrorKind::NotFound, message)
    })
}

/// Returns the files in which etcd's robustness tests keep the operations of each client.
fn operations(folder: &Path) -> Vec<PathBuf> {
    let clients = fs::read_dir(folder).into_iter().flatten().flatten();
    let clients = clients.filter(|client| {
        client
            .file_name()
            .as_encoded_bytes()
            .starts_with(b"client-")
    });
    let files = clients.map(|client| client.path().join("operations.json"));
    let mut files: Vec<PathBuf> = files.filter(|file| file.is_file()).collect();
    files.sort();
    files
}
