//! A call of the trait, and its line in a list.

use std::collections::BTreeMap;
use std::rc::Rc;

use serde::de::IgnoredAny;

/// The number of a call's result: `u1` for an update, and `b2` for bytes.
pub(super) type Variable = usize;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Call {
    /// A call at the node with this number.
    At(usize, Method),
    /// Lets all replicas sync until nothing changes, and checks their values.
    Converge,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Method {
    New { id: u64 },
    Load { id: u64, saved: Variable },
    Edit { json: Rc<str>, update: Variable },
    Apply { update: Variable },
    Value,
    Save { saved: Variable },
    SyncRequest { request: Variable },
    SyncReply { request: Variable, update: Variable },
}

/// Returns the lines of calls, with variables that count from 1.
pub(super) fn lines(calls: &[Call]) -> Vec<String> {
    let mut numbers: BTreeMap<Variable, usize> = BTreeMap::new();
    let mut number = |variable: &Variable| {
        let next = numbers.len() + 1;
        *numbers.entry(*variable).or_insert(next)
    };
    let line = |call: &Call| {
        let Call::At(node, method) = call else {
            return "converge()".to_owned();
        };
        match method {
            Method::New { id } => format!("n{node} = new({id})"),
            Method::Load { id, saved } => format!("n{node} = load({id}, b{})", number(saved)),
            Method::Edit { json, update } => {
                format!("u{} = n{node}.edit({})", number(update), visible(json))
            }
            Method::Apply { update } => format!("n{node}.apply(u{})", number(update)),
            Method::Value => format!("n{node}.value()"),
            Method::Save { saved } => format!("b{} = n{node}.save()", number(saved)),
            Method::SyncRequest { request } => {
                format!("b{} = n{node}.sync_request()", number(request))
            }
            Method::SyncReply { request, update } => {
                format!(
                    "u{} = n{node}.sync_reply(b{})",
                    number(update),
                    number(request)
                )
            }
        }
    };
    calls.iter().map(line).collect()
}

/// Escapes the characters that a terminal hides. Rust refuses some of them in a literal.
fn visible(json: &str) -> String {
    let escaped = |character: char| match character.escape_debug().len() {
        1 | 2 => vec![character.to_string()],
        _ => Vec::from_iter(
            character
                .encode_utf16(&mut [0; 2])
                .iter()
                .map(|unit| format!("\\u{unit:04x}")),
        ),
    };
    json.chars().flat_map(escaped).collect()
}

/// Reads a line, which may end with a comment.
pub(super) fn parse(line: &str) -> Option<Call> {
    let (head, rest) = line.split_once('(')?;
    let (result, head) = head.split_once('=').unwrap_or(("", head));
    let (receiver, name) = head.split_once('.').unwrap_or(("", head));
    let (argument, end) = rest.split_at(match name {
        "edit" => end_of_json(rest)?,
        _ => rest.find(')')?,
    });
    if end.split("//").next()?.trim() != ")" {
        return None;
    }
    let (node, method) = match (result, receiver, name.trim(), argument) {
        ("", "", "converge", "") => return Some(Call::Converge),
        (node, "", "new", id) => (
            node,
            Method::New {
                id: id.parse().ok()?,
            },
        ),
        (node, "", "load", both) => {
            let (id, saved) = both.split_once(',')?;
            let id = id.parse().ok()?;
            let saved = numbered('b', saved)?;
            (node, Method::Load { id, saved })
        }
        (update, node, "edit", json) => {
            let json = json.into();
            let update = numbered('u', update)?;
            (node, Method::Edit { json, update })
        }
        ("", node, "apply", update) => {
            let update = numbered('u', update)?;
            (node, Method::Apply { update })
        }
        ("", node, "value", "") => (node, Method::Value),
        (saved, node, "save", "") => {
            let saved = numbered('b', saved)?;
            (node, Method::Save { saved })
        }
        (request, node, "sync_request", "") => {
            let request = numbered('b', request)?;
            (node, Method::SyncRequest { request })
        }
        (update, node, "sync_reply", request) => {
            let update = numbered('u', update)?;
            let request = numbered('b', request)?;
            (node, Method::SyncReply { request, update })
        }
        _ => return None,
    };
    Some(Call::At(numbered('n', node)?, method))
}

fn numbered(letter: char, name: &str) -> Option<usize> {
    name.trim().strip_prefix(letter)?.parse().ok()
}

/// Finds the parenthesis after a JSON value, whose strings may have parentheses, too.
fn end_of_json(text: &str) -> Option<usize> {
    let mut ends = text.match_indices(')').map(|(end, _)| end);
    ends.find(|end| serde_json::from_str::<IgnoredAny>(&text[..*end]).is_ok())
}
