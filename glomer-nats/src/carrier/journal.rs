//! Records what happens to the messages of a node.

use std::collections::VecDeque;

use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};

use super::message::Envelope;
use crate::control::{Entry, Event, Page};

/// The maximum size of the journal, in bytes of messages.
const MAX_BYTES: usize = 64 << 20;

/// The approximate size of an entry without its message.
const ENTRY: usize = 128;

/// The maximum size of a reply with one entry, without its message.
const PAGE: usize = 256;

/// Maximum length of the type of a message whose body is left out, in characters.
const TYPE: usize = 100;

/// Returns a message for the journal. If no page could carry the message, its body has only the type and the length.
pub(crate) fn fitted(message: &RawValue, max_payload: usize) -> Box<RawValue> {
    let line = message.get().as_bytes();
    if line.len() + PAGE > max_payload
        && let Ok(whole) = Envelope::read(line)
    {
        let kind: Option<String> = whole.kind().map(|kind| kind.chars().take(TYPE).collect());
        let body = json!({"type": kind, "omitted_bytes": whole.body.get().len()});
        let short = json!({"src": whole.src, "dest": whole.dest, "body": body});
        return to_raw_value(&short).expect("values are JSON");
    }
    message.to_owned()
}

/// The newest entries.
#[derive(Debug, Default)]
pub(super) struct Journal {
    entries: VecDeque<Entry>,
    /// The number of the first entry.
    first: u64,
    size: usize,
}

impl Journal {
    pub(super) fn add(&mut self, clock: u64, at: u64, event: Event, message: Box<RawValue>) {
        self.size += size(&message);
        self.entries.push_back(Entry {
            clock,
            at,
            event,
            message,
        });
        while self.size > MAX_BYTES
            && let Some(oldest) = self.entries.pop_front()
        {
            self.size -= size(&oldest.message);
            self.first += 1;
        }
    }

    pub(super) fn end(&self) -> u64 {
        self.first + self.entries.len() as u64
    }

    /// Returns the entries from a number on, up to `limit` bytes, but at least one if any exists.
    pub(super) fn page(&self, from: u64, limit: usize) -> Page {
        let start = from.max(self.first);
        let skipped = usize::try_from(start - self.first).unwrap_or(usize::MAX);
        let mut room = limit;
        let entries: Vec<Entry> = self
            .entries
            .iter()
            .skip(skipped)
            .enumerate()
            .take_while(|(index, entry)| {
                let size = size(&entry.message);
                let fits = size <= room;
                room = room.saturating_sub(size);
                fits || *index == 0
            })
            .map(|(_, entry)| entry.clone())
            .collect();
        Page {
            next: start + entries.len() as u64,
            entries,
            lost: start - from,
        }
    }
}

/// Returns the approximate size of the entry with this message.
pub(crate) fn size(message: &RawValue) -> usize {
    message.get().len() + ENTRY
}
