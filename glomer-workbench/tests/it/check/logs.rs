//! `glomer check` on people's own logs: options, exit codes, advice and the page. `glomer-checkers` tests
//! the reader.

use std::fs;
use std::process::Command;

use glomer_test_support::Sandbox;

use crate::GLOMER;
use crate::check::command::check;
use crate::check::command::text;
use crate::terminal::TERMINAL;

pub(crate) const VALID: i32 = 0;
pub(crate) const INVALID: i32 = 1;
pub(crate) const UNKNOWN: i32 = 2;
pub(crate) const REFUSED: i32 = 255;

/// Returns a log of operations such as `put "value": 1`, one after the other, by two clients.
fn log(operations: &[&str]) -> String {
    let lines = operations.iter().zip(1..).map(|(operation, number)| {
        let (f, fields) = operation.split_once(' ').unwrap_or((operation, ""));
        let client = ["ben", "anna"][number % 2];
        let comma = if fields.is_empty() { "" } else { ", " };
        format!(r#"{{"client": "{client}", "op": "{f}", "start": {number}00, "end": {number}50{comma}{fields}}}"#) + "\n"
    });
    lines.collect()
}

/// Asserts the exit code, and a part of standard error.
#[track_caller]
pub(crate) fn expect(log: &str, options: &str, code: i32, part: &str) {
    let args: Vec<&str> = options.split_whitespace().chain(["-"]).collect();
    let output = check(&args, log);
    let said = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{options}\n{log}\n{said}");
    assert!(said.contains(part), "{part:?} is not in:\n{said}");
    assert_eq!(output.stdout.is_empty(), code == REFUSED);
}

/// Asserts that a log is refused, and that the advised options give this verdict.
#[track_caller]
fn expect_advice(log: &str, advice: &str, code: i32) {
    expect(log, "", REFUSED, &format!("`{advice}`"));
    expect(log, advice, code, "");
}

fn stale() -> String {
    log(&[
        r#"put "value": 1"#,
        r#"put "value": 2"#,
        r#"get "value": 1"#,
    ])
}

#[test]
fn a_refusal_prints_options_that_lead_to_a_verdict() {
    let lost = log(&[
        r#"put "value": 1"#,
        r#"get "error": "vacant""#,
        r#"get "error": "EOF""#,
    ]);
    expect_advice(&lost, "--word nil=vacant", INVALID);
    expect_advice(&lost, "--word info=vacant", UNKNOWN);
    let versions = stale()
        .replace(r#""put""#, r#""put", "version": 0"#)
        .replace("2}", "1}");
    expect_advice(&versions, "--field version=version", INVALID);
    expect_advice(&versions, "--field ignore=version", VALID);
}

#[test]
fn a_log_without_its_workload_gets_advice() {
    expect(&stale(), "-w kafka", UNKNOWN, "`--workload lin-kv`");
    let unknown = stale().replace("put", "Save").replace("get", "Load");
    expect(
        &unknown,
        "",
        REFUSED,
        "operations are not known: Load, Save.",
    );
    expect(
        &unknown,
        "--word write=Save --word read=Load",
        INVALID,
        "Why: ",
    );
}

#[test]
fn a_cut_line_may_explain_a_read() {
    let cut =
        log(&[r#"put "value": 1"#, r#"get "value": 2"#]) + r#"{"op": "put", "value": 2, "sta"#;
    expect(&cut, "", REFUSED, "the truncated line may have written");
}

#[test]
fn the_initial_value_may_be_the_word_for_no_value() {
    let word = log(&[r#"get "result": "NotFound""#, r#"put "value": "x""#]);
    expect(
        &word,
        "--initial-value NotFound",
        VALID,
        "registers begin empty",
    );
}

#[test]
fn options_apply_or_are_refused() {
    let sequential = "--consistency-models sequential";
    let one = r#"put "value": 1"#;
    let two = r#"put "value": 2"#;
    let old = r#"get "value": 1"#;
    let new = r#"get "value": 2"#;
    let lagging = log(&[one, old, two, old]);
    expect(&lagging, "", INVALID, "model: linearizable");
    expect(&lagging, sequential, VALID, "model: sequential");
    expect(&log(&[one, new, two, old]), sequential, INVALID, "Why: ");

    let skew = "{:type :invoke, :process 0, :value [[:r 1 nil] [:w 2 7]]}
        {:type :invoke, :process 1, :value [[:r 2 nil] [:w 1 7]]}
        {:type :ok, :process 0, :value [[:r 1 0] [:w 2 7]]}
        {:type :ok, :process 1, :value [[:r 2 0] [:w 1 7]]}
        {:type :invoke, :process 0, :value [[:r 1 nil] [:r 2 nil]]}
        {:type :ok, :process 0, :value [[:r 1 7] [:r 2 7]]}";
    expect(skew, "--initial-value 0", INVALID, "registers begin with 0");
    expect(skew, "--unknown-initial-values", INVALID, "Why: ");
    expect(skew, "", INVALID, "Why: G2-item");

    let counter = log(&[r#"add "value": 1"#, r#"read "value": 1"#]);
    expect(
        &counter,
        sequential,
        REFUSED,
        "`--consistency-models` has no effect on g-counter",
    );
    expect(
        &counter,
        "--total-amount 5",
        REFUSED,
        "an option for banks has no effect",
    );
    expect(
        &counter,
        "--initial-value 5",
        REFUSED,
        "a counter begins with 0",
    );
    expect(&counter, "--unknown-initial-values", REFUSED, "only lin-kv");
}

#[test]
fn a_store_that_began_empty_has_no_default_value() {
    let history = ["[:w 1 1]", "[:r 1 1]", "[:r 1 999]"].map(|mop| {
        let entry = |kind| format!("{{:process 0, :type :{kind}, :f :txn, :value [{mop}]}}\n");
        entry("invoke") + &entry("ok")
    });
    let history = history.concat();
    let model = "--consistency-models serializable";
    expect(&history, model, REFUSED, "`--initial-value null`");
    let empty = format!("{model} --initial-value null");
    expect(&history, &empty, INVALID, "no transaction wrote 999");
    expect(&history.replace("999", "nil"), &empty, VALID, "");
}

#[test]
fn a_store_may_not_have_been_empty() {
    let a = r#"get "key": "a", "value": 4"#;
    let b = r#"get "key": "b", "value": 9"#;
    expect_advice(
        &log(&[a, b, r#"put "key": "a", "value": 1"#]),
        "--unknown-initial-values",
        VALID,
    );
    expect_advice(
        &log(&[a, b, r#"delete "key": "a""#]),
        "--initial-value null",
        INVALID,
    );
    // The value of a single key may be the anomaly.
    let single = log(&[a, r#"put "key": "a", "value": 1"#]);
    expect(&single, "", INVALID, "add `--unknown-initial-values`");
    expect(&single, "--unknown-initial-values", VALID, "");
    let zero = log(&[r#"get "value": 0"#, r#"put "value": 1"#]);
    expect(&zero, "", UNKNOWN, "add `--initial-value '0'`");
    let changed = log(&[a, r#"get "key": "a", "value": 5"#]);
    expect(
        &changed,
        "-w lin-kv --unknown-initial-values",
        INVALID,
        "read 5",
    );
}

#[test]
fn the_name_of_a_folder_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    for name in ["lin-kv", "echo"] {
        let file = dir.path().join(name).join("today/history.jsonl");
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, log(&[r#"get "value": 8"#, r#"put "value": 1"#])).unwrap();
        let output = check(&["--initial-value", "8", file.to_str().unwrap()], "");
        assert_eq!(output.status.code(), Some(VALID), "{output:?}");
    }
}

#[test]
fn a_cas_may_fail_every_time() {
    let with = |expected: u64| {
        let cas = format!(r#"cas "expected": {expected}, "value": 2, "result": false"#);
        log(&[r#"put "value": 1"#, &cas, r#"get "value": 1"#])
    };
    expect(&with(5), "", VALID, "Warning: no `cas` succeeded.");
    expect(&with(1), "", INVALID, "which returned false");
    let unanswered = log(&[r#"put "value": 1"#, r#"get "error": "timeout""#]);
    expect(&unanswered, "", UNKNOWN, "no `get` succeeded");
}

#[test]
fn a_history_without_reads_is_unknown() {
    let history = |f: &str, values: [&str; 2]| {
        let entry = |kind, value| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}");
        values
            .map(|value| entry("invoke", value) + &entry("ok", value))
            .concat()
    };
    let sent = "[[:send 1 [0 5]]]";
    for (history, options) in [
        (log(&[r#"put "value": 1"#, "delete"]), ""),
        (
            log(&[
                r#"put "value": 1"#,
                r#"cas "value": [1, 2], "status": "fail""#,
            ]),
            "",
        ),
        (history("write", ["1", "2"]), ""),
        (history("add", ["1", "2"]), "-w g-counter"),
        (history("add", ["1", "2"]), "-w g-set"),
        (history("enqueue", ["1", "2"]), ""),
        (history("txn", ["[[:w 1 1]]", "[[:w 1 2]]"]), ""),
        (history("send", [sent, "[[:send 1 [1 6]]]"]), ""),
    ] {
        expect(&history, options, UNKNOWN, "the history has no reads");
    }
    expect(
        &history("send", [sent, "[[:send 1 [0 6]]]"]),
        "",
        INVALID,
        "offset",
    );
}

#[test]
fn the_strict_form_allows_no_other() {
    expect(&stale(), "--strict", REFUSED, "line 1: unknown key");
    expect("", "--strict --field f=op", REFUSED, "cannot be used with");
    let echo = r#"{"process": 1, "f": "echo", "value": 5, "result": 5, "outcome": "ok", "start": 0, "end": 1}"#;
    expect(echo, "--strict", VALID, "those of the strict form");
    expect(&echo.replacen('5', "6", 1), "--strict", INVALID, "Why: ");
}

#[test]
fn the_filter_of_a_refusal_leads_to_the_verdict() {
    let commands = r#"{"client": 1, "args": ["GET", "a"], "start": 0, "end": 5}"#;
    expect(commands, "", REFUSED, "process: .client");
    expect(r#"[["GET", "a"]]"#, "", REFUSED, "the strict form");
    for (expected, read, code) in [(1, 2, VALID), (2, 3, INVALID)] {
        let log = log(&[
            r#"put "key": "a", "value": 1"#,
            r#"cas "key": "a", "expected": 1, "value": 2, "out": {"swapped": true}"#,
            &format!(r#"cas "key": "a", "expected": {expected}, "value": 3, "out": {{}}"#),
            &format!(r#"get "key": "a", "out": {{"value": {read}}}"#),
            r#"put "key": "a", "value": 4, "error": "timeout""#,
        ]);
        let refusal = check(&["-"], &log);
        let filter = text(&refusal.stderr).split('\'').nth(1).unwrap();
        let filter = filter
            .replacen("TODO", "(.out.swapped == true)", 1)
            .replacen("TODO", r#""info""#, 1);
        let file = tempfile::NamedTempFile::new().unwrap();
        // The filter fails on the last line.
        fs::write(&file, log + "7\n").unwrap();
        let Some(jq) = glomer_test_support::tool("jq") else {
            return;
        };
        let strict = Command::new(jq)
            .args(["-c", &filter])
            .arg(file.path())
            .output()
            .unwrap();
        assert!(strict.status.success(), "{strict:?}");
        expect(text(&strict.stdout), "--strict", REFUSED, "line 6");
        let (converted, _) = text(&strict.stdout).trim_end().rsplit_once('\n').unwrap();
        expect(converted, "--strict", code, "1 unknown");
    }
}

#[test]
fn a_terminal_gets_sentences_in_the_terms_of_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let shown = |log: &str| {
        fs::write(dir.path().join("log.jsonl"), log).unwrap();
        let mut command = Command::new("python3");
        command.args(["-c", TERMINAL, GLOMER, "check", "log.jsonl"]);
        let output = command
            .env("NO_COLOR", "1")
            .current_dir(&dir)
            .output()
            .unwrap();
        text(&output.stdout).replace('\r', "")
    };
    let invalid = shown(&stale());
    assert!(
        invalid.contains("It ended at 350 (line 3, client anna)."),
        "{invalid}"
    );
    assert!(
        invalid.ends_with("\nAnalysis invalid!\n") && !invalid.contains(":valid?"),
        "{invalid}"
    );
    let valid = shown(&stale().replace(r#""value": 2"#, r#""value": 1"#));
    assert!(
        valid.ends_with("not read: nothing\nEverything looks good!\n"),
        "{valid}"
    );
    // The ends have another unit than the starts.
    let overlapping = r#"
        {"process": 1, "f": "write", "key": 0, "value": 1, "outcome": "ok", "start": 1, "end": 2000}
        {"process": 2, "f": "write", "key": 0, "value": 2, "outcome": "ok", "start": 3, "end": 4000}
        {"process": 3, "f": "read", "key": 0, "result": 1, "outcome": "ok", "start": 5, "end": 6000}"#;
    let shown = shown(overlapping);
    let closing = shown.split_once("\nValid, but ");
    assert!(
        closing.is_some_and(|halves| halves.1.contains("no order")),
        "{shown}"
    );
}

#[test]
fn a_log_gets_a_page_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let report = dir.path().join("new/report");
    let option = format!("--report {}", report.display());
    let page = || fs::read_to_string(report.join("index.html")).unwrap();
    expect(
        &log(&[r#"put "value": 1"#, r#"get "value": 1"#]),
        &option,
        VALID,
        "Full report: ",
    );
    assert!(page().contains("lin-kv: valid"));
    expect(
        &stale().replace("anna", "<b>anna"),
        &option,
        INVALID,
        "index.html",
    );
    for part in [
        "no order of operations explains read 1",
        r##"<a href="#op-4">operation 4</a>, line 3, client &lt;b&gt;anna"##,
        "process=client",
        "client &lt;b&gt;anna).",
        "client ben).",
    ] {
        assert!(page().contains(part), "{part}");
    }
    assert!(!page().contains("<b>anna"));

    let explain = |dir| Sandbox::new(GLOMER).output_with("explain", dir);
    let output = explain(report.as_path());
    assert_eq!(output.status.code(), Some(INVALID), "{output:?}");
    assert!(text(&output.stdout).contains("line 3"), "{output:?}");
    // The report lacks the options of the check, so another check might contradict it.
    let output = check(&[report.to_str().unwrap()], "");
    assert!(
        text(&output.stderr).contains("this is a report"),
        "{output:?}"
    );

    let own = dir.path().join("history.jsonl");
    fs::write(&own, stale()).unwrap();
    let reason = text(&explain(dir.path()).stdout).to_string();
    assert!(
        reason.contains("350 (operation 4, line 3, client anna)"),
        "{reason}"
    );
    let guessed = log(&[r#"put "value": 1"#, "delete", r#"get "value": "gone""#]);
    fs::write(&own, &guessed).unwrap();
    expect(
        &stale(),
        &format!("--report {}", dir.path().display()),
        REFUSED,
        "has other files",
    );
    assert_eq!(fs::read_to_string(own).unwrap(), guessed);
    let output = explain(dir.path());
    assert_eq!(output.status.code(), Some(REFUSED), "{output:?}");
    assert!(
        text(&output.stderr).contains("`--report DIR`"),
        "{output:?}"
    );
}

#[test]
fn a_function_that_never_ended_gets_a_warning() {
    let endless = log(&[r#"put "value": 1"#, r#"get "value": 1"#]).replace("150", "null");
    expect(&endless, "", VALID, "Warning: no `put` has an end.");
    // A client that continues has given up.
    let abandoned = stale().replace("150", "null").replace("250", "null");
    expect(&abandoned, "", VALID, "Warning: no `put` succeeded.");
}

#[test]
fn a_function_whose_keys_no_other_has_is_named() {
    let put = r#"put "key": "user:1", "value": 1"#;
    let unread: String = log(&[
        put,
        r#"get "key": "1", "value": null"#,
        r#"delete "key": "1""#,
    ]);
    expect(
        &unread,
        "",
        UNKNOWN,
        "no `get` has a key that any `put` has",
    );
    let undeleted = log(&[
        put,
        r#"get "key": "user:1", "value": 1"#,
        r#"delete "key": "1""#,
    ]);
    expect(&undeleted, "", VALID, "no `delete` has a key that");
    let acquire = r#"acquire "key": "a""#;
    let unreleased: String = log(&[acquire, "release", acquire]);
    expect(&unreleased, "", INVALID, "no `release` has a key that");
    let read = check(&["-"], &log(&[put, r#"get "key": "user:1", "value": 1"#]));
    assert!(!text(&read.stderr).contains("Warning"));
}

#[test]
fn fencing_tokens_may_be_texts() {
    let falling = [
        r#"acquire "result": "10""#,
        "release",
        r#"acquire "result": "9""#,
    ];
    let falling: String = log(&falling).replace("ben", "anna");
    expect_advice(&falling, "-w fenced-lock", INVALID);
    expect_advice(&falling, "-w mutex", VALID);
    expect(&falling.replace('9', "11"), "", VALID, "");
    let unread = falling
        .replace("result", "token")
        .replace(r#""10""#, "10")
        .replace(r#""9""#, "9");
    expect_advice(&unread, "--field result=token", INVALID);
}

#[test]
fn reads_of_null_fit_a_set_and_a_counter() {
    let add = r#"add "value": 2"#;
    let read = r#"read "value": null"#;
    let zero = log(&[add, r#"add "value": -2"#, read]);
    expect_advice(&zero, "-w pn-counter", VALID);
    expect_advice(&zero, "-w g-set", INVALID);
    expect(&log(&[add, read]), "", INVALID, "Why: ");
}
