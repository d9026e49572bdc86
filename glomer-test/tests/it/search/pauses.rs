//! The order of messages after a pause, and rounds of pauses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::edn::Edn;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, Partition, Pause};
use serde_json::{Value, json};

use super::{echoes, per_run};

/// Sends the time to its peers, and keeps what it receives in order.
#[derive(Default)]
struct Listening(Vec<(String, Duration)>);

#[every("100ms")]
fn tell_time(_: &Listening, cx: &Context) {
    for peer in cx.peers() {
        cx.send(peer, Stamp { sent: cx.now() });
    }
}

#[handler("stamp")]
fn stamp(node: &mut Listening, cx: &Context, sent: Duration) {
    node.0.push((cx.sender().to_owned(), sent));
}

#[handler("echo", reply = "echo")]
fn echo(_: &Listening, echo: Value) -> Value {
    echo
}

/// Returns the replay of a schedule that pauses n0 for two seconds.
fn paused(seed: u64, value: &str) -> Test {
    let pause = json!({"fault": "pause", "value": value, "begin": 0.5, "end": 2.5, "effects": [{"pause": "n0"}]});
    let schedule = json!({
        "version": 1, "workload": "echo", "seed": seed, "nodes": ["n0", "n1", "n2"], "concurrency": 3,
        "time-limit": 3.0, "faults": [pause],
        "operations": [{"thread": 1, "at": 0.1, "f": "echo", "value": "\"a\""}],
    });
    let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
    steady().seeds([seed]).schedule(schedule)
}

fn steady() -> Test {
    echoes().latency(Latency::constant(ms(10)))
}

/// Returns the messages that each node handled in a single run.
fn handled(test: Test) -> Vec<Vec<(String, Duration)>> {
    let lists = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&lists);
    let test = test.eventually(move |nodes: &BTreeMap<&str, &Listening>| {
        *seen.lock().unwrap() = nodes.values().map(|node| node.0.clone()).collect();
    });
    test.run::<Listening>().assert_valid();
    std::mem::take(&mut *lists.lock().unwrap())
}

/// Returns whether a message came after one that was sent much later.
fn is_shuffled(messages: &[(String, Duration)]) -> bool {
    let mut pairs = messages.windows(2);
    pairs.any(|pair| pair[0].1 > pair[1].1 + ms(500))
}

#[test]
fn after_a_pause_only_each_link_keeps_its_order() {
    let mut first_senders = BTreeSet::new();
    let mut shuffled = 0;
    for seed in 0..12 {
        let any_order = paused(seed, "#glomer/timing {:target :one, :any-order? true}");
        let messages = handled(any_order).remove(0);
        let mut in_order = handled(paused(seed, ":one")).remove(0);
        assert!(!is_shuffled(&in_order), "seed {seed}");
        shuffled += usize::from(is_shuffled(&messages));
        let mut held = messages.iter().filter(|(_, sent)| *sent > secs(1));
        first_senders.extend(held.next().map(|(sender, _)| sender.clone()));

        // The sort is stable, so it keeps the order of each link.
        let mut by_link = messages;
        by_link.sort_by_key(|(sender, _)| sender.clone());
        in_order.sort_by_key(|(sender, _)| sender.clone());
        assert_eq!(by_link, in_order, "seed {seed}");
    }
    assert!(shuffled >= 6, "{shuffled}");
    assert_eq!(first_senders.len(), 2);
}

#[test]
fn a_new_run_shuffles_its_links_and_its_schedule_replays_that() {
    let mut shuffled = 0;
    for seed in 0..4 {
        let test = steady().nemesis(Pause).nemesis_interval(secs(2));
        let test = test.time_limit(secs(6)).seeds([seed]);
        let schedules =
            per_run::<Listening, _>(test.clone(), |tested| tested.run.schedule.to_json());
        let json = schedules[0].as_ref().unwrap();

        let original = handled(test.clone());
        let replay = test.schedule(Schedule::from_json(json).unwrap());
        assert_eq!(handled(replay), original, "seed {seed}");
        shuffled += original.iter().filter(|node| is_shuffled(node)).count();
    }
    assert!(shuffled > 0);
}

#[test]
fn a_pause_has_the_same_plain_value_as_in_the_history() {
    let new = steady().nemesis(Pause).nemesis_interval(secs(1));
    let tagged = paused(0, "#glomer/timing {:target :one, :any-order? true}");
    for test in [new, tagged] {
        let runs = per_run::<Listening, _>(test, |tested| tested.run.schedule.faults.clone());
        let mut pauses = runs.concat();
        pauses.retain(|entry| entry.fault == "pause");
        assert!(!pauses.is_empty());
        assert!(
            pauses
                .iter()
                .all(|pause| !matches!(pause.value, Edn::Tagged(..))),
            "{pauses:?}"
        );
    }
}

#[test]
fn the_replay_of_an_old_pause_keeps_its_order() {
    let schedules =
        per_run::<Listening, _>(paused(0, ":one"), |tested| tested.run.schedule.to_json());
    let json = schedules[0].as_ref().unwrap();
    assert!(json.contains(r#""shuffles-links":false"#), "{json}");
}

#[test]
fn about_a_tenth_of_the_seeds_pause_in_rounds() {
    let pausing = |test: Test| {
        let runs = per_run::<Listening, _>(test.seeds(0..100), |tested| {
            let has = |name| tested.plan.faults.named(name).is_some();
            let entries = &tested.run.schedule.faults;
            tested.plan.setting.faults_in_rounds
                && !has("partition")
                && entries.iter().any(|entry| entry.fault == "pause")
        });
        runs.into_iter().filter(|pauses| *pauses).count()
    };
    let count = pausing(steady().nemesis(faults::all()));
    assert!((5..=16).contains(&count), "{count}");
    assert!(pausing(steady().nemesis((Partition, Pause))) > 0);
}
