//! Annotated functions and states without their type, so that the code of nodes and drivers is compiled
//! once.

use std::any::{Any, TypeId, type_name};
use std::cell::Cell;
use std::fmt::Display;
use std::time::Duration;

use super::call::{Call, Tick};
use super::function::{Every, Handler};
use super::shown::{Show, text};
use crate::context::{Context, Shared};
use crate::message::read::RawBody;
use crate::message::{Init, Message};

/// The type of a state, as a value.
#[derive(Clone, Copy)]
pub(crate) struct StateType {
    pub(crate) id: TypeId,
    pub(crate) name: &'static str,
}

impl StateType {
    pub(crate) fn of<S: 'static>() -> StateType {
        StateType {
            id: TypeId::of::<S>(),
            name: type_name::<S>(),
        }
    }
}

/// A [`Shared`] with any state type.
pub(crate) trait AnyShared: Any {
    /// Passes the state to `look`.
    fn look(&self, look: &mut dyn FnMut(&dyn Any));
}

impl<S: 'static> AnyShared for Shared<S> {
    fn look(&self, look: &mut dyn FnMut(&dyn Any)) {
        self.read(|state| look(state));
    }
}

/// A [`Handler`] with any state type.
pub(crate) trait AnyHandler: Display + Sync {
    fn call(&'static self, context: &Context, state: &dyn Any, body: &RawBody<'_>);

    /// Returns the state as text, or `None` if its type has no way.
    fn show(&self, state: &dyn Any) -> Option<String>;
}

impl<S> AnyHandler for Handler<S> {
    fn call(&'static self, context: &Context, state: &dyn Any, body: &RawBody<'_>) {
        (self.run)(Call {
            core: &context.core,
            context,
            state: typed(state),
            function: self,
            is_init: self.message == Init::TYPE,
            body,
        });
    }

    fn show(&self, state: &dyn Any) -> Option<String> {
        self.show.map(|show| shown(state, show))
    }
}

/// An [`Every`] with any state type.
pub(crate) trait AnyEvery: Display + Sync {
    fn period(&self) -> Duration;

    fn call(&'static self, context: &Context, state: &dyn Any, last_run: &Cell<Option<u64>>);

    /// Returns the state as text, or `None` if its type has no way.
    fn show(&self, state: &dyn Any) -> Option<String>;
}

impl<S> AnyEvery for Every<S> {
    fn period(&self) -> Duration {
        self.period
    }

    fn call(&'static self, context: &Context, state: &dyn Any, last_run: &Cell<Option<u64>>) {
        (self.run)(Tick {
            core: &context.core,
            context,
            state: typed(state),
            function: self,
            last_run,
        });
    }

    fn show(&self, state: &dyn Any) -> Option<String> {
        self.show.map(|show| shown(state, show))
    }
}

fn typed<S: 'static>(state: &dyn Any) -> &Shared<S> {
    let state = state.downcast_ref();
    state.expect("a node has only the functions of its state type")
}

fn shown<S: 'static>(state: &dyn Any, show: Show<S>) -> String {
    typed(state).read(|state| text(&|text| show(state, text)))
}
