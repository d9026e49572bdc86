//! Where a node keeps the data that its handlers write.

use std::cell::{Cell, Ref, RefCell, RefMut};

use super::Core;
use super::claims::Claims;
use super::contents::{Before, Contents, Write};

/// Names on the disk, each with what it held before a write.
type Replaced = Vec<(Box<str>, Before)>;

/// The storage behind a node's [disk](crate::Context::disk).
///
/// The contents include every write, even before it is durable. `undo` can restore what they were when the
/// current step began.
#[derive(Default)]
pub(crate) struct Storage {
    /// `None` if the node has no disk.
    contents: RefCell<Option<Contents>>,
    /// Whether the driver gets the writes. Otherwise, the node loses them when it ends.
    is_durable: Cell<bool>,
    /// Whether a handler asked for the disk of a node that has none.
    was_missed: Cell<bool>,
    /// What the writes of the current step replaced, in order. `None` in a unit test, which has no steps.
    undo: RefCell<Option<Replaced>>,
    /// The keys and logs whose writes the last panic undid.
    undone: RefCell<Vec<String>>,
    claims: RefCell<Claims>,
}

impl Storage {
    pub(crate) fn use_disk(&self, contents: Contents) {
        self.contents.replace(Some(contents));
        self.is_durable.set(true);
    }

    pub(crate) fn use_memory(&self) {
        self.contents.replace(Some(Contents::default()));
        self.is_durable.set(false);
    }

    /// Returns `None` if the node has no disk.
    pub(crate) fn contents(&self) -> Option<Ref<'_, Contents>> {
        Ref::filter_map(self.contents.borrow(), Option::as_ref).ok()
    }

    /// Panics if the node has no disk.
    #[track_caller]
    pub(crate) fn require(&self) {
        if self.contents().is_none() {
            self.was_missed.set(true);
            panic!("the node has no disk");
        }
    }

    pub(crate) fn was_missed(&self) -> bool {
        self.was_missed.get()
    }

    pub(crate) fn claims(&self) -> RefMut<'_, Claims> {
        self.claims.borrow_mut()
    }

    pub(super) fn begin_step(&self) {
        self.undo.borrow_mut().get_or_insert_default().clear();
    }

    pub(super) fn abort_step(&self) {
        let mut undone = Vec::new();
        if let Some(contents) = &mut *self.contents.borrow_mut()
            && let Some(undo) = &mut *self.undo.borrow_mut()
        {
            for (name, before) in undo.drain(..).rev() {
                contents.restore(&name, before);
                undone.push(name.into());
            }
        }
        self.undone.replace(undone);
    }

    /// Takes the names of the keys and logs whose writes the last panic undid.
    pub(crate) fn take_undone(&self) -> Vec<String> {
        self.undone.take()
    }
}

impl Core {
    pub(crate) fn write_to_disk(&self, write: &Write<'_>) {
        let storage = &self.storage;
        if storage.is_durable.get() {
            self.outbox.add_write(write);
        }
        if let Some(contents) = &mut *storage.contents.borrow_mut() {
            let before = contents.change(write);
            if let Some(undo) = &mut *storage.undo.borrow_mut() {
                undo.push((write.name().into(), before));
            }
        }
    }
}
