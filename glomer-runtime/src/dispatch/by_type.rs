//! Dispatches a request on the `type` of its body.

use crate::core::Core;
use crate::message::read::RawBody;
use crate::message::{Error, Init, Message};
use crate::registry::{AnyHandler, Bound, Registry};

/// The type of the message with which a simulated network announces a new connection.
const RECONNECTED: &str = "reconnected";

/// The code that handles a request.
pub(super) enum Target<'a> {
    /// The runtime, which then calls the `init` handlers.
    Init,
    Handler(&'a Bound<dyn AnyHandler>),
    /// No code, because a handler for this message is optional.
    Nothing,
}

/// Returns the target of a request, or the error with which the node refuses the request.
#[inline]
pub(super) fn target<'a>(
    core: &Core,
    registry: &'a Registry,
    body: &RawBody<'_>,
) -> Result<Target<'a>, Error> {
    let Some(kind) = body.kind.as_deref() else {
        return Err(Error::malformed_request("the body has no `type`"));
    };
    if kind == Init::TYPE {
        return Ok(Target::Init);
    }
    if !core.life.is_ready() {
        let why = match core.life.identity() {
            None => "this node does not know its name yet",
            Some(_) => "this node is not ready: its `init` has not succeeded",
        };
        let text = format!("`{kind}` came before `init`; {why}");
        return Err(Error::temporarily_unavailable(text));
    }
    match registry.handler(kind) {
        Some(handler) => Ok(Target::Handler(handler)),
        None if kind == RECONNECTED && body.msg_id.is_none() => Ok(Target::Nothing),
        None => Err(Error::not_supported(registry.explain_missing(kind))),
    }
}
