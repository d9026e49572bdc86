//! Prepares text from elsewhere for plots and pages.

use std::borrow::Cow;
use std::fmt::{self, Display, Write};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// Replaces the characters that XML cannot contain, not even escaped (XML 1.0, production 2).
pub(super) fn printable(text: &str) -> Cow<'_, str> {
    let forbidden = |c: char| matches!(c, '\0'..'\t' | '\u{b}' | '\u{c}' | '\u{e}'..' ' | '\u{fffe}' | '\u{ffff}');
    if text.contains(forbidden) {
        text.replace(forbidden, "\u{fffd}").into()
    } else {
        text.into()
    }
}

/// Returns a path as the address of a link. Names of nodes and runs may have characters such as `#`.
pub(crate) fn address(path: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'/')
        .remove(b'.')
        .remove(b'-')
        .remove(b'_')
        .remove(b'+');
    utf8_percent_encode(path, ENCODED).to_string()
}

/// Truncates `text` to `max_chars` characters. Unlike in terminal output, the closing `…` counts
/// towards the limit.
pub(super) fn shorten(text: &str, max_chars: usize) -> Cow<'_, str> {
    match text.char_indices().nth(max_chars) {
        None => text.into(),
        Some(_) => {
            let kept = text
                .char_indices()
                .nth(max_chars.saturating_sub(1))
                .map_or(0, |(i, _)| i);
            format!("{}…", &text[..kept]).into()
        }
    }
}

/// Returns the start of a value like [`shorten`], and does not format the rest of a large value.
pub(super) fn excerpt(value: &impl Display, max_chars: usize) -> String {
    /// A buffer, and the length in bytes after which it aborts the formatting.
    struct Start(String, usize);

    impl Write for Start {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0.push_str(text);
            (self.0.len() <= self.1).ok_or(fmt::Error)
        }
    }

    // A character has at most four bytes.
    let mut start = Start(String::new(), 4 * max_chars);
    let _ = write!(start, "{value}");
    shorten(&start.0, max_chars).into_owned()
}

/// Formats a count with separators: `1,234,567`.
pub(super) fn count(n: usize) -> String {
    thousands::Separable::separate_with_commas(&n)
}

/// Formats a time in ns with a suitable unit.
pub(super) fn duration(ns: i64) -> String {
    let ms = ns as f64 / 1e6;
    match ms.abs() {
        0.0 => "0 ms".to_string(),
        size if size < 1.0 => format!("{ms:.3} ms"),
        size if size < 10.0 => format!("{ms:.2} ms"),
        size if size < 1000.0 => format!("{ms:.1} ms"),
        _ => format!("{:.3} s", ms / 1000.0),
    }
}

/// Formats a time of a run in ns. The clock of a run starts with its first operation.
pub(super) fn moment(ns: i64) -> String {
    match ns {
        ..0 => "start-up".to_owned(),
        _ => duration(ns),
    }
}
