//! Operations that could not succeed, since faults had taken too many nodes away.

use super::expectations::Expectations;
use crate::drivers::run::Run;
use crate::history::{Op, Process};
use crate::internal::period::{self, FaultPeriod};
use crate::internal::{Cast, SettingExt};

/// The faults of a run, for the question whether an operation could succeed.
pub(super) struct Outages<'a> {
    periods: Vec<FaultPeriod<'a>>,
    nodes: &'a [String],
    cast: Cast,
}

impl<'a> Outages<'a> {
    /// Returns the faults of a run, without those that are known to have struck nothing.
    pub(super) fn of(run: &'a Run, expected: &'a Expectations) -> Outages<'a> {
        let faults = &run.impact.faults;
        let is_idle = |name: &str| faults.iter().any(|it| it.name == name && !it.struck);
        let mut periods = period::periods(&run.history, &expected.faults);
        periods.retain(|period| !is_idle(period.kind));
        Outages {
            periods,
            nodes: &expected.setting.nodes,
            cast: expected.setting.cast(),
        }
    }

    /// Returns whether the run had faults.
    pub(super) fn exist(&self) -> bool {
        !self.periods.is_empty()
    }

    /// Returns the time at which the first fault began.
    pub(super) fn first(&self) -> Option<i64> {
        self.periods.iter().map(|fault| fault.start).min()
    }

    /// Returns whether any fault was active during an operation.
    pub(super) fn overlap(&self, invoked: &Op, completed: Option<&Op>) -> bool {
        self.during(invoked, completed).next().is_some()
    }

    fn during(
        &self,
        invoked: &Op,
        completed: Option<&Op>,
    ) -> impl Iterator<Item = &FaultPeriod<'a>> {
        let (begin, end) = (invoked.time, completed.map_or(i64::MAX, |op| op.time));
        let periods = self.periods.iter();
        periods
            .filter(move |fault| fault.start <= end && fault.stop.is_none_or(|stop| begin <= stop))
    }

    /// Returns whether, during an operation, faults stopped its node or left it without a majority
    /// of nodes.
    pub(super) fn hit(&self, invoked: &Op, completed: Option<&Op>) -> bool {
        let Process::Client(process) = invoked.process else {
            return false;
        };
        let Some(node) = self.cast.node(process) else {
            return false;
        };
        let active: Vec<&FaultPeriod<'_>> = self.during(invoked, completed).collect();
        let is_stopped = |node: &str| active.iter().any(|fault| fault.stopped(node));
        let is_cut = |a: &str, b: &str| {
            active
                .iter()
                .any(|fault| fault.cuts(a, b) || fault.cuts(b, a))
        };
        let reached = self
            .nodes
            .iter()
            .filter(|other| *other == node || !is_stopped(other) && !is_cut(node, other));
        is_stopped(node) || 2 * reached.count() <= self.nodes.len()
    }
}
