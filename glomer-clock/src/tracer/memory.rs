//! Reads and writes the memory of a traced process.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, IoSlice, IoSliceMut};
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;

const NANOS: i64 = 1_000_000_000;

/// The limits of [`writable`]: the bytes in use, and the addresses to search for them.
const MAX_USED: usize = 256 << 20;
const MAX_MAPPED: u64 = 2 << 30;

pub(super) fn read(pid: Pid, at: u64, bytes: &mut [u8]) -> io::Result<()> {
    let remote = RemoteIoVec {
        base: at as usize,
        len: bytes.len(),
    };
    let wanted = bytes.len();
    match process_vm_readv(pid, &mut [IoSliceMut::new(bytes)], &[remote])? {
        count if count == wanted => Ok(()),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

pub(super) fn read_exact<const N: usize>(pid: Pid, at: u64) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    read(pid, at, &mut bytes)?;
    Ok(bytes)
}

pub(super) fn read_u32(pid: Pid, at: u64) -> io::Result<u32> {
    read_exact(pid, at).map(u32::from_ne_bytes)
}

pub(super) fn read_u64(pid: Pid, at: u64) -> io::Result<u64> {
    read_exact(pid, at).map(u64::from_ne_bytes)
}

/// Reads a `timespec` as nanoseconds. Use `unit` 1,000 for a `timeval`.
pub(super) fn read_time(pid: Pid, at: u64, unit: i64) -> io::Result<i64> {
    let bytes: [u8; 16] = read_exact(pid, at)?;
    let (seconds, rest) = bytes.split_at(8);
    let number = |bytes: &[u8]| bytes.try_into().map_or(0, i64::from_ne_bytes);
    let seconds = number(seconds).saturating_mul(NANOS);
    Ok(seconds.saturating_add(number(rest).saturating_mul(unit)))
}

/// Writes to memory that the process itself may write. Fails for any other address.
pub(super) fn write(pid: Pid, at: u64, bytes: &[u8]) -> io::Result<()> {
    let remote = RemoteIoVec {
        base: at as usize,
        len: bytes.len(),
    };
    match process_vm_writev(pid, &[IoSlice::new(bytes)], &[remote])? {
        count if count == bytes.len() => Ok(()),
        _ => Err(io::ErrorKind::WriteZero.into()),
    }
}

/// Returns the bytes of a `timespec`. Use `unit` 1,000 for a `timeval`.
pub(super) fn time(nanos: i64, unit: i64) -> [u8; 16] {
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&nanos.div_euclid(NANOS).to_ne_bytes());
    bytes[8..].copy_from_slice(&(nanos.rem_euclid(NANOS) / unit).to_ne_bytes());
    bytes
}

/// Reads up to `limit` bytes, and stops at the end of the mapped memory.
pub(super) fn read_to_end(pid: Pid, at: u64, limit: usize) -> io::Result<Vec<u8>> {
    let file = File::open(format!("/proc/{pid}/mem"))?;
    let mut bytes = vec![0; limit];
    let mut total = 0;
    while total < limit {
        match file.read_at(&mut bytes[total..], at + total as u64) {
            Ok(0) | Err(_) => break,
            Ok(count) => total += count,
        }
    }
    bytes.truncate(total);
    Ok(bytes)
}

/// Writes to any mapped memory, such as code.
pub(super) fn force(pid: Pid, at: u64, bytes: &[u8]) -> io::Result<()> {
    open_to_write(pid)?.write_all_at(bytes, at)
}

pub(super) fn open_to_write(pid: Pid) -> io::Result<File> {
    File::options().write(true).open(format!("/proc/{pid}/mem"))
}

/// A range of addresses with the same permissions.
pub(super) struct Mapping {
    pub(super) range: Range<u64>,
    /// Where in its file the mapping starts.
    pub(super) offset: u64,
    is_writable: bool,
    pub(super) is_shared: bool,
    pub(super) is_code_of_file: bool,
    /// The mapped file, a name such as `[heap]`, or empty.
    pub(super) path: PathBuf,
}

pub(super) fn mappings(pid: Pid) -> io::Result<Vec<Mapping>> {
    let mapping = |line: &[u8]| {
        // A line has the range, the permissions, the offset, the device, the inode and the path. Only the path
        // may have spaces, or bytes that are not UTF-8.
        let mut fields = line.splitn(6, |byte| *byte == b' ');
        let (start, end) = str::from_utf8(fields.next()?).ok()?.split_once('-')?;
        let permissions = fields.next()?;
        let offset = str::from_utf8(fields.next()?).ok()?;
        let inode = fields.nth(1)?;
        let path = fields.next().unwrap_or_default().trim_ascii_start();
        let address = |hex| u64::from_str_radix(hex, 16).ok();
        Some(Mapping {
            range: address(start)?..address(end)?,
            offset: address(offset)?,
            is_writable: permissions.starts_with(b"rw"),
            is_shared: permissions.ends_with(b"s"),
            is_code_of_file: permissions == b"r-xp" && inode != b"0",
            path: OsStr::from_bytes(path).into(),
        })
    };
    let maps = fs::read(format!("/proc/{pid}/maps"))?;
    let lines = maps.split(|byte| *byte == b'\n');
    Ok(lines.filter_map(mapping).collect())
}

/// Copies the pages that a process uses and may write. Returns `None` if they are too many, or unknown.
pub(super) fn writable(pid: Pid) -> Option<Vec<u8>> {
    let mut mappings = mappings(pid).ok()?;
    mappings.retain(|mapping| mapping.is_writable);
    let ranges = || mappings.iter().map(|mapping| &mapping.range);
    if ranges().map(|range| range.end - range.start).sum::<u64>() > MAX_MAPPED {
        return None;
    }
    let page = rustix::param::page_size();
    let pagemap = File::open(format!("/proc/{pid}/pagemap")).ok()?;
    let mut used: Vec<RemoteIoVec> = Vec::new();
    for range in ranges() {
        // Each page has an entry of 8 bytes, whose highest two bits say that it is in memory or in swap.
        let mut entries = vec![0; (range.end - range.start) as usize / page * 8];
        let offset = range.start / page as u64 * 8;
        pagemap.read_exact_at(&mut entries, offset).ok()?;
        for (index, entry) in entries.as_chunks().0.iter().enumerate() {
            let base = range.start as usize + index * page;
            match used.last_mut() {
                _ if u64::from_ne_bytes(*entry) >> 62 == 0 => {}
                Some(last) if last.base + last.len == base => last.len += page,
                _ => used.push(RemoteIoVec { base, len: page }),
            }
        }
    }
    let length = used.iter().map(|pages| pages.len).sum();
    let mut bytes = (length <= MAX_USED).then(|| vec![0; length])?;
    let copied = process_vm_readv(pid, &mut [IoSliceMut::new(&mut bytes)], &used);
    (copied == Ok(length)).then_some(bytes)
}
