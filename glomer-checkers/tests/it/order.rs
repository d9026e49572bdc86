//! Tests linearizability and sequential consistency with models of several objects. Compares the
//! results with an exhaustive search, and checks hand-written histories.

use std::collections::{BTreeMap, HashSet};
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use glomer_checkers::checker::{Effect, Model, linearizable, sequentially_consistent};
use glomer_checkers::edn::Edn;
use glomer_checkers::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers::verdict::{Validity, Verdict};
use glomer_runtime::Rng;
use proptest::prelude::*;

use crate::queue::{Queue, operation};

/// A model with random histories.
trait Sample: Model<Op: Clone, Output: Clone + 'static, State: Clone + Hash> {
    const OUTPUTS: &'static [Self::Output];

    fn sample(&self, rng: &mut Rng) -> Self::Op;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum RegisterOp {
    Read,
    Write(u8),
    Cas(u8, u8),
}

/// Registers. An operation returns the read value, or whether a cas took place. `effects` selects
/// whether the model gives the search its hints.
struct Registers {
    count: u8,
    cas: bool,
    effects: bool,
}

impl Model for Registers {
    type Op = (u8, RegisterOp);
    type Output = u8;
    type State = u8;
    type Key = u8;

    fn key(&self, (key, _): &(u8, RegisterOp)) -> u8 {
        *key
    }

    fn initial(&self, _: &u8) -> u8 {
        0
    }

    fn step(&self, value: &u8, (_, op): &(u8, RegisterOp), output: Option<&u8>) -> Option<u8> {
        let (returned, after) = match *op {
            RegisterOp::Read => (*value, *value),
            RegisterOp::Write(new) => (0, new),
            RegisterOp::Cas(from, to) if from == *value => (1, to),
            RegisterOp::Cas(..) => (0, *value),
        };
        let fits =
            matches!(op, RegisterOp::Write(_)) || output.is_none_or(|&seen| seen == returned);
        fits.then_some(after)
    }

    fn effect(&self, (_, op): &(u8, RegisterOp), output: Option<&u8>) -> Effect {
        match (op, output) {
            _ if !self.effects => Effect::Any,
            (RegisterOp::Read, _) | (RegisterOp::Cas(..), Some(0)) => Effect::Reads,
            (RegisterOp::Write(_), _) => Effect::Writes,
            (RegisterOp::Cas(..), _) => Effect::Any,
        }
    }

    fn words(&self, (_, op): &(u8, RegisterOp), output: Option<&u8>) -> String {
        match (op, output) {
            (RegisterOp::Read, Some(value)) => format!("read {value}"),
            (RegisterOp::Read, None) => "read".to_owned(),
            (RegisterOp::Write(value), _) => format!("write {value}"),
            (RegisterOp::Cas(from, to), _) => format!("cas {from} to {to}"),
        }
    }
}

impl Sample for Registers {
    const OUTPUTS: &'static [u8] = &[0, 1, 2];

    fn sample(&self, rng: &mut Rng) -> (u8, RegisterOp) {
        let below = |bound: u8| rng.below(bound.into()) as u8;
        let key = below(self.count);
        let op = match below(if self.cas { 3 } else { 2 }) {
            0 => RegisterOp::Read,
            1 => RegisterOp::Write(below(3)),
            _ => RegisterOp::Cas(below(3), below(3)),
        };
        (key, op)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum LockOp {
    Acquire(u8),
    Release(u8),
}

/// A lock that knows its holder. An operation returns whether it succeeded.
struct Mutex;

impl Model for Mutex {
    type Op = LockOp;
    type Output = bool;
    type State = Option<u8>;
    type Key = ();

    fn key(&self, _: &LockOp) {}

    fn initial(&self, (): &()) -> Option<u8> {
        None
    }

    fn step(&self, holder: &Option<u8>, op: &LockOp, output: Option<&bool>) -> Option<Option<u8>> {
        let (succeeds, after) = match *op {
            LockOp::Acquire(client) => (holder.is_none(), Some(client)),
            LockOp::Release(client) => (*holder == Some(client), None),
        };
        let after = if succeeds { after } else { *holder };
        output.is_none_or(|seen| *seen == succeeds).then_some(after)
    }

    fn effect(&self, _: &LockOp, output: Option<&bool>) -> Effect {
        match output {
            Some(false) => Effect::Reads,
            _ => Effect::Any,
        }
    }

    fn words(&self, op: &LockOp, _: Option<&bool>) -> String {
        match op {
            LockOp::Acquire(client) => format!("acquire by {client}"),
            LockOp::Release(client) => format!("release by {client}"),
        }
    }
}

impl Sample for Mutex {
    const OUTPUTS: &'static [bool] = &[true, false];

    fn sample(&self, rng: &mut Rng) -> LockOp {
        let client = rng.below(3) as u8;
        if rng.chance(0.5) {
            LockOp::Acquire(client)
        } else {
            LockOp::Release(client)
        }
    }
}

impl Sample for Queue {
    const OUTPUTS: &'static [Option<u8>] = &[None, Some(0), Some(1), Some(2)];

    fn sample(&self, rng: &mut Rng) -> Option<u8> {
        rng.chance(0.5).then(|| rng.below(3) as u8)
    }
}

/// A counter whose additions return the new sum.
struct Counter;

impl Model for Counter {
    type Op = u8;
    type Output = u8;
    type State = u8;
    type Key = ();

    fn key(&self, _: &u8) {}

    fn initial(&self, (): &()) -> u8 {
        0
    }

    fn step(&self, sum: &u8, add: &u8, output: Option<&u8>) -> Option<u8> {
        let after = sum + add;
        output.is_none_or(|seen| *seen == after).then_some(after)
    }

    fn effect(&self, add: &u8, _: Option<&u8>) -> Effect {
        if *add == 0 {
            Effect::Reads
        } else {
            Effect::Any
        }
    }
}

impl Sample for Counter {
    const OUTPUTS: &'static [u8] = &[0, 1, 2, 3, 4];

    fn sample(&self, rng: &mut Rng) -> u8 {
        rng.below(3) as u8
    }
}

/// Returns operations at random times. Most outputs are those of an object that does each operation
/// at its start or at its end. Some are arbitrary.
fn drawn<M: Sample>(
    model: &M,
    seed: u64,
    processes: u64,
    count: usize,
) -> TypedHistory<M::Op, M::Output> {
    let rng = &mut Rng::seeded(seed);
    let mut states: BTreeMap<M::Key, M::State> = BTreeMap::new();
    let mut in_flight: Vec<(Operation<_, _>, Option<M::Output>)> = Vec::new();
    let mut done = Vec::new();
    let mut idle: Vec<u64> = (0..processes).collect();
    let mut fresh = processes;
    let mut started = 0;
    for moment in 0.. {
        let time = Duration::from_millis(moment);
        let mut answer = |op: &M::Op, rng: &mut Rng| {
            let key = model.key(op);
            let state = states
                .entry(key.clone())
                .or_insert_with(|| model.initial(&key));
            let possible = |output: &&M::Output| model.step(state, op, Some(output)).is_some();
            let output = M::OUTPUTS.iter().find(possible)?;
            *state = model.step(state, op, Some(output))?;
            if rng.chance(0.1) {
                return rng.choose(M::OUTPUTS).cloned();
            }
            Some(output.clone())
        };
        if started < count && !idle.is_empty() && (in_flight.is_empty() || rng.chance(0.5)) {
            let process = idle.swap_remove(rng.below(idle.len() as u64) as usize);
            let op = model.sample(rng);
            let early = if rng.chance(0.5) {
                answer(&op, rng)
            } else {
                None
            };
            in_flight.push((Operation::new(process, op, time), early));
            started += 1;
        } else if !in_flight.is_empty() {
            let at = rng.below(in_flight.len() as u64) as usize;
            let (operation, early) = in_flight.swap_remove(at);
            let outcome = if rng.chance(0.12) {
                Outcome::Info
            } else {
                match early.or_else(|| answer(&operation.op, rng)) {
                    Some(output) => Outcome::Ok(output),
                    None => Outcome::Fail,
                }
            };
            // A process ends after an indeterminate operation.
            if outcome == Outcome::Info {
                idle.push(fresh);
                fresh += 1;
            } else {
                idle.push(operation.process);
            }
            done.push(operation.ended(time, outcome));
        } else {
            break;
        }
    }
    done.into_iter().collect()
}

/// Searches an order exhaustively. No operation may follow one that it is `before`.
fn has_order<M: Sample>(
    model: &M,
    history: &TypedHistory<M::Op, M::Output>,
    before: impl Fn(&Operation<M::Op, M::Output>, &Operation<M::Op, M::Output>) -> bool,
) -> bool {
    let operations: Vec<_> = history
        .iter()
        .filter(|operation| operation.outcome != Outcome::Fail)
        .collect();
    let known = |at: usize| operations[at].output().is_some();
    let mut seen = HashSet::new();
    let mut open = vec![(0_u32, BTreeMap::<M::Key, M::State>::new())];
    while let Some((done, states)) = open.pop() {
        let left = |at: usize| done >> at & 1 == 0;
        if (0..operations.len()).all(|at| !left(at) || !known(at)) {
            return true;
        }
        if !seen.insert((done, states.values().cloned().collect::<Vec<_>>())) {
            continue;
        }
        for at in (0..operations.len()).filter(|&at| left(at)) {
            let operation = operations[at];
            let waits = |other: usize| {
                other != at && left(other) && known(other) && before(operations[other], operation)
            };
            if (0..operations.len()).any(waits) {
                continue;
            }
            let key = model.key(&operation.op);
            let mut states = states.clone();
            let state = states
                .entry(key.clone())
                .or_insert_with(|| model.initial(&key));
            if let Some(next) = model.step(state, &operation.op, operation.output()) {
                *state = next;
                open.push((done | 1 << at, states));
            }
        }
    }
    false
}

/// Returns the results of the checker and of the exhaustive search, for both consistency models.
fn both<M: Sample>(model: &M, seed: u64, processes: u64, count: usize) -> [[Validity; 2]; 2] {
    let history = drawn(model, seed, processes, count);
    let in_time = has_order(model, &history, |one, other| one.precedes(other));
    let in_turn = has_order(model, &history, |one, other| {
        one.process == other.process && one.invoked < other.invoked
    });
    [
        [linearizable(&history, model).validity(), in_time.into()],
        [
            sequentially_consistent(&history, model).validity(),
            in_turn.into(),
        ],
    ]
}

/// Returns the results for registers with and without hints, and for the other models.
fn all_verdicts(seed: u64, processes: u64, count: usize) -> Vec<[[Validity; 2]; 2]> {
    let mut all = Vec::new();
    for (keys, cas) in [(1, false), (1, true), (2, true)] {
        for effects in [true, false] {
            let registers = Registers {
                count: keys,
                cas,
                effects,
            };
            all.push(both(&registers, seed, processes, count));
        }
    }
    all.push(both(&Mutex, seed, processes, count));
    all.push(both(&Queue, seed, processes, count));
    all.push(both(&Counter, seed, processes, count));
    all
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn the_checker_agrees_with_an_exhaustive_search(
        seed: u64,
        processes in 1_u64..6,
        count in 1_usize..10,
    ) {
        for [[linearizable, in_time], [sequential, in_turn]] in all_verdicts(seed, processes, count) {
            prop_assert_eq!(linearizable, in_time);
            prop_assert_eq!(sequential, in_turn);
        }
    }
}

/// Without enough histories of each kind, the agreement would prove little.
#[test]
fn the_random_histories_include_valid_and_invalid_ones() {
    let mut valid = [[0; 2]; 9];
    for seed in 0..100 {
        for (at, [[_, in_time], [_, in_turn]]) in all_verdicts(seed, 4, 8).into_iter().enumerate() {
            valid[at][0] += usize::from(in_time == Validity::True);
            valid[at][1] += usize::from(in_turn == Validity::True);
        }
    }
    for [in_time, in_turn] in valid {
        assert!((5..90).contains(&in_time), "{valid:?}");
        assert!(in_time <= in_turn && in_turn < 100, "{valid:?}");
    }
}

const REGISTER: Registers = Registers {
    count: 1,
    cas: true,
    effects: true,
};

fn read(value: u8, began: u64, ended: u64) -> Operation<(u8, RegisterOp), u8> {
    operation((0, RegisterOp::Read), began, ended, value)
}

fn write(value: u8, began: u64, ended: impl Into<Option<u64>>) -> Operation<(u8, RegisterOp), u8> {
    operation((0, RegisterOp::Write(value)), began, ended, 0)
}

fn cas(from: u8, to: u8, began: u64, ended: u64) -> Operation<(u8, RegisterOp), u8> {
    operation((0, RegisterOp::Cas(from, to)), began, ended, 1)
}

#[track_caller]
fn assert_why(verdict: &Verdict, text: &str, operations: &[usize]) {
    assert_eq!(verdict.validity(), Validity::False);
    let [reason] = verdict.reasons() else {
        panic!("{:?}", verdict.reasons());
    };
    assert_eq!(reason.to_string(), text);
    assert_eq!(reason.operations(), operations);
}

#[test]
fn a_stale_read_is_explained_by_the_writes_around_it() {
    let history = [write(1, 0, 100), write(2, 200, 291), read(1, 300, 332)];
    assert_why(
        &linearizable(&history.into_iter().collect(), &REGISTER),
        "no order of operations explains read 1.\n  \
         It ended at 0.332 s (operation 4). It was possible until write 2 ended at 0.291 s (operation 2).\n  \
         It had become possible with write 1 at 0.100 s (operation 0).\n  \
         In every possible order, the state before it is 2.",
        &[4, 2, 0],
    );
}

/// The explanation omits other operations before, after and during the wrong one.
#[test]
fn an_explanation_names_only_the_necessary_operations() {
    let mut operations = Vec::new();
    for round in 0..200 {
        let start = round * 50;
        let value = 3 + (round % 7) as u8;
        operations.push(write(value, start, start + 20));
        operations.push(read(value, start + 10, start + 30));
        operations.push(cas(value, value + 1, start + 31, start + 40));
    }
    operations.push(write(40, 5_000, None));
    operations.extend([write(1, 10_000, 10_010), read(1, 10_005, 10_020)]);
    operations.push(write(2, 10_030, 10_040));
    operations.extend([read(2, 10_050, 10_060), read(2, 10_070, 10_080)]);
    operations.push(read(1, 10_100, 10_200));
    operations.extend([write(9, 10_300, 10_310), read(9, 10_320, 10_330)]);
    let history = operations.into_iter().collect();
    let verdict = linearizable(&history, &REGISTER);
    let named: Vec<&RegisterOp> = verdict.reasons()[0]
        .operations()
        .iter()
        .map(|index| {
            let found = history
                .iter()
                .find(|operation| operation.invoked.index == *index);
            &found.unwrap().op.1
        })
        .collect();
    let expected = [
        &RegisterOp::Read,
        &RegisterOp::Write(2),
        &RegisterOp::Write(1),
    ];
    assert_eq!(named, expected, "{}", verdict.reasons()[0]);
}

#[test]
fn a_read_of_an_unwritten_value_is_explained() {
    let history = [write(1, 0, 10), write(2, 0, 20), read(7, 30, 40)];
    assert_why(
        &linearizable(&history.into_iter().collect(), &REGISTER),
        "no order of operations explains read 7.\n  \
         It ended at 0.040 s (operation 4). No operation that had begun by then makes it possible.\n  \
         In every possible order, the state before it is 1 or 2.",
        &[4],
    );
}

#[test]
fn the_states_before_an_operation_include_those_of_concurrent_ones() {
    let last_line = |history: Vec<_>| {
        let verdict = linearizable(&history.into_iter().collect(), &REGISTER);
        verdict.reasons()[0].lines().pop().unwrap()
    };
    // The second write surrounds the read, lies within it, or overlaps one of its ends.
    for (start, end) in [(15, 60), (30, 35), (15, 30), (30, 60)] {
        let history = vec![write(1, 0, 10), write(2, start, end), read(7, 20, 50)];
        let expected = "In every possible order, the state before it is 1 or 2.";
        assert_eq!(last_line(history), expected, "{start} to {end}");
    }
    // The second cas is possible only after the first.
    let chain = vec![
        write(1, 0, 10),
        cas(1, 2, 15, 60),
        cas(2, 3, 16, 70),
        read(7, 20, 50),
    ];
    assert!(last_line(chain).ends_with("the state before it is 1 or 2 or 3."));
    let writes = (1..5).map(|value| write(value, value.into(), 60));
    let many = writes.chain([read(7, 20, 50)]).collect();
    assert!(!last_line(many).contains("every possible order"));
}

#[test]
fn two_cas_from_the_same_value_are_explained() {
    let history = [write(1, 0, 10), cas(1, 2, 20, 40), cas(1, 3, 30, 50)];
    assert_why(
        &linearizable(&history.into_iter().collect(), &REGISTER),
        "no order of operations explains cas 1 to 3.\n  \
         It ended at 0.050 s (operation 3). It was possible until cas 1 to 2 ended at 0.040 s (operation 2).\n  \
         It had become possible with write 1 at 0.010 s (operation 0).\n  \
         In every possible order, the state before it is 2.",
        &[3, 2, 0],
    );
}

#[test]
fn a_lock_with_two_holders_is_explained() {
    let acquire = |client, began, ended| operation(LockOp::Acquire(client), began, ended, true);
    let release = |client, began, ended| operation(LockOp::Release(client), began, ended, true);
    let history: TypedHistory<LockOp, bool> = [
        acquire(1, 0, 10),
        release(1, 20, 30),
        acquire(2, 40, 50),
        acquire(3, 60, 70),
    ]
    .into_iter()
    .collect();
    assert_why(
        &linearizable(&history, &Mutex),
        "no order of operations explains acquire by 3.\n  \
         It ended at 0.070 s (operation 6). It was possible until acquire by 2 ended at 0.050 s (operation 4).\n  \
         It had become possible with release by 1 at 0.030 s (operation 2).\n  \
         In every possible order, the state before it is Some(2).",
        &[6, 4, 2],
    );
}

/// Splitting a history by hand gives the same result as `Model::key`.
#[test]
fn objects_are_checked_separately() {
    let two = Registers {
        count: 2,
        ..REGISTER
    };
    for seed in 0..300 {
        let history = drawn(&two, seed, 4, 12);
        let of_key = |key: u8| {
            let part = history.iter().filter(|operation| operation.op.0 == key);
            linearizable(&part.cloned().collect(), &two).validity()
        };
        let verdict = linearizable(&history, &two);
        assert_eq!(verdict.validity(), of_key(0).max(of_key(1)), "seed {seed}");
        let keys: HashSet<u8> = history.iter().map(|operation| operation.op.0).collect();
        let failures = (0..2).filter(|key| of_key(*key) == Validity::False);
        let failures: Vec<String> = failures.map(|key| key.to_string()).collect();
        assert_eq!(verdict.get("object-count"), Some(&keys.len().into()));
        assert_eq!(verdict.get("failures"), Some(&Edn::list(failures)));
    }
}

#[test]
fn by_default_explanations_show_operations_in_debug_format() {
    assert_eq!(Queue.words(&None, Some(&Some(1))), "None → Some(1)");
    assert_eq!(Queue.words(&Some(2), None), "Some(2)");
}

#[test]
fn an_indeterminate_operation_takes_effect_later_or_never() {
    let check = |operations: Vec<Operation<(u8, RegisterOp), u8>>| {
        linearizable(&operations.into_iter().collect(), &REGISTER).validity()
    };
    let unknown = || write(1, 0, None);
    assert_eq!(check(vec![unknown(), read(0, 10, 20)]), Validity::True);
    assert_eq!(
        check(vec![unknown(), read(0, 10, 20), read(1, 30, 40)]),
        Validity::True
    );
    let and_back = vec![unknown(), read(1, 10, 20), read(0, 30, 40)];
    assert_eq!(check(and_back), Validity::False);
    let before_it_began = vec![read(1, 10, 20), write(1, 30, None)];
    assert_eq!(check(before_it_began), Validity::False);
    let failed = write(1, 0, None).ended(Duration::from_millis(5), Outcome::Fail);
    assert_eq!(check(vec![failed, read(1, 10, 20)]), Validity::False);
}

/// Two indeterminate operations lead to the read value. Only one of them can also do so later.
#[test]
fn either_of_two_indeterminate_operations_may_have_taken_effect() {
    let unknown = |op, began| operation((0, op), began, None, 0);
    let either = [RegisterOp::Cas(0, 1), RegisterOp::Write(1)];
    for [first, second] in [either, [either[1], either[0]]] {
        let history = [
            unknown(first, 0),
            unknown(second, 1),
            read(1, 10, 20),
            cas(1, 2, 30, 40),
            read(1, 50, 60),
        ];
        let verdict = linearizable(&history.into_iter().collect(), &REGISTER);
        assert_eq!(
            verdict.validity(),
            Validity::True,
            "{:?}",
            verdict.reasons()
        );
    }
}

#[test]
fn sequential_consistency_keeps_the_order_of_each_process() {
    let by = |process, mut operation: Operation<_, _>| {
        operation.process = process;
        operation
    };
    let check = |operations: Vec<Operation<(u8, RegisterOp), u8>>| {
        sequentially_consistent(&operations.into_iter().collect(), &REGISTER)
    };
    let others_past = vec![
        by(1, write(1, 0, 10)),
        by(2, read(0, 20, 30)),
        by(2, read(1, 40, 50)),
    ];
    assert_eq!(check(others_past).validity(), Validity::True);
    let own_past = vec![by(1, write(1, 0, 10)), by(1, read(0, 20, 30))];
    assert_why(
        &check(own_past),
        "no order of all operations keeps the order of each process.\n  \
         At the furthest position that any order reaches, none of these can be next: read 0 \
         (operation 2).",
        &[2],
    );
    let both_orders = vec![
        by(1, write(1, 0, 10)),
        by(2, write(2, 0, 10)),
        by(3, read(1, 20, 30)),
        by(3, read(2, 40, 50)),
        by(4, read(2, 20, 30)),
        by(4, read(1, 40, 50)),
    ];
    assert_eq!(check(both_orders).validity(), Validity::False);
}

/// Fifty clients append to one text, and half of them read it. Each operation takes effect at a random
/// time between its start and its end.
#[test]
fn many_clients_may_append_to_one_text() {
    use glomer_checkers::history::{History, Op as Entry, OpType, Process};
    use glomer_checkers::objects::{Expected, Object};

    let rng = Rng::seeded(7);
    let mut text = String::new();
    let mut entries: Vec<Entry> = Vec::new();
    // The function of each client in flight, and its result once it took effect.
    let mut in_flight: Vec<Option<(&str, String, bool)>> = vec![None; 50];
    let mut left = 300;
    while left > 0 || in_flight.iter().any(Option::is_some) {
        let client = rng.below(50) as usize;
        let process = Process::Client(client as u64);
        match in_flight[client].take() {
            Some((f, mut value, false)) => {
                match f {
                    "get" => value.clone_from(&text),
                    _ => text += &value,
                }
                in_flight[client] = Some((f, value, true));
            }
            Some((f, value, true)) => {
                entries.push(Entry::new(OpType::Ok, process, f, value.into()));
            }
            None if left > 0 => {
                left -= 1;
                let (f, value) = if rng.chance(0.5) {
                    ("get", String::new())
                } else {
                    ("append", format!("{left} "))
                };
                let asked = if f == "get" {
                    Edn::Nil
                } else {
                    value.as_str().into()
                };
                entries.push(Entry::new(OpType::Invoke, process, f, asked));
                in_flight[client] = Some((f, value, false));
            }
            None => {}
        }
    }
    let check = |entries: &[Entry]| {
        let history: History = entries.iter().cloned().collect();
        let verdict = Object::named("lin-kv").unwrap();
        verdict.check(&history, &Expected::default()).validity()
    };
    assert_eq!(check(&entries), Validity::True);
    // The last read lacks the first element.
    let is_read = |entry: &&mut Entry| entry.f == "get" && entry.kind == OpType::Ok;
    let last = entries.iter_mut().rfind(is_read).unwrap();
    let read = last.value.name().unwrap().split_once(' ').unwrap().1;
    last.value = read.to_owned().into();
    assert_eq!(check(&entries), Validity::False);
}
