//! What a driver sets, tells and asks, beside the loop.

use std::time::Duration;

use glomer_checkers_core::history::{History, Op};

use super::epilogue::Epilogue;
use super::impact::Impact;
use super::journal::{Journal, NetEvent, StoredEvents};
use super::problem::{Limit, Problem, ProblemKind};
use super::traffic::Frequent;
use super::{Engine, Hits, NodeState, Phase, Status, Warn, shorten};
use crate::faults::MessageChange;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;

/// Before the run.
impl Engine {
    /// Changes the fate of single messages between nodes, before the run starts.
    pub(crate) fn change_messages(&mut self, changes: Vec<MessageChange>) {
        for change in changes {
            self.schedule.message_changes.push(change.clone());
            self.network.change(change);
        }
    }

    /// Prepares a run in virtual time, in which a node handles each message after a random delay of up
    /// to `turn_latency`.
    pub(crate) fn use_virtual_time(&mut self, turn_latency: Duration) {
        let draws_by_time = self.plan.draws_by_time();
        if draws_by_time {
            self.network.draw_by_time();
            self.services.draw_by_time();
        }
        // The network uses the seed itself.
        self.inboxes
            .use_virtual_time(!self.plan.seed, draws_by_time, turn_latency);
        self.crashes.use_virtual_time(&self.plan);
        let hop = self.plan.latency.mean() + turn_latency;
        let delays_idle_loops = self.plan.experiment.delays_idle_loops && !hop.is_zero();
        self.watch
            .use_virtual_time(self.nodes.len(), delays_idle_loops.then_some(hop));
        self.is_virtual = true;
    }

    /// Says that the driver stores messages if they exceed this size in bytes.
    pub fn store_messages_after(&mut self, bytes: usize) {
        self.journal.store_after(bytes);
    }

    /// Turns on warnings about messages after which Maelstrom stops reading a node.
    pub fn warn_of_unread_output(&mut self, warn: Warn) {
        self.unread_nodes.turn_on(warn);
    }

    /// If the run heals its network before the final phase, makes it wait at the end of the
    /// recovery time until the driver has inspected the nodes.
    pub fn wait_after_recovery(&mut self) {
        self.waits_after_recovery = self.plan.setting.calms_down;
    }
}

/// What happens during the run.
impl Engine {
    /// Notes that the process of a node ended on its own, or did not start.
    pub fn failed(&mut self, node: usize, kind: ProblemKind) {
        self.stop(Problem::of(&self.names[node], kind));
    }

    /// Notes that a node has this number of unread bytes, and that a message was not added to them.
    /// This is a problem unless the node is paused.
    pub fn not_reading(&mut self, node: usize, waiting: usize) {
        if !self.is_paused(node) {
            self.failed(node, ProblemKind::NotReading { waiting });
        }
    }

    /// Ends the run like an interruption by the user.
    pub fn interrupt(&mut self) {
        self.stop(Problem::interrupted());
    }

    pub(crate) fn note_paused_poller(&mut self) {
        self.epilogue.shortcuts.paused_poller = true;
    }

    /// Ends a repetition at its bound. Real time is no part of that, so the seed decides.
    pub(crate) fn limit_work(&mut self, turns_and_polls: u64) {
        if let Some(max_work) = self.plan.experiment.max_work
            && turns_and_polls + self.journal.total() > max_work
            && !self.is_over()
        {
            let headline = format!("the run exceeded {max_work} turns, message events and polls");
            let kind = Limit::Work.exceeded(headline);
            self.stop(Problem::without_node(kind));
        }
    }

    /// Ends a run that only looks for lost values, once its nodes have proved to be slow.
    pub(super) fn limit_catch_up(&mut self, catch_up: Duration) {
        if let Some(max) = self.plan.experiment.max_catch_up
            && catch_up > max
            && self.epilogue.stuck.is_empty()
        {
            let headline = format!("the nodes still caught up after {} s", max.as_secs());
            self.stop(Problem::without_node(Limit::Work.exceeded(headline)));
        }
    }

    /// Truncates long results in the history, from this entry on. The schedule needs the values of
    /// invocations.
    pub fn shorten_values(&mut self, from: usize) {
        self.history.0[from..].iter_mut().for_each(shorten);
    }

    /// Takes the messages for the driver to store.
    pub fn take_messages(&mut self) -> Vec<NetEvent> {
        self.journal.take_waiting()
    }

    /// Only counts messages from now on. A reason becomes a warning.
    pub fn forget_messages(&mut self, why: Option<String>) {
        self.journal.end();
        if let Some(why) = why {
            self.warn(format!("the report lacks later messages: {why}"));
        }
    }

    /// Returns whether clients have started their last operation of the load phase.
    pub fn is_load_over(&self) -> bool {
        !matches!(self.phase, Phase::Starting | Phase::SettingUp | Phase::Load)
    }

    /// Returns whether the run waits at the end of the recovery time, and lets it continue.
    pub fn continue_after_recovery(&mut self, now: Duration) -> bool {
        matches!(self.phase, Phase::Recovering(until) if until <= now)
            && std::mem::take(&mut self.waits_after_recovery)
    }
}

/// The state of the run.
impl Engine {
    /// Returns the plan of the run.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the start of the load phase.
    pub fn origin(&self) -> Option<Duration> {
        self.origin
    }

    /// Returns the name of a node.
    pub fn node_name(&self, node: usize) -> &str {
        &self.names[node]
    }

    /// Returns how long a client waits for a reply, unless the request has a timeout of its own.
    pub fn client_timeout(&self) -> Duration {
        self.workload.timeout()
    }

    /// Returns whether a running node has replied to `init` and is set up.
    pub fn is_ready(&self, node: usize) -> bool {
        self.startup.is_ready(node)
    }

    /// Returns whether a fault has paused a node.
    pub fn is_paused(&self, node: usize) -> bool {
        self.nodes[node] == NodeState::Paused
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.problem.as_ref().is_some_and(Problem::is_interruption)
    }

    pub(crate) fn takes_shortcuts(&self, now: Duration) -> bool {
        let since = self.plan.experiment.full_speed_since;
        since.is_none_or(|since| now < since)
    }

    /// Returns the state of the run.
    pub fn status(&self, now: Duration) -> Status {
        let since = |origin: Duration| now.saturating_sub(origin);
        let (phase, left) = match &self.phase {
            Phase::Starting => ("starting", None),
            Phase::SettingUp => ("setting up", None),
            Phase::Load => {
                let passed = since(self.origin.unwrap_or(now));
                ("running", Some(self.plan.time_limit.saturating_sub(passed)))
            }
            Phase::Draining => ("finishing", None),
            Phase::Healing(_) => ("healing", None),
            Phase::Recovering(until) => ("recovering", Some(until.saturating_sub(now))),
            Phase::Final(_) => ("final operations", None),
            Phase::BeforeEpilogue(_) | Phase::Lingering(_) => ("probing", None),
            Phase::Probing(probing) => (probing.step().activity(), None),
            Phase::Over => ("over", None),
        };
        Status {
            phase,
            left,
            messages: self.network.sent(),
            faults: self.faults.names().to_vec(),
            ..self.status.clone()
        }
    }

    /// Returns the operations and faults of the run so far.
    pub fn schedule(&self) -> Schedule {
        let mut schedule = self.schedule.clone();
        schedule.add_invoked(&self.history.0[..self.load.entries()]);
        schedule
    }

    /// Returns the history so far.
    pub fn recorded(&self) -> &[Op] {
        &self.history.0
    }

    /// Returns the record of the run so far. The run continues.
    pub fn snapshot(&self) -> (History, Journal) {
        (self.history.clone(), self.journal.copy())
    }

    /// Returns whether the values of the history exceed their maximum size in memory.
    pub fn history_exceeds_memory(&self) -> bool {
        self.history_bytes > self.plan.history_limits.memory
    }

    /// Returns the approximate size of the messages that the driver can store, in bytes. Before the
    /// first operation, their times are not known.
    pub fn waiting_messages(&self) -> usize {
        let has_times = self.origin.is_some() || self.is_over();
        if has_times { self.journal.waiting() } else { 0 }
    }

    /// Returns the most frequent type among the last messages.
    pub(crate) fn most_frequent(&self) -> Option<Frequent> {
        self.watch.most_frequent(&self.network)
    }

    /// Counts what the faults affected.
    pub fn hits(&self) -> Hits {
        self.hits
    }

    /// Notes that the driver's network may have lost requests or replies, so that the run waits for no late ones.
    pub fn note_outside_loss(&mut self) {
        self.epilogue.has_outside_loss = true;
    }

    /// Returns the warnings of the run.
    pub fn warnings(&self) -> &[String] {
        self.warnings.texts()
    }
}

/// After the run.
impl Engine {
    /// Adds the messages that the driver stored, after the run.
    pub fn add_stored_messages(&mut self, stored: Box<dyn StoredEvents>) {
        self.journal.add_stored(stored);
    }

    /// Returns a warning for each change to a message that no node sent.
    pub(crate) fn unused_changes(&mut self) -> Vec<String> {
        let unused: Vec<String> = self.network.unused_changes().collect();
        self.impact.has_idle_change |= !unused.is_empty();
        for text in &unused {
            self.warnings.add(text.clone());
        }
        unused
    }

    /// Returns whether the run ended before the final phase of its workload was over.
    pub fn lacks_final_phase(&self) -> bool {
        self.lacks_final_phase
    }

    /// Takes the schedule of a run that is over. It lacks its operations, which are among the first
    /// entries of the history. Also returns the number of these entries.
    pub(crate) fn take_schedule(&mut self) -> (Schedule, usize) {
        (std::mem::take(&mut self.schedule), self.load.entries())
    }

    /// Takes the epilogue. Call this after the run.
    pub(crate) fn take_epilogue(&mut self) -> Epilogue {
        self.epilogue.unusable = self.replies.unusable();
        self.watch.add_shortcuts(&mut self.epilogue.shortcuts);
        std::mem::take(&mut self.epilogue)
    }

    /// Takes what each fault affected. Call this after the run.
    pub(crate) fn take_impact(&mut self) -> Impact {
        self.impact.rounds = self.nemesis.round_counts();
        std::mem::take(&mut self.impact)
    }
}
