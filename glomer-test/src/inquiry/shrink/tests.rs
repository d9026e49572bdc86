use std::collections::BTreeSet;
use std::sync::Mutex;
use std::{io, thread};

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::Effect;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::PlannedFault;
use glomer_engine::faults::schedule::{Planned, Schedule};
use glomer_engine::internal::AnyWorkload;
use glomer_engine::workloads::{Broadcast, Notation, NotedOp};

use super::passes::{Candidate, Failing};
use super::suspects::Suspects;
use super::*;
use crate::case::Case;
use crate::inquiry::budget::{EarlyStop, Tried};
use crate::inquiry::{Hosting, Lab, Nodes, Purpose};
use crate::judge::Trial;
use crate::judge::recording::Recording;
use crate::prelude::*;

fn second(number: u64) -> Duration {
    Duration::from_secs(number)
}

fn long_schedule() -> Schedule {
    let operation = |number: usize| Planned {
        thread: number % 6,
        at: second(number as u64),
        f: "broadcast".to_owned(),
        value: number.into(),
        extra: Vec::new(),
    };
    let fault = |number: u64| PlannedFault {
        fault: "kill".to_owned(),
        value: Edn::Nil,
        begin: second(10 * number),
        end: Some(second(10 * number + 5)),
        effects: vec![Effect::Kill(number as usize % 3)],
    };
    let mut schedule = Schedule::default();
    schedule.workload = "broadcast".to_owned();
    schedule.seed = 1;
    schedule.nodes = ["n0", "n1", "n2"].map(str::to_owned).to_vec();
    schedule.concurrency = 6;
    schedule.time_limit = second(500);
    schedule.operations = (0..400).map(operation).collect();
    schedule.faults = (0..14).map(fault).collect();
    schedule
}

const WORK: u64 = 1_000_000;
const LIMITS: Limits = Limits {
    work: WORK,
    experiments: WORK,
    time_of_experiments: Duration::MAX,
    patience: WORK,
    unit: 1_000,
    ends_when_readable: true,
    time: Duration::MAX,
    threads: 2,
};

/// These tests decide themselves whether a schedule fails.
struct NoNodes;

impl Nodes for NoNodes {
    fn run(&self, _: &Case, _: Plan, _: Purpose<'_>) -> io::Result<Recording> {
        unreachable!()
    }

    fn hosting(&self, _: &Trial) -> Hosting {
        unreachable!()
    }
}

fn shrunk(fails: impl Fn(&Schedule) -> bool + Sync) -> Option<Shrunk<()>> {
    shrunk_within(LIMITS, fails)
}

fn shrunk_within(limits: Limits, fails: impl Fn(&Schedule) -> bool + Sync) -> Option<Shrunk<()>> {
    let workload = AnyWorkload::new(Broadcast::default());
    let attempt = |schedule: &Schedule| fails(schedule).then(Suspects::default);
    shrink_schedule(
        long_schedule(),
        Suspects::default(),
        &workload,
        limits,
        attempt,
    )
    .ok()
}

/// Shrinks a schedule without short runs. In these tests, each operation is one unit of work.
fn shrink_schedule(
    whole: Schedule,
    suspects: Suspects,
    workload: &AnyWorkload,
    limits: Limits,
    fails: impl Fn(&Schedule) -> Option<Suspects> + Sync,
) -> Result<Shrunk<()>, NotShrunk> {
    let failing = |schedule: Schedule, suspects, outcome| Failing {
        work: schedule.operations.len() as u64,
        schedule,
        suspects,
        outcome,
    };
    let attempt = |_, Candidate { schedule, .. }| {
        Ok(Tried {
            work: schedule.operations.len() as u64,
            outcome: fails(&schedule).map(|suspects| failing(schedule, suspects, Some(()))),
        })
    };
    let lab = Lab::new(&NoNodes);
    let mut budget = Budget::new(&lab, limits);
    let first = failing(whole.clone(), suspects, None);
    let original = Shrinker::new(first, workload, Box::new(attempt));
    let best = shrink(original, &mut budget, |_, _| None);

    let stop = (!best.is_minimal).then(|| budget.stop());
    let Failing {
        schedule, outcome, ..
    } = best.smallest;
    outcome.ok_or(NotShrunk::new(&whole, stop))?;
    Ok(Shrunk {
        runs: budget.runs(),
        ..Shrunk::new(&whole, schedule, (), stop)
    })
}

/// Clients take locks and return them.
#[derive(Clone)]
struct Locks;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    Take(u64),
    Give(u64),
}

impl Workload for Locks {
    const NAME: &'static str = "locks";
    const ABOUT: &'static str = "Clients take locks and give them back";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        None
    }

    async fn perform(_: &mut (), _: &Client, _: &Op) -> Result<(), Error> {
        Ok(())
    }

    fn goes_with(earlier: &Op, later: &Op) -> bool {
        matches!((earlier, later), (Op::Take(taken), Op::Give(given)) if taken == given)
    }

    fn check(&self, _: &TypedHistory<Op, ()>) -> Verdict {
        Verdict::new(true)
    }
}

#[test]
fn an_operation_is_removed_together_with_the_one_that_it_needs() {
    // The thread that took a lock returns it after it has taken the next one.
    let operations = (0..50).flat_map(|lock| [Op::Take(lock), Op::Give(lock.wrapping_sub(1))]);
    let operations = operations
        .filter(|op| *op != Op::Give(u64::MAX))
        .chain([Op::Give(49)]);
    let operations = operations.enumerate().map(|(number, op)| {
        let Notation { f, value, extra } = op.note().unwrap();
        Planned {
            thread: 0,
            at: second(number as u64),
            f,
            value,
            extra,
        }
    });
    let mut schedule = long_schedule();
    schedule.operations = operations.collect();
    let operations_of = |operations: &[Planned]| -> Vec<Op> {
        let operations = operations.iter();
        operations
            .map(|op| Op::read(&op.notation()).unwrap())
            .collect()
    };
    // The run fails only if every lock that was taken is returned, and the reverse.
    let fails = |schedule: &Schedule| {
        let operations = operations_of(&schedule.operations);
        let is_whole = operations.iter().all(|op| match op {
            Op::Take(lock) => operations.contains(&Op::Give(*lock)),
            Op::Give(lock) => operations.contains(&Op::Take(*lock)),
        });
        is_whole && operations.contains(&Op::Take(17))
    };
    let workload = AnyWorkload::new(Locks);
    let attempt = |schedule: &Schedule| fails(schedule).then(Suspects::default);
    let shrunk = shrink_schedule(schedule, Suspects::default(), &workload, LIMITS, attempt);
    let smallest = operations_of(&shrunk.unwrap().schedule.operations);
    assert_eq!(smallest, [Op::Take(17), Op::Give(17)]);
}

fn has(schedule: &Schedule, value: i64) -> bool {
    schedule
        .operations
        .iter()
        .any(|op| op.value == Edn::Int(value))
}

#[test]
fn the_parts_that_cause_the_failure_stay_and_all_others_are_removed() {
    let shrunk = shrunk(|schedule| {
        let kills = |node: usize| {
            let kill = Effect::Kill(node);
            let mut faults = schedule.faults.iter();
            faults.any(|fault| fault.effects.contains(&kill))
        };
        has(schedule, 17) && has(schedule, 300) && kills(1)
    });
    let shrunk = shrunk.unwrap();
    let Schedule {
        operations,
        faults,
        nodes,
        time_limit,
        ..
    } = &shrunk.schedule;
    let values: Vec<String> = operations.iter().map(|op| op.value.to_string()).collect();
    assert_eq!(values, ["17", "300"]);
    assert_eq!(faults.len(), 1);
    // The client of 17 belongs to n2, and that of 300 to n0.
    assert_eq!(*nodes, ["n0", "n1", "n2"]);
    assert_eq!(*time_limit, second(300) + REMAINING_TIME);
    assert!(shrunk.is_smallest);
    assert!(
        shrunk
            .to_string()
            .starts_with("400 operations, 14 faults → 2 operations, 1 fault (")
    );
}

#[test]
fn a_smaller_schedule_that_fails_only_with_another_seed_is_found() {
    let shrunk = shrunk(|schedule| {
        has(schedule, 5) && (schedule.operations.len() > 3 || schedule.seed == 4)
    });
    let schedule = shrunk.unwrap().schedule;
    assert_eq!((schedule.operations.len(), schedule.seed), (1, 4));
}

#[test]
fn a_rare_failure_shrinks_without_the_cost_of_other_seeds() {
    let needed = [17, 120, 230, 300];
    let limits = Limits {
        work: 15_000,
        ..LIMITS
    };
    let shrunk = shrunk_within(limits, |schedule| {
        schedule.seed == 1 && needed.iter().all(|value| has(schedule, *value))
    });
    let shrunk = shrunk.unwrap();
    assert_eq!(shrunk.schedule.size(), "4 operations, 0 faults");
    assert!(shrunk.is_smallest);
}

#[test]
fn the_shortest_failing_prefix_is_found_before_anything_else_is_removed() {
    // As with a probe, the reason cites nothing. Any removal from the prefix hides the failure. It needs a quarter of the run.
    let is_prefix = |schedule: &Schedule| {
        let prefix = self::long_schedule().until(schedule.time_limit);
        (&schedule.operations, &schedule.faults) == (&prefix.operations, &prefix.faults)
    };
    let limits = Limits {
        work: 1_000,
        ..LIMITS
    };
    let shrunk = shrunk_within(limits, |schedule| is_prefix(schedule) && has(schedule, 100));
    assert_eq!(shrunk.unwrap().schedule.operations.len(), 125);
}

#[test]
fn an_accepted_candidate_is_cut_at_its_violation() {
    // Without its last operation, the run fails earlier. No later operation may be tried after that.
    let sizes = Mutex::new(Vec::new());
    let attempt = |schedule: &Schedule| {
        let mut sizes = sizes.lock().unwrap();
        let is_prefix = schedule.time_limit < second(500);
        if sizes.is_empty() && (is_prefix || has(schedule, 399)) || !has(schedule, 20) {
            return None;
        }
        sizes.push(schedule.operations.len());
        Some(Suspects {
            end: Some(second(20)),
            ..Suspects::default()
        })
    };
    let workload = AnyWorkload::new(Broadcast::default());
    let limits = Limits {
        threads: 1,
        ..LIMITS
    };
    shrink_schedule(
        long_schedule(),
        Suspects::default(),
        &workload,
        limits,
        attempt,
    )
    .unwrap();
    assert_eq!(sizes.into_inner().unwrap()[..2], [200, 21]);
}

#[test]
fn shrinking_without_progress_gives_up_long_before_the_limit() {
    let runs = Mutex::new(0);
    let limits = Limits {
        patience: 1_000,
        ..LIMITS
    };
    let shrunk = shrunk_within(limits, |_| {
        *runs.lock().unwrap() += 1;
        false
    });
    assert!(shrunk.is_none());
    let runs = runs.into_inner().unwrap();
    // The limit would allow thousands.
    assert!((30..60).contains(&runs), "{runs}");
}

#[test]
fn shrinking_finds_nothing_without_removable_parts_or_time() {
    let whole = long_schedule();
    assert!(shrunk(|schedule| *schedule == whole).is_none());
    let workload = AnyWorkload::new(Broadcast::default());
    let limits = Limits {
        time: Duration::ZERO,
        ..LIMITS
    };
    let attempt = |_: &Schedule| Some(Suspects::default());
    let shrunk = shrink_schedule(whole, Suspects::default(), &workload, limits, attempt);
    let text = shrunk.unwrap_err().to_string();
    assert!(
        text.starts_with("Not shrunk: the search reached its limit"),
        "{text}"
    );
}

#[test]
fn the_result_depends_on_the_work_and_not_on_threads() {
    let within = |work, threads| {
        let limits = Limits {
            work,
            threads,
            ..LIMITS
        };
        let fails = |schedule: &Schedule| {
            // Some runs take longer than others.
            (0..schedule.seed % 3 * 9).for_each(|_| thread::yield_now());
            has(schedule, 17) && has(schedule, 300) && schedule.seed % 3 != 2
        };
        let found = shrunk_within(limits, fails);
        found.map(|found| (found.schedule, found.runs, found.is_smallest))
    };
    let mut sizes = BTreeSet::new();
    for work in [500, 1_000, 1_500, 2_000, 4_000, WORK] {
        let alone = within(work, 1);
        assert_eq!(alone, within(work, 4), "{work} work");
        let Some((schedule, _, is_smallest)) = alone else {
            continue;
        };
        let size = schedule.operations.len();
        assert!(size == 2 || !is_smallest, "{size} with {work} work");
        assert!(is_smallest || work < WORK);
        sizes.insert(size);
    }
    assert!(sizes.len() > 1 && sizes.contains(&2), "{sizes:?}");
}

#[test]
fn what_the_reason_does_not_point_to_is_removed_first_with_one_run_each() {
    let mut whole = long_schedule();
    for (number, op) in whole.operations.iter_mut().enumerate() {
        op.f = "write".to_owned();
        op.value = Edn::vector([number % 5, number]);
    }
    // The reason cites a later operation of the same key and client.
    let [needed, cited] = [40, 100].map(|index| whole.operations[index].clone());
    let suspects = || Suspects {
        operations: vec![cited.clone()],
        end: Some(cited.at),
        has_probes: true,
        ..Suspects::default()
    };
    let tried = Mutex::new(Vec::new());
    let attempt = |schedule: &Schedule| {
        let Schedule {
            operations, faults, ..
        } = schedule;
        tried.lock().unwrap().push((operations.len(), faults.len()));
        let fails = operations.contains(&needed) && operations.contains(&cited);
        fails.then(suspects)
    };
    let workload = AnyWorkload::new(glomer_engine::workloads::LinKv::default());
    let limits = Limits {
        threads: 1,
        ..LIMITS
    };
    let shrunk = shrink_schedule(whole, suspects(), &workload, limits, attempt);
    assert_eq!(shrunk.unwrap().schedule.size(), "2 operations, 0 faults");
    let tried = tried.into_inner().unwrap();
    // The cited operation runs without probes and with them, and the probes run alone.
    assert_eq!(tried[..3], [(1, 14), (0, 0), (1, 14)]);
    // One run keeps the cited key, and the next ends at the violation.
    assert_eq!(tried[3..5], [(80, 14), (21, 11)]);
    // Only then do the prefixes grow.
    assert!(tried[5..10].is_sorted(), "{tried:?}");
}

#[test]
fn failed_operations_are_removed_in_one_run() {
    let failed = || (1..399).map(|number| (number % 6, second(number as u64)));
    let suspects = || Suspects {
        failed: failed().collect(),
        ..Suspects::default()
    };
    // Delta debugging cannot remove them in pieces.
    let attempt = |schedule: &Schedule| {
        let is_whole = [2, 400].contains(&schedule.operations.len());
        (is_whole && has(schedule, 0) && has(schedule, 399)).then(suspects)
    };
    let workload = AnyWorkload::new(Broadcast::default());
    let shrunk = shrink_schedule(long_schedule(), suspects(), &workload, LIMITS, attempt);
    assert_eq!(shrunk.unwrap().schedule.size(), "2 operations, 0 faults");
}

#[test]
fn a_search_that_gives_up_does_not_blame_its_limit() {
    let stop = |patience, work| {
        let limits = Limits {
            patience,
            work,
            ..LIMITS
        };
        let workload = AnyWorkload::new(Broadcast::default());
        let shrunk = shrink_schedule(
            long_schedule(),
            Suspects::default(),
            &workload,
            limits,
            |_| None,
        );
        shrunk.unwrap_err().stop
    };
    assert_eq!(stop(1_000, WORK), Some(EarlyStop::NoProgress));
    assert_eq!(stop(WORK, 5_000), Some(EarlyStop::Limit));
}

#[test]
fn a_costly_run_is_split_into_chunks_smaller_than_halves() {
    // One run costs far more than the patience, and each eighth has an operation that the failure needs.
    let limits = Limits {
        patience: 10,
        unit: 10,
        ..LIMITS
    };
    let needs_each_eighth =
        |schedule: &Schedule| (1..=8).all(|eighth| has(schedule, eighth * 50 - 1));
    let shrunk = shrunk_within(limits, needs_each_eighth).unwrap();
    assert_eq!(shrunk.schedule.operations.len(), 8);
}

#[test]
fn a_node_is_removed_with_its_clients_and_later_nodes_close_the_gap() {
    let changes = ["drop:n2:n0:3", "drop:n1:n0:4"].map(|text| text.parse().unwrap());
    let mut whole = long_schedule();
    whole.message_changes = changes.into();
    let without = whole.without_node(1);
    assert_eq!(without.cast().nodes(), ["n0", "n1"]);
    assert_eq!(without.message_changes, ["drop:n1:n0:3".parse().unwrap()]);
    assert_eq!(without.cast().threads(), 4);
    for op in &without.operations {
        let Edn::Int(number) = op.value else {
            panic!("{op:?}")
        };
        assert_eq!(op.thread % 2, [0, 9, 1][number as usize % 3]);
    }
    // These were the kills of n2.
    let killed = [Effect::Kill(1)];
    let kills = without
        .faults
        .iter()
        .filter(|fault| fault.effects == killed);
    let times: Vec<u64> = kills.map(|fault| fault.begin.as_secs()).collect();
    assert_eq!(times, [20, 50, 80, 110]);
}

#[test]
fn threads_stay_with_their_client_nodes_when_another_node_is_removed() {
    let mut whole = long_schedule();
    let names = ["n2", "n0"].map(str::to_owned);
    whole.client_nodes = Some(names.to_vec());
    let homes = |schedule: &Schedule| {
        let operations = schedule.operations.iter().take(4);
        Vec::from_iter(operations.map(|op| {
            (
                op.value.as_int().unwrap(),
                op.thread,
                schedule.cast().node_index(op.thread),
            )
        }))
    };
    assert_eq!(
        homes(&whole.without_node(1)),
        [(0, 0, 1), (1, 1, 0), (2, 2, 1), (3, 3, 0)]
    );
    assert_eq!(
        homes(&whole.without_node(0)),
        [(0, 0, 1), (2, 1, 1), (4, 2, 1), (6, 0, 1)]
    );
    assert_eq!(
        homes(&whole.without_node(2)),
        [(1, 0, 0), (3, 1, 0), (5, 2, 0), (7, 0, 0)]
    );
}

#[test]
fn the_highest_limit_shrinks_to_the_end() {
    let limits = Limits::within(Duration::MAX, Hosting::Processes, 1);
    let shrunk = shrunk_within(limits, |schedule| has(schedule, 100));
    assert_eq!(shrunk.unwrap().schedule.size(), "1 operation, 0 faults");
}

/// Most removals hide this failure by chance.
fn is_brittle_failure(schedule: &Schedule) -> bool {
    let sum: i64 = schedule
        .operations
        .iter()
        .filter_map(|op| op.value.as_int())
        .sum();
    has(schedule, 300) && (sum as u64 + schedule.seed) % 5 < 2
}

#[test]
fn a_higher_limit_never_gives_a_larger_result() {
    let sizes = (1..40).map(|step| {
        let limits = Limits {
            work: step * step * 20,
            ..LIMITS
        };
        shrunk_within(limits, is_brittle_failure).map_or(414, |found| {
            found.schedule.operations.len() + found.schedule.faults.len()
        })
    });
    let sizes = Vec::from_iter(sizes);
    assert!(sizes.is_sorted_by(|one, next| one >= next), "{sizes:?}");
    assert!(BTreeSet::from_iter(&sizes).len() > 3, "{sizes:?}");
}

#[test]
fn no_schedule_runs_twice() {
    let tried = Mutex::new(BTreeSet::new());
    let limits = Limits {
        unit: 2,
        threads: 1,
        ..LIMITS
    };
    let shrunk = shrunk_within(limits, |schedule| {
        assert!(tried.lock().unwrap().insert(format!("{schedule:?}")));
        is_brittle_failure(schedule)
    });
    assert!(shrunk.unwrap().is_smallest);
}

#[test]
fn a_short_run_gets_its_turn_while_the_original_is_far_from_its_end() {
    let workload = AnyWorkload::new(Broadcast::default());
    let shrinker = |schedule: Schedule, fails: fn(&Schedule) -> bool| {
        let failing = |schedule: Schedule| Failing {
            work: schedule.operations.len() as u64,
            schedule,
            suspects: Suspects::default(),
            outcome: Some(()),
        };
        let attempt = move |_, Candidate { schedule, .. }| {
            Ok(Tried {
                work: schedule.operations.len() as u64,
                outcome: fails(&schedule).then(|| failing(schedule)),
            })
        };
        Shrinker::new(failing(schedule), &workload, Box::new(attempt))
    };
    let original = shrinker(long_schedule(), |_| false);
    let short_run = |_: &mut Budget<'_>, _: &Shrinker<'_, ()>| {
        Some(shrinker(long_schedule().until(second(9)), |schedule| {
            has(schedule, 3)
        }))
    };
    let lab = Lab::new(&NoNodes);
    let mut budget = Budget::new(&lab, LIMITS);
    assert_eq!(shrink(original, &mut budget, short_run).size(), 1);
    assert!(budget.runs() < 100, "{}", budget.runs());
}

#[test]
fn only_the_command_shrink_continues_once_the_run_is_readable() {
    let size = |ends_when_readable| {
        let limits = Limits {
            unit: 1,
            ends_when_readable,
            ..LIMITS
        };
        // Only the last seed fails without the third operation.
        let fails = |schedule: &Schedule| {
            has(schedule, 0) && has(schedule, 1) && (has(schedule, 2) || schedule.seed == 8)
        };
        let whole = long_schedule().until(second(3)).without_faults(0..1);
        let workload = AnyWorkload::new(Broadcast::default());
        let attempt = |schedule: &Schedule| fails(schedule).then(Suspects::default);
        let shrunk = shrink_schedule(whole, Suspects::default(), &workload, limits, attempt);
        shrunk.unwrap().schedule.operations.len()
    };
    assert_eq!((size(true), size(false)), (3, 2));
}

#[test]
fn a_run_that_is_hard_to_read_gets_many_seeds_whatever_its_original_has_cost() {
    // With the seed of the original, the failure needs ten operations. With the fortieth seed, it needs one.
    let fails = |schedule: &Schedule| match schedule.seed {
        1 => (1..=10).all(|tenth| has(schedule, tenth * 40 - 1)),
        40 => has(schedule, 39),
        _ => false,
    };
    let limits = Limits {
        unit: 2_000,
        ..LIMITS
    };
    assert_eq!(
        shrunk_within(limits, fails)
            .unwrap()
            .schedule
            .operations
            .len(),
        1
    );
}
