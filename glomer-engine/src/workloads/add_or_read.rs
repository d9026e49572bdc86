//! The operations of counters and grow-only sets: add an element, and read the whole value.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::AddOrRead;
use glomer_runtime::Error;
use serde_json::json;

use super::{Client, Errors, ReplyForm, take};

const ADD_OK: ReplyForm = ReplyForm {
    kind: "add_ok",
    fields: &[],
};

/// Performs an operation, and returns the added element or the whole value that was read.
/// `element_field` is the field of `add` requests that has the element.
pub(super) async fn perform(
    op: &AddOrRead,
    client: &Client,
    element_field: &str,
    read_ok: &ReplyForm,
) -> Result<Edn, Error> {
    match op {
        AddOrRead::Add(element) => {
            let body = json!({"type": "add", (element_field): element.to_json()});
            client.ask(body, &ADD_OK).await?;
            Ok(element.clone())
        }
        AddOrRead::Read => {
            let mut reply = client.ask(json!({"type": "read"}), read_ok).await?;
            Ok(take(&mut reply, "value"))
        }
    }
}

/// Returns what errors mean for an operation. Maelstrom leaves every outcome unknown, so it accepts
/// an addition that takes effect after a definite error.
pub(super) fn errors(op: &AddOrRead) -> Errors {
    match op {
        AddOrRead::Add(_) => Errors::Definite,
        AddOrRead::Read => Errors::Unknown,
    }
}
