//! Finds the fields of a state that hold a marker. The state is the text of `Debug`, or JSON.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::message::is_client;

/// Maximum number of names in the path of a field.
const MAX_DEPTH: usize = 4;
/// Maximum number of fields with a marker. The rest of the state counts as truncated.
const MAX_FIELDS: usize = 64;
/// A longer name is data.
const MAX_NAME_BYTES: usize = 64;

/// Where a node holds a marker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Holdings {
    /// The number of copies in each field, by a path such as `raft.log` or `outbox["n2"]`. The path ends at
    /// the first collection whose keys are no names, and is empty for a state without named fields.
    pub fields: BTreeMap<String, usize>,
    /// The number of copies that the node has written to its disk.
    pub disk: usize,
    /// Whether the end of the state is unknown, and may have more copies.
    pub is_truncated: bool,
}

impl Holdings {
    /// Searches the text of a state for a marker.
    pub fn in_state(state: &str, is_truncated: bool, marker: &str) -> Holdings {
        let mut holdings = Holdings {
            is_truncated,
            ..Holdings::default()
        };
        let mut cursor = Cursor {
            text: state,
            ..Cursor::default()
        };
        for offset in occurrences(state, marker) {
            if holdings.fields.len() == MAX_FIELDS {
                holdings.is_truncated = true;
                break;
            }
            cursor.advance_to(offset);
            *holdings.fields.entry(cursor.path()).or_default() += 1;
        }
        holdings
    }

    /// Returns whether the marker was seen neither in the state nor on the disk.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty() && self.disk == 0
    }
}

/// Returns the offsets at which a string has a marker as a whole number, and not as the decimals of one.
pub fn occurrences(text: &str, marker: &str) -> impl Iterator<Item = usize> {
    let is_digit = |c: char| c.is_ascii_digit();
    let offsets = text.match_indices(marker).map(|(offset, _)| offset);
    offsets.filter(move |offset| {
        let (before, rest) = text.split_at(*offset);
        let before = before.trim_suffix('.');
        !before.ends_with(is_digit) && !rest[marker.len()..].starts_with(is_digit)
    })
}

/// A position in a state, with the brackets that are open there.
#[derive(Default)]
struct Cursor<'a> {
    text: &'a str,
    offset: usize,
    open: Vec<Bracket<'a>>,
    /// The offset after the last comma or opening bracket.
    item_start: usize,
    is_in_string: bool,
}

enum Bracket<'a> {
    /// A tuple or a wrapper such as `Some`, which a path leaves out.
    Tuple,
    Collection,
    /// A struct or a JSON object, with the key of its current field.
    Struct(Option<&'a str>),
    /// A map or a set, with the key of its current entry.
    Map(Option<&'a str>),
}

impl Cursor<'_> {
    fn advance_to(&mut self, end: usize) {
        while self.offset < end {
            let byte = self.text.as_bytes()[self.offset];
            match byte {
                b'\\' => self.offset += 1,
                b'"' => self.is_in_string = !self.is_in_string,
                _ if self.is_in_string => {}
                b'(' | b'[' | b'{' => {
                    self.open.push(self.bracket(byte));
                    self.item_start = self.offset + 1;
                }
                b')' | b']' | b'}' => drop(self.open.pop()),
                b',' => {
                    self.item_start = self.offset + 1;
                    if let Some(Bracket::Struct(key) | Bracket::Map(key)) = self.open.last_mut() {
                        *key = None;
                    }
                }
                b':' => {
                    if let Some(Bracket::Struct(key @ None) | Bracket::Map(key @ None)) =
                        self.open.last_mut()
                    {
                        *key = Some(&self.text[self.item_start..self.offset]);
                    }
                }
                _ => {}
            }

            self.offset += 1;
        }
    }

    fn bracket(&self, byte: u8) -> Bracket<'static> {
        // `Debug` writes a name before the brace of a struct, and none before that of a map.
        let has_name = self.text[..self.offset]
            .trim_end()
            .ends_with(char::is_alphanumeric);
        let is_json = self.text.starts_with('{');
        match byte {
            b'(' => Bracket::Tuple,
            b'{' if has_name || is_json => Bracket::Struct(None),
            b'{' => Bracket::Map(None),
            _ => Bracket::Collection,
        }
    }

    fn path(&self) -> String {
        let brackets = self
            .open
            .iter()
            .filter(|bracket| !matches!(bracket, Bracket::Tuple));
        let steps = brackets.map_while(|bracket| match bracket {
            Bracket::Struct(Some(key)) => Some(format!(".{}", field_name(key)?)),
            // An entry for a peer matters. Clients come and go.
            Bracket::Map(Some(key)) if key.ends_with('"') => Some(format!(
                "[{:?}]",
                field_name(key).filter(|name| !is_client(name))?
            )),
            _ => None,
        });
        String::from_iter(steps.take(MAX_DEPTH))
            .trim_start_matches('.')
            .to_owned()
    }
}

fn field_name(key: &str) -> Option<&str> {
    let name = key.trim().trim_matches('"');
    let is_name = name.len() <= MAX_NAME_BYTES
        && name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name
            .chars()
            .all(|c| c.is_alphanumeric() || "_-".contains(c));
    is_name.then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(state: &str) -> String {
        format!("{:?}", Holdings::in_state(state, false, "77").fields)
    }

    #[test]
    fn a_path_leads_through_structs_and_maps_of_names() {
        let state = r#"S { name: "a: {\", é", raft: Some(R { log: [E { op: 77 }, 77] }), map: {"n1": 77, "c1": 77, 5: 77} }"#;
        assert_eq!(
            fields(state),
            r#"{"map": 2, "map[\"n1\"]": 1, "raft.log": 2}"#
        );
        assert_eq!(fields("Set({1, 77})"), r#"{"": 1}"#);
        let json = r#"{"kv": {"0": 77, "77": 1}, "raft": {"log": [{"op": "w 77"}]}}"#;
        assert_eq!(fields(json), r#"{"kv": 2, "raft.log": 1}"#);
    }

    #[test]
    fn parts_of_other_numbers_are_no_markers() {
        let state = "S { a: 177, b: 770, c: 1.77s, d: 1..77 }";
        assert_eq!(fields(state), r#"{"d": 1}"#);
    }
}
