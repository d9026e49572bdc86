//! `glomer check`.

use std::io::Write;
use std::process::{Command, Output, Stdio};

use glomer_test::edn::Edn;
use glomer_test::history::History;

use crate::GLOMER;

fn recorded(name: &str) -> String {
    let file = format!("../glomer-checkers/tests/histories/{name}/history.edn");
    format!("{}/{file}", env!("CARGO_MANIFEST_DIR"))
}

pub(crate) fn check(args: &[&str], input: &str) -> Output {
    let mut child = Command::new(GLOMER)
        .arg("check")
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // This fails if the command has ended without reading its input.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    child.wait_with_output().unwrap()
}

pub(crate) fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

/// Returns standard error without the lines that say what the command understood.
fn answer(output: &Output) -> String {
    let lines = text(&output.stderr).split_inclusive('\n');
    let is_mapping = |line: &&str| line.starts_with("Checking as ") || line.starts_with("  ");
    lines.skip_while(is_mapping).collect()
}

#[test]
fn exit_code_0_means_valid() {
    let output = check(&["-w", "g-counter", &recorded("gcounter_ok")], "");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let results = Edn::parse(text(&output.stdout)).unwrap();
    let keys: Vec<&str> = results
        .as_map()
        .unwrap()
        .iter()
        .filter_map(|(key, _)| key.name())
        .collect();
    assert_eq!(
        keys,
        ["exceptions", "stats", "availability", "workload", "valid?"]
    );
    assert_eq!(answer(&output), "");
}

#[test]
fn exit_code_1_means_invalid() {
    let output = check(&["-w", "pn-counter", &recorded("pn_lossy")], "");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
}

#[test]
fn exit_code_2_means_unknown() {
    // The history has no read.
    let history = r#"{:type :invoke, :process 0, :f :broadcast, :value 3}
        {:type :ok, :process 0, :f :broadcast, :value 3}"#;
    let output = check(&["-w", "broadcast", "-"], history);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
}

#[test]
fn options_change_the_verdict() {
    let dirty = recorded("append_dirty");
    for (models, code) in [
        ("read-uncommitted", 0),
        ("read-uncommitted,read-committed", 1),
        ("PL-2", 1),
    ] {
        let args = [
            "-w",
            "txn-list-append",
            "--consistency-models",
            models,
            &dirty,
        ];
        assert_eq!(check(&args, "").status.code(), Some(code), "{models}");
    }
    let kafka = recorded("kafka_ok");
    for (availability, code) in [("total", 1), ("0.999", 1), ("0.99", 0)] {
        let args = ["-w", "kafka", "--availability", availability, &kafka];
        assert_eq!(check(&args, "").status.code(), Some(code), "{availability}");
    }
}

#[test]
fn json_and_edn_histories_give_the_same_output() {
    let edn = std::fs::read_to_string(recorded("lin_stale")).unwrap();
    let jsonl = edn.parse::<History>().unwrap().to_jsonl().unwrap();
    let from_edn = check(&["-w", "lin-kv", "--json", "-"], &edn);
    let from_jsonl = check(&["-w", "lin-kv", "--json", "-"], &jsonl);
    assert_eq!(text(&from_edn.stdout), text(&from_jsonl.stdout));
    let results: serde_json::Value = serde_json::from_slice(&from_edn.stdout).unwrap();
    assert_eq!(results["workload"]["failures"], serde_json::json!([0]));
    assert_eq!(results["valid?"], serde_json::json!(false));
}

#[test]
fn exit_code_255_means_wrong_usage_with_an_explanation() {
    let history = recorded("pn_lossy");
    for (args, message) in [
        (
            ["-w", "brodcast", &history].as_slice(),
            "[possible values: echo, unique-ids, broadcast, g-set, g-counter, pn-counter, lin-kv",
        ),
        (
            &["-w", "kafka", "--availability", "1.5", &history],
            "neither `total` nor a number between 0 and 1",
        ),
        (
            &[
                "-w",
                "txn-list-append",
                "--consistency-models",
                "serialisable",
                &history,
            ],
            "unknown consistency model `serialisable`, expected one of",
        ),
        (&["--field", "action", &history], "`action` is not NAME=KEY"),
        (
            &["-w", "kafka", "no/such/file"],
            "no/such/file: No such file",
        ),
    ] {
        let output = check(args, "");
        assert_eq!(output.status.code(), Some(255), "{output:?}");
        assert!(text(&output.stderr).contains(message), "{output:?}");
        assert_eq!(text(&output.stdout), "");
    }
    let output = check(&["-w", "kafka", "-"], "{:type :invoke\n :f ?");
    assert_eq!(output.status.code(), Some(255));
    assert!(text(&output.stderr).contains("-: line 1, column 1: never closed with `}`"));
}

#[test]
fn jepsens_history_of_a_single_key_can_be_checked() {
    let dir = tempfile::tempdir().unwrap();
    let keep = |key: &str, read: i64| {
        let key_dir = dir.path().join("independent").join(key);
        std::fs::create_dir_all(&key_dir).unwrap();
        let file = key_dir.join("history.edn");
        let history = format!(
            "{{:index 4, :type :invoke, :process 0, :f :write, :value 3}}
             {{:index 5, :type :info, :process :nemesis, :f :start-partition, :value nil}}
             {{:index 8, :type :ok, :process 0, :f :write, :value 3}}
             {{:index 9, :type :invoke, :process 1, :f :cas, :value [3 4]}}
             {{:index 10, :type :ok, :process 1, :f :cas, :value [3 4]}}
             {{:index 12, :type :invoke, :process 0, :f :read, :value nil}}
             {{:index 13, :type :ok, :process 0, :f :read, :value {read}}}"
        );
        std::fs::write(&file, history).unwrap();
        check(&["-w", "lin-kv", file.to_str().unwrap()], "")
    };
    let right = keep("7", 4);
    assert_eq!(right.status.code(), Some(0), "{right:?}");
    let wrong = keep("8", 3);
    assert_eq!(wrong.status.code(), Some(1), "{wrong:?}");
    assert!(text(&wrong.stdout).contains(":failures [8]"), "{wrong:?}");
}

#[test]
fn warnings_are_in_the_results() {
    let history = super::questions::edn(&["add 1", "read nil -> [1 1]"]);
    let output = check(&["-w", "g-set", "-"], &history);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let results = Edn::parse(text(&output.stdout)).unwrap();
    let warnings = results.get("warnings").unwrap().as_seq().unwrap();
    assert!(warnings[0].name().unwrap().contains("more than once"));
    assert_eq!(results.get("workload").unwrap().get("warnings"), None);
}

#[test]
fn the_explanation_goes_to_stderr_and_into_the_results() {
    let output = check(&["-w", "broadcast", &recorded("bcast_lossy")], "");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_eq!(
        answer(&output),
        "Why: value 3 is lost.\n  \
         The store acknowledged it at 318628475 (lines 9 and 10, process 4).\n  \
         A client read it from the store at 20046298065 (lines 406 and 408, process 4).\n  \
         The final read from the store at 20047435045 (lines 407 and 410, process 1) lacks it. \
         The same holds for 5 other values.\n"
    );
    let results = Edn::parse(text(&output.stdout)).unwrap();
    let reasons = results.get("why").unwrap().as_seq().unwrap();
    assert_eq!(
        reasons[0].get("what").and_then(Edn::name),
        Some("value 3 is lost")
    );
    assert_eq!(
        reasons[0].get("because").unwrap().as_seq().unwrap().len(),
        3
    );
    assert_eq!(
        reasons[0].get("operations"),
        Some(&Edn::vector([8, 405, 406]))
    );
}

#[test]
fn without_final_reads_a_counter_is_checked_by_all_reads() {
    let history = "{:process 0, :type :invoke, :f :add, :value 1}
        {:process 0, :type :ok, :f :add, :value 1}
        {:process 1, :type :invoke, :f :read, :value nil}
        {:process 1, :type :ok, :f :read, :value 500}";
    let output = check(&["-w", "g-counter", "-"], history);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let why = "Why: a read returned 500, but at most 1 was possible.";
    assert!(answer(&output).starts_with(why), "{output:?}");
}

/// The history of a single register, whose values have no key.
const REGISTER: &str = "{:process 0, :type :invoke, :f :write, :value 1}
    {:process 0, :type :ok, :f :write, :value 1}
    {:process 1, :type :invoke, :f :read, :value nil}
    {:process 1, :type :ok, :f :read, :value 3}";

#[test]
fn a_value_that_was_only_written_to_another_key_is_not_called_unwritten() {
    let history = "
        {:process 0, :type :invoke, :f :write, :value [3 4]}
        {:process 0, :type :ok, :f :write, :value [3 4]}
        {:process 1, :type :invoke, :f :read, :value [0 nil]}
        {:process 1, :type :ok, :f :read, :value [0 4]}";
    let output = check(&["-w", "lin-kv", "-"], history);
    assert!(
        text(&output.stderr).contains("No operation wrote 4 to key 0."),
        "{output:?}"
    );
}

#[test]
fn a_single_register_can_be_checked_from_any_file() {
    let dir = tempfile::tempdir().unwrap();
    let key_dir = dir.path().join("independent/5");
    std::fs::create_dir_all(&key_dir).unwrap();
    std::fs::write(key_dir.join("history.edn"), REGISTER).unwrap();
    let key_dir = key_dir.to_str().unwrap();
    for (history, failures, key) in [("-", "[nil]", ""), (key_dir, "[5]", " to key 5")] {
        let output = check(&["-w", "lin-kv", history], REGISTER);
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let failures = format!(":failures {failures}");
        assert!(text(&output.stdout).contains(&failures), "{output:?}");
        assert!(
            text(&output.stderr).contains(&format!("No operation wrote 3{key}.")),
            "{output:?}"
        );
    }
}

#[test]
fn histories_of_other_objects_can_be_checked() {
    let history = "{:process 0, :type :invoke, :f :read}
        {:process 0, :type :ok, :f :read, :value {1 60, 2 50}}";
    for (options, code) in [
        (["-w", "bank", "--total-amount", "110"].as_slice(), 0),
        (&["-w", "bank", "--total-amount", "100"], 1),
        // Workloads of Maelstrom are also known by the names of Jepsen.
        (&["-w", "cas-register"], 1),
        (&["-w", "mutex"], 2),
    ] {
        let output = check(&[options, &["-"]].concat(), history);
        assert_eq!(output.status.code(), Some(code), "{options:?}: {output:?}");
    }
    let output = check(&["-w", "mutex", "-"], history);
    let advice = "unknown operation `read`, expected one of: acquire, release";
    assert!(text(&output.stderr).contains(advice), "{output:?}");
}

#[test]
fn exit_code_2_also_means_an_empty_history() {
    for history in ["", "{:process :nemesis, :type :info, :f :kill}"] {
        for args in [&["-w", "unique-ids", "-"][..], &["-"]] {
            let output = check(args, history);
            assert_eq!(output.status.code(), Some(2), "{output:?}");
            assert!(
                text(&output.stderr).contains("it is inconclusive"),
                "{output:?}"
            );
        }
    }
}

#[test]
fn the_explanation_names_a_failed_write_that_was_read() {
    let entry = |process: u64, kind: &str, f: &str, value: &str| {
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    let history = [
        entry(0, "invoke", "write", "[7 1]"),
        entry(0, "ok", "write", "[7 1]"),
        entry(1, "invoke", "write", "[7 2]"),
        entry(1, "fail", "write", "[7 2]"),
        entry(0, "invoke", "read", "[7 nil]"),
        entry(0, "ok", "read", "[7 2]"),
    ];
    let output = check(&["-w", "lin-kv", "-"], &history.concat());
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let output_text = text(&output.stderr).to_owned() + text(&output.stdout);
    let named = "Operation 2 (lines 3 and 4), write 2 to key 7, would explain it, but is recorded as failed.";
    assert!(output_text.contains(named), "{output_text}");
}

#[test]
fn the_workload_follows_from_the_operations() {
    let output = check(&[&recorded("pn_lossy")], "");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(
        text(&output.stderr).starts_with("Checking as pn-counter\n")
            && answer(&output).starts_with("Why: "),
        "{output:?}"
    );
    let output = check(&["-"], REGISTER);
    assert!(
        text(&output.stderr).starts_with("Checking as lin-kv\n")
            && answer(&output).starts_with("Why: "),
        "{output:?}"
    );
    let unknown = "{:process 0, :type :invoke, :f :dance}\n{:process 0, :type :ok, :f :dance}";
    let output = check(&["-"], unknown);
    assert_eq!(output.status.code(), Some(255), "{output:?}");
    assert!(
        text(&output.stderr)
            .contains("such as `dance` (lines 1 and 2, process 0): name the workload"),
        "{output:?}"
    );
}

#[test]
fn a_run_in_a_store_knows_its_workload() {
    let dir = tempfile::tempdir().unwrap();
    let run = dir.path().join("store/g-counter/20261224T015144");
    std::fs::create_dir_all(&run).unwrap();
    std::fs::copy(recorded("pn_lossy"), run.join("history.edn")).unwrap();
    // The name of a folder alone does not make it a run.
    let output = check(&[run.to_str().unwrap()], "");
    assert!(
        text(&output.stderr).contains("\nChecking as pn-counter\n"),
        "{output:?}"
    );
    let log = "INFO Command line:\nlein run test -w g-counter --bin node\n";
    std::fs::write(run.join("jepsen.log"), log).unwrap();
    let output = check(&[run.to_str().unwrap()], "");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(
        text(&output.stderr).contains("\nChecking as g-counter\n"),
        "{output:?}"
    );
}

#[test]
fn options_name_the_fields_and_words_of_a_log() {
    let log = r#"{"who": "anna", "did": "PUT", "what": 1, "start": 0, "end": 10}
        {"who": "ben", "did": "GET", "what": 2, "start": 20, "end": 30}"#;
    let output = check(&["-"], log);
    assert_eq!(output.status.code(), Some(255), "{output:?}");
    assert!(
        text(&output.stderr).contains("`--field f=KEY`: the keys are did,"),
        "{output:?}"
    );
    let fields = ["--field", "f=did", "--field", "value=what"];
    let words = ["--word", "write=PUT", "--word", "read=GET"];
    for (initial, code) in [("2", 1), ("1", 1)] {
        let args = [&fields[..], &words, &["--initial-value", initial, "-"]].concat();
        let output = check(&args, log);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
    let output = check(
        &[&fields[..], &words, &["-"]].concat(),
        &log.replace("2,", "1,"),
    );
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

#[test]
fn an_initial_value_explains_the_first_reads() {
    let history = "{:process 0, :type :invoke, :f :read}
        {:process 0, :type :ok, :f :read, :value 0}
        {:process 0, :type :invoke, :f :write, :value 1}";
    let output = check(&["-w", "register", "-"], history);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(
        text(&output.stderr).contains("add `--initial-value '0'`."),
        "{output:?}"
    );
    let output = check(&["-w", "register", "--initial-value", "0", "-"], history);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

/// A person reads some cases, a program all.
#[test]
fn only_json_has_every_case() {
    let mut history = String::new();
    for number in 0..30 {
        let writer = 2 * number;
        let reader = 2 * number + 1;
        history += &format!(
            "{{:process {writer}, :type :invoke, :value [[:append {number} 1]]}}
             {{:process {writer}, :type :fail, :value [[:append {number} 1]]}}
             {{:process {reader}, :type :invoke, :value [[:r {number} nil]]}}
             {{:process {reader}, :type :ok, :value [[:r {number} [1]]]}}"
        );
    }
    let output = check(&["-w", "list-append", "-"], &history);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(
        text(&output.stderr).contains("Left out 22 cases; `--json` prints all.\n"),
        "{output:?}"
    );
    let results = Edn::parse(text(&output.stdout)).unwrap();
    let aborted = |results: &Edn| {
        let anomalies = results.get("workload").unwrap().get("anomalies").unwrap();
        anomalies.get("G1a").unwrap().as_seq().unwrap().len()
    };
    assert_eq!(aborted(&results), 9);
    let output = check(&["-w", "list-append", "--json", "-"], &history);
    assert_eq!(aborted(&Edn::from_json(text(&output.stdout)).unwrap()), 30);
}

/// Runs commands of the pages, on the logs that they show. `tests/it/slow/how_to` runs the filters.
#[test]
fn the_pages_on_logs_show_what_happens() {
    let block = |page: &'static str, language: &str, number: usize| {
        let fence = format!("```{language}\n");
        let rest = page.split(&*fence).nth(number).unwrap();
        rest.split("```").next().unwrap()
    };
    let page = include_str!("../../../../docs/how-to/check-your-log.md");
    let output = check(&["--strict", "-"], block(page, "json", 2));
    // Only a terminal gets the closing sentence.
    assert_eq!(
        text(&output.stderr).to_owned() + "Analysis invalid!\n",
        block(page, "text", 1)
    );

    let page = include_str!("../../../../docs/reference/guesser.md");
    let run = |command: usize, log: usize| {
        let words: Vec<&str> = block(page, "sh", command).split_whitespace().collect();
        let ["glomer", "check", args @ .., _] = words.as_slice() else {
            panic!("{words:?}");
        };
        check(&[args, &["-"]].concat(), block(page, "json", log))
    };
    let output = run(1, 1);
    let refusal = block(page, "text", 1).replace("orders.jsonl", "-");
    assert!(text(&output.stderr).contains(&refusal), "{output:?}");
    assert_eq!(
        [output, run(2, 1), run(3, 2)].map(|output| output.status.code()),
        [255, 0, 1].map(Some)
    );
}
