//! Asks Cargo about the workspace of the current directory.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

/// Returns the Cargo that runs this program, or else the one on the PATH.
pub(crate) fn cargo() -> Command {
    Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

/// Explains that [`cargo`] does not start.
pub(crate) fn no_cargo(error: io::Error) -> io::Error {
    io::Error::new(
        error.kind(),
        format!("cargo: {error}; this command needs Rust, with `cargo` on the PATH"),
    )
}

/// The output of `cargo metadata`.
#[derive(Deserialize)]
pub(super) struct Metadata {
    pub(super) packages: Vec<Package>,
    /// The packages that `cargo run` chooses from in the current directory.
    workspace_default_members: Vec<String>,
    /// The tables of all tools.
    pub(super) metadata: serde_json::Value,
}

impl Metadata {
    /// Returns all binaries, each with its package.
    pub(super) fn binaries(&self) -> impl Iterator<Item = (&Package, &Target)> {
        self.packages.iter().flat_map(|package| {
            let targets = package.targets.iter();
            let binaries = targets.filter(|target| target.kind.iter().any(|kind| kind == "bin"));
            binaries.map(move |target| (package, target))
        })
    }

    pub(super) fn is_default(&self, package: &Package) -> bool {
        self.workspace_default_members.contains(&package.id)
    }
}

#[derive(Deserialize)]
pub(super) struct Package {
    id: String,
    pub(super) name: String,
    pub(super) targets: Vec<Target>,
    dependencies: Vec<Dependency>,
    manifest_path: PathBuf,
    /// The tables of all tools.
    metadata: serde_json::Value,
}

impl Package {
    pub(super) fn has_example(&self, name: Option<&str>) -> bool {
        self.targets.iter().any(|target| {
            Some(&*target.name) == name && target.kind.iter().any(|kind| kind == "example")
        })
    }

    pub(super) fn settings(&self) -> io::Result<Settings> {
        let Some(table) = self.metadata.get("glomer") else {
            return Ok(Settings::default());
        };
        Settings::deserialize(table).map_err(|error| {
            io::Error::other(format!(
                "{}: [package.metadata.glomer]: {error}; write, for example, profile = \"dev\"",
                self.manifest_path.display()
            ))
        })
    }
}

/// The table `[package.metadata.glomer]` of a manifest.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table")]
pub(super) struct Settings {
    pub(super) profile: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Target {
    pub(super) name: String,
    pub(super) kind: Vec<String>,
    src_path: PathBuf,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
}

/// Where a binary of the workspace comes from. Paths are relative if they are in the current directory.
pub(crate) struct Source {
    /// The folder of its package.
    pub(crate) package: PathBuf,
    /// The file with its `main`.
    pub(crate) file: PathBuf,
    pub(crate) has_glomer_test: bool,
}

/// Returns the source of a program, if exactly one binary of the workspace has its name.
pub(crate) fn source_of(program: &Path) -> Option<Source> {
    let metadata = metadata().ok()?;
    let mut binaries: Vec<_> = metadata.binaries().collect();
    binaries.retain(|(_, target)| program.ends_with(&target.name));
    let [(package, target)] = binaries[..] else {
        return None;
    };

    let here = std::env::current_dir().ok()?;
    let relative = |path: &Path| path.strip_prefix(&here).unwrap_or(path).to_owned();
    let mut dependencies = package.dependencies.iter();
    Some(Source {
        package: relative(package.manifest_path.parent()?),
        file: relative(&target.src_path),
        has_glomer_test: dependencies.any(|dependency| dependency.name == "glomer-test"),
    })
}

/// Describes the workspace of the current directory.
pub(super) fn metadata() -> io::Result<Metadata> {
    let no_workspace = |reason: &str| {
        io::Error::other(format!(
            "no workspace found; select the program with --bin PATH ({})",
            reason.trim()
        ))
    };
    let output = cargo()
        .args(["metadata", "--no-deps", "--format-version", "1", "--quiet"])
        .output()
        .map_err(|error| no_workspace(&no_cargo(error).to_string()))?;
    if !output.status.success() {
        return Err(no_workspace(&String::from_utf8_lossy(&output.stderr)));
    }
    serde_json::from_slice(&output.stdout).map_err(io::Error::other)
}
