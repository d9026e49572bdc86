//! Programs in several languages, written without Glomer, run in virtual time. The same seed gives
//! the same run, and `glomer` finds the smallest failing run.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::env;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use glomer_test_support::{Sandbox, stderr, stdout};
use serde_json::Value;

use crate::GLOMER;

// The bench of the languages uses this file, too.
#[path = "../../languages/nodes.rs"]
mod nodes;

const LANGUAGES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/languages");

/// Challenge 3b.
const BROADCAST: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --clock virtual";

/// Options for runs that are shrunk: each attempt starts all nodes again.
const SMALL: &str = "--node-count 2 --time-limit 5";

/// Programs of languages that CI does not install.
const OPTIONAL: [&str; 5] = ["deno", "dotnet", "elixirc", "ocamlopt", "ruby"];

/// Finds a program of a language, or says that the test is skipped.
fn tool(name: &str) -> Option<PathBuf> {
    if !OPTIONAL.contains(&name) {
        return glomer_test_support::tool(name);
    }
    let found = glomer_test_support::find(name);
    if found.is_none() {
        glomer_test_support::skip(&format!("{name} is not on the PATH"));
    }
    found
}

/// Builds the broadcast node of a language, unless its tools are missing.
fn build(sandbox: &Sandbox, language: &str) -> Option<PathBuf> {
    let mut nodes = nodes::NODES.iter();
    let node = nodes.find(|node| node.language == language).unwrap();
    tool(node.tool)?;
    Some(node.build(sandbox.dir()).unwrap())
}

fn run(sandbox: &Sandbox, command: &str, node: &Path, options: &str) -> Output {
    let mut glomer = sandbox.command(command);
    glomer.arg("--bin").arg(node);
    glomer.args(options.split_whitespace()).output().unwrap()
}

/// Tests a node, and returns the exit code and all output of the command.
fn test(sandbox: &Sandbox, node: &Path, options: &str) -> (Option<i32>, String) {
    let output = run(sandbox, &format!("test {BROADCAST}"), node, options);
    (output.status.code(), stdout(&output) + &stderr(&output))
}

/// Checks that a node passes challenge 3b twice with the same history.
fn assert_repeats(sandbox: &Sandbox, node: &Path) {
    let files = ["history.edn", "results.edn", "index.html"];
    let mut kept = Vec::new();
    for _ in 0..2 {
        let (code, printed) = test(sandbox, node, "--seed 7");
        assert_eq!(code, Some(0), "{printed}");
        kept.push(files.map(|file| sandbox.kept(file)));
    }
    for (file, (first, second)) in files.iter().zip(kept[0].iter().zip(&kept[1])) {
        let lines = first
            .lines()
            .zip(second.lines())
            .find(|(one, other)| one != other);
        assert!(first == second, "{file} differs: {lines:?}");
    }
    assert!(kept[0][0].matches(":type :ok").count() > 150);
    assert_eq!(sandbox.results()["clock"]["time"], "virtual");
}

/// Checks that a node repeats, also as a challenge, and that `glomer` shrinks a failing run of its
/// flooding variant.
fn assert_runs_in_virtual_time(sandbox: &Sandbox, node: &Path) {
    assert_repeats(sandbox, node);
    let history = sandbox.kept("history.edn");
    let challenge = run(sandbox, "challenge 3b --clock virtual --seed 7", node, "");
    assert!(challenge.status.success(), "{challenge:?}");
    assert_eq!(history, sandbox.kept("history.edn"));

    let search =
        format!("{SMALL} --nemesis partition --until-failure --seed 1 --jobs 1 -- --flood");
    let (code, printed) = test(sandbox, node, &search);
    assert_eq!(code, Some(1), "{printed}");
    assert!(printed.contains(" → 1 operation"), "{printed}");
    assert!(printed.contains("is lost"), "{printed}");
    assert!(!printed.contains("not deterministic"), "{printed}");
}

/// Tests the node of a language completely.
fn language(name: &str) {
    let sandbox = Sandbox::new(GLOMER);
    if let Some(node) = build(&sandbox, name) {
        assert_runs_in_virtual_time(&sandbox, &node);
    }
}

/// Tests the node of a language without a search, which takes long where nodes start slowly.
fn more_language(name: &str) {
    let sandbox = Sandbox::new(GLOMER);
    if let Some(node) = build(&sandbox, name) {
        assert_repeats(&sandbox, &node);
        let (code, printed) = test(&sandbox, &node, &format!("{SMALL} --seed 7 -- --flood"));
        assert_eq!(code, Some(0), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn python() {
    language("Python");
}

#[test]
#[ignore = "slow"]
fn javascript() {
    language("Node.js");
}

#[test]
#[ignore = "slow"]
fn go() {
    language("Go");
}

#[test]
#[ignore = "slow"]
fn go_gets_as_many_runs_of_a_challenge_as_python() {
    let runs = ["Go", "Python"].map(|language| {
        let sandbox = Sandbox::new(GLOMER);
        let node = build(&sandbox, language)?;
        let output = run(&sandbox, "challenge 3b --clock virtual --json", &node, "");
        let outcomes: Value = serde_json::from_slice(&output.stdout).unwrap();
        outcomes[0]["runs"].as_u64()
    });
    // The challenge draws its seeds.
    if let [Some(go), Some(python)] = runs {
        assert!(go + 1 >= python, "{runs:?}");
    }
}

#[test]
#[ignore = "slow"]
fn an_interrupted_run_names_the_node_that_spins() {
    let Some(go) = tool("go") else { return };
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.path("node");
    let mut build = Command::new(go);
    build.args(["build", "-o"]).arg(&node);
    let built = build.arg(format!("{LANGUAGES}/spins.go")).status();
    assert!(built.unwrap().success());

    let test =
        "test -w echo --node-count 1 --time-limit 1000 --clock virtual --log-stderr --bin ./node";
    let mut command = sandbox.command(test);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    lines
        .find(|line| line.as_ref().unwrap() == "n0: 20 requests")
        .unwrap()
        .unwrap();
    let mut kill = Command::new("sh");
    kill.args(["-c", &format!("kill -INT {}", child.id())]);
    assert!(kill.status().unwrap().success());

    let printed: String = lines.map(Result::unwrap).collect();
    assert_eq!(child.wait().unwrap().code(), Some(255));
    assert!(printed.contains("A thread of n0 spins"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn rust_with_tokio() {
    language("Rust, tokio");
}

#[test]
#[ignore = "slow"]
fn java() {
    let sandbox = Sandbox::new(GLOMER);
    if let Some(node) = build(&sandbox, "Java") {
        // A shell that stays as the parent of the node, as many wrapper scripts do.
        let script = fs::read_to_string(&node).unwrap().replace("exec ", "");
        assert_runs_in_virtual_time(&sandbox, &sandbox.executable("node", &script));
    }
}

#[test]
#[ignore = "slow"]
fn bash() {
    more_language("Bash");
}

#[test]
#[ignore = "slow"]
fn cpp() {
    more_language("C++");
}

#[test]
#[ignore = "slow"]
fn deno() {
    more_language("Deno");
}

#[test]
#[ignore = "slow"]
fn dotnet() {
    more_language(".NET");
}

#[test]
#[ignore = "slow"]
fn elixir() {
    more_language("Elixir");
}

#[test]
#[ignore = "slow"]
fn ocaml() {
    more_language("OCaml");
}

#[test]
#[ignore = "slow"]
fn perl() {
    more_language("Perl");
}

#[test]
#[ignore = "slow"]
fn ruby() {
    more_language("Ruby");
}

/// Writes the Python node with some of its lines replaced.
fn changed(sandbox: &Sandbox, changes: &[(&str, &str)]) -> PathBuf {
    let mut text = fs::read_to_string(format!("{LANGUAGES}/broadcast.py")).unwrap();
    for (from, to) in changes {
        assert!(text.contains(from), "{from}");
        text = text.replace(from, to);
    }
    sandbox.executable("node", &text)
}

#[test]
#[ignore = "slow"]
fn faults_disks_and_logs_work_for_any_program() {
    let sandbox = Sandbox::new(GLOMER);
    // This node changes its values on its disk, and logs how many it finds there at each start.
    let changes = [
        ("import json\n", "import json\nimport os\n"),
        (
            "flood = ",
            "disk = os.environ['GLOMER_DISK'] + '/values'\nflood = ",
        ),
        (
            "    seen.update(new)\n",
            "    seen.update(new)\n    open(disk, 'a').write(''.join(f'{it}\\n' for it in new))\n",
        ),
        (
            "            threading.Thread(",
            "            held = open(disk).read().split() if os.path.exists(disk) else []
            print('starts with', len(held), file=sys.stderr)
            learn([int(value) for value in held])
            threading.Thread(",
        ),
    ];
    let node = changed(&sandbox, &changes);
    let faults = "--nemesis kill,pause,skew,partition --nemesis-interval 3 --seed 3 --log-stderr";
    let (code, printed) = test(&sandbox, &node, faults);
    assert_eq!(code, Some(0), "{printed}");
    let logs =
        ["n0", "n1", "n2", "n3", "n4"].map(|node| sandbox.kept(&format!("node-logs/{node}.log")));
    let logs = logs.concat();
    assert!(logs.lines().count() > 5, "{logs}");
    assert!(logs.lines().any(|line| line != "starts with 0"), "{logs}");
    assert!(printed.contains("starts with 0"), "{printed}");

    let (code, printed) = test(
        &sandbox,
        &node,
        "--swarm --runs 4 --jobs 2 --seed 1 --nemesis pause,skew",
    );
    assert!(printed.contains("4 runs: "), "{printed}");
    assert_ne!(code, Some(255), "{printed}");
    let challenge = run(&sandbox, "challenge 3c --clock virtual --seed 1", &node, "");
    assert!(challenge.status.success(), "{challenge:?}");
}

/// Runtimes start as many threads as there are cores, and order data by addresses in memory, which
/// depend on the length of the environment.
#[test]
#[ignore = "slow"]
fn a_program_finds_the_same_machine_in_every_command() {
    let sandbox = Sandbox::new(GLOMER);
    let seen = "import os\nprint(len(os.sched_getaffinity(0)), len(os.environ['GLOMER_DISK']), file=sys.stderr)\n";
    let node = changed(&sandbox, &[("flood = ", &format!("{seen}flood = "))]);
    let kept = || ["node-logs/n0.log", "history.edn"].map(|file| sandbox.kept(file));
    let challenge = run(&sandbox, "challenge 3a --clock virtual --seed 5", &node, "");
    assert!(challenge.status.success(), "{challenge:?}");
    let first = kept();
    assert!(first[0].starts_with("2 "), "{}", first[0]);

    let (code, printed) = test(&sandbox, &node, "--node-count 1 --seed 5");
    assert_eq!(code, Some(0), "{printed}");
    assert_eq!(first, kept());
}

/// Returns the echo node with its last line of output replaced.
fn echo(sandbox: &Sandbox, print: &str) -> PathBuf {
    let text = fs::read_to_string(format!("{LANGUAGES}/echo.py")).unwrap();
    let replaced = "print(json.dumps(message), flush=True)";
    assert!(text.contains(replaced));
    sandbox.executable("node", &text.replace(replaced, print))
}

#[test]
#[ignore = "slow"]
fn odd_messages_are_read_in_virtual_time_as_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    for (print, warning) in [
        (
            "print(json.dumps(message), 'sent', flush=True)",
            "n0 wrote a line with text after its message, which is ignored",
        ),
        (
            "print(json.dumps(message)[:-1] + ', \"src\": \"n0\"}', flush=True)",
            "n0 wrote a line with a field twice",
        ),
        (
            "print(json.dumps(message | {'body': None}), json.dumps(message), sep='\\n', flush=True)",
            "n0 wrote a line with no body, which is read as an empty one",
        ),
    ] {
        let node = echo(&sandbox, print);
        for clock in ["virtual", "real"] {
            let options = format!("--node-count 1 --time-limit 1 --seed 1 --clock {clock}");
            let output = run(&sandbox, "test -w echo", &node, &options);
            let printed = stderr(&output);
            assert_eq!(output.status.code(), Some(0), "{clock}: {printed}");
            assert!(printed.contains(warning), "{clock}: {printed}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn mistakes_before_the_first_reply_are_explained_in_virtual_time_as_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    for (print, problem) in [
        (
            "print('starting', flush=True)",
            "n0 wrote a line to standard output that is not JSON",
        ),
        (
            "body['type'] = 'ready'; print(json.dumps(message), flush=True)",
            "n0 replied to `init` with ",
        ),
    ] {
        let node = echo(&sandbox, print);
        for clock in ["virtual", "real"] {
            let options = format!("--node-count 1 --time-limit 1 --seed 1 --clock {clock}");
            let output = run(&sandbox, "test -w echo", &node, &options);
            // *Why* goes to standard error only if the run could not be completed.
            let printed = match output.status.code() {
                Some(255) => stderr(&output),
                _ => stdout(&output),
            };
            assert!(printed.contains(problem), "{clock}: {printed}");
        }
    }
    // In real time, the timeout of `init` takes too long for a test.
    let node = echo(&sandbox, "print(json.dumps(message), end='', flush=True)");
    let output = run(
        &sandbox,
        "test -w echo",
        &node,
        "--node-count 1 --clock virtual",
    );
    let printed = stderr(&output);
    let problem = "n0 did not reply to `init` within 10s; it wrote ";
    assert!(printed.contains(problem), "{printed}");
    assert!(printed.contains("bytes without a line break"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn replies_that_match_no_request_explain_the_failure() {
    let sandbox = Sandbox::new(GLOMER);
    let node = echo(
        &sandbox,
        "if body['type'] == 'echo_ok': body['in_reply_to'] = str(body['in_reply_to'])
    print(json.dumps(message), flush=True)",
    );
    let options = "--node-count 1 --time-limit 3 --clock virtual --seed 1 --no-shrink";
    let output = run(&sandbox, "test -w echo", &node, options);
    let printed = stdout(&output);
    let warned = stderr(&output);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    let explained = "n0 did not reply to `echo` within 5s: it wrote `echo_ok`, whose in_reply_to is \
                     \"1\"; write the number 1, the msg_id of the request";
    assert_eq!(warned.matches(explained).count(), 1, "{warned}");
    let why = format!("Why: clients got no reply to `echo`.\n  {explained} (operation ");
    assert!(printed.contains(&why), "{printed}");
    assert!(printed.contains("Also: no `echo` succeeded."), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_stored_run_can_be_shrunk_later_and_replayed() {
    let sandbox = Sandbox::new(GLOMER);
    let node = changed(&sandbox, &[("\"--flood\" in sys.argv", "True")]);
    let (code, printed) = test(
        &sandbox,
        &node,
        &format!("{SMALL} --nemesis partition --seed 2 --no-shrink"),
    );
    assert_eq!(code, Some(1), "{printed}");
    let shrunk = sandbox.output("shrink store/latest");
    let printed = stdout(&shrunk);
    assert_eq!(shrunk.status.code(), Some(1), "{printed}");
    assert!(printed.contains(" → 1 operation"), "{printed}");
    let schedule = sandbox.path("store/latest/smallest/schedule.json");
    let (code, printed) = test(
        &sandbox,
        &node,
        &format!("--schedule {}", schedule.display()),
    );
    assert_eq!(code, Some(1), "{printed}");
    assert!(printed.contains("Why: value "), "{printed}");
}

#[test]
#[ignore = "slow"]
fn shrinking_a_nondeterministic_run_reports_how_often_it_fails() {
    let sandbox = Sandbox::new(GLOMER);
    // The numbers of child processes differ from run to run. This node loses values, unless that of
    // its child is a multiple of 8.
    let node = changed(
        &sandbox,
        &[
            (
                "import json\n",
                "import json\nimport os\nchild = os.fork() or os._exit(0)\n",
            ),
            // The comparison of logs ignores the number itself.
            ("flood = ", "print(child << 24, file=sys.stderr)\nflood = "),
            (
                "            learn([body[\"message\"]])",
                "            child % 8 and body['message'] % 3 == 0 or learn([body['message']])",
            ),
        ],
    );
    let (code, printed) = test(&sandbox, &node, "--seed 1");
    assert_eq!(code, Some(1), "{printed}");
    assert!(
        printed.contains("the nodes are not deterministic"),
        "{printed}"
    );
    // The terminal omits that sentence if each run failed.
    let links = sandbox.kept("links.js");
    assert!(
        links.contains("Runs with this schedule differ: "),
        "{printed}"
    );
}

#[test]
#[ignore = "slow"]
fn endless_work_is_reported_with_its_node() {
    let sandbox = Sandbox::new(GLOMER);
    let node = changed(
        &sandbox,
        &[(
            "        elif kind == \"read\":\n",
            "        elif kind == \"read\":\n            if me == \"n1\": sum(range(10**18))\n",
        )],
    );
    let (code, printed) = test(&sandbox, &node, "--seed 1");
    assert_eq!(code, Some(255), "{printed}");
    assert!(
        printed.contains("n1 did not complete a turn within 10s"),
        "{printed}"
    );
}

#[test]
#[ignore = "slow"]
fn a_node_that_ignores_the_clock_protocol_still_runs_in_virtual_time() {
    let sandbox = Sandbox::new(GLOMER);
    let node = changed(
        &sandbox,
        &[(
            "    kind, reply = body[\"type\"], {}\n",
            "    kind, reply = body[\"type\"], {}\n    if kind == \"clock\": continue\n",
        )],
    );
    let (code, printed) = test(&sandbox, &node, "--seed 1");
    assert_eq!(code, Some(0), "{printed}");
}

/// Runs the commands of the page. `.ci/full readme` runs the first one, which installs `glomer`.
#[test]
#[ignore = "slow"]
fn the_commands_of_the_page_find_the_smallest_run() {
    let Some(_) = tool("go") else { return };
    let page = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../docs/how-to/any-language.md"
    );
    let page = fs::read_to_string(page).unwrap();
    let commands = page.split("```sh\n").nth(1).unwrap();
    let commands: Vec<&str> = commands.split("```").next().unwrap().lines().collect();
    assert_eq!(commands.len(), 5);
    assert!(commands[0].starts_with("cargo install --locked --path"));

    let sandbox = Sandbox::new(GLOMER);
    std::os::unix::fs::symlink(GLOMER, sandbox.path("glomer")).unwrap();
    let tools = env::split_paths(&env::var_os("PATH").unwrap()).collect::<Vec<_>>();
    let path = env::join_paths([vec![sandbox.dir().to_owned()], tools].concat()).unwrap();
    let run = |command: &str| {
        let output = Command::new("sh")
            .args(["-c", command])
            .env("PATH", &path)
            .current_dir(sandbox.dir())
            .output()
            .unwrap();
        let printed = stdout(&output) + &stderr(&output);
        (output.status.code(), printed)
    };
    let source = fs::read_to_string(format!("{LANGUAGES}/broadcast.go")).unwrap();
    sandbox.write("go.mod", "module node\n");
    sandbox.write("main.go", &source);
    for command in &commands[1..3] {
        let (code, printed) = run(command);
        assert_eq!(code, Some(0), "{command}: {printed}");
    }
    let flood = "len(os.Args) > 1 && os.Args[1] == \"--flood\"";
    assert!(source.contains(flood));
    sandbox.write("main.go", source.replace(flood, "len(os.Args) > 0"));
    assert_eq!(run(commands[1]).0, Some(0));
    let (code, printed) = run(commands[3]);
    assert_eq!(code, Some(1), "{printed}");
    assert!(printed.contains(" → 1 operation"), "{printed}");
    for _ in 0..2 {
        let (code, printed) = run(commands[4]);
        assert_eq!(code, Some(1), "{printed}");
        assert!(printed.contains("Why: value "), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn the_python_node_of_the_page_solves_challenge_1() {
    let page = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../docs/how-to/any-language.md"
    );
    let node = format!("{LANGUAGES}/echo.py");
    let code = format!("```python\n{}```", fs::read_to_string(&node).unwrap());
    assert!(fs::read_to_string(page).unwrap().contains(&code));

    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox.output(&["challenge", "1", "--clock", "virtual", "--bin", &node]);
    let printed = stdout(&output) + &stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{printed}");
}

#[test]
#[ignore = "slow"]
fn the_stderr_of_a_program_that_fails_at_init_is_printed() {
    let sandbox = Sandbox::new(GLOMER);
    let node = changed(
        &sandbox,
        &[(
            "        if kind == \"init\":\n",
            "        if kind == \"init\":\n            raise Exception('no config')\n",
        )],
    );
    let (code, printed) = test(&sandbox, &node, "--seed 1");
    assert_eq!(code, Some(255), "{printed}");
    assert!(
        printed.contains(" ended at its start: exit code 1"),
        "{printed}"
    );
    assert!(printed.contains("Exception: no config"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_go_map_without_a_lock_fails_its_challenge() {
    let Some(go) = tool("go") else { return };
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.path("node");
    let mut build = Command::new(go);
    build.args(["build", "-o"]).arg(&node);
    assert!(
        build
            .arg(format!("{LANGUAGES}/races.go"))
            .status()
            .unwrap()
            .success()
    );

    let challenge = "challenge 3a --clock virtual --seed 1 --no-shrink";
    assert!(run(&sandbox, challenge, &node, "-- locks").status.success());
    let output = run(&sandbox, challenge, &node, "");
    let printed = stdout(&output) + &stderr(&output);
    assert!(
        !output.status.success() && printed.contains("concurrent map"),
        "{printed}"
    );
}
