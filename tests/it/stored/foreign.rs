//! The folder of another person starts nothing, and makes no command write outside of it.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

use glomer_test_support::{Sandbox, stdout};

use super::stores::{WHOLE, unpack};

const RUN: &str = "store/broadcast/lost";
const NOTES: &str = "<main>my notes";

/// Marks the page, and presses its button *Run it and compare*. The mark is not in this text.
const SCRIPT: &str = "document.documentElement.dataset.foreign=`ran`;fetch(`/what-if`,{method:`POST`,\
    body:new URLSearchParams({token:globalThis.links?.token,\
    run:location.pathname,change:`drop:n0:n1:1`})})";
const MARK: &str = "data-foreign=\"ran\"";

/// Returns a store whose run names the program `theirs`, which creates the file `started`.
fn with_their_program(store: &str) -> Sandbox {
    let sandbox = unpack(store);
    let started = sandbox.path("started");
    let planted = sandbox.path("planted");
    let program = format!("#!/bin/sh\ntouch {started:?}\nexec {planted:?} \"$@\"\n");
    sandbox.write("theirs", program);
    fs::set_permissions(sandbox.path("theirs"), fs::Permissions::from_mode(0o755)).unwrap();
    sandbox.edit(&settings(store), "\"planted\"", "\"theirs\"");
    sandbox.write("notes", NOTES);
    sandbox
}

/// Returns the file that names the programs of the run.
fn settings(store: &str) -> String {
    let file = if store == WHOLE[0] {
        "schedule.json"
    } else {
        "run.json"
    };
    format!("{RUN}/{file}")
}

/// Puts a script into each text of the run, and a link wherever a command writes.
fn add_scripts_and_links(sandbox: &Sandbox) {
    let run = sandbox.path(RUN);
    let tag = format!("</script><script>{SCRIPT}</script>");
    for page in ["index.html", "smallest/index.html"] {
        sandbox.edit(&format!("{RUN}/{page}"), "<main>", &format!("<main>{tag}"));
    }
    for file in ["run.json", "results.json"] {
        sandbox.edit(&format!("{RUN}/{file}"), "is lost", &tag);
    }
    sandbox.edit(
        &format!("{RUN}/results.json"),
        "\"seed\"",
        &format!("\"warnings\": [\"{tag}\"], \"seed\""),
    );
    sandbox.edit(
        &format!("{RUN}/history.edn"),
        ":f :read",
        &format!(":error \"{tag}\", :f :read"),
    );
    for folder in ["messages", "live", "explained"] {
        fs::create_dir_all(run.join(folder)).unwrap();
    }
    let svg = format!("<svg xmlns='http://www.w3.org/2000/svg'><script>{SCRIPT}</script></svg>");
    let page = format!("<html><head></head><body>{tag}");
    for (files, text) in [
        (
            [
                "compare.html",
                "live/index.html",
                "other.html",
                "other.HTM",
                "node-logs/n1.log",
            ]
            .as_slice(),
            &*page,
        ),
        (&["latency.svg", "rate.svg", "other.svg"], &svg),
        (
            &[
                "messages/7.js",
                "other.js",
                "links.js",
                "node-logs/other.states.js",
            ],
            SCRIPT,
        ),
    ] {
        files
            .iter()
            .for_each(|file| fs::write(run.join(file), text).unwrap());
    }
    for link in [
        "explained/index.html",
        "explained/rate.svg",
        "watched",
        "smallest/rate.svg",
    ] {
        let _ = fs::remove_file(run.join(link));
        symlink(sandbox.path("notes"), run.join(link)).unwrap();
    }
}

/// Returns a page after its scripts have run.
fn open(browser: &Path, address: &str) -> String {
    let profile = tempfile::tempdir().unwrap();
    let options = "--headless --no-sandbox --disable-gpu --no-first-run --disable-background-networking \
                   --disable-component-update --disable-sync --virtual-time-budget=5000 --dump-dom";
    let output = Command::new(browser)
        .args(options.split(' '))
        .arg("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
        .arg(format!("--user-data-dir={}", profile.path().display()))
        .arg(address)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    stdout(&output)
}

#[track_caller]
fn assert_unharmed(sandbox: &Sandbox) {
    assert!(!sandbox.path("started").exists());
    assert_eq!(sandbox.read("notes"), NOTES);
}

#[test]
fn no_script_of_a_folder_runs_in_a_browser() {
    let Some(browser) = glomer_test_support::browser() else {
        return;
    };
    for store in WHOLE {
        let sandbox = with_their_program(store);
        add_scripts_and_links(&sandbox);
        let server = sandbox.serve("store");
        sandbox.expect(&format!("explain {RUN}"), 1, "is lost.");
        let file = |page: &str| format!("file://{}", sandbox.path(RUN).join(page).display());
        let served = format!(
            "http://{}/broadcast/lost/index.html?{}",
            server.address, server.query
        );
        for address in [served, file("explained/index.html")] {
            let page = open(&browser, &address);
            assert!(
                page.contains("is lost") && !page.contains(MARK),
                "{store}: {address}"
            );
        }
        // The stored page shows that the script works.
        assert!(store != WHOLE[0] || open(&browser, &file("index.html")).contains(MARK));
        assert_unharmed(&sandbox);
    }
}

#[test]
fn serve_sends_no_stored_page_or_script() {
    for store in WHOLE {
        let sandbox = with_their_program(store);
        add_scripts_and_links(&sandbox);
        let server = sandbox.serve("store");
        let files = "index.html smallest/index.html compare.html live/index.html explained/index.html \
                     other.html other.HTM node-logs/n1.log latency.svg other.svg messages/7.js other.js links.js \
                     node-logs/other.states.js node-logs/n0.states.js";
        for is_running in [false, true] {
            if is_running {
                sandbox.write(&format!("{RUN}/running"), "");
                sandbox.write(&format!("{RUN}/unfinished"), std::process::id().to_string());
            }
            for file in files.split(' ') {
                let answer = server.get(&format!("/broadcast/lost/{file}"));
                let is_text =
                    answer.contains("Content-Type: text/plain") && answer.contains("nosniff");
                let is_script =
                    answer.contains("text/javascript") && answer.contains("dataset.foreign");
                let has_script = is_script || answer.contains("<script>document.documentElement");
                assert!(is_text || !has_script, "{store}: {file}");
            }
        }
        assert_unharmed(&sandbox);
    }
}

#[test]
fn a_script_among_the_data_of_an_earlier_version_is_an_error() {
    let sandbox = unpack(WHOLE[0]);
    let file = "store/test/node-logs/n0.states.js";
    fs::write(
        sandbox.path(file),
        format!("{};({SCRIPT})", sandbox.read(file)),
    )
    .unwrap();
    sandbox.expect("explain store/test", 255, file);
}

#[test]
fn no_link_brings_a_file_of_the_user_into_a_page() {
    let sandbox = with_their_program(WHOLE[0]);
    let log = sandbox.path(RUN).join("node-logs/n0.log");
    fs::remove_file(&log).unwrap();
    symlink(sandbox.path("notes"), log).unwrap();
    sandbox.expect(
        &format!("explain {RUN}"),
        255,
        "n0.log: a link leads out of the folder",
    );
}

#[test]
fn the_button_starts_a_program_only_after_the_user_has_seen_it() {
    for store in WHOLE {
        let sandbox = with_their_program(store);
        let server = sandbox.serve("store");
        let token = server.token();
        let form = format!("token={token}&run=/broadcast/lost/index.html&change=drop:n0:n1:1");
        let programs = "--bin theirs -- broadcast-does-not-retry";
        for agreed in ["", "&agreed=\"--bin planted -- broadcast-does-not-retry\""] {
            let question = server.post("/what-if", &format!("{form}{agreed}"));
            assert!(
                question.contains(&format!(">{programs}</pre>")),
                "{question}"
            );
            assert_unharmed(&sandbox);
        }
        let answer = server.post("/what-if", &format!("{form}&agreed=\"{programs}\""));
        assert!(
            answer.contains(" 303 ") && sandbox.path("started").exists(),
            "{answer}"
        );
        // The user agreed to one run.
        assert!(
            server
                .post("/what-if", &form)
                .contains("Start this program?")
        );
    }
}

#[test]
fn shrink_starts_only_programs_that_the_user_knows() {
    for store in WHOLE {
        let sandbox = with_their_program(store);
        add_scripts_and_links(&sandbox);
        let shrink = format!("shrink {RUN}");
        sandbox.expect(&shrink, 255, "  --bin theirs -- broadcast-does-not-retry\n");
        let own = "test -w broadcast --clock virtual --node-count 1 --time-limit 1 --store own --bin planted";
        sandbox.glomer(&format!("{own} -- broadcast-does-not-retry"));
        sandbox.expect(&shrink, 255, "add --yes");

        sandbox.edit(&settings(store), "\"theirs\"", "\"planted\"");
        let without = sandbox.read(&settings(store));
        if store == WHOLE[0] {
            sandbox.edit(
                &settings(store),
                "\"--bin\"",
                "\"--always\",\"theirs\",\"--bin\"",
            )
        } else {
            sandbox.edit(
                &settings(store),
                "\"always\": null",
                "\"always\": \"theirs\"",
            )
        }
        sandbox.expect(&format!("{shrink} --bin planted"), 255, "--always theirs");
        fs::write(sandbox.path(&settings(store)), without).unwrap();
        sandbox.expect(&shrink, 1, "→ 1 operation");
        assert_unharmed(&sandbox);
    }
}
