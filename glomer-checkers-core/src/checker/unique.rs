//! Checks identifiers: each operation must get a different one.

use crate::edn::Edn;
use crate::history::Excerpt;
use crate::history::typed::{Moment, Operation, TypedHistory};
use crate::verdict::internal::ReasonExt;
use crate::verdict::name::Name;
use crate::verdict::phrase::{aside, phrase};
use crate::verdict::{Reason, Verdict};

/// The maximum number of duplicates in results.
const SHOWN: usize = 48;

/// Checks that every operation returned a different value.
///
/// | figure | content |
/// | --- | --- |
/// | `attempted-count` | number of operations |
/// | `acknowledged-count` | number of successful operations |
/// | `duplicated` | the values that were returned more than once, with their counts |
/// | `duplicated-count` | number of such values |
/// | `range` | the smallest and the greatest value |
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::unique;
/// use glomer_checkers::edn::Edn;
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// struct Draw;
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<Draw, u64> = [
///     Operation::new(0, Draw, ms(0)).ended(ms(10), Outcome::Ok(7)),
///     Operation::new(1, Draw, ms(0)).ended(ms(10), Outcome::Ok(8)),
///     Operation::new(0, Draw, ms(20)).ended(ms(30), Outcome::Ok(7)),
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = unique(&history);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(verdict.get("duplicated"), Some(&Edn::Map(vec![(7.into(), 2.into())])));
/// ```
pub fn unique<Op, Output>(history: &TypedHistory<Op, Output>) -> Verdict
where
    Output: Clone + Into<Edn> + Ord,
{
    let mut ids: Vec<&Output> = history.iter().filter_map(|op| op.output()).collect();
    ids.sort();
    let acknowledged = ids.len();
    let end = |id: Option<&&Output>| Edn::from(id.copied().cloned());
    let range = Edn::vector([end(ids.first()), end(ids.last())]);
    let repeated = ids.chunk_by(|one, other| one == other);
    let repeated = repeated.filter(|same| same.len() > 1);
    let mut duplicated: Vec<(&Output, usize)> =
        repeated.map(|same| (same[0], same.len())).collect();
    let duplicated_count = duplicated.len();
    // Show the most frequent values, and of equally frequent ones the greatest, sorted by value.
    duplicated.sort_by_cached_key(|(_, count)| *count);
    let mut shown = duplicated.split_off(duplicated_count.saturating_sub(SHOWN));
    shown.sort();
    let shown = shown
        .into_iter()
        .map(|(id, count)| (id.clone().into(), count.into()));
    let verdict = Verdict::new(duplicated_count == 0)
        .figure("attempted-count", history.operations().len())
        .figure("acknowledged-count", acknowledged)
        .figure("duplicated-count", duplicated_count)
        .figure("duplicated", Edn::Map(shown.collect()))
        .figure("range", range);
    if duplicated_count == 0 {
        return verdict;
    }
    let reason = again(history).map(|reason| reason.and_others(duplicated_count - 1, "id"));
    reason.into_iter().fold(verdict, Verdict::because)
}

/// Returns the reason for the first repeated value.
fn again<Op, Output: Clone + Into<Edn> + Ord>(
    history: &TypedHistory<Op, Output>,
) -> Option<Reason> {
    let mut ends: Vec<(Moment, &Operation<Op, Output>, &Output)> = history
        .iter()
        .filter_map(|operation| Some((operation.completed?, operation, operation.output()?)))
        .collect();
    ends.sort_by_key(|(at, _, id)| (*id, *at));
    let repeated = ends.windows(2).filter(|pair| pair[0].2 == pair[1].2);
    let first = repeated.min_by_key(|pair| pair[1].0)?;
    let id = first[1].2;
    let [earlier, later] = [first[0], first[1]].map(|(at, op, _)| (at, op));
    let id: Edn = id.clone().into();
    let shown = |(at, operation): (Moment, &Operation<Op, Output>)| {
        phrase!(
            "{} gave out {} at {} ({}).",
            history.who_got(operation),
            Excerpt(&id).to_string(),
            at,
            aside(operation.invoked.index)
        )
    };
    let reason = Name::Duplicate.reason("the same id was given out more than once");
    Some(reason.says(shown(earlier)).says(shown(later)))
}
