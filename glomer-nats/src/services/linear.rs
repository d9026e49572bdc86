//! A linearizable key-value store on a log: `lin-kv` and `seq-kv`.
//!
//! A JetStream read may be stale, and several instances of the service may run at once. So the
//! store uses optimistic concurrency control, and trusts only the conditional append, which is a
//! compare-and-set on a key's latest sequence number.
//!
//! Requests that arrive while their key is busy wait, and then form a *round*. The store applies
//! them in order to the last known value, in memory. Then it appends the result, on condition that
//! the key's latest record is still the expected one. After a conflict, it applies the requests
//! again to the newer record.
//!
//! # Invariant
//!
//! A result is sent only after the log has accepted its round's record directly on top of the
//! record that the result was computed from. That append lies between each request and its reply,
//! so it is the linearization point of the round's requests, in their order. This includes reads: a
//! round that changes nothing appends the same value again, only to prove that it was not stale.
//!
//! Keys need no coordination, because linearizability is local (Herlihy and Wing, "Linearizability:
//! A Correctness Condition for Concurrent Objects", 1990).
//!
//! # Lost acknowledgements
//!
//! If an append's outcome is unknown, the store retries it with the same condition, so the log
//! accepts at most one attempt. Each change has a unique name. If the retry conflicts with a record
//! that has this name, an earlier attempt succeeded. Otherwise the outcome stays unknown, because
//! the record may have been accepted and then overwritten. Requests that would have changed the
//! value then get an indefinite error, since applying them twice is unsafe. The others are retried.

use super::key::key_subject;
use super::log::{Appended, LoadError, Log, Record};
use super::reply::{error, outcome_unknown, stored_after_loss, unavailable, value_too_long};
use super::retries::Retries;
use glomer_runtime::sim::service::{Flavour, KvRequest};
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::oneshot;
use tokio::time::{Duration, Instant};

/// A key-value store for any number of concurrent clients.
pub(super) struct Linear<L> {
    log: L,
    /// The time limit of a request.
    timeout: Duration,
    /// The prefix of the names of this store's changes, which is unique.
    name: String,
    changes: AtomicU64,
    /// For each key in progress, the requests that arrived in the meantime.
    waiting: Mutex<HashMap<String, Vec<Waiting>>>,
}

struct Waiting {
    request: KvRequest,
    arrived: Instant,
    reply: oneshot::Sender<String>,
}

impl Waiting {
    fn answer(self, reply: String) {
        // The client may no longer wait.
        let _ = self.reply.send(reply);
    }
}

impl<L: Log> Linear<L> {
    pub(super) fn new(log: L, name: String, timeout: Duration) -> Arc<Linear<L>> {
        Arc::new(Linear {
            log,
            timeout,
            name,
            changes: AtomicU64::new(0),
            waiting: Mutex::default(),
        })
    }

    /// Returns the body of the reply to a request, without `in_reply_to`.
    pub(super) async fn ask(self: &Arc<Self>, request: KvRequest) -> String {
        let key = match key_subject(request.key()) {
            Ok(key) => key,
            Err(reply) => return reply,
        };
        let (reply, answer) = oneshot::channel();
        let waiting = Waiting {
            request,
            arrived: Instant::now(),
            reply,
        };
        match self.lock().entry(key) {
            Entry::Occupied(mut busy) => busy.get_mut().push(waiting),
            Entry::Vacant(idle) => {
                tokio::spawn(Arc::clone(self).handle_key(idle.key().clone(), vec![waiting]));
                idle.insert(Vec::new());
            }
        }
        let lost = |_| error(13, "the service failed while it handled the request");
        answer.await.unwrap_or_else(lost)
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, HashMap<String, Vec<Waiting>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Handles the requests for a key until no more arrive.
    async fn handle_key(self: Arc<Self>, key: String, mut requests: Vec<Waiting>) {
        let mut task = KeyTask {
            store: &self,
            key: &key,
            is_done: false,
        };
        let mut known = None;
        loop {
            known = self.handle_requests(&key, known, requests).await;
            let mut waiting = self.lock();
            requests = waiting
                .get_mut(&key)
                .map(std::mem::take)
                .unwrap_or_default();
            if requests.is_empty() {
                waiting.remove(&key);
                task.is_done = true;
                return;
            }
        }
    }

    /// Handles requests, oldest first. Returns the latest record of the key, if known.
    async fn handle_requests(
        &self,
        key: &str,
        mut known: Option<Record>,
        mut requests: Vec<Waiting>,
    ) -> Option<Record> {
        let mut retries = Retries::until(requests.first()?.arrived + self.timeout);
        while !requests.is_empty() {
            let before = match known.take() {
                Some(record) => record,
                None => match self.log.load(key).await {
                    Ok(record) => record,
                    Err(LoadError::Unavailable(_)) if retries.wait().await => continue,
                    Err(error) => {
                        for waiting in requests {
                            waiting.answer(unavailable(error.reason()));
                        }
                        return None;
                    }
                },
            };
            let round = Round::new(before, requests, self.change(), self.log.max_value());
            match round.append(&self.log, key, &mut retries).await {
                RoundResult::TimedOut => return None,
                RoundResult::Appended { left, latest } => {
                    requests = left;
                    known = Some(latest);
                }
            }
        }
        known
    }

    fn change(&self) -> String {
        let number = self.changes.fetch_add(1, Ordering::Relaxed);
        format!("{}.{number}", self.name)
    }
}

/// The task that handles the requests for a key.
struct KeyTask<'a, L> {
    store: &'a Linear<L>,
    key: &'a str,
    is_done: bool,
}

impl<L> Drop for KeyTask<'_, L> {
    /// If the task fails, answers the waiting requests with an error. The next request starts a new
    /// task.
    fn drop(&mut self) {
        if !self.is_done {
            let waiting = &self.store.waiting;
            let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
            waiting.remove(self.key);
        }
    }
}

/// Requests that were applied to the expected record of their key.
struct Round {
    expected: u64,
    after: Record,
    /// The name of the change; `None` if the round only repeats the record.
    change: Option<String>,
    requests: Vec<Applied>,
}

struct Applied {
    waiting: Waiting,
    changes: bool,
    reply: String,
}

enum RoundResult {
    /// All requests are answered, because the time is over.
    TimedOut,
    /// All requests are answered except `left`. Try these again on the latest record.
    Appended { left: Vec<Waiting>, latest: Record },
}

impl Round {
    fn new(before: Record, requests: Vec<Waiting>, change: String, max_value: usize) -> Round {
        let mut after = before.clone();
        let mut apply = |waiting: Waiting| {
            let mut step = waiting.request.apply(after.value.as_ref(), Flavour::Usual);
            let too_long = |value: &_| value_too_long(value, max_value);
            if let Some(reply) = step.written.as_ref().and_then(too_long) {
                step.written = None;
                step.reply = reply;
            }
            let changes = step.written.is_some();
            if changes {
                after.value = step.written;
            }
            Applied {
                waiting,
                changes,
                reply: step.reply,
            }
        };
        let requests: Vec<Applied> = requests.into_iter().map(&mut apply).collect();
        let changes = requests.iter().any(|request| request.changes);
        let change = changes.then_some(change);
        if let Some(change) = &change {
            after.change.clone_from(change);
        }
        Round {
            expected: before.sequence,
            after,
            change,
            requests,
        }
    }

    async fn append(mut self, log: &impl Log, key: &str, retries: &mut Retries) -> RoundResult {
        // The reply to changes, once an append of this round may have been stored.
        let mut indefinite_reply = None;
        let mut is_transient = true;
        let (latest, mut ours) = loop {
            let why = match log.append(key, Some(self.expected), &self.after).await {
                Appended::At(sequence) => {
                    self.after.sequence = sequence;
                    break (self.after, true);
                }
                Appended::Conflict(latest) => match log.load(key).await {
                    // This record is the latest one at the time of the conflict, or a later
                    // one.
                    Ok(found)
                        if found.sequence > self.expected || Some(found.sequence) == latest =>
                    {
                        break (found, false);
                    }
                    Ok(_) => "another append to the key is in flight".to_owned(),
                    Err(error) => {
                        is_transient = matches!(error, LoadError::Unavailable(_));
                        error.reason().to_owned()
                    }
                },
                Appended::Refused(why) => why,
                Appended::Forbidden(why) => {
                    is_transient = false;
                    why
                }
                Appended::AfterLoss(why) => {
                    is_transient = false;
                    indefinite_reply = Some(stored_after_loss(&why));
                    why
                }
                Appended::Unknown(why) => {
                    indefinite_reply = Some(outcome_unknown(&why));
                    why
                }
            };
            if !is_transient || !retries.wait().await {
                for request in self.requests {
                    let reply = match &indefinite_reply {
                        Some(reply) if request.changes => reply.clone(),
                        _ => unavailable(&why),
                    };
                    request.waiting.answer(reply);
                }
                return RoundResult::TimedOut;
            }
        };
        // Change names are unique. So a record with our name comes from our append.
        ours |= self.change.is_some_and(|change| change == latest.change);
        let mut left = Vec::new();
        for request in self.requests {
            match &indefinite_reply {
                _ if ours => request.waiting.answer(request.reply),
                Some(reply) if request.changes => request.waiting.answer(reply.clone()),
                _ => left.push(request.waiting),
            }
        }
        RoundResult::Appended { left, latest }
    }
}
