//! Runs open whole from their data: with their messages, states and related runs.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use glomer_test_support::Sandbox;
use serde_json::Value;

use super::stores::{WHOLE, between, unpack};
use crate::GLOMER;

const NOBODY: u32 = 65_534;

const RUNS: [&str; 6] = [
    "broadcast/lost",
    "broadcast/lost/smallest",
    "broadcast/changed",
    "broadcast/changed/original",
    "test",
    "test/smallest",
];

#[test]
fn explain_finds_the_stored_verdicts_and_states() {
    for store in WHOLE {
        let sandbox = unpack(store);
        for run in RUNS.map(|run| format!("store/{run}")) {
            let (_, text) = sandbox.glomer(&format!("explain {run} --json"));
            let today: Value = serde_json::from_str(&text).expect(&text);
            let stored: Value =
                serde_json::from_str(&sandbox.read(&format!("{run}/results.json"))).unwrap();
            for key in ["/valid?", "/net", "/stats/count", "/why/0/what"] {
                assert_eq!(
                    today.pointer(key),
                    stored.pointer(key),
                    "{store}/{run}: {key}"
                );
            }
            for file in fs::read_dir(sandbox.path(&run).join("node-logs")).unwrap() {
                let name = file.unwrap().file_name().into_string().unwrap();
                if name.ends_with(".log") || name.ends_with(".js") {
                    let [stored, today] = ["", "explained/"]
                        .map(|prefix| sandbox.read(&format!("{run}/{prefix}node-logs/{name}")));
                    assert_eq!(stored, today, "{store}/{run}: {name}");
                }
            }
        }
        assert!(
            sandbox
                .read("store/test/explained/node-logs/n0.states.js")
                .contains("Flood")
        );
        assert!(
            sandbox
                .read("store/broadcast/lost/explained/smallest/index.html")
                .contains("is lost")
        );
        assert!(
            sandbox
                .read("store/broadcast/changed/explained/compare.html")
                .contains("had been lost?")
        );
    }
}

#[test]
fn check_agrees_with_the_stored_runs() {
    for store in WHOLE {
        let sandbox = unpack(store);
        for run in RUNS.map(|run| format!("store/{run}")) {
            let output = sandbox.command(&format!("check {run} --json")).output();
            let today: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
            let stored: Value =
                serde_json::from_str(&sandbox.read(&format!("{run}/results.json"))).unwrap();
            for key in ["/valid?", "/net", "/stats/count", "/why/0/what"] {
                assert_eq!(
                    today.pointer(key),
                    stored.pointer(key),
                    "{store}/{run}: {key}"
                );
            }
        }
    }
}

/// Returns the exit code and the output of a command that can write no file.
fn without_space(sandbox: &Sandbox, command: &str) -> (Option<i32>, String) {
    let output = Command::new("sh")
        .args([
            "-c",
            &format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {command}"),
        ])
        .arg(GLOMER)
        .current_dir(sandbox.path(""))
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

#[test]
fn explain_gives_the_verdict_although_it_can_write_nothing() {
    for store in WHOLE {
        let sandbox = unpack(store);
        for options in ["", "--json"] {
            let (code, text) = without_space(&sandbox, &format!("explain store/test {options}"));
            assert_eq!(code, Some(1), "{store}: {text}");
            assert!(
                text.contains(" is lost") && text.contains("gets no report"),
                "{text}"
            );
        }
        assert!(!sandbox.path("store/test/explained").exists());
    }
}

#[test]
fn explain_puts_the_page_of_a_read_only_run_elsewhere() {
    let sandbox = unpack(WHOLE[1]);
    let allow = |path: &str, mode: u32| {
        fs::set_permissions(sandbox.path(path), fs::Permissions::from_mode(mode)).unwrap();
    };
    fs::create_dir(sandbox.path("tmp")).unwrap();
    // Another user may not reach the folder of the build. With `fs::copy`, the child of another test could inherit the
    // open file, and Linux would refuse to run it.
    let mut copy = Command::new("cp");
    copy.args(["-p", GLOMER]);
    assert!(copy.arg(sandbox.path("glomer")).status().unwrap().success());
    for (path, mode) in [("", 0o755), ("tmp", 0o777), ("store/test", 0o555)] {
        allow(path, mode);
    }
    let mut explain = Command::new("sh");
    explain.args(["-c", "./glomer explain store/test"]);
    explain
        .current_dir(sandbox.path(""))
        .env("TMPDIR", sandbox.path("tmp"));
    // Permissions do not stop root.
    if sandbox.path("tmp").metadata().unwrap().uid() == 0 {
        explain.uid(NOBODY);
    }
    let output = explain.output().unwrap();
    allow("store/test", 0o755);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(1), "{text}");
    let page = between(&text, "Full report: ", "\n");
    assert!(Path::new(page).starts_with(sandbox.path("tmp")), "{text}");
    assert!(sandbox.read(page).contains("is lost"));
    assert!(Path::new(page).with_file_name("history.edn").is_file());
}

#[test]
fn events_replace_the_page_and_the_logs() {
    let [old, new] = [WHOLE[0], WHOLE[1]].map(unpack);
    let states = new.read("store/test/node-logs/n0.states.js");
    for run in ["store/broadcast/lost", "store/test"] {
        fs::remove_file(new.path(run).join("index.html")).unwrap();
        fs::remove_dir_all(new.path(run).join("node-logs")).unwrap();
        new.expect(&format!("explain {run}"), 1, "is lost.");
    }
    assert_eq!(
        new.read("store/test/explained/node-logs/n0.states.js"),
        states
    );
    // The reason names the message that was dropped.
    let [old, new] = [old, new].map(|sandbox| sandbox.glomer("explain store/broadcast/lost").1);
    assert!(new.contains("dropped"), "{new}");
    assert_eq!(
        between(&old, "Why: ", "\n\n"),
        between(&new, "Why: ", "\n\n")
    );
}

#[test]
fn serve_lists_and_shows_the_runs_of_commands_and_of_tests() {
    for store in WHOLE {
        let sandbox = unpack(store);
        fs::rename(
            sandbox.path("store/broadcast/lost"),
            sandbox.path("store/broadcast/größer #1"),
        )
        .unwrap();
        let server = sandbox.serve("store");
        let list = server.get("/");
        let lost = "/broadcast/gr%C3%B6%C3%9Fer%20%231";
        assert!(
            server
                .get(lost)
                .contains(&format!("Location: {lost}/index.html"))
        );
        for (page, part) in [
            (format!("{lost}/index.html"), "smallest/index.html"),
            (format!("{lost}/smallest/index.html"), "The whole run"),
            ("/broadcast/changed/index.html".to_owned(), "compare.html"),
            (
                "/broadcast/changed/compare.html".to_owned(),
                "The runs differ from",
            ),
            ("/test/index.html".to_owned(), "cargo test"),
        ] {
            assert!(
                list.contains(&format!("href=\"{page}\"")),
                "{page} in {list}"
            );
            let links = server.get(&page.replace("index.html", "links.js"));
            assert!(
                (server.get(&page) + &links).contains(part),
                "{store}: {part} in {page}"
            );
        }
        assert!(
            server
                .get("/test/messages/n0.states.js")
                .contains("states(\"n0\"")
        );
        let names_program = list.contains("<code>planted broadcast-does-not-retry</code>");
        assert_eq!(names_program, store != WHOLE[0]);
    }
}

#[test]
fn a_run_of_a_workload_that_the_command_lacks_keeps_its_results() {
    let sandbox = unpack(WHOLE[1]);
    for file in ["run.json", "schedule.json"] {
        let file = format!("store/broadcast/lost/{file}");
        sandbox.edit(
            &file,
            r#""workload": "broadcast""#,
            r#""workload": "rumours""#,
        );
    }
    for part in ["lacks the workload rumours", "is lost."] {
        sandbox.expect("explain store/broadcast/lost", 1, part);
    }
    let page = sandbox.serve("store").get("/broadcast/lost/index.html");
    assert!(page.contains("<title>rumours: invalid") && page.contains("is lost"));
}
