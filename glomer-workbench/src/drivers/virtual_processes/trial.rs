//! Starts a program outside of a run, to see how it responds to its first lines.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use glomer_clock::{Error, Program, TURN_LIMIT, Turn};
use glomer_runtime::driver::NodeName;

use crate::drivers::disks::NodeFolders;
use crate::drivers::logs::NodeLogs;
use crate::drivers::process::{LINE_LIMIT, Launch, NodeProcess, ReadState};

/// Interval at which a trial looks at the program.
const LOOK_INTERVAL: Duration = Duration::from_millis(10);

/// A program to try out.
pub(super) struct Trial<'a> {
    pub(super) launch: &'a Launch,
    /// The folder of its log and its disk.
    pub(super) folder: &'a Path,
    pub(super) node_folders: NodeFolders,
    pub(super) interrupt: &'a AtomicBool,
}

/// The output of a program, and its status if it has ended.
#[derive(Default)]
pub(super) struct Response {
    pub(super) output: Vec<u8>,
    pub(super) exit: Option<ExitStatus>,
}

/// Returns the name of the node in a trial.
pub(super) fn name() -> NodeName {
    "trial".parse().expect("a valid name")
}

impl Trial<'_> {
    /// Returns the file with the standard error of the last start.
    pub(super) fn log(&self) -> PathBuf {
        self.folder.join("trial.log")
    }

    /// Begins an empty log. The file exists before it is opened, so it gets no sentinel that would need removing.
    fn new_log(&self) -> io::Result<(NodeLogs, File)> {
        fs::write(self.log(), "")?;
        let mut logs = NodeLogs::new(self.folder, &[name()])?;
        let file = logs.open(0)?;
        Ok((logs, file))
    }

    /// Runs the program under `glomer-clock` until it waits. The inner error says why that is
    /// impossible.
    pub(super) fn traced(&self, input: &str) -> io::Result<Result<Response, Error>> {
        let (mut logs, log) = self.new_log()?;
        let command = self.launch.command(&self.node_folders);
        let mut program = match Program::spawn_with(command, 0, Stdio::from(log)) {
            Ok(program) => program,
            Err(error) => return Ok(Err(error)),
        };
        program.begin(Duration::ZERO, input.as_bytes());
        loop {
            match program.proceed(LOOK_INTERVAL) {
                Ok(Some(Turn { output, exit, .. })) => return Ok(Ok(Response { output, exit })),
                Ok(None) if program.worked() < TURN_LIMIT => logs.watch_traced(&mut program)?,
                // If a program does not rest, the run reports that later, with the name of the node.
                Ok(None) | Err(_) => return Ok(Ok(Response::default())),
            }
        }
    }

    /// Runs the program until it writes a line, it ends, or the timeout of a turn has passed.
    pub(super) fn in_real_time(&self, input: &str) -> io::Result<Response> {
        let (mut logs, log) = self.new_log()?;
        let mut process = NodeProcess::spawn(self.launch, &self.node_folders, log)?;
        process.output().extend_from_slice(input.as_bytes());
        process.flush();
        let began = Instant::now();
        let mut buffer = Vec::new();
        let mut response = Response::default();
        while began.elapsed() < TURN_LIMIT && !self.interrupt.load(Ordering::Relaxed) {
            // Look at the status first, so that the output before the end is read, too.
            response.exit = process.exit_status();
            let mut is_done = response.exit.is_some();
            let state = process.read_lines(&mut buffer, |line| {
                is_done = true;
                response.output.extend_from_slice(line);
                response.output.push(b'\n');
            });
            if is_done || state == ReadState::TooLong || response.output.len() > LINE_LIMIT {
                break;
            }
            logs.watch([&process])?;
            thread::sleep(LOOK_INTERVAL);
        }
        Ok(response)
    }
}
