//! The clients of the event loop.

use std::rc::Rc;

use serde::Serialize;

use super::passage::Address;
use crate::message::Message;
use crate::message::write::{self, Src};

/// A client, and the request that it waits for.
pub(super) struct Caller {
    pub(super) address: Address,
    pub(super) name: Rc<str>,
    /// Whether the test chose its name.
    pub(super) named: bool,
    next_msg_id: u64,
    /// The `msg_id` and the operation of the pending request.
    waiting: Option<(u64, usize)>,
}

impl Caller {
    pub(super) fn new(address: Address, name: &str) -> Caller {
        Caller {
            address,
            name: name.into(),
            named: false,
            next_msg_id: 0,
            waiting: None,
        }
    }

    /// Begins a request. Returns its line and the name of the client.
    #[track_caller]
    pub(super) fn ask<M: Message + Serialize>(
        &mut self,
        node: &str,
        message: &M,
        operation: usize,
    ) -> (Vec<u8>, Rc<str>) {
        assert!(
            self.waiting.is_none(),
            "{} still waits for a reply, and a client has one request at a time; \
             let another one ask",
            self.name
        );
        self.next_msg_id += 1;
        self.waiting = Some((self.next_msg_id, operation));
        let mut line = Vec::new();
        let msg_id = Some(self.next_msg_id);
        let src = Src::new(&self.name);
        if let Err(error) =
            write::message(&mut line, &src, node, M::TYPE, msg_id, message, &|_| false)
        {
            panic!("the message `{}` cannot be sent: {error}", M::TYPE);
        }
        (line, Rc::clone(&self.name))
    }

    /// Returns the operation that a reply completes, if the client waits for it.
    pub(super) fn answered(&mut self, msg_id: u64) -> Option<usize> {
        let waiting = self.waiting.take_if(|(waits_for, _)| *waits_for == msg_id);
        waiting.map(|(_, operation)| operation)
    }

    /// Stops waiting for an operation. Returns whether the client still waited.
    pub(super) fn gave_up(&mut self, operation: usize) -> bool {
        let waiting = self
            .waiting
            .take_if(|(_, waits_for)| *waits_for == operation);
        waiting.is_some()
    }
}
