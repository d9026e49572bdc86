//! `glomer check` asks the same questions about Jepsen's notation as about other logs, and the answers work.

use crate::check::logs::{INVALID, REFUSED, UNKNOWN, VALID, expect};

/// Returns a history of operations such as `write 1`, `read nil -> 1` or `write 1 => :fail :error :timeout`,
/// one after the other. Further keys may follow the value of the request.
pub(super) fn edn(operations: &[&str]) -> String {
    let entries = operations.iter().zip(0..).map(|(operation, number)| {
        let (operation, outcome) = operation.split_once(" => ").unwrap_or((operation, ":ok"));
        let (f, values) = operation.split_once(' ').unwrap();
        let (request, result) = values.split_once(" -> ").unwrap_or((values, values));
        let entry = |index, kind, value| {
            format!("{{:index {index} :process {number} :f :{f} :type {kind} :value {value}}}\n")
        };
        entry(2 * number, ":invoke", request) + &entry(2 * number + 1, outcome, result)
    });
    entries.collect()
}

#[test]
fn values_that_no_transaction_wrote_are_not_taken_for_initial_values() {
    let history = edn(&[
        "txn [[:w :a 1]]",
        "txn [[:r :a nil] [:r :b nil]] -> [[:r :a 1] [:r :b 4711]]",
    ]);
    expect(&history, "", REFUSED, "`--initial-value null`");
    expect(&history, "--initial-value null", INVALID, "4711");
    expect(&history, "--initial-value 4711", VALID, "");
    expect(&history, "--unknown-initial-values", VALID, "");
}

#[test]
fn a_value_may_not_leak_between_the_tables_of_transactions() {
    for key in ["table", "key"] {
        let history = edn(&[
            "txn [[:w :k 1]] :table 7",
            "txn [[:r :k nil]] :table 7 -> [[:r :k 1]]",
            "txn [[:r :k nil]] :table 8 -> [[:r :k 1]]",
            "txn [[:w :j 2]] :table 8",
            "txn [[:r :j nil]] :table 8 -> [[:r :j 2]]",
        ]);
        let history = history.replace("table", key);
        let split = format!("--field key={key}");
        expect(&history, "", REFUSED, &split);
        expect(&history, &format!("--field ignore={key}"), VALID, "");
        expect(&history, &split, REFUSED, "`--initial-value null`");
        expect(
            &history,
            &format!("{split} --initial-value null"),
            INVALID,
            "",
        );
    }
}

#[test]
fn a_key_that_never_repeats_in_a_long_history_names_no_object() {
    let operations: Vec<String> = (0..40)
        .flat_map(|value| {
            [
                format!("write {value} :uuid \"w{value}\""),
                format!("read nil :uuid {value} -> {value}"),
            ]
        })
        .collect();
    let operations: Vec<&str> = operations.iter().map(String::as_str).collect();
    expect(&edn(&operations), "", VALID, "other keys: uuid");
}

#[test]
fn a_key_of_the_requests_may_name_their_object() {
    let tables = |key: &str, [write, read]: [&str; 2], value: u8| {
        let write =
            |value: u8, table| format!("{} :table {table}", write.replace('V', &value.to_string()));
        let [request, result] = ["nil", &value.to_string()].map(|value| read.replace('V', value));
        let result = result.split_once(' ').unwrap().1;
        let history = edn(&[
            &write(1, 7),
            &write(2, 8),
            &format!("{request} :table 7 -> {result}"),
        ]);
        history.replace(":table", key)
    };
    for forms in [
        ["write V", "read V"],
        ["write [:k V]", "read [:k V]"],
        ["write V :key :k", "read V :key :k"],
        ["txn [[:w :k V]]", "txn [[:r :k V]]"],
    ] {
        let known = "--initial-value null";
        for (value, alone, together) in [(1, VALID, INVALID), (2, INVALID, VALID)] {
            let history = tables(":table", forms, value);
            expect(&history, known, REFUSED, "`--field key=table`");
            expect(
                &history,
                &format!("{known} --field ignore=table"),
                together,
                "",
            );
            // A table with only a write leaves transactions inconclusive.
            let is_open = alone == VALID && forms[0].starts_with("txn");
            let alone = if is_open { UNKNOWN } else { alone };
            expect(
                &history,
                &format!("{known} --field key=table"),
                alone,
                "those of Jepsen",
            );
            expect(&tables(":node", forms, value), known, together, "");
            expect(
                &tables(":id", forms, value),
                known,
                REFUSED,
                "`--field key=id`",
            );
        }
    }

    let of_one_write = edn(&["write 1", "write 2 :table 8", "read nil -> 2"]);
    expect(&of_one_write, "", REFUSED, "`--field key=table`");
    let of_all_writes = edn(&["write 1 :sync true", "read nil -> 1"]);
    expect(&of_all_writes, "", VALID, "");
    let either_way = edn(&[
        "write 1 :table 7",
        "read nil :table 7 -> 1",
        "write 2 :table 8",
    ]);
    expect(&either_way, "", VALID, "other keys: table");
    expect(
        &edn(&["write 1 :id 1", "read nil :id 2 -> 1"]),
        "",
        VALID,
        "",
    );
    expect(
        &edn(&["write 1 -> 1 :ts 1", "read nil -> 1 :ts 2"]),
        "",
        VALID,
        "",
    );
}

#[test]
fn a_failure_may_be_a_timeout() {
    let history = |error: &str, read: u8| {
        let failed = format!("write 2 => :fail :error {error}");
        edn(&["write 1", &failed, &format!("read nil -> {read}")])
    };
    for (error, word) in [(":timeout", "timeout"), ("[:slow \"5 s\"]", "*slow*")] {
        expect(&history(error, 1), "", VALID, "");
        let history = history(error, 2);
        expect(&history, "", REFUSED, &format!("info={word}"));
        expect(&history, &format!("--word info={word}"), VALID, "");
        expect(&history, &format!("--word fail={word}"), INVALID, "");
        expect(&history, "--word fail=fail", INVALID, "");
        expect(&history, "--word info=late", REFUSED, "has no effect");
    }
    expect(
        &history("[:temporarily-unavailable \"\"]", 2),
        "",
        INVALID,
        "",
    );

    let log = "0 :invoke :write 2\n0 :fail :write 2 :timeout\n1 :invoke :read nil\n1 :ok :read 2\n";
    expect(log, "", REFUSED, "`--word info=timeout`");
    expect(log, "--word info=timeout", VALID, "");
    expect(log, "--field key=table", REFUSED, "has no keys");
}

#[test]
fn a_final_read_must_follow_all_additions() {
    let history = edn(&["add 1", "read nil :final? true -> 1", "add 2"]);
    expect(&history, "", REFUSED, "a final read (lines 3 and 4");
    let keyed = edn(&[
        "add [0 1]",
        "read [0 nil] :final? true -> [0 1]",
        "add [0 2]",
        "add [1 1]",
    ]);
    expect(&keyed, "", REFUSED, "an addition (lines 5 and 6");
    expect(&keyed.replace("[0 2]", "[1 2]"), "", VALID, "");
}

#[test]
fn a_dequeue_needs_its_result() {
    let history = edn(&["enqueue 1", "dequeue nil"]);
    expect(&history, "", INVALID, "");
    expect(
        &history.replace(" :value nil", ""),
        "",
        REFUSED,
        "first in line 4",
    );
}

#[test]
fn an_operation_must_end_with_its_own_key() {
    for operations in [
        ["write [1 4]", "read [1 nil] -> [2 4]"],
        ["write 4 :key 1", "read nil :key 1 -> 4 :key 2"],
        ["add [1 4]", "read [1 nil] -> [2 [4]]"],
    ] {
        let words = "lines 3 and 4 began with key 1, and ended with key 2";
        let history = edn(&operations);
        expect(&history, "", REFUSED, words);
        expect(
            &history.replace(":f ", ":op "),
            "--field ignore=index",
            REFUSED,
            words,
        );
    }
}

#[test]
fn reads_without_results_show_nothing() {
    let option = "--nil-reads unknown";
    expect(
        &edn(&["write 1", "read nil"]),
        option,
        UNKNOWN,
        "no read has a result",
    );
    expect(
        &edn(&["write 1", "read nil", "read nil -> 1"]),
        option,
        VALID,
        "",
    );
    let option = "--nil-reads unknown -w multi-register";
    expect(
        &edn(&["txn [[:w 0 1]]", "txn [[:r 0 nil]]"]),
        option,
        UNKNOWN,
        "",
    );
    expect(
        &edn(&["txn [[:w 0 1]]", "txn [[:r 0 1]]"]),
        option,
        VALID,
        "",
    );
}

#[test]
fn options_keep_the_meaning_of_jepsens_keys() {
    let locks = edn(&["lock nil", "pause nil"]);
    expect(
        &locks,
        "--word acquire=lock --word fault=pause",
        VALID,
        "those of Jepsen",
    );

    let lagging = edn(&["plus 1", "read nil -> 0", "read nil :final? true -> 1"]);
    expect(&lagging, "--word add=plus", VALID, "those of Jepsen");
    expect(
        &lagging,
        "--word add=plus --field value=value",
        VALID,
        "not read: nothing",
    );

    let without_result = edn(&["write 1", "fetch nil"]).replace(" :value nil", "");
    expect(
        &without_result,
        "--word read=fetch",
        REFUSED,
        "the :value is missing",
    );
}
