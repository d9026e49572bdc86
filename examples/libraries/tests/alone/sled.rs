//! sled takes an unfinished snapshot for its latest one. `sled_flush.sh` reproduces its other finding.

use std::fs;
use std::path::Path;

use sled::{Config, Db, Error};
use tempfile::TempDir;

fn open(folder: &TempDir) -> sled::Result<Db> {
    Config::new().path(folder).flush_every_ms(None).open()
}

/// Copies the files, because sled's threads may hold their lock after a drop.
fn copy(from: &Path) -> TempDir {
    let to = tempfile::tempdir().unwrap();
    for name in ["conf", "db"] {
        fs::copy(from.join(name), to.path().join(name)).unwrap();
    }
    to
}

/// Reads a flushed key after a recovery that ended before it renamed its snapshot.
fn has_key(crash: fn(&mut Vec<u8>)) -> sled::Result<bool> {
    let original = tempfile::tempdir().unwrap();
    let database = open(&original).unwrap();
    database.insert("key", "value").unwrap();
    database.flush().unwrap();

    // A complete recovery shows the snapshot's name and content.
    let recovered = copy(original.path());
    open(&recovered).unwrap();
    let name = fs::read_dir(&recovered)
        .unwrap()
        .map(|file| file.unwrap().file_name().into_string().unwrap())
        .find(|name| name.starts_with("snap."))
        .unwrap();
    let mut snapshot = fs::read(recovered.path().join(&name)).unwrap();

    let crashed = copy(original.path());
    crash(&mut snapshot);
    fs::write(crashed.path().join(name + ".generating"), snapshot).unwrap();
    open(&crashed)?.contains_key("key")
}

#[test]
fn unfinished_snapshot() {
    assert!(matches!(has_key(Vec::clear), Err(Error::Corruption { .. })));
}

#[test]
fn finished_snapshot_opens() {
    assert_eq!(has_key(|_| {}), Ok(true));
}
