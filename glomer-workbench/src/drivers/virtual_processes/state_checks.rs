//! Checks the states of nodes after their turns, with a program of the user.

use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf, absolute};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;

use crate::drivers::process::{describe, start};

/// What happens with the states that nodes show.
#[derive(Clone, Copy, Debug, Default)]
pub struct StateUse<'a> {
    /// Whether the page of the run shows them.
    pub recorded: bool,
    /// The program that checks them.
    pub always: Option<&'a Path>,
}

impl StateUse<'_> {
    /// Returns whether nodes are asked for their states.
    pub(super) fn is_any(self) -> bool {
        self.recorded || self.always.is_some()
    }
}

/// The program that checks what must always hold. It reads a line for each new state, and replies with a
/// line, which is empty if nothing is wrong.
pub(super) struct StateChecker {
    program: PathBuf,
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

/// A line for the program.
#[derive(Serialize)]
struct NewState<'a> {
    time: f64,
    node: &'a str,
    state: &'a RawValue,
}

impl StateChecker {
    /// Starts the program.
    ///
    /// # Errors
    /// If it cannot be started.
    pub(super) fn start(program: &Path) -> io::Result<StateChecker> {
        let named =
            |error: io::Error| io::Error::other(format!("--always {}: {error}", program.display()));
        let mut command = Command::new(absolute(program)?);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = start(&mut command).map_err(named)?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (input, output) = pipes.ok_or_else(|| named(io::ErrorKind::BrokenPipe.into()))?;
        Ok(StateChecker {
            program: program.to_owned(),
            child,
            input,
            output: BufReader::new(output),
        })
    }

    /// Returns the program, as the user named it.
    pub(super) fn place(&self) -> String {
        self.program.display().to_string()
    }

    /// Checks the new state of a node, which is JSON or other text, and empty when the node starts. Returns
    /// what is wrong.
    ///
    /// # Errors
    /// If the program ended.
    pub(super) fn check(
        &mut self,
        now: Duration,
        node: &str,
        state: &str,
    ) -> io::Result<Option<String>> {
        let json = match state {
            "" => "null".to_owned(),
            _ if serde_json::from_str::<&RawValue>(state).is_ok() => state.to_owned(),
            _ => serde_json::to_string(state)?,
        };
        let state = NewState {
            time: now.as_secs_f64(),
            node,
            state: &RawValue::from_string(json)?,
        };
        let mut line = serde_json::to_vec(&state)?;
        line.push(b'\n');
        let mut reply = String::new();
        let asked = self.input.write_all(&line);
        if asked.is_err() || self.output.read_line(&mut reply)? == 0 {
            let status = describe(self.child.wait()?);
            return Err(io::Error::other(format!(
                "--always {}: the program ended: {status}. It must reply to each line with a line, which is \
                 empty if nothing is wrong",
                self.program.display()
            )));
        }
        let reply = reply.trim();
        Ok((!reply.is_empty()).then(|| reply.to_owned()))
    }
}

impl Drop for StateChecker {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
