//! Lists the operations and faults of a run.

use std::collections::HashSet;
use std::fmt::Write;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::{counted, error_in_words, shortened};
use glomer_engine::faults::ChangedFate;
use glomer_engine::internal::period::{Change, Condition, FaultPeriod};
use glomer_engine::internal::{Answer, SettingExt};

use super::{Diagram, seconds, words};

/// Maximum number of characters of a value, unless the whole run is shown.
const VALUE: usize = 70;
/// Maximum number of characters of the effect of a fault.
const EFFECT: usize = 160;

impl Diagram<'_> {
    /// Returns a line for each operation and for each of these faults, in the order of their start.
    pub(super) fn listing(&self, faults: &[&FaultPeriod]) -> String {
        let operations = self.operations();
        let of_operations = operations.iter();
        let of_operations = of_operations.map(|(begun, ended)| {
            let same = match self.agreeing(begun, *ended).len() {
                0 => String::new(),
                count => format!(
                    ", like {}",
                    counted(count, &format!("other final {}", begun.f))
                ),
            };
            (begun.time, self.operation(begun, *ended) + &same)
        });
        let of_faults = self.fault_lines(faults);
        let of_changes = self.change_lines();
        // The trail has the operations, and the drawing the faults.
        if self.is_brief {
            let lines = of_changes.map(|(time, line)| format!("{:>10}  {line}", seconds(time)));
            return Vec::from_iter(lines).join("\n");
        }
        let mut lines: Vec<(i64, String)> =
            of_faults.chain(of_operations).chain(of_changes).collect();
        lines.sort_by_key(|(time, _)| *time);

        let mut text = String::new();
        for (time, line) in lines {
            let _ = write!(text, "\n{:>10}  {line}", seconds(time));
        }
        let others = self.unlisted(&operations);
        let more = [
            (others, "other operation"),
            (self.faults.len() - faults.len(), "other fault"),
        ];
        let more = more.into_iter().filter(|(count, _)| *count > 0);
        let more: Vec<String> = more.map(|(count, what)| counted(count, what)).collect();
        if text.is_empty() {
            let count = counted(others, "operation");
            return match others {
                0 => text,
                _ => format!("Operations and faults: {count}, which the reason does not name"),
            };
        }
        if !more.is_empty() {
            let _ = write!(text, "\n{:>10}  and {}", "", more.join(", "));
        }
        format!("Operations and faults:{text}")
    }

    /// Counts the operations that are not among these. Like the size of a smallest run, it leaves out the final reads and
    /// the probes, which follow the operations of a schedule.
    fn unlisted(&self, listed: &[(&Op, Option<&Op>)]) -> usize {
        let run = &self.tested.run;
        let mut pairs = run.pairs();
        if !run.schedule.nodes.is_empty() {
            pairs.truncate(run.schedule.operations.len());
        }
        let listed: HashSet<usize> = listed.iter().map(|(begun, _)| begun.index).collect();
        pairs.retain(|(begun, _)| !listed.contains(&begun.index));
        pairs.len()
    }

    /// Returns a line for each of these faults and for each changed message.
    pub(super) fn fault_listing(&self, faults: &[&FaultPeriod]) -> String {
        let mut lines = Vec::from_iter(self.fault_lines(faults).chain(self.change_lines()));
        lines.sort_by_key(|(time, _)| *time);
        let mut text = String::from(if lines.is_empty() { "" } else { "Faults:" });
        for (time, line) in lines {
            let _ = write!(text, "\n{:>10}  {line}", seconds(time));
        }
        if let count @ 1.. = self.faults.len() - faults.len() {
            let _ = write!(text, "\n{:>10}  and {}", "", counted(count, "other fault"));
        }
        text
    }

    fn fault_lines(&self, faults: &[&FaultPeriod]) -> impl Iterator<Item = (i64, String)> {
        faults.iter().map(|fault| {
            let until = fault.stop.map(|stop| format!(" until {}", seconds(stop)));
            let effect = words::effect(fault).map(|effect| format!(": {effect}"));
            let effect = self.truncate(&effect.unwrap_or_default(), EFFECT);
            let text = format!("{}{}{effect}", fault.kind, until.unwrap_or_default());
            (fault.start, text + &self.early_starts(fault))
        })
    }

    fn change_lines(&self) -> impl Iterator<Item = (i64, String)> {
        let changes = self.traffic.changed(&self.tested.run).into_iter();
        changes.map(|(change, fate, index)| {
            let message = &self.traffic.messages[index];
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
            let faults = self.tested.run.journal.faults().iter();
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

    /// Describes an operation: `operation 2 at n0: read → ok [7] at 0.514 s`. Values are JSON, as in messages.
    pub(super) fn operation(&self, begun: &Op, ended: Option<&Op>) -> String {
        let cast = self.tested.plan.setting.cast();
        let node = cast.node_of(begun, ended);
        let node = node.map(|node| format!(" at {node}")).unwrap_or_default();
        let has_no_outcome = ended.is_some_and(|op| op.kind == OpType::Info);
        if has_no_outcome && self.tested.plan.workload.answer(begun, ended) == Answer::NotAsked {
            return format!("operation {}{node}: its client restarts", begun.index);
        }
        let value = |value: &Edn| match value {
            Edn::Nil => String::new(),
            _ => {
                let json = serde_json::to_string(value).unwrap_or_else(|_| value.to_string());
                format!(" {}", self.truncate(&json, VALUE))
            }
        };
        let result = ended.map_or("no result".to_owned(), |ended| {
            let error = || match ended.error.as_ref().map(error_in_words) {
                Some(error) if !error.is_empty() => format!(" ({})", self.truncate(&error, VALUE)),
                _ => String::new(),
            };
            let result = match ended.kind {
                OpType::Ok if ended.value == begun.value => "ok".to_owned(),
                OpType::Ok => format!("ok{}", value(&ended.value)),
                OpType::Fail => format!("failed{}", error()),
                OpType::Info | OpType::Invoke => format!("unknown{}", error()),
            };
            format!("{result} at {}", seconds(ended.time))
        });
        let index = begun.index;
        let f = &begun.f;
        let probe = self.probe(begun.time);
        format!(
            "operation {index}{node}: {f}{} → {result}{probe}",
            value(&begun.value)
        )
    }

    /// Marks an operation that began at this time if it is a probe. The size of a smallest run does not count these.
    pub(super) fn probe(&self, time: i64) -> &'static str {
        let epilogue = &self.tested.run.epilogue;
        if epilogue.has_probed && epilogue.cut < Some(time) {
            " (probe)"
        } else {
            ""
        }
    }

    /// Truncates a string, unless the whole run is shown.
    pub(super) fn truncate(&self, text: &str, max: usize) -> String {
        shortened(text, if self.is_whole { usize::MAX } else { max })
    }
}
