//! The automatic reply: the return value of a handler becomes `<type>_ok`, or `error`.

use std::borrow::Cow;

use serde::Serialize;

use crate::core::{Core, RequestHeader};
use crate::hooks::StepEnd;
use crate::log::Level;
use crate::message::error_fields::ErrorFields;
use crate::message::write::ReplyHeader;
use crate::message::{Error, Init, Message};

/// Returns the header of the successful reply to a request of the type `kind`.
pub(crate) fn ok_header<'a>(kind: &'a str, in_reply_to: &'a str) -> ReplyHeader<'a> {
    ReplyHeader {
        kind: [kind, "_ok"],
        in_reply_to,
        holds: false,
    }
}

#[derive(Serialize)]
struct ErrorBody<'a> {
    code: u32,
    text: &'a str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    definite: bool,
    #[serde(flatten)]
    fields: &'a ErrorFields,
}

impl Core {
    /// Replies to `request`, an `M`, with the result of its handler. The value serializes like the reply of `M`.
    pub(crate) fn reply<M: Message>(
        &self,
        request: &RequestHeader,
        result: Result<impl Serialize, Error>,
    ) {
        // Only the last `init` handler replies.
        if M::TYPE == Init::TYPE && result.is_ok() && self.life.advance_init() {
            return;
        }

        let result = result.and_then(|value| {
            if M::TYPE == Init::TYPE && !self.life.is_ready() {
                self.check_prefixes()?;
            }
            self.reply_ok::<M>(request, &value)
        });
        if let Err(error) = &result {
            self.reply_with_error(request, error);
        }

        if M::TYPE == Init::TYPE {
            self.init_ended(result.err());
        }
    }

    /// Sends `<type>_ok`, if the sender of `request` expects a reply. Fails if the value cannot be a body.
    fn reply_ok<M: Message>(
        &self,
        request: &RequestHeader,
        value: &impl Serialize,
    ) -> Result<(), Error> {
        let Some(msg_id) = request.msg_id() else {
            return Ok(());
        };

        let kind = match self.scopes().prefix(request.scope.get()) {
            prefix if prefix.is_empty() || M::TYPE == Init::TYPE => Cow::Borrowed(M::TYPE),
            prefix => Cow::Owned([prefix, M::TYPE].concat()),
        };
        let mut header = ok_header(&kind, msg_id);
        header.holds = M::TYPE == Init::TYPE && self.outbox.tells_that_it_holds();

        let sent = self.send_reply(&request.src, &header, M::REPLY_FIELD, value);
        sent.map_err(|error| {
            let text = format!("the reply to `{}` cannot be sent: {error}", M::TYPE);
            self.log.error(&text);
            Error::crash(text)
        })
    }

    /// Sends `error`, if the sender of `request` expects a reply. Otherwise, logs the error.
    pub(crate) fn reply_with_error(&self, request: &RequestHeader, error: &Error) {
        self.hooks.note_end(StepEnd::Failed);
        let src: &str = &request.src;
        let Some(msg_id) = request.msg_id() else {
            return self.log.unhandled(request, Some(src), error);
        };

        // Nodes expect their RPCs to fail now and then, so the sender would hide this bug.
        if error.code() == Error::MALFORMED_REQUEST && self.life.is_node(src) {
            self.log.unhandled(request, Some(src), error);
        }
        self.log
            .add(Level::Debug, || format!("replied to {src} with {error}"));

        let header = ReplyHeader {
            kind: ["error", ""],
            in_reply_to: msg_id,
            holds: false,
        };
        let error = error.as_reply();
        let body = ErrorBody {
            code: error.code(),
            text: error.text(),
            definite: error.is_declared_definite(),
            fields: error.raw_fields(),
        };
        let sent = self.send_reply(src, &header, None, &body);
        sent.expect("an error body is JSON");
    }

    /// Notes that the `init` handler has ended, with this error if it failed.
    pub(crate) fn init_ended(&self, error: Option<Error>) {
        let joined = self.life.take_joined();
        if error.is_none() {
            self.become_ready();
        }
        for request in joined {
            self.reply::<Init>(&request, error.clone().map_or(Ok(()), Err));
        }
    }
}
