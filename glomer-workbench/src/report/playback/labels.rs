//! The texts in the bars of operations.

use glomer_checkers_core::edn::Edn;

use crate::report::operations::Pair;
use crate::report::text::excerpt;

/// Maximum length of an argument or a result.
const LONGEST: usize = 60;
/// Number of elements at the end of a list that a transaction shows.
const ELEMENTS: usize = 4;
/// Maximum number of micro-operations.
const MAX_STEPS: usize = 20;

/// Returns the function, the argument and the result of an operation, without its key. `conflict` has the
/// operations that contradict one another.
pub(super) fn label(pair: &Pair<'_>, conflict: &[&Pair<'_>]) -> String {
    if let Some(steps) = steps(pair) {
        let is_same = |other: &&&Pair<'_>| other.invocation.index == pair.invocation.index;
        let is_cited = conflict.iter().any(|other| is_same(&other));
        let others = conflict.iter().filter(|other| is_cited && !is_same(other));
        let others: Vec<&[Edn]> = others
            .filter_map(|other| self::steps(other))
            .flatten()
            .collect();
        return transaction(&steps, &others);
    }
    let argument = pair.value(pair.invocation);
    let result = pair.completion.map(|op| pair.value(op));
    let mut label = pair.invocation.f.clone();
    match result.filter(|result| !result.is_nil() && *result != argument) {
        None if argument.is_nil() => {}
        None => label += &format!(" {}", excerpt(argument, LONGEST)),
        Some(result) if argument.is_nil() => label += &format!(" → {}", excerpt(result, LONGEST)),
        Some(result) => {
            let [argument, result] = [argument, result].map(|value| excerpt(value, LONGEST));
            label += &format!(" {argument} → {result}");
        }
    }
    label
}

/// Returns the micro-operations of a transaction with their results, such as `[:r 1 [2 3]]`.
fn steps<'a>(pair: &Pair<'a>) -> Option<Vec<&'a [Edn]>> {
    let ended = pair.completion.filter(|op| !op.value.is_nil());
    let steps = ended.unwrap_or(pair.invocation).value.as_seq()?;
    let step = |step: &'a Edn| {
        step.as_seq()
            .filter(|fields| fields.first().and_then(Edn::name).is_some())
    };
    // The result of another operation may be a list of such lists, too.
    pair.invocation.value.as_seq()?.first().and_then(step)?;
    steps.iter().map(step).collect()
}

/// Returns `r 1 [2 3], append 2 4`. If the transaction shares keys with these steps of others, it leaves out
/// all other keys, so that the conflict fits the bar.
fn transaction(steps: &[&[Edn]], others: &[&[Edn]]) -> String {
    let is_shared = |step: &[Edn]| others.iter().any(|other| other.get(1) == step.get(1));
    let shares = steps.iter().any(|step| is_shared(step));
    let texts = steps.iter().map(|step| {
        if shares && !is_shared(step) {
            "…".to_owned()
        } else {
            let f = step[0].name().map(str::to_owned);
            let words: Vec<String> = f.into_iter().chain(step[1..].iter().map(end_of)).collect();
            words.join(" ")
        }
    });
    let mut texts: Vec<String> = texts.collect();
    texts.dedup_by(|one, other| one == other && one == "…");
    texts.truncate(MAX_STEPS);
    texts.join(", ")
}

/// Returns a value, or the end of a long list, where the latest writes are.
fn end_of(value: &Edn) -> String {
    match value.as_seq() {
        Some(all) if all.len() > ELEMENTS => {
            let last = all[all.len() - ELEMENTS..].iter();
            let last: Vec<String> = last.map(|item| excerpt(item, LONGEST)).collect();
            format!("[… {}]", last.join(" "))
        }
        _ => excerpt(value, LONGEST),
    }
}
