//! Law 20: for a Glomer node, `Test` and the command give the same history for a schedule, whichever recorded it.

use std::ops::Range;
use std::sync::mpsc;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, PowerLoss, Skew, TailLatency, Wipe};
use glomer_test::workloads::UniqueIds;
use glomer_test_support::{Sandbox, has_tracer};
use glomer_tests::sleeper::{HABITS, Sleeper};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

/// Returns the schedule and the history of a test's only run.
fn in_test(test: Test, habits: &str) -> (Schedule, String) {
    let (sender, runs) = mpsc::channel();
    let test = test.shrink(secs(0)).judge(move |tested| {
        let history = tested.run.history.to_edn();
        let _ = sender.send((tested.run.schedule.clone(), history));
    });
    let node = |_| {
        let habits = habits.to_owned();
        Program::with(move |_| Sleeper::new(&habits))
    };
    test.run_programs(node).refused();
    runs.try_recv().unwrap()
}

/// Returns the same of a command.
fn in_command(options: &str, habits: &str, schedule: Option<&Schedule>) -> (Schedule, String) {
    let sandbox = Sandbox::new(GLOMER);
    if let Some(schedule) = schedule {
        sandbox.write("run.json", schedule.to_json().unwrap());
    }
    let (code, text) = sandbox.glomer(&format!(
        "test --no-shrink --bin {} {options} -- {habits}",
        bin("sleeper")
    ));
    assert_ne!(code, Some(255), "{text}");
    let schedule = Schedule::from_json(&sandbox.kept("schedule.json")).unwrap();
    (schedule, sandbox.kept("history.edn"))
}

fn replay_in_test(schedule: &Schedule, habits: &str) -> String {
    in_test(Test::new(UniqueIds).schedule(schedule.clone()), habits).1
}

fn replay_in_command(schedule: &Schedule, habits: &str) -> String {
    in_command("--schedule run.json", habits, Some(schedule)).1
}

#[track_caller]
fn assert_same(recorded: &str, replayed: &str, case: &str) {
    let difference = recorded
        .lines()
        .zip(replayed.lines())
        .find(|(left, right)| left != right);
    assert!(recorded == replayed, "{case}: {difference:#?}");
}

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let rng = Rng::seeded(seed);
        let habits: Vec<&str> = HABITS.into_iter().filter(|_| rng.chance(0.7)).collect();
        let habits = format!("has-{}", habits.join("-"));
        let nodes = rng.range(1..4) as usize;
        let sync = *rng.choose(&[None, Some(0), Some(5), Some(40)]).unwrap();
        let case = format!("seed {seed}, {habits}, {nodes} nodes, syncs of {sync:?} ms");

        let mut test = Test::new(UniqueIds)
            .nodes(nodes)
            .time_limit(secs(4))
            .seeds([seed]);
        test = test.nemesis((faults::all(), Skew, TailLatency, Wipe));
        // Without a disk latency, the command replays a power loss under the tracer.
        if rng.chance(0.5) && has_tracer() {
            test = test.nemesis(PowerLoss);
        }
        let mut options = format!(
            "-w unique-ids --clock virtual --node-count {nodes} --time-limit 4 --seed {seed} --rate 20 --latency 10 \
             --nemesis all,skew,tail-latency,wipe --nemesis-interval 0.3"
        );
        if let Some(mean) = sync {
            test = test.disk_latency(Latency::exponential(ms(mean)));
            options += &format!(" --disk-latency exponential:{mean}");
        }

        let (schedule, history) = in_test(test, &habits);
        assert_same(
            &history,
            &replay_in_command(&schedule, &habits),
            &format!("a test recorded {case}"),
        );
        let (schedule, history) = in_command(&options, &habits, None);
        assert_same(
            &history,
            &replay_in_test(&schedule, &habits),
            &format!("the command recorded {case}"),
        );
    }
}

#[test]
fn a_schedule_is_one_run() {
    check(0..16);
}

#[test]
fn the_stored_schedule_of_version_13_gives_its_stored_history() {
    let stored = |name: &str| format!("{}/stored/version-13/{name}", env!("CARGO_MANIFEST_DIR"));
    let schedule = Schedule::open(stored("schedule.json")).unwrap();
    let history = std::fs::read_to_string(stored("history.edn")).unwrap();
    let habits = HABITS.join("-");
    assert_same(&history, &replay_in_test(&schedule, &habits), "a test");
    assert_same(
        &history,
        &replay_in_command(&schedule, &habits),
        "the command",
    );
}

#[test]
fn a_kill_counts_the_steps_of_its_recording() {
    if !has_tracer() {
        return;
    }
    let mut file = two_pauses(13);
    file["settings"] = json!({"clock": "virtual", "latency": "10"});
    file["faults"] = json!([{
        "fault": "power-loss", "value": ":one", "begin": 0.1, "end": 1,
        "effects": [{"power-loss": "n0"}, {"after-steps": 1}],
    }]);
    let schedule: Schedule = serde_json::from_value(file).unwrap();
    let (of_test, history) = in_test(Test::new(UniqueIds).schedule(schedule.clone()), "disk");
    assert_same(
        &history,
        &replay_in_command(&of_test, "disk"),
        "a test recorded it",
    );

    // Under the tracer, the write before the reply is the first step.
    let (of_command, traced) = in_command("--schedule run.json", "disk", Some(&schedule));
    assert_ne!(traced, history);
    std::panic::catch_unwind(|| replay_in_test(&of_command, "disk")).unwrap_err();
}

#[test]
fn a_missing_setting_has_one_default() {
    let mut file = two_pauses(13);
    file["nodes"] = json!(["n0", "n1"]);
    file["settings"] = json!({"clock": "virtual", "latency": "30", "latency-dist": "uniform"});
    let schedule: Schedule = serde_json::from_value(file).unwrap();
    let (in_test, _) = in_test(Test::new(UniqueIds).schedule(schedule.clone()), "disk-rpc");
    let (in_command, history) = in_command("--schedule run.json", "disk-rpc", Some(&schedule));
    assert_eq!(
        in_test.settings["delivery"],
        in_command.settings["delivery"]
    );
    assert_same(
        &history,
        &replay_in_test(&schedule, "disk-rpc"),
        "no disk latency",
    );
}

#[test]
fn a_tag_of_an_older_version_is_refused() {
    let mut file = two_pauses(13);
    file["faults"][0]["value"] = "#glomer/crash {:after-steps 1}".into();
    let error = serde_json::from_value::<Schedule>(file).unwrap_err();
    assert!(
        error
            .to_string()
            .contains("a tag in the value has no effect"),
        "{error}"
    );
}

/// Returns a file in which the node is paused twice, without a break between, while requests arrive.
fn two_pauses(version: u64) -> Value {
    let pause = |begin, end| json!({"fault": "pause", "value": ":one", "begin": begin, "end": end, "effects": [{"pause": "n0"}]});
    json!({
        "version": version, "workload": "unique-ids", "seed": 1, "nodes": ["n0"], "concurrency": 1, "time-limit": 2,
        "operations": [{"thread": 0, "at": 0.2, "f": "generate", "value": "nil"}],
        "faults": [pause(0.1, 0.4), pause(0.4, 0.7)],
    })
}

#[test]
fn a_node_that_is_paused_again_at_once_has_no_turn() {
    let mut file = two_pauses(13);
    file["settings"] = json!({"clock": "virtual", "turn-latency": "2"});
    let schedule: Schedule = serde_json::from_value(file.clone()).unwrap();
    let history = replay_in_test(&schedule, "sleep,timer");
    assert_same(
        &history,
        &replay_in_command(&schedule, "sleep,timer"),
        "two pauses",
    );

    file["faults"][1]["begin"] = 0.401.into();
    assert_ne!(
        replay_in_test(&serde_json::from_value(file).unwrap(), "sleep,timer"),
        history
    );
}

#[test]
fn an_older_schedule_keeps_the_order_of_its_recording() {
    let replays = |arguments: &str| {
        let mut file = two_pauses(12);
        file["faults"].as_array_mut().unwrap().pop();
        file["arguments"] = arguments.split(' ').collect();
        let schedule: Schedule = serde_json::from_value(file).unwrap();
        let history = replay_in_test(&schedule, "sleep");
        assert_same(&history, &replay_in_command(&schedule, "sleep"), arguments);
        history
    };
    assert_ne!(
        replays("test --clock virtual"),
        replays("test --clock virtual --bin node")
    );
}

#[test]
fn a_replay_that_cannot_have_the_recorded_disk_latency_is_refused() {
    let sandbox = Sandbox::new(GLOMER);
    let (schedule, _) = in_test(
        Test::new(UniqueIds).nodes(1).time_limit(secs(1)).seeds([0]),
        "disk",
    );
    sandbox.write("run.json", schedule.to_json().unwrap());
    // This node speaks the clock protocol without Glomer.
    let replay = format!(
        "test --schedule run.json --bin {}",
        sandbox.node(&[]).display()
    );
    let (code, text) = sandbox.glomer(&replay);
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("no Glomer node") && text.contains("--disk-latency 0"),
        "{text}"
    );

    let (_, text) = sandbox.glomer(&format!("{replay} --disk-latency 0"));
    assert!(!text.contains("no Glomer node"), "{text}");
}

#[test]
#[should_panic = "waits for calls on files"]
fn a_test_refuses_a_crash_point_on_a_file() {
    let mut file = two_pauses(13);
    file["faults"][0]["effects"] = json!([{"kill": "n0"}, {"from-step": ["write", "log"]}]);
    replay_in_test(&serde_json::from_value(file).unwrap(), "disk");
}

mod slow {
    mod laws {
        #[test]
        #[ignore = "slow"]
        fn a_schedule_is_one_run() {
            super::super::check(16..400);
        }
    }
}
