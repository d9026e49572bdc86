//! Half a folder never gives a better verdict than the whole one.

use std::fs;

use super::stores::{WHOLE, unpack};
use crate::GLOMER;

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
        let sandbox = unpack(store);
        fs::remove_file(sandbox.path(RUN).join("history.jsonl")).unwrap();
        for file in files {
            let path = sandbox.path(RUN).join(file);
            let named = format!("{RUN}/{file}: ");
            let whole = fs::read(&path).unwrap();
            // Whole lines of a history are a history, too.
            let lines = whole.split_inclusive(|byte| *byte == b'\n');
            let cut = match *file {
                "history.edn" => lines.take(8).flatten().copied().collect(),
                "index.html" => whole[..100].to_vec(),
                _ => whole[..whole.len() - 5].to_vec(),
            };
            fs::write(&path, cut).unwrap();
            sandbox.expect(&format!("explain {RUN}"), 255, &named);
            fs::remove_file(&path).unwrap();
            sandbox.expect(&format!("explain {RUN}"), 255, &named);
            fs::write(&path, whole).unwrap();
        }
        assert!(!sandbox.path(RUN).join("explained").exists());
        sandbox.expect(&format!("explain {RUN}"), 1, "is lost.");
    }
}

#[test]
fn check_refuses_a_cut_history() {
    for store in WHOLE {
        let sandbox = unpack(store);
        let file = format!("{RUN}/history.edn");
        let start: String = sandbox.read(&file).split_inclusive('\n').take(8).collect();
        fs::write(sandbox.path(&file), start).unwrap();
        for what in [RUN, &file, &format!("{RUN} --availability 0")] {
            sandbox.expect(
                &format!("check {what}"),
                255,
                "the file is truncated or changed",
            );
        }
    }
}

#[test]
fn a_half_written_run_is_called_that() {
    let sandbox = unpack(WHOLE[1]);
    // The limit on the size of files stands for a disk that fills up.
    let test = "trap '' XFSZ; ulimit -f 8; exec \"$0\" test -w broadcast --clock virtual --node-count 1 \
        --time-limit 9 --rate 20 --seed 1 --store own --bin planted -- broadcast-does-not-retry";
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", test, GLOMER]);
    shell.env("GLOMER_HOME", sandbox.path("home"));
    let output = shell.current_dir(sandbox.path("")).output().unwrap();
    assert_eq!(output.status.code(), Some(255), "{output:?}");
    for command in [
        "explain own/latest",
        "check own/latest",
        "check own",
        "shrink own/latest",
    ] {
        sandbox.expect(command, 255, "this run is half-written");
    }
    let server = sandbox.serve("own");
    assert!(server.get("/").contains(">half-written</span>broadcast"));
    let page = server.get("/latest/index.html");
    assert!(page.contains("this run is half-written"), "{page}");
}

#[test]
fn a_file_of_a_newer_version_is_an_error_that_names_it() {
    for file in ["run.json", "results.json"] {
        let sandbox = unpack(WHOLE[1]);
        sandbox.edit(
            &format!("{RUN}/{file}"),
            r#""version": 1"#,
            r#""version": 2"#,
        );
        let newer = format!("{file}: written by a newer version");
        sandbox.expect(&format!("explain {RUN}"), 255, &newer);
    }
    let sandbox = unpack(WHOLE[1]);
    let gzip = r#"echo '{"version":4}' | gzip > events.jsonl.gz"#;
    let mut shell = std::process::Command::new("sh");
    assert!(
        shell
            .args(["-c", gzip])
            .current_dir(sandbox.path(RUN))
            .status()
            .unwrap()
            .success()
    );
    let newer = "events.jsonl.gz: line 1: written by a newer version";
    sandbox.expect(&format!("explain {RUN}"), 255, newer);
}

#[test]
fn explain_says_if_the_verdict_has_changed() {
    for store in WHOLE {
        let sandbox = unpack(store);
        let run = "store/broadcast/changed/original";
        sandbox.edit(&format!("{run}/run.json"), r#""valid""#, r#""invalid""#);
        let changed = "was invalid when it was stored, and is valid by today's checkers";
        for options in ["", "--json"] {
            sandbox.expect(&format!("explain {run} {options}"), 0, changed);
        }
        // Without that file, nothing says why the run was invalid.
        fs::remove_file(sandbox.path(run).join("run.json")).unwrap();
        sandbox.edit(
            &format!("{run}/results.json"),
            "\n  \"valid?\": true",
            "\n  \"valid?\": false",
        );
        sandbox.expect(
            &format!("explain {run}"),
            255,
            "run.json: the file is missing",
        );
    }
}
