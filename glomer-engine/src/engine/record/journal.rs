//! The journal of a run: the events of its network with the steps of its nodes, its faults, and the number of messages.
//!
//! The first events stay in memory. The driver may store the others elsewhere.
//! Without that, or when the store is full, the journal only counts later events. Long bodies are
//! whole until their total size reaches [`Journal::WHOLE_BYTES`].

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt::Debug;
use std::io;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::{Arc, OnceLock};

use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{StepInput, StepRecord};
use glomer_runtime::sim::{Crash, Dropped};
use serde::{Deserialize, Serialize};

use super::steps::Steps;
use crate::faults::period::FaultPeriod;

/// What happened to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The message entered the network.
    Send,
    /// The message was delivered.
    Recv,
    /// The message was due but not delivered, or got lost on the way, for this reason.
    Drop(Dropped),
}

/// An event of the network.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NetEvent {
    /// Time in nanoseconds since the first operation was due. Earlier events have a negative time.
    pub time: i64,
    /// What happened to the message.
    pub kind: EventKind,
    /// Number of the message, unique in the run. A duplicate has the number of its original.
    pub id: u64,
    /// Name of the sender.
    pub src: Arc<str>,
    /// Name of the receiver.
    pub dest: Arc<str>,
    /// The body as raw JSON. A long one may be truncated, with its length at the end:
    /// `{"type":"read_ok","messages":[1,2… (70123 bytes)`.
    pub body: Arc<str>,
    /// Whether the body is truncated.
    pub is_truncated: bool,
    /// Whether this is the sending of a message that a tail latency delayed.
    pub is_late: bool,
}

impl NetEvent {
    /// Creates an event with a whole body.
    #[doc(hidden)]
    pub fn new(time: i64, kind: EventKind, id: u64, [src, dest, body]: [Arc<str>; 3]) -> NetEvent {
        NetEvent {
            time,
            kind,
            id,
            src,
            dest,
            body,
            is_truncated: false,
            is_late: false,
        }
    }

    /// Creates an event of a stored run, whose files mark a truncated body only by its end. JSON never ends so.
    #[doc(hidden)]
    pub fn stored(time: i64, kind: EventKind, id: u64, message: [Arc<str>; 3]) -> NetEvent {
        NetEvent {
            is_truncated: message[2].ends_with(" bytes)"),
            ..NetEvent::new(time, kind, id, message)
        }
    }
}

/// A timer that a node ran: a periodic function, a delayed message to itself, the timeout of a request,
/// or the end of a sleep.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TimerEvent {
    /// Time in ns, on the scale of [`NetEvent::time`].
    pub time: i64,
    /// Name of the node.
    pub node: String,
    /// The timer and the function that ran, in words.
    pub what: String,
    /// If the timer is the timeout of a request, the `msg_id` of that request.
    #[serde(skip)]
    pub timed_out: Option<u64>,
    /// Whether the timer is that of a periodic function.
    #[serde(skip)]
    pub is_periodic: bool,
}

impl TimerEvent {
    /// Maximum length of the description, in characters.
    const MAX_CHARS: usize = 300;

    /// Creates a timer of which only the words are known.
    #[doc(hidden)]
    pub fn new(time: i64, node: &str, what: &str) -> TimerEvent {
        TimerEvent {
            time,
            node: node.to_owned(),
            what: what.chars().take(Self::MAX_CHARS).collect(),
            timed_out: None,
            is_periodic: false,
        }
    }

    /// Creates the timeout of the request with this `msg_id`.
    #[doc(hidden)]
    pub fn timeout(time: i64, node: &str, msg_id: u64) -> TimerEvent {
        let input = StepInput::Timeout {
            msg_id,
            request: None,
        };
        TimerEvent {
            timed_out: Some(msg_id),
            ..TimerEvent::new(time, node, &input.describe_timer(None).unwrap_or_default())
        }
    }

    /// Returns the timer that a step ran, if it ran one.
    #[doc(hidden)]
    pub fn of_step(time: i64, node: &str, step: &StepRecord) -> Option<TimerEvent> {
        if let StepInput::Timeout { msg_id, .. } = step.input {
            return Some(TimerEvent::timeout(time, node, msg_id));
        }
        let what = step.input.describe_timer(step.function.as_ref())?;
        Some(TimerEvent {
            is_periodic: step.input == StepInput::Periodic,
            ..TimerEvent::new(time, node, &what)
        })
    }
}

/// The end of a simulated node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CrashEvent {
    /// Time in ns, on the scale of [`NetEvent::time`].
    pub time: i64,
    /// Name of the node.
    pub node: String,
    /// The reason, and the writes and messages that the node lost.
    pub crash: Crash,
}

/// Numbers of messages of one kind, by the rules of Maelstrom's `net.checker`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Messages that entered the network.
    pub sent: u64,
    /// Messages that were delivered. A duplicated message counts twice.
    pub received: u64,
}

/// The event counts, excluding the epilogue.
#[derive(Clone, Copy, Debug, Default)]
struct Figures {
    clients: Counts,
    servers: Counts,
    /// The size of the bodies that `servers` counts as sent.
    server_bytes: u64,
    dropped: u64,
}

impl Figures {
    /// Returns the number that counts an event.
    fn counter_mut(&mut self, kind: EventKind, src: &str, dest: &str) -> &mut u64 {
        let counts = if involves_client(src, dest) {
            &mut self.clients
        } else {
            &mut self.servers
        };
        match kind {
            EventKind::Send => &mut counts.sent,
            EventKind::Recv => &mut counts.received,
            EventKind::Drop(_) => &mut self.dropped,
        }
    }
}

/// Returns the size of the body, if the event sends a message that no client has a part in.
fn server_bytes(event: &NetEvent) -> u64 {
    let counts = event.kind == EventKind::Send && !involves_client(&event.src, &event.dest);
    if counts { event.body.len() as u64 } else { 0 }
}

/// A request without a reply, to which the node wrote something else.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingReply {
    /// Type of the request.
    pub request: String,
    /// Index of the invocation of its operation.
    pub operation: usize,
    /// What the node wrote, and what to write instead.
    pub text: String,
}

/// Events of a journal that are not in memory.
pub trait StoredEvents: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Returns the number of these events.
    fn count(&self) -> usize;

    /// Returns the time of the last of these events.
    fn last(&self) -> Option<i64>;

    /// Reads the events from this time on, oldest first.
    fn since(&self, time: i64) -> Box<dyn Iterator<Item = io::Result<NetEvent>> + '_>;
}

/// A run's events, up to a limit, and their counts. The message counts exclude the epilogue, and so
/// the probes.
#[derive(Debug, Default)]
pub struct Journal {
    /// The first events.
    events: Vec<NetEvent>,
    figures: Figures,
    /// The time after which events do not count for the figures.
    epilogue_start: Option<i64>,
    total: u64,
    deliveries: u64,
    /// Approximate size of the first events in bytes.
    bytes: usize,
    /// Size of the first events after which the driver stores the others, if it does.
    stores_after: Option<usize>,
    /// Events that wait for the driver to store them, and their approximate size.
    waiting: Vec<NetEvent>,
    waiting_bytes: usize,
    stored: Option<Box<dyn StoredEvents>>,
    /// The error that occurred when stored events were read.
    unreadable: OnceLock<(io::ErrorKind, String)>,
    /// Whether an event was only counted. Then all later ones are, too.
    is_full: bool,
    /// Total size of the long bodies that are whole.
    whole: usize,
    missing_replies: Vec<MissingReply>,
    timers: Vec<TimerEvent>,
    /// The steps of Glomer nodes in virtual time. Only a failed run that gets a page, and a replay, have them.
    #[doc(hidden)]
    pub steps: Steps,
    crashes: Vec<CrashEvent>,
    faults: Vec<FaultPeriod>,
    /// The numbers of the requests of operations in ascending order, each with the index of its invocation.
    requests: Vec<(u64, usize)>,
}

impl Journal {
    /// Maximum size of the events in memory, about: enough for a million short messages.
    #[doc(hidden)]
    pub const BYTES: usize = 128 << 20;
    /// Maximum total size of the long bodies that are whole. Each event counts its own body, so a
    /// message that is sent and received counts twice.
    #[doc(hidden)]
    pub const WHOLE_BYTES: usize = 32 << 20;
    /// Length to which further long bodies are truncated. A body up to this length is always whole.
    #[doc(hidden)]
    pub const EXCERPT_BYTES: usize = 512;
    /// Maximum number of timers. Later ones are left out.
    #[doc(hidden)]
    pub const MOST_TIMERS: usize = 50_000;

    /// Returns the events in memory, oldest first. These are the first events of the run.
    pub fn events(&self) -> &[NetEvent] {
        &self.events
    }

    /// Returns a copy with the events in memory.
    pub(crate) fn copy(&self) -> Journal {
        Journal {
            events: self.events.clone(),
            figures: self.figures,
            total: self.total,
            faults: self.faults.clone(),
            requests: self.requests.clone(),
            ..Journal::default()
        }
    }

    /// Returns all events that were not only counted, oldest first.
    pub fn all(&self) -> impl Iterator<Item = Cow<'_, NetEvent>> {
        self.since(i64::MIN)
    }

    /// Returns the events of [`all`](Journal::all) from this time on.
    pub fn since(&self, time: i64) -> impl Iterator<Item = Cow<'_, NetEvent>> {
        let first = self.events.partition_point(|event| event.time < time);
        let stored = self
            .stored
            .iter()
            .flat_map(move |stored| stored.since(time));
        let stored = stored.map_while(|event| match event {
            Ok(event) => Some(Cow::Owned(event)),
            Err(error) => {
                // The first error says enough.
                let _ = self.unreadable.set((error.kind(), error.to_string()));
                None
            }
        });
        let first = self.events[first..].iter().map(Cow::Borrowed);
        first.chain(stored)
    }

    /// Returns the number of each message on its link, by which a
    /// [`MessageChange`](crate::faults::MessageChange) names it.
    pub fn numbers_on_links(&self) -> HashMap<u64, u64> {
        let mut links: HashMap<(&str, &str), u64> = HashMap::new();
        let sent = self.events.iter();
        let sent = sent.filter(|event| event.kind == EventKind::Send);
        sent.map(|event| {
            let number = links.entry((&event.src, &event.dest)).or_default();
            *number += 1;
            (event.id, *number)
        })
        .collect()
    }

    /// Returns the number of events in [`all`](Journal::all).
    pub fn count(&self) -> usize {
        self.events.len() + self.stored.as_ref().map_or(0, |stored| stored.count())
    }

    /// Returns whether [`all`](Journal::all) lacks the last events, which were only counted.
    #[doc(hidden)]
    pub fn is_truncated(&self) -> bool {
        (self.count() as u64) < self.total
    }

    /// Returns the time of the last event in [`all`](Journal::all), or 0.
    pub fn last(&self) -> i64 {
        let stored = self.stored.as_ref().and_then(|stored| stored.last());
        stored.unwrap_or_else(|| self.events.last().map_or(0, |event| event.time))
    }

    /// Returns the error that occurred when stored events were read, if any. It ended the events
    /// too early.
    #[doc(hidden)]
    pub fn readable(&self) -> io::Result<()> {
        match self.unreadable.get() {
            None => Ok(()),
            Some((kind, error)) => Err(io::Error::new(*kind, error.clone())),
        }
    }

    /// Says that the driver stores later events if the first ones exceed this size.
    #[doc(hidden)]
    pub fn store_after(&mut self, bytes: usize) {
        self.stores_after = Some(bytes);
    }

    /// Returns the approximate size of the events that wait for the driver.
    #[doc(hidden)]
    pub fn waiting(&self) -> usize {
        self.waiting_bytes
    }

    /// Takes the events that wait for the driver.
    #[doc(hidden)]
    pub fn take_waiting(&mut self) -> Vec<NetEvent> {
        self.waiting_bytes = 0;
        std::mem::take(&mut self.waiting)
    }

    /// Only counts events from now on.
    pub(crate) fn end(&mut self) {
        self.is_full = true;
    }

    /// Adds the events that the driver took.
    #[doc(hidden)]
    pub fn add_stored(&mut self, stored: Box<dyn StoredEvents>) {
        self.stored = Some(stored);
    }

    /// Returns the timers that nodes ran, in order. Only a run that gets a page has them, and only of nodes
    /// that report them.
    pub fn timers(&self) -> &[TimerEvent] {
        &self.timers
    }

    /// Adds a timer, unless the journal has `MOST_TIMERS`.
    #[doc(hidden)]
    pub fn add_timer(&mut self, timer: TimerEvent) {
        if self.timers.len() < Journal::MOST_TIMERS {
            self.timers.push(timer);
        }
    }

    /// Returns the ends of nodes, in order. Only a run of nodes in this process has them.
    pub fn crashes(&self) -> &[CrashEvent] {
        &self.crashes
    }

    /// Adds the end of a node.
    #[doc(hidden)]
    pub fn add_crash(&mut self, time: i64, node: String, crash: Crash) {
        self.crashes.push(CrashEvent { time, node, crash });
    }

    /// Returns the faults, in the order in which they began.
    #[doc(hidden)]
    pub fn faults(&self) -> &[FaultPeriod] {
        &self.faults
    }

    /// Returns the faults, for the one who records them.
    #[doc(hidden)]
    pub fn faults_mut(&mut self) -> &mut Vec<FaultPeriod> {
        &mut self.faults
    }

    /// Returns the index of the invocation whose client sent the message with this number.
    pub fn operation_of(&self, message: u64) -> Option<usize> {
        let index = self.requests.binary_search_by_key(&message, |(id, _)| *id);
        Some(self.requests[index.ok()?].1)
    }

    /// Notes that a message is a request of the invocation with this index.
    #[doc(hidden)]
    pub fn add_request(&mut self, message: u64, operation: usize) {
        let index = self.requests.partition_point(|(id, _)| *id < message);
        self.requests.insert(index, (message, operation));
    }

    /// Returns the first request of each type to which a node wrote something other than a reply.
    pub fn missing_replies(&self) -> &[MissingReply] {
        &self.missing_replies
    }

    /// Adds a request, unless there is one of its type. Returns whether it was added.
    #[doc(hidden)]
    pub fn add_missing_reply(&mut self, reply: MissingReply) -> bool {
        let known = self.missing_replies.iter();
        let is_new = known.clone().all(|known| known.request != reply.request);
        if is_new {
            self.missing_replies.push(reply);
        }
        is_new
    }

    /// Returns the number of all events, including those that are missing here.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// Returns the number of messages that nodes have handled, including those of the probes.
    #[doc(hidden)]
    pub fn deliveries(&self) -> u64 {
        self.deliveries
    }

    pub(crate) fn count_delivery(&mut self) {
        self.deliveries += 1;
    }

    /// Returns the number of messages from and to clients. As for Maelstrom, every name that starts
    /// with `c` is a client.
    pub fn clients(&self) -> Counts {
        self.figures.clients
    }

    /// Returns the number of messages between nodes, and between nodes and services.
    pub fn servers(&self) -> Counts {
        self.figures.servers
    }

    /// Returns the size of the bodies that nodes and services sent each other.
    #[doc(hidden)]
    pub fn server_bytes(&self) -> u64 {
        self.figures.server_bytes
    }

    /// Returns the number of messages that were sent but not delivered, because of partitions,
    /// loss, dead nodes and closed clients.
    pub fn dropped(&self) -> u64 {
        self.figures.dropped
    }

    /// Leaves the events after this time out of the numbers of messages.
    #[doc(hidden)]
    pub fn cut_at(&mut self, time: i64) {
        let mut figures = self.figures;
        for event in self.since(time.saturating_add(1)) {
            let count = figures.counter_mut(event.kind, &event.src, &event.dest);
            *count = count.saturating_sub(1);
            figures.server_bytes = figures.server_bytes.saturating_sub(server_bytes(&event));
        }
        self.figures = figures;
        self.epilogue_start = Some(time);
    }

    /// Measures the time of all events so far from another start.
    #[doc(hidden)]
    pub fn rebase(&mut self, origin: i64) {
        for event in self.events.iter_mut().chain(&mut self.waiting) {
            event.time -= origin;
        }
    }

    /// Adds an event, and truncates its body if necessary.
    #[doc(hidden)]
    pub fn record(&mut self, mut event: NetEvent) {
        self.total += 1;
        if self.epilogue_start.is_none_or(|start| event.time <= start) {
            *self
                .figures
                .counter_mut(event.kind, &event.src, &event.dest) += 1;
            self.figures.server_bytes += server_bytes(&event);
        }
        // Events that wait for the driver may also fill the memory, if it is late.
        self.is_full |= self.bytes + self.waiting_bytes >= Self::BYTES;
        if self.is_full {
            return;
        }

        self.fit(&mut event);
        let mut bytes = size_of::<NetEvent>();
        if event.kind == EventKind::Send || event.body.len() > Self::EXCERPT_BYTES {
            // The other events share the body of the send event.
            bytes += event.body.len();
        }
        if self.stores_after.is_some_and(|max| self.bytes >= max) {
            self.waiting_bytes += bytes;
            self.waiting.push(event);
        } else {
            self.bytes += bytes;
            self.events.push(event);
        }
    }

    /// Adds events from elsewhere that have the same start of time. They get new numbers after
    /// those of the events here.
    #[doc(hidden)]
    pub fn merge(&mut self, events: impl IntoIterator<Item = NetEvent>) {
        let next = self.events.iter().map(|event| event.id + 1).max();
        let next = next.unwrap_or_default();
        for event in events {
            let id = next + event.id;
            self.record(NetEvent { id, ..event });
        }
        self.events.sort_by_key(|event| event.time);
    }

    fn fit(&mut self, event: &mut NetEvent) {
        let length = event.body.len();
        if length <= Self::EXCERPT_BYTES || event.is_truncated && length <= 2 * Self::EXCERPT_BYTES
        {
            return;
        }
        if self.whole + length <= Self::WHOLE_BYTES {
            self.whole += length;
            return;
        }
        let end = event.body.floor_char_boundary(Self::EXCERPT_BYTES);
        event.body = format!("{}… ({length} bytes)", &event.body[..end]).into();
        event.is_truncated = true;
    }
}

/// Returns whether a message between these two is one of a client.
pub fn involves_client(src: &str, dest: &str) -> bool {
    is_client(src) || is_client(dest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(time: i64, kind: EventKind, id: u64, message: [&Arc<str>; 3]) -> NetEvent {
        NetEvent::new(time, kind, id, message.map(Arc::clone))
    }

    #[test]
    fn counts_everything_and_keeps_the_first_events() {
        let mut journal = Journal::default();
        let [n1, n2, c1]: [Arc<str>; 3] = ["n1".into(), "n2".into(), "c1".into()];
        // The first long bodies are whole. Many others fill the journal.
        let body: Arc<str> = "x".repeat(1 << 20).into();
        let many = (Journal::BYTES / Journal::EXCERPT_BYTES) as u64;
        for id in 0..many {
            journal.record(event(0, EventKind::Send, id, [&n1, &n2, &body]));
            journal.record(event(1, EventKind::Recv, id, [&n1, &c1, &body]));
        }
        journal.record(event(
            2,
            EventKind::Drop(Dropped::Partition),
            0,
            [&n1, &n2, &body],
        ));

        let kept: usize = (journal.events().iter())
            .map(|event| size_of::<NetEvent>() + event.body.len())
            .sum();
        let last = size_of::<NetEvent>() + Journal::EXCERPT_BYTES + 32;
        assert!(
            (Journal::BYTES..Journal::BYTES + last).contains(&kept),
            "{kept}"
        );
        assert_eq!(journal.total(), 2 * many + 1);
        assert_eq!(
            journal.servers(),
            Counts {
                sent: many,
                received: 0
            }
        );
        assert_eq!(
            journal.clients(),
            Counts {
                sent: 0,
                received: many
            }
        );
        assert_eq!(journal.dropped(), 1);
    }

    #[test]
    fn keeps_bodies_whole_up_to_a_bound_and_then_their_beginnings() {
        let mut journal = Journal::default();
        let n1: Arc<str> = "n1".into();
        let n2: Arc<str> = "n2".into();
        let long: Arc<str> = "é".repeat(Journal::WHOLE_BYTES / 8).into();
        let short: Arc<str> = "é".repeat(Journal::EXCERPT_BYTES / 2).into();
        for id in 0..8 {
            journal.record(event(0, EventKind::Send, id, [&n1, &n2, &long]));
            journal.record(event(0, EventKind::Send, id, [&n1, &n2, &short]));
        }
        let (long_ones, short_ones): (Vec<&NetEvent>, Vec<&NetEvent>) = journal
            .events()
            .iter()
            .partition(|event| event.body.len() > Journal::EXCERPT_BYTES);
        assert!(short_ones.iter().all(|event| event.body == short));
        let (whole, truncated) = long_ones.split_at(4);
        assert!(whole.iter().all(|event| event.body == long));
        for event in truncated {
            assert!(event.is_truncated);
            let mark = format!("é… ({} bytes)", Journal::WHOLE_BYTES / 4);
            assert!(event.body.ends_with(&mark), "{}", event.body);
            assert!(event.body.len() < Journal::EXCERPT_BYTES + 32);
        }
    }
}
