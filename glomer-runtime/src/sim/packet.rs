//! A message in the simulated network.

use crate::core::Batch;
use crate::message::read::{self, Envelope, body_text};
use std::rc::Rc;

/// A line without its line feed. It shares its memory with all other lines of the same output.
#[derive(Clone)]
pub(super) struct Packet {
    output: Rc<[u8]>,
    start: u32,
    end: u32,
}

impl Packet {
    /// Creates a packet from one line.
    pub(super) fn new(line: &[u8]) -> Packet {
        Packet {
            output: line.into(),
            start: 0,
            end: line.len() as u32,
        }
    }

    /// Creates packets from the messages of one output.
    pub(super) fn from_batch(batch: Batch<'_>) -> impl Iterator<Item = Packet> {
        let output: Rc<[u8]> = batch.lines().into();
        assert!(
            u32::try_from(output.len()).is_ok(),
            "a node wrote 4 GiB at once; the simulator supports less"
        );
        let mut start = 0;
        batch.messages().map(move |message| {
            let end = start + message.line.len() as u32;
            let packet = Packet {
                output: Rc::clone(&output),
                start,
                end,
            };
            start = end + 1;
            packet
        })
    }

    pub(super) fn line(&self) -> &[u8] {
        &self.output[self.start as usize..self.end as usize]
    }

    pub(super) fn len(&self) -> usize {
        (self.end - self.start) as usize
    }

    /// Parses the message, which a node or the simulator wrote.
    pub(super) fn envelope(&self) -> Envelope<'_> {
        read::read(self.line()).expect("nodes write messages only")
    }

    pub(super) fn body_text(&self) -> &str {
        let line = str::from_utf8(self.line()).expect("nodes write UTF-8");
        body_text(line).expect("nodes write messages only")
    }
}
