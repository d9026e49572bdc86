//! The metrics of a carrier.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread;

use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use tiny_http::{Header, Response, Server};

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
        let registry = Arc::new(self.registry(id));
        let server = Server::http(address).map_err(|error| {
            format!("--metrics {address}: {error}; another address may be free")
        })?;
        tracing::info!("metrics at http://{}/metrics", server.server_addr());
        thread::spawn(move || {
            for request in server.incoming_requests() {
                // The client may have closed the connection.
                let _ = request.respond(page(&registry));
            }
        });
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

fn page(registry: &Registry) -> Response<io::Cursor<Vec<u8>>> {
    let mut text = String::new();
    encode(&mut text, registry).expect("a string takes all that is written");
    let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    let header = Header::from_bytes("Content-Type", kind).expect("it is ASCII");
    Response::from_string(text).with_header(header)
}
