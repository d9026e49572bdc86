//! The sequential model of an object.

use std::fmt::Debug;
use std::hash::Hash;

use crate::history::typed::Operation;
use crate::verdict::Reason;

/// The sequential behavior of an object: what its operations return if they run one after the
/// other. [`linearizable`](super::linearizable) and
/// [`sequentially_consistent`](super::sequentially_consistent) compare a history with it.
///
/// A lock server with many locks:
///
/// ```
/// use glomer_checkers::checker::Model;
///
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// enum Op {
///     Acquire { lock: u64 },
///     Release { lock: u64 },
/// }
///
/// struct Locks;
///
/// impl Model for Locks {
///     type Op = Op;
///     type Output = bool;                      // whether it was acquired, or released
///     type State = bool;                       // whether it is held
///     type Key = u64;
///
///     fn key(&self, op: &Op) -> u64 {
///         match *op {
///             Op::Acquire { lock } | Op::Release { lock } => lock,
///         }
///     }
///
///     fn initial(&self, _lock: &u64) -> bool {
///         false
///     }
///
///     fn step(&self, held: &bool, op: &Op, output: Option<&bool>) -> Option<bool> {
///         let (succeeds, after) = match op {
///             Op::Acquire { .. } => (!held, true),
///             Op::Release { .. } => (*held, false),
///         };
///         output.is_none_or(|output| *output == succeeds).then_some(after)
///     }
/// }
///
/// let acquire = Op::Acquire { lock: 1 };
/// assert_eq!(Locks.step(&false, &acquire, Some(&true)), Some(true));
/// assert_eq!(Locks.step(&true, &acquire, Some(&true)), None, "it is held already");
/// ```
pub trait Model {
    /// The operations of clients.
    type Op: Debug + Eq + Hash;

    /// The results of operations.
    type Output: Debug + Eq + Hash;

    /// The state of an object.
    type State: Debug + Eq + Hash;

    /// The name of an object among several independent ones; `()` if there is only one.
    type Key: Clone + Debug + Ord;

    /// Returns the object of an operation. The checker treats each object separately, which is much
    /// faster. The verdict is the same, because linearizability is a local property.
    fn key(&self, op: &Self::Op) -> Self::Key;

    /// Returns the initial state of an object.
    fn initial(&self, key: &Self::Key) -> Self::State;

    /// Returns the state after an operation, or `None` if the operation cannot return this output
    /// in this state. Without an output, the result is unknown: return the state after the
    /// operation takes effect.
    fn step(
        &self,
        state: &Self::State,
        op: &Self::Op,
        output: Option<&Self::Output>,
    ) -> Option<Self::State>;

    /// Returns a hint that makes the search faster: see [`Effect`].
    fn effect(&self, op: &Self::Op, output: Option<&Self::Output>) -> Effect {
        let _ = (op, output);
        Effect::Any
    }

    /// Returns whether operations that are not [`Effect::Writes`] can lead from a state to one in which
    /// an operation returns this output. `true` is always correct.
    #[doc(hidden)]
    fn leads_to(&self, state: &Self::State, op: &Self::Op, output: Option<&Self::Output>) -> bool {
        let _ = (state, op, output);
        true
    }

    /// Returns what an operation shows of the state: the output of a successful one. A failed
    /// operation may show something, too, if it never changes the state.
    #[doc(hidden)]
    fn shown<'a>(
        &'a self,
        operation: &'a Operation<Self::Op, Self::Output>,
    ) -> Option<&'a Self::Output> {
        operation.output()
    }

    /// Says in plain words how a result contradicts an operation that had ended before: the rest of a sentence
    /// whose subject is a node.
    #[doc(hidden)]
    fn contradiction(
        &self,
        wrong: &Operation<Self::Op, Self::Output>,
        earlier: &Operation<Self::Op, Self::Output>,
    ) -> Option<String> {
        let _ = (wrong, earlier);
        None
    }

    /// Finds a read whose value an operation had replaced before it began, if no search is needed for that. Returns the
    /// indices of the read, the replacing operation and the write. `operations` are those of one object, in the order of
    /// their invocations.
    #[doc(hidden)]
    fn outdated_read(
        &self,
        operations: &[&Operation<Self::Op, Self::Output>],
    ) -> Option<[usize; 3]> {
        let _ = operations;
        None
    }

    /// Removes and returns the indeterminate writes on which no result can depend. `operations` are those of one object.
    #[doc(hidden)]
    fn take_unobserved_writes<'h>(
        &self,
        operations: &mut Vec<&'h Operation<Self::Op, Self::Output>>,
    ) -> Vec<&'h Operation<Self::Op, Self::Output>> {
        let _ = operations;
        Vec::new()
    }

    /// Says why the operations of one object are not sequentially consistent, if no search is needed for that.
    #[doc(hidden)]
    fn refute_sequential(
        &self,
        operations: &[&Operation<Self::Op, Self::Output>],
    ) -> Option<Reason> {
        let _ = operations;
        None
    }

    /// Describes an operation in the reasons of a verdict, such as `read 1` or `write 2`.
    fn words(&self, op: &Self::Op, output: Option<&Self::Output>) -> String {
        match output {
            Some(output) => format!("{op:?} → {output:?}"),
            None => format!("{op:?}"),
        }
    }
}

/// The effect of an operation with its output on the state. It does not change verdicts. It only
/// reduces the number of orders that the search tries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The operation never changes the state.
    Reads,
    /// The operation is possible in every state, and always leads to the same state.
    Writes,
    /// Any other effect. This value is always correct.
    Any,
}
