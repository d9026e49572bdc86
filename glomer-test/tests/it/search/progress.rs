//! `eventually` and `require_progress`: what must hold after the faults.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{LinkKind, Partition};
use glomer_test::workloads::{LinKv, TxnListAppend};
use serde_json::{Value, json};

use super::{echoes, failure};

/// Forwards requests to the service `lin-kv`, and counts the beats of n0.
#[derive(Debug, Default)]
struct Proxy {
    /// Whether the node stops for good after it missed a beat.
    gives_up: bool,
    beat: u64,
    has_given_up: bool,
}

#[every("200ms")]
fn tick(proxy: &mut Proxy, cx: &Context) {
    if cx.node_id() == "n0" {
        proxy.beat += 1;
        for peer in cx.peers() {
            cx.send(peer, Beat { beat: proxy.beat });
        }
    }
}

#[handler("beat")]
fn beat(proxy: &mut Proxy, beat: u64) {
    proxy.has_given_up |= proxy.gives_up && beat > proxy.beat + 1;
    if !proxy.has_given_up {
        proxy.beat = beat;
    }
}

fn available(proxy: &Shared<Proxy>) -> Result<(), Error> {
    if proxy.with(|proxy| proxy.has_given_up) {
        Err(Error::temporarily_unavailable("no leader"))
    } else {
        Ok(())
    }
}

#[handler("read", reply = "value")]
async fn read(proxy: &Shared<Proxy>, cx: &Context, key: Value) -> Result<Value, Error> {
    available(proxy)?;
    cx.lin_kv().read(key).await
}

#[handler("write")]
async fn write(_: &Shared<Proxy>, cx: &Context, key: Value, value: Value) -> Result<(), Error> {
    cx.lin_kv().write(key, value).await
}

#[handler("cas")]
async fn cas(
    _: &Shared<Proxy>,
    cx: &Context,
    key: Value,
    from: Value,
    to: Value,
) -> Result<(), Error> {
    cx.lin_kv().cas(key, from, to).await
}

#[handler("echo", reply = "echo")]
fn echo(_: &Proxy, echo: Value) -> Value {
    echo
}

fn giving_up(_: &glomer_runtime::Init) -> Proxy {
    Proxy {
        gives_up: true,
        ..Proxy::default()
    }
}

fn partitioned(test: Test) -> Test {
    let test = test.nodes(3).time_limit(secs(4)).recovery_time(secs(2));
    let test = test.latency(Latency::constant(ms(5))).seeds(0..3);
    test.nemesis(Partition).nemesis_interval(secs(1))
}

#[test]
fn probes_give_the_recovery_time_an_effect() {
    let test = partitioned(Test::new(LinKv::default())).rate(30.0);
    let warns = |test: Test| {
        let warnings = test.tolerate_unknown().run::<Proxy>().warnings().join("\n");
        warnings.contains("has no effect on the workload lin-kv")
    };
    assert!(warns(test.clone().probes(false)));
    assert!(!warns(test.clone()));
    assert!(!warns(test.require_progress()));
}

#[test]
fn a_node_that_stays_unavailable_fails_only_if_progress_is_required() {
    let test = partitioned(Test::new(LinKv::default())).rate(30.0);
    assert!(
        test.clone()
            .tolerate_unknown()
            .run_with(giving_up)
            .refused()
            .is_none()
    );

    let tests = test.clone().require_progress().run_with(giving_up);
    assert_eq!(
        tests.smallest().unwrap().schedule.size(),
        "0 operations, 1 fault"
    );
    let text = failure(tests);
    assert!(text.contains("Why: n1 is stuck on `read`."), "{text}");
    assert!(
        text.contains("On a healed network, n1's client tried "),
        "{text}"
    );

    test.require_progress().run::<Proxy>().assert_valid();
}

#[test]
fn a_replay_takes_the_links_and_the_progress_of_its_schedule() {
    let test = Test::new(LinKv::default()).nodes(1).rate(30.0);
    let test = test.time_limit(secs(1)).seeds([0]).tolerate_unknown();
    let tests = test.judge(|_| panic!("keep the run")).shrink(secs(0));
    let tests = tests.run::<Proxy>();
    let mut schedule = tests.refused().unwrap().run.schedule.clone();
    schedule.failed_check = None;
    schedule.settings = [("links", "tcp"), ("require-progress", "true")]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .into();
    let replay = Test::new(LinKv::default()).schedule(schedule);

    let takes_both = replay.clone().judge(|run| {
        assert_eq!(run.plan.setting.links, LinkKind::Tcp);
        assert!(run.plan.setting.requires_progress);
    });
    takes_both.run::<Proxy>().assert_valid();
    let warnings = replay
        .clone()
        .probes(false)
        .run::<Proxy>()
        .warnings()
        .join("\n");
    assert!(
        warnings.contains("without `require_progress`"),
        "{warnings}"
    );

    let replay = replay.links(LinkKind::Tcp).require_progress();
    let warnings = replay.run::<Proxy>().warnings().join("\n");
    assert!(!warnings.contains("was recorded with"), "{warnings}");
}

fn all_follow(states: &BTreeMap<&str, &Proxy>) {
    assert_eq!(states.len(), 3);
    for (node, proxy) in states {
        assert!(proxy.beat + 1 >= states["n0"].beat, "{node} lags behind");
    }
}

#[test]
fn states_are_checked_after_the_recovery_on_a_healed_network() {
    let test = partitioned(echoes()).eventually(all_follow);
    let stormy = test
        .clone()
        .p_loss(0.9)
        .latency(Latency::exponential(ms(300)));
    stormy.run::<Proxy>().assert_valid();

    let text = failure(test.run_with(giving_up));
    assert!(text.contains(" lags behind (`eventually` at "), "{text}");
    assert!(text.contains("has_given_up: true"), "{text}");
}

#[test]
fn the_recovery_begins_after_the_last_slow_message() {
    // On an ordered link, the beats of the healed network wait behind the slow ones.
    let test: Test = echoes().links(LinkKind::Ordered).recovery_time(secs(1));
    let test: Test = test.latency(Latency::constant(secs(20)));
    test.eventually(all_follow).run::<Proxy>().assert_valid();
}

#[test]
fn the_smallest_run_of_a_check_that_counts_nodes_passes_with_correct_nodes() {
    let test: Test = partitioned(echoes()).eventually(|states: &BTreeMap<&str, &Proxy>| {
        let working = states.values().filter(|proxy| !proxy.has_given_up);
        assert!(working.count() == 3, "too few nodes work");
    });
    let tests = test.clone().run_with(giving_up);
    let smallest = tests.smallest().unwrap().schedule.clone();
    assert_eq!(smallest.size(), "0 operations, 1 fault");
    let text: String = failure(tests);
    assert!(!text.contains("performed no operation"), "{text}");
    test.schedule(smallest).run::<Proxy>().assert_valid();
}

#[test]
fn a_failed_check_does_not_blame_the_type_of_the_next_one() {
    let test: Test = partitioned(echoes()).shrink(secs(0));
    let test: Test = test.eventually(all_follow).eventually(all_follow);
    let text: String = failure(test.run_with(giving_up));
    assert!(text.contains(" lags behind "), "{text}");
    assert!(!text.contains("checked no state"), "{text}");
}

#[derive(Default)]
struct Fragile;

#[every("1s")]
fn give_way(_: &Fragile, cx: &Context) {
    cx.end_on_panic();
    assert!(cx.node_id() != "n1" || cx.now() < secs(1), "a bug");
}

#[handler("echo", reply = "echo", message = FragileEcho)]
fn fragile_echo(_: &Fragile, echo: Value) -> Value {
    echo
}

#[test]
fn a_node_that_a_tolerated_panic_ended_gets_a_warning() {
    let test: Test = echoes().tolerate_panics().seeds(0..2);
    let test: Test =
        test.eventually(|states: &BTreeMap<&str, &Fragile>| assert_eq!(states.len(), 2));
    let tests = test.run::<Fragile>();
    let warnings: String = tests.warnings().join("\n");
    assert!(warnings.contains("n1 ended after a panic"), "{warnings}");
    assert!(!warnings.contains("n0 ended"), "{warnings}");
    tests.assert_valid();
}

#[test]
fn a_demand_that_cannot_be_checked_fails() {
    let text = failure(
        echoes()
            .eventually(|_: &BTreeMap<&str, &u8>| {})
            .run::<Proxy>(),
    );
    assert!(
        text.contains("`eventually` takes states of the type `u8`"),
        "{text}"
    );

    let text = failure(echoes().probes(false).require_progress().run::<Proxy>());
    assert!(text.contains("progress needs the probes"), "{text}");
}

#[derive(Default)]
struct Lists(BTreeMap<u64, Vec<Value>>);

#[handler("txn", reply = "txn")]
fn txn(lists: &mut Lists, mut txn: Vec<(String, u64, Value)>) -> Vec<(String, u64, Value)> {
    for (kind, key, value) in &mut txn {
        match kind.as_str() {
            "r" => *value = json!(lists.0.get(key)),
            _ => lists.0.entry(*key).or_default().push(value.clone()),
        }
    }
    txn
}

#[test]
fn probes_of_transactions_cause_no_anomaly_in_a_replay() {
    let test = Test::new(TxnListAppend::default()).nodes(1).rate(20.0);
    let test = test.time_limit(secs(2)).seeds([0]).require_progress();
    let replayed = test.clone();
    test.judge(move |tested| {
        // The probes write new keys, read back the changed ones, read the new ones, and write and read once more.
        let probes = tested.run.history.0.iter().filter(|op| op.is_final);
        let operations = tested.run.schedule.operations.iter();
        let steps = operations.flat_map(|op| op.value.as_seq().unwrap());
        let steps = steps.map(|step| step.as_seq().unwrap());
        let changed =
            BTreeSet::from_iter(steps.filter(|step| !step[2].is_nil()).map(|step| &step[1]));
        assert_eq!(probes.count(), 2 * (changed.len() + 4));
        let replay = replayed.clone().schedule(tested.run.schedule.clone());
        replay.run::<Lists>().assert_valid();
    })
    .run::<Lists>()
    .assert_valid();
}

#[test]
fn data_in_the_message_of_an_assertion_does_not_hinder_shrinking() {
    // The length of each message depends on the run.
    let words = |beat: u64| "x".repeat(beat as usize);
    let test = || partitioned(echoes()).rate(20.0);
    let eventually = test().eventually(move |states: &BTreeMap<&str, &Proxy>| {
        let gave_up = states.values().any(|proxy| proxy.has_given_up);
        assert!(!gave_up, "{}", words(states["n0"].beat));
    });
    let always = test().always(move |turns: &mut u64, turn: &Turn<'_, Proxy>| {
        *turns += 1;
        assert!(!turn.state.has_given_up, "{}", words(*turns));
    });
    for test in [eventually, always] {
        let tests = test.run_with(giving_up);
        let smallest = &tests.smallest().unwrap().schedule;
        assert_eq!((smallest.operations.len(), smallest.faults.len()), (0, 1));
    }
}
