//! The output of a node: what its driver must do.
//!
//! The order of the actions implements *output commit* (Strom and Yemini, "Optimistic Recovery in
//! Distributed Systems", 1985): a message leaves the node only once the state that it may reveal is
//! durable. Handlers therefore never wait for the disk; their messages do.
//!
//! The unit is a step: one function call, or one poll of a task. The invariant is that every message
//! comes after all writes of its own step and of earlier steps. A step's writes form one atomic
//! action, which goes before the step's first message, even if the handler sent before it wrote.
//! Messages of earlier steps cannot depend on these writes, and need not wait for them.
//!
//! Steps only append to the buffers, so undoing a step that panicked is a truncation.

use std::ops::Range;
use std::{iter, mem};

use super::contents::Write;

/// The memory that each buffer of an [`Output`] keeps for later output, in bytes.
const KEPT: usize = 256 * 1024;

/// The actions that a node asks of its driver, in order. See
/// [`Node::take_output`](crate::Node::take_output).
#[derive(Clone, Debug, Default)]
pub struct Output {
    /// The lines of all messages, each with its line feed.
    lines: Vec<u8>,
    /// The receiver and the type of each message, without separators.
    labels: String,
    messages: Vec<Ends>,
    /// The steps that wrote to the disk.
    steps: Vec<StepWrites>,
    /// The number of messages before the current step, and whether the step has written.
    step_start: usize,
    step_writes: bool,
    writes: Vec<WriteEnds>,
    /// The name and the data of each write, without separators.
    data: String,
}

/// The ends of the parts of a message. Each part begins where the previous one ends.
#[derive(Clone, Copy, Debug, Default)]
struct Ends {
    line: usize,
    dest: usize,
    kind: usize,
}

/// The writes of one step: of one call of a function, or of one poll of a task.
#[derive(Clone, Debug)]
struct StepWrites {
    /// The number of messages before the writes: those of earlier steps.
    messages: usize,
    /// The end of its writes. They begin where those of the previous step end.
    end: usize,
}

/// A write, as the ends of its parts. Each part begins where the previous one ends.
#[derive(Clone, Debug)]
struct WriteEnds {
    kind: WriteKind,
    name: usize,
    kept: usize,
}

#[derive(Clone, Debug)]
enum WriteKind {
    Put,
    Remove,
    Append,
    Cut(Range<u64>),
}

/// An action for the driver of a node.
///
/// A driver that does not know an action must stop the node. Skipping the action could lose data.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Action<'a> {
    /// Send these messages.
    Send(Batch<'a>),
    /// Write this to the disk, all of it or nothing. It is what one step of the node wrote.
    ///
    /// The driver does nothing that follows before the data is durable. If the data cannot become
    /// durable, the driver never does what follows.
    ///
    /// A node writes only if its driver has given it a [disk](crate::Node::set_disk).
    Write(Writes<'a>),
}

/// Consecutive messages.
#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    output: &'a Output,
    start: usize,
    end: usize,
}

/// The writes of one step of a node.
#[derive(Clone, Copy, Debug)]
pub struct Writes<'a> {
    output: &'a Output,
    start: usize,
    end: usize,
}

/// A message that a node sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outgoing<'a> {
    /// The receiver.
    pub dest: &'a str,
    /// The `type` of the body.
    pub kind: &'a str,
    /// The whole message as JSON, without a line feed.
    pub line: &'a [u8],
}

impl Output {
    /// Returns the actions, in order.
    pub fn actions(&self) -> impl Iterator<Item = Action<'_>> {
        let mut steps = self.steps.iter().peekable();
        let mut sent = 0;
        let mut written = 0;
        iter::from_fn(move || {
            let end = steps
                .peek()
                .map_or(self.messages.len(), |step| step.messages);
            if sent < end {
                return Some(Action::Send(Batch {
                    output: self,
                    start: mem::replace(&mut sent, end),
                    end,
                }));
            }
            let end = steps.next()?.end;
            Some(Action::Write(Writes {
                output: self,
                start: mem::replace(&mut written, end),
                end,
            }))
        })
    }

    /// Returns the messages of all actions, for tests. A driver uses [`actions`](Self::actions),
    /// so that no message overtakes a write.
    pub fn messages(&self) -> impl Iterator<Item = Outgoing<'_>> {
        self.batch().messages()
    }

    /// Returns the messages before the first write.
    #[doc(hidden)]
    pub fn before_writes(&self) -> Batch<'_> {
        let first = self.steps.first();
        Batch {
            end: first.map_or(self.messages.len(), |step| step.messages),
            ..self.batch()
        }
    }

    /// Returns the messages after the first write, for drivers that make all writes durable at
    /// once.
    #[doc(hidden)]
    pub fn after_writes(&self) -> Batch<'_> {
        Batch {
            start: self.before_writes().end,
            ..self.batch()
        }
    }

    /// Returns whether the output has no actions.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.steps.is_empty()
    }

    /// Returns whether the output has writes.
    pub fn has_writes(&self) -> bool {
        !self.steps.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.lines.len() + self.data.len()
    }

    /// Returns all messages, ignoring the writes between them.
    pub(super) fn batch(&self) -> Batch<'_> {
        Batch {
            output: self,
            start: 0,
            end: self.messages.len(),
        }
    }

    /// Removes all actions, and frees the memory beyond what a usual output needs.
    pub fn clear(&mut self) {
        self.lines.clear();
        self.lines.shrink_to(KEPT);
        self.labels.clear();
        self.labels.shrink_to(KEPT);
        self.messages.clear();
        self.messages.shrink_to(KEPT / size_of::<Ends>());
        self.step_start = 0;
        self.step_writes = false;
        self.steps.clear();
        self.steps.shrink_to(KEPT / size_of::<StepWrites>());
        self.writes.clear();
        self.writes.shrink_to(KEPT / size_of::<WriteEnds>());
        self.data.clear();
        self.data.shrink_to(KEPT);
    }

    /// Adds a message to `dest`. Its type is the concatenation of `kind`. `write` appends its line
    /// with a line feed; if that fails, the output stays as it was.
    pub(crate) fn message<T, E>(
        &mut self,
        dest: &str,
        kind: [&str; 2],
        write: impl FnOnce(&mut Vec<u8>) -> Result<T, E>,
    ) -> Result<T, E> {
        let written = write(&mut self.lines)?;
        self.labels.push_str(dest);
        let dest = self.labels.len();
        self.labels.extend(kind);
        self.messages.push(Ends {
            line: self.lines.len(),
            dest,
            kind: self.labels.len(),
        });
        Ok(written)
    }

    pub(crate) fn begin_step(&mut self) {
        self.step_start = self.messages.len();
        self.step_writes = false;
    }

    /// Removes all messages and writes of the current step.
    pub(crate) fn abort_step(&mut self) {
        self.messages.truncate(self.step_start);
        let end = self.messages.last().copied().unwrap_or_default();
        self.lines.truncate(end.line);
        self.labels.truncate(end.kind);
        if mem::take(&mut self.step_writes) {
            self.steps.pop();
            self.writes
                .truncate(self.steps.last().map_or(0, |step| step.end));
            self.data
                .truncate(self.writes.last().map_or(0, |write| write.kept));
        }
    }

    /// Adds a write of the current step. All messages of this step, even earlier ones, wait for all
    /// its writes.
    pub(crate) fn write(&mut self, write: &Write<'_>) {
        let (kind, name, kept) = match write {
            Write::Put { key, value } => (WriteKind::Put, key, *value),
            Write::Remove { key } => (WriteKind::Remove, key, ""),
            Write::Append { log, entry } => (WriteKind::Append, log, *entry),
            Write::Cut { log, keep } => (WriteKind::Cut(keep.clone()), log, ""),
        };
        self.data.push_str(name);
        let name = self.data.len();
        self.data.push_str(kept);
        self.writes.push(WriteEnds {
            kind,
            name,
            kept: self.data.len(),
        });
        let end = self.writes.len();
        let is_new = !mem::replace(&mut self.step_writes, true);
        match self.steps.last_mut() {
            Some(last) if !is_new => last.end = end,
            _ => self.steps.push(StepWrites {
                messages: self.step_start,
                end,
            }),
        }
    }
}

impl Output {
    /// Adds messages of another output.
    pub(crate) fn push_messages(&mut self, batch: Batch<'_>) {
        for message in batch.messages() {
            self.push_line(message.dest, message.kind, message.line);
        }
    }

    /// Adds a message whose line is written already, without its line feed.
    pub(super) fn push_line(&mut self, dest: &str, kind: &str, line: &[u8]) {
        let Ok(()) = self.message(dest, [kind, ""], |lines| {
            lines.extend_from_slice(line);
            lines.push(b'\n');
            Ok::<(), std::convert::Infallible>(())
        });
    }

    /// Adds the writes of one step of another output.
    pub(crate) fn push_writes(&mut self, writes: Writes<'_>) {
        self.begin_step();
        for write in writes.iter() {
            self.write(&write);
        }
    }
}

impl<'a> Batch<'a> {
    /// Returns the messages, in order.
    pub fn messages(self) -> impl Iterator<Item = Outgoing<'a>> {
        let Output {
            lines,
            labels,
            messages,
            ..
        } = self.output;
        let mut start = self.before();
        messages[self.start..self.end].iter().map(move |end| {
            let message = Outgoing {
                dest: &labels[start.kind..end.dest],
                kind: &labels[end.dest..end.kind],
                line: &lines[start.line..end.line - 1],
            };
            start = *end;
            message
        })
    }

    /// Returns the lines of all messages in one piece, each with its line feed. This is for drivers
    /// that write all messages to one stream.
    pub fn lines(self) -> &'a [u8] {
        let end = self.output.messages[..self.end].last();
        &self.output.lines[self.before().line..end.map_or(0, |end| end.line)]
    }

    /// Returns where the previous message ends.
    fn before(self) -> Ends {
        let before = self.output.messages[..self.start].last();
        before.copied().unwrap_or_default()
    }
}

impl<'a> Writes<'a> {
    /// Returns the writes, in order.
    pub fn iter(self) -> impl Iterator<Item = Write<'a>> {
        let Output { writes, data, .. } = self.output;
        let before = writes[..self.start].last();
        let mut start = before.map_or(0, |before| before.kept);
        writes[self.start..self.end].iter().map(move |change| {
            let name = &data[start..change.name];
            let kept = &data[change.name..change.kept];
            start = change.kept;
            match &change.kind {
                WriteKind::Put => Write::Put {
                    key: name,
                    value: kept,
                },
                WriteKind::Remove => Write::Remove { key: name },
                WriteKind::Append => Write::Append {
                    log: name,
                    entry: kept,
                },
                WriteKind::Cut(keep) => Write::Cut {
                    log: name,
                    keep: keep.clone(),
                },
            }
        })
    }
}
