//! Replies that a node receives: each completes its RPC, and the node ignores unknown ones.

use crate::core::Core;
use crate::hooks::StepEnd;
use crate::log::Level;
use crate::message::decode::decode_error;
use crate::message::read::{Envelope, KeptReply, RawBody};

/// Recognizes replies also by their type, since some peers reply to messages that expect no reply.
#[inline]
pub(super) fn is_reply(body: &RawBody<'_>) -> bool {
    let is_reply_type = |kind: &str| kind == "error" || kind.ends_with("_ok");
    body.in_reply_to.is_some() || body.kind.as_deref().is_some_and(is_reply_type)
}

/// Completes the RPC that waits for this reply. Ignores a reply that is unknown, late or repeated.
pub(super) fn take_reply(core: &Core, envelope: &Envelope<'_>) {
    let Envelope { src, body, .. } = envelope;
    let kind = body.kind.as_deref().unwrap_or("untyped");
    let reply = || match kind {
        "error" => Err(decode_error(body)),
        _ => Ok(KeptReply::new(body)),
    };
    let msg_id = body.in_reply_to.and_then(|digits| digits.parse().ok());
    let awaited =
        msg_id.filter(|msg_id| core.rpcs.complete(*msg_id, Some(src), reply, &core.timers));
    if let Some(msg_id) = awaited {
        core.hooks.note_reply(msg_id);
    } else {
        core.hooks.note_end(StepEnd::Ignored);
        core.log.add(Level::Debug, || {
            format!("ignored `{kind}` from {src}: no RPC waits for it")
        });
    }
}
