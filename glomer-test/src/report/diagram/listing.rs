//! Lists the operations of a run.

use std::collections::HashSet;
use std::fmt::Write;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::{counted, error_in_words, shortened};
use glomer_engine::internal::{Answer, SettingExt};

use super::{Diagram, seconds};

/// Maximum number of characters of a value, unless the whole run is shown.
const VALUE: usize = 70;

impl Diagram<'_> {
    /// Returns a line for each operation that the text has, in the order of their start.
    pub(super) fn listing(&self) -> String {
        let operations = self.operations();
        let unlisted = self.unlisted(&operations);
        if operations.is_empty() {
            return match unlisted {
                0 => String::new(),
                count => format!("Operations: {count}"),
            };
        }

        let mut text = "Operations:".to_owned();
        for (begun, ended) in &operations {
            let line = self.operation(begun, *ended);
            let _ = write!(text, "\n{:>10}  {line}", seconds(begun.time));
            if let count @ 1.. = self.agreeing(begun, *ended).len() {
                let others = counted(count, &format!("other final {}", begun.f));
                let _ = write!(text, ", like {others}");
            }
        }
        if unlisted > 0 {
            let _ = write!(
                text,
                "\n{:>10}  and {}",
                "",
                counted(unlisted, "other operation")
            );
        }
        text
    }

    /// Counts the operations that are not among these. Like the size of a smallest run, it leaves out the final reads and
    /// the probes, which follow the operations of a schedule.
    fn unlisted(&self, listed: &[(&Op, Option<&Op>)]) -> usize {
        let run = &self.report.run;
        let mut pairs = run.pairs();
        if !run.schedule.nodes.is_empty() {
            pairs.truncate(run.schedule.operations.len());
        }
        let listed: HashSet<usize> = listed.iter().map(|(begun, _)| begun.index).collect();
        pairs.retain(|(begun, _)| !listed.contains(&begun.index));
        pairs.len()
    }

    /// Describes an operation: `operation 2 at n0: read → ok [7] at 0.514 s`. Values are JSON, as in messages.
    pub(super) fn operation(&self, begun: &Op, ended: Option<&Op>) -> String {
        let cast = self.report.plan.setting.cast();
        let node = cast.node_of(begun, ended);
        let node = node.map(|node| format!(" at {node}")).unwrap_or_default();
        let has_no_outcome = ended.is_some_and(|op| op.kind == OpType::Info);
        if has_no_outcome && self.report.plan.workload.answer(begun, ended) == Answer::NotAsked {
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
                OpType::Info | OpType::Invoke => format!("no result{}", error()),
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
    fn probe(&self, time: i64) -> &'static str {
        let epilogue = &self.report.run.epilogue;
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
