//! Crash points do not depend on the names of temporary files, and a replay says if it misses one.

use glomer_test_support::{Sandbox, has_tracer};
use serde_json::{Value, json};

use crate::disks::crashes::{STORES, count_invalid, crash, glomer, replay, sandbox};

const REPLAY: &str = "--schedule run.json --clock virtual --no-shrink";

/// Returns the node that replaces its file through a temporary one, whose name is this Python expression. Its bug is to
/// remove the old file first, in each save with this period.
fn removes_first(name: &str, period: u32) -> Sandbox {
    let replace = format!(
        "    new = FOLDER + '/' + {name}
    if len(elements) % {period} == 0:
        os.remove(PATH)
    write(new, os.O_TRUNC, elements, syncs_file)
    os.rename(new, PATH)
"
    );
    let (before, rest) = STORES.split_once("    write(PATH + \".new\"").unwrap();
    let (_, after) = rest.split_once("\".new\", PATH)\n").unwrap();
    let node = format!("{before}{replace}{after}");
    sandbox(&node.replace("if HOW == \"renames\":", "if False:"))
}

const RANDOM_LETTERS: &str = "'tmp' + ''.join(chr(97 + byte % 26) for byte in os.urandom(6))";

#[test]
fn a_kill_at_a_random_name_stays_a_failure_after_an_edit() {
    if !has_tracer() {
        return;
    }
    let sandbox = removes_first(RANDOM_LETTERS, 1);
    let search = "-w g-set --node-count 1 --time-limit 2 --clock virtual --nemesis kill --no-shrink --runs 1 --seed";
    let mut schedules = (0..30).filter_map(|seed| {
        let (code, _) = glomer(&sandbox, &format!("{search} {seed}"), "renames");
        (code == Some(1)).then(|| sandbox.kept("schedule.json"))
    });
    let schedule = schedules
        .find(|schedule| {
            assert!(!schedule.contains("tmp"), "{schedule}");
            ["create", "write", "sync"]
                .iter()
                .any(|kind| schedule.contains(&format!(r#""{kind}","?{{9}}""#)))
        })
        .unwrap();
    assert!(serde_json::from_str::<Value>(&schedule).unwrap()["version"].as_u64() >= Some(10));
    let history = sandbox.kept("history.edn");

    let edited = removes_first("'new-' + os.urandom(2).hex() + '-'", 1);
    for sandbox in [sandbox, edited] {
        sandbox.write("run.json", &schedule);
        let (code, text) = glomer(&sandbox, REPLAY, "renames");
        assert_eq!(code, Some(1), "{text}");
        assert_eq!(sandbox.kept("history.edn"), history);
    }
}

#[test]
fn a_shape_tells_two_kinds_of_random_names_apart() {
    if !has_tracer() {
        return;
    }
    let name =
        format!("(write(FOLDER + '/' + os.urandom(8).hex() + '.log', 0, [1]) or {RANDOM_LETTERS})");
    let sandbox = removes_first(&name, 9);
    for (shape, landed) in [
        ("?????????", "`tmp"),
        ("tmp??????", "`tmp"),
        ("????????????????.log", ".log`"),
        ("?{16}.log", ".log`"),
        ("????????????????.sst", "never reached its crash point"),
    ] {
        let fault = crash(
            "kill",
            &format!(r#"#glomer/crash {{:from-step [:write "{shape}"]}}"#),
        );
        let (code, text) = replay(&sandbox, 0, fault, "renames");
        let page = sandbox.kept("index.html");
        let step = page.split_once("right after its write to ");
        let step = step.map_or(&*text, |(_, step)| &step[..40]);
        assert!(code == Some(0) && step.contains(landed), "{shape}: {step}");
    }
}

#[test]
fn a_crash_that_no_run_meets_is_a_caveat() {
    if !has_tracer() {
        return;
    }
    let sandbox = removes_first(RANDOM_LETTERS, 1);
    let fault = crash("kill", r#"#glomer/crash {:from-step [:write "tmpqrtyzx"]}"#);
    let caveat =
        r#"Valid, but a crash of the schedule never reached its crash point ["write","tmpqrtyzx"]"#;
    let (code, text) = replay(&sandbox, 0, fault, "renames");
    assert!(code == Some(0) && text.contains(caveat), "{text}");
    let (_, text) = sandbox.glomer(&["explain", "store/latest"]);
    assert!(text.contains("never reached its crash point"), "{text}");
    let (code, text) = glomer(&sandbox, &format!("{REPLAY} --runs 3"), "renames");
    assert!(code == Some(0) && text.contains(caveat), "{text}");

    // A kill that never reached its crash point in its first run misses nothing.
    replay(
        &sandbox,
        0,
        crash("kill", r#"#glomer/crash {:from-step [:write "x"]}"#),
        "renames",
    );
    let history = sandbox.kept("history.edn");
    sandbox.write("run.json", sandbox.kept("schedule.json"));
    let (_, text) = glomer(&sandbox, REPLAY, "renames");
    assert!(text.contains("Everything looks good"), "{text}");
    assert_eq!(sandbox.kept("history.edn"), history);
}

#[test]
fn a_crash_that_only_variants_meet_is_no_caveat() {
    if !has_tracer() {
        return;
    }
    // The node takes its step 1.5 s after its start, when the kill has ended. Stretched times reach it.
    let timer = "import threading\nthreading.Timer(1.5, write, [PATH + '.late', 0, []]).start()\nfor request in";
    let sandbox = sandbox(&STORES.replace("for request in", timer));
    let mut faults = crash("kill", r#"#glomer/crash {:from-step [:sync "set.late"]}"#);
    faults[0]["begin"] = json!(0.3);
    faults[0]["end"] = json!(1.4);
    let (_, text) = replay(&sandbox, 0, faults, "appends");
    assert!(text.contains("never reached its crash point"), "{text}");
    let (_, text) = glomer(&sandbox, &format!("{REPLAY} --runs 6"), "appends");
    assert!(text.contains("Everything looks good"), "{text}");
}

mod slow {
    use super::*;

    /// Law 17 of `tests/it/laws/README.md`. It needs hundreds of runs of one node, so it is not among the drawn cases.
    #[test]
    #[ignore = "slow"]
    fn random_names_change_the_rate_of_no_bug_much() {
        if !has_tracer() {
            return;
        }
        let search = "-w g-set --node-count 1 --time-limit 5 --clock virtual --nemesis kill --no-shrink --seed 0 --runs 40";
        let failures = |name: &str| count_invalid(&removes_first(name, 20), search, "renames").1;
        let fixed = failures("'new'");
        assert!(fixed >= 15, "{fixed}");
        for name in [
            RANDOM_LETTERS,
            "'tmp' + ''.join('0123456789abcXYZ'[byte % 16] for byte in os.urandom(6))",
            "os.urandom(16).hex() + '.tmp'",
            "os.urandom(4).hex() + '.tmp'",
            "__import__('base64').urlsafe_b64encode(os.urandom(18)).decode() + '.tmp'",
            "str(int.from_bytes(os.urandom(4), 'big'))",
        ] {
            let random = failures(name);
            assert!(
                3 * random >= 2 * fixed,
                "{name}: {random}, and {fixed} with a fixed name"
            );
        }
    }
}
