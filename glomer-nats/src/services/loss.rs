//! Logs when JetStream loses the data of a service, as when a server starts on an empty volume.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_nats::jetstream::context::GetStreamErrorKind;
use async_nats::jetstream::stream::State;
use async_nats::jetstream::{self, ErrorCode};
use tokio::time::sleep;

use crate::nats::Nats;

/// The time between two looks at a stream.
const INTERVAL: Duration = Duration::from_secs(2);

/// What a service knows about its stream.
#[derive(Debug)]
pub(super) struct ServiceStream {
    service: &'static str,
    pub(super) name: String,
    /// The highest sequence number that the stream has reported or acknowledged.
    last_record: AtomicU64,
    /// The number of keys at the last look.
    keys: AtomicU64,
}

impl ServiceStream {
    pub(super) fn new(service: &'static str, name: String) -> ServiceStream {
        ServiceStream {
            service,
            name,
            last_record: AtomicU64::new(0),
            keys: AtomicU64::new(0),
        }
    }

    /// Returns the last record that the stream is known to have. Call this before a request, because the
    /// answer may lack the records that are acknowledged while it is on its way.
    pub(super) fn known(&self) -> u64 {
        self.last_record.load(Ordering::Relaxed)
    }

    /// Notes the state that the stream has reported to a request that began at `known`.
    pub(super) fn reported(&self, known: u64, state: &State) {
        self.found(known, state.last_sequence);
        self.keys.store(state.messages, Ordering::Relaxed);
    }

    /// Notes an append that began at `known`. A busy stream may pass its old end between two looks.
    pub(super) fn appended(&self, known: u64, sequence: u64) {
        self.found(known, sequence.saturating_sub(1));
        self.last_record.fetch_max(sequence, Ordering::Relaxed);
    }

    fn found(&self, known: u64, found: u64) {
        if found >= known {
            self.last_record.fetch_max(found, Ordering::Relaxed);
            return;
        }
        // Of the concurrent requests that notice one loss, only the first logs it.
        let go_back = |last: u64| (last >= known).then_some(found);
        let order = Ordering::Relaxed;
        if self.last_record.try_update(order, order, go_back).is_ok() {
            self.log_gone_back(known, found);
        }
    }

    /// Logs an error when the stream disappears, or goes back to an earlier state. Never returns.
    pub(super) async fn watch(self: Arc<Self>, nats: Nats) {
        let context = jetstream::new(nats.client.clone());
        let mut is_gone = false;
        loop {
            sleep(INTERVAL).await;
            if !nats.is_connected() {
                continue;
            }
            let known = self.known();
            let stream = match context.get_stream(&self.name).await {
                Ok(stream) => stream,
                Err(error) => {
                    // Other errors pass, or show in the replies.
                    if !is_gone && is_not_found(&error.kind()) {
                        self.log_gone(known);
                        is_gone = true;
                    }
                    continue;
                }
            };
            let info = stream.cached_info();
            // Without a leader, any replica answers, and it may be behind.
            let cluster = info.cluster.as_ref();
            if cluster.is_some_and(|cluster| cluster.leader.is_none()) {
                continue;
            }
            if is_gone {
                tracing::info!("the stream {} exists again", self.name);
                is_gone = false;
            }
            self.reported(known, &info.state);
        }
    }

    fn log_gone(&self, known: u64) {
        tracing::error!(
            "JetStream has lost the stream {}: {}. {} answers with error 11 until you restore the \
             data of the servers. To begin empty instead, start the services with --create-streams",
            self.name,
            self.loss(known, 0),
            self.service
        );
    }

    fn log_gone_back(&self, known: u64, found: u64) {
        tracing::error!(
            "the stream {} has gone back from record {known} to record {found}, so it is new or an \
             older copy: {}",
            self.name,
            self.loss(known, found)
        );
    }

    /// Describes the loss of the records after `found`. Other instances may have written beyond `known`.
    fn loss(&self, known: u64, found: u64) -> String {
        let service = self.service;
        if known == 0 {
            return format!("as far as this instance knows, {service} had stored nothing");
        }
        if service == "lin-tso" {
            let last = known - 1;
            return format!("{service} may repeat its timestamps, at least up to {last}");
        }
        format!(
            "{service} has lost acknowledged writes (records lost: at least {}; keys at the last \
             look: {})",
            known - found,
            self.keys.load(Ordering::Relaxed)
        )
    }
}

fn is_not_found(error: &GetStreamErrorKind) -> bool {
    matches!(error, GetStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_NOT_FOUND)
}
