//! Registers that transactions read and write together, like Knossos' `multi-register`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::nil_reads::with_meaning;
use super::transactions::Txn;
use super::{Expected, NilRead};
use crate::checker::{Effect, Model, RegisterOp, linearizable};
use crate::edn::Edn;
use crate::history::typed::TypedHistory;
use crate::verdict::{Validity, Verdict};

type Registers = Txn<RegisterOp<Edn, Edn>>;

/// Checks that transactions over registers are linearizable: each takes effect at one moment. Values
/// may repeat, which `txn-rw-register` does not support. The verdict is unknown if it depends on
/// [what a read of null means](Expected::nil_reads).
pub fn multi_register(history: &TypedHistory<Registers, Registers>, initial: &Edn) -> Verdict {
    let expected = Expected {
        initial_value: initial.clone(),
        ..Expected::default()
    };
    as_expected(history, &expected)
}

pub(super) fn as_expected(
    history: &TypedHistory<Registers, Registers>,
    expected: &Expected,
) -> Verdict {
    let is_delete = |op: &RegisterOp<Edn, Edn>| matches!(op, RegisterOp::Write(_, Edn::Nil));
    let is_literal = history.is_literal || history.iter().flat_map(|txn| &txn.op.0).any(is_delete);
    with_meaning(expected.nil_reads, !is_literal, |nil_read| {
        with_nulls(history, &expected.initial_value, nil_read)
    })
}

fn with_nulls(
    history: &TypedHistory<Registers, Registers>,
    initial: &Edn,
    nil_read: NilRead,
) -> Verdict {
    let check = |initial: &Edn| {
        let initial = initial.clone();
        linearizable(history, &MultiRegister { initial, nil_read })
    };
    let verdict = check(initial);
    if verdict.validity() == Validity::False
        && let Some(value) = read_before_written(history)
        && check(value).validity() == Validity::True
    {
        return verdict.warn(format!(
            "if registers begin with {value}, add `--initial-value '{value}'`"
        ));
    }
    verdict
}

/// Returns the first value that a transaction read before any transaction began to write it.
fn read_before_written(history: &TypedHistory<Registers, Registers>) -> Option<&Edn> {
    let mut written = BTreeSet::new();
    let mut later = history.iter().peekable();
    history.iter().find_map(|reader| {
        let txn = reader.output()?;
        let end = reader.completed?;
        while let Some(writer) = later.next_if(|writer| writer.invoked < end) {
            for op in &writer.op.0 {
                if let RegisterOp::Write(key, value) = op {
                    written.insert((key, value));
                }
            }
        }
        txn.0.iter().find_map(|op| match op {
            RegisterOp::Read(key, Some(value)) if !written.contains(&(key, value)) => Some(value),
            _ => None,
        })
    })
}

/// Registers that all start with the same value.
struct MultiRegister {
    initial: Edn,
    nil_read: NilRead,
}

/// The values of the registers that were written.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Values(BTreeMap<Edn, Edn>);

impl fmt::Debug for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values = self.0.iter().map(|(key, value)| format!("{key} {value}"));
        write!(f, "{{{}}}", values.collect::<Vec<String>>().join(", "))
    }
}

impl Model for MultiRegister {
    type Op = Registers;
    type Output = Registers;
    type State = Values;
    type Key = ();

    fn key(&self, _: &Registers) {}

    fn initial(&self, (): &()) -> Values {
        Values(BTreeMap::new())
    }

    fn step(&self, values: &Values, txn: &Registers, output: Option<&Registers>) -> Option<Values> {
        let mut values = values.clone();
        for op in &output.unwrap_or(txn).0 {
            match op {
                RegisterOp::Write(key, value) => {
                    values.0.insert(key.clone(), value.clone());
                }
                RegisterOp::Read(key, read)
                    if output.is_some() && (read.is_some() || self.nil_read == NilRead::Empty) =>
                {
                    if values.0.get(key).unwrap_or(&self.initial)
                        != read.as_ref().unwrap_or(&Edn::Nil)
                    {
                        return None;
                    }
                }
                RegisterOp::Read(..) => {}
            }
        }
        Some(values)
    }

    fn effect(&self, txn: &Registers, _: Option<&Registers>) -> Effect {
        let is_read = |op: &RegisterOp<Edn, Edn>| matches!(op, RegisterOp::Read(..));
        if txn.0.iter().all(is_read) {
            Effect::Reads
        } else {
            Effect::Any
        }
    }

    fn words(&self, txn: &Registers, output: Option<&Registers>) -> String {
        let ops = output.unwrap_or(txn).0.iter().map(|op| match op {
            RegisterOp::Write(key, value) => format!("write {value} to key {key}"),
            RegisterOp::Read(key, Some(value)) => format!("read {value} from key {key}"),
            RegisterOp::Read(key, None) => format!("read key {key}"),
        });
        ops.collect::<Vec<String>>().join(", ")
    }
}
