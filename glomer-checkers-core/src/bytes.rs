//! Reads the bytes of a user's file within limits, and decompresses gzip.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use flate2::read::MultiGzDecoder;

use crate::line_limit::LineLimit;

/// The first bytes of a file in the format gzip.
const GZIP: [u8; 2] = [0x1f, 0x8b];

/// Reads a file, or standard input for `-`. The limit applies before and after decompression.
pub fn read_bytes(max_bytes: u64, path: &Path) -> io::Result<Vec<u8>> {
    let bytes = if path.as_os_str() == "-" {
        read_all(max_bytes, io::stdin())?
    } else {
        read_all(max_bytes, File::open(path)?)?
    };
    unpack(max_bytes, bytes)
}

/// Decompresses gzip, and returns other bytes as they are.
pub fn unpack(max_bytes: u64, bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    if !bytes.starts_with(&GZIP) {
        return Ok(bytes);
    }
    read_all(max_bytes, MultiGzDecoder::new(bytes.as_slice())).map_err(|error| match error.kind() {
        ErrorKind::FileTooLarge => error,
        _ => io::Error::new(
            ErrorKind::InvalidData,
            format!("damaged gzip file: {error}"),
        ),
    })
}

fn read_all(max_bytes: u64, input: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    LineLimit::new(input.take(max_bytes.saturating_add(1))).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes {
        let text = format!(
            "the file is too large; the maximum is {} MB",
            max_bytes >> 20
        );
        return Err(io::Error::new(ErrorKind::FileTooLarge, text));
    }
    Ok(bytes)
}
