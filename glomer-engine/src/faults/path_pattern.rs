//! The patterns by which a schedule names files: a series such as `wal-*`, or a shape such as `?{8}.tmp`.

/// A longer extension may be the random part of a name, as in `log.XXXXXX`.
const MAX_EXTENSION: usize = 4;

/// A shape keeps these characters. Any other may be random, such as the hyphen of URL-safe Base64.
const SEPARATORS: [char; 2] = ['/', '.'];

/// Replaces each word from its first digit on by `*`, so that all segments of a log are alike.
pub(crate) fn series(path: &str) -> String {
    let mut pattern = String::new();
    let mut rest = path;
    while let Some(start) = rest.find(|letter: char| letter.is_ascii_digit()) {
        pattern += &rest[..start];
        pattern.push('*');
        rest = rest[start..].trim_start_matches(|letter: char| letter.is_ascii_alphanumeric());
    }
    pattern + rest
}

/// Replaces all that may be random in a path by its length, so `tmp/x7-b.sst` becomes `?{3}/?{4}.sst`. The names from
/// one template keep one shape, and those from two mostly differ.
pub(crate) fn shape(path: &str) -> String {
    let extension = path.rfind('.').map(|dot| &path[dot..]).filter(|extension| {
        let letters = &extension[1..];
        letters.len() <= MAX_EXTENSION && letters.bytes().all(|letter| letter.is_ascii_alphabetic())
    });
    let extension = extension.unwrap_or_default();

    let mut pattern = String::new();
    for part in path[..path.len() - extension.len()].split_inclusive(SEPARATORS) {
        let name = part.trim_end_matches(SEPARATORS);
        if !name.is_empty() {
            pattern += &format!("?{{{}}}", name.chars().count());
        }
        pattern += &part[name.len()..];
    }
    pattern + extension
}

pub(crate) fn is_shape(pattern: &str) -> bool {
    pattern.contains("?{")
}

/// Returns the pattern that a schedule means by this string. A path stands for its series.
pub(crate) fn parse(text: &str) -> String {
    if is_shape(text) {
        text.to_owned()
    } else {
        series(text)
    }
}

pub(crate) fn matches(pattern: &str, path: &str) -> bool {
    pattern == series(path) || pattern == shape(path) || matches_by_letter(pattern, path)
}

/// Stored schedules may have a `?` for each letter, digit or underscore. If it also matched a hyphen, their kills
/// would land at other steps.
fn matches_by_letter(pattern: &str, path: &str) -> bool {
    let fits = |(sign, letter): (char, char)| {
        sign == letter || sign == '?' && (letter.is_ascii_alphanumeric() || letter == '_')
    };
    pattern.chars().count() == path.chars().count() && pattern.chars().zip(path.chars()).all(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_pattern_matches_only_its_paths() {
        for (stored, path, other) in [
            ("wal-*", "wal-07f", "wal-old"),
            ("wal-3", "wal-12", "log-3"),
            ("????.tmp", "a_7Z.tmp", "a-7Z.tmp"),
            ("?-??.tmp", "a-7Z.tmp", "a_7Z.tmp"),
            ("?{4}.tmp", "a-7Z.tmp", "a-7Z.log"),
            ("?{3}/.?{4}", "tmp/.a+7=", "tmp/.a+7"),
        ] {
            assert!(matches(&parse(stored), path), "{stored}");
            assert!(!matches(&parse(stored), other), "{stored}");
        }
    }
}
