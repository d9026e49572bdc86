//! Transactions: `txn-list-append` and `txn-rw-register`.

use std::collections::{BTreeMap, HashMap};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::checker::{Availability, ConsistencyModel};
use glomer_test::faults::{Loss, OneWayPartition, Partition, Pause};
use glomer_test::workloads::{TxnListAppend, TxnRwRegister};
use glomer_test::{NemesisTiming, Test};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::support::{At, Mistake, Planted, Shown, assert_correct_passes, assert_found, mistake};

/// Function, key, and value of an operation.
type Mop = (String, u64, Value);

fn is_read((f, ..): &Mop) -> bool {
    f == "r"
}

/// What a node does to the transactions of its clients, whatever their values are.
struct Front {
    mistake: Planted,
    /// Results by the number of the request.
    results: HashMap<Option<u64>, Vec<Mop>>,
}

impl Front {
    fn new(mistake: Planted) -> Front {
        Front {
            mistake,
            results: HashMap::new(),
        }
    }

    /// Returns the operations to perform, each with its index in the transaction.
    fn plan(&self, txn: &[Mop]) -> Vec<(usize, Mop)> {
        let mistake = self.mistake;
        let mut plan: Vec<(usize, Mop)> = txn.iter().cloned().enumerate().collect();
        if mistake.is("writes before it reads") {
            plan.sort_by_key(|(_, mop)| is_read(mop));
        }
        if mistake.is("reads before it writes") {
            plan.sort_by_key(|(_, mop)| !is_read(mop));
        }
        if mistake.is("skips the first operation") {
            plan.remove(0);
        }
        if mistake.is("skips the last operation") {
            plan.pop();
        }
        if mistake.is("confuses keys") {
            plan.iter_mut().for_each(|(_, (_, key, _))| *key ^= 1);
        }
        plan
    }

    /// Returns the result for the client.
    fn finish(&mut self, cx: &Context, mut txn: Vec<Mop>, done: Vec<(usize, Value)>) -> Vec<Mop> {
        for (index, value) in done {
            txn[index].2 = value;
        }
        if self.mistake.is("confuses clients") {
            let first = self.results.entry(cx.msg_id()).or_insert(txn);
            return first.clone();
        }
        txn
    }
}

/// A node that hands all transactions to the node in the middle, which has the lists.
struct Lists {
    front: Front,
    /// The lists. Other nodes than the middle one have copies that lag behind.
    lists: BTreeMap<u64, Vec<u64>>,
}

impl Lists {
    fn new(mistake: Planted) -> Lists {
        Lists {
            front: Front::new(mistake),
            lists: BTreeMap::new(),
        }
    }

    fn perform(&mut self, (f, key, value): Mop) -> Value {
        let list = self.lists.entry(key).or_default();
        if f == "r" {
            return list.clone().into();
        }
        list.extend(value.as_u64());
        if self.front.mistake.is("forgets the first of six elements") && list.len() > 5 {
            list.remove(0);
        }
        if self.front.mistake.is("forgets the last of six elements") && list.len() > 5 {
            list.pop();
        }
        value
    }
}

#[handler("txn", reply = "txn", message = ListTxn)]
async fn list_txn(state: &Shared<Lists>, cx: &Context, txn: Vec<Mop>) -> Result<Vec<Mop>, Error> {
    let mistake = state.with(|node| node.front.mistake);
    let (places, mops): (Vec<usize>, Vec<Mop>) =
        state.with(|node| node.front.plan(&txn)).into_iter().unzip();
    let reads = mops.iter().all(is_read);
    if mistake.is("refuses writes") && !reads {
        return Err(Error::txn_conflict("busy"));
    }
    let middle = &cx.node_ids()[cx.node_ids().len() / 2];
    let is_early = mistake.is("confirms too early");
    let mut done = Vec::new();
    if mistake.is("works alone") || is_early || mistake.is("reads its own copy") && reads {
        done = state.with(|node| {
            let mops = mops.iter().cloned();
            mops.map(|mop| node.perform(mop)).collect()
        });
        if is_early {
            let call = cx.rpc(middle, Perform { mops });
            cx.spawn(async move { drop(call.await) });
        }
    } else if mistake.is("splits transactions") {
        for mop in mops {
            done.extend(cx.rpc(middle, Perform { mops: vec![mop] }).await?);
        }
    } else {
        if mistake.is("performs transactions twice") {
            let mops = mops.clone();
            cx.rpc(middle, Perform { mops }).await?;
        }
        done = cx.rpc(middle, Perform { mops }).await?;
    }
    if mistake.is("refuses what it committed") {
        return Err(Error::txn_conflict("busy"));
    }
    for list in done.iter_mut().filter_map(Value::as_array_mut) {
        if mistake.is("reverses lists") {
            list.reverse();
        }
        if mistake.is("leaves out the first element") && !list.is_empty() {
            list.remove(0);
        }
        if mistake.is("leaves out the last element") {
            list.pop();
        }
        if mistake.is("makes up elements") {
            list.push(1_000.into());
        }
    }
    let done = places.into_iter().zip(done).collect();
    Ok(state.with(|node| node.front.finish(cx, txn, done)))
}

/// Performs operations on the node in the middle, and returns their values.
#[handler("perform", reply = "values")]
fn perform(node: &mut Lists, cx: &Context, mops: Vec<Mop>) -> Vec<Value> {
    let keys: Vec<u64> = mops.iter().map(|(_, key, _)| *key).collect();
    let done = mops.into_iter().map(|mop| node.perform(mop)).collect();
    for key in keys {
        let list = node.lists[&key].clone();
        for peer in cx.peers() {
            let list = list.clone();
            cx.send(peer, Update { key, list });
        }
    }
    done
}

/// Changes the copy of another node.
#[handler("update")]
fn update(node: &mut Lists, key: u64, list: Vec<u64>) {
    node.lists.insert(key, list);
}

/// A node that performs each transaction on its own copy of the registers. The latest write wins.
struct Registers {
    front: Front,
    clock: u64,
    registers: BTreeMap<u64, Register>,
    count: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Register {
    written: u64,
    node: String,
    value: u64,
}

impl Registers {
    fn new(mistake: Planted) -> Registers {
        Registers {
            front: Front::new(mistake),
            clock: 0,
            registers: BTreeMap::new(),
            count: 0,
        }
    }
}

#[handler("txn", reply = "txn", message = RegisterTxn)]
async fn register_txn(
    state: &Shared<Registers>,
    cx: &Context,
    txn: Vec<Mop>,
) -> Result<Vec<Mop>, Error> {
    let mistake = state.with(|node| node.front.mistake);
    let writes = !txn.iter().all(is_read);
    let count = state.with(|node| {
        node.count += 1;
        node.count
    });
    let refuses = mistake.is("refuses long transactions") && txn.len() > 3
        || mistake.is("refuses writes") && writes
        || mistake.is("refuses its first transaction") && count == 1
        || mistake.is("refuses transactions after nine seconds") && cx.now() > secs(9);
    if refuses {
        return Err(Error::txn_conflict("busy"));
    }
    let (result, changed) = state.with(|node| {
        node.clock += 1;
        let mut changed = BTreeMap::new();
        let mut done = Vec::new();
        for (index, (_, key, value)) in node.front.plan(&txn) {
            let Some(new) = value.as_u64() else {
                let value = node.registers.get(&key).map(|register| register.value);
                let value = match value {
                    Some(value) if mistake.is("makes up values") => Some(value + 1_000),
                    None if mistake.is("returns 0 for a missing value") => Some(0),
                    _ => value,
                };
                done.push((index, value.into()));
                continue;
            };
            if !(mistake.is("keeps the first write of a transaction") && changed.contains_key(&key))
            {
                let register = Register {
                    written: node.clock,
                    node: cx.node_id().to_owned(),
                    value: new,
                };
                node.registers.insert(key, register.clone());
                changed.insert(key, register);
            }
            done.push((index, value));
        }
        (node.front.finish(cx, txn, done), changed)
    });
    for peer in cx.peers() {
        let registers = changed.clone();
        if mistake.is("waits for the other node") {
            cx.rpc(peer, Merge { registers }).await?;
        } else {
            cx.send(peer, Merge { registers });
        }
    }
    Ok(result)
}

#[handler("merge")]
fn merge(node: &mut Registers, registers: BTreeMap<u64, Register>) {
    for (key, register) in registers {
        node.clock = node.clock.max(register.written);
        let own = node
            .registers
            .entry(key)
            .or_insert_with(|| register.clone());
        if *own < register {
            *own = register;
        }
    }
}

#[every("1s")]
fn send_all(node: &Registers, cx: &Context) {
    for peer in cx.peers() {
        let registers = node.registers.clone();
        cx.send(peer, Merge { registers });
    }
}

const fn at_both_ends(name: &'static str, why: &'static str) -> [Mistake; 2] {
    [mistake(name, At::First, why), mistake(name, At::Last, why)]
}

const OF_LISTS: &[[Mistake; 2]] = &[
    at_both_ends("writes before it reads", "future-read"),
    at_both_ends("reads before it writes", "internal"),
    at_both_ends("skips the first operation", "internal"),
    at_both_ends("skips the last operation", "internal"),
    at_both_ends("confuses keys", "unwritten-read"),
    at_both_ends("confuses clients", "unrequested-result"),
    at_both_ends("works alone", "incompatible-order"),
    at_both_ends("reads its own copy", "G-single-item-realtime"),
    at_both_ends("confirms too early", "incompatible-order"),
    at_both_ends("splits transactions", "internal"),
    at_both_ends("performs transactions twice", "duplicate-elements"),
    at_both_ends("refuses what it committed", "G1a"),
    at_both_ends("reverses lists", "incompatible-order"),
    at_both_ends("leaves out the first element", "incompatible-order"),
    at_both_ends("leaves out the last element", "internal"),
    at_both_ends("makes up elements", "unwritten-read"),
    [
        mistake(
            "forgets the first of six elements",
            At::Every,
            "incompatible-order",
        ),
        mistake("forgets the last of six elements", At::Every, "internal"),
    ],
];

const OF_REGISTERS: &[[Mistake; 2]] = &[
    at_both_ends("writes before it reads", "future-read"),
    at_both_ends("reads before it writes", "internal"),
    at_both_ends("skips the first operation", "internal"),
    at_both_ends("keeps the first write of a transaction", "internal"),
    at_both_ends("confuses keys", "unwritten-read"),
    at_both_ends("confuses clients", "unrequested-result"),
    at_both_ends("makes up values", "unwritten-read"),
    at_both_ends("refuses writes", "too few operations"),
    at_both_ends("refuses long transactions", "too few operations"),
    at_both_ends("refuses its first transaction", "too few operations"),
    at_both_ends(
        "refuses transactions after nine seconds",
        "too few operations",
    ),
    at_both_ends("waits for the other node", "too few operations"),
];

/// Returns a test of lists, which must be strictly serializable.
fn lists() -> Test {
    Test::new(TxnListAppend::default())
        .nodes(3)
        .concurrency(6)
        .rate(50.0)
        .time_limit(secs(10))
        .turn_latency(ms(10))
        .nemesis(Partition)
}

/// Returns a test with the options of challenge 6b, for half the time at a tenth of the rate.
fn registers() -> Test {
    Test::new(TxnRwRegister::default())
        .nodes(2)
        .concurrency(4)
        .rate(100.0)
        .time_limit(secs(10))
        .consistency_models(["read-uncommitted".parse::<ConsistencyModel>().unwrap()])
        .availability(Availability::Total)
        .nemesis(Partition)
}

#[test]
#[ignore = "slow"]
fn lists_show_each_mistake() {
    // Rounds show the mistakes too, but some of them as other anomalies.
    let test = lists().nemesis_timing(NemesisTiming::Shared);
    assert_found(&test, Lists::new, OF_LISTS.as_flattened());
}

#[test]
#[ignore = "slow"]
fn lists_without_a_write_are_inconclusive() {
    let refuses = Mistake {
        name: "refuses writes",
        at: At::Every,
        shown: Shown::Unknown("that write succeeded, so the history is inconclusive"),
    };
    assert_found(&lists().probes(false), Lists::new, &[refuses]);
}

#[test]
#[ignore = "slow"]
fn registers_show_each_mistake() {
    assert_found(&registers(), Registers::new, OF_REGISTERS.as_flattened());
}

/// Registers may begin with a value, although Maelstrom asks for null.
#[test]
#[ignore = "slow"]
fn registers_that_begin_with_0_cause_a_warning() {
    let returns_0 = Mistake {
        name: "returns 0 for a missing value",
        at: At::Every,
        shown: Shown::Warning("return null instead"),
    };
    assert_found(&registers(), Registers::new, &[returns_0]);
}

#[test]
#[ignore = "slow"]
fn correct_lists_are_never_blamed() {
    let fault_free = lists().rate(20.0);
    let [constant, exponential] = [Latency::constant(ms(50)), Latency::exponential(ms(30))];
    let tests = [
        lists().seeds(0..20),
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
    assert_correct_passes(tests, Lists::new);
}

#[test]
#[ignore = "slow"]
fn correct_registers_are_never_blamed() {
    let fault_free = registers().rate(20.0);
    let [constant, exponential] = [Latency::constant(ms(50)), Latency::exponential(ms(30))];
    let committed: ConsistencyModel = "read-committed".parse().unwrap();
    let tests = [
        registers().seeds(0..20),
        fault_free.clone().seeds(0..60),
        fault_free.clone().nodes(1).seeds(0..20),
        fault_free
            .clone()
            .nodes(3)
            .latency(constant)
            .consistency_models([committed])
            .seeds(0..40),
        fault_free
            .clone()
            .nodes(5)
            .concurrency(10)
            .latency(exponential)
            .nemesis(OneWayPartition)
            .seeds(0..20),
        fault_free
            .nemesis((Partition, Loss))
            .nemesis_interval(secs(2))
            .seeds(0..40),
    ];
    assert_correct_passes(tests, Registers::new);
}
