//! Kills land inside turns, and the fault `power-loss` drops what a process has not synced.

use std::collections::{BTreeMap, BTreeSet};

use glomer_test::faults;
use glomer_test_support::{Sandbox, has_tracer, in_one_line};
use serde_json::{Value, json};

use crate::GLOMER;

pub(crate) const STORES: &str = include_str!("../../nodes/stores.py");
const FILES: &str = include_str!("../../nodes/files.py");

const SEARCH: &str = "-w g-set --node-count 1 --time-limit 2 --clock virtual --seed 0";

pub(crate) fn glomer(sandbox: &Sandbox, options: &str, how: &str) -> (Option<i32>, String) {
    let command = format!("test {options} --bin ./node.py -- {how}");
    let (code, text) = sandbox.glomer(&command);
    (code, in_one_line(&text))
}

/// Runs a search. Returns its exit code, and the number of invalid runs.
pub(crate) fn count_invalid(sandbox: &Sandbox, options: &str, how: &str) -> (Option<i32>, usize) {
    let command = format!("test {options} --json --bin ./node.py -- {how}");
    let (code, text) = sandbox.glomer(&command);
    let runs = text.lines().flat_map(serde_json::from_str::<Value>);
    let invalid = runs.filter(|results| results["valid?"] == false);
    (code, invalid.count())
}

pub(crate) fn sandbox(node: &str) -> Sandbox {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(node);
    sandbox
}

/// Replays two adds and these faults.
pub(crate) fn replay(
    sandbox: &Sandbox,
    seed: u64,
    faults: Value,
    how: &str,
) -> (Option<i32>, String) {
    let add = |at: f64, value: &str| json!({"thread": 0, "at": at, "f": "add", "value": value});
    let schedule = json!({
        "version": 7, "workload": "g-set", "seed": seed, "nodes": ["n0"], "concurrency": 1, "time-limit": 3.0,
        "operations": [add(0.0, "1"), add(1.1, "2")], "faults": faults,
    });
    sandbox.write("run.json", schedule.to_string());
    glomer(
        sandbox,
        "--schedule run.json --clock virtual --no-shrink",
        how,
    )
}

pub(crate) fn crash(fault: &str, value: &str) -> Value {
    json!([{"fault": fault, "value": value, "begin": 1.0, "end": 2.0, "effects": [{"kill": "n0"}]}])
}

fn final_crash(value: &str) -> Value {
    json!([{"fault": "power-loss", "value": value, "begin": 0.0, "effects": []}])
}

/// Checks that a search finds the bug, and that its smallest run replays, and passes with the fixed node.
fn assert_found(fault: &str, wrong: &str, fixed: &str, why: &str) {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    let options =
        format!("{SEARCH} --nemesis {fault} --runs 20 --until-failure --jobs 1 --shrink-limit 600");
    let (code, text) = glomer(&sandbox, &options, wrong);
    assert!(code == Some(1) && text.contains(why), "{text}");
    let smallest = sandbox.kept("smallest/schedule.json");
    let schedule: Value = serde_json::from_str(&smallest).unwrap();
    assert!(schedule["version"].as_u64() >= Some(7));
    // A crash that waits for a number of steps needs the operations that take them.
    assert!(
        schedule["operations"].as_array().unwrap().len() <= 10,
        "{smallest}"
    );
    let history = sandbox.kept("smallest/history.edn");

    sandbox.write("run.json", smallest);
    let (code, text) = glomer(&sandbox, "--schedule run.json --no-shrink", wrong);
    assert!(code == Some(1) && text.contains(why), "{text}");
    assert_eq!(sandbox.kept("history.edn"), history);
    let (_, text) = sandbox.glomer(&["explain", "store/latest"]);
    assert!(text.contains(why), "{text}");
    let (code, text) = glomer(&sandbox, "--schedule run.json --no-shrink", fixed);
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn a_search_finds_a_node_that_never_syncs() {
    assert_found(
        "power-loss",
        "never-syncs",
        "appends",
        "had not synced its write to `set`",
    );
}

#[test]
fn a_power_loss_names_what_a_node_that_renames_has_not_synced() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    let fault = || crash("power-loss", "#glomer/crash {:drops-unsynced? true}");
    for (how, why) in [
        ("renames-unsynced-file", "its write to `set`"),
        (
            "renames-in-unsynced-folder",
            "its rename of `set.new` to `set`",
        ),
    ] {
        let mut runs = (0..20).map(|seed| replay(&sandbox, seed, fault(), how));
        let (_, text) = runs.find(|(code, _)| *code == Some(1)).expect(how);
        assert!(
            text.contains(&format!(
                "At 1.000 s, n0 lost power, and had not synced {why}."
            )),
            "{text}"
        );
        let (code, text) = replay(&sandbox, 0, crash("kill", ":one"), how);
        assert_eq!(code, Some(0), "{text}");
    }
}

#[test]
fn a_kill_lands_after_the_step_that_its_schedule_names() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    // The second add takes three steps: the truncation, the write and the reply.
    for (steps, expected, stored) in [(1, 1, ""), (2, 0, "write to `set`"), (3, 0, "add_ok to")] {
        let value = format!("#glomer/crash {{:target :one, :after-steps {steps}}}");
        let (code, text) = replay(&sandbox, 0, crash("kill", &value), "rewrites");
        assert_eq!(code, Some(expected), "{text}");
        let history = sandbox.kept("history.edn");
        let acknowledged = history
            .lines()
            .filter(|op| op.contains(":type :ok") && op.contains(":f :add"));
        assert_eq!(
            acknowledged.count(),
            if steps == 3 { 2 } else { 1 },
            "{history}"
        );
        assert!(
            sandbox
                .kept("index.html")
                .contains(&format!("right after its {stored}"))
        );
    }
    let (code, text) = replay(
        &sandbox,
        0,
        crash("kill", "#glomer/crash {:after-steps 0}"),
        "appends",
    );
    assert!(
        code == Some(255) && text.contains("faults[0]") && text.contains("from 1 upwards"),
        "{text}"
    );
}

#[test]
fn a_run_ends_at_the_acknowledgement_and_an_older_schedule_after_its_turn() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    let (code, text) = replay(
        &sandbox,
        0,
        final_crash("[:after-probes :kill]"),
        "replies-first",
    );
    assert_eq!(code, Some(1), "{text}");
    assert!(
        text.contains("all nodes were killed right after an acknowledged write"),
        "{text}"
    );
    let (code, text) = replay(&sandbox, 0, final_crash(":after-probes"), "replies-first");
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn kills_keep_unsynced_writes_and_name_the_other_fault_once() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    let (code, text) = glomer(
        &sandbox,
        &format!("{SEARCH} --nemesis kill --runs 2"),
        "never-syncs",
    );
    assert_eq!(code, Some(0), "{text}");
    assert!(
        text.contains("2 runs ended with a kill of all nodes"),
        "{text}"
    );
    assert_eq!(text.matches("power").count(), 1, "{text}");
    assert!(text.contains("add the fault `power-loss`"), "{text}");

    let (code, text) = glomer(
        &sandbox,
        &format!("{SEARCH} --nemesis power-loss --runs 2"),
        "renames",
    );
    assert_eq!(code, Some(0), "{text}");
    assert!(
        text.contains("2 runs ended with a power loss") && !text.contains("add the fault"),
        "{text}"
    );
}

/// Runs `files.py` under power losses that let each start finish, and returns the contents that each scenario left.
fn outcomes(losses: u32, argument: &str) -> (BTreeMap<String, BTreeSet<String>>, String) {
    let sandbox = sandbox(FILES);
    let loss = |second: u32| {
        json!({
            "fault": "power-loss", "value": "#glomer/crash {:drops-unsynced? true}",
            "begin": second, "end": f64::from(second) + 0.5, "effects": [{"kill": "n0"}],
        })
    };
    let schedule = json!({
        "version": 7, "workload": "echo", "seed": 1, "nodes": ["n0"], "concurrency": 1, "time-limit": losses + 1,
        "operations": [{"thread": 0, "at": 0.0, "f": "echo", "value": "\"hello\""}],
        "faults": Vec::from_iter((1..=losses).map(loss)),
    });
    sandbox.write("run.json", schedule.to_string());
    let (code, text) = glomer(&sandbox, "--schedule run.json --clock virtual", argument);
    assert_eq!(code, Some(0), "{text}");
    let mut outcomes: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for line in sandbox.kept("node-logs/n0.log").lines() {
        let (scenario, contents) = serde_json::from_str(line).unwrap();
        outcomes.entry(scenario).or_default().insert(contents);
    }
    (outcomes, text)
}

/// The scenarios, each with what a power loss may leave. The last outcome has all changes.
const OUTCOMES: &[(&str, &[&str])] = &[
    ("append", &["a=old", "a=old1", "a=old12"]),
    ("synced append", &["a=old12"]),
    ("append with O_DSYNC", &["a=old12"]),
    (
        "sectors",
        &[
            "a=[old][old]",
            "a=[old][new]",
            "a=[new][old]",
            "a=[new][new]",
        ],
    ),
    ("rewrite", &["a=old", "a=", "a=n", "a=ne"]),
    ("growth", &["a=old", "a=old00"]),
    ("map", &["a=old", "a=new"]),
    ("synced map", &["a=new"]),
    ("new file", &["a=old", "a=old b=", "a=old b=x"]),
    ("synced file in new folders", &["a=old e/f/b=x"]),
    ("synced copy", &["a=old b=old"]),
    ("removal", &["a=old", ""]),
    ("synced removal", &[""]),
    ("rename", &["a=old b=x", "a=x"]),
    ("sync of a renamed file", &["a=x"]),
    ("sync of a renamed folder", &["a=old e/a=old", "e/a=old"]),
    ("sync of a relinked file", &["b=old"]),
    ("rename of an unsynced file", &["a=", "a=x"]),
    ("rename between folders", &["d/a=old"]),
    ("rename out of a removed folder", &["e/a=old"]),
    ("attributes", &["a=old mode 400, time 1000, tag"]),
    ("rotation", &["a=x b=old"]),
    ("links", &["a=old1 b=old1 c=old1"]),
];

#[test]
fn a_power_loss_keeps_everything_after_a_call_that_it_does_not_know() {
    if !has_tracer() {
        return;
    }
    let (outcomes, text) = outcomes(10, "moves-a-file-in");
    for (scenario, possible) in OUTCOMES {
        assert_eq!(
            Vec::from_iter(&outcomes[*scenario]),
            possible[possible.len() - 1..],
            "{scenario}"
        );
    }
    assert!(
        text.contains("kept all unsynced writes") && text.contains("Valid, but"),
        "{text}"
    );
}

#[test]
fn a_glomer_node_syncs_its_real_store_under_the_fault() {
    if !has_tracer() {
        return;
    }
    let command = "test -w broadcast --node-count 3 --time-limit 2 --clock virtual --seed 0 --runs 4 --nemesis power-loss \
                   --nemesis-targets any --bin";
    let mut words: Vec<&str> = command.split_whitespace().collect();
    words.push(env!("CARGO_BIN_EXE_broadcast-node"));
    let (code, text) = Sandbox::new(GLOMER).glomer(&words);
    assert_eq!(code, Some(0), "{text}");
    assert!(
        text.contains("4 runs ended with a power loss") && !text.contains("Warning"),
        "{text}"
    );
}

#[test]
fn a_power_loss_drops_the_unsynced_files_of_the_working_directory() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(&STORES.replace(r#"os.environ["GLOMER_DISK"]"#, r#"".""#));
    let crash = final_crash("[:after-probes :power-loss]");
    let (code, text) = replay(&sandbox, 0, crash, "never-syncs");
    assert_eq!(code, Some(1), "{text}");
}

#[test]
fn the_fault_is_in_no_set_and_is_refused_in_real_time() {
    assert!(faults::all().named("power-loss").is_none());
    let (code, text) = glomer(&sandbox(STORES), "-w g-set --nemesis power-loss", "appends");
    assert!(
        code == Some(255) && text.contains("power losses need virtual time"),
        "{text}"
    );
}

#[test]
fn a_node_that_cannot_restart_names_what_it_had_not_synced() {
    if !has_tracer() {
        return;
    }
    // This node notices that its set has become empty.
    let node = STORES
        .replace(
            "elements = load()",
            "elements = load()\nassert elements or not os.path.exists(PATH + '.used')",
        )
        .replace(
            "    if HOW != ",
            "    write(PATH + '.used', 0, [])\n    if HOW != ",
        );
    let options = format!(
        "{SEARCH} --nemesis power-loss --runs 20 --until-failure --jobs 1 --shrink-limit 60"
    );
    let (code, text) = glomer(&sandbox(&node), &options, "renames-unsynced-file");
    assert_eq!(code, Some(255), "{text}");
    let (_, why) = text.split_once("Why: n0 ended by itself").expect(&text);
    assert!(why.contains("exit code 1, while it restarted"), "{text}");
    assert!(why.contains("had not synced its write to `set`"), "{text}");
}

#[test]
fn a_node_that_cannot_restart_gets_its_crash_only_if_the_run_needs_each_fault() {
    if !has_tracer() {
        return;
    }
    let node = STORES.replace(
        "elements = load()",
        "assert not os.path.exists(PATH) or os.path.getsize(PATH)\nelements = load()",
    );
    let sandbox = sandbox(&node);
    let add = |thread: u32| {
        let at = f64::from(thread) / 2.0 + 0.1;
        json!({"thread": thread, "at": at, "f": "add", "value": thread.to_string()})
    };
    // Only the last kill lands between the truncation and the write.
    let kill = |second: u32| {
        let steps = if second == 6 { 1 } else { 2 };
        json!({
            "fault": "kill", "value": format!("#glomer/crash {{:after-steps {steps}}}"),
            "begin": second, "end": f64::from(second) + 0.3, "effects": [{"kill": "n0"}],
        })
    };
    for (kills, named) in [(1..=6, 0), (6..=6, 1)] {
        let schedule = json!({
            "version": 7, "workload": "g-set", "seed": 0, "nodes": ["n0"], "concurrency": 13, "time-limit": 7.0,
            "operations": Vec::from_iter((0..13).map(add)), "faults": Vec::from_iter(kills.map(kill)),
        });
        sandbox.write("run.json", schedule.to_string());

        let options = "--schedule run.json --clock virtual --no-shrink";
        let (code, text) = glomer(&sandbox, options, "rewrites");
        assert_eq!(code, Some(255), "{text}");
        let (_, why) = text.split_once("Why: ").expect(&text);
        assert_eq!(why.matches("was killed").count(), named, "{text}");
        assert_eq!(why.matches("truncation").count(), named, "{text}");
    }
}

#[test]
fn a_diagram_shows_each_kill_at_a_file() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(STORES);
    let fault = crash("kill", "#glomer/crash {:after-steps 1 :in-restart 1}");
    let (code, text) = replay(&sandbox, 0, fault, "rewrites");
    assert_eq!((code, text.matches('†').count()), (Some(1), 2), "{text}");
    let (_, text) = sandbox.glomer(&["explain", "store/latest", "--all"]);
    assert_eq!(text.matches('†').count(), 2, "{text}");
}

#[test]
fn a_trail_has_the_second_restart_of_a_node_that_still_had_the_value() {
    if !has_tracer() {
        return;
    }
    // Each start empties the file, so a value survives only one restart.
    let node = STORES.replace(
        "elements = load()",
        "elements = load()\nos.truncate(PATH, 0)",
    );
    let sandbox = sandbox(&node);
    let kill = |second: f64| json!({"fault": "kill", "value": ":one", "begin": second, "end": second + 0.5, "effects": [{"kill": "n0"}]});
    let (code, text) = replay(&sandbox, 0, json!([kill(1.25), kill(2.25)]), "appends");
    assert_eq!(code, Some(1), "{text}");
    for row in ["1.750 s n0 restarted", "2.750 s n0 restarted"] {
        assert!(text.contains(row), "{text}");
    }
}

#[test]
fn a_kill_in_a_restart_counts_among_the_kills_of_a_lost_value() {
    if !has_tracer() {
        return;
    }
    let fault = crash("kill", "#glomer/crash {:after-steps 1 :in-restart 1}");
    let (_, text) = replay(&sandbox(STORES), 0, fault, "rewrites");
    assert!(
        text.contains("was killed 2 times, last at 2.000 s"),
        "{text}"
    );
}

#[test]
fn variants_find_a_crash_point_that_an_edit_has_moved() {
    if !has_tracer() {
        return;
    }
    let rewrites_at_start = STORES.replace(
        "elements = load()",
        "elements = load()\nwrite(PATH, os.O_TRUNC, elements)",
    );
    for (node, how, point, moved) in [
        (STORES, "rewrites", ":after-steps 2", "2 to 1"),
        (&rewrites_at_start, "appends", ":in-restart 1", "1 to 3"),
    ] {
        let sandbox = sandbox(node);
        let fault = crash("kill", &format!("#glomer/crash {{{point}}}"));
        let (code, text) = replay(&sandbox, 0, fault, how);
        assert_eq!(code, Some(0), "{text}");

        let options = "--schedule run.json --clock virtual --no-shrink --runs 200 --until-failure";
        let (code, text) = glomer(&sandbox, options, how);
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains(&format!("a crash moved from step {moved}")),
            "{text}"
        );
        assert!(text.contains("variants of this schedule"), "{text}");
    }
}

#[test]
fn a_replay_does_not_ignore_the_details_of_a_crash_in_silence() {
    let sandbox = sandbox(STORES);
    let (code, text) = replay(
        &sandbox,
        0,
        crash("kill", "#glomer/crsh {:after-steps 1}"),
        "appends",
    );
    assert!(
        code == Some(255) && text.contains("#glomer/crsh {:after-steps 1} is not valid"),
        "{text}"
    );

    replay(
        &sandbox,
        0,
        crash("kill", "#glomer/crash {:after-steps 1}"),
        "appends",
    );
    let (_, text) = glomer(
        &sandbox,
        "--schedule run.json --clock real --recovery-time 0 --probes false",
        "appends",
    );
    assert!(
        text.contains("no kill lands inside a turn in real time"),
        "{text}"
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_search_finds_a_node_that_replies_before_it_writes() {
        assert_found("kill", "replies-first", "appends", "killed right after");
    }

    #[test]
    #[ignore = "slow"]
    fn a_search_finds_a_node_that_rewrites_its_only_file() {
        assert_found(
            "kill",
            "rewrites",
            "renames",
            "killed right after its truncation of `set`",
        );
    }

    #[test]
    #[ignore = "slow"]
    fn a_power_loss_leaves_what_file_systems_may_leave() {
        if !has_tracer() {
            return;
        }
        let (outcomes, _) = outcomes(60, "");
        assert_eq!(outcomes.len(), OUTCOMES.len());
        for (scenario, possible) in OUTCOMES {
            let mut expected: BTreeSet<String> = possible.iter().map(ToString::to_string).collect();
            // One power loss in a hundred leaves this.
            expected.retain(|rare| rare != "a=n" || outcomes[*scenario].contains(rare));
            assert_eq!(outcomes[*scenario], expected, "{scenario}");
        }
    }
}
