//! Runs a nats-server on this host.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;
use std::hash::{BuildHasher, RandomState};
use std::net::TcpListener;
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

use nix::sys::signal::Signal;
use tempfile::TempDir;

use super::{Link, Running, delayed};

/// An address that other hosts cannot reach.
const LOOPBACK: &str = "127.0.0.1";

/// A nats-server with JetStream. It ends with the test.
pub struct Server {
    address: &'static str,
    port: u16,
    options: Vec<String>,
    // Declared first, so that the process ends before its folder is deleted.
    process: Option<Running>,
    store: TempDir,
}

impl Server {
    /// Starts a server. Prints a message and returns `None` if no nats-server is installed.
    ///
    /// Uses the program `NATS_SERVER`, or `nats-server` from the PATH.
    ///
    /// # Panics
    ///
    /// Panics without a nats-server if `FORBID_SKIPS=true`.
    pub fn start() -> Option<Self> {
        Self::with(&[])
    }

    /// Starts a server with more options.
    pub fn with(options: &[&str]) -> Option<Self> {
        if !available() {
            return None;
        }
        let options = options.iter().map(|option| (*option).to_owned());
        let mut server = Self::new(LOOPBACK, options.collect());
        server.serve();
        Some(server)
    }

    /// Starts a server at another address of this host.
    pub fn at(address: &'static str) -> Option<Self> {
        if !available() {
            return None;
        }
        let mut server = Self::new(address, Vec::new());
        server.serve();
        Some(server)
    }

    /// Returns the program, if it is installed.
    pub fn program() -> Option<OsString> {
        available().then(program)
    }

    /// Starts a cluster of servers.
    pub fn cluster(count: usize) -> Option<Vec<Self>> {
        Self::cluster_with(count, &[])
    }

    /// Starts a cluster of servers with more options.
    pub fn cluster_with(count: usize, more: &[&str]) -> Option<Vec<Self>> {
        Self::linked(count, more, |route| route.replace("nats://", ""))
    }

    /// Starts a cluster of servers with this delay between them, in each direction.
    pub fn slow_cluster(count: usize, delay: Duration) -> Option<Vec<Self>> {
        Self::linked(count, &[], |route| delayed(route, delay))
    }

    /// Starts a cluster of servers, and returns the links through which they reach each other.
    pub fn cluster_with_links(count: usize) -> Option<(Vec<Self>, Vec<Link>)> {
        let mut links = Vec::new();
        let servers = Self::linked(count, &[], |route| {
            links.push(Link::new(route, Duration::ZERO));
            links.last().unwrap().address.clone()
        })?;
        Some((servers, links))
    }

    /// `advertise` returns the address at which the other servers reach a server's port for routes.
    fn linked(
        count: usize,
        more: &[&str],
        advertise: impl FnMut(&String) -> String,
    ) -> Option<Vec<Self>> {
        if !available() {
            return None;
        }
        let routes: Vec<String> = (0..count)
            .map(|_| format!("nats://127.0.0.1:{}", free_port()))
            .collect();
        let advertised: Vec<String> = routes.iter().map(advertise).collect();
        let all = format!("nats://{}", advertised.join(",nats://"));
        // A unique name keeps servers of other tests out, if they use the same ports.
        let cluster = format!("tested-{:x}", random());
        let member = |(number, route): (usize, &String)| {
            let name = format!("s{number}");
            let options = [
                ("--name", &name),
                ("--cluster_name", &cluster),
                ("--cluster", route),
                ("--cluster_advertise", &advertised[number]),
                ("--routes", &all),
            ];
            let options = options.map(|(option, value)| [option.to_owned(), value.clone()]);
            let more = more.iter().map(|option| (*option).to_owned());
            let options = options.concat().into_iter().chain(more).collect();
            let mut server = Self::new(LOOPBACK, options);
            server.serve();
            server
        };
        Some(routes.iter().enumerate().map(member).collect())
    }

    fn new(address: &'static str, options: Vec<String>) -> Self {
        Self {
            address,
            port: free_port(),
            store: TempDir::new().unwrap(),
            options,
            process: None,
        }
    }

    /// Returns the URL.
    pub fn url(&self) -> String {
        format!("nats://{}:{}", self.address, self.port)
    }

    /// Pauses the process, which keeps its connections but sends nothing.
    pub fn pause(&self) {
        self.process.as_ref().unwrap().signal(Signal::SIGSTOP);
    }

    /// Waits until the server's log contains this text.
    pub fn logs(&self, text: &str) {
        self.process.as_ref().unwrap().prints(text);
    }

    pub fn resume(&self) {
        self.process.as_ref().unwrap().signal(Signal::SIGCONT);
    }

    /// Ends the process in lame duck mode, and waits for its end.
    pub fn end_as_lame_duck(&mut self) {
        let mut process = self.process.take().unwrap();
        process.signal(Signal::SIGUSR2);
        process.ends();
    }

    /// Kills the process, like a power failure.
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// Deletes the data of a server that does not run.
    pub fn lose_data(&mut self) {
        self.store = tempfile::tempdir().unwrap();
    }

    /// Starts the server again at the same address with the same data, and waits until it is ready.
    pub fn serve(&mut self) {
        let mut command = Command::new(program());
        command
            .args([
                "-a",
                self.address,
                "-p",
                &self.port.to_string(),
                "-js",
                "-sd",
            ])
            .arg(self.store.path())
            .args(&self.options);
        let process = self.process.insert(Running::spawn(command));
        // This is the last line of the start. A server with a cluster opens its port for other
        // servers after all others.
        if self.options.iter().any(|option| option == "--cluster") {
            process.prints("Listening for route connections");
        } else {
            process.prints("Server is ready");
        }
    }
}

fn available() -> bool {
    let found = Command::new(program()).arg("--version").output().is_ok();
    if !found {
        glomer_test_support::skip_unless_ci(&format!(
            "{} does not start; install nats-server, or set NATS_SERVER",
            program().display()
        ));
    }
    found
}

fn program() -> OsString {
    env::var_os("NATS_SERVER").unwrap_or_else(|| "nats-server".into())
}

/// Returns a port that is probably free, and stays free for a moment. Each port is returned once,
/// and is outside the range from which the system selects ports.
pub fn free_port() -> u16 {
    static RETURNED: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let port = u16::try_from(10_000 + random() % 20_000).unwrap();
        let is_new = RETURNED.lock().unwrap().insert(port);
        if is_new && TcpListener::bind((LOOPBACK, port)).is_ok() {
            return port;
        }
    }
}

/// Returns a number that is probably unique among all processes.
fn random() -> u64 {
    RandomState::new().hash_one(std::process::id())
}
