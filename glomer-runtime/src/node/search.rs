//! Connects a node to the search that runs it.

use std::rc::Rc;

use super::Node;
use crate::core::{Cases, Choices};

impl<S: 'static> Node<S> {
    /// Makes the node take the values of its [options](crate::Context::choose) from here.
    pub(crate) fn use_choices(&self, choices: &Rc<Choices>) {
        self.core.choices.get_or_init(|| Rc::clone(choices));
    }

    /// Makes the node note its [cases](crate::Context::sometimes) here.
    pub(crate) fn note_cases(&self, cases: &Rc<Cases>) {
        self.core.cases.get_or_init(|| Rc::clone(cases));
    }
}
