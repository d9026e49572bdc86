//! Encodes requests and decodes replies, for clients that are not nodes.
//!
//! ```
//! use glomer_runtime::{Error, client, prelude::*};
//!
//! #[handler("add", reply = "sum")]
//! fn add(one: u64, other: u64) -> u64 {
//!     one + other
//! }
//!
//! let body = client::request(&Add { one: 1, other: 2 })?;
//! assert_eq!(body.to_string(), r#"{"one":1,"other":2,"type":"add"}"#);
//!
//! let sum = client::reply::<Add>(r#"{"type": "add_ok", "in_reply_to": 1, "sum": 3}"#);
//! assert_eq!(sum, Ok(3));
//! # Ok::<(), Error>(())
//! ```

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::message::decode::{check_reply_type, decode_reply};
use crate::message::read::{RawBody, body_text};
use crate::message::write::{self, Src};
use crate::message::{Error, Message};

/// Returns the body of a request as a JSON value, without a `msg_id`.
///
/// # Errors
/// If the message does not serialize as an object, or has an integer of more than 64 bits, which a
/// [`Value`] cannot hold. [`body`] accepts such a message.
pub fn request<M: Message + Serialize>(message: &M) -> Result<Value, Error> {
    let text = body(message)?;
    // The text is the one that a handler sends, with the shortest form of each number.
    let value = serde_json::to_value(message).and_then(|_| serde_json::from_str(&text));
    value.map_err(|error| wrong::<M>(&error))
}

/// Returns the body of a request as text, without a `msg_id`. It is the same body that
/// [`Context::send`](crate::Context::send) sends.
///
/// ```
/// use glomer_runtime::{client, prelude::*};
///
/// #[handler("pay")]
/// fn pay(wei: u128, share: f32) {}
///
/// let body = client::body(&Pay { wei: u128::MAX, share: 0.1 })?;
/// assert_eq!(body, r#"{"type":"pay","wei":340282366920938463463374607431768211455,"share":0.1}"#);
/// # Ok::<(), Error>(())
/// ```
///
/// # Errors
/// If the message does not serialize as an object.
pub fn body<M: Message + Serialize>(message: &M) -> Result<String, Error> {
    let mut line = Vec::new();
    write::message(
        &mut line,
        &Src::new(""),
        "",
        M::TYPE,
        None,
        message,
        &|_| false,
    )
    .map_err(|error| wrong::<M>(&error))?;
    let line = String::from_utf8(line)?;
    Ok(body_text(&line)?.to_owned())
}

fn wrong<M: Message>(error: &serde_json::Error) -> Error {
    Error::malformed_request(format!("`{}` cannot be sent: {error}", M::TYPE))
}

/// Returns the reply to an `M` from the body of a reply message.
///
/// # Errors
/// A malformed reply is a `crash`, because the receiver acted on the request. So is one whose type does not
/// [mean success](Message::REPLY_TYPES).
pub fn reply<M>(body: &str) -> Result<M::Reply, Error>
where
    M: Message<Reply: DeserializeOwned>,
{
    let body =
        RawBody::new(body).map_err(|error| Error::crash(format!("malformed reply: {error}")))?;
    let kind = body.kind.as_deref().unwrap_or("untyped");
    check_reply_type(M::TYPE, M::REPLY_TYPES, kind)?;
    decode_reply::<M>(&body)
}
