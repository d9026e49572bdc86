//! `glomer-nats test`: the workbench's workloads on a live cluster.
//!
//! The workbench's clients send their requests over NATS, to the running nodes on any machines. The
//! [carrier](crate::control) of a node does what the nemesis asks for:
//!
//! - Partitions, one-way partitions, loss, duplicates and latency affect messages that arrive at
//!   the node.
//! - Pause and kill affect the node itself.
//! - A carrier refuses tests and faults unless it has `--faults`, as under `glomer-nats up`.
//!
//! Faults end with the run. If the run is killed, carriers end them after 15 s.
//!
//! # The start of a run
//!
//! A run starts from empty nodes: it kills and starts each one. In these cases, the command ends with exit
//! code 255 before it disturbs any node:
//!
//! | case | way out |
//! | --- | --- |
//! | A carrier lacks `--faults`. | Add that option, if the node may lose what it has in memory. |
//! | Another test runs. | Wait for its end, or for 15 s after it was killed. |
//! | A service or a disk of `glomer-nats up` has data. | `--fresh` deletes the data. Each later run of `--runs` does so by itself. |
//! | A folder in `GLOMER_DISK` has data. | Start the nodes with empty folders. No test deletes your files: later runs of `--runs` use a temporary folder within yours. |
//!
//! From the second run on, carriers refuse all other clients with error 11, because their writes would vanish with the
//! temporary folders. This lasts until the test ends, or for 15 s after it was killed.
//!
//! A test does not see data elsewhere, or that of services if its user may not publish to `$JS.API.>`.
//!
//! # The verdict
//!
//! Errors that nodes log, lines that are not messages, and crashes count as under `glomer test`. A
//! node that is ended by SIGKILL, SIGTERM, SIGINT or SIGHUP restarts, and only adds a caveat. After
//! a [drop](crate#delivery) that no fault asked for, or 10 s without a server, the run is not
//! completed. After a shorter outage, a passing run ends with "Valid, but …". Any other run counts
//! as not completed, since the outage may be the cause. After an outage or a restart, no missing reply
//! counts against a node. These count as outages, too:
//!
//! - The test's server stalls for 2 s.
//! - A carrier restarts, is out of reach, or stalls for 2.5 s.
//! - A message between nodes is missing for 2.5 s, as when the route between two servers is down.
//!   Carriers number these messages during a run.
//! - A service leaves a request unanswered for 5 s.
//!
//! `init` comes from `carrier` instead of a client such as `c0`, so a node may send to that name. A node without `GLOMER_DISK`
//! has no disk. `seq-kv` is [never stale](crate::services#consistency), so only `glomer test` finds a node that relies on that.
//!
//! The history, the results and the report are those of `glomer test`. Their messages come from the carriers' journals,
//! in the order of the Lamport clocks that carriers attach to messages. Requests and answers of the clients show by how
//! much a machine's clock differs from that of the run, and the report corrects it.

mod carriers;
mod drive;
mod journal;
mod leftovers;
mod outage;
mod output;

use std::process::ExitCode;

use futures_util::future::join_all;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::Workloads;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::case::{ClockKind, numbered_nodes, option};
use glomer_test::internal::judge::FAILURE;
use glomer_workbench::internal::command::options::TestOptions;
use glomer_workbench::internal::command::test::{fit, run_elsewhere};
use glomer_workbench::internal::drivers::terminal::print_error;
use tokio::runtime::Handle;

use self::carriers::Carriers;
use self::drive::LiveCluster;
use crate::cluster_args::ClusterArgs;
use crate::{Name, Result};

/// The options of the test.
#[derive(Debug, clap::Args)]
#[command(override_usage = "glomer-nats test [OPTIONS] -w <NAME> --server <URL> --cluster <NAME>")]
pub(crate) struct Args {
    #[command(flatten)]
    options: TestOptions,

    /// Delete the data of the cluster's services, and of the temporary disks of `glomer-nats up`
    #[arg(long)]
    fresh: bool,

    #[command(flatten)]
    target: ClusterArgs,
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
        "traced",
        "links",
        "choose",
        "always",
        "eventually",
        "what_if",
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
        print_error(&format_args!("glomer-nats: {error}"));
        failed()
    }))
}

async fn tested(args: Args, workloads: Workloads) -> Result<ExitCode> {
    let Args {
        mut options,
        fresh,
        target,
    } = args;
    let case = options.given.case.to_case()?;
    let here = [
        ("--clock virtual", case.is_virtual()),
        ("--jobs", options.output.jobs.is_some()),
        ("--swarm", options.selection.swarm),
        ("--log-stderr", options.output.log_stderr),
        ("--bin, --package and --example", !case.program.is_empty()),
        (
            "an argument for the nodes",
            !options.given.case.bare.is_empty(),
        ),
    ];
    let refused = here
        .into_iter()
        .find_map(|(name, is_given)| is_given.then_some(name));
    if let Some(name) = refused.or(fit::needing_virtual_time(&case)) {
        return Err(format!(
            "{name} is not possible here, because the nodes already run. It is for `glomer test`, \
             which starts the nodes itself"
        )
        .into());
    }
    let cluster = target.cluster();
    let nats = target.server.connect("glomer-nats test").await?;
    let carriers = Carriers::new(nats.clone(), cluster.clone());
    let nodes = carriers.nodes().await?;
    let asked = case
        .node_count
        .map(|count| numbered_nodes(0..count))
        .or(case.nodes);
    if asked.is_some_and(|asked| asked != nodes) {
        return Err(format!(
            "the cluster {} has the nodes {}, and other ones cannot be selected: omit --node-count, \
             --nodes, --node and --nodes-file",
            cluster.name(),
            nodes.join(",")
        )
        .into());
    }
    if let Some(file) = &options.given.case.schedule {
        let recorded: Vec<String> = Schedule::open(file)?.nodes;
        if recorded.len() != nodes.len() || recorded.iter().any(|node| !nodes.contains(node)) {
            return Err(format!("{} has the nodes {}, but the cluster {} has {}: start a cluster with the nodes of the schedule", file.display(), recorded.join(","), cluster.name(), nodes.join(",")).into());
        }
    }
    NodeName::of_test(&nodes)
        .map_err(|(_, error)| format!("a node of the cluster {}: {error}", cluster.name()))?;
    let names: Vec<Name> = nodes
        .iter()
        .map(|node| node.parse())
        .collect::<Result<_, _>>()?;
    let given = &mut options.given.case;
    given.node_count = None;
    given.nodes_file = None;
    given.node = Vec::new();
    match given.schedule {
        // The schedule may be that of a run in virtual time.
        Some(_) => given.time.clock = Some(ClockKind::Real),
        None => given.nodes = nodes,
    }
    // In another environment, a printed command must not restart another cluster.
    let others = &mut options.given.others;
    others.extend(option("server", target.server.urls()));
    others.extend(option("cluster", &target.cluster));
    if target.server.has_secret() {
        eprintln!(
            "Printed and stored commands omit your password or token. Give it again when you repeat a run."
        );
    }
    let live = LiveCluster {
        runtime: Handle::current(),
        nats,
        cluster,
        carriers: carriers.clone(),
        may_delete: fresh,
        has_begun: false.into(),
    };
    let test = async {
        // Each run checks this again. A refusal here leaves no unfinished run in the store.
        live.reserve(&names).await?;
        let run = move || run_elsewhere(&options, &workloads, &live);
        Ok(tokio::task::spawn_blocking(run).await??)
    };
    let code: Result<ExitCode> = test.await;
    let records = join_all(names.iter().map(|name| carriers.release(name))).await;
    if code.is_ok()
        && records
            .iter()
            .flatten()
            .any(|record| record.has_data && !record.has_temporary_disk)
    {
        eprintln!(
            "Before the next test, end the nodes, and start them with empty folders in GLOMER_DISK."
        );
    }
    code
}
