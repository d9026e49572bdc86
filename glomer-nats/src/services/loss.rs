//! Stops a service when JetStream loses its data, as when a server starts on an older copy of its volume.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use async_nats::jetstream::context::GetStreamErrorKind;
use async_nats::jetstream::stream::Info;
use async_nats::jetstream::{self, Context, ErrorCode};
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::nats::Nats;

/// The time between two looks at a stream.
const INTERVAL: Duration = Duration::from_secs(2);

/// The key in a stream's metadata that describes its loss, for other instances and later starts.
const MARK: &str = "glomer-loss";

/// What a service knows about its stream.
#[derive(Debug)]
pub(super) struct ServiceStream {
    service: &'static str,
    pub(super) name: String,
    /// The highest sequence number that the stream has reported or acknowledged.
    last_record: AtomicU64,
    /// The number of keys at the last look.
    keys: AtomicU64,
    allows_loss: bool,
    is_gone: AtomicBool,
    /// The loss that has stopped the service.
    loss: OnceLock<String>,
    stopped: Notify,
}

impl ServiceStream {
    pub(super) fn new(service: &'static str, name: String, allows_loss: bool) -> ServiceStream {
        ServiceStream {
            service,
            name,
            last_record: AtomicU64::new(0),
            keys: AtomicU64::new(0),
            allows_loss,
            is_gone: AtomicBool::new(false),
            loss: OnceLock::new(),
            stopped: Notify::new(),
        }
    }

    /// Returns why the service must not use its stream, and the way out.
    pub(super) fn refusal(&self) -> Option<String> {
        if self.is_gone.load(Ordering::Relaxed) && !self.allows_loss {
            return Some(self.describe_gone());
        }
        self.loss()
    }

    /// Like [`refusal`](Self::refusal), but only for a loss, which lasts. A missing stream may return.
    pub(super) fn loss(&self) -> Option<String> {
        let loss = self.loss.get()?;
        Some(format!(
            "{loss}. {} answers with error 11. Stop all instances of the services. Then restore the \
             newest data of the servers, or accept the loss: start the services once with \
             --allow-data-loss",
            self.service
        ))
    }

    /// Returns the last record that the stream is known to have. Call this before a request, because the
    /// answer may lack the records that are acknowledged while it is on its way.
    pub(super) fn known(&self) -> u64 {
        self.last_record.load(Ordering::Relaxed)
    }

    /// Notes what the stream has reported. Then marks the stream if the service has stopped, or removes a
    /// mark that it accepts.
    pub(super) async fn reported(&self, context: &Context, info: &Info) {
        let order = Ordering::Relaxed;
        self.last_record.fetch_max(info.state.last_sequence, order);
        self.keys.store(info.state.messages, order);

        let mut config = info.config.clone();
        if let Some(loss) = config.metadata.remove(MARK) {
            self.lost(loss);
        }
        if let Some(loss) = self.loss.get() {
            config.metadata.insert(MARK.to_owned(), loss.clone());
        }
        if config.metadata.contains_key(MARK) != info.config.metadata.contains_key(MARK)
            && let Err(error) = context.update_stream(config).await
        {
            tracing::warn!("cannot update {MARK} in the stream {}: {error}", self.name);
        }
    }

    /// Notes an append that began at `known`. A busy stream may pass its old end between two looks.
    pub(super) fn appended(&self, known: u64, sequence: u64) {
        let order = Ordering::Relaxed;
        if sequence > known {
            self.last_record.fetch_max(sequence, order);
            return;
        }
        // Of the concurrent requests that notice one loss, only the first logs it.
        let last = self.last_record.fetch_min(sequence, order);
        if last < known && self.allows_loss {
            return;
        }
        let found = sequence.saturating_sub(1);
        self.lost(format!(
            "the stream {} has gone back from record {known} to record {found}, so it is new or an \
             older copy: {}",
            self.name,
            self.describe_damage(known, found)
        ));
    }

    fn lost(&self, loss: String) {
        if self.allows_loss {
            tracing::error!("{loss}");
        } else if self.loss.set(loss).is_ok() {
            tracing::error!("{}", self.loss().unwrap_or_default());
            self.stopped.notify_one();
        }
    }

    /// Notices when the stream disappears, goes back to an earlier state, or gets a mark. Its keys are below
    /// `subject`. Never returns.
    pub(super) async fn watch(self: Arc<Self>, nats: Nats, subject: String) {
        let context = jetstream::new(nats.client.clone());
        loop {
            // Mark the stream at once, because a restart would forget the loss.
            let _ = timeout(INTERVAL, self.stopped.notified()).await;
            if !nats.is_connected() {
                continue;
            }
            let known = self.known();
            let stream = match context.get_stream(&self.name).await {
                Ok(stream) => stream,
                Err(error) => {
                    // Other errors pass, or show in the replies.
                    if is_not_found(&error.kind()) {
                        let was_gone = self.is_gone.swap(true, Ordering::Relaxed);
                        if !was_gone {
                            tracing::error!("{}", self.describe_gone());
                        }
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
            if self.is_gone.swap(false, Ordering::Relaxed) {
                tracing::info!("the stream {} exists again", self.name);
            }
            // A deposed leader may be behind, too, so only an append proves a loss. No key has this subject.
            if info.state.last_sequence < known
                && let Ok(sent) = context.publish(format!("{subject}.%end"), "".into()).await
                && let Ok(ack) = sent.await
            {
                self.appended(known, ack.sequence);
            }
            self.reported(&context, info).await;
        }
    }

    fn describe_gone(&self) -> String {
        format!(
            "JetStream has lost the stream {}: {}. {} answers with error 11 until you restore the \
             data of the servers. To begin empty instead, stop all instances of the services, and \
             start them once with --create-streams",
            self.name,
            self.describe_damage(self.known(), 0),
            self.service
        )
    }

    /// Describes the loss of the records after `found`. Other instances may have written beyond `known`.
    fn describe_damage(&self, known: u64, found: u64) -> String {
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
