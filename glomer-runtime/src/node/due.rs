//! Runs what is due: timers, periodic functions, and tasks that can continue.

use std::task::Poll;
use std::time::Duration;

use super::{MAX_TURNS, Node};
use crate::core::{TimerAction, TimerKey};
use crate::message::{Error, read};
use crate::panic;

impl<S: 'static> Node<S> {
    /// Runs these timers, and all tasks that can continue.
    pub(super) fn run_timers(&mut self, due: Vec<TimerKey>) {
        self.core.tasks.begin_round();
        if self.is_over() {
            return;
        }
        let mut turns = MAX_TURNS + due.len();
        for key in due {
            let Some(timer) = self.core.timers.take(key) else {
                continue;
            };
            match timer {
                TimerAction::RunEvery(index) => self.run_every(index, key.0),
                TimerAction::Handle(line) if !self.core.life.is_ready.get() => {
                    self.core.life.early_messages.borrow_mut().push(line);
                }
                TimerAction::Handle(line) => {
                    if let Ok(envelope) = read::read(&line) {
                        self.dispatch(&envelope);
                    }
                }
                other => self.core.fire(other),
            }
            self.run_tasks(&mut turns);
        }
        self.run_tasks(&mut turns);
    }

    pub(super) fn run_every(&mut self, index: usize, due: Duration) {
        let Some(state) = &self.state else { return };
        let every = self.registry.every[index];
        let now = self.core.now.get();
        // Keeps the rhythm, but does not catch up on missed runs.
        let is_late = due.saturating_add(every.period()) <= now;
        let since = if is_late { now } else { due };
        let next = since.saturating_add(every.period());
        self.core.timers.set(next, TimerAction::RunEvery(index));
        if !self.core.life.is_ready.get() {
            return;
        }
        self.context.set_request(self.core.node_id(), None, 0);
        self.core.begin_turn();
        let run = || every.call(&self.context, &**state, &self.runs[index]);
        if let Err(report) = panic::catch(run) {
            self.core.panicked(every, &report, None);
        }
    }

    pub(super) fn run_tasks(&mut self, turns: &mut usize) {
        if self.core.tasks.len() == 0 {
            return;
        }
        while *turns > 0
            && let Some(mut running) = self.core.tasks.next_ready()
        {
            *turns -= 1;
            self.core.begin_turn();
            match panic::catch(|| running.poll()) {
                Ok(Poll::Pending) => self.core.tasks.park(running),
                Ok(Poll::Ready(())) => {}
                Err(report) => {
                    let is_hook = self.core.life.init_task.get() == Some(running.number());
                    let task = running.task;
                    let request = task.request.as_deref();
                    self.core.panicked(&task.what, &report, request);
                    if is_hook {
                        let error = Error::crash(format!("{} panicked", task.what));
                        self.core.init_ended(Some(error));
                    }
                }
            }
        }
    }
}
