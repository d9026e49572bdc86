//! Finds out whether the services hold only what new nodes wrote by themselves. A test may delete such data,
//! because the nodes write it again when they start.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::StreamExt;
use futures_util::stream::SelectAll;

use crate::carrier::message::Envelope;
use crate::nats::Nats;
use crate::subject::SERVICES;
use crate::{Cluster, Name, Result, services};

/// Returns a flag that is set if the services have no data now, until a client asks one of them.
pub(super) async fn watch(
    nats: &Nats,
    cluster: &Cluster,
    nodes: Vec<Name>,
) -> Result<Arc<AtomicBool>> {
    let mut messages = SelectAll::new();
    for name in SERVICES {
        messages.push(nats.client.subscribe(cluster.node(name)?).await?);
    }
    let is_empty = services::streams_with_data(nats, cluster).await.is_empty();
    let is_new = Arc::new(AtomicBool::new(is_empty));
    let shared = is_new.clone();
    tokio::spawn(async move {
        let is_node = |name: &str| nodes.iter().any(|node| node.as_str() == name);
        while is_empty && let Some(message) = messages.next().await {
            if message.reply.is_some()
                || !Envelope::read(&message.payload).is_ok_and(|envelope| is_node(&envelope.src))
            {
                break;
            }
        }
        is_new.store(false, Ordering::Relaxed);
    });
    Ok(shared)
}
