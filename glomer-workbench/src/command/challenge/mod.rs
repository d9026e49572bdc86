//! `glomer challenge`: the [Gossip Glomers] with their official options and targets.
//!
//! [Gossip Glomers]: https://fly.io/dist-sys/

mod conclusion;
mod fixed;
mod hints;
mod load;
mod outcome;
mod seeds;
mod series;
mod stages;
mod table;
mod targets;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use clap::builder::PossibleValuesParser;
use glomer_checkers_core::internal::Name;
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::{Broadcast, Topology, Workload};
use glomer_test::internal::case::forms::positive;
use glomer_test::internal::case::{Case, ClockKind, NodeProgram, option};
use glomer_test::internal::checks::finding::Finding;
use glomer_test::internal::judge::{Ending, Trial};
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::summary::ChallengeSeed;
use serde::{Deserialize, Serialize};

pub(super) use self::fixed::fixed_options;
use self::outcome::{ChallengeResult, ChallengeRun};
use self::series::Series;
use self::table::{CHALLENGES, Challenge, Sequel};
use crate::command::options::SharedOptions;
use crate::command::options::program::{self, Located, ProgramOptions};
use crate::command::options::workspace::{self, Metadata, Runnable};
use crate::command::terminal::layout::{print, print_error};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::{fit, ignored_variables, signals};
use crate::drivers::process::Launch;
use crate::drivers::terminal;
use crate::drivers::virtual_processes::check_tracer;

/// The options of `glomer challenge`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = AFTER_HELP, args_override_self = true)]
#[command(mut_arg("clock", |clock| clock.default_value("virtual").help(CLOCK_HELP)))]
#[command(mut_arg("traced", |traced| traced.default_value("true").long_help(TRACED_HELP)))]
pub struct Args {
    /// Challenge to run, such as 3c, or `all`. Default: list the challenges
    #[arg(value_name = "CHALLENGE", value_parser = PossibleValuesParser::new(names()))]
    challenge: Option<String>,

    /// The program that the nodes run.
    #[command(flatten)]
    program: Option<ProgramOptions>,

    /// Random seed that determines operations, latencies and faults. Default: a new seed for each
    /// run
    #[arg(long, value_name = "NUM")]
    seed: Option<u64>,

    /// Number of runs, each with a higher seed. Stops at the first run that fails
    ///
    /// Default: 1 in real time or with --seed. Otherwise, the default is 20; if the runs have many messages, there
    /// are fewer. 3d then runs again under partitions, with the same limit.
    #[arg(long, alias = "test-count", value_name = "NUM", value_parser = positive::<u64>)]
    runs: Option<u64>,

    /// In virtual time, begin with the official runs. The run of one second then follows them
    #[arg(long)]
    no_short_run: bool,

    /// Topology that the broadcast challenges suggest to the nodes. Default: grid
    #[arg(long, value_name = "SPEC")]
    topology: Option<Topology>,

    #[command(flatten)]
    options: SharedOptions,

    /// Arguments for the program
    #[arg(last = true, value_name = "ARGS")]
    args: Vec<String>,
}

impl Args {
    /// Returns the program, and the settings that the user chose.
    fn given(&self, challenge: &Challenge, program: NodeProgram) -> Case {
        Case {
            program,
            args: self.args.clone(),
            topology: if challenge.has_topology() {
                self.topology
            } else {
                None
            },
            clock: self.options.time.clock.or(Some(ClockKind::Virtual)),
            ..self.options.time.to_case()
        }
    }

    fn is_virtual(&self) -> bool {
        self.options.time.clock != Some(ClockKind::Real)
    }

    fn is_quiet(&self) -> bool {
        self.options.output.quiet || self.options.output.json
    }
}

const CLOCK_HELP: &str =
    "Real or virtual time. If this machine cannot trace the program, the default is real time";

const TRACED_HELP: &str = "\
    Make a Glomer node's system clock and random numbers deterministic, in virtual time\n\n\
    A challenge does that wherever the tracer works, unless a handler sleeps.";

const AFTER_HELP: &str = "\
    Without --bin, --package and --example, the command uses the program of the workspace member \
    that you are in, unless that program has the name of another challenge. Elsewhere, and for `all`, \
    it uses the binary or example with the name of the challenge, such as echo, unique-ids or \
    maelstrom-broadcast. If none has that name, it uses the binary that `cargo run` starts.\n\n\
    Exit codes: 0 done, 1 not done (invalid, or a target was missed), 2 unknown, 255 wrong usage \
    or a run that was cut short";

/// The value of the argument for all challenges.
const ALL: &str = "all";

fn names() -> Vec<&'static str> {
    let names = CHALLENGES.iter().map(|challenge| challenge.name);
    names.chain([ALL]).collect()
}

/// The results of the challenges that ran, by name. The store has them in a file.
#[derive(Default, Serialize, Deserialize)]
struct CompletedChallenges(BTreeMap<String, ChallengeResult>);

impl CompletedChallenges {
    const FILE: &str = "challenges.json";

    /// Keeps other commands from the file until the result is dropped. A store that cannot be locked still works.
    fn lock(store: &Path) -> Option<fs::File> {
        fs::File::open(store).ok().filter(|dir| dir.lock().is_ok())
    }

    /// Reads the file of a store. Returns no results if the file does not exist.
    fn read(store: &Path) -> io::Result<CompletedChallenges> {
        let file = store.join(CompletedChallenges::FILE);
        let text = match fs::read(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Ok(CompletedChallenges::default());
            }
            Err(error) => return Err(folder::with_path(&file)(error)),
        };
        serde_json::from_slice(&text).map_err(|error| {
            let file = file.display();
            io::Error::other(format!("{file}: {error}; delete the file to start again"))
        })
    }

    /// Adds a result to the file, which another command may have changed during the runs.
    fn add(store: &Path, outcome: ChallengeResult) -> io::Result<()> {
        let _lock = CompletedChallenges::lock(store);
        let mut all = CompletedChallenges::read(store)?;
        all.0.insert(outcome.challenge.clone(), outcome);
        let text = serde_json::to_string_pretty(&all).map_err(io::Error::other)?;
        // The commands in the file have the arguments of the nodes.
        folder::write_private(&store.join(CompletedChallenges::FILE), &text)
    }
}

/// Returns the workload of the challenge with this name, such as `broadcast` for `3c`.
pub(super) fn workload_of(name: &str) -> Option<&'static str> {
    let challenge = CHALLENGES.iter().find(|challenge| challenge.name == name)?;
    Some(challenge.workload)
}

/// Returns the name of the first challenge with this workload.
pub(super) fn first_of(workload: &str) -> Option<&'static str> {
    let challenge = CHALLENGES
        .iter()
        .find(|challenge| challenge.workload == workload)?;
    Some(challenge.name)
}

/// Returns the hint for a finding in the challenge with this name.
pub(super) fn hint(challenge: &str, finding: Option<Name>, uses_glomer: bool) -> Option<Blocks> {
    let challenge = CHALLENGES.iter().find(|known| known.name == challenge)?;
    Some(challenge.hint(finding, uses_glomer))
}

/// Returns the targets that a run misses. They are not for the variants of a schedule, which have other loads.
pub(super) fn missed_targets(trial: &Trial) -> Vec<Finding> {
    let name = trial.case.targets_of.as_deref();
    match CHALLENGES
        .iter()
        .find(|challenge| name == Some(challenge.name))
    {
        Some(challenge) if !trial.case.rules.tries_neighbours => {
            targets::misses(challenge.targets, trial)
        }
        _ => Vec::new(),
    }
}

/// Returns the command that repeats a run of a challenge, with further options. No challenge changes messages.
pub(super) fn command(run: &ChallengeSeed, case: &Case, kept: &[String]) -> Option<String> {
    // The name may come from the folder of a stranger.
    if workload_of(&run.name).is_none() || run.is_extra || !case.what_if.is_empty() {
        return None;
    }
    let mut further = [kept, &option("seed", run.seed)].concat();
    further.extend(run.no_short_run.then(|| "--no-short-run".to_owned()));
    Some(command_line(&run.name, case, &further))
}

/// Returns the command of a challenge, with those settings of a case that the user may choose.
fn command_line(name: &str, case: &Case, further: &[String]) -> String {
    let given = Case {
        program: case.program.clone(),
        topology: case.topology,
        clock: (!case.is_virtual()).then_some(ClockKind::Real),
        traced: case.traced.filter(|traced| !traced),
        init_timeout: case.init_timeout,
        ..Case::default()
    };
    let words = [
        this_program(),
        vec!["challenge".to_owned(), name.to_owned()],
        given.options(),
        further.to_vec(),
        case.node_arguments(),
    ];
    shell_command(&words.concat())
}

/// Runs the command.
///
/// # Errors
/// If a program cannot be found or built, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let output = &args.options.output;
    let done = {
        let _lock = CompletedChallenges::lock(&output.store);
        CompletedChallenges::read(&output.store)?
    };
    let Some(wanted) = &args.challenge else {
        list(args, &done)?;
        return Ok(ExitCode::SUCCESS);
    };
    let wanted: Vec<&Challenge> = CHALLENGES
        .iter()
        .filter(|challenge| wanted == ALL || challenge.name == wanted)
        .collect();
    if output.jobs.is_some() && !args.is_virtual() {
        return Err(fit::needs_virtual_time("--jobs"));
    }
    if args.no_short_run && !args.is_virtual() {
        print_error(
            &"--no-short-run has no effect here, because only virtual time has a short run",
        );
    }

    // Find all programs first, so that errors show before the first run.
    let programs = programs(args, &wanted)?;
    if args.topology.is_some() && !wanted.iter().any(|challenge| challenge.has_topology()) {
        print_error(&"--topology has no effect here, because only challenge 3 has a topology");
    }
    ignored_variables().for_each(|warning| print_error(&warning));

    let interrupt = signals::interrupt()?;
    let mut outcomes = Vec::new();
    let mut worst = Ending::Valid;
    for (challenge, program) in wanted.iter().zip(programs) {
        let mut run = challenge.run(args, &program, workloads, &interrupt)?;
        let ending = run.ending;
        worst = worst.max(ending);
        if run.has_failed_start
            && let Some(warning) = passed_over(args, challenge)
        {
            run.outcome.warnings.push(warning.clone());
            run.warnings.push(warning.into());
        }

        let outcome = run.outcome.clone();
        if !output.json && wanted.len() == 1 {
            let mut next = Blocks::default();
            if outcome.done {
                next.extend(challenge.advice(args, program.program.clone()));
                next.extend(challenge.way_to_next(args, program.program));
            }
            print(run.in_full(challenge, next))?;
        } else if !output.json {
            print(outcome.in_a_line(challenge))?;
        }

        outcomes.push(outcome.clone());
        let is_interrupted = interrupt.load(Ordering::Relaxed);
        // An interrupted run says nothing of the program.
        if !is_interrupted || ending != Ending::Broken {
            CompletedChallenges::add(&output.store, outcome)?;
        }
        if is_interrupted && outcomes.len() < wanted.len() {
            worst = Ending::Broken;
            break;
        }
    }

    if output.json {
        terminal::print(&serde_json::to_string_pretty(&outcomes).map_err(io::Error::other)?)?;
    }
    Ok(worst.exit_code())
}

/// Prints the challenges, and which of them are completed.
fn list(args: &Args, done: &CompletedChallenges) -> io::Result<()> {
    if args.options.output.json {
        let outcomes: Vec<&ChallengeResult> = done.0.values().collect();
        return terminal::print(
            &serde_json::to_string_pretty(&outcomes).map_err(io::Error::other)?,
        );
    }
    for challenge in &CHALLENGES {
        let state = match done.0.get(challenge.name) {
            Some(outcome) if outcome.done => "done",
            Some(_) => "not yet",
            None => "",
        };
        let Challenge { name, about, .. } = challenge;
        print(format!("{name:<3} {about:<66} {state}").trim_end())?;
    }
    Ok(())
}

impl Challenge {
    fn run(
        &self,
        args: &Args,
        located: &Located,
        workloads: &Workloads,
        interrupt: &Arc<AtomicBool>,
    ) -> io::Result<ChallengeRun> {
        let workload = workloads.get(self.workload).map_err(io::Error::other)?;
        let launch = Launch {
            program: located.path.clone(),
            args: args.args.clone(),
        };
        let run =
            |given: &Case| Series::new(self, args, given, workload, &launch, interrupt)?.run();

        let mut given = args.given(self, located.program.clone());
        // The tracer gives each node virtual time for the system's clock, and seeds its hash maps.
        if given.is_virtual() && check_tracer("a challenge").is_ok() {
            given.traced.get_or_insert(true);
        }
        match run(&given) {
            Err(error)
                if lacks_tracer(&error)
                    && args.options.time.clock.is_none()
                    && given.traced != Some(true) =>
            {
                print_error(&format!(
                    "This machine cannot trace the program, so challenge {} runs once in real time. To see why, add --clock virtual.",
                    self.name
                ));
                given.clock = Some(ClockKind::Real);
                run(&given)
            }
            ended => ended,
        }
    }

    /// Returns how to try more runs, if one run says little.
    fn advice(&self, args: &Args, program: NodeProgram) -> Option<Blocks> {
        let is_one_by_default = !args.is_virtual() || args.seed.is_some();
        let is_one = args.runs.map_or(is_one_by_default, |runs| runs == 1);
        if !is_one || !self.has_faults() {
            return None;
        }
        let case = Case {
            clock: Some(ClockKind::Virtual),
            ..args.given(self, program)
        };
        Some(Blocks::command(
            "Each seed has different faults, so one run proves little. To try more:",
            command_line(self.name, &case, &args.options.kept),
        ))
    }

    /// Names the next challenge, with its command. Another workload needs another program.
    fn way_to_next(&self, args: &Args, program: NodeProgram) -> Option<Blocks> {
        let mut later = CHALLENGES
            .iter()
            .skip_while(|other| other.name != self.name);
        let next = later.nth(1)?;
        let mut case = args.given(next, program);
        if next.workload != self.workload {
            let is_given = args.program.is_some();
            case.program = NodeProgram {
                bin: is_given.then(|| "path/to/node".to_owned()),
                ..NodeProgram::default()
            };
            case.args.clear();
        }
        Some(Blocks::command(
            format!("Next is challenge {}. {}:", next.name, next.about),
            command_line(next.name, &case, &args.options.kept),
        ))
    }

    fn has_topology(&self) -> bool {
        self.workload == Broadcast::NAME
    }

    fn has_faults(&self) -> bool {
        self.sequel == Some(Sequel::Partitions) || (self.case)().nemesis.is_some()
    }
}

fn lacks_tracer(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    matches!(
        cause,
        Some(glomer_clock::Error::Unsupported | glomer_clock::Error::Forbidden { .. })
    )
}

/// Returns the programs with the best name for a challenge.
fn named_after<'a>(
    challenge: &Challenge,
    programs: impl Iterator<Item = Runnable<'a>>,
) -> Vec<Runnable<'a>> {
    let mut programs: Vec<_> = programs.collect();
    let mut names = challenge.programs.iter();
    let best = names.find(|name| programs.iter().any(|program| program.is_named(name)));
    programs.retain(|program| best.is_some_and(|name| program.is_named(name)));
    programs
}

/// Returns the programs that suit a challenge equally well. The first one is tested.
///
/// If the challenge runs alone, the member that the user is in comes before the rest of the workspace.
fn candidates<'a>(
    challenge: &Challenge,
    metadata: &'a Metadata,
    is_alone: bool,
) -> Vec<Runnable<'a>> {
    if is_alone && let Some(member) = metadata.current_member() {
        let named = named_after(challenge, member.programs());
        if !named.is_empty() {
            return named;
        }
        let mut names = CHALLENGES.iter().flat_map(|challenge| challenge.programs);
        if let [binary] = metadata.default_binaries()[..]
            && !names.any(|name| binary.is_named(name))
        {
            return vec![binary];
        }
    }
    named_after(challenge, metadata.programs())
}

/// Names the program with the name of the challenge, if the command has chosen the member that the user is in instead.
fn passed_over(args: &Args, challenge: &Challenge) -> Option<String> {
    if args.program.is_some() || args.challenge.as_deref() == Some(ALL) {
        return None;
    }
    let metadata = workspace::metadata().ok()?;
    let chosen = *candidates(challenge, &metadata, true).first()?;
    let named = *named_after(challenge, metadata.programs()).first()?;
    let options = Case {
        program: (&ProgramOptions::selecting(named)).into(),
        ..Case::default()
    };
    (named != chosen).then(|| {
        format!(
            "this folder has {chosen}, which failed at its start. To test {named} instead, add {}",
            shell_command(&options.options())
        )
    })
}

/// Returns the program of each challenge: the selected one, or one of the workspace.
fn programs(args: &Args, wanted: &[&Challenge]) -> io::Result<Vec<Located>> {
    if let Some(program) = &args.program {
        return Ok(vec![program.locate()?; wanted.len()]);
    }

    let metadata = workspace::metadata()?;
    let mut chosen = Vec::new();
    let mut namesakes = Vec::new();
    let mut missing = Vec::new();
    for challenge in wanted {
        match candidates(challenge, &metadata, wanted.len() == 1)[..] {
            [first, ref others @ ..] => {
                if !chosen.contains(&first) {
                    namesakes.extend(others);
                }
                chosen.push(first);
            }
            [] => missing.push(format!(
                "{} ({})",
                challenge.name,
                challenge.programs.join(" or ")
            )),
        }
    }
    if chosen.is_empty()
        && let Ok(program) = program::current_binary()
    {
        return Ok(vec![program.locate()?; wanted.len()]);
    }
    if !missing.is_empty() {
        return Err(io::Error::other(format!(
            "this workspace has no binary or example with the name of {} {}; select the program \
             with --bin, --package or --example",
            if missing.len() == 1 {
                "challenge"
            } else {
                "challenges"
            },
            missing.join(", ")
        )));
    }

    // Challenges that share a program are neighbours, so it is named and built once.
    let groups = chosen.chunk_by(PartialEq::eq);
    program::announce(
        &metadata,
        &Vec::from_iter(groups.clone().map(|group| group[0])),
    );
    if !namesakes.is_empty() {
        program::warn_of_untested(&namesakes, "in spite of the same name");
    }
    let mut located = Vec::new();
    for group in groups {
        located.extend(vec![
            ProgramOptions::selecting(group[0]).locate()?;
            group.len()
        ]);
    }
    Ok(located)
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches};

    use super::*;

    #[test]
    fn one_run_with_faults_leads_to_more() {
        let advice = |name: &str, given: &str| {
            let command = Args::augment_args(clap::Command::new("challenge"));
            let command = command.mut_group("Program", |program| program.required(false));
            let words = format!("challenge {name} {given}");
            let args = command.get_matches_from(words.split_whitespace());
            let args = Args::from_arg_matches(&args).unwrap();
            let challenge = CHALLENGES
                .iter()
                .find(|challenge| challenge.name == name)
                .unwrap();
            challenge
                .advice(&args, args.program.as_ref().unwrap().into())
                .map(|advice| advice.to_string())
        };
        let text = advice("3c", "--bin node --clock real -- --fast").unwrap();
        let command = "challenge 3c --bin node -- --fast";
        assert!(text.ends_with(command), "{text}");
        assert_eq!(advice("3c", "--bin node --seed 1 -- --fast"), Some(text));
        assert_eq!(advice("3b", "--bin node --seed 1"), None);
        assert_eq!(advice("3c", "--bin node"), None);
    }
}
