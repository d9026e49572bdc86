//! The format of a disk's file: records with checksums. [`store`](super::store) describes it.
//!
//! The file is a redo log: recovery replays its records in order, each completely or not at all.
//! The hard part is to tell a torn write, which is safe to drop because no message has revealed it,
//! from corruption of acknowledged data, which must stop the node.
//!
//! Only a write that was never synced can be torn. A file begins with the records of a compaction,
//! up to a record without writes, the *seal*. The store syncs them before the file gets its name. It
//! syncs each later record before it appends the next, and never appends after a torn one. So recovery
//! drops an invalid record only if all of these hold:
//!
//! - It follows the seal.
//! - Bytes are missing: the file ends early, or ends in zeros, or the record's share of a sector
//!   is all zeros. A record contains no zero byte, so zeros stand for data that was never written.
//! - The remaining bytes fit a single record.
//!
//! The header has a separate checksum, so that a corrupt length cannot pass for an early end.
//!
//! Records have no numbers, so a missing record shows only where the rest contradicts the writer: a
//! file always has a seal, and a node writes a cut only if it changes the log.
//!
//! Version 1 has no seal, so only its first record counts as compacted. A node rewrites such a file as version 2
//! at its first write, with an atomic rename. Until then, damage has other effects:
//!
//! - A file that is truncated to its header opens empty.
//! - Beyond the first MiB, damage to the last compacted record can pass for a torn write.
//! - If the disk had no data at its last compaction, and the next write was torn, the node refuses the file.
//!   Deleting that file loses nothing.

use std::io::{self, ErrorKind};
use std::ops::Range;

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::core::{Contents, Write};

/// The first line: the type of the file and the version of its format.
const MAGIC: &str = "glomer disk ";
const VERSION: u64 = 2;

/// The JSON of the record that ends a compaction.
const SEAL: &[u8] = b"[]";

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
    let mut seal = Vec::new();
    write_record(&mut seal, std::iter::empty());
    [format!("{MAGIC}{VERSION}\n").into_bytes()]
        .into_iter()
        .chain(records)
        .chain([seal])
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
    let head = format!("{:08x} {:08x}", json.len(), crc32fast::hash(json));
    let sum = crc32fast::hash(head.as_bytes());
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
            "damaged at byte {start}: {what}. An empty folder loses all data. An older copy lacks \
             acknowledged writes, which breaks consensus protocols such as Raft. Follow your \
             protocol's procedure for a lost disk"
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
    if !is_number {
        return None;
    }
    let version = digits.parse().ok()?;
    Some((version, MAGIC.len() + end + 1))
}

/// How a readable file ends.
pub(super) struct End {
    pub(super) is_current_version: bool,
    /// The position of the last whole record. Bytes after it look like a torn write. The range exceeds
    /// the file if the record lacks its line feed.
    pub(super) last: Range<usize>,
}

impl End {
    /// Returns the last whole record of a file in the current version as it was written. A crash may
    /// have lost its `=` or its line feed.
    pub(super) fn last_record(&self, bytes: &[u8]) -> Vec<u8> {
        [b"=", &bytes[self.last.start + 1..self.last.end - 1], b"\n"].concat()
    }
}

/// Reads a file, without a torn last record.
pub(super) fn read(bytes: &[u8], contents: &mut Contents) -> io::Result<End> {
    let (version, mut offset) = match version(bytes) {
        Some(known @ (..=VERSION, _)) => known,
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

    let mut is_sealed = false;
    let mut last = offset..offset;
    while offset < bytes.len() {
        let start = offset;
        let rest = &bytes[offset..];
        let damage = |what| Damage { start, what };
        let json = match record(rest) {
            Ok(json) => json,
            Err(_) if is_sealed && is_torn(rest, offset) => break,
            Err(what) => return Err(damage(what.to_owned()).into()),
        };

        parse(&rest[json.clone()], contents).map_err(damage)?;
        offset += json.end + 1;
        last = start..offset;
        is_sealed |= version == 1 || rest[json] == *SEAL;
    }

    if version > 1 && !is_sealed {
        let what = "the file ends here, but more data was synced".to_owned();
        return Err(Damage {
            start: bytes.len(),
            what,
        }
        .into());
    }
    Ok(End {
        is_current_version: version == VERSION,
        last,
    })
}

/// Returns the length of the JSON of a record, if the numbers before it are intact.
fn length(bytes: &[u8]) -> Option<usize> {
    let head = bytes.get(..HEAD)?;
    let is_whole = format!(" {:08x} ", crc32fast::hash(&head[1..18])).as_bytes() == &head[18..];
    if is_whole { stated_length(head) } else { None }
}

/// Returns the first number of a record, without a look at its checksum.
fn stated_length(bytes: &[u8]) -> Option<usize> {
    usize::from_str_radix(str::from_utf8(bytes.get(1..9)?).ok()?, 16).ok()
}

/// Returns the position of the JSON of the first record.
fn record(bytes: &[u8]) -> Result<Range<usize>, &'static str> {
    let len = length(bytes).ok_or("the first numbers of this record are damaged")?;
    let end = HEAD + len;
    let json = bytes
        .get(HEAD..end)
        .ok_or("the file ends within this record")?;
    if format!("{:08x}", crc32fast::hash(json)).as_bytes() != &bytes[10..18] {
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

/// Returns whether a torn write of one record explains the rest of the file, which begins at `offset`.
fn is_torn(bytes: &[u8], offset: usize) -> bool {
    let written = bytes.iter().rposition(|byte| *byte != 0);
    let written = &bytes[..written.map_or(0, |last| last + 1)];
    let (first, others) = written.split_at((SECTOR - offset % SECTOR).min(written.len()));
    let mut sectors = [first].into_iter().chain(others.chunks(SECTOR));
    let has_whole_sectors =
        sectors.all(|part| !part.contains(&0) || part.iter().all(|byte| *byte == 0));

    let has_second_record = memchr::memchr_iter(b'=', &bytes[1..]).any(|before| {
        bytes[before] == b'\n' || (bytes[before] == 0 && length(&bytes[before + 1..]).is_some())
    });

    let lacks = |part: Range<usize>| bytes.get(part).is_none_or(|part| part.contains(&0));
    let lacks_data = lacks(length(bytes).map_or(1..HEAD, |len| HEAD..HEAD + len));

    has_whole_sectors && !has_second_record && lacks_data && fits_one_record(bytes)
}

/// Returns whether the remains of a header have its form, and the bytes end within the length that it states.
fn fits_one_record(bytes: &[u8]) -> bool {
    const FORM: &[u8; HEAD] = b"=xxxxxxxx xxxxxxxx xxxxxxxx ";
    let has_form = bytes.iter().zip(FORM).all(|(byte, form)| match form {
        _ if *byte == 0 => true,
        b'x' => byte.is_ascii_hexdigit(),
        _ => byte == form,
    });
    let end = stated_length(bytes).and_then(|len| bytes.get(HEAD + len..));
    has_form && matches!(end, None | Some([] | [0 | b'\n']))
}

/// Applies the writes of a record.
fn parse(json: &[u8], contents: &mut Contents) -> Result<(), String> {
    let changes: Vec<Change<'_>> = serde_json::from_slice(json)
        .map_err(|error| format!("this record has an unknown format: {error}"))?;

    for change in &changes {
        if let Change::Cut(log, start, end) = change {
            let entries = contents.range(log);
            if *start <= entries.start && *end >= entries.end {
                return Err(format!(
                    "this record drops entries that the log {log:?} does not have, so an earlier \
                     record is missing"
                ));
            }
        }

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
