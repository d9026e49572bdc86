//! Checks queues: every element that is enqueued must be dequeued, once.

pub(crate) mod fifo;

use std::hash::Hash;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::Excerpt;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::verdict::internal::ReasonExt;
use crate::verdict::name::Name;
use crate::verdict::phrase::{Form, Part, aside, phrase};
use crate::verdict::{Reason, Validity, Verdict};

/// The maximum number of elements of each kind in results.
const SHOWN: usize = 32;

/// The meaning of an operation for a queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueueOp<Element> {
    /// The operation enqueues this element.
    Enqueue(Element),
    /// The operation dequeues one element, if the queue has one. Contains the element, if known.
    Dequeue(Option<Element>),
    /// The operation dequeues all remaining elements.
    Drain(Vec<Element>),
}

/// How often a queue may deliver an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// Exactly once.
    ExactlyOnce,
    /// At least once, as from a queue that redelivers unacknowledged elements. Jepsen's
    /// `total-queue` checks this.
    AtLeastOnce,
}

/// An element and its operations.
struct Element {
    value: Edn,
    /// The starts of the attempts to enqueue it that did not fail.
    attempts: Vec<Moment>,
    /// The starts of the acknowledged attempts.
    acknowledged: Vec<Moment>,
    /// The invocation of the first acknowledged attempt, and the time of its end.
    known: Option<(usize, Moment)>,
    /// The end, the invocation and the process of each operation that dequeued it.
    out: Vec<(Moment, usize, u64)>,
    /// The invocation of a failed attempt.
    failed: Option<usize>,
}

impl Element {
    /// Counts the `enqueues` that can each have a dequeue of their own, which ended after they began.
    fn delivered(&self, enqueues: &[Moment]) -> usize {
        let mut ends = self.dequeue_ends();
        enqueues
            .iter()
            .take_while(|start| ends.any(|end| **start <= end))
            .count()
    }

    /// A dequeue before the first enqueue is already unexpected. It counts as one at that enqueue, so
    /// that the element is not also lost and duplicated.
    fn dequeue_ends(&self) -> impl Iterator<Item = Moment> {
        self.out
            .iter()
            .filter_map(|(end, ..)| Some(*end.max(self.attempts.first()?)))
    }
}

/// Checks that a queue loses no element, invents none, and delivers each element as often as
/// `delivery` allows. Does not check the order.
///
/// `what` returns the meaning of each operation for the queue, or `None` for other operations.
///
/// An element is lost if its enqueue was acknowledged and no operation dequeued it. The verdict
/// needs an empty queue at the end: a drain, or dequeues until one finds nothing. A dequeue that
/// failed shows an empty queue only if its error says so, such as `empty`. Otherwise the verdict on
/// missing elements is unknown. It is also unknown if indeterminate dequeues may have
/// taken them.
///
/// The figures are those of Jepsen's `total-queue`, such as `lost` and `duplicated`.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{Delivery, QueueOp, queue};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// enum Op {
///     Push(u64),
///     Pop,
/// }
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<Op, Option<u64>> = [
///     Operation::new(0, Op::Push(7), ms(0)).ended(ms(10), Outcome::Ok(None)),
///     Operation::new(0, Op::Pop, ms(20)).ended(ms(30), Outcome::Ok(Some(7))),
///     Operation::new(1, Op::Pop, ms(25)).ended(ms(35), Outcome::Ok(Some(7))),
///     Operation::new(1, Op::Pop, ms(40)).ended(ms(50), Outcome::Ok(None)),
/// ]
/// .into_iter()
/// .collect();
/// let check = |delivery| {
///     queue(&history, delivery, |operation| {
///         Some(match operation.op {
///             Op::Push(element) => QueueOp::Enqueue(element),
///             Op::Pop => QueueOp::Dequeue(operation.output().copied().flatten()),
///         })
///     })
/// };
/// assert_eq!(check(Delivery::AtLeastOnce).validity(), Validity::True);
///
/// let verdict = check(Delivery::ExactlyOnce);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(
///     verdict.reasons()[0].to_string(),
///     "element 7 was dequeued 2 times, but enqueued once.
///   The store returned it at 0.030 s (operation 2).
///   The store returned it at 0.035 s (operation 3)."
/// );
/// ```
pub fn queue<'h, Op, Output, E>(
    history: &'h TypedHistory<Op, Output>,
    delivery: Delivery,
    what: impl Fn(&'h Operation<Op, Output>) -> Option<QueueOp<E>>,
) -> Verdict
where
    E: Clone + Eq + Hash + Into<Edn>,
{
    let mut elements: FxHashMap<E, Element> = FxHashMap::default();
    // The number of elements that indeterminate operations may have dequeued.
    let mut taken = 0;
    let mut unknown_drain = false;
    let mut emptied = None;
    let mut last_in = None;
    let of =
        |elements: &mut FxHashMap<E, Element>, element: E, see: &mut dyn FnMut(&mut Element)| {
            let value = element.clone();
            see(elements.entry(element).or_insert_with(|| Element {
                value: value.into(),
                attempts: Vec::new(),
                acknowledged: Vec::new(),
                known: None,
                out: Vec::new(),
                failed: None,
            }));
        };
    for operation in history {
        let Some(what) = what(operation) else {
            continue;
        };
        let ok = operation.output().and(operation.completed);
        let index = operation.invoked.index;
        let out = |at| (at, index, operation.process);
        match (what, ok) {
            (QueueOp::Enqueue(element), _) => of(&mut elements, element, &mut |element| {
                if matches!(operation.outcome, Outcome::Fail) {
                    element.failed = Some(index);
                    return;
                }
                element.attempts.push(operation.invoked);
                last_in = last_in.max(Some(operation.completed.unwrap_or(operation.invoked)));
                if let Some(at) = ok {
                    element.acknowledged.push(operation.invoked);
                    element.known.get_or_insert((index, at));
                }
            }),
            (QueueOp::Dequeue(Some(element)), Some(at)) => {
                of(&mut elements, element, &mut |element| {
                    element.out.push(out(at))
                });
            }
            (QueueOp::Dequeue(None), Some(_)) => emptied = emptied.max(Some(operation.invoked)),
            (QueueOp::Dequeue(_), _) if matches!(operation.outcome, Outcome::Fail) => {
                if operation.error.as_ref().is_some_and(says_empty) {
                    emptied = emptied.max(Some(operation.invoked));
                }
            }
            (QueueOp::Dequeue(_), _) => taken += 1,
            (QueueOp::Drain(drained), Some(at)) => {
                emptied = emptied.max(Some(operation.invoked));
                for element in drained {
                    of(&mut elements, element, &mut |element| {
                        element.out.push(out(at))
                    });
                }
            }
            (QueueOp::Drain(_), None) => {
                unknown_drain |= matches!(operation.outcome, Outcome::Info)
            }
        }
    }
    let mut elements: Vec<Element> = elements.into_values().collect();
    elements.sort_by(|one, other| one.value.cmp(&other.value));
    for element in &mut elements {
        element.out.sort();
    }
    let pick = |of: fn(&Element) -> usize| -> Vec<(&Element, usize)> {
        let counted = elements.iter().map(|element| (element, of(element)));
        counted.filter(|(_, count)| *count > 0).collect()
    };
    let unexpected = pick(|element| match element.attempts.first() {
        None => element.out.len(),
        // Dequeues before the first enqueue.
        Some(first) => element.out.iter().filter(|(at, ..)| at < first).count(),
    });
    let duplicated =
        pick(|element| element.dequeue_ends().count() - element.delivered(&element.attempts));
    let lost =
        pick(|element| element.acknowledged.len() - element.delivered(&element.acknowledged));
    let recovered = pick(|element| {
        element.delivered(&element.attempts) - element.delivered(&element.acknowledged)
    });
    let total = |found: &[(&Element, usize)]| found.iter().map(|(_, count)| count).sum::<usize>();
    let all = |of: fn(&Element) -> usize| elements.iter().map(of).sum::<usize>();

    let is_empty = emptied.is_some() && last_in < emptied;
    let certainly_lost = is_empty && !unknown_drain && total(&lost) > taken;
    let twice = delivery == Delivery::ExactlyOnce && !duplicated.is_empty();
    let validity = if !unexpected.is_empty() || twice || certainly_lost {
        Validity::False
    } else if lost.is_empty() && !elements.is_empty() {
        Validity::True
    } else {
        Validity::Unknown
    };
    let mut verdict = Verdict::new(validity)
        .figure("attempt-count", all(|element| element.attempts.len()))
        .figure(
            "acknowledged-count",
            all(|element| element.acknowledged.len()),
        )
        .figure(
            "ok-count",
            all(|element| element.delivered(&element.attempts)),
        );
    for (name, found) in [
        ("unexpected", &unexpected),
        ("duplicated", &duplicated),
        ("lost", &lost),
        ("recovered", &recovered),
    ] {
        let shown = found.iter().take(SHOWN);
        let shown = shown.map(|(element, count)| (element.value.clone(), (*count).into()));
        verdict = verdict
            .figure(format!("{name}-count"), total(found))
            .figure(name, Edn::Map(shown.collect()));
    }
    if let Some((element, _)) = unexpected.first() {
        let reason = made_up(history, element);
        verdict = verdict.because(reason.and_others(unexpected.len() - 1, "element"));
    }
    if let Some((element, _)) = duplicated.first() {
        let reason = too_often(history, element);
        let reason = reason.and_others(duplicated.len() - 1, "element");
        verdict = match delivery {
            Delivery::ExactlyOnce => verdict.because(reason),
            Delivery::AtLeastOnce => verdict.warn(reason.headline()),
        };
    }
    if let Some((element, _)) = lost.first() {
        let reason = missing(element, is_empty, taken, unknown_drain);
        verdict = verdict.because(reason.and_others(lost.len() - 1, "element"));
    }
    if elements.is_empty() {
        verdict = verdict.because(Name::Inconclusive.reason("no element was enqueued or dequeued"));
    }
    verdict
}

/// Returns whether the error of a dequeue says that the queue was empty.
fn says_empty(error: &Edn) -> bool {
    let name = match error.as_seq() {
        Some([name, ..]) => name.name(),
        _ => error.name(),
    };
    let letters = name
        .unwrap_or_default()
        .chars()
        .filter(|c| c.is_alphanumeric());
    let name: String = letters.flat_map(char::to_lowercase).collect();
    [
        "empty",
        "emptyqueue",
        "queueempty",
        "queueisempty",
        "exhausted",
        "nomessage",
        "nomessages",
    ]
    .contains(&name.as_str())
}

fn made_up<Op, Output>(history: &TypedHistory<Op, Output>, element: &Element) -> Reason {
    let shown = Excerpt(&element.value);
    let mut reason = match element.attempts.first() {
        None => {
            Name::UnwrittenValue.reason(format!("element {shown} was dequeued, but never enqueued"))
        }
        Some(_) => Name::UnwrittenValue.reason(format!(
            "element {shown} was dequeued before it was enqueued"
        )),
    };
    if let Some((at, index, process)) = element.out.first() {
        let who = history.node_phrase(*process);
        reason = reason.says(phrase!(
            "{} returned it at {} ({}).",
            who,
            *at,
            aside(*index)
        ));
    }
    if let (None, Some(failed)) = (element.attempts.first(), element.failed) {
        reason = reason.says(phrase!(
            "{} tried to enqueue it, but is recorded as failed. If it may have taken effect, record it \
             as :info.",
            Part::Operation(failed, Form::Start)
        ));
    }
    reason
}

fn too_often<Op, Output>(history: &TypedHistory<Op, Output>, element: &Element) -> Reason {
    let mut pairs = element.attempts.iter().zip(element.dequeue_ends());
    let (enqueues, dequeues, when) = match pairs.position(|(start, end)| end < *start) {
        Some(begun) => (begun, begun + 1, " by then"),
        None => (element.attempts.len(), element.out.len(), ""),
    };
    let times = match enqueues {
        1 => "once".to_owned(),
        _ => format!("{enqueues} times"),
    };
    let headline = format!(
        "element {} was dequeued {dequeues} times, but enqueued {times}{when}",
        Excerpt(&element.value)
    );
    let out = element.out.iter().take(enqueues + 1);
    out.fold(
        Name::Duplicate.reason(headline),
        |reason, (at, index, process)| {
            let who = history.node_phrase(*process);
            reason.says(phrase!(
                "{} returned it at {} ({}).",
                who,
                *at,
                aside(*index)
            ))
        },
    )
}

fn missing(element: &Element, is_empty: bool, taken: usize, unknown_drain: bool) -> Reason {
    let copy = if element.out.is_empty() {
        ""
    } else {
        "a copy of "
    };
    let mut reason = Name::LostValue.reason(format!(
        "{copy}element {} was never dequeued",
        Excerpt(&element.value)
    ));
    if let Some((index, at)) = element.known {
        reason = reason.says(phrase!(
            "Its enqueue was acknowledged at {} ({}).",
            at,
            aside(index)
        ));
    }
    if !is_empty {
        let text = "No operation emptied the queue at the end, so it may still be there.";
        return reason.because(text, []);
    }
    match taken {
        0 if !unknown_drain => reason.because("The queue was empty at the end.", []),
        _ => reason.because("Indeterminate dequeues may have taken it.", []),
    }
}

/// Returns the meaning of a figure.
pub fn meaning(name: &str) -> Option<&'static str> {
    Some(match name {
        "unexpected" => "dequeued, but not enqueued before",
        "duplicated" => "dequeued more often than enqueued",
        "lost" => "acknowledged, but never dequeued",
        "recovered" => "dequeued, although its enqueue was indeterminate",
        _ => return None,
    })
}
