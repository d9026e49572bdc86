//! Damage that no torn write explains, and the versions of the format.

use std::ops::Range;

use glomer_runtime::Rng;
use glomer_runtime::driver::Contents;
use glomer_runtime::sim::check;
use glomer_runtime::store::{Folder, Store};

use super::{Machine, SECTOR, Writer, open};

const VERSION_1: &[u8] =
    include_bytes!("../../../../../tests/stored/version-1/disks/lin_kv/n0/disk");
const VERSION_2: &[u8] = include_bytes!("../../../../../tests/stored/version-2/disk");

fn holding(bytes: &[u8]) -> Machine {
    Machine::with([("disk".to_owned(), bytes.to_owned())].into())
}

fn file(machine: &Machine) -> Vec<u8> {
    machine.read("disk").unwrap().unwrap()
}

fn append(len: usize) -> String {
    format!(r#"{{"type":"append","entries":["{}"]}}"#, "x".repeat(len))
}

/// A file, with its length and its contents after the last compaction and after each later write.
struct Written {
    bytes: Vec<u8>,
    synced: Vec<(usize, Contents)>,
}

impl Written {
    /// Compacts entries of the lengths `old` with the first of `new`, and appends the others.
    fn new(old: &[usize], new: &[usize]) -> Self {
        let machine = Machine::default();
        let mut writer = Writer::start(machine.clone()).unwrap();
        for len in old {
            writer.handle(&append(*len));
        }
        let synced = new.iter().map(|len| {
            writer.write(&append(*len)).unwrap();
            (file(&machine).len(), writer.contents())
        });
        let synced = synced.collect();
        assert_eq!(machine.rewrites(), 1);
        Self {
            bytes: file(&machine),
            synced,
        }
    }

    fn zeroed(&self, region: Range<usize>) -> Vec<u8> {
        let mut bytes = self.bytes.clone();
        bytes[region].fill(0);
        bytes
    }

    /// Returns whether a crash in the write after this sync could have left the damaged file.
    fn may_be_torn(&self, sync: usize, damaged: &[u8]) -> bool {
        let start = self.synced[sync].0;
        let end = self.synced[sync + 1].0;
        let is_zero = |region: Range<usize>| damaged[region].iter().all(|byte| *byte == 0);
        let is_kept_or_unwritten = |at: usize| {
            let sector = at / SECTOR * SECTOR;
            damaged[at] == self.bytes[at]
                || is_zero(sector.max(start)..damaged.len().min(sector + SECTOR))
                || is_zero(at..damaged.len())
        };
        // Without its length, a record may have reached up to the next visible one.
        let hides_later_records = || {
            damaged[start + 1..start + 9].contains(&0)
                && !damaged[start..].windows(2).any(|pair| pair == b"\n=")
        };
        (start..damaged.len()).all(is_kept_or_unwritten)
            && (damaged.len() <= end || hides_later_records())
    }

    /// Asserts that the file opens whole, is refused untouched, or loses what may be a torn write.
    fn assert_handled(&self, damaged: &[u8], case: &str) {
        let machine = holding(damaged);
        let operations = machine.operations();
        let (store, found) = match Store::open(machine.clone()) {
            Ok(opened) => opened,
            Err(error) => {
                let text = error.to_string();
                let is_explained =
                    text.contains("damaged at byte") || text.contains("newer version");
                assert!(is_explained, "{case}: {text}");
                return assert_eq!(machine.operations(), operations, "{case}");
            }
        };
        let sync = self
            .synced
            .iter()
            .position(|(_, contents)| *contents == found);
        let sync = sync.unwrap_or_else(|| panic!("{case}: compacted data is lost"));
        let kept = self.synced[sync].0;
        assert!(
            kept == self.bytes.len() || self.may_be_torn(sync, damaged),
            "{case}: synced data is lost"
        );
        match store.warning() {
            Some(text) => assert!(
                text.contains(&format!("from byte {kept},")),
                "{case}: {text}"
            ),
            None => assert!(damaged.len() <= kept, "{case}: no warning"),
        }
    }
}

#[test]
fn a_damaged_store_loses_only_what_may_be_a_torn_write() {
    check(0..12, |seed| {
        let rng = Rng::seeded(seed);
        let lengths =
            |count| Vec::from_iter((0..count).map(|_| rng.below(20 << rng.below(7)) as usize));
        let written = Written::new(&lengths(seed % 2 * 5), &lengths(1 + seed / 2));
        let len = written.bytes.len();
        for start in 0..len {
            written.assert_handled(&written.bytes[..start], &format!("truncated at {start}"));
            let mut flipped = written.bytes.clone();
            flipped[start] ^= 1 << rng.below(8);
            written.assert_handled(&flipped, &format!("flipped at {start}"));
            let sector_end = (start + 1).next_multiple_of(SECTOR);
            for end in [start + 1, start + rng.below(1200) as usize, sector_end, len] {
                let zeroed = written.zeroed(start..end.min(len));
                written.assert_handled(&zeroed, &format!("zeroed {start}..{end}"));
            }
        }
    });
}

#[test]
fn no_record_of_a_long_compaction_counts_as_torn() {
    let written = Written::new(&[1 << 20], &[2000]);
    let lines = written.bytes.split_inclusive(|byte| *byte == b'\n');
    assert_eq!(lines.clone().count(), 4);
    let second = lines.take(2).map(<[u8]>::len).sum();
    let zeroed = written.zeroed(second..written.bytes.len());
    for damaged in [written.bytes[..second].to_vec(), zeroed] {
        let error = open(damaged).map(drop).unwrap_err().to_string();
        assert!(error.contains(&format!("at byte {second}:")), "{error}");
    }
}

#[test]
fn a_torn_write_opens_wherever_it_begins_in_its_sector() {
    for padding in 0..SECTOR {
        let written = Written::new(&[], &[padding, 600]);
        let start = written.synced[0].0;
        let len = written.bytes.len();
        let boundary = (start + 1).next_multiple_of(SECTOR);
        for lost in [start..boundary, boundary..len.min(boundary + SECTOR)] {
            let machine = holding(&written.zeroed(lost));
            let mut writer = Writer::start(machine.clone()).unwrap();
            writer.write(&append(1)).unwrap();
            assert_eq!(open(file(&machine)).unwrap(), writer.contents());
        }
    }
}

#[test]
fn the_first_write_migrates_version_1() {
    for tail in ["", "=0000"] {
        let old = [VERSION_1, tail.as_bytes()].concat();
        let machine = holding(&old);
        let mut writer = Writer::start(machine.clone()).unwrap();
        assert_eq!(writer.contents(), open(VERSION_1.into()).unwrap());
        assert_eq!(file(&machine), old);
        writer.write(&append(1)).unwrap();
        assert!(file(&machine).starts_with(b"glomer disk 2\n"));
        assert_eq!(open(file(&machine)).unwrap(), writer.contents());
    }
    super::crash_everywhere(&holding(VERSION_1), &[append(1)], super::coarsely).unwrap();
}

#[test]
fn the_first_record_of_version_1_does_not_count_as_torn() {
    let error = open(VERSION_1[..60].into()).unwrap_err().to_string();
    assert!(error.contains("damaged at byte 14:"), "{error}");
}

#[test]
fn a_stored_file_of_version_2_opens() {
    let contents = open(VERSION_2.into()).unwrap();
    assert!(contents.value("formation").is_some());
    let (_, last) = contents.entries("log", 0..u64::MAX).last().unwrap();
    assert!(last.contains("the last value"), "{last}");
}
