//! The format of a disk's file: records with checksums. [`store`](super::store) describes it.
//!
//! The file is a redo log: recovery replays its records in order, each completely or not at all.
//! The hard part is to tell a torn write, which is safe to drop because no message has revealed it,
//! from corruption of acknowledged data, which must stop the node.
//!
//! The store syncs each record before it appends the next, and never appends after a torn one. So
//! only the last record can be torn. Recovery drops an invalid record only if both of these hold:
//!
//! - Bytes are missing: the file ends early, or ends in zeros, or the record's share of a sector
//!   is all zeros. A record contains no zero byte, so zeros stand for data that was never written.
//! - No valid record follows.
//!
//! The header has a separate checksum, so that a corrupt length cannot pass for an early end.
//!
//! Corruption that truncates or zeroes the end of the file looks like a torn write, so recovery
//! drops the affected records without an error.

use std::io::{self, ErrorKind};
use std::ops::Range;

use memchr::memmem;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::core::{Contents, Write};

/// The first line: the type of the file and the version of its format.
const MAGIC: &str = "glomer disk ";
const VERSION: u64 = 1;

/// The length of the numbers before the JSON of a record, in bytes.
const HEAD: usize = 28;

/// The smallest part of a file that a disk writes as a whole, in bytes.
const SECTOR: usize = 512;

/// The length of the JSON around a value or an entry, without the name, in bytes.
pub(super) const AROUND: usize = r#"{"append":["",]},"#.len();

/// The size of a record in a compacted file, in bytes.
pub(super) const PIECE: usize = 1024 * 1024;

/// Returns the parts of a compacted file.
pub(super) fn compacted(contents: &Contents) -> impl Iterator<Item = Vec<u8>> {
    let mut writes = contents.writes().peekable();
    let records = std::iter::from_fn(move || {
        writes.peek()?;
        let mut room = PIECE;
        let piece = std::iter::from_fn(|| {
            let write = writes.next_if(|_| room > 0)?;
            room = room.saturating_sub(size(&write));
            Some(write)
        });
        let mut record = Vec::new();
        write_record(&mut record, piece);
        Some(record)
    });
    [format!("{MAGIC}{VERSION}\n").into_bytes()]
        .into_iter()
        .chain(records)
}

/// Returns the approximate length of a write.
fn size(write: &Write<'_>) -> usize {
    match write {
        Write::Put { key, value } => key.len() + value.len(),
        Write::Append { log, entry } => log.len() + entry.len(),
        Write::Remove { key: name } | Write::Cut { log: name, .. } => name.len(),
    }
}

pub(super) fn write_record<'a>(record: &mut Vec<u8>, writes: impl Iterator<Item = Write<'a>>) {
    record.resize(HEAD, b' ');
    record.push(b'[');
    for (number, write) in writes.enumerate() {
        if number > 0 {
            record.push(b',');
        }
        match write {
            Write::Put { key, value } => change(record, "put", key, [value]),
            Write::Remove { key } => change(record, "remove", key, []),
            Write::Append { log, entry } => change(record, "append", log, [entry]),
            Write::Cut { log, keep } => {
                let [start, end] = [keep.start, keep.end].map(|number| number.to_string());
                change(record, "cut", log, [&*start, &end]);
            }
        }
    }
    record.push(b']');
    let (head, json) = record.split_at_mut(HEAD);
    head.copy_from_slice(head_of(json).as_bytes());
    record.push(b'\n');
}

fn change<const N: usize>(record: &mut Vec<u8>, what: &str, name: &str, values: [&str; N]) {
    for part in ["{\"", what, "\":["] {
        record.extend_from_slice(part.as_bytes());
    }
    serde_json::to_writer(&mut *record, name).expect("a string is JSON");
    for value in values {
        record.push(b',');
        record.extend_from_slice(value.as_bytes());
    }
    record.extend_from_slice(b"]}");
}

/// Returns the numbers before the JSON of a record.
fn head_of(json: &[u8]) -> String {
    let head = format!("{:08x} {:08x}", json.len(), checksum(json));
    let sum = checksum(head.as_bytes());
    format!("={head} {sum:08x} ")
}

/// The JSON that `change` writes. A `remove` has one member.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Change<'a> {
    Put(String, #[serde(borrow)] &'a RawValue),
    Remove([String; 1]),
    Append(String, #[serde(borrow)] &'a RawValue),
    Cut(String, u64, u64),
}

struct Damage {
    /// The start of the damaged record.
    start: usize,
    what: String,
}

impl From<Damage> for io::Error {
    fn from(damage: Damage) -> Self {
        let Damage { start, what } = damage;
        let text = format!(
            "damaged at byte {start}: {what}. Restore the folder from a copy. If you empty it \
             instead, the node loses its data"
        );
        io::Error::new(ErrorKind::InvalidData, text)
    }
}

/// Reads the first line. Returns the version of the format and the length of the line.
fn version(bytes: &[u8]) -> Option<(u64, usize)> {
    let rest = bytes.strip_prefix(MAGIC.as_bytes())?;
    let end = rest.iter().position(|byte| *byte == b'\n')?;
    let digits = str::from_utf8(&rest[..end]).ok()?;
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit()) && !digits.starts_with('0');
    let version = digits.parse().ok().filter(|_| is_number)?;
    Some((version, MAGIC.len() + end + 1))
}

/// Reads a file. Returns where it ends, without an unfinished last record.
pub(super) fn read(bytes: &[u8], contents: &mut Contents) -> io::Result<usize> {
    let mut offset = match version(bytes) {
        Some((VERSION, len)) => len,
        Some((newer, _)) => {
            let text = format!(
                "written by a newer version of Glomer, in version {newer} of the disk's format; \
                 this node reads version {VERSION}. Build the node with that Glomer or a later \
                 one. The folder is unchanged"
            );
            return Err(io::Error::new(ErrorKind::InvalidData, text));
        }
        None => {
            let what = "this is not the disk of a node".to_owned();
            return Err(Damage { start: 0, what }.into());
        }
    };
    while offset < bytes.len() {
        let rest = &bytes[offset..];
        match record(rest) {
            Ok(json) => {
                let changes = parse(&rest[json.clone()], contents);
                changes.map_err(|what| Damage {
                    start: offset,
                    what,
                })?;
                // Only the line feed may be missing.
                offset += (json.end + 1).min(rest.len());
            }
            Err(_) if is_unfinished(rest, offset) => return Ok(offset),
            Err(what) => {
                let what = what.to_owned();
                return Err(Damage {
                    start: offset,
                    what,
                }
                .into());
            }
        }
    }
    Ok(offset)
}

/// Returns the length of the JSON of a record, if the numbers before it are intact.
fn length(bytes: &[u8]) -> Option<usize> {
    let head = bytes.get(..HEAD)?;
    let is_whole = format!(" {:08x} ", checksum(&head[1..18])).as_bytes() == &head[18..];
    let digits = str::from_utf8(&head[1..9]).ok().filter(|_| is_whole)?;
    usize::from_str_radix(digits, 16).ok()
}

/// Returns the position of the JSON of the first record.
fn record(bytes: &[u8]) -> Result<Range<usize>, &'static str> {
    let len = length(bytes).ok_or("the first numbers of this record are damaged")?;
    let end = HEAD + len;
    let json = bytes
        .get(HEAD..end)
        .ok_or("the file ends within this record")?;
    if format!("{:08x}", checksum(json)).as_bytes() != &bytes[10..18] {
        return Err("the checksum of this record does not match");
    }
    // A crash may leave a zero in place of the first or last byte of the last record.
    let is_last = bytes.len() <= end + 1;
    let is_mark = |found: u8, mark: u8| found == mark || (is_last && found == 0);
    if !is_mark(bytes[0], b'=') || !bytes.get(end).is_none_or(|byte| is_mark(*byte, b'\n')) {
        return Err("the first or last byte of this record is damaged");
    }
    Ok(HEAD..end)
}

/// Returns whether the rest of the file is one record that a crash left unfinished.
fn is_unfinished(bytes: &[u8], offset: usize) -> bool {
    let first = SECTOR - offset % SECTOR;
    let (first, others) = bytes.split_at(first.min(bytes.len()));
    let mut sectors = [first].into_iter().chain(others.chunks(SECTOR));
    let never_came = |part: &[u8]| part.len() > 1 && part.iter().all(|byte| *byte == 0);
    let needed = length(bytes).map_or(HEAD, |len| HEAD + len);
    let ends_early = bytes.len() < needed;
    let lacks_something = ends_early || bytes.ends_with(&[0, 0]) || sectors.any(never_came);
    lacks_something && memmem::find_iter(bytes, b"\n=").all(|at| record(&bytes[at + 1..]).is_err())
}

/// Applies the writes of a record.
fn parse(json: &[u8], contents: &mut Contents) -> Result<(), String> {
    let changes: Vec<Change<'_>> = serde_json::from_slice(json)
        .map_err(|error| format!("this record has an unknown format: {error}"))?;
    for change in &changes {
        contents.apply(&match change {
            Change::Put(key, value) => Write::Put {
                key,
                value: value.get(),
            },
            Change::Remove([key]) => Write::Remove { key },
            Change::Append(log, entry) => Write::Append {
                log,
                entry: entry.get(),
            },
            Change::Cut(log, start, end) => Write::Cut {
                log,
                keep: *start..*end,
            },
        });
    }
    Ok(())
}

/// Returns the CRC-32 as in zlib. It detects any change within 32 consecutive bits.
fn checksum(bytes: &[u8]) -> u32 {
    // The contribution of each of eight bytes to the sum, the last byte first.
    static TABLES: [[u32; 256]; 8] = {
        let mut tables = [[0; 256]; 8];
        let mut index = 0;
        while index < 8 {
            let mut byte = 0;
            while byte < 256 {
                let mut sum = byte as u32;
                let mut bit = 0;
                while bit < 8 * (index + 1) {
                    sum = (sum >> 1) ^ (0xedb8_8320 * (sum & 1));
                    bit += 1;
                }
                tables[index][byte] = sum;
                byte += 1;
            }
            index += 1;
        }
        tables
    };
    let (eights, rest) = bytes.as_chunks::<8>();
    let sum = eights.iter().fold(!0, |sum, eight| {
        let eight = u64::from_le_bytes(*eight) ^ u64::from(sum);
        let bytes = eight.to_le_bytes().into_iter().rev();
        bytes
            .zip(&TABLES)
            .fold(0, |sum, (byte, table)| sum ^ table[usize::from(byte)])
    });
    !rest.iter().fold(sum, |sum: u32, byte| {
        (sum >> 8) ^ TABLES[0][((sum ^ u32::from(*byte)) & 0xff) as usize]
    })
}
