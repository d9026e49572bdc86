//! Registers with versions, as in etcd: a write may expect a version, and each write raises it.
//!
//! A key without a value has the version 0. A write raises the version by one, unless writes return
//! their new versions. Then any greater version may follow, as with the revisions of a whole store.

use std::fmt;

use rustc_hash::FxHashMap;

use super::model::{Registers, Value, error_name};
use super::operation::{Function, KeyedOp, KeyedOutput};
use super::texts::with_texts_as_written;
use crate::checker::{Effect, Model};
use crate::edn::Edn;
use crate::history::typed::{Operation, Outcome, TypedHistory};
use crate::history::{EXPECTED_VERSION, History, REFUSED, RETURNED_VERSION};

/// An operation on a register with a version.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Versioned {
    op: KeyedOp,
    expected: Option<i64>,
    returned: Option<i64>,
    /// Whether the operation failed because the register had another version.
    is_refused: bool,
}

/// A value, and its version if that is known.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct State(Value, Option<i64>);

impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            State(value, Some(version)) => write!(f, "{value:?} at version {version}"),
            State(value, None) => value.fmt(f),
        }
    }
}

/// The model of registers with versions.
pub(super) struct Versions {
    values: Registers,
    first: Option<i64>,
    rises_by_one: bool,
    /// The output of a refused write.
    refusal: KeyedOutput,
}

/// Returns the history with the versions that its entries have, and their model. Returns `None` if no
/// entry has a version.
pub(super) fn with_versions(
    history: &TypedHistory<KeyedOp, KeyedOutput>,
    record: &History,
    initial: &Edn,
) -> Option<(TypedHistory<Versioned, KeyedOutput>, Versions)> {
    let versions = record.client_ops().filter_map(|op| {
        let both = [EXPECTED_VERSION, RETURNED_VERSION].map(|name| op.extra(name)?.as_int());
        (both != [None; 2]).then_some((op.index, both))
    });
    let versions: FxHashMap<usize, [Option<i64>; 2]> = versions.collect();
    if versions.is_empty() {
        return None;
    }
    let converted = with_texts_as_written(history, initial);
    let history = converted.as_ref().map_or(history, |(history, _)| history);
    let operations = history.iter().map(|operation| {
        let both = versions.get(&operation.invoked.index);
        let [expected, returned] = both.copied().unwrap_or_default();
        let op = Versioned {
            op: operation.op.clone(),
            expected,
            returned: if operation.output().is_some() {
                returned
            } else {
                None
            },
            is_refused: operation.outcome == Outcome::Fail
                && expected.is_some()
                && error_name(operation) == Some(REFUSED),
        };
        operation.with(op, Clone::clone)
    });
    let versioned = history.same_cast(operations.collect());
    let mut ops = versioned.iter().map(|operation| &operation.op);
    let model = Versions {
        values: Registers::sequential(history, initial),
        first: initial.is_nil().then_some(0),
        rises_by_one: !ops.any(|op| op.returned.is_some() && !op.is_read()),
        refusal: KeyedOutput {
            key: Edn::Nil,
            value: Edn::kw(REFUSED),
        },
    };
    Some((versioned, model))
}

impl Versioned {
    fn is_read(&self) -> bool {
        matches!(self.op.f, Function::Read | Function::Get)
    }
}

impl Model for Versions {
    type Op = Versioned;
    type Output = KeyedOutput;
    type State = State;
    type Key = Edn;

    fn key(&self, op: &Versioned) -> Edn {
        op.op.key.clone()
    }

    fn initial(&self, key: &Edn) -> State {
        State(self.values.initial(key), self.first)
    }

    fn shown<'a>(
        &'a self,
        operation: &'a Operation<Versioned, KeyedOutput>,
    ) -> Option<&'a KeyedOutput> {
        let refusal = operation.op.is_refused.then_some(&self.refusal);
        refusal.or(operation.output())
    }

    fn step(&self, state: &State, op: &Versioned, output: Option<&KeyedOutput>) -> Option<State> {
        let State(value, version) = state;
        if op.is_refused {
            return (*version != op.expected).then(|| State(value.clone(), *version));
        }
        let before = agreed(*version, op.expected)?;
        let value = self.values.step(value, &op.op, output)?;
        let after = match (before, op.returned) {
            _ if value.0.is_nil() && op.is_read() => agreed(Some(0), op.returned)?,
            _ if value.0.is_nil() => Some(0),
            _ if op.is_read() => agreed(before, op.returned)?,
            (Some(before), _) if self.rises_by_one => Some(before.checked_add(1)?),
            (Some(before), Some(after)) if after <= before => return None,
            (_, returned) => returned,
        };
        Some(State(value, after))
    }

    fn effect(&self, op: &Versioned, _: Option<&KeyedOutput>) -> Effect {
        // A read changes the state if it is the first to show a version.
        let is_version_known = self.first.is_some() && self.rises_by_one;
        if op.is_refused || op.is_read() && is_version_known {
            Effect::Reads
        } else {
            Effect::Any
        }
    }

    fn words(&self, op: &Versioned, output: Option<&KeyedOutput>) -> String {
        let accepted = if op.is_refused { None } else { output };
        let mut words = self.values.words(&op.op, accepted);
        if let Some(version) = op.expected {
            words += &format!(" if its version is {version}");
        }
        match op.returned {
            _ if op.is_refused => words + ", which was refused",
            Some(version) => format!("{words}, which returned version {version}"),
            None => words,
        }
    }
}

/// Returns the version that two observations agree on, or `None` if they differ.
fn agreed(one: Option<i64>, other: Option<i64>) -> Option<Option<i64>> {
    match (one, other) {
        (Some(one), Some(other)) if one != other => None,
        _ => Some(one.or(other)),
    }
}
