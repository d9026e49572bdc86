//! The state of a node apart from that of its handlers: output, RPCs, timers, tasks, storage.
//!
//! [`Context`](crate::Context) gives handlers parts of it, and [`Node`](crate::Node) drives it.
//! Nothing here does I/O or reads a clock.

mod claims;
mod contents;
mod fatal;
mod held;
mod identity;
mod life;
mod origin;
mod output;
mod records;
mod replaced;
mod request;
mod rpcs;
mod scopes;
mod service_keys;
mod storage;
mod tasks;
mod timers;
mod unsealed;

use std::borrow::Cow;
use std::cell::{Cell, OnceCell, Ref, RefCell};
use std::fmt::Display;
use std::rc::Rc;
use std::time::Duration;

use serde::Serialize;

pub(crate) use self::claims::{Access, Claims, Clash, NameKind};
use self::contents::Before;
pub use self::contents::{Contents, Write};
pub(crate) use self::fatal::Fatal;
use self::held::{HeldMessages, MAX_HELD_BYTES};
pub(crate) use self::identity::Identity;
use self::life::Life;
pub(crate) use self::origin::{Origin, OriginKind};
pub use self::output::{Action, Batch, Outgoing, Output, Writes};
use self::records::Records;
pub(crate) use self::records::Warning;
pub(crate) use self::request::RequestHeader;
use self::rpcs::Rpcs;
pub(crate) use self::scopes::{Actor, Scope, Scopes, WHOLE};
use self::service_keys::ServiceKeys;
pub(crate) use self::storage::Storage;
pub(crate) use self::tasks::{Task, Tasks};
pub(crate) use self::timers::{ReleasedTimers, TimerAction, TimerKey, Timers};
pub(crate) use self::unsealed::FunctionLines;
use crate::hooks::{Hooks, TraceEvent};
use crate::log::{Level, Record, UnhandledError, self_waking};
use crate::message::floats::FloatCheck;
use crate::message::write::{self, Header, Src};
use crate::message::{Error, Message, tag};
use crate::panic;
use crate::rng::Rng;

/// The limit of handlers that wait. The node refuses further requests with error 11, so that a
/// flood of requests cannot take all memory.
pub(crate) const MAX_WAITING: usize = 65_536;

/// The limit of the requests that waiting handlers handle, in bytes. The node refuses further
/// requests with error 11.
pub(crate) const MAX_WAITING_BYTES: usize = 64 * 1024 * 1024;

/// The state of a node apart from that of its handlers.
pub(crate) struct Core {
    pub(crate) identity: OnceCell<Identity>,
    /// The name by which other nodes address this one, before `init` gives it.
    pub(crate) called: OnceCell<String>,
    pub(crate) now: Cell<Duration>,
    pub(crate) rng: Rng,
    pub(crate) output: RefCell<Output>,
    /// The longest line that reaches a peer, in bytes, if the driver knows a limit.
    pub(crate) max_line: Cell<Option<usize>>,
    /// Whether the node holds messages until their receivers can take them.
    pub(crate) holds: Cell<bool>,
    held: RefCell<HeldMessages>,
    /// Whether `init_ok` says that the node would hold messages.
    pub(crate) tells_that_it_holds: Cell<bool>,
    pub(crate) life: Life,
    pub(crate) scopes: Rc<Scopes>,
    pub(crate) claims: RefCell<Claims>,
    pub(crate) service_keys: RefCell<ServiceKeys>,
    /// Set if a panic in the current step ends the node.
    pub(crate) fatal: Cell<Option<Fatal>>,
    pub(crate) storage: RefCell<Storage>,
    /// What the writes of the current step replaced, in order.
    undo: RefCell<Vec<(Box<str>, Before)>>,
    /// Whether a step is in progress; never in unit tests.
    in_step: Cell<bool>,
    /// Whether a handler used the disk of a node that has none.
    pub(crate) lacks_disk: Cell<bool>,
    pub(crate) log_level: Cell<Level>,
    records: Records,
    pub(crate) rpcs: Rpcs,
    pub(crate) timers: Timers,
    pub(crate) tasks: Tasks,
    pub(crate) hooks: Hooks,
}

impl Core {
    pub(crate) fn new(seed: u64, scopes: Rc<Scopes>) -> Rc<Self> {
        let core = Rc::new(Self {
            identity: OnceCell::new(),
            called: OnceCell::new(),
            now: Cell::default(),
            rng: Rng::seeded(seed),
            output: RefCell::default(),
            max_line: Cell::default(),
            holds: Cell::default(),
            held: RefCell::default(),
            tells_that_it_holds: Cell::default(),
            life: Life::default(),
            scopes,
            claims: RefCell::default(),
            service_keys: RefCell::default(),
            fatal: Cell::default(),
            storage: RefCell::default(),
            undo: RefCell::default(),
            in_step: Cell::default(),
            lacks_disk: Cell::default(),
            log_level: Cell::default(),
            records: Records::default(),
            rpcs: Rpcs::default(),
            timers: Timers::default(),
            tasks: Tasks::default(),
            hooks: Hooks::default(),
        });
        core.reseed(seed);
        core
    }

    pub(crate) fn reseed(&self, seed: u64) {
        self.rng.reseed(seed);
        // The message numbers of each start begin elsewhere, so that a node does not take late
        // replies to its previous incarnation for its own.
        self.rpcs.set_next_msg_id(1 + self.rng.below(1 << 32));
    }

    pub(crate) fn node_id(&self) -> &str {
        match self.identity.get() {
            Some(identity) => &identity.node_id,
            None => self.called.get().map_or("", String::as_str),
        }
    }

    pub(crate) fn log<T: Display>(&self, level: Level, text: impl FnOnce() -> T) {
        if level <= self.log_level.get() {
            self.records.push(Record::new(level, text()));
        }
    }

    /// Logs a warning, unless messages of this type have caused it before.
    pub(crate) fn warn_once(&self, warning: Warning, kind: &str, text: impl FnOnce() -> String) {
        if self
            .records
            .warned
            .borrow_mut()
            .insert((warning, kind.to_owned()))
        {
            self.log(Level::Warn, text);
        }
    }

    /// Warns if a float in a message has become `null`. The message's type is the concatenation of `kind`.
    pub(crate) fn warn_of_float(&self, lost: Option<f64>, kind: [&str; 2]) {
        let Some(number) = lost else { return };
        let kind = kind.concat();
        self.warn_once(Warning::LostFloat, &kind, || {
            format!(
                "the message `{kind}` has `null` in place of the number {number}, which JSON cannot hold; \
                 send a finite number, an `Option`, or the number's `to_bits()`"
            )
        });
    }

    /// Logs the text of a handler at any level but `off`.
    pub(crate) fn say(&self, text: &dyn Display) {
        if self.log_level.get() > Level::Off {
            self.records.push(Record {
                is_from_handler: true,
                ..Record::new(Level::Info, text)
            });
        }
    }

    /// Logs an error of the function that runs for `request`, at any level but `off`.
    pub(crate) fn log_unhandled(
        &self,
        request: &RequestHeader,
        sender: Option<&str>,
        error: &Error,
    ) {
        if self.log_level.get() == Level::Off {
            return;
        }
        let unhandled = UnhandledError {
            code: error.code(),
            function: request.function.get().map(ToString::to_string),
            sender: sender.map(str::to_owned),
            text: error.text().replace(char::is_control, " "),
        };
        let mut record = Record::new(Level::Warn, &unhandled);
        record.unhandled = Some(Box::new(unhandled));
        self.records.push(record);
    }

    /// Runs code of the user, like [`panic::catch`]. Logs the panics that the code caught itself at any level
    /// but `off`, because the hook of the runtime keeps Rust from printing them.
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
            if self.log_level.get() > Level::Off {
                self.records.push(record);
            }
        }
    }

    /// Puts back a task that still waits. If it keeps waking itself, warns at any level but `off`.
    pub(crate) fn park(&self, running: tasks::RunningTask) {
        if self.tasks.note_self_waking(&running) && self.log_level.get() > Level::Off {
            self.records
                .push(self_waking::record(&running.task.origin.to_string()));
        }
        self.tasks.park(running);
    }

    pub(crate) fn take_log(&self) -> Vec<Record> {
        self.records.take()
    }

    // Sending.

    /// Returns the `type` with which a scope sends a message. Only nodes know its prefix, so services
    /// and clients get the type unchanged.
    #[inline]
    pub(crate) fn wire_type(
        &self,
        scope: usize,
        dest: &str,
        kind: &'static str,
    ) -> Cow<'static, str> {
        let prefix = self.scopes.prefix(scope);
        if prefix.is_empty()
            || !self
                .identity
                .get()
                .is_some_and(|me| me.is_node(dest) || me.node_id == dest)
        {
            return Cow::Borrowed(kind);
        }
        Cow::Owned([prefix, kind].concat())
    }

    /// Appends a message to the output.
    pub(crate) fn send(
        &self,
        request: &RequestHeader,
        dest: &str,
        kind: &str,
        message: &(impl Message + Serialize),
        msg_id: Option<u64>,
    ) -> serde_json::Result<()> {
        let check_tag = &|| tag::check(message, kind);
        let header = Header::Message {
            kind,
            msg_id,
            check_tag,
            on_replace: &|own| self.warn_of_replaced(own, request, kind, msg_id),
        };
        self.write(dest, [kind, ""], header, None, message)
    }

    /// Delivers a message to the node itself after `delay`.
    pub(crate) fn send_later(
        &self,
        request: &RequestHeader,
        delay: Duration,
        kind: &str,
        message: &(impl Message + Serialize),
    ) -> serde_json::Result<TimerKey> {
        let check_tag = &|| tag::check(message, kind);
        let header = Header::Message {
            kind,
            msg_id: None,
            check_tag,
            on_replace: &|own| self.warn_of_replaced(own, request, kind, None),
        };
        let me = self.node_id();
        let mut line = Vec::new();
        let floats = FloatCheck::default();
        write::message(
            &mut line,
            &Src::new(me),
            me,
            header,
            None,
            &floats.wrap(message),
        )?;
        self.warn_of_float(floats.lost(), [kind, ""]);
        let due = self.now.get().saturating_add(delay);
        Ok(self.timers.set(due, TimerAction::Handle(line)))
    }

    /// Appends a message to the output, or nothing if it cannot be serialized. Its type is the
    /// concatenation of `kind`.
    pub(crate) fn write<T: Serialize>(
        &self,
        dest: &str,
        kind: [&str; 2],
        header: Header<'_>,
        only: Option<&'static str>,
        fields: &T,
    ) -> serde_json::Result<()> {
        let src = match self.identity.get() {
            Some(identity) => &identity.src,
            None => &Src::new(self.node_id()),
        };
        let waits = self.holds.get() && matches!(header, Header::Message { .. });
        let floats = FloatCheck::default();
        let fields = &floats.wrap(fields);
        let write = |lines: &mut Vec<u8>| write::message(lines, src, dest, header, only, fields);
        if waits {
            self.hold_or_send(dest, |output| output.message(dest, kind, write))?;
        } else {
            self.output.borrow_mut().message(dest, kind, write)?;
            self.hooks.trace(|| TraceEvent::Sent);
        }
        self.warn_of_float(floats.lost(), kind);
        Ok(())
    }

    // Steps.

    /// Begins a step: one call of a function, or one poll of a task. All writes of a step become durable together.
    pub(crate) fn begin_step(&self) {
        self.output.borrow_mut().begin_step();
        self.in_step.set(true);
        self.fatal.set(None);
        if self.holds.get() {
            self.held.borrow_mut().begin_step();
        }
        let mut undo = self.undo.borrow_mut();
        if !undo.is_empty() {
            undo.clear();
        }
        drop(undo);
        self.timers.begin_step();
        self.tasks.begin_step();
        self.hooks
            .trace(|| TraceEvent::Step(self.tasks.spawned() as usize));
    }

    /// Undoes what the step, which has panicked, did outside of the state: its tasks, messages and
    /// writes.
    pub(crate) fn undo_step(&self) {
        // Destructors may send messages, so the tasks come first.
        if let Err(report) = self.catch(|| drop(self.tasks.abort_step())) {
            self.log(Level::Error, || format!("a destructor {report}"));
        }
        self.hooks.trace(|| TraceEvent::Undone);
        self.timers.abort_step();
        self.output.borrow_mut().abort_step();
        self.held.borrow_mut().abort_step();
        self.life.undone.borrow_mut().clear();
        if let Some(contents) = self.storage.borrow_mut().contents_mut() {
            for (name, before) in self.undo.borrow_mut().drain(..).rev() {
                contents.restore(&name, before);
                self.life.undone.borrow_mut().push(name.to_string());
            }
        }
        if self.life.ends_on_panic.get() {
            self.life.is_over.set(true);
        }
    }

    /// Ends the node if it cannot continue after the undone step.
    pub(crate) fn end_if_fatal(&self) {
        if let Some(fatal) = self.fatal.take() {
            self.life.is_over.set(true);
            self.log(Level::Warn, || fatal.explain(&self.scopes));
        }
    }

    // The disk.

    #[track_caller]
    pub(crate) fn ask_for_disk(&self) {
        if matches!(*self.storage.borrow(), Storage::Missing) {
            self.lacks_disk.set(true);
            panic!("the node has no disk");
        }
    }

    /// Returns the contents of the disk. The caller has checked that the node has one.
    pub(crate) fn disk_contents(&self) -> Ref<'_, Contents> {
        let disk = self.storage.borrow();
        Ref::map(disk, |disk| disk.contents().expect("the node has a disk"))
    }

    pub(crate) fn write_to_disk(&self, write: &Write<'_>) {
        let disk = &mut *self.storage.borrow_mut();
        if let Storage::Durable(_) = disk {
            self.output.borrow_mut().write(write);
        }
        let Some(contents) = disk.contents_mut() else {
            return;
        };
        let before = contents.change(write);
        if self.in_step.get() {
            let (Write::Put { key: name, .. }
            | Write::Remove { key: name }
            | Write::Append { log: name, .. }
            | Write::Cut { log: name, .. }) = write;
            self.undo.borrow_mut().push(((*name).into(), before));
        }
    }

    // Rpcs and timers.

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
        self.hooks.trace(|| TraceEvent::Called(msg_id));
        let deadline = self.now.get().saturating_add(timeout);
        self.rpcs.add(dest, deadline, &self.timers);
        Ok(msg_id)
    }

    /// Does what a timer is for, unless that runs a handler.
    pub(crate) fn fire(&self, action: TimerAction) {
        match action {
            TimerAction::FailRpc(msg_id) => self.rpcs.time_out(msg_id, &self.timers),
            TimerAction::Wake(waker) => waker.wake(),
            TimerAction::ReleaseServices => self.release_services(),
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

    // Messages that wait for their receivers.

    /// Notes that `init` came for the first time.
    pub(crate) fn mark_init_received(&self) {
        self.held.borrow_mut().init = self.now.get();
    }

    /// Adds a message through `write`: to the output, or to the messages that the node holds.
    fn hold_or_send<E>(
        &self,
        dest: &str,
        write: impl FnOnce(&mut Output) -> Result<(), E>,
    ) -> Result<(), E> {
        let held = &mut *self.held.borrow_mut();
        let identity = self.identity.get();
        let queue = identity.and_then(|me| held.queue(dest, me, self.now.get(), &self.timers));
        let Some(queue) = queue else {
            return write(&mut self.output.borrow_mut());
        };
        if queue.len() > MAX_HELD_BYTES {
            queue.clear();
            self.log(Level::Warn, || {
                format!(
                    "dropped {MAX_HELD_BYTES} bytes of messages to {dest} and others: no message \
                     but `init` has come yet, so they may not be there"
                )
            });
        }
        write(queue)
    }

    fn release_services(&self) {
        let requests = self.held.borrow_mut().take_to_services();
        self.output.borrow_mut().push_messages(requests.batch());
    }

    /// Sends all messages that the node holds, and holds none from now on.
    pub(crate) fn release(&self) {
        if self.holds.replace(false) {
            self.release_services();
            let messages = self.held.borrow_mut().take_to_nodes();
            self.output.borrow_mut().push_messages(messages.batch());
        }
    }

    // The life of the node.

    /// Whether the `init` handler still waits.
    pub(crate) fn is_init_running(&self) -> bool {
        let task = self.life.init_task.get();
        task.is_some_and(|task| self.tasks.has(task))
    }

    /// Lets the node handle requests, and the messages to itself that were due before.
    pub(crate) fn become_ready(&self) {
        self.life.is_ready.set(true);
        self.timers.resume();
        if let Some(contents) = self.storage.borrow().contents() {
            let warnings = self.claims.borrow_mut().end_init(&self.scopes, contents);
            for warning in warnings {
                self.log(Level::Warn, || warning);
            }
        }
    }

    /// Fails all RPCs, because the input has ended.
    pub(crate) fn end(&self) {
        self.rpcs.end(&self.timers);
    }
}
