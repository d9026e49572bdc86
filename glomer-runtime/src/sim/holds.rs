//! Messages that wait outside of the network: on links that hold them, and as late copies.

use std::collections::BTreeMap;

use super::passage::Address;

/// Maximum number of late copies. Later messages get none.
const MAX_COPIES: usize = 10_000;

/// Waiting messages, each with its latency in nanoseconds.
pub(super) type Waiting<M> = Vec<(u64, M)>;

/// The messages of a network that wait for their release.
pub(super) struct Holds<M> {
    /// The links that hold their messages.
    links: BTreeMap<(Address, Address), Waiting<M>>,
    /// The probability that a message gets a late copy.
    pub(super) late_copy: f64,
    copies: Waiting<M>,
}

impl<M> Default for Holds<M> {
    fn default() -> Holds<M> {
        Holds {
            links: BTreeMap::new(),
            late_copy: 0.0,
            copies: Vec::new(),
        }
    }
}

impl<M> Holds<M> {
    pub(super) fn hold(&mut self, link: (Address, Address)) {
        self.links.entry(link).or_default();
    }

    /// Returns the messages of a link, if it holds them.
    pub(super) fn queue_mut(&mut self, link: (Address, Address)) -> Option<&mut Waiting<M>> {
        self.links.get_mut(&link)
    }

    /// Ends the hold of a link, and returns its messages in the order of sending.
    pub(super) fn release(&mut self, link: (Address, Address)) -> Waiting<M> {
        self.links.remove(&link).unwrap_or_default()
    }

    pub(super) fn held_links(&self) -> Vec<(Address, Address)> {
        self.links.keys().copied().collect()
    }

    pub(super) fn add_copy(&mut self, latency: u64, copy: M) {
        if self.copies.len() < MAX_COPIES {
            self.copies.push((latency, copy));
        }
    }

    pub(super) fn take_copies(&mut self) -> Waiting<M> {
        std::mem::take(&mut self.copies)
    }
}
