//! Explains why no order exists.

use crate::history::typed::Operation;
use crate::verdict::Reason;

use super::Model;
use super::search::Room;

/// The maximum number of states in the explanation.
const STATES: usize = 3;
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
    node: impl Fn(u64) -> Option<&'s str>,
) -> Reason
where
    M::State: 's,
{
    let words = |place: usize| {
        let operation = operations[place];
        model.words(&operation.op, model.shown(operation))
    };
    let when = |place: usize| {
        let operation = operations[place];
        let whose = node(operation.process).map(|node| format!("on {node} "));
        let index = operation.invoked.index;
        let cited = format!("{}(operation {index})", whose.unwrap_or_default());
        match operation.completed {
            Some(end) => format!("at {end} {cited}"),
            None => format!("at an unknown time {cited}"),
        }
    };
    let index = |place: usize| operations[place].invoked.index;
    let reason = Reason::new(format!("no order of operations explains {}", words(stuck)))
        .of_kind("no order of operations explains an operation");
    let ended = format!("It ended {}.", when(stuck));
    let reason = match room {
        Room::Until { returned, made_by } => {
            let text = format!(
                "{ended} It was possible until {} ended {}.",
                words(returned),
                when(returned)
            );
            let reason = reason.because(text, [index(stuck), index(returned)]);
            match made_by {
                Some(made_by) => reason.because(
                    format!(
                        "It had become possible with {} {}.",
                        words(made_by),
                        when(made_by)
                    ),
                    [index(made_by)],
                ),
                None => reason,
            }
        }
        Room::Never => reason.because(
            format!("{ended} No operation that had begun by then makes it possible."),
            [index(stuck)],
        ),
        Room::Forgotten => reason.because(
            format!("{ended} No operation shortly before makes it possible."),
            [index(stuck)],
        ),
    };
    let mut left: Vec<String> = states.map(shortened).collect();
    left.sort();
    left.dedup();
    if left.len() > STATES {
        return reason;
    }
    let left = left.join(" or ");
    reason.because(
        format!("In every possible order, the state before it is {left}."),
        [],
    )
}

fn shortened(state: impl std::fmt::Debug) -> String {
    let text = format!("{state:?}");
    match text.char_indices().nth(LONGEST) {
        None => text,
        Some((end, _)) => format!("{}…", &text[..end]),
    }
}
