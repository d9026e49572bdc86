//! Recorded histories: the operations of clients and the faults, in the order in which they
//! happened.

pub(crate) mod entry;
mod error;
pub(crate) mod excerpt;
pub mod notation;
mod outermost;
pub(crate) mod parsers;
mod recorded;
pub mod typed;

pub(crate) use self::entry::{
    EXPECTED_VERSION, HAD_NO_VALUE, HAD_VALUE, KEY, LITERAL, NO_RESULT, REFUSED, RETURNED_VERSION,
    is_transaction, lacks_result, step,
};
pub use self::entry::{Op, OpType, Process};
pub use self::error::HistoryError;
pub(crate) use self::excerpt::Excerpt;
pub use self::recorded::History;
