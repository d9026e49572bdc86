//! `glomer-nats test`: the workbench's workloads on a live cluster.
//!
//! The workbench's clients send their requests over NATS, to the running nodes on any machines. The
//! [carrier](crate::control) of a node does what the nemesis asks for:
//!
//! - Partitions, one-way partitions, loss, duplicates and latency affect messages that arrive at
//!   the node.
//! - Pause and kill affect the node itself.
//! - A carrier with `--no-faults` refuses all of them, so that a test cannot disturb the node.
//!
//! Faults end with the run. If the run is killed, carriers end them after 15 s.
//!
//! A run starts by killing and starting every node, which empties the nodes' memory. `--fresh` also
//! empties what the services of the cluster store. The disks of nodes stay as they are. The results
//! have a warning when a disk or a service holds the values of an earlier run.
//!
//! The history, the verdict, the results and the report are those of `glomer test`. The messages in
//! them come from the carriers' journals, in the order of the Lamport clocks that carriers attach
//! to messages. Requests and answers of the clients show by how much a machine's clock differs from
//! that of the run, and the report corrects it.

mod carriers;
mod drive;
mod journal;

use std::process::ExitCode;

use glomer_runtime::driver::NodeName;
use glomer_workbench::internal::Workloads;
use glomer_workbench::internal::command::options::{ClockKind, GivenArguments, TestOptions};
use glomer_workbench::internal::command::test::run_elsewhere;
use glomer_workbench::internal::outcome::results::FAILURE;
use tokio::runtime::Handle;

use self::carriers::Carriers;
use self::drive::LiveCluster;
use crate::Result;
use crate::cluster_args::ClusterArgs;

/// The options of the test.
#[derive(Debug, clap::Args)]
#[command(override_usage = "glomer-nats test [OPTIONS] -w <NAME> --server <URL> --cluster <NAME>")]
pub(crate) struct Args {
    #[command(flatten)]
    options: TestOptions,

    /// Delete the data of the cluster's services before each run
    #[arg(long)]
    fresh: bool,

    #[command(flatten)]
    place: ClusterArgs,
}

/// Returns the grammar of the command, without options that select a program, since the nodes
/// already run.
pub(crate) fn grammar(command: clap::Command) -> clap::Command {
    let unused = [
        "bin",
        "package",
        "example",
        "args",
        "log_stderr",
        "swarm",
        "turn_latency",
        "jobs",
    ];
    let command = command.mut_group("Program", |program| program.required(false));
    unused.into_iter().fold(command, |command, name| {
        command.mut_arg(name, |arg| arg.hide(true))
    })
}

/// Returns the exit code of a test that could not run. The codes 1 and 2 are verdicts.
pub(crate) fn failed() -> ExitCode {
    ExitCode::from(FAILURE)
}

/// Tests the cluster, and stores the results. The exit codes are those of `glomer test`.
pub(crate) async fn run(args: Args, workloads: Workloads) -> Result<ExitCode> {
    let tested = tested(args, workloads).await;
    Ok(tested.unwrap_or_else(|error| {
        eprintln!("glomer-nats: {error}");
        failed()
    }))
}

async fn tested(args: Args, workloads: Workloads) -> Result<ExitCode> {
    let Args {
        mut options,
        fresh,
        place,
    } = args;
    let here = [
        ("--clock virtual", options.clock == ClockKind::Virtual),
        ("--swarm", options.swarm),
        ("--log-stderr", options.log_stderr),
        (
            "--bin, --package and --example",
            !options.program.to_args().is_empty(),
        ),
    ];
    if let Some((name, _)) = here.iter().find(|(_, given)| *given) {
        return Err(format!(
            "{name} is not possible here, because the nodes already run. It is for `glomer test`, \
             which starts the nodes itself"
        )
        .into());
    }
    let cluster = place.cluster();
    let nats = place.server.connect("glomer-nats test").await?;
    let nodes = Carriers::new(nats.clone(), cluster.clone()).nodes().await?;
    let asked = options.nodes()?;
    let is_asked = options.node_count.is_some()
        || !options.nodes.is_empty()
        || !options.node.is_empty()
        || options.nodes_file.is_some();
    if is_asked && asked != nodes {
        return Err(format!(
            "the cluster {} has the nodes {}, and other ones cannot be selected: omit --node-count, \
             --nodes, --node and --nodes-file",
            cluster.name(),
            nodes.join(",")
        )
        .into());
    }
    NodeName::of_test(&nodes)
        .map_err(|(_, error)| format!("a node of the cluster {}: {error}", cluster.name()))?;
    options.node_count = None;
    options.nodes_file = None;
    options.node = Vec::new();
    options.nodes = nodes;
    options.arguments = GivenArguments::of_this_process();
    let live = LiveCluster {
        runtime: Handle::current(),
        nats,
        cluster,
        fresh,
    };
    let run = move || run_elsewhere(&options, &workloads, &live);
    Ok(tokio::task::spawn_blocking(run).await??)
}
