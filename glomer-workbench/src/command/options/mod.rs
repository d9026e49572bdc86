//! The options of `glomer test`.

mod case;
pub(super) mod commas;
mod given;
pub mod program;
pub(super) mod workspace;

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, Command};
use glomer_engine::internal::Workloads;
use glomer_engine::internal::limits::MAX_JOBS;
use glomer_test::internal::case::forms::{positive, positive_up_to, search_time};
use glomer_test::internal::judge::Ending;

pub(super) use self::case::DEFAULT_WORKLOAD;
pub use self::case::{CaseOptions, TimeOptions};
pub use self::given::Given;
pub(super) use self::given::SharedOptions;
use crate::drivers::process::cores;

/// Default limit of shrinking, in seconds.
pub(super) const SHRINK_LIMIT: u64 = 30;

const USAGE: &str = "\
    glomer test [OPTIONS] --bin <PATH> [-- <ARGS>...]\n       \
    glomer test [OPTIONS] --package <NAME> [-- <ARGS>...]\n       \
    glomer test [OPTIONS] --example <NAME> [-- <ARGS>...]\n       \
    glomer test [OPTIONS]  (in a crate with one binary)\n\n\
    Example: glomer test -w broadcast --bin path/to/node";

/// The options of `glomer test`: those of `maelstrom test`, with the same names and meanings, and
/// some more.
///
/// As with Maelstrom, the last value of a repeated option counts.
#[derive(Clone, Debug, clap::Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
#[command(override_usage = USAGE, after_help = Ending::EXIT_CODES)]
pub struct TestOptions {
    /// What to run. It comes first, because clap removes the values of each field that it has read.
    #[command(flatten)]
    pub given: Given,

    /// Which runs to make.
    #[command(flatten)]
    pub selection: Selection,

    /// What to print and to store.
    #[command(flatten)]
    pub output: Output,
}

impl TestOptions {
    /// Returns the long options of a stored command that this command does not know.
    pub(super) fn unknown_in<'a>(&self, words: &'a [String]) -> impl Iterator<Item = &'a str> {
        let command = Ignored::augment_args(TestOptions::augment_args(Command::new("")));
        let is_known = move |name: &str| {
            let mut names = command.get_arguments().flat_map(|arg| {
                arg.get_all_aliases()
                    .into_iter()
                    .flatten()
                    .chain(arg.get_long())
            });
            names.any(|known| known == name)
        };
        let options = words
            .iter()
            .take_while(|word| *word != "--")
            .filter(|word| !self.given.others.contains(word));
        options
            .filter_map(|option| option.split('=').next())
            .filter(move |option| {
                option
                    .strip_prefix("--")
                    .is_some_and(|name| !is_known(name))
            })
    }

    /// Returns whether neither the user nor a schedule names the workload.
    pub(super) fn guesses_workload(&self) -> bool {
        self.given.case.workload.is_none() && self.given.case.schedule.is_none()
    }
}

/// The options that select the runs of a command. The command that reproduces one of them needs
/// only its seed.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Selection {
    /// Random seed of the run
    ///
    /// The seed determines operations, latencies, message loss and faults. Default: a new seed for
    /// each run.
    #[arg(long, value_name = "NUM", value_parser = seed)]
    #[arg(help_heading = "Seeds and searches")]
    pub seed: Option<u64>,

    /// Number of runs, each with the next seed
    ///
    /// In virtual time, each seed enables a subset of the faults. It also draws the load, latency
    /// and fault timing, unless you set them.
    #[arg(long, visible_alias = "test-count", value_name = "NUM", value_parser = positive::<u64>)]
    #[arg(help_heading = "Seeds and searches")]
    pub runs: Option<u64>,

    /// Run until a run fails, or until the number of --runs is reached
    ///
    /// Without --runs and --search-time, the search also ends at Ctrl-C, or when the reader of its output is gone.
    /// In virtual time, its verdict is then that of the runs so far.
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches")]
    pub until_failure: bool,

    /// Start runs for this long, such as 90s, 10m or 2h, or until the number of --runs is reached
    #[arg(long, value_name = "DURATION", value_parser = search_time)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub search_time: Option<Duration>,

    /// Let a search pass even if no run reaches this `sometimes` case
    ///
    /// May be repeated.
    #[arg(long, value_name = "CASE")]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub allow_unreached: Vec<String>,

    /// First run the seeds in this file, one per line
    ///
    /// Without --runs, --until-failure and --search-time, run only these seeds.
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub seeds: Option<PathBuf>,

    /// Let each seed draw its settings as in a search, and also the number of nodes
    ///
    /// Your values for nodes, --rate, --latency and --nemesis-interval become upper limits.
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub swarm: bool,
}

impl Selection {
    /// Returns whether the options select a series of seeds, which may have a single one.
    pub(super) fn is_series(&self) -> bool {
        self.runs.is_some() || self.is_open_ended() || self.seeds.is_some()
    }

    /// Returns whether something other than a number of runs ends the series.
    pub(super) fn is_open_ended(&self) -> bool {
        self.until_failure || self.search_time.is_some()
    }
}

fn seed(text: &str) -> Result<u64, String> {
    text.parse()
        .map_err(|_| format!("must be an integer from 0 to {}", u64::MAX))
}

/// The options that change no run. A challenge takes them, too.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Output {
    /// Number of parallel runs in virtual time
    ///
    /// Default: one for each core, within the quota of a container.
    #[arg(long, value_name = "NUM", value_parser = |text: &str| positive_up_to(text, MAX_JOBS))]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub jobs: Option<usize>,

    /// Do not shrink a failed run to a smaller counterexample
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub no_shrink: bool,

    /// Budget for shrinking a failed run and for its experiments, in seconds
    ///
    /// Raise it if the output says that the search reached its limit. Glomer measures work instead
    /// of time, so that a seed shrinks to the same run on every machine. Under glomer-clock, the
    /// limit also applies in real time. Two or three replays of the smallest run follow, for its
    /// report and its trail.
    #[arg(long, value_name = "SECONDS", default_value_t = SHRINK_LIMIT, value_parser = positive::<u64>)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub shrink_limit: u64,

    /// Show the nodes' standard error
    #[arg(long)]
    #[arg(help_heading = "Output")]
    pub log_stderr: bool,

    /// Show messages when they are sent
    #[arg(long)]
    #[arg(help_heading = "Output", hide_short_help = true)]
    pub log_net_send: bool,

    /// Show messages when they are received
    #[arg(long)]
    #[arg(help_heading = "Output", hide_short_help = true)]
    pub log_net_recv: bool,

    /// Directory for the results
    #[arg(long, value_name = "DIR", default_value = "store")]
    #[arg(help_heading = "Output")]
    pub store: PathBuf,

    /// Print all results, as in results.edn
    #[arg(long)]
    #[arg(help_heading = "Output", hide_short_help = true)]
    pub results: bool,

    /// Print the results as JSON, and nothing else
    #[arg(long)]
    #[arg(help_heading = "Output")]
    pub json: bool,

    /// Do not show progress
    #[arg(short, long)]
    #[arg(help_heading = "Output")]
    pub quiet: bool,
}

impl Output {
    pub(super) fn threads(&self) -> usize {
        self.jobs.unwrap_or_else(cores)
    }

    /// Returns the options of another command that runs nodes.
    pub(super) fn new(store: PathBuf, quiet: bool) -> Output {
        Output {
            store,
            quiet,
            shrink_limit: SHRINK_LIMIT,
            ..Output::default()
        }
    }
}

/// Options that Jepsen offers for every test. They have no meaning for processes on this
/// machine.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Ignored {
    #[arg(long, hide = true)]
    leave_db_running: bool,
    #[arg(long, hide = true)]
    logging_json: bool,
    #[arg(long, hide = true)]
    no_ssh: bool,
    #[arg(long, hide = true)]
    strict_host_key_checking: bool,
    #[arg(long, hide = true, value_name = "NAME")]
    username: Option<String>,
    #[arg(long, hide = true, value_name = "PASS")]
    password: Option<String>,
    #[arg(long, hide = true, value_name = "FILE")]
    ssh_private_key: Option<PathBuf>,
}

impl Ignored {
    /// Returns the names of the options that were given.
    pub fn given(&self) -> Vec<&'static str> {
        let all = [
            ("--leave-db-running", self.leave_db_running),
            ("--logging-json", self.logging_json),
            ("--no-ssh", self.no_ssh),
            ("--strict-host-key-checking", self.strict_host_key_checking),
            ("--username", self.username.is_some()),
            ("--password", self.password.is_some()),
            ("--ssh-private-key", self.ssh_private_key.is_some()),
        ];
        let given = all.into_iter().filter(|(_, given)| *given);
        given.map(|(name, _)| name).collect()
    }
}

/// Limits the values of `--workload` to the names of these workloads.
pub(super) fn with_names(command: clap::Command, workloads: &Workloads) -> clap::Command {
    let names = workloads
        .iter()
        .map(|workload| PossibleValue::new(workload.name()).help(workload.about()));
    let names: Vec<PossibleValue> = names.collect();
    command.mut_arg("workload", |arg| {
        arg.value_parser(PossibleValuesParser::new(names))
    })
}
