//! Ends nodes inside their turns, in virtual time.
//!
//! A *step* of a node is a message that it sends or gets from a peer, or a call that changes or syncs its files.
//! After a step, the engine may *halt* the node: it withholds the node's further lines, and a driver that can stop
//! the process does so. If a fault then kills the node, the rest of the turn is lost. Otherwise the node continues.
//!
//! The engine halts a node in three cases:
//!
//! - A kill waits for steps of its victims, and this was the last one.
//! - The node restarts after a kill that ends it a second time, at this step.
//! - The node has replied to a client during the last write of the run. Only the client knows whether that reply
//!   is the acknowledgement, so the node stays halted until the client has reacted.
//!
//! Invariant: at most one kill waits, and at most one node is halted. The schedule gets each choice of a drawn kill, so
//! that a replay draws nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::sim::{Address, NodeStep};

use super::crash_points::CrashPoints;
use crate::engine::net::foreign::foreign_kind;
use crate::engine::net::wire;
use crate::engine::record::impact::AwaitedStep;
use crate::faults::plan::Plan;
use crate::faults::rounds::{CutKind, INSTANT};
use crate::faults::schedule::Schedule;
use crate::faults::step_kind::{StepKind, Verb};
use crate::faults::{Effect, Fault, NemesisOp, PowerLoss};

/// The time after which a kill stops counting steps, because its victims are idle. A round waits at least as long for
/// the first step.
pub(crate) const MAX_WAIT: Duration = Duration::from_millis(500);

/// What a driver must know about a node that has just been killed.
#[derive(Debug)]
pub struct CrashDetails {
    /// The index of the node.
    pub node: usize,
    /// Its last step, if the kill landed inside a turn.
    pub after: Option<NodeStep>,
    /// The type and the receiver of each message that it lost with the rest of that turn.
    pub unsent: Vec<(String, String)>,
    /// Whether the node loses its unsynced writes.
    pub drops_unsynced: bool,
    /// Whether the kill has waited for a kind of step, or for a step of a restart.
    pub is_aimed: bool,
    /// Whether the node was still restarting.
    pub in_restart: bool,
}

#[derive(Default)]
pub(crate) struct Crashes {
    /// `None` unless the run draws kills in virtual time.
    points: Option<CrashPoints>,
    /// The nodes to which a drawn kill may move from its victim.
    other_victims: BTreeSet<usize>,
    /// Whether the run replays kills whose recording saw no calls on files.
    skips_files: bool,
    waiting: Option<WaitingKill>,
    restarts: BTreeMap<usize, RestartCrash>,
    halt: Option<Halt>,
    /// The clients of restarts that crashed. The next process must not get their `init`.
    abandoned: BTreeSet<Address>,
}

struct WaitingKill {
    operation: NemesisOp,
    /// The kind of the first step that counts.
    from: Option<StepKind>,
    /// The number of steps that its victims may still take.
    steps: u64,
    /// `None` until a step of that kind has come. The kill then lands before the next operation of the nemesis.
    due: Option<Duration>,
    /// The calls on files that a drawn kill has let pass. It cannot take the kind of one of these later, because its
    /// replay would land at the first such step.
    passed: BTreeSet<(Verb, String)>,
}

impl WaitingKill {
    fn victims(&self) -> impl Iterator<Item = usize> {
        self.operation
            .strike
            .effects
            .iter()
            .filter_map(Effect::victim)
    }

    fn has_passed(&self, kind: &StepKind) -> bool {
        self.passed
            .iter()
            .any(|(verb, path)| kind.matches(*verb, path))
    }

    /// Lets the kill count from this step, if it ends this node. With `may_move`, a kill of one node moves to this
    /// one, because a rare step may be that of a single node, such as the new leader.
    fn aim(&mut self, node: usize, kind: &StepKind, may_move: bool) {
        let moves = may_move && self.victims().count() == 1;
        if !moves && self.victims().all(|victim| victim != node) {
            return;
        }
        self.from = Some(kind.clone());
        for effect in &mut self.operation.strike.effects {
            match effect {
                Effect::Kill(victim) | Effect::PowerLoss(victim) if moves => *victim = node,
                Effect::FromStep(from) => from.clone_from(kind),
                _ => {}
            }
        }
    }

    /// Counts a step. Returns the end of the node's halt, if the step was the last one.
    fn count(&mut self, now: Duration, node: usize, verb: Verb, object: &str) -> Option<HaltEnd> {
        let counts = match &self.from {
            Some(from) => self.due.is_some() || from.matches(verb, object),
            // Schedules of version 7 were recorded without these steps.
            None => !matches!(verb, Verb::Receive | Verb::Sync),
        };
        if !counts || self.steps == 0 || self.victims().all(|victim| victim != node) {
            return None;
        }

        self.steps -= 1;
        if self.steps > 0 {
            self.due.get_or_insert(now + MAX_WAIT);
            return None;
        }
        // An event's time must tell whether it came before the kill.
        self.due = Some(now + INSTANT);
        Some(HaltEnd::Kill {
            is_aimed: self.from.is_some(),
        })
    }
}

/// The second crash of a node, during its restart.
struct RestartCrash {
    drops_unsynced: bool,
    /// The number of calls on files that the restart may still make.
    steps: u64,
    has_started: bool,
}

struct Halt {
    node: usize,
    after: NodeStep,
    withheld: Vec<Vec<u8>>,
    end: HaltEnd,
}

#[derive(Clone, Copy, PartialEq)]
enum HaltEnd {
    /// A waiting kill lands.
    Kill {
        is_aimed: bool,
    },
    /// The restart of the node crashes at this time.
    Restart(Duration),
    /// The reply with this number arrives at its client.
    Arrival(u64),
    At(Duration),
}

impl Crashes {
    pub(crate) fn use_virtual_time(&mut self, plan: &Plan) {
        if plan.setting.faults_in_rounds {
            // A node that `kill` spares is spared from a power loss, too.
            let nodes = 0..plan.setting.nodes.len();
            self.other_victims
                .extend(nodes.filter(|node| !plan.spares(PowerLoss.name(), *node)));
        }
        self.skips_files = plan.modes().counts_file_calls == Some(false);
        let draws = plan.schedule.is_none() && plan.has_crashes();
        self.points = draws.then(|| CrashPoints::new(plan.seed, plan.setting.nodes.len()));
    }

    /// Adds to a kill that the run has drawn where it lands, unless its round has decided that.
    pub(crate) fn draw_points(&self, operation: &mut NemesisOp) {
        let effects = &mut operation.strike.effects;
        if let Some(points) = &self.points
            && operation.fault.cut_kind() == Some(CutKind::Kill)
            && !effects.iter().any(Effect::is_crash_point)
            && let Some(victim) = effects.iter().find_map(Effect::victim)
        {
            effects.extend(points.draw(victim));
        }
    }

    pub(crate) fn note_start(&mut self, node: usize) {
        if let Some(points) = &mut self.points {
            points.note_start(node);
        }
        // If a restart had too few steps, its crash does not wait for a later one.
        if let Some(crash) = self.restarts.get_mut(&node)
            && std::mem::replace(&mut crash.has_started, true)
        {
            self.restarts.remove(&node);
        }
    }

    /// Removes the effects that say where a kill lands, and prepares the crash of its restart.
    pub(crate) fn land(&mut self, effects: &mut Vec<Effect>) {
        for effect in effects.iter() {
            if let Effect::InRestart(steps) = *effect
                && let Some(node) = effects.iter().find_map(Effect::victim)
            {
                let drops_unsynced = effects.contains(&Effect::PowerLoss(node));
                self.restarts.insert(
                    node,
                    RestartCrash {
                        drops_unsynced,
                        steps,
                        has_started: false,
                    },
                );
            }
        }
        effects.retain(|effect| !effect.is_crash_point());
    }

    /// Returns the node whose restart is about to crash.
    pub(crate) fn halted_restart(&self) -> Option<usize> {
        let halt = self.halt.as_ref()?;
        matches!(halt.end, HaltEnd::Restart(_)).then_some(halt.node)
    }

    pub(crate) fn is_abandoned(&self, client: Address) -> bool {
        self.abandoned.contains(&client)
    }

    /// Returns when a kill lands, or a halt ends.
    pub(crate) fn next_due(&self) -> Option<Duration> {
        let kill = self.waiting.as_ref().and_then(|waiting| waiting.due);
        let release = match self.halt.as_ref().map(|halt| halt.end) {
            Some(HaltEnd::At(end) | HaltEnd::Restart(end)) => Some(end),
            _ => None,
        };
        kill.into_iter().chain(release).min()
    }

    /// Keeps a line if its node is halted, and returns whether it is.
    pub(crate) fn withhold(&mut self, node: usize, line: &[u8]) -> bool {
        let Some(halt) = self.halt.as_mut().filter(|halt| halt.node == node) else {
            return false;
        };
        halt.withheld.push(line.to_vec());
        true
    }

    /// Notes that a message has arrived, or was dropped.
    pub(crate) fn note_arrival(&mut self, now: Duration, id: u64) {
        if let Some(halt) = &mut self.halt
            && halt.end == HaltEnd::Arrival(id)
        {
            // The client reacts after one instant.
            halt.end = HaltEnd::At(now + 2 * INSTANT);
        }
    }

    /// Drops the rest of a node's turn, because the node ends. Returns what its driver must know beside the kill.
    pub(crate) fn end_node(&mut self, node: usize, drops_unsynced: bool) -> Option<CrashDetails> {
        let mut details = CrashDetails {
            node,
            after: None,
            unsent: Vec::new(),
            drops_unsynced,
            is_aimed: false,
            in_restart: false,
        };
        // The end of a run always comes at the acknowledgement. That is news only if a message is lost.
        if let Some(halt) = self.halt.take_if(|halt| halt.node == node)
            && (matches!(halt.end, HaltEnd::Kill { .. } | HaltEnd::Restart(_))
                || !halt.withheld.is_empty())
        {
            let describe = |line: &Vec<u8>| {
                wire::read(line, |message| {
                    (kind_of(message.body), message.dest.to_string())
                })
            };
            details.unsent = halt.withheld.iter().filter_map(describe).collect();
            details.after = Some(halt.after);
            details.in_restart = matches!(halt.end, HaltEnd::Restart(_));
            details.is_aimed = details.in_restart || halt.end == HaltEnd::Kill { is_aimed: true };
        }
        (details.after.is_some() || drops_unsynced).then_some(details)
    }

    /// Drops the rest of a node's output, although the node keeps its memory. Returns the number of its lines.
    pub(crate) fn drop_output(&mut self, node: usize) -> usize {
        let halt = self.halt.take_if(|halt| halt.node == node);
        halt.map_or(0, |halt| halt.withheld.len())
    }

    /// Keeps an operation that must wait for steps, and returns any other.
    pub(crate) fn postpone(&mut self, now: Duration, operation: NemesisOp) -> Option<NemesisOp> {
        let mut from = None;
        let mut steps = None;
        for effect in &operation.strike.effects {
            match effect {
                Effect::FromStep(kind) => from = Some(kind.clone()),
                Effect::AfterSteps(count) => steps = Some(*count),
                _ => {}
            }
        }
        if from.is_none() && steps.is_none() {
            return Some(operation);
        }

        self.waiting = Some(WaitingKill {
            operation,
            due: from.is_none().then_some(now + MAX_WAIT),
            from,
            steps: steps.unwrap_or(1),
            passed: BTreeSet::new(),
        });
        None
    }

    /// Takes the kill that waits. A replay adds to `awaited` whether its step came.
    pub(crate) fn take_kill(
        &mut self,
        schedule: &mut Schedule,
        awaited: &mut Vec<AwaitedStep>,
    ) -> Option<NemesisOp> {
        let mut waiting = self.waiting.take()?;
        schedule.modes.counts_file_calls.get_or_insert(false);
        if let Some(kind) = waiting.from.filter(|kind| *kind != StepKind::NEVER) {
            let came = waiting.due.is_some();
            match &mut self.points {
                Some(points) if !came => points.forget(&kind),
                Some(_) => {}
                None => awaited.push(AwaitedStep {
                    kind: serde_json::json!([kind.verb, kind.object]).to_string(),
                    came,
                }),
            }
            if !came {
                let effects = &mut waiting.operation.strike.effects;
                effects.retain(|effect| {
                    !matches!(effect, Effect::FromStep(_) | Effect::AfterSteps(_))
                });
                effects.push(Effect::FromStep(StepKind::NEVER));
                schedule.replace_last_effects(effects);
            }
        }
        Some(waiting.operation)
    }

    /// Takes the node whose restart crashes now, and whether it loses its unsynced writes.
    pub(crate) fn take_restart_crash(&mut self) -> Option<(usize, bool)> {
        let node = self.halted_restart()?;
        Some((node, self.restarts.remove(&node)?.drops_unsynced))
    }

    pub(crate) fn abandon(&mut self, clients: Vec<Address>) {
        self.abandoned.extend(clients);
    }

    pub(crate) fn halted_node(&self) -> Option<usize> {
        self.halt.as_ref().map(|halt| halt.node)
    }

    /// Ends the halt. Returns the node, and the lines that it has written meanwhile.
    pub(crate) fn release(&mut self) -> Option<(usize, Vec<Vec<u8>>)> {
        self.halt.take().map(|halt| (halt.node, halt.withheld))
    }

    /// Returns whether the messages of nodes matter as steps. Further kills come only in the load phase.
    pub(crate) fn needs_steps(&self, is_load_phase: bool) -> bool {
        self.waiting.is_some()
            || is_load_phase && self.points.as_ref().is_some_and(CrashPoints::draws_kinds)
    }

    /// Notes the path that a step gives to a file or a folder.
    pub(crate) fn note_name(&mut self, step: &NodeStep, is_first_start: bool) {
        if let Some(points) = &mut self.points
            && let NodeStep::Creation(path) | NodeStep::Rename(_, path) = step
        {
            points.note_name(path, is_first_start);
        }
    }

    /// Counts a call on a file by a node that still starts, and halts the node if its restart crashes there.
    /// No crash lands in a node's first start, so a run does not test the creation of a database.
    pub(crate) fn note_start_step(&mut self, now: Duration, node: usize, step: NodeStep) {
        if let Some(points) = &mut self.points {
            points.note_start_step(node);
        }
        if let Some(crash) = self.restarts.get_mut(&node) {
            crash.steps = crash.steps.saturating_sub(1);
            if crash.steps == 0 && self.halt.is_none() {
                self.halt(node, step, HaltEnd::Restart(now + INSTANT));
            }
        }
    }

    /// Counts a step of a node that is ready, and halts the node if a kill has waited for that step.
    pub(crate) fn note_step(
        &mut self,
        now: Duration,
        node: usize,
        step: NodeStep,
        schedule: &mut Schedule,
    ) {
        if let Some((verb, object)) = Verb::from_step(&step)
            && let Some(end) = self.count_step(now, node, verb, object, schedule)
        {
            self.halt(node, step, end);
        }
    }

    /// Counts a message that a node gets from a peer. A kill that has waited for it lands after this turn.
    pub(crate) fn note_received(
        &mut self,
        now: Duration,
        node: usize,
        body: &str,
        schedule: &mut Schedule,
    ) {
        self.count_step(now, node, Verb::Receive, &kind_of(body), schedule);
    }

    /// Halts a node until a client has reacted to the reply with this number.
    pub(crate) fn halt_for_reply(&mut self, node: usize, sent: NodeStep, id: u64) {
        self.halt(node, sent, HaltEnd::Arrival(id));
    }

    /// Returns the end of the node's halt, if a kill has waited for this step.
    fn count_step(
        &mut self,
        now: Duration,
        node: usize,
        verb: Verb,
        object: &str,
        schedule: &mut Schedule,
    ) -> Option<HaltEnd> {
        let Crashes {
            points, waiting, ..
        } = self;
        let preferred = points.as_mut().and_then(|points| {
            let kind = points.kind(verb, object);
            points.note_step(&kind).then_some(kind)
        });
        let waiting = waiting.as_mut()?;

        if points.is_some() && waiting.due.is_none() {
            let awaited = waiting
                .from
                .as_ref()
                .filter(|from| from.matches(verb, object));
            let preferred = preferred.filter(|kind| !waiting.has_passed(kind));
            if let Some(kind) = awaited.cloned().or(preferred) {
                waiting.aim(node, &kind, self.other_victims.contains(&node));
                schedule.replace_last_effects(&waiting.operation.strike.effects);
            }
            if verb.is_on_file() {
                waiting.passed.insert((verb, object.to_owned()));
            }
        }

        if self.skips_files
            && verb.is_on_file()
            && !waiting.from.as_ref().is_some_and(StepKind::is_on_file)
        {
            return None;
        }
        let before = waiting.steps;
        let end = waiting.count(now, node, verb, object);
        if verb.is_on_file() && waiting.steps < before {
            schedule.modes.counts_file_calls = Some(true);
        }
        end
    }

    fn halt(&mut self, node: usize, after: NodeStep, end: HaltEnd) {
        self.halt = Some(Halt {
            node,
            after,
            withheld: Vec::new(),
            end,
        });
    }
}

pub(crate) fn kind_of(body: &str) -> String {
    // A search asks this for each message, and most bodies begin with their type.
    let leading = || {
        let (kind, _) = body.strip_prefix(r#"{"type":""#)?.split_once('"')?;
        (!kind.contains('\\')).then(|| kind.to_owned())
    };
    let kind = foreign_kind(body)
        .or_else(leading)
        .or_else(|| wire::type_of(body));
    kind.unwrap_or_else(|| "message".to_owned())
}
