//! `glomer test`: runs nodes, checks the history, and writes the results.

pub(super) mod failure;
pub mod fit;
pub(super) mod job;
mod other_workload;
pub(super) mod output;
mod processes;
mod regression;
pub(super) mod saving;
mod search;
pub(super) mod seeds;
mod series;
pub(super) mod signals;

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::{env, io};

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{AnyWorkload, Workloads};
use glomer_engine::workloads::{Broadcast, Workload};
use glomer_test::internal::case::{Case, DeliveryOrder, Style};
use glomer_test::internal::stored::folder;

use self::job::{Job, Logs};
use crate::command::options::commas::MissingCommas;
use crate::command::options::{DEFAULT_WORKLOAD, Ignored, TestOptions, program};
use crate::command::stored::home;
use crate::command::terminal::layout::print_error;
use crate::command::terminal::shell::shell_command;
use crate::command::usage;
use crate::drivers::process::Launch;
use crate::drivers::{NodeKind, RemoteNodes};

const EXAMPLE: &str = "Example: glomer test -w broadcast --bin path/to/node";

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
pub fn run(args: Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let Args {
        mut options,
        ignored,
    } = args;
    let given = &mut options.given.case;
    match (given.program.is_empty(), given.bare.first()) {
        (true, Some(word)) => {
            let case = given.to_case().map_err(io::Error::other)?;
            let lists = MissingCommas::find(&case, &given.bare);
            // A program may have a name that suits a node, but its file exists.
            return Err(io::Error::other(match lists.first() {
                Some(list) if !Path::new(word).is_file() => list.error().into(),
                _ => usage::with_bin(word),
            }));
        }
        (true, None) => {
            given.program = program::current_binary()
                .map_err(|error| io::Error::other(format!("{error}\n{EXAMPLE}")))?
        }
        (false, Some(_)) => print_error(&format!(
            "Arguments for the nodes: {}",
            shell_command(&given.bare)
        )),
        (false, None) => {}
    }
    let (workload, case) = prepare(&options, workloads)?;
    let launch = Launch {
        program: options.given.case.program.find()?,
        args: case.args.clone(),
    };
    if options.guesses_workload() {
        print_error(&format!(
            "Testing with the default workload, {workload}. Choose another one with -w, such as -w broadcast."
        ));
    }
    let ignored = ignored.given();
    if !ignored.is_empty() {
        let verb = if ignored.len() == 1 { "has" } else { "have" };
        print_error(&format!("{} {verb} no effect here", ignored.join(", ")));
    }
    runs(
        &options,
        workloads,
        workload,
        case,
        NodeKind::Processes(&launch),
    )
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
    let (workload, case) = prepare(options, workloads)?;
    runs(options, workloads, workload, case, NodeKind::Remote(nodes))
}

/// Returns the workload and the case of the options and their schedule. Prints what it assumes and ignores.
fn prepare(options: &TestOptions, workloads: &Workloads) -> io::Result<(AnyWorkload, Case)> {
    let typed = &options.given.case;
    let selection = &options.selection;
    let mut given = typed.to_case().map_err(io::Error::other)?;
    if let Some(list) = MissingCommas::find(&given, &typed.bare).first() {
        return Err(io::Error::other(list.error()));
    }
    given.swarm = selection.swarm;
    let file = typed.schedule.as_deref();
    let stored = file.map(Schedule::open).transpose()?;
    let in_file = |error: String| match file {
        Some(file) => folder::with_path(file)(io::Error::other(error)),
        None => io::Error::other(error),
    };
    let name = typed
        .workload
        .as_ref()
        .or(stored.as_ref().map(|stored| &stored.workload));
    let workload = workloads
        .get(name.map_or(DEFAULT_WORKLOAD, |name| name))
        .map_err(in_file)?;
    let mut case = given.clone();
    let mut notes = Vec::<String>::new();
    if let Some(schedule) = stored.map(Arc::new) {
        let replay = case
            .prepare_replay(&given, workload, &schedule, &[], Style::Options)
            .map_err(in_file)?;
        let recorded = replay.recorded;
        (case, notes) = (replay.case, replay.warnings);
        notes.extend(options.unknown_in(&schedule.typed_command).map(|option| format!("{option:?} in \"arguments\" of the schedule has no effect, because it is not an option of a run")));
        if case.args.is_empty() && !recorded.args.is_empty() {
            notes.push(format!(
                "the recorded nodes had arguments; if this program needs them, add: {}",
                shell_command(&recorded.node_arguments())
            ));
        }
        let taken = shell_command(&case.added_to(&given));
        notes.extend(
            (!taken.is_empty()).then(|| format!("Replaying with the recorded options: {taken}")),
        );
    }
    // In real time, each of several runs has Maelstrom's settings.
    let is_search = selection.is_series() && case.is_virtual();
    case.draws = case.schedule.is_none() && (is_search || case.swarm);
    case.rules.tries_neighbours = case.schedule.is_some() && is_search;
    given.draws = case.draws;
    // People compare the latencies of a single broadcast run with Maelstrom's, which delivers in turn.
    let is_compared = workload.name() == Broadcast::NAME && !selection.is_series() && !case.swarm;
    if case.schedule.is_none() && !is_compared {
        case.delivery.get_or_insert(DeliveryOrder::OnTime);
    }
    let plan = fit::checked_plan(&case, workload, file)?;
    given
        .check_effects(&plan, Style::Options)
        .map_err(io::Error::other)?;
    if options.output.jobs.is_some() && !case.is_virtual() {
        return Err(fit::needs_virtual_time("--jobs"));
    }
    if file.is_none() {
        notes.extend(fit::size_warning(&plan));
    }
    notes.extend(given.ignored(&plan, Style::Options));
    notes.extend(ignored_variables());
    if !selection.allow_unreached.is_empty() && !(case.draws && case.is_virtual()) {
        notes
            .push("--allow-unreached has no effect outside of a search in virtual time".to_owned());
    }
    notes.iter().for_each(print_error);
    Ok((workload.clone(), case))
}

/// Returns a warning for each environment variable that the user may expect to affect the command.
pub(super) fn ignored_variables() -> impl Iterator<Item = String> {
    let of_tests = [
        ("GLOMER_SEED", "--seed"),
        ("GLOMER_SEEDS", "--seed and --runs"),
        ("GLOMER_SEARCH_TIME", "--search-time"),
        ("GLOMER_JOBS", "--jobs"),
        ("GLOMER_KEEP_GOING", "--runs"),
        ("GLOMER_WHAT_IF", "--what-if"),
        ("GLOMER_SHRINK", "--no-shrink"),
    ];
    of_tests
        .into_iter()
        .filter(|(name, _)| env::var_os(name).is_some_and(|value| !value.is_empty()))
        .map(|(name, option)| {
            format!("{name} has no effect outside of `cargo test`; `glomer test` has {option}")
        })
        .chain(home::warning())
}

fn runs(
    options: &TestOptions,
    workloads: &Workloads,
    workload: AnyWorkload,
    case: Case,
    nodes: NodeKind<'_>,
) -> io::Result<ExitCode> {
    let selection = &options.selection;
    let recorded = case.schedule.as_ref().map(|schedule| schedule.seed);
    let seeds = seeds::selected(selection, recorded)?;
    if let Some(seed) = recorded
        && case.rules.tries_neighbours
        && !seeds.contains(seed)
    {
        print_error(&format!(
            "Warning: these runs omit the seed {seed} of the schedule, so its failure may not recur; \
             to include it, use --runs without --seed"
        ));
    }
    let is_parallel = seeds.total() != Some(1) && case.is_virtual();
    let mut job = Job {
        logs: if is_parallel {
            Logs::temporary()?
        } else {
            Logs::in_store()
        },
        jobs: is_parallel.then(|| options.output.threads()),
        kept_options: options.given.others.clone(),
        schedule_file: options.given.case.schedule.clone(),
        other_workloads: options.guesses_workload().then_some(workloads),
        interrupt: signals::interrupt()?,
        ..Job::new(workload, case, nodes, options.output.clone())
    };
    job.complete_faults()?;
    let run = if is_parallel {
        search::run
    } else {
        series::run
    };
    Ok(run(&job, selection, &seeds)?.exit_code())
}
