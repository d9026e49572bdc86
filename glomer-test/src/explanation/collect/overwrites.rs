//! Finds lost updates: a node wrote to a key of a service without knowing the value that it replaced.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;

use crate::explanation::draft::Focus;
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
    /// Returns the first one before the last operation of a reason, on a key that holds data.
    ///
    /// Nodes also write to `seq-kv` only to make their next read fresh. Nobody reads such a key, or it changes even
    /// during that last operation, which is a read.
    pub(super) fn find(focus: &Focus, index: &Index<'_>) -> Option<Overwrite> {
        let mut pairs = index.run.pairs().into_iter();
        let (begun, ended) = pairs.rfind(|(op, _)| focus.operations.contains(&op.index))?;

        let mut keys: BTreeMap<(Arc<str>, Edn), KeyHistory> = BTreeMap::new();
        for call in store_calls(&index.run.journal, SERVICES, ended?.time) {
            if let Some(key) = call.request.field("key") {
                let history = keys.entry((call.replied.src.clone(), key.clone()));
                history.or_default().add(call, is_small(index.run));
            }
        }

        let of_data = keys.into_values().filter(|key| {
            let last_change = key.change.as_ref().map(|call| call.replied.time);
            !key.readers.is_empty() && last_change < Some(begun.time)
        });
        of_data
            .filter_map(|key| key.first_overwrite)
            .min_by_key(|overwrite| overwrite.write.request_id)
    }
}
