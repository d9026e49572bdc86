//! Fits the failure of a test on one screen.

use std::env;

use crate::explanation::wrap;
use crate::results::tested::WIDTH;

/// Number of rows of a screen, without the two with which a panic starts.
const ROWS: usize = 38;

/// Maximum number of rows that one line may take in truncated output.
const ROWS_OF_A_LINE: usize = 3;

/// The last line of truncated output.
const TRUNCATED: &str = "… The command below prints the rest.\n";

/// The room for a failure.
#[derive(Clone, Copy)]
pub(super) struct Screen {
    /// Whether the user reproduces a single seed, and so gets all of its failure.
    pub(super) is_endless: bool,
}

impl Screen {
    pub(super) fn new() -> Screen {
        Screen {
            is_endless: env::var_os("GLOMER_SEED").is_some(),
        }
    }

    /// Returns the number of rows that these strings leave.
    pub(super) fn room(self, texts: &[&str]) -> usize {
        ROWS.saturating_sub(texts.iter().copied().map(rows).sum())
    }

    /// Truncates a string to this number of rows: first its long lines, and then its end.
    pub(super) fn truncate(self, text: &str, max: usize) -> String {
        if self.is_endless || rows(text) <= max {
            return text.to_owned();
        }
        let mut kept = String::new();
        let mut room = max.saturating_sub(rows(TRUNCATED));
        for line in text.lines() {
            if room == 0 {
                break;
            }
            let length = ROWS_OF_A_LINE.min(room) * WIDTH;
            let line = if line.chars().count() > length {
                line.chars().take(length - 1).chain(['…', '\n']).collect()
            } else {
                format!("{line}\n")
            };
            room -= rows(&line);
            kept += &line;
        }
        kept + TRUNCATED
    }
}

fn rows(text: &str) -> usize {
    wrap::rows(text, WIDTH)
}
