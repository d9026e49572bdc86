//! Checks sets: reads must return every added element, and keep returning it.
//!
//! This is Jepsen's `set-full` checker without `:linearizable?`.
//!
//! Jepsen intends to reject reads that return an element several times, but its test of the
//! multiplicity is inverted and never applies. So duplicates are accepted here, too. `:duplicated`
//! lists such elements with the highest count in one read, where Maelstrom always prints an empty
//! map. A warning mentions them.
//!
//! The running time grows with the total size of the reads. The memory grows with the number of
//! elements and operations.

mod element;
mod watched;

use std::hash::Hash;

use self::element::{Durability, Element, Known, MadeUp};
use self::watched::{Finished, Watched};
use super::{Onlooker, final_reads};

use crate::edn::Edn;
use crate::history::Excerpt;
use crate::history::excerpt::error_in_words;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::verdict::internal::{Prominence, ReasonExt};
use crate::verdict::name::Name;
use crate::verdict::phrase::{Phrase, aside, phrase};
use crate::verdict::{Carried, Lack, Reason, Validity, Verdict};
use crate::words::{counted, entry, entry_as};

/// The maximum number of stale elements in results.
const WORST_SHOWN: usize = 8;
const QUANTILES: [f64; 5] = [0.0, 0.5, 0.95, 0.99, 1.0];

/// The meaning of an operation for a set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SetOp<'h, Element> {
    /// The operation adds this element.
    Add(&'h Element),
    /// The read returned these elements. Duplicates lead to a warning.
    Read(Vec<&'h Element>),
}

/// Checks that a set keeps every added element, as Jepsen's `set-full` does. The history is invalid
/// if an element is lost. The verdict is unknown if no element is stable.
///
/// Three rules are stricter than those of Jepsen, whose verdict depends on which client reads last.
/// The explanation names the cases that Jepsen accepts:
///
/// - Each read of the final phase stands for itself. The history is invalid if one of them lacks an
///   element that was known before the phase. If all of them failed, the verdict is unknown, also
///   if earlier reads lack elements.
/// - The history is invalid if a read returns an element that nobody had added by then.
/// - The history is invalid if a read returns an element whose additions all failed.
///
/// Jepsen also forgets an element's past when a client adds it again. Here it stays known.
///
/// `what` returns the meaning of each operation for the set. Return `None` for reads without a
/// result, and for operations that do not concern the set.
///
/// | an element is | if |
/// | --- | --- |
/// | *known* | its addition was acknowledged, or a read returned it |
/// | *stable* | the last read that returns it began after the last read that lacks it |
/// | *lost* | a read that lacks it began after it was known, and after all reads that return it |
/// | *never read* | it is neither stable nor lost; the verdict ignores it |
/// | *stale* | it is stable, but a read that began at least 1 ms after it was known lacks it |
///
/// The figures are those of Jepsen, such as `lost` and `stable-latencies`: the time in milliseconds
/// until every read had a known element, by quantile. The figures show additions as `:add`,
/// even if the workload uses another name.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{SetOp, set_full};
/// use glomer_checkers::edn::Edn;
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// enum Op {
///     Insert(u64),
///     All,
/// }
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<Op, Vec<u64>> = [
///     Operation::new(0, Op::Insert(7), ms(0)).ended(ms(10), Outcome::Ok(vec![])),
///     Operation::new(1, Op::Insert(8), ms(0)).ended(ms(10), Outcome::Info),
///     Operation::new(0, Op::All, ms(20)).ended(ms(30), Outcome::Ok(vec![8])),
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = set_full(&history, |operation| match &operation.op {
///     Op::Insert(element) => Some(SetOp::Add(element)),
///     Op::All => Some(SetOp::Read(operation.output()?.iter().collect())),
/// });
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(verdict.get("lost"), Some(&Edn::list([7])));
/// assert_eq!(verdict.get("stable-count"), Some(&Edn::Int(1)));
/// ```
pub fn set_full<'h, Op, Output, Element>(
    history: &'h TypedHistory<Op, Output>,
    what: impl Fn(&'h Operation<Op, Output>) -> Option<SetOp<'h, Element>>,
) -> Verdict
where
    Element: Clone + Eq + Hash + Into<Edn> + Ord + 'h,
{
    let mut events: Vec<(Moment, Event<'_, Op, Output, Element>)> = Vec::new();
    for operation in history {
        let completed = operation.output().and(operation.completed);
        match (what(operation), completed) {
            (Some(SetOp::Add(element)), completed) => {
                events.push((operation.invoked, Event::Add(element)));
                events.extend(completed.map(|at| (at, Event::Added(element))));
                if matches!(operation.outcome, Outcome::Fail) {
                    events.push((operation.invoked, Event::Refused(element)));
                }
            }
            (Some(SetOp::Read(_)), Some(at)) => {
                events.push((operation.invoked, Event::Read));
                events.push((at, Event::Returned(operation)));
            }
            (Some(SetOp::Read(_)) | None, _) => {}
        }
    }
    events.sort_by_cached_key(|(at, _)| *at);
    let mut set: Watched<&Element> = Watched::default();
    for (at, event) in events {
        match event {
            Event::Add(element) => set.add(element, at),
            Event::Added(element) => set.added(&element, at),
            Event::Refused(element) => set.refused(&element),
            Event::Read => set.read(at),
            // Keep the elements of one read at a time.
            Event::Returned(operation) => {
                if let Some(SetOp::Read(elements)) = what(operation) {
                    let result = Some((at, elements.iter()));
                    set.returned(operation.invoked, operation.is_final, result);
                }
            }
        }
    }
    let found = set.finish();
    let made_up = found.made_up.map(|made_up| MadeUp {
        first: *made_up.first,
        read: made_up.read,
        is_added_later: made_up.is_added_later,
        count: made_up.count,
    });
    let elements = found.elements.iter();
    let duplicated = found.duplicated.into_iter();
    let found = Finished {
        elements: elements
            .map(|element| element.with_value(*element.value))
            .collect(),
        duplicated: duplicated
            .map(|(element, times)| (*element, times))
            .collect(),
        made_up,
    };
    verdict(history, found)
}

/// An event of a set.
enum Event<'h, Op, Output, E> {
    Add(&'h E),
    Added(&'h E),
    Refused(&'h E),
    Read,
    Returned(&'h Operation<Op, Output>),
}

/// Checks a set during a run, so that the run need not keep the results of reads.
#[derive(Debug)]
pub struct SetOnlooker<Op> {
    added: fn(&Op) -> Option<&Edn>,
    set: Watched<Edn>,
}

impl<Op> SetOnlooker<Op> {
    /// Creates the checker. `added` returns the element that an operation adds, or `None` for a
    /// read.
    pub fn new(added: fn(&Op) -> Option<&Edn>) -> Self {
        SetOnlooker {
            added,
            set: Watched::default(),
        }
    }
}

impl<Op: 'static> Onlooker<Op, Edn> for SetOnlooker<Op> {
    fn begins(&mut self, op: &Op, at: Moment) {
        match (self.added)(op) {
            Some(element) => self.set.add(element.clone(), at),
            None => self.set.read(at),
        }
    }

    fn ends(&mut self, operation: &mut Operation<Op, Edn>) {
        let completed = operation.output().and(operation.completed);
        if let Some(element) = (self.added)(&operation.op) {
            if let Some(at) = completed {
                self.set.added(element, at);
            } else if matches!(operation.outcome, Outcome::Fail) {
                self.set.refused(element);
            }
            return;
        }
        let elements = operation.output().and_then(Edn::as_seq).unwrap_or_default();
        let result = completed.map(|at| (at, elements.iter()));
        let Operation {
            invoked, is_final, ..
        } = *operation;
        self.set.returned(invoked, is_final, result);
        if let Outcome::Ok(result) = &mut operation.outcome {
            *result = Edn::Nil;
        }
    }

    fn verdict(mut self: Box<Self>, history: &TypedHistory<Op, Edn>) -> Verdict {
        verdict(history, self.set.finish())
    }

    fn boxed_copy(&self) -> Option<Box<dyn Onlooker<Op, Edn>>> {
        let added = self.added;
        let set = self.set.clone();
        Some(Box::new(SetOnlooker { added, set }))
    }
}

fn verdict<Op, Output, E: Clone + Into<Edn> + Ord>(
    history: &TypedHistory<Op, Output>,
    found: Finished<'_, E>,
) -> Verdict {
    let Finished {
        mut elements,
        duplicated,
        made_up,
    } = found;
    elements.sort_by_key(|element| element.value);
    let mut verdict = results(&elements, &duplicated);
    let is_accepted = verdict.validity() == Validity::True && !history.is_foreign();
    let refused = refused_but_read(history, &elements);
    let made_up = made_up.map(|made_up| describe_made_up(&made_up));
    let is_impossible = refused.is_some() || made_up.is_some();
    let unread = final_reads::all_failed(history);
    // Earlier reads may lag behind, as during a partition, so without a final read nothing is lost.
    let missing = match unread {
        Some(_) => None,
        None => lost_or_never_read(history, &elements),
    };
    let mut reasons: Vec<Reason> = [refused, missing, made_up].into_iter().flatten().collect();
    if is_impossible || unread.is_none() && elements.iter().any(Element::is_lost) {
        verdict = verdict.invalid();
        if is_accepted {
            reasons = (reasons.into_iter())
                .map(Reason::accepted_by_maelstrom)
                .collect();
        }
    } else if let Some(reason) = unread {
        verdict = verdict.undecided();
        reasons.push(reason);
    } else if elements.is_empty() {
        verdict = verdict.lacking(Lack::Results);
    }
    let verdict = reasons.into_iter().fold(verdict, Verdict::because);
    let first = duplicated.first();
    let warning = first.map(|(element, times)| {
        let aside = if history.is_foreign() {
            ""
        } else {
            " (Maelstrom accepts duplicates)"
        };
        format!(
            "reads returned {} more than once, such as {}, {times} times in one \
             read: a set contains each element once{aside}",
            counted(duplicated.len(), "element"),
            Excerpt(&edn(*element))
        )
    });
    warning.into_iter().fold(verdict, Verdict::warn)
}

/// Returns the reason for elements that a read returned although their additions failed.
fn refused_but_read<Op, Output, E: Clone + Into<Edn>>(
    history: &TypedHistory<Op, Output>,
    elements: &[Element<'_, E>],
) -> Option<Reason> {
    let found = elements
        .iter()
        .filter_map(|element| Some((element.refused?, element.last_present?, element.value)));
    let (added, read, value) = found.clone().min_by_key(|(added, ..)| *added)?;
    let addition = begun_at(history, added)?;
    let reader = begun_at(history, read)?;
    let error = addition.error.as_ref();
    let error = error.map(|error| format!(" ({})", error_in_words(error)));
    let refusal = phrase!(
        "{} refused it{} at {} ({}). A definite error guarantees that nothing changed.",
        history.who_got(addition),
        error.unwrap_or_default(),
        addition.completed.unwrap_or(added),
        aside(added.index)
    );
    let headline = format!(
        "value {} was read, but its addition failed",
        Excerpt(&edn(value))
    );
    let reason = Name::AbortedRead
        .reason(headline)
        .of_kind("a value was read whose addition failed")
        .says(refusal)
        .says(was_read(history, reader));
    Some(reason.and_others(found.count() - 1, "value"))
}

/// Returns the reason for elements that were read before anybody added them.
fn describe_made_up<E: Clone + Into<Edn>>(found: &MadeUp<'_, E>) -> Reason {
    let shown = edn(found.first);
    let shown = Excerpt(&shown);
    let read = found.read;
    let index = read.index;
    let headline = if found.is_added_later {
        format!("value {shown} was read before a client added it")
    } else {
        format!("value {shown} was read, but never added")
    };
    Name::UnwrittenValue
        .reason(headline)
        .of_kind("a value was read that no client had added")
        .says(phrase!(
            "The read of {} returned it ({}).",
            read,
            aside(index)
        ))
        .and_others(found.count - 1, "value")
}

fn edn(element: &(impl Clone + Into<Edn>)) -> Edn {
    element.clone().into()
}

fn results<E: Clone + Into<Edn>>(
    elements: &[Element<'_, E>],
    duplicated: &[(&E, usize)],
) -> Verdict {
    let outcomes: Vec<(&Element<'_, E>, Durability)> = elements
        .iter()
        .map(|element| (element, element.durability()))
        .collect();
    let select = |wanted: fn(Durability) -> bool| -> Vec<Edn> {
        outcomes
            .iter()
            .filter(|(_, outcome)| wanted(*outcome))
            .map(|(element, _)| edn(element.value))
            .collect()
    };
    let stable_count = select(|outcome| matches!(outcome, Durability::Stable { .. })).len();
    let stale = select(|outcome| matches!(outcome, Durability::Stable { latency: 1.. }));
    let lost = select(|outcome| matches!(outcome, Durability::Lost { .. }));
    let never_read = select(|outcome| outcome == Durability::NeverRead);
    let mut stable_latencies: Vec<i64> = Vec::new();
    let mut lost_latencies: Vec<i64> = Vec::new();
    for (_, outcome) in &outcomes {
        match outcome {
            Durability::Stable { latency } => stable_latencies.push(*latency),
            Durability::Lost { latency } => lost_latencies.push(*latency),
            Durability::NeverRead => {}
        }
    }
    let valid = if !lost.is_empty() {
        Validity::False
    } else if stable_count == 0 {
        Validity::Unknown
    } else {
        Validity::True
    };
    let mut verdict = Verdict::new(valid)
        .figure_before("worst-stale", worst_stale(&outcomes))
        .figure_before("duplicated-count", duplicated.len())
        .figure("lost-count", lost.len())
        .figure("lost", Edn::List(lost))
        .figure("stable-count", stable_count)
        .figure("stale-count", stale.len())
        .figure("stale", Edn::List(stale))
        .figure("never-read-count", never_read.len());
    if let Some(quantiles) = quantiles(stable_latencies) {
        verdict = verdict.figure("stable-latencies", quantiles);
    }
    verdict = verdict.figure("attempt-count", elements.len());
    if let Some(quantiles) = quantiles(lost_latencies) {
        verdict = verdict.figure("lost-latencies", quantiles);
    }
    let duplicated = duplicated
        .iter()
        .map(|(element, times)| (edn(*element), (*times).into()));
    verdict
        .figure("never-read", Edn::List(never_read))
        .figure("duplicated", Edn::Map(duplicated.collect()))
}

/// Returns the reason why the history is not valid: a lost element, or no stable element.
fn lost_or_never_read<Op, Output, E: Clone + Into<Edn>>(
    history: &TypedHistory<Op, Output>,
    elements: &[Element<'_, E>],
) -> Option<Reason> {
    let lost: Vec<(Known, Moment, &Element<'_, E>)> = elements
        .iter()
        .filter(|element| element.is_lost())
        .filter_map(|element| {
            let is_lost = matches!(element.durability(), Durability::Lost { .. });
            let absent = if is_lost {
                element.last_absent.or(element.not_final)
            } else {
                element.not_final
            };
            Some((element.known?, absent?, element))
        })
        .collect();
    // The journal has the most messages for early events.
    let first = lost.iter().min_by_key(|(known, ..)| known.at);
    let Some((known, absent, element)) = first else {
        return never_read(history, elements);
    };
    let value = edn(element.value);
    let shown = Excerpt(&value).to_string();
    let first = ended_at(history, known.at);
    let known = first.map(|operation| {
        let who = history.who_got(operation);
        let index = operation.invoked.index;
        let did = if known.by_a_read {
            "first returned"
        } else {
            "acknowledged"
        };
        let never = match element.last_present {
            Some(_) => "",
            None => ", and no read ever returned it",
        };
        phrase!(
            "{} {} it at {} ({}){}.",
            who,
            did,
            known.at,
            aside(index),
            never
        )
    });
    let returned = element
        .last_present
        .filter(|read| first.is_none_or(|first| first.invoked != *read))
        .and_then(|read| begun_at(history, read));
    let read = begun_at(history, *absent);
    let mut reason = Name::LostValue
        .reason(format!("value {shown} is lost"))
        .of_kind("value # is lost")
        .of_convergence();
    if let Some(known) = known {
        reason = reason.says(known).ranked(Prominence::Timeline);
    }
    if let Some(read) = returned {
        reason = reason
            .says(was_read(history, read))
            .ranked(Prominence::Timeline);
    }
    if let Some(read) = read {
        if let Some(node) = history.node_of(read) {
            reason = reason.carried(Carried {
                value,
                node: node.to_owned(),
                until: absent.time,
            });
        }
        reason = reason
            .says(phrase!(
                "The {} from {} at {} ({}) lacks it.",
                if read.is_final { "final read" } else { "read" },
                history.who_got(read),
                *absent,
                aside(absent.index)
            ))
            .ranked(Prominence::Timeline);
    }
    Some(reason.and_others(lost.len() - 1, "value"))
}

/// Returns the reason for a history without stable elements.
fn never_read<Op, Output, E: Clone + Into<Edn>>(
    history: &TypedHistory<Op, Output>,
    elements: &[Element<'_, E>],
) -> Option<Reason> {
    let is_stable =
        |element: &Element<'_, E>| matches!(element.durability(), Durability::Stable { .. });
    if elements.iter().any(is_stable) {
        return None;
    }
    let headline = match elements.len() {
        0 => {
            return Some(
                Name::Inconclusive.reason("no value was added, so the history is inconclusive"),
            );
        }
        1 => "the only added value is not in the last reads".to_owned(),
        count => format!("none of the {count} added values is in the last reads"),
    };
    let known = elements
        .iter()
        .filter_map(|element| Some((element.known?.at, element)));
    let Some((known, element)) = known.min_by_key(|(at, _)| *at) else {
        return Some(
            Name::Inconclusive
                .reason(headline)
                .because("None was acknowledged or returned.", []),
        );
    };
    let reason = Name::LostValue.reason(headline);
    let Some(operation) = ended_at(history, known) else {
        return Some(reason);
    };
    Some(reason.says(phrase!(
        "Value {} was known at {} ({}), and no read began after that.",
        Excerpt(&edn(element.value)).to_string(),
        known,
        aside(operation.invoked.index)
    )))
}

/// Says that a read returned the value.
fn was_read<Op, Output>(
    history: &TypedHistory<Op, Output>,
    read: &Operation<Op, Output>,
) -> Phrase {
    let who = history.who_got(read);
    let at = read.invoked;
    phrase!(
        "A client read it from {} at {} ({}).",
        who,
        at,
        aside(at.index)
    )
}

fn begun_at<Op, Output>(
    history: &TypedHistory<Op, Output>,
    moment: Moment,
) -> Option<&Operation<Op, Output>> {
    let operations = history.operations();
    let index = operations.binary_search_by_key(&moment, |operation| operation.invoked);
    index.ok().map(|index| &operations[index])
}

fn ended_at<Op, Output>(
    history: &TypedHistory<Op, Output>,
    moment: Moment,
) -> Option<&Operation<Op, Output>> {
    history
        .iter()
        .find(|operation| operation.completed == Some(moment))
}

fn worst_stale<E: Clone + Into<Edn>>(outcomes: &[(&Element<'_, E>, Durability)]) -> Edn {
    let mut stale: Vec<(i64, &Element<'_, E>)> = outcomes
        .iter()
        .filter_map(|(element, outcome)| match outcome {
            Durability::Stable {
                latency: latency @ 1..,
            } => Some((*latency, *element)),
            _ => None,
        })
        .collect();
    // Sort by latency, longest first, then by element, greatest first.
    stale.sort_by_cached_key(|(latency, _)| *latency);
    let known = |known: Known| {
        if known.by_a_read {
            entry(known.at.index)
        } else {
            entry_as(known.at.index, "add")
        }
    };
    let read = |read: Moment| entry(read.index);
    Edn::list(
        stale
            .into_iter()
            .rev()
            .take(WORST_SHOWN)
            .map(|(latency, element)| {
                Edn::map([
                    ("element", edn(element.value)),
                    ("outcome", Edn::kw("stable")),
                    ("stable-latency", latency.into()),
                    ("lost-latency", Edn::Nil),
                    ("known", element.known.map(known).into()),
                    ("last-absent", element.last_absent.map(read).into()),
                ])
            }),
    )
}

/// Returns the latencies at each of [`QUANTILES`], or `None` without latencies.
fn quantiles(mut latencies: Vec<i64>) -> Option<Edn> {
    latencies.sort();
    let last = latencies.len().checked_sub(1)?;
    let entries = QUANTILES.map(|quantile| {
        let index = (latencies.len() as f64 * quantile).floor() as usize;
        let key = if quantile.fract() == 0.0 {
            Edn::Int(quantile as i64)
        } else {
            Edn::Float(quantile)
        };
        (key, latencies[index.min(last)].into())
    });
    Some(Edn::Map(entries.into()))
}

/// Returns the time in milliseconds until an element was in every read, at one of the quantiles of
/// a verdict.
pub fn latency(verdict: &Verdict, quantile: f64) -> Option<f64> {
    let latencies = verdict.get("stable-latencies")?.as_map()?;
    let number = |figure: &Edn| match figure {
        Edn::Int(number) => Some(*number as f64),
        Edn::Float(number) => Some(*number),
        _ => None,
    };
    let mut latencies = latencies.iter();
    let (_, found) = latencies.find(|(with_value, _)| number(with_value) == Some(quantile))?;
    number(found)
}

/// Returns the meaning of a figure.
pub fn meaning(name: &str) -> Option<&'static str> {
    Some(match name {
        "duplicated" => "returned more than once by one read",
        "lost" => "acknowledged or read, but missing from the last reads",
        "lost-latencies" => {
            "ms from when a lost element was known to the last read that had it, by quantile"
        }
        "never-read" => "sent, but in no read",
        "stable-latencies" => {
            "ms from when an element was known until every read had it, by quantile"
        }
        "stale" => "known, missing from a later read, and present again at the end",
        _ => return None,
    })
}
