//! The log records that wait for the driver.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, VecDeque};

use crate::log::{Level, Record};

/// The limit of waiting records, in bytes. Beyond it, the node drops the oldest ones: a driver may
/// never take the log.
const MAX_BYTES: usize = 4 * 1024 * 1024;

/// A problem of which a node warns once for each type of message.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Warning {
    LostFloat,
    ReplacedField,
    UnlistedReply,
}

/// The log records that wait for the driver.
#[derive(Default)]
pub(super) struct Records {
    waiting: RefCell<VecDeque<Record>>,
    size: Cell<usize>,
    /// The number of dropped records since the driver last took the log.
    dropped: Cell<u64>,
    pub(super) warned: RefCell<BTreeSet<(Warning, String)>>,
}

impl Records {
    pub(super) fn push(&self, record: Record) {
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
    pub(super) fn take(&self) -> Vec<Record> {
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
