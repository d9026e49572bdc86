//! The sequential specification of a register, for the linearizability and sequential consistency
//! checkers.
//!
//! The state is the register's value, or null if it has none. Recorded histories add three complications:
//!
//! - The initial value may be unknown. The state is then the sentinel [`unknown`], which allows any
//!   result, until an operation sets or reveals the value. Each refused `cas` rules out one value.
//! - A failed operation can still observe the state: a `cas` that fails its precondition proves that the
//!   register held another value. [`Registers::exact`] checks such errors like reads, and
//!   [`Registers::knossos`] ignores them.
//! - Some stores return numbers as strings, so `6` and `"6"` may be the same value.

use std::collections::BTreeSet;
use std::fmt;

use rustc_hash::{FxHashMap, FxHashSet};

use super::operation::{Function, KeyedOp as Op, KeyedOutput};
use super::outdated_reads;
use super::texts::{computes, integer, text};
use super::value_order;
use crate::checker::{Effect, Model};
use crate::edn::Edn;
use crate::history::typed::{Operation, Outcome, TypedHistory};
use crate::history::{HAD_NO_VALUE, HAD_VALUE, REFUSED};
use crate::verdict::Reason;

/// Registers that all start with the same value.
pub(super) struct Registers {
    initial: Value,
    /// The results of reads that may reveal an unknown initial value. Unlike other reads, these change
    /// the state, from [`unknown`] to the value read. Empty if the initial value is known.
    initial_reads: FxHashSet<KeyedOutput>,
    /// The failed operations whose errors may narrow down an unknown initial value, and so change the state.
    initial_failures: FxHashSet<Op>,
    /// Whether a read of null may mean "result not recorded", as in Knossos. False if the history has
    /// deletions, since null then means "no value".
    null_may_be_unknown: bool,
    /// If so, a string only grows between two writes, so the search can prune states that are not a
    /// prefix of the next read.
    only_writes_and_appends: bool,
    /// Whether the history has additions or appends. No client wrote their results, so the type is
    /// unknown, and `6` equals `"6"`.
    has_computed_values: bool,
    /// Whether the history's types are exact, so that `6` differs from `"6"` even in computed values.
    is_literal: bool,
    /// `None` ignores failed operations, like Knossos.
    errors: Option<ErrorOutputs>,
}

/// Stand-in outputs for the errors that reveal something about the state. They are keywords, which no
/// client receives as a value, so they cannot collide with real results.
struct ErrorOutputs {
    /// Error 20: the key does not exist.
    missing: KeyedOutput,
    /// Error 22: a `cas` found another value.
    mismatch: KeyedOutput,
    /// A `cas` returned false.
    refused: KeyedOutput,
}

const MISSING: &str = "key-does-not-exist";
const MISMATCH: &str = "precondition-failed";

/// Returns the initial value of a register that may begin with any value. No client writes a symbol.
pub(super) fn unknown() -> Edn {
    Edn::Symbol(UNKNOWN.to_owned())
}

const UNKNOWN: &str = "unknown";

fn is_unknown(value: &Edn) -> bool {
    matches!(value, Edn::Symbol(name) if name == UNKNOWN)
}

/// Returns the name of the error of an operation. Maelstrom's clients record a name and a message.
pub(super) fn error_name(operation: &Operation<Op, KeyedOutput>) -> Option<&str> {
    operation.error.as_ref()?.as_seq()?.first()?.name()
}

/// Returns the operations that began before any operation had settled the value of their register. Only
/// such reads and errors can change the state, and the search is much faster for all others.
fn early_operations(history: &TypedHistory<Op, KeyedOutput>) -> Vec<&Operation<Op, KeyedOutput>> {
    let mut settled: FxHashMap<&Edn, usize> = FxHashMap::default();
    let mut early = Vec::new();
    for operation in history {
        let settled = settled.entry(&operation.op.key).or_insert(usize::MAX);
        if operation.invoked.index < *settled {
            early.push(operation);
        }
        let (Some(output), Some(end)) = (operation.output(), operation.completed) else {
            continue;
        };
        if is_read(&operation.op) && !output.value.is_nil()
            || matches!(operation.op.f, Function::Write(_) | Function::Cas(..))
        {
            *settled = end.index.min(*settled);
        }
    }
    early
}

fn is_read(op: &Op) -> bool {
    matches!(op.f, Function::Read | Function::Get)
}

impl Registers {
    /// Creates a model that ignores failed operations.
    pub(super) fn knossos(history: &TypedHistory<Op, KeyedOutput>, initial: &Edn) -> Registers {
        let deletes = |operation: &Operation<Op, KeyedOutput>| {
            matches!(operation.op.f, Function::Write(Edn::Nil))
        };
        let mut model = Registers {
            initial: Value::new(initial.clone()),
            initial_reads: FxHashSet::default(),
            initial_failures: FxHashSet::default(),
            null_may_be_unknown: !history.iter().any(deletes),
            only_writes_and_appends: !history.iter().any(|operation| {
                matches!(operation.op.f, Function::Cas(..) | Function::Add(_))
                    || had_value(&operation.op, operation.output()).is_some()
            }),
            has_computed_values: computes(history),
            is_literal: history.is_literal,
            errors: None,
        };
        if is_unknown(initial) {
            model.may_come_first(early_operations(history));
        }
        model
    }

    /// Notes operations that may find the unknown initial value.
    fn may_come_first<'a>(
        &mut self,
        operations: impl IntoIterator<Item = &'a Operation<Op, KeyedOutput>>,
    ) {
        for operation in operations {
            if operation.outcome == Outcome::Fail {
                self.initial_failures.insert(operation.op.clone());
            } else if is_read(&operation.op) {
                self.initial_reads.extend(operation.output().cloned());
            }
        }
    }

    /// Creates a model in which errors must also agree with the state.
    pub(super) fn exact(history: &TypedHistory<Op, KeyedOutput>, initial: &Edn) -> Registers {
        let output = |error| KeyedOutput {
            key: Edn::Nil,
            value: Edn::kw(error),
        };
        Registers {
            errors: Some(ErrorOutputs {
                missing: output(MISSING),
                mismatch: output(MISMATCH),
                refused: output(REFUSED),
            }),
            ..Registers::knossos(history, initial)
        }
    }

    /// Creates the model for a search without real time, in which any read may come first.
    pub(super) fn sequential(history: &TypedHistory<Op, KeyedOutput>, initial: &Edn) -> Registers {
        let mut model = Registers::exact(history, initial);
        if is_unknown(initial) {
            model.may_come_first(history);
        }
        model
    }

    fn are_same(&self, one: &Edn, other: &Edn) -> bool {
        let number = |value: &Edn| {
            if !self.is_literal || value.name().is_none() {
                integer(value)
            } else {
                None
            }
        };
        one == other
            || self.has_computed_values && number(one).is_some_and(|n| number(other) == Some(n))
    }

    /// Returns whether a `cas` failed because the register had another value.
    fn is_mismatch(&self, output: Option<&KeyedOutput>) -> bool {
        self.is_error(output, MISMATCH) || self.is_error(output, REFUSED)
    }

    /// Returns whether a read of null says nothing about its register.
    fn may_be_unknown(&self, op: &Op) -> bool {
        op.f == Function::Read && self.null_may_be_unknown && !self.is_exact()
    }

    /// Returns the state after an operation on a register whose value nobody has seen yet.
    fn step_from_unknown(
        &self,
        state: &Value,
        op: &Op,
        output: Option<&KeyedOutput>,
    ) -> Option<Value> {
        let Value(_, excluded) = state;
        let may_be = |value: &Edn| !excluded.iter().any(|other| self.are_same(value, other));
        let found = |value: &Edn| may_be(value).then(|| value.clone());
        let after = match (&op.f, output.map(|output| &output.value)) {
            _ if self.is_error(output, MISSING) => found(&Edn::Nil)?,
            _ if had_value(op, output) == Some(false) => found(&Edn::Nil)?,
            (Function::Cas(from, _), _) if self.is_mismatch(output) => {
                let mut excluded = excluded.clone();
                excluded.insert(from.clone());
                return Some(Value(unknown(), excluded));
            }
            (Function::Cas(from, to), _) => may_be(from).then(|| to.clone())?,
            (Function::Write(new), _) => new.clone(),
            (Function::Read, Some(Edn::Nil)) if self.may_be_unknown(op) => {
                return Some(state.clone());
            }
            (Function::Read | Function::Get, None) => return Some(state.clone()),
            (Function::Get, Some(read)) if is_empty(read, &Edn::Nil) => {
                found(read).or_else(|| found(&Edn::Nil))?
            }
            (Function::Read | Function::Get, Some(read)) => found(read)?,
            (Function::Add(_), Some(sum)) if !sum.is_nil() => {
                number(sum).map_or_else(unknown, Edn::from)
            }
            (Function::Add(_) | Function::Append(_), _) => unknown(),
        };
        Some(Value::new(after))
    }

    pub(super) fn is_exact(&self) -> bool {
        self.errors.is_some()
    }

    /// Returns whether an output is that of an operation that failed with this error.
    fn is_error(&self, output: Option<&KeyedOutput>, name: &str) -> bool {
        let value = output.map(|output| &output.value);
        self.is_exact() && matches!(value, Some(Edn::Keyword(error)) if error == name)
    }
}

/// The value of a register, and if that is [`unknown`], the values that it cannot be.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Value(pub(super) Edn, BTreeSet<Edn>);

impl Value {
    fn new(value: Edn) -> Self {
        Self(value, BTreeSet::new())
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.1.is_empty() {
            return fmt::Display::fmt(&self.0, f);
        }
        let excluded: Vec<String> = self.1.iter().map(Edn::to_string).collect();
        write!(f, "an initial value other than {}", excluded.join(" or "))
    }
}

impl Model for Registers {
    type Op = Op;
    type Output = KeyedOutput;
    type State = Value;
    type Key = Edn;

    fn key(&self, op: &Op) -> Edn {
        op.key.clone()
    }

    fn initial(&self, _: &Edn) -> Value {
        self.initial.clone()
    }

    fn shown<'a>(&'a self, operation: &'a Operation<Op, KeyedOutput>) -> Option<&'a KeyedOutput> {
        let (Outcome::Fail, Some(errors)) = (&operation.outcome, &self.errors) else {
            return operation.output();
        };
        match (error_name(operation)?, &operation.op.f) {
            (REFUSED, Function::Cas(..)) => Some(&errors.refused),
            (MISSING, _) => Some(&errors.missing),
            (MISMATCH, Function::Cas(..)) => Some(&errors.mismatch),
            _ => None,
        }
    }

    fn step(&self, value: &Value, op: &Op, output: Option<&KeyedOutput>) -> Option<Value> {
        if is_unknown(&value.0) {
            return self.step_from_unknown(value, op, output);
        }
        if self.is_error(output, MISSING) {
            return value.0.is_nil().then(|| value.clone());
        }
        if had_value(op, output) == Some(value.0.is_nil()) {
            return None;
        }
        let has = |other: &Edn| self.are_same(&value.0, other);
        match &op.f {
            Function::Cas(from, _) if self.is_mismatch(output) => {
                (!has(from)).then(|| value.clone())
            }
            Function::Read => output
                .is_none_or(|output| {
                    output.value.is_nil() && self.may_be_unknown(op) || has(&output.value)
                })
                .then(|| value.clone()),
            Function::Get => output
                .is_none_or(|output| has(&output.value) || is_empty(&output.value, &value.0))
                .then(|| value.clone()),
            Function::Append(more) => {
                let parts = [&value.0, more].into_iter().filter(|part| !part.is_nil());
                Some(Value::new(parts.map(text).collect::<String>().into()))
            }
            Function::Add(amount) => {
                let sum = number(&value.0)?.checked_add(*amount)?;
                let returned = output.map_or(&Edn::Nil, |output| &output.value);
                let fits = returned.is_nil() || number(returned) == Some(sum);
                fits.then(|| Value::new(sum.into()))
            }
            Function::Write(new) => Some(Value::new(new.clone())),
            Function::Cas(from, to) => has(from).then(|| Value::new(to.clone())),
        }
    }

    fn leads_to(&self, value: &Value, _: &Op, output: Option<&KeyedOutput>) -> bool {
        let read = output.map(|output| &output.value);
        match (self.only_writes_and_appends, value.0.name(), read) {
            (true, Some(text), Some(Edn::String(read))) if !is_unknown(&value.0) => {
                read.starts_with(text)
            }
            _ => true,
        }
    }

    fn effect(&self, op: &Op, output: Option<&KeyedOutput>) -> Effect {
        match op.f {
            _ if self.is_error(output, MISSING) || self.is_mismatch(output) => {
                if self.initial_failures.contains(op) {
                    Effect::Any
                } else {
                    Effect::Reads
                }
            }
            Function::Read | Function::Get
                if output.is_some_and(|read| self.initial_reads.contains(read)) =>
            {
                Effect::Any
            }
            Function::Read | Function::Get => Effect::Reads,
            Function::Write(_) if had_value(op, output).is_none() => Effect::Writes,
            _ => Effect::Any,
        }
    }

    fn contradiction(
        &self,
        wrong: &Operation<Op, KeyedOutput>,
        earlier: &Operation<Op, KeyedOutput>,
    ) -> Option<String> {
        let key = Some(&wrong.op.key).filter(|key| !key.is_nil())?;
        let result = self.shown(wrong)?;
        let is_missing = self.is_error(Some(result), MISSING)
            || wrong.op.f == Function::Read && result.value.is_nil();
        let claim = match &wrong.op.f {
            _ if is_missing => format!("said that key {key} does not exist"),
            Function::Read => format!("returned the old value {} for key {key}", result.value),
            Function::Cas(from, _) if self.is_mismatch(Some(result)) => {
                format!("refused a cas from {from} at key {key}")
            }
            Function::Cas(from, _) => format!("accepted a cas from {from} at key {key}"),
            _ => return None,
        };
        let fact = match (&earlier.op.f, &earlier.output()?.value) {
            (Function::Write(Edn::Nil), _) | (Function::Read, Edn::Nil) => return None,
            (Function::Write(_), _) if is_missing => "a write to it had succeeded".to_owned(),
            (Function::Write(value), _) => format!("a write of {value} had succeeded"),
            (Function::Cas(_, to), _) => format!("a cas to {to} had succeeded"),
            (Function::Read, value) => format!("a read had returned {value}"),
            _ => return None,
        };
        Some(format!("{claim}, after {fact}"))
    }

    fn outdated_read(&self, operations: &[&Operation<Op, KeyedOutput>]) -> Option<[usize; 3]> {
        if self.has_computed_values {
            return None;
        }
        let may_be_initial = |value: &Edn| is_unknown(&self.initial.0) || self.initial.0 == *value;
        outdated_reads::find(operations, may_be_initial)
    }

    fn take_unobserved_writes<'h>(
        &self,
        operations: &mut Vec<&'h Operation<Op, KeyedOutput>>,
    ) -> Vec<&'h Operation<Op, KeyedOutput>> {
        let mut observed = FxHashSet::default();
        for operation in operations.iter() {
            // A sum, a refused `cas` and a deletion that found a value may depend on any write.
            if self.has_computed_values
                || self.is_mismatch(self.shown(operation))
                || had_value(&operation.op, operation.output()).is_some()
            {
                return Vec::new();
            }
            match (&operation.op.f, operation.output()) {
                (Function::Cas(from, _), _) => observed.insert(from),
                (Function::Read | Function::Get, Some(read)) => observed.insert(&read.value),
                _ => continue,
            };
        }
        let is_unobserved = |value: &Edn| !value.is_nil() && !observed.contains(value);
        let unobserved = operations.extract_if(.., |operation| {
            operation.outcome == Outcome::Info
                && matches!(&operation.op.f, Function::Write(value) if is_unobserved(value))
        });
        unobserved.collect()
    }

    fn refute_sequential(&self, operations: &[&Operation<Op, KeyedOutput>]) -> Option<Reason> {
        if self.has_computed_values {
            return None;
        }
        let initial = Some(&self.initial.0).filter(|initial| !is_unknown(initial));
        value_order::refute(self, operations, initial)
    }

    fn words(&self, op: &Op, output: Option<&KeyedOutput>) -> String {
        // A single register has no key.
        let key = |before| match &op.key {
            Edn::Nil => String::new(),
            key => format!(" {before}key {key}"),
        };
        for (error, code) in [(MISSING, 20), (MISMATCH, 22)] {
            if self.is_error(output, error) {
                return format!("{} with error {code} ({error})", self.words(op, None));
            }
        }
        if self.is_error(output, REFUSED) {
            return format!("{}, which returned false", self.words(op, None));
        }
        match (&op.f, output) {
            (Function::Read | Function::Get, Some(output)) => {
                format!("read {}{}", output.value, key("from "))
            }
            (Function::Read | Function::Get, None) => format!("read{}", key("of ")),
            (Function::Add(amount), output) => {
                let sum = output
                    .map(|output| &output.value)
                    .filter(|sum| !sum.is_nil());
                let sum = sum.map_or_else(String::new, |sum| format!(", which returned {sum}"));
                format!("add {amount}{}{sum}", key("to "))
            }
            (Function::Write(Edn::Nil), _) => match had_value(op, output) {
                Some(true) => format!("delete{}, which found a value", key("")),
                Some(false) => format!("delete{}, which found no value", key("")),
                None => format!("delete{}", key("")),
            },
            (Function::Write(value), _) => format!("write {value}{}", key("to ")),
            (Function::Append(text), _) => format!("append {text}{}", key("to ")),
            (Function::Cas(from, to), _) => format!("cas {from} to {to}{}", key("at ")),
        }
    }
}

/// Returns the number in a register. Without a value, it is 0. Some stores keep numbers as strings.
fn number(value: &Edn) -> Option<i64> {
    match value {
        Edn::Nil => Some(0),
        Edn::String(text) => text.parse().ok(),
        value => integer(value),
    }
}

/// Returns whether a deletion found a value, if its result says so.
fn had_value(op: &Op, output: Option<&KeyedOutput>) -> Option<bool> {
    match (&op.f, &output?.value) {
        (Function::Write(Edn::Nil), Edn::Keyword(word)) if word == HAD_VALUE => Some(true),
        (Function::Write(Edn::Nil), Edn::Keyword(word)) if word == HAD_NO_VALUE => Some(false),
        _ => None,
    }
}

/// Returns whether a read returned an empty string for a register without a value.
fn is_empty(read: &Edn, value: &Edn) -> bool {
    value.is_nil() && read.name() == Some("")
}
