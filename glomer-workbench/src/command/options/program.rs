//! Finds or builds the program that the nodes run.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, IsTerminal, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use glomer_checkers_core::internal::listed;
use glomer_test::internal::case::NodeProgram;
use serde::Deserialize;

use super::workspace::{Metadata, Package, Runnable, cargo, metadata, no_cargo};
use crate::drivers::terminal::print_error;

const DEFAULT_PROFILE: &str = "release";

/// Makes Cargo show the progress of a build, although `--quiet` hides everything else.
const SHOW_PROGRESS: [&str; 4] = [
    "--config",
    "term.progress.when='always'",
    "--config",
    "term.progress.width=80",
];

/// A line of Cargo's output in JSON.
#[derive(Deserialize)]
struct BuildMessage {
    /// The program that Cargo built, if the line reports one.
    executable: Option<PathBuf>,
}

/// Name of the group of [`ProgramOptions`].
pub(crate) const GROUP: &str = "Program";

/// The options that select the program.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, clap::Args)]
#[group(id = GROUP, required = true, multiple = true)]
pub struct ProgramOptions {
    /// Path to the program that runs a node
    ///
    /// If no such file exists, this is the name of a binary of the workspace or of --package, as for
    /// `cargo run`, or else of a program in the PATH, such as python3.
    #[arg(long, value_name = "PATH", conflicts_with = "example")]
    #[arg(help_heading = "What to run")]
    bin: Option<PathBuf>,

    /// Workspace package to build and run
    #[arg(long, value_name = "NAME")]
    #[arg(help_heading = "What to run")]
    package: Option<String>,

    /// Example to build and run, from the workspace or from --package
    #[arg(long, value_name = "NAME")]
    #[arg(help_heading = "What to run")]
    example: Option<String>,

    /// The binary of the package that Glomer has chosen. Unlike `bin`, it is never a path.
    #[arg(skip)]
    binary: Option<String>,

    /// Whether a stored run has these options. With only a package, it ran the binary of that name.
    #[arg(skip)]
    is_stored: bool,
}

/// A program that is ready to run.
#[derive(Clone)]
pub(crate) struct Located {
    pub(crate) path: PathBuf,
    /// The options for a printed command. If Cargo built the program, they name its source, so that the command
    /// sees an edit.
    pub(crate) program: NodeProgram,
}

impl From<NodeProgram> for ProgramOptions {
    fn from(program: NodeProgram) -> ProgramOptions {
        ProgramOptions {
            bin: program.bin.map(PathBuf::from),
            package: program.package,
            example: program.example,
            binary: None,
            is_stored: true,
        }
    }
}

impl From<&ProgramOptions> for NodeProgram {
    fn from(options: &ProgramOptions) -> NodeProgram {
        let bin = options.bin.as_ref().map(|path| path.display().to_string());
        NodeProgram {
            bin: options.binary().or(bin),
            package: options.package.clone(),
            example: options.example.clone(),
        }
    }
}

impl ProgramOptions {
    /// Returns this program or, without one, that of a package.
    pub fn or_package(bin: Option<&PathBuf>, package: &str) -> ProgramOptions {
        ProgramOptions {
            bin: bin.cloned(),
            package: bin.is_none().then(|| package.to_owned()),
            ..ProgramOptions::default()
        }
    }

    /// Returns this program or, without one, an example of a package.
    pub fn or_example(bin: Option<&PathBuf>, package: &str, example: &str) -> ProgramOptions {
        ProgramOptions {
            example: bin.is_none().then(|| example.to_owned()),
            ..ProgramOptions::or_package(bin, package)
        }
    }

    /// Returns the options that select a program of the workspace.
    pub(crate) fn selecting(Runnable { package, target }: Runnable<'_>) -> ProgramOptions {
        let is_implied = target.name == package.name && package.other_default().is_none();
        ProgramOptions {
            package: Some(package.name.clone()),
            example: target.is("example").then(|| target.name.clone()),
            binary: (target.is("bin") && !is_implied).then(|| target.name.clone()),
            ..ProgramOptions::default()
        }
    }

    /// Returns the binary that Glomer has chosen, or the `default-run` that wins over the package's name.
    fn binary(&self) -> Option<String> {
        if self.binary.is_some() || self.is_stored || self.bin.is_some() || self.example.is_some() {
            return self.binary.clone();
        }
        let spec = self.package.as_ref()?;
        let packages = metadata().ok()?.packages;
        packages
            .iter()
            .find(|package| package.matches(spec))?
            .other_default()
    }

    /// Returns whether the options name no program.
    pub(crate) fn is_empty(&self) -> bool {
        self.bin.is_none() && self.package.is_none() && self.example.is_none()
    }

    /// Finds the program, or builds it.
    ///
    /// # Errors
    /// If the program does not exist, is not executable, or cannot be built.
    pub fn find(&self) -> io::Result<PathBuf> {
        match (&self.bin, &self.package) {
            _ if self.is_empty() => Err(io::Error::other(
                "the run does not name a program, since a test stored it, or it ran over NATS",
            )),
            (Some(path), None) => match package_of_binary(path)? {
                Some(package) => ProgramOptions {
                    package: Some(package),
                    ..self.clone()
                }
                .build(&[]),
                None if is_name(path)
                    && let Ok(found) = which::which(path) =>
                {
                    executable(&found)
                }
                None => executable(path),
            },
            (Some(path), Some(package)) if !is_name(path) => {
                let path = path.display();
                Err(io::Error::other(format!(
                    "the path --bin {path} cannot be used with --package {package}; with a package, \
                     --bin is the name of a binary"
                )))
            }
            (None, Some(package)) if package.contains('/') && Path::new(package).is_file() => {
                Err(io::Error::other(format!(
                    "--package {package}: this is a file, not the name of a Cargo package; type --bin {package}"
                )))
            }
            (None, None) => self.build(&packages_for_example(self.example.as_deref())),
            _ => self.build(&[]),
        }
    }

    /// Finds or builds the program, as [`find`](ProgramOptions::find) does, and says how a later command gets it.
    pub(crate) fn locate(&self) -> io::Result<Located> {
        let path = self.find()?;
        let is_built = self.package.is_some() || self.bin.as_deref().is_none_or(is_name);
        let mut program = NodeProgram::from(self);
        if !is_built {
            program.bin = Some(path.display().to_string());
        }
        Ok(Located { path, program })
    }

    /// Returns the options as command-line arguments.
    pub fn to_args(&self) -> Vec<String> {
        let bin = self.bin.as_ref().map(|path| path.display().to_string());
        [
            ("--bin", &bin),
            ("--package", &self.package),
            ("--example", &self.example),
        ]
        .into_iter()
        .filter_map(|(option, value)| Some([option.to_owned(), value.clone()?]))
        .flatten()
        .collect()
    }

    /// Builds the program. `packages` are further arguments that tell Cargo where to look for it.
    fn build(&self, packages: &[String]) -> io::Result<PathBuf> {
        let mut command = cargo();
        command.args(["build", "--quiet"]);
        let profile = self.profile()?;
        command.arg("--profile").arg(&profile);
        command.arg("--message-format=json-render-diagnostics");
        if io::stderr().is_terminal() {
            command.args(SHOW_PROGRESS);
        }
        command.args(self.to_args()).args(packages);
        match (&self.example, &self.binary()) {
            (None, Some(binary)) => command.args(["--bin", binary]),
            (None, None) if self.bin.is_none() => command.arg("--bins"),
            _ => &mut command,
        };
        let mut build = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(no_cargo)?;
        let mut programs = Vec::new();
        for line in build
            .stdout
            .take()
            .map(BufReader::new)
            .into_iter()
            .flat_map(BufRead::lines)
        {
            if let Ok(message) = serde_json::from_str::<BuildMessage>(&line?) {
                programs.extend(message.executable);
            }
        }
        if !build.wait()?.success() {
            return Err(io::Error::other(format!(
                "`cargo build --profile {} {}` failed; see its output above",
                profile.display(),
                self.to_args().join(" ")
            )));
        }
        self.choose(programs)
    }

    /// Returns the Cargo profile in `GLOMER_PROFILE`, or else the one that the program's package asks for.
    fn profile(&self) -> io::Result<OsString> {
        if let Some(profile) = std::env::var_os("GLOMER_PROFILE") {
            return Ok(profile);
        }

        // If the workspace or the package is missing, the build says so.
        let Ok(metadata) = metadata() else {
            return Ok(DEFAULT_PROFILE.into());
        };
        if metadata.metadata.get("glomer").is_some() {
            print_error(
                &"[workspace.metadata.glomer] has no effect; write [package.metadata.glomer] in the node's Cargo.toml",
            );
        }

        let has_program = |package: &&Package| match &self.package {
            Some(spec) => package.matches(spec),
            None => package.has_example(self.example.as_deref()),
        };
        let packages = metadata.packages.iter().filter(has_program);
        let package = packages.max_by_key(|package| metadata.is_default(package));
        let settings = package.map(Package::settings).transpose()?;
        let profile = settings.and_then(|settings| settings.profile);
        Ok(profile.as_deref().unwrap_or(DEFAULT_PROFILE).into())
    }

    /// Returns the program to run, among those that Cargo has built.
    fn choose(&self, mut programs: Vec<PathBuf>) -> io::Result<PathBuf> {
        if let Some(spec) = &self.package
            && self.bin.is_none()
            && self.example.is_none()
            && self.binary.is_none()
            && let Some(program) = binary_of_package(spec, &programs)
        {
            return Ok(program);
        }
        if programs.len() == 1 {
            return Ok(programs.remove(0));
        }

        let names = programs
            .iter()
            .filter_map(|path| path.file_name()?.to_str());
        Err(io::Error::other(format!(
            "{} has no binary of that name{}",
            self.to_args().join(" "),
            select_one(names)
        )))
    }
}

/// Chooses among the `built` binaries of a package that has several, and prints the choice.
fn binary_of_package(spec: &str, built: &[PathBuf]) -> Option<PathBuf> {
    let named = |name: &str| built.iter().find(|path| path.ends_with(name));
    let metadata = metadata().ok()?;
    let Some(package) = metadata
        .packages
        .iter()
        .find(|package| package.matches(spec))
    else {
        // Cargo also builds a dependency.
        return named(spec).cloned();
    };
    let path = match built {
        // Cargo skips the binaries whose `required-features` are off.
        [only] if package.binary_count() > 1 => only,
        [_] => return None,
        _ => named(&package.name).or_else(|| named(package.default_run.as_ref()?))?,
    };

    let name = path.file_name()?.to_str()?;
    print_error(&format_args!(
        "Testing the binary {name} of the package {}.",
        package.name
    ));
    if let Some(default) = &package.default_run
        && default != name
    {
        print_error(&format_args!(
            "Warning: the default-run of that package is {default}; to test it, add --bin {default}"
        ));
    }
    Some(path.clone())
}

/// Returns the binary that `cargo run` starts in the current directory, and prints its name.
///
/// # Errors
/// If the current directory is not in a crate, or `cargo run` finds no binary or several.
pub(crate) fn current_binary() -> io::Result<ProgramOptions> {
    let metadata = metadata()?;
    let binaries = metadata.default_binaries();
    let [binary] = binaries[..] else {
        return Err(io::Error::other(format!(
            "Cargo finds {} binaries in this folder; select the program with --bin PATH, \
             --bin NAME, --package NAME or --example NAME",
            binaries.len()
        )));
    };
    announce(&metadata, &[binary]);
    if binary.package.binary_count() == 1 {
        return Ok(ProgramOptions::or_package(None, &binary.package.name));
    }
    Ok(ProgramOptions::selecting(binary))
}

/// Prints the programs that Glomer has chosen, and warns if `cargo run` would start another one.
pub(crate) fn announce(metadata: &Metadata, chosen: &[Runnable<'_>]) {
    print_error(&format_args!("Testing {}.", list(chosen)));

    // At the top of a workspace, several binaries say nothing about which one the user means.
    let defaults = metadata.default_binaries();
    let is_meant = match defaults.len() {
        0 => false,
        1 => true,
        _ => metadata.current_member().is_some(),
    };
    if is_meant && !defaults.iter().any(|binary| chosen.contains(binary)) {
        warn_of_untested(&defaults, "which `cargo run` finds in this folder");
    } else if let Some(member) = metadata.current_member() {
        let own = Vec::from_iter(member.programs());
        if !own.is_empty() && !own.iter().any(|program| chosen.contains(program)) {
            warn_of_untested(&own, "which this folder has");
        }
    }
}

/// Warns about programs that the user may have meant.
pub(crate) fn warn_of_untested(programs: &[Runnable<'_>], reason: &str) {
    print_error(&format_args!(
        "Warning: this does not test {}, {reason}; select the program with --package and --bin or --example",
        list(programs)
    ));
}

fn list(programs: &[Runnable<'_>]) -> String {
    let names: Vec<String> = programs.iter().map(Runnable::to_string).collect();
    listed(&Vec::from_iter(names.iter().map(String::as_str)))
}

/// Returns whether `--bin` may be the name of a binary. A folder may have the same name, as a member of a workspace does.
fn is_name(bin: &Path) -> bool {
    !bin.is_file() && bin.file_name() == Some(bin.as_os_str())
}

/// Returns the package of the workspace that has a binary with this name, if `bin` is a name.
fn package_of_binary(bin: &Path) -> io::Result<Option<String>> {
    let Some(Ok(metadata)) = is_name(bin).then(metadata) else {
        return Ok(None);
    };
    let named = metadata
        .binaries()
        .filter(|binary| bin == Path::new(&binary.target.name));
    let mut packages: Vec<&Package> = named.map(|binary| binary.package).collect();
    if packages.iter().any(|package| metadata.is_default(package)) {
        packages.retain(|package| metadata.is_default(package));
    }
    let names: Vec<&str> = packages.iter().map(|package| &*package.name).collect();
    if names.len() > 1 {
        return Err(io::Error::other(format!(
            "--bin {}: the packages {} each have such a binary; add --package NAME",
            bin.display(),
            listed(&names)
        )));
    }
    Ok(names.first().map(|name| (*name).to_owned()))
}

/// Returns the arguments that select the package of an example. Without them, Cargo searches only the default members.
fn packages_for_example(example: Option<&str>) -> Vec<String> {
    let Ok(metadata) = metadata() else {
        // The build then says what is wrong with the workspace.
        return Vec::new();
    };
    let mut packages: Vec<&Package> = metadata.packages.iter().collect();
    packages.retain(|package| package.has_example(example));
    match packages[..] {
        // The build will fail, and Cargo then suggests a similar name from any package.
        [] => vec!["--workspace".to_owned()],
        [package] if !metadata.is_default(package) => {
            vec!["--package".to_owned(), package.name.clone()]
        }
        _ => Vec::new(),
    }
}

/// Returns the end of an error that says how to select one of these binaries.
fn select_one<'a>(binaries: impl Iterator<Item = &'a str>) -> String {
    let names = Vec::from_iter(BTreeSet::from_iter(binaries));
    if names.is_empty() {
        return String::new();
    }
    format!("; --bin NAME builds and runs one of {}", names.join(", "))
}

/// Returns the absolute path of a program. It keeps symbolic links, because a program may look at the path that
/// started it: Python finds its virtual environment that way.
fn executable(path: &Path) -> io::Result<PathBuf> {
    let complaint = |kind, text| io::Error::new(kind, format!("--bin {}: {text}", path.display()));
    let metadata = path.metadata().map_err(|error| {
        let text = match error.kind() {
            ErrorKind::NotFound => missing(path),
            _ => error.to_string(),
        };
        complaint(error.kind(), text)
    })?;
    if metadata.is_dir() {
        return Err(complaint(ErrorKind::IsADirectory, instead_of_folder(path)));
    }
    if metadata.permissions().mode() & 0o111 == 0 {
        let text = match path.extension().and_then(|extension| extension.to_str()) {
            Some("go") => {
                "this is source code; build it with go build, and give the path of the program"
                    .to_owned()
            }
            Some("rs") => {
                "this is source code; --package NAME or --example NAME builds and runs it"
                    .to_owned()
            }
            _ => format!("this is not executable; try chmod +x {}", path.display()),
        };
        return Err(complaint(ErrorKind::PermissionDenied, text));
    }
    if let Some(interpreter) =
        interpreter(path).filter(|interpreter| !Path::new(interpreter).exists())
    {
        let cure = if interpreter.ends_with('\r') {
            "save the file with the line ends of Unix"
        } else {
            "write a line such as #!/usr/bin/env python3"
        };
        let text = format!(
            "its first line names the interpreter {interpreter:?}, which does not exist; {cure}"
        );
        return Err(complaint(ErrorKind::NotFound, text));
    }
    std::path::absolute(path)
}

/// Returns the program that the first line of a script names.
fn interpreter(script: &Path) -> Option<String> {
    // Linux reads no more of that line.
    const MAX_LINE: u64 = 256;
    let mut line = String::new();
    BufReader::new(File::open(script).ok()?.take(MAX_LINE))
        .read_line(&mut line)
        .ok()?;
    let command = line.strip_prefix("#!")?.trim_start();
    Some(command.split([' ', '\t', '\n']).next()?.to_owned())
}

/// Explains that a folder is not a program, and suggests what the user may mean.
fn instead_of_folder(path: &Path) -> String {
    let hint = if path.join("Cargo.toml").is_file() {
        "; --package NAME builds the program of a crate and runs it"
    } else if path.join("go.mod").is_file() {
        "; build it with go build, and give the path of the program"
    } else {
        "; give the path of the program in it"
    };
    format!("this is a folder{hint}")
}

/// Explains that a program does not exist, and how to build it if Cargo can.
fn missing(path: &Path) -> String {
    let full = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let mut text = format!("{} does not exist", full.display());
    if is_name(path) {
        text.push_str(", and the PATH has no such program");
    }
    if let Ok(metadata) = metadata() {
        text += &select_one(metadata.binaries().map(|binary| &*binary.target.name));
    }
    let here = std::env::current_dir().unwrap_or_default();
    if here.ancestors().any(|dir| dir.join("Cargo.toml").is_file()) {
        text.push_str("; --package NAME or --example NAME builds a program of this workspace");
    }
    text
}
