//! A node without I/O: lines and the time go in, messages and the next deadline come out.
//!
//! The path of each line, from [`Node::receive`] to its reply, is in [`dispatch`](crate::dispatch).

mod due;
mod init;
mod periodic;
pub(crate) mod program;
mod role;
mod step;

pub(crate) use self::due::DueTimers;
pub(crate) use self::role::Role;

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::rc::Rc;
use std::task::Waker;
use std::time::Duration;

use self::periodic::Schedule;
use self::role::ChooseRole;
use crate::context::{Context, Shared};
use crate::core::{Contents, Core, Output};
use crate::log::{Level, Record, excerpt};
use crate::message::read::Room;
use crate::message::{Error, Init};
use crate::registry::{AnyShared, Part, Registry, StartError, StateType, Table};

/// The maximum number of polls of tasks between two lines, in addition to one for each due timer.
/// So tasks that wake each other forever cannot keep the node from its input.
pub(crate) const MAX_POLLS: usize = 1024;

/// The length after which [`Node::state_text`] truncates a state.
const MAX_STATE_BYTES: usize = 16 << 10;

/// The error of a driver that ends a node because it [is over](Node::is_over).
pub(crate) const OVER: &str = "exiting: a handler panicked and may have left the state \
                               inconsistent (required by its disk, `end_on_panic` or a `#[part]`)";

/// A node with the state type `S`, without I/O.
///
/// A driver passes lines and the time to the node, and does what the [`Output`] says. The node
/// reads no clock, so it is deterministic: the same calls give the same output.
/// [`run`](crate::run) drives a node with
/// standard input and output, and the simulator drives it in virtual time. This public API is
/// enough for a driver. The simulator also has private access, to check invariants within a turn, to
/// describe timers, and for the options and cases of a search.
///
/// A driver repeats these steps:
///
/// 1. Run a turn: [`begin`](Self::begin), [`receive`](Self::receive) for each new line, and
///    [`end`](Self::end).
/// 2. Perform the actions from [`take_output`](Self::take_output) in order, and show the records
///    from [`take_log`](Self::take_log).
/// 3. Wait for input, at most until the [`deadline`](Self::deadline).
///
/// A node is not `Send`: it stays on the thread that created it, with its state and its handlers.
/// Any thread may wake the futures of its handlers.
///
/// ```
/// use std::time::Instant;
/// use glomer_runtime::driver::Action;
/// use glomer_runtime::{Node, prelude::*};
///
/// #[derive(Default)]
/// struct Sum(u64);
///
/// #[handler("add", reply = "sum")]
/// fn add(sum: &mut Sum, amount: u64) -> u64 {
///     sum.0 += amount;
///     sum.0
/// }
///
/// let input = [
///     r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
///     r#"{"src":"c1","dest":"n1","body":{"type":"add","msg_id":2,"amount":5}}"#,
/// ];
/// let mut sent = Vec::new();
///
/// // A driver. Without input, it waits until `deadline` at most.
/// let mut node = Node::<Sum>::new(0).unwrap();
/// let started = Instant::now();
/// for line in input {
///     node.begin(started.elapsed());
///     node.receive(line.as_bytes());
///     node.end();
///     let output = node.take_output();
///     for action in output.actions() {
///         match action {
///             Action::Send(batch) => sent.extend(batch.messages().map(|message| (message.dest.to_owned(), message.line.to_owned()))),
///             unknown => panic!("this driver cannot do {unknown:?}"),
///         }
///     }
///     for record in node.take_log() {
///         eprintln!("{record}");
///     }
/// }
///
/// let (dest, line) = &sent[1];
/// assert_eq!(dest, "c1");
/// assert!(line.ends_with(br#""type":"add_ok","in_reply_to":2,"sum":5}}"#));
/// ```
pub struct Node<S: 'static> {
    pub(crate) registry: Registry,
    make: MakeState,
    /// Chooses the state type, if that depends on `init`.
    choose_role: Option<ChooseRole>,
    /// The whole state, and then its parts. Empty before `init`.
    pub(crate) states: Vec<Box<dyn AnyShared>>,
    /// The line of the last `init`, for the `init` handlers that have not run yet.
    init_line: String,
    state_type: PhantomData<fn(S) -> S>,
    /// The time of the current turn.
    turn: Duration,
    pub(crate) core: Rc<Core>,
    pub(crate) context: Context,
    /// The progress of each periodic function.
    schedules: Vec<Schedule>,
    lines: u64,
    pub(crate) room: Room,
    /// The shared names of all nodes, which the node uses if `init` has the same ones.
    names: Option<Rc<[String]>>,
}

type MakeState = Box<dyn FnMut(&Init) -> Box<dyn AnyShared>>;

/// A node with any state type. A driver that uses it is compiled once, and can run nodes of several
/// state types. [`Node::erased`] creates one.
pub type AnyNode = Node<AnyState>;

/// The state type of an [`AnyNode`], which stands for the real one.
#[derive(Debug)]
pub enum AnyState {}

impl AnyNode {
    /// Like [`with`](Self::with), but the type of the node does not name the state type.
    ///
    /// # Errors
    ///
    /// As [`with`](Self::with).
    pub fn erased<S: 'static>(
        seed: u64,
        make: impl FnMut(&Init) -> S + 'static,
    ) -> Result<Self, StartError> {
        Self::from_type(seed, StateType::of::<S>(), None, erase(make))
    }

    /// Like [`erased`](Self::erased), for a state type that may be generic.
    pub(crate) fn from_part<S: Part>(
        seed: u64,
        make: impl Fn(&Init) -> S + 'static,
    ) -> Result<Self, StartError> {
        Self::from_type(seed, StateType::of::<S>(), Some(S::TABLE), erase(make))
    }

    /// Passes the state to `look`, if the node has received `init`.
    ///
    /// # Panics
    ///
    /// If the state is [borrowed](Shared::with).
    #[doc(hidden)]
    pub fn any_state(&self, look: &mut dyn FnMut(&dyn Any)) {
        if let Some(state) = self.states.first() {
            state.look(look);
        }
    }
}

fn erase<S: 'static>(mut make: impl FnMut(&Init) -> S + 'static) -> MakeState {
    Box::new(move |init| Box::new(Shared::new(make(init))))
}

impl<S: 'static> fmt::Debug for Node<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node")
            .field("state", &self.registry.state.name)
            .field("node_id", &self.context.node_id())
            .field("lines", &self.lines)
            .finish_non_exhaustive()
    }
}

/// # Creating and configuring a node
impl<S: 'static> Node<S> {
    /// Creates a node that has not received `init` yet. Its random numbers depend only on `seed`.
    ///
    /// # Errors
    ///
    /// If no handler uses the state type `S`, or two handlers of `S` handle the same type of
    /// message.
    pub fn new(seed: u64) -> Result<Self, StartError>
    where
        S: Default,
    {
        Self::with(seed, |_| S::default())
    }

    /// Like [`new`](Self::new), but creates the state from the `init` message.
    ///
    /// # Errors
    ///
    /// If no handler uses the state type `S`, or two handlers of `S` handle the same type of
    /// message.
    pub fn with(seed: u64, make: impl FnMut(&Init) -> S + 'static) -> Result<Self, StartError> {
        Self::from_type(seed, StateType::of::<S>(), None, erase(make))
    }

    fn from_type(
        seed: u64,
        state: StateType,
        table: Option<Table>,
        make: MakeState,
    ) -> Result<Self, StartError> {
        let registry = Registry::collect(state, table)?;
        Ok(Self::from_registry(seed, registry, make))
    }

    fn from_registry(seed: u64, registry: Registry, make: MakeState) -> Self {
        let core = Core::new(seed, registry.scopes.clone());
        if let Some(warning) = registry.explain_generic() {
            core.log.warn(warning);
        }
        Self {
            schedules: registry.every.iter().map(Schedule::new).collect(),
            registry,
            make,
            choose_role: None,
            states: Vec::new(),
            init_line: String::new(),
            state_type: PhantomData,
            turn: Duration::ZERO,
            context: Context::new(core.clone()),
            core,
            lines: 0,
            room: Room::default(),
            names: None,
        }
    }

    /// Attaches a disk with these contents. Call this before the first line. From now on, the
    /// [output](Self::take_output) contains the node's writes, and the driver must make them
    /// durable.
    ///
    /// Without a disk, a handler that calls [`Context::disk`] panics. So a driver that does not
    /// support disks loses no data silently.
    pub fn set_disk(&mut self, contents: Contents) {
        self.core.storage.use_disk(contents);
    }

    /// Lets the node use memory as its disk. The data is lost when the node ends.
    pub fn use_memory_for_disk(&mut self) {
        self.core.storage.use_memory();
    }

    /// Tells the node the longest line that reaches its peers, in bytes.
    #[doc(hidden)]
    pub fn set_max_line(&mut self, bytes: usize) {
        self.core.outbox.set_max_line(bytes);
    }

    /// Sets the log level. Default: [`Level::Warn`].
    pub fn set_log_level(&mut self, level: Level) {
        self.core.log.set_level(level);
    }

    /// Sets the waker of the driver. The node calls it when another thread wakes one of the node's
    /// futures while the driver may be asleep. That is the case after a call of
    /// [`deadline`](Self::deadline). The deadline is then now. The node calls the waker once until
    /// the next call of `deadline`.
    pub fn set_waker(&mut self, waker: Waker) {
        self.core.tasks.set_waker(waker);
    }

    /// Seeds the random numbers again, for drivers that learn the seed from the input.
    pub fn reseed(&mut self, seed: u64) {
        self.core.reseed(seed);
    }

    /// Makes the node hold messages to other nodes until these can receive them.
    ///
    /// This is for drivers that do not know whether all nodes have started. Maelstrom registers its
    /// nodes one by one, and stops reading the output of a node that sends to an unregistered one.
    /// The node sends the held messages after the first message other than `init`, since no one
    /// sends such a message earlier, or after [`release`](Self::release).
    ///
    /// The node also holds requests to Maelstrom's services, for 200 ms after `init`. The first
    /// node does not, because Maelstrom starts the services before it.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::{Node, prelude::*};
    ///
    /// #[derive(Default)]
    /// struct Polite;
    ///
    /// #[handler("greet")]
    /// fn greet(_: &Polite) {}
    ///
    /// #[handler("init")]
    /// fn init(_: &Polite, cx: &Context) {
    ///     for peer in cx.peers() {
    ///         cx.send(peer, Greet {});
    ///     }
    /// }
    ///
    /// let mut node = Node::<Polite>::new(0).unwrap();
    /// node.hold_messages();
    /// let init = br#"{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#;
    /// node.begin(Duration::ZERO);
    /// node.receive(init);
    /// node.end();
    /// let kinds = |node: &mut Node<Polite>| -> Vec<String> {
    ///     node.take_output().messages().map(|message| message.kind.to_owned()).collect()
    /// };
    /// assert_eq!(kinds(&mut node), ["init_ok"]);
    ///
    /// node.release();
    /// assert_eq!(kinds(&mut node), ["greet"]);
    /// ```
    pub fn hold_messages(&mut self) {
        self.core.outbox.hold();
    }
}

/// # Passing input and time
impl<S: 'static> Node<S> {
    /// Begins a turn (one iteration of the event loop). The driver then passes the new lines to
    /// [`receive`](Self::receive), calls [`end`](Self::end), and takes the output.
    ///
    /// Every driver does the same steps in the same order, even after a pause:
    ///
    /// 1. Periodic functions and timers that are overdue run, and RPCs fail whose timeout has passed.
    /// 2. The node handles the lines. A reply at the moment of its timeout is in time.
    /// 3. Everything else runs that is due, such as handlers whose sleep is over.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::{Node, prelude::*};
    ///
    /// #[derive(Default)]
    /// struct Echo;
    ///
    /// #[handler("echo", reply = "echo", message = Call)]
    /// fn echo(_: &Echo, echo: String) -> String {
    ///     echo
    /// }
    ///
    /// let mut node = Node::<Echo>::new(0).unwrap();
    /// let lines = [
    ///     r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
    ///     r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":2,"echo":"hello"}}"#,
    /// ];
    /// node.begin(Duration::from_secs(5));
    /// for line in lines {
    ///     node.receive(line.as_bytes());
    /// }
    /// node.end();
    /// assert_eq!(node.take_output().messages().count(), 2);
    /// ```
    pub fn begin(&mut self, now: Duration) {
        self.turn = now;
    }

    /// Ends the current [turn](Self::begin), and runs everything that is due: periodic functions,
    /// sleeps, RPC timeouts, and tasks that can continue.
    ///
    /// This takes a bounded time, even if handlers and tasks cause new work without end. New work
    /// waits for the next turn, and the [deadline](Self::deadline) is then now.
    pub fn end(&mut self) {
        self.tick(self.turn);
    }

    /// Notes that the driver rejected a line, such as one that is too long. Logs the reason and the
    /// beginning of the line.
    pub fn refuse(&mut self, start: &[u8], why: impl fmt::Display) {
        let number = self.count_line();
        self.core.log.error(format_args!(
            "line {number} refused: {why}: {}",
            excerpt(start)
        ));
    }

    /// Returns the number of a new line of input, counted from 1.
    pub(crate) fn count_line(&mut self) -> u64 {
        self.lines += 1;
        self.lines
    }

    /// Makes the node send all [held messages](Self::hold_messages), and hold none from now on,
    /// because all nodes have started.
    pub fn release(&mut self) {
        self.core.outbox.release();
    }

    /// Ends the input. All pending RPCs fail. Requests whose handlers still wait after that get
    /// error 0, and their handlers are dropped.
    pub fn finish(&mut self, now: Duration) {
        if self.is_over() {
            return;
        }
        self.core.advance(now);
        self.core.outbox.release();
        self.core.rpcs.end(&self.core.timers);
        // Enough polls for every task to see the error and reply.
        let mut polls = MAX_POLLS + 4 * self.core.tasks.len();
        while polls > 0 && self.core.tasks.begin_round() {
            self.run_tasks(&mut polls);
            if self.is_over() {
                return;
            }
        }
        for task in self.core.tasks.take_all() {
            if let Some(request) = &task.request {
                let error = Error::timeout("the input ended before the handler got its replies");
                self.core.reply_with_error(request, &error);
            }
        }
        let error = Error::timeout("the input ended before the node was ready");
        self.core.init_ended(Some(error));
    }

    /// Like [`receive`](Self::receive), with an explicit time.
    #[doc(hidden)]
    pub fn handle(&mut self, now: Duration, line: &[u8]) {
        let turn = std::mem::replace(&mut self.turn, now);
        self.receive(line);
        self.turn = turn;
    }

    /// Like [`end`](Self::end), with an explicit time.
    #[doc(hidden)]
    pub fn tick(&mut self, now: Duration) {
        if let Some(due) = self.due_timers(now) {
            self.run_timers(due);
        }
    }
}

/// # Polling after a turn
impl<S: 'static> Node<S> {
    /// Takes the actions that the driver must do, such as sending messages.
    #[must_use = "dropping the output loses messages and writes"]
    pub fn take_output(&mut self) -> Output {
        let mut output = Output::default();
        self.swap_output(&mut output);
        output
    }

    /// Like [`take_output`](Self::take_output), but reuses the memory of `output`, whose old
    /// contents it drops.
    #[doc(hidden)]
    pub fn swap_output(&mut self, output: &mut Output) {
        self.core.outbox.swap(output);
    }

    /// Returns the length of the waiting output, in bytes. A driver that passes many lines at once
    /// should check it from time to time.
    pub fn output_len(&self) -> usize {
        self.core.outbox.output().len()
    }

    /// Takes the new log records. The node keeps up to 4 MiB of them, and drops the oldest beyond
    /// that, apart from the first 10,000 errors.
    pub fn take_log(&mut self) -> Vec<Record> {
        self.core.log.take()
    }

    /// Returns when to run the next [turn](Self::begin) if no input comes.
    ///
    /// Another thread may cause an earlier deadline; see [`set_waker`](Self::set_waker).
    pub fn deadline(&self) -> Option<Duration> {
        if self.is_over() {
            None
        } else {
            self.core.deadline()
        }
    }

    /// Returns whether the node has ended itself: a handler panicked after a call of [`Context::disk`],
    /// [`Context::end_on_panic`] or [`Context::end_if_step_panics`]. The driver
    /// does what the output says, and ends the node.
    pub fn is_over(&self) -> bool {
        self.core.life.is_over()
    }

    /// Returns whether a handler used the disk of a node that has none. The driver should then stop
    /// the node with an error.
    pub fn lacks_disk(&self) -> bool {
        self.core.storage.was_missed()
    }
}

/// # Inspecting a node
impl<S: 'static> Node<S> {
    /// Passes the state to `look`. Returns `None` before `init`.
    ///
    /// # Panics
    ///
    /// If the state is [borrowed](Shared::with).
    pub fn state<R>(&self, look: impl FnOnce(&S) -> R) -> Option<R> {
        let state: &dyn Any = &**self.states.first()?;
        Some(state.downcast_ref::<Shared<S>>()?.read(look))
    }

    /// Returns the state as text. Returns `None` before `init`, and if the state type is neither
    /// `Debug` nor `Serialize`.
    ///
    /// The text is that of `Debug` on one line, or else JSON. It ends with `…` after 16 KiB.
    ///
    /// ```
    /// use std::time::Duration;
    /// use glomer_runtime::{Node, prelude::*};
    ///
    /// #[derive(Debug, Default)]
    /// struct Counter {
    ///     total: u64,
    /// }
    ///
    /// #[handler("count")]
    /// fn count(counter: &mut Counter, by: u64) {
    ///     counter.total += by;
    /// }
    ///
    /// let mut node = Node::<Counter>::new(0).unwrap();
    /// assert_eq!(node.state_text(), None);
    /// node.begin(Duration::ZERO);
    /// for line in [
    ///     r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
    ///     r#"{"src":"c1","dest":"n1","body":{"type":"count","msg_id":2,"by":5}}"#,
    /// ] {
    ///     node.receive(line.as_bytes());
    /// }
    /// node.end();
    /// assert_eq!(node.state_text().unwrap(), "Counter { total: 5 }");
    /// ```
    ///
    /// # Panics
    ///
    /// If the state is [borrowed](Shared::with).
    pub fn state_text(&self) -> Option<String> {
        let shown = self.registry.show(&**self.states.first()?, MAX_STATE_BYTES);
        Some(shown?.text)
    }

    /// Passes the contents of the disk to `look`, including writes that are still in the output.
    /// Returns `None` if the node has no disk.
    pub fn disk<R>(&self, look: impl FnOnce(&Contents) -> R) -> Option<R> {
        self.core.storage.contents().as_deref().map(look)
    }

    /// Returns whether only periodic functions are pending: no handler waits, and no
    /// [`after`](Context::after) is pending.
    pub fn is_idle(&self) -> bool {
        // After `init`, each periodic function has one timer.
        self.core.tasks.len() == 0 && self.core.timers.len() <= self.registry.every.len()
    }
}

// Plumbing for Glomer's drivers.
impl<S: 'static> Node<S> {
    /// Warns of every function in this program that uses another state type. Leaves out nodes that the
    /// program has in other modules.
    ///
    /// This is for drivers that run the only node of a process. Tests may run nodes of several
    /// state types.
    #[doc(hidden)]
    pub fn warn_of_other_states(&self) {
        // Other state types are other roles.
        if self.choose_role.is_some() {
            return;
        }
        let strays = self.registry.strays();
        for other in strays.filter(|other| !other.is_stateless()) {
            self.core.log.warn(format_args!(
                "{other}, but this node has the state type `{}`",
                self.registry.state.name
            ));
        }
    }

    pub(crate) fn state_type(&self) -> StateType {
        self.registry.state
    }

    /// Returns whether the waiting output has writes.
    pub(crate) fn has_writes(&self) -> bool {
        self.core.outbox.output().has_writes()
    }

    /// Makes the node add `"holds_messages": true` to its reply to `init`. This says that it would
    /// [hold messages](Self::hold_messages) where necessary, so `glomer test` does not warn of
    /// early messages.
    #[doc(hidden)]
    pub fn tell_that_it_holds(&mut self) {
        self.core.outbox.tell_that_it_holds();
    }

    /// Lets the node share the names of all nodes instead of copying them, if `init` has the same
    /// names. Thousands of nodes in one process would otherwise store millions of names.
    #[doc(hidden)]
    pub fn share_names(&mut self, names: Rc<[String]>) {
        self.names = Some(names);
    }

    /// Returns the longest period of its periodic functions, or zero if it has none. Within this
    /// time, an [idle](Self::is_idle) node runs each of them.
    #[doc(hidden)]
    pub fn longest_period(&self) -> Duration {
        let periods = self.schedules.iter().map(|schedule| schedule.longest);
        let periods = periods.filter(|period| *period < Duration::MAX);
        periods.max().unwrap_or_default()
    }
}

impl<S> Drop for Node<S> {
    fn drop(&mut self) {
        self.core.tasks.close();
    }
}
