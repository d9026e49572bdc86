//! Connects nodes again after their connection broke.

use std::time::Duration;

use super::Engine;
use crate::faults::LinkKind;

/// The first message of a new connection.
const RECONNECTED: &str = r#"{"type":"reconnected"}"#;

impl Engine {
    /// Opens the connections that can open now.
    pub(super) fn reconnect(&mut self, now: Duration) {
        if self.plan.setting.links == LinkKind::Unordered {
            return;
        }
        // A node that still starts would refuse the first messages.
        let pairs = self
            .network
            .reconnect(|node| !self.unready.contains(&node.index()));
        if self.plan.setting.links != LinkKind::Tcp {
            return;
        }
        // If the loss applied to these messages, connections could break and open without end in one moment.
        let loss = self.network.loss();
        self.network.set_loss(0.0);
        for (one, other) in pairs {
            self.send(now, one, other, RECONNECTED.into());
            self.send(now, other, one, RECONNECTED.into());
        }
        self.network.set_loss(loss);
    }
}
