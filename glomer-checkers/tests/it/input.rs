//! Tests reading the files of users.

use std::fs;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, OpType, Process};
use glomer_checkers::input::{decode, read};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity;

const PLAIN: &str = "{:index 0, :process 0, :type :invoke, :f :generate, :value nil}
{:index 1, :process 0, :type :ok, :f :generate, :value \"é\"}
";

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(unit).collect()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn encodings_and_gzip_are_detected() {
    let plain: History = PLAIN.parse().unwrap();
    let with_mark = format!("\u{feff}{PLAIN}");
    for (how, bytes) in [
        ("a byte-order mark", with_mark.clone().into_bytes()),
        ("UTF-16LE with a mark", utf16(&with_mark, u16::to_le_bytes)),
        ("UTF-16BE with a mark", utf16(&with_mark, u16::to_be_bytes)),
        ("lines of Windows", PLAIN.replace('\n', "\r\n").into_bytes()),
        (
            "lines of old Macs",
            format!("; a comment\n{PLAIN}")
                .replace('\n', "\r")
                .into_bytes(),
        ),
        ("gzip", gzip(PLAIN.as_bytes())),
        ("gzip of UTF-16", gzip(&utf16(&with_mark, u16::to_le_bytes))),
    ] {
        let text = decode(bytes).unwrap_or_else(|error| panic!("{how}: {error}"));
        assert_eq!(text.parse::<History>().as_ref(), Ok(&plain), "{how}");
    }
}

#[test]
fn unreadable_files_are_errors_with_a_solution() {
    for (bytes, message) in [
        (
            b"PK\x03\x04\x14\0".as_slice(),
            "line 1 is not text in UTF-8",
        ),
        (
            &utf16("{:f :read}", u16::to_le_bytes),
            "line 1 is not text in UTF-8",
        ),
        (b"\xff\xfe{\0:", "line 1 is not text in UTF-8"),
        (
            b"{:f :read}\n{:error \"caf\xe9\"}",
            "line 2 is not text in UTF-8",
        ),
        (b"\x1f\x8b\x08damaged", "damaged gzip file"),
    ] {
        let error = decode(bytes.to_vec()).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn a_history_can_be_opened_by_its_folder() {
    let store = tempfile::tempdir().unwrap();
    let run = store.path().join("latest");
    fs::create_dir(&run).unwrap();
    let error = History::open(store.path()).unwrap_err().to_string();
    assert!(error.contains("has no history.edn"), "{error}");
    fs::write(run.join("history.edn.gz"), gzip(PLAIN.as_bytes())).unwrap();
    for folder in [store.path(), &run] {
        assert_eq!(History::open(folder).unwrap(), PLAIN.parse().unwrap());
    }
    assert_eq!(read(&run.join("history.edn.gz")).unwrap(), PLAIN);
    fs::write(run.join("history.edn"), "{:type :invoke").unwrap();
    let error = History::open(store.path()).unwrap_err().to_string();
    assert!(error.ends_with("latest/history.edn: line 1, column 1: never closed with `}`"));
}

#[test]
fn printed_clojure_objects_are_read() {
    for (text, same) in [
        ("0x5e3a", "24122"),
        ("-0XFF", "-255"),
        ("0xFFFFFFFFFFFFFFFFFF", "4722366482869645213695N"),
        ("2r101", "5"),
        ("36rZZ", "1295"),
        ("017", "15"),
        ("0", "0"),
        ("007N", "7"),
        ("4/2", "2"),
        ("-3/2", "-1.5"),
        ("1.", "1.0"),
        (
            r##"#object[demo.Status 0x10 "UNAVAILABLE"]"##,
            r##"#object[demo.Status 16 "UNAVAILABLE"]"##,
        ),
        (
            "#<ConnectException java.net.ConnectException: Connection <refused>>",
            r##"#object "ConnectException java.net.ConnectException: Connection <refused>""##,
        ),
        (r##"#"a\d+\"" "##, r#""a\\d+\\\"""#),
        ("#'user/run", "user/run"),
        ("^{:line 1} [1 ^:private x]", "[1 x]"),
        (
            "#:jepsen{:op 1, :other/f 2, 3 4}",
            "{:jepsen/op 1, :other/f 2, 3 4}",
        ),
        ("[#_ #_ 1 2 3]", "[3]"),
        ("#a #b 1", "#a #b 1"),
    ] {
        let value = Edn::parse(text).unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(value.to_string(), same, "{text}");
    }
    for text in ["08", "0x", "1r0", "37r1", "1/0", "1/", "2r12"] {
        assert!(Edn::parse(text).is_err(), "{text}");
    }
}

/// Exceptions contain their causes, nested in each other.
#[test]
fn a_history_may_be_nested_deeply() {
    let deep = |levels| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
    let history = |levels| {
        format!(
            "{{:type :info, :process :nemesis, :f :kill, :error {}}}",
            deep(levels)
        )
    };
    assert!(history(900).parse::<History>().is_ok());
    let error = history(1_001).parse::<History>().unwrap_err().to_string();
    assert!(error.contains("nested deeper than 1000 levels"), "{error}");
}

#[test]
fn a_transaction_needs_no_function() {
    let history: History = "{:index 2 :type :invoke, :value [[:append 255 8] [:r 253 nil]]}
        {:index 3 :type :ok, :value [[:append 255 8] [:r 253 [1 3 4]]]}"
        .parse()
        .unwrap();
    let functions: Vec<&str> = history.0.iter().map(|op| op.f.as_str()).collect();
    assert_eq!(functions, ["txn", "txn"]);
    assert_eq!(history.pairs().len(), 1);
    let error = "{:type :invoke, :process 0, :value 7}".parse::<History>();
    assert!(error.unwrap_err().to_string().contains("has no :f"));
}

#[test]
fn operations_without_processes_are_paired_by_function_and_value() {
    let history: History = "{:type :invoke, :f :read, :value nil}
        {:type :invoke, :f :write, :value 1}
        {:type :ok, :f :write, :value 1}
        {:type :ok, :f :read, :value 1}"
        .parse()
        .unwrap();
    let pairs = history.pairs();
    let ends: Vec<usize> = pairs.iter().map(|(_, end)| end.unwrap().index).collect();
    assert_eq!(ends, [3, 2]);
    let ambiguous =
        "{:type :invoke, :f :read} {:type :invoke, :f :read} {:type :ok, :f :read, :value 1}";
    let error = ambiguous.parse::<History>().unwrap_err().to_string();
    assert!(
        error.contains("add a :process to each operation"),
        "{error}"
    );
    let mixed = "{:type :invoke, :f :read, :process 1} {:type :ok, :f :read, :value 1}";
    let error = mixed.parse::<History>().unwrap_err().to_string();
    assert!(error.contains("has no :process"), "{error}");
}

/// Some tools keep the colon when they convert keywords to JSON.
#[test]
fn json_may_keep_the_colons_of_keywords() {
    let history: History = r#"[{":type": ":invoke", ":process": ":nemesis", ":f": ":kill"}]"#
        .parse()
        .unwrap();
    assert_eq!(history.0[0].process, Process::Nemesis);
    assert_eq!(history.0[0].f, "kill");
}

#[test]
fn operations_are_read_from_logs_of_jepsen() {
    let log = "INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 0\t:invoke\t:read\tnil
2024-05-01 10:00:00,000{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:cas\t[2 3]
INFO  jepsen.util - 0\t:ok\t:read\t7
INFO  jepsen.util - 1\t:info\t:cas\t[2 3]\t:timed-out
INFO  jepsen.util - :nemesis\t:info\t:start\tCut off {:n1 #{:n2}";
    let history: History = log.parse().unwrap();
    let kinds: Vec<OpType> = history.0.iter().map(|op| op.kind).collect();
    use OpType::{Info, Invoke, Ok};
    assert_eq!(kinds, [Invoke, Invoke, Ok, Info, Info]);
    assert_eq!(history.0[2].value, Edn::Int(7));
    assert_eq!(history.0[3].error, Some(Edn::kw("timed-out")));
    // Copied terminal output has spaces instead of tabs.
    let copied = "INFO  jepsen.util - 1   :invoke :cas    [1 2]";
    assert_eq!(
        copied.parse::<History>().unwrap().0[0].value,
        Edn::vector([1, 2])
    );
    // The lines of history.txt have no prefix.
    let text = "0\t:invoke\t:write\t4\n0\t:ok\t:write\t4\n";
    assert_eq!(text.parse::<History>().unwrap().0.len(), 2);
}

#[test]
fn numbers_can_be_floats_or_text() {
    let text = r#"{"index": 0.0, "time": null, "process": "3", "type": "invoke", "f": "read"}
        {"index": "1", "time": 7.0, "process": 3.0, "type": "ok", "f": "read", "value": 1.0}"#;
    let history: History = text.parse().unwrap();
    assert_eq!(history.0[0].process, Process::Client(3));
    assert_eq!((history.0[1].index, history.0[1].time), (1, 7));
    // The value does not change.
    assert_eq!(history.0[1].value, Edn::Float(1.0));
}

/// Returns an operation in the format of etcd's robustness tests.
fn etcd(client: u64, input: &str, (call, end): (u64, u64), output: &str) -> String {
    format!(
        r#"{{"ClientId":{client},"Input":{{{input}}},"Call":{call},"Output":{{{output}}},"Return":{end}}}"#
    )
}

#[test]
fn histories_of_etcds_robustness_tests_are_checked_as_registers() {
    let put = |value: &str, lease| {
        format!(
            r#""Type":"txn","Txn":{{"Conditions":null,"OperationsOnSuccess":[{{"Type":"put-operation",
            "Put":{{"Key":"a","Value":{{"Value":"{value}","Hash":0}},"LeaseID":{lease}}}}}]}}"#
        )
        .replace('\n', "")
    };
    let done = r#""Txn":{"Failure":false,"Results":[{"KVs":null,"Deleted":0}]},"Error":"""#;
    let get = r#""Type":"range","Range":{"Start":"a","End":"","Limit":0,"Revision":0}"#;
    let got = |value: &str| match value {
        "" => r#""Range":{"KVs":[],"Count":0},"Error":"""#.to_owned(),
        _ => format!(
            r#""Range":{{"KVs":[{{"Key":"a","Value":{{"Value":"{value}","Hash":0}}}}]}},"Error":"""#
        ),
    };
    let revoke = r#""Type":"leaseRevoke","LeaseRevoke":{"LeaseID":5}"#;
    let check = |operations: &[String]| {
        let dir = tempfile::tempdir().unwrap();
        for (client, operation) in operations.iter().enumerate() {
            let client = dir.path().join(format!("client-{client}"));
            fs::create_dir(&client).unwrap();
            fs::write(client.join("operations.json"), format!("{operation}\n")).unwrap();
        }
        let history = History::open(dir.path()).unwrap();
        let registers = Object::named("lin-kv").unwrap();
        registers.check(&history, &Expected::default()).validity()
    };
    let first = etcd(1, &put("1", 0), (10, 20), done);
    let leased = etcd(1, &put("1", 5), (10, 20), done);
    let unknown = etcd(2, &put("2", 0), (10, 20), r#""Error":"timed out""#);
    let revoked = etcd(2, revoke, (30, 40), r#""LeaseRevoke":{},"Error":"""#);
    let read = |value: &str, at| etcd(3, get, (at, at + 5), &got(value));
    for (operations, validity) in [
        (vec![read("", 5), first.clone()], Validity::True),
        (vec![first.clone(), read("1", 50)], Validity::True),
        (vec![first.clone(), read("2", 50)], Validity::False),
        (vec![first.clone(), read("", 50)], Validity::False),
        (vec![first.clone(), unknown, read("2", 50)], Validity::True),
        (vec![first, revoked.clone(), read("", 50)], Validity::False),
        (vec![leased, revoked, read("", 50)], Validity::True),
    ] {
        assert_eq!(check(&operations), validity, "{operations:#?}");
    }
}
