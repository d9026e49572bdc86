//! Finds the operations, processes and times in a string without a phrase: a line of a user's checker, a warning or
//! an error. No other code searches a sentence for them.

use super::phrase::{Form, Part, Phrase};

impl Phrase {
    /// Finds `operation 4`, `process 1` and `0.118 s` in a string, but not in quoted values.
    pub fn parse(text: &str) -> Phrase {
        let mut parts = Vec::new();
        let mut copied = 0;
        let mut depth = 0;
        let mut in_string = false;
        let mut is_escaped = false;
        let mut previous = ' ';
        for (at, c) in text.char_indices() {
            match c {
                _ if std::mem::take(&mut is_escaped) => {}
                '\\' => is_escaped = true,
                '"' => in_string = !in_string,
                '\n' => (in_string, depth) = (false, 0),
                '(' => depth += 1,
                ')' => depth -= 1,
                _ if in_string || at < copied || !" (\n".contains(previous) => {}
                _ => {
                    if let Some((length, part)) = reference(&text[at..], depth > 0) {
                        parts.extend(Phrase::from(&text[copied..at]).0);
                        parts.push(part);
                        copied = at + length;
                    }
                }
            }
            previous = c;
        }
        parts.extend(Phrase::from(&text[copied..]).0);
        Phrase(parts)
    }
}

/// Returns the reference at the start of a string, and its length.
fn reference(text: &str, is_aside: bool) -> Option<(usize, Part)> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let (word, rest) = text.split_once(' ')?;
    let number = &rest[..digits(rest)];
    let part = match word {
        "Operation" => Part::Operation(number.parse().ok()?, Form::Start),
        "operation" if is_aside => Part::Operation(number.parse().ok()?, Form::Aside),
        "operation" => Part::Operation(number.parse().ok()?, Form::Within),
        "process" => Part::Process(number.parse().ok()?),
        _ => {
            let (seconds, fraction) = word.split_once('.')?;
            let is_time =
                digits(seconds) == seconds.len() && digits(fraction) == 3 && fraction.len() == 3;
            let ends = !rest.strip_prefix('s')?.starts_with(char::is_alphanumeric);
            (is_time && ends).then(|| Part::Time(format!("{word} s")))?
        }
    };
    // A number with leading zeros would change its text.
    let written = part.to_string();
    text.starts_with(&written).then_some((written.len(), part))
}
