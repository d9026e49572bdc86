//! Whether faults found their targets: nodes with some state, or messages.

use std::collections::HashSet;
use std::ops::Range;

use glomer_runtime::sim::Dropped;

use super::tested::Tested;
use crate::drivers::run::Run;
use crate::engine::foreign_kind;
use crate::engine::journal::EventKind;
use crate::faults::schedule::{NamedEffect, PlannedFault};
use crate::faults::{Fault, Hold, LateCopy};
use crate::internal::period::{FaultPeriod, periods};

impl Tested {
    /// Corrects the evidence for faults that may begin without a target.
    pub(super) fn note_fault_targets(&mut self) {
        for used in &mut self.evidence.faults {
            let planned = self.run.schedule.faults.iter();
            let mut planned = planned.filter(|it| it.fault == used.name);
            if self
                .plan
                .faults
                .named(&used.name)
                .is_some_and(|it| it.is_aimed())
            {
                let began: Vec<&PlannedFault> =
                    planned.filter(|it| !it.effects.is_empty()).collect();
                used.began = Some(began.len() as u64);
                used.struck = began.iter().any(|it| harms_its_node(&self.run, it));
            } else if !used.struck {
                used.struck = planned.any(|it| meets_a_foreign_message(&self.run, it).is_some());
            }
            // The journal of a long run lacks its later messages.
            if self.run.journal.total() > self.run.journal.events().len() as u64 {
                continue;
            }
            if used.name == Hold.name() {
                let periods = periods(&self.run.history, &self.plan.faults);
                let mut holds = periods.iter().filter(|it| it.kind == Hold.name());
                used.struck &= holds.any(|hold| holds_a_message(&self.run, hold));
            } else if used.name == LateCopy.name() {
                used.struck &= has_a_copy(&self.run);
            }
        }
    }
}

/// Returns whether an aimed fault did something. A fault of links needs a message on one of them.
fn harms_its_node(run: &Run, fault: &PlannedFault) -> bool {
    let [NamedEffect::Partition(cut)] = &fault.effects[..] else {
        return true;
    };
    let harmed: EventKind = match fault.fault.starts_with("hold-") {
        true => EventKind::Send,
        false => EventKind::Drop(Dropped::Partition),
    };
    let is_cut = |src: &str, dest: &str| cut.get(dest).is_some_and(|from| from.contains(src));
    let (events, during) = (run.journal.events(), time_of(fault));
    run.journal.total() > events.len() as u64
        || events
            .iter()
            .any(|it| it.kind == harmed && during.contains(&it.time) && is_cut(&it.src, &it.dest))
}

/// Returns the time of a fault, in ns.
fn time_of(fault: &PlannedFault) -> Range<i64> {
    fault.begin.as_nanos() as i64..fault.end.map_or(i64::MAX, |end| end.as_nanos() as i64)
}

fn holds_a_message(run: &Run, hold: &FaultPeriod<'_>) -> bool {
    let mut events = run.journal.events().iter();
    events.any(|it| {
        it.kind == EventKind::Send && hold.covers(it.time) && hold.cuts(&it.src, &it.dest)
    })
}

/// Returns whether a message between nodes arrived twice. Those of services get no late copies.
fn has_a_copy(run: &Run) -> bool {
    let nodes: HashSet<&str> = run.schedule.nodes.iter().map(String::as_str).collect();
    let mut arrived = HashSet::new();
    let mut events = run.journal.events().iter();
    events.any(|it| {
        it.kind == EventKind::Recv
            && nodes.contains(&*it.src)
            && nodes.contains(&*it.dest)
            && !arrived.insert(it.id)
    })
}

/// Returns `Some` if a fault of one message names the kind of a foreign message that was sent during it.
fn meets_a_foreign_message(run: &Run, fault: &PlannedFault) -> Option<()> {
    let [src, dest, kind, ..] = fault.value.as_map()?.first()?.1.as_seq()? else {
        return None;
    };
    let (src, dest, kind) = (src.name()?, dest.name()?, kind.name()?);
    let during = time_of(fault);
    let sent = run
        .journal
        .events()
        .iter()
        .filter(|it| it.kind == EventKind::Send && during.contains(&it.time));
    let mut on_link = sent.filter(|it| *it.src == *src && *it.dest == *dest);
    on_link
        .any(|it| foreign_kind(&it.body).as_deref() == Some(kind))
        .then_some(())
}
