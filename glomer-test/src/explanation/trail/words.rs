//! A trail in words.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use glomer_checkers_core::internal::{Form, Part, Phrase};
use glomer_checkers_core::internal::{counted, listed};
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::Holdings;

use super::{Event, Reply, Row, Sight, Trail, Turn};
use crate::explanation::text::{columns, seconds};

/// Maximum number of names in a list.
const MAX_NAMES: usize = 5;
/// Maximum width of the column of events. A longer event has a line of its own.
const MAX_WIDTH: usize = 50;
/// Number of spaces before each column.
const GAP: usize = 2;

/// Names a value that may come from another operation.
const EQUAL: &str = "an equal value";

impl Trail {
    /// Names the write.
    pub fn heading(&self) -> Phrase {
        let key = self.key.as_ref().map(|key| format!(" to key {key}"));
        let write = format!("The write of {}{} (", self.value, key.unwrap_or_default());
        citing(write, self.operation, ")".to_owned())
    }

    /// Says what the rows do not show, if anything.
    pub fn limits(&self) -> Option<String> {
        let mut limits = Vec::new();
        match self.sight {
            Sight::Truncated => {
                limits.push("Some states are truncated, so changes may be missing.".to_owned())
            }
            Sight::Messages if self.has_states => {
                limits.push("No state shows the value.".to_owned())
            }
            Sight::Messages | Sight::States => {}
        }
        if self.lookalikes > 0 {
            let requests = counted(self.lookalikes, "other request");
            limits.push(format!("{requests} had the same value."));
        }
        if self.left_out > 0 {
            limits.push(format!(
                "The trail omits {}.",
                counted(self.left_out, "row")
            ));
        }
        (!limits.is_empty()).then(|| limits.join(" "))
    }

    /// Returns the text for the end of a failure, for a terminal of this width.
    pub(crate) fn brief(&self, width: usize) -> String {
        self.table(self.main_rows(), Some(width))
    }

    /// With a width, only removals and the first row of a function have its source location. If one of these rows would
    /// be too wide, a list below the rows has the locations.
    fn table<'r>(&self, rows: impl Iterator<Item = &'r Row>, width: Option<usize>) -> String {
        let rows: Vec<(&Row, [String; 4])> = rows.map(|row| (row, row.cells())).collect();
        let widest = |column: usize, max: usize| {
            let widths = rows.iter().map(|(_, cells)| columns(&cells[column]));
            widths.filter(|width| *width <= max).max().unwrap_or(0)
        };
        let [times, causes, locations] = [0, 2, 3].map(|column| widest(column, usize::MAX));
        let room = width
            .unwrap_or(usize::MAX)
            .saturating_sub(times + causes + 3 * GAP);
        let events = widest(1, MAX_WIDTH.min(room));
        let has_room_for_locations = events + GAP + locations <= room;

        let mut text = format!("{}:", self.heading());
        let mut located = BTreeSet::new();
        let mut unlocated = BTreeMap::new();
        for (row, [time, event, cause, location]) in &rows {
            let is_first = located.insert(location);
            let mut shown = "";
            if !has_room_for_locations {
                unlocated.extend(row.function_name().map(|name| (location, name)));
            } else if width.is_none() || row.event.is_removal() || is_first {
                shown = location;
            }

            // The other cells stay in their columns, on the next line.
            let mut start = format!("  {time:>times$}  {event:events$}");
            if columns(event) > events && !cause.is_empty() {
                start += &format!("\n  {:times$}  {:events$}", "", "");
            }
            text += format!("\n{start}  {cause:causes$}  {shown}").trim_end();
        }
        if !unlocated.is_empty() {
            let functions = unlocated
                .iter()
                .map(|(location, name)| format!("{name} at {location}"));
            text += &format!(
                "\n  {}",
                Vec::from_iter(functions)
                    .join(", ")
                    .replace(char::is_control, " ")
            );
        }
        text.extend(self.limits().map(|limits| format!("\n  {limits}")));
        text
    }
}

impl fmt::Display for Trail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.table(self.rows.iter(), None))
    }
}

impl Row {
    /// Returns the time, the event, its cause, and the source location of its function.
    pub fn cells(&self) -> [String; 4] {
        let location = self
            .function
            .as_ref()
            .map(|function| function.location.clone());
        let cells = [
            seconds(self.turn.time),
            self.phrase().to_string(),
            self.cause(),
            location.unwrap_or_default(),
        ];
        cells.map(|cell| cell.replace(char::is_control, " "))
    }

    /// Says what its nodes did.
    pub fn phrase(&self) -> Phrase {
        self.words(self.turns(), "it")
    }

    /// Says what these of its nodes did. `it` stands for the value.
    pub(crate) fn words<'t>(&self, turns: impl Iterator<Item = &'t Turn>, it: &str) -> Phrase {
        let nodes: Vec<String> = turns.map(|turn| turn.node.clone()).collect();
        let is_request = self
            .turn
            .message
            .as_ref()
            .is_some_and(|message| is_client(&message.src));
        let mut event = match self.lookalike {
            None => self.event.words(it, &format!("a copy of {it}")),
            Some(_) => self.event.words(EQUAL, EQUAL),
        };
        event.0.insert(0, Part::Text(names(&nodes) + " "));
        if let Some(index) = self.lookalike.filter(|_| is_request) {
            event
                .0
                .extend(citing(", for ".to_owned(), index, String::new()).0);
        }
        event
    }

    fn function_name(&self) -> Option<String> {
        Some(self.function.as_ref()?.label(""))
    }

    /// Names the function and its message: `append from n1`, `write, on ack from n1`, or `tick`.
    fn cause(&self) -> String {
        let function = self.function_name();
        let function = function.as_deref();
        let Some(message) = &self.turn.message else {
            return function.unwrap_or_default().to_owned();
        };
        let mut others = self.others.iter().flat_map(|turn| &turn.message);
        let sender = if others.all(|other| other.src == message.src) {
            &message.src
        } else {
            "several"
        };
        match function {
            Some(function) if function != message.kind => {
                format!("{function}, on {} from {sender}", message.kind)
            }
            _ => format!("{} from {sender}", message.kind),
        }
    }
}

impl Event {
    /// `it` stands for the value, and `copy` for one of several in a field.
    fn words(&self, it: &str, copy: &str) -> Phrase {
        let text = match self {
            Event::Changed {
                before,
                after,
                is_late,
            } => {
                let late = if *is_late { " in an earlier turn" } else { "" };
                change(before, after, it, copy) + late
            }
            Event::Restarted { before, after } => restart(before, after, it, copy),
            Event::Received { is_unkept: false } => format!("received {it}"),
            Event::Received { is_unkept: true } => {
                format!("received {it}, but its state does not show it")
            }
            Event::Missed => format!("missed {it} in a dropped message"),
            Event::Acknowledged { in_memory, on_disk } => {
                let memory = in_memory
                    .as_ref()
                    .map(|nodes| format!("; held by {}", names(nodes)));
                let disk = on_disk.as_ref().filter(|_| on_disk != in_memory);
                let disk = disk.map(|nodes| format!("; on disk at {}", names(nodes)));
                format!(
                    "acknowledged {it}{}{}",
                    memory.unwrap_or_default(),
                    disk.unwrap_or_default()
                )
            }
            Event::Replied {
                operation,
                reply,
                holdings,
            } => {
                let how = match reply {
                    Reply::With => format!(" with {it}"),
                    Reply::Without => format!(" without {it}"),
                    Reply::Error(code) => format!(" with error {code}"),
                    Reply::Other => String::new(),
                };
                let held = holdings
                    .as_ref()
                    .filter(|held| !held.is_empty() && *reply != Reply::With);
                let held = held.map(|held| format!("; has it in {}", all_places(held)));
                return citing(
                    "answered ".to_owned(),
                    *operation,
                    how + &held.unwrap_or_default(),
                );
            }
        };
        text.into()
    }
}

fn citing(before: String, operation: usize, after: String) -> Phrase {
    Phrase(vec![
        Part::Text(before),
        Part::Operation(operation, Form::Within),
        Part::Text(after),
    ])
}

fn change(before: &Holdings, after: &Holdings, it: &str, copy: &str) -> String {
    let removed = places_where(before, after, |_, new| new == 0);
    let added = places_where(before, after, |old, _| old == 0);
    let fewer = places_where(before, after, |old, new| 0 < new && new < old);
    let more = places_where(before, after, |old, new| 0 < old && old < new);
    let main = match (removed, added) {
        (Some(from), Some(to)) => Some(format!("moved {it} from {from} to {to}")),
        (Some(from), None) if after.fields.is_empty() && after.disk > 0 => {
            Some(format!("removed {it} from {from}, but not from disk"))
        }
        (Some(from), None) => Some(format!("removed {it} from {from}")),
        (None, Some(to)) => Some(format!("put {it} into {to}")),
        (None, None) => None,
    };
    let fewer = fewer.map(|from| format!("removed {copy} from {from}"));
    let more = more.map(|to| format!("added {copy} to {to}"));
    Vec::from_iter([main, fewer, more].into_iter().flatten()).join("; ")
}

fn restart(before: &Holdings, after: &Holdings, it: &str, copy: &str) -> String {
    let lost = places_where(before, after, |_, new| new == 0);
    match places_where(before, after, |old, _| old == 0) {
        _ if before == after => "restarted".to_owned(),
        _ if after.is_empty() => format!("restarted without {it}"),
        Some(back) if lost.is_none() => format!("restarted with {it} back in {back}"),
        _ if lost.is_some() => format!("restarted with {it} only in {}", all_places(after)),
        _ => format!("restarted, and {}", change(before, after, it, copy)),
    }
}

fn all_places(held: &Holdings) -> String {
    places_where(held, held, |_, _| true).unwrap_or_default()
}

/// Names the fields, and the disk, whose old and new numbers of copies meet a condition.
fn places_where(
    before: &Holdings,
    after: &Holdings,
    condition: impl Fn(usize, usize) -> bool,
) -> Option<String> {
    let mut counts: BTreeMap<&str, [usize; 2]> = BTreeMap::new();
    for (side, held) in [before, after].into_iter().enumerate() {
        for (path, count) in &held.fields {
            counts.entry(path).or_default()[side] = *count;
        }
    }
    let is_met = |[old, new]: [usize; 2]| old.max(new) > 0 && condition(old, new);
    counts.retain(|_, counts| is_met(*counts));
    let paths = Vec::from_iter(counts.into_keys());
    // Several entries of one map share a name.
    let map = |path: &str| path.split_once('[').map(|(map, _)| map.to_owned());
    let fields = paths.chunk_by(|one, next| map(one).is_some() && map(one) == map(next));
    let fields = fields.map(|paths| match paths {
        [""] => "its state".to_owned(),
        [path] => format!("`{path}`"),
        _ => format!("`{}[…]`", map(paths[0]).unwrap_or_default()),
    });
    let disk = is_met([before.disk, after.disk]).then(|| "disk".to_owned());
    let places: Vec<String> = fields.chain(disk).collect();
    (!places.is_empty()).then(|| names(&places))
}

fn names(names: &[String]) -> String {
    match names.len() {
        0 => "no node".to_owned(),
        1..=MAX_NAMES => listed(&Vec::from_iter(names.iter().map(String::as_str))),
        count => format!("{} and {} others", names[..2].join(", "), count - 2),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_long_cell_moves_no_column() {
        let row = |field: &str, location: &str| {
            let held = |fields| json!({"fields": fields, "disk": 0, "is_truncated": false});
            json!({
                "turn": {"time": 1, "node": "n0", "message": {"id": 1, "kind": "add", "src": "c1"}}, "others": [],
                "event": {"type": "changed", "before": held(json!({})), "after": held(json!({field: 1})), "is_late": false},
                "function": {"name": "add", "location": location},
            })
        };
        for length in (1..90).step_by(4) {
            let long = "x".repeat(length);
            let rows = [
                row("set", "a.rs:1"),
                row(&long, "a.rs:2"),
                row("set", &long),
            ];
            let trail = json!({
                "operation": 0, "value": "1", "lookalikes": 0, "sight": "states", "rows": rows, "left_out": 0, "messages": [],
            });
            let text = serde_json::from_value::<Trail>(trail).unwrap().brief(80);
            let starts: Vec<usize> = text
                .lines()
                .filter_map(|line| line.find("add from c1"))
                .collect();
            assert_eq!(starts, [starts[0]; 3], "{text}");
        }
    }
}
