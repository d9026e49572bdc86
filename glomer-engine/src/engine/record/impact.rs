//! Finds out which faults took effect.
//!
//! A fault that began may have tested nothing: a partition of links that carry no message, or a
//! failing disk that no node writes to. A passing run then says nothing about that fault, and the
//! user must be told.
//!
//! Effects on processes and clocks are credited as they are applied, if they change the [`Hits`].
//! Effects on the network and on disks set a `Trap`, and their fault is credited once something
//! runs into it:
//!
//! - A message on the engine's network is matched against the active traps when it is sent or
//!   dropped.
//! - A message on another network, such as NATS, is known only after the run, so traps keep their
//!   start and end times.
//! - Disks report only totals, after the run. A disk trap is therefore matched by node and kind,
//!   and not by time.
//!
//! # Invariants
//!
//! - The active traps mirror the effects in force. For example, the network has one loss rate, so
//!   an effect that sets it ends the previous loss trap, whichever fault set that one.
//! - Credit depends on a fault's [`Effect`]s and not on its name, so it works for custom faults.
//! - Every matching trap is credited, and credit is never withdrawn.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use glomer_runtime::sim::{Address, DiskUse, Dropped, Health, Held, Network, Role};
use serde::{Deserialize, Serialize};

use super::hits::Hits;
use super::journal::{EventKind, NetEvent};
use crate::faults::grudge::Grudge;
use crate::faults::plan::Plan;
use crate::faults::rounds::RoundCounts;
use crate::faults::{Duplicate, Effect, Fault, Loss};

/// What a run's faults affected.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Impact {
    /// The faults that the user asked for.
    pub faults: Vec<FaultUse>,
    /// Whether a node sent a message to another node. Services do not count, and clients only if they retry.
    pub nodes_talked: bool,
    /// Whether a node sent a message to a service that no partition could have cut off.
    #[serde(skip)]
    pub spared_services: bool,
    /// The rounds that the run drew.
    #[serde(default)]
    pub rounds: RoundCounts,
    /// The steps for which the kills of a replay waited, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited_steps: Vec<AwaitedStep>,
    /// The single messages that effects waited for, such as "`vote` from n0 to n1", each with whether it came.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub awaited_messages: BTreeMap<String, bool>,
    /// The options that had a given value, each with whether a node offered it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub awaited_options: BTreeMap<String, bool>,
    /// Whether a change of a numbered message had no effect.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_idle_change: bool,
    /// Whether a node changed its disk. Only a driver that can drop unsynced writes knows that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wrote_to_disk: bool,
    /// A file with data that a power loss or a wipe could not reach.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missed_file: Option<OutsideFile>,
    /// A file that had data when its node first started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_file: Option<OutsideFile>,
    /// The active traps. They move to `past` when their effect ends.
    #[serde(skip)]
    set: Vec<Trap>,
    #[serde(skip)]
    past: Vec<Trap>,
    #[serde(skip)]
    partitions_services: bool,
    /// Number of syncs of all simulated disks.
    #[serde(default)]
    pub syncs: u64,
}

/// A file outside of a node's disk folder, which the node both reads and writes while it serves.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OutsideFile {
    /// Name of the node.
    pub node: String,
    /// The absolute path.
    pub path: String,
}

/// A step for which a kill of a schedule waited.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AwaitedStep {
    /// The kind of the step, as the schedule has it.
    pub kind: String,
    /// Whether a victim took such a step.
    pub came: bool,
}

/// The use of a fault in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultUse {
    /// Name of the fault, or of the option for one that lasts the whole run.
    pub name: String,
    /// How often the fault began; `None` for a fault that lasts the whole run.
    pub began: Option<u64>,
    /// Whether the fault met something that it can affect.
    pub struck: bool,
    /// Whether the fault needs a node that meets a condition.
    pub is_aimed: bool,
    /// What the effects of the fault wait for; `None` if it had none.
    pub awaits: Option<Awaited>,
    /// Whether it drops unsynced writes. That is no more than a kill, unless a node [writes](Impact::wrote_to_disk).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cuts_power: bool,
}

/// What a fault needs in order to take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Awaited {
    /// A node that runs.
    Node,
    /// A message to drop.
    Drop,
    /// A message to copy.
    Copy,
    /// A message to delay.
    Delay,
    /// A message of one type on one link.
    OneMessage,
    /// A write to a disk.
    Write,
    /// The end of a node whose disk has lied.
    Crash,
}

impl FaultUse {
    fn new(name: &str, began: Option<u64>, is_aimed: bool) -> FaultUse {
        FaultUse {
            name: name.to_owned(),
            began,
            struck: false,
            is_aimed,
            awaits: None,
            cuts_power: false,
        }
    }

    /// Adds the use of the same fault in another run.
    pub fn add(&mut self, other: &FaultUse) {
        self.began = self.began.zip(other.began).map(|(all, more)| all + more);
        self.struck |= other.struck;
        self.cuts_power |= other.cuts_power;
        // Runs come in any order.
        self.awaits = self.awaits.max(other.awaits);
    }

    /// Returns whether the fault affected a message, a disk or a process. Clock skew affects none
    /// of these.
    pub fn disturbs(&self) -> bool {
        self.struck && self.awaits.is_some()
    }

    /// Returns whether the fault can affect only messages.
    pub fn awaits_messages(&self) -> bool {
        use Awaited::{Copy, Delay, Drop, OneMessage};
        matches!(self.awaits, Some(Drop | Copy | Delay | OneMessage))
    }

    /// Returns why a fault that began had no effect.
    pub fn why_idle(&self) -> &'static str {
        if self.cuts_power && self.struck {
            return "no node wrote to its disk folder, so it was only a kill; keep data in the working directory or \
                    in `cx.disk()`, or name the fault `kill` instead";
        }
        match self.awaits {
            _ if self.is_aimed && self.awaits_messages() => {
                "it met no message between its node and the others"
            }
            None => {
                "it changed nothing when it began; it may need more nodes, or fewer spared ones"
            }
            Some(Awaited::Node) => "its nodes were down already",
            Some(Awaited::Drop) => "it dropped no message between nodes",
            Some(Awaited::Copy) => "no message between nodes arrived twice",
            Some(Awaited::Delay) => "it met no message between nodes",
            Some(Awaited::OneMessage) => "it met no message of its type on its link",
            Some(Awaited::Write) => "it met no write to a disk",
            Some(Awaited::Crash) => {
                "no node was killed with a write that its disk had lied about; the fault needs `Kill` at that time"
            }
        }
    }
}

/// An effect that matters only if a message or a disk operation runs into it.
#[derive(Clone, Debug)]
struct Trap {
    /// The index of its fault in [`Impact::faults`].
    fault: usize,
    kind: TrapKind,
    /// Its start and end on the scale of the history, in ns.
    since: i64,
    until: i64,
}

#[derive(Clone, Debug, PartialEq)]
enum TrapKind {
    Partition(Grudge),
    Hold(Grudge),
    Loss,
    Duplicate,
    LateCopy,
    Latency,
    Slow,
    TailLatency,
    One {
        handling: Held,
        only_delays: bool,
        /// Its key in [`Impact::awaited_messages`].
        message: String,
    },
    Disk(usize, Health),
    SlowDisk(usize),
}

impl TrapKind {
    fn awaits(&self) -> Awaited {
        match self {
            TrapKind::Partition(_) | TrapKind::Loss => Awaited::Drop,
            TrapKind::Duplicate | TrapKind::LateCopy => Awaited::Copy,
            TrapKind::Hold(_) | TrapKind::Latency | TrapKind::Slow => Awaited::Delay,
            TrapKind::TailLatency => Awaited::Delay,
            TrapKind::One { .. } => Awaited::OneMessage,
            TrapKind::Disk(_, Health::Lying) => Awaited::Crash,
            TrapKind::Disk(..) | TrapKind::SlowDisk(_) => Awaited::Write,
        }
    }
}

/// Returns whether the link from one node to another is among these.
fn has_link(links: &Grudge, src: usize, dest: usize) -> bool {
    links.get(&dest).is_some_and(|from| from.contains(&src))
}

impl Impact {
    /// Returns the impact at the start of a run.
    pub(crate) fn new(plan: &Plan) -> Impact {
        let faults = plan.faults.iter();
        let faults = faults.map(|fault| FaultUse::new(fault.name(), Some(0), fault.is_aimed()));
        let mut impact = Impact {
            faults: faults.collect(),
            partitions_services: plan.setting.partitions_services,
            ..Impact::default()
        };
        for (name, p, fault, kind) in [
            ("p-loss", plan.p_loss, Loss.name(), TrapKind::Loss),
            (
                "p-duplicate",
                plan.p_duplicate,
                Duplicate.name(),
                TrapKind::Duplicate,
            ),
        ] {
            if p.is_some_and(|p| p > 0.0) && plan.faults.named(fault).is_none() {
                impact.faults.push(FaultUse::new(name, None, false));
                impact.set(impact.faults.len() - 1, kind, i64::MIN);
            }
        }
        impact
    }

    /// Returns the index of a fault that begins or ends, and counts it if it begins.
    pub(crate) fn note(&mut self, fault: &dyn Fault, begins: bool, effects: &[Effect]) -> usize {
        let known = self
            .faults
            .iter()
            .position(|used| used.name == fault.name());
        let index = known.unwrap_or_else(|| {
            let used = FaultUse::new(fault.name(), Some(0), fault.is_aimed());
            self.faults.push(used);
            self.faults.len() - 1
        });
        let lacks_target = fault.is_aimed() && effects.is_empty();
        if let Some(began) = &mut self.faults[index].began {
            *began += u64::from(begins && !lacks_target);
        }
        index
    }

    fn set(&mut self, fault: usize, kind: TrapKind, since: i64) {
        self.faults[fault].awaits = Some(kind.awaits());
        self.set.push(Trap {
            fault,
            kind,
            since,
            until: i64::MAX,
        });
    }

    fn end(&mut self, until: i64, ends: impl Fn(&Trap) -> bool) {
        let ended = self.set.extract_if(.., |trap| ends(trap));
        self.past.extend(ended.map(|trap| Trap { until, ..trap }));
    }

    /// Credits the faults of the active traps that match. Returns whether there are any.
    fn credit(&mut self, is_hit: impl Fn(&TrapKind) -> bool) -> bool {
        let mut is_credited = false;
        for trap in self.set.iter().filter(|trap| is_hit(&trap.kind)) {
            self.faults[trap.fault].struck = true;
            if let TrapKind::One { message, .. } = &trap.kind {
                self.awaited_messages.insert(message.clone(), true);
            }
            is_credited = true;
        }
        is_credited
    }

    /// Like [`credit`](Self::credit), but includes the traps that have ended.
    fn credit_later(&mut self, is_hit: impl Fn(&Trap) -> bool) -> bool {
        let mut is_credited = false;
        for trap in self
            .past
            .iter()
            .chain(&self.set)
            .filter(|trap| is_hit(trap))
        {
            self.faults[trap.fault].struck = true;
            is_credited = true;
        }
        is_credited
    }

    /// Credits the faults of disks, after the run. `usual` is the mean latency of a disk without a fault.
    pub fn count_disks(&mut self, disks: &[DiskUse], usual: Duration) {
        self.syncs = disks.iter().map(|disk| disk.syncs).sum();
        self.wrote_to_disk |= self.syncs > 0;
        self.credit_later(|trap| match trap.kind {
            TrapKind::Disk(node, Health::Lying) => disks[node].crashes_after_lies > 0,
            TrapKind::Disk(node, _) => disks[node].failures > 0,
            TrapKind::SlowDisk(node) => {
                disks[node].syncs > 0 && disks[node].highest_latency != usual
            }
            _ => false,
        });
    }

    /// Adds the latency of the disks as a fault, because the user has set it.
    pub fn add_disk_latency(&mut self) {
        self.faults.push(FaultUse {
            struck: self.syncs > 0,
            awaits: Some(Awaited::Write),
            ..FaultUse::new("disk-latency", None, false)
        });
    }

    /// Credits a fault for an effect that has just been applied, or sets a trap for the effect.
    /// `has_hit` says whether the effect changed the hits, and `last` is the last message that a fault has arranged.
    pub(crate) fn count_effect(
        &mut self,
        plan: &Plan,
        time: i64,
        fault: usize,
        effect: Effect,
        has_hit: bool,
        last: Option<Held>,
    ) {
        // The network has one value for each of these, which the last effect sets.
        let mut replace = |kind: TrapKind, is_harmful: bool| {
            let same = std::mem::discriminant(&kind);
            self.end(time, |trap| std::mem::discriminant(&trap.kind) == same);
            is_harmful.then_some(kind)
        };
        let trap = match effect {
            Effect::Loss(p) => replace(TrapKind::Loss, p > 0.0),
            Effect::Duplicate(p) => replace(TrapKind::Duplicate, p > 0.0),
            Effect::LateCopy(p) => replace(TrapKind::LateCopy, p > 0.0),
            Effect::Latency(latency) => replace(TrapKind::Latency, latency != plan.latency),
            Effect::Slow(factor) => replace(TrapKind::Slow, factor != 1.0),
            Effect::TailLatency(p, _) => replace(TrapKind::TailLatency, p > 0.0),
            Effect::Hold(links) => {
                let is_harmful = !links.is_empty();
                replace(TrapKind::Hold(links), is_harmful)
            }
            Effect::Partition(links) => Some(TrapKind::Partition(links)),
            Effect::Heal => {
                let is_healed = |trap: &Trap| {
                    trap.fault == fault && matches!(trap.kind, TrapKind::Partition(_))
                };
                return self.end(time, is_healed);
            }
            Effect::DropNext(from, to, ref kind)
            | Effect::DelayNext(from, to, ref kind, _)
            | Effect::HoldNext(from, to, ref kind) => {
                let nodes = &plan.setting.nodes;
                let message = format!("`{kind}` from {} to {}", nodes[from], nodes[to]);
                self.awaited_messages.entry(message.clone()).or_default();
                last.map(|handling| TrapKind::One {
                    handling,
                    only_delays: !matches!(effect, Effect::DropNext(..)),
                    message,
                })
            }
            Effect::Release => {
                return self.end(time, |trap| matches!(trap.kind, TrapKind::One { .. }));
            }
            Effect::DiskHealth(node, health) => {
                self.end(
                    time,
                    |trap| matches!(trap.kind, TrapKind::Disk(target, _) if target == node),
                );
                (health != Health::Well).then_some(TrapKind::Disk(node, health))
            }
            Effect::DiskLatency(node, latency) => {
                self.end(time, |trap| trap.kind == TrapKind::SlowDisk(node));
                (latency != plan.disk_latency).then_some(TrapKind::SlowDisk(node))
            }
            Effect::Kill(_) | Effect::PowerLoss(_) | Effect::Wipe(_) | Effect::Pause(_) => {
                self.faults[fault].awaits.get_or_insert(Awaited::Node);
                self.faults[fault].cuts_power |= matches!(effect, Effect::PowerLoss(_));
                self.faults[fault].struck |= has_hit;
                None
            }
            Effect::Rate(..) | Effect::Leap(..) | Effect::WallClock(..) => {
                self.faults[fault].struck |= has_hit;
                None
            }
            Effect::Start(_)
            | Effect::Resume(_)
            | Effect::AfterSteps(_)
            | Effect::FromStep(_)
            | Effect::InRestart(_) => None,
        };
        if let Some(kind) = trap {
            self.set(fault, kind, time);
        }
    }

    /// Credits the faults that affected a message which has just been sent, or dropped.
    pub(crate) fn count_message<T>(
        &mut self,
        network: &Network<T>,
        kind: EventKind,
        (src, dest): (Address, Address),
        hits: &mut Hits,
    ) {
        let is_to_client = network.role(dest) == Role::Client;
        // A client that retries shares the links of a node.
        let is_loop = src == dest;
        let [src, dest] = [src, dest].map(|end| network.site(end));
        let roles = [src, dest].map(|end| network.role(end));
        // Nodes were the first on the network, in their order.
        let src = src.index();
        let dest = dest.index();

        match kind {
            EventKind::Send if !roles.contains(&Role::Client) => {
                self.nodes_talked |= roles == [Role::Server; 2] && !is_loop;
                self.spared_services |= roles[1] == Role::Service && !self.partitions_services;
                let got = network.last_treatment();
                let is_delayed = self.credit(|kind| match kind {
                    TrapKind::Latency | TrapKind::Slow => true,
                    TrapKind::TailLatency => got.is_late,
                    TrapKind::Hold(links) => got.is_held && has_link(links, src, dest),
                    TrapKind::One {
                        handling,
                        only_delays: true,
                        ..
                    } => got.arranged == Some(*handling),
                    _ => false,
                });
                self.credit(|kind| match kind {
                    TrapKind::Loss => got.is_lost,
                    TrapKind::Duplicate => got.is_duplicated,
                    TrapKind::LateCopy => got.is_copied,
                    TrapKind::One {
                        handling,
                        only_delays: false,
                        ..
                    } => got.arranged == Some(*handling),
                    _ => false,
                });
                hits.delayed += u64::from(is_delayed);
                hits.duplicated += u64::from(got.is_duplicated || got.is_copied);
            }
            EventKind::Send if network.last_treatment().is_lost => {
                self.credit(|kind| *kind == TrapKind::Loss);
            }
            // No fault drops a reply to a client that has timed out.
            EventKind::Drop(why) if !is_to_client || why != Dropped::Down => {
                hits.dropped += 1;
                if why == Dropped::Partition {
                    self.credit(
                        |trap| matches!(trap, TrapKind::Partition(partition) if has_link(partition, src, dest)),
                    );
                }
            }
            _ => {}
        }
    }

    /// Credits the faults that affected messages on a network other than the engine's, up to the time `end`,
    /// and adds those messages to `hits`.
    pub(crate) fn count_observed(
        &mut self,
        events: &[NetEvent],
        nodes: &[String],
        end: i64,
        hits: &mut Hits,
    ) {
        let node = |name: &str| nodes.iter().position(|node| node == name);
        let mut arrived: HashSet<u64> = HashSet::new();
        for event in events.iter().filter(|event| event.time <= end) {
            let link = node(&event.src).zip(node(&event.dest));
            self.nodes_talked |= link.is_some_and(|(src, dest)| src != dest);
            let is_copy = event.kind == EventKind::Recv && !arrived.insert(event.id);
            let is_credited = self.credit_later(|trap| {
                // A message that the network loses or copies may be due after the fault.
                let has_begun = trap.since <= event.time;
                let lasts = event.time <= trap.until;
                let is_affected = match (&trap.kind, event.kind) {
                    (TrapKind::Partition(partition), EventKind::Drop(Dropped::Partition)) => {
                        lasts && link.is_some_and(|(src, dest)| has_link(partition, src, dest))
                    }
                    (TrapKind::Loss, EventKind::Drop(Dropped::Loss | Dropped::Connection)) => true,
                    (TrapKind::Duplicate, _) => is_copy,
                    (TrapKind::Latency | TrapKind::Slow, EventKind::Send) => lasts,
                    _ => false,
                };
                has_begun && is_affected
            });
            match event.kind {
                EventKind::Send => hits.delayed += u64::from(is_credited),
                EventKind::Recv => hits.duplicated += u64::from(is_credited),
                EventKind::Drop(_) => hits.dropped += 1,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::{Partition, Slow};
    use crate::workloads::Echo;

    #[test]
    fn messages_of_another_network_count_for_the_fault_that_affected_them() {
        let mut plan = Plan::new(Echo, 2);
        plan.faults = (Partition, Slow, Duplicate).into();
        let mut impact = Impact::new(&plan);
        let mut hits = Hits::default();
        impact.set(0, TrapKind::Partition([(1, [0].into())].into()), 10);
        impact.set(1, TrapKind::Slow, 10);
        impact.set(2, TrapKind::Duplicate, 10);
        impact.end(20, |_| true);
        let mut observe = |time: i64, kind: EventKind, id: u64, count: usize| {
            let src = "n0".into();
            let dest = "n1".into();
            let body = "{}".into();
            let event = NetEvent::new(time, kind, id, [src, dest, body]);
            impact.count_observed(
                &vec![event; count],
                &plan.setting.nodes,
                i64::MAX,
                &mut hits,
            );
            Vec::from_iter(impact.faults.iter().map(|fault| fault.struck))
        };
        let partition = EventKind::Drop(Dropped::Partition);
        assert_eq!(observe(25, EventKind::Send, 1, 1), [false; 3]);
        assert_eq!(observe(15, EventKind::Recv, 2, 1), [false; 3]);
        assert_eq!(observe(15, partition, 3, 1), [true, false, false]);
        assert_eq!(observe(15, EventKind::Send, 4, 1), [true, true, false]);
        assert_eq!(observe(25, EventKind::Recv, 4, 2), [true; 3]);
        assert_eq!([hits.dropped, hits.delayed, hits.duplicated], [1; 3]);
    }
}
