//! `glomer shrink`: searches for the smallest run that fails in the same way as a stored one.

use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::Workloads;
use glomer_test::internal::case::forms::positive;
use glomer_test::internal::case::{Case, ClockKind};
use glomer_test::internal::inquiry::sameness::has_stored_failure;
use glomer_test::internal::inquiry::shrink::parts;
use glomer_test::internal::inquiry::shrink::replays::Replays;
use glomer_test::internal::inquiry::{Detail, Inquiry, repetition};
use glomer_test::internal::judge::Ending;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::search::Event;
use glomer_test::internal::stored::folder::{self, SCHEDULE, SMALLEST};
use glomer_test::internal::stored::summary::RunSummary;

use crate::command::options::program::{self, ProgramOptions};
use crate::command::options::{Output, SHRINK_LIMIT};
use crate::command::stored::scratch::Scratch;
use crate::command::stored::{self, consent, settings};
use crate::command::terminal::layout::{print, print_error};
use crate::command::test::job::{Job, Logs};
use crate::command::test::{fit, signals};
use crate::drivers::NodeKind;
use crate::drivers::process::Launch;

const OTHER_PROGRAM: &str = "To name the program of the nodes, add --bin, --package or --example.";

/// The options of `glomer shrink`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Without --bin, --package or --example, nodes run the recorded program.")]
#[command(mut_group(program::GROUP, |group| group.required(false)))]
pub struct Args {
    /// Directory of the failed run, recorded in real or virtual time
    #[arg(value_name = "DIR", default_value = "store/latest")]
    pub dir: PathBuf,

    /// The program of the nodes, instead of the one that the run names.
    #[command(flatten)]
    pub program: ProgramOptions,

    /// Run the recorded programs without asking, even if someone else recorded the run
    #[arg(short, long)]
    pub yes: bool,

    /// Budget for shrinking, in seconds, like --shrink-limit in `glomer test`
    #[arg(long, value_name = "SECONDS", default_value_t = SHRINK_LIMIT, value_parser = positive::<u64>)]
    pub limit: u64,

    /// Do not show progress
    #[arg(short, long)]
    pub quiet: bool,
}

/// Replays a stored run in virtual time, and searches for the smallest run that fails in the same
/// way.
///
/// # Errors
/// If the schedule is missing or does not fail in virtual time, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let dir = &without_links(&args.dir);
    stored::require_folder(dir, "shrink")?;
    let _lock = lock(dir);
    folder::require_finished(dir)?;
    let summary = RunSummary::read(dir);
    if stored::is_run(dir) && summary.case.is_none() && !dir.join(SCHEDULE).exists() {
        return Err(io::Error::other(format!(
            "{}: this run has no {SCHEDULE}, so it cannot be replayed. Only `glomer test` and `Test` \
             record one; a `Cluster`, `glomer check` and other tools do not",
            dir.display()
        )));
    }
    let schedule = Arc::new(settings::schedule(dir)?);
    if summary.verdict.as_deref() == Some(&Validity::True.to_string()) {
        return Err(io::Error::other(format!(
            "{}: this run was valid, so there is nothing to shrink. If a node refuses requests, repeat the run \
             with --require-progress",
            dir.display()
        )));
    }
    if (summary.findings.as_ref()).is_some_and(|seen| !seen.missed_targets.is_empty()) {
        return Err(io::Error::other(format!(
            "{}: this run only missed a target of its challenge. A target holds for a whole run, so there is \
             nothing to shrink",
            dir.display()
        )));
    }
    if !summary.has_workload(&schedule.workload, workloads) {
        if schedule.workload == glomer_test::internal::REPLICA_WORKLOAD {
            return Err(io::Error::other(format!(
                "only a test can run replicas. To repeat and shrink this run, begin the test with \
                 `Test::replicas().schedule_file({:?})`",
                dir.join(SCHEDULE)
            )));
        }
        return Err(io::Error::other(format!(
            "{}: this command lacks the workload {} of this run; use `cargo glomer shrink` in the crate \
             of the workload",
            dir.display(),
            schedule.workload
        )));
    }
    let (workload, recorded) = settings::workload_and_case(dir, &schedule, workloads)?;
    let was_virtual = recorded.is_virtual();
    // The schedule has the changes to messages.
    let mut case = Case {
        clock: Some(ClockKind::Virtual),
        schedule: Some(Arc::clone(&schedule)),
        what_if: Vec::new(),
        ..recorded
    };
    check_faults(dir, &schedule)?;
    let is_of_test = case.program.is_empty();
    let is_trusted = consent::is_trusted(&case);
    // An argument may name a program, too, as for `python3`.
    let names_program = if args.program.is_empty() {
        !is_of_test
    } else {
        case.state_checks().next().is_some() || !case.args.is_empty()
    };
    if args.program.is_empty() {
        note_relative_program(&case)?;
    } else {
        case.program = (&args.program).into();
    }
    fit::checked_plan(&case, &workload, Some(&dir.join(SCHEDULE)))?;
    let stored = match summary.verdict {
        Some(_) => {
            let logs = Scratch::new()?;
            Some(stored::load(dir, None, workloads, Some(logs.path()))?.report)
        }
        None => None,
    };
    if names_program && !is_trusted && !args.yes {
        consent::ask(dir, &case)?;
    }
    let advise = |error: io::Error| {
        if args.program.is_empty() {
            io::Error::other(format!("{error}\n{OTHER_PROGRAM}"))
        } else {
            error
        }
    };
    let launch = Launch {
        program: ProgramOptions::from(case.program.clone())
            .find()
            .map_err(advise)?,
        args: case.args.clone(),
    };
    // An earlier version stored what a challenge denies beside the settings.
    if let Some(stored) = &stored {
        case.deny.clone_from(&stored.case.deny);
    }
    let output = Output {
        shrink_limit: args.limit,
        ..Output::new(PathBuf::new(), args.quiet)
    };
    let job = Job {
        logs: Logs::temporary()?,
        interrupt: signals::interrupt()?,
        ..Job::new(workload, case, NodeKind::Processes(&launch), output)
    };
    // In virtual time, the seed of a run in real time may not fail.
    if was_virtual && let Some(challenge) = &summary.challenge {
        job.challenge.get_or_init(|| challenge.clone());
    }
    let mut inquiry = job.run_seed(schedule.seed, Detail::Checks)?;
    // Another failure must also fail `glomer test --schedule`, which excuses a short run for having little to examine.
    if inquiry.trial.ending() != Ending::Valid
        && (stored.as_ref()).is_some_and(|stored| !has_stored_failure(stored, &inquiry.trial))
    {
        let Trial {
            mut case,
            plan,
            run,
            ..
        } = inquiry.trial;
        case.rules.is_replay = true;
        inquiry = Inquiry::new(Trial::new(case, plan, run));
    }
    if job.is_interrupted() {
        return Err(io::Error::other("interrupted; the folder stays as it is"));
    }
    if inquiry.trial.ending() == Ending::Valid {
        let is_unsettled = stored.is_some_and(|stored| stored.run.unsettled.is_some());
        let unsettled = if is_unsettled {
            summary.reason.as_ref()
        } else {
            None
        };
        let failure = summary.objections.first().or(unsettled);
        if let Some(failure) = failure
            && is_of_test
        {
            return Err(io::Error::other(format!(
                "{}: the checkers accept this run with the program. Only the test objected, and the \
                 command cannot run its code: {failure}",
                dir.display()
            )));
        }
        let how = if was_virtual {
            "with this program, so there is nothing to shrink"
        } else {
            "in virtual time. In real time, it may fail, since messages arrive in another order each time"
        };
        return Err(io::Error::other(format!(
            "the schedule of {} does not fail {how}",
            dir.display()
        )));
    }
    if let Some(stored) = stored.filter(|stored| !has_stored_failure(stored, &inquiry.trial)) {
        let report = Report::new(inquiry);
        let then = summary.reason.unwrap_or_else(|| stored.main_failure());
        let now = RunSummary::from_run(&report, Vec::new())
            .reason
            .unwrap_or_default();
        let text = format!(
            "{}: the program fails in another way than the stored run, so the folder stays as it is\n  \
             stored: {then}\n  now: {now}\nTo store and shrink the new failure:",
            dir.display()
        );
        return Err(io::Error::other(Blocks::command(
            text,
            job.command(&report, dir),
        )));
    }
    let report = Report::new(repetition::check(&job.lab(), inquiry, false));
    let smallest = shrink(&job, &report, dir);
    job.progress.clear();
    let smallest = smallest?;
    print(smallest.unwrap_or(
        "Not shrunk: the search was interrupted, a node hangs or loops, or the failure does not depend on the schedule.".into(),
    ))?;
    Ok(report.ending().exit_code())
}

/// Waits until no other command shrinks the run in `dir`. Returns `None` if its file system has no locks.
fn lock(dir: &Path) -> Option<File> {
    let folder = File::open(dir).ok()?;
    if let Err(TryLockError::WouldBlock) = folder.try_lock() {
        print_error(&format!(
            "Waiting for another `glomer shrink` of {}.",
            dir.display()
        ));
    }
    folder.lock().is_ok().then_some(folder)
}

/// Says which file a recorded relative path means, because the run may have started in another directory.
fn note_relative_program(case: &Case) -> io::Result<()> {
    let recorded = consent::path_of_program(case).map(Path::new);
    if let Some(path) = recorded.filter(|path| path.is_relative()) {
        print_error(&format!(
            "The run's program is {}. In this directory, that means {}; --bin names another one.",
            path.display(),
            std::path::absolute(path)?.display()
        ));
    }
    Ok(())
}

/// Shrinks the run in `dir`, and describes the result. An earlier smallest run stays if it is smaller, unless it
/// no longer fails.
fn shrink(job: &Job<'_>, whole: &Report, dir: &Path) -> io::Result<Option<Blocks>> {
    let lab = job.lab();
    let Some(replays) = Replays::new(&whole.inquiry, &lab) else {
        return Ok(None);
    };
    // The user may have shrunk the smallest run further.
    let mut small = dir.join(SMALLEST);
    let mut is_nested = false;
    while stored::has_related(&small, SMALLEST) {
        small = small.join(SMALLEST);
        is_nested = true;
    }
    // A damaged smallest run is not worth keeping.
    let earlier = match settings::schedule(&small) {
        Ok(stored) if replays.fails(&stored)? || job.is_interrupted() => Some(stored),
        _ => None,
    };
    let show = |headway| drop(job.show(&Event::Shrinking(headway)));
    let mut found = replays
        .to_the_end()
        .smallest(&show)?
        .map(|found| found.map(Report::new));
    let reached = found
        .as_ref()
        .map_or(&whole.run.schedule, |shrunk| &shrunk.schedule);
    // Of two equal runs, the new one has the better page, unless its search was interrupted.
    let wins_tie = is_nested || job.is_interrupted();
    match earlier.as_ref().filter(|earlier| {
        parts(earlier) < parts(reached) || parts(earlier) == parts(reached) && wins_tie
    }) {
        None => {
            if found.is_ok() && stored::has_related(dir, SMALLEST) {
                job.progress.print(&format!(
                    "The earlier smallest run is now in {}",
                    set_aside(dir)?.display()
                ));
            }
            job.store_smallest(Some(&mut found), dir)?;
            let has_result = found.is_ok() || !job.is_interrupted();
            Ok(has_result.then(|| job.layout(whole, Some(&found), &[], dir)))
        }
        Some(earlier) => Ok(Some(
            format!(
                "The stored smallest run stays ({}), because this search {} ({}).\nReport: {}",
                earlier.size(),
                if job.is_interrupted() {
                    "was interrupted"
                } else {
                    "found no smaller one"
                },
                reached.size(),
                small.join("index.html").display()
            )
            .into(),
        )),
    }
}

/// Renames the folder of the smallest run, in which the user may have edited or added files. Returns its new path.
fn set_aside(dir: &Path) -> io::Result<PathBuf> {
    let mut names = (1..u64::MAX).map(|number| dir.join(format!("{SMALLEST}-{number}")));
    let free = names
        .find(|path| path.symlink_metadata().is_err())
        .expect("a name is free");
    let _lock = lock(&dir.join(SMALLEST));
    std::fs::rename(dir.join(SMALLEST), &free).map_err(folder::with_path(&free))?;
    Ok(free)
}

/// Checks that the command has all faults of a schedule.
fn check_faults(dir: &Path, schedule: &Schedule) -> io::Result<()> {
    let faults = schedule.faults.iter();
    match faults
        .map(|entry| &entry.fault)
        .find(|name| glomer_engine::internal::replayed(name).is_err())
    {
        None => Ok(()),
        Some(name) => Err(io::Error::other(format!(
            "{}: the command cannot inject the fault {name:?}. Disk faults and custom faults \
             need nodes in the process of a `Test`, which shrinks its runs itself",
            dir.join(SCHEDULE).display()
        ))),
    }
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
        Some(within) if within.as_os_str().is_empty() => PathBuf::from("."),
        Some(within) => within.to_owned(),
        None => full,
    }
}
