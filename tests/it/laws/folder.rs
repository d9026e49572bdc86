//! The folder of a case, in which its commands and its `Test` run.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::{env, fs};

use tempfile::TempDir;

use crate::GLOMER;
use crate::laws::case::{Case, NODES_FILE, SEEDS_FILE, Way};
use crate::laws::stored::Stored;
use crate::laws::{SEARCH, child};

/// Time after which a command counts as hung. No command needs more than some seconds.
const HUNG: &str = "300s";

/// The link to this program. In a folder `examples`, a `Test` stores its run in the sandbox.
const CHILD: &str = "examples/laws-child";

/// What a command did.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) line: String,
    pub(crate) code: i32,
    pub(crate) stdout: String,
    /// Standard error, and then standard output.
    pub(crate) text: String,
    /// The runs that the command stored, the oldest first.
    pub(crate) runs: Vec<Stored>,
    /// For a `Test`: the verdict of the run that failed it, or `valid`.
    pub(crate) verdict_of_test: Option<String>,
}

impl Outcome {
    /// Returns whether the command calls the node invalid.
    pub(crate) fn is_invalid(&self) -> bool {
        let of_test = self.verdict_of_test.as_ref();
        of_test.map_or(self.code == 1, |verdict| verdict == "invalid")
    }

    /// Describes the command and the end of its output, for the report of a broken law.
    pub(crate) fn shown(&self) -> String {
        let lines: Vec<&str> = self.text.lines().collect();
        let last = lines[lines.len().saturating_sub(70)..].iter();
        let last: String = last.map(|line| format!("\n| {line:.200}")).collect();
        format!("$ {}{last}\nexit code {}", self.line, self.code)
    }
}

pub(crate) struct CaseFolder {
    folder: TempDir,
    seed: u64,
    known_runs: RefCell<BTreeSet<PathBuf>>,
    outcomes: RefCell<Vec<Rc<Outcome>>>,
}

impl CaseFolder {
    /// Creates the folder with the files that options name. With `stays`, the folder outlasts the value.
    pub(crate) fn new(case: &Case, stays: bool) -> CaseFolder {
        // A hard link to this program needs its file system.
        let parent = env!("CARGO_TARGET_TMPDIR");
        fs::create_dir_all(parent).unwrap();
        let mut folder = TempDir::with_prefix_in(format!("laws-{}-", case.seed), parent).unwrap();
        folder.disable_cleanup(stays);
        let path = folder.path();
        fs::create_dir(path.join("examples")).unwrap();
        fs::hard_link(env::current_exe().unwrap(), path.join(CHILD)).unwrap();
        fs::write(path.join(NODES_FILE), case.nodes.join("\n")).unwrap();
        fs::write(
            path.join(SEEDS_FILE),
            format!("{}\n", u64::from(u32::MAX) + 7),
        )
        .unwrap();
        CaseFolder {
            folder,
            seed: case.seed,
            known_runs: RefCell::default(),
            outcomes: RefCell::default(),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the outcomes of all commands so far.
    pub(crate) fn outcomes(&self) -> Vec<Rc<Outcome>> {
        self.outcomes.borrow().clone()
    }

    /// Runs a case in its way.
    pub(crate) fn run_case(&self, case: &Case) -> Rc<Outcome> {
        match case.way {
            Way::Test | Way::Exhaustive if case.has_other_words => {
                self.run_test(&format!("{}=1", child::OTHER_WORDS))
            }
            Way::Test | Way::Exhaustive => self.run_test(""),
            Way::Interrupted(request) => self.run(&format!(
                "LAWS_INTERRUPT=\"{request} $$ $PWD/interrupted\" exec {}",
                case.command()
            )),
            _ => self.run(&case.command()),
        }
    }

    /// Runs the `Test` of the case, after these assignments of variables.
    pub(crate) fn run_test(&self, variables: &str) -> Rc<Outcome> {
        let name = child::SEED;
        let seed = self.seed;
        let outcome = self.run(&format!(
            "{variables} {name}={seed} {CHILD} {SEARCH} --exact --nocapture"
        ));
        assert!(outcome.verdict_of_test.is_some(), "{}", outcome.shown());
        outcome
    }

    /// Runs `glomer COMMAND FOLDER OPTIONS`.
    pub(crate) fn run_on(&self, command: &str, folder: &Path, options: &str) -> Rc<Outcome> {
        let glomer = quoted(GLOMER);
        let folder = quoted(&folder.to_string_lossy());
        self.run(&format!("{glomer} {command} {folder} {options}"))
    }

    /// Runs a line of shell.
    pub(crate) fn run(&self, line: &str) -> Rc<Outcome> {
        let mut shell = Command::new("timeout");
        shell.args([
            "--foreground",
            "--kill-after",
            "10s",
            HUNG,
            "sh",
            "-c",
            line,
        ]);
        for (name, _) in env::vars().filter(|(name, _)| name.starts_with("GLOMER_")) {
            shell.env_remove(name);
        }
        shell.env_remove("RUST_BACKTRACE").env_remove("COLUMNS");
        shell.env("GLOMER_HOME", self.path().join("home"));
        shell.current_dir(self.path()).stdin(Stdio::null());
        let output = shell.output().expect("`timeout` of GNU coreutils");
        let [stderr, stdout] = [output.stderr, output.stdout]
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        let outcome = Rc::new(Outcome {
            line: line.to_owned(),
            code: output.status.code().unwrap_or(-1),
            text: stderr + &stdout,
            stdout,
            verdict_of_test: self.clear_up_after_test(),
            runs: self.new_runs(),
        });
        self.outcomes.borrow_mut().push(Rc::clone(&outcome));
        let has_usual_code = matches!(outcome.code, 0..=2 | 255);
        assert!(
            has_usual_code || outcome.verdict_of_test.is_some(),
            "the command crashed or hung:\n{}",
            outcome.shown()
        );
        outcome
    }

    /// Moves the files of a `Test` away, so that the next one neither replaces its run nor takes its smallest
    /// run. Returns its verdict.
    fn clear_up_after_test(&self) -> Option<String> {
        let file = self.path().join(child::VERDICT_FILE);
        let verdict = fs::read_to_string(&file).ok()?;
        fs::remove_file(file).unwrap();
        let number = self.outcomes.borrow().len();
        for name in ["glomer-reports", "glomer-smallest"] {
            let folder = self.path().join(name);
            if folder.exists() {
                fs::rename(&folder, folder.with_extension(number.to_string())).unwrap();
            }
        }
        Some(verdict)
    }

    fn new_runs(&self) -> Vec<Stored> {
        let mut folders = BTreeSet::new();
        find_runs(self.path(), &mut folders);
        folders.retain(|folder| self.known_runs.borrow_mut().insert(folder.clone()));
        folders.iter().map(|folder| Stored::open(folder)).collect()
    }
}

fn find_runs(folder: &Path, found: &mut BTreeSet<PathBuf>) {
    if folder.join("run.json").exists() {
        found.insert(folder.to_owned());
        return;
    }
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        if entry.file_type().unwrap().is_dir() {
            find_runs(&entry.path(), found);
        }
    }
}

/// Returns a text as one word of a shell.
pub(crate) fn quoted(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_-.,:/=+".contains(c);
    if text.chars().all(is_plain) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}
