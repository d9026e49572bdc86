//! The `glomer` command: its subcommands and their options.

use std::process::ExitCode;
use std::{env, io};

use clap::error::{ContextKind, ErrorKind};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use glomer_engine::internal::{AnyWorkload, Workloads};
use glomer_engine::workloads::Workload;
use glomer_test::internal::judge::FAILURE;
use glomer_test::internal::report::blocks::Blocks;

use crate::command::options::{program, with_names};
use crate::command::terminal::layout::{print_error, print_error_blocks};
use crate::command::{self, usage};
use crate::drivers::terminal::print;

/// The examples at the top of `glomer --help`. Each line fits 80 columns, because clap would wrap it.
const EXAMPLES: &str = "\
Examples:
  # Create a node, and run a Gossip Glomers challenge with it
  glomer new my-node --workload broadcast
  cd my-node
  glomer challenge 3c

  # Search up to 100 seeds for a bug in any program, and shrink it
  glomer test -w broadcast --bin ./node --clock virtual \\
      --nemesis partition --until-failure --runs 100";

/// Puts the examples between the summary and the usage.
const HELP: &str = "{about-with-newline}\n{before-help}{usage-heading} {usage}\n\n{all-args}";

/// Run and check nodes that speak Maelstrom's protocol, in any language.
#[derive(Debug, Parser)]
#[command(name = "glomer", version, propagate_version = true)]
#[command(before_help = EXAMPLES, help_template = HELP)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run nodes on a simulated network, and check the history
    Test(Box<command::test::Args>),
    /// Create a crate with a node, its test, and the command that runs it
    New(command::new::Args),
    /// Run a Gossip Glomers challenge with its official options and targets
    Challenge(Box<command::challenge::Args>),
    /// Shrink a failed run to the smallest counterexample that fails in the same way
    Shrink(command::shrink::Args),
    /// Explain a stored run, even one from another version or machine
    Explain(command::explain::Args),
    /// Check a history recorded by Glomer or another tool
    Check(command::check::Args),
    /// Show stored runs in a browser
    Serve(command::serve::Args),
    /// Measure the overhead of the workbench on this machine
    Bench(command::bench::Args),
    /// Print a shell completion script
    Completions {
        /// Shell. Example: `glomer completions bash >
        /// ~/.local/share/bash-completion/completions/glomer`
        shell: Shell,
    },
    /// Print the manual page of `glomer`, or of one of its commands
    Man {
        /// Name of the command
        command: Option<String>,
    },
}

/// The `glomer` command, with Maelstrom's workloads and custom ones.
///
/// This `main` is the whole command with one more workload:
///
/// ```no_run
/// use glomer_workbench::Cli;
/// # use glomer_engine::workloads::Echo as Locks;
///
/// fn main() -> std::process::ExitCode {
///     Cli::new().workload(Locks).run()
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Cli {
    workloads: Workloads,
}

impl Cli {
    /// Creates the command with Maelstrom's workloads.
    pub fn new() -> Cli {
        Cli::default()
    }

    /// Adds a workload. It replaces one of the same name.
    #[must_use]
    pub fn workload(mut self, workload: impl Workload) -> Cli {
        self.workloads.add(AnyWorkload::new(workload));
        self
    }

    /// Runs the command with the arguments of this process.
    pub fn run(self) -> ExitCode {
        run(&self.workloads)
    }
}

/// Returns the definition of the command line, with these workloads.
pub fn grammar(workloads: &Workloads) -> clap::Command {
    // `test` and `challenge` find their program on their own, unless the user selects one.
    let find_program =
        |command: clap::Command| command.mut_group(program::GROUP, |group| group.required(false));
    // `ProgramOptions` lacks the letter, because commands of other crates flatten it and may have their own `-p`.
    let with_letter = |command: clap::Command| {
        command.mut_args(|arg| match arg.get_long() {
            Some("package") => arg.short('p'),
            _ => arg,
        })
    };
    Arguments::command()
        .mut_subcommand("test", |command| {
            with_letter(find_program(with_names(command, workloads)))
        })
        .mut_subcommand("shrink", with_letter)
        .mut_subcommand("check", |command| {
            command::check::with_names(command, workloads)
        })
        .mut_subcommand("challenge", |command| with_letter(find_program(command)))
}

/// Prints the completion script for a shell.
fn completions(shell: Shell, workloads: &Workloads) -> io::Result<ExitCode> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut grammar(workloads), "glomer", &mut script);
    print(String::from_utf8_lossy(&script).trim_end())?;
    Ok(ExitCode::SUCCESS)
}

/// Prints a manual page, for `man -l -`.
fn manual(command: Option<&str>, workloads: &Workloads) -> io::Result<ExitCode> {
    let mut grammar = grammar(workloads);
    grammar.build();
    let page = match command {
        None => grammar,
        Some(name) => grammar.find_subcommand(name).cloned().ok_or_else(|| {
            let names = grammar.get_subcommands().map(clap::Command::get_name);
            let mut names: Vec<&str> = names.collect();
            names.sort_unstable();
            io::Error::other(format!(
                "unknown command {name}; choose one of {}",
                names.join(", ")
            ))
        })?,
    };
    let title = match command {
        None => "glomer".to_owned(),
        Some(name) => format!("glomer {name}"),
    };
    let mut text = Vec::new();
    clap_mangen::Man::new(page)
        .title(title)
        .source(concat!("glomer ", env!("CARGO_PKG_VERSION")))
        .render(&mut text)?;
    print(String::from_utf8_lossy(&text).trim_end())?;
    Ok(ExitCode::SUCCESS)
}

fn run(workloads: &Workloads) -> ExitCode {
    let mut glomer_args = env::args().skip(1).take_while(|arg| arg != "--");
    if let Some(wrong) = glomer_args.find_map(|arg| usage::wrong_option(&arg)) {
        print_error(&format!("error: {wrong}"));
        return ExitCode::from(FAILURE);
    }
    let grammar = grammar(workloads);
    usage::misplaced_options(&grammar)
        .iter()
        .for_each(print_error);
    let parsed = grammar.try_get_matches().and_then(|matches| {
        let mut cli = Arguments::from_arg_matches(&matches)?;
        if let (Command::Check(args), Some((_, matches))) = (&mut cli.command, matches.subcommand())
        {
            args.note_defaults(matches);
        }
        Ok(cli)
    });
    let cli = match parsed {
        Ok(cli) => cli,
        Err(mut error) => {
            if let Some(right) = usage::bare_program(&error)
                .or_else(|| command::challenge::fixed_options(self::grammar(workloads), &mut error))
            {
                print_error_blocks(&right.after("error: "));
                return ExitCode::from(FAILURE);
            }
            // For an unknown option, clap suggests that it may be an argument of the node.
            error.remove(ContextKind::Suggested);
            let asked_for = matches!(
                error.kind(),
                ErrorKind::DisplayHelp | ErrorKind::DisplayVersion
            );
            // If this fails, the output is closed.
            let _ = error.print();
            if let Some(hint) = usage::unknown_workload(&error, workloads) {
                print_error(&hint);
            }
            return if asked_for {
                ExitCode::SUCCESS
            } else {
                ExitCode::from(FAILURE)
            };
        }
    };
    let done = match cli.command {
        Command::Challenge(args) => command::challenge::run(&args, workloads),
        Command::New(args) => command::new::run(&args),
        Command::Test(args) => command::test::run(*args, workloads),
        Command::Shrink(args) => command::shrink::run(&args, workloads),
        Command::Explain(args) => command::explain::run(&args, workloads),
        Command::Check(args) => command::check::run(&args, workloads),
        Command::Serve(args) => command::serve::run(&args, workloads),
        Command::Bench(args) => command::bench::run(&args),
        Command::Completions { shell } => completions(shell, workloads),
        Command::Man { command } => manual(command.as_deref(), workloads),
    };
    done.unwrap_or_else(|error| {
        let text = error
            .downcast()
            .unwrap_or_else(|error| Blocks::from(error.to_string()));
        print_error_blocks(&text.after("error: "));
        ExitCode::from(FAILURE)
    })
}
