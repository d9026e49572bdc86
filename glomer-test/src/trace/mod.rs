//! The trace of a run: its messages, each with its fate, its operation, and the causes that its step had.
//!
//! Glomer nodes in virtual time report their steps, which the journal has. [`infer`] finds those of all others.

pub(crate) mod infer;
pub(crate) mod topics;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::shortened;
use glomer_engine::faults::ChangedFate;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::engine::foreign_kind;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, involves_client};
use glomer_engine::internal::engine::steps::Step;
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::StepEnd;

use self::infer::Inferred;
use self::topics::Relevance;
use crate::explanation::index::journal_body::JournalBody;
use crate::judge::Trial;

/// A run with more events is long. Its trace has only the messages that a view asks for.
pub(crate) const MAX_EVENTS: usize = 50_000;

/// The estimated time from the start of a turn until its messages have left, in ns.
const SOON: i64 = 20_000_000;

/// Maximum number of messages between nodes that are read of a long journal, for each cited operation.
const MAX_DURING: usize = 2_000;

/// A message is late if it takes longer than this multiple of the usual latency, and than this time in ns.
const LATE: (i64, i64) = (6, 50_000_000);

/// Maximum number of earlier messages in the chain that leads to a message.
const CHAIN: usize = 8;

/// Maximum number of characters of a message type.
const MAX_KIND: usize = 40;

/// Returns the type of a message, or the kind of a foreign one.
pub fn kind_of(event: &NetEvent) -> String {
    let kind = foreign_kind(&event.body).unwrap_or_else(|| JournalBody::parse(&event.body).kind);
    shortened(&kind, MAX_KIND).replace(char::is_control, " ")
}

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
pub(crate) struct Message {
    pub(crate) sent: NetEvent,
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
    /// The index of the message that this one replies to.
    pub(crate) request: Option<usize>,
    /// The indices of the messages that made the sender send this one.
    pub(crate) causes: Vec<usize>,
    /// The indices of the journal's timers that did so.
    pub(crate) timers: Vec<usize>,
    /// Whether the message is a reply that no RPC waited for.
    pub(crate) is_ignored: bool,
    pub(crate) relevance: Relevance,
}

impl Message {
    pub(crate) fn involves_client(&self) -> bool {
        involves_client(&self.sent.src, &self.sent.dest)
    }

    /// Returns whether the message sets up a node, as `init` does.
    pub(crate) fn sets_up(&self) -> bool {
        self.involves_client() && self.operation.is_none()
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
#[derive(Debug, Default)]
pub(crate) struct Trace {
    pub(crate) messages: Vec<Message>,
    indices: HashMap<u64, usize>,
    /// For the index of each timeout among the timers: that of its request.
    timed_out: HashMap<usize, usize>,
    pub(crate) inferred: Inferred,
    /// Otherwise, a message counts as caused by whatever its sender got shortly before.
    pub(crate) has_exact_causes: bool,
}

impl Trial {
    /// Returns the whole trace. That of a short run is built once.
    pub(crate) fn trace(&self) -> Arc<Trace> {
        let build = || Arc::new(Trace::new(&self.run, &self.plan, |_| true).about(self.topics()));
        if self.run.journal.count() > MAX_EVENTS {
            return build();
        }
        self.trace.get_or_init(build).clone()
    }

    /// Returns the whole trace of a short run, and that [around](Trace::around) some operations of a long one.
    pub(crate) fn trace_around(
        &self,
        operations: &[usize],
        also: impl Fn(&NetEvent) -> bool,
    ) -> Arc<Trace> {
        if self.run.journal.count() <= MAX_EVENTS {
            return self.trace();
        }
        Arc::new(Trace::around(&self.run, &self.plan, operations, also).about(self.topics()))
    }
}

impl Trace {
    /// Reads the messages of a run whose sending `keep` selects.
    pub(crate) fn new(run: &Run, plan: &Plan, keep: impl FnMut(&NetEvent) -> bool) -> Self {
        // Messages that wait for a simulated disk leave after their turn. A `Cluster` has no schedule, and does
        // not store the latency of its disks.
        let may_wait = run.impact.syncs > 0 && !plan.disk_latency.mean().is_zero()
            || run.schedule.nodes.is_empty();
        let is_exact = matches!(run.timing, Timing::Virtual { .. }) && !may_wait;
        let mut trace = Trace::read(&run.journal, keep);
        trace.has_exact_causes =
            is_exact || run.journal.steps.iter().any(|step| !step.sent.is_empty());
        trace.add_steps(&run.journal, if is_exact { 0 } else { SOON });
        trace.find_late_messages(run, plan);
        trace
    }

    /// Reads the messages of a run. Of a long one, reads only those during these operations, and those that
    /// `also` selects.
    pub(crate) fn around(
        run: &Run,
        plan: &Plan,
        operations: &[usize],
        also: impl Fn(&NetEvent) -> bool,
    ) -> Self {
        let pairs = run.pairs().into_iter();
        let mut spans: Vec<_> = pairs
            .filter(|(begun, _)| operations.contains(&begun.index))
            .map(|(begun, ended)| (begun.time..=ended.map_or(i64::MAX, |op| op.time), 0))
            .collect();
        Trace::new(run, plan, |event| {
            run.journal.count() <= MAX_EVENTS
                || also(event)
                || spans
                    .iter_mut()
                    .filter(|(span, _)| span.contains(&event.time))
                    .any(|(_, count)| {
                        *count += 1;
                        *count <= MAX_DURING || involves_client(&event.src, &event.dest)
                    })
        })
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
        for message in Trace::read(&run.journal, keep).messages {
            if let Some(index) = message.operation.filter(|index| indices.contains(index)) {
                numbers.entry(index).or_default().push(message.sent.id);
            }
        }
        numbers
    }

    /// Reads the messages with their ends, their requests and their timeouts.
    fn read(journal: &Journal, mut keep: impl FnMut(&NetEvent) -> bool) -> Self {
        let mut trace = Trace::default();
        let mut timers = journal.timers().iter().enumerate().peekable();
        let mut requests: HashMap<(Arc<str>, Edn), usize> = HashMap::new();
        // The last operation of each client, for a message to it that names no request.
        let mut current: HashMap<Arc<str>, usize> = HashMap::new();
        let mut room = JournalBody::ROOM;

        for (order, event) in journal.all().enumerate() {
            while let Some((number, timer)) = timers.next_if(|(_, timer)| timer.time <= event.time)
            {
                if let Some(id) = timer.timed_out.and_then(|id| i64::try_from(id).ok())
                    && let Some(&index) = requests.get(&(timer.node.as_str().into(), Edn::Int(id)))
                {
                    trace.messages[index].timeout = Some(timer.time);
                    trace.timed_out.insert(number, index);
                }
            }

            let NetEvent { time, kind, .. } = *event;
            if kind != EventKind::Send {
                if let Some(index) = trace.index(event.id) {
                    trace.messages[index].ends.push(End { order, time, kind });
                }
            } else if keep(&event) {
                let index = trace.messages.len();
                let body = JournalBody::parse_within(&event.body, &mut room);
                let answered = body.field("in_reply_to");
                let answered =
                    answered.and_then(|id| requests.get(&(event.dest.clone(), id.clone())));
                let request = answered.copied();

                if let Some(id) = body.field("msg_id") {
                    requests.insert((event.src.clone(), id.clone()), index);
                }
                let own = journal.operation_of(event.id);
                current.extend(own.map(|index| (event.src.clone(), index)));
                let operation = own.or_else(|| match request {
                    Some(request) => trace.messages[request].operation,
                    None => current.get(&event.dest).copied(),
                });

                trace.indices.insert(event.id, index);
                let kind = foreign_kind(&event.body).unwrap_or_else(|| body.kind.clone());
                let first_step = journal.steps.handlers_of(event.id).next();
                trace.messages.push(Message {
                    kind: kind.replace(char::is_control, " "),
                    is_ignored: first_step.is_some_and(|step| step.end == StepEnd::Ignored),
                    relevance: Relevance::Unknown,
                    sent: event.into_owned(),
                    order,
                    body,
                    ends: Vec::new(),
                    operation,
                    is_late: false,
                    timeout: None,
                    request,
                    causes: Vec::new(),
                    timers: Vec::new(),
                });
            }
        }
        trace
    }

    /// Gives each message the causes and the timers of its step. An inferred one may send for `length` ns.
    fn add_steps(&mut self, journal: &Journal, length: i64) {
        // The journal of a long run is in a file.
        let mut events: Vec<(usize, NetEvent)> = Vec::new();
        for Message {
            sent, order, ends, ..
        } in &self.messages
        {
            events.push((*order, sent.clone()));
            events.extend(ends.iter().map(|end| {
                let mut event = sent.clone();
                (event.time, event.kind) = (end.time, end.kind);
                (end.order, event)
            }));
        }
        events.sort_unstable_by_key(|(order, _)| *order);
        let inferred = Inferred::new(journal, events.iter().map(|(_, event)| event), length);
        for step in &inferred.0 {
            for index in self.indices(&step.sent) {
                self.messages[index].causes = self.inferred_causes(step, index);
                if step.causes.is_empty() {
                    self.messages[index].timers.clone_from(&step.timers);
                }
            }
        }
        self.inferred = inferred;

        for index in 0..self.messages.len() {
            if let Some(number) = journal.steps.sender_of(self.messages[index].sent.id) {
                let step = &journal.steps[number];
                self.messages[index].causes = self.indices(&step.causes);
                self.messages[index].timers.clone_from(&step.timers);
            }
            let Message {
                causes, request, ..
            } = &mut self.messages[index];
            causes.extend(request.filter(|request| !causes.contains(request)));
        }
    }

    /// An inferred step may stand for several. A reply does not follow from the other requests among its inputs.
    fn inferred_causes(&self, step: &Step, index: usize) -> Vec<usize> {
        let timed_out = step
            .timers
            .iter()
            .filter_map(|timer| self.timed_out.get(timer));
        let mut causes: Vec<usize> = timed_out
            .copied()
            .chain(self.indices(&step.causes))
            .collect();
        if let Some(request) = self.messages[index].request {
            let is_immediate = causes.contains(&request);
            causes.retain(|cause| !is_immediate && !self.messages[*cause].involves_client());
        }
        causes
    }

    fn find_late_messages(&mut self, run: &Run, plan: &Plan) {
        let flight = |message: &Message| Some(message.ends.first()?.time - message.sent.time);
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
        let changes = run.schedule.message_changes.iter().cloned();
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

    /// Returns the index of the message with this journal id.
    pub(crate) fn index(&self, id: u64) -> Option<usize> {
        self.indices.get(&id).copied()
    }

    /// Returns the indices of the messages with these journal ids.
    pub(crate) fn indices(&self, ids: &[u64]) -> Vec<usize> {
        ids.iter().filter_map(|id| self.index(*id)).collect()
    }

    /// Returns the indices of the messages that meet a condition.
    pub(crate) fn select(&self, condition: impl Fn(&Message) -> bool) -> Vec<usize> {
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
            // One operation may wake another, as with a lock, but the other's messages remain its own.
            let is_request = |cause: &usize| self.messages[*cause].operation.is_some();
            let has_request = message.causes.iter().any(is_request);
            let mut causes = message.causes.iter();
            if causes.any(|cause| all.contains(cause) && is_request(cause) == has_request) {
                all.insert(index);
            }
        }
        all
    }
}
