//! `echo`: nodes send back the values that they receive.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};
use glomer_checkers_core::internal::{Excerpt, Name, ReasonExt, error_in_words};
use glomer_checkers_core::verdict::{Reason, Verdict};
use glomer_runtime::Error;
use serde_json::json;

use super::text::json_text;
use super::{Client, Notation, NotedOp, OpContext, ReplyForm, Shape, TypedHistory, Workload};

const ECHO_OK: ReplyForm = ReplyForm {
    kind: "echo_ok",
    fields: &[("echo", Shape::Any)],
};

/// Sends `Please echo N`, with N below 128, and sometimes a string that is easily mangled in
/// transit.
#[derive(Clone, Copy, Debug, Default)]
pub struct Echo;

/// A request to send back this value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EchoOp(pub Edn);

impl NotedOp for EchoOp {
    fn note(&self) -> Result<Notation, String> {
        Ok(Notation::new("echo", self.0.clone()))
    }

    fn read(notation: &Notation) -> Result<EchoOp, String> {
        match notation.f.as_str() {
            "echo" => Ok(EchoOp(notation.value.clone())),
            other => Err(glomer_checkers_core::internal::unknown(other, &["echo"])),
        }
    }
}

/// Explains that a reply does not have the value of its request.
fn reason(
    history: &TypedHistory<EchoOp, Edn>,
    operation: &Operation<EchoOp, Edn>,
    received: &Edn,
) -> Reason {
    let node = history.who(operation.process);
    let index = operation.invoked.index;
    let sent = Excerpt(&operation.op.0);
    let at = operation.invoked;
    let reply = match (&operation.outcome, operation.completed) {
        (Outcome::Ok(_), Some(at)) => format!("replied with {} at {at}", json_text(received)),
        _ => match &operation.error {
            Some(error) => format!(
                "did not send it back: it ended with {}",
                error_in_words(error)
            ),
            None => "did not send it back".to_owned(),
        },
    };
    Name::WrongResult
        .reason("a node did not send back the value that it received")
        .because(
            format!("{node} received {sent} at {at} and {reply} (operation {index})."),
            [index],
        )
}

impl Workload for Echo {
    const NAME: &'static str = "echo";
    const ABOUT: &'static str = "Nodes send back the values that they receive";
    type Op = EchoOp;
    /// The whole reply.
    type Output = Edn;
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<EchoOp> {
        let number = cx.rng.below(128);
        // No quotes, backslashes or line breaks: nodes written in shell can do without them.
        let text = match cx.rng.below(16) {
            0 => format!("Please echo {number}, ünïcödé and 🦀"),
            1 => format!("  Please echo {number}, with blanks  "),
            2 => format!("Please echo <b>{number}</b> & more"),
            3 => format!("Please echo {number}, {}", "which is long, ".repeat(40)),
            _ => format!("Please echo {number}"),
        };
        Some(EchoOp(text.into()))
    }

    async fn perform(_: &mut (), client: &Client, op: &EchoOp) -> Result<Edn, Error> {
        let body = json!({"type": "echo", "echo": op.0.to_json()});
        let reply = client.ask(body, &ECHO_OK).await?;
        // In the history, the names of fields are keywords.
        let fields = reply.as_map().unwrap_or(&[]).iter();
        let named = fields.map(|(key, value)| (key.name().unwrap_or_default(), value));
        Ok(Edn::map(named.map(|(key, value)| (key, value.clone()))))
    }

    fn probe(&mut self, node: usize, done: usize) -> Option<EchoOp> {
        (done == 0).then(|| EchoOp(format!("Please echo {node}").into()))
    }

    /// Maelstrom compares the pairs that knossos' `pairs` returns. An operation with an unknown
    /// outcome counts as correct. A failed one has no reply body, so it counts as wrong.
    fn check(&self, history: &TypedHistory<EchoOp, Edn>) -> Verdict {
        let mut lacks_reply = false;
        let wrong: Vec<(&Operation<EchoOp, Edn>, &Edn)> = history
            .iter()
            .filter_map(|operation| {
                let EchoOp(sent) = &operation.op;
                let received = match &operation.outcome {
                    Outcome::Ok(received) if received.is_nil() || received == sent => {
                        lacks_reply = true;
                        return None;
                    }
                    Outcome::Ok(received) => received,
                    // A probe is retried until its deadline.
                    Outcome::Fail if operation.is_final => return None,
                    Outcome::Fail => sent,
                    Outcome::Info => return None,
                };
                let echoed = received.get("echo");
                (echoed.unwrap_or(&Edn::Nil) != sent).then_some((operation, received))
            })
            .collect();
        let errors = wrong.iter().map(|(operation, received)| {
            Edn::vector([
                "Expected a message with :echo".into(),
                operation.op.0.clone(),
                "But received".into(),
                (*received).clone(),
            ])
        });
        let errors: Vec<Edn> = errors.collect();
        let verdict = if lacks_reply && errors.is_empty() {
            Verdict::unknown("an :ok entry lacks its reply, such as {:echo \"text\"}")
        } else {
            Verdict::new(errors.is_empty())
        };
        let reason = wrong.first().map(|(operation, received)| {
            reason(history, operation, received).and_others(wrong.len() - 1, "request")
        });
        let verdict = verdict.figure("errors", Edn::List(errors));
        reason.into_iter().fold(verdict, Verdict::because)
    }
}
