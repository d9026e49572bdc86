//! Recorded histories: the operations of clients and the faults, in the order in which they
//! happened.
//!
//! The format is Jepsen's. `history.edn` has one operation map per line, or one vector of them.
//! `history.jsonl` has one JSON object per line with the same keys.

mod clock;
mod collect;
mod entry;
mod error;
mod etcd;
pub(crate) mod excerpt;
mod log;
pub mod notation;
mod order;
mod origins;
mod outermost;
mod own;
mod pairing;
mod reader;
mod recorded;
mod recording;
mod source;
mod table;
pub mod typed;

pub(crate) use self::entry::{EXPECTED_VERSION, HAD_NO_VALUE, HAD_VALUE, RETURNED_VERSION};
pub use self::entry::{Op, OpType, Process};
pub(crate) use self::entry::{REFUSED, is_transaction};
pub use self::error::HistoryError;
pub(crate) use self::excerpt::Excerpt;
pub use self::reader::Reader;
pub use self::recorded::History;
pub use self::recording::Recording;
