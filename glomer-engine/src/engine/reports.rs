//! Takes what nodes report of their steps, and tells them what to report.

use std::time::Duration;

use glomer_runtime::internal::{Recorded, StepReport};

use super::journal::TimerEvent;
use super::record::step_recorder::StepRecorder;
use super::sightings::{BEFORE_START, Lookout, Seen};
use super::{Engine, nanos};

/// What a node must report of a turn.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted<'a> {
    /// The steps that it records even without markers.
    pub steps: Recorded,
    /// The markers that it follows.
    pub markers: &'a [u64],
}

impl Engine {
    /// Sets which steps the run records. One that follows markers records those steps in any case.
    pub fn record_steps(&mut self, recorded: Recorded) {
        if recorded != Recorded::Nothing || self.plan.experiment.follow.is_some() {
            let recorder = StepRecorder::new(self.nodes.len(), recorded);
            self.step_recorder = Some(Box::new(recorder));
        }
    }

    pub(crate) fn records_steps(&self) -> bool {
        self.step_recorder.is_some()
    }

    /// Returns `None` unless the run follows markers.
    #[inline]
    pub(crate) fn lookout(&mut self, now: Duration) -> Option<Lookout<'_>> {
        let follow = self.plan.experiment.follow.as_ref()?;
        let time = match self.origin {
            Some(origin) => nanos(now) - nanos(origin),
            None if follow.during.contains(&BEFORE_START) => BEFORE_START,
            None => return None,
        };
        Some(Lookout::new(follow, &mut self.sightings, time))
    }

    pub(crate) fn note_start(&mut self, now: Duration, node: usize) {
        if let Some(recorder) = &mut self.step_recorder {
            recorder.note_start(node);
        }
        if let Some(mut lookout) = self.lookout(now) {
            lookout.add(node, Seen::Restart);
        }
    }

    pub(crate) fn begin_turn(&mut self, now: Duration, node: usize) -> Wanted<'_> {
        Wanted {
            steps: (self.step_recorder.as_ref())
                .map_or(Recorded::Nothing, |recorder| recorder.wanted()),
            markers: (self.lookout(now)).map_or(&[], |mut lookout| lookout.begin_turn(node)),
        }
    }

    pub(crate) fn add_steps(&mut self, now: Duration, node: usize, report: StepReport) {
        let Some(mut recorder) = self.step_recorder.take() else {
            return;
        };
        let name = self.names[node].clone();
        let mut lookout = None;
        if let Some(look) = report.look
            && let Some(looking) = self.lookout(now)
        {
            lookout.insert(looking).add_look(node, look);
        }
        recorder.add_turn(nanos(now), (node, &name), report.steps, |number, record| {
            (lookout.as_mut()).is_some_and(|lookout| lookout.add_step(node, number, record))
        });
        self.step_recorder = Some(recorder);
    }

    pub(crate) fn note_violation(&mut self, now: Duration, node: &str) {
        if let Some(recorder) = &mut self.step_recorder {
            recorder.note_violation(nanos(now), node);
        }
    }

    pub(crate) fn add_timers(
        &mut self,
        now: Duration,
        node: usize,
        timeouts: &[u64],
        others: &[String],
    ) {
        let Some(recorder) = &mut self.step_recorder else {
            return;
        };
        let time = nanos(now);
        let name = &*self.names[node];
        let timeouts = timeouts
            .iter()
            .map(|msg_id| TimerEvent::timeout(time, name, *msg_id));
        for timer in timeouts.chain(others.iter().map(|what| TimerEvent::new(time, name, what))) {
            recorder.add_timer(timer);
        }
    }
}
