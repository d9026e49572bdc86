//! Messages that wait until their receivers can take them.
//!
//! Maelstrom sets up all nodes at the same time: it registers a node's name, starts its process and
//! sends `init`. It stops reading the output of a node that sends to an unregistered name. So a node
//! holds its messages to other nodes until it knows that all are registered: clients, and other
//! nodes of this framework, send their first request only after that.
//!
//! Maelstrom registers its services before the first node. The other nodes get no sign of it, and
//! their `init` handlers may need a service. So they hold requests to services for a short time only.

use std::time::Duration;

use super::identity::Identity;
use super::output::Output;
use super::timers::{TimerAction, Timers};
use crate::message::is_service;

/// How long after `init` a node, unless it is the first one, holds requests to services.
const SERVICES_START: Duration = Duration::from_millis(200);

/// The limit of held messages, in bytes. The node drops them beyond it, as a network may do.
pub(super) const MAX_HELD_BYTES: usize = 4 * 1024 * 1024;

/// The messages that a node holds.
#[derive(Default)]
pub(super) struct HeldMessages {
    to_nodes: Output,
    to_services: Output,
    /// When `init` came.
    pub(super) init: Duration,
    /// Whether a timer will release the requests to services.
    is_timer_set: bool,
}

impl HeldMessages {
    /// Returns the queue in which a message to `dest` waits, or `None` if the node can send it now.
    pub(super) fn queue(
        &mut self,
        dest: &str,
        identity: &Identity,
        now: Duration,
        timers: &Timers,
    ) -> Option<&mut Output> {
        let me = &identity.node_id;
        let nodes = &identity.node_ids;
        if dest != me && nodes.iter().any(|node| node == dest) {
            return Some(&mut self.to_nodes);
        }
        let services_start = self.init.saturating_add(SERVICES_START);
        if !is_service(dest) || nodes.first() == Some(me) || services_start <= now {
            return None;
        }
        if !std::mem::replace(&mut self.is_timer_set, true) {
            timers.set(services_start, TimerAction::ReleaseServices);
        }
        Some(&mut self.to_services)
    }

    pub(super) fn take_to_services(&mut self) -> Output {
        std::mem::take(&mut self.to_services)
    }

    pub(super) fn take_to_nodes(&mut self) -> Output {
        std::mem::take(&mut self.to_nodes)
    }

    pub(super) fn begin_step(&mut self) {
        self.to_nodes.begin_step();
        self.to_services.begin_step();
    }

    pub(super) fn abort_step(&mut self) {
        self.to_nodes.abort_step();
        self.to_services.abort_step();
    }
}
