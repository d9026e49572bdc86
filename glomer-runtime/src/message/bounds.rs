//! The traits that the types in a handler's signature must implement.
//!
//! Each trait is implemented for all types that satisfy its bound. It exists only for the compiler
//! errors, which name it and explain what to do.

use std::error::Error as StdError;
use std::fmt::Debug;
use std::ops::Deref;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::error::Error;

/// The type of a field. It requires everything that a message derives, so that one error names all
/// missing traits.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a message",
    label = "needs `Clone`, `Debug`, `serde::Serialize` and `serde::Deserialize`",
    note = "add `#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]` to the type, or \
            take a type that has all four; a parameter is one field of the body, so for a type that \
            stands for the whole body, write `Body(body): Body<{Self}>`, which needs only `Deserialize` \
            unless a node sends the message"
)]
pub trait Field: Clone + Debug + Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Clone + Debug + Serialize + DeserializeOwned> Field for T {}

/// A [`Field`], as a condition of an `impl`.
///
/// The compiler rejects an `impl` with a condition that is never true, unless the condition has a
/// lifetime. So only [`Fields::read`](super::Fields::read) reports an error, at the user's type.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a message",
    label = "needs `Clone`, `Debug`, `serde::Serialize` and `serde::Deserialize`",
    note = "add `#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]` to the type"
)]
pub trait FieldOf<'message>: Field {}

#[diagnostic::do_not_recommend]
impl<T: Field> FieldOf<'_> for T {}

/// Makes the compiler check that a type can be a field.
pub const fn field<T: Field>() {}

/// The type `T` of a parameter `Body<T>`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be read from a message",
    label = "the type of a body implements `serde::Deserialize`",
    note = "add `#[derive(serde::Deserialize)]` to the type, or take a type that has it"
)]
pub trait ReadBody<'de>: Deserialize<'de> {}

#[diagnostic::do_not_recommend]
impl<'de, T: Deserialize<'de>> ReadBody<'de> for T {}

/// The type of a reply.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be sent as a reply",
    label = "a reply implements `serde::Serialize`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to the type, since the sender of \
            the request reads it, or return a type that has both; \
            if it is a `Result`, write `Result<_, _>`, so that its `Err` is sent as an error"
)]
pub trait Reply: Serialize {}

#[diagnostic::do_not_recommend]
impl<T: Serialize> Reply for T {}

/// The type of a reply that an RPC reads.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be read from a reply",
    label = "the reply to an RPC implements `serde::Deserialize`",
    note = "add `#[derive(serde::Deserialize)]` to the type that the handler returns"
)]
pub trait ReadReply: DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: DeserializeOwned> ReadReply for T {}

/// The error type of a handler. The compiler infers `Way`, without which the two `impl`s would conflict.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be sent as an error",
    label = "the error of a handler implements `Into<glomer_runtime::Error>`",
    note = "return `Result<_, Error>`, and choose a code where it fails, such as \
            `Err(Error::precondition_failed(text))` or `.or_crash()?`; \
            or return `anyhow::Result` or `Box<dyn std::error::Error>`, which give error 13; \
            or return a custom error type, and choose the code in `impl From<…> for Error`"
)]
pub trait ErrorType<Way> {
    /// Converts the error.
    fn into_error(self) -> Error;
}

#[diagnostic::do_not_recommend]
impl<E: Into<Error>> ErrorType<Error> for E {
    fn into_error(self) -> Error {
        self.into()
    }
}

/// The errors of `anyhow` and `eyre`. The bounds are narrow, because no type may fit both `impl`s.
#[diagnostic::do_not_recommend]
impl<E> ErrorType<Box<dyn StdError>> for E
where
    E: Deref<Target = dyn StdError + Send + Sync> + AsRef<dyn StdError> + Into<Box<dyn StdError>>,
{
    fn into_error(self) -> Error {
        Error::from_chain(&*self)
    }
}

/// Any `Result`, whatever its name.
pub trait AnyResult {
    /// The type of the value.
    type Reply;
    /// The type of the error.
    type Error;
}

impl<T, E> AnyResult for Result<T, E> {
    type Reply = T;
    type Error = E;
}
