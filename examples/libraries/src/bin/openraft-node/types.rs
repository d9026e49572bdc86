//! The types with which this node instantiates openraft.

use std::io::Cursor;

use libraries::registers::Command;
use openraft::impls::OneshotResponder;
use openraft::{EmptyNode, Entry, RaftTypeConfig, StorageError, TokioRuntime};

/// The value of a register after an operation, or the code of the error.
pub(crate) type Outcome = Result<u64, u32>;

/// The result of a method of the storage.
pub(crate) type Stored<T> = Result<T, StorageError<u64>>;

// `declare_raft_types!` would warn, because it asks for a feature `serde` of this package.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Types;

impl RaftTypeConfig for Types {
    type D = Command;
    type R = Option<Outcome>;
    type NodeId = u64;
    type Node = EmptyNode;
    type Entry = Entry<Types>;
    type SnapshotData = Cursor<Vec<u8>>;
    type AsyncRuntime = TokioRuntime;
    type Responder = OneshotResponder<Types>;
}
