//! Makes sure that the values of a log were found, and finds its word for no value.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::{FxHashMap, FxHashSet};

use super::accesses::{reads, written};
use super::guess::{Effect, Guess, Reading};
use super::mapping::Mapping;
use super::names::Field;
use super::unread::Unread;
use super::words::{
    Meaning, is_blank, is_increment, is_phrase, is_reader, is_write, needs_argument, text,
    usual_meaning,
};
use crate::history::entry::{KEY, Op, is_transaction};
use crate::history::order::Whole;
use crate::history::origins::Origins;

/// Returns an error if the arguments or the results of a function are under a key that is not read.
pub(super) fn require_values(
    operations: &[Whole],
    mapping: &Mapping<'_>,
    unread: &[Unread<'_>],
    origins: &Origins,
) -> Result<(), HistoryError> {
    let refuse = |op: &Op, what: &str, field: Field| {
        let field = field.name();
        let keys = mapping.survey.keys();
        let advice = format!("Name each key with one, `--field {field}=KEY`: the keys are {keys}");
        Err(origins
            .location(op.index)
            .error(format!("{what}. {advice}")))
    };
    let has_unread = |f: &str| {
        unread
            .iter()
            .any(|column| column.functions(operations).contains(f))
    };

    let writes = operations.iter().map(|operation| &operation.invocation);
    let writes = writes.filter(|start| needs_argument(&start.f));
    // Go omits a zero, so a function without values only counts if it has another key.
    let has_any = writes.clone().any(|start| !start.value.is_nil());
    let mut lacking = first_without(writes, |value| !value.is_nil()).into_iter();
    if let Some(start) = lacking.find(|start| !has_any || has_unread(&start.f)) {
        return refuse(
            start,
            &format!("no `{}` has a value", start.f),
            Field::Value,
        );
    }
    let mut starts = operations.iter().map(|operation| &operation.invocation);
    if let Some(cas) =
        starts.find(|start| start.f == "cas" && !matches!(start.value.as_seq(), Some([_, _])))
    {
        return refuse(cas, "this `cas` has no expected value", Field::Expected);
    }

    let is_named = mapping.named.field(Field::Result).is_some();
    for end in first_without(reads(operations), |value| !is_blank(value)) {
        let is_unread = unread.iter().any(|key| key.may_be_result(operations));
        if is_unread && !is_named || end.f == "generate" && end.value.is_nil() {
            return refuse(end, &format!("no `{}` has a result", end.f), Field::Result);
        }
    }

    // A map around the value would differ from every written value.
    let has_writes = operations
        .iter()
        .any(|operation| is_write(&operation.invocation.f));
    let is_map = |value: &Edn| value.as_map().is_some();
    let mut results = reads(operations)
        .filter(|end| !is_blank(&end.value))
        .peekable();
    if let Some(&end) = results.peek()
        && has_writes
        && results.all(|end| is_map(&end.value))
        && !written(operations).any(is_map)
    {
        let what = format!(
            "reads return maps such as {}, and not a written value",
            Excerpt(&end.value)
        );
        return refuse(end, &what, Field::Result);
    }
    Ok(())
}

/// Returns the first entry of each function none of whose values passes a test.
fn first_without<'o>(
    ops: impl Iterator<Item = &'o Op>,
    test: impl Fn(&Edn) -> bool,
) -> Vec<&'o Op> {
    let mut functions: FxHashMap<&str, (&Op, bool)> = FxHashMap::default();
    for op in ops {
        functions.entry(&op.f).or_insert((op, false)).1 |= test(&op.value);
    }
    let mut firsts: Vec<&Op> = functions
        .into_values()
        .filter(|(_, passes)| !passes)
        .map(|(op, _)| op)
        .collect();
    firsts.sort_by_key(|op| op.index);
    firsts
}

/// Replaces the words for no value in results by null. Returns these words, and guesses about the
/// first results that may be other such words, or errors.
pub(super) fn find_nil(
    operations: &mut [Whole],
    mapping: &Mapping<'_>,
    origins: &Origins,
) -> (Vec<Edn>, Vec<Guess>) {
    let named = mapping.named;
    // Appends and sums return values that nobody wrote.
    let computes = |operation: &Whole| {
        let f = &operation.invocation.f;
        ["append", "add", "generate"].contains(&f.as_str()) || is_increment(f)
    };
    let may_guess = !operations.iter().any(computes);
    let may_be_nil = |value: &Edn| match value {
        Edn::String(word) => is_phrase(word),
        value => matches!(value, Edn::Int(-1 | 0) | Edn::Bool(false)),
    };
    let mut unwritten: FxHashSet<&Edn> = reads(operations)
        .map(|end| &end.value)
        .filter(|value| may_be_nil(value))
        .collect();
    if !unwritten.is_empty() {
        written(operations).for_each(|value| _ = unwritten.remove(value));
    }
    let is_usual = |value: &&&Edn| value.name().and_then(usual_meaning) == Some(Meaning::Nil);
    let usual: Vec<Edn> = unwritten
        .iter()
        .filter(is_usual)
        .map(|value| (*value).clone())
        .collect();
    let has_word = named.words.iter().any(|(word, _)| named.is_nil(word));
    let unclear = reads(operations).filter(|end| may_guess && unwritten.remove(&end.value));
    let unclear = unclear.filter(|end| !usual.contains(&end.value));
    let guesses = unclear.filter_map(|end| {
        let word = text(&end.value).filter(|word| !named.is_nil(word) && !named.is_nil("null"))?;
        let mut readings =
            vec![Reading::new(Effect::Relaxes, "it stands for no value").word("nil", &word)];
        if mapping.has(Field::Result) && word.starts_with(char::is_alphabetic) {
            readings.push(Reading::new(Effect::Relaxes, "it is an error").word("info", &word));
        }
        readings
            .push(Reading::new(Effect::None, "only null stands for no value").word("nil", "null"));
        let value = Excerpt(&end.value);
        let location = origins.location(end.index);
        Some(Guess::new(
            format!("{value} in {location} counts as a value, although no operation wrote it"),
            readings,
        ))
    });
    let guesses: Vec<Guess> = guesses.take(4).collect();

    let mut words: Vec<Edn> = Vec::new();
    if usual.is_empty() && !has_word {
        return (words, guesses);
    }
    let mut clear = |value: &mut Edn| {
        if !value.is_nil()
            && (usual.contains(value) || text(value).is_some_and(|word| named.is_nil(&word)))
        {
            let word = std::mem::take(value);
            if !words.contains(&word) {
                words.push(word);
            }
        }
    };
    for op in operations.iter_mut().flat_map(Whole::entries) {
        let is_txn = is_transaction(&op.value);
        match (&mut op.value, op.f.as_str()) {
            (Edn::Vector(pair), "cas") => pair.iter_mut().for_each(&mut clear),
            (Edn::Vector(mops), _) if is_txn => {
                for mop in mops {
                    if let Edn::Vector(parts) = mop {
                        parts.iter_mut().skip(2).for_each(&mut clear);
                    }
                }
            }
            (value, f) if is_reader(f) || is_write(f) => clear(value),
            _ => {}
        }
    }
    (words, guesses)
}

/// Returns a guess if the values of increments may be their results.
pub(super) fn increments(operations: &[Whole], mapping: &Mapping<'_>) -> Option<Guess> {
    let starts = || operations.iter().map(|operation| &operation.invocation);
    let name = &mapping.column(Field::Value)?.name;
    let is_open = mapping.named.field(Field::Value).is_none()
        && !mapping.has(Field::Result)
        && !starts().any(|start| needs_argument(&start.f));
    let first =
        starts().find(|start| is_open && is_increment(&start.f) && !start.value.is_nil())?;
    Some(Guess::new(
        format!("`{name}` counts as the amount of each `{}`", first.f),
        vec![
            Reading::new(Effect::None, "that is right").field("value", name),
            Reading::new(Effect::Explains, "it is the result")
                .field("result", name)
                .field("value", ""),
        ],
    ))
}

/// Decides whether the pairs that a log without keys writes are values, or `[key value]` as in
/// Jepsen's histories. Returns a guess if the log does not show it.
pub(super) fn settle_pairs(operations: &mut [Whole], mapping: &Mapping<'_>) -> Option<Guess> {
    let is_pair = |value: &Edn| matches!(value.as_seq(), Some([_, _])) && !is_transaction(value);
    let writes = || {
        let starts = operations.iter().map(|operation| &operation.invocation);
        starts.filter(|start| is_write(&start.f) && !start.value.is_nil())
    };
    // Lists of arguments have given up their keys by now.
    if mapping.has(Field::Key)
        || writes().any(|start| start.key().is_some())
        || mapping.is_within(Field::Key, Field::Value)
        || !writes().any(|start| is_pair(&start.value))
    {
        return None;
    }
    if mapping.named.field(Field::Key).is_some() || !writes().all(|start| is_pair(&start.value)) {
        for op in operations.iter_mut().flat_map(Whole::entries) {
            op.extra.push((KEY.to_owned(), Edn::Nil));
        }
        return None;
    }
    let shows_key =
        |Whole { invocation, .. }: &Whole| match (invocation.f.as_str(), invocation.value.as_seq())
        {
            ("read" | "get", Some([_, Edn::Nil])) => true,
            ("cas", Some([key, change])) => !is_pair(key) && is_pair(change),
            _ => false,
        };
    let name = &mapping.column(Field::Value)?.name;
    (!operations.iter().any(shows_key)).then(|| {
        Guess::new(
            format!("each pair in `{name}` counts as a key and its value"),
            vec![
                Reading::new(Effect::None, "that is right").field("key", name),
                Reading::new(Effect::Changes, "one register holds the pairs").field("key", ""),
            ],
        )
        .with_warning()
    })
}
