//! A workload with further operations from another one.

use std::time::Duration;

use glomer_checkers_core::checker::Availability;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers_core::history::{History, Op as Entry};
use glomer_checkers_core::internal::{Cast, TypedHistoryExt};
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_runtime::{Error, Rng};

use super::cast::SettingExt;
use super::{
    Client, Errors, FinalContext, FinalStep, KeyAccess, Markers, Notation, NotedOp, NotedOutput,
    OpContext, Readback, Setting, Stage, Threads, Unseen, Workload,
};

/// The key that marks the added operations in histories and schedules.
const ADDED: &str = "added";

/// The prefix of the marks of a workload that is itself extended, once for each workload around it.
const INNER: &str = "inner-";

/// A workload whose clients also perform the operations of a second one, such as "compact" or "transfer the
/// lead". These are in the history and the schedule, so shrinking can remove them.
///
/// Each workload checks its own operations. The name and the description are those of the second workload.
/// The choice of the next thread, the timeout, the final phase and the probes are those of the first. If
/// [its clients retry](Workload::clients_retry), network faults also reach the requests of the second.
///
/// ```
/// use glomer_test::prelude::*;
/// use glomer_test::workloads::{Extended, LinKv};
///
/// #[derive(Clone, Debug, Serialize, Deserialize)]
/// struct Compact {}
///
/// impl Message for Compact {
///     const TYPE: &'static str = "compact";
///     type Reply = ();
/// }
///
/// #[derive(Clone)]
/// struct Compactions;
///
/// impl Workload for Compactions {
///     const NAME: &'static str = "compacted-kv";
///     const ABOUT: &'static str = "Registers whose log is compacted";
///     type Op = Compact;
///     type Output = ();
///     type Session = ();
///
///     fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Compact> {
///         Some(Compact {})
///     }
///
///     async fn perform(_: &mut (), client: &Client, op: &Compact) -> Result<(), Error> {
///         client.call(op.clone()).await
///     }
///
///     fn check(&self, _: &TypedHistory<Compact, ()>) -> Verdict {
///         Verdict::new(true)
///     }
/// }
///
/// // One operation in twenty is a compaction.
/// let test = glomer_test::Test::new(Extended::new(LinKv::default(), Compactions, 0.05)).concurrency(20);
/// ```
#[derive(Clone, Debug)]
pub struct Extended<W, A> {
    base: W,
    added: A,
    share: f64,
    cast: Cast,
}

/// An operation or a result of an [`Extended`] workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Either<W, A> {
    /// It belongs to the first workload.
    Base(W),
    /// It belongs to the second workload.
    Added(A),
}

impl<W, A> Either<W, A> {
    fn base(&self) -> Option<&W> {
        match self {
            Either::Base(base) => Some(base),
            Either::Added(_) => None,
        }
    }

    fn added(&self) -> Option<&A> {
        match self {
            Either::Base(_) => None,
            Either::Added(added) => Some(added),
        }
    }
}

impl<W: Workload, A: Workload> Extended<W, A> {
    /// Creates a workload in which this share of the operations comes from `added`, and the rest from `base`.
    ///
    /// # Panics
    /// If the share is not between 0 and 1, if `added` has a final phase, or if only its clients retry.
    #[track_caller]
    pub fn new(base: W, added: A, share: f64) -> Extended<W, A> {
        assert!(
            0.0 < share && share < 1.0,
            "invalid share {share} of operations; give a number between 0 and 1"
        );
        assert!(
            !added.has_final_phase(),
            "the final phase of {} would not run; only the first workload can have one",
            A::NAME
        );
        assert!(
            base.clients_retry() || !added.clients_retry(),
            "the clients of {} retry, but they are also those of {}, which must not get faults; let both retry",
            A::NAME,
            W::NAME
        );
        Extended {
            base,
            added,
            share,
            cast: Cast::default(),
        }
    }

    /// Returns the history of one of the two workloads.
    fn history_of<Op: Clone, Output: Clone>(
        &self,
        history: &TypedHistory<<Self as Workload>::Op, <Self as Workload>::Output>,
        part: impl Fn(&Whole<Self>) -> Option<Operation<Op, Output>>,
    ) -> TypedHistory<Op, Output> {
        TypedHistory::of(history.iter().filter_map(part).collect()).with_cast(self.cast.clone())
    }
}

/// An operation of a workload with its result.
type Whole<W> = Operation<<W as Workload>::Op, <W as Workload>::Output>;

/// Returns an operation in the types of one of the two workloads, if it belongs to that one.
fn part<O, P, Op: Clone, Output: Clone>(
    whole: &Operation<O, P>,
    op: fn(&O) -> Option<&Op>,
    output: fn(&P) -> Option<&Output>,
) -> Option<Operation<Op, Output>> {
    let mut part = Operation::new(whole.process, op(&whole.op)?.clone(), whole.invoked.time);
    part.invoked = whole.invoked;
    part.completed = whole.completed;
    part.outcome = match &whole.outcome {
        Outcome::Ok(result) => Outcome::Ok(output(result)?.clone()),
        Outcome::Fail => Outcome::Fail,
        Outcome::Info => Outcome::Info,
    };
    part.error.clone_from(&whole.error);
    part.partial = whole.partial.as_ref().and_then(output).cloned();
    part.is_final = whole.is_final;
    part.sent_to.clone_from(&whole.sent_to);
    Some(part)
}

/// Returns the context for one of the two workloads.
fn context<'a, W: Workload, P: Workload>(
    cx: &OpContext<'a, W>,
    session: &'a P::Session,
) -> OpContext<'a, P> {
    OpContext {
        thread: cx.thread,
        process: cx.process,
        threads: cx.threads,
        at: cx.at,
        session,
        rng: cx.rng,
    }
}

/// The reads of the first workload.
struct BaseReads<Op, Output>(Box<dyn Readback<Op, Output>>);

impl<Op: Clone, Output: Clone, A, B> Readback<Either<Op, A>, Either<Output, B>>
    for BaseReads<Op, Output>
{
    fn note(
        &mut self,
        thread: usize,
        stage: Stage,
        operation: &Operation<Either<Op, A>, Either<Output, B>>,
    ) {
        if let Some(operation) = part(operation, Either::base, Either::base) {
            self.0.note(thread, stage, &operation);
        }
    }

    fn note_fault(&mut self) {
        self.0.note_fault();
    }

    fn repeat_probes(&mut self) {
        self.0.repeat_probes();
    }

    fn second_write(&self, thread: usize) -> Option<Either<Op, A>> {
        self.0.second_write(thread).map(Either::Base)
    }

    fn unseen(&self, thread: usize) -> Option<(Either<Op, A>, Unseen)> {
        let (op, unseen) = self.0.unseen(thread)?;
        Some((Either::Base(op), unseen))
    }
}

impl<W: Workload, A: Workload> Workload for Extended<W, A> {
    const NAME: &'static str = A::NAME;
    const ABOUT: &'static str = A::ABOUT;
    const STALE_READS_MATTER: bool = W::STALE_READS_MATTER;
    const MARKS_FINAL: bool = W::MARKS_FINAL;
    type Op = Either<W::Op, A::Op>;
    type Output = Either<W::Output, A::Output>;
    type Session = (W::Session, A::Session);

    fn can_run(setting: &Setting) -> Result<(), String> {
        W::can_run(setting).and(A::can_run(setting))
    }

    fn begin(&mut self, setting: &Setting) {
        self.base.begin(setting);
        self.added.begin(setting);
        self.cast = setting.cast();
    }

    async fn set_up(&self, client: &Client) -> Result<(), Error> {
        self.base.set_up(client).await?;
        self.added.set_up(client).await
    }

    fn thread(&mut self, threads: &Threads, rng: &Rng) -> Option<usize> {
        self.base.thread(threads, rng)
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Self::Op> {
        let (base, added) = cx.session;
        if cx.rng.chance(self.share) {
            self.added.next(&mut context(cx, added)).map(Either::Added)
        } else {
            self.base.next(&mut context(cx, base)).map(Either::Base)
        }
    }

    async fn perform(
        session: &mut Self::Session,
        client: &Client,
        op: &Self::Op,
    ) -> Result<Self::Output, Error> {
        match op {
            Either::Base(op) => W::perform(&mut session.0, client, op)
                .await
                .map(Either::Base),
            Either::Added(op) => A::perform(&mut session.1, client, op)
                .await
                .map(Either::Added),
        }
    }

    fn completed(&mut self, operation: &Whole<Self>) {
        if let Some(operation) = part(operation, Either::base, Either::base) {
            self.base.completed(&operation);
        } else if let Some(operation) = part(operation, Either::added, Either::added) {
            self.added.completed(&operation);
        }
    }

    fn has_final_phase(&self) -> bool {
        self.base.has_final_phase()
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Self::Op> {
        let (session, _) = cx.session::<Self>();
        match self.base.final_step(FinalContext { session, ..cx }) {
            FinalStep::Invoke(op) => FinalStep::Invoke(Either::Base(op)),
            FinalStep::Wait(until) => FinalStep::Wait(until),
            FinalStep::Done => FinalStep::Done,
        }
    }

    fn probe(&mut self, node: usize, done: usize) -> Option<Self::Op> {
        self.base.probe(node, done).map(Either::Base)
    }

    fn repeat_probes(&mut self, rng: &Rng) {
        self.base.repeat_probes(rng);
    }

    fn readback(setting: &Setting) -> Option<Box<dyn Readback<Self::Op, Self::Output>>> {
        Some(Box::new(BaseReads(W::readback(setting)?)))
    }

    fn examines_error(op: &Self::Op, code: u32) -> bool {
        match op {
            Either::Base(op) => W::examines_error(op, code),
            Either::Added(op) => A::examines_error(op, code),
        }
    }

    fn keeps_clients(&self) -> bool {
        self.base.keeps_clients()
    }

    fn clients_retry(&self) -> bool {
        self.base.clients_retry()
    }

    fn timeout(&self) -> Duration {
        self.base.timeout()
    }

    fn errors(op: &Self::Op) -> Errors {
        match op {
            Either::Base(op) => W::errors(op),
            Either::Added(op) => A::errors(op),
        }
    }

    fn is_write(op: &Self::Op) -> bool {
        match op {
            Either::Base(op) => W::is_write(op),
            Either::Added(op) => A::is_write(op),
        }
    }

    fn read_after(&self, write: &Self::Op) -> Option<Self::Op> {
        self.base.read_after(write.base()?).map(Either::Base)
    }

    fn availability(&self) -> Option<Availability> {
        self.base.availability()
    }

    /// Returns the worse verdict, or that of the first workload if both are alike.
    fn check(&self, history: &TypedHistory<Self::Op, Self::Output>) -> Verdict {
        let base = self
            .base
            .check(&self.history_of(history, |op| part(op, Either::base, Either::base)));
        let added_history = self.history_of(history, |op| part(op, Either::added, Either::added));
        let mut added = self.added.check(&added_history);
        // A failure needs no such warning, and shrinking removes operations on purpose.
        if base.validity() == Validity::True && added_history.iter().next().is_none() {
            added = added.warn(format!(
                "{} had no operation; raise its share, or let its `next` return one",
                A::NAME
            ));
        }
        let (worse, other) = if added.validity() > base.validity() {
            (added, base)
        } else {
            (base, added)
        };
        other.warnings().iter().fold(worse, Verdict::warn)
    }

    fn meaning(name: &str) -> Option<&'static str> {
        W::meaning(name).or_else(|| A::meaning(name))
    }

    fn depends_on(setting: &Setting) -> Vec<(&'static str, String)> {
        [W::depends_on(setting), A::depends_on(setting)].concat()
    }

    fn goes_with(earlier: &Self::Op, later: &Self::Op) -> bool {
        match (earlier, later) {
            (Either::Base(earlier), Either::Base(later)) => W::goes_with(earlier, later),
            (Either::Added(earlier), Either::Added(later)) => A::goes_with(earlier, later),
            _ => false,
        }
    }

    fn key_accesses(op: &Self::Op, output: Option<&Self::Output>) -> Vec<KeyAccess> {
        match (op, output) {
            (Either::Base(op), Some(Either::Base(output))) => W::key_accesses(op, Some(output)),
            (Either::Base(op), _) => W::key_accesses(op, None),
            (Either::Added(_), _) => Vec::new(),
        }
    }

    fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
        W::mark_request(body, markers);
    }

    fn keys_of(op: &Self::Op) -> Vec<Edn> {
        match op {
            Either::Base(op) => W::keys_of(op),
            Either::Added(op) => A::keys_of(op),
        }
    }

    fn value_fields() -> &'static [&'static str] {
        W::value_fields()
    }
}

fn is_added(extra: &[(String, Edn)]) -> bool {
    extra.iter().any(|(key, _)| key == ADDED)
}

fn is_mark(key: &str) -> bool {
    key.trim_start_matches(INNER) == ADDED
}

/// Returns the keys of an operation as the first or the second workload wrote them.
fn inner_keys(extra: &[(String, Edn)]) -> Vec<(String, Edn)> {
    let inner = extra.iter().filter(|(key, _)| key != ADDED);
    let unwrap = |(key, value): &(String, Edn)| {
        let unwrapped = if is_mark(key) {
            key.strip_prefix(INNER)
        } else {
            None
        };
        (unwrapped.unwrap_or(key).to_owned(), value.clone())
    };
    inner.map(unwrap).collect()
}

impl<W: NotedOp, A: NotedOp> NotedOp for Either<W, A> {
    fn note(&self) -> Result<Notation, String> {
        let mut notation = match self {
            Either::Base(op) => op.note(),
            Either::Added(op) => op.note(),
        }?;
        for (key, _) in notation.extra.iter_mut().filter(|(key, _)| is_mark(key)) {
            key.insert_str(0, INNER);
        }
        if self.added().is_some() {
            notation.extra.push((ADDED.to_owned(), true.into()));
        }
        Ok(notation)
    }

    fn read(notation: &Notation) -> Result<Self, String> {
        let mut inner = notation.clone();
        inner.extra = inner_keys(&notation.extra);
        if is_added(&notation.extra) {
            A::read(&inner).map(Either::Added)
        } else {
            W::read(&inner).map(Either::Base)
        }
    }

    fn prepare(history: &History) -> Option<History> {
        W::prepare(history)
    }
}

impl<W: NotedOutput, A: NotedOutput> NotedOutput for Either<W, A> {
    fn note(&self) -> Result<Edn, String> {
        match self {
            Either::Base(output) => output.note(),
            Either::Added(output) => output.note(),
        }
    }

    fn extra_keys(&self) -> Vec<(String, Edn)> {
        match self {
            Either::Base(output) => output.extra_keys(),
            Either::Added(output) => output.extra_keys(),
        }
    }

    fn read(value: &Edn) -> Result<Self, String> {
        W::read(value)
            .map(Either::Base)
            .or_else(|_| A::read(value).map(Either::Added))
    }

    fn told(completion: &Entry) -> Result<Option<Self>, String> {
        let mut inner = completion.clone();
        inner.extra = inner_keys(&completion.extra);
        Ok(if is_added(&completion.extra) {
            A::told(&inner)?.map(Either::Added)
        } else {
            W::told(&inner)?.map(Either::Base)
        })
    }
}
