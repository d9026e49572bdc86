//! Ends nodes inside their turns, in virtual time.
//!
//! A *step* of a node is a message that it sends, or a change of its files. After a step, the engine may *halt*
//! the node: it withholds the node's further lines, and a driver that can stop the process does so. If a fault
//! then kills the node, the rest of the turn is lost. Otherwise the node continues.
//!
//! The engine halts a node in two cases:
//!
//! - A kill waits for its victims to take a number of steps, and this was the last one.
//! - The node has replied to a client during the last write of the run. Only the client knows whether that reply
//!   is the acknowledgement, so the node stays halted until the client has reacted.

use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Address, NodeStep};

use super::clients::Owner;
use super::foreign::foreign_kind;
use super::{Engine, Phase, Step, wire};
use crate::faults::plan::Plan;
use crate::faults::rounds::{CutKind, INSTANT};
use crate::faults::script::FinalCrash;
use crate::faults::{Effect, NemesisOp};

/// The share of the kills that wait for steps.
const WAITING_SHARE: f64 = 1.0 / 3.0;

/// A kill waits for fewer steps than this. A transaction of SQLite has about a dozen.
const MAX_STEPS: f64 = 32.0;

/// The time after which a kill stops waiting, because its victims are idle.
const MAX_WAIT: Duration = Duration::from_millis(500);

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
}

pub(super) struct Crashes {
    /// A stream of its own, so that the other draws of a seed are the same in real and virtual time.
    rng: Rng,
    waiting: Option<WaitingKill>,
    halt: Option<Halt>,
}

struct WaitingKill {
    operation: NemesisOp,
    /// The number of steps that its victims may still take.
    steps: u64,
    due: Duration,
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
    Kill,
    /// The reply with this number arrives at its client.
    Arrival(u64),
    At(Duration),
}

impl Crashes {
    pub(super) fn new(plan: &Plan) -> Crashes {
        Crashes {
            rng: Rng::named(plan.seed, &["crashes"]),
            waiting: None,
            halt: None,
        }
    }

    /// Returns when a kill lands, or a halt ends.
    pub(super) fn next_due(&self) -> Option<Duration> {
        let kill = self.waiting.as_ref().map(|waiting| waiting.due);
        let release = match self.halt.as_ref().map(|halt| halt.end) {
            Some(HaltEnd::At(end)) => Some(end),
            _ => None,
        };
        kill.into_iter().chain(release).min()
    }

    /// Keeps a line if its node is halted, and returns whether it is.
    pub(super) fn withhold(&mut self, node: usize, line: &[u8]) -> bool {
        let Some(halt) = self.halt.as_mut().filter(|halt| halt.node == node) else {
            return false;
        };
        halt.withheld.push(line.to_vec());
        true
    }

    /// Notes that a message has arrived, or was dropped.
    pub(super) fn note_arrival(&mut self, now: Duration, id: u64) {
        if let Some(halt) = &mut self.halt
            && halt.end == HaltEnd::Arrival(id)
        {
            // The client reacts after one instant.
            halt.end = HaltEnd::At(now + 2 * INSTANT);
        }
    }

    /// Drops the rest of a node's turn, because the node ends. Returns what its driver must know beside the kill.
    pub(super) fn end_node(&mut self, node: usize, drops_unsynced: bool) -> Option<CrashDetails> {
        let mut details = CrashDetails {
            node,
            after: None,
            unsent: Vec::new(),
            drops_unsynced,
        };
        // The end of a run always comes at the acknowledgement. That is news only if a message is lost.
        if let Some(halt) = self.halt.take_if(|halt| halt.node == node)
            && (halt.end == HaltEnd::Kill || !halt.withheld.is_empty())
        {
            let describe = |line: &Vec<u8>| {
                wire::read(line, |message| {
                    (kind_of(message.body), message.dest.to_string())
                })
            };
            details.unsent = halt.withheld.iter().filter_map(describe).collect();
            details.after = Some(halt.after);
        }
        (details.after.is_some() || drops_unsynced).then_some(details)
    }

    /// Drops the rest of a node's output, although the node keeps its memory.
    pub(super) fn drop_output(&mut self, node: usize) {
        self.halt.take_if(|halt| halt.node == node);
    }
}

fn kind_of(body: &str) -> String {
    let kind = foreign_kind(body).or_else(|| wire::Header::from_body(body).kind);
    kind.unwrap_or_else(|| "message".to_owned())
}

impl Engine {
    /// Returns the node that must not continue its turn.
    pub fn halted_node(&self) -> Option<usize> {
        self.crashes.halt.as_ref().map(|halt| halt.node)
    }

    /// Lets some of the kills that a run draws wait for steps.
    pub(super) fn draw_steps(&mut self, operation: &mut NemesisOp) {
        let is_kill = operation.begins && operation.fault.cut_kind() == Some(CutKind::Kill);
        let rng = &self.crashes.rng;
        if is_kill && self.scheduled.is_none() && self.is_virtual() && rng.chance(WAITING_SHARE) {
            let steps = MAX_STEPS.powf(rng.unit()) as u64;
            operation.strike.effects.push(Effect::AfterSteps(steps));
        }
    }

    /// Keeps an operation that must wait for steps, and returns any other. In real time, nothing waits.
    pub(super) fn postpone(
        &mut self,
        now: Duration,
        mut operation: NemesisOp,
    ) -> Option<NemesisOp> {
        let Some(&Effect::AfterSteps(steps)) = operation.strike.effects.last() else {
            return Some(operation);
        };
        operation.strike.effects.pop();
        if !self.is_virtual() {
            return Some(operation);
        }
        self.nemesis
            .wait_for_kill(now - self.origin.unwrap_or_default());
        self.crashes.waiting = Some(WaitingKill {
            operation,
            steps,
            due: now + MAX_WAIT,
        });
        None
    }

    /// Performs the kill that waits, if one does. No later operation of the nemesis may overtake it.
    pub(super) fn land_waiting_kill(&mut self, now: Duration) {
        if let Some(waiting) = self.crashes.waiting.take() {
            self.nemesis
                .note_kill(now - self.origin.unwrap_or_default());
            self.apply_nemesis_op(now, waiting.operation);
        }
    }

    /// Lands the kill that is due, or lets a halted node continue.
    pub(super) fn perform_due_crashes(&mut self, now: Duration) {
        if self.crashes.next_due().is_none_or(|due| due > now) {
            return;
        }
        self.land_waiting_kill(now);
        if let Some(halt) = self.crashes.halt.take() {
            for line in halt.withheld {
                self.line(now, halt.node, &line);
            }
        }
    }

    /// Counts a step of a node, and halts the node if a kill has waited for that step.
    pub fn note_step(&mut self, now: Duration, node: usize, step: NodeStep) {
        let Some(waiting) = &mut self.crashes.waiting else {
            return;
        };
        let mut effects = waiting.operation.strike.effects.iter();
        if waiting.steps == 0 || !effects.any(|effect| effect.victim() == Some(node)) {
            return;
        }
        waiting.steps -= 1;
        if waiting.steps == 0 {
            // An event's time must tell whether it came before the kill.
            waiting.due = now + INSTANT;
            self.halt(node, step, HaltEnd::Kill);
        }
    }

    /// Notes that a node has sent the message with this number.
    pub(super) fn note_sent(
        &mut self,
        now: Duration,
        node: usize,
        id: u64,
        dest: Address,
        body: &str,
    ) {
        let may_acknowledge = self.ends_at_acknowledgement()
            && self.crashes.halt.is_none()
            && matches!(self.clients.waiting(dest), Some(Owner::Thread(_)));
        if !may_acknowledge && self.crashes.waiting.is_none() {
            return;
        }
        let step = NodeStep::Sent(kind_of(body), self.names[dest.index()].to_string());
        if may_acknowledge {
            self.halt(node, step, HaltEnd::Arrival(id));
        } else {
            self.note_step(now, node, step);
        }
    }

    /// Returns whether the last write is under way, and its acknowledgement will end all nodes.
    fn ends_at_acknowledgement(&self) -> bool {
        let Phase::Probing(probing) = &self.phase else {
            return false;
        };
        self.is_virtual()
            && matches!(probing.step, Step::LastWrite { crash, .. } if crash != FinalCrash::AfterTurn)
    }

    fn halt(&mut self, node: usize, after: NodeStep, end: HaltEnd) {
        self.crashes.halt = Some(Halt {
            node,
            after,
            withheld: Vec::new(),
            end,
        });
    }
}
