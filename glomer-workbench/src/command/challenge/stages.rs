//! The stages of a challenge. Each is a row with a case, a bound on its runs, and what a failure means.
//!
//! All stages share one [`BUDGET`]. It counts work instead of time, so that a seed has the same runs on each machine.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::schedule::{Planned, Schedule};
use glomer_engine::faults::{Partition, TailLatency};
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::workloads::{GCounter, Workload};
use glomer_test::internal::case::rules::Role;
use glomer_test::internal::case::{Case, ClockKind, Concurrency, numbered_nodes};
use glomer_test::internal::judge::{Diagnosis, Ending, Trial};

use super::Args;
use super::short_run::is_rejected;
use super::table::{Challenge, Sequel};

/// The work of all stages, in the unit of `Lab::cost`. Nodes in Node.js take over twice as long for it.
pub(super) const BUDGET: Duration = Duration::from_secs(6);

/// Maximum number of seeds in virtual time, unless the user gives a number.
const RUNS: u64 = 20;

/// The duration of the load in a short run.
const SHORT: Duration = Duration::from_secs(1);
/// Minimum rate of a short run.
const MIN_RATE: f64 = 100.0;
/// An official run with no more operations than this costs about as much as a short one.
const FEW_OPERATIONS: f64 = 200.0;

/// With this fault interval, a fault hardly ever ends before a short run does.
const LASTING_FAULT: Duration = Duration::from_secs(1_000);

/// Number of operations of all runs in real time together, and the maximum number of these runs. On two busy cores, each
/// run of 3b finds a Go map without a lock with a chance of about a third.
const RACING_OPERATIONS: f64 = 4_000.0;
const MAX_RACES: f64 = 10.0;

/// A correct node may need minutes to catch up with the load of a run in real time. So that run ends once the reads
/// have kept growing for this time. It waits longer only for nodes that have stalled, and so have probably lost a write.
pub(super) const MAX_CATCH_UP: Duration = Duration::from_secs(3);

/// Number of additions by which the other nodes lag in the run that looks for a stale read.
const LAG: u32 = 20;

pub(super) struct Stage {
    /// How its runs differ from the official ones: `with many clients`.
    pub(super) name: &'static str,
    pub(super) purpose: Purpose,
    pub(super) case: Case,
    /// The stage has at least the first number of runs, whatever they cost.
    pub(super) runs: RangeInclusive<u64>,
    /// Further runs begin only while all stages so far stay within this share of the budget.
    pub(super) share: f64,
    /// Returns whether a run ends the stage as its failure.
    pub(super) fails: fn(&Trial) -> bool,
}

/// What a stage is for, and so what its failure means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Finds most bugs sooner. Its failure counts once it is [confirmed](super::short_run).
    Short,
    /// Has the options and the targets on the page of the challenge.
    Official,
    /// Has the same options with partitions, which the page requires, and no targets.
    Partitions,
    /// Tries the seeds for which the official stage had no budget.
    FurtherSeeds,
    /// Has another load. Its failure fails the challenge.
    Load,
    /// The same in real time, for nodes with threads. The tracer switches threads only at system calls, so it misses
    /// the races in between.
    Threads,
    /// Has a fault that the page does not name. Its failure is a caveat.
    Fault,
}

impl Stage {
    fn once(name: &'static str, purpose: Purpose, case: Case, fails: fn(&Trial) -> bool) -> Stage {
        Stage {
            name,
            purpose,
            case,
            runs: 1..=1,
            share: 1.0,
            fails,
        }
    }
}

impl Challenge {
    /// Returns the stages in their order. `given` has the program, and the settings that the user chose.
    pub(super) fn stages(&self, args: &Args, given: &Case) -> Vec<Stage> {
        let mut base = given.clone().or(self.settings());
        base.rules.requires_replies = true;
        let mut official = base.clone();
        official.rules.requires_replication =
            self.targets.iter().any(|target| target.is_replication);
        let is_virtual = base.is_virtual();
        let has_faults = base.nemesis.is_some();

        let runs = match args.runs {
            Some(runs) => runs..=runs,
            None if is_virtual && args.seed.is_none() => 1..=RUNS,
            None => 1..=1,
        };
        // Without faults, runs differ too little to be worth the whole budget.
        let has_further_seeds =
            has_faults && runs.start() < runs.end() && operations(&base) > FEW_OPERATIONS;
        let share = match (has_faults, has_further_seeds) {
            (true, false) => 1.0,
            _ => 1.0 / 3.0,
        };

        let mut stages = Vec::new();
        if is_virtual && !args.no_short_run {
            stages.push(Stage::once(
                "of one second",
                Purpose::Short,
                shortened(&official),
                is_not_valid,
            ));
        }
        stages.push(Stage {
            name: "with the official options",
            purpose: Purpose::Official,
            case: Case {
                targets_of: (!self.targets.is_empty()).then(|| self.name.to_owned()),
                ..official.clone()
            },
            runs: runs.clone(),
            share,
            fails: is_not_valid,
        });
        if self.sequel == Some(Sequel::Partitions) {
            stages.push(Stage {
                runs,
                ..Stage::once(
                    "under partitions",
                    Purpose::Partitions,
                    partitioned(&base),
                    is_not_valid,
                )
            });
        }
        if self.workload == GCounter::NAME && is_virtual {
            let case = adding_at_one_node(with_late_reads(&base));
            stages.push(Stage::once(
                "with additions at one node",
                Purpose::Load,
                case,
                is_wrong_in_any_length,
            ));
        }
        stages.extend(self.extra_stages(&base));
        if has_further_seeds {
            let case = with_late_reads(&official);
            stages.push(Stage {
                runs: 1..=RUNS,
                ..Stage::once(
                    "of one second with other seeds",
                    Purpose::FurtherSeeds,
                    case,
                    is_wrong_in_any_length,
                )
            });
        }
        stages
    }

    /// Returns the stages with other options than the page has. None may blame a node for being slow.
    fn extra_stages(&self, base: &Case) -> Vec<Stage> {
        // With the official options, requests hardly ever overlap at a node.
        let racing = Case {
            concurrency: Some(Concurrency::PerNode(4)),
            time_limit: Some(SHORT),
            rate: Some(1_000.0),
            latency: Some(Duration::from_millis(5)),
            nemesis: None,
            availability: None,
            require_progress: None,
            recovery_time: None,
            ..base.clone()
        };
        let in_real_time = Case {
            clock: Some(ClockKind::Real),
            traced: None,
            time_limit: Some(2 * SHORT),
            concurrency: Some(Concurrency::Total(64)),
            // Threads overlap only if requests wait for the node. At 4,000 a second, 200 operations did
            // not show a Go map without a lock.
            rate: Some(50_000.0),
            latency: None,
            // Clients retry their final reads until the nodes agree, and a late value is no finding.
            recovery_time: Some(Duration::ZERO),
            require_progress: Some(false),
            ..racing.clone()
        };
        // Late messages keep most clients waiting, so that few of them race. Real time has its own.
        let with_late_messages = Case {
            nemesis: Some(TailLatency.into()),
            nemesis_interval: Some(LASTING_FAULT),
            latency: Some(Duration::from_millis(1)),
            time_limit: Some(3 * SHORT),
            ..racing.clone()
        };
        // Partitions excuse each missing reply, so 3c and 6c also get a run without them.
        let without_partitions = Case {
            nemesis: None,
            ..base.clone()
        };

        let has_contention = self.sequel == Some(Sequel::Contention);
        let races = (RACING_OPERATIONS / operations(base)).clamp(1.0, MAX_RACES) as u64;
        let rows = [
            (
                has_contention,
                Stage::once(
                    "with many clients",
                    Purpose::Load,
                    racing,
                    is_unsafe_or_stuck,
                ),
            ),
            (
                base.is_virtual(),
                Stage {
                    runs: races..=races,
                    ..Stage::once("in real time", Purpose::Threads, in_real_time, is_unsafe)
                },
            ),
            (
                has_contention && base.is_virtual(),
                Stage::once(
                    "with many clients and late messages",
                    Purpose::Fault,
                    with_late_messages,
                    is_unsafe,
                ),
            ),
            (
                self.sequel == Some(Sequel::OptionalPartitions),
                Stage::once(
                    "under partitions",
                    Purpose::Fault,
                    partitioned(base),
                    Trial::has_failed,
                ),
            ),
            (
                self.sequel.is_none() && base.nemesis.is_some() && base.is_virtual(),
                Stage::once(
                    "without partitions",
                    Purpose::Load,
                    without_partitions,
                    Trial::has_failed,
                ),
            ),
        ];
        let rows = rows.into_iter();
        rows.filter_map(|(applies, stage)| applies.then_some(stage))
            .collect()
    }
}

/// Returns the mean number of operations in a run.
pub(super) fn operations(case: &Case) -> f64 {
    case.rate.unwrap_or_default() * case.time_limit.unwrap_or_default().as_secs_f64()
}

fn shortened(official: &Case) -> Case {
    Case {
        time_limit: Some(SHORT),
        rate: official.rate.map(|rate| rate.max(MIN_RATE)),
        ..official.clone()
    }
}

/// Returns a short run whose final reads come as late as in an official one, so that no slow node is blamed.
fn with_late_reads(official: &Case) -> Case {
    let omitted = official
        .time_limit
        .unwrap_or_default()
        .saturating_sub(SHORT);
    Case {
        recovery_time: official.recovery_time.map(|time| time + omitted),
        ..shortened(official)
    }
}

/// Returns a run in which the other nodes have no reason to use `seq-kv` before their final reads, so that nearly any
/// read of theirs is stale. Under random requests, only one run in two to six shows a stale read.
fn adding_at_one_node(mut short: Case) -> Case {
    let mut schedule = Schedule::default();
    schedule.workload = GCounter::NAME.to_owned();
    schedule.nodes = numbered_nodes(0..short.node_count.unwrap_or_default());
    schedule.concurrency = schedule.nodes.len();
    schedule.time_limit = short.time_limit.unwrap_or_default();
    schedule.operations.extend((0..LAG).map(|number| Planned {
        thread: 0,
        at: schedule.time_limit * number / LAG,
        f: "add".to_owned(),
        value: Edn::Int(1),
        extra: Vec::new(),
    }));

    short.rules.role = Role::Replay;
    Case {
        schedule: Some(Arc::new(schedule)),
        nemesis: None,
        ..short
    }
}

fn partitioned(base: &Case) -> Case {
    Case {
        nemesis: Some(Partition.into()),
        ..base.clone()
    }
}

fn is_not_valid(trial: &Trial) -> bool {
    trial.ending() != Ending::Valid
}

/// Returns whether nodes crashed or violated safety, which no load excuses.
fn is_unsafe(trial: &Trial) -> bool {
    match trial.diagnosis() {
        Some(Diagnosis::Unsafe | Diagnosis::LostWrite) => true,
        // Any other early end may only mean that the load exceeded a limit.
        Some(Diagnosis::Error) => {
            (trial.run.problem.as_ref()).is_none_or(Problem::has_ended_by_itself)
        }
        _ => false,
    }
}

/// Returns the same, or whether nodes never served again although neither a shortcut nor the machine slowed them.
fn is_unsafe_or_stuck(trial: &Trial) -> bool {
    let has_full_speed = trial.case.is_virtual() && trial.run.epilogue.shortcuts.is_empty();
    is_unsafe(trial) || has_full_speed && trial.diagnosis() == Some(Diagnosis::Stuck)
}

/// Returns the same, or whether a final read was stale. A node that starts slowly may reject all requests of a short run.
fn is_wrong_in_any_length(trial: &Trial) -> bool {
    let is_wrong = is_unsafe_or_stuck(trial) || trial.diagnosis() == Some(Diagnosis::Late);
    is_wrong && trial.ending() >= Ending::Invalid && !is_rejected(trial)
}
