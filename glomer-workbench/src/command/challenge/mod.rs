//! `glomer challenge`: the [Gossip Glomers] with their official options and targets.
//!
//! [Gossip Glomers]: https://fly.io/dist-sys/

mod seeds;
mod table;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, io};

use clap::ValueEnum;
use clap::builder::PossibleValuesParser;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::{Broadcast, Topology, Workload};
use glomer_test::internal::case::forms::positive;
use glomer_test::internal::case::rules::{ErrorRule, Rules};
use glomer_test::internal::case::{Case, ClockKind, option};
use glomer_test::internal::explanation::incident::without_backtraces;
use glomer_test::internal::judge::judge_challenge;
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::summary::Summary;
use glomer_test::internal::search::{Observer, Step};
use serde::{Deserialize, Serialize};

use self::table::{CHALLENGES, Challenge};
use crate::command::options::Output;
use crate::command::options::program::{self, Located, ProgramOptions};
use crate::command::terminal::brief::servers;
use crate::command::terminal::layout::{fitted, print, print_error};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::job::{Job, Logs};
use crate::command::test::output::{later_warnings, warn_of_unrepeatable};
use crate::command::test::saving::Saver;
use crate::command::test::seeds::any_seed;
use crate::command::test::{fit, ignored_variables, signals};
use crate::drivers::process::Launch;
use crate::drivers::{NodeKind, terminal};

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
    /// have many messages.
    #[arg(long, value_name = "NUM", value_parser = positive::<u64>)]
    runs: Option<u64>,

    /// Topology that the broadcast challenges suggest to the nodes. Default: grid
    #[arg(long, value_name = "SPEC")]
    topology: Option<Topology>,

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

/// The verdict of a run that was aborted.
const BROKEN: &str = "broken";

/// Maximum number of runs in virtual time, unless the user gives a number.
const RUNS: u64 = 20;
/// Maximum number of node turns in all runs of a challenge with faults. The number of runs depends
/// on this work and not on the machine, so that a seed reproduces the result.
const TURNS: u64 = 40_000;
/// The maximum without faults, where runs differ less.
const TURNS_WITHOUT_FAULTS: u64 = 10_000;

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

/// A challenge that was run.
struct ChallengeRun {
    outcome: ChallengeResult,
    /// The text of the last run, unless it is valid.
    failure: Option<String>,
    /// The warnings that the user has not seen yet.
    warnings: Vec<String>,
    ending: Ending,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct ChallengeResult {
    challenge: String,
    done: bool,
    /// One of valid, invalid, unknown and broken.
    verdict: String,
    targets: Vec<TargetResult>,
    /// Messages between nodes, and between nodes and services, per operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    messages_per_operation: Option<f64>,
    /// Those whose messages that figure counts, in words.
    #[serde(skip)]
    servers: &'static str,
    /// Number of runs. The last one has these results.
    #[serde(default = "one")]
    runs: u64,
    /// The reasons why the run is not valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    why: Vec<String>,
    /// The errors that nodes reported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    errors: Vec<String>,
    /// What looks wrong and does not decide the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    /// A panic, or the requests that never got a reply. Maelstrom allows both, so the challenge is still done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    caveat: Option<String>,
    /// What the runs examined.
    #[serde(default)]
    evidence: String,
    /// The command that reproduces the run.
    command: String,
    /// Path to the report of the run.
    results: String,
}

fn one() -> u64 {
    1
}

/// A target, and the figure of the run.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct TargetResult {
    what: String,
    /// The figure; `None` if the run has none, for example without operations.
    figure: Option<f64>,
    below: f64,
    unit: String,
    met: bool,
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
        } = challenge.run(args, program, workloads, &interrupt)?;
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
        Located { path, program }: Located,
        workloads: &Workloads,
        interrupt: &Arc<AtomicBool>,
    ) -> io::Result<ChallengeRun> {
        let case = Case {
            program,
            args: args.args.clone(),
            clock: Some(args.clock),
            topology: if self.has_topology() {
                args.topology
            } else {
                None
            },
            // With these two, a stuck node or a late value fails the run, including when the user
            // reproduces it.
            require_progress: Some(true),
            recovery_time: Some(Duration::from_secs(10)),
            rules: Rules {
                errors: ErrorRule::Fail,
                ..Rules::default()
            },
            ..(self.case)()
        };
        let workload = workloads.get(self.workload).map_err(io::Error::other)?;
        let plan = fit::checked_plan(&case, workload, None)?;
        let launch = Launch {
            program: path,
            args: args.args.clone(),
        };
        let output = Output::new(args.store.clone(), args.quiet || args.json);
        let job = Job {
            logs: Logs::temporary()?,
            kept_options: if args.store == Path::new(STORE) {
                Vec::new()
            } else {
                option("store", args.store.display())
            },
            interrupt: Arc::clone(interrupt),
            ..Job::new(workload.clone(), case, NodeKind::Processes(&launch), output)
        };
        let seed = args
            .seed
            .unwrap_or_else(|| seeds::next_split(&plan, any_seed()));
        let second = if seeds::ends_split(&plan, seed) {
            seed.wrapping_add(1)
        } else {
            seeds::next_split(&plan, seed.wrapping_add(1))
        };
        job.progress.print(&fitted(format!(
            "{}: {}, with seed {seed}",
            self.name, self.about
        )));
        let many = args.clock == ClockKind::Virtual && args.seed.is_none();
        let mut runs = Runs {
            challenge: self,
            saver: Saver::new(&job),
            runs: 0,
            turns: 0,
            max_runs: args.runs.unwrap_or(if many { RUNS } else { 1 }),
            max_turns: match (args.runs, self.has_faults()) {
                (Some(_), _) => u64::MAX,
                (None, true) => TURNS,
                (None, false) => TURNS_WITHOUT_FAULTS,
            },
        };
        let search = job.search(Summary::default(), true);
        let inputs = |index: u64| {
            job.input(
                index
                    .checked_sub(1)
                    .map_or(seed, |later| second.wrapping_add(later)),
            )
        };
        let last = search.run(0.., &inputs, &mut runs)?;
        let last = last
            .ok_or_else(|| io::Error::other("the challenge was interrupted"))?
            .tested;
        let outcome = self.outcome(&last, &search.summary(), &runs.saver);
        let warnings = if last.ending() == Ending::Valid {
            outcome.warnings.clone()
        } else {
            later_warnings(&last).cloned().collect()
        };
        Ok(ChallengeRun {
            outcome,
            warnings,
            failure: runs.saver.failure,
            ending: self.ending(&last),
        })
    }

    /// Returns how to try more runs, if one run in real time says little.
    fn advice(&self, args: &Args) -> Option<String> {
        let is_one = args.runs.is_none_or(|runs| runs == 1);
        if !is_one || !self.has_faults() || args.clock == ClockKind::Virtual {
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
        (self.case)().nemesis.is_some()
    }

    fn ending(&self, last: &Tested) -> Ending {
        judge_challenge(
            last.ending(),
            self.met(last).iter().all(|target| target.met),
        )
    }

    fn met(&self, tested: &Tested) -> Vec<TargetResult> {
        self.targets
            .iter()
            .map(|target| {
                let figure = (target.figure)(tested);
                TargetResult {
                    what: target.what.to_owned(),
                    figure,
                    below: target.below,
                    unit: target.unit.to_owned(),
                    met: figure.is_some_and(|figure| figure < target.below),
                }
            })
            .collect()
    }

    fn outcome(&self, tested: &Tested, summary: &Summary, saver: &Saver<'_>) -> ChallengeResult {
        let mut warnings = match summary.total() {
            1 => tested.results.warnings.clone(),
            _ => summary.warnings_of_runs(),
        };
        // Other runs have their panic among the warnings.
        if tested.validity() != Validity::True {
            warnings.splice(0..0, tested.panic());
        }
        ChallengeResult {
            challenge: self.name.to_owned(),
            done: self.ending(tested) == Ending::Valid,
            verdict: match tested.ending() {
                Ending::Broken => BROKEN.to_owned(),
                _ => tested.results.validity.to_string(),
            },
            targets: self.met(tested),
            messages_per_operation: tested.results.messages_per_operation,
            servers: servers(tested),
            runs: summary.total(),
            evidence: summary.evidence(),
            why: tested.why().lines().map(str::to_owned).collect(),
            errors: without_backtraces(&tested.run.node_errors.to_string())
                .lines()
                .map(str::to_owned)
                .collect(),
            warnings,
            caveat: summary.caveat_of_challenge(),
            command: saver.job.command(tested, &saver.dir),
            results: saver.dir.join("index.html").display().to_string(),
        }
    }
}

/// Ends the search of a challenge when a run fails or there are enough, and stores that last run.
struct Runs<'a> {
    challenge: &'a Challenge,
    saver: Saver<'a>,
    runs: u64,
    turns: u64,
    max_runs: u64,
    max_turns: u64,
}

impl Observer for Runs<'_> {
    fn ends_with(&mut self, tested: &Tested) -> bool {
        self.runs += 1;
        self.turns += tested.run.timing.turns();
        self.runs == self.max_runs
            || self.turns + self.turns / self.runs > self.max_turns
            || self.challenge.ending(tested) != Ending::Valid
    }

    fn ran(&mut self, step: &mut Step) -> io::Result<()> {
        if step.is_last {
            warn_of_unrepeatable(&step.tested.run.timing, &self.saver.job.progress);
            self.saver.ran(step)?;
        }
        Ok(())
    }

    fn examined(&mut self, step: &mut Step) -> io::Result<()> {
        self.saver.examined(step)
    }

    fn stopped(&mut self, step: &Step) {
        self.saver.stopped(step);
    }
}

impl TargetResult {
    fn in_words(&self) -> String {
        let TargetResult {
            what, below, unit, ..
        } = self;
        let word = if self.met { "met:" } else { "missed: must be" };
        // Only a count has the limit 1.
        let goal = if *below == 1.0 {
            "0".to_owned()
        } else {
            format!("below {below}{unit}")
        };
        let figure = self.figure.map_or("not measured".to_owned(), |figure| {
            format!("{}{unit}", (figure * 100.0).round() / 100.0)
        });
        format!("{what} {figure} ({word} {goal})")
    }
}

impl ChallengeResult {
    /// Describes the result for a terminal.
    fn in_full(
        &self,
        warnings: &[String],
        failure: Option<String>,
        advice: Option<String>,
    ) -> String {
        let warnings = warnings.iter().map(|warning| format!("Warning: {warning}"));
        let mut lines: Vec<String> = warnings.collect();
        lines.push(match &*self.verdict {
            BROKEN => format!("The run of {} could not be completed.", self.challenge),
            verdict => format!("{} is {verdict}.", self.challenge),
        });
        lines.extend(self.passed().map(|passed| format!("  {passed}")));
        lines.extend(self.done.then(|| format!("  {}", self.evidence)));
        lines.extend(
            self.targets
                .iter()
                .map(|target| format!("  {}", target.in_words())),
        );
        lines.extend(self.cost().map(|cost| format!("  {cost}")));
        lines.push(failure.unwrap_or_else(|| {
            format!(
                "Full report of this run: {}\nTo repeat this run:\n  {}",
                self.results, self.command
            )
        }));
        lines.extend(advice);
        let state = if self.done { "done" } else { "not done yet" };
        lines.push(match self.caveat.as_ref() {
            Some(caveat) if self.done => {
                format!("Challenge {} is done, but {caveat}.", self.challenge)
            }
            _ => format!("Challenge {} is {state}.", self.challenge),
        });
        lines.join("\n")
    }

    /// States the messages that a solution needs. A challenge without targets, such as 5c, has no other
    /// figure by which to compare solutions.
    fn cost(&self) -> Option<String> {
        let each = self.messages_per_operation?;
        (self.done && self.targets.is_empty() && each > 0.0).then(|| {
            format!(
                "messages between {} for an operation {each:.2} (no target)",
                self.servers
            )
        })
    }

    /// Says how many runs passed, if there were several.
    fn passed(&self) -> Option<String> {
        let runs = self.runs;
        (runs > 1).then(|| {
            if self.done {
                format!("all {runs} runs passed, each with another seed")
            } else if self.verdict == BROKEN {
                format!("{} runs passed before it", runs - 1)
            } else {
                format!("{} of {runs} runs passed; the last one failed", runs - 1)
            }
        })
    }

    fn in_a_line(&self, challenge: &Challenge) -> String {
        let state = if self.done { "done" } else { "not yet" };
        let mut parts = vec![self.verdict.clone()];
        parts.extend(self.passed());
        parts.extend(self.targets.iter().map(TargetResult::in_words));
        parts.extend(self.caveat.clone());
        if !self.done {
            parts.extend(self.why.first().cloned());
        }
        let Challenge { name, about, .. } = challenge;
        format!("{name:<3} {state:<8} {about}: {}", parts.join("; "))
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
    fn one_run_with_faults_in_real_time_leads_to_more() {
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
        assert_eq!(advice("3b", "--bin node"), None);
        assert_eq!(advice("3c", "--bin node --clock virtual"), None);
    }
}
