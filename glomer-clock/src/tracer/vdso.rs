//! Replaces the clocks that a process reads without a system call.
//!
//! The kernel maps code into each process, the vDSO, that reads the clock of the machine. This
//! module replaces it by code that reads virtual time from a page of the process.

use std::io;

use nix::unistd::Pid;

use super::arch::{FUNCTIONS, GETRANDOM, jump};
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
    let Some(patches) = patches(&image, page) else {
        return Ok(false);
    };
    for (offset, bytes) in patches {
        memory::force(pid, vdso + offset, &bytes)?;
    }
    Ok(true)
}

/// Returns the bytes to write into an image, each with their offset.
///
/// On some kernels, a function is only a jump of a few bytes. Its code then goes to the end of the image's last page,
/// which the kernel maps although no segment has it.
fn patches(image: &[u8], page: u64) -> Option<Vec<(u64, Vec<u8>)>> {
    let symbols = symbols(image)?;
    let section_headers_end = number(image, 40, 8)? + number(image, 58, 2)? * number(image, 60, 2)?;
    let mut free_end = section_headers_end.next_multiple_of(PAGE);
    let load = program_header(image, PT_LOAD)?;
    let loaded_end = number(image, load + 32, 8)?;

    let mut patches = Vec::new();
    for (name, code) in FUNCTIONS {
        let Some(symbol) = symbols.iter().find(|symbol| symbol.name == *name) else {
            continue;
        };
        let mut code = code.to_vec();
        if let Some(index) = code.windows(8).position(|bytes| bytes == PLACEHOLDER) {
            code[index..index + 8].copy_from_slice(&page.to_ne_bytes());
        }
        if symbol.size >= code.len() as u64 {
            patches.push((symbol.value, code));
            continue;
        }

        free_end = free_end.checked_sub(code.len().next_multiple_of(16) as u64)?;
        if free_end < loaded_end {
            return None;
        }
        patches.push((free_end, code));
        patches.push((symbol.value, jump(free_end - symbol.value, symbol.size)?));
    }
    if let Some(symbol) = symbols.iter().find(|symbol| symbol.name == GETRANDOM) {
        patches.push((symbol.name_at, b"!".to_vec()));
    }
    Some(patches)
}

const PT_LOAD: u64 = 1;
const PT_DYNAMIC: u64 = 2;

/// Returns the offset of the first program header of this type.
fn program_header(image: &[u8], kind: u64) -> Option<u64> {
    let headers = number(image, 32, 8)?;
    let size = number(image, 54, 2)?;
    (0..number(image, 56, 2)?)
        .map(|index| headers + index * size)
        .find(|header| number(image, *header, 4) == Some(kind))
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
    let dynamic = program_header(image, PT_DYNAMIC)?;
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

#[cfg(test)]
mod tests {
    use super::*;

    const CODE: u64 = 0x400;

    /// Returns an image whose functions have this size, and whose segment ends at `loaded`.
    fn image(size: u64, loaded: u64) -> Vec<u8> {
        let mut image = vec![0; PAGE as usize];
        let mut put =
            |at: u64, bytes: &[u8]| image[at as usize..][..bytes.len()].copy_from_slice(bytes);
        let strings = 0x200 + 24 * FUNCTIONS.len() as u64;
        let header = [(32, 64), (40, loaded), (54, 56), (56, 2), (58, 64), (60, 1)];
        let segments = [(64, PT_LOAD), (96, loaded), (120, PT_DYNAMIC), (128, 0x100)];
        let dynamic = [(0x100, 5), (0x108, strings), (0x110, 6), (0x118, 0x200)];
        for (at, value) in [&header[..], &segments, &dynamic].concat() {
            put(at, &value.to_le_bytes());
        }
        for (index, (name, _)) in (0..).zip(FUNCTIONS) {
            put(strings + 32 * index, name);
            put(
                0x200 + 24 * index,
                [32 * index, CODE + 0x100 * index, size]
                    .map(u64::to_le_bytes)
                    .as_flattened(),
            );
        }
        image
    }

    #[test]
    fn a_short_function_jumps_to_the_code_that_a_long_one_gets() {
        let long = patches(&image(0x100, 0x800), 7).unwrap();
        let short = patches(&image(5, 0x800), 7).unwrap();
        assert_eq!(
            (long.len(), short.len()),
            (FUNCTIONS.len(), 2 * FUNCTIONS.len())
        );

        let mut free_end = PAGE;
        for ((function, code), [(moved, moved_code), (entry, jump)]) in
            long.iter().zip(short.as_chunks().0)
        {
            assert_eq!((function, code), (entry, moved_code));
            assert!(*moved >= 0x800 && moved + code.len() as u64 <= free_end);
            free_end = *moved;
            let target = match jump[..] {
                [0xe9, a, b, c, d] => entry + 5 + u64::from(u32::from_le_bytes([a, b, c, d])),
                [a, b, c, 0x14] => entry + 4 * u64::from(u32::from_le_bytes([a, b, c, 0])),
                _ => panic!("{jump:x?} is no jump"),
            };
            assert_eq!(target, *moved);
        }
    }

    #[test]
    fn an_image_without_room_gets_no_patch() {
        assert_eq!(patches(&image(3, 0x800), 7), None);
        assert_eq!(patches(&image(5, PAGE - 64), 7), None);
    }
}
