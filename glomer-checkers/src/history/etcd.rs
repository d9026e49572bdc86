//! Reads the operations that etcd's robustness tests keep in `client-*/operations.json`.
//!
//! Each line is an operation of Porcupine, with the times of its call and its return. A request may
//! access several keys. This module turns each access into an operation on a register of its own.

use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use rustc_hash::FxHashMap;

use super::entry::{Op, OpType, Process};

/// The value of a key that does not exist.
const ABSENT: &str = "absent";
/// Process numbers from here on are used for a single operation each.
const OTHERS: u64 = 1 << 32;

/// Returns whether a map is such an operation.
pub(super) fn is_operation(map: &Edn) -> bool {
    let has = |key: &&str| map.get(key).is_some();
    let input = map.get("Input").unwrap_or(&Edn::Nil);
    ["ClientId", "Call", "Return"].iter().all(has) && input.get("Type").is_some()
}

/// The access of a request to one key.
struct Access {
    key: Edn,
    /// The written value; `None` for a read.
    writes: Option<Edn>,
    /// The value that a read returned.
    read: Edn,
}

impl Access {
    fn write(key: &Edn, value: Edn) -> Self {
        Access {
            key: key.clone(),
            writes: Some(value),
            read: Edn::Nil,
        }
    }
}

/// Returns the history of these operations, of one or several clients.
///
/// # Errors
/// Returns the position and the error of an operation with another form.
pub(super) fn history(operations: &[Edn]) -> Result<Vec<Op>, (usize, String)> {
    // The keys that lose their values when a lease is revoked.
    let mut leased: FxHashMap<i64, Vec<Edn>> = FxHashMap::default();
    for put in operations
        .iter()
        .flat_map(|operation| branch_requests(operation, true))
        .filter_map(put)
    {
        if let Some(lease @ 1..) = put.get("LeaseID").and_then(Edn::as_int) {
            leased
                .entry(lease)
                .or_default()
                .extend(put.get("Key").cloned());
        }
    }
    let mut next = OTHERS;
    let mut events: Vec<(i64, bool, u64, OpType, Access)> = Vec::new();
    let mut keys = Vec::new();
    for (position, operation) in operations.iter().enumerate() {
        let number = |key| {
            let number = operation.get(key).and_then(Edn::as_int);
            number.ok_or_else(|| (position, format!("{key} is not a whole number")))
        };
        let call = number("Call")?;
        let end = number("Return")?;
        let client = number("ClientId")?.unsigned_abs();
        let output = operation.get("Output").unwrap_or(&Edn::Nil);
        let error = output.get("Error").and_then(Edn::name).unwrap_or_default();
        let is_known = error.is_empty() && !output.is_nil();
        let revoked = revoked(operation, &leased);
        let done = if is_known {
            known_accesses(operation, output)
        } else {
            [true, false]
                .into_iter()
                .flat_map(|success| branch_requests(operation, success))
                .filter_map(written)
                .collect()
        };
        let mut is_first = true;
        let done = done.into_iter().map(|access| (access, is_known));
        // A later put without the lease detaches the key, which then keeps its value.
        let revoked = revoked.into_iter().map(|access| (access, false));
        for (access, is_known) in done.chain(revoked) {
            keys.push(access.key.clone());
            let process = if is_known && std::mem::take(&mut is_first) {
                client
            } else {
                next += 1;
                next
            };
            let completion = Access {
                key: access.key.clone(),
                writes: access.writes.clone(),
                read: access.read.clone(),
            };
            events.push((call, false, process, OpType::Invoke, access));
            if is_known {
                events.push((end, true, process, OpType::Ok, completion));
            }
        }
    }
    events.sort_by_key(|(time, is_end, ..)| (*time, *is_end));
    let absent = BTreeSet::from_iter(keys).into_iter().flat_map(|key| {
        next += 1;
        let process = next;
        [OpType::Invoke, OpType::Ok].map(|kind| {
            let access = Access::write(&key, Edn::kw(ABSENT));
            (0, kind == OpType::Ok, process, kind, access)
        })
    });
    let all: Vec<_> = absent.chain(events).collect();
    let ops = all.into_iter().enumerate();
    let ops = ops.map(|(index, (time, _, process, kind, access))| {
        let (f, value) = match access.writes {
            Some(value) => ("write", value),
            None if kind == OpType::Invoke => ("read", Edn::Nil),
            None => ("read", access.read),
        };
        Op {
            index,
            time,
            ..Op::new(
                kind,
                Process::Client(process),
                f,
                Edn::vector([access.key, value]),
            )
        }
    });
    Ok(ops.collect())
}

/// Returns the requests of an operation. A transaction has one list for success and one for
/// failure.
fn branch_requests(operation: &Edn, success: bool) -> &[Edn] {
    let list = if success {
        "OperationsOnSuccess"
    } else {
        "OperationsOnFailure"
    };
    let transaction = operation.get("Input").and_then(|input| input.get("Txn"));
    let requests = transaction.and_then(|txn| txn.get(list)?.as_seq());
    requests.unwrap_or_default()
}

fn put(request: &Edn) -> Option<&Edn> {
    let is_put = request.get("Type")?.name()? == "put-operation";
    if is_put { request.get("Put") } else { None }
}

/// Returns the write of a request, if it writes.
fn written(request: &Edn) -> Option<Access> {
    if let Some(put) = put(request) {
        return Some(Access::write(put.get("Key")?, value(put)));
    }
    let is_delete = request.get("Type")?.name()? == "delete-operation";
    if !is_delete {
        return None;
    }
    let delete = request.get("Delete")?;
    Some(Access::write(delete.get("Key")?, Edn::kw(ABSENT)))
}

/// Returns the value of a key. A hash replaces long values.
fn value(branch_requests: &Edn) -> Edn {
    let value = branch_requests.get("Value").unwrap_or(&Edn::Nil);
    let text = value.get("Value").cloned().unwrap_or_default();
    match value.get("Hash") {
        Some(hash @ Edn::Int(1..)) => hash.clone(),
        _ if text.is_nil() => "".into(),
        _ => text,
    }
}

/// Returns the reads of a range request. A request for a single key also reads that it is absent.
fn range(request: &Edn, response: &Edn) -> Vec<Access> {
    let found = response
        .get("KVs")
        .and_then(Edn::as_seq)
        .unwrap_or_default();
    let read = |key: &Edn, read| Access {
        key: key.clone(),
        writes: None,
        read,
    };
    let text = |key| request.get(key).and_then(Edn::name).unwrap_or_default();
    match (request.get("Start"), found) {
        (Some(start), []) if text("End").is_empty() => vec![read(start, Edn::kw(ABSENT))],
        _ => {
            let found = found.iter();
            found
                .filter_map(|kv| Some(read(kv.get("Key")?, value(kv))))
                .collect()
        }
    }
}

/// Returns the accesses of an operation whose result is known.
fn known_accesses(operation: &Edn, output: &Edn) -> Vec<Access> {
    let input = operation.get("Input").unwrap_or(&Edn::Nil);
    if let (Some(request @ Edn::Map(_)), Some(response)) = (input.get("Range"), output.get("Range"))
    {
        // A read at an older revision does not return the current value.
        let is_current = matches!(request.get("Revision"), None | Some(Edn::Int(0)));
        return if is_current {
            range(request, response)
        } else {
            Vec::new()
        };
    }
    let Some(response) = output.get("Txn") else {
        return Vec::new();
    };
    let failed = response.get("Failure").and_then(Edn::as_bool) == Some(true);
    let results = response
        .get("Results")
        .and_then(Edn::as_seq)
        .unwrap_or_default();
    let requests = branch_requests(operation, !failed).iter().zip(results);
    let accesses = requests.flat_map(|(request, result)| match written(request) {
        Some(write) => vec![write],
        None => range(request.get("Range").unwrap_or(&Edn::Nil), result),
    });
    accesses.collect()
}

/// Returns the writes by which a revoked lease deletes its keys.
fn revoked(operation: &Edn, leased: &FxHashMap<i64, Vec<Edn>>) -> Vec<Access> {
    let input = operation.get("Input");
    let revoke = input.and_then(|input| input.get("LeaseRevoke")?.get("LeaseID")?.as_int());
    let keys = revoke
        .and_then(|lease| leased.get(&lease))
        .into_iter()
        .flatten();
    BTreeSet::from_iter(keys)
        .into_iter()
        .map(|key| Access::write(key, Edn::kw(ABSENT)))
        .collect()
}
