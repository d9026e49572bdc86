//! Unique identifiers that nodes generate.

use crate::checker::unique;
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};
use crate::history::typed::TypedHistory;
use crate::verdict::Verdict;

/// Generate an identifier.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Generate;

impl NotedOp for Generate {
    fn note(&self) -> Result<Notation, String> {
        Ok(Notation::new("generate", Edn::Nil))
    }

    fn read(notation: &Notation) -> Result<Generate, String> {
        match notation.f.as_str() {
            "generate" => Ok(Generate),
            other => Err(crate::words::unknown(other, &["generate"])),
        }
    }
}

/// Checks that no two operations returned the same identifier.
pub fn unique_ids(history: &TypedHistory<Generate, Edn>) -> Verdict {
    unique(history)
}
