//! `glomer shrink`: searches for the smallest run that fails in the same way as a stored one.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use super::attempt::Job;
use super::layout::print;
use super::options::{ClockKind, TestOptions};
use super::program::{self, ProgramOptions};
use super::scratch::Scratch;
use super::stored_run;
use super::test;
use crate::drivers::NodeKind;
use crate::drivers::process::{Launch, cores};
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;
use crate::faults::schedule::Schedule;
use crate::outcome::results::Ending;
use crate::report::store::SCHEDULE;
use crate::report::summary::RunSummary;
use crate::workloads::Workloads;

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
    let schedule = Arc::new(Schedule::open(dir.join(SCHEDULE))?);
    if RunSummary::read(dir).verdict.as_deref() == Some("valid") {
        return Err(io::Error::other(format!(
            "{}: this run was valid, so there is nothing to shrink",
            dir.display()
        )));
    }
    let mut options = TestOptions {
        clock: ClockKind::Virtual,
        no_shrink: false,
        ..stored_run::options_of(&schedule, &dir.join(SCHEDULE), workloads)?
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
    let advise = |error: io::Error| match args.program.is_empty() {
        true => io::Error::other(format!("{error}\n{OTHER_PROGRAM}")),
        false => error,
    };
    let launch = Launch {
        program: options.program.find().map_err(advise)?,
        args: options.args.clone(),
    };
    let interrupt = test::interrupt()?;
    let job = Job {
        options: &options,
        workloads,
        nodes: NodeKind::Processes(&launch),
        schedule: Some(&schedule),
        interrupt: &interrupt,
        clock: DetectedClock::default(),
    };
    let mut progress = Progress::new(args.quiet);
    let scratch = Scratch::new(0);
    let logs = scratch.path();
    let attempt = job.attempt(schedule.seed, logs, Some(&mut progress))?;
    if attempt.ending() == Ending::Valid {
        progress.clear();
        return Err(io::Error::other(format!(
            "the schedule of {} does not fail in virtual time. In real time, it may fail, \
             since messages arrive in another order each time",
            dir.display()
        )));
    }
    let found = job.shrink(&attempt, logs, cores(), &progress)?;
    progress.clear();
    let smallest = job.save_smallest(found, logs, dir)?;
    print(
        smallest
            .as_deref()
            .unwrap_or("No smaller run fails in the same way."),
    )?;
    Ok(attempt.ending().exit_code())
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
