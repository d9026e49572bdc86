//! The request that a handler handles.

use std::cell::Cell;

use super::origin::Annotated;

/// How much memory a request keeps for the names of the next one, in bytes each.
const KEPT: usize = 64;

/// The sender, `msg_id` and size of a request, which its reply needs.
#[derive(Default)]
pub(crate) struct RequestHeader {
    pub(crate) src: String,
    /// As written in the request; empty if the sender expects no reply.
    msg_id: String,
    /// The length of its line, in bytes.
    pub(crate) size: usize,
    /// The scope of its handler, whose prefix the reply has.
    pub(crate) scope: Cell<usize>,
    /// The name and the position of the function that runs for it.
    pub(crate) function: Cell<Option<&'static dyn Annotated>>,
}

impl RequestHeader {
    /// Becomes the header of another request and reuses the memory.
    pub(crate) fn set(&mut self, src: &str, msg_id: Option<&str>, size: usize) {
        for (buffer, text) in [
            (&mut self.src, src),
            (&mut self.msg_id, msg_id.unwrap_or_default()),
        ] {
            text.clone_into(buffer);
            buffer.shrink_to(KEPT);
        }
        self.size = size;
        self.function.set(None);
    }

    /// Returns the `msg_id` as written in the request, or `None` if the sender expects no reply.
    pub(crate) fn msg_id(&self) -> Option<&str> {
        Some(&*self.msg_id).filter(|digits| !digits.is_empty())
    }
}
