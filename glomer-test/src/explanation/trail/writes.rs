//! Chooses the writes that a failure is about.

use std::collections::{HashMap, HashSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::KeyAccess;

/// A client operation, with the values that it wrote and read.
#[derive(Clone)]
pub(crate) struct Operation<'a> {
    pub(crate) begun: &'a Op,
    pub(crate) ended: Option<&'a Op>,
    accesses: Vec<KeyAccess>,
}

impl Operation<'_> {
    pub(crate) fn end(&self) -> i64 {
        self.ended.unwrap_or(self.begun).time
    }

    pub(crate) fn has_ended_as(&self, kind: OpType) -> bool {
        self.ended.is_some_and(|entry| entry.kind == kind)
    }

    fn accesses_to(&self, key: &Edn) -> impl Iterator<Item = &KeyAccess> {
        self.accesses
            .iter()
            .filter(move |access| access.key == *key)
    }

    /// Returns whether its request has this value for a key: to write it, or as the value that a `cas` expects.
    fn sends(&self, key: &Edn, value: &Edn) -> bool {
        self.accesses_to(key).any(|access| {
            let mut values = access.written.iter().chain(access.read.iter().flatten());
            access.written.is_some() && values.any(|sent| sent == value)
        })
    }

    /// Returns how often the operation found a value, or `None` if it did not read the key.
    pub(super) fn copies_read(&self, key: &Edn, value: &Edn) -> Option<usize> {
        let has_result = self.has_ended_as(OpType::Ok);
        let reads = self
            .accesses_to(key)
            .filter_map(|access| access.read.as_ref());
        let counts = reads.map(|values| {
            values
                .iter()
                .filter(|read| has_result && *read == value)
                .count()
        });
        counts.max()
    }
}

/// A write that gets a trail.
pub(crate) struct CitedWrite<'a> {
    pub(crate) key: Edn,
    pub(crate) value: Edn,
    pub(crate) writer: Operation<'a>,
    /// The other cited operations on the key that ended after the write had begun.
    pub(crate) witnesses: Vec<Operation<'a>>,
    /// The other operations whose requests have the same key and value, oldest first.
    pub(crate) lookalikes: Vec<Operation<'a>>,
    /// The time at which the trail ends.
    pub(crate) end: i64,
}

/// Returns the write that a reason is about, and the one that competes with it, if any.
pub(crate) fn cited_writes<'a>(
    reason: &Reason,
    run: &'a Run,
    workload: &AnyWorkload,
) -> Vec<CitedWrite<'a>> {
    let is_cited = |begun: &Op| reason.operations().contains(&begun.index);
    let all = run.pairs().into_iter().map(|(begun, ended)| Operation {
        begun,
        ended,
        // The results of all reads may be large.
        accesses: workload.accesses(begun, ended.filter(|_| is_cited(begun))),
    });
    let all: Vec<Operation<'_>> = all.collect();
    let cited: Vec<&Operation<'_>> = all.iter().filter(|op| is_cited(op.begun)).collect();
    let Some(end) = cited.iter().map(|op| op.end()).max() else {
        return Vec::new();
    };

    // Of several operations that wrote a value, the last one in this order counts.
    let mut earlier: Vec<&Operation<'_>> = all.iter().filter(|op| op.begun.time <= end).collect();
    earlier.sort_by_key(|op| (!op.has_ended_as(OpType::Fail), is_cited(op.begun)));
    let mut writers = HashMap::new();
    for op in earlier {
        for access in &op.accesses {
            writers.extend(
                access
                    .written
                    .iter()
                    .map(|value| ((&access.key, value), op)),
            );
        }
    }

    let mut candidates: Vec<Candidate<'_, 'a>> = mentioned(reason, &cited)
        .into_iter()
        .filter_map(|(key, value)| Candidate::new(key, value, writers.get(&(key, value))?, &cited))
        .collect();
    // Among equals, the latest write comes first: a list has many old elements.
    candidates.sort_by_key(|write| {
        (
            reason.written() == Some(write.value),
            write.evidence,
            is_cited(write.writer.begun),
            write.writer.begun.index,
        )
    });
    let Some(first) = candidates.pop() else {
        return Vec::new();
    };
    let rival = candidates.into_iter().rfind(|write| {
        write.evidence == Evidence::Disputed
            || write.key == first.key && is_cited(write.writer.begun)
    });

    let chosen = [first].into_iter().chain(rival).map(|write| CitedWrite {
        key: write.key.clone(),
        value: write.value.clone(),
        writer: write.writer.clone(),
        // A reason that cites only the write is about all later reads.
        end: if cited.len() == 1 && is_cited(write.writer.begun) {
            run.end()
        } else {
            end
        },
        lookalikes: (all.iter())
            .filter(|op| {
                op.begun.index != write.writer.begun.index && op.sends(write.key, write.value)
            })
            .cloned()
            .collect(),
        witnesses: write.witnesses.into_iter().cloned().collect(),
    });
    chosen.collect()
}

/// Returns the values of the cited operations on the reason's keys, or only the value that it calls missing.
fn mentioned<'o>(reason: &'o Reason, cited: &[&'o Operation<'_>]) -> Vec<(&'o Edn, &'o Edn)> {
    let mut values = Vec::new();
    for KeyAccess { key, written, read } in cited.iter().flat_map(|op| &op.accesses) {
        match reason.missing() {
            Some((missing, _)) => values.push((key, &missing.value)),
            None => values.extend(
                written
                    .iter()
                    .chain(read.iter().flatten())
                    .map(|value| (key, value)),
            ),
        }
    }
    let mut seen = HashSet::new();
    values.retain(|pair| reason.concerns(pair.0) && seen.insert(*pair));
    values
}

/// What the cited operations say of a write, the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    None,
    SameKey,
    Read,
    /// An operation lacks the value, or has it twice.
    Disputed,
}

struct Candidate<'o, 'a> {
    key: &'o Edn,
    value: &'o Edn,
    writer: &'o Operation<'a>,
    witnesses: Vec<&'o Operation<'a>>,
    evidence: Evidence,
}

impl<'o, 'a> Candidate<'o, 'a> {
    /// Returns `None` for a write that failed, unless an operation read its value.
    fn new(
        key: &'o Edn,
        value: &'o Edn,
        writer: &'o Operation<'a>,
        cited: &[&'o Operation<'a>],
    ) -> Option<Self> {
        let mut witnesses = cited.to_vec();
        witnesses.retain(|op| {
            // A poll without messages names no key.
            let may_use_key = op.accesses.is_empty() || op.accesses_to(key).next().is_some();
            may_use_key && op.begun.index != writer.begun.index && op.end() >= writer.begun.time
        });
        let copies = || witnesses.iter().map(|op| op.copies_read(key, value));
        if writer.has_ended_as(OpType::Fail) && copies().flatten().all(|count| count == 0) {
            return None;
        }

        let evidence = copies().map(|count| match count {
            None => Evidence::SameKey,
            Some(1) => Evidence::Read,
            Some(_) => Evidence::Disputed,
        });
        let evidence = evidence.max().unwrap_or(Evidence::None);
        Some(Candidate {
            key,
            value,
            writer,
            witnesses,
            evidence,
        })
    }
}
