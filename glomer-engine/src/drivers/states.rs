//! Records the states of nodes after their turns, in a file for each node. The page of the run
//! loads the file as a script.

use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

use glomer_runtime::driver::NodeName;
use serde::Serialize;

/// End of the file name, after the name of the node.
pub const FILE: &str = "states.js";
/// Version of these files. `report/playback/state.js` has the same number.
const VERSION: u32 = 1;

/// Maximum size of the states of all nodes together in bytes, and minimum for one node.
const MAX_BYTES: usize = 32 << 20;
const MIN_BYTES: usize = 64 << 10;
/// Approximate size of a change in bytes, without its text.
const OVERHEAD: usize = 32;

/// The recorded states of all nodes.
#[derive(Debug)]
pub struct StateRecorder {
    /// The nodes.
    pub names: Vec<NodeName>,
    nodes: Vec<NodeStates>,
    /// Maximum size of the states of each node.
    max_bytes: usize,
}

#[derive(Debug, Default)]
struct NodeStates {
    last: String,
    changes: Vec<StateChange>,
    bytes: usize,
    /// Time of the first change that exceeded the maximum.
    left_out: Option<Duration>,
}

/// A change of a state: its time, and the part of the text that it replaces. Positions count UTF-16
/// code units, as in JavaScript.
#[derive(Debug)]
struct StateChange {
    time: Duration,
    from: usize,
    to: usize,
    text: String,
}

impl StateRecorder {
    /// Creates empty records for these nodes.
    pub fn new(names: Vec<NodeName>) -> StateRecorder {
        StateRecorder {
            nodes: names.iter().map(|_| NodeStates::default()).collect(),
            max_bytes: (MAX_BYTES / names.len().max(1)).max(MIN_BYTES),
            names,
        }
    }

    /// Records the state of a node. The text is empty for a node that has just started.
    pub fn record(&mut self, node: usize, now: Duration, text: String) {
        let states = &mut self.nodes[node];
        if states.left_out.is_some() || text == states.last {
            return;
        }
        let (from, to) = difference(&states.last, &text);
        let end = text.len() - (states.last.len() - to);
        let bytes = states.bytes + json_length(&text[from..end]) + OVERHEAD;
        if bytes > self.max_bytes {
            states.left_out = Some(now);
            return;
        }
        states.changes.push(StateChange {
            time: now,
            from: utf16_length(&states.last[..from]),
            to: utf16_length(&states.last[..to]),
            text: text[from..end].to_owned(),
        });
        states.bytes = bytes;
        states.last = text;
    }

    /// Returns the names of five nodes whose last states are known, with these states. The `first` nodes come first.
    pub fn last(&self, first: &[usize]) -> Vec<(String, String)> {
        let others = (0..self.nodes.len()).filter(|node| !first.contains(node));
        let indices = first.iter().copied().chain(others);
        let all = indices.map(|node| (&self.names[node], &self.nodes[node]));
        let known = all.filter(|(_, states)| states.left_out.is_none() && !states.last.is_empty());
        let named = known.map(|(name, states)| (name.as_str().to_owned(), states.last.clone()));
        named.take(5).collect()
    }

    /// Writes a file for each node that has shown its state. Times are measured from `origin`.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write(&self, folder: &Path, origin: Duration) -> io::Result<()> {
        let since = |time: Duration| time.as_nanos() as i64 - origin.as_nanos() as i64;
        for (name, states) in self.names.iter().zip(&self.nodes) {
            let changes = states.changes.iter();
            if changes.len() == 0 {
                continue;
            }
            let changes: Vec<_> = changes
                .map(|change| (since(change.time), change.from, change.to, &change.text))
                .collect();
            let arguments = [
                json(&name.as_str())?,
                json(&changes)?,
                json(&states.left_out.map(since))?,
                json(&VERSION)?,
            ];
            let call = format!("states({})", arguments.join(","));
            fs::write(name.file(folder, FILE), call)?;
        }
        Ok(())
    }
}

/// Returns the approximate length of a string in JSON, where most control characters take six
/// bytes.
pub fn json_length(text: &str) -> usize {
    let escaped = text.bytes().filter(|byte| *byte < b' ' && *byte != b'\n');
    text.len() + 5 * escaped.count()
}

fn json(value: &impl Serialize) -> io::Result<String> {
    Ok(serde_json::to_string(value)?)
}

/// Returns the part of a string that differs from another string, between their common prefix and
/// suffix.
fn difference(before: &str, now: &str) -> (usize, usize) {
    let pairs = before.bytes().zip(now.bytes());
    let mut from = pairs.take_while(|(one, other)| one == other).count();
    while !before.is_char_boundary(from) || !now.is_char_boundary(from) {
        from -= 1;
    }
    let one = &before[from..];
    let other = &now[from..];
    let pairs = one.bytes().rev().zip(other.bytes().rev());
    let mut same = pairs.take_while(|(one, other)| one == other).count();
    while !one.is_char_boundary(one.len() - same) || !other.is_char_boundary(other.len() - same) {
        same -= 1;
    }
    (from, before.len() - same)
}

fn utf16_length(text: &str) -> usize {
    if text.is_ascii() {
        text.len()
    } else {
        text.encode_utf16().count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn kept(texts: &[&str]) -> String {
        let folder = tempfile::tempdir().unwrap();
        let mut states = StateRecorder::new(["n0", "n1"].map(|name| name.parse().unwrap()).into());
        for (number, text) in texts.iter().enumerate() {
            states.record(0, MS * number as u32, (*text).to_owned());
        }
        states.write(folder.path(), MS).unwrap();
        assert!(!folder.path().join("n1.states.js").exists());
        fs::read_to_string(folder.path().join("n0.states.js")).unwrap()
    }

    #[test]
    fn only_changes_are_recorded() {
        assert_eq!(
            kept(&["{1, 2}", "{1, 2}", "{1, 2, 3}", "{1, 3}", ""]),
            r#"states("n0",[[-1000000,0,0,"{1, 2}"],[1000000,5,5,", 3"],[2000000,4,7,""],[3000000,0,6,""]],null,1)"#
        );
    }

    #[test]
    fn indices_are_those_of_javascript() {
        // The first two letters end in the same byte, and the last two start with the same one.
        assert_eq!(
            kept(&["😀ä", "😀Ť", "😀Ŧ!"]),
            r#"states("n0",[[-1000000,0,0,"😀ä"],[0,2,3,"Ť"],[1000000,2,3,"Ŧ!"]],null,1)"#
        );
    }

    #[test]
    fn states_are_left_out_from_the_first_that_exceeds_the_maximum_size() {
        let large = "x".repeat(MAX_BYTES / 2);
        let kept = kept(&["a", &large, "b"]);
        assert_eq!(kept, r#"states("n0",[[-1000000,0,0,"a"]],0,1)"#);
    }
}
