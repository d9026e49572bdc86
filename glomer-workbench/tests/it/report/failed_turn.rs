//! Timers, broken invariants and panics on the first screen, in a real browser.

use std::panic::{UnwindSafe, catch_unwind};
use std::path::Path;
use std::{fs, thread};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Turn, ms, secs};
use glomer_test::record::TimerEvent;
use glomer_test::{Test, workloads};
use glomer_test_support::{Sandbox, write_executable};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::agreement::run;
use super::browser::run_scripts;
use super::sample::Report;
use super::screen::{failing, look};
use crate::GLOMER;

/// An echo node that reports its steps as a node in Rust does, and whose third request ends it.
const FATAL: &str = r#"#!/usr/bin/env -S python3 -S -E
import json, sys
def reply(request, kind, **body):
    body = {"type": kind, "in_reply_to": request["body"]["msg_id"], **body}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
for line in sys.stdin:
    turn = json.loads(line)
    for _ in range(turn["body"]["messages"]):
        request = json.loads(sys.stdin.readline())
        if request["body"]["msg_id"] == 3:
            reply(turn, "clock_ok", next=None, record={"steps": [{"input": {"message": request["id"]}, "end": "fatal"}]})
            sys.exit("the handler panicked")
        reply(request, request["body"]["type"] + "_ok", echo=request["body"].get("echo"))
    reply(turn, "clock_ok", next=None)
"#;

/// A node whose lamp is lit only between two timers of the same moment, a second after each request.
#[derive(Debug, Default)]
struct Lamp {
    is_lit: bool,
    is_fragile: bool,
}

#[handler("echo", reply = "echo", message = Switch)]
fn switch(lamp: &Lamp, cx: &Context, echo: Value) -> Value {
    assert!(!lamp.is_fragile, "the switch breaks");
    cx.after(secs(1), Light {});
    cx.after(secs(1), Darken {});
    echo
}

#[handler("light")]
fn light(lamp: &mut Lamp, cx: &Context) {
    cx.log("lighting");
    lamp.is_lit = true;
}

#[handler("darken")]
fn darken(lamp: &mut Lamp) {
    lamp.is_lit = false;
}

fn is_dark(_: &mut (), turn: &Turn<'_, Lamp>) {
    assert!(!turn.state.is_lit, "the lamp is lit");
}

fn echo_test() -> Test {
    let test = Test::new(workloads::Echo).nodes(2).rate(20.0);
    test.time_limit(secs(2)).seeds([1])
}

/// Runs code that fails, and returns the folder that it writes for the current test.
pub(super) fn report_of(fail: impl FnOnce() + UnwindSafe) -> Report {
    catch_unwind(fail).unwrap_err();
    let reports = glomer_test_support::built().join("glomer-reports");
    let test = thread::current().name().unwrap().replace("::", ".");
    let name = env!("CARGO_CRATE_NAME");
    let run = TempDir::new_in(&reports).unwrap();
    fs::rename(reports.join(format!("{name}.{test}")), run.path()).unwrap();
    Report(run)
}

/// Returns the page that `glomer explain` builds from the data of a run.
pub(super) fn explained(Report(run): &Report) -> Report {
    let output = Sandbox::new(GLOMER).output_with("explain", run.path());
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let page = TempDir::new_in(run.path().parent().unwrap()).unwrap();
    fs::rename(run.path().join("explained"), page.path()).unwrap();
    Report(page)
}

/// Asserts that the four panes show the timer that lit the lamp.
fn assert_shows_the_timer(report: &Report) {
    let script = r#"await until(() => find('.state-now mark'));
        const first = [
            unseen('.headline', '.because.current', '.timeline .cursor', '.timeline .marks .cited', '.lamport .timer.cited',
                '.lamport .failure.here', '.event pre', '.state-now mark', '.log-now mark'),
            texts('.headline')[0].startsWith('the lamp is lit (an invariant at '),
            [texts('.because.current')[0], texts('.event pre')[0]].map((it) => /the timer {"type":"light"} \(handler `?light`? at /.test(it)),
            texts('.lamport .timer.cited text'), texts('.state-now mark'), texts('.log-now mark')[0].includes('lighting'),
            texts('.event h3')[0] === `${texts('.node h2')} breaks an invariant`, all('.lamport .lost').length,
        ];
        press('N');
        await until(() => find('.lamport .timer.cited.here'));
        const heading = texts('.event h3');
        find('.because').click();
        await until(() => find('.lamport .failure.here'));
        return [...first, heading]"#;
    let Some([seen]) = look(report, [("", script)]) else {
        return;
    };
    let timer = r#"timer {"type":"light"}"#;
    let expected = json!([
        [],
        true,
        [true, true],
        [timer],
        ["true"],
        true,
        true,
        0,
        ["timer"]
    ]);
    assert_eq!(seen, expected);
}

#[test]
fn a_failure_has_only_the_changes_of_its_own_step() {
    let report = report_of(|| echo_test().always(is_dark).run::<Lamp>().assert_valid());
    let script = "await until(() => find('.changed-now li')); return texts('.changed-now li')";
    if let Some([seen]) = look(&report, [("", script)]) {
        assert_eq!(seen, json!(["is_lit false → true"]));
    }
}

#[test]
fn an_invariant_that_a_timer_breaks_fits_one_screen() {
    let report = report_of(|| echo_test().always(is_dark).run::<Lamp>().assert_valid());
    assert_shows_the_timer(&report);
    assert_shows_the_timer(&explained(&report));
}

#[test]
fn the_broken_invariant_of_a_cluster_fits_one_screen() {
    let report = report_of(|| {
        let mut cluster = Cluster::<Lamp>::new(1).always(is_dark).start();
        cluster.run_for(ms(5));
        cluster.call("n0", Switch { echo: json!(1) }).unwrap();
        cluster.run_for(secs(2));
    });
    assert_shows_the_timer(&explained(&report));
    assert!(report.file("index.html").contains(r#""failure":{"step":"#));
}

#[test]
fn the_invariant_of_a_program_fits_one_screen_and_the_last_messages_are_not_lost() {
    let folder = TempDir::new().unwrap();
    let program = folder.path().join("few");
    let script = "#!/bin/sh\nwhile read -r line; do\n\
                  case $line in *'['*,*,*']'*) echo three values;; *) echo;; esac\ndone\n";
    write_executable(&program, script);
    let options = "-w broadcast --node-count 3 --time-limit 3 --latency 20 --seed 1 --always";
    let report = failing(&format!("{options} {}", program.display()));
    let script = "await until(() => find('.state-now mark'));
        return [
            unseen('.headline', '.because.current', '.timeline .cursor', '.lamport .failure.here', '.event h3',
                '.state-now mark', '.log-now mark'),
            isSeen(all('.lamport .client.cited').at(-1)), JSON.parse(texts('.state-now pre')[0]).values.length,
            all('.lamport .beyond').length > 0, all('.lamport .lost').length,
        ]";
    let Some([seen]) = look(&report, [("", script)]) else {
        return;
    };
    assert_eq!(seen, json!([[], true, 3, true, 0]));
}

#[test]
fn a_run_lasts_until_its_invariant_breaks() {
    let test = || echo_test().nodes(1).rate(0.01).time_limit(secs(5));
    let report = report_of(|| test().always(is_dark).run::<Lamp>().assert_valid());
    let summary: Value = serde_json::from_str(&report.file("run.json")).unwrap();
    assert_eq!(summary["entries"], 2);
    assert_eq!(summary["seconds"].as_f64().unwrap().round(), 1.0);
    assert!(report.file("index.html").contains("run time</dt><dd>1.0"));
}

#[test]
fn a_click_on_one_of_the_last_messages_selects_its_delivery() {
    let report = report_of(|| {
        let mut cluster = Cluster::<Lamp>::new(1).always(is_dark).start();
        cluster.run_for(ms(5));
        for echo in [1, 2] {
            cluster.call("n0", Switch { echo: json!(echo) }).unwrap();
        }
        cluster.run_for(secs(2));
    });
    let script = r#"const opened = texts('.because.current').length;
        all('.because').find((it) => it.textContent.includes('"echo":2')).click();
        await until(() => find('.event .tag'));
        return [opened, texts('.event .tag'), JSON.parse(texts('.event pre')).echo]"#;
    for report in [&explained(&report), &report] {
        let Some([seen]) = look(report, [("", script)]) else {
            return;
        };
        assert_eq!(seen, json!([1, ["received"], 2]));
    }
}

#[test]
fn the_page_opens_at_a_panic() {
    let fragile = |_: &glomer_runtime::Init| Lamp {
        is_fragile: true,
        ..Lamp::default()
    };
    let report = report_of(|| echo_test().run_with(fragile).assert_valid());
    let script =
        "return [unseen('.lamport .failure.here', '.log-now pre'), texts('.lamport .failure text'),
        all('.log-now mark').length > 0]";
    let Some([seen]) = look(&report, [("", script)]) else {
        return;
    };
    assert_eq!(seen, json!([[], ["reports an error"], true]));
}

#[test]
fn a_panic_is_marked_in_the_timeline_and_the_headline_leads_to_it() {
    let fragile = |_: &glomer_runtime::Init| Lamp {
        is_fragile: true,
        ..Lamp::default()
    };
    let report = report_of(|| echo_test().run_with(fragile).assert_valid());
    assert_leads_to_failure(report.as_ref(), "reports an error");
}

#[test]
fn a_panic_that_ends_a_process_is_marked_too() {
    let ran = run(FATAL, "test -w echo --node-count 1 --time-limit 3 --seed 1");
    assert_leads_to_failure(&ran.dir, "panics and exits");

    let script = "const condition = await until(() => find('.inspector .condition').textContent);
        press('Home');
        await until(() => !find('.inspector .condition').textContent);
        return condition";
    if let Some(seen) = run_scripts(&[(&ran.dir, "", script)]) {
        assert_eq!(seen, ["down: exited"]);
    }
}

fn assert_leads_to_failure(dir: &Path, what: &str) {
    let script = "await until(() => find('.lamport .failure.here'));
        press('Home');
        await until(() => !find('.lamport .failure.here'));
        find('.headline a').click();
        await until(() => find('.lamport .failure.here'));
        return [find('.timeline .failure title').textContent.replace(/^n\\d /, ''), find('.lamport .failure text').textContent]";
    if let Some(seen) = run_scripts(&[(&dir, "", script)]) {
        assert_eq!(seen, [json!([what, what])]);
    }
}

#[test]
fn a_periodic_function_has_a_row_if_it_sends_and_timers_can_be_hidden() {
    let periodic = "the periodic function `gossip` at src/lib.rs:7";
    let report = Report::with(|parts| {
        for (ms, node, what) in [
            (1002, "n0", periodic),
            (1002, "n1", periodic),
            (2000, "n0", periodic),
            (2500, "n1", "the end of a sleep"),
        ] {
            let mut timer = TimerEvent::new(ms * 1_000_000, node, what);
            timer.is_periodic = what == periodic;
            parts.journal.add_timer(timer);
        }
    });
    let script = "await until(() => find('.lamport .timer'));
        const shown = [texts('.lamport .timer text'), all('.lamport .timer').map((it) => it.dataset.sent), texts('.node h2'), texts('.event pre')];
        all('.lanes button').find((it) => it.textContent === 'timers').click();
        await until(() => !find('.lamport .timer'));
        return shown";
    let Some([seen]) = look(&report, [("#moment-2", script)]) else {
        return;
    };
    let labels = ["periodic function `gossip`", "end of a sleep"];
    assert_eq!(seen, json!([labels, ["2", "9"], ["n0"], [periodic]]));
}
