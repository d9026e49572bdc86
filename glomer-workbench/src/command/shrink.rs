//! `glomer shrink`: searches for the smallest run that fails in the same way as a stored one.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use super::attempt::{CheckedRun, RunSetup};
use super::layout::print;
use super::options::{ClockKind, TestOptions};
use super::program::{self, ProgramOptions};
use super::scratch::Scratch;
use super::{consent, stored, stored_options, test};
use crate::drivers::NodeKind;
use crate::drivers::process::{Launch, cores};
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;
use crate::faults::schedule::Schedule;
use crate::internal::Workloads;
use crate::outcome::results::Ending;
use crate::report::store::{self, SCHEDULE};
use crate::report::summary::RunSummary;

const OTHER_PROGRAM: &str = "To name the program of the nodes, add --bin, --package or --example.";

/// The options of `glomer shrink`.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Without --bin, --package and --example, nodes run the program of the stored run."
)]
#[command(mut_group(program::GROUP, |group| group.required(false)))]
pub struct Args {
    /// Directory of the failed run, in real or in virtual time
    #[arg(value_name = "DIR", default_value = "store/latest")]
    pub dir: PathBuf,

    /// The program of the nodes, instead of the one that the run names.
    #[command(flatten)]
    pub program: ProgramOptions,

    /// Start the programs that the run names without a question, also if another person made the run
    #[arg(short, long)]
    pub yes: bool,

    /// Limit of the search, in seconds. It works like --shrink-limit of `glomer test`
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = super::options::positive::<u64>)]
    pub limit: u64,

    /// Do not show progress
    #[arg(short, long)]
    pub quiet: bool,
}

/// Repeats a stored run in virtual time, and searches for the smallest run that fails in the same
/// way.
///
/// # Errors
/// If the schedule is missing or does not fail in virtual time, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let dir = &without_links(&args.dir);
    store::require_finished(dir)?;
    let summary = RunSummary::read(dir);
    if stored::is_run(dir) && summary.case.is_none() && !dir.join(SCHEDULE).exists() {
        return Err(io::Error::other(format!(
            "{}: this run has no {SCHEDULE}, so it cannot be repeated. Only `glomer test` and `Test` \
             record one; a `Cluster`, `glomer check` and other tools do not",
            dir.display()
        )));
    }
    let schedule = Arc::new(stored_options::schedule(dir)?.schedule);
    if summary.verdict.as_deref() == Some("valid") {
        return Err(io::Error::other(format!(
            "{}: this run was valid, so there is nothing to shrink. If a node is stuck, repeat the run with \
             --require-progress",
            dir.display()
        )));
    }
    if !summary.has_workload(&schedule.workload, workloads) {
        return Err(io::Error::other(format!(
            "{}: this command lacks the workload {} of this run; use `cargo glomer shrink` in the crate \
             of the workload",
            dir.display(),
            schedule.workload
        )));
    }
    let mut options = TestOptions {
        clock: ClockKind::Virtual,
        no_shrink: false,
        shrink_limit: args.limit,
        ..stored_options::of_run(dir, &schedule, workloads)?
    };
    check_faults(dir, &schedule)?;
    let is_of_test = options.program.is_empty();
    let is_own = consent::is_own(dir, &options);
    // An argument may name a program, too, as for `python3`.
    let names_program = match args.program.is_empty() {
        true => !is_of_test,
        false => options.state_checks().next().is_some() || !options.args.is_empty(),
    };
    if !args.program.is_empty() {
        options.program = args.program.clone();
        options
            .arguments
            .remove(&["--bin", "--package", "--example"]);
        for option in args.program.to_args().chunks_exact(2) {
            options.arguments.add(&option[0], &option[1]);
        }
    }
    options
        .fit(workloads, Some(&schedule))
        .map_err(io::Error::other)?;
    let stored = match summary.verdict {
        Some(_) => {
            let logs = Scratch::new()?;
            Some(stored::load(dir, None, workloads, Some(logs.path()))?.attempt)
        }
        None => None,
    };
    if names_program && !is_own && !args.yes {
        consent::ask(dir, &options)?;
    }
    let advise = |error: io::Error| match args.program.is_empty() {
        true => io::Error::other(format!("{error}\n{OTHER_PROGRAM}")),
        false => error,
    };
    let launch = Launch {
        program: options.program.find().map_err(advise)?,
        args: options.args.clone(),
    };
    let interrupt = test::interrupt()?;
    let job = RunSetup {
        options: &options,
        workloads,
        nodes: NodeKind::Processes(&launch),
        schedule: Some(&schedule),
        interrupt: &interrupt,
        clock: DetectedClock::default(),
    };
    let mut progress = Progress::new(args.quiet);
    let scratch = Scratch::new()?;
    let logs = scratch.path();
    let attempt = job.attempt(schedule.seed, logs, Some(&mut progress))?;
    progress.clear();
    if attempt.ending() == Ending::Valid {
        let is_unsettled = stored.is_some_and(|stored| stored.run.unsettled.is_some());
        let unsettled = summary.reason.as_ref().filter(|_| is_unsettled);
        let objection = summary.objections.first().or(unsettled);
        if let Some(objection) = objection.filter(|_| is_of_test) {
            return Err(io::Error::other(format!(
                "{}: the checkers accept this run with the program. Only the test objected, and the \
                 command cannot run its code: {objection}",
                dir.display()
            )));
        }
        return Err(io::Error::other(format!(
            "the schedule of {} does not fail in virtual time. In real time, it may fail, \
             since messages arrive in another order each time",
            dir.display()
        )));
    }
    if let Some(stored) = stored.filter(|stored| !fails_alike(stored, &attempt)) {
        let then = summary.reason.unwrap_or_else(|| stored.main_failure());
        let now = RunSummary::of(&attempt, Vec::new())
            .reason
            .unwrap_or_default();
        return Err(io::Error::other(format!(
            "{}: the program fails in another way than the stored run, so the folder stays as it is\n  \
             stored: {then}\n  now: {now}\nTo store and shrink the new failure:\n  {}",
            dir.display(),
            attempt.command(Some(&dir.join(SCHEDULE)))
        )));
    }
    let found = job.shrink(&attempt, logs, cores(), &progress)?;
    progress.clear();
    let smallest = job.save_smallest(&attempt, found, logs, dir)?;
    print(smallest.as_deref().unwrap_or(
        "Not shrunk: the search was interrupted, or the failure does not depend on the schedule.",
    ))?;
    Ok(attempt.ending().exit_code())
}

/// Checks that the command has all faults of a schedule.
fn check_faults(dir: &Path, schedule: &Schedule) -> io::Result<()> {
    let faults = schedule.faults.iter().filter(|it| it.is_fault());
    match faults
        .map(|it| &it.fault)
        .find(|name| crate::internal::replayed(name).is_err())
    {
        None => Ok(()),
        Some(name) => Err(io::Error::other(format!(
            "{}: the command cannot inject the fault {name:?}. Faults of disks and faults of your own \
             need nodes in the process of a `Test`, which shrinks its runs itself",
            dir.join(SCHEDULE).display()
        ))),
    }
}

/// Returns whether a replay has the main failure of the stored run.
fn fails_alike(stored: &CheckedRun, replay: &CheckedRun) -> bool {
    // The place of a panic moves with each change of the program.
    if let (Some(then), Some(now)) = (&stored.run.problem, &replay.run.problem) {
        return then.name() == now.name();
    }
    let main = stored.failures().next();
    main.is_some_and(|main| replay.failures().any(|other| other.name == main.name))
}

/// Returns the path of a directory without links, since `latest` soon points to another run. The path
/// is relative if the directory is in the current one.
fn without_links(dir: &Path) -> PathBuf {
    let Ok(full) = dir.canonicalize() else {
        return dir.to_owned();
    };
    let here = std::env::current_dir().and_then(|here| here.canonicalize());
    let within = here.ok().and_then(|here| full.strip_prefix(here).ok());
    match within {
        Some(within) => within.to_owned(),
        None => full,
    }
}
