//! Infers steps from times, where no node has reported them: for other programs, real time and older stored runs.
//!
//! All that a node gets at one instant counts as one step, and so does all that it then sends.

use std::borrow::Borrow;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};
use glomer_engine::internal::engine::steps::Step;
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{StepEnd, StepInput};

/// Inferred steps, oldest first. The `causes` of each are all its deliveries, and `sent` lacks reported messages.
#[derive(Debug, Default)]
pub(crate) struct Inferred(pub(super) Vec<Step>);

impl Inferred {
    /// Infers the steps of some events of a journal, and of its timers. A step may send for `length` ns.
    pub(crate) fn new(
        journal: &Journal,
        events: impl Iterator<Item: Borrow<NetEvent>>,
        length: i64,
    ) -> Inferred {
        let mut steps: Vec<Step> = Vec::new();
        // The last step of each node, and whether it has sent something. A step has all its input before that.
        let mut last: HashMap<Arc<str>, (usize, bool)> = HashMap::new();
        let mut timers = journal.timers().iter().enumerate().peekable();
        let at = |steps: &mut Vec<Step>,
                  last: &mut HashMap<Arc<str>, (usize, bool)>,
                  node: &str,
                  time: i64| {
            if let Some(&(index, false)) = last.get(node)
                && steps[index].time == time
            {
                return index;
            }
            last.insert(node.into(), (steps.len(), false));
            steps.push(Step {
                time,
                node: node.to_owned(),
                ..Step::default()
            });
            steps.len() - 1
        };

        for event in events.map(Some).chain([None]) {
            let event: Option<&NetEvent> = event.as_ref().map(Borrow::borrow);
            let until = event.map_or(i64::MAX, |event| event.time);
            while let Some((number, timer)) = timers.next_if(|(_, timer)| timer.time <= until) {
                let index = at(&mut steps, &mut last, &timer.node, timer.time);
                steps[index].timers.push(number);
            }

            match event {
                // The next request of a client belongs to another operation.
                Some(event) if event.kind == EventKind::Recv && !is_client(&event.dest) => {
                    let index = at(&mut steps, &mut last, &event.dest, event.time);
                    let step = &mut steps[index];
                    step.causes.push(event.id);
                    step.input = match step.causes[..] {
                        [only] => StepInput::Message(only),
                        _ => StepInput::None,
                    };
                }
                Some(event) if event.kind == EventKind::Send => {
                    if let Some((index, has_sent)) = last.get_mut(&event.src)
                        && event.time - steps[*index].time <= length
                    {
                        *has_sent = true;
                        let is_reported = journal.steps.sender_of(event.id).is_some();
                        steps[*index]
                            .sent
                            .extend((!is_reported).then_some(event.id));
                    }
                }
                _ => {}
            }
        }
        Inferred(steps)
    }

    /// Returns the steps of a node at an instant.
    fn at(&self, node: &str, time: i64) -> impl Iterator<Item = &Step> {
        let later = &self.0[self.0.partition_point(|step| step.time < time)..];
        let steps = later.iter().take_while(move |step| step.time == time);
        steps.filter(move |step| step.node == node)
    }

    /// Returns each step that is the only one of its node at its instant.
    pub(crate) fn single_steps(&self) -> impl Iterator<Item = &Step> {
        let steps = self.0.iter();
        steps.filter(|step| self.only_step(&step.node, step.time).is_some())
    }

    /// Returns the step of a node at an instant, if it took only one.
    pub(crate) fn only_step(&self, node: &str, time: i64) -> Option<&Step> {
        let mut steps = self.at(node, time);
        steps.next().filter(|_| steps.next().is_none())
    }
}

/// Returns the step of an incident. Unless the node has reported it, that is its last one at that time.
pub(crate) fn step_of(journal: &Journal, incident: &Incident) -> Option<Step> {
    if let Some(number) = incident.step_number {
        return Some(journal.steps[number].clone());
    }
    let events = journal.since(incident.time);
    let inferred = Inferred::new(
        journal,
        events.take_while(|event| event.time == incident.time),
        0,
    );
    inferred.at(&incident.node, incident.time).last().cloned()
}

/// Returns whether an error in a log is about the delivery of a message at this time. A log has no numbers of steps.
pub(crate) fn is_error_of(
    journal: &Journal,
    error: &ErrorEvent,
    message: &NetEvent,
    time: i64,
) -> bool {
    let worst = || {
        journal
            .steps
            .handlers_of(message.id)
            .map(|step| step.end)
            .max()
    };
    error.time == Some(time)
        && error.node == *message.dest
        && error.error.sender.as_deref() == Some(&*message.src)
        && worst().is_none_or(|end| end >= StepEnd::Failed)
}

/// Returns the indices of the journal's timers that sent a message.
pub fn busy_timers(journal: &Journal) -> HashSet<usize> {
    let last = journal.timers().last().map(|timer| timer.time);
    let events = journal.all().take_while(|event| Some(event.time) <= last);
    let inferred = Inferred::new(
        journal,
        events.filter(|event| event.kind == EventKind::Send),
        0,
    );
    let busy = journal
        .steps
        .iter()
        .chain(&inferred.0)
        .filter(|step| !step.sent.is_empty());
    busy.flat_map(|step| &step.timers).copied().collect()
}
