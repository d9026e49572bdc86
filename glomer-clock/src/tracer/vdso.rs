//! Replaces the clocks that a process reads without a system call.
//!
//! The kernel maps code into each process, the vDSO, that reads the clock of the machine. This
//! module replaces it by code that reads virtual time from a page of the process.

use std::io;

use nix::unistd::Pid;

use super::arch::{FUNCTIONS, GETRANDOM};
use super::memory;

/// The size of the clock page in bytes.
pub(super) const PAGE: u64 = 4096;
/// The offset of free space in the clock page.
pub(super) const FREE: u64 = 256;
/// The time in nanoseconds by which the clock advances with each read. Programs wait for it to do
/// so, or measure how long something takes.
const READ: u64 = 1 << 11;
/// The number of clock reads after which a process must ask the tracer, which then writes a new
/// page.
const READS: u64 = 1_000;
/// The time in nanoseconds by which a clock page can advance.
pub(super) const FARTHEST: i64 = (READS * READ) as i64;

/// The uptime at time zero, in nanoseconds. Some programs treat a clock at zero as broken.
pub(super) const UPTIME: i64 = 1_000 * 1_000_000_000;
/// The time of day at time zero: 2024-01-01.
pub(super) const EPOCH: i64 = 1_704_067_200 * 1_000_000_000;

/// Returns the value of a clock at a time, with this offset of the wall clock. All are in nanoseconds.
pub(super) fn clock_value(clock: u64, now: i64, wall_offset: i64) -> i64 {
    match clock as i32 {
        0 | 5 | 8 | 11 => EPOCH + now + wall_offset,
        1 | 4 | 6 | 7 | 9 => UPTIME + now,
        // The processor time of a process or a thread.
        _ => now,
    }
}

/// Returns the content of the clock page: the number of reads, the largest permitted number, and
/// from byte 64 on the values of the clocks 0 to 7. Reads may advance the clocks by up to `span` nanoseconds.
pub(super) fn page(now: i64, wall_offset: i64, span: i64) -> [u8; 192] {
    let mut page = [0; 192];
    // The code that reads the page does not carry nanoseconds over to the seconds.
    let nanos = |time: i64| time.rem_euclid(1_000_000_000) as u64;
    let nanos = nanos(now).max(nanos(now + wall_offset));
    let max_reads = READS.min((999_999_999 - nanos).min(span as u64) / READ);
    page[8..16].copy_from_slice(&max_reads.to_ne_bytes());
    for clock in 0..8 {
        let at = 64 + 16 * clock as usize;
        page[at..at + 16].copy_from_slice(&memory::time(clock_value(clock, now, wall_offset), 1));
    }
    page
}

/// Returns by how many nanoseconds the clock has advanced since the page was written.
pub(super) fn advanced(pid: Pid, page: u64) -> i64 {
    let reads = memory::read_u64(pid, page).unwrap_or(0).min(READS);
    (reads * READ) as i64
}

/// The placeholder for the address of the clock page in the code of [`FUNCTIONS`].
const PLACEHOLDER: [u8; 8] = [0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11];

/// Replaces the functions in the vDSO of a process. Returns `false` if that is not possible. Then
/// the process must not find the vDSO.
pub(super) fn replace(pid: Pid, vdso: u64, page: u64) -> io::Result<bool> {
    let image = memory::read_to_end(pid, vdso, 8 * PAGE as usize)?;
    let Some(symbols) = symbols(&image) else {
        return Ok(false);
    };
    let mut patches = Vec::new();
    for (name, code) in FUNCTIONS {
        let Some(symbol) = symbols.iter().find(|symbol| symbol.name == *name) else {
            continue;
        };
        if symbol.size < code.len() as u64 {
            return Ok(false);
        }
        let mut code = code.to_vec();
        if let Some(index) = code.windows(8).position(|bytes| bytes == PLACEHOLDER) {
            code[index..index + 8].copy_from_slice(&page.to_ne_bytes());
        }
        patches.push((symbol.value, code));
    }
    if let Some(symbol) = symbols.iter().find(|symbol| symbol.name == GETRANDOM) {
        patches.push((symbol.name_at, b"!".to_vec()));
    }
    for (offset, bytes) in patches {
        memory::force(pid, vdso + offset, &bytes)?;
    }
    Ok(true)
}

struct Symbol<'a> {
    name: &'a [u8],
    /// The address of the name.
    name_at: u64,
    value: u64,
    size: u64,
}

/// Returns the dynamic symbols of an ELF image that is linked to address 0.
fn symbols(image: &[u8]) -> Option<Vec<Symbol<'_>>> {
    let u64_at = |at: u64| number(image, at, 8);
    let headers = u64_at(32)?;
    let size = number(image, 54, 2)?;
    let count = number(image, 56, 2)?;
    let dynamic = (0..count)
        .map(|index| headers + index * size)
        .find(|header| number(image, *header, 4) == Some(2))?;
    let mut strings = None;
    let mut symbols = None;
    let mut entry = u64_at(dynamic + 8)?;
    loop {
        match u64_at(entry)? {
            0 => break,
            5 => strings = Some(u64_at(entry + 8)?),
            6 => symbols = Some(u64_at(entry + 8)?),
            _ => {}
        }
        entry += 16;
    }
    let strings = strings?;
    let symbols = symbols?;
    // The string table follows the symbol table.
    let entries = (symbols..strings).step_by(24);
    let found = entries.filter_map(|entry| {
        let name_at = strings + number(image, entry, 4)?;
        let name = image.get(name_at as usize..)?;
        let end = name.iter().position(|byte| *byte == 0)?;
        Some(Symbol {
            name: &name[..end],
            name_at,
            value: u64_at(entry + 8)?,
            size: u64_at(entry + 16)?,
        })
    });
    Some(found.collect())
}

fn number(image: &[u8], at: u64, bytes: usize) -> Option<u64> {
    let mut number = [0; 8];
    let at = usize::try_from(at).ok()?;
    number[..bytes].copy_from_slice(image.get(at..at.checked_add(bytes)?)?);
    Some(u64::from_le_bytes(number))
}
