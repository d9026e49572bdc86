//! Shows an EDN value as HTML, coloured, with large parts folded.

use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Process;
use maud::{Html, html};

use super::clients::ClientNames;
use super::text::{count, duration, printable, shorten};

/// Maximum length of a value that fits in a line.
const LINE: usize = 124;
/// Maximum number of elements on the page. The file has the others.
const MAX_ITEMS: usize = 400;
/// Maximum number of pieces of evidence on the page.
const SAMPLES: usize = 2;
/// A collection with more elements than this starts folded.
const FOLDED: usize = 20;
/// Maximum length of a string that stands in the same line as its neighbours.
const WORD: usize = 24;
const LONGEST_SCALAR: usize = 2_000;

/// The limits for a value, and the names in it.
#[derive(Clone, Copy)]
struct View<'a> {
    /// Maximum number of elements of nested collections.
    max_items: usize,
    /// A collection with more elements than this starts folded.
    folded: usize,
    clients: &'a ClientNames,
}

/// Returns the view of a value.
pub(super) fn view(value: &Edn, clients: &ClientNames) -> Html {
    let whole = View {
        max_items: MAX_ITEMS,
        folded: FOLDED,
        clients,
    };
    html! { div.edn { (block(value, whole)) } }
}

/// Returns the view of a value that shows a failure. Nothing is folded, and a list of evidence has
/// only its first elements, each of them whole.
pub(super) fn evidence(value: &Edn, clients: &ClientNames) -> Html {
    let sample = View {
        max_items: SAMPLES,
        folded: usize::MAX,
        clients,
    };
    html! { div.edn { @if fits(value) { (inline(value, sample)) } @else { (block(value, sample)) } } }
}

/// Returns the view of a value that has lines of its own.
fn block(value: &Edn, view: View<'_>) -> Html {
    let (entries, elements): (&[(Edn, Edn)], &[Edn]) = match value {
        Edn::Map(entries) => (entries, &[]),
        Edn::List(elements) | Edn::Vector(elements) | Edn::Set(elements) => (&[], elements),
        Edn::Tagged(_, value) => return block(value, view),
        _ => return inline(value, view),
    };
    let flowing = elements.iter().all(is_inline);
    let max_items = if flowing { MAX_ITEMS } else { view.max_items };
    let left = entries.len().saturating_sub(MAX_ITEMS) + elements.len().saturating_sub(max_items);
    let part = View {
        max_items: MAX_ITEMS,
        ..view
    };
    html! {
        ul {
            @for (key, value) in entries.iter().take(MAX_ITEMS) { (entry(key, value, view)) }
            @if flowing {
                @if !elements.is_empty() {
                    li { @for element in elements.iter().take(MAX_ITEMS) { (inline(element, view)) " " } }
                }
            } @else {
                @for element in elements.iter().take(max_items) {
                    li.element { @if fits(element) { (inline(element, view)) } @else { (block(element, part)) } }
                }
            }
            @if left > 0 { li.more { "… and " (count(left)) " more in results.edn" } }
        }
    }
}

fn entry(key: &Edn, value: &Edn, view: View<'_>) -> Html {
    html! {
        li {
            @if fits(value) {
                (inline(key, view)) " " (inline(value, view))
            } @else {
                details open[size(value) <= view.folded] {
                    summary { (inline(key, view)) " " span.size { (shape(value)) " " (count(size(value))) } }
                    (block(value, view))
                }
            }
        }
    }
}

fn size(value: &Edn) -> usize {
    match value {
        Edn::Map(entries) => entries.len(),
        Edn::List(elements) | Edn::Vector(elements) | Edn::Set(elements) => elements.len(),
        Edn::Tagged(_, value) => size(value),
        _ => 1,
    }
}

fn shape(value: &Edn) -> String {
    match value {
        Edn::Map(_) => "{…}".to_string(),
        Edn::Set(_) => "#{…}".to_string(),
        Edn::Vector(_) => "[…]".to_string(),
        Edn::List(_) => "(…)".to_string(),
        Edn::Tagged(tag, value) => format!("#{tag}{}", shape(value)),
        _ => String::new(),
    }
}

/// Returns whether a value fits in a line. Only small values are printed to find out.
fn fits(value: &Edn) -> bool {
    is_scalar(value)
        || operation(value).is_some()
        || leaves(value) <= LINE / 2 && value.to_string().chars().count() <= LINE
}

fn is_scalar(value: &Edn) -> bool {
    match value {
        Edn::Tagged(_, value) => is_scalar(value),
        _ => value.as_seq().is_none() && value.as_map().is_none(),
    }
}

/// Returns whether a value stands in the same line as its neighbours.
fn is_inline(value: &Edn) -> bool {
    match value {
        Edn::String(text) => text.len() <= WORD,
        _ => is_scalar(value),
    }
}

fn leaves(value: &Edn) -> usize {
    match value {
        Edn::Map(entries) => entries.iter().map(|(k, v)| leaves(k) + leaves(v)).sum(),
        Edn::List(elements) | Edn::Vector(elements) | Edn::Set(elements) => {
            elements.iter().map(leaves).sum()
        }
        Edn::Tagged(_, value) => leaves(value),
        _ => 1,
    }
}

/// The fields of an operation in a value.
struct MentionedOp<'a> {
    index: i64,
    time: i64,
    kind: &'a str,
    process: &'a Edn,
    f: &'a str,
    value: &'a Edn,
    error: Option<&'a Edn>,
}

fn operation(value: &Edn) -> Option<MentionedOp<'_>> {
    Some(MentionedOp {
        index: value.get("index")?.as_int()?,
        time: value.get("time")?.as_int()?,
        kind: value.get("type")?.name()?,
        process: value.get("process")?,
        f: value.get("f")?.name()?,
        value: value.get("value")?,
        error: value.get("error").filter(|error| !error.is_nil()),
    })
}

/// Returns the indices of the operations that a value contains.
pub(super) fn operations(value: &Edn) -> BTreeSet<usize> {
    fn collect(value: &Edn, into: &mut BTreeSet<usize>) {
        if let Some(op) = operation(value) {
            into.extend(usize::try_from(op.index));
            return;
        }
        match value {
            Edn::Map(entries) => {
                for (key, value) in entries {
                    collect(key, into);
                    collect(value, into);
                }
            }
            Edn::List(elements) | Edn::Vector(elements) | Edn::Set(elements) => {
                for element in elements {
                    collect(element, into);
                }
            }
            Edn::Tagged(_, value) => collect(value, into),
            _ => {}
        }
    }
    let mut indices = BTreeSet::new();
    collect(value, &mut indices);
    indices
}

fn inline(value: &Edn, view: View<'_>) -> Html {
    if let Some(op) = operation(value) {
        let client = match op.process.as_int().and_then(|id| u64::try_from(id).ok()) {
            Some(process) => view.clients.get(Process::Client(process)),
            None => format!("process {}", op.process),
        };
        return html! {
            span.op title={ "index " (op.index) ", at " (duration(op.time)) } {
                a href={ "#op-" (op.index) } { "#" (op.index) }
                " " (printable(&client)) " "
                span class=(op.kind) { (op.kind) } " " (op.f) " "
                (printable(&shorten(&op.value.to_string(), LONGEST_SCALAR)))
                @if let Some(error) = op.error { " " span.fail { (printable(&error.to_string())) } }
            }
        };
    }
    match value {
        Edn::Map(entries) => html! {
            "{"
            @for (i, (key, value)) in entries.iter().enumerate() {
                @if i > 0 { ", " }
                (inline(key, view)) " " (inline(value, view))
            }
            "}"
        },
        Edn::List(elements) => sequence("(", elements, ")", view),
        Edn::Vector(elements) => sequence("[", elements, "]", view),
        Edn::Set(elements) => sequence("#{", elements, "}", view),
        Edn::Tagged(tag, value) => html! { "#" (printable(tag)) (inline(value, view)) },
        scalar => html! {
            span class=(class(scalar)) {
                (printable(&shorten(&scalar.to_string(), LONGEST_SCALAR)))
            }
        },
    }
}

fn sequence(open: &str, elements: &[Edn], close: &str, view: View<'_>) -> Html {
    html! {
        (open)
        @for (i, element) in elements.iter().enumerate() {
            @if i > 0 { " " }
            (inline(element, view))
        }
        (close)
    }
}

fn class(scalar: &Edn) -> &'static str {
    match scalar {
        Edn::Keyword(_) => "key",
        Edn::Bool(true) => "true",
        Edn::Bool(false) => "false",
        Edn::Int(_) | Edn::BigInt(_) | Edn::Float(_) => "number",
        Edn::String(_) | Edn::Char(_) => "string",
        _ => "other",
    }
}
