//! Decides whether the programs that a stored run names may start.
//!
//! A folder may come from another person, so nothing in it can prove who made it. Instead, a file of
//! the user lists the programs that the user has named in commands on this machine.

use std::fs::{DirBuilder, File, Permissions};
use std::io::{self, IsTerminal, Read, Seek, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{self, Path};

use glomer_test::internal::case::Case;

use super::home;
use crate::command::terminal::shell::shell_command;
use crate::drivers::terminal;

/// Name of the list, and the number of its entries. Those that the user has not named for the longest time
/// are dropped.
const LIST: &str = "programs";
const MAX_ENTRIES: usize = 1_000;

/// Returns the options that say what a run starts, as a shell takes them.
pub(crate) fn programs(case: &Case) -> String {
    shell_command(&words(case, |path| path.display().to_string()))
}

/// Returns the path of the program, unless Cargo builds the program.
pub(crate) fn path_of_program(case: &Case) -> Option<&String> {
    if case.program.package.is_none() {
        case.program.bin.as_ref()
    } else {
        None
    }
}

fn words(case: &Case, path: impl Fn(&Path) -> String) -> Vec<String> {
    let mut program = case.program.clone();
    if let Some(bin) = path_of_program(case) {
        program.bin = Some(path(Path::new(bin)));
    }
    let program = program.options().map(|(name, value)| (name, value.clone()));
    let checks = case
        .state_checks()
        .map(|(name, check)| (name, path(Path::new(check))));
    let words = program
        .chain(checks)
        .flat_map(|(name, value)| [format!("--{name}"), value]);
    words.chain(case.node_arguments()).collect()
}

/// Returns the line of the list for the programs of this case.
fn entry(case: &Case) -> String {
    let absolute = |path: &Path| {
        let full = path::absolute(path).unwrap_or_else(|_| path.to_owned());
        full.display().to_string()
    };
    let mut words = words(case, absolute);
    // Cargo builds the package of the current folder.
    if path_of_program(case).is_none() {
        words.insert(0, absolute(Path::new(".")));
    }
    serde_json::Value::from(words).to_string()
}

fn is_listed(entry: &str) -> bool {
    let list = home::state().and_then(|folder| File::open(folder.join(LIST)).ok());
    let text = list.and_then(|list| {
        let _ = list.lock_shared();
        read(&list).ok()
    });
    text.is_some_and(|text| text.lines().any(|line| line == entry))
}

fn read(mut list: &File) -> io::Result<String> {
    let mut bytes = Vec::new();
    list.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy_owned(bytes))
}

/// Notes that the user named the programs of this case. If the list cannot be written, a later
/// command asks before it starts them.
pub(crate) fn remember(case: &Case) {
    if let Some(folder) = home::state()
        && !case.program.is_empty()
    {
        let _ = move_to_end(&folder, &entry(case));
    }
}

/// Makes an entry the last one of the list in this folder.
fn move_to_end(folder: &Path, entry: &str) -> io::Result<()> {
    let mut private = DirBuilder::new();
    private.recursive(true).mode(0o700).create(folder)?;
    let mut access = File::options();
    let access = access.read(true).write(true).create(true).truncate(false);
    // The arguments of nodes may have a secret. An earlier version let everybody read the list.
    let mut list = access.mode(0o600).open(folder.join(LIST))?;
    list.set_permissions(Permissions::from_mode(0o600))?;
    // Other commands may write at the same time. Some file systems have no locks.
    let _ = list.lock();
    let text = read(&list)?;
    if text.lines().next_back() == Some(entry) {
        return Ok(());
    }
    let others = text.lines().filter(|line| *line != entry);
    let lines: Vec<&str> = others.chain([entry]).collect();
    let text = lines[lines.len().saturating_sub(MAX_ENTRIES)..].join("\n") + "\n";
    list.rewind()?;
    list.write_all(text.as_bytes())?;
    list.set_len(text.len() as u64)
}

/// Returns whether the user has named the programs of this case.
pub(crate) fn is_trusted(case: &Case) -> bool {
    is_listed(&entry(case))
}

/// Shows what the run in `dir` would start, and asks the user in the terminal.
///
/// # Errors
/// If the user does not agree, or the command has no terminal.
pub(crate) fn ask(dir: &Path, case: &Case) -> io::Result<()> {
    let said = format!(
        "{} names a program or arguments that you have not used with Glomer on this machine:\n  {}\n\
         The program would run with your permissions.",
        dir.display(),
        programs(case)
    );
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Err(io::Error::other(format!("{said} To start it, add --yes.")));
    }
    let answer = terminal::ask(&format!("{said} Start it? [y/N]"))?;
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(io::Error::other("no program was started")),
    }
}
