//! Applies the rules of `glomer test` to the output of nodes, which only their carriers have seen.

use std::collections::BTreeSet;

use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_engine::internal::engine::wire::{self, WrittenMessage};
use glomer_engine::internal::text::excerpt;

use crate::Name;
use crate::carrier::message::reply_subject;
use crate::carrier::testing::Diagnostics;
use crate::control::{Entry, Event};
use crate::subject::SERVICES;

/// Adds the errors and warnings that a node has logged.
pub(super) fn add_errors(errors: &mut NodeErrors, node: &Name, diagnostics: &Diagnostics) {
    for (line, count) in &diagnostics.logged {
        for _ in 0..*count {
            errors.add_line(node.as_str(), line);
        }
    }
}

/// The names on the network, apart from those of clients with a reply subject.
pub(super) struct KnownNames(BTreeSet<String>);

impl KnownNames {
    /// Returns the nodes, the services, and the other clients of the cluster that have sent a message.
    pub(super) fn new(nodes: &[Name], journals: &[Vec<Entry>]) -> KnownNames {
        let names = nodes
            .iter()
            .map(Name::as_str)
            .chain(SERVICES)
            .map(str::to_owned);
        // The messages of nodes have a clock.
        let foreign = journals
            .iter()
            .flatten()
            .filter(|entry| entry.event == Event::Received { sent: None });
        let senders = foreign.filter_map(|entry| {
            wire::read(entry.message.get().as_bytes(), |message| {
                message.src.into_owned()
            })
        });
        KnownNames(names.chain(senders).collect())
    }

    /// Returns the problem of a line of a node that breaks the protocol, if the node wrote one.
    pub(super) fn violation(
        &self,
        diagnostics: &Diagnostics,
        journal: &[Entry],
    ) -> Option<ProblemKind> {
        let sent = journal.iter().filter(|entry| entry.event == Event::Sent);
        let dropped = diagnostics.dropped.iter().map(String::as_str);
        let mut lines = dropped
            .chain(sent.map(|entry| entry.message.get()))
            .map(str::as_bytes);
        lines.find_map(|line| {
            wire::read(line, |message| self.stranger(line, &message)).unwrap_or_else(|| {
                let error = wire::parse(line).err()?;
                Some(ProblemKind::Line {
                    line: excerpt(line),
                    error,
                })
            })
        })
    }

    fn stranger(&self, line: &[u8], message: &WrittenMessage<'_>) -> Option<ProblemKind> {
        let mut fields = [("src", &*message.src), ("dest", &*message.dest)].into_iter();
        let (field, name) =
            fields.find(|(_, name)| !self.0.contains(*name) && reply_subject(name).is_none())?;
        Some(ProblemKind::Stranger {
            line: excerpt(line),
            field,
            name: excerpt(name.as_bytes()),
        })
    }
}
