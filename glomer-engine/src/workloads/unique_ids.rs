//! `unique-ids`: nodes generate identifiers, and no two operations may get the same one.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::{self, Generate};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Error;
use serde_json::json;

use super::{Client, OpContext, ReplyForm, Shape, TypedHistory, Workload, take};

const GENERATE_OK: ReplyForm = ReplyForm {
    kind: "generate_ok",
    fields: &[("id", Shape::Any)],
};

/// Requests identifiers.
#[derive(Clone, Copy, Debug, Default)]
pub struct UniqueIds;

impl Workload for UniqueIds {
    const NAME: &'static str = "unique-ids";
    const ABOUT: &'static str = "Nodes generate unique identifiers";
    type Op = Generate;
    type Output = Edn;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Generate> {
        Some(Generate)
    }

    async fn perform(_: &mut (), client: &Client, _: &Generate) -> Result<Edn, Error> {
        let mut reply = client
            .ask(json!({"type": "generate"}), &GENERATE_OK)
            .await?;
        Ok(take(&mut reply, "id"))
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Generate> {
        (done == 0).then_some(Generate)
    }

    fn keeps_clients(&self) -> bool {
        true
    }

    fn check(&self, history: &TypedHistory<Generate, Edn>) -> Verdict {
        objects::unique_ids(history)
    }

    fn meaning(name: &str) -> Option<&'static str> {
        (name == "duplicated")
            .then_some("the identifiers that nodes returned more than once, and how often")
    }
}
