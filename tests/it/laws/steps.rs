//! Law 21: each message of a Glomer node has exactly one step that sent it, and a `Test` and the command record the
//! same steps.

use std::ops::Range;

use glomer_runtime::Rng;
use glomer_runtime::internal::{StepEnd, StepInput};
use glomer_runtime::sim::{Program, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::internal::stored::events;
use glomer_test::record::{EventKind, Journal};
use glomer_test::workloads::UniqueIds;
use glomer_test_support::Sandbox;
use glomer_tests::sleeper::{HABITS, Sleeper};

use crate::{GLOMER, bin};

fn assert_one_sender_each(journal: &Journal, nodes: &[String], case: &str) {
    let mut claimed: Vec<(u64, &str)> = Vec::new();
    for step in journal.steps.iter() {
        claimed.extend(step.sent.iter().map(|id| (*id, &*step.node)));
    }
    claimed.sort_unstable();
    let sent = journal.events().iter().filter(|event| {
        event.kind == EventKind::Send && nodes.iter().any(|node| *node == *event.src)
    });
    let sent = Vec::from_iter(sent.map(|event| (event.id, &*event.src)));
    assert!(sent.len() > 10, "{case}");
    assert_eq!(claimed, sent, "{case}");

    // The right step: a reply follows from its request, and the sleeper refuses nothing.
    let sending = |id: u64| {
        journal
            .events()
            .iter()
            .find(|event| event.id == id)
            .unwrap()
    };
    let field = |id: u64, name: &str| {
        serde_json::from_str::<serde_json::Value>(&sending(id).body).unwrap()[name].clone()
    };
    for (id, _) in sent {
        let step = &journal.steps[journal.steps.sender_of(id).unwrap()];
        let answered = field(id, "in_reply_to");
        let is_request = |cause: &u64| {
            sending(*cause).src == sending(id).dest && field(*cause, "msg_id") == answered
        };
        assert!(
            answered.is_null() || step.causes.iter().any(is_request),
            "{case}: #{id}, {step:?}"
        );
        assert!(step.time <= sending(id).time, "{case}: #{id}, {step:?}");
    }
    for step in journal.steps.iter() {
        assert!(step.end < StepEnd::Panicked, "{case}: {step:?}");
        if let StepInput::Timeout {
            msg_id,
            request: Some(id),
        } = step.input
        {
            assert_eq!(field(id, "msg_id"), msg_id, "{case}: {step:?}");
        }
    }
}

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let rng = Rng::seeded(seed);
        let habits: Vec<&str> = HABITS.into_iter().filter(|_| rng.chance(0.7)).collect();
        // Only a failed run has steps.
        let habits = format!("wrong-{}", habits.join("-"));
        let nodes = rng.range(1..4);
        let sync = rng.choose(&[0, 5, 40]).unwrap();
        let case = format!("seed {seed}, {habits}, {nodes} nodes, syncs of {sync} ms");

        let sandbox = Sandbox::new(GLOMER);
        let (code, text) = sandbox.glomer(&format!(
            "test -w unique-ids --no-shrink --bin {} --clock virtual --node-count {nodes} --time-limit 3 --seed {seed} \
             --rate 20 --latency 10 --disk-latency exponential:{sync} --nemesis all,skew --nemesis-interval 0.3 -- {habits}",
            bin("sleeper")
        ));
        assert_eq!(code, Some(1), "{case}: {text}");
        let logs = tempfile::tempdir().unwrap();
        let of_command = events::read(&sandbox.path("store/latest"), Some(logs.path()));
        let of_command = of_command.unwrap().journal;
        let schedule = Schedule::from_json(&sandbox.kept("schedule.json")).unwrap();
        assert_one_sender_each(&of_command, &schedule.nodes, &case);

        let test = Test::new(UniqueIds).schedule(schedule).shrink(secs(0));
        let tests = test.run_programs(|_| {
            let habits = habits.clone();
            Program::with(move |_| Sleeper::new(&habits))
        });
        let of_test = &tests.refused().unwrap().run.journal;
        let mut pairs = of_test.steps.iter().zip(of_command.steps.iter());
        assert_eq!(pairs.find(|(left, right)| left != right), None, "{case}");
        assert_eq!(of_test.steps.len(), of_command.steps.len(), "{case}");
        assert_eq!(of_test.timers(), of_command.timers(), "{case}");
    }
}

#[test]
fn each_message_has_one_step_under_both_drivers() {
    check(0..6);
}

mod slow {
    mod laws {
        #[test]
        #[ignore = "slow"]
        fn each_message_has_one_step_under_both_drivers() {
            super::super::check(6..200);
        }
    }
}
