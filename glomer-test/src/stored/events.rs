//! `events.jsonl.gz`: the messages, timers, faults, logs and states of a run, one line of JSON for each event.
//!
//! `docs/formats.md` describes the lines. The file has the faults, the messages in their order, the
//! timers, the steps, the crashes, and then the log and the states of one node after the other. So a reader holds only one
//! node in memory. In version 1, the faults follow the timers, and readers derive their changes and the operations of
//! requests from the history.
//!
//! These details are not in that document:
//!
//! - `step` has the fields of [`Step`]. Its `timers` count the file's timers from 0.
//! - Version 2 has no steps. In a `Test`, its `send` has `"because": {"messages": [7], "timer": 2}`, and the `receive`
//!   of a reply that no RPC waited for has `"ignored": true`. Readers make a step of each.
//! - `crash` has the fields of [`Crash`]. Its `cause` is `kill`, `power-loss`, `failed-disk`, `panic` or `wipe`. The
//!   crash came right after the step `after`, or right before it if that step is a `sync`. `Test` and `Cluster` record
//!   every crash, but the command records only those that interrupt a turn or drop unsynced writes.
//! - Each of the `changes` of a fault is a [`Change`], such as `{"cut":["n0",["n1"]]}`, `{"node":["n0","killed"]}` or
//!   `"loss"`. `repair` has the time at which the fault's end began, and the changes of that end.
//! - Each of its `amounts` is an [`Amount`], such as `{"probability":0.5}` or `{"rate":["n0",0.4]}`. If the key is
//!   missing, readers derive the amounts from `text`.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::Path;
use std::sync::Arc;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::LineLimit;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, TimerEvent};
use glomer_engine::internal::engine::steps::Step;
use glomer_engine::internal::period::{Amount, Change, FaultPeriod};
use glomer_engine::internal::version;
use glomer_runtime::driver::NodeName;
use glomer_runtime::internal::{StepEnd, StepInput};
use glomer_runtime::sim::{Crash, Dropped};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::folder;
use super::journal_loader::JournalLoader;
use super::node_output::NodeOutput;

/// Name of the file.
pub const FILE: &str = "events.jsonl.gz";
/// Version of its format, which the first line states.
const VERSION: u64 = 3;

/// Maximum size of all lines that a reader holds in memory, in bytes.
const MAX_BYTES: usize = 512 << 20;

/// Earlier versions stored the `msg_id` of a timeout only behind these words.
const FORMER_TIMEOUT: &str = "the timeout of its request with msg_id ";
/// Likewise, that a timer is periodic.
const FORMER_PERIODIC: &str = "the periodic function ";

/// The names of network events, with the cause of a drop.
const KINDS: [(EventKind, &str, Option<&str>); 6] = [
    (EventKind::Send, "send", None),
    (EventKind::Recv, "receive", None),
    (EventKind::Drop(Dropped::Loss), "drop", Some("loss")),
    (
        EventKind::Drop(Dropped::Connection),
        "drop",
        Some("connection"),
    ),
    (
        EventKind::Drop(Dropped::Partition),
        "drop",
        Some("partition"),
    ),
    (EventKind::Drop(Dropped::Down), "drop", Some("down")),
];

/// A line of the file. Each kind of event has some of the fields.
#[derive(Default, Serialize, Deserialize)]
struct Line<'a> {
    event: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    operation: Option<usize>,
    #[serde(skip_serializing)]
    because: Option<FormerCause>,
    #[serde(default, skip_serializing)]
    ignored: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    periodic: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<Cow<'a, Step>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    late: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    msg_id: Option<u64>,
    #[serde(borrow, skip_serializing_if = "Option::is_none")]
    cause: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    src: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    dest: Option<Cow<'a, str>>,
    #[serde(borrow, skip_serializing_if = "Option::is_none")]
    body: Option<&'a RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fault: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<Vec<Change>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    amounts: Option<Vec<Amount>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    repair: Option<(i64, Vec<Change>)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    crash: Option<Crash>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces: Option<(usize, usize)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<Cow<'a, str>>,
}

/// Why a node sent a message, in version 2.
#[derive(Deserialize)]
struct FormerCause {
    messages: Vec<u64>,
    timer: Option<usize>,
}

/// The sender, the receiver and the body of each message that was sent and has not ended. The line of
/// its end has only its number.
type InFlight = HashMap<u64, [Arc<str>; 3]>;

/// Writes the file to `dir`. `logs` is the folder with the logs and states of the nodes.
///
/// # Errors
/// If the file cannot be written, or the messages or logs cannot be read.
pub fn write(dir: &Path, journal: &Journal, nodes: &[String], logs: &Path) -> io::Result<()> {
    let nodes = NodeName::of_test(nodes).map_err(|(_, error)| io::Error::other(error))?;
    folder::write_with(&dir.join(FILE), |file| {
        let mut out = BufWriter::new(GzEncoder::new(file, Compression::fast()));
        writeln!(out, r#"{{"version":{VERSION}}}"#)?;
        for fault in journal.faults() {
            let line = Line {
                event: "fault",
                time: Some(fault.start),
                fault: Some(fault.kind.as_str().into()),
                until: fault.stop,
                text: fault
                    .detail
                    .as_ref()
                    .map(|detail| detail.to_string().into()),
                changes: Some(fault.changes.clone()),
                amounts: Some(fault.amounts.clone()),
                repair: fault.repair.clone(),
                ..Line::default()
            };
            write_line(&mut out, &line)?;
        }
        let mut in_flight = InFlight::new();
        for event in journal.all() {
            write_line(&mut out, &network_line(journal, &event, &mut in_flight))?;
        }
        journal.readable()?;
        for timer in journal.timers() {
            let line = Line {
                event: "timer",
                msg_id: timer.timed_out,
                periodic: timer.is_periodic,
                time: Some(timer.time),
                node: Some(timer.node.as_str().into()),
                text: Some(timer.what.as_str().into()),
                ..Line::default()
            };
            write_line(&mut out, &line)?;
        }
        for step in journal.steps.iter() {
            let line = Line {
                event: "step",
                time: Some(step.time),
                node: Some(step.node.as_str().into()),
                step: Some(Cow::Borrowed(step)),
                ..Line::default()
            };
            write_line(&mut out, &line)?;
        }
        for event in journal.crashes() {
            let line = Line {
                event: "crash",
                time: Some(event.time),
                node: Some(event.node.as_str().into()),
                crash: Some(event.crash.clone()),
                ..Line::default()
            };
            write_line(&mut out, &line)?;
        }
        for node in &nodes {
            let output = NodeOutput::read(logs, Path::new(""), node)?;
            write_node(&mut out, node, &output)?;
        }
        out.into_inner()?.try_finish()
    })
}

fn write_line(out: &mut impl Write, line: &Line<'_>) -> io::Result<()> {
    serde_json::to_writer(&mut *out, line)?;
    out.write_all(b"\n")
}

fn network_line<'a>(journal: &Journal, event: &'a NetEvent, in_flight: &mut InFlight) -> Line<'a> {
    let kind = KINDS.iter().find(|(kind, ..)| *kind == event.kind);
    let (_, name, cause) = *kind.expect("all kinds have a name");
    let line = Line {
        event: name,
        time: Some(event.time),
        id: Some(event.id),
        operation: if event.kind == EventKind::Send {
            journal.operation_of(event.id)
        } else {
            None
        },
        late: event.is_late,
        cause,
        ..Line::default()
    };
    let message = [&event.src, &event.dest, &event.body].map(Arc::clone);
    if event.kind == EventKind::Send {
        in_flight.insert(event.id, message);
    } else if in_flight.remove(&event.id) == Some(message) {
        return line;
    }
    // A long body may be truncated.
    let body = serde_json::from_str::<&RawValue>(&event.body).ok();
    let text = &*event.body;
    let body =
        body.filter(|raw| raw.get() == text && text.starts_with('{') && !text.contains('\n'));
    Line {
        src: Some(Cow::Borrowed(&event.src)),
        dest: Some(Cow::Borrowed(&event.dest)),
        body,
        text: body.is_none().then_some(text.into()),
        ..line
    }
}

fn write_node(out: &mut impl Write, node: &NodeName, output: &NodeOutput) -> io::Result<()> {
    let mut write = |event, time, replaces, text: Option<&str>| {
        let line = Line {
            event,
            time,
            node: Some(node.as_str().into()),
            replaces,
            text: text.map(Cow::Borrowed),
            ..Line::default()
        };
        write_line(out, &line)
    };
    for (time, text) in &output.lines {
        write("log", *time, None, Some(text))?;
    }
    for (time, from, to, text) in &output.states {
        write("state", Some(*time), Some((*from, *to)), Some(text))?;
    }
    match output.states_end {
        Some(time) => write("states-end", Some(time), None, None),
        None => Ok(()),
    }
}

/// The content of the file, apart from logs and states.
#[derive(Debug)]
pub struct Events {
    /// The messages, timers and faults.
    pub journal: Journal,
    /// Whether faults have their changes, and requests their operations. In version 1, they do not.
    pub has_causes: bool,
    /// Whether its faults have their amounts.
    pub has_amounts: bool,
}

/// Reads the events of the run in `dir`. Writes the logs and states of its nodes to the folder `logs`.
/// Without that folder, writes nothing, and reads only the faults at the start.
///
/// # Errors
/// If the file is missing, truncated, damaged or of a newer version. The error names the file.
pub fn read(dir: &Path, logs: Option<&Path>) -> io::Result<Events> {
    if !folder::has_file(dir, FILE)? {
        return Err(folder::missing(dir, FILE));
    }
    let path = dir.join(FILE);
    let reader = Reader {
        loader: JournalLoader::new(logs),
        in_flight: InFlight::new(),
        node: None,
        held: 0,
        version: VERSION,
        logs,
    };
    let read = File::open(&path)
        .and_then(|file| reader.read(BufReader::new(LineLimit::new(GzDecoder::new(file)))));
    read.map_err(folder::with_path(&path))
}

struct Reader<'a> {
    loader: JournalLoader,
    in_flight: InFlight,
    /// The node whose lines are being read.
    node: Option<(NodeName, NodeOutput)>,
    /// Approximate size of all data in memory apart from network events, in bytes.
    held: usize,
    version: u64,
    logs: Option<&'a Path>,
}

impl Reader<'_> {
    fn read(mut self, mut input: impl BufRead) -> io::Result<Events> {
        let mut text = String::new();
        let mut has_amounts = false;

        for number in 1_u64.. {
            text.clear();
            // gzip detects a truncated file.
            let read = input.read_line(&mut text);
            let damaged = |error: io::Error| match error.kind() {
                io::ErrorKind::FileTooLarge => error,
                _ => io::Error::other(format!("the file is truncated or damaged: {error}")),
            };
            let in_line =
                |error: io::Error| io::Error::new(error.kind(), format!("line {number}: {error}"));
            match (number, read.map_err(damaged)?) {
                (1, _) => {
                    self.version =
                        version::check(&text, VERSION).map_err(|error| in_line(error.into()))?
                }
                (_, 0) => break,
                _ => {
                    let line: Line<'_> =
                        serde_json::from_str(&text).map_err(|error| in_line(error.into()))?;
                    if self.logs.is_none() && line.event != "fault" {
                        break;
                    }
                    has_amounts |= line.amounts.is_some();
                    self.add(line, text.len()).map_err(in_line)?;
                }
            }
        }

        self.finish_node()?;
        let journal = self.loader.finish()?;
        Ok(Events {
            journal,
            has_causes: self.version > 1,
            has_amounts,
        })
    }

    fn add(&mut self, line: Line<'_>, bytes: usize) -> io::Result<()> {
        match line.event {
            "fault" => {
                self.held += bytes;
                let detail = line.text.map(|text| Edn::parse(&text)).transpose();
                self.loader.journal.faults_mut().push(FaultPeriod {
                    kind: needed(line.fault, "fault")?.into_owned(),
                    start: needed(line.time, "time")?,
                    stop: line.until,
                    changes: line.changes.unwrap_or_default(),
                    amounts: line.amounts.unwrap_or_default(),
                    repair: line.repair,
                    detail: detail.map_err(|error| io::Error::other(error.to_string()))?,
                });
            }
            "timer" => {
                self.held += bytes;
                let what = needed(line.text, "text")?;
                let mut timer = TimerEvent::new(
                    needed(line.time, "time")?,
                    &needed(line.node, "node")?,
                    &what,
                );
                timer.timed_out = line.msg_id;
                timer.is_periodic = line.periodic;
                if self.version < 3 {
                    let in_words = || what.strip_prefix(FORMER_TIMEOUT)?.parse().ok();
                    timer.timed_out = timer.timed_out.or_else(in_words);
                    timer.is_periodic = what.starts_with(FORMER_PERIODIC);
                }
                self.loader.journal.add_timer(timer);
            }
            "step" => self.add_step(
                Step {
                    time: needed(line.time, "time")?,
                    node: needed(line.node, "node")?.into_owned(),
                    ..needed(line.step, "step")?.into_owned()
                },
                bytes,
            ),
            "crash" => {
                self.held += bytes;
                self.loader.journal.add_crash(
                    needed(line.time, "time")?,
                    needed(line.node, "node")?.into_owned(),
                    needed(line.crash, "crash")?,
                );
            }
            "log" | "state" | "states-end" => self.add_to_node(line)?,
            _ => self.add_to_journal(&line)?,
        }
        if self.held > MAX_BYTES {
            Err(io::Error::other("more data than a run can store"))
        } else {
            Ok(())
        }
    }

    fn add_to_journal(&mut self, line: &Line<'_>) -> io::Result<()> {
        let mut kinds = KINDS.iter();
        let kind = kinds.find(|(_, name, cause)| *name == line.event && *cause == line.cause);
        let unknown = || io::Error::other(format!("unknown event {:?}", line.event));
        let (kind, ..) = *kind.ok_or_else(unknown)?;
        let id = needed(line.id, "id")?;
        let size =
            |message: &[Arc<str>; 3]| 64 + message.iter().map(|part| part.len()).sum::<usize>();
        let sent = self.in_flight.remove(&id);
        self.held -= sent.as_ref().map_or(0, size);
        let body = line.body.map(RawValue::get).or(line.text.as_deref());
        let message: [Arc<str>; 3] = match (line.src.as_deref(), line.dest.as_deref(), body) {
            (Some(src), Some(dest), Some(body)) => [src, dest, body].map(Arc::from),
            _ => needed(sent, "body")?,
        };
        if kind == EventKind::Send {
            self.held += size(&message);
            self.in_flight.insert(id, message.clone());
        }
        let time = needed(line.time, "time")?;
        if let Some(operation) = line.operation {
            self.held += 16;
            self.loader.journal.add_request(id, operation);
        }
        if let Some(cause) = &line.because {
            let step = Step {
                time,
                node: message[0].to_string(),
                timers: Vec::from_iter(cause.timer),
                sent: vec![id],
                causes: cause.messages.clone(),
                ..Step::default()
            };
            self.add_step(step, 8 * cause.messages.len());
        }
        if line.ignored {
            let step = Step {
                time,
                node: message[1].to_string(),
                input: StepInput::Message(id),
                end: StepEnd::Ignored,
                ..Step::default()
            };
            self.add_step(step, 0);
        }
        let mut event = NetEvent::stored(time, kind, id, message);
        event.is_late = line.late;
        self.loader.add(event)
    }

    fn add_step(&mut self, step: Step, bytes: usize) {
        self.held += size_of::<Step>() + bytes;
        self.loader.journal.steps.push(step);
    }

    fn add_to_node(&mut self, line: Line<'_>) -> io::Result<()> {
        let name = needed(line.node, "node")?;
        if self
            .node
            .as_ref()
            .is_none_or(|(node, _)| node.as_str() != name)
        {
            self.finish_node()?;
            self.node = Some((
                name.parse().map_err(io::Error::other)?,
                NodeOutput::default(),
            ));
        }
        let (_, output) = self.node.as_mut().expect("it was just set");
        let text = line.text.unwrap_or_default().into_owned();
        self.held += 64 + text.len();
        match line.event {
            "log" => output.lines.push((line.time, text)),
            "state" => {
                let (from, to) = needed(line.replaces, "replaces")?;
                output
                    .states
                    .push((needed(line.time, "time")?, from, to, text));
            }
            _ => output.states_end = line.time,
        }
        Ok(())
    }

    fn finish_node(&mut self) -> io::Result<()> {
        let (Some((node, output)), Some(logs)) = (self.node.take(), self.logs) else {
            return Ok(());
        };
        let lines = output.lines.iter().map(|(_, text)| text);
        let texts = lines.chain(output.states.iter().map(|(.., text)| text));
        self.held -= texts.map(|text| 64 + text.len()).sum::<usize>();
        output.write(logs, &node)
    }
}

fn needed<T>(field: Option<T>, name: &str) -> io::Result<T> {
    field.ok_or_else(|| io::Error::other(format!("the event lacks `{name}`")))
}
