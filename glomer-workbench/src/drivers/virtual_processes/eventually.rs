//! The check of `--eventually`: a liveness property that must hold after the faults have ended.

use std::io;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use glomer_engine::internal::drivers::run::{Run, Unsettled};
use glomer_engine::internal::drivers::states::json_length;
use glomer_engine::internal::engine::limits::memory_limit;
use glomer_engine::internal::engine::problem::{Limit, ProblemKind};

use super::state_checks::{StateChecker, start_of};

/// Maximum number of nodes whose states a failure keeps, as in a `Test`.
const KEPT_STATES: usize = 5;

/// Follows the states of nodes, and checks them once.
pub(super) struct Eventually {
    checker: StateChecker,
    /// The name and the latest state of each node; empty if it has shown none since its start.
    states: Vec<(String, String)>,
    /// The size of these states together.
    bytes: usize,
    has_checked: bool,
    /// Why the latest states are not known.
    unknown: Option<String>,
    unsettled: Option<Unsettled>,
}

impl Eventually {
    /// Starts the program for nodes with these names.
    ///
    /// # Errors
    /// If it cannot be started.
    pub(super) fn start(program: &Path, nodes: &[String]) -> io::Result<Eventually> {
        Ok(Eventually {
            checker: StateChecker::start("--eventually", program)?,
            states: nodes
                .iter()
                .map(|node| (node.clone(), String::new()))
                .collect(),
            bytes: 0,
            has_checked: false,
            unknown: None,
            unsettled: None,
        })
    }

    /// Notes the new state of a node. Returns the problem if the latest states exceed their limit.
    pub(super) fn note(&mut self, node: usize, state: &str) -> Result<(), ProblemKind> {
        if self.has_checked {
            return Ok(());
        }
        // The check needs several copies of the states.
        let limit = memory_limit(self.states.len()) / 4;
        let (name, latest) = &mut self.states[node];
        let bytes = self.bytes - json_length(latest) + json_length(state);
        if bytes > limit {
            let headline = format!(
                "the states for --eventually exceed their limit of {} MiB, with {} bytes of {name}; show only \
                 the part of a state that the check needs",
                limit >> 20,
                state.len()
            );
            return Err(Limit::States.exceeded(headline));
        }
        *latest = state.to_owned();
        self.bytes = bytes;
        Ok(())
    }

    /// Asks the program about the latest states. `broken` is a node whose last state is not JSON, with that line.
    ///
    /// # Errors
    /// If the program ended, or does not reply.
    pub(super) fn check(
        &mut self,
        now: Duration,
        broken: Option<(usize, &str)>,
        interrupt: &AtomicBool,
    ) -> io::Result<()> {
        self.has_checked = true;
        if let Some((node, line)) = broken {
            let node = &self.states[node].0;
            self.unknown = Some(format!(
                "The last state of {node} is not JSON, so --eventually did not run: {line}"
            ));
            return Ok(());
        }
        let wrong = self.checker.check_all(now, &self.states, interrupt)?;
        let shown = self.states.iter().filter(|(_, state)| !state.is_empty());
        let kept = shown.take(KEPT_STATES);
        self.unsettled = wrong.map(|message| {
            let mut unsettled = Unsettled::default();
            unsettled.message = message;
            unsettled.place = self.checker.program_name();
            unsettled.states = kept
                .map(|(node, state)| (node.clone(), start_of(state)))
                .collect();
            unsettled
        });
        Ok(())
    }

    /// Adds the result to a run. `closest` is a line of a log that came close to a state.
    pub(super) fn finish(self, run: &mut Run, closest: Option<&str>) {
        // A run that ended earlier has a problem that says why.
        if self.has_checked {
            let evidence = self.checker.evidence(closest);
            run.epilogue.has_unreadable_state = self.unknown.is_some();
            run.checked_states.push(self.unknown.map_or(evidence, Err));
            run.unsettled = self.unsettled;
        }
    }
}
