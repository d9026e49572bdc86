//! Checks the README and the pages: the README's node fails its test as shown, every command exists,
//! and the runs of the README end as it says.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use glomer_engine::internal::Workloads;
use glomer_test_support::{Sandbox, stdout};
use glomer_workbench::internal::command::cli::grammar;
use serde_json::Value;

use crate::{GLOMER, bin};

/// Compiled, but not run: the schedule is that of a reader.
#[allow(dead_code)]
mod how_to {
    use glomer_tests::flood::Flood as Node;

    include!("code/replay.rs");
}

/// The first example of the README. Nothing calls its `main`.
#[allow(dead_code)]
pub(super) mod example {
    include!("code/readme.rs");
    include!("code/eventually.rs");

    #[test]
    fn the_example_of_eventually_fails_only_if_a_node_lacks_a_value() {
        use glomer_test::internal::checks::finding::Finding;
        use glomer_test::{Test, workloads};

        let test = Test::new(workloads::Broadcast::default()).eventually(all_agree);
        let test = test.seeds([1]).shrink(std::time::Duration::ZERO);
        test.clone().run::<State>().assert_valid();

        let mut tests = test.p_loss(0.9).run::<State>();
        let is_unsettled = tests.with_failure(|_, failed, _| {
            failed
                .failures()
                .any(|finding| matches!(finding, Finding::Unsettled(_)))
        });
        assert_eq!(is_unsettled, Some(true), "{tests}");
    }

    pub(crate) fn failure() -> String {
        let panic = std::panic::catch_unwind(no_value_is_lost).expect_err("the test passes");
        *panic.downcast().unwrap()
    }
}

/// Returns code as a page shows it. A snippet has `#[test]` in a comment, so that it does not run by itself.
/// The README's `topology` has a state parameter here, because it would otherwise join every node of this test program.
pub(super) fn as_shown(code: &str) -> String {
    code.replace("// #[test]", "#[test]")
        .replace("fn topology(_: &State, ", "fn topology(")
}

pub(super) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

pub(super) fn read(file: impl AsRef<Path>) -> String {
    let file = root().join(file);
    fs::read_to_string(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// Returns the fenced code blocks of this language.
pub(super) fn blocks<'a>(text: &'a str, language: &str) -> Vec<&'a str> {
    let fence = format!("```{language}\n");
    let blocks = text.split(&*fence).skip(1);
    blocks
        .map(|rest| rest.split("```").next().unwrap_or_default())
        .collect()
}

#[test]
fn the_node_of_the_readme_fails_its_test_as_shown() {
    let readme = read("README.md");
    let code = as_shown(include_str!("code/readme.rs"));
    assert_eq!(blocks(&readme, "rust").concat(), code);
    let first_handler = blocks(&readme, "rust,ignore")[0];
    assert!(code.contains(first_handler), "{first_handler}");

    let failure = example::failure();
    let reason = failure.lines().skip_while(|line| !line.starts_with("Why:"));
    let reason = reason.take_while(|line| line.starts_with("Why:") || line.starts_with(' '));
    let reason: String = reason.map(|line| format!("{line}\n")).collect();
    assert!(!reason.is_empty(), "{failure}");
    let shown = blocks(&readme, "text")[0];
    if std::env::var_os("GLOMER_WRITE_DOCS").is_some() {
        fs::write(root().join("README.md"), readme.replace(shown, &reason)).unwrap();
    } else {
        assert_eq!(
            shown, reason,
            "README.md is out of date; regenerate it with GLOMER_WRITE_DOCS=1"
        );
    }
}

/// Returns all documents with commands: their paths and texts.
pub(super) fn documents() -> Vec<(String, String)> {
    let mut files: Vec<String> = [
        ".github/DEPENDENCIES.md",
        ".github/MAINTAINING.md",
        "README.md",
        "ARCHITECTURE.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "SECURITY.md",
        "benches/README.md",
        "broadcast/README.md",
        "challenges/README.md",
        "examples/locks/README.md",
        "glomer-spread/DESIGN.md",
        "glomer-workbench/src/guide.md",
        "tests/README.md",
        "tests/it/laws/README.md",
        "tests/it/planted/README.md",
    ]
    .map(str::to_owned)
    .into();
    for folder in [
        "docs",
        "docs/tutorial",
        "docs/how-to",
        "docs/reference",
        "docs/explanation",
    ] {
        for page in fs::read_dir(root().join(folder)).unwrap() {
            let name = page.unwrap().file_name().into_string().unwrap();
            if name.ends_with(".md") {
                files.push(format!("{folder}/{name}"));
            }
        }
    }
    let with_text = files.into_iter().map(|file| (read(&file), file));
    with_text.map(|(text, file)| (file, text)).collect()
}

/// A command in a document.
struct DocumentedCommand {
    words: Vec<String>,
    /// Whether the command is complete, as in a block of shell code. A sentence may name only a
    /// part.
    complete: bool,
}

impl DocumentedCommand {
    fn new(command: &str, complete: bool) -> DocumentedCommand {
        // Ignore a redirection of the output.
        let command = command.split(" > ").next().unwrap_or(command);
        let words = command
            .split_whitespace()
            .skip_while(|word| *word == "time");
        let is_variable = |word: &&str| word.contains('=') && !word.starts_with('-');
        let words = words.skip_while(is_variable).map(str::to_owned);
        DocumentedCommand {
            words: words.collect(),
            complete,
        }
    }
}

/// Returns the commands of a document, from shell blocks and from sentences.
fn commands(text: &str) -> Vec<DocumentedCommand> {
    let mut commands = Vec::new();
    for block in blocks(text, "sh") {
        let block = block.replace("\\\n", " ");
        let lines = block.lines().map(|line| match line.split_once(" #") {
            Some((command, _)) => command,
            None => line,
        });
        let lines = lines
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        commands.extend(lines.map(|line| DocumentedCommand::new(line, true)));
    }
    let prose = text.split("```").step_by(2).collect::<String>();
    let spans = prose.split('`').skip(1).step_by(2);
    let programs = ["cargo ", "glomer ", "maelstrom "];
    let spans = spans.filter(|span| programs.iter().any(|name| span.starts_with(name)));
    commands.extend(spans.map(|span| DocumentedCommand::new(span, false)));
    commands
}

/// Commands that this test does not check, and where or by whom they are run.
const RUN_ELSEWHERE: [(&str, &str); 23] = [
    ("grep ", ".ci/full how_to"),
    ("cp ", ".ci/full how_to"),
    ("mkdir ", ".ci/full how_to"),
    ("cargo new ", "by hand; examples/latest has these crates"),
    ("cd ../", "tests/it/slow/packages creates such crates"),
    (
        "cargo install --locked --path ../glomer/glomer-workbench ",
        "the command of the README, from another folder",
    ),
    ("cargo add ", "by hand; examples/libraries has these crates"),
    ("go build ", "tests/languages runs it"),
    ("jq ", ".ci/full how_to"),
    ("chmod ", "makes a file executable"),
    (
        "target/debug/locks ",
        "examples/locks/tests runs this command",
    ),
    ("docker ", "by hand, on other systems"),
    (
        "cargo expand ",
        "glomer-macros/tests/it/main.rs compares the expansion",
    ),
    ("cargo install cargo-", "installs a third-party tool"),
    ("cargo mutants ", "by hand, after a change to a checker"),
    (
        "nice cargo mutants ",
        "by hand, after a change to a checker",
    ),
    ("cargo +nightly fuzz ", "by hand, with a nightly compiler"),
    (
        "cargo semver-checks ",
        "by hand, before a version is published",
    ),
    ("chromium ", "by hand, after a visible change"),
    ("python3 -m pip install ", ".ci/full nats"),
    (".ci/", "CI runs these scripts"),
    ("cd examples/libraries ", ".ci/full libraries"),
    ("pngquant ", "by hand, after a visible change"),
];

/// The packages, with their binaries, examples, tests and benches, as `cargo metadata` lists them.
struct Targets(Vec<Value>);

impl Targets {
    /// Includes the workspaces of the benches and of the libraries.
    fn from_workspace() -> Targets {
        let packages = [".", "benches", "examples/libraries"].map(|folder| {
            let output = Command::new(env!("CARGO"))
                .args(["metadata", "--format-version=1", "--offline", "--no-deps"])
                .current_dir(root().join(folder))
                .output()
                .unwrap();
            let mut metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
            let packages = metadata["packages"].as_array_mut().unwrap();
            std::mem::take(packages)
        });
        Targets(packages.concat())
    }

    fn has(&self, kind: &str, name: &str) -> bool {
        self.0.iter().any(|package| match kind {
            "package" => package["name"] == name,
            _ => package["targets"].as_array().unwrap().iter().any(|target| {
                target["name"] == name && target["kind"].as_array().unwrap().contains(&kind.into())
            }),
        })
    }
}

/// Returns what is wrong with a command, if anything.
fn mistake(documented: &DocumentedCommand, targets: &Targets) -> Option<String> {
    let words: Vec<&str> = documented.words.iter().map(String::as_str).collect();
    let command = words.join(" ") + " ";
    let glomer = match words[..] {
        ["cargo", "glomer" | "glomer-dev", ..] => &words[1..],
        ["glomer" | "maelstrom" | "target/release/glomer", ..] => &words[..],
        _ => &[],
    };
    let named = words.windows(2).find_map(|pair| {
        let kind = match pair[0] {
            "-p" | "--package" => "package",
            "--example" => "example",
            "--test" => "test",
            "--bench" => "bench",
            _ => return None,
        };
        let is_pattern = pair[1] == "NAME" || pair[1].contains('*');
        (!is_pattern && !targets.has(kind, pair[1]))
            .then(|| format!("the workspace has no {kind} {}", pair[1]))
    });
    let built = words.iter().find_map(|word| {
        let (kind, name) = match word.strip_prefix("target/release/")? {
            name if name.starts_with("examples/") => ("example", &name["examples/".len()..]),
            name => ("bin", name),
        };
        (name != "echo" && !targets.has(kind, name))
            .then(|| format!("the workspace has no {kind} {name}"))
    });
    let words_of_glomer = glomer.iter().map(|word| match *word {
        "WORKLOAD" => "echo",
        word => word,
    });
    let parsed = grammar(&Workloads::default()).try_get_matches_from(words_of_glomer);
    let parsed = parsed.err().filter(|error| {
        let lacks = [
            "MissingRequiredArgument",
            "DisplayHelpOnMissingArgumentOrSubcommand",
        ];
        let kind = format!("{:?}", error.kind());
        let is_help = kind == "DisplayHelp";
        !glomer.is_empty() && !is_help && (documented.complete || !lacks.contains(&&*kind))
    });
    let parsed = parsed.map(|error| error.to_string());
    let other = RUN_ELSEWHERE
        .iter()
        .any(|(other, _)| command.starts_with(other));
    let known = other
        || !glomer.is_empty()
        || matches!(
            words[..],
            [
                "cargo",
                "bench"
                    | "build"
                    | "check"
                    | "clippy"
                    | "doc"
                    | "fmt"
                    | "package"
                    | "publish"
                    | "run"
                    | "test"
                    | "test-all",
                ..
            ] | ["cargo", "install", "--locked", "--path", "glomer-workbench"]
                | [
                    "cargo",
                    "install",
                    "--locked",
                    "--git",
                    "URL",
                    "glomer-workbench"
                ]
        );
    let unknown = (!known).then(|| {
        "unknown command; add it to RUN_ELSEWHERE in tests/it/manual/readme.rs".to_owned()
    });
    named.or(built).or(parsed).or(unknown)
}

#[test]
fn every_documented_command_exists() {
    let targets = Targets::from_workspace();
    let mut count = 0;
    let mut mistakes = String::new();
    for (file, text) in documents() {
        for documented in commands(&text) {
            count += 1;
            if let Some(mistake) = mistake(&documented, &targets) {
                mistakes += &format!("{file}: `{}`: {mistake}\n", documented.words.join(" "));
            }
        }
    }
    assert!(mistakes.is_empty(), "{mistakes}");
    assert!(count > 50, "found only {count} commands");
}

/// Runs them in virtual time, which takes seconds. One command runs a node that loses a value; the
/// others run the node of the first command.
#[test]
fn the_runs_of_the_readme_end_as_it_says() {
    let sandbox = Sandbox::new(GLOMER);
    let readme = read("README.md");
    let commands = commands(&readme);
    let runs = commands
        .iter()
        .filter(|command| command.complete)
        .filter_map(|command| {
            let is_glomer = |word: &String| word == "glomer" || word == "glomer-dev";
            let start = command.words.iter().position(is_glomer)? + 1;
            let args = &command.words[start..];
            matches!(args[0].as_str(), "test" | "challenge").then_some(args)
        });
    let runs: Vec<&[String]> = runs.collect();
    assert_eq!(runs.len(), 3);
    for run in runs {
        let mut args: Vec<&str> = run.iter().map(String::as_str).collect();
        let is_lossy = args.contains(&"flooding");
        while let Some(option) = args
            .iter()
            .position(|word| ["--package", "--bin", "--clock"].contains(word))
        {
            args.drain(option..option + 2);
        }
        args.extend(["--clock", "virtual", "--seed", "1"]);
        args.extend(if is_lossy {
            ["--runs", "20", "--bin", bin("flood")]
        } else {
            ["--runs", "2", "--bin", env!("CARGO_BIN_EXE_broadcast-node")]
        });
        let output = sandbox.output(&args);
        let text = [output.stdout, output.stderr].concat();
        let text = String::from_utf8(text).unwrap();
        assert_eq!(
            output.status.code(),
            Some(i32::from(is_lossy)),
            "{run:?}: {text}"
        );
    }
}

#[test]
fn glomer_bench_measures_three_loads() {
    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox
        .command("bench --quiet --time-limit 1 --node-count 50")
        .args(["--broadcast", env!("CARGO_BIN_EXE_broadcast-node")])
        .args(["--echo", bin("turns")])
        .output()
        .unwrap();
    let printed = stdout(&output);
    assert!(output.status.success(), "{printed}");
    let rows = printed.lines().filter(|line| line.contains("| valid |"));
    assert_eq!(rows.count(), 3, "{printed}");
}

#[test]
fn the_page_of_the_lock_service_matches_its_programs() {
    let page = read("examples/locks/README.md");
    let sources = [
        "examples/locks/src/server.rs",
        "examples/locks/src/workload.rs",
        "examples/locks/src/command.rs",
        "examples/locks/tests/it/in_process.rs",
    ]
    .map(read);
    let code = blocks(&page, "rust");
    assert_eq!(code.len(), 7);
    let failure = blocks(&page, "text")[0];
    for block in code.into_iter().chain([failure.trim_end()]) {
        assert!(
            sources.iter().any(|source| source.contains(block)),
            "no program contains these lines:\n{block}"
        );
    }
}

#[test]
fn the_page_of_roles_and_retries_matches_its_example() {
    let page = read("docs/how-to/roles-and-retries.md");
    let files = [
        "src/lib.rs",
        "src/shardd.rs",
        "src/workload.rs",
        "tests/it/main.rs",
    ];
    let sources = files.map(|file| read(format!("examples/shards/{file}")));
    let code = blocks(&page, "rust");
    assert_eq!(code.len(), 7);
    for block in code {
        assert!(
            sources.iter().any(|source| source.contains(block)),
            "no program contains these lines:\n{block}"
        );
    }
}
