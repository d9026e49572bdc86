//! Lists the faults of a run.

use std::collections::BTreeMap;
use std::fmt::Write;

use glomer_engine::faults::ChangedFate;
use glomer_engine::internal::period::{Change, Condition, FaultPeriod};

use super::{Diagram, seconds, words};

/// Maximum number of faults that get a line each.
const MAX_LISTED: usize = 12;
/// Maximum number of late messages that get a line each.
const MAX_LATE: usize = 5;
/// Maximum number of characters of the effect of a fault.
const EFFECT: usize = 160;
/// Maximum number of characters of the content of a late message.
const LATE_CONTENT: usize = 60;

impl Diagram<'_> {
    /// Returns a line for each fault, and for single messages that were changed or late. Of many faults, returns their counts.
    pub fn fault_listing(&self) -> String {
        let mut text = String::new();
        let mut lines = Vec::from_iter(self.change_lines());
        lines.extend(self.late_lines());
        if self.lists_faults() {
            lines.extend(self.fault_lines());
        } else {
            let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
            for fault in &self.faults {
                *counts.entry(&fault.kind).or_default() += 1;
            }
            let counts = counts
                .iter()
                .map(|(kind, count)| format!(" {count} × {kind}"));
            text = Vec::from_iter(counts).join(",");
        }

        lines.sort_by_key(|(time, _)| *time);
        for (time, line) in lines {
            let _ = write!(text, "\n{:>10}  {line}", seconds(time));
        }
        if text.is_empty() {
            return text;
        }
        format!("Faults:{text}")
    }

    pub(super) fn lists_faults(&self) -> bool {
        self.is_whole || self.faults.len() <= MAX_LISTED
    }

    fn fault_lines(&self) -> impl Iterator<Item = (i64, String)> {
        self.faults.iter().map(|fault| {
            let until = fault.stop.map(|stop| format!(" until {}", seconds(stop)));
            let effect = words::effect(fault).map(|effect| format!(": {effect}"));
            let effect = self.truncate(&effect.unwrap_or_default(), EFFECT);
            let text = format!("{}{}{effect}", fault.kind, until.unwrap_or_default());
            (fault.start, text + &self.early_starts(fault))
        })
    }

    fn change_lines(&self) -> impl Iterator<Item = (i64, String)> {
        let changes = self.trace.changed(&self.report.run).into_iter();
        changes.map(|(change, fate, index)| {
            let message = &self.trace.messages[index];
            let kind = &message.kind;
            let sent = &message.sent;
            let fate = match fate {
                ChangedFate::Drop => "gets lost".to_owned(),
                ChangedFate::Delay(by) => format!("arrives {} s late", by.as_secs_f64()),
                _ => "arrives".to_owned(),
            };
            let id = sent.id;
            let src = &sent.src;
            let dest = &sent.dest;
            let text =
                format!("changed message: {kind} #{id} from {src} to {dest} {fate} ({change})");
            (sent.time, text)
        })
    }

    /// Lists the last messages that a tail latency delayed before the failure. Such a message matters through what
    /// happens in its absence, so no chain of causes leads to it.
    fn late_lines(&self) -> Vec<(i64, String)> {
        let failure = self.end_of_cited();
        let late = self.trace.messages.iter().rev().filter(|message| {
            message.sent.is_late && failure.is_none_or(|end| message.sent.time <= end)
        });
        let lines = late.take(MAX_LATE).filter_map(|message| {
            let sent = &message.sent;
            let flight = seconds(message.arrivals().next()? - sent.time);
            let content = self.truncate(&words::content(message), LATE_CONTENT);
            let link = format!("{} → {} #{}", sent.src, sent.dest, sent.id);
            Some((sent.time, format!("{link} takes {flight}: {content}")))
        });
        lines.collect()
    }

    /// Names the nodes that a fault stopped, and that the end of another fault started in the meantime.
    fn early_starts(&self, fault: &FaultPeriod) -> String {
        let end = fault.repair.as_ref().map_or(i64::MAX, |(time, _)| *time);
        let starts = fault.changes.iter().filter_map(|change| {
            let Change::Node(node, Condition::Killed | Condition::Wiped | Condition::Paused) =
                change
            else {
                return None;
            };
            let started = Change::Node(node.clone(), Condition::Started);
            let faults = self.report.run.journal.faults().iter();
            let repairs = faults.filter_map(|other| other.repair.as_ref());
            let times =
                repairs.filter_map(|(time, changes)| changes.contains(&started).then_some(*time));
            let time = times
                .filter(|time| fault.start < *time && *time < end)
                .min()?;
            Some(format!("; {node} runs again from {}", seconds(time)))
        });
        self.truncate(&starts.collect::<String>(), EFFECT)
    }
}
