//! Runs a nats-server for `glomer-nats up`.

use std::env;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use nix::unistd::Pid;
use serde::Deserialize;
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};

use crate::Result;
use crate::guard::Guarded;

/// The ports to try: the default port of NATS, then any free port.
const PORTS: [&str; 2] = ["4222", "-1"];

const CONFIG: &str = "nats-server.conf";
const LOG: &str = "nats-server.log";

const START_TIMEOUT: Duration = Duration::from_secs(20);

/// The time between two checks whether the server has started.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A nats-server on loopback. It ends when this value is dropped, and when this process is killed.
pub(super) struct Server {
    pub(super) url: String,
    process: Child,
    _guarded: Option<Guarded>,
}

/// The file in which the server writes its ports after the start.
#[derive(Deserialize)]
struct PortsFile {
    nats: Vec<String>,
}

impl Server {
    /// Starts the program `NATS_SERVER`, or `nats-server` from the PATH, and waits until it
    /// listens. Uses the default port of NATS if it is free. Its files are in `folder`, and its data is in `kept` if
    /// that is given.
    ///
    /// # Errors
    /// Returns an error if the program does not exist, or does not start.
    pub(super) async fn start(folder: &Path, kept: Option<&Path>) -> Result<Self> {
        let config = kept.map_or("jetstream {}", |_| "jetstream { sync_interval: always }");
        fs::write(folder.join(CONFIG), config)?;
        let store = kept.unwrap_or(folder);
        let program = env::var_os("NATS_SERVER").unwrap_or_else(|| OsString::from("nats-server"));
        for port in PORTS {
            if let Some(server) = Self::at(port, &program, folder, store).await? {
                return Ok(server);
            }
        }
        let log = fs::read_to_string(folder.join(LOG)).unwrap_or_default();
        Err(format!("{} does not start: {log}", program.display()).into())
    }

    /// Waits until the server ends by itself, and returns that as an error.
    pub(super) async fn failed(&mut self) -> Result<()> {
        let status = self.process.wait().await?;
        let url = &self.url;
        Err(
            format!("the server at {url} ended ({status}), so the nodes end, too: run `up` again")
                .into(),
        )
    }

    /// Ends the server, so that it no longer writes to its folder.
    pub(super) async fn end(mut self) {
        // It may have ended already.
        let _ = self.process.kill().await;
    }

    /// Starts the server on a port. Returns `None` if it does not start.
    async fn at(port: &str, program: &OsStr, folder: &Path, store: &Path) -> Result<Option<Self>> {
        let mut process = Command::new(program)
            .args(["-a", "127.0.0.1", "-p", port, "-js", "-sd"])
            .arg(store)
            .arg("-c")
            .arg(folder.join(CONFIG))
            .arg("-l")
            .arg(folder.join(LOG))
            .arg("--ports_file_dir")
            .arg(folder)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            // Ctrl-C must end the nodes first.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .map_err(|error| match error.kind() {
                ErrorKind::NotFound => format!(
                    "{} not found: install it from \
                     https://github.com/nats-io/nats-server/releases, set NATS_SERVER to its path, \
                     or select a running server with --server",
                    program.display()
                ),
                _ => format!("{} cannot be run: {error}", program.display()),
            })?;
        let id = process.id().and_then(|id| id.try_into().ok());
        let guarded = id.map(|id| Guarded::new(Pid::from_raw(id)));
        let late = Instant::now() + START_TIMEOUT;
        while Instant::now() < late && process.try_wait()?.is_none() {
            if let Some(url) = url(folder)? {
                return Ok(Some(Self {
                    url,
                    process,
                    _guarded: guarded,
                }));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(None)
    }
}

/// Returns the URL of the server in a folder, if it already listens.
fn url(folder: &Path) -> Result<Option<String>> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension() == Some(OsStr::new("ports"))
        // The server may still be writing the file.
            && let Ok(listens) = serde_json::from_slice::<PortsFile>(&fs::read(path)?)
        {
            return Ok(listens.nats.into_iter().next());
        }
    }
    Ok(None)
}
