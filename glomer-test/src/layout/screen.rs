//! Keeps what went wrong on the last screen, without cutting a remedy or a row of a trail.

use glomer_checkers_core::internal::shortened;

use crate::explanation::wrap::{columns, wrap};

const ROWS: usize = 24;
const COLUMNS: usize = 80;
/// The columns that a broken line loses to its indentation, or a command to its backslash.
const MARGIN: usize = 4;
/// Maximum number of characters of a line, such as that of an assertion on two large values.
const MAX_LINE: usize = 2_000;
/// Maximum number of characters of a repeated headline.
const MAX_HEADLINE: usize = 200;

/// Returns the end of a failure. `why` has the reasons and the trails, `ways` has the last lines, and `rows_below`
/// further rows follow. If the start of `why` would scroll off the screen, its headline comes again before the ways.
pub(super) fn end(why: &str, ways: &str, rows_below: usize) -> String {
    let lines = why.lines().map(|line| shortened(line, MAX_LINE) + "\n");
    let mut text: String = lines.collect();
    if rows(&text) + rows(ways) + rows_below > ROWS {
        let first = why.lines().next().unwrap_or_default();
        let headline = first.strip_prefix("Why: ").unwrap_or(first);
        text += &format!("Why, in short: {}\n", shortened(headline, MAX_HEADLINE));
    }
    text + ways
}

/// Returns the rows that a string takes, whether its lines break behind words or at the edge.
fn rows(text: &str) -> usize {
    let of_line = |line: &str| {
        if columns(line) <= COLUMNS {
            return 1;
        }
        let words = line.trim_start();
        let room = COLUMNS
            .saturating_sub(MARGIN + line.len() - words.len())
            .max(1);
        let parts = wrap(words, room, &[' ']).into_iter();
        parts.map(|part| columns(part).div_ceil(room).max(1)).sum()
    };
    text.lines().map(of_line).sum()
}
