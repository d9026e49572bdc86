//! `glomer challenge`: the [Gossip Glomers] with their official options and targets.
//!
//! [Gossip Glomers]: https://fly.io/dist-sys/

mod outcome;
mod seeds;
mod series;
mod table;
mod targets;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use clap::ValueEnum;
use clap::builder::PossibleValuesParser;
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::{Broadcast, Topology, Workload};
use glomer_test::internal::case::forms::positive;
use glomer_test::internal::case::{Case, ClockKind, option};
use glomer_test::internal::results::Ending;
use glomer_test::internal::stored::summary::ChallengeSeed;
use serde::{Deserialize, Serialize};

use self::outcome::{ChallengeResult, ChallengeRun};
use self::series::{Part, Series};
use self::table::{CHALLENGES, Challenge};
use crate::command::options::program::{self, Located, ProgramOptions};
use crate::command::terminal::layout::{print, print_error};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::{ignored_variables, signals};
use crate::drivers::terminal;

/// The options of `glomer challenge`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    /// Challenge to run, such as 3c, or `all`. Default: list the challenges
    #[arg(value_name = "CHALLENGE", value_parser = PossibleValuesParser::new(names()))]
    challenge: Option<String>,

    /// The program that the nodes run.
    #[command(flatten)]
    program: Option<ProgramOptions>,

    /// Real or virtual time
    #[arg(long, value_name = "CLOCK", default_value = "real")]
    clock: ClockKind,

    /// Random seed that determines operations, latencies and faults. Default: a new seed for each
    /// run
    #[arg(long, value_name = "NUM")]
    seed: Option<u64>,

    /// Number of runs, each with a higher seed. Stops at the first run that fails
    ///
    /// Default: 1 in real time or with --seed. In virtual time, the default is 20, or fewer if the runs
    /// have many messages. 3d and 3e then run again under partitions, with the same limit.
    #[arg(long, value_name = "NUM", value_parser = positive::<u64>)]
    runs: Option<u64>,

    /// Topology that the broadcast challenges suggest to the nodes. Default: grid
    #[arg(long, value_name = "SPEC")]
    topology: Option<Topology>,

    /// Do not shrink a failed run to a smaller counterexample
    #[arg(long)]
    no_shrink: bool,

    /// Show the nodes' standard error
    #[arg(long)]
    log_stderr: bool,

    /// Directory for the results, and for the list of completed challenges
    #[arg(long, value_name = "DIR", default_value = STORE)]
    store: PathBuf,

    /// Print the result as JSON, and nothing else
    #[arg(long)]
    json: bool,

    /// Do not show progress
    #[arg(short, long)]
    quiet: bool,

    /// Arguments for the program
    #[arg(last = true, value_name = "ARGS")]
    args: Vec<String>,
}

const AFTER_HELP: &str = "\
    Without --bin, --package and --example, the command uses the binary or example of the \
    workspace with the name of the challenge, such as echo, unique-ids or maelstrom-broadcast. \
    If none has that name, it uses the only binary of the current crate.\n\n\
    Exit codes: 0 done, 1 not done (invalid, or a target was missed), 2 unknown, 255 wrong usage \
    or a run that was cut short";

/// The default store, which `glomer test` has, too.
const STORE: &str = "store";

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

    /// Reads the file of a store. Returns no results if the file does not exist.
    fn read(store: &Path) -> io::Result<CompletedChallenges> {
        let file = store.join(CompletedChallenges::FILE);
        let text = match fs::read(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Ok(CompletedChallenges::default());
            }
            Err(error) => return Err(error),
        };
        serde_json::from_slice(&text).map_err(|error| {
            let file = file.display();
            io::Error::other(format!("{file}: {error}; delete the file to start again"))
        })
    }

    fn write(&self, store: &Path) -> io::Result<()> {
        let text = serde_json::to_string_pretty(self).map_err(io::Error::other)?;
        glomer_test::internal::stored::folder::write(&store.join(CompletedChallenges::FILE), &text)
    }
}

/// Returns the workload of the challenge with this name, such as `broadcast` for `3c`.
pub(super) fn workload_of(name: &str) -> Option<&'static str> {
    let challenge = CHALLENGES.iter().find(|challenge| challenge.name == name)?;
    Some(challenge.workload)
}

/// Returns the command that repeats a run of a challenge, with further options. Unlike a replay, it has the
/// targets and the rules of the challenge.
pub(super) fn command(run: &ChallengeSeed, case: &Case, kept: &[String]) -> Option<String> {
    // The name may come from the folder of a stranger.
    workload_of(&run.name)?;
    let given = Case {
        program: case.program.clone(),
        clock: case.is_virtual().then_some(ClockKind::Virtual),
        topology: case.topology,
        ..Case::default()
    };
    let words = [
        this_program(),
        vec!["challenge".to_owned(), run.name.clone()],
        given.options(),
        kept.to_vec(),
        option("seed", run.seed),
        case.node_arguments(),
    ];
    Some(shell_command(&words.concat()))
}

/// Runs the command.
///
/// # Errors
/// If a program cannot be found or built, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let mut done = CompletedChallenges::read(&args.store)?;
    let Some(wanted) = &args.challenge else {
        list(args, &done)?;
        return Ok(ExitCode::SUCCESS);
    };
    let wanted: Vec<&Challenge> = CHALLENGES
        .iter()
        .filter(|challenge| wanted == ALL || challenge.name == wanted)
        .collect();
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
        let ChallengeRun {
            outcome,
            failure,
            warnings,
            ending,
        } = challenge.run(args, &program, workloads, &interrupt)?;
        worst = worst.max(ending);
        if !args.json {
            print(&if wanted.len() == 1 {
                let more = if outcome.done {
                    challenge.advice(args)
                } else {
                    None
                };
                outcome.in_full(&warnings, failure, more)
            } else {
                outcome.in_a_line(challenge)
            })?;
        }
        outcomes.push(outcome.clone());
        // An interrupted run says nothing of the program.
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
        done.0.insert(challenge.name.to_owned(), outcome);
        done.write(&args.store)?;
    }
    if args.json {
        terminal::print(&serde_json::to_string_pretty(&outcomes).map_err(io::Error::other)?)?;
    }
    Ok(worst.exit_code())
}

/// Prints the challenges, and which of them are completed.
fn list(args: &Args, done: &CompletedChallenges) -> io::Result<()> {
    if args.json {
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
        let series = |part: Part| Series {
            challenge: self,
            part,
            args,
            located,
            interrupt,
        };
        let official = series(Part::Official).run(workloads)?;
        if !self.adds_partitions || !official.outcome.done {
            return Ok(official);
        }
        Ok(official.followed_by(series(Part::Partitions).run(workloads)?))
    }

    /// Returns how to try more runs, if one run says little.
    fn advice(&self, args: &Args) -> Option<String> {
        let is_one_by_default = args.clock != ClockKind::Virtual || args.seed.is_some();
        let is_one = args.runs.map_or(is_one_by_default, |runs| runs == 1);
        if !is_one || !self.has_faults() {
            return None;
        }
        let mut words = this_program();
        words.extend(["challenge", self.name, "--clock", "virtual"].map(str::to_owned));
        words.extend(args.program.iter().flat_map(ProgramOptions::to_args));
        if let Some(topology) = args.topology.and_then(|shape| shape.to_possible_value()) {
            words.extend(option("topology", topology.get_name()));
        }
        if !args.args.is_empty() {
            words.push("--".to_owned());
            words.extend_from_slice(&args.args);
        }
        Some(format!(
            "One run with faults shows little, since each run has others. To try more:\n  {}",
            shell_command(&words)
        ))
    }

    fn has_topology(&self) -> bool {
        self.workload == Broadcast::NAME
    }

    fn has_faults(&self) -> bool {
        self.adds_partitions || (self.case)().nemesis.is_some()
    }
}

/// Returns the program of each challenge: the selected one, or one of the workspace.
fn programs(args: &Args, wanted: &[&Challenge]) -> io::Result<Vec<Located>> {
    if let Some(program) = &args.program {
        return Ok(vec![program.locate()?; wanted.len()]);
    }
    let found = program::workspace_programs()?;
    let mut chosen = Vec::new();
    let mut missing = Vec::new();
    for challenge in wanted {
        let names = challenge.programs.iter();
        match names.filter_map(|name| found.get(*name)).next() {
            Some(program) => chosen.push(program),
            None => missing.push(format!(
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
    let mut built: BTreeMap<&ProgramOptions, Located> = BTreeMap::new();
    let mut located = Vec::new();
    for program in chosen {
        if !built.contains_key(program) {
            built.insert(program, program.locate()?);
        }
        located.push(built[program].clone());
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
            challenge.advice(&args)
        };
        let text = advice("3c", "--bin node -- --fast").unwrap();
        let command = "challenge 3c --clock virtual --bin node -- --fast";
        assert!(text.ends_with(command), "{text}");
        assert_eq!(
            advice("3c", "--bin node --clock virtual --seed 1 -- --fast"),
            Some(text)
        );
        assert_eq!(advice("3b", "--bin node"), None);
        assert_eq!(advice("3c", "--bin node --clock virtual"), None);
    }
}
