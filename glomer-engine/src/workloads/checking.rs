//! Keeps a run's operations for its checker, which gives a verdict after the final reads, and again
//! in the epilogue.

use glomer_checkers_core::checker::Onlooker;
use glomer_checkers_core::history::typed::{Moment, Operation, TypedHistory};
use glomer_checkers_core::internal::{Cast, TypedHistoryExt};
use glomer_checkers_core::verdict::{Validity, Verdict};

use super::cast::SettingExt;
use super::{Setting, Workload};

type Ended<W> = Operation<<W as Workload>::Op, <W as Workload>::Output>;

pub(super) struct Checking<W: Workload> {
    /// A copy of the workload that performs no operation.
    checker: W,
    cast: Cast,
    is_skipped: bool,
    /// A verdict uses up an onlooker that cannot be copied, so each verdict needs its own.
    onlookers: Vec<Box<dyn Onlooker<W::Op, W::Output>>>,
    ended: Vec<Ended<W>>,
    /// The number of operations of the main phase, once it is over. Onlookers see the later ones only for
    /// a verdict, because it is not yet known which reads are the last.
    main: Option<usize>,
    /// The number of operations at the last verdict. They stay, so that a later reason can cite the read
    /// that last had a lost value.
    judged: Option<usize>,
}

impl<W: Workload> Checking<W> {
    pub(super) fn new(workload: &W, setting: &Setting) -> Checking<W> {
        let mut checker = workload.clone();
        checker.begin(setting);
        let mut onlookers: Vec<_> = workload.onlooker().into_iter().collect();
        if matches!(&onlookers[..], [first] if first.boxed_copy().is_none()) {
            onlookers.extend(workload.onlooker());
            onlookers.extend(workload.onlooker().filter(|_| checker.has_final_phase()));
        }
        Checking {
            checker,
            cast: setting.cast(),
            is_skipped: setting.skips_checker,
            onlookers,
            ended: Vec::new(),
            main: None,
            judged: None,
        }
    }

    pub(super) fn begins(&mut self, op: &W::Op, at: Moment, is_main: bool) {
        if is_main {
            self.onlookers
                .iter_mut()
                .for_each(|onlooker| onlooker.begins(op, at));
        } else {
            self.main.get_or_insert(self.ended.len());
        }
    }

    pub(super) fn ends(&mut self, mut operation: Ended<W>) {
        if let (None, [first, others @ ..]) = (self.main, &mut self.onlookers[..]) {
            others
                .iter_mut()
                .for_each(|onlooker| onlooker.ends(&mut operation.clone()));
            first.ends(&mut operation);
        }
        self.ended.push(operation);
    }

    /// Notes that reads in the epilogue supersede the final reads of these processes.
    pub(super) fn supersede(&mut self, is_meant: impl Fn(u64) -> bool) {
        let (Some(main), Some(judged)) = (self.main, self.judged) else {
            return;
        };
        let is_superseded = |op: &mut Ended<W>| op.is_final && is_meant(op.process);
        // An onlooker stands for large results, and a thread may retry its read dozens of times.
        if !self.onlookers.is_empty() {
            self.ended
                .extract_if(judged.., is_superseded)
                .for_each(drop);
        }
        for operation in &mut self.ended[main..] {
            operation.is_final &= !is_superseded(operation);
        }
    }

    /// Returns the verdict on all operations so far.
    pub(super) fn verdict(&mut self, unfinished: Vec<Ended<W>>) -> Verdict {
        if self.is_skipped {
            return Verdict::new(true);
        }
        let mut operations = std::mem::take(&mut self.ended);
        operations.extend(unfinished);
        operations.sort_by_cached_key(|operation| operation.invoked);
        self.judged = Some(operations.len());
        let main = *self.main.get_or_insert(operations.len());
        let history = TypedHistory::of(operations).with_cast(self.cast.clone());
        let copy = self
            .onlookers
            .last()
            .and_then(|onlooker| onlooker.boxed_copy());
        let verdict = match copy.or_else(|| self.onlookers.pop()) {
            Some(mut onlooker) => {
                show(&history.operations()[main..], &mut *onlooker);
                onlooker.verdict(&history)
            }
            None => self.checker.check(&history),
        };
        self.ended = history.into_operations();
        verdict
    }

    /// Returns the verdict after the probes and a second final phase.
    ///
    /// A checker expects one final phase. It needs the first if that consumed something, and must not get it if
    /// its reads have to show all writes. So one of the two histories must be valid.
    pub(super) fn verdict_on_second_end(&mut self) -> Verdict {
        let first = self.main.unwrap_or(0)..self.judged.unwrap_or(0);
        let whole = self.verdict(Vec::new());
        if whole.validity() != Validity::False {
            return whole;
        }
        let outdated: Vec<Ended<W>> = self.ended.drain(first).collect();
        let is_outdated = |index: &usize| outdated.iter().any(|op| op.invoked.index == *index);
        let mut cited = whole
            .reasons()
            .iter()
            .flat_map(|reason| reason.operations());
        let last = self.verdict(Vec::new());
        let is_last_better = last.validity() != Validity::False || cited.any(is_outdated);
        if is_last_better { last } else { whole }
    }
}

/// Shows an onlooker the starts and ends of these operations, in their order.
fn show<Op: Clone, Output: Clone>(
    operations: &[Operation<Op, Output>],
    onlooker: &mut dyn Onlooker<Op, Output>,
) {
    let starts = operations.iter().map(|op| (op.invoked, op));
    let ends = operations.iter().filter_map(|op| Some((op.completed?, op)));
    let mut events: Vec<(Moment, &Operation<Op, Output>)> = starts.chain(ends).collect();
    events.sort_by_cached_key(|(at, _)| *at);
    for (at, operation) in events {
        if at == operation.invoked {
            onlooker.begins(&operation.op, at)
        } else {
            onlooker.ends(&mut operation.clone())
        }
    }
}
