//! Compares the lin-kv checker with the crate `todc-utils` on random histories. About half of them
//! are linearizable. Most have several operations in flight, and some indeterminate operations.

use glomer_checkers::checker::Validity;
use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, Op, OpType, Process};
use glomer_engine::workloads::Setting;
use glomer_runtime::Rng;
use proptest::prelude::*;
use todc_utils::linearizability::WGLChecker;
use todc_utils::linearizability::history::{Action, History as Actions};
use todc_utils::specifications::Specification;

/// An operation on a register that starts without a value.
#[derive(Clone, Copy, Debug)]
enum Register {
    Read(u64),
    Write(u64),
    Cas(u64, u64),
}

impl Specification for Register {
    type State = Option<u64>;
    type Operation = Register;

    fn init() -> Self::State {
        None
    }

    fn apply(operation: &Register, state: &Self::State) -> (bool, Self::State) {
        match *operation {
            Register::Read(value) => (*state == Some(value), *state),
            Register::Write(value) => (true, Some(value)),
            Register::Cas(from, to) if *state == Some(from) => (true, Some(to)),
            Register::Cas(..) => (false, *state),
        }
    }
}

/// An operation with its start and end. Each operation gets its own process, because only the times
/// matter.
struct Span {
    action: Register,
    /// Start and end are unique numbers. An operation without an end is indeterminate.
    began: usize,
    ended: Option<usize>,
}

/// Generates operations at random times on a register with three possible values.
fn operations(seed: u64, processes: usize, count: usize, unknown: f64) -> Vec<Span> {
    let rng = &mut Rng::seeded(seed);
    let mut operations: Vec<Span> = Vec::new();
    let mut in_flight: Vec<Option<usize>> = vec![None; processes];
    let mut moment = 0;
    let mut started = 0;
    while started < count || in_flight.iter().any(Option::is_some) {
        let at = rng.below(in_flight.len() as u64) as usize;
        match in_flight[at] {
            None if started < count => {
                let value = || rng.below(3);
                let action = match value() {
                    0 => Register::Read(value()),
                    1 => Register::Write(value()),
                    _ => Register::Cas(value(), value()),
                };
                in_flight[at] = Some(operations.len());
                started += 1;
                operations.push(Span {
                    action,
                    began: moment,
                    ended: None,
                });
            }
            None => continue,
            Some(_) if rng.chance(unknown) => in_flight[at] = None,
            Some(operation) => {
                operations[operation].ended = Some(moment);
                in_flight[at] = None;
            }
        }
        moment += 1;
    }
    operations
}

/// Returns whether some subset of the indeterminate operations, with all other operations, is
/// linearizable.
fn todc(operations: &[Span]) -> bool {
    let unknown: Vec<usize> = (0..operations.len())
        .filter(|&at| operations[at].ended.is_none())
        .collect();
    (0..1_u32 << unknown.len()).any(|some| {
        let mut moments: Vec<(usize, usize, Action<Register>)> = Vec::new();
        for (at, operation) in operations.iter().enumerate() {
            let end = match (
                operation.ended,
                unknown.iter().position(|&other| other == at),
            ) {
                (Some(ended), _) => ended,
                (None, Some(bit)) if some & (1 << bit) != 0 => 1_000_000 + at,
                (None, _) => continue,
            };
            moments.push((operation.began, at, Action::Call(operation.action)));
            moments.push((end, at, Action::Response(operation.action)));
        }
        moments.sort_by_key(|(moment, ..)| *moment);
        let actions: Vec<(usize, Action<Register>)> = moments
            .into_iter()
            .map(|(_, process, action)| (process, action))
            .collect();
        actions.is_empty()
            || WGLChecker::<Register>::is_linearizable(Actions::from_actions(actions))
    })
}

fn ours(operations: &[Span]) -> Validity {
    let mut moments: Vec<(usize, Op)> = Vec::new();
    for (at, operation) in operations.iter().enumerate() {
        let process = Process::Client(at as u64);
        let on_key = |value: Edn| Edn::vector([Edn::Int(0), value]);
        let (f, input, output) = match operation.action {
            Register::Read(value) => ("read", Edn::Nil, value.into()),
            Register::Write(value) => ("write", value.into(), value.into()),
            Register::Cas(from, to) => {
                let both = Edn::vector([from, to]);
                ("cas", both.clone(), both)
            }
        };
        let invocation = Op::new(OpType::Invoke, process, f, on_key(input));
        moments.push((operation.began, invocation));
        if let Some(ended) = operation.ended {
            moments.push((ended, Op::new(OpType::Ok, process, f, on_key(output))));
        }
    }
    moments.sort_by_key(|(moment, _)| *moment);
    let history: History = moments.into_iter().map(|(_, op)| op).collect();
    Validity::of(&crate::support::verdict(
        "lin-kv",
        &history,
        &Setting::new(1),
    ))
    .unwrap()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn both_checkers_agree(
        seed: u64,
        processes in 1_usize..7,
        count in 1_usize..13,
        unknown in 0.0..0.5,
    ) {
        let operations = operations(seed, processes, count, unknown);
        prop_assert_eq!(ours(&operations), Validity::from(todc(&operations)));
    }
}

/// A comparison on only valid or only invalid histories would prove little.
#[test]
fn the_histories_include_valid_and_invalid_ones() {
    let valid = (0..200)
        .filter(|&seed| todc(&operations(seed, 4, 6, 0.1)))
        .count();
    assert!((20..180).contains(&valid), "{valid} of 200");
}
