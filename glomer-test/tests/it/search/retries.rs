//! Clients that sleep, limit their calls and retry.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::{self, Duplicate, Faults, Hold, LateCopy, Loss, Partition, Slow};
use glomer_test::history::{Op as Entry, OpType};
use glomer_test::prelude::*;
use glomer_test::workloads::{Echo, Extended};
use glomer_test::{Test, Tested};

use super::failure;

/// Gives each request the next ticket.
#[derive(Debug, Default)]
struct Tickets {
    drawn: u64,
    known: BTreeMap<(String, u64), u64>,
    refused: BTreeSet<(String, u64)>,
    forgets: bool,
}

#[handler("draw", reply = "ticket", message = DrawTicket)]
fn draw(node: &mut Tickets, cx: &Context, client: String, number: u64) -> u64 {
    assert_eq!(client, cx.sender());
    if node.forgets {
        node.known.clear();
    }
    *node.known.entry((client, number)).or_insert_with(|| {
        node.drawn += 1;
        node.drawn
    })
}

/// Refuses a request, but serves its copy.
#[handler("draw_if_copy", reply = "ticket")]
fn draw_if_copy(node: &mut Tickets, client: String, number: u64) -> Result<u64, Error> {
    if node.refused.insert((client, number)) {
        return Err(Error::temporarily_unavailable("not yet"));
    }
    Ok(0)
}

#[handler("refuse", message = Refused)]
fn refuse(_: &Tickets) -> Result<(), Error> {
    Err(Error::temporarily_unavailable("not ready"))
}

#[handler("hang")]
async fn hang(_: &Shared<Tickets>, cx: &Context) {
    cx.sleep(secs(100_000)).await;
}

/// How a client draws a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Draw {
    Retrying,
    Once,
    AfterRefusals(u64),
    AfterSleeps(u64),
    AfterTimeout,
    AfterDroppedCall,
    TimingOut,
    BeforeCrash,
    AtUnknownNode,
    WithoutTime,
    AtN1,
    RefusedThenIgnored,
}

#[derive(Clone)]
struct Clerks {
    way: Draw,
    retry: bool,
    set_up_sleeps: u64,
}

impl Workload for Clerks {
    const NAME: &'static str = "clerks";
    const ABOUT: &'static str = "No ticket is left out";
    type Op = Draw;
    type Output = u64;
    type Session = u64;

    fn clients_retry(&self) -> bool {
        self.retry
    }

    fn keeps_clients(&self) -> bool {
        self.way == Draw::BeforeCrash
    }

    async fn set_up(&self, client: &Client) -> Result<(), Error> {
        for _ in 0..self.set_up_sleeps {
            let _ = client.node("n1").call(Refused {}).await;
            client.sleep(secs(1)).await;
        }
        Ok(())
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Draw> {
        (self.way == Draw::AtN1 && done == 0).then_some(self.way)
    }

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Draw> {
        Some(self.way)
    }

    async fn perform(count: &mut u64, client: &Client, way: &Draw) -> Result<u64, Error> {
        *count += 1;
        let name = client.id().to_owned();
        let number = *count;
        let request = DrawTicket {
            client: name.clone(),
            number,
        };
        match *way {
            Draw::Retrying => loop {
                match client.call(&request).timeout(ms(300)).await {
                    Ok(ticket) => return Ok(ticket),
                    Err(_) => client.sleep(ms(50)).await,
                }
            },
            Draw::Once => {
                return client
                    .call(DrawIfCopy {
                        client: name,
                        number,
                    })
                    .await;
            }
            Draw::AfterRefusals(count) => {
                for _ in 0..count {
                    client.call(Refused {}).await.unwrap_err();
                }
            }
            Draw::AfterSleeps(count) => {
                for _ in 0..count {
                    client.sleep(Duration::ZERO).await;
                }
            }
            Draw::AfterTimeout => {
                let error = client.call(Hang {}).timeout(secs(7)).await.unwrap_err();
                assert_eq!(error.code(), Error::TIMEOUT);
                client.sleep(secs(2)).await;
            }
            Draw::AfterDroppedCall => {
                let mut call = Box::pin(client.call(Hang {}));
                let _ = std::future::poll_fn(|cx| Poll::Ready(call.as_mut().poll(cx))).await;
                drop(call);
                client.sleep(secs(9)).await;
            }
            Draw::TimingOut => client.call(Hang {}).timeout(secs(2)).await?,
            Draw::BeforeCrash if number == 2 => client.crash().await,
            Draw::BeforeCrash => {}
            Draw::AtUnknownNode => while client.node("N1").call(&request).await.is_err() {},
            Draw::WithoutTime => {
                while client.call(&request).timeout(Duration::ZERO).await.is_err() {}
            }
            Draw::AtN1 => return client.node("n1").call(request).await,
            Draw::RefusedThenIgnored => {
                client.call(Refused {}).await.unwrap_err();
                while client.call(Hang {}).timeout(secs(9)).await.is_err() {}
            }
        }
        client.call(request).await
    }

    fn check(&self, history: &TypedHistory<Draw, u64>) -> Verdict {
        let last = history.iter().filter_map(Operation::output).max();
        if last > Some(&(history.operations().len() as u64)) {
            return Verdict::new(false).because(Reason::new("an operation drew two tickets"));
        }
        match self.way {
            Draw::Once => Verdict::new(true),
            _ => unique(history),
        }
    }
}

fn clerks(way: Draw, retry: bool) -> Clerks {
    Clerks {
        way,
        retry,
        set_up_sleeps: 0,
    }
}

/// Returns a test in which only n0 draws tickets.
fn test(workload: impl Workload) -> Test {
    let test = Test::new(workload).nodes(2).client_nodes(["n0"]);
    let test = test.latency(Latency::constant(ms(40))).rate(10.0);
    test.concurrency(3).time_limit(secs(6)).shrink(secs(0))
}

fn under(faults: impl Into<Faults>, retry: bool) -> Test {
    let test = test(clerks(Draw::Retrying, retry)).nemesis(faults);
    test.nemesis_interval(secs(1)).seeds(0..12)
}

fn forgetful(_: &glomer_runtime::Init) -> Tickets {
    Tickets {
        forgets: true,
        ..Tickets::default()
    }
}

#[test]
fn each_network_fault_exposes_a_node_that_does_not_detect_copies() {
    let all: [Faults; 6] = [
        Loss.into(),
        Duplicate.into(),
        LateCopy.into(),
        Slow.into(),
        Hold.into(),
        Partition.into(),
    ];
    for fault in all {
        let text = failure(under(fault.clone(), true).run_with(forgetful));
        assert!(
            text.contains("an operation drew two tickets"),
            "{fault:?}: {text}"
        );
    }
}

#[test]
fn only_lost_replies_reach_clients_that_do_not_declare_retries() {
    let tests = under(faults::network(), false).run_with(forgetful);
    assert!(tests.refused().is_some());
    under(faults::network(), false)
        .lose_replies(false)
        .run_with(forgetful)
        .assert_valid();
}

#[test]
fn with_a_correct_node_each_operation_succeeds_and_the_faults_count() {
    let test = under(faults::network(), true).judge(|tested| {
        let mut entries = tested.run.history.client_ops();
        assert!(entries.all(|op| matches!(op.kind, OpType::Invoke | OpType::Ok)));
    });
    let tests = test.run::<Tickets>();
    assert_eq!(tests.warnings(), Vec::<String>::new());
    tests.assert_valid();
    let tests = under(Loss, true).run::<Tickets>();
    assert_eq!(tests.warnings(), Vec::<String>::new());
}

/// Returns the completions of a test with one seed, and its warnings.
fn completions(test: Test) -> (Vec<Entry>, String) {
    let ends: Arc<Mutex<(Vec<Entry>, String)>> = Arc::default();
    let noted = Arc::clone(&ends);
    let note = move |tested: &Tested| {
        let entries = tested.run.history.client_ops();
        let ends = entries.filter(|op| op.kind != OpType::Invoke);
        *noted.lock().unwrap() = (ends.cloned().collect(), tested.results.warnings.join("\n"));
    };
    test.probes(false)
        .seeds([0])
        .judge(note)
        .run::<Tickets>()
        .refused();
    ends.lock().unwrap().clone()
}

/// Returns the completion of a single operation whose requests take no time, and the run's warnings.
fn single(way: Draw) -> (Entry, String) {
    let test = test(clerks(way, false)).concurrency(1).turn_latency(ms(0));
    let (ends, warnings) = completions(test.time_limit(ms(1)));
    let [end] = ends.try_into().unwrap();
    (end, warnings)
}

fn time(entry: &Entry) -> Duration {
    Duration::from_nanos(entry.time.unsigned_abs())
}

#[test]
fn an_operation_outlasts_the_timeout_of_a_request() {
    for way in [Draw::AfterTimeout, Draw::AfterDroppedCall] {
        let (end, warnings) = single(way);
        assert_eq!(
            (end.kind, time(&end), &*warnings),
            (OpType::Ok, secs(9), ""),
            "{way:?}"
        );
    }
    assert_eq!(single(Draw::AfterRefusals(500)).0.kind, OpType::Ok);
}

#[test]
fn a_timeout_that_the_client_returns_is_unknown() {
    let (end, _) = single(Draw::TimingOut);
    assert_eq!((end.kind, time(&end)), (OpType::Info, secs(2)));
    assert_eq!(end.error.unwrap().to_string(), ":net-timeout");
}

#[test]
fn an_operation_that_never_ends_becomes_unknown_and_is_named() {
    let test = test(clerks(Draw::AfterRefusals(u64::MAX), false)).concurrency(1);
    let (ends, warnings) = completions(test.clone().turn_latency(ms(500)));
    assert_eq!((ends[0].kind, time(&ends[0])), (OpType::Info, secs(66)));
    let expected = "1 operation never finished; the first was the `after-refusals` of 0.000 s at n0 (operation 0); \
                    it ended with unfinished: n0 replied temporarily-unavailable (11): not ready; no result after";
    assert!(warnings.contains(expected), "{warnings}");
    let text = failure(test.turn_latency(ms(500)).seeds([0]).run::<Tickets>());
    assert!(text.contains("never finished"), "{text}");
}

#[test]
fn a_loop_that_takes_no_time_ends_too() {
    let (end, warnings) = single(Draw::AfterSleeps(u64::MAX));
    assert_eq!(end.kind, OpType::Info);
    assert!(
        warnings.contains("1 operation never finished"),
        "{warnings}"
    );
}

#[test]
fn a_set_up_may_sleep_but_not_for_ever() {
    let with = |set_up_sleeps| {
        let workload = Clerks {
            set_up_sleeps,
            ..clerks(Draw::Retrying, false)
        };
        test(workload).seeds([0]).run::<Tickets>()
    };
    with(20).assert_valid();
    let text = failure(with(u64::MAX));
    let expected =
        "n1 did not accept the refuse message: `set_up` did not end within 60s: n1 replied";
    assert!(text.contains(expected), "{text}");
}

#[test]
fn a_refusal_is_not_definite_if_the_request_has_a_copy() {
    let kinds = |p| {
        let (ends, _) = completions(test(clerks(Draw::Once, true)).p_duplicate(p));
        let refused = ends.iter().filter(|end| end.error.is_some());
        refused.map(|end| end.kind).collect::<Vec<_>>()
    };
    for (p, kind) in [(0.0, OpType::Fail), (1.0, OpType::Info)] {
        let mut kinds = kinds(p);
        kinds.dedup();
        assert_eq!(kinds, [kind]);
    }
}

#[test]
fn a_new_session_has_a_new_name() {
    let test = test(clerks(Draw::BeforeCrash, true)).seeds([0]);
    test.run::<Tickets>().assert_valid();
}

#[test]
#[should_panic = "the clients of clerks retry, but they are also those of echo"]
fn an_added_workload_cannot_retry_alone() {
    Extended::new(Echo, clerks(Draw::Retrying, true), 0.5);
}

#[test]
fn a_loop_that_sends_nothing_ends_and_blames_the_workload() {
    for (way, why) in [
        (
            Draw::AtUnknownNode,
            "the client asks `N1`, which is not a node. The nodes are n0, n1",
        ),
        (
            Draw::WithoutTime,
            "the client gives its call a timeout of zero",
        ),
    ] {
        let text = failure(
            test(clerks(way, true))
                .concurrency(1)
                .seeds([0])
                .run::<Tickets>(),
        );
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(
            text.contains(&format!("never ends, and sends no request: {why}")),
            "{text}"
        );
    }
}

#[test]
fn a_timeout_does_not_hide_the_last_refusal() {
    let (_, warnings) = single(Draw::RefusedThenIgnored);
    assert!(
        warnings.contains("not ready, and later did not reply in time"),
        "{warnings}"
    );
}

#[test]
fn in_a_failover_no_client_reaches_the_lost_node() {
    let test = Test::new(clerks(Draw::AtN1, false)).nodes(3).rate(2.0);
    let test = test.time_limit(secs(2)).seeds([0]).shrink(secs(0));
    test.clone()
        .require_progress()
        .run::<Tickets>()
        .assert_valid();
    let text = failure(test.clone().require_failover().run::<Tickets>());
    assert!(text.contains("cannot do without n1"), "{text}");

    let tests = test
        .require_failover()
        .client_nodes(["n1"])
        .run::<Tickets>();
    assert_eq!(
        tests.warnings(),
        ["`require_failover` never cuts off n1, because no other node serves clients."]
    );
    tests.assert_valid();
}
