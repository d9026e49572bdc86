//! Tries the reading in which maps are parts of a register, so that each field has its own value.

use std::collections::BTreeSet;

use super::check::registers;
use super::operation::{Function, KeyedOp, KeyedOutput};
use crate::edn::Edn;
use crate::history::typed::{Outcome, TypedHistory};
use crate::verdict::Validity;

/// Returns whether the values are maps with different fields, and no field by itself is wrong.
pub(super) fn holds_in_parts(history: &TypedHistory<KeyedOp, KeyedOutput>) -> bool {
    let mut shapes: BTreeSet<BTreeSet<&Edn>> = BTreeSet::new();
    let mut parts = Vec::new();
    for operation in history {
        let (value, is_write) = match (&operation.op.f, operation.output()) {
            (Function::Write(value @ (Edn::Map(_) | Edn::Nil)), _) => (value, true),
            (Function::Read | Function::Get, Some(output)) => (&output.value, false),
            (Function::Read | Function::Get, None) => continue,
            _ => return false,
        };
        // A read of anything but a map is about the whole register.
        if is_write || value.as_map().is_none() {
            parts.push(operation.clone());
        }
        let Some(fields) = value.as_map() else {
            continue;
        };
        shapes.insert(fields.iter().map(|(field, _)| field).collect());
        for (field, value) in fields {
            let mut part = operation.clone();
            part.op.key = Edn::vector([operation.op.key.clone(), field.clone()]);
            match (&mut part.op.f, &mut part.outcome) {
                (Function::Write(written), _) => written.clone_from(value),
                (_, Outcome::Ok(read)) => read.value.clone_from(value),
                _ => {}
            }
            parts.push(part);
        }
    }
    shapes.len() > 1 && registers(&history.same_cast(parts)).validity() != Validity::False
}
