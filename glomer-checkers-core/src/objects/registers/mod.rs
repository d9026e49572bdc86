//! Maps whose keys are linearizable registers.

mod check;
mod foreign;
mod keys;
mod model;
mod operation;
mod outdated_reads;
mod parts;
mod sums;
mod texts;
mod value_order;
mod versions;

pub use check::registers;
pub(super) use foreign::{foreign_registers, keys_with_unwritten_reads};
pub use keys::with_key;
pub use operation::{Function, KeyedOp, KeyedOutput};
pub use texts::integer;
