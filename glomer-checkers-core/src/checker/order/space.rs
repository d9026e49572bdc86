//! Numbers states and operations, and caches the transitions of a model.

use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::{Effect, Model};

/// The number of a state.
pub(crate) type StateId = u32;

/// The number of an operation with its result.
pub(crate) type Action = u32;

/// The known states and actions of one object, and the transitions between the states.
pub(super) struct Space<'a, M: Model> {
    model: &'a M,
    states: Vec<Rc<M::State>>,
    state_ids: FxHashMap<Rc<M::State>, StateId>,
    actions: Vec<(&'a M::Op, Option<&'a M::Output>)>,
    effects: Vec<Effect>,
    action_ids: FxHashMap<(&'a M::Op, Option<&'a M::Output>), Action>,
    steps: FxHashMap<(StateId, Action), Option<StateId>>,
}

impl<'a, M: Model> Space<'a, M> {
    pub(super) fn new(model: &'a M, initial: M::State) -> Self {
        let mut space = Self {
            model,
            states: Vec::new(),
            state_ids: FxHashMap::default(),
            actions: Vec::new(),
            effects: Vec::new(),
            action_ids: FxHashMap::default(),
            steps: FxHashMap::default(),
        };
        space.state_id(initial);
        space
    }

    pub(super) fn action(&mut self, op: &'a M::Op, output: Option<&'a M::Output>) -> Action {
        let Self {
            model,
            actions,
            effects,
            ..
        } = self;
        *self.action_ids.entry((op, output)).or_insert_with(|| {
            actions.push((op, output));
            effects.push(model.effect(op, output));
            (actions.len() - 1) as Action
        })
    }

    /// Frees what only a search needs. The states stay.
    pub(super) fn end_search(&mut self) {
        self.state_ids = FxHashMap::default();
        self.action_ids = FxHashMap::default();
        self.steps = FxHashMap::default();
    }

    pub(super) fn state(&self, id: StateId) -> &M::State {
        &self.states[id as usize]
    }

    fn state_id(&mut self, state: M::State) -> StateId {
        let state = Rc::new(state);
        let states = &mut self.states;
        *self.state_ids.entry(Rc::clone(&state)).or_insert_with(|| {
            states.push(state);
            (states.len() - 1) as StateId
        })
    }
}

/// What a search needs to know about an object. The searches see only numbers, so that they are
/// compiled once for all models.
pub(super) trait Steps {
    fn effect(&self, action: Action) -> Effect;

    /// Returns the state after an action, if the action is possible.
    fn step(&mut self, state: StateId, action: Action) -> Option<StateId>;

    /// Returns whether an action may become possible after a state without a write in between. `true`
    /// if this is unknown.
    fn leads_to(&self, state: StateId, action: Action) -> bool;
}

impl<M: Model> Steps for Space<'_, M> {
    fn effect(&self, action: Action) -> Effect {
        self.effects[action as usize]
    }

    fn step(&mut self, state: StateId, action: Action) -> Option<StateId> {
        if let Some(known) = self.steps.get(&(state, action)) {
            return *known;
        }
        let (op, output) = self.actions[action as usize];
        let next = self.model.step(&self.states[state as usize], op, output);
        let next = match self.effects[action as usize] {
            Effect::Reads => next.map(|_| state),
            Effect::Writes | Effect::Any => next.map(|next| self.state_id(next)),
        };
        self.steps.insert((state, action), next);
        next
    }

    fn leads_to(&self, state: StateId, action: Action) -> bool {
        let (op, output) = self.actions[action as usize];
        self.model.leads_to(self.state(state), op, output)
    }
}
