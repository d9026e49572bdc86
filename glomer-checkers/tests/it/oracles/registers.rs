//! `lin-kv` and `multi-register`: one order of the operations explains all results.

use glomer_runtime::Rng;

use super::histories::{Call, End, Noted, append, or_nil, small, troubled};
use super::orders::has_order;
use super::{check, compare, validity};

type Registers = [Option<u64>; 2];

#[derive(Clone, Copy)]
enum Op {
    Read(usize, Option<u64>),
    Write(usize, u64),
    Cas {
        key: usize,
        from: u64,
        to: u64,
        matched: bool,
    },
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        let echoed = |f, value: String| (f, value.clone(), value);
        match *self {
            Op::Read(key, value) => (
                "read",
                format!("[{key} nil]"),
                format!("[{key} {}]", or_nil(value)),
            ),
            Op::Write(key, value) => echoed("write", format!("[{key} {value}]")),
            Op::Cas { key, from, to, .. } => echoed("cas", format!("[{key} [{from} {to}]]")),
        }
    }

    fn refusal(&self) -> Option<&'static str> {
        matches!(self, Op::Cas { matched: false, .. }).then_some("precondition-failed")
    }
}

impl Noted for Vec<Op> {
    fn note(&self) -> (&'static str, String, String) {
        let mut requests = String::new();
        let mut replies = String::new();
        for (f, request, reply) in self.iter().map(Op::note) {
            requests += &format!("[:{f} {}", &request[1..]);
            replies += &format!("[:{f} {}", &reply[1..]);
        }
        ("txn", format!("[{requests}]"), format!("[{replies}]"))
    }
}

/// Applies an operation, and returns whether its result fits.
fn apply(registers: &mut Registers, op: Op) -> bool {
    match op {
        Op::Read(key, value) => registers[key] == value,
        Op::Write(key, value) => {
            registers[key] = Some(value);
            true
        }
        Op::Cas {
            key,
            from,
            to,
            matched,
        } => {
            let matches = registers[key] == Some(from);
            if matches {
                registers[key] = Some(to);
            }
            matches == matched
        }
    }
}

fn perform(rng: &Rng, registers: &mut Registers, is_buggy: bool, has_cas: bool) -> Op {
    let key = usize::from(rng.chance(0.3));
    let from = rng.range(1..3);
    let to = rng.range(1..4);
    let seen = if is_buggy {
        rng.chance(0.7).then_some(to)
    } else {
        registers[key]
    };
    let op = if has_cas && rng.chance(0.3) {
        Op::Cas {
            key,
            from,
            to,
            matched: seen == Some(from),
        }
    } else if rng.chance(0.5) {
        Op::Read(key, seen)
    } else {
        Op::Write(key, to)
    };
    apply(registers, op);
    op
}

fn history(rng: &Rng) -> Vec<Call<Op>> {
    small(rng, [None; 2], |registers, turn| {
        perform(rng, registers, turn.is_buggy, true)
    })
    .0
}

fn step(registers: &mut Registers, call: &Call<Op>) -> bool {
    apply(registers, call.op) || !call.is_ok()
}

#[test]
fn linearizable() {
    compare("lin-kv", history, |calls| {
        has_order(calls, Call::precedes, step).into()
    });
}

#[test]
fn sequential() {
    let precedes =
        |one: &Call<Op>, other: &Call<Op>| one.process == other.process && one.precedes(other);
    compare("lin-kv sequential", history, |calls| {
        has_order(calls, precedes, step).into()
    });
}

#[test]
fn unknown_initial_values() {
    let history = |rng: &Rng| {
        let initial = [Some(rng.range(1..3)), None];
        small(rng, initial, |registers, turn| {
            perform(rng, registers, turn.is_buggy, true)
        })
        .0
    };
    let values = [None, Some(1), Some(2), Some(3)];
    for model in ["linearizable", "sequential"] {
        let precedes = |one: &Call<Op>, other: &Call<Op>| {
            (model == "linearizable" || one.process == other.process) && one.precedes(other)
        };
        compare(
            &format!("lin-kv {model} from any value"),
            history,
            |calls| {
                let mut initials = values.iter().flat_map(|&x| values.map(|y| [x, y]));
                let fits = |initial| {
                    has_order(calls, precedes, |state: &mut Option<Registers>, call| {
                        step(state.get_or_insert(initial), call)
                    })
                };
                initials.any(fits).into()
            },
        );
    }
}

/// Returns operations on key 0 that write each value once, with many timeouts.
fn unique_values(rng: &Rng, initial: Option<u64>) -> Vec<Call<Op>> {
    let (calls, _) = troubled(rng, 0.25, [initial, None], |registers, turn| {
        let other = Some(rng.below(6)).filter(|value| *value > 0);
        let seen = if turn.is_buggy { other } else { registers[0] };
        let from = rng.range(1..4);
        let op = match rng.below(7) {
            0..3 => Op::Read(0, seen),
            3..6 => Op::Write(0, turn.number),
            _ => Op::Cas {
                key: 0,
                from,
                to: turn.number,
                matched: seen == Some(from),
            },
        };
        apply(registers, op);
        op
    });
    calls
}

#[test]
fn leaving_out_unobserved_writes_changes_no_verdict() {
    // Only a history of more than 500 operations takes that shortcut.
    let padded = |rng: &Rng| {
        let mut calls = unique_values(rng, None);
        (0..500).for_each(|_| append(&mut calls, Op::Read(1, None), false));
        calls
    };
    compare("lin-kv", padded, |calls| {
        has_order(&calls[..calls.len() - 500], Call::precedes, step).into()
    });
}

#[test]
fn a_large_history_keeps_no_unobserved_write_pending() {
    let mut calls = vec![Call {
        process: 0,
        start: 0,
        end: 1,
        outcome: End::Timeout,
        is_final: false,
        op: Op::Write(0, 4711),
    }];
    for (reads, is_pending) in [(1, true), (500, false)] {
        (0..reads).for_each(|_| append(&mut calls, Op::Read(0, None), false));
        let results = check("lin-kv", &calls).get("results").unwrap().to_string();
        assert_eq!(results.contains("4711"), is_pending, "{results}");
    }
}

#[test]
fn the_order_of_unique_values_refutes_only_what_is_not_sequential() {
    let precedes =
        |one: &Call<Op>, other: &Call<Op>| one.process == other.process && one.precedes(other);
    compare(
        "lin-kv sequential",
        |rng| unique_values(rng, None),
        |calls| has_order(calls, precedes, step).into(),
    );
    compare(
        "lin-kv sequential from any value",
        |rng| unique_values(rng, Some(rng.range(1..4))),
        |calls| {
            let fits = |initial| {
                has_order(calls, precedes, |state: &mut Option<Registers>, call| {
                    step(state.get_or_insert([initial, None]), call)
                })
            };
            (1..10).map(Some).chain([None]).any(fits).into()
        },
    );
}

#[test]
fn multi_register() {
    let history = |rng: &Rng| {
        let (calls, _) = small(rng, [None; 2], |registers, turn| {
            let steps = 0..rng.range(1..4);
            steps
                .map(|_| perform(rng, registers, turn.is_buggy, false))
                .collect()
        });
        calls
    };
    let holds = |calls: &[Call<Vec<Op>>], is_nil_unknown: bool| {
        has_order(calls, Call::precedes, |registers: &mut Registers, call| {
            call.op.iter().all(|op| {
                apply(registers, *op)
                    || !call.is_ok()
                    || is_nil_unknown && matches!(op, Op::Read(_, None))
            })
        })
    };
    compare("multi-register", history, |calls| {
        validity(holds(calls, true), holds(calls, false))
    });
}
