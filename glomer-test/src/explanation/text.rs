//! Formats times, and breaks text into lines of a terminal.

/// Nodes start before the clock of the history does. For a reader, that is the beginning of the run.
pub(crate) fn seconds(ns: i64) -> String {
    format!("{:.3} s", ns.max(0) as f64 / 1e9)
}

/// Returns the number of columns that text takes in a terminal.
pub fn columns(text: &str) -> usize {
    unicode_width::UnicodeWidthStr::width(text)
}

/// Returns the number of rows that a string takes in a terminal of this width, which wraps long
/// lines.
pub(crate) fn rows(text: &str, width: usize) -> usize {
    let rows = |line| columns(line).div_ceil(width.max(1)).max(1);
    text.lines().map(rows).sum()
}

/// Further indentation of the second and later lines of a broken one.
const INDENT: usize = 2;

/// Breaks a line that is wider than `width`, as [`wrap`] does. `end` follows each part but the last.
pub fn broken(line: &str, width: usize, behind: &[char], end: &str) -> String {
    if columns(line) <= width {
        return line.to_owned();
    }
    let words = line.trim_start_matches(' ');
    let indent = &line[..line.len() - words.len()];
    let room = width.saturating_sub(indent.len() + INDENT + end.len());
    indent.to_owned() + &wrap(words, room, behind).join(&format!("{end}\n{indent}{:INDENT$}", ""))
}

/// Breaks text into lines of at most `width` columns, only after one of the characters in `behind`.
/// A word without such a character stays whole, even if it is wider.
pub fn wrap<'t>(text: &'t str, width: usize, behind: &[char]) -> Vec<&'t str> {
    let mut lines = Vec::new();
    let mut start = 0;
    let mut end = 0;
    for word in text.split_inclusive(behind) {
        let next = end + word.len();
        if start < end && columns(text[start..next].trim_end()) > width {
            lines.push(text[start..end].trim_end());
            start = end;
        }
        end = next;
    }
    lines.push(&text[start..]);
    lines
}

/// Shortens the lines of a node's output. It keeps both ends, since a crash report has its error at either.
pub(crate) fn without_middle_lines(mut lines: Vec<String>) -> Vec<String> {
    const AT_EACH_END: usize = 6;
    if lines.len() > 2 * AT_EACH_END + 1 {
        lines.splice(AT_EACH_END..lines.len() - AT_EACH_END, ["…".to_owned()]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_end_behind_a_word() {
        let text = "n1 sent it to n2";
        assert_eq!(wrap(text, 10, &[' ']), ["n1 sent it", "to n2"]);
        assert_eq!(wrap(text, 2, &[' ']), ["n1", "sent", "it", "to", "n2"]);
        assert_eq!(wrap(text, 16, &[' ']), [text]);
        assert_eq!(wrap("[1,2,3]", 4, &[' ', ',']), ["[1,", "2,3]"]);
        assert_eq!(wrap("日本 語", 6, &[' ']), ["日本", "語"]);
        assert_eq!(wrap("", 4, &[' ']), [""]);
    }
}
