//! The words and figures of verdicts and of errors.

use crate::edn::Edn;

/// The tag of a history entry in results.
pub(crate) const ENTRY: &str = "jepsen.history.Op";

/// Returns the text with a capital first letter.
pub fn capital(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string());
    first.unwrap_or_default() + letters.as_str()
}

/// Returns a count with its noun: `1 read`, `2 reads`.
pub fn counted(count: usize, singular: &str) -> String {
    match count {
        1 => format!("1 {singular}"),
        _ => format!("{count} {singular}s"),
    }
}

/// Returns the names as a list in a sentence: `n0`, `n0 and n1`, `n0, n1 and n2`.
pub fn listed(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [one] => (*one).to_owned(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// Returns the sentence for a check that is not exact, or that gave up.
pub(crate) fn not_proved(claim: &str, reason: &str) -> String {
    format!("the checker found no anomaly, but did not prove that {claim}: {reason}")
}

/// Replaces each number in a string with `#`.
pub fn without_numbers(text: &str) -> String {
    let mut plain = String::new();
    for c in text.chars() {
        if !c.is_ascii_digit() {
            plain.push(c);
        } else if !plain.ends_with('#') {
            plain.push('#');
        }
    }
    plain
}

/// Returns a reference to the history entry with this index, for use in a figure. Results show the
/// whole entry.
pub fn entry(index: usize) -> Edn {
    Edn::Tagged(ENTRY.to_owned(), Box::new(index.into()))
}

/// Like [`entry`], but results show the entry with the function `f` instead of its own.
pub fn entry_as(index: usize, f: &str) -> Edn {
    Edn::Tagged(
        ENTRY.to_owned(),
        Box::new(Edn::vector([Edn::from(index), f.into()])),
    )
}

/// Returns the index of the history entry that a figure refers to.
pub fn entry_index(figure: &Edn) -> Option<usize> {
    match figure {
        Edn::Tagged(tag, index) if tag == ENTRY => usize::try_from(index.as_int()?).ok(),
        _ => None,
    }
}

/// Returns the error for a function that is not one of `known`.
pub fn unknown(f: &str, known: &[&str]) -> String {
    format!(
        "unknown operation `{f}`, expected one of: {}",
        known.join(", ")
    )
}

/// Keeps the first `max` characters of a string, and appends `…` if it had more.
pub fn shortened(text: &str, max: usize) -> String {
    match text.char_indices().nth(max) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
