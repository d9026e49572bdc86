//! `queue` and `total-queue`: some order of the operations is that of a bag, or of a first-in, first-out queue.

use std::collections::VecDeque;

use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::histories::{Call, End, Noted, Turn, append, long, nil, or_nil, small, text};
use super::orders::has_order;
use super::{check, compare, seeds, validity};

#[derive(Clone)]
enum Op {
    Enqueue(u64),
    Dequeue(Option<u64>),
    /// A dequeue that reports an empty queue with an error.
    Refused,
    Drain(Vec<u64>),
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Enqueue(element) => ("enqueue", element.to_string(), element.to_string()),
            Op::Dequeue(element) => ("dequeue", nil(), or_nil(*element)),
            Op::Refused => ("dequeue", nil(), nil()),
            Op::Drain(elements) => ("drain", nil(), format!("{elements:?}")),
        }
    }

    fn refusal(&self) -> Option<&'static str> {
        matches!(self, Op::Refused).then_some("empty")
    }
}

fn store(rng: &Rng, repeats: bool, drains: f64) -> impl Fn(&mut VecDeque<u64>, Turn) -> Op {
    move |queue, turn| {
        if rng.chance(0.55) {
            let element = if repeats { rng.below(2) } else { turn.number };
            queue.insert(if turn.is_buggy { 0 } else { queue.len() }, element);
            Op::Enqueue(element)
        } else if rng.chance(drains) {
            Op::Drain(queue.drain(..).collect())
        } else if turn.is_buggy && rng.chance(0.5) {
            Op::Dequeue(queue.pop_back().and_then(|_| queue.front().copied()))
        } else if turn.is_buggy || queue.is_empty() && rng.chance(0.5) {
            Op::Refused
        } else {
            Op::Dequeue(queue.pop_front())
        }
    }
}

fn history(rng: &Rng, repeats: bool) -> Vec<Call<Op>> {
    let (mut calls, rest) = small(rng, VecDeque::new(), store(rng, repeats, 0.2));
    if rng.chance(0.8) {
        append(&mut calls, Op::Drain(rest.into()), false);
    }
    calls
}

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Put(u64),
    Take(u64),
    TakeUnknown,
    FindNothing,
}

/// A step, with its position in its operation.
type Part = Call<(usize, Step)>;

fn steps(calls: &[Call<Op>]) -> Vec<Part> {
    let enqueues = calls
        .iter()
        .filter(|call| matches!(call.op, Op::Enqueue(_)))
        .count();
    let parts = calls
        .iter()
        .filter(|call| call.may_apply())
        .flat_map(|call| {
            let steps = match (&call.op, call.outcome) {
                (Op::Enqueue(element), _) => vec![Step::Put(*element)],
                (Op::Drain(_), End::Timeout) => vec![Step::TakeUnknown; enqueues],
                (_, End::Timeout) => vec![Step::TakeUnknown],
                (Op::Dequeue(Some(element)), _) => vec![Step::Take(*element)],
                (Op::Dequeue(None) | Op::Refused, _) => vec![Step::FindNothing],
                (Op::Drain(elements), _) => elements
                    .iter()
                    .copied()
                    .map(Step::Take)
                    .chain([Step::FindNothing])
                    .collect(),
            };
            steps.into_iter().enumerate().map(|step| call.with(step))
        });
    parts.collect()
}

fn is_linearizable(calls: &[Call<Op>]) -> bool {
    let precedes = |one: &Part, other: &Part| {
        one.precedes(other) || one.start == other.start && one.op.0 < other.op.0
    };
    has_order(
        &steps(calls),
        precedes,
        |queue: &mut VecDeque<u64>, part| match part.op.1 {
            Step::Put(element) => {
                queue.push_back(element);
                true
            }
            Step::Take(element) => queue.pop_front() == Some(element),
            Step::TakeUnknown => queue.pop_front().is_some(),
            Step::FindNothing => queue.is_empty(),
        },
    )
}

/// Returns whether each of `needy` can have a partner of its own, by trying every assignment.
fn can_pair(needy: &[&Part], partners: &[&Part], fits: &impl Fn(&Part, &Part) -> bool) -> bool {
    let Some((first, rest)) = needy.split_first() else {
        return true;
    };
    (0..partners.len()).any(|index| {
        fits(first, partners[index])
            && can_pair(
                rest,
                &[&partners[..index], &partners[index + 1..]].concat(),
                fits,
            )
    })
}

fn in_any_order(calls: &[Call<Op>], may_redeliver: bool) -> Validity {
    let steps = steps(calls);
    let (puts, others): (Vec<_>, Vec<_>) = steps
        .iter()
        .partition(|part| matches!(part.op.1, Step::Put(_)));
    let takes: Vec<_> = steps
        .iter()
        .filter(|part| matches!(part.op.1, Step::Take(_)))
        .collect();
    let acknowledged: Vec<_> = puts.iter().copied().filter(|put| put.is_ok()).collect();
    let feeds = |put: &Part, take: &Part| match (put.op.1, take.op.1) {
        (Step::Put(one), Step::Take(other)) => one == other && put.start < take.end,
        (_, step) => step == Step::TakeUnknown,
    };
    let has_sources = if may_redeliver {
        takes
            .iter()
            .all(|take| puts.iter().any(|put| feeds(put, take)))
    } else {
        can_pair(&takes, &puts, &|take, put| feeds(put, take))
    };
    let ends_empty = others
        .iter()
        .any(|part| part.op.1 == Step::FindNothing && puts.iter().all(|put| put.end < part.start));
    let has_loss = ends_empty && !can_pair(&acknowledged, &others, &feeds);
    let has_enqueue = calls.iter().any(|call| matches!(call.op, Op::Enqueue(_)));
    validity(
        has_sources && !has_loss,
        has_enqueue && can_pair(&acknowledged, &takes, &feeds),
    )
}

#[test]
fn queue() {
    compare(
        "queue",
        |rng| history(rng, rng.chance(0.5)),
        |calls| in_any_order(calls, false),
    );
}

#[test]
fn total_queue() {
    compare(
        "total-queue",
        |rng| history(rng, rng.chance(0.5)),
        |calls| in_any_order(calls, true),
    );
}

#[test]
fn linearizable_queue() {
    compare(
        "queue linearizable",
        |rng| history(rng, false),
        |calls| {
            validity(
                is_linearizable(calls),
                in_any_order(calls, false) == Validity::True,
            )
        },
    );
}

#[test]
fn with_repeated_elements_a_verdict_on_the_order_is_right_or_unknown() {
    for seed in seeds() {
        let calls = history(&Rng::seeded(seed), true);
        let verdict = check("queue linearizable", &calls);
        let is_rejected = verdict.validity() == Validity::False;
        if verdict.validity() != Validity::Unknown {
            assert_ne!(
                is_rejected,
                is_linearizable(&calls),
                "seed {seed}:\n{}",
                text(&calls)
            );
        }
    }
}

#[test]
fn the_order_of_a_long_history_is_decided() {
    let rng = Rng::seeded(1);
    let (mut calls, mut rest) = long(&rng, store(&rng, false, 0.0));
    append(&mut calls, Op::Drain(rest.clone().into()), false);
    let verdict = check("queue linearizable", &calls);
    // Dequeues that timed out took some elements.
    assert_eq!(
        (verdict.validity(), verdict.warnings()),
        (Validity::Unknown, &[][..])
    );
    rest.swap(100, 200);
    calls.last_mut().unwrap().op = Op::Drain(rest.into());
    assert_eq!(
        check("queue linearizable", &calls).validity(),
        Validity::False
    );
}
