//! `glomer new`: creates a crate with a node, its test, and the commands that run it.

mod source;

use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::{fs, io};

use glomer_test::internal::is_installed;
use glomer_test::internal::stored::folder;

use self::source::Source;
use crate::command::challenge;
use crate::command::options::workspace::{cargo, no_cargo};
use crate::command::terminal::shell::shell_command;
use crate::drivers::terminal::{print, print_error};

/// The options of `glomer new`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Directory to create. The crate is named after it
    #[arg(value_name = "NAME")]
    folder: PathBuf,

    /// Workload of the node: one of Maelstrom's, `own` for a custom protocol, or `replica` for
    /// replicated data such as a CRDT
    #[arg(short, long, value_name = "NAME", default_value = "echo")]
    #[arg(value_parser = clap::builder::PossibleValuesParser::new(NODES.map(|node| node.workload)))]
    workload: String,

    /// Leave out the solution: the handlers have only their signatures, and the test fails until
    /// you have written them
    #[arg(long)]
    skeleton: bool,

    /// Depend on Glomer's crates in this clone of its repository. Default: the clone that this
    /// command was installed from
    #[arg(long, value_name = "DIR", conflicts_with = "git")]
    path: Option<PathBuf>,

    /// Depend on Glomer's crates in this git repository
    #[arg(long, value_name = "URL")]
    git: Option<String>,
}

/// The template of a node.
struct Node {
    workload: &'static str,
    /// Path of the file with the handlers.
    path: &'static str,
    /// That file with a solution. It may end with the test.
    solution: &'static str,
    /// That file without the bodies of the handlers, and without the test.
    skeleton: &'static str,
    /// The other files of the crate: paths and contents.
    files: &'static [(&'static str, &'static str)],
    /// Arguments of the `glomer` command that runs the node. `None` for a library, whose test brings the node.
    run: Option<&'static str>,
}

impl Node {
    /// Returns the skeleton with the test of the solution.
    fn unsolved(&self) -> String {
        let test = self.solution.find("\n#[cfg(test)]\n");
        let test = test.map_or("", |start| &self.solution[start..]);
        format!("{}{test}", self.skeleton)
    }
}

/// The runtime builds these anyway.
const SERDE: &str = r#"serde = { version = "1", features = ["derive"] }
serde_json = "1""#;

/// The template for one of Maelstrom's workloads, with a single file.
macro_rules! node {
    ($workload:literal, $run:literal) => {
        Node {
            workload: $workload,
            path: "src/main.rs",
            solution: include_str!(concat!("nodes/", $workload, ".rs")),
            skeleton: include_str!(concat!("skeletons/", $workload, ".rs")),
            files: &[(EXAMPLE, include_str!("glomer.rs"))],
            run: Some($run),
        }
    };
}

const CUSTOM: &str = "own";

const NODES: [Node; 12] = [
    node!("echo", "challenge 1"),
    node!("unique-ids", "challenge 2"),
    node!("broadcast", "challenge 3c"),
    node!(
        "g-set",
        "test -w g-set --node-count 3 --time-limit 20 --rate 10 --nemesis partition --clock virtual"
    ),
    node!("g-counter", "challenge 4"),
    node!(
        "pn-counter",
        "test -w pn-counter --node-count 3 --time-limit 20 --rate 100 --nemesis partition --clock virtual"
    ),
    node!(
        "lin-kv",
        "test -w lin-kv --node-count 3 --concurrency 2n --time-limit 20 --rate 30 --clock virtual"
    ),
    node!("kafka", "challenge 5a"),
    node!(
        "txn-list-append",
        "test -w txn-list-append --node-count 1 --concurrency 2n --time-limit 20 --rate 100 --clock virtual"
    ),
    node!("txn-rw-register", "challenge 6a"),
    Node {
        workload: CUSTOM,
        path: "src/lib.rs",
        solution: include_str!("custom/lib.rs"),
        skeleton: include_str!("skeletons/custom.rs"),
        files: &[
            ("src/main.rs", include_str!("custom/main.rs")),
            ("tests/tickets/main.rs", include_str!("custom/test.rs")),
            (
                "tests/tickets/workload.rs",
                include_str!("custom/workload.rs"),
            ),
            (EXAMPLE, include_str!("custom/glomer.rs")),
        ],
        run: Some("test -w tickets --node-count 3 --time-limit 10 --rate 50 --clock virtual"),
    },
    Node {
        workload: "replica",
        path: "src/lib.rs",
        solution: include_str!("nodes/replica.rs"),
        skeleton: include_str!("skeletons/replica.rs"),
        files: &[(EXAMPLE, include_str!("glomer.rs"))],
        run: None,
    },
];

/// Runs the command.
///
/// # Errors
/// If the folder exists, or the crate cannot be created.
pub fn run(args: &Args) -> io::Result<ExitCode> {
    let folder = &args.folder;
    let name = name(&args.folder)?;
    let node = NODES.iter().find(|node| node.workload == args.workload);
    let node = node.ok_or_else(|| io::Error::other("unknown workload"))?;
    let source = Source::new(args.path.as_deref(), args.git.as_deref())?;
    if folder.exists() {
        return Err(io::Error::other(format!(
            "{} exists already; choose another name, or delete it",
            folder.display()
        )));
    }
    // Cargo checks the name of the crate, and adds it to a workspace.
    let made = cargo()
        .args(["new", "--quiet", node.run.map_or("--lib", |_| "--bin")])
        .arg(folder)
        .stdin(Stdio::null())
        .output()
        .map_err(no_cargo)?;
    let output = String::from_utf8_lossy(&made.stderr);
    if !made.status.success() {
        return Err(io::Error::other(refusal(&output)));
    }
    if !output.trim().is_empty() {
        print_error(&output.trim_end());
    }
    if let Source::Path(clone) = &source {
        print_error(&format_args!(
            "The crate depends on the clone in {}. To share a crate, create it with --git URL.",
            clone.display()
        ));
    }
    let source = source.seen_from(&folder.canonicalize()?);
    let manifest = folder.join("Cargo.toml");
    let begun = fs::read_to_string(&manifest)?;
    let has_alias = node.workload == CUSTOM || !is_installed();
    let mut text = filled(&begun, node, &source, has_alias);
    let workspace = enclosing_workspace(&manifest)?;
    match &workspace {
        None => text.push_str(PROFILE),
        Some(root) if optimises_tests(&fs::read_to_string(root)?) => {}
        Some(root) => print_error(&format_args!(
            "Cargo reads profiles only from the root of a workspace. For fast tests, add this to \
             {}:\n{PROFILE}",
            root.display()
        )),
    }
    folder::write(&manifest, &text)?;
    if args.skeleton {
        write(folder, node.path, &node.unsolved())?
    } else {
        write(folder, node.path, node.solution)?
    }
    let files = node.files.iter();
    for (path, text) in files.filter(|(path, _)| has_alias || *path != EXAMPLE) {
        // Code uses the name of the crate with underscores.
        write(
            folder,
            path,
            &text.replace("CRATE", &name.replace('-', "_")),
        )?;
    }
    let glomer = if has_alias {
        write(folder, ".cargo/config.toml", ALIAS)?;
        "cargo glomer"
    } else {
        "glomer"
    };
    // If the crate has the name of another challenge, a sibling in its workspace may run instead.
    let package = workspace.map_or(String::new(), |_| format!(" --package {name}"));
    // A learner begins with the first challenge of the workload.
    let run = match challenge::first_of(node.workload) {
        Some(first) if args.skeleton => Some(format!("challenge {first}")),
        _ => node.run.map(str::to_owned),
    };
    let run = run.map(|run| format!("{glomer} {run}{package}"));
    let steps = steps(run, has_alias);
    write(
        folder,
        "README.md",
        &readme(&name, &steps, node.run.map(|_| glomer)),
    )?;
    let ignored = fs::read_to_string(folder.join(".gitignore")).unwrap_or_default();
    write(folder, ".gitignore", &format!("{ignored}/store\n"))?;
    let next = if args.skeleton {
        format!(
            "Its test fails until you write the {} in {}",
            node.run.map_or("methods", |_| "handlers"),
            node.path
        )
    } else {
        "Next".to_owned()
    };
    let commands = steps.iter().map(|step| format!("\n  {}", step.command));
    print(&format!(
        "Created {}. {next}:\n\n  cd {}{}",
        folder.display(),
        shell_command(&[folder.display().to_string()]),
        String::from_iter(commands)
    ))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the name of the crate in a folder.
fn name(folder: &Path) -> io::Result<String> {
    let name = folder.file_name().and_then(|name| name.to_str());
    let name = name.ok_or_else(|| {
        io::Error::other(format!("{} is not a name for a crate", folder.display()))
    })?;
    Ok(name.to_owned())
}

/// Returns the root manifest of the workspace that a crate is a member of, if that is another one.
fn enclosing_workspace(manifest: &Path) -> io::Result<Option<PathBuf>> {
    let located = cargo()
        .args(["locate-project", "--workspace", "--message-format=plain"])
        .arg("--manifest-path")
        .arg(manifest)
        .output()
        .map_err(no_cargo)?;
    // `cargo new` has reported a workspace that it cannot join.
    if !located.status.success() {
        return Ok(None);
    }
    let root = PathBuf::from(String::from_utf8_lossy(&located.stdout).trim_end());
    Ok((root.canonicalize()? != manifest.canonicalize()?).then_some(root))
}

fn write(folder: &Path, path: &str, text: &str) -> io::Result<()> {
    let path = folder.join(path);
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    folder::write(&path, text)
}

/// Returns Cargo's manifest with the dependencies of the node.
fn filled(manifest: &str, node: &Node, source: &Source, has_alias: bool) -> String {
    const DEPENDENCIES: &str = "[dependencies]\n";
    let runtime = source.dependency("glomer-runtime", r#", features = ["disk"]"#);
    let test = source.dependency("glomer-test", r#", features = ["logs", "seeded-hashes"]"#);
    // A library needs the runtime only in its tests, which then share their build with the command.
    let (mut dependencies, test) = match node.run {
        Some(_) => (vec![runtime], test),
        None => (Vec::new(), format!("{runtime}\n{test}")),
    };
    dependencies.push(SERDE.to_owned());
    if has_alias {
        dependencies.push(source.dependency("glomer-workbench", ", optional = true"));
    }
    let dependencies = format!("{DEPENDENCIES}{}\n", dependencies.join("\n"));
    let manifest = manifest.replacen(DEPENDENCIES, &dependencies, 1);
    let features = if has_alias { FEATURES } else { "" };
    // A crate in a workspace may use its lints.
    let has_lints = manifest.contains("[lints]");
    let lints = if has_lints { "" } else { LINTS };
    let settings = node.run.map_or("", |_| SETTINGS);
    format!("{manifest}\n[dev-dependencies]\n{test}\n{features}{lints}{settings}")
}

/// Returns the error of `cargo new`, without its advice to use options that `glomer new` lacks.
fn refusal(output: &str) -> String {
    // The form of the advice depends on the version of Cargo.
    let is_advice = |line: &&str| {
        (["note:", "help:", "If you need"].iter()).any(|prefix| line.starts_with(prefix))
    };
    let error: Vec<&str> = output.lines().take_while(|line| !is_advice(line)).collect();
    let error = error.join("\n");
    let error = error.trim().trim_start_matches("error: ");
    format!("cargo new: {error}\nChoose another name for the folder.")
}

/// Path of the example that `cargo glomer` runs.
const EXAMPLE: &str = "examples/glomer.rs";

/// The part of the manifest for that example.
const FEATURES: &str = r#"
[features]
# For `cargo glomer`, which .cargo/config.toml defines. Tests do without.
command = ["dep:glomer-workbench"]

[[example]]
name = "glomer"
required-features = ["command"]
"#;

/// The part of the manifest without which Cargo warns in a new crate.
const LINTS: &str = r#"
[lints.cargo]
# Some dependencies are only for other targets, or for the handlers that you will write.
unused_dependencies = "allow"
"#;

/// Makes `cargo glomer` run the command with this crate's workload. The command and the node get
/// the profile of the tests, so that all three share their libraries.
const ALIAS: &str = "\
[alias]
glomer = \"run --features command --example glomer --\"
";

/// The part of the manifest that lets the command's build of the node share libraries with the tests.
const SETTINGS: &str = r#"
[package.metadata.glomer]
# `glomer` builds the node with this profile. "release" is faster, but skips `debug_assert!` and overflow checks.
profile = "dev"
"#;

/// The part of the manifest that makes tests fast.
///
/// An unoptimised runtime would save 24 s of processor time in the first build, but make challenge 3d
/// take 9 s instead of 6 s after each edit.
const PROFILE: &str = r#"
# Tests simulate many seeds, which is slow without optimisation.
[profile.dev]
opt-level = 1
debug = "line-tables-only"
lto = "off"

[profile.dev.package."*"]
debug = false
debug-assertions = false
incremental = false
codegen-units = 4

# More optimisation of these crates takes longer than it saves in a short search.
[profile.dev.package]
adya.opt-level = 0
clap_builder.opt-level = 0
glomer-checkers-core.opt-level = "s"
glomer-engine.opt-level = "s"
glomer-test.opt-level = 0
rustix.opt-level = 0
"#;

/// Returns whether a manifest sets a level of optimisation for tests.
fn optimises_tests(manifest: &str) -> bool {
    let mut profiles = manifest.split("[profile.").skip(1);
    profiles.any(|profile| {
        (profile.starts_with("dev") || profile.starts_with("test")) && profile.contains("opt-level")
    })
}

/// A command that gives a verdict.
struct Step {
    purpose: &'static str,
    command: String,
}

/// Returns the steps, the cheapest build first. The installed command has a simulator, and builds only the
/// node. The alias builds more than the tests do.
fn steps(run: Option<String>, has_alias: bool) -> Vec<Step> {
    let test = Step {
        purpose: "Build the simulator, and test under faults with many seeds.",
        command: "cargo test".to_owned(),
    };
    let run = run.map(|command| Step {
        purpose: "Run the node as real processes, and check the results of clients.",
        command,
    });
    match run {
        Some(run) if has_alias => vec![test, run],
        Some(run) => vec![run, test],
        None => vec![test],
    }
}

/// Returns the crate's README. `glomer` is the name of the command, if the crate has a node for it.
fn readme(name: &str, steps: &[Step], glomer: Option<&str>) -> String {
    let steps = steps
        .iter()
        .map(|step| format!("# {}\n{}", step.purpose, step.command));
    let serve = glomer.map(|glomer| format!("# Show the results in a browser.\n{glomer} serve"));
    let commands = Vec::from_iter(steps.chain(serve)).join("\n\n");
    format!("# {name}\n\n```sh\n{commands}\n```\n")
}
