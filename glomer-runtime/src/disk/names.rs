//! The names of keys and logs in a node with parts: their prefixes, and their clashes.

use std::borrow::Cow;
use std::panic::Location;

use super::handle::Disk;
use crate::core::{Access, Clash, NameKind, WHOLE};

impl Disk<'_> {
    /// Returns the name with its prefix.
    pub(super) fn name<'n>(&self, name: &'n str) -> Cow<'n, str> {
        match self.core.scopes().prefix(self.actor.scope) {
            "" => Cow::Borrowed(name),
            prefix => Cow::Owned([prefix, name].concat()),
        }
    }

    /// Returns the name with its prefix. Panics if it belongs to another scope.
    #[track_caller]
    pub(super) fn name_to_write<'n>(&self, kind: NameKind, name: &'n str) -> Cow<'n, str> {
        let name = self.name(name);
        if self.core.scopes().has_parts() {
            self.claim(kind, &name, true);
        }
        name
    }

    /// Returns the name with its prefix. A part claims the names that it reads during `init`, because
    /// an earlier incarnation may have written them.
    #[track_caller]
    pub(super) fn name_to_read<'n>(&self, kind: NameKind, name: &'n str) -> Cow<'n, str> {
        let name = self.name(name);
        let core = self.core;
        if core.life.is_ready() {
            return name;
        }
        if self.actor.scope != WHOLE {
            self.claim(kind, &name, false);
        }
        if core.scopes().has_parts() {
            let mut claims = core.storage.claims();
            let contents = self.contents();
            claims.note_load(&contents, (kind, &name), self.actor.scope);
        }
        name
    }

    /// Returns the keys of this scope that begin with `start`, without the prefix of the scope.
    pub(super) fn keys_to_read(&self, start: &str) -> Vec<String> {
        let core = self.core;
        let scope = self.actor.scope;
        let prefix = core.scopes().prefix(scope);
        let start = self.name(start);
        let contents = self.contents();
        let keys: Vec<&str> = contents
            .keys_starting_with(&start)
            .filter(|key| core.scopes().prefix_of_name(key) == prefix)
            .collect();
        if core.scopes().has_parts() && !core.life.is_ready() {
            core.storage.claims().note_keys(scope, &start, &keys);
        }
        keys.iter()
            .map(|key| key[prefix.len()..].to_owned())
            .collect()
    }

    #[track_caller]
    fn claim(&self, kind: NameKind, name: &str, is_write: bool) {
        let core = self.core;
        let access = Access {
            scope: self.actor.scope,
            copy_of: self.actor.copy_of,
            call: Location::caller(),
            is_write,
            is_during_init: !core.life.is_ready(),
        };
        let clash = core
            .storage
            .claims()
            .note(core.scopes(), (kind, name), access);
        match clash {
            Some(Clash::Certain(text)) => panic!("{text}"),
            Some(Clash::Possible(text)) => core.log.warn(text),
            None => {}
        }
    }
}
