//! Draws events as a diagram, with a lane for each participant.

use super::journal::{EntryKind, Journal, describe};
use super::lanes::{Lanes, Mark};
use super::network::Network;
use super::packet::Packet;
use super::passage::{Address, Fate};
use super::recorder::RecordedEvent;
use crate::message::read::body_text;
use std::collections::BTreeSet;
use std::fmt::Write;

/// The maximum width of the columns.
const ROOM: usize = 50;

impl Journal<'_> {
    /// Returns the last events as a diagram, with a lane for each participant if there are few: `●`
    /// sends, `►` and `◄` receive, `×` does not receive.
    pub fn trace(&self, last: usize) -> String {
        let events = &self.recorder.events;
        let first = events.len().saturating_sub(last);
        let shown = || events.iter().skip(first);
        let parties: BTreeSet<Address> = shown().flat_map(|(_, event)| event.parties()).collect();
        let names: Vec<&str> = parties
            .iter()
            .map(|party| self.network.name(*party))
            .collect();
        let lanes = Lanes::within(ROOM, &names);
        let mut out = String::new();
        let before = self.recorder.forgotten + first as u64;
        if before > 0 {
            let _ = writeln!(out, "({before} earlier events)");
        }
        let _ = writeln!(out, "{:>12} {}", "seconds", lanes.names());
        for (at, event) in shown() {
            let row = lanes.row(event.view(self.network).mark());
            let _ = write!(out, "{:>12.6} {row}", at.as_secs_f64());
            event.describe(self.network, &mut out);
            out.push('\n');
        }
        out
    }
}

impl EntryKind<'_> {
    fn mark(&self) -> Mark<'_> {
        match self {
            EntryKind::Sent { src, dest, .. } => Mark::Sent(src, dest, false),
            EntryKind::Arrived {
                src, dest, fate, ..
            } => match fate {
                Fate::Delivered => Mark::Delivered(src, dest),
                Fate::Dropped(_) => Mark::Sign(dest, '×'),
            },
            EntryKind::Injected { dest, .. } => Mark::Sign(dest, '▼'),
            EntryKind::Logged { node, .. } => Mark::Sign(node, '!'),
            EntryKind::Fault(_) => Mark::Nothing,
        }
    }
}

impl RecordedEvent {
    /// Describes the event in words.
    fn describe(&self, network: &Network<Packet>, out: &mut String) {
        let _ = match self.view(network) {
            EntryKind::Sent {
                id,
                src,
                dest,
                line,
            } => {
                let body = body_text(&line).unwrap_or(&line);
                write!(out, "{src} → {dest} #{id} {}", shortened(body))
            }
            EntryKind::Arrived {
                id,
                src,
                dest,
                fate,
                ..
            } => write!(out, "{src} → {dest} #{id} {}", describe(fate)),
            EntryKind::Injected { dest, line } => {
                write!(out, "{dest} is given {}", shortened(&line))
            }
            EntryKind::Logged { node, record } => {
                write!(out, "{node} {}: {}", record.level, shortened(&record.text))
            }
            EntryKind::Fault(text) => write!(out, "== {text} =="),
        };
    }
}

/// Shortens a string and puts it on one line.
fn shortened(text: &str) -> String {
    const LIMIT: usize = 120;
    let mut short = String::new();
    for (count, char) in text.chars().enumerate() {
        if count == LIMIT {
            let _ = write!(short, "… ({} bytes)", text.len());
            break;
        }
        if char.is_control() {
            short.extend(char.escape_default())
        } else {
            short.push(char)
        }
    }
    short
}
