//! Finds the old values that `seq-kv` returned to a node.

use std::collections::HashMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Timing;

use crate::explanation::draft::Focus;
use crate::explanation::facts::{Evidence, StaleRead, Suspect};
use crate::explanation::index::store_calls::store_calls;
use crate::explanation::index::{Index, is_small};

const SERVICE: &str = "seq-kv";
/// The code of the error `key-does-not-exist`.
const MISSING: i64 = 20;
/// Maximum number of stale reads that a reason names.
const MAX_NAMED: usize = 2;

/// The values that a key has had.
#[derive(Default)]
struct Versions {
    /// `None` if the messages do not show the latest value.
    latest: Option<Edn>,
    earlier: Vec<Edn>,
}

impl Versions {
    /// Maximum number of earlier values. The service has no more.
    const KEPT: usize = 32;

    fn set(&mut self, value: Option<Edn>) {
        self.earlier
            .extend(std::mem::replace(&mut self.latest, value));
        if self.earlier.len() > Versions::KEPT {
            self.earlier.remove(0);
        }
    }

    /// Applies a successful `write`. One of an earlier value may have taken effect in the past.
    fn write(&mut self, value: &Edn) {
        if self.latest.as_ref() != Some(value) {
            self.set(Some(value.clone()).filter(|value| !self.earlier.contains(value)));
        }
    }
}

/// Returns the stale reads during the wrong read, if no experiment can confirm them.
pub(super) fn evidence<'a>(focus: &Focus, index: &Index<'_>) -> Vec<Evidence<'a>> {
    let allows_experiment = matches!(
        index.run.timing,
        Timing::Virtual {
            unrepeatable: None,
            ..
        }
    );
    if allows_experiment {
        return Vec::new();
    }
    let Some(failing) = FailingOperation::new(focus, index) else {
        return Vec::new();
    };
    if index.plan.workload.is_write(failing.begun) {
        return Vec::new();
    }

    // Beside another operation, the newer value may have gone to that one.
    let has_rival = failing.overlaps_another(index);
    let reads = last_of_each_key(index, failing.end).into_iter();
    reads
        .filter(|read| failing.covers(read) && (has_rival || !read.is_superseded))
        .take(MAX_NAMED)
        .map(Evidence::StaleRead)
        .collect()
}

/// Returns the stale reads during the failing operation. If it has none, returns the earlier ones of a small run.
pub(super) fn suspect<'a>(focus: &Focus, index: &Index<'_>) -> Option<Suspect<'a>> {
    let failing = FailingOperation::new(focus, index)?;
    let mut reads = last_of_each_key(index, failing.end);
    if !is_small(index.run) || reads.iter().any(|read| failing.covers(read)) {
        reads.retain(|read| failing.covers(read));
    }
    reads.drain(..reads.len().saturating_sub(MAX_NAMED));
    (!reads.is_empty()).then_some(Suspect::StaleReads(reads))
}

/// The first operation that a reason cites.
struct FailingOperation<'a> {
    begun: &'a Op,
    end: i64,
    node: String,
}

impl<'a> FailingOperation<'a> {
    fn new(focus: &Focus, index: &Index<'a>) -> Option<Self> {
        let first = *focus.operations.first()?;
        let mut pairs = index.run.pairs().into_iter();
        let (begun, ended) = pairs.find(|(op, _)| op.index == first)?;
        Some(FailingOperation {
            begun,
            end: ended?.time,
            node: index.plan.setting.cast().node_of(begun, ended)?.to_owned(),
        })
    }

    fn covers(&self, read: &StaleRead) -> bool {
        read.node == self.node && read.time >= self.begun.time
    }

    fn overlaps_another(&self, index: &Index<'_>) -> bool {
        let cast = index.plan.setting.cast();
        index.run.pairs().into_iter().any(|(begun, ended)| {
            begun.index != self.begun.index
                && begun.time <= self.end
                && ended.is_none_or(|ended| ended.time >= self.begun.time)
                && cast.node_of(begun, ended) == Some(&self.node)
        })
    }
}

/// Returns the last stale read of each node and key until a time, oldest first.
fn last_of_each_key(index: &Index<'_>, until: i64) -> Vec<StaleRead> {
    let mut keys: HashMap<Edn, Versions> = HashMap::new();
    let mut stale: HashMap<(String, Edn), StaleRead> = HashMap::new();
    for call in store_calls(&index.run.journal, &[SERVICE], until) {
        let request = call.request;
        let reply = call.reply;
        let Some(key) = request.field("key") else {
            continue;
        };
        let versions = keys.entry(key.clone()).or_default();
        match (&*request.kind, &*reply.kind) {
            (_, "write_ok") => match request.field("value") {
                Some(value) => versions.write(value),
                None => versions.set(None),
            },
            (_, "cas_ok") if request.field("from") != request.field("to") => {
                versions.set(request.field("to").cloned());
            }
            ("read", _) => {
                let node = call.replied.dest.to_string();
                let returned = reply.field("value");
                let is_missing = reply.field("code") == Some(&Edn::Int(MISSING));
                if let Some(latest) = &versions.latest
                    && returned.map_or(is_missing, |returned| returned != latest)
                {
                    let read = StaleRead {
                        message: call.replied.id,
                        node: node.clone(),
                        time: call.replied.time,
                        key: key.clone(),
                        returned: returned.cloned(),
                        latest: latest.clone(),
                        is_superseded: false,
                    };
                    stale.insert((node, key.clone()), read);
                } else if let Some(earlier) = stale.get_mut(&(node, key.clone())) {
                    earlier.is_superseded = true;
                }
            }
            _ => {}
        }
    }

    let mut reads: Vec<StaleRead> = stale.into_values().collect();
    reads.sort_by_key(|read| read.message);
    reads
}
