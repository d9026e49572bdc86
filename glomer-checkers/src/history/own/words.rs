//! The words of people's own logs: those for operations, and those for outcomes.

use std::borrow::Cow;

use super::names::{Named, among, plain};
use crate::edn::Edn;

/// What a word says about the outcome of an operation. Of several words in an entry, the greatest
/// counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Meaning {
    Ok,
    /// The entry lacks the word that marks success in other entries.
    Absent,
    /// The word is not known.
    Unclear,
    /// The result is `false`, as that of a `cas` that found another value.
    Declined,
    /// A flag such as `ok` is `false`. For a read, that may be an error or a missing value.
    False,
    /// The operation may have taken effect, because an error may come too late.
    Info,
    Fail,
    /// Something was not found: perhaps the key, perhaps a leader.
    MaybeNil,
    /// The key has no value.
    Nil,
}

/// The name of entries that are not operations.
pub(super) const FAULT: &str = "fault";

const STARTS: &str =
    "invoke invoked invocation call called start started begin began request req sent";
const SUCCESSES: &str = "ok return returned response success succeeded complete completed done end \
                         ended finish finished reply committed";
const ERRORS: &str = "info error failed failure timeout timedout unknown indeterminate";
const NO_VALUE: &str = "notfound keynotfound nosuchkey nokey errnokey keydoesnotexist empty";
/// Parts of errors that may say that a key has no value.
const NO_VALUE_PARTS: &str =
    "notfound nosuchkey nokey notexist missing absent novalue enoent keyerror redisnil";
/// Parts of errors that say nothing about a value.
const ERROR_PARTS: &str = "timeout timedout deadline refused reset unavailable connect eof cancel \
                           leader quorum network unreachable brokenpipe overload";

/// Returns the text of a plain value, or `None` for a collection.
pub(super) fn text(value: &Edn) -> Option<Cow<'_, str>> {
    match value {
        Edn::Nil => Some("".into()),
        Edn::List(_) | Edn::Vector(_) | Edn::Set(_) | Edn::Map(_) | Edn::Tagged(..) => None,
        value => Some(
            value
                .name()
                .map_or_else(|| value.to_string().into(), Cow::Borrowed),
        ),
    }
}

/// Returns whether a value is one that programs write for nothing.
pub(super) fn is_blank(value: &Edn) -> bool {
    matches!(value, Edn::Nil | Edn::Int(0) | Edn::Bool(false))
        || value.name() == Some("")
        || value.as_seq().is_some_and(<[Edn]>::is_empty)
        || value.as_map().is_some_and(<[(Edn, Edn)]>::is_empty)
}

/// Returns whether a function returns what the checker needs to see.
pub(super) fn is_reader(f: &str) -> bool {
    matches!(f, "read" | "get" | "dequeue" | "drain" | "generate")
}

pub(super) fn is_write(f: &str) -> bool {
    matches!(f, "write" | "put" | "set")
}

pub(super) fn is_delete(f: &str) -> bool {
    matches!(f, "delete" | "del" | "remove")
}

pub(super) fn is_increment(f: &str) -> bool {
    among(f, "incr increment inc decr decrement dec")
}

pub(super) fn needs_argument(f: &str) -> bool {
    is_write(f)
        || matches!(
            f,
            "append" | "add" | "enqueue" | "broadcast" | "cas" | "transfer"
        )
}

/// Returns whether a workload has this function.
pub(super) fn is_known(f: &str) -> bool {
    let others = "acquire release txn send poll assign";
    is_reader(f) || needs_argument(f) || is_delete(f) || is_increment(f) || among(f, others)
}

/// Returns the meaning of the name in `--word NAME=WORD`, if that is an outcome.
fn meaning_of_name(name: &str) -> Option<Meaning> {
    match name {
        "nil" | "null" => Some(Meaning::Nil),
        name => usual_meaning(name),
    }
}

/// Returns whether the name in `--word NAME=WORD` is an outcome or a start, and not a function.
pub(super) fn is_outcome_name(name: &str) -> bool {
    meaning_of_name(name).is_some() || name == "invoke"
}

/// Returns the meaning of a usual word for an outcome.
pub(super) fn usual_meaning(word: &str) -> Option<Meaning> {
    match plain(word).as_str() {
        "fail" => Some(Meaning::Fail),
        word if among(word, SUCCESSES) => Some(Meaning::Ok),
        word if among(word, ERRORS) => Some(Meaning::Info),
        word if among(word, NO_VALUE) => Some(Meaning::Nil),
        _ => None,
    }
}

/// Returns the meaning of an HTTP status. 202 only promises to try.
pub(super) fn http_meaning(word: &str) -> Option<Meaning> {
    match word.split(' ').next()?.parse::<u16>().ok()? {
        200 | 201 | 204 => Some(Meaning::Ok),
        404 => Some(Meaning::Nil),
        400..600 => Some(Meaning::Info),
        _ => None,
    }
}

/// Returns the meaning that a part of a text suggests.
pub(super) fn meaning_of_part(text: &str) -> Option<Meaning> {
    let text = plain(text);
    let has = |parts: &str| parts.split(' ').any(|part| text.contains(part));
    if has(ERROR_PARTS) {
        Some(Meaning::Info)
    } else {
        has(NO_VALUE_PARTS).then_some(Meaning::MaybeNil)
    }
}

impl Named {
    /// Returns the function that a word stands for, or `None` if it cannot be one.
    pub(super) fn function(&self, word: &str) -> Option<String> {
        let word = word.trim_start_matches(':');
        let is_function = |name: &&str| !is_outcome_name(name);
        let name = match self.names_of(word).find(is_function) {
            Some(name) => name.to_owned(),
            None => {
                let is_name = word.starts_with(|c: char| c.is_alphabetic() || "/_".contains(c))
                    && word.len() <= 40
                    && !word.contains(char::is_whitespace)
                    && !among(word, "true false");
                is_name.then(|| word.to_lowercase())?
            }
        };
        Some(match plain(&name).as_str() {
            "r" => "read".to_owned(),
            "w" => "write".to_owned(),
            "compareandset" | "compareandswap" | "compareexchange" => "cas".to_owned(),
            "lock" => "acquire".to_owned(),
            "unlock" => "release".to_owned(),
            _ => name,
        })
    }

    /// Returns whether a word marks the start of an operation.
    pub(super) fn is_start(&self, word: &str) -> bool {
        let is_usual = |word: &str| among(&plain(word), STARTS);
        self.names_of(word).any(is_usual) || is_usual(word) && self.given_meaning(word).is_none()
    }

    /// Returns the outcome that the user gave to a word.
    pub(super) fn given_meaning(&self, word: &str) -> Option<Meaning> {
        self.names_of(word).find_map(meaning_of_name)
    }

    /// Returns the outcome that the user gave to a word, or else its usual one.
    pub(super) fn known_meaning(&self, word: &str) -> Option<Meaning> {
        self.given_meaning(word).or_else(|| usual_meaning(word))
    }

    /// Returns whether the user said that a word stands for no value.
    pub(super) fn is_nil(&self, word: &str) -> bool {
        self.names_of(word)
            .any(|name| meaning_of_name(name) == Some(Meaning::Nil))
    }

    /// Returns the meaning of a word in the field for outcomes.
    pub(super) fn outcome(&self, word: &str) -> Meaning {
        let known = self.known_meaning(word).or_else(|| http_meaning(word));
        known
            .or_else(|| meaning_of_part(word))
            .unwrap_or(match word {
                "true" => Meaning::Ok,
                "false" => Meaning::False,
                _ => Meaning::Unclear,
            })
    }

    /// Returns the meaning of a text in the field for errors.
    pub(super) fn error(&self, word: &str) -> Meaning {
        if let Some(given) = self.given_meaning(word) {
            return given;
        }
        if word == "-" || among(&plain(word), "ok success none nil null nan na noerror") {
            return Meaning::Ok;
        }
        let usual = usual_meaning(word).filter(|meaning| *meaning == Meaning::Nil);
        let known = usual.or_else(|| http_meaning(word));
        known
            .or_else(|| meaning_of_part(word))
            .unwrap_or(Meaning::Info)
    }
}

/// Lists the first few of some names, and the number of the others.
pub(in crate::history) fn some_of(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    const SHOWN: usize = 20;
    let mut names = names.into_iter();
    let shown = names.by_ref().take(SHOWN);
    let shown: Vec<String> = shown
        .map(|name| name.as_ref().replace(char::is_control, " "))
        .collect();
    match names.count() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}
