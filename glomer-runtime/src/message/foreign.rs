//! Messages of other libraries inside the messages of a node.

use std::fmt::Display;

use serde::{Deserialize, Serialize};

/// A message of another library, as bytes or in its own type, with a kind and a description for people.
///
/// Use it as a field of a message. Diagrams then show the kind and the description instead of the body, and
/// the fault `OneMessage` takes the kind like the type of a message.
///
/// ```
/// use glomer_runtime::{Foreign, prelude::*};
///
/// #[handler("raft")]
/// fn raft(inbox: &mut Vec<Vec<u8>>, message: Foreign<Vec<u8>>) {
///     inbox.push(message.value);
/// }
///
/// let cx = Context::mock("n1", ["n1", "n2"]);
/// let message = Foreign::new("MsgAppend", format_args!("term {}", 3), vec![8, 3, 16, 2]);
/// cx.send("n2", Raft { message });
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Foreign<T> {
    // These two come first, because the record of a run truncates long bodies.
    /// The kind of the message, such as the name of its variant.
    #[serde(rename = "foreign_kind")]
    pub kind: String,
    /// The content in a few words.
    #[serde(rename = "foreign_description")]
    pub description: String,
    /// The message itself.
    pub value: T,
}

impl<T> Foreign<T> {
    /// Wraps a message of another library.
    pub fn new(kind: impl Display, description: impl Display, value: T) -> Foreign<T> {
        Foreign {
            kind: kind.to_string(),
            description: description.to_string(),
            value,
        }
    }
}
