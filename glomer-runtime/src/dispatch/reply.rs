//! The automatic reply: the return value of a handler becomes `<type>_ok`, or `error`.

use std::borrow::Cow;

use serde::Serialize;

use crate::core::{Core, RequestHeader};
use crate::log::Level;
use crate::message::error_fields::ErrorFields;
use crate::message::write::Header;
use crate::message::{Error, Init, Message};

impl Core {
    /// Appends the reply to `request`, if its sender expects one.
    pub(crate) fn reply<M>(&self, request: &RequestHeader, result: Result<M::Reply, Error>)
    where
        M: Message<Reply: Serialize>,
    {
        self.reply_with::<M>(request, result);
    }

    /// Like [`reply`](Self::reply), with any value that serializes like the reply of `M`.
    pub(crate) fn reply_with<M: Message>(
        &self,
        request: &RequestHeader,
        result: Result<impl Serialize, Error>,
    ) {
        // Only the last `init` handler replies.
        if M::TYPE == Init::TYPE && result.is_ok() && self.life.advance_init() {
            return;
        }
        let result = self.write_reply::<M>(request, result);
        if M::TYPE == Init::TYPE {
            self.init_ended(result.err());
        }
    }

    /// Appends the reply to `request`, if its sender expects one. Returns the error if the reply is
    /// one.
    fn write_reply<M: Message>(
        &self,
        request: &RequestHeader,
        result: Result<impl Serialize, Error>,
    ) -> Result<(), Error> {
        let error = match result {
            Ok(reply) => {
                let Some(msg_id) = request.msg_id() else {
                    return Ok(());
                };
                let kind = match self.scopes().prefix(request.scope.get()) {
                    prefix if prefix.is_empty() || M::TYPE == Init::TYPE => Cow::Borrowed(M::TYPE),
                    prefix => Cow::Owned([prefix, M::TYPE].concat()),
                };
                let header = Header::Ok {
                    kind: &kind,
                    in_reply_to: msg_id,
                    holds: M::TYPE == Init::TYPE && self.outbox.tells_that_it_holds(),
                };
                let written =
                    self.write(&request.src, [&kind, "_ok"], header, M::REPLY_FIELD, &reply);
                let Err(error) = written else {
                    return Ok(());
                };
                let text = format!("the reply to `{}` cannot be sent: {error}", M::TYPE);
                self.log.error(&text);
                Error::crash(text)
            }
            Err(error) => error,
        };
        self.reply_with_error(request, &error);
        Err(error)
    }

    /// Appends an `error` reply to `request`, if its sender expects a reply.
    pub(crate) fn reply_with_error(&self, request: &RequestHeader, error: &Error) {
        let src: &str = &request.src;
        let Some(msg_id) = request.msg_id() else {
            return self.log.unhandled(request, Some(src), error);
        };
        // Nodes expect their RPCs to fail now and then, so the sender would hide this bug.
        if error.code() == Error::MALFORMED_REQUEST && self.life.is_node(src) {
            self.log.unhandled(request, Some(src), error);
        }
        self.log.add(Level::Debug, || {
            format!("replied to {} with {error}", request.src)
        });
        #[derive(Serialize)]
        struct ErrorBody<'a> {
            code: u32,
            text: &'a str,
            #[serde(skip_serializing_if = "std::ops::Not::not")]
            definite: bool,
            #[serde(flatten)]
            fields: &'a ErrorFields,
        }
        let error = error.as_reply();
        let body = ErrorBody {
            code: error.code(),
            text: error.text(),
            definite: error.is_declared_definite(),
            fields: error.raw_fields(),
        };
        let header = Header::Error {
            in_reply_to: msg_id,
        };
        self.write(&request.src, ["error", ""], header, None, &body)
            .expect("an error body is JSON");
        self.warn_of_float(body.fields.lost_float, ["error", ""]);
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
