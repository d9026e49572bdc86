//! Decides whether the programs that a stored run names may start.
//!
//! A folder may come from another person, so nothing in it can prove who made it. Instead, a file of
//! the user lists the programs that the user has named in commands on this machine.

use std::env;
use std::fs::{self, DirBuilder, File};
use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{self, Path, PathBuf};
use std::time::{Duration, SystemTime};

use jiff::Zoned;

use super::options::TestOptions;
use super::this_program::shell_command;
use crate::report::store::{NAME, SCHEDULE};
use crate::report::summary::RunSummary;

/// Maximum time between the choice of a folder's name and the creation of the folder. The clock of
/// files may also be a little behind.
const CREATION: Duration = Duration::from_millis(250);

/// Returns the options that say what a run starts, as a shell takes them.
pub(super) fn programs(options: &TestOptions) -> String {
    shell_command(&words(options, |path| path.display().to_string()))
}

fn words(options: &TestOptions, path: impl Fn(&Path) -> String) -> Vec<String> {
    let mut words = options.program.to_args();
    if let [option, program] = &mut words[..]
        && option == "--bin"
    {
        *program = path(Path::new(program));
    }
    if let Some(program) = &options.always {
        words.extend(["--always".to_owned(), path(program)]);
    }
    if !options.args.is_empty() {
        words.push("--".to_owned());
        words.extend_from_slice(&options.args);
    }
    words
}

/// Returns the line of the list for the programs of these options.
fn entry(options: &TestOptions) -> String {
    let absolute = |path: &Path| {
        let full = path::absolute(path).unwrap_or_else(|_| path.to_owned());
        full.display().to_string()
    };
    let mut words = words(options, absolute);
    // Cargo builds the package of the current folder.
    if !matches!(&options.program.to_args()[..], [option, _] if option == "--bin") {
        words.insert(0, absolute(Path::new(".")));
    }
    serde_json::Value::from(words).to_string()
}

/// Returns the path of the list, in the folder of the XDG Base Directory Specification.
fn list() -> Option<PathBuf> {
    let chosen = env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let folder = chosen.or_else(|| Some(env::home_dir()?.join(".local/state")));
    Some(
        folder
            .filter(|it| it.is_absolute())?
            .join("glomer/programs"),
    )
}

fn is_listed(entry: &str) -> bool {
    let file = list().and_then(|list| File::open(list).ok());
    file.is_some_and(|file| {
        let mut lines = BufReader::new(file).lines().map_while(Result::ok);
        lines.any(|line| line == entry)
    })
}

/// Notes that the user named the programs of these options. If the list cannot be written, a later
/// command asks before it starts them.
pub(super) fn remember(options: &TestOptions) {
    let entry = entry(options);
    let Some(list) = list().filter(|_| !options.program.is_empty() && !is_listed(&entry)) else {
        return;
    };
    let append = || {
        let folder = list.parent().unwrap_or(&list);
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(folder)?;
        // A single write, since other commands may append at the same time.
        let mut file = File::options().create(true).append(true).open(&list)?;
        file.write_all(format!("{entry}\n").as_bytes())
    };
    let _ = append();
}

/// Returns whether the user has named the programs of the run in `dir`, which has these options.
pub(super) fn is_own(dir: &Path, options: &TestOptions) -> bool {
    is_listed(&entry(options)) || is_earlier_run_of_user(dir).unwrap_or(false)
}

/// Returns whether an earlier Glomer, which kept no list, created the folder for this user on this
/// machine. Then the folder was created at the time in its name, and its schedule never moved. Neither
/// an archive nor a copy can set these times.
fn is_earlier_run_of_user(dir: &Path) -> Option<bool> {
    let dir = dir.canonicalize().ok()?;
    if RunSummary::open(&dir)
        .ok()?
        .is_some_and(|it| it.glomer.is_some())
    {
        return Some(false);
    }
    // The smallest run and the original of a comparison are within the folder of their run.
    let (top, named) = dir.ancestors().take(2).find_map(|folder| {
        let time = Zoned::strptime(NAME, folder.file_name()?.to_str()?).ok()?;
        Some((folder, SystemTime::from(time.timestamp())))
    })?;
    let folder = top.metadata().ok()?;
    let created = folder.created().ok()?;
    let distance = created
        .duration_since(named)
        .unwrap_or_else(|it| it.duration());
    let schedule = fs::symlink_metadata(dir.join(SCHEDULE)).ok()?;
    let is_unmoved =
        (schedule.ctime(), schedule.ctime_nsec()) == (schedule.mtime(), schedule.mtime_nsec());
    let is_of_user = folder.uid() == tempfile::tempfile().ok()?.metadata().ok()?.uid();
    Some(distance <= CREATION && schedule.is_file() && is_unmoved && is_of_user)
}

/// Shows what the run in `dir` would start, and asks the user in the terminal.
///
/// # Errors
/// If the user does not agree, or the command has no terminal.
pub(super) fn ask(dir: &Path, options: &TestOptions) -> io::Result<()> {
    let said = format!(
        "{} names a program or arguments that you have not used with Glomer on this machine:\n  {}\n\
         The program would run with your permissions.",
        dir.display(),
        programs(options)
    );
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Err(io::Error::other(format!("{said} To start it, add --yes.")));
    }
    write!(io::stderr(), "{said} Start it? [y/N] ")?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(io::Error::other("no program was started")),
    }
}
