//! The interface between the services and JetStream: a log of records, with a latest record for
//! each key.

use glomer_runtime::sim::service::Json;
use std::future::Future;

/// A record of a key.
#[derive(Clone, Debug)]
pub(super) struct Record {
    /// The position in the log; 0 if the key never had a record.
    pub(super) sequence: u64,
    /// The value of the key; `None` without a value.
    pub(super) value: Option<Json>,
    /// The name of the change that created the value. A record that only repeats the previous one
    /// keeps its name.
    pub(super) change: String,
}

impl Record {
    /// Returns the record of a key that was never written.
    pub(super) fn absent() -> Record {
        Record {
            sequence: 0,
            value: None,
            change: String::new(),
        }
    }
}

/// The result of an append.
#[derive(Debug)]
pub(super) enum Appended {
    /// The record is stored at this position.
    At(u64),
    /// The record is not stored, because the latest record of the key is not the expected one, or
    /// because another append to the key is in flight. May contain the sequence of the latest
    /// record: 0 if the key has none, for example after a purge.
    Conflict(Option<u64>),
    /// The record is not stored and never will be. Another attempt may succeed.
    Refused(String),
    /// The record is not stored, and no attempt will succeed.
    Forbidden(String),
    /// The record is stored, but in a log that has lost others. It counts only if the operator accepts the loss.
    AfterLoss(String),
    /// The outcome is unknown. The record may be stored now, later or never.
    Unknown(String),
}

/// The reason why a record could not be loaded.
#[derive(Debug)]
pub(super) enum LoadError {
    /// The server did not answer, or answered with a temporary error.
    Unavailable(String),
    /// This program cannot read the record of the key, or may not.
    Unreadable(String),
}

impl LoadError {
    pub(super) fn reason(&self) -> &str {
        match self {
            LoadError::Unavailable(why) | LoadError::Unreadable(why) => why,
        }
    }
}

/// A log with concurrent appends.
pub(super) trait Log: Send + Sync + 'static {
    /// Returns a record that was the latest one of the key at some time. It may be outdated.
    fn load(&self, key: &str) -> impl Future<Output = Result<Record, LoadError>> + Send;

    /// Appends a record. With an expected sequence, the log accepts it only if the latest record of
    /// the key has that sequence (0: no record). Ignores the sequence in `record`.
    fn append(
        &self,
        key: &str,
        expected: Option<u64>,
        record: &Record,
    ) -> impl Future<Output = Appended> + Send;

    /// Returns the maximum length of a value in a record, in bytes.
    fn max_value(&self) -> usize;
}
