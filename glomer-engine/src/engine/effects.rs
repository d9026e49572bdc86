//! Applies the effects of faults to the network and the nodes.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_runtime::sim::{Address, Handling, Health, Host, Latency, Role};

use super::faults::PendingOp;
use super::watch::Event;
use super::{Action, Engine, NodeState, Phase};
use crate::faults::effect::noted_value;
use crate::faults::grudge::{Grudge, with_services};
use crate::faults::period::{Change, Condition, FaultPeriod, stop_active};
use crate::faults::plan::Plan;
use crate::faults::{Effect, NemesisOp, Strike};

/// The state of the links to a node.
#[derive(Clone, Debug, PartialEq)]
pub struct LinkState {
    /// Names of the nodes whose messages are dropped.
    pub cut: Vec<String>,
    /// Probability that a message gets lost, unless a client sent it.
    pub loss: f64,
    /// Probability that a message arrives twice.
    pub duplicate: f64,
    /// Latency of a message.
    pub latency: Latency,
}

impl Engine {
    /// Returns the current state of the links to a node, for drivers whose nodes use a network of
    /// their own.
    pub fn links(&self, node: usize) -> LinkState {
        let dest = self.address(node);
        let others = (0..self.nodes.len()).filter(|other| *other != node);
        let cut = others.filter(|other| self.network.is_blocked(self.address(*other), dest));
        LinkState {
            cut: cut.map(|other| self.names[other].to_string()).collect(),
            loss: self.network.loss(),
            duplicate: self.network.duplicate(),
            latency: self.network.latency(),
        }
    }

    /// Returns the operations that the nemesis performs in the load phase of a plan, with the times
    /// at which they are due.
    pub fn planned_strikes(plan: Plan) -> Vec<(Duration, NemesisOp)> {
        let Engine {
            mut nemesis, plan, ..
        } = Engine::new(plan);
        let strikes = std::iter::from_fn(|| {
            let at = nemesis.next().filter(|at| *at < plan.time_limit)?;
            Some((at, nemesis.strike(&plan, at, at)))
        });
        strikes.collect()
    }

    /// Notes the targets of aimed faults, after the states of nodes may have changed.
    pub(crate) fn aim_faults(&mut self, host: &Host) {
        self.nemesis.aim(host);
    }

    /// Performs an operation of the nemesis.
    pub(super) fn perform_nemesis_op(&mut self, now: Duration, operation: NemesisOp) {
        self.land_waiting_kill(now);
        if matches!(self.phase, Phase::Load) {
            self.watch.observe(now, &self.network, Event::Fault);
            let name = operation.fault.name();
            let at = now.saturating_sub(self.origin.unwrap_or_default());
            if operation.begins {
                self.schedule.begin_fault(name, at, &operation.strike);
            } else {
                self.schedule.end_fault(name, at);
            }
        }
        if let Some(operation) = self.postpone(now, operation) {
            self.apply_nemesis_op(now, operation);
        }
    }

    /// Applies an operation of the nemesis that the schedule already has.
    pub(super) fn apply_nemesis_op(&mut self, now: Duration, operation: NemesisOp) {
        let name = operation.fault.name().to_owned();
        let f = operation.f();
        let NemesisOp {
            fault,
            begins,
            mut strike,
        } = operation;
        self.crashes.land(&mut strike.effects);
        let fault = self.impact.note(&*fault, begins, &strike.effects);
        self.apply_strike(now, name, f, begins, strike, Some(fault));
    }

    /// Begins or ends a fault, and records that as the operation `f`. `credited` is the fault's index in
    /// the run's impact.
    pub(super) fn apply_strike(
        &mut self,
        now: Duration,
        name: String,
        f: String,
        begins: bool,
        strike: Strike,
        credited: Option<usize>,
    ) {
        let done = strike.done;
        let done = done.or_else(|| noted_value(&strike.effects, &self.plan.setting.nodes));
        let op = Op::new(OpType::Info, Process::Nemesis, f, strike.value);
        self.push(now, op.clone());
        if !begins {
            self.faults.end(&name);
            self.watch.observe(now, &self.network, Event::EndOfFault);
        } else if !strike.effects.is_empty() {
            self.faults.begin(&name);
        }

        let time = self.history_time(now);
        let mut conditions: Vec<(usize, Condition)> = Vec::new();
        let mut changes: Vec<Change> = Vec::new();
        let mut amounts = Vec::new();
        for effect in strike.effects {
            let effect = self.effect_in_experiment(now, effect);
            let effect = self.reaching_services(effect);
            let before = self.hits;
            match self.apply_effect(now, &name, effect.clone()) {
                Some((node, condition)) => {
                    // The last effect on a node determines its condition.
                    conditions.retain(|(other, _)| *other != node);
                    conditions.push((node, condition));
                }
                None => {
                    let (changed, amount) = effect.describe(&self.names);
                    changes.extend(changed);
                    amounts.extend(amount);
                }
            }
            match credited {
                Some(fault) => {
                    let has_hit = self.hits != before;
                    let last = self.faults.last_single_message();
                    self.impact
                        .count_effect(&self.plan, time, fault, effect, has_hit, last);
                }
                None => self.hits = before,
            }
        }
        let conditions = conditions
            .iter()
            .map(|(node, condition)| (&*self.names[*node], condition));
        changes.extend(
            conditions
                .clone()
                .filter_map(|(node, condition)| condition.change_of(node)),
        );
        let noted = conditions.map(|(node, condition)| (node.into(), Edn::kw(condition.name())));
        let value = done.unwrap_or_else(|| Edn::Map(noted.collect()));

        // A second beginning replaces the active period.
        let stopped = stop_active(self.journal.faults_mut(), &name, time);
        let own = if begins { None } else { stopped };
        let ended: Vec<usize> = own.into_iter().chain(self.undone_periods()).collect();
        let periods = self.journal.faults_mut();
        for index in &ended {
            periods[*index].stop = Some(time);
            periods[*index].repair = Some((time, changes.clone()));
        }
        if begins {
            periods.push(FaultPeriod {
                kind: name,
                start: time,
                changes,
                amounts,
                detail: Some(value.clone()).filter(|detail| !detail.is_nil()),
                ..FaultPeriod::default()
            });
        }
        let completion = Op { value, ..op };
        self.faults.set_pending_op(PendingOp { completion, ended });
        self.complete_nemesis_op(now);
    }

    /// Returns the active periods that only stopped nodes, all of which run again. For example, the end of a wipe
    /// also starts the nodes of a kill.
    fn undone_periods(&self) -> impl Iterator<Item = usize> {
        let is_undone = |change: &Change| match change {
            Change::Node(name, Condition::Killed | Condition::Wiped | Condition::Paused) => {
                let node = self.network.lookup(name);
                node.is_some_and(|node| self.nodes[node.index()] == NodeState::Up)
            }
            _ => false,
        };
        let periods = self.journal.faults().iter().enumerate();
        periods
            .filter(|(_, period)| period.stop.is_none() && !period.changes.is_empty())
            .filter_map(move |(index, period)| {
                period.changes.iter().all(is_undone).then_some(index)
            })
    }

    /// Completes the operation of the nemesis, unless nodes still start. Returns whether it did.
    pub(super) fn complete_nemesis_op(&mut self, now: Duration) -> bool {
        if !self.startup.are_all_ready() || self.crashes.halted_restart().is_some() {
            return false;
        }
        let Some(PendingOp { completion, ended }) = self.faults.take_pending_op() else {
            return false;
        };
        for index in ended {
            let time = self.history_time(now);
            self.journal.faults_mut()[index].stop = Some(time);
        }
        self.push(now, completion);
        true
    }

    /// Notes that a node stopped because its disk failed.
    pub fn disk_failed(&mut self, now: Duration, node: usize) {
        self.mark_down(now, node);
        self.hits.stopped += 1;
        // The node may not have finished its start.
        if !self.startup.is_ready(node) {
            self.startup.end(node);
            self.clients.close_starting(&mut self.network, node);
        }
    }

    fn mark_down(&mut self, now: Duration, node: usize) {
        self.nodes[node] = NodeState::Down;
        self.network.take_down(self.address(node));
        self.drop_inbox(now, node);
        self.replies.note_stop(&self.names[node]);
    }

    fn kill(&mut self, now: Duration, node: usize) {
        self.mark_down(now, node);
        self.act(Action::Kill(node));
        self.hits.killed += 1;
        self.hits.killed_at_work += u64::from(self.clients.wait_for(node));
    }

    /// Ends a node with the rest of its turn.
    pub(super) fn crash(&mut self, now: Duration, node: usize, drops_unsynced: bool) -> Condition {
        let condition = if self.nodes[node] == NodeState::Down {
            Condition::AlreadyDead
        } else {
            self.kill(now, node);
            Condition::Killed
        };
        // A node that is dead already can still lose its unsynced writes.
        let details = self.crashes.end_node(node, drops_unsynced);
        self.actions.extend(details.map(Action::CompleteCrash));
        condition
    }

    /// Changes the fate of the next message of a type from one node to another.
    fn change_next_message(&mut self, from: usize, to: usize, kind: &str, how: Handling) {
        let src = self.address(from);
        let dest = self.address(to);
        let held = self.network.arrange(src, dest, kind, how);
        self.faults.add_single_message(held);
    }

    /// Extends a partition to the services, if the run asks for that. A failover must leave them to the other nodes.
    /// The partitions of custom faults count, too, but links that hold messages do not.
    fn reaching_services(&self, effect: Effect) -> Effect {
        let Effect::Partition(grudge) = &effect else {
            return effect;
        };
        if !self.plan.setting.partitions_services || !matches!(self.phase, Phase::Load) {
            return effect;
        }
        let services: Vec<usize> = self
            .network
            .addresses()
            .filter(|address| self.network.role(*address) == Role::Service)
            .map(Address::index)
            .collect();
        Effect::Partition(with_services(grudge, self.nodes.len(), &services))
    }

    /// Returns the sender and the receiver of each link in a grudge.
    fn links_of(&self, grudge: &Grudge) -> Vec<(Address, Address)> {
        let mut links = Vec::new();
        for (node, others) in grudge {
            let dest = self.address(*node);
            links.extend(others.iter().map(|other| (self.address(*other), dest)));
        }
        links
    }

    /// Applies an effect. Returns the new state of the node, if the effect concerns one.
    fn apply_effect(
        &mut self,
        now: Duration,
        fault: &str,
        effect: Effect,
    ) -> Option<(usize, Condition)> {
        match effect {
            Effect::Partition(grudge) => {
                let links = self.links_of(&grudge);
                self.faults.partition(&mut self.network, fault, links);
            }
            Effect::Heal => self.faults.heal(&mut self.network, fault),
            Effect::Kill(node) | Effect::PowerLoss(node) => {
                let condition = self.crash(now, node, matches!(effect, Effect::PowerLoss(_)));
                return Some((node, condition));
            }
            Effect::Wipe(node) => {
                if self.nodes[node] != NodeState::Down {
                    self.kill(now, node);
                }
                self.act(Action::Wipe(node));
                self.hits.wiped += 1;
                return Some((node, Condition::Wiped));
            }
            Effect::Start(node) => {
                if self.nodes[node] != NodeState::Down {
                    return Some((node, Condition::AlreadyRunning));
                }
                self.start_node(now, node);
                return Some((node, Condition::Started));
            }
            Effect::Pause(node) => {
                if self.nodes[node] == NodeState::Down {
                    return Some((node, Condition::AlreadyDead));
                }
                self.nodes[node] = NodeState::Paused;
                self.act(Action::Pause(node));
                self.hits.paused += 1;
                return Some((node, Condition::Paused));
            }
            Effect::Resume(node) => {
                if self.nodes[node] != NodeState::Paused {
                    return Some((node, Condition::NotPaused));
                }
                self.nodes[node] = NodeState::Up;
                self.act(Action::Resume(node));
                self.open_inbox(node);
                return Some((node, Condition::Resumed));
            }
            Effect::Hold(grudge) => {
                self.network.release_links(now);
                for (src, dest) in self.links_of(&grudge) {
                    self.network.hold_link(src, dest);
                }
            }
            Effect::LateCopy(p) => self.network.set_late_copy(now, p),
            Effect::TailLatency(p, max) => self.network.set_tail_latency(p, max),
            Effect::Loss(p) => self.network.set_loss(p),
            Effect::Duplicate(p) => self.network.set_duplicate(p),
            Effect::Latency(latency) => self.network.set_latency(latency),
            Effect::Slow(factor) => self.network.slow(factor),
            Effect::Rate(node, rate) => {
                self.hits.skewed += u64::from(rate != 1.0);
                self.act(Action::Rate(node, rate));
            }
            Effect::Leap(node, ahead) => {
                self.hits.skewed += 1;
                self.act(Action::Leap(node, ahead));
            }
            Effect::WallClock(node, offset) => {
                self.hits.skewed += u64::from(offset != 0);
                self.act(Action::SetWallClock(node, offset));
            }
            Effect::DiskHealth(node, health) => {
                self.act(Action::DiskHealth(node, health));
                let state = match health {
                    Health::Failing => Condition::Failing,
                    Health::Lying => Condition::Lying,
                    _ => return Some((node, Condition::Well)),
                };
                self.hits.disks += 1;
                return Some((node, state));
            }
            Effect::DropNext(from, to, kind) => {
                self.change_next_message(from, to, &kind, Handling::Drop)
            }
            Effect::DelayNext(from, to, kind, by) => {
                self.change_next_message(from, to, &kind, Handling::Delay(by));
            }
            Effect::HoldNext(from, to, kind) => {
                self.change_next_message(from, to, &kind, Handling::Hold)
            }
            Effect::Release => self.faults.release_single_messages(now, &mut self.network),
            // `Crashes::land` has removed these effects.
            Effect::AfterSteps(_) | Effect::FromStep(_) | Effect::InRestart(_) => {}
            Effect::DiskLatency(node, latency) => {
                self.hits.disks += u64::from(latency != self.plan.disk_latency);
                self.act(Action::DiskLatency(node, latency));
            }
        }
        None
    }

    /// Returns the effect that a fault has in this run. If killed nodes keep their memory, they pause
    /// without a network instead.
    fn effect_in_experiment(&mut self, now: Duration, effect: Effect) -> Effect {
        if !self.plan.experiment.keeps_memory {
            return effect;
        }
        match effect {
            Effect::Kill(node) | Effect::PowerLoss(node) if self.nodes[node] != NodeState::Down => {
                let unsent = self.crashes.drop_output(node);
                if let Some(recorder) = &mut self.step_recorder {
                    (0..unsent).for_each(|_| recorder.note_message(node, None));
                }
                self.network.take_down(self.address(node));
                self.drop_inbox(now, node);
                Effect::Pause(node)
            }
            Effect::Start(node) | Effect::Resume(node) if self.nodes[node] == NodeState::Paused => {
                self.network.bring_up(self.address(node));
                Effect::Resume(node)
            }
            effect => effect,
        }
    }
}
