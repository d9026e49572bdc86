//! Each way in which a simulated node loses a write.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Health, Latency, Turn, ms, secs};
use glomer_test::{Test, faults, workloads};

use super::{Failure, assert_in_order, panic_of};

const HINT: &str = "`Turn::is_durable`";

/// By default, a correct source of ids.
#[derive(Debug, Default)]
struct Ids {
    last: u64,
    never_writes: bool,
    panics: bool,
    loads_text: bool,
}

#[handler("init")]
fn init(ids: &mut Ids, cx: &Context) -> Result<(), Error> {
    cx.end_on_panic();
    if ids.loads_text {
        cx.disk().load::<String>("last")?;
    }
    ids.last = cx.disk().load("last")?.unwrap_or(0);
    Ok(())
}

#[handler("generate", reply = "id")]
fn generate(ids: &mut Ids, cx: &Context) -> String {
    ids.last += 1;
    if !ids.never_writes {
        cx.disk().put("last", &ids.last);
    }
    assert!(!ids.panics, "out of ids");
    format!("{}-{}", cx.node_id(), ids.last)
}

fn never_goes_back(highest: &mut u64, turn: &Turn<'_, Ids>) {
    assert!(turn.state.last >= *highest, "the counter went back");
    *highest = turn.state.last;
}

fn calm() -> Test {
    let test = Test::new(workloads::UniqueIds).nodes(1).rate(20.0);
    test.time_limit(secs(15))
}

fn search() -> Test {
    calm().nemesis_interval(secs(1))
}

fn slow_disk() -> Test {
    search().disk_latency(Latency::constant(ms(50)))
}

/// Kills the node long after its only operation.
fn killed_between_turns() -> Test {
    let schedule = r#"{
        "version": 12, "workload": "unique-ids", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 4,
        "operations": [{"thread": 0, "at": 1, "f": "generate", "value": "nil"}],
        "faults": [{"fault": "kill", "value": ":one", "begin": 2, "end": 3, "effects": [{"kill": "n0"}]}]
    }"#;
    let schedule = faults::schedule::Schedule::from_json(schedule).unwrap();
    Test::new(workloads::UniqueIds).schedule(schedule)
}

#[track_caller]
fn assert_explains(failure: &Failure, crash: &str, has_hint: bool) {
    failure.assert_shows(&["†", crash], &[crash]);
    assert_eq!(failure.0.contains(HINT), has_hint);
    let page: String = failure.page();
    let (_, crashes) = page.split_once("\"crashes\":[").unwrap();
    assert!(crashes.split("</script>").next().unwrap().contains(crash));
}

#[test]
fn a_failing_disk_undoes_a_turn() {
    let tests = slow_disk()
        .nemesis(faults::FailingDisk)
        .always(never_goes_back)
        .run::<Ids>();
    let crash =
        "stopped because its disk failed, and lost its write of `last`; its generate_ok to c";
    assert_explains(&Failure::new(tests), crash, true);
}

#[test]
fn a_kill_undoes_a_turn() {
    let tests = slow_disk()
        .nemesis(faults::Kill)
        .always(never_goes_back)
        .run::<Ids>();
    assert_explains(
        &Failure::new(tests),
        "was killed, and lost its write of `last`; its generate_ok to c",
        true,
    );
}

#[test]
fn the_guard_of_the_manual_is_enough() {
    let guarded = |by_node: &mut BTreeMap<String, u64>, turn: &Turn<'_, Ids>| {
        let highest = by_node.entry(turn.node.to_owned()).or_default();
        assert!(turn.state.last >= *highest, "the counter went back");
        if turn.is_durable {
            *highest = turn.state.last;
        }
    };
    let test = slow_disk()
        .nemesis((faults::Kill, faults::FailingDisk))
        .nodes(2)
        .seeds(0..10);
    test.always(guarded).run::<Ids>().assert_valid();
}

#[test]
fn a_lying_disk_explains_a_duplicate() {
    let tests = search()
        .nemesis((faults::LyingDisk, faults::Kill))
        .run::<Ids>();
    assert_explains(
        &Failure::new(tests),
        "lost its write of `last`, which its lying disk had reported as durable",
        false,
    );
}

#[test]
fn an_erased_disk_explains_a_duplicate() {
    let tests = search().nodes(3).nemesis(faults::Wipe).run::<Ids>();
    assert_explains(
        &Failure::new(tests),
        "had its disk erased, and lost its write of `last`",
        false,
    );
}

#[test]
fn a_panic_undoes_its_own_write() {
    let tests = calm().run_with(|_| Ids {
        panics: true,
        ..Ids::default()
    });
    assert_explains(
        &Failure::new(tests),
        "ended after a panic, and lost its write of `last`",
        false,
    );
}

#[test]
fn a_node_that_never_writes_gets_no_hint() {
    let test = killed_between_turns().always(never_goes_back);
    let Failure(text) = Failure::new(test.run_with(|_| Ids {
        never_writes: true,
        ..Ids::default()
    }));
    assert!(!text.contains(HINT) && !text.contains("lost its"));
    assert_in_order(&text, &["on restart: last 1 → 0", "Why: "]);
}

#[test]
fn a_cluster_names_the_undone_turn() {
    let text: String = panic_of(|| {
        let cluster = Cluster::<Ids>::new(1)
            .seed(0)
            .disk_latency(Latency::constant(ms(50)));
        let mut cluster = cluster.always(never_goes_back).start();
        cluster.set_disk_health("n0", Health::Failing);
        // A write may survive its crash.
        for _ in 0..20 {
            cluster.call("n0", Generate {}).unwrap_err();
            cluster.restart("n0");
        }
    });
    assert_in_order(
        &text,
        &[
            "went back",
            "n0 stopped because its disk failed",
            "`last`",
            "never left",
            HINT,
        ],
    );
}

#[test]
fn a_broken_invariant_does_not_hide_the_error_of_its_turn() {
    let test = killed_between_turns().always(never_goes_back);
    let tests = test.run_with(|_| Ids {
        loads_text: true,
        ..Ids::default()
    });
    Failure::new(tests).assert_shows(&[], &["n0 replied with an error", "the value of `last`"]);
}
