//! Replies that stand for themselves: `echo` and `unique-ids`.

use std::collections::HashMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Kill, Loss, Partition, Pause};
use glomer_test::workloads::{self, UniqueIds, Workload};

use super::support::{At, Mistake, Planted, Shown, assert_correct_passes, assert_found, mistake};

struct Node {
    mistake: Planted,
    requests: u64,
    last: String,
    /// The replies to the requests with each number.
    replies: HashMap<Option<u64>, String>,
}

impl Node {
    fn new(mistake: Planted) -> Node {
        Node {
            mistake,
            requests: 0,
            last: String::new(),
            replies: HashMap::new(),
        }
    }
}

#[handler("echo", reply = "echo")]
fn echo(node: &mut Node, cx: &Context, echo: String) -> Result<String, Error> {
    let Node { mistake, .. } = *node;
    node.requests += 1;
    let last = std::mem::replace(&mut node.last, echo.clone());
    Ok(match () {
        () if mistake.is("is busy") => return Err(Error::temporarily_unavailable("busy")),
        () if mistake.is("removes blanks") => echo.trim().to_owned(),
        () if mistake.is("writes ASCII") => echo.replace(|c: char| !c.is_ascii(), "?"),
        () if mistake.is("cuts long texts") => echo.chars().take(255).collect(),
        () if mistake.is("escapes HTML") => echo.replace('&', "&amp;"),
        () if mistake.is("stops at a comma") => {
            echo.split(',').next().unwrap_or_default().to_owned()
        }
        () if mistake.is("changes the first reply") && node.requests == 1 => String::new(),
        () if mistake.is("changes the tenth reply") && node.requests == 10 => String::new(),
        () if mistake.is("replies with the previous text") && node.requests > 1 => last,
        () if mistake.is("confuses clients") => {
            let reply = node.replies.entry(cx.msg_id()).or_insert(echo);
            reply.clone()
        }
        () => echo,
    })
}

#[handler("generate", reply = "id")]
fn generate(node: &mut Node, cx: &Context) -> Result<String, Error> {
    let Node { mistake, .. } = *node;
    node.requests += 1;
    let name = cx.node_id();
    let number = node.requests;
    // Twice the same on a node that starts again with its number.
    let unique = format!("{name}-{}-{number}", cx.rng().next_u64());
    Ok(match () {
        () if mistake.is("is busy") => return Err(Error::temporarily_unavailable("busy")),
        () if mistake.is("only counts") => number.to_string(),
        () if mistake.is("uses the time in ms") => cx.now().as_millis().to_string(),
        () if mistake.is("uses the time in ms and its name") => {
            format!("{name}-{}", cx.now().as_millis())
        }
        () if mistake.is("draws 16 bits") => cx.rng().below(1 << 16).to_string(),
        () if mistake.is("uses the number of the request") => format!("{name}-{:?}", cx.msg_id()),
        () if mistake.is("counts to 255") => format!("{name}-{}", number % 256),
        () if mistake.is("repeats the first id") && number == 2 => node.last.clone(),
        () if mistake.is("repeats the hundredth id") && number == 101 => node.last.clone(),
        () => {
            node.last.clone_from(&unique);
            unique
        }
    })
}

const fn warned(name: &'static str, at: At, text: &'static str) -> Mistake {
    let shown = Shown::Warning(text);
    Mistake { name, at, shown }
}

const ECHO: &[Mistake] = &[
    mistake("removes blanks", At::Every, "did not send back"),
    mistake("writes ASCII", At::Every, "did not send back"),
    mistake("cuts long texts", At::Every, "did not send back"),
    mistake("escapes HTML", At::Every, "did not send back"),
    mistake("stops at a comma", At::Every, "did not send back"),
    mistake("changes the first reply", At::First, "did not send back"),
    mistake("changes the first reply", At::Last, "did not send back"),
    mistake("changes the tenth reply", At::First, "did not send back"),
    mistake("changes the tenth reply", At::Last, "did not send back"),
    mistake(
        "replies with the previous text",
        At::First,
        "did not send back",
    ),
    mistake(
        "replies with the previous text",
        At::Last,
        "did not send back",
    ),
    mistake("confuses clients", At::First, "did not send back"),
    mistake("confuses clients", At::Last, "did not send back"),
];

const IDS: &[Mistake] = &[
    mistake("only counts", At::Every, "the same id"),
    mistake("uses the time in ms", At::Every, "the same id"),
    mistake("uses the time in ms and its name", At::First, "the same id"),
    mistake("uses the time in ms and its name", At::Last, "the same id"),
    mistake("draws 16 bits", At::First, "the same id"),
    mistake("draws 16 bits", At::Last, "the same id"),
    mistake("uses the number of the request", At::First, "the same id"),
    mistake("uses the number of the request", At::Last, "the same id"),
    mistake("counts to 255", At::First, "the same id"),
    mistake("counts to 255", At::Last, "the same id"),
    mistake("repeats the first id", At::First, "the same id"),
    mistake("repeats the first id", At::Last, "the same id"),
    mistake("repeats the hundredth id", At::First, "the same id"),
    mistake("repeats the hundredth id", At::Last, "the same id"),
    warned("is busy", At::First, "n0 is stuck"),
    warned("is busy", At::Last, "n2 is stuck"),
];

/// Returns a test with the options of challenge 1, but with three nodes.
fn echo_challenge() -> Test {
    Test::new(workloads::Echo).nodes(3).time_limit(secs(10))
}

/// Returns a test with the options of challenge 2, but for a shorter time.
fn ids_challenge() -> Test {
    (Test::new(UniqueIds).nodes(3).rate(1_000.0))
        .time_limit(secs(2))
        .nemesis(Partition)
}

/// Returns tests with other numbers of nodes, latencies and faults: 200 runs in all.
fn varied(workload: impl Workload) -> Vec<Test> {
    let test = (Test::new(workload).rate(50.0)).time_limit(secs(5));
    let faults = test.clone().nemesis_interval(secs(2));
    vec![
        test.clone().nodes(1).seeds(0..40),
        (test.clone().nodes(3).concurrency(12))
            .latency(Latency::exponential(ms(50)))
            .seeds(0..40),
        test.nodes(25)
            .latency(Latency::constant(ms(500)))
            .seeds(0..20),
        faults
            .clone()
            .nodes(3)
            .nemesis((Partition, Loss))
            .seeds(0..50),
        faults.nodes(4).nemesis((Kill, Pause)).seeds(0..50),
    ]
}

#[test]
#[ignore = "slow"]
fn echo_shows_each_mistake() {
    assert_found(&echo_challenge(), Node::new, ECHO);
}

#[test]
#[ignore = "slow"]
fn unique_ids_show_each_mistake() {
    assert_found(&ids_challenge(), Node::new, IDS);
}

#[test]
#[ignore = "slow"]
fn a_correct_node_is_never_blamed() {
    assert_correct_passes(varied(workloads::Echo), Node::new);
    assert_correct_passes(varied(UniqueIds), Node::new);
}
