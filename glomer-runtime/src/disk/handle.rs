//! A node's durable storage, as handlers see it.

use std::cell::Ref;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Bound, Range, RangeBounds, RangeFrom, RangeFull, RangeTo};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::storable;
use crate::context::Context;
use crate::core::{Actor, Contents, Core, NameKind, Write};
use crate::message::Error;

/// # The disk
impl Context {
    /// Returns the durable storage of this node, which survives a crash.
    ///
    /// # Panics
    ///
    /// If the node has no disk, unless [`disk_or_memory`](crate::Stdio::disk_or_memory) allows it
    /// to use memory. [`run`](crate::run) then stops the node with an error that says what to do.
    #[track_caller]
    pub fn disk(&self) -> Disk<'_> {
        self.core.storage.require();
        self.end_on_panic();
        Disk {
            core: &self.core,
            actor: self.actor,
        }
    }
}

/// A node's durable storage: a key-value store and logs. See [`Context::disk`].
///
/// **When a handler writes to the disk, the runtime holds back the node's messages until the write
/// is durable.** This applies to all messages of the same step and of later steps. A step is one
/// call of a handler, or the code of an `async` handler between two waits. All writes of a step
/// become durable together, or none does.
///
/// So a handler writes and replies in any order, without waiting. Many steps share one sync. If the
/// disk fails, the node stops and never sends the messages that waited.
///
/// The runtime holds back only its own messages. If a handler reports a write over a socket of its
/// own, or in a file that others read, the node may still lose that write.
///
/// Values and entries can be of any type that serde writes as JSON, within the limits of
/// [`check`](Self::check). Reading does no I/O, because
/// the node also keeps all data in memory.
///
/// The keys and logs of a [part](macro@crate::Parts) begin with its prefix. A write panics if the name
/// belongs to another part.
///
/// A panic undoes the writes of its step, but not the changes in memory. So a node that has used its disk
/// [ends after a panic](Context::end_on_panic): it might act on a vote or a value that its disk lacks.
///
/// ```
/// use glomer_runtime::prelude::*;
///
/// #[derive(Default)]
/// struct Register {
///     value: u64,
/// }
///
/// #[handler("init")]
/// fn init(state: &mut Register, cx: &Context) -> Result<(), Error> {
///     state.value = cx.disk().load("value")?.unwrap_or_default();
///     Ok(())
/// }
///
/// #[handler("write")]
/// fn write(state: &mut Register, cx: &Context, value: u64) {
///     state.value = value;
///     cx.disk().put("value", &value);
/// }
///
/// let cx = Context::mock("n1", ["n1"]);
/// write(&mut Register::default(), &cx, 7);
///
/// // The same node, restarted after a crash.
/// let mut state = Register::default();
/// init(&mut state, &cx).unwrap();
/// assert_eq!(state.value, 7);
/// ```
#[derive(Clone, Copy)]
pub struct Disk<'a> {
    pub(super) core: &'a Core,
    /// The whole state or the part whose names it uses.
    pub(super) actor: Actor,
}

impl fmt::Debug for Disk<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Disk").finish_non_exhaustive()
    }
}

impl Disk<'_> {
    /// Checks that a disk accepts a value. Call it for data of clients, before you change the state.
    /// Only [`reload`](Self::reload) also checks that the type of the value reads its own JSON.
    ///
    /// ```
    /// use glomer_runtime::{Disk, Error};
    ///
    /// assert_eq!(Disk::check(&[0.5]), Ok(()));
    /// assert_eq!(Disk::check(&[f64::NAN]).unwrap_err().code(), Error::ABORT);
    /// ```
    ///
    /// # Errors
    ///
    /// Returns error 14 abort for a value that the node could not load again:
    ///
    /// - Serde cannot write it as JSON.
    /// - It contains a number that is infinite or NaN.
    /// - It nests more than 127 arrays and objects.
    /// - One of its objects begins with the key `$serde_json::private::RawValue`.
    pub fn check<T: Serialize + ?Sized>(value: &T) -> Result<(), Error> {
        checked_json(value).map(drop)
    }

    /// Returns a value as a node would load it after a restart, without a write.
    ///
    /// Serde cannot read all that it writes, such as integer keys or a `u128` inside a tagged, untagged
    /// or flattened type. Other values come back changed:
    ///
    /// ```
    /// use glomer_runtime::Disk;
    ///
    /// assert_eq!(Disk::reload(&Some(Some(7))), Ok(Some(Some(7))));
    /// assert_eq!(Disk::reload(&Some(None::<u64>)), Ok(None));
    /// ```
    ///
    /// # Errors
    ///
    /// Returns error 14 abort if the value fails the [`check`](Self::check), or its JSON is not a `T`.
    pub fn reload<T: Serialize + DeserializeOwned>(value: &T) -> Result<T, Error> {
        serde_json::from_str(&checked_json(value)?).map_err(|error| {
            Error::abort(format!(
                "a node could not load the value, because `{}` does not read its own JSON: {error}; \
                 change the type or its serde attributes",
                std::any::type_name::<T>()
            ))
        })
    }

    /// Sets the value of a key.
    ///
    /// # Panics
    ///
    /// If the value fails the [`check`](Self::check). The disk stays unchanged.
    #[track_caller]
    pub fn put<T: Serialize + ?Sized>(&self, key: &str, value: &T) {
        let key = &self.name_to_write(NameKind::Key, key);
        let value = &json("value", key, value);
        self.core.write_to_disk(&Write::Put { key, value });
    }

    /// Removes a key and its value.
    #[track_caller]
    pub fn remove(&self, key: &str) {
        let key = &self.name_to_write(NameKind::Key, key);
        self.core.write_to_disk(&Write::Remove { key });
        self.core.storage.claims().release(key);
    }

    /// Returns the value of a key, or `None` if the key does not exist.
    ///
    /// # Errors
    ///
    /// If the value is not a `T`, for example because another version of the program wrote it.
    #[track_caller]
    pub fn load<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, Error> {
        let key = &self.name_to_read(NameKind::Key, key);
        let contents = self.contents();
        let value = contents.value(key);
        value
            .map(|value| read(value, || format!("the value of `{key}`")))
            .transpose()
    }

    /// Returns the values of all keys that start with `prefix`, by the rest of their key.
    ///
    /// A [part](macro@crate::Parts) with `#[part(prefix = "…")]` sees only its own keys, and neither
    /// its owner nor another part sees them. A part without a prefix also sees the keys of its
    /// owner, but the two must not write the same key.
    ///
    /// ```
    /// # let cx = glomer_runtime::Context::mock("n1", ["n1"]);
    /// let disk = cx.disk();
    /// disk.put("stock/pears", &3);
    /// disk.put("owner", "Ann");
    /// assert_eq!(disk.load_prefix("stock/"), Ok([("pears".to_owned(), 3)].into()));
    /// ```
    ///
    /// # Errors
    ///
    /// If one of the values is not a `T`.
    #[track_caller]
    pub fn load_prefix<T: DeserializeOwned>(
        &self,
        prefix: &str,
    ) -> Result<BTreeMap<String, T>, Error> {
        let mut values = BTreeMap::new();
        for key in self.keys_to_read(prefix) {
            if let Some(value) = self.load(&key)? {
                values.insert(key[prefix.len()..].to_owned(), value);
            }
        }
        Ok(values)
    }

    /// Appends an entry to a log and returns its number. Numbers count from 0.
    ///
    /// ```
    /// # let cx = glomer_runtime::Context::mock("n1", ["n1"]);
    /// let disk = cx.disk();
    /// assert_eq!(disk.append("log", "a"), 0);
    /// assert_eq!(disk.append("log", "b"), 1);
    /// assert_eq!(disk.entries::<String>("log", 1..).unwrap(), [(1, "b".into())]);
    /// ```
    ///
    /// # Panics
    ///
    /// If the entry fails the [`check`](Self::check). The disk stays unchanged.
    #[track_caller]
    pub fn append<T: Serialize + ?Sized>(&self, log: &str, entry: &T) -> u64 {
        let log = &self.name_to_write(NameKind::Log, log);
        let entry = &json("entry", log, entry);
        self.core.write_to_disk(&Write::Append { log, entry });
        self.contents().range(log).end - 1
    }

    /// Drops entries of a log: from a number on, before a number, or all. The other entries keep
    /// their numbers.
    ///
    /// After truncating the end, new entries reuse the numbers of the dropped ones. If you cut before
    /// a number that the log has not reached, the next entry gets that number.
    ///
    /// ```
    /// # let cx = glomer_runtime::Context::mock("n1", ["n1"]);
    /// let disk = cx.disk();
    /// for entry in ["a", "b", "c", "d"] {
    ///     disk.append("log", entry);
    /// }
    /// disk.cut("log", 3..);
    /// disk.cut("log", ..1);
    /// assert_eq!(disk.range("log"), 1..3);
    /// assert_eq!(disk.append("log", "e"), 3);
    ///
    /// disk.cut("log", ..100);
    /// assert_eq!(disk.append("log", "f"), 100);
    /// ```
    #[track_caller]
    pub fn cut(&self, log: &str, entries: impl Into<Cut>) {
        let Cut { keep } = entries.into();
        let range = self.contents().range(&self.name(log));
        if keep.start > range.start || keep.end < range.end {
            let log = &self.name_to_write(NameKind::Log, log);
            self.core.write_to_disk(&Write::Cut { log, keep });
        }
    }

    /// Returns the numbers of a log's entries. If the log is empty, both ends are the number of its
    /// next entry.
    #[track_caller]
    pub fn range(&self, log: &str) -> Range<u64> {
        let log = &self.name_to_read(NameKind::Log, log);
        self.contents().range(log)
    }

    /// Returns the entries of a log in a range of numbers, such as `..`, with their numbers.
    ///
    /// # Errors
    ///
    /// If an entry is not a `T`, for example because another version of the program wrote it.
    #[track_caller]
    pub fn entries<T: DeserializeOwned>(
        &self,
        log: &str,
        range: impl RangeBounds<u64>,
    ) -> Result<Vec<(u64, T)>, Error> {
        let log = &self.name_to_read(NameKind::Log, log);
        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(before) => before.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(last) => last.saturating_add(1),
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };
        let contents = self.contents();
        let entries = contents.entries(log, start..end).map(|(number, entry)| {
            let entry = read(entry, || format!("entry {number} of the log `{log}`"))?;
            Ok((number, entry))
        });
        entries.collect()
    }

    pub(super) fn contents(&self) -> Ref<'_, Contents> {
        self.core
            .storage
            .contents()
            .expect("`Context::disk` has checked that the node has a disk")
    }
}

/// The entries to drop from a log: `from..`, `..before`, or `..`. See [`Disk::cut`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    keep: Range<u64>,
}

impl From<RangeFrom<u64>> for Cut {
    fn from(dropped: RangeFrom<u64>) -> Self {
        let keep = 0..dropped.start;
        Self { keep }
    }
}

impl From<RangeTo<u64>> for Cut {
    fn from(dropped: RangeTo<u64>) -> Self {
        let keep = dropped.end..u64::MAX;
        Self { keep }
    }
}

impl From<RangeFull> for Cut {
    fn from(_: RangeFull) -> Self {
        Self { keep: 0..0 }
    }
}

fn checked_json<T: Serialize + ?Sized>(value: &T) -> Result<String, Error> {
    storable::json(value)
        .map_err(|error| Error::abort(format!("the disk cannot store the value: {error}")))
}

#[track_caller]
fn json<T: Serialize + ?Sized>(what: &str, name: &str, value: &T) -> String {
    match storable::json(value) {
        Ok(json) => json,
        Err(error) => panic!("cannot write the {what} for `{name}` as JSON: {error}"),
    }
}

fn read<T: DeserializeOwned>(json: &str, location: impl Fn() -> String) -> Result<T, Error> {
    serde_json::from_str(json).map_err(|error| {
        Error::crash(format!(
            "{} on the disk is not a `{}`: {error}",
            location(),
            std::any::type_name::<T>()
        ))
    })
}
