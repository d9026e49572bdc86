//! The changes to the fate of single messages that a schedule has.

use std::time::Duration;

use glomer_runtime::sim::MessageChange;

use super::schedule::{MESSAGE, Meaning, NodeIndices, PlannedFault, Schedule};

/// Maximum number of nodes that an error lists.
const MAX_LISTED: usize = 20;

fn planned(change: &MessageChange) -> PlannedFault {
    PlannedFault {
        fault: MESSAGE.to_owned(),
        value: change.to_string().into(),
        begin: Duration::ZERO,
        end: None,
        effects: Vec::new(),
    }
}

impl Schedule {
    /// Adds a change to the fate of one message.
    #[must_use]
    pub fn with_message(mut self, change: &MessageChange) -> Schedule {
        self.faults.push(planned(change));
        self
    }

    /// Returns the changes to single messages.
    ///
    /// # Errors
    /// If a change is invalid, or names an unknown node.
    pub fn messages(&self) -> Result<Vec<MessageChange>, String> {
        let nodes = self.node_indices();
        let changes = self
            .faults
            .iter()
            .filter(|fault| fault.meaning() == Meaning::Message);
        changes.map(|fault| fault.message(&nodes)).collect()
    }
}

impl PlannedFault {
    /// Returns the change to a single message with new names; `None` if `name` has none for a node.
    pub(super) fn renamed_message(
        &self,
        name: impl Fn(&str) -> Option<String>,
    ) -> Option<PlannedFault> {
        let mut change: MessageChange = self.value.name()?.parse().ok()?;
        change.from = name(&change.from)?;
        change.to = name(&change.to)?;
        Some(PlannedFault {
            begin: self.begin,
            ..planned(&change)
        })
    }

    /// Returns the change to a single message.
    ///
    /// # Errors
    /// If the change is invalid, or names an unknown node.
    pub(super) fn message(&self, nodes: &NodeIndices<'_>) -> Result<MessageChange, String> {
        let text = self.value.name().unwrap_or_default();
        let change: MessageChange = text.parse()?;
        let names = [&change.from, &change.to];
        if let Some(unknown) = names.iter().find(|name| !nodes.contains_key(name.as_str())) {
            let mut known: Vec<&str> = nodes.keys().copied().collect();
            known.sort_by_key(|name| nodes[name]);
            let more = if known.len() > MAX_LISTED {
                ", …"
            } else {
                ""
            };
            known.truncate(MAX_LISTED);
            return Err(format!(
                "{text}: unknown node {unknown}. The nodes are {}{more}",
                known.join(", ")
            ));
        }
        Ok(change)
    }
}
