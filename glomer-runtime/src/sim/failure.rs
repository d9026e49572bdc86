//! Lets another crate report a cluster whose test fails, such as `glomer-test`, which stores its run.

use std::panic::{self, AssertUnwindSafe};
use std::time::Duration;

use super::history::Operation;
use super::invariant::Violation;
use super::journal::Journal;
use super::outages::Outage;
use crate::disk::crash::Crash;
use crate::hooks::StepRecord;

/// A cluster whose test fails.
#[derive(Debug)]
#[non_exhaustive]
pub struct FailedCluster<'a> {
    /// The seed of the cluster.
    pub seed: u64,
    /// The time of the failure.
    pub now: Duration,
    /// The names of the nodes.
    pub nodes: &'a [String],
    /// The events that the cluster has kept.
    pub journal: Journal<'a>,
    /// The operations of clients.
    pub operations: &'a [Operation],
    /// The last periods in which links or nodes did not work.
    pub outages: Vec<Outage>,
    /// The last changes of states: their time, the index of the node, and its state as text.
    pub states: Vec<(Duration, usize, String)>,
    /// The last steps of timers: their time, the index of the node, and the record.
    pub timers: Vec<(Duration, usize, StepRecord)>,
    /// The last crashes: their time, the index of the node, and its lost writes and messages.
    pub crashes: Vec<(Duration, usize, Crash)>,
    /// The invariant that broke, if one did.
    pub violation: Option<&'a Violation>,
    /// The panic message with its source location, unless the test has replaced the panic hook.
    pub panic: Option<String>,
}

/// A function that reports a failed cluster. It returns the line that leads to the report, if it has one.
#[derive(Debug)]
pub struct FailureReport(pub fn(&FailedCluster<'_>) -> Option<String>);

inventory::collect!(FailureReport);

/// Returns whether a crate has registered a function.
pub(super) fn is_reported() -> bool {
    inventory::iter::<FailureReport>
        .into_iter()
        .next()
        .is_some()
}

/// Reports a failed cluster to the crates that registered a function. The test is panicking, so
/// that another panic must not leave this function.
pub(super) fn report(failed: &FailedCluster<'_>) {
    for FailureReport(report) in inventory::iter::<FailureReport> {
        if let Ok(Some(line)) = panic::catch_unwind(AssertUnwindSafe(|| report(failed))) {
            eprintln!("{line}");
        }
    }
}
