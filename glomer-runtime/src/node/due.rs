//! Runs what is due: timers, and tasks that can continue.

use std::task::Poll;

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
            if self.is_over() {
                return;
            }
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

    pub(super) fn run_tasks(&mut self, turns: &mut usize) {
        if self.core.tasks.len() == 0 {
            return;
        }
        while *turns > 0
            && !self.is_over()
            && let Some(mut running) = self.core.tasks.next_ready()
        {
            *turns -= 1;
            self.core.begin_turn();
            let is_init = self.core.life.init_task.get() == Some(running.number());
            let step = || {
                let progress = running.poll();
                self.registry.react(&self.context, &self.states);
                progress
            };
            match panic::catch(step) {
                Ok(Poll::Pending) => self.core.tasks.park(running),
                Ok(Poll::Ready(())) if is_init => self.continue_init(),
                Ok(Poll::Ready(())) => {}
                Err(report) => {
                    let task = running.task;
                    let request = task.request.as_deref();
                    self.core.panicked(&task.what, &report, request);
                    if is_init {
                        let error = Error::crash(format!("{} panicked", task.what));
                        self.core.init_ended(Some(error));
                    }
                }
            }
        }
    }
}
