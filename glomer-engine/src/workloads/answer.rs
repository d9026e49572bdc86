//! What a client got for an operation, as its completion in the history says it.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};

/// The key of a completion that has the name of its error, if `:error` is only a string.
pub(super) const ERROR_NAME: &str = "error-name";

/// The key of a completion that says that the client sent no request.
pub(crate) const WITHOUT_REQUEST: &str = "without-request?";

pub(super) const TIMEOUT: &str = "net-timeout";
pub(super) const UNFINISHED: &str = "unfinished";
pub(super) const MALFORMED_REPLY: &str = "malformed-reply";

/// The function of Jepsen's histories that only replaces a client.
const CRASH: &str = "crash";

/// What a client got for an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The operation succeeded.
    Success,
    /// The client performed the operation without a node.
    NotAsked,
    /// The key does not exist, or has another value, and the checker examines that.
    NoData,
    /// The same error, with its code, if the checker is not known to examine it.
    Unexamined(u32),
    /// The transaction conflicts with another one.
    Conflict,
    /// The node waits for others, such as for a new leader.
    Unavailable,
    /// The node does not know the request, or the form of its reply.
    Rejected,
    /// No reply came before the timeout, or before the run ended.
    Timeout,
    /// The client still retried or slept at the operation's deadline.
    Unfinished,
    /// Error 13, which a handler gives for a panic, or for an error without a code.
    Crash,
    /// Any other error.
    Error,
}

impl Answer {
    /// Returns the answer to an operation, which may lack its completion. Only its workload can say that
    /// the answer is [`NoData`](Answer::NoData).
    pub fn new(invoked: &Op, completed: Option<&Op>) -> Answer {
        let Some(completed) = completed else {
            return Answer::Timeout;
        };
        // An operation with a result or an error has asked a node, whatever its name.
        let is_crash =
            invoked.f == CRASH && completed.kind == OpType::Info && completed.error.is_none();
        if is_crash || completed.extra(WITHOUT_REQUEST).is_some() {
            return Answer::NotAsked;
        }
        if let (OpType::Fail, Some(code)) = (
            completed.kind,
            completed.error.as_ref().and_then(lacking_data),
        ) {
            return Answer::Unexamined(code);
        }
        let error = completed.extra(ERROR_NAME).or(completed.error.as_ref());
        match (completed.kind, error.and_then(error_name)) {
            (OpType::Ok, _) => Answer::Success,
            (OpType::Fail, Some("txn-conflict")) => Answer::Conflict,
            (_, Some("temporarily-unavailable")) => Answer::Unavailable,
            (_, Some("not-supported" | "malformed-request" | MALFORMED_REPLY)) => Answer::Rejected,
            (_, Some(TIMEOUT)) => Answer::Timeout,
            (_, Some(UNFINISHED)) => Answer::Unfinished,
            (_, Some("crash")) => Answer::Crash,
            _ => Answer::Error,
        }
    }

    /// Returns the code of the error with which an operation ended, if it has one that the protocol defines.
    pub fn code(completed: &Op) -> Option<u32> {
        let name = error_name(completed.extra(ERROR_NAME).or(completed.error.as_ref())?)?;
        super::request_error::code_of(name)
    }

    /// Returns whether an operation ended with an error after which its request has certainly not taken effect. The
    /// type of the completion does not show that, because a read fails after any error.
    pub fn is_definite_error(completed: &Op) -> bool {
        let error = completed.extra(ERROR_NAME).or(completed.error.as_ref());
        let name = error.and_then(error_name);
        name.is_some_and(super::request_error::is_definite)
    }

    /// Says what is wrong with the reply to an operation, if it was malformed.
    pub fn fault_of_reply(completed: &Op) -> Option<&str> {
        let error = completed.error.as_ref()?;
        if error_name(completed.extra(ERROR_NAME).unwrap_or(error))? != MALFORMED_REPLY {
            return None;
        }
        // The text begins with the outcome and the kind of the error.
        error.name()?.splitn(3, ": ").nth(2)
    }

    /// Returns whether a node gave a result that a checker can examine.
    pub fn is_result(self) -> bool {
        matches!(self, Answer::Success | Answer::NoData)
    }
}

/// Returns the code of an error that says that a key does not exist, or has another value.
pub(super) fn lacking_data(error: &Edn) -> Option<u32> {
    match error_name(error)? {
        "key-does-not-exist" => Some(20),
        "precondition-failed" => Some(22),
        _ => None,
    }
}

fn error_name(error: &Edn) -> Option<&str> {
    match error {
        Edn::List(parts) | Edn::Vector(parts) => parts.first()?.name(),
        Edn::String(text) => Some(name_in_earlier_versions(text).unwrap_or(text)),
        name => name.name(),
    }
}

/// Reads the name of an error from a stored history that has no [`ERROR_NAME`].
fn name_in_earlier_versions(text: &str) -> Option<&str> {
    let reason = text.strip_prefix("indeterminate: ")?.split(": ").next()?;
    match reason {
        "Client read timeout" => Some(TIMEOUT),
        "Malformed RPC response" => Some(MALFORMED_REPLY),
        _ => Some(reason.strip_prefix("error ")?.split_once(' ')?.1),
    }
}

#[cfg(test)]
mod tests {
    use glomer_checkers_core::history::Process;

    use super::*;
    use crate::workloads::Errors;
    use crate::workloads::request_error::RequestError;

    #[test]
    fn a_function_of_a_node_may_have_the_name_crash() {
        let op = |kind: OpType| Op::new(kind, Process::Client(0), CRASH, Edn::Nil);
        let answer = |kind: OpType| Answer::new(&op(OpType::Invoke), Some(&op(kind)));
        assert_eq!(answer(OpType::Ok), Answer::Success);
        assert_eq!(answer(OpType::Info), Answer::NotAsked);
    }

    #[test]
    fn an_error_has_its_answer_in_histories_of_all_versions() {
        let code = |code: i64| RequestError::Error {
            code,
            text: Some("indeterminate: error 10 not-supported: no".to_owned()),
        };
        let op = |kind: OpType| Op::new(kind, Process::Client(0), "read", Edn::Nil);
        for (error, answer) in [
            (RequestError::Timeout, Answer::Timeout),
            (RequestError::Malformed("no value".into()), Answer::Rejected),
            (code(10), Answer::Rejected),
            (code(11), Answer::Unavailable),
            (code(12), Answer::Rejected),
            (code(13), Answer::Crash),
            (code(1_001), Answer::Error),
        ] {
            for errors in [Errors::Definite, Errors::Harmless, Errors::Unknown] {
                let (kind, noted) = error.outcome(errors, 0);
                let earlier = Op {
                    error: Some(noted.clone()),
                    ..op(kind)
                };
                let mut today = Op {
                    extra: error.extra(&noted),
                    ..earlier.clone()
                };
                if today.extra(ERROR_NAME).is_some() {
                    today.error = Some("other words".into());
                }
                for completed in [earlier, today] {
                    let found = Answer::new(&op(OpType::Invoke), Some(&completed));
                    assert_eq!(found, answer, "{completed:?}");
                }
            }
        }
    }
}
