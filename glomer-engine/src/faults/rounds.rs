//! The fault timing `rounds`, in which faults follow the progress of the nodes.
//!
//! A deep bug needs several leader changes in a row, each just after some progress. Timers cannot aim
//! at that, because they do not know the timeouts of the nodes. They also heal the network in between,
//! and the next write then hides the damage. So each round cuts off a minority until a write is
//! acknowledged, and the next round replaces that cut at once.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;
use serde::{Deserialize, Serialize};

use super::grudge::split;
use super::nemesis::SHORTEST_INTERVAL;
use super::plan::Plan;
use super::{Effect, Fault, NemesisOp, Strike, Target};

/// Time from an acknowledgement to its earliest consequence. It is too short for a disk to catch up,
/// and keeps the order of both in a schedule.
pub(crate) const INSTANT: Duration = Duration::from_micros(1);

/// Duration of the fault-free start, in ms. It is at most a quarter of the run.
const FAULT_FREE_START: Range<u64> = 1_000..2_000;

/// Time for which half of the rounds continue after their acknowledgement, in ms.
const AFTERMATH: Range<u64> = 10..500;

/// Time for which killed nodes stay down, in ms.
const DOWNTIME: Range<u64> = 1..50;

/// The share of the kills that a power loss follows at once, if the rounds have both and nothing else. A killed process
/// may leave an unsynced write, which its successor shows to a read. The next sync would hide that bug.
const CUTS_POWER_AFTER_KILL: f64 = 0.25;

/// The mean wait for a write in fault intervals, after 0, 1, 2 and more rounds in a row without one. The nodes may need
/// longer to elect a leader. The growth begins late, because bugs in elections need a few short rounds in a row.
const STRETCHES: [f64; 5] = [1.0, 1.0, 1.0, 2.0, 4.0];

/// The way in which a fault keeps nodes from their peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutKind {
    /// Links drop messages in both directions.
    Partition,
    /// Links hold messages.
    Hold,
    /// Links drop messages in one direction.
    OneWay,
    /// Nodes are paused.
    Pause,
    /// Nodes are dead.
    Kill,
}

impl Plan {
    /// Returns the faults that rounds begin and end. The others run beside the rounds, on their timers.
    #[doc(hidden)]
    pub fn faults_of_rounds(&self) -> Vec<Arc<dyn Fault>> {
        let with = |kinds: &[CutKind]| -> Vec<Arc<dyn Fault>> {
            let is_listed = |kind: CutKind| kinds.contains(&kind);
            let faults = self.faults.iter();
            let faults = faults.filter(|fault| fault.cut_kind().is_some_and(is_listed));
            faults.cloned().collect()
        };
        let mut faults = Vec::new();
        // Fewer nodes have no minority to spare.
        if self.setting.nodes.len() > 2 {
            faults = with(&[CutKind::Partition, CutKind::Hold]);
            if faults.is_empty() {
                faults = with(&[CutKind::OneWay, CutKind::Pause]);
            }
        }
        faults.extend(with(&[CutKind::Kill]));
        faults
    }
}

/// How many rounds began, and how many of them had an acknowledged write.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct RoundCounts {
    /// The number of rounds.
    pub began: u64,
    /// The number of rounds that a write ended.
    pub with_write: u64,
}

/// The rounds of a run. Times are measured from the start of the load phase.
pub(super) struct Rounds {
    cuts: Vec<Arc<dyn Fault>>,
    kills: Vec<Arc<dyn Fault>>,
    rng: Rng,
    /// The remaining operations of the current round.
    due: VecDeque<(Duration, NemesisOp)>,
    /// The time for which the round's kill may wait for steps in any case. Its downtime begins only when it lands.
    kill_wait: Option<Range<Duration>>,
    /// The fault that cuts off the current minority.
    cut: Option<Arc<dyn Fault>>,
    /// The start of the current round, while it waits for a write.
    waiting_since: Option<Duration>,
    end: Duration,
    /// The number of rounds since the last one with a write.
    without_write: usize,
    /// For each node, the messages that its peers have received from it. Each round halves the counts.
    sent: Vec<u64>,
    pub(super) counts: RoundCounts,
}

impl Rounds {
    /// Returns `None` unless the plan has rounds, and a fault for them.
    pub(super) fn new(plan: &Plan) -> Option<Rounds> {
        if !plan.setting.faults_in_rounds {
            return None;
        }
        let faults = plan.faults_of_rounds();
        if faults.is_empty() {
            return None;
        }
        let (kills, cuts): (Vec<_>, Vec<_>) =
            (faults.into_iter()).partition(|fault| fault.cut_kind() == Some(CutKind::Kill));
        let rng = Rng::named(plan.seed, &["rounds"]);
        Some(Rounds {
            cuts,
            kills,
            due: VecDeque::new(),
            kill_wait: None,
            without_write: 0,
            cut: None,
            waiting_since: None,
            end: millis(&rng, FAULT_FREE_START).min(plan.time_limit / 4),
            sent: vec![0; plan.setting.nodes.len()],
            counts: RoundCounts::default(),
            rng,
        })
    }

    pub(super) fn faults(&self) -> impl Iterator<Item = &Arc<dyn Fault>> {
        self.cuts.iter().chain(&self.kills)
    }

    /// Returns when the next operation is due, unless a write is acknowledged first.
    pub(super) fn next(&self) -> Duration {
        if let Some(wait) = &self.kill_wait {
            return wait.end.max(self.end);
        }
        self.due.front().map_or(self.end, |(at, _)| *at)
    }

    pub(super) fn wait_for_kill(&mut self, wait: Range<Duration>) {
        self.kill_wait = Some(wait);
    }

    pub(super) fn note_kill(&mut self, now: Duration) {
        if let Some(wait) = self.kill_wait.take() {
            for (at, _) in &mut self.due {
                *at += now - wait.start;
            }
        }
    }

    /// Returns the next operation, which takes place now.
    pub(super) fn strike(&mut self, plan: &Plan, now: Duration) -> NemesisOp {
        if self.due.is_empty() {
            self.begin_round(plan, now);
        }
        let (_, operation) = self.due.pop_front().expect("each round has a fault");
        operation
    }

    /// Notes that a peer received a message from this node.
    pub(super) fn note_message(&mut self, node: usize) {
        self.sent[node] += 1;
    }

    /// Notes a write, from its invocation to its acknowledgement. Returns whether it ends the round.
    pub(super) fn note_write(&mut self, write: &Range<Duration>) -> bool {
        let began_in_round = self.waiting_since.take_if(|start| *start <= write.start);
        if began_in_round.is_none() {
            return false;
        }
        self.counts.with_write += 1;
        self.end = if self.rng.chance(0.5) {
            write.end + INSTANT
        } else {
            write.end + millis(&self.rng, AFTERMATH)
        };
        true
    }

    fn begin_round(&mut self, plan: &Plan, now: Duration) {
        self.counts.began += 1;
        if let Some(fault) = self.cut.take() {
            self.due.push_back((now, NemesisOp::end(fault, plan)));
        }
        self.cut = self.draw_cut();
        if let Some(fault) = self.cut.clone() {
            let strike = self.cut_off_minority(&*fault);
            self.due.push_back((now, NemesisOp::begin(fault, strike)));
        }
        if !self.kills.is_empty() && (self.cut.is_none() || self.rng.chance(0.5)) {
            let kill = match &self.kills[..] {
                [kill] => kill.clone(),
                kills => kills[self.rng.below(kills.len() as u64) as usize].clone(),
            };
            let strike = self.draw_victims(&*kill, plan);
            let restart = self.add_crash(plan, now, kill.clone(), strike.clone());
            if !kill.drops_unsynced() && self.cuts.is_empty() {
                self.maybe_add_power_loss(plan, restart, strike);
            }
        }
        let lacked_write = self.waiting_since.replace(now).is_some();
        self.without_write = if lacked_write {
            self.without_write + 1
        } else {
            0
        };
        let stretch = STRETCHES[self.without_write.min(STRETCHES.len() - 1)];
        // Short waits interrupt elections, and long ones outlast them.
        let interval = plan.nemesis_interval.max(SHORTEST_INTERVAL);
        self.end = now + INSTANT + interval.mul_f64(2.0 * stretch * self.rng.unit());
        self.sent.iter_mut().for_each(|count| *count /= 2);
    }

    /// Sometimes lets the victims of a kill lose power right after their restart.
    fn maybe_add_power_loss(&mut self, plan: &Plan, restart: Duration, kill: Strike) {
        let power_loss = self.kills.iter().find(|fault| fault.drops_unsynced());
        if let Some(power_loss) = power_loss.cloned()
            && self.rng.chance(CUTS_POWER_AFTER_KILL)
        {
            // The first step is the reply to a read, or a write that is not synced yet.
            let victims = kill.effects.iter().filter_map(Effect::victim);
            let effects = victims
                .map(Effect::PowerLoss)
                .chain([Effect::AfterSteps(1)])
                .collect();
            let strike = Strike { effects, ..kill };
            self.add_crash(plan, restart + INSTANT, power_loss, strike);
        }
    }

    /// Adds a crash to the round, and returns the time of its restart.
    fn add_crash(
        &mut self,
        plan: &Plan,
        at: Duration,
        kill: Arc<dyn Fault>,
        strike: Strike,
    ) -> Duration {
        let restart = at + millis(&self.rng, DOWNTIME);
        self.due
            .push_back((at, NemesisOp::begin(kill.clone(), strike)));
        self.due.push_back((restart, NemesisOp::end(kill, plan)));
        restart
    }

    /// Draws the fault of a round. If it may drop or hold messages, it holds them a third of the time.
    fn draw_cut(&self) -> Option<Arc<dyn Fault>> {
        let weighted = self.cuts.iter().flat_map(|fault| {
            let weight = if fault.cut_kind() == Some(CutKind::Hold) {
                1
            } else {
                2
            };
            std::iter::repeat_n(fault.clone(), weight)
        });
        let weighted: Vec<Arc<dyn Fault>> = weighted.collect();
        self.rng.choose(&weighted).cloned()
    }

    /// Returns the nodes in random order. Half the time, the first is the busiest one, which is usually the leader.
    fn draw_nodes(&self) -> Vec<usize> {
        let mut nodes: Vec<usize> = (0..self.sent.len()).collect();
        self.rng.shuffle(&mut nodes);
        if self.rng.chance(0.5) {
            let busiest = (0..nodes.len()).max_by_key(|index| self.sent[nodes[*index]]);
            nodes.swap(0, busiest.unwrap_or_default());
        }
        nodes
    }

    fn draw_victims(&self, kill: &dyn Fault, plan: &Plan) -> Strike {
        if self.rng.chance(0.25) {
            return kill.begin(plan, &self.rng);
        }
        Strike {
            value: Target::One.value(),
            effects: vec![Effect::crash(self.draw_nodes()[0], kill.drops_unsynced())],
            done: None,
        }
    }

    fn cut_off_minority(&self, fault: &dyn Fault) -> Strike {
        let nodes = self.draw_nodes();
        // Beside the largest minority, a write reaches no more nodes than it needs.
        let (target, size) = if self.rng.chance(0.8) {
            (Target::Minority, (nodes.len() - 1) / 2)
        } else {
            (Target::One, 1)
        };
        let minority = &nodes[..size];
        let mut grudge = split(&nodes, size);
        let effects = match fault.cut_kind() {
            Some(CutKind::Hold) => vec![Effect::Hold(grudge)],
            Some(CutKind::Pause) => minority.iter().copied().map(Effect::Pause).collect(),
            Some(CutKind::OneWay) => {
                let is_deaf = self.rng.chance(0.5);
                grudge.retain(|receiver, _| minority.contains(receiver) == is_deaf);
                vec![Effect::Partition(grudge)]
            }
            _ => vec![Effect::Partition(grudge)],
        };
        Strike {
            value: target.value(),
            effects,
            done: None,
        }
    }
}

fn millis(rng: &Rng, range: Range<u64>) -> Duration {
    Duration::from_micros(rng.range(range.start * 1_000..range.end * 1_000))
}
