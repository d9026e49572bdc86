//! The annotated functions of a program, and which node they belong to.

use std::any::{Any, TypeId};
use std::cell::{Cell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use super::erased::{AnyEvery, AnyHandler, AnyShared, StateType};
use super::registration::{Function, GenericType, PartField, Project, React, Registration, Table};
use crate::context::{Context, Shared};
use crate::core::{Scope, Scopes, WHOLE};
use crate::hooks::Shown;
use crate::message::{Init, Message};

/// Returns all registered functions in the order of the source code. The order of the linker
/// differs.
fn registered() -> Vec<&'static Registration> {
    let methods = inventory::iter::<Table>().flat_map(|table| table.methods);
    let mut all: Vec<_> = inventory::iter::<Registration>().chain(methods).collect();
    all.sort_by_key(source_position);
    all
}

fn source_position(function: &&Registration) -> (&'static str, u32) {
    (function.location.file, function.location.line)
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
    // The message may have the prefix of a part.
    all.retain(|function| match (function.message, message) {
        (Some(handled), Some(message)) => {
            let prefix = message.strip_suffix(handled);
            prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
        }
        (handled, message) => handled == message,
    });
    all.sort_by_key(source_position);
    let mut names: Vec<String> = all
        .iter()
        .map(|function| format!("`{}` at {}", function.name, function.location))
        .collect();
    names.dedup();
    names
}

/// A function of a node, with the scope of its state.
pub(crate) struct Bound<F: ?Sized + 'static> {
    pub(crate) function: &'static F,
    /// The index in [`Registry::split`]: 0 for the whole state, or that of a part.
    pub(crate) scope: usize,
    registration: &'static Registration,
}

impl<F: ?Sized> Bound<F> {
    /// Returns the function's state among those of [`Registry::split`].
    pub(crate) fn state<'a>(&self, states: &'a [Box<dyn AnyShared>]) -> &'a dyn AnyShared {
        if self.registration.is_for_every_node {
            &*states[states.len() - 1]
        } else {
            &*states[self.scope]
        }
    }
}

/// The functions of nodes with one state type, including those of its parts.
pub(crate) struct Registry {
    pub(crate) state: StateType,
    /// The table of the state type, if it has methods or parts.
    table: Option<Table>,
    pub(crate) scopes: Rc<Scopes>,
    /// The type of each scope.
    types: Vec<TypeId>,
    /// For each part, the scope of its owner and the way from there.
    projections: Vec<(usize, Project)>,
    /// The handlers by the `type` of their messages, with its prefix.
    handlers: BTreeMap<String, Bound<dyn AnyHandler>>,
    /// The `init` handlers. Each part comes before its owner.
    pub(crate) inits: Vec<Bound<dyn AnyHandler>>,
    pub(crate) every: Vec<Bound<dyn AnyEvery>>,
    /// The `on_change` functions with the scopes of their owners, innermost first.
    reactions: Vec<(usize, React)>,
}

impl Registry {
    pub(crate) fn empty(state: StateType) -> Self {
        Self {
            state,
            table: None,
            scopes: Rc::default(),
            types: Vec::new(),
            projections: Vec::new(),
            handlers: BTreeMap::new(),
            inits: Vec::new(),
            every: Vec::new(),
            reactions: Vec::new(),
        }
    }

    /// `given` is the table of a generic state type, which `inventory` cannot register.
    pub(crate) fn collect(state: StateType, given: Option<Table>) -> Result<Self, StartError> {
        // `#[handlers]` and `#[derive(Parts)]` both register the parts of a type.
        let tables = inventory::iter::<Table>().filter(|table| (table.state)().id == state.id);
        let table = given.or_else(|| tables.max_by_key(|table| table.methods.len()).copied());
        let mut registry = Self {
            table,
            ..Self::empty(state)
        };
        let mut scopes = vec![new_scope(state, None, String::new(), String::new())];
        registry.add_last_scope(&mut scopes, state.id, table)?;
        registry.scopes = Rc::new(Scopes(scopes));
        // A state that no function uses is a mistake, unless the program's functions need no state at all.
        let has_state = |function: &Registration| !function.is_for_every_node;
        let needs_none = state.id == TypeId::of::<()>() || !registered().into_iter().any(has_state);
        if !registry.functions().any(|own| needs_none || has_state(own)) {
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

    /// Adds the functions of the last scope: those of its parts, its methods, and free functions.
    fn add_last_scope(
        &mut self,
        scopes: &mut Vec<Scope>,
        id: TypeId,
        table: Option<Table>,
    ) -> Result<(), StartError> {
        let index = scopes.len() - 1;
        self.types.push(id);

        for field in table.iter().flat_map(|table| (table.parts)()) {
            scopes.push(part_scope(&scopes[index], index, &field));
            self.projections.push((index, field.project));
            self.add_last_scope(scopes, (field.table.state)().id, Some(field.table))?;
            let reaction = field.on_change.map(|react| (index, react));
            self.reactions.extend(reaction);
        }

        let free = || inventory::iter::<Registration>();
        let is_own = |free: &&Registration| !free.is_for_every_node && (free.state)().id == id;
        let methods = table.iter().flat_map(|table| table.methods);
        let mut functions: Vec<_> = free().filter(is_own).chain(methods).collect();
        if index == WHOLE {
            // A handler of the state or of one of its parts wins over one without a state.
            let is_handled = |message: &str| {
                self.handlers.contains_key(message)
                    || functions.iter().any(|own| own.message == Some(message))
            };
            let stateless: Vec<_> = free()
                .filter(|free| free.is_for_every_node && !free.message.is_some_and(is_handled))
                .collect();
            functions.extend(stateless);
        }
        functions.sort_by_key(source_position);
        for function in functions {
            scopes[index].messages.extend(function.message);
            self.add_function(scopes, function, index)?;
        }
        Ok(())
    }

    fn add_function(
        &mut self,
        scopes: &[Scope],
        registration: &'static Registration,
        scope: usize,
    ) -> Result<(), StartError> {
        let function = match registration.function {
            Function::Handler(function) => function,
            Function::Every(function) => {
                self.every.push(Bound {
                    function,
                    scope,
                    registration,
                });
                return Ok(());
            }
        };
        let new = Bound {
            function,
            scope,
            registration,
        };

        // Each scope may have an `init` handler. Any other type has one handler in the whole node.
        let is_init = registration.message == Some(Init::TYPE);
        let (message, earlier) = if is_init {
            let earlier = self.inits.last().filter(|init| init.scope == scope);
            (Init::TYPE.to_owned(), earlier)
        } else {
            let message = scopes[scope].prefix.clone() + registration.message.unwrap_or_default();
            let earlier = self.handlers.get(&message);
            (message, earlier)
        };
        if let Some(earlier) = earlier {
            return Err(StartError(format!(
                "two handlers with the state type `{}` handle `{message}`:\n  {}\n  {}\n{}",
                self.state.name,
                describe(scopes, earlier),
                describe(scopes, &new),
                way_out(scopes, earlier.scope, scope),
            )));
        }

        if is_init {
            self.inits.push(new);
        } else {
            self.handlers.insert(message, new);
        }
        Ok(())
    }

    /// Returns the whole state and each of its parts, by their scopes, and at last `()`. Notes their addresses.
    pub(crate) fn split(&self, whole: Box<dyn AnyShared>) -> Vec<Box<dyn AnyShared>> {
        let mut states = vec![whole];
        for (owner, project) in &self.projections {
            states.push(project(&*states[*owner]));
        }
        for (scope, state) in self.scopes.0.iter().zip(&states) {
            scope.address.set(state.address());
            scope.state.get_or_init(|| state.downgrade());
        }
        states.push(Box::new(Shared::new(())));
        states
    }

    pub(crate) fn has_reactions(&self) -> bool {
        !self.reactions.is_empty()
    }

    /// Runs the `on_change` functions if the node is ready and its state may have changed.
    pub(crate) fn react(&self, context: &Context, states: &[Box<dyn AnyShared>]) {
        let is_ready = context.core.life.is_ready();
        if self.has_reactions() && is_ready && states[0].take_change() {
            // The step may be that of a task, so there is no current message.
            let mut owner_context = Context::new(context.core.clone());
            owner_context.set_request(context.node_id(), None, 0);
            for (owner, react) in &self.reactions {
                owner_context.enter(*owner);
                react(&*states[*owner], &owner_context);
            }
        }
    }

    pub(crate) fn handler(&self, message: &str) -> Option<&Bound<dyn AnyHandler>> {
        self.handlers.get(message)
    }

    /// Returns the state as text, or `None` if it is neither `Debug` nor `Serialize`.
    pub(crate) fn show(&self, state: &dyn Any, limit: usize) -> Option<Shown> {
        if let Some(table) = self.table {
            return table.show.show(state, limit);
        }
        // Without a table, there are no parts, so all functions have this state or none.
        let mut functions = self.functions();
        functions.find_map(|function| function.show.show(state, limit))
    }

    fn functions(&self) -> impl Iterator<Item = &'static Registration> {
        let handlers = self.handlers.values().chain(&self.inits);
        let every = self.every.iter().map(|every| every.registration);
        handlers.map(|handler| handler.registration).chain(every)
    }

    /// Returns the functions of this program that belong neither to the state nor to a part.
    pub(crate) fn others(&self) -> impl Iterator<Item = &'static Registration> {
        registered().into_iter().filter(|function| {
            !function.is_for_every_node && !self.types.contains(&(function.state)().id)
        })
    }

    /// Returns the functions with another state type that are probably meant for this node.
    ///
    /// A library may have several nodes. So a state type with handlers, from outside the module of
    /// this node's state type, counts as another node.
    pub(crate) fn strays(&self) -> impl Iterator<Item = &'static Registration> {
        let path = self.state.name.split('<').next().unwrap_or_default();
        let module = path.trim_end_matches(|c| c != ':');
        let is_node = move |state: StateType| {
            let mut handlers = self.others().filter(|function| function.message.is_some());
            state.name.contains("::")
                && !state.name.starts_with(module)
                && handlers.any(|handler| (handler.state)().id == state.id)
        };
        self.others()
            .filter(move |function| !is_node((function.state)()))
    }

    /// Explains that this node has no handler for a message: lists the types that it handles, and
    /// handlers of other nodes.
    pub(crate) fn explain_missing(&self, message: &str) -> String {
        let mut known: Vec<_> = self.handlers.keys().map(String::as_str).collect();
        known.extend(self.inits.first().map(|_| Init::TYPE));
        known.sort_unstable();
        let mut text = format!(
            "no handler for `{message}`; this node handles {}",
            known.join(", ")
        );

        // The sender may have left out the prefix of a part.
        let mut handlers = self.handlers.values();
        if let Some(handler) =
            handlers.find(|handler| handler.registration.message == Some(message))
        {
            let Scope { path, prefix, .. } = &self.scopes.0[handler.scope];
            return format!(
                "{text}; the part `{path}` handles it as `{prefix}{message}`, so a node sends it \
                 with the context of that part: `cx.of(part)`"
            );
        }

        // The handler may belong to another state type, or to a field without `#[part]`.
        let mut others: Vec<_> = self.others().collect();
        others.retain(|other| other.message == Some(message));
        let parts = parts_for(message);
        for other in others.iter().take(SHOWN_IN_REPLY) {
            text.push_str(&format!("; {other}"));
        }
        for part in parts.iter().take(SHOWN_IN_REPLY) {
            text.push_str(&format!(
                "; if the state has a field of the type `{part}`, {MARK_PART}"
            ));
        }
        if !others.is_empty() || !parts.is_empty() {
            text.push_str(
                "; if that type is another role, name the nodes that serve clients: `--client-nodes`, \
                 or `.client_nodes` in a test",
            );
        }
        text
    }
}

fn new_scope(state: StateType, owner: Option<usize>, path: String, prefix: String) -> Scope {
    Scope {
        path,
        owner,
        prefix,
        type_name: state.name,
        state: OnceCell::new(),
        address: Cell::default(),
        pointers: Vec::new(),
        is_sealed: false,
        messages: Vec::new(),
    }
}

/// Returns the scope of a field of `owner`, which has this index.
fn part_scope(owner: &Scope, index: usize, field: &PartField) -> Scope {
    let path = match index {
        WHOLE => field.name.to_owned(),
        _ => format!("{}.{}", owner.path, field.name),
    };
    let prefix = match field.prefix {
        Some(segment) => format!("{}{segment}.", owner.prefix),
        None => owner.prefix.clone(),
    };
    Scope {
        pointers: (field.table.pointers)(),
        is_sealed: field.table.is_sealed,
        ..new_scope((field.table.state)(), Some(index), path, prefix)
    }
}

fn describe(scopes: &[Scope], handler: &Bound<dyn AnyHandler>) -> String {
    let Registration { name, location, .. } = handler.registration;
    match handler.scope {
        WHOLE => format!("`{name}` at {location}"),
        part => format!(
            "`{name}` at {location}, in the part `{}`",
            scopes[part].path
        ),
    }
}

/// Returns the remedy for two handlers of one type in these scopes.
fn way_out(scopes: &[Scope], first: usize, second: usize) -> String {
    if first == second {
        return "remove one, or give it another message type or state parameter".to_owned();
    }
    // A part comes after its owner.
    format!(
        "give the part `{}` a prefix of its own: write `#[part(prefix = \"…\")]` on its field, or on \
         a field that contains it",
        scopes[first.max(second)].path
    )
}

/// The remedy for a field whose handlers the node lacks.
const MARK_PART: &str = "write `#[part]` on it and `#[derive(Parts)]` on its struct";

/// Returns the names of the types whose methods handle a message.
fn parts_for(message: &str) -> BTreeSet<&'static str> {
    let concrete = inventory::iter::<Table>()
        .filter(|table| {
            table
                .methods
                .iter()
                .any(|method| method.message == Some(message))
        })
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

/// Returns a type as code names it. The paths in a `type_name` may be private, or lack their crate.
fn without_paths(type_name: &str) -> String {
    type_name
        .split_inclusive(['<', '(', '[', '&', ' '])
        .filter_map(|path| path.rsplit("::").next())
        .collect()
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

    let with_state = registered.iter().find(|function| !function.is_stateless());
    text.push_str(&match with_state.or(registered.first()) {
        None => "\nwrite `#[handler(\"…\")]` on a function; if your handlers are in a library, \
                 link it with `use the_library as _;`"
            .to_owned(),
        Some(first) => {
            let name = without_paths((first.state)().name);
            let state = without_paths(state);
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

/// The same for the text of an error reply. Explanations shorten a long one, and would lose the advice at its end.
const SHOWN_IN_REPLY: usize = 3;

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
