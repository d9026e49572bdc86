//! The contents of a disk, and the writes that change them.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Bound, Range};

use super::claims::NameKind;

/// A change of the [contents of a disk](Contents). Values and entries are JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Write<'a> {
    /// Set the value of a key.
    Put {
        /// The key. A key and a log may have the same name.
        key: &'a str,
        /// The new value.
        value: &'a str,
    },
    /// Remove a key and its value.
    Remove {
        /// The key.
        key: &'a str,
    },
    /// Append an entry to a log.
    Append {
        /// The name of the log.
        log: &'a str,
        /// The entry.
        entry: &'a str,
    },
    /// Drop all entries of a log except for a range. If the log ends before the range, its next
    /// entry gets the first number of the range.
    Cut {
        /// The name of the log.
        log: &'a str,
        /// The numbers of the entries to keep.
        keep: Range<u64>,
    },
}

impl<'a> Write<'a> {
    /// Returns the name of the key or the log.
    pub(crate) fn name(&self) -> &'a str {
        match self {
            Write::Put { key, .. } | Write::Remove { key } => key,
            Write::Append { log, .. } | Write::Cut { log, .. } => log,
        }
    }
}

/// The contents of a disk: a key-value store and logs.
///
/// Drivers and simulators keep the durable contents of a node's disk. When the node starts, they
/// pass them to [`Node::set_disk`](crate::Node::set_disk).
///
/// ```
/// use glomer_runtime::driver::{Contents, Write};
///
/// let mut contents = Contents::default();
/// contents.apply(&Write::Put { key: "term", value: "7" });
/// contents.apply(&Write::Append { log: "log", entry: r#"{"term":7}"# });
///
/// let mut copy = Contents::default();
/// for write in contents.writes() {
///     copy.apply(&write);
/// }
/// assert_eq!(copy, contents);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    values: BTreeMap<Box<str>, Box<str>>,
    logs: BTreeMap<Box<str>, Log>,
    size: usize,
    /// The number of values and entries.
    count: usize,
}

/// A sequence of entries, each with a permanent number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Log {
    /// The number of the first entry.
    start: u64,
    entries: VecDeque<Box<str>>,
}

impl Log {
    fn range(&self) -> Range<u64> {
        self.start..self.start.saturating_add(self.entries.len() as u64)
    }
}

impl Contents {
    /// Applies a write.
    pub fn apply(&mut self, write: &Write<'_>) {
        self.change(write);
    }

    /// Applies a write, and returns the data that it replaced.
    pub(super) fn change(&mut self, write: &Write<'_>) -> Before {
        match write {
            Write::Put { key, value } => Before::Value(self.set(key, Some((*value).into()))),
            Write::Remove { key } => Before::Value(self.set(key, None)),
            Write::Append { log, entry } => {
                self.size += entry.len();
                self.count += 1;
                let (log, is_new) = self.log(log);
                log.entries.push_back((*entry).into());
                Before::Shorter { is_new }
            }
            Write::Cut { log, keep } => self.cut(log, keep),
        }
    }

    /// Drops the entries of a log that are outside of `keep`.
    fn cut(&mut self, log: &str, keep: &Range<u64>) -> Before {
        let (log, is_new) = self.log(log);
        let start = log.start;

        let mut first = Vec::new();
        let mut last = Vec::new();
        while log.range().end > keep.end
            && let Some(entry) = log.entries.pop_back()
        {
            last.push(entry);
        }
        while log.start < keep.start
            && let Some(entry) = log.entries.pop_front()
        {
            first.push(entry);
            log.start += 1;
        }
        log.start = log.start.max(keep.start);

        for entry in first.iter().chain(&last) {
            self.size -= entry.len();
            self.count -= 1;
        }
        Before::Longer {
            is_new,
            start,
            first,
            last,
        }
    }

    /// Undoes the last write, which changed the key or log of this name.
    pub(super) fn restore(&mut self, name: &str, before: Before) {
        match before {
            Before::Value(value) => drop(self.set(name, value)),
            Before::Shorter { is_new } => {
                if let Some(entry) = self.log(name).0.entries.pop_back() {
                    self.size -= entry.len();
                    self.count -= 1;
                }
                self.forget_log(name, is_new);
            }
            Before::Longer {
                is_new,
                start,
                first,
                last,
            } => {
                for entry in first.iter().chain(&last) {
                    self.size += entry.len();
                    self.count += 1;
                }

                let (log, _) = self.log(name);
                log.start = start;
                for entry in first.into_iter().rev() {
                    log.entries.push_front(entry);
                }
                log.entries.extend(last.into_iter().rev());
                self.forget_log(name, is_new);
            }
        }
    }

    /// Sets or removes the value of a key, and returns the previous one.
    fn set(&mut self, key: &str, value: Option<Box<str>>) -> Option<Box<str>> {
        let old = match value {
            Some(value) => {
                self.size += key.len() + value.len();
                self.count += 1;
                self.values.insert(key.into(), value)
            }
            None => self.values.remove(key),
        };
        if let Some(old) = &old {
            self.size -= key.len() + old.len();
            self.count -= 1;
        }
        old
    }

    fn forget_log(&mut self, name: &str, was_new: bool) {
        if was_new {
            self.logs.remove(name);
        }
    }

    /// Returns the writes that create these contents on an empty disk.
    pub fn writes(&self) -> impl Iterator<Item = Write<'_>> {
        let puts = self.values.iter();
        let puts = puts.map(|(key, value)| Write::Put { key, value });
        let logs = self.logs.iter().flat_map(|(name, log)| {
            let keep = log.start..u64::MAX;
            let cut = (log.start > 0).then_some(Write::Cut { log: name, keep });
            let entries = log.entries.iter();
            let appends = entries.map(|entry| Write::Append { log: name, entry });
            cut.into_iter().chain(appends)
        });
        puts.chain(logs)
    }

    /// Returns the value of a key.
    pub fn value(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(Box::as_ref)
    }

    /// Returns the numbers of a log's entries. If the log is empty, both ends are the number of its
    /// next entry.
    pub fn range(&self, log: &str) -> Range<u64> {
        self.logs.get(log).map_or(0..0, Log::range)
    }

    /// Returns the entries of a log whose numbers are in a range, with their numbers.
    pub fn entries(&self, log: &str, range: Range<u64>) -> impl Iterator<Item = (u64, &str)> {
        let log = self.logs.get(log);
        let held = log.map_or(0..0, Log::range);
        let start = range.start.clamp(held.start, held.end);
        let end = range.end.clamp(start, held.end);
        let indexes = (start - held.start) as usize..(end - held.start) as usize;
        let entries = log
            .into_iter()
            .flat_map(move |log| log.entries.range(indexes.clone()));
        (start..).zip(entries.map(Box::as_ref))
    }

    /// Returns the names of all keys, or of all logs.
    pub(super) fn names(&self, kind: NameKind) -> Box<dyn Iterator<Item = &str> + '_> {
        match kind {
            NameKind::Key => Box::new(self.values.keys().map(Box::as_ref)),
            NameKind::Log => Box::new(self.logs.keys().map(Box::as_ref)),
        }
    }

    pub(crate) fn keys_starting_with(&self, start: &str) -> impl Iterator<Item = &str> {
        self.values
            .range::<str, _>((Bound::Included(start), Bound::Unbounded))
            .map(|(key, _)| &**key)
            .take_while(move |key| key.starts_with(start))
    }

    /// Returns whether a key or a log exists.
    pub(super) fn has(&self, kind: NameKind, name: &str) -> bool {
        match kind {
            NameKind::Key => self.values.contains_key(name),
            NameKind::Log => !self.range(name).is_empty(),
        }
    }

    /// Returns whether the disk has no values and never had a log.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty() && self.logs.is_empty()
    }

    /// Returns the total length of all data, in bytes.
    pub fn size(&self) -> usize {
        self.size
    }

    /// Returns the number of values and entries.
    #[cfg(feature = "disk")]
    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Returns a log, and whether it is new.
    fn log(&mut self, name: &str) -> (&mut Log, bool) {
        let is_new = !self.logs.contains_key(name);
        if is_new {
            self.logs.insert(name.into(), Log::default());
        }
        let log = self.logs.get_mut(name);
        (log.expect("it was just inserted"), is_new)
    }
}

/// The data that a write replaced or dropped.
#[derive(Debug)]
pub(super) enum Before {
    /// The previous value of a key.
    Value(Option<Box<str>>),
    /// The log was one entry shorter.
    Shorter { is_new: bool },
    /// The log had more entries. `first` is in order, `last` in reverse order.
    Longer {
        is_new: bool,
        start: u64,
        first: Vec<Box<str>>,
        last: Vec<Box<str>>,
    },
}
