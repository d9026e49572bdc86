//! Finds a lost update: a `write` to a service that replaced a value which its node had not read.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::SettingExt;
use glomer_runtime::driver::SERVICES;

use crate::explanation::draft::Focus;
use crate::explanation::facts::{Evidence, Overwrite};
use crate::explanation::index::store_calls::{StoreCall, store_calls};
use crate::explanation::index::{Index, is_small};

/// A service and one of its keys.
type ServiceKey = (Arc<str>, Edn);

/// Returns the first lost update during the writes of clients that a reason cites, or else during any.
///
/// Only a small run needs each of its operations. A write without a read before it is no update. A key may affect no
/// result if only writers read it, as a statistic, or if readers write it, as a nonce.
pub(super) fn evidence<'a>(focus: &Focus, index: &Index<'_>) -> Option<Evidence<'a>> {
    if !is_small(index.run) {
        return None;
    }
    let writes = client_writes(index);
    if writes.is_empty() {
        return None;
    }

    let is_cited = |write: &ClientWrite| focus.operations.contains(&write.operation);
    let cites_write = writes.iter().any(is_cited);
    let is_blamed = |call: &StoreCall| {
        let mut meant = writes
            .iter()
            .filter(|write| is_cited(write) || !cites_write);
        meant.any(|write| write.covers(call))
    };

    let calls: Vec<StoreCall> = store_calls(&index.run.journal, &SERVICES, i64::MAX).collect();
    let of_readers = calls
        .iter()
        .filter(|call| !writes.iter().any(|write| write.covers(call)));
    let (read, written): (Vec<_>, Vec<_>) =
        of_readers.partition(|call| call.request.kind == "read");
    let written: HashSet<ServiceKey> = written.into_iter().filter_map(service_key).collect();
    let mut shown: HashSet<ServiceKey> = read.into_iter().filter_map(service_key).collect();
    shown.retain(|key| !written.contains(key));

    let mut stored: HashMap<ServiceKey, StoreCall> = HashMap::new();
    let mut reads: HashMap<(Arc<str>, ServiceKey), StoreCall> = HashMap::new();
    for call in calls {
        let Some(slot) = service_key(&call).filter(|slot| shown.contains(slot)) else {
            continue;
        };
        let reader = (call.replied.dest.clone(), slot.clone());
        if call.request.kind == "read" {
            reads.insert(reader, call);
        } else if call.stored().is_some()
            && let Some(replaced) = stored.insert(slot, call.clone())
            && let Some(read) = reads.get(&reader)
            && call.request.kind == "write"
            && call.request_id != replaced.request_id
            && read.reply.field("value") != replaced.stored()
            && writes
                .iter()
                .any(|write| write.covers(read) && write.covers(&call))
            && (is_blamed(&replaced) || is_blamed(&call))
        {
            let steps = &index.run.journal.steps;
            let function = steps
                .sender_of(call.request_id)
                .and_then(|step| steps[step].function.clone());
            return Some(Evidence::Overwrite(Box::new(Overwrite {
                read: read.clone(),
                replaced,
                write: call,
                function,
            })));
        }
    }
    None
}

fn service_key(call: &StoreCall) -> Option<ServiceKey> {
    Some((call.replied.src.clone(), call.request.field("key")?.clone()))
}

/// An operation of a client that writes.
struct ClientWrite {
    operation: usize,
    node: String,
    time: RangeInclusive<i64>,
}

impl ClientWrite {
    /// Returns whether the operation's node made a call while the operation lasted.
    fn covers(&self, call: &StoreCall) -> bool {
        *call.replied.dest == self.node && self.time.contains(&call.replied.time)
    }
}

fn client_writes(Index { run, plan, .. }: &Index<'_>) -> Vec<ClientWrite> {
    let cast = plan.setting.cast();
    let pairs = run.pairs().into_iter();
    let writes = pairs.filter(|(begun, _)| plan.workload.is_write(begun));
    let ended = writes.filter_map(|(begun, ended)| {
        Some(ClientWrite {
            operation: begun.index,
            node: cast.node_of(begun, ended)?.to_owned(),
            time: begun.time..=ended?.time,
        })
    });
    ended.collect()
}
