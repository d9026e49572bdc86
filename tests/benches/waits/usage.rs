//! Measures a script. The system keeps only the peak memory of a process's largest child, so each script gets a
//! process of its own, which reports to the bench.

use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, io};

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use serde::{Deserialize, Serialize};

use crate::Result;

/// `fails COMMAND...` runs a command that must end with the verdict "invalid".
const PRELUDE: &str = r#"fails() { local code=0; "$@" || code=$?; [ $code = 1 ]; }"#;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Usage {
    /// The processor time of all processes.
    pub(crate) time: Duration,
    /// The peak memory of the largest one.
    pub(crate) megabytes: i64,
}

/// Lets `bench`, a command for this program, run a script.
pub(crate) fn measure(mut bench: Command, script: &str) -> Result<Usage> {
    let output = bench.args(["--measure", script]).output()?;
    if !output.status.success() {
        eprintln!("{}", String::from_utf8_lossy(&output.stderr));
        return Err(format!("this script failed: {script}").into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Runs a script, and prints its usage.
pub(crate) fn report(script: &str) -> Result<()> {
    let status = Command::new("bash")
        .args(["-euc", &format!("{PRELUDE}\n{script}")])
        .stdin(Stdio::null())
        .stdout(fs::File::create("stdout")?)
        .status()?;
    if !status.success() {
        return Err(status.to_string().into());
    }

    let children = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    let micros = (children.user_time() + children.system_time()).num_microseconds();
    let bytes_per_unit = if cfg!(target_os = "macos") { 1 } else { 1_024 };
    let usage = Usage {
        time: Duration::from_micros(micros.unsigned_abs()),
        megabytes: children.max_rss() * bytes_per_unit / 1_000_000,
    };
    Ok(serde_json::to_writer(io::stdout(), &usage)?)
}
