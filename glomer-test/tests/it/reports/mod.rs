//! What a failing test stores.

mod layouts;

use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_test::history::History;
use glomer_test::{Test, workloads};
use serde_json::Value;

#[derive(Debug, Default)]
struct Counter(u64);

#[handler("generate", reply = "id")]
fn generate(counter: &mut Counter) -> u64 {
    counter.0 += 1;
    counter.0
}

/// Returns the path for the run of a test of this program.
fn folder_of(test: &str) -> PathBuf {
    let reports = glomer_test_support::built().join("glomer-reports");
    let folder = reports.join(format!("it.reports.{test}"));
    let _ = fs::remove_dir_all(&folder);
    let _ = fs::remove_file(&folder);
    folder
}

fn failure() -> String {
    let test = Test::new(workloads::UniqueIds).nodes(2).time_limit(secs(5));
    let tests = test.rate(10.0).seeds([1]).run::<Counter>();
    let failed = catch_unwind(|| tests.assert_valid()).unwrap_err();
    *failed.downcast().unwrap()
}

fn assert_stored(folder: &Path) {
    let summary = fs::read(folder.join("run.json")).unwrap();
    let summary: Value = serde_json::from_slice(&summary).unwrap();
    assert_eq!(summary["verdict"], "invalid");
    for file in ["events.jsonl.gz", "history.edn", "results.json"] {
        assert!(folder.join(file).is_file(), "{file}");
    }
    let states = fs::read_to_string(folder.join("node-logs/n0.states.js")).unwrap();
    assert!(states.contains("Counter"), "{states}");
    assert!(!folder.join("index.html").exists());
}

#[test]
fn a_failing_test_stores_its_run() {
    let folder = folder_of("a_failing_test_stores_its_run");
    let text = failure();
    let (_, advised) = text.split_once("glomer explain ").expect(&text);
    let advised = advised.lines().next().unwrap().trim_matches('\'');
    assert_eq!(Path::new(advised), folder.join("smallest"));
    assert_stored(&folder);
    assert_stored(&folder.join("smallest"));
}

#[test]
fn a_failing_cluster_stores_its_run() {
    let folder = folder_of("a_failing_cluster_stores_its_run");
    let failed = catch_unwind(|| {
        let mut cluster = Cluster::<Counter>::new(1).start();
        assert_eq!(cluster.call("n0", Generate {}).unwrap(), 0);
    });
    assert!(failed.is_err());
    assert_stored(&folder);
}

#[test]
fn a_run_that_cannot_be_stored_is_still_explained() {
    let folder = folder_of("a_run_that_cannot_be_stored_is_still_explained");
    fs::create_dir_all(folder.parent().unwrap()).unwrap();
    fs::write(&folder, "a file in place of the folder").unwrap();
    let text = failure();
    let line = format!("The run has no report: {}: ", folder.display());
    assert!(text.contains(&line) && text.contains("Why: "), "{text}");
}

#[test]
fn a_run_on_another_thread_says_why_it_has_no_report() {
    let text = std::thread::spawn(failure).join().unwrap();
    assert!(text.contains("not on the thread of a #[test]"), "{text}");
}

#[test]
fn reading_a_history_names_the_crate_that_is_missing() {
    let error = History::from_edn("[]").unwrap_err().to_string();
    assert!(error.contains("add the crate glomer-checkers"), "{error}");
}

#[derive(Debug, Default)]
struct Fragile;

#[handler("init")]
fn init(_: &Fragile, cx: &Context) {
    cx.choose("batch", [1, 2]);
}

#[handler("echo", reply = "echo")]
fn echo(_: &Fragile, cx: &Context, echo: String) -> String {
    assert!(cx.now() < secs(1), "a bug");
    echo
}

#[test]
fn a_node_that_cannot_start_gets_no_advice_to_tolerate_panics() {
    for (batch, starts) in [(1, true), (3, false)] {
        let test = Test::new(workloads::Echo).choose("batch", batch);
        let tests = test.time_limit(secs(2)).seeds([1]).run::<Fragile>();
        let failed = catch_unwind(|| tests.assert_valid()).unwrap_err();
        let text: String = *failed.downcast().unwrap();
        assert_eq!(text.contains(".tolerate_panics()"), starts, "{text}");
    }
}
