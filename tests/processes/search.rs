//! What a search groups, explains and keeps, also when the user interrupts it.

use std::fs;

use glomer_tests::place::Place;
use serde_json::{Value, json};

const TEST: &str = "test -w broadcast --clock virtual --node-count 1 --time-limit 3 --rate 20 --seed 1 --probes false --bin node.py";

fn glomer(place: &Place, line: &str) -> (Option<i32>, String) {
    place.glomer(&line.split(' ').collect::<Vec<&str>>())
}

/// Writes a node that loses each value. In its run with this number, it interrupts the command.
fn losing_node(place: &Place, interrupts_in: u32) {
    let starts = place.0.path().join("starts");
    fs::write(&starts, "").unwrap();
    let trap = format!(
        "import os, sys\nstarts = os.open({starts:?}, os.O_WRONLY | os.O_APPEND)\nos.write(starts, b'x')\n\
         if os.lseek(starts, 0, os.SEEK_CUR) == {interrupts_in}: os.kill(os.getppid(), 2)"
    );
    place.node(&[
        ("held.add(body[\"message\"])", "pass"),
        ("import sys", &trap),
    ]);
}

#[test]
fn panics_at_two_places_are_two_kinds_and_each_is_explained_by_its_first_seed() {
    let place = Place::new();
    let panic = |file: &str| format!("sys.exit(\"thread 'main' panicked at src/{file}.rs:1:5:\")");
    place.node(&[
        ("held.add(body[\"message\"])", &panic("add")),
        ("answer = {\"messages\": sorted(held)}", &panic("read")),
    ]);
    let [one, four] = [1, 4].map(|jobs| {
        let (_, text) = glomer(
            &place,
            &format!("{TEST} --no-shrink --runs 8 --jobs {jobs}"),
        );
        let table: &str = text.split_once("kind of failure").expect(&text).1;
        assert!(
            table.contains("src/add.rs:1:5") && table.contains("src/read.rs:1:5"),
            "{text}"
        );
        assert_eq!(text.matches("Why:").count(), 2, "{text}");
        assert_eq!(text.matches("To repeat this run:").count(), 2, "{text}");
        let lines = text
            .lines()
            .filter(|line| line.starts_with("seed ") || line.starts_with("Why:"));
        Vec::from_iter(lines.map(|line| line[..6].to_owned()))
    });
    assert_eq!(one, four);
}

#[test]
fn a_workload_in_joined_short_options_counts_as_given() {
    let place = Place::new();
    place.node(&[]);
    let (code, text) = glomer(&place, &TEST.replace("-w", "-qw"));
    assert!(
        code == Some(0) && !text.contains("default workload"),
        "{text}"
    );
}

#[test]
fn an_interrupt_during_shrinking_keeps_the_failure() {
    for seeds in ["--until-failure", "--runs 9"] {
        let place = Place::new();
        losing_node(&place, 6);
        let (code, text) = glomer(&place, &format!("{TEST} {seeds} --jobs 1"));
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains("was interrupted") && !text.contains("its limit"),
            "{text}"
        );
        assert!(text.ends_with("Analysis invalid!\n"), "{text}");
    }
}

#[test]
fn shrinking_again_keeps_a_smaller_run_that_still_fails() {
    let place = Place::new();
    losing_node(&place, 0);
    glomer(&place, TEST);
    let smallest: String = place.kept("smallest/schedule.json");
    losing_node(&place, 7);
    let (code, text) = glomer(&place, "shrink");
    assert!(
        code == Some(1) && text.contains("The stored smallest run stays"),
        "{text}"
    );
    assert_eq!(place.kept("smallest/schedule.json"), smallest);
}

#[test]
fn a_replay_needs_only_its_program() {
    let place = Place::new();
    place.node(&[]);
    let options = "--node-count 2 --latency 30.5 --latency-dist uniform --p-loss 0.3 --topology line \
        --recovery-time 2 --nemesis duplicate --p-duplicate 0.9 --turn-latency 7";
    glomer(&place, &format!("{TEST} {options}"));
    let kept = || (place.kept("history.edn"), place.results()["net"].clone());
    let first = kept();
    // The replay records the settings again.
    for _ in 0..2 {
        let (_, text) = glomer(
            &place,
            "test --bin node.py --schedule store/latest/schedule.json",
        );
        assert!(text.contains("recorded options: --latency 30.5"), "{text}");
        assert_eq!(kept(), first);
    }
    let replay = "test --bin node.py --schedule store/latest/schedule.json";
    // A refused change leaves `latest` as it is, and a fault that never begins does not turn the loss off.
    assert_eq!(
        glomer(&place, &format!("{replay} --what-if drop:n0:n9:1")).0,
        Some(255)
    );
    glomer(&place, &format!("{replay} --nemesis loss"));
    assert_eq!(kept(), first);
}

#[test]
fn shrinking_again_deletes_no_file() {
    let place = Place::new();
    losing_node(&place, 0);
    glomer(&place, TEST);
    fs::write(place.0.path().join("store/latest/smallest/notes"), "mine").unwrap();
    glomer(&place, "shrink");
    assert_eq!(place.kept("smallest-1/notes"), "mine");
    // `glomer shrink DIR/smallest` stores its result there.
    let dir = place.0.path().join("store/latest");
    fs::rename(dir.join("smallest-1"), dir.join("smallest/smallest")).unwrap();
    let (_, text) = glomer(&place, "shrink");
    assert!(text.contains("smallest/smallest/index.html"), "{text}");
    place.node(&[]);
    let (_, text) = glomer(&place, "shrink");
    assert!(text.contains("does not fail with this program"), "{text}");
}

#[test]
fn a_replay_names_each_input_that_it_ignores() {
    let place = Place::new();
    place.node(&[]);
    glomer(
        &place,
        &format!("{TEST} --node-count 2 --nemesis pause --nemesis-interval 0.5 -- own"),
    );
    let mut schedule: Value = serde_json::from_str(&place.kept("schedule.json")).unwrap();
    schedule["faults"] = json!([{"fault": "pause", "value": "nil", "begin": 9, "end": 1, "effects": [{"pause": "n0"}]}]);
    schedule["operations"][1]["at"] = json!(9);
    schedule["arguments"]
        .as_array_mut()
        .unwrap()
        .insert(1, json!("--latncy=5"));
    fs::write(place.0.path().join("edited.json"), schedule.to_string()).unwrap();
    let (_, text) = glomer(
        &place,
        "test --bin node.py --schedule edited.json --what-if deliver:n0:n1:1 --what-if drop:n0:n1:1",
    );
    for expected in [
        "faults[0] of the schedule has no effect",
        "operations[1] of the schedule has no effect",
        "\"--latncy\" in \"arguments\"",
        "drop:n0:n1:1 has no effect, since the run already has deliver:n0:n1:1",
        "add: -- own",
        "the end of faults[0]",
    ] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
    assert_eq!(text.matches("in \"arguments\"").count(), 1, "{text}");
}

#[test]
fn a_value_that_is_lost_after_the_cut_breaks_a_promise() {
    let place = Place::new();
    let add = "held.add(body[\"message\"])";
    place.node(&[(add, &format!("now > 5e9 and held.clear(); {add}"))]);
    let (code, text) = glomer(&place, &format!("{TEST} --probes true --no-shrink"));
    assert!(code == Some(1) && text.contains(" is lost"), "{text}");
    for line in [
        "check store/latest --report page",
        "check store/latest --availability 0.1 --report page",
        "check store/latest --consistency-models serializable",
        "explain page",
    ] {
        let (code, text) = glomer(&place, line);
        assert!(
            code == Some(1) && text.contains(" is lost"),
            "{line}: {text}"
        );
    }
    let (_, text) = glomer(&place, "shrink store/latest --limit 1");
    assert!(text.contains("To repeat this run"), "{text}");
    let (_, text) = glomer(&place, "check store/latest/history.edn");
    assert!(
        text.contains("with its nodes and probes, was invalid"),
        "{text}"
    );
}

#[test]
fn an_option_of_check_changes_only_its_own_part_of_the_verdict() {
    let add = "held.add(body[\"message\"])";
    for (change, codes) in [
        ("now > 1e9 and sys.exit(3)", [2, 2]),
        ("if body['message'] == 9: body['msg_id'] = 0", [0, 1]),
    ] {
        let place = Place::new();
        place.node(&[(add, &format!("{add}; exec({change:?})"))]);
        glomer(&place, &format!("{TEST} --no-shrink"));
        for (share, code) in ["0.1", "total"].into_iter().zip(codes) {
            let (found, text) = glomer(
                &place,
                &format!("check store/latest --availability {share}"),
            );
            assert_eq!(found, Some(code), "{text}");
        }
    }
}
