//! Follows the state of a node from turn to turn, for the film of a run.

use crate::node::AnyNode;

/// The limits of text from the states of a node, in bytes. So a node does not show a large state after
/// every turn, which would make the run many times slower.
#[derive(Clone, Copy, Debug)]
pub struct StateBudget {
    at_once: usize,
    each_turn: usize,
}

impl StateBudget {
    /// The limits for a run that gets a page.
    pub const FULL: StateBudget = StateBudget {
        at_once: 4 << 20,
        each_turn: 1 << 10,
    };

    /// The limits for a test that probably passes.
    pub const SMALL: StateBudget = StateBudget {
        at_once: 32 << 10,
        each_turn: 16,
    };
}

/// The state of a node as it was last reported.
pub(crate) struct StateChanges {
    last: String,
    budget: StateBudget,
    /// The number of bytes that may be reported now.
    allowed: usize,
}

impl StateChanges {
    /// Starts without a reported state.
    pub(crate) fn new(budget: StateBudget) -> Self {
        Self {
            last: String::new(),
            budget,
            allowed: budget.at_once,
        }
    }

    /// Returns the current state, unless it is the same as the last one.
    pub(crate) fn change(&mut self, node: &AnyNode) -> Option<&str> {
        let StateBudget { at_once, each_turn } = self.budget;
        self.allowed = at_once.min(self.allowed + each_turn);
        if self.allowed < self.last.len() {
            return None;
        }
        let text = node.state_text()?;
        self.allowed = self.allowed.saturating_sub(text.len());
        let is_new = text != self.last;
        self.last = text;
        is_new.then_some(&self.last)
    }
}
