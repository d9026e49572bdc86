//! What the user asked a search to test, and whether its runs did: faults, the parts of a schedule, and the cases of
//! `sometimes`.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::internal::Name;
use glomer_engine::faults::Faults;
use glomer_engine::internal::engine::impact::{Awaited, AwaitedStep, FaultUse};

use super::coverage::Coverage;
use super::scheduled::{self, Scheduled};
use super::{Shortfall, Trial};

/// The demands on the runs so far, and what these runs did about them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Demands {
    pub(crate) coverage: Coverage,
    pub(crate) faults: BTreeMap<String, FaultUse>,
    /// Whether a node sent a message to another one.
    pub(crate) nodes_talked: bool,
    /// Whether the runs replay a schedule or its variants, which have their own faults and few operations.
    pub(crate) is_of_schedule: bool,
    /// Whether the search runs only a few of its seeds.
    pub(crate) is_partial: bool,
    runs: u64,
    /// The steps for which the kills of a schedule waited, each with whether it came in some run.
    awaited_steps: Vec<AwaitedStep>,
    scheduled: Scheduled,
    wrote_to_disk: bool,
    /// The faults from which the seeds draw.
    offered: Vec<String>,
    /// The faults that the user asked for only through a set.
    of_set: BTreeSet<String>,
}

impl Demands {
    /// Lets the search pass without these cases of `sometimes`.
    pub(crate) fn allow_unreached(&mut self, cases: &[String]) {
        self.coverage = Coverage::with_optional(cases);
    }

    /// Names the faults from which the seeds draw.
    pub(crate) fn offer(&mut self, faults: &Faults) {
        self.offered = faults.iter().map(|fault| fault.name().to_owned()).collect();
        self.note_set(faults);
    }

    fn note_set(&mut self, faults: &Faults) {
        let of_set = faults.iter().filter(|fault| fault.is_of_set());
        self.of_set
            .extend(of_set.map(|fault| fault.name().to_owned()));
    }

    pub(super) fn add(&mut self, trial: &Trial) {
        let impact = &trial.run.impact;
        self.runs += 1;
        self.is_of_schedule = trial.rules.is_replay || trial.rules.tries_neighbours;
        self.nodes_talked |= impact.nodes_talked;
        self.wrote_to_disk |= impact.wrote_to_disk;
        self.coverage.add(&trial.run);
        self.scheduled.add(trial);
        self.note_set(&trial.plan.faults);
        for fault in &impact.faults {
            let all = self.faults.entry(fault.name.clone());
            all.and_modify(|all| all.add(fault))
                .or_insert_with(|| fault.clone());
        }
        for (index, step) in impact.awaited_steps.iter().enumerate() {
            match self.awaited_steps.get_mut(index) {
                Some(known) => known.came |= step.came,
                None => self.awaited_steps.push(step.clone()),
            }
        }
    }

    /// Returns a fault or the cases that the user asked for, if no run had them.
    pub(super) fn untested(&self) -> Option<Shortfall> {
        if self.runs > 1
            && let Some(unmet) = self.scheduled.unmet()
        {
            let text = format!("in all {} runs, {unmet}; {}", self.runs, scheduled::ADVICE);
            return Some(Shortfall::IdleFault(text));
        }
        if !self.is_whole_search() {
            return None;
        }

        if let Some(idle) = self.idle_faults().find(|fault| !self.is_of_set(fault)) {
            return Some(Shortfall::IdleFault(
                SearchCaveat::of_idle(idle).with_advice(),
            ));
        }
        if let Some(name) = self.undrawn().find(|name| !self.of_set.contains(*name)) {
            let text = format!("no seed drew the fault `{name}`; add seeds");
            return Some(Shortfall::IdleFault(text));
        }
        let cases = self.coverage.unreached();
        (!cases.is_empty()).then_some(Shortfall::Unreached(cases))
    }

    /// Returns whether the runs must have each case and each named fault. A single run or a replay may leave one out.
    pub(crate) fn is_whole_search(&self) -> bool {
        self.runs > 1 && !self.is_of_schedule && !self.is_partial
    }

    /// Returns the faults that the user offered, and that no seed drew.
    pub(crate) fn undrawn(&self) -> impl Iterator<Item = &String> {
        self.offered
            .iter()
            .filter(|name| !self.faults.contains_key(*name))
    }

    /// Returns the caveats about what took effect in no run.
    pub(super) fn caveats(&self) -> impl Iterator<Item = SearchCaveat> {
        // A variant may well miss a crash point.
        let missed = self.awaited_steps.iter().find(|step| !step.came).map(|step| SearchCaveat {
            name: Name::IdleSchedule,
            text: format!("a crash of the schedule never reached its crash point {}, so its bug may still be there", step.kind),
            advice: "; unless your fix has removed that call or message, search again for a new schedule".to_owned(),
        });
        let unmet = self.scheduled.unmet().map(|unmet| SearchCaveat {
            name: Name::IdleSchedule,
            text: unmet.to_owned(),
            advice: format!("; {}", scheduled::ADVICE),
        });
        let idle = self.idle_faults().map(SearchCaveat::of_idle);
        missed.or(unmet).into_iter().chain(idle)
    }

    /// Returns the requested faults that took effect in no run. A schedule brings its own faults,
    /// and a set has done its job if any of its faults took effect.
    fn idle_faults(&self) -> impl Iterator<Item = &FaultUse> {
        let mut faults = self.faults.values();
        let set_took_effect = faults.any(|fault| fault.struck && self.is_of_set(fault));
        let is_asked_for = move |fault: &&FaultUse| {
            (!self.is_of_schedule || fault.began.is_none())
                && !(set_took_effect && self.is_of_set(fault))
        };
        self.faults
            .values()
            .filter(is_asked_for)
            .filter(|fault| self.is_idle(fault))
    }

    pub(crate) fn is_of_set(&self, fault: &FaultUse) -> bool {
        self.of_set.contains(&fault.name)
    }

    pub(crate) fn is_idle(&self, fault: &FaultUse) -> bool {
        let had_nothing_to_lose = fault.cuts_power && !self.wrote_to_disk;
        had_nothing_to_lose || !fault.struck && !self.is_needless(fault)
    }

    /// Returns whether a fault is one of the network, and the nodes do not use that.
    pub(crate) fn is_needless(&self, fault: &FaultUse) -> bool {
        // A user who aims a fault at a node or a message type expects messages.
        let is_aimed = fault.is_aimed || fault.awaits == Some(Awaited::OneMessage);
        !self.nodes_talked && !fault.struck && fault.awaits_messages() && !is_aimed
    }
}

/// A caveat about all runs together.
#[derive(Clone, Debug)]
pub(crate) struct SearchCaveat {
    pub(crate) name: Name,
    pub(crate) text: String,
    /// The rest of the sentence, with the cause or the way out.
    pub(crate) advice: String,
}

impl SearchCaveat {
    fn of_idle(fault: &FaultUse) -> SearchCaveat {
        let what = match fault.began {
            // The crash of all nodes after the probes may still have been a power loss.
            Some(0) => "never began in the load phase",
            _ if fault.struck => "had nothing to lose",
            _ => "had no effect",
        };
        let advice = match fault.began {
            Some(0) if fault.is_aimed => {
                "; check that a node has its state type, meets its condition and is not \
                spared, or raise the time limit"
                    .to_owned()
            }
            Some(0) => "; raise the time limit, or lower the nemesis interval".to_owned(),
            _ => format!(", because {}", fault.why_idle()),
        };
        SearchCaveat {
            name: Name::IdleFault,
            text: format!("the fault `{}` {what}", fault.name),
            advice,
        }
    }

    pub(crate) fn with_advice(&self) -> String {
        format!("{}{}", self.text, self.advice)
    }
}
