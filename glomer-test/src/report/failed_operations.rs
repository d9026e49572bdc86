//! Counts the operations that did not succeed, by their errors.

use std::cmp::Reverse;
use std::fmt;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, OpType};
use glomer_checkers_core::internal::error_in_words;

/// Maximum number of groups.
const MAX_KINDS: usize = 50;
/// Maximum number of groups that the terminal shows.
const KINDS_SHOWN: usize = 5;

/// The operations that did not succeed, grouped by function, outcome and error. The most frequent
/// group comes first.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Failures {
    /// The groups, at most 50.
    pub kinds: Vec<FailureGroup>,
    /// Number of operations in further groups.
    pub others: usize,
}

/// Operations that failed in the same way.
#[derive(Clone, Debug, PartialEq)]
pub struct FailureGroup {
    /// Function of the operations.
    pub f: String,
    /// Whether the operations failed, or have an unknown outcome ([`OpType::Info`]).
    pub outcome: OpType,
    /// The common part of their errors: `:not-supported` of `[:not-supported "…"]`, or the reason
    /// of `"indeterminate: reason: …"`.
    pub error: Edn,
    /// Number of these operations.
    pub count: usize,
    /// The whole error of the first operation.
    pub sample: Edn,
    /// Index of the first operation's completion.
    pub index: usize,
}

impl Failures {
    /// Counts the failures of a history. Operations without an error are not counted.
    pub fn of(history: &History) -> Failures {
        let mut failures = Failures::default();
        for op in history.client_ops() {
            let Some(sample) = &op.error else { continue };
            if !matches!(op.kind, OpType::Fail | OpType::Info) || sample.is_nil() {
                continue;
            }
            let error = code(sample);
            let kinds = &mut failures.kinds;
            let same = kinds
                .iter_mut()
                .find(|kind| kind.f == op.f && kind.outcome == op.kind && kind.error == error);
            if let Some(kind) = same {
                kind.count += 1;
            } else if kinds.len() < MAX_KINDS {
                kinds.push(FailureGroup {
                    f: op.f.clone(),
                    outcome: op.kind,
                    error,
                    count: 1,
                    sample: sample.clone(),
                    index: op.index,
                });
            } else {
                failures.others += 1;
            }
        }
        failures.kinds.sort_by_key(|kind| Reverse(kind.count));
        failures
    }

    /// Returns the value for the results; `None` without failures.
    pub fn to_edn(&self) -> Option<Edn> {
        if self.kinds.is_empty() {
            return None;
        }
        let kinds = self.kinds.iter().map(|kind| {
            Edn::map([
                ("f", Edn::kw(kind.f.as_str())),
                ("type", Edn::kw(kind.outcome.name())),
                ("error", kind.error.clone()),
                ("count", kind.count.into()),
                ("sample", kind.sample.clone()),
                ("index", kind.index.into()),
            ])
        });
        let others = (self.others > 0).then(|| Edn::map([("others", self.others.into())]));
        Some(Edn::list(kinds.chain(others)))
    }
}

/// Shows the most frequent failures, a line for each group.
impl fmt::Display for Failures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, kind) in self.kinds.iter().take(KINDS_SHOWN).enumerate() {
            let line_break = if number > 0 { "\n" } else { "" };
            let outcome = match kind.outcome {
                OpType::Fail => "failed",
                _ => "got no result",
            };
            let error = if kind.sample == kind.error {
                format!(": {}", error_in_words(&kind.error))
            } else {
                format!(", the first with {}", error_in_words(&kind.sample))
            };
            write!(
                f,
                "{line_break}{} × {} {outcome}{error}",
                kind.count, kind.f
            )?;
        }
        if self.kinds.len() > KINDS_SHOWN {
            let more = self.kinds.len() - KINDS_SHOWN;
            write!(f, "\nand {more} more, under `failures` in the results")?;
        }
        Ok(())
    }
}

/// Returns the common part of an error and others of its kind.
fn code(error: &Edn) -> Edn {
    match error {
        Edn::List(parts) | Edn::Vector(parts) => parts.first().cloned().unwrap_or_default(),
        Edn::String(text) => {
            let parts: Vec<&str> = text.splitn(3, ": ").take(2).collect();
            parts.join(": ").into()
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use glomer_checkers_core::history::{Op, Process};

    use super::*;

    fn failed(f: &str, kind: OpType, error: &str) -> Op {
        Op {
            error: Some(Edn::parse(error).unwrap()),
            ..Op::new(kind, Process::Client(0), f, Edn::Nil)
        }
    }

    #[test]
    fn failures_are_counted_by_function_outcome_and_code() {
        let missing = |n: usize| {
            failed(
                "read",
                OpType::Fail,
                &format!("[:not-supported \"no {n}\"]"),
            )
        };
        let mut ops: Vec<Op> = (0..3).map(missing).collect();
        ops.push(Op::new(OpType::Ok, Process::Client(1), "read", Edn::Nil));
        ops.push(failed("read", OpType::Info, "[:not-supported \"no\"]"));
        ops.push(failed("write", OpType::Info, ":net-timeout"));
        let unclear = |text: &str| {
            failed(
                "write",
                OpType::Info,
                &format!("\"indeterminate: error 13 crash: {text}\""),
            )
        };
        ops.extend([unclear("a"), unclear("b: c")]);
        let failures = Failures::of(&History(ops));
        let expected = [
            ("read", 3, ":not-supported"),
            ("write", 2, "\"indeterminate: error 13 crash\""),
            ("read", 1, ":not-supported"),
            ("write", 1, ":net-timeout"),
        ];
        let kinds = failures.kinds.iter();
        let kinds: Vec<_> = kinds
            .map(|k| (k.f.as_str(), k.count, k.error.to_string()))
            .collect();
        assert_eq!(
            kinds,
            expected.map(|(f, count, error)| (f, count, error.to_owned()))
        );
        let text = failures.to_string();
        assert_eq!(
            text.lines().next(),
            Some("3 × read failed, the first with not-supported: no 0")
        );
        assert!(
            text.contains("1 × write got no result: net-timeout"),
            "{text}"
        );
        assert_eq!(Failures::of(&History::default()).to_edn(), None);
    }

    #[test]
    fn many_kinds_are_counted_together() {
        let ops = (0..60).map(|n| failed("read", OpType::Fail, &format!("[:e{n} nil]")));
        let failures = Failures::of(&History(ops.collect()));
        assert_eq!((failures.kinds.len(), failures.others), (MAX_KINDS, 10));
        let shown = failures.to_edn().unwrap();
        assert_eq!(shown.as_seq().unwrap().len(), MAX_KINDS + 1);
    }
}
