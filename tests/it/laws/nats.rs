//! Cases that run over NATS, if a server is installed.

use std::env;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::sync::LazyLock;

use glomer_runtime::Rng;
use rustix::process::{Pid, Signal, kill_process};

use crate::laws::case::{Case, Way, pick};
use crate::laws::catalogue::Behaviour;
use crate::laws::folder::{CaseFolder, Outcome, quoted};

/// The options of a case that it keeps over NATS.
const OPTIONS: [&str; 7] = [
    "seed",
    "workload",
    "topology",
    "key-count",
    "max-txn-length",
    "max-writes-per-key",
    "consistency-models",
];

/// The path of `glomer-nats`, if `NATS_SERVER` names a server. Building the command takes minutes.
static COMMAND: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
    if env::var_os("NATS_SERVER").is_some() {
        return Some(glomer_test_support::program_of("glomer-nats"));
    }
    glomer_test_support::skip("no case runs over NATS, because NATS_SERVER names no server");
    None
});

/// Draws a variant of a case that runs over NATS. Few cases have one, because it takes real time.
pub(crate) fn draw(case: &Case) -> Option<Case> {
    let rng = &Rng::named(case.seed, &["nats"]);
    let is_drawn = match case.node.behaviour {
        Behaviour::Correct => case.way == Way::Run,
        Behaviour::Idle => matches!(case.way, Way::Run | Way::Search),
        Behaviour::Wrong => false,
    };
    if !is_drawn || !rng.chance(0.05) {
        return None;
    }
    COMMAND.as_ref()?;
    let mut case = Case {
        way: Way::Nats,
        ..case.clone()
    };
    case.nodes = (1..=case.nodes.len())
        .map(|number| format!("n{number}"))
        .collect();
    case.options.retain(|name, _| OPTIONS.contains(name));
    case.set("rate", pick(rng, "20 50"));
    case.set("time-limit", 3);
    case.set("latency", pick(rng, "0 5 20"));
    // Some nodes write to a service when they start.
    case.set("fresh", "");
    let fault: &str = pick(rng, "none none partition loss duplicate pause kill");
    if case.node.faults().contains(&fault) {
        case.set("nemesis", fault);
        case.set("nemesis-interval", 1);
    }
    if case.node.behaviour == Behaviour::Correct && rng.chance(0.4) {
        case.set("runs", 2);
    }
    Some(case)
}

/// The process of `glomer-nats up`, with a server of its own.
struct Up(Child);

impl Drop for Up {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_child(&self.0), Signal::INT);
        let _ = self.0.wait();
    }
}

/// Starts a cluster, and tests it.
pub(crate) fn run(case: &Case, sandbox: &CaseFolder) -> Rc<Outcome> {
    let command = COMMAND.as_ref().expect("a server");
    let log = sandbox.path().join("up.log");
    let mut up = Command::new(command);
    up.args([
        "up",
        "--cluster",
        "laws",
        "--nodes",
        &case.nodes.len().to_string(),
        "--",
    ]);
    up.arg(case.node.program()).args(case.node.arguments());
    up.env_remove("NATS_URL").current_dir(sandbox.path());
    let mut up = Up(up
        .stdout(Stdio::piped())
        .stderr(File::create(&log).unwrap())
        .spawn()
        .unwrap());
    let mut lines = BufReader::new(up.0.stdout.as_mut().unwrap())
        .lines()
        .map_while(Result::ok);
    let server = lines.find_map(|line| Some(line[line.find("--server ")?..].to_owned()));
    let server: String = server.unwrap_or_else(|| panic!("{}", fs::read_to_string(log).unwrap()));
    let options: String = case
        .options
        .iter()
        .map(|(name, value)| format!(" --{name} {value}"))
        .collect();
    sandbox.run(&format!(
        "{} test {server}{options}",
        quoted(&command.to_string_lossy())
    ))
}
