//! The effects of faults on nodes and the network.

use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::{Health, Latency};

use super::grudge::{self, Grudge};
use super::period::{Amount, Change};
use super::plan::Plan;
use super::step_kind::StepKind;

/// The nodes that a fault can target. Each variant includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Needs {
    /// Any nodes.
    Nothing,
    /// Nodes in virtual time.
    VirtualTime,
    /// Nodes in this process, in virtual time, like those of a `Test`.
    NodesInProcess,
}

/// An effect of a fault on nodes or the network. A number stands for a node.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Effect {
    /// Each node drops the messages of the nodes listed for it.
    Partition(Grudge),
    /// Ends the partition of this fault. Partitions of other faults stay.
    Heal,
    /// Kills a node, unless it is dead. Its disk stays.
    Kill(usize),
    /// Kills a node, unless it is dead, and erases its disk.
    Wipe(usize),
    /// Starts a node, unless it runs.
    Start(usize),
    /// Pauses a node, unless it is dead.
    Pause(usize),
    /// Resumes a node that was paused.
    Resume(usize),
    /// Loses messages between nodes with this probability; 0 ends the loss.
    Loss(f64),
    /// Delivers messages between nodes twice with this probability; 0 ends it.
    Duplicate(f64),
    /// Sets the latency of messages between nodes.
    Latency(Latency),
    /// Multiplies the latency of messages between nodes; 1 ends it.
    Slow(f64),
    /// Makes a node's clock run at this multiple of real speed, from its current time.
    Rate(usize, f64),
    /// Moves a node's clock ahead.
    Leap(usize, Duration),
    /// Sets whether a node's disk works, fails or lies. A node stops when its disk fails.
    DiskHealth(usize, Health),
    /// Sets how long a node's disk takes to make writes durable.
    DiskLatency(usize, Latency),
    /// Loses the next message of this type from the first node to the second.
    DropNext(usize, usize, String),
    /// Delays the next message of this type from the first node to the second.
    DelayNext(usize, usize, String, Duration),
    /// Holds the next message of this type from the first node to the second.
    HoldNext(usize, usize, String),
    /// Delivers the messages that are held.
    Release,
    /// The links to each node hold the messages of the nodes listed for it. Links that held messages before
    /// deliver them, so an empty map ends the hold.
    #[non_exhaustive]
    Hold(Grudge),
    /// Keeps a copy of messages between nodes with this probability, and delivers the copies so far.
    #[non_exhaustive]
    LateCopy(f64),
    /// Sets a node's wall clock ahead of the right time by this many milliseconds, or behind it.
    #[non_exhaustive]
    WallClock(usize, i64),
    /// Kills a node, unless it is dead, and drops the writes that it had not synced.
    #[non_exhaustive]
    PowerLoss(usize),
    /// Postpones the other effects until the nodes that they kill have taken this number of steps. A step is a
    /// message, or a change of a file.
    #[non_exhaustive]
    AfterSteps(u64),
    /// Postpones the other effects until a node that they kill takes a step of this kind. That step is the first for
    /// [`AfterSteps`](Effect::AfterSteps), which then counts syncs and received messages, too.
    #[doc(hidden)]
    #[non_exhaustive]
    FromStep(StepKind),
    /// Ends the first node that the other effects kill once more, after this number of calls on files in its restart.
    #[non_exhaustive]
    InRestart(u64),
    /// Delays messages of nodes and services with this probability, each by up to this time; 0 ends it.
    #[non_exhaustive]
    TailLatency(f64, Duration),
}

impl Effect {
    /// Returns which nodes the effect can target.
    pub fn needs(&self) -> Needs {
        match self {
            Effect::Rate(..)
            | Effect::Leap(..)
            | Effect::Hold(_)
            | Effect::LateCopy(_)
            | Effect::TailLatency(..)
            | Effect::WallClock(..)
            | Effect::PowerLoss(_) => Needs::VirtualTime,
            Effect::DiskHealth(..) | Effect::DiskLatency(..) => Needs::NodesInProcess,
            _ => Needs::Nothing,
        }
    }

    /// Returns the effect that ends this one, if it lasts.
    pub(super) fn undo(&self, plan: &Plan) -> Option<Effect> {
        Some(match *self {
            Effect::Partition(_) => Effect::Heal,
            Effect::Hold(_) => Effect::Hold(Grudge::new()),
            Effect::Kill(node) | Effect::PowerLoss(node) | Effect::Wipe(node) => {
                Effect::Start(node)
            }
            Effect::Pause(node) => Effect::Resume(node),
            Effect::Loss(_) => Effect::Loss(0.0),
            Effect::Duplicate(_) => Effect::Duplicate(0.0),
            Effect::LateCopy(_) => Effect::LateCopy(0.0),
            Effect::TailLatency(..) => Effect::TailLatency(0.0, Duration::ZERO),
            Effect::Latency(_) => Effect::Latency(plan.latency),
            Effect::Slow(_) => Effect::Slow(1.0),
            Effect::Rate(node, _) => Effect::Rate(node, 1.0),
            Effect::WallClock(node, _) => Effect::WallClock(node, 0),
            Effect::DiskHealth(node, _) => Effect::DiskHealth(node, Health::Well),
            Effect::DiskLatency(node, _) => Effect::DiskLatency(node, plan.disk_latency),
            Effect::DropNext(..) | Effect::DelayNext(..) | Effect::HoldNext(..) => Effect::Release,
            Effect::Heal
            | Effect::Start(_)
            | Effect::Resume(_)
            | Effect::Release
            | Effect::Leap(..)
            | Effect::AfterSteps(_)
            | Effect::FromStep(_)
            | Effect::InRestart(_) => return None,
        })
    }

    /// Returns the node of an effect on a single node.
    pub(super) fn node(&self) -> Option<usize> {
        match *self {
            Effect::Kill(node)
            | Effect::PowerLoss(node)
            | Effect::Wipe(node)
            | Effect::Start(node)
            | Effect::Pause(node)
            | Effect::Resume(node)
            | Effect::Rate(node, _)
            | Effect::Leap(node, _)
            | Effect::WallClock(node, _)
            | Effect::DiskHealth(node, _)
            | Effect::DiskLatency(node, _) => Some(node),
            _ => None,
        }
    }

    /// Returns the effect with new numbers. `number` has none for a node that is removed. Returns `None` if the
    /// effect concerns only such nodes.
    pub(super) fn renumber(&self, number: &dyn Fn(usize) -> Option<usize>) -> Option<Effect> {
        let mut effect = self.clone();
        match &mut effect {
            Effect::Partition(grudge) | Effect::Hold(grudge) => {
                let links = grudge.iter().filter_map(|(node, others)| {
                    Some((
                        number(*node)?,
                        others.iter().copied().filter_map(number).collect(),
                    ))
                });
                *grudge = links.collect();
                grudge.retain(|_, others| !others.is_empty());
                if grudge.is_empty() {
                    return None;
                }
            }
            Effect::Kill(node)
            | Effect::PowerLoss(node)
            | Effect::Wipe(node)
            | Effect::Start(node)
            | Effect::Pause(node)
            | Effect::Resume(node)
            | Effect::Rate(node, _)
            | Effect::Leap(node, _)
            | Effect::WallClock(node, _)
            | Effect::DiskHealth(node, _)
            | Effect::DiskLatency(node, _) => *node = number(*node)?,
            Effect::DropNext(from, to, _)
            | Effect::DelayNext(from, to, ..)
            | Effect::HoldNext(from, to, _) => {
                *from = number(*from)?;
                *to = number(*to)?;
            }
            Effect::Heal
            | Effect::Loss(_)
            | Effect::Duplicate(_)
            | Effect::LateCopy(_)
            | Effect::TailLatency(..)
            | Effect::Latency(_)
            | Effect::Slow(_)
            | Effect::Release
            | Effect::AfterSteps(_)
            | Effect::FromStep(_)
            | Effect::InRestart(_) => {}
        }
        Some(effect)
    }

    /// Describes the changes of an effect that gives no node a [condition](super::period::Condition), and their size.
    pub(crate) fn describe(&self, names: &[Arc<str>]) -> (Vec<Change>, Option<Amount>) {
        let name = |node: &usize| names[*node].to_string();
        let ms = |time: Duration| time.as_millis() as i64;
        let links = |grudge: &Grudge, change: fn(String, Vec<String>) -> Change| {
            let links = grudge.iter().filter(|(_, others)| !others.is_empty());
            let links =
                links.map(|(node, others)| change(name(node), others.iter().map(name).collect()));
            (links.collect(), None)
        };
        let speed = |node, amount| (vec![Change::Speed(name(node))], Some(amount));
        let network = |amount| (vec![Change::Network], Some(amount));
        match self {
            Effect::Partition(grudge) => links(grudge, Change::Cut),
            Effect::Hold(grudge) => links(grudge, Change::Hold),
            Effect::Rate(node, rate) => speed(node, Amount::Rate(name(node), *rate)),
            Effect::Leap(node, ahead) => speed(node, Amount::LeapMs(name(node), ms(*ahead))),
            Effect::WallClock(node, offset) => speed(node, Amount::OffsetMs(name(node), *offset)),
            Effect::DiskLatency(node, latency) => {
                speed(node, Amount::DiskLatencyMs(name(node), ms(latency.mean())))
            }
            Effect::Loss(p) if *p > 0.0 => (vec![Change::Loss], Some(Amount::Probability(*p))),
            Effect::Loss(p)
            | Effect::Duplicate(p)
            | Effect::LateCopy(p)
            | Effect::TailLatency(p, _) => network(Amount::Probability(*p)),
            Effect::Latency(latency) => network(Amount::LatencyMs(ms(latency.mean()))),
            Effect::Slow(factor) => network(Amount::Factor(*factor)),
            _ => (vec![Change::Network], None),
        }
    }

    /// Returns the effect that kills a node, with or without its unsynced writes.
    pub(crate) fn crash(node: usize, drops_unsynced: bool) -> Effect {
        if drops_unsynced {
            Effect::PowerLoss(node)
        } else {
            Effect::Kill(node)
        }
    }

    /// Returns whether the effect only says where the kills beside it land.
    pub(crate) fn is_crash_point(&self) -> bool {
        matches!(
            self,
            Effect::AfterSteps(_) | Effect::FromStep(_) | Effect::InRestart(_)
        )
    }

    /// Returns whether the effect is a crash point that only a program with files reaches.
    #[doc(hidden)]
    pub fn waits_for_files(&self) -> bool {
        match self {
            Effect::FromStep(kind) => kind.is_on_file(),
            effect => matches!(effect, Effect::InRestart(_)),
        }
    }

    /// Returns the node that the effect kills, unless the node loses its whole disk.
    pub(crate) fn victim(&self) -> Option<usize> {
        match self {
            Effect::Kill(node) | Effect::PowerLoss(node) => Some(*node),
            _ => None,
        }
    }
}

/// Returns the value that the history notes for effects on the network or on clocks and disks.
/// Returns `None` for effects whose result the history notes for each node.
pub(crate) fn noted_value(effects: &[Effect], names: &[String]) -> Option<Edn> {
    Some(match effects {
        [Effect::Partition(grudge)] => {
            Edn::vector([Edn::kw("isolated"), grudge::to_edn(grudge, names)])
        }
        [Effect::Hold(grudge)] => Edn::vector([Edn::kw("held"), grudge::to_edn(grudge, names)]),
        [
            Effect::Loss(p)
            | Effect::Duplicate(p)
            | Effect::LateCopy(p)
            | Effect::TailLatency(p, _),
        ] => (*p).into(),
        [Effect::Latency(latency)] => {
            let ms = latency.mean().as_millis() as u64;
            Edn::map([("latency-ms", ms.into())])
        }
        [Effect::Slow(factor)] => Edn::map([("factor", (*factor).into())]),
        [
            Effect::DropNext(from, to, kind)
            | Effect::DelayNext(from, to, kind, _)
            | Effect::HoldNext(from, to, kind),
        ] => {
            let name = |node: &usize| Edn::from(names[*node].as_str());
            Edn::vector([name(from), name(to), Edn::from(kind.as_str())])
        }
        _ => {
            let changed = effects.iter().filter_map(|effect| {
                let (node, how) = match effect {
                    Effect::Rate(node, rate) => (node, ("rate", Edn::from(*rate))),
                    Effect::Leap(node, ahead) => {
                        (node, ("leap-ms", Edn::from(ahead.as_millis() as u64)))
                    }
                    Effect::WallClock(node, ms) => (node, ("offset-ms", Edn::Int(*ms))),
                    Effect::DiskLatency(node, latency) => {
                        let ms = latency.mean().as_millis() as u64;
                        (node, ("disk-latency-ms", Edn::from(ms)))
                    }
                    _ => return None,
                };
                Some((names[*node].as_str().into(), Edn::map([how])))
            });
            let changed: Vec<(Edn, Edn)> = changed.collect();
            return (!changed.is_empty()).then_some(Edn::Map(changed));
        }
    })
}
