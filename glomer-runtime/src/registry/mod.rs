//! The registry of handlers. `#[handler]` and `#[every]` register typed functions through
//! `inventory` (`registration.rs`), and a node collects those of its state type (`collect.rs`).

mod alias;
mod collect;
mod erased;
mod function;
mod parameter;
mod registration;

pub use self::alias::{AnyType, Type};
pub use self::collect::StartError;
pub(crate) use self::collect::{Bound, Registry, functions_for};
pub(crate) use self::erased::{AnyEvery, AnyHandler, AnyShared, StateType};
pub use self::function::{Every, Handler, Location, Period, Senders};
pub use self::parameter::{OtherParameter, Parameter};
pub use self::registration::{GenericType, NoParts, Part, PartField, Registration, Table};
