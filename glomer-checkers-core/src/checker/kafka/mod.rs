//! Checks append-only logs: no message may be lost, and each consumer must see the messages in
//! order.
//!
//! This is the analysis of Jepsen's Kafka test, as Maelstrom runs it, with `assign` only. The
//! offsets that sends and polls return define the log of each key. The checker reports these
//! errors:
//!
//! | error | meaning |
//! | --- | --- |
//! | `:lost-write` | an acknowledged message that no poll returned, although a poll returned a later one of the same key |
//! | `:unseen` | an acknowledged message that no poll had returned at the end |
//! | `:G1a` | a polled message whose send failed |
//! | `:precommitted-read` | a transaction that polled its own message |
//! | `:inconsistent-offsets` | different messages at one offset |
//! | `:duplicate` | one message at several offsets |
//! | `:poll-skip` | a process skipped messages from one transaction to its next |
//! | `:nonmonotonic-poll`, `:nonmonotonic-send` | the order was reversed from one transaction of a process to its next |
//! | `:int-…` | the same errors within one transaction |
//! | `:G1c`, `:G1c-realtime` | transactions that depend on each other in a cycle |
//!
//! Maelstrom accepts the following errors, which violate a guarantee to clients:
//!
//! | error | meaning |
//! | --- | --- |
//! | `:undelivered` | an acknowledged message that one node never delivered to a client that polled from its offset or a lower one |
//! | `:uncommitted-offset` | a committed offset beyond the first message that no client had committed |
//! | `:poll-skip`, `:nonmonotonic-poll` | if a poll without messages lies between the two polls, or if the first poll after an `assign` skips |
//!
//! If messages are unseen only because the last polls failed, the verdict is unknown. So it is if only
//! a poll whose result the history lacks may have returned them.
//!
//! Kafka itself skips offsets within a transaction of sends, so `:int-send-skip` does not make a
//! history invalid.
//!
//! Jepsen's checker stops with an exception if a polled message was never sent. This one reports an
//! `:unwritten-read`.

mod commits;
mod cycles;
mod facts;
mod gaps;
mod lag;
mod log;
mod meaning;
mod messages;
mod readers;
mod transaction;
mod why;

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::OpType;
use crate::history::typed::{Operation, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::{Lack, Validity, Verdict};
use crate::words;

use facts::Facts;
use gaps::{Gap, Side};
use log::Log;
use readers::FinalReads;
use transaction::{Event, Id, Names};

pub use meaning::meaning;
pub(crate) use transaction::{LogFunction, LogOp};

/// The maximum number of errors of a type in results, for types that can have many.
const GAPS_SHOWN: usize = 8;
const CYCLES_SHOWN: usize = 8;
const MAX_SHOWN: usize = 32;

/// The errors that result from Kafka's design.
const ALLOWED: [&str; 1] = ["int-send-skip"];

pub(crate) const EMPTY: &str = "empty-transaction-graph";
pub(crate) const UNSEEN: &str = "unseen";
const UNDELIVERED: &str = "undelivered";
const UNCOMMITTED: &str = "uncommitted-offset";

/// # Errors
/// Returns an error if an operation does not have the form of its function.
pub(crate) fn check<'h, Op, Output>(
    history: &'h TypedHistory<Op, Output>,
    what: impl Fn(&'h Operation<Op, Output>) -> Option<LogOp<'h>>,
) -> Result<Verdict, String> {
    let (events, names) = transaction::read(history, what)?;
    let node = |process| history.only_node(process);
    let facts = Facts::new(&events);
    let reads = FinalReads::new(&events, &facts, &names, &node);
    let Errors {
        by_type: errors,
        beyond_jepsen,
    } = if history.operations().is_empty() {
        // Skip the analysis of a history without events.
        Errors::default()
    } else {
        errors(&events, &facts, &reads, &names)?
    };
    let types = |bad: bool| {
        let types = errors
            .keys()
            .filter(|kind| !(bad && ALLOWED.contains(kind)))
            .map(|kind| Edn::kw(*kind));
        types.collect::<Vec<Edn>>()
    };
    let bad = types(true);
    let mut causes: Vec<Edn> = Vec::new();
    for (event, _) in transaction::transactions(&events) {
        if event.end == OpType::Info && event.completed.is_some() {
            let cause = event.error.cloned().unwrap_or_default();
            if !causes.contains(&cause) {
                causes.push(cause);
            }
        }
    }
    let is_open = |kind: &Edn| {
        kind.name() == Some(EMPTY) || reads.unseen_is_open && kind.name() == Some(UNSEEN)
    };
    let verdict = match bad.as_slice() {
        all if reads.unconfirmed > 0 && all.iter().all(is_open) => unconfirmed(reads.unconfirmed),
        [] => Verdict::new(true),
        [alone] if alone.name() == Some(EMPTY) => Verdict::new(true).lacking(Lack::Dependencies),
        all if all.iter().all(is_open) => Verdict::new(Validity::Unknown),
        _ => Verdict::new(false),
    };
    let warnings = missing_results(&events).into_iter().chain(reads.warnings);
    let warnings = warnings.chain(commits::forgotten(&events, &node));
    let verdict = verdict
        .figure("worst-realtime-lag", lag::worst(&events, &names))
        .figure("bad-error-types", Edn::List(bad))
        .figure("error-types", Edn::List(types(false)))
        .figure("info-txn-causes", Edn::List(causes));
    let reasons = if verdict.validity() == Validity::True {
        Vec::new()
    } else {
        let who = |process| history.node_phrase(process);
        why::reasons(&errors, &events, &names, &who, &beyond_jepsen)
    };
    let verdict = errors.into_iter().fold(verdict, |verdict, (kind, found)| {
        verdict.figure(kind, found)
    });
    let verdict = warnings.fold(verdict, Verdict::warn);
    Ok(reasons.into_iter().fold(verdict, Verdict::because))
}

/// Returns a warning if successful polls lack their results.
fn missing_results(events: &[Event<'_>]) -> Option<String> {
    let count = events.iter().filter(|event| event.lacks_result()).count();
    let polls = words::counted(count, "successful poll");
    (count > 0).then(|| format!("the history does not say what {polls} returned"))
}

fn unconfirmed(messages: usize) -> Verdict {
    let messages = words::counted(messages, "acknowledged message");
    let reason = Name::Unreadable.reason("the history lacks the results of polls")
        .because(format!("Only these polls can show whether clients got {messages}."), [])
        .because("Maelstrom writes its final polls' results only to history.txt: put that file beside history.edn.", []);
    Verdict::new(Validity::Unknown).because(reason)
}

/// Finds the errors.
///
/// # Errors
/// Returns an error if no polled message of a key has a valid offset.
fn errors(
    events: &[Event<'_>],
    facts: &Facts,
    reads: &FinalReads,
    names: &Names<'_>,
) -> Result<Errors, String> {
    let logs = log::logs(events, facts, names);
    let by_key: FxHashMap<Id, &Log> = logs.iter().map(|(key, log)| (*key, log)).collect();
    let nowhere = facts.polled_keys().filter(|key| !by_key.contains_key(key));
    if let Some(key) = nowhere.min_by_key(|key| names.value(*key)) {
        return Err(format!(
            "polls of key {} returned no message at an offset of 0 or above",
            names.value(key)
        ));
    }
    let internal = |side| gaps::internal(side, events, &by_key, names);
    let external = |side| gaps::external(side, events, &by_key);
    let within = |gap: &Gap| gap.internal(names, events);
    let across = |gap: &Gap| gap.external(names, events);

    let mut errors = Errors::default();
    errors.note("G1a", messages::failed_but_polled(events, facts, names));
    errors.note("precommitted-read", messages::own_polled(events, names));
    errors.note("unwritten-read", messages::never_sent(events, facts, names));
    errors.note("lost-write", messages::lost(events, facts, &logs, names));
    errors.add_by_size("inconsistent-offsets", log::inconsistent(&logs, names));
    errors.add_by_size("duplicate", log::duplicates(&logs, names));
    let polls = internal(Side::Polls);
    errors.skips("int-poll-skip", polls.skips, within);
    errors.nonmonotonic("int-nonmonotonic-poll", polls.nonmonotonic, within);
    let sends = internal(Side::Sends);
    errors.skips("int-send-skip", sends.skips, within);
    errors.nonmonotonic("int-nonmonotonic-send", sends.nonmonotonic, within);
    let mut polls = external(Side::Polls);
    polls.skips.extend(gaps::after_assignments(events, &by_key));
    let polls = polls.prefer_jepsens();
    errors.beyond_jepsen = vec![UNDELIVERED, UNCOMMITTED];
    for (kind, gaps) in [
        ("poll-skip", &polls.skips),
        ("nonmonotonic-poll", &polls.nonmonotonic),
    ] {
        if gaps.iter().all(|gap| gap.is_beyond_jepsen) {
            errors.beyond_jepsen.push(kind);
        }
    }
    errors.skips("poll-skip", polls.skips, across);
    errors.nonmonotonic("nonmonotonic-poll", polls.nonmonotonic, across);
    let sends = external(Side::Sends);
    errors.nonmonotonic("nonmonotonic-send", sends.nonmonotonic, across);
    let cycles = cycles::find(events, facts, names);
    errors.cycles("G1c", cycles.g1c);
    errors.cycles("G1c-realtime", cycles.g1c_realtime);
    if cycles.empty {
        errors.by_type.insert(EMPTY, counted(1, Vec::new()));
    }
    if let Some(unseen) = messages::unseen(events, facts, names) {
        errors.by_type.insert(UNSEEN, unseen);
    }
    errors.first(UNDELIVERED, &reads.undelivered);
    errors.first(UNCOMMITTED, &commits::made_up(events, names));
    Ok(errors)
}

#[derive(Default)]
struct Errors {
    /// The errors in the form of the results.
    by_type: BTreeMap<&'static str, Edn>,
    /// The types of which Jepsen's checker finds no error.
    beyond_jepsen: Vec<&'static str>,
}

impl Errors {
    /// Adds all errors of a type.
    fn note(&mut self, kind: &'static str, found: Vec<Edn>) {
        if !found.is_empty() {
            self.by_type.insert(kind, counted(found.len(), found));
        }
    }

    /// Adds the first errors of a type.
    fn first(&mut self, kind: &'static str, found: &[Edn]) {
        if !found.is_empty() {
            let shown = found.iter().take(MAX_SHOWN).cloned().collect();
            self.by_type.insert(kind, counted(found.len(), shown));
        }
    }

    /// Adds the errors of a type, sorted by their size: the number of messages or offsets.
    fn add_by_size(&mut self, kind: &'static str, mut found: Vec<(usize, Edn)>) {
        if !found.is_empty() {
            let count = found.len();
            found.sort_by_cached_key(|(size, _)| *size);
            let shown = found.into_iter().take(MAX_SHOWN).map(|(_, found)| found);
            self.by_type.insert(kind, counted(count, shown.collect()));
        }
    }

    /// Adds the widest gaps, the widest last.
    fn skips(&mut self, kind: &'static str, mut found: Vec<Gap>, show: impl Fn(&Gap) -> Edn) {
        if !found.is_empty() {
            found.sort_by_cached_key(|gap| gap.delta);
            let shown = &found[found.len().saturating_sub(GAPS_SHOWN)..];
            let shown = shown.iter().map(show).collect();
            self.by_type.insert(kind, counted(found.len(), shown));
        }
    }

    /// Adds the greatest steps backwards, the greatest first.
    fn nonmonotonic(
        &mut self,
        kind: &'static str,
        mut found: Vec<Gap>,
        show: impl Fn(&Gap) -> Edn,
    ) {
        if !found.is_empty() {
            found.sort_by_cached_key(|gap| gap.delta);
            let shown = found.iter().take(GAPS_SHOWN).map(show).collect();
            self.by_type.insert(kind, counted(found.len(), shown));
        }
    }

    /// Adds the shortest cycles.
    fn cycles(&mut self, kind: &'static str, mut found: Vec<Edn>) {
        if !found.is_empty() {
            let count = found.len();
            found.sort_by_key(|cycle| cycle.get("steps").and_then(Edn::as_seq).map(<[Edn]>::len));
            found.truncate(CYCLES_SHOWN);
            self.by_type.insert(kind, counted(count, found));
        }
    }
}

fn counted(count: usize, shown: Vec<Edn>) -> Edn {
    Edn::map([("count", count.into()), ("errs", Edn::List(shown))])
}
