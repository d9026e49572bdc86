//! The meaning of an attribute: the function, its message, and its reply or its period.

use std::time::Duration;

use proc_macro2::{Ident, Span, TokenStream};
use syn::{Attribute, Generics, Type, Visibility};

/// The type of an `impl` with `#[handlers]`.
pub(crate) struct Owner {
    /// The path of the runtime.
    pub(crate) runtime: TokenStream,
    pub(crate) ty: Type,
    pub(crate) generics: Generics,
}

/// A function with `#[handler]`.
pub(crate) struct Handler {
    /// The path of the runtime.
    pub(crate) runtime: TokenStream,
    pub(crate) callee: Callee,
    /// The `type` of the messages that it handles.
    pub(crate) wire_type: String,
    /// The variant of the runtime's `Senders`.
    pub(crate) from: &'static str,
    /// `None` if an error leaves the struct unclear.
    pub(crate) message: Option<Message>,
    /// The field of the reply, from `reply = "…"`.
    pub(crate) reply_field: Option<String>,
    pub(crate) reply: ReplyType,
}

/// A function with `#[every]`.
pub(crate) struct Every {
    /// The path of the runtime.
    pub(crate) runtime: TokenStream,
    pub(crate) callee: Callee,
    pub(crate) period: Time,
    pub(crate) jitter: Option<Time>,
    /// Whether the function returns a `Result`.
    pub(crate) can_fail: bool,
    /// Whether a run may begin while earlier ones still wait.
    pub(crate) overlaps: bool,
}

/// A period or a jitter.
pub(crate) enum Time {
    Literal(Duration),
    /// An expression of the type `Duration`, which may use the state.
    Expression(TokenStream),
}

/// The function to call.
pub(crate) struct Callee {
    pub(crate) name: Ident,
    /// Whether it is in an `impl` with `#[handlers]`.
    pub(crate) is_method: bool,
    /// The position of its attribute.
    pub(crate) position: Span,
    /// The name of its parameter for the state, unless that is `self` or a pattern.
    pub(crate) state_name: Option<Ident>,
    /// Its `#[cfg]`s, which every generated item needs as well.
    pub(crate) gates: Vec<Attribute>,
    /// `#[allow(deprecated)]` if the function is deprecated, since the runtime still calls it.
    pub(crate) allow: Option<Attribute>,
    pub(crate) is_async: bool,
    /// The state type of the node, if the function has a parameter for it.
    pub(crate) state: Option<Type>,
    /// Whether the parameter for the state is `&mut`.
    pub(crate) changes_state: bool,
    /// The parameters, in order.
    pub(crate) parameters: Vec<Parameter>,
}

pub(crate) enum Parameter {
    State,
    Context,
    /// The field of the message with this name.
    Field(Ident),
    /// The whole body of the message.
    Body,
}

pub(crate) struct Message {
    pub(crate) name: Ident,
    /// Whether only the runtime needs the struct: that of `init`, which nodes do not send.
    pub(crate) is_hidden: bool,
    /// The parameters of the `impl` that the message or its reply uses, if there are any.
    pub(crate) generics: Option<Generics>,
    pub(crate) docs: Vec<Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) body: Body,
}

/// The contents of a message.
pub(crate) enum Body {
    Fields(Vec<Field>),
    /// The type `T` of a parameter `Body<T>`.
    Whole(Box<Type>),
}

pub(crate) struct Field {
    pub(crate) name: Ident,
    pub(crate) ty: Type,
    pub(crate) docs: Vec<Attribute>,
    pub(crate) serde: Vec<Attribute>,
}

/// The forms of a return type.
pub(crate) enum ReplyType {
    /// The type of the reply.
    Value(Type),
    /// `Result<T, E>`.
    Result(Type, Box<Type>),
    /// An alias of `Result` with one argument, such as `io::Result<T>`.
    Alias(Type),
    /// A reply that borrows, possibly in a `Result`. The sender of the request gets `owned`.
    Borrowed { owned: Type, is_result: bool },
}
