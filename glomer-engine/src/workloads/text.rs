//! Truncates lines and messages for display.

use glomer_checkers_core::edn::Edn;

/// Returns a body as printable JSON, shortened if it is long.
pub(crate) fn json_text(body: &Edn) -> String {
    let text = serde_json::to_string(body).unwrap_or_else(|_| body.to_string());
    excerpt(text.as_bytes())
}

/// Returns a line without control characters, shortened if it is long.
pub fn excerpt(line: &[u8]) -> String {
    const SHOWN: usize = 400;
    let text = String::from_utf8_lossy(&line[..line.len().min(4 * SHOWN)]);
    let clean: String = text
        .chars()
        .map(|c| {
            let shows = !c.is_control() && c != '\u{feff}';
            if shows { c } else { '·' }
        })
        .take(SHOWN)
        .collect();
    if clean.len() < line.len() && clean.chars().count() == SHOWN {
        format!("{clean}…")
    } else {
        clean
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lines_are_truncated() {
        assert_eq!(excerpt(&[b'x'; 10_000]).chars().count(), 401);
        assert_eq!(excerpt("é".repeat(300).as_bytes()).chars().count(), 300);
    }
}
