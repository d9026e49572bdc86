//! The operations on registers, and their notation in histories.

use super::{keys, sums};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp, NotedOutput};
use crate::history::{History, LITERAL};
use crate::objects::guess::is_known_transaction;

/// An operation of a client on a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KeyedOp {
    /// The key.
    pub key: Edn,
    /// The operation on it.
    pub f: Function,
}

/// The operations on a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Function {
    /// Read the value.
    Read,
    /// Write this value.
    Write(Edn),
    /// Read the value of a store of texts. A key without a value returns an empty text.
    Get,
    /// Append this text.
    Append(Edn),
    /// Add this to the number, which is 0 for a key without a value. Returns the sum, or null if
    /// the history does not contain it.
    Add(i64),
    /// Replace the first value by the second one.
    Cas(Edn, Edn),
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KeyedOutput {
    /// The key.
    pub key: Edn,
    /// The value that a read returned. For other operations, the request.
    pub value: Edn,
}

impl NotedOutput for KeyedOutput {
    fn note(&self) -> Result<Edn, String> {
        Ok(Edn::vector([self.key.clone(), self.value.clone()]))
    }

    fn read(value: &Edn) -> Result<KeyedOutput, String> {
        match value.as_seq() {
            Some([key, value]) => Ok(KeyedOutput {
                key: key.clone(),
                value: value.clone(),
            }),
            _ => Err("the value is not [key value]".to_owned()),
        }
    }
}

impl NotedOp for KeyedOp {
    fn note(&self) -> Result<Notation, String> {
        let (f, argument) = match &self.f {
            Function::Read => ("read", Edn::Nil),
            Function::Get => ("get", Edn::Nil),
            Function::Append(text) => ("append", text.clone()),
            Function::Add(amount) => ("incr", (*amount).into()),
            Function::Write(value) => ("write", value.clone()),
            Function::Cas(from, to) => ("cas", Edn::vector([from.clone(), to.clone()])),
        };
        Ok(Notation::new(f, Edn::vector([self.key.clone(), argument])))
    }

    /// Converts histories of a single register, whose values have no key, and those that write the
    /// key next to the value.
    fn prepare(record: &History) -> Option<History> {
        let keyed = keys::with_keys(record);
        let repeats =
            !record.is_literal() && sums::repeat_amounts(keyed.as_ref().unwrap_or(record));
        if repeats {
            Some(sums::without_sums(keyed.unwrap_or_else(|| record.clone())))
        } else {
            keyed
        }
    }

    fn read(notation: &Notation) -> Result<KeyedOp, String> {
        let Some([key, argument]) = notation.value.as_seq() else {
            return Err("the value is not [key value]".to_owned());
        };
        if [&notation.value, argument]
            .into_iter()
            .any(is_known_transaction)
        {
            return Err("the value is a transaction".to_owned());
        }
        let f = match (notation.f.as_str(), argument.as_seq()) {
            ("read", _) => Function::Read,
            ("get", _) if notation.extra.iter().any(|(name, _)| name == LITERAL) => Function::Read,
            ("get", _) => Function::Get,
            ("append", _) => Function::Append(argument.clone()),
            ("write" | "put" | "set", _) => Function::Write(argument.clone()),
            ("delete" | "del" | "remove", _) => Function::Write(Edn::Nil),
            (f, _) if sums::ADDS.contains(&f) => Function::Add(sums::amount(f, argument)?),
            ("cas", Some([from, to])) => Function::Cas(from.clone(), to.clone()),
            ("cas", _) => return Err("the value of a cas is not [key [from to]]".to_owned()),
            (other, _) => {
                let known = ["read", "write", "cas", "delete", "incr", "append"];
                return Err(crate::words::unknown(other, &known));
            }
        };
        Ok(KeyedOp {
            key: key.clone(),
            f,
        })
    }
}
