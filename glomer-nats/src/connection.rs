//! Connects a carrier to NATS.

use std::future::{pending, poll_fn};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use async_nats::connection::State;
use async_nats::{Message, Subscriber};
use futures_util::future::OptionFuture;
use futures_util::{SinkExt, StreamExt};
use tokio::time::sleep_until;

use crate::Result;
use crate::carrier::{Carrier, Order};
use crate::inbound::Inbound;
use crate::mailbox::Mailbox;
use crate::nats::{CLOSE_TIMEOUT, Nats, Refusal, Refusals};

/// The maximum number of messages to receive before other work.
const BATCH: usize = 1024;

/// The queue group for a node's messages. While two carriers run one node, only one of them gets each message.
const GROUP: &str = "glomer-carriers";

/// The subscriptions of a carrier, and its outgoing messages.
pub(crate) struct Connection {
    nats: Nats,
    refusals: Refusals,
    /// Missing until the carrier has settled.
    node: Option<Mailbox>,
    /// Whether it no longer receives messages for the node.
    has_stopped: bool,
    /// The number of messages that it has published since then.
    published_since_stop: usize,
    /// Also missing until then.
    control: Option<Subscriber>,
    /// The announcements of carriers.
    presence: Subscriber,
    /// The replies of carriers to this one.
    inbox: Subscriber,
    inbox_subject: String,
    /// How often the client had connected at the last control request.
    connects: u64,
    /// The time zero of the carrier.
    start: Instant,
}

enum ConnectionEvent {
    Node(Message),
    Control(Message),
    Presence(Message),
    Refused(Refusal),
    CanPublish,
    Due,
}

impl Connection {
    /// Announces a carrier, and subscribes to the subjects of its node once it has settled. Before that,
    /// another carrier may run the node, so this one must not take its requests.
    ///
    /// # Errors
    /// Returns an error if another carrier objects, or if the connection is closed.
    pub(crate) async fn open(nats: Nats, carrier: &mut Carrier) -> Result<Self> {
        let cluster = carrier.identity().cluster.clone();
        let id = carrier.identity().id.clone();
        let client = &nats.client;
        let inbox_subject = client.new_inbox();
        let mut connection = Self {
            refusals: nats.refusals(),
            node: None,
            control: None,
            presence: client.subscribe(cluster.presence()).await?,
            inbox: client.subscribe(inbox_subject.clone()).await?,
            inbox_subject,
            connects: nats.connects(),
            nats: nats.clone(),
            has_stopped: false,
            published_since_stop: 0,
            start: Instant::now(),
        };
        while !carrier.is_settled() {
            connection.next_event(carrier).await?;
        }

        connection.control = Some(client.subscribe(cluster.control(&id)).await?);
        let inbound = Inbound::open(&nats, cluster.node(id.as_str())?, GROUP).await?;
        connection.node = Some(Mailbox::open(inbound, id, carrier.metrics().clone()));
        nats.round_trip().await?;
        Ok(connection)
    }

    /// Returns the time for the carrier.
    pub(crate) fn now(&self) -> Duration {
        self.start.elapsed()
    }

    /// Converts a time of the carrier. Returns `None` for times in the very distant future.
    pub(crate) fn at(&self, time: Duration) -> Option<Instant> {
        self.start.checked_add(time)
    }

    /// Waits for an event (a message, a free slot to publish, or a deadline), and passes it to the
    /// carrier.
    ///
    /// Dropping the future loses nothing.
    ///
    /// # Errors
    /// Returns an error if the carrier must end, or if the connection is closed for good.
    pub(crate) async fn next_event(&mut self, carrier: &mut Carrier) -> Result<Option<Order>> {
        let event = self.wait(carrier).await?;
        // The client may have reconnected to a server with another limit.
        carrier.set_max_payload(self.nats.client.max_payload());
        let now = self.now();
        let order = match event {
            ConnectionEvent::Node(message) => {
                carrier.receive(now, message);
                let mut room = BATCH;
                while room > 0
                    && !carrier.is_backed_up()
                    && let Some(message) = self.node.as_mut().and_then(Mailbox::arrived)
                {
                    carrier.receive(now, message);
                    room -= 1;
                }
                None
            }
            ConnectionEvent::Control(message) => {
                let connects = self.nats.connects();
                if std::mem::replace(&mut self.connects, connects) != connects {
                    carrier.note_lost_connection();
                }
                carrier.handle_control(now, message)
            }
            ConnectionEvent::Presence(message) => {
                carrier.handle_presence(now, message)?;
                None
            }
            ConnectionEvent::Refused(refusal) => {
                // Without a subscription or its announcements, the carrier would wait forever.
                let presence = carrier.identity().cluster.presence();
                if !refusal.is_publish() || refusal.affects(&presence) {
                    let id = &carrier.identity().id;
                    return Err(format!("the carrier of {id} cannot work: {refusal}").into());
                }
                carrier.refused(now, &refusal);
                None
            }
            ConnectionEvent::CanPublish => None,
            ConnectionEvent::Due => {
                self.announce(now, carrier);
                carrier.tick(now)
            }
        };
        carrier.check_unread();
        self.publish(carrier)?;
        Ok(order)
    }

    /// Publishes as many messages as possible without waiting.
    ///
    /// # Errors
    /// Returns an error if the connection is closed for good.
    pub(crate) fn publish(&mut self, carrier: &mut Carrier) -> Result<()> {
        if self.nats.client.connection_state() != State::Connected {
            carrier.drop_unsent(self.now());
            return Ok(());
        }
        // If the client is busy, `next_event` waits for it and tries again.
        let mut cx = Context::from_waker(Waker::noop());
        while carrier.has_unsent()
            && let Poll::Ready(ready) = self.nats.client.poll_ready_unpin(&mut cx)
        {
            ready?;
            self.published_since_stop += usize::from(self.has_stopped);
            if let Some(message) = carrier.next_unsent()
                && let Err(error) = self.nats.client.start_send_unpin(message)
            {
                tracing::warn!("a message was dropped: {error}");
                carrier.note_drop(|| format!("a message: {error}"));
            }
        }
        Ok(())
    }

    async fn wait(&mut self, carrier: &Carrier) -> Result<ConnectionEvent> {
        let due = self.at(carrier.deadline());
        // Do not accept requests while the replies cannot be sent.
        let accepts = !self.has_stopped && !carrier.is_backed_up();
        let client = &mut self.nats.client;
        let control = OptionFuture::from(self.control.as_mut().map(Subscriber::next));
        let node = OptionFuture::from(self.node.as_mut().map(Mailbox::next));
        let event = tokio::select! {
            Some(message) = control => message.map(ConnectionEvent::Control),
            message = self.presence.next() => message.map(ConnectionEvent::Presence),
            message = self.inbox.next() => message.map(ConnectionEvent::Presence),
            Some(message) = node, if accepts => message.map(ConnectionEvent::Node),
            refusal = self.refusals.next() => Some(ConnectionEvent::Refused(refusal)),
            ready = poll_fn(|cx| client.poll_ready_unpin(cx)), if carrier.has_unsent() => {
                ready?;
                Some(ConnectionEvent::CanPublish)
            }
            () = at(due) => Some(ConnectionEvent::Due),
        };
        event.ok_or_else(|| "the connection to NATS is closed".into())
    }

    /// Announces the carrier if that is due. Without a connection, the next announcement will do.
    fn announce(&self, now: Duration, carrier: &mut Carrier) {
        if let Some(announcement) = carrier.due_announcement(now, &self.inbox_subject)
            && self.nats.is_connected()
        {
            carrier.push(announcement);
        }
    }

    /// Receives the messages that the server already has for the node, and then no more.
    pub(crate) async fn stop_receiving(&mut self, carrier: &mut Carrier) -> Result<()> {
        self.has_stopped = true;
        carrier.begin_to_end();
        let start = self.start;
        let take = |message| carrier.receive(start.elapsed(), message);
        if let Some(node) = &mut self.node
            && !node.leave(take).await?
        {
            let id = &carrier.identity().id;
            tracing::warn!(
                "the server did not confirm that {id} stops receiving: messages in flight to it \
                 may be lost"
            );
        }
        Ok(())
    }

    /// Publishes the remaining messages, and waits until the server has them.
    pub(crate) async fn close(mut self, carrier: &mut Carrier) {
        let now = self.now();
        let connects = self.nats.connects();
        let count = self.published_since_stop + carrier.unsent_count();
        let nats = self.nats.clone();
        let last = async {
            while self.nats.client.connection_state() == State::Connected
                && let Some(message) = carrier.next_unsent()
            {
                self.nats.client.send(message).await.ok()?;
            }
            carrier.drop_unsent(now);
            self.nats.round_trip().await.ok()
        };
        let is_confirmed = nats
            .while_connected(CLOSE_TIMEOUT, last)
            .await
            .flatten()
            .is_some();
        if !is_confirmed || self.nats.connects() != connects {
            let id = &carrier.identity().id;
            tracing::warn!(
                "the server did not confirm the last messages of {id}, which may be lost: {count} \
                 since it began to end, and those in flight before"
            );
        }
    }
}

/// Waits until this time, or forever.
pub(crate) async fn at(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time.into()).await,
        None => pending().await,
    }
}
