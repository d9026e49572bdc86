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

/// An operation of a client.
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
        /// The token.
        token: u64,
        /// The value.
        value: u64,
    },
    /// Release a lock.
    Release {
        /// The number of the lock.
        lock: u64,
        /// The token.
        token: u64,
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

type Done<'h> = &'h Operation<Op, Answer>;
type Operations<'h> = Vec<Done<'h>>;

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
            Some((lock, token)) if cx.rng.chance(0.2) => Op::Release { lock, token },
            Some((lock, token)) => Op::Write {
                lock,
                token,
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
            // In a replay, the client may not have got the token that the schedule names.
            Op::Write { lock, token, .. } | Op::Release { lock, token }
                if *held != Some((lock, token)) =>
            {
                Err(Error::precondition_failed("the client lacks this token"))
            }
            Op::Write { lock, token, value } => {
                let accepted = client.call(Write { lock, token, value }).await?;
                if !accepted {
                    *held = None;
                }
                Ok(Answer::Accepted(accepted))
            }
            Op::Release { lock, token } => {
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
        let mut granted: BTreeMap<(u64, u64), Operations<'_>> = BTreeMap::new();
        let mut accepted: BTreeMap<u64, Operations<'_>> = BTreeMap::new();
        for operation in history {
            match (&operation.op, operation.output()) {
                (Op::Acquire { lock }, Some(Answer::Token(Some(token)))) => {
                    granted.entry((*lock, *token)).or_default().push(operation);
                }
                (Op::Write { lock, .. }, Some(Answer::Accepted(true))) => {
                    accepted.entry(*lock).or_default().push(operation);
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
        if let Some((earlier, later)) = late.first() {
            let others = late.len() - 1;
            verdict = verdict.because(explain(history, &granted, earlier, later, others));
        }
        again.iter().fold(verdict, |verdict, ((lock, _), them)| {
            let reason = Reason::new(format!("lock {lock} was given twice with the same token"));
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

fn token(write: &Operation<Op, Answer>) -> u64 {
    match write.op {
        Op::Write { token, .. } | Op::Release { token, .. } => token,
        Op::Acquire { .. } => 0,
    }
}

/// Returns the accepted writes that began after another one with a greater token had ended, each
/// with that one.
fn late<'h>(writes: &Operations<'h>) -> Vec<(Done<'h>, Done<'h>)> {
    let mut ended = writes.clone();
    ended.sort_by_key(|write| write.completed);
    let mut ended = ended.into_iter().peekable();
    let mut greatest: Option<&Operation<Op, Answer>> = None;
    let mut late = Vec::new();
    // The writes are in the order in which they began.
    for &write in writes {
        while let Some(before) = ended.next_if(|before| before.precedes(write)) {
            if greatest.is_none_or(|greatest| token(greatest) < token(before)) {
                greatest = Some(before);
            }
        }
        if let Some(greatest) = greatest.filter(|greatest| token(write) < token(greatest)) {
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
    granted: &BTreeMap<(u64, u64), Operations<'_>>,
    late: &Operation<Op, Answer>,
    later: &Operation<Op, Answer>,
    others: usize,
) -> Reason {
    let (Op::Write { lock, .. } | Op::Release { lock, .. } | Op::Acquire { lock }) = late.op;
    let mut reason = Reason::new(format!(
        "a write of lock {lock} was accepted after one of a later holder"
    ));
    for write in [late, later] {
        let token = token(write);
        for holder in granted.get(&(lock, token)).into_iter().flatten() {
            let text = grant(history, holder, &format!("the holder of token {token}"));
            reason = reason.because(text, [holder.invoked.index]);
        }
    }
    for (write, when) in [(later, "accepted"), (late, "then accepted")] {
        let who = history.who(write.process);
        let end = write.completed.unwrap_or(write.invoked);
        let text = format!(
            "{who} {when} a write with token {}, between {} and {end}.",
            token(write),
            write.invoked,
        );
        reason = reason.because(text, [write.invoked.index]);
    }
    match others {
        0 => reason,
        1 => reason.same_for("another write"),
        _ => reason.same_for(format!("{others} other writes")),
    }
}
