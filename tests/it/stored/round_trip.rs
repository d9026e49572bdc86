//! Each stored schedule is written in the newest version and read again, without a change.

use std::fs;
use std::path::{Path, PathBuf};

use glomer_test::faults::schedule::Schedule;

/// Collects the files with schedules below a folder, including those in archives.
fn collect(folder: &Path, unpacked: &Path, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_symlink() {
            continue;
        }
        if path.is_dir() {
            collect(&path, unpacked, files);
        } else if path.ends_with("runs.tar.gz") {
            let into = unpacked.join(folder.file_name().unwrap());
            fs::create_dir(&into).unwrap();
            let mut tar = std::process::Command::new("tar");
            let tar = tar.arg("-xmzf").arg(&path).current_dir(&into);
            assert!(tar.status().unwrap().success());
            collect(&into, unpacked, files);
        } else if path.extension().is_some_and(|end| end == "json")
            && fs::read_to_string(&path).unwrap().contains("\"faults\": [")
            && !path.ends_with("run.json")
        {
            files.push(path);
        }
    }
}

#[test]
fn each_stored_schedule_survives_the_round_trip() {
    let unpacked = tempfile::tempdir().unwrap();
    let mut files = Vec::new();
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("stored");
    collect(&stored, unpacked.path(), &mut files);
    assert!(files.len() > 30, "{files:?}");
    for file in files {
        let mut schedule = Schedule::open(&file).unwrap();
        let json = schedule.to_json().unwrap();
        assert!(json.starts_with("{\n  \"version\": 17,"), "{json}");
        assert!(!json.contains("#glomer/"), "{json}");

        // The arguments of the nodes may have a secret.
        schedule.typed_command.clear();
        assert_eq!(Schedule::from_json(&json).unwrap(), schedule, "{json}");
        let serialized = serde_json::to_value(&schedule).unwrap();
        assert_eq!(
            serde_json::from_value::<Schedule>(serialized).unwrap(),
            schedule
        );
    }
}
