//! The log and the states of a node as data, from and to the files in `node-logs`.
//!
//! A page loads the file with the states as a script. So a page never gets a stored file, but one
//! that is regenerated from this data.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use glomer_engine::internal::drivers::states;
use glomer_runtime::driver::NodeName;

use super::folder;
use crate::log_files::{LOG, TIMES, timed_lines};

/// Maximum size of a log that becomes events, in bytes. A larger log stays in its file alone.
const MAX_LOG_BYTES: u64 = 4 << 20;
/// The same in lines, each of which takes far more memory than its line break.
const MAX_LOG_LINES: usize = 500_000;

/// Version of the files with states.
const STATES_VERSION: u64 = 1;

/// A change of a state: its time in ns, the start and the end of the replaced part in UTF-16 code
/// units, and the new text of that part.
pub(super) type StateChange = (i64, usize, usize, String);

/// The log and the states of a node.
#[derive(Debug, Default)]
pub struct NodeOutput {
    /// Lines of standard error with their line breaks, and their times in ns if these are known.
    pub(super) lines: Vec<(Option<i64>, String)>,
    pub(super) states: Vec<StateChange>,
    /// Time from which the states exceeded their limit.
    pub(super) states_end: Option<i64>,
}

impl NodeOutput {
    /// Reads the files of a node in `folder`, within the directory `dir` of a run.
    ///
    /// # Errors
    /// If a file is damaged, of a newer version, or outside of `dir`. The error names the file.
    pub fn read(dir: &Path, folder: &Path, node: &NodeName) -> io::Result<NodeOutput> {
        let mut output = NodeOutput::default();
        let log = node.file(folder, LOG);
        if folder::has_file(dir, &log)? && dir.join(&log).metadata()?.len() <= MAX_LOG_BYTES {
            let log = dir.join(log);
            let text = fs::read(&log).map_err(folder::with_path(&log))?;
            let times = folder::read(dir, node.file(folder, TIMES))?;
            if memchr::memchr_iter(b'\n', &text).count() <= MAX_LOG_LINES {
                output.lines = timed_lines(&text, &times.unwrap_or_default())
                    .map(|(time, line)| (time, String::from_utf8_lossy(line).into_owned()))
                    .collect();
            }
        }
        let file = node.file(folder, states::FILE);
        if let Some(script) = folder::read(dir, &file)? {
            let named = |why: String| folder::with_path(&dir.join(&file))(io::Error::other(why));
            (output.states, output.states_end) = parse_states(&script).map_err(named)?;
        }
        Ok(output)
    }

    /// Gives the last lines of the log these times, unless the lines have times.
    pub fn add_times(&mut self, times: &[i64]) {
        if self.lines.iter().all(|(time, _)| time.is_none()) {
            for (line, time) in self.lines.iter_mut().rev().zip(times.iter().rev()) {
                line.0 = Some(*time);
            }
        }
    }

    /// Writes the files of a node to `folder`, as far as it has lines and states.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write(&self, folder: &Path, node: &NodeName) -> io::Result<()> {
        let mut log = String::new();
        let mut times = Vec::new();
        for (time, line) in &self.lines {
            log += line;
            if let Some(time) = time {
                writeln!(times, "{time} {}", log.len())?;
            }
        }
        if !log.is_empty() {
            folder::write(&node.file(folder, LOG), &log)?;
        }
        if !times.is_empty() {
            folder::write_with(&node.file(folder, TIMES), |file| file.write_all(&times))?;
        }
        if !self.states.is_empty() {
            let arguments = (node.as_str(), &self.states, self.states_end, STATES_VERSION);
            let list = serde_json::to_string(&arguments)?;
            let call = format!("states({})", &list[1..list.len() - 1]);
            folder::write(&node.file(folder, states::FILE), &call)?;
        }
        Ok(())
    }
}

/// Reads `states(NODE,CHANGES,END,VERSION)`, whose arguments are JSON.
fn parse_states(script: &str) -> Result<(Vec<StateChange>, Option<i64>), String> {
    let arguments = script.trim_end().strip_circumfix("states(", ')');
    let arguments = arguments.ok_or("the file is not a single call of `states`")?;
    let version = arguments
        .rsplit(',')
        .next()
        .and_then(|version| version.parse().ok());
    if let Some(version) = version.filter(|version: &u64| *version > STATES_VERSION) {
        return Err(format!(
            "written by a newer version of Glomer, in version {version} of its format; this Glomer \
             reads version {STATES_VERSION}"
        ));
    }
    let parsed = serde_json::from_str(&format!("[{arguments}]"));
    let (_, changes, end, _): (String, _, _, u64) = parsed.map_err(|error| error.to_string())?;
    Ok((changes, end))
}
