//! A failure shows the states that matter, and says what woke each task.

use glomer_test::Test;
use glomer_test::workloads::{Echo, UniqueIds};
use glomer_test_support::in_one_line;

use crate::output::failure;

mod permits {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        mark: char,
        given: BTreeMap<u64, String>,
        pool: Pool,
    }

    #[derive(Debug, Default)]
    struct Pool {
        users: Vec<u64>,
        taken: u64,
    }

    #[handler("generate", reply = "id")]
    fn generate(state: &mut State, cx: &Context) -> Result<u64, Error> {
        if state.pool.taken == 32 {
            cx.log(format_args!(
                "no permit for request {}",
                state.pool.users.len()
            ));
            state.pool.users.push(0);
            return Err(Error::temporarily_unavailable("busy"));
        }
        state.mark = '"';
        state.pool.taken += 1;
        state.given.insert(state.pool.taken, "a, b".to_owned());
        Ok(state.pool.taken)
    }
}

#[test]
fn a_stuck_node_shows_each_field_and_the_log_of_its_first_refusal() {
    let test = Test::new(UniqueIds).nodes(1).seeds([1]);
    let text = failure(test.run::<permits::State>());
    let state = text
        .lines()
        .find(|line| line.contains("State of n0"))
        .expect(&text);
    assert!(
        state.contains(
            r#"State { mark: '"', given: {1: "a, b", … 31 more}, pool: Pool { users: [0, … "#
        ),
        "{text}"
    );
    assert!(state.ends_with(" more], taken: 32 } }"), "{text}");
    let logged: Vec<&str> = text
        .lines()
        .filter(|line| line.contains("`no permit"))
        .map(str::trim)
        .collect();
    assert_eq!(logged, ["`no permit for request 0`"], "{text}");
}

mod panics {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        asked: u64,
    }

    #[handler("echo", reply = "echo")]
    fn echo(state: &mut State, cx: &Context, echo: String) -> String {
        cx.end_on_panic();
        state.asked += 1;
        assert!(state.asked < 3, "too often");
        echo
    }
}

#[test]
fn a_node_that_ended_after_a_panic_shows_its_state_and_its_turns() {
    let text = failure(Test::new(Echo).nodes(1).seeds([1]).run::<panics::State>());
    assert!(text.contains("State of n0: State { asked: 3 }"), "{text}");
    assert!(in_one_line(&text).contains("asked 2 → 3"), "{text}");
}

mod waiting {
    use glomer_runtime::prelude::*;
    use glomer_runtime::sim::secs;

    #[derive(Debug, Default)]
    pub(super) struct State {
        ended: Vec<u64>,
    }

    #[handler("slow")]
    async fn slow(_: &Shared<State>, cx: &Context, task: u64) {
        cx.sleep(secs(3 + task)).await;
    }

    /// Three tasks of one function continue at the same instant. The last one only sleeps.
    #[handler("generate", reply = "id")]
    async fn generate(state: &Shared<State>, cx: &Context) -> u64 {
        for task in [1, 2, 3] {
            cx.spawn_with(state, async move |state, cx| {
                if task < 3 {
                    _ = cx.rpc("n1", Slow { task }).timeout(secs(1)).await;
                } else {
                    cx.sleep(secs(1)).await;
                }
                state.with(|state| state.ended.push(task));
            });
        }
        cx.sleep(secs(2)).await;
        0
    }
}

#[test]
fn each_task_of_one_instant_has_its_own_cause() {
    let operations = [(0, "generate", "nil"), (2, "generate", "nil")];
    let schedule = super::turns::schedule("unique-ids", &operations, serde_json::json!([]));
    let test = Test::new(UniqueIds)
        .schedule(schedule)
        .shrink(std::time::Duration::ZERO);
    let tests = test.run::<waiting::State>();
    let turns = &tests.refused().unwrap().results.why.turns.rows;
    let changes = turns
        .iter()
        .filter(|turn| turn.node == "n0" && turn.time > 0 && !turn.changes.is_empty());
    let causes: Vec<Option<&str>> = changes
        .take(3)
        .map(|turn| Some(&*turn.cause()?.content))
        .collect();
    assert_eq!(
        causes,
        [Some("slow task=1"), Some("slow task=2"), None],
        "{turns:#?}"
    );
}
