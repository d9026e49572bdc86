//! Finds the old values that `seq-kv` returned to a node.

use std::collections::HashMap;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::SettingExt;

use crate::explanation::draft::Focus;
use crate::explanation::facts::StaleRead;
use crate::explanation::index::Index;
use crate::explanation::index::store_calls::store_calls;

const SERVICE: &str = "seq-kv";
/// The code of the error `key-does-not-exist`.
const MISSING: i64 = 20;

/// The values that a key has had.
#[derive(Default)]
struct Versions {
    /// `None` if the messages do not show the latest value.
    latest: Option<Edn>,
    earlier: Vec<Edn>,
}

impl Versions {
    /// Maximum number of earlier values. The service has no more.
    const KEPT: usize = 32;

    fn set(&mut self, value: Option<Edn>) {
        self.earlier
            .extend(std::mem::replace(&mut self.latest, value));
        if self.earlier.len() > Versions::KEPT {
            self.earlier.remove(0);
        }
    }

    /// Applies a successful `write`. One of an earlier value may have taken effect in the past.
    fn write(&mut self, value: &Edn) {
        if self.latest.as_ref() != Some(value) {
            self.set(Some(value.clone()).filter(|value| !self.earlier.contains(value)));
        }
    }
}

impl StaleRead {
    /// Returns the stale reads during the first operation of a reason, unless its node then got a newer value.
    pub(super) fn find(focus: &Focus, index: &Index<'_>) -> Option<Vec<Self>> {
        let first = *focus.operations.first()?;
        let mut pairs = index.run.pairs().into_iter();
        let (begun, ended) = pairs.find(|(op, _)| op.index == first)?;
        let time = begun.time..=ended?.time;
        let cast = index.plan.setting.cast();
        let node = cast.node_of(begun, ended)?;

        let mut keys: HashMap<Edn, Versions> = HashMap::new();
        let mut stale: Vec<StaleRead> = Vec::new();
        for call in store_calls(&index.run.journal, &[SERVICE], *time.end()) {
            let request = call.request;
            let reply = call.reply;
            let event = call.replied;
            let Some(key) = request.field("key") else {
                continue;
            };
            let versions = keys.entry(key.clone()).or_default();
            let is_missing = reply.field("code") == Some(&Edn::Int(MISSING));
            match (&*request.kind, &*reply.kind) {
                (_, "write_ok") => match request.field("value") {
                    Some(value) => versions.write(value),
                    None => versions.set(None),
                },
                (_, "cas_ok") if request.field("from") != request.field("to") => {
                    versions.set(request.field("to").cloned());
                }
                ("read", _) if &*event.dest == node && time.contains(&event.time) => {
                    stale.retain(|earlier| earlier.key != *key);
                    let returned = reply.field("value");
                    if let Some(latest) = &versions.latest
                        && returned.map_or(is_missing, |returned| returned != latest)
                    {
                        stale.push(StaleRead {
                            message: event.id,
                            node: node.to_owned(),
                            time: event.time,
                            key: key.clone(),
                            returned: returned.cloned(),
                            latest: latest.clone(),
                        });
                    }
                }
                _ => {}
            }
        }
        Some(stale)
    }
}
