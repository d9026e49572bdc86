//! The changes with which a failing run is repeated, to find out whether an event caused its failure.

/// The events that a run in virtual time leaves out. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct Experiment {
    /// The messages that arrive once and without delay, as do their replies.
    pub prompt: Vec<MessageOnLink>,
    /// Whether killed nodes lose only their messages, and keep their memory.
    pub keeps_memory: bool,
}

/// A message, by a name that changes less with other messages than its number in the run does.
#[derive(Clone, Debug)]
pub struct MessageOnLink {
    /// Name of the sender.
    pub from: String,
    /// Name of the receiver.
    pub to: String,
    /// Number of the message on its link, from 1.
    pub number: u64,
}
