//! Decodes input files into text.
//!
//! Everything in Glomer that reads a user's file calls [`read`]. It accepts UTF-8 and UTF-16, with
//! or without a byte-order mark, and files compressed with gzip.
//! [`History::open`](crate::history::History) also accepts the folder of a test run.

use std::fs;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use flate2::read::MultiGzDecoder;

use crate::line_limit::LineLimit;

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

/// The first bytes of a file in the format gzip.
const GZIP: [u8; 2] = [0x1f, 0x8b];

/// The first bytes of known files that are not text, and an error message for each.
const BINARY: [(&[u8], &str); 7] = [
    (b"PK\x03\x04", "a zip archive: unpack it first"),
    (
        b"\x28\xb5\x2f\xfd",
        "compressed with zstd: unpack it with `zstd -d`",
    ),
    (b"\xfd7zXZ\0", "compressed with xz: unpack it with `xz -d`"),
    (b"BZh", "compressed with bzip2: unpack it with `bzip2 -d`"),
    (
        b"JEPSEN",
        "Jepsen's binary format: use history.edn in the same folder",
    ),
    (b"%PDF", "a PDF file"),
    (b"\x89PNG", "a picture"),
];

/// Reads a file as text. `-` stands for standard input. For a folder of etcd's robustness tests,
/// returns the operations of all its clients.
///
/// # Errors
/// Returns an error if the file cannot be read, is not text, or has a line of more than 256 MiB. The
/// message says what to do.
pub fn read(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    if path.as_os_str() == "-" {
        LineLimit::new(io::stdin()).read_to_end(&mut bytes)?;
    } else if path.is_dir() {
        for file in operations(path) {
            LineLimit::new(fs::File::open(file)?).read_to_end(&mut bytes)?;
            bytes.push(b'\n');
        }
    } else {
        LineLimit::new(fs::File::open(path)?).read_to_end(&mut bytes)?;
    }
    decode(bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Reads a file like [`read`], but not more than this number of bytes, before or after decompression.
///
/// # Errors
/// Returns an error if the file is larger, and in the cases of [`read`].
pub fn read_within(max_bytes: u64, path: &Path) -> io::Result<String> {
    let invalid = |error: String| io::Error::new(ErrorKind::InvalidData, error);
    let mut bytes = if path.as_os_str() == "-" {
        read_bytes(io::stdin(), max_bytes)?
    } else {
        read_bytes(fs::File::open(path)?, max_bytes)?
    };
    if bytes.starts_with(&GZIP) {
        let unpacked = read_bytes(MultiGzDecoder::new(bytes.as_slice()), max_bytes);
        bytes = unpacked.map_err(|error| match error.kind() {
            ErrorKind::FileTooLarge => error,
            _ => invalid(format!("damaged gzip file: {error}")),
        })?;
    }
    if bytes.starts_with(&GZIP) {
        return Err(invalid("compressed twice: unpack it first".to_owned()));
    }
    decode(bytes).map_err(invalid)
}

fn read_bytes(input: impl Read, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.take(max_bytes + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            format!(
                "the file is too large; the maximum is {} MB",
                max_bytes >> 20
            ),
        ));
    }
    Ok(bytes)
}

/// Decodes text in UTF-8 or UTF-16, and decompresses gzip first. Lines may end as on any system.
///
/// ```
/// use glomer_checkers::input::decode;
///
/// assert_eq!(decode(b"\xef\xbb\xbf{:f :read}".to_vec()).as_deref(), Ok("{:f :read}"));
/// assert_eq!(decode(b"\xff\xfe7\0\n\0".to_vec()).as_deref(), Ok("7\n"));
/// let error = decode(b"a\ncaf\xe9".to_vec()).unwrap_err();
/// assert!(error.starts_with("line 2 has the byte 0xE9, which is not UTF-8"), "{error}");
/// ```
///
/// # Errors
/// Returns an error for any other format, and for a compressed line of more than 256 MiB. The
/// message says what to do.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    let text = decode_bytes(bytes)?;
    // Some spreadsheets still save files with the line ends of old Macs.
    Ok(if text.contains('\r') && !text.contains('\n') {
        text.replace('\r', "\n")
    } else {
        text
    })
}

fn decode_bytes(mut bytes: Vec<u8>) -> Result<String, String> {
    while bytes.starts_with(&GZIP) {
        let mut text = Vec::new();
        LineLimit::new(MultiGzDecoder::new(bytes.as_slice()))
            .read_to_end(&mut text)
            .map_err(|error| match error.kind() {
                ErrorKind::FileTooLarge => error.to_string(),
                _ => format!("damaged gzip file: {error}"),
            })?;
        bytes = text;
    }
    if let Some((_, what)) = BINARY.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err((*what).to_owned());
    }
    match bytes.as_slice() {
        [0xef, 0xbb, 0xbf, ..] => {
            bytes.drain(..3);
        }
        [0xff, 0xfe, rest @ ..] => return utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => return utf16(rest, u16::from_be_bytes),
        // UTF-16 without a byte-order mark: histories, schedules and seed lists begin with ASCII.
        [first, 0, ..] if *first != 0 => return utf16(&bytes, u16::from_le_bytes),
        [0, second, ..] if *second != 0 => return utf16(&bytes, u16::from_be_bytes),
        _ => {}
    }
    String::from_utf8(bytes).map_err(|error| {
        let valid = error.utf8_error().valid_up_to();
        let bytes = error.as_bytes();
        let line = 1 + bytes[..valid].iter().filter(|byte| **byte == b'\n').count();
        format!(
            "line {line} has the byte 0x{:X}, which is not UTF-8: convert the file, for example with \
             `iconv -f WINDOWS-1252 -t UTF-8`",
            bytes[valid]
        )
    })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (units, rest) = bytes.as_chunks::<2>();
    let text: Result<String, _> = char::decode_utf16(units.iter().copied().map(unit)).collect();
    match (text, rest) {
        (Ok(text), []) => Ok(text),
        _ => Err("neither UTF-8 nor whole UTF-16: save the file as UTF-8".to_owned()),
    }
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
