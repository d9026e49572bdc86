//! Runs a test once for each seed, and shrinks the first run that fails.

use std::convert::Infallible;
use std::num::NonZero;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};
use std::{env, thread};

use glomer_runtime::Init;
use glomer_runtime::internal::{StateBudget, chosen_seed, state_budget};
use glomer_runtime::sim::{Program, catch_failure};

use super::search_cache::SearchCache;
use super::{Test, Tested, Tests};
use crate::drivers::node_records::NodeRecords;
use crate::drivers::{self, SearchSettings, in_process};
use crate::engine::problem::Problem;
use crate::faults::MessageChange;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::internal::{ProgramExt, ScheduleExt};
use crate::outcome::checks::FailedCheck;
use crate::outcome::difference;
use crate::outcome::draw::{draw, fit_clients};
use crate::outcome::finding::Kind;
use crate::outcome::ignored_options::ignored_options;
use crate::outcome::incident::without_backtraces;
use crate::outcome::rules::{ErrorRule, Role, Rules};
use crate::outcome::search::{Step, Threads, search};
use crate::outcome::shrink::replays::{Purpose, Replays};
use crate::outcome::shrink::{Limits, NotShrunk, Shrunk};
use crate::outcome::summary::Summary;
use crate::surroundings;
use crate::verdict::Validity;

/// Returns the program of the node with a given number.
pub(super) type Programs<'a> = dyn Fn(usize) -> Program + Sync + 'a;

/// Environment variable that turns the shrinking of failed runs off.
const SHRINK_VARIABLE: &str = "GLOMER_SHRINK";

/// A failed run is not shrunk if it takes longer than this, in real time.
const SLOW: Duration = Duration::from_secs(10);

/// The problem of a run whose repetition had another history.
const NOT_REPEATABLE: &str = "a second run with this seed had a different history, so the \
    nodes are not deterministic";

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
    pub fn run_programs(mut self, program: impl Fn(usize) -> Program + Sync) -> Tests {
        let nodes = self
            .schedule
            .as_ref()
            .map_or(&self.plan.setting.nodes, |it| &it.nodes);
        let programs = (0..nodes.len()).map(&program);
        let mut warnings = Program::stateless_functions(programs);
        let recorded = self
            .schedule
            .as_deref()
            .and_then(SearchSettings::recorded_latency);
        if let Some(latency) = recorded.filter(|_| !self.sets_latency()) {
            self = self.latency(latency);
        }
        // The latency of a swarm is only the limit of what the recorded seed drew.
        let is_limit: bool = self.gives("swarm") && self.gives("latency");
        let schedule = self.schedule.as_deref().filter(|_| is_limit);
        if let Some(schedule) = schedule.filter(|it| !it.command().is_empty()) {
            // The options of a run omit a latency of 0.
            let latency = SearchSettings::any_recorded_latency(schedule).unwrap_or_default();
            self = self.latency(latency);
        }
        warnings.extend(ignored_options(
            &self.plan,
            self.schedule.as_deref(),
            |option| self.gives(option),
            |option| format!("`{}`", option.replace('-', "_")),
        ));
        warnings.append(&mut self.replaced);
        let mut tests = self.prepare_and_run(&program);
        tests.warnings.splice(0..0, warnings);
        tests
    }

    #[track_caller]
    fn prepare_and_run(mut self, program: &Programs<'_>) -> Tests {
        let gives_clients = self.gives("concurrency");
        let (workload, setting) = (&self.plan.workload, &mut self.plan.setting);
        if !gives_clients {
            setting.concurrency = setting.nodes.len();
            fit_clients(workload, setting, 1);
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
        if let Some(deviations) = self.deviations {
            return self.explore(deviations, program);
        }
        let seeds = self.seeds.take();
        self.search(seeds.unwrap_or_else(|| (0..100).collect()), program)
    }

    /// Runs seeds until one fails.
    #[track_caller]
    fn search(&self, seeds: Vec<u64>, program: &Programs<'_>) -> Tests {
        let chosen: Option<u64> = chosen_seed();
        let summary = Mutex::new(match chosen {
            Some(_) => Summary::of_some_seeds(),
            None => Summary::allowing_unreached(&self.optional_cases).drawing(&self.plan.faults),
        });
        let locked = || summary.lock().unwrap_or_else(PoisonError::into_inner);
        let threads = chosen.map_or(Threads::New(cores()), |_| Threads::This);
        let repeated = seeds
            .first()
            .filter(|_| seeds.len() > 1 && chosen.is_none());
        // Correct nodes have runs that show nothing, and so do nodes that refuse everything.
        let others = seeds.iter().copied().filter(|seed| Some(*seed) != chosen);
        let others = others.take_while(|_| chosen.is_none() || locked().shortfall().is_some());
        let unrepeatable = OnceLock::new();
        let Ok(refused) = search(
            &summary,
            threads,
            chosen.into_iter().chain(others),
            |_, seed| {
                let tested = self.run_plan(self.plan_of(seed), program, None);
                if Some(&seed) == repeated && !self.refuses(&tested) {
                    unrepeatable.get_or_init(|| self.repeat(&tested, program));
                }
                self.step(tested)
            },
        );
        let summary: Summary = locked().clone();
        let further = chosen.filter(|_| summary.total() > 1).map(|seed| {
            format!("the run of GLOMER_SEED={seed} shows nothing, so the test went on with its other seeds")
        });
        let mut tests = self.conclude(summary, refused.map(|(_, tested)| tested), program);
        let first = further
            .into_iter()
            .chain(unrepeatable.into_inner().flatten());
        tests.warnings.splice(0..0, first);
        tests
    }

    /// Returns what a run means for the search of this test.
    pub(super) fn step(&self, tested: Tested) -> Result<Step<Tested>, Infallible> {
        Ok(match self.refuses(&tested) {
            true => Step::Last(tested),
            false => Step::Next(tested),
        })
    }

    /// Returns the results of the seeds. They may fail as a whole, although none of them did.
    fn conclude(&self, summary: Summary, refused: Option<Tested>, program: &Programs<'_>) -> Tests {
        let mut tests = Tests::new(self.plan.workload.name(), summary);
        let mut refused: Option<Tested> = refused;
        if let Some(shortfall) = tests.summary.shortfall().filter(|_| refused.is_none()) {
            if self.tolerate_unknown || tests.summary.lacked_dependencies() {
                tests.warnings.push(shortfall.text);
            } else {
                let mut tested = self.run_plan(self.plan_of(shortfall.seed), program, None);
                tested.note(format!("The test fails because {}.", shortfall.text));
                refused = Some(tested);
            }
        }
        let smallest = refused
            .as_mut()
            .and_then(|refused| self.examine(refused, program));
        Tests {
            drawn: refused
                .as_ref()
                .map(|it| self.drawn(it))
                .unwrap_or_default(),
            refused: refused.map(Box::new),
            shrunk: smallest.map(Box::new),
            ..tests
        }
    }

    /// Returns whether a run fails the test.
    pub(super) fn refuses(&self, tested: &Tested) -> bool {
        let is_tolerated = self.tolerate_unknown
            && tested.validity() == Validity::Unknown
            && !tested.has_reason(Kind::IdleInvariant);
        tested.has_failed() && !is_tolerated
    }

    /// Describes the settings that the seed of a run drew.
    fn drawn(&self, tested: &Tested) -> Vec<String> {
        let plan = &tested.plan;
        let mut drawn = match self.schedule {
            Some(_) => Vec::new(),
            None => draw(&self.plan, |it| self.gives(it), plan.seed)
                .1
                .described(),
        };
        if self.turn_latency.is_none() {
            let most = drivers::turn_latency(plan.workload.name(), plan.seed);
            drawn.push(format!("turn latency up to {} ms", most.as_millis()));
        }
        drawn.extend(tested.run.described_choices());
        drawn
    }

    /// Repeats a failed run for its page, and returns the smallest run that fails in the same way.
    /// Returns `None` if there was no search for one.
    pub(super) fn examine(
        &self,
        tested: &mut Tested,
        program: &Programs<'_>,
    ) -> Option<Result<Shrunk<Tested>, NotShrunk>> {
        let began = Instant::now();
        let again = self.run_plan(tested.plan.clone(), program, Some(state_budget()));
        let took = began.elapsed();
        if tested.run.entries().ne(again.run.entries()) {
            let difference = difference::between(&tested.run, &again.run).unwrap_or_default();
            tested.note(format!(
                "{NOT_REPEATABLE}; {}. {difference}",
                difference::CAUSES
            ));
            return None;
        }
        tested.records = again.records;
        // Only a run for a page records its timers.
        tested.run.journal = again.run.journal;
        if tested.validity() != Validity::False || self.shrink_turns == 0 || !allows_shrinking() {
            return None;
        }
        if took >= SLOW {
            tested.note(format!(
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
        let (limits, began) = (Limits::of_turns(self.shrink_turns, cores()), Instant::now());
        let mut found = self.smallest(&replays, limits)?;
        if let Ok(found) = &mut found
            && let Ok(Some(saving)) = replays.saving_change(found, (limits, began), &|| false)
        {
            saving.explain(&mut found.outcome.results);
        }
        Some(found)
    }

    /// Returns the plan of a run. Its seed draws what the test does not set.
    pub(super) fn plan_of(&self, seed: u64) -> Plan {
        if self.schedule.is_some() || self.deviations.is_some() {
            return Plan {
                seed,
                ..self.plan.clone()
            };
        }
        draw(&self.plan, |option| self.gives(option), seed).0
    }

    /// Returns whether the latency comes from the test, and neither from a seed nor from a schedule.
    fn sets_latency(&self) -> bool {
        self.gives("latency") || self.deviations.is_some()
    }

    /// Shrinks a run, unless an earlier run of this test has.
    fn smallest(
        &self,
        replays: &Replays<'_>,
        limits: Limits,
    ) -> Option<Result<Shrunk<Tested>, NotShrunk>> {
        let (whole, failure) = (&replays.whole.run.schedule, replays.whole.failure()?);
        let kind: &str = failure.place.as_ref().unwrap_or(&failure.name);
        let workload: &str = self.plan.workload.name();
        let cache = SearchCache::of_test(workload, whole, kind, self.shrink_turns);
        if let Some(cached) = cache.as_ref().and_then(SearchCache::get) {
            let Some(schedule) = cached.schedule else {
                return Some(Err(NotShrunk::new(whole, cached.is_smallest)));
            };
            if let Ok(Some(found)) = replays.remembered(schedule, cached.is_smallest) {
                return Some(Ok(found));
            }
        }
        let found = replays.smallest(limits, &|| false).ok()?;
        match (cache, &found) {
            (Some(cache), Ok(found)) => cache.store(Some(&found.schedule), found.is_smallest),
            (Some(cache), Err(whole)) => cache.store(None, whole.is_smallest),
            (None, _) => {}
        }
        Some(found)
    }

    /// Runs a plan and checks the result. With a budget for `states`, records the nodes for a page.
    pub(super) fn run_plan(
        &self,
        plan: Plan,
        program: &Programs<'_>,
        states: Option<StateBudget>,
    ) -> Tested {
        let seed = plan.seed;
        let turn_latency = self.turn_latency;
        let turn_latency =
            turn_latency.unwrap_or_else(|| drivers::turn_latency(plan.workload.name(), seed));
        let arguments = match &plan.schedule {
            Some(schedule) => schedule.command().to_vec(),
            None if self.sets_latency() => Vec::new(),
            None => SearchSettings::of(seed, plan.time_limit).words(),
        };
        let changes = match &plan.schedule {
            Some(_) => Vec::new(),
            None => self.changes.clone(),
        };
        let mut records = states.and_then(|_| NodeRecords::new(&plan.setting.nodes));
        let recorded = records.as_mut().zip(states);
        let mut run = surroundings::around(seed, recorded.is_some(), || {
            let invariants = self.invariants.iter().map(|new| new()).collect();
            in_process::run_with(
                plan.clone(),
                turn_latency,
                program,
                changes,
                invariants,
                recorded,
            )
        });
        run.schedule.set_command(arguments);
        if self.gives("disk-latency") && !plan.disk_latency.mean().is_zero() {
            run.impact.add_disk_latency();
        }
        let mut tested = Tested::of(plan, run, self.availability, self.rules());
        tested.records = records;
        self.check(tested)
    }

    fn rules(&self) -> Rules {
        // The few operations of an exhaustive search need not include all functions, either.
        let is_replay = self.schedule.is_some() || self.deviations.is_some();
        Rules {
            role: if is_replay {
                Role::Replay
            } else {
                Role::Search
            },
            errors: match self.tolerate_panics {
                true => ErrorRule::Tolerate,
                false => ErrorRule::Fail,
            },
            is_shrunk: self.is_shrunk,
            tolerates_unknown: self.tolerate_unknown,
        }
    }

    /// Lists the objections to a run, and applies the checks of the test.
    fn check(&self, mut tested: Tested) -> Tested {
        let (problem, errors) = (&tested.run.problem, &tested.run.node_errors);
        tested
            .objections
            .extend(problem.iter().map(Problem::to_string));
        if errors.total() > 0 && !self.tolerate_panics {
            tested
                .objections
                .push(without_backtraces(&errors.to_string()));
        }
        let cut: usize = tested.run.history.0.len();
        if self.plan.setting.requires_progress {
            tested
                .run
                .history
                .0
                .append(&mut tested.run.epilogue.history.0);
        }
        let failed = self.checks.iter().filter_map(|check| {
            let (text, place) = catch_failure(|| check(&tested)).err()?;
            let place = Some(place);
            Some(FailedCheck { text, place })
        });
        let failed: Vec<FailedCheck> = failed.collect();
        tested
            .run
            .epilogue
            .history
            .0
            .extend(tested.run.history.0.drain(cut..));
        tested.with_failed_checks(failed)
    }
}

pub(super) fn cores() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// Returns whether the environment allows shrinking.
fn allows_shrinking() -> bool {
    let value = env::var(SHRINK_VARIABLE);
    !matches!(value.as_deref(), Ok("0" | "false" | "no" | "off"))
}
