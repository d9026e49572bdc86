//! Finds the requests that a key-value service handled twice, because the network copied them.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Excerpt;
use glomer_engine::internal::engine::journal::{EventKind, Journal};

use super::store_calls::{StoreCall, store_calls};

const SERVICES: &[&str] = &["lin-kv", "seq-kv", "lww-kv"];

/// A node, and the time in which it handled an operation.
pub(super) type Handling<'a> = (&'a str, RangeInclusive<i64>);

/// A `write` or `cas` whose second delivery changed the store, or the reply that the node got.
pub(super) struct CopiedRequest {
    first: StoreCall,
    second: StoreCall,
}

impl CopiedRequest {
    /// Returns the last such request that first arrived while its node handled one of these operations.
    /// A copy that arrived after all of them does not count.
    pub(super) fn find(journal: &Journal, operations: &[Handling<'_>]) -> Option<Self> {
        let until = operations.iter().map(|(_, time)| *time.end()).max()?;
        let copied = delivered_twice(journal, until);
        if copied.is_empty() {
            return None;
        }
        let mut originals: HashMap<u64, StoreCall> = HashMap::new();
        let mut values: HashMap<(Arc<str>, Edn), Edn> = HashMap::new();
        let mut found = None;
        for call in store_calls(journal, SERVICES, until) {
            let has_changed = match (call.request.field("key"), stored(&call)) {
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
                    found = Some(copy);
                }
            } else if copied.contains(&call.request_id) {
                originals.insert(call.request_id, call);
            }
        }
        found
    }

    /// Returns whether the request succeeded, but the node first got the error of its copy.
    fn hides_success(&self, journal: &Journal) -> bool {
        let success = &self.first.replied;
        let error = &self.second.replied;
        let is_reply = |id: u64| id == success.id || id == error.id;
        stored(&self.first).is_some()
            && self.second.reply.kind == "error"
            && journal
                .since(success.time)
                .find(|event| event.kind == EventKind::Recv && is_reply(event.id))
                .is_some_and(|event| event.id == error.id)
    }

    /// Returns the number of the request.
    pub(super) fn message(&self) -> u64 {
        self.first.request_id
    }

    /// Describes both deliveries. The node may cope with copies, so the text names no certain cause.
    pub(super) fn describe(&self) -> String {
        let node = &self.first.replied.dest;
        let service = &self.first.replied.src;
        let key = self.first.request.field("key").cloned().unwrap_or_default();
        let effect = match (stored(&self.first), stored(&self.second)) {
            (_, None) => {
                format!("applied the first, but {node} first got the error for the second")
            }
            (None, Some(_)) => "refused the first, and applied the second".to_owned(),
            (Some(_), Some(_)) => {
                "applied both, with another change of the key in between".to_owned()
            }
        };
        format!(
            "The network delivered a {} of key {} from {node} to {service} twice, at {:.3} s and at \
             {:.3} s. {service} {effect}. This may be the cause.",
            self.first.request.kind,
            Excerpt(&key),
            self.first.replied.time as f64 / 1e9,
            self.second.replied.time as f64 / 1e9,
        )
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

/// Returns the value that a call stored, if it succeeded.
fn stored(call: &StoreCall) -> Option<&Edn> {
    match &*call.reply.kind {
        "write_ok" => call.request.field("value"),
        "cas_ok" => call.request.field("to"),
        _ => None,
    }
}
