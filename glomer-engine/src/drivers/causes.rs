//! Derives the cause of each message from the trace of a node in this process.
//!
//! A message follows from the message that started its task, from the RPC results that the task has consumed since
//! it last sent something, and from the message or timer that woke the task. A spawned task inherits the first two.
//! What travels through the node's state is invisible.

use std::collections::VecDeque;
use std::ops::Range;

use glomer_runtime::internal::TraceEvent;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::journal::Cause;

/// Follows one incarnation of a node. Messages have the numbers of the journal.
///
/// Only the repetition of a run has tracers. So they must create no standard hash table, which would shift the
/// seeded keys of the nodes' tables.
#[derive(Clone, Debug, Default)]
pub(super) struct Tracer {
    /// The messages that the node got, in order.
    pub(super) lines: Vec<u64>,
    /// The replies that completed an RPC. The node ignores their copies.
    accepted: FxHashSet<u64>,
    /// For each `msg_id`: the reply that completed the RPC, or else its request.
    rpcs: FxHashMap<u64, u64>,
    tasks: Vec<Task>,
    /// The task of the latest step. Only the next step shows which tasks it spawned.
    current: Task,
    /// Its number, unless the step is a plain call.
    polled: Option<usize>,
    /// The messages that have not left the node. They keep their order while they wait for the disk.
    unsent: VecDeque<Unsent>,
}

#[derive(Clone, Debug, Default)]
struct Task {
    origin: Option<u64>,
    /// The `msg_id` of each consumed RPC.
    consumed: Vec<u64>,
    /// Whether the task has sent a message since it last consumed a result.
    has_sent: bool,
}

#[derive(Clone, Debug)]
struct Unsent {
    task: Task,
    /// The message or the timer that the node was handling.
    line: Option<u64>,
    timer: Option<usize>,
    msg_id: Option<u64>,
}

impl Tracer {
    /// Reads the events of a turn whose timers have these indices in the journal. Returns the ignored replies.
    pub(super) fn read(&mut self, events: Vec<TraceEvent>, timers: Range<usize>) -> Vec<u64> {
        let mut line = None;
        let mut timer = None;
        let mut ignored = Vec::new();
        // A node refuses an unknown request outside of any step.
        let mut is_in_step = false;
        let mut before_step = self.unsent.len();
        for event in events {
            match event {
                TraceEvent::Line(number) => {
                    line = Some(self.lines[number as usize - 1]);
                    timer = None;
                    is_in_step = false;
                }
                TraceEvent::Timer(index) => (line, timer) = (None, timers.clone().nth(index)),
                TraceEvent::Step(spawned) => {
                    let call = Task {
                        origin: line,
                        ..Task::default()
                    };
                    let last = std::mem::replace(&mut self.current, call);
                    self.tasks.resize(spawned, last.clone());
                    if let Some(number) = self.polled.take() {
                        self.tasks[number] = last;
                    }
                    is_in_step = true;
                    before_step = self.unsent.len();
                }
                TraceEvent::Poll(number) => {
                    self.current = self.tasks[number].clone();
                    self.polled = Some(number);
                }
                TraceEvent::Undone => self.unsent.truncate(before_step),
                TraceEvent::Completed(msg_id) => {
                    self.rpcs.extend(line.map(|reply| (msg_id, reply)));
                    self.accepted.extend(line);
                }
                TraceEvent::Ignored => {
                    ignored.extend(line.filter(|reply| !self.accepted.contains(reply)))
                }
                TraceEvent::Consumed(msg_id) => {
                    if std::mem::take(&mut self.current.has_sent) {
                        self.current.consumed.clear();
                    }
                    self.current.consumed.push(msg_id);
                }
                TraceEvent::Sent => {
                    self.current.has_sent |= is_in_step;
                    self.unsent.push_back(Unsent {
                        task: if is_in_step {
                            self.current.clone()
                        } else {
                            Task::default()
                        },
                        line,
                        timer,
                        msg_id: None,
                    });
                }
                TraceEvent::Called(msg_id) => {
                    if let Some(request) = self.unsent.back_mut() {
                        request.msg_id = Some(msg_id);
                    }
                }
            }
        }
        ignored
    }

    /// Returns the cause of the next message that leaves the node, which gets the number `id`.
    pub(super) fn leave(&mut self, id: u64) -> Option<Cause> {
        let Unsent {
            task,
            line,
            timer,
            msg_id,
        } = self.unsent.pop_front()?;
        self.rpcs.extend(msg_id.map(|msg_id| (msg_id, id)));
        let consumed = task
            .consumed
            .iter()
            .filter_map(|msg_id| self.rpcs.get(msg_id));
        let mut messages: Vec<u64> = task.origin.iter().chain(consumed).copied().collect();
        messages.extend(line.filter(|line| !messages.contains(line)));
        Some(Cause { messages, timer })
    }

    /// Forgets the cause of the node's next message.
    pub(super) fn skip(&mut self) {
        self.unsent.pop_front();
    }
}
