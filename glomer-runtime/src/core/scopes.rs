//! The scopes of a state: the whole state, and each of its parts.

use std::any::Any;
use std::cell::{Cell, OnceCell};
use std::rc::Weak;

/// The index of the whole state.
pub(crate) const WHOLE: usize = 0;

/// The whole state of a node, or one of its parts.
pub(crate) struct Scope {
    /// The fields that lead to it, such as `store.raft`.
    pub(crate) path: String,
    /// `None` for the whole state.
    pub(crate) owner: Option<usize>,
    /// The start of its types of messages and its names on the disk, such as `store.users.`.
    pub(crate) prefix: String,
    /// A part may have the address of its owner, so its type is needed, too. `TypeId` would need
    /// `'static`, which the methods of a generic part lack.
    pub(crate) type_name: &'static str,
    /// Its address, once the state exists. The state never moves.
    pub(crate) address: Cell<usize>,
    /// Its shared state, once that exists. The state may hold a context, and so this scope.
    pub(crate) state: OnceCell<Weak<dyn Any>>,
    /// The names of the types that only point to a part of this type, such as its reference.
    pub(crate) pointers: Vec<&'static str>,
    /// Whether the part declares that all its code uses its own context.
    pub(crate) is_sealed: bool,
    /// The types of the messages that it handles, without the prefix.
    pub(crate) messages: Vec<&'static str>,
}

/// For whom a context sends and writes.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Actor {
    pub(crate) scope: usize,
    /// Set for a value that has the type of this part but is in no field with `#[part]`, such as a clone.
    pub(crate) copy_of: Option<usize>,
}

impl Actor {
    pub(crate) fn at(scope: usize) -> Self {
        let copy_of = None;
        Self { scope, copy_of }
    }
}

/// The scopes of a node. Each owner comes before its parts. Empty in a unit test.
#[derive(Default)]
pub(crate) struct Scopes(pub(crate) Vec<Scope>);

impl Scopes {
    /// Returns whether the node handles a type of message. A mock has no scopes, and may stand for any node.
    pub(crate) fn may_handle(&self, kind: &str) -> bool {
        let handles = |scope: &Scope| {
            let kind = kind.strip_prefix(&scope.prefix);
            kind.is_some_and(|kind| scope.messages.contains(&kind))
        };
        self.0.is_empty() || self.0.iter().any(handles)
    }

    #[inline]
    pub(crate) fn has_parts(&self) -> bool {
        self.0.len() > 1
    }

    pub(crate) fn has_prefixes(&self) -> bool {
        self.0.iter().any(|scope| !scope.prefix.is_empty())
    }

    #[inline]
    pub(crate) fn prefix(&self, scope: usize) -> &str {
        match scope {
            WHOLE => "",
            part => &self.0[part].prefix,
        }
    }

    /// Returns the prefix of the innermost scope that a name on the disk belongs to.
    pub(crate) fn prefix_of_name(&self, name: &str) -> &str {
        self.0
            .iter()
            .map(|scope| scope.prefix.as_str())
            .filter(|prefix| name.starts_with(prefix))
            .max_by_key(|prefix| prefix.len())
            .unwrap_or_default()
    }

    /// Returns the actor for the value with this address and type.
    #[track_caller]
    pub(crate) fn find(&self, address: usize, type_name: &str, current: Actor) -> Actor {
        let matches =
            |scope: &Scope| scope.address.get() == address && scope.type_name == type_name;
        if matches(&self.0[current.scope]) {
            return Actor::at(current.scope);
        }
        let mut found = self
            .0
            .iter()
            .enumerate()
            .filter(|(_, scope)| matches(scope));
        let Some((index, first)) = found.next() else {
            self.refuse_pointer(type_name, current.scope);
            let mut parts = self.parts_of(current.scope);
            let copy_of = parts
                .find(|part| self.0[*part].type_name == type_name)
                .or(current.copy_of);
            return Actor { copy_of, ..current };
        };
        if let Some((_, second)) = found.find(|(_, other)| other.prefix != first.prefix) {
            panic!(
                "the parts `{}` and `{}` have no size, so a call cannot show which one it means; \
                 give `{type_name}` a field, such as a `u8`",
                first.path, second.path
            );
        }
        Actor::at(index)
    }

    /// Panics if the type only points to a part, and the context of `current` is wrong for that part.
    #[track_caller]
    fn refuse_pointer(&self, type_name: &str, current: usize) {
        let current = &self.0[current];
        let is_meant = |scope: &Scope| scope.pointers.contains(&type_name);
        let differs = |scope: &Scope| scope.is_sealed || scope.prefix != current.prefix;
        if !is_meant(current) && self.0.iter().any(|scope| is_meant(scope) && differs(scope)) {
            panic!(
                "`cx.of` needs a reference to the part itself, but got a `&{type_name}`; write \
                 `cx.of(self)` without `&`, or `this.read(|this| cx.of(this))` for a `Shared`"
            );
        }
    }

    /// Returns whether `part` is a part of `owner`, at any depth.
    pub(super) fn owns(&self, owner: usize, part: usize) -> bool {
        std::iter::successors(self.0[part].owner, |index| self.0[*index].owner)
            .any(|index| index == owner)
    }

    /// Returns the parts of `owner`, at any depth.
    pub(super) fn parts_of(&self, owner: usize) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(move |part| self.owns(owner, *part))
    }

    /// Names a scope in a warning or a panic.
    pub(super) fn describe(&self, scope: usize) -> String {
        match scope {
            WHOLE => format!("the state `{}`", self.0[WHOLE].type_name),
            part => format!("the part `{}`", self.0[part].path),
        }
    }
}
