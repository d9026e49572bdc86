//! Whether faults found their targets: nodes with some state, or messages.

use super::tested::Tested;

impl Tested {
    /// Corrects the evidence for faults that may begin without a target.
    pub(super) fn note_fault_targets(&mut self) {
        for used in &mut self.evidence.faults {
            let planned = self.run.schedule.faults.iter();
            let planned = planned.filter(|it| it.fault == used.name);
            if self
                .plan
                .faults
                .named(&used.name)
                .is_some_and(|it| it.is_aimed())
            {
                let began = planned.filter(|it| !it.effects.is_empty()).count();
                (used.began, used.struck) = (Some(began as u64), began > 0);
            }
        }
    }
}
