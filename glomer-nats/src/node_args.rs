//! The options that select a node.

use std::net::SocketAddr;

use crate::carrier::{Carrier, Identity};
use crate::cluster_args::ClusterArgs;
use crate::connection::Connection;
use crate::metrics::Metrics;
use crate::nats::Nats;
use crate::{Name, Result};

/// The options for a node and its cluster.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct NodeArgs {
    #[command(flatten)]
    target: ClusterArgs,

    /// Name of the node
    #[arg(long, value_name = "NAME", env = "GLOMER_ID")]
    id: Name,

    /// All nodes of the cluster, in the same order for each of them
    #[arg(
        long,
        value_name = "NAMES",
        env = "GLOMER_NODES",
        value_delimiter = ',',
        required = true
    )]
    nodes: Vec<Name>,

    /// Accept `glomer-nats test` and faults. A test restarts the node, which erases its memory
    #[arg(long, overrides_with = "no_faults")]
    faults: bool,

    /// Refuse tests and faults. This is the default
    #[arg(long)]
    no_faults: bool,

    /// Address for Prometheus metrics, such as 127.0.0.1:9464
    #[arg(long, value_name = "ADDR", env = "GLOMER_METRICS")]
    metrics: Option<SocketAddr>,
}

impl NodeArgs {
    /// Connects to NATS, serves the metrics, and announces the node.
    ///
    /// # Errors
    /// Returns an error if the options contradict each other, if the connection fails, if the
    /// address for metrics is not available, or if another carrier objects.
    pub(crate) async fn connect(self) -> Result<(Connection, Carrier)> {
        let identity = Identity::new(self.target.cluster(), self.id, self.nodes)?;
        let metrics = Metrics::default();
        if let Some(address) = self.metrics {
            metrics.serve(address, identity.id.as_str())?;
        }
        let name = format!("node {} of {}", identity.id, identity.cluster.name());
        let nats = self.target.server.connect_unlimited(name).await?;
        connect_carrier(nats, identity, self.faults, metrics).await
    }
}

/// Announces a node on an existing connection, and subscribes to its messages if no carrier objects.
pub(crate) async fn connect_carrier(
    nats: Nats,
    identity: Identity,
    accepts_faults: bool,
    metrics: Metrics,
) -> Result<(Connection, Carrier)> {
    let max_payload = nats.client.max_payload();
    let mut carrier = Carrier::new(identity, accepts_faults, max_payload, metrics);
    let connection = Connection::open(nats, &mut carrier).await?;
    Ok((connection, carrier))
}
