//! The words of a failure: the values, the edits, and the order in which each replica got them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};

use super::Order;
use super::ledger::{Edit, Event, Name};
use crate::internal::counted;
use crate::outcome::explanation::states::{compared, from_first_difference};
use crate::outcome::explanation::wrap::shortened;

/// Maximum number of edits in the list.
const EDITS: usize = 16;
/// Maximum number of events of a replica.
const EVENTS: usize = 20;
/// Maximum number of characters of a value before or after an edit.
const VALUE: usize = 44;

/// Describes how an edit changed a value. If it did not, only its update shows what it did.
pub(super) fn change<V: Debug>(before: &V, after: &V, update: &str) -> String {
    let texts = [format!("{before:?}"), format!("{after:?}")];
    if texts[0] == texts[1] {
        return format!("unchanged, with the update {}", shortened(update, VALUE));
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
    advice: Option<String>,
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

    pub(super) fn advise(&mut self, advice: impl Into<String>) {
        self.advice = Some(advice.into());
    }

    /// Adds a likely cause that is not a bug of the library, if the events show one.
    pub(super) fn advise_on_delivery(&mut self, order: Order) {
        let edits: BTreeMap<Name, &Edit> = self.edits();
        if order == Order::Any && self.has_copies() {
            self.advise("If the library needs each update only once, set `Replica::ORDER`.");
        } else if order != Order::Causal && self.has_early_edit() {
            self.advise("An update came before one that it follows. If the library forbids that, set `Replica::ORDER`.");
        } else if let [edit] = Vec::from_iter(edits.into_values())[..]
            && edit.update.contains("null")
        {
            let update: String = shortened(&edit.update, VALUE);
            self.advise(format!(
                "The update travelled as the JSON {update}, which has null for NaN and for Some(None)."
            ));
        }
    }

    fn edits(&self) -> BTreeMap<Name, &Edit> {
        let events = self.replicas.values().flatten();
        let edits = events.filter_map(|event| match event {
            Event::Made(edit) | Event::Got(edit) => Some((edit.name, &**edit)),
            _ => None,
        });
        edits.collect()
    }

    /// Returns whether a replica got an update twice.
    fn has_copies(&self) -> bool {
        self.replicas.values().any(|events| {
            let mut names: BTreeSet<Name> = BTreeSet::new();
            let mut events = events.iter();
            events.any(|event| matches!(event, Event::Got(edit) if !names.insert(edit.name)))
        })
    }

    /// Returns whether a replica got an update before one that the maker of the update had.
    fn has_early_edit(&self) -> bool {
        self.replicas.values().any(|events| {
            let mut names: BTreeSet<Name> = BTreeSet::new();
            events.iter().any(|event| {
                let (Event::Made(edit) | Event::Got(edit)) = event else {
                    return false;
                };
                names.insert(edit.name);
                let mut causes = edit.after.iter().enumerate();
                matches!(event, Event::Got(_))
                    && causes.any(|(node, &number)| {
                        number > 0 && !names.contains(&Name { node, number })
                    })
            })
        })
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in &self.values {
            writeln!(f, "{line}")?;
        }
        if let Some(advice) = &self.advice {
            writeln!(f, "{advice}")?;
        }
        writeln!(f, "The order at each replica:")?;
        for (replica, events) in &self.replicas {
            writeln!(f, "  {replica}: {}", described(events))?;
        }
        let edits: BTreeMap<Name, &Edit> = self.edits();
        if !edits.is_empty() {
            writeln!(f, "The edits, and how each changed the value of its node:")?;
        }
        for (name, edit) in edits.iter().take(EDITS) {
            writeln!(f, "  {name}: {}", edit.change)?;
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
