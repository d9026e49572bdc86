//! Reads the messages of a run from its stored report.

use std::fs;

use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};
use glomer_workbench::internal::command::stored::upgrade;

use super::sample::{HOSTILE, Net, Report};
use crate::GLOMER;

/// Returns the events of a journal without `init`, which a page leaves out.
fn events(journal: &Journal) -> Vec<NetEvent> {
    let shown = journal.all().map(|event| event.into_owned());
    shown.filter(|event| !event.body.contains("init")).collect()
}

fn stored_events(report: &Report) -> Vec<NetEvent> {
    events(&upgrade::page::journal(report.0.path()).unwrap())
}

#[test]
fn a_report_has_all_messages_of_its_run() {
    // Reads of a growing set fill several files, and are stored by their differences.
    let mut net = Net::default();
    for id in 0..3_000 {
        let at = (id, id as u64);
        let way = ("n0", "n1");
        let values: Vec<i64> = (0..id % 400).map(|value| 7 * value).collect();
        let body = match id % 5 {
            0 => HOSTILE.to_owned(),
            1 => format!(r#"{{"type":"say","text":"it's “{id}” \\ é\n"}}"#),
            _ => format!(r#"{{"type":"read_ok","messages":{values:?},"in_reply_to":{id}}}"#),
        };
        net.send(at, way, &body);
        match id % 7 {
            // Some messages arrive much later, twice, or never.
            0 => net.lose(at, way, &body),
            1 => (0..2).for_each(|_| net.recv(at, way, &body)),
            2 => {}
            _ => net.recv(at, way, &body),
        }
    }
    let late = r#"{"type":"read_ok","messages":[],"in_reply_to":2}"#;
    net.recv((4_000, 2), ("n0", "n1"), late);
    let mut expected = events(&net.0);
    // All events of a message share its body.
    expected.last_mut().unwrap().body = expected
        .iter()
        .find(|event| event.id == 2 && event.kind == EventKind::Send)
        .map(|event| event.body.clone())
        .unwrap();
    let report = Report::with(|parts| parts.journal = net.0);
    assert!(report.0.path().join("messages/2.js").exists());
    assert_eq!(stored_events(&report), expected);
}

#[test]
fn damaged_files_are_named() {
    let mut net = Net::default();
    for id in 0..2_000 {
        net.send((id, id as u64), ("n0", "n1"), r#"{"type":"a"}"#);
        net.recv((id, id as u64), ("n0", "n1"), r#"{"type":"a"}"#);
    }
    let report = Report::with(|parts| parts.journal = net.0);
    let file = report.0.path().join("messages/1.js");
    let whole = fs::read_to_string(&file).unwrap();
    for (text, error) in [
        (whole[..whole.len() / 2].to_owned(), "does not call `part`"),
        (whole.replace(",3)", ",9)"), "in version 9 of the format"),
        (
            whole.replace("[0,1]", "[0,100]"),
            "unknown sender or receiver",
        ),
        ("part(1,[]".to_owned(), "does not call `part`"),
    ] {
        fs::write(&file, text).unwrap();
        let found = upgrade::page::journal(report.0.path())
            .unwrap_err()
            .to_string();
        assert!(found.contains("messages/1.js"), "{found}");
        assert!(found.contains(error), "{found}");
    }
    fs::remove_file(&file).unwrap();
    let found = upgrade::page::journal(report.0.path())
        .unwrap_err()
        .to_string();
    assert!(found.contains("messages/1.js"), "{found}");
}

/// Each page is built anew, so only the loader reads older messages.
#[test]
fn messages_of_the_versions_2_and_3_open_whole() {
    for (version, count, (millis, client, value)) in
        [(2, 2368, (7162, "c13", 49)), (3, 2534, (8967, "c8", 59))]
    {
        let archive = format!(
            "{}/../tests/stored/version-{version}/runs.tar.gz",
            env!("CARGO_MANIFEST_DIR")
        );
        let dir = tempfile::tempdir().unwrap();
        let mut unpack = std::process::Command::new("tar");
        unpack.args(["-xmzf", &archive, "--strip-components=3", "runs"]);
        assert!(unpack.current_dir(&dir).status().unwrap().success());

        let events = stored_events(&Report(dir));
        assert_eq!(events.len(), count);
        // This message is in the file beside the page.
        let value = format!("\"message\":{value}");
        let mut with_value = events.iter().filter(|event| event.body.contains(&value));
        let request = with_value
            .find(|event| event.kind == EventKind::Recv)
            .unwrap();
        assert_eq!(
            ((request.time + 500_000) / 1_000_000, &*request.src),
            (millis, client)
        );
    }
}

#[test]
fn the_name_of_a_run_has_the_offset_of_a_named_time_zone() {
    let home = tempfile::tempdir().unwrap();
    // A zone file of version 1 (RFC 8536) without transitions, 9 hours east of UTC.
    let counts = [0u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
    let offset = (9u32 * 3600).to_be_bytes();
    let zone = [&b"TZif"[..], &[0; 16], &counts, &offset, b"\0\0JST\0"].concat();
    std::fs::create_dir(home.path().join("Far")).unwrap();
    std::fs::write(home.path().join("Far/East"), zone).unwrap();
    let store = home.path().join("runs");
    let options =
        "test -w broadcast --clock virtual --bin tests/nodes/one_try.py --time-limit 1 --store";
    let output = std::process::Command::new(GLOMER)
        .args(options.split(' '))
        .arg(&store)
        .env("TZDIR", home.path())
        .env("TZ", "Far/East")
        .output()
        .unwrap();
    let run = store.join("latest").canonicalize().unwrap();
    assert!(run.to_str().unwrap().ends_with("+0900"), "{output:?}");
}

#[test]
fn check_names_the_history_of_a_run_for_a_file_with_its_results() {
    let report = super::screen::failing(
        "-w lin-kv --node-count 2 --concurrency 4 --time-limit 2 --rate 20 --latency 300 --seed 3",
    );
    for name in ["jepsen.log", "results.edn", "results.json"] {
        let file = report.0.path().join(name);
        let output = crate::check::command::check(&[file.to_str().unwrap()], "");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            error.contains("but no history. The history is in history.edn"),
            "{error}"
        );
    }
}
