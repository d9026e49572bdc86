//! Says where the work of a slow run in virtual time goes.
//!
//! This depends on the speed of the machine. So it is only printed, and never becomes part of the run.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use std::{fmt, mem};

use glomer_checkers_core::internal::counted;

use crate::engine::Engine;
use crate::engine::traffic::{Frequent, LOOP_ADVICE, some_names};

/// The real time over which the speed of a run is measured.
const WINDOW: Duration = Duration::from_secs(3);
/// Idle turns explain a run only if at most one in this many turns has a message. In Go, every second turn is idle.
const FEW_TURNS: u64 = 4;

/// What a run has done lately.
#[derive(Clone, Debug)]
pub struct Observation {
    real_time: Duration,
    virtual_time: Duration,
    turns: u64,
    work: Work,
}

#[derive(Clone, Debug)]
enum Work {
    Message(Frequent),
    /// These nodes have a thread that waits in a loop.
    Spinning(BTreeSet<String>),
    /// These nodes had this number of turns without a message.
    Idle(BTreeSet<String>, u64),
}

impl Observation {
    /// Returns whether the run is slower than real time.
    pub fn is_slow(&self) -> bool {
        self.real_time > self.virtual_time
    }
}

impl fmt::Display for Observation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_slow() {
            f.write_str("The run is slower than real time. ")?;
        }
        writeln!(
            f,
            "The last {:.1} s of virtual time took {:.1} s, in {}.",
            self.virtual_time.as_secs_f64(),
            self.real_time.as_secs_f64(),
            counted(self.turns as usize, "turn")
        )?;
        match &self.work {
            Work::Message(message) if message.is_looping() => write!(
                f,
                "The run has a message loop, each copy causing the next: {message}.\n{LOOP_ADVICE}."
            ),
            Work::Message(message) => write!(f, "The most frequent message is {message}."),
            Work::Spinning(nodes) => write!(
                f,
                "A thread of {} spins in a loop that never blocks, such as a `select` with an empty `default` in Go.\nLet it \
                 block until a message or a timer is due.",
                some_names(nodes)
            ),
            Work::Idle(nodes, turns) => write!(
                f,
                "In {turns} of them, {} woke up, and neither got nor sent a message.",
                some_names(nodes)
            ),
        }
    }
}

/// The turns of a run since a recent moment.
pub(super) struct Window {
    began: Instant,
    virtual_start: Duration,
    /// Whether it began before all nodes were ready.
    pub(super) is_of_start: bool,
    /// The real time until the end of the last round, and the part of it in rounds without a message.
    elapsed: Duration,
    idle_time: Duration,
    turns: u64,
    /// For each node, the number of its turns in rounds without a message.
    idle_turns: Vec<u64>,
}

impl Window {
    pub(super) fn new(now: Duration, engine: &Engine) -> Window {
        Window {
            began: Instant::now(),
            virtual_start: now,
            is_of_start: engine.origin().is_none(),
            elapsed: Duration::ZERO,
            idle_time: Duration::ZERO,
            turns: 0,
            idle_turns: vec![0; engine.plan().setting.nodes.len()],
        }
    }

    pub(super) fn add_round(&mut self, nodes: &[usize], has_messages: bool) {
        self.turns += nodes.len() as u64;
        let before = mem::replace(&mut self.elapsed, self.began.elapsed());
        if !has_messages && !nodes.is_empty() {
            self.idle_time += self.elapsed - before;
            for node in nodes {
                self.idle_turns[*node] += 1;
            }
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.elapsed >= WINDOW
    }

    pub(super) fn observe(
        &self,
        now: Duration,
        engine: &Engine,
        spinning: &[usize],
    ) -> Option<Observation> {
        let name = |node: usize| engine.node_name(node).to_owned();
        let idle: u64 = self.idle_turns.iter().sum();
        let is_idle =
            (self.turns - idle) * FEW_TURNS < self.turns && self.idle_time * 2 > self.elapsed;
        let work = match engine.most_frequent()? {
            message if message.is_looping() => Work::Message(message),
            // The start of nodes takes real time, but hardly any virtual time. To the tracer, that looks like a spin.
            _ if self.is_of_start => return None,
            _ if !spinning.is_empty() => {
                Work::Spinning(spinning.iter().copied().map(name).collect())
            }
            _ if is_idle => {
                let max = self.idle_turns.iter().max()?;
                let nodes = 0..self.idle_turns.len();
                let nodes: Vec<usize> = nodes
                    .filter(|node| self.idle_turns[*node] * 2 >= *max)
                    .collect();
                let turns = nodes.iter().map(|node| self.idle_turns[*node]).sum();
                Work::Idle(nodes.into_iter().map(name).collect(), turns)
            }
            message => Work::Message(message),
        };
        Some(Observation {
            real_time: self.began.elapsed(),
            virtual_time: now - self.virtual_start,
            turns: self.turns,
            work,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::faults::plan::Plan;
    use crate::workloads::Echo;

    #[test]
    fn a_slow_start_is_not_a_spinning_thread() {
        let now = Duration::ZERO;
        let mut engine = Engine::new(Plan::new(Echo, 1));
        engine.start(now);
        engine.perform_due(now, false);

        let mut window = Window::new(now, &engine);
        assert_matches!(window.observe(now, &engine, &[0]), None);
        window.is_of_start = false;
        let later = window.observe(now, &engine, &[0]).unwrap();
        assert_matches!(later.work, Work::Spinning(_));
    }
}
