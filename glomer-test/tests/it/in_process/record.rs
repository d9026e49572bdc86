//! The record of a run is what happened, and each run ends.

use std::panic::catch_unwind;
use std::time::Duration;

use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_runtime::Node;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Delivery, Latency, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Kill, Pause};
use glomer_test::{Test, Tested, workloads};
use serde_json::Value;

/// Answers each message at once, so its answers show when and in which order it handled them.
#[derive(Default)]
struct Witness;

#[handlers]
impl Witness {
    #[handler("echo", reply = "echo")]
    fn echo(&self, cx: &Context, echo: Value) -> Value {
        for peer in cx.peers() {
            cx.send(peer, Note {});
        }
        echo
    }

    #[handler("note")]
    fn note(&self, cx: &Context) {
        cx.send(cx.sender(), Noted {});
    }

    #[handler("noted")]
    fn noted(&self) {}
}

fn echoes(nodes: usize) -> Test {
    let test = Test::new(workloads::Echo)
        .nodes(nodes)
        .concurrency(2 * nodes);
    test.time_limit(secs(3)).shrink(Duration::ZERO)
}

fn is(event: &NetEvent, kinds: &[&str]) -> bool {
    let body: Value = serde_json::from_str(&event.body).unwrap();
    kinds.iter().any(|kind| body["type"] == *kind)
}

/// Checks runs with kills and pauses, in both kinds of delivery, with and without latency.
fn check_with_faults(check: fn(&[NetEvent], &str)) {
    for delivery in [Delivery::OnTime, Delivery::InTurn] {
        for latency in [ms(0), ms(10)] {
            let test = echoes(3).rate(100.0).seeds(0..4).turn_latency(ms(10));
            let test = test.delivery(delivery).latency(Latency::constant(latency));
            let test = test.nemesis((Kill, Pause)).nemesis_interval(ms(50));
            let test = test.judge(move |tested| {
                for node in &tested.run.schedule.nodes {
                    // A kill comes 1 µs after the turn that it ends, whose further answers are lost.
                    let crashes = tested.run.journal.crashes().iter();
                    let cut =
                        crashes.filter(|event| event.node == *node && event.crash.after.is_some());
                    let cut: Vec<i64> = cut.map(|event| event.time - 1_000).collect();
                    let mut events = tested.run.journal.events().to_vec();
                    events.retain(|event| !cut.contains(&event.time));
                    check(&events, node);
                }
            });
            test.run::<Witness>().assert_valid();
        }
    }
}

#[test]
fn a_message_is_received_when_its_node_handles_it() {
    check_with_faults(|events, node| {
        let received = events.iter().filter(|event| event.kind == EventKind::Recv);
        let received =
            received.filter(|event| &*event.dest == node && is(event, &["init", "echo", "note"]));
        let sent = events.iter().filter(|event| event.kind == EventKind::Send);
        let answers =
            sent.filter(|event| &*event.src == node && is(event, &["init_ok", "echo_ok", "noted"]));
        let received: Vec<(i64, &str)> = received.map(|event| (event.time, &*event.src)).collect();
        let mut answers: Vec<(i64, &str)> =
            answers.map(|event| (event.time, &*event.dest)).collect();
        assert!(!answers.is_empty());
        // The record ends with the last operation, and lacks the output of the turns at that moment.
        let end = events.last().unwrap().time;
        answers.extend(
            received
                .iter()
                .skip(answers.len())
                .filter(|arrival| arrival.0 == end),
        );
        assert_eq!(received, answers);
    });
}

#[test]
fn init_is_the_first_message_of_each_incarnation() {
    check_with_faults(|events, node| {
        let mut is_starting = false;
        for event in events.iter().filter(|event| &*event.dest == node) {
            match event.kind {
                EventKind::Send => is_starting |= is(event, &["init"]),
                EventKind::Recv if std::mem::take(&mut is_starting) => {
                    assert!(is(event, &["init"]), "{event:?}");
                }
                EventKind::Recv | EventKind::Drop(_) => {}
            }
        }
    });
}

/// Returns the number of requests that `n0` handled before the message that they waited behind: the oldest
/// one in flight from the other node.
fn overtaking_requests(tested: &Tested) -> usize {
    let mut in_flight = Vec::new();
    let mut behind = Vec::new();
    let mut count = 0;
    for event in tested.run.journal.events() {
        match (event.kind, &*event.src, &*event.dest) {
            (EventKind::Send, "n1", "n0") => in_flight.push(event.id),
            (_, "n1", "n0") => in_flight.retain(|id| *id != event.id),
            (EventKind::Send, _, "n0") => {
                behind.extend(in_flight.first().map(|earlier| (event.id, *earlier)))
            }
            (_, _, "n0") => {
                let overtakes = |first: &&u64| behind.contains(&(event.id, **first));
                count += in_flight.iter().filter(overtakes).count();
            }
            _ => {}
        }
    }
    count
}

/// Returns the number of overtaking requests of a test's only run, and the JSON of its schedule.
fn overtaking_in(test: Test) -> (usize, String) {
    let test = test
        .delivery(Delivery::InTurn)
        .latency(Latency::constant(ms(100)));
    let tests = test.judge(|_| panic!("keep the run")).run::<Witness>();
    let tested = tests.refused().unwrap();
    (
        overtaking_requests(tested),
        tested.run.schedule.to_json().unwrap(),
    )
}

#[test]
fn in_turn_a_request_stays_behind_the_message_that_it_waited_for_except_in_an_older_schedule() {
    let (count, json) = overtaking_in(echoes(2).rate(30.0).seeds([1]));
    assert_eq!(count, 0);
    let replay = |json: &str| overtaking_in(echoes(2).schedule(Schedule::from_json(json).unwrap()));
    assert_eq!(replay(&json), (0, json.clone()));

    let mut older: serde_json::Value = serde_json::from_str(&json).unwrap();
    for newer in ["settings", "failed-check"] {
        older.as_object_mut().unwrap().remove(newer);
    }
    older["version"] = 1.into();
    let (count, again) = replay(&older.to_string());
    assert!(count > 0);
    assert!(again.contains(r#""keeps-order":false"#), "{again}");
}

/// Stores a time of its clock, which means nothing after a restart.
#[derive(Default)]
struct Timekeeper;

#[handlers]
impl Timekeeper {
    #[handler("init", message = Wake)]
    fn init(&self, cx: &Context) -> Result<(), Error> {
        let last: Duration = cx.disk().load("last")?.unwrap_or_default();
        assert!(last <= cx.now(), "the last request is in the future");
        Ok(())
    }

    #[handler("echo", reply = "echo", message = TimedEcho)]
    fn echo(&self, cx: &Context, echo: Value) -> Value {
        cx.disk().put("last", &cx.now());
        echo
    }
}

#[test]
fn a_search_finds_a_time_that_was_stored_on_the_disk() {
    let test = echoes(1)
        .concurrency(50)
        .nemesis(Kill)
        .nemesis_interval(ms(500))
        .seeds(0..5);
    let text = test.run::<Timekeeper>().refused().unwrap().to_string();
    assert!(text.contains("the last request is in the future"), "{text}");
}

/// Catches a panic in each request, as an executor does with its tasks. With `ends`, its own panic follows.
#[derive(Default)]
struct Executor {
    ends: bool,
}

#[handlers]
impl Executor {
    #[handler("echo", reply = "echo", message = Task)]
    fn echo(&self, cx: &Context, echo: Value) -> Value {
        cx.end_on_panic();
        catch_unwind(|| panic!("a task failed")).unwrap_err();
        assert!(!self.ends, "the executor failed");
        echo
    }
}

#[test]
fn a_caught_panic_gives_one_warning_with_its_text_and_location() {
    let tests = echoes(2).seeds([0]).run::<Executor>();
    let [warning] = &tests.warnings()[..] else {
        panic!("{:?}", tests.warnings());
    };
    assert!(
        warning.contains(&format!(" caught a panic at {}:", file!())),
        "{warning}"
    );
    assert!(warning.ends_with(": a task failed"), "{warning}");
    tests.assert_valid();
}

#[test]
fn the_log_of_a_process_reports_a_caught_panic() {
    let mut node = Node::<Executor>::new(0).unwrap();
    for body in [
        r#""init","node_id":"n0","node_ids":["n0"]"#,
        r#""echo","echo":1"#,
    ] {
        let line = format!(r#"{{"src":"c0","dest":"n0","body":{{"msg_id":1,"type":{body}}}}}"#);
        node.handle(Duration::ZERO, line.as_bytes());
    }
    let log: Vec<String> = node.take_log().iter().map(ToString::to_string).collect();
    let mut errors = NodeErrors::default();
    errors.take("n0", log.join("\n").as_bytes()).unwrap();
    let [(_, panic)] = &errors.caught_panics[..] else {
        panic!("{log:?}");
    };
    assert!(panic.place.starts_with(file!()), "{panic}");
    assert_eq!((&*panic.message, errors.total()), ("a task failed", 0));
}

#[test]
fn the_record_names_the_node_that_ended_after_a_panic() {
    let tests = echoes(2).seeds([0]).run_with(|init| Executor {
        ends: init.node_id == "n1",
    });
    let errors = &tests.refused().unwrap().run.node_errors;
    assert_eq!(errors.ended, ["n1"]);
    // The panic that ended the node is an error, and not a caught one.
    assert_eq!((errors.caught_panics.len(), errors.total()), (1, 1));
}

/// Passes each rumour on to all peers, however often it has heard it.
#[derive(Default)]
struct Gossip;

#[handlers]
impl Gossip {
    #[handler("echo", reply = "echo", message = Whisper)]
    fn echo(&self, cx: &Context, echo: Value) -> Value {
        self.rumour(cx);
        echo
    }

    #[handler("rumour")]
    fn rumour(&self, cx: &Context) {
        for peer in cx.peers() {
            cx.send(peer, Rumour {});
        }
    }
}

#[test]
fn a_storm_ends_its_run_and_names_the_message() {
    let test = echoes(3).latency(Latency::constant(ms(0))).seeds([0]);
    let tests = test.run::<Gossip>();
    let run = &tests.refused().unwrap().run;
    let problem = run.problem.as_ref().unwrap();
    assert_eq!(problem.name(), "message-storm");
    assert!(
        problem
            .headline()
            .starts_with("`rumour` floods the network"),
        "{problem}"
    );
    assert!((99_000..101_000).contains(&run.journal.servers().sent));
}

/// Sends 300 notes to each peer for each request, and answers each note.
#[derive(Default)]
struct Chatter;

#[handlers]
impl Chatter {
    #[handler("echo", reply = "echo", message = Chat)]
    fn echo(&self, cx: &Context, echo: Value) -> Value {
        for peer in cx.peers() {
            (0..300).for_each(|_| cx.send(peer, Remark {}));
        }
        echo
    }

    #[handler("remark")]
    fn remark(&self, cx: &Context) {
        cx.send(cx.sender(), Nod {});
    }

    #[handler("nod")]
    fn nod(&self) {}
}

#[test]
fn the_answers_to_the_backlog_of_a_pause_are_not_a_storm() {
    let echo = |number: u32| {
        let at = f64::from(number) / 100.0;
        serde_json::json!({"thread": 0, "at": at, "f": "echo", "value": "\"hello\""})
    };
    let pause = serde_json::json!({
        "fault": "pause", "value": "nil", "begin": 0.0, "end": 4.5, "effects": [{"pause": "n1"}],
    });
    let schedule = serde_json::json!({
        "version": 1, "workload": "echo", "seed": 0, "nodes": ["n0", "n1"], "concurrency": 2,
        "time-limit": 5.0, "arguments": [],
        "operations": (0..350).map(echo).collect::<Vec<Value>>(), "faults": [pause],
    });
    let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
    let test = echoes(2).schedule(schedule).judge(|tested| {
        assert_eq!(tested.run.journal.servers().sent, 2 * 300 * 350);
    });
    test.run::<Chatter>().assert_valid();
}

#[test]
fn a_restarted_node_is_not_blamed_when_its_init_waits_behind_a_slow_message() {
    let test = echoes(2).rate(50.0).seeds(0..4).delivery(Delivery::InTurn);
    let test = test.latency(Latency::constant(secs(20)));
    let test = test.nemesis(Kill).nemesis_interval(ms(300));
    let tests = test.run::<Witness>();
    let problem = tests
        .refused()
        .and_then(|tested| tested.run.problem.as_ref());
    assert!(problem.is_none(), "{problem:?}");
}
