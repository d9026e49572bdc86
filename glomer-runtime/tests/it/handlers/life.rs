//! The lifecycle of a node: `init`, panics, periodic functions that wait, pauses, and messages to
//! nodes that have not started.

use std::time::Duration;

use glomer_runtime::driver::{Action, Contents, Write};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_runtime::{Node, Timer};
use serde_json::{Value, json};

// The writes and messages of a turn.

#[derive(Default)]
struct Voter;

/// Writes in every way, sends, and panics if the request says so.
fn half(cx: &Context, panics: bool) {
    let disk = cx.disk();
    disk.put("term", &2);
    disk.put("new", &1);
    disk.remove("gone");
    disk.append("log", "c");
    disk.append("new log", "a");
    disk.cut("log", ..1);
    disk.cut("log", 2..);
    disk.put("term", &3);
    cx.send("n2", Whole {});
    assert!(!panics, "between two writes");
    disk.put("vote", "n3");
}

#[handler("whole")]
fn whole(_: &Voter, cx: &Context) {
    half(cx, false);
}

#[handler("halved")]
fn halved(_: &Voter, cx: &Context) {
    half(cx, true);
}

#[handler("halved_later")]
async fn halved_later(_: &Shared<Voter>, cx: &Context) {
    cx.disk().put("first step", &1);
    cx.sleep(ms(5)).await;
    half(cx, true);
}

#[handler("halved_beside")]
fn halved_beside(_: &Voter, cx: &Context) {
    cx.spawn({
        let cx = cx.clone();
        async move { half(&cx, true) }
    });
}

fn line(body: Value) -> Vec<u8> {
    json!({"src": "c1", "dest": "n1", "body": body})
        .to_string()
        .into_bytes()
}

fn init(id: u64) -> Vec<u8> {
    line(json!({"type": "init", "msg_id": id, "node_id": "n1", "node_ids": ["n0", "n1", "n2"]}))
}

/// Returns the bodies that a node sends, with their receivers.
fn sent<S>(node: &mut Node<S>) -> Vec<(String, Value)> {
    let output = node.take_output();
    let messages = output.messages().map(|message| {
        let mut line: Value = serde_json::from_slice(message.line).unwrap();
        (message.dest.to_owned(), line["body"].take())
    });
    messages.collect()
}

fn started() -> Contents {
    let mut contents = Contents::default();
    for write in [
        Write::Put {
            key: "term",
            value: "1",
        },
        Write::Put {
            key: "gone",
            value: "true",
        },
        Write::Append {
            log: "log",
            entry: "\"a\"",
        },
        Write::Append {
            log: "log",
            entry: "\"b\"",
        },
    ] {
        contents.apply(&write);
    }
    contents
}

#[test]
fn a_turn_that_panics_writes_and_sends_nothing() {
    for kind in ["halved", "halved_later", "halved_beside"] {
        let mut node = Node::<Voter>::new(0).unwrap();
        node.set_disk(started());
        node.handle(ms(0), &init(1));
        node.handle(ms(0), &line(json!({"type": "whole", "msg_id": 3})));
        node.handle(ms(0), &line(json!({"type": kind, "msg_id": 2})));
        node.tick(ms(5));

        let mut durable = started();
        let output = node.take_output();
        let mut turns = 0;
        for action in output.actions() {
            if let Action::Write(writes) = action {
                turns += 1;
                writes.iter().for_each(|write| durable.apply(&write));
            }
        }
        let steps = usize::from(kind == "halved_later");
        assert_eq!(
            turns,
            1 + steps,
            "{kind}: the complete turn, and the turn before the panic"
        );
        let to_peers = output.messages().filter(|message| message.dest == "n2");
        assert_eq!(to_peers.count(), 1, "{kind}");
        node.disk(|contents| {
            assert_eq!(*contents, durable, "{kind}");
            assert_eq!(contents.size(), durable.size(), "{kind}");
            assert_eq!(contents.value("vote"), Some("\"n3\""));
            assert_eq!(contents.value("first step").is_some(), steps > 0);
        });
        let mut answers: Vec<(u64, Value)> = output
            .messages()
            .filter_map(|message| {
                let line: Value = serde_json::from_slice(message.line).unwrap();
                Some((
                    line["body"]["in_reply_to"].as_u64()?,
                    line["body"]["code"].clone(),
                ))
            })
            .collect();
        answers.sort_by_key(|(id, _)| *id);
        let crashed = if kind == "halved_beside" {
            Value::Null
        } else {
            13.into()
        };
        let expected = [(1, Value::Null), (2, crashed), (3, Value::Null)];
        assert_eq!(answers, expected, "{kind}: each request gets one reply");
    }
}

#[test]
fn a_panic_undoes_the_writes_of_its_turn() {
    let mut node = Node::<Voter>::new(0).unwrap();
    node.set_disk(started());
    node.handle(ms(0), &init(1));
    node.handle(ms(0), &line(json!({"type": "halved"})));
    assert!(!node.take_output().has_writes());
    node.disk(|contents| {
        assert_eq!(*contents, started());
        assert_eq!(contents.size(), started().size());
        assert!(contents.range("new log").is_empty());
    });
}

/// Panics after it has started work in every way.
#[derive(Default)]
struct Worker {
    done: Vec<u64>,
    timer: Option<Timer>,
}

#[handler("finish")]
fn finish(worker: &mut Worker, job: u64) {
    worker.done.push(job);
}

fn begin(cx: &Context, jobs: u64) {
    cx.after(ms(1), Finish { job: jobs });
    cx.timer(ms(1), Finish { job: jobs + 1 }).keep();
    cx.spawn({
        let cx = cx.clone();
        async move { cx.send("n2", Finish { job: jobs + 2 }) }
    });
}

#[handler("begin_and_panic")]
fn begin_and_panic(worker: &mut Worker, cx: &Context) {
    begin(cx, 10);
    worker.timer = Some(cx.timer(ms(1), Finish { job: 19 }));
    panic!("as asked");
}

#[handler("begin_wait_and_panic")]
async fn begin_wait_and_panic(_: &Shared<Worker>, cx: &Context) {
    begin(cx, 20);
    cx.sleep(ms(0)).await;
    begin(cx, 30);
    panic!("as asked");
}

#[test]
fn a_panic_undoes_the_tasks_of_its_turn_and_messages_to_the_node_itself() {
    let run = |kind: &str| {
        let mut node = Node::<Worker>::new(0).unwrap();
        node.handle(ms(0), &init(1));
        node.handle(ms(0), &line(json!({"type": kind, "msg_id": 2})));
        node.tick(ms(0));
        node.tick(ms(1));
        let sent: Vec<Value> = (sent(&mut node).into_iter())
            .filter(|(dest, _)| dest == "n2")
            .map(|(_, mut body)| body["job"].take())
            .collect();
        assert!(node.is_idle());
        (node.state(|worker| worker.done.clone()).unwrap(), sent)
    };
    // A timer in the state stays, since a panic does not undo changes of the state.
    assert_eq!(run("begin_and_panic"), (vec![19], vec![]));
    // What happened before the handler waited stays, too.
    assert_eq!(run("begin_wait_and_panic"), (vec![20, 21], vec![22.into()]));
}

/// Ends after a panic, because its state may be inconsistent.
#[derive(Default)]
struct Strict;

#[handler("init")]
fn strict_init(_: &Strict, cx: &Context) {
    cx.end_on_panic();
}

#[handler("ping")]
fn ping(_: &Strict) {}

#[handler("break")]
fn breaks(_: &Strict) {
    panic!("as asked");
}

#[test]
fn a_node_can_be_configured_to_end_on_a_panic() {
    let mut cluster = Cluster::<Strict>::new(2).tolerate_panics().start();
    assert_eq!(cluster.call("n0", Breaks {}).unwrap_err().code(), 13);
    assert_eq!(
        cluster.call("n0", Ping {}).unwrap_err().code(),
        0,
        "the node has ended"
    );
    cluster.call("n1", Ping {}).unwrap();
    cluster.restart("n0");
    cluster.call("n0", Ping {}).unwrap();
}

// `init`.

/// Succeeds at the third attempt. The second one panics.
#[derive(Default)]
struct Slow {
    tries: u32,
    beats: u32,
    reminded: bool,
}

#[handler("init")]
fn slow_init(state: &mut Slow, cx: &Context) -> Result<(), Error> {
    state.tries += 1;
    cx.after(ms(1), Remind {});
    match state.tries {
        1 => Err(Error::temporarily_unavailable("there is no lin-kv yet")),
        2 => panic!("there is no lin-kv yet"),
        _ => Ok(()),
    }
}

#[handler("remind")]
fn remind(state: &mut Slow) {
    state.reminded = true;
}

#[every("1ms")]
fn beat(state: &mut Slow) {
    state.beats += 1;
}

#[handler("tries", reply = "tries")]
fn tries(state: &Slow) -> u32 {
    state.tries
}

#[test]
fn a_failed_init_can_be_repeated() {
    let mut node = Node::<Slow>::new(0).unwrap();
    let ask = |node: &mut Node<Slow>, now: u64, line: &[u8]| {
        node.handle(ms(now), line);
        let mut sent = sent(node);
        assert_eq!(sent.len(), 1, "{sent:?}");
        sent.remove(0).1
    };
    let tries = |id: u64| line(json!({"type": "tries", "msg_id": id}));
    assert_eq!(ask(&mut node, 0, &init(1))["code"], 11);
    assert_eq!(ask(&mut node, 0, &tries(2))["code"], 11);
    node.tick(ms(5));
    let at_rest = |state: &Slow| state.beats == 0 && !state.reminded;
    assert_eq!(
        node.state(at_rest),
        Some(true),
        "nothing runs before the node is ready"
    );
    assert_eq!(ask(&mut node, 5, &init(3))["code"], 13);
    assert_eq!(ask(&mut node, 5, &tries(4))["code"], 11);
    assert_eq!(ask(&mut node, 5, &init(5))["type"], "init_ok");
    assert_eq!(ask(&mut node, 5, &tries(6))["tries"], 3);
    assert_eq!(ask(&mut node, 5, &init(7))["type"], "init_ok");
    assert_eq!(
        ask(&mut node, 5, &tries(8))["tries"],
        3,
        "a successful `init` is not repeated"
    );
    node.tick(ms(7));
    assert_eq!(
        node.state(|state| state.beats > 0 && state.reminded),
        Some(true)
    );
}

/// Waits before it succeeds.
#[derive(Default)]
struct Patient {
    runs: u32,
}

#[handler("init")]
async fn patient_init(state: &Shared<Patient>, cx: &Context) -> Result<(), Error> {
    state.with(|state| state.runs += 1);
    cx.sleep(secs(1)).await;
    if state.with(|state| state.runs) == 1 {
        return Err(Error::temporarily_unavailable("not yet"));
    }
    Ok(())
}

#[handler("runs", reply = "runs")]
fn runs(state: &Patient) -> u32 {
    state.runs
}

#[test]
fn all_init_requests_get_the_result_of_a_waiting_init() {
    let mut node = Node::<Patient>::new(0).unwrap();
    let answers = |node: &mut Node<Patient>| -> Vec<(Value, Value)> {
        let sent = sent(node).into_iter();
        sent.map(|(_, body)| (body["in_reply_to"].clone(), body["code"].clone()))
            .collect()
    };
    let runs = |id: u64| line(json!({"type": "runs", "msg_id": id}));
    node.handle(ms(0), &init(1));
    node.handle(ms(500), &init(2));
    assert_eq!(answers(&mut node), []);
    node.handle(ms(600), &runs(3));
    assert_eq!(answers(&mut node), [(3.into(), 11.into())]);
    node.tick(secs(1));
    let both = [(1.into(), 11.into()), (2.into(), 11.into())];
    assert_eq!(answers(&mut node), both);

    node.handle(secs(2), &init(4));
    node.handle(secs(2), &init(5));
    node.tick(secs(3));
    let both = [(4.into(), Value::Null), (5.into(), Value::Null)];
    assert_eq!(answers(&mut node), both);
    node.handle(secs(3), &runs(6));
    assert_eq!(sent(&mut node)[0].1["runs"], 2);

    let mut node = Node::<Patient>::new(0).unwrap();
    node.handle(ms(0), &init(1));
    node.handle(ms(0), &init(2));
    node.finish(ms(10));
    let both = [(1.into(), 0.into()), (2.into(), 0.into())];
    assert_eq!(answers(&mut node), both, "even when the input ends");
}

// Periodic functions.

#[derive(Default)]
struct Hanging {
    skipping: u64,
    overlapping: u64,
}

#[every("10ms")]
async fn skipping(state: &Shared<Hanging>, cx: &Context) {
    state.with(|state| state.skipping += 1);
    cx.sleep(ms(25)).await;
}

#[every("10ms", overlap)]
async fn overlapping(state: &Shared<Hanging>, cx: &Context) {
    state.with(|state| state.overlapping += 1);
    cx.sleep(Duration::MAX).await;
}

#[handler("wait")]
async fn wait(_: &Shared<Hanging>) {}

#[test]
fn a_periodic_function_does_not_run_while_it_still_waits() {
    let mut cluster = Cluster::<Hanging>::new(1).start();
    cluster.run_for(secs(3));
    // It runs at 10, 40, 70 ms and so on.
    assert_eq!(cluster.state("n0", |state| state.skipping), 100);
    assert_eq!(cluster.state("n0", |state| state.overlapping), 300);
    cluster.call("n0", Wait {}).unwrap();
}

/// Sends requests to a store that does not reply.
#[derive(Default)]
struct Refreshing;

#[every("100ms")]
async fn refresh(_: &Shared<Refreshing>, cx: &Context) {
    let kv = cx.seq_kv();
    let read = || kv.read_or("key", 0_u64);
    let _ = cx.retry(glomer_runtime::Backoff::default(), read).await;
}

#[test]
fn a_store_that_does_not_reply_gets_one_request_at_a_time() {
    let mut cluster = Cluster::<Refreshing>::new(1).start();
    cluster.partition(["n0"], ["seq-kv"]);
    cluster.run_for(secs(600));
    let requests = cluster.traffic().services.messages;
    assert!((200..600).contains(&requests), "{requests} in ten minutes");
}

// Pauses.

#[derive(Default)]
struct Caller;

#[handler("answer")]
fn answer(_: &Caller) {}

#[handler("call", reply = "code")]
async fn call(_: &Shared<Caller>, cx: &Context) -> Option<u32> {
    let answer = cx.rpc("n1", Answer {}).await;
    answer.err().map(|error| error.code())
}

#[test]
fn an_rpc_fails_if_its_timeout_passes_during_a_pause() {
    let latency = Latency::constant(ms(100));
    let mut cluster = Cluster::<Caller>::new(2)
        .latency(latency)
        .timeout(secs(60))
        .start();
    for (pause, code) in [(ms(800), None), (ms(5_000), Some(0))] {
        let pending = cluster.invoke("n0", Call {});
        cluster.run_for(ms(50));
        cluster.pause("n0");
        cluster.run_for(pause);
        cluster.resume("n0");
        assert_eq!(cluster.wait(pending), Ok(code), "after {pause:?}");
    }
}

#[test]
fn overdue_timers_run_before_lines_with_every_driver() {
    // Two drivers run turns, one calls `tick` first, and one forgets to.
    type Drive = fn(&mut Node<Caller>, Duration, &[u8]);
    let drives: [Drive; 3] = [
        |node, now, line| {
            node.begin(now);
            node.receive(line);
            node.end();
        },
        |node, now, line| {
            node.tick(now);
            node.handle(now, line);
        },
        |node, now, line| node.handle(now, line),
    ];
    for drive in drives {
        let mut node = Node::<Caller>::new(0).unwrap();
        node.handle(ms(0), &init(1));
        node.handle(ms(0), &line(json!({"type": "call", "msg_id": 2})));
        let request = sent(&mut node).remove(1);
        assert_eq!(request.0, "n1");
        let reply = json!({"type": "answer_ok", "in_reply_to": request.1["msg_id"]});
        let reply = json!({"src": "n1", "dest": "n1", "body": reply}).to_string();
        drive(&mut node, ms(1_300), reply.as_bytes());
        assert_eq!(sent(&mut node)[0].1["code"], 0);
    }
}

/// Waits for a heartbeat for as long as an RPC waits for its reply.
#[derive(Default)]
struct Follower {
    election: Option<Timer>,
    elections: u64,
}

#[handler("heartbeat")]
fn heartbeat(follower: &mut Follower, cx: &Context) {
    follower.election = Some(cx.timer(secs(1), Elect {}));
}

#[handler("elect")]
fn elect(follower: &mut Follower) {
    follower.elections += 1;
}

#[handler("ask", reply = "code")]
async fn ask(_: &Shared<Follower>, cx: &Context) -> Option<u32> {
    let answer = cx.rpc("n1", Heartbeat {}).await;
    answer.err().map(|error| error.code())
}

#[test]
fn what_arrives_at_the_moment_of_a_timeout_is_in_time_with_every_driver() {
    type Drive = fn(&mut Node<Follower>, Duration, &[Vec<u8>]);
    let drives: [Drive; 2] = [
        |node, now, lines| {
            node.begin(now);
            lines.iter().for_each(|line| node.receive(line));
            node.end();
        },
        |node, now, lines| {
            lines.iter().for_each(|line| node.handle(now, line));
            node.tick(now);
        },
    ];
    for drive in drives {
        // The reply comes at the moment of its timeout, and a little later.
        for (now, code, elections) in [(secs(1), Value::Null, 0), (ms(1_001), 0.into(), 1)] {
            let mut node = Node::<Follower>::new(0).unwrap();
            node.handle(ms(0), &init(1));
            node.handle(ms(0), &line(json!({"type": "heartbeat"})));
            node.handle(ms(0), &line(json!({"type": "ask", "msg_id": 2})));
            let request = sent(&mut node).remove(1).1["msg_id"].take();
            let reply = json!({"type": "heartbeat_ok", "in_reply_to": request});
            let reply = json!({"src": "n1", "dest": "n1", "body": reply}).to_string();
            let lines = [reply.into_bytes(), line(json!({"type": "heartbeat"}))];
            drive(&mut node, now, &lines);
            assert_eq!(sent(&mut node)[0].1["code"], code, "at {now:?}");
            assert_eq!(node.state(|state| state.elections), Some(elections));
        }
    }
    let mut cluster = Cluster::<Follower>::new(2)
        .latency(Latency::constant(ms(500)))
        .timeout(secs(5))
        .start();
    assert_eq!(cluster.call("n0", Ask {}), Ok(None));
}

// Messages before other nodes have started.

/// Sends messages to others in every way, as early as possible.
#[derive(Default)]
struct Eager {
    beats: u64,
}

#[handler("init")]
async fn eager_init(_: &Shared<Eager>, cx: &Context) -> Result<(), Error> {
    for peer in cx.peers() {
        cx.send(
            peer,
            Hello {
                from: "init".into(),
            },
        );
    }
    cx.lin_kv().read_or("key", 0_u64).await?;
    Ok(())
}

#[every("100ms")]
fn eager_beat(state: &mut Eager, cx: &Context) {
    state.beats += 1;
    if state.beats == 1 {
        cx.send(
            "n2",
            Hello {
                from: "every".into(),
            },
        );
    }
}

/// A message of the node to itself.
#[handler("tick")]
fn tick(_: &Eager, cx: &Context) {
    cx.after(ms(10), Tick {});
}

#[handler("hello")]
fn hello(_: &Eager, cx: &Context, from: String) {
    drop(from);
    cx.send(
        "n0",
        Hello {
            from: "handler".into(),
        },
    );
}

fn kinds(node: &mut Node<Eager>) -> Vec<(String, String)> {
    let sent = sent(node).into_iter();
    sent.map(|(dest, body)| {
        let from = body["from"].as_str().or(body["type"].as_str());
        (dest, from.unwrap().to_owned())
    })
    .collect()
}

#[test]
fn messages_to_others_wait_until_all_nodes_have_started() {
    let owned = |texts: &[(&str, &str)]| -> Vec<(String, String)> {
        let texts = texts.iter();
        texts
            .map(|(dest, from)| ((*dest).into(), (*from).into()))
            .collect()
    };
    let mut node = Node::<Eager>::new(0).unwrap();
    node.hold_messages();
    node.handle(ms(0), &init(1));
    assert_eq!(kinds(&mut node), []);
    // Services start early, and the `init` handler needs one.
    node.tick(ms(199));
    assert_eq!(kinds(&mut node), []);
    assert_eq!(node.deadline(), Some(ms(200)));
    node.tick(ms(200));
    let output = node.take_output();
    let read = output.messages().next().unwrap();
    assert_eq!((read.dest, read.kind), ("lin-kv", "read"));
    let read: Value = serde_json::from_slice(read.line).unwrap();
    let body =
        json!({"type": "error", "code": 20, "text": "", "in_reply_to": read["body"]["msg_id"]});
    let answer = json!({"src": "lin-kv", "dest": "n1", "body": body}).to_string();
    node.handle(ms(250), answer.as_bytes());
    assert_eq!(kinds(&mut node), owned(&[("c1", "init_ok")]));
    // Neither that reply nor another `init` shows that the other nodes have started. The same
    // applies to messages of the node to itself.
    node.handle(ms(250), &init(1));
    let own_hello = json!({"src": "n1", "dest": "n1", "body": {"type": "tick"}});
    node.handle(ms(250), own_hello.to_string().as_bytes());
    node.tick(secs(5));
    assert_eq!(kinds(&mut node), owned(&[("c1", "init_ok")]));
    // A request of a client shows it.
    node.handle(
        secs(5),
        &line(json!({"type": "hello", "from": "c1", "msg_id": 9})),
    );
    let held = [
        ("n0", "init"),
        ("n2", "init"),
        ("n2", "every"),
        ("n0", "handler"),
        ("c1", "hello_ok"),
    ];
    assert_eq!(kinds(&mut node), owned(&held));
}

#[test]
fn without_hold_messages_or_after_release_nothing_is_held() {
    for (held, releases) in [(false, false), (true, true)] {
        let mut node = Node::<Eager>::new(0).unwrap();
        if held {
            node.hold_messages();
        }
        if releases {
            node.release();
        }
        node.handle(ms(0), &init(1));
        let dests: Vec<String> = kinds(&mut node).into_iter().map(|(dest, _)| dest).collect();
        assert_eq!(dests, ["n0", "n2", "lin-kv"]);
    }
}

#[test]
fn held_messages_are_bounded() {
    #[derive(Default)]
    struct Chatty;

    #[handler("chat")]
    fn chat(_: &Chatty, text: String) {}

    #[every("1ms")]
    fn chatter(_: &Chatty, cx: &Context) {
        cx.send(
            "n0",
            Chat {
                text: "x".repeat(1 << 20),
            },
        );
    }

    let mut node = Node::<Chatty>::new(0).unwrap();
    node.hold_messages();
    node.handle(ms(0), &init(1));
    (1..100).for_each(|now| node.tick(ms(now)));
    assert!(!node.take_log().is_empty(), "dropped messages are logged");
    node.release();
    let held = node.take_output().messages().count();
    assert!((1..=5).contains(&held), "{held}");
}

#[test]
fn one_driver_runs_nodes_of_several_state_types() {
    use glomer_runtime::driver::AnyNode;

    let nodes: [AnyNode; 2] = [
        AnyNode::erased(0, |_| Follower::default()).unwrap(),
        AnyNode::erased(0, |_| Caller).unwrap(),
    ];
    let init = br#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
    let mut are_followers = Vec::new();
    for mut node in nodes {
        node.begin(Duration::ZERO);
        node.receive(init);
        node.end();
        assert!(
            node.take_output()
                .messages()
                .any(|message| message.kind == "init_ok")
        );
        node.any_state(&mut |state| are_followers.push(state.is::<Follower>()));
    }
    assert_eq!(are_followers, [true, false]);
}

// The end after a panic.

#[derive(Default)]
struct Fragile {
    is_broken: bool,
}

#[handlers]
impl Fragile {
    #[handler("init")]
    fn init(&self, cx: &Context) {
        cx.end_on_panic();
    }

    #[handler("witness")]
    async fn witness(this: &Shared<Self>, cx: &Context) {
        this.until(|this| this.is_broken.then_some(())).await;
        cx.disk().put("witnessed", &true);
    }

    #[handler("shatter")]
    fn shatter(&mut self) {
        self.is_broken = true;
        panic!("half done");
    }

    #[every("1s")]
    fn wear_out(&mut self) {
        self.shatter();
    }

    #[every("1s")]
    fn save(&self, cx: &Context) {
        cx.disk().put("saved", &self.is_broken);
    }
}

#[test]
fn no_task_or_timer_runs_after_the_panic_that_ends_a_node() {
    for by_timer in [false, true] {
        let mut node = Node::<Fragile>::new(0).unwrap();
        node.set_disk(Contents::default());
        node.handle(ms(0), &init(1));
        node.handle(ms(0), &line(json!({"type": "witness", "msg_id": 2})));
        sent(&mut node);
        if !by_timer {
            node.handle(ms(0), &line(json!({"type": "shatter"})));
        }
        node.tick(secs(1));
        node.finish(secs(2));
        assert!(node.is_over());
        assert!(node.take_output().is_empty(), "by timer: {by_timer}");
        assert_eq!(node.deadline(), None);
    }
}
