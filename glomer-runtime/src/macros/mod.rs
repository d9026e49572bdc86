//! What the attributes `#[handler]` and `#[every]` expand to: annotated functions, and how the
//! runtime finds and calls them.

mod alias;
mod call;
mod erased;
mod function;
mod registry;
mod shown;

pub use self::alias::{AnyType, Type};
pub use self::call::{Call, Tick};
pub(crate) use self::erased::{AnyHandler, AnyShared, StateType};
pub use self::function::{Every, Handler, Location};
pub use self::registry::{Registration, StartError};
pub(crate) use self::registry::{Registry, functions_for};
pub use self::shown::{AnyText, Show};
