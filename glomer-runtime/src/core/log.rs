//! The log records that wait for the driver.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fmt::Display;

use super::RequestHeader;
use crate::log::{Level, MAX_EXTRA_ERRORS, Record, UnhandledError};
use crate::message::Error;

/// The limit of waiting records, in bytes. Beyond it, the node drops the oldest ones: a driver may
/// never take the log.
const MAX_BYTES: usize = 4 * 1024 * 1024;

/// The log of a node. `size` is the sum of the waiting records.
#[derive(Default)]
pub(crate) struct Log {
    level: Cell<Level>,
    waiting: RefCell<VecDeque<Record>>,
    size: Cell<usize>,
    keeps_all: Cell<bool>,
    /// The first new records and all failures, if the node records its steps.
    copies: RefCell<Option<Vec<Record>>>,
    /// The errors that are older than all waiting records.
    old_errors: RefCell<Vec<Record>>,
    /// The number of dropped records since the driver last took the log.
    dropped: Cell<u64>,
}

impl Log {
    /// The number of log lines that the record of a step keeps.
    pub(crate) const LINES_OF_STEP: usize = 5;

    pub(crate) fn set_level(&self, level: Level) {
        self.level.set(level);
    }

    /// Lifts the limit, for a driver that takes the log whenever it [is full](Log::is_full).
    pub(crate) fn keep_all(&self) {
        self.keeps_all.set(true);
    }

    pub(crate) fn copy_records(&self, is_on: bool) {
        self.copies.replace(is_on.then(Vec::new));
    }

    pub(crate) fn take_copies(&self) -> Vec<Record> {
        self.copies
            .borrow_mut()
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.size.get() > MAX_BYTES
    }

    pub(crate) fn add<T: Display>(&self, level: Level, text: impl FnOnce() -> T) {
        if level <= self.level.get() {
            self.push(Record::new(level, text()));
        }
    }

    pub(crate) fn warn(&self, text: impl Display) {
        self.add(Level::Warn, || text);
    }

    /// Logs an error at any level, because it decides the verdict of a test.
    pub(crate) fn error(&self, text: impl Display) {
        self.push(Record::new(Level::Error, text));
    }

    /// Logs the text of a handler at any level but `off`.
    pub(crate) fn say(&self, text: &dyn Display) {
        if self.level.get() > Level::Off {
            self.push(Record {
                is_from_handler: true,
                ..Record::new(Level::Info, text)
            });
        }
    }

    /// Logs an error of the function that runs for `request`, at any level.
    pub(crate) fn unhandled(&self, request: &RequestHeader, sender: Option<&str>, error: &Error) {
        let unhandled = UnhandledError {
            code: error.code(),
            function: request
                .function
                .get()
                .map(|function| function.origin().to_string()),
            sender: sender.map(str::to_owned),
            text: error.text().replace(char::is_control, " "),
        };
        let mut record = Record::new(Level::Warn, &unhandled);
        record.unhandled = Some(Box::new(unhandled));
        self.push(record);
    }

    /// Logs a record at any level.
    pub(super) fn push(&self, record: Record) {
        let is_failure = record.level == Level::Error || record.unhandled.is_some();
        if let Some(copies) = &mut *self.copies.borrow_mut()
            && (copies.len() < Log::LINES_OF_STEP || is_failure)
        {
            copies.push(record.clone());
        }

        let mut waiting = self.waiting.borrow_mut();
        let mut size = self.size.get() + size(&record);
        while size > MAX_BYTES
            && !self.keeps_all.get()
            && let Some(oldest) = waiting.pop_front()
        {
            size -= self::size(&oldest);
            let mut old_errors = self.old_errors.borrow_mut();
            if oldest.level == Level::Error && old_errors.len() < MAX_EXTRA_ERRORS {
                old_errors.push(oldest);
            } else {
                self.dropped.set(self.dropped.get() + 1);
            }
        }
        self.size.set(size);
        waiting.push_back(record);
    }

    /// Takes all records. If some were dropped, the first one says how many.
    pub(crate) fn take(&self) -> Vec<Record> {
        self.size.set(0);
        let mut waiting = self.waiting.take();
        while let Some(error) = self.old_errors.borrow_mut().pop() {
            waiting.push_front(error);
        }
        let dropped = self.dropped.take();
        if dropped > 0 {
            let text = format!(
                "{dropped} earlier log records are lost, since the driver took none; it must call \
                 `take_log` more often"
            );
            waiting.push_front(Record::new(Level::Warn, text));
        }
        waiting.into()
    }
}

fn size(record: &Record) -> usize {
    size_of::<Record>() + record.text.len()
}
