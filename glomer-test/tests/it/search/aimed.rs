//! Faults that choose their targets by the states of nodes.

use std::cell::Cell;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{ms, secs};
use glomer_test::faults::Aimed;
use glomer_test::faults::Effect;
use serde_json::Value;

use super::echoes;

/// n1 leads for the first two seconds, and n2 after them.
#[derive(Default)]
struct Member {
    leads: bool,
    /// Whether the node sends no messages to other nodes.
    is_quiet: bool,
}

thread_local! {
    /// The time of n0, which never leads. The time of another node begins again after its kill.
    static TIME: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

#[handler("init", message = Begin)]
fn share_time(_: &Member, cx: &Context) {
    if cx.node_id() == "n0" {
        TIME.set(cx.now());
    }
}

#[every("10ms")]
fn elect(member: &mut Member, cx: &Context) {
    share_time(member, cx);
    member.leads = cx.node_id() == if TIME.get() < secs(2) { "n1" } else { "n2" };
    if member.leads && !member.is_quiet {
        cx.peers().for_each(|peer| cx.send(peer, Beat {}));
    }
}

#[handler("beat")]
fn beat(_: &Member) {}

#[handler("echo", reply = "echo")]
fn echo(_: &Member, echo: Value) -> Value {
    echo
}

fn leads(member: &Member) -> bool {
    member.leads
}

/// Returns the node that an effect targets.
fn struck(effect: &Effect) -> &usize {
    match effect {
        Effect::Kill(node) | Effect::Pause(node) => node,
        Effect::Partition(grudge) | Effect::Hold { 0: grudge, .. } => {
            grudge
                .iter()
                .find(|(_, others)| others.len() == 2)
                .unwrap()
                .0
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_aimed_fault_targets_the_node_that_has_the_role_at_that_time() {
    for fault in [
        Aimed::kill("leader", leads),
        Aimed::pause("leader", leads),
        Aimed::isolate("leader", leads),
        Aimed::hold("leader", leads),
    ] {
        let test = echoes().seeds(0..2).time_limit(secs(4));
        let tests = (test.nemesis(fault).nemesis_interval(ms(200)))
            .judge(|tested| {
                let mut leaders = Vec::new();
                for fault in &tested.run.schedule.faults {
                    // The nodes need a tick to notice the change.
                    if let [effect] = &fault.effects[..]
                        && fault.begin.abs_diff(secs(2)) > ms(50)
                    {
                        assert_eq!(struck(effect), if fault.begin < secs(2) { &1 } else { &2 });
                        leaders.push(struck(effect));
                    }
                }
                leaders.dedup();
                assert_eq!(leaders, [&1, &2]);
            })
            .run::<Member>();
        assert!(
            tests.evidence().contains("-leader)"),
            "{}",
            tests.evidence()
        );
        tests.assert_valid();
    }
}

#[test]
fn an_aimed_fault_without_a_target_fails_the_test() {
    let fault = Aimed::kill("learner", |_: &Member| false);
    let text = super::failure(echoes().nemesis(fault).run::<Member>());
    assert!(
        text.contains("the fault `kill-learner` never began in the load phase; check that a node has its state"),
        "{text}"
    );
}

#[test]
fn an_aimed_fault_of_links_without_messages_fails_the_test() {
    for (fault, name) in [
        (Aimed::isolate("leader", leads), "isolate-leader"),
        (Aimed::hold("leader", leads), "hold-leader"),
    ] {
        let test = echoes().nemesis(fault).nemesis_interval(ms(200));
        let tests = test.run_with(|_| Member {
            is_quiet: true,
            ..Member::default()
        });
        let evidence: String = tests.evidence();
        let text: String = super::failure(tests);
        let expected: String =
            format!("`{name}` had no effect, because it met no message between its node");
        assert!(text.contains(&expected), "{text}");
        assert!(!evidence.contains(name), "{evidence}");
    }
}
