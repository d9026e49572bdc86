//! The folders in which Glomer keeps files of the user, apart from any store.

use std::env;
use std::path::PathBuf;

use etcetera::base_strategy::{BaseStrategy, Xdg};

/// Returns the folder for the list of programs.
pub(crate) fn state() -> Option<PathBuf> {
    folder(Xdg::state_dir)
}

/// Returns the folder for files that Glomer can build again.
pub(crate) fn cache() -> Option<PathBuf> {
    folder(|xdg| Some(xdg.cache_dir()))
}

/// Returns a warning if `GLOMER_HOME` has a path that [`folder`] ignores.
pub(crate) fn warning() -> Option<String> {
    let path = PathBuf::from(env::var_os("GLOMER_HOME")?);
    (path.is_relative() && !path.as_os_str().is_empty())
        .then(|| "GLOMER_HOME has no effect, because it is not an absolute path".to_owned())
}

/// Returns `GLOMER_HOME`, or a folder of the XDG Base Directory Specification. A relative path counts as
/// unset, since it may lead into the folder of another person.
fn folder(base: fn(&Xdg) -> Option<PathBuf>) -> Option<PathBuf> {
    let given = env::var_os("GLOMER_HOME").map(PathBuf::from);
    let usual = Xdg::new()
        .ok()
        .and_then(|xdg| Some(base(&xdg)?.join("glomer")));
    given
        .into_iter()
        .chain(usual)
        .find(|path| path.is_absolute())
}
