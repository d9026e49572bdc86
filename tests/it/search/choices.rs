//! What nodes in processes of their own can ask of a search.

use glomer_test::faults::schedule::Schedule;
use glomer_test_support::{Sandbox, in_one_line};

use crate::{GLOMER, bin};

/// Tests the node `searched` in virtual time. Returns the exit code, and the output in one line.
fn test(sandbox: &Sandbox, options: &str) -> (Option<i32>, String) {
    let common = "test -w echo --clock virtual --node-count 2 --time-limit 2 --rate 5";
    let words = common.split(' ').chain(["--bin", bin("searched")]);
    let (code, text) = sandbox.glomer(&words.chain(options.split(' ')).collect::<Vec<_>>());
    (code, in_one_line(&text))
}

#[test]
fn a_search_counts_the_cases_of_nodes_and_fails_without_one() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = test(&sandbox, "--seed 0 --runs 3");
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains(r#""a client asked" in 3 runs"#), "{text}");

    let (code, text) = test(&sandbox, "--seed 0 --runs 3 -- unreached");
    assert_eq!(code, Some(2), "{text}");
    assert!(
        text.contains(r#"fails because no run reached "a client asked""#),
        "{text}"
    );

    let allowed =
        "test -w echo --clock virtual --node-count 1 --time-limit 2 --runs 3 --allow-unreached";
    let more = [
        "a client asked",
        "--bin",
        bin("searched"),
        "--",
        "unreached",
    ];
    let (code, text) = sandbox.glomer(&allowed.split(' ').chain(more).collect::<Vec<_>>());
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn a_search_of_one_seed_warns_of_an_unreached_case() {
    for (node, warns) in [("", false), (" -- unreached", true)] {
        let (code, text) = test(&Sandbox::new(GLOMER), &format!("--seed 0 --runs 1{node}"));
        assert_eq!(code, Some(0), "{text}");
        let warning: &str = r#"Warning: no run reached "a client asked""#;
        assert_eq!(text.contains(warning), warns, "{text}");
    }
}

#[test]
fn only_a_search_draws_options_and_its_commands_repeat_them() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = test(&sandbox, "--seed 0 --runs 8 --until-failure -- options");
    assert_eq!(code, Some(1), "{text}");
    assert!(
        text.contains("→ 1 operation, 0 faults, lies = true"),
        "{text}"
    );
    assert!(
        sandbox
            .kept("schedule.json")
            .contains(r#""choices": {"lies":"true"}"#)
    );

    for (options, expected) in [
        ("--seed 0 --runs 8 --choose lies=false -- options", 0),
        ("--seed 0 -- options", 0),
        ("--seed 0 --no-shrink --choose lies=true -- options", 1),
    ] {
        let (code, text) = test(&sandbox, options);
        assert_eq!(code, Some(expected), "{options}: {text}");
    }
}

#[test]
fn a_mistyped_value_of_an_option_blames_no_node() {
    let (code, text) = test(
        &Sandbox::new(GLOMER),
        "--seed 0 --runs 2 --choose lies=False -- options",
    );
    assert_eq!(code, Some(255), "{text}");
    assert!(
        text.contains("Why: the option `lies` has no value False;"),
        "{text}"
    );
}

#[test]
fn a_stored_schedule_keeps_its_option() {
    let sandbox = Sandbox::new(GLOMER);
    let stored = include_str!("../../stored/version-3/choices.json");
    sandbox.write("stored.json", stored);
    let (code, text) = test(&sandbox, "--schedule stored.json --no-shrink -- options");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("a lie"), "{text}");
}

#[test]
fn the_command_requires_progress_and_explains_its_lack_again() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = test(&sandbox, "-w lin-kv --require-progress --rate 0 --seed 0");
    let expected = "Why: n0 and n1 are stuck";
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains(expected), "{text}");
    let (code, text) = sandbox.glomer(&["explain", "store/latest"]);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains(expected), "{text}");

    let (code, text) = test(&sandbox, "--require-progress --probes false");
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("progress needs the probes"), "{text}");
}

#[test]
fn a_passing_search_warns_of_random_numbers_of_the_system() {
    let (code, text) = test(&Sandbox::new(GLOMER), "--seed 0 --runs 2 -- random");
    assert_eq!(code, Some(0), "{text}");
    assert!(
        text.contains("Seeds that may not reproduce their runs: 1, first 0"),
        "{text}"
    );
    assert!(text.contains("`thread_rng`"), "{text}");
    let closing = "Valid, but seed 0 may not reproduce its run [unrepeatable].";
    assert!(text.contains(closing), "{text}");
}

#[test]
fn a_log_that_an_early_end_cut_off_is_not_a_difference() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let printed = |log: &str| -> String {
        let sandbox = Sandbox::new(GLOMER);
        let node = sandbox.path("node.sh");
        let refusal =
            r#"{"src":"n0","dest":"c0","body":{"type":"error","code":13,"in_reply_to":1}}"#;
        let script =
            format!("read -r init\necho >>$0.starts\n{log} >&2\necho '{refusal}'\nread -r rest\n");
        std::fs::write(&node, script).unwrap();
        let words = "test -w echo --clock virtual --node-count 1 --no-shrink --bin /bin/sh --";
        let words: Vec<&str> = words.split(' ').chain(node.to_str()).collect();
        sandbox.glomer(&words).1
    };
    // Each start writes one line more than the one before it.
    let longer: String = printed("cat $0.starts");
    assert!(longer.contains("instead of init_ok"), "{longer}");
    assert!(!longer.contains("not deterministic"), "{longer}");
    let other: String = printed("wc -l $0.starts");
    assert!(other.contains("not deterministic"), "{other}");
}

#[test]
fn a_traced_node_repeats_with_random_numbers_of_the_system() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let (code, text) = test(
        &Sandbox::new(GLOMER),
        "--seed 0 --runs 2 --traced -- random",
    );
    assert_eq!(code, Some(0), "{text}");
    assert!(!text.contains("may not reproduce"), "{text}");
    assert!(text.contains(r#""a client asked" in 2 runs"#), "{text}");
}

#[test]
fn a_restarted_process_gets_a_new_connection() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--seed 0 --nemesis kill --nemesis-interval 0.3 --log-net-recv --links";
    for (links, learns) in [("tcp", true), ("ordered", false)] {
        let (_, text) = test(&sandbox, &format!("{options} {links}"));
        assert_eq!(text.contains(r#"{"type":"reconnected"}"#), learns, "{text}");
        assert!(
            sandbox
                .kept("run.json")
                .contains(&format!(r#""links": "{links}""#))
        );
    }
}

#[test]
fn an_option_that_no_node_offered_makes_a_search_unknown() {
    let (code, text) = test(
        &Sandbox::new(GLOMER),
        "--seed 0 --runs 2 --choose lise=true",
    );
    assert_eq!(code, Some(2), "{text}");
    let last = "no node offered the option `lise`";
    assert!(text.contains(last), "{text}");
}

#[test]
fn a_seed_that_leaves_out_a_fault_leaves_out_its_probability() {
    let common = "test -w broadcast --clock virtual --node-count 4 --time-limit 2 --rate 20 --seed 0 --runs 12 \
        --no-shrink --probes false --nemesis partition,loss,duplicate --p-loss 1 --p-duplicate 1";
    for swarm in [None, Some("--swarm")] {
        let node = bin("witness");
        let mut words: Vec<&str> = common.split_whitespace().chain(swarm).collect();
        words.extend(["--bin", node, "--"]);
        let sandbox = Sandbox::new(GLOMER);
        let (code, text) = sandbox.glomer(&[&words[..], &["correct", "broadcast"]].concat());
        assert_eq!(code, Some(0), "{text}");

        // The runs of a wrong node are stored, with the options that repeat them.
        sandbox.glomer(&[&words[..], &["sends-once", "broadcast"]].concat());
        let mut left_out = 0;
        for run in std::fs::read_dir(sandbox.path("store/broadcast")).unwrap() {
            let schedule = Schedule::open(run.unwrap().path().join("schedule.json")).unwrap();
            for fault in ["loss", "duplicate"] {
                let mut words = schedule.settings["nemesis"].split(',');
                let has_fault = words.any(|word| word == fault);
                assert_eq!(
                    schedule.settings.contains_key(&format!("p-{fault}")),
                    has_fault
                );
                left_out += usize::from(!has_fault);
            }
        }
        assert!(left_out > 0);
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_limit_of_shrinking_is_an_option() {
        // One replay takes all turns that a second of the limit allows. The default limit suffices.
        let (code, text) = test(
            &Sandbox::new(GLOMER),
            "--seed 0 --choose lies=true --time-limit 20 --shrink-limit 1 -- options busy",
        );
        assert_eq!(code, Some(1), "{text}");
        assert!(text.contains("the search reached its limit"), "{text}");
    }
}

#[test]
fn a_process_takes_rare_paths_only_during_the_load() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = test(&sandbox, "--seed 0 --choose slow_path=25% -- rare");
    assert_eq!(code, Some(0), "{text}");
    let taken = ["n0", "n1"].map(|node| {
        sandbox
            .kept(&format!("node-logs/{node}.log"))
            .matches("rare path")
            .count()
    });
    let echoes = |file: &str| sandbox.kept(file).matches(":type :ok").count();
    assert!(echoes("probes.edn") > 0);
    assert_eq!(taken[0] + taken[1], echoes("history.edn"));
}
