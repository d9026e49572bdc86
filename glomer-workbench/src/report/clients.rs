//! The names of clients. A history has processes, but the page calls each as the terminal does: `c4` in
//! a run with messages, and `client anna` in a log.

use std::collections::HashMap;
use std::sync::Arc;

use glomer_checkers_core::history::Process;
use glomer_engine::internal::engine::journal::Journal;

use super::operations::Pair;

/// The name of the client of each process.
pub(super) struct ClientNames(HashMap<Process, Arc<str>>);

impl ClientNames {
    /// `operations` has the order of the invocations.
    pub(super) fn new(operations: &[Pair<'_>], journal: &Journal) -> ClientNames {
        let senders = journal.all().filter_map(|event| {
            let index = journal.operation_of(event.id)?;
            let position = operations.binary_search_by_key(&index, |pair| pair.invocation.index);
            Some((
                operations[position.ok()?].invocation.process,
                event.src.clone(),
            ))
        });
        let mut names: HashMap<Process, Arc<str>> = senders.collect();
        for op in operations.iter().map(|pair| pair.invocation) {
            if let Some(client) = op.client() {
                let name = || match client.name() {
                    Some(name) => format!("client {name}").into(),
                    None => format!("client {client}").into(),
                };
                names.entry(op.process).or_insert_with(name);
            }
        }
        ClientNames(names)
    }

    /// Returns the name of a process's client. Default: `process 3`.
    pub(super) fn get(&self, process: Process) -> String {
        let name = self.0.get(&process);
        name.map_or_else(|| format!("process {process}"), |name| name.to_string())
    }
}
