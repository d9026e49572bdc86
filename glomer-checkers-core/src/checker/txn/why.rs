//! Describes anomalies: the transactions, and the reasons for their order.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::edn::Edn;
use crate::history::{Excerpt, OpType};
use crate::verdict::Reason;
use crate::verdict::phrase::{Phrase, aside, phrase};
use crate::words::capital;

use super::meaning::meaning;
use super::transactions::{Entry, Mop, Transaction};
use super::txn_history::{Sentence, TxnHistory};
use crate::verdict::internal::{ReasonExt, Subject};

/// The anomalies, the most important first. Cycles come last, the most informative ones first.
const ORDER: [&str; 18] = [
    "unrequested-result",
    "unwritten-read",
    "duplicate-elements",
    "incompatible-order",
    "cyclic-versions",
    "internal",
    "future-read",
    "G1a",
    "dirty-update",
    "G1b",
    "lost-update",
    "stale-read",
    "G0",
    "G1c",
    "G-single",
    "G-nonadjacent",
    "G2",
    "cycle",
];
/// The maximum number of transactions whose operations the description lists.
const SHOWN: usize = 3;
/// The maximum number of elements of a list in the description.
const ELEMENTS: usize = 6;

/// The first case of an anomaly. Texts refer to transactions by the index of their end, such as
/// `T17`.
pub(super) struct Case {
    /// The name of the anomaly.
    pub(super) kind: String,
    /// The number of cases.
    pub(super) count: usize,
    pub(super) what: Evidence,
}

pub(super) enum Evidence {
    /// A description, and the ends of the transactions that it names.
    Text(String, Vec<usize>),
    /// A cycle of dependencies.
    Cycle(Vec<Dependency>),
    /// Forced orders of writes, and the cycle that follows from them.
    Proof(Vec<Sentence>, Vec<Dependency>),
    /// Two reads of a key that contradict each other.
    Reads(Edn, Vec<Edn>),
}

/// A transaction that must precede another one. Both are given by the indices of their ends.
pub(super) struct Dependency {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) relation: String,
    pub(super) why: String,
}

/// Returns the position of an anomaly in the order of importance.
pub(super) fn rank(kind: &str) -> (usize, usize) {
    let index = ORDER.iter().position(|name| kind.starts_with(name));
    (index.unwrap_or(ORDER.len()), kind.len())
}

/// Describes a case. `who` returns the node of a process.
pub(super) fn reason(case: &Case, txns: &TxnHistory<'_>, who: &dyn Fn(u64) -> Phrase) -> Reason {
    let headline = match meaning(&case.kind) {
        Some(meaning) => format!("{}: {meaning}", case.kind),
        None => case.kind.clone(),
    };
    let names = Names::new(txns, who);
    let reason = Reason::new(headline).with_headline_as_kind();
    let reason = match &case.what {
        Evidence::Text(text, ends) => {
            let reason = names.introduce(reason, ends, SHOWN);
            let reason = reason.because(format!("{}.", capital(&names.rename(text, ends))), []);
            reason.about(names.subjects(ends))
        }
        Evidence::Cycle(steps) => names.cycle(reason, &[], steps),
        Evidence::Proof(orders, steps) => names.cycle(reason, orders, steps),
        Evidence::Reads(key, values) => names.reads(reason, key, values),
    };
    reason.and_others(case.count - 1, "case")
}

/// The names of transactions in a description.
struct Names<'a> {
    txns: &'a TxnHistory<'a>,
    by_end: FxHashMap<usize, &'a Transaction>,
    who: &'a dyn Fn(u64) -> Phrase,
}

impl<'a> Names<'a> {
    fn new(txns: &'a TxnHistory<'a>, who: &'a dyn Fn(u64) -> Phrase) -> Self {
        let ends = txns.transactions().iter();
        let by_end = ends.map(|transaction| (transaction.last_entry().at.index, transaction));
        Names {
            txns,
            by_end: by_end.collect(),
            who,
        }
    }

    /// Returns the name of a transaction: `T1` for the first of `ends`.
    fn name(&self, end: usize, ends: &[usize]) -> String {
        let index = ends.iter().position(|other| *other == end);
        index.map_or_else(|| format!("T{end}"), |index| format!("T{}", index + 1))
    }

    /// Returns the operations of the transactions with these ends.
    fn subjects(&self, ends: &[usize]) -> Vec<Subject> {
        let known = ends.iter().filter_map(|end| self.by_end.get(end));
        known
            .map(|transaction| Subject::Operation(transaction.invocation.at.index))
            .collect()
    }

    /// Replaces each `T17` in `text` with this name.
    fn rename(&self, text: &str, ends: &[usize]) -> String {
        let mut renamed = String::new();
        let mut before = ' ';
        let mut rest = text;
        while let Some(c) = rest.chars().next() {
            let digits = rest[c.len_utf8()..].bytes();
            let digits = digits.take_while(u8::is_ascii_digit).count();
            let end = rest.get(1..=digits).and_then(|digits| digits.parse().ok());
            match end {
                Some(end) if c == 'T' && !before.is_alphanumeric() && ends.contains(&end) => {
                    renamed += &self.name(end, ends);
                    rest = &rest[1 + digits..];
                }
                _ => {
                    renamed.push(c);
                    rest = &rest[c.len_utf8()..];
                }
            }
            before = c;
        }
        renamed
    }

    /// Describes a cycle, after the orders of writes that it depends on.
    fn cycle(&self, reason: Reason, orders: &[Sentence], steps: &[Dependency]) -> Reason {
        let cited = orders.iter().flat_map(|order| order.ends.iter().copied());
        let mut ends: Vec<usize> = cited.chain(steps.iter().map(|step| step.from)).collect();
        let mut named = FxHashSet::default();
        ends.retain(|end| named.insert(*end));
        // A terminal shows only the first lines, and those should reach the contradiction.
        let is_long = !orders.is_empty() && orders.len() + steps.len() > SHOWN;
        let mut reason = self.introduce(reason, &ends, if is_long { 0 } else { SHOWN });
        for order in orders {
            let line = format!("{}.", self.rename(&order.text, &ends));
            reason = reason.because(line, []).about(self.subjects(&order.ends));
        }
        for (index, step) in steps.iter().enumerate() {
            let but = if index + 1 == steps.len() { "But " } else { "" };
            let (from, to) = (self.name(step.from, &ends), self.name(step.to, &ends));
            let why = match step.relation.as_str() {
                "realtime" => self.ended_before(step, &ends),
                _ => self.rename(&step.why, &ends).into(),
            };
            let line = phrase!("{}{} came before {}: {}.", but, from, to, why);
            reason = reason
                .says(line)
                .about(self.subjects(&[step.from, step.to]));
        }
        reason
    }

    /// Introduces the transactions, and lists their operations if they are few.
    fn introduce(&self, reason: Reason, ends: &[usize], max_listed: usize) -> Reason {
        let described = |end: usize| {
            let transaction = self.by_end.get(&end)?;
            let done = transaction.last_entry();
            let (from, index) = (transaction.invocation.at, transaction.invocation.at.index);
            let failed = match done.kind {
                OpType::Fail => ", failed",
                OpType::Info | OpType::Invoke => ", indeterminate",
                OpType::Ok => "",
            };
            let until = match &transaction.completion {
                Some(end) => phrase!("to {}", end.at),
                None => "on".to_owned().into(),
            };
            let text = phrase!(
                "{} is the transaction of {} from {} {} ({}{})",
                self.name(end, ends),
                (self.who)(done.process),
                from,
                until,
                aside(index),
                failed
            );
            Some((text, self.mops(done)))
        };
        let described: Vec<(Phrase, String)> = ends.iter().copied().filter_map(described).collect();
        if described.len() <= max_listed {
            let lines = described.into_iter();
            let lines = lines.map(|(text, mops)| phrase!("{}: {}.", text, mops));
            return lines.fold(reason, Reason::says);
        }
        let texts = described.into_iter().map(|(text, _)| text).collect();
        reason.says(phrase!("{}.", Phrase::join(texts, ", ", " and ")))
    }

    fn mops(&self, entry: &Entry) -> String {
        let shown = entry.mops.iter().map(
            |Mop {
                 is_write,
                 key,
                 value,
             }| {
                let f = if *is_write { self.txns.write } else { "r" };
                format!("{f} {} {}", Excerpt(key), end_of(value))
            },
        );
        shown.collect::<Vec<String>>().join(", ")
    }

    fn ended_before(&self, step: &Dependency, ends: &[usize]) -> Phrase {
        let (from, to) = (self.name(step.from, ends), self.name(step.to, ends));
        let first = self.by_end.get(&step.from);
        let end = first.and_then(|first| first.completion.as_ref());
        match (end, self.by_end.get(&step.to)) {
            (Some(end), Some(then)) => {
                let start = then.invocation.at;
                phrase!(
                    "{} ended at {}, and {} began at {}",
                    from,
                    end.at,
                    to,
                    start
                )
            }
            _ => self.rename(&step.why, ends).into(),
        }
    }

    /// Describes the reads that contradict each other.
    fn reads(&self, reason: Reason, key: &Edn, values: &[Edn]) -> Reason {
        let found = values.iter().filter_map(|value| {
            let mut oks = self.txns.oks();
            let ok = oks.find(|ok| ok.reads().any(|mop| mop.key == *key && mop.value == *value))?;
            let transaction = self.by_end.get(&ok.at.index)?;
            Some(phrase!(
                "{} read key {} as {} at {} ({}).",
                (self.who)(ok.process),
                Excerpt(key).to_string(),
                Excerpt(value).to_string(),
                ok.at,
                aside(transaction.invocation.at.index)
            ))
        });
        found
            .fold(reason, Reason::says)
            .because("Neither list is a prefix of the other.", [])
    }
}

/// Returns a value. Shows only the end of a long list.
fn end_of(value: &Edn) -> String {
    match value.as_seq() {
        Some(elements) if elements.len() > ELEMENTS => {
            let last = elements[elements.len() - ELEMENTS..].iter();
            let last: Vec<String> = last.map(|element| Excerpt(element).to_string()).collect();
            format!("[… {}]", last.join(" "))
        }
        _ => Excerpt(value).to_string(),
    }
}
