//! The longest line that a node reads, in a process of its own and in the simulator.

use std::env;

use crate::Context;

/// The default limit, in bytes.
const MAX_LINE: usize = 16 * 1024 * 1024;

/// Returns the limit in bytes, which `GLOMER_MAX_LINE` may set.
pub(crate) fn from_env() -> Result<usize, String> {
    Ok(bytes_in("GLOMER_MAX_LINE")?.unwrap_or(MAX_LINE))
}

/// Returns the longest line that the network carries, if its carrier has set `GLOMER_MAX_SEND`.
///
/// This is no limit for the input: a node must read a longer request to answer it with an error.
pub(crate) fn of_network() -> Result<Option<usize>, String> {
    bytes_in("GLOMER_MAX_SEND")
}

fn bytes_in(variable: &str) -> Result<Option<usize>, String> {
    let Some(text) = env::var_os(variable) else {
        return Ok(None);
    };
    let text = text.to_string_lossy();
    text.parse().map(Some).map_err(|_| {
        format!("{variable}: `{text}` is not a number of bytes; write one such as {MAX_LINE}")
    })
}

/// Explains why a node refuses a line.
pub(crate) fn exceeded(limit: usize) -> String {
    format!("longer than {limit} bytes (GLOMER_MAX_LINE raises the limit)")
}

/// Returns how many bytes the fields of a message of this type may have, so that any node reads it from any
/// other. Without peers, or with a driver that reads lines of any length, that is `usize::MAX`.
pub fn room_for_fields(cx: &Context, kind: &'static str) -> usize {
    /// Maelstrom adds the `id` on the way.
    const ENVELOPE: &str = r#"{"id":18446744073709551615,"src":"","dest":"","body":{"type":"",}}"#;

    let peer = cx.peers().max_by_key(|peer| peer.len());
    let (Some(max_line), Some(peer)) = (cx.core.outbox.max_line(), peer) else {
        return usize::MAX;
    };
    let name = peer.len().max(cx.node_id().len());
    let kind = cx.core.wire_type(cx.actor.scope, peer, kind);
    max_line.saturating_sub(ENVELOPE.len() + 2 * name + kind.len())
}
