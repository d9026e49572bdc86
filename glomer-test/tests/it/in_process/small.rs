//! Runs with few operations, and the shrinking of runs.

use glomer_test::prelude::Reason;
use glomer_test::workloads::{TxnListAppend, TxnRwRegister};
use serde_json::{Value, json};

use super::*;

/// Registers and lists on a single node.
#[derive(Default)]
struct Objects(BTreeMap<u64, Value>);

#[handler("txn", reply = "txn")]
fn txn(objects: &mut Objects, txn: Vec<(String, u64, Value)>) -> Vec<(String, u64, Value)> {
    let Objects(objects) = objects;
    let mut done = txn;
    for (f, key, value) in &mut done {
        match &**f {
            "r" => *value = objects.get(key).cloned().unwrap_or_default(),
            "w" => {
                objects.insert(*key, value.clone());
            }
            _ => {
                let list = objects.entry(*key).or_insert_with(|| json!([]));
                list.as_array_mut().unwrap().push(value.clone());
            }
        }
    }
    done
}

#[test]
fn a_correct_store_with_few_transactions_is_unknown_unless_some_run_is_conclusive() {
    for test in [
        Test::new(TxnRwRegister::default()),
        Test::new(TxnListAppend::default()),
    ] {
        let test = test.nodes(1).concurrency(2).rate(1.0).time_limit(secs(1));
        let tests = test.clone().seeds([1]).run::<Objects>();
        assert_eq!(tests.count(Validity::Unknown), 1);
        assert!(tests.refused().is_some());
        assert!(tests.findings().contains(&"inconclusive"));

        test.seeds(0..20).run::<Objects>().assert_valid();
    }
}

/// A set in memory that loses all elements when it receives the third one.
#[derive(Default)]
struct Forgetful(BTreeSet<u64>);

#[handler("keep")]
fn keep(state: &mut Forgetful, element: u64) {
    state.0.insert(element);
    if state.0.len() == 3 {
        state.0.clear();
    }
}

#[handler("kept", reply = "elements")]
fn kept(state: &Forgetful) -> BTreeSet<u64> {
    state.0.clone()
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Ask {
    Keep(u64),
    Kept,
}

#[derive(Clone)]
struct Keeping;

impl Workload for Keeping {
    const NAME: &'static str = "keeping";
    const ABOUT: &'static str = "Stored elements are never lost";
    type Op = Ask;
    type Output = BTreeSet<u64>;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Ask> {
        None
    }

    async fn perform(_: &mut (), client: &Client, ask: &Ask) -> Result<BTreeSet<u64>, Error> {
        match *ask {
            Ask::Keep(element) => client
                .call(Keep { element })
                .await
                .map(|()| BTreeSet::new()),
            Ask::Kept => client.call(Kept {}).await,
        }
    }

    fn check(&self, history: &TypedHistory<Ask, BTreeSet<u64>>) -> Verdict {
        let mut known: BTreeMap<u64, usize> = BTreeMap::new();
        for operation in history.iter().filter(|op| op.output().is_some()) {
            let index = operation.invoked.index;
            match operation.op {
                Ask::Keep(element) => {
                    known.insert(element, index);
                }
                Ask::Kept => {
                    let has = |element| {
                        operation
                            .output()
                            .is_some_and(|elements| elements.contains(element))
                    };
                    if let Some((element, kept)) = known.iter().find(|(element, _)| !has(element)) {
                        let reason = Reason::new(format!("element {element} is lost"));
                        let reason = reason.because("A later read lacks it.", [*kept, index]);
                        return Verdict::new(false).because(reason);
                    }
                }
            }
        }
        Verdict::new(true)
    }
}

#[test]
fn shrinking_does_not_replace_a_failure_by_a_loss_of_all_nodes() {
    // The run loses elements twice: through the mistake of the node, and through the kill, which
    // loses the memory of any node. The second failure needs fewer operations.
    let ask = |at: f64, ask: Ask| {
        let (f, value) = match ask {
            Ask::Keep(element) => ("keep", element.to_string()),
            Ask::Kept => ("kept", "nil".to_owned()),
        };
        json!({"thread": 0, "at": at, "f": f, "value": value})
    };
    let schedule = json!({
        "workload": "keeping", "seed": 1, "nodes": ["n0"], "concurrency": 1, "time-limit": 10.0,
        "operations": [
            ask(0.0, Ask::Keep(0)), ask(0.5, Ask::Keep(1)), ask(1.0, Ask::Keep(2)),
            ask(1.5, Ask::Kept), ask(2.0, Ask::Keep(3)), ask(5.0, Ask::Kept),
        ],
        "faults": [
            {"fault": "kill", "value": ":all", "begin": 3.0, "end": 4.0, "effects": [{"kill": "n0"}]},
        ],
    });
    let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
    let test = Test::new(Keeping).schedule(schedule.clone());
    let tests = test.run::<Forgetful>();
    let smallest = &tests.smallest().unwrap().schedule;
    assert_eq!((smallest.operations.len(), smallest.faults.len()), (4, 0));

    // On its own, the second loss is a failure.
    let mut killed = schedule;
    killed.operations.drain(..4);
    let tests = Test::new(Keeping).schedule(killed).run::<Forgetful>();
    assert_eq!(tests.count(Validity::False), 1);
}

#[test]
fn seeds_draw_what_a_test_does_not_set() {
    let drawn = |test: Test| {
        let seen = Arc::new(Mutex::new(BTreeMap::new()));
        let runs = Arc::clone(&seen);
        let test = test.judge(move |tested| {
            let schedule = &tested.run.schedule;
            let run = (schedule.concurrency, schedule.settings["latency"].clone());
            runs.lock().unwrap().insert(tested.seed, run);
        });
        let test = test.time_limit(secs(2)).seeds(0..20);
        test.run_with(|_| EchoNode::default()).assert_valid();
        Arc::try_unwrap(seen).unwrap().into_inner().unwrap()
    };
    let test = || Test::new(workloads::Echo).nodes(2);
    let runs = drawn(test());
    let clients: BTreeSet<usize> = runs.values().map(|(clients, _)| *clients).collect();
    assert_eq!(clients, BTreeSet::from([2, 4, 8]));
    let latencies: BTreeSet<&String> = runs.values().map(|(_, latency)| latency).collect();
    assert!(latencies.len() > 10, "{latencies:?}");
    assert_eq!(drawn(test()), runs);

    let set = drawn(test().concurrency(3).latency(Latency::default()));
    assert!(
        set.values().all(|run| run.0 == 3 && run.1 == "0"),
        "{set:?}"
    );
}

#[test]
fn unique_ids_draw_their_turn_latency_like_other_workloads() {
    let (sender, latencies) = std::sync::mpsc::channel();
    let test = Test::new(workloads::UniqueIds).judge(move |tested| {
        sender
            .send(tested.run.schedule.settings["turn-latency"].clone())
            .unwrap();
    });
    // The node lacks the handler, so each seed needs a test of its own.
    for seed in 0..12 {
        let test = test
            .clone()
            .time_limit(secs(1))
            .shrink(secs(0))
            .seeds([seed]);
        assert!(test.run::<EchoNode>().refused().is_some());
    }
    let latencies: BTreeSet<String> = latencies.try_iter().collect();
    assert_eq!(Vec::from_iter(latencies), ["10", "2", "5"]);
}
