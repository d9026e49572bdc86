//! Reads and changes: late messages, dropped futures, many at once, and values that no disk takes.

use std::future::poll_fn;
use std::pin::pin;

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, ms, secs};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::support::{NODES, Read, State, add, added, builder, elect, leads, read};

/// Returns what a leader reads after another leader has acknowledged a change. Returns `None` if the
/// first leader does not win a second term with this seed.
fn read_after_a_late_append(seed: u64) -> Option<Result<Vec<Value>, Error>> {
    let (mut cluster, old, rest) = elect(builder().seed(seed));
    cluster.call(old, added(1)).unwrap();
    cluster.call(old, Read { last: 2 }).unwrap();
    // One heartbeat with the read round 1 arrives in a later term, whose rounds begin at 0.
    let late = cluster.hold_next(old, rest[0], "append");
    cluster.run_for(ms(300));
    cluster.restart(old);
    cluster.run_for(secs(3));
    leads(&cluster, old).then_some(())?;
    cluster.release(late);
    cluster.run_for(ms(20));

    cluster.partition([old], rest);
    let new = loop {
        cluster.run_for(ms(10));
        if let Some(new) = rest.into_iter().find(|node| leads(&cluster, node)) {
            break new;
        }
    };
    cluster.call(new, added(2)).unwrap();
    leads(&cluster, old).then(|| cluster.call(old, Read { last: 2 }))
}

#[test]
fn a_refusal_of_an_old_term_confirms_no_read() {
    let reads = (0..50).filter_map(|seed| Some((seed, read_after_a_late_append(seed)?)));
    let mut count = 0;
    for (seed, read) in reads.take(3) {
        assert!(read.is_err(), "seed {seed}: a stale read of {read:?}");
        count += 1;
    }
    assert_eq!(count, 3, "too few seeds have two leaders at once");
}

#[handler("add_briefly")]
async fn add_briefly(state: &Shared<State>, cx: &Context) -> Result<(), Error> {
    cx.timeout(ms(1), add(state, cx, json!(0))).await?
}

#[test]
fn a_dropped_change_does_not_keep_later_answers() {
    let (mut cluster, leader, [follower, _]) = elect(builder());
    cluster.call(leader, AddBriefly {}).unwrap_err();
    for value in 0..2100 {
        cluster.call(leader, added(value)).unwrap();
    }
    let snapshot = cluster.disk(follower).value("machine").unwrap();
    assert_eq!(snapshot.matches(":[]").count(), 1);
}

/// Returns how often the runtime polled a change and a read.
#[handler("count_polls", reply = "polls")]
async fn count_polls(state: &Shared<State>, cx: &Context) -> Result<u32, Error> {
    let mut both = pin!(async {
        add(state, cx, json!(0)).await?;
        read(state, cx, 1).await
    });
    let mut polls = 0;
    let counted = poll_fn(|task| {
        polls += 1;
        both.as_mut().poll(task)
    });
    counted.await?;
    Ok(polls)
}

#[test]
fn a_request_is_woken_only_by_its_own_answer() {
    let (mut cluster, leader, _) = elect(builder());
    let calls: Vec<_> = (0..600)
        .map(|_| cluster.invoke(leader, CountPolls {}))
        .collect();
    for call in calls {
        assert_eq!(cluster.wait(call), Ok(3));
    }
}

#[test]
fn a_change_that_a_node_could_not_load_is_refused() {
    let (mut cluster, leader, [follower, _]) = elect(builder());
    let nested = |depth| (0..depth).fold(json!(0), |inner, _| json!([inner]));
    for node in [leader, follower] {
        let error = cluster.call(node, added(nested(120))).unwrap_err();
        assert_eq!(error.code(), Error::ABORT, "{error}");
        assert!(error.text().contains("more than 119"), "{error}");
    }
    let error = cluster
        .call(leader, added("x".repeat(15 << 20)))
        .unwrap_err();
    assert!(
        error.is_definite() && error.text().contains("split it"),
        "{error}"
    );
    cluster.call(follower, added(nested(119))).unwrap();
    NODES.iter().for_each(|node| cluster.restart(node));
    cluster.run_for(secs(5));
    assert_eq!(
        cluster.call(follower, Read { last: 2 }),
        Ok(vec![nested(119)])
    );
}

/// A sum, which finite changes can make infinite.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Gauge(f64);

impl StateMachine for Gauge {
    type Change = f64;
    type Query = ();
    type Answer = bool;

    fn apply(&mut self, value: &f64) -> bool {
        self.0 += value;
        self.query(&())
    }

    fn query(&self, (): &()) -> bool {
        self.0.is_finite()
    }
}

#[derive(Default, Parts)]
struct Meter(#[part] Raft<Gauge>);

#[handler("raise", reply = "is_finite")]
async fn raise(meter: &Shared<Meter>, cx: &Context, by: f64, over: f64) -> Result<bool, Error> {
    Raft::change(&meter.as_part(), cx, by / over, ms(800)).await
}

#[test]
fn an_infinite_change_is_refused_and_an_infinite_state_gets_no_snapshot() {
    let mut cluster = Cluster::<Meter>::new(1).start();
    cluster.run_for(secs(3));
    let raise = |over| Raise { by: f64::MAX, over };
    assert_eq!(
        cluster.call("n0", raise(0.0)).unwrap_err().code(),
        Error::ABORT
    );
    for number in 0..2100 {
        assert_eq!(cluster.call("n0", raise(1.0)), Ok(number == 0));
    }
    let [(_, _, record)] = cluster.log().collect::<Vec<_>>()[..] else {
        panic!("not one record");
    };
    assert!(record.text.contains("keeps its whole log"), "{record}");
    cluster.restart("n0");
    cluster.run_for(secs(3));
    assert_eq!(cluster.call("n0", raise(1.0)), Ok(false));
}

/// Counts its changes, and answers with their reciprocals.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Reciprocals(u64);

impl StateMachine for Reciprocals {
    type Change = f64;
    type Query = ();
    type Answer = f64;

    fn apply(&mut self, value: &f64) -> f64 {
        self.0 += 1;
        1.0 / value
    }

    fn query(&self, (): &()) -> f64 {
        self.0 as f64
    }
}

#[derive(Default, Parts)]
struct Calculator(#[part] Raft<Reciprocals>);

#[handler("invert")]
async fn invert(state: &Shared<Calculator>, cx: &Context, value: f64) -> Result<(), Error> {
    let answer = Raft::change(&state.as_part(), cx, value, ms(800)).await;
    answer.map(drop)
}

#[test]
fn an_infinite_answer_does_not_keep_a_node_from_catching_up() {
    let mut cluster = builder::<Calculator>().start();
    cluster.run_for(secs(3));
    // No later change of its session lets the nodes forget this answer.
    let _ = cluster.call("n2", Invert { value: 0.0 });
    cluster.crash("n2");
    cluster.run_for(secs(4));
    let calls = [(); 2100].map(|()| cluster.invoke("n0", Invert { value: 1.0 }));
    for call in calls {
        cluster.wait(call).unwrap();
    }
    cluster.restart("n2");
    cluster.run_for(secs(3));
    // The snapshot still shows that the change took effect.
    let snapshot = cluster.disk("n2").value("machine").expect("no snapshot");
    assert!(snapshot.contains(r#""unstorable":[1]"#), "{snapshot}");
    cluster.restart("n2");
    cluster.crash("n1");
    cluster.run_for(secs(4));
    assert_eq!(cluster.call("n2", Invert { value: 1.0 }), Ok(()));
}
