//! Finds the requests that a key-value service handled twice, because the network copied them.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::engine::journal::{EventKind, Journal};

use crate::explanation::facts::CopiedRequest;
use crate::explanation::index::Index;
use crate::explanation::index::store_calls::{StoreCall, store_calls};

const SERVICES: &[&str] = &["lin-kv", "seq-kv", "lww-kv"];

impl CopiedRequest {
    /// Returns such requests, the latest first, that first arrived while their node handled an operation.
    pub(super) fn find(index: &Index<'_>) -> Option<Vec<Self>> {
        let journal = &index.run.journal;
        let cast = index.plan.setting.cast();
        let pairs = index.run.history.pairs();
        let operations: Vec<_> = (pairs.into_iter())
            .filter_map(|(begun, ended)| {
                Some((cast.node_of(begun, ended)?, begun.time..=ended?.time))
            })
            .collect();
        let until = operations.iter().map(|(_, time)| *time.end()).max()?;
        let copied = delivered_twice(journal, until);
        if copied.is_empty() {
            return None;
        }
        let mut originals: HashMap<u64, StoreCall> = HashMap::new();
        let mut values: HashMap<(Arc<str>, Edn), Edn> = HashMap::new();
        let mut found = Vec::new();
        for call in store_calls(journal, SERVICES, until) {
            let has_changed = match (call.request.field("key"), call.stored()) {
                (Some(key), Some(value)) => {
                    let slot = (call.replied.src.clone(), key.clone());
                    values.insert(slot, value.clone()).as_ref() != Some(value)
                }
                _ => false,
            };
            if let Some(first) = originals.remove(&call.request_id) {
                let is_suspect = operations.iter().any(|(node, time)| {
                    **node == *first.replied.dest && time.contains(&first.replied.time)
                });
                let copy = CopiedRequest {
                    first,
                    second: call,
                };
                if is_suspect && (has_changed || copy.hides_success(journal)) {
                    found.push(copy);
                }
            } else if copied.contains(&call.request_id) {
                originals.insert(call.request_id, call);
            }
        }
        found.reverse();
        Some(found)
    }

    /// Returns whether the request succeeded, but the node first got the error of its copy.
    fn hides_success(&self, journal: &Journal) -> bool {
        let success = &self.first.replied;
        let error = &self.second.replied;
        let is_reply = |id: u64| id == success.id || id == error.id;
        self.first.stored().is_some()
            && self.second.reply.kind == "error"
            && journal
                .since(success.time)
                .find(|event| event.kind == EventKind::Recv && is_reply(event.id))
                .is_some_and(|event| event.id == error.id)
    }
}

/// Returns the numbers of the messages that reached a service twice. It parses no body, because most
/// runs have no copies.
fn delivered_twice(journal: &Journal, until: i64) -> HashSet<u64> {
    let mut delivered: HashSet<u64> = HashSet::new();
    let events = journal.all().take_while(|event| event.time <= until);
    events
        .filter(|event| event.kind == EventKind::Recv && SERVICES.contains(&&*event.dest))
        .map(|event| event.id)
        .filter(|id| !delivered.insert(*id))
        .collect()
}
