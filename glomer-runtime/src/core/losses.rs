//! Warns if a message loses a value of the user: a float that JSON cannot hold, or a field that the header replaces.

use serde_json::Value;

use super::{Core, RequestHeader, Warning};
use crate::message::write::Losses;

impl Core {
    /// Warns if a float in a message has become `null`. The message's type is the concatenation of `kind`.
    pub(crate) fn warn_of_float(&self, lost: Option<f64>, kind: [&str; 2]) {
        let Some(number) = lost else { return };
        let kind = kind.concat();
        let text = format_args!(
            "the message `{kind}` has `null` in place of the number {number}, which JSON cannot hold; \
             send a finite number, `None`, or the number's `to_bits()`"
        );
        self.log.warn_once(Warning::LostFloat, &kind, text);
    }

    /// Warns once for each type of message. `kind` and `msg_id` are the header that the runtime has written.
    pub(super) fn warn_of_losses(
        &self,
        losses: &Losses,
        request: &RequestHeader,
        kind: &str,
        msg_id: Option<u64>,
    ) {
        self.warn_of_float(losses.float, [kind, ""]);

        let is_lost = |(name, value): &&(String, Value)| match name.as_str() {
            _ if value.is_null() => false,
            "type" => value != kind,
            "msg_id" => *value != Value::from(msg_id),
            _ => true,
        };
        if let Some((name, _)) = losses.fields.iter().find(is_lost)
            && !self.is_forwarded(&losses.fields, request)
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
    fn is_forwarded(&self, own: &[(String, Value)], request: &RequestHeader) -> bool {
        own.iter().any(|(name, value)| match name.as_str() {
            "type" => value
                .as_str()
                .is_some_and(|kind| self.scopes.may_handle(kind)),
            "msg_id" => request.msg_id() == Some(&value.to_string()),
            _ => false,
        })
    }
}
