//! A failure shows its cause: in *Why*, in the diagram, and on the page.

mod crashes;
mod experiments;
mod gossip;
mod pages;
mod quorums;
mod remedies;
mod stalls;
mod statements;
mod stores;
mod stuck;
mod trails;

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use glomer_test::faults::schedule::Schedule;
use glomer_test::{Test, Tests};
use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use crate::GLOMER;

/// The output of a test that failed.
struct Failure(String);

impl Failure {
    #[track_caller]
    fn new(tests: Tests) -> Failure {
        Failure::within(60, tests)
    }

    #[track_caller]
    fn within(lines: usize, tests: Tests) -> Failure {
        let text = panic_of(|| tests.assert_valid());
        assert!(text.lines().count() <= lines, "too long:\n{text}");
        Failure(text)
    }

    /// Returns the folder of the smallest run, or else that of the whole one.
    fn folder(&self) -> PathBuf {
        let page = self
            .0
            .lines()
            .find_map(|line| line.strip_prefix("Report: "));
        Path::new(page.unwrap()).parent().unwrap().to_owned()
    }

    fn page(&self) -> String {
        fs::read_to_string(self.folder().join("index.html")).unwrap()
    }

    /// Returns what `glomer explain` prints for the stored run.
    fn explained(&self) -> String {
        Sandbox::new(GLOMER)
            .glomer(&["explain", self.folder().to_str().unwrap()])
            .1
    }

    /// Asserts that the diagram and the reasons have these parts in order, also those of the stored run.
    /// If the turns replace the diagram, only `glomer explain` draws it.
    #[track_caller]
    fn assert_shows(&self, drawn: &[&str], said: &[&str]) {
        let summary: Value =
            serde_json::from_slice(&fs::read(self.folder().join("run.json")).unwrap()).unwrap();
        let in_terminal = if summary["turns"]["is_whole"] == true {
            &[]
        } else {
            drawn
        };
        for (text, drawn) in [(&self.0, in_terminal), (&self.explained(), drawn)] {
            let (_, why) = text.rsplit_once("Why: ").expect(text);
            assert_in_order(text, drawn);
            assert_in_order(why, said);
        }
    }
}

/// Returns a test that replays these operations and faults on three nodes, without shrinking.
fn replay(test: Test, workload: &str, operations: Value, faults: Value) -> Test {
    let schedule = json!({
        "workload": workload, "seed": 1, "nodes": ["n0", "n1", "n2"], "concurrency": 6, "time-limit": 5,
        "operations": operations, "faults": faults,
    });
    test.schedule(Schedule::from_json(&schedule.to_string()).unwrap())
        .shrink(Duration::ZERO)
}

fn panic_of(fail: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(fail))
        .unwrap_err()
        .downcast()
        .unwrap()
}

/// Asserts that a text has these parts, each of which may be wrapped.
#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    let line: String = Vec::from_iter(text.replace('│', " ").split_whitespace()).join(" ");
    let mut rest: &str = &line;
    for part in parts {
        let Some((_, after)) = rest.split_once(part) else {
            panic!("{part:?} is missing in:\n{text}");
        };
        rest = after;
    }
}
