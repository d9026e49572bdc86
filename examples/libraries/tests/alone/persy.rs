//! persy syncs once in a transaction, at the end of `prepare`, and assumes that its other writes reach the disk in order.

use std::fs;

use anyhow::Result;
use persy::{Config, Persy};

/// The kernel writes each page of its cache back independently.
const PAGE_BYTES: usize = 4096;

/// The file's content around the last transaction.
struct Copies {
    before: Vec<u8>,
    prepared: Vec<u8>,
    committed: Vec<u8>,
}

/// Inserts each record in a transaction of its own.
fn insert(records: usize) -> Result<Copies> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("set.persy");
    Persy::create(&path)?;
    let database = Persy::open(&path, Config::new())?;
    let mut transaction = database.begin()?;
    transaction.create_segment("records")?;
    transaction.prepare()?.commit()?;

    let prepare = |database: &Persy| -> Result<_> {
        let mut transaction = database.begin()?;
        transaction.insert("records", &[7; 3000])?;
        Ok(transaction.prepare()?)
    };
    for _ in 1..records {
        prepare(&database)?.commit()?;
    }

    // After a restart, `prepare` has no earlier transaction to clean up, and so writes nothing after its sync.
    drop(database);
    let database = Persy::open(&path, Config::new())?;
    let before = fs::read(&path)?;
    let transaction = prepare(&database)?;
    let prepared = fs::read(&path)?;
    transaction.commit()?;
    let committed = fs::read(&path)?;
    Ok(Copies {
        before,
        prepared,
        committed,
    })
}

/// Counts the records in a file that has its first page from one copy, and the rest from another.
fn recover(first_page: &[u8], rest: &[u8]) -> Result<usize> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("set.persy");
    fs::write(
        &path,
        [&first_page[..PAGE_BYTES], &rest[PAGE_BYTES..]].concat(),
    )?;
    Ok(Persy::open(path, Config::new())?.scan("records")?.count())
}

/// After 30 records, the journal has left the first page, which still holds the records' addresses.
#[test]
fn lost_commit() {
    let file = insert(30).unwrap();
    assert_eq!(recover(&file.prepared, &file.committed).unwrap(), 29);
}

#[test]
fn commit_in_order_recovers() {
    let file = insert(30).unwrap();
    assert_eq!(recover(&file.prepared, &file.prepared).unwrap(), 30);
    assert_eq!(recover(&file.committed, &file.prepared).unwrap(), 30);
    assert_eq!(recover(&file.committed, &file.committed).unwrap(), 30);
}

/// The journal in the first page names a record beyond the end of the file.
#[test]
fn missing_record() {
    let file = insert(2).unwrap();
    let error = recover(&file.prepared, &file.before).unwrap_err();
    assert!(format!("{error:#}").contains("failed to fill"), "{error:#}");
}

#[test]
fn prepare_in_order_recovers() {
    let file = insert(2).unwrap();
    assert_eq!(recover(&file.before, &file.before).unwrap(), 1);
    assert_eq!(recover(&file.before, &file.prepared).unwrap(), 1);
    assert_eq!(recover(&file.prepared, &file.prepared).unwrap(), 2);
}
