//! The state machine of a carrier, without I/O.
//!
//! Its inputs are messages from NATS and lines of the node. Its outputs are lines for the node and
//! messages for NATS. Drivers do the I/O, except that a test lets the carrier look at the disk and empty it.

mod admission;
mod delayed;
pub(crate) mod failure;
mod faults;
mod from_nats;
mod from_node;
mod identity;
pub(crate) mod journal;
pub(crate) mod link_counts;
pub(crate) mod message;
mod pending;
mod presence;
mod requests;
mod service_calls;
pub(crate) mod testing;
mod throttle;

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, SystemTime};

use async_nats::message::OutboundMessage;
use async_nats::{Message, Subject};
use bytes::Bytes;
use glomer_runtime::Error;
use serde_json::json;
use serde_json::value::RawValue;
use tempfile::TempDir;

use self::admission::Admission;
use self::delayed::Delayed;
use self::failure::TestRun;
use self::faults::LinkFaults;
pub(crate) use self::from_nats::{UNREAD, warn_of_unread};
pub(crate) use self::identity::Identity;
use self::journal::Journal;
use self::message::CARRIER;
use self::pending::PendingRequests;
use self::presence::Announcer;
pub(crate) use self::presence::Presence;
use self::testing::SharedDiagnostics;
pub(crate) use self::throttle::Throttle;
use crate::control::{Drop, Event, Life};
use crate::disk::Disk;
use crate::metrics::Metrics;
use crate::{Name, Result};

/// The capacity that the buffer for the node's input keeps, in bytes.
const READ: usize = 1 << 20;

/// The limits for unpublished messages, above which the carrier stops reading the node's output.
const UNSENT_MESSAGES: usize = 4096;
const UNSENT_BYTES: usize = 4 << 20;

/// The default timeout for the reply to `init`.
pub(crate) const INIT_TIMEOUT: Duration = Duration::from_secs(30);

/// An order that the driver executes on the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    Pause,
    Resume,
    Kill,
    Start,
}

pub(crate) struct Carrier {
    identity: Identity,
    announcer: Announcer,
    accepts_faults: bool,
    metrics: Metrics,
    /// The time zero of the carrier, in nanoseconds since 1970.
    epoch: u64,
    /// The maximum length of a message to the server, in bytes.
    max_payload: usize,
    life: Life,
    disk: Option<Disk>,
    /// The test that uses the node, and until when.
    reservation: Option<(String, Duration)>,
    run: Option<TestRun>,
    /// The empty folder that replaces a disk of the user in a later run of that test.
    spare_disk: Option<TempDir>,
    admission: Admission,
    /// Whether the services are known to have begun without data, and to have had no client.
    pub(crate) services_are_new: Arc<AtomicBool>,
    diagnostics: SharedDiagnostics,
    /// Whether the node began without data, and has heard of no client.
    node_is_new: bool,
    links: LinkFaults,
    paused_until: Option<Duration>,
    killed_until: Option<Duration>,
    /// The lines for the node.
    unread: Vec<u8>,
    /// The number of earlier bytes that the driver still writes to the node.
    reading: usize,
    /// The delayed messages for the node.
    delayed: BinaryHeap<Reverse<Delayed>>,
    delayed_bytes: usize,
    unsent: VecDeque<OutboundMessage>,
    unsent_bytes: usize,
    pending: PendingRequests,
    /// The cached subjects of destinations.
    subjects: HashMap<String, Subject>,
    journal: Option<Journal>,
    clock: u64,
    last_msg_id: u64,
    throttle: Throttle,
}

impl Carrier {
    /// Creates the carrier of a node that does not run yet.
    pub(crate) fn new(
        identity: Identity,
        accepts_faults: bool,
        max_payload: usize,
        metrics: Metrics,
    ) -> Self {
        let random = getrandom::u64().expect("the system has random numbers");
        let epoch = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let epoch = epoch.as_nanos().try_into().unwrap_or(u64::MAX);
        let announcer = Announcer::new(Presence::new(&identity, epoch, random));

        Self {
            identity,
            announcer,
            accepts_faults,
            metrics,
            epoch,
            max_payload,
            life: Life::Down,
            disk: None,
            reservation: None,
            run: None,
            spare_disk: None,
            admission: Admission::All,
            services_are_new: Arc::default(),
            diagnostics: SharedDiagnostics::default(),
            node_is_new: true,
            links: LinkFaults::new(random),
            paused_until: None,
            killed_until: None,
            unread: Vec::new(),
            reading: 0,
            delayed: BinaryHeap::new(),
            delayed_bytes: 0,
            unsent: VecDeque::new(),
            unsent_bytes: 0,
            pending: PendingRequests::default(),
            subjects: HashMap::new(),
            journal: None,
            clock: 0,
            last_msg_id: 0,
            throttle: Throttle::default(),
        }
    }

    /// Notes that the node has a disk, before its first start.
    pub(crate) fn set_disk(&mut self, disk: Disk) {
        self.node_is_new &= disk.is_empty();
        self.disk = Some(disk);
    }

    /// Returns the folder for the next start of the node.
    pub(crate) fn disk(&self) -> Option<&Path> {
        let spare = self.spare_disk.as_ref().map(TempDir::path);
        spare.or(self.disk.as_ref().map(|disk| &*disk.folder))
    }

    pub(crate) fn diagnostics(&self) -> &SharedDiagnostics {
        &self.diagnostics
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.identity
    }

    pub(crate) fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    pub(crate) fn life(&self) -> Life {
        self.life
    }

    /// Returns whether a fault has killed the node.
    pub(crate) fn is_killed(&self) -> bool {
        self.killed_until.is_some()
    }

    /// Returns whether a fault has paused the node.
    pub(crate) fn is_paused(&self) -> bool {
        self.paused_until.is_some()
    }

    // Other carriers.

    /// Returns the announcement of this carrier if one is due. Other carriers reply to `inbox`.
    pub(crate) fn due_announcement(
        &mut self,
        now: Duration,
        inbox: &str,
    ) -> Option<OutboundMessage> {
        let announcement = self.announcer.tick(now)?;
        Some(OutboundMessage {
            reply: Some(inbox.into()),
            ..presence_to(self.identity.cluster.presence().into(), &announcement)
        })
    }

    /// Stops announcing this carrier and objecting to others, so that its successor can start.
    pub(crate) fn begin_to_end(&mut self) {
        self.announcer.begin_to_end();
    }

    /// Returns whether the node may run, since no other carrier objected.
    pub(crate) fn is_settled(&self) -> bool {
        self.announcer.is_settled()
    }

    /// Handles an announcement, a reply to one, or a test's request for announcements.
    ///
    /// # Errors
    /// Returns an error if this carrier must end.
    pub(crate) fn handle_presence(&mut self, now: Duration, message: Message) -> Result<()> {
        let other = serde_json::from_slice::<Presence>(&message.payload).ok();
        match (other, message.reply) {
            (Some(other), Some(reply)) => {
                if let Some(objection) = self.announcer.handle_announcement(now, &other) {
                    tracing::warn!(
                        "{other} has the same --id or other --nodes, so this carrier asks it to end"
                    );
                    self.push(presence_to(reply, &objection));
                }
            }
            (Some(other), None) => self.announcer.handle_reply(now, &other)?,
            (None, Some(reply)) if self.is_settled() => {
                self.push(presence_to(reply, self.announcer.presence()));
            }
            (None, _) => {}
        }
        Ok(())
    }

    // The life cycle of the node.

    /// Sends `init` to a new node.
    pub(crate) fn start(&mut self) {
        self.life = Life::Starting;
        self.killed_until = None;
        self.paused_until = None;
        let Identity { id, nodes, .. } = &self.identity;
        let nodes: Vec<_> = nodes.iter().map(Name::as_str).collect();
        let init = json!({
            "src": CARRIER,
            "dest": id.as_str(),
            "body": {"type": "init", "msg_id": 1, "node_id": id.as_str(), "node_ids": nodes},
        });
        self.unread.splice(..0, format!("{init}\n").into_bytes());
        if let Some(run) = &mut self.run {
            run.has_started = true;
        }
    }

    /// Notes that the node has ended, and replies to the waiting clients with an error.
    pub(crate) fn ended(&mut self) {
        self.life = Life::Down;
        self.unread = Vec::new();
        self.reading = 0;
        let error = Error::crash(format!(
            "{} ended before it replied; the outcome of the request is unknown",
            self.identity.id
        ));
        for (reply, request) in self.pending.drain() {
            self.reply_with_error(reply.into(), request.msg_id.as_deref(), &error);
        }
    }

    // Messages to NATS.

    /// Replies to a client with an error, on behalf of the node.
    fn reply_with_error(&mut self, reply: Subject, msg_id: Option<&str>, error: &Error) {
        let msg_id: Option<&RawValue> = msg_id.and_then(|text| serde_json::from_str(text).ok());
        let mut message = outbound(reply, message::error_body(msg_id, error));
        if self.run.is_some() {
            message
                .headers
                .get_or_insert_default()
                .insert(testing::BY_CARRIER, "true");
        }
        self.push(message);
    }

    pub(crate) fn push(&mut self, message: OutboundMessage) {
        self.unsent_bytes += message.payload.len();
        self.unsent.push_back(message);
    }

    /// Returns whether the driver must stop reading the node's output until more messages are
    /// published.
    pub(crate) fn is_backed_up(&self) -> bool {
        self.unsent.len() >= UNSENT_MESSAGES || self.unsent_bytes >= UNSENT_BYTES
    }

    pub(crate) fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Returns the number of messages that wait to be published.
    pub(crate) fn unsent_count(&self) -> usize {
        self.unsent.len()
    }

    /// Takes the next message to publish.
    pub(crate) fn next_unsent(&mut self) -> Option<OutboundMessage> {
        let message = self.unsent.pop_front()?;
        self.unsent_bytes -= message.payload.len();
        Some(message)
    }

    /// Drops all unpublished messages, because no connection exists.
    pub(crate) fn drop_unsent(&mut self, now: Duration) {
        let lost = self.unsent.len();
        self.unsent.clear();
        self.unsent_bytes = 0;
        for _ in 0..lost {
            self.metrics.dropped(Drop::Disconnected);
        }
        if lost > 0 {
            let id = &self.identity.id;
            self.throttle.warn(now, Drop::Disconnected, || {
                format!("no connection to NATS: messages from {id} are dropped")
            });
        }
    }

    /// Sets the maximum length of a message, which differs between servers.
    pub(crate) fn set_max_payload(&mut self, bytes: usize) {
        self.max_payload = bytes;
    }

    // Messages to the node.

    /// Takes the lines for the node. `read` is the previous buffer, which must be empty.
    pub(crate) fn swap_unread(&mut self, read: &mut Vec<u8>) {
        read.clear();
        // Release the memory of a burst.
        read.shrink_to(READ);
        if self.life != Life::Down {
            std::mem::swap(&mut self.unread, read);
        }
        self.reading = read.len();
    }

    /// Notes how many bytes of these lines still wait.
    pub(crate) fn set_reading(&mut self, bytes: usize) {
        self.reading = bytes;
    }

    // Time.

    /// Returns when to call [`tick`](Self::tick) and [`due_announcement`](Self::due_announcement) next.
    pub(crate) fn deadline(&self) -> Duration {
        let delayed = self.delayed.peek().map(|Reverse(delayed)| delayed.due);
        [
            delayed,
            self.links.deadline(),
            self.paused_until,
            self.killed_until,
            self.reservation.as_ref().map(|(_, until)| *until),
        ]
        .into_iter()
        .flatten()
        .fold(self.announcer.deadline(), Duration::min)
    }

    /// Executes everything that is due.
    pub(crate) fn tick(&mut self, now: Duration) -> Option<Order> {
        if self.links.tick(now) {
            let id = &self.identity.id;
            tracing::info!("the faults of the links of {id} have expired");
        }

        while let Some(Reverse(next)) = self.delayed.peek()
            && next.due <= now
            && let Some(Reverse(Delayed { sent, line, .. })) = self.delayed.pop()
        {
            self.delayed_bytes -= line.len();
            self.deliver(now, &line, sent);
        }

        if self
            .reservation
            .take_if(|(_, until)| *until <= now)
            .is_some()
        {
            self.run = None;
            self.admission = Admission::All;
            if self.spare_disk.take().is_some() {
                // The node restarts with its own disk.
                self.killed_until = Some(now);
                return Some(Order::Kill);
            }
        }

        let over = |until: &mut Option<Duration>| until.take_if(|until| *until <= now).is_some();
        if over(&mut self.killed_until) {
            Some(Order::Start)
        } else if over(&mut self.paused_until) {
            Some(Order::Resume)
        } else {
            None
        }
    }

    // The journal.

    /// Records a sent message, and returns its clock, if the carrier keeps a journal.
    fn note_sent(&mut self, now: Duration, line: &[u8]) -> Option<u64> {
        self.metrics.sent.inc();
        self.journal.as_ref()?;
        self.clock += 1;
        self.note(now, Event::Sent, line);
        Some(self.clock)
    }

    fn note(&mut self, now: Duration, event: Event, line: &[u8]) {
        let at = self.epoch + u64::try_from(now.as_nanos()).unwrap_or(u64::MAX);
        if let Some(journal) = &mut self.journal
            && let Ok(message) = serde_json::from_slice(line)
        {
            journal.add(
                self.clock,
                at,
                event,
                journal::fitted(message, self.max_payload),
            );
        }
    }
}

fn presence_to(subject: Subject, presence: &Presence) -> OutboundMessage {
    let payload = serde_json::to_vec(presence).expect("strings are JSON");
    outbound(subject, payload)
}

fn outbound(subject: Subject, payload: impl Into<Bytes>) -> OutboundMessage {
    OutboundMessage {
        subject,
        payload: payload.into(),
        reply: None,
        headers: None,
    }
}
