//! The path of a message through a node. It begins here, at [`Node::receive`], and continues in these files:
//!
//! | file | job |
//! | --- | --- |
//! | `acks.rs` | gives a reply to the RPC that waits for it, and ignores unknown acknowledgements |
//! | `by_type.rs` | finds the handler of a request by the `type` of its body |
//! | `call.rs` | decodes the body into the handler's parameters, and calls the handler |
//! | `reply.rs` | replies with `<type>_ok` or `error` when the handler returns |

mod acks;
mod by_type;
mod call;
mod reply;

use self::by_type::Target;
pub use self::call::{Call, Tick, log_failure, send_reply, send_result};
pub(crate) use self::reply::ok_header;
use crate::log::excerpt;
use crate::message::read::Envelope;
use crate::message::{Init, Message};
use crate::node::{MAX_POLLS, Node};

/// # Receiving a message
impl<S: 'static> Node<S> {
    /// Handles one line of the current [turn](Self::begin), without its line feed.
    pub fn receive(&mut self, line: &[u8]) {
        self.run_overdue_timers();
        if self.is_over() {
            return;
        }

        let number = self.count_line();
        self.core.hooks.begin_line(line);

        let mut envelope = self.room.enter();
        match envelope.read(line) {
            Ok(()) => {
                self.release_held_messages(&envelope);
                self.dispatch(&envelope);
            }
            Err(_) if line.trim_ascii().is_empty() => {}
            Err(defect) => {
                let text = format_args!("line {number} ignored: {defect}: {}", excerpt(line));
                self.core.log.warn(text);
            }
        }
        self.room.leave(envelope);

        // An `async` handler first runs here, and one that waited for this message continues.
        let mut polls = MAX_POLLS;
        self.run_tasks(&mut polls);
        self.end_input();
    }

    /// Passes a message to its RPC or its handler.
    pub(crate) fn dispatch(&mut self, envelope: &Envelope<'_>) {
        let Envelope { line, src, body } = envelope;
        self.core.life.note_dest(|| envelope.dest());

        if acks::is_reply(body) {
            return acks::take_reply(&self.core, envelope);
        }

        self.context.set_request(src, body.msg_id, line.len());
        match by_type::target(&self.core, &self.registry, body) {
            Ok(Target::Init) => self.init(envelope),
            Ok(Target::Handler(handler)) => {
                self.context.enter(handler.scope);
                let state = handler.state(&self.states);
                // This calls the code of `#[handler]`, which continues in `call.rs`.
                self.run_function(handler.function.origin(), || {
                    handler.function.call(&self.context, state, body);
                });
            }
            Ok(Target::Nothing) => {}
            Err(error) => self.core.reply_with_error(&self.context.request, &error),
        }
    }

    /// Sends the [held messages](Self::hold_messages) if this message shows that all nodes have started. `init`,
    /// replies of services and the node's own messages do not show it.
    fn release_held_messages(&self, envelope: &Envelope<'_>) {
        let Envelope { src, body, .. } = envelope;
        if self.core.outbox.is_holding()
            && !acks::is_reply(body)
            && body.kind.as_deref() != Some(Init::TYPE)
            && *src != self.core.life.node_id()
        {
            self.core.outbox.release();
        }
    }
}
