//! The transport of chitchat: channels to the node, and a store for messages in flight.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Mutex;

use anyhow::Context as _;
use chitchat::transport::{RecvOutcome, SendOutcome, Socket, Transport};
use chitchat::{ChitchatEnvelope, ChitchatMessage};
use glomer_runtime::Foreign;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// A message, with its receiver if it goes out, and its sender if it comes in.
type Packet = (SocketAddr, ChitchatEnvelope);

/// One end of the two channels between a node and its library.
pub(super) struct End {
    address: SocketAddr,
    pub(super) sender: UnboundedSender<Packet>,
    pub(super) receiver: UnboundedReceiver<Packet>,
}

/// The library's end, until it opens its socket.
pub(super) struct Unopened(Mutex<Option<End>>);

/// Returns the end of the node, and that of the library.
pub(super) fn connect(address: SocketAddr) -> (End, Unopened) {
    let inward = unbounded_channel();
    let outward = unbounded_channel();
    let end = |sender, receiver| End {
        address,
        sender,
        receiver,
    };
    let unopened = Unopened(Mutex::new(Some(end(outward.0, inward.1))));
    (end(inward.0, outward.1), unopened)
}

#[async_trait::async_trait]
impl Transport for Unopened {
    async fn open(&self, _: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let end = self.0.lock().unwrap().take();
        Ok(Box::new(end.context("the socket is open")?))
    }
}

#[async_trait::async_trait]
impl Socket for End {
    fn local_addr(&self) -> anyhow::Result<SocketAddr> {
        Ok(self.address)
    }

    async fn send(
        &mut self,
        to: SocketAddr,
        envelope: ChitchatEnvelope,
    ) -> anyhow::Result<SendOutcome> {
        self.sender.send((to, envelope))?;
        Ok(SendOutcome { num_bytes_sent: 0 })
    }

    async fn recv(&mut self) -> anyhow::Result<RecvOutcome> {
        let (from_addr, envelope) = self.receiver.recv().await.context("the node has ended")?;
        Ok(RecvOutcome {
            from_addr,
            envelope,
            num_bytes_received: 0,
        })
    }
}

/// Names a message in a run: the port and the generation of its sender, and its number.
pub(super) type Ticket = (u16, u64, u64);

thread_local! {
    /// The encoding of chitchat is private, so its messages wait here while their tickets travel. All nodes of
    /// a run share a thread, and the next run replaces the messages that got lost.
    static IN_FLIGHT: RefCell<BTreeMap<Ticket, ChitchatEnvelope>> = RefCell::default();
}

/// Keeps a message until its ticket arrives.
pub(super) fn deposit(ticket: Ticket, envelope: ChitchatEnvelope) -> Foreign<Ticket> {
    let kind = match envelope.message {
        ChitchatMessage::Syn { .. } => "Syn",
        ChitchatMessage::SynAck { .. } => "SynAck",
        ChitchatMessage::Ack { .. } => "Ack",
        ChitchatMessage::BadCluster => "BadCluster",
    };
    IN_FLIGHT.with_borrow_mut(|all| all.insert(ticket, envelope));
    Foreign::new(kind, "", ticket)
}

/// Returns the message of a ticket, or `None` for a copy of the ticket: chitchat cannot clone its messages.
pub(super) fn redeem(ticket: Ticket) -> Option<ChitchatEnvelope> {
    IN_FLIGHT.with_borrow_mut(|all| all.remove(&ticket))
}
