//! Clusters whose nodes have different roles.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::faults::Kill;
use glomer_test::prelude::*;
use glomer_test::workloads::{Broadcast, Echo};
use glomer_test::{Test, Tests};

use super::failure;

/// The role of n0, which serves only other nodes.
#[derive(Debug, Default)]
struct Storage {
    values: BTreeSet<u64>,
}

#[handlers]
impl Storage {
    #[handler("init")]
    fn init(&mut self, cx: &Context) {
        self.values = cx.disk().load("values").unwrap().unwrap_or_default();
    }

    #[handler("store", from = nodes, reply = "values")]
    fn store(&mut self, cx: &Context, value: Option<u64>) -> BTreeSet<u64> {
        self.values.extend(value);
        cx.disk().put("values", &self.values);
        self.values.clone()
    }
}

#[derive(Debug, Default)]
struct Front;

#[handlers]
impl Front {
    #[handler("topology")]
    fn topology(&self) {}

    #[handler("broadcast", message = Publish)]
    async fn broadcast(_: &Shared<Self>, cx: &Context, message: u64) -> Result<(), Error> {
        let value = Some(message);
        cx.rpc("n0", Store { value }).await.map(drop)
    }

    #[handler("read", reply = "messages")]
    async fn read(_: &Shared<Self>, cx: &Context) -> Result<BTreeSet<u64>, Error> {
        cx.rpc("n0", Store { value: None }).await
    }

    #[handler("echo", reply = "echo", message = Repeat)]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

fn small(workload: impl Workload) -> Test {
    let test = Test::new(workload).nodes(3).rate(5.0).time_limit(secs(4));
    test.latency(Latency::constant(ms(5))).seeds(0..4)
}

fn with_fronts(test: Test) -> Tests {
    test.run_programs(|node| match node {
        0 => Program::of::<Storage>(),
        _ => Program::of::<Front>(),
    })
}

#[test]
fn only_the_named_nodes_get_set_ups_requests_final_reads_and_probes() {
    let test = small(Broadcast::default()).require_progress();
    assert!(failure(with_fronts(test.clone())).contains("n0"));
    let test = test
        .client_nodes(["n2", "n1"])
        .nemesis(Kill)
        .judge(|tested| {
            let events = tested.run.journal.events().iter();
            let requests = events
                .filter(|event| event.src.starts_with('c') && !event.body.contains("\"init\""));
            let asked: BTreeSet<&str> = requests.map(|event| &*event.dest).collect();
            assert_eq!(asked, ["n1", "n2"].into());
            assert!(tested.run.epilogue.has_probed);
        });
    let tests = with_fronts(test.nemesis_interval(secs(1)));
    assert_eq!(tests.warnings(), Vec::<String>::new());
    tests.assert_valid();
}

#[test]
fn a_failover_also_cuts_off_a_node_without_clients() {
    let test = small(Broadcast::default()).client_nodes(["n1", "n2"]);
    let text = failure(with_fronts(test.require_failover().shrink(secs(0))));
    assert!(text.contains("cannot do without n0"), "{text}");
    // Without the only node that serves clients, a failover would examine nothing.
    let test = small(Echo).client_nodes(["n1"]).require_failover();
    let test = test.judge(|tested| assert_eq!(tested.run.epilogue.failovers, 4));
    with_fronts(test).assert_valid();
}

#[test]
fn a_swarm_keeps_the_nodes_that_serve_clients() {
    let test = small(Echo)
        .nodes(5)
        .client_nodes(["n2"])
        .swarm()
        .seeds(0..12);
    let test = test.judge(|tested| assert!(tested.plan.setting.nodes.len() > 2));
    with_fronts(test).assert_valid();
}

#[test]
fn wrong_client_nodes_are_refused() {
    for (names, problem) in [
        (
            &["n1", "n7"][..],
            "the client node `n7` does not exist; name some of n0, n1, n2",
        ),
        (&["n1", "n1"], "the client node `n1` is named twice"),
        (&[], "the list of client nodes is empty"),
    ] {
        let test = small(Echo).client_nodes(names.iter().copied());
        let run = std::panic::AssertUnwindSafe(|| with_fronts(test));
        let text: Box<String> = std::panic::catch_unwind(run)
            .err()
            .unwrap()
            .downcast()
            .unwrap();
        assert!(text.contains(problem), "{text}");
    }
}

/// The role of the last two nodes. Clients ask only the last one.
#[derive(Debug)]
struct Counter {
    name_that_makes_the_state_long_enough_to_compare: String,
    is_fragile: bool,
    is_broken: bool,
}

#[handler("count", reply = "count")]
fn count(counter: &mut Counter) -> Result<u64, Error> {
    counter.is_broken = counter.is_fragile;
    if counter.is_broken {
        return Err(Error::temporarily_unavailable("broken"));
    }
    Ok(counter
        .name_that_makes_the_state_long_enough_to_compare
        .len() as u64)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Counts {
    /// The count must be 0.
    Linearizable,
    Unique,
    Unchecked,
}

impl Workload for Counts {
    const NAME: &'static str = "counts";
    const ABOUT: &'static str = "Clients ask the last node";
    type Op = Counts;
    type Output = u64;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Counts> {
        Some(*self)
    }

    async fn perform(_: &mut (), client: &Client, _: &Counts) -> Result<u64, Error> {
        let last = client.node(client.nodes().last().unwrap());
        let count = last.call(Count {}).await;
        if count.is_err() {
            // The node that refused matters more than this one.
            let echo = String::new();
            client.node("n1").call(Repeat { echo }).await?;
        }
        count
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Counts> {
        (done == 0).then_some(*self)
    }

    fn check(&self, history: &TypedHistory<Counts, u64>) -> Verdict {
        match self {
            Counts::Linearizable => linearizable(history, self),
            Counts::Unique => unique(history),
            Counts::Unchecked => Verdict::new(true),
        }
    }
}

impl Model for Counts {
    type Op = Counts;
    type Output = u64;
    type State = ();
    type Key = ();

    fn key(&self, _: &Counts) {}

    fn initial(&self, _: &()) {}

    fn step(&self, _: &(), _: &Counts, count: Option<&u64>) -> Option<()> {
        count.is_none_or(|count| *count == 0).then_some(())
    }
}

/// Runs more nodes than a run records states of.
fn with_counters(test: Test, is_fragile: bool) -> Tests {
    test.nodes(8)
        .shrink(secs(0))
        .run_programs(|node| match node {
            0 => Program::of::<Storage>(),
            1..6 => Program::of::<Front>(),
            _ => Program::with(move |init| Counter {
                name_that_makes_the_state_long_enough_to_compare: init.node_id.clone(),
                is_fragile: is_fragile && node == 7,
                is_broken: false,
            }),
        })
}

#[test]
fn an_explanation_names_the_node_that_got_the_request() {
    let text = failure(with_counters(small(Counts::Linearizable), false));
    assert!(text.contains(" on n7 (operation 0)"), "{text}");
    assert!(text.contains("n7  count (operation 0)"), "{text}");
    let text = failure(with_counters(small(Counts::Unique), false));
    assert_eq!(text.matches("n7 gave out 2 at").count(), 2, "{text}");
}

#[test]
fn the_node_that_refuses_is_stuck_and_only_its_role_is_compared() {
    let tests = with_counters(small(Counts::Unchecked).require_progress(), true);
    let mut reasons = tests.refused().unwrap().reasons();
    let stuck = reasons
        .find(|reason| reason.headline().contains("stuck"))
        .unwrap();
    assert_eq!(stuck.headline(), "n7 is stuck");
    let text = stuck.to_string();
    let states = text.split_once("State of ").expect(&text).1;
    assert!(states.starts_with("n7: Counter {"), "{text}");
    assert!(
        text.contains("  is_broken: true at n7; false at n6"),
        "{text}"
    );
    assert!(
        !text.contains("Front at") && !text.contains("} at"),
        "{text}"
    );
}

#[test]
fn shrinking_removes_the_nodes_without_clients_and_renames_the_others() {
    let program = |_| {
        Program::with(|_| Counter {
            is_fragile: false,
            name_that_makes_the_state_long_enough_to_compare: String::new(),
            is_broken: false,
        })
    };
    for names in [["n0", "n1"], ["n3", "n4"], ["n2", "n1"]] {
        let test = small(Counts::Unique).nodes(5).client_nodes(names);
        let tests = test.clone().run_programs(program);
        let smallest = tests.smallest().unwrap().schedule.clone();
        assert!(smallest.nodes.len() <= 2, "{names:?}: {smallest:?}");
        let seed = smallest.seed;
        let replay = test.seeds([seed]).schedule(smallest).run_programs(program);
        assert!(replay.refused().is_some(), "{names:?}");
    }
}
