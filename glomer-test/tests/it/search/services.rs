//! Partitions that reach the services, and clients that outwait an RPC.

use std::env;
use std::sync::Mutex;

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::checker::Availability;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, Loss, Partition};
use glomer_test::workloads::{GCounter, LinKv};
use glomer_test::{Test, Tested};
use serde_json::{Value, json};

use super::failure;

mod proxy {
    use glomer_runtime::prelude::*;

    /// Passes requests on to `lin-kv`. With the flag, it reports a write that timed out as a definite failure.
    #[derive(Debug, Default)]
    pub(super) struct State(pub(super) bool);

    #[handler("write")]
    async fn write(state: &Shared<State>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
        match cx.lin_kv().write(key, value).await {
            Err(_) if state.read(|state| state.0) => {
                Err(Error::temporarily_unavailable("the store is down"))
            }
            result => result,
        }
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<State>, cx: &Context, key: u64) -> Result<u64, Error> {
        cx.lin_kv().read(key).await
    }

    #[handler("cas")]
    async fn cas(
        _: &Shared<State>,
        cx: &Context,
        key: u64,
        from: u64,
        to: u64,
    ) -> Result<(), Error> {
        cx.lin_kv().cas(key, from, to).await
    }
}

fn search() -> Test {
    Test::new(LinKv::default()).nodes(3).time_limit(secs(5))
}

/// Returns what `read` finds in each of the first 40 runs.
fn of_each_run<T: Send + 'static>(test: Test, read: fn(&Tested) -> T) -> Vec<T> {
    let found: &'static Mutex<Vec<T>> = Box::leak(Box::default());
    let test = test
        .seeds(0..40)
        .judge(move |tested| found.lock().unwrap().push(read(tested)));
    let tests = test.run::<proxy::State>();
    assert!(tests.refused().is_none(), "{}", failure(tests));
    std::mem::take(&mut found.lock().unwrap())
}

#[test]
fn only_a_search_with_loss_and_without_a_need_to_serve_draws_it() {
    let count = |test: Test| {
        let drawn = of_each_run(test, |tested| tested.plan.setting.partitions_services);
        drawn.into_iter().filter(|is_drawn| *is_drawn).count()
    };
    let lossy = || search().nemesis((Partition, Loss));
    assert!((8..=28).contains(&count(lossy())));
    assert!(count(search().nemesis(faults::all()).p_duplicate(0.0)) > 0);
    assert_eq!(count(search().nemesis(Partition)), 0);
    assert_eq!(count(lossy().partition_services(false)), 0);
    assert_eq!(count(lossy().availability(Availability::Fraction(0.0))), 0);
    assert_eq!(count(lossy().require_failover()), 0);
}

/// Replays a write at n0 and one at n1 during a partition, and then a read of each key at n2.
fn replay(partition: &Value, arguments: &[&str]) -> Test {
    let schedule = json!({
        "version": 12, "workload": "lin-kv", "seed": 1, "nodes": ["n0", "n1", "n2"], "concurrency": 6, "time-limit": 6,
        "arguments": arguments,
        "operations": [
            {"thread": 0, "at": 1.0, "f": "write", "value": "[0 1]"},
            {"thread": 1, "at": 1.1, "f": "write", "value": "[1 1]"},
            {"thread": 2, "at": 5.0, "f": "read", "value": "[0 nil]"},
            {"thread": 2, "at": 5.5, "f": "read", "value": "[1 nil]"},
        ],
        "faults": [{"fault": "partition", "value": ":one", "begin": 0.5, "end": 4, "effects": [{"partition": partition}]}],
    });
    Test::new(LinKv::default()).schedule(Schedule::from_json(&schedule.to_string()).unwrap())
}

#[test]
fn a_node_without_a_majority_loses_the_services_in_the_same_directions() {
    let isolated = json!({"n0": ["n1", "n2"], "n1": ["n0"], "n2": ["n0"]});
    let deaf = json!({"n0": ["n1", "n2"]});
    let bridged = json!({"n0": ["n1"], "n1": ["n0"]});
    let recorded = ["--partition-services", "true"];
    // The outcomes of the write at n0, and of the read of its key.
    for (partition, arguments, expected) in [
        (&isolated, &recorded[..], ["info", "fail"]),
        (&deaf, &recorded, ["info", "ok"]),
        (&bridged, &recorded, ["ok", "ok"]),
        (&isolated, &[], ["ok", "ok"]),
    ] {
        let test = replay(partition, arguments).judge(move |tested| {
            let pairs = tested.run.history.pairs().into_iter();
            let outcomes: Vec<&str> = pairs.map(|(_, ended)| ended.unwrap().kind.name()).collect();
            assert_eq!(outcomes, [expected[0], "ok", expected[1], "ok"]);
        });
        test.run::<proxy::State>().assert_valid();
    }
}

#[test]
fn a_failure_says_who_lost_the_services() {
    let test = replay(&json!({"n0": ["n1", "n2"]}), &[]).shrink(secs(0));
    let test = test.partition_services(true).client_timeout(secs(2));
    let text = failure(test.run_with(|_| proxy::State(true)));
    assert!(
        text.contains("n0 drops messages from n1, n2 and the services"),
        "{text}"
    );
}

#[test]
fn a_search_judges_the_reply_that_follows_the_timeout_of_an_rpc() {
    let test = search()
        .time_limit(secs(20))
        .nemesis(Loss)
        .latency(Latency::constant(ms(10)));
    let test = test.seeds(0..100).shrink(secs(0));
    let has_failed = |test: Test| test.run_with(|_| proxy::State(true)).refused().is_some();
    assert!(has_failed(test.clone()));
    assert!(!has_failed(test.client_timeout(secs(1))));
}

mod silent {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("read")]
    async fn read(_: &Shared<State>) {
        std::future::pending().await
    }

    #[handler("write")]
    async fn write(_: &Shared<State>) {
        std::future::pending().await
    }

    #[handler("cas")]
    async fn cas(_: &Shared<State>) {
        std::future::pending().await
    }
}

#[test]
fn probes_keep_the_timeout_of_the_workload() {
    let test = search()
        .rate(20.0)
        .seeds([0])
        .latency(Latency::constant(ms(0)))
        .client_timeout(secs(3));
    let tests = test
        .require_progress()
        .shrink(secs(0))
        .run::<silent::State>();
    let run = &tests.refused().unwrap().run;
    for (history, seconds) in [(&run.history, 3), (&run.epilogue.history, 1)] {
        let (begun, ended) = history.pairs()[0];
        assert_eq!(ended.unwrap().time - begun.time, seconds * 1_000_000_000);
    }
}

#[test]
fn a_passing_test_names_the_setting_past_the_captured_output() {
    const CHILD: &str = "GLOMER_SERVICES_CHILD";
    if let Ok(is_set) = env::var(CHILD) {
        let test = search().nemesis(Partition).seeds(0..5);
        return test
            .partition_services(is_set == "true")
            .run::<proxy::State>()
            .assert_valid();
    }

    for is_set in [false, true] {
        let output = glomer_test_support::again()
            .env(CHILD, is_set.to_string())
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{output:?}");
        assert_eq!(
            text.contains("`partition` had no effect"),
            !is_set,
            "{text}"
        );
        assert_eq!(
            text.contains("`Test::partition_services`"),
            !is_set,
            "{text}"
        );
    }
}

mod contended {
    use glomer_runtime::prelude::*;

    /// Answers the first request of each run with error 13.
    #[derive(Debug, Default)]
    pub(super) struct State {
        has_crashed: bool,
        sum: u64,
    }

    impl State {
        fn crash_once(&mut self) -> Result<(), Error> {
            if std::mem::replace(&mut self.has_crashed, true) {
                return Ok(());
            }
            Err(Error::crash("contention"))
        }
    }

    #[handler("add")]
    fn add(state: &mut State, delta: u64) -> Result<(), Error> {
        state.crash_once()?;
        state.sum += delta;
        Ok(())
    }

    #[handler("read", reply = "value")]
    fn read(state: &mut State) -> Result<u64, Error> {
        state.crash_once().map(|()| state.sum)
    }
}

#[test]
fn one_caveat_is_one_warning_whichever_function_showed_it() {
    let test = Test::new(GCounter)
        .nodes(1)
        .time_limit(secs(5))
        .seeds(0..20);
    let warnings = test.run::<contended::State>().warnings();
    assert_eq!(warnings.len(), 1, "{warnings:#?}");
    assert!(warnings[0].starts_with("in 20 runs"), "{warnings:#?}");
}
