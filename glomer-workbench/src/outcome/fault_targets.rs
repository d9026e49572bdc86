//! Whether faults found their targets: nodes with some state, or messages.

use std::collections::HashSet;

use super::tested::Tested;
use crate::drivers::run::Run;
use crate::engine::foreign_kind;
use crate::engine::journal::{EventKind, involves_client};
use crate::faults::schedule::PlannedFault;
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
                let began = planned.filter(|it| !it.effects.is_empty()).count();
                (used.began, used.struck) = (Some(began as u64), began > 0);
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

fn holds_a_message(run: &Run, hold: &FaultPeriod<'_>) -> bool {
    let mut events = run.journal.events().iter();
    events.any(|it| {
        it.kind == EventKind::Send && hold.covers(it.time) && hold.cuts(&it.src, &it.dest)
    })
}

fn has_a_copy(run: &Run) -> bool {
    let mut arrived = HashSet::new();
    let mut events = run.journal.events().iter();
    events.any(|it| {
        it.kind == EventKind::Recv && !involves_client(&it.src, &it.dest) && !arrived.insert(it.id)
    })
}

/// Returns `Some` if a fault of one message names the kind of a foreign message that was sent during it.
fn meets_a_foreign_message(run: &Run, fault: &PlannedFault) -> Option<()> {
    let [src, dest, kind, ..] = fault.value.as_map()?.first()?.1.as_seq()? else {
        return None;
    };
    let (src, dest, kind) = (src.name()?, dest.name()?, kind.name()?);
    let during =
        fault.begin.as_nanos() as i64..fault.end.map_or(i64::MAX, |end| end.as_nanos() as i64);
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
