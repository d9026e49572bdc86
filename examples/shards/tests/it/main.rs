//! Tests the store under faults, in this process and as processes.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

use glomer_runtime::sim::{Program, secs};
use glomer_workbench::{Test, Tests, faults};
use shards::{Bug, Server, Shards, program};

fn search() -> Test {
    let test = Test::new(Shards::default()).nodes(4);
    test.nemesis(faults::all())
}

#[test]
fn appends_take_effect_exactly_once() {
    let test = search().time_limit(secs(15)).seeds(0..27);
    test.run_programs(program).assert_valid();
}

fn search_for(bug: Bug, test: Test) -> Tests {
    let tests = test.run_programs(|node| match node {
        0 => program(node),
        _ => Program::with(move |_| Server::with_bug(bug)),
    });
    let failed = tests.refused().expect("a run fails");
    println!("{bug:?}: run {}", failed.seed + 1);
    tests
}

/// Returns the first reason of the first failure. It must be about servers, not about the controller.
fn reason(bug: Bug) -> String {
    let tests = search_for(bug, search().shrink(secs(0)));
    let reason = tests
        .refused()
        .unwrap()
        .results
        .why
        .decisive_reason()
        .unwrap();
    let text = reason.to_string();
    assert!(
        !text.contains("on n0") && !reason.headline().contains("n0"),
        "{text}"
    );
    text
}

#[test]
fn a_search_finds_an_append_that_took_effect_twice() {
    for bug in [Bug::NoDedup, Bug::DedupNotMoved] {
        assert!(reason(bug).starts_with("no order of operations explains Get"));
    }
}

#[test]
fn a_search_finds_a_shard_that_came_back_from_the_past() {
    assert!(reason(Bug::StaleInstall).starts_with("no order of operations explains Get"));
}

#[test]
fn a_search_finds_the_server_that_lacks_its_shard() {
    for bug in [Bug::InstallNotSaved, Bug::NoResume] {
        let reason = reason(bug);
        let (node, rest) = reason.split_once(" is stuck").expect(&reason);
        assert!(
            rest.contains(&format!("{node} replied temporarily-unavailable")),
            "{reason}"
        );
        let first_state = rest.split("State of ").nth(1).unwrap();
        assert!(
            first_state.starts_with(&format!("{node}: Server")),
            "{reason}"
        );
    }
}

#[test]
fn a_failure_does_not_list_each_retry() {
    let test = search().time_limit(secs(2));
    let tests = search_for(Bug::InstallNotSaved, test.shrink(secs(0)));
    let failure = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    let text = failure.downcast::<String>().unwrap();
    let refusals = text.matches("error code=11").count();
    assert!(
        text.contains("unfinished: ") && (1..20).contains(&refusals),
        "{text}"
    );
}

#[test]
fn one_binary_has_both_roles() {
    let store = tempfile::tempdir().unwrap();
    for clock in [
        "virtual --time-limit 10 --nemesis all",
        "real --time-limit 1 --rate 30",
    ] {
        let options = format!("test -w shards --node-count 3 --seed 1 --clock {clock}");
        let mut command = Command::new(env!("CARGO_BIN_EXE_shards"));
        command
            .args(options.split(' '))
            .arg("--store")
            .arg(store.path());
        let output = command
            .args(["--bin", env!("CARGO_BIN_EXE_shardd")])
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.success() && !text.contains("state type"),
            "{text}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn appends_take_effect_exactly_once() {
        let tests = search().seeds(0..500).run_programs(program);
        println!("{}", tests.evidence());
        tests.assert_valid();
    }

    #[test]
    #[ignore = "slow"]
    fn each_bug_shrinks_to_a_few_operations() {
        use Bug::{DedupNotMoved, InstallNotSaved, NoDedup, NoResume, StaleInstall};
        for bug in [
            NoDedup,
            DedupNotMoved,
            StaleInstall,
            InstallNotSaved,
            NoResume,
        ] {
            let tests = search_for(bug, search());
            let smallest = tests.smallest().expect("the run shrinks");
            assert!(smallest.schedule.operations.len() <= 20, "{bug:?}");
        }
    }
}
