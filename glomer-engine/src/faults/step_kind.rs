//! The kinds of steps for which a kill can wait.

use glomer_runtime::sim::NodeStep;

/// Stands for any letter, digit or underscore of a path.
const ANY: char = '?';

/// A longer extension may be the random part of a name, as in `log.XXXXXX`.
const MAX_EXTENSION: usize = 4;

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
    /// No step has this verb.
    Never,
}

/// Steps that are alike: the sending or the receipt of one message type, or one call on a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepKind {
    pub(crate) verb: Verb,
    /// The message type, or a pattern for the file's path: the path without its numbers, or its [shape].
    pub(crate) object: String,
}

impl Verb {
    /// Returns the verb of a step, with its message type or path.
    pub(crate) fn from_step(step: &NodeStep) -> Option<(Verb, &str)> {
        Some(match step {
            NodeStep::Sent(kind, _) => (Verb::Send, kind),
            NodeStep::Write(file) => (Verb::Write, file),
            NodeStep::Truncation(file) => (Verb::Truncate, file),
            NodeStep::Creation(file) => (Verb::Create, file),
            // The old name is often a random one.
            NodeStep::Rename(_, file) => (Verb::Rename, file),
            NodeStep::Removal(file) => (Verb::Remove, file),
            NodeStep::Sync(file) => (Verb::Sync, file),
            _ => return None,
        })
    }

    pub(crate) fn is_on_file(self) -> bool {
        !matches!(self, Verb::Send | Verb::Receive | Verb::Never)
    }
}

impl StepKind {
    /// The kind in the schedule of a kill that has waited in vain. Its replay waits as long, and misses nothing.
    pub(crate) const NEVER: StepKind = StepKind {
        verb: Verb::Never,
        object: String::new(),
    };

    pub(crate) fn new(verb: Verb, object: &str) -> StepKind {
        let object = if verb.is_on_file() {
            star_pattern(object)
        } else {
            object.to_owned()
        };
        StepKind { verb, object }
    }

    /// Returns whether a step with this message type or path is of this kind.
    pub(crate) fn matches(&self, verb: Verb, object: &str) -> bool {
        let fits =
            |(sign, letter): (char, char)| sign == letter || sign == ANY && may_be_random(letter);
        let has_shape = || {
            self.object.chars().count() == object.chars().count()
                && self.object.chars().zip(object.chars()).all(fits)
        };
        self.verb == verb
            && (self.object == object
                || self.is_on_file() && (self.object == star_pattern(object) || has_shape()))
    }

    /// Returns whether the kind needs version 9 of the schedule.
    pub(crate) fn is_shape_or_never(&self) -> bool {
        self.verb == Verb::Never || self.is_on_file() && self.object.contains(ANY)
    }

    pub(crate) fn is_on_file(&self) -> bool {
        self.verb.is_on_file()
    }
}

fn may_be_random(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// Replaces all that may be random in a path by `?`, so `tmp/x7Ab.sst` becomes `???/????.sst`. The names from one
/// template keep one shape, and those from two mostly differ.
pub(crate) fn shape(path: &str) -> String {
    let extension = path.rfind('.').map(|dot| &path[dot..]).filter(|extension| {
        let letters = &extension[1..];
        letters.len() <= MAX_EXTENSION && letters.bytes().all(|letter| letter.is_ascii_alphabetic())
    });
    let extension = extension.unwrap_or_default();
    let stem = path[..path.len() - extension.len()].chars();
    let stem = stem.map(|letter| if may_be_random(letter) { ANY } else { letter });
    stem.chain(extension.chars()).collect()
}

/// Replaces each word from its first digit on by `*`, so that all segments of a log are alike, even if their numbers
/// are hexadecimal.
fn star_pattern(path: &str) -> String {
    let mut pattern = String::new();
    let mut rest = path;
    while let Some(start) = rest.find(|letter: char| letter.is_ascii_digit()) {
        pattern += &rest[..start];
        pattern.push('*');
        rest = rest[start..].trim_start_matches(|letter: char| letter.is_ascii_alphanumeric());
    }
    pattern + rest
}
