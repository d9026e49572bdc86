//! Handles `init`: creates the state, and runs the `init` handlers of the state and its parts.

use super::Node;
use crate::core::Identity;
use crate::log::Level;
use crate::message::decode::decode;
use crate::message::read::{self, Envelope};
use crate::message::{Error, Init};

impl<S: 'static> Node<S> {
    pub(crate) fn init(&mut self, envelope: &Envelope<'_>) {
        let accepted = decode(&envelope.body).and_then(|init| self.start_once(init));

        // The network may deliver `init` twice, and each request gets a reply.
        let request = &self.context.request;
        if let Err(error) = accepted {
            self.core.reply_with_error(request, &error);
        } else if self.core.life.is_ready() {
            self.core.reply::<Init>(request, Ok(()));
        } else if self.is_init_running() {
            self.core.life.join_init(request.clone());
        } else {
            self.run_init_handlers(envelope);
        }
    }

    /// Gives the node its role, state and identity, unless an earlier `init` with the same name has done so.
    fn start_once(&mut self, init: Init) -> Result<(), Error> {
        if let Some(Identity { node_id, .. }) = self.core.life.identity() {
            if *node_id != init.node_id {
                let text = format!("this node is already called {node_id}");
                return Err(Error::precondition_failed(text));
            }
            return Ok(());
        }

        self.take_role(&init)?;
        let core = &self.core;
        let state = core.catch(|| (self.make)(&init)).map_err(|report| {
            core.log.error(format_args!("creating the state {report}"));
            Error::crash("the node could not create its state")
        })?;

        let known = self.names.take_if(|names| **names == *init.node_ids);
        let node_ids = known.unwrap_or_else(|| init.node_ids.into());
        core.log
            .add(Level::Info, || format!("node {} starts", init.node_id));
        let identity = Identity::new(init.node_id, node_ids);
        core.life.start(identity, self.registry.inits.len());
        core.outbox.note_init(core.now());

        self.start_fixed_periods();
        self.states = self.registry.split(state);
        Ok(())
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
                let state = init.state(&self.states);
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
