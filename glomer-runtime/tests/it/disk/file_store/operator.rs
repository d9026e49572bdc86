//! What operators, other programs and failing disks do to the file of a node.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::Path;

use glomer_runtime::store::{Directory, Folder};
use tempfile::TempDir;

use super::{Machine, Writer, bodies, open};

fn put(value: &str) -> String {
    format!(r#"{{"type":"put","key":"key","value":"{value}"}}"#)
}

fn start(folder: &Path) -> Writer<Directory> {
    Writer::start(Directory::open(folder).unwrap()).unwrap()
}

#[test]
fn no_write_succeeds_after_another_program_took_the_file() {
    /// Takes the folder and the file.
    type Change = fn(&Path, &Path);
    let changes: [(&str, Change); 7] = [
        ("file removed", |_, file| fs::remove_file(file).unwrap()),
        ("folder removed", |folder, _| {
            fs::remove_dir_all(folder).unwrap();
        }),
        ("file moved", |folder, file| {
            fs::rename(file, folder.join("old")).unwrap();
        }),
        ("replaced by a copy", |folder, file| {
            fs::copy(file, folder.join("copy")).unwrap();
            fs::rename(folder.join("copy"), file).unwrap();
        }),
        ("replaced, with a link to the old file", |folder, file| {
            fs::hard_link(file, folder.join("snapshot")).unwrap();
            fs::copy(file, folder.join("copy")).unwrap();
            fs::rename(folder.join("copy"), file).unwrap();
        }),
        ("folder replaced by a copy", |folder, file| {
            let old = folder.with_extension("old");
            fs::rename(folder, &old).unwrap();
            fs::create_dir(folder).unwrap();
            fs::copy(old.join("disk"), file).unwrap();
        }),
        ("overwritten", |_, file| {
            fs::write(file, "an older copy").unwrap();
        }),
    ];
    let long = "x".repeat(70_000);
    // The next write follows a compaction, follows an append, and compacts.
    for earlier in [&["a"][..], &["a", "b"], &[&long, &long, &long]] {
        for (what, change) in changes {
            let home = TempDir::new().unwrap();
            let folder = home.path().join("n0");
            let file = folder.join("disk");
            let mut writer = start(&folder);
            for value in earlier {
                writer.write(&put(value)).unwrap();
            }
            change(&folder, &file);
            let left = fs::read(&file).ok();
            let error = writer.write(&put("lost")).expect_err(what).to_string();
            assert!(error.contains("another program has"), "{what}: {error}");
            assert!(fs::read(&file).ok() == left, "{what}: the file has changed");
        }
    }
}

#[test]
fn the_first_write_does_not_replace_a_restored_file() {
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("disk");
    let mut writer = start(folder.path());
    fs::write(&file, "a backup").unwrap();
    let error = writer.write(&put("a")).unwrap_err().to_string();
    assert!(error.contains("disk: another program has"), "{error}");
    assert_eq!(fs::read(file).unwrap(), b"a backup");
}

#[test]
fn a_dangling_link_is_not_an_empty_disk() {
    let folder = TempDir::new().unwrap();
    symlink("unmounted/disk", folder.path().join("disk")).unwrap();
    let started = Writer::start(Directory::open(folder.path()).unwrap());
    let error = started.map(drop).unwrap_err().to_string();
    assert!(error.contains("disk: this link leads to no"), "{error}");
}

#[test]
fn a_backup_does_not_stop_a_node() {
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("disk");
    let mut writer = start(folder.path());
    writer.write(&put("a")).unwrap();
    fs::copy(&file, folder.path().join("copy")).unwrap();
    fs::hard_link(&file, folder.path().join("snapshot")).unwrap();
    fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
    writer.write(&put("b")).unwrap();
    assert_eq!(open(fs::read(file).unwrap()).unwrap(), writer.contents());
}

#[test]
fn a_torn_tail_is_dropped_without_a_copy_of_the_file() {
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("disk");
    let mut writer = start(folder.path());
    for body in bodies() {
        writer.write(&body).unwrap();
    }
    let contents = writer.contents();
    drop(writer);
    let whole = fs::read(&file).unwrap();
    let inode = fs::metadata(&file).unwrap().ino();
    let without_line_feed = &whole[..whole.len() - 1];
    for torn in [
        [&whole[..], b"=000"].concat(),
        [&whole[..], &[0; 700]].concat(),
        [without_line_feed, &[0]].concat(),
        without_line_feed.to_vec(),
    ] {
        fs::write(&file, torn).unwrap();
        fs::write(folder.path().join("disk.new"), "an unfinished copy").unwrap();
        let mut writer = start(folder.path());
        assert_eq!(writer.contents(), contents);
        assert_eq!(fs::read(&file).unwrap(), whole);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
        writer.write(&put("more")).unwrap();
        assert_eq!(fs::metadata(&file).unwrap().ino(), inode);
        assert_eq!(open(fs::read(&file).unwrap()).unwrap(), writer.contents());
    }
}

#[test]
fn a_compaction_keeps_the_mode_and_the_owner() {
    for mode in [0o600, 0o664] {
        let folder = TempDir::new().unwrap();
        let file = folder.path().join("disk");
        let mut writer = start(folder.path());
        writer.write(&put("a")).unwrap();
        fs::set_permissions(&file, Permissions::from_mode(mode)).unwrap();
        // Only root may do this. For other users, the owner stays the same anyway.
        let _ = chown(&file, Some(1234), Some(5678));
        let before = fs::metadata(&file).unwrap();
        // The link keeps the system from using the number of the old inode again.
        fs::hard_link(&file, folder.path().join("old")).unwrap();
        for _ in 0..4 {
            writer.write(&put(&"x".repeat(70_000))).unwrap();
        }
        let after = fs::metadata(&file).unwrap();
        assert_ne!(after.ino(), before.ino());
        assert_eq!(after.mode() & 0o777, mode);
        assert_eq!((after.uid(), after.gid()), (before.uid(), before.gid()));
    }
}

/// A folder that treats a failed sync as Linux does: the bytes stay readable, but no later sync writes
/// them unless they are written again.
struct FailingDisk {
    folder: Directory,
    fails: bool,
    /// What the file would hold after a power loss.
    durable: Vec<u8>,
    /// The offset from which the next sync writes.
    dirty: Option<usize>,
}

impl Folder for &mut FailingDisk {
    fn read(&self, file: &str) -> io::Result<Option<Vec<u8>>> {
        self.folder.read(file)
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let len = self.read(file)?.unwrap_or_default().len();
        self.dirty.get_or_insert(len);
        self.folder.append(file, bytes)
    }

    fn replace_end(&mut self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<bool> {
        self.dirty = Some(offset as usize);
        self.folder.replace_end(file, offset, bytes)
    }

    fn sync(&mut self, file: &str) -> io::Result<()> {
        let Some(start) = self.dirty.take() else {
            return Ok(());
        };
        if self.fails {
            return Err(io::Error::other("the disk has failed"));
        }
        let bytes = self.read(file)?.unwrap();
        self.durable.resize(start, 0);
        self.durable.extend(&bytes[start..]);
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.folder.rename(from, to)
    }

    fn remove(&mut self, file: &str) -> io::Result<()> {
        self.folder.remove(file)
    }

    fn sync_names(&mut self) -> io::Result<()> {
        Ok(())
    }

    fn describe(&self, file: &str) -> String {
        self.folder.describe(file)
    }
}

#[test]
fn what_a_node_finds_after_failed_syncs_is_durable() {
    let folder = TempDir::new().unwrap();
    let mut disk = FailingDisk {
        folder: Directory::open(folder.path()).unwrap(),
        fails: false,
        durable: Vec::new(),
        dirty: None,
    };
    let mut writer = Writer::start(&mut disk).unwrap();
    writer.write(&put("a")).unwrap();
    drop(writer);
    // A second record, whose sync fails.
    let machine = Machine::default();
    let mut other = Writer::start(machine.clone()).unwrap();
    other.write(&put("a")).unwrap();
    other.write(&put("b")).unwrap();
    let record = machine.read("disk").unwrap().unwrap();
    let record = record.strip_prefix(&disk.durable[..]).unwrap();
    disk.fails = true;
    (&mut disk).append("disk", record).unwrap();
    (&mut disk).sync("disk").unwrap_err();
    // The sync of the first restart fails, too.
    assert!(Writer::start(&mut disk).is_err());

    disk.fails = false;
    let found = Writer::start(&mut disk).unwrap().contents();
    assert_eq!(found.value("key"), Some("\"b\""));
    assert_eq!(open(disk.durable).unwrap(), found);
}

#[test]
fn a_missing_record_is_detected_where_the_others_contradict_it() {
    let machine = Machine::default();
    let mut writer = Writer::start(machine.clone()).unwrap();
    for body in [
        &put("a"),
        r#"{"type":"append","entries":["a"]}"#,
        r#"{"type":"append","entries":["b"]}"#,
        r#"{"type":"cut","from":1,"before":0}"#,
    ] {
        writer.write(body).unwrap();
    }
    let bytes = machine.read("disk").unwrap().unwrap();
    let without = |index: usize| {
        let mut lines: Vec<_> = bytes.split_inclusive(|byte| *byte == b'\n').collect();
        lines.remove(index);
        open(lines.concat()).unwrap_err().to_string()
    };
    assert!(without(2).contains("more data was synced"));
    assert!(without(3).contains("an earlier record is missing"));
}
