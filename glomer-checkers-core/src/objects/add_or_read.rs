//! The operations of clients of counters and grow-only sets.

use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AddOrRead {
    /// Add this value.
    Add(Edn),
    /// Read the whole object.
    Read,
}

impl NotedOp for AddOrRead {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            AddOrRead::Add(what) => Notation::new("add", what.clone()),
            AddOrRead::Read => Notation::new("read", Edn::Nil),
        })
    }

    fn read(notation: &Notation) -> Result<AddOrRead, String> {
        match notation.f.as_str() {
            "add" => Ok(AddOrRead::Add(notation.value.clone())),
            "read" => Ok(AddOrRead::Read),
            other => Err(crate::words::unknown(other, &["add", "read"])),
        }
    }
}
