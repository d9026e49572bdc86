//! The errors with which services reply.

use glomer_runtime::sim::service::Json;
use serde_json::json;

/// Returns the body of an error.
pub(super) fn error(code: u32, text: &str) -> String {
    json!({"type": "error", "code": code, "text": text}).to_string()
}

/// Returns the error for a request that was not done, and will not be.
pub(super) fn unavailable(why: &str) -> String {
    error(11, &format!("not done: {why}"))
}

/// Returns the error for a request with an unknown outcome.
pub(super) fn outcome_unknown(why: &str) -> String {
    error(0, &format!("the outcome is unknown: {why}"))
}

/// Returns the error for a change that is stored in a stream which has lost writes.
pub(super) fn stored_after_loss(loss: &str) -> String {
    error(
        13,
        &format!("this write takes effect only if you accept a loss: {loss}"),
    )
}

/// Returns an error if a record cannot contain the value.
pub(super) fn value_too_long(value: &Json, max_value: usize) -> Option<String> {
    let length = value.text().len();
    (length > max_value).then(|| {
        let text = format!(
            "the value has {length} bytes, but the server's max_payload permits only {max_value}: \
             raise it and restart the server, or store shorter values"
        );
        error(12, &text)
    })
}
