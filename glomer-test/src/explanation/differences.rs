//! Finds the paths at which states differ, and shortens a state.
//!
//! A state is the text of `Debug`, or JSON. Both nest their parts in brackets, with commas between them.

use glomer_checkers_core::internal::shortened;

/// Maximum nesting depth to which states are compared.
pub(super) const DEPTH: usize = 8;
/// Number of equal characters that precede the first difference of long strings.
pub(super) const CONTEXT: usize = 20;

/// Returns each path at which states differ, with the value that each has there.
pub(super) fn between(states: &[&str]) -> Vec<(String, Vec<String>)> {
    differences("", states, DEPTH)
}

/// Returns each path at which the strings differ, with the value that each string has there.
fn differences(path: &str, texts: &[&str], depth: usize) -> Vec<(String, Vec<String>)> {
    let first = sorted(texts[0], 2 * depth);
    if texts
        .iter()
        .all(|text| *text == texts[0] || sorted(text, 2 * depth) == first)
    {
        return Vec::new();
    }
    let groups: Option<Vec<Group<'_>>> = texts.iter().map(|text| Group::parse(text)).collect();
    let groups =
        groups.filter(|all| depth > 0 && all.iter().all(|group| group.start == all[0].start));
    let Some(groups) = groups else {
        return vec![(path.to_owned(), from_first_difference(texts))];
    };
    if groups[0].end == ")" && groups.iter().all(|group| group.items.len() == 1) {
        let inner: Vec<&str> = groups.iter().map(|group| group.items[0]).collect();
        // The reader needs the `Some` of a short value, too.
        if inner.iter().any(|text| Group::parse(text).is_some()) {
            return differences(path, &inner, depth - 1);
        }
    }
    let fields: Option<Vec<Vec<(&str, &str)>>> = groups.iter().map(Group::fields).collect();
    let names = |fields: &[(&str, &str)]| {
        fields
            .iter()
            .map(|field| field.0.to_owned())
            .collect::<Vec<_>>()
    };
    let Some(fields) =
        fields.filter(|all| all.iter().all(|fields| names(fields) == names(&all[0])))
    else {
        return vec![(path.to_owned(), without_common_items(&groups))];
    };
    let of_field = |(index, (name, _)): (usize, &(&str, &str))| {
        let values: Vec<&str> = fields.iter().map(|fields| fields[index].1).collect();
        differences(&joined(path, name), &values, depth - 1)
    };
    fields[0].iter().enumerate().flat_map(of_field).collect()
}

/// Returns a text with the items of its maps and sets in order, because equal hash tables print theirs in any.
fn sorted(text: &str, depth: usize) -> String {
    if depth == 0 || !text.contains('{') {
        return text.to_owned();
    }
    if let Some([key, _, ..]) = split(text, b':').as_deref() {
        return format!("{key}:{}", sorted(text[key.len() + 1..].trim(), depth - 1));
    }
    let Some(group) = Group::parse(text) else {
        return text.to_owned();
    };
    let mut items: Vec<String> = group
        .items
        .iter()
        .map(|item| sorted(item, depth - 1))
        .collect();
    if group.start == "{" {
        items.sort();
    }
    [group.start, &items.join(","), group.end].concat()
}

/// Returns a state with all its fields, but with only the first item of each long collection. Returns `None` if its
/// brackets do not match.
pub(super) fn abridged(state: &str) -> Option<String> {
    Group::parse(state).map(|_| abridged_at(state, DEPTH))
}

fn abridged_at(text: &str, depth: usize) -> String {
    if text.len() <= 2 * CONTEXT {
        return text.to_owned();
    }
    if let Some([name, _, ..]) = split(text, b':').as_deref()
        && let Some(value) = text.get(name.len() + 1..).filter(|_| depth > 0)
    {
        return format!("{name}: {}", abridged_at(value.trim(), depth - 1));
    }
    let Some(group) = Group::parse(text).filter(|_| depth > 0) else {
        return shortened(text, 2 * CONTEXT);
    };

    // `Debug` names a struct. JSON does not, but a whole state is one.
    let is_json_state = depth == DEPTH && text.starts_with("{\"");
    let is_collection = matches!(group.start, "{" | "[") && !is_json_state;
    let kept = if is_collection { 1 } else { group.items.len() };
    let mut items: Vec<String> = group
        .items
        .iter()
        .take(kept)
        .map(|item| abridged_at(item, depth - 1))
        .collect();
    if group.items.len() > kept {
        items.push(format!("… {} more", group.items.len() - kept));
    }
    let space = if group.start.ends_with(" {") { " " } else { "" };
    format!(
        "{}{space}{}{space}{}",
        group.start,
        items.join(", "),
        group.end
    )
}

pub(super) fn joined(path: &str, name: &str) -> String {
    let word = name.trim_matches('"');
    let is_word = word.starts_with(char::is_alphabetic)
        && word.chars().all(|c| c.is_alphanumeric() || c == '_');
    match (is_word, path) {
        (true, "") => word.to_owned(),
        (true, _) => format!("{path}.{word}"),
        (false, _) => format!("{path}[{name}]"),
    }
}

/// Returns long strings from shortly before their first difference.
fn from_first_difference(texts: &[&str]) -> Vec<String> {
    let same = |text: &&str| {
        text.chars()
            .zip(texts[0].chars())
            .take_while(|(a, b)| a == b)
            .count()
    };
    let skipped = texts
        .iter()
        .map(same)
        .min()
        .unwrap_or(0)
        .saturating_sub(CONTEXT);
    let ellipsis = if skipped > 0 { "…" } else { "" };
    let rest = |text: &&str| ellipsis.chars().chain(text.chars().skip(skipped)).collect();
    texts.iter().map(rest).collect()
}

/// Returns collections with `…` for the items that all of them have: for lists, at their start.
fn without_common_items(groups: &[Group<'_>]) -> Vec<String> {
    let is_list = groups[0].end != "}";
    let is_at = |index: &usize| {
        groups
            .iter()
            .all(|group| group.items.get(*index) == groups[0].items.get(*index))
    };
    let prefix = (0..groups[0].items.len()).take_while(is_at).count();
    let is_common = |item: &str| groups.iter().all(|group| group.items.contains(&item));
    let shown = groups.iter().map(|group| {
        let mut items = group.items[prefix..].to_vec();
        items.retain(|item| is_list || !is_common(item));
        if items.len() < group.items.len() {
            items.insert(0, "…");
        }
        format!("{}{}{}", group.start, items.join(", "), group.end)
    });
    shown.collect()
}

/// A string with items in brackets: `Node { term: 3, log: [] }`.
pub(super) struct Group<'a> {
    /// The text up to and with the opening bracket.
    pub(super) start: &'a str,
    pub(super) items: Vec<&'a str>,
    pub(super) end: &'a str,
}

impl<'a> Group<'a> {
    pub(super) fn parse(text: &'a str) -> Option<Group<'a>> {
        let open = text
            .find(['{', '[', '(', '"'])
            .filter(|offset| !text[*offset..].starts_with('"'))?;
        let inner = text[open + 1..].strip_suffix(['}', ']', ')'])?;
        let items = split(inner, b',')?.into_iter().map(str::trim);
        Some(Group {
            start: &text[..=open],
            items: items.filter(|item| !item.is_empty()).collect(),
            end: &text[text.len() - 1..],
        })
    }

    /// Returns the names and values of the items, if all have a name.
    pub(super) fn fields(&self) -> Option<Vec<(&'a str, &'a str)>> {
        let field = |item: &&'a str| {
            let name = *split(item, b':')?.first()?;
            Some((name, item.get(name.len() + 1..)?.trim()))
        };
        self.items.iter().map(field).collect()
    }
}

/// Splits a string at a character outside of brackets and strings. Returns `None` if brackets do
/// not match.
fn split(text: &str, at: u8) -> Option<Vec<&str>> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    let mut in_string = false;

    // Users do not optimise this crate. With an iterator, this loop took nearly half the time of some failing tests.
    let bytes = text.as_bytes();
    let mut index = 0;
    while index < bytes.len() {
        match bytes[index] {
            b'\\' => index += 1,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            // A `char` may be a bracket, a quote or the separator.
            b'\'' if bytes.get(index + 2) == Some(&b'\'') => index += 2,
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' => depth = depth.checked_sub(1)?,
            byte if byte == at && depth == 0 => {
                parts.push(&text[start..index]);
                start = index + 1;
            }
            _ => {}
        }
        index += 1;
    }
    parts.push(&text[start..]);
    (depth == 0 && !in_string).then_some(parts)
}
