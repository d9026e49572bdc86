//! A counter that needs no service: each node counts its own part, and all nodes exchange the parts
//! that they know.

pub mod invariants;

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// A node adds the parts that others send, although it may know them already.
    CountsTwice,
    /// A node takes the parts that arrive last, even if it knows newer ones.
    TakesOldParts,
    /// A node does not store the parts. After a restart, the others ignore its lower count.
    ForgetsParts,
}

#[derive(Default)]
pub struct Tally {
    mistake: Option<Mistake>,
    parts: BTreeMap<String, u64>,
}

impl Tally {
    /// Creates a node with a mistake, or the correct node.
    pub fn new(mistake: Mistake, fixed: bool) -> Tally {
        Tally {
            mistake: (!fixed).then_some(mistake),
            ..Tally::default()
        }
    }

    fn save(&self, cx: &Context) {
        if self.mistake != Some(Mistake::ForgetsParts) {
            cx.disk().put("parts", &self.parts);
        }
    }
}

#[handler("init")]
fn init(tally: &mut Tally, cx: &Context) -> Result<(), Error> {
    tally.parts = cx.disk().load("parts")?.unwrap_or_default();
    Ok(())
}

#[handler("add")]
fn add(tally: &mut Tally, cx: &Context, delta: u64) {
    *tally.parts.entry(cx.node_id().to_owned()).or_default() += delta;
    tally.save(cx);
}

#[handler("read", reply = "value")]
fn read(tally: &Tally) -> u64 {
    // Parts that count twice grow without bound, and an overflow would be a second bug.
    tally.parts.values().copied().fold(0, u64::saturating_add)
}

#[every("500ms")]
fn exchange(tally: &mut Tally, cx: &Context) {
    let parts = tally.parts.clone();
    let message = Merge { parts };
    for peer in cx.peers() {
        cx.send(peer, &message);
    }
}

#[handler("merge")]
fn merge(tally: &mut Tally, cx: &Context, parts: BTreeMap<String, u64>) {
    for (node, part) in parts {
        if node == cx.node_id() {
            continue;
        }
        let known = tally.parts.entry(node).or_default();
        *known = match tally.mistake {
            Some(Mistake::CountsTwice) => known.saturating_add(part),
            Some(Mistake::TakesOldParts) => part,
            _ => part.max(*known),
        };
    }
    tally.save(cx);
}
