//! Reads `messages.jsonl`: the messages of a run that another tool recorded, one event a line.
//!
//! ```json
//! {"time": 12000000, "event": "send", "id": 7, "src": "c1", "dest": "n1", "body": {"type": "read"}}
//! {"time": 13000000, "event": "receive", "id": 7}
//! ```
//!
//! Times are in ns, as in the history. `drop` is the third kind of event.

use std::collections::HashMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use glomer_checkers::input;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};
use glomer_runtime::driver::{is_client, is_service};
use glomer_runtime::sim::Dropped;
use glomer_test::internal::stored::folder;
use serde::Deserialize;
use serde_json::value::RawValue;

/// Name of the file, beside the history.
pub(super) const FILE: &str = "messages.jsonl";

#[derive(Deserialize)]
struct Event {
    time: i64,
    event: Name,
    id: u64,
    // Only a `send` has the message.
    src: Option<String>,
    dest: Option<String>,
    body: Option<Box<RawValue>>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Name {
    Send,
    Receive,
    Drop,
}

/// The messages of a run, and the names of its nodes.
pub(super) struct RecordedMessages {
    pub(super) journal: Journal,
    pub(super) nodes: Vec<String>,
}

/// Reads the messages of the run in `dir`.
///
/// # Errors
/// If the file is missing, or a line is wrong. The error names the line.
pub(super) fn read(dir: &Path) -> io::Result<RecordedMessages> {
    let file = dir.join(FILE);
    let text = input::read(&file).map_err(folder::with_path(&file))?;
    let wrong = |number: usize, why: &dyn std::fmt::Display| {
        io::Error::other(format!("{}: line {}: {why}", file.display(), number + 1))
    };
    let lines = text.lines().enumerate();
    let lines = lines.filter(|(_, line)| !line.trim().is_empty());
    let events = lines.map(|(number, line)| match serde_json::from_str(line) {
        Ok(event) => Ok((number, event)),
        Err(error) => Err(wrong(number, &error)),
    });
    let mut events: Vec<(usize, Event)> = events.collect::<io::Result<_>>()?;
    events.sort_by_key(|(_, event)| event.time);
    let mut sent: HashMap<u64, [Arc<str>; 3]> = HashMap::new();
    let mut nodes: Vec<String> = Vec::new();
    let mut journal = Journal::default();
    for (number, event) in events {
        let Event { time, id, .. } = event;
        let kind = match event.event {
            Name::Send => EventKind::Send,
            Name::Receive => EventKind::Recv,
            Name::Drop => EventKind::Drop(Dropped::Loss),
        };
        if kind == EventKind::Send {
            let (Some(src), Some(dest), Some(body)) = (event.src, event.dest, event.body) else {
                return Err(wrong(number, &"a `send` needs `src`, `dest` and `body`"));
            };
            for name in [&src, &dest] {
                if !is_client(name) && !is_service(name) && !nodes.contains(name) {
                    nodes.push(name.clone());
                }
            }
            let message = [src.into(), dest.into(), body.get().into()];
            if sent.insert(id, message).is_some() {
                let why = format_args!("a second message has the id {id}");
                return Err(wrong(number, &why));
            }
        }
        let Some([src, dest, body]) = sent.get(&id) else {
            let why = format_args!("no earlier message has the id {id}");
            return Err(wrong(number, &why));
        };
        journal.record(NetEvent::new(
            time,
            kind,
            id,
            [src, dest, body].map(Arc::clone),
        ));
    }
    nodes.sort();
    Ok(RecordedMessages { journal, nodes })
}
