//! The turns in words.

use std::collections::HashSet;

use glomer_checkers_core::internal::{counted, shortened};
use glomer_runtime::internal::SourceFunction;

use super::{Input, Quote, Turn, Turns};
use crate::explanation::WIDTH;
use crate::explanation::text::{columns, seconds, wrap};

/// Maximum number of different messages that a row quotes, and of the characters of their receivers.
const MAX_SENT: usize = 3;
const MAX_RECEIVERS: usize = 50;

impl Turns {
    /// Returns the heading of the rows.
    pub fn heading(&self) -> String {
        let shown = self.rows.len();
        match self.left_out {
            0 => "What the nodes did".to_owned(),
            left_out => format!(
                "What the nodes did, in {shown} of {} steps",
                shown + left_out
            ),
        }
    }

    /// Says what the rows do not show, if anything.
    pub fn limits(&self) -> Option<String> {
        let mut limits = Vec::new();
        if let Some(time) = self.recorded_until {
            limits.push(format!(
                "The states are large, so steps.txt ends at {}.",
                seconds(time)
            ));
        }
        if !self.idle.is_empty() {
            let idle = self
                .idle
                .iter()
                .map(|function| format!("{} at {}", name(function), function.location));
            limits.push(format!(
                "Ran, but sent nothing and changed no visible field: {}.",
                Vec::from_iter(idle).join(", ")
            ));
        }
        (!limits.is_empty()).then(|| limits.join(" ").replace(char::is_control, " "))
    }

    /// Returns the lines for a terminal of this width, each after a line break. Only the first row of a function has
    /// its source location.
    pub fn lines(&self, width: usize) -> String {
        let rows = Vec::from_iter(self.rows.iter().map(Turn::cells));
        let [times, nodes] = [0, 1].map(|column| {
            rows.iter()
                .map(|cells| columns(&cells[column]))
                .max()
                .unwrap_or(0)
        });

        let mut text = String::new();
        text.extend((!rows.is_empty()).then(|| format!("\n{}:", self.heading())));
        let mut located = HashSet::new();
        for [time, node, cause, location, effect] in &rows {
            let start = format!("  {time:>times$}  {node:nodes$}  ");
            let indent = columns(&start) + 2;
            let cause = if !location.is_empty() && located.insert(location) {
                format!("{cause}, {location}:")
            } else {
                format!("{cause}:")
            };
            let row = format!("{cause} {effect}");
            let lines = wrap(&row, width.saturating_sub(indent), &[' ']);
            text += &format!("\n{start}{}", lines.join(&format!("\n{:indent$}", "")));
        }
        text.extend(self.limits().map(|limits| format!("\n  {limits}")));
        text
    }
}

impl Turn {
    /// Returns about how many lines the row takes in a usual terminal.
    pub(super) fn height(&self) -> usize {
        const INDENT: usize = 18;
        let [_, _, call, _, effect] = self.cells();
        wrap(&format!("{call}: {effect}"), WIDTH - INDENT, &[' ']).len()
    }

    /// Returns all of the turn in one line.
    pub fn line(&self) -> String {
        let location = self
            .function
            .as_ref()
            .map(|function| format!(", {}", function.location));
        let line = format!(
            "{}  {}  {}{}: {}",
            self.moment(),
            self.node,
            self.call(),
            location.unwrap_or_default(),
            self.effect(usize::MAX)
        );
        line.replace(char::is_control, " ")
    }

    fn moment(&self) -> String {
        if self.time < 0 {
            "start".to_owned()
        } else {
            seconds(self.time)
        }
    }

    /// Returns the time, the node, the function with its input, the function's source location, and the effect.
    pub fn cells(&self) -> [String; 5] {
        let location = self
            .function
            .as_ref()
            .map(|function| function.location.clone());
        let cells = [
            self.moment(),
            self.node.clone(),
            self.call(),
            location.unwrap_or_default(),
            self.effect(MAX_SENT),
        ];
        cells.map(|cell| cell.replace(char::is_control, " "))
    }

    /// Names the function and its input: `add delta=3 (operation 2)`, `read, on read_ok value=3 #7 from seq-kv`, or `tick`.
    fn call(&self) -> String {
        let input = match &self.input {
            Input::None => match &self.timer {
                Some(timer) => format!("{timer} (timer)"),
                None => return self.function.as_ref().map_or("a step".to_owned(), name),
            },
            Input::Restart => "restart".to_owned(),
            Input::Timeout(request) => format!("timeout of {} #{}", request.kind, request.id),
            Input::Message(Quote {
                content,
                operation: Some(index),
                ..
            }) => format!("{content} (operation {index})"),
            Input::Message(Quote {
                content, id, peer, ..
            }) => format!("{content} #{id} from {peer}"),
        };
        match self.function.as_ref().map(name) {
            Some(name) if input.split(' ').next() != Some(&name) => format!("{name}, on {input}"),
            _ => input,
        }
    }

    fn effect(&self, max_sent: usize) -> String {
        let changes = self.changes.iter().map(|(path, [old, new])| {
            let path = if path.is_empty() { "state" } else { path };
            match (old.is_empty(), new.is_empty()) {
                (true, _) => format!("{path} = {new}"),
                (_, true) => format!("removed {path}"),
                _ => format!("{path} {old} → {new}"),
            }
        });
        let mut parts = Vec::from_iter(self.has_panicked.then(|| "reported an error".to_owned()));
        // An error reply speaks for itself.
        let is_silent = self.sent.iter().all(|sent| sent.kind != "error");
        parts.extend((self.has_failed && is_silent).then(|| "failed with an error".to_owned()));
        parts.extend(changes);
        parts.extend((self.more_changes > 0).then(|| counted(self.more_changes, "more change")));

        let mut groups = self
            .sent
            .chunk_by(|one, next| (&one.content, one.operation) == (&next.content, next.operation));
        parts.extend(
            groups
                .by_ref()
                .take(max_sent)
                .map(|group| self.sending(group, max_sent > MAX_SENT)),
        );
        let more = groups.flatten().count();
        parts.extend((more > 0).then(|| counted(more, "more message")));
        parts.extend(
            self.breaks_invariant
                .then(|| "broke an invariant".to_owned()),
        );
        parts.extend(self.log.iter().map(|line| format!("logged {line:?}")));
        if parts.is_empty() {
            return "no visible effect".to_owned();
        }
        parts.join("; ")
    }

    /// Describes messages with the same content.
    fn sending(&self, group: &[Quote], is_whole: bool) -> String {
        let Quote {
            content,
            operation,
            is_dropped,
            ..
        } = &group[0];
        let fate = if *is_dropped {
            ", which never reached the client"
        } else {
            ""
        };
        match operation {
            Some(_)
                if self
                    .cause()
                    .is_some_and(|cause| cause.operation == *operation) =>
            {
                format!("answered {content}{fate}")
            }
            Some(index) => format!("answered {content} (operation {index}){fate}"),
            None => {
                let receivers = group.iter().map(|sent| {
                    let fate = if sent.is_dropped { " (dropped)" } else { "" };
                    let id = if is_whole {
                        format!(" #{}", sent.id)
                    } else {
                        String::new()
                    };
                    format!("{}{id}{fate}", sent.peer)
                });
                let max = if is_whole { usize::MAX } else { MAX_RECEIVERS };
                let receivers = shortened(&Vec::from_iter(receivers).join(", "), max);
                format!("sent {content} to {receivers}")
            }
        }
    }
}

fn name(function: &SourceFunction) -> String {
    function.label("")
}
