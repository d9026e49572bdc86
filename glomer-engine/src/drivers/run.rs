//! The record of a run.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use glomer_checkers_core::history::{History, Op, OpType};
use glomer_checkers_core::internal::SENT_TO;
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::sim::{Chooser, Chosen};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

use super::node_errors::NodeErrors;
use super::unhandled::ErrorEvent;
use crate::engine::epilogue::Epilogue;
use crate::engine::impact::Impact;
use crate::engine::journal::{Journal, NetEvent};
use crate::engine::problem::{Problem, ProblemKind};
use crate::engine::sightings::Sightings;
use crate::engine::stderr::Stderr;
use crate::engine::{Engine, Hits};
use crate::faults::schedule::Schedule;

/// The record of a run.
pub struct Run {
    /// Operations of clients and of the nemesis, up to the final reads.
    pub history: History,
    /// The retried final reads and the probes, with their results.
    pub epilogue: Epilogue,
    /// Messages on the network.
    pub journal: Journal,
    /// The verdict of the workload's checker, if it checked the operations themselves and not the history.
    pub verdict: Option<Verdict>,
    /// What the logs of processes show.
    #[doc(hidden)]
    pub stderr: Stderr,
    /// Where a replay saw its markers.
    #[doc(hidden)]
    pub sightings: Sightings,
    /// Problems that did not end the run.
    pub warnings: Vec<String>,
    /// Caveats: what the driver saw that looks wrong but violates no guarantee.
    pub doubts: Vec<String>,
    /// Errors that nodes reported.
    pub node_errors: NodeErrors,
    /// The errors that no client saw: for each node, function and code the first 50.
    pub unhandled: Vec<ErrorEvent>,
    /// The problem that ended the run early.
    pub problem: Option<Problem>,
    /// Whether the run ended before the final phase of its workload was over.
    pub lacks_final_phase: bool,
    /// Whether long results are truncated in the history, and no file has them whole.
    #[doc(hidden)]
    pub is_truncated: bool,
    /// Whether the run had real or virtual time.
    pub timing: Timing,
    /// Time from the start of the run until the first operation was due.
    pub startup: Duration,
    /// What the faults affected.
    pub hits: Hits,
    /// Which faults took effect.
    #[doc(hidden)]
    pub impact: Impact,
    /// Operations and faults of the run, for a replay.
    pub schedule: Schedule,
    /// For each invariant: the number of states that it checked, or why it checked none.
    pub checked_states: Vec<Result<u64, String>>,
    /// The turn after which an invariant did not hold.
    pub violation: Option<Incident>,
    /// The first turn in which a node reported an error, if the driver knows it.
    pub first_error: Option<Incident>,
    /// The cases that a search must reach, each with whether this run reached it.
    pub cases: BTreeMap<String, bool>,
    /// The options that nodes asked for.
    pub choices: BTreeMap<String, Chosen>,
    /// The check of the states that did not hold after the recovery time.
    pub unsettled: Option<Unsettled>,
    /// Names of nodes with their states at the end, if a final operation or a probe did not succeed.
    pub last_states: Vec<(String, String)>,
}

/// The error of a run whose program for checking states crashed. Shrinking skips such a run, because
/// the program may only expect more data.
#[derive(Debug)]
pub struct CrashedCheck(pub String);

impl fmt::Display for CrashedCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CrashedCheck {}

/// A turn of a node in which something went wrong.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Incident {
    /// Time in ns, on the scale of the history.
    pub time: i64,
    /// Name of the node.
    pub node: String,
    /// The message or the timer that the node handled, in words.
    pub step: Option<String>,
    /// The number of the step in the journal, if the node has reported it.
    #[doc(hidden)]
    #[serde(skip)]
    pub step_number: Option<usize>,
    /// Names of nodes, this one first, with the start of their states as text.
    pub states: Vec<(String, String)>,
    /// Whether the message of the problem says all that led to the turn.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub explains_itself: bool,
}

impl Incident {
    #[doc(hidden)]
    pub fn new(
        time: i64,
        node: String,
        step: Option<String>,
        states: Vec<(String, String)>,
    ) -> Incident {
        Incident {
            time,
            node,
            step,
            step_number: None,
            states,
            explains_itself: false,
        }
    }
}

/// A check that did not hold after the faults had ended and the nodes had time to recover.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Unsettled {
    /// The message of the assertion.
    pub message: String,
    /// The assertion's source location.
    pub place: String,
    /// Names of nodes, with the start of their states as text.
    pub states: Vec<(String, String)>,
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Run")
            .field("warnings", &self.warnings)
            .field("problem", &self.problem)
            .field("timing", &self.timing)
            .field("schedule", &self.schedule)
            .finish_non_exhaustive()
    }
}

impl Run {
    /// Returns whether the message of a failed check says all that led to the failure, so that the
    /// messages of nodes add nothing. Such a check of `eventually` has neither a source location
    /// nor states.
    #[doc(hidden)]
    pub fn explains_itself(&self) -> bool {
        let is_bare = |check: &Unsettled| check.place.is_empty() && check.states.is_empty();
        self.violation
            .as_ref()
            .is_some_and(|violation| violation.explains_itself)
            || self.unsettled.as_ref().is_some_and(is_bare)
    }

    /// Returns the time of the last operation, message or broken invariant, in ns.
    pub fn end(&self) -> i64 {
        let operation = self.entries().next_back().map_or(0, |op| op.time);
        let violation = self
            .violation
            .as_ref()
            .map_or(0, |violation| violation.time);
        operation.max(violation).max(self.journal.last())
    }

    /// Returns the history's entries, followed by the epilogue's.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &Op> + Clone {
        self.history.0.iter().chain(&self.epilogue.history.0)
    }

    /// Returns the client operations with their completions, including those of the epilogue.
    pub fn pairs(&self) -> Vec<(&Op, Option<&Op>)> {
        let mut pairs = self.history.pairs();
        pairs.extend(self.epilogue.history.pairs());
        pairs
    }

    /// Returns the record of an engine whose run has ended.
    #[doc(hidden)]
    pub fn of(mut engine: Engine, node_errors: NodeErrors, timing: Timing) -> Run {
        let startup = engine.origin().unwrap_or_default();
        let hits = engine.hits();
        let impact = engine.take_impact();
        let mut warnings = engine.warnings().to_vec();
        let caught = node_errors.caught_panics.iter();
        warnings.extend(caught.map(|(node, panic)| format!("{node} {panic}")));
        let (mut schedule, load_entries) = engine.take_schedule();
        let lacks_final_phase = engine.lacks_final_phase();
        let is_truncated =
            engine.plan().experiment.truncates_history && engine.history_exceeds_memory();
        let epilogue = engine.take_epilogue();
        let run = engine.finish();
        // By now, the checker has released its copy of the operations.
        schedule.add_invoked(&run.history.0[..load_entries]);
        Run {
            epilogue,
            warnings,
            node_errors,
            lacks_final_phase,
            is_truncated,
            timing,
            startup,
            hits,
            impact,
            schedule,
            ..run
        }
    }

    /// Notes the options that nodes asked for, and warns of given values that no node offered. A run in
    /// which a node refused a value is not completed, because the node is not to blame.
    #[doc(hidden)]
    pub fn note_choices(&mut self, chooser: &Chooser, mut choices: BTreeMap<String, Chosen>) {
        choices.retain(|name, chosen| {
            let Some(given) = chooser.refused(name, chosen) else {
                return true;
            };
            let headline = format!(
                "the option `{name}` has no value {given}; set one that `choose` offers, such as {}",
                chosen.value
            );
            let kind = ProblemKind::UnknownValue { headline };
            self.problem.get_or_insert(Problem::without_node(kind));
            false
        });
        for name in chooser.values.keys() {
            let is_offered = choices.contains_key(name);
            self.impact.awaited_options.insert(name.clone(), is_offered);
        }
        let unused = chooser
            .values
            .iter()
            .filter(|(name, _)| !choices.contains_key(*name));
        self.warnings.extend(unused.map(|(name, value)| {
            format!(
                "`{name}` = {value} has no effect, because no node offered this value to `choose`"
            )
        }));
        let others = choices.iter().filter(|(_, chosen)| !chosen.is_first);
        self.schedule.choices = others
            .map(|(name, chosen)| (name.clone(), chosen.value.clone()))
            .collect();
        self.choices = choices;
    }

    /// Returns whether a final operation or a probe did not succeed, so that the states of nodes matter.
    pub fn fails_in_the_end(&self) -> bool {
        let mut last = self.history.0.iter().rev().take_while(|op| op.is_final);
        !self.epilogue.stuck.is_empty()
            || last.any(|op| matches!(op.kind, OpType::Fail | OpType::Info))
    }

    /// Returns the indices of the nodes that refused or ignored the last tries of the epilogue.
    #[doc(hidden)]
    pub fn stuck_nodes(&self) -> Vec<usize> {
        let pairs = self.epilogue.history.pairs();
        let names = self.epilogue.stuck.iter().map(|stuck| {
            let mut tries = pairs.iter();
            let last = tries.find(|(invoked, _)| Some(&invoked.index) == stuck.tries.last());
            let sent_to = last.and_then(|(_, completed)| (*completed)?.extra(SENT_TO)?.name());
            sent_to.unwrap_or(&stuck.node)
        });
        let names: Vec<&str> = names.collect();
        let nodes = &self.schedule.nodes;
        (0..nodes.len())
            .filter(|node| names.contains(&&*nodes[*node]))
            .collect()
    }

    /// Describes each option that nodes asked for: `pre_vote = true`.
    #[doc(hidden)]
    pub fn described_choices(&self) -> impl Iterator<Item = String> {
        let choices = self.choices.iter();
        choices.map(|(name, chosen)| format!("{name} = {}", chosen.value))
    }

    /// Converts a time since the start of the run to the scale of the history, in ns.
    #[doc(hidden)]
    pub fn time_of(&self, now: Duration) -> i64 {
        let nanos = |time: Duration| i64::try_from(time.as_nanos()).unwrap_or(i64::MAX);
        nanos(now) - nanos(self.startup)
    }

    /// Returns a run of which only the history and the messages are known.
    pub fn recorded(history: History, journal: Journal) -> Run {
        Run {
            history,
            journal,
            verdict: None,
            stderr: Stderr::default(),
            sightings: Sightings::default(),
            epilogue: Epilogue::default(),
            warnings: Vec::new(),
            node_errors: NodeErrors::default(),
            unhandled: Vec::new(),
            problem: None,
            lacks_final_phase: false,
            timing: Timing::Elsewhere,
            startup: Duration::ZERO,
            hits: Hits::default(),
            impact: Impact::default(),
            schedule: Schedule::default(),
            checked_states: Vec::new(),
            violation: None,
            first_error: None,
            cases: BTreeMap::new(),
            choices: BTreeMap::new(),
            is_truncated: false,
            unsettled: None,
            last_states: Vec::new(),
            doubts: Vec::new(),
        }
    }

    /// Credits the faults that affected messages on a network other than the engine's. No client is
    /// among the ends of these events.
    #[doc(hidden)]
    pub fn count_observed(&mut self, events: &[NetEvent]) {
        let end = self.epilogue.cut.unwrap_or(i64::MAX);
        self.impact
            .count_observed(events, &self.schedule.nodes, end, &mut self.hits);
    }
}

/// Real or virtual time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Timing {
    /// The run had real time.
    Real {
        /// Delay between the time at which a message was due and its delivery to a node, in
        /// microseconds.
        lateness: Histogram<u64>,
    },
    /// The run had real time, and another crate ran the nodes.
    Elsewhere,
    /// The run had virtual time, in which nothing is late.
    Virtual {
        /// Maximum random delay before a node handled a message.
        turn_latency: Duration,
        /// Number of turns that the nodes had.
        turns: u64,
        /// Why the run is not deterministic, if the driver noticed a reason.
        unrepeatable: Option<String>,
    },
}

impl Timing {
    /// Returns the number of turns that the nodes had in virtual time; 0 in real time.
    pub fn turns(&self) -> u64 {
        match self {
            Timing::Real { .. } | Timing::Elsewhere => 0,
            Timing::Virtual { turns, .. } => *turns,
        }
    }

    /// Returns why the run is not deterministic, if the driver noticed a reason.
    pub fn unrepeatable(&self) -> Option<&str> {
        match self {
            Timing::Real { .. } | Timing::Elsewhere => None,
            Timing::Virtual { unrepeatable, .. } => unrepeatable.as_deref(),
        }
    }
}
