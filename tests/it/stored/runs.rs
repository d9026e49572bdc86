//! `glomer` reads a store of an earlier version.

use std::fs;
use std::path::Path;

use super::stores::{WHOLE, unpack};
use super::support::stored;

const VALID: &str = "store/broadcast/20261218T021628.669+0000";
const INVALID: &str = "store/broadcast/20261218T021628.736+0000";

#[test]
fn serve_lists_the_runs_and_shows_them() {
    let sandbox = unpack("version-1/runs");
    let server = sandbox.serve("store");
    let get = |path: &str| server.get(path);

    let list = get("/");
    for part in ["value 2 is lost", "5 nodes", "rate 14 per s", "3 nodes"] {
        assert!(list.contains(part), "{part} in {list}");
    }
    for run in [VALID, INVALID] {
        let run = run.strip_prefix("store").unwrap();
        assert!(list.contains(&format!("{run}/index.html")), "{list}");
        let page = get(&format!("{run}/index.html"));
        assert!(page.starts_with("HTTP/1.0 200") && page.contains("messages-head"));
        // The stored page has no scene.
        assert!(page.contains("id=\"scene\""));
        let moved = get(&format!("{run}/explained/index.html"));
        assert!(
            moved.contains(&format!("Location: {run}/index.html")),
            "{moved}"
        );
    }
    let part = get(&format!("{}/messages/1.js", &INVALID["store".len()..]));
    assert!(part.contains("part(1,["));
    assert!(!sandbox.path(INVALID).join("explained").exists());
}

#[test]
fn check_returns_the_same_verdict() {
    let sandbox = unpack("version-1/runs");
    for (run, code) in [(VALID, 0), (INVALID, 1)] {
        for file in ["history.edn", "history.jsonl"] {
            let (found, text) = sandbox.glomer(&format!("check -w broadcast {run}/{file}"));
            assert_eq!(found, Some(code), "{run}/{file}: {text}");
        }
    }
}

/// `explain` needs only the files of a run, not the program of its nodes.
#[test]
fn explain_shows_runs_of_earlier_versions_on_todays_page() {
    let sandbox = unpack("version-1/runs");
    fs::remove_file(sandbox.path("planted")).unwrap();
    for (run, code, why) in [
        (VALID, 0, "looks good"),
        (INVALID, 1, "Why: value 0 is lost."),
    ] {
        let (found, text) = sandbox.glomer(&format!("explain {run}"));
        assert_eq!(found, Some(code), "{text}");
        assert!(text.contains(why), "{text}");
        let page = |name: &str| fs::read_to_string(sandbox.path(run).join(name)).unwrap();
        let old = page("index.html");
        let new = page("explained/index.html");
        let steps = |page: &str| {
            let (_, rest) = page.split_once("\"steps\":").unwrap();
            rest.split_once(',').unwrap().0.to_owned()
        };
        assert_eq!(steps(&old), steps(&new));
        assert!(!old.contains("id=\"scene\"") && new.contains("id=\"scene\""));
    }
    let (code, text) = sandbox.glomer("explain .");
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("schedule.json"), "{text}");
}

/// A run that another tool recorded: its history, and its messages.
#[test]
fn explain_reads_the_messages_of_other_tools() {
    let sandbox = unpack("version-1/runs");
    let dir = sandbox.path("run");
    fs::create_dir(&dir).unwrap();
    let history = r#"{"type":"invoke","process":0,"f":"broadcast","value":7,"time":1000000}
{"type":"ok","process":0,"f":"broadcast","value":7,"time":2000000}
{"type":"invoke","process":1,"f":"read","value":null,"time":9000000000}
{"type":"ok","process":1,"f":"read","value":[7],"time":9001000000}
{"type":"invoke","process":2,"f":"read","value":null,"time":9000000000}
{"type":"ok","process":2,"f":"read","value":[],"time":9001000000}
"#;
    fs::write(dir.join("history.jsonl"), history).unwrap();
    let messages = r#"{"time":1000000,"event":"send","id":1,"src":"c1","dest":"a","body":{"type":"broadcast","message":7,"msg_id":1}}
{"time":1000000,"event":"receive","id":1}
{"time":1500000,"event":"send","id":2,"src":"a","dest":"b","body":{"type":"gossip","message":7}}
{"time":1600000,"event":"drop","id":2}
"#;
    fs::write(dir.join("messages.jsonl"), messages).unwrap();
    let (code, text) = sandbox.glomer("explain run");
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("name the workload of this run with -w"),
        "{text}"
    );
    let (code, text) = sandbox.glomer("explain run -w broadcast");
    assert_eq!(code, Some(1), "{text}");
    for part in ["Why: value 7 is lost.", "a → b #2 gossip message=7: lost"] {
        assert!(text.contains(part), "{part} in {text}");
    }
    for messages in ["", "\n"] {
        fs::write(dir.join("messages.jsonl"), messages).unwrap();
        let (code, text) = sandbox.glomer("explain run -w broadcast");
        assert_eq!(code, Some(1), "{text}");
    }
    let wrong = messages.replace("\"id\":2}", "\"id\":3}");
    fs::write(dir.join("messages.jsonl"), wrong).unwrap();
    let (code, text) = sandbox.glomer("explain run -w broadcast");
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("messages.jsonl: line 4: no earlier message has the id 3"),
        "{text}"
    );
}

#[test]
fn a_stored_schedule_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    for (run, code, args) in [(VALID, 0, "mended"), (INVALID, 1, "")] {
        let (found, text) = sandbox.glomer(&format!(
            "test -w broadcast --clock virtual --schedule {run}/schedule.json --no-shrink \
             --recovery-time 1 --bin planted -- broadcast-does-not-retry {args}"
        ));
        assert_eq!(found, Some(code), "{run}: {text}");
        let asked = |dir: &str| {
            let history = fs::read_to_string(sandbox.path(dir).join("history.edn")).unwrap();
            let operations = history
                .lines()
                .filter(|line| line.contains(":type :invoke"));
            operations
                .filter(|line| line.contains(":f :broadcast"))
                .count()
        };
        assert_eq!(asked("store/latest"), asked(run));
    }
}

#[test]
fn shrink_finds_the_smallest_run() {
    let sandbox = unpack("version-1/runs");
    let (code, text) = sandbox.glomer(&format!("shrink {INVALID} --yes"));
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains(" → 1 operation, 1 fault, on "), "{text}");
    let links = fs::read_to_string(sandbox.path(INVALID).join("links.js")).unwrap();
    assert!(links.contains("smallest/index.html"));
}

/// `glomer` names a file of a newer version in its error, and does not change the run.
#[test]
fn files_of_a_newer_version_are_refused() {
    let sandbox = unpack("version-1/runs");
    let schedule = Path::new(INVALID).join("schedule.json");
    let text = fs::read_to_string(sandbox.path("").join(&schedule)).unwrap();
    let newer = text.replacen('{', "{\"version\": 18, \"new\": [],", 1);
    fs::write(sandbox.path("").join(&schedule), newer).unwrap();
    let expected = format!(
        "{}: written by a newer version of Glomer, in version 18 of its format",
        schedule.display()
    );
    for command in [
        format!("shrink {INVALID}"),
        format!(
            "test -w broadcast --schedule {} --bin planted -- broadcast-does-not-retry",
            schedule.display()
        ),
    ] {
        let (code, text) = sandbox.glomer(&command);
        assert_eq!(code, Some(255), "{text}");
        assert!(text.contains(&expected), "{text}");
    }
    assert!(!sandbox.path(INVALID).join("smallest").exists());
}

/// Version 5 of a schedule can end with a power loss. Without that entry, this node loses nothing.
#[test]
fn a_schedule_of_version_5_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let text = fs::read_to_string(stored("").join("../version-5/schedule.json")).unwrap();
    let without: String = text
        .lines()
        .filter(|line| !line.contains("power-loss"))
        .collect();
    for (schedule, expected) in [(text, 1), (without, 0)] {
        sandbox.write("replay.json", schedule);
        let (code, text) = sandbox
            .glomer("test --schedule replay.json --no-shrink --bin planted -- broadcast-forgets");
        assert_eq!(code, Some(expected), "{text}");
        // The probes read the first value before the power loss.
        assert!(!text.contains("(operation 4), and no read ever"), "{text}");
    }
}

/// Version 6 of a schedule can have triggers. With a slow node, the write's message misses a partition of fixed length.
#[test]
fn a_schedule_of_version_6_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let text = fs::read_to_string(stored("").join("../version-6/schedule.json")).unwrap();
    let fixed = text.replace(
        "\"begin\":1.712104683,\"end\":1.7134384200000001",
        "\"begin\":0,\"end\":0",
    );
    for (schedule, expected) in [(text, 1), (fixed, 0)] {
        sandbox.write("replay.json", schedule);
        let (code, text) = sandbox.glomer(
            "test --schedule replay.json --turn-latency 900 --no-shrink --bin planted -- broadcast-does-not-retry",
        );
        assert_eq!(code, Some(expected), "{text}");
    }
}

/// Version 7 of a schedule can kill a node inside a turn. This node then forgets its only value before it acknowledges
/// it, which makes a run without probes inconclusive.
#[test]
fn a_schedule_of_version_7_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let text = fs::read_to_string(stored("").join("../version-7/schedule.json")).unwrap();
    let after_turn = text.replace(":after-steps 1", ":after-steps 30");
    for (schedule, expected) in [(text, 2), (after_turn, 1)] {
        sandbox.write("replay.json", schedule);
        let (code, text) = sandbox.glomer(
            "test --schedule replay.json --no-shrink --bin planted -- broadcast-does-not-retry",
        );
        assert_eq!(code, Some(expected), "{text}");
    }
}

/// Version 8 of a schedule can name the step of a kill.
#[test]
fn a_schedule_of_version_8_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let text = fs::read_to_string(stored("").join("../version-8/schedule.json")).unwrap();
    let after_turn = text.replace(":send", ":receive");
    for (schedule, expected) in [(text, 2), (after_turn, 1)] {
        sandbox.write("replay.json", schedule);
        let (code, text) = sandbox.glomer(
            "test --schedule replay.json --no-shrink --bin planted -- broadcast-does-not-retry",
        );
        assert_eq!(code, Some(expected), "{text}");
    }
}

/// Version 9 of a schedule can let a kill wait until its end.
#[test]
fn a_schedule_of_version_9_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let text = fs::read_to_string(stored("").join("../version-9/schedule.json")).unwrap();
    let in_turn = text.replace(":never", r#"[:send \"learn\"]"#);
    for (schedule, expected) in [(text, 1), (in_turn, 2)] {
        sandbox.write("replay.json", schedule);
        let (code, text) = sandbox.glomer(
            "test --schedule replay.json --no-shrink --bin planted -- broadcast-does-not-retry",
        );
        assert_eq!(code, Some(expected), "{text}");
    }
}

/// Version 10 of a schedule can name a file by its lengths.
#[test]
fn a_schedule_of_version_10_keeps_its_shape() {
    let text = fs::read_to_string(stored("").join("../version-10/schedule.json")).unwrap();
    let written = glomer_test::faults::schedule::Schedule::from_json(&text)
        .unwrap()
        .to_json()
        .unwrap();
    assert!(written.contains("?{8}.tmp"), "{written}");
}

/// Version 2 of a schedule can change single messages. Without its change, this run loses a value.
#[test]
fn a_schedule_of_version_2_can_be_replayed() {
    let sandbox = unpack("version-1/runs");
    let schedule = stored("").join("../version-2/schedule.json");
    let text = fs::read_to_string(schedule).unwrap();
    for (name, text, code) in [
        ("saved", text.clone(), 0),
        ("lost", text.replace("deliver:", "drop:"), 1),
    ] {
        fs::write(sandbox.path(name), text).unwrap();
        let (found, text) = sandbox.glomer(&format!(
            "test -w broadcast --clock virtual --schedule {name} --no-shrink --recovery-time 1 \
             --bin planted -- broadcast-does-not-retry"
        ));
        assert_eq!(found, Some(code), "{name}: {text}");
    }
}

/// The replay of a smallest run is not shrunk again, and `latest` still leads to its schedule.
#[test]
fn the_schedule_of_a_smallest_run_is_known_in_any_place() {
    let sandbox = unpack(WHOLE[1]);
    let old = "store/broadcast/lost/smallest/schedule.json";
    let new = stored("").join("../version-4/smallest.json");
    fs::copy(new, sandbox.path("new.json")).unwrap();
    fs::copy(sandbox.path(old), sandbox.path("old.json")).unwrap();
    for (file, is_smallest) in [("new.json", true), (old, true), ("old.json", false)] {
        let (code, text) = sandbox.glomer(&format!(
            "test -w broadcast --clock virtual --schedule {file} --latency 10 --recovery-time 1 \
             --bin planted -- broadcast-does-not-retry"
        ));
        assert_eq!(code, Some(1), "{file}: {text}");
        let says_so = |file: &str| sandbox.read(file).contains("\"shrunk\": true");
        assert_eq!(says_so("store/latest/schedule.json"), is_smallest, "{file}");
        assert!(says_so("store/latest/smallest/schedule.json"), "{file}");
        let is_shrunk_again = sandbox.path("store/latest/smallest/run.json").exists();
        assert_eq!(is_shrunk_again, !is_smallest, "{file}: {text}");
    }
}
