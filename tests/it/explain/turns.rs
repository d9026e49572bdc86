//! The general rules of an explanation lead to the faulty handler: the turns, confirmed causes, and the cited key.

use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::workloads::{GCounter, GSet, Kafka, LinKv, UniqueIds};
use glomer_test_support::{Sandbox, in_one_line};
use serde_json::json;

use crate::GLOMER;
use crate::output::{failure, first_reason};

/// Returns the source location of the line of this file that has only this attribute.
fn location(attribute: &str) -> String {
    let mut lines = include_str!("turns.rs").lines();
    format!(
        "{}:{}",
        file!(),
        lines.position(|line| line.trim() == attribute).unwrap() + 1
    )
}

/// Returns a schedule for two nodes with these operations, one each second from the first on.
pub(super) fn schedule(
    workload: &str,
    operations: &[(usize, &str, &str)],
    faults: serde_json::Value,
) -> Schedule {
    let planned = (1..).zip(operations).map(
        |(at, (thread, f, value))| json!({"thread": thread, "at": at, "f": f, "value": value}),
    );
    let schedule = json!({
        "version": 1, "workload": workload, "seed": 1, "nodes": ["n0", "n1"], "concurrency": 4,
        "time-limit": operations.len() + 1, "operations": Vec::from_iter(planned), "faults": faults
    });
    Schedule::from_json(&schedule.to_string()).unwrap()
}

mod overwriting {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        counts: BTreeMap<String, u64>,
        ticks: u64,
    }

    #[every("100ms")]
    fn tick(state: &mut State) {
        state.ticks += 1;
    }

    #[handler("add")]
    fn add(state: &mut State, cx: &Context, delta: u64) {
        state.counts.insert(cx.node_id().into(), delta);
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> u64 {
        state.counts.values().sum()
    }

    #[every("500ms")]
    fn gossip(state: &State, cx: &Context) {
        if let Some(&count) = state.counts.get(cx.node_id()) {
            cx.peers().for_each(|peer| cx.send(peer, Merge { count }));
        }
    }

    #[handler("merge")]
    fn merge(state: &mut State, cx: &Context, count: u64) {
        state.counts.insert(cx.sender().into(), count);
    }
}

#[test]
fn turns_replace_the_diagram_of_a_counter_and_are_stored() {
    let additions = schedule("g-counter", &[(0, "add", "1"), (0, "add", "3")], json!([]));
    let text = failure(
        Test::new(GCounter)
            .schedule(additions)
            .shrink(secs(0))
            .run::<overwriting::State>(),
    );
    let turns =
        &text[text.find("What the nodes did").expect(&text)..text.find("\n\nWhy: ").unwrap()];
    assert!(turns.contains(&location(r#"#[handler("add")]"#)), "{text}");
    assert!(!text.contains('●'), "{text}");
    insta::assert_snapshot!(turns);

    let (_, rest) = text.split_once("Report: ").unwrap();
    let (_, explained) = Sandbox::new(GLOMER).glomer(&format!(
        "explain {}",
        rest.split_once("/index.html").unwrap().0
    ));
    assert!(explained.contains(turns), "{explained}");
}

mod silent {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State(Vec<u64>);

    #[handler("add")]
    fn add(state: &mut State, element: u64) {
        state.0.push(element);
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> Vec<u64> {
        state.0.clone()
    }

    #[every("700ms")]
    fn spread(_: &State) {}
}

#[test]
fn a_trail_that_never_reaches_the_reader_gets_the_idle_timer() {
    let addition = schedule("g-set", &[(0, "add", "5")], json!([]));
    let text = failure(
        Test::new(GSet::default())
            .schedule(addition)
            .shrink(secs(0))
            .run::<silent::State>(),
    );
    assert!(text.contains(&location(r#"#[every("700ms")]"#)), "{text}");
    assert!(text.contains("n0 put it into"), "{text}");
}

mod retrying {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("add")]
    async fn add(_: &Shared<State>, cx: &Context, delta: u64) -> Result<(), Error> {
        loop {
            let old: u64 = cx.lin_kv().read_or("sum", 0).await?;
            if cx
                .lin_kv()
                .cas_or_create("sum", old, old + delta)
                .await
                .is_ok()
            {
                return Ok(());
            }
        }
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
        cx.lin_kv().read_or("sum", 0).await
    }
}

#[test]
fn an_impossible_sum_shrinks_to_the_cas_that_timed_out() {
    // The reply to the first `cas` is lost. The last addition has an unknown outcome, which excuses the final reads.
    let operations = [
        (0, "add", "2"),
        (2, "add", "0"),
        (2, "add", "0"),
        (2, "read", "nil"),
        (1, "add", "2"),
    ];
    let loss = |begin: f64| json!({"fault": "loss", "value": "nil", "begin": begin, "end": begin + 0.1, "effects": [{"loss": 1.0}]});
    let schedule = schedule("g-counter", &operations, json!([loss(1.25), loss(4.95)]));
    let tests = Test::new(GCounter)
        .schedule(schedule)
        .latency(Latency::constant(ms(100)))
        .run::<retrying::State>();
    let whole = tests.refused().unwrap().reasons().next().unwrap().kind();
    assert_eq!(whole, "a read returned an impossible sum");
    let text = in_one_line(&failure(tests));
    assert!(
        text.contains("→ 1 operation,") && text.contains("But lin-kv handled it"),
        "{text}"
    );
}

mod leasing {
    use glomer_runtime::prelude::*;

    /// n1 serves from a lease that n0 must get, and n0 must have heard of it.
    #[derive(Debug, Default)]
    pub(super) struct State {
        pub(super) has_lease: bool,
        pub(super) knows_peer: bool,
    }

    #[handler("init")]
    fn init(_: &State, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Hello {}));
    }

    #[handler("hello")]
    fn hello(state: &mut State) {
        state.knows_peer = true;
    }

    #[handler("generate", reply = "id")]
    async fn generate(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
        if cx.node_id() == "n1" && !cx.rpc("n0", Ask {}).await? {
            return Err(Error::temporarily_unavailable("no lease"));
        }
        Ok(cx.rng().next_u64())
    }

    #[handler("ask", reply = "granted")]
    fn ask(state: &State) -> bool {
        state.has_lease && state.knows_peer
    }
}

fn stuck_on_lease(has_lease: bool, faults: serde_json::Value) -> String {
    let test =
        Test::new(UniqueIds).schedule(schedule("unique-ids", &[(1, "generate", "nil")], faults));
    let program = move |_| {
        Program::with(move |_| leasing::State {
            has_lease,
            knows_peer: false,
        })
    };
    let text = failure(
        test.require_progress()
            .shrink(secs(0))
            .run_programs(program),
    );
    in_one_line(&text[text.find("Why: n1 is stuck").expect(&text)..])
}

#[test]
fn the_restart_of_a_peer_explains_a_stuck_node() {
    let kill = json!([{"fault": "kill", "value": ":one", "begin": 0.3, "end": 0.6, "effects": [{"kill": "n0"}]}]);
    let why = stuck_on_lease(true, kill);
    assert!(
        why.contains("n0 last restarted") && why.contains("`knows_peer` (true → false)"),
        "{why}"
    );
}

mod registers {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;

    /// Whether reads use the registers in `seq-kv`. Otherwise, they return a constant.
    #[derive(Debug)]
    pub(super) struct State(pub(super) bool);

    #[handler("write")]
    async fn write(_: &Shared<State>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
        cx.seq_kv()
            .write("root", BTreeMap::from([(key, value)]))
            .await
    }

    #[handler("read", reply = "value")]
    async fn read(state: &Shared<State>, cx: &Context, key: u64) -> Result<u64, Error> {
        let all: BTreeMap<u64, u64> = cx.seq_kv().read_or("root", BTreeMap::new()).await?;
        let value = all.get(&key).copied().unwrap_or_default();
        Ok(if state.read(|state| state.0) {
            value
        } else {
            99
        })
    }
}

#[test]
fn a_stale_read_of_another_key_is_named_only_if_an_experiment_confirms_it() {
    let mut operations = Vec::from(
        ["[0 1]", "[0 2]", "[0 3]", "[0 4]", "[0 5]", "[0 6]"].map(|value| (0, "write", value)),
    );
    operations.push((1, "read", "[0 nil]"));
    for is_cause in [true, false] {
        let test = Test::new(LinKv::default()).schedule(schedule("lin-kv", &operations, json!([])));
        let tests = test
            .probes(false)
            .shrink(secs(0))
            .run_programs(move |_| Program::with(move |_| registers::State(is_cause)));
        let stale = "seq-kv returned an old value";
        let reason = first_reason(&tests);
        assert_eq!(reason.contains(stale), is_cause, "{reason}");
        let text = failure(tests);
        assert_eq!(text.contains(stale), is_cause, "{text}");
    }
}

mod skipping {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;

    type Offsets = BTreeMap<String, usize>;

    /// Its logs, and whether a poll has skipped the second message of one.
    #[derive(Debug, Default)]
    pub(super) struct State(BTreeMap<String, Vec<u64>>, bool);

    #[handler("send", reply = "offset")]
    fn send(state: &mut State, key: String, msg: u64) -> usize {
        let log = state.0.entry(key).or_default();
        log.push(msg);
        log.len() - 1
    }

    #[handler("poll", reply = "msgs")]
    fn poll(state: &mut State, offsets: Offsets) -> BTreeMap<String, Vec<(usize, u64)>> {
        let polled = offsets.into_iter().map(|(key, from)| {
            let log = state.0.get(&key).cloned().unwrap_or_default();
            let mut messages = Vec::from_iter(log.into_iter().enumerate().skip(from));
            if messages.len() > 2 && !std::mem::replace(&mut state.1, true) {
                messages.remove(1);
            }
            (key, messages)
        });
        polled.collect()
    }

    #[handler("commit_offsets")]
    fn commit_offsets(_: &State, offsets: Offsets) {}

    #[handler("list_committed_offsets", reply = "offsets")]
    fn list_committed_offsets(_: &State, keys: Vec<String>) -> Offsets {
        Offsets::new()
    }
}

#[test]
fn the_trail_of_a_skip_follows_the_skipped_message() {
    let test = Test::new(Kafka::default())
        .nodes(1)
        .concurrency(2)
        .rate(50.0)
        .time_limit(secs(2));
    let tests = test.seeds(1..2).shrink(secs(0)).run::<skipping::State>();
    let why = &tests.refused().unwrap().results.why;
    let skipped = format!("Skipped: {}.", why.trails[0].value);
    assert!(
        why.to_string().contains(&skipped),
        "{why}{}",
        why.trail_lines()
    );
}

#[test]
fn a_forgotten_commit_is_shown_beside_its_read() {
    let test = Test::new(Kafka::default())
        .nodes(1)
        .rate(1.0)
        .time_limit(ms(1))
        .seeds(1..2);
    let text = failure(
        test.require_progress()
            .shrink(secs(0))
            .run::<skipping::State>(),
    );
    assert!(
        text.contains(&location(r#"#[handler("commit_offsets")]"#)),
        "{text}"
    );
}
