//! The environment steers the search of each test, and a test can count its failures.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Mutex;
use std::{fs, thread};

use glomer_runtime::prelude::*;
use glomer_test::Test;
use glomer_test::verdict::Validity;
use serde_json::Value;

use super::{echoes, failure, per_run};

#[derive(Debug, Default)]
struct Echoing;

#[handler("echo", reply = "echo")]
fn echo(_: &Echoing, echo: Value) -> Value {
    echo
}

/// Runs a test of the module `child`. Returns whether it passed, the seeds that it ran, and its output.
fn run(name: &str, variables: &[(&str, &str)]) -> (bool, Vec<u64>, String) {
    let mut child = glomer_test_support::child(name);
    let output = child
        .arg("--nocapture")
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let seeds = text
        .lines()
        .find_map(|line| Some(line.split_once("seeds: ")?.1));
    let seeds = seeds.map_or(Vec::new(), |seeds| serde_json::from_str(seeds).unwrap());
    (output.status.success(), seeds, text)
}

#[test]
fn a_range_replaces_the_seeds() {
    assert_eq!(
        run("searches", &[("GLOMER_SEEDS", "1000..1003")]).1,
        [1000, 1001, 1002]
    );
    assert_eq!(
        run("searches", &[("GLOMER_SEEDS", "50..")]).1,
        Vec::from_iter(50..58)
    );
    assert_eq!(
        run("searches", &[("GLOMER_SEEDS", "")]).1,
        Vec::from_iter(0..8)
    );
    assert_eq!(
        run(
            "searches",
            &[("GLOMER_SEEDS", "5..7"), ("GLOMER_SEARCH_TIME", "2h")]
        )
        .1,
        [5, 6]
    );
    assert_eq!(
        run(
            "searches",
            &[("GLOMER_SEEDS", "5..7"), ("GLOMER_SEED", "3")]
        )
        .1,
        [3]
    );
}

#[test]
fn random_seeds_differ_and_the_test_prints_the_first() {
    let [first, second] = [(); 2].map(|()| run("searches", &[("GLOMER_SEEDS", "random")]));
    assert_ne!(first.1, second.1);
    let (_, seeds, text) = first;
    assert_eq!(seeds.len(), 8);
    assert!(text.contains(&format!("from seed {}", seeds[0])), "{text}");
}

#[test]
fn a_search_time_continues_beyond_the_seeds_and_ends_the_search() {
    let (has_passed, _, text) = run("fails_with_seed_20", &[("GLOMER_SEARCH_TIME", "2h")]);
    assert!(!has_passed && text.contains("with seed 20"), "{text}");
    let (has_passed, seeds, text) = run("searches", &[("GLOMER_SEARCH_TIME", "1ns")]);
    assert!(has_passed && seeds == [0], "{text}");
}

#[test]
fn the_number_of_jobs_is_that_of_the_threads() {
    let (has_passed, _, text) = run("has_one_thread", &[("GLOMER_JOBS", "1")]);
    assert!(has_passed, "{text}");
}

#[test]
fn a_wrong_value_fails_the_test() {
    for (name, value) in [
        ("GLOMER_SEEDS", "100"),
        ("GLOMER_SEEDS", "5..5"),
        ("GLOMER_SEARCH_TIME", "soon"),
        ("GLOMER_JOBS", "0"),
        ("GLOMER_KEEP_GOING", "maybe"),
    ] {
        let (has_passed, _, text) = run("searches", &[(name, value)]);
        assert!(
            !has_passed && text.contains(&format!("{name}={value}: must be")),
            "{text}"
        );
    }
}

#[test]
fn replays_and_exhaustive_tests_keep_their_seeds_and_say_so() {
    for name in ["replays", "is_exhaustive"] {
        let (has_passed, seeds, text) = run(
            name,
            &[("GLOMER_SEEDS", "9..12"), ("GLOMER_SEARCH_TIME", "2h")],
        );
        assert!(has_passed && seeds == [0], "{text}");
        assert!(
            text.contains("GLOMER_SEEDS has no effect")
                && text.contains("GLOMER_SEARCH_TIME has no effect"),
            "{text}"
        );
    }
}

#[test]
fn a_test_that_keeps_going_counts_each_failure_once_by_its_kind() {
    let test = echoes().seeds(0..30).keep_going().judge(|tested| {
        assert!(tested.seed % 10 != 3, "a rare bug");
        assert!(tested.seed % 5 != 4, "a frequent bug");
    });
    let tests = test.shrink(std::time::Duration::ZERO).run::<Echoing>();
    assert_eq!(
        [Validity::True, Validity::False].map(|verdict| tests.count(verdict)),
        [21, 9]
    );
    assert_eq!(tests.refused().unwrap().seed, 3);

    let text = failure(tests);
    let rows = text.lines().rev().take(2);
    let rows = Vec::from_iter(rows.map(|row| Vec::from_iter(row.split_whitespace().take(2))));
    assert_eq!(rows, [["3", "3"], ["6", "4"]], "{text}");
}

/// Returns the seeds of the runs that the output of a test leads to.
fn seeds_of_printed_runs(text: &str) -> Vec<u64> {
    let folders = text
        .lines()
        .filter_map(|line| line.split_once("glomer explain "));
    let seed = |(_, folder): (&str, &str)| {
        let whole = Path::new(folder.trim_end_matches("/smallest"));
        let schedule = fs::read(whole.join("schedule.json")).unwrap();
        serde_json::from_slice::<Value>(&schedule).unwrap()["seed"]
            .as_u64()
            .unwrap()
    };
    folders.map(seed).collect()
}

#[test]
fn a_test_that_keeps_going_stores_and_prints_each_kind_of_failure_at_once() {
    // Without `--nocapture`.
    let mut child = glomer_test_support::child("is_killed_after_failures");
    let output = child.env("GLOMER_JOBS", "1").output().unwrap();
    let text = glomer_test_support::stderr(&output);
    assert_eq!(output.status.code(), Some(9), "{text}");
    assert_eq!(seeds_of_printed_runs(&text), [1, 4], "{text}");
    assert_eq!(
        text.matches("child::is_killed_after_failures -- --include-ignored")
            .count(),
        2,
        "{text}"
    );
}

#[test]
fn the_shards_of_a_test_keep_their_own_failures() {
    let outputs =
        ["10..20", "20..30"].map(|seeds| run("always_fails", &[("GLOMER_SEEDS", seeds)]).2);
    // Each prints its run at once, and the smallest run at its end.
    assert_eq!(
        outputs.each_ref().map(|text| seeds_of_printed_runs(text)),
        [[10, 10], [20, 20]]
    );
    assert!(
        outputs[0].contains("seed-10/smallest/schedule.json"),
        "{}",
        outputs[0]
    );
}

mod slow {
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;

    #[test]
    #[ignore = "slow"]
    fn a_long_search_prints_its_progress_to_a_pipe() {
        let mut child = glomer_test_support::child("never_ends");
        let child = child
            .env("GLOMER_SEARCH_TIME", "5m")
            .env("GLOMER_JOBS", "1");
        let mut child = child
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
        let has_progress = lines.any(|line| line.unwrap().contains(" valid"));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(has_progress);
    }

    mod child {
        #[test]
        #[ignore = "child"]
        fn never_ends() {
            super::super::echoes()
                .run::<super::super::Echoing>()
                .assert_valid();
        }
    }
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn is_killed_after_failures() {
        let test = echoes()
            .seeds([0, 1, 2, 4, 5, 9_000])
            .keep_going()
            .judge(|tested| {
                assert!(![1, 2, 5].contains(&tested.seed), "one bug");
                assert!(tested.seed != 4, "another bug");
                if tested.seed == 9_000 {
                    std::process::exit(9);
                }
            });
        test.run::<Echoing>().assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn always_fails() {
        echoes()
            .judge(|_| panic!("a bug"))
            .run::<Echoing>()
            .assert_valid();
    }

    fn print_seeds(test: Test) {
        let seeds = BTreeSet::from_iter(per_run::<Echoing, _>(test, |tested| tested.seed));
        println!("seeds: {:?}", Vec::from_iter(seeds));
    }

    #[test]
    #[ignore = "child"]
    fn searches() {
        print_seeds(echoes());
    }

    #[test]
    #[ignore = "child"]
    fn fails_with_seed_20() {
        print_seeds(echoes().judge(|tested| assert!(tested.seed != 20)));
    }

    #[test]
    #[ignore = "child"]
    fn has_one_thread() {
        static RUNNING: Mutex<()> = Mutex::new(());
        let test = echoes().seeds(0..200).judge(|_| {
            let _alone = RUNNING.try_lock().expect("no other run is being judged");
            (0..1_000).for_each(|_| thread::yield_now());
        });
        test.run::<Echoing>().assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn replays() {
        let schedule = r#"{"version": 15, "workload": "echo", "seed": 0, "nodes": ["n0"], "concurrency": 1,
            "time-limit": 1, "operations": [{"thread": 0, "at": 0.1, "f": "echo", "value": "\"a\""}], "faults": []}"#;
        print_seeds(
            Test::new(glomer_test::workloads::Echo)
                .schedule(serde_json::from_str(schedule).unwrap()),
        );
    }

    #[test]
    #[ignore = "child"]
    fn is_exhaustive() {
        print_seeds(echoes().seeds([0]).exhaustive(0));
    }
}
