//! Describes anomalies: the transactions, and the reasons for their order.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::edn::Edn;
use crate::history::{Excerpt, OpType};
use crate::verdict::Reason;
use crate::verdict::name::Name;
use crate::verdict::phrase::{Part, Phrase, aside, phrase};
use crate::words::{capital, counted, shortened};

use super::append_order::OrderingRead;
use super::meaning::meaning;
use super::transactions::{Entry, Transaction};
use super::txn_history::TxnHistory;
use crate::verdict::internal::{ReasonExt, Subject};

/// The anomalies, the most important first. Cycles come last, the most informative ones first.
const ORDER: [(&str, Name); 19] = [
    ("unrequested-result", Name::WrongResult),
    ("altered-result", Name::WrongResult),
    ("unwritten-read", Name::UnwrittenValue),
    ("duplicate-elements", Name::Duplicate),
    ("incompatible-order", Name::IncompatibleOrder),
    ("cyclic-versions", Name::IncompatibleOrder),
    ("internal", Name::InternalRead),
    ("future-read", Name::InternalRead),
    ("G1a", Name::AbortedRead),
    ("dirty-update", Name::AbortedRead),
    ("G1b", Name::IntermediateRead),
    ("lost-update", Name::LostUpdate),
    ("stale-read", Name::StaleRead),
    ("G0", Name::DirtyWrite),
    ("G1c", Name::CircularFlow),
    ("G-single", Name::ReadSkew),
    ("G-nonadjacent", Name::LongFork),
    ("G2", Name::WriteSkew),
    ("cycle", Name::NoOrder),
];
/// The maximum number of transactions that one sentence introduces.
const TRANSACTIONS: usize = 6;
/// The maximum number of characters in a sentence.
const CHARACTERS: usize = 400;
/// The maximum number of a transaction's operations in the description.
const STEPS: usize = 6;
/// The maximum number of forced orders of writes in the description.
const FORCED_ORDERS: usize = 4;
/// The maximum number of elements of a list in the description.
const ELEMENTS: usize = 6;
/// The length up to which a comparison shows a whole list.
const WHOLE_BYTES: usize = 80;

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
    Text(Sentence),
    /// A cycle of dependencies.
    Cycle(Vec<Dependency>),
    /// Forced orders of writes, and the cycle that follows from them.
    Proof(Vec<ForcedOrder>, Vec<Dependency>),
    /// Two reads of a key that contradict each other.
    Reads(Edn, Vec<Edn>),
}

impl Evidence {
    /// Returns the ends of the transactions that the evidence names.
    pub(super) fn ends(&self) -> Vec<usize> {
        match self {
            Self::Text(sentence) => sentence.ends.clone(),
            Self::Cycle(steps) => steps.iter().map(|step| step.from).collect(),
            Self::Proof(orders, steps) => {
                let cited = orders.iter().flat_map(|order| &order.argument.ends);
                cited
                    .copied()
                    .chain(steps.iter().map(|step| step.from))
                    .collect()
            }
            Self::Reads(..) => Vec::new(),
        }
    }
}

/// An error in words.
#[derive(Clone)]
pub(super) struct Sentence {
    pub(super) text: String,
    /// The ends of the transactions that the text names.
    pub(super) ends: Vec<usize>,
    /// The keys whose reads and writes the text is about.
    pub(super) keys: Vec<Edn>,
    /// The written value that the text is about.
    pub(super) written: Option<Edn>,
}

impl Sentence {
    pub(super) fn new(text: String, ends: Vec<usize>, key: Option<&Edn>) -> Self {
        let keys = key.into_iter().cloned().collect();
        Self {
            text,
            ends,
            keys,
            written: None,
        }
    }

    pub(super) fn of_write(self, value: &Edn) -> Self {
        let written = Some(value.clone());
        Self { written, ..self }
    }
}

/// The order in which two transactions must have written a key.
pub(super) struct ForcedOrder {
    pub(super) claim: Sentence,
    /// The claim with its reason.
    pub(super) argument: Sentence,
}

/// A transaction that must precede another one. Both are given by the indices of their ends.
#[derive(Clone)]
pub(super) struct Dependency {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) relation: String,
    pub(super) why: String,
    /// The key whose reads and writes show the order.
    pub(super) key: Option<Edn>,
}

/// Returns the position of an anomaly in the order of importance.
pub(super) fn rank(kind: &str) -> (usize, usize) {
    let index = ORDER.iter().position(|(stem, _)| kind.starts_with(stem));
    (index.unwrap_or(ORDER.len()), kind.len())
}

/// Describes a case. `who` returns the node of a process, or else its client.
pub(super) fn reason(case: &Case, txns: &TxnHistory<'_>, who: &dyn Fn(u64) -> Phrase) -> Reason {
    let names = Names::new(txns, who);
    let headline = match meaning(&case.kind) {
        Some(meaning) => format!("{}: {meaning}", case.kind),
        None => case.kind.clone(),
    };
    let name = ORDER
        .get(rank(&case.kind).0)
        .map_or(Name::NoOrder, |(_, name)| *name);
    let mut reason = name.reason(headline).with_headline_as_kind().whole();
    if let Evidence::Cycle(steps) = &case.what
        && let Some(loss) = steps.iter().find_map(|step| names.lost_append(step))
    {
        let headline = format!("{}: an acknowledged append is lost", case.kind);
        reason = reason.with_headline(headline).says(loss);
    }
    let reason = match &case.what {
        Evidence::Text(Sentence {
            text,
            ends,
            keys,
            written,
        }) => {
            let first = ends.iter().take(TRANSACTIONS);
            let reason = first.fold(reason.of_write(written.clone()), |reason, &end| {
                names.introduce(reason, end, ends, &Vec::from_iter(keys))
            });
            let text = shortened(&capital(&names.rename(text, ends)), CHARACTERS);
            reason
                .because(text + ".", [])
                .with_subjects(names.subjects(ends))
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
    fn cycle(&self, mut reason: Reason, orders: &[ForcedOrder], steps: &[Dependency]) -> Reason {
        // The cycle builds on the last orders, and those on the earlier ones.
        let (earlier, last) = orders.split_at(orders.len().saturating_sub(FORCED_ORDERS));
        let orders: Vec<&Sentence> = last
            .iter()
            .map(|order| {
                let is_short = order.argument.ends.len() <= TRANSACTIONS;
                if is_short {
                    &order.argument
                } else {
                    &order.claim
                }
            })
            .collect();
        let steps = self.without_chains(steps);
        let cited = orders.iter().flat_map(|order| order.ends.iter().copied());
        let mut ends: Vec<usize> = cited.chain(steps.iter().map(|step| step.from)).collect();
        let mut named = FxHashSet::default();
        ends.retain(|end| named.insert(*end));
        for &end in &ends {
            let orders = orders.iter().filter(|order| order.ends.contains(&end));
            let steps = steps
                .iter()
                .filter(|step| step.from == end || step.to == end);
            let keys = orders.flat_map(|order| &order.keys);
            let keys: Vec<&Edn> = keys.chain(steps.flat_map(|step| &step.key)).collect();
            reason = self.introduce(reason, end, &ends, &keys);
        }
        if !earlier.is_empty() {
            let count = counted(earlier.len(), "more forced order");
            let line = format!("The results have {count} of writes, under `write-orders`.");
            reason = reason.because(line, []);
        }
        for order in orders {
            let line = format!("{}.", self.rename(&order.text, &ends));
            reason = reason
                .because(line, [])
                .with_subjects(self.subjects(&order.ends));
        }
        for (index, step) in steps.iter().enumerate() {
            let but = if index + 1 == steps.len() { "But " } else { "" };
            let from = self.name(step.from, &ends);
            let to = self.name(step.to, &ends);
            let why = match self.session(step) {
                Some(process) => {
                    let client = Part::Process(process);
                    phrase!("{} ran {} before {}", client, from.as_str(), to.as_str())
                }
                None if step.relation == "realtime" => self.ended_before(step, &ends),
                None => self.with_evidence(step, &ends),
            };
            let line = phrase!("{}{} came before {}: {}.", but, from, to, why);
            reason = reason
                .says(line)
                .with_subjects(self.subjects(&[step.from, step.to]));
        }
        reason.citing_each_once()
    }

    /// Returns the read behind a dependency between two appends.
    fn ordering_read<'s>(&'s self, step: &'s Dependency) -> Option<OrderingRead<'s>> {
        if step.relation != "ww" || self.txns.write != "append" {
            return None;
        }
        let entry = |end| Some(&self.by_end.get(end)?.invocation);
        OrderingRead::find(
            self.txns,
            step.key.as_ref()?,
            entry(&step.from)?,
            entry(&step.to)?,
        )
    }

    /// Describes the second append of a dependency, if it had succeeded before the read that lacks it began.
    fn lost_append(&self, step: &Dependency) -> Option<Phrase> {
        let read = self.ordering_read(step)?;
        let element = read.unread?;
        let writer = self.by_end.get(&step.to)?;
        let end = writer.last_entry();
        let start = read.reader.invocation.at;
        (end.kind == OpType::Ok && end.at.index < start.index).then(|| {
            phrase!(
                "The append of {} to key {} was acknowledged ({}), but a later read ({}) returned {} without it.",
                Excerpt(element).to_string(),
                Excerpt(read.key).to_string(),
                aside(writer.invocation.at.index),
                aside(start.index),
                end_of(read.list)
            )
        })
    }

    /// Says why a dependency holds. Nobody has seen the order of two appends, so it needs its read.
    fn with_evidence(&self, step: &Dependency, ends: &[usize]) -> Phrase {
        let why = self.rename(&step.why, ends);
        let Some(read) = self.ordering_read(step) else {
            return why.into();
        };
        let reader = aside(read.reader.invocation.at.index);
        match read.unread {
            None => phrase!("{}, as a read shows ({})", why, reader),
            Some(element) => phrase!(
                "a read of key {} has {}'s append, but not {}'s {} ({})",
                Excerpt(read.key).to_string(),
                self.name(step.from, ends),
                self.name(step.to, ends),
                Excerpt(element).to_string(),
                reader
            ),
        }
    }

    /// Returns the process whose own order is the reason for a dependency.
    fn session(&self, step: &Dependency) -> Option<u64> {
        let process = |end| Some(self.by_end.get(end)?.invocation.process);
        let is_in_order = step.relation == "process" && step.from < step.to;
        process(&step.from).filter(|&first| is_in_order && process(&step.to) == Some(first))
    }

    /// Joins consecutive steps of real time, and those of one session. Both orders are transitive.
    fn without_chains(&self, steps: &[Dependency]) -> Vec<Dependency> {
        let chains = steps.chunk_by(|step, next| {
            step.relation == "realtime" && next.relation == "realtime"
                || self.session(step).is_some() && self.session(next).is_some()
        });
        let joined = chains.map(|chain| Dependency {
            to: chain[chain.len() - 1].to,
            ..chain[0].clone()
        });
        joined.collect()
    }

    /// Adds a line that introduces a transaction. `keys` are those that the reason needs from it.
    fn introduce(&self, reason: Reason, end: usize, ends: &[usize], keys: &[&Edn]) -> Reason {
        let Some(transaction) = self.by_end.get(&end) else {
            return reason;
        };
        let from = transaction.invocation.at;
        let done = transaction.last_entry();
        let failed = match done.kind {
            OpType::Fail => ", failed",
            OpType::Info | OpType::Invoke => ", indeterminate",
            OpType::Ok => "",
        };
        let until = match &transaction.completion {
            Some(end) => phrase!("to {}", end.at),
            None => "on".into(),
        };
        reason.resting_on(keys.iter().copied()).says(phrase!(
            "{} is the transaction of {} from {} {} ({}{}): {}.",
            self.name(end, ends),
            (self.who)(done.process),
            from,
            until,
            aside(from.index),
            failed,
            self.mops(done, keys)
        ))
    }

    /// Lists the operations of a transaction. Of a long one, lists only those on these keys.
    fn mops(&self, entry: &Entry, keys: &[&Edn]) -> String {
        if entry.mops.is_empty() {
            return "no operation".to_owned();
        }
        let mut shown: Vec<usize> = (0..entry.mops.len()).collect();
        if shown.len() > STEPS && !keys.is_empty() {
            shown.retain(|&index| keys.contains(&&entry.mops[index].key));
        }
        if shown.len() > STEPS {
            shown.drain(STEPS / 2..shown.len() - STEPS / 2);
        }
        let mut texts = Vec::new();
        for (index, mop) in entry.mops.iter().enumerate() {
            if shown.contains(&index) {
                let f = if mop.is_write { self.txns.write } else { "r" };
                texts.push(format!("{f} {} {}", Excerpt(&mop.key), end_of(&mop.value)));
            } else if index == 0 || shown.contains(&(index - 1)) {
                texts.push("…".to_owned());
            }
        }
        texts.join(", ")
    }

    fn ended_before(&self, step: &Dependency, ends: &[usize]) -> Phrase {
        let from = self.name(step.from, ends);
        let to = self.name(step.to, ends);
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
        let found = values
            .iter()
            .zip(values.iter().rev())
            .filter_map(|(value, other)| {
                let mut oks = self.txns.oks();
                let ok =
                    oks.find(|ok| ok.reads().any(|mop| mop.key == *key && mop.value == *value))?;
                let transaction = self.by_end.get(&ok.at.index)?;
                Some(phrase!(
                    "{} read key {} as {} at {} ({}).",
                    (self.who)(ok.process),
                    Excerpt(key).to_string(),
                    beside(value, other),
                    ok.at,
                    aside(transaction.invocation.at.index)
                ))
            });
        found
            .fold(reason.resting_on([key]), Reason::says)
            .because("Neither list is a prefix of the other.", [])
    }
}

/// Returns a value. Shows only the end of a long list.
fn end_of(value: &Edn) -> String {
    up_to(value, usize::MAX)
}

/// Returns a value. Of a long list, shows only where it first differs from `other`. A list that begins
/// with `...` has only its end.
pub(super) fn beside(value: &Edn, other: &Edn) -> String {
    let whole = value.to_string();
    if whole.len() <= WHOLE_BYTES {
        return whole;
    }
    let [own, others] = [value, other].map(|list| list.as_seq().unwrap_or_default());
    let is_same = |(one, another): &(&Edn, &Edn)| one == another;
    let is_end = |list: &[Edn]| matches!(list.first(), Some(Edn::Symbol(_)));
    let difference = if is_end(own) || is_end(others) {
        own.len()
            - own
                .iter()
                .rev()
                .zip(others.iter().rev())
                .take_while(is_same)
                .count()
    } else {
        own.iter().zip(others).take_while(is_same).count() + 1
    };
    up_to(value, difference + 1)
}

/// Returns a value. Of a long list, shows only a few elements before the index `end`.
fn up_to(value: &Edn, end: usize) -> String {
    let Some(elements) = value.as_seq().filter(|all| all.len() > ELEMENTS) else {
        return Excerpt(value).to_string();
    };
    let end = end.clamp(ELEMENTS, elements.len());
    let shown = elements[end - ELEMENTS..end].iter();
    let shown: Vec<String> = shown.map(|element| Excerpt(element).to_string()).collect();
    let before = if end > ELEMENTS { "… " } else { "" };
    let after = if end < elements.len() { " …" } else { "" };
    format!("[{before}{}{after}]", shown.join(" "))
}
