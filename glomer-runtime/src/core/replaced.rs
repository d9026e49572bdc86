//! Warns if the header of a message replaces a value of the user.

use serde_json::Value;

use super::{Core, RequestHeader, Warning};
use crate::message::write::OwnHeader;

impl Core {
    /// Warns once for each type of message. `kind` and `msg_id` are the header that the runtime has written.
    #[cold]
    pub(super) fn warn_of_replaced(
        &self,
        own: &OwnHeader,
        request: &RequestHeader,
        kind: &str,
        msg_id: Option<u64>,
    ) {
        let is_lost = |(name, value): &&(String, Value)| match name.as_str() {
            _ if value.is_null() => false,
            "type" => value != kind,
            "msg_id" => *value != Value::from(msg_id),
            _ => true,
        };
        if let Some((name, _)) = own.iter().find(is_lost)
            && !self.is_forwarded(own, request)
        {
            let function = request.function.get().unwrap_or(&"a task");
            let text = format_args!(
                "{function} sends `{kind}` with its own value in `{name}`, which is lost, because the runtime \
                 writes that field itself; give it another name, such as with `#[serde(rename = \"…\")]`"
            );
            self.log.warn_once(Warning::ReplacedField, kind, text);
        }
    }

    /// Returns whether these fields are the header of a message to this node. That may be an earlier
    /// message, which has waited in the state.
    fn is_forwarded(&self, own: &OwnHeader, request: &RequestHeader) -> bool {
        own.iter().any(|(name, value)| match name.as_str() {
            "type" => value
                .as_str()
                .is_some_and(|kind| self.scopes.may_handle(kind)),
            "msg_id" => request.msg_id() == Some(&value.to_string()),
            _ => false,
        })
    }
}
