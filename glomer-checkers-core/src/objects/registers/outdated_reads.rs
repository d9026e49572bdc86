//! Finds a stale read of a register without a search.
//!
//! If only one operation can have written a value, the register never has it again once another write has replaced it.
//! That holds in every order, however many operations have timed out.

use rustc_hash::FxHashMap;

use super::operation::{Function, KeyedOp, KeyedOutput};
use crate::edn::Edn;
use crate::history::typed::{Operation, Outcome};

pub(super) type RegisterOp = Operation<KeyedOp, KeyedOutput>;

/// Returns the positions of a stale read, of an acknowledged write that replaced its value, and of that value's write.
///
/// `operations` are those of one register without sums or appends, in the order of their invocations.
pub(super) fn find(
    operations: &[&RegisterOp],
    may_be_initial: impl Fn(&Edn) -> bool,
) -> Option<[usize; 3]> {
    let mut writers: FxHashMap<&Edn, Vec<usize>> = FxHashMap::default();
    // For each value, the index of the first entry that shows that it has been written.
    let mut written_by: FxHashMap<&Edn, usize> = FxHashMap::default();
    for (position, operation) in operations.iter().enumerate() {
        if let Some(value) = written(operation) {
            writers.entry(value).or_default().push(position);
        }
        let seen = read(operation).filter(|value| !may_be_initial(value));
        if let Some((value, end)) = written(operation).or(seen).zip(success(operation)) {
            let known = written_by.entry(value).or_insert(end);
            *known = end.min(*known);
        }
    }

    // For each position, the acknowledged write from there on that ended first: its end and its position.
    let mut next_write: Vec<Option<(usize, usize)>> = vec![None; operations.len() + 1];
    for (position, operation) in operations.iter().enumerate().rev() {
        let own = written(operation)
            .and(success(operation))
            .map(|end| (end, position));
        next_write[position] = own.into_iter().chain(next_write[position + 1]).min();
    }

    operations
        .iter()
        .enumerate()
        .find_map(|(position, operation)| {
            let value = read(operation)?;
            let [writer] = writers.get(value)?[..] else {
                return None;
            };
            let since = operations[writer]
                .invoked
                .index
                .max(*written_by.get(value)?);
            let later = operations.partition_point(|other| other.invoked.index <= since);
            let (end, replacing) = next_write[later]?;
            (end < operation.invoked.index).then_some([position, replacing, writer])
        })
}

/// Returns the value that an operation has written, or may have.
pub(super) fn written(operation: &RegisterOp) -> Option<&Edn> {
    match &operation.op.f {
        Function::Write(value) | Function::Cas(_, value) if operation.outcome != Outcome::Fail => {
            Some(value)
        }
        _ => None,
    }
}

/// Returns the value of a read. Null and the empty string may stand for a missing or unknown value.
fn read(operation: &RegisterOp) -> Option<&Edn> {
    let value = &operation.output()?.value;
    let is_read = matches!(operation.op.f, Function::Read | Function::Get);
    (is_read && !value.is_nil() && value.name() != Some("")).then_some(value)
}

/// Returns the index of the entry with which an operation succeeded.
fn success(operation: &RegisterOp) -> Option<usize> {
    Some(operation.output().and(operation.completed)?.index)
}

#[cfg(test)]
mod tests;
