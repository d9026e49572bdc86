//! Builds the `Test` of a printed line of Rust, since a compiler would take seconds for each line.

use glomer_test::Test;

use crate::laws::child::new_test;

/// Returns the test that a line builds, with a few variants.
///
/// # Panics
/// If the line has another form.
pub(crate) fn parse(line: &str) -> Test {
    let calls = line.strip_prefix("Test::new(workloads::").expect(line);
    let calls = calls.strip_suffix("\").run::<State>().assert_valid();");
    let (workload, file) = calls
        .and_then(|calls| calls.split_once(").regression(\""))
        .expect(line);
    let test = new_test(match workload.trim_end_matches("::default()") {
        "Broadcast" => "broadcast",
        "GCounter" => "g-counter",
        "GSet" => "g-set",
        "Kafka" => "kafka",
        "LinKv" => "lin-kv",
        "TxnListAppend" => "txn-list-append",
        other => panic!("unknown workload {other} in {line}"),
    });
    test.regression(file).seeds(0..4)
}
