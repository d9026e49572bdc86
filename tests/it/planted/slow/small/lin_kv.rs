//! Linearizable registers: `lin-kv`.

use std::collections::{BTreeMap, HashMap};

use glomer_engine::internal::Workloads;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{OneWayPartition, Partition, Pause};
use glomer_test::workloads::{LinKv, Setting};
use serde::{Deserialize, Serialize};

use super::support::{At, Mistake, Planted, assert_correct_passes, assert_found, mistake};

/// A node that hands all requests to the node in the middle, which has the registers.
struct Registers {
    mistake: Planted,
    /// The registers. Other nodes than the middle one have copies that lag behind.
    values: BTreeMap<u64, u64>,
    /// The value before the last change of each register.
    previous: BTreeMap<u64, u64>,
    /// Results by the number of the request.
    results: HashMap<Option<u64>, Outcome>,
    /// The last value that each client wrote to a key.
    written: HashMap<(String, u64), u64>,
    /// The clients, in the order of their first requests.
    clients: Vec<String>,
    count: u64,
}

type Outcome = Result<Option<u64>, Error>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Action {
    Read,
    Write(u64),
    Cas(u64, u64),
}

impl Registers {
    fn new(mistake: Planted) -> Registers {
        Registers {
            mistake,
            values: BTreeMap::new(),
            previous: BTreeMap::new(),
            results: HashMap::new(),
            written: HashMap::new(),
            clients: Vec::new(),
            count: 0,
        }
    }

    fn set(&mut self, key: u64, value: u64) {
        if let Some(previous) = self.values.insert(key, value) {
            self.previous.insert(key, previous);
        }
        if self.mistake.is("forgets the earliest of six keys") && self.values.len() > 5 {
            self.values.pop_first();
        }
        if self.mistake.is("forgets the latest of six keys") && self.values.len() > 5 {
            self.values.pop_last();
        }
    }

    fn perform(&mut self, key: u64, action: Action) -> Outcome {
        let missing = || Error::key_does_not_exist("nobody wrote it");
        let value = self.values.get(&key).copied();
        match action {
            Action::Read => return value.map(Some).ok_or_else(missing),
            Action::Write(value) => self.set(key, value),
            Action::Cas(_, to) if self.mistake.is("creates keys with cas") && value.is_none() => {
                self.set(key, to);
            }
            Action::Cas(from, to) => match value.ok_or_else(missing)? {
                value if value == from => self.set(key, to),
                _ => return Err(Error::precondition_failed("another value")),
            },
        }
        Ok(None)
    }

    /// Returns the result that the mistake of this node gives without the other nodes, if any.
    fn without_others(&mut self, cx: &Context, key: u64, action: Action) -> Option<Outcome> {
        let Registers { mistake, .. } = *self;
        self.count += 1;
        let client = cx.sender().to_owned();
        if !self.clients.contains(&client) {
            self.clients.push(client.clone());
        }
        let is_first = self.clients.first() == Some(&client);
        let drops = mistake.is("drops each fifth write") && self.count.is_multiple_of(5)
            || mistake.is("drops writes in the first seconds") && cx.now() < secs(3)
            || mistake.is("drops writes in the last seconds") && cx.now() > secs(7)
            || mistake.is("drops writes of its first client") && is_first
            || mistake.is("drops writes of its second client") && !is_first
            || mistake.is("writes only its own copy");
        match action {
            Action::Read if mistake.is("reads its own copy") => {
                Some(self.perform(key, Action::Read))
            }
            Action::Read if mistake.is("shows clients their own writes") => {
                let written = self.written.get(&(client, key));
                written.map(|value| Ok(Some(*value)))
            }
            Action::Write(_) if drops => Some(self.perform(key, action)),
            Action::Cas(..) if mistake.is("refuses each cas") => {
                Some(Err(Error::precondition_failed("another value")))
            }
            Action::Cas(..) if mistake.is("drops each cas") => Some(Ok(None)),
            _ if mistake.is("confuses clients") => self.results.get(&cx.msg_id()).cloned(),
            _ => None,
        }
    }

    /// Returns the result for the client after the action was performed.
    fn after(&mut self, cx: &Context, key: u64, action: Action, outcome: Outcome) -> Outcome {
        let Registers { mistake, .. } = *self;
        if let (Action::Write(value) | Action::Cas(_, value), Ok(_)) = (action, &outcome) {
            self.written.insert((cx.sender().to_owned(), key), value);
        }
        self.results.insert(cx.msg_id(), outcome.clone());
        match (action, &outcome) {
            (Action::Read, Ok(_)) if mistake.is("finds no key") => {
                Err(Error::key_does_not_exist("nobody wrote it"))
            }
            (Action::Read, Ok(_)) if mistake.is("reads null") => Ok(None),
            (Action::Read, Ok(Some(0))) if mistake.is("takes 0 for a missing value") => {
                Err(Error::key_does_not_exist("nobody wrote it"))
            }
            (Action::Write(_), Ok(_)) if mistake.is("refuses writes that took effect") => {
                Err(Error::temporarily_unavailable("busy"))
            }
            (Action::Cas(..), Ok(_)) if mistake.is("refuses cas that took effect") => {
                Err(Error::precondition_failed("another value"))
            }
            (Action::Write(_), Err(error))
                if mistake.is("confirms lost writes") && error.code() == 0 =>
            {
                Ok(None)
            }
            _ => outcome,
        }
    }
}

/// Performs the request of a client.
async fn handle(state: &Shared<Registers>, cx: &Context, key: u64, action: Action) -> Outcome {
    let mistake = state.with(|node| node.mistake);
    let (key, action) = match action {
        _ if mistake.is("ignores keys") => (0, action),
        _ if mistake.is("confuses neighboring keys") => (key / 2, action),
        Action::Cas(_, to) if mistake.is("compares nothing") => (key, Action::Write(to)),
        _ => (key, action),
    };
    if let Some(outcome) = state.with(|node| node.without_others(cx, key, action)) {
        return outcome;
    }
    let middle = &cx.node_ids()[cx.node_ids().len() / 2];
    let timeout = if mistake.is("confirms lost writes") {
        ms(50)
    } else {
        ms(500)
    };
    let perform = || {
        let call = cx.rpc(middle, Perform { key, action });
        call.timeout(timeout)
    };
    if mistake.is("confirms writes too early") && matches!(action, Action::Write(_)) {
        let call = perform();
        cx.spawn(async move { drop(call.await) });
        return Ok(None);
    }
    if mistake.is("sends each cas twice") && matches!(action, Action::Cas(..)) {
        let _ = perform().await;
    }
    let outcome = perform().await;
    state.with(|node| node.after(cx, key, action, outcome))
}

#[handler("read", reply = "value")]
async fn read(state: &Shared<Registers>, cx: &Context, key: u64) -> Result<Option<u64>, Error> {
    handle(state, cx, key, Action::Read).await
}

#[handler("write")]
async fn write(state: &Shared<Registers>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    handle(state, cx, key, Action::Write(value)).await.map(drop)
}

#[handler("cas")]
async fn cas(
    state: &Shared<Registers>,
    cx: &Context,
    key: u64,
    from: u64,
    to: u64,
) -> Result<(), Error> {
    handle(state, cx, key, Action::Cas(from, to))
        .await
        .map(drop)
}

/// Performs an action on the node in the middle.
#[handler("perform", reply = "value")]
fn perform(
    node: &mut Registers,
    cx: &Context,
    key: u64,
    action: Action,
) -> Result<Option<u64>, Error> {
    let previous = node.previous.get(&key).copied();
    if let (Action::Read, Some(previous)) = (action, previous)
        && node.mistake.is("reads the previous value")
    {
        return Ok(Some(previous));
    }
    let outcome = node.perform(key, action);
    if outcome.is_ok() && action != Action::Read {
        for peer in cx.peers() {
            let value = node.values.get(&key).copied();
            cx.send(peer, Update { key, value });
        }
    }
    outcome
}

/// Changes the copy of another node.
#[handler("update")]
fn update(node: &mut Registers, key: u64, value: Option<u64>) {
    if let Some(value) = value {
        node.values.insert(key, value);
    }
}

/// The evidence for any headline on linearizability begins with these words.
const NO_ORDER: &str = "It ended at ";

const fn at_both_ends(name: &'static str) -> [Mistake; 2] {
    [
        mistake(name, At::First, NO_ORDER),
        mistake(name, At::Last, NO_ORDER),
    ]
}

const MISTAKES: &[[Mistake; 2]] = &[
    at_both_ends("ignores keys"),
    at_both_ends("confuses neighboring keys"),
    at_both_ends("compares nothing"),
    at_both_ends("refuses each cas"),
    at_both_ends("drops each cas"),
    at_both_ends("sends each cas twice"),
    at_both_ends("refuses cas that took effect"),
    at_both_ends("refuses writes that took effect"),
    at_both_ends("confirms writes too early"),
    at_both_ends("confirms lost writes"),
    at_both_ends("writes only its own copy"),
    at_both_ends("drops each fifth write"),
    at_both_ends("drops writes in the first seconds"),
    at_both_ends("drops writes in the last seconds"),
    at_both_ends("drops writes of its first client"),
    at_both_ends("drops writes of its second client"),
    at_both_ends("reads its own copy"),
    at_both_ends("shows clients their own writes"),
    at_both_ends("confuses clients"),
    at_both_ends("finds no key"),
    at_both_ends("reads null"),
    at_both_ends("takes 0 for a missing value"),
    [
        mistake("forgets the earliest of six keys", At::Every, NO_ORDER),
        mistake("forgets the latest of six keys", At::Every, NO_ORDER),
    ],
    [
        mistake("creates keys with cas", At::Every, NO_ORDER),
        mistake("reads the previous value", At::Every, NO_ORDER),
    ],
];

/// Returns a test with three nodes and partitions.
fn challenge() -> Test {
    Test::new(LinKv::default())
        .nodes(3)
        .rate(100.0)
        .time_limit(secs(10))
        .turn_latency(ms(10))
        .nemesis(Partition)
}

#[test]
#[ignore = "slow"]
fn each_mistake_is_found() {
    assert_found(&challenge(), Registers::new, MISTAKES.as_flattened());
}

#[test]
#[ignore = "slow"]
fn correct_registers_are_never_blamed() {
    let fault_free = challenge().rate(30.0);
    let [constant, exponential] = [Latency::constant(ms(50)), Latency::exponential(ms(30))];
    let tests = [
        challenge().seeds(0..20),
        fault_free.clone().seeds(0..60),
        fault_free.clone().nodes(1).seeds(0..20),
        fault_free
            .clone()
            .nodes(2)
            .concurrency(8)
            .latency(constant)
            .seeds(0..40),
        fault_free
            .clone()
            .nodes(5)
            .latency(exponential)
            .nemesis(OneWayPartition)
            .seeds(0..20),
        fault_free
            .nemesis((Partition, Pause))
            .nemesis_interval(secs(2))
            .seeds(0..40),
    ];
    assert_correct_passes(tests, Registers::new);
}

/// The stored history of a run alone gives the verdict of the run.
#[test]
#[ignore = "slow"]
fn a_stored_history_gets_the_verdict_of_its_run() {
    for name in ["reads null", "finds no key"] {
        let planted = [mistake(name, At::First, NO_ORDER)];
        let test = challenge().judge(|tested| {
            let workloads = Workloads::default();
            let mut unknown = Setting::new(1);
            unknown.concurrency = 0;
            let workload = workloads.get("lin-kv").unwrap();
            let verdict = workload.check(&unknown, &tested.run.history);
            let of_run = &tested.results.checked.workload;
            assert_eq!(verdict.validity(), of_run.validity());
            assert_eq!(verdict.figures(), of_run.figures());
        });
        assert_found(&test, Registers::new, &planted);
    }
}
