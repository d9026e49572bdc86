//! The source of Glomer's crates for a new crate.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use serde_json::Value;

#[derive(Debug, PartialEq)]
pub(super) enum Source {
    /// A clone of the repository.
    Path(PathBuf),
    Git {
        url: String,
        /// The commit, if it is known.
        rev: Option<String>,
    },
    Registry,
}

impl Source {
    /// Returns the source that the options name. Default: the source that this command was
    /// installed from.
    ///
    /// # Errors
    /// If the folder is not a clone, or neither the options nor the installation name a source.
    pub(super) fn new(path: Option<&Path>, git: Option<&str>) -> io::Result<Source> {
        if let Some(path) = path {
            if !is_clone(path) {
                return Err(io::Error::other(format!(
                    "--path {}: glomer-runtime/Cargo.toml is missing; give the path \
                     of a clone of Glomer",
                    path.display()
                )));
            }
            return Ok(Source::Path(path.canonicalize()?));
        }
        if let Some(url) = git {
            let url = url.to_owned();
            let rev = None;
            return Ok(Source::Git { url, rev });
        }
        released().or_else(installed).or_else(built).ok_or_else(|| {
            io::Error::other(
                "this command does not know where it was installed from; select the source of \
                 Glomer's crates with `--git URL` or `--path DIR`",
            )
        })
    }

    /// Returns this source as the manifest in `folder` names it. `folder` must be canonical.
    pub(super) fn seen_from(self, folder: &Path) -> Source {
        match self {
            Source::Path(clone) => Source::Path(nearby(&clone, folder).unwrap_or(clone)),
            other => other,
        }
    }

    /// Returns the dependency on a crate. `more` has further keys.
    pub(super) fn dependency(&self, name: &str, more: &str) -> String {
        let source = match self {
            Source::Path(path) => entry("path", &path.join(name).to_string_lossy()),
            Source::Git { url, rev: None } => entry("git", url),
            Source::Git {
                url,
                rev: Some(rev),
            } => format!("{}, {}", entry("git", url), entry("rev", rev)),
            Source::Registry => entry("version", env!("CARGO_PKG_VERSION")),
        };
        format!("{name} = {{ {source}{more} }}")
    }
}

/// Returns `key = "value"` in TOML, whose strings are those of JSON, except that DEL needs an escape.
fn entry(key: &str, value: &str) -> String {
    format!("{key} = {}", Value::from(value)).replace('\x7f', r"\u007f")
}

/// Returns the relative path from `folder` to `clone`, if both are so near that they will probably move together.
fn nearby(clone: &Path, folder: &Path) -> Option<PathBuf> {
    const MAX_LEVELS: usize = 2;
    let up = folder
        .ancestors()
        .position(|above| clone.starts_with(above))?;
    let shared = folder.ancestors().nth(up)?;
    let down = clone.strip_prefix(shared).ok()?;
    // All folders share the root, so only neighbours are near each other there.
    let limit = if shared.parent().is_some() {
        MAX_LEVELS
    } else {
        1
    };
    (up <= limit && down.iter().count() <= limit).then(|| Path::new(&"../".repeat(up)).join(down))
}

fn is_clone(folder: &Path) -> bool {
    folder.join("glomer-runtime/Cargo.toml").is_file()
}

/// Returns the commit that `.ci/release` has built this command from.
fn released() -> Option<Source> {
    Some(Source::Git {
        url: option_env!("GLOMER_RELEASE_URL")?.to_owned(),
        rev: Some(option_env!("GLOMER_RELEASE_COMMIT")?.to_owned()),
    })
}

/// Reads the record that `cargo install` keeps beside the folder of its programs.
fn installed() -> Option<Source> {
    let command = env::current_exe().ok()?.canonicalize().ok()?;
    let root = command.parent()?.parent()?;
    let record = fs::read(root.join(".crates2.json")).ok()?;
    let record: Value = serde_json::from_slice(&record).ok()?;
    let mut packages = record["installs"].as_object()?.keys();
    packages.find_map(|package| recorded(package))
}

/// Returns the source in `glomer-workbench 0.1.0 (git+https://example.org/glomer?tag=v1#4cf1…)`.
/// Returns `None` for other packages and for folders.
fn recorded(package: &str) -> Option<Source> {
    let source = package.strip_prefix(concat!(env!("CARGO_PKG_NAME"), " "))?;
    let source = source.split_once('(')?.1.strip_suffix(')')?;
    if source.starts_with("registry+") || source.starts_with("sparse+") {
        return Some(Source::Registry);
    }
    let (url, rev) = source.strip_prefix("git+")?.split_once('#')?;
    let url = url.split('?').next().unwrap_or(url).to_owned();
    let rev = Some(rev.to_owned());
    Some(Source::Git { url, rev })
}

/// Returns the folder that this command was built in, if a new crate can depend on it.
fn built() -> Option<Source> {
    const PACKAGE: &str = concat!(env!("CARGO_PKG_NAME"), "-", env!("CARGO_PKG_VERSION"));
    let workbench = Path::new(env!("CARGO_MANIFEST_DIR"));
    if workbench.ends_with(PACKAGE) {
        return Some(Source::Registry);
    }
    let folder = workbench.parent()?;
    // Cargo deletes its own checkouts after some weeks.
    let is_cargo_checkout = folder.display().to_string().contains("/git/checkouts/");
    (is_clone(folder) && !is_cargo_checkout).then(|| Source::Path(folder.to_owned()))
}
