//! The messages of a run, each with its fate, its causes and its operation.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::ChangedFate;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::foreign_kind;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent, involves_client};
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::timed_out_request;

use super::journal_body::JournalBody;

/// A message counts as a consequence of one that its sender received within this time before, in ns. The
/// node may have waited for its disk.
pub(crate) const SOON: i64 = 20_000_000;

/// A message is late if it takes longer than this multiple of the usual latency, and than this time in ns.
const LATE: (i64, i64) = (6, 50_000_000);

/// Maximum number of earlier messages in the chain that leads to a message.
const CHAIN: usize = 8;

/// The end of a message, or of a copy of it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct End {
    /// Number of events in the journal before this one.
    pub(crate) order: usize,
    pub(crate) time: i64,
    pub(crate) kind: EventKind,
}

/// A message, from its sender to its receiver.
#[derive(Debug)]
pub(crate) struct Message<'a> {
    pub(crate) sent: Cow<'a, NetEvent>,
    /// Number of events in the journal before its sending.
    pub(crate) order: usize,
    /// The type, or the kind of a foreign message.
    pub(crate) kind: String,
    pub(crate) body: JournalBody,
    /// A copied message has several ends, and one in flight has none.
    pub(crate) ends: Vec<End>,
    /// The index of the operation whose client sent or got the message.
    pub(crate) operation: Option<usize>,
    /// Whether the message took unusually long, or arrived after the timeout of its request.
    pub(crate) is_late: bool,
    /// The time at which the sender stopped waiting for a reply, if the journal has that timer.
    pub(crate) timeout: Option<i64>,
    /// Whether a broken connection lost the message.
    pub(crate) is_disconnected: bool,
    /// The index of the message that this one replies to.
    pub(crate) request: Option<usize>,
    /// The indices of the messages that made the sender send this one.
    causes: Vec<usize>,
}

impl Message<'_> {
    pub(crate) fn involves_client(&self) -> bool {
        involves_client(&self.sent.src, &self.sent.dest)
    }

    pub(crate) fn is_dropped(&self) -> bool {
        let first = self.ends.first();
        first.is_some_and(|end| end.kind != EventKind::Recv)
    }

    /// Returns whether the message was dropped, copied or late. No fault drops a reply to a client that has
    /// timed out.
    pub(crate) fn is_affected(&self) -> bool {
        !is_client(&self.sent.dest) && (self.is_dropped() || self.ends.len() > 1 || self.is_late)
    }

    /// Returns the times at which the message and its copies were delivered.
    pub(crate) fn arrivals(&self) -> impl Iterator<Item = i64> {
        let delivered = self.ends.iter().filter(|end| end.kind == EventKind::Recv);
        delivered.map(|end| end.time)
    }

    /// Returns the time of the last event of the message.
    pub(crate) fn last_time(&self) -> i64 {
        self.ends.last().map_or(self.sent.time, |end| end.time)
    }
}

/// The messages of a run, in the order in which they were sent. Methods refer to a message by its
/// index in this order, which may differ from its id in the journal.
#[derive(Debug)]
pub(crate) struct Traffic<'a> {
    pub(crate) messages: Vec<Message<'a>>,
    indices: HashMap<u64, usize>,
}

impl<'a> Traffic<'a> {
    /// Reads the messages of a run whose sending `keep` selects.
    pub(crate) fn new(run: &'a Run, plan: &Plan, keep: impl Fn(&NetEvent) -> bool) -> Self {
        let mut traffic = Traffic::read(run, keep);
        traffic.find_late_messages(run, plan);
        traffic
    }

    /// Returns the numbers of the requests and replies of these operations, by the index of each.
    pub(crate) fn numbers_by_operation(
        run: &Run,
        indices: &BTreeSet<usize>,
    ) -> HashMap<usize, Vec<u64>> {
        let mut numbers: HashMap<usize, Vec<u64>> = HashMap::new();
        if indices.is_empty() {
            return numbers;
        }
        let pairs = run.pairs().into_iter();
        let spans: Vec<_> = pairs
            .filter(|(begun, _)| indices.contains(&begun.index))
            .map(|(begun, ended)| begun.time..=ended.map_or(i64::MAX, |op| op.time))
            .collect();
        let keep = |event: &NetEvent| {
            involves_client(&event.src, &event.dest)
                && spans.iter().any(|span| span.contains(&event.time))
        };
        for message in Traffic::read(run, keep).messages {
            if let Some(index) = message.operation.filter(|index| indices.contains(index)) {
                numbers.entry(index).or_default().push(message.sent.id);
            }
        }
        numbers
    }

    /// Like [`new`](Traffic::new), but no message counts as late.
    fn read(run: &'a Run, keep: impl Fn(&NetEvent) -> bool) -> Self {
        let mut traffic = Traffic {
            messages: Vec::new(),
            indices: HashMap::new(),
        };
        let mut timers = run.journal.timers().iter().peekable();
        // The messages of the last turn of each node, and its time.
        let mut turns: HashMap<Arc<str>, (i64, Vec<usize>)> = HashMap::new();
        let mut requests: HashMap<(Arc<str>, Edn), usize> = HashMap::new();
        // The last operation of each client, for a message to it that names no request.
        let mut current: HashMap<Arc<str>, usize> = HashMap::new();
        let mut room = JournalBody::ROOM;
        for (order, event) in run.journal.all().enumerate() {
            while let Some(timer) = timers.next_if(|timer| timer.time <= event.time) {
                turns.retain(|node, (time, _)| **node != timer.node || *time >= timer.time);
                if let Some(id) =
                    timed_out_request(&timer.what).and_then(|id| i64::try_from(id).ok())
                    && let Some(&index) = requests.get(&(timer.node.as_str().into(), Edn::Int(id)))
                {
                    let request = &mut traffic.messages[index];
                    request.timeout = Some(timer.time);
                    // A retry follows from the request that timed out.
                    let turn = turns.entry(request.sent.src.clone());
                    turn.or_insert((timer.time, Vec::new())).1.push(index);
                }
            }
            let (time, kind) = (event.time, event.kind);
            if kind != EventKind::Send {
                let Some(index) = traffic.index(event.id) else {
                    continue;
                };
                traffic.messages[index].ends.push(End { order, time, kind });
                // The next request of a client belongs to another operation.
                if kind == EventKind::Recv && !is_client(&event.dest) {
                    let turn = turns.entry(event.dest.clone()).or_default();
                    if turn.0 != time {
                        *turn = (time, Vec::new());
                    }
                    turn.1.push(index);
                }
            } else if keep(&event) {
                let index = traffic.messages.len();
                let body = JournalBody::parse_within(&event.body, &mut room);
                let turn = turns.get(&event.src).filter(|turn| time - turn.0 <= SOON);
                let mut causes = turn.map(|turn| turn.1.clone()).unwrap_or_default();
                let answered = body.field("in_reply_to");
                let answered =
                    answered.and_then(|id| requests.get(&(event.dest.clone(), id.clone())));
                let request = answered.copied();
                if request.is_some() {
                    causes.retain(|cause| !traffic.messages[*cause].involves_client());
                }
                causes.extend(request);
                if let Some(id) = body.field("msg_id") {
                    requests.insert((event.src.clone(), id.clone()), index);
                }
                let own = run.journal.operation_of(event.id);
                current.extend(own.map(|index| (event.src.clone(), index)));
                let operation = own.or_else(|| match request {
                    Some(request) => traffic.messages[request].operation,
                    None => current.get(&event.dest).copied(),
                });
                traffic.indices.insert(event.id, index);
                let kind = foreign_kind(&event.body).unwrap_or_else(|| body.kind.clone());
                traffic.messages.push(Message {
                    kind: kind.replace(char::is_control, " "),
                    is_disconnected: run.journal.is_disconnected(event.id),
                    sent: event,
                    order,
                    body,
                    ends: Vec::new(),
                    operation,
                    is_late: false,
                    timeout: None,
                    request,
                    causes,
                });
            }
        }
        traffic
    }

    fn find_late_messages(&mut self, run: &Run, plan: &Plan) {
        let flight = |message: &Message<'_>| Some(message.ends.first()?.time - message.sent.time);
        let between_nodes = self
            .messages
            .iter()
            .filter(|message| !message.involves_client());
        let mut flights: Vec<i64> = between_nodes.filter_map(flight).collect();
        flights.sort_unstable();
        let median = flights.get(flights.len().saturating_sub(1) / 2);
        let mean = i64::try_from(plan.latency.mean().as_nanos()).unwrap_or(i64::MAX);
        let max = median
            .map_or(mean, |median| mean.max(*median))
            .saturating_mul(LATE.0);
        for message in &mut self.messages {
            message.is_late = !message.is_dropped() && flight(message) > Some(max.max(LATE.1));
        }
        for index in 0..self.messages.len() {
            let request = self.messages[index].request.unwrap_or(index);
            let timeout = self.messages[request].timeout;
            let message = &mut self.messages[index];
            message.is_late |= timeout.is_some() && message.arrivals().next() >= timeout;
        }
        for (_, fate, index) in self.changed(run) {
            self.messages[index].is_late |= matches!(fate, ChangedFate::Delay(_));
        }
    }

    /// Returns the messages whose fate the schedule changes: the change as text, the fate, and the
    /// index.
    pub(crate) fn changed(&self, run: &Run) -> Vec<(String, ChangedFate, usize)> {
        let changes = run.schedule.messages().unwrap_or_default().into_iter();
        let found = changes.filter_map(|change| {
            let mut on_link = run.journal.all().filter(|event| {
                event.kind == EventKind::Send
                    && *event.src == change.from
                    && *event.dest == change.to
            });
            let sent = on_link.nth(usize::try_from(change.number).ok()?.checked_sub(1)?)?;
            Some((change.to_string(), change.fate, self.index(sent.id)?))
        });
        found.collect()
    }

    /// Returns whether a message to the sender made it send this one. Otherwise, a timer or a client did.
    pub(crate) fn follows_a_delivery(&self, message: &Message<'_>) -> bool {
        let mut causes = message.causes.iter();
        causes.any(|cause| self.messages[*cause].sent.dest == message.sent.src)
    }

    /// Returns the index of the message with this journal id.
    pub(crate) fn index(&self, id: u64) -> Option<usize> {
        self.indices.get(&id).copied()
    }

    /// Returns the indices of the messages with these journal ids.
    pub(crate) fn indices(&self, ids: &[u64]) -> Vec<usize> {
        ids.iter().filter_map(|id| self.index(*id)).collect()
    }

    /// Returns the indices of the messages that meet a condition.
    pub(crate) fn select(&self, condition: impl Fn(&Message<'_>) -> bool) -> Vec<usize> {
        let indices = 0..self.messages.len();
        indices
            .filter(|index| condition(&self.messages[*index]))
            .collect()
    }

    /// Returns the requests and replies of the operations with these indices.
    pub(crate) fn for_operations(&self, indices: &[usize]) -> Vec<usize> {
        self.select(|message| {
            message
                .operation
                .is_some_and(|index| indices.contains(&index))
        })
    }

    /// Returns the messages that led to these, for each the nearest first.
    pub(crate) fn causes(&self, indices: &[usize]) -> Vec<usize> {
        let chain = |index: &usize| {
            let mut chain = vec![*index];
            for next in 0..CHAIN {
                let causes = chain.get(next).map(|index| &self.messages[*index].causes);
                for cause in causes.into_iter().flatten() {
                    if !chain.contains(cause) {
                        chain.push(*cause);
                    }
                }
            }
            chain.into_iter().skip(1).take(CHAIN)
        };
        indices.iter().flat_map(chain).collect()
    }

    /// Returns these messages and all that followed from them.
    pub(crate) fn with_consequences(&self, indices: &[usize]) -> BTreeSet<usize> {
        let mut all: BTreeSet<usize> = indices.iter().copied().collect();
        for (index, message) in self.messages.iter().enumerate() {
            if message.causes.iter().any(|cause| all.contains(cause)) {
                all.insert(index);
            }
        }
        all
    }
}
