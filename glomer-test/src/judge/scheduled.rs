//! What the schedule of a replay asks for, and whether its runs had that.
//!
//! An edit of the schedule or of the nodes can leave a fault without an effect. The replay then passes, although it
//! no longer tests what once failed.

use std::collections::BTreeMap;

use super::Trial;

pub(super) const ADVICE: &str =
    "correct the schedule, or if an edit of the nodes is the cause, search again for a new one";

/// For each demand: the words for its absence, and whether some run met it.
#[derive(Clone, Debug, Default)]
pub(super) struct Scheduled(BTreeMap<String, bool>);

impl Scheduled {
    pub(super) fn add(&mut self, trial: &Trial) {
        let (true, Some(schedule)) = (trial.rules.is_replay, &trial.plan.schedule) else {
            return;
        };
        let impact = &trial.run.impact;
        let mut note =
            |absence: String, is_met: bool| *self.0.entry(absence).or_default() |= is_met;

        for (message, came) in &impact.awaited_messages {
            note(format!("a fault of the schedule met no {message}"), *came);
        }
        for (name, is_offered) in &impact.awaited_options {
            note(
                format!("no node offered the option `{name}` of the schedule"),
                *is_offered,
            );
        }
        if !schedule.message_changes.is_empty() {
            let absence = "a change of a message had no effect";
            note(absence.to_owned(), !impact.has_idle_change);
        }

        // As in a set of faults, one is enough, because shrinking may have left a needless one. Nodes that send
        // each other no message are immune to the faults of the network. In a smallest run, such a fault may be so
        // short that a fix which sends at another time escapes it in each variant.
        let may_miss_messages = !impact.nodes_talked || schedule.is_shrunk;
        for fault in &impact.faults {
            if schedule
                .faults
                .iter()
                .any(|planned| planned.fault == fault.name)
            {
                let is_met = fault.struck || fault.awaits_messages() && may_miss_messages;
                note("no fault of the schedule had an effect".to_owned(), is_met);
            }
        }
    }

    /// Describes the first demand that no run met.
    pub(super) fn unmet(&self) -> Option<&str> {
        let (absence, _) = self.0.iter().find(|(_, is_met)| !**is_met)?;
        Some(absence)
    }
}
