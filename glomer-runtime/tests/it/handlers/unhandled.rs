//! The log has the errors that no client sees.

use glomer_runtime::log::{Level, UnhandledError};
use glomer_runtime::prelude::*;
use serde_json::{Value, json};

use crate::support::{feed, start};

#[derive(Default)]
struct State;

#[handler("fail")]
async fn fail(_: &Shared<State>, text: String) -> Result<(), Error> {
    assert_ne!(text, "panic");
    Err(Error::abort(text))
}

/// Returns the error that a message causes. Its line in the log must say the same.
fn error_of(src: &str, body: Value) -> Option<UnhandledError> {
    let node = &mut start::<State>();
    node.set_log_level(Level::Error);
    feed(node, src, body);
    let record = node.take_log().pop()?;
    let read = match glomer_runtime::internal::LogLine::read(&format!("{record}\n")) {
        glomer_runtime::internal::LogLine::Unhandled(error) => Some(error),
        _ => None,
    };
    assert_eq!(read.as_ref(), record.unhandled.as_deref());
    read
}

#[test]
fn a_message_without_a_reply_logs_its_error_with_the_handler() {
    let error = error_of("n2", json!({"type": "fail", "text": "not in\nstock: 7"})).unwrap();
    assert_eq!((error.code, &*error.text), (14, "not in stock: 7"));
    assert_eq!(error.sender.unwrap(), "n2");
    assert!(error.function.unwrap().starts_with("handler `fail` at "));

    let unknown = error_of("n2", json!({"type": "other"})).unwrap();
    assert_eq!((unknown.code, unknown.function), (10, None));
    assert_eq!(
        error_of("n2", json!({"type": "fail", "text": "panic"})),
        None
    );
}

#[test]
fn a_request_logs_its_error_only_if_a_node_sent_it_malformed() {
    let request = |text: Value| json!({"type": "fail", "msg_id": 1, "text": text});
    assert_eq!(error_of("n2", request(json!(7))).unwrap().code, 12);
    assert_eq!(error_of("c1", request(json!(7))), None);
    assert_eq!(error_of("n2", request(json!("no"))), None);
}
