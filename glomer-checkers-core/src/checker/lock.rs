//! Models of locks with one holder at a time.

use std::fmt;

use super::{Effect, Model};

/// An operation of a client on a lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct LockOp<Name> {
    /// The lock.
    pub lock: Name,
    /// The process, for messages.
    pub process: u64,
    /// `true` to acquire the lock, `false` to release it.
    pub acquires: bool,
}

impl<Name> LockOp<Name> {
    fn words(&self, fence: Option<i64>) -> String {
        let f = if self.acquires { "acquire" } else { "release" };
        let fence = fence.map(|fence| format!(" with fence {fence}"));
        format!(
            "{f} by process {}{}",
            self.process,
            fence.unwrap_or_default()
        )
    }

    /// Returns the state of a lock after this operation, if it is possible.
    fn step(&self, state: LockState) -> Option<LockState> {
        match (state, self.acquires) {
            (LockState::Free, true) => Some(LockState::By(self.process)),
            (LockState::By(holder), false) if holder == self.process => Some(LockState::Free),
            _ => None,
        }
    }
}

/// A model of locks with one holder at a time, for [`linearizable`](super::linearizable). Only a
/// free lock can be acquired, and only its holder can release it.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{LockOp, Mutex, linearizable};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// let ms = Duration::from_millis;
/// let acquire = |process| LockOp { lock: "a", process, acquires: true };
/// let history: TypedHistory<LockOp<&str>, ()> = [
///     Operation::new(0, acquire(0), ms(0)).ended(ms(10), Outcome::Ok(())),
///     Operation::new(1, acquire(1), ms(20)).ended(ms(30), Outcome::Ok(())),
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = linearizable(&history, &Mutex::default());
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(verdict.reasons()[0].headline(), "no order of operations explains acquire by process 1");
/// ```
#[derive(Debug)]
pub struct Mutex<Name>(std::marker::PhantomData<Name>);

impl<Name> Default for Mutex<Name> {
    fn default() -> Self {
        Mutex(std::marker::PhantomData)
    }
}

/// The state of a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum LockState {
    /// The lock is free.
    Free,
    /// This process holds the lock.
    By(u64),
}

impl fmt::Debug for LockState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LockState::Free => f.write_str("free"),
            LockState::By(process) => write!(f, "held by process {process}"),
        }
    }
}

impl<Name: Clone + fmt::Debug + std::hash::Hash + Ord> Model for Mutex<Name> {
    type Op = LockOp<Name>;
    type Output = ();
    type State = LockState;
    type Key = Name;

    fn key(&self, op: &Self::Op) -> Name {
        op.lock.clone()
    }

    fn initial(&self, _: &Name) -> LockState {
        LockState::Free
    }

    fn step(&self, state: &LockState, op: &Self::Op, _: Option<&()>) -> Option<LockState> {
        op.step(*state)
    }

    fn effect(&self, _: &Self::Op, _: Option<&()>) -> Effect {
        Effect::Any
    }

    fn words(&self, op: &Self::Op, _: Option<&()>) -> String {
        op.words(None)
    }
}

/// A model of locks with fencing tokens: each holder gets a greater token than all holders before
/// it. The result of an operation is the token, if known.
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::checker::{FencedLock, LockOp, linearizable};
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// use glomer_checkers::verdict::Validity;
///
/// let ms = Duration::from_millis;
/// let op = |process, acquires| LockOp { lock: (), process, acquires };
/// let history: TypedHistory<LockOp<()>, Option<i64>> = [
///     Operation::new(0, op(0, true), ms(0)).ended(ms(10), Outcome::Ok(Some(5))),
///     Operation::new(0, op(0, false), ms(20)).ended(ms(30), Outcome::Ok(None)),
///     Operation::new(1, op(1, true), ms(40)).ended(ms(50), Outcome::Ok(Some(5))), // again
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = linearizable(&history, &FencedLock::default());
/// assert_eq!(verdict.validity(), Validity::False);
/// ```
#[derive(Debug)]
pub struct FencedLock<Name>(std::marker::PhantomData<Name>);

impl<Name> Default for FencedLock<Name> {
    fn default() -> Self {
        FencedLock(std::marker::PhantomData)
    }
}

/// The state of a fenced lock: its holder, and the greatest token so far.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct FencedLockState {
    state: LockState,
    fence: Option<i64>,
}

impl fmt::Debug for FencedLockState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fence {
            Some(fence) => write!(f, "{:?}, with {fence} as the last fence", self.state),
            None => self.state.fmt(f),
        }
    }
}

impl<Name: Clone + fmt::Debug + std::hash::Hash + Ord> Model for FencedLock<Name> {
    type Op = LockOp<Name>;
    type Output = Option<i64>;
    type State = FencedLockState;
    type Key = Name;

    fn key(&self, op: &Self::Op) -> Name {
        op.lock.clone()
    }

    fn initial(&self, _: &Name) -> FencedLockState {
        FencedLockState {
            state: LockState::Free,
            fence: None,
        }
    }

    fn step(
        &self,
        lock: &FencedLockState,
        op: &Self::Op,
        token: Option<&Option<i64>>,
    ) -> Option<FencedLockState> {
        let state = op.step(lock.state)?;
        let token = if op.acquires {
            token.copied().flatten()
        } else {
            None
        };
        let fence = match token {
            Some(token) if lock.fence.is_some_and(|fence| fence >= token) => return None,
            Some(token) => Some(token),
            None => lock.fence,
        };
        Some(FencedLockState { state, fence })
    }

    fn words(&self, op: &Self::Op, token: Option<&Option<i64>>) -> String {
        op.words(token.copied().flatten())
    }
}
