//! Transactions over lists and registers.

use crate::checker::{ListOp, RegisterOp};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp, NotedOutput};
use crate::history::{is_transaction, step};

/// A transaction. Jepsen writes it as a vector of `[:r key nil]`, `[:append key element]` and `[:w
/// key value]`. The results of reads replace `nil`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Txn<Mop>(pub Vec<Mop>);

impl<Mop> AsRef<[Mop]> for Txn<Mop> {
    fn as_ref(&self) -> &[Mop] {
        &self.0
    }
}

/// A read or a write within a transaction, as clients send it and histories record it.
pub trait NotedMop: Sized {
    /// Returns the notation of the micro-operation in a history.
    fn note(&self) -> Edn;

    /// Reads a micro-operation from its notation.
    ///
    /// # Errors
    /// Returns an error if the notation is not a micro-operation of this type.
    fn read(mop: &Edn) -> Result<Self, String>;
}

fn note(f: &str, key: &Edn, value: impl Into<Edn>) -> Edn {
    Edn::vector([Edn::kw(f), key.clone(), value.into()])
}

/// Returns the function, key and value of a micro-operation.
fn parts(mop: &Edn) -> Result<(&str, &Edn, &Edn), String> {
    step(mop).ok_or_else(|| match mop.as_seq() {
        Some([_, _, _]) => unknown(mop),
        _ => format!("{mop} is not [function key value]"),
    })
}

fn unknown(mop: &Edn) -> String {
    format!("{mop} is not a micro-operation of this workload")
}

impl NotedMop for ListOp<Edn, Edn> {
    fn note(&self) -> Edn {
        match self {
            ListOp::Append(key, element) => note("append", key, element.clone()),
            ListOp::Read(key, list) => note("r", key, list.clone()),
        }
    }

    fn read(mop: &Edn) -> Result<Self, String> {
        let (f, key, value) = parts(mop)?;
        let key = key.clone();
        match (f, value, value.as_seq()) {
            ("append", element, _) => Ok(ListOp::Append(key, element.clone())),
            ("r", Edn::Nil, _) => Ok(ListOp::Read(key, None)),
            ("r", _, Some(list)) => Ok(ListOp::Read(key, Some(list.to_vec()))),
            ("r", _, None) => Err(format!("{mop} does not read a list")),
            _ => Err(unknown(mop)),
        }
    }
}

impl NotedMop for RegisterOp<Edn, Edn> {
    fn note(&self) -> Edn {
        match self {
            RegisterOp::Write(key, value) => note("w", key, value.clone()),
            RegisterOp::Read(key, value) => note("r", key, value.clone()),
        }
    }

    fn read(mop: &Edn) -> Result<Self, String> {
        let (f, key, value) = parts(mop)?;
        let key = key.clone();
        match (f, value) {
            ("w", value) => Ok(RegisterOp::Write(key, value.clone())),
            ("r", Edn::Nil) => Ok(RegisterOp::Read(key, None)),
            ("r", value) => Ok(RegisterOp::Read(key, Some(value.clone()))),
            _ => Err(unknown(mop)),
        }
    }
}

impl<Mop: NotedMop> Txn<Mop> {
    /// Returns the value in a history.
    pub fn to_edn(&self) -> Edn {
        Edn::vector(self.0.iter().map(Mop::note))
    }

    /// Reads a transaction from its value in a history.
    ///
    /// # Errors
    /// Returns an error if the value is not a list of micro-operations.
    pub fn of(value: &Edn) -> Result<Self, String> {
        let mops = value.as_seq();
        let mops = mops.ok_or("not a list of micro-operations")?.iter();
        mops.map(Mop::read).collect::<Result<_, _>>().map(Txn)
    }
}

impl<Mop: NotedMop> NotedOp for Txn<Mop> {
    fn note(&self) -> Result<Notation, String> {
        Ok(Notation::new("txn", self.to_edn()))
    }

    /// Ignores the function, like Elle: some tests record transactions as `read` and `write`.
    fn read(notation: &Notation) -> Result<Self, String> {
        match Txn::of(&notation.value) {
            Err(_) if notation.f != "txn" && !is_transaction(&notation.value) => {
                Err(crate::words::unknown(&notation.f, &["txn"]))
            }
            txn => txn,
        }
    }
}

impl<Mop: NotedMop> NotedOutput for Txn<Mop> {
    fn note(&self) -> Result<Edn, String> {
        Ok(self.to_edn())
    }

    fn read(value: &Edn) -> Result<Self, String> {
        Txn::of(value)
    }
}
