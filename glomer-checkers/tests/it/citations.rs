//! Reasons in the terms of a file.

use glomer_checkers::history::{Reader, Recording};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Reason;

/// Returns the first reason for a history, in the terms of its file.
fn why(object: &str, models: &str, text: &str) -> Reason {
    let recording: Recording = Reader::new().read(text).unwrap();
    let mut expected = Expected::default();
    expected.consistency_models = vec![models.parse().unwrap()];
    let object = Object::named(object).unwrap();
    recording.cite_reason(&object.check(&recording.history, &expected).reasons()[0])
}

#[test]
fn a_time_is_that_of_its_entry_although_all_round_to_the_same_millisecond() {
    let stale = "\
{:process 0, :type :invoke, :f :txn, :value [[:append 1 1]], :time 10}
{:process 0, :type :ok, :f :txn, :value [[:append 1 1]], :time 20}
{:process 1, :type :invoke, :f :txn, :value [[:r 1 nil]], :time 30}
{:process 1, :type :ok, :f :txn, :value [[:r 1 []]], :time 40}
{:process 1, :type :invoke, :f :txn, :value [[:r 1 nil]], :time 50}
{:process 1, :type :ok, :f :txn, :value [[:r 1 [1]]], :time 60}";
    let reason = why("txn-list-append", "strict-serializable", stale).to_string();
    for part in [
        "from 10 to 20 (lines 1 and 2)",
        " ended at 20, and T",
        " began at 30.",
    ] {
        assert!(reason.contains(part), "{part} in {reason}");
    }
}

#[test]
fn a_value_is_not_taken_for_an_operation() {
    let twice = "\
{:process 0, :type :invoke, :f :generate, :value nil, :time 10}
{:process 0, :type :ok, :f :generate, :value (operation 2), :time 20}
{:process 1, :type :invoke, :f :generate, :value nil, :time 30}
{:process 1, :type :ok, :f :generate, :value (operation 2), :time 40}";
    let first = &why("unique-ids", "serializable", twice).lines()[0];
    assert!(
        first.ends_with("operation 2) at 20 (lines 1 and 2, process 0)."),
        "{first}"
    );
}

#[test]
fn the_text_of_an_own_checker_is_cited_by_its_words() {
    let file = "\
{:process 0, :type :invoke, :f :read, :value nil, :time 1000000}
{:process 0, :type :ok, :f :read, :value 1, :time 2000000}";
    let recording = Reader::new().read(file).unwrap();
    let reason = Reason::new("operation 0 is odd").because("It ended at 0.002 s.", [0]);
    let cited =
        "the operation in lines 1 and 2 is odd.\n  It ended at 2000000 (lines 1 and 2, process 0).";
    assert_eq!(recording.cite_reason(&reason).to_string(), cited);
    assert_eq!(recording.cite(&reason.to_string()), cited);
}

#[test]
fn transactions_that_read_each_others_writes_are_explained() {
    let crossed = "\
{:process 0, :type :invoke, :f :txn, :value [[:w 2 8] [:w 1 5] [:r 1 nil]], :time 1}
{:process 1, :type :invoke, :f :txn, :value [[:r 3 nil] [:w 1 6] [:w 2 7] [:r 2 nil]], :time 2}
{:process 2, :type :invoke, :f :txn, :value [[:w 3 9]], :time 3}
{:process 2, :type :ok, :f :txn, :value [[:w 3 9]], :time 4}
{:process 0, :type :ok, :f :txn, :value [[:w 2 8] [:w 1 5] [:r 1 6]], :time 5}
{:process 1, :type :ok, :f :txn, :value [[:r 3 9] [:w 1 6] [:w 2 7] [:r 2 8]], :time 6}";
    let reason = why("txn-rw-register", "read-uncommitted", crossed);
    assert!(reason.kind().starts_with("G0: "), "{reason}");
    let end = "T1 came before T2: T1 wrote 5 to key 1, and then read 6, which T2 wrote.
  But T2 came before T1: T2 wrote 7 to key 2, and then read 8, which T1 wrote.
  Glomer is stricter than Jepsen here.";
    assert!(reason.to_string().ends_with(end), "{reason}");
}
