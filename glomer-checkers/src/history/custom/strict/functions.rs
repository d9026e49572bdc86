//! The functions of the strict form, and the fields that each has.

use Kind::{Any, Flag, Integer, List, Null, NullOr, Steps, Text, Texts, Transfer, Value};
use glomer_checkers_core::edn::Edn;

/// The content of a field. A missing field counts as null.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::history::custom) enum Kind {
    Null,
    Any,
    Value,
    Flag,
    Integer,
    Text,
    Texts,
    List,
    Transfer,
    Steps,
    NullOr(&'static Kind),
}

/// Each function with its `key`, its `value`, and its `result` if it succeeded.
pub(in crate::history::custom) const FUNCTIONS: [(&str, [Kind; 3]); 20] = [
    ("read", [Any, Null, Any]),
    ("write", [Value, Value, Null]),
    ("cas", [Value, Any, Flag]),
    ("delete", [Value, Null, NullOr(&Flag)]),
    ("incr", [Value, Integer, NullOr(&Integer)]),
    ("append", [Value, Text, Null]),
    ("add", [Any, Value, Null]),
    ("enqueue", [Any, Value, Null]),
    ("dequeue", [Any, Null, Any]),
    ("drain", [Any, Null, List]),
    ("acquire", [Any, Null, NullOr(&Integer)]),
    ("release", [Any, Null, Null]),
    ("broadcast", [Null, Value, Null]),
    ("generate", [Null, Null, Value]),
    ("echo", [Null, Value, Any]),
    ("transfer", [Null, Transfer, Null]),
    ("txn", [Null, Steps, Null]),
    ("send", [Null, Steps, Null]),
    ("poll", [Null, Steps, Null]),
    ("assign", [Null, Texts, Null]),
];

impl Kind {
    /// Returns whether a value is of this kind, and the words for the kind.
    pub(super) fn test(self, value: &Edn) -> (bool, &'static str) {
        let all =
            |test: fn(&Edn) -> bool| value.as_seq().is_some_and(|items| items.iter().all(test));
        match self {
            Null => (value.is_nil(), "null or left out"),
            Any => (true, "any value"),
            Value => (!value.is_nil(), "a value"),
            Flag => (value.as_bool().is_some(), "true or false"),
            Integer => (value.as_int().is_some(), "an integer"),
            Text => (value.name().is_some(), "a string"),
            Texts => (all(|item| item.name().is_some()), "a list of strings"),
            List => (value.as_seq().is_some(), "a list"),
            Transfer => (is_transfer(value), TRANSFER),
            Steps => (all(is_step), STEPS),
            NullOr(kind) => if value.is_nil() { Null } else { *kind }.test(value),
        }
    }
}

const TRANSFER: &str = r#"{"from": ACCOUNT, "to": ACCOUNT, "amount": INTEGER}"#;
const STEPS: &str = concat!(
    r#"a list of ["r", KEY, VALUE], ["w", KEY, VALUE], ["append", KEY, VALUE], "#,
    r#"["send", "KEY", [OFFSET, VALUE]] or ["poll", {"KEY": [[OFFSET, VALUE]]}]"#
);

fn is_transfer(value: &Edn) -> bool {
    let parts = ["from", "to", "amount"].map(|key| value.get(key).filter(|part| !part.is_nil()));
    matches!(parts, [Some(_), Some(_), Some(Edn::Int(_))])
        && value.as_map().is_some_and(|fields| fields.len() == 3)
}

fn is_step(step: &Edn) -> bool {
    let is_message =
        |message: &Edn| matches!(message.as_seq(), Some([Edn::Int(0..) | Edn::Nil, _]));
    let are_messages = |messages: &Edn| {
        messages
            .as_seq()
            .is_some_and(|all| all.iter().all(is_message))
    };
    let Some([Edn::String(f), rest @ ..]) = step.as_seq() else {
        return false;
    };
    match (f.as_str(), rest) {
        ("r", [key] | [key, _]) => !key.is_nil(),
        ("w" | "append", [key, value]) => !key.is_nil() && !value.is_nil(),
        ("send", [Edn::String(_), message]) => is_message(message),
        ("poll", [Edn::Map(keys)]) => keys.iter().all(|(_, messages)| are_messages(messages)),
        _ => false,
    }
}

/// Describes the strict form, at the end of an error.
pub(in crate::history::custom) const FORM: &str = r#"
Convert the log to the strict form, which needs no guess. It has a line of JSON for each whole operation:
  {"process": 1, "f": "cas", "key": "a", "expected": 1, "value": 2, "result": false, "outcome": "ok", "start": 0, "end": 5}
The outcome is "ok" after a reply, "fail" if the operation had no effect, and "info" if that is unknown.
The page "Check your own log" has all operations, and filters for several shapes of logs."#;
