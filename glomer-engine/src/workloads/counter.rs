//! `g-counter` and `pn-counter`: counters whose final value must be the same on all nodes.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::{self, AddOrRead};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::{Error, Rng};

use super::add_or_read::{errors, perform};
use super::readback::{CounterReads, Readback};
use super::{
    Client, Errors, FinalContext, FinalStep, OpContext, ReplyForm, Setting, Shape, TypedHistory,
    Workload,
};

const READ_OK: ReplyForm = ReplyForm {
    kind: "read_ok",
    fields: &[("value", Shape::Int)],
};

/// The addition of a probe. It is large, so that indeterminate additions rarely hide its loss.
const PROBE: i64 = 400;

/// `pn-counter`: adds numbers and reads, half and half. Most numbers are from -5 to 4, some are
/// large.
#[derive(Clone, Copy, Debug, Default)]
pub struct PnCounter;

/// `g-counter`: like `pn-counter`, but without negative numbers, so that reads are twice as
/// frequent as adds.
#[derive(Clone, Copy, Debug, Default)]
pub struct GCounter;

fn read_or_add(rng: &Rng, least: i64) -> AddOrRead {
    loop {
        if rng.chance(0.5) {
            return AddOrRead::Read;
        }
        // Some larger numbers show nodes that limit or shorten them.
        let range = if rng.below(16) == 0 { 1_000 } else { 10 };
        let delta = rng.below(range) as i64 - range as i64 / 2;
        if delta >= least {
            return AddOrRead::Add(delta.into());
        }
    }
}

macro_rules! counter {
    ($counter:ident, $name:literal, $about:literal, $least:expr) => {
        impl Workload for $counter {
            const NAME: &'static str = $name;
            const ABOUT: &'static str = $about;
            type Op = AddOrRead;
            /// The added number, or the value of the counter.
            type Output = Edn;
            type Session = ();

            fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<AddOrRead> {
                Some(read_or_add(cx.rng, $least))
            }

            async fn perform(_: &mut (), client: &Client, op: &AddOrRead) -> Result<Edn, Error> {
                perform(op, client, "delta", &READ_OK).await
            }

            fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<AddOrRead> {
                FinalStep::once(&cx, AddOrRead::Read)
            }

            fn probe(&mut self, _: usize, done: usize) -> Option<AddOrRead> {
                (done == 0).then(|| AddOrRead::Add(PROBE.into()))
            }

            fn readback(_: &Setting) -> Option<Box<dyn Readback<AddOrRead, Edn>>> {
                Some(Box::<CounterReads>::default())
            }

            fn errors(op: &AddOrRead) -> Errors {
                errors(op)
            }

            fn is_write(op: &AddOrRead) -> bool {
                matches!(op, AddOrRead::Add(_))
            }

            fn check(&self, history: &TypedHistory<AddOrRead, Edn>) -> Verdict {
                objects::counter(history)
            }

            fn meaning(name: &str) -> Option<&'static str> {
                glomer_checkers_core::internal::counter::meaning(name)
            }
        }
    };
}

counter!(
    GCounter,
    "g-counter",
    "A counter that only grows; all nodes must agree on its final value",
    0
);
counter!(
    PnCounter,
    "pn-counter",
    "A counter that grows and shrinks; all nodes must agree on its final value",
    i64::MIN
);
