//! The work that shrinking takes.

use std::fs;

use glomer_test_machine::with_clock_protocol;
use glomer_tests::sandbox::Sandbox;

/// Forgets each transaction when it ends, and adds a byte to a file.
const STORES_NOTHING: &str = r#"
counter = open(__file__ + ".count", "ab", buffering=0)
for line in sys.stdin:
    request, written = json.loads(line), {}
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if "txn" in body:
        counter.write(b".")
        reply["txn"] = body["txn"]
        for op in reply["txn"]:
            op[2] = written[op[1]] = op[2] if op[0] == "w" else written.get(op[1])
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn a_failure_that_the_probes_alone_show_needs_no_replay_of_the_whole_run() {
    let transactions = |option: &str, part: &str| {
        let sandbox = Sandbox::new();
        let node = sandbox.script(&with_clock_protocol(STORES_NOTHING));
        let test = "test -w txn-rw-register --bin node.py --node-count 1 --concurrency 2 --time-limit 5 --rate 200 \
                    --consistency-models read-uncommitted --require-progress --clock virtual --seed 1";
        let (code, text) = sandbox.glomer(&Vec::from_iter(test.split(' ').chain([option])));
        assert!(code == Some(1) && text.contains(part), "{text}");
        fs::read(node.with_extension("py.count")).unwrap().len()
    };
    let whole = transactions("--no-shrink", "still missing a write");
    let shrinking = transactions("--shrink-limit=30", " → 0 operations") - whole;
    assert!(
        shrinking < 500,
        "{shrinking} transactions, for a run of about 1,000"
    );
}
