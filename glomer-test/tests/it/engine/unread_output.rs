//! Warnings about messages after which Maelstrom stops reading the output of a node.

use glomer_engine::internal::engine::Warn;

use super::*;

/// Runs broadcast and returns the warnings. One of the three nodes gossips before it replies to
/// `init`.
fn warnings(warn: Option<Warn>, holds: bool) -> Vec<String> {
    let plan = plan(Broadcast::default(), 3);
    let mut node = |number: usize, src: &str, body: &Value| -> Vec<(String, Value)> {
        let id = &body["msg_id"];
        match body["type"].as_str().unwrap() {
            "init" if number == 1 => vec![
                ("n2".into(), json!({"type": "gossip"})),
                ("n0".into(), json!({"type": "gossip"})),
                (
                    src.into(),
                    json!({"type": "init_ok", "in_reply_to": id, "holds_messages": holds}),
                ),
            ],
            "gossip" => vec![],
            "read" => vec![(
                src.into(),
                json!({"type": "read_ok", "in_reply_to": id, "messages": []}),
            )],
            kind => vec![(
                src.into(),
                json!({"type": format!("{kind}_ok"), "in_reply_to": id}),
            )],
        }
    };
    let watched = |engine: &mut Engine| {
        warn.into_iter()
            .for_each(|warning| engine.warn_of_unread_output(warning))
    };
    run_with(plan, &mut node, watched).warnings
}

#[test]
fn messages_before_all_nodes_are_ready_cause_a_warning() {
    let [warning] = &warnings(Some(Warn::LateAndEarly), false)[..] else {
        panic!("one warning");
    };
    assert!(
        warning.starts_with("n1 sent `gossip` to n2 before all nodes had replied to `init`."),
        "{warning}"
    );
    let quiet: [Vec<String>; 3] = [
        warnings(Some(Warn::LateAndEarly), true),
        warnings(Some(Warn::Late), false),
        warnings(None, false),
    ];
    assert!(quiet.iter().all(Vec::is_empty), "{quiet:?}");
}

#[test]
fn replies_after_the_timeout_cause_one_warning() {
    // Each echo takes longer than the timeout of its client.
    let plan = plan(Echo, 1);
    let mut node = |_: usize, src: &str, body: &Value| -> Vec<(String, Value)> {
        if let Some(late) = body.get("late") {
            return vec![(body["to"].as_str().unwrap().into(), late.clone())];
        }
        let answer = json!({"type": format!("{}_ok", body["type"].as_str().unwrap()), "in_reply_to": body["msg_id"], "echo": body["echo"]});
        match body["type"].as_str().unwrap() {
            "init" => vec![(src.into(), answer)],
            _ => vec![(
                String::new(),
                json!({"after": 6_000, "to": src, "late": answer}),
            )],
        }
    };
    let ran = run_with(plan, &mut node, |engine| {
        engine.warn_of_unread_output(Warn::Late)
    });
    let [warning] = &ran.warnings[..] else {
        panic!("one warning: {:?}", ran.warnings);
    };
    assert!(warning.starts_with("n0 sent `echo_ok` to c"), "{warning}");
    assert!(
        warning.contains("after the timeout of its request"),
        "{warning}"
    );
}

#[test]
fn a_reply_after_the_timeout_gets_a_warning_and_reading_continues() {
    let last_answer = |faults: Faults| {
        let mut echoes = 0;
        let mut node = |number: usize, src: &str, body: &Value| -> Vec<(String, Value)> {
            if let Some(late) = body.get("late") {
                return vec![(body["to"].as_str().unwrap().into(), late.clone())];
            }
            echoes += u64::from(body["type"] == "echo");
            match echo(number, src, body).remove(0) {
                // The timeout of an echo is 5 s.
                (_, answer) if body["type"] == "echo" && echoes == 1 => {
                    let later = json!({"after": 6_000, "to": src, "late": answer});
                    vec![(String::new(), later)]
                }
                answer => vec![answer],
            }
        };
        let plan = Plan {
            faults,
            ..plan(Echo, 1)
        };
        let ran = run_with(plan, &mut node, |engine| {
            engine.warn_of_unread_output(Warn::Late)
        });
        assert_eq!(ran.warnings.len(), 1, "{:?}", ran.warnings);
        let last = ran.ops(OpType::Ok).last().map(|op| op.time);
        (last.unwrap() / 1_000_000_000, ran.warnings[0].clone())
    };
    for faults in [Partition.into(), Loss.into()] {
        let (last, warning) = last_answer(faults);
        assert!(last > 8, "{last}");
        assert!(
            warning.contains("The real Maelstrom stops reading"),
            "{warning}"
        );
    }
}
