//! `broadcast`: every value must reach every node.

use glomer_checkers_core::checker::Onlooker;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::{self, BroadcastOp as Op};
use glomer_checkers_core::internal::{SetOnlooker, set_full};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Error;
use serde_json::json;

use super::readback::{Readback, SetReads};
use super::topology::Neighbours;
use super::unique_numbers::UniqueNumbers;
use super::{
    Client, Errors, FinalContext, FinalStep, KeyAccess, Markers, OpContext, Operation, ReplyForm,
    Setting, Shape, TypedHistory, Workload, take,
};

const TOPOLOGY_OK: ReplyForm = ReplyForm {
    kind: "topology_ok",
    fields: &[],
};
const BROADCAST_OK: ReplyForm = ReplyForm {
    kind: "broadcast_ok",
    fields: &[],
};
const READ_OK: ReplyForm = ReplyForm {
    kind: "read_ok",
    fields: &[("messages", Shape::List)],
};

/// Broadcasts unique numbers in random order and reads, half and half.
#[derive(Clone, Debug, Default)]
pub struct Broadcast {
    neighbours: Neighbours,
    numbers: UniqueNumbers,
}

/// Returns the value that an operation adds.
fn added(op: &Op) -> Option<&Edn> {
    match op {
        Op::Broadcast(value) => Some(value),
        Op::Read => None,
    }
}

impl Workload for Broadcast {
    const NAME: &'static str = "broadcast";
    const ABOUT: &'static str = "Every value reaches every node";
    type Op = Op;
    /// The broadcast value, or all values that were read.
    type Output = Edn;
    type Session = ();

    fn begin(&mut self, setting: &Setting) {
        self.neighbours = setting.topology.neighbours(setting.client_nodes());
    }

    async fn set_up(&self, client: &Client) -> Result<(), Error> {
        let body = json!({"type": "topology", "topology": self.neighbours});
        client.ask(body, &TOPOLOGY_OK).await.map(drop)
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        if !cx.rng.chance(0.5) {
            return Some(Op::Read);
        }
        Some(Op::Broadcast(self.numbers.next(cx.rng).into()))
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<Edn, Error> {
        match op {
            Op::Broadcast(value) => {
                let body = json!({"type": "broadcast", "message": value.to_json()});
                client.ask(body, &BROADCAST_OK).await?;
                Ok(value.clone())
            }
            Op::Read => {
                let mut reply = client.ask(json!({"type": "read"}), &READ_OK).await?;
                Ok(take(&mut reply, "messages"))
            }
        }
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        FinalStep::once(&cx, Op::Read)
    }

    fn completed(&mut self, operation: &Operation<Op, Edn>) {
        self.numbers.note(added(&operation.op));
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
        (done == 0).then(|| Op::Broadcast(self.numbers.unused()))
    }

    fn readback(_: &Setting) -> Option<Box<dyn Readback<Op, Edn>>> {
        Some(Box::new(SetReads::new(Op::Read, added)))
    }

    fn errors(op: &Op) -> Errors {
        match op {
            Op::Broadcast(_) => Errors::Definite,
            Op::Read => Errors::Harmless,
        }
    }

    fn key_accesses(op: &Op, output: Option<&Edn>) -> Vec<KeyAccess> {
        vec![KeyAccess::to_set(added(op), output)]
    }

    fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
        markers.mark(body, None, "/message");
    }

    fn check(&self, history: &TypedHistory<Op, Edn>) -> Verdict {
        objects::broadcast(history)
    }

    fn onlooker(&self) -> Option<Box<dyn Onlooker<Op, Edn>>> {
        Some(Box::new(SetOnlooker::new(added)))
    }

    fn meaning(name: &str) -> Option<&'static str> {
        set_full::meaning(name)
    }

    fn depends_on(setting: &Setting) -> Vec<(&'static str, String)> {
        vec![("topology", format!("{:?}", setting.topology).to_lowercase())]
    }
}
