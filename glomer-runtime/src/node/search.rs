//! Connects a node to the search that runs it.

use std::rc::Rc;

use super::Node;
use crate::core::Cases;

impl<S: 'static> Node<S> {
    /// Makes the node note its [cases](crate::Context::sometimes) here.
    pub(crate) fn note_cases(&self, cases: &Rc<Cases>) {
        self.core.cases.get_or_init(|| Rc::clone(cases));
    }
}
