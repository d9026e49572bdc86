//! Which place of a state uses each name on the disk, so that a node finds clashes.

use std::collections::BTreeMap;
use std::panic::Location;

use super::places::Places;

/// The two kinds of names. A key and a log may have the same name.
#[derive(Clone, Copy)]
pub(crate) enum NameKind {
    Key,
    Log,
}

/// A read or a write of a name.
#[derive(Clone, Copy)]
pub(crate) struct Access {
    /// The place of the context.
    pub(crate) place: usize,
    pub(crate) call: &'static Location<'static>,
    pub(crate) is_write: bool,
    pub(crate) is_during_init: bool,
}

/// Two places use one name. The text names both.
pub(crate) enum Clash {
    /// Both write it.
    Certain(String),
    /// One only reads it, or the call of the owner may be that of a method of its part.
    Possible(String),
}

struct Claim {
    by: Access,
    /// Whether `init` used the name, so that the claim outlasts a removal of the key.
    is_lasting: bool,
    is_reported: bool,
}

/// The claims of this incarnation: at most one for each name on the disk or in `init`.
#[derive(Default)]
pub(crate) struct Claims([BTreeMap<Box<str>, Claim>; 2]);

impl Claims {
    /// Notes an access. Returns each certain clash, and the first possible one of a name.
    pub(crate) fn note(
        &mut self,
        places: &Places,
        (kind, name): (NameKind, &str),
        new: Access,
    ) -> Option<Clash> {
        let claims = &mut self.0[kind as usize];
        let Some(claim) = claims.get_mut(name) else {
            let claim = Claim {
                by: new,
                is_lasting: new.is_during_init,
                is_reported: false,
            };
            claims.insert(name.into(), claim);
            return None;
        };
        let old = claim.by;
        let may_be_of = |access: Access, part: usize| {
            places.owns(access.place, part) && !places.is_own_code(access.place, access.call)
        };
        let is_shared = old.place != new.place && (old.is_write || new.is_write);
        let is_borrowed = is_shared && (may_be_of(old, new.place) || may_be_of(new, old.place));
        let explain = || explain(places, (kind, name), [old, new], is_borrowed);
        if is_shared && old.is_write && new.is_write && !is_borrowed {
            return Some(Clash::Certain(explain()));
        }
        if new.is_write && (!old.is_write || places.owns(old.place, new.place)) {
            claim.by = new;
        }
        let is_new = is_shared && !std::mem::replace(&mut claim.is_reported, true);
        is_new.then(|| Clash::Possible(explain()))
    }

    /// Frees the name of a removed key.
    pub(crate) fn release(&mut self, key: &str) {
        let claims = &mut self.0[NameKind::Key as usize];
        if claims.get(key).is_some_and(|claim| !claim.is_lasting) {
            claims.remove(key);
        }
    }
}

fn explain(
    places: &Places,
    (kind, name): (NameKind, &str),
    accesses: [Access; 2],
    is_borrowed: bool,
) -> String {
    let kind = match kind {
        NameKind::Key => "key",
        NameKind::Log => "log",
    };
    let [old, new] = accesses.map(|access| {
        let verb = if access.is_write { "writes" } else { "reads" };
        let (file, line) = (access.call.file(), access.call.line());
        format!(
            "{} {verb} it at {file}:{line}",
            places.describe(access.place)
        )
    });
    let mut text = format!(
        "two places use the {kind} `{name}` on the disk: {old}, and {new}; rename the {kind}, or \
         write `#[part(prefix = \"…\")]` on the part"
    );
    if is_borrowed {
        text.push_str(
            "; if both are code of the part, move its method into the `impl` with `#[handlers]`",
        );
    }
    text
}
