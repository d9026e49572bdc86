//! The annotated functions of a program, and which node they belong to.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::erased::{AnyEvery, AnyHandler, AnyShared, StateType};
use super::registration::{Function, GenericType, Project, React, Registration, Table};
use crate::context::Context;
use crate::message::{Init, Message};

/// Returns all registered functions in the order of the source code. The order of the linker
/// differs.
fn registered() -> Vec<&'static Registration> {
    let methods = inventory::iter::<Table>().flat_map(|table| table.methods);
    let mut all: Vec<_> = inventory::iter::<Registration>().chain(methods).collect();
    all.sort_by_key(|it| (it.location.file, it.location.line));
    all
}

/// Returns the names of all functions for a type of message, or of all periodic functions for
/// `None`.
pub(crate) fn functions_for(message: Option<&str>) -> Vec<String> {
    let mut all = registered();
    let mut tables: Vec<Table> = inventory::iter::<Table>().copied().collect();
    while let Some(table) = tables.pop() {
        all.extend(table.methods);
        tables.extend((table.parts)().iter().map(|field| field.table));
    }
    all.retain(|it| it.message == message);
    all.sort_by_key(|it| (it.location.file, it.location.line));
    let mut names: Vec<String> = all
        .iter()
        .map(|it| format!("`{}` at {}", it.name, it.location))
        .collect();
    names.dedup();
    names
}

/// A function of a node, with the place of its state.
pub(crate) struct Bound<F: ?Sized + 'static> {
    pub(crate) function: &'static F,
    /// The index in [`Registry::split`]: 0 for the whole state, or that of a part.
    pub(crate) place: usize,
    registration: &'static Registration,
}

/// The whole state of a node, or one of its parts.
struct Place {
    state: StateType,
    /// The fields that lead to it, such as `store.raft`.
    path: String,
    /// The place of the owner, and the way from there. `None` for the whole state.
    owner: Option<(usize, Project)>,
}

/// The functions of nodes with one state type, including those of its parts.
pub(crate) struct Registry {
    pub(crate) state: StateType,
    /// The table of the state type, if it has methods or parts.
    table: Option<Table>,
    /// Each owner comes before its parts.
    places: Vec<Place>,
    handlers: BTreeMap<&'static str, Bound<dyn AnyHandler>>,
    /// The `init` handlers. Each part comes before its owner.
    pub(crate) inits: Vec<Bound<dyn AnyHandler>>,
    pub(crate) every: Vec<Bound<dyn AnyEvery>>,
    /// The `on_change` functions with the places of their owners, innermost first.
    reactions: Vec<(usize, React)>,
}

impl Registry {
    pub(crate) fn collect(state: StateType) -> Result<Self, StartError> {
        // `#[handlers]` and `#[derive(Parts)]` both register the parts of a type.
        let tables = inventory::iter::<Table>().filter(|table| (table.state)().id == state.id);
        let table = tables.max_by_key(|table| table.methods.len()).copied();
        let mut registry = Self {
            state,
            table,
            places: Vec::new(),
            handlers: BTreeMap::new(),
            inits: Vec::new(),
            every: Vec::new(),
            reactions: Vec::new(),
        };
        let whole = Place {
            state,
            path: String::new(),
            owner: None,
        };
        registry.add_place(whole, table)?;
        if registry.handlers.is_empty() && registry.inits.is_empty() && registry.every.is_empty() {
            let generic = registry.explain_generic();
            let text = generic.unwrap_or_else(|| nothing_for(state.name, &registered()));
            return Err(StartError(text));
        }
        Ok(registry)
    }

    /// Returns a warning if the state type has generic methods or parts, which the node lacks.
    pub(crate) fn explain_generic(&self) -> Option<String> {
        let state = self.state.name;
        let is_generic = state.contains('<')
            && inventory::iter::<GenericType>().any(|generic| generic.name == short_name(state));
        (is_generic && self.table.is_none()).then(|| {
            format!(
                "the state type `{state}` is generic, so the node lacks its methods and parts: \
                 make it a `#[part]` of a struct with `#[derive(Parts)]`"
            )
        })
    }

    /// Adds the functions of a type: those of its parts, its methods, and free functions.
    fn add_place(&mut self, place: Place, table: Option<Table>) -> Result<(), StartError> {
        let (index, id) = (self.places.len(), place.state.id);
        self.places.push(place);
        for field in table.iter().flat_map(|table| (table.parts)()) {
            let part = Place {
                state: (field.table.state)(),
                path: match &*self.places[index].path {
                    "" => field.name.to_owned(),
                    owner => format!("{owner}.{}", field.name),
                },
                owner: Some((index, field.project)),
            };
            self.add_place(part, Some(field.table))?;
            let reaction = field.on_change.map(|react| (index, react));
            self.reactions.extend(reaction);
        }
        let free = inventory::iter::<Registration>().filter(|it| (it.state)().id == id);
        let methods = table.iter().flat_map(|table| table.methods);
        let mut own: Vec<_> = free.chain(methods).collect();
        own.sort_by_key(|it| (it.location.file, it.location.line));
        own.into_iter()
            .try_for_each(|function| self.add_function(function, index))
    }

    fn add_function(
        &mut self,
        registration: &'static Registration,
        place: usize,
    ) -> Result<(), StartError> {
        let function = match registration.function {
            Function::Handler(function) => function,
            Function::Every(function) => {
                self.every.push(Bound {
                    function,
                    place,
                    registration,
                });
                return Ok(());
            }
        };
        let new = Bound {
            function,
            place,
            registration,
        };
        let message = registration.message.unwrap_or_default();
        let earlier = match message {
            Init::TYPE => self.inits.last().filter(|init| init.place == place),
            _ => self.handlers.get(message),
        };
        if let Some(earlier) = earlier {
            return Err(StartError(format!(
                "two handlers with the state type `{}` handle `{message}`:\n  {}\n  {}\n\
                 remove one, or give it another type",
                self.state.name,
                self.describe(earlier),
                self.describe(&new),
            )));
        }
        match message {
            Init::TYPE => self.inits.push(new),
            _ => drop(self.handlers.insert(message, new)),
        }
        Ok(())
    }

    fn describe(&self, handler: &Bound<dyn AnyHandler>) -> String {
        let Registration { name, location, .. } = handler.registration;
        match &*self.places[handler.place].path {
            "" => format!("`{name}` at {location}"),
            path => format!("`{name}` at {location}, in the part `{path}`"),
        }
    }

    /// Returns the whole state and each of its parts, by their places.
    pub(crate) fn split(&self, whole: Box<dyn AnyShared>) -> Vec<Box<dyn AnyShared>> {
        let mut states = vec![whole];
        for (owner, project) in self.places.iter().flat_map(|place| &place.owner) {
            states.push(project(&*states[*owner]));
        }
        states
    }

    pub(crate) fn has_reactions(&self) -> bool {
        !self.reactions.is_empty()
    }

    /// Runs the `on_change` functions if the node is ready and its state may have changed.
    pub(crate) fn react(&self, context: &Context, states: &[Box<dyn AnyShared>]) {
        let is_ready = context.core.life.is_ready.get();
        if self.has_reactions() && is_ready && states[0].take_change() {
            // The step may be that of a task, so there is no current message.
            let mut own = Context::new(context.core.clone());
            own.set_request(context.node_id(), None, 0);
            for (owner, react) in &self.reactions {
                react(&*states[*owner], &own);
            }
        }
    }

    pub(crate) fn handler(&self, message: &str) -> Option<&Bound<dyn AnyHandler>> {
        self.handlers.get(message)
    }

    /// Returns the state as text, or `None` if it is neither `Debug` nor `Serialize`.
    pub(crate) fn show(&self, state: &dyn Any) -> Option<String> {
        if let Some(table) = self.table {
            return table.show.show(state);
        }
        // Without a table, there are no parts, so all functions have this state.
        let mut handlers = self.handlers.values().chain(&self.inits);
        let by_handler = handlers.find_map(|handler| handler.function.show(state));
        by_handler.or_else(|| self.every.iter().find_map(|it| it.function.show(state)))
    }

    /// Returns the functions of this program that belong neither to the state nor to a part.
    pub(crate) fn others(&self) -> impl Iterator<Item = &'static Registration> {
        let is_own = |id| self.places.iter().any(|place| place.state.id == id);
        let registered = registered().into_iter();
        registered.filter(move |it| !is_own((it.state)().id))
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

    /// Returns whether a function is in the folder of one of this node's functions, or below it.
    pub(crate) fn is_nearby(&self, other: &Registration) -> bool {
        let mut own = registered()
            .into_iter()
            .filter(|it| (it.state)().id == self.state.id);
        own.any(|it| {
            let folder = it.location.file.trim_end_matches(|c| c != '/' && c != '\\');
            other.location.file.starts_with(folder)
        })
    }

    /// Explains that this node has no handler for a message: lists the types that it handles, and
    /// handlers of other nodes.
    pub(crate) fn explain_missing(&self, message: &str) -> String {
        let mut known: Vec<_> = self.handlers.keys().copied().collect();
        known.extend(self.inits.first().map(|_| Init::TYPE));
        known.sort_unstable();
        let mut text = format!(
            "no handler for `{message}`; this node handles {}",
            known.join(", ")
        );
        let others = self.others().filter(|it| it.message == Some(message));
        for other in others.take(SHOWN) {
            text.push_str(&format!("; {other}"));
        }
        for part in parts_for(message).iter().take(SHOWN) {
            text.push_str(&format!(
                "; if the state has a field of the type `{part}`, {MARK_PART}"
            ));
        }
        text
    }
}

/// The remedy for a field whose handlers the node lacks.
const MARK_PART: &str = "write `#[part]` on it and `#[derive(Parts)]` on its struct";

/// Returns the names of the types whose methods handle a message.
fn parts_for(message: &str) -> BTreeSet<&'static str> {
    let concrete = inventory::iter::<Table>()
        .filter(|table| table.methods.iter().any(|it| it.message == Some(message)))
        .map(|table| short_name((table.state)().name));
    let generic = inventory::iter::<GenericType>()
        .filter(|generic| generic.messages.contains(&message))
        .map(|generic| generic.name);
    concrete.chain(generic).collect()
}

/// Returns the name of a type without its path and its arguments.
fn short_name(type_name: &str) -> &str {
    let path = type_name.split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or_default()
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
    if inventory::iter::<Table>().count() + inventory::iter::<GenericType>().count() > 0 {
        text.push_str(&format!("\nif a field has the handlers, {MARK_PART}"));
    }
    // Functions without a parameter for the state have the state type `()`.
    let with_state = registered.iter().find(|it| (it.state)().name != "()");
    text.push_str(&match with_state.or(registered.first()) {
        None => "\nwrite `#[handler(\"…\")]` on a function; if your handlers are in a library, \
                 link it with `use the_library as _;`"
            .to_owned(),
        Some(first) => {
            let name = short_name((first.state)().name);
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
