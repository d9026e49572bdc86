//! A node in a loop gets a verdict soon, which says what repeats. Other repetitions are no loops.

use std::sync::{Arc, Mutex};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::history::OpType;
use glomer_test::workloads::{Echo as Echoes, GCounter};
use glomer_test_support::{Sandbox, with_clock_protocol};
use serde_json::json;

use crate::output::failure;
use glomer_tests::learner;

use crate::GLOMER;

#[test]
fn an_endless_cas_is_quoted_with_its_error_and_the_run_stays_small() {
    let test = Test::new(GCounter).nodes(1).concurrency(3).rate(20.0);
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
    let test = test.time_limit(secs(3)).require_progress().seeds([1]);
    let tests = test.run_programs(|node| learner::program("never-creates", node));

    let run = &tests.refused().unwrap().run;
    // At full speed, the loops would send more than a million messages.
    assert!(run.journal.total() < 200_000, "{}", run.journal.total());
    assert!(tests.smallest().is_none());
    let text = failure(tests);
    let (_, why) = text.split_once("Why: n0 is stuck").expect(&text);
    let (_, repeated) = why.split_once("the same `cas` to seq-kv ").expect(&text);
    assert!(
        repeated.contains("times (error 20: key does not exist)"),
        "{text}"
    );
}

/// Forwards each request to itself, in the name of its client. It may first interrupt the command.
const FORWARDS: &str = r#"
import os
for count, line in enumerate(sys.stdin):
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        message = {"src": message["dest"], "dest": message["src"], "body": {"type": "init_ok", "in_reply_to": body["msg_id"]}}
    if count == 8000 and "interrupts" in sys.argv:
        os.kill(os.getppid(), 2)
    print(json.dumps({key: message[key] for key in ["src", "dest", "body"]}), flush=True)
"#;

const TEST: &str = "test -w lin-kv --bin node.py --clock virtual --node-count 1 --concurrency 2 --rate 10 \
                    --time-limit 2 --latency 0 --turn-latency 2 --seed 7";

#[test]
fn a_forwarding_loop_is_named_while_it_runs_and_an_interrupted_search_names_its_seed() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(FORWARDS));
    let (_, text) = sandbox.glomer(&format!("{TEST} -- interrupts"));
    assert!(
        text.contains("n0 is in a loop: it has sent the same `"),
        "{text}"
    );
    assert!(text.contains("` to n0 1000 times"), "{text}");
    assert!(text.contains("\nThe run has a message loop, "), "{text}");

    let (code, text) = sandbox.glomer(&format!("{TEST} --runs 5 --jobs 1 -- interrupts"));
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("seed 7 was still running: n0 is in a loop"),
        "{text}"
    );
}

/// Serves no client for 9 s, and meanwhile sends heartbeats and polls a store.
#[derive(Debug, Default)]
struct Waiting;

#[handler("echo", reply = "echo")]
async fn echo(_: &Shared<Waiting>, cx: &Context, echo: String) -> Result<String, Error> {
    while cx.now() < secs(9) {
        cx.lin_kv().read_or("ready", false).await?;
        cx.sleep(ms(1)).await;
    }
    Ok(echo)
}

#[every("2ms")]
fn heartbeat(_: &Waiting, cx: &Context) {
    if cx.now() < secs(9) {
        cx.peers().for_each(|peer| cx.send(peer, Ping {}));
    }
}

#[handler("ping")]
fn ping(_: &Waiting, cx: &Context) {
    cx.send(cx.sender(), Pong {});
}

#[handler("pong")]
fn pong(_: &Waiting) {}

#[test]
fn heartbeats_and_polling_are_no_loops_even_while_clients_time_out() {
    let warnings = Arc::new(Mutex::new(None));
    let seen = Arc::clone(&warnings);
    let test = Test::new(Echoes).nodes(2).concurrency(2).rate(5.0);
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(1));
    let test = test.time_limit(secs(10)).require_progress().seeds([1]);
    test.judge(move |tested| {
        let mut operations = tested.run.history.client_ops();
        assert!(operations.any(|op| op.error.is_some()));
        *seen.lock().unwrap() = Some(tested.run.warnings.clone());
    })
    .run_programs(|_| Program::of::<Waiting>())
    .assert_valid();
    assert_eq!(*warnings.lock().unwrap(), Some(Vec::new()));
}

mod spinning {
    use glomer_runtime::prelude::*;

    /// Spins on a key until a timer creates it, after 7 s.
    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("echo", reply = "echo")]
    async fn echo(_: &Shared<State>, cx: &Context, echo: String) -> String {
        while cx.lin_kv().cas("open", true, true).await.is_err() {}
        echo
    }

    #[every("1s")]
    async fn open(_: &Shared<State>, cx: &Context) -> Result<(), Error> {
        if cx.now().as_secs() >= 7 {
            cx.lin_kv().write("open", true).await?;
        }
        Ok(())
    }
}

#[test]
fn a_node_that_leaves_its_loop_still_passes() {
    let test = Test::new(Echoes).nodes(1).concurrency(2).rate(5.0);
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
    let test = test.time_limit(secs(9)).require_progress().seeds([1]);
    let tests = test.run_programs(|_| Program::of::<spinning::State>());
    assert!(tests.warnings().concat().contains("n0 is in a loop"));
    tests.assert_valid();
}

mod burst {
    use glomer_runtime::prelude::*;

    /// The number of reads that it has yet to make.
    #[derive(Debug)]
    pub(super) struct State(pub(super) u32);

    #[handler("echo", reply = "echo")]
    async fn echo(state: &Shared<State>, cx: &Context, echo: String) -> Result<String, Error> {
        while state.with(|state| state.0) > 0 {
            state.with(|state| state.0 -= 1);
            cx.lin_kv().read_or("config", 0).await?;
        }
        Ok(echo)
    }
}

#[test]
fn a_burst_of_equal_messages_is_not_delayed_and_so_ends_in_time() {
    let test = Test::new(Echoes).nodes(1).concurrency(1).rate(5.0);
    let test = test.latency(Latency::constant(ms(2))).turn_latency(ms(0));
    let test = test.time_limit(secs(20)).require_progress().seeds([1]);
    let tests = test.run_programs(|_| Program::with(|_| burst::State(4_000)));
    assert!(tests.warnings().concat().contains("n0 is in a loop"));
    tests.assert_valid();
}

mod circle {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("echo")]
    async fn echo(_: &Shared<State>, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Pass { hops: 0 }));
        std::future::pending().await
    }

    #[handler("pass")]
    fn pass(_: &State, cx: &Context, hops: u64) {
        cx.send(cx.sender(), Pass { hops: hops + 1 });
    }
}

#[test]
fn a_loop_whose_messages_differ_is_named_and_delayed_too() {
    let test = Test::new(Echoes).nodes(2).concurrency(2).rate(5.0);
    let test = test.latency(Latency::constant(ms(1))).turn_latency(ms(0));
    let test = test.time_limit(secs(20)).require_progress().seeds([1]);
    let tests = test.run_programs(|_| Program::of::<circle::State>());

    let total = tests.refused().unwrap().run.journal.total();
    // At full speed, the loops would send more than 180,000 messages.
    assert!(total < 150_000, "{total}");
    let text = failure(tests);
    let (_, why) = text.split_once("\nWhy: ").expect(&text);
    for part in [
        "it has sent `pass` to n",
        " Glomer delayed a message loop ",
        "`--clock real`",
    ] {
        assert!(why.contains(part), "{text}");
    }
}

/// Returns a test whose only `add` begins under a partition, which lasts this number of seconds.
fn partitioned_for(seconds: u64) -> Test {
    let schedule = json!({
        "version": 4, "workload": "g-counter", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 2, "time-limit": seconds,
        "operations": [{"thread": 1, "at": 1, "f": "add", "value": "1"}],
        "faults": [{"fault": "partition", "value": ":one", "begin": 0, "effects": [{"partition": {"n0": ["n1"]}}]}]
    });
    let test = Test::new(GCounter).schedule(Schedule::from_json(&schedule.to_string()).unwrap());
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
    test.probes(false).recovery_time(secs(0)).shrink(secs(0))
}

#[test]
fn a_loop_is_named_under_faults() {
    let tests = partitioned_for(9).run_programs(|node| learner::program("never-creates", node));
    let warnings = tests.refused().unwrap().results.warnings.concat();
    assert!(warnings.contains("n1 is in a loop"), "{warnings}");
}

mod waits_for_peer {
    use std::time::Duration;

    use glomer_runtime::prelude::*;

    /// When it last heard from its peer.
    #[derive(Debug, Default)]
    pub(super) struct State(Duration);

    #[handler("echo", reply = "echo")]
    async fn echo(state: &Shared<State>, cx: &Context, echo: String) -> Result<String, Error> {
        let began = cx.now();
        let mut reads = 0;
        while reads < 200 || state.with(|state| state.0) < began {
            cx.lin_kv().read_or("config", 0).await?;
            reads += 1;
        }
        Ok(echo)
    }

    #[every("100ms")]
    fn tell(_: &State, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Beat {}));
    }

    #[handler("beat")]
    fn beat(state: &mut State, cx: &Context) {
        state.0 = cx.now();
    }
}

#[test]
fn a_loop_that_waits_for_the_end_of_a_fault_still_passes() {
    // The partition lasts long enough for the loop to be delayed.
    let schedule = json!({
        "version": 4, "workload": "echo", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 2, "time-limit": 40,
        "operations": [{"thread": 1, "at": 1, "f": "echo", "value": "\"hello\""}],
        "faults": [{"fault": "partition", "value": ":one", "begin": 0, "effects": [{"partition": {"n0": ["n1"], "n1": ["n0"]}}]}]
    });
    let test = Test::new(Echoes).schedule(Schedule::from_json(&schedule.to_string()).unwrap());
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
    let test = test.require_progress();
    let tests = test.run_programs(|_| Program::of::<waits_for_peer::State>());
    assert!(tests.warnings().concat().contains(" is in a loop"));
    tests.assert_valid();
}

/// n1 passes requests on to n0. Both nodes answer each reply with an error.
const BOUNCES: &str = r#"
for count, line in enumerate(sys.stdin):
    message = json.loads(line)
    body, dest = message["body"], message["src"]
    answer = {"type": "error", "code": 10, "in_reply_to": body["msg_id"], "msg_id": count}
    if body["type"] == "init":
        answer["type"] = "init_ok"
    elif body["type"] == "echo" and message["dest"] == "n1":
        dest, answer = "n0", body
    elif body["type"] == "echo":
        answer.update(type="echo_ok", echo=body["echo"])
    print(json.dumps({"src": message["dest"], "dest": dest, "body": answer}), flush=True)
"#;

#[test]
fn a_loop_of_replies_is_named_with_its_error() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(BOUNCES));
    let test = "test -w echo --bin node.py --clock virtual --node-count 2 --rate 1 --time-limit 15 --latency 0 \
                --turn-latency 8 --seed 7 --probes false --no-shrink";
    let (_, text) = sandbox.glomer(test);
    let warning = "n1 is in a loop: it has sent the same `error` to n0 1000 times (error 10)";
    assert!(text.contains(warning), "{text}");
}

mod load {
    use glomer_runtime::prelude::*;

    /// The number of keys that it has yet to read.
    #[derive(Debug)]
    pub(super) struct State(pub(super) u32);

    #[handler("echo", reply = "echo")]
    async fn echo(state: &Shared<State>, cx: &Context, echo: String) -> Result<String, Error> {
        while let key @ 1.. = state.with(|state| state.0) {
            state.with(|state| state.0 -= 1);
            cx.lin_kv().read_or(key, 0).await?;
        }
        Ok(echo)
    }
}

#[test]
fn reads_of_different_keys_are_progress() {
    let test = Test::new(Echoes).nodes(1).concurrency(1).rate(5.0);
    let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
    let test = test.time_limit(secs(20)).require_progress().seeds([1]);
    let tests = test.run_programs(|_| Program::with(|_| load::State(40_000)));
    assert!(!tests.warnings().concat().contains("loop"));
    tests.assert_valid();
}

mod drafts {
    use glomer_runtime::prelude::*;

    /// The number of its drafts.
    #[derive(Debug, Default)]
    pub(super) struct State(u32);

    #[handler("echo", reply = "echo")]
    async fn echo(state: &Shared<State>, cx: &Context, echo: String) -> Result<String, Error> {
        loop {
            state.with(|state| state.0 += 1);
            let draft = state.with(|state| state.0);
            let root = cx.lin_kv().read_or("root", 0).await?;
            cx.lin_kv().write(draft, &echo).await?;
            if cx.lin_kv().cas("root", root, draft).await.is_ok() {
                return Ok(echo);
            }
        }
    }
}

mod gossip {
    use glomer_runtime::prelude::*;

    #[derive(Debug, PartialEq)]
    pub(super) enum State {
        Periodic,
        /// Also serves no client for two minutes, which is over 1,000 periods.
        Late,
        /// Answers gossip with gossip.
        Endless,
    }

    #[handler("echo", reply = "echo")]
    async fn echo(state: &Shared<State>, cx: &Context, echo: String) -> String {
        if state.with(|state| *state == State::Late) {
            cx.sleep(super::secs(120).saturating_sub(cx.now())).await;
        }
        echo
    }

    #[every("100ms")]
    fn tell(state: &State, cx: &Context) {
        if *state != State::Endless || cx.now().as_millis() < 200 {
            cx.peers()
                .for_each(|peer| cx.send(peer, Gossip { hops: 0 }));
        }
    }

    #[handler("gossip")]
    fn gossip(state: &State, cx: &Context, hops: u32) {
        if *state == State::Endless {
            cx.send(cx.sender(), Gossip { hops: hops + 1 });
        }
    }
}

#[test]
fn gossip_that_still_loops_at_the_end_has_a_warning_and_periodic_gossip_has_none() {
    // Each message arrives just when the timer of its receiver is due.
    let test = || {
        let test = Test::new(Echoes).nodes(3).time_limit(secs(20)).seeds([1]);
        test.latency(Latency::constant(ms(100))).turn_latency(ms(0))
    };
    let periodic = test().run_programs(|_| Program::with(|_| gossip::State::Periodic));
    assert_eq!(periodic.warnings(), [""; 0]);

    // Only a node whose clients time out can be in a loop during the run.
    let late = test().time_limit(secs(125)).judge(|tested| {
        let mut ops = tested.run.history.client_ops();
        assert!(ops.any(|op| op.kind == OpType::Info));
        assert_eq!(tested.run.warnings, [""; 0]);
    });
    late.run_programs(|_| Program::with(|_| gossip::State::Late))
        .assert_valid();

    let endless = test().run_programs(|_| Program::with(|_| gossip::State::Endless));
    let warnings = endless.warnings().concat();
    assert!(
        warnings.contains("message loop") && warnings.contains("`gossip` between n0, n1 and n2"),
        "{warnings}"
    );
    endless.assert_valid();
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_loop_is_bounded_under_faults() {
        let test = partitioned_for(100).probes(true).require_progress();
        let tests = test.run_programs(|node| learner::program("never-creates", node));
        let total = tests.refused().unwrap().run.journal.total();
        // At full speed, the loop would cause 400,000 events under the partition alone.
        assert!(total < 250_000, "{total}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_new_write_in_each_failed_attempt_hides_no_loop() {
        let test = Test::new(Echoes).nodes(1).concurrency(1).rate(5.0);
        let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
        let test = test.time_limit(secs(3)).require_progress().seeds([1]);
        let tests = test.run_programs(|_| Program::of::<drafts::State>());
        let total = tests.refused().unwrap().run.journal.total();
        // At full speed, the loop would send several million messages.
        assert!(total < 200_000, "{total}");
    }
}

/// Passes each value around for ever, and reads return far more than was written.
const KEEPS_COPIES: &str = r#"
copies = 0
for line in sys.stdin:
    request = json.loads(line)
    body, me = request["body"], request["dest"]
    send = lambda dest, body: print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
    if body["type"] == "broadcast" and "loops" in sys.argv:
        copies += 1
        send("n1" if me == "n0" else "n0", {"type": "broadcast", "message": body["message"]})
    if "msg_id" in body:
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        if body["type"] == "read":
            reply["messages"] = [0] * (300_000 if copies > 200 or "loops" not in sys.argv else 0)
        send(request["src"], reply)
"#;

#[test]
fn a_loop_comes_before_the_limit_of_memory_that_ends_its_run() {
    let names_loop = |mode: &str| {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.script(&with_clock_protocol(KEEPS_COPIES));
        let test = "test -w broadcast --bin node.py --clock virtual --node-count 2 --rate 10 --time-limit 5 \
                    --latency 1 --seed 1";
        let (code, text) = sandbox.glomer(&format!("{test} -- {mode}"));
        let text = glomer_test_support::in_one_line(&text);
        assert!(
            code == Some(255) && text.contains("exceed their limit"),
            "{text}"
        );
        text.contains("Why: a message loop was under way, each copy causing the next: `broadcast` between n0 and n1")
    };
    assert_eq!(["loops", "plain"].map(names_loop), [true, false]);
}
