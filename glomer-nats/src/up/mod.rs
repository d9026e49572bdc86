//! `glomer-nats up`: runs a server, the services and several nodes on this machine.

mod first_client;
mod folder;
mod server;

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use async_nats::RequestErrorKind;
use futures_util::StreamExt;
use futures_util::future::{OptionFuture, try_join_all};
use futures_util::stream::FuturesUnordered;
use glomer_runtime::driver::NodeName;
use tokio::sync::watch;
use tokio::time::sleep;

use self::folder::{Folder, KeptFolder};
use self::server::Server;
use crate::carrier::Identity;
use crate::cluster_args::ClusterArgs;
use crate::control::{Life, Reply, Request};
use crate::disk::Disk;
use crate::metrics::Metrics;
use crate::nats::Nats;
use crate::node::{self, Program};
use crate::services::{self, Services};
use crate::{Cluster, Name, Result, node_args, signals};

/// The time between two checks whether a node is ready.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The number of nodes, and their program.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "If GLOMER_DISK names a folder, the disks of the nodes and the data of the server stay in it."
)]
pub(crate) struct Args {
    /// Number of nodes, which are named n1, n2, …
    #[arg(long, value_name = "NUM", default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=100))]
    nodes: u16,

    #[command(flatten, next_help_heading = "Services")]
    services: services::Options,

    #[command(flatten)]
    target: ClusterArgs,

    #[command(flatten)]
    program: Program,
}

/// Runs the services and the nodes until a signal ends them. Also runs a server, unless one is
/// given.
pub(crate) async fn run(args: Args) -> Result<ExitCode> {
    let Args {
        nodes,
        mut services,
        mut target,
        program,
    } = args;
    let kept = Disk::from_env().map(|disk| KeptFolder::open(disk.folder, nodes));
    let kept = kept.transpose()?;
    services.create_streams |= kept.as_ref().is_none_or(|kept| !kept.is_used);
    let temporary = Folder::create()?;
    let mut server = if target.server.is_given() {
        None
    } else {
        let store = kept.as_ref().map(|kept| &*kept.path);
        let server = Server::start(temporary.path(), store).await?;
        target.server.use_server(server.url.parse()?);
        services.allow_data_loss |= kept.is_none();
        Some(server)
    };
    let done = run_on(
        &target,
        &services,
        nodes,
        &program,
        temporary.path(),
        kept.as_ref(),
        server.as_mut(),
    )
    .await;
    if let Some(server) = server {
        server.end().await;
    }
    done.map(|()| ExitCode::SUCCESS)
}

/// Runs the services and the nodes on a server. The disks of the nodes are in `kept`, or else in `temporary`.
async fn run_on(
    target: &ClusterArgs,
    options: &services::Options,
    nodes: u16,
    program: &Program,
    temporary: &Path,
    kept: Option<&KeptFolder>,
    own_server: Option<&mut Server>,
) -> Result<()> {
    let cluster = target.cluster();
    let names = (1..=nodes).map(|number| format!("n{number}").parse());
    let names = names.collect::<Result<Vec<Name>, _>>()?;
    // The carriers come first. If the cluster already runs, they end this command before it creates a stream.
    let carriers = try_join_all(names.iter().map(async |id| {
        let identity = Identity::new(cluster.clone(), id.clone(), names.clone())?;
        let nats = target
            .server
            .connect_unlimited(format!("node {id}"))
            .await?;
        node_args::connect_carrier(nats, identity, true, Metrics::default()).await
    }));
    let carriers = carriers.await?;

    let nats = target.server.connect("glomer-nats up").await?;
    let mut services = Services::start(&nats, &cluster, options).await?;
    // With `allow_responses`, the server refuses the reply of a connection that received the request twice.
    let watching = target.server.connect("glomer-nats up").await?;
    let services_are_new = first_client::watch(&watching, &cluster, names.clone()).await?;
    if let Some(kept) = kept {
        kept.mark_used(nodes)?;
    }

    let (stop, stopped) = watch::channel(false);
    let mut running = FuturesUnordered::new();
    let disks = kept.map_or(temporary, |kept| &kept.path);
    for (id, (connection, mut carrier)) in names.iter().zip(carriers) {
        carrier.services_are_new = services_are_new.clone();
        let disk = Disk {
            folder: id.as_str().parse::<NodeName>()?.file(disks, "disk"),
            is_temporary: kept.is_none(),
        };
        let mut stopped = stopped.clone();
        let stop = async move {
            stopped.wait_for(|stopped| *stopped).await?;
            Ok(())
        };
        running.push(node::run_program(
            connection,
            carrier,
            program.clone(),
            Some(disk),
            stop,
        ));
    }
    let introduced = async {
        ready(&nats, &cluster, &names).await?;
        print_usage(target, &names, kept);
        std::future::pending().await
    };
    let mut done = tokio::select! {
        signal = signals::wait() => signal,
        failed = introduced => failed,
        Some(failed) = OptionFuture::from(own_server.map(Server::failed)) => failed,
        // Each of them runs until an error occurs.
        Some(ended) = running.next() => ended,
        error = services.failed() => Err(error),
    };
    stop.send(true)?;
    while let Some(ended) = running.next().await {
        done = done.and(ended);
    }
    done.and(services.stop().await)
}

/// Waits until all nodes are ready.
async fn ready(nats: &Nats, cluster: &Cluster, names: &[Name]) -> Result<()> {
    let request = serde_json::to_vec(&Request::Status)?;
    for id in names {
        loop {
            let subject = cluster.control(id);
            let reply = nats.client.request(subject.clone(), request.clone().into());
            let reply = nats.unless_refused(&subject, reply).await?;
            // The server may not know the subscriptions of the carrier yet.
            let is_subscribed =
                !matches!(&reply, Err(error) if error.kind() == RequestErrorKind::NoResponders);
            if is_subscribed
                && let Reply::Status(status) = serde_json::from_slice(&reply?.payload)?
                && status.life == Life::Ready
            {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

/// Prints the commands to use the cluster.
fn print_usage(target: &ClusterArgs, names: &[Name], kept: Option<&KeptFolder>) {
    let first = &names[0];
    let cluster = &target.cluster;
    let nodes = match names.len() {
        1 => "1 node".to_owned(),
        count => format!("{count} nodes"),
    };
    let urls = target.server.urls();
    let url = shlex::try_quote(&urls).unwrap_or(urls.as_str().into());
    // Use the name by which the user called the command.
    let me = std::env::args().next();
    let me = me.as_deref().unwrap_or("glomer-nats");
    let me = shlex::try_quote(me).unwrap_or(me.into());
    let access = if target.server.has_access_options() {
        " Each command also needs your options for login, inboxes and TLS."
    } else {
        ""
    };
    let data = match kept {
        Some(kept) => format!("The disks of the nodes stay in {}.", kept.path.display()),
        None => "That deletes the disks of the nodes; to keep them, set GLOMER_DISK.".to_owned(),
    };
    println!(
        "{nodes} and the services run as the cluster {cluster} at {urls}. In another terminal:

    {me} call {first} '{{\"type\": \"read\"}}' --server {url} --cluster {cluster}
    nats request glomer.{cluster}.node.{first} '{{\"type\": \"read\"}}' --server {url}
    {me} test -w broadcast --nemesis partition --server {url} --cluster {cluster}

A test restarts the nodes, and needs a cluster without data.{access}
Press Ctrl-C to end all of them. {data}"
    );
}
