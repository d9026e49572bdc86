//! Runs the nodes of a test in this process.

use std::convert::Infallible;
use std::num::NonZero;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{env, io, thread};

use glomer_engine::faults::MessageChange;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::ScheduleExt;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::{Run, in_process};
use glomer_engine::workloads::Asks;
use glomer_runtime::internal::{StateBudget, state_budget};
use glomer_runtime::sim::{Program, catch_failure};

use super::paths::path_for_test;
use super::status::Status;
use super::{NewInvariant, Test, Tested};
use crate::case::Case;
use crate::checks::FailedCheck;
use crate::checks::finding::Finding;
use crate::environment;
use crate::search::difference::{self, causes};
use crate::search::shrink::{Headway, Limits, TURNS_IN_PROCESS};
use crate::search::{Nodes, Purpose, confirmation};

/// Environment variable that turns the shrinking of failed runs off.
const SHRINK_VARIABLE: &str = "GLOMER_SHRINK";

/// A failed run is not shrunk if it takes longer than this, in real time.
const SLOW: Duration = Duration::from_secs(10);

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
    /// Whether the failed run took too long for shrinking.
    pub(super) is_slow: AtomicBool,
    pub(super) status: Status,
}

impl Nodes for InProcess<'_> {
    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested> {
        Ok(match purpose {
            Purpose::Search(_) => self.confirmed(case, plan, None),
            Purpose::Page => self.judged(case, plan, Some(StateBudget::FULL)),
            Purpose::Verdict(_) | Purpose::Experiment => self.judged(case, plan, None),
        })
    }

    fn repeat(&self, tested: Tested, _: usize) -> Tested {
        if tested.has_failed() {
            return self.repeat_for_page(tested);
        }
        // Invariants may count the runs that they see.
        let again = || self.record(&tested.case, &tested.plan, &[], None).0;
        let second = again();
        let mut difference = difference::between(&tested.run, &second);
        // Each hash table of an invariant changes the keys of the tables that nodes create later.
        if difference.is_some()
            && cfg!(feature = "seeded-hashes")
            && !self.test.invariants.is_empty()
        {
            difference = difference::between(&second, &again());
        }
        match difference {
            Some(difference) => {
                let why = difference::in_order_of_items(&tested.run, &second);
                tested.unrepeatable(why.unwrap_or_else(|| format!("{}. {difference}", causes())))
            }
            None => tested,
        }
    }

    fn limits(&self) -> Option<Limits> {
        let is_off = matches!(
            env::var(SHRINK_VARIABLE).as_deref(),
            Ok("0" | "false" | "no" | "off")
        );
        let limits = Limits::within(self.test.shrink_limit, TURNS_IN_PROCESS, cores());
        (limits.turns > 0 && !is_off && !self.is_slow.load(Ordering::Relaxed)).then_some(limits)
    }

    fn given(&self) -> Option<Case> {
        let (case, _) = self.test.whole_case().ok()?;
        (case.schedule.is_none() && self.test.deviations.is_none()).then_some(case)
    }

    fn announce(&self, tested: &Tested) {
        if let Some(failure) = tested.announcement() {
            self.status.announce(&failure);
        }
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
        let (run, records, _) = self.record(&case, &plan, &self.test.invariants, states);
        self.judge(case, plan, run, records)
    }

    /// Like `judged`, with a [confirmation] if the run needs one.
    pub(super) fn confirmed(&self, case: Case, plan: Plan, states: Option<StateBudget>) -> Tested {
        let first = self.judged(case, plan, states);
        if !self.changes.is_empty() || !confirmation::is_needed(&first, || false) {
            return first;
        }
        let Ok(outcome) = confirmation::repeat::<Infallible>(&first, |plan| {
            let (run, records, _) = self.record(&first.case, &plan, &self.test.invariants, states);
            Ok(confirmation::has_ended(&run)
                .then(|| self.judge(first.case.clone(), plan, run, records)))
        });
        outcome.conclude(first)
    }

    fn judge(&self, case: Case, plan: Plan, run: Run, records: Option<NodeRecords>) -> Tested {
        let mut tested = Tested::of(case, plan, run);
        tested.records = records;
        self.apply_checks(tested)
    }

    /// Returns a run, the records of its nodes, and its duration in real time.
    fn record(
        &self,
        case: &Case,
        plan: &Plan,
        invariants: &[NewInvariant],
        states: Option<StateBudget>,
    ) -> (Run, Option<NodeRecords>, Duration) {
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
                states.is_some() && took < SLOW && self.limits().is_some(),
            );
            run
        });
        run.schedule.set_command(case.to_record(plan).options());
        if self
            .test
            .case
            .disk_latency
            .is_some_and(|latency| !latency.mean().is_zero())
        {
            run.impact.add_disk_latency();
        }
        (run, records, took)
    }

    /// Repeats a failed run, to record the logs, states and timers of its nodes.
    fn repeat_for_page(&self, mut tested: Tested) -> Tested {
        let (again, records, took) = self.record(
            &tested.case,
            &tested.plan,
            &self.test.invariants,
            Some(state_budget()),
        );
        if took >= SLOW && self.limits().is_some() {
            let note = self.explain_slowness(&tested, took);
            tested = tested.noting(note);
        }
        if tested.run.entries().ne(again.entries()) {
            let why = difference::in_order_of_items(&tested.run, &again).unwrap_or_else(|| {
                let difference = difference::between(&tested.run, &again).unwrap_or_default();
                format!("{}. {difference}", causes())
            });
            let note = format!(
                "a second run with this seed had a different history, so the nodes are not deterministic; {why}"
            );
            return tested.unrepeatable(why).noting(note);
        }
        tested.records = records;
        tested.amended(|run, _| {
            if run.explains_itself() && again.explains_itself() {
                run.problem = again.problem;
                run.unsettled = again.unsettled;
            }
            run.journal = again.journal;
        })
    }

    /// Finds out whether the checker or the nodes make a failed run slow. Turns shrinking off, unless it can do
    /// without the slow part.
    fn explain_slowness(&self, tested: &Tested, took: Duration) -> String {
        let mut plan = tested.plan.clone();
        plan.setting.skips_checker = true;
        if !tested.run.epilogue.has_probed && plan.setting.asks == Asks::Probes {
            plan.setting.asks = Asks::Reads;
        }
        let invariants = &self.test.invariants;
        let states = Some(state_budget());
        let (_, _, unchecked) = self.record(&tested.case, &plan, invariants, states);
        let checking = took.saturating_sub(unchecked);
        let checker = format!(
            "the checker of {} takes {checking:.0?} of real time for this run",
            plan.workload
        );
        let can_skip = tested.failure().is_some_and(Finding::outranks_checker);
        if can_skip && unchecked < SLOW && checking > unchecked {
            return format!("{checker}, so shrinking does without it");
        }
        self.is_slow.store(true, Ordering::Relaxed);
        if checking > unchecked {
            format!(
                "{checker}, too long for shrinking; it is faster with fewer concurrent and indeterminate operations"
            )
        } else {
            format!(
                "this run takes {took:.0?} of real time, too long for shrinking; check whether its handlers block"
            )
        }
    }

    /// Applies the checks of [`Test::judge`], which see the run with the verdict of all other checks.
    fn apply_checks(&self, mut tested: Tested) -> Tested {
        let run = &mut tested.run;
        let main_phase_len = run.history.0.len();
        if tested.plan.setting.requires_progress {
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
