//! A reader who types commands into a shell.

use std::io::{BufRead, BufReader};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::{env, fs, thread};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::GLOMER;

pub(crate) const CLONE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

pub(crate) struct Reader {
    /// Contains the clone `glomer`, the folder `work`, and the command `glomer` in `bin`.
    home: TempDir,
    folder: PathBuf,
    /// Commands in other terminals.
    servers: Vec<Child>,
}

impl Reader {
    pub(crate) fn new() -> Reader {
        let home = TempDir::new().unwrap();
        let [clone, bin, folder] = ["glomer", "bin", "work"].map(|name| home.path().join(name));
        for folder in [&clone, &bin, &folder] {
            fs::create_dir(folder).unwrap();
        }
        // Behind a link to the whole clone, `..` would lead out of this folder.
        for entry in fs::read_dir(CLONE).unwrap().map(Result::unwrap) {
            if entry.file_name() != "store" {
                symlink(entry.path(), clone.join(entry.file_name())).unwrap();
            }
        }
        symlink(GLOMER, bin.join("glomer")).unwrap();
        Reader {
            home,
            folder,
            servers: Vec::new(),
        }
    }

    pub(crate) fn enter(&mut self, folder: &str) {
        self.folder = self.folder.join(folder).canonicalize().unwrap();
    }

    pub(crate) fn write(&self, file: &str, text: &str) {
        fs::write(self.folder.join(file), text).unwrap();
    }

    pub(crate) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.join(file)).unwrap()
    }

    fn shell(&self, command: &str) -> Command {
        let home: &Path = self.home.path();
        let mut path: Vec<PathBuf> = vec![home.join("bin")];
        path.extend(env::split_paths(&env::var_os("PATH").unwrap()));
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).current_dir(&self.folder);
        shell.env("PATH", env::join_paths(path).unwrap());
        // Cargo would build dependencies again that watch the variables which it has set for this test.
        for (name, _) in env::vars_os() {
            let text = name.to_string_lossy();
            if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
                shell.env_remove(name);
            }
        }
        shell.stdin(Stdio::null());
        shell
    }

    /// Runs a command, which must end with this exit code.
    pub(crate) fn expect(&self, command: &str, code: i32) {
        self.output(command, code);
    }

    /// Like [`expect`](Self::expect), and returns what the command printed.
    pub(crate) fn output(&self, command: &str, code: i32) -> String {
        let output = self.shell(command).output().unwrap();
        let printed: Vec<u8> = [output.stdout, output.stderr].concat();
        let printed = String::from_utf8_lossy(&printed);
        assert_eq!(output.status.code(), Some(code), "{command}\n{printed}");
        printed.into_owned()
    }

    /// Starts a command in another terminal, and waits until it prints this text.
    pub(crate) fn serve(&mut self, command: &str, text: &str) {
        let mut shell = self.shell(&format!("exec {command}"));
        let mut server = shell.stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
        self.servers.push(server);
        let serves = lines.any(|line| line.unwrap().contains(text));
        assert!(serves, "`{command}` ended before it printed {text:?}");
        thread::spawn(move || lines.count());
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        for server in &mut self.servers {
            let _ = kill_process(Pid::from_child(server), Signal::INT);
            let _ = server.wait();
        }
    }
}
