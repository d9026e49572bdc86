//! An `:ok` without its result is unknown, not empty.

use std::fs;

use crate::support::assert_has;
use glomer_checkers::checker::{Availability, availability};
use glomer_checkers::history::{History, Reader, Recording};
use glomer_checkers::internal::stats;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity::{False, True, Unknown};
use glomer_checkers::verdict::Verdict;

/// Returns `history.edn` and `history.txt` for successive operations such as `read nil => [1]`.
fn files(operations: &[&str]) -> [String; 2] {
    let [mut edn, mut text] = [String::new(), String::new()];
    for operation in operations {
        let (f, values) = operation.split_once(' ').unwrap();
        let (request, result) = values.split_once(" =>").unwrap_or((values, values));
        for (kind, value) in [("invoke", request), ("ok", result)] {
            let key = if value.is_empty() { "" } else { ":value" };
            edn += &format!("{{:process 0 :type :{kind} :f :{f} {key} {value}}}\n");
            text += &format!("0\t:{kind}\t:{f}\t{value}\n");
        }
    }
    [edn, text]
}

fn check(object: &str, file: &str) -> Verdict {
    let history = file.parse().unwrap();
    Object::named(object)
        .unwrap()
        .check(&history, &Expected::default())
}

fn open(edn: &str, text: &str) -> Recording {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("history.edn"), edn).unwrap();
    fs::write(dir.path().join("history.txt"), text).unwrap();
    let recording = Reader::new().open(dir.path()).unwrap();
    assert_eq!(History::open(dir.path()).unwrap(), recording.history);
    recording
}

const SEND: [&str; 3] = [
    r#"send [[:send "4" 10]] => [[:send "4" [0 10]]]"#,
    r#"send [[:send "4" 11]] => [[:send "4" [1 11]]]"#,
    r#"send [[:send "4" 12]] => [[:send "4" [2 12]]]"#,
];
const POLL: [&str; 3] = [
    r#"poll [[:poll]] => [[:poll {"4" [[0 10]]}]]"#,
    r#"poll [[:poll]] => [[:poll {"4" [[1 11]]}]]"#,
    r#"poll [[:poll]] => [[:poll {"4" [[2 12]]}]]"#,
];
const BARE: &str = "poll [[:poll]]";
const NO_VALUE: &str = "poll [[:poll]] =>";
const EMPTY: &str = "poll [[:poll]] => [[:poll {}]]";
const REWIND: &str = "assign [4] :seek-to-beginning? true";

#[test]
fn no_object_is_blamed_for_a_missing_value() {
    for (object, first, second) in [
        ("lin-kv", "write [1 2]", "read [1 nil] =>"),
        ("multi-register", "txn [[:w 1 2]]", "txn [[:r 1 nil]] =>"),
        ("rw-register", "txn [[:w 1 2]]", "txn [[:r 1 nil]] =>"),
        ("long-fork", "txn [[:w 1 2]]", "txn [[:r 1 nil]] =>"),
        ("list-append", "txn [[:append 1 2]]", "txn [[:r 1 nil]] =>"),
        ("g-set", "add 1", "read nil =>"),
        ("broadcast", "broadcast 1", "read nil =>"),
        ("g-counter", "add 1", "read nil =>"),
        ("pn-counter", "add -1", "read nil =>"),
        ("unique-ids", "generate nil =>", "generate nil =>"),
        ("kafka", SEND[0], NO_VALUE),
        ("bank", "read nil => [5 5]", "read nil =>"),
        ("queue", "enqueue 1", "drain nil =>"),
        ("total-queue", "enqueue 1", "drain nil =>"),
    ] {
        for file in files(&[first, second]) {
            assert_ne!(check(object, &file).validity(), False, "{file}");
            let recording = Reader::new().read(&file).unwrap();
            assert!(recording.confirm(True, |_| True).is_err(), "{file}");
            assert_eq!(recording.confirm(False, |_| False), Ok(()), "{file}");
            let total = availability(&recording.history, Some(Availability::Total));
            assert_eq!(total.validity(), True, "{file}");
        }
    }
}

#[test]
fn a_transaction_without_reads_needs_no_result() {
    let [edn, _] = files(&[
        "txn [[:append 1 1]] =>",
        "txn [[:append 2 1]]",
        "txn [[:r 1 nil] [:r 2 nil]] => [[:r 1 nil] [:r 2 [1]]]",
    ]);
    assert_eq!(check("list-append", &edn).validity(), False);
}

#[test]
fn a_function_without_any_result_makes_a_run_inconclusive() {
    for (last, expected) in [("read nil =>", Unknown), ("read nil => 1", True)] {
        let [edn, _] = files(&["add 1", "read nil =>", last]);
        assert_eq!(stats(&edn.parse().unwrap()).validity(), expected);
    }
}

#[test]
fn a_read_of_nil_stays_a_result_with_a_warning() {
    for object in ["g-set", "g-counter"] {
        let verdict = check(object, &files(&["add 1", "read nil"])[0]);
        assert_eq!(verdict.validity(), False);
        assert_eq!(verdict.warnings().len(), 1);
    }
}

#[test]
fn an_echo_without_its_reply_is_unknown() {
    for (result, valid) in [("7", ":unknown"), ("nil", ":unknown"), ("8", "false")] {
        let history = format!("0 invoke echo 7\n0 ok echo {result}");
        let results = crate::support::check("echo", &history);
        assert_has(&results, &format!("{{:valid? {valid}}}"));
    }
}

#[test]
fn a_poll_without_a_result_may_have_returned_any_earlier_message() {
    for bare in [BARE, NO_VALUE] {
        for (polls, expected, errors) in [
            (&[POLL[0], bare][..], Unknown, "()"),
            (&[POLL[0], bare, POLL[2]], Unknown, "()"),
            (
                &[POLL[0], POLL[1], POLL[2], REWIND, bare, EMPTY, EMPTY, EMPTY],
                True,
                "()",
            ),
            (&[POLL[0], EMPTY], False, "(:unseen)"),
            (&[POLL[1], bare, POLL[0]], False, "(:nonmonotonic-poll)"),
            (
                &[bare, REWIND, EMPTY, EMPTY, EMPTY],
                False,
                "(:undelivered)",
            ),
        ] {
            let [edn, _] = files(&[&SEND, polls].concat());
            let verdict = check("kafka", &edn);
            assert_eq!(verdict.validity(), expected, "{edn}");
            assert_eq!(
                verdict.get("error-types").unwrap().to_string(),
                errors,
                "{edn}"
            );
        }
        let [edn, _] = files(&[SEND[0], POLL[0], bare, SEND[1], EMPTY]);
        assert_eq!(check("kafka", &edn).validity(), False);
    }
}

#[test]
fn no_reader_goes_past_a_send_without_an_offset() {
    let [edn, _] = files(&[SEND[0], r#"send [[:send "4" 11]]"#, REWIND, POLL[0]]);
    assert_eq!(check("kafka", &edn).validity(), Unknown);
}

#[test]
fn the_text_history_supplies_missing_results() {
    for (first, bare, whole) in [
        (SEND[0], BARE, POLL[0]),
        (SEND[0], NO_VALUE, EMPTY),
        ("add 1", "read nil", "read nil => [1]"),
        ("add 1", "read nil =>", "read nil"),
        ("write [1 2]", "read [1 nil]", "read [1 nil] => [1 2]"),
    ] {
        let [whole, text] = files(&[first, whole]);
        let recording = open(&files(&[first, bare])[0], &text);
        assert_eq!(recording.history, whole.parse().unwrap());
        assert_eq!(recording.warnings.len(), 1);
        assert_eq!(recording.confirm(True, |_| True), Ok(()));
        assert!(open(&whole, &text).warnings.is_empty());
    }
}

#[test]
fn a_text_history_that_differs_supplies_nothing() {
    let [edn, _] = files(&[SEND[0], BARE]);
    for other in [&[SEND[1], POLL[1]][..], &[SEND[0]], &[]] {
        let recording = open(&edn, &files(other)[1]);
        assert_eq!(recording.history, edn.parse().unwrap());
        assert_eq!(recording.warnings.len(), 1);
    }
    let [_, text] = files(&[SEND[0], POLL[0]]);
    let truncated = &text[..text.len() - 5];
    assert_eq!(open(&edn, truncated).history, edn.parse().unwrap());
}
