//! The state of a node apart from that of its handlers: output, RPCs, timers, tasks, storage.
//!
//! [`Context`](crate::Context) gives handlers parts of it, and [`Node`](crate::Node) drives it.
//! Nothing here does I/O or reads a clock.

mod claims;
mod contents;
mod held;
mod identity;
mod life;
mod log;
mod origin;
mod outbox;
mod output;
mod request;
mod rpcs;
mod scopes;
mod service_keys;
mod storage;
mod tasks;
mod timers;

use std::cell::{Cell, RefCell};
use std::fmt::Display;
use std::rc::Rc;
use std::time::Duration;

use serde::Serialize;

use self::claims::Lost;
pub(crate) use self::claims::{Access, Clash, NameKind};
pub use self::contents::{Contents, Write};
pub(crate) use self::identity::Identity;
use self::life::Life;
pub(crate) use self::log::Log;
pub(crate) use self::origin::{Annotated, Origin, OriginKind};
use self::outbox::Outbox;
pub use self::output::{Action, Batch, Outgoing, Output, Writes};
pub(crate) use self::request::RequestHeader;
use self::rpcs::Rpcs;
pub(crate) use self::scopes::{Actor, Scope, Scopes, WHOLE};
use self::service_keys::ServiceKeys;
use self::storage::Storage;
pub(crate) use self::tasks::{MAX_WAITING, RunningTask, Task, Tasks};
pub(crate) use self::timers::{ReleasedTimers, TimerAction, TimerKey, Timers};
use crate::hooks::Hooks;
use crate::log::self_waking;
use crate::message::{Error, Message};
use crate::panic;
use crate::rng::{RandomStream, Rng};

/// The state of a node apart from that of its handlers.
///
/// Each open field is a part that keeps its own fields private, and states its invariant. The methods of `Core` do
/// what involves several parts.
pub(crate) struct Core {
    pub(crate) life: Life,
    pub(crate) outbox: Outbox,
    pub(crate) storage: Storage,
    pub(crate) rpcs: Rpcs,
    pub(crate) timers: Timers,
    pub(crate) tasks: Tasks,
    pub(crate) log: Log,
    pub(crate) hooks: Hooks,
    /// Never goes back.
    now: Cell<Duration>,
    random: RandomStream,
    scopes: Rc<Scopes>,
    service_keys: RefCell<ServiceKeys>,
}

impl Core {
    pub(crate) fn new(seed: u64, scopes: Rc<Scopes>) -> Rc<Self> {
        let core = Rc::new(Self {
            life: Life::default(),
            outbox: Outbox::default(),
            storage: Storage::default(),
            rpcs: Rpcs::default(),
            timers: Timers::default(),
            tasks: Tasks::default(),
            log: Log::default(),
            hooks: Hooks::default(),
            now: Cell::default(),
            random: RandomStream::new(Rng::seeded(seed)),
            scopes,
            service_keys: RefCell::default(),
        });
        core.reseed(seed);
        core
    }

    pub(crate) fn reseed(&self, seed: u64) {
        let rng = self.random.current();
        rng.reseed(seed);
        // The message numbers of each start begin elsewhere, so that a node does not take late
        // replies to its previous incarnation for its own.
        self.rpcs.set_next_msg_id(1 + rng.below(1 << 32));
    }

    pub(crate) fn draw_by_time(&self) {
        self.random.draw_by_time();
    }

    pub(crate) fn rng(&self) -> &Rng {
        self.random.at(self.now())
    }

    pub(crate) fn scopes(&self) -> &Scopes {
        &self.scopes
    }

    /// Replaces the scopes, when `init` has chosen the role of the node.
    pub(crate) fn set_scopes(&mut self, scopes: Rc<Scopes>) {
        self.scopes = scopes;
    }

    pub(crate) fn now(&self) -> Duration {
        self.now.get()
    }

    /// Sets the time, unless that would turn it back.
    pub(crate) fn advance(&self, now: Duration) {
        self.now.set(self.now().max(now));
    }

    /// Lets the node handle requests, and the messages to itself that were due before.
    pub(crate) fn become_ready(&self) {
        self.life.become_ready();
        self.timers.resume();
    }

    /// Fails at the end of `init` if a part started empty beside its data.
    pub(crate) fn check_prefixes(&self) -> Result<(), Error> {
        let contents = self.storage.contents();
        let lost =
            contents.and_then(|contents| self.storage.claims().lost_data(&self.scopes, &contents));
        let Some(Lost { text, defaults }) = lost else {
            return Ok(());
        };
        // They would hide the old data from the next start.
        for (kind, name) in &defaults {
            self.write_to_disk(&match kind {
                NameKind::Key => Write::Remove { key: name },
                NameKind::Log => Write::Cut {
                    log: name,
                    keep: 0..0,
                },
            });
        }
        self.log.error(&text);
        Err(Error::crash(text))
    }

    // Steps.

    /// Begins a step: one call of a function, or one poll of a task. All writes of a step become durable together.
    pub(crate) fn begin_step(&self) {
        self.life.begin_step();
        self.outbox.begin_step();
        self.storage.begin_step();
        self.timers.begin_step();
        self.tasks.begin_step();
        self.hooks.begin_step();
    }

    /// Runs code of the user, like [`panic::catch`]. Logs the panics that the code caught itself at any
    /// level, because the hook of the runtime keeps Rust from printing them.
    pub(crate) fn catch<R>(&self, code: impl FnOnce() -> R) -> Result<R, String> {
        let result = panic::catch(code);
        if panic::has_caught() {
            self.log_caught_panics();
        }
        result
    }

    #[cold]
    fn log_caught_panics(&self) {
        for record in panic::take_caught() {
            self.log.push(record);
        }
    }

    /// Undoes what the step, which has panicked, did outside of the state: its tasks, messages and
    /// writes. Logs the panic, and ends the node if it cannot continue.
    pub(crate) fn undo_step(&self, what: &dyn Display, report: &str) {
        // Destructors may send messages, so the tasks come first.
        if let Err(report) = self.catch(|| drop(self.tasks.abort_step())) {
            self.log.error(format_args!("a destructor {report}"));
        }
        self.hooks.abort_step();
        self.timers.abort_step();
        self.outbox.abort_step();
        self.storage.abort_step();

        self.log.error(format_args!("{what} {report}"));
        if let Some(call) = self.life.abort_step() {
            let (file, line) = (call.file(), call.line());
            self.log.warn(format_args!(
                "the panic ends the node, as `end_if_step_panics` at {file}:{line} demands"
            ));
        }
    }

    /// Puts back a task that still waits. If it keeps waking itself, warns at any level.
    pub(crate) fn park(&self, running: RunningTask) {
        if self.tasks.note_self_waking(&running) {
            let origin = running.task.origin;
            self.log.push(self_waking::record(&origin.to_string()));
        }
        self.tasks.park(running);
    }

    // RPCs and timers.

    /// Sends a request and returns its `msg_id`.
    pub(crate) fn call(
        &self,
        request: &RequestHeader,
        dest: &str,
        kind: &str,
        message: &(impl Message + Serialize),
        timeout: Duration,
    ) -> serde_json::Result<u64> {
        let msg_id = self.rpcs.next_msg_id();
        self.send(request, dest, kind, message, Some(msg_id))?;
        self.hooks.note_call(msg_id);
        let deadline = self.now.get().saturating_add(timeout);
        self.rpcs.add(dest, deadline, &self.timers);
        Ok(msg_id)
    }

    /// Does what a timer is for, unless that runs a handler.
    pub(crate) fn fire(&self, action: TimerAction) {
        match action {
            TimerAction::FailRpc(msg_id) => self.rpcs.time_out(msg_id, &self.timers),
            TimerAction::Wake(waker) => waker.wake(),
            TimerAction::ReleaseServices => self.outbox.release_services(),
            TimerAction::RunEvery(_) | TimerAction::Handle(_) => {}
        }
    }

    /// Returns when the node has something to do without input.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        if self.tasks.can_go_on() {
            return Some(self.now.get());
        }
        self.timers.next_deadline()
    }
}
