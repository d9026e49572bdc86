//! Runs workloads against nodes in this process with the public type `Test`.

mod after_main_phase;
mod disks;
mod exhaustive;
mod failing;
mod inconclusive;
mod invariants;
mod isolation;
mod judge;
mod last_turn;
mod record;
mod shapes;
mod small;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{UnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::checker::{Availability, Model, linearizable};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Duplicate, Kill, Loss, OneMessage, Partition, Pause, Skew, Slow};
use glomer_test::history::OpType;
use glomer_test::history::typed::TypedHistory;
use glomer_test::verdict::{Validity, Verdict};
use glomer_test::workloads::{self, Client, GCounter, LinKv, OpContext, UniqueIds, Workload};
use glomer_test::{Test, Tested};
use serde::{Deserialize, Serialize};

/// A store on `n0`. With `each`, every node has its own store, which is not linearizable.
#[derive(Default)]
struct Store {
    each: bool,
    values: BTreeMap<u64, u64>,
}

const PRIMARY: &str = "n0";

impl Store {
    fn is_primary(store: &Shared<Store>, cx: &Context) -> bool {
        cx.node_id() == PRIMARY || store.with(|store| store.each)
    }

    fn get(&self, key: u64) -> Result<u64, Error> {
        let value = self.values.get(&key).copied();
        value.ok_or_else(|| Error::key_does_not_exist("not here"))
    }
}

#[handler("read", reply = "value")]
async fn read(store: &Shared<Store>, cx: &Context, key: u64) -> Result<u64, Error> {
    if Store::is_primary(store, cx) {
        store.with(|store| store.get(key))
    } else {
        cx.rpc(PRIMARY, Read { key }).await
    }
}

#[handler("write")]
async fn write(store: &Shared<Store>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    if Store::is_primary(store, cx) {
        store.with(|store| store.values.insert(key, value));
        Ok(())
    } else {
        cx.rpc(PRIMARY, Write { key, value }).await
    }
}

#[handler("cas")]
async fn cas(
    store: &Shared<Store>,
    cx: &Context,
    key: u64,
    from: u64,
    to: u64,
) -> Result<(), Error> {
    if !Store::is_primary(store, cx) {
        return cx.rpc(PRIMARY, Cas { key, from, to }).await;
    }
    store.with(|store| {
        if store.get(key)? != from {
            return Err(Error::precondition_failed("it changed"));
        }
        store.values.insert(key, to);
        Ok(())
    })
}

/// A proxy for the primary node, with a state of another type.
mod front {
    use super::{Cas, PRIMARY, Read, Write};
    use glomer_runtime::prelude::*;

    #[derive(Default)]
    pub(crate) struct Front;

    #[handler("read", reply = "value", message = AskRead)]
    async fn read(_: &Shared<Front>, cx: &Context, key: u64) -> Result<u64, Error> {
        cx.rpc(PRIMARY, Read { key }).await
    }

    #[handler("write", message = AskWrite)]
    async fn write(_: &Shared<Front>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
        cx.rpc(PRIMARY, Write { key, value }).await
    }

    #[handler("cas", message = AskCas)]
    async fn cas(
        _: &Shared<Front>,
        cx: &Context,
        key: u64,
        from: u64,
        to: u64,
    ) -> Result<(), Error> {
        cx.rpc(PRIMARY, Cas { key, from, to }).await
    }
}

fn lin_kv() -> Test {
    Test::new(LinKv::default())
        .nodes(3)
        .rate(100.0)
        .latency(Latency::exponential(ms(5)))
        .time_limit(secs(10))
        .seeds(0..10)
}

fn faulty_lin_kv() -> Test {
    lin_kv().nemesis_interval(secs(2))
}

/// Returns the warnings of a test, and the reason why it fails.
fn complaints(tests: glomer_test::Tests) -> String {
    let warnings = tests.warnings().join("\n");
    let failure = std::panic::catch_unwind(move || tests.assert_valid()).err();
    let failure = failure.map(|text| *text.downcast::<String>().unwrap());
    warnings + &failure.unwrap_or_default()
}

/// Returns the message of a panic.
fn panic_message(f: impl FnOnce() + UnwindSafe) -> String {
    let payload = catch_unwind(f).unwrap_err();
    match payload.downcast::<String>() {
        Ok(text) => *text,
        Err(payload) => payload.downcast::<&str>().unwrap().to_string(),
    }
}

#[test]
fn a_correct_node_is_valid_under_faults() {
    faulty_lin_kv()
        .nemesis((Partition, Loss, Slow, Pause, Skew))
        .run::<Store>()
        .assert_valid();
}

#[test]
fn a_fault_can_drop_or_delay_single_messages() {
    let dropped = AtomicU64::new(0);
    let held = AtomicU64::new(0);
    let dropped = Arc::new(dropped);
    let held = Arc::new(held);
    let run = |fault: OneMessage, count: &Arc<AtomicU64>| {
        let count = count.clone();
        let tests = faulty_lin_kv().nemesis(fault).judge(move |tested| {
            let hits = tested.run.hits.dropped;
            // Ten seconds have at most five faults.
            assert!(hits <= 5, "{hits} messages were dropped");
            count.fetch_add(hits, Ordering::Relaxed);
        });
        tests.run::<Store>().assert_valid();
    };
    run(OneMessage::dropped("write").between("n1", "n0"), &dropped);
    run(OneMessage::held("read"), &held);
    assert!(dropped.load(Ordering::Relaxed) >= 10);
    assert_eq!(held.load(Ordering::Relaxed), 0);
}

#[test]
fn a_schedule_drops_the_same_single_messages_again() {
    let first = Arc::new(Mutex::new(None));
    let test = || {
        faulty_lin_kv()
            .seeds([3])
            .nemesis(OneMessage::dropped("write").between("n1", "n0"))
    };
    let seen = first.clone();
    let tests = test().judge(move |tested| {
        let run = &tested.run;
        *seen.lock().unwrap() = Some((run.schedule.clone(), run.hits));
    });
    tests.run::<Store>().assert_valid();
    let (schedule, hits) = first.lock().unwrap().take().unwrap();
    assert!(hits.dropped > 0);
    let again = test().schedule(schedule);
    let again = again.judge(move |tested| assert_eq!(tested.run.hits, hits));
    again.run::<Store>().assert_valid();
}

/// A duplicated write takes effect twice, possibly after another write.
#[test]
fn a_mistake_that_needs_duplicated_messages_is_found() {
    let tests = faulty_lin_kv()
        .nemesis(Duplicate)
        .shrink(secs(0))
        .run::<Store>();
    assert_eq!(tests.refused().unwrap().validity(), Validity::False);
}

#[test]
fn nodes_may_have_states_of_different_types() {
    lin_kv()
        .run_programs(|node| {
            if node == 0 {
                Program::of::<Store>()
            } else {
                Program::of::<front::Front>()
            }
        })
        .assert_valid();
}

#[test]
fn a_failure_names_the_smallest_seed_and_a_command_that_repeats_it() {
    let each = || {
        lin_kv().run_with(|_| Store {
            each: true,
            ..Store::default()
        })
    };
    let tests = each();
    let tested = tests.refused().unwrap();
    assert_eq!((tested.seed, tested.validity()), (0, Validity::False));
    assert_eq!(tests.count(Validity::True), 0);
    let text = panic_message(move || each().assert_valid());
    for part in [
        "lin-kv is invalid with seed 0, the smallest seed that fails: ",
        " invalid",
        "\nSmallest run: ",
        "To repeat this run: GLOMER_SEED=0 cargo test -p glomer-test \
         in_process::a_failure_names_the_smallest_seed_and_a_command_that_repeats_it",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

// An echo node.

#[derive(Default)]
struct EchoNode {
    heard: u64,
    /// The number of the message at which the node panics.
    fails_at: u64,
}

#[handler("echo", reply = "echo")]
fn echo(state: &mut EchoNode, echo: serde_json::Value) -> serde_json::Value {
    state.heard += 1;
    assert!(state.heard != state.fails_at, "too much to repeat");
    echo
}

fn echo_test() -> Test {
    Test::new(workloads::Echo)
        .nodes(2)
        .rate(50.0)
        .time_limit(secs(2))
        .seeds(0..4)
}

fn fragile(_: &glomer_runtime::Init) -> EchoNode {
    EchoNode {
        fails_at: 7,
        ..EchoNode::default()
    }
}

#[test]
fn a_panic_fails_the_test_unless_tolerated() {
    let text = panic_message(|| echo_test().run_with(fragile).assert_valid());
    for part in [
        " reported an error: ",
        "handler `echo` at glomer-test/tests/it/in_process/mod.rs:",
        ": too much to repeat",
        "`.tolerate_panics()`",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
    let tests = echo_test().tolerate_panics().run_with(fragile);
    tests.assert_valid();
}

#[derive(Default)]
struct Mute;

#[handler("echo", reply = "echo", message = Unheard)]
async fn unheard(_: &Shared<Mute>, cx: &Context, echo: serde_json::Value) -> serde_json::Value {
    cx.sleep(secs(3600)).await;
    echo
}

#[test]
fn a_run_without_replies_fails_and_is_unknown_without_probes() {
    let tests = echo_test().run::<Mute>();
    assert_eq!(tests.refused().unwrap().validity(), Validity::False);
    let tests = echo_test().tolerate_unknown().run::<Mute>();
    assert_eq!(tests.refused().unwrap().validity(), Validity::False);

    let echo_test = || echo_test().probes(false);
    let tests = echo_test().run::<Mute>();
    assert_eq!(tests.refused().unwrap().validity(), Validity::Unknown);
    let text = panic_message(|| echo_test().run::<Mute>().assert_valid());
    assert!(text.contains("echo is unknown with seed 0, the smallest"));
    assert!(
        text.contains("no `echo` succeeded in any of the 4 runs"),
        "{text}"
    );
    let text = panic_message(|| echo_test().seeds([]).run::<EchoNode>().assert_valid());
    assert!(text.starts_with("no run was valid"), "{text}");
    let tests = echo_test().tolerate_unknown().run::<Mute>();
    assert!(tests.refused().is_none());
    assert_eq!(tests.count(Validity::Unknown), 4);
    let text = panic_message(move || tests.assert_valid());
    assert!(
        text.ends_with("4 runs: 0 valid, 0 invalid, 4 unknown"),
        "{text}"
    );
}

struct Unread;

#[handler("add", message = AddUnread)]
fn add_unread(_: &Unread, delta: i64) {}

#[handler("read", message = ReadUnread)]
fn read_unread(_: &Unread) -> Result<(), Error> {
    Err(Error::abort("not now"))
}

/// `glomer test` reports such a run as invalid, as Maelstrom does.
#[test]
fn a_function_that_never_succeeds_is_not_valid() {
    let counted = || Test::new(GCounter).time_limit(secs(5)).seeds(0..2);
    let tests = counted().run_with(|_| Unread);
    assert_eq!(tests.refused().unwrap().validity(), Validity::False);
    let refused = tests.refused().unwrap();
    let ops = refused.run.history.client_ops();
    let served = ops.filter(|op| op.kind == OpType::Ok).map(|op| &*op.f);
    assert_eq!(BTreeSet::from_iter(served), ["add"].into());
    let headlines = Vec::from_iter(refused.reasons().map(|reason| reason.headline()));
    // The first reason quotes the error of the stuck nodes.
    assert_eq!(headlines[1..], ["no `read` succeeded"]);
    let text = panic_message(move || tests.assert_valid());
    assert!(
        text.contains("keep answering `read` with error 14"),
        "{text}"
    );
}

/// Rejects every other request.
#[derive(Default)]
struct Unreliable {
    asked: u64,
}

#[handler("nod")]
fn nod(state: &mut Unreliable) -> Result<(), Error> {
    state.asked += 1;
    if state.asked.is_multiple_of(2) {
        return Err(Error::abort("not now"));
    }
    Ok(())
}

/// A workload that requires a high availability.
#[derive(Clone)]
struct Nods;

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
enum Op {
    Nod,
}

impl Workload for Nods {
    const NAME: &'static str = "nods";
    const ABOUT: &'static str = "Clients nod";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Nod)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<(), Error> {
        client.call(Nod {}).await
    }

    fn availability(&self) -> Option<Availability> {
        Some(Availability::Fraction(0.9))
    }

    fn check(&self, _: &TypedHistory<Op, ()>) -> Verdict {
        Verdict::new(true)
    }
}

#[test]
fn a_test_can_override_the_availability_of_its_workload() {
    let nods = || Test::new(Nods).time_limit(secs(5)).seeds(0..2);
    let text = panic_message(move || nods().run::<Unreliable>().assert_valid());
    assert!(text.contains("too few operations succeeded"), "{text}");
    let little = Availability::Fraction(0.4);
    nods()
        .availability(little)
        .run::<Unreliable>()
        .assert_valid();
}

/// Returns the duration of each operation.
fn durations(tested: &Tested) -> Vec<i64> {
    let pairs = tested.run.history.pairs().into_iter();
    let ended = pairs.filter_map(|(begin, end)| Some(end?.time - begin.time));
    ended.collect()
}

#[test]
fn the_turn_latency_makes_operations_overlap() {
    let judged = |most: Duration| {
        let test = echo_test().concurrency(10).turn_latency(most);
        test.judge(move |tested| {
            let most = most.as_nanos() as i64;
            let durations = durations(tested);
            assert!(durations.len() > 50);
            assert!(durations.iter().all(|span| (0..=most).contains(span)));
            assert!(durations.iter().any(|span| *span * 2 >= most));
        })
    };
    for most in [ms(0), ms(2), ms(40)] {
        judged(most).run::<EchoNode>().assert_valid();
    }
    let text = panic_message(|| {
        let test = echo_test().judge(|tested| assert!(tested.seed < 3, "too big a seed"));
        test.run::<EchoNode>().assert_valid();
    });
    assert!(
        text.starts_with("echo is invalid with seed 3, the smallest"),
        "{text}"
    );
    assert!(
        text.contains("\nWhy: too big a seed (a check of the test at "),
        "{text}"
    );
}

#[test]
fn the_same_seed_gives_the_same_run() {
    let run = || {
        let tests = faulty_lin_kv()
            .nemesis((Partition, Kill, Loss, Skew))
            .seeds([5])
            .judge(|_| panic!("the test needs a failing run"))
            .shrink(Duration::ZERO)
            .run::<Store>();
        let Tested { run, results, .. } = tests.refused().unwrap();
        (run.history.to_edn(), results.map.to_string())
    };
    let first = run();
    assert_eq!(first, run());
    assert!(first.0.contains(":kill"), "{}", first.0);
}

// A node that sends each new value to its peers once, without retries.

#[derive(Default)]
struct Flood {
    messages: BTreeSet<u64>,
}

#[handler("broadcast")]
fn broadcast(state: &mut Flood, cx: &Context, message: u64) {
    if state.messages.insert(message) {
        for peer in cx.peers() {
            cx.send(peer, Broadcast { message });
        }
    }
}

#[handler("read", reply = "messages", message = ReadAll)]
fn read_all(state: &Flood) -> BTreeSet<u64> {
    state.messages.clone()
}

#[handler("topology")]
fn topology(_: &Flood, topology: serde_json::Value) {
    drop(topology);
}

fn flood() -> Test {
    calm_flood().nemesis(Partition)
}

fn calm_flood() -> Test {
    Test::new(workloads::Broadcast::default())
        .latency(Latency::exponential(ms(20)))
        .rate(10.0)
        .time_limit(secs(20))
}

#[test]
fn a_failing_run_is_shrunk_and_its_schedule_fails_again() {
    let tests = flood().run::<Flood>();
    let whole = tests.refused().unwrap().run.schedule.clone();
    assert!(whole.operations.len() > 100, "{}", whole.size());
    let smallest = tests.smallest().unwrap();
    let schedule = smallest.schedule.clone();
    assert!(smallest.is_smallest);
    // Only a broadcast to one side of the partition remains.
    let asked: Vec<&str> = schedule.operations.iter().map(|op| &*op.f).collect();
    let faults = schedule.faults.iter();
    assert_eq!((asked.as_slice(), faults.count()), (&["broadcast"][..], 1));
    // So does its trigger, and no other.
    let triggers = Vec::from_iter(schedule.triggers.iter().map(|write| write.start));
    assert_eq!(triggers, [schedule.operations[0].at]);
    assert_eq!(schedule.nodes.len(), 2, "{schedule:?}");
    let history = smallest.outcome.run.history.clone();

    let json = schedule.to_json().unwrap();
    let schedule = Schedule::from_json(&json).unwrap();
    let again = || flood().schedule(schedule.clone()).run::<Flood>();
    let tested = again();
    let tested = tested.refused().unwrap();
    assert_eq!(tested.validity(), Validity::False);
    assert_eq!(tested.run.history, history);

    let text = panic_message(|| flood().run::<Flood>().assert_valid());
    for part in [
        "\nWhy: value ",
        " → 1 operation, 1 fault",
        " s  partition until ",
        ": dropped by a partition",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

#[test]
fn shrinking_can_be_turned_off() {
    let tests = flood().shrink(Duration::ZERO).run::<Flood>();
    assert!(tests.refused().is_some() && tests.smallest().is_none());
}

#[derive(Default)]
struct Whimsical;

#[handler("generate", reply = "id", message = Whim)]
fn generate(_: &Whimsical) -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let next = NEXT.fetch_add(1, Ordering::Relaxed);
    next / 2 + 1_000 * (next % 2)
}

#[test]
fn a_nondeterministic_failure_is_reported() {
    let ids = || Test::new(UniqueIds).time_limit(secs(10)).seeds([7]);
    let text = panic_message(move || {
        let test = ids().judge(|_| panic!("the test needs a failing run"));
        test.run::<Whimsical>().assert_valid();
    });
    assert!(text.contains("the nodes are not deterministic"), "{text}");
}

#[derive(Default)]
struct PingPong;

#[handler("echo", reply = "echo", message = Ball)]
fn ball(_: &PingPong, cx: &Context, echo: serde_json::Value) -> serde_json::Value {
    for peer in cx.peers() {
        cx.send(peer, Ball { echo: echo.clone() });
    }
    echo
}

#[test]
fn endless_messages_without_latency_are_reported() {
    let storm = || {
        let test = echo_test().latency(Latency::default());
        let test = test.turn_latency(ms(0)).shrink(Duration::ZERO);
        test.run::<PingPong>()
    };
    let text = panic_message(move || storm().assert_valid());
    assert!(
        text.contains("time stands still: n0, n1 send messages without end"),
        "{text}"
    );
}

#[test]
fn options_apply_to_the_run() {
    let few = echo_test()
        .availability(Availability::Fraction(0.5))
        .nemesis(Loss)
        .p_loss(0.2)
        .judge(|tested| {
            let ops = tested.run.history.client_ops();
            let count = ops.filter(|op| op.kind == OpType::Invoke).count();
            assert!((50..200).contains(&count), "{count}");
        });
    few.run::<EchoNode>().assert_valid();
    let text = panic_message(|| drop(lin_kv().concurrency(5).run::<Store>()));
    assert!(
        text.contains("lin-kv cannot run with this setting: "),
        "{text}"
    );
}
