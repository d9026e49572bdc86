//! Collects the steps and the timers that nodes report, for the journal.
//!
//! Only some runs of a seed record them. So this code must create no standard hash table, which would shift the
//! seeded keys of the nodes' tables.

use std::ops::Range;

use glomer_runtime::internal::{MessageRef, Recorded, StepInput, StepRecord};

use super::journal::{Journal, TimerEvent};
use super::steps::Step;

/// The approximate size of the steps, after which only those that a replay needs are kept.
const MAX_BYTES: usize = 64 << 20;
/// Maximum number of messages that steps can refer to.
const MAX_MESSAGES: usize = 4 << 20;
/// The `id` of a message that never left its node.
const UNSENT: u64 = u64::MAX;

/// Times count from the start of the run.
#[derive(Debug)]
pub(crate) struct StepRecorder {
    recorded: Recorded,
    steps: Vec<Pending>,
    bytes: usize,
    timers: Vec<TimerEvent>,
    /// For each start of a node: the `id` of each message, by the number that the node gave it.
    ids: Vec<Vec<u64>>,
    messages: usize,
    /// For each node: the index of its last start in `ids`.
    starts: Vec<usize>,
}

/// A step whose messages may still wait for a disk, and so for their `id`s.
#[derive(Debug)]
struct Pending {
    step: Step,
    start: usize,
    sent: Range<u64>,
    causes: Vec<MessageRef>,
}

impl StepRecorder {
    pub(crate) fn new(nodes: usize, recorded: Recorded) -> StepRecorder {
        StepRecorder {
            recorded,
            steps: Vec::new(),
            bytes: 0,
            timers: Vec::new(),
            ids: vec![Vec::new(); nodes],
            messages: 0,
            starts: (0..nodes).collect(),
        }
    }

    /// Returns the steps for which there is room.
    pub(crate) fn wanted(&self) -> Recorded {
        match self.recorded {
            Recorded::All if self.bytes < MAX_BYTES => Recorded::All,
            Recorded::All | Recorded::Timers if self.has_room_for_timer() => Recorded::Timers,
            _ => Recorded::Nothing,
        }
    }

    pub(crate) fn note_start(&mut self, node: usize) {
        self.starts[node] = self.ids.len();
        self.ids.push(Vec::new());
    }

    /// Notes the next message of a node. It has no `id` if it never leaves.
    pub(crate) fn note_message(&mut self, node: usize, id: Option<u64>) {
        if self.messages < MAX_MESSAGES {
            self.messages += 1;
            self.ids[self.starts[node]].push(id.unwrap_or(UNSENT));
        }
    }

    /// Adds a timer, and returns its index if there is room.
    pub(crate) fn add_timer(&mut self, timer: TimerEvent) -> Option<usize> {
        if !self.has_room_for_timer() {
            return None;
        }
        self.timers.push(timer);
        Some(self.timers.len() - 1)
    }

    fn has_room_for_timer(&self) -> bool {
        self.timers.len() < Journal::MOST_TIMERS
    }

    /// Adds the steps of a turn. `is_needed` gets each record, with the number that its step would have.
    pub(crate) fn add_turn(
        &mut self,
        time: i64,
        (node, name): (usize, &str),
        records: Vec<StepRecord>,
        mut is_needed: impl FnMut(usize, &mut StepRecord) -> bool,
    ) {
        let mut timer = None;
        for mut record in records {
            if !record.continues {
                timer = TimerEvent::of_step(time, name, &record)
                    .and_then(|timer| self.add_timer(timer));
            }
            let is_sighted = is_needed(self.steps.len(), &mut record);
            if !is_sighted && self.wanted() != Recorded::All {
                continue;
            }

            // The function, the lists and the body of a timer take about as much again.
            self.bytes +=
                2 * size_of::<Pending>() + record.log.iter().map(String::len).sum::<usize>();
            self.steps.push(Pending {
                step: Step {
                    time,
                    node: name.to_owned(),
                    function: record.function,
                    input: record.input,
                    timers: Vec::from_iter(timer),
                    end: record.end,
                    breaks_invariant: record.breaks_invariant,
                    log: record.log,
                    ..Step::default()
                },
                start: self.starts[node],
                sent: record.sent,
                causes: record.causes,
            });
        }
    }

    /// Notes that an invariant does not hold after the turn of a node, unless an earlier step has broken it.
    pub(crate) fn note_violation(&mut self, time: i64, node: &str) {
        let steps = self.steps.iter_mut().rev().map(|pending| &mut pending.step);
        let mut of_turn: Vec<&mut Step> = steps.take_while(|step| step.time == time).collect();
        if of_turn.iter().all(|step| !step.breaks_invariant)
            && let Some(last) = of_turn.iter_mut().find(|step| step.node == node)
        {
            last.breaks_invariant = true;
        }
    }

    /// Moves all to the journal, whose times count from `origin`.
    pub(crate) fn finish(self, journal: &mut Journal, origin: i64) {
        for mut timer in self.timers {
            timer.time -= origin;
            journal.add_timer(timer);
        }
        for Pending {
            mut step,
            start,
            sent,
            causes,
        } in self.steps
        {
            let ids = &self.ids[start];
            let id = |number: u64| ids.get(number as usize).copied().filter(|id| *id != UNSENT);
            step.time -= origin;
            step.sent = (sent.start..sent.end.min(ids.len() as u64))
                .filter_map(id)
                .collect();
            step.causes
                .extend(causes.into_iter().filter_map(|cause| match cause {
                    MessageRef::Received(id) => Some(id),
                    MessageRef::TimedOut(number) => id(number),
                }));
            if let StepInput::Timeout { request, .. } = &mut step.input {
                *request = request.and_then(id);
            }
            journal.steps.push(step);
        }
    }
}
