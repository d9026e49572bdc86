//! Finds the message fields that hold client values.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::engine::journal::{EventKind, Journal};
use glomer_runtime::driver::is_client;
use serde::Serialize;

use super::journal_body::JournalBody;

/// Maximum number of events from which fields are inferred, from the start of the run.
const EVENTS: usize = 50_000;
/// Maximum length of a nested array that counts as a tuple. Each index of a tuple has a meaning of
/// its own.
const TUPLE: usize = 4;
/// Stands for any key and any element in the path of a field.
const ANY: &str = "*";

/// The message fields that hold client values. These are the fields that the workload names. In
/// messages of other types, they are all fields that do not count something.
#[derive(Debug, Serialize)]
pub struct ValueFields {
    /// The paths of fields within a body, for each type of message that the workload names.
    named: BTreeMap<&'static str, Vec<Vec<&'static str>>>,
    /// The fields of messages between nodes that hold other values than those that clients sent
    /// before, such as a count: `gossip.seq`.
    counting: BTreeSet<String>,
    /// The types of messages that only ask for known values, or reply to such a request.
    asking: BTreeSet<String>,
}

impl ValueFields {
    /// Returns the fields that a workload [names](crate::workloads::Workload::value_fields), and
    /// infers further ones from the first events.
    pub fn new(named: &[&'static str], journal: &Journal) -> ValueFields {
        let mut fields = ValueFields {
            named: BTreeMap::new(),
            counting: BTreeSet::new(),
            asking: BTreeSet::new(),
        };
        for path in named {
            let mut steps = path.split('.');
            let paths = fields.named.entry(steps.next().unwrap_or_default());
            let paths = paths.or_default();
            let steps: Vec<&str> = steps.collect();
            if !steps.is_empty() {
                paths.push(steps);
            }
        }
        let sent = journal.all().take(EVENTS).filter(|event| {
            let is_reply = is_client(&event.dest) && !is_client(&event.src);
            event.kind == EventKind::Send && !is_reply
        });
        let mut nodes: HashSet<Arc<str>> = HashSet::new();
        let mut room = JournalBody::ROOM;
        let mut parse = |body: &str| JournalBody::parse_within(body, &mut room);
        let sent: Vec<(bool, JournalBody)> = sent
            .inspect(|event| nodes.extend([event.src.clone(), event.dest.clone()]))
            .map(|event| (is_client(&event.src), parse(&event.body)))
            .collect();
        fields.infer(&sent);
        for (is_request, body) in &sent {
            if !is_request && !fields.named.contains_key(body.kind.as_str()) {
                for (name, value) in &body.fields {
                    fields.add_counts_of_nodes(&[&body.kind, name], value, &nodes);
                }
            }
        }
        fields
    }

    /// Infers fields from messages, which are in the order of their sending. The flag says whether
    /// a client sent the message.
    fn infer(&mut self, sent: &[(bool, JournalBody)]) {
        let mut known: HashSet<Edn> = HashSet::new();
        let mut asking: BTreeSet<&str> = BTreeSet::new();
        let mut adding: BTreeSet<&str> = BTreeSet::new();
        for (_, body) in sent.iter().filter(|(is_request, _)| *is_request) {
            asking.insert(&body.kind);
            self.visit(body, |_, value| {
                if !known.contains(value) {
                    known.insert(value.clone());
                    adding.insert(&body.kind);
                }
            });
        }
        asking.retain(|kind| !adding.contains(kind));
        let mut sent_by_clients = HashSet::new();
        let mut asked = HashSet::new();
        // The types of messages between nodes that have values, and whether all of these were asked
        // for.
        let mut replying: BTreeMap<&str, bool> = BTreeMap::new();
        let mut counting: BTreeSet<String> = BTreeSet::new();
        for (is_request, body) in sent {
            if !is_request && self.named.contains_key(body.kind.as_str()) {
                continue;
            }
            self.visit(body, |field, value| {
                if *is_request {
                    if !sent_by_clients.contains(value) {
                        sent_by_clients.insert(value.clone());
                    }
                    if asking.contains(body.kind.as_str()) && !asked.contains(value) {
                        asked.insert(value.clone());
                    }
                } else if sent_by_clients.contains(value) {
                    *replying.entry(&body.kind).or_insert(true) &= asked.contains(value);
                } else if !counting.contains(field) {
                    counting.insert(field.to_owned());
                }
            });
        }
        let replying = replying.into_iter().filter(|(_, is_asked)| *is_asked);
        let asking = replying.map(|(kind, _)| kind).chain(asking);
        self.asking = asking.map(str::to_owned).collect();
        self.counting = counting;
    }

    /// Takes a number under the name of a node for a count, as in a version vector. Clients choose their
    /// values in ascending order, so such a count may always equal one of them.
    fn add_counts_of_nodes(&mut self, path: &[&str], value: &Edn, nodes: &HashSet<Arc<str>>) {
        let Edn::Map(entries) = value else { return };
        for (key, value) in entries {
            let key = key.name().unwrap_or_default();
            match value {
                Edn::Int(_) if nodes.contains(key) => {
                    self.counting.insert(format!("{}.{key}", path.join(".")));
                }
                Edn::Map(_) => self.add_counts_of_nodes(&[path, &[key]].concat(), value, nodes),
                _ => {}
            }
        }
    }

    /// Returns whether a field for values has this value.
    pub(crate) fn hold(&self, body: &JournalBody, wanted: &Edn) -> bool {
        let kind = body.kind.as_str();
        if self.asking.contains(kind) && !self.named.contains_key(kind) {
            return false;
        }
        let mut found = false;
        self.visit(body, |field, value| {
            found |= value == wanted && !self.counting.contains(field);
        });
        found
    }

    /// Calls `visit` with each value of a body and its field. Skips the fields that the workload
    /// excludes.
    fn visit(&self, body: &JournalBody, mut visit: impl FnMut(&str, &Edn)) {
        let Some(named) = self.named.get(body.kind.as_str()) else {
            return values(body, &mut visit);
        };
        for path in named {
            for (name, value) in &body.fields {
                if name == path[0] || path[0] == ANY {
                    along(&path[1..], value, &mut |value| {
                        within(&mut String::new(), "", value, false, &mut |_, value| {
                            visit("", value);
                        });
                    });
                }
            }
        }
    }
}

/// Calls `found` with the values at a path.
fn along(path: &[&str], value: &Edn, found: &mut impl FnMut(&Edn)) {
    let Some((step, rest)) = path.split_first() else {
        return found(value);
    };
    match value {
        Edn::Vector(items) => {
            for (index, item) in items.iter().enumerate() {
                if *step == ANY || step.parse() == Ok(index) {
                    along(rest, item, found);
                }
            }
        }
        Edn::Map(entries) => {
            for (key, value) in entries {
                if *step == ANY || key.name() == Some(step) {
                    along(rest, value, found);
                }
            }
        }
        _ => {}
    }
}

/// Calls `visit` with each value of a body and its field.
fn values(body: &JournalBody, visit: &mut impl FnMut(&str, &Edn)) {
    let mut path = body.kind.clone();
    for (name, value) in &body.fields {
        if name != "msg_id" && name != "in_reply_to" {
            within(&mut path, name, value, false, visit);
        }
    }
}

fn within(
    path: &mut String,
    step: &str,
    value: &Edn,
    in_array: bool,
    visit: &mut impl FnMut(&str, &Edn),
) {
    let length = path.len();
    path.push('.');
    path.push_str(step);
    match value {
        Edn::Vector(items) => {
            let is_tuple = in_array && items.len() <= TUPLE;
            for (index, item) in items.iter().enumerate() {
                let index = if is_tuple {
                    index.to_string()
                } else {
                    String::new()
                };
                within(path, &index, item, true, visit);
            }
        }
        Edn::Map(entries) => {
            for (key, value) in entries {
                let key = key.name().unwrap_or_default();
                match key.parse() {
                    // Keys that are numbers may be client values, too.
                    Ok(number) => {
                        visit(path, &Edn::Int(number));
                        within(path, "", value, false, visit);
                    }
                    Err(_) => within(path, key, value, false, visit),
                }
            }
        }
        Edn::Int(_) | Edn::BigInt(_) | Edn::String(_) => visit(path, value),
        _ => {}
    }
    path.truncate(length);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hold(named: &[&'static str], body: &str, wanted: i64) -> bool {
        let fields = ValueFields::new(named, &Journal::default());
        fields.hold(&JournalBody::parse(body), &wanted.into())
    }

    #[test]
    fn named_fields_hold_values_and_others_of_their_message_do_not() {
        let polled = r#"{"type":"poll_ok","msgs":{"1":[[7,42],[8,43]]},"in_reply_to":9}"#;
        let named = ["poll_ok.msgs.*.*.1", "ping"];
        let held = [1, 7, 8, 9, 42, 43].map(|value| hold(&named, polled, value));
        assert_eq!(held, [false, false, false, false, true, true]);
        // Everything within a named field counts.
        let held = [1, 7, 42].map(|value| hold(&["poll_ok.msgs"], polled, value));
        assert_eq!(held, [true; 3]);
        assert!(!hold(&named, r#"{"type":"ping","seq":42}"#, 42));
        assert!(hold(&named, r#"{"type":"gossip","seq":42}"#, 42));
    }
}
