//! Recorded histories: the operations of clients and the faults, in the order in which they
//! happened.
//!
//! The format is Jepsen's. `history.edn` has one operation map per line, or one vector of them.
//! `history.jsonl` has one JSON object per line with the same keys.

mod clock;
mod collect;
mod custom;
mod dates;
mod entry;
mod etcd;
mod jepsen_log;
mod lines;
mod missing_results;
mod order;
mod origins;
mod pairing;
mod reader;
mod recording;
mod source;
mod table;

#[doc(hidden)]
pub use glomer_checkers_core::history::{History, HistoryError, Op, OpType, Process};
#[doc(inline)]
pub use glomer_checkers_core::history::{notation, typed};

#[doc(hidden)]
pub use self::lines::read_lines;
pub use self::reader::Reader;
pub use self::recording::Recording;
