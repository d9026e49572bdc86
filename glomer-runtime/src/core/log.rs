//! The log records that wait for the driver.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::fmt::Display;

use super::RequestHeader;
use crate::log::{Level, Record, UnhandledError};
use crate::message::Error;

/// The limit of waiting records, in bytes. Beyond it, the node drops the oldest ones: a driver may
/// never take the log.
const MAX_BYTES: usize = 4 * 1024 * 1024;

/// The log of a node. It has no record that its level hides, and `size` is the sum of the waiting records.
#[derive(Default)]
pub(crate) struct Log {
    level: Cell<Level>,
    waiting: RefCell<VecDeque<Record>>,
    size: Cell<usize>,
    /// The number of dropped records since the driver last took the log.
    dropped: Cell<u64>,
    warned: RefCell<BTreeSet<String>>,
}

impl Log {
    pub(crate) fn set_level(&self, level: Level) {
        self.level.set(level);
    }

    pub(crate) fn add<T: Display>(&self, level: Level, text: impl FnOnce() -> T) {
        if level <= self.level.get() {
            self.push(Record::new(level, text()));
        }
    }

    pub(crate) fn warn(&self, text: impl Display) {
        self.add(Level::Warn, || text);
    }

    pub(crate) fn error(&self, text: impl Display) {
        self.add(Level::Error, || text);
    }

    /// Logs a warning, unless messages of this type have caused it before.
    pub(crate) fn warn_once(&self, kind: &str, text: impl Display) {
        if self.warned.borrow_mut().insert(kind.to_owned()) {
            self.warn(text);
        }
    }

    /// Logs a record at any level but `off`.
    pub(super) fn unless_off(&self, record: impl FnOnce() -> Record) {
        if self.level.get() > Level::Off {
            self.push(record());
        }
    }

    /// Logs the text of a handler at any level but `off`.
    pub(crate) fn say(&self, text: &dyn Display) {
        self.unless_off(|| Record {
            is_from_handler: true,
            ..Record::new(Level::Info, text)
        });
    }

    /// Logs an error of the function that runs for `request`, at any level but `off`.
    pub(crate) fn unhandled(&self, request: &RequestHeader, sender: Option<&str>, error: &Error) {
        self.unless_off(|| {
            let unhandled = UnhandledError {
                code: error.code(),
                function: request.function.get().map(ToString::to_string),
                sender: sender.map(str::to_owned),
                text: error.text().replace(char::is_control, " "),
            };
            let mut record = Record::new(Level::Warn, &unhandled);
            record.unhandled = Some(Box::new(unhandled));
            record
        });
    }

    fn push(&self, record: Record) {
        let mut waiting = self.waiting.borrow_mut();
        let mut size = self.size.get() + size(&record);
        while size > MAX_BYTES
            && let Some(oldest) = waiting.pop_front()
        {
            size -= self::size(&oldest);
            self.dropped.set(self.dropped.get() + 1);
        }
        self.size.set(size);
        waiting.push_back(record);
    }

    /// Takes all records. If some were dropped, the first one says how many.
    pub(crate) fn take(&self) -> Vec<Record> {
        self.size.set(0);
        let mut waiting = self.waiting.take();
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
