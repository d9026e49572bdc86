//! Runs `glomer test --clock virtual` in a folder of its own.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;
use tempfile::TempDir;

/// Returns `glomer` with an additional workload.
fn glomer() -> Command {
    Command::new(crate::built().join("workbench"))
}

/// A gossiping node in Python that speaks the clock protocol.
pub const NODE: &str = include_str!("../nodes/turns.py");

/// Makes a node write its name to its disk, and log `again` if the disk had it before, else `new`.
pub const LOGS_RESTARTS: [(&str, &str); 2] = [
    ("import json", "import json\nimport os"),
    (
        "        peers = [",
        "        folder = os.environ[\"GLOMER_DISK\"] + \"/in\"
        found = os.path.exists(folder + \"/was\")
        print(\"again\" if found else \"new\", file=sys.stderr)
        os.makedirs(folder, exist_ok=True)
        open(folder + \"/was\", \"w\").write(me)
        peers = [",
    ),
];

/// An empty folder for runs in virtual time.
#[derive(Debug)]
pub struct Sandbox(pub TempDir);

impl Default for Sandbox {
    fn default() -> Sandbox {
        Sandbox::new()
    }
}

impl Sandbox {
    /// Creates the folder, which lasts as long as the value.
    pub fn new() -> Sandbox {
        Sandbox(tempfile::tempdir().unwrap())
    }

    /// Writes the Python node with some of its lines replaced.
    pub fn node(&self, changes: &[(&str, &str)]) -> PathBuf {
        let mut text = NODE.to_owned();
        for (from, to) in changes {
            assert!(text.contains(from), "{from}");
            text = text.replace(from, to);
        }
        self.script(&text)
    }

    /// Writes the executable file `node.py`.
    pub fn script(&self, text: &str) -> PathBuf {
        let path = self.0.path().join("node.py");
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        path
    }

    /// Returns the command that tests a broadcast node with these further options.
    pub fn command(&self, node: &Path, args: &str) -> Command {
        let command = "test -w broadcast --node-count 3 --clock virtual --no-shrink --bin";
        let mut glomer = glomer();
        glomer
            .args(command.split(' '))
            .arg(node)
            .args(args.split_whitespace())
            .current_dir(self.0.path());
        glomer
    }

    /// Runs [`command`](Self::command).
    pub fn test(&self, node: &Path, args: &str) -> Output {
        self.command(node, args).output().unwrap()
    }

    /// Runs `glomer` and returns its exit code and its output.
    pub fn glomer(&self, args: &[&str]) -> (Option<i32>, String) {
        let output = glomer()
            .args(args)
            .current_dir(self.0.path())
            .output()
            .unwrap();
        let text = stderr(&output) + &stdout(&output);
        (output.status.code(), text)
    }

    /// Returns the number of stored runs.
    pub fn stored_runs(&self) -> usize {
        let Ok(runs) = fs::read_dir(self.0.path().join("store/broadcast")) else {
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
        let path = self.0.path().join("store/latest").join(file);
        fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }
}

/// Returns the standard error of a program as text.
pub fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).unwrap()
}

/// Returns the standard output of a program as text.
pub fn stdout(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).unwrap()
}

/// Faults that a node without a disk survives.
pub const FAULTS: &str = "--nemesis partition,pause,skew --nemesis-interval 2 --time-limit 20";

/// A Python program that runs a command in a terminal of 24 rows, and prints its output. Its first argument is the
/// number of columns.
pub const TERMINAL: &str = "
import contextlib, fcntl, os, pty, struct, sys, termios
child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack('HHHH', 24, int(sys.argv[1]), 0, 0))
    os.execv(sys.argv[2], sys.argv[2:])
# At the end, a read fails on Linux, and is empty on macOS.
with contextlib.suppress(OSError):
    while output := os.read(terminal, 4096):
        sys.stdout.buffer.write(output)
";
