//! Checks that each key is a linearizable register.
//!
//! The results have the layout of Jepsen's independent checker over Knossos. `:results` contains
//! for each key:
//!
//! - whether its operations are linearizable
//! - `:configs`: up to ten possible final states (one in large histories), each with the value, the
//!   last operation that took effect, and the pending operations
//! - `:op`: the operation that no order explains, if any; `:configs` then shows the states before
//!   it
//!
//! `:failures` lists the keys that are not linearizable.
//!
//! Knossos, which Maelstrom uses, ignores what failed operations and reads without a value show.
//! This checker does not:
//!
//! | result | shows, at one moment of the operation |
//! | --- | --- |
//! | error 20 (key-does-not-exist) | The key had no value. |
//! | error 22 (precondition-failed) of a cas | The value was not the expected one, or missing. |
//! | a successful read of null | The key had no value. |
//!
//! Keys that only these rules rule out have a reason that says so.

use super::model::{Registers, error_name};
use super::operation::{Function, KeyedOp as Op, KeyedOutput};
use crate::checker::order::{Ending, Found, Searched, search_each};
use crate::edn::Edn;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::history::{Excerpt, OpType, REFUSED};
use crate::verdict::{Reason, Validity, Verdict, merge_validity};

/// The maximum number of configurations and paths in results.
const SHOWN: usize = 10;

/// The number of operations from which the results have only one possible final state of each key.
const LARGE: usize = 500;

/// Checks that each key is linearizable.
pub fn registers(history: &TypedHistory<Op, KeyedOutput>) -> Verdict {
    registers_from(history, &Edn::Nil, None)
}

/// Checks that each key is linearizable. The reasons suggest `better_initial`, with which the history is valid.
pub(super) fn registers_from(
    history: &TypedHistory<Op, KeyedOutput>,
    initial: &Edn,
    better_initial: Option<&Edn>,
) -> Verdict {
    let exact = Registers::exact(history, initial);
    let knossos = Registers::knossos(history, initial);
    // Appends leave many possible orders, so this is faster for them, too.
    let appends =
        |operation: &Operation<Op, KeyedOutput>| matches!(operation.op.f, Function::Append(_));
    let is_large = history.operations().len() > LARGE || history.iter().any(appends);
    let mut found = search_each(history, &exact, is_large);
    let is_valid = |register: &Register<'_>| register.validity() == Validity::True;
    if found
        .iter()
        .any(|register| register.validity() == Validity::False)
    {
        // For keys that Knossos refuses, too, the results are those of Knossos.
        let refused = search_each(history, &knossos, is_large).into_iter();
        for (register, refused) in found.iter_mut().zip(refused) {
            if !is_valid(&refused) {
                *register = refused;
            }
        }
    }
    let mut failures = Vec::new();
    let mut results = Vec::new();
    for register in &found {
        let valid = register.validity();
        if valid == Validity::False {
            failures.push(register.key.clone());
        }
        let result = Edn::map([
            ("linearizable", linearizable(register)),
            ("timeline", Edn::map([("valid?", true.into())])),
            ("valid?", valid.into()),
        ]);
        results.push((register.key.clone(), result));
    }
    let verdict = Verdict::new(merge_validity(found.iter().map(Searched::validity)))
        .figure("results", Edn::Map(results))
        .figure("failures", Edn::Vector(failures));
    // Maelstrom accepts the history only if Knossos accepts every key.
    let is_accepted = (history.is_foreign() || found.iter().all(is_of_maelstrom))
        && (found.iter()).all(|register| is_valid(register) || register.model().is_exact());
    let reasons = found.iter().filter_map(|register| {
        let reason = register.reason(history)?;
        let reason = match (never_written(register, &reason), better_initial) {
            (Some(text), Some(value)) => reason.because(
                format!("{text} If registers begin with it, add `--initial-value '{value}'`."),
                [],
            ),
            (None, Some(value)) => reason.because(
                format!("If registers begin with {value}, add `--initial-value '{value}'`."),
                [],
            ),
            (Some(text), None) => reason.because(text, []),
            (None, None) => reason,
        };
        Some(if !is_accepted || register.validity() != Validity::False {
            reason
        } else if history.is_foreign() {
            reason.because(stricter_than_knossos(register), [])
        } else {
            reason.accepted_by_maelstrom()
        })
    });
    reasons.fold(verdict, Verdict::because)
}

/// Says why Knossos accepts an invalid register.
fn stricter_than_knossos(register: &Register<'_>) -> String {
    let mut results = register
        .operations
        .iter()
        .filter_map(|operation| operation.output());
    let option = if results.any(|result| result.value.is_nil()) {
        " If nil stands for an unknown result, add `--nil-reads unknown`."
    } else {
        ""
    };
    format!(
        "Glomer is stricter than Knossos here, which ignores failed operations and reads of nil.{option}"
    )
}

/// Returns whether Maelstrom could have recorded the operations: its clients never get `false`.
fn is_of_maelstrom(register: &Register<'_>) -> bool {
    !register
        .operations
        .iter()
        .any(|operation| error_name(operation) == Some(REFUSED))
}

/// Returns a sentence for a read whose value no successful operation wrote, unless the reason cites a failed one.
fn never_written(register: &Register<'_>, reason: &Reason) -> Option<String> {
    let Found::Stuck { call, .. } = register.found else {
        return None;
    };
    let stuck = register.operations[call];
    let value = &stuck.output()?.value;
    let writes = |operation: &Operation<Op, KeyedOutput>| match &operation.op.f {
        Function::Read | Function::Get | Function::Append(_) | Function::Add(_) => false,
        Function::Write(new) | Function::Cas(_, new) => new == value,
    };
    let mut functions = register.operations.iter().map(|operation| &operation.op.f);
    let computes = functions.any(|f| matches!(f, Function::Append(_) | Function::Add(_)));
    let is_read = stuck.op.f == Function::Read || stuck.op.f == Function::Get && !computes;
    if !is_read
        || value.is_nil()
        || register
            .operations
            .iter()
            .any(|operation| writes(operation))
    {
        return None;
    }

    let to_key = match &stuck.op.key {
        Edn::Nil => String::new(),
        key => format!(" to key {}", Excerpt(key)),
    };
    let failed = register
        .left_out
        .iter()
        .filter(|operation| writes(operation));
    let failed: Vec<_> = failed.collect();
    let cited = reason.operations();
    let writers = match failed[..] {
        [] => "No operation wrote",
        [only] if cited.contains(&only.invoked.index) => return None,
        _ => "Only failed operations tried to write",
    };
    Some(format!("{writers} {}{to_key}.", Excerpt(value)))
}

type Register<'h> = Searched<'h, Registers>;

/// Returns the results of a register in the form of Knossos.
fn linearizable(register: &Register<'_>) -> Edn {
    let valid = ("valid?", Edn::from(register.validity()));
    let operation = |index: usize| completed(register.operations[index]);
    match &register.found {
        Found::Order(endings) => Edn::map([
            valid,
            ("configs", configs(register, endings)),
            ("final-paths", Edn::List(Vec::new())),
        ]),
        Found::Stuck { call, before, .. } => {
            let last = before.iter().find_map(|ending| ending.last);
            let paths = before
                .iter()
                .take(SHOWN)
                .map(|ending| path(register, *call, ending));
            Edn::map([
                valid,
                ("configs", configs(register, before)),
                ("final-paths", Edn::list(paths)),
                ("previous-ok", previous_ok(register, *call).into()),
                ("last-op", last.map(operation).into()),
                ("op", operation(*call)),
            ])
        }
        Found::TooMany { call } => {
            let error = "too many operations in flight at once to try their orders";
            Edn::map([valid, ("error", error.into()), ("op", operation(*call))])
        }
    }
}

/// Returns the last operation that returned before the start of another one.
fn previous_ok(register: &Register<'_>, stuck: usize) -> Option<Edn> {
    let returned =
        |operation: &Operation<Op, KeyedOutput>| operation.output().and(operation.completed);
    let end = register.operations[stuck].completed;
    let before = register.operations.iter().filter(|other| {
        let other = returned(other);
        other.is_some() && other < end
    });
    before
        .max_by_key(|other| returned(other))
        .map(|other| completed(other))
}

/// Returns the last operation that took effect, and the operation that is impossible after it.
fn path(register: &Register<'_>, stuck: usize, ending: &Ending) -> Edn {
    let value = &register.state(ending).0;
    let last = ending.last.map(|last| {
        Edn::map([
            ("op", completed(register.operations[last])),
            ("model", model(value)),
        ])
    });
    let operation = register.operations[stuck];
    let contradiction = Edn::map([
        ("op", completed(operation)),
        ("model", inconsistent(operation, value)),
    ]);
    Edn::vector(last.into_iter().chain([contradiction]))
}

fn configs(register: &Register<'_>, endings: &[Ending]) -> Edn {
    Edn::list(endings.iter().take(SHOWN).map(|ending| {
        let last = ending.last.map(|last| completed(register.operations[last]));
        let pending = ending.pending.iter();
        let pending = pending.map(|&index| invoked(register.operations[index]));
        Edn::map([
            ("model", model(&register.state(ending).0)),
            ("last-op", last.into()),
            ("pending", Edn::vector(pending)),
        ])
    }))
}

fn model(value: &Edn) -> Edn {
    let map = Edn::map([("value", value.clone())]);
    Edn::Tagged("knossos.model.CASRegister".to_owned(), Box::new(map))
}

fn inconsistent(operation: &Operation<Op, KeyedOutput>, value: &Edn) -> Edn {
    let error = || operation.error.clone().unwrap_or_default();
    let message = match &operation.op.f {
        _ if operation.outcome == Outcome::Fail => {
            format!("can't fail with {} on register {value}", error())
        }
        Function::Cas(from, to) => format!("can't CAS {value} from {from} to {to}"),
        Function::Read | Function::Get => {
            format!("can't read {} from register {value}", read(operation))
        }
        Function::Add(_) => format!("can't add to {value} and return {}", read(operation)),
        Function::Write(_) | Function::Append(_) => "can't write".to_owned(),
    };
    let map = Edn::map([("msg", message.into())]);
    Edn::Tagged("knossos.model.Inconsistent".to_owned(), Box::new(map))
}

/// Returns the result of a read.
fn read(operation: &Operation<Op, KeyedOutput>) -> Edn {
    let output = operation.output();
    output.map_or(Edn::Nil, |output| output.value.clone())
}

fn completed(operation: &Operation<Op, KeyedOutput>) -> Edn {
    let Some(at) = operation.completed else {
        return invoked(operation);
    };
    let kind = match operation.outcome {
        Outcome::Ok(_) => OpType::Ok,
        Outcome::Fail => OpType::Fail,
        Outcome::Info => OpType::Info,
    };
    shown(operation, kind, at)
}

fn invoked(operation: &Operation<Op, KeyedOutput>) -> Edn {
    shown(operation, OpType::Invoke, operation.invoked)
}

/// Returns an operation on a register without its key, and with the value that a read returned.
fn shown(operation: &Operation<Op, KeyedOutput>, kind: OpType, at: Moment) -> Edn {
    let (f, value) = match &operation.op.f {
        Function::Read => ("read", read(operation)),
        Function::Get => ("get", read(operation)),
        Function::Append(text) => ("append", text.clone()),
        Function::Add(amount) => ("add", (*amount).into()),
        Function::Write(value) => ("write", value.clone()),
        Function::Cas(from, to) => ("cas", Edn::vector([from.clone(), to.clone()])),
    };
    Edn::map([
        ("process", operation.process.into()),
        ("type", Edn::kw(kind.name())),
        ("f", Edn::kw(f)),
        ("value", value),
        ("index", at.index.into()),
        ("time", (at.time.as_nanos() as i64).into()),
    ])
}
