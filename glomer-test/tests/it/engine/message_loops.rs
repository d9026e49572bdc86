//! In real time, only the timing tells a looping message from one that a timer sends.

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::plan::Plan;
use glomer_test::workloads::Echo;
use serde_json::json;

use super::{echo, ok, plan, run};

/// Returns the warnings about two nodes that begin to send each other `ping`. They send the next one this long after
/// they get a message of the type `trigger`, and not at all after `last` pings.
fn warnings(trigger: &str, after: u64, last: u64) -> Vec<String> {
    let plan = Plan {
        latency: Latency::constant(ms(1)),
        time_limit: secs(8),
        ..plan(Echo, 2)
    };
    let timer = || (String::new(), json!({"type": "timer", "after": after}));
    let mut pings = 0;
    let ran = run(plan, &mut |node, src, body| {
        let kind = body["type"].as_str().unwrap();
        let mut out = match kind {
            "timer" if pings < last => {
                pings += 1;
                let ping = json!({"type": "ping", "msg_id": pings});
                vec![(format!("n{}", 1 - node), ping)]
            }
            "timer" | "ping_ok" => Vec::new(),
            "ping" => vec![ok(src, body, json!({}))],
            _ => echo(node, src, body),
        };
        out.extend((kind == trigger || kind == "init" && node == 0).then(timer));
        out
    });
    assert!(pings > 100);
    let mut warnings = ran.warnings;
    warnings.retain(|warning| warning.contains("message loop"));
    warnings
}

#[test]
fn a_run_that_ends_during_a_message_loop_has_a_warning() {
    let warnings = warnings("ping", 1, u64::MAX);
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(
        warnings[0].contains("`ping` between n0 and n1"),
        "{warnings:?}"
    );
}

#[test]
fn a_loop_that_has_ended_has_no_warning() {
    assert_eq!(warnings("ping", 1, 3_000), [""; 0]);
}

#[test]
fn a_message_that_waits_for_a_timer_is_no_loop() {
    assert_eq!(warnings("ping", 30, u64::MAX), [""; 0]);
}

#[test]
fn a_heartbeat_right_after_an_acknowledgement_is_no_loop() {
    assert_eq!(warnings("ping_ok", 1, u64::MAX), [""; 0]);
}
