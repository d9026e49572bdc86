//! A copy of a stored store, and the commands that open it.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use crate::bin;

/// A folder with the store and the program that its runs refer to. Its user has tested no program yet.
pub(super) struct Sandbox(TempDir);

impl Sandbox {
    /// Unpacks a store such as `version-1/runs` to `store`.
    pub(super) fn with(store: &str) -> Sandbox {
        let sandbox = Sandbox(tempfile::tempdir().unwrap());
        let (version, store) = store.split_once('/').unwrap();
        let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("stored");
        let mut unpack = Command::new("tar");
        unpack
            .arg("-xmzf")
            .arg(stored.join(version).join("runs.tar.gz"));
        unpack.arg(store).current_dir(sandbox.0.path());
        assert!(unpack.status().unwrap().success());
        fs::rename(sandbox.path(store), sandbox.path("store")).unwrap();
        symlink(bin("planted"), sandbox.path("planted")).unwrap();
        sandbox
    }

    pub(super) fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    pub(super) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    /// Replaces a text in a file, which must have that text.
    pub(super) fn edit(&self, path: &str, from: &str, to: &str) {
        let text = self.read(path);
        assert!(text.contains(from), "{from} in {path}");
        fs::write(self.path(path), text.replace(from, to)).unwrap();
    }

    pub(super) fn command(&self, command: &str) -> Command {
        let mut glomer = Command::new(env!("CARGO_BIN_EXE_workbench"));
        glomer
            .args(command.split_whitespace())
            .current_dir(self.0.path());
        glomer.env_remove("GLOMER_HOME");
        glomer.env("XDG_CACHE_HOME", self.path("cache"));
        glomer.env("XDG_STATE_HOME", self.path("state"));
        glomer
    }

    /// Runs a command and returns its exit code and all of its output.
    pub(super) fn glomer(&self, command: &str) -> (Option<i32>, String) {
        let output = self.command(command).output().unwrap();
        let text = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8(text).unwrap())
    }

    /// Asserts the exit code of a command, and a part of its output.
    #[track_caller]
    pub(super) fn expect(&self, command: &str, code: i32, part: &str) {
        let (found, text) = self.glomer(command);
        assert_eq!(found, Some(code), "{command}: {text}");
        assert!(text.contains(part), "{command}: {part} in {text}");
    }

    pub(super) fn serve(&self, store: &str) -> Server {
        let mut command = self.command(&format!("serve --port 0 --store {store}"));
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        let output = child.stdout.take().unwrap();
        BufReader::new(output).read_line(&mut line).unwrap();
        let address = line.split('/').nth(2).unwrap().to_owned();
        Server { child, address }
    }
}

/// `glomer serve`, until the end of the test.
pub(super) struct Server {
    child: Child,
    pub(super) address: String,
}

impl Server {
    pub(super) fn get(&self, path: &str) -> String {
        self.ask(&format!("GET {path} HTTP/1.0\r\n\r\n"))
    }

    /// Sends a form as a page of the server does.
    pub(super) fn post(&self, path: &str, form: &str) -> String {
        let host = &self.address;
        let length = form.len();
        self.ask(&format!(
            "POST {path} HTTP/1.0\r\nHost: {host}\r\nOrigin: http://{host}\r\nContent-Length: {length}\r\n\r\n{form}"
        ))
    }

    fn ask(&self, request: &str) -> String {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer).unwrap();
        String::from_utf8_lossy(&answer).into_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

/// The stores with the same runs. Only the first has no events.
pub(super) const WHOLE: [&str; 11] = [
    "version-3/whole",
    "version-4/whole",
    "daa55856/whole",
    "8bc24369/whole",
    "a9fa16f6/whole",
    "42c1969f/whole",
    "330496a6/whole",
    "13db897c/whole",
    "09618692/whole",
    "2d33067f/whole",
    "08fb2924/whole",
];

/// Returns the text between two others.
pub(super) fn between<'a>(text: &'a str, before: &str, after: &str) -> &'a str {
    let (_, rest) = text
        .split_once(before)
        .unwrap_or_else(|| panic!("{before} in {text}"));
    rest.split_once(after).unwrap().0
}
