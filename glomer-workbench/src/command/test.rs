//! `glomer test`: runs nodes, checks the history, and writes the results.

use std::io;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use clap::{Args as _, FromArgMatches};
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use signal_hook::flag;

use super::attempt::{CheckedRun, RunSetup};
use super::brief::{Paint, brief};
use super::layout::{fitted, print, print_error};
use super::options::{GivenArguments, Ignored, TestOptions, with_names};
use super::program;
use super::search;
use super::seeds::Seeds;
use super::stored::live;
use crate::drivers::process::{Launch, cores};
use crate::drivers::progress::Progress;
use crate::drivers::run::Timing;
use crate::drivers::terminal;
use crate::drivers::virtual_processes::DetectedClock;
use crate::drivers::{NodeKind, RemoteNodes};
use crate::edn::Edn;
use crate::faults::schedule::Schedule;
use crate::internal::Workloads;
use crate::internal::stored::schedule::StoredSchedule;
use crate::outcome::failures::Failures;
use crate::outcome::ignored_options::ignored_options;
use crate::outcome::results::{Ending, FAILURE};
use crate::outcome::rules::{Role, Rules};
use crate::outcome::search::{Step, Threads, search as run_seeds};
use crate::outcome::summary::Summary;
use crate::report::store::RunDir;
use crate::report::store::SCHEDULE;

/// The options of `glomer test`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Options that have an effect.
    #[command(flatten)]
    pub options: TestOptions,

    /// Options of `maelstrom test` that have no effect here.
    #[command(flatten)]
    ignored: Ignored,
}

/// Runs the command.
///
/// # Errors
/// If the options do not fit together, the program does not exist, or the results cannot be
/// written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let Args { options, ignored } = args;
    let schedule = schedule(options, workloads)?;
    let launch = Launch {
        program: options.program.find()?,
        args: options.args.clone(),
    };
    if !options.is_given("--workload") {
        print_error(&format!(
            "Testing with the default workload, {}. Choose another one with -w, such as -w broadcast.",
            options.workload
        ));
    }
    let ignored = ignored.given();
    if !ignored.is_empty() {
        let verb = if ignored.len() == 1 { "has" } else { "have" };
        print_error(&format!("{} {verb} no effect here", ignored.join(", ")));
    }
    runs(options, workloads, NodeKind::Processes(&launch), schedule)
}

/// Runs the command with nodes that another crate runs.
///
/// # Errors
/// If the options do not fit together, or the results cannot be written.
pub fn run_elsewhere(
    options: &TestOptions,
    workloads: &Workloads,
    nodes: &dyn RemoteNodes,
) -> io::Result<ExitCode> {
    let schedule = schedule(options, workloads)?;
    runs(options, workloads, NodeKind::Remote(nodes), schedule)
}

/// A schedule, and whether it is that of a smallest run.
type Replayed = (Arc<Schedule>, bool);

/// Reads the schedule, if the options name one, and checks that everything fits together.
fn schedule(options: &TestOptions, workloads: &Workloads) -> io::Result<Option<Replayed>> {
    let schedule = options
        .schedule
        .as_deref()
        .map(StoredSchedule::open)
        .transpose()?;
    let schedule = schedule.map(|it| (Arc::new(it.schedule), it.is_shrunk));
    options
        .fit(workloads, schedule.as_ref().map(|(schedule, _)| schedule))
        .map_err(io::Error::other)?;
    if schedule.is_none()
        && let Some(warning) = options.size_warning(workloads).map_err(io::Error::other)?
    {
        print_error(&warning);
    }
    Ok(schedule)
}

/// Prints a warning for each option without an effect.
fn warn_of_ignored_options(
    options: &TestOptions,
    workloads: &Workloads,
    schedule: Option<&Schedule>,
) -> Result<(), String> {
    let plan = match schedule {
        Some(schedule) => options.asked_for(workloads, schedule)?,
        None => options.plan(workloads, 0)?,
    };
    let option = |name: &str| format!("--{name}");
    let is_given = |name: &str| options.is_given(&option(name));
    for warning in ignored_options(&plan, schedule, is_given, option) {
        print_error(&warning);
    }
    if let Some(note) = options.note_on_set().filter(|_| schedule.is_none()) {
        print_error(&note);
    }
    for program in options.always.iter().rev().skip(1) {
        let program = program.display();
        print_error(&format!(
            "--always {program} has no effect, because a later --always replaces it"
        ));
    }
    if !options.allow_unreached.is_empty() && !options.is_search {
        print_error(&"--allow-unreached has no effect outside of a search in virtual time");
    }
    if is_given("latency-dist") && !is_given("latency") && !options.is_search {
        print_error(&"--latency-dist has no effect without --latency");
    }
    Ok(())
}

/// Parses the arguments of a `glomer test` command. They need not name a program.
///
/// # Errors
/// If they belong to another command, or an option is wrong.
pub(super) fn options(words: &[String], workloads: &Workloads) -> io::Result<TestOptions> {
    let Some(("test", given)) = words
        .split_first()
        .map(|(name, given)| (name.as_str(), given))
    else {
        return Err(io::Error::other(format!(
            "`glomer {}` does not test nodes",
            words.join(" ")
        )));
    };
    let command = with_names(
        Args::augment_args(clap::Command::new("glomer test")),
        workloads,
    )
    .mut_group(program::GROUP, |group| group.required(false));
    let name = ["glomer test".to_owned()].into_iter();
    let parsed = command.try_get_matches_from(name.chain(given.iter().cloned()));
    let parsed = parsed.and_then(|matches| Args::from_arg_matches(&matches));
    Ok(TestOptions {
        arguments: GivenArguments::read(words.iter().cloned()),
        ..parsed.map_err(io::Error::other)?.options
    })
}

fn runs(
    options: &TestOptions,
    workloads: &Workloads,
    nodes: NodeKind<'_>,
    schedule: Option<Replayed>,
) -> io::Result<ExitCode> {
    let (schedule, is_smallest) = schedule.map_or((None, false), |it| (Some(it.0), it.1));
    let interrupt = interrupt()?;

    let seeds = Seeds::of(options, schedule.as_ref().map(|schedule| schedule.seed))?;
    let has_many_seeds = seeds.total() != Some(1);
    // A search stores only a few of its runs.
    let states = !has_many_seeds;
    let is_series = selects_seeds(options);
    let role = match (&schedule, is_series || options.swarm) {
        // In real time, each of several runs keeps the verdict that it has alone, as under Maelstrom.
        (_, true) if !options.is_virtual() => Role::Alone,
        (Some(_), _) => Role::Replay,
        (None, true) => Role::Search,
        (None, false) => Role::Alone,
    };
    let mut options = TestOptions {
        states,
        rules: Rules {
            role,
            is_shrunk: is_smallest,
            ..Rules::default()
        },
        is_smallest,
        is_search: role == Role::Search,
        ..options.clone()
    };
    if let Some(schedule) = &schedule
        && let Some(mean) = options.use_recorded_latency(schedule)
        && mean > 0.0
    {
        print_error(&format!(
            "Replaying with the latency of the recorded run, {mean} ms."
        ));
    }
    let options = &options;
    warn_of_ignored_options(options, workloads, schedule.as_deref()).map_err(io::Error::other)?;
    let job = RunSetup {
        options,
        workloads,
        nodes,
        schedule: schedule.as_ref(),
        interrupt: &interrupt,
        clock: DetectedClock::default(),
    };
    if has_many_seeds && options.is_virtual() {
        return search::run(&job, &seeds);
    }

    let summary = Mutex::new(Summary::allowing_unreached(&options.allow_unreached));
    let places = 0..seeds.total().unwrap_or(u64::MAX);
    run_seeds(&summary, Threads::This, places, |_, place| {
        let Some(seed) = seeds.get(place) else {
            return io::Result::Ok(Step::Skip);
        };
        let attempt = one_run(&job, seed, place as usize)?;
        let is_last = options.until_failure && attempt.has_failed();
        Ok(match is_last || interrupt.load(Ordering::Relaxed) {
            true => Step::Last(attempt),
            false => Step::Next(attempt),
        })
    })?;
    let summary: Summary = summary.into_inner().unwrap_or_else(PoisonError::into_inner);
    if is_series {
        print_error(&summary);
    }
    if summary.total() > 1 && summary.ending() == Ending::Valid {
        print_error(&summary.evidence());
    }
    Ok(summary.ending().exit_code())
}

/// Returns whether the options select a series of seeds, which may have a single one.
fn selects_seeds(options: &TestOptions) -> bool {
    options.runs.is_some() || options.until_failure || options.seeds.is_some()
}

/// Returns a flag that signals set when they ask the command to end.
pub(super) fn interrupt() -> io::Result<Arc<AtomicBool>> {
    let interrupt = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGQUIT, SIGTERM] {
        // The first signal ends the run, the second one the process.
        flag::register_conditional_shutdown(signal, FAILURE.into(), interrupt.clone())?;
        flag::register(signal, interrupt.clone())?;
    }
    // A terminal that closes sends this signal more than once, and `nohup` ignores it.
    if !ignores_hangup() {
        flag::register(SIGHUP, interrupt.clone())?;
    }
    Ok(interrupt)
}

/// Returns whether this process ignores `SIGHUP`, which the standard library cannot ask. A shell
/// inherits that, and then survives the signal. Without a shell, the signal keeps its effect.
fn ignores_hangup() -> bool {
    let mut shell = std::process::Command::new("/bin/sh");
    let status = shell.args(["-c", "kill -HUP $$"]).status();
    status.ok().is_none_or(|status| status.success())
}

fn one_run(job: &RunSetup<'_>, seed: u64, number: usize) -> io::Result<CheckedRun> {
    let options = job.options;
    let mut progress = Progress::new(options.quiet);
    let SavedRun {
        attempt,
        dir,
        smallest,
        difference,
    } = run_and_save(job, seed, &mut progress, |attempt, progress| {
        show(options, number, attempt, progress)?;
        // The smallest run has the better explanation.
        let is_whole: bool = !options.json && !job.can_shrink(attempt);
        if is_whole {
            explain(attempt)?;
        }
        Ok(is_whole)
    })?;
    let results = &attempt.results;
    if options.json {
        return Ok(attempt);
    }
    if let Some(smallest) = smallest {
        let paint = Paint::of_stdout();
        print(&format!("{}\n", paint.why(&smallest)))?;
        print(&paint.closing(&Summary::of(&attempt)))?;
    } else if job.can_shrink(&attempt) {
        explain(&attempt)?;
    }
    if let Some(difference) = difference {
        progress.print_always(&difference);
    }
    let page = dir.path().join("index.html");
    // A search draws settings that its seed alone does not repeat.
    let repeat = match selects_seeds(options) || options.seed.is_some() || job.schedule.is_some() {
        true => {
            let file = job.schedule.map(|_| dir.path().join(SCHEDULE));
            format!(
                "\nTo repeat the whole run:\n  {}",
                attempt.command(file.as_deref())
            )
        }
        false => format!(". To repeat the run, add --seed {seed}"),
    };
    progress.print_always(&fitted(format!("Full report: {}{repeat}", page.display())));
    // The problem that ended the run is the first and the last message.
    if let Some(problem) = &attempt.run.problem {
        progress.print_always(&fitted(problem.headline()));
    }
    if let Some(delivery) = results.delivery {
        progress.print_always(&fitted(format!("Delivery was {delivery}.")));
    }
    if number == 0
        && job.may_speak_another_workload(&attempt)
        && let Some(advice) = job.advice_on_workload()?
    {
        progress.print_always(&fitted(advice));
    }
    Ok(attempt)
}

/// A run with its results in the store.
pub(super) struct SavedRun {
    pub(super) attempt: CheckedRun,
    pub(super) dir: RunDir,
    /// Description of the smallest run that fails in the same way.
    pub(super) smallest: Option<String>,
    /// Where the run differs from the original one, if it has changed messages.
    pub(super) difference: Option<String>,
}

/// Runs a seed and stores its results, and the smallest run that fails in the same way. `show` prints
/// the results, and returns whether it has explained them.
pub(super) fn run_and_save(
    job: &RunSetup<'_>,
    seed: u64,
    progress: &mut Progress,
    show: impl FnOnce(&CheckedRun, &Progress) -> io::Result<bool>,
) -> io::Result<SavedRun> {
    let dir = job.create_dir()?;
    progress.print(&fitted(format!(
        "{} with seed {seed}, in {}",
        job.options.workload,
        dir.path().display()
    )));
    if !job.options.is_virtual() {
        progress.set_follower(Some(live::begin(job.options.availability, dir.path())?));
    }
    let attempt = job.attempt(seed, &dir.logs(), Some(progress))?;
    progress.set_follower(None);
    live::end(dir.path())?;
    progress.clear();
    let is_explained: bool = show(&attempt, progress)?;
    save(job, attempt, dir, progress, is_explained)
}

/// Writes the results of a run to its directory, which has the logs. Then shrinks the run, so that neither
/// a kill nor a full disk loses the failure.
pub(super) fn save(
    job: &RunSetup<'_>,
    attempt: CheckedRun,
    dir: RunDir,
    progress: &Progress,
    is_explained: bool,
) -> io::Result<SavedRun> {
    let store = || -> io::Result<(Option<String>, Option<String>)> {
        if job.can_shrink(&attempt) {
            announce(&attempt, progress);
        }
        progress.set_activity("drawing the report");
        // The seed alone does not repeat the operations of a schedule.
        let file = job.schedule.map(|_| dir.path().join(SCHEDULE));
        let difference = attempt.save(&dir, &attempt.command(file.as_deref()))?;
        let logs = dir.logs().with_extension("shrink");
        let found = job.shrink(&attempt, &logs, cores(), progress)?;
        Ok((
            difference,
            job.save_smallest(&attempt, found, &logs, dir.path())?,
        ))
    };
    let stored = store();
    progress.clear();
    let (difference, smallest) = stored.inspect_err(|_| {
        if !is_explained {
            print_verdict(&attempt, progress);
        }
    })?;
    Ok(SavedRun {
        attempt,
        dir,
        smallest,
        difference,
    })
}

/// Prints the verdict of a run in a line, because storing and shrinking it take time and may fail.
pub(super) fn announce(attempt: &CheckedRun, progress: &Progress) {
    if let Some(reason) = attempt.reasons().next() {
        let (seed, verdict, what) = (attempt.seed, attempt.validity(), reason.headline());
        progress.print(&fitted(format!(
            "The run with seed {seed} is {verdict}: {what}."
        )));
    }
}

/// Prints the verdict of a run and its reasons, before an error ends the command.
pub(super) fn print_verdict(attempt: &CheckedRun, progress: &Progress) {
    let (seed, verdict) = (attempt.seed, attempt.validity());
    progress.print_always(&fitted(format!("The run with seed {seed} is {verdict}.")));
    progress.print_unless_empty(&fitted(attempt.why()));
}

/// Prints why the seed may not repeat a run, if there is a reason.
pub(super) fn warn_of_unrepeatable(timing: &Timing, progress: &Progress) {
    if let Some(why) = timing.unrepeatable() {
        progress.print_always(&fitted(format!("The seed may not repeat this run: {why}")));
    }
}

/// Prints the result of a run.
fn show(
    options: &TestOptions,
    number: usize,
    attempt: &CheckedRun,
    progress: &Progress,
) -> io::Result<()> {
    let (run, ending, results) = (&attempt.run, attempt.ending(), &attempt.results.map);
    // The first warnings appeared during the run. Caught panics are known only from the logs, after the run.
    let caught = run.node_errors.caught_panics.len();
    let printed = run.warnings.len().saturating_sub(caught);
    for warning in attempt.results.warnings.iter().skip(printed) {
        progress.print_always(&fitted(warning));
    }
    let summary = Summary::of(attempt);
    if ending == Ending::Valid {
        for warning in summary
            .warnings()
            .into_iter()
            .chain(summary.needless_faults())
        {
            progress.print_always(&fitted(warning));
        }
    }
    if let Some(problem) = attempt.detailed_problem() {
        progress.print_always(&fitted(format!("\n{problem}")));
    }
    if !attempt.drawn().is_empty() {
        progress.print(&fitted(format!("drawn for this seed: {}", attempt.drawn())));
    }
    warn_of_unrepeatable(&run.timing, progress);
    if options.json {
        // Print one line for each run.
        return terminal::print(&serde_json::to_string(results)?);
    }
    // Print valid runs after the first in one line.
    if number == 0 || ending != Ending::Valid {
        if options.results {
            print(&format!("{}\n\n", results.shown(Edn::RESULTS_WIDTH)))?;
        } else {
            print(&brief(attempt))?;
        }
    }
    if ending != Ending::Valid {
        progress.print_unless_empty(&fitted(Failures::of(&run.history)));
    }
    // The explanation of any other run starts with the errors.
    if ending == Ending::Valid {
        progress.print_unless_empty(&fitted(&run.node_errors));
    }
    Ok(())
}

/// Prints the reasons of a run, and the closing line.
fn explain(attempt: &CheckedRun) -> io::Result<()> {
    let why = attempt.results.why.brief();
    let paint = Paint::of_stdout();
    if !why.is_empty() {
        print(&format!("{}\n", paint.why(&why)))?;
    }
    print(&paint.closing(&Summary::of(attempt)))
}
