//! Stores the bodies of messages. If a body resembles an earlier one, such as two reads of a
//! growing set, only the differences are stored.

use std::collections::HashMap;
use std::sync::Arc;

use memchr::memmem;
use serde::Serialize;

/// Minimum length for which this is worthwhile.
const SHORTEST: usize = 200;
/// Number of characters at the start of a body that identify its type.
const BEGINNING: usize = 20;
/// After a difference, this number of equal characters shows where the bodies continue in the same
/// way.
const ALIKE: usize = 12;
/// Limits of the search for them: the number of characters, and the number of offsets in the
/// earlier body.
const WINDOW: usize = 4_096;
const MAX_OFFSETS: usize = 8;
/// Separates the texts of a body.
pub(in crate::report) const BETWEEN: char = '\u{1}';

/// The common parts of a body and an earlier one. The first number is the index of the earlier
/// message. Two more numbers are the lengths of equal parts at the start and at the end, around one
/// text. Further numbers are the offsets and lengths of several parts, with a string between each.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Resembling(Vec<usize>);

/// The sender of a message, and the start of its body.
type Kind = (Arc<str>, [u8; BEGINNING]);

/// The bodies of a part of the diagram.
#[derive(Default)]
pub(super) struct Bodies {
    /// The stored texts, one body per line.
    pub(super) lines: String,
    /// Number of bodies.
    count: usize,
    /// The last long body of each sender and type, with its index.
    last: HashMap<Kind, (usize, Arc<str>)>,
    /// Total size of the texts in bytes.
    pub(super) bytes: usize,
}

impl Bodies {
    /// Adds the body of the next message. A line break in JSON becomes a space.
    pub(super) fn add(&mut self, src: &Arc<str>, body: &Arc<str>) -> Option<Resembling> {
        let (texts, resembling) = self.differing(src, body);
        if self.count > 0 {
            self.lines.push('\n');
        }
        for (index, text) in texts.iter().enumerate() {
            if index > 0 {
                self.lines.push(BETWEEN);
            }
            self.bytes += text.len();
            let mut lines = text.split('\n');
            self.lines.extend(lines.next());
            self.lines.extend(lines.flat_map(|line| [" ", line]));
        }
        self.count += 1;
        resembling
    }

    fn differing<'a>(
        &mut self,
        src: &Arc<str>,
        body: &'a Arc<str>,
    ) -> (Vec<&'a str>, Option<Resembling>) {
        // The script counts in units of UTF-16.
        if body.len() < SHORTEST || !body.is_ascii() {
            return (vec![body], None);
        }
        let kind = body.as_bytes().first_chunk().copied().unwrap_or_default();
        let last = (self.count, body.clone());
        let Some((index, other)) = self.last.insert((src.clone(), kind), last) else {
            return (vec![body], None);
        };
        let begin = same(body, &other);
        let rest = &body[begin..];
        let others = &other[begin..];
        let end = equal_length(rest, others, |text, length| &text[text.len() - length..]);
        let end = rest[rest.len() - end..].trim_start_matches(is_word).len();
        let mut rest = &rest[..rest.len() - end];
        if rest.len() < SHORTEST {
            return (vec![rest], Some(Resembling(vec![index, begin, end])));
        }
        let mut others = &others[..others.len() - end];
        let mut numbers = vec![index, 0, begin];
        let mut texts = Vec::new();
        while let Some((text, skipped)) = next_alike(rest, others) {
            texts.push(&rest[..text]);
            rest = &rest[text..];
            others = &others[skipped..];
            let length = same(rest, others);
            numbers.extend([other.len() - end - others.len(), length]);
            rest = &rest[length..];
            others = &others[length..];
        }
        texts.push(rest);
        numbers.extend([other.len() - end, end]);
        (texts, Some(Resembling(numbers)))
    }
}

/// Returns the number of equal characters at the start of two texts. Words and numbers stay whole,
/// so that a search finds them in the stored texts.
fn same(one: &str, other: &str) -> usize {
    let same = equal_length(one, other, |text, length| &text[..length]);
    one[..same].trim_end_matches(is_word).len()
}

/// Returns the greatest length at which `part`, the start or the end, of two texts is equal. This crate is not
/// optimised, so a binary search with whole slices is much faster than a loop over bytes.
fn equal_length(one: &str, other: &str, part: fn(&[u8], usize) -> &[u8]) -> usize {
    let mut low = 0;
    let mut high = one.len().min(other.len());
    while low < high {
        let length = (low + high).div_ceil(2);
        if part(one.as_bytes(), length) == part(other.as_bytes(), length) {
            low = length;
        } else {
            high = length - 1;
        }
    }
    low
}

/// Returns the offsets at which two strings with different starts match again. Such an offset is at
/// the end of a word or number.
fn next_alike(one: &str, other: &str) -> Option<(usize, usize)> {
    let window = &one.as_bytes()[..one.len().min(WINDOW)];
    let bytes = other.bytes().enumerate();
    let ends = bytes.filter(|(_, byte)| !is_word(char::from(*byte)));
    let mut ends = ends.map(|(offset, _)| offset).take(MAX_OFFSETS);
    ends.find_map(|offset| {
        let alike = other.as_bytes().get(offset..offset + ALIKE)?;
        Some((memmem::find(window, alike)?, offset))
    })
}

/// Returns whether a character may be part of a word or number.
fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_-.".contains(c)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the body that the script reads from the stored texts.
    fn whole(other: &str, Resembling(numbers): &Resembling, texts: &[&str]) -> String {
        if let [_, begin, end] = numbers[..] {
            return [&other[..begin], texts[0], &other[other.len() - end..]].concat();
        }
        let copies = numbers[1..].chunks(2).enumerate();
        let parts = copies.flat_map(|(index, copy)| {
            let text = texts.get(index).copied().unwrap_or_default();
            [&other[copy[0]..copy[0] + copy[1]], text]
        });
        parts.collect()
    }

    #[test]
    fn only_what_differs_is_written_and_numbers_stay_whole() {
        // Values in the order of the nodes that brought them. Each read has new values at several
        // places.
        let read = |count: u64| {
            let of = |node: u64| (0..count).map(move |number| 1_000 * node + 7 * number);
            let values: Vec<u64> = (1..5).flat_map(of).collect();
            format!(r#"{{"type":"read_ok","messages":{values:?},"in_reply_to":{count}}}"#)
        };
        let reads: Vec<Arc<str>> = [90, 91, 93, 110, 40].map(|size| read(size).into()).into();
        let mut bodies = Bodies::default();
        let src = "n0".into();
        assert_eq!(bodies.add(&src, &reads[0]), None);
        for (index, pair) in reads.windows(2).enumerate() {
            let resembling = bodies.add(&src, &pair[1]).unwrap();
            let texts = bodies.lines.lines().nth(index + 1).unwrap();
            let texts: Vec<&str> = texts.split(BETWEEN).collect();
            assert_eq!(whole(&pair[0], &resembling, &texts), *pair[1]);
            let written: usize = texts.iter().map(|text| text.len()).sum();
            assert!(index > 1 || written < 100, "{written}: {texts:?}");
            let has = |text: &str| texts.iter().any(|stored| stored.contains(text));
            assert!(index > 0 || has("1630") && has("4630"), "{texts:?}");
        }
    }
}
