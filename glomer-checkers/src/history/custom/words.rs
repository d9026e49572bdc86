//! The words of custom logs: those for operations, and those for outcomes.

use std::borrow::Cow;

use glomer_checkers_core::edn::Edn;
use wildmatch::WildMatchPattern;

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
    /// The word is not known, but stands in a field for errors.
    UnclearError,
    Fail,
    /// The key has no value.
    Nil,
}

/// The name of entries that are not operations.
pub(super) const FAULT: &str = "fault";

/// The empty values that a write may expect, as `--word` names them.
pub(super) const EMPTY: &str = r#"null 0 false "" [] {}"#;

pub(super) const STARTS: &str =
    "invoke invoked invocation call called start started begin began request req sent";
const SUCCESSES: &str = "ok return returned response success succeeded complete completed done end \
                         ended finish finished reply committed";
const ERRORS: &str = "info err error failed failure timeout timedout unknown indeterminate";
/// Errors that name a cause, and say nothing about a value or an effect.
const CAUSES: &str = "requesttimeout requesttimedout iotimeout deadlineexceeded contextdeadlineexceeded \
    connectionrefused connectionreset connectionresetbypeer connectionclosed brokenpipe eof canceled \
    cancelled contextcanceled unavailable unreachable notleader noleader errwrongleader errmaybe \
    serviceunavailable gatewaytimeout badgateway internalservererror";
const NO_VALUE: &str = "notfound keynotfound nosuchkey nokey errnokey keydoesnotexist empty";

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

/// Returns whether a string may be a word or a sentence, and not a number or an identifier.
pub(super) fn is_phrase(text: &str) -> bool {
    text.contains(' ') || !text.contains(|c: char| c.is_ascii_digit())
}

/// Returns a word as an option can name it.
pub(super) fn tidy(word: &str) -> String {
    word.replace(char::is_control, " ").trim().to_owned()
}

/// Returns whether a value is one that programs write for nothing.
pub(in crate::history) fn is_blank(value: &Edn) -> bool {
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
pub(super) fn meaning_of_name(name: &str) -> Option<Meaning> {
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
        "errversion" => Some(Meaning::Declined),
        word if among(word, SUCCESSES) || is_acknowledgement(word) => Some(Meaning::Ok),
        word if among(word, ERRORS) || among(word, CAUSES) => Some(Meaning::Info),
        word if among(word, NO_VALUE) => Some(Meaning::Nil),
        _ => None,
    }
}

/// Returns whether a word is a function with its success, as `read_ok` and `WriteSuccess` are.
fn is_acknowledgement(word: &str) -> bool {
    let f = word.strip_suffix("ok").or(word.strip_suffix("success"));
    f.is_some_and(is_known)
}

/// Returns whether a flag with this name marks an error, as in `"timeout": true`.
pub(super) fn is_error_flag(key: &str) -> bool {
    among(&plain(key), ERRORS)
}

/// Returns the meaning of an HTTP status, alone or with a known word that agrees. 202 (Accepted) does
/// not guarantee an effect.
pub(super) fn http_meaning(word: &str) -> Option<Meaning> {
    let (code, phrase) = word.split_once(' ').unwrap_or((word, ""));
    let meaning = match code.parse::<u16>().ok()? {
        200 | 201 | 204 => Meaning::Ok,
        404 => Meaning::Nil,
        400..600 => Meaning::Info,
        _ => return None,
    };
    (phrase.is_empty() || usual_meaning(phrase) == Some(meaning)).then_some(meaning)
}

/// Returns whether a word is the given one, in which `*` stands for any text. Without a letter, `*`
/// stands for itself, because logs use it as a word, too.
pub(super) fn matches(given: &str, word: &str) -> bool {
    // `?` is no wildcard, and words have no control characters.
    let is_pattern = given.contains('*') && given.contains(char::is_alphabetic);
    given == word || is_pattern && WildMatchPattern::<'*', '\0'>::new(given).matches(word)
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

/// Returns whether a word is one of those in a list, which spaces separate.
pub(super) fn among(word: &str, list: &str) -> bool {
    list.split(' ').any(|other| other == word)
}

/// Returns a name without case and punctuation.
pub(super) fn plain(name: &str) -> String {
    let letters = name.chars().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}
