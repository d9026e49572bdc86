//! Runs the `glomer` command in a folder of its own.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;
use tempfile::TempDir;

use crate::{Server, printed};

/// A gossiping node in Python that speaks the clock protocol.
pub const NODE: &str = include_str!("../nodes/turns.py");

/// The arguments of a command: a line, which is split at white space, or a slice of words.
pub trait Words {
    /// Returns the arguments.
    fn words(&self) -> Vec<&str>;
}

impl Words for str {
    fn words(&self) -> Vec<&str> {
        self.split_whitespace().collect()
    }
}

impl Words for String {
    fn words(&self) -> Vec<&str> {
        self.as_str().words()
    }
}

impl Words for [&str] {
    fn words(&self) -> Vec<&str> {
        self.to_vec()
    }
}

impl<const N: usize> Words for [&str; N] {
    fn words(&self) -> Vec<&str> {
        self.to_vec()
    }
}

impl Words for Vec<&str> {
    fn words(&self) -> Vec<&str> {
        self.clone()
    }
}

/// A temporary folder, in which the command runs.
#[derive(Debug)]
pub struct Sandbox {
    glomer: &'static str,
    folder: TempDir,
    has_new_user: bool,
}

impl Sandbox {
    /// Creates the folder for a command. Cargo builds for a test only the programs of its own package, so each
    /// test program has a constant `GLOMER`.
    pub fn new(glomer: &'static str) -> Sandbox {
        Sandbox {
            glomer,
            folder: TempDir::new().unwrap(),
            has_new_user: false,
        }
    }

    /// Gives the command a user who has tested no program yet, and whose files are in `cache` and `state`.
    pub fn with_new_user(mut self) -> Sandbox {
        self.has_new_user = true;
        self
    }

    /// Returns the folder.
    pub fn dir(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the path of a file.
    pub fn path(&self, file: &str) -> PathBuf {
        self.dir().join(file)
    }

    /// Reads a file.
    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
    }

    /// Writes a file.
    pub fn write(&self, file: &str, contents: impl AsRef<[u8]>) {
        fs::write(self.path(file), contents).unwrap();
    }

    /// Replaces a text in a file, which must have that text.
    pub fn edit(&self, file: &str, from: &str, to: &str) {
        let text = self.read(file);
        assert!(text.contains(from), "{from} in {file}");
        self.write(file, text.replace(from, to));
    }

    /// Writes an executable file, and returns its path.
    pub fn executable(&self, file: &str, text: &str) -> PathBuf {
        let path = self.path(file);
        write_executable(&path, text);
        path
    }

    /// Writes the executable file `node.py`.
    pub fn script(&self, text: &str) -> PathBuf {
        self.executable("node.py", text)
    }

    /// Writes [`NODE`] with some of its lines replaced.
    pub fn node(&self, changes: &[(&str, &str)]) -> PathBuf {
        let mut text = NODE.to_owned();
        for (from, to) in changes {
            assert!(text.contains(from), "{from}");
            text = text.replace(from, to);
        }
        self.script(&text)
    }

    /// Returns the command with these arguments.
    pub fn command(&self, args: &(impl Words + ?Sized)) -> Command {
        let mut glomer = Command::new(self.glomer);
        glomer.args(args.words()).current_dir(self.dir());
        if self.has_new_user {
            glomer.env_remove("GLOMER_HOME");
            glomer.env("XDG_CACHE_HOME", self.path("cache"));
            glomer.env("XDG_STATE_HOME", self.path("state"));
        }
        glomer
    }

    /// Runs the command.
    pub fn output(&self, args: &(impl Words + ?Sized)) -> Output {
        self.command(args).output().unwrap()
    }

    /// Runs the command with a path as its last argument.
    pub fn output_with(&self, args: &str, path: impl AsRef<Path>) -> Output {
        self.command(args).arg(path.as_ref()).output().unwrap()
    }

    /// Runs the command, and returns its exit code and all that it [`printed`].
    pub fn glomer(&self, args: &(impl Words + ?Sized)) -> (Option<i32>, String) {
        let output = self.output(args);
        (output.status.code(), printed(&output))
    }

    /// Asserts the exit code of the command, and a part of its output.
    #[track_caller]
    pub fn expect(&self, args: &str, code: i32, part: &str) {
        let (found, text) = self.glomer(args);
        assert_eq!(found, Some(code), "{args}: {text}");
        assert!(text.contains(part), "{args}: {part} in {text}");
    }

    /// Returns the command that tests three broadcast nodes in virtual time, with further options.
    pub fn test_command(&self, node: &Path, args: &str) -> Command {
        let mut glomer =
            self.command("test -w broadcast --node-count 3 --clock virtual --no-shrink --bin");
        glomer.arg(node).args(args.words());
        glomer
    }

    /// Runs [`test_command`](Self::test_command).
    pub fn test(&self, node: &Path, args: &str) -> Output {
        self.test_command(node, args).output().unwrap()
    }

    /// Serves a store.
    pub fn serve(&self, store: &str) -> Server {
        Server::start(&mut self.command(&["serve", "--store", store]))
    }

    /// Returns the number of stored runs.
    pub fn stored_runs(&self) -> usize {
        let Ok(runs) = fs::read_dir(self.path("store/broadcast")) else {
            return 0;
        };
        // `latest` is a link to one of them.
        runs.filter(|run| run.as_ref().unwrap().file_type().unwrap().is_dir())
            .count()
    }

    /// Returns the results of the last run.
    pub fn results(&self) -> Value {
        serde_json::from_str(&self.kept("results.json")).unwrap()
    }

    /// Reads a file of the last run.
    pub fn kept(&self, file: &str) -> String {
        self.read(&format!("store/latest/{file}"))
    }
}

/// Writes a file that everybody may run.
pub fn write_executable(path: impl AsRef<Path>, text: impl AsRef<[u8]>) {
    fs::write(&path, text).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}
