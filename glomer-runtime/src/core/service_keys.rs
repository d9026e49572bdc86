//! Which scope writes each key of a service. A prefix does not keep these keys apart.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use super::scopes::Scopes;

/// The number of keys after which a node forgets their writers, to bound its memory.
const MAX_KEYS: usize = 65_536;

/// The writers of keys in this incarnation.
#[derive(Default)]
pub(crate) struct ServiceKeys {
    /// The last writer, by the hash of the service and the key.
    writers: BTreeMap<u64, usize>,
    /// The pairs of scopes that got a warning.
    reported: BTreeSet<(usize, usize)>,
}

impl ServiceKeys {
    /// Notes a write. Returns a warning for the first key that two scopes share.
    pub(crate) fn note(
        &mut self,
        scopes: &Scopes,
        scope: usize,
        service: &str,
        key: &str,
    ) -> Option<String> {
        if self.writers.len() == MAX_KEYS {
            self.writers.clear();
        }
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((service, key));
        let other = self.writers.insert(hash, scope)?;
        let first = scope.min(other);
        let second = scope.max(other);
        (first != second && self.reported.insert((first, second))).then(|| {
            format!(
                "{} and {} both write the key {key} of {service}; a prefix does not apply to \
                 services, so give each its own key, unless they are meant to share it",
                scopes.describe(first),
                scopes.describe(second),
            )
        })
    }
}
