//! What the attributes register: single functions, and the methods and parts of a type.

use std::any::{Any, TypeId, type_name};
use std::fmt;

use super::erased::{AnyEvery, AnyHandler, AnyShared, AnyShow, StateType, typed};
use super::function::{Every, Handler, Location};
use crate::context::{Context, Shared};
use crate::hooks::Show;

/// One annotated function, for any state type.
pub struct Registration {
    pub(super) function: Function,
    /// The `type` that a handler handles; `None` for a periodic function.
    pub(super) message: Option<&'static str>,
    pub(super) name: &'static str,
    pub(super) location: Location,
    /// Whether the function has no state parameter. Its state type is `()` then.
    pub(super) is_for_every_node: bool,
    pub(super) state: fn() -> StateType,
    pub(super) show: &'static dyn AnyShow,
}

#[derive(Clone, Copy)]
pub(super) enum Function {
    Handler(&'static dyn AnyHandler),
    Every(&'static dyn AnyEvery),
}

impl fmt::Debug for Registration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Registration")
            .field("message", &self.message)
            .field("name", &self.name)
            .field("location", &self.location)
            .finish_non_exhaustive()
    }
}

inventory::collect!(Registration);

impl Registration {
    /// Registers a handler.
    pub const fn handler<S: 'static>(handler: &'static Handler<S>) -> Self {
        Self {
            function: Function::Handler(handler),
            message: Some(handler.message),
            name: handler.name,
            location: handler.location,
            show: &handler.show,
            is_for_every_node: false,
            state: StateType::of::<S>,
        }
    }

    /// Fails to compile if a type in the signature has a problem.
    #[must_use]
    #[track_caller]
    pub const fn check(self, problem: Option<&'static str>) -> Self {
        match problem {
            None => self,
            Some(text) => panic!("{}", text),
        }
    }

    /// Lets nodes of all state types run the function, which has no state parameter.
    #[must_use]
    pub const fn for_every_node(mut self) -> Self {
        self.is_for_every_node = true;
        self
    }

    /// Registers a periodic function.
    pub const fn every<S: 'static>(every: &'static Every<S>) -> Self {
        Self {
            function: Function::Every(every),
            message: None,
            name: every.name,
            location: every.location,
            show: &every.show,
            is_for_every_node: false,
            state: StateType::of::<S>,
        }
    }
}

impl Registration {
    /// Returns whether the function is for nodes with the state `()`.
    pub(crate) fn is_stateless(&self) -> bool {
        (self.state)().id == TypeId::of::<()>()
    }
}

impl fmt::Display for Registration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            name,
            location,
            state,
            ..
        } = self;
        write!(
            f,
            "`{name}` at {location} uses the state type `{}`",
            state().name
        )
    }
}

/// A type with handlers that a state can take as a [part](macro@crate::Parts).
///
/// [`#[handlers]`](macro@crate::handlers) implements this trait. Use it as a bound in generic code.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a part",
    label = "has no `#[handlers]`",
    note = "write `#[handlers]` on the `impl` with its handlers; that `impl` is empty if the type \
            only contains other parts"
)]
pub trait Part: 'static {
    #[doc(hidden)]
    const TABLE: Table;
}

/// The methods and the parts of a type.
///
/// `inventory` cannot register the table of a generic type, so the field that has the type as a
/// part supplies it.
#[derive(Clone, Copy)]
pub struct Table {
    pub(super) state: fn() -> StateType,
    pub(super) show: &'static dyn AnyShow,
    pub(super) methods: &'static [Registration],
    pub(super) parts: fn() -> Vec<PartField>,
    /// The names of the types that `cx.of` may get by mistake, instead of this type.
    pub(super) pointers: fn() -> Vec<&'static str>,
    pub(super) is_sealed: bool,
}

inventory::collect!(Table);

impl Table {
    /// Creates the table of the type `S`.
    pub const fn new<S: 'static>(
        show: &'static Option<Show<S>>,
        parts: fn() -> Vec<PartField>,
        methods: &'static [Registration],
    ) -> Self {
        Self {
            state: StateType::of::<S>,
            show,
            methods,
            parts,
            pointers: || {
                vec![
                    type_name::<&S>(),
                    type_name::<&&S>(),
                    type_name::<&mut S>(),
                    type_name::<Shared<S>>(),
                    type_name::<&Shared<S>>(),
                ]
            },
            is_sealed: false,
        }
    }

    /// Declares that all code of the type uses its own context.
    #[must_use]
    pub const fn sealed(mut self) -> Self {
        self.is_sealed = true;
        self
    }
}

impl fmt::Debug for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Table").field(&(self.state)().name).finish()
    }
}

/// A type with generic methods or parts, whose table only an owner can supply.
#[derive(Debug)]
pub struct GenericType {
    /// The name without a path and arguments.
    pub name: &'static str,
    /// The types of messages that its methods handle.
    pub messages: &'static [&'static str],
}

inventory::collect!(GenericType);

/// The parts of a type without `#[derive(Parts)]`. The derive adds an inherent function of this
/// name, which takes precedence.
pub trait NoParts {
    /// Returns no fields.
    fn __glomer_parts() -> Vec<PartField> {
        Vec::new()
    }
}

impl<T> NoParts for T {}

/// Returns a part, given the [`Shared`](crate::Shared) of its owner.
pub(super) type Project = Box<dyn Fn(&dyn Any) -> Box<dyn AnyShared>>;

/// Calls the `on_change` function of a field, given the [`Shared`](crate::Shared) of its owner.
pub(super) type React = Box<dyn Fn(&dyn Any, &Context)>;

/// A field with `#[part]`.
pub struct PartField {
    pub(super) name: &'static str,
    pub(super) prefix: Option<&'static str>,
    pub(super) table: Table,
    pub(super) project: Project,
    pub(super) on_change: Option<React>,
}

impl PartField {
    /// Describes a field of `S` with the type `P`.
    pub fn new<S: 'static, P: Part>(
        name: &'static str,
        get: fn(&S) -> &P,
        get_mut: fn(&mut S) -> &mut P,
    ) -> Self {
        Self {
            name,
            prefix: None,
            table: P::TABLE,
            project: Box::new(move |owner| Box::new(typed(owner).part(get, get_mut))),
            on_change: None,
        }
    }

    /// Sets the prefix of the part's messages and of its names on the disk.
    #[must_use]
    pub fn prefix(mut self, prefix: &'static str) -> Self {
        self.prefix = Some(prefix);
        self
    }

    /// Sets the function by which the owner reacts to changes.
    #[must_use]
    pub fn on_change<S: 'static>(mut self, react: fn(&mut S, &Context)) -> Self {
        self.on_change = Some(Box::new(move |owner, context| {
            typed(owner).react(|owner| react(owner, context));
        }));
        self
    }
}

impl fmt::Debug for PartField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("PartField").field(&self.name).finish()
    }
}
