//! The operations of clients of a lock service, and the check of their history.

use std::collections::BTreeMap;

use glomer_workbench::prelude::*;

use super::server::{Acquire, Release, Write};

/// Clients acquire locks, write the protected values, and release the locks. After a write of a
/// holder, no write of an earlier holder may be accepted.
///
/// Two clients may both believe that they hold a lock, because clocks differ. The check cannot see
/// that. It can see their writes.
#[derive(Clone, Debug)]
pub struct Locks;

/// The number of locks.
const LOCKS: u64 = 3;

/// An operation of a client. It has no token, because a replay without some earlier operations gets other tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Op {
    /// Acquire a lock.
    Acquire {
        /// The number of the lock.
        lock: u64,
    },
    /// Write the protected value, with the token of the holder.
    Write {
        /// The number of the lock.
        lock: u64,
        /// The value.
        value: u64,
    },
    /// Release a lock.
    Release {
        /// The number of the lock.
        lock: u64,
    },
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The token of the new holder; `None` if the lock was not available.
    Token(Option<u64>),
    /// Whether the write was accepted.
    Accepted(bool),
    /// The lock was released.
    Released,
}

/// An accepted write, with the lock and the token that its client held.
#[derive(Clone, Copy)]
struct Fenced<'h> {
    operation: &'h Operation<Op, Answer>,
    lock: u64,
    token: u64,
}

/// The acquisitions of each lock and token.
type Grants<'h> = BTreeMap<(u64, u64), Vec<&'h Operation<Op, Answer>>>;

impl Workload for Locks {
    const NAME: &'static str = "locks";
    const ABOUT: &'static str = "Clients take locks; no write comes after one of a later holder";
    type Op = Op;
    type Output = Answer;
    /// The lock that the client holds, and its token.
    type Session = Option<(u64, u64)>;

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(match *cx.session {
            None => Op::Acquire {
                lock: cx.rng.below(LOCKS),
            },
            Some((lock, _)) if cx.rng.chance(0.2) => Op::Release { lock },
            Some((lock, _)) => Op::Write {
                lock,
                value: cx.rng.below(1_000),
            },
        })
    }

    async fn perform(
        held: &mut Option<(u64, u64)>,
        client: &Client,
        op: &Op,
    ) -> Result<Answer, Error> {
        match *op {
            Op::Acquire { lock } => {
                let token = client.call(Acquire { lock }).await?;
                *held = token.map(|token| (lock, token));
                Ok(Answer::Token(token))
            }
            Op::Write { lock, value } => {
                let token = token_of(*held, lock)?;
                let accepted = client.call(Write { lock, token, value }).await?;
                if !accepted {
                    *held = None;
                }
                Ok(Answer::Accepted(accepted))
            }
            Op::Release { lock } => {
                let token = token_of(*held, lock)?;
                client.call(Release { lock, token }).await?;
                *held = None;
                Ok(Answer::Released)
            }
        }
    }

    /// Keeps the acquisition of a token when a failing run is shrunk, since later operations need
    /// it.
    fn goes_with(earlier: &Op, later: &Op) -> bool {
        match (earlier, later) {
            (Op::Acquire { lock: taken }, Op::Write { lock, .. } | Op::Release { lock, .. }) => {
                taken == lock
            }
            _ => false,
        }
    }

    fn check(&self, history: &TypedHistory<Op, Answer>) -> Verdict {
        let mut granted = Grants::new();
        let mut accepted: BTreeMap<u64, Vec<Fenced<'_>>> = BTreeMap::new();
        // A process has one session, so it writes with the token of its last acquisition.
        let mut tokens = BTreeMap::new();
        for operation in history {
            match (&operation.op, operation.output()) {
                (&Op::Acquire { lock }, Some(&Answer::Token(Some(token)))) => {
                    tokens.insert(operation.process, token);
                    granted.entry((lock, token)).or_default().push(operation);
                }
                (&Op::Write { lock, .. }, Some(Answer::Accepted(true))) => {
                    let Some(&token) = tokens.get(&operation.process) else {
                        return Verdict::unknown("a client wrote before it had a token");
                    };
                    let write = Fenced {
                        operation,
                        lock,
                        token,
                    };
                    accepted.entry(lock).or_default().push(write);
                }
                _ => {}
            }
        }

        let again: Vec<_> = granted.iter().filter(|(_, them)| them.len() > 1).collect();
        let late: Vec<_> = accepted.values().flat_map(|writes| late(writes)).collect();
        let mut verdict = Verdict::new(again.is_empty() && late.is_empty())
            .figure("granted-count", granted.len())
            .figure(
                "accepted-count",
                accepted.values().map(Vec::len).sum::<usize>(),
            )
            .figure("late-count", late.len());
        if let Some(&(earlier, later)) = late.first() {
            let others = late.len() - 1;
            verdict = verdict.because(explain(history, &granted, earlier, later, others));
        }
        again.iter().fold(verdict, |verdict, ((lock, _), them)| {
            let reason = Reason::new(format!("lock {lock} was given twice with the same token"))
                .about("lock", lock);
            verdict.because(them.iter().fold(reason, |reason, operation| {
                reason.because(
                    grant(history, operation, "a client"),
                    [operation.invoked.index],
                )
            }))
        })
    }

    /// The report follows a token from node to node. The numbers of locks are no tokens.
    fn value_fields() -> &'static [&'static str] {
        &[
            "acquire",
            "acquire_ok.token",
            "promise.token",
            "promise_ok.token",
            "write.token",
            "accept.token",
            "release.token",
            "end.token",
        ]
    }

    fn meaning(name: &str) -> Option<&'static str> {
        match name {
            "granted-count" => Some("how often a lock was given to a client"),
            "accepted-count" => Some("how many writes of holders were accepted"),
            "late-count" => Some("how many of them began after one of a later holder had ended"),
            _ => None,
        }
    }
}

/// Returns the token with which the client holds a lock. In a replay, it may not have got the lock.
fn token_of(held: Option<(u64, u64)>, lock: u64) -> Result<u64, Error> {
    match held {
        Some((held, token)) if held == lock => Ok(token),
        _ => Err(Error::precondition_failed("the client lacks this lock")),
    }
}

/// Returns the accepted writes that began after another one with a greater token had ended, each
/// with that one.
fn late<'h>(writes: &[Fenced<'h>]) -> Vec<(Fenced<'h>, Fenced<'h>)> {
    let mut ended = writes.to_vec();
    ended.sort_by_key(|write| write.operation.completed);
    let mut ended = ended.into_iter().peekable();
    let mut greatest: Option<Fenced<'h>> = None;
    let mut late = Vec::new();
    // The writes are in the order in which they began.
    for &write in writes {
        while let Some(before) = ended.next_if(|other| other.operation.precedes(write.operation)) {
            if greatest.is_none_or(|greatest| greatest.token < before.token) {
                greatest = Some(before);
            }
        }
        if let Some(greatest) = greatest.filter(|greatest| write.token < greatest.token) {
            late.push((write, greatest));
        }
    }
    late
}

/// Describes who gave a lock to the holder of a token.
fn grant(
    history: &TypedHistory<Op, Answer>,
    operation: &Operation<Op, Answer>,
    to: &str,
) -> String {
    let end = operation.completed.unwrap_or(operation.invoked);
    let who = history.who(operation.process);
    format!("{who} gave it to {to} at {end}.")
}

/// Explains why a write should not have been accepted.
fn explain(
    history: &TypedHistory<Op, Answer>,
    granted: &Grants<'_>,
    late: Fenced<'_>,
    later: Fenced<'_>,
    others: usize,
) -> Reason {
    let lock = late.lock;
    let mut reason = Reason::new(format!(
        "a write of lock {lock} was accepted after one of a later holder"
    ))
    .about("lock", lock);
    for token in [late.token, later.token] {
        for holder in granted.get(&(lock, token)).into_iter().flatten() {
            let text = grant(history, holder, &format!("the holder of token {token}"));
            reason = reason.because(text, [holder.invoked.index]);
        }
    }
    for (fenced, when) in [(later, "accepted"), (late, "then accepted")] {
        let write = fenced.operation;
        let who = history.who(write.process);
        let end = write.completed.unwrap_or(write.invoked);
        let text = format!(
            "{who} {when} a write with token {}, between {} and {end}.",
            fenced.token, write.invoked,
        );
        reason = reason.because(text, [write.invoked.index]);
    }
    match others {
        0 => reason,
        1 => reason.same_for("another write"),
        _ => reason.same_for(format!("{others} other writes")),
    }
}
