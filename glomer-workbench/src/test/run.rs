//! Runs a test once for each seed, and shrinks the first run that fails.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{env, thread};

use glomer_runtime::Init;
use glomer_runtime::sim::{Invariant, Program, StateBudget, find_seed, state_budget};

use super::results::without_backtraces;
use super::search_cache::SearchCache;
use super::{Test, Tested, Tests};
use crate::checker::txn::lacks_dependencies;
use crate::drivers::node_records::NodeRecords;
use crate::drivers::{self, SearchSettings, in_process};
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::faults::{Faults, MessageChange};
use crate::history::OpType;
use crate::outcome::difference;
use crate::outcome::failure_kind::FailureKind;
use crate::outcome::inconclusive::Inconclusive;
use crate::outcome::shrink::replays::{Purpose, Replays};
use crate::outcome::shrink::{Limits, Shrunk};
use crate::verdict::{Validity, merge_validity, without_numbers};

/// Returns the program of the node with a given number.
pub(super) type Programs<'a> = dyn Fn(usize) -> Program + Sync + 'a;

/// Environment variable that turns the shrinking of failed runs off.
const SHRINK_VARIABLE: &str = "GLOMER_SHRINK";

/// A failed run is not shrunk if it takes longer than this, in real time.
const SLOW: Duration = Duration::from_secs(10);

/// The problem of a run whose repetition had another history.
const NOT_REPEATABLE: &str = "a second run with this seed had a different history, so the \
    nodes are not deterministic; look for clocks, threads, and iteration over a HashMap or HashSet";

impl Test {
    /// Runs nodes whose handlers have the state type `S`. The state starts with its default value.
    #[track_caller]
    pub fn run<S: Default + 'static>(self) -> Tests {
        self.run_programs(|_| Program::of::<S>())
    }

    /// Runs nodes like [`run`](Test::run), with a state made from the `init` message.
    #[track_caller]
    pub fn run_with<S: 'static>(self, make: fn(&Init) -> S) -> Tests {
        self.run_programs(|_| Program::with(make))
    }

    /// Runs nodes like [`run`](Test::run), whose state types may differ. `program` returns the
    /// program of the node with a given number.
    ///
    /// # Panics
    /// If the workload cannot run with these options.
    #[track_caller]
    pub fn run_programs(self, program: impl Fn(usize) -> Program + Sync) -> Tests {
        self.prepare_and_run(&program)
    }

    #[track_caller]
    fn prepare_and_run(mut self, program: &Programs<'_>) -> Tests {
        let setting = &mut self.plan.setting;
        let workload = self.plan.workload.clone();
        let nodes = setting.nodes.len();
        setting.concurrency = self.concurrency.unwrap_or(nodes);
        if self.concurrency.is_none() && workload.can_run(setting).is_err() {
            setting.concurrency = 2 * nodes;
        }
        if let Err(error) = workload.can_run(setting) {
            panic!("{workload} cannot run with this setting: {error}");
        }
        let scheduled = self.schedule.as_ref().map(|schedule| &schedule.nodes);
        let changes = MessageChange::of_test(scheduled.unwrap_or(&self.plan.setting.nodes));
        if let Some(schedule) = self.schedule.clone() {
            let schedule = changes
                .iter()
                .fold(Schedule::clone(&schedule), Schedule::with_message);
            let schedule = Arc::new(schedule);
            let recorded = SearchSettings::recorded_latency(&schedule);
            if let Some(latency) = recorded.filter(|_| !self.given.latency) {
                self = self.latency(latency);
            }
            self.plan = match schedule.plan(&self.plan) {
                Ok(plan) => plan,
                Err(error) => panic!("invalid schedule: {error}"),
            };
            if self.seeds.is_none() {
                self.seeds = Some(vec![self.plan.seed]);
            }
        }
        if self.schedule.is_none() {
            self.changes = changes;
        }
        if self.deviations.is_some() {
            self.concurrency = Some(self.plan.setting.concurrency);
            self.plan.faults = Faults::none();
            let seed = self.seeds.as_ref().and_then(|seeds| seeds.first());
            return self.explore(program, seed.copied().unwrap_or(0));
        }
        let seeds = self.seeds.take();
        self.search(seeds.unwrap_or_else(|| (0..100).collect()), program)
    }

    /// Runs seeds until one fails.
    #[track_caller]
    fn search(&self, seeds: Vec<u64>, program: &Programs<'_>) -> Tests {
        let run = |seed| self.run_plan(self.plan_of(seed), program, None);
        let verdicts = Mutex::new(Vec::new());
        let refused = find_seed(seeds, |seed| {
            let tested = run(seed);
            let mut verdicts = verdicts.lock().unwrap_or_else(PoisonError::into_inner);
            verdicts.push((seed, tested.validity(), tested.inconclusive));
            let is_tolerated = self.tolerate_unknown && tested.validity() == Validity::Unknown;
            (tested.has_failed() && !is_tolerated).then_some(tested)
        });
        let verdicts = verdicts
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner);
        let mut count = BTreeMap::new();
        for (_, validity, _) in &verdicts {
            *count.entry(*validity).or_insert(0) += 1;
        }
        let first_with = |why: Inconclusive| {
            let found = verdicts.iter().filter(|(.., found)| *found == Some(why));
            found.map(|(seed, ..)| *seed).min()
        };
        let mut refused = refused.map(|(_, tested)| tested);
        // A node that never has data would otherwise fail without an explanation.
        if refused.is_none() && !self.tolerate_unknown && !count.contains_key(&Validity::True) {
            refused = first_with(Inconclusive::NoData).map(run);
        }
        let smallest = refused
            .as_mut()
            .and_then(|refused| self.examine(refused, program));
        Tests {
            name: self.plan.workload.name(),
            count,
            lacked_dependencies: first_with(Inconclusive::NoDependencies).is_some(),
            deviations: None,
            refused: refused.map(Box::new),
            smallest: smallest.map(Box::new),
        }
    }

    /// Repeats a failed run for its page, and returns the smallest run that fails in the same way.
    pub(super) fn examine(
        &self,
        tested: &mut Tested,
        program: &Programs<'_>,
    ) -> Option<Shrunk<Tested>> {
        let began = Instant::now();
        let again = self.run_plan(tested.plan.clone(), program, Some(state_budget()));
        let took = began.elapsed();
        if tested.run.history != again.run.history {
            let difference = difference::between(&tested.run, &again.run).unwrap_or_default();
            tested
                .objections
                .push(format!("{NOT_REPEATABLE}. {difference}"));
            return None;
        }
        tested.records = again.records;
        if tested.validity() != Validity::False || self.shrink_turns == 0 || !allows_shrinking() {
            return None;
        }
        if took >= SLOW {
            tested.objections.push(format!(
                "this run takes {took:.0?} of real time, too long for shrinking; check whether \
                 its handlers block"
            ));
            return None;
        }
        let run = |plan, purpose| {
            let states = (purpose == Purpose::Page).then_some(StateBudget::FULL);
            Ok(self.run_plan(plan, program, states))
        };
        let replays = Replays {
            whole: tested,
            run: &run,
        };
        let mut found = self.smallest(&replays)?;
        if let Ok(Some(saving)) = replays.saving_change(&found) {
            saving.explain(&mut found.outcome.results);
        }
        Some(found)
    }

    /// Returns the plan of a run. Its seed draws what the test does not set.
    pub(super) fn plan_of(&self, seed: u64) -> Plan {
        let mut plan = Plan {
            seed,
            ..self.plan.clone()
        };
        if self.schedule.is_some() {
            return plan;
        }
        let drawn = SearchSettings::of(seed, plan.time_limit);
        if self.concurrency.is_none() {
            let mut setting = plan.setting.clone();
            setting.concurrency = drawn.clients_per_node(&plan.workload) * setting.nodes.len();
            if plan.workload.can_run(&setting).is_ok() {
                plan.setting = setting;
            }
        }
        if !self.given.rate {
            plan.interval = Some(Duration::from_secs_f64(1.0 / drawn.rate));
        }
        if !self.given.latency {
            plan.latency = drawn.latency();
            plan.setting.latency = plan.latency.mean();
        }
        if !self.given.nemesis_interval {
            plan.nemesis_interval = Duration::from_secs_f64(drawn.nemesis_interval);
        }
        plan.keeps_majority = drawn.keeps_majority;
        plan.faults = drawn.faults(&plan.faults);
        plan
    }

    /// Shrinks a run, unless an earlier run of this test has.
    fn smallest(&self, replays: &Replays<'_>) -> Option<Shrunk<Tested>> {
        let (whole, kind) = (
            &replays.whole.run.schedule,
            replays.whole.failure_kinds.first()?,
        );
        let cache = SearchCache::of_test(self.plan.workload.name(), whole, kind.words());
        if let Some(cached) = cache.as_ref().and_then(SearchCache::get)
            && let Ok(Some(found)) = replays.remembered(cached.schedule?, cached.is_smallest)
        {
            return Some(found);
        }
        let limits = Limits {
            turns: self.shrink_turns,
            threads: thread::available_parallelism().map_or(1, NonZero::get),
        };
        let found = replays.smallest(limits, &|| false).ok()?;
        if let Some(cache) = cache {
            let smallest = found.as_ref();
            let is_smallest = smallest.is_some_and(|found| found.is_smallest);
            cache.store(smallest.map(|found| &found.schedule), is_smallest);
        }
        found
    }

    /// Runs a plan and checks the result. With a budget for `states`, records the nodes for a page.
    fn run_plan(&self, plan: Plan, program: &Programs<'_>, states: Option<StateBudget>) -> Tested {
        self.run_plan_with(plan, program, Vec::new(), states)
    }

    /// Does the same with additional invariants.
    pub(super) fn run_plan_with(
        &self,
        plan: Plan,
        program: &Programs<'_>,
        more: Vec<Invariant>,
        states: Option<StateBudget>,
    ) -> Tested {
        let seed = plan.seed;
        let turn_latency = self.turn_latency;
        let turn_latency =
            turn_latency.unwrap_or_else(|| drivers::turn_latency(plan.workload.name(), seed));
        let invariants = self.invariants.iter().map(|new| new());
        let invariants = invariants.chain(more).collect();
        let arguments = match &plan.schedule {
            Some(schedule) => schedule.arguments.clone(),
            None if self.given.latency => Vec::new(),
            None => SearchSettings::of(seed, plan.time_limit).words(),
        };
        let changes = match &plan.schedule {
            Some(_) => Vec::new(),
            None => self.changes.clone(),
        };
        let states = states.filter(|_| cfg!(feature = "command"));
        let mut records = states.and_then(|_| NodeRecords::new(&plan.setting.nodes));
        let recorded = records.as_mut().zip(states);
        let mut run = in_process::run_with(
            plan.clone(),
            turn_latency,
            program,
            changes,
            invariants,
            recorded,
        );
        run.schedule.arguments = arguments;
        let mut tested = Tested::check(plan, run, self.availability);
        tested.records = records;
        tested.excuse();
        self.weaken_missing_results(&mut tested);
        self.add_objections(&mut tested);
        tested
    }

    /// Makes a run unknown if its only failure is a function that never succeeded, which Maelstrom calls
    /// invalid.
    fn weaken_missing_results(&self, tested: &mut Tested) {
        let Tested {
            run,
            results,
            expected,
            ..
        } = &*tested;
        if run
            .problem
            .as_ref()
            .is_some_and(|problem| problem.is_violation())
        {
            return;
        }
        let checked = &results.checked;
        let stats = match self.deviations {
            // The few operations of such a run need not include all functions.
            Some(_) => Validity::True,
            None => checked.stats.validity().min(Validity::Unknown),
        };
        let nothing = !run.history.client_ops().any(|op| op.kind == OpType::Ok);
        let workload = if nothing || lacks_dependencies(&checked.workload) {
            Validity::Unknown
        } else {
            checked.workload.validity()
        };
        let validity = merge_validity([
            checked.exceptions.validity(),
            checked.availability.validity(),
            stats,
            workload,
        ]);
        tested.failure_kinds = FailureKind::all(run, results, expected, Validity::False, |part| {
            part != "stats"
        });
        tested.set_validity(validity);
        if nothing {
            let text = "no operation succeeded, so the run shows nothing";
            tested.objections.push(text.to_owned());
        }
    }

    /// Adds the problem that ended the run, the errors of nodes, and the failed checks of the test.
    fn add_objections(&self, tested: &mut Tested) {
        if let Some(problem) = &tested.run.problem {
            tested.object(Validity::Unknown, problem.to_string());
        }
        if tested.run.node_errors.total() > 0 && !self.tolerate_panics {
            // Compare the causes alone: another run may have them on other nodes and in other
            // numbers.
            let causes = tested.run.node_errors.causes.iter();
            let causes = causes.map(|cause| FailureKind::new(&cause.cause));
            tested.failure_kinds.extend(causes);
            let errors = without_backtraces(&tested.run.node_errors.to_string());
            let text = format!("{errors}\n(to accept errors of nodes, call `.tolerate_panics()`)");
            tested.object(Validity::False, text);
        }
        for check in &self.checks {
            if let Err(payload) = panic::catch_unwind(AssertUnwindSafe(|| check(tested))) {
                let text = payload.downcast_ref::<String>().map(String::as_str);
                let text = text.or(payload.downcast_ref::<&str>().copied());
                let text = text.unwrap_or("a check of the test panicked").to_owned();
                tested
                    .failure_kinds
                    .push(FailureKind::new(without_numbers(&text)));
                tested.object(Validity::False, text);
            }
        }
    }
}

/// Returns whether the environment allows shrinking.
fn allows_shrinking() -> bool {
    let value = env::var(SHRINK_VARIABLE);
    !matches!(value.as_deref(), Ok("0" | "false" | "no" | "off"))
}
