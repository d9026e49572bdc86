//! The formats of messages, for nodes and for NATS.

use std::borrow::Cow;

use glomer_runtime::Error;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::subject::SERVICES;

/// The prefix of client names. The reply subject follows.
///
/// So any node that has the name can reply, and the carrier need not remember its clients.
const CLIENT: &str = "c:";

/// The sender of `init`.
pub(crate) const CARRIER: &str = "carrier";

/// A message, as nodes send and read it.
#[derive(Deserialize)]
pub(crate) struct Envelope<'a> {
    #[serde(borrow)]
    pub(crate) src: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) dest: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) body: &'a RawValue,
}

impl<'a> Envelope<'a> {
    pub(crate) fn read(line: &'a [u8]) -> Result<Self, serde_json::Error> {
        serde_json::from_slice(line)
    }

    /// Returns the type of the body, if any.
    pub(super) fn kind(&self) -> Option<Cow<'a, str>> {
        Some(serde_json::from_str::<Kind<'a>>(self.body.get()).ok()?.kind)
    }

    pub(super) fn ids(&self) -> Option<Ids> {
        serde_json::from_str(self.body.get()).ok()
    }
}

/// The fields of a body that pair a reply with its request.
#[derive(Default, Deserialize)]
pub(super) struct Ids {
    pub(super) msg_id: Option<u64>,
    pub(super) in_reply_to: Option<u64>,
}

/// The type of a body.
#[derive(Deserialize)]
struct Kind<'a> {
    #[serde(rename = "type", borrow)]
    kind: Cow<'a, str>,
}

/// Returns the reply subject of a client, or `None` for other names.
pub(crate) fn reply_subject(name: &str) -> Option<&str> {
    name.strip_prefix(CLIENT)
}

/// Returns whether `name` is a service. Link faults affect the replies of services, like messages
/// of nodes.
pub(super) fn is_service(name: &str) -> bool {
    SERVICES.contains(&name)
}

/// The required fields of a client's request.
#[derive(Deserialize)]
pub(super) struct ClientRequest<'a> {
    #[serde(rename = "type", borrow)]
    _kind: Cow<'a, str>,
    #[serde(borrow)]
    msg_id: Option<&'a RawValue>,
}

impl<'a> ClientRequest<'a> {
    pub(super) fn read(body: &'a [u8]) -> Result<Self, Error> {
        serde_json::from_slice(body).map_err(|error| {
            Error::malformed_request(format!(
                "not a message body: {error}. Send only a JSON object with a `type`, such as \
                 {{\"type\": \"read\"}}"
            ))
        })
    }

    /// Returns the value of `in_reply_to` for the reply.
    pub(super) fn msg_id(&self) -> Option<&'a str> {
        self.msg_id.map(RawValue::get)
    }

    /// Appends the request as a message to the node, from the client with this reply subject. Adds
    /// a `msg_id` if it is missing, because nodes reply only to messages with one.
    pub(super) fn wrap(
        &self,
        reply: &str,
        node: &str,
        body: &[u8],
        msg_id: u64,
        out: &mut Vec<u8>,
    ) {
        let src = serde_json::Value::from(format!("{CLIENT}{reply}"));
        let dest = serde_json::Value::from(node);
        out.extend_from_slice(format!(r#"{{"src":{src},"dest":{dest},"body":"#).as_bytes());
        let start = body.iter().position(|byte| *byte == b'{');
        match (self.msg_id, start) {
            (None, Some(start)) => {
                // The body has a `type`, so a comma must follow.
                out.extend_from_slice(format!(r#"{{"msg_id":{msg_id},"#).as_bytes());
                push_line(&body[start + 1..], out);
            }
            _ => push_line(body, out),
        }
        out.push(b'}');
    }
}

/// Appends JSON as part of a line. Replaces line feeds, which are white space in JSON, by spaces.
pub(super) fn push_line(json: &[u8], out: &mut Vec<u8>) {
    let start = out.len();
    out.extend_from_slice(json);
    for byte in &mut out[start..] {
        if *byte == b'\n' {
            *byte = b' ';
        }
    }
}

/// The body of an error.
#[derive(Serialize)]
struct ErrorBody<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    in_reply_to: Option<&'a RawValue>,
    code: u32,
    text: &'a str,
}

/// Returns the body of an error, as the reply to a request with this `msg_id`.
pub(super) fn error_body(msg_id: Option<&RawValue>, error: &Error) -> Vec<u8> {
    let body = ErrorBody {
        kind: "error",
        in_reply_to: msg_id,
        code: error.code(),
        text: error.text(),
    };
    serde_json::to_vec(&body).expect("numbers and strings are JSON")
}
