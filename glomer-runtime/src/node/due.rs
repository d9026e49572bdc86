//! Runs what is due: timers, and tasks that can continue.

use std::task::Poll;
use std::time::Duration;
use std::vec;

use super::{MAX_POLLS, Node};
use crate::core::{RunningTask, TimerAction, TimerKey};
use crate::hooks::Trigger;
use crate::message::{Error, read};

/// The timers that a node has yet to run in this turn.
pub(crate) struct DueTimers {
    keys: vec::IntoIter<TimerKey>,
    /// The number of times that the node may still poll tasks.
    polls: usize,
}

impl DueTimers {
    pub(crate) fn is_empty(&self) -> bool {
        self.keys.as_slice().is_empty()
    }
}

impl<S: 'static> Node<S> {
    /// Runs the timers that were due before this turn, and begins a new round of tasks.
    pub(crate) fn run_overdue_timers(&mut self) {
        if let Some(overdue) = self.overdue_timers(self.turn) {
            self.run_timers(overdue);
        }
        self.core.tasks.begin_round();
    }

    /// Sets the time, and returns the timers that must run before a line, if there are any.
    pub(crate) fn overdue_timers(&mut self, now: Duration) -> Option<DueTimers> {
        if now <= self.core.now() {
            return None;
        }
        self.core.advance(now);
        let overdue = self.core.timers.overdue(now);
        if overdue.is_empty() {
            return None;
        }
        self.begin_timers(overdue)
    }

    /// Sets the time, and returns the timers that are due. Returns `None` if the node has ended.
    pub(crate) fn due_timers(&mut self, now: Duration) -> Option<DueTimers> {
        self.core.advance(now);
        self.begin_timers(self.core.timers.due(now))
    }

    fn begin_timers(&mut self, due: Vec<TimerKey>) -> Option<DueTimers> {
        self.core.tasks.begin_round();
        (!self.is_over()).then(|| DueTimers {
            polls: MAX_POLLS + due.len(),
            keys: due.into_iter(),
        })
    }

    /// Runs these timers, and all tasks that can continue.
    pub(crate) fn run_timers(&mut self, mut due: DueTimers) {
        while !due.is_empty() {
            self.run_next_timer(&mut due);
        }
        self.run_tasks(&mut due.polls);
    }

    /// Runs the first of these timers, and the tasks that can continue after it. Returns what ran, or
    /// `None` if the timer was cancelled or runs no code of the user.
    pub(crate) fn run_next_timer(&mut self, due: &mut DueTimers) -> Option<Trigger> {
        let key = due.keys.next()?;
        if self.is_over() {
            return None;
        }
        let action = self.core.timers.take(key)?;
        self.core
            .hooks
            .begin_timer(&action, self.core.life.is_ready());
        let trigger = self.run_timer(key, action);
        self.run_tasks(&mut due.polls);
        self.end_input();
        trigger
    }

    fn run_timer(&mut self, key: TimerKey, action: TimerAction) -> Option<Trigger> {
        match action {
            TimerAction::RunEvery(index) => {
                self.run_every(index, key.0);
                self.core.life.is_ready().then_some(Trigger::Every(index))
            }
            early @ TimerAction::Handle(_) if !self.core.life.is_ready() => {
                self.core.timers.postpone(key, early);
                None
            }
            TimerAction::Handle(line) => {
                if let Ok(envelope) = read::read(&line) {
                    self.dispatch(&envelope);
                }
                Some(Trigger::Timer(line))
            }
            other => {
                let trigger = match other {
                    TimerAction::FailRpc(msg_id) => Some(Trigger::Timeout(msg_id)),
                    TimerAction::Wake(_) => Some(Trigger::Sleep),
                    _ => None,
                };
                self.core.fire(other);
                trigger
            }
        }
    }

    /// Polls the tasks that can continue, at most `polls` times.
    pub(crate) fn run_tasks(&mut self, polls: &mut usize) {
        if self.core.tasks.len() == 0 {
            return;
        }
        while *polls > 0
            && !self.is_over()
            && let Some(running) = self.core.tasks.next_ready()
        {
            *polls -= 1;
            self.poll_task(running);
        }
    }

    /// Polls a task as one step.
    fn poll_task(&mut self, mut running: RunningTask) {
        let number = running.number();
        let origin = running.task.origin;
        let is_init = self.core.life.init_task() == Some(number);

        self.core.begin_step();
        self.core.hooks.begin_poll(number);
        let progress = self.core.catch(|| {
            let progress = running.poll();
            if !is_init {
                self.registry.react(&self.context, &self.states);
            }
            progress
        });

        match progress {
            Ok(Poll::Pending) => {
                self.core.hooks.note_wait(number);
                self.core.park(running);
            }
            Ok(Poll::Ready(())) if is_init => self.continue_init(),
            Ok(Poll::Ready(())) => {}
            Err(report) => {
                let task = running.task;
                self.panicked(&origin, &report, task.request.as_deref());
                if is_init {
                    let error = Error::crash(format!("{origin} panicked"));
                    self.core.init_ended(Some(error));
                }
            }
        }
        self.note_step(|| Some(origin));
    }
}
