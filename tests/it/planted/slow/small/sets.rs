//! Values that must reach every node: `broadcast` and `g-set`.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Loss, Partition};
use glomer_test::workloads::{self, GSet, Workload};

use super::support::{At, Mistake, Planted, Shown, assert_correct_passes, assert_found, mistake};

/// A node that sends the values of its clients to all others, and sends them again to nodes that
/// have not confirmed them.
struct Set {
    mistake: Planted,
    /// The field of a reply to a read, which depends on the workload.
    field: &'static str,
    values: Vec<u64>,
    unconfirmed: BTreeSet<(String, u64)>,
    /// The numbers of the clients' requests.
    requests: HashSet<Option<u64>>,
    /// The result of the last read.
    last_read: Vec<u64>,
    changed: Duration,
}

impl Set {
    fn new(mistake: Planted) -> Set {
        Set {
            mistake,
            field: "value",
            values: Vec::new(),
            unconfirmed: BTreeSet::new(),
            requests: HashSet::new(),
            last_read: Vec::new(),
            changed: Duration::ZERO,
        }
    }

    fn learn(&mut self, value: u64) {
        let is_higher = self.values.iter().all(|known| *known < value);
        let is_ignored = self.mistake.is("ignores values below the highest") && !is_higher;
        if !is_ignored && !self.values.contains(&value) {
            self.values.push(value);
        }
        if self.mistake.is("remembers 20 values") && self.values.len() > 20 {
            self.values.remove(0);
        }
    }

    /// Handles a value of a client.
    fn add(&mut self, cx: &Context, value: u64) {
        let Set { mistake, .. } = *self;
        self.changed = cx.now();
        if mistake.is("confuses clients") && !self.requests.insert(cx.msg_id()) {
            return;
        }
        if mistake.is("loses the first value") && self.requests.insert(None) {
            return;
        }
        self.learn(value);
        let me = cx.node_id();
        let peers = cx.peers();
        let sends_to = |peer: &&str| match () {
            () if mistake.is("sends nothing") => false,
            () if mistake.is("sends only to later nodes") => *peer > me,
            () if mistake.is("sends only to earlier nodes") => *peer < me,
            () if mistake.is("leaves out the first peer") => cx.peers().next() != Some(peer),
            () if mistake.is("leaves out the last peer") => cx.peers().next_back() != Some(peer),
            () => true,
        };
        for peer in peers.filter(sends_to) {
            self.unconfirmed.insert((peer.to_owned(), value));
            if !mistake.is("sends every second value") || self.values.len().is_multiple_of(2) {
                cx.send(peer, Learn { value });
            }
        }
        if mistake.is("never sends again") || mistake.is("sends every second value") {
            self.unconfirmed.clear();
        }
    }
}

#[handler("topology")]
fn topology(set: &mut Set) {
    set.field = "messages";
}

#[handler("broadcast")]
fn broadcast(set: &mut Set, cx: &Context, message: u64) {
    set.add(cx, message);
}

#[handler("add")]
fn add(set: &mut Set, cx: &Context, element: u64) {
    set.add(cx, element);
}

#[handler("learn")]
fn learn(set: &mut Set, cx: &Context, value: u64) {
    if !set.mistake.is("ignores other nodes") {
        set.learn(value);
    }
    cx.send(cx.sender(), Confirm { value });
}

#[handler("confirm")]
fn confirm(set: &mut Set, cx: &Context, value: u64) {
    set.unconfirmed.remove(&(cx.sender().to_owned(), value));
}

#[every("500ms")]
fn send_again(set: &mut Set, cx: &Context) {
    for (peer, value) in &set.unconfirmed {
        cx.send(peer, Learn { value: *value });
    }
}

#[handler("read")]
fn read(set: &mut Set, cx: &Context) -> Result<BTreeMap<String, Vec<u64>>, Error> {
    let Set { mistake, .. } = *set;
    let is_final = cx.now() > set.changed + secs(5);
    if mistake.is("cannot read") || mistake.is("cannot read in the end") && is_final {
        return Err(Error::temporarily_unavailable("busy"));
    }
    let mut value = set.values.clone();
    if mistake.is("replies with the previous read") {
        std::mem::swap(&mut value, &mut set.last_read);
        set.last_read = set.values.clone();
    }
    if mistake.is("remembers the highest value") {
        value = value
            .iter()
            .max()
            .map_or(Vec::new(), |most| (0..=*most).collect());
    }
    if mistake.is("makes up a value") {
        value.push(1_000_000);
    }
    Ok(BTreeMap::from([(set.field.to_owned(), value)]))
}

const MISTAKES: &[Mistake] = &[
    mistake("ignores other nodes", At::First, "is lost"),
    mistake("ignores other nodes", At::Last, "is lost"),
    mistake("sends nothing", At::First, "is lost"),
    mistake("sends nothing", At::Last, "is lost"),
    mistake("sends only to later nodes", At::Every, "is lost"),
    mistake("sends only to earlier nodes", At::Every, "is lost"),
    mistake("leaves out the first peer", At::Every, "is lost"),
    mistake("leaves out the last peer", At::Every, "is lost"),
    mistake("never sends again", At::First, "is lost"),
    mistake("never sends again", At::Last, "is lost"),
    mistake("sends every second value", At::First, "is lost"),
    mistake("sends every second value", At::Last, "is lost"),
    mistake("loses the first value", At::First, "is lost"),
    mistake("loses the first value", At::Last, "is lost"),
    mistake("remembers 20 values", At::First, "is lost"),
    mistake("remembers 20 values", At::Last, "is lost"),
    mistake("ignores values below the highest", At::First, "is lost"),
    mistake("ignores values below the highest", At::Last, "is lost"),
    mistake("replies with the previous read", At::First, "is late"),
    mistake("replies with the previous read", At::Last, "is late"),
    mistake("confuses clients", At::First, "is lost"),
    mistake("confuses clients", At::Last, "is lost"),
    mistake("remembers the highest value", At::Every, "was read"),
    mistake("makes up a value", At::First, "never added"),
    mistake("makes up a value", At::Last, "never added"),
    Mistake {
        name: "cannot read",
        at: At::First,
        shown: Shown::Warning("n0 "),
    },
    Mistake {
        name: "cannot read",
        at: At::Last,
        shown: Shown::Warning("n4 "),
    },
];

/// Returns a test with the options of challenge 3c.
fn challenge(workload: impl Workload) -> Test {
    Test::new(workload)
        .nodes(5)
        .rate(10.0)
        .latency(Latency::default())
        .time_limit(secs(20))
        .nemesis(Partition)
        .nemesis_interval(secs(10))
}

/// Returns tests with other numbers of nodes, latencies and faults: 200 runs in all.
fn varied(workload: impl Workload) -> Vec<Test> {
    let challenge = challenge(workload)
        .time_limit(secs(10))
        .recovery_time(secs(5));
    let latencies = [Latency::constant(ms(100)), Latency::exponential(ms(50))];
    let [constant, exponential] = latencies;
    vec![
        challenge.clone().seeds(0..80),
        challenge.clone().nodes(1).seeds(0..20),
        challenge
            .clone()
            .nodes(3)
            .concurrency(9)
            .latency(constant)
            .seeds(0..40),
        challenge.clone().nodes(8).latency(exponential).seeds(0..20),
        challenge
            .nodes(4)
            .nemesis((Partition, Loss))
            .nemesis_interval(secs(2))
            .seeds(0..40),
    ]
}

#[test]
#[ignore = "slow"]
fn broadcast_shows_each_mistake() {
    assert_found(
        &challenge(workloads::Broadcast::default()),
        Set::new,
        MISTAKES,
    );
}

#[test]
#[ignore = "slow"]
fn g_set_shows_each_mistake() {
    assert_found(&challenge(GSet::default()), Set::new, MISTAKES);
}

#[test]
#[ignore = "slow"]
fn a_search_fails_if_no_run_has_a_final_read() {
    let mistake = Mistake {
        name: "cannot read in the end",
        at: At::Every,
        shown: Shown::Unknown("no final read"),
    };
    // During a partition, the last read that succeeds may lack values.
    for test in [
        challenge(workloads::Broadcast::default()),
        challenge(GSet::default()),
    ] {
        assert_found(&test.probes(false), Set::new, &[mistake]);
    }
}

#[test]
#[ignore = "slow"]
fn a_correct_set_is_never_blamed() {
    assert_correct_passes(varied(workloads::Broadcast::default()), Set::new);
    assert_correct_passes(varied(GSet::default()), Set::new);
}
