//! Checks whether the version of the nats-server supports the guarantees of the services.

use async_nats::Client;

use super::options::Options;
use crate::Result;

/// Before this version, a leader could accept two conditional appends to one subject, and its
/// replicas both of them.
const CONDITIONS: (i64, i64, i64) = (2, 11, 0);

/// Before this version, a server replaced files of JetStream without a sync when it compacted them,
/// also with `sync_interval: always`.
const SYNCS: (i64, i64, i64) = (2, 15, 1);

fn is_at_least(client: &Client, (major, minor, patch): (i64, i64, i64)) -> bool {
    client.is_server_compatible(major, minor, patch)
}

/// Refuses a server that violates the services' guarantees, or may lose data.
pub(super) fn check(client: &Client, options: &Options) -> Result<()> {
    let server = client.server_info();
    let version = &server.version;
    let is_alone = server.cluster.is_none();
    if !is_alone && options.replicas != Some(1) && !is_at_least(client, CONDITIONS) {
        return Err(format!(
            "the server is nats-server {version}, and lin-kv needs 2.11.0 in a cluster of servers: \
             older ones may accept two writes of which one excludes the other. Install 2.15.1 or \
             later on all of them, or keep each stream on one server with --replicas 1"
        )
        .into());
    }
    if !is_at_least(client, SYNCS) {
        options.check_risk(&format!(
            "the server is nats-server {version}, which may lose acknowledged writes when the \
             machine fails, also with `sync_interval: always`: install 2.15.1 or later"
        ))?;
    }
    Ok(())
}
