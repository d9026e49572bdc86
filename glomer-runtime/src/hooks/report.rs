//! What a node in a process of its own reports after each turn of the [clock protocol](crate::guide::clock).

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde::Serialize;

use super::{Cases, Choices, Chooser, Chosen, StateBudget, StateChanges, StepReport};
use crate::node::AnyNode;

/// The optional fields of `clock_ok`.
#[derive(Serialize)]
pub(crate) struct TurnReport<'a> {
    /// The state, if the clock asked for it and it has changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<&'a str>,
    /// The cases that the turn named, each with whether it was reached.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    sometimes: BTreeMap<&'static str, bool>,
    /// The options that the node asked for first in this turn.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    chosen: BTreeMap<String, Chosen>,
    /// The steps of the turn that the clock asked for, if there are any, or if it named markers.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<StepReport>,
}

/// Collects the reports of one node.
pub(crate) struct TurnReporter {
    cases: Rc<Cases>,
    choices: Rc<Choices>,
    reported_options: BTreeSet<String>,
    /// `None` unless the clock asked for the state.
    states: Option<StateChanges>,
}

impl TurnReporter {
    /// Turns on the hooks of `node`.
    pub(crate) fn new(node: &AnyNode, chooser: Chooser, shows_state: bool) -> Self {
        let reporter = Self {
            cases: Rc::default(),
            choices: Rc::new(Choices::new(chooser)),
            reported_options: BTreeSet::new(),
            states: shows_state.then(|| StateChanges::new(StateBudget::FULL)),
        };
        let hooks = &node.core.hooks;
        hooks.join_search(&reporter.cases, &reporter.choices);
        reporter
    }

    pub(crate) fn note_load(&self, is_over: bool) {
        self.choices.is_load_over.set(is_over);
    }

    /// Takes what the hooks have recorded since the last call.
    pub(crate) fn report(&mut self, node: &AnyNode) -> TurnReport<'_> {
        let mut chosen = self.choices.made();
        chosen.retain(|name, _| self.reported_options.insert(name.clone()));

        TurnReport {
            state: self.states.as_mut().and_then(|states| states.change(node)),
            sometimes: self.cases.take(),
            chosen,
            record: node
                .take_steps()
                .filter(|record| !record.steps.is_empty() || record.look.is_some()),
        }
    }
}
