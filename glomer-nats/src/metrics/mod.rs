//! The metrics of a carrier.

mod server;

use std::net::SocketAddr;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use crate::Result;
use crate::control::Drop;

/// The counters of a carrier.
#[derive(Clone, Debug)]
pub(crate) struct Metrics {
    /// The messages that the node received.
    pub(crate) received: Counter,
    /// The messages that the node sent.
    pub(crate) sent: Counter,
    dropped: Family<[(&'static str, &'static str); 1], Counter>,
    /// The number of restarts after the node ended by itself.
    pub(crate) restarts: Counter,
    /// The time that the node takes to reply to a client, in seconds.
    pub(crate) handler_time: Histogram,
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            received: Counter::default(),
            sent: Counter::default(),
            dropped: Family::default(),
            restarts: Counter::default(),
            // Buckets from 10 µs to 40 s.
            handler_time: Histogram::new(exponential_buckets(1e-5, 4.0, 12)),
        }
    }
}

impl Metrics {
    /// Counts a dropped message.
    pub(crate) fn dropped(&self, why: Drop) {
        self.dropped.get_or_create(&[("why", why.name())]).inc();
    }

    /// Returns the number of messages that were dropped for this reason.
    pub(crate) fn count_dropped(&self, why: Drop) -> u64 {
        self.dropped
            .get(&[("why", why.name())])
            .map_or(0, |counter| counter.get())
    }

    /// Serves the metrics of the node `id` at `http://address/metrics`.
    ///
    /// # Errors
    /// Returns an error if the address is not available.
    pub(crate) fn serve(&self, address: SocketAddr, id: &str) -> Result<()> {
        let address = server::start(address, self.registry(id)).map_err(|error| {
            format!("--metrics {address}: {error}; another address may be free")
        })?;
        tracing::info!("metrics at http://{address}/metrics");
        Ok(())
    }

    fn registry(&self, id: &str) -> Registry {
        let node = ("node".into(), id.to_owned().into());
        let mut registry = Registry::with_prefix_and_labels("glomer", [node].into_iter());
        registry.register(
            "messages_received",
            "Messages that the node received",
            self.received.clone(),
        );
        registry.register(
            "messages_sent",
            "Messages that the node sent",
            self.sent.clone(),
        );
        registry.register(
            "messages_dropped",
            "Dropped messages, by reason",
            self.dropped.clone(),
        );
        registry.register(
            "restarts",
            "Restarts after the node ended by itself",
            self.restarts.clone(),
        );
        registry.register(
            "handler_seconds",
            "Time that the node takes to reply to a client",
            self.handler_time.clone(),
        );
        registry
    }
}
