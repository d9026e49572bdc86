//! Which scope writes each key of a service. A prefix does not keep these keys apart.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use serde::Serialize;

use super::Core;

/// The number of keys after which a node forgets their writers, to bound its memory.
const MAX_KEYS: usize = 65_536;

/// The writers of keys in this incarnation.
#[derive(Default)]
pub(super) struct ServiceKeys {
    /// The last writer, by the hash of the service and the key.
    writers: BTreeMap<u64, usize>,
    /// The pairs of scopes that got a warning.
    reported: BTreeSet<(usize, usize)>,
}

impl Core {
    /// Notes that a scope writes a key. Warns of the first key that two scopes share.
    pub(crate) fn note_service_write(&self, scope: usize, service: &str, key: &impl Serialize) {
        if !self.scopes.has_parts() {
            return;
        }
        let Ok(key) = serde_json::to_string(key) else {
            return;
        };

        let keys = &mut *self.service_keys.borrow_mut();
        if keys.writers.len() == MAX_KEYS {
            keys.writers.clear();
        }
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((service, &key));
        let other = keys.writers.insert(hash, scope).unwrap_or(scope);

        let first = scope.min(other);
        let second = scope.max(other);
        if first != second && keys.reported.insert((first, second)) {
            self.log.warn(format_args!(
                "{} and {} both write the key {key} of {service}; a prefix does not apply to \
                 services, so give each its own key, unless they are meant to share it",
                self.scopes.describe(first),
                self.scopes.describe(second),
            ));
        }
    }
}
