//! A bench of shrinking: the size of each smallest run, and the processor time that it took.

use std::thread;
use std::time::Duration;

use glomer_runtime::sim::{Program, secs};
use glomer_test::{Test, Tests};
use rustix::time::{ClockId, clock_gettime};

use super::catalog::{PLANTED, chosen, limit};
use super::node;

/// Returns the processor time of all threads so far.
fn processor_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap()
}

/// Shrinks the first failure of a search. Returns the cells of its row, or `None` if no run fails.
pub(crate) fn row(test: &Test, program: impl Fn(usize) -> Program + Sync) -> Option<String> {
    let unshrunk = test.clone().shrink(Duration::ZERO);
    let search = unshrunk.clone().seeds(0..limit()).run_programs(&program);
    let whole = search.refused()?;

    let timed = |test: Test| {
        let began = processor_time();
        // Only the thread of a `#[test]` remembers smallest runs.
        let run = || test.seeds([whole.seed]).run_programs(&program);
        let tests = thread::scope(|scope| scope.spawn(run).join().unwrap());
        assert!(tests.refused().is_some());
        (tests, processor_time() - began)
    };
    let (_, without_shrinking) = timed(unshrunk);
    let (tests, took) = timed(test.clone());

    let before = &whole.run.schedule;
    let after = tests.smallest().map_or(before, |found| &found.schedule);
    let seconds = took.saturating_sub(without_shrinking).as_secs_f64();
    let operations = before.operations.len();
    Some(format!("{operations} | {} | {seconds:.1}", after.size()))
}

/// With some seeds, this bug shows after hundreds of operations, and few of them can be removed.
#[test]
fn a_deep_failure_shrinks_in_a_short_run_and_says_so() {
    let name = "primary-lagging-backup-takes-over";
    let planted = PLANTED.iter().find(|planted| planted.name == name).unwrap();
    let test = (planted.test)().tolerate_unknown().shrink(secs(10));
    let run = |seed| test.clone().seeds([seed]).run_programs(node(name, false));
    let is_deep = |tests: &Tests| {
        let needs_short_run = tests
            .smallest()
            .is_some_and(|found| found.is_of_another_run());
        needs_short_run && tests.refused().unwrap().run.schedule.operations.len() > 300
    };

    let first = (0..30).map(run).find(is_deep);
    let first = first.expect("no deep failure of 30 seeds shrinks in a short run");
    // The second test replays what the first one has found, with the settings of the short run.
    let second = run(first.refused().unwrap().seed);
    assert_eq!(first.refused().unwrap().run.schedule.nodes.len(), 5);
    for tests in [&first, &second] {
        let smallest = tests.smallest().unwrap();
        assert!(smallest.schedule.operations.len() <= 5, "{smallest}");
        assert!(smallest.schedule.nodes.len() <= 3, "{smallest}");
        let note = format!("similar failure, with seed {}.", smallest.schedule.seed);
        assert!(smallest.to_string().ends_with(&note), "{smallest}");
    }
    let [first, second] = [&first, &second].map(|tests| tests.smallest().unwrap());
    assert!(second.is_remembered);
    assert_eq!(first.outcome.run.history, second.outcome.run.history);
}

mod tool {
    use super::*;

    #[test]
    #[ignore = "tool"]
    fn table() {
        println!("| mistake | seen by | operations | smallest run | processor time (s) |");
        println!("| --- | --- | ---: | --- | ---: |");
        for planted in chosen() {
            let clients = (planted.test)().tolerate_unknown();
            let invariants = (planted.add_invariants)(clients.clone());
            let found = [("clients", clients), ("invariants", invariants)]
                .into_iter()
                .find_map(|(seen_by, test)| {
                    Some((seen_by, row(&test, node(planted.name, false))?))
                });
            if let Some((seen_by, cells)) = found {
                println!("| `{}` | {seen_by} | {cells} |", planted.name);
            }
        }
    }
}
