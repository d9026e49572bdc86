//! The stages of a challenge. Each is a row with a case, and with the rule by which one of its runs fails the challenge.
//!
//! Random runs find a bug by luck. So the further stages aim at the worst cases that the page of a challenge allows.
//! What they find and do not fail for is a caveat, unless a slow node can have it.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::schedule::{Planned, Schedule};
use glomer_engine::faults::{Partition, TailLatency};
use glomer_engine::internal::Experiment;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::workloads::{GCounter, TxnRwRegister, UniqueIds, Workload};
use glomer_test::internal::case::{
    Case, ClockKind, Concurrency, DeliveryOrder, LatencyDist, numbered_nodes,
};
use glomer_test::internal::judge::{Diagnosis, Ending, Trial};

use super::Args;
use super::table::{Challenge, Sequel};

/// Maximum number of seeds in virtual time, unless the user gives a number.
const RUNS: u64 = 20;

/// The work that a stage with faults may spend on random runs, in the unit of `Lab::cost`. It is no time, so that a
/// seed has the same runs on each machine. Without faults, runs differ little, and a stage gets half.
const BUDGET: Duration = Duration::from_secs(4);

/// The duration of the load in a short run.
const SHORT: Duration = Duration::from_secs(1);
/// Minimum rate of a short run.
const MIN_RATE: f64 = 100.0;

/// With this fault interval, a fault hardly ever ends before a run does.
const LASTING_FAULT: Duration = Duration::from_secs(1_000);
/// With this one, about 25 faults begin in a short run.
const BRIEF_FAULT: Duration = Duration::from_millis(20);

/// Number of operations of all runs in real time together, and the maximum number of these runs. On two busy cores, each
/// run of 3b finds a Go map without a lock with a chance of about a third.
const RACING_OPERATIONS: f64 = 4_000.0;
const MAX_RACES: f64 = 10.0;

/// A correct node may need minutes to catch up with the load of a run in real time. So that run ends once the reads
/// have kept growing for this time. It waits longer only for nodes that have stalled, and so have probably lost a write.
const MAX_CATCH_UP: Duration = Duration::from_secs(3);

/// Number of runs on few keys. Each finds a commit key by key in nine of ten tries, and versions for each key in six.
const CONTENDED_RUNS: u64 = 5;

/// Number of additions by which the other nodes lag in the run with stale reads.
const LAG: u32 = 20;

pub(super) struct Stage {
    /// How its runs differ from the official ones: `with many clients`.
    pub(super) name: &'static str,
    pub(super) case: Case,
    /// Returns whether a run fails the challenge.
    pub(super) fails: fn(&Trial) -> bool,
    /// Whether the page of the challenge asks for these runs. The result has their evidence and all their warnings, and
    /// the first such stage has the figures.
    pub(super) is_on_page: bool,
    /// The stage has at least the first number of runs, whatever they cost.
    pub(super) runs: RangeInclusive<u64>,
    /// Whether the stage takes only seeds whose last partition lasts until the clients stop.
    pub(super) ends_split: bool,
    /// What the first official run must have shown for the stage to be of use.
    pub(super) needs: Option<Habit>,
    pub(super) experiment: Experiment,
}

/// Something that only some nodes do.
#[derive(Clone, Copy)]
pub(super) enum Habit {
    Threads,
    /// They send each other messages, so that a partition can affect them.
    Talk,
}

impl Stage {
    fn once(name: &'static str, case: Case, fails: fn(&Trial) -> bool) -> Stage {
        Stage {
            name,
            case,
            fails,
            is_on_page: false,
            runs: 1..=1,
            ends_split: false,
            needs: None,
            experiment: Experiment::default(),
        }
    }

    fn with_partitions(name: &'static str, base: Case, fails: fn(&Trial) -> bool) -> Stage {
        let case = Case {
            nemesis: Some(Partition.into()),
            ..base
        };
        Stage {
            ends_split: true,
            needs: Some(Habit::Talk),
            ..Stage::once(name, case, fails)
        }
    }

    /// Returns the number of runs, if each has this cost.
    pub(super) fn affordable_runs(&self, cost: Duration) -> u64 {
        let budget = if self.case.nemesis.is_some() {
            BUDGET
        } else {
            BUDGET / 2
        };
        (budget.div_duration_f64(cost) as u64).clamp(*self.runs.start(), *self.runs.end())
    }

    /// Returns whether a run is the last one of the stage. A further stage ends with whatever it finds, and with requests
    /// that timed out, because each of its other runs would wait as long.
    pub(super) fn ends_with(&self, trial: &Trial) -> bool {
        let has_finding = trial.beyond_slowness().next().is_some();
        trial.ending() != Ending::Valid || !self.is_on_page && (has_finding || trial.has_timeouts())
    }
}

impl Challenge {
    /// Returns the stages in their order. `given` has the program, and the settings that the user chose.
    pub(super) fn stages(&self, args: &Args, given: &Case) -> Vec<Stage> {
        let base = given.clone().or(self.settings());
        let mut official = given.clone().or(self.official_settings());
        let runs = match args.runs {
            Some(runs) => runs..=runs,
            None if base.is_virtual() && args.seed.is_none() => 1..=RUNS,
            None => 1..=1,
        };

        let short = Case {
            // An official run has a second client at each node only with some seeds.
            concurrency: official.concurrency.or(Some(Concurrency::PerNode(2))),
            ..shortened(&official)
        };
        official.targets_of = (!self.targets.is_empty()).then(|| self.name.to_owned());
        let mut stages = vec![Stage {
            is_on_page: true,
            runs: runs.clone(),
            ..Stage::once("with the official options", official, is_not_valid)
        }];
        if self.sequel == Some(Sequel::Partitions) {
            stages.push(Stage {
                is_on_page: true,
                runs,
                ..Stage::with_partitions("under partitions", base.clone(), is_not_valid)
            });
        }
        if base.is_virtual() {
            let index = if args.no_short_run { stages.len() } else { 0 };
            stages.insert(index, Stage::once("of one second", short, has_failure));
        }

        stages.extend(self.stages_with_other_faults(&base));
        stages.extend(self.stages_with_more_load(&base));
        stages
    }

    /// Returns the further stages whose load is no heavier than that of the page.
    fn stages_with_other_faults(&self, base: &Case) -> Vec<Stage> {
        let mut stages = Vec::new();
        let has_optional_partitions = self.sequel == Some(Sequel::OptionalPartitions);
        if has_optional_partitions {
            stages.push(Stage::with_partitions(
                "under partitions",
                base.clone(),
                never,
            ));
        }
        if !base.is_virtual() {
            return stages;
        }

        if self.workload == UniqueIds::NAME {
            let case = generating_at_once(shortened(base));
            stages.push(Stage::once("with simultaneous requests", case, is_wrong));
        }
        if self.workload == GCounter::NAME {
            let case = adding_at_one_node(shortened(base));
            stages.push(Stage::once("with stale reads", case, is_wrong));
        }
        if has_optional_partitions {
            stages.extend(worst_partitions(base, never));
        } else if self.has_faults() {
            stages.extend(worst_partitions(base, is_wrong));
        }
        // Partitions excuse each missing reply. Challenge 4 has other runs without them.
        if self.sequel.is_none() && base.nemesis.is_some() {
            let case = Case {
                nemesis: None,
                ..base.clone()
            };
            stages.push(Stage {
                needs: Some(Habit::Talk),
                ..Stage::once("without partitions", case, is_wrong)
            });
        }
        stages
    }

    /// Returns the stages in which requests overlap at a node. With the official options, they hardly ever do.
    fn stages_with_more_load(&self, base: &Case) -> Vec<Stage> {
        let mut racing = Case {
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
        let has_contention = self.sequel == Some(Sequel::Contention);

        let mut stages = Vec::new();
        if has_contention {
            let case = racing.clone();
            stages.push(Stage::once(
                "with many clients",
                case,
                is_wrong_at_any_speed,
            ));
        }
        if !base.is_virtual() {
            return stages;
        }

        if self.workload == TxnRwRegister::NAME {
            // Only the final values of keys show a dirty write, so keys must retire soon, in real time too.
            racing.key_count = Some(2);
            racing.max_writes_per_key = Some(4);
            let case = Case {
                concurrency: Some(Concurrency::PerNode(16)),
                rate: Some(2_000.0),
                latency: Some(Duration::from_millis(2)),
                latency_dist: Some(LatencyDist::Exponential),
                delivery: Some(DeliveryOrder::OnTime),
                ..racing.clone()
            };
            stages.push(Stage {
                runs: CONTENDED_RUNS..=CONTENDED_RUNS,
                ..Stage::once("with many clients on few keys", case, is_wrong_at_any_speed)
            });
        }
        stages.push(self.in_real_time(base, &racing));
        if has_contention {
            // Late messages keep most clients waiting, so that few of them race. The page names no such fault.
            let case = Case {
                nemesis: Some(TailLatency.into()),
                nemesis_interval: Some(LASTING_FAULT),
                latency: Some(Duration::from_millis(1)),
                time_limit: Some(3 * SHORT),
                ..racing
            };
            stages.push(Stage::once(
                "with many clients and late messages",
                case,
                never,
            ));
        }
        stages
    }

    /// Returns the stage for threads. The tracer switches them only at system calls, so it misses the races in between.
    fn in_real_time(&self, base: &Case, racing: &Case) -> Stage {
        let case = Case {
            clock: Some(ClockKind::Real),
            traced: None,
            time_limit: Some(2 * SHORT),
            concurrency: Some(Concurrency::Total(64)),
            // Threads overlap only if requests wait for the node. At 4,000 a second, 200 operations did
            // not show a Go map without a lock.
            rate: Some(50_000.0),
            latency: None,
            ..racing.clone()
        };
        let operations =
            base.rate.unwrap_or_default() * base.time_limit.unwrap_or_default().as_secs_f64();
        let races = (RACING_OPERATIONS / operations).clamp(1.0, MAX_RACES) as u64;
        // Without the tracer, nodes take turns but read the real clock, so no two of them ever read the same time.
        let hides_equal_clocks = self.workload == UniqueIds::NAME && base.traced != Some(true);
        Stage {
            runs: races..=races,
            needs: (!hides_equal_clocks).then_some(Habit::Threads),
            experiment: Experiment {
                // A correct node may hold a thread for each operation, so no run has more of them than an official one.
                max_operations: Some(operations as u64),
                max_catch_up: Some(MAX_CATCH_UP),
                ..Experiment::default()
            },
            ..Stage::once("in real time", case, is_wrong_at_any_speed)
        }
    }
}

/// Returns the stages with the most partitions, and with the longest one.
fn worst_partitions(base: &Case, fails: fn(&Trial) -> bool) -> [Stage; 2] {
    // Only the start of a partition can lose the reply to a message that has arrived.
    let many = Case {
        nemesis_interval: Some(BRIEF_FAULT),
        latency: base.latency.or(Some(BRIEF_FAULT / 4)),
        ..shortened(base)
    };
    let long = Case {
        nemesis_interval: Some(LASTING_FAULT),
        ..base.clone()
    };
    [
        Stage {
            ends_split: false,
            ..Stage::with_partitions("with many short partitions", many, fails)
        },
        Stage::with_partitions("with one long partition", long, fails),
    ]
}

/// Returns a short run whose final reads come as late as in an official one, so that no slow node is blamed.
fn shortened(official: &Case) -> Case {
    let omitted = official.time_limit.unwrap_or_default() - SHORT;
    Case {
        time_limit: Some(SHORT),
        rate: official.rate.map(|rate| rate.max(MIN_RATE)),
        recovery_time: official.recovery_time.map(|time| time + omitted),
        ..official.clone()
    }
}

/// Returns a run in which `seq-kv` is as stale as it may be, and the other nodes have no reason to use it between the
/// additions and their final reads. Each node reads first, so that its later write of a constant changes nothing.
fn adding_at_one_node(short: Case) -> Case {
    let mut schedule = one_request_at_each_node(&short, GCounter::NAME, "read", Duration::ZERO);
    schedule.modes.has_stalest_reads = true;
    schedule
        .operations
        .extend((LAG..2 * LAG).map(|slot| Planned {
            thread: 0,
            at: SHORT * slot / (2 * LAG),
            f: "add".to_owned(),
            value: Edn::Int(1),
            extra: Vec::new(),
        }));
    replaying(schedule, short)
}

/// Returns a run in which all nodes read the same time, to the nanosecond.
fn generating_at_once(short: Case) -> Case {
    let schedule = one_request_at_each_node(&short, UniqueIds::NAME, "generate", SHORT / 2);
    Case {
        turn_latency: Some(Duration::ZERO),
        ..replaying(schedule, short)
    }
}

fn one_request_at_each_node(short: &Case, workload: &str, f: &str, at: Duration) -> Schedule {
    let nodes = short.node_count.unwrap_or_default();
    let mut schedule = Schedule::default();
    schedule.workload = workload.to_owned();
    schedule.nodes = numbered_nodes(0..nodes);
    schedule.concurrency = nodes;
    schedule.time_limit = SHORT;
    schedule.operations.extend((0..nodes).map(|thread| Planned {
        thread,
        at,
        f: f.to_owned(),
        value: Edn::Nil,
        extra: Vec::new(),
    }));
    schedule
}

fn replaying(schedule: Schedule, mut case: Case) -> Case {
    case.rules.is_replay = true;
    Case {
        schedule: Some(Arc::new(schedule)),
        nemesis: None,
        ..case
    }
}

fn never(_: &Trial) -> bool {
    false
}

fn is_not_valid(trial: &Trial) -> bool {
    trial.ending() != Ending::Valid
}

/// Returns whether a run has failed, and not only because too little succeeded in it. No challenge is done by a run
/// whose loop was delayed.
fn has_failure(trial: &Trial) -> bool {
    trial.failure().is_some() && trial.has_failed()
        || trial.run.epilogue.shortcuts.delayed_idle_loops
}

/// Returns the same, unless the messages exceeded a limit of Glomer. In a harsher run, those of a correct node may.
fn is_wrong(trial: &Trial) -> bool {
    let is_of_messages = |problem: &Problem| {
        problem.is_past_limit() && !matches!(problem.kind, ProblemKind::Hangs { .. })
    };
    has_failure(trial) && !trial.run.problem.as_ref().is_some_and(is_of_messages)
}

/// Returns the same, unless the nodes may only be too slow for the load.
fn is_wrong_at_any_speed(trial: &Trial) -> bool {
    let epilogue = &trial.run.epilogue;
    let may_be_slow = match trial.diagnosis() {
        Some(Diagnosis::Unserved | Diagnosis::Late) => true,
        Some(Diagnosis::Stuck) if trial.case.is_virtual() => !epilogue.shortcuts.is_empty(),
        Some(Diagnosis::Stuck) => epilogue.has_late_replies,
        _ => false,
    };
    is_wrong(trial) && !may_be_slow
}
