//! The page shows the steps after the main phase.

use std::fs;

use glomer_test::history::History;
use glomer_test::internal::explanation::Explanation;
use glomer_test::verdict::{Reason, Verdict};
use glomer_test_support::Sandbox;
use scraper::Html;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::page::{page, texts};
use super::sample::Report;
use super::screen::{failing_run, look};
use crate::GLOMER;

const CUT: &str = "n0 drops messages from n1 and n2";

#[test]
fn a_failed_failover_is_in_every_pane() {
    let whole = failing_run(
        "-w lin-kv --bin tests/nodes/owner.py --node-count 3 --concurrency 6 --time-limit 1 \
         --require-failover --seed 1",
    );
    let smallest = Report(TempDir::new().unwrap());
    fs::rename(whole.0.path().join("smallest"), smallest.0.path()).unwrap();
    let explain = Sandbox::new(GLOMER).output_with("explain", smallest.0.path());
    assert_eq!(explain.status.code(), Some(1));

    let entries = smallest.file("probes.edn");
    for file in ["index.html", "explained/index.html"] {
        let page = Html::parse_document(&smallest.file(file));
        assert_eq!(texts(&page, "#faults .effect"), [CUT]);
        assert_eq!(
            texts(&page, "#history [data-outcome=nemesis] .value"),
            ["deaf", CUT, "", "network-healed"]
        );
        let probes = texts(&page, "#history td .size").len();
        assert_eq!(probes, entries.matches(":type :invoke").count());
        assert!(texts(&page, ".because").concat().contains("`read`"));
        assert!(!texts(&page, "nav a").contains(&"Plots".to_owned()));
        let tiles = texts(&page, ".tiles div");
        assert!(tiles.contains(&"messages6".to_owned()), "{tiles:?}");
        let mut counts = tiles
            .iter()
            .filter_map(|tile| tile.strip_prefix("later messages")?.parse::<usize>().ok());
        assert!(counts.next() > Some(probes), "{tiles:?}");
    }
    assert!(!whole.file("latency.svg").contains("failover"));

    let script = "await until(() => find('.operation-now a'));
        const opened = [
            unseen('.timeline .fault', '.timeline .phase', '.timeline circle.cited', '.timeline .marks .cited'),
            all('.timeline .strip').length, texts('.lamport .fault-name'), texts('.cuts g:has(path) title'),
        ];
        find('.operation-now a').click();
        await until(() => find('#history:not([hidden])'));
        return [...opened, unseen('#history .selected td')]";
    let links = ["n1", "n2"].map(|node| format!("Messages from {node} to n0 are dropped"));
    for report in [whole, smallest] {
        let Some([seen]) = look(&report, [("", script)]) else {
            return;
        };
        assert_eq!(
            seen,
            json!([[], 0, [format!("failover: {CUT}")], links, []])
        );
    }
}

#[test]
fn the_timeline_opens_with_the_selected_operation_and_the_cited_probes() {
    let zoom = |cited: &[usize]| {
        let report = Report::with(|parts| {
            parts.history = "{:time 1, :type :invoke, :process 0, :f :read}
                {:time 9000000000, :type :invoke, :process 1, :f :read, :final? true}"
                .into();
            let probe = "{:time 10000000000, :type :invoke, :process 2, :f :read, :final? true}";
            parts.probes = History::from_edn(probe).unwrap();
            parts.probes.0[0].index = 2;
            let verdict = Verdict::new(false).because(Reason::new("wrong").citing(cited.to_vec()));
            parts.why = Explanation::of_history([("workload", &verdict)]);
        });
        let scene: Value = serde_json::from_str(&texts(&page(&report), "#scene")[0]).unwrap();
        scene["zoom"].clone()
    };
    assert_eq!(zoom(&[0, 1]), json!([1, 1]));
    assert_eq!(zoom(&[1, 0]), Value::Null, "a final read is selected");
    assert_eq!(zoom(&[0, 2]), Value::Null, "a probe is cited");
}

#[test]
fn a_long_run_keeps_its_probes() {
    const LONG: usize = 10_001;
    let report = Report::with(|parts| {
        let entry = |index| format!("{{:time {index}, :type :invoke, :process {index}, :f :read}}");
        parts.history = (0..LONG).map(entry).collect();
        parts.probes = History::from_edn(&entry(LONG)).unwrap();
        parts.probes.0[0].index = LONG;
    });
    let page = page(&report);
    assert_eq!(texts(&page, &format!("#op-{LONG} .size")), ["(probe)"]);
    assert!(texts(&page, "#scene")[0].contains(&format!("[{LONG},\"process {LONG}\"")));
}
