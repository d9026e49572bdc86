//! Runs a test once for each seed.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{Effect, Kill, MessageChange};
use glomer_runtime::Init;
use glomer_runtime::internal::chosen_seed;
use glomer_runtime::sim::{Latency, Program};

use super::early_reports::EarlyReports;
use super::keep::{Recipe, StateType};
use super::nodes::{InProcess, NewPrograms};
use super::status::Status;
use super::variables::Variables;
use super::{Test, Tests};
use crate::case::{Case, DeliveryOrder, NEIGHBOURS, Style, numbered_nodes};
use crate::inquiry::{Lab, locked};
use crate::judge::Trial;
use crate::report::Report;
use crate::report::summary::Summary;
use crate::search::{Inputs, Investigation, Search, Seeds, Threads};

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
        let variables = Variables::read();
        let (mut case, of_schedule) = self.whole_case()?;
        if case.rules.tries_neighbours && self.deviations.is_some() {
            return Err(
                "`exhaustive` tries no variants; replace `regression` with `schedule_file`"
                    .to_owned(),
            );
        }
        let plan = case.plan(&self.workload, 0)?;
        let mut injected = plan.clone();
        if self.deviations.is_some() {
            injected.faults = Kill.into();
        }
        self.case.check_effects(&injected, Style::Calls)?;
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
        let nodes = InProcess {
            test: self,
            programs,
            changes,
            status: Status::new(),
        };
        let seeds = self.seeds_to_run(&variables, &nodes.status, &mut warnings);
        let check = |trial| self.apply_checks(trial);
        let lab = nodes.lab(&case, variables.threads, &check);
        let keeps_going = self.keeps_going || variables.keeps_going;
        if keeps_going && self.deviations.is_some() {
            warnings.push(
                "an exhaustive test cannot keep going; it ends at its first failure".to_owned(),
            );
        }
        let mut tests = match self.deviations {
            Some(deviations) => self.explore(lab, &nodes.status, case, seeds.at(0), deviations)?,
            None => {
                let is_long = keeps_going || variables.of_seeds().next().is_some();
                let reports =
                    is_long.then(|| EarlyReports::new(&nodes.status, variables.has_seeds()));
                self.search(lab, &nodes.status, reports, &case, &seeds, keeps_going)?
            }
        };
        tests.is_shard = variables.has_seeds();
        tests.warnings.splice(0..0, warnings);
        tests.is_single_replay = self.schedule_file.is_some()
            && !self.case.rules.tries_neighbours
            && self.seeds.is_none()
            && self.deviations.is_none()
            && nodes.changes.is_empty();
        Ok(tests)
    }

    /// Returns the test's own seeds, or those that the environment asks for.
    fn seeds_to_run(
        &self,
        variables: &Variables,
        status: &Status,
        warnings: &mut Vec<String>,
    ) -> Seeds {
        let mut listed = self.own_seeds();
        let obstacle = if self.deviations.is_some() {
            "an exhaustive test"
        } else if let Some(chosen) = chosen_seed() {
            listed.retain(|seed| *seed != chosen);
            listed.insert(0, chosen);
            "the run of GLOMER_SEED"
        } else if self.case.schedule.is_some() {
            "the replay of a schedule"
        } else {
            let seeds = variables.seeds(listed);
            if variables.of_seeds().next().is_some() {
                status.print_now(&format!("searching from seed {}", seeds.at(0)));
            }
            return seeds;
        };
        warnings.extend(
            variables
                .of_seeds()
                .map(|name| format!("{name} has no effect on {obstacle}")),
        );
        Seeds {
            listed,
            ..Seeds::default()
        }
    }

    fn own_seeds(&self) -> Vec<u64> {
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

    /// Runs seeds until one fails. If the test keeps going, it then counts the failures of the other seeds.
    #[track_caller]
    fn search(
        &self,
        lab: Lab<'_>,
        status: &Status,
        mut reports: Option<EarlyReports<'_>>,
        case: &Case,
        seeds: &Seeds,
        keeps_going: bool,
    ) -> Result<Tests, String> {
        let chosen = chosen_seed();
        let keeps_going = keeps_going && chosen.is_none();
        let kinds = Mutex::new(BTreeSet::new());
        let is_new_failure =
            |trial: &Trial| trial.has_failed() && locked(&kinds).insert(trial.identity());
        let mut search = match chosen {
            Some(_) => Search::new(lab, Threads::This, Summary::partial()),
            None => {
                let summary = Summary::allowing_unreached(&self.optional_cases)
                    .drawing(&case.nemesis.clone().unwrap_or_default());
                let threads = Threads::New(lab.threads);
                Search {
                    repeats_first: seeds.total() != Some(1),
                    // Runs beyond the first failure would otherwise count twice.
                    is_ordered: keeps_going,
                    ..Search::new(lab, threads, summary)
                }
            }
        };

        if keeps_going {
            search.ends_with = &is_new_failure;
            search.shown_per_kind = 1;
        }

        let inputs = |index: u64| {
            let (case, mut plan) = case.of_seed(&self.workload, seeds.at(index))?;
            // Only `judge` sees the history of a valid run.
            plan.experiment.truncates_history = self.checks.is_empty();
            Ok((case, plan))
        };
        let indices = seeds.in_time();
        let mut run_from = |search: &Search<'_>, first: u64| {
            // Correct nodes have inconclusive runs, and so do nodes that refuse everything.
            let continues = |index: &u64| {
                chosen.is_none() || *index == 0 || search.summary().tally.shortfall().is_some()
            };
            let rest = indices.clone().skip_while(|index| *index < first);
            let last = search.run(rest.take_while(continues), &inputs, &mut |event| {
                status.show(&event, search);
                if let Some(reports) = &mut reports {
                    reports.follow(&event);
                }
                Ok(())
            });
            last.map_err(|error| error.to_string())
        };
        let last = run_from(&search, 0)?;

        let mut strength = None;
        if keeps_going && let Some(last) = &last {
            search.lab.shrink_limit = None;
            let mut next = last.index + 1;
            while let Some(further) = run_from(&search, next)?
                && further.of_its_kind == 1
            {
                next = further.index + 1;
            }
        } else if chosen.is_none() {
            strength = search
                .strength(case, last.as_ref(), seeds.indices(), &inputs)
                .map_err(|error| error.to_string())?;
        }

        let mut tests = self.conclude(search, last, &|seed| case.of_seed(&self.workload, seed))?;
        tests.strength = strength;
        tests.has_kept_going = keeps_going;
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
            has_kept_going: false,
            is_shard: false,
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
