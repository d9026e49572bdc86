//! Annotated functions and states without their type, so that the code of nodes and drivers is compiled
//! once.

use std::any::{Any, TypeId, type_name};
use std::cell::Cell;
use std::fmt::Display;
use std::rc::Weak;
use std::time::Duration;

use super::function::{Every, Handler, Period, Senders};
use crate::context::{Context, Shared};
use crate::core::Annotated;
use crate::dispatch::{Call, Tick};
use crate::hooks::{Show, Shown};
use crate::message::read::RawBody;
use crate::message::{Error, Init, Message};

/// The type of a state, as a value.
#[derive(Clone, Copy)]
pub(crate) struct StateType {
    pub(crate) id: TypeId,
    pub(crate) name: &'static str,
}

impl StateType {
    pub(crate) fn of<S: ?Sized + 'static>() -> StateType {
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

    /// Returns whether the state may have changed since the last call.
    fn take_change(&self) -> bool;

    /// Returns the address of the state.
    fn address(&self) -> usize;

    fn downgrade(&self) -> Weak<dyn Any>;
}

impl<S: 'static> AnyShared for Shared<S> {
    fn look(&self, look: &mut dyn FnMut(&dyn Any)) {
        self.read(|state| look(state));
    }

    fn take_change(&self) -> bool {
        Shared::take_change(self)
    }

    fn address(&self) -> usize {
        self.read(|state| std::ptr::from_ref(state).addr())
    }

    fn downgrade(&self) -> Weak<dyn Any> {
        Shared::downgrade(self)
    }
}

/// A [`Handler`] with any state type.
pub(crate) trait AnyHandler: Annotated + Display + Sync {
    fn call(&'static self, context: &Context, state: &dyn Any, body: &RawBody<'_>);
}

impl<S> AnyHandler for Handler<S> {
    fn call(&'static self, context: &Context, state: &dyn Any, body: &RawBody<'_>) {
        context.request.function.set(Some(self));
        if self.from != Senders::Any
            && let Err(error) = check_sender(context, self.from, self.message)
        {
            return context.core.reply_with_error(&context.request, &error);
        }
        (self.run)(Call {
            context,
            state: typed(state),
            function: self,
            is_init: self.message == Init::TYPE,
            body,
        });
    }
}

fn check_sender(context: &Context, from: Senders, message: &str) -> Result<(), Error> {
    let sender = context.sender();
    let allowed = match from {
        Senders::Nodes if !context.core.life.is_node(sender) => "nodes",
        Senders::Itself if sender != context.node_id() => "the node itself",
        _ => return Ok(()),
    };
    Err(Error::not_supported(format!(
        "only {allowed} can send `{message}`, not {sender}"
    )))
}

/// An [`Every`] with any state type.
pub(crate) trait AnyEvery: Annotated + Display + Sync {
    /// Returns the period if it is a literal without jitter.
    fn fixed_period(&self) -> Option<Duration>;

    /// Returns the period and the maximum jitter.
    fn period(&self, state: &dyn Any) -> (Duration, Duration);

    fn call(&'static self, context: &Context, state: &dyn Any, last_run: &Cell<Option<u64>>);
}

impl<S> AnyEvery for Every<S> {
    fn fixed_period(&self) -> Option<Duration> {
        match self.period {
            Period::Fixed(period) => Some(period),
            Period::Computed(_) => None,
        }
    }

    fn period(&self, state: &dyn Any) -> (Duration, Duration) {
        match self.period {
            Period::Fixed(period) => (period, Duration::ZERO),
            Period::Computed(compute) => typed(state).read(compute),
        }
    }

    fn call(&'static self, context: &Context, state: &dyn Any, last_run: &Cell<Option<u64>>) {
        context.request.function.set(Some(self));
        (self.run)(Tick {
            context,
            state: typed(state),
            function: self,
            last_run,
        });
    }
}

/// The way to show a state of any type.
pub(crate) trait AnyShow: Sync {
    /// Returns the state as text, or `None` if it is neither `Debug` nor `Serialize`.
    fn show(&self, state: &dyn Any, limit: usize) -> Option<Shown>;
}

impl<S: 'static> AnyShow for Option<Show<S>> {
    fn show(&self, state: &dyn Any, limit: usize) -> Option<Shown> {
        let show = (*self)?;
        Some(typed(state).read(|state| Shown::new(&|text| show(state, text), limit)))
    }
}

pub(super) fn typed<S: 'static>(state: &dyn Any) -> &Shared<S> {
    let state = state.downcast_ref();
    state.expect("a node has only the functions of its state type")
}
