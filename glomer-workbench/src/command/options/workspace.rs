//! Asks Cargo about the workspace of the current directory.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fmt, io};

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
pub(crate) struct Metadata {
    pub(super) packages: Vec<Package>,
    /// The packages that `cargo run` chooses from in the current directory.
    workspace_default_members: Vec<String>,
    workspace_root: PathBuf,
    /// The tables of all tools.
    pub(super) metadata: serde_json::Value,
}

impl Metadata {
    /// Returns all binaries and examples.
    pub(crate) fn programs(&self) -> impl Iterator<Item = Runnable<'_>> {
        self.packages.iter().flat_map(Package::programs)
    }

    pub(super) fn binaries(&self) -> impl Iterator<Item = Runnable<'_>> {
        self.programs().filter(|program| program.target.is("bin"))
    }

    /// Returns the binaries that `cargo run` finds in the current directory. It starts one only if there is no other.
    pub(crate) fn default_binaries(&self) -> Vec<Runnable<'_>> {
        let mut binaries: Vec<_> = self.binaries().collect();
        binaries.retain(|binary| self.is_default(binary.package));

        // Cargo ignores `default-run` if several packages have it.
        let mut preferred = binaries.clone();
        preferred.retain(|binary| binary.package.default_run.as_ref() == Some(&binary.target.name));
        if let [only] = preferred[..] {
            binaries.retain(|binary| binary.target.name == only.target.name);
        }
        binaries
    }

    /// Returns the member that the current directory is in. The top of a workspace is in no member.
    pub(crate) fn current_member(&self) -> Option<&Package> {
        let here = std::env::current_dir().ok()?;
        let folders = here
            .ancestors()
            .take_while(|folder| *folder != self.workspace_root);
        let mut manifests = folders.map(|folder| folder.join("Cargo.toml"));
        let nearest = manifests.find(|manifest| manifest.is_file())?;
        self.packages
            .iter()
            .find(|package| package.manifest_path == nearest)
    }

    pub(super) fn is_default(&self, package: &Package) -> bool {
        self.workspace_default_members.contains(&package.id)
    }
}

#[derive(Deserialize)]
pub(crate) struct Package {
    id: String,
    pub(super) name: String,
    targets: Vec<Target>,
    pub(super) default_run: Option<String>,
    dependencies: Vec<Dependency>,
    manifest_path: PathBuf,
    /// The tables of all tools.
    metadata: serde_json::Value,
}

impl Package {
    /// Returns the binaries and examples.
    pub(crate) fn programs(&self) -> impl Iterator<Item = Runnable<'_>> {
        let targets = self.targets.iter();
        let targets = targets.filter(|target| target.is("bin") || target.is("example"));
        targets.map(|target| Runnable {
            package: self,
            target,
        })
    }

    /// Returns the `default-run`, if another binary has the name of the package.
    pub(super) fn other_default(&self) -> Option<String> {
        let is_namesake = |target: &Target| target.is("bin") && target.name == self.name;
        let default = self.default_run.clone()?;
        (default != self.name && self.targets.iter().any(is_namesake)).then_some(default)
    }

    pub(super) fn binary_count(&self) -> usize {
        self.targets
            .iter()
            .filter(|target| target.is("bin"))
            .count()
    }

    /// Returns whether this value of `--package` selects the package. Cargo also takes `NAME@VERSION` and an id.
    pub(super) fn matches(&self, spec: &str) -> bool {
        spec == self.id || spec.split('@').next() == Some(&self.name)
    }

    pub(super) fn has_example(&self, name: Option<&str>) -> bool {
        let mut targets = self.targets.iter();
        targets.any(|target| Some(&*target.name) == name && target.is("example"))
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
    kind: Vec<String>,
    src_path: PathBuf,
}

impl Target {
    pub(super) fn is(&self, kind: &str) -> bool {
        self.kind.iter().any(|own| own == kind)
    }
}

/// A binary or an example of the workspace.
#[derive(Clone, Copy)]
pub(crate) struct Runnable<'a> {
    pub(super) package: &'a Package,
    pub(super) target: &'a Target,
}

impl Runnable<'_> {
    /// Returns whether the program has this name, apart from `-` for `_`, and from the `maelstrom-` that the Go
    /// tutorial puts first.
    pub(crate) fn is_named(self, name: &str) -> bool {
        let own = self.target.name.replace('-', "_");
        own.trim_prefix("maelstrom_") == name
    }
}

impl PartialEq for Runnable<'_> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.target, other.target)
    }
}

impl fmt::Display for Runnable<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.target.is("bin") {
            "binary"
        } else {
            "example"
        };
        write!(
            f,
            "the {kind} {} of the package {}",
            self.target.name, self.package.name
        )
    }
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
    binaries.retain(|binary| program.ends_with(&binary.target.name));
    let [Runnable { package, target }] = binaries[..] else {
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
pub(crate) fn metadata() -> io::Result<Metadata> {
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
