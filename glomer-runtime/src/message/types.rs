//! The types of messages and bodies.

use super::tag::Reads;

/// A type of message: its name in the protocol, and the type of its reply.
///
/// [`#[handler]`](crate::handler) implements this for the struct that it generates from a handler's
/// parameters. Implement it yourself for messages that other programs handle:
///
/// ```
/// use glomer_runtime::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize)]
/// struct Lookup {
///     key: String,
/// }
///
/// #[derive(Deserialize)]
/// struct Found {
///     value: u64,
/// }
///
/// impl Message for Lookup {
///     const TYPE: &'static str = "lookup";
///     type Reply = Found;
/// }
///
/// let cx = Context::mock("n1", ["n1", "n2"]);
/// cx.send("n2", Lookup { key: "a".into() });
/// assert_eq!(cx.sent()[0].body["type"], "lookup");
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a type of message",
    label = "has no `type` and no type of reply",
    note = "send the struct that a handler defines: `#[handler(\"gossip\")] fn gossip(message: u64)` \
            defines `Gossip {{ message }}`; for a message that another program handles, derive \
            `serde::Serialize` for a struct, and implement `Message` for it"
)]
pub trait Message {
    /// The `type` of the body.
    const TYPE: &'static str;

    /// The field of the reply that carries the [`Reply`](Self::Reply), or `None` if the reply has
    /// the fields of that type.
    const REPLY_FIELD: Option<&'static str> = None;

    /// The types of a successful reply, for a peer that does not reply with `<type>_ok`.
    ///
    /// | type of the reply | result of the [RPC](crate::Context::rpc) |
    /// | --- | --- |
    /// | `<type>_ok`, or one of this list | `Ok` |
    /// | `error` | the error |
    /// | any other | error 13, because the reply may be a refusal |
    ///
    /// ```
    /// # use glomer_runtime::prelude::*;
    /// #[derive(serde::Serialize)]
    /// struct Ping {}
    ///
    /// impl Message for Ping {
    ///     const TYPE: &'static str = "ping";
    ///     const REPLY_TYPES: &'static [&'static str] = &["pong"];
    ///     type Reply = ();
    /// }
    /// ```
    const REPLY_TYPES: &'static [&'static str] = &[];

    /// Set by `#[handler]` for a message with a [`Body`].
    #[doc(hidden)]
    const READS: Reads = None;

    /// The contents of a successful reply; `()` for none. The header is not part of it, so an RPC
    /// can read whatever type a handler can return.
    type Reply: 'static;
}

/// A borrowed message, to send one message to many nodes without a clone.
#[diagnostic::do_not_recommend]
impl<M: Message> Message for &M {
    const TYPE: &'static str = M::TYPE;
    const REPLY_FIELD: Option<&'static str> = M::REPLY_FIELD;
    const REPLY_TYPES: &'static [&'static str] = M::REPLY_TYPES;
    const READS: Reads = M::READS;
    type Reply = M::Reply;
}

/// A parameter that takes the whole body of the message as a `T`.
///
/// ```
/// use glomer_runtime::prelude::*;
/// use serde_json::Value;
///
/// #[handler("echo")]
/// fn echo(Body(body): Body<Value>) -> Value {
///     body
/// }
/// ```
///
/// The result is the same as when `serde_json` reads the text of the body. `T` sees the fields of
/// the header (`type`, `msg_id`, `in_reply_to`) only if it asks for them:
///
/// - A struct sees the fields that it names. So one with `#[serde(deny_unknown_fields)]` need not
///   name the header.
/// - An enum in serde's default representation sees no header. It reads the one field whose name is
///   that of a variant. For a unit variant, that field is `null`.
/// - A type that accepts any field sees the whole header: a map, a `Value`, a struct with
///   `#[serde(flatten)]`, an untagged enum or one with `#[serde(tag = "…")]`. The tag may be
///   `type`. If such a type also has `deny_unknown_fields`, it rejects every message, since each
///   has a header.
///
/// A body without fields outside of the header is also `None`, `()` and a struct without fields.
/// The runtime writes them in the same way.
///
/// When a node sends a `T`, the runtime omits its fields with these names and writes its own. If that
/// would replace a different value, the call panics. A forwarded
/// request is an exception: it has the `msg_id` of the current request, or a `type` that the node handles.
///
/// A reply with such a field is an error, since its value would be lost. The exceptions are whole
/// bodies: a map that repeats the header of the request or of the reply, as in the example, and a
/// `RawValue`.
///
/// An enum with `#[serde(tag = "type")]` always arrives as the variant that has the name of the
/// message. If the handler cannot read it as that variant, the sender panics. To send several variants to
/// one handler, choose another tag, such as `#[serde(tag = "kind")]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body<T>(pub T);
