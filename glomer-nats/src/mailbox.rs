//! The messages for a node that its carrier has not handled yet.
//!
//! The client library limits a subscription by its number of messages, and does not count those that it drops.
//! So the connection of a carrier has no such limit, and a task moves the messages to a queue with a limit in bytes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use async_nats::Message;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use crate::carrier::{Throttle, UNREAD, warn_of_unread};
use crate::control::Drop;
use crate::inbound::Inbound;
use crate::metrics::Metrics;
use crate::{Name, Result};

/// The length of the shortest message between nodes, in bytes. Even an empty payload takes memory.
const SHORTEST: usize = 32;

/// The receiving end of the queue.
pub(crate) struct Mailbox {
    messages: mpsc::UnboundedReceiver<Message>,
    bytes: Arc<AtomicUsize>,
    /// Dropping this ends the subscription.
    stays: Option<oneshot::Sender<()>>,
    task: JoinHandle<Result<bool>>,
}

impl Mailbox {
    /// Starts to collect the messages for the node `id`.
    pub(crate) fn open(mut inbound: Inbound, id: Name, metrics: Metrics) -> Mailbox {
        let (queue, messages) = mpsc::unbounded_channel();
        let (stays, mut leaves) = oneshot::channel();
        let bytes = Arc::new(AtomicUsize::new(0));
        let waiting = bytes.clone();
        let start = Instant::now();
        let mut throttle = Throttle::default();
        let mut add = move |message: Message| {
            if waiting.load(Ordering::Relaxed) + size(&message) > UNREAD {
                metrics.dropped(Drop::Unread);
                return warn_of_unread(&mut throttle, start.elapsed(), &id);
            }
            waiting.fetch_add(size(&message), Ordering::Relaxed);
            // The carrier may have ended.
            let _ = queue.send(message);
        };
        let task = tokio::spawn(async move {
            loop {
                tokio::select! {
                    message = inbound.next() => add(message.ok_or("the connection to NATS is closed")?),
                    _ = &mut leaves => return inbound.leave(add).await,
                }
                while let Some(message) = inbound.arrived() {
                    add(message);
                }
            }
        });
        Mailbox {
            messages,
            bytes,
            stays: Some(stays),
            task,
        }
    }

    /// Waits for the next message. Returns `None` if the connection is closed for good.
    ///
    /// Dropping the future loses no message.
    pub(crate) async fn next(&mut self) -> Option<Message> {
        self.messages
            .recv()
            .await
            .inspect(|message| self.release(message))
    }

    /// Returns the next message if it has arrived.
    pub(crate) fn arrived(&mut self) -> Option<Message> {
        self.messages
            .try_recv()
            .ok()
            .inspect(|message| self.release(message))
    }

    fn release(&self, message: &Message) {
        self.bytes.fetch_sub(size(message), Ordering::Relaxed);
    }

    /// Ends the subscription like [`Inbound::leave`]. Call it at most once.
    pub(crate) async fn leave(&mut self, mut take: impl FnMut(Message)) -> Result<bool> {
        self.stays = None;
        while let Some(message) = self.next().await {
            take(message);
        }
        (&mut self.task).await?
    }
}

fn size(message: &Message) -> usize {
    message.payload.len().max(SHORTEST)
}
