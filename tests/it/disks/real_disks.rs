//! The rules of `power-loss` agree with what ext4, XFS and btrfs kept of drawn sequences of calls.
//!
//! `tests/disks/record.py` has recorded the outcomes. The job `disks` of `.ci/full` records more of them on the
//! running kernel, and names their file in `DISK_OUTCOMES`.

use std::collections::{BTreeMap, BTreeSet};
use std::{env, fs};

use glomer_test_support::{Sandbox, has_tracer};
use serde::Deserialize;
use serde_json::json;

use crate::GLOMER;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/disks");

/// With this seed, a power loss keeps nothing that is not durable. Stored schedules of version 7 rely on that draw.
const KEEPS_NOTHING: u64 = 3;

/// The paths that exist before each sequence, and the length of these files.
const START: [&str; 3] = ["a", "d", "d/b"];
const START_PAGES: usize = 2;

/// Each file with a letter for each page, and each folder with `None`.
type Disk = BTreeMap<String, Option<String>>;

#[derive(Debug, Deserialize)]
struct Record {
    calls: String,
    /// The disk before the power loss.
    live: Disk,
    ext4: Disk,
    xfs: Disk,
    btrfs: Disk,
}

/// Something that holds before a power loss, and may not hold after it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fact {
    Exists(String),
    IsGone(String),
    Length(String, usize),
    Page(String, usize, char),
    /// Some file has this page.
    Data(char),
}

/// What all three file systems may keep, although POSIX does not promise it. The rules of `power-loss` lose it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Unpromised {
    /// An earlier change of another file or folder, because a sync may commit the whole journal.
    ChangeElsewhere,
    /// The rename of a folder on the file's path. btrfs loses it in other sequences.
    RenameOfFolder,
    /// A new name after a sync of data in a file that has not grown. An earlier change may still wait for its commit.
    NameAfterDataSync,
    /// Other pages than those of an `O_SYNC` or `O_DSYNC` write, or an `msync`. Linux may cache several pages as one.
    OtherPages,
}

fn facts(disk: &Disk) -> BTreeSet<Fact> {
    let mut facts = BTreeSet::from_iter(disk.keys().cloned().map(Fact::Exists));
    for (path, pages) in disk {
        facts.extend(
            pages
                .as_ref()
                .map(|pages| Fact::Length(path.clone(), pages.len())),
        );
        for (index, letter) in pages.iter().flat_map(|pages| pages.char_indices()) {
            facts.insert(Fact::Page(path.clone(), index, letter));
            facts.extend((letter != '0').then_some(Fact::Data(letter)));
        }
    }
    facts
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or(".", |(parent, _)| parent)
}

impl Record {
    fn calls(&self) -> Vec<Vec<&str>> {
        let calls = self.calls.split(", ");
        calls.map(|call| call.split(' ').collect()).collect()
    }

    fn lost(&self, left: &Disk) -> BTreeSet<Fact> {
        let mut lost = &facts(&self.live) - &facts(left);
        let back = left.keys().filter(|path| !self.live.contains_key(*path));
        lost.extend(back.cloned().map(Fact::IsGone));
        lost
    }

    fn really_lost(&self) -> BTreeSet<Fact> {
        let disks = [&self.ext4, &self.xfs, &self.btrfs];
        disks.into_iter().flat_map(|disk| self.lost(disk)).collect()
    }

    /// Returns whether a real loss is an intermediate state of a path. The model reaches such a state by keeping some
    /// of the changes that it has dropped here.
    fn is_intermediate(&self, fact: &Fact, model: &Disk) -> bool {
        let is_truncated = self.calls().iter().any(|call| call[0] == "truncate");
        match fact {
            // The file has grown, and is back at its first length.
            Fact::Length(_, START_PAGES) if is_truncated => true,
            Fact::Exists(path) | Fact::Length(path, _) => {
                let has_left = self.calls().iter().any(|call| {
                    ["rename", "rename-folder", "remove"].contains(&call[0]) && call[1] == path
                });
                model.get(path) != self.live.get(path) || has_left && START.contains(&path.as_str())
            }
            Fact::IsGone(path) => !START.contains(&path.as_str()),
            Fact::Page(..) | Fact::Data(_) => false,
        }
    }

    /// Says why the model may lose a fact. Each sequence ends with a sync.
    fn unpromised(&self, fact: &Fact, model: &Disk) -> Option<Unpromised> {
        let calls = self.calls();
        let has = |kind: &str| calls.iter().any(|call| call[0] == kind);
        let &[kind, target, ref write @ ..] = &calls.last()?[..] else {
            return None;
        };
        let pages = self.live.get(target).cloned().flatten().unwrap_or_default();
        let is_of_target = match fact {
            Fact::Exists(path) | Fact::IsGone(path) => path == target || parent(path) == target,
            Fact::Length(path, _) | Fact::Page(path, ..) => path == target,
            Fact::Data(letter) => pages.contains(*letter),
        };
        let is_of_other_page = match (fact, write) {
            (Fact::Page(.., letter) | Fact::Data(letter), [_, own]) => !own.contains(*letter),
            (Fact::Length(..), [_, _]) => kind != "append-dsync",
            _ => false,
        };
        let is_of_name = !matches!(fact, Fact::Data(_));
        let has_folder = parent(target) == "." || model.contains_key(parent(target));
        let is_data_sync = ["fdatasync", "overwrite-dsync", "overwrite-msync"].contains(&kind);

        if !is_of_target || kind == "sync-range" {
            Some(Unpromised::ChangeElsewhere)
        } else if is_of_name && !has_folder && has("rename-folder") {
            Some(Unpromised::RenameOfFolder)
        } else if is_of_name && is_data_sync && has("rename") {
            Some(Unpromised::NameAfterDataSync)
        } else {
            is_of_other_page.then_some(Unpromised::OtherPages)
        }
    }
}

/// Performs all sequences in one node, and returns their disks before and after a power loss.
fn lose_power(outcomes: &str) -> [Vec<Disk>; 2] {
    let sandbox = Sandbox::new(GLOMER);
    let schedule = json!({
        "version": 7, "workload": "echo", "seed": KEEPS_NOTHING, "nodes": ["n0"], "concurrency": 1, "time-limit": 3,
        "operations": [{"thread": 0, "at": 0, "f": "echo", "value": "\"hello\""}],
        "faults": crate::disks::crashes::crash("power-loss", "#glomer/crash {:drops-unsynced? true}"),
    });
    sandbox.write("run.json", schedule.to_string());
    let node = format!("{FOLDER}/node.py");
    let command = "test --schedule run.json --clock virtual --traced --probes false --bin";
    let words = command.split(' ').chain([&*node, "--", outcomes]);
    let (_, text) = sandbox.glomer(&Vec::from_iter(words));
    assert!(text.contains("Everything looks good"), "{text}");

    let log = sandbox.kept("node-logs/n0.log");
    assert_eq!(log.lines().count(), 2, "{text}");
    let starts = log.lines().map(|line| serde_json::from_str(line).unwrap());
    Vec::from_iter(starts).try_into().unwrap()
}

#[test]
fn the_model_loses_what_real_file_systems_lose_and_nothing_that_is_promised() {
    if !has_tracer() {
        return;
    }
    let outcomes = env::var("DISK_OUTCOMES").unwrap_or(format!("{FOLDER}/outcomes.jsonl"));
    let text = fs::read_to_string(&outcomes).unwrap();
    let records = text.lines().map(|line| serde_json::from_str(line).unwrap());
    let records: Vec<Record> = records.collect();
    assert!(records.len() >= 300);
    let [live, left] = lose_power(&outcomes);
    assert_eq!(left.len(), records.len());

    let mut wrong = Vec::new();
    let mut sequences: BTreeMap<BTreeSet<Unpromised>, usize> = BTreeMap::new();
    for ((record, live), model) in records.iter().zip(&live).zip(&left) {
        assert_eq!(*live, record.live, "{}", record.calls);
        let real = record.really_lost();
        let lost = record.lost(model);
        let mut report = |what: &str, fact: &Fact| {
            wrong.push(format!(
                "the model {what} {fact:?}, and has {model:?}: {record:?}"
            ));
        };
        for fact in real.difference(&lost) {
            if !record.is_intermediate(fact, model) {
                report("keeps", fact);
            }
        }
        let mut reasons = BTreeSet::new();
        for fact in lost.difference(&real) {
            match record.unpromised(fact, model) {
                Some(reason) => drop(reasons.insert(reason)),
                None => report("loses", fact),
            }
        }
        *sequences.entry(reasons).or_default() += 1;
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    println!("Sequences, by what only the model loses: {sequences:?}");
}
