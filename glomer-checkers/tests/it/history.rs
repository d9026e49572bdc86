//! Tests reading and writing histories.

use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, Op, OpType, Process};

const RECORDED: &str = include_str!("../histories/pn_lossy/history.edn");

#[test]
fn writing_a_recorded_history_gives_the_same_text() {
    let history = History::from_edn(RECORDED).unwrap();
    assert_eq!(history.0.len(), 402);
    assert_eq!(history.to_edn(), RECORDED);
}

#[test]
fn a_history_can_be_written_and_read_as_json() {
    let history = History::from_edn(RECORDED).unwrap();
    assert_eq!(
        History::from_jsonl(&history.to_jsonl().unwrap()),
        Ok(history)
    );
}

#[test]
fn a_history_can_be_an_edn_vector() {
    let vector = format!("[{RECORDED}]");
    assert_eq!(History::from_edn(&vector), History::from_edn(RECORDED));
}

#[test]
fn a_history_can_be_a_json_array() {
    let lines = History::from_edn(RECORDED).unwrap().to_jsonl().unwrap();
    let array = format!("[{}]", lines.trim_end().replace('\n', ","));
    assert_eq!(History::from_jsonl(&array), History::from_edn(RECORDED));
}

#[test]
fn edn_and_json_are_detected() {
    let history = History::from_edn(RECORDED);
    let lines = history.as_ref().unwrap().to_jsonl().unwrap();
    assert_eq!(lines.parse(), history);
    assert_eq!(RECORDED.parse(), history);
    assert_eq!("".parse(), Ok(History::default()));
}

#[test]
fn operations_keep_all_their_keys() {
    let text = concat!(
        "{:index 3, :time 5, :type :invoke, :process 0, :f :poll, :value [[:poll]], :final? true, ",
        ":poll-ms 1000, :error [:net-timeout \"late\"]}\n",
        "{:index 4, :time 9, :type :info, :process :nemesis, :f :start-partition, :value nil}\n",
    );
    let history = History::from_edn(text).unwrap();
    let [poll, partition] = history.0.as_slice() else {
        panic!("{history:?}");
    };
    assert_eq!(poll.index, 3);
    assert!(poll.is_final);
    assert_eq!(poll.extra, [("poll-ms".to_owned(), Edn::Int(1000))]);
    assert_eq!(
        poll.error,
        Some(Edn::parse("[:net-timeout \"late\"]").unwrap())
    );
    assert_eq!(partition.process, Process::Nemesis);
    assert_eq!(history.to_edn(), text);
}

#[test]
fn missing_indices_and_times_are_filled_in() {
    let history = History::from_edn(
        "{:type :invoke, :process 0, :f :read} {:type :ok, :process 0, :f :read, :value 4}",
    )
    .unwrap();
    let indices: Vec<usize> = history.0.iter().map(|op| op.index).collect();
    assert_eq!(indices, [0, 1]);
}

#[test]
fn invocations_are_paired_with_their_completions() {
    let history: History = [
        Op::new(OpType::Info, Process::Nemesis, "start-partition", Edn::Nil),
        Op::new(OpType::Invoke, Process::Client(0), "read", Edn::Nil),
        Op::new(OpType::Invoke, Process::Client(1), "add", 7.into()),
        Op::new(OpType::Ok, Process::Client(0), "read", 7.into()),
        Op::new(OpType::Invoke, Process::Client(0), "read", Edn::Nil),
        Op::new(OpType::Info, Process::Client(0), "read", Edn::Nil),
    ]
    .into_iter()
    .collect();
    let pairs: Vec<(usize, Option<usize>)> = history
        .pairs()
        .into_iter()
        .map(|(invocation, completion)| (invocation.index, completion.map(|op| op.index)))
        .collect();
    assert_eq!(pairs, [(1, Some(3)), (2, None), (4, Some(5))]);
}

#[test]
fn errors_have_the_operation_and_the_cause() {
    for (text, expected) in [
        ("{:type :invoke", "line 1, column 1: never closed"),
        ("7", "line 1: expected an operation map, found 7"),
        (
            "{:process 0, :f :read}",
            "line 1: {:process 0, :f :read} has no :type",
        ),
        (
            "{:type :done, :process 0, :f :read}",
            "is the end of an operation, and no entry is a start",
        ),
        (
            "{:type :invoke, :process 0, :f :read} {:type :done, :process 0, :f :read}",
            ":type of",
        ),
        ("{:type :ok, :process -1, :f :read}", ":process of"),
        (
            "{:type :ok, :process 0, :f :read}",
            "process 0 completes an operation that it did not invoke",
        ),
        (
            "{:type :invoke, :process 0, :f :read} {:type :invoke, :process 0, :f :read}",
            "operation 1: process 0 still has an operation in flight",
        ),
        (
            "{:index 4, :type :invoke, :process 0, :f :x} {:index 3, :type :ok, :process 0, :f :x}",
            "operation 1: index 3 after index 4",
        ),
    ] {
        let error = History::from_edn(text).expect_err(text).to_string();
        assert!(error.contains(expected), "{text}: {error}");
    }
    let error = History::from_jsonl("{\"type\":\"invoke\",\"process\":0,\"f\":\"read\"}\n\nnope\n")
        .expect_err("not JSON")
        .to_string();
    assert!(error.contains("at line 3"), "{error}");
}
