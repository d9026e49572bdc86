//! Runs a test once for each seed.

use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::Effect;
use glomer_engine::faults::MessageChange;
use glomer_engine::faults::schedule::Schedule;
use glomer_runtime::Init;
use glomer_runtime::internal::chosen_seed;
use glomer_runtime::sim::{Latency, Program};

use super::keep::{Recipe, StateType};
use super::nodes::{InProcess, NewPrograms, cores};
use super::status::Status;
use super::{Test, Tests};
use crate::case::{Case, DeliveryOrder, NEIGHBOURS, Style, numbered_nodes};
use crate::inquiry::Lab;
use crate::report::Report;
use crate::report::summary::Summary;
use crate::search::{Inputs, Investigation, Search, Threads};

/// Default number of runs of a search.
const SEEDS: u64 = 100;

/// # Running
impl Test {
    /// Runs nodes whose handlers have the state type `S`. The state starts with its default value.
    #[track_caller]
    pub fn run<S: Default + 'static>(self) -> Tests {
        let mut tests = self.run_programs(|_| Program::of::<S>());
        tests.recipe.state = Some(StateType::new::<S>());
        tests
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
        self.run_each(&|| Box::new(&program))
    }

    /// Runs the test with new programs for each run.
    #[track_caller]
    pub(crate) fn run_each<'a>(&'a self, programs: NewPrograms<'a>) -> Tests {
        match self.run_all(programs) {
            Ok(tests) => tests,
            Err(error) if self.case.schedule.is_some() => match &self.schedule_file {
                Some(file) => panic!("invalid schedule: {}: {error}", file.display()),
                None => panic!("invalid schedule: {error}"),
            },
            Err(error) => panic!("{} cannot run with this setting: {error}", self.workload),
        }
    }

    #[track_caller]
    fn run_all<'a>(&'a self, programs: NewPrograms<'a>) -> Result<Tests, String> {
        let (mut case, of_schedule) = self.whole_case()?;
        if case.rules.tries_neighbours && self.deviations.is_some() {
            return Err(
                "`exhaustive` tries no variants; replace `regression` with `schedule_file`"
                    .to_owned(),
            );
        }
        let plan = case.plan(&self.workload, 0)?;
        self.case.check_effects(&plan, Style::Calls)?;
        // A simulated disk drops unsynced writes without the tracer.
        let mut faults = plan.faults.iter();
        if let Some(fault) = faults.find(|fault| fault.needs_tracer() && !fault.drops_unsynced()) {
            let fault = fault.name();
            return Err(format!(
                "the fault `{fault}` steps the wall clock, and nodes in a `Test` have none; use `glomer test \
                 --clock virtual`"
            ));
        }
        let mut warnings = self.case.ignored(&plan, Style::Calls);
        warnings.extend(of_schedule.into_iter().chain(self.replaced.clone()));
        let changes = MessageChange::of_test(&plan.setting.nodes);
        if let Some(schedule) = &mut case.schedule {
            *schedule = Arc::new(
                changes
                    .iter()
                    .fold(Schedule::clone(schedule), Schedule::with_message),
            );
        }
        let seeds = self.all_seeds();
        let nodes = InProcess {
            test: self,
            programs,
            changes,
            status: Status::new(),
        };
        let check = |trial| self.apply_checks(trial);
        let lab = nodes.lab(&case, &check);
        let mut tests = match self.deviations {
            Some(deviations) => self.explore(
                lab,
                &nodes.status,
                case,
                seeds.first().copied().unwrap_or(0),
                deviations,
            )?,
            None => self.search(lab, &nodes.status, &case, seeds)?,
        };
        tests.warnings.splice(0..0, warnings);
        tests.is_single_replay = self.schedule_file.is_some()
            && !self.case.rules.tries_neighbours
            && self.seeds.is_none()
            && self.deviations.is_none()
            && nodes.changes.is_empty();
        Ok(tests)
    }

    fn all_seeds(&self) -> Vec<u64> {
        let given = self.seeds.clone();
        match &self.case.schedule {
            None => given.unwrap_or_else(|| (0..SEEDS).collect()),
            Some(schedule) if self.case.rules.tries_neighbours => {
                let later = (1..NEIGHBOURS).map(|number| schedule.seed.wrapping_add(number));
                let mut seeds = given.unwrap_or_else(|| later.collect());
                seeds.retain(|seed| *seed != schedule.seed);
                seeds.insert(0, schedule.seed);
                seeds
            }
            Some(schedule) => given.unwrap_or_else(|| vec![schedule.seed]),
        }
    }

    /// Returns the case with the settings of its schedule and with the defaults of a test, and the warnings about
    /// that schedule.
    pub(crate) fn whole_case(&self) -> Result<(Case, Vec<String>), String> {
        let mut case = self.case.clone().or(self.defaults.clone());
        let mut warnings: Vec<String> = Vec::new();
        if let Some(schedule) = &self.case.schedule {
            check_schedule(schedule)?;
            let replay = case.prepare_replay(
                &self.case,
                &self.workload,
                schedule,
                &self.user_checks,
                Style::Calls,
            )?;
            (case, warnings) = (replay.case, replay.warnings);
            warnings.extend(case.targets_of.take().map(|challenge| {
                format!("only the command checks the targets of challenge {challenge}, so the replay may miss them and pass")
            }));
            // The command records no disk latency if its disks took no time.
            if schedule.has_common_defaults() || !replay.recorded.program.is_empty() {
                case.disk_latency.get_or_insert(Latency::default());
            }
            let (source, has_seed): (&str, bool) = match (chosen_seed(), &self.seeds) {
                (None, Some(seeds)) => (
                    "`seeds`",
                    case.rules.tries_neighbours || seeds.contains(&schedule.seed),
                ),
                (chosen, _) => (
                    "GLOMER_SEED",
                    chosen.is_none_or(|seed| seed == schedule.seed),
                ),
            };
            if !has_seed {
                let seed = schedule.seed;
                warnings.push(format!("{source} replaces the seed {seed} of the schedule, so its failure may not recur"));
            }
        }
        case.nodes.get_or_insert_with(|| numbered_nodes(0..5));
        case.delivery.get_or_insert(DeliveryOrder::OnTime);
        case.disk_latency
            .get_or_insert(Latency::exponential(Duration::from_millis(1)));
        Ok((case, warnings))
    }

    /// Runs seeds until one fails.
    #[track_caller]
    fn search(
        &self,
        lab: Lab<'_>,
        status: &Status,
        case: &Case,
        seeds: Vec<u64>,
    ) -> Result<Tests, String> {
        let chosen = chosen_seed();
        let others = seeds.into_iter().filter(|seed| Some(*seed) != chosen);
        let seeds: Vec<u64> = chosen.into_iter().chain(others).collect();
        let search = match chosen {
            Some(_) => Search::new(lab, Threads::This, Summary::partial()),
            None => {
                let summary = Summary::allowing_unreached(&self.optional_cases)
                    .drawing(&case.nemesis.clone().unwrap_or_default());
                Search {
                    repeats_first: seeds.len() > 1,
                    ..Search::new(lab, Threads::New(cores()), summary)
                }
            }
        };

        // Correct nodes have inconclusive runs, and so do nodes that refuse everything.
        let continues = |index: &u64| {
            chosen.is_none() || *index == 0 || search.summary().tally.shortfall().is_some()
        };
        let indices = (0..seeds.len() as u64).take_while(continues);
        let inputs = |index: u64| case.of_seed(&self.workload, seeds[index as usize]);
        let last = search.run(indices, &inputs, &mut |event| {
            status.show(&event);
            Ok(())
        });
        let last = last.map_err(|error| error.to_string())?;
        let strength = match chosen {
            Some(_) => None,
            None => search
                .strength(case, last.as_ref(), 0..seeds.len() as u64, &inputs)
                .map_err(|error| error.to_string())?,
        };

        let mut tests = self.conclude(search, last, &|seed| case.of_seed(&self.workload, seed))?;
        tests.strength = strength;
        if let Some(seed) = chosen
            && tests.summary.total() > 1
        {
            tests.warnings.insert(0, format!("the run of GLOMER_SEED={seed} is inconclusive, so the test continued with its other seeds"));
        }
        Ok(tests)
    }

    /// Returns the results of a search. `seeds` returns the input of a seed.
    pub(super) fn conclude(
        &self,
        search: Search<'_>,
        last: Option<Investigation>,
        seeds: &Inputs<'_>,
    ) -> Result<Tests, String> {
        search.summary().tally.accepts_independence = true;
        let (mut refused, shrunk) = last.map(|run| (run.report, run.smallest)).unzip();
        let shortfall = search.show_shortfall(seeds, &|_| Ok(()));
        if let Some((shortfall, Some(mut inquiry))) =
            shortfall.map_err(|error| error.to_string())?
        {
            inquiry
                .notes
                .push(format!("The test fails because {shortfall}."));
            refused = Some(Report::new(inquiry));
        }
        let summary = search.summary().clone();

        // The explanation of the whole run says this itself.
        let explained = match shrunk {
            Some(Some(Ok(_))) => None,
            _ => refused.as_ref().map(|report| report.seed),
        };
        let unrepeatable = summary
            .unrepeatable
            .iter()
            .filter(|runs| Some(runs.seed) != explained)
            .map(|runs| {
                format!(
                    "a second run with seed {} was different, so the nodes are not deterministic; {}",
                    runs.seed, runs.text
                )
            });
        let tolerated = summary
            .tally
            .tolerated()
            .map(|shortfall| shortfall.to_string());

        let mut tests = Tests {
            name: self.workload.name(),
            warnings: unrepeatable.chain(tolerated).collect(),
            summary,
            coverage: None,
            is_single_replay: false,
            recipe: Recipe::new(self),
            strength: None,
            refused: None,
            shrunk: None,
            is_read: false.into(),
        };
        if let Some(whole) = refused {
            tests.set_failure(whole, shrunk.flatten());
        }
        Ok(tests)
    }
}

/// Refuses a schedule whose faults only processes can have.
fn check_schedule(schedule: &Schedule) -> Result<(), String> {
    let lacking = if schedule.modes.counts_file_calls == Some(true)
        || schedule.effects().any(Effect::waits_for_files)
    {
        "a kill of the schedule waits for calls on files"
    } else if schedule
        .effects()
        .any(|effect| matches!(effect, Effect::WallClock { .. }))
    {
        "a fault of the schedule sets wall clocks"
    } else {
        return Ok(());
    };
    Err(format!(
        "{lacking}, and nodes in a `Test` have none; replay it with `glomer test --schedule FILE`"
    ))
}
