//! Locks, with and without fencing tokens.

use super::registers::integer;
use crate::checker::{FencedLock, LockOp, Mutex, linearizable};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};
use crate::history::typed::TypedHistory;
use crate::verdict::Verdict;

/// An operation of a client on a lock. If there are several locks, the key or else the value is the
/// name of the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AcquireOrRelease {
    /// Acquire the lock.
    Acquire(Edn),
    /// Release the lock.
    Release(Edn),
}

impl NotedOp for AcquireOrRelease {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            Self::Acquire(lock) => Notation::new("acquire", lock.clone()),
            Self::Release(lock) => Notation::new("release", lock.clone()),
        })
    }

    fn read(notation: &Notation) -> Result<Self, String> {
        let key = notation.extra.iter().find(|(name, _)| name == "key");
        let lock = key.map_or(&notation.value, |(_, key)| key).clone();
        match notation.f.as_str() {
            "acquire" => Ok(Self::Acquire(lock)),
            "release" => Ok(Self::Release(lock)),
            other => Err(crate::words::unknown(other, &["acquire", "release"])),
        }
    }
}

/// Checks that each lock has one holder at a time.
pub fn mutex(history: &TypedHistory<AcquireOrRelease, Edn>) -> Verdict {
    linearizable(&locks(history, |_| ()), &Mutex::default())
}

/// Checks that each lock has one holder at a time, and that each holder gets a greater token than
/// all holders before it. The token is the result of an acquisition: a number, or a map with a
/// `:fence` or `:token`.
pub fn fenced_lock(history: &TypedHistory<AcquireOrRelease, Edn>) -> Verdict {
    let token = |output: &Edn| {
        let field = output.get("fence").or_else(|| output.get("token"));
        match field.unwrap_or(output) {
            // Protocol Buffers have each large number as text, and ZooKeeper pads it with zeros.
            Edn::String(digits) => digits.parse().ok(),
            token => integer(token),
        }
    };
    let mut acquired = history.iter().filter_map(|operation| match operation.op {
        AcquireOrRelease::Acquire(_) => operation.output(),
        AcquireOrRelease::Release(_) => None,
    });
    if !acquired.any(|output| token(output).is_some()) {
        return Verdict::unknown("no acquisition returned a fencing token: check it as a mutex");
    }
    linearizable(&locks(history, token), &FencedLock::default())
}

/// Converts the operations for the model, with their processes and results.
fn locks<Output>(
    history: &TypedHistory<AcquireOrRelease, Edn>,
    output: impl Fn(&Edn) -> Output,
) -> TypedHistory<LockOp<Edn>, Output> {
    let operations = history.iter().map(|operation| {
        let (lock, acquires) = match &operation.op {
            AcquireOrRelease::Acquire(lock) => (lock.clone(), true),
            AcquireOrRelease::Release(lock) => (lock.clone(), false),
        };
        let op = LockOp {
            lock,
            process: history.first_process(operation.process),
            acquires,
        };
        operation.with(op, &output)
    });
    history.same_cast(operations.collect())
}
