//! Handles `init`: creates the state, and runs the `init` handlers of the state and its parts.

use super::Node;
use crate::core::Identity;
use crate::log::Level;
use crate::message::decode::decode;
use crate::message::read::{self, Envelope};
use crate::message::{Error, Init};

impl<S: 'static> Node<S> {
    pub(crate) fn init(&mut self, envelope: &Envelope<'_>) {
        let request = &self.context.request;
        let init = match decode::<Init>(&envelope.body) {
            Ok(init) => init,
            Err(error) => return self.core.reply_with_error(request, &error),
        };
        if let Some(identity) = self.core.life.identity() {
            if identity.node_id == init.node_id {
                // The network may deliver `init` twice, and each request gets a reply.
                return if self.core.life.is_ready() {
                    self.core.reply::<Init>(request, Ok(()));
                } else if self.is_init_running() {
                    self.core.life.join_init(request.clone());
                } else {
                    self.run_init_handlers(envelope);
                };
            }
            let text = format!("this node is already called {}", identity.node_id);
            return self
                .core
                .reply_with_error(request, &Error::precondition_failed(text));
        }
        if let Err(error) = self.take_role(&init) {
            return self.core.reply_with_error(&self.context.request, &error);
        }
        let request = &self.context.request;
        let make = &mut self.make;
        let state = match self.core.catch(|| make(&init)) {
            Ok(state) => state,
            Err(report) => {
                self.core
                    .log
                    .error(format_args!("creating the state {report}"));
                let error = Error::crash("the node could not create its state");
                return self.core.reply_with_error(request, &error);
            }
        };
        let known = self.names.take_if(|names| **names == *init.node_ids);
        let node_ids = known.unwrap_or_else(|| init.node_ids.into());
        let identity = Identity::new(init.node_id, node_ids);
        self.core.life.start(identity, self.registry.inits.len());
        self.core.outbox.note_init(self.core.now());
        self.core.log.add(Level::Info, || {
            format!("node {} starts", self.core.life.node_id())
        });
        self.start_fixed_periods();
        self.states = self.registry.split(state);
        self.run_init_handlers(envelope);
    }

    /// Returns whether an `init` handler still waits.
    fn is_init_running(&self) -> bool {
        let task = self.core.life.init_task();
        task.is_some_and(|task| self.core.tasks.has(task))
    }

    /// Runs the `init` handlers that have not succeeded yet, until one fails or waits. Replies to
    /// `init` if the node has no such handler.
    fn run_init_handlers(&mut self, envelope: &Envelope<'_>) {
        let inits = &self.registry.inits;
        let life = &self.core.life;
        if inits.is_empty() {
            self.core.reply::<Init>(&self.context.request, Ok(()));
            return self.after_init();
        }
        envelope.line.clone_into(&mut self.init_line);
        loop {
            let init = &inits[life.current_init()];
            self.context.enter(init.scope);
            let context = &self.context;
            self.run_step(init.function, Some(&context.request), || {
                let state = &*self.states[init.scope];
                init.function.call(context, state, &envelope.body);
            });
            if !life.take_next_init_due() {
                return self.after_init();
            }
        }
    }

    /// Continues after an `init` handler that waited has returned.
    pub(super) fn continue_init(&mut self) {
        let line = std::mem::take(&mut self.init_line);
        if self.core.life.take_next_init_due()
            && let Ok(envelope) = read::read(line.as_bytes())
        {
            self.dispatch(&envelope);
        }
        self.after_init();
    }

    /// Runs the `on_change` functions and starts the computed periods, if the node is ready.
    ///
    /// The functions get a step of their own. Otherwise, their panic would undo the writes of an
    /// `init` handler that never runs again.
    fn after_init(&mut self) {
        if self.registry.has_reactions() && !self.is_over() {
            self.run_step(&"an `on_change` function after `init`", None, || {
                self.registry.react(&self.context, &self.states);
            });
        }
        self.note_step(|| Some(self.registry.inits.last()?.function.origin()));
        self.start_computed_periods();
    }
}
