//! The comparison of two runs, in a real browser.

use std::path::Path;
use std::{fs, io};

use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::engine::journal::Journal;
use glomer_test::history::History;
use glomer_test::internal::checks::verdicts::Verdicts;
use glomer_test::internal::explanation::Explanation;
use glomer_test::record::TimerEvent;
use glomer_test::verdict::Verdict;
use glomer_test::workloads::Broadcast;
use glomer_test::{Results, Run};
use glomer_workbench::internal::report::ReportInput;
use glomer_workbench::internal::report::compare::{ComparedRun, page};
use serde_json::json;
use tempfile::TempDir;

use super::agreement::{batching, run};
use super::browser::{fits, run_scripts, served, texts};
use super::sample::{Net, Report};

/// Returns the page that compares two runs, each with its name, the folder of its logs and its journal.
fn page_of(sides: [(&str, &Path, Journal); 2]) -> io::Result<String> {
    let workload = AnyWorkload::new(Broadcast::default());
    let history = History::default();
    let nodes = ["n0", "n1"].map(str::to_owned);
    let checked = Verdicts::of_workload(Verdict::new(true));
    let results = Results::of_history(&history, &checked, Explanation::default(), Vec::new());
    let sides =
        sides.map(|(name, dir, journal)| (name, dir, Run::recorded(history.clone(), journal)));
    let inputs = sides.each_ref().map(|(.., run)| ReportInput {
        nodes: &nodes,
        ..ReportInput::new(&workload, run, &results)
    });
    let addresses = sides.each_ref().map(|(name, ..)| format!("{name}/"));
    let runs = [0, 1].map(|side| ComparedRun {
        name: sides[side].0,
        input: &inputs[side],
        dir: sides[side].1,
        address: &addresses[side],
    });
    page("Two runs", runs)
}

/// Creates the page that compares two runs. The network loses the second gossip message in the left
/// run only.
fn comparison() -> Report {
    comparison_with_timers(&[])
}

/// Creates the same page. Only the right run has timers, at these times in ms.
fn comparison_with_timers(timers: &[i64]) -> Report {
    let journal = |is_lost: bool| {
        let mut net = Net::default();
        for (ms, id, value) in [(1000, 1, 7), (4000, 4, 8)] {
            let request = format!(r#"{{"type":"broadcast","message":{value},"msg_id":{id}}}"#);
            net.send((ms, id), ("c9", "n0"), &request);
            net.recv((ms + 1, id), ("c9", "n0"), &request);
            let gossip = format!(r#"{{"type":"gossip","message":{value}}}"#);
            net.send((ms + 2, id + 1), ("n0", "n1"), &gossip);
            if value == 8 && is_lost {
                net.lose((ms + 3, id + 1), ("n0", "n1"), &gossip)
            } else {
                net.recv((ms + 3, id + 1), ("n0", "n1"), &gossip)
            }
        }
        if !is_lost {
            for ms in timers {
                net.0
                    .add_timer(TimerEvent::new(ms * 1_000_000, "n0", "the end of a sleep"));
            }
        }
        net.0
    };
    let dir = TempDir::new().unwrap();
    let folders = ["left", "right"].map(|name| dir.path().join(name));
    for (folder, is_lost) in folders.iter().zip([true, false]) {
        let states = format!(r#"states("n0",[[0,0,0,"{is_lost}"]],null,1)"#);
        fs::create_dir_all(folder.join("node-logs")).unwrap();
        fs::write(folder.join("node-logs/n0.states.js"), states).unwrap();
    }
    let page = page_of([
        ("left", &folders[0], journal(true)),
        ("right", &folders[1], journal(false)),
    ])
    .unwrap();
    fs::write(dir.path().join("index.html"), page).unwrap();
    Report(dir)
}

#[test]
fn timers_of_one_run_are_not_a_difference() {
    let script = "await until(() => all('.event .tag').length === 2);
        return [find('.now').value.split(' · ')[0], all('.event .tag').map((it) => it.textContent), find('.difference a').hash]";
    let page = comparison_with_timers(&[2000, 3000]);
    let Some(seen) = run_scripts(&[(&page, "", script)]) else {
        return;
    };
    assert_eq!(
        seen,
        [json!(["4.003 s", ["dropped", "received"], "#moment-9"])]
    );
}

#[test]
fn the_page_opens_at_the_first_difference_and_marks_it() {
    let page = comparison();
    let difference = "await until(() => /event 7/.test(find('.now').value));
        const opened = all('.event pre').length;
        find('[name=back]').click();
        await until(() => /event 6/.test(find('.now').value));
        find('.difference a').click();
        await until(() => /event 7/.test(find('.now').value));
        return [find('.difference').textContent, opened, find('.now').value, all('.flight.cited').length, all('.flight.cited.dropped').length, all('.timeline .marks .cited').length]";
    let keys = "const time = () => find('.now').value.split(' · ')[0];
        await until(() => time() === '4.003 s');
        press('ArrowLeft');
        await until(() => time() === '4.002 s');
        press('ArrowLeft');
        await until(() => time() === '4.001 s');
        press('ArrowRight');
        await until(() => time() === '4.002 s');
        find('[name=speed]').value = 64;
        press(' ');
        await until(() => time() === '4.003 s' && find('[name=play]').textContent === 'Play');
        return true";
    let follow = "const said = () => all('.followed output').map((it) => it.value);
        await until(() => said().every((it) => /learned/.test(it)));
        return [said(), all('.details .way').length]";
    let states = "await until(() => /event 7/.test(find('.now').value));
        const node = all('.stage .node').find((it) => it.textContent.startsWith('n0'));
        node.dispatchEvent(new window.MouseEvent('click', { bubbles: true }));
        await until(() => all('.state-now pre').length === 2);
        return all('.state-now pre').map((it) => it.textContent)";
    let visits = [
        (&page, "", states),
        (&page, "", difference),
        (&page, "", keys),
        (&page, "#follow-8", follow),
    ];
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    assert_eq!(
        results,
        [
            json!(["true", "false"]),
            json!([
                "The runs differ from 4.003 s on. left: gossip from n0 to n1 dropped by a partition. right: gossip from n0 to n1 received. Show it",
                2,
                "4.003 s · event 7 of 8",
                2,
                1,
                1
            ]),
            json!(true),
            json!([
                [
                    "1 of 2 nodes learned of it; n1 never did",
                    "all 2 nodes learned of it"
                ],
                2
            ]),
        ]
    );
}

#[test]
fn the_comparison_fits_a_phone_and_a_desktop() {
    fits(&comparison().0.path().join("index.html"));
}

#[test]
fn the_timeline_has_the_faults_of_both_runs_and_lasts_as_long_as_the_longer_one() {
    // The first run has more events, and ends earlier.
    let test = "test -w broadcast --node-count 2 --nemesis-interval 1 --probes false --seed 1";
    let ran = run(
        &batching("False"),
        &format!("{test} --nemesis partition --time-limit 3 --rate 100"),
    );
    let slow = "--nemesis pause --time-limit 30 --rate 1 --clock virtual --no-shrink --bin node.py";
    ran.sandbox.glomer(&format!("{test} {slow}"));
    let first = ran
        .dir
        .file_name()
        .unwrap()
        .to_str()
        .unwrap()
        .replace('+', "%2B");
    let answer = ran
        .sandbox
        .serve("store")
        .get(&format!("/compare?run=/broadcast/{first}&run=/latest"));
    ran.sandbox
        .write("compared.html", answer.split_once("\r\n\r\n").unwrap().1);

    let script = "const seconds = () => Number(/^([0-9.]+) s/.exec(find('.now').value)?.[1]);
        const rows = all('.timeline text.row').map((it) => it.lastChild.textContent);
        seek(0.6);
        await until(() => seconds() > 20 && seconds() < 30);
        press('End');
        await until(() => seconds() > 30);
        return rows";
    if let Some(rows) = run_scripts(&[(&ran.sandbox.path("compared.html"), "", script)]) {
        assert_eq!(
            rows[0],
            json!(["A: partition", "A: operations", "B: pause", "B: operations"])
        );
    }
}

#[test]
fn two_checked_histories_have_no_messages_to_compare() {
    let ran = run(
        &batching("False"),
        "test -w broadcast --time-limit 1 --seed 1",
    );
    for name in ["one", "other"] {
        let check = format!("check -w broadcast --report checked/{name} store/latest/history.edn");
        ran.sandbox.expect(&check, 0, "");
    }
    if let Some(page) = served(
        &ran.sandbox.serve("checked"),
        "/compare?run=/one&run=/other",
    ) {
        assert_eq!(
            texts(&page, ".difference"),
            ["Neither run has messages to compare."]
        );
    }
}
