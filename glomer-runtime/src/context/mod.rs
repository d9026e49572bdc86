//! The API of handlers.

mod basics;
mod part;
mod quorum;
mod retry;
mod rpc;
mod shared;
pub(crate) mod task;
mod timer;

use std::cell::OnceCell;
use std::fmt;
use std::rc::Rc;

pub use self::part::HasPart;
pub use self::quorum::quorum;
pub use self::retry::Backoff;
pub use self::rpc::Rpc;
pub use self::shared::{Shared, Until};
pub use self::timer::{Sleep, Timer};
use crate::core::{Actor, Core, RequestHeader, WHOLE};

/// A handler's access to its node: names, messages, time, random numbers, disk and services.
///
/// The runtime passes it to every handler with a `&Context` parameter. [`Context::mock`] creates
/// one for a unit test.
///
/// Neither the context nor its futures are `Send`: they stay on the thread of the node.
pub struct Context {
    pub(crate) core: Rc<Core>,
    /// The header of the current message.
    pub(crate) request: Rc<RequestHeader>,
    /// The whole state or the part for which the context sends and writes.
    pub(crate) actor: Actor,
    /// The context of another scope for the same message, which [`of`](Self::of) lends.
    other: OnceCell<Box<Context>>,
}

impl Clone for Context {
    fn clone(&self) -> Self {
        self.with_actor(self.actor)
    }
}

impl fmt::Debug for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("node_id", &self.node_id())
            .field("sender", &self.sender())
            .field("msg_id", &self.msg_id())
            .finish_non_exhaustive()
    }
}

impl Context {
    pub(crate) fn new(core: Rc<Core>) -> Self {
        Self {
            core,
            request: Rc::default(),
            actor: Actor::at(WHOLE),
            other: OnceCell::new(),
        }
    }

    fn with_actor(&self, actor: Actor) -> Self {
        Self {
            core: self.core.clone(),
            request: self.request.clone(),
            actor,
            other: OnceCell::new(),
        }
    }

    /// Sets the scope of the function that handles the current message.
    #[inline]
    pub(crate) fn enter(&mut self, scope: usize) {
        self.actor = Actor::at(scope);
        self.request.scope.set(scope);
    }

    /// Sets the current message. Reuses the memory of the previous one unless a task still needs
    /// it.
    pub(crate) fn set_request(&mut self, src: &str, msg_id: Option<&str>, size: usize) {
        self.other.take();
        if Rc::get_mut(&mut self.request).is_none() {
            self.request = Rc::default();
        }
        if let Some(request) = Rc::get_mut(&mut self.request) {
            request.set(src, msg_id, size);
        }
    }
}
