//! Matches each read with the write that it saw.
//!
//! A transaction of unknown outcome counts as committed if a client saw one of its writes. Otherwise
//! it counts as aborted, which loses no execution: an unseen transaction only adds constraints.
//!
//! A read of a value that a register got more than once is skipped, and counts as seeing no write. That
//! only removes constraints, so a refutation still holds.

use rustc_hash::FxHashMap;

use super::history::{Access, CompactHistory};
use crate::checker::txn::why::Sentence;
use crate::history::{Excerpt, OpType};

const UNRANKED: usize = usize::MAX;

/// What one transaction left in one key. Version `k` is the initial state of key `k`.
pub(super) struct Version {
    pub(super) key: usize,
    pub(super) value: usize,
    pub(super) writer: Option<usize>,
    pub(super) readers: Vec<usize>,
    /// The latest version that reads of a list show before this one, or else the initial one.
    pub(super) previous: usize,
    /// The position among the versions of the key, if the history shows it.
    rank: usize,
}

pub(super) struct Versions {
    pub(super) all: Vec<Version>,
    /// For each transaction, the versions of others that it read, in the order of its reads.
    pub(super) reads: Vec<Vec<usize>>,
    /// For each transaction, the versions that it committed.
    pub(super) writes: Vec<Vec<usize>>,
    /// The first read of another transaction's value after a write to the same register. Definitions of
    /// read committed disagree about that.
    pub(super) interleaved: Option<Mismatch>,
    /// Why the first skipped read cannot be matched with a write.
    pub(super) skipped: Option<String>,
}

/// Why reads cannot be matched with writes.
pub(super) enum Mismatch {
    /// The history does not show which write a read saw.
    Ambiguous(String),
    /// Committed transactions cannot cause a read.
    Impossible(Sentence),
}

/// What the history says about a value.
#[derive(Clone, Default)]
struct Origin {
    /// The transaction that wrote the value and did not fail.
    writer: Option<usize>,
    is_aborted: bool,
    /// Whether a read of the value has several possible sources.
    is_repeated: bool,
    is_seen: bool,
    version: Option<usize>,
    /// The writer's own previous write to the key.
    after: Option<usize>,
}

impl Versions {
    pub(super) fn new(history: &CompactHistory) -> Result<Self, Mismatch> {
        if let Some(obstacle) = history.obstacle {
            return Err(Mismatch::Ambiguous(obstacle.to_owned()));
        }
        let initial = history.keys.iter().enumerate().map(|(id, key)| Version {
            key: id,
            value: key.null,
            writer: None,
            readers: Vec::new(),
            previous: id,
            rank: 0,
        });
        let mut versions = Self {
            all: initial.collect(),
            reads: vec![Vec::new(); history.txns.len()],
            interleaved: None,
            skipped: None,
            writes: vec![Vec::new(); history.txns.len()],
        };
        let mut origins = origins(history);
        versions.add_writes(history, &mut origins)?;
        versions.rank_lists(history, &origins)?;
        versions.add_reads(history, &origins)?;
        Ok(versions)
    }

    /// Returns whether the history itself shows this order of two versions of a key.
    pub(super) fn is_known_order(&self, first: usize, second: usize) -> bool {
        self.all[first].rank < self.all[second].rank
    }

    /// Returns whether a read saw or missed the write of a transaction that succeeded.
    pub(super) fn has_dependencies(&self, history: &CompactHistory) -> bool {
        self.all.iter().any(|version| {
            let mut misses = self.all[version.key].readers.iter();
            version.writer.is_some_and(|writer| {
                history.txns[writer].is_ok()
                    && (self.skipped.is_some()
                        || !version.readers.is_empty()
                        || misses.any(|&reader| reader != writer))
            })
        })
    }

    fn add_writes(
        &mut self,
        history: &CompactHistory,
        origins: &mut [Origin],
    ) -> Result<(), Mismatch> {
        let mut newest: Vec<usize> = (0..history.keys.len()).collect();
        for (id, txn) in history.txns.iter().enumerate() {
            let is_seen = txn.writes().any(|write| origins[write.value].is_seen);
            if !(txn.is_ok() || txn.outcome == OpType::Info && is_seen) {
                continue;
            }
            for &Access { key, value, .. } in txn.writes() {
                let origin = &mut origins[value];
                if origin.is_seen && origin.is_repeated {
                    return Err(Mismatch::Ambiguous(repeated(history, key, value)));
                }
                let version = &mut self.all[newest[key]];
                if version.writer == Some(id) {
                    origin.after = Some(std::mem::replace(&mut version.value, value));
                } else {
                    newest[key] = self.all.len();
                    self.writes[id].push(newest[key]);
                    self.all.push(Version {
                        key,
                        value,
                        writer: Some(id),
                        readers: Vec::new(),
                        previous: key,
                        rank: UNRANKED,
                    });
                }
                origin.version = Some(newest[key]);
            }
        }
        Ok(())
    }

    fn rank_lists(&mut self, history: &CompactHistory, origins: &[Origin]) -> Result<(), Mismatch> {
        let mut last_seen = Vec::new();
        for (id, key) in history.keys.iter().enumerate() {
            let mut current = id;
            let mut before = key.null;
            for &element in &key.longest {
                let origin = &origins[element];
                match (origin.version, origin.after) {
                    (Some(_), Some(own)) if own == before => {}
                    (Some(next), None)
                        if self.all[current].value == before && self.all[next].rank == UNRANKED =>
                    {
                        self.all[next].rank = self.all[current].rank + 1;
                        self.all[next].previous = current;
                        current = next;
                    }
                    _ => {
                        let writers = [self.all[current].writer, origin.writer];
                        return Err(torn_list(history, id, element, writers));
                    }
                }
                before = element;
            }
            last_seen.push(current);
        }
        for version in self
            .all
            .iter_mut()
            .filter(|version| version.rank == UNRANKED)
        {
            version.previous = last_seen[version.key];
        }
        Ok(())
    }

    fn add_reads(&mut self, history: &CompactHistory, origins: &[Origin]) -> Result<(), Mismatch> {
        for (id, txn) in history.txns.iter().enumerate() {
            let mut written = FxHashMap::default();
            for &Access {
                is_write,
                key,
                value,
            } in &txn.accesses
            {
                if is_write {
                    written.insert(key, value);
                    continue;
                }
                let origin = &origins[value];
                let impossible = |why: &str| {
                    let text = format!(
                        "T{} read {} from key {}, {why}",
                        txn.end,
                        Excerpt(&history.values[value]),
                        Excerpt(&history.keys[key].name)
                    );
                    let writer = origin.writer.filter(|&writer| writer != id);
                    let ends = [id]
                        .into_iter()
                        .chain(writer)
                        .map(|txn| history.txns[txn].end);
                    let key = Some(&history.keys[key].name);
                    Err(Mismatch::Impossible(Sentence::new(
                        text,
                        ends.collect(),
                        key,
                    )))
                };
                let version = match (written.get(&key), origin.version) {
                    (Some(&own), _) if own != value => {
                        let mismatch = impossible("instead of its own last write");
                        let has_other_writer =
                            origin.is_repeated || origin.writer.is_some_and(|writer| writer != id);
                        if history.has_lists || !has_other_writer {
                            return mismatch;
                        }
                        self.interleaved = self.interleaved.take().or(mismatch.err());
                        continue;
                    }
                    // The list also shows what came before the transaction's own appends.
                    (Some(_), Some(own)) if history.has_lists => self.all[own].previous,
                    (Some(_), _) => continue,
                    (None, _) if origin.is_repeated => {
                        self.skipped
                            .get_or_insert_with(|| repeated(history, key, value));
                        continue;
                    }
                    (None, _) if origin.writer == Some(id) => {
                        return impossible("before it wrote that");
                    }
                    (None, Some(version)) if self.all[version].value == value => version,
                    (None, Some(_)) => {
                        return impossible("which its writer replaced before committing");
                    }
                    (None, None) if origin.is_aborted => return impossible("whose writer failed"),
                    (None, None) if value == history.keys[key].null => key,
                    (None, None) => return impossible("which no transaction wrote"),
                };
                self.all[version].readers.push(id);
                self.reads[id].push(version);
            }
        }
        Ok(())
    }
}

fn origins(history: &CompactHistory) -> Vec<Origin> {
    let mut origins = vec![Origin::default(); history.values.len()];
    for (id, txn) in history.txns.iter().enumerate() {
        for access in &txn.accesses {
            let origin = &mut origins[access.value];
            if !access.is_write {
                origin.is_seen = true;
            } else if txn.outcome == OpType::Fail {
                origin.is_aborted = true;
            } else if let Some(other) = origin.writer.replace(id) {
                origin.is_repeated |= other != id || history.has_lists;
            }
        }
    }
    for key in &history.keys {
        // A written null looks like the initial state.
        origins[key.null].is_repeated = origins[key.null].writer.is_some();
        origins[key.null].is_aborted = false;
        for &element in &key.longest {
            origins[element].is_seen = true;
        }
    }
    if !history.has_lists {
        for origin in &mut origins {
            origin.is_seen &= !origin.is_repeated;
        }
    }
    origins
}

fn repeated(history: &CompactHistory, key: usize, value: usize) -> String {
    format!(
        "key {} got the value {} more than once, so a read does not show which write it saw. \
         Write each value once",
        Excerpt(&history.keys[key].name),
        Excerpt(&history.values[value])
    )
}

/// Describes a list that stops being a sequence of whole transactions at this element.
fn torn_list(
    history: &CompactHistory,
    key: usize,
    element: usize,
    writers: [Option<usize>; 2],
) -> Mismatch {
    let key = &history.keys[key];
    let is_longest =
        |access: &Access| !access.is_write && key.longest.last() == Some(&access.value);
    let reader = history
        .txns
        .iter()
        .position(|txn| txn.accesses.iter().any(is_longest));
    let txns = writers.into_iter().chain([reader]).flatten();
    let mut ends: Vec<usize> = txns.map(|txn| history.txns[txn].end).collect();
    ends.sort_unstable();
    ends.dedup();
    let text = format!(
        "a list must have all appends of a committed transaction together and in order, but key {} \
         departs from that at element {}",
        Excerpt(&key.name),
        Excerpt(&history.values[element])
    );
    Mismatch::Impossible(Sentence::new(text, ends, Some(&key.name)))
}
