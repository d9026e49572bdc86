//! Checks schedules, which may come from other people, before anything uses them.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::driver::NodeName;
use serde::de::Error as _;
use serde_json::value::RawValue;

use super::{RunSize, Schedule};
use crate::faults::Effect;
use crate::faults::limits::{self, MAX_CLIENTS, MAX_NODES, MAX_SLOW};

/// Maximum number of nodes that an error lists.
const MAX_LISTED: usize = 20;

/// What is wrong with a schedule, and in which part of it.
#[derive(Debug)]
pub struct ScheduleError {
    pub(super) key: &'static str,
    /// Index in the array under the key.
    pub(super) index: Option<usize>,
    pub(super) problem: String,
}

impl ScheduleError {
    pub(in crate::faults) fn new(key: &'static str, problem: impl Into<String>) -> ScheduleError {
        ScheduleError {
            key,
            index: None,
            problem: problem.into(),
        }
    }

    pub(in crate::faults) fn at(
        key: &'static str,
        index: usize,
        problem: impl Into<String>,
    ) -> ScheduleError {
        ScheduleError {
            index: Some(index),
            ..ScheduleError::new(key, problem)
        }
    }

    /// Returns the error of a reader, with the line in the text of the schedule.
    pub(super) fn in_text(&self, text: &str) -> serde_json::Error {
        let Some(part) = self.part(text) else {
            return serde_json::Error::custom(self);
        };
        let before = &text[..part.as_ptr().addr() - text.as_ptr().addr()];
        let line = 1 + before.matches('\n').count();
        let location = self.location();
        let problem = &self.problem;
        serde_json::Error::custom(format!("{location} in line {line}: {problem}"))
    }

    fn location(&self) -> String {
        match self.index {
            Some(index) => format!("{}[{index}]", self.key),
            None => self.key.to_owned(),
        }
    }

    /// Returns the wrong part of the text.
    fn part<'a>(&self, text: &'a str) -> Option<&'a str> {
        let parts: BTreeMap<String, &'a RawValue> = serde_json::from_str(text).ok()?;
        let part = parts.get(self.key)?.get();
        let Some(index) = self.index else {
            return Some(part);
        };
        let items: Vec<&'a RawValue> = serde_json::from_str(part).ok()?;
        Some(items.get(index)?.get())
    }
}

impl fmt::Display for ScheduleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.location(), self.problem)
    }
}

impl std::error::Error for ScheduleError {}

impl Schedule {
    /// Checks everything that does not depend on the workload.
    ///
    /// # Errors
    /// If a name is invalid, a number exceeds its limits, or a part refers to a missing one.
    #[doc(hidden)]
    pub fn check(&self) -> Result<(), ScheduleError> {
        self.check_cluster()?;
        for (index, op) in self.operations.iter().enumerate() {
            let invalid = |problem| ScheduleError::at("operations", index, problem);
            limits::time(op.at).map_err(invalid)?;
            if op.thread >= self.concurrency {
                return Err(invalid(format!(
                    "thread {} does not exist, since the concurrency is {}; use 0 to {}",
                    op.thread,
                    self.concurrency,
                    self.concurrency - 1
                )));
            }
        }
        self.check_faults()?;
        self.check_triggers()?;
        self.check_message_changes()
            .map_err(|(index, problem)| ScheduleError::at("message-changes", index, problem))
    }

    fn check_faults(&self) -> Result<(), ScheduleError> {
        let mut leaps = Duration::ZERO;
        for (index, fault) in self.faults.iter().enumerate() {
            let invalid = |problem| ScheduleError::at("faults", index, problem);
            limits::time(fault.begin.max(fault.end.unwrap_or_default())).map_err(invalid)?;
            if matches!(&fault.value, Edn::Tagged(tag, _) if tag.starts_with("glomer/")) {
                let problem =
                    "a tag in the value has no effect; use the effects that docs/formats.md lists";
                return Err(invalid(problem.to_owned()));
            }
            for effect in &fault.effects {
                check_effect(effect, self.nodes.len()).map_err(invalid)?;
                if let Effect::Leap(_, ahead) = effect {
                    leaps = limits::time(leaps + *ahead).map_err(invalid)?;
                }
            }
        }
        Ok(())
    }

    fn check_triggers(&self) -> Result<(), ScheduleError> {
        for (index, write) in self.triggers.iter().enumerate() {
            let invalid = |problem: &str| ScheduleError::at("triggers", index, problem);
            limits::time(write.end).map_err(|problem| invalid(&problem))?;
            if write.end < write.start {
                return Err(invalid(
                    "a trigger needs an \"end\" that is not before its \"begin\"",
                ));
            }
            if self
                .triggers
                .get(index + 1)
                .is_some_and(|next| next.start < write.end)
            {
                return Err(invalid(
                    "the trigger ends after the next one has begun; lower its \"end\"",
                ));
            }
        }
        Ok(())
    }

    /// Fails with the index of the first change that names an unknown node.
    #[doc(hidden)]
    pub fn check_message_changes(&self) -> Result<(), (usize, String)> {
        for (index, change) in self.message_changes.iter().enumerate() {
            if let Some(unknown) = [&change.from, &change.to]
                .into_iter()
                .find(|name| !self.nodes.contains(name))
            {
                let known = self.nodes[..self.nodes.len().min(MAX_LISTED)].join(", ");
                let more = if self.nodes.len() > MAX_LISTED {
                    ", …"
                } else {
                    ""
                };
                return Err((
                    index,
                    format!("{change}: unknown node {unknown}. The nodes are {known}{more}"),
                ));
            }
        }
        Ok(())
    }

    pub(super) fn check_cluster(&self) -> Result<(), ScheduleError> {
        self.run_size().check()?;
        let original = self.shrunk_from.as_ref().map_or(Ok(()), RunSize::check);
        original.map_err(|error| ScheduleError::new("shrunk-from", error.to_string()))
    }
}

impl RunSize {
    fn check(&self) -> Result<(), ScheduleError> {
        let nodes = self.nodes.len();
        if nodes == 0 {
            return Err(ScheduleError::new(
                "nodes",
                "the schedule has no nodes; name at least one, such as n0",
            ));
        }
        if nodes > MAX_NODES {
            return Err(ScheduleError::new(
                "nodes",
                format!("the schedule has {nodes} nodes; the maximum is {MAX_NODES}"),
            ));
        }
        NodeName::of_test(&self.nodes)
            .map_err(|(index, error)| ScheduleError::at("nodes", index, error.to_string()))?;
        if !(1..=MAX_CLIENTS).contains(&self.concurrency) {
            let problem = format!(
                "{} is not a number of clients; use a number from 1 to {MAX_CLIENTS}",
                self.concurrency
            );
            return Err(ScheduleError::new("concurrency", problem));
        }
        let time_limit = limits::time(self.time_limit);
        time_limit.map_err(|problem| ScheduleError::new("time-limit", problem))?;
        Ok(())
    }
}

fn check_effect(effect: &Effect, nodes: usize) -> Result<(), String> {
    let is_missing = Cell::new(false);
    effect.renumber(&|node| {
        is_missing.set(is_missing.get() || node >= nodes);
        Some(node)
    });
    if is_missing.get() {
        return Err(format!("{effect:?} names a node that the schedule lacks"));
    }
    let within = |number: f64, what: &str, min: f64, max: f64| {
        let error = || format!("{number:?} is not {what}; use a number from {min} to {max}");
        (min..=max).contains(&number).ok_or_else(error)
    };
    let time = |time: Duration| limits::time(time).map(drop);
    match *effect {
        Effect::Loss(p) | Effect::Duplicate(p) | Effect::LateCopy(p) => {
            within(p, "a probability", 0.0, 1.0)
        }
        Effect::TailLatency(p, max) => within(p, "a probability", 0.0, 1.0).and(time(max)),
        Effect::Slow(factor) => within(factor, "a factor for latencies", 0.0, MAX_SLOW),
        Effect::Rate(_, rate) => within(rate, "a speed for clocks", 0.001, 1_000.0),
        Effect::Latency(latency) | Effect::DiskLatency(_, latency) => time(latency.mean()),
        Effect::Leap(_, by) | Effect::DelayNext(.., by) => time(by),
        Effect::WallClock(_, ms) => time(Duration::from_millis(ms.unsigned_abs())),
        Effect::AfterSteps(0) | Effect::InRestart(0) => {
            Err("0 is not a number of steps; use a number from 1 upwards".to_owned())
        }
        _ => Ok(()),
    }
}
