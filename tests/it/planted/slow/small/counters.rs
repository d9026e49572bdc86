//! Sums that all nodes must agree on: `g-counter` and `pn-counter`.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Loss, Partition};
use glomer_test::workloads::{GCounter, PnCounter, Workload};

use super::support::{At, Mistake, Planted, Shown, assert_correct_passes, assert_found, mistake};

/// A node that sends the sum of its own additions to all others, again and again.
struct Counter {
    mistake: Planted,
    /// The sum of each node's additions.
    sums: BTreeMap<String, i64>,
    /// The numbers of the clients' requests.
    requests: HashSet<Option<u64>>,
    /// The result of the last read.
    last_read: i64,
    changed: Duration,
}

impl Counter {
    fn new(mistake: Planted) -> Counter {
        Counter {
            mistake,
            sums: BTreeMap::new(),
            requests: HashSet::new(),
            last_read: 0,
            changed: Duration::ZERO,
        }
    }
}

#[handler("add")]
fn add(counter: &mut Counter, cx: &Context, mut delta: i64) {
    let Counter { mistake, .. } = *counter;
    counter.changed = cx.now();
    if mistake.is("confuses clients") && !counter.requests.insert(cx.msg_id()) {
        return;
    }
    let is_first = counter.sums.get(cx.node_id()).copied().unwrap_or(0) == 0;
    match () {
        () if mistake.is("loses the first addition") && is_first => delta = 0,
        () if mistake.is("counts the first addition twice") && is_first => delta *= 2,
        () if mistake.is("adds at most 3") => delta = delta.min(3),
        () => {}
    }
    let sum = counter.sums.entry(cx.node_id().to_owned()).or_default();
    *sum += delta;
    if mistake.is("counts up to 127") {
        *sum = i64::from(*sum as i8);
    }
}

#[every("200ms")]
fn send(counter: &mut Counter, cx: &Context) {
    let Counter { mistake, .. } = *counter;
    let sum = counter.sums.get(cx.node_id()).copied().unwrap_or(0);
    let sends_to = |peer: &&str| match () {
        () if mistake.is("sends nothing") => false,
        () if mistake.is("leaves out the first peer") => cx.peers().next() != Some(peer),
        () if mistake.is("leaves out the last peer") => cx.peers().next_back() != Some(peer),
        () => true,
    };
    for peer in cx.peers().filter(sends_to) {
        cx.send(peer, Tell { sum });
    }
}

#[handler("tell")]
fn tell(counter: &mut Counter, cx: &Context, sum: i64) {
    let Counter { mistake, .. } = *counter;
    if mistake.is("ignores other nodes") {
        return;
    }
    let known = counter.sums.entry(cx.sender().to_owned()).or_default();
    *known = if mistake.is("keeps the highest sum") {
        sum.max(*known)
    } else {
        sum
    };
}

#[handler("read", reply = "value")]
fn read(counter: &mut Counter, cx: &Context) -> Result<i64, Error> {
    let Counter { mistake, .. } = *counter;
    let is_final = cx.now() > counter.changed + secs(5);
    if mistake.is("cannot read") || mistake.is("cannot read in the end") && is_final {
        return Err(Error::temporarily_unavailable("busy"));
    }
    let sum = counter.sums.values().sum();
    Ok(match () {
        () if mistake.is("replies with the previous read") => {
            std::mem::replace(&mut counter.last_read, sum)
        }
        () if mistake.is("makes up a sum while it is busy") && !is_final => -1_000_000,
        () => sum,
    })
}

const MISTAKES: &[Mistake] = &[
    mistake("ignores other nodes", At::First, "the sum of n0 is"),
    mistake("ignores other nodes", At::Last, "the sum of n2 is"),
    mistake("sends nothing", At::First, "the sum of"),
    mistake("sends nothing", At::Last, "the sum of"),
    mistake("leaves out the first peer", At::Every, "the sum of"),
    mistake("leaves out the last peer", At::Every, "the sum of"),
    mistake("loses the first addition", At::First, "the sum of"),
    mistake("loses the first addition", At::Last, "the sum of"),
    mistake("counts the first addition twice", At::First, "the sum of"),
    mistake("counts the first addition twice", At::Last, "the sum of"),
    mistake("adds at most 3", At::First, "the sum of"),
    mistake("adds at most 3", At::Last, "the sum of"),
    mistake("confuses clients", At::First, "the sum of"),
    mistake("confuses clients", At::Last, "the sum of"),
    mistake(
        "replies with the previous read",
        At::First,
        "the sum of n0 is",
    ),
    mistake(
        "replies with the previous read",
        At::Last,
        "the sum of n2 is",
    ),
    mistake("makes up a sum while it is busy", At::First, "impossible"),
    mistake("makes up a sum while it is busy", At::Last, "impossible"),
    Mistake {
        name: "cannot read",
        at: At::First,
        shown: Shown::Warning("n0 is stuck on `read`"),
    },
    Mistake {
        name: "cannot read",
        at: At::Last,
        shown: Shown::Warning("n2 is stuck on `read`"),
    },
    Mistake {
        name: "cannot read in the end",
        at: At::Every,
        shown: Shown::Invalid("are stuck"),
    },
];

/// Returns a test with the options of challenge 4, but for a shorter time.
fn challenge(workload: impl Workload) -> Test {
    Test::new(workload)
        .nodes(3)
        .rate(100.0)
        .time_limit(secs(5))
        .nemesis(Partition)
        .nemesis_interval(secs(10))
}

/// Returns tests with other numbers of nodes, latencies and faults: 200 runs in all.
fn varied(workload: impl Workload) -> Vec<Test> {
    let challenge = (challenge(workload).rate(20.0)).recovery_time(secs(5));
    let [constant, exponential] = [Latency::constant(ms(100)), Latency::exponential(ms(50))];
    let faults = (challenge.clone().nemesis((Partition, Loss))).nemesis_interval(secs(2));
    vec![
        challenge.clone().seeds(0..80),
        challenge.clone().nodes(1).seeds(0..20),
        (challenge.clone().nodes(2).concurrency(6).latency(constant)).seeds(0..40),
        challenge.nodes(8).latency(exponential).seeds(0..20),
        faults.nodes(4).seeds(0..40),
    ]
}

#[test]
#[ignore = "slow"]
fn g_counter_shows_each_mistake() {
    assert_found(&challenge(GCounter), Counter::new, MISTAKES);
    let mistakes = [mistake("counts up to 127", At::Last, "the sum of")];
    assert_found(&challenge(GCounter), Counter::new, &mistakes);
}

#[test]
#[ignore = "slow"]
fn pn_counter_shows_each_mistake() {
    assert_found(&challenge(PnCounter), Counter::new, MISTAKES);
    let mistakes = [mistake(
        "keeps the highest sum",
        At::Last,
        "the sum of n2 is",
    )];
    assert_found(&challenge(PnCounter), Counter::new, &mistakes);
}

#[test]
#[ignore = "slow"]
fn a_correct_counter_is_never_blamed() {
    assert_correct_passes(varied(GCounter), Counter::new);
    assert_correct_passes(varied(PnCounter), Counter::new);
}
