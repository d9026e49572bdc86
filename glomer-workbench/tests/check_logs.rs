//! `glomer check` on people's own logs: verdicts, refusals with their advice, and the answer.

use std::fs;
use std::process::Command;

use crate::check_command::{check, text};
use crate::cli_terminal::TERMINAL;

const VALID: i32 = 0;
const INVALID: i32 = 1;
const UNKNOWN: i32 = 2;
const REFUSED: i32 = 255;

/// Returns a log of operations such as `put "value": 1`, one after the other, by two clients.
fn log(operations: &[&str]) -> String {
    let lines = operations.iter().zip(1..).map(|(operation, number)| {
        let (f, fields) = operation.split_once(' ').unwrap_or((operation, ""));
        let (client, comma) = (["ben", "anna"][number % 2], if fields.is_empty() { "" } else { ", " });
        format!(r#"{{"client": "{client}", "op": "{f}", "start": {number}00, "end": {number}50{comma}{fields}}}"#) + "\n"
    });
    lines.collect()
}

/// Asserts the exit code, and a part of standard error.
#[track_caller]
fn expect(log: &str, options: &str, code: i32, part: &str) {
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
fn values_under_an_unknown_key_are_refused() {
    expect_advice(
        &stale().replace("value", "blob"),
        "--field value=blob",
        INVALID,
    );
    expect(
        &stale(),
        "--field value=Value",
        REFUSED,
        "no entry has the key `Value`",
    );
    let results = log(&[r#"put "value": 1"#, r#"get "seen": 1"#]);
    expect_advice(&results, "--field result=seen", VALID);
    let ids = log(&[r#"generate "id": 4"#, r#"generate "id": 5"#]);
    expect_advice(&ids, "--field result=id", VALID);
}

#[test]
fn outcomes_have_many_forms() {
    let with = |ok: &str, other: &str| {
        let [one, two] = [
            format!(r#""value": 1, {ok}"#),
            format!(r#""value": 2, {other}"#),
        ];
        log(&[
            &format!("put {one}"),
            &format!("put {two}"),
            &format!("get {one}"),
        ])
    };
    let flags = with(r#""ok": true"#, r#""ok": false"#);
    expect(
        &flags,
        "",
        VALID,
        "2 ok (ok true), 0 failed, 1 unknown (ok false)",
    );
    expect(
        &flags,
        "--field type=ok --word ok=true --word fail=false",
        VALID,
        "1 failed",
    );
    expect(
        &with(r#""status": 200"#, r#""status": 503"#),
        "",
        VALID,
        "1 unknown (status 503)",
    );
    expect(
        &with(r#""err": "OK""#, r#""err": "OK""#),
        "",
        INVALID,
        "3 ok",
    );
    expect_advice(
        &with(r#""status": "ok""#, r#""status": "busy""#),
        "--word info=busy",
        VALID,
    );
    let moods = with(r#""mood": "sunny""#, r#""mood": "grim""#);
    expect_advice(
        &moods,
        "--field outcome=mood --word ok=sunny --word info=grim",
        VALID,
    );
    expect_advice(&moods, "--field ignore=mood", INVALID);
    expect(
        &flags,
        "--word sucess=true",
        VALID,
        "`--word sucess=true` has no effect",
    );
}

#[test]
fn a_field_may_first_appear_at_the_end() {
    let mut operations = vec![r#"put "value": 1"#; 500];
    operations.extend([r#"put "value": 2, "error": "timeout""#, r#"get "value": 1"#]);
    expect(&log(&operations), "", VALID, "501 ok, 0 failed, 1 unknown");
}

#[test]
fn a_missing_value_has_many_forms() {
    for missing in [
        r#""result": "NotFound""#,
        r#""result": "", "found": false"#,
        r#""error": "key not found""#,
    ] {
        let (put, get) = (r#"put "value": "x""#, format!("get {missing}"));
        expect(&log(&[&get, put, "delete", &get]), "", VALID, "");
        expect(&log(&[put, &get]), "", INVALID, "read nil");
    }
    let word = log(&[r#"get "result": "NotFound""#, r#"put "value": "x""#]);
    expect(
        &word,
        "--initial-value NotFound",
        VALID,
        "registers begin empty",
    );
    let word = log(&[r#"put "value": "x""#, "delete", r#"get "value": "gone""#]);
    expect_advice(&word, "--word nil=gone", VALID);
    // The error may be a timeout, or a lost key.
    let error = log(&[
        r#"put "value": 1"#,
        r#"get "value": 1"#,
        r#"get "error": "vacant""#,
    ]);
    expect_advice(&error, "--word nil=vacant", INVALID);
    expect_advice(&error, "--word info=vacant", VALID);
}

#[test]
fn each_key_has_an_object_of_its_own() {
    let objects: [&[&str]; 4] = [
        &[r#"acquire "key": "a""#, r#"acquire "key": "b""#],
        &[
            r#"add "key": "a", "value": 2"#,
            r#"add "key": "b", "value": 3"#,
            r#"read "key": "a", "value": 2"#,
            r#"read "key": "b", "value": 3"#,
        ],
        &[
            r#"add "key": "a", "value": 2"#,
            r#"add "key": "b", "value": 3"#,
            r#"read "key": "a", "value": [2]"#,
            r#"read "key": "b", "value": [3]"#,
        ],
        &[
            r#"enqueue "key": "a", "value": 2"#,
            r#"dequeue "key": "a", "value": 2"#,
            r#"enqueue "key": "b", "value": 3"#,
            r#"dequeue "key": "b", "value": 3"#,
        ],
    ];
    for operations in objects {
        expect(&log(operations), "", VALID, "one object for each key");
        // The last operation now concerns the other key.
        let (last, first) = operations.split_last().unwrap();
        let last = last.replace(r#""b""#, r#""a""#);
        expect(&log(&[first, &[&last]].concat()), "", INVALID, "Why: ");
    }
}

#[test]
fn an_unread_key_may_name_the_object() {
    let queues = log(&[
        r#"enqueue "queue": "a", "value": 1"#,
        r#"dequeue "queue": "b", "value": 1"#,
    ]);
    expect_advice(&queues, "--field key=queue", INVALID);
    expect_advice(&queues, "--field ignore=queue", VALID);
    let tables = |read: u64| {
        log(&[
            r#"put "table": "t", "key": "a", "value": 1"#,
            r#"put "table": "u", "key": "a", "value": 2"#,
            &format!(r#"get "table": "t", "key": "a", "value": {read}"#),
        ])
    };
    expect_advice(&tables(1), "--field key=table --field key=key", VALID);
    expect_advice(&tables(2), "--field key=table --field key=key", INVALID);
    let shelves = tables(2)
        .replace("table", "shelf")
        .replace(r#""key": "a", "#, "");
    expect_advice(&shelves, "--field key=shelf", INVALID);
    expect_advice(&shelves, "--field ignore=shelf", VALID);
    // Beside a known key, three lines are too few to refuse a valid log.
    let beside = |read| tables(read).replace("table", "shelf");
    expect(
        &beside(2),
        "",
        VALID,
        "Warning: the key `shelf` is not read",
    );
    expect_advice(&beside(1), "--field key=shelf --field key=key", VALID);
}

#[test]
fn the_values_show_whether_an_unread_key_names_the_object() {
    // Each get follows its put. `names` returns their values under `odd`.
    let with = |key: &str, names: &dyn Fn(u64) -> [u64; 2]| {
        let operations = (0..20).flat_map(|value| {
            let [put, get] = names(value);
            [("put", put), ("get", get)]
                .map(|(f, name)| format!(r#"{f} {key}"odd": {name}, "value": {value}"#))
        });
        let operations: Vec<String> = operations.collect();
        log(&operations.iter().map(String::as_str).collect::<Vec<&str>>())
    };
    for (key, advice) in [
        ("", "--field key=odd"),
        (r#""key": "a", "#, "--field key=odd --field key=key"),
    ] {
        let one_leak = with(key, &|n| [n % 3, (n + u64::from(n == 15)) % 3]);
        expect_advice(&one_leak, advice, INVALID);
        let (any_route, terms) = (|n| [n % 3, n / 3 % 3], |n| [n / 7, (n + 1) / 7]);
        for harmless in [with(key, &any_route), with(key, &terms)] {
            expect(&harmless, "", VALID, "not read: odd");
        }
    }
}

#[test]
fn only_two_unread_keys_together_may_explain_a_log() {
    let table = "op,shelf,value,rc,start,end\n\
        put,a,1,0,1,2\nput,b,2,0,3,4\nget,a,1,0,5,6\nput,b,3,5,7,8\nget,b,2,0,9,10\n";
    let (key, outcome) = (
        "--field key=shelf",
        "--field outcome=rc --word ok=0 --word info=5",
    );
    expect(table, "", REFUSED, key);
    expect(table, key, REFUSED, outcome);
    expect(table, &format!("{key} {outcome}"), VALID, "");
}

#[test]
fn a_flag_of_some_functions_is_not_the_outcome_of_the_others() {
    for (f, flag) in [("get", "cached"), ("put", "sync")] {
        let flagged = stale().replace(&format!(r#""{f}""#), &format!(r#""{f}", "{flag}": true"#));
        expect(&flagged, "", INVALID, &format!("not read: {flag}"));
    }
}

#[test]
fn an_error_of_a_key_that_keeps_its_value_is_not_a_missing_value() {
    let (put, get, error) = (
        r#"put "value": 1"#,
        r#"get "value": 1"#,
        r#"get "error": "busy""#,
    );
    expect(
        &log(&[put, error, get]),
        "",
        VALID,
        "Warning: error \"busy\"",
    );
    let set = log(&[
        r#"add "value": 1"#,
        r#"read "error": "busy""#,
        r#"read "value": [1]"#,
    ]);
    expect(&set, "", VALID, "Warning: error \"busy\"");
    // An empty key answers so, too, or only another write brings the value back.
    for operations in [[error, put, error, get], [put, error, put, get]] {
        expect_advice(&log(&operations), "--word nil=busy", INVALID);
    }
}

#[test]
fn the_word_of_all_writes_means_success() {
    let with = |read: u64| {
        log(&[
            r#"put "value": 1, "status": "stored""#,
            r#"put "value": 2, "status": "stored""#,
            &format!(r#"get "value": {read}, "status": "ok""#),
        ])
    };
    expect(&with(2), "", VALID, "counts as success");
    expect(&with(1), "", INVALID, "counts as success");
    // No read shows that any write took effect.
    let unseen = with(1).replace(r#"1, "status": "ok""#, r#"null, "status": "ok""#);
    expect_advice(&unseen, "--word info=stored", VALID);
}

#[test]
fn the_arguments_may_be_a_list() {
    for (key, comma) in [(r#""a""#, ", "), ("", "")] {
        let with = |last: &str| {
            log(&[
                &format!(r#"put "args": [{key}{comma}1], "result": "OK""#),
                &format!(r#"cas "args": [{key}{comma}1, true], "result": true"#),
                &format!(r#"get "args": [{key}], "result": true"#),
                &format!(r#"delete "args": [{key}]"#),
                &format!(r#"get "args": [{key}], "result": {last}"#),
            ])
        };
        expect(&with("null"), "", VALID, "arguments: each list in args");
        expect(&with("1"), "", INVALID, "read 1");
    }
    let other_key = log(&[
        r#"put "args": ["a", [1, 2]]"#,
        r#"put "args": ["b", [3, 4]]"#,
        r#"get "args": ["a"], "result": [1, 2]"#,
    ]);
    expect(&other_key, "", VALID, "one object for each key");
    let own_name = log(&[
        r#"put "args": ["a", "a"]"#,
        r#"get "args": "a", "result": "a""#,
    ]);
    expect(&own_name, "", VALID, "one object for each key");
    let lists = log(&[r#"put "value": [1]"#, r#"get "value": [], "result": [1]"#]);
    expect(&lists, "", VALID, "");
}

#[test]
fn a_mutex_may_have_lock_and_unlock() {
    expect(&log(&["lock", "lock"]), "", INVALID, "Checking as mutex");
    let alone = log(&["Lock", "Unlock", "Lock"]).replace("ben", "anna");
    expect(&alone, "", VALID, "Checking as mutex");
    // Neither the routes of requests nor their identifiers name locks.
    for (count, routes) in [(2, 2), (40, 3)] {
        let operations: Vec<String> = (0..count)
            .map(|n| format!(r#"{} "via": "r{}""#, ["lock", "unlock"][n % 2], n % routes))
            .collect();
        let routed = log(&operations.iter().map(String::as_str).collect::<Vec<&str>>());
        expect(&routed.replace("ben", "anna"), "", VALID, "not read: via");
    }
}

#[test]
fn a_table_may_have_flattened_maps() {
    let table = |read: u64| {
        format!("input.op,input.value,output.value,start,end\nput,1,,1,2\nget,,{read},3,4\n")
    };
    expect(&table(1), "", VALID, "result=output.value");
    expect(&table(2), "", INVALID, "read 2");
}

#[test]
fn a_reason_has_the_unit_of_a_duration() {
    let table = "op,value,start_s,latency_ms\nput,1,1,2\nget,3,4,5\n";
    expect(table, "", INVALID, "ended at 4 + 5 ms");
}

#[test]
fn equal_times_and_a_wrong_workload_are_named() {
    let at_once = "op,value,start,end\nput,1,0,1\nput,2,0,2\nget,1,0,3\n";
    expect(at_once, "", VALID, "all operations start at the same time");
    expect(&stale(), "-w kafka", UNKNOWN, "`--workload lin-kv`");
}

#[test]
fn a_read_of_a_rejected_write_is_not_valid() {
    let with = |ok: &str, rejected: &str| {
        log(&[
            &format!(r#"put "value": 1, {ok}"#),
            &format!(r#"put "value": 2, {rejected}"#),
            &format!(r#"get "value": 2, {ok}"#),
        ])
    };
    let flags = with(r#""applied": true"#, r#""applied": false"#);
    expect_advice(
        &flags,
        "--field outcome=applied --word fail=false --word ok=true",
        INVALID,
    );
    let words = with(r#""status": "fine""#, r#""status": "shed""#);
    let transactions = log(&[
        r#"txn "ops": [["w", "x", 2]], "status": "aborted""#,
        r#"txn "ops": [["r", "x", 2]], "status": "committed""#,
    ]);
    // Each of the two unknown words gets its question.
    expect(&words, "", REFUSED, "`--word fail=shed`");
    expect(&words, "--word fail=shed", REFUSED, "`--word ok=fine`");
    expect(&words, "--word fail=shed --word ok=fine", INVALID, "Why: ");
    expect_advice(&transactions, "--word fail=aborted", INVALID);
}

#[test]
fn the_field_for_errors_may_say_that_there_is_none() {
    let with = |word: &str| stale().replace(r#""put""#, &format!(r#""put", "error": "{word}""#));
    for word in ["-", "NaN", "N/A"] {
        expect(&with(word), "", INVALID, "3 ok");
    }
    expect_advice(&with("fine"), "--word ok=fine", INVALID);
    expect_advice(&with("fine"), "--word info=fine", VALID);
}

#[test]
fn an_increment_may_have_its_amount_under_any_key() {
    let with = |add: &str, read: u64| log(&[add, &format!(r#"read "value": {read}"#)]);
    let both = "--field value=by --field value=value";
    for add in [r#"incr "by": 5"#, r#"add "by": 5"#] {
        expect_advice(&with(add, 5), both, VALID);
        expect_advice(&with(add, 1), both, INVALID);
    }
    let results = log(&[
        r#"incr "value": 1"#,
        r#"incr "value": 2"#,
        r#"get "value": 2"#,
    ]);
    expect_advice(&results, "--field result=value --field value=", VALID);
    expect_advice(&results, "--field value=value", INVALID);
}

#[test]
fn a_read_may_return_an_integer_as_a_float() {
    let table =
        |read: &str| format!("op,arg,result,start,end\nput,1,,1,2\nput,2,,3,4\nget,,{read},5,6\n");
    expect(&table("2.0"), "", VALID, "reads returned 2.0 for 2");
    expect(&table("1.0"), "", INVALID, "Why: ");
}

#[test]
fn options_apply_or_say_that_they_do_not() {
    let sequential = "--consistency-models sequential";
    let (one, two) = (r#"put "value": 1"#, r#"put "value": 2"#);
    let (old, new) = (r#"get "value": 1"#, r#"get "value": 2"#);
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
    expect_advice(skew, "--unknown-initial-values", INVALID);

    let counter = log(&[r#"add "value": 1"#, r#"read "value": 1"#]);
    expect(
        &counter,
        sequential,
        VALID,
        "`--consistency-models` has no effect on g-counter",
    );
    expect(
        &counter,
        "--total-amount 5",
        VALID,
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
fn a_store_may_not_have_been_empty() {
    let (a, b) = (
        r#"get "key": "a", "value": 4"#,
        r#"get "key": "b", "value": 9"#,
    );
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
fn cells_and_pairs_keep_their_values() {
    let ids =
        |second: &str| format!("op,result,start,end\ngenerate,2.5,1,2\ngenerate,{second},3,4\n");
    expect(&ids("2.50"), "", VALID, "unique-ids");
    expect(&ids("2.5"), "", INVALID, "unique-ids");
    let pairs = log(&[
        r#"put "value": [5, 6]"#,
        r#"put "value": [7, 8]"#,
        r#"get "value": [5, 6]"#,
    ]);
    expect_advice(&pairs, "--field key=", INVALID);
    expect_advice(&pairs, "--field key=value", VALID);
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
    expect(
        &log(&[r#"put "value": 1"#]),
        "",
        VALID,
        "the log has no reads",
    );
}

#[test]
fn other_lines_are_left_out_with_a_warning() {
    let valid = log(&[r#"put "value": 1"#, r#"get "value": 1"#]);
    for line in [
        r#"{"event": "partition"}"#,
        r#"{"client": "nemesis", "op": "stop"}"#,
        "restarting n3",
        r#"{"client": "an"#,
    ] {
        expect(&(valid.clone() + line), "", VALID, "left out line 3");
        expect(&(stale() + line), "", INVALID, "left out line 4");
    }
    let cut =
        log(&[r#"put "value": 1"#, r#"get "value": 2"#]) + r#"{"op": "put", "value": 2, "sta"#;
    expect(&cut, "", REFUSED, "the cut line may have written");
}

#[test]
fn a_terminal_gets_sentences_in_the_terms_of_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let shown = |log: &str| {
        fs::write(dir.path().join("log.jsonl"), log).unwrap();
        let mut command = Command::new("python3");
        command.args([
            "-c",
            TERMINAL,
            env!("CARGO_BIN_EXE_glomer"),
            "check",
            "log.jsonl",
        ]);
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
}

#[test]
fn a_log_gets_a_page_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let report = dir.path().join("new/report");
    let option = format!("--report {}", report.display());
    let page = || fs::read_to_string(report.join("index.html")).unwrap();
    expect(
        &log(&[r#"put "value": 1"#]),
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

    let explain = |dir| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_glomer"));
        command.arg("explain").arg(dir).output().unwrap()
    };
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
