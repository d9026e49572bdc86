//! Decides by which pattern a kill waits for a file.
//!
//! A kill must not wait for a random name: no later step has it, and neither has a run of an edited node. The spelling
//! of one name does not tell, but its [series] does. A series is *fixed* if it has several files, and their names differ
//! at most in digits. Any other file is known only by its [shape].
//!
//! Two kinds of random names pass for fixed: that of a file from a node's first start, and one such as `x7fk-1`, in
//! which a counter follows the random part. If an edit of the node changes such a name, a replay never reaches its
//! crash point.

use std::collections::BTreeMap;

use crate::faults::path_pattern::{series, shape};

/// At this number, the series with only one file are forgotten.
const MAX_SERIES: usize = 2_000;

/// The names that nodes have given to files and folders, by their series.
#[derive(Default)]
pub(super) struct FileNames(BTreeMap<String, Series>);

struct Series {
    /// The path of the first file, without its digits.
    letters: String,
    naming: Naming,
}

#[derive(Clone, Copy, PartialEq)]
enum Naming {
    Unknown,
    Fixed,
    Random,
}

impl FileNames {
    /// Notes that a file has got this path.
    ///
    /// The files of a node's first start are its lasting ones, such as a database beside its journal, so one of them is
    /// enough to fix a series.
    pub(super) fn note(&mut self, path: &str, is_first_start: bool) {
        let key = series(path);
        let letters = path.replace(|letter: char| letter.is_ascii_digit(), "");
        if let Some(known) = self.0.get_mut(&key) {
            if known.letters != letters {
                known.naming = Naming::Random;
            } else if known.naming == Naming::Unknown {
                known.naming = Naming::Fixed;
            }
            return;
        }

        if self.0.len() == MAX_SERIES {
            self.0.retain(|_, known| known.naming != Naming::Unknown);
        }
        if self.0.len() < MAX_SERIES {
            let naming = if is_first_start {
                Naming::Fixed
            } else {
                Naming::Unknown
            };
            self.0.insert(key, Series { letters, naming });
        }
    }

    pub(super) fn pattern(&self, path: &str) -> String {
        let key = series(path);
        match self.0.get(&key) {
            Some(known) if known.naming == Naming::Fixed => key,
            _ => shape(path),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use glomer_runtime::Rng;

    use super::*;

    const BASE_62: &str = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /// Returns the pattern of each path, right after its file was created.
    fn patterns(paths: impl IntoIterator<Item = String>) -> Vec<String> {
        let mut names = FileNames::default();
        let patterns = paths.into_iter().map(|path| {
            names.note(&path, false);
            names.pattern(&path)
        });
        patterns.collect()
    }

    #[test]
    fn the_random_names_of_a_template_share_one_pattern() {
        let hex = &BASE_62[..16];
        let url_safe = &format!("{BASE_62}-_");
        let crockford = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
        let rng = Rng::seeded(0);
        for (style, template, alphabet, expected) in [
            ("mkstemp", "log.######", BASE_62, "?{3}.?{6}"),
            ("UUID", "########-####-4###-a###-############", hex, "?{36}"),
            ("ULID", "01JA2B3C4D################", crockford, "?{26}"),
            ("nanoid", "#####################.tmp", url_safe, "?{21}.tmp"),
            ("Base64", "tmp/###########=", url_safe, "?{3}/?{12}"),
            ("hex", "########.tmp", hex, "?{8}.tmp"),
            ("decimal", "set#########", &BASE_62[..10], "set*"),
        ] {
            let fill = |sign| match sign {
                '#' => char::from(alphabet.as_bytes()[rng.below(alphabet.len() as u64) as usize]),
                _ => sign,
            };
            let mut others = patterns((0..300).map(|_| template.chars().map(fill).collect()));
            others.retain(|pattern| pattern != expected);
            // The first two files of a series may have the same letters by chance.
            assert!(others.len() <= 3, "{style}: {others:?}");
        }
    }

    #[test]
    fn fixed_names_of_one_shape_stay_apart() {
        let round = |number| {
            [
                format!("wal-{number}"),
                format!("idx-{number}"),
                "state".to_owned(),
            ]
        };
        let patterns = patterns((8..12).flat_map(round));
        assert_eq!(patterns[..3], ["?{5}"; 3]);
        let later: BTreeSet<&str> = patterns[3..].iter().map(String::as_str).collect();
        assert_eq!(later, ["wal-*", "idx-*", "state"].into());
        assert_eq!(FileNames::default().pattern("."), ".");
    }

    #[test]
    fn other_letters_show_that_a_series_is_random() {
        let paths = ["e123", "e456", "e7a8", "e901"].map(str::to_owned);
        assert_eq!(patterns(paths), ["?{4}", "e*", "?{4}", "?{4}"]);
    }
}
