//! Replays a schedule: its plan, and the beginnings and ends of its faults.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::plan::{Fault, Plan, Strike};
use super::schedule::check::ScheduleError;
use super::schedule::{Modes, Schedule};
use super::{Effect, FailingDisk, Faults, LyingDisk, NemesisOp, PowerLoss, SlowDisk};

const CHECKED: &str = "the schedule made the plan";

impl Plan {
    /// Returns the rules of the engine for this run. A replay keeps those of its schedule.
    #[doc(hidden)]
    pub fn modes(&self) -> Modes {
        self.schedule
            .as_ref()
            .map_or(Modes::default(), |schedule| schedule.modes)
    }

    /// Returns whether the run keys its draws by time, if that is virtual.
    #[doc(hidden)]
    pub fn draws_by_time(&self) -> bool {
        !self.modes().draws_by_count
    }
}

impl Schedule {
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

        let mut named = Vec::new();
        for (index, entry) in self.faults.iter().enumerate() {
            let mut nodes = entry.effects.iter().filter_map(Effect::node);
            if let Some(node) = nodes.find(|node| plan.spares(&entry.fault, *node)) {
                let problem = format!(
                    "the fault targets {}, which is spared; remove the fault, or do not spare that node",
                    self.nodes[node]
                );
                return Err(ScheduleError::at("faults", index, problem));
            }
            let fault = fault_in(&plan, &entry.fault);
            named.push((
                entry.begin,
                fault.map_err(|problem| ScheduleError::at("faults", index, problem))?,
            ));
        }
        named.sort_by_cached_key(|(begin, _)| *begin);
        let named = named.into_iter().map(|(_, fault)| fault);
        // Only with this fault do drivers note what is durable.
        let power_loss = self
            .drops_unsynced()
            .then(|| Arc::new(PowerLoss) as Arc<dyn Fault>);
        let faults = plan.faults.iter().cloned().chain(named).chain(power_loss);
        plan.faults = faults.collect();
        Ok(plan)
    }
}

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

fn fault_in(plan: &Plan, name: &str) -> Result<Arc<dyn Fault>, String> {
    match plan.faults.named(name) {
        Some(fault) => Ok(fault.clone()),
        None => built_in(name).map_err(|error| {
            format!("fault {name:?} {error}; pass an aimed or custom fault to `Test::nemesis`")
        }),
    }
}

/// The beginning or the end of a fault.
struct Due {
    at: Duration,
    fault: Arc<dyn Fault>,
    /// `None` for the end.
    strike: Option<Strike>,
}

/// The faults that a replay has yet to begin or end.
pub(super) struct Replay {
    strikes: VecDeque<Due>,
    /// For each active built-in fault, the effects that undo it. A custom fault may leave its effects on purpose.
    undo: BTreeMap<String, Vec<Effect>>,
}

impl Replay {
    /// Returns `None` unless the plan has a schedule.
    pub(super) fn new(plan: &Plan) -> Option<Replay> {
        let mut strikes = Vec::new();
        for planned in &plan.schedule.as_ref()?.faults {
            let fault = fault_in(plan, &planned.fault).expect(CHECKED);
            let strike = Strike {
                value: planned.value.clone(),
                effects: planned.effects.clone(),
                done: None,
            };
            let due = |at, strike| Due {
                at,
                fault: fault.clone(),
                strike,
            };
            strikes.push(due(planned.begin, Some(strike)));
            strikes.extend(planned.end.map(|end| due(end, None)));
        }
        strikes.sort_by_cached_key(|due| due.at);
        Some(Replay {
            strikes: strikes.into(),
            undo: BTreeMap::new(),
        })
    }

    pub(super) fn next(&self) -> Option<Duration> {
        self.strikes.front().map(|due| due.at)
    }

    pub(super) fn strike(&mut self, plan: &Plan) -> NemesisOp {
        let next = self.strikes.pop_front();
        let Due { fault, strike, .. } =
            next.expect("no operation is due after the end of the schedule");
        let Some(strike) = strike else {
            let end = self.end(fault, plan);
            self.undo.remove(end.fault.name());
            return end;
        };
        let is_own = |own: Arc<dyn Fault>| (*own).type_id() == (*fault).type_id();
        if fault.is_offered() || built_in(fault.name()).is_ok_and(is_own) {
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
