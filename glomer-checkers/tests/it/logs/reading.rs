//! Tests reading the logs of people's own programs.

use glomer_checkers::history::{History, HistoryError, Reader, Recording};
use glomer_checkers::internal::VerdictExt;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity;

const SECOND: i64 = 1_000_000_000;

fn read(text: &str) -> Result<Recording, HistoryError> {
    Reader::new().read(text)
}

fn validity(object: &str, history: &History) -> Validity {
    let verdict = Object::named(object).unwrap();
    verdict.check(history, &Expected::default()).validity()
}

fn times(history: &History) -> Vec<i64> {
    history.client_ops().map(|op| op.time).collect()
}

/// Asserts the validity of a log of registers, and returns the warnings.
#[track_caller]
fn assert_registers(text: &str, expected: Validity) -> Vec<String> {
    let recording = read(text).unwrap_or_else(|error| panic!("{error}:\n{text}"));
    let found = validity("lin-kv", &recording.history);
    assert_eq!(found, expected, "{text}\n{}", recording.history.to_edn());
    recording.warnings
}

/// Returns an entry in the notation of Jepsen, in JSON.
fn entry(process: &str, kind: &str, f: &str, value: u64, time: &str) -> String {
    format!(
        r#"{{"process": {process}, "type": "{kind}", "f": "{f}", "value": {value}, "time": {time}}}"#
    ) + "\n"
}

/// Returns an operation as two entries.
fn operation(process: &str, f: &str, value: u64, start: &str, end: &str) -> String {
    entry(process, "invoke", f, value, start) + &entry(process, "ok", f, value, end)
}

#[test]
fn the_logs_of_several_clients_can_follow_each_other() {
    let writer = operation("0", "write", 1, "0", "10") + &operation("0", "write", 2, "40", "50");
    for (value, expected) in [(1, Validity::True), (2, Validity::False)] {
        let log = writer.clone() + &operation("1", "read", value, "20", "30");
        let warnings = assert_registers(&log, expected);
        assert!(
            warnings[0].starts_with("the times go back at line 5"),
            "{warnings:?}"
        );
        // The newest entry first, as viewers of logs show it.
        let mut lines: Vec<&str> = log.lines().collect();
        lines.sort_by_key(|line| line.split_once("\"time\": ").unwrap().1.len());
        lines.sort_by_key(|line| {
            let time = line.split_once("\"time\": ").unwrap().1;
            std::cmp::Reverse(time.trim_end_matches('}').parse::<u64>().unwrap())
        });
        assert_registers(&lines.join("\n"), expected);
    }
    // Without times, the order of the file counts.
    let log = writer + &operation("1", "read", 1, "null", "null");
    assert_eq!(assert_registers(&log, Validity::False), [""; 0]);
}

/// Clocks may be coarse, so an operation may overlap one that starts when it ends.
#[test]
fn operations_at_the_same_time_may_overlap() {
    let log = |read: u64, start: &str| {
        operation("0", "write", 1, "0", "10")
            + &operation("0", "write", 2, "10", "20")
            + &operation("0", "write", 3, "20", "20")
            + &operation("1", "read", 1, "5", "10")
            + &operation("1", "read", read, start, "30")
    };
    assert_registers(&log(1, "10"), Validity::True);
    assert_registers(&log(1, "20"), Validity::True);
    assert_registers(&log(1, "21"), Validity::False);
    assert_registers(&log(3, "21"), Validity::True);
}

#[test]
fn times_have_any_unit() {
    let log = |times: [&str; 6]| {
        operation("0", "write", 1, times[0], times[1])
            + &operation("0", "write", 2, times[4], times[5])
            + &operation("1", "read", 1, times[2], times[3])
    };
    for times in [
        ["0", "0.5", "1", "1.5", "2", "3"],
        ["1", "2", "3", "3.5", "4", "5"],
        ["\"1\"", "\"2\"", "\"3\"", "\"3.5\"", "\"4\"", "\"5\""],
        [
            "\"2026-12-24T01:51:44.125Z\"",
            "\"2026-12-24T01:51:44.126Z\"",
            "\"2026-12-24T02:51:44.127+01:00\"",
            "\"2026-12-24T01:51:44.128Z\"",
            "\"2026-12-24T01:51:45Z\"",
            "\"2026-12-24T01:51:46Z\"",
        ],
    ] {
        assert_registers(&log(times), Validity::True);
        let mut later = times;
        later[2..].rotate_left(2);
        assert_registers(&log(later), Validity::False);
    }
    let error = read(&entry("0", "invoke", "read", 1, "\"noon\"")).unwrap_err();
    assert!(
        error.to_string().contains("\"noon\", expected a time"),
        "{error}"
    );
}

#[test]
fn times_are_read_in_their_unit() {
    let start = |text: &str, unit: &str| {
        // The first operation keeps dates from becoming times since the start.
        let log = format!(
            r#"{{"client": 0, "op": "put", "value": 1, "start": 0, "end": null}}
            {{"client": 1, "op": "put", "value": 2, "start": "{text}", "end": null}}"#
        );
        let reader = Reader::new().field(&format!("start=start:{unit}")).unwrap();
        let recording = reader.read(&log).map_err(|error| error.to_string())?;
        Ok::<i64, String>(times(&recording.history)[1])
    };
    let date = 1_798_077_104_125_000_000;
    for (text, unit, time) in [
        ("2026-12-24T01:51:44.125Z", "ns", date),
        ("2026-12-24 02:51:44,125+01:00", "ns", date),
        ("2026-12-23T20:51:44.125-0500", "ns", date),
        ("2026/12/24 1:51:44.125", "ns", date),
        ("2026-12-24 01:51:44.1250000001 UTC", "ns", date),
        ("2026-12-24 02:51:44.125 +0100 CET m=+0.01", "ns", date),
        ("1798077104.125", "s", date),
        ("1798077104125", "ms", date),
        ("1798077104125000", "us", date),
        ("1798077104125000000", "ns", date),
        ("1970-01-01T00:00:01Z", "ns", SECOND),
        ("2000-03-01T00:00Z", "ns", 951_868_800 * SECOND),
        ("2000-03-01 00:00", "ns", 951_868_800 * SECOND),
        ("17", "ns", 17),
        ("1.5", "s", 1_500_000_000),
        ("1,50", "s", 1_500_000_000),
    ] {
        assert_eq!(start(text, unit), Ok(time), "{text}");
    }
    for text in [
        "yesterday",
        "2026-13-01T00:00Z",
        "2026-02-30T00:00Z",
        "12:30",
        "2026-12-24T01:51:44 CET",
    ] {
        let error = start(text, "ns").unwrap_err();
        assert!(error.contains("which is not a time"), "{error}");
    }
}

#[test]
fn a_fraction_shows_that_earlier_times_were_seconds() {
    let starts = |texts: &[&str]| {
        let entries = texts.iter().zip(["0", "1", "2"]);
        let log: String = entries
            .map(|(time, process)| entry(process, "invoke", "write", 1, time))
            .collect();
        times(&read(&log).unwrap().history)
    };
    assert_eq!(starts(&["1"]), [1]);
    assert_eq!(starts(&["1", "1.5"]), [SECOND, 1_500_000_000]);
    assert_eq!(
        starts(&["1", "1.5", "2"]),
        [SECOND, 1_500_000_000, 2 * SECOND]
    );
}

#[test]
fn a_process_may_have_a_name() {
    let log = |last| {
        operation("\"c1\"", "write", 1, "0", "10")
            + &operation("\"c2\"", "write", 2, "20", "30")
            + &operation("\"c2\"", "read", last, "40", "50")
    };
    assert_registers(&log(2), Validity::True);
    assert_registers(&log(1), Validity::False);
    let mixed = log(2) + &operation("0", "read", 2, "60", "70");
    assert_registers(&mixed, Validity::True);
}

/// Ten lines of somebody's log: whole operations, with dates and names.
const WHOLE: &str = r#"
{"client": "anna", "op": "put", "key": "x", "value": 1, "start": 1798077104.000, "end": 1798077104.010, "ok": true}
{"client": "ben", "op": "get", "key": "x", "result": 1, "start": 1798077104.020, "end": 1798077104.030}
{"client": "ben", "op": "put", "key": "x", "value": 2, "start": 1798077104.040, "end": null, "error": "timeout"}
{"client": "anna", "op": "get", "key": "x", "result": READ, "start": 1798077104.050, "end": 1798077104.060}
"#;

#[test]
fn an_entry_may_be_a_whole_operation() {
    for (read, expected) in [
        ("1", Validity::True),
        ("2", Validity::True),
        ("3", Validity::False),
        ("null", Validity::False),
    ] {
        let lines = WHOLE.replace("READ", read);
        assert_registers(&lines, expected);
        let array = format!("[{}]", lines.trim().replace("}\n", "},\n"));
        assert_registers(&array, expected);
        assert_registers(&format!(r#"{{"version": 1, "events": {array}}}"#), expected);
        // The result of a read may be in the same field as the argument of a write.
        assert_registers(&lines.replace("result", "value"), expected);
    }
    let history = read(&WHOLE.replace("READ", "1")).unwrap().history;
    let times: Vec<i64> = history.0.iter().map(|op| op.time / 1_000_000).collect();
    assert_eq!(times, [0, 10, 20, 30, 40, 50, 60]);
}

/// The operations of Porcupine, as Go writes them.
#[test]
fn a_log_may_have_the_request_in_a_map() {
    let log = |read: &str| {
        format!(
            r#"[{{"ClientId": 0, "Input": {{"op": 1, "key": "a", "value": "x"}}, "Call": 0,
                "Output": {{"value": ""}}, "Return": 10}},
               {{"ClientId": 1, "Input": {{"op": 0, "key": "a", "value": ""}}, "Call": 5,
                "Output": {{"value": "{read}"}}, "Return": 15}},
               {{"ClientId": 1, "Input": {{"op": 2, "key": "a", "value": "y"}}, "Call": 20,
                "Output": {{"value": ""}}, "Return": 30}},
               {{"ClientId": 0, "Input": {{"op": 0, "key": "a", "value": ""}}, "Call": 31,
                "Output": {{"value": "xy"}}, "Return": 40}}]"#
        )
    };
    let error = read(&log("x")).unwrap_err().to_string();
    assert!(error.contains("has no :f"), "{error}");
    assert!(error.contains("Input.op"), "{error}");
    let reader = Reader::new().word("get=0").unwrap();
    let reader = reader.word("put=1").unwrap().word("append=2").unwrap();
    for (value, expected) in [
        ("", Validity::True),
        ("x", Validity::True),
        ("xy", Validity::False),
    ] {
        let history = reader.read(&log(value)).unwrap().history;
        assert_eq!(validity("lin-kv", &history), expected, "{value}");
    }
}

#[test]
fn starts_and_ends_may_have_other_names() {
    let log = |read: &str| {
        format!(
            r#"{{"ts": "2026-12-24T01:51:44.000Z", "worker": 1, "event": "call", "op": "PUT", "val": 1}}
               {{"ts": "2026-12-24T01:51:44.100Z", "worker": 1, "event": "return"}}
               {{"ts": "2026-12-24T01:51:44.200Z", "worker": 2, "event": "call", "op": "GET"}}
               {{"ts": "2026-12-24T01:51:44.300Z", "worker": 2, "event": "return", "val": {read}}}"#
        )
    };
    assert_registers(&log("1"), Validity::True);
    assert_registers(&log("2"), Validity::False);
    // Only histories of Knossos have null for an unknown value.
    assert_registers(&log("null"), Validity::False);
}

#[test]
fn a_client_may_send_several_requests_at_once() {
    let log = |id: &str, read: u64| {
        format!(
            r#"{{"client": "c", "{id}": "a", "type": "invoke", "op": "write", "value": 1}}
               {{"client": "c", "{id}": "b", "type": "invoke", "op": "read"}}
               {{"client": "c", "{id}": "a", "type": "ok", "op": "write", "value": 1}}
               {{"client": "c", "{id}": "c", "type": "invoke", "op": "write", "value": 2}}
               {{"client": "c", "{id}": "b", "type": "ok", "op": "read", "value": {read}}}
               {{"client": "c", "{id}": "c", "type": "ok", "op": "write", "value": 2}}"#
        )
    };
    assert_registers(&log("id", 1), Validity::True);
    assert_registers(&log("id", 2), Validity::True);
    assert_registers(&log("request_id", 3), Validity::False);
    let error = read(&log("token", 1)).unwrap_err().to_string();
    assert!(
        error.contains("client c still has an operation in flight"),
        "{error}"
    );
    assert!(error.contains("`--field id=KEY`"), "{error}");
    let reader = Reader::new().field("id=token").unwrap();
    let history = reader.read(&log("token", 3)).unwrap().history;
    assert_eq!(validity("lin-kv", &history), Validity::False);
    // The same in the notation of Jepsen.
    let log = log("id", 3)
        .replace(r#""client": "c""#, r#""process": 7"#)
        .replace("op", "f");
    assert_registers(&log, Validity::False);
    assert_registers(&log.replace('3', "2"), Validity::True);
}

/// The owner of a lock is the client, even if its requests overlap.
#[test]
fn a_client_with_several_requests_owns_its_locks() {
    let log = |client: &str| {
        format!(
            r#"[{{"client": "a", "op": "acquire", "start": 0, "end": 10}},
                {{"client": "a", "op": "acquire", "start": 5, "end": 30}},
                {{"client": "{client}", "op": "release", "start": 12, "end": 20}},
                {{"client": "{client}", "op": "release", "start": 40, "end": 50}}]"#
        )
    };
    let history = |client| read(&log(client)).unwrap().history;
    assert_eq!(validity("mutex", &history("a")), Validity::True);
    assert_eq!(validity("mutex", &history("b")), Validity::False);
}

#[test]
fn errors_name_the_keys_that_the_log_has() {
    let log = r#"{"who": 1, "did": "read", "got": 3}"#;
    let error = read(log).unwrap_err().to_string();
    assert!(
        error.contains("`--field f=KEY`: the keys are did, got, who"),
        "{error}"
    );
    let reader = || Reader::new().field("f=did").unwrap();
    let error = reader().read(log).unwrap_err().to_string();
    assert!(
        error.contains("`--field start=KEY --field end=KEY`"),
        "{error}"
    );
    for (mapping, message) in [
        ("f", "is not NAME=KEY"),
        (
            "g=did",
            "unknown field `g`, expected one of: type, f, process",
        ),
    ] {
        let error = Reader::new().field(mapping).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn transactions_need_no_starts() {
    let history = |last: &str| -> History {
        format!(
            "{{:process 0, :type :ok, :value [[:append 5 10] [:r 6 {last}]]}}
             {{:process 1, :type :ok, :value [[:append 5 11] [:append 6 20]]}}
             {{:process 2, :type :ok, :value [[:r 5 [10 11]] [:r 6 [20]]]}}"
        )
        .parse()
        .unwrap()
    };
    let check = |history: &History, model: &str| {
        let mut expected = Expected::default();
        expected.consistency_models = vec![model.parse().unwrap()];
        Object::named("list-append")
            .unwrap()
            .check(history, &expected)
    };
    let wrong = check(&history("[20]"), "serializable");
    assert_eq!(wrong.validity(), Validity::False);
    assert!(
        wrong.get("anomalies").unwrap().get("G1c").is_some(),
        "{wrong:?}"
    );
    assert_eq!(
        check(&history("[20]"), "strict-serializable").validity(),
        Validity::False
    );
    let right = history("[]");
    assert_eq!(check(&right, "serializable").validity(), Validity::True);
    assert_eq!(
        check(&right, "strong-session-PL-2").validity(),
        Validity::True
    );
    for model in ["strict-serializable", "linearizable", "strong-PL-1"] {
        let verdict = check(&right, model);
        assert_eq!(
            verdict.validity(),
            Validity::Unknown,
            "{model}: {verdict:?}"
        );
        assert!(
            verdict
                .error()
                .unwrap()
                .contains("--consistency-models serializable")
        );
    }
}

#[test]
fn a_log_may_be_a_table() {
    let table = "\
client,op,key,value,start,end
anna,write,x,1,0,10
ben,write,x,2,20,30
anna,read,x,READ,40,50
";
    let variants = |table: &str| {
        let semicolons = table.replace(',', ";");
        vec![
            table.to_owned(),
            table.replace('\n', "\r\n"),
            semicolons.clone(),
            table.replace(',', "\t"),
            format!("Export of 24 December;;;;;\n;;;;;\n{semicolons};;;;;\n"),
            semicolons.replace("50", "50,5"),
            format!("sep=;\n{semicolons}"),
            table
                .replace("anna", "\"Anna, \"\"A\"\"\"")
                .replace("start", "\"Start\""),
        ]
    };
    for (read, expected) in [("2", Validity::True), ("1", Validity::False)] {
        for table in variants(&table.replace("READ", read)) {
            assert_registers(&table, expected);
        }
    }
    let jepsen =
        "process,type,f,value\n0,invoke,write,1\n0,ok,write,1\n1,invoke,read,\n1,ok,read,2\n";
    assert_registers(jepsen, Validity::False);
    for (read, expected) in [
        ("2E+00", Validity::True),
        ("2.00e+00", Validity::True),
        ("1.0E+00", Validity::False),
    ] {
        assert_registers(
            &table.replace("READ", read).replace(",50", ",1.00E+02"),
            expected,
        );
    }
    assert!(read(&table.replace("READ", "2").replace(",50", ",1.0E+02")).is_err());
    let small =
        "process,f,key,value,result,start,end\n0,write,k,0.015,,1,2\n0,read,k,,1.50E-02,3,4\n";
    assert_registers(small, Validity::True);
    let rounded = table.replace("READ", "2").replace(",50", ",1.79808E+12");
    let error = read(&rounded).unwrap_err().to_string();
    assert!(
        error.starts_with("line 4, column end: a spreadsheet rounded"),
        "{error}"
    );
}

/// People copy logs from chats and documents.
#[test]
fn a_log_may_have_a_frame() {
    for (read, expected) in [("2", Validity::False), ("1", Validity::True)] {
        let log = operation("0", "write", 1, "0", "10") + &operation("1", "read", 1, "20", "30");
        let log = log.replace(
            "\"value\": 1, \"time\": 30",
            &format!("\"value\": {read}, \"time\": 30"),
        );
        assert_registers(&format!("# exported today\n\n{log}"), expected);
        assert_registers(&format!("// exported today\n{log}"), expected);
        assert_registers(&format!("```json\n{log}```\n"), expected);
    }
}

/// Returns a table of a write and a later read, with these four times.
fn sheet([start, end, later_start, later_end]: [&str; 4]) -> String {
    format!(
        "client;op;key;value;status;start;end\n\
         b;read;x;1;ok;{later_start};{later_end}\n\
         a;write;x;1;ok;{start};{end}\n"
    )
}

#[test]
fn dates_are_read_in_the_order_that_their_column_shows() {
    let times_of = |cells| times(&read(&sheet(cells)).unwrap().history);
    let expected = times_of([
        "2026-03-31 23:59:00",
        "2026-03-31 23:59:58",
        "2026-04-01 00:00:03",
        "2026-04-01 12:01:00",
    ]);
    for cells in [
        "3/31/2026 23:59;3/31/2026 23:59:58;4/1/2026 0:00:03;4/1/2026 12:01",
        "31/03/2026 23:59;31/03/2026 23:59:58;01/04/2026 00:00:03;01/04/2026 12:01",
        "31.03.2026 23:59;31.03.2026 23:59:58,0;01.04.2026 00:00:03;01.04.2026 12:01",
        "31-3-2026 23:59;31-3-2026 23:59:58;2026-04-01 00:00:03;1-4-2026 12:01",
        "3/31/26 11:59 PM;3/31/26 11:59:58 PM;4/1/26 12:00:03 AM;4/1/26 12:01 PM",
        "3/31/2026, 11:59 pm;3/31/2026, 11:59:58\u{202f}PM;4/1/2026, 12:00:03 AM;4/1/2026, 12:01 PM",
    ] {
        let cells: Vec<&str> = cells.split(';').collect();
        assert_eq!(
            times_of(cells[..].try_into().unwrap()),
            expected,
            "{cells:?}"
        );
    }
    // Both orders agree.
    let cells = [
        "4/4/2026 1:00",
        "4/4/2026 1:01",
        "4/4/2026 1:02",
        "4/4/2026 1:03",
    ];
    assert_registers(&sheet(cells), Validity::True);
}

#[test]
fn a_log_of_one_day_needs_no_order_of_day_and_month() {
    for day in ["5/6/2026", "05.06.26", "14.03.26"] {
        let cells = [0, 1, 2, 3].map(|second| format!("{day} 8:00:0{second}"));
        let log = sheet(cells.each_ref().map(String::as_str));
        assert_eq!(
            times(&read(&log).unwrap().history),
            [0, 1, 2, 3].map(|second| second * SECOND)
        );
    }
    // Beside another day, the reading matters.
    let day = "5/6/2026 8:00";
    for other in ["2026-05-20 8:00", "20/5/2026 8:00", "5/7/2026 8:00"] {
        assert!(read(&sheet([day, other, day, other])).is_err(), "{other}");
    }
    let other = "2026-05-20 8:00";
    assert!(read(&sheet([day, day, other, other])).is_err());
}

#[test]
fn an_offset_after_the_name_of_a_zone_counts() {
    let log = |zone: &str| {
        let midnight = "2026-05-20 00:00:00";
        let noon = format!("2026-05-20 12:00:00 {zone}");
        read(&sheet([midnight, midnight, &noon, &noon]))
    };
    for (zone, minutes) in [
        ("GMT", 0),
        ("UTC (Coordinated Universal Time)", 0),
        ("+0000 UTC m=+0.5", 0),
        ("GMT +2", 120),
        ("GMT+2", 120),
        ("UTC + 02:00", 120),
        ("GMT+0200 (CEST)", 120),
        ("+0200 CEST", 120),
        ("UTC -3:30", -210),
        ("UTC\u{2212}11", -660),
    ] {
        let history = log(zone).unwrap().history;
        assert_eq!(times(&history)[3], (720 - minutes) * 60 * SECOND, "{zone}");
    }
    for zone in [
        "GMT 2",
        "GMT +",
        "GMT (+2)",
        "GMT +5.5",
        "GMT Daylight Time",
        "CEST",
    ] {
        assert!(log(zone).is_err(), "{zone}");
    }
}

#[test]
fn a_column_of_unreadable_times_is_named_with_a_form_that_works() {
    let ambiguous = "the dates in `start`";
    for (first, second, cause) in [
        ("3/4/2026 10:00", "3/5/2026 10:00", ambiguous),
        ("3/14/2026 10:00", "15/3/2026 10:00", ambiguous),
        ("14/3/26 10:00", "15/3/26 10:00", ambiguous),
        (
            "Mar 14 10:00",
            "Mar 14 10:01",
            "`start` has \"Mar 14 10:01\"",
        ),
    ] {
        let log = sheet([first, first, second, second]);
        let named = Reader::new().field("start=start").unwrap();
        for reader in [Reader::new(), named.field("end=end").unwrap()] {
            let error = reader.read(&log).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
            assert!(error.contains("yyyy-mm-dd hh:mm:ss.000"), "{error}");
            assert!(!error.contains("jq -c"), "jq cannot read a table: {error}");
        }
    }
}

#[test]
fn the_dates_with_one_separator_do_not_decide_those_with_another() {
    let log = |slashed| {
        sheet([
            "14.03.2026 1:00",
            "14.03.2026 1:01",
            slashed,
            "02.05.2026 1:00",
        ])
    };
    assert!(read(&log("4/1/2026 1:00")).is_err());
    assert_registers(&log("4/13/2026 1:00"), Validity::True);
}

#[test]
fn other_times_come_before_the_dates_of_a_spreadsheet() {
    let log = "client,op,value,start_ms,took_ms,end\n\
               a,write,1,0,5,3/14/2026 10:00\n\
               b,read,1,10,4,3/14/2026 10:00\n";
    let expected = [0, 5, 10, 14].map(|ms| ms * SECOND / 1000);
    assert_eq!(times(&read(log).unwrap().history), expected);
}

#[test]
fn dates_order_separate_starts_and_ends() {
    let log = |day: u8| {
        format!(
            "client,type,f,value,time\n\
             b,invoke,read,,3/{day}/2026 10:03\nb,ok,read,1,3/{day}/2026 10:04\n\
             a,invoke,write,1,3/{day}/2026 10:01\na,ok,write,1,3/{day}/2026 10:02\n"
        )
    };
    assert_registers(&log(14), Validity::True);
    assert_registers(&log(4), Validity::True);
    let two_days = log(4).replace("3/4/2026 10:04", "3/5/2026 10:04");
    let warnings = read(&two_days).unwrap().warnings;
    assert!(
        warnings.concat().contains("the dates in `time`"),
        "{warnings:?}"
    );

    let jepsens = log(14).replace("client", "process");
    let error = read(&jepsens).unwrap_err().to_string();
    assert!(error.contains("`--field time=time`"), "{error}");
    let recording = Reader::new().field("time=time").unwrap().read(&jepsens);
    assert_eq!(
        validity("lin-kv", &recording.unwrap().history),
        Validity::True
    );
}

#[test]
fn a_stale_read_is_found_behind_more_orders_than_the_search_can_try() {
    let mut rows = vec!["process,f,key,value,result,start,end".to_owned()];
    // Forty writes overlap, and forty reads see them in some order.
    for value in 100..140 {
        rows.push(format!("{value},write,k,{value},,{value},1000"));
        rows.push(format!("{},read,k,,{value},{value},1000", value + 100));
    }
    rows.extend(
        [
            "0,write,k,1,,2000,2001",
            "0,write,k,2,,2002,2003",
            "0,read,k,,1,2004,2005",
        ]
        .map(str::to_owned),
    );
    assert_registers(&rows.join("\n"), Validity::False);
}
