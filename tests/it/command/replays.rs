//! Replays whose settings differ from those of the recorded run.

use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use crate::GLOMER;

/// Replays a broadcast under a fault that was recorded without latency, and returns the output.
fn replay(fault: &Value, options: &str) -> String {
    let schedule = json!({
        "version": 7, "workload": "broadcast", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 2, "time-limit": 3.0,
        "arguments": ["test", "--clock", "virtual"],
        "operations": [{"thread": 0, "at": 0.5, "f": "broadcast", "value": "1"}],
        "faults": [fault],
    });
    let sandbox = Sandbox::new(GLOMER);
    sandbox.write("s.json", schedule.to_string());
    let node = env!("CARGO_BIN_EXE_broadcast-node");
    let words = ["test", "--schedule", "s.json", "--bin", node].into_iter();
    let (code, text) = sandbox.glomer(&Vec::from_iter(words.chain(options.split_whitespace())));
    assert_eq!(code, Some(0), "{text}");
    text
}

#[test]
fn a_warning_says_when_a_recorded_fault_slows_nothing() {
    let latency =
        json!({"latency": {"shape": "constant", "mean": {"secs": 0, "nanos": 100_000_000}}});
    let slow =
        json!({"fault": "slow", "value": "nil", "begin": 0.0, "end": 1.0, "effects": [latency]});
    assert!(replay(&slow, "--latency 300").contains("slows no message"));
    assert!(!replay(&slow, "--latency 5").contains("slows no message"));
}

#[test]
fn a_replay_in_the_recorded_virtual_time_gets_no_warning_about_real_time() {
    let value = "#glomer/crash {:after-steps 1}";
    let kill = json!({"fault": "kill", "value": value, "begin": 0.0, "end": 1.0, "effects": [{"kill": "n1"}]});
    let text = replay(&kill, "");
    assert!(!text.contains("real time"), "{text}");
}
