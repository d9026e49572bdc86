//! Finds out about the types of a signature.
//!
//! An attribute sees only the name of a type. So a type that it takes for a state or a reply may be
//! an alias of a type of the runtime. The compiler checks that here.

use std::marker::PhantomData;
use std::panic::RefUnwindSafe;

use serde::de::DeserializeOwned;

use crate::context::{Context, Shared};
use crate::message::Body;
use crate::message::tag::Reads;

/// A type of a signature.
///
/// If the type cannot be a state or a reply, an inherent constant says why. For all other types,
/// the constants of [`AnyType`] apply.
#[derive(Debug)]
pub struct Type<T>(PhantomData<T>);

/// The constants of most types, which have no problem.
pub trait AnyType {
    /// Why the type cannot be the state of a node.
    const AS_STATE: Option<&'static str> = None;
    /// Why the type cannot be a reply.
    const AS_REPLY: Option<&'static str> = None;
    /// Whether a shared reference may change the value, through a `Cell` or a `RefCell`.
    const HAS_CELLS: bool = true;
    /// Whether a body can be read as the type.
    const READS: Reads = None;
}

impl<T> AnyType for Type<T> {}

impl Type<Context> {
    /// The type is the context.
    pub const AS_STATE: Option<&'static str> = Some(
        "this is `Context` by another name, so it would become the state type of a node: write \
         `&Context`",
    );
}

impl<S> Type<Shared<S>> {
    /// The type borrows the state.
    pub const AS_STATE: Option<&'static str> = Some(
        "this is `Shared` by another name, and no other handler runs while a plain `fn` does: \
         take `&mut` and the state itself, or make this an `async fn`",
    );
}

impl<T> Type<Body<T>> {
    /// The type is the body of a message.
    pub const AS_STATE: Option<&'static str> = Some(
        "this is the body of a message, so it would become the state type of a node: take it by \
         value, `Body(body): Body<…>`",
    );
}

impl<T, E> Type<Result<T, E>> {
    /// The type is a reply or an error.
    pub const AS_REPLY: Option<&'static str> = Some(
        "this is `Result` by another name, so its `Err` would be sent as a reply: write \
         `Result<_, _>`, or call the alias `Result`",
    );
}

impl<T: RefUnwindSafe> Type<T> {
    /// No type with a `Cell` or a `RefCell` is `RefUnwindSafe`.
    pub const HAS_CELLS: bool = false;
}

impl<T: DeserializeOwned> Type<T> {
    /// The type can be read.
    pub const READS: Reads = Some(|body| T::deserialize(body).is_ok());
}

/// Returns the function that tries to read a type. A missing `Deserialize` causes no second error here.
#[doc(hidden)]
#[macro_export]
macro_rules! __reads {
    ($ty:ty) => {{
        #[allow(unused_imports)]
        use $crate::__private::AnyType as _;
        $crate::__private::Type::<$ty>::READS
    }};
}

/// Returns whether a shared reference to a type may change the value.
#[doc(hidden)]
#[macro_export]
macro_rules! __has_cells {
    ($ty:ty) => {{
        #[allow(unused_imports)]
        use $crate::__private::AnyType as _;
        $crate::__private::Type::<$ty>::HAS_CELLS
    }};
}

/// Returns why a type cannot be the state of a node.
#[doc(hidden)]
#[macro_export]
macro_rules! __as_state {
    ($ty:ty) => {{
        #[allow(unused_imports)]
        use $crate::__private::AnyType as _;
        $crate::__private::Type::<$ty>::AS_STATE
    }};
}

/// Returns why a type cannot be a reply.
#[doc(hidden)]
#[macro_export]
macro_rules! __as_reply {
    ($ty:ty) => {{
        #[allow(unused_imports)]
        use $crate::__private::AnyType as _;
        $crate::__private::Type::<$ty>::AS_REPLY
    }};
}
