//! The folders in which Glomer keeps files of the user, apart from any store.

use std::env;
use std::path::PathBuf;

/// Returns the folder for the list of programs.
pub(crate) fn state() -> Option<PathBuf> {
    folder("XDG_STATE_HOME", ".local/state")
}

/// Returns the folder for files that Glomer can build again.
pub(crate) fn cache() -> Option<PathBuf> {
    folder("XDG_CACHE_HOME", ".cache")
}

/// Returns a warning if `GLOMER_HOME` has a path that [`folder`] ignores.
pub(crate) fn warning() -> Option<String> {
    let path = PathBuf::from(env::var_os("GLOMER_HOME")?);
    (path.is_relative() && !path.as_os_str().is_empty())
        .then(|| "GLOMER_HOME has no effect, because it is not an absolute path".to_owned())
}

/// Returns `GLOMER_HOME`, or a folder of the XDG Base Directory Specification. A relative path counts as
/// unset, since it may lead into the folder of another person.
fn folder(variable: &str, default: &str) -> Option<PathBuf> {
    let absolute = |path: PathBuf| path.is_absolute().then_some(path);
    let chosen = |name: &str| absolute(env::var_os(name)?.into());
    let base = || chosen(variable).or_else(|| absolute(env::home_dir()?.join(default)));
    chosen("GLOMER_HOME").or_else(|| Some(base()?.join("glomer")))
}
