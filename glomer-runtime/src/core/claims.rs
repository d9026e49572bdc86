//! Which scope uses each name on the disk, so that a node finds clashes, and data under a
//! wrong prefix.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::panic::Location;

use super::contents::Contents;
use super::scopes::{Scopes, WHOLE};

/// The two kinds of names. A key and a log may have the same name.
#[derive(Clone, Copy)]
pub(crate) enum NameKind {
    Key,
    Log,
}

impl fmt::Display for NameKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Key => "key",
            Self::Log => "log",
        })
    }
}

/// A read or a write of a name.
#[derive(Clone, Copy)]
pub(crate) struct Access {
    pub(crate) scope: usize,
    /// See [`Actor`](super::Actor).
    pub(crate) copy_of: Option<usize>,
    pub(crate) call: &'static Location<'static>,
    pub(crate) is_write: bool,
    pub(crate) is_during_init: bool,
}

/// Two scopes use one name, or a write lacks the prefix of its part. The text names both scopes.
pub(crate) enum Clash {
    /// A write would replace the data of another scope, or its part would not find it again.
    Certain(String),
    /// One of the two only reads the name.
    Possible(String),
}

struct Claim {
    by: Access,
    /// Whether the claim outlasts a removal of the key, because `init` used the name.
    is_lasting: bool,
    is_reported: bool,
}

/// The claims of this incarnation: at most one for each name on the disk or in `init`.
#[derive(Default)]
pub(crate) struct Claims {
    by_kind: [BTreeMap<Box<str>, Claim>; 2],
    /// The names that the whole state read during `init`, and those that any scope listed. They are no claims, because an owner may
    /// read the data of its parts.
    seen: [BTreeSet<Box<str>>; 2],
    /// The names that parts read during `init`, and that the disk lacked.
    missing: Vec<(usize, NameKind, Box<str>, Lookup)>,
}

/// Data under a prefix that no part has.
pub(super) struct Lost {
    pub(super) text: String,
    /// The names that parts created in its place. Any other new name may hold data that `init` has moved.
    pub(super) defaults: Vec<(NameKind, Box<str>)>,
}

/// Whether a part asked for one name, or for all names that start with it.
#[derive(Clone, Copy)]
enum Lookup {
    Exact,
    Start,
}

impl Claims {
    /// Notes a read during `init`, in a node with parts.
    pub(crate) fn note_load(
        &mut self,
        contents: &Contents,
        (kind, name): (NameKind, &str),
        scope: usize,
    ) {
        if scope == WHOLE {
            self.seen[kind as usize].insert(name.into());
        } else if !contents.has(kind, name) {
            self.missing.push((scope, kind, name.into(), Lookup::Exact));
        }
    }

    /// Notes the keys with this start that a scope found during `init`.
    pub(crate) fn note_keys(&mut self, scope: usize, start: &str, keys: &[&str]) {
        self.seen[NameKind::Key as usize].extend(keys.iter().map(|key| Box::from(*key)));
        if keys.is_empty() && scope != WHOLE {
            let entry = (scope, NameKind::Key, start.into(), Lookup::Start);
            self.missing.push(entry);
        }
    }

    /// Finds a part that lacked data which the disk has under another prefix.
    pub(super) fn lost_data(&self, scopes: &Scopes, contents: &Contents) -> Option<Lost> {
        let mut text = None;
        let mut defaults = Vec::new();
        for (part, kind, name, lookup) in &self.missing {
            let bare = &name[scopes.prefix(*part).len()..];
            let is_lost = |other: &&str| {
                let prefix = match lookup {
                    Lookup::Exact => other.strip_suffix(bare),
                    Lookup::Start => other.split_once(bare).map(|(prefix, _)| prefix),
                };
                prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
                    && contents.has(*kind, other)
                    && !self.is_used(*kind, other)
                    // Another part may read its own names later.
                    && name.starts_with(scopes.prefix_of_name(other))
            };
            let Some(other) = contents.names(*kind).find(is_lost) else {
                continue;
            };

            if contents.has(*kind, name) {
                defaults.push((*kind, name.clone()));
            }
            text.get_or_insert_with(|| format!(
                "{} finds no {kind} `{name}`, but the disk has `{other}`, which no `init` reads. If the part \
                 stored it, restore the prefix that the part had then, or move the data in the `init` of \
                 {}: read `{other}`, let the part store it, and remove it. Otherwise, only read it there",
                scopes.describe(*part),
                scopes.describe(WHOLE)
            ));
        }
        text.map(|text| Lost { text, defaults })
    }

    fn is_used(&self, kind: NameKind, name: &str) -> bool {
        self.by_kind[kind as usize].contains_key(name) || self.seen[kind as usize].contains(name)
    }

    /// Checks the first write to a name. If only a part loads the name, under its prefix, then the
    /// write may be code of that part with the context of its owner. A restart would lose the data.
    fn lacks_prefix(
        &self,
        scopes: &Scopes,
        (kind, name): (NameKind, &str),
        write: Access,
    ) -> Option<String> {
        let Access { scope, call, .. } = write;
        if !write.is_write || !scopes.has_prefixes() || self.is_used(kind, name) {
            return None;
        }

        // Find a part that uses this name under its prefix, and whose code the write may be.
        let bare = &name[scopes.prefix(scope).len()..];
        let mut users = scopes.parts_of(scope).filter_map(|part| {
            let name = [scopes.prefix(part), bare].concat();
            let claim = self.by_kind[kind as usize].get(&*name)?;
            (claim.by.scope == part).then_some((part, name))
        });
        let copied = write.copy_of.map(|part| scopes.0[part].type_name);
        let (part, prefixed) = users.find(|(part, _)| match copied {
            Some(type_name) => scopes.0[*part].type_name == type_name,
            None => !scopes.0[*part].is_sealed,
        })?;

        let mut text = format!(
            "the write at {}:{} uses the {kind} `{name}`, which no `init` reads, but {} uses \
             `{prefixed}`; if the write is code of a part, call it on the field of the part, and \
             begin it with `let cx = cx.of(self);`; otherwise, read the {kind} in the `init` of {}",
            call.file(),
            call.line(),
            scopes.describe(part),
            scopes.describe(scope),
        );
        if copied.is_none() {
            text += &format!(
                ", or declare with `#[handlers(sealed)]` that all code of `{}` uses its own context",
                scopes.0[part].type_name
            );
        }
        Some(text)
    }

    /// Notes an access. Returns each certain clash, and the first possible one of a name.
    pub(crate) fn note(
        &mut self,
        scopes: &Scopes,
        (kind, name): (NameKind, &str),
        new: Access,
    ) -> Option<Clash> {
        let Some(claim) = self.by_kind[kind as usize].get_mut(name) else {
            return self.note_first(scopes, (kind, name), new);
        };

        let old = claim.by;
        let is_shared = old.scope != new.scope && (old.is_write || new.is_write);
        let explain = || explain(scopes, (kind, name), [old, new]);
        // The whole state may read the data of its parts.
        let takes_name = |access: Access| access.is_write || access.scope != WHOLE;
        if is_shared && new.is_write && takes_name(old) {
            return Some(Clash::Certain(explain()));
        }

        if new.is_write && !old.is_write || takes_name(new) && !takes_name(old) {
            claim.by = new;
        }

        let is_new = is_shared && !std::mem::replace(&mut claim.is_reported, true);
        is_new.then(|| Clash::Possible(explain()))
    }

    /// Notes the first use of a name.
    fn note_first(
        &mut self,
        scopes: &Scopes,
        (kind, name): (NameKind, &str),
        new: Access,
    ) -> Option<Clash> {
        if let Some(text) = self.lacks_prefix(scopes, (kind, name), new) {
            return Some(Clash::Certain(text));
        }
        let claim = Claim {
            by: new,
            is_lasting: new.is_during_init,
            is_reported: false,
        };
        self.by_kind[kind as usize].insert(name.into(), claim);
        None
    }

    /// Frees the name of a removed key.
    pub(crate) fn release(&mut self, key: &str) {
        let claims = &mut self.by_kind[NameKind::Key as usize];
        if claims.get(key).is_some_and(|claim| !claim.is_lasting) {
            claims.remove(key);
        }
    }
}

fn explain(scopes: &Scopes, (kind, name): (NameKind, &str), accesses: [Access; 2]) -> String {
    let [old, new] = accesses.map(|access| {
        let verb = if access.is_write { "writes" } else { "reads" };
        let file = access.call.file();
        let line = access.call.line();
        format!(
            "{} {verb} it at {file}:{line}",
            scopes.describe(access.scope)
        )
    });
    let mut text = format!(
        "two places use the {kind} `{name}` on the disk: {old}, and {new}; rename the {kind}, or \
         write `#[part(prefix = \"…\")]` on the part"
    );
    // A part comes after its owner.
    let [first, second] = accesses.map(|access| access.scope);
    let part = first.max(second);
    if scopes.owns(first.min(second), part) && !scopes.0[part].is_sealed {
        text.push_str(
            "; if both are code of the part, move its method into its `impl`, or begin it with \
             `let cx = cx.of(self);`, and mark that `impl` with `#[handlers(sealed)]`",
        );
    }
    text
}
