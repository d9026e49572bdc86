//! Keeps text from acting on a terminal. Nodes and stored runs can put any character into what Glomer prints.

use std::fmt::Write;

/// Removes colors, which loggers often add, and escapes all other control characters except line feeds and tabs.
///
/// The escapes are those of JSON and EDN, so printed results keep their values.
pub fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(next) = rest.next() {
        if !next.is_control() && !reorders_text(next) || matches!(next, '\n' | '\t') {
            shown.push(next);
        } else if next == '\x1b'
            && let Some(after) = after_color(rest.as_str())
        {
            rest = after.chars();
        } else {
            let _ = write!(shown, "\\u{:04x}", u32::from(next));
        }
    }
    shown
}

/// Returns whether a character overrides or isolates the writing direction.
fn reorders_text(character: char) -> bool {
    matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Skips the rest of a color sequence, such as `[1;31m`.
fn after_color(text: &str) -> Option<&str> {
    text.strip_prefix('[')?
        .trim_start_matches(|c: char| c.is_ascii_digit() || c == ';')
        .strip_prefix('m')
}

/// Quotes a string as one shell word.
pub(crate) fn quoted(text: &str) -> String {
    shlex::Quoter::new()
        .allow_nul(true)
        .quote(text)
        .expect("only NUL cannot be quoted")
        .into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colors_vanish_and_a_truncated_sequence_hides_nothing() {
        assert_eq!(printable("\x1b[1;31mred\x1b[m\t►\n"), "red\t►\n");
        assert_eq!(printable("\x1b[3… more\r"), r"\u001b[3… more\u000d");
    }

    #[test]
    fn no_character_reverses_a_line() {
        assert_eq!(printable("a\u{202e}b"), r"a\u202eb");
    }

    #[test]
    fn json_keeps_its_value() {
        let value = String::from_iter('\0'..='\u{ff}') + "\x1b[1m";
        let shown = printable(&serde_json::to_string(&value).unwrap());
        assert!(!shown.contains(char::is_control), "{shown:?}");
        assert_eq!(serde_json::from_str::<String>(&shown).unwrap(), value);
    }
}
