//! Counts messages and bytes.

use super::network::{Network, Role};
use super::passage::{Address, Fate};
use std::collections::BTreeMap;
use std::ops::AddAssign;

/// A number of messages, and their length.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Tally {
    /// The number of messages.
    pub messages: u64,
    /// The total length of their lines without line feeds, in bytes.
    pub bytes: u64,
}

impl Tally {
    fn since(self, earlier: Tally) -> Tally {
        Tally {
            messages: self.messages - earlier.messages,
            bytes: self.bytes - earlier.bytes,
        }
    }
}

impl AddAssign<usize> for Tally {
    /// Adds one message of this length.
    fn add_assign(&mut self, bytes: usize) {
        self.messages += 1;
        self.bytes += bytes as u64;
    }
}

/// The messages that a cluster has sent so far; see [`Cluster::traffic`](super::Cluster::traffic).
///
/// A message counts when it is sent, whether it arrives or not. Duplicates that the network creates
/// do not count as sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traffic {
    /// Messages from and to clients, including `init` and `init_ok`.
    pub clients: Tally,
    /// Messages between nodes. In Maelstrom, `:servers` also includes `services`.
    pub servers: Tally,
    /// Messages from and to services.
    pub services: Tally,
    /// Sent messages by the `type` of the body.
    pub by_type: BTreeMap<String, Tally>,
    /// Sent messages by sender: nodes, services and clients.
    pub sent_by: BTreeMap<String, Tally>,
    /// Delivered messages by receiver: nodes, services and clients.
    pub received_by: BTreeMap<String, Tally>,
    /// The number of delivered messages, including duplicates.
    pub delivered: u64,
    /// The number of messages that were lost, dropped by a partition, or sent to a node that was
    /// down.
    pub dropped: u64,
}

impl Traffic {
    /// Returns the messages since an earlier moment of the same cluster.
    ///
    /// ```
    /// # use glomer_runtime::sim::Cluster;
    /// # #[derive(Default)]
    /// # struct State;
    /// # #[glomer_runtime::handler("echo", reply = "echo")]
    /// # fn echo(_: &State, echo: u64) -> u64 { echo }
    /// # let mut cluster = Cluster::<State>::new(3).start();
    /// let before = cluster.traffic();
    /// // … something happens …
    /// let cost = cluster.traffic().since(&before);
    /// assert_eq!(cost.servers.messages, 0);
    /// ```
    #[must_use]
    pub fn since(&self, earlier: &Traffic) -> Traffic {
        let each = |now: &BTreeMap<String, Tally>, then: &BTreeMap<String, Tally>| {
            let difference = now.iter().map(|(name, tally)| {
                let before = then.get(name).copied().unwrap_or_default();
                (name.clone(), tally.since(before))
            });
            difference.filter(|(_, tally)| tally.messages > 0).collect()
        };
        Traffic {
            clients: self.clients.since(earlier.clients),
            servers: self.servers.since(earlier.servers),
            services: self.services.since(earlier.services),
            by_type: each(&self.by_type, &earlier.by_type),
            sent_by: each(&self.sent_by, &earlier.sent_by),
            received_by: each(&self.received_by, &earlier.received_by),
            delivered: self.delivered - earlier.delivered,
            dropped: self.dropped - earlier.dropped,
        }
    }
}

/// The counts behind [`Traffic`], in a form that is cheap to update.
#[derive(Default)]
pub(super) struct Counters {
    clients: Tally,
    servers: Tally,
    services: Tally,
    by_type: BTreeMap<String, Tally>,
    /// Indexed by address.
    sent_by: Vec<Tally>,
    received_by: Vec<Tally>,
    delivered: u64,
    dropped: u64,
}

impl Counters {
    pub(super) fn sent(&mut self, src: (Address, Role), dest: Role, kind: &str, bytes: usize) {
        let (src, role) = src;
        match (role, dest) {
            (Role::Client, _) | (_, Role::Client) => self.clients += bytes,
            (Role::Service, _) | (_, Role::Service) => self.services += bytes,
            (Role::Server, Role::Server) => self.servers += bytes,
        }
        match self.by_type.get_mut(kind) {
            Some(tally) => *tally += bytes,
            None => *self.by_type.entry(kind.into()).or_default() += bytes,
        }
        *tally_mut(&mut self.sent_by, src) += bytes;
    }

    pub(super) fn ended(&mut self, dest: Address, fate: Fate, bytes: usize) {
        match fate {
            Fate::Delivered => {
                self.delivered += 1;
                *tally_mut(&mut self.received_by, dest) += bytes;
            }
            Fate::Dropped(_) => self.dropped += 1,
        }
    }

    pub(super) fn report<T>(&self, network: &Network<T>) -> Traffic {
        let named = |tallies: &[Tally]| {
            let used = network.addresses().zip(tallies);
            used.filter(|(_, tally)| tally.messages > 0)
                .map(|(address, tally)| (network.name(address).to_owned(), *tally))
                .collect()
        };
        Traffic {
            clients: self.clients,
            servers: self.servers,
            services: self.services,
            by_type: self.by_type.clone(),
            sent_by: named(&self.sent_by),
            received_by: named(&self.received_by),
            delivered: self.delivered,
            dropped: self.dropped,
        }
    }
}

fn tally_mut(tallies: &mut Vec<Tally>, address: Address) -> &mut Tally {
    if tallies.len() <= address.index() {
        tallies.resize(address.index() + 1, Tally::default());
    }
    &mut tallies[address.index()]
}
