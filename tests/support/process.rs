//! A node as a process, with pipes for its input and output.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};

use serde_json::{Value, json};

/// A running node.
#[derive(Debug)]
pub struct Process {
    child: Child,
    stdin: Option<ChildStdin>,
    /// The output of the node.
    pub stdout: BufReader<ChildStdout>,
}

impl Process {
    /// Starts `program` with these additional environment variables.
    pub fn start(program: impl AsRef<OsStr>, environment: &[(&str, &str)]) -> Self {
        Self::start_with(program, environment, Stdio::piped())
    }

    /// Starts `program` with this standard error.
    pub fn start_with(
        program: impl AsRef<OsStr>,
        environment: &[(&str, &str)],
        stderr: impl Into<Stdio>,
    ) -> Self {
        let mut command = Command::new(program);
        command.envs(environment.iter().copied()).stderr(stderr);
        Self::spawn(&mut command)
    }

    /// Starts a command with pipes for input and output.
    pub fn spawn(command: &mut Command) -> Self {
        let mut child = command
            .env_remove("RUST_BACKTRACE")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the node starts");
        let stdin = child.stdin.take();
        let stdout = BufReader::new(child.stdout.take().expect("stdout is piped"));
        Self {
            child,
            stdin,
            stdout,
        }
    }

    /// Returns the process id.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Writes raw bytes to the node's input.
    pub fn write(&mut self, bytes: &[u8]) {
        self.stdin
            .as_mut()
            .expect("the input has not ended")
            .write_all(bytes)
            .unwrap();
    }

    /// Sends a message from client `c1`.
    pub fn send(&mut self, body: Value) {
        let mut line = json!({"src": "c1", "dest": "n1", "body": body}).to_string();
        line.push('\n');
        self.write(line.as_bytes());
    }

    /// Initializes the node as `n1` of two nodes.
    pub fn init(&mut self) {
        self.send(json!({"type": "init", "msg_id": 0, "node_id": "n1", "node_ids": ["n1", "n2"]}));
    }

    /// Returns the next message that the node writes.
    pub fn receive(&mut self) -> Value {
        let mut line = String::new();
        self.stdout.read_line(&mut line).unwrap();
        serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line:?}"))
    }

    /// Returns the body of the next message of this type, and skips others.
    pub fn receive_type(&mut self, kind: &str) -> Value {
        loop {
            let mut message = self.receive();
            if message["body"]["type"] == kind {
                return message["body"].take();
            }
        }
    }

    /// Takes the node's input, to write from another thread.
    pub fn take_stdin(&mut self) -> ChildStdin {
        self.stdin.take().expect("the input has not ended")
    }

    /// Closes the input and waits for the node. Returns its exit status, its remaining messages and
    /// all of its standard error.
    pub fn finish(mut self) -> (ExitStatus, Vec<Value>, String) {
        drop(self.stdin.take());
        let mut rest = String::new();
        self.stdout.read_to_string(&mut rest).unwrap();
        let (status, stderr) = self.wait();
        let messages = rest
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect();
        (status, messages, stderr)
    }

    /// Kills the node with SIGKILL and returns its remaining messages.
    pub fn kill(mut self) -> Vec<Value> {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        let mut rest = String::new();
        self.stdout.read_to_string(&mut rest).unwrap();
        // The last line may be incomplete.
        let whole = rest.rfind('\n').map_or("", |end| &rest[..end]);
        let lines = whole.lines();
        lines
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    }

    fn wait(&mut self) -> (ExitStatus, String) {
        let mut text = String::new();
        if let Some(mut stderr) = self.child.stderr.take() {
            stderr.read_to_string(&mut text).unwrap();
        }
        (self.child.wait().unwrap(), text)
    }

    /// Takes the node's standard error, to read it before the node ends.
    pub fn take_stderr(&mut self) -> ChildStderr {
        self.child.stderr.take().expect("stderr is piped")
    }

    /// Closes the node's output, sends a message, and returns how the node ends. The input stays
    /// open.
    pub fn hang_up(self, body: Value) -> (ExitStatus, String) {
        let Self {
            mut child,
            mut stdin,
            stdout,
        } = self;
        drop(stdout);
        let line = json!({"src": "c1", "dest": "n1", "body": body}).to_string() + "\n";
        stdin.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
        let mut stderr = String::new();
        child
            .stderr
            .take()
            .unwrap()
            .read_to_string(&mut stderr)
            .unwrap();
        let status = child.wait().unwrap();
        drop(stdin);
        (status, stderr)
    }
}
