//! Tests of nodes in this process, for `cargo test`.

// rustdoc lists the methods of `Test` in the order of their modules.
mod builder;
mod progress;
mod run;

mod early_reports;
mod exhaustive;
mod keep;
mod nodes;
mod paths;
mod results;
mod status;
mod stored_cluster;
pub(crate) mod stored_run;
mod tested;
mod variables;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::schedule::TestCheck;
use glomer_engine::internal::AnyWorkload;
use glomer_runtime::sim::Invariant;

use crate::case::Case;

pub(crate) use nodes::Programs;
pub use results::Tests;
pub use tested::Tested;

/// A test that runs a workload on nodes in this process, in virtual time, once for each seed, on
/// all cores.
///
/// Engine, network, faults, services and checkers are those of the `glomer` command. By default, runs
/// have 5 nodes and no faults, and last 60 s. Each seed draws what the test does not set: latency,
/// rate, clients, and the kinds and times of faults.
///
/// A run in which too little succeeded for the checks to decide is inconclusive, and does not end
/// the test. The test fails if a function succeeded in none of its runs, or if a fault that it names
/// never took effect. [`Tests::evidence`] says what the runs examined, and [`Tests::warnings`] names
/// the settings that had no effect.
///
/// ```
/// use glomer_runtime::prelude::*;
/// use glomer_test::faults::{Loss, Partition};
/// use glomer_test::{Test, workloads};
/// use std::time::Duration;
///
/// #[derive(Default)]
/// struct Counter {
///     made: u64,
/// }
///
/// #[handler("generate", reply = "id")]
/// fn generate(state: &mut Counter, cx: &Context) -> String {
///     state.made += 1;
///     format!("{}-{}-{:016x}", cx.node_id(), state.made, cx.rng().next_u64())
/// }
///
/// // #[test]
/// fn no_id_comes_twice() {
///     Test::new(workloads::UniqueIds)
///         .nodes(3)
///         .rate(100.0)
///         .nemesis((Partition, Loss))
///         .time_limit(Duration::from_secs(20))
///         .seeds(0..10)
///         .run::<Counter>()
///         .assert_valid();
/// }
/// # no_id_comes_twice();
/// ```
///
/// If a run fails, the test reports the smallest failing seed, and shrinks its run to the smallest
/// run (shrunk counterexample) that fails in the same way. The message ends with the reason for the
/// failure and the command that reproduces the run. The test stores the run in the target folder, where `glomer explain` shows it,
/// and keeps the smallest run for the next time. The environment variable `GLOMER_SHRINK=0` turns
/// shrinking off.
#[derive(Clone)]
#[must_use = "a test does nothing before `run`"]
pub struct Test {
    pub(crate) workload: AnyWorkload,
    /// What the user set.
    pub(crate) case: Case,
    /// The settings of a kind of test, such as `exhaustive`, of which no warning speaks.
    pub(crate) defaults: Case,
    /// The cases of `sometimes` that no run has to reach.
    optional_cases: Vec<String>,
    seeds: Option<Vec<u64>>,
    keeps_going: bool,
    /// The file of the case's schedule.
    schedule_file: Option<PathBuf>,
    /// The shrinking budget, as a time that is converted to node turns.
    shrink_limit: Duration,
    checks: Vec<RunCheck>,
    pub(crate) invariants: Vec<NewInvariant>,
    /// The kinds of checks that the user has added.
    pub(crate) user_checks: Vec<TestCheck>,
    /// Maximum number of deviations in a run, if the test tries all runs.
    deviations: Option<usize>,
    /// Warnings about settings that a later call replaced.
    replaced: Vec<String>,
}

impl fmt::Debug for Test {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Test")
            .field("workload", &self.workload)
            .field("case", &self.case)
            .field("seeds", &self.seeds)
            .finish_non_exhaustive()
    }
}

/// Creates an invariant, with a new memory for each run.
type NewInvariant = Arc<dyn Fn() -> Invariant + Send + Sync>;

/// A check of a run beyond that of the workload.
type RunCheck = Arc<dyn Fn(&Tested) + Send + Sync>;
