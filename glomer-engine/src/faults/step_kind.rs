//! The kinds of steps for which a kill can wait.

use glomer_runtime::sim::NodeStep;

/// What a node does in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verb {
    Send,
    Receive,
    Write,
    Truncate,
    Create,
    Rename,
    Remove,
    Sync,
}

/// Steps that are alike: the sending or the receipt of one message type, or one call on a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepKind {
    pub(crate) verb: Verb,
    /// The message type, or the file's path without its numbers.
    pub(crate) object: String,
}

impl StepKind {
    pub(crate) fn new(verb: Verb, object: String) -> StepKind {
        let mut kind = StepKind { verb, object };
        if kind.is_on_file() {
            kind.object = without_numbers(&kind.object);
        }
        kind
    }

    pub(crate) fn from_step(step: &NodeStep) -> Option<StepKind> {
        let (verb, object) = match step {
            NodeStep::Sent(kind, _) => (Verb::Send, kind),
            NodeStep::Write(file) => (Verb::Write, file),
            NodeStep::Truncation(file) => (Verb::Truncate, file),
            NodeStep::Creation(file) => (Verb::Create, file),
            // The old name is often a random one.
            NodeStep::Rename(_, file) => (Verb::Rename, file),
            NodeStep::Removal(file) => (Verb::Remove, file),
            NodeStep::Sync(file) => (Verb::Sync, file),
            _ => return None,
        };
        Some(StepKind::new(verb, object.clone()))
    }

    pub(crate) fn is_on_file(&self) -> bool {
        !matches!(self.verb, Verb::Send | Verb::Receive)
    }
}

/// Replaces each word from its first digit on by `*`, so that all segments of a log are alike, even if their numbers
/// are hexadecimal.
fn without_numbers(path: &str) -> String {
    let mut pattern = String::new();
    let mut rest = path;
    while let Some(start) = rest.find(|letter: char| letter.is_ascii_digit()) {
        pattern += &rest[..start];
        pattern.push('*');
        rest = rest[start..].trim_start_matches(|letter: char| letter.is_ascii_alphanumeric());
    }
    pattern + rest
}
