//! Operations that never end fail a test that requires progress, unless a fault excuses them.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, Loss};
use glomer_test::prelude::*;
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tests};
use serde_json::json;

/// n0 hands jobs to n1.
#[derive(Debug, Default)]
struct Queue {
    done: BTreeMap<u64, bool>,
    resends: bool,
}

#[handler("submit", reply = "done")]
fn submit(queue: &mut Queue, cx: &Context, job: u64) -> bool {
    if queue.resends || !queue.done.contains_key(&job) {
        cx.send("n1", Work { job });
    }
    *queue.done.entry(job).or_default()
}

#[handler("work")]
fn work(_: &Queue, cx: &Context, job: u64) {
    cx.send("n0", Finish { job });
}

#[handler("finish")]
fn finish(queue: &mut Queue, job: u64) {
    queue.done.insert(job, true);
}

/// Clients that submit a job until it is done.
#[derive(Clone)]
struct Jobs {
    next: u64,
    retry: bool,
    pause: Duration,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Run { job: u64, pause: Duration },
}

impl Workload for Jobs {
    const NAME: &'static str = "jobs";
    const ABOUT: &'static str = "Clients wait for their jobs";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        self.next += 1;
        let Jobs { next, pause, .. } = *self;
        Some(Op::Run { job: next, pause })
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<(), Error> {
        let Op::Run { job, pause } = *op;
        while client.call(Submit { job }).timeout(secs(2)).await != Ok(true) {
            client.sleep(pause).await;
        }
        Ok(())
    }

    fn clients_retry(&self) -> bool {
        self.retry
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
        let job = u64::from(u32::MAX);
        let pause = ms(100);
        (done == 0).then_some(Op::Run { job, pause })
    }

    fn check(&self, _: &TypedHistory<Op, ()>) -> Verdict {
        Verdict::new(true)
    }
}

fn jobs(retry: bool, pause: Duration) -> Test {
    let next = 0;
    let test = Test::new(Jobs { next, retry, pause });
    let test = test.nodes(2).client_nodes(["n0"]).time_limit(secs(3));
    test.latency(Latency::constant(ms(5))).seeds(0..5)
}

fn run(test: Test, resends: bool) -> Tests {
    test.run_programs(|_| {
        Program::with(move |_| Queue {
            resends,
            ..Queue::default()
        })
    })
}

#[track_caller]
fn assert_only_warns(tests: Tests) {
    assert_eq!(
        tests.count(Validity::False),
        0,
        "{:?}",
        tests.refused().map(|run| run.why())
    );
    let of_refused = tests.refused().map(|run| run.results.warnings.concat());
    let warnings = tests.warnings().concat() + &of_refused.unwrap_or_default();
    assert!(warnings.contains("never finished"), "{warnings}");
}

#[test]
fn a_lost_job_fails_a_test_with_probes_and_shrinks() {
    let test = jobs(true, ms(500)).nemesis(Loss).nemesis_interval(secs(1));
    assert_only_warns(run(test.clone().probes(false), false));

    let tests = run(test, false);
    assert_eq!(tests.refused().unwrap().validity(), Validity::False);
    let smallest = tests.smallest().unwrap();
    assert_eq!(smallest.schedule.size(), "1 operation, 1 fault");
    assert_eq!(smallest.schedule.nodes, ["n0", "n1"]);
    let why = smallest.outcome.why();
    assert!(!why.contains("did not reply"), "{why}");
}

#[test]
fn a_queue_that_resends_passes_even_with_constant_loss() {
    let test = jobs(true, ms(500)).require_progress();
    run(test.clone().nemesis(faults::network()), true).assert_valid();
    let tests = run(test.p_loss(1.0), true);
    assert_eq!(tests.warnings(), Vec::<String>::new());
    tests.assert_valid();
}

#[test]
fn an_active_fault_or_a_long_backoff_fails_only_a_queue_that_loses_the_job() {
    let partitioned = |retry, pause: u64, resends| {
        let job = format!("{{:job 1, :pause {{:secs {pause}, :nanos 0}}}}");
        let cut = json!({"partition": {"n1": ["n0"]}});
        let schedule = json!({
            "workload": "jobs", "seed": 0, "nodes": ["n0", "n1"], "concurrency": 1, "time-limit": 3.0,
            "operations": [{"thread": 0, "at": 1.0, "f": "run", "value": job}],
            "faults": [{"fault": "partition", "value": ":one", "begin": 0.0, "effects": [cut]}],
        });
        let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
        let test = jobs(retry, secs(pause)).seeds([0]).shrink(secs(0));
        run(test.schedule(schedule).require_progress(), resends)
    };
    // Without retries, the partition outlasts the time limit.
    for (retry, pause) in [(false, 1), (true, 45)] {
        let tests = partitioned(retry, pause, true);
        assert_eq!(tests.warnings(), Vec::<String>::new());
        tests.assert_valid();
        assert_eq!(partitioned(retry, pause, false).count(Validity::False), 1);
    }
    assert_only_warns(partitioned(true, 1_000, true));
}
