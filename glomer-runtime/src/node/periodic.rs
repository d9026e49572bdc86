//! Schedules and runs periodic functions.

use std::cell::Cell;
use std::time::Duration;

use super::Node;
use crate::core::TimerAction;
use crate::registry::{AnyEvery, Bound};

/// Replaces a computed period that is zero, with which virtual time would stand still, or whose
/// expression panics.
const FALLBACK_PERIOD: Duration = Duration::from_millis(100);

/// The progress of a periodic function.
pub(super) struct Schedule {
    /// The task of its last run, if that run waited.
    last_run: Cell<Option<u64>>,
    /// Its current period plus the maximum jitter. Zero until a computed period is known.
    pub(super) longest: Duration,
    /// Whether the node has warned that the period is zero.
    has_warned: bool,
}

impl Schedule {
    pub(super) fn new(every: &Bound<dyn AnyEvery>) -> Self {
        Self {
            last_run: Cell::default(),
            longest: every.function.fixed_period().unwrap_or_default(),
            has_warned: false,
        }
    }
}

impl<S: 'static> Node<S> {
    pub(super) fn start_fixed_periods(&self) {
        for (index, every) in self.registry.every.iter().enumerate() {
            if let Some(period) = every.function.fixed_period() {
                self.schedule(index, self.core.now(), period);
            }
        }
    }

    /// Starts the other periodic functions once the node is ready, because `init` handlers may set
    /// their periods.
    pub(super) fn start_computed_periods(&mut self) {
        for index in 0..self.schedules.len() {
            if self.core.life.is_ready() && self.schedules[index].longest.is_zero() {
                self.schedule_computed(index, self.core.now());
            }
        }
    }

    pub(super) fn run_every(&mut self, index: usize, due: Duration) {
        let Bound {
            function, scope, ..
        } = self.registry.every[index];
        if let Some(period) = function.fixed_period() {
            self.schedule(index, due, period);
        }
        if !self.core.life.is_ready() {
            return;
        }
        self.context.set_request(self.core.life.node_id(), None, 0);
        self.context.enter(scope);
        self.run_function(function.origin(), || {
            let last_run = &self.schedules[index].last_run;
            let state = self.registry.every[index].state(&self.states);
            function.call(&self.context, state, last_run);
        });
        // The run may have changed its period.
        if function.fixed_period().is_none() {
            self.schedule_computed(index, due);
        }
    }

    fn schedule_computed(&mut self, index: usize, due: Duration) {
        if self.is_over() {
            return;
        }
        let every = &self.registry.every[index];
        let (function, state) = (every.function, every.state(&self.states));

        self.core.begin_step();
        let computed = self.core.catch(|| function.period(state));
        let (mut period, jitter) = computed.unwrap_or_else(|report| {
            let what = format!("the period of {function}");
            self.panicked(&what, &report, None);
            (FALLBACK_PERIOD, Duration::ZERO)
        });

        let schedule = &mut self.schedules[index];
        if period.is_zero() && jitter.is_zero() {
            period = FALLBACK_PERIOD;
            if !std::mem::replace(&mut schedule.has_warned, true) {
                self.core.log.warn(format_args!(
                    "the period of {function} is zero, so the node uses {period:?}: set the \
                     period when the state is created, or in `init`"
                ));
            }
        }

        schedule.longest = period.saturating_add(jitter);
        if !jitter.is_zero() {
            period = period.saturating_add(jitter.mul_f64(self.core.rng().unit()));
        }
        self.schedule(index, due, period);
    }

    /// Sets the timer of the run after the one at `due`. Keeps the rhythm, but does not catch up on
    /// missed runs.
    fn schedule(&self, index: usize, due: Duration, period: Duration) {
        let now = self.core.now();
        let is_late = due.saturating_add(period) <= now;
        let since = if is_late { now } else { due };
        let next = since.saturating_add(period);
        self.core.timers.set(next, TimerAction::RunEvery(index));
    }
}
