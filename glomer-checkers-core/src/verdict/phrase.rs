//! Sentences that know which operations, processes and moments they name. A reader of logs writes them in
//! the terms of its file.

use std::fmt;

use crate::history::typed::Moment;

/// A sentence, or a part of one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Phrase(pub Vec<Part>);

/// A piece of a [`Phrase`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// Words and values.
    Text(String),
    /// An operation, by the index of its invocation.
    Operation(usize, Form),
    /// A process of a client.
    Process(u64),
    /// The time of an invocation or of a completion.
    Moment(Moment),
    /// A time that a string had. It may be a moment of an operation in the same phrase.
    Time(String),
}

/// The position of an operation in its sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// It begins the sentence.
    Start,
    /// It is another part of the sentence.
    Within,
    /// It stands in parentheses.
    Aside,
}

/// Returns a [`Phrase`] like `format!`. Each `{}` takes a part, a moment, a string or another phrase.
macro_rules! phrase {
    ($template:literal $(, $part:expr)* $(,)?) => {{
        // The compiler counts the parts.
        let _ = format_args!($template $(, stringify!($part))*);
        $crate::verdict::phrase::Phrase::fill($template, [$($part.into()),*])
    }};
}
pub(crate) use phrase;

/// Returns the name of an operation for use in parentheses.
pub(crate) fn aside(index: usize) -> Part {
    Part::Operation(index, Form::Aside)
}

impl Phrase {
    /// Replaces each `{}` in a template with the next phrase.
    pub(crate) fn fill<const N: usize>(template: &str, phrases: [Phrase; N]) -> Phrase {
        let mut parts = Vec::new();
        let mut phrases = phrases.into_iter();
        for text in template.split("{}") {
            parts.extend(Phrase::from(text).0);
            parts.extend(phrases.next().unwrap_or_default().0);
        }
        Phrase(parts)
    }

    /// Joins phrases with a separator, and the last two with `last`.
    pub(crate) fn join(phrases: Vec<Phrase>, separator: &str, last: &str) -> Phrase {
        let count = phrases.len();
        let mut parts = Vec::new();
        for (index, phrase) in phrases.into_iter().enumerate() {
            if index > 0 {
                parts.extend(Phrase::from(if index + 1 == count { last } else { separator }).0);
            }
            parts.extend(phrase.0);
        }
        Phrase(parts)
    }

    /// Returns the operations that the phrase names.
    pub(super) fn operations(&self) -> impl Iterator<Item = usize> {
        self.0.iter().filter_map(|part| match part {
            Part::Operation(index, _) => Some(*index),
            _ => None,
        })
    }
}

impl From<Part> for Phrase {
    fn from(part: Part) -> Phrase {
        Phrase(vec![part])
    }
}

impl From<Moment> for Phrase {
    fn from(moment: Moment) -> Phrase {
        Part::Moment(moment).into()
    }
}

impl From<String> for Phrase {
    fn from(text: String) -> Phrase {
        if text.is_empty() {
            Phrase::default()
        } else {
            Part::Text(text).into()
        }
    }
}

impl From<&str> for Phrase {
    fn from(text: &str) -> Phrase {
        text.to_owned().into()
    }
}

/// Prints the part in the terms of the history.
impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Part::Text(text) | Part::Time(text) => f.write_str(text),
            Part::Operation(index, Form::Start) => write!(f, "Operation {index}"),
            Part::Operation(index, _) => write!(f, "operation {index}"),
            Part::Process(process) => write!(f, "process {process}"),
            Part::Moment(moment) => moment.fmt(f),
        }
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| part.fmt(f))
    }
}
