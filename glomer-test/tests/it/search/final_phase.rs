//! Phases that a custom workload or fault never lets end.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_runtime::{Rng, quorum};
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{Effect, Fault, Strike};
use glomer_test::prelude::*;
use glomer_test::{Test, Tests};

/// Counts only with the help of a peer.
#[derive(Default)]
struct Witnessed;

#[handler("witness")]
fn witness(_: &Witnessed) {}

#[handler("size", reply = "size")]
async fn size(_: &Shared<Witnessed>, cx: &Context) -> Result<u64, Error> {
    quorum(1, cx.peers().map(|peer| cx.rpc(peer, Witness {}))).await?;
    Ok(1)
}

#[derive(Clone, Copy, PartialEq)]
enum Repeats {
    UntilSuccess,
    UntilEmpty,
    WaitsInThePast,
    WaitsForEver,
    Probes,
}

/// Expects an empty queue.
#[derive(Clone)]
struct Drain {
    repeats: Repeats,
    last_size: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Size,
}

impl Workload for Drain {
    const NAME: &'static str = "drain";
    const ABOUT: &'static str = "The queue is empty in the end";
    type Op = Op;
    type Output = u64;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Size)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<u64, Error> {
        client.call(Size {}).await
    }

    fn completed(&mut self, op: &Operation<Op, u64>) {
        if op.is_final {
            self.last_size = op.output().copied().or(self.last_size);
        }
    }

    fn has_final_phase(&self) -> bool {
        self.repeats != Repeats::Probes
    }

    fn final_step(&mut self, _: FinalContext<'_>) -> FinalStep<Op> {
        match (self.repeats, self.last_size) {
            (Repeats::UntilSuccess, Some(_)) | (_, Some(0)) => FinalStep::Done,
            (Repeats::WaitsInThePast, _) => FinalStep::Wait(Duration::ZERO),
            (Repeats::WaitsForEver, _) => FinalStep::Wait(Duration::MAX),
            _ => FinalStep::Invoke(Op::Size),
        }
    }

    fn probe(&mut self, _: usize, _: usize) -> Option<Op> {
        (self.repeats == Repeats::Probes).then_some(Op::Size)
    }

    fn check(&self, history: &TypedHistory<Op, u64>) -> Verdict {
        let is_wrong = |op: &Operation<Op, u64>| op.is_final && op.output() == Some(&1);
        if history.iter().any(is_wrong) {
            return Verdict::new(false).because(Reason::new("the queue is not empty"));
        }
        Verdict::new(true)
    }
}

fn draining(repeats: Repeats) -> Test {
    let last_size = None;
    let test = Test::new(Drain { repeats, last_size }).nodes(3);
    test.time_limit(secs(2)).rate(5.0).seeds([0])
}

/// Returns the headline of the problem that ended the run.
fn endless_phase(tests: &Tests) -> String {
    let problem = tests.refused().unwrap().run.problem.as_ref().unwrap();
    assert_eq!(problem.name(), "endless-phase");
    assert!(tests.smallest().is_none());
    problem.headline()
}

#[test]
fn shrinking_drops_a_cluster_whose_final_phase_never_ends() {
    let tests = draining(Repeats::UntilSuccess).run::<Witnessed>();
    let smallest = tests.smallest().unwrap();
    assert_eq!(smallest.schedule.nodes.len(), 2);
    assert!(smallest.is_smallest && smallest.outcome.run.problem.is_none());
}

#[test]
fn a_final_phase_that_only_waits_ends() {
    let headline = endless_phase(&draining(Repeats::WaitsInThePast).run::<Witnessed>());
    assert!(!headline.contains("`size`"), "{headline}");
}

#[test]
fn a_wait_without_an_end_is_refused() {
    let tests = draining(Repeats::WaitsForEver).run::<Witnessed>();
    let problem = tests.refused().unwrap().run.problem.as_ref().unwrap();
    assert!(problem.headline().contains("`final_step`"), "{problem}");
}

/// Reads a large value again and again.
#[derive(Clone)]
struct Rereading;

impl Workload for Rereading {
    const NAME: &'static str = "rereading";
    const ABOUT: &'static str = "The final phase never ends";
    type Op = Op;
    type Output = String;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        None
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<String, Error> {
        client.call(Size {}).await?;
        Ok("x".repeat(1 << 20))
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        assert!(cx.done < 200, "the results fill the memory");
        FinalStep::Invoke(Op::Size)
    }

    fn check(&self, _: &TypedHistory<Op, String>) -> Verdict {
        Verdict::new(true)
    }
}

#[test]
fn large_results_end_a_final_phase_sooner() {
    let test = Test::new(Rereading).nodes(2).time_limit(secs(1)).seeds([0]);
    endless_phase(&test.run::<Witnessed>());
}

#[test]
fn idle_clients_do_not_multiply_the_limit_of_a_final_phase() {
    let test = draining(Repeats::WaitsInThePast)
        .concurrency(30)
        .rate(500.0);
    let headline = endless_phase(&test.run::<Witnessed>());
    let steps = headline.split_once("after ").unwrap().1.split(' ').next();
    let steps: u64 = steps.unwrap().replace(',', "").parse().unwrap();
    assert!((103_000..106_000).contains(&steps), "{headline}");
}

#[test]
fn probes_that_never_end_name_their_operation() {
    let headline = endless_phase(&draining(Repeats::Probes).run::<Witnessed>());
    for part in ["`probe`", "`size` at n"] {
        assert!(headline.contains(part), "{headline}");
    }
}

/// Keeps virtual time busy.
#[derive(Default)]
struct Ticking;

#[every("10ms")]
fn tick(_: &Ticking) {}

#[handler("size", reply = "size")]
fn size_at_once(_: &Ticking, cx: &Context) -> u64 {
    cx.send("n1", Witness {});
    0
}

#[handler("witness")]
fn ignore(_: &Ticking) {}

#[derive(Debug)]
struct BlackHole;

impl Fault for BlackHole {
    fn name(&self) -> &str {
        "black-hole"
    }

    fn about(&self) -> &str {
        "messages take a year"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        let latency = Latency::constant(secs(365 * 24 * 3_600));
        let effects = vec![Effect::Latency(latency)];
        Strike {
            value: Edn::Nil,
            effects,
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: Vec::new(),
            done: None,
        }
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_final_phase_that_never_ends_names_its_operation() {
        let headline = endless_phase(&draining(Repeats::UntilEmpty).run::<Witnessed>());
        for part in ["`final_step`", "`size` at n", "returned 1"] {
            assert!(headline.contains(part), "{headline}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_run_does_not_wait_a_year_for_a_message() {
        let test = draining(Repeats::UntilEmpty).nemesis(BlackHole);
        let test = test
            .nemesis_interval(ms(100))
            .nemesis_timing(glomer_test::NemesisTiming::Separate);
        let test = test.eventually(|_: &BTreeMap<&str, &Ticking>| {});
        let headline = endless_phase(&test.run::<Ticking>());
        assert!(headline.contains("latency"), "{headline}");
    }
}
