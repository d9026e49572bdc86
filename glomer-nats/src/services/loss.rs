//! Logs when JetStream loses the data of a service, as when a server starts on an empty volume.

use std::time::Duration;

use async_nats::jetstream::context::GetStreamErrorKind;
use async_nats::jetstream::stream::State;
use async_nats::jetstream::{self, ErrorCode};
use tokio::time::sleep;

use crate::nats::Nats;

/// The time between two looks at a stream.
const INTERVAL: Duration = Duration::from_secs(2);

/// The stream of a service.
#[derive(Debug)]
pub(super) struct ServiceStream {
    pub(super) service: &'static str,
    pub(super) name: String,
    /// The latest known state.
    pub(super) state: State,
}

impl ServiceStream {
    /// Logs an error when the stream disappears, or goes back to an earlier state. Never returns.
    pub(super) async fn watch(mut self, nats: Nats) {
        let context = jetstream::new(nats.client.clone());
        let mut is_gone = false;
        loop {
            sleep(INTERVAL).await;
            if !nats.is_connected() {
                continue;
            }
            let stream = match context.get_stream(&self.name).await {
                Ok(stream) => stream,
                Err(error) => {
                    // Other errors pass, or show in the replies.
                    if !is_gone && is_not_found(&error.kind()) {
                        self.log_gone();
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
            if info.state.last_sequence < self.state.last_sequence {
                self.log_gone_back(&info.state);
            } else if is_gone {
                tracing::info!("the stream {} exists again", self.name);
            }
            is_gone = false;
            self.state = info.state.clone();
        }
    }

    fn log_gone(&self) {
        tracing::error!(
            "JetStream has lost the stream {}: {}. {} answers with error 11 until you restore the \
             data of the servers. Or restart the services, which then begin empty",
            self.name,
            self.loss(),
            self.service
        );
    }

    fn log_gone_back(&self, now: &State) {
        tracing::error!(
            "the stream {} has gone back from record {} to record {}, so it is new or an older \
             copy: {}",
            self.name,
            self.state.last_sequence,
            now.last_sequence,
            self.loss()
        );
    }

    fn loss(&self) -> String {
        let service = self.service;
        if service == "lin-tso" {
            let count = self.state.last_sequence;
            return format!("{service} may repeat its timestamps, of which it had used {count}");
        }
        let count = self.state.messages;
        format!("{service} has lost acknowledged writes; its number of keys was {count}")
    }
}

fn is_not_found(error: &GetStreamErrorKind) -> bool {
    matches!(error, GetStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_NOT_FOUND)
}

/// Warns that these services begin with new streams. Only the operator knows whether they had others.
pub(super) fn warn_of_new_streams(services: &[&str]) {
    if services.is_empty() {
        return;
    }
    let timestamps = if services.contains(&"lin-tso") {
        ", and lin-tso repeats its timestamps from 0"
    } else {
        ""
    };
    tracing::warn!(
        "created empty streams for {}. That is right for a new cluster. Otherwise JetStream has \
         lost them: all their values are gone{timestamps}",
        services.join(", ")
    );
}
