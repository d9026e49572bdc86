//! Explains why no order exists.

use crate::history::typed::{Moment, Operation, TypedHistory};
use crate::verdict::Reason;
use crate::verdict::internal::{Prominence, ReasonExt};
use crate::verdict::name::Name;
use crate::verdict::phrase::{aside, phrase};

use super::Model;
use super::calls::Room;

/// The maximum length of a state in the explanation, in characters.
const LONGEST: usize = 160;

/// Explains why no order of operations contains this one.
///
/// The operation was possible until another operation returned. The explanation names both, and the
/// operation that had made it possible. The arguments refer to operations by their index.
pub(super) fn explain<'s, M: Model>(
    model: &M,
    operations: &[&Operation<M::Op, M::Output>],
    stuck: usize,
    room: Room,
    states: impl Iterator<Item = &'s M::State>,
    history: &TypedHistory<M::Op, M::Output>,
) -> Reason
where
    M::State: 's,
{
    let words = |position: usize| {
        let operation = operations[position];
        model.words(&operation.op, model.shown(operation))
    };
    let at = |position: usize, moment: Option<Moment>| {
        let operation = operations[position];
        let whose = history.node_of(operation).map(|node| format!("on {node} "));
        let cited = phrase!(
            "{}({})",
            whose.unwrap_or_default(),
            aside(operation.invoked.index)
        );
        match moment {
            Some(moment) => phrase!("at {} {}", moment, cited),
            None => phrase!("at an unknown time {}", cited),
        }
    };
    let when = |position: usize| at(position, operations[position].completed);
    let plain = match room {
        Room::Until { returned, .. } | Room::Replaced { by: returned, .. } => {
            contradiction(model, operations[stuck], operations[returned], history)
        }
        Room::Never | Room::Forgotten => None,
    };
    // A plain headline has all that the next lines say, apart from the times and the origin of the old value.
    let (times, origin) = match plain {
        Some(_) => (Prominence::Timeline, Prominence::Detail),
        None => (Prominence::Main, Prominence::Main),
    };
    let headline =
        plain.unwrap_or_else(|| format!("no order of operations explains {}", words(stuck)));
    let reason = Name::NoOrder
        .reason(headline)
        .of_kind("no order of operations explains an operation");
    let reason = match room {
        Room::Until { returned, made_by } => {
            let reason = reason
                .says(phrase!(
                    "It ended {}. It was possible until {} ended {}.",
                    when(stuck),
                    words(returned),
                    when(returned)
                ))
                .ranked(times);
            let ends_later = |position: usize| {
                let end = operations[position].completed;
                end.is_none() || end > operations[returned].completed
            };
            match made_by {
                // It took effect before its own end.
                Some(made_by) if ends_later(made_by) => reason
                    .says(phrase!(
                        "It had become possible with {}, which began {}.",
                        words(made_by),
                        at(made_by, Some(operations[made_by].invoked))
                    ))
                    .ranked(origin),
                Some(made_by) => reason
                    .says(phrase!(
                        "It had become possible with {} {}.",
                        words(made_by),
                        when(made_by)
                    ))
                    .ranked(origin),
                None => reason,
            }
        }
        Room::Replaced { write, by } => reason
            .says(phrase!(
                "It ended {}. Before it began, {} had ended {}.",
                when(stuck),
                words(by),
                when(by)
            ))
            .says(phrase!(
                "That came after {}, the only write of the value, which began {}.",
                words(write),
                at(write, Some(operations[write].invoked))
            )),
        Room::Never => reason.says(phrase!(
            "It ended {}. No operation that had begun by then makes it possible.",
            when(stuck)
        )),
        Room::Forgotten => reason.says(phrase!(
            "It ended {}. No operation shortly before makes it possible.",
            when(stuck)
        )),
    };
    let mut left: Vec<String> = states.map(shortened).collect();
    left.sort();
    left.dedup();
    if left.is_empty() {
        return reason;
    }
    let left = left.join(" or ");
    reason
        .because(
            format!("In every possible order, the state before it is {left}."),
            [],
        )
        .ranked(Prominence::Detail)
}

/// Returns a headline that names the node, if the model has words for both operations.
fn contradiction<M: Model>(
    model: &M,
    wrong: &Operation<M::Op, M::Output>,
    earlier: &Operation<M::Op, M::Output>,
    history: &TypedHistory<M::Op, M::Output>,
) -> Option<String> {
    let node = history.node_of(wrong)?;
    let words = model.contradiction(wrong, earlier)?;
    (earlier.completed? < wrong.invoked).then(|| format!("{node} {words}"))
}

fn shortened(state: impl std::fmt::Debug) -> String {
    let text = format!("{state:?}");
    match text.char_indices().nth(LONGEST) {
        None => text,
        Some((end, _)) => format!("{}…", &text[..end]),
    }
}
