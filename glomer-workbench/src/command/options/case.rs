//! The options that fill the [`Case`] of a run.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::ArgAction;
use glomer_checkers::input::read_within;
use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{Faults, LinkKind, MessageChange};
use glomer_engine::internal::Spared;
use glomer_engine::internal::limits::{MAX_FILE_BYTES, MAX_NODES};
use glomer_engine::workloads::Topology;
use glomer_runtime::driver::{NodeName, NodeNameError};
use glomer_runtime::sim::Latency;
use glomer_test::internal::case::forms::{self, positive};
use glomer_test::internal::case::rules::Denied;
use glomer_test::internal::case::{
    Case, ClockKind, Concurrency, DeliveryOrder, LatencyDist, NemesisTargets, NemesisTiming,
    duration,
};

use super::program::ProgramOptions;

/// The workload unless the user or a schedule names one, as under Maelstrom.
pub(in crate::command) const DEFAULT_WORKLOAD: &str = "lin-kv";

/// The options that describe a run. Their defaults only serve the help: an option that the user omits is `None`.
#[derive(Clone, Debug, clap::Args)]
pub struct CaseOptions {
    /// Workload: which requests clients send, and how the results are checked
    #[arg(short, long, value_name = "NAME", default_value = DEFAULT_WORKLOAD)]
    #[arg(help_heading = "What to run")]
    pub workload: Option<String>,

    /// The program that the nodes run.
    #[command(flatten)]
    pub program: ProgramOptions,

    /// Number of nodes, which are called n0, n1 and so on
    ///
    /// Default: five nodes, n1 to n5.
    #[arg(long, value_name = "NUM", value_parser = forms::NODE_COUNT.read)]
    #[arg(help_heading = "What to run")]
    pub node_count: Option<usize>,

    /// Node names, separated by commas. --node-count overrides them
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = node_name)]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub nodes: Vec<String>,

    /// Name of one node. May be repeated
    #[arg(short = 'n', long = "node", value_name = "NAME", value_parser = node_name, action = ArgAction::Append)]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub node: Vec<String>,

    /// File of node names, one per line
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub nodes_file: Option<PathBuf>,

    /// Names of the nodes that serve clients, separated by commas
    ///
    /// Only these nodes get requests, final reads and probes, and only they count for --concurrency. Faults
    /// still affect all nodes. Default: all nodes.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = node_name)]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub client_nodes: Vec<String>,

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
    pub concurrency: Option<Concurrency>,

    /// How long clients send requests, in seconds
    ///
    /// The whole run takes longer, because nodes first start up, and recover from faults
    /// afterwards.
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = positive::<u64>)]
    #[arg(help_heading = "Load")]
    pub time_limit: Option<u64>,

    /// Average number of operations that clients start per second
    #[arg(long, value_name = "PER SECOND", default_value = "5", value_parser = forms::RATE.read)]
    #[arg(help_heading = "Load")]
    pub rate: Option<f64>,

    /// Average latency of messages between nodes, in ms
    #[arg(long, value_name = "MILLIS", default_value = "0", value_parser = forms::LATENCY.read)]
    #[arg(help_heading = "Network")]
    pub latency: Option<Duration>,

    /// Distribution of latencies around their average
    #[arg(long, value_name = "TYPE", default_value = "constant")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub latency_dist: Option<LatencyDist>,

    /// Order in which delayed messages are delivered
    ///
    /// Default: on-time. A single run of broadcast has in-turn, so that its latencies are those of
    /// Maelstrom.
    #[arg(long, value_name = "HOW")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub delivery: Option<DeliveryOrder>,

    /// What links between nodes guarantee, in virtual time: unordered, ordered or tcp
    ///
    /// On an unordered link, messages may overtake each other. An ordered link delivers them in
    /// order and without duplicates. If a fault drops one, the link loses all messages until the
    /// nodes reconnect. tcp is like ordered, and both nodes also get {"type":"reconnected"} for
    /// each new connection.
    #[arg(long, value_name = "KIND", default_value = "unordered")]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub links: Option<LinkKind>,

    /// Faults to inject.
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', value_parser = forms::fault_set)]
    #[arg(help = faults_to_choose_from())]
    #[arg(help_heading = "Faults")]
    pub nemesis: Vec<Faults>,

    /// Average time until a fault next starts or stops, in seconds
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = forms::INTERVAL.read)]
    #[arg(help_heading = "Faults")]
    pub nemesis_interval: Option<Duration>,

    /// Nodes that a fault such as kill or pause targets at once
    #[arg(long, value_name = "NODES", default_value = "any")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub nemesis_targets: Option<NemesisTargets>,

    /// Nodes that faults leave alone, separated by commas: n0 for all faults, or wipe=n0 for one
    ///
    /// This holds for faults of nodes, such as kill, pause, wipe and skew, and for failover. Faults of the network
    /// still affect the node's messages. May be repeated.
    #[arg(long, value_name = "[FAULT=]NODE", value_delimiter = ',')]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub spare: Vec<Spared>,

    /// When faults are active
    ///
    /// Default: shared for a set of faults, otherwise separate. In a search, about half of the seeds have
    /// rounds, unless you give the interval.
    #[arg(long, value_name = "HOW")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub nemesis_timing: Option<NemesisTiming>,

    /// Topology that the broadcast workload suggests to the nodes
    #[arg(long, value_name = "SPEC", default_value = "grid")]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub topology: Option<Topology>,

    /// Fraction of operations that must succeed: a number from 0 to 1, a ratio such as 9/10, or total
    #[arg(long, value_name = "EXPECTED", value_parser = forms::availability)]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub availability: Option<Availability>,

    /// End each run with a liveness check on a healed network: retry incomplete final reads, and
    /// probe each node
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, default_value = "true")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub probes: Option<bool>,

    /// Fail the run unless every node serves. With false, a stuck node is only a caveat
    ///
    /// A node is stuck if it passes no probe for 30 s. Default: that fails the run, unless the node
    /// refuses with an error while another one serves.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_missing_value = "true")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub require_progress: Option<bool>,

    /// Require progress, and fail the run unless the other nodes serve while each node in turn is cut off
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_value = "false", default_missing_value = "true")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub require_failover: Option<bool>,

    /// Accept runs in which a node reports a panic or another error
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_value = "false", default_missing_value = "true")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub tolerate_panics: Option<bool>,

    /// Fail for the caveats with these names, separated by commas, or for all with `caveats`
    ///
    /// Each caveat ends with its name in brackets, such as late or stuck.
    #[arg(long, value_name = "NAMES", value_parser = forms::DENIED.read)]
    #[arg(help_heading = "Checks")]
    pub deny: Vec<Denied>,

    /// Consistency models that transactions must satisfy, separated by commas
    #[arg(
        long,
        value_name = "MODELS",
        value_delimiter = ',',
        default_value = "strict-serializable"
    )]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub consistency_models: Option<Vec<ConsistencyModel>>,

    /// Program that checks a safety invariant on each node's state after its turns, in virtual time
    ///
    /// The program reads a line for each new state, such as {"time":1.2,"node":"n1","state":{"term":3}}. It
    /// replies with an empty line, or with a line that describes the violation.
    #[arg(long, value_name = "PROGRAM")]
    #[arg(help_heading = "Checks")]
    pub always: Vec<PathBuf>,

    /// Program that checks the states of all nodes after the faults, in virtual time
    ///
    /// Nodes first get the --recovery-time on a healed network. The program then reads one JSON
    /// line, such as {"time":30.0,"states":{"n1":{"term":3}}}. It replies with an empty line, or
    /// with a line that describes the violation.
    #[arg(long, value_name = "PROGRAM")]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub eventually: Vec<PathBuf>,

    /// Number of keys that transactions choose from at a time. Default: 10
    #[arg(long, value_name = "INT", value_parser = forms::KEY_COUNT.read)]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub key_count: Option<usize>,

    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "INT", default_value = "4")]
    #[arg(value_parser = forms::TXN_LENGTH.read)]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub max_txn_length: Option<usize>,

    /// Maximum number of writes per key in the transaction and kafka workloads
    ///
    /// A number up to 4 also applies to lin-kv. In lin-kv and transactions, clients then read each
    /// acknowledged write at the other nodes. Some seeds of a search draw such a number.
    #[arg(long, value_name = "INT", default_value = "16", value_parser = forms::POSITIVE.read)]
    #[arg(help_heading = "Load", hide_short_help = true)]
    pub max_writes_per_key: Option<u64>,

    /// How the nodes get their time.
    #[command(flatten)]
    pub time: TimeOptions,

    /// Maximum random delay before a node handles a message, in ms, in virtual time
    ///
    /// The delay lets messages from different senders race, as they do in real time. Default: the
    /// seed draws 2, 5 or 10.
    #[arg(long, value_name = "MILLIS", value_parser = forms::MILLIS.read)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub turn_latency: Option<Duration>,

    /// Time that a sync takes on the disk of a Glomer node, in ms, in virtual time
    ///
    /// A distribution may come first, as in exponential:1, which is the default of a `Test`. A kill then
    /// loses some of the writes whose sync has not ended. Default: 0.
    #[arg(long, value_name = "[DIST:]MILLIS", value_parser = forms::SHAPED_LATENCY.read)]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub disk_latency: Option<Latency>,

    /// Let a partition cut off the services, too, in virtual time
    ///
    /// A node that a partition cuts off from a majority then also loses lin-kv and the other
    /// services. Default: false, as under Maelstrom. A search draws it for half of its seeds if it
    /// has the fault loss, and requires neither availability nor failover.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_missing_value = "true")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub partition_services: Option<bool>,

    /// Let the loss of messages also drop replies to clients
    ///
    /// Default: for a custom workload, unless the run requires availability. Clients that declare
    /// retries always share the faults of the nodes.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_missing_value = "true")]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub lose_replies: Option<bool>,

    /// Time for which a client waits for a reply in the main phase, in seconds
    ///
    /// Default: 5; for lin-kv, 1 or ten times the latency, whichever is more. For every fifth seed of
    /// a search, the clients of lin-kv wait 2.5 times as long. Final operations and probes always
    /// have the default.
    #[arg(long, value_name = "SECONDS", value_parser = forms::INTERVAL.read)]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub client_timeout: Option<Duration>,

    /// Probability that a message between nodes gets lost
    ///
    /// Applies during the whole run. With --nemesis loss, applies only while that fault is active.
    /// Default with that fault: 0.5.
    #[arg(long, value_name = "P", value_parser = forms::PROBABILITY.read)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub p_loss: Option<f64>,

    /// Probability that a message between nodes arrives twice
    ///
    /// Applies during the whole run. With --nemesis duplicate, applies only while that fault is
    /// active. Default with that fault: 0.5.
    #[arg(long, value_name = "P", value_parser = forms::PROBABILITY.read)]
    #[arg(help_heading = "Network", hide_short_help = true)]
    pub p_duplicate: Option<f64>,

    /// Time to recover from faults before the final operations, in seconds
    ///
    /// If you set it, a value that arrives later makes the run invalid.
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = forms::SECONDS.read)]
    #[arg(help_heading = "Faults", hide_short_help = true)]
    pub recovery_time: Option<Duration>,

    /// Smallest number of nodes that shrinking leaves, and that --swarm draws
    ///
    /// Default: 1, or 3 with --require-failover.
    #[arg(long, value_name = "NUM", value_parser = forms::NODE_COUNT.read)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub min_nodes: Option<usize>,

    /// Value of an option that nodes ask for with cx.choose, in virtual time
    ///
    /// May be repeated. Default: in a search, the seed draws a value; otherwise, nodes get the
    /// first value that they offer.
    #[arg(long, value_name = "NAME=VALUE", value_parser = choice)]
    #[arg(help_heading = "Seeds and searches", hide_short_help = true)]
    pub choose: Vec<(String, String)>,

    /// Replay the operations and faults in this file, such as schedule.json
    ///
    /// The workload, the seed and all other settings default to their recorded values. Glomer never
    /// takes a program from the file. With --runs, Glomer also tries variants of the run: other
    /// seeds, stretched times, and for a smallest run, whole runs with its settings.
    #[arg(long, value_name = "FILE")]
    #[arg(help_heading = "Reproduce a run")]
    pub schedule: Option<PathBuf>,

    /// Drop, deliver or delay one message in virtual time, such as drop:n0:n1:3
    ///
    /// That example drops the third message from n0 to n1. deliver:n0:n1:3 delivers it despite a
    /// fault, and delay:n0:n1:3:0.5 delays it by 0.5 s. The run's operations and faults stay the
    /// same. May be repeated.
    #[arg(long, value_name = "CHANGE")]
    #[arg(help_heading = "Reproduce a run", hide_short_help = true)]
    pub what_if: Vec<MessageChange>,

    /// Words that are not options. As under Maelstrom, they are arguments for the program.
    #[arg(hide = true, value_name = "WORD")]
    pub bare: Vec<String>,

    /// Arguments for the program
    ///
    /// Paths must be absolute, because each node starts in its own empty disk folder.
    #[arg(last = true, value_name = "ARGS")]
    pub args: Vec<String>,
}

/// The options of a case that say how to run the nodes, and not what to test. A challenge takes them, too.
#[derive(Clone, Debug, clap::Args)]
pub struct TimeOptions {
    /// Real or virtual time
    #[arg(long, value_name = "CLOCK", default_value = "real")]
    #[arg(help_heading = "What to run")]
    pub clock: Option<ClockKind>,

    /// Make a Glomer node's system clock and random numbers deterministic, in virtual time
    ///
    /// Use this if a seed does not reproduce its run because a library in the node calls
    /// Instant::now or thread_rng, or iterates over a HashMap. The node then runs under
    /// glomer-clock, which is slower, and needs Linux and permission to use ptrace.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1)]
    #[arg(default_value = "false", default_missing_value = "true")]
    #[arg(help_heading = "What to run", hide_short_help = true)]
    pub traced: Option<bool>,

    /// Timeout for the reply to init, in seconds
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = forms::SECONDS.read)]
    #[arg(help_heading = "Checks", hide_short_help = true)]
    pub init_timeout: Option<Duration>,
}

impl TimeOptions {
    pub(in crate::command) fn to_case(&self) -> Case {
        Case {
            clock: self.clock,
            traced: self.traced,
            init_timeout: self.init_timeout,
            ..Case::default()
        }
    }
}

impl CaseOptions {
    /// Returns the case of these options, without its schedule.
    ///
    /// # Errors
    /// If the names of the nodes are wrong, or the options do not fit together.
    pub fn to_case(&self) -> Result<Case, String> {
        let only = |option: &str, programs: &[PathBuf]| match programs {
            [] | [_] => Ok(programs.first().map(|path| path.display().to_string())),
            _ => Err(format!(
                "{option} takes one program; let that program run all checks"
            )),
        };
        let faults = self.nemesis.iter().flat_map(Faults::iter);
        Ok(Case {
            program: (&self.program).into(),
            args: [&*self.bare, &self.args].concat(),
            always: only("--always", &self.always)?,
            eventually: only("--eventually", &self.eventually)?,
            choices: self.choose.iter().cloned().collect(),
            nodes: match self.names() {
                // A replay has its own nodes, and a file of names may exist only on another machine.
                Err(_) if self.schedule.is_some() => None,
                names => Some(names?).filter(|names| !names.is_empty()),
            },
            time_limit: self.time_limit.map(|seconds| duration(seconds as f64)),
            nemesis: (!self.nemesis.is_empty()).then(|| faults.cloned().collect()),
            node_count: self.node_count,
            min_nodes: self.min_nodes,
            client_nodes: (!self.client_nodes.is_empty()).then(|| self.client_nodes.clone()),
            concurrency: self.concurrency,
            rate: self.rate,
            latency: self.latency,
            latency_dist: self.latency_dist,
            delivery: self.delivery,
            links: self.links,
            turn_latency: self.turn_latency,
            disk_latency: self.disk_latency,
            nemesis_interval: self.nemesis_interval,
            nemesis_targets: self.nemesis_targets,
            spare: (!self.spare.is_empty()).then(|| self.spare.clone()),
            nemesis_timing: self.nemesis_timing,
            partition_services: self.partition_services,
            lose_replies: self.lose_replies,
            client_timeout: self.client_timeout,
            p_loss: self.p_loss,
            p_duplicate: self.p_duplicate,
            key_count: self.key_count,
            max_txn_length: self.max_txn_length,
            max_writes_per_key: self.max_writes_per_key,
            topology: self.topology,
            probes: self.probes,
            recovery_time: self.recovery_time,
            require_progress: self.require_progress,
            require_failover: self.require_failover,
            tolerate_panics: self.tolerate_panics,
            deny: (!self.deny.is_empty()).then(|| self.deny.iter().flatten().copied().collect()),
            consistency_models: self.consistency_models.clone(),
            availability: self.availability,
            // A later change to a message may replace an earlier one.
            what_if: (self.what_if.iter())
                .fold(Schedule::default(), Schedule::with_message)
                .message_changes,
            ..self.time.to_case()
        })
    }

    /// Returns the given names of nodes. As for Jepsen, their options add up; as for Maelstrom, `--node-count`
    /// overrides them.
    fn names(&self) -> Result<Vec<String>, String> {
        let mut names: Vec<String> = match &self.nodes_file {
            _ if self.node_count.is_some() => return Ok(Vec::new()),
            Some(file) => names_in(file)
                .map_err(|error| format!("--nodes-file {}: {error}", file.display()))?,
            None => Vec::new(),
        };
        names.extend(self.nodes.iter().chain(&self.node).cloned());
        if let Some(file) = self.nodes_file.as_ref()
            && names.is_empty()
        {
            return Err(format!(
                "--nodes-file {}: the file has no names; write one on each line, or use --node-count",
                file.display()
            ));
        }
        NodeName::of_test(&names).map_err(|(_, error)| error.to_string())?;
        Ok(names)
    }
}

/// Reads names of nodes, one per line.
fn names_in(file: &Path) -> Result<Vec<String>, String> {
    let text = read_within(MAX_FILE_BYTES, file).map_err(|error| error.to_string())?;
    let lines = text.lines().map(str::trim).enumerate();
    let names = lines.filter(|(_, name)| !name.is_empty());
    let names: Vec<String> = names
        .map(|(index, name)| match name.parse::<NodeName>() {
            Ok(_) => Ok(name.to_owned()),
            Err(error) => Err(format!("line {}: {error}", index + 1)),
        })
        .collect::<Result<_, String>>()?;
    if names.len() > MAX_NODES {
        return Err(format!(
            "{} names; the maximum is {MAX_NODES} nodes",
            names.len()
        ));
    }
    Ok(names)
}

fn choice(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('=');
    let (name, value) = parts.ok_or("must be a name and a value, such as pre_vote=true")?;
    Ok((name.to_owned(), value.to_owned()))
}

fn node_name(text: &str) -> Result<String, NodeNameError> {
    let name = text.trim();
    name.parse::<NodeName>().map(|_| name.to_owned())
}

/// Returns the help text of `--nemesis`.
fn faults_to_choose_from() -> String {
    let faults = Faults::built_in();
    let faults: Vec<&str> = faults.iter().map(|fault| fault.name()).collect();
    format!(
        "Faults to inject, separated by commas: {}. `network` selects all network faults, and \
         `all` adds pause and kill. For a program that runs under the tracer anyway, `all` also has power-loss",
        faults.join(", ")
    )
}
