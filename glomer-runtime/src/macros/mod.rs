//! What the attributes `#[handler]` and `#[every]` expand to: annotated functions, and how the
//! runtime finds and calls them.

mod alias;
mod call;
mod erased;
mod function;
mod registration;
mod registry;
mod shown;

pub use self::alias::{AnyType, Type};
pub use self::call::{Call, Tick, log_failure, send_reply, send_result};
pub(crate) use self::erased::{AnyEvery, AnyHandler, AnyShared, StateType};
pub use self::function::{Every, Handler, Location, Period, Senders};
pub use self::registration::{GenericType, NoParts, Part, PartField, Registration, Table};
pub use self::registry::StartError;
pub(crate) use self::registry::{Bound, Registry, functions_for};
pub use self::shown::{AnyText, Show};
