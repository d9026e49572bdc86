//! The way of a message through the network: its ends, and whether it arrived.

use std::time::Duration;

/// A participant of a network, as a small number that is cheap to copy and compare.
///
/// [`Network::add`](super::Network::add) assigns the numbers from 0 on. An address is valid only on its own network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(pub(super) u32);

impl Address {
    /// Returns the number of the address, counted from 0. Use it as an index into a `Vec` with one
    /// item for each address.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

/// The number of a message, counted from 0 in the order of sending. Lost messages count. A
/// duplicate has the number of its original.
pub type MessageId = u64;

/// The reason why a message did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Dropped {
    /// The link lost it ([`Cluster::set_loss`](super::Cluster::set_loss)). The network decides this when the message is sent.
    Loss,
    /// Its connection had broken.
    Connection,
    /// The receiver did not accept messages from the sender when this one arrived
    /// ([`Cluster::partition`](super::Cluster::partition)).
    Partition,
    /// The receiver was down when it arrived ([`Cluster::crash`](super::Cluster::crash)).
    Down,
}

/// The outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Fate {
    /// The message reached its receiver.
    Delivered,
    /// The message did not reach its receiver.
    Dropped(Dropped),
}

/// The end of a message's way through the network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Passage<T> {
    /// The number from [`Network::send`](super::Network::send).
    pub id: MessageId,
    /// The sender.
    pub src: Address,
    /// The receiver.
    pub dest: Address,
    /// The message.
    pub message: T,
    /// When it was sent.
    pub sent: Duration,
    /// When it arrived or would have arrived.
    pub due: Duration,
    /// Whether it was delivered.
    pub fate: Fate,
}
