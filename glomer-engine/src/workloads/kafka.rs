//! `kafka`: append-only logs, in which each message has an offset.
//!
//! Follows `jepsen.tests.kafka` with Maelstrom's settings: each operation has one send or poll,
//! `assign` assigns keys to a client, and clients crash now and then. At the end, new clients poll
//! all messages from the beginning.
//!
//! Maelstrom stops the final polls after 10 s. Here they continue while they return new messages.
//! A poll takes a few keys at a time, or only one if nodes are too slow for that. Then a client of
//! each node polls some keys from the middle.
//!
//! With Maelstrom's rare `assign` alone, nearly all polls at a low rate would be empty. So a client
//! that has kept its keys for a second gets those of the last messages, if it lacks most of them.

mod edge_cases;
mod readback;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};
use glomer_checkers_core::internal::Cast;
use glomer_checkers_core::internal::objects::{self, LogsOp as Op, LogsOutput as Output};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::{Error, Rng};
use serde_json::json;

use self::readback::LogReads;
use super::cast::SettingExt;
use super::probe_keys::ProbeKeys;
use super::txn::{Generator, MicroOp};
use super::{
    Client, Errors, FinalContext, FinalStep, KeyAccess, Markers, OpContext, Readback, ReplyForm,
    Setting, Shape, TypedHistory, Workload, take,
};

const SEND_OK: ReplyForm = ReplyForm {
    kind: "send_ok",
    fields: &[("offset", Shape::Int)],
};
const POLL_OK: ReplyForm = ReplyForm {
    kind: "poll_ok",
    fields: &[("msgs", Shape::Messages)],
};
const COMMIT_OFFSETS_OK: ReplyForm = ReplyForm {
    kind: "commit_offsets_ok",
    fields: &[],
};
const LIST_COMMITTED_OFFSETS_OK: ReplyForm = ReplyForm {
    kind: "list_committed_offsets_ok",
    fields: &[("offsets", Shape::Offsets)],
};

/// On average, one in this number of operations gets an `assign` before it.
const ASSIGN_EVERY: u64 = 64;
/// Minimum time for which a client keeps its keys, apart from those random assignments.
const KEEPS_KEYS: Duration = Duration::from_secs(1);
/// The number of sends whose keys count as recent.
const RECENT_SENDS: usize = 8;
/// The number of keys that a client polls from the middle.
const KEYS_FROM_THE_MIDDLE: usize = 3;
/// Mean time between two crashes of the same thread's client.
const CRASH_INTERVAL: Duration = Duration::from_secs(30);
/// Duration of the final polls, unless they return new messages near its end.
const FINAL_LIMIT: Duration = Duration::from_secs(10);
/// How long the final polls continue after one that returned new messages.
const FINAL_EXTENSION: Duration = Duration::from_secs(5);
/// A node may need this number of messages to other nodes or services, one after the other, before
/// it can answer the final poll of a key.
const FINAL_HOPS: u32 = 100;
/// Mean time between two final polls of a thread.
const FINAL_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Number of keys in a final poll. A node may ask a service for each message in turn. In virtual time, each
/// reply waits for some ms, so a poll of hundreds of keys would time out only there.
const KEYS_AT_ONCE: usize = 16;
/// Time between two such polls.
const BATCH_INTERVAL: Duration = Duration::from_millis(1);
/// Number of messages that the probes first send to each new key. A node without committed offsets may return 0.
const PROBE_MESSAGES: usize = 2;

/// The highest offset of each key.
type Offsets = BTreeMap<u64, i64>;

/// The kinds of probes. The final polls have already asked for each key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    ListOffset,
    Send,
}

/// Sends and polls, half and half, with an `assign` or a crash now and then.
#[derive(Clone, Debug, Default)]
pub struct Kafka {
    generator: Generator,
    /// A transaction that waits for the `assign` before it.
    postponed: Option<Vec<MicroOp>>,
    crash_interval: Duration,
    next_crash: Duration,
    /// The highest offset of each key that a client has sent or polled.
    highest: Offsets,
    /// The acknowledged offsets of each key.
    acknowledged: BTreeMap<u64, Vec<i64>>,
    /// The keys of the last sends, the oldest first.
    recent: VecDeque<u64>,
    /// The time of each thread's last `assign`.
    assigned_at: Vec<Duration>,
    unseen: Unseen,
    finale: Option<FinalPolls>,
    probes: ProbeKeys<Access>,
    cast: Cast,
    latency: Duration,
}

impl Workload for Kafka {
    const NAME: &'static str = "kafka";
    const ABOUT: &'static str = "Append-only logs; no message may be lost or out of order";
    const STALE_READS_MATTER: bool = true;
    /// Jepsen marks no operation as final.
    const MARKS_FINAL: bool = false;
    type Op = Op;
    type Output = Output;
    type Session = KafkaConsumer;

    fn begin(&mut self, setting: &Setting) {
        *self = Kafka {
            generator: Generator::new(setting, 1),
            crash_interval: CRASH_INTERVAL / setting.concurrency.max(1) as u32,
            assigned_at: vec![Duration::ZERO; setting.concurrency],
            cast: setting.cast(),
            latency: setting.latency,
            probes: ProbeKeys::with_second_keys(setting),
            ..Kafka::default()
        };
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        let OpContext { at, rng, .. } = cx;
        if self.next_crash <= *at && rng.chance(0.5) {
            self.next_crash = *at + self.crash_interval.mul_f64(2.0 * rng.unit());
            return Some(Op::Crash);
        }
        let transaction = match self.postponed.take() {
            Some(transaction) => transaction,
            None => self.generator.transaction(rng),
        };
        let op = transaction[0];
        if rng.below(ASSIGN_EVERY) == 0 {
            self.postponed = Some(transaction);
            self.assigned_at[cx.thread] = *at;
            let (MicroOp::Read { key } | MicroOp::Write { key, .. }) = op;
            return Some(match rng.below(3) {
                0 => self.unseen.assign(key),
                _ => assign([key]),
            });
        }
        match op {
            MicroOp::Write { key, .. } => {
                if self.recent.len() == RECENT_SENDS {
                    self.recent.pop_front();
                }
                self.recent.push_back(key);
            }
            MicroOp::Read { .. } if self.lacks_recent_keys(cx) => {
                self.assigned_at[cx.thread] = cx.at;
                let keys: BTreeSet<u64> = self.recent.iter().copied().collect();
                return Some(assign(keys));
            }
            MicroOp::Read { .. } => {}
        }
        Some(send_or_poll(op))
    }

    async fn perform(
        consumer: &mut KafkaConsumer,
        client: &Client,
        op: &Op,
    ) -> Result<Output, Error> {
        let value = match op {
            Op::Crash => client.crash().await,
            Op::Assign {
                keys,
                from_beginning: true,
                ..
            } => {
                consumer.next.clear();
                consumer.next.extend(assigned(keys).map(|key| (key, 0)));
                Ok(keys.clone())
            }
            Op::Assign { keys, .. } => return consumer.assign(client, keys).await,
            Op::Send(value) => send(client, value).await,
            Op::Poll(_) => consumer.poll(client).await,
            Op::Other(notation) => match op.offsets() {
                Some(offsets) => {
                    let named =
                        |(key, at): &(Edn, Edn)| Some((key.name()?.to_owned(), at.as_int()?));
                    consumer.next.clear();
                    consumer.next.extend(offsets.iter().filter_map(named));
                    Ok(notation.value.clone())
                }
                None => Err(Error::not_supported(format!(
                    "clients of kafka cannot perform {}",
                    notation.f
                ))),
            },
        };
        value.map(Output::from)
    }

    fn completed(&mut self, operation: &Operation<Op, Output>) {
        let process = operation.process;
        let has_result = operation.output().is_some();
        if let Some((key, message)) = sent(&operation.op) {
            self.probes
                .note(process, (key, Access::Send), Some(message), has_result);
        }
        for key in listed(&operation.op).iter().filter_map(key_of) {
            self.probes
                .note(process, (key, Access::ListOffset), None, has_result);
        }
        let thread = self.cast.thread(process).unwrap_or(0);
        let (Outcome::Ok(Output { value, .. }), Op::Send(_) | Op::Poll(_)) =
            (&operation.outcome, &operation.op)
        else {
            if let (Some(finale), Outcome::Info) = (&mut self.finale, &operation.outcome) {
                finale.threads[thread].assigned.clear();
            }
            return;
        };
        let sent = sent_offset(value);
        let polled = polled_offsets(value);
        if let Some(finale) = &mut self.finale {
            finale.threads[thread].polled(&polled);
            return;
        }
        for (key, offset) in &sent {
            self.acknowledged.entry(*key).or_default().push(*offset);
        }
        merge(&mut self.highest, &sent);
        merge(&mut self.highest, &polled);
        self.unseen.note(&sent, &polled);
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        let finale = self.finale.get_or_insert_with(|| FinalPolls {
            threads: vec![FinalReader::new(&self.highest); self.cast.threads()],
            middles: middles(&self.acknowledged),
            cast: self.cast.clone(),
            latency: self.latency,
        });
        finale.step(cx)
    }

    fn probe(&mut self, node: usize, done: usize) -> Option<Op> {
        let first: [Access; PROBE_MESSAGES + 1] = [Access::Send, Access::ListOffset, Access::Send];
        let access = match (self.probes.second_key(node), done.checked_sub(first.len())) {
            (Some(key), Some(0..PROBE_MESSAGES)) => (key, Access::Send),
            (Some(_), Some(_)) => self.probes.next(node, done - PROBE_MESSAGES, &first)?,
            _ => self.probes.next(node, done, &first)?,
        };
        Some(match access {
            (key, Access::Send) => send_op(key, self.probes.new_value()),
            (key, Access::ListOffset) => assign([key]),
        })
    }

    fn repeat_probes(&mut self, rng: &Rng) {
        self.probes.repeat(rng);
    }

    fn readback(setting: &Setting) -> Option<Box<dyn Readback<Op, Output>>> {
        Some(Box::new(LogReads::new(setting)))
    }

    fn key_accesses(op: &Op, output: Option<&Output>) -> Vec<KeyAccess> {
        if let Some((key, message)) = sent(op) {
            return vec![KeyAccess {
                key: name(key),
                written: Some(message.clone()),
                read: None,
            }];
        }
        let logs = output.map_or(&[][..], |output| polled_logs(&output.value));
        let accesses = logs.iter().filter_map(|(key, pairs)| {
            let messages = pairs
                .as_seq()?
                .iter()
                .filter_map(|pair| pair.as_seq()?.get(1));
            Some(KeyAccess {
                key: name(key_of(key)?),
                written: None,
                read: Some(messages.cloned().collect()),
            })
        });
        accesses.collect()
    }

    fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
        markers.mark(body, Some("/key"), "/msg");
    }

    fn keys_of(op: &Op) -> Vec<Edn> {
        sent(op).map_or_else(|| listed(op).to_vec(), |(key, _)| vec![name(key)])
    }

    fn errors(op: &Op) -> Errors {
        match op {
            Op::Assign { .. } => Errors::Harmless,
            // A poll that fails may still have committed the offsets that it polled.
            _ => Errors::LastDefinite,
        }
    }

    fn is_write(op: &Op) -> bool {
        matches!(op, Op::Send(_))
    }

    fn check(&self, history: &TypedHistory<Op, Output>) -> Verdict {
        objects::logs(history)
    }

    /// Keys and offsets are numbers, too.
    fn value_fields() -> &'static [&'static str] {
        &[
            "send.msg",
            "send_ok",
            "poll",
            "poll_ok.msgs.*.*.1",
            "commit_offsets",
            "list_committed_offsets",
            "list_committed_offsets_ok",
        ]
    }

    fn meaning(name: &str) -> Option<&'static str> {
        glomer_checkers_core::internal::kafka::meaning(name)
    }
}

impl Kafka {
    /// Returns whether a client has had its keys for a while, and most new messages go to others.
    fn lacks_recent_keys(&self, cx: &OpContext<'_, Self>) -> bool {
        let lacks = |key: &&u64| !cx.session.next.contains_key(&key.to_string());
        self.assigned_at[cx.thread] + KEEPS_KEYS <= cx.at
            && 2 * self.recent.iter().filter(lacks).count() > self.recent.len()
    }
}

/// Returns the offset of the middle message, for some of the longest logs.
fn middles(acknowledged: &BTreeMap<u64, Vec<i64>>) -> Offsets {
    let mut logs: Vec<(&u64, &Vec<i64>)> = acknowledged.iter().collect();
    logs.sort_by_cached_key(|(_, offsets)| offsets.len());
    let longest = logs.into_iter().rev().take(KEYS_FROM_THE_MIDDLE);
    let middles = longest.map(|(key, offsets)| (*key, offsets[offsets.len() / 2]));
    middles.filter(|(_, offset)| *offset > 0).collect()
}

/// Messages that were sent and that no client has polled yet.
#[derive(Clone, Debug, Default)]
struct Unseen {
    /// The last sent offset of each key that has unpolled messages.
    sent: Offsets,
    polled: Offsets,
}

impl Unseen {
    fn note(&mut self, sent: &Offsets, polled: &Offsets) {
        merge(&mut self.sent, sent);
        merge(&mut self.polled, polled);
        let last = |offsets: &Offsets, key| offsets.get(key).copied().unwrap_or(-1);
        let caught_up: Vec<u64> = [&self.sent, &self.polled]
            .into_iter()
            .flat_map(Offsets::keys)
            .filter(|key| last(&self.polled, key) >= last(&self.sent, key))
            .copied()
            .collect();
        for key in caught_up {
            self.sent.remove(&key);
            self.polled.remove(&key);
        }
    }

    /// Returns an `assign` of this key and of all keys with unpolled messages.
    fn assign(&self, key: u64) -> Op {
        let mut keys: Vec<u64> = self.sent.keys().copied().collect();
        if !self.sent.contains_key(&key) {
            keys.push(key);
        }
        let states = self.sent.iter().map(|(key, sent)| {
            let polled = self.polled.get(key).copied().unwrap_or(-1);
            let state = Edn::map([("polled", polled.into()), ("sent", (*sent).into())]);
            (Edn::from(*key), state)
        });
        Op::Assign {
            keys: names(keys),
            from_beginning: false,
            unseen: (!self.sent.is_empty()).then(|| Edn::Map(states.collect())),
        }
    }
}

/// The final phase, in which each thread polls until it has seen every offset that was seen before.
#[derive(Clone, Debug)]
struct FinalPolls {
    threads: Vec<FinalReader>,
    /// The offsets from which the first thread of each node polls again.
    middles: Offsets,
    cast: Cast,
    latency: Duration,
}

/// The final polls of a thread.
#[derive(Clone, Debug)]
struct FinalReader {
    /// The offsets that the thread still has to reach.
    missing: Offsets,
    /// The greatest polled offsets.
    reached: Offsets,
    /// The keys of the thread's client. A new client has none.
    assigned: Vec<u64>,
    /// Whether the thread has keys left for which it has not asked.
    has_more_keys: bool,
    /// Whether its last operation was a poll.
    has_polled: bool,
    /// Whether the thread polls one key at a time.
    by_key: bool,
    /// Whether the thread has read all logs, and polls some of them again.
    is_in_the_middle: bool,
    has_news: bool,
    next_poll: Duration,
    deadline: Duration,
}

impl FinalReader {
    fn new(highest: &Offsets) -> FinalReader {
        FinalReader {
            missing: highest.clone(),
            reached: Offsets::new(),
            assigned: Vec::new(),
            has_more_keys: false,
            has_polled: false,
            by_key: false,
            is_in_the_middle: false,
            has_news: false,
            next_poll: Duration::ZERO,
            deadline: FINAL_LIMIT,
        }
    }

    fn polled(&mut self, offsets: &Offsets) {
        let before = self.reached.clone();
        merge(&mut self.reached, offsets);
        self.has_news |= before != self.reached;
        self.missing
            .retain(|key, target| offsets.get(key).is_none_or(|seen| seen < target));
    }

    /// Assigns up to this number of the keys that the thread lacks.
    fn assign(&mut self, count: usize) -> FinalStep<Op> {
        self.assigned = self.missing.keys().take(count).copied().collect();
        self.has_more_keys = !self.by_key && self.missing.len() > count;
        FinalStep::Invoke(Op::Assign {
            keys: names(self.assigned.iter().copied()),
            from_beginning: true,
            unseen: None,
        })
    }
}

impl FinalPolls {
    fn step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        let mut of_node = self.cast.threads_beside(cx.thread);
        let has_read_all =
            |reader: &FinalReader| reader.missing.is_empty() || reader.is_in_the_middle;
        let node_was_read = of_node.any(|thread| has_read_all(&self.threads[thread]));
        // How long a thread that polls one key at a time waits for new messages.
        let patience = FINAL_LIMIT + FINAL_HOPS * self.latency;
        let reader = &mut self.threads[cx.thread];
        if reader.missing.is_empty() {
            if reader.is_in_the_middle
                || cx.thread >= self.cast.client_nodes().len()
                || self.middles.is_empty()
            {
                return FinalStep::Done;
            }
            *reader = FinalReader {
                assigned: self.middles.keys().copied().collect(),
                is_in_the_middle: true,
                deadline: cx.elapsed + FINAL_EXTENSION,
                ..FinalReader::new(&self.middles)
            };
            let offsets = self.middles.iter();
            let offsets = offsets.map(|(key, offset)| (name(*key), (*offset).into()));
            return FinalStep::Invoke(Op::assign_at(offsets.collect()));
        }
        // After a timeout, the thread has a new client without keys.
        if reader.is_in_the_middle && reader.assigned.is_empty() {
            return FinalStep::Done;
        }
        // A key that lags behind must not keep the thread from asking for the others.
        if std::mem::take(&mut reader.has_polled) && reader.has_more_keys && !reader.has_news {
            reader.deadline = cx.elapsed + FINAL_LIMIT;
            return reader.assign(usize::MAX);
        }
        if std::mem::take(&mut reader.has_news) {
            let extension = if reader.by_key {
                patience
            } else {
                FINAL_EXTENSION
            };
            reader.deadline = reader.deadline.max(cx.elapsed + extension);
        }
        if reader.deadline <= cx.elapsed {
            // A thread without keys got no reply to a poll.
            let was_too_slow = reader.assigned.is_empty();
            if reader.by_key || !was_too_slow || node_was_read {
                return FinalStep::Done;
            }
            reader.by_key = true;
            reader.deadline = cx.elapsed + patience;
        }
        let has_work = reader
            .assigned
            .iter()
            .any(|key| reader.missing.contains_key(key));
        match cx.done {
            0 => FinalStep::Invoke(Op::Crash),
            1 => reader.assign(KEYS_AT_ONCE),
            _ if reader.by_key && !has_work => reader.assign(1),
            _ if reader.has_more_keys && !has_work => reader.assign(KEYS_AT_ONCE),
            _ if cx.elapsed < reader.next_poll => FinalStep::Wait(reader.next_poll),
            _ => {
                let pause = if reader.has_more_keys {
                    BATCH_INTERVAL
                } else {
                    stagger(FINAL_POLL_INTERVAL, cx.rng)
                };
                reader.next_poll = cx.elapsed + pause;
                reader.has_polled = true;
                FinalStep::Invoke(poll())
            }
        }
    }
}

fn stagger(interval: Duration, rng: &Rng) -> Duration {
    interval.mul_f64(2.0 * rng.unit())
}

fn poll() -> Op {
    Op::Poll(Edn::vector([Edn::vector([Edn::kw("poll")])]))
}

fn send_or_poll(op: MicroOp) -> Op {
    match op {
        MicroOp::Read { .. } => poll(),
        MicroOp::Write { key, value } => send_op(key, value.into()),
    }
}

fn send_op(key: u64, message: Edn) -> Op {
    Op::Send(Edn::vector([Edn::vector([
        Edn::kw("send"),
        name(key),
        message,
    ])]))
}

/// Returns the key and the message of a send.
fn sent(op: &Op) -> Option<(u64, &Edn)> {
    let Op::Send(value) = op else { return None };
    match micro_op(value)? {
        [_, key, message] => Some((key_of(key)?, message)),
        _ => None,
    }
}

/// Returns the keys for whose committed offsets an operation asks.
fn listed(op: &Op) -> &[Edn] {
    match op {
        Op::Assign {
            keys,
            from_beginning: false,
            ..
        } => keys.as_seq().unwrap_or_default(),
        _ => &[],
    }
}

fn assign(keys: impl IntoIterator<Item = u64>) -> Op {
    Op::Assign {
        keys: names(keys),
        from_beginning: false,
        unseen: None,
    }
}

fn name(key: u64) -> Edn {
    key.to_string().into()
}

fn names(keys: impl IntoIterator<Item = u64>) -> Edn {
    Edn::vector(keys.into_iter().map(name))
}

fn key_of(name: &Edn) -> Option<u64> {
    name.name()?.parse().ok()
}

fn merge(into: &mut Offsets, offsets: &Offsets) {
    for (key, offset) in offsets {
        let highest = into.entry(*key).or_insert(*offset);
        *highest = (*highest).max(*offset);
    }
}

/// Returns the only operation of a completed transaction.
fn micro_op(value: &Edn) -> Option<&[Edn]> {
    value.as_seq()?.first()?.as_seq()
}

/// Returns the keys of a completed poll, each with its pairs of offset and message.
fn polled_logs(value: &Edn) -> &[(Edn, Edn)] {
    match micro_op(value) {
        Some([f, messages]) if f.name() == Some("poll") => messages.as_map().unwrap_or(&[]),
        _ => &[],
    }
}

/// Returns the offset of a completed send, by its key.
fn sent_offset(value: &Edn) -> Offsets {
    let sent = || {
        let [f, key, pair] = micro_op(value)? else {
            return None;
        };
        let offset = pair.as_seq()?.first()?.as_int()?;
        (f.name() == Some("send")).then_some((key_of(key)?, offset.max(0)))
    };
    sent().into_iter().collect()
}

/// Returns the highest offset of each key in a completed poll; -1 for a key without messages.
fn polled_offsets(value: &Edn) -> Offsets {
    let mut highest = Offsets::new();
    for (key, pairs) in polled_logs(value) {
        let Some(key) = key_of(key) else { continue };
        let pairs = pairs.as_seq().unwrap_or(&[]).iter();
        let offsets = pairs.filter_map(|pair| pair.as_seq()?.first()?.as_int());
        highest.insert(key, offsets.fold(-1, i64::max));
    }
    highest
}

/// Sends a message, and returns the operation with its offset: `[[:send key [offset message]]]`.
async fn send(client: &Client, value: &Edn) -> Result<Edn, Error> {
    let json = value.to_json();
    let body = json!({"type": "send", "key": json[0][1], "msg": json[0][2]});
    let mut reply = client.ask(body, &SEND_OK).await?;
    let mut send = micro_op(value).unwrap_or(&[]).to_vec();
    if let Some(message) = send.pop() {
        let offset = take(&mut reply, "offset");
        send.push(Edn::vector([offset, message]));
    }
    Ok(Edn::vector([Edn::Vector(send)]))
}

/// The session of a client: the offsets from which it polls. It commits the offsets that it has
/// polled.
#[derive(Debug, Default)]
pub struct KafkaConsumer {
    /// The next offset to poll, by the name of the key.
    next: BTreeMap<String, i64>,
}

impl KafkaConsumer {
    async fn assign(&mut self, client: &Client, keys: &Edn) -> Result<Output, Error> {
        let body = json!({"type": "list_committed_offsets", "keys": keys.to_json()});
        let mut reply = client.ask(body, &LIST_COMMITTED_OFFSETS_OK).await?;
        let committed = take(&mut reply, "offsets");
        let start = |key: &String| {
            let own = self.next.get(key).copied();
            own.or_else(|| committed.get(key)?.as_int()).unwrap_or(0)
        };
        let next = assigned(keys).map(|key| (start(&key), key));
        self.next = next.map(|(offset, key)| (key, offset)).collect();
        Ok(Output {
            committed: Some(committed),
            ..keys.clone().into()
        })
    }

    async fn poll(&mut self, client: &Client) -> Result<Edn, Error> {
        let body = json!({"type": "poll", "offsets": self.next});
        let mut reply = client.ask(body, &POLL_OK).await?;
        let messages = take(&mut reply, "msgs");
        let mut commit = BTreeMap::new();
        let mut moved = self.next.clone();
        for (key, pairs) in messages.as_map().unwrap_or(&[]) {
            let key = key.name().unwrap_or_default();
            let pairs = pairs.as_seq().unwrap_or(&[]).iter();
            let highest = pairs.filter_map(|pair| pair.as_seq()?[0].as_int()).max();
            let next = moved.entry(key.to_owned()).or_insert(0);
            *next = (*next).max(highest.unwrap_or(-1).saturating_add(1));
            if let Some(highest) = highest {
                commit.insert(key.to_owned(), highest.max(0));
            }
        }
        if !commit.is_empty() {
            let body = json!({"type": "commit_offsets", "offsets": commit});
            client.ask(body, &COMMIT_OFFSETS_OK).await?;
        }
        // The history lacks the messages of a poll whose commit fails, so the client polls them again.
        self.next = moved;
        Ok(Edn::vector([Edn::vector([Edn::kw("poll"), messages])]))
    }
}

/// Returns the names of the keys that an `assign` assigns.
fn assigned(value: &Edn) -> impl Iterator<Item = String> {
    let names = value.as_seq().unwrap_or(&[]).iter();
    names.filter_map(|key| key.name().map(str::to_owned))
}
