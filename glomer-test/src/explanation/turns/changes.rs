//! Finds what a step changed in the text of a state.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use crate::explanation::differences::{CONTEXT, DEPTH, Group, joined};

/// A changed field.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FieldChange {
    /// Such as `orders[14].phase`.
    pub(super) path: String,
    /// The path without its keys: `orders.phase`.
    pub(super) field: String,
    /// The old and the new value. One that did not exist is empty.
    pub(super) values: [String; 2],
    pub(super) kind: ChangeKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum ChangeKind {
    Added,
    Removed,
    Up,
    Down,
    /// The name of the new variant or boolean.
    Became(String),
    Changed,
}

/// Returns the changes in the order of the fields. Without an old state, each field counts as added.
pub(super) fn changes(before: &str, after: &str) -> Vec<FieldChange> {
    let mut finder = Finder {
        is_json: after.starts_with("{\""),
        found: Vec::new(),
    };
    let empty = Group::parse(after)
        .filter(|group| before.is_empty() && group.end == "}")
        .map(|group| format!("{}}}", group.start));
    finder.compare("", "", [empty.as_deref().unwrap_or(before), after], DEPTH);
    finder.found
}

/// Keeps at most `max` changes. The first one of each field and kind has priority, so that a large map hides no other field.
pub(super) fn truncated(changes: Vec<FieldChange>, max: usize) -> Vec<FieldChange> {
    if changes.len() <= max {
        return changes;
    }
    let mut seen = HashSet::new();
    let (first, further): (Vec<_>, Vec<_>) = changes
        .into_iter()
        .partition(|change| seen.insert((change.field.clone(), change.kind.clone())));
    first.into_iter().chain(further).take(max).collect()
}

struct Finder {
    is_json: bool,
    found: Vec<FieldChange>,
}

impl Finder {
    fn compare(&mut self, path: &str, field: &str, [old, new]: [&str; 2], depth: usize) {
        if old == new {
            return;
        }
        let mut values = [old, new].map(str::to_owned);
        let mut kind = kind_of(old, new);
        if let [Some(before), Some(after)] = [old, new].map(Group::parse)
            && before.start == after.start
            && depth > 0
        {
            if self.compare_parts(path, field, [&before, &after], depth - 1) {
                return;
            }
            // A hash table may reorder its items.
            if after.end == "}"
                && BTreeSet::from_iter(&before.items) == BTreeSet::from_iter(&after.items)
            {
                return;
            }
            if after.end != ")" {
                kind = kind_of_collection(&before.items, &after.items);
                if old.len().max(new.len()) > CONTEXT {
                    values = [own_items(&before, &after), own_items(&after, &before)];
                }
            }
        }
        self.found.push(FieldChange {
            path: path.to_owned(),
            field: field.to_owned(),
            values,
            kind,
        });
    }

    /// Compares the fields, the entries or the elements. Returns `false` if the groups have none that correspond.
    fn compare_parts(
        &mut self,
        path: &str,
        field: &str,
        [old, new]: [&Group<'_>; 2],
        depth: usize,
    ) -> bool {
        if new.end == "}"
            && let (Some(before), Some(after)) = (old.fields(), new.fields())
        {
            let mut before = BTreeMap::from_iter(before);
            let mut entries = Vec::new();
            for (name, value) in after {
                entries.push((name, [before.remove(name).unwrap_or_default(), value]));
            }
            entries.extend(before.into_iter().map(|(name, value)| (name, [value, ""])));

            for (name, values) in entries {
                // JSON does not tell a struct from a map, but keys such as `n0` and `14` have digits.
                let is_key = new.start == "{"
                    && (!self.is_json || name.contains(|c: char| c.is_ascii_digit()));
                let field = if is_key {
                    field.to_owned()
                } else {
                    joined(field, name)
                };
                self.compare(&joined(path, name), &field, values, depth);
            }
            return true;
        }

        let pairs = || {
            old.items
                .iter()
                .zip(&new.items)
                .map(|(old, new)| [*old, *new])
        };
        let is_tuple = new.end == ")";
        // A queue keeps its length while all its items move.
        let is_edited_list = new.end == "]" && pairs().filter(|[old, new]| old != new).count() == 1;
        if old.items.len() != new.items.len() || !is_tuple && !is_edited_list {
            return false;
        }
        for (index, values) in pairs().enumerate() {
            if !is_tuple {
                self.compare(&format!("{path}[{index}]"), field, values, depth);
            } else if new.items.len() > 1 {
                self.compare(
                    &format!("{path}.{index}"),
                    &format!("{field}.{index}"),
                    values,
                    depth,
                );
            } else {
                self.compare(path, field, values, depth);
            }
        }
        true
    }
}

fn kind_of(old: &str, new: &str) -> ChangeKind {
    if old.is_empty() {
        return ChangeKind::Added;
    }
    if new.is_empty() {
        return ChangeKind::Removed;
    }
    match (number(old), number(new)) {
        (Some(old), Some(new)) if new > old => ChangeKind::Up,
        (Some(old), Some(new)) if new < old => ChangeKind::Down,
        _ if variant(new) != variant(old) && !variant(new).is_empty() => {
            ChangeKind::Became(variant(new).to_owned())
        }
        _ => ChangeKind::Changed,
    }
}

fn kind_of_collection(old: &[&str], new: &[&str]) -> ChangeKind {
    let [before, after] = [old, new].map(BTreeSet::from_iter);
    if new.len() > old.len() && before.is_subset(&after) {
        ChangeKind::Added
    } else if new.len() < old.len() && after.is_subset(&before) {
        ChangeKind::Removed
    } else {
        ChangeKind::Changed
    }
}

/// Returns a collection with `…` for the items that another one has, too. A list keeps the repetitions that only it has.
fn own_items(group: &Group<'_>, other: &Group<'_>) -> String {
    let mut common: BTreeMap<&str, usize> = BTreeMap::new();
    for item in &other.items {
        *common.entry(item).or_default() += 1;
    }
    let mut own = Vec::new();
    for item in &group.items {
        match common.get_mut(item) {
            Some(count) if *count > 0 => {
                *count -= 1;
                own.extend((own.last() != Some(&"…")).then_some("…"));
            }
            _ => own.push(*item),
        }
    }

    // Only the order has changed.
    if own == ["…"] && group.items.len() == other.items.len() {
        own.clone_from(&group.items);
    }
    format!("{}{}{}", group.start, own.join(", "), group.end)
}

/// Reads a number, or a `Duration` in seconds.
fn number(text: &str) -> Option<f64> {
    let units = [
        ("ns", 1e-9),
        ("µs", 1e-6),
        ("ms", 1e-3),
        ("s", 1.0),
        ("", 1.0),
    ];
    let mut read = units
        .iter()
        .filter_map(|(unit, factor)| Some(text.strip_suffix(unit)?.parse::<f64>().ok()? * factor));
    read.next()
}

/// Returns the word with which a value begins, such as `Some` or `true`.
fn variant(text: &str) -> &str {
    if !text.starts_with(char::is_alphabetic) {
        return "";
    }
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_');
    &text[..end.unwrap_or(text.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(before: &str, after: &str) -> Vec<String> {
        let described = |FieldChange {
                             path, field, kind, ..
                         }| format!("{path} {field} {kind:?}");
        changes(before, after).into_iter().map(described).collect()
    }

    #[test]
    fn the_changed_items_of_a_long_list_keep_their_places() {
        let state =
            |items: std::ops::Range<u32>| format!("S {{ queue: {:?} }}", Vec::from_iter(items));
        let change = changes(&state(100..140), &state(101..141)).remove(0);
        assert_eq!(change.values, ["[100, …]", "[…, 140]"]);
    }

    #[test]
    fn a_change_has_its_field_and_its_kind() {
        let before = r#"S { ballot: (3, 9), lease: 900ms, orders: {"a": O { phase: New }, "b": O { phase: New }}, log: [1, 2], set: {1}, x: Some(2) }"#;
        let after = r#"S { ballot: (4, 1), lease: 1.2s, orders: {"a": O { phase: Paid(1) }}, log: [1], set: {1, 5}, x: None }"#;
        let expected = [
            "ballot.0 ballot.0 Up",
            "ballot.1 ballot.1 Down",
            "lease lease Up",
            r#"orders.a.phase orders.phase Became("Paid")"#,
            "orders.b orders Removed",
            "log log Removed",
            "set set Added",
            r#"x x Became("None")"#,
        ];
        assert_eq!(found(before, after), expected);

        let json = [
            r#"{"peers":{"n1":{"up":true}},"log":[[1,1],[1,2]]}"#,
            r#"{"peers":{"n1":{"up":false}},"log":[[1,1],[0,2]]}"#,
        ];
        assert_eq!(
            found(json[0], json[1]),
            [
                r#"peers.n1.up peers.up Became("false")"#,
                "log[1][0] log Down"
            ]
        );
        assert_eq!(
            found("S { set: {0, 2, 1} }", "S { set: {1, 2, 0} }"),
            [""; 0]
        );
        assert_eq!(found("", "S { a: 1, b: [] }"), ["a a Added", "b b Added"]);
    }
}
