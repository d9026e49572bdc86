//! Checks linearizability: each operation must take effect at one moment, its linearization point,
//! between its invocation and its completion.
//!
//! Linearizability is local: a history is linearizable exactly if each object's subhistory is (Herlihy
//! and Wing, *Linearizability: a correctness condition for concurrent objects*, 1990). So every key gets
//! a cheap search first, and undecided keys get a long one only while no counterexample is known.
//! [`search`](mod@super::search) describes the algorithm.

use std::fmt::Debug;

use crate::checker::grouped::grouped;
use crate::edn::Edn;
use crate::history::typed::{Operation, Outcome, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::phrase::{Form, Part, phrase};
use crate::verdict::{Reason, Validity, Verdict, merge_validity};

use super::calls::{Call, Ending, Found, Room};
use super::search::{MAX_HELD, search, search_long};
use super::space::Space;
use super::why::explain;
use super::{Model, Operations};

/// The maximum number of steps of the search for one object.
const MAX_STEPS: usize = 20_000_000;
/// The same for an object that is already known to have no order. A search that ends also finds its possible states.
const EXPLAINING_STEPS: usize = 200_000;

/// Checks that a history is linearizable: every operation can have taken effect at one moment
/// between its invocation and its completion, so that each result matches the model.
///
/// A failed operation did not take effect. An indeterminate operation may take effect at any time
/// after its invocation, or never.
///
/// The checker treats each object separately ([`Model::key`]). The figures are the number of
/// objects (`object-count`) and the objects that are not linearizable (`failures`). Each of these
/// has a reason: the operation that no order explains, the operation whose end made it impossible,
/// and the operation that had made it possible.
///
/// Deciding linearizability is expensive. With too many operations in flight, or too many
/// indeterminate ones, the checker cannot try all orders. Then the verdict is unknown, and the
/// reason names the operation at which the search stopped. To make this less likely, implement
/// [`Model::effect`](super::Model::effect).
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{Model, linearizable};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// #[derive(Debug, PartialEq, Eq, Hash)]
/// enum Op {
///     Read,
///     Write(u64),
/// }
///
/// struct Register;
///
/// impl Model for Register {
///     type Op = Op;
///     type Output = u64;
///     type State = u64;
///     type Key = ();
///
///     fn key(&self, _: &Op) {}
///
///     fn initial(&self, (): &()) -> u64 {
///         0
///     }
///
///     fn step(&self, value: &u64, op: &Op, output: Option<&u64>) -> Option<u64> {
///         match op {
///             Op::Read => output.is_none_or(|read| read == value).then_some(*value),
///             Op::Write(new) => Some(*new),
///         }
///     }
///
///     fn words(&self, op: &Op, output: Option<&u64>) -> String {
///         match (op, output) {
///             (Op::Read, Some(value)) => format!("read {value}"),
///             (Op::Read, None) => "read".to_owned(),
///             (Op::Write(value), _) => format!("write {value}"),
///         }
///     }
/// }
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<Op, u64> = [
///     Operation::new(0, Op::Write(1), ms(0)).ended(ms(10), Outcome::Ok(1)),
///     Operation::new(1, Op::Write(2), ms(20)).ended(ms(30), Outcome::Ok(2)),
///     Operation::new(2, Op::Read, ms(40)).ended(ms(50), Outcome::Ok(1)),
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = linearizable(&history, &Register);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(
///     verdict.reasons()[0].to_string(),
///     "no order of operations explains read 1.
///   It ended at 0.050 s (operation 4). It was possible until write 2 ended at 0.030 s (operation 2).
///   It had become possible with write 1 at 0.010 s (operation 0).
///   In every possible order, the state before it is 2."
/// );
/// assert_eq!(verdict.reasons()[0].operations(), [4, 2, 0]);
/// ```
pub fn linearizable<M: Model>(history: &TypedHistory<M::Op, M::Output>, model: &M) -> Verdict {
    let objects = search_each(history, model, true);
    let failed = objects
        .iter()
        .filter(|object| object.validity() == Validity::False);
    let failures = failed.map(|object| name(&object.key));
    let verdict = Verdict::new(merge_validity(objects.iter().map(Searched::validity)))
        .figure("object-count", objects.len())
        .figure("failures", Edn::list(failures));
    let reasons = objects.iter().filter_map(|object| object.reason(history));
    reasons.fold(verdict, Verdict::because)
}

/// Returns an object's name, without quotes if the key is a string.
fn name(key: &impl Debug) -> String {
    let name = format!("{key:?}");
    serde_json::from_str(&name).unwrap_or(name)
}

/// An object, its operations, and the result of the search for an order.
pub(crate) struct Searched<'h, M: Model> {
    pub(crate) key: M::Key,
    /// The operations that took effect, may have, or failed and show something, in the order of
    /// their invocations. `found` refers to them by their index here.
    pub(crate) operations: Operations<'h, M>,
    /// The other operations: those that failed, and indeterminate writes that nothing observes.
    pub(crate) left_out: Operations<'h, M>,
    pub(crate) found: Found,
    model: &'h M,
    space: Space<'h, M>,
}

/// Searches an order of the operations of each object. `one` says that one possible ending of each
/// suffices, which is faster.
pub(crate) fn search_each<'h, M: Model>(
    history: &'h TypedHistory<M::Op, M::Output>,
    model: &'h M,
    one: bool,
) -> Vec<Searched<'h, M>> {
    let objects = grouped(
        history
            .iter()
            .map(|operation| (model.key(&operation.op), operation)),
    );
    let mut open = Vec::new();
    let searched = objects
        .into_iter()
        .enumerate()
        .map(|(index, (key, operations))| {
            let (mut operations, mut left_out): (Operations<'h, M>, Operations<'h, M>) =
                operations.into_iter().partition(|operation| {
                    operation.outcome != Outcome::Fail || model.shown(operation).is_some()
                });
            // All endings would list the pending writes.
            if one {
                left_out.extend(model.take_unobserved_writes(&mut operations));
            }
            let mut space = Space::new(model, model.initial(&key));
            let calls: Vec<Call> = operations
                .iter()
                .map(|operation| {
                    let shown = model.shown(operation);
                    Call {
                        action: space.action(&operation.op, shown),
                        invoked: operation.invoked.index,
                        returned: shown.and(operation.completed).map(|end| end.index),
                        is_failed: operation.outcome == Outcome::Fail,
                    }
                })
                .collect();
            let outdated = model.outdated_read(&operations);
            let mut steps = if outdated.is_some() {
                EXPLAINING_STEPS
            } else {
                MAX_STEPS
            };
            let mut found = search(&mut space, &calls, &mut steps, one && outdated.is_none());
            if let (Found::TooMany { .. }, Some([call, by, write])) = (&found, outdated) {
                found = Found::Stuck {
                    call,
                    before: Vec::new(),
                    seen: Vec::new(),
                    room: Room::Replaced { write, by },
                };
            }
            if let Found::TooMany { call } = found {
                open.push((index, calls, call, steps));
            } else {
                space.end_search();
            }
            Searched {
                found,
                key,
                operations,
                left_out,
                model,
                space,
            }
        });
    let mut searched: Vec<Searched<'h, M>> = searched.collect();
    let is_invalid = |object: &Searched<'h, M>| object.validity() == Validity::False;
    // The verdict on one object that is not linearizable holds for the history.
    if !searched.iter().any(is_invalid) {
        for (index, calls, furthest, mut steps) in open {
            let object = &mut searched[index];
            object.found = search_long(&mut object.space, &calls, &mut steps, furthest);
            if is_invalid(object) {
                break;
            }
        }
    }
    searched
}

impl<M: Model> Searched<'_, M> {
    /// Returns whether an order exists.
    pub(crate) fn validity(&self) -> Validity {
        match self.found {
            Found::Order(_) => Validity::True,
            Found::Stuck { .. } => Validity::False,
            Found::TooMany { .. } => Validity::Unknown,
        }
    }

    /// Returns the reason why no order exists, or why the search stopped.
    pub(crate) fn reason(&self, history: &TypedHistory<M::Op, M::Output>) -> Option<Reason> {
        match &self.found {
            Found::Order(_) => None,
            Found::Stuck {
                call,
                before,
                seen,
                room,
            } => {
                // A write that the search left out may also have set the state.
                let is_complete =
                    (self.left_out.iter()).all(|other| other.outcome == Outcome::Fail);
                let seen = if is_complete { seen.as_slice() } else { &[] };
                let states = seen.iter().map(|state| self.space.state(*state));
                let model = self.model;
                let operations = &self.operations;
                let reason = explain(model, operations, *call, *room, states, history);
                Some(match self.failed_cause(*call, before) {
                    None => reason,
                    Some(failed) => {
                        let words = model.words(&failed.op, None);
                        let index = failed.invoked.index;
                        let but = match history.node_of(failed) {
                            None => "is recorded as failed. If it may have taken effect, record it as :info"
                                .to_owned(),
                            Some(node) => format!(
                                "{node} refused it with a definite error, which guarantees that nothing changed"
                            ),
                        };
                        let failed = Part::Operation(index, Form::Start);
                        reason.says(phrase!(
                            "{}, {}, would explain it, but {}.",
                            failed,
                            words,
                            but
                        ))
                    }
                })
            }
            Found::TooMany { call } => {
                let operation = self.operations[*call];
                let shown = self.model.shown(operation);
                let words = self.model.words(&operation.op, shown);
                let index = operation.invoked.index;
                let reason = Name::GaveUp.reason(format!("too many orders to try at {words}"));
                Some(reason.says(phrase!(
                    "Up to {}, the search exceeds {} configurations at once, or {} steps.",
                    Part::Operation(index, Form::Within),
                    MAX_HELD.to_string(),
                    MAX_STEPS.to_string()
                )))
            }
        }
    }

    /// Finds the only operation that would have made this one possible, if it is recorded as failed.
    fn failed_cause(
        &self,
        stuck: usize,
        before: &[Ending],
    ) -> Option<&Operation<M::Op, M::Output>> {
        let model = self.model;
        let stuck = self.operations[stuck];
        // An error that no order explains is more likely wrong itself.
        if stuck.outcome == Outcome::Fail {
            return None;
        }

        let all = self.operations.iter().chain(&self.left_out).copied();
        let mut candidates = all.filter(|other| {
            other.invoked != stuck.invoked
                && stuck.completed.is_none_or(|end| other.invoked < end)
                && before.iter().any(|ending| {
                    let after = model.step(self.state(ending), &other.op, None);
                    after.is_some_and(|state| {
                        model.step(&state, &stuck.op, model.shown(stuck)).is_some()
                    })
                })
        });
        let first = candidates.next()?;
        (first.outcome == Outcome::Fail && candidates.next().is_none()).then_some(first)
    }

    pub(crate) fn model(&self) -> &M {
        self.model
    }

    /// Returns the state of the object at an ending.
    pub(crate) fn state(&self, ending: &Ending) -> &M::State {
        self.space.state(ending.state)
    }
}
