//! Makes the [record](StepRecord) of each step.
//!
//! A message follows from the message that started its task, from the RPC results that the task has taken since it
//! last sent something, and from the input of its step. A spawned task inherits the first two.
//!
//! Only some runs of a seed record their steps. So this code must create no standard hash table, which would shift
//! the seeded keys of the node's tables.

use std::collections::BTreeMap;
use std::mem;

use serde::Deserialize;

use super::Hooks;
use super::follow::Following;
use super::step::{
    MessageRef, Recorded, SourceFunction, StepEnd, StepInput, StepRecord, StepReport,
};
use super::trigger::body;
use crate::core::{Log, Origin, TimerAction};
use crate::log::Level;
use crate::node::Node;

/// The limits that keep a report short, unless the driver follows markers: the steps of a turn, the causes of a
/// step, and the bytes of a line or a body.
const MAX_STEPS: usize = 1_000;
const MAX_CAUSES: usize = 50;
const MAX_BYTES: usize = 200;

#[derive(Default)]
pub(super) struct Recorder {
    records_all: bool,
    report: StepReport,
    /// The step in progress, or the one that comes next.
    open: StepRecord,
    /// Whether the input must get a record even if it reaches no function.
    is_due: bool,
    /// What the open step's task descends from, and the same for the waiting tasks.
    lineage: Lineage,
    tasks: BTreeMap<u64, Lineage>,
    /// The number of the tasks that the node had spawned before the open step.
    spawned: u64,
    /// For each `msg_id`: the reply that completed the RPC, or else its request.
    rpcs: BTreeMap<u64, MessageRef>,
    following: Option<Following>,
}

#[derive(Clone, Default)]
struct Lineage {
    origin: Option<u64>,
    results: Vec<MessageRef>,
    /// Whether the task has sent a message since it last took a result.
    has_sent: bool,
}

impl Recorder {
    /// Ends the previous input, and begins a step with a new one.
    fn begin(&mut self, input: StepInput, sent: u64) {
        if self.is_due || !self.open.log.is_empty() || self.open.sent.start < sent {
            self.close(sent);
        }
        self.is_due = input != StepInput::None && input != StepInput::Periodic;
        self.reopen(input, false, sent);
    }

    fn reopen(&mut self, input: StepInput, continues: bool, sent: u64) {
        self.lineage = Lineage {
            origin: input.message(),
            ..Lineage::default()
        };
        self.open = StepRecord {
            input,
            continues,
            sent: sent..sent,
            ..StepRecord::default()
        };
    }

    /// Reports the open step. The next one has the same input.
    fn close(&mut self, sent: u64) {
        let mut step = mem::take(&mut self.open);
        step.sent.end = sent;
        self.is_due = false;
        self.reopen(step.input.clone(), true, sent);
        if !self.wants_open() {
            return;
        }

        // The call of an `async` handler does nothing, and its first poll follows at once.
        let steps = &mut self.report.steps;
        let is_bare_call = |last: &mut StepRecord| {
            step.continues
                && last.function == step.function
                && (last.sent.is_empty() && last.log.is_empty() && last.end == StepEnd::Returned)
                && (last.holdings.is_none() && last.state.is_none())
        };
        if let Some(call) = steps.pop_if(is_bare_call) {
            step.continues = call.continues;
        }
        let is_first_beyond = step.end >= StepEnd::Panicked && steps.len() == MAX_STEPS;
        if self.has_room() || is_first_beyond {
            self.report.steps.push(step);
        }
    }

    fn wants_open(&self) -> bool {
        self.records_all || self.open.input.is_timer()
    }

    fn has_room(&self) -> bool {
        self.report.steps.len() < MAX_STEPS || self.following.is_some()
    }
}

impl Hooks {
    /// Runs `record` if the node records its steps.
    #[inline]
    fn record(&self, record: impl FnOnce(&mut Recorder)) {
        if self.is_recording.get() {
            self.record_now(record);
        }
    }

    #[cold]
    fn record_now(&self, record: impl FnOnce(&mut Recorder)) {
        if let Some(recorder) = &mut *self.recorder.borrow_mut() {
            record(recorder);
        }
    }

    #[inline]
    pub(crate) fn begin_line(&self, line: &[u8]) {
        self.record(|recorder| {
            let id = recorder.records_all.then(|| message_id(line)).flatten();
            let input = id.map_or(StepInput::None, StepInput::Message);
            recorder.begin(input, self.sent.get());
        });
    }

    pub(crate) fn begin_timer(&self, action: &TimerAction, is_ready: bool) {
        self.record(|recorder| {
            let input = match action {
                TimerAction::RunEvery(_) => StepInput::Periodic,
                // A timer waits for the end of `init`.
                TimerAction::Handle(line) if is_ready => {
                    StepInput::Timer(match recorder.following {
                        Some(_) => body(line).to_owned(),
                        None => shortened(body(line)),
                    })
                }
                &TimerAction::FailRpc(msg_id) => StepInput::Timeout {
                    msg_id,
                    request: match recorder.rpcs.get(&msg_id) {
                        Some(&MessageRef::TimedOut(number)) => Some(number),
                        _ => None,
                    },
                },
                TimerAction::Wake(_) => StepInput::Sleep,
                _ => StepInput::None,
            };
            recorder.begin(input, self.sent.get());
        });
    }

    #[inline]
    pub(crate) fn begin_step(&self) {
        self.sent_before_step.set(self.sent.get());
    }

    /// Takes back the numbers of the messages that a panic has undone.
    pub(crate) fn abort_step(&self) {
        self.sent.set(self.sent_before_step.get());
    }

    #[inline]
    pub(crate) fn begin_poll(&self, task: u64) {
        self.record(|recorder| recorder.lineage = recorder.tasks.remove(&task).unwrap_or_default());
    }

    /// Notes that the polled task waits.
    #[inline]
    pub(crate) fn note_wait(&self, task: u64) {
        self.record(|recorder| {
            recorder.tasks.insert(task, recorder.lineage.clone());
            recorder.open.end = recorder.open.end.max(StepEnd::Waits);
        });
    }

    #[inline]
    pub(crate) fn note_end(&self, end: StepEnd) {
        self.record(|recorder| recorder.open.end = recorder.open.end.max(end));
    }

    #[inline]
    pub(crate) fn note_sent(&self) {
        self.sent.update(|sent| sent + 1);
        self.record(|Recorder { lineage, open, .. }| {
            lineage.has_sent = true;
            let [origin, input] =
                [lineage.origin, open.input.message()].map(|id| id.map(MessageRef::Received));
            for cause in origin.iter().chain(&lineage.results).chain(&input) {
                if open.causes.len() < MAX_CAUSES && !open.causes.contains(cause) {
                    open.causes.push(*cause);
                }
            }
        });
    }

    /// Notes that the last message is the request of an RPC.
    #[inline]
    pub(crate) fn note_call(&self, msg_id: u64) {
        self.record(|recorder| {
            let request = self.sent.get().checked_sub(1).map(MessageRef::TimedOut);
            recorder
                .rpcs
                .extend(request.map(|request| (msg_id, request)));
        });
    }

    /// Notes that the input is the reply to an RPC.
    #[inline]
    pub(crate) fn note_reply(&self, msg_id: u64) {
        self.record(|recorder| {
            let reply = recorder.open.input.message().map(MessageRef::Received);
            recorder.rpcs.extend(reply.map(|reply| (msg_id, reply)));
        });
    }

    /// Notes that the task takes the reply or the timeout of an RPC.
    #[inline]
    pub(crate) fn note_result(&self, msg_id: u64) {
        self.record(|Recorder { lineage, rpcs, .. }| {
            if mem::take(&mut lineage.has_sent) {
                lineage.results.clear();
            }
            let result = rpcs.remove(&msg_id);
            if lineage.results.len() < MAX_CAUSES {
                lineage.results.extend(result);
            }
        });
    }

    /// Notes that nothing waits for an RPC any longer.
    #[inline]
    pub(crate) fn note_cancel(&self, msg_id: u64) {
        self.record(|recorder| _ = recorder.rpcs.remove(&msg_id));
    }

    /// Notes that an invariant does not hold after the last step.
    pub(crate) fn note_violation(&self) {
        self.record(|recorder| {
            if recorder.records_all
                && recorder.has_room()
                && let Some(step) = recorder.report.steps.last_mut()
            {
                step.breaks_invariant = true;
            }
        });
    }
}

impl<S: 'static> Node<S> {
    /// Sets which of its next steps the node records, and which markers it follows in them.
    pub(crate) fn record_steps(&self, recorded: Recorded, markers: &[u64]) {
        let hooks = &self.core.hooks;
        let records = recorded != Recorded::Nothing || !markers.is_empty();
        if hooks.is_recording.replace(records) != records {
            self.core.log.copy_records(records);
            hooks.recorder.replace(records.then(|| {
                let mut recorder = Box::<Recorder>::default();
                recorder.spawned = self.core.tasks.spawned();
                recorder.reopen(StepInput::None, false, hooks.sent.get());
                recorder
            }));
        }
        hooks.record(|recorder| {
            recorder.records_all = recorded == Recorded::All || !markers.is_empty();
            if markers.is_empty() {
                recorder.following = None;
            } else if recorder.following.is_none() {
                let look = recorder.report.look.get_or_insert_default();
                look.before = self
                    .look(recorder.following.insert(Following::new(markers)), look)
                    .0;
            }
        });
    }

    /// Notes the end of a call or a poll.
    #[inline]
    pub(crate) fn note_step(&self, origin: impl FnOnce() -> Option<Origin>) {
        let hooks = &self.core.hooks;
        hooks.record(|recorder| {
            let spawned = self.core.tasks.spawned();
            for task in mem::replace(&mut recorder.spawned, spawned)..spawned {
                recorder.tasks.insert(task, recorder.lineage.clone());
            }

            if recorder.wants_open() {
                recorder.open.function = origin().map(SourceFunction::new);
            }
            self.add_log(&mut recorder.open);
            if let Some(following) = &mut recorder.following {
                let look = recorder.report.look.get_or_insert_default();
                (recorder.open.holdings, recorder.open.state) =
                    self.look_after_step(following, look);
                if let StepInput::Timer(body) = &recorder.open.input {
                    look.bytes += body.len();
                }
            }
            recorder.close(hooks.sent.get());
        });
    }

    /// Notes that the steps of a line or a timer are over.
    #[inline]
    pub(crate) fn end_input(&self) {
        let hooks = &self.core.hooks;
        hooks.record(|recorder| {
            self.add_log(&mut recorder.open);
            recorder.begin(StepInput::None, hooks.sent.get());
        });
    }

    fn add_log(&self, step: &mut StepRecord) {
        for record in self.core.log.take_copies() {
            let end = match record.level {
                Level::Error if self.core.life.is_over() => StepEnd::Fatal,
                Level::Error => StepEnd::Panicked,
                _ if record.unhandled.is_some() => StepEnd::Failed,
                _ => StepEnd::Returned,
            };
            step.end = step.end.max(end);
            if step.log.len() < Log::LINES_OF_STEP {
                step.log.push(shortened(&record.text));
            }
        }
    }

    /// Takes the new steps, if the node records them.
    pub(crate) fn take_steps(&self) -> Option<StepReport> {
        self.end_input();
        let mut recorder = self.core.hooks.recorder.borrow_mut();
        let recorder = recorder.as_mut()?;
        if recorder.following.is_some() {
            recorder.report.look.get_or_insert_default();
        }
        Some(mem::take(&mut recorder.report))
    }
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_BYTES)].to_owned()
}

fn message_id(line: &[u8]) -> Option<u64> {
    #[derive(Deserialize)]
    struct Numbered {
        id: u64,
    }
    Some(serde_json::from_slice::<Numbered>(line).ok()?.id)
}
