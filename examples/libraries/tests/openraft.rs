//! The finding with openraft. Its node is a process under `glomer-clock`, so the command searches.

use std::ops::Range;
use std::process::{Command, Output};

use serde_json::Value;

use crate::findings::{CONTROL_RUNS, MAX_RUNS};

const SEARCH: &str = "test -w lin-kv --node-count 3 --clock virtual --latency-dist exponential \
    --until-failure --no-shrink --json";

/// A read must reach a leader that has restarted, before its next commit.
const QUICK_RESTARTS: &str = "--nemesis kill --nemesis-interval 0.8 --latency 100 --rate 30 \
    --concurrency 8n --time-limit 6";

/// Runs seeds until one fails.
fn search(seeds: Range<u64>, options: &str) -> Output {
    let folder = tempfile::tempdir().unwrap();
    Command::new(env!("CARGO_BIN_EXE_libraries-workbench"))
        .args(SEARCH.split_whitespace())
        .args(["--bin", env!("CARGO_BIN_EXE_openraft-node")])
        .args(["--seed", &seeds.start.to_string()])
        .args(["--runs", &seeds.count().to_string()])
        .args(options.split_whitespace())
        .current_dir(folder.path())
        .output()
        .unwrap()
}

/// Returns the results of each run.
fn results(output: &Output) -> impl Iterator<Item = Value> {
    let runs = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    runs.map(Result::unwrap)
}

/// Returns the first seed that fails without `save_committed`, and panics if its failure is not a stale read.
pub(crate) fn first_seed(seeds: Range<u64>) -> Option<u64> {
    let output = search(seeds, QUICK_RESTARTS);
    if output.status.success() {
        return None;
    }
    let failed = results(&output).filter(|run| run["valid?"] == false);
    let first = failed.min_by_key(|run| run["seed"].as_u64());
    let first = first.unwrap_or_else(|| panic!("{}", String::from_utf8_lossy(&output.stderr)));
    let reason = first["why"][0]["because"][0].as_str().unwrap();
    assert!(
        reason.contains("It was possible until "),
        "seed {} has another failure: {reason}",
        first["seed"]
    );
    first["seed"].as_u64()
}

/// Checks that the seeds pass with `save_committed`. Returns the number of inconclusive runs.
pub(crate) fn assert_valid(seeds: Range<u64>, options: &str) -> usize {
    let output = search(seeds, &format!("{options} -- --save-committed"));
    let summary = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{summary}");
    println!("{summary}");
    results(&output).filter(|run| run["valid?"] != true).count()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "`glomer-clock` needs Linux")]
fn stale_read_after_restart() {
    let seed = first_seed(0..MAX_RUNS).expect("no run failed");
    println!("seed {seed} fails");
    assert_valid(0..CONTROL_RUNS.max(seed + 1), QUICK_RESTARTS);
}
