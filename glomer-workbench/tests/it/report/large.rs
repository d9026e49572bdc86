//! The report of a long run opens and searches fast, because the browser reads and draws little.
//! The tests check these amounts, which do not depend on the machine.

use std::fmt::Write;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use serde_json::json;
use tempfile::TempDir;

use super::browser::{browser, run_scripts};
use super::sample::{Net, Report};
use crate::GLOMER;

/// Number of added values. A read of all values follows each of them.
const VALUES: i64 = 1_200;

/// Returns a report of a run with growing reads, and the total length of its message bodies.
fn report() -> (Report, usize) {
    let mut bytes = 0;
    let report = Report::with(|parts| {
        let mut net = Net::default();
        let mut values: Vec<i64> = Vec::new();
        parts.history.clear();
        for value in 0..VALUES {
            let at = 1_000 + value * 100;
            let id = value as u64 * 2;
            let added = format!(r#"{{"type":"broadcast","message":{value},"msg_id":{id}}}"#);
            net.send((at, id), ("c9", "n0"), &added);
            net.recv((at + 1, id), ("c9", "n0"), &added);
            values.push(value);
            let read = format!(r#"{{"type":"read_ok","messages":{values:?},"in_reply_to":{id}}}"#);
            net.send((at + 50, id + 1), ("n1", "c8"), &read);
            net.recv((at + 51, id + 1), ("n1", "c8"), &read);
            bytes += added.len() + read.len();
            for (index, (process, f)) in [(0, ":broadcast"), (1, ":read")].into_iter().enumerate() {
                let index = value as usize * 4 + index * 2;
                let begin = (at + 50 * process) * 1_000_000;
                // Latencies from 0.1 to 90 ms, so that no two points of the plot coincide.
                let end = begin + (1 + value * 7 % 900) * 100_000;
                let op = format!(":process {process}, :f {f}");
                let _ = writeln!(
                    parts.history,
                    "{{:index {index}, :time {begin}, :type :invoke, {op}, :value {value}}}
                     {{:index {}, :time {end}, :type :ok, {op}, :value {value}}}",
                    index + 1
                );
            }
        }
        parts.journal = net.0;
    });
    (report, bytes)
}

#[test]
fn the_report_of_a_long_run_is_small_and_its_search_is_complete() {
    let (report, bodies) = report();
    let files = fs::read_dir(report.0.path().join("messages")).unwrap();
    let files = files.map(|file| file.unwrap().metadata().unwrap().len() as usize);
    let written = files.sum::<usize>() + report.file("index.html").len();
    assert!(
        written < bodies / 2,
        "{written} bytes for bodies of {bodies}"
    );

    // A value is in the request that adds it and in all later reads.
    let script = "const search = find('.search');
        const found = async (wanted) => {
            search.querySelector('input').value = wanted;
            search.querySelector('input').dispatchEvent(new window.Event('input', { bubbles: true }));
            return await until(() => /message/.test(search.querySelector('output').value) && search.querySelector('output').value);
        };
        return [await found('1191'), await found('message 1191'), await found('7777'), all('svg.glomer-plot *').length < 500, all('*').length < 30000]";
    let Some(results) = run_scripts(&[(&report, "", script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            "10 messages",
            "1 message",
            "0 messages",
            true,
            true
        ])]
    );
}

/// Runs broadcast for ten minutes of virtual time, and stores the run in this folder.
fn ten_minutes(store: &Path) -> PathBuf {
    let options = "test -w broadcast --package broadcast --node-count 5 --time-limit 600 --rate 10 \
                   --clock virtual --quiet --store";
    let output = Command::new(GLOMER)
        .args(options.split_whitespace())
        .arg(store)
        .current_dir("..")
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    store.join("latest")
}

mod tool {
    use super::*;

    /// Prints how long the report takes to open and to search for 400. Default: a new run of ten
    /// minutes; `GLOMER_REPORT` selects the folder of another run.
    #[test]
    #[ignore = "tool"]
    fn times() {
        let browser = browser().expect("a browser");
        let dir = TempDir::new().unwrap();
        let run = env::var_os("GLOMER_REPORT").map(PathBuf::from);
        let run = run.unwrap_or_else(|| ten_minutes(&dir.path().join("store")));
        let run = fs::canonicalize(run).expect("a stored run");
        let script = format!(
        "const frame = Object.assign(document.createElement('iframe'), {{ width: 1280, height: 900 }});
         const until = async (condition) => {{
             while (!condition()) await new Promise((resolve) => setTimeout(resolve, 2));
             return Math.round(performance.now() - began);
         }};
         let began = performance.now();
         frame.src = 'file://{}/index.html';
         document.body.append(frame);
         await new Promise((resolve) => (frame.onload = resolve));
         const find = (selector) => frame.contentDocument.querySelector(selector);
         const opened = await until(() => find('.lamport .paper') && /event/.test(find('.now').value));
         began = performance.now();
         find('.search input').value = '400';
         find('.search input').dispatchEvent(new Event('input', {{ bubbles: true }}));
         const found = await until(() => /message/.test(find('.search output').value));
         console.log(`MEASURED opened in ${{opened}} ms, answered in ${{found}} ms`);",
        run.display()
    );
        let file = dir.path().join("times.html");
        fs::write(
            &file,
            format!("<meta charset=utf-8><body><script type=module>{script}</script>"),
        )
        .unwrap();
        let mut child = Command::new(browser)
            .args([
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--no-first-run",
            ])
            .args([
                "--disable-background-networking",
                "--disable-component-update",
            ])
            .args(["--allow-file-access-from-files", "--enable-logging=stderr"])
            .arg("--remote-debugging-port=0")
            .arg(format!("--user-data-dir={}", dir.path().display()))
            .arg(format!("file://{}", file.display()))
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stderr.take().unwrap()).lines();
        let measured = lines
            .map(Result::unwrap)
            .find(|line| line.contains("CONSOLE"));
        // On Debian, the child is a script that waits for the browser.
        killpg(Pid::from_raw(child.id().cast_signed()), Signal::SIGKILL).unwrap();
        child.wait().unwrap();
        let measured = measured.expect("the browser ended");
        let (_, text) = measured.split_once("MEASURED ").expect(&measured);
        println!("{}", text.split('"').next().unwrap());
    }
}
