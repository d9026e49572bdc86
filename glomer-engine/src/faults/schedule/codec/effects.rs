//! Converts between an [`Episode`] and its entry. Programs may match all variants of [`NamedEffect`], so the name
//! and the value of the entry have what those cannot say.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Latency;

use super::timing::{self, TIMING};
use super::{Meaning, NodeIndices};
use crate::faults::Effect;
use crate::faults::grudge::Grudge;
use crate::faults::limits::{self, MAX_SLOW};
use crate::faults::schedule::{NamedEffect, PlannedFault, time};
use crate::faults::script::Episode;
use crate::faults::step_kind::{StepKind, Verb};

/// The tag of a value with the details of a crash, and its keys.
pub(super) const CRASH: &str = "glomer/crash";
pub(super) const TARGET: &str = "target";
const AFTER_STEPS: &str = "after-steps";
const DROPS_UNSYNCED: &str = "drops-unsynced?";
const FROM_STEP: &str = "from-step";
const IN_RESTART: &str = "in-restart";
const NEVER: &str = "never";

const VERBS: [(Verb, &str); 8] = [
    (Verb::Send, "send"),
    (Verb::Receive, "receive"),
    (Verb::Write, "write"),
    (Verb::Truncate, "truncate"),
    (Verb::Create, "create"),
    (Verb::Rename, "rename"),
    (Verb::Remove, "remove"),
    (Verb::Sync, "sync"),
];

/// The keys of a value that describes an effect on the next message of a type.
const DROP: &str = "drop-next";
const DELAY: &str = "delay-next";
const HOLD: &str = "hold-next";

pub(super) fn encode(fault: Episode, nodes: &[String]) -> PlannedFault {
    let effects = || fault.effects.iter();
    let one_message = effects().find_map(|effect| one_message_value(effect, nodes));
    let target = one_message.unwrap_or(fault.target);
    let target = timing::encode(target, &fault.effects);
    PlannedFault {
        fault: fault.name,
        value: with_crash_details(target, &fault.effects),
        begin: fault.begin,
        end: fault.end,
        effects: effects()
            .filter_map(|effect| NamedEffect::from_effect(effect, nodes))
            .collect(),
    }
}

/// Returns the fault, and whether it says that the script shuffles links. Fails if a node is unknown, or a number
/// exceeds its limits.
pub(super) fn decode(
    entry: &PlannedFault,
    nodes: &NodeIndices<'_>,
) -> Result<(Episode, bool), String> {
    let meaning = entry.meaning();
    let effects = entry.effects.iter().map(|effect| {
        if let (Meaning::TimeJump, NamedEffect::Leap(node, offset)) = (meaning, effect) {
            limits::time(time(offset.abs())?)?;
            let millis = (offset * 1e3).round() as i64;
            return Ok(Effect::WallClock(node_index(node, nodes)?, millis));
        }
        Ok(match (meaning, effect.effect(nodes)?) {
            (Meaning::Hold, Effect::Partition(grudge)) => Effect::Hold(grudge),
            (Meaning::LateCopy, Effect::Duplicate(p)) => Effect::LateCopy(p),
            (_, effect) => effect,
        })
    });
    let mut effects = effects.collect::<Result<Vec<Effect>, String>>()?;

    let timing = timing::decode(&apply_crash_details(&entry.value, &mut effects)?)?;
    let one_message = one_message_effect(&timing.target, nodes);
    if let Some(Effect::DelayNext(.., by)) = &one_message {
        limits::time(*by)?;
    }
    effects.extend(one_message.into_iter().chain(timing.tail_latency));

    let episode = Episode {
        name: entry.fault.clone(),
        target: timing.target,
        begin: entry.begin,
        end: entry.end,
        effects,
    };
    Ok((episode, timing.shuffles_links))
}

/// Returns whether a value has the tag of a timing, which may be the target of a crash.
pub(super) fn has_timing(value: &Edn) -> bool {
    let target = apply_crash_details(value, &mut Vec::new());
    matches!(target, Ok(Edn::Tagged(tag, _)) if tag == TIMING)
}

/// Returns the value that describes an effect on the next message of a type, in a schedule and in the history.
pub(in crate::faults) fn one_message_value(effect: &Effect, nodes: &[String]) -> Option<Edn> {
    let (how, from, to, kind, by) = match effect {
        Effect::DropNext(from, to, kind) => (DROP, from, to, kind, None),
        Effect::DelayNext(from, to, kind, by) => (DELAY, from, to, kind, Some(by)),
        Effect::HoldNext(from, to, kind) => (HOLD, from, to, kind, None),
        _ => return None,
    };
    let link = [&nodes[*from], &nodes[*to], kind].map(|word| Edn::from(word.as_str()));
    let by = by.map(|by| Edn::from(by.as_millis() as u64));
    Some(Edn::map([(how, Edn::vector(link.into_iter().chain(by)))]))
}

/// Returns `None` for another value, or an unknown node.
fn one_message_effect(value: &Edn, nodes: &NodeIndices<'_>) -> Option<Effect> {
    let (how, link) = [DROP, DELAY, HOLD]
        .into_iter()
        .find_map(|how| Some((how, value.get(how)?.as_seq()?)))?;
    let [from, to, kind, rest @ ..] = link else {
        return None;
    };
    let from = *nodes.get(from.name()?)?;
    let to = *nodes.get(to.name()?)?;
    let kind = kind.name()?.to_owned();
    Some(match how {
        DROP => Effect::DropNext(from, to, kind),
        DELAY => {
            let by = rest.first()?.as_int()?.try_into().ok()?;
            Effect::DelayNext(from, to, kind, Duration::from_millis(by))
        }
        _ => Effect::HoldNext(from, to, kind),
    })
}

fn with_crash_details(target: Edn, effects: &[Effect]) -> Edn {
    let mut details = Vec::new();
    for effect in effects {
        match effect {
            Effect::AfterSteps(steps) => details.push((AFTER_STEPS, Edn::from(*steps))),
            Effect::FromStep(kind) => details.push((FROM_STEP, step_value(kind))),
            Effect::InRestart(steps) => details.push((IN_RESTART, Edn::from(*steps))),
            Effect::PowerLoss(_) => details.push((DROPS_UNSYNCED, Edn::Bool(true))),
            _ => {}
        }
    }
    tagged(CRASH, target, details)
}

/// Returns a tagged map with the target and its details, or only the target if there are none.
pub(super) fn tagged(tag: &str, target: Edn, mut details: Vec<(&str, Edn)>) -> Edn {
    if details.is_empty() {
        return target;
    }
    details.dedup();
    details.insert(0, (TARGET, target));
    Edn::Tagged(tag.to_owned(), Box::new(Edn::map(details)))
}

/// Returns a kind of step as a schedule has it.
pub(crate) fn step_value(kind: &StepKind) -> Edn {
    match VERBS.iter().find(|(verb, _)| *verb == kind.verb) {
        Some((_, verb)) => Edn::vector([Edn::kw(*verb), kind.object.as_str().into()]),
        None => Edn::kw(NEVER),
    }
}

fn step_kind(value: &Edn) -> Result<StepKind, String> {
    if value.name() == Some(NEVER) {
        return Ok(StepKind::NEVER);
    }
    if let Some([verb, object]) = value.as_seq()
        && let Some((verb, _)) = VERBS.iter().find(|(_, name)| verb.name() == Some(name))
        && let Some(object) = object.name()
    {
        let kind = StepKind::new(*verb, object);
        if kind.is_on_file()
            && object != "."
            && object
                .split('/')
                .any(|name| ["", ".", ".."].contains(&name))
        {
            return Err(format!(
                "{value} would match no step; give the path within the disk folder, such as \"data/log\""
            ));
        }
        return Ok(kind);
    }
    Err(format!(
        "{value} is not a kind of step; use one of :{} with a message type or a file, such as [:write \"log\"]",
        VERBS.map(|(_, name)| name).join(", :")
    ))
}

/// Returns the lowest version of the format that has the value of a crash.
pub(super) fn crash_version(value: &Edn) -> u64 {
    let Edn::Tagged(_, map) = value else {
        return 7;
    };
    match map.get(FROM_STEP).map(step_kind) {
        Some(Ok(kind)) => kind.version(),
        None if map.get(IN_RESTART).is_none() => 7,
        _ => 8,
    }
}

/// Adds the details in the value of a crash to its effects. Returns the value for the history.
fn apply_crash_details(value: &Edn, effects: &mut Vec<Effect>) -> Result<Edn, String> {
    let entries = match value {
        Edn::Tagged(tag, entries) if tag == CRASH => &**entries,
        Edn::Tagged(tag, _) if tag.starts_with("glomer/") && tag != TIMING => {
            return Err(format!(
                "the tag #{tag} is unknown; use #{CRASH} or #{TIMING}"
            ));
        }
        _ => return Ok(value.clone()),
    };
    let invalid = || {
        format!(
            "{value} is not a crash; use a map with :{TARGET}, :{FROM_STEP} and a kind of step, \
             :{AFTER_STEPS} or :{IN_RESTART} and a number from 1 upwards, or :{DROPS_UNSYNCED} and true"
        )
    };
    let Edn::Map(entries) = entries else {
        return Err(invalid());
    };

    let mut target = Edn::Nil;
    for (key, value) in entries {
        match (key.name(), value) {
            (Some(TARGET), _) => target = value.clone(),
            (Some(AFTER_STEPS), Edn::Int(steps @ 1..)) => {
                effects.push(Effect::AfterSteps(*steps as u64))
            }
            (Some(FROM_STEP), _) => effects.push(Effect::FromStep(step_kind(value)?)),
            (Some(IN_RESTART), Edn::Int(steps @ 1..)) => {
                effects.push(Effect::InRestart(*steps as u64))
            }
            (Some(DROPS_UNSYNCED), Edn::Bool(drops)) => {
                for effect in effects.iter_mut() {
                    if let Some(node) = effect.victim() {
                        *effect = Effect::crash(node, *drops);
                    }
                }
            }
            _ => return Err(invalid()),
        }
    }
    Ok(target)
}

impl NamedEffect {
    /// Returns the effect with the names of nodes. Returns `None` for effects on single messages.
    fn from_effect(effect: &Effect, nodes: &[String]) -> Option<NamedEffect> {
        let name = |node: usize| nodes[node].clone();
        let named = |grudge: &Grudge| {
            let grudge = grudge.iter().map(|(node, others)| {
                let others = others.iter().map(|other| name(*other));
                (name(*node), others.collect())
            });
            grudge.collect()
        };
        Some(match effect {
            // The meaning of the entry tells `Hold`, `LateCopy` and `WallClock` apart.
            Effect::Partition(grudge) | Effect::Hold(grudge) => {
                NamedEffect::Partition(named(grudge))
            }
            Effect::Heal => NamedEffect::Heal,
            Effect::Kill(node) | Effect::PowerLoss(node) => NamedEffect::Kill(name(*node)),
            Effect::Start(node) => NamedEffect::Start(name(*node)),
            Effect::Wipe(node) => NamedEffect::Wipe(name(*node)),
            Effect::Pause(node) => NamedEffect::Pause(name(*node)),
            Effect::Resume(node) => NamedEffect::Resume(name(*node)),
            Effect::Loss(p) => NamedEffect::Loss(*p),
            Effect::Duplicate(p) | Effect::LateCopy(p) => NamedEffect::Duplicate(*p),
            Effect::Latency(latency) => NamedEffect::Latency(*latency),
            Effect::Slow(factor) => NamedEffect::Slow(*factor),
            Effect::Rate(node, rate) => NamedEffect::Rate(name(*node), *rate),
            Effect::Leap(node, ahead) => NamedEffect::Leap(name(*node), ahead.as_secs_f64()),
            Effect::WallClock(node, ms) => NamedEffect::Leap(name(*node), *ms as f64 / 1e3),
            Effect::DiskHealth(node, health) => NamedEffect::DiskHealth(name(*node), *health),
            Effect::DiskLatency(node, latency) => NamedEffect::DiskLatency(name(*node), *latency),
            // The value of the fault describes these.
            Effect::DropNext(..)
            | Effect::DelayNext(..)
            | Effect::HoldNext(..)
            | Effect::Release
            | Effect::TailLatency(..)
            | Effect::AfterSteps(_)
            | Effect::FromStep(_)
            | Effect::InRestart(_) => return None,
        })
    }

    /// Returns the effect with the numbers of nodes.
    fn effect(&self, nodes: &NodeIndices<'_>) -> Result<Effect, String> {
        let number = |name: &String| node_index(name, nodes);
        let latency = |latency: &Latency| limits::time(latency.mean()).map(|_| *latency);
        let numbered = |grudge: &BTreeMap<String, BTreeSet<String>>| {
            let mut numbers = Grudge::new();
            for (node, others) in grudge {
                let others: Result<Vec<usize>, String> = others.iter().map(number).collect();
                numbers.insert(number(node)?, others?.into_iter().collect());
            }
            Ok::<Grudge, String>(numbers)
        };
        Ok(match self {
            NamedEffect::Partition(grudge) => Effect::Partition(numbered(grudge)?),
            NamedEffect::Heal => Effect::Heal,
            NamedEffect::Kill(node) => Effect::Kill(number(node)?),
            NamedEffect::Start(node) => Effect::Start(number(node)?),
            NamedEffect::Wipe(node) => Effect::Wipe(number(node)?),
            NamedEffect::Pause(node) => Effect::Pause(number(node)?),
            NamedEffect::Resume(node) => Effect::Resume(number(node)?),
            NamedEffect::Loss(p) => Effect::Loss(probability(*p)?),
            NamedEffect::Duplicate(p) => Effect::Duplicate(probability(*p)?),
            NamedEffect::Latency(mean) => Effect::Latency(latency(mean)?),
            NamedEffect::Slow(factor) if (0.0..=MAX_SLOW).contains(factor) => Effect::Slow(*factor),
            NamedEffect::Slow(factor) => {
                return Err(format!(
                    "{factor:?} is not a factor for latencies; use a number from 0 to {MAX_SLOW}"
                ));
            }
            NamedEffect::Rate(node, rate) if (0.001..=1_000.0).contains(rate) => {
                Effect::Rate(number(node)?, *rate)
            }
            NamedEffect::Rate(_, rate) => {
                return Err(format!(
                    "{rate:?} is not a speed for clocks; use a number from 0.001 to 1000"
                ));
            }
            NamedEffect::Leap(node, ahead) => {
                Effect::Leap(number(node)?, limits::time(time(*ahead)?)?)
            }
            NamedEffect::DiskHealth(node, health) => Effect::DiskHealth(number(node)?, *health),
            NamedEffect::DiskLatency(node, mean) => {
                Effect::DiskLatency(number(node)?, latency(mean)?)
            }
        })
    }
}

fn node_index(name: &str, nodes: &NodeIndices<'_>) -> Result<usize, String> {
    let found = nodes.get(name).copied();
    found.ok_or_else(|| format!("unknown node {name:?}; use a name in \"nodes\""))
}

pub(super) fn probability(p: f64) -> Result<f64, String> {
    let fits = (0.0..=1.0).contains(&p);
    fits.then_some(p)
        .ok_or_else(|| format!("{p:?} is not a probability; use a number from 0 to 1"))
}
