//! `g-set`: a set that only grows.

use glomer_checkers_core::checker::Onlooker;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::{self, AddOrRead};
use glomer_checkers_core::internal::{SetOnlooker, set_full};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Error;

use super::add_or_read::{errors, perform};
use super::readback::{Readback, SetReads};
use super::unique_numbers::UniqueNumbers;
use super::{
    Client, Errors, FinalContext, FinalStep, KeyAccess, Markers, OpContext, Operation, ReplyForm,
    Setting, Shape, TypedHistory, Workload,
};

const READ_OK: ReplyForm = ReplyForm {
    kind: "read_ok",
    fields: &[("value", Shape::List)],
};

/// Adds unique numbers in random order and reads, half and half.
#[derive(Clone, Copy, Debug, Default)]
pub struct GSet {
    numbers: UniqueNumbers,
}

/// Returns the value that an operation adds.
fn added(op: &AddOrRead) -> Option<&Edn> {
    match op {
        AddOrRead::Add(value) => Some(value),
        AddOrRead::Read => None,
    }
}

impl Workload for GSet {
    const NAME: &'static str = "g-set";
    const ABOUT: &'static str = "A set that only grows; every element must reach every node";
    type Op = AddOrRead;
    /// The added element, or all elements that were read.
    type Output = Edn;
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<AddOrRead> {
        if !cx.rng.chance(0.5) {
            return Some(AddOrRead::Read);
        }
        Some(AddOrRead::Add(self.numbers.next(cx.rng).into()))
    }

    async fn perform(_: &mut (), client: &Client, op: &AddOrRead) -> Result<Edn, Error> {
        perform(op, client, "element", &READ_OK).await
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<AddOrRead> {
        FinalStep::once(&cx, AddOrRead::Read)
    }

    fn completed(&mut self, operation: &Operation<AddOrRead, Edn>) {
        self.numbers.note(added(&operation.op));
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<AddOrRead> {
        (done == 0).then(|| AddOrRead::Add(self.numbers.unused()))
    }

    fn readback(_: &Setting) -> Option<Box<dyn Readback<AddOrRead, Edn>>> {
        Some(Box::new(SetReads::new(AddOrRead::Read, added)))
    }

    fn errors(op: &AddOrRead) -> Errors {
        errors(op)
    }

    fn is_write(op: &AddOrRead) -> bool {
        matches!(op, AddOrRead::Add(_))
    }

    fn key_accesses(op: &AddOrRead, output: Option<&Edn>) -> Vec<KeyAccess> {
        vec![KeyAccess::to_set(added(op), output)]
    }

    fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
        markers.mark(body, None, "/element");
    }

    fn check(&self, history: &TypedHistory<AddOrRead, Edn>) -> Verdict {
        objects::set(history)
    }

    fn onlooker(&self) -> Option<Box<dyn Onlooker<AddOrRead, Edn>>> {
        Some(Box::new(SetOnlooker::new(added)))
    }

    fn meaning(name: &str) -> Option<&'static str> {
        set_full::meaning(name)
    }
}
