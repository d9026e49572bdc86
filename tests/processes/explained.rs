//! The command explains, replays and shrinks a stored run later, also that of a test.

use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_workbench::checker::Availability;
use glomer_workbench::faults::{Kill, Partition, SlowDisk};
use glomer_workbench::workloads::{Broadcast, Topology, UniqueIds};
use glomer_workbench::{Test, Tests};
use serde_json::Value;

use glomer_tests::flood::Flood;
use glomer_tests::place::Place;

const FLOOD: &str = env!("CARGO_BIN_EXE_flood");

/// Lets a test fail, and returns the folder of its report.
fn stored(tests: Tests) -> PathBuf {
    let failed = catch_unwind(|| tests.assert_valid()).unwrap_err();
    let text = failed.downcast_ref::<String>().unwrap();
    let page = text.lines().find_map(|line| line.strip_prefix("Report: "));
    Path::new(page.expect(text)).parent().unwrap().to_owned()
}

fn read(folder: &Path, file: &str) -> String {
    fs::read_to_string(folder.join(file)).unwrap()
}

fn json(folder: &Path, file: &str) -> Value {
    serde_json::from_str(&read(folder, file)).unwrap()
}

/// Checks that `glomer explain` finds the stored results of an invalid run again, and returns its text.
#[track_caller]
fn explained(folder: &Path) -> String {
    let (place, path) = (Place::new(), folder.to_str().unwrap());
    let (code, text) = place.glomer(&["explain", path, "--json"]);
    assert_eq!(code, Some(1), "{text}");
    let mut results = json(folder, "results.json");
    results.as_object_mut().unwrap().remove("version");
    assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), results);
    place.glomer(&["explain", path]).1
}

fn flooding() -> Test {
    Test::new(Broadcast::default()).nodes(3).time_limit(secs(5))
}

#[test]
fn the_run_of_a_test_is_explained_again() {
    let test = flooding().nemesis(Partition).rate(7.0);
    let folder = stored(test.run::<Flood>());
    assert!(explained(&folder).contains("is lost."));
    let smallest = explained(&folder.join("smallest"));
    assert!(
        smallest.contains("delivered, the run is valid."),
        "{smallest}"
    );
    for page in ["index.html", "explained/index.html"] {
        let page = read(&folder, page);
        assert!(page.contains("cargo test explained::the_run_of_a_test_is_explained_again"));
        assert!(page.contains(">7 per s<") && page.contains(" ms exponential<"));
    }
}

#[test]
fn faults_that_only_tests_have_do_not_hinder_the_explanation() {
    let test = flooding()
        .nemesis((SlowDisk, Kill))
        .nemesis_interval(ms(500));
    let folder = stored(test.shrink(secs(0)).run::<Flood>());
    assert!(read(&folder, "schedule.json").contains(r#""fault":"slow-disk""#));
    assert!(explained(&folder).contains("is lost."));
}

/// Panics in every second request.
#[derive(Default)]
struct Moody {
    requests: u64,
}

#[handler("generate", reply = "id")]
fn generate(node: &mut Moody) -> u64 {
    node.requests += 1;
    assert!(
        node.requests.is_multiple_of(2),
        "an odd request\nin two lines"
    );
    node.requests
}

#[test]
fn a_run_stays_invalid_if_only_the_test_objected() {
    let test = Test::new(UniqueIds).nodes(1).rate(5.0).time_limit(secs(2));
    let test = test.seeds([0]).shrink(secs(0));
    let tolerant = || test.clone().tolerate_panics();
    for (test, reason) in [
        (test.clone(), "an odd request"),
        (tolerant().judge(|_| panic!("too slow")), "too slow"),
        (tolerant().availability(Availability::Total), "Why: "),
        (
            tolerant().always::<(), Moody>(|_, turn| assert!(turn.state.requests < 3, "too many")),
            "too many",
        ),
    ] {
        let text = explained(&stored(test.run::<Moody>()));
        assert!(text.contains(reason), "{reason}: {text}");
    }
}

#[test]
fn wrong_replies_stay_the_first_reason() {
    let place = Place::new();
    let node = place.node(&[(
        r#"body["msg_id"], **"#,
        r#"0 if kind == "broadcast" else body["msg_id"], **"#,
    )]);
    place.test(&node, "--time-limit 3 --seed 1");
    let text = explained(&place.0.path().join("store/latest"));
    assert!(
        text.contains("Why: clients got no reply to `broadcast`."),
        "{text}"
    );
}

#[test]
fn the_stored_arguments_replay_a_test_with_processes() {
    let test = flooding()
        .nemesis(Partition)
        .latency(Latency::uniform(ms(30)))
        .turn_latency(ms(7))
        .p_duplicate(0.25)
        .recovery_time(ms(1_140))
        .topology(Topology::Tree3);
    let folder = stored(test.shrink(secs(0)).run::<Flood>());
    let (schedule, file) = (json(&folder, "schedule.json"), folder.join("schedule.json"));
    let words = schedule["arguments"].as_array().unwrap().iter();
    let mut words: Vec<&str> = words.map(|word| word.as_str().unwrap()).collect();
    words.extend([
        "--no-shrink",
        "--bin",
        FLOOD,
        "--schedule",
        file.to_str().unwrap(),
    ]);
    let place = Place::new();
    let (code, text) = place.glomer(&words);
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(place.kept("history.edn"), read(&folder, "history.edn"));
    let results = json(&place.0.path().join("store/latest"), "results.json");
    for key in ["net", "workload", "why"] {
        assert_eq!(results[key], json(&folder, "results.json")[key]);
    }
    assert!(place.kept("index.html").contains(">tree3<"));
}

#[test]
fn a_schedule_from_the_code_of_a_test_keeps_its_delays() {
    // Schedules of earlier commands that name no delay have 2 ms.
    let delay = ":turn-latency-ms [0.0 10.0]";
    let test = flooding().judge(move |run| assert!(!run.results.map.to_string().contains(delay)));
    let tests = test.shrink(secs(0)).run::<Flood>();
    let tested = tests.refused().unwrap();
    let place = Place::new();
    let schedule = tested.run.schedule.to_json().unwrap();
    fs::write(place.0.path().join("schedule.json"), schedule).unwrap();
    let words = tested.run.schedule.arguments.join(" ");
    place.test(
        Path::new(FLOOD),
        &format!("{words} --schedule schedule.json"),
    );

    assert!(place.kept("results.edn").contains(delay));
}

#[test]
fn a_replay_takes_the_last_value_of_a_repeated_option() {
    let place = Place::new();
    let options = "--time-limit 2 --seed 1 --turn-latency 1 --turn-latency=9";
    place.test(Path::new(FLOOD), options);
    let history = place.kept("history.edn");
    place.test(Path::new(FLOOD), "--schedule store/latest/schedule.json");
    assert_eq!(place.stored_runs(), 2);
    assert_eq!(place.kept("history.edn"), history);
}

#[test]
fn a_run_from_elsewhere_is_shrunk_with_a_program_from_here() {
    let place = Place::new();
    let gone = place.0.path().join("gone");
    std::os::unix::fs::symlink(FLOOD, &gone).unwrap();
    place.test(&gone, "--time-limit 3 --p-loss 0.9 --seed 1");
    fs::remove_file(gone).unwrap();
    let of_test = stored(flooding().nemesis(Partition).shrink(secs(0)).run::<Flood>());
    for folder in [place.0.path().join("store/latest"), of_test] {
        let path = folder.to_str().unwrap();
        let (code, text) = place.glomer(&["shrink", path]);
        assert_eq!(code, Some(255), "{text}");
        assert!(text.contains("add --bin, --package or --example"), "{text}");
        let (code, text) = place.glomer(&["shrink", path, "--bin", FLOOD]);
        assert_eq!(code, Some(1), "{text}");
        assert!(text.contains("→ 1 operation"), "{text}");
        let smallest = read(&folder, "smallest/schedule.json");
        assert!(
            smallest.contains(FLOOD) && !smallest.contains("/gone"),
            "{smallest}"
        );
    }
}
