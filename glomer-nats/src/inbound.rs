//! A subscription that can end without losing messages.
//!
//! The protocol documents a way: `UNSUB` without a count, and then reading until the reply to a `PING`.
//! `async_nats` 0.53 cannot do that. Its `unsubscribe` and `drain` discard the subscription before that
//! reply, and so drop the messages in flight. A documented count does not help either: the server sends
//! until the count is reached, and the client drops the messages beyond it.
//!
//! So this module relies on behaviour that the protocol does not document. A server takes a count that
//! it cannot parse for none, and ends the subscription at once, while the client still reads.
//! `tests/it/restarts.rs` fails if a server or a client changes in this.

use std::pin::pin;

use async_nats::{Message, Subscriber};
use futures_util::{FutureExt, StreamExt};
use tokio::task::unconstrained;

use crate::Result;
use crate::nats::{CLOSE_TIMEOUT, Nats};

/// A number of messages that no client reaches, with more than the nine digits that a server parses.
const UNREACHABLE: u64 = u64::MAX;

/// The share of one member of a queue group in the messages on a subject.
pub(crate) struct Inbound {
    nats: Nats,
    subscriber: Subscriber,
}

impl Inbound {
    /// Subscribes to a subject, as a member of a queue group.
    ///
    /// # Errors
    /// Returns an error if the connection is closed for good.
    pub(crate) async fn open(nats: &Nats, subject: String, group: &str) -> Result<Inbound> {
        let client = &nats.client;
        let subscriber = client.queue_subscribe(subject, group.to_owned()).await?;
        Ok(Inbound {
            nats: nats.clone(),
            subscriber,
        })
    }

    /// Waits for the next message. Returns `None` if the connection is closed for good.
    ///
    /// Dropping the future loses no message.
    pub(crate) async fn next(&mut self) -> Option<Message> {
        self.subscriber.next().await
    }

    /// Returns the next message if it has arrived.
    pub(crate) fn arrived(&mut self) -> Option<Message> {
        // Tokio would otherwise report no message once the task has worked for a while.
        unconstrained(self.next()).now_or_never().flatten()
    }

    /// Ends the subscription in one round trip, and passes all remaining messages to `take`.
    /// Returns whether the server has confirmed the end. If not, messages in flight may be lost.
    ///
    /// # Errors
    /// Returns an error if the connection is closed for good.
    pub(crate) async fn leave(&mut self, mut take: impl FnMut(Message)) -> Result<bool> {
        let nats = self.nats.clone();
        let connects = nats.connects();
        let leave = async {
            self.subscriber.unsubscribe_after(UNREACHABLE).await?;
            // Messages arrive in order. So after a round trip, the last one has arrived.
            let mut round_trip = pin!(nats.round_trip());
            loop {
                tokio::select! {
                    Some(message) = self.next() => take(message),
                    done = &mut round_trip => return done,
                }
            }
        };
        let in_time = nats
            .while_connected(CLOSE_TIMEOUT, leave)
            .await
            .transpose()?;
        while let Some(message) = self.arrived() {
            take(message);
        }
        Ok(in_time.is_some() && nats.connects() == connects)
    }
}
