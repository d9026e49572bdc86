//! The file with the fields that each step changed. The page loads it when it first shows a node.

use std::io;
use std::path::Path;

use glomer_test::internal::explanation::turns::Turn;
use serde::Serialize;

use crate::report::lamport::json;
use crate::report::text::{address, printable, shorten};
use crate::report::{PARTS, write_part};

const FILE: &str = "steps.js";
/// Maximum number of characters of a value, and of a function with its input.
const MAX_TEXT: usize = 200;

#[derive(Serialize)]
struct ChangingStep<'a> {
    time: i64,
    node: &'a str,
    call: String,
    location: String,
    anchor: String,
    /// The message that it handled, and those that it sent.
    message: Option<u64>,
    sent: Vec<u64>,
    is_failure: bool,
    /// Each path with its old and its new value.
    changes: Vec<[String; 3]>,
}

/// Writes the file, and returns its path within `dir`. A run without steps has none.
pub(super) fn write(dir: &Path, steps: &[Turn]) -> io::Result<Option<String>> {
    if steps.is_empty() {
        return Ok(None);
    }
    let short = |text: &str| printable(&shorten(text, MAX_TEXT)).into_owned();
    let changing: Vec<ChangingStep<'_>> = steps
        .iter()
        .filter(|step| !step.changes.is_empty())
        .map(|step| {
            let [_, _, call, location, _] = step.cells();
            ChangingStep {
                time: step.time,
                node: &step.node,
                call: short(&call),
                location,
                anchor: anchor(step),
                message: step.delivered().map(|quote| quote.id),
                sent: step.sent.iter().map(|quote| quote.id).collect(),
                is_failure: step.has_panicked || step.breaks_invariant,
                changes: step
                    .changes
                    .iter()
                    .map(|(path, [old, new])| [path.clone(), short(old), short(new)])
                    .collect(),
            }
        })
        .collect();
    write_part(dir, FILE, &format!("changingSteps({})", json(&changing)))?;
    Ok(Some(format!("{PARTS}/{FILE}")))
}

/// Returns the address of a step in the page. It has the time, the message that the step handled, and the node.
pub(in crate::report) fn anchor(step: &Turn) -> String {
    let message = step.delivered().map(|quote| quote.id.to_string());
    let node = address(&step.node);
    format!("#step-{}-{}-{node}", step.time, message.unwrap_or_default())
}
