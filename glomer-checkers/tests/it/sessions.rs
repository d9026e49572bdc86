//! Compares the checks of models of sessions and of single operations with an exhaustive search.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use glomer_checkers::checker::{ConsistencyModel, ListOp, RegisterOp, list_append, rw_register};
use glomer_checkers::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers::verdict::{Validity, Verdict};
use glomer_runtime::Rng;

type Lists = Vec<ListOp<u64, u64>>;
type Registers = Vec<RegisterOp<u64, u64>>;
/// The start, end and outcome of a transaction.
type Span = (u64, u64, Outcome<()>);

const MODELS: [&str; 8] = [
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
    "PRAM",
    "causal",
    "sequential",
    "linearizable",
];

/// A single read or write. The result of a read is a list, which has at most one element for a
/// register.
#[derive(Clone, Debug)]
struct Access {
    process: u64,
    /// The index of its transaction.
    transaction: usize,
    /// Whether its transaction timed out, and so may take effect after later ones of the process.
    timed_out: bool,
    key: u64,
    /// The written value, or the result of a read.
    what: Result<u64, Vec<u64>>,
}

impl Access {
    fn writes(&self) -> bool {
        self.what.is_ok()
    }
}

/// Returns whether one access must precede another in the order of a process, by the definitions of
/// Brzezinski, Sobaniec and Wawrzyniak. `accesses` are in the order in which each process did them.
fn comes_before(
    model: &str,
    accesses: &[Access],
    view: Option<u64>,
    one: usize,
    other: usize,
) -> bool {
    let a = &accesses[one];
    let b = &accesses[other];
    let same =
        a.process == b.process && one < other && (!a.timed_out || a.transaction == b.transaction);
    let own = view.is_none_or(|process| process == a.process);
    let saw = |reader: &Access, writer: &Access| match (&reader.what, &writer.what) {
        (Err(read), Ok(value)) => reader.key == writer.key && read.contains(value),
        _ => false,
    };
    match model {
        "read-your-writes" => same && own && a.writes() && !b.writes(),
        "monotonic-reads" => same && own && !a.writes() && !b.writes(),
        "monotonic-writes" => same && a.writes() && b.writes(),
        "writes-follow-reads" => {
            let mut accesses = accesses[..other].iter();
            b.writes()
                && a.writes()
                && accesses.any(|access| access.process == b.process && saw(access, a))
        }
        "PRAM" => same && (own || a.writes() && b.writes()),
        "causal" => same || saw(b, a),
        "sequential" | "linearizable" => same,
        _ => unreachable!("{model}"),
    }
}

/// The accesses done so far, and the resulting state.
type Tried = HashSet<(Vec<bool>, BTreeMap<u64, Vec<u64>>)>;

/// Returns whether an order exists that keeps the given pairs and explains each read. Reads that
/// the order need not explain (those of other processes) may return anything.
fn exists_order(
    accesses: &[Access],
    before: &[Vec<bool>],
    view: Option<u64>,
    register: bool,
    done: &mut Vec<bool>,
    state: &mut BTreeMap<u64, Vec<u64>>,
    tried: &mut Tried,
) -> bool {
    if done.iter().all(|done| *done) {
        return true;
    }
    if !tried.insert((done.clone(), state.clone())) {
        return false;
    }
    for next in 0..accesses.len() {
        let ready = (0..accesses.len()).all(|other| done[other] || !before[other][next]);
        if done[next] || !ready {
            continue;
        }
        let step = &accesses[next];
        let held = state.get(&step.key).cloned().unwrap_or_default();
        match &step.what {
            Ok(value) => {
                let list = state.entry(step.key).or_default();
                if register {
                    list.clear();
                }
                list.push(*value);
            }
            Err(read) => {
                if view.is_none_or(|process| process == step.process) && *read != held {
                    continue;
                }
            }
        }
        done[next] = true;
        if exists_order(accesses, before, view, register, done, state, tried) {
            return true;
        }
        done[next] = false;
        state.insert(step.key, held);
    }
    false
}

/// Returns whether the accesses satisfy a model, with any of the transactions that timed out.
fn holds(model: &str, accesses: &[Access], times: &[Span], register: bool) -> bool {
    let unknown: Vec<usize> = (0..times.len())
        .filter(|&txn| times[txn].2 == Outcome::Info)
        .collect();
    (0..1 << unknown.len()).any(|committed: u32| {
        let mut accesses = accesses.to_vec();
        accesses.retain(|access| match unknown.binary_search(&access.transaction) {
            Ok(index) => access.writes() && committed >> index & 1 == 1,
            Err(_) => times[access.transaction].2 != Outcome::Fail,
        });
        has_orders(model, &accesses, times, register)
    })
}

/// Returns whether accesses that took effect satisfy a model, by trying all orders.
fn has_orders(model: &str, accesses: &[Access], times: &[Span], register: bool) -> bool {
    let global = ["sequential", "linearizable"].contains(&model);
    let mut processes: Vec<u64> = accesses.iter().map(|step| step.process).collect();
    processes.sort_unstable();
    processes.dedup();
    let views: Vec<Option<u64>> = if global {
        vec![None]
    } else {
        processes.into_iter().map(Some).collect()
    };
    views.into_iter().all(|view| {
        let mut before: Vec<Vec<bool>> = (0..accesses.len())
            .map(|one| {
                let others = 0..accesses.len();
                let before = others.map(|other| comes_before(model, accesses, view, one, other));
                before.collect()
            })
            .collect();
        if model == "linearizable" {
            for (one, a) in accesses.iter().enumerate() {
                for (other, b) in accesses.iter().enumerate() {
                    let (_, end, outcome) = &times[a.transaction];
                    before[one][other] |=
                        *outcome != Outcome::Info && *end < times[b.transaction].0;
                }
            }
        }
        let mut done = vec![false; accesses.len()];
        exists_order(
            accesses,
            &before,
            view,
            register,
            &mut done,
            &mut BTreeMap::new(),
            &mut Tried::new(),
        )
    })
}

/// Returns some random transactions of a few processes. Some reads return the result of another
/// order.
fn random(rng: &Rng, register: bool) -> (Vec<Access>, Vec<Span>) {
    let mut appended: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    let mut next = 0;
    let count = 2 + rng.below(4) as usize;
    let mut accesses = Vec::new();
    let mut times = Vec::new();
    let mut processes = [0, 1, 2];
    let mut free = [0_u64; 3];
    for transaction in 0..count {
        let thread = rng.below(3) as usize;
        let process = processes[thread];
        let outcome = match rng.below(12) {
            0 => Outcome::Fail,
            1 | 2 => {
                // Jepsen's clients start a new process, and others continue.
                processes[thread] += 3 * rng.below(2);
                Outcome::Info
            }
            _ => Outcome::Ok(()),
        };
        let begin = free[thread] + 1 + rng.below(3);
        let end = begin + 1 + rng.below(8);
        free[thread] = end;
        let timed_out = outcome == Outcome::Info;
        times.push((2 * begin, 2 * end + 1, outcome));
        for _ in 0..1 + rng.below(2) {
            let key = rng.below(2);
            let list = appended.entry(key).or_default();
            let what = if rng.chance(0.5) {
                next += 1;
                // Sometimes, other processes see the element at another position.
                let index = list.len() - (rng.below(4) == 0 && !list.is_empty()) as usize;
                list.insert(index, next);
                Ok(next)
            } else if register {
                let index = rng.below(list.len() as u64 + 1) as usize;
                Err(index
                    .checked_sub(1)
                    .map(|index| list[index])
                    .into_iter()
                    .collect())
            } else {
                let seen = rng.below(list.len() as u64 + 1) as usize;
                Err(list[..if rng.chance(0.5) { list.len() } else { seen }].to_vec())
            };
            accesses.push(Access {
                process,
                transaction,
                timed_out,
                key,
                what,
            });
        }
    }
    (accesses, times)
}

fn history<Mop: Clone>(
    accesses: &[Access],
    times: &[Span],
    mop: impl Fn(&Access, bool) -> Mop,
) -> TypedHistory<Vec<Mop>, Vec<Mop>> {
    let ms = Duration::from_millis;
    let transactions = times
        .iter()
        .enumerate()
        .map(|(number, (begin, end, outcome))| {
            let own = || accesses.iter().filter(|step| step.transaction == number);
            let input = own().map(|step| mop(step, false)).collect();
            let with_output: Vec<Mop> = own().map(|step| mop(step, true)).collect();
            let process = own().next().unwrap().process;
            let outcome = match outcome {
                Outcome::Ok(()) => Outcome::Ok(with_output),
                Outcome::Fail => Outcome::Fail,
                Outcome::Info => Outcome::Info,
            };
            Operation::new(process, input, ms(*begin)).ended(ms(*end), outcome)
        });
    transactions.collect()
}

fn lists(accesses: &[Access], times: &[Span], model: &str) -> Verdict {
    let history: TypedHistory<Lists, Lists> =
        history(accesses, times, |step, with_output| match &step.what {
            Ok(value) => ListOp::Append(step.key, *value),
            Err(read) => ListOp::Read(step.key, with_output.then(|| read.clone())),
        });
    list_append(&history, &[model.parse().unwrap()])
}

fn registers(accesses: &[Access], times: &[Span], model: &str) -> Verdict {
    let history: TypedHistory<Registers, Registers> =
        history(accesses, times, |step, with_output| match &step.what {
            Ok(value) => RegisterOp::Write(step.key, *value),
            Err(read) => RegisterOp::Read(
                step.key,
                if with_output {
                    read.first().copied()
                } else {
                    None
                },
            ),
        });
    rw_register(&history, &[model.parse().unwrap()])
}

#[test]
fn the_checker_of_lists_agrees_with_an_exhaustive_search() {
    let mut right = BTreeMap::new();
    let mut wrong = BTreeMap::new();
    let count = std::env::var("ORACLE_HISTORIES").map_or(1_000, |count| count.parse().unwrap());
    for seed in 0..count {
        let (accesses, times) = random(&Rng::seeded(seed), false);
        if accesses.iter().all(Access::writes) {
            continue;
        }
        for model in MODELS {
            let expected = holds(model, &accesses, &times, false);
            let verdict = lists(&accesses, &times, model);
            let has_all_results = times.iter().all(|span| span.2 == Outcome::Ok(()));
            if expected && verdict.is_inconclusive() && !has_all_results {
                continue;
            }
            let found = verdict.validity();
            let expected_validity = Validity::from(expected);
            assert_eq!(
                found, expected_validity,
                "seed {seed}, {model}: {accesses:?} {times:?} {verdict:?}"
            );
            let counts = if expected { &mut right } else { &mut wrong };
            *counts.entry(model).or_insert(0) += 1;
        }
    }
    for model in MODELS {
        assert!(
            right[model] > 10 && wrong[model] > 10,
            "{right:?} {wrong:?}"
        );
    }
}

/// A register shows less than a list. So the checker misses some violations, but never reports a
/// false one.
#[test]
fn the_checker_of_registers_reports_no_false_violations() {
    let mut found = 0;
    let mut there = 0;
    for seed in 0..500 {
        let (accesses, times) = random(&Rng::seeded(seed), true);
        for model in MODELS {
            let verdict = registers(&accesses, &times, model);
            let holds = holds(model, &accesses, &times, true);
            if verdict.validity() == Validity::False {
                assert!(
                    !holds,
                    "seed {seed}, {model}: {accesses:?} {times:?} {verdict:?}"
                );
                found += 1;
            }
            let is_proved = verdict.validity() == Validity::True && verdict.warnings().is_empty();
            assert!(
                holds || !is_proved,
                "seed {seed}, {model}: a violation passes without a warning"
            );
            there += usize::from(!holds);
        }
    }
    // The checker finds most violations.
    assert!(found * 10 > there * 7, "{found} of {there}");
}

/// A model forbids everything that weaker models forbid.
#[test]
fn two_models_forbid_what_either_of_them_forbids() {
    let models = ConsistencyModel::all();
    for seed in 0..60 {
        let rng = Rng::seeded(seed);
        let (accesses, times) = random(&rng, false);
        let history: TypedHistory<Lists, Lists> =
            history(&accesses, &times, |step, with_output| match &step.what {
                Ok(value) => ListOp::Append(step.key, *value),
                Err(read) => ListOp::Read(step.key, with_output.then(|| read.clone())),
            });
        for _ in 0..10 {
            let [one, other] = [(); 2].map(|()| models[rng.below(models.len() as u64) as usize]);
            let both = list_append(&history, &[one, other]).validity();
            let each = [one, other].map(|model| list_append(&history, &[model]).validity());
            let is_wrong = |validity| validity == Validity::False;
            let one_is_wrong = each.into_iter().any(is_wrong);
            assert_eq!(
                is_wrong(both),
                one_is_wrong,
                "seed {seed}: {one} and {other}: {accesses:?}"
            );
        }
    }
}

#[test]
fn every_model_is_checked() {
    // A client misses its own write, and reads the write of a failed transaction.
    let ms = Duration::from_millis;
    let append = |value| vec![ListOp::Append(1, value)];
    let read = |list: &[u64]| vec![ListOp::Read(1, Some(list.to_vec()))];
    let ask = || vec![ListOp::Read(1, None)];
    let history: TypedHistory<Lists, Lists> = [
        Operation::new(0, append(1), ms(1)).ended(ms(2), Outcome::Ok(append(1))),
        Operation::new(0, ask(), ms(3)).ended(ms(4), Outcome::Ok(read(&[]))),
        Operation::new(1, append(2), ms(5)).ended(ms(6), Outcome::Fail),
        Operation::new(0, ask(), ms(7)).ended(ms(8), Outcome::Ok(read(&[1, 2]))),
    ]
    .into_iter()
    .collect();
    for model in ConsistencyModel::all() {
        let verdict = list_append(&history, &[model]);
        if verdict.validity() != Validity::False {
            // The weakest models allow dirty reads.
            let name = model.name();
            assert!(
                name.contains("read-uncommitted") || name == "update-atomic",
                "{model}: {verdict:?}"
            );
        }
    }
    let verdict = list_append(&history, &["read-your-writes".parse().unwrap()]);
    let headlines: Vec<&str> = verdict
        .reasons()
        .iter()
        .map(|reason| reason.headline())
        .collect();
    assert_eq!(
        headlines,
        [
            "G1a: a read saw the write of a transaction that failed (aborted read)",
            "read-your-writes-violation: a client did not see its own writes",
        ]
    );
    assert_eq!(
        verdict.reasons()[1].lines().last().map(String::as_str),
        Some("But T2 came before T1: T2 read key 1 as [], without 1, which T1 wrote.")
    );
}
