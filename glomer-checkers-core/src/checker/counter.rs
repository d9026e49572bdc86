//! Checks counters: a read must return a sum that the additions can give.

mod order;
mod sums;

use std::collections::BTreeMap;

use self::sums::{Add, MAX_RANGES, Read, contains};
use super::final_reads;
use crate::edn::Edn;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::verdict::internal::ReasonExt;
use crate::verdict::name::Name;
use crate::verdict::{Reason, Validity, Verdict};
use crate::words::{counted, entry, not_proved};

pub use self::sums::possible_sums;

/// The maximum number of wrong reads in results.
const ERRORS_SHOWN: usize = 32;
/// The maximum number of ranges that a reason names.
const MAX_NAMED: usize = 3;
/// The maximum number of sums in the search for other additions that explain a wrong read.
const MAX_SUMS: usize = 1_000;

const IMPOSSIBLE: &str = "a read returned an impossible sum";

/// The meaning of an operation for a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CounterOp {
    /// The operation adds this number, which may be negative.
    Add(i64),
    /// The operation returned this sum, which must be exact.
    Read(i128),
}

/// Checks that each read returned the sum of all acknowledged additions, with or without each
/// indeterminate addition.
///
/// `what` returns the meaning of each operation for the counter. Additions count at any time, so
/// return `Read` only for reads after all additions, such as those of the final phase. Return
/// `None` for earlier reads and for other operations.
///
/// | figure | content |
/// | --- | --- |
/// | `final-reads` | the sums that clients read |
/// | `acceptable` | the ranges of correct sums |
/// | `errors` | the wrong reads |
///
/// The verdict is unknown if indeterminate additions lead to more than a million separate ranges,
/// or if all reads of the final phase failed.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{CounterOp, counter};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// enum Op {
///     Deposit(i64),
///     Balance,
/// }
///
/// let ms = Duration::from_millis;
/// let history = |balance| -> TypedHistory<Op, i64> {
///     [
///         Operation::new(0, Op::Deposit(5), ms(0)).ended(ms(10), Outcome::Ok(0)),
///         Operation::new(1, Op::Deposit(100), ms(0)).ended(ms(10), Outcome::Info),
///         Operation::new(0, Op::Balance, ms(20)).ended(ms(30), Outcome::Ok(balance)),
///     ]
///     .into_iter()
///     .collect()
/// };
/// let validity = |history: TypedHistory<Op, i64>| {
///     let verdict = counter(&history, |operation| match operation.op {
///         Op::Deposit(amount) => Some(CounterOp::Add(amount)),
///         Op::Balance => Some(CounterOp::Read((*operation.output()?).into())),
///     });
///     verdict.validity()
/// };
/// assert_eq!(validity(history(5)), Validity::True);
/// assert_eq!(validity(history(105)), Validity::True);
/// assert_eq!(validity(history(100)), Validity::False);
/// ```
pub fn counter<Op, Output>(
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> Verdict {
    let mut sum = 0_i128;
    let mut indeterminate = Vec::new();
    let mut reads: Vec<(Moment, i128)> = Vec::new();
    let mut added: Vec<(&Operation<Op, Output>, i128)> = Vec::new();
    let mut refused: Vec<(&Operation<Op, Output>, i128)> = Vec::new();
    for operation in history {
        match what(operation) {
            Some(CounterOp::Add(delta)) => match operation.outcome {
                Outcome::Ok(_) => {
                    sum += i128::from(delta);
                    added.push((operation, delta.into()));
                }
                Outcome::Fail => refused.push((operation, delta.into())),
                Outcome::Info => indeterminate.push(i128::from(delta)),
            },
            Some(CounterOp::Read(sum)) => {
                reads.extend(operation.completed.map(|completed| (completed, sum)));
            }
            None => {}
        }
    }
    reads.sort();
    let Some(acceptable) = possible_sums(sum, &indeterminate) else {
        return Verdict::unknown(format!(
            "the indeterminate additions allow more than {MAX_RANGES} separate ranges of sums: \
             add smaller numbers"
        ));
    };

    let wrong = reads.iter().filter(|(_, sum)| !contains(&acceptable, *sum));
    let wrong: Vec<(Moment, i128)> = wrong.copied().collect();
    let valid = wrong.is_empty();
    let nothing_read = if reads.is_empty() {
        final_reads::all_failed(history)
    } else {
        None
    };
    let reason = wrong
        .first()
        .and_then(|read| why(history, *read, &acceptable, &added, &refused))
        .map(|reason| with_other_reads(reason, &wrong));
    let errors: Vec<Edn> = wrong.iter().map(|(read, _)| entry(read.index)).collect();
    let acceptable = acceptable
        .iter()
        .map(|(lower, upper)| Edn::vector([number(*lower), number(*upper)]));
    let validity = if nothing_read.is_some() {
        Validity::Unknown
    } else {
        valid.into()
    };
    let verdict = Verdict::new(validity)
        .figure("errors", if valid { Edn::Nil } else { Edn::List(errors) })
        .figure(
            "final-reads",
            Edn::list(reads.iter().map(|(_, sum)| number(*sum))),
        )
        .figure("acceptable", Edn::list(acceptable));
    (reason.into_iter())
        .chain(nothing_read)
        .fold(verdict, Verdict::because)
}

/// Checks that each read returned a sum that was possible at some moment between its start and its end:
/// that of all additions acknowledged by then, and of any others that had begun. Jepsen's `counter`
/// checks only the bounds of these sums.
///
/// The reads must also agree with each other: the counter must be [`linearizable`](super::linearizable),
/// so an addition that one read has shown counts for all later reads. If there are too many orders to
/// try, the verdict is unknown.
///
/// `what` returns the meaning of each operation for the counter. Unlike [`counter`], it may return
/// reads at any time. Do not use this checker for counters whose reads may lag behind.
///
/// The figures are the number of reads (`read-count`), the number of wrong reads (`error-count`),
/// and the wrong reads as `[least read most]` (`errors`).
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{CounterOp, counter_at_any_time};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// let ms = Duration::from_millis;
/// let history = |read| -> TypedHistory<Option<i64>, i128> {
///     [
///         Operation::new(0, Some(5), ms(0)).ended(ms(10), Outcome::Ok(0)),
///         Operation::new(1, Some(3), ms(15)).ended(ms(40), Outcome::Ok(0)),
///         Operation::new(0, None, ms(20)).ended(ms(30), Outcome::Ok(read)),
///     ]
///     .into_iter()
///     .collect()
/// };
/// let validity = |read| {
///     let verdict = counter_at_any_time(&history(read), |operation| match operation.op {
///         Some(added) => Some(CounterOp::Add(added)),
///         None => operation.output().copied().map(CounterOp::Read),
///     });
///     verdict.validity()
/// };
/// assert_eq!(validity(5), Validity::True);
/// assert_eq!(validity(8), Validity::True);
/// assert_eq!(validity(4), Validity::False);
/// assert_eq!(validity(6), Validity::False);
/// assert_eq!(validity(9), Validity::False);
/// ```
pub fn counter_at_any_time<Op, Output>(
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> Verdict {
    let (adds, reads) = adds_and_reads(history, &what);
    // The times at which the least and the greatest possible sum change, and by how much.
    let mut changes = Vec::new();
    for add in &adds {
        let less = add.delta.min(0);
        let more = add.delta.max(0);
        changes.push((add.start, less, more));
        changes.extend(add.required.map(|end| (end, more, less)));
    }
    changes.sort();
    let mut min = 0;
    let mut max = 0;
    let bounds: Vec<(Moment, i128, i128)> = changes
        .into_iter()
        .map(|(at, less, more)| {
            min += less;
            max += more;
            (at, min, max)
        })
        .collect();
    let possible = sums::are_possible(&adds, &reads);
    let wrong: Vec<_> = reads
        .iter()
        .enumerate()
        .filter_map(|(index, read)| {
            let from = bounds.partition_point(|(at, ..)| *at < read.start);
            let to = bounds.partition_point(|(at, ..)| *at < read.end);
            let during = &bounds[from.saturating_sub(1)..to];
            // The sum before the first addition is 0.
            let nothing = (from == 0).then_some((0, 0));
            let during = during.iter().map(|(_, min, max)| (*min, *max));
            let (min, max) = nothing
                .into_iter()
                .chain(during)
                .reduce(|one, other| (one.0.min(other.0), one.1.max(other.1)))?;
            let is_right = possible[index].unwrap_or((min..=max).contains(&read.sum));
            (!is_right).then_some((read, read.sum, min, max))
        })
        .collect();
    let errors = wrong.iter().take(ERRORS_SHOWN);
    let errors =
        errors.map(|(.., sum, min, max)| Edn::vector([number(*min), number(*sum), number(*max)]));
    let validity = if reads.is_empty() {
        Validity::Unknown
    } else {
        wrong.is_empty().into()
    };
    let verdict = Verdict::new(validity)
        .figure("read-count", reads.len())
        .figure("error-count", wrong.len())
        .figure("errors", Edn::list(errors));
    if reads.is_empty() {
        return verdict.because(
            Name::Inconclusive.reason("no read succeeded, so the history is inconclusive"),
        );
    }
    let Some((read, sum, min, max)) = wrong.first() else {
        return order::with_order(verdict, history, &reads, what);
    };
    if (min..=max).contains(&sum) {
        let mut reason = between_sums(history, &adds, read);
        if history.is_foreign()
            && wrong
                .iter()
                .all(|(_, sum, min, max)| (min..=max).contains(&sum))
        {
            reason = reason.accepted_by_maelstrom();
        }
        return verdict.because(reason.and_others(wrong.len() - 1, "read"));
    }
    let who = history.node_phrase(read.process);
    let index = read.start.index;
    let end = read.end;
    let reason = Name::WrongSum
        .reason(if sum < min {
            format!("a read returned {sum}, but the sum was at least {min}")
        } else {
            format!("a read returned {sum}, but at most {max} was possible")
        })
        .of_kind(IMPOSSIBLE)
        .because(
            format!("{who} returned {sum} at {end} (operation {index})."),
            [index],
        );
    let reason = if sum < min {
        reason.because(
            format!("The additions that were acknowledged before it began sum to {min}."),
            [],
        )
    } else {
        reason.because(
            format!("All additions that had begun by then sum to {max}."),
            [],
        )
    };
    let acknowledged = adds
        .iter()
        .filter(|add| add.required.is_some_and(|end| end < read.end));
    let acknowledged = acknowledged.map(|add| (add.start.index, add.delta));
    let fits = |delta: i128| (*min..=*max).contains(&(sum + delta));
    let reason = with_lost_addition(reason, acknowledged, fits);
    verdict.because(reason.and_others(wrong.len() - 1, "read"))
}

/// Names the addition whose loss explains a read, if only one fits. Each addition has the index of its start, and its amount.
fn with_lost_addition(
    reason: Reason,
    additions: impl Iterator<Item = (usize, i128)>,
    fits: impl Fn(i128) -> bool,
) -> Reason {
    let fitting: Vec<(usize, i128)> = additions.filter(|(_, delta)| fits(*delta)).collect();
    let [(index, delta)] = fitting[..] else {
        return reason;
    };
    let text = format!("If one addition was lost, it is that of {delta} (operation {index}).");
    reason.because(text, [index])
}

/// Adds the check of reads that may lag behind to a verdict. Each must return the sum of some additions
/// that began before its end.
pub(crate) fn with_lagging_reads<Op, Output>(
    verdict: Verdict,
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> Verdict {
    if verdict.validity() == Validity::False {
        return verdict;
    }
    let reason = match out_of_bounds(history, &what) {
        Some(reason) => reason,
        None => {
            let (mut adds, reads) = adds_and_reads(history, what);
            for add in &mut adds {
                add.required = None;
            }
            let possible = sums::are_possible(&adds, &reads);
            let Some(wrong) = possible.iter().position(|answer| *answer == Some(false)) else {
                // The verdict already has the proof for final reads.
                let mut answers = reads.iter().zip(possible);
                if answers.all(|(read, answer)| read.is_final || answer.is_some()) {
                    return verdict;
                }
                return verdict.given_up(not_proved(
                    "each read is a sum of additions",
                    "the search reached its step limit. Add smaller numbers",
                ));
            };
            between_sums(history, &adds, &reads[wrong])
        }
    };
    verdict.refuted(if history.is_foreign() {
        reason
    } else {
        reason.accepted_by_maelstrom()
    })
}

/// Returns the additions that did not fail, and the reads in the order in which they ended.
fn adds_and_reads<Op, Output>(
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> (Vec<Add>, Vec<Read>) {
    let mut adds = Vec::new();
    let mut reads = Vec::new();
    for operation in history {
        let start = operation.invoked;
        match (what(operation), operation.completed) {
            (Some(CounterOp::Add(delta)), end) if !matches!(operation.outcome, Outcome::Fail) => {
                adds.push(Add {
                    delta: delta.into(),
                    start,
                    required: operation.output().and(end).map(|end| end.max(start)),
                });
            }
            (Some(CounterOp::Read(sum)), Some(end)) => {
                reads.push(Read {
                    sum,
                    start,
                    end: end.max(start),
                    process: operation.process,
                    is_final: operation.is_final,
                });
            }
            _ => {}
        }
    }
    reads.sort_by_cached_key(|read| read.end);
    (adds, reads)
}

/// Returns the reason for a read that lies within its bounds, but that no additions sum to.
fn between_sums<Op, Output>(
    history: &TypedHistory<Op, Output>,
    adds: &[Add],
    read: &Read,
) -> Reason {
    let Read { sum, end, .. } = *read;
    let who = history.only_node(read.process).unwrap_or("A read");
    let allowed = match sums::possible_during(adds, read) {
        Some(sums) => format!(
            "At that time, the additions allowed {}.",
            alternatives(&sums, sum)
        ),
        None => "No choice among the additions of that time gives this sum.".to_owned(),
    };
    Name::WrongSum
        .reason(IMPOSSIBLE)
        .of_kind(IMPOSSIBLE)
        .because(
            format!("{who} returned {sum} at {end}."),
            [read.start.index],
        )
        .because(allowed, [])
}

/// Lists ranges of sums, such as `20 or 120 to 125`. Of many, lists those next to `read`.
fn alternatives(ranges: &[(i128, i128)], read: i128) -> String {
    if ranges.len() > MAX_NAMED {
        let above = ranges.partition_point(|(_, upper)| *upper < read);
        let nearest = &ranges[above.saturating_sub(1)..ranges.len().min(above + 1)];
        return format!("{}, or a sum further away", alternatives(nearest, read));
    }
    let named = ranges.iter().map(|(lower, upper)| {
        if lower == upper {
            lower.to_string()
        } else {
            format!("{lower} to {upper}")
        }
    });
    named.collect::<Vec<_>>().join(" or ")
}

/// Returns the reason for a read that returned a sum outside of the range that the additions before
/// its end allow.
fn out_of_bounds<Op, Output>(
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> Option<Reason> {
    let mut events: Vec<(Moment, CounterOp, &Operation<Op, Output>)> = Vec::new();
    let mut refused: Vec<(&Operation<Op, Output>, i64)> = Vec::new();
    for operation in history {
        match what(operation) {
            Some(CounterOp::Add(delta)) if matches!(operation.outcome, Outcome::Fail) => {
                refused.push((operation, delta))
            }
            Some(add @ CounterOp::Add(_)) => events.push((operation.invoked, add, operation)),
            Some(read @ CounterOp::Read(_)) => {
                events.extend(operation.completed.map(|end| (end, read, operation)));
            }
            None => {}
        }
    }
    events.sort_by_cached_key(|(at, ..)| *at);
    let mut min = 0_i128;
    let mut max = 0_i128;
    for (at, event, operation) in events {
        match event {
            CounterOp::Add(delta) => {
                min += i128::from(delta.min(0));
                max += i128::from(delta.max(0));
            }
            CounterOp::Read(sum) if sum < min || max < sum => {
                let who = history.who_got(operation);
                let index = operation.invoked.index;
                let text = format!(
                    "{who} returned {sum} at {at} (operation {index}). By then, the additions \
                     allowed {min} to {max}."
                );
                let reason = Name::WrongSum.reason(IMPOSSIBLE).of_kind(IMPOSSIBLE);
                let mut reason = reason.because(text, [index]);
                let explains = |delta: i64| (min..=max).contains(&(sum - i128::from(delta)));
                refused.retain(|(addition, delta)| addition.invoked < at && explains(*delta));
                if let [(addition, delta)] = refused[..] {
                    let text = format!(
                        "An addition of {delta} would explain it, but {} refused it with a definite error, which \
                         guarantees that nothing changed.",
                        history.who_got(addition)
                    );
                    reason = reason.because(text, [addition.invoked.index]);
                }
                return Some(reason);
            }
            CounterOp::Read(_) => {}
        }
    }
    None
}

/// Returns the reason for a wrong read: the allowed sums, and the addition that makes the difference.
fn why<Op, Output>(
    history: &TypedHistory<Op, Output>,
    (at, read): (Moment, i128),
    acceptable: &[(i128, i128)],
    added: &[Addition<'_, Op, Output>],
    refused: &[Addition<'_, Op, Output>],
) -> Option<Reason> {
    let reader = history
        .iter()
        .find(|operation| operation.completed == Some(at))?;
    let node = history.node_of(reader);
    let index = reader.invoked.index;
    let sum: i128 = added.iter().map(|(_, delta)| delta).sum();
    let lowest = acceptable.first()?.0;
    let highest = acceptable.last()?.1;
    let whose = node.unwrap_or("a final read");
    let name = if read < sum {
        Name::LowSum
    } else {
        Name::WrongSum
    };
    let reason = name.reason(if read < lowest {
        format!("the sum of {whose} is {} too low", lowest - read)
    } else if read > highest {
        format!("the sum of {whose} is {} too high", read - highest)
    } else {
        format!("the sum of {whose} lies between the allowed sums")
    });
    // Shrinking keeps the kind, and should be free to remove the additions without an outcome.
    let kind = if read < sum {
        "the sum of n# is # too low"
    } else {
        "the sum of n# is # too high"
    };

    let mut right = acknowledged(added.len(), sum);
    if acceptable != [(sum, sum)] {
        let sums = alternatives(acceptable, read);
        right += &format!(
            " Additions without an outcome may have taken effect, so the sum must be {sums}."
        );
    }
    let who = node.unwrap_or("The read");
    // A node that is only behind lacks some acknowledged additions.
    let min = lowest - added.iter().map(|(_, delta)| delta.max(&0)).sum::<i128>();
    let max = highest - added.iter().map(|(_, delta)| delta.min(&0)).sum::<i128>();
    let reason = if (min..=max).contains(&read) {
        reason.of_convergence()
    } else {
        reason.case_of(IMPOSSIBLE)
    };
    let reason = reason
        .of_kind(kind)
        .because(
            format!("{who} returned {read} at {at} (operation {index})."),
            [index],
        )
        .because(right, []);

    let of_refused: i128 = refused.iter().map(|(_, delta)| delta).sum();
    let first_refused = refused.iter().find(|(_, delta)| *delta != 0);
    if let Some((first, delta)) = first_refused
        && contains(acceptable, read - of_refused)
    {
        let text = format!(
            "The sum is correct with the {} that failed with a definite error, which guarantees that \
             nothing changed. {} refused to add {delta} at {}.",
            counted(refused.len(), "addition"),
            history.who_got(first),
            first.completed.unwrap_or(first.invoked)
        );
        return Some(reason.because(text, [first.invoked.index]));
    }

    // An addition without an outcome may be part of the difference.
    if acceptable == [(sum, sum)]
        && let Some((addition, delta)) = only_addition(added, (read - sum).abs())
    {
        let index = addition.invoked.index;
        let by = history.node_of(addition).map(|node| format!(" by {node}"));
        let text = format!(
            "The difference equals the addition of {delta}{} at {} (operation {index}).",
            by.unwrap_or_default(),
            addition.invoked
        );
        return Some(reason.because(text, [index]));
    }
    // In a run, a node that lacks one addition usually lacks several, and its messages tell more.
    if !history.is_foreign() {
        return Some(reason);
    }
    let additions = added
        .iter()
        .map(|(addition, delta)| (addition.invoked.index, *delta));
    let fits = |delta: i128| contains(acceptable, read + delta);
    Some(with_lost_addition(reason, additions, fits))
}

/// Returns the addition of this size, if the loss or the double count of no other additions gives the same difference.
fn only_addition<'h, Op, Output>(
    added: &[Addition<'h, Op, Output>],
    size: i128,
) -> Option<Addition<'h, Op, Output>> {
    let &(addition, delta) = added.iter().find(|(_, delta)| delta.abs() == size)?;
    has_one_subset(added, delta).then_some((addition, delta))
}

/// Returns whether exactly one set of additions is known to have this sum, and none its opposite.
fn has_one_subset<Op, Output>(added: &[Addition<'_, Op, Output>], wanted: i128) -> bool {
    // For each sum, whether several sets have it.
    let mut sums: BTreeMap<i128, bool> = BTreeMap::from([(0, false)]);
    for (_, delta) in added.iter().filter(|(_, delta)| *delta != 0) {
        for (sum, are_several) in sums.clone() {
            let known = sums.entry(sum + delta);
            known
                .and_modify(|is_ambiguous| *is_ambiguous = true)
                .or_insert(are_several);
        }
        if sums.len() > MAX_SUMS || sums.get(&wanted) == Some(&true) {
            return false;
        }
    }
    sums.contains_key(&wanted) && !sums.contains_key(&-wanted)
}

/// Adds the number of further wrong reads to the reason for the first one.
fn with_other_reads(reason: Reason, wrong: &[(Moment, i128)]) -> Reason {
    let others = wrong.len() - 1;
    match (wrong.iter().all(|(_, sum)| *sum == wrong[0].1), others) {
        (_, 0) => reason,
        (true, _) => {
            let reads = counted(others, "other read");
            reason.because(format!("{reads} returned the same sum."), [])
        }
        (false, 1) => reason.because("Another read is wrong, too.", []),
        (false, _) => reason.because(format!("{others} other reads are wrong, too."), []),
    }
}

type Addition<'h, Op, Output> = (&'h Operation<Op, Output>, i128);

fn acknowledged(additions: usize, sum: i128) -> String {
    match additions {
        1 => format!("1 addition was acknowledged. It adds {sum}."),
        count => format!("{count} additions were acknowledged. Their sum is {sum}."),
    }
}

fn number(value: i128) -> Edn {
    i64::try_from(value).map_or_else(|_| Edn::BigInt(value.to_string()), Edn::Int)
}

/// Returns the meaning of a figure.
pub fn meaning(name: &str) -> Option<&'static str> {
    (name == "acceptable")
        .then_some("the ranges of correct final reads, with or without each indeterminate addition")
}
