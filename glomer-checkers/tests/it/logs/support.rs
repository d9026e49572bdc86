//! Writes and judges the logs of the tests of the reader.

use glomer_checkers::history::{History, Reader};
use glomer_checkers::objects::{Expected, Object, guess};
use glomer_checkers::verdict::Validity;

pub(crate) const VALID: Option<bool> = Some(true);
pub(crate) const INVALID: Option<bool> = Some(false);
pub(crate) const REFUSED: Option<bool> = None;

/// Returns a log of operations such as `put "value": 1`, one after the other, by two clients.
pub(crate) fn log(operations: &[&str]) -> String {
    let lines = operations.iter().zip(1..).map(|(operation, number)| {
        let (f, fields) = operation.split_once(' ').unwrap_or((operation, ""));
        let client = ["ben", "anna"][number % 2];
        let comma = if fields.is_empty() { "" } else { ", " };
        format!(r#"{{"client": "{client}", "op": "{f}", "start": {number}00, "end": {number}50{comma}{fields}}}"#) + "\n"
    });
    lines.collect()
}

pub(crate) fn stale() -> String {
    log(&[
        r#"put "value": 1"#,
        r#"put "value": 2"#,
        r#"get "value": 1"#,
    ])
}

/// Returns whether a log is valid, and all that the reader and the checker say about it.
pub(crate) fn judge(reader: &Reader, log: &str) -> (Option<bool>, String) {
    let recording = match reader.read(log) {
        Ok(recording) => recording,
        Err(error) => return (REFUSED, error.to_string()),
    };
    let Some(name) = guess(&recording.history) else {
        return (
            REFUSED,
            format!("no workload fits{}", recording.questions()),
        );
    };
    let object = Object::named(name).unwrap();
    let expected = Expected::default();
    let check = |history: &History| object.check(history, &expected);
    let verdict = check(&recording.history);
    let check_other = |other: &History| match guess(other) {
        Some(name @ "fenced-lock") => Object::named(name).unwrap().check(other, &expected),
        _ => check(other),
    };
    if let Err(refusal) = recording.confirm(verdict.validity(), |reading| {
        check_other(reading).validity()
    }) {
        return (REFUSED, refusal);
    }
    let mut said = vec![format!(
        "Checking as {name}: {}",
        object.model(&recording.history, &expected)
    )];
    let mapping = recording.mapping().into_iter();
    said.extend(mapping.map(|(label, text)| format!("{label}: {text}")));
    let warnings = recording.warnings.iter().chain(verdict.warnings());
    said.extend(warnings.map(|warning| format!("Warning: {warning}")));
    let reasons = verdict.reasons().iter();
    said.extend(reasons.map(|reason| format!("Why: {}", recording.cite_reason(reason))));
    let validity = Some(verdict.validity()).filter(|validity| *validity != Validity::Unknown);
    (
        validity.map(|validity| validity == Validity::True),
        said.join("\n"),
    )
}

/// Returns a reader with options as advice prints them, such as `--word 'nil=no key' --field f=did`.
pub(crate) fn reader(options: &str) -> Reader {
    options
        .split("--")
        .skip(1)
        .fold(Reader::new(), |reader, option| {
            let (name, value) = option.trim().split_once(' ').unwrap();
            match name {
                "field" => reader.field(value.trim_matches('\'')).unwrap(),
                "word" => reader.word(value.trim_matches('\'')).unwrap(),
                _ => panic!("unknown option {name}"),
            }
        })
}

/// Asserts the verdict, and a part of what is said.
#[track_caller]
pub(crate) fn expect(log: &str, options: &str, verdict: Option<bool>, part: &str) {
    let (found, said) = judge(&reader(options), log);
    assert_eq!(found, verdict, "{options}\n{log}\n{said}");
    assert!(said.contains(part), "{part:?} is not in:\n{said}");
}

/// Asserts that a log is refused, and that the advised options give this verdict.
#[track_caller]
pub(crate) fn expect_advice(log: &str, advice: &str, verdict: Option<bool>) {
    expect(log, "", REFUSED, &format!("`{advice}`"));
    expect(log, advice, verdict, "");
}
