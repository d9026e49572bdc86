//! Checkers that run during a test.

use crate::history::typed::{Moment, Operation, TypedHistory};
use crate::verdict::Verdict;

/// A checker that sees each operation as it begins and ends. It removes large results from the
/// operations as soon as it has read them, so that the memory of a long run stays small.
pub trait Onlooker<Op, Output> {
    /// Handles the start of an operation.
    fn begins(&mut self, op: &Op, at: Moment);

    /// Handles the end of an operation, and may remove parts of its result.
    fn ends(&mut self, operation: &mut Operation<Op, Output>);

    /// Returns the verdict. `history` contains the operations with the remaining results.
    fn verdict(self: Box<Self>, history: &TypedHistory<Op, Output>) -> Verdict;

    /// Returns a copy in the same state, so that a run can get a verdict and continue.
    #[doc(hidden)]
    fn boxed_copy(&self) -> Option<Box<dyn Onlooker<Op, Output>>> {
        None
    }
}
