//! The effects of faults as a file has them: with the names of nodes, and times in seconds.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::sim::{Health, Latency};
use serde::{Deserialize, Serialize};

use super::forms::time;
use crate::faults::Effect;
use crate::faults::grudge::Grudge;
use crate::faults::step_kind::{StepKind, Verb};

/// The indices of nodes by their names.
pub(super) type NodeIndices<'a> = BTreeMap<&'a str, usize>;

type NamedGrudge = BTreeMap<String, BTreeSet<String>>;

/// Each variant is the [`Effect`] of the same name.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum NamedEffect {
    Partition(NamedGrudge),
    Hold(NamedGrudge),
    Heal,
    Kill(String),
    PowerLoss(String),
    Wipe(String),
    Start(String),
    Pause(String),
    Resume(String),
    Loss(f64),
    Duplicate(f64),
    LateCopy(f64),
    Latency(Latency),
    TailLatency(f64, f64),
    Slow(f64),
    Rate(String, f64),
    Leap(String, f64),
    WallClock(String, f64),
    DiskHealth(String, Health),
    DiskLatency(String, Latency),
    DropNext(String, String, String),
    DelayNext(String, String, String, f64),
    HoldNext(String, String, String),
    Release,
    /// `None` is a step that never comes.
    FromStep(Option<(Verb, String)>),
    AfterSteps(u64),
    InRestart(u64),
}

impl NamedEffect {
    pub(super) fn new(effect: &Effect, nodes: &[String]) -> NamedEffect {
        // The check of the file refuses the name of a node that does not exist.
        let name = |node: usize| {
            nodes
                .get(node)
                .cloned()
                .unwrap_or_else(|| format!("#{node}"))
        };
        let named = |grudge: Grudge| {
            let links = grudge.into_iter();
            links
                .map(|(node, others)| (name(node), others.into_iter().map(name).collect()))
                .collect()
        };
        match effect.clone() {
            Effect::Partition(grudge) => Self::Partition(named(grudge)),
            Effect::Hold(grudge) => Self::Hold(named(grudge)),
            Effect::Heal => Self::Heal,
            Effect::Kill(node) => Self::Kill(name(node)),
            Effect::PowerLoss(node) => Self::PowerLoss(name(node)),
            Effect::Wipe(node) => Self::Wipe(name(node)),
            Effect::Start(node) => Self::Start(name(node)),
            Effect::Pause(node) => Self::Pause(name(node)),
            Effect::Resume(node) => Self::Resume(name(node)),
            Effect::Loss(p) => Self::Loss(p),
            Effect::Duplicate(p) => Self::Duplicate(p),
            Effect::LateCopy(p) => Self::LateCopy(p),
            Effect::Latency(latency) => Self::Latency(latency),
            Effect::TailLatency(p, max) => Self::TailLatency(p, max.as_secs_f64()),
            Effect::Slow(factor) => Self::Slow(factor),
            Effect::Rate(node, rate) => Self::Rate(name(node), rate),
            Effect::Leap(node, ahead) => Self::Leap(name(node), ahead.as_secs_f64()),
            Effect::WallClock(node, ms) => Self::WallClock(name(node), ms as f64 / 1e3),
            Effect::DiskHealth(node, health) => Self::DiskHealth(name(node), health),
            Effect::DiskLatency(node, latency) => Self::DiskLatency(name(node), latency),
            Effect::DropNext(from, to, kind) => Self::DropNext(name(from), name(to), kind),
            Effect::DelayNext(from, to, kind, by) => {
                Self::DelayNext(name(from), name(to), kind, by.as_secs_f64())
            }
            Effect::HoldNext(from, to, kind) => Self::HoldNext(name(from), name(to), kind),
            Effect::Release => Self::Release,
            Effect::FromStep(kind) if kind == StepKind::NEVER => Self::FromStep(None),
            Effect::FromStep(kind) => Self::FromStep(Some((kind.verb, kind.object))),
            Effect::AfterSteps(steps) => Self::AfterSteps(steps),
            Effect::InRestart(steps) => Self::InRestart(steps),
        }
    }

    /// Fails if a node is unknown, or a time is negative.
    pub(super) fn into_effect(self, nodes: &NodeIndices<'_>) -> Result<Effect, String> {
        let index = |name: String| {
            let found = nodes.get(&*name).copied();
            found.ok_or_else(|| format!("unknown node {name:?}; use a name in \"nodes\""))
        };
        let numbered = |grudge: NamedGrudge| -> Result<Grudge, String> {
            let mut links = Grudge::new();
            for (node, others) in grudge {
                let node = index(node)?;
                let others = others.into_iter().map(index);
                links.insert(node, others.collect::<Result<_, _>>()?);
            }
            Ok(links)
        };
        Ok(match self {
            Self::Partition(grudge) => Effect::Partition(numbered(grudge)?),
            Self::Hold(grudge) => Effect::Hold(numbered(grudge)?),
            Self::Heal => Effect::Heal,
            Self::Kill(node) => Effect::Kill(index(node)?),
            Self::PowerLoss(node) => Effect::PowerLoss(index(node)?),
            Self::Wipe(node) => Effect::Wipe(index(node)?),
            Self::Start(node) => Effect::Start(index(node)?),
            Self::Pause(node) => Effect::Pause(index(node)?),
            Self::Resume(node) => Effect::Resume(index(node)?),
            Self::Loss(p) => Effect::Loss(p),
            Self::Duplicate(p) => Effect::Duplicate(p),
            Self::LateCopy(p) => Effect::LateCopy(p),
            Self::Latency(latency) => Effect::Latency(latency),
            Self::TailLatency(p, max) => Effect::TailLatency(p, time(max)?),
            Self::Slow(factor) => Effect::Slow(factor),
            Self::Rate(node, rate) => Effect::Rate(index(node)?, rate),
            Self::Leap(node, ahead) => Effect::Leap(index(node)?, time(ahead)?),
            Self::WallClock(node, offset) => {
                Effect::WallClock(index(node)?, (offset * 1e3).round() as i64)
            }
            Self::DiskHealth(node, health) => Effect::DiskHealth(index(node)?, health),
            Self::DiskLatency(node, latency) => Effect::DiskLatency(index(node)?, latency),
            Self::DropNext(from, to, kind) => Effect::DropNext(index(from)?, index(to)?, kind),
            Self::DelayNext(from, to, kind, by) => {
                Effect::DelayNext(index(from)?, index(to)?, kind, time(by)?)
            }
            Self::HoldNext(from, to, kind) => Effect::HoldNext(index(from)?, index(to)?, kind),
            Self::Release => Effect::Release,
            Self::FromStep(None) => Effect::FromStep(StepKind::NEVER),
            Self::FromStep(Some((verb, object))) => {
                Effect::FromStep(StepKind::parse(verb, &object)?)
            }
            Self::AfterSteps(steps) => Effect::AfterSteps(steps),
            Self::InRestart(steps) => Effect::InRestart(steps),
        })
    }
}
