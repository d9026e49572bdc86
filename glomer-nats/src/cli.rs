//! The command line.

use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::{ArgMatches, CommandFactory, Parser, Subcommand};
#[cfg(feature = "test")]
use glomer_engine::internal::{AnyWorkload, Workloads};
#[cfg(feature = "test")]
use glomer_engine::workloads::Workload;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

#[cfg(feature = "test")]
use crate::test;
use crate::{Result, call, node, services, up};

/// Run nodes that speak Maelstrom's protocol on many machines, over NATS
#[derive(Debug, Parser)]
#[command(name = "glomer-nats", version, propagate_version = true)]
struct Arguments {
    #[command(flatten)]
    log: Log,

    #[command(subcommand)]
    command: Command,
}

/// The log level.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct Log {
    /// Log level on standard error: off, error, warn, info or debug
    #[arg(long, value_name = "LEVEL", default_value = "info", global = true)]
    log: LevelFilter,
}

impl Log {
    pub(crate) fn level(self) -> LevelFilter {
        self.log
    }
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a program as a node, and carry its messages
    Node(node::Args),
    /// Run a server, nodes and services on this machine, to try them
    Up(up::Args),
    /// Send a request to a node, and print the reply
    Call(call::Args),
    /// Run seq-kv, lin-kv, lww-kv and lin-tso for the nodes of a cluster
    Services(services::Args),
    /// Run a workload against the nodes of a cluster, inject faults, and check the history
    #[cfg(feature = "test")]
    Test(Box<test::Args>),
}

impl Command {
    #[cfg_attr(not(feature = "test"), expect(unused_variables))]
    async fn run(self, cli: Cli) -> Result<ExitCode> {
        match self {
            Self::Node(args) => node::run(args).await,
            Self::Up(args) => up::run(args).await,
            Self::Call(args) => call::run(args).await,
            Self::Services(args) => services::run(args).await,
            #[cfg(feature = "test")]
            Self::Test(args) => test::run(*args, cli.workloads).await,
        }
    }
}

/// The `glomer-nats` command, which tests with Maelstrom's workloads and with added ones.
///
/// This `main` creates a command with all functions of `glomer-nats` and one more workload:
///
/// ```no_run
/// use glomer_nats::Cli;
/// # use glomer_engine::workloads::Echo as Locks;
///
/// fn main() -> std::process::ExitCode {
///     Cli::new().workload(Locks).run()
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Cli {
    #[cfg(feature = "test")]
    workloads: Workloads,
}

impl Cli {
    /// Creates the command with Maelstrom's workloads.
    pub fn new() -> Cli {
        Cli::default()
    }

    /// Adds a workload. It replaces one with the same name.
    #[cfg(feature = "test")]
    #[must_use]
    pub fn workload(mut self, workload: impl Workload) -> Cli {
        self.workloads.add(AnyWorkload::new(workload));
        self
    }

    /// Runs the command line of this process.
    pub fn run(self) -> ExitCode {
        match parse(grammar()) {
            Ok(Arguments { log, command }) => block_on(log, command.run(self)),
            #[cfg(feature = "test")]
            Err(error)
                if error.use_stderr() && std::env::args().nth(1).as_deref() == Some("test") =>
            {
                // Printing fails only if standard error is closed.
                let _ = error.print();
                test::failed()
            }
            Err(error) => error.exit(),
        }
    }
}

/// Returns the grammar of the command line.
pub fn grammar() -> clap::Command {
    let grammar = Arguments::command();
    #[cfg(feature = "test")]
    let grammar = grammar.mut_subcommand("test", test::grammar);
    grammar
}

/// Parses the command line. Refuses a URL with a login in the wrong place, which errors and logs would repeat.
pub(crate) fn parse<T: Parser>(mut grammar: clap::Command) -> Result<T, clap::Error> {
    let parsed = grammar.try_get_matches_from_mut(std::env::args_os());
    let shows_login = match &parsed {
        Ok(matches) => has_misplaced_login(matches),
        Err(error) => error
            .context()
            .any(|(_, value)| value.to_string().contains('@')),
    };
    if shows_login {
        let text = "an argument or a variable with `@` is not valid in its place, and is not shown because \
                    it may have a password. Of the options, only --server takes a URL: write --server URL, \
                    or set NATS_URL";
        return Err(grammar.error(ErrorKind::InvalidValue, text));
    }
    T::from_arg_matches(&parsed?)
}

/// Returns whether a value that Glomer may print looks like `nats://TOKEN@HOST` or `USER:PASSWORD@HOST`.
fn has_misplaced_login(matches: &ArgMatches) -> bool {
    let matches = matches.subcommand().map_or(matches, |(_, inner)| inner);
    let mut printable = matches.ids().flat_map(|id| {
        let count = match id.as_str() {
            "server" | "user" | "password" | "body" => 0,
            // The program's arguments are its own.
            "program" => 1,
            _ => usize::MAX,
        };
        matches
            .get_raw(id.as_str())
            .into_iter()
            .flatten()
            .take(count)
    });
    printable.any(|value| {
        let value = value.to_string_lossy();
        value
            .rsplit_once('@')
            .is_some_and(|(login, _)| login.contains(':'))
    })
}

/// Runs `done` in this thread and prints its error. Spawned tasks and the connection run in other
/// threads.
pub(crate) fn block_on(log: Log, done: impl Future<Output = Result<ExitCode>>) -> ExitCode {
    let Log { log } = log;
    // `connect` logs the important events of the connection.
    let client = if log < LevelFilter::DEBUG {
        log.min(LevelFilter::WARN)
    } else {
        log
    };
    let targets = Targets::new()
        .with_default(log)
        .with_target("async_nats", client);
    let lines = tracing_subscriber::fmt::layer()
        .with_target(false)
        .with_ansi(anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never)
        .with_writer(std::io::stderr);
    tracing_subscriber::registry()
        .with(lines)
        .with(targets)
        .init();
    let done = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .map_err(Into::into)
        .and_then(|runtime| runtime.block_on(done));
    done.unwrap_or_else(|error| {
        eprintln!("glomer-nats: {error}");
        ExitCode::FAILURE
    })
}

#[cfg(all(test, feature = "test"))]
mod tests {
    use super::grammar;

    #[test]
    fn every_documented_command_is_valid() {
        let documented = [
            include_str!("../../docs/how-to/run-over-nats.md"),
            include_str!("lib.rs"),
            include_str!("deployment/README.md"),
        ];
        let documented = documented
            .join("\n")
            .replace("//! ", "")
            .replace("\\\n", " ");
        let in_shell = documented.split("```sh\n").skip(1);
        let in_shell = in_shell.filter_map(|rest| rest.split("```").next());
        let commands: Vec<&str> = in_shell
            .flat_map(str::lines)
            .filter_map(|line| {
                let from_source = line.strip_prefix("cargo run --release -p glomer-nats -- ");
                from_source.or_else(|| line.strip_prefix("glomer-nats "))
            })
            .collect();
        assert!(commands.len() >= 8, "{commands:?}");
        for command in commands {
            let words = shlex::split(command).unwrap();
            let parsed =
                grammar().try_get_matches_from(["glomer-nats".to_owned()].iter().chain(&words));
            if let Err(error) = parsed {
                panic!("glomer-nats {command}: {error}");
            }
        }
    }
}
