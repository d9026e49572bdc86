//! A connection to NATS, with the refusals of the server.
//!
//! The server reports a forbidden publish or subscription as an error of the connection, and sends
//! no reply. So whoever waits for a message must also wait for a refusal.

use std::fmt;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_nats::connection::State;
use async_nats::{Client, ServerError};
use bytes::Bytes;
use futures_util::StreamExt;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Notify, broadcast};
use tokio::time::{sleep, timeout};

use crate::Result;

/// The time after which a message to this client itself is sent again.
const ROUND_TRIP: Duration = Duration::from_secs(1);

/// The timeout for each of the two round trips with which a process ends: after it stops receiving,
/// and after its last message.
pub(crate) const CLOSE_TIMEOUT: Duration = Duration::from_secs(4);

/// The time between two checks whether the connection is lost.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The number of refusals that are kept for a slow receiver.
const UNREAD: usize = 256;

/// The number of round trips so far, which gives each its own subject.
static ROUND_TRIPS: AtomicU64 = AtomicU64::new(0);

/// A connection to NATS.
#[derive(Clone, Debug)]
pub(crate) struct Nats {
    pub(crate) client: Client,
    refusals: RefusalSender,
    /// The inbox below which the client sends messages to itself.
    round_trips: Arc<str>,
    /// Notified when the server announces its end (lame duck mode).
    pub(crate) lame_duck: Arc<Notify>,
}

impl Nats {
    pub(crate) fn new(client: Client, refusals: RefusalSender, lame_duck: Arc<Notify>) -> Self {
        Self {
            round_trips: client.new_inbox().into(),
            client,
            refusals,
            lame_duck,
        }
    }

    /// Returns how often the client has connected. Each lost connection may lose messages.
    pub(crate) fn connects(&self) -> u64 {
        self.client.statistics().connects.load(Ordering::Relaxed)
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.client.connection_state() == State::Connected
    }

    /// Waits for `work`. Returns `None` after the `limit`, or as soon as the client has no connection.
    pub(crate) async fn while_connected<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        let lost = async {
            while self.is_connected() {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            done = timeout(limit, work) => done.ok(),
            () = lost => None,
        }
    }

    /// Returns all refusals from now on.
    pub(crate) fn refusals(&self) -> Refusals {
        Refusals {
            receiver: self.refusals.0.subscribe(),
            round_trips: self.round_trips.clone(),
        }
    }

    /// Waits for the result of a request.
    ///
    /// # Errors
    /// Returns an error if the server does not permit a publish to `subject` or a subject below it, or
    /// does not permit the client to receive the reply.
    pub(crate) async fn unless_refused<T>(
        &self,
        subject: &str,
        request: impl Future<Output = T>,
    ) -> Result<T, Refusal> {
        // The request sends nothing before it is polled.
        let mut refusals = self.refusals();
        tokio::select! {
            result = request => Ok(result),
            refusal = refusals.wait_for(subject) => Err(refusal),
        }
    }

    /// Waits until the server has processed everything that the client sent.
    ///
    /// `Client::flush` waits only until the operating system has accepted the data.
    ///
    /// # Errors
    /// Returns an error if the connection is closed for good, or if the client cannot receive
    /// replies.
    pub(crate) async fn round_trip(&self) -> Result<()> {
        let mut refusals = self.refusals();
        let number = ROUND_TRIPS.fetch_add(1, Ordering::Relaxed);
        let inbox = format!("{}.{number}", self.round_trips);
        let mut back = self.client.subscribe(inbox.clone()).await?;
        loop {
            self.client.publish(inbox.clone(), Bytes::new()).await?;
            tokio::select! {
                message = back.next() => {
                    message.ok_or("the connection to NATS is closed")?;
                    return Ok(());
                }
                refusal = refusals.wait_for(&inbox) => {
                    return match refusal.kind {
                        // The server has processed everything up to this message.
                        Refused::Publish(_) => Ok(()),
                        Refused::Subscription | Refused::Limit => Err(refusal.into()),
                    };
                }
                // The message is lost if the connection is.
                () = sleep(ROUND_TRIP) => {}
            }
        }
    }
}

/// Distributes the refusals of a server.
#[derive(Clone, Debug)]
pub(crate) struct RefusalSender(broadcast::Sender<Refusal>);

impl Default for RefusalSender {
    fn default() -> Self {
        Self(broadcast::Sender::new(UNREAD))
    }
}

impl RefusalSender {
    pub(crate) fn send(&self, refusal: Refusal) {
        // Sending fails only if nobody waits.
        let _ = self.0.send(refusal);
    }
}

/// The refusals of a server.
#[derive(Debug)]
pub(crate) struct Refusals {
    receiver: broadcast::Receiver<Refusal>,
    round_trips: Arc<str>,
}

impl Refusals {
    /// Waits for the next refusal, except those of [`Nats::round_trip`].
    ///
    /// Dropping the future loses nothing.
    pub(crate) async fn next(&mut self) -> Refusal {
        loop {
            let refusal = self.receive().await;
            if !(refusal.is_publish() && refusal.affects(&self.round_trips)) {
                return refusal;
            }
        }
    }

    /// Waits for a refusal that affects requests to `subject`.
    async fn wait_for(&mut self, subject: &str) -> Refusal {
        loop {
            let refusal = self.receive().await;
            if refusal.affects(subject) {
                return refusal;
            }
        }
    }

    async fn receive(&mut self) -> Refusal {
        loop {
            match self.receiver.recv().await {
                Ok(refusal) => return refusal,
                Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => pending().await,
            }
        }
    }
}

/// An error with which the server refuses a publish or a subscription.
#[derive(Clone, Debug)]
pub(crate) struct Refusal {
    text: String,
    kind: Refused,
    /// Whether the subject is an inbox of this client.
    is_inbox: bool,
}

#[derive(Clone, Debug)]
enum Refused {
    /// A subscription, or the subject for a reply. The client will receive nothing there.
    Subscription,
    /// A subscription beyond the limit of the connection. The server does not say which.
    Limit,
    /// A publish to this subject.
    Publish(String),
}

impl Refusal {
    /// Reads an error of the server. Returns `None` if it does not refuse a publish or a
    /// subscription.
    pub(crate) fn read(error: &ServerError, inbox_prefix: &str) -> Option<Self> {
        let ServerError::Other(text) = error else {
            return None;
        };
        let kind = match text.strip_prefix("Permissions Violation for ") {
            Some(what) => match what.strip_prefix("Publish to ") {
                // The server quotes subjects like JSON.
                Some(subject) => Refused::Publish(serde_json::from_str(subject).ok()?),
                None => Refused::Subscription,
            },
            None if text == "maximum subscriptions exceeded" => Refused::Limit,
            None => return None,
        };
        Some(Self {
            is_inbox: text.contains(&format!("\"{inbox_prefix}.")),
            text: text.clone(),
            kind,
        })
    }

    /// Returns whether a message was refused, and not a subscription.
    pub(crate) fn is_publish(&self) -> bool {
        matches!(self.kind, Refused::Publish(_))
    }

    /// Returns whether requests to `subject` or a subject below it cannot arrive, or their replies
    /// cannot.
    pub(crate) fn affects(&self, subject: &str) -> bool {
        match &self.kind {
            Refused::Subscription => self.is_inbox,
            Refused::Limit => true,
            Refused::Publish(refused) => refused
                .strip_prefix(subject)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('.')),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = match self.kind {
            Refused::Limit => "raise the limit of the server or of the account",
            Refused::Subscription if self.is_inbox => {
                "set --inbox-prefix to the prefix of the inboxes that this user may subscribe to"
            }
            _ => "change the permissions of this user on the server",
        };
        write!(f, "{}; {advice}", self.text)
    }
}

impl std::error::Error for Refusal {}
