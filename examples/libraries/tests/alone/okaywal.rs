//! okaywal syncs the name of a new segment before its header, and cannot open a segment without a header.

use std::{fs, io};

use okaywal::{Configuration, LogVoid};

const SEGMENT_BYTES: u32 = 16 * 1024;

/// Fills the first segment, and opens the log again after `crash` has changed the second one.
fn reopen(crash: fn(&mut Vec<u8>)) -> io::Result<()> {
    let folder = tempfile::tempdir().unwrap();
    let configuration = Configuration::default_for(&folder)
        .preallocate_bytes(SEGMENT_BYTES)
        .checkpoint_after_bytes(1024);
    let log = configuration.clone().open(LogVoid).unwrap();
    let mut entry = log.begin_entry().unwrap();
    entry.write_chunk(&[7; 2048]).unwrap();
    entry.commit().unwrap();
    log.shutdown().unwrap();

    // The commit has created this file and synced the folder. Not even the shutdown syncs the file.
    let path = folder.path().join("wal-2");
    let mut segment = fs::read(&path).unwrap();
    crash(&mut segment);
    fs::write(path, segment).unwrap();

    configuration.open(LogVoid)?.shutdown()
}

#[test]
fn headless_segment() {
    // ext4 and XFS keep only the length.
    let error = reopen(|segment| segment.fill(0)).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::InvalidData);

    // btrfs keeps only the name.
    let error = reopen(Vec::clear).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
}

#[test]
fn segment_with_header_opens() {
    reopen(|_| {}).unwrap();
}
