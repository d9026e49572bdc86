//! Runs the nodes of a test in this process.

use std::num::NonZero;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use std::{env, io, thread};

use glomer_engine::faults::MessageChange;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::{Run, in_process};
use glomer_runtime::internal::{StateBudget, state_budget};
use glomer_runtime::sim::{Program, catch_failure};

use super::paths::path_for_test;
use super::status::Status;
use super::{NewInvariant, Test, Tested};
use crate::case::Case;
use crate::checks::FailedCheck;
use crate::environment;
use crate::search::repetition::SLOW;
use crate::search::shrink::{Headway, Limits};
use crate::search::{Detail, Hosting, Nodes, Purpose, Recording, confirmation};

/// Environment variable that turns the shrinking of failed runs off.
const SHRINK_VARIABLE: &str = "GLOMER_SHRINK";

/// Folder of the smallest runs of earlier tests, beside the programs that Cargo built.
const CACHE: &str = "glomer-smallest";

/// The programs of the nodes of one run.
pub(crate) trait Programs {
    fn for_node(&self, number: usize) -> Program;

    /// Adds to a run what only its programs know about a failure. `shrinks` says whether experiments are worth
    /// their time.
    fn explain(&self, _: &mut Run, _shrinks: bool) {}
}

impl<F: Fn(usize) -> Program> Programs for F {
    fn for_node(&self, number: usize) -> Program {
        self(number)
    }
}

pub(super) type NewPrograms<'a> = &'a (dyn Fn() -> Box<dyn Programs + 'a> + Sync);

/// The nodes of a test.
pub(super) struct InProcess<'a> {
    pub(super) test: &'a Test,
    pub(super) programs: NewPrograms<'a>,
    /// Changes to single messages of runs that replay no schedule.
    pub(super) changes: Vec<MessageChange>,
    pub(super) status: Status,
}

impl Nodes for InProcess<'_> {
    fn host(&self, _: &Tested) -> Hosting {
        Hosting::InProcess
    }

    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested> {
        let states = match purpose {
            Purpose::Search { with_states, .. } => with_states.then(state_budget),
            Purpose::Page => Some(StateBudget::FULL),
            Purpose::Verdict(_) | Purpose::Experiment => None,
        };
        Ok(self.judged(case, plan, states))
    }

    fn repeat(&self, case: &Case, plan: Plan, _: usize, detail: Detail) -> io::Result<Recording> {
        let invariants = &self.test.invariants;
        Ok(match detail {
            Detail::Messages => self.record(case, &plan, &[], None),
            Detail::Checks => self.record(case, &plan, invariants, None),
            Detail::States => self.record(case, &plan, invariants, Some(state_budget())),
        })
    }

    fn judge(&self, case: Case, plan: Plan, recording: Recording) -> Tested {
        let mut tested = Tested::of(case, plan, recording.run);
        tested.records = recording.records;
        self.apply_checks(tested)
    }

    fn needs_confirmation(&self, tested: &Tested) -> bool {
        self.changes.is_empty() && confirmation::is_needed(tested, || false)
    }

    fn limits(&self, host: Hosting) -> Option<Limits> {
        let is_off = matches!(
            env::var(SHRINK_VARIABLE).as_deref(),
            Ok("0" | "false" | "no" | "off")
        );
        let limits = Limits::within(self.test.shrink_limit, host, cores());
        (limits.work > 0 && !is_off).then_some(limits)
    }

    fn given(&self) -> Option<Case> {
        let (case, _) = self.test.whole_case().ok()?;
        (case.schedule.is_none() && self.test.deviations.is_none()).then_some(case)
    }

    fn announce(&self, tested: &Tested) {
        self.status.print(&tested.announcement());
    }

    fn show(&self, headway: Headway) {
        self.status.show(headway);
    }

    fn cache(&self) -> Option<PathBuf> {
        let mut file = path_for_test(CACHE)?.into_os_string();
        file.push(format!(".{}.json", self.test.workload));
        Some(file.into())
    }
}

impl InProcess<'_> {
    /// Runs a plan and judges the run. With a budget for `states`, records the nodes for a page.
    pub(super) fn judged(&self, case: Case, plan: Plan, states: Option<StateBudget>) -> Tested {
        let recording = self.record(&case, &plan, &self.test.invariants, states);
        self.judge(case, plan, recording)
    }

    fn record(
        &self,
        case: &Case,
        plan: &Plan,
        invariants: &[NewInvariant],
        states: Option<StateBudget>,
    ) -> Recording {
        let changes = plan.schedule.is_none().then(|| self.changes.clone());
        let mut records = states.and_then(|_| NodeRecords::new(&plan.setting.nodes));
        let recorded = records.as_mut().zip(states);
        let began = Instant::now();
        let mut took = Duration::ZERO;
        let mut run = environment::around(plan.seed, recorded.is_some(), || {
            let programs = (self.programs)();
            let mut run = in_process::run_observed(
                plan.clone(),
                case.turn_latency_of(plan).unwrap_or_default(),
                &|node| programs.for_node(node),
                changes.unwrap_or_default(),
                invariants.iter().map(|new| new()).collect(),
                recorded,
                &|observation| self.status.observe(plan.seed, observation),
            );
            took = began.elapsed();
            programs.explain(
                &mut run,
                states.is_some() && took < SLOW && self.limits(Hosting::InProcess).is_some(),
            );
            run
        });
        run.schedule.settings = case.schedule_settings(plan);
        if self
            .test
            .case
            .disk_latency
            .is_some_and(|latency| !latency.mean().is_zero())
        {
            run.impact.add_disk_latency();
        }
        Recording {
            run,
            records,
            logs: None,
            took,
        }
    }

    /// Applies the checks of [`Test::judge`], which see the run with the verdict of all other checks.
    fn apply_checks(&self, mut tested: Tested) -> Tested {
        let run = &mut tested.run;
        let main_phase_len = run.history.0.len();
        if tested.plan.setting.requires_every_node {
            run.history.0.append(&mut run.epilogue.history.0);
        }
        let failed = self.test.checks.iter().filter_map(|check| {
            let (text, place) = catch_failure(|| check(&tested)).err()?;
            let place = Some(place);
            Some(FailedCheck { text, place })
        });
        let failed: Vec<FailedCheck> = failed.collect();
        let run = &mut tested.run;
        run.epilogue
            .history
            .0
            .extend(run.history.0.drain(main_phase_len..));
        if failed.is_empty() {
            tested
        } else {
            tested.amended(|_, remarks| remarks.failed_checks = failed)
        }
    }
}

pub(super) fn cores() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}
