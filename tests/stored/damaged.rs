//! Half a folder never gives a better verdict than the whole one.

use std::fs;

use super::place::{Place, WHOLE};

const RUN: &str = "store/broadcast/lost";

#[test]
fn a_missing_or_cut_file_is_an_error_that_names_it() {
    let files = [
        ["index.html", "results.json", "schedule.json", "history.edn"].as_slice(),
        &[
            "events.jsonl.gz",
            "run.json",
            "results.json",
            "schedule.json",
            "history.edn",
        ],
    ];
    for (store, files) in WHOLE.into_iter().zip(files) {
        let place = Place::with(store);
        fs::remove_file(place.path(RUN).join("history.jsonl")).unwrap();
        for file in files {
            let (path, named) = (place.path(RUN).join(file), format!("{RUN}/{file}: "));
            let whole = fs::read(&path).unwrap();
            // Whole lines of a history are a history, too.
            let lines = whole.split_inclusive(|byte| *byte == b'\n');
            let cut = match *file {
                "history.edn" => lines.take(8).flatten().copied().collect(),
                "index.html" => whole[..100].to_vec(),
                _ => whole[..whole.len() - 5].to_vec(),
            };
            fs::write(&path, cut).unwrap();
            place.expect(&format!("explain {RUN}"), 255, &named);
            fs::remove_file(&path).unwrap();
            place.expect(&format!("explain {RUN}"), 255, &named);
            fs::write(&path, whole).unwrap();
        }
        assert!(!place.path(RUN).join("explained").exists());
        place.expect(&format!("explain {RUN}"), 1, "is lost.");
    }
}

#[test]
fn a_file_of_a_newer_version_is_an_error_that_names_it() {
    for file in ["run.json", "results.json"] {
        let place = Place::with(WHOLE[1]);
        place.edit(
            &format!("{RUN}/{file}"),
            r#""version": 1"#,
            r#""version": 2"#,
        );
        let newer = format!("{file}: written by a newer version");
        place.expect(&format!("explain {RUN}"), 255, &newer);
    }
    let place = Place::with(WHOLE[1]);
    let gzip = r#"echo '{"version":2}' | gzip > events.jsonl.gz"#;
    let mut shell = std::process::Command::new("sh");
    assert!(
        shell
            .args(["-c", gzip])
            .current_dir(place.path(RUN))
            .status()
            .unwrap()
            .success()
    );
    let newer = "events.jsonl.gz: line 1: written by a newer version";
    place.expect(&format!("explain {RUN}"), 255, newer);
}

#[test]
fn explain_says_if_the_verdict_has_changed() {
    for store in WHOLE {
        let (place, run) = (Place::with(store), "store/broadcast/changed/original");
        place.edit(&format!("{run}/run.json"), r#""valid""#, r#""invalid""#);
        let changed = "was invalid when it was stored, and is valid by today's checkers";
        for options in ["", "--json"] {
            place.expect(&format!("explain {run} {options}"), 0, changed);
        }
        // Without that file, nothing says why the run was invalid.
        fs::remove_file(place.path(run).join("run.json")).unwrap();
        place.edit(
            &format!("{run}/results.json"),
            "\n  \"valid?\": true",
            "\n  \"valid?\": false",
        );
        place.expect(
            &format!("explain {run}"),
            255,
            "run.json: the file is missing",
        );
    }
}
