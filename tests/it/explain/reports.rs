//! A failing test writes the page of its run.

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Turn, ms, secs};
use glomer_test::faults::Partition;
use glomer_test::{Test, workloads};
use serde_json::{Value, json};

use glomer_tests::flood::{Broadcast, Flood};

/// Returns the folder with the report of a test in this file.
fn report(test: &str) -> PathBuf {
    glomer_test_support::built().join(format!("glomer-reports/it.explain.reports.{test}"))
}

#[test]
fn a_cluster_writes_its_page() {
    let folder = report("a_cluster_writes_its_page");
    let _ = fs::remove_dir_all(&folder);
    let failed = catch_unwind(AssertUnwindSafe(|| {
        let mut cluster = Cluster::<Flood>::new(3).start();
        cluster.partition(["n0"], ["n1", "n2"]);
        cluster.call("n0", Broadcast { message: 4711 }).unwrap();
        cluster.run_for(secs(1));
        assert!(cluster.state_text("n2").unwrap().contains("4711"));
    }));
    assert!(failed.is_err());
    let page = fs::read_to_string(folder.join("index.html")).unwrap();
    for part in [
        "a_cluster_writes_its_page failed at 1s",
        "4711",
        "partition",
        // The assertion, with its source location.
        "tests/it/explain/reports.rs:",
        "assertion failed: cluster.state_text",
        "messages/n0.states.js",
        // With this command, the page repeats the test with another fate of a message.
        r#""replay":"GLOMER_SEED=0 cargo test -p glomer-tests explain::reports::a_cluster_writes_its_page""#,
    ] {
        assert!(page.contains(part), "{part}");
    }
    let states = fs::read_to_string(folder.join("node-logs/n0.states.js")).unwrap();
    // The film has the state before the value, too.
    assert!(
        states.contains("Flood { messages: {} }") && states.contains("4711"),
        "{states}"
    );
}

#[handler("doubt")]
fn doubt(_: &Sieve) -> Result<(), Error> {
    Err(Error::crash("perhaps"))
}

#[test]
fn the_film_of_a_cluster_has_its_faults_and_unknown_outcomes() {
    catch_unwind(|| {
        let mut cluster = Cluster::<Sieve>::new(3).start();
        cluster.call("n0", Doubt {}).unwrap_err();
        cluster.partition(["n0"], ["n1", "n2"]);
        cluster.pause("n1");
        cluster.run_for(secs(1));
        cluster.heal();
        cluster.crash("n1");
        cluster.run_for(secs(1));
        cluster.restart("n1");
        cluster.partition_one_way(["n2"], ["n0"]);
        panic!("the test fails");
    })
    .unwrap_err();
    let folder = report("the_film_of_a_cluster_has_its_faults_and_unknown_outcomes");
    let page = fs::read_to_string(folder.join("index.html")).unwrap();
    let (_, scene) = page
        .split_once(r#"id="scene" type="application/json">"#)
        .unwrap();
    let scene: Value = serde_json::from_str(scene.split_once("</script>").unwrap().0).unwrap();
    let second = 1_000_000_000;
    let cuts = json!([["n0", ["n1", "n2"]], ["n1", ["n0"]], ["n2", ["n0"]]]);
    let partition = "n0 is cut off from n1 and n2";
    let expected = json!([
        {"kind": "partition", "effect": partition, "start": 0, "stop": second,
         "cuts": cuts, "holds": [], "struck": []},
        {"kind": "pause", "effect": "n1 paused", "start": 0, "stop": second,
         "cuts": [], "holds": [], "struck": [["n1", "paused"]]},
        {"kind": "kill", "effect": "n1 killed", "start": second, "stop": 2 * second,
         "cuts": [], "holds": [], "struck": [["n1", "killed"]]},
        {"kind": "one-way-partition", "effect": "n0 drops messages from n2", "start": 2 * second, "stop": null,
         "cuts": [["n0", ["n2"]]], "holds": [], "struck": []},
    ]);
    assert_eq!(scene["faults"], expected);
    assert_eq!(scene["operations"][0][6], "info");
}

#[test]
fn the_page_of_a_cluster_says_that_it_lacks_events() {
    let failed = catch_unwind(|| {
        let mut cluster = Cluster::<Flood>::new(3).start();
        for message in 0..100 {
            cluster.call("n0", Broadcast { message }).unwrap();
        }
        panic!("the test fails");
    });
    assert!(failed.is_err());
    let folder = report("the_page_of_a_cluster_says_that_it_lacks_events");
    let page = fs::read_to_string(folder.join("index.html")).unwrap();
    assert!(page.contains("The page lacks the first") && page.contains(".record_all()"));
    // Commands for other fates would name the wrong messages.
    assert!(!page.contains("GLOMER_SEED=0"));
}

/// Loses all values.
#[derive(Debug, Default)]
struct Sieve {
    lost: u64,
}

#[handler("add")]
fn add(sieve: &mut Sieve, cx: &Context, element: u64) {
    sieve.lost += 1;
    cx.log(format_args!("dropping {element}"));
}

#[handler("read", reply = "value")]
fn read(_: &Sieve) -> Vec<u64> {
    Vec::new()
}

#[test]
fn pages_of_a_test_have_logs_states_and_schedules() {
    let test = Test::new(workloads::GSet::default())
        .nodes(1)
        .time_limit(secs(5));
    let tests = test.clone().run::<Sieve>();
    catch_unwind(|| tests.assert_valid()).unwrap_err();
    let whole = report("pages_of_a_test_have_logs_states_and_schedules");
    let smallest = whole.join("smallest");
    for (folder, link) in [
        (&whole, "smallest/index.html"),
        (&smallest, "../index.html"),
    ] {
        let read = |file: &str| fs::read_to_string(folder.join(file)).unwrap();
        let page = read("index.html");
        assert!(read("links.js").contains(link), "{folder:?}");
        for part in ["dropping ", "messages/n0.states.js"] {
            assert!(page.contains(part), "{part} in {folder:?}");
        }
        assert!(read("node-logs/n0.states.js").contains("Sieve { lost: 0 }"));
    }
    let replayed = test
        .schedule_file(smallest.join("schedule.json"))
        .run::<Sieve>();
    assert_eq!(replayed.refused().unwrap().run.schedule.operations.len(), 1);
}

#[test]
fn a_test_names_its_page() {
    let tests = Test::new(workloads::Broadcast::default())
        .nemesis(Partition)
        .nemesis_interval(secs(2))
        .turn_latency(ms(2))
        .time_limit(secs(10))
        .seeds(0..20)
        .run::<Flood>();
    let seed = tests.refused().expect("the node loses messages").seed;
    let failed = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    let text = failed.downcast_ref::<String>().unwrap();
    // Another fate of a single message saves the smallest run.
    assert!(text.contains("arrives, the run passes."), "{text}");
    let page = report("a_test_names_its_page").join("index.html");
    let explained = page.with_file_name("smallest").join("index.html");
    assert!(
        text.contains(&format!("Report: {}", explained.display())),
        "{text}"
    );
    let schedule = explained.with_file_name("schedule.json");
    assert!(
        text.contains(&format!(" && cp {} ", schedule.display())),
        "{text}"
    );
    assert!(
        text.contains(r#"Broadcast::default()).regression("tests/failure.json").run::<Flood>()"#),
        "{text}"
    );
    let page = fs::read_to_string(page).unwrap();
    assert!(page.contains(&format!("GLOMER_SEED={seed}")));
    assert!(page.contains("is lost.") && page.contains("id=\"scene\""));
}

#[test]
fn an_environment_variable_changes_messages_of_a_test() {
    let run = |changes: &str| {
        let output = glomer_test_support::child("flooding_loses_a_value")
            .arg("--nocapture")
            .env("GLOMER_WHAT_IF", changes)
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        (output.status.success(), text)
    };
    let (passed, text) = run("delay:n0:n1:1:0.1");
    assert!(passed, "{text}");
    assert_eq!(text.matches("GLOMER_WHAT_IF is set").count(), 1, "{text}");
    let (passed, text) = run("drop:n0:n1:1");
    assert!(!passed);
    assert!(text.contains("the network lost the message"), "{text}");
    assert!(text.contains("GLOMER_WHAT_IF=drop:n0:n1:1 GLOMER_SEED=1 cargo test"));
    let (_, text) = run("drop:n0:n1:1\t");
    assert!(
        text.contains("GLOMER_WHAT_IF='drop:n0:n1:1\t' GLOMER_SEED=1 "),
        "{text}"
    );
    let (passed, text) = run("drop:n0:n7:1");
    assert!(!passed);
    assert!(
        text.contains("unknown node n7; the nodes are n0 n1"),
        "{text}"
    );
}

#[test]
fn a_failure_has_no_control_characters() {
    let test = Test::new(workloads::Broadcast::default())
        .seeds([0])
        .shrink(secs(0));
    let test = test.always(|_: &mut (), _: &Turn<'_, Flood>| panic!("ring\x07"));
    let failed = catch_unwind(AssertUnwindSafe(|| test.run::<Flood>().assert_valid()));
    let text = failed.unwrap_err().downcast::<String>().unwrap();
    assert!(text.contains("ring") && !text.contains('\x07'), "{text:?}");
}

#[test]
fn the_copy_of_a_test_with_its_own_check_omits_what_the_schedule_replaces() {
    let tests = Test::new(workloads::Broadcast::default())
        .nodes(2)
        .p_loss(1.0)
        .time_limit(secs(1))
        .seeds(0..20)
        .judge(|_| {})
        .run::<Flood>();
    let failed = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    let text = failed.downcast_ref::<String>().unwrap();
    assert!(
        text.contains(" without `nodes`, `time_limit` and `seeds`:"),
        "{text}"
    );
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn flooding_loses_a_value() {
        Test::new(workloads::Broadcast::default())
            .nodes(2)
            .concurrency(2)
            .rate(5.0)
            .time_limit(secs(5))
            .seeds([1])
            .run::<Flood>()
            .assert_valid();
    }
}
