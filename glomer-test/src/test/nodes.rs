//! Runs the nodes of a test in this process.

use std::io;
use std::time::{Duration, Instant};

use glomer_engine::faults::MessageChange;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::TestCheck;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::{Run, in_process};
use glomer_runtime::internal::{StateBudget, state_budget};
use glomer_runtime::sim::{Program, catch_failure};

use super::paths::path_for_test;
use super::status::Status;
use super::{Test, Tested, variables};
use crate::case::Case;
use crate::checks::FailedCheck;
use crate::checks::finding::Finding;
use crate::environment;
use crate::inquiry::repetition::SLOW;
use crate::inquiry::{Detail, Hosting, Inquiry, Lab, Nodes, Purpose};
use crate::judge::Trial;
use crate::judge::recording::{Logs, Recording};
use crate::report::Report;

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
    fn hosting(&self, _: &Trial) -> Hosting {
        Hosting::InProcess
    }

    fn run(&self, case: &Case, plan: Plan, purpose: Purpose<'_>) -> io::Result<Recording> {
        let (invariants, states) = match (purpose, purpose.detail()) {
            (Purpose::Page, _) => (&*self.test.invariants, Some(StateBudget::FULL)),
            (_, Detail::States) => (&*self.test.invariants, Some(state_budget())),
            (_, Detail::Checks) => (&*self.test.invariants, None),
            (_, Detail::Messages) => (&[][..], None),
        };
        let changes = plan.schedule.is_none().then(|| self.changes.clone());
        let mut records = states.and_then(|_| NodeRecords::new(&plan.setting.nodes));
        let recorded = records.as_mut().zip(states);
        let began = Instant::now();
        let mut took = Duration::ZERO;
        let mut run = environment::around(plan.seed, recorded.is_some(), || {
            let programs = (self.programs)();
            let mut run = in_process::run_observed(
                plan.clone(),
                case.turn_latency_of(&plan).unwrap_or_default(),
                &|node| programs.for_node(node),
                changes.unwrap_or_default(),
                invariants.iter().map(|new| new()).collect(),
                recorded,
                &|observation| self.status.observe(plan.seed, observation),
            );
            took = began.elapsed();
            programs.explain(
                &mut run,
                states.is_some() && took < SLOW && self.test.shrinking().is_some(),
            );
            run
        });
        run.schedule.settings = case.schedule_settings(&plan);
        run.schedule.failed_check = failed_check(&run);
        if self
            .test
            .case
            .disk_latency
            .is_some_and(|latency| !latency.mean().is_zero())
        {
            run.impact.add_disk_latency();
        }
        let logs = Logs {
            has_states: states.is_some(),
            records,
            folder: None,
        };
        Ok(Recording {
            plan,
            run,
            logs,
            took,
            original: None,
        })
    }
}

impl InProcess<'_> {
    /// Returns the lab of a search with these nodes. `check` applies the [checks](Test::apply_checks) of the test.
    pub(super) fn lab<'a>(
        &'a self,
        case: &Case,
        threads: usize,
        check: &'a (dyn Fn(Trial) -> Trial + Sync),
    ) -> Lab<'a> {
        let test = self.test;
        let is_drawn = case.schedule.is_none() && test.deviations.is_none();
        Lab {
            check,
            changes_messages: !self.changes.is_empty(),
            given: is_drawn.then(|| case.clone()),
            shrink_limit: test.shrinking(),
            threads,
            cache: path_for_test(CACHE).map(|file| {
                let mut file = file.into_os_string();
                file.push(format!(".{}.json", test.workload));
                file.into()
            }),
            ..Lab::new(self)
        }
    }
}

impl Test {
    /// Returns the limit of shrinking, unless that is turned off.
    fn shrinking(&self) -> Option<Duration> {
        (variables::shrinks() && !self.shrink_limit.is_zero()).then_some(self.shrink_limit)
    }

    /// Applies the checks of [`Test::judge`], which see the run with the verdict of all other checks.
    pub(super) fn apply_checks(&self, trial: Trial) -> Trial {
        if self.checks.is_empty() {
            return trial;
        }
        let has_probes = trial.plan.setting.requires_every_node;
        let mut tested = Tested::new(Report::new(Inquiry::new(trial)));
        let run = &mut tested.run;
        let main_phase_len = run.history.0.len();
        if has_probes {
            run.history.0.append(&mut run.epilogue.history.0);
        }

        let failed = self.checks.iter().filter_map(|check| {
            let (text, place) = catch_failure(|| check(&tested)).err()?;
            let place = Some(place);
            Some(Finding::FailedCheck(FailedCheck {
                text,
                place,
                slowest: None,
            }))
        });
        let failed: Vec<Finding> = failed.collect();

        let mut trial = tested.into_report().inquiry.trial;
        let probes = trial.run.history.0.drain(main_phase_len..);
        trial.run.epilogue.history.0.extend(probes);
        // A judge also sees a run that has failed already, and may only object to that failure.
        if !failed.is_empty() && !trial.has_failed() {
            trial.run.schedule.failed_check = Some(TestCheck::Judge);
        }
        trial.with_findings(failed)
    }
}

/// Returns the user's check of the states that a run has failed. The checks of replicas are Glomer's own.
fn failed_check(run: &Run) -> Option<TestCheck> {
    if run.explains_itself() {
        return None;
    }
    let always = run.violation.as_ref().map(|_| TestCheck::Always);
    always.or(run.unsettled.as_ref().map(|_| TestCheck::Eventually))
}
