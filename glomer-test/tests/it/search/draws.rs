//! Random draws are keyed by time, and a stored schedule keeps the draws of its version.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::edn::Edn;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Duplicate, Kill, Loss, Pause, TailLatency};
use glomer_test::history::OpType;
use glomer_test::workloads::UniqueIds;

use super::per_run;

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/stored/draws");

/// Its replies show a draw of each stream. The stored histories depend on it, so it must not change.
#[derive(Default)]
struct Drawing {
    ticks: u64,
}

#[every("100ms", jitter = "50ms")]
fn tick(node: &mut Drawing) {
    node.ticks += 1;
}

#[handler("generate", reply = "id")]
async fn generate(node: &Shared<Drawing>, cx: &Context) -> Result<String, Error> {
    let number = cx.rng().next_u64();
    let key = format!("{number}");
    cx.lww_kv().write(&key, 1).await?;
    let seen: u64 = cx.lww_kv().read_or(&key, 0).await?;
    cx.disk().put("last", &number);
    let ticks = node.read(|node| node.ticks);
    Ok(format!("{number} {seen} {ticks}"))
}

fn drawing() -> Test {
    let test = Test::new(UniqueIds).nodes(2).concurrency(2);
    test.time_limit(secs(10))
        .rate(3.0)
        .latency(Latency::exponential(ms(5)))
        .turn_latency(ms(2))
        .disk_latency(Latency::exponential(ms(5)))
}

fn with_faults(test: Test) -> Test {
    test.nemesis((Kill, Pause, Loss, Duplicate, TailLatency))
        .nemesis_interval(secs(1))
}

fn schedule_and_history(test: Test) -> (Schedule, String) {
    let mut runs = per_run::<Drawing, _>(test, |tested| {
        (tested.run.schedule.clone(), tested.run.history.to_edn())
    });
    runs.remove(0)
}

fn replay(schedule: Schedule) -> Test {
    drawing().seeds([schedule.seed]).schedule(schedule)
}

/// Returns the time and the value of each reply after this time.
fn replies_after(time: Duration, schedule: Schedule) -> Vec<(i64, Edn)> {
    let mut runs = per_run::<Drawing, _>(replay(schedule), move |tested| {
        let ops = tested.run.history.client_ops();
        ops.filter(|op| op.kind == OpType::Ok && op.time > time.as_nanos() as i64)
            .map(|op| (op.time, op.value.clone()))
            .collect()
    });
    runs.remove(0)
}

#[test]
fn the_removal_of_an_operation_leaves_later_draws_unchanged() {
    for seed in 0..5 {
        let (whole, _) = schedule_and_history(drawing().seeds([seed]));
        let mut smaller = whole.clone();
        let unrelated = smaller.operations.remove(0).at + secs(1);

        let replies = replies_after(unrelated, whole);
        assert!(replies.len() > 15, "seed {seed}");
        assert_eq!(replies_after(unrelated, smaller), replies, "seed {seed}");
    }
}

#[test]
fn a_restart_draws_new_numbers_that_no_earlier_restart_changes() {
    let kill = |at: u64| {
        format!(
            r#"{{"fault":"kill","value":":one","begin":{at},"end":{at}.5,"effects":[{{"kill":"n0"}}]}}"#
        )
    };
    let generate = |at: u64| format!(r#"{{"thread":0,"at":{at},"f":"generate","value":"nil"}}"#);
    let numbers = |kills: &[u64]| -> Vec<Edn> {
        let kills: Vec<String> = kills.iter().copied().map(kill).collect();
        let json = format!(
            r#"{{"version":12,"workload":"unique-ids","seed":1,"nodes":["n0"],"concurrency":1,"time-limit":6,
                "operations":[{},{}],"faults":[{}]}}"#,
            generate(2),
            generate(4),
            kills.join(",")
        );
        let schedule = Schedule::from_json(&json).unwrap();
        // Without a turn latency, both operations come at the same time on the node's clock.
        let test = Test::new(UniqueIds).turn_latency(ms(0)).seeds([1]);
        let mut runs = per_run::<Drawing, _>(test.schedule(schedule), |tested| {
            let ops = tested.run.history.client_ops();
            let replies = ops.filter(|op| op.kind == OpType::Ok);
            replies.map(|op| op.value.clone()).collect()
        });
        runs.remove(0)
    };

    let both = numbers(&[1, 3]);
    let first_words = both.iter().map(|id| id.name().unwrap().split(' ').next());
    assert_eq!(first_words.collect::<BTreeSet<_>>().len(), 2, "{both:?}");
    assert_eq!(numbers(&[3])[1], both[1]);
}

#[test]
fn a_new_schedule_replays_its_run_in_each_of_its_forms() {
    let (schedule, history) = schedule_and_history(with_faults(drawing()).seeds([1]));
    let from_file = Schedule::from_json(&schedule.to_json().unwrap()).unwrap();
    let from_serde = serde_json::from_value(serde_json::to_value(&schedule).unwrap()).unwrap();
    let mut edited = schedule.clone();
    edited.settings.insert("rate".to_owned(), "3".to_owned());
    for form in [schedule, from_file, from_serde, edited] {
        assert_eq!(schedule_and_history(replay(form)).1, history);
    }
}

#[test]
fn a_stored_schedule_and_that_of_its_replay_give_the_stored_history() {
    for version in [11, 12] {
        let file = |name: &str| format!("{STORED}/schedule-{version}/{name}");
        let stored = Schedule::open(file("schedule.json")).unwrap();
        let expected = fs::read_to_string(file("history.edn")).unwrap();

        let (recorded, history) = schedule_and_history(replay(stored));
        assert_eq!(history, expected, "version {version}");
        let recorded = Schedule::from_json(&recorded.to_json().unwrap()).unwrap();
        assert_eq!(schedule_and_history(replay(recorded)).1, expected);
    }
}
