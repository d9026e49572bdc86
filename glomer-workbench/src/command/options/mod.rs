//! The options of `glomer test`.

mod arguments;
mod case;
mod drawn;
mod plan;
mod values;

use std::path::PathBuf;

use clap::ArgAction;
use clap::builder::{PossibleValue, PossibleValuesParser};

use self::values::{
    above_zero, choice, latency, node_name, not_negative, positive_up_to, probability, up_to,
};
use super::program::ProgramOptions;
use crate::checker::{Availability, ConsistencyModel};
use crate::faults::{self, Faults, LinkKind, MessageChange};
use crate::internal::Workloads;
use crate::internal::limits::{MOST_JOBS, MOST_KEYS, MOST_NODES, MOST_TXN_LENGTH};
use crate::outcome::draw::Drawn;
use crate::outcome::results::Ending;
use crate::outcome::rules::Rules;
use crate::workloads::Topology;

pub use self::arguments::GivenArguments;
pub(super) use self::plan::TURN_LATENCY;
pub(super) use self::values::positive;
pub use self::values::{
    ClockKind, Concurrency, DeliveryOrder, LatencyDist, NemesisTargets, NemesisTiming,
};

const USAGE: &str = "\
    glomer test [OPTIONS] --bin <PATH> [-- <ARGS>...]\n       \
    glomer test [OPTIONS] --package <NAME> [-- <ARGS>...]\n       \
    glomer test [OPTIONS] --example <NAME> [-- <ARGS>...]\n       \
    glomer test [OPTIONS]  (in a crate with one binary)\n\n\
    Example: glomer test -w broadcast --bin path/to/node";

/// The options of `glomer test`: those of `maelstrom test`, with the same names and defaults, and
/// some more.
///
/// As with Maelstrom, the last value of a repeated option counts.
#[derive(Clone, Debug, clap::Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
#[command(override_usage = USAGE, after_help = Ending::EXIT_CODES)]
pub struct TestOptions {
    /// Workload: the requests that clients send, and the check of the results
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    #[arg(help_heading = "What to run")]
    pub workload: String,

    /// The program that the nodes run.
    #[command(flatten)]
    pub program: ProgramOptions,

    /// Number of nodes, which are called n0, n1 and so on
    ///
    /// Default: five nodes, n1 to n5.
    #[arg(long, value_name = "NUM", value_parser = positive_up_to(MOST_NODES))]
    #[arg(help_heading = "What to run")]
    pub node_count: Option<usize>,

    /// Names of the nodes, separated by commas. --node-count overrides them
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = node_name)]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub nodes: Vec<String>,

    /// Name of one node. May be repeated
    #[arg(short = 'n', long = "node", value_name = "NAME", value_parser = node_name, action = ArgAction::Append)]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub node: Vec<String>,

    /// File with the names of the nodes, one per line
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub nodes_file: Option<PathBuf>,

    /// Number of concurrent clients; 2n means two for each node
    ///
    /// Default: the seed chooses 1n or 2n; in a search, also 4n.
    #[arg(
        long,
        value_name = "NUM",
        default_value = "1n",
        hide_default_value = true
    )]
    #[arg(help_heading = "Load")]
    pub concurrency: Concurrency,

    /// Time for which clients send requests, in seconds
    ///
    /// The whole run is longer: nodes start before it, and recover from faults after it.
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = positive::<u64>)]
    #[arg(help_heading = "Load")]
    pub time_limit: u64,

    /// Average number of operations that clients start per second
    #[arg(long, value_name = "PER SECOND", default_value_t = 5.0, value_parser = not_negative)]
    #[arg(help_heading = "Load")]
    pub rate: f64,

    /// Average latency of messages between nodes, in ms
    #[arg(long, value_name = "MILLIS", default_value_t = 0.0, value_parser = latency)]
    #[arg(help_heading = "Network")]
    pub latency: f64,

    /// Distribution of latencies around their average
    #[arg(long, value_name = "TYPE", default_value = "constant")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub latency_dist: LatencyDist,

    /// How messages wait for their latency to pass
    #[arg(long, value_name = "HOW", default_value = "in-turn")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub delivery: DeliveryOrder,

    /// What links between nodes guarantee, in virtual time: unordered, ordered or tcp
    ///
    /// On an unordered link, messages may overtake each other. An ordered link delivers them in order and
    /// once. If a fault drops one, the link loses all messages until the nodes connect again. tcp is like
    /// ordered, and both nodes also get {"type":"reconnected"} for each new connection.
    #[arg(long, value_name = "KIND", default_value = "unordered")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub links: LinkKind,

    /// Faults to inject.
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', value_parser = faults::set_or_fault)]
    #[arg(help = faults_to_choose_from())]
    #[arg(help_heading = "Faults")]
    pub nemesis: Vec<Faults>,

    /// Average time until a fault begins or ends again, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0, value_parser = above_zero)]
    #[arg(help_heading = "Faults")]
    pub nemesis_interval: f64,

    /// Nodes that a fault such as kill or pause strikes at a time
    #[arg(long, value_name = "NODES", default_value = "any")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub nemesis_targets: NemesisTargets,

    /// When faults are active
    ///
    /// Default: shared for a set of faults and for most seeds of a search, otherwise separate.
    #[arg(long, value_name = "HOW")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub nemesis_timing: Option<NemesisTiming>,

    /// Arrangement of the nodes that the broadcast workload suggests to them
    #[arg(long, value_name = "SPEC", default_value = "grid")]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub topology: Topology,

    /// Fraction of operations that must succeed: a number from 0 to 1, or total
    #[arg(long, value_name = "EXPECTED")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub availability: Option<Availability>,

    /// End each run on a calm network: repeat final reads that lack something, and probe each node
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, default_value_t = true)]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub probes: bool,

    /// Timeout for the reply to init, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0, value_parser = not_negative)]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub init_timeout: f64,

    /// Fail a run in which a node is stuck: it passes no probe for 30 s
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_value_t = false, default_missing_value = "true")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub require_progress: bool,

    /// Consistency models that transactions must satisfy, separated by commas
    #[arg(
        long,
        value_name = "MODELS",
        value_delimiter = ',',
        default_value = "strict-serializable"
    )]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub consistency_models: Vec<ConsistencyModel>,

    /// Program that checks the state of each node after its turns, in virtual time
    ///
    /// The program reads a line for each new state, such as {"time":1.2,"node":"n1","state":{"term":3}}. It
    /// replies with an empty line, or with a line that describes the violation.
    #[arg(long, value_name = "PROGRAM")]
    #[arg(help_heading = "Checks")]
    pub always: Vec<PathBuf>,

    /// Program that checks the states of all nodes after the faults, in virtual time
    ///
    /// Nodes first get the --recovery-time on a calm network. The program gets one line of JSON, such as
    /// {"time":30.0,"states":{"n1":{"term":3}}}, and replies with a line: what is wrong, or nothing.
    #[arg(long, value_name = "PROGRAM")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub eventually: Vec<PathBuf>,

    /// Number of keys that transactions choose from at a time. Default: 10
    #[arg(long, value_name = "INT", value_parser = positive_up_to(MOST_KEYS))]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub key_count: Option<usize>,

    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "INT", default_value_t = 4)]
    #[arg(value_parser = positive_up_to(MOST_TXN_LENGTH))]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub max_txn_length: usize,

    /// Maximum number of writes to a key, by transactions and in kafka
    #[arg(long, value_name = "INT", default_value_t = 16, value_parser = positive::<u64>)]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub max_writes_per_key: u64,

    /// Real or virtual time
    #[arg(long, value_name = "CLOCK", default_value = "real")]
    #[arg(help_heading = "What to run")]
    pub clock: ClockKind,

    /// Take the time and the random numbers of a Glomer node from the seed, in virtual time
    ///
    /// Use this if a library in the node calls Instant::now or thread_rng, or iterates over a HashMap, so
    /// that a seed does not repeat its run. The node then runs under glomer-clock, which is slower, and
    /// needs Linux and the permission to use ptrace.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_value_t = false, default_missing_value = "true")]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub traced: bool,

    /// Maximum random delay before a node handles a message, in ms, in virtual time
    ///
    /// It lets messages of different senders race, as they do in real time. Default: the seed draws 2, 5 or
    /// 10.
    #[arg(long, value_name = "MILLIS", value_parser = not_negative)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub turn_latency: Option<f64>,

    /// Random seed of the run
    ///
    /// Operations, latencies, loss and faults follow from it. Default: a new seed for each run.
    #[arg(long, value_name = "NUM", value_parser = up_to::<u64>(u64::MAX))]
    #[arg(help_heading = "Seeds and searches")]
    pub seed: Option<u64>,

    /// Probability that a message between nodes gets lost
    ///
    /// It applies during the whole run, or only during the fault with --nemesis loss. Default with that
    /// fault: 0.5.
    #[arg(long, value_name = "P", value_parser = probability)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub p_loss: Option<f64>,

    /// Probability that a message between nodes arrives twice
    ///
    /// It applies during the whole run, or only during the fault with --nemesis duplicate. Default with
    /// that fault: 0.5.
    #[arg(long, value_name = "P", value_parser = probability)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub p_duplicate: Option<f64>,

    /// Time to recover from faults before the final operations, in seconds
    ///
    /// If you set it, a value that arrives later makes the run invalid.
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0, value_parser = not_negative)]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub recovery_time: f64,

    /// Number of runs, each with the next seed
    ///
    /// In virtual time, each seed takes a few of the faults. It also draws load, latency and the times of
    /// faults, unless you set them.
    #[arg(long, visible_alias = "test-count", value_name = "NUM", value_parser = positive::<u64>)]
    #[arg(help_heading = "Seeds and searches")]
    pub runs: Option<u64>,

    /// Run until a run fails, or until the number of --runs is reached
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches")]
    pub until_failure: bool,

    /// Let a search pass although no run reaches this case of `sometimes`
    ///
    /// May be repeated.
    #[arg(long, value_name = "CASE")]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub allow_unreached: Vec<String>,

    /// Run the seeds of this file first, one per line
    ///
    /// Without --runs and --until-failure, run only these seeds.
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub seeds: Option<PathBuf>,

    /// Value of an option that nodes ask for with cx.choose, in virtual time
    ///
    /// May be repeated. Default: a value that the seed draws in a search, otherwise the first one.
    #[arg(long, value_name = "NAME=VALUE", value_parser = choice)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub choose: Vec<(String, String)>,

    /// Number of parallel runs in virtual time
    ///
    /// Default: one for each core.
    #[arg(long, value_name = "NUM", value_parser = positive_up_to(MOST_JOBS))]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub jobs: Option<usize>,

    /// Replay the operations and faults of this file, such as schedule.json
    ///
    /// Everything else follows from the seed in the file, or from --seed.
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "Repeat a run")]
    pub schedule: Option<PathBuf>,

    /// Change the fate of one message in virtual time, such as drop:n0:n1:3
    ///
    /// That example loses the third message from n0 to n1. deliver:n0:n1:3 delivers it despite a fault, and
    /// delay:n0:n1:3:0.5 delays it by 0.5 s. The operations and faults of the run stay the same. May be
    /// repeated.
    #[arg(long, value_name = "CHANGE")]
    #[arg(help_heading = "Repeat a run", hide_short_help = true)]
    pub what_if: Vec<MessageChange>,

    /// Do not search for the smallest run that fails in the same way
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub no_shrink: bool,

    /// Limit of the search for the smallest run, in seconds
    ///
    /// Raise it if the output says that the search reached its limit. Glomer measures work instead of time,
    /// so that a seed has the same smallest run on every machine. The default allows a million turns of
    /// nodes, which take about 30 s. Programs under glomer-clock are slower, so their search also stops
    /// after this many seconds of real time.
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = positive::<u64>)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub shrink_limit: u64,

    /// Let each seed draw its settings as in a search, and also the number of nodes
    ///
    /// Your values for nodes, --rate, --latency and --nemesis-interval become upper limits.
    #[arg(long)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub swarm: bool,

    /// Show the standard error of nodes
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

    /// The arguments that the options come from.
    #[arg(skip)]
    pub arguments: GivenArguments,

    /// Whether nodes are asked for their states, for the page of the run.
    #[arg(skip)]
    pub(super) states: bool,

    /// Whether each node reads what the probes wrote at the others, for the target of a challenge.
    #[arg(skip)]
    pub(super) examines_replication: bool,

    /// The rules by which the runs are judged.
    #[arg(skip)]
    pub(super) rules: Rules,

    /// Whether each seed draws the settings that the user did not give.
    #[arg(skip)]
    pub(super) is_search: bool,

    /// The settings that the seed drew in a search.
    #[arg(skip)]
    pub(super) drawn: Drawn,

    /// Whether the options come from a stored run, so that the user may not know their programs.
    #[arg(skip)]
    pub(super) is_stored: bool,

    /// Whether the run is a smallest one, or replays one.
    #[arg(skip)]
    pub(super) is_smallest: bool,

    /// Arguments for the program
    ///
    /// Nodes run in the temporary directory, or in virtual time in an empty one, so paths must be absolute.
    #[arg(last = true, value_name = "ARGS")]
    pub args: Vec<String>,
}

/// Former name of [`TestOptions`].
#[deprecated(note = "renamed to `TestOptions`")]
pub type Options = TestOptions;

/// Former name of [`ClockKind`].
#[deprecated(note = "renamed to `ClockKind`")]
pub type Clock = ClockKind;

/// Former name of [`DeliveryOrder`].
#[deprecated(note = "renamed to `DeliveryOrder`")]
pub type Delivery = DeliveryOrder;

/// Returns the help text of `--nemesis`.
fn faults_to_choose_from() -> String {
    let faults = Faults::built_in();
    let faults: Vec<&str> = faults.iter().map(|fault| fault.name()).collect();
    format!(
        "Faults to inject, separated by commas: {}. The set network has all faults of the network, and the \
         set all adds pause and kill",
        faults.join(", ")
    )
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
