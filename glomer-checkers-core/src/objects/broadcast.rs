//! Values that nodes broadcast to each other.

use super::sets;
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};
use crate::history::typed::TypedHistory;
use crate::verdict::Verdict;

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BroadcastOp {
    /// Broadcast this value.
    Broadcast(Edn),
    /// Read all values.
    Read,
}

impl NotedOp for BroadcastOp {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            BroadcastOp::Broadcast(value) => Notation::new("broadcast", value.clone()),
            BroadcastOp::Read => Notation::new("read", Edn::Nil),
        })
    }

    fn read(notation: &Notation) -> Result<BroadcastOp, String> {
        match notation.f.as_str() {
            "broadcast" => Ok(BroadcastOp::Broadcast(notation.value.clone())),
            "read" => Ok(BroadcastOp::Read),
            other => Err(crate::words::unknown(other, &["broadcast", "read"])),
        }
    }
}

/// Checks that every value reaches every node.
pub fn broadcast(history: &TypedHistory<BroadcastOp, Edn>) -> Verdict {
    sets::whole(history, |op| match op {
        BroadcastOp::Broadcast(value) => Some(value),
        BroadcastOp::Read => None,
    })
}
