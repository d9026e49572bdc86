//! A delayed loop or a paused poller fails no correct node, and excuses no wrong one.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::checker::Availability;
use glomer_test::faults::schedule::Schedule;
use glomer_test::workloads::Echo as Echoes;
use glomer_test_support::{Sandbox, has_tracer, in_one_line};
use serde_json::{Value, json};

use crate::GLOMER;

const REPEATED: &str = "this run is a repetition at full speed";

/// Returns a test whose four clients send a request at each of these times, in seconds.
fn requests_at(times: &[u64], faults: Value) -> Test {
    let request =
        |at, thread| json!({"thread": thread, "at": at, "f": "echo", "value": "\"hello\""});
    let operations = times
        .iter()
        .flat_map(|at| (0..4).map(move |thread| request(at, thread)));
    let schedule = json!({
        "version": 4, "workload": "echo", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 4,
        "time-limit": times.last().unwrap() + 1, "operations": Vec::from_iter(operations), "faults": faults
    });
    let test = Test::new(Echoes).schedule(Schedule::from_json(&schedule.to_string()).unwrap());
    test.latency(Latency::constant(ms(0)))
        .turn_latency(ms(2))
        .shrink(secs(0))
}

#[test]
fn the_end_of_a_fault_ends_the_delay_of_a_lock() {
    let partition = json!([{"fault": "partition", "value": ":one", "begin": 0, "end": 11,
                            "effects": [{"partition": {"n0": ["n1"], "n1": ["n0"]}}]}]);
    let test = requests_at(&[0, 6, 12, 13], partition).availability(Availability::Fraction(0.5));
    let test = test.judge(|tested| assert!(tested.run.epilogue.shortcuts.delayed_loop));
    test.run::<crate::spin_lock::SpinLock>().assert_valid();
}

/// Spins for its first 11 s. Each request then takes 150 more reads, which a delay stretches beyond its timeout.
#[derive(Debug, Default)]
struct Warming;

#[handler("echo", reply = "echo")]
async fn echo(_: &Shared<Warming>, cx: &Context, echo: String) -> Result<String, Error> {
    let mut reads = 0;
    while reads < 150 && cx.now() < secs(19) {
        cx.lin_kv().read_or("config", 0).await?;
        reads += u32::from(cx.now() > secs(11));
    }
    Ok(echo)
}

#[test]
fn a_failure_that_only_the_delay_causes_does_not_count() {
    let tests = requests_at(&[0, 6, 12], json!([]))
        .availability(Availability::Fraction(0.3))
        .run::<Warming>();
    assert!(
        tests.warnings().concat().contains(REPEATED),
        "{:?}",
        tests.warnings()
    );
    tests.assert_valid();
}

mod beating {
    use glomer_runtime::prelude::*;
    use glomer_runtime::sim::secs;

    /// Whether it acknowledges heartbeats. It serves no client for 18 s.
    #[derive(Debug)]
    pub(super) struct State(pub(super) bool);

    #[handler("echo", reply = "echo")]
    async fn echo(_: &Shared<State>, cx: &Context, echo: String) -> String {
        cx.sleep(secs(18).saturating_sub(cx.now())).await;
        echo
    }

    #[every("10ms")]
    fn tick(_: &State, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Beat {}));
    }

    #[handler("beat")]
    fn beat(state: &State, cx: &Context) {
        if state.0 {
            cx.send(cx.sender(), Heard {});
        }
    }

    #[handler("heard")]
    fn heard(_: &State) {}
}

#[test]
fn heartbeats_that_arrive_just_at_the_timer_are_no_loop() {
    for (latency, acknowledges) in [(10, false), (5, true)] {
        let test = requests_at(&[0, 19], json!([]))
            .latency(Latency::constant(ms(latency)))
            .turn_latency(ms(0));
        let test = test.judge(|tested| assert_eq!(tested.run.warnings, [""; 0]));
        test.run_programs(move |_| Program::with(move |_| beating::State(acknowledges)))
            .assert_valid();
    }
}

/// Tests the poller, and returns the exit code, the output and the stored shortcuts.
fn poll(options: &str) -> (Option<i32>, String, Value) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(include_str!("../../nodes/poller.py"));
    let test = "test --bin node.py --clock virtual --node-count 2 --time-limit 1 --rate 8 --seed 1 --no-shrink";
    let (code, text) = sandbox.glomer(&format!("{test} {options}"));
    assert_eq!(sandbox.glomer("explain store/latest").0, code, "{text}");
    let run: Value = serde_json::from_str(&sandbox.kept("run.json")).unwrap();
    (
        code,
        in_one_line(&text),
        run["findings"]["epilogue"]["shortcuts"].clone(),
    )
}

#[test]
fn a_poller_that_is_only_too_slow_with_its_pauses_passes() {
    if !has_tracer() {
        return;
    }
    for options in [
        "-w echo -- select echo 1000",
        "-w echo -- read init 3000",
        "-w g-set -- select copy 8000",
        "-w g-set --probes false -- select copy 3000",
    ] {
        let (code, text, _) = poll(options);
        assert_eq!(code, Some(0), "{text}");
        assert!(
            text.contains(REPEATED) && text.contains("Everything looks good!"),
            "{text}"
        );
    }
}

#[test]
fn only_a_failure_that_slowness_explains_is_repeated() {
    if !has_tracer() {
        return;
    }
    for (bug, expected, is_repeated) in [("", 0, false), ("wrong", 1, false), ("mute", 1, true)] {
        let (code, text, shortcuts) = poll(&format!("-w echo -- select echo 200 {bug}"));
        assert_eq!(code, Some(expected), "{text}");
        assert_eq!(shortcuts["paused_poller"], true, "{text}");
        for words in ["at full speed", "failed in the same way", "`--clock real`"] {
            assert_eq!(text.contains(words), is_repeated, "{text}");
        }
    }
}

#[test]
fn a_repetition_does_not_erase_a_lost_write() {
    if !has_tracer() {
        return;
    }
    // The node never resends its copy. With pauses, it sends that during the partition, and at full speed, before it.
    let schedule = json!({
        "version": 4, "workload": "g-set", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 2, "time-limit": 6,
        "operations": [{"thread": 0, "at": 0, "f": "add", "value": "1"}],
        "faults": [{"fault": "partition", "value": ":one", "begin": 1, "effects": [{"partition": {"n0": ["n1"], "n1": ["n0"]}}]}]
    });
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(include_str!("../../nodes/poller.py"));
    sandbox.write("run.json", schedule.to_string());
    for probes in [true, false] {
        let test = format!(
            "test --schedule run.json --bin node.py --clock virtual --no-shrink --probes {probes} -- select add 400"
        );
        let (code, text) = sandbox.glomer(&test);
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains("is lost") && text.contains("at full speed"),
            "{text}"
        );
    }
}

#[test]
fn an_error_in_the_repetition_keeps_the_first_verdict() {
    if !has_tracer() {
        return;
    }
    // The node occupies the folder to which the first logs would move.
    let sandbox = Sandbox::new(GLOMER);
    let taken = sandbox.path("store/latest/node-logs.00000000/taken");
    let start = format!("import sys\nos.makedirs({taken:?}, exist_ok=True)");
    sandbox.script(&include_str!("../../nodes/poller.py").replace("import sys", &start));
    let test = "test -w echo --bin node.py --clock virtual --node-count 1 --time-limit 1 --seed 1 --no-shrink";
    let (code, text) = sandbox.glomer(&format!("{test} -- select echo 200 mute"));
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("not be repeated at full speed"), "{text}");
}

#[test]
fn a_challenge_repeats_one_run_at_full_speed_and_says_so_first() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(include_str!("../../nodes/poller.py"));
    let challenge = "challenge 1 --bin node.py --clock virtual --seed 1 --no-shrink";
    let (code, text) = sandbox.glomer(&format!("{challenge} -- select echo 200 mute"));
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(text.matches("Repeating it").count(), 1, "{text}");

    // The short run was repeated, and no official run followed.
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    assert_eq!(schedule["time-limit"], 1.0);
    assert!(
        in_one_line(&text).contains("failed in the same way"),
        "{text}"
    );
}
