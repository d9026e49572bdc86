//! Shortens results to what a person reads.

use glomer_checkers_core::edn::Edn;

/// The maximum number of items in a list of cases.
const CASES: usize = 8;

/// Truncates long lists of cases in the results. Returns a note if any cases were dropped.
///
/// A case is itself a collection, such as a transaction. Lists of plain values stay whole.
pub(super) fn shorten(results: &mut Edn) -> Option<String> {
    let left_out = truncate_lists(results);
    let cases = if left_out == 1 { "case" } else { "cases" };
    (left_out > 0).then(|| format!("Left out {left_out} {cases}; `--json` prints all."))
}

fn truncate_lists(value: &mut Edn) -> usize {
    match value {
        Edn::Map(fields) => fields
            .iter_mut()
            .map(|(_, value)| truncate_lists(value))
            .sum(),
        Edn::Tagged(_, value) => truncate_lists(value),
        Edn::List(items) | Edn::Vector(items) => {
            let is_case = |item: &Edn| matches!(item, Edn::Map(_) | Edn::Tagged(..));
            let mut left_out = 0;
            if items.len() > CASES + 1 && items.iter().all(is_case) {
                left_out = items.len() - CASES;
                items.truncate(CASES);
                items.push(Edn::Symbol("...".to_owned()));
            }
            left_out + items.iter_mut().map(truncate_lists).sum::<usize>()
        }
        _ => 0,
    }
}
