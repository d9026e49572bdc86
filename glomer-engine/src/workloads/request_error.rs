//! Errors of requests, and what they mean for an operation.

use std::fmt;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_runtime::Error;

use super::answer::{ERROR_NAME, MALFORMED_REPLY, TIMEOUT};

/// The key of a completion that has the code of its error, if the protocol does not define that code.
pub const ERROR_CODE: &str = "error-code";

/// The first of the codes that the protocol leaves to its users.
pub const FIRST_CUSTOM_CODE: u32 = 1000;

/// The name of an error whose code the protocol does not define.
const UNKNOWN: &str = "unknown";

/// The name of such an error that says that it is definite.
const CUSTOM: &str = "custom";

/// What errors mean for an operation. After a timeout or a malformed reply, its outcome is unknown,
/// unless a variant says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Errors {
    /// After a definite error, the operation has failed if no earlier request of it may have taken
    /// effect. After any other error, its outcome is unknown.
    Definite,
    /// After a definite error, the operation has failed, even if an earlier request of it may have
    /// taken effect.
    LastDefinite,
    /// After any error or a timeout, the operation has failed, since it changes nothing.
    Harmless,
    /// After any error, the outcome of the operation is unknown.
    Unknown,
}

/// The reason why a request got no valid reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// No reply came before the timeout.
    Timeout,
    /// The reply was an `error` body.
    Error {
        /// Error code.
        code: i64,
        /// Error text.
        text: Option<String>,
    },
    /// The reply was an `error` body with a custom code and `"definite": true`.
    CustomDefinite(Error),
    /// The reply does not have the required form.
    Malformed(String),
}

impl RequestError {
    /// Reads the error from an `error` body.
    pub fn of(body: &Edn) -> RequestError {
        let code = body.get("code").and_then(Edn::as_int).unwrap_or(-1);
        let text = body.get("text").and_then(Edn::name).map(str::to_owned);
        match u32::try_from(code) {
            Ok(code @ FIRST_CUSTOM_CODE..) if body.get("definite") == Some(&Edn::Bool(true)) => {
                RequestError::CustomDefinite(Error::custom_definite(code, text.unwrap_or_default()))
            }
            _ => RequestError::Error { code, text },
        }
    }

    /// Returns whether the request certainly did not take effect.
    pub(super) fn is_definite(&self) -> bool {
        match self {
            RequestError::Error { code, .. } => error_name(*code).1,
            RequestError::CustomDefinite(_) => true,
            RequestError::Timeout | RequestError::Malformed(_) => false,
        }
    }

    /// Returns how the error ends an operation, by the rules of Maelstrom's clients: the type of
    /// the completion and its `:error`. `before` is the number of earlier requests of the operation
    /// that may have taken effect.
    pub fn outcome(&self, errors: Errors, before: u64) -> (OpType, Edn) {
        let (definite, error) = match self {
            RequestError::Timeout => (false, Edn::kw(TIMEOUT)),
            RequestError::Error { code, text } => {
                let (name, definite) = error_name(*code);
                (definite, Edn::vector([Edn::kw(name), text.clone().into()]))
            }
            RequestError::CustomDefinite(error) => {
                let name = Edn::kw(error.name());
                (true, Edn::vector([name, error.text().to_owned().into()]))
            }
            RequestError::Malformed(_) => return (OpType::Info, self.indeterminate()),
        };
        let fails = match errors {
            Errors::Unknown => return (OpType::Info, self.indeterminate()),
            Errors::Definite => definite && before == 0,
            Errors::LastDefinite => definite,
            Errors::Harmless => true,
        };
        let kind = if fails { OpType::Fail } else { OpType::Info };
        (kind, error)
    }

    /// Returns the further keys of the completion with this `:error`.
    pub(super) fn extra(&self, noted: &Edn) -> Vec<(String, Edn)> {
        let mut keys = Vec::new();
        if let RequestError::Error { code, .. } = self
            && error_name(*code).0 == UNKNOWN
        {
            keys.push((ERROR_CODE.to_owned(), (*code >= 0).then_some(*code).into()));
        }
        let name = match self {
            _ if !matches!(noted, Edn::String(_)) => return keys,
            RequestError::Timeout => TIMEOUT,
            RequestError::Error { code, .. } => error_name(*code).0,
            RequestError::CustomDefinite(error) => error.name(),
            RequestError::Malformed(_) => MALFORMED_REPLY,
        };
        keys.push((ERROR_NAME.to_owned(), Edn::kw(name)));
        keys
    }

    /// Converts the error for `perform`.
    pub(crate) fn to_error(&self) -> Error {
        match self {
            RequestError::Timeout => Error::timeout("no reply came before the timeout"),
            RequestError::CustomDefinite(error) => error.clone(),
            RequestError::Malformed(reason) => Error::crash(reason.clone()),
            RequestError::Error { code, text } => {
                let text = text.clone().unwrap_or_default();
                match u32::try_from(*code) {
                    Ok(code) => Error::received(code, text),
                    Err(_) => Error::crash(text),
                }
            }
        }
    }

    fn indeterminate(&self) -> Edn {
        let reason = match self {
            RequestError::Timeout => "Client read timeout".to_owned(),
            RequestError::CustomDefinite(error) => {
                format!("error {} custom: {}", error.code(), error.text())
            }
            RequestError::Malformed(reason) => format!("Malformed RPC response: {reason}"),
            RequestError::Error { code, text } => {
                let text = text.as_deref().unwrap_or("no text");
                format!("error {code} {}: {text}", error_name(*code).0)
            }
        };
        format!("indeterminate: {reason}").into()
    }
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        if error.is_definite() && !error_name(error.code().into()).1 {
            return RequestError::CustomDefinite(error);
        }
        RequestError::Error {
            code: error.code().into(),
            text: Some(error.text().to_owned()),
        }
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_error().fmt(f)
    }
}

/// Returns the name of an error code, and whether the error is definite: the operation certainly
/// did not take effect (Maelstrom's `errors.edn`).
fn error_name(code: i64) -> (&'static str, bool) {
    let error = u32::try_from(code).map(|code| Error::received(code, ""));
    match error {
        Ok(error) if error.name() != CUSTOM => (error.name(), error.is_definite()),
        _ => (UNKNOWN, false),
    }
}

/// Returns the code of the error with this name, if the protocol defines it.
pub(super) fn code_of(name: &str) -> Option<u32> {
    (0..=Error::TXN_CONFLICT).find(|code| name != UNKNOWN && error_name((*code).into()).0 == name)
}

/// Returns whether the error with this name in a history is definite.
pub(super) fn is_definite(name: &str) -> bool {
    name == CUSTOM || code_of(name).is_some_and(|code| error_name(code.into()).1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn definite_errors_and_errors_of_reads_are_failures() {
        let error = |code| RequestError::Error {
            code,
            text: Some("no".to_owned()),
        };
        let outcome = |failure: RequestError, errors, before| {
            let (kind, error) = failure.outcome(errors, before);
            (kind, error.to_string())
        };
        let definite = Errors::Definite;
        let harmless = Errors::Harmless;
        assert_eq!(
            outcome(RequestError::Timeout, definite, 0),
            (OpType::Info, ":net-timeout".into())
        );
        assert_eq!(outcome(RequestError::Timeout, harmless, 0).0, OpType::Fail);
        let missing = (OpType::Fail, r#"[:key-does-not-exist "no"]"#.to_owned());
        assert_eq!(outcome(error(20), definite, 0), missing);
        assert_eq!(outcome(error(20), definite, 1).0, OpType::Info);
        assert_eq!(outcome(error(20), Errors::LastDefinite, 1), missing);
        assert_eq!(outcome(error(13), Errors::LastDefinite, 0).0, OpType::Info);
        assert_eq!(outcome(error(13), harmless, 1).0, OpType::Fail);
        assert_eq!(
            outcome(error(1001), definite, 0),
            (OpType::Info, r#"[:unknown "no"]"#.into())
        );
        assert_eq!(
            outcome(RequestError::Malformed("x".into()), harmless, 0).0,
            OpType::Info
        );
        for code in [1, 10, 11, 12, 14, 20, 21, 22, 30] {
            assert_eq!(outcome(error(code), definite, 0).0, OpType::Fail, "{code}");
        }
        for failure in [RequestError::Timeout, error(20)] {
            let (kind, error) = failure.outcome(Errors::Unknown, 0);
            assert_eq!(kind, OpType::Info);
            assert!(error.to_string().contains("indeterminate: "), "{error}");
        }
    }
}
