//! Finds lost updates: a node wrote to a key of a service without knowing the value that it replaced.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::SettingExt;

use crate::explanation::facts::Overwrite;
use crate::explanation::index::store_calls::{StoreCall, store_calls};
use crate::explanation::index::{Index, is_small};

/// The services in which a key has only one value at a time.
const SERVICES: &[&str] = &["lin-kv", "seq-kv"];

#[derive(Default)]
struct KeyHistory {
    /// The last call that changed the key.
    change: Option<StoreCall>,
    /// The nodes that have read the value of that call.
    informed: HashSet<Arc<str>>,
    /// The nodes that have read any value.
    readers: HashSet<Arc<str>>,
    /// When the node of the wrong read last read the key, and the value that it got.
    last_seen: Option<(i64, Edn)>,
    first_overwrite: Option<Overwrite>,
}

impl KeyHistory {
    fn add(&mut self, call: StoreCall, is_small_run: bool) {
        let node = &call.replied.dest;
        let held = self.change.as_ref().and_then(StoreCall::stored);
        if call.request.kind == "read" {
            self.readers.insert(node.clone());
            if call.reply.field("value") == held {
                self.informed.insert(node.clone());
            }
        }
        if call.stored().is_none() {
            return;
        }

        // `seq-kv` may order a write in the past. A `cas` then finds the value that the write seemed to replace.
        self.first_overwrite.take_if(|found| {
            let last_change = self.change.as_ref().map(|change| change.request_id);
            last_change == Some(found.write.request_id)
                && call.request.field("from") == found.earlier.stored()
        });

        // Two requests of one node can race, too. But a node may also remember what it wrote, and a long run cannot
        // tell these apart.
        if let Some(earlier) = &self.change
            && call.request.kind == "write"
            && !self.informed.contains(node)
            && (earlier.replied.dest != *node || is_small_run && self.readers.contains(node))
        {
            self.first_overwrite.get_or_insert_with(|| Overwrite {
                earlier: earlier.clone(),
                write: call.clone(),
            });
        }
        if call.stored() != held {
            self.informed.clear();
            self.change = Some(call);
        }
    }
}

impl Overwrite {
    /// Returns the first one on a key from which the wrong read with this index took its result.
    pub(super) fn find(read: usize, index: &Index<'_>) -> Option<Overwrite> {
        let mut pairs = index.run.pairs().into_iter();
        let (begun, ended) = pairs.find(|(op, _)| op.index == read)?;
        let cast = index.plan.setting.cast();
        let node = cast.node_of(begun, ended)?;

        let mut keys: BTreeMap<(Arc<str>, Edn), KeyHistory> = BTreeMap::new();
        for call in store_calls(&index.run.journal, SERVICES, ended?.time) {
            let Some(key) = call.request.field("key") else {
                continue;
            };
            let history = keys.entry((call.replied.src.clone(), key.clone()));
            let history = history.or_default();
            if *call.replied.dest == *node
                && let Some(value) = call.reply.field("value")
            {
                history.last_seen = Some((call.replied.time, value.clone()));
            }
            history.add(call, is_small(index.run));
        }

        let sources = sources(keys.into_values().collect(), begun.time, &ended?.value);
        let overwrites = sources.into_iter().filter_map(|key| key.first_overwrite);
        overwrites.min_by_key(|overwrite| overwrite.write.request_id)
    }
}

/// Returns the keys from which a read that began at this time may have taken its result.
fn sources(mut keys: Vec<KeyHistory>, start: i64, result: &Edn) -> Vec<KeyHistory> {
    // A key that changes even during the read serves only to make reads fresh.
    keys.retain(|key| {
        let last_change = key.change.as_ref().map(|call| call.replied.time);
        key.last_seen.is_some() && last_change < Some(start)
    });

    // A node that reads no key for the request answers from what it has polled.
    let is_read_now = |key: &KeyHistory| {
        key.last_seen
            .as_ref()
            .is_some_and(|(time, _)| *time >= start)
    };
    if keys.iter().any(is_read_now) {
        keys.retain(is_read_now);
    }

    // A number must be the result, or a term of it. Only the node understands other values.
    let number = |key: &KeyHistory| key.last_seen.as_ref()?.1.as_int().map(i128::from);
    let result = result.as_int().map(i128::from);
    if result != Some(keys.iter().filter_map(number).sum()) {
        keys.retain(|key| number(key).is_none() || number(key) == result);
    }
    keys
}
