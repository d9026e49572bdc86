//! The command explains, replays and shrinks a stored run later, also that of a test.

use std::collections::BTreeMap;
use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_test::checker::Availability;
use glomer_test::faults::{Kill, OneMessage, Partition, SlowDisk};
use glomer_test::workloads::{Broadcast, Topology, UniqueIds};
use glomer_test::{Test, Tests};
use glomer_test_support::Sandbox;
use glomer_workbench::prelude::{
    Client, Deserialize, OpContext, Reason, Serialize, TypedHistory, Verdict, Workload,
};
use serde_json::Value;

use glomer_tests::flood::Flood;

use crate::{GLOMER, bin};

/// Lets a test fail, and returns the folder of its whole run.
pub(crate) fn stored(tests: Tests) -> PathBuf {
    let failed = catch_unwind(|| tests.assert_valid()).unwrap_err();
    let text = failed.downcast_ref::<String>().unwrap();
    let page = text.lines().find_map(|line| line.strip_prefix("Report: "));
    let shown = Path::new(page.expect(text)).parent().unwrap();
    let whole = shown
        .ancestors()
        .find(|folder| !folder.ends_with("smallest"));
    whole.unwrap().to_owned()
}

pub(crate) fn read(folder: &Path, file: &str) -> String {
    fs::read_to_string(folder.join(file)).unwrap()
}

fn json(folder: &Path, file: &str) -> Value {
    serde_json::from_str(&read(folder, file)).unwrap()
}

/// Checks that `glomer explain` finds the stored results of an invalid run again, and returns its text.
#[track_caller]
pub(crate) fn explained(folder: &Path) -> String {
    let sandbox = Sandbox::new(GLOMER);
    let path = folder.to_str().unwrap();
    let (code, text) = sandbox.glomer(&["explain", path, "--json"]);
    assert_eq!(code, Some(1), "{text}");
    let mut results = json(folder, "results.json");
    results.as_object_mut().unwrap().remove("version");
    assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), results);
    sandbox.glomer(&["explain", path]).1
}

fn flooding() -> Test {
    Test::new(Broadcast::default()).nodes(3).time_limit(secs(5))
}

#[test]
fn the_run_of_a_test_is_explained_again() {
    let test = flooding().nemesis(Partition).rate(7.0);
    let folder = stored(test.run::<Flood>());
    assert!(explained(&folder).contains("is lost."));
    let smallest = explained(&folder.join("smallest"));
    assert!(smallest.contains("arrives, the run passes."), "{smallest}");
    for page in ["index.html", "explained/index.html"] {
        let page = read(&folder, page);
        assert!(page.contains(
            "cargo test -p glomer-tests explain::stored_runs::the_run_of_a_test_is_explained_again"
        ));
        assert!(page.contains(">7 per s<") && page.contains(" ms exponential<"));
    }
}

/// A stricter workload with the name and the operations of one of Maelstrom's.
#[derive(Clone)]
struct NoIds;

#[derive(Clone, Debug, Serialize, Deserialize)]
enum IdOp {
    Generate,
}

impl Workload for NoIds {
    const NAME: &'static str = "unique-ids";
    const ABOUT: &'static str = "No id is right";
    type Op = IdOp;
    type Output = u64;
    type Session = u64;

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<IdOp> {
        Some(IdOp::Generate)
    }

    async fn perform(last: &mut u64, _: &Client, _: &IdOp) -> Result<u64, Error> {
        *last += 1;
        Ok(*last)
    }

    fn check(&self, _: &TypedHistory<IdOp, u64>) -> Verdict {
        Verdict::new(false).because(Reason::new("the ids are too small"))
    }
}

#[test]
fn a_workload_of_a_test_is_not_mistaken_for_one_of_the_same_name() {
    let test = Test::new(NoIds).nodes(1).concurrency(1).time_limit(secs(2));
    let folder = stored(test.rate(5.0).shrink(secs(0)).run::<Flood>());
    let sandbox = Sandbox::new(GLOMER);
    let path = folder.to_str().unwrap();
    let (code, text) = sandbox.glomer(&["explain", path]);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("the ids are too small"), "{text}");
    let (code, text) = sandbox.glomer(&["shrink", path, "--bin", bin("flood")]);
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("use `cargo glomer shrink`"), "{text}");
}

#[test]
fn shrinking_says_that_only_the_test_checks_eventually() {
    let test = flooding().eventually(|_: &BTreeMap<&str, &Flood>| panic!("never enough"));
    let folder = stored(test.rate(5.0).shrink(secs(0)).run::<Flood>());
    let (code, text) =
        Sandbox::new(GLOMER).glomer(&["shrink", folder.to_str().unwrap(), "--bin", bin("flood")]);
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("Only the test objected"), "{text}");
}

#[test]
fn faults_that_only_tests_have_do_not_hinder_the_explanation() {
    let test = flooding()
        .nemesis((SlowDisk, Kill))
        .nemesis_interval(ms(500));
    let folder = stored(test.shrink(secs(0)).run::<Flood>());
    assert!(read(&folder, "schedule.json").contains(r#""fault":"slow-disk""#));
    assert!(explained(&folder).contains("is lost."));
    let (code, text) =
        Sandbox::new(GLOMER).glomer(&["shrink", folder.to_str().unwrap(), "--bin", bin("flood")]);
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains(r#"cannot inject the fault "slow-disk""#),
        "{text}"
    );
}

#[test]
fn the_command_shrinks_a_test_with_its_faults_and_exact_settings() {
    // With more nodes, another one would pass the value on.
    let test = flooding()
        .nodes(2)
        .nemesis(OneMessage::dropped("broadcast"))
        .nemesis_interval(ms(500))
        .latency(Latency::constant(Duration::from_micros(300)));
    let folder = stored(test.shrink(secs(0)).run::<Flood>());
    let (code, text) =
        Sandbox::new(GLOMER).glomer(&["shrink", folder.to_str().unwrap(), "--bin", bin("flood")]);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("→ 1 operation, 1 fault"), "{text}");
    assert!(read(&folder, "smallest/schedule.json").contains(r#""latency":"0.3""#));
    for folder in [folder.join("smallest"), folder] {
        assert_eq!(
            json(&folder, "run.json")["case"]["settings"]["latency"],
            "0.3"
        );
    }
}

#[test]
fn the_run_of_a_cluster_is_explained_and_cannot_be_shrunk() {
    catch_unwind(|| {
        let mut cluster = Cluster::<Flood>::new(2).start();
        cluster.partition(["n0"], ["n1"]);
        cluster
            .call("n0", glomer_tests::flood::Broadcast { message: 4711 })
            .unwrap();
        cluster.run_for(secs(1));
        panic!("n1 lacks the value");
    })
    .unwrap_err();
    let name = "it.explain.stored_runs.the_run_of_a_cluster_is_explained_and_cannot_be_shrunk";
    let folder = glomer_test_support::built()
        .join("glomer-reports")
        .join(name);
    fs::remove_file(folder.join("index.html")).unwrap();
    assert!(explained(&folder).contains("n1 lacks the value"));
    let page = read(&folder, "explained/index.html");
    for part in ["4711", r#""kind":"partition""#, "GLOMER_SEED=0 cargo test"] {
        assert!(page.contains(part), "{part}");
    }
    assert!(read(&folder, "explained/node-logs/n0.states.js").contains("4711"));
    let (code, text) =
        Sandbox::new(GLOMER).glomer(&["shrink", folder.to_str().unwrap(), "--bin", bin("flood")]);
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("a `Cluster`"), "{text}");
}

#[test]
fn the_printed_command_of_the_smallest_run_is_short_and_repeats_it_exactly() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "test -w broadcast --nodes a$(id),b;x,c --time-limit 4 --rate 7 --clock virtual \
                   --nemesis partition --nemesis-interval 1 --seed 2 --bin";
    let words: Vec<&str> = options.split(' ').chain([bin("flood")]).collect();
    let (code, text) = sandbox.glomer(&words);
    assert_eq!(code, Some(1), "{text}");
    let history = sandbox.kept("smallest/history.edn");
    assert!(!text.contains("--what-if"), "{text}");
    let text = text + &sandbox.glomer(&["explain", "store/latest/smallest"]).1;
    let line = |after: &str| {
        text.split_once(after)
            .expect(&text)
            .1
            .lines()
            .next()
            .unwrap()
    };
    let command = line("To repeat this run:\n");
    let change = line("Try it:\n");
    for option in ["--nodes", "--time-limit", "--rate", "--nemesis", "--seed"] {
        assert!(!command.contains(option), "{command}");
    }
    let run = |command: &str| {
        let mut shell = std::process::Command::new("sh");
        shell
            .args(["-c", command])
            .current_dir(sandbox.dir())
            .output()
            .unwrap()
    };
    assert_eq!(run(command).status.code(), Some(1), "{command}");
    assert_eq!(sandbox.kept("history.edn"), history);
    let saved = run(change);
    assert_eq!(saved.status.code(), Some(0), "{saved:?}");
}

#[test]
fn shrinking_stores_no_other_failure() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.test(
        Path::new(bin("flood")),
        "--time-limit 3 --p-loss 0.9 --seed 1",
    );
    let crashing = sandbox.node(&[(
        "        peers = [",
        "        raise SystemExit(3)\n        peers = [",
    )]);
    let (code, text) = sandbox.glomer(&["shrink", "--bin", crashing.to_str().unwrap()]);
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("fails in another way") && text.contains("stored: value "),
        "{text}"
    );
    assert!(!sandbox.path("store/latest/smallest").exists());
}

#[test]
fn a_run_has_what_scripts_for_maelstrom_read() {
    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox.test(
        Path::new(bin("flood")),
        "--time-limit 2 first --latency 100 3 --seed 1 -- last",
    );
    let text = glomer_test_support::stdout(&output);
    let latencies = &sandbox.results()["workload"]["stable-latencies"];
    let line = format!(
        "{} ms median, {} ms maximum",
        latencies["0.5"], latencies["1"]
    );
    assert!(text.contains(&line), "{line} in {text}");
    let current = sandbox.path("store/current");
    let log = read(&current, "jepsen.log");
    assert!(
        log.contains(":msgs-per-op") && log.ends_with("\nEverything looks good!\n"),
        "{log}"
    );
    let args = &json(&current, "run.json")["case"]["args"];
    assert_eq!(*args, serde_json::json!(["first", "3", "last"]));
}

/// Panics in every second request.
#[derive(Default)]
struct Moody {
    requests: u64,
}

#[handler("generate", reply = "id")]
fn generate(node: &mut Moody) -> u64 {
    node.requests += 1;
    assert!(
        node.requests.is_multiple_of(2),
        "an odd request\nin two lines"
    );
    node.requests
}

#[test]
fn a_run_stays_invalid_if_only_the_test_objected() {
    let test = Test::new(UniqueIds).nodes(1).rate(5.0).time_limit(secs(2));
    let test = test.seeds([0]).shrink(secs(0));
    let tolerant = || test.clone().tolerate_panics();
    for (test, reason) in [
        (test.clone(), "an odd request"),
        (tolerant().judge(|_| panic!("too slow")), "too slow"),
        (tolerant().availability(Availability::Total), "Why: "),
        (
            tolerant().always::<(), Moody>(|_, turn| assert!(turn.state.requests < 3, "too many")),
            "too many",
        ),
    ] {
        let text = explained(&stored(test.run::<Moody>()));
        assert!(text.contains(reason), "{reason}: {text}");
    }
}

#[test]
fn wrong_replies_stay_the_first_reason() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[(
        r#"body["msg_id"], **"#,
        r#"0 if kind == "broadcast" else body["msg_id"], **"#,
    )]);
    sandbox.test(&node, "--time-limit 3 --seed 1");
    let text = explained(&sandbox.path("store/latest"));
    assert!(
        text.contains("Why: clients got no reply to `broadcast`."),
        "{text}"
    );
}

#[test]
fn the_stored_settings_replay_a_test_with_processes() {
    let test = flooding()
        .nemesis(Partition)
        .latency(Latency::uniform(ms(30)))
        .turn_latency(ms(7))
        .p_duplicate(0.25)
        .recovery_time(ms(1_140))
        .topology(Topology::Tree3);
    let folder = stored(test.shrink(secs(0)).run::<Flood>());
    let file = folder.join("schedule.json");
    let words = [
        "test",
        "--no-shrink",
        "--bin",
        bin("flood"),
        "--schedule",
        file.to_str().unwrap(),
    ];
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = sandbox.glomer(&words);
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(sandbox.kept("history.edn"), read(&folder, "history.edn"));
    let results = json(&sandbox.path("store/latest"), "results.json");
    for key in ["net", "workload", "why"] {
        assert_eq!(results[key], json(&folder, "results.json")[key]);
    }
    assert!(sandbox.kept("index.html").contains(">tree3<"));
}

#[test]
fn a_schedule_from_the_code_of_a_test_keeps_its_delays() {
    // Schedules of earlier commands that name no delay have 2 ms.
    let delay = ":turn-latency-ms [0.0 10.0]";
    let test = flooding().judge(move |run| assert!(!run.results.map.to_string().contains(delay)));
    let tests = test.shrink(secs(0)).run::<Flood>();
    let tested = tests.refused().unwrap();
    let sandbox = Sandbox::new(GLOMER);
    let mut schedule = tested.run.schedule.clone();
    schedule.failed_check = None;
    sandbox.write("schedule.json", schedule.to_json().unwrap());
    sandbox.test(Path::new(bin("flood")), "--schedule schedule.json");

    assert!(sandbox.kept("results.edn").contains(delay));
}

#[test]
fn a_replay_takes_the_last_value_of_a_repeated_option() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--time-limit 2 --seed 1 --turn-latency 1 --turn-latency=9";
    sandbox.test(Path::new(bin("flood")), options);
    let history = sandbox.kept("history.edn");
    sandbox.test(
        Path::new(bin("flood")),
        "--schedule store/latest/schedule.json",
    );
    assert_eq!(sandbox.stored_runs(), 2);
    assert_eq!(sandbox.kept("history.edn"), history);
}

#[test]
fn a_run_from_elsewhere_is_shrunk_with_a_program_from_here() {
    let sandbox = Sandbox::new(GLOMER);
    let gone = sandbox.path("gone");
    std::os::unix::fs::symlink(bin("flood"), &gone).unwrap();
    sandbox.test(&gone, "--time-limit 3 --p-loss 0.9 --seed 1");
    fs::remove_file(gone).unwrap();
    let of_test = stored(flooding().nemesis(Partition).shrink(secs(0)).run::<Flood>());
    for folder in [sandbox.path("store/latest"), of_test] {
        let path = folder.to_str().unwrap();
        let (code, text) = sandbox.glomer(&["shrink", path]);
        assert_eq!(code, Some(255), "{text}");
        assert!(text.contains("add --bin, --package or --example"), "{text}");
        let (code, text) = sandbox.glomer(&["shrink", path, "--bin", bin("flood")]);
        assert_eq!(code, Some(1), "{text}");
        assert!(text.contains("→ 1 operation"), "{text}");
        let smallest = read(&folder, "smallest/schedule.json");
        assert!(
            smallest.contains(bin("flood")) && !smallest.contains("/gone"),
            "{smallest}"
        );
    }
}
