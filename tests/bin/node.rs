//! Runs a node of `tests/nodes`: `node NAME [ARGUMENT]...`.
//!
//! Tests start it through a link with the name of the node, which suits `--bin` and the commands in stored runs.

use std::env;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Termination};

use glomer_runtime::{Stdio, run};
use glomer_tests::*;

fn main() -> ExitCode {
    let mut args = env::args();
    let mut program = PathBuf::from(args.next().unwrap());
    // A test may have a link of its own to that link, which is the only relative one.
    while let Ok(target) = program.read_link()
        && target.is_absolute()
    {
        program = target;
    }
    let first = args.next().unwrap_or_default();
    match program.file_name().unwrap().to_str().unwrap() {
        "node" if !first.is_empty() => {
            let mut again = Command::new(env::current_exe().unwrap());
            panic!("{}", again.arg0(first).args(args).exec())
        }
        "ambiguous" => ambiguous::main(),
        "eager" => eager::main(),
        "flood" => run::<flood::Flood>(),
        "habits" => habits::main(),
        "journal" => journal::main(),
        "learner" => Stdio::new().run_programs(move |node| learner::program(&first, node)),
        "mirror" => Stdio::new().run_with(move |_| mirror::Mirror::with(&first)),
        "planted" => planted::main(),
        "nobody" => run::<u8>(),
        "probe" => probe::main(),
        "quiet" => Stdio::new().run_with(move |_| quiet::Quiet::with(&first)),
        "roles" => roles::main(),
        "scenario" => Stdio::new().run_with(move |_| scenarios::Scenario::new(&first)),
        "searched" => searched::main(),
        "sleeper" => Stdio::new().run_with(move |_| sleeper::Sleeper::new(&first)),
        "solution" => solution::main(),
        "turns" => turns::main(),
        "unsteady" => unsteady::main(),
        "verbose" => verbose::main(),
        "witness" => {
            witness::main();
            ExitCode::SUCCESS
        }
        "wrapper" => wrapper::main().report(),
        name => panic!("no node has the name {name:?}; tests/bin/node.rs lists the names"),
    }
}
