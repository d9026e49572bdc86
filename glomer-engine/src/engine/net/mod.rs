//! The parts around the simulated network: the format of its lines, the inboxes of nodes, and the services.

pub(super) mod foreign;
pub(super) mod inboxes;
pub(super) mod prompt;
pub(super) mod services;
pub mod wire;
