//! Tests which meaning the reader gives to the words and keys of a log, and what it asks.

use super::support::{INVALID, REFUSED, VALID, expect, expect_advice, judge, log, reader, stale};

/// Asserts that a refusal asks for the key of a field, and that these options give the verdict.
#[track_caller]
fn expect_field(log: &str, options: &str, verdict: Option<bool>) {
    let (field, _) = options.split_once('=').unwrap();
    expect(log, "", REFUSED, &format!("`{field}="));
    expect(log, options, verdict, "");
}

#[test]
fn values_under_an_unknown_key_are_refused() {
    expect_field(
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
    expect_field(&results, "--field result=seen", VALID);
    let ids = log(&[r#"generate "id": 4"#, r#"generate "id": 5"#]);
    expect_field(&ids, "--field result=id", VALID);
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
    expect(
        &moods,
        "",
        REFUSED,
        "`mood` is not read, but may be the outcome",
    );
    expect(
        &moods,
        "--field outcome=mood --word ok=sunny --word info=grim",
        VALID,
        "",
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
fn a_missing_value_has_many_forms() {
    for missing in [
        r#""result": "NotFound""#,
        r#""result": "", "found": false"#,
        r#""error": "key not found""#,
    ] {
        let put = r#"put "value": "x""#;
        let get = format!("get {missing}");
        expect(&log(&[&get, put, "delete", &get]), "", VALID, "");
        expect(&log(&[put, &get]), "", INVALID, "read nil");
    }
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
}

#[test]
fn each_unread_key_is_tried_before_a_log_is_invalid() {
    for name in ["address", "node", "term", "seq", "level", "shelf"] {
        for (key, more) in [("", ""), (r#""key": "a", "#, " --field key=key")] {
            let entry = |f: &str, cell: u8, value: &str| {
                format!(r#"{f} {key}"{name}": {cell}, "value": {value}"#)
            };
            let with = |read| {
                log(&[
                    &entry("put", 8, "1"),
                    &entry("put", 9, "2"),
                    &entry("get", 8, read),
                ])
            };
            let advice = format!("--field key={name}{more}");
            expect_advice(&with("1"), &advice, VALID);
            expect_advice(&with("1"), &format!("--field ignore={name}"), INVALID);
            expect(&with("3"), "", INVALID, "read 3");
            // The key may name the server, or the object.
            expect_advice(&with("2"), &format!("--field ignore={name}"), VALID);
            expect_advice(&with("2"), &advice, INVALID);
            expect_advice(
                &log(&[&entry("put", 8, "1"), &entry("get", 9, "null")]),
                &advice,
                VALID,
            );
        }
    }
    let result = log(&[r#"put "value": 1"#, r#"get "value": 5, "level": 1"#]);
    expect_advice(&result, "--field result=level", VALID);
}

#[test]
fn a_cas_that_may_have_been_refused_gets_no_wrong_verdict() {
    for (yes, no, options) in [
        (r#", "out": {"ok": true}"#, r#", "out": {"ok": false}"#, ""),
        (r#", "ok": true"#, r#", "ok": false"#, "--word fail=false"),
        (r#", "swapped": true"#, r#", "swapped": false"#, ""),
        (
            r#", "swapped": true"#,
            r#", "swapped": false"#,
            "--field outcome=swapped",
        ),
        (r#", "swapped": true"#, "", ""),
        (r#", "swapped": true"#, "", "--field result=swapped"),
        (r#", "swapped": true"#, "", "--field outcome=swapped"),
        (r#", "rows": 1"#, r#", "rows": 0"#, ""),
        (r#", "said": "yes""#, r#", "said": "no""#, ""),
        (r#", "conflict": false"#, r#", "conflict": true"#, ""),
        ("", r#", "conflict": true"#, ""),
        (r#", "result": true"#, "", ""),
        (r#", "status": 200"#, r#", "status": 412"#, ""),
        ("", r#", "error": "mismatch""#, ""),
    ] {
        for (expected, read, wrong) in [(1, 2, INVALID), (2, 2, VALID), (2, 3, VALID)] {
            let log = log(&[
                r#"put "value": 1"#,
                &format!(r#"cas "expected": 1, "value": 2{yes}"#),
                &format!(r#"cas "expected": {expected}, "value": 3{no}"#),
                &format!(r#"get "value": {read}"#),
            ]);
            let (verdict, said) = judge(&reader(options), &log);
            assert_ne!(verdict, wrong, "{options}\n{log}{said}");
            assert!(
                verdict.is_some() || said.contains("check --strict"),
                "{said}"
            );
            for offer in ["--field outcome", "--field ignore", "--word fail"] {
                assert!(!said.contains(offer), "{log}{said}");
            }
        }
    }
}

#[test]
fn several_keys_may_have_results() {
    for omitted in ["", r#", "swapped": false"#] {
        for (read, verdict) in [(2, VALID), (1, INVALID)] {
            let get = format!(r#"get "got": {read}{omitted}"#);
            let log = log(&[
                r#"put "value": 1"#,
                r#"cas "expected": 1, "value": 2, "swapped": true"#,
                &get,
            ]);
            expect(
                &log,
                "--field result=swapped --field result=got",
                verdict,
                "",
            );
            expect(
                &log,
                "--field result=got --field result=swapped",
                verdict,
                "",
            );
        }
    }
}

#[test]
fn a_found_empty_text_is_a_value() {
    let put = r#"put "value": """#;
    let get = r#"get "value": "", "found": true"#;
    expect(&log(&[put, get]), "", VALID, "");
    expect(&log(&[put, "delete", get]), "", INVALID, r#"read """#);
}

#[test]
fn go_omits_a_key_or_a_sum_of_zero() {
    let add = r#"add "value": 2"#;
    let read = r#"read "value": 2"#;
    let keys = log(&[add, r#"add "key": 1, "value": 3"#, read]);
    expect(&keys, "", REFUSED, "the key 0");
    expect(&log(&["read", add, read]), "", VALID, "g-counter");
    expect(&log(&[add, read, "read"]), "", INVALID, "returned 0");
}

#[test]
fn one_key_has_one_unit_of_dates() {
    let table =
        "op,value,start,end\nput,1,1766541104000,1766541105000\nget,1,1766541106,1766541107\n";
    expect(table, "", REFUSED, "`start` has dates in different units");
}

#[test]
fn the_reason_of_a_lock_names_its_clients() {
    let (_, said) = judge(&reader(""), &log(&["acquire", "acquire"]));
    assert!(said.contains("until acquire by client anna"), "{said}");
}

#[test]
fn only_two_unread_keys_together_may_explain_a_log() {
    let table = "op,shelf,value,rc,start,end\n\
        put,a,1,0,1,2\nput,b,2,0,3,4\nget,a,1,0,5,6\nput,b,3,5,7,8\nget,b,2,0,9,10\n";
    let key = "--field key=shelf";
    let outcome = "--field outcome=rc --word ok=0 --word info=5";
    expect(table, "", REFUSED, key);
    expect(
        table,
        key,
        REFUSED,
        "`rc` is not read, but may be the outcome",
    );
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
fn an_unknown_error_is_a_warning_unless_it_can_change_the_verdict() {
    let put = r#"put "value": 1"#;
    let get = r#"get "value": 1"#;
    let lost_get = r#"get "error": "busy""#;
    let lost_put = r#"put "value": 2, "error": "busy""#;
    for harmless in [[lost_get, put, get], [put, lost_put, get]] {
        expect(&log(&harmless), "", VALID, "Warning: error \"busy\"");
    }
    expect_advice(&log(&[put, lost_get, get]), "--word nil=busy", INVALID);
    expect_advice(&log(&[put, lost_get, get]), "--word info=busy", VALID);
    let seen = log(&[put, lost_put, r#"get "value": 2"#]);
    expect_advice(&seen, "--word fail=busy", INVALID);
    expect_advice(&seen, "--word info=busy", VALID);
    // Each word alone changes nothing.
    let both = log(&[put, get, r#"delete "error": "shed""#, lost_get]);
    expect(&both, "", REFUSED, "`--word fail=shed`");
    expect(&both, "--word fail=shed --word nil=busy", INVALID, "");
}

#[test]
fn a_part_of_a_text_has_no_meaning() {
    let with = |field: &str, text: &str| {
        log(&[
            r#"put "value": 1"#,
            r#"get "value": 1"#,
            &format!(r#"get "{field}": "{text}""#),
        ])
    };
    for text in [
        "key not found: leader",
        "key not found: color",
        "no timeout set",
        "500 keys searched",
    ] {
        for field in ["error", "status"] {
            expect_advice(&with(field, text), &format!("--word 'nil={text}'"), INVALID);
            expect_advice(&with(field, text), &format!("--word 'info={text}'"), VALID);
        }
    }
    for whole in [
        "context deadline exceeded",
        "Connection refused",
        "503 Service Unavailable",
    ] {
        expect(&with("error", whole), "", VALID, "1 unknown");
    }
    expect(&with("status", "404 Not Found"), "", INVALID, "read nil");
    expect_advice(
        &with("error", r"gone\nfor good"),
        "--word 'nil=gone for good'",
        INVALID,
    );
}

#[test]
fn a_word_of_all_writes_is_a_guess() {
    let with = |read: u64| {
        log(&[
            r#"put "value": 1, "status": "stored""#,
            r#"put "value": 2, "status": "stored""#,
            &format!(r#"get "value": {read}, "status": "ok""#),
        ])
    };
    expect_advice(&with(2), "--word ok=stored", VALID);
    expect_advice(&with(2), "--word fail=stored", INVALID);
    expect_advice(&with(1), "--word ok=stored", INVALID);
    expect_advice(
        &with(1).replace("ok", "stored"),
        "--word info=stored",
        VALID,
    );
}

/// A question or a trial for each word would take quadratic time.
#[test]
fn similar_words_get_one_question() {
    let with = |entry: &dyn Fn(u64) -> [String; 2]| {
        let operations: Vec<String> = (0..200).flat_map(entry).collect();
        log(&operations.iter().map(String::as_str).collect::<Vec<&str>>())
    };
    let revisions = with(&|n| {
        [("put", "stored"), ("get", "served")]
            .map(|(f, word)| format!(r#"{f} "value": {n}, "status": "{word} at revision {n}""#))
    });
    let (_, said) = judge(&reader(""), &revisions);
    assert_eq!(said.matches("counts as success").count(), 2, "{said}");
    expect_advice(&revisions, "--word 'ok=stored at revision *'", VALID);
    let failed = "--word 'fail=stored at revision *' --word 'ok=served at *'";
    expect(&revisions, failed, INVALID, "200 failed");
    let keys = with(&|n| {
        let key = "x".repeat(n as usize + 1);
        [
            r#"put "value": 1"#.to_owned(),
            format!(r#"get "error": "no key {key} here""#),
        ]
        .map(|operation| format!(r#"{operation}, "key": "{key}""#))
    });
    expect_advice(&keys, "--word 'nil=no key * here'", INVALID);
    let codes =
        with(&|n| ["put", "get"].map(|f| format!(r#"{f} "value": 1, "status": {}"#, 1000 + n)));
    expect(&codes, "", REFUSED, "too many guesses");
}

#[test]
fn advice_leaves_the_meaning_of_each_word_to_the_user() {
    let lost = log(&[
        r#"set "value": "x", "result": {"type": "ok"}"#,
        r#"get "result": {"type": "value", "value": "x"}"#,
        r#"get "result": {"type": "nil"}"#,
    ]);
    let outcome = "--field outcome=result.type";
    expect(
        &lost,
        "",
        REFUSED,
        "`result.type` is not read, but may be the outcome",
    );
    assert!(!judge(&reader(""), &lost).1.contains("--field outcome"));
    for name in ["ok", "nil", "fail", "info"] {
        expect(&lost, outcome, REFUSED, &format!("`--word {name}=nil`"));
    }
    expect(
        &lost,
        &format!("{outcome} --word ok=value --word nil=nil"),
        INVALID,
        "read nil",
    );
}

#[test]
fn a_sum_may_be_read_as_a_text() {
    let with = |last: &str| {
        log(&[
            r#"SET "value": "5""#,
            r#"GET "result": "5""#,
            r#"INCR "result": 6"#,
            last,
        ])
    };
    expect(
        &with(r#"GET "result": "6""#),
        "",
        VALID,
        r#"reads returned "6" for 6"#,
    );
    expect(
        &with(r#"GET "result": 6.0"#),
        "",
        VALID,
        "reads returned 6.0 for 6",
    );
    expect(&with(r#"cas "expected": "6", "value": "7""#), "", VALID, "");
    expect(
        &with(r#"GET "result": "5""#),
        "",
        INVALID,
        "the state before it is 6",
    );
    expect(&with(r#"GET "result": "06""#), "", INVALID, "");
    let joined = |read| {
        log(&[
            r#"incr "value": "4", "result": 4"#,
            r#"append "value": "2""#,
            &format!(r#"get "result": "{read}""#),
        ])
    };
    expect(&joined(42), "", VALID, "");
    expect(&joined(2), "", INVALID, "");
}

#[test]
fn a_write_with_an_expected_value_is_a_cas() {
    let with = |last: &str| {
        log(&[
            r#"put "value": 0"#,
            r#"put "value": 1, "expected": 0"#,
            last,
        ])
    };
    expect(
        &with(r#"put "value": 2, "expected": 1"#),
        "",
        VALID,
        "2 cas, 1 put",
    );
    expect(
        &with(r#"put "value": 2, "expected": 0"#),
        "",
        INVALID,
        "cas 0 to 2",
    );
    expect(
        &with(r#"put "value": 2, "expected": 0, "result": false"#),
        "",
        VALID,
        "1 failed",
    );
    expect(
        &with(r#"put "value": 2, "expected": 1, "result": false"#),
        "",
        INVALID,
        "returned false",
    );
    expect(
        &with(r#"delete "expected": 0"#),
        "--word cas=0",
        INVALID,
        "cas 0 to nil",
    );
    let named = with(r#"put "value": 2, "expected": 0"#).replace("expected", "from");
    expect(&named, "--field expected=from", INVALID, "cas 0 to 2");
    // Go writes a zero for a missing value.
    let zeros = log(&[
        r#"put "value": 1, "expected": 0"#,
        r#"cas "value": 0, "expected": 1"#,
    ]);
    expect(&zeros, "", VALID, "1 cas, 1 put");
    let of_read = log(&[r#"put "value": 1"#, r#"get "value": 1, "expected": 2"#]);
    expect(&of_read, "", VALID, "end=end, value=value");
    expect(&of_read, "", VALID, "not read: expected");
}

#[test]
fn a_write_may_expect_a_version() {
    let with = |last: &[&str]| log(&[&[r#"put "value": "x", "version": 0"#], last].concat());
    let lost = with(&[
        r#"put "value": "y", "version": 0"#,
        r#"get "value": "y", "version": 1"#,
    ]);
    expect_advice(&lost, "--field version=version", INVALID);
    expect_advice(&lost, "--field ignore=version", VALID);
    for options in ["--field version=version", "--field expected=version"] {
        expect(
            &lost,
            options,
            INVALID,
            r#"the state before it is "x" at version 1"#,
        );
        for (last, verdict) in [
            (
                &[
                    r#"put "value": "y", "version": 1"#,
                    r#"get "value": "y", "version": 2"#,
                ][..],
                VALID,
            ),
            (&[r#"get "value": "x", "version": 2"#], INVALID),
            (
                &[r#"put "value": "y", "version": 0, "err": "ErrVersion""#],
                VALID,
            ),
            (
                &[r#"put "value": "y", "version": 1, "err": "ErrVersion""#],
                INVALID,
            ),
            (
                &[
                    r#"put "value": "x", "version": 1, "err": "ErrMaybe""#,
                    r#"get "value": "x", "version": 2"#,
                ],
                VALID,
            ),
            (
                &[
                    r#"delete "version": 1"#,
                    r#"put "value": "y", "version": 0"#,
                ],
                VALID,
            ),
            (&[r#"delete "version": 2"#], INVALID),
        ] {
            expect(&with(last), options, verdict, "");
        }
    }
    expect(
        &with(&[r#"put "value": 1, "version": "b""#]),
        "--field version=version",
        REFUSED,
        "line 2",
    );
    // Revisions of a whole store rise by any amount.
    let revisions = |expected: u64, returned: u64| {
        log(&[
            r#"put "value": 1, "expected_revision": 0, "revision": 7"#,
            &format!(r#"put "value": 2, "expected_revision": {expected}, "revision": {returned}"#),
        ])
    };
    let both = "--field expected=expected_revision --field version=revision";
    expect(&revisions(7, 12), both, VALID, "not read: nothing");
    expect_advice(&revisions(0, 12), both, INVALID);
    expect_advice(&revisions(7, 7), both, INVALID);
}

#[test]
fn the_result_of_a_write_is_checked_or_listed_as_not_read() {
    let with = |first: &str, second: &str| {
        let deletions = [first, second].map(|result| format!("DEL {result}"));
        log(&[
            r#"SET "value": "x""#,
            r#"GET "result": "x""#,
            &deletions[0],
            &deletions[1],
        ])
    };
    for (yes, no) in [
        (r#""result": 1"#, r#""result": 0"#),
        (r#""result": true"#, r#""result": false"#),
    ] {
        expect(&with(yes, no), "", VALID, "not read: nothing");
        expect_advice(&with(yes, yes), "--field found=result", INVALID);
        expect_advice(&with(no, no), "--field found=result", INVALID);
        expect_advice(&with(yes, yes), "--field found=", VALID);
    }
    let found = r#""found": true"#;
    let absent = r#""error": "not found""#;
    expect(&with(found, absent), "", VALID, "");
    expect(
        &with(found, found),
        "",
        INVALID,
        "delete, which found a value",
    );
    expect(
        &with(absent, absent),
        "",
        INVALID,
        "delete, which found no value",
    );
    // Go writes `false` for a field that only reads use.
    let unused = r#""found": false"#;
    expect(
        &with(unused, unused),
        "",
        VALID,
        "not read: the field `found` of `del`",
    );
    let value = r#""value": "y""#;
    expect(
        &with(value, value),
        "",
        VALID,
        "not read: the field `value` of `del`",
    );
    let tags = log(&[
        r#"put "value": 1, "result": "a9f3""#,
        r#"get "value": 2, "result": 1"#,
    ]);
    expect(
        &tags,
        "",
        VALID,
        "not read: the field `result` of `put`, the field `value` of `get`",
    );
    let old = r#""result": "x""#;
    expect(
        &with(old, old),
        "",
        VALID,
        "not read: the field `result` of `del`",
    );
    let length = log(&[
        r#"append "value": "x", "result": 9"#,
        r#"get "result": "x""#,
    ]);
    expect(
        &length,
        "",
        VALID,
        "not read: the field `result` of `append`",
    );
}

#[test]
fn the_only_key_of_an_enum_is_its_word() {
    // Each log writes 1, fails to write 2, and reads `READ`.
    let whole = |entries: [(&str, &str); 3]| {
        let lines = entries.iter().zip(1..).map(|((kind, result), n)| {
            format!(r#"{{"kind": {kind}, "result": {result}, "start": {n}0, "end": {n}5}}"#) + "\n"
        });
        lines.collect::<String>()
    };
    let structs = whole([
        (r#"{"Write": {"value": 1}}"#, r#""WriteOk""#),
        (r#"{"Write": {"value": 2}}"#, r#"{"Timeout": {"ms": 5}}"#),
        (r#""Read""#, r#"{"ReadOk": READ}"#),
    ]);
    let results = whole([
        (r#"{"put": {"key": "a", "value": 1}}"#, r#"{"Ok": null}"#),
        (
            r#"{"put": {"key": "a", "value": 2}}"#,
            r#"{"Err": "Timeout"}"#,
        ),
        (r#"{"get": {"key": "a"}}"#, r#"{"Ok": READ}"#),
    ]);
    let tuples = whole([
        (r#"{"Put": ["a", 1]}"#, r#"{"Ok": "Done"}"#),
        (r#"{"Put": ["a", 2]}"#, r#"{"Err": {"Timeout": 5}}"#),
        (r#"{"Get": "a"}"#, r#"{"Ok": {"GetOk": READ}}"#),
    ]);
    let values = whole([
        (r#"{"Put": 1}"#, r#""Ok""#),
        (r#"{"Put": 2}"#, r#"{"Timeout": 5}"#),
        (r#""Get""#, r#"{"Value": READ}"#),
    ]);
    let replies = whole([
        (r#"{"Put": 1}"#, r#"{"Put": {"ms": 1}}"#),
        (r#"{"Put": 2}"#, r#"null, "error": {"Timeout": 5}"#),
        (r#""Get""#, r#"{"Get": {"value": READ}}"#),
    ]);
    let events = r#"{"event": {"Start": {"Write": {"value": 1}}}, "client": 0}
        {"event": {"Finish": "WriteSuccess"}, "client": 0}
        {"event": {"Start": {"Write": {"value": 2}}}, "client": 0}
        {"event": {"Start": "Read"}, "client": 1}
        {"event": {"Finish": {"ReadSuccess": {"value": READ}}}, "client": 1}"#;
    let entries = r#"{"Invoke": {"client": 0, "op": {"Write": 1}}}
        {"Return": {"client": 0}}
        {"Invoke": {"client": 0, "op": {"Write": 2}}}
        {"Invoke": {"client": 1, "op": "Read"}}
        {"Return": {"client": 1, "result": READ}}"#;
    for (log, options) in [
        (structs.as_str(), ""),
        (
            &structs,
            "--field f=kind --field value=kind.Write.value --field result=result.ReadOk",
        ),
        (
            &structs
                .replace("Write\"", "Save\"")
                .replace("Read\"", "Load\""),
            "--word write=Save --word read=Load",
        ),
        (&results, ""),
        (&tuples, ""),
        (&values, "--word ok=Value"),
        (&replies, "--word ok=Put --word ok=Get"),
        (events, ""),
        (events, "--field f=event.Start"),
        (entries, ""),
    ] {
        for (read, verdict) in [("1", VALID), ("2", VALID), ("null", INVALID)] {
            expect(&log.replace("READ", read), options, verdict, "1 unknown");
        }
    }
    let lost = results.replace(r#"{"Ok": READ}"#, r#"{"Err": "NotFound"}"#);
    expect(&lost, "", INVALID, "read nil");
    let data = |read| {
        log(&[
            r#"put "value": {"Ok": 1}"#,
            &format!(r#"get "result": {{"Ok": {read}}}"#),
        ])
    };
    let wrapped = log(&[
        r#"put "in": {"request": {"value": 1}}"#,
        r#"get "result": 2"#,
    ]);
    expect(&wrapped, "", INVALID, "read 2");
    expect(&data(1), "", VALID, "");
    expect(&data(2), "", INVALID, "");
}

#[test]
fn a_bank_may_read_a_vector() {
    let with = |balances: &str| {
        log(&[
            r#"read "value": [10, 10]"#,
            r#"transfer "from": 0, "to": 1, "amount": 3"#,
            r#"read "value": [7, 13]"#,
            &format!(r#"read "value": {balances}"#),
        ])
    };
    expect(&with("[7, 13]"), "", VALID, "Checking as bank");
    expect(&with("[7, 10]"), "", INVALID, "changed from 20 to 17");
}

#[test]
fn equal_times_get_a_warning() {
    let at_once = "op,value,start,end\nput,1,0,1\nput,2,0,2\nget,1,0,3\n";
    expect(at_once, "", VALID, "all operations start at the same time");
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
    let routed = log(&[r#"lock "via": "r0""#, r#"unlock "via": "r1""#]).replace("ben", "anna");
    expect_advice(&routed, "--field ignore=via", VALID);
}

#[test]
fn a_reason_has_the_unit_of_a_duration() {
    let table = "op,value,start_s,latency_ms\nput,1,1,2\nget,3,4,5\n";
    expect(table, "", INVALID, "ended at 4 + 5 ms");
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
    expect(
        &flags,
        "",
        REFUSED,
        "`applied` is not read, but may be the outcome",
    );
    expect(
        &flags,
        "--field outcome=applied --word fail=false",
        INVALID,
        "",
    );
    let aborted = with(r#""aborted": false"#, r#""aborted": true"#);
    expect(
        &aborted,
        "",
        REFUSED,
        "`aborted` is not read, but may be the outcome",
    );
    let words = with(r#""status": "fine""#, r#""status": "shed""#);
    let transactions = log(&[
        r#"txn "ops": [["w", "x", 2]], "status": "aborted""#,
        r#"txn "ops": [["r", "x", 2]], "status": "committed""#,
    ]);
    // Each of the two unknown words gets its question.
    expect(&words, "", REFUSED, "`--word fail=shed`");
    expect(&words, "", REFUSED, "`--word ok=fine`");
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
        expect_field(&with(add, 5), both, VALID);
        expect_field(&with(add, 1), both, INVALID);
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
fn only_the_user_knows_whether_an_empty_expectation_is_a_condition() {
    let with = |empty: &str, first: u64| {
        log(&[
            &format!(r#"put "value": {first}, "expected": {empty}"#),
            &format!(r#"put "value": 2, "expected": {empty}"#),
            r#"put "value": 3, "expected": 2"#,
            r#"get "value": 3"#,
        ])
    };
    for (empty, first) in [("null", 1), ("0", 1), ("0", 0)] {
        let log = with(empty, first);
        expect_advice(&log, &format!("--word cas={empty}"), INVALID);
        expect_advice(&log, &format!("--word write={empty}"), VALID);
        let (_, said) = judge(&reader(&format!("--word write={empty}")), &log);
        assert!(!said.contains("Warning"), "{said}");
    }
    let created = with(r#""""#, 1).replace(r#"2, "expected": """#, r#"2, "expected": 1"#);
    expect(&created, r#"--word 'cas=""' --word nil="#, VALID, "");
    // A write without the key shows that the others mean it.
    let late = log(&[r#"put "value": 1"#, r#"put "value": 2, "expected": null"#]);
    expect(&late, "", INVALID, "cas nil to 2");
    let table = "op,value,expected,start,end\nput,1,,1,2\nput,2,,3,4\nput,3,2,5,6\nget,3,,7,8\n";
    expect(table, "", VALID, "1 cas");
}

#[test]
fn an_expectation_that_nobody_wrote_may_be_a_version() {
    let with = |last: u64| {
        log(&[
            r#"put "value": "x""#,
            r#"put "value": "y", "expected": 1"#,
            &format!(r#"put "value": "z", "expected": {last}"#),
        ])
    };
    expect_advice(&with(2), "--field version=expected", VALID);
    expect_advice(&with(1), "--field version=expected", INVALID);
    expect_advice(&with(2), "--field expected=expected", INVALID);
    expect_advice(&with(1), "--field ignore=expected", VALID);
}

#[test]
fn a_version_that_never_rises_gets_a_question() {
    let stuck = log(&[
        r#"put "value": 1, "version": 0"#,
        r#"put "value": 2, "version": 0"#,
    ]);
    expect_advice(&stuck, "--field version=version", INVALID);
    expect_advice(&stuck, "--field ignore=version", VALID);
}

#[test]
fn a_write_may_only_return_its_version() {
    let with = |second: u64| {
        log(&[
            r#"put "value": "w", "version": 1"#,
            r#"put "value": "x", "version": 2"#,
            &format!(r#"put "value": "y", "version": {second}"#),
            &format!(r#"get "value": "y", "version": {second}"#),
        ])
    };
    let returns = "--field version=version --field expected=";
    expect_advice(&with(3), returns, VALID);
    expect_advice(&with(2), returns, INVALID);
}

#[test]
fn a_conditional_write_may_show_a_lost_key() {
    let absent = r#"cas "value": 2, "expected": 1, "error": "not found""#;
    expect(&log(&[absent, r#"put "value": 1"#]), "", VALID, "1 failed");
    expect(&log(&[r#"put "value": 1"#, absent]), "", INVALID, "cas 1");
    let created = r#"put "value": 1, "version": 0"#;
    let absent = r#"put "value": 2, "version": 1, "err": "ErrNoKey""#;
    let versions = "--field version=version";
    expect(&log(&[absent, created]), versions, VALID, "1 failed");
    expect(&log(&[created, absent]), versions, INVALID, "refused");
}

#[test]
fn versions_of_a_queue_are_listed_as_not_read() {
    let queue = log(&[
        r#"enqueue "value": 1, "version": 1"#,
        r#"dequeue "value": 1, "version": 7"#,
    ]);
    let (_, said) = judge(&reader("--field version=version"), &queue);
    assert!(!said.contains("version=version"), "{said}");
    assert!(
        said.lines().any(|line| line == "not read: version"),
        "{said}"
    );
}

#[test]
fn an_unread_key_of_writes_may_be_their_condition() {
    let with = |last: u64| {
        log(&[
            r#"put "value": 1"#,
            r#"put "value": 2, "prev": 1"#,
            &format!(r#"put "value": 3, "prev": {last}"#),
            r#"get "value": 3"#,
        ])
    };
    expect_advice(&with(2), "--field ignore=prev", VALID);
    expect_advice(&with(1), "--field expected=prev", INVALID);
    expect_advice(&with(1), "--field ignore=prev", VALID);
    expect_advice(&with(9).replace("prev", "ttl"), "--field ignore=ttl", VALID);
    // Reads have no condition.
    let sender = with(2).replace(r#""op""#, r#""from": "n1", "op""#);
    expect(&sender, "--field ignore=prev", VALID, "not read: from");
}

#[test]
fn a_removal_is_a_deletion() {
    let with = |last| log(&[r#"put "value": 1"#, "remove", last]);
    expect(&with("get"), "", VALID, "Checking as lin-kv");
    expect(&with(r#"get "value": 1"#), "", INVALID, "read 1");
}

#[test]
fn a_second_meaning_of_a_word_gets_a_warning() {
    let shed = stale().replace(r#""op""#, r#""status": "shed", "op""#);
    let warning = "`--word fail=shed` has no effect, because `--word ok=shed` comes first";
    expect(&shed, "--word ok=shed --word fail=shed", INVALID, warning);
}

#[test]
fn reads_and_writes_must_both_have_their_keys() {
    let keyless_read = log(&[r#"put "key": "k", "value": 1"#, r#"get "value": null"#]);
    expect_advice(&keyless_read, "--field key=", INVALID);
    expect(&keyless_read, "", REFUSED, "no `get` has it");
    let keyless_write = log(&[r#"put "value": 1"#, r#"get "key": "k", "value": 1"#]);
    expect_advice(&keyless_write, "--field key=", VALID);
    // Go omits the key 0.
    let omitted = log(&[
        r#"put "value": 1"#,
        r#"put "key": 1, "value": 2"#,
        r#"get "value": 1"#,
    ]);
    expect(&omitted, "", VALID, "key=key");
}

#[test]
fn no_spelling_of_a_key_decides_a_verdict() {
    for [one, other] in [
        ["7", r#""7""#],
        [r#""7""#, "7.0"],
        ["[1, 0]", r#"[1, "0"]"#],
    ] {
        let put = format!(r#"put "key": {one}, "value": 1"#);
        let delete = format!(r#"delete "key": {other}"#);
        let get = |value: &str| format!(r#"get "key": {one}, "value": {value}"#);
        let guess = "count as different keys";
        expect(&log(&[&put, &delete, &get("1")]), "", REFUSED, guess);
        expect(&log(&[&put, &delete, &get("null")]), "", REFUSED, guess);
        expect(&log(&[&put, &get("1"), &delete]), "", VALID, guess);
        expect(&log(&[&put, &get("null"), &delete]), "", INVALID, guess);
    }
}

#[test]
fn ends_under_a_second_key_are_not_ignored() {
    let log: String = stale().replacen(r#""end""#, r#""stop""#, 2);
    expect_advice(&log, "--field end=end --field end=stop", INVALID);
    let log: String = stale().replace(r#""end": 250"#, r#""acked": 250"#);
    expect_advice(&log, "--field end=acked --field end=end", INVALID);
    let log: String = stale().replace(r#""end": 250"#, r#""took": 50"#);
    let advice = "--field start=start --field end=end --field duration=took";
    expect_advice(&log, advice, INVALID);
    let without_start = "--field end=end --field duration=took";
    expect(&log, without_start, REFUSED, "add `--field start=KEY`");
}

#[test]
fn a_key_may_be_a_map() {
    let with = |read: u8| {
        log(&[
            r#"put "key": {"table": "a", "id": 1}, "value": 1"#,
            r#"put "key": {"table": "b", "id": 1}, "value": 2"#,
            &format!(r#"get "key": {{"table": "a", "id": 1}}, "value": {read}"#),
        ])
    };
    expect(&with(1), "", VALID, "not read: nothing");
    expect(&with(2), "", INVALID, "key=key");
}

#[test]
fn starts_and_ends_may_be_dates_in_different_units() {
    let log = r#"{"client": 1, "op": "put", "value": 1, "start": 1766541104, "end": 1766541105000}
{"client": 2, "op": "put", "value": 2, "start": 1766541106, "end": 1766541107000}
{"client": 3, "op": "get", "value": 1, "start": 1766541108, "end": 1766541109000}"#;
    expect(log, "", INVALID, "start=start:s, end=end:ms");
}

#[test]
fn fencing_tokens_under_a_key_of_their_own_get_a_question() {
    let with = |second: u8| {
        let again = format!(r#"acquire "token": {second}"#);
        log(&[r#"acquire "token": 5"#, "release", &again]).replace("ben", "anna")
    };
    expect_advice(&with(4), "--field result=token", INVALID);
    expect_advice(&with(6), "--field ignore=token", VALID);
    let beside_result: String = with(4).replace(r#""token""#, r#""result": true, "token""#);
    expect_advice(
        &beside_result,
        "--field result=token --field result=result",
        INVALID,
    );
    expect(&with(4), "--field result=token", INVALID, "fenced-lock");
    expect(&with(6), "--field result=token", VALID, "fenced-lock");
}

#[test]
fn a_sum_that_is_too_low_names_the_least_one() {
    let log: String = log(&[r#"add "value": 3"#, r#"read "value": 1"#]);
    expect(&log, "", INVALID, "returned 1, but the sum was at least 3");
}

#[test]
fn a_flag_of_a_cas_that_returned_true_is_not_a_failure() {
    let retried = log(&[
        r#"put "value": 1, "retried": true"#,
        r#"cas "expected": 1, "value": 2, "result": true, "retried": true"#,
        r#"cas "expected": 2, "value": 3, "result": true, "retried": false"#,
        r#"get "value": 3, "retried": false"#,
    ]);
    expect_advice(&retried, "--field ignore=retried", VALID);
    let unread = log(&[
        r#"put "value": 1, "retried": true"#,
        r#"put "value": 2, "retried": true"#,
        r#"cas "expected": 2, "value": 3, "result": true, "retried": false"#,
        r#"put "value": 4, "retried": false"#,
    ]);
    expect_advice(&unread, "--field ignore=retried", VALID);
}

#[test]
fn a_note_does_not_replace_the_results_of_cas() {
    let noted = log(&[
        r#"put "value": 1"#,
        r#"cas "expected": 5, "value": 2, "result": false"#,
        r#"cas "expected": 1, "value": 2, "result": true, "note": "slow""#,
    ]);
    expect_advice(&noted, "--field ignore=note", VALID);
}

#[test]
fn a_failure_with_an_error_may_be_a_timeout() {
    let with = |error: &str, read: u8| {
        log(&[
            r#"put "value": 1, "status": "ok""#,
            &format!(r#"put "value": 2, "status": "fail"{error}"#),
            &format!(r#"get "value": {read}, "status": "ok""#),
        ])
    };
    let timeout = r#", "error": "timeout""#;
    expect_advice(&with(timeout, 2), "--word info=timeout", VALID);
    expect_advice(&with(timeout, 2), "--word fail=timeout", INVALID);
    let sentence = with(r#", "error": "no reply after 500ms""#, 2);
    expect_advice(&sentence, "--word 'info=no reply after *'", VALID);
    // These verdicts do not depend on the error.
    expect(&with(timeout, 1), "", VALID, "1 failed");
    expect(&with(timeout, 3), "", INVALID, "read 3");
    expect(&with("", 2), "", INVALID, "read 2");
    expect(&with(timeout, 2), "--word fail=fail", INVALID, "read 2");
}

#[test]
fn a_duration_that_is_no_number_does_not_mean_no_end() {
    let with = |fields: &str| {
        format!(
            r#"{{"op": "put", "value": 1, "start": 0, "duration": 5}}
               {{"op": "put", "value": 2, "start": 10, {fields}}}
               {{"op": "get", "value": 1, "start": 20, "duration": 5}}"#
        )
    };
    expect(&with(r#""duration": 5"#), "", INVALID, "read 1");
    expect(
        &with(r#""duration": NaN"#),
        "",
        REFUSED,
        "which is not a time",
    );
    for duration in ["null", "-3", r#""None""#, r#""""#, "Infinity"] {
        let ended = |status| with(&format!(r#""duration": {duration}, "status": "{status}""#));
        expect(&ended("ok"), "", REFUSED, "succeeded, but has no end");
        expect(&ended("timeout"), "", VALID, "1 unknown (no end)");
    }
}

#[test]
fn a_date_may_have_the_name_of_its_month() {
    let start_of_get = |date: &str| {
        let log = format!(
            r#"{{"op": "put", "value": 1, "start": "2026-03-04T13:00:00Z", "end": "2026-03-04T13:00:01Z"}}
               {{"op": "get", "value": 1, "start": "{date}", "end": "2026-03-04T14:00:00Z"}}"#
        );
        reader("").read(&log).unwrap().history.0[2].time
    };
    for date in [
        "4 Mar 2026 13:00:05",
        "04 March 2026, 13:00:05",
        "04-MAR-26 13:00:05",
        "4-Mar-2026 1:00:05 PM",
        "Mar 4, 2026, 1:00:05 PM",
        "March 4, 2026 13:00:05",
        "04/Mar/2026:14:00:05 +0100",
        "Wed, 04 Mar 2026 13:00:05 GMT",
        "Wed Mar 04 2026 14:00:05 GMT+0100 (Central European Time)",
    ] {
        assert_eq!(start_of_get(date), 5_000_000_000, "{date}");
    }
}

#[test]
fn a_table_may_have_any_line_end() {
    let rows = ["op;value;start;end", "put;1;0;1", "put;2;2;3", "get;1;4;5"];
    for end in ["\n", "\r\n", "\r"] {
        expect(&rows.join(end), "", INVALID, "It ended at 5 (line 4)");
    }
}
