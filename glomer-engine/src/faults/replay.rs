//! Converts the plan of a run into its schedule, and back.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::sim::Delivery;

use super::plan::{Fault, Plan, Strike};
use super::schedule::crashes::planned_value;
use super::schedule::{Meaning, NamedEffect, PlannedFault, Schedule};
use super::schedule_check::ScheduleError;
use super::{Effect, FailingDisk, Faults, LyingDisk, NemesisOp, PowerLoss, SlowDisk};

impl Schedule {
    /// Creates the schedule of a run that starts. The run adds its operations and faults.
    pub(crate) fn from_plan(plan: &Plan) -> Schedule {
        let followed = plan.schedule.iter().flat_map(|schedule| &schedule.faults);
        let messages = followed.filter(|fault| fault.meaning() == Meaning::Message);
        let mut schedule = Schedule {
            workload: plan.workload.name().to_owned(),
            seed: plan.seed,
            nodes: plan.setting.nodes.clone(),
            concurrency: plan.setting.concurrency,
            time_limit: plan.time_limit,
            arguments: Vec::new(),
            operations: Vec::new(),
            // Other faults are added when they begin.
            faults: messages.cloned().collect(),
        };
        let may_keep_order = plan.schedule.as_deref().is_none_or(Schedule::keeps_order);
        if plan.delivery == Delivery::InTurn && may_keep_order {
            schedule.keep_order();
        }
        schedule
    }

    pub(crate) fn begin_fault(&mut self, fault: &str, at: Duration, strike: &Strike) {
        let effects = strike.effects.iter();
        self.faults.push(PlannedFault {
            fault: fault.to_owned(),
            value: planned_value(strike),
            begin: at,
            end: None,
            effects: effects
                .filter_map(|effect| NamedEffect::from_effect(effect, &self.nodes))
                .collect(),
        });
    }

    /// Returns the plan of a run that follows this schedule. Everything else comes from `plan`.
    ///
    /// # Errors
    /// If the schedule has another workload, or does not fit the plan. The error names the part of
    /// the schedule, such as `operations[3]`.
    pub fn plan(self: &Arc<Schedule>, plan: &Plan) -> Result<Plan, String> {
        self.checked_plan(plan).map_err(|error| error.to_string())
    }

    fn checked_plan(self: &Arc<Schedule>, plan: &Plan) -> Result<Plan, ScheduleError> {
        let workload = &plan.workload;
        if self.workload != workload.name() {
            let problem = format!(
                "the schedule is for workload {}, not {workload}; choose that workload",
                self.workload
            );
            return Err(ScheduleError::new("workload", problem));
        }
        self.check()?;
        let mut plan = Plan {
            seed: self.seed,
            time_limit: self.time_limit,
            schedule: Some(self.clone()),
            ..plan.clone()
        };
        plan.setting.nodes.clone_from(&self.nodes);
        plan.setting.concurrency = self.concurrency;
        let client_nodes = plan.setting.check_client_nodes();
        client_nodes.map_err(|problem| ScheduleError::new("nodes", problem))?;
        let can_run = plan.workload.can_run(&plan.setting);
        can_run.map_err(|problem| ScheduleError::new("concurrency", problem))?;
        for (index, op) in self.operations.iter().enumerate() {
            let can_read = plan.workload.can_read(&op.notation());
            can_read.map_err(|problem| ScheduleError::at("operations", index, problem))?;
        }
        let strikes = self.strikes(&plan)?;
        let named = strikes.into_iter().map(|(_, fault, _)| fault);
        // Only with this fault do drivers note what is durable.
        let power_loss = self
            .drops_unsynced()
            .then(|| Arc::new(PowerLoss) as Arc<dyn Fault>);
        let faults = plan.faults.iter().cloned().chain(named).chain(power_loss);
        plan.faults = faults.collect();
        Ok(plan)
    }
}

/// The start or end of a fault: its time, the fault, and the [`Strike`] if it starts.
pub(crate) type TimedStrike = (Duration, Arc<dyn Fault>, Option<Strike>);

/// Returns the fault of this name for the replay of a schedule: one of [`named`](super::named), or a
/// [`OneMessage`](super::OneMessage).
///
/// # Errors
/// As [`named`](super::named).
pub fn replayed(name: &str) -> Result<Arc<dyn Fault>, String> {
    match super::OneMessage::replayed(name) {
        Some(fault) => Ok(Arc::new(fault)),
        None => super::named(name),
    }
}

/// Returns Glomer's own fault of this name, including those that only a `Test` can inject.
fn built_in(name: &str) -> Result<Arc<dyn Fault>, String> {
    match Faults::from((FailingDisk, LyingDisk, SlowDisk)).named(name) {
        Some(fault) => Ok(fault.clone()),
        None => replayed(name),
    }
}

/// The faults that a replay has yet to begin or end.
pub(super) struct Replay {
    strikes: VecDeque<TimedStrike>,
    /// For each active built-in fault, the effects that undo it. A custom fault may leave its effects on purpose.
    undo: BTreeMap<String, Vec<Effect>>,
}

impl Replay {
    /// Returns `None` unless the plan has a schedule.
    pub(super) fn new(plan: &Plan) -> Option<Replay> {
        let strikes = plan.schedule.as_ref()?.strikes(plan);
        Some(Replay {
            strikes: strikes.expect("the schedule made the plan").into(),
            undo: BTreeMap::new(),
        })
    }

    pub(super) fn next(&self) -> Option<Duration> {
        self.strikes.front().map(|(at, ..)| *at)
    }

    pub(super) fn strike(&mut self, plan: &Plan) -> NemesisOp {
        let next = self.strikes.pop_front();
        let (_, fault, strike) = next.expect("no operation is due after the end of the schedule");
        let Some(strike) = strike else {
            let end = self.end(fault, plan);
            self.undo.remove(end.fault.name());
            return end;
        };
        if built_in(fault.name()).is_ok() {
            let undo = self.undo.entry(fault.name().to_owned()).or_default();
            undo.extend(strike.effects.iter().filter_map(|effect| effect.undo(plan)));
        }
        NemesisOp::begin(fault, strike)
    }

    /// Ends a fault. Its own end follows from the plan, so it may miss effects that another plan began.
    pub(super) fn end(&self, fault: Arc<dyn Fault>, plan: &Plan) -> NemesisOp {
        let mut end = NemesisOp::end(fault, plan);
        for effect in self.undo.get(end.fault.name()).into_iter().flatten() {
            if !end.strike.effects.contains(effect) {
                end.strike.effects.push(effect.clone());
            }
        }
        end
    }
}

/// Lists when a [`Schedule`]'s faults start and end. This is not part of its API.
pub trait ScheduleStrikes {
    /// Returns the begins and ends of all faults, ordered by time.
    ///
    /// # Errors
    /// If a fault is unknown or invalid.
    fn strikes(&self, plan: &Plan) -> Result<Vec<TimedStrike>, ScheduleError>;
}

impl ScheduleStrikes for Schedule {
    fn strikes(&self, plan: &Plan) -> Result<Vec<TimedStrike>, ScheduleError> {
        let nodes = self.node_indices();
        let mut strikes = Vec::new();
        for (index, planned) in self.faults.iter().enumerate() {
            if !planned.is_fault() {
                continue;
            }
            let invalid = |problem| ScheduleError::at("faults", index, problem);
            let name = planned.fault.as_str();
            let fault = match plan.faults.named(name) {
                Some(fault) => fault.clone(),
                None => built_in(name).map_err(|error| {
                    invalid(format!(
                        "fault {name:?} {error}; pass an aimed or custom fault to `Test::nemesis`"
                    ))
                })?,
            };
            let strike = planned.strike(&nodes).map_err(invalid)?;
            strikes.push((planned.begin, fault.clone(), Some(strike)));
            strikes.extend(planned.end.map(|end| (end, fault, None)));
        }
        strikes.sort_by_key(|(at, ..)| *at);
        Ok(strikes)
    }
}
