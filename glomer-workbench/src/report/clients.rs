//! The names of clients. A history has processes, but the page calls each as the terminal does: `c4` in
//! a run with messages, and `client anna` in a log.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use glomer_runtime::driver::is_client;

use crate::engine::journal::{EventKind, Journal};
use crate::history::{History, Op, OpType, Process};
use crate::outcome::journal_body::JournalBody;

/// The name of the client of each process.
pub(super) struct ClientNames(HashMap<Process, Arc<str>>);

impl ClientNames {
    /// `parts` has the entries before and after the cut.
    pub(super) fn of(parts: [&History; 2], journal: &Journal) -> ClientNames {
        let mut names = senders(parts, journal);
        for op in parts[0].client_ops() {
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

/// Returns the clients that sent the requests of processes. A client sends its request at the time of the
/// invocation, and requests of the same time have the order of their invocations.
fn senders(parts: [&History; 2], journal: &Journal) -> HashMap<Process, Arc<str>> {
    let mut senders: HashMap<Process, Arc<str>> = HashMap::new();
    // A client serves another process only after its own has ended with an unknown outcome.
    let mut taken: HashSet<Arc<str>> = HashSet::new();
    let requests = (journal.all()).filter(|it| it.kind == EventKind::Send && is_client(&it.src));
    let mut requests = requests.peekable();
    let moments = parts.map(|it| it.0.chunk_by(|one, other| one.time == other.time));
    for ops in moments.into_iter().flatten() {
        let mut new: Vec<&Op> = Vec::new();
        for op in ops {
            match (op.kind, senders.get(&op.process)) {
                (OpType::Info, Some(client)) => drop(taken.remove(client)),
                (OpType::Invoke, None) if new.iter().all(|it| it.process != op.process) => {
                    new.push(op)
                }
                _ => {}
            }
        }
        let Some(time) = new.first().map(|op| op.time) else {
            continue;
        };
        let mut free: Vec<Arc<str>> = Vec::new();
        while let Some(request) = requests.next_if(|it| it.time <= time) {
            let is_free = !taken.contains(&request.src) && !free.contains(&request.src);
            if request.time == time && is_free && JournalBody::parse(&request.body).kind != "init" {
                free.push(request.src.clone());
            }
        }
        // Requests that set up a node come before those of operations.
        if let Some(first) = free.len().checked_sub(new.len()) {
            for (op, client) in new.iter().zip(free.split_off(first)) {
                taken.insert(client.clone());
                senders.insert(op.process, client);
            }
        }
    }
    senders
}
