//! Options as users of Maelstrom and of Python write them.

use std::os::unix::fs::symlink;
use std::process::Command;

use glomer_test_support::{Sandbox, stderr};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

fn test(sandbox: &Sandbox, options: &[&str]) -> (Option<i32>, String) {
    let test = "test -w broadcast --clock virtual --time-limit 2 --seed 1 --no-shrink";
    sandbox.glomer(&[&Vec::from_iter(test.split(' ')), options].concat())
}

#[test]
fn python_keeps_its_virtual_environment() {
    let sandbox = Sandbox::new(GLOMER);
    let mut create = Command::new("python3");
    create.args(["-m", "venv", "--without-pip", ".venv"]);
    assert!(
        create
            .current_dir(sandbox.dir())
            .status()
            .unwrap()
            .success()
    );
    let node = sandbox.node(&[(
        "import sys",
        "import sys\nassert sys.prefix.endswith('.venv')",
    )]);
    let node = node.to_str().unwrap();
    let (code, text) = test(
        &sandbox,
        &["--node-count=1", "--bin=.venv/bin/python", "--", node],
    );
    assert_eq!(code, Some(0), "{text}");
}

/// A link can change what its target does, as that of a virtual environment does.
#[test]
fn another_link_to_a_known_program_needs_consent() {
    let sandbox = Sandbox::new(GLOMER);
    for link in ["mine", "theirs"] {
        symlink(bin("flood"), sandbox.dir().join(link)).unwrap();
    }
    test(&sandbox, &["--bin=mine", "--p-loss=1"]);
    let (code, text) = sandbox.glomer(&["shrink"]);
    assert_eq!(code, Some(1), "{text}");
    let theirs = sandbox.kept("run.json").replace("\"mine\"", "\"theirs\"");
    sandbox.write("store/latest/run.json", theirs);
    let (code, text) = sandbox.glomer(&["shrink"]);
    assert!(code == Some(255) && text.contains("add --yes"), "{text}");
}

#[test]
fn shrink_works_within_the_run_and_says_what_a_relative_program_means() {
    let sandbox = Sandbox::new(GLOMER);
    symlink(bin("flood"), sandbox.path("node")).unwrap();
    test(&sandbox, &["--bin=node", "--p-loss=1"]);
    let run = sandbox.path("store/latest").canonicalize().unwrap();
    let shrink = |options: &[&str]| {
        let mut command = sandbox.command("shrink . --yes");
        let output = command.args(options).current_dir(&run).output().unwrap();
        let text = stderr(&output);
        (output.status.code(), text)
    };
    let (code, text) = shrink(&[]);
    let meaning = format!("that means {};", run.join("node").display());
    assert!(code == Some(255) && text.contains(&meaning), "{text}");
    let (code, text) = shrink(&["--bin", bin("flood")]);
    assert!(code == Some(1) && !text.contains("that means"), "{text}");
    assert!(run.join("smallest/schedule.json").exists());
}

#[test]
fn a_number_as_the_only_node_name_is_refused() {
    let sandbox = Sandbox::new(GLOMER);
    for (nodes, expected) in [("5", 255), ("1", 0), ("4,5", 0), ("n5", 0)] {
        let (code, text) = test(&sandbox, &["--bin", bin("flood"), "--nodes", nodes]);
        assert_eq!(code, Some(expected), "{text}");
        assert_eq!(
            text.contains("type --node-count 5"),
            expected == 255,
            "{text}"
        );
    }
}

#[test]
fn a_list_item_after_a_space_is_refused_with_the_right_spelling() {
    let sandbox = Sandbox::new(GLOMER);
    for (options, spelling) in [
        (
            "--nemesis duplicate pause",
            Some("--nemesis duplicate,pause"),
        ),
        (
            "--nemesis duplicate partitions",
            Some("--nemesis duplicate,partition"),
        ),
        (
            "--nemesis duplicate kill,pause skew",
            Some("--nemesis duplicate,kill,pause,skew"),
        ),
        (
            "--consistency-models read-committed serializable",
            Some("--consistency-models read-committed,serializable"),
        ),
        ("--nodes a b", Some("--nodes a,b")),
        ("--nodes a,b fast", None),
        ("--nemesis duplicate -- kill", None),
        ("--nemesis duplicate fast", None),
        ("kill serializable", None),
    ] {
        let words = ["--bin", bin("flood")]
            .into_iter()
            .chain(options.split(' '));
        let (code, text) = test(&sandbox, &Vec::from_iter(words));
        assert_eq!(
            code,
            Some(if spelling.is_some() { 255 } else { 0 }),
            "{text}"
        );
        assert_eq!(
            text.contains("is not part of"),
            spelling.is_some(),
            "{text}"
        );
        let Some(spelling) = spelling else { continue };

        assert!(text.contains(&format!("Type {spelling},")), "{text}");
        let (code, text) = test(&sandbox, &Vec::from_iter(options.split(' ')));
        assert!(
            code == Some(255) && text.contains(&format!("Type {spelling},")),
            "{text}"
        );
    }
}

#[test]
fn an_option_in_the_wrong_place_is_named() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = test(
        &sandbox,
        &["--bin", bin("flood"), "--", "--fast", "--runs=200"],
    );
    assert_eq!(code, Some(0), "{text}");
    assert!(
        text.contains("--runs stands after `--`") && !text.contains("--fast stands"),
        "{text}"
    );

    let (_, text) = test(
        &sandbox,
        &[
            "--bin",
            bin("flood"),
            "--schedule",
            "store/latest/schedule.json",
            "--",
            "fast",
        ],
    );
    assert!(
        text.contains("add --runs 200 before the arguments of the nodes."),
        "{text}"
    );

    let (code, text) = test(&sandbox, &["-p", bin("flood")]);
    assert!(
        code == Some(255) && text.contains(&format!("type --bin {}", bin("flood"))),
        "{text}"
    );
}

#[test]
fn a_variable_that_the_command_ignores_gets_a_warning() {
    let sandbox = Sandbox::new(GLOMER);
    let home = sandbox.dir().to_str().unwrap();
    let test = "test -w broadcast --time-limit 2";
    let challenge = "challenge 3a";
    for (command, name, value, warns) in [
        (test, "GLOMER_SEED", "5", true),
        (challenge, "GLOMER_SEED", "5", true),
        (test, "GLOMER_WHAT_IF", "drop:n0:n1:1", true),
        (test, "GLOMER_SHRINK", "0", true),
        (test, "GLOMER_HOME", "relative", true),
        (test, "GLOMER_HOME", "", false),
        (test, "GLOMER_HOME", home, false),
    ] {
        let output = Command::new(GLOMER)
            .args(command.split(' '))
            .args(["--clock=virtual", "--seed=1", "--bin", bin("flood")])
            .envs([("XDG_STATE_HOME", home), ("XDG_CACHE_HOME", home)])
            .env(name, value)
            .current_dir(home)
            .output()
            .unwrap();
        let text = stderr(&output);
        assert!(output.status.success(), "{text}");
        let warning = format!("{name} has no effect");
        assert_eq!(text.contains(&warning), warns, "{text}");
    }
}

#[test]
fn lists_may_have_spaces_and_numbers_may_be_ratios() {
    let sandbox = Sandbox::new(GLOMER);
    let forms = [
        ("nemesis", "duplicate, slow", "duplicate,slow"),
        ("availability", "9/10", "0.9"),
        ("nemesis-interval", "1/2", "0.5"),
        ("rate", "15/2", "7.5"),
    ];
    let options = forms.map(|(name, typed, _)| format!("--{name}={typed}"));
    let options =
        options
            .iter()
            .map(String::as_str)
            .chain(["--bin", bin("flood"), "--nodes=n1, n2"]);
    let (code, text) = test(&sandbox, &Vec::from_iter(options));
    assert_eq!(code, Some(0), "{text}");
    let run: Value = serde_json::from_str(&sandbox.kept("run.json")).unwrap();
    assert_eq!(run["node_names"], json!(["n1", "n2"]));
    for (name, _, meant) in forms {
        assert_eq!(run["case"]["settings"][name], meant, "{run}");
    }
    for wrong in ["--availability=10/9", "--rate=1/0", "--rate=1/2/3"] {
        let (code, text) = test(&sandbox, &["--bin", bin("flood"), wrong]);
        assert!(
            code == Some(255) && text.contains("invalid value"),
            "{text}"
        );
    }
}

#[test]
fn a_given_option_replaces_one_of_maelstrom_even_if_that_is_unreadable() {
    let sandbox = Sandbox::new(GLOMER);
    let history = [
        ("invoke", "nil"),
        ("ok", "1"),
        ("invoke", "nil"),
        ("ok", "2"),
        ("invoke", "nil"),
        ("fail", "nil"),
    ]
    .map(|(kind, id)| format!("{{:type :{kind}, :process 0, :f :generate, :value {id}}}\n"));
    sandbox.write("history.edn", history.concat());
    for (recorded, command, expected) in [
        ("1/2", "check .", 0),
        ("9/10", "check .", 1),
        ("0.9M", "check .", 255),
        ("0.9M", "check . --availability 1/2", 0),
    ] {
        let log = format!(
            "Command line:\nlein run test -w unique-ids --bin node --availability {recorded}\n"
        );
        sandbox.write("jepsen.log", log);
        let (code, text) = sandbox.glomer(command);
        assert_eq!(code, Some(expected), "{recorded}, {command}: {text}");
    }
}
