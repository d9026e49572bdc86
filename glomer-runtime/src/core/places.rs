//! The places of a state: the whole state, and each of its parts.

use std::cell::Cell;
use std::ops::RangeInclusive;
use std::panic::Location;

/// The index of the whole state.
pub(crate) const WHOLE: usize = 0;

/// The whole state of a node, or one of its parts.
pub(crate) struct Place {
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
    /// The files and lines of its annotated functions.
    pub(crate) functions: Vec<(&'static str, RangeInclusive<u32>)>,
}

/// The places of a node. Each owner comes before its parts. Empty in a unit test.
#[derive(Default)]
pub(crate) struct Places(pub(crate) Vec<Place>);

impl Places {
    #[inline]
    pub(crate) fn has_parts(&self) -> bool {
        self.0.len() > 1
    }

    pub(crate) fn has_prefixes(&self) -> bool {
        self.0.iter().any(|place| !place.prefix.is_empty())
    }

    #[inline]
    pub(crate) fn prefix(&self, place: usize) -> &str {
        match place {
            WHOLE => "",
            part => &self.0[part].prefix,
        }
    }

    /// Returns the place of the value with this address and type. Returns `current` if the value is
    /// not a place.
    #[track_caller]
    pub(crate) fn find(&self, address: usize, type_name: &str, current: usize) -> usize {
        let is_it = |place: &Place| place.address.get() == address && place.type_name == type_name;
        if is_it(&self.0[current]) {
            return current;
        }
        let mut found = self.0.iter().enumerate().filter(|(_, place)| is_it(place));
        let Some((index, first)) = found.next() else {
            return current;
        };
        if let Some((_, second)) = found.find(|(_, other)| other.prefix != first.prefix) {
            panic!(
                "the parts `{}` and `{}` have no size, so a call cannot show which one it means; \
                 give `{type_name}` a field, such as a `u8`",
                first.path, second.path
            );
        }
        index
    }

    /// Returns whether `part` is a part of `owner`, at any depth.
    pub(super) fn owns(&self, owner: usize, part: usize) -> bool {
        std::iter::successors(self.0[part].owner, |it| self.0[*it].owner).any(|it| it == owner)
    }

    /// Returns the parts of `owner`, at any depth.
    pub(super) fn parts_of(&self, owner: usize) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(move |part| self.owns(owner, *part))
    }

    /// Returns whether a call is in a file with annotated functions of `place`.
    pub(super) fn is_in_file_of(&self, place: usize, call: &Location<'_>) -> bool {
        let mut functions = self.0[place].functions.iter();
        functions.any(|(file, _)| *file == call.file())
    }

    /// Returns whether a call with the context of `place` is certainly the code of that place.
    ///
    /// Otherwise, it may be a method of a part that uses the context of its caller.
    pub(super) fn is_own_code(&self, place: usize, call: &Location<'_>) -> bool {
        let has_file = |place| self.is_in_file_of(place, call);
        let mut functions = self.0[place].functions.iter();
        functions.any(|(file, lines)| *file == call.file() && lines.contains(&call.line()))
            || (has_file(place) && !self.parts_of(place).any(has_file))
    }

    /// Names a place for people.
    pub(super) fn describe(&self, place: usize) -> String {
        match place {
            WHOLE => format!("the state `{}`", self.0[WHOLE].type_name),
            part => format!("the part `{}`", self.0[part].path),
        }
    }
}
