//! The annotated functions of a program, and which node they belong to.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;

use super::erased::{AnyEvery, AnyHandler, StateType};
use super::function::{Every, Handler, Location};

/// One annotated function, for any state type.
pub struct Registration {
    function: Function,
    /// The `type` that a handler handles; `None` for a periodic function.
    message: Option<&'static str>,
    name: &'static str,
    location: Location,
    state: fn() -> StateType,
}

#[derive(Clone, Copy)]
enum Function {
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

    /// Registers a periodic function.
    pub const fn every<S: 'static>(every: &'static Every<S>) -> Self {
        Self {
            function: Function::Every(every),
            message: None,
            name: every.name,
            location: every.location,
            state: StateType::of::<S>,
        }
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

/// Returns all registered functions in the order of the source code. The order of the linker
/// differs.
fn registered() -> Vec<&'static Registration> {
    let mut all: Vec<_> = inventory::iter::<Registration>.into_iter().collect();
    all.sort_by_key(|it| (it.location.file, it.location.line));
    all
}

/// Returns the names of all functions for a type of message, or of all periodic functions for
/// `None`.
pub(crate) fn functions_for(message: Option<&str>) -> Vec<String> {
    let registered = registered().into_iter();
    let functions = registered.filter(|it| it.message == message);
    functions
        .map(|it| format!("`{}` at {}", it.name, it.location))
        .collect()
}

/// The functions of nodes with one state type.
pub(crate) struct Registry {
    pub(crate) state: StateType,
    handlers: BTreeMap<&'static str, &'static dyn AnyHandler>,
    pub(crate) every: Vec<&'static dyn AnyEvery>,
}

impl Registry {
    pub(crate) fn collect(state: StateType) -> Result<Self, StartError> {
        let registered = registered();
        let own = || registered.iter().filter(|it| (it.state)().id == state.id);
        let (mut handlers, mut every) = (BTreeMap::new(), Vec::new());
        for registration in own() {
            let handler = match registration.function {
                Function::Handler(handler) => handler,
                Function::Every(function) => {
                    every.push(function);
                    continue;
                }
            };
            let message = registration.message.unwrap_or_default();
            if handlers.insert(message, handler).is_some() {
                let both = own().filter(|it| it.message == Some(message)).take(2);
                let both: String = both
                    .map(|it| format!("  `{}` at {}\n", it.name, it.location))
                    .collect();
                return Err(StartError(format!(
                    "two handlers with the state type `{}` handle `{message}`:\n{both}\
                     remove one, or give it another type",
                    state.name
                )));
            }
        }
        if handlers.is_empty() && every.is_empty() {
            return Err(StartError(nothing_for(state.name, &registered)));
        }
        Ok(Self {
            state,
            handlers,
            every,
        })
    }

    pub(crate) fn handler(&self, message: &str) -> Option<&'static dyn AnyHandler> {
        self.handlers.get(message).copied()
    }

    /// Returns the state as text, or `None` if its type has no way.
    pub(crate) fn show(&self, state: &dyn Any) -> Option<String> {
        let mut handlers = self.handlers.values();
        let by_handler = handlers.find_map(|handler| handler.show(state));
        by_handler.or_else(|| self.every.iter().find_map(|every| every.show(state)))
    }

    /// Returns the functions of this program with another state type.
    pub(crate) fn others(&self) -> impl Iterator<Item = &'static Registration> {
        let registered = registered().into_iter();
        registered.filter(|it| (it.state)().id != self.state.id)
    }

    /// Returns the functions with another state type that are probably meant for this node.
    ///
    /// A library may have several nodes. So a state type with handlers, from outside the module of
    /// this node's state type, counts as another node.
    pub(crate) fn strays(&self) -> impl Iterator<Item = &'static Registration> {
        let path = self.state.name.split('<').next().unwrap_or_default();
        let module = path.trim_end_matches(|it| it != ':');
        let is_node = move |state: StateType| {
            let mut handlers = self.others().filter(|it| it.message.is_some());
            state.name.contains("::")
                && !state.name.starts_with(module)
                && handlers.any(|it| (it.state)().id == state.id)
        };
        self.others().filter(move |it| !is_node((it.state)()))
    }

    /// Explains that this node has no handler for a message: lists the types that it handles, and
    /// handlers of other nodes.
    pub(crate) fn explain_missing(&self, message: &str) -> String {
        let known: Vec<_> = self.handlers.keys().copied().collect();
        let mut text = format!(
            "no handler for `{message}`; this node handles {}",
            known.join(", ")
        );
        let others = self.others().filter(|it| it.message == Some(message));
        for other in others.take(SHOWN) {
            text.push_str(&format!("; {other}"));
        }
        text
    }
}

/// Explains that no function uses a state type.
fn nothing_for(state: &str, registered: &[&Registration]) -> String {
    let mut text = format!("no `#[handler]` uses the state type `{state}`");
    for other in registered.iter().take(SHOWN) {
        text.push_str(&format!("\n  {other}"));
    }
    if registered.len() > SHOWN {
        text.push_str(&format!("\n  and {} more", registered.len() - SHOWN));
    }
    // Functions without a parameter for the state have the state type `()`.
    let with_state = registered.iter().find(|it| (it.state)().name != "()");
    text.push_str(&match with_state.or(registered.first()) {
        None => "\nwrite `#[handler(\"…\")]` on a function; if your handlers are in a library, \
                 link it with `use the_library as _;`"
            .to_owned(),
        Some(first) => {
            let path = (first.state)().name.split('<').next().unwrap_or_default();
            let name = path.rsplit("::").next().unwrap_or_default();
            format!(
                "\nwrite `run::<{name}>()` in `main`, or use the state type `{state}` in these \
                 functions"
            )
        }
    });
    text
}

/// The maximum number of functions that a message lists.
const SHOWN: usize = 8;

/// The error of a node that cannot start: it has no handlers, or two handlers for the same type. It
/// names the handlers and their positions.
#[derive(Debug)]
pub struct StartError(String);

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for StartError {}
