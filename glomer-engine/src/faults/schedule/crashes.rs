//! Crashes in a schedule. Programs may match all variants of [`NamedEffect`], so a fault's value has what the
//! effect `kill` cannot say.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;

use super::{Meaning, NamedEffect, POWER_LOSS, PlannedFault, Schedule};
use crate::faults::{Effect, Strike};

/// The tag of a value with the details of a crash, and its keys.
pub(super) const CRASH: &str = "glomer/crash";
const TARGET: &str = "target";
const AFTER_STEPS: &str = "after-steps";
const DROPS_UNSYNCED: &str = "drops-unsynced?";

const AFTER_PROBES: &str = "after-probes";

/// The crash of all nodes that ends a run. It is an entry among the faults, so shrinking can remove it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FinalCrash {
    /// A kill after the turn that acknowledged the last write. Only replays have it.
    AfterTurn,
    /// A kill at the acknowledgement.
    Kill,
    /// A power loss at the acknowledgement.
    PowerLoss,
}

impl FinalCrash {
    fn value(self) -> Edn {
        let when = Edn::kw(AFTER_PROBES);
        match self {
            FinalCrash::AfterTurn => when,
            FinalCrash::Kill => Edn::vector([when, Edn::kw("kill")]),
            FinalCrash::PowerLoss => Edn::vector([when, Edn::kw(POWER_LOSS)]),
        }
    }

    pub(super) fn from_value(value: &Edn) -> Option<FinalCrash> {
        let all = [
            FinalCrash::AfterTurn,
            FinalCrash::Kill,
            FinalCrash::PowerLoss,
        ];
        all.into_iter().find(|crash| crash.value() == *value)
    }
}

impl Schedule {
    /// Returns whether the schedule has the entry for a crash of all nodes after the probes.
    #[doc(hidden)]
    pub fn has_power_loss(&self) -> bool {
        self.final_crash().is_some()
    }

    pub(crate) fn final_crash(&self) -> Option<FinalCrash> {
        self.faults.iter().find_map(|fault| match fault.meaning() {
            Meaning::FinalCrash(crash) => Some(crash),
            _ => None,
        })
    }

    pub(crate) fn add_final_crash(&mut self, crash: FinalCrash) {
        let entry = PlannedFault {
            fault: POWER_LOSS.to_owned(),
            value: crash.value(),
            begin: Duration::ZERO,
            end: None,
            effects: Vec::new(),
        };
        self.faults.insert(0, entry);
    }

    /// Returns whether a node may end inside a turn, or lose power.
    #[doc(hidden)]
    pub fn has_crashes(&self) -> bool {
        self.faults.iter().any(|fault| match fault.meaning() {
            Meaning::FinalCrash(crash) => crash != FinalCrash::AfterTurn,
            meaning => meaning == Meaning::Crash,
        })
    }

    /// Returns whether a node loses its unsynced writes.
    pub(crate) fn drops_unsynced(&self) -> bool {
        self.final_crash() == Some(FinalCrash::PowerLoss)
            || self.faults.iter().any(|fault| {
                matches!(Details::from_value(&fault.value), Ok(Some(details)) if details.drops_unsynced)
            })
    }

    /// Returns whether one fault kills all nodes.
    pub(crate) fn kills_all(&self) -> bool {
        self.faults.iter().any(|fault| {
            let is_killed =
                |node: &String| fault.effects.contains(&NamedEffect::Kill(node.clone()));
            self.nodes.iter().all(is_killed)
        })
    }
}

/// Returns the value that a schedule has for the beginning of a fault.
pub(in crate::faults) fn planned_value(strike: &Strike) -> Edn {
    let mut details = Vec::new();
    for effect in &strike.effects {
        match effect {
            Effect::AfterSteps(steps) => details.push((AFTER_STEPS, Edn::from(*steps))),
            Effect::PowerLoss(_) => details.push((DROPS_UNSYNCED, Edn::Bool(true))),
            _ => {}
        }
    }
    if details.is_empty() {
        return strike.value.clone();
    }
    details.dedup();
    details.insert(0, (TARGET, strike.value.clone()));
    Edn::Tagged(CRASH.to_owned(), Box::new(Edn::map(details)))
}

/// What the value of a crash says.
pub(super) struct Details {
    /// The value for the history.
    pub(super) target: Edn,
    after_steps: Option<u64>,
    drops_unsynced: bool,
}

impl Details {
    /// Returns `None` if the value is not that of a crash.
    pub(super) fn from_value(value: &Edn) -> Result<Option<Details>, String> {
        let entries = match value {
            Edn::Tagged(tag, entries) if tag == CRASH => &**entries,
            Edn::Tagged(tag, _) if tag.starts_with("glomer/") => {
                return Err(format!("the tag #{tag} is unknown; use #{CRASH}"));
            }
            _ => return Ok(None),
        };
        let invalid = || {
            format!(
                "{value} is not a crash; use a map with :{TARGET}, :{AFTER_STEPS} and a number from 1 upwards, \
                 or :{DROPS_UNSYNCED} and true"
            )
        };
        let Edn::Map(entries) = entries else {
            return Err(invalid());
        };
        let mut details = Details {
            target: Edn::Nil,
            after_steps: None,
            drops_unsynced: false,
        };
        for (key, value) in entries {
            match (key.name(), value) {
                (Some(TARGET), _) => details.target = value.clone(),
                (Some(AFTER_STEPS), Edn::Int(steps @ 1..)) => {
                    details.after_steps = Some(*steps as u64)
                }
                (Some(DROPS_UNSYNCED), Edn::Bool(drops)) => details.drops_unsynced = *drops,
                _ => return Err(invalid()),
            }
        }
        Ok(Some(details))
    }

    /// Adds the details to the effects of a fault.
    pub(super) fn apply(&self, effects: &mut Vec<Effect>) {
        for effect in effects.iter_mut() {
            if let Some(node) = effect.victim() {
                *effect = Effect::crash(node, self.drops_unsynced);
            }
        }
        effects.extend(self.after_steps.map(Effect::AfterSteps));
    }
}
