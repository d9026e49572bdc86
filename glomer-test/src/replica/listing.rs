//! The words of a failure: the values, the edits, and the order in which each replica got them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};

use super::ledger::{Event, Name};
use crate::internal::counted;
use crate::outcome::states::{compared, from_first_difference};
use crate::outcome::wrap::shortened;

/// Maximum number of edits in the list.
const EDITS: usize = 16;
/// Maximum number of events of a replica.
const EVENTS: usize = 20;
/// Maximum number of characters of a value before or after an edit.
const VALUE: usize = 44;

/// Describes how an edit changed a value.
pub(super) fn change<V: Debug>(before: &V, after: &V) -> String {
    let texts = [format!("{before:?}"), format!("{after:?}")];
    if texts[0] == texts[1] {
        return format!("{}, unchanged", shortened(&texts[0], VALUE));
    }
    let shown: Vec<String> = match texts.iter().all(|text| text.chars().count() <= VALUE) {
        true => texts.into(),
        false => from_first_difference(&[&texts[0], &texts[1]]),
    };
    let [before, after] = [&shown[0], &shown[1]].map(|text| shortened(text, VALUE));
    format!("{before} → {after}")
}

#[derive(Default)]
pub(super) struct Listing {
    values: Vec<String>,
    replicas: BTreeMap<String, Vec<Event>>,
    advice: Option<&'static str>,
}

impl Listing {
    pub(super) fn add(&mut self, replica: &str, events: &[Event]) {
        self.replicas.insert(replica.to_owned(), events.to_vec());
    }

    /// Adds values with their labels.
    pub(super) fn values<'a>(
        mut self,
        values: impl IntoIterator<Item = (&'a str, impl Debug)>,
    ) -> Listing {
        let values = values.into_iter();
        let values: Vec<_> = values
            .map(|(label, value)| (label.to_owned(), format!("{value:?}")))
            .collect();
        self.values = compared("Value", &values);
        self
    }

    pub(super) fn advise(&mut self, advice: &'static str) {
        self.advice = Some(advice);
    }

    /// Returns whether a replica got an update twice.
    pub(super) fn has_copies(&self) -> bool {
        self.replicas.values().any(|events| {
            let mut names: BTreeSet<Name> = BTreeSet::new();
            let mut events = events.iter();
            events.any(|event| matches!(event, Event::Got(edit) if !names.insert(edit.name)))
        })
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in &self.values {
            writeln!(f, "{line}")?;
        }
        writeln!(f, "The order at each replica:")?;
        for (replica, events) in &self.replicas {
            writeln!(f, "  {replica}: {}", described(events))?;
        }
        if let Some(advice) = self.advice {
            writeln!(f, "{advice}")?;
        }
        let events = self.replicas.values().flatten();
        let edits: BTreeMap<Name, &str> = events
            .filter_map(|event| match event {
                Event::Made(edit) | Event::Got(edit) => Some((edit.name, &*edit.change)),
                _ => None,
            })
            .collect();
        if !edits.is_empty() {
            writeln!(f, "The edits, and how each changed the value of its node:")?;
        }
        for (name, change) in edits.iter().take(EDITS) {
            writeln!(f, "  {name}: {change}")?;
        }
        if edits.len() > EDITS {
            writeln!(f, "  and {}", counted(edits.len() - EDITS, "other edit"))?;
        }
        Ok(())
    }
}

/// Describes the last events of a replica: `id 0, made n0.1, got n1.1, got n1.1 again`.
fn described(events: &[Event]) -> String {
    let mut got: BTreeSet<Name> = BTreeSet::new();
    let describe = |(place, event): (usize, &Event)| match event {
        Event::Started { id } if place == 0 => format!("id {id}"),
        Event::Started { id } => format!("restarted as id {id}"),
        Event::Loaded { id } => format!("saved and loaded as id {id}"),
        Event::Made(edit) => format!("made {}", edit.name),
        Event::Got(edit) if got.insert(edit.name) => format!("got {}", edit.name),
        Event::Got(edit) => format!("got {} again", edit.name),
        Event::Synced { peer } => format!("synced with n{peer}"),
    };
    let mut words: Vec<String> = events.iter().enumerate().map(describe).collect();
    if words.len() > EVENTS {
        words.splice(..words.len() - EVENTS, ["…".to_owned()]);
    }
    words.join(", ")
}
